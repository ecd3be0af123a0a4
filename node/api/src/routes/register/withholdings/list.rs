//! The list of withholdings, with the authorizations that each concerns.

use std::collections::BTreeSet;

use axum::{Json, extract::State};
use precinto_member::{
    as_of::AsKnownExt,
    check::RegisterReader,
    withholdings::{
        extender::NameRequirement,
        logs::{WithholdingLog, log_key, logs},
    },
};
use precinto_protocol::{aeo::withholding::Withholdings, hash::Hash};
use precinto_wire::withholdings::WithholdingsAnswer;
use serde::Deserialize;
use serde_json::json;
use utoipa::IntoParams;

use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    answers::{rows::RowBuilder, withholdings::WithholdingHistory},
    error::ApiError,
    http::{
        extract::ApiQuery,
        limits::{DEFAULT_PAGE, MAX_BATCH},
    },
    routes::{
        common::fields::{self, FieldError},
        filters::check_member,
    },
    state::AppState,
};

/// The withholdings to list.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct WithholdingsParams {
    /// Only the decisions of this member.
    party: Option<String>,
    /// Only the decisions on the operator with this lookup tag.
    operator: Option<String>,
    /// The lookup tag of an operator. Lists only this member's decisions on the other operators of
    /// the same firm, meaning those that are or were covered by the same withholding as this
    /// operator.
    same_firm: Option<String>,
    /// `true`: also the withholdings that were lifted.
    #[serde(default)]
    lifted: bool,
    /// Pagination cursor: `next` from the previous page. Repeat the other parameters.
    after: Option<String>,
    /// Maximum page size: up to 1000, default 50.
    limit: Option<u32>,
}

/// Returns `operator`, and every operator whose withholding has ever been extended to it.
fn withholding_sources(
    all_withholdings: &Withholdings,
    operator: Hash,
    party: &str,
) -> BTreeSet<Hash> {
    let entries = all_withholdings
        .implied_for(&operator)
        .chain([all_withholdings.log(&operator, party)])
        .flatten();
    entries.filter_map(|it| it.decision.source()).chain([operator]).collect()
}

/// Lists the withholdings of operators' benefits by all members.
///
/// The names in the response are reported to their owners as reads.
#[utoipa::path(
    get, path = "/v1/aeo/withholdings", operation_id = "list_withholdings", tag = "aeo", params(WithholdingsParams),
    responses((status = 200, description = "One page of results", body = WithholdingsAnswer)),
)]
pub(crate) async fn list(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiQuery(params): ApiQuery<WithholdingsParams>,
) -> Result<Json<WithholdingsAnswer>, ApiError> {
    let limit = params.limit.unwrap_or(DEFAULT_PAGE) as usize;
    if !(1..=MAX_BATCH).contains(&limit) {
        return Err(ApiError::parameter("limit", format!("must be between 1 and {MAX_BATCH}")));
    }
    let operator = params.operator.as_deref().map(|it| fields::hash("operator", it));
    let operator = operator.transpose().map_err(FieldError::into_parameter_error)?;
    let same_firm = params.same_firm.as_deref().map(|it| fields::hash("same_firm", it));
    let same_firm = same_firm.transpose().map_err(FieldError::into_parameter_error)?;
    check_member(&*state.node, "party", params.party.as_deref()).await?;
    let reader = RegisterReader::new(&state.member, &caller, NameRequirement::Preferred).await?;
    let member = state.node.member();
    let now = reader.as_of(None).times();
    let all_withholdings = reader.removals.withholdings();
    let mut logs = logs(all_withholdings);
    logs.sort_by_key(|log| log[0].recorded_ms);
    let start = match &params.after {
        None => 0,
        Some(after) => {
            let bad_cursor =
                || ApiError::parameter("after", "must be the `next` value of the previous page");
            logs.iter().position(|log| log_key(&log[0]) == *after).ok_or_else(bad_cursor)? + 1
        }
    };
    let firm_sources = same_firm.map(|tag| withholding_sources(all_withholdings, tag, &member));
    let is_other_operator_of_firm = |operator: Hash, firm: &BTreeSet<Hash>| {
        Some(operator) != same_firm
            && !withholding_sources(all_withholdings, operator, &member).is_disjoint(firm)
    };
    let matches_filters = |log: &&WithholdingLog<'_>| {
        let last_decision = &log[log.len() - 1].decision;
        (last_decision.is_withheld || params.lifted)
            && params.party.as_ref().is_none_or(|it| *it == last_decision.party)
            && operator.is_none_or(|it| it == last_decision.operator)
            && firm_sources.as_ref().is_none_or(|sources| {
                last_decision.party == member
                    && is_other_operator_of_firm(last_decision.operator, sources)
            })
    };
    let total = logs.iter().filter(matches_filters).count();
    let remaining_logs = Vec::from_iter(logs[start..].iter().filter(matches_filters));
    let next = (remaining_logs.len() > limit).then(|| log_key(&remaining_logs[limit - 1][0]));
    let histories = Vec::from_iter(remaining_logs.iter().take(limit).map(|it| {
        WithholdingHistory::from_log(
            it,
            &reader.register,
            (&member, &reader.extended.overview),
            now,
        )
    }));
    let height = reader.register.state().height;
    let (names, removals) =
        reader.finish(histories.iter().flat_map(WithholdingHistory::shown_authorizations));
    let audit_details = json!({ "party": params.party, "operator": params.operator });
    audit.record(names.extend_audit_params(audit_details), height, histories.len())?;
    let rows = RowBuilder {
        names: names.report_reads_or_clear(&state.member, &caller).await,
        removals,
        as_of: now,
    };
    let withholdings = histories.iter().map(|it| it.row(&rows)).collect();
    Ok(Json(WithholdingsAnswer { withholdings, total, next }))
}
