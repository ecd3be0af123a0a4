//! Tracks the feed's waits for records from a sibling, so that the node can list a long wait as a
//! problem. A wait belongs to a *selection*: the kinds of items that a consumer has requested.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::{Duration, Instant},
};

use precinto_protocol::identity::MemberId;

/// A wait counts as a problem after this time. A shorter one is normal after a reset of the feed.
const PROBLEM_AFTER: Duration = Duration::from_secs(4);

/// A wait is forgotten if no consumer has requested its selection for this long.
const FORGET_AFTER: Duration = Duration::from_secs(120);

/// Maximum number of remembered waits. One is enough to list the problem.
const MAX_WAITS: usize = 64;

struct Wait {
    began: Instant,
    last_seen: Instant,
    owners: BTreeSet<MemberId>,
}

/// The waits, by the hash of their selection.
#[derive(Default)]
pub(super) struct Waits(BTreeMap<u64, Wait>);

impl Waits {
    /// Records the owners whose records a selection awaits. An empty set ends the wait.
    pub(super) fn set(&mut self, selection: u64, owners: &BTreeSet<MemberId>, now: Instant) {
        self.0.retain(|_, wait| now < wait.last_seen + FORGET_AFTER);
        let began = self.0.remove(&selection).map_or(now, |it| it.began);
        if !owners.is_empty() && self.0.len() < MAX_WAITS {
            self.0.insert(selection, Wait { began, last_seen: now, owners: owners.clone() });
        }
    }

    /// Describes the waits that have lasted at least [`PROBLEM_AFTER`], if there are any.
    pub(super) fn problem(&self, now: Instant) -> Option<String> {
        let lasting = self.0.values().filter(|wait| {
            wait.began + PROBLEM_AFTER <= wait.last_seen && now < wait.last_seen + FORGET_AFTER
        });
        let owners: BTreeSet<MemberId> = lasting.flat_map(|it| &it.owners).cloned().collect();
        (!owners.is_empty()).then(|| describe_wait(&owners))
    }
}

pub(super) fn describe_wait(owners: &BTreeSet<MemberId>) -> String {
    let owners = Vec::from_iter(owners.iter().map(String::as_str)).join(", ");
    format!("the feed waits for records of {owners} that another node of this member may hold")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_lasting_wait_of_a_present_consumer_is_a_problem() {
        let owners = BTreeSet::from(["pe-sunat".to_owned()]);
        let start = Instant::now();
        let later = start + PROBLEM_AFTER;
        let mut waits = Waits::default();
        waits.set(1, &owners, start);
        assert_eq!(waits.problem(later), None);
        waits.set(1, &owners, later);
        waits.set(2, &BTreeSet::new(), later);
        assert!(waits.problem(later).is_some_and(|it| it.contains("pe-sunat")));
        assert_eq!(waits.problem(later + FORGET_AFTER), None);
        waits.set(1, &BTreeSet::new(), later);
        assert_eq!(waits.problem(later), None);
    }
}
