//! Past periods in which an authorization lost its validity or benefits through a backdated change.
//! Officers need to review the consignments of those periods.

use std::{collections::BTreeSet, ops::Range};

use precinto_protocol::aeo::AsOf;

use crate::{Benefits, Cause, Change, View, register::Entry};

/// A past period in which an authorization retroactively lost its validity or some benefits.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PastLoss {
    /// The period, in effective time.
    pub period_ms: Range<u64>,
    /// Whether the authorization is still valid in the period, and lost only benefits.
    pub stays_valid: bool,
}

/// Whether `after` has lost the validity or any benefit of `before`. `None` means that the
/// authorization is not valid.
fn has_lost(after: Option<&Benefits>, before: Option<&Benefits>) -> bool {
    before.is_some_and(|before| after.is_none_or(|after| !before.is_subset(after)))
}

/// Returns the times after `after_ms` at which a backdated change was recorded, ascending.
fn backdating_times(entry: &Entry, after_ms: u64) -> BTreeSet<u64> {
    let backdated = entry.moments[1..].iter().filter(|it| it.effective_ms < it.recorded_ms);
    backdated.map(|it| it.recorded_ms).filter(|it| *it > after_ms).collect()
}

impl<'a> View<'a> {
    /// Returns the past losses caused by the changes recorded at `changed_ms`. Losses that a later
    /// change reversed are left out.
    fn losses_caused_at(&self, entry: &Entry, changed_ms: u64) -> Vec<PastLoss> {
        let operator = entry.current.authorization.operator;
        let withholdings = self.removals.withholdings();
        let logs =
            withholdings.implied_for(&operator).chain([withholdings.log(&operator, self.party)]);
        let mut change_times = self.shared_change_times();
        change_times.extend(entry.change_points());
        change_times.extend(logs.flatten().map(|it| it.decision.effective_ms));
        let change_times = Vec::from_iter(change_times.range(..=changed_ms).copied());
        let loss = |interval: &[u64]| {
            let benefits_known_at =
                |recorded_ms| self.benefits(entry, AsOf { effective_ms: interval[0], recorded_ms });
            let before = benefits_known_at(changed_ms - 1);
            let current_benefits = benefits_known_at(self.now.recorded_ms);
            let is_lost = has_lost(current_benefits.as_ref(), before.as_ref())
                && has_lost(benefits_known_at(changed_ms).as_ref(), before.as_ref());
            is_lost.then(|| PastLoss {
                period_ms: interval[0]..interval[1],
                stays_valid: current_benefits.is_some(),
            })
        };
        change_times.windows(2).filter_map(loss).collect()
    }

    /// Returns the authorizations with a past loss that was recorded after both `after_ms` and
    /// their last change of status.
    pub fn backdated_changes(&self, after_ms: u64) -> Vec<Change<'a>> {
        let change = |entry: &'a Entry| {
            let times = backdating_times(entry, after_ms.max(entry.changed_ms.unwrap_or(0)));
            let changed_ms =
                times.into_iter().rfind(|it| !self.losses_caused_at(entry, *it).is_empty())?;
            let authorization = &entry.current;
            Some(Change { authorization, is_loss: true, changed_ms, cause: Cause::Backdated })
        };
        self.register.entries.iter().filter_map(change).collect()
    }

    /// Returns the past losses that were recorded between `after_ms` and `change`, oldest first.
    /// The list is empty unless `change` is a status change or a backdated change.
    ///
    /// If `change` is a backdated loss of validity, `change` itself already reports the whole
    /// period from its effective start ([`crate::Register::backdated_ms`]). Past losses that start
    /// in that period are therefore omitted.
    pub fn past_losses(&self, change: &Change<'_>, after_ms: u64) -> Vec<PastLoss> {
        let authorization = &change.authorization.authorization;
        let position = self.register.position(&authorization.member, &authorization.number);
        let can_have_losses = matches!(change.cause, Cause::Status | Cause::Backdated);
        let Some(position) = position.filter(|_| can_have_losses) else { return Vec::new() };
        let entry = &self.register.entries[position];
        let times =
            backdating_times(entry, after_ms).into_iter().filter(|it| *it <= change.changed_ms);
        let mut losses = Vec::from_iter(times.flat_map(|it| self.losses_caused_at(entry, it)));
        let reported_from_ms = self.register.backdated_ms(change).unwrap_or(u64::MAX);
        losses.retain(|it| it.period_ms.start < reported_from_ms);
        losses.sort_by_key(|it| it.period_ms.start);
        let mut merged: Vec<PastLoss> = Vec::new();
        for loss in losses {
            match merged.last_mut() {
                Some(last)
                    if last.stays_valid == loss.stays_valid
                        && last.period_ms.end >= loss.period_ms.start =>
                {
                    last.period_ms.end = loss.period_ms.end;
                }
                _ => merged.push(loss),
            }
        }
        merged
    }
}
