//! Compares random calls with two naive models: one tracks each title's holder, and the other the
//! location of each piece of goods.

use documents::code;
use precinto_contract::testing::MockLedger;
use precinto_protocol::documents::{
    DocumentPage, HeldQuery, Movement, Revoke, RevokeReason, carnet::ON_ITS_WAY, title::ISSUER,
};
use proptest::prelude::*;

use super::{
    BR, CL, UY, ask, bill, carnet,
    carnets::places,
    document, file, key, native, officer,
    titles::{surrender, transfer},
    vouchers::cross,
    wasm,
};

const TRADERS: std::ops::Range<u8> = 1..4;

/// An action on one of two titles. `off` is an offset from the correct transfer number.
#[derive(Clone, Debug)]
enum Step {
    Transfer { from: u8, to: u8, off: i32 },
    Surrender { from: u8, off: i32 },
    Revoke,
}

fn steps() -> impl Strategy<Value = Vec<(u8, Step)>> {
    let off = || prop_oneof![6 => Just(0), 1 => -1..2_i32];
    let step = prop_oneof![
        20 => (TRADERS, TRADERS, off())
            .prop_map(|(from, to, off)| Step::Transfer { from, to, off }),
        2 => (TRADERS, off()).prop_map(|(from, off)| Step::Surrender { from, off }),
        1 => Just(Step::Revoke),
    ];
    prop::collection::vec((1..3_u8, step), 0..40)
}

/// A title's holders in order, and the reason why it ended, if it has.
struct TitleModel {
    holders: Vec<[u8; 32]>,
    ended: Option<&'static str>,
}

impl TitleModel {
    fn try_to_give(&mut self, from: u8, to: [u8; 32], number: i32) -> Option<&'static str> {
        if self.ended.is_some() {
            return self.ended;
        }
        if number != self.holders.len() as i32 {
            return Some(code::STALE_TRANSFER);
        }
        if self.holders.last() != Some(&key(from)) {
            return Some(code::NOT_THE_HOLDER);
        }
        self.holders.push(to);
        None
    }
}

fn check_titles(mut ledger: MockLedger, steps: Vec<(u8, Step)>) -> Result<(), TestCaseError> {
    let mut titles = [1, 2].map(|_| TitleModel { holders: vec![key(1)], ended: None });
    for number in [1, 2] {
        let args = bill(&ledger, file(number), 1);
        ledger.call(&officer(UY), "issue", &args).expect("issued");
    }
    for (number, step) in steps {
        let title = &mut titles[usize::from(number) - 1];
        let next = |off: i32| title.holders.len() as i32 + off;
        let (expected, result) = match step {
            Step::Transfer { from, to, off } => {
                let next = next(off);
                let expected = title.try_to_give(from, key(to), next);
                (expected, transfer(&mut ledger, file(number), from, to, next as u32))
            }
            Step::Surrender { from, off } => {
                let next = next(off);
                let expected = title.try_to_give(from, ISSUER, next);
                if expected.is_none() {
                    title.ended = Some(code::DOCUMENT_SURRENDERED);
                }
                (expected, surrender(&mut ledger, file(number), from, next as u32))
            }
            Step::Revoke => {
                let expected = title.ended;
                title.ended = title.ended.or(Some(code::DOCUMENT_REVOKED));
                let args = Revoke { document: file(number), reason: RevokeReason::Order };
                (expected, ledger.call(&officer(UY), "revoke", &args))
            }
        };
        let refusal = result.err().map(|it| it.code);
        prop_assert_eq!(refusal.as_deref(), expected);
        check_holders(&ledger, &titles)?;
    }
    Ok(())
}

/// Each title has exactly one holder, in its document and in the index by holder.
fn check_holders(ledger: &MockLedger, titles: &[TitleModel]) -> Result<(), TestCaseError> {
    for (number, title) in (1..).zip(titles) {
        let expected = *title.holders.last().expect("always one");
        let recorded = document(ledger, file(number)).title.expect("a title");
        prop_assert_eq!(recorded.holder, expected);
        let holds = |holder: &[u8; 32]| {
            let query = HeldQuery { holder: *holder, after: vec![], limit: 100 };
            let held: DocumentPage = ask(ledger, "held", &query);
            held.items.iter().any(|it| it.digest == file(number))
        };
        let holders: Vec<_> = TRADERS.map(key).filter(holds).collect();
        let expected: Vec<_> = Some(expected).into_iter().filter(|it| *it != ISSUER).collect();
        prop_assert_eq!(holders, expected);
    }
    Ok(())
}

/// Pieces of item 1 and item 2.
const LISTED: [u32; 2] = [5, 2];

type Crossing = (Movement, &'static str, Vec<(u32, u32)>);

fn crossings() -> impl Strategy<Value = Vec<Crossing>> {
    let movement = prop::sample::select(Movement::ALL);
    let abroad = prop::sample::select(vec![BR, CL]);
    let goods = prop_oneof![
        (1..4_u32).prop_map(|pieces| vec![(1, pieces)]),
        (1..3_u32, 1..3_u32).prop_map(|(one, two)| vec![(1, one), (2, two)]),
    ];
    prop::collection::vec((movement, abroad, goods), 0..60)
}

/// The location of each piece by item, and the member and the item of each piece whose exit is
/// missing.
#[derive(Clone)]
struct GoodsModel {
    pieces: Vec<Vec<&'static str>>,
    missing_exits: Vec<(&'static str, u32)>,
}

impl GoodsModel {
    /// Moves the pieces of one item. If there are too few, reports whether there are any.
    fn cross(&mut self, from: &str, to: &'static str, item: u32, pieces: u32) -> Result<(), bool> {
        let missing_before = self.missing_exits.len();
        for _ in 0..pieces {
            if let Some(index) = self.missing_exits.iter().position(|it| *it == (from, item)) {
                self.missing_exits.remove(index);
            }
        }
        let matched = missing_before - self.missing_exits.len();
        let wanted = pieces as usize - matched;
        let of_item = &mut self.pieces[item as usize - 1];
        let there = of_item.iter().filter(|place| **place == from).count();
        let mut elsewhere =
            Vec::from_iter(of_item.iter_mut().filter(|it| **it != from && **it != to));
        if there < wanted {
            let lacking = wanted - there;
            let is_certain = elsewhere.len() == lacking
                || (elsewhere.len() > lacking && elsewhere.iter().all(|it| *it == elsewhere[0]));
            if from != ON_ITS_WAY || !is_certain || elsewhere.iter().any(|it| **it == UY) {
                return Err(matched + there > 0);
            }
            for place in elsewhere.drain(..lacking) {
                self.missing_exits.push((*place, item));
                *place = ON_ITS_WAY;
            }
        }
        let moving = of_item.iter_mut().filter(|place| **place == from).take(wanted);
        moving.for_each(|place| *place = to);
        Ok(())
    }
}

fn check_goods(mut ledger: MockLedger, crossings: Vec<Crossing>) -> Result<(), TestCaseError> {
    ledger.call(&officer(UY), "issue", &carnet(file(1), &LISTED)).expect("issued");
    let pieces = LISTED.map(|count| vec![UY; count as usize]).into();
    let mut model = GoodsModel { pieces, missing_exits: Vec::new() };
    for (voucher, (movement, abroad, goods)) in (1..).zip(crossings) {
        let (member, from, to, none, few) = match movement {
            Movement::Export => {
                (UY, UY, ON_ITS_WAY, code::EXPORT_EXCEEDS_LIST, code::EXPORT_EXCEEDS_LIST)
            }
            Movement::Import => {
                let codes = (code::IMPORT_BEFORE_EXPORT, code::IMPORT_EXCEEDS_EXPORT);
                (abroad, ON_ITS_WAY, abroad, codes.0, codes.1)
            }
            Movement::ReExport => {
                let codes = (code::RE_EXPORT_BEFORE_IMPORT, code::RE_EXPORT_EXCEEDS_IMPORT);
                (abroad, abroad, ON_ITS_WAY, codes.0, codes.1)
            }
            Movement::ReImport => {
                let codes = (code::RE_IMPORT_BEFORE_EXPORT, code::RE_IMPORT_EXCEEDS_EXPORT);
                (UY, ON_ITS_WAY, UY, codes.0, codes.1)
            }
        };
        let mut after = model.clone();
        let outcome =
            goods.iter().try_for_each(|&(item, count)| after.cross(from, to, item, count));
        let expected = match outcome {
            Ok(()) => {
                model = after;
                None
            }
            Err(false) => Some(none),
            Err(true) => Some(few),
        };
        let result = cross(&mut ledger, 1, (member, movement, "2026-01-01"), &goods, Some(voucher));
        let refusal = result.err().map(|it| it.code);
        prop_assert_eq!(refusal.as_deref(), expected);
        for (place, stock) in places(&ledger, file(1)) {
            let there = |of: &Vec<&str>| of.iter().filter(|it| **it == place).count() as u32;
            prop_assert_eq!(stock, model.pieces.iter().map(there).collect::<Vec<_>>(), "{}", place);
        }
    }
    Ok(())
}

proptest! {
    #[test]
    fn a_title_has_one_holder_always(steps in steps()) {
        check_titles(native(), steps)?;
    }

    #[test]
    fn each_piece_is_in_one_place_always(crossings in crossings()) {
        check_goods(native(), crossings)?;
    }
}

proptest! {
    // Each call creates a WASM instance, so use fewer cases.
    #![proptest_config(ProptestConfig::with_cases(24))]
    #[test]
    fn the_module_keeps_titles_as_the_model(steps in steps()) {
        check_titles(wasm(), steps)?;
    }

    #[test]
    fn the_module_keeps_goods_as_the_model(crossings in crossings()) {
        check_goods(wasm(), crossings)?;
    }
}
