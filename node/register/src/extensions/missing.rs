//! Computes the contract calls that record a party's implied withholding periods on the ledger.
//!
//! Withholding benefits from one operator, the *source*, implies the same period for each linked
//! operator. Once recorded, an implied period is an *extension*. An operator's *log* is the list of
//! the party's decisions about that operator.

use std::{cmp::Reverse, collections::BTreeMap};

use precinto_protocol::{
    aeo::withholding::{EndedPeriod, ExtendWithholding, RecordedWithholding, Withholdings},
    hash::Hash,
};

use super::{
    accepted_arrangement_id,
    periods::{end_ms, is_direct_withholding, withholding_at},
};
use crate::Register;

/// A period that an operator's log must record.
struct Correction {
    operator: Hash,
    source: Hash,
    since_ms: u64,
    /// The end of the period, or `u64::MAX` if the period is open.
    until_ms: u64,
}

/// Returns the next call for each operator whose log differs from its implied periods. Each call
/// states the length that it expects the log to have, and then makes the log longer. Only one call
/// per operator can therefore be pending.
pub(super) fn calls(
    withholdings: &Withholdings,
    register: &Register,
    party: &str,
) -> Vec<ExtendWithholding> {
    let party_logs = withholdings.logs().filter(|log| log[0].decision.party == party);
    let unrecorded =
        withholdings.implied().filter_map(|period| unrecorded_period(withholdings, period));
    let overdue = party_logs.filter_map(|log| overdue_lifting(withholdings, log));
    let mut corrections = Vec::from_iter(unrecorded.chain(overdue));
    // Record open periods first, so that an operator does not regain benefits between two calls.
    corrections.sort_by_key(|it| (Reverse(it.until_ms), it.since_ms, it.source));
    let mut first_by_operator = BTreeMap::new();
    for correction in corrections {
        first_by_operator.entry(correction.operator).or_insert(correction);
    }
    let call = |Correction { operator, source, since_ms, until_ms }| {
        let mra = accepted_arrangement_id(register, party, &operator)?.into();
        let log_length = withholdings.log(&operator, party).len().try_into().ok()?;
        let ended = (until_ms < u64::MAX).then_some(EndedPeriod { since_ms, until_ms });
        Some(ExtendWithholding { operator, source, mra, follows: log_length, ended })
    };
    first_by_operator.into_values().filter_map(call).collect()
}

/// Returns the correction that records the implied `period`, or `None` if the operator's log needs
/// none.
fn unrecorded_period(
    withholdings: &Withholdings,
    period: &[RecordedWithholding],
) -> Option<Correction> {
    let start = &period[0].decision;
    let operator = start.operator;
    let source = start.source().filter(|source| *source != operator)?;
    let since_ms = start.effective_ms;
    let until_ms =
        end_ms(period).min(decided_end_ms(withholdings.log(&source, &start.party), since_ms)?);
    let log = withholdings.log(&operator, &start.party);
    let is_recorded = if until_ms == u64::MAX {
        // The log must have an open extension from this source. An open withholding for another
        // reason is not enough: if a supervisor lifted that withholding retroactively, the log
        // would no longer cover this period.
        let mut open_decisions =
            log.iter().rev().map(|it| &it.decision).take_while(|it| it.is_withheld);
        open_decisions.any(|it| it.source() == Some(source) && it.effective_ms == since_ms)
    } else {
        let changes = log.iter().map(|it| it.decision.effective_ms).chain([since_ms]);
        let mut times_in_period = changes.filter(|time_ms| (since_ms..until_ms).contains(time_ms));
        times_in_period.all(|time_ms| withholding_at(log, time_ms).is_some())
    };
    (!is_recorded).then_some(Correction { operator, source, since_ms, until_ms })
}

/// Finds an extension in `log` that lasts longer than its source withholding, and returns the
/// corrected period. Such an extension can remain after its source is lifted, because the contract
/// lifts only a limited number of extensions in one call.
fn overdue_lifting(withholdings: &Withholdings, log: &[RecordedWithholding]) -> Option<Correction> {
    log.iter().enumerate().find_map(|(index, entry)| {
        let start = &entry.decision;
        let source = start.source().filter(|_| start.is_withheld)?;
        let since_ms = start.effective_ms;
        let until_ms = decided_end_ms(withholdings.log(&source, &start.party), since_ms)?;
        let is_overdue = end_ms(&log[index..]) > until_ms.max(since_ms);
        is_overdue.then_some(Correction { operator: start.operator, source, since_ms, until_ms })
    })
}

/// Returns the end of the last direct withholding in `log` that took effect at `since_ms`, or
/// `u64::MAX` if it is still open. A direct withholding is a supervisor's own decision, as opposed
/// to an extension.
fn decided_end_ms(log: &[RecordedWithholding], since_ms: u64) -> Option<u64> {
    let index = log
        .iter()
        .rposition(|it| is_direct_withholding(it) && it.decision.effective_ms == since_ms)?;
    Some(end_ms(&log[index..]))
}
