//! Lists an account's notifications: changes of status and eligibility, partners' control results,
//! and changes of agreements. Each stays listed until the account dismisses it.

use std::collections::BTreeSet;

use axum::{Json, extract::State};
use precinto_member::{
    as_of::{AsKnownExt, AsOfExt},
    check::RegisterReader,
    notices::{
        change_groups::{GroupId, take_groups},
        open::{
            open_agreements, open_arrangements, open_changes, open_extensions, open_losses,
            open_namesakes, open_withholdings,
        },
        results::{OpenResults, open_results, record_shown_findings},
    },
    withholdings::extender::NameRequirement,
};
use precinto_protocol::{
    aeo::{
        DAY_MS, Standing, StandingAuthorization,
        verdict::{Inquiry, Verdict},
    },
    identity::Role,
};
use precinto_records::RecordType;
use precinto_register::{
    ArrangementChange, Cause, Change, Holder, NamedAuthorization, PastLoss, RegisterState, View,
};
use precinto_wire::{
    changes::{
        ArrangementNotice, ChangesAnswer, PastLossAnswer, ScheduledStatus, StatusChange,
        TypeAndRole,
    },
    findings::FindingNotice,
    withholdings::NamesakeNotice,
};
use serde::Deserialize;
use serde_json::json;
use utoipa::IntoParams;

use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    answers::{
        results::{finding_answer, named_holder, result_notice},
        rows::RowBuilder,
        withholdings::WithholdingHistory,
    },
    error::ApiError,
    http::{
        extract::ApiQuery,
        incomplete::note_findings,
        limits::{DEFAULT_PAGE, MAX_BATCH},
    },
    model::AsOf,
    state::AppState,
};

/// An account's first request covers this many milliseconds into the past.
const INITIAL_PERIOD_MS: u64 = 30 * DAY_MS;

/// The changes to return.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ChangesParams {
    /// Maximum length of each list (changes, withholdings, results and findings): up to 1000,
    /// default 50. With 0, the response has only the counts, and the node reads no names.
    limit: Option<u32>,
    /// Return ten or more changes of one issuer, each within 30 seconds of the next, as one entry
    /// of `groups`. The changes of watched operators stay in `changes`.
    grouped: Option<bool>,
    /// List only the changes of the group with this id, and no withholdings, results or findings.
    group: Option<String>,
}

/// Lists the changes of status and eligibility, and partners' results, that the caller has not
/// dismissed.
///
/// The list covers the authorizations of all partners, and those of the caller's member that the
/// caller watches. A change is listed once it takes effect. A scheduled loss of status is also
/// listed in advance, as soon as it is recorded. The start or the end of an arrangement is a single
/// notice, but the end also appears as a change of each watched operator. An account's first
/// request covers the last 30 days. The names and the findings in the response are reported to
/// their owners as reads.
#[utoipa::path(
    get, path = "/v1/aeo/changes", operation_id = "list_status_changes", tag = "aeo", params(ChangesParams),
    responses((status = 200, description = "The changes", body = ChangesAnswer)),
)]
pub(crate) async fn list(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiQuery(params): ApiQuery<ChangesParams>,
) -> Result<Json<ChangesAnswer>, ApiError> {
    let limit = params.limit.unwrap_or(DEFAULT_PAGE) as usize;
    if limit > MAX_BATCH {
        return Err(ApiError::parameter("limit", format!("must be between 0 and {MAX_BATCH}")));
    }
    let unknown_group = || ApiError::parameter("group", "must be the id of an entry of groups");
    let group = params.group.as_deref().map(|it| GroupId::parse(it).ok_or_else(unknown_group));
    let group = group.transpose()?;
    let other_limit = if group.is_some() { 0 } else { limit };
    let results = open_results(
        &state.member,
        &caller,
        &state.member.watch_lists.read(caller.name()),
        other_limit,
    )
    .await;
    let total_results = results.as_ref().map(|it| it.newest_versions.len());
    let results_digest = results.as_ref().map(OpenResults::digest);
    let total_findings = results.as_ref().map(|it| it.authorization_findings.len());
    let OpenResults {
        detailed: results,
        authorization_findings: findings,
        own_findings,
        incomplete_owners,
        ..
    } = results.unwrap_or_default();
    let total_own_findings = own_findings.len();
    let signed_agreements = state.search.agreements().await?;
    let name_requirement =
        if limit == 0 { NameRequirement::Unneeded } else { NameRequirement::Preferred };
    let reader = RegisterReader::new(&state.member, &caller, name_requirement).await?;
    let RegisterState { height, time_ms } = reader.register.state();
    let member = state.node.member();
    let watch = state.member.watch_lists.change(caller.name(), |watch| {
        watch.seen_ms.get_or_insert(time_ms.saturating_sub(INITIAL_PERIOD_MS));
        Ok::<_, ApiError>(())
    })?;
    let watched_operators = watch.tags();
    let is_watched =
        |it: &StandingAuthorization| watched_operators.contains(&it.authorization.operator);
    let register = &**reader.register;
    let now = reader.as_of(None).times();
    let view = View { register, removals: &reader.removals, party: &member, now };
    // Copy the open notices out of the register. A notice is open until the account dismisses it.
    let mut undismissed = open_changes(&view, &watch);
    let mut groups = Vec::new();
    if let Some(group) = &group {
        undismissed.retain(|it| group.covers(it) && !is_watched(it.authorization));
    } else if params.grouped == Some(true) {
        groups = take_groups(
            &mut undismissed,
            |it| is_watched(it.authorization),
            |it| register.backdated_ms(it).is_some() || !open_losses(&view, &watch, it).is_empty(),
        );
    }
    let next_status_change_ms = register.next_status_change_ms();
    let arrangements =
        open_arrangements(&view, &watch).into_iter().map(arrangement_notice).collect();
    let agreements = open_agreements(&signed_agreements, &view, &watch);
    let total = undismissed.len();
    let watched_count = undismissed.iter().filter(|it| is_watched(it.authorization)).count();
    let verdict_on = |candidate: &StandingAuthorization| {
        Inquiry::new(member.clone(), now).verdict(
            std::slice::from_ref(candidate),
            register.mras(),
            view.removals,
        )
    };
    let overview = &reader.extended.overview;
    let withholding_logs = open_withholdings(&view, &watch);
    let withholdings = Vec::from_iter(
        withholding_logs
            .iter()
            .take(other_limit)
            .map(|it| WithholdingHistory::from_log(it, register, (&member, overview), now)),
    );
    let total_withholdings = withholding_logs.len();
    let is_supervisor = caller.require(Role::Supervisor).is_ok();
    // An extension applies one of this member's withholdings to a linked operator.
    let is_announced = |operator| {
        let extensions = overview.extensions_to(&operator);
        let is_announced = |it: &_| state.member.announced.contains(operator, it);
        // An ended extension has had its notice, unless nothing else covers the operator.
        let is_in_force = extensions.iter().any(|it| it.until_ms.is_none());
        extensions.iter().filter(|it| it.until_ms.is_none() == is_in_force).all(is_announced)
    };
    let (extension_logs, mut namesakes) = match is_supervisor {
        true => (
            open_extensions(&view, &watch, is_announced),
            open_namesakes(&view, &watch, &reader.extended.namesakes),
        ),
        false => Default::default(),
    };
    let total_namesakes = namesakes.len();
    namesakes.truncate(other_limit);
    let extensions = Vec::from_iter(
        extension_logs
            .iter()
            .take(other_limit)
            .map(|it| WithholdingHistory::from_log(it, register, (&member, overview), now)),
    );
    let total_extensions = extension_logs.len();
    let to_open_change = |change| {
        let backdated_ms = register.backdated_ms(&change);
        let losses = open_losses(&view, &watch, &change);
        let Change { authorization, is_loss, changed_ms, cause } = change;
        let operator_authorizations =
            register.resolve_authorizations(authorization.authorization.operator, &member, now);
        let is_valid = |it: &_| view.removals.authorization(it, now).0 == Standing::Valid.name();
        let valid_instead = operator_authorizations
            .into_iter()
            .find(|it| is_loss && cause == Cause::Status && is_valid(it));
        Some(OpenChange {
            verdict: verdict_on(authorization)?,
            valid_instead,
            is_loss,
            cause,
            changed_ms,
            backdated_ms,
            losses,
        })
    };
    let undismissed: Vec<_> =
        undismissed.into_iter().take(limit).filter_map(to_open_change).collect();
    let with_verdict = |holder: Holder| {
        Some((
            verdict_on(&register.authorization(
                &holder.authorization.member,
                &holder.authorization.number,
                now,
            )?)?,
            holder,
        ))
    };
    let with_verdicts = |authorizations: Vec<NamedAuthorization>| {
        Vec::from_iter(authorizations.into_iter().map(Holder::from).filter_map(with_verdict))
    };
    let [findings, own_findings] = [findings, own_findings].map(|list| {
        Vec::from_iter(
            list.into_iter()
                .take(other_limit)
                .map(|(finding, authorizations)| (finding, with_verdicts(authorizations))),
        )
    });
    let holders = results
        .iter()
        .map(|result| result.holders.iter().cloned().filter_map(with_verdict).collect());
    let holders: Vec<Vec<_>> = holders.collect();

    // Release the register (`reader.finish`). Then record the reads in the audit trail, and in the
    // access reports for the records' owners.
    let lacks_names = reader.names.is_none() && caller.may_read(RecordType::Aeo);
    let indexing = limit > 0 && (lacks_names || total_findings.is_none());
    let shown_authorizations = undismissed
        .iter()
        .flat_map(|it| it.valid_instead.iter().chain([&it.verdict.authorization]));
    let shown_authorizations = shown_authorizations.chain(
        withholdings.iter().chain(&extensions).flat_map(WithholdingHistory::shown_authorizations),
    );
    let shown_authorizations = shown_authorizations.chain(namesakes.iter().flatten());
    let all_holders =
        findings.iter().chain(&own_findings).map(|(_, holders)| holders).chain(&holders).flatten();
    let (names, removals) = reader
        .finish(shown_authorizations.chain(all_holders.map(|(verdict, _)| &verdict.authorization)));
    let mut read_versions = Vec::from_iter(results.iter().flat_map(|it| it.readable_versions()));
    let documents = if read_versions.is_empty() {
        Vec::new()
    } else {
        state.search.alert_documents(read_versions.clone()).await?
    };
    read_versions.extend(findings.iter().chain(&own_findings).map(|(finding, _)| finding.clone()));
    let finding_ids = BTreeSet::from_iter(read_versions.iter().map(|it| it.key.1.to_string()));
    audit.record(
        names.extend_audit_params(json!({ "findings": finding_ids })),
        height,
        undismissed.len()
            + withholdings.len()
            + extensions.len()
            + namesakes.len()
            + finding_ids.len(),
    )?;
    record_shown_findings(&state.member, &caller, read_versions).await?;
    let can_list_findings = total_findings.is_some() && limit > 0;
    let finding_gaps = state
        .member
        .findings
        .omitted_owners(can_list_findings, incomplete_owners, Vec::new())
        .await?;
    let rows = RowBuilder {
        names: names.report_reads_or_clear(&state.member, &caller).await,
        removals,
        as_of: now,
    };
    // Convert the notices to the types of the response.
    let changes =
        undismissed.into_iter().map(|change| {
            let OpenChange {
                verdict,
                valid_instead,
                is_loss,
                cause,
                changed_ms,
                backdated_ms,
                losses,
            } = change;
            let watched = is_watched(&verdict.authorization);
            let (authorization, decision) = rows.verdict(verdict);
            let cause_name = cause.name();
            let CauseDetails { benefits, reason, scheduled } = cause_details(cause);
            let valid_instead = valid_instead.map(|it| rows.authorization(it));
            StatusChange {
                authorization,
                lost: is_loss,
                cause: cause_name.into(),
                benefits,
                reason,
                scheduled,
                decision,
                changed_ms,
                backdated_ms,
                past_losses: losses.into_iter().map(past_loss_answer).collect(),
                watched,
                valid_instead,
            }
        });
    let holder_answer = |(verdict, holder): (Verdict, Holder)| {
        let watched = is_watched(&verdict.authorization);
        named_holder(&rows, verdict, holder, watched)
    };
    let mut documents = documents.into_iter();
    let results = results.iter().zip(holders);
    let results = results.map(|(result, holders)| {
        result_notice(result, holders.into_iter().map(holder_answer).collect(), &mut documents)
    });
    let [findings, own_findings] = [findings, own_findings].map(|list| {
        let notices = list.into_iter().map(|(finding, holders)| FindingNotice {
            result: finding_answer(&finding),
            operators: holders.into_iter().map(holder_answer).collect(),
        });
        Vec::from_iter(notices)
    });
    Ok(Json(ChangesAnswer {
        changes: changes.collect(),
        total,
        watched: watched_count,
        groups,
        arrangements,
        withholdings: withholdings.iter().map(|it| it.row(&rows)).collect(),
        total_withholdings,
        extensions: extensions.iter().map(|it| it.row(&rows)).collect(),
        total_extensions,
        namesakes: namesakes
            .iter()
            .map(|pair| pair.each_ref().map(|it| rows.withheld_authorization(it)))
            .map(|[authorization, withheld]| NamesakeNotice { authorization, withheld })
            .collect(),
        total_namesakes,
        agreements,
        results: results.collect(),
        total_results,
        results_digest,
        own_findings,
        total_own_findings,
        findings,
        total_findings,
        finding_gaps: note_findings(finding_gaps),
        indexing,
        loading: state.loading_progress(indexing),
        changes_ms: next_status_change_ms,
        as_of: AsOf::new(&*state.node, height, time_ms),
    }))
}

/// The data for a [`StatusChange`], copied out of the register so that the register can be
/// released.
struct OpenChange {
    verdict: Verdict,
    /// If the authorization has lost its status: another authorization of the same operator that is
    /// valid.
    valid_instead: Option<StandingAuthorization>,
    is_loss: bool,
    cause: Cause,
    changed_ms: u64,
    backdated_ms: Option<u64>,
    losses: Vec<PastLoss>,
}

/// The fields of a [`StatusChange`] that depend on its cause.
#[derive(Default)]
struct CauseDetails {
    benefits: Vec<TypeAndRole>,
    reason: Option<String>,
    scheduled: Option<ScheduledStatus>,
}

fn cause_details(cause: Cause) -> CauseDetails {
    match cause {
        Cause::Status | Cause::Backdated => CauseDetails::default(),
        Cause::Eligibility(benefits, reason) => {
            let benefits = benefits.iter().map(|(aeo_type, role)| TypeAndRole {
                aeo_type: aeo_type.name().into(),
                role: role.name().into(),
            });
            CauseDetails {
                benefits: benefits.collect(),
                reason: reason.map(str::to_owned),
                scheduled: None,
            }
        }
        Cause::Scheduled(standing, effective_ms) => CauseDetails {
            scheduled: Some(ScheduledStatus { standing: standing.name().into(), effective_ms }),
            ..CauseDetails::default()
        },
    }
}

fn past_loss_answer(loss: PastLoss) -> PastLossAnswer {
    let cause = if loss.stays_valid { "eligibility" } else { "status" };
    PastLossAnswer {
        cause: cause.into(),
        from_ms: loss.period_ms.start,
        until_ms: loss.period_ms.end,
    }
}

fn arrangement_notice(change: ArrangementChange) -> ArrangementNotice {
    let ArrangementChange { mra, partner, has_ended, changed_ms, authorization_count } = change;
    ArrangementNotice {
        mra,
        partner,
        lost: has_ended,
        changed_ms,
        authorizations: authorization_count,
    }
}
