//! The periods that a withholding implies, and the calls that record them.

use precinto_protocol::aeo::withholding::ExtendWithholding;
use precinto_register::without_repetitions;

use super::*;

/// Returns the source and the effective days of each implied period of an operator.
fn implied(world: &World, number: &str) -> Vec<(Hash, Vec<u64>)> {
    let extended = extended(world);
    let operator = operator(world, number);
    let periods = extended.withholdings.implied_for(&operator);
    Vec::from_iter(periods.map(|period| {
        let days = period.iter().map(|it| it.decision.effective_ms / day(1));
        (period[0].decision.source().unwrap(), days.collect())
    }))
}

#[test]
fn a_recorded_extension_implies_no_second_period() {
    // Logs are ordered by tag, so the test tries both orders.
    for [source, linked] in [["A", "B"], ["B", "A"]] {
        let mut world = world();
        declare(&mut world, UY, [linked, source], None);
        declare(&mut world, UY, ["C", source], None);
        decide(&mut world, source, true, 50);
        extend(&mut world, source, linked, 50);
        let period = [(operator(&world, source), vec![50])];
        assert_eq!(implied(&world, linked), period);
        assert_eq!(implied(&world, "C"), period);
        assert_eq!(implied(&world, source), []);
    }
}

#[test]
fn two_linked_operators_that_are_both_withheld_each_imply_a_period_for_the_other() {
    for [first, second] in [["A", "B"], ["B", "A"]] {
        let mut world = world();
        declare(&mut world, UY, ["B", "A"], None);
        decide(&mut world, first, true, 50);
        decide(&mut world, second, true, 50);
        assert_eq!(implied(&world, first), [(operator(&world, second), vec![50])]);
        assert_eq!(implied(&world, second), [(operator(&world, first), vec![50])]);
    }
}

#[test]
fn an_extension_spreads_although_its_source_implies_an_earlier_period() {
    let mut world = world();
    declare(&mut world, UY, ["B", "A"], Some(65));
    declare(&mut world, UY, ["C", "B"], None);
    for (is_withheld, from) in [(true, 50), (false, 60), (true, 70)] {
        decide(&mut world, "A", is_withheld, from);
    }
    assert_eq!(withheld(&world, 70), "A");
    extend(&mut world, "A", "B", 70);
    assert_eq!([55, 65, 70].map(|it| withheld(&world, it)), ["A B C", "", "A B C"]);
}

#[test]
fn a_period_that_an_extension_implies_ends_once_with_the_source() {
    let mut world = world();
    decide(&mut world, "A", true, 50);
    extend(&mut world, "A", "B", 50);
    declare(&mut world, UY, ["C", "B"], None);
    let [lifting, automatic] = lifting_with_extension(&world, "A", "B", 60);
    for entry in [lifting, automatic] {
        record(&mut world, entry);
        assert_eq!(implied(&world, "C"), [(operator(&world, "A"), vec![50, 60])]);
    }
}

#[test]
fn a_recorded_extension_is_a_link_until_the_ledger_records_its_lifting() {
    for (from, expected) in [(100, "A B"), (101, "B")] {
        let mut world = world();
        decide(&mut world, "A", true, 50);
        extend(&mut world, "A", "B", 50);
        world.pass_to(day(101) - 1);
        let liftings = lifting_with_extension(&world, "A", "B", 50);
        record_together(&mut world, liftings);
        decide(&mut world, "B", true, from);
        assert_eq!(withheld(&world, 101), expected);
    }
}

#[test]
fn an_extension_that_had_ended_when_it_was_recorded_is_no_link() {
    let mut world = world();
    decide(&mut world, "A", true, 50);
    let [lifting, automatic] = lifting_with_extension(&world, "A", "B", 60);
    record(&mut world, lifting);
    let extension = decision(&world, "A", true, 50).extended_to(operator(&world, "B"));
    record_together(&mut world, [extension, automatic]);
    decide(&mut world, "B", true, 70);
    assert_eq!(withheld(&world, 70), "B");
}

#[test]
fn a_recorded_extension_does_not_lead_back_to_an_annulled_source() {
    let mut world = world();
    decide(&mut world, "A", true, 50);
    extend(&mut world, "A", "B", 50);
    decide(&mut world, "B", true, 40);
    assert_eq!(withheld(&world, 45), "A B");
    world.set(UY, "A", AeoStatus::Annulled, Some(day(10)));
    assert_eq!(withheld(&world, 45), "B");
}

#[test]
fn only_an_open_extension_from_the_same_source_records_an_open_period() {
    let mut world = world();
    let linked = operator(&world, "B");
    let source = operator(&world, "A");
    let calls = |world: &World| {
        Vec::from_iter(extended(world).missing.iter().filter(|it| it.operator == linked).cloned())
    };
    let call = |follows| ExtendWithholding {
        operator: linked,
        source,
        mra: "south".into(),
        follows,
        ended: None,
    };
    decide(&mut world, "A", true, 50);
    declare(&mut world, UY, ["B", "A"], None);
    assert_eq!(calls(&world), [call(0)]);
    decide(&mut world, "D", true, 50);
    extend(&mut world, "D", "B", 50);
    assert_eq!(calls(&world), [call(1)]);
    extend(&mut world, "A", "B", 50);
    assert_eq!(calls(&world), []);
}

#[test]
fn an_overdue_extension_ends_with_the_withholding_that_it_repeats() {
    let mut world = world();
    decide(&mut world, "A", true, 50);
    extend(&mut world, "A", "B", 50);
    decide(&mut world, "A", false, 60);
    decide(&mut world, "A", true, 70);
    let ended = EndedPeriod { since_ms: day(50), until_ms: day(60) };
    assert_eq!(missing_periods(&world), [Some(ended)]);
    declare(&mut world, UY, ["B", "A"], None);
    assert_eq!(missing_periods(&world), [None], "the open period comes first");
}

#[test]
fn a_repetition_equals_an_earlier_entry_and_is_recorded_with_the_previous_one() {
    let world = world();
    // Each entry has its recorded time, its effective day, and whether it is a repetition.
    let entries = [
        (1, 50, false),
        (2, 60, false),
        (2, 50, true),
        (2, 70, false),
        (3, 50, false),
        (3, 70, true),
    ];
    let log = entries.map(|(recorded_ms, from, _)| RecordedWithholding {
        recorded_ms,
        decision: decision(&world, "A", true, from),
        is_implied: false,
    });
    let kept = without_repetitions(&log).map(|it| (it.recorded_ms, it.decision.effective_ms));
    let expected = entries.into_iter().filter(|it| !it.2).map(|it| (it.0, day(it.1)));
    assert_eq!(Vec::from_iter(kept), Vec::from_iter(expected));
}
