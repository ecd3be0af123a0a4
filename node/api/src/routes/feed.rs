//! The route of the [feed](crate::feed).

use std::time::Duration;

use axum::{Json, extract::State, http::HeaderMap};
use precinto_member::notices::selection::ConcernFilter;
use precinto_records::RecordType;
use serde::Deserialize;
use serde_json::json;
use utoipa::IntoParams;

use super::records::{check_reader, search::parse_parameter};
use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    error::ApiError,
    feed::{FeedPage, Selection},
    http::{
        cut_off::check_age,
        extract::ApiQuery,
        incomplete::note,
        limits::{MAX_BATCH, MAX_WAIT},
    },
    state::AppState,
};

/// The consumer's cursor, and the items that it requests.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct FeedParams {
    /// `next` from the previous page. Omit it for the first page.
    after: Option<String>,
    /// The types of items, separated by commas: `authorization`, `finding`, and record types such
    /// as `control-result`. Default: all that the account may read.
    types: Option<String>,
    /// Add the field `use` to each record that may be used for this purpose, such as
    /// `risk-model-training`.
    purpose: Option<String>,
    /// The findings to send, separated by commas: `own-aeo`, `watched`, `route`, `answer`,
    /// `lookout`, `serious` (every serious finding), or `all`. The first two are the default. The
    /// others select only news. Retractions of serious findings are always sent.
    concerns: Option<String>,
    /// Maximum number of items: up to 1000, which is the default. Only items that have a `key` are
    /// counted.
    limit: Option<u32>,
    /// If there is no item, wait this long for one: up to 30000 milliseconds, default 0.
    wait_ms: Option<u64>,
}

/// Returns the present state of everything that changed after a cursor.
///
/// Store each item by its `key`, or delete the key if the item's kind is `gone`. After a `reset`
/// item, the feed lists everything again. When the `synced` item arrives, delete the keys that were
/// not listed. A change appears when it takes effect. The node reports each returned finding to its
/// owner as a read. It reports no read for a record's outline, which omits the record's document.
#[utoipa::path(
    get, path = "/v1/feed", operation_id = "read_feed", tag = "events", params(FeedParams),
    responses((status = 200, description = "One page of items", body = FeedPage)),
)]
pub(crate) async fn page(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    headers: HeaderMap,
    ApiQuery(params): ApiQuery<FeedParams>,
) -> Result<Json<FeedPage>, ApiError> {
    let limit = params.limit.map_or(MAX_BATCH, |it| it as usize);
    if !(1..=MAX_BATCH).contains(&limit) {
        return Err(ApiError::parameter("limit", format!("must be between 1 and {MAX_BATCH}")));
    }
    let wait = Duration::from_millis(params.wait_ms.unwrap_or(0));
    if wait > MAX_WAIT {
        let rule = format!("must be at most {}", MAX_WAIT.as_millis());
        return Err(ApiError::parameter("wait_ms", rule));
    }
    let types: Vec<_> = params.types.iter().flat_map(|it| it.split(',')).map(str::trim).collect();
    let purpose =
        params.purpose.as_deref().map(|text| parse_parameter("purpose", text)).transpose()?;
    let concerns =
        Vec::from_iter(params.concerns.iter().flat_map(|it| it.split(',')).map(str::trim));
    let concerns =
        ConcernFilter::new(&concerns).map_err(|rule| ApiError::parameter("concerns", rule))?;
    let selection =
        Selection::new(&types, purpose, concerns, caller.roles().iter().copied().collect());
    let mut selection = selection.map_err(|rule| ApiError::parameter("types", rule))?;
    // By default, select every type that the caller may read.
    if types.is_empty() {
        selection.record_types.retain(|it| check_reader(&caller, *it).is_ok());
        selection.includes_findings = selection.record_types.contains(&RecordType::ControlResult);
    }
    if params.concerns.is_some() && !selection.includes_findings {
        return Err(ApiError::parameter("concerns", "requires the type `finding`"));
    }
    // Findings come from control results, so the caller must be allowed to read that type too.
    let findings_type = selection.includes_findings.then_some(&RecordType::ControlResult);
    selection
        .record_types
        .iter()
        .chain(findings_type)
        .try_for_each(|it| check_reader(&caller, *it))?;
    selection.account = selection.includes_findings.then(|| caller.name().to_owned());
    let page = state.feed.page(&selection, params.after.as_deref(), limit, wait).await?;
    page.omissions.iter().for_each(|it| note(*it, true));
    // Check the age of the state again, because an outage may have begun during the wait.
    check_age(&headers, page.as_of.cut_off)?;
    let audit_params = json!({ "types": params.types, "purpose": params.purpose });
    audit.record(audit_params, page.as_of.height, page.items.len())?;
    Ok(Json(page))
}
