//! Authorizations that lost or regained their validity.

use precinto_protocol::{
    aeo::{AsOf, Standing, StandingAuthorization},
    proof::Removals,
};

use crate::register::{Entry, Register};

/// The last time that an authorization lost or regained its validity.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Change<'a> {
    /// The authorization with its present status, before the removal of its issuer is considered.
    pub authorization: &'a StandingAuthorization,
    /// Whether the authorization lost its validity.
    pub lost: bool,
    /// The ledger time from which a query had the new result. A backdated change counts from its recording.
    pub changed_ms: u64,
}

impl Entry {
    /// Returns the status that a query for the present had at a time.
    fn status(&self, time_ms: u64) -> Option<Standing> {
        Some(self.at(AsOf { effective_ms: time_ms, recorded_ms: time_ms })?.standing)
    }

    /// Returns the last of the turning `points` at which the validity was lost or regained. The start of the first day of
    /// validity is no such change.
    pub(crate) fn last_change(&self, points: &[u64]) -> Option<u64> {
        let is_valid = self.status(*points.last()?)? == Standing::Valid;
        for pair in points.windows(2).rev() {
            match self.status(pair[0])? {
                Standing::NotYetValid => return None,
                earlier if (earlier == Standing::Valid) != is_valid => return Some(pair[1]),
                _ => {}
            }
        }
        None
    }
}

impl Register {
    /// Returns the last change of each authorization, if it came after `after_ms`. Suspensions, endings, expiries and the
    /// removal of the issuer all count.
    pub fn changes<'a>(
        &'a self,
        after_ms: u64,
        removals: &'a Removals,
    ) -> impl Iterator<Item = Change<'a>> {
        let (_, now_ms) = self.state();
        self.entries.iter().filter_map(move |entry| {
            let authorization = &entry.present;
            let (lost, changed_ms) =
                match removals.removed_ms(&authorization.authorization.member, now_ms) {
                    None => (authorization.standing != Standing::Valid, entry.changed_ms?),
                    Some(removed_ms) if entry.status(removed_ms) == Some(Standing::Valid) => {
                        (true, removed_ms)
                    }
                    Some(removed_ms) => {
                        let mut points = entry.turning_points();
                        points.retain(|it| *it <= removed_ms);
                        (true, entry.last_change(&points)?)
                    }
                };
            (changed_ms > after_ms).then_some(Change { authorization, lost, changed_ms })
        })
    }
}
