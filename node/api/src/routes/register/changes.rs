//! Announcements of what authorizations lost or gained, of partners' results and of agreements,
//! until the caller dismisses them.

use std::collections::BTreeSet;

use axum::{Json, extract::State};
use precinto_protocol::{
    aeo::{
        DAY_MS, Standing, StandingAuthorization,
        verdict::{Inquiry, Verdict},
    },
    identity::Role,
};
use precinto_register::{ArrangementChange, Cause, Change, Holder, Named, PastLoss, View};
use precinto_wire::withholdings::WithholdingRow;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use super::{
    Reader,
    notices::{
        AgreementNotice, open_agreements, open_arrangements, open_changes, open_extensions,
        open_losses, open_withholdings,
    },
    results::{NamedHolder, OpenResults, ResultNotice, open_results, show},
    rows::{AuthorizationRow, DecisionAnswer, Rows},
    watch,
    withheld::Case,
};
use crate::{
    access::{auth::Caller, reading::Reading},
    error::ApiError,
    extender::Naming,
    feed::findings::{FindingAnswer, Unpermitted},
    http::{
        extract::ApiQuery,
        limits::{DEFAULT_PAGE, MAX_BATCH},
    },
    model::AsOf,
    ports::loading::{LoadProgress, progress},
    state::AppState,
};

/// How far back an account's first look goes.
const FIRST_LOOK_MS: u64 = 30 * DAY_MS;

/// The changes to return.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ChangesParams {
    /// Maximum number of changes, of withholdings, of results and of findings: up to 1000,
    /// default 50. With 0, the response has only the counts, and reads no name.
    limit: Option<u32>,
}

/// The changes that the caller has not dismissed.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(crate) struct ChangesAnswer {
    /// The changes: losses first, then those of watched operators, then the newest.
    changes: Vec<StatusChange>,
    /// Number of changes, including those beyond `limit`.
    total: usize,
    /// Number of these changes that concern watched operators.
    watched: usize,
    /// The arrangements that began or ended with a partner: ends first.
    #[schema(required = false)]
    arrangements: Vec<ArrangementNotice>,
    /// Partners' withholdings of the benefits of own AEOs, then the liftings of the last 90 days.
    #[schema(required = false)]
    withholdings: Vec<WithholdingRow>,
    /// Number of those, including the ones beyond `limit`.
    #[schema(required = false)]
    total_withholdings: usize,
    /// For a supervisor: the operators to which the node has extended one of the member's
    /// withholdings, the newest first. Dismiss an entry by naming it in `withholdings`.
    #[schema(required = false)]
    extensions: Vec<WithholdingRow>,
    /// Number of those, including the ones beyond `limit`.
    #[schema(required = false)]
    total_extensions: usize,
    /// Partners' suspensions of the member's sharing agreements and departures from them, of the
    /// last 90 days.
    #[schema(required = false)]
    agreements: Vec<AgreementNotice>,
    /// Partners' results of the last 90 days that are serious, answer an own result, or name an own
    /// AEO or a watched firm, and the corrections and withdrawals of such results. Those with
    /// `concerns` come first, then corrections and withdrawals.
    #[schema(required = false)]
    results: Vec<ResultNotice>,
    /// Number of results, including those beyond `limit`; absent while the node cannot list them.
    total_results: Option<usize>,
    /// A value that changes whenever the whole list of results does. With `limit=0`, it shows news
    /// without a read.
    results_digest: Option<String>,
    /// For a supervisor: the member's own serious findings of the last 90 days whose exporter or
    /// importer is an eligible partner operator, the newest first. A withholding or its lifting
    /// removes an operator. Dismiss an entry by naming it in `findings`.
    #[schema(required = false)]
    own_findings: Vec<FindingNotice>,
    /// Number of those, including the ones beyond `limit`.
    #[schema(required = false)]
    total_own_findings: usize,
    /// The part of `results` that holds now and names an own AEO or a watched authorization:
    /// serious ones first, then the newest. This list does not say when a finding ends, so use
    /// `results` instead.
    #[schema(required = false)]
    findings: Vec<FindingNotice>,
    /// Number of findings, including those beyond `limit`; absent while the node cannot list them.
    total_findings: Option<usize>,
    #[serde(flatten)]
    unpermitted: Unpermitted,
    /// Whether names or findings are missing because the node is still indexing them.
    indexing: bool,
    /// The progress of the indexes that the node is loading, while `indexing` is true.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    loading: Vec<LoadProgress>,
    /// The next time at which any authorization changes without a transaction, Unix time in
    /// milliseconds.
    changes_ms: Option<u64>,
    #[serde(flatten)]
    as_of: AsOf,
}

/// A loss or a gain of an authorization.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
struct StatusChange {
    /// The authorization with its present status.
    authorization: AuthorizationRow,
    /// `true` for a loss, `false` for a gain.
    lost: bool,
    /// `status`: the validity was lost or regained. `eligibility`: `benefits` were lost or gained,
    /// while the authorization stayed valid. `scheduled`: the validity will be lost, as `scheduled`
    /// says. `backdated`: the status stayed, but `past_losses` lists past periods that lost
    /// something.
    #[schema(example = "status", required = false)]
    cause: &'static str,
    /// The benefits that were lost or gained.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    benefits: Vec<TypeAndRole>,
    /// With a loss of `benefits` that left none: the reason code of `/v1/aeo/benefit` at
    /// `changed_ms`.
    #[schema(example = "no-consent")]
    reason: Option<&'static str>,
    /// The status to come.
    scheduled: Option<ScheduledStatus>,
    /// The present eligibility at this node's member, with its reason.
    #[schema(required = false)]
    decision: DecisionAnswer,
    /// Time of the change, Unix time in milliseconds. A backdated change counts from its recording.
    changed_ms: u64,
    /// For a backdated loss of validity: its effective time, Unix time in milliseconds. Checks
    /// between this time and `changed_ms` still found the authorization valid, so review those
    /// consignments.
    backdated_ms: Option<u64>,
    /// Further past periods that lost their validity or benefits, and that the caller has not
    /// dismissed: oldest first. Earlier checks granted more for them, so review those consignments.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    past_losses: Vec<PastLossAnswer>,
    /// Whether the operator is on the caller's watch list.
    watched: bool,
    /// After a loss: another authorization of the operator that is valid now, such as a renewal.
    valid_instead: Option<AuthorizationRow>,
}

/// A past period for which a check now grants less than it once did.
#[derive(Serialize, ToSchema)]
struct PastLossAnswer {
    /// `status`: the authorization is no longer valid in the period. `eligibility`: it is valid,
    /// but lost benefits.
    cause: &'static str,
    /// Start of the period, Unix time in milliseconds.
    from_ms: u64,
    /// First time after the period, Unix time in milliseconds.
    until_ms: u64,
}

/// A type and a role for which benefits can be due.
#[derive(Serialize, ToSchema)]
struct TypeAndRole {
    /// AEO type.
    #[serde(rename = "type")]
    aeo_type: &'static str,
    /// Supply chain role.
    role: &'static str,
}

/// A status that is recorded and not yet in effect.
#[derive(Serialize, ToSchema)]
struct ScheduledStatus {
    /// The status, such as `suspended`.
    standing: &'static str,
    /// Time at which it takes effect, Unix time in milliseconds.
    effective_ms: u64,
}

/// The start or the end of an arrangement with one partner.
#[derive(Serialize, ToSchema)]
struct ArrangementNotice {
    /// Id of the arrangement.
    mra: String,
    /// Id of the partner.
    partner: String,
    /// `true` if the arrangement ended.
    lost: bool,
    /// Time of the change, Unix time in milliseconds.
    changed_ms: u64,
    /// Number of the partner's valid authorizations that the arrangement covers or covered.
    authorizations: usize,
}

/// A partner's result with an irregularity that names an own AEO or a watched operator.
#[derive(Serialize, ToSchema)]
struct FindingNotice {
    #[serde(flatten)]
    result: FindingAnswer,
    /// The authorizations whose holders the result names.
    operators: Vec<NamedHolder>,
}

/// Lists the changes of status and eligibility, and partners' results, that the caller has not
/// dismissed.
///
/// The list has the authorizations of all partners, and the member's own ones that the caller
/// watches. Each change counts from the time at which it takes effect, and a scheduled loss also
/// from its recording. The start or the end of an arrangement is one notice, and its end also a
/// change of each watched operator. An account's first request goes back 30 days. The names and the
/// findings in the response are reported to their owners as reads.
#[utoipa::path(
    get, path = "/v1/aeo/changes", operation_id = "list_status_changes", tag = "aeo", params(ChangesParams),
    responses((status = 200, description = "The changes", body = ChangesAnswer)),
)]
pub(crate) async fn list(
    State(state): State<AppState>,
    caller: Caller,
    reading: Reading,
    ApiQuery(params): ApiQuery<ChangesParams>,
) -> Result<Json<ChangesAnswer>, ApiError> {
    let limit = params.limit.unwrap_or(DEFAULT_PAGE) as usize;
    if limit > MAX_BATCH {
        return Err(ApiError::parameter("limit", format!("must be between 0 and {MAX_BATCH}")));
    }
    let results = open_results(&state, &caller, &state.watching.read(caller.name())?, limit).await;
    let total_results = results.as_ref().map(|it| it.all.len());
    let results_digest = results.as_ref().map(OpenResults::digest);
    let total_findings = results.as_ref().map(|it| it.on_authorizations.len());
    let OpenResults { first: results, on_authorizations: findings, own: own_findings, .. } =
        results.unwrap_or_default();
    let total_own_findings = own_findings.len();
    let signed = state.search.agreements().await?;
    let naming = if limit == 0 { Naming::Unneeded } else { Naming::Preferred };
    let reader = Reader::new(&state, &caller, naming).await?;
    let (height, time_ms) = reader.register.state();
    let own = state.node.member();
    let watch = state.watching.change(caller.name(), |watch| {
        watch.seen_ms.get_or_insert(time_ms.saturating_sub(FIRST_LOOK_MS));
        Ok(())
    })?;
    let operators = watch::operators(&watch);
    let is_watched = |it: &StandingAuthorization| operators.contains(&it.authorization.operator);
    let register = &**reader.register;
    let now = reader.as_of(None).times();
    let view = View { register, removals: &reader.removals, party: &own, now };
    let open = open_changes(&view, &watch);
    let changes_ms = register.next_turn_ms();
    let arrangements = open_arrangements(&view, &watch).into_iter().map(Into::into).collect();
    let agreements = open_agreements(&signed, &view, &watch);
    let total = open.len();
    let watched = open.iter().filter(|it| is_watched(it.authorization)).count();
    let verdict = |of: &StandingAuthorization| {
        Inquiry::new(own.clone(), now).verdict(
            std::slice::from_ref(of),
            register.mras(),
            view.removals,
        )
    };
    let logs = open_withholdings(&view, &watch);
    let cases = Vec::from_iter(logs.iter().take(limit).map(|it| Case::of(it, register, now)));
    let total_withholdings = logs.len();
    let is_supervisor = caller.require(Role::Supervisor).is_ok();
    let logs = if is_supervisor { open_extensions(&view, &watch) } else { Vec::new() };
    let extensions = Vec::from_iter(logs.iter().take(limit).map(|it| Case::of(it, register, now)));
    let total_extensions = logs.len();
    let decide = |change| {
        let past = (register.backdated_ms(&change), open_losses(&view, &watch, &change));
        let Change { authorization, lost, changed_ms, cause } = change;
        let all = register.reach(authorization.authorization.operator, &own, now);
        let is_valid = |it: &_| view.removals.authorization(it, now).0 == Standing::Valid.name();
        let instead = all.into_iter().find(|it| lost && cause == Cause::Status && is_valid(it));
        Some((verdict(authorization)?, instead, lost, (changed_ms, past), cause))
    };
    let open: Vec<_> = open.into_iter().take(limit).filter_map(decide).collect();
    let standing = |it: Holder| {
        Some((verdict(&register.authorization(&it.named.member, &it.named.number, now)?)?, it))
    };
    let named =
        |all: Vec<Named>| Vec::from_iter(all.into_iter().map(Holder::from).filter_map(standing));
    let [findings, own_findings] = [findings, own_findings]
        .map(|all| Vec::from_iter(all.into_iter().take(limit).map(|it| (it.0, named(it.1)))));
    let holders =
        results.iter().map(|it| it.holders.iter().cloned().filter_map(standing).collect());
    let holders: Vec<Vec<_>> = holders.collect();

    let lacks_names = reader.names.is_none() && super::reads_names(&caller);
    let indexing = limit > 0 && (lacks_names || total_findings.is_none());
    let shown = open.iter().flat_map(|it| it.1.iter().chain([&it.0.authorization]));
    let shown = shown.chain(cases.iter().chain(&extensions).flat_map(Case::shown));
    let named = findings.iter().chain(&own_findings).map(|it| &it.1).chain(&holders).flatten();
    let (names, removals) = reader.finish(shown.chain(named.map(|it| &it.0.authorization)));
    let mut read = Vec::from_iter(results.iter().flat_map(|it| it.read()));
    let documents = if read.is_empty() {
        Vec::new()
    } else {
        state.search.alert_documents(read.clone()).await?
    };
    read.extend(findings.iter().chain(&own_findings).map(|it| it.0.clone()));
    let ids = BTreeSet::from_iter(read.iter().map(|it| it.key.1.to_string()));
    reading.record(
        names.audited(json!({ "findings": ids })),
        height,
        open.len() + cases.len() + extensions.len() + ids.len(),
    )?;
    show(&state, &caller, read).await?;
    let has_findings = total_findings.is_some() && limit > 0;
    let unpermitted = state.feed.findings.unpermitted(has_findings).await?;
    let rows = Rows { names: names.reported(&state, &caller).await, removals, as_of: now };
    let changes = open.into_iter().map(|(verdict, instead, lost, (changed_ms, past), cause)| {
        let (backdated_ms, losses) = past;
        let watched = is_watched(&verdict.authorization);
        let (authorization, decision) = rows.verdict(verdict);
        let (cause, benefits, reason, scheduled) = describe(cause);
        let valid_instead = instead.map(|it| rows.authorization(it));
        StatusChange {
            authorization,
            lost,
            cause,
            benefits,
            reason,
            scheduled,
            decision,
            changed_ms,
            backdated_ms,
            past_losses: losses.into_iter().map(Into::into).collect(),
            watched,
            valid_instead,
        }
    });
    let operator = |(verdict, holder): (Verdict, Holder)| {
        let watched = is_watched(&verdict.authorization);
        NamedHolder::new(&rows, verdict, holder, watched)
    };
    let mut documents = documents.into_iter();
    let results = results.iter().zip(holders);
    let results = results.map(|(it, holders)| {
        it.answer(holders.into_iter().map(operator).collect(), &mut documents)
    });
    let [findings, own_findings] = [findings, own_findings].map(|all| {
        let notices = all.into_iter().map(|(finding, named)| FindingNotice {
            result: (&*finding).into(),
            operators: named.into_iter().map(operator).collect(),
        });
        Vec::from_iter(notices)
    });
    Ok(Json(ChangesAnswer {
        changes: changes.collect(),
        total,
        watched,
        arrangements,
        withholdings: cases.iter().map(|it| it.row(&rows)).collect(),
        total_withholdings,
        extensions: extensions.iter().map(|it| it.row(&rows)).collect(),
        total_extensions,
        agreements,
        results: results.collect(),
        total_results,
        results_digest,
        own_findings,
        total_own_findings,
        findings,
        total_findings,
        unpermitted,
        indexing,
        loading: progress(&state, indexing),
        changes_ms,
        as_of: AsOf::new(&*state.node, height, time_ms),
    }))
}

fn describe(
    cause: Cause,
) -> (&'static str, Vec<TypeAndRole>, Option<&'static str>, Option<ScheduledStatus>) {
    let name = cause.name();
    match cause {
        Cause::Status | Cause::Backdated => (name, Vec::new(), None, None),
        Cause::Eligibility(benefits, reason) => {
            let pairs =
                benefits.iter().map(|it| TypeAndRole { aeo_type: it.0.name(), role: it.1.name() });
            (name, pairs.collect(), reason, None)
        }
        Cause::Scheduled(standing, effective_ms) => (
            name,
            Vec::new(),
            None,
            Some(ScheduledStatus { standing: standing.name(), effective_ms }),
        ),
    }
}

impl From<PastLoss> for PastLossAnswer {
    fn from(loss: PastLoss) -> PastLossAnswer {
        let cause = if loss.stays_valid { "eligibility" } else { "status" };
        PastLossAnswer { cause, from_ms: loss.period_ms.start, until_ms: loss.period_ms.end }
    }
}

impl From<ArrangementChange> for ArrangementNotice {
    fn from(change: ArrangementChange) -> ArrangementNotice {
        let ArrangementChange { mra, partner, lost, changed_ms, authorizations } = change;
        ArrangementNotice { mra, partner, lost, changed_ms, authorizations }
    }
}
