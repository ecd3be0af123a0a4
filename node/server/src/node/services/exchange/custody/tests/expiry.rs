//! The expiry of records under their owner's retention period, which is a year in these tests.

use precinto_exchange::Ledger;
use precinto_protocol::{
    aeo::{AeoStatus, Date},
    agreements::{
        CopyState,
        retention::{DATE_DOCUMENTS, ValidityEnds},
    },
    identity::Role,
    records::{Month, Version, WithdrawalReason},
};
use precinto_records::{Facts, RecordType};

use super::world::*;

fn month(text: &str) -> Month {
    text.parse().unwrap()
}

fn day(text: &str) -> Date {
    Date::parse(text).unwrap()
}

/// Returns a network in January 2020, in which `owner` keeps records of a type for a year.
fn world_of(owner: &str, record_type: RecordType) -> World {
    let mut world = World::new(&[agreement("a", record_type)]);
    world.time_ms = Some(day("2020-01-01").start_ms());
    world.keep_for_a_year(owner, record_type);
    world.vault.wipe().unwrap();
    world
}

impl World {
    fn on(&mut self, text: &str) -> &mut World {
        self.time_ms = Some(day(text).start_ms());
        self
    }

    fn held_record(&mut self, owner: &str, record_type: RecordType) -> Version<Facts> {
        let version = self.file(owner, record_type, self.now_ms());
        self.store(&version);
        version
    }

    fn filed_again(&mut self, version: &Version<Facts>) -> Version<Facts> {
        let version = self.record(Version { recorded_ms: self.now_ms(), ..correction_of(version) });
        self.store(&version);
        version
    }

    /// Raises the partner's cutoff on a day, and sweeps.
    fn expire_on(&mut self, text: &str, record_type: RecordType) {
        self.on(text).expire(PARTNER, record_type);
        self.sweep();
    }
}

#[test]
fn a_sweep_erases_in_steps_and_is_declared_once_after_one_wipe() {
    let mut world = world_of(PARTNER, RESULT);
    let old = Vec::from_iter((0..501).map(|_| world.file(PARTNER, RESULT, 1)));
    let recent = world.file_facts(PARTNER, (RESULT, control_in(month("2019-01"))), 1);
    let own = world.file(OWN, RESULT, 1);
    let copies = old.iter().chain([&recent, &own]).map(copy_of);
    world.vault.put(&Vec::from_iter(copies)).unwrap();
    let cutoff = world.expire(PARTNER, RESULT);
    assert_eq!(cutoff, month("2019-01"));
    let state = world.view().copy_state(OWN, (RESULT, &old[0]), None).unwrap();
    assert_eq!(state, CopyState::Expired, "the copy is hidden before it is erased");
    world.scan_all();
    assert!(world.holds(&old[0]), "a full scan leaves the erasure to the sweep");

    let custody = world.custody();
    let second_step = custody.continue_sweep(custody.due_sweeps().unwrap().remove(0)).unwrap();
    assert_eq!([&old[499], &old[500]].map(|it| world.holds(it)), [false, true]);
    assert_eq!(world.erase_and_declare(), []);
    assert!(world.has_traces(&old[0]), "the wipe waits for the end of the sweep");
    assert!(custody.continue_sweep(second_step.unwrap()).unwrap().is_none());
    assert_eq!([&old[500], &recent, &own].map(|it| world.holds(it)), [false, true, true]);
    assert!(!world.vault.needs_urgent_wipe());
    assert_eq!(world.sweep(), 0);

    let due = [Declared::Cutoff(PARTNER.into(), RESULT, cutoff)];
    assert_eq!(world.erase_and_declare(), due);
    assert!(!world.has_traces(&old[0]));
    for other in [(OWN, NODE + 1), (THIRD, NODE)] {
        world.declare_cutoff((PARTNER, RESULT, cutoff), other);
        assert_eq!(world.erase_and_declare(), due);
    }
    world.declare_cutoff((PARTNER, RESULT, cutoff), (OWN, NODE));
    assert_eq!(world.erase_and_declare(), []);

    world.store(&old[0]);
    world.scan_all();
    assert!(!world.holds(&old[0]), "after the sweep, a full scan erases too");
    world.expire_on("2020-02-01", RESULT);
    assert_eq!(
        world.erase_and_declare(),
        [Declared::Cutoff(PARTNER.into(), RESULT, month("2019-02"))]
    );
}

#[test]
fn a_member_without_an_agreement_for_the_type_declares_nothing() {
    let mut world = world_of(THIRD, RESULT);
    world.expire(THIRD, RESULT);
    assert_eq!(world.sweep(), 1);
    assert_eq!(world.erase_and_declare(), []);
}

#[test]
fn a_withdrawal_for_rights_keeps_its_own_declaration() {
    for sweeps_first in [true, false] {
        let mut world = world_of(OWN, RESULT);
        let version = world.held_record(OWN, RESULT);
        world.withdraw(&version, WithdrawalReason::Rights);
        world.expire(OWN, RESULT);
        match sweeps_first {
            true => drop(world.sweep()),
            false => drop(world.scan()),
        }
        assert_eq!(world.erase_and_declare()[0], Declared::Record(record_of(&version)));
    }
}

#[test]
fn a_trade_document_counts_from_the_end_of_its_validity_if_a_cutoff_knew_it() {
    let mut world = world_of(PARTNER, DOCUMENT);
    let all = [(); 4].map(|()| world.held_record(PARTNER, DOCUMENT));
    let [_, long, short, dated_late] = &all;
    let date = |world: &mut World, version: &Version<Facts>, end| {
        let ends = ValidityEnds(vec![(version.commitment, month(end))]);
        world.call((PARTNER, &[Role::Node]), DATE_DOCUMENTS, &ends).unwrap();
    };
    date(&mut world, long, "2022-06");
    date(&mut world, short, "2019-06");
    let held_on = |world: &mut World, text| {
        world.expire_on(text, DOCUMENT);
        all.each_ref().map(|it| world.holds(it))
    };
    assert_eq!(held_on(&mut world, "2020-06-30"), [true; 4]);
    assert_eq!(held_on(&mut world, "2021-01-31"), [true, true, false, true]);
    assert_eq!(held_on(&mut world, "2021-02-01"), [false, true, false, false]);
    date(&mut world, dated_late, "2030-01");
    assert_eq!(world.scan_all(), [], "a later date revives nothing");
    assert_eq!(held_on(&mut world, "2023-06-30"), [false, true, false, false]);
    assert_eq!(held_on(&mut world, "2023-07-01"), [false; 4]);
}

#[test]
fn a_correction_restarts_the_period_of_a_document_but_a_withdrawal_does_not() {
    let mut world = world_of(PARTNER, DOCUMENT);
    let [corrected, withdrawn] = [(); 2].map(|()| world.held_record(PARTNER, DOCUMENT));
    let correction = world.on("2020-09-01").filed_again(&corrected);
    world.withdraw(&withdrawn, WithdrawalReason::Mistake);
    world.expire_on("2021-02-01", DOCUMENT);
    assert_eq!(
        [&corrected, &correction, &withdrawn].map(|it| world.holds(it)),
        [true, true, false]
    );
    world.expire_on("2021-10-01", DOCUMENT);
    assert_eq!([&corrected, &correction].map(|it| world.holds(it)), [false; 2]);
}

#[test]
fn details_count_from_the_end_of_their_authorization() {
    let june_ms = day("2020-06-15").start_ms();
    for (status, valid_until, expiry) in [
        (AeoStatus::Valid, None, None),
        (AeoStatus::Suspended, None, None),
        (AeoStatus::Valid, Some("2019-03-01"), Some("2021-02-01")),
        (AeoStatus::Valid, Some("2020-11-30"), Some("2021-12-01")),
        (AeoStatus::Revoked, Some("2020-11-30"), Some("2021-07-01")),
        (AeoStatus::Annulled, None, Some("2021-10-01")),
    ] {
        let mut world = world_of(PARTNER, DETAILS);
        let details = world.held_record(PARTNER, DETAILS);
        world.on("2020-09-01").change_authorization(|it| {
            it.status = status;
            it.effective_ms = june_ms;
            it.terms.valid_until = valid_until.map(day);
        });
        let mut first_days = (1..=12).map(|it| format!("2021-{it:02}-01"));
        let expired_on = first_days.find(|it| {
            world.expire_on(it, DETAILS);
            !world.holds(&details)
        });
        assert_eq!(expired_on.as_deref(), expiry, "{status:?} {valid_until:?}");
    }
}

#[test]
fn a_renewal_after_the_expiry_needs_new_details() {
    let mut world = world_of(PARTNER, DETAILS);
    world.change_authorization(|it| it.terms.valid_until = Some(day("2020-03-31")));
    let expired = world.held_record(PARTNER, DETAILS);
    world.on("2021-04-01").expire(PARTNER, DETAILS);
    world.change_authorization(|_| {});
    assert_eq!(world.scan_all(), []);
    let renewed = world.filed_again(&expired);
    world.sweep();
    assert_eq!([&expired, &renewed].map(|it| world.holds(it)), [false, true]);
    assert_eq!(world.vault.undeclared_erasures().unwrap(), []);
    world.expire_on("2030-01-01", DETAILS);
    assert!(world.holds(&renewed));
}

#[test]
fn a_sweep_spares_new_details_on_their_way_to_the_ledger_but_no_draft_of_a_result() {
    for (record_type, is_spared) in [(DETAILS, true), (RESULT, false)] {
        let mut world = world_of(OWN, record_type);
        let expired = world.held_record(OWN, record_type);
        let in_flight = correction_of(&expired);
        let abandoned = correction_of(&in_flight);
        world.replaced_versions.protect_correction(in_flight.commitment, 1);
        [&in_flight, &abandoned].into_iter().for_each(|it| world.store(it));
        world.on("2021-02-01").expire(OWN, record_type);
        world.sweep();
        let held = [&expired, &in_flight, &abandoned].map(|it| world.holds(it));
        assert_eq!(held, [false, is_spared, false]);
    }
}

#[test]
fn a_node_that_catches_up_applies_a_cutoff_to_the_corrected_month() {
    let mut world = world_of(OWN, RESULT);
    let misdated = world.held_record(OWN, RESULT);
    let facts = control_in(month("2020-01"));
    let corrected =
        world.record(Version { facts, recorded_ms: world.now_ms(), ..correction_of(&misdated) });
    world.store(&corrected);
    world.expire(OWN, RESULT);
    world.scan();
    assert_eq!([&misdated, &corrected].map(|it| world.holds(it)), [true; 2]);
}

#[test]
fn a_records_erasure_keeps_the_date_of_the_first_declaration_that_covered_it() {
    let mut world = world_of(OWN, RESULT);
    let version = world.file_facts(OWN, (RESULT, control_in(month("2019-01"))), 1);
    world.hold(&version, true);
    for (text, is_held) in
        [("2020-01-20", true), ("2020-02-01", true), ("2020-03-01", false), ("2020-04-01", false)]
    {
        world.hold(&version, is_held);
        let cutoff = world.on(text).expire(OWN, RESULT);
        for holder in [(PARTNER, NODE + 1), (OWN, NODE)] {
            world.declare_cutoff((OWN, RESULT, cutoff), holder);
        }
    }
    let declarations = world.view().ledger.declarations_of_expiry((RESULT, &version)).unwrap();
    let days = declarations.iter().map(|it| (&*it.holder, Date::of_ms(it.declared_ms)));
    assert_eq!(Vec::from_iter(days), [(PARTNER, day("2020-02-01")), (OWN, day("2020-03-01"))]);
}

#[test]
fn no_period_erases_a_stray_document_of_an_own_result_that_has_not_expired() {
    let mut world = world_of(OWN, RESULT);
    world.agree(&keeping(10));
    let first = world.file_facts(OWN, (RESULT, control_in(month("2020-01"))), 1);
    let stray = correction_of(&world.filed_again(&first));
    world.store(&stray);
    world.expire(OWN, RESULT);
    world.sweep();
    assert!(world.holds(&stray));
}
