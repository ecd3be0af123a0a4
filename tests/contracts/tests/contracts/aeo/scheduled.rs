//! Changes that conflict with a scheduled change, or with a colleague's change.

use aeo::{MAX_TRANSITIONS, code};
use precinto_contract::testing::{Failure, MockLedger};
use precinto_protocol::aeo::{
    Amend, AsOf, ChangeStatus, DAY_MS, Decide, StandingAuthorization, Terms,
    schedule::{self, Guard, Term},
    standing::Recorded,
};

use super::{
    by_number, certify, change, code_of, date, history, native_and_wasm, officer, operator,
    pending::proposal, supervisor, terms,
};

native_and_wasm![
    in crate::aeo;
    an_amendment_does_not_drop_a_later_one,
    a_scheduled_amendment_is_advanced_or_cancelled,
    an_urgent_suspension_replaces_the_scheduled_changes,
    a_cancellation_leaves_the_status_and_its_beginning,
    an_early_reinstatement_keeps_the_next_suspension,
    a_scheduled_revocation_survives_changes_before_it,
    a_reinstatement_does_not_lift_a_suspension_of_a_later_day,
    a_change_follows_the_version_that_it_names,
    ever_earlier_suspensions_are_bounded_and_leave_the_urgent_one,
];

const NUMBER: &str = "UY-1";
type Called = Result<Vec<u8>, Failure>;

/// One authorization. Day 0 is the ledger's present time, and other days count from the grant.
struct Life {
    ledger: MockLedger,
    start_ms: u64,
}

impl Life {
    fn new(mut ledger: MockLedger) -> Life {
        ledger.call(&officer("uy-dna"), "certify", &certify(operator(1), NUMBER)).expect("granted");
        Life { start_ms: ledger.time_ms, ledger }
    }

    fn time(&self, day: u64) -> u64 {
        self.ledger.time_ms.max(self.start_ms + day * DAY_MS)
    }

    fn guarded(&mut self, method: &str, day: u64, guard: Guard) -> Called {
        let args = ChangeStatus {
            effective_ms: Some(self.time(day)),
            ..change(&self.ledger, operator(1), NUMBER)
        };
        self.ledger.call(&officer("uy-dna"), method, &(args, guard))
    }

    fn schedule(&mut self, changes: &[(&str, u64)]) {
        for (method, day) in changes {
            self.guarded(method, *day, Guard::default()).expect(method);
        }
    }

    fn amend(&mut self, day: u64, terms: &Terms, guard: Guard) -> Called {
        let effective_ms = Some(self.time(day));
        let terms = terms.clone();
        let args = Amend { operator: operator(1), number: NUMBER.into(), effective_ms, terms };
        self.ledger.call(&officer("uy-dna"), "amend", &(args, guard))
    }

    fn on(&self, day: u64) -> StandingAuthorization {
        let as_of = AsOf { effective_ms: self.time(day), recorded_ms: u64::MAX };
        by_number(&self.ledger, "uy-dna", NUMBER, Some(as_of)).expect("granted")
    }

    fn standings<const N: usize>(&self, days: [u64; N]) -> [&str; N] {
        days.map(|day| self.on(day).standing.name())
    }

    /// Returns the phases of the changes after the grant.
    fn phases(&self) -> Vec<&str> {
        let all = history(&self.ledger, operator(1), "uy-dna", NUMBER, 0).into_iter();
        let all: Vec<_> = all
            .map(|(entry, transition)| Recorded { recorded_ms: entry.time_ms, transition })
            .collect();
        schedule::phases(&all, self.ledger.time_ms)[1..].iter().map(|it| it.name()).collect()
    }
}

fn guard(set: impl FnOnce(&mut Guard)) -> Guard {
    let mut guard = Guard::default();
    set(&mut guard);
    guard
}

fn an_amendment_does_not_drop_a_later_one(ledger: MockLedger) {
    let mut life = Life::new(ledger);
    let renewed = Terms { valid_until: Some(date("2031-12-31")), ..terms() };
    life.amend(21, &renewed, Guard::default()).expect("scheduled");
    let private = Terms { consent: false, ..terms() };
    for terms in [&private, &Terms { valid_until: None, ..terms() }] {
        let refused = life.amend(0, terms, guard(|it| it.overwrite = vec![Term::Consent]));
        assert_eq!(code_of(refused), code::LATER_AMENDMENT);
    }
    // A change that lasts only from day 21 to day 30 would be lost too.
    life.amend(30, &terms(), Guard::default()).expect("scheduled");
    assert_eq!(code_of(life.amend(0, &private, Guard::default())), code::LATER_AMENDMENT);
    assert_eq!(life.on(25).authorization.terms, renewed);
    life.amend(0, &private, guard(|it| it.overwrite = vec![Term::ValidUntil])).expect("explicit");
    assert_eq!(life.on(25).authorization.terms, private);
    assert_eq!(life.phases(), ["replaced", "replaced", "applied"]);
}

fn a_scheduled_amendment_is_advanced_or_cancelled(ledger: MockLedger) {
    let mut life = Life::new(ledger);
    let private = Terms { consent: false, ..terms() };
    life.amend(21, &private, Guard::default()).expect("scheduled");
    life.amend(21, &terms(), guard(|it| it.cancels = true)).expect("cancelled");
    let later = life.on(30);
    assert_eq!(
        (later.authorization.terms, later.terms_ms),
        (terms(), date("2025-03-01").start_ms())
    );
    life.amend(21, &private, Guard::default()).expect("scheduled again");
    life.amend(0, &private, Guard::default()).expect("advanced");
    assert_eq!(life.on(0).authorization.terms, private);
    assert_eq!(life.phases(), ["replaced", "cancellation", "replaced", "applied"]);
}

fn an_urgent_suspension_replaces_the_scheduled_changes(ledger: MockLedger) {
    let mut life = Life::new(ledger);
    life.schedule(&[("suspend", 2)]);
    let repeated = life.guarded("suspend", 3, Guard::default()).expect_err("covered");
    assert!(repeated.message.contains("already scheduled"), "{repeated}");
    life.schedule(&[("reinstate", 10), ("suspend", 20), ("suspend", 0)]);
    assert_eq!(life.standings([0, 5, 15, 25]), ["suspended"; 4]);
    assert_eq!(life.phases(), ["replaced", "replaced", "replaced", "applied"]);
}

fn a_cancellation_leaves_the_status_and_its_beginning(ledger: MockLedger) {
    let mut life = Life::new(ledger);
    life.schedule(&[("suspend", 2), ("reinstate", 10)]);
    life.guarded("suspend", 10, guard(|it| it.cancels = true)).expect("cancels the reinstatement");
    assert_eq!((life.standings([15]), life.on(15).since_ms), (["suspended"], life.time(2)));
    assert_eq!(life.phases(), ["scheduled", "replaced", "cancellation"]);
    life.guarded("reinstate", 2, guard(|it| it.cancels = true)).expect("cancels the suspension");
    assert_eq!(
        (life.standings([5]), life.on(5).since_ms),
        (["valid"], date("2025-03-01").start_ms())
    );
    assert_eq!(life.phases(), ["replaced", "replaced", "cancellation", "cancellation"]);
}

fn an_early_reinstatement_keeps_the_next_suspension(ledger: MockLedger) {
    let mut life = Life::new(ledger);
    life.schedule(&[("suspend", 0), ("reinstate", 10), ("suspend", 20), ("reinstate", 0)]);
    assert_eq!(life.standings([0, 15, 25]), ["valid", "valid", "suspended"]);
    assert_eq!(life.phases(), ["applied", "replaced", "replaced", "applied", "scheduled"]);
}

fn a_scheduled_revocation_survives_changes_before_it(ledger: MockLedger) {
    let mut life = Life::new(ledger);
    life.schedule(&[("revoke", 60)]);
    let approval = Decide { number: NUMBER.into(), proposal: proposal(&life.ledger) };
    life.ledger.call(&supervisor("uy-dna"), "approve", &approval).expect("approved");
    life.amend(0, &Terms { consent: false, ..terms() }, Guard::default()).expect("before the end");
    life.schedule(&[("suspend", 0), ("reinstate", 10)]);
    assert_eq!(life.standings([0, 10, 60]), ["suspended", "valid", "revoked"]);
    for method in ["suspend", "reinstate"] {
        assert_eq!(
            code_of(life.guarded(method, 60, guard(|it| it.cancels = true))),
            code::TERMINAL_STATUS
        );
    }
    let all = history(&life.ledger, operator(1), "uy-dna", NUMBER, 0);
    let [approved, again] =
        [1, all.len() - 1].map(|at| &all[at].1).map(|it| (it.action, it.proposed_by, it.by));
    assert_eq!(approved, again);
}

fn a_change_follows_the_version_that_it_names(ledger: MockLedger) {
    let mut life = Life::new(ledger);
    let following = |version| guard(|it| it.follows = Some(version));
    life.amend(0, &Terms { consent: false, ..terms() }, following(1)).expect("the first");
    assert_eq!(
        code_of(life.amend(0, &Terms { valid_until: None, ..terms() }, following(1))),
        code::NOT_NEWEST
    );
    for method in ["suspend", "reinstate", "withdraw", "revoke", "annul"] {
        assert_eq!(code_of(life.guarded(method, 0, following(1))), code::NOT_NEWEST, "{method}");
    }
    life.guarded("suspend", 0, following(2)).expect("the newest");
}

fn ever_earlier_suspensions_are_bounded_and_leave_the_urgent_one(ledger: MockLedger) {
    let mut life = Life::new(ledger);
    (1..MAX_TRANSITIONS as u64).for_each(|round| life.schedule(&[("suspend", 300 - round)]));
    assert_eq!(code_of(life.guarded("suspend", 1, Guard::default())), code::HISTORY_FULL);
    life.schedule(&[("suspend", 0)]);
    assert_eq!(life.standings([0]), ["suspended"]);
}

fn a_reinstatement_does_not_lift_a_suspension_of_a_later_day(ledger: MockLedger) {
    let mut life = Life::new(ledger);
    life.schedule(&[("suspend", 0)]);
    let args = ChangeStatus {
        effective_ms: Some(life.start_ms - DAY_MS),
        ..change(&life.ledger, operator(1), NUMBER)
    };
    assert_eq!(
        code_of(life.ledger.call(&officer("uy-dna"), "reinstate", &args)),
        code::NOT_SUSPENDED
    );
}
