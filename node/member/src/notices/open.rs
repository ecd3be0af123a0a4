//! Selects an account's open notifications. A notification is open until the account dismisses it.

use std::cmp::Reverse;

use precinto_protocol::{
    aeo::{Standing, StandingAuthorization, withholding::RecordedWithholding},
    agreements::{Agreement, Party},
    hash::Hash,
};
use precinto_register::{
    ArrangementChange, Cause, Change, NOTIFICATION_PERIOD_MS, Namesake, PastLoss, View,
    without_repetitions,
};
use precinto_wire::changes::AgreementNotice;

use crate::{
    notices::watching::Watch,
    withholdings::logs::{WithholdingLog, log_key, logs},
};

/// Returns the key under which an account's [`Watch`] stores the dismissal of a notice.
pub fn dismissal_key(member: &str, name: &str) -> String {
    format!("{member}/{name}")
}

/// Returns the key for a dismissal that covers only those changes of an authorization that have
/// this cause. `authorization` is the authorization's [`dismissal_key`].
pub fn cause_key(cause: &str, authorization: &str) -> String {
    format!("{cause}:{authorization}")
}

/// Returns the key that dismisses a partner's change of an arrangement.
pub fn mra_key(mra: &str, partner: &str) -> String {
    format!("mra:{mra}/{partner}")
}

/// Returns the key that dismisses a partner's change of an agreement.
pub fn agreement_key(agreement: &str, partner: &str) -> String {
    format!("agreement:{agreement}/{partner}")
}

/// Returns the key that dismisses the notice of a namesake.
pub fn namesake_key(operator: &Hash) -> String {
    format!("namesake:{}", operator.to_hex())
}

/// Returns the time up to which the account has dismissed this authorization's changes. Considers
/// both general dismissals and those limited to one of `causes`.
fn dismissed_ms(watch: &Watch, change: &Change<'_>, causes: &[&Cause]) -> u64 {
    let authorization = &change.authorization.authorization;
    let authorization_key = dismissal_key(&authorization.member, &authorization.number);
    let keys = causes
        .iter()
        .map(|it| cause_key(it.name(), &authorization_key))
        .chain([authorization_key.clone()]);
    let times = keys.filter_map(|it| watch.dismissed.get(&it).copied());
    // `seen_ms` is the time up to which the account has dismissed all changes.
    times.chain(watch.seen_ms).max().unwrap_or(0)
}

/// Returns the past periods in which an authorization lost its status or eligibility, except those
/// that the account has dismissed. A newer notice about the authorization replaces the older
/// notice, and must therefore repeat these periods.
pub fn open_losses(view: &View<'_>, watch: &Watch, change: &Change<'_>) -> Vec<PastLoss> {
    let after_ms = dismissed_ms(watch, change, &[&Cause::Status, &Cause::Backdated]);
    view.past_losses(change, after_ms)
}

/// Returns the open changes of partners' authorizations and of watched authorizations. Losses of
/// status or eligibility sort first. Among the losses, and among the other changes, watched
/// operators come first, and then newer changes.
pub fn open_changes<'a>(view: &View<'a>, watch: &Watch) -> Vec<Change<'a>> {
    let watched = watch.tags();
    let after_ms = watch.seen_ms.unwrap_or_default();
    let is_watched = |it: &Change<'_>| watched.contains(&it.authorization.authorization.operator);
    let is_open = |change: &Change<'_>| {
        (change.authorization.authorization.member != view.party || is_watched(change))
            && dismissed_ms(watch, change, &[&change.cause]) < change.changed_ms
    };
    let mut open: Vec<_> = (view.register.changes(after_ms, view.removals))
        .chain(view.backdated_changes(after_ms))
        .chain(view.register.scheduled_changes(after_ms, view.now, view.removals))
        .chain(view.eligibility_changes(after_ms, &watched))
        .filter(is_open)
        .collect();
    open.sort_by_cached_key(|it| Reverse((it.is_loss, is_watched(it), it.changed_ms)));
    open
}

/// Returns the open changes of arrangements. Arrangements that ended come first, and each group is
/// sorted newest first.
pub fn open_arrangements(view: &View<'_>, watch: &Watch) -> Vec<ArrangementChange> {
    let mut open = view.arrangement_changes(watch.seen_ms.unwrap_or_default());
    open.retain(|change| {
        watch
            .dismissed
            .get(&mra_key(&change.mra, &change.partner))
            .is_none_or(|dismissed_ms| *dismissed_ms < change.changed_ms)
    });
    open.sort_by_key(|it| Reverse((it.has_ended, it.changed_ms)));
    open
}

/// Returns partners' withholding logs for this member's AEOs. A log holds one party's decisions on
/// one operator, and is omitted if the account has dismissed its last decision. Withholdings come
/// before liftings, each newest first.
pub fn open_withholdings<'a>(view: &View<'a>, watch: &Watch) -> Vec<&'a [RecordedWithholding]> {
    let is_open = |last: &RecordedWithholding| {
        let authorizations =
            || view.register.operator_authorizations_at(&last.decision.operator, view.now);
        last.decision.party != view.party
            && (last.decision.is_withheld
                || last.recorded_ms + NOTIFICATION_PERIOD_MS >= view.now.recorded_ms)
            && watch
                .withholdings
                .get(&log_key(last))
                .is_none_or(|dismissed_ms| *dismissed_ms < last.recorded_ms)
            && authorizations().iter().any(|it| it.authorization.member == view.party)
    };
    let logs = view.removals.withholdings().logs();
    let mut open = Vec::from_iter(logs.filter(|log| log.last().is_some_and(is_open)));
    open.sort_by_key(|log| Reverse(log.last().map(|it| (it.decision.is_withheld, it.recorded_ms))));
    open
}

/// Whether a withholding log ends with an extension (see [`open_extensions`]) that had already
/// ended when the ledger recorded it. The log then ends with an automatic withholding and the
/// lifting of that withholding, both with the same recorded time.
fn ends_with_past_extension(log: &[RecordedWithholding]) -> bool {
    let last_ms = log.last().map(|entry| entry.recorded_ms);
    let mut newest = without_repetitions(log).filter(|entry| Some(entry.recorded_ms) == last_ms);
    [true, false].into_iter().all(|is_withheld| {
        let decision = newest.next().map(|entry| &entry.decision);
        decision.is_some_and(|it| it.is_automatic() && it.is_withheld == is_withheld)
    })
}

/// Returns the logs that end with an extension which the account has not dismissed, newest first.
/// An extension applies one of this member's withholdings to a linked operator. `is_announced` says
/// whether the supervisor saw all extensions to an operator together with their decisions.
pub fn open_extensions<'a>(
    view: &View<'a>,
    watch: &Watch,
    is_announced: impl Fn(Hash) -> bool,
) -> Vec<WithholdingLog<'a>> {
    let is_open = |last: &RecordedWithholding| {
        last.decision.party == view.party
            && !is_announced(last.decision.operator)
            && watch
                .withholdings
                .get(&log_key(last))
                .is_none_or(|dismissed_ms| *dismissed_ms < last.recorded_ms)
    };
    let mut open = logs(view.removals.withholdings());
    open.retain(|log| {
        log.last().filter(|last| is_open(last)).is_some_and(|last| {
            (last.decision.is_withheld && last.decision.is_automatic())
                || ends_with_past_extension(log)
        })
    });
    open.sort_by_key(|log| Reverse(log.last().map(|it| it.recorded_ms)));
    open
}

/// Returns the namesakes that the account has not dismissed, newest first. Each pair has an
/// authorization of the namesake that has not ended, and one of the withheld operator.
pub fn open_namesakes(
    view: &View<'_>,
    watch: &Watch,
    namesakes: &[Namesake],
) -> Vec<[StandingAuthorization; 2]> {
    let authorizations = |operator: &Hash| {
        let mut all = view.register.operator_authorizations_at(operator, view.now);
        all.sort_by_key(|it| it.standing != Standing::Valid);
        all.into_iter().filter(|it| it.authorization.member != view.party)
    };
    let notice = |Namesake { operator, withheld, decided_ms }: &Namesake| {
        let dismissed_ms = watch.withholdings.get(&namesake_key(operator));
        let current = authorizations(operator).find(|it| {
            matches!(it.standing, Standing::Valid | Standing::Suspended | Standing::NotYetValid)
        });
        Some([
            current.filter(|_| dismissed_ms < Some(decided_ms))?,
            authorizations(withheld).next()?,
        ])
    };
    let mut open = Vec::from_iter(namesakes.iter().filter_map(notice));
    open.sort_by_key(|[it, _]| Reverse(it.authorization.recorded_ms));
    open
}

/// Returns a notice for each partner that recently suspended or left one of this member's
/// agreements, newest first.
pub fn open_agreements(
    signed_agreements: &[Agreement],
    view: &View<'_>,
    watch: &Watch,
) -> Vec<AgreementNotice> {
    let notice = |shared_agreement: &Agreement, partner: &Party| {
        let left = partner.left_ms.map(|it| ("left", it));
        let (change, changed_ms) = left.or(partner.suspended_ms.map(|it| ("suspended", it)))?;
        let began_ms = |successor: &Agreement| {
            Some(
                successor
                    .party(&partner.member)?
                    .signed_ms?
                    .max(successor.terms.valid_from.start_ms()),
            )
        };
        let successors = signed_agreements
            .iter()
            .filter(|it| it.terms.replaces.as_ref() == Some(&shared_agreement.id));
        let end_times_ms = [
            shared_agreement.party(view.party)?.left_ms,
            shared_agreement.terms.valid_until.map(|it| it.end_ms()),
        ];
        // The partner's change needs no notice if the agreement had already ended: this member had
        // left it, it had expired, or a successor had replaced it.
        let had_ended = end_times_ms
            .into_iter()
            .chain(successors.map(began_ms))
            .flatten()
            .any(|it| it <= changed_ms);
        // `watch.findings` also stores the dismissals of notices about agreements.
        let is_open = changed_ms + NOTIFICATION_PERIOD_MS >= view.now.recorded_ms
            && watch
                .findings
                .get(&agreement_key(&shared_agreement.id, &partner.member))
                .is_none_or(|it| *it < changed_ms);
        (is_open && !had_ended && partner.signed_ms.is_some()).then(|| AgreementNotice {
            agreement: shared_agreement.id.clone(),
            partner: partner.member.clone(),
            change: change.into(),
            changed_ms,
        })
    };
    let mut open = Vec::new();
    for agreement in signed_agreements {
        let partners = agreement.parties.iter().filter(|it| it.member != view.party);
        open.extend(partners.filter_map(|it| notice(agreement, it)));
    }
    open.sort_by_key(|it| Reverse(it.changed_ms));
    open
}
