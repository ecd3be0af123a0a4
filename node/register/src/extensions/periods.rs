//! A party's log of one operator as periods of withholding.

use precinto_protocol::{
    aeo::withholding::{RecordedWithholding, Withholding, Withholdings},
    hash::Hash,
};

/// One withholding or extension, with the liftings that end it.
pub(super) struct Period<'a> {
    pub(super) start: &'a RecordedWithholding,
    /// The liftings that end the period, in the order of their recording. Each has an earlier
    /// effective time than the previous one.
    liftings: Vec<&'a RecordedWithholding>,
    /// The operator on which a supervisor decided.
    pub(super) source: Hash,
    /// The recorded time of that decision.
    pub(super) decided_ms: u64,
}

/// Whether an entry is a supervisor's own withholding.
pub(super) fn is_decided(entry: &RecordedWithholding) -> bool {
    entry.decision.is_withheld && !entry.decision.is_automatic()
}

/// Returns the original of the entry at position `at`, if that entry is a repetition. After a
/// lifting or an extension, the contract repeats the operator's other withholdings, and such a
/// repetition is not a new decision.
fn repeated(log: &[RecordedWithholding], at: usize) -> Option<&RecordedWithholding> {
    let follows_directly = |at: usize| at > 0 && log[at - 1].recorded_ms == log[at].recorded_ms;
    if !follows_directly(at) {
        return None;
    }
    let equal = (0..at).filter(|it| log[*it].decision == log[at].decision);
    let original = equal.clone().rfind(|it| !follows_directly(*it)).or(equal.min());
    original.map(|it| &log[it])
}

/// Returns the entries of a party's log of an operator, without those that the contract only
/// repeats.
pub fn without_repetitions(
    log: &[RecordedWithholding],
) -> impl DoubleEndedIterator<Item = &RecordedWithholding> {
    (0..log.len()).filter(|at| repeated(log, *at).is_none()).map(|at| &log[at])
}

/// Returns the recorded time of the supervisor's decision from which `start` stems. An extension
/// can be recorded after later decisions on its source, so a decision with its effective time is
/// preferred.
fn decided_ms(of_source: &[RecordedWithholding], start: &RecordedWithholding) -> u64 {
    let decisions = without_repetitions(of_source).filter(|it| is_decided(it));
    let earlier = decisions.filter(|it| it.recorded_ms <= start.recorded_ms);
    let decision = earlier.max_by_key(|it| it.decision.effective_ms == start.decision.effective_ms);
    decision.map_or(0, |it| it.recorded_ms)
}

/// Returns the withholding that a log has in force at an effective time.
pub(super) fn withholding_at(
    log: &[RecordedWithholding],
    effective_ms: u64,
) -> Option<&RecordedWithholding> {
    let deciding = log.iter().rfind(|it| it.decision.effective_ms <= effective_ms);
    deciding.filter(|it| it.decision.is_withheld)
}

/// Returns the effective time at which the liftings among some entries end a period.
pub(super) fn end_ms<'a>(entries: impl IntoIterator<Item = &'a RecordedWithholding>) -> u64 {
    let liftings = entries.into_iter().filter(|it| !it.decision.is_withheld);
    liftings.map(|it| it.decision.effective_ms).min().unwrap_or(u64::MAX)
}

impl<'a> Period<'a> {
    /// Returns the periods of one of the logs in `all`.
    pub(super) fn of_log(log: &'a [RecordedWithholding], all: &'a Withholdings) -> Vec<Period<'a>> {
        let mut periods = Vec::new();
        for (at, start) in log.iter().enumerate().filter(|it| it.1.decision.is_withheld) {
            let source = start.decision.source().unwrap_or(start.decision.operator);
            let of_source = all.log(&source, &start.decision.party);
            let mut later = Vec::from_iter(&log[at + 1..]);
            // An extension implies nothing beyond the end of its source, whatever the operator's
            // own log says.
            if start.decision.is_automatic() {
                let decisions = without_repetitions(of_source);
                let since = decisions.filter(|it| it.recorded_ms >= start.recorded_ms);
                later.extend(since.filter(|it| !it.decision.is_automatic()));
                later.sort_by_key(|it| it.recorded_ms);
            }
            let mut liftings = Vec::new();
            for entry in later.into_iter().filter(|it| !it.decision.is_withheld) {
                if entry.decision.effective_ms < end_ms(liftings.last().copied()) {
                    liftings.push(entry);
                }
            }
            let decided_ms = decided_ms(of_source, repeated(log, at).unwrap_or(start));
            periods.push(Period { start, liftings, source, decided_ms });
        }
        periods
    }

    /// Returns the effective time at which the period ends.
    pub(super) fn end_ms(&self) -> u64 {
        end_ms(self.liftings.iter().copied())
    }

    /// Returns the ledger time at which the period was first lifted.
    pub(super) fn lifted_ms(&self) -> u64 {
        self.liftings.first().map_or(u64::MAX, |it| it.recorded_ms)
    }

    /// Whether an implied period of the same operator and decision contains this one.
    pub(super) fn is_within(&self, implied: &[RecordedWithholding]) -> bool {
        let start = &implied[0];
        start.decision.source() == Some(self.source)
            && start.decision.effective_ms <= self.start.decision.effective_ms
            && start.recorded_ms <= self.start.recorded_ms
            && end_ms(implied) >= self.end_ms()
    }

    /// Returns the period that this one implies for an operator whose link is known since
    /// `known_ms`. The result is empty if the operator was never withheld, because the period had
    /// been lifted from its start by then.
    pub(super) fn implied(
        &self,
        operator: Hash,
        known_ms: u64,
        releases: &[&RecordedWithholding],
    ) -> Vec<RecordedWithholding> {
        let liftings = self.liftings.iter().copied().chain(releases.iter().copied());
        let known = liftings.clone().filter(|it| it.recorded_ms <= known_ms);
        if end_ms(known) <= self.start.decision.effective_ms {
            return Vec::new();
        }
        let copy = |it: &RecordedWithholding| {
            let of_source = Withholding { operator: self.source, ..it.decision.clone() };
            RecordedWithholding {
                recorded_ms: it.recorded_ms.max(known_ms),
                decision: of_source.extended_to(operator),
                is_implied: true,
            }
        };
        [self.start].into_iter().chain(liftings).map(copy).collect()
    }
}
