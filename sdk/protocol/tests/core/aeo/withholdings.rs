//! Decisions to withhold benefits: how they are stored, and which of them applies.

use precinto_protocol::{
    aeo::{
        AsOf, ReasonClass,
        withholding::{
            RecordedWithholding, Withholding, Withholdings, concerns_withholding, is_joined_mark,
            read_log,
        },
    },
    cbor,
    hash::Hash,
    proof::{Record, RecordValue},
    state::{RecordLogEntry, StateKey},
};

use super::samples::{HIGHER, LOWER, OPERATOR, at, lifted, withheld};

/// Repeats a decision on another operator for [`OPERATOR`].
fn extended(source: RecordedWithholding) -> RecordedWithholding {
    RecordedWithholding { decision: source.decision.extended_to(OPERATOR), ..source }
}

fn implied(entry: RecordedWithholding) -> RecordedWithholding {
    RecordedWithholding { is_implied: true, ..entry }
}

fn by(party: &str, mut entry: RecordedWithholding) -> RecordedWithholding {
    entry.decision.party = party.into();
    entry
}

fn record(components: &[&[u8]], log: &[RecordedWithholding]) -> Record {
    let key = components.iter().fold(StateKey::new(2), |key, it| key.component(it).unwrap());
    let entry = |it: &RecordedWithholding| RecordLogEntry {
        height: 1,
        index: 0,
        time_ms: it.recorded_ms,
        transaction: Hash::ZERO,
        member: it.decision.party.clone(),
        payload: cbor::encode(&it.decision),
    };
    Record { key, value: RecordValue::Log(log.iter().map(entry).collect()) }
}

#[test]
fn an_extension_names_its_source_and_hides_the_reason() {
    let source = withheld(HIGHER, 10).decision;
    assert_eq!((source.is_automatic(), source.source()), (false, None));
    let extension = source.extended_to(OPERATOR);
    assert_eq!((extension.is_automatic(), extension.source()), (true, Some(HIGHER)));
    let expected = Withholding {
        operator: OPERATOR,
        class: ReasonClass::Examination,
        reference: extension.reference.clone(),
        result: None,
        ..source
    };
    assert_eq!(extension, expected);
}

#[test]
fn a_log_is_read_only_under_the_key_of_its_operator_and_party() {
    let log =
        [RecordedWithholding { recorded_ms: 15, ..withheld(OPERATOR, 10) }, lifted(OPERATOR, 20)];
    let stored = record(&[b"h", &OPERATOR.0, b"br", b"withheld"], &log);
    assert_eq!(read_log(&stored).as_deref(), Some(&log[..]));
    assert!(concerns_withholding(&stored));
    for other in [
        record(&[b"t", &OPERATOR.0, b"br", b"withheld"], &log),
        record(&[b"h", &HIGHER.0, b"br", b"withheld"], &log),
        record(&[b"h", &OPERATOR.0, b"cl", b"withheld"], &log),
        record(&[b"h", &OPERATOR.0, b"br", b"BR-1"], &log),
        record(&[b"h", &OPERATOR.0, b"br"], &log),
        Record { value: RecordValue::Plain(Vec::new().into()), ..stored },
    ] {
        assert_eq!(read_log(&other), None, "{:?}", other.key);
        assert!(!concerns_withholding(&other), "{:?}", other.key);
    }
}

#[test]
fn the_mark_of_a_linked_operator_is_recognized_by_its_key() {
    for (kind, last, expected) in
        [("h", "joined", true), ("t", "joined", false), ("h", "BR-1", false)]
    {
        let mark = record(&[kind.as_bytes(), &OPERATOR.0, b"-", last.as_bytes()], &[]);
        assert_eq!(
            [is_joined_mark(&mark), concerns_withholding(&mark)],
            [expected; 2],
            "{kind} {last}"
        );
    }
}

#[test]
fn a_decision_applies_once_it_is_both_recorded_and_effective() {
    let entry = RecordedWithholding { recorded_ms: 20, ..withheld(OPERATOR, 10) };
    for (effective_ms, recorded_ms, expected) in
        [(10, 20, true), (11, 21, true), (9, 20, false), (10, 19, false)]
    {
        let as_of = AsOf { effective_ms, recorded_ms };
        assert_eq!(entry.applies(as_of), expected, "{as_of:?}");
    }
}

#[test]
fn decisions_are_indexed_by_operator_and_party_apart_from_implied_periods() {
    let brazil = [withheld(OPERATOR, 10), lifted(OPERATOR, 40)];
    let chile = [by("cl", withheld(OPERATOR, 20))];
    let lower = [withheld(LOWER, 30)];
    let period = [implied(withheld(HIGHER, 50))];
    let added = [&brazil[0], &chile[0], &lower[0], &brazil[1]];
    let mut all = Withholdings::from_iter(added.map(Clone::clone));
    all.imply(Vec::new());
    all.imply(period.to_vec());
    assert_eq!(Vec::from_iter(all.implied()), [&period]);
    assert_eq!(Vec::from_iter(all.implied_for(&HIGHER)), [&period]);
    assert_eq!(all.implied_for(&OPERATOR).count(), 0);

    let provable = all.without_implied();
    assert_eq!(provable.implied().count(), 0);
    for index in [all, provable] {
        assert_eq!(index.recorded(), [10, 20, 30, 40]);
        assert_eq!(Vec::from_iter(index.logs()), [&lower[..], &brazil, &chile]);
        assert_eq!(index.log(&OPERATOR, "br"), brazil);
        assert!(index.log(&HIGHER, "br").is_empty());
    }
}

#[test]
fn a_logged_withholding_precedes_an_implied_one_which_precedes_the_latest_lifting() {
    let log = [withheld(OPERATOR, 20), lifted(OPERATOR, 30)];
    let period = [withheld(OPERATOR, 10), lifted(OPERATOR, 40)].map(implied);
    let mut all = Withholdings::from_iter(log.clone());
    all.imply(period.to_vec());
    for (at_ms, expected) in [
        (9, None),
        (10, Some(&period[0])),
        (20, Some(&log[0])),
        (30, Some(&period[0])),
        (40, Some(&period[1])),
    ] {
        assert_eq!(all.deciding(&OPERATOR, "br", at(at_ms)), expected, "{at_ms}");
        assert_eq!(all.deciding(&OPERATOR, "cl", at(at_ms)), None, "{at_ms}");
    }
}

#[test]
fn each_party_has_at_most_one_withholding_in_force() {
    let brazil = withheld(OPERATOR, 10);
    let argentina = implied(by("ar", withheld(OPERATOR, 15)));
    let chile = [withheld(OPERATOR, 10), lifted(OPERATOR, 20)].map(|it| by("cl", it));
    let mut all = Withholdings::from_iter(chile.into_iter().chain([brazil.clone()]));
    all.imply(vec![argentina.clone()]);
    all.imply(vec![implied(withheld(OPERATOR, 5))]);
    assert_eq!(Vec::from_iter(all.in_force(OPERATOR, at(20))), [&argentina, &brazil]);
    assert_eq!(all.in_force(HIGHER, at(20)).count(), 0);
}

#[test]
fn an_operators_own_withholding_governs_before_those_of_queried_and_found_tags() {
    let log =
        [withheld(HIGHER, 10), withheld(LOWER, 20), withheld(OPERATOR, 30), lifted(OPERATOR, 40)];
    let all = Withholdings::from_iter(log.clone());
    let governing = |at_ms| all.governing(OPERATOR, &[HIGHER], [LOWER], "br", at(at_ms));
    assert_eq!(governing(9), None);
    assert_eq!([10, 20, 30, 40].map(governing), [0, 1, 2, 1].map(|index| Some(&log[index])));
    assert_eq!(all.governing(OPERATOR, &[], [], "br", at(40)), Some(&log[3]));
}

#[test]
fn a_release_frees_an_operator_from_found_tags_but_not_from_queried_ones() {
    let source = withheld(HIGHER, 10);
    let release = RecordedWithholding { recorded_ms: 30, ..lifted(OPERATOR, 15) };
    let extension = extended(withheld(HIGHER, 20));
    let all = Withholdings::from_iter([source.clone(), extension, release.clone()]);
    let known = |recorded_ms| AsOf { effective_ms: 15, recorded_ms };
    for (recorded_ms, expected) in [(29, &source), (30, &release), (31, &release)] {
        assert_eq!(
            all.governing(OPERATOR, &[], [HIGHER], "br", known(recorded_ms)),
            Some(expected)
        );
    }
    assert_eq!(all.governing(OPERATOR, &[HIGHER], [], "br", known(30)), Some(&source));
}

#[test]
fn a_release_is_a_supervisors_lifting_that_directly_follows_an_extension() {
    let extension = extended(withheld(HIGHER, 10));
    let release = lifted(OPERATOR, 10);
    let kinds = [&extension, &release, &withheld(OPERATOR, 10), &extended(lifted(HIGHER, 10))];
    for before in kinds {
        for after in kinds {
            let all = Withholdings::from_iter([before.clone(), after.clone()]);
            let expected = (*before == extension && *after == release).then_some((before, after));
            assert_eq!(Vec::from_iter(all.releases(&OPERATOR, "br")), expected.as_slice());
        }
    }
}
