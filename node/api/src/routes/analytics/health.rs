//! The present state of a model's inputs: its training data, and the published tables.

use axum::{Json, extract::State};
use precinto_ports::ModelHealth;
use precinto_records::RecordType;
use serde_json::Value;

use crate::{
    access::auth::Caller,
    error::ApiError,
    http::extract::ApiPath,
    routes::records::{check_reader, read_id},
    state::AppState,
};

/// Reports whether a risk model still works, and whether its training data may still be used.
///
/// After a start, the node first reads all usable results; until then it responds with
/// `rates-loading`.
#[utoipa::path(
    get, path = "/v1/records/model/{id}/health", operation_id = "show_model_health", tag = "analytics",
    params(("id" = String, Path, description = "Id of the model's record")),
    responses((status = 200, description = "The changes since training", body = ModelHealth)),
)]
pub(crate) async fn show(
    State(state): State<AppState>,
    caller: Caller,
    ApiPath(id): ApiPath<String>,
) -> Result<Json<ModelHealth>, ApiError> {
    check_reader(&caller, RecordType::ControlResult)?;
    Ok(Json(state.analytics.model_health(read_id(&id)?).await?))
}

/// Returns the exchange rates and HS correlations that the member's risk models use.
///
/// `exchange_rates` lists `from` (the first day), `base` and `in_base` (the value of one unit of
/// each currency). `correlations` lists `editions` (two years) and `changes` (the successors of
/// each code). `unusable` names the published versions that cannot be used, each with the cause.
#[utoipa::path(
    get, path = "/v1/analytics/tables", operation_id = "show_analytics_tables", tag = "analytics",
    responses((status = 200, description = "The tables", body = Object)),
)]
pub(crate) async fn tables(
    State(state): State<AppState>,
    caller: Caller,
) -> Result<Json<Value>, ApiError> {
    check_reader(&caller, RecordType::ControlResult)?;
    Ok(Json(state.analytics.tables().await?))
}
