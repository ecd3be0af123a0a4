//! Time spans in which an authorization keeps its old status after its last day of validity was
//! changed.
//!
//! An amendment changes no status before its effective time, and can be backdated by at most 366
//! days. If the last day is moved further back, the days between it and the effective time stay
//! valid. Likewise, the gap before a late extension stays expired.

use alloc::{collections::BTreeSet, vec::Vec};

use super::{
    AsOf, Date, Moment, Standing,
    standing::{Recorded, standing_in},
};

/// A span of time that keeps the status which it had under an earlier last day.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct KeptStatus {
    /// The status during the span.
    pub standing: Standing,
    /// The start of the span, Unix time in milliseconds.
    pub from_ms: u64,
    /// The first time after the span, Unix time in milliseconds.
    pub until_ms: u64,
}

/// Returns the spans that would have another status if each period had always had its final last
/// day, in order.
pub fn kept_statuses(history: &[Recorded]) -> Vec<KeptStatus> {
    let moments: Vec<Moment> = history.iter().map(Moment::of).collect();
    let version = |index: usize| &history[index].transition.authorization;
    let mut change_times: BTreeSet<u64> = moments.iter().map(|it| it.effective_ms).collect();
    for it in (0..history.len()).map(version) {
        change_times.insert(it.valid_from.start_ms());
        change_times.extend(it.terms.valid_until.map(Date::end_ms));
    }
    let stand = |effective_ms: u64| {
        let as_of = AsOf { effective_ms, recorded_ms: u64::MAX };
        Some((effective_ms, standing_in(&moments, version, as_of)?))
    };
    let time_line: Vec<_> = change_times.into_iter().filter_map(stand).collect();

    let mut kept: Vec<KeptStatus> = Vec::new();
    for ((from_ms, status), (until_ms, _)) in time_line.iter().zip(time_line.iter().skip(1)) {
        // A backdated renewal can override the version with the final last day, so the history
        // supplies that day.
        let mut amended = status.authorization.clone();
        let newest =
            (0..history.len()).map(version).rfind(|it| it.valid_from == amended.valid_from);
        amended.terms.valid_until = newest.and_then(|it| it.terms.valid_until);
        if amended.stand(*from_ms).standing == status.standing {
            continue;
        }
        let span = KeptStatus { standing: status.standing, from_ms: *from_ms, until_ms: *until_ms };
        match kept.last_mut() {
            Some(last) if last.until_ms == span.from_ms && last.standing == span.standing => {
                last.until_ms = span.until_ms;
            }
            _ => kept.push(span),
        }
    }
    kept
}
