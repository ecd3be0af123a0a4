//! Compares random calls of several members with a naive model, which stores every accepted call
//! and scans them for each query.

use std::collections::BTreeMap;

use aeo::code;
use precinto_contract::testing::MockLedger;
use precinto_protocol::aeo::{
    Action, Amend, AsOf, Certify, ChangeStatus, DAY_MS, Decide, Standing, Terms,
};
use proptest::prelude::*;

use super::{
    amend, by_number, certify, change, date, find, history, native, officer, operator, supervisor,
    terms, wasm,
};

const MEMBERS: [&str; 2] = ["uy-dna", "br-rfb"];
const NUMBERS: [&str; 2] = ["N-1", "N-2"];

/// Ledger time between two calls. With a day, effective times fall both before and after recorded
/// times.
const STEP_MS: u64 = DAY_MS;

/// (index of the member, index of the number).
type Id = (usize, usize);

#[derive(Clone, Debug)]
struct Step {
    id: Id,
    operator: u8,
    action: Action,
    /// Days from ledger time to the effective time.
    days: i64,
    /// Days of validity, from 2025-12-01 on.
    validity: u32,
}

/// An accepted transition: when it was recorded, when it takes effect, what it changed.
#[derive(Clone)]
struct AcceptedTransition {
    recorded_ms: u64,
    effective_ms: u64,
    action: Action,
    terms: Terms,
}

#[derive(Default)]
struct Model(BTreeMap<Id, (u8, Vec<AcceptedTransition>)>);

fn first_day() -> precinto_protocol::aeo::Date {
    date("2025-12-01")
}

fn terms_until(validity: u32) -> Terms {
    let last = precinto_protocol::aeo::Date(first_day().0 + validity);
    Terms { valid_until: Some(last), ..terms() }
}

/// Returns the transitions that give the terms, or the status, from a time on: day by day, without
/// repetitions.
fn course(history: &[AcceptedTransition], of_terms: bool, from_ms: u64) -> Vec<AcceptedTransition> {
    let on = |day: u64| {
        let counts = |it: &AcceptedTransition| {
            (it.action == Action::Amend) == of_terms && it.effective_ms <= from_ms + day * DAY_MS
        };
        history.iter().rposition(counts).unwrap_or(0)
    };
    let mut indexes: Vec<usize> = (0..=60).map(on).collect();
    indexes.dedup();
    indexes.into_iter().map(|it| history[it].clone()).collect()
}

impl Model {
    /// The code of the refusal, if it is refused.
    fn act(&mut self, step: &Step, now_ms: u64, effective_ms: u64) -> Option<&'static str> {
        let starts_ms = first_day().start_ms();
        let annul = step.action == Action::Annul;
        let effective_ms = if annul { starts_ms } else { effective_ms };
        let accepted = |effective_ms| AcceptedTransition {
            recorded_ms: now_ms,
            effective_ms,
            action: step.action,
            terms: terms_until(step.validity),
        };
        let Some((operator, history)) = self.0.get_mut(&step.id) else {
            if step.action != Action::Certify {
                return Some(code::UNKNOWN_AUTHORIZATION);
            }
            self.0.insert(step.id, (step.operator, vec![accepted(starts_ms)]));
            return None;
        };
        if step.action == Action::Certify {
            return Some(code::NUMBER_TAKEN);
        }
        if *operator != step.operator {
            return Some(code::UNKNOWN_AUTHORIZATION);
        }
        let ends = |action| matches!(action, Action::Revoke | Action::Withdraw | Action::Annul);
        let end_ms = history.iter().rev().find(|it| ends(it.action)).map(|it| it.effective_ms);
        if !annul && end_ms.is_some_and(|end_ms| end_ms <= now_ms) {
            return Some(code::TERMINAL_STATUS);
        }
        let changed_terms =
            |it: &&AcceptedTransition| matches!(it.action, Action::Certify | Action::Amend);
        let terms = history.iter().rev().find(changed_terms)?.terms.clone();
        let expired = terms.valid_until.is_some_and(|last| last.end_ms() <= now_ms);
        let is_allowed = match step.action {
            Action::Amend => terms_until(step.validity).valid_until > terms.valid_until,
            _ => annul || terms.valid_until.is_some_and(|last| effective_ms < last.end_ms()),
        };
        if expired && !is_allowed {
            return Some(code::EXPIRED);
        }
        if effective_ms < starts_ms {
            return Some(code::EFFECTIVE_BEFORE_GRANT);
        }
        if end_ms.is_some_and(|end_ms| effective_ms >= end_ms) {
            return Some(code::TERMINAL_STATUS);
        }
        let new = accepted(effective_ms);
        let mut again = Vec::new();
        if step.action == Action::Amend && !expired {
            if terms == new.terms
                && course(history, true, effective_ms.max(now_ms))[0].terms == terms
            {
                return Some(code::NOTHING_TO_AMEND);
            }
            let course = course(history, true, effective_ms);
            if course.iter().any(|it| it.terms != course[0].terms && it.terms != new.terms) {
                return Some(code::LATER_AMENDMENT);
            }
        } else if step.action != Action::Amend && !ends(step.action) {
            let suspends = |it: &AcceptedTransition| it.action == Action::Suspend;
            let mut course = course(history, false, effective_ms.max(now_ms));
            let end = course.pop_if(|it| ends(it.action));
            course.dedup_by_key(|it| suspends(it));
            if [&course[0], course.last()?].iter().all(|it| suspends(it) == suspends(&new)) {
                return Some(if suspends(&new) {
                    code::ALREADY_SUSPENDED
                } else {
                    code::NOT_SUSPENDED
                });
            }
            if step.action == Action::Reinstate {
                if suspends(&course[0]) && effective_ms / DAY_MS < course[0].effective_ms / DAY_MS {
                    return Some(code::NOT_SUSPENDED);
                }
                again.extend(course.into_iter().skip(2).skip_while(|it| !suspends(it)));
            }
            again.extend(end);
        }
        // An extension that leaves a gap marks its end, unless a change of status says otherwise.
        let ends_ms = |it: &Terms| it.valid_until.map_or(u64::MAX, |last| last.end_ms());
        let status = history.iter().rev().find(|it| it.action != Action::Amend)?;
        if step.action == Action::Amend
            && ends_ms(&course(history, true, effective_ms)[0].terms) < effective_ms
            && effective_ms < ends_ms(&new.terms).min(now_ms + 1)
            && matches!(status.action, Action::Certify | Action::Reinstate)
            && status.effective_ms < effective_ms
        {
            again.push(AcceptedTransition { action: Action::Reinstate, ..new.clone() });
        }
        history.push(new);
        history
            .extend(again.into_iter().map(|it| AcceptedTransition { recorded_ms: now_ms, ..it }));
        None
    }

    /// Returns an authorization's status and terms at a time.
    fn standing(&self, id: Id, as_of: AsOf) -> Option<(Standing, Terms)> {
        let known = |it: &&AcceptedTransition| it.recorded_ms <= as_of.recorded_ms;
        let history = &self.0.get(&id)?.1;
        let counts = |it: &&AcceptedTransition| {
            known(it) && (it.action == Action::Certify || it.effective_ms <= as_of.effective_ms)
        };
        history.iter().find(known)?;
        let amends =
            |it: &&AcceptedTransition| matches!(it.action, Action::Certify | Action::Amend);
        let terms = history.iter().rev().filter(counts).find(amends)?.terms.clone();
        let status = history.iter().rev().filter(counts).find(|it| it.action != Action::Amend)?;
        let ended = terms.valid_until.is_some_and(|last| as_of.effective_ms >= last.end_ms());
        let standing = match status.action {
            Action::Revoke => Standing::Revoked,
            Action::Withdraw => Standing::Withdrawn,
            Action::Annul => Standing::Annulled,
            _ if ended => Standing::Expired,
            Action::Suspend => Standing::Suspended,
            _ if as_of.effective_ms < first_day().start_ms() => Standing::NotYetValid,
            _ => Standing::Valid,
        };
        Some((standing, terms))
    }
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let actions = prop::sample::select(vec![
        // Repeat some actions, so that histories grow long.
        Action::Certify,
        Action::Certify,
        Action::Amend,
        Action::Amend,
        Action::Suspend,
        Action::Suspend,
        Action::Reinstate,
        Action::Reinstate,
        Action::Withdraw,
        Action::Revoke,
        Action::Annul,
    ]);
    let step = ((0usize..2, 0usize..2), 0u8..2, actions, -30i64..30, 20u32..60).prop_map(
        |(id, operator, action, days, validity)| Step { id, operator, action, days, validity },
    );
    prop::collection::vec(step, 0..50)
}

/// Performs the step, and immediately approves any call that needs four-eyes approval.
fn call(ledger: &mut MockLedger, step: &Step, effective_ms: u64) -> Option<String> {
    let tag = operator(step.operator);
    let member = MEMBERS[step.id.0];
    let number = NUMBERS[step.id.1];
    let officer = officer(member);
    let method = step.action.name();
    let terms = terms_until(step.validity);
    let changed = ChangeStatus { effective_ms: Some(effective_ms), ..change(ledger, tag, number) };
    let result = match step.action {
        Action::Certify => {
            let args = Certify { valid_from: first_day(), terms, ..certify(tag, number) };
            ledger.call(&officer, method, &args)
        }
        Action::Amend => {
            let args =
                Amend { effective_ms: Some(effective_ms), terms, ..amend(ledger, tag, number) };
            ledger.call(&officer, method, &args)
        }
        Action::Revoke | Action::Annul => {
            let now_ms = ledger.time_ms;
            ledger.call(&officer, method, &changed).and_then(|_| {
                let proposal = super::pending::proposal(ledger);
                let args = Decide { number: number.into(), proposal };
                ledger.time_ms = now_ms;
                ledger.call(&supervisor(member), "approve", &args)
            })
        }
        _ => ledger.call(&officer, method, &changed),
    };
    result.err().map(|failure| failure.code)
}

fn check(
    mut ledger: MockLedger,
    steps: Vec<Step>,
    asked: Vec<(i64, i64)>,
) -> Result<(), TestCaseError> {
    let mut model = Model::default();
    let start_ms = ledger.time_ms;
    for step in &steps {
        let now_ms = ledger.time_ms;
        let effective_ms = now_ms.saturating_add_signed(step.days * DAY_MS as i64);
        let refusal = call(&mut ledger, step, effective_ms);
        prop_assert_eq!(refusal.as_deref(), model.act(step, now_ms, effective_ms), "{:?}", step);
        ledger.time_ms = now_ms + STEP_MS;
    }
    let now_ms = ledger.time_ms;
    let day = |day: i64| start_ms.saturating_add_signed(day * DAY_MS as i64);
    let times = asked.into_iter().map(|(effective, recorded)| AsOf {
        effective_ms: day(effective),
        recorded_ms: day(recorded).min(now_ms),
    });
    let present = AsOf { effective_ms: now_ms, recorded_ms: now_ms };
    for as_of in times.chain([present]) {
        check_as_of(&ledger, &model, as_of)?;
    }
    Ok(())
}

fn check_as_of(ledger: &MockLedger, model: &Model, as_of: AsOf) -> Result<(), TestCaseError> {
    for (m, member) in MEMBERS.into_iter().enumerate() {
        for (n, number) in NUMBERS.into_iter().enumerate() {
            let expected = model.standing((m, n), as_of);
            let found = by_number(ledger, member, number, Some(as_of));
            let seen = found.clone().map(|it| (it.standing, it.authorization.terms));
            prop_assert_eq!(seen, expected, "{} {} {:?}", member, number, as_of);
            let Some((tag, accepted)) = model.0.get(&(m, n)) else { continue };
            let history = history(ledger, operator(*tag), member, number, 0);
            prop_assert_eq!(history.len(), accepted.len());
            // The contract's stored timeline must give the same result as the history.
            let recorded: Vec<_> = history
                .into_iter()
                .map(|(entry, transition)| precinto_protocol::aeo::standing::Recorded {
                    recorded_ms: entry.time_ms,
                    transition,
                })
                .collect();
            let mut by_history = precinto_protocol::aeo::standing(&recorded, as_of);
            if let Some(it) = by_history.as_mut().filter(|it| it.standing == Standing::Expired) {
                let is_expired = |effective_ms: u64| {
                    let then = model.standing((m, n), AsOf { effective_ms, ..as_of });
                    then.is_some_and(|it| it.0 == Standing::Expired)
                };
                let mut days = (it.since_ms..=as_of.effective_ms).step_by(DAY_MS as usize);
                prop_assert!(days.all(is_expired) && !is_expired(it.since_ms - 1), "{:?}", it);
                // The contract's queries leave the start of a late expiry to the node.
                it.since_ms = it.authorization.terms.valid_until.map_or(0, |day| day.end_ms());
            }
            prop_assert_eq!(&found, &by_history);
            let led = find(ledger, operator(*tag), None, Some(as_of));
            let led = led.into_iter().flat_map(|it| it.authorizations);
            let led = led.filter(|it| {
                it.authorization.member == member && it.authorization.number == number
            });
            prop_assert_eq!(led.collect::<Vec<_>>(), found.into_iter().collect::<Vec<_>>());
        }
    }
    Ok(())
}

fn asked() -> impl Strategy<Value = Vec<(i64, i64)>> {
    prop::collection::vec((-40i64..100, -2i64..52), 6)
}

proptest! {
    #[test]
    fn the_native_contract_behaves_as_the_model(steps in steps(), asked in asked()) {
        check(native(), steps, asked)?;
    }
}

proptest! {
    // Each call creates a WASM instance, so use fewer cases.
    #![proptest_config(ProptestConfig::with_cases(24))]
    #[test]
    fn the_module_behaves_as_the_model(steps in steps(), asked in asked()) {
        check(wasm(), steps, asked)?;
    }
}
