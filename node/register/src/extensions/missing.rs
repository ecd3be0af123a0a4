//! The calls that make the ledger agree with a party's implied periods.

use std::{cmp::Reverse, collections::BTreeMap};

use precinto_protocol::{
    aeo::withholding::{EndedPeriod, ExtendWithholding, RecordedWithholding, Withholdings},
    hash::Hash,
};

use super::{
    arrangement,
    periods::{end_ms, is_decided, withholding_at},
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

/// Returns the next call for each operator whose log differs from its implied periods. A call names
/// the length of the log, so an operator's further calls must wait for the outcome of this one.
pub(super) fn calls(
    all: &Withholdings,
    register: &Register,
    party: &str,
) -> Vec<ExtendWithholding> {
    let own_logs = all.logs().filter(|log| log[0].decision.party == party);
    let unrecorded = all.implied().filter_map(|period| unrecorded(all, period));
    let overdue = own_logs.filter_map(|log| overdue_lifting(all, log));
    let mut corrections = Vec::from_iter(unrecorded.chain(overdue));
    // Open periods come first, so that an operator is never eligible between two of its calls.
    corrections.sort_by_key(|it| (Reverse(it.until_ms), it.since_ms, it.source));
    let mut first = BTreeMap::new();
    for correction in corrections {
        first.entry(correction.operator).or_insert(correction);
    }
    let call = |Correction { operator, source, since_ms, until_ms }| {
        let mra = arrangement(register, party, &operator)?.into();
        let follows = all.log(&operator, party).len().try_into().ok()?;
        let ended = (until_ms < u64::MAX).then_some(EndedPeriod { since_ms, until_ms });
        Some(ExtendWithholding { operator, source, mra, follows, ended })
    };
    first.into_values().filter_map(call).collect()
}

/// Returns an implied period if its operator's log lacks it.
fn unrecorded(all: &Withholdings, period: &[RecordedWithholding]) -> Option<Correction> {
    let start = &period[0].decision;
    let operator = start.operator;
    let source = start.source().filter(|source| *source != operator)?;
    let since_ms = start.effective_ms;
    let until_ms = end_ms(period).min(decided_end_ms(all.log(&source, &start.party), since_ms)?);
    let log = all.log(&operator, &start.party);
    let is_recorded = if until_ms == u64::MAX {
        // Another withholding does not suffice, because its backdated lifting would leave a gap.
        let mut open = log.iter().rev().map(|it| &it.decision).take_while(|it| it.is_withheld);
        open.any(|it| it.source() == Some(source) && it.effective_ms == since_ms)
    } else {
        let changes = log.iter().map(|it| it.decision.effective_ms).chain([since_ms]);
        let mut within = changes.filter(|time_ms| (since_ms..until_ms).contains(time_ms));
        within.all(|time_ms| withholding_at(log, time_ms).is_some())
    };
    (!is_recorded).then_some(Correction { operator, source, since_ms, until_ms })
}

/// Returns the right period for an extension in `log` that outlasts its source. The contract lifts
/// only a limited number of extensions together with their source.
fn overdue_lifting(all: &Withholdings, log: &[RecordedWithholding]) -> Option<Correction> {
    log.iter().enumerate().find_map(|(index, entry)| {
        let start = &entry.decision;
        let source = start.source().filter(|_| start.is_withheld)?;
        let since_ms = start.effective_ms;
        let until_ms = decided_end_ms(all.log(&source, &start.party), since_ms)?;
        let is_overdue = end_ms(&log[index..]) > until_ms.max(since_ms);
        is_overdue.then_some(Correction { operator: start.operator, source, since_ms, until_ms })
    })
}

/// Returns the end of the supervisor's last withholding in `log` that took effect at `since_ms`.
fn decided_end_ms(log: &[RecordedWithholding], since_ms: u64) -> Option<u64> {
    let index =
        log.iter().rposition(|it| is_decided(it) && it.decision.effective_ms == since_ms)?;
    Some(end_ms(&log[index..]))
}
