//! Authorizations that lost or regained their validity, or are going to lose it.

use precinto_protocol::{
    aeo::{AsOf, Standing, StandingAuthorization},
    proof::Removals,
};

use crate::{
    Benefits,
    register::{Entry, Register},
};

/// The kind of loss or gain that a [`Change`] reports.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Cause {
    /// The authorization lost or regained its validity.
    Status,
    /// The authorization stayed valid, but lost or gained these benefits. If no benefit remained,
    /// the second field has the reason.
    Eligibility(Benefits, Option<&'static str>),
    /// The authorization will lose its validity. The fields are its future status, and the time at
    /// which that status takes effect.
    Scheduled(Standing, u64),
    /// The authorization lost validity or benefits for a past period. Its current status is
    /// unchanged.
    Backdated,
}

impl Cause {
    /// The names of the causes.
    pub const NAMES: [&str; 4] = ["status", "eligibility", "scheduled", "backdated"];

    /// Returns the name of the cause.
    pub fn name(&self) -> &'static str {
        Cause::NAMES[match self {
            Cause::Status => 0,
            Cause::Eligibility(..) => 1,
            Cause::Scheduled(..) => 2,
            Cause::Backdated => 3,
        }]
    }
}

/// A change that is reported to officers.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Change<'a> {
    /// The authorization with its current status, ignoring whether its issuer has left the network.
    pub authorization: &'a StandingAuthorization,
    /// Whether the change is a loss.
    pub is_loss: bool,
    /// The ledger time at which the change became visible to queries. For a backdated change, this
    /// is the time at which the ledger recorded it.
    pub changed_ms: u64,
    /// The kind of loss or gain.
    pub cause: Cause,
}

impl Entry {
    /// Returns the status at `time_ms`, as it was known at that time.
    fn status_at(&self, time_ms: u64) -> Option<Standing> {
        Some(self.authorization_at(AsOf { effective_ms: time_ms, recorded_ms: time_ms })?.standing)
    }

    /// If the authorization had lost its validity at `time_ms`, returns when that uninterrupted
    /// loss began, as known at `time_ms`. Returns `None` if it was valid then, or not yet valid.
    /// `change_times` comes from [`Entry::change_points`].
    fn lost_since_ms(&self, change_times: &[u64], time_ms: u64) -> Option<u64> {
        let is_lost = |effective_ms: &u64| {
            let state =
                self.authorization_at(AsOf { effective_ms: *effective_ms, recorded_ms: time_ms });
            state.is_some_and(|it| !matches!(it.standing, Standing::Valid | Standing::NotYetValid))
        };
        change_times.iter().copied().filter(|it| *it <= time_ms).rev().take_while(is_lost).last()
    }

    /// Whether a change recorded at `time_ms` made a loss of validity start earlier than was known
    /// at `before_ms`.
    fn widens_loss(&self, change_times: &[u64], before_ms: u64, time_ms: u64) -> bool {
        let is_backdated =
            self.moments.iter().any(|it| it.recorded_ms == time_ms && it.effective_ms < time_ms);
        let since_ms = |at_ms: u64| self.lost_since_ms(change_times, at_ms);
        is_backdated
            && since_ms(time_ms).zip(since_ms(before_ms)).is_some_and(|(new, old)| new < old)
    }

    /// Returns the last of `change_times` at which validity was lost or regained, or at which the
    /// start of a loss was moved to an earlier time. Reaching the first day of validity does not
    /// count.
    pub(crate) fn last_change_ms(&self, change_times: &[u64]) -> Option<u64> {
        let is_valid_at_end = self.status_at(*change_times.last()?)? == Standing::Valid;
        for pair in change_times.windows(2).rev() {
            match self.status_at(pair[0])? {
                Standing::NotYetValid => return None,
                earlier if (earlier == Standing::Valid) != is_valid_at_end => return Some(pair[1]),
                _ if self.widens_loss(change_times, pair[0], pair[1]) => return Some(pair[1]),
                _ => {}
            }
        }
        None
    }
}

impl Register {
    /// Returns the last change of each authorization, if it came after `after_ms`. Suspensions,
    /// endings, expiries and the removal of the issuer all count.
    pub fn changes<'a>(
        &'a self,
        after_ms: u64,
        removals: &'a Removals,
    ) -> impl Iterator<Item = Change<'a>> {
        let now_ms = self.state().time_ms;
        self.entries.iter().filter_map(move |entry| {
            let authorization = &entry.current;
            let (is_loss, changed_ms) =
                match removals.removed_ms(&authorization.authorization.member, now_ms) {
                    None => (authorization.standing != Standing::Valid, entry.changed_ms?),
                    Some(removed_ms) if entry.status_at(removed_ms) == Some(Standing::Valid) => {
                        (true, removed_ms)
                    }
                    Some(removed_ms) => {
                        let mut change_times = entry.change_points();
                        change_times.retain(|it| *it <= removed_ms);
                        (true, entry.last_change_ms(&change_times)?)
                    }
                };
            (changed_ms > after_ms).then_some(Change {
                authorization,
                is_loss,
                changed_ms,
                cause: Cause::Status,
            })
        })
    }

    /// Returns the effective start of a loss of validity, if the loss was backdated.
    pub fn backdated_ms(&self, change: &Change<'_>) -> Option<u64> {
        if change.cause != Cause::Status {
            return None;
        }
        let authorization = &change.authorization.authorization;
        let entry = &self.entries[self.position(&authorization.member, &authorization.number)?];
        let now_ms = self.state().time_ms;
        entry.lost_since_ms(&entry.change_points(), now_ms).filter(|it| *it < change.changed_ms)
    }

    /// Returns each authorization's next suspension or ending, if it was recorded after `after_ms`
    /// and is not yet in effect.
    pub fn scheduled_changes<'a>(
        &'a self,
        after_ms: u64,
        now: AsOf,
        removals: &'a Removals,
    ) -> impl Iterator<Item = Change<'a>> {
        self.entries.iter().filter_map(move |entry| {
            let status_at =
                |effective_ms| Some(entry.authorization_at(AsOf { effective_ms, ..now })?.standing);
            let future_moments =
                entry.moments.iter().filter(|it| it.effective_ms > now.effective_ms);
            let moments_while_valid =
                future_moments.filter(|it| status_at(it.effective_ms - 1) == Some(Standing::Valid));
            let (next, standing) = moments_while_valid
                .filter_map(|it| Some((it, status_at(it.effective_ms)?)))
                .filter(|(_, standing)| !matches!(standing, Standing::Valid | Standing::Expired))
                .min_by_key(|(moment, _)| {
                    (moment.effective_ms, std::cmp::Reverse(moment.recorded_ms))
                })?;
            let issuer_has_left = removals.removed_ms(entry.key().0, now.recorded_ms).is_some();
            (next.recorded_ms > after_ms && !issuer_has_left).then_some(Change {
                authorization: &entry.current,
                is_loss: true,
                changed_ms: next.recorded_ms,
                cause: Cause::Scheduled(standing, next.effective_ms),
            })
        })
    }
}
