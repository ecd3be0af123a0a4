//! Converts a party's log of decisions about one operator into periods of withholding.
//!
//! A *lifting* is a decision that ends a withholding. An *extension* is a withholding that the node
//! recorded automatically, because the operator is linked to a withheld operator, the *source*. An
//! *implied* period is a copy of the source's period that the node computes for a linked operator,
//! whether or not the ledger has the extension yet.

use precinto_protocol::{
    aeo::withholding::{RecordedWithholding, Withholding, Withholdings},
    hash::Hash,
};

/// One withholding or extension, with the liftings that end it.
pub(super) struct Period<'a> {
    pub(super) start: &'a RecordedWithholding,
    /// The liftings that end the period, in the order of their recording. A further lifting counts
    /// only if it moves the end to an earlier time, so the last one sets the end.
    liftings: Vec<&'a RecordedWithholding>,
    /// The operator whose benefits a supervisor originally withheld.
    pub(super) source: Hash,
    /// The time at which the ledger recorded the supervisor's decision.
    pub(super) decided_ms: u64,
}

/// Whether an entry is a withholding that a supervisor decided, as opposed to an automatic
/// extension.
pub(super) fn is_direct_withholding(entry: &RecordedWithholding) -> bool {
    entry.decision.is_withheld && !entry.decision.is_automatic()
}

/// Returns the original of the entry at position `index`, if that entry is a repetition. After a
/// lifting or an extension, the contract writes the operator's other withholdings to the log again.
/// Such a repetition is not a new decision.
fn repeated_original(log: &[RecordedWithholding], index: usize) -> Option<&RecordedWithholding> {
    let recorded_with_previous =
        |index: usize| index > 0 && log[index - 1].recorded_ms == log[index].recorded_ms;
    if !recorded_with_previous(index) {
        return None;
    }
    let equal_indexes = (0..index).filter(|it| log[*it].decision == log[index].decision);
    let original =
        equal_indexes.clone().rfind(|it| !recorded_with_previous(*it)).or(equal_indexes.min());
    original.map(|it| &log[it])
}

/// Returns the entries of a party's log of an operator, without those that the contract only
/// repeats.
pub fn without_repetitions(
    log: &[RecordedWithholding],
) -> impl DoubleEndedIterator<Item = &RecordedWithholding> {
    (0..log.len()).filter(|index| repeated_original(log, *index).is_none()).map(|index| &log[index])
}

/// Returns the recorded time of the supervisor's decision that caused `start`. Prefers a decision
/// with the same effective time as `start`, because newer decisions about the source may have been
/// recorded before the extension was.
fn decided_ms(source_log: &[RecordedWithholding], start: &RecordedWithholding) -> u64 {
    let decisions = without_repetitions(source_log).filter(|it| is_direct_withholding(it));
    let earlier_decisions = decisions.filter(|it| it.recorded_ms <= start.recorded_ms);
    let decision =
        earlier_decisions.max_by_key(|it| it.decision.effective_ms == start.decision.effective_ms);
    decision.map_or(0, |it| it.recorded_ms)
}

/// Returns the withholding that a log has in force at an effective time.
pub(super) fn withholding_at(
    log: &[RecordedWithholding],
    effective_ms: u64,
) -> Option<&RecordedWithholding> {
    let last_decision = log.iter().rfind(|it| it.decision.effective_ms <= effective_ms);
    last_decision.filter(|it| it.decision.is_withheld)
}

/// Returns the earliest effective time of a lifting in `entries`, or `u64::MAX` if there is none.
pub(super) fn end_ms<'a>(entries: impl IntoIterator<Item = &'a RecordedWithholding>) -> u64 {
    let liftings = entries.into_iter().filter(|it| !it.decision.is_withheld);
    liftings.map(|it| it.decision.effective_ms).min().unwrap_or(u64::MAX)
}

impl<'a> Period<'a> {
    /// Returns the periods of one of the logs in `withholdings`.
    pub(super) fn all_in_log(
        log: &'a [RecordedWithholding],
        withholdings: &'a Withholdings,
    ) -> Vec<Period<'a>> {
        let mut periods = Vec::new();
        for (index, start) in log.iter().enumerate().filter(|(_, entry)| entry.decision.is_withheld)
        {
            let source = start.decision.source().unwrap_or(start.decision.operator);
            let source_log = withholdings.log(&source, &start.decision.party);
            let mut later_entries = Vec::from_iter(&log[index + 1..]);
            // Also apply the source's liftings: an extension ends with its source, even if the
            // operator's own log does not show that yet.
            if start.decision.is_automatic() {
                let decisions = without_repetitions(source_log);
                let later_decisions = decisions.filter(|it| it.recorded_ms >= start.recorded_ms);
                later_entries.extend(later_decisions.filter(|it| !it.decision.is_automatic()));
                later_entries.sort_by_key(|it| it.recorded_ms);
            }
            let mut liftings = Vec::new();
            for entry in later_entries.into_iter().filter(|it| !it.decision.is_withheld) {
                if entry.decision.effective_ms < end_ms(liftings.last().copied()) {
                    liftings.push(entry);
                }
            }
            let decided_ms = decided_ms(source_log, repeated_original(log, index).unwrap_or(start));
            periods.push(Period { start, liftings, source, decided_ms });
        }
        periods
    }

    /// Returns the effective time at which the period ends, or `u64::MAX` if it has no end.
    pub(super) fn end_ms(&self) -> u64 {
        end_ms(self.liftings.iter().copied())
    }

    /// Returns the ledger time at which the period was first lifted, or `u64::MAX` if it never was.
    pub(super) fn lifted_ms(&self) -> u64 {
        self.liftings.first().map_or(u64::MAX, |it| it.recorded_ms)
    }

    /// Whether `implied`, an implied period of the same operator, has the same source and covers
    /// all of this period. The first entry of `implied` is its start; see [`Period::implied_for`].
    pub(super) fn is_within(&self, implied: &[RecordedWithholding]) -> bool {
        let start = &implied[0];
        start.decision.source() == Some(self.source)
            && start.decision.effective_ms <= self.start.decision.effective_ms
            && start.recorded_ms <= self.start.recorded_ms
            && end_ms(implied) >= self.end_ms()
    }

    /// Returns the period that this one implies for an operator whose link became known at
    /// `known_ms`. The result is empty if, by `known_ms`, a retroactive lifting had already
    /// cancelled the period from its start. `releases` are the decisions that end the period for
    /// this linked operator, but not for the source.
    pub(super) fn implied_for(
        &self,
        operator: Hash,
        known_ms: u64,
        releases: &[&RecordedWithholding],
    ) -> Vec<RecordedWithholding> {
        let liftings = self.liftings.iter().copied().chain(releases.iter().copied());
        let known_liftings = liftings.clone().filter(|it| it.recorded_ms <= known_ms);
        if end_ms(known_liftings) <= self.start.decision.effective_ms {
            return Vec::new();
        }
        let copy = |entry: &RecordedWithholding| {
            let source_decision = Withholding { operator: self.source, ..entry.decision.clone() };
            RecordedWithholding {
                recorded_ms: entry.recorded_ms.max(known_ms),
                decision: source_decision.extended_to(operator),
                is_implied: true,
            }
        };
        [self.start].into_iter().chain(liftings).map(copy).collect()
    }
}
