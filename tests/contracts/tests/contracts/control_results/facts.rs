//! Validation of a version's public facts.

use minicbor::{
    Encode, Encoder,
    encode::{self, Write},
};
use precinto_contract::testing::MockLedger;
use precinto_protocol::{
    aeo::{DAY_MS, Date},
    cbor,
    records::{Category, ControlFacts, Finding, MAX_TAGS, Month, Notarize},
};

use super::{code_of, correct, facts, id, inspector, newest, notarize, tag, version};

super::native_and_wasm!(
    in crate::control_results;
    what_is_not_so_is_refused_and_named,
    a_month_may_begin_a_day_early,
    whatever_there_is_can_be_stated,
    other_encodings_are_refused,
);

const UY: &str = "uy-dna";

/// Asserts that a version is refused, both as a first version and as a correction.
fn assert_refused(ledger: &mut MockLedger, stated: Notarize<ControlFacts>, field: &str) {
    let first = Notarize { id: id(9), ..stated.clone() };
    for result in [notarize(ledger, UY, &first), correct(ledger, UY, 1, stated)] {
        let failure = result.expect_err(field);
        assert_eq!(failure.code, "bad-arguments", "{failure}");
        assert!(failure.message.starts_with(&format!("{field}: ")), "{failure}");
    }
}

fn what_is_not_so_is_refused_and_named(mut ledger: MockLedger) {
    notarize(&mut ledger, UY, &version(id(1), 1)).unwrap();
    for tags in [vec![tag(2), tag(1)], vec![tag(1), tag(1)], (0..9).map(tag).collect()] {
        assert_refused(&mut ledger, Notarize { tags, ..version(id(1), 2) }, "tags");
    }
    let stated = |facts| Notarize { facts, ..version(id(1), 2) };
    let in_february = "2026-02".parse().unwrap();
    for month in [Month(0), Month(Month::FIRST.0 - 1), in_february, Month(u32::MAX)] {
        assert_refused(&mut ledger, stated(ControlFacts { month, ..facts() }), "facts.month");
    }
    for chapter in [77, 98, 99, 255] {
        assert_refused(&mut ledger, stated(ControlFacts { chapter, ..facts() }), "facts.chapter");
    }
    let findings = [
        (Finding::Conforming, vec![Category::Narcotics]),
        (Finding::NotVerified, vec![Category::Other]),
        (Finding::Minor, vec![]),
        (Finding::Discrepancy, vec![]),
        (Finding::Discrepancy, vec![Category::Excise, Category::Quantity]),
        (Finding::Discrepancy, vec![Category::Cash, Category::Cash]),
    ];
    for (finding, categories) in findings {
        let facts = ControlFacts { finding, categories, ..facts() };
        assert_refused(&mut ledger, stated(facts), "facts.categories");
    }
    assert_eq!(newest(&ledger, UY, id(1)).unwrap().number, 1);
    assert_eq!(newest(&ledger, UY, id(9)), None);
}

fn a_month_may_begin_a_day_early(mut ledger: MockLedger) {
    let february = ControlFacts { month: "2026-02".parse().unwrap(), ..facts() };
    let stated = Notarize { facts: february, ..version(id(1), 1) };
    let begins_ms = Date::parse("2026-02-01").unwrap().start_ms();
    ledger.time_ms = begins_ms - DAY_MS - 1;
    assert_eq!(code_of(notarize(&mut ledger, UY, &stated)), "bad-arguments");
    ledger.time_ms = begins_ms - DAY_MS;
    notarize(&mut ledger, UY, &stated).expect("it is February somewhere");
}

fn whatever_there_is_can_be_stated(mut ledger: MockLedger) {
    let mut number = 0;
    let mut accept = |facts: ControlFacts| {
        number += 1;
        let tags = (0..MAX_TAGS as u8).map(tag).collect();
        let stated = Notarize { facts, tags, ..version(id(number), 1) };
        notarize(&mut ledger, UY, &stated).unwrap_or_else(|failure| panic!("{failure}"));
    };
    for chapter in (0..=97).filter(|chapter| *chapter != 77) {
        accept(ControlFacts { chapter, ..facts() });
    }
    for finding in [Finding::Conforming, Finding::NotVerified] {
        accept(ControlFacts { finding, categories: vec![], ..facts() });
    }
    let categories = Category::ALL.to_vec();
    accept(ControlFacts { finding: Finding::Minor, categories, month: Month::FIRST, ..facts() });
}

/// Arguments that are already encoded.
struct Raw(Vec<u8>);

impl<C> Encode<C> for Raw {
    fn encode<W: Write>(
        &self,
        e: &mut Encoder<W>,
        _: &mut C,
    ) -> Result<(), encode::Error<W::Error>> {
        e.writer_mut().write_all(&self.0).map_err(encode::Error::write)
    }
}

fn other_encodings_are_refused(mut ledger: MockLedger) {
    let good = cbor::encode(&version(id(1), 1));
    let mut unknown_category = good.clone();
    *unknown_category.last_mut().unwrap() = Category::ALL.len() as u8;
    let surplus = [&good[..], &[0]].concat();
    let short = good[..good.len() - 1].to_vec();
    for bytes in [unknown_category, surplus, short, vec![]] {
        let refused = ledger.call(&inspector(UY), "notarize", &Raw(bytes));
        assert_eq!(code_of(refused), "bad-arguments");
    }
    ledger.call(&inspector(UY), "notarize", &Raw(good)).unwrap();
}
