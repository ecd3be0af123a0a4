//! Testing registered models on the member's own control results.

use axum::{Json, extract::State};
use precinto_protocol::aeo::Date;
use precinto_records::RecordType;
use serde::Deserialize;
use serde_json::{Value, json};
use utoipa::IntoParams;

use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    error::ApiError,
    http::extract::ApiQuery,
    ports::analytics::EvaluationQuery,
    routes::records::check_reader,
    state::AppState,
};

/// The models and the period of an evaluation.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct EvaluationParams {
    /// Name of a registered model of any status; default: the active model.
    model: Option<String>,
    /// Name of a second model, which is tested on the same cases.
    against: Option<String>,
    /// First day of the controls, `YYYY-MM-DD`. The test starts later if necessary, to exclude
    /// cases that a model was trained on.
    from: Option<String>,
    /// Last day of the controls, `YYYY-MM-DD`.
    until: Option<String>,
}

/// Tests one or two risk models on the member's own control results.
///
/// A built-in model scores each case using only the results known before the day of that case. An
/// external model is not run: the node reads `selection.score` from the results whose
/// `selection.model` is that model.
///
/// The response has `from`, `until`, `cases`, `findings` and `warnings`. With two models, it also
/// has their `difference`. Each entry of `models` has a `verdict`, and `evaluation` and `threats`
/// in the same format as a model card. It also reports `months` and `calibration`, separately for
/// `random` and `selected` controls.
///
/// A test normally starts after the last day of the models' training data. If that leaves too few
/// findings, and the request has two models or a period, the test may start earlier. The node then
/// replaces a model that was trained on the test's cases with its holdout model, and sets `holdout`
/// to true. A holdout model was trained without the newest results, and produced the evaluation in
/// the model card.
///
/// If a test takes longer than 15 seconds, the request fails with the retryable error
/// `evaluation-running`, and the test continues.
#[utoipa::path(
    get, path = "/v1/analytics/evaluation", operation_id = "evaluate_models", tag = "analytics",
    params(EvaluationParams),
    responses((status = 200, description = "The evaluation", body = Object)),
)]
pub(crate) async fn show(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiQuery(EvaluationParams { model, against, from, until }): ApiQuery<EvaluationParams>,
) -> Result<Json<Value>, ApiError> {
    check_reader(&caller, RecordType::ControlResult)?;
    let audit_params = json!({ "model": model, "against": against, "from": from, "until": until });
    let parse_date = |name: &str, text: Option<String>| {
        let invalid = || ApiError::parameter(name, "expected a date as YYYY-MM-DD");
        text.map(|it| Date::parse(&it).ok_or_else(invalid)).transpose()
    };
    let from = parse_date("from", from)?;
    let until = parse_date("until", until)?;
    if from.zip(until).is_some_and(|(from, until)| from > until) {
        return Err(ApiError::parameter("until", "must not be before `from`"));
    }
    let evaluation = state
        .analytics
        .evaluate(EvaluationQuery { model, comparison_model: against, from, until })
        .await?;
    audit.record(audit_params, None, None)?;
    Ok(Json(evaluation))
}
