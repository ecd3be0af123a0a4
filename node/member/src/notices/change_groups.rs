//! Groups the many changes of one import into one notice.
//!
//! The ledger does not record which transactions belong to an import. A group is therefore a run of
//! changes of one issuer's authorizations without a long pause.

use std::{cmp::Reverse, ops::RangeInclusive};

use precinto_protocol::aeo::Standing;
use precinto_register::{Cause, Change};
use precinto_wire::changes::ChangeGroup;

/// Minimum number of changes in a group.
const MIN_CHANGES: usize = 10;

/// Longest pause between two successive changes of a group.
const MAX_PAUSE_MS: u64 = 30_000;

fn issuer<'a>(change: &Change<'a>) -> &'a str {
    &change.authorization.authorization.member
}

/// The issuer and the period of a group.
pub struct GroupId {
    member: String,
    period_ms: RangeInclusive<u64>,
}

impl GroupId {
    /// Parses the `id` of a [`ChangeGroup`].
    pub fn parse(id: &str) -> Option<GroupId> {
        let (member, period) = id.split_once('/')?;
        let (first, last) = period.split_once('-')?;
        Some(GroupId { member: member.into(), period_ms: first.parse().ok()?..=last.parse().ok()? })
    }

    /// Whether a change is the issuer's, and lies in the group's period.
    pub fn covers(&self, change: &Change<'_>) -> bool {
        issuer(change) == self.member && self.period_ms.contains(&change.changed_ms)
    }
}

/// Removes the changes that form groups, and returns the groups, newest first. The change of a
/// watched operator never joins a group.
pub fn take_groups(
    changes: &mut Vec<Change<'_>>,
    is_watched: impl Fn(&Change<'_>) -> bool,
    is_backdated: impl Fn(&Change<'_>) -> bool,
) -> Vec<ChangeGroup> {
    let mut unwatched = Vec::from_iter(changes.iter().filter(|it| !is_watched(it)));
    unwatched.sort_by_key(|it| (issuer(it), it.changed_ms));
    let runs = unwatched
        .chunk_by(|a, b| issuer(a) == issuer(b) && b.changed_ms - a.changed_ms <= MAX_PAUSE_MS);
    let mut groups = Vec::new();
    let mut ids = Vec::new();
    for run in runs.filter(|it| it.len() >= MIN_CHANGES) {
        let member = issuer(run[0]);
        let first_ms = run[0].changed_ms;
        let changed_ms = run[run.len() - 1].changed_ms;
        let count = |standing: Standing| {
            let of_status = run.iter().filter(|it| it.cause == Cause::Status);
            of_status.filter(|it| it.authorization.standing == standing).count()
        };
        groups.push(ChangeGroup {
            id: format!("{member}/{first_ms}-{changed_ms}"),
            member: member.into(),
            changed_ms,
            total: run.len(),
            suspended: count(Standing::Suspended),
            revoked: count(Standing::Revoked),
            lost: run.iter().filter(|it| it.is_loss).count(),
            backdated: run.iter().filter(|it| is_backdated(it)).count(),
        });
        ids.push(GroupId { member: member.into(), period_ms: first_ms..=changed_ms });
    }
    changes.retain(|change| is_watched(change) || !ids.iter().any(|it| it.covers(change)));
    groups.sort_by_key(|it| Reverse(it.changed_ms));
    groups
}
