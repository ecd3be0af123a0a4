//! The selection of notices about authorizations, arrangements, withholdings and agreements.

use std::sync::Arc;

use precinto_member::{
    notices::{
        open::{
            open_agreements, open_arrangements, open_changes, open_extensions, open_losses,
            open_withholdings,
        },
        watching::Watch,
    },
    withholdings::logs::{log_key, logs},
};
use precinto_protocol::{
    aeo::{
        AcceptMra, DAY_MS, Date, LeaveMra, Person, ProposeMra, ReasonClass,
        withholding::{RecordedWithholding, Withholding, Withholdings},
    },
    agreements::{Agreement, Party, Terms},
    hash::Hash,
    identity::KeyId,
    proof::Removals,
};
use precinto_register::{NOTIFICATION_PERIOD_MS, PastLoss, View};
use serde_json::json;

use crate::{executing, support::*};

/// Calls `read` with Uruguay's present view of the ledger's register.
fn view<T>(withholdings: &Withholdings, read: impl FnOnce(&View<'_>) -> T) -> T {
    let removals = Removals::new(Vec::new()).with_withholdings(Arc::new(withholdings.clone()));
    read(&View {
        register: &executing::register(),
        removals: &removals,
        party: UY,
        now: at(time_ms()),
    })
}

/// Returns a watch list with one dismissal.
fn dismissing(key: &str, time_ms: u64) -> Watch {
    let mut watch = Watch::default();
    let map = match key.split_once(':') {
        Some(("agreement", _)) => &mut watch.findings,
        _ => &mut watch.dismissed,
    };
    map.insert(key.into(), time_ms);
    watch
}

fn changes(watch: &Watch) -> Vec<String> {
    view(&Withholdings::default(), |view| {
        let open = open_changes(view, watch).into_iter();
        open.map(|it| format!("{} {}", it.authorization.authorization.number, it.cause.name()))
            .collect()
    })
}

#[test]
fn losses_come_first_and_own_authorizations_count_only_if_watched() {
    start_ledger();
    let all = [(UY, "UY-1", ALFA), (BR, "BR-2", BETA), (BR, "BR-3", GAMMA), (BR, "BR-4", DELTA)];
    all.iter().for_each(|(member, number, firm)| certify(member, number, *firm));
    for (member, number, firm) in all {
        change_status("suspend", (member, number, firm.tag()), None);
    }
    change_status("reinstate", (BR, "BR-4", DELTA.tag()), None);
    assert_eq!(changes(&Watch::default()), ["BR-3 status", "BR-2 status", "BR-4 status"]);
    let operators = [ALFA, DELTA].map(|it| it.tag().to_hex()).into();
    let watch = Watch { operators, ..Watch::default() };
    assert_eq!(changes(&watch), ["UY-1 status", "BR-3 status", "BR-2 status", "BR-4 status"]);
}

#[test]
fn a_dismissal_covers_the_changes_up_to_its_time() {
    start_ledger();
    certify(BR, "BR-1", ALFA);
    let changed_ms = change_status("suspend", (BR, "BR-1", ALFA.tag()), None);
    for key in ["br-rfb/BR-1", "status:br-rfb/BR-1"] {
        assert_eq!(changes(&dismissing(key, changed_ms - 1)), ["BR-1 status"]);
        assert!(changes(&dismissing(key, changed_ms)).is_empty());
    }
    for key in ["br-rfb/BR-2", "uy-dna/BR-1", "scheduled:br-rfb/BR-1"] {
        assert_eq!(changes(&dismissing(key, changed_ms)), ["BR-1 status"]);
    }
    assert!(changes(&Watch { seen_ms: Some(changed_ms), ..Watch::default() }).is_empty());
}

#[test]
fn a_scheduled_suspension_is_announced() {
    start_ledger();
    certify(BR, "BR-1", ALFA);
    change_status("suspend", (BR, "BR-1", ALFA.tag()), Some(START_MS + DAY_MS));
    assert_eq!(changes(&Watch::default()), ["BR-1 scheduled"]);
}

#[test]
fn a_reinstatement_repeats_a_past_loss_until_that_is_dismissed() {
    start_ledger();
    certify(BR, "BR-1", ALFA);
    set_time(START_MS + 10 * DAY_MS);
    let since_ms = START_MS + DAY_MS;
    let suspended_ms = change_status("suspend", (BR, "BR-1", ALFA.tag()), Some(since_ms));
    change_status("reinstate", (BR, "BR-1", ALFA.tag()), None);
    let losses = |watch: Watch| {
        view(&Withholdings::default(), |view| {
            open_losses(view, &watch, &open_changes(view, &watch)[0])
        })
    };
    let loss = PastLoss { period_ms: since_ms..suspended_ms, stays_valid: false };
    assert_eq!(losses(Watch::default()), [loss]);
    assert_eq!(losses(Watch { seen_ms: Some(suspended_ms), ..Watch::default() }), []);
    for key in ["br-rfb/BR-1", "status:br-rfb/BR-1", "backdated:br-rfb/BR-1"] {
        assert_eq!(losses(dismissing(key, suspended_ms)), []);
    }
}

#[test]
fn an_ended_arrangement_comes_before_a_newer_one_that_began() {
    start_ledger();
    certify(BR, "BR-1", ALFA);
    let ended_ms = call(BR, "leave-mra", &LeaveMra { id: "south".into(), effective_ms: time_ms() });
    let terms = executing::register().mras()[0].terms.clone();
    call(UY, "propose-mra", &ProposeMra { id: "new".into(), terms });
    call(BR, "accept-mra", &AcceptMra { id: "new".into() });
    let open = |watch: Watch| {
        let open = view(&Withholdings::default(), |view| open_arrangements(view, &watch));
        Vec::from_iter(open.into_iter().map(|it| it.mra))
    };
    assert_eq!(open(Watch::default()), ["south", "new"]);
    assert_eq!(open(dismissing("mra:south/br-rfb", ended_ms - 1)), ["south", "new"]);
    assert_eq!(open(dismissing("mra:south/br-rfb", ended_ms)), ["new"]);
    assert_eq!(open(Watch { seen_ms: Some(ended_ms), ..Watch::default() }), ["new"]);
}

fn decided(party: &str, firm: Firm, is_withheld: bool, recorded_ms: u64) -> RecordedWithholding {
    let decision = Withholding {
        operator: firm.tag(),
        party: party.into(),
        is_withheld,
        effective_ms: recorded_ms,
        class: ReasonClass::Security,
        reference: String::new(),
        result: None,
        by: Person { key_id: KeyId(Hash::ZERO), pseudonym: None },
    };
    RecordedWithholding { recorded_ms, decision, is_implied: false }
}

/// Returns an automatic entry whose source is the head office.
fn extended(party: &str, firm: Firm, is_withheld: bool, recorded_ms: u64) -> RecordedWithholding {
    let source = decided(party, HEAD_OFFICE, is_withheld, recorded_ms);
    RecordedWithholding { decision: source.decision.extended_to(firm.tag()), ..source }
}

fn dismissing_log(party: &str, firm: Firm, time_ms: u64) -> Watch {
    let key = format!("{party}/{}", firm.tag().to_hex());
    Watch { withholdings: [(key, time_ms)].into(), ..Watch::default() }
}

#[test]
fn a_partner_s_withholding_of_an_own_aeo_stays_open_and_its_lifting_expires() {
    start_ledger();
    certify(UY, "UY-1", ALFA);
    certify(UY, "UY-2", BETA);
    certify(UY, "UY-3", GAMMA);
    certify(BR, "BR-4", DELTA);
    let oldest_ms = time_ms() - NOTIFICATION_PERIOD_MS;
    let withholdings = Withholdings::from_iter([
        decided(BR, ALFA, true, 10),
        decided(BR, BETA, true, 11),
        decided(BR, GAMMA, true, 12),
        decided("cl-sna", DELTA, true, 13),
        decided(UY, ALFA, true, 14),
        decided(BR, GAMMA, false, oldest_ms),
    ]);
    let open = |watch: Watch| {
        view(&withholdings, |view| {
            Vec::from_iter(open_withholdings(view, &watch).iter().map(|log| log[0].recorded_ms))
        })
    };
    assert_eq!(open(Watch { seen_ms: Some(u64::MAX), ..Watch::default() }), [11, 10, 12]);
    assert_eq!(open(dismissing_log(BR, ALFA, 9)), [11, 10, 12]);
    assert_eq!(open(dismissing_log(BR, ALFA, 10)), [11, 12]);
    set_time(time_ms() + 1);
    assert_eq!(open(Watch::default()), [11, 10]);
}

#[test]
fn an_extension_is_announced_if_it_is_in_force_or_was_recorded_after_its_end() {
    start_ledger();
    let withheld = |time_ms| extended(UY, ALFA, true, time_ms);
    let lifted = |time_ms| extended(UY, ALFA, false, time_ms);
    let direct = |is_withheld| decided(UY, ALFA, is_withheld, 10);
    for (log, expected) in [
        (vec![withheld(10)], 1),
        (vec![withheld(10), lifted(10)], 1),
        (vec![withheld(10), lifted(11)], 0),
        (vec![withheld(10), direct(false)], 0),
        (vec![direct(true)], 0),
        (vec![direct(true), direct(false)], 0),
        (vec![extended(BR, ALFA, true, 10)], 0),
    ] {
        let open = view(&log.iter().cloned().collect(), |it| {
            open_extensions(it, &Watch::default(), |_| false).len()
        });
        assert_eq!(open, expected, "{log:?}");
    }

    let two = Withholdings::from_iter([withheld(10), extended(UY, BETA, true, 11)]);
    let open = |watch: Watch| {
        view(&two, |view| {
            Vec::from_iter(
                open_extensions(view, &watch, |_| false).iter().map(|log| log[0].recorded_ms),
            )
        })
    };
    assert_eq!(open(dismissing_log(UY, ALFA, 9)), [11, 10]);
    assert_eq!(open(dismissing_log(UY, ALFA, 10)), [11]);
}

#[test]
fn a_log_ends_with_an_implied_extension_only_while_that_is_in_force() {
    let implied = |is_withheld, time_ms| RecordedWithholding {
        is_implied: true,
        ..extended(UY, ALFA, is_withheld, time_ms)
    };
    let ended = vec![decided(UY, ALFA, true, 1), decided(UY, ALFA, false, 2)];
    for (recorded, period, expected) in [
        (ended.clone(), vec![implied(true, 3)], vec![1, 2, 3]),
        (ended, vec![implied(true, 3), implied(false, 4)], vec![1, 2]),
        (vec![extended(UY, ALFA, true, 5)], vec![implied(true, 3)], vec![5]),
        (Vec::new(), vec![implied(true, 3)], vec![3]),
    ] {
        let mut withholdings = Withholdings::from_iter(recorded);
        withholdings.imply(period);
        let logs = logs(&withholdings);
        assert_eq!(logs.len(), 1);
        assert_eq!(Vec::from_iter(logs[0].iter().map(|it| it.recorded_ms)), expected);
        assert_eq!(log_key(&logs[0][0]), format!("uy-dna/{}", ALFA.tag().to_hex()));
    }
}

/// Returns an agreement that Uruguay (the first party) and Brazil have signed.
fn agreement(id: &str) -> Agreement {
    let party = |member: &str| Party {
        member: member.into(),
        signed_ms: Some(1),
        suspended_ms: None,
        left_ms: None,
        initialled_ms: None,
    };
    let terms = Terms {
        shares: Vec::new(),
        purposes: Vec::new(),
        valid_from: Date::parse("2020-01-01").unwrap(),
        valid_until: None,
        text: None,
        keep_days: None,
        replaces: None,
        onward: None,
        two_persons: None,
    };
    Agreement { id: id.into(), terms, parties: vec![party(UY), party(BR)] }
}

/// Returns the agreement `pool`, which Brazil suspended at the start of the test.
fn suspended_pool() -> Agreement {
    let mut pool = agreement("pool");
    pool.parties[1].suspended_ms = Some(START_MS);
    pool
}

fn agreement_notices(agreements: &[Agreement], watch: &Watch) -> usize {
    view(&Withholdings::default(), |view| open_agreements(agreements, view, watch).len())
}

#[test]
fn a_partner_s_change_of_an_agreement_is_open_until_dismissed_or_old() {
    start_ledger();
    let mut left = Agreement { id: "scans".into(), ..suspended_pool() };
    left.parties[1].left_ms = Some(START_MS + 1);
    let mut own_change = agreement("own");
    own_change.parties[0].suspended_ms = Some(START_MS);
    let all = [suspended_pool(), left, own_change];
    set_time(START_MS + NOTIFICATION_PERIOD_MS);
    let open =
        view(&Withholdings::default(), |view| open_agreements(&all, view, &Watch::default()));
    let expected = json!([
        { "agreement": "scans", "partner": BR, "change": "left", "changed_ms": START_MS + 1 },
        { "agreement": "pool", "partner": BR, "change": "suspended", "changed_ms": START_MS },
    ]);
    assert_eq!(json!(open), expected);
    assert_eq!(agreement_notices(&all, &dismissing("agreement:pool/br-rfb", START_MS - 1)), 2);
    assert_eq!(agreement_notices(&all, &dismissing("agreement:pool/br-rfb", START_MS)), 1);
    set_time(time_ms() + 1);
    assert_eq!(agreement_notices(&all, &Watch::default()), 1);
}

#[test]
fn an_agreement_that_was_not_in_force_needs_no_notice() {
    start_ledger();
    let notices = |edit: fn(&mut Agreement)| {
        let mut pool = suspended_pool();
        edit(&mut pool);
        agreement_notices(&[pool], &Watch::default())
    };
    assert_eq!(notices(|it| it.parties[0].left_ms = Some(START_MS + 1)), 1);
    assert_eq!(notices(|it| it.parties[0].left_ms = Some(START_MS)), 0);
    assert_eq!(notices(|it| it.terms.valid_until = Date::parse("2026-03-01")), 1);
    assert_eq!(notices(|it| it.terms.valid_until = Date::parse("2026-02-28")), 0);
    assert_eq!(notices(|it| it.parties[1].signed_ms = None), 0);

    for (replaces, valid_from, expected) in
        [("pool", "2026-03-01", 0), ("pool", "2026-03-02", 1), ("scans", "2026-03-01", 1)]
    {
        let mut successor = agreement("successor");
        successor.terms.replaces = Some(replaces.into());
        successor.terms.valid_from = Date::parse(valid_from).unwrap();
        assert_eq!(agreement_notices(&[suspended_pool(), successor], &Watch::default()), expected);
    }
}
