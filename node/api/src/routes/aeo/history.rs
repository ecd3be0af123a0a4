//! The history of an authorization: each change, with its author and its time.

use std::sync::Arc;

use axum::{Json, extract::State};
use precinto_ports::NodePort;
use precinto_protocol::{
    aeo::{
        Transition,
        query::{HistoryQuery, NumberQuery},
    },
    cbor,
    hash::Hash,
    state::RecordLogEntry,
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use super::queries::{find_by_number, read_operator, unknown_authorization};
use crate::{
    access::read_audit::ReadAudit,
    answers::aeo::TransitionAnswer,
    error::ApiError,
    http::extract::{ApiPath, ApiQuery},
    model::{AsOf, ConsistencyParam},
    routes::common::{calls::query_aeo, times},
};

/// Selects one of an operator's authorizations, and a page of its history.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct OperatorHistoryParams {
    /// Id of the member that granted the authorization.
    member: String,
    /// Authorization number.
    number: String,
    /// Index of the first history entry to return. Default: 0.
    #[serde(default)]
    from: u64,
    /// Recorded time: only entries that the ledger had recorded by this time are returned. Format:
    /// a date (its last millisecond in UTC), an RFC 3339 time or Unix time in milliseconds.
    /// Default: all entries.
    known: Option<String>,
    /// Read consistency: `local` (default) or `linearizable`.
    #[serde(default)]
    #[param(inline)]
    consistency: ConsistencyParam,
}

/// Selects a page of an authorization's history.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct NumberHistoryParams {
    /// Index of the first history entry to return. Default: 0.
    #[serde(default)]
    from: u64,
    /// Recorded time: only entries that the ledger had recorded by this time are returned. Format:
    /// a date (its last millisecond in UTC), an RFC 3339 time or Unix time in milliseconds.
    /// Default: all entries.
    known: Option<String>,
    /// Read consistency: `local` (default) or `linearizable`.
    #[serde(default)]
    #[param(inline)]
    consistency: ConsistencyParam,
}

/// A page of the history of an authorization.
#[derive(Serialize, ToSchema)]
pub(crate) struct HistoryAnswer {
    /// Up to one page of entries, oldest first.
    entries: Vec<HistoryEntry>,
    /// Value of `from` for the next page. If this page is empty, there are no further entries yet.
    next: u64,
    #[serde(flatten)]
    as_of: AsOf,
}

/// A history entry: a change, the member that asserted the change, and the recorded time.
#[derive(Serialize, ToSchema)]
pub(crate) struct HistoryEntry {
    /// Index of the entry in the authorization's history, starting at 0.
    index: u64,
    /// Ledger time at which the entry was recorded, Unix time in milliseconds.
    recorded_ms: u64,
    /// Height of the block that recorded the entry.
    recorded_height: u64,
    /// Id of the member that asserted the change.
    member: String,
    /// Id of the transaction that recorded the entry.
    transaction: String,
    #[serde(flatten)]
    transition: TransitionAnswer,
}

impl HistoryEntry {
    fn read(index: u64, entry: RecordLogEntry) -> Result<HistoryEntry, ApiError> {
        let transition: Transition = cbor::decode(&entry.payload)
            .map_err(|error| ApiError::undecodable("a transition", error))?;
        Ok(HistoryEntry {
            index,
            recorded_ms: entry.time_ms,
            recorded_height: entry.height,
            member: entry.member,
            transaction: entry.transaction.to_hex(),
            transition: transition.into(),
        })
    }
}

/// Returns the history of an operator's authorization.
///
/// Specify the identifier under which the authorization was granted. If you have only an alias, use
/// `/v1/aeo/numbers/{member}/{number}/history`.
#[utoipa::path(
    get, path = "/v1/aeo/operators/{scheme}/{identifier}/history", operation_id = "operator_history", tag = "aeo",
    params(
        ("scheme" = String, Path, description = "Identifier scheme"),
        ("identifier" = String, Path, description = "The identifier, percent-encoded; separators are ignored"),
        OperatorHistoryParams,
    ),
    responses((status = 200, description = "The history of the authorization", body = HistoryAnswer)),
)]
pub(crate) async fn of_operator(
    State(node): State<Arc<dyn NodePort>>,
    audit: ReadAudit,
    ApiPath((scheme, identifier)): ApiPath<(String, String)>,
    ApiQuery(params): ApiQuery<OperatorHistoryParams>,
) -> Result<Json<HistoryAnswer>, ApiError> {
    let operator = read_operator(&*node, &scheme, &identifier)?.tag;
    let OperatorHistoryParams { member, number, from, known, consistency } = params;
    let page_params = NumberHistoryParams { from, known, consistency };
    let answer = read_history_page(&*node, operator, (member, number), page_params).await?;
    answer.audit_and_respond(audit, &operator)
}

/// Returns the history of an authorization, by authorization number.
///
/// For a proof of the history, use `/v1/aeo/numbers/{member}/{number}/proof`.
#[utoipa::path(
    get, path = "/v1/aeo/numbers/{member}/{number}/history", operation_id = "authorization_history", tag = "aeo",
    params(
        ("member" = String, Path, description = "Id of the member that granted the authorization"),
        ("number" = String, Path, description = "Authorization number"),
        NumberHistoryParams,
    ),
    responses((status = 200, description = "The history of the authorization", body = HistoryAnswer)),
)]
pub(crate) async fn of_number(
    State(node): State<Arc<dyn NodePort>>,
    audit: ReadAudit,
    ApiPath((member, number)): ApiPath<(String, String)>,
    ApiQuery(params): ApiQuery<NumberHistoryParams>,
) -> Result<Json<HistoryAnswer>, ApiError> {
    let query = NumberQuery { member, number, as_of: None };
    let (with_status, _) = find_by_number(&*node, query.clone(), params.consistency).await?;
    let operator = with_status.authorization.operator;
    let answer = read_history_page(&*node, operator, (query.member, query.number), params).await?;
    answer.audit_and_respond(audit, &operator)
}

async fn read_history_page(
    node: &dyn NodePort,
    operator: Hash,
    (member, number): (String, String),
    page_params: NumberHistoryParams,
) -> Result<HistoryAnswer, ApiError> {
    let known_ms = times::parse_known_ms(page_params.known.as_deref())?;
    let number = precinto_protocol::aeo::normalize_number(&number).unwrap_or(number);
    let query = HistoryQuery { operator, member, number, from: page_params.from };
    let (log_entries, as_of): (Vec<RecordLogEntry>, _) =
        query_aeo(node, "history", &query, page_params.consistency).await?;
    let known_entries = log_entries.into_iter().take_while(|entry| entry.time_ms <= known_ms);
    let entries = (page_params.from..=u64::MAX)
        .zip(known_entries)
        .map(|(index, entry)| HistoryEntry::read(index, entry));
    let entries = entries.collect::<Result<Vec<_>, _>>()?;
    if entries.is_empty() && page_params.from == 0 {
        return Err(unknown_authorization(&query.member, &query.number, as_of));
    }
    let next = page_params.from.saturating_add(entries.len() as u64);
    Ok(HistoryAnswer { entries, next, as_of })
}

impl HistoryAnswer {
    /// Records the read in the audit trail, and returns the response.
    fn audit_and_respond(
        self,
        audit: ReadAudit,
        operator: &Hash,
    ) -> Result<Json<HistoryAnswer>, ApiError> {
        let audit_params = json!({ "operator": operator.to_hex(), "history": true });
        audit.record(audit_params, self.as_of.height, self.entries.len())?;
        Ok(Json(self))
    }
}
