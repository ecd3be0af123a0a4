//! Time spans in which an authorization keeps its old status after its last day of validity was
//! changed.
//!
//! An amendment changes no status before its effective time, and can be backdated by at most 366
//! days. Suppose that an amendment takes effect on 1 June:
//!
//! * If it moves the last day back from 31 December to 30 April, the authorization still counts as
//!   valid in May.
//! * If it moves the last day forward from 30 April to 31 December, the authorization still counts
//!   as expired in May.

use alloc::{collections::BTreeSet, vec::Vec};

use super::{
    AsOf, Date, Moment, Standing,
    standing::{Recorded, standing_in},
};

/// A time span whose status stayed the same when the last day of validity was changed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct KeptStatus {
    /// The status during the span.
    pub standing: Standing,
    /// The start of the span, Unix time in milliseconds.
    pub from_ms: u64,
    /// The end of the span (exclusive), Unix time in milliseconds.
    pub until_ms: u64,
}

/// Returns the spans that kept their old status, in order. In these spans, the actual status
/// differs from the status that the validity period's latest `valid_until` would imply.
pub fn kept_statuses(history: &[Recorded]) -> Vec<KeptStatus> {
    let moments: Vec<Moment> = history.iter().map(Moment::of).collect();
    let authorization_at = |index: usize| &history[index].transition.authorization;
    let mut change_times: BTreeSet<u64> = moments.iter().map(|it| it.effective_ms).collect();
    for authorization in (0..history.len()).map(authorization_at) {
        change_times.insert(authorization.valid_from.start_ms());
        change_times.extend(authorization.terms.valid_until.map(Date::end_ms));
    }
    let status_at = |effective_ms: u64| {
        let as_of = AsOf { effective_ms, recorded_ms: u64::MAX };
        Some((effective_ms, standing_in(&moments, authorization_at, as_of)?))
    };
    let time_line: Vec<_> = change_times.into_iter().filter_map(status_at).collect();

    let mut spans: Vec<KeptStatus> = Vec::new();
    for ((from_ms, status), (until_ms, _)) in time_line.iter().zip(time_line.iter().skip(1)) {
        // Find the `valid_until` that was recorded last for this validity period. All versions of
        // one period have the same `valid_from`. Search `history`, not `time_line`: a backdated
        // renewal can override the version that set this `valid_until`, and `time_line` then lacks
        // that version.
        let mut amended = status.authorization.clone();
        let newest = (0..history.len())
            .map(authorization_at)
            .rfind(|it| it.valid_from == amended.valid_from);
        amended.terms.valid_until = newest.and_then(|it| it.terms.valid_until);
        // Skip the span if the latest `valid_until` yields the same status as the history does.
        if amended.stand(*from_ms).standing == status.standing {
            continue;
        }
        let span = KeptStatus { standing: status.standing, from_ms: *from_ms, until_ms: *until_ms };
        match spans.last_mut() {
            Some(last) if last.until_ms == span.from_ms && last.standing == span.standing => {
                last.until_ms = span.until_ms;
            }
            _ => spans.push(span),
        }
    }
    spans
}
