//! The notifications that an account sees until it dismisses them.

use std::{cmp::Reverse, sync::Arc, time::Duration};

use precinto_protocol::aeo::{DAY_MS, Standing, withholding::RecordedWithholding};
use precinto_records::RecordType;
use precinto_register::{ArrangementChange, Cause, Change, Finding, Named, PastLoss, View};

use super::{watch, withheld};
use crate::{
    access::auth::Caller, routes::records::check_reader, state::AppState, watching::Watch,
};

/// How long after its recording a finding, or the lifting of a withholding, is announced.
pub(super) const FINDINGS_MS: u64 = 90 * DAY_MS;

/// Longest wait for the findings, before a response says that they are missing.
const FINDINGS_WAIT: Duration = Duration::from_secs(1);

pub(super) fn key(member: &str, name: &str) -> String {
    format!("{member}/{name}")
}

/// Returns the key under which only the changes of one cause are dismissed.
pub(super) fn cause_key(cause: &str, authorization: &str) -> String {
    format!("{cause}:{authorization}")
}

pub(super) fn mra_key(mra: &str, partner: &str) -> String {
    format!("mra:{mra}/{partner}")
}

pub(super) fn finding_key(finding: &Finding) -> String {
    key(&finding.key.0, &finding.key.1.to_string())
}

/// Returns the time up to which an account has dismissed an authorization's changes of any of some causes.
fn dismissed_ms(watch: &Watch, change: &Change<'_>, causes: &[&Cause]) -> u64 {
    let of = &change.authorization.authorization;
    let all = key(&of.member, &of.number);
    let keys = causes.iter().map(|it| cause_key(it.name(), &all)).chain([all.clone()]);
    let times = keys.filter_map(|it| watch.dismissed.get(&it).copied());
    times.chain(watch.seen_ms).max().unwrap_or(0)
}

/// Returns an authorization's past losses since the account last dismissed a change that listed them. A
/// later change replaces a notice, and must not hide what the earlier one asked the account to review.
pub(super) fn open_losses(view: &View<'_>, watch: &Watch, change: &Change<'_>) -> Vec<PastLoss> {
    let after_ms = dismissed_ms(watch, change, &[&Cause::Status, &Cause::Backdated]);
    view.past_losses(change, after_ms)
}

/// Returns the changes of partners' authorizations and of watched ones: losses first, then those of watched operators,
/// then the newest.
pub(super) fn open_changes<'a>(view: &View<'a>, watch: &Watch) -> Vec<Change<'a>> {
    let (watched, after_ms) = (watch::operators(watch), watch.seen_ms.unwrap_or_default());
    let is_watched = |it: &Change<'_>| watched.contains(&it.authorization.authorization.operator);
    let is_open = |it: &Change<'_>| {
        (it.authorization.authorization.member != view.party || is_watched(it))
            && dismissed_ms(watch, it, &[&it.cause]) < it.changed_ms
    };
    let mut open: Vec<_> = (view.register.changes(after_ms, view.removals))
        .chain(view.backdated(after_ms))
        .chain(view.register.scheduled(after_ms, view.now, view.removals))
        .chain(view.eligibility_changes(after_ms, &watched))
        .filter(is_open)
        .collect();
    open.sort_by_cached_key(|it| Reverse((it.lost, is_watched(it), it.changed_ms)));
    open
}

/// Returns the changes of arrangements: ends first, then the newest.
pub(super) fn open_arrangements(view: &View<'_>, watch: &Watch) -> Vec<ArrangementChange> {
    let mut open = view.arrangement_changes(watch.seen_ms.unwrap_or_default());
    open.retain(|it| {
        watch.dismissed.get(&mra_key(&it.mra, &it.partner)).is_none_or(|ms| *ms < it.changed_ms)
    });
    open.sort_by_key(|it| Reverse((it.lost, it.changed_ms)));
    open
}

/// Returns the partners' logs of decisions on own AEOs whose last decision is not dismissed: withholdings first, then the
/// newest.
pub(super) fn open_withholdings<'a>(
    view: &View<'a>,
    watch: &Watch,
) -> Vec<&'a [RecordedWithholding]> {
    let is_open = |last: &RecordedWithholding| {
        let held = || view.register.of_operator(&last.decision.operator, view.now);
        last.decision.party != view.party
            && (last.decision.is_withheld || last.recorded_ms + FINDINGS_MS >= view.now.recorded_ms)
            && watch.withholdings.get(&withheld::key(last)).is_none_or(|ms| *ms < last.recorded_ms)
            && held().iter().any(|it| it.authorization.member == view.party)
    };
    let logs = view.removals.withholdings().logs();
    let mut open = Vec::from_iter(logs.filter(|log| log.last().is_some_and(is_open)));
    open.sort_by_key(|log| Reverse(log.last().map(|it| (it.decision.is_withheld, it.recorded_ms))));
    open
}

/// Returns the findings on own AEOs and watched operators: serious ones first, then the newest. Returns `None` while the
/// node cannot list them.
pub(super) async fn open_findings(
    state: &AppState,
    caller: &Caller,
    watch: &Watch,
) -> Option<Vec<(Arc<Finding>, Vec<Named>)>> {
    if check_reader(caller, RecordType::ControlResult).is_err() {
        return Some(Vec::new());
    }
    state.search.is_ready().await.then_some(())?;
    let watched = watch::operators(watch);
    let read = state.feed.findings.read(FINDINGS_WAIT, |it| {
        let is_open = |finding: &Finding| {
            finding.recorded_ms + FINDINGS_MS >= it.now.recorded_ms
                && watch
                    .findings
                    .get(&finding_key(finding))
                    .is_none_or(|ms| *ms < finding.recorded_ms)
        };
        // A former holder is no longer the issuer's to monitor.
        let is_held = |named: &Named| {
            let found = it.checker.register.authorization(&named.member, &named.number, it.now);
            found.is_some_and(|it| {
                matches!(it.standing, Standing::Valid | Standing::Suspended | Standing::NotYetValid)
            })
        };
        let all = it.links.after(0).filter_map(|it| it.2).filter(|it| is_open(&it.finding));
        let open = all.filter_map(|linked| {
            let mut named = it.concerned(linked, &watched);
            named.retain(|it| watched.contains(&it.operator) || is_held(it));
            named.sort_by_key(|it| !is_held(it));
            (!named.is_empty()).then(|| (linked.finding.clone(), named))
        });
        Vec::from_iter(open)
    });
    let mut open = read.await.ok()?;
    open.sort_by_key(|it| Reverse((it.0.is_serious, it.0.recorded_ms)));
    Some(open)
}
