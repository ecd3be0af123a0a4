//! Testing registered models on the member's own control results.

use std::collections::BTreeMap;

use axum::{
    Json,
    extract::{FromRequest, Request, State},
};
use precinto_ports::{EvaluationQuery, codes};
use precinto_protocol::aeo::Date;
use precinto_records::RecordType;
use serde::Deserialize;
use serde_json::{Value, json};
use utoipa::{IntoParams, ToSchema};

use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    error::ApiError,
    http::extract::{ApiJson, ApiQuery},
    routes::{imports::Slot, records::check_reader},
    state::AppState,
};

/// Maximum number of scores in a request.
const MAX_SCORES: usize = 1_000_000;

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
/// The test uses only fair cases: random controls, and the controls of days on which no model was
/// in use. `left_out` counts the other controls.
///
/// The response has `from`, `until`, `cases`, `findings` and `warnings`. With two models, it also
/// has their `difference`. If the cases have too few findings for that, `needed` has the missing
/// `findings`, and the number of `random_controls` that they take at the `hit_rate`.
///
/// Each entry of `models` has a `verdict`, and `evaluation` and `threats` in the same format as a
/// model card. It also reports `months` and `calibration` of all controls, separately for `random`
/// and `selected` ones.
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
    let (from, until) = read_period(from, until, ApiError::parameter)?;
    let query = EvaluationQuery {
        model,
        manifest: None,
        scores: None,
        comparison_model: against,
        from,
        until,
    };
    let evaluation = state.analytics.evaluate(query).await?;
    audit.record(audit_params, None, None)?;
    Ok(Json(evaluation))
}

/// The scores of an external model.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ScoresForm {
    /// 1 to 1,000,000 scores from 0 to 1, by the reference of an own control result.
    scores: BTreeMap<String, f64>,
    /// Name of a registered external model.
    model: Option<String>,
    /// Instead of `model`, for a model that is not registered yet: the SHA-256 of its uploaded
    /// training manifest.
    manifest: Option<String>,
    /// Name of a second model, which is tested on the same cases.
    against: Option<String>,
    /// First day of the controls, `YYYY-MM-DD`.
    from: Option<String>,
    /// Last day of the controls, `YYYY-MM-DD`.
    until: Option<String>,
}

/// Tests an external model on the scores in the request.
///
/// The test and its response are those of `GET /v1/analytics/evaluation`. The node stores nothing.
/// With `manifest`, the model's `evaluation` and the response's `warnings` belong on the card with
/// which the model is then registered.
///
/// The request fails with `unknown-record` if no reference names a control result.
#[utoipa::path(
    post, path = "/v1/analytics/evaluation", operation_id = "evaluate_scores", tag = "analytics",
    request_body = ScoresForm,
    responses((status = 200, description = "The evaluation", body = Object)),
)]
pub(crate) async fn test_scores(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    request: Request,
) -> Result<Json<Value>, ApiError> {
    check_reader(&caller, RecordType::ControlResult)?;
    // The body may be as large as an import file, so the request needs an import slot.
    let slot = Slot::take(&state).await?;
    let ApiJson(ScoresForm { scores, model, manifest, against, from, until }) =
        slot.receive_body(ApiJson::from_request(request, &state)).await?;
    check_scores(&scores)?;
    if model.is_some() == manifest.is_some() {
        return Err(ApiError::field("model", "specify either `model` or `manifest`"));
    }
    if model.is_some() && model == against {
        return Err(ApiError::field("against", "must name another model than `model`"));
    }
    let audit_params = json!({
        "model": model, "against": against, "from": from, "until": until, "scores": scores.len(),
    });
    let manifest = manifest.map(|it| it.parse()).transpose();
    let manifest =
        manifest.map_err(|_| ApiError::field("manifest", "expected a SHA-256 in hex"))?;
    let (from, until) = read_period(from, until, ApiError::field)?;
    let scores = Some(scores);
    let query = EvaluationQuery { model, manifest, scores, comparison_model: against, from, until };
    let evaluation = state.analytics.evaluate(query).await?;
    audit.record(audit_params, None, None)?;
    Ok(Json(evaluation))
}

fn check_scores(scores: &BTreeMap<String, f64>) -> Result<(), ApiError> {
    if scores.len() > MAX_SCORES {
        let detail =
            format!("the request has {} scores, but the limit is {MAX_SCORES}", scores.len());
        return Err(ApiError::new(codes::TOO_MANY_ITEMS, detail)
            .with_hint("Send only the scores of controlled declarations."));
    }
    if scores.is_empty() || scores.values().any(|it| !(0.0..=1.0).contains(it)) {
        return Err(ApiError::field("scores", "expected at least one score, each from 0 to 1"));
    }
    Ok(())
}

/// Parses the first and the last day. `invalid` builds the error from a name and a rule.
fn read_period(
    from: Option<String>,
    until: Option<String>,
    invalid: fn(&'static str, &'static str) -> ApiError,
) -> Result<(Option<Date>, Option<Date>), ApiError> {
    let parse_date = |name, text: Option<String>| {
        let invalid = || invalid(name, "expected a date as YYYY-MM-DD");
        text.map(|it| Date::parse(&it).ok_or_else(invalid)).transpose()
    };
    let from = parse_date("from", from)?;
    let until = parse_date("until", until)?;
    if from.zip(until).is_some_and(|(from, until)| from > until) {
        return Err(invalid("until", "must not be before `from`"));
    }
    Ok((from, until))
}
