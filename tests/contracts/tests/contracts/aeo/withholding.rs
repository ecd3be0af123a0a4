//! A party withholds a partner operator's benefits, and lifts that.

use aeo::{MAX_OPERATORS_PER_ALIAS, code};
use precinto_contract::{
    Host, Key,
    testing::{Failure, MockLedger, signer},
};
use precinto_contract_testing::Built;
use precinto_protocol::{
    aeo::{
        AeoStatus, AeoType, AliasMode, AsOf, BenefitAnswer, BenefitQuery, DAY_MS, Date,
        DeclareAlias, ReasonClass, SupplyChainRole,
        withholding::{ChangeWithholding, EndedPeriod, ExtendWithholding, MAX_LIFTED_TOGETHER},
    },
    call::ContractInput,
    cbor,
    identity::Role,
    limits::CALL_FUEL,
};

use super::{
    ask, certify, change, code_of,
    mra::{accept, mra_terms, propose},
    native, native_and_wasm, officer, operator, status, supervisor,
};

native_and_wasm![
    in crate::aeo;
    a_withholding_holds_at_one_border_whatever_the_issuer_does,
    a_backdated_decision_changes_the_past_only_as_known_afterwards,
    a_decision_that_changes_nothing_or_has_no_basis_is_refused,
    an_operator_that_an_alias_joins_with_a_withheld_one_is_marked,
    an_extension_ends_with_its_source_unless_a_supervisor_decided_on_it,
    an_extension_leaves_the_operators_own_periods_alone,
    a_withholding_with_all_its_extensions_can_be_lifted,
    a_lifted_withholding_extends_for_its_days_until_a_supervisor_releases,
];

/// Brazil has authorized operator 1, and has an arrangement with Chile and Uruguay.
pub(super) fn arranged(mut ledger: MockLedger) -> MockLedger {
    propose(&mut ledger, "mra", mra_terms(&["br-rfb", "cl-sna", "pe-sunat", "uy-dna"]));
    for member in ["cl-sna", "uy-dna"] {
        accept(&mut ledger, "mra", member);
    }
    ledger.call(&officer("br-rfb"), "certify", &certify(operator(1), "BR-1")).expect("granted");
    ledger.time_ms += 30 * DAY_MS;
    ledger
}

pub(super) fn args(tag: u8, effective_ms: Option<u64>) -> ChangeWithholding {
    ChangeWithholding {
        operator: operator(tag),
        mra: Some("mra".into()),
        effective_ms,
        class: ReasonClass::Security,
        reference: "RES-7".into(),
        result: None,
        follows: None,
    }
}

fn decide(ledger: &mut MockLedger, method: &str, ms: Option<u64>) -> Result<Vec<u8>, Failure> {
    ledger.call(&supervisor("uy-dna"), method, &args(1, ms))
}

fn query(member: &str, tag: u8, as_of: Option<AsOf>) -> BenefitQuery {
    BenefitQuery {
        mra: "mra".into(),
        member: member.into(),
        partner: "br-rfb".into(),
        tag: operator(tag),
        role: SupplyChainRole::Importer,
        aeo_type: AeoType::S,
        as_of,
    }
}

fn reason(ledger: &MockLedger, member: &str, tag: u8, as_of: Option<AsOf>) -> &'static str {
    ask::<_, BenefitAnswer>(ledger, "benefit", &query(member, tag, as_of)).reason_name()
}

fn declare(ledger: &mut MockLedger, (member, mode): (&str, AliasMode), target: u8) {
    let alias =
        DeclareAlias { alias: operator(99), operator: operator(target), mode, identifier: None };
    ledger.call(&officer(member), "declare-alias", &alias).expect("declared");
}

fn a_withholding_holds_at_one_border_whatever_the_issuer_does(ledger: MockLedger) {
    let mut ledger = arranged(ledger);
    decide(&mut ledger, "withhold", None).expect("withheld");
    assert_eq!(ledger.events().last().expect("an event").0, "aeo.withheld");
    assert_eq!(["uy-dna", "cl-sna"].map(|it| reason(&ledger, it, 1, None)), ["withheld", "due"]);
    assert_eq!(status(&ledger, "br-rfb", "BR-1"), Some(AeoStatus::Valid));

    let suspension = change(&ledger, operator(1), "BR-1");
    ledger.call(&officer("br-rfb"), "suspend", &suspension).expect("suspended");
    assert_eq!(reason(&ledger, "uy-dna", 1, None), "suspended");
    ledger.call(&officer("br-rfb"), "certify", &certify(operator(1), "BR-0")).expect("granted");
    declare(&mut ledger, ("br-rfb", AliasMode::Common), 1);
    assert_eq!([1, 99].map(|it| reason(&ledger, "uy-dna", it, None)), ["withheld"; 2]);
    // The alias gets an authorization of its own, and the withheld identifier becomes an alias of
    // another operator.
    for (tag, number) in [(99, "BR-99"), (2, "BR-2")] {
        ledger
            .call(&officer("br-rfb"), "certify", &certify(operator(tag), number))
            .expect("granted");
    }
    let alias = operator(1);
    let mode = AliasMode::Sender;
    let alias = DeclareAlias { alias, operator: operator(2), mode, identifier: None };
    ledger.call(&officer("br-rfb"), "declare-alias", &alias).expect("declared");
    assert_eq!(
        [1, 99, 2].map(|it| reason(&ledger, "uy-dna", it, None)),
        ["withheld", "withheld", "due"]
    );

    ledger.time_ms += DAY_MS;
    let lifted_ms = ledger.time_ms;
    decide(&mut ledger, "lift", Some(lifted_ms)).expect("lifted");
    assert_eq!(ledger.events().last().expect("an event").0, "aeo.lifted");
    assert_eq!([1, 99].map(|it| reason(&ledger, "uy-dna", it, None)), ["due"; 2]);
    let lifted: BenefitAnswer = ask(&ledger, "benefit", &query("uy-dna", 99, None));
    assert_eq!(lifted.since_ms, Some(lifted_ms));
}

fn a_backdated_decision_changes_the_past_only_as_known_afterwards(ledger: MockLedger) {
    let mut ledger = arranged(ledger);
    let before_ms = ledger.time_ms;
    let ago = |days: u64| before_ms - days * DAY_MS;
    ledger.time_ms += 1;
    decide(&mut ledger, "withhold", Some(ago(10))).expect("withheld");
    let withheld_ms = ledger.time_ms;
    ledger.time_ms += 1;
    decide(&mut ledger, "lift", Some(ago(4))).expect("lifted");
    for (recorded_ms, expected) in [
        (before_ms, ["due", "due", "due"]),
        (withheld_ms, ["due", "withheld", "withheld"]),
        (u64::MAX, ["due", "withheld", "due"]),
    ] {
        let at =
            |effective_ms| reason(&ledger, "uy-dna", 1, Some(AsOf { effective_ms, recorded_ms }));
        assert_eq!([ago(10) - 1, ago(10), ago(4)].map(at), expected);
    }
    let lifted: BenefitAnswer = ask(&ledger, "benefit", &query("uy-dna", 1, None));
    assert_eq!(lifted.since_ms, Some(ago(4)));
}

fn a_decision_that_changes_nothing_or_has_no_basis_is_refused(ledger: MockLedger) {
    let mut ledger = arranged(ledger);
    let now_ms = ledger.time_ms;
    assert_eq!(code_of(decide(&mut ledger, "lift", None)), code::NOT_WITHHELD);
    for effective_ms in [now_ms + DAY_MS, now_ms - 367 * DAY_MS] {
        let refused = decide(&mut ledger, "withhold", Some(effective_ms));
        assert_eq!(code_of(refused), code::EFFECTIVE_TIME_OUT_OF_RANGE);
    }
    let unnamed = ChangeWithholding { mra: None, ..args(1, None) };
    // The issuer, a party that has not accepted, no party, an unknown operator, and no arrangement.
    for (member, args) in [
        ("br-rfb", args(1, None)),
        ("pe-sunat", args(1, None)),
        ("mx-anam", args(1, None)),
        ("uy-dna", args(2, None)),
        ("uy-dna", unnamed),
    ] {
        let refused = ledger.call(&supervisor(member), "withhold", &args);
        assert_eq!(code_of(refused), code::NO_ARRANGEMENT, "{member}");
    }
    decide(&mut ledger, "withhold", None).expect("withheld");
    assert_eq!(code_of(decide(&mut ledger, "withhold", None)), code::ALREADY_WITHHELD);
    let early = decide(&mut ledger, "lift", Some(now_ms - DAY_MS));
    assert_eq!(code_of(early), code::EFFECTIVE_TIME_OUT_OF_RANGE);
    let stale = ChangeWithholding { follows: Some(0), ..args(1, None) };
    assert_eq!(code_of(ledger.call(&supervisor("uy-dna"), "lift", &stale)), code::NOT_NEWEST);
    let by_another = ledger.call(&supervisor("cl-sna"), "lift", &args(1, None));
    assert_eq!(code_of(by_another), code::NOT_WITHHELD);
    let midnight_ms = Date::of_ms(now_ms).start_ms();
    decide(&mut ledger, "lift", Some(midnight_ms)).expect("from the start of its first day");
}

fn an_operator_that_an_alias_joins_with_a_withheld_one_is_marked(ledger: MockLedger) {
    let mut ledger = arranged(ledger);
    let join = |ledger: &mut MockLedger, alias, target| {
        let alias = DeclareAlias {
            alias: operator(alias),
            operator: operator(target),
            mode: AliasMode::Receiver,
            identifier: None,
        };
        ledger.call(&officer("uy-dna"), "declare-alias", &alias).expect("declared");
    };
    let marked = |ledger: &mut MockLedger| {
        let host = &*ledger.host() as &dyn Host;
        let key = |tag| Key::new(b"h").with(operator(tag).as_bytes()).with("-").with("joined");
        Vec::from_iter((1..10).flat_map(|tag| (0..host.log_len(&key(tag))).map(move |_| tag)))
    };
    // No identifier leads to both 1 and 5.
    for (alias, target) in [(1, 2), (3, 1), (3, 4), (5, 2)] {
        join(&mut ledger, alias, target);
    }
    assert!(marked(&mut ledger).is_empty());
    decide(&mut ledger, "withhold", None).expect("withheld");
    assert_eq!(marked(&mut ledger), [2, 3, 4]);
    for (alias, target) in [(1, 6), (3, 7), (8, 1), (9, 2)] {
        join(&mut ledger, alias, target);
    }
    assert_eq!(marked(&mut ledger), [2, 3, 4, 6, 7, 8]);
}

pub(super) fn grant(ledger: &mut MockLedger, tag: u8) {
    let granted = certify(operator(tag), &format!("BR-{tag}"));
    ledger.call(&officer("br-rfb"), "certify", &granted).expect("granted");
}

pub(super) fn decide_on(ledger: &mut MockLedger, method: &str, tag: u8, ms: Option<u64>) {
    ledger.call(&supervisor("uy-dna"), method, &args(tag, ms)).expect(method);
}

/// Has Uruguay's node extend the withholding of operator 1.
pub(super) fn extend(ledger: &mut MockLedger, tag: u8, follows: u32) -> Result<Vec<u8>, Failure> {
    extend_for(ledger, tag, follows, None)
}

pub(super) fn extend_for(
    ledger: &mut MockLedger,
    tag: u8,
    follows: u32,
    ended: Option<EndedPeriod>,
) -> Result<Vec<u8>, Failure> {
    let source = operator(1);
    let args =
        ExtendWithholding { operator: operator(tag), source, mra: "mra".into(), follows, ended };
    ledger.call(&[signer("uy-dna", &[Role::Node])], "extend", &args)
}

pub(super) fn reason_at(ledger: &MockLedger, tag: u8, effective_ms: u64) -> &'static str {
    reason(ledger, "uy-dna", tag, Some(AsOf { effective_ms, recorded_ms: u64::MAX }))
}

fn an_extension_ends_with_its_source_unless_a_supervisor_decided_on_it(ledger: MockLedger) {
    let mut ledger = arranged(ledger);
    (2..=4).for_each(|tag| grant(&mut ledger, tag));
    assert_eq!(code_of(extend(&mut ledger, 2, 0)), code::NOT_WITHHELD);
    let since_ms = ledger.time_ms;
    decide_on(&mut ledger, "withhold", 1, None);
    ledger.time_ms += DAY_MS;
    for tag in 2..=4 {
        extend(&mut ledger, tag, 0).expect("extended");
    }
    assert_eq!(code_of(extend(&mut ledger, 2, 0)), code::NOT_NEWEST);
    assert_eq!(code_of(extend(&mut ledger, 2, 1)), code::ALREADY_WITHHELD);
    assert_eq!(code_of(extend(&mut ledger, 5, 0)), code::NO_ARRANGEMENT);
    // The supervisor withholds 3 on its own grounds, and releases 4.
    decide_on(&mut ledger, "withhold", 3, None);
    decide_on(&mut ledger, "lift", 4, None);
    let at = |ledger: &MockLedger, ms| [1, 2, 3, 4].map(|tag| reason_at(ledger, tag, ms));
    assert_eq!(at(&ledger, since_ms), ["withheld", "withheld", "withheld", "due"]);
    decide_on(&mut ledger, "lift", 1, None);
    assert_eq!(at(&ledger, ledger.time_ms), ["due", "due", "withheld", "due"]);
    assert_eq!(at(&ledger, since_ms), ["withheld", "withheld", "withheld", "due"]);
}

fn an_extension_leaves_the_operators_own_periods_alone(ledger: MockLedger) {
    let mut ledger = arranged(ledger);
    (2..=3).for_each(|tag| grant(&mut ledger, tag));
    ledger.time_ms += 30 * DAY_MS;
    let now_ms = ledger.time_ms;
    let ago = |days: u64| now_ms - days * DAY_MS;
    decide_on(&mut ledger, "withhold", 2, Some(ago(8)));
    decide_on(&mut ledger, "lift", 2, Some(ago(6)));
    decide_on(&mut ledger, "withhold", 3, Some(ago(2)));
    decide_on(&mut ledger, "withhold", 1, Some(ago(10)));
    extend(&mut ledger, 2, 2).expect("extended");
    extend(&mut ledger, 3, 1).expect("extended");
    assert_eq!(reason_at(&ledger, 3, ago(5)), "withheld");
    decide_on(&mut ledger, "lift", 1, Some(ago(9)));
    assert_eq!([7, 5].map(|days| reason_at(&ledger, 2, ago(days))), ["withheld", "due"]);
    let third = [11, 10, 5, 2].map(|days| reason_at(&ledger, 3, ago(days)));
    assert_eq!(third, ["due", "withheld", "due", "withheld"]);
}

fn a_withholding_with_all_its_extensions_can_be_lifted(ledger: MockLedger) {
    let mut ledger = arranged(ledger);
    for method in ["withhold", "lift"].iter().cycle().take(200) {
        decide_on(&mut ledger, method, 1, None);
    }
    let last = MAX_LIFTED_TOGETHER as u8 + 2;
    let since_ms = ledger.time_ms;
    decide_on(&mut ledger, "withhold", 1, Some(since_ms));
    for tag in 2..=last {
        grant(&mut ledger, tag);
        extend(&mut ledger, tag, 0).expect("extended");
    }
    ledger.time_ms += DAY_MS;
    let until_ms = ledger.time_ms;
    let ended = Some(EndedPeriod { since_ms, until_ms });
    assert_eq!(code_of(extend_for(&mut ledger, last, 1, ended)), code::ALREADY_WITHHELD);
    decide_on(&mut ledger, "lift", 1, Some(until_ms));
    assert!((1..last).all(|tag| reason(&ledger, "uy-dna", tag, None) == "due"));
    assert_eq!(reason_at(&ledger, last, until_ms), "withheld");
    extend_for(&mut ledger, last, 1, ended).expect("lifted by the node");
    assert_eq!([since_ms, until_ms].map(|ms| reason_at(&ledger, last, ms)), ["withheld", "due"]);
}

fn a_lifted_withholding_extends_for_its_days_until_a_supervisor_releases(ledger: MockLedger) {
    let mut ledger = arranged(ledger);
    grant(&mut ledger, 2);
    ledger.time_ms += 30 * DAY_MS;
    let now_ms = ledger.time_ms;
    let ago = |days: u64| now_ms - days * DAY_MS;
    let withheld = |ledger: &MockLedger| {
        Vec::from_iter((0..12).filter(|days| reason_at(ledger, 2, ago(*days)) == "withheld"))
    };
    for (method, tag, days) in
        [("withhold", 1, 10), ("lift", 1, 7), ("withhold", 2, 3), ("lift", 2, 2)]
    {
        decide_on(&mut ledger, method, tag, Some(ago(days)));
    }
    let period = |since, until| Some(EndedPeriod { since_ms: ago(since), until_ms: ago(until) });
    for beyond_the_source in [None, period(11, 7), period(10, 6)] {
        assert_eq!(code_of(extend_for(&mut ledger, 2, 2, beyond_the_source)), code::NOT_WITHHELD);
    }
    extend_for(&mut ledger, 2, 2, period(10, 7)).expect("extended");
    assert_eq!(withheld(&ledger), [3, 8, 9, 10]);
    for effective_ms in [None, Some(ago(3))] {
        let refused = ledger.call(&supervisor("uy-dna"), "lift", &args(2, effective_ms));
        assert_eq!(code_of(refused), code::NOT_WITHHELD);
    }
    decide_on(&mut ledger, "lift", 2, Some(ago(9)));
    assert_eq!(withheld(&ledger), [3, 10]);
}

#[test]
fn long_logs_fit_the_fuel_of_a_query() {
    let mut ledger = arranged(native());
    let early = AsOf { effective_ms: ledger.time_ms - 1, recorded_ms: u64::MAX };
    // The alias leads to as many operators as the issuer and the party can declare.
    for tag in 1..=2 * MAX_OPERATORS_PER_ALIAS as u8 {
        let granted = certify(operator(tag), &format!("BR-A{tag}"));
        ledger.call(&officer("br-rfb"), "certify", &granted).expect("granted");
        let declarer = [("br-rfb", AliasMode::Common), ("uy-dna", AliasMode::Receiver)];
        declare(&mut ledger, declarer[usize::from(tag % 2)], tag);
        for method in ["withhold", "lift"].iter().cycle().take(65) {
            ledger.call(&supervisor("uy-dna"), method, &args(tag, None)).expect(method);
        }
    }
    assert_eq!(reason(&ledger, "uy-dna", 99, None), "withheld");
    let args = cbor::encode(&query("uy-dna", 99, Some(early)));
    let fuel =
        Built("aeo").query_fuel(&mut ledger, &ContractInput { method: "benefit".into(), args });
    assert!(fuel < CALL_FUEL, "{fuel}");
}
