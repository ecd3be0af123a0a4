//! Tracks the feed's waits for records or decisions from a sibling, so that the node can list a
//! long wait as a problem. A wait belongs to a *selection*: the kinds of items that a consumer has
//! requested.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::{Duration, Instant},
};

use precinto_protocol::identity::{MemberId, NodeId};

/// A wait counts as a problem after this time. A shorter one is normal after a reset of the feed.
const PROBLEM_AFTER: Duration = Duration::from_secs(4);

/// A wait is forgotten if no consumer has requested its selection for this long.
const FORGET_AFTER: Duration = Duration::from_secs(120);

/// Maximum number of remembered waits. One is enough to list the problem.
const MAX_WAITS: usize = 64;

struct Wait {
    began: Instant,
    last_seen: Instant,
    cause: String,
}

/// The waits, by the hash of their selection.
#[derive(Default)]
pub(super) struct Waits(BTreeMap<u64, Wait>);

impl Waits {
    /// Records the cause for which a selection waits. `None` ends the wait.
    pub(super) fn set(&mut self, selection: u64, cause: Option<String>, now: Instant) {
        self.0.retain(|_, wait| now < wait.last_seen + FORGET_AFTER);
        let began = self.0.remove(&selection).map_or(now, |it| it.began);
        if let Some(cause) = cause.filter(|_| self.0.len() < MAX_WAITS) {
            self.0.insert(selection, Wait { began, last_seen: now, cause });
        }
    }

    /// Describes the waits that have lasted at least [`PROBLEM_AFTER`], if there are any.
    pub(super) fn problem(&self, now: Instant) -> Option<String> {
        let lasting = self.0.values().filter(|wait| {
            wait.began + PROBLEM_AFTER <= wait.last_seen && now < wait.last_seen + FORGET_AFTER
        });
        let causes = BTreeSet::from_iter(lasting.map(|it| it.cause.as_str()));
        (!causes.is_empty()).then(|| Vec::from_iter(causes).join("; "))
    }
}

/// Describes a wait for the records of `owners`, and for the decisions of the `missed` siblings.
pub(super) fn describe_wait(owners: &BTreeSet<MemberId>, missed: &[NodeId]) -> Option<String> {
    let mut awaited = Vec::from_iter(missed.iter().map(|it| format!("the decisions of node {it}")));
    if !owners.is_empty() {
        let owners = Vec::from_iter(owners.iter().map(String::as_str)).join(", ");
        awaited.push(format!("records of {owners} that another node of this member may hold"));
    }
    (!awaited.is_empty()).then(|| format!("the feed waits for {}", awaited.join(", and for ")))
}

/// Tracks whether the feed was unsure about deleting a finding, because it lacked decisions. Once
/// the decisions have arrived, a new *round* begins, which resets the consumers of findings.
#[derive(Default)]
pub(super) struct Doubts {
    round: u64,
    is_open: bool,
}

impl Doubts {
    pub(super) fn record(&mut self) {
        self.is_open = true;
    }

    /// Returns the number of the present round.
    pub(super) fn round(&mut self, has_all_decisions: bool) -> u64 {
        if has_all_decisions && std::mem::take(&mut self.is_open) {
            self.round += 1;
        }
        self.round
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_lasting_wait_of_a_present_consumer_is_a_problem() {
        let cause = describe_wait(&["pe-sunat".to_owned()].into(), &[4]);
        let start = Instant::now();
        let later = start + PROBLEM_AFTER;
        let mut waits = Waits::default();
        waits.set(1, cause.clone(), start);
        assert_eq!(waits.problem(later), None);
        waits.set(1, cause, later);
        waits.set(2, describe_wait(&BTreeSet::new(), &[]), later);
        assert!(
            waits
                .problem(later)
                .is_some_and(|it| it.contains("node 4, and for records of pe-sunat"))
        );
        assert_eq!(waits.problem(later + FORGET_AFTER), None);
        waits.set(1, None, later);
        assert_eq!(waits.problem(later), None);
    }

    #[test]
    fn a_doubt_begins_one_new_round_once_the_decisions_have_arrived() {
        let mut doubts = Doubts::default();
        assert_eq!([false, true].map(|it| doubts.round(it)), [0, 0]);
        doubts.record();
        assert_eq!([false, true, true].map(|it| doubts.round(it)), [0, 1, 1]);
    }
}
