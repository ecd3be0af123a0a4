//! Scoring declarations.

use axum::{Json, extract::State};
use precinto_ports::{
    DeclarationScore, ModelStanding, ModelWarning, MoneyAtStake, ScoreReason, ScoreRequest, Scores,
    ThreatAnswer, codes,
};
use precinto_records::{Problem as ValidationError, RecordType};
use serde::{Deserialize, Serialize};
use serde_json::{json, value::RawValue};
use utoipa::{IntoParams, ToSchema};

use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    answers::records::FaultAnswer,
    error::ApiError,
    http::extract::{ApiJson, ApiQuery},
    routes::{records::check_reader, transactions::check_count},
    state::AppState,
};

const DEFAULT_REASONS: usize = 3;
const MAX_REASONS: usize = 20;
/// Default fraction of the declarations that are selected for a random control.
const DEFAULT_RANDOM_SHARE: f64 = 0.05;

/// Options of scoring.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ScoreParams {
    /// Name of a registered model of any status; default: the active model.
    model: Option<String>,
    /// Maximum number of reasons for each score: 0 to 20, default 3. Scoring without reasons is
    /// much faster.
    reasons: Option<usize>,
    /// Fraction of the declarations to select for a random control: 0 to 1, default 0.05.
    random_share: Option<f64>,
}

/// Several declarations. The body may also be a single declaration.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ScoreForm {
    /// 1 to 1000 declarations (`schemas/declaration/1.json`).
    #[schema(value_type = Vec<Object>)]
    declarations: Vec<Box<RawValue>>,
}

/// The scores of a request.
#[derive(Serialize, ToSchema)]
pub(crate) struct ScoresAnswer {
    /// Name of the model. Cite it as `selection.model` in the control result.
    #[schema(example = "risk/1")]
    model: String,
    /// Number of control results on which the rates are based.
    results: u64,
    /// Number of declarations that were refused.
    refused: usize,
    /// The model's health warnings, and any of `coverage-unknown`, `unusable-table`, `recounting`,
    /// `unknown-values` and `unusual-scores`. The last two mean that this request's declarations
    /// are unlike those on which the model was tested.
    #[schema(required = false)]
    warnings: Vec<ModelWarning>,
    /// Whether the model still works.
    #[schema(required = false)]
    since_training: ModelStanding,
    /// One entry for each declaration, in the order of the request.
    scores: Vec<ScoreAnswer>,
}

/// The score of a declaration, or its validation errors.
#[serde_with::skip_serializing_none]
#[derive(Default, Serialize, ToSchema)]
struct ScoreAnswer {
    /// The declaration's reference; absent if the declaration was refused.
    reference: Option<String>,
    /// Score of the riskiest line, from 0 to 1. Scores rank declarations; they are not
    /// probabilities.
    score: Option<f64>,
    /// Number of the riskiest line.
    line: Option<u16>,
    /// Whether the declaration is selected for a random control, regardless of its score. The
    /// selection is always the same for the same reference.
    random: bool,
    /// The features that moved the score most, the strongest first.
    reasons: Vec<ScoreReason>,
    /// One score for each threat that the model predicts.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    threats: Vec<ThreatAnswer>,
    /// The money at stake; absent if the model does not predict the threat `revenue`, or if there
    /// are no comparable amounts.
    at_stake: Option<MoneyAtStake>,
    /// Fields that the model relies on, but that are missing from at least one line: `importer`,
    /// `exporter`, `declarant`, `departure`, `office`, `hs` (fewer than six digits), `origin`,
    /// `net_mass`, `value`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    absent: Vec<&'static str>,
    /// Fields that are present, but cannot be compared with past results. `value` is listed if its
    /// currency has neither an exchange rate nor earlier prices.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    unchecked: Vec<&'static str>,
    /// `true` if the hit rates include controls dated after the declaration; otherwise absent. Such
    /// a score is not a fair test of the model.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    later_results: bool,
    /// Validation errors of a refused declaration.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    faults: Vec<FaultAnswer>,
}

impl From<Result<DeclarationScore, Vec<ValidationError>>> for ScoreAnswer {
    fn from(result: Result<DeclarationScore, Vec<ValidationError>>) -> ScoreAnswer {
        match result {
            Ok(DeclarationScore { reference, score, line, random, reasons, details }) => {
                ScoreAnswer {
                    reference: Some(reference),
                    score: Some(score),
                    line: Some(line),
                    random,
                    reasons,
                    threats: details.threats,
                    at_stake: details.at_stake,
                    absent: details.absent_fields,
                    unchecked: details.unchecked_fields,
                    later_results: details.uses_later_results,
                    faults: Vec::new(),
                }
            }
            Err(faults) => ScoreAnswer {
                faults: faults.into_iter().map(FaultAnswer::from).collect(),
                ..ScoreAnswer::default()
            },
        }
    }
}

/// Scores declarations with a risk model and the node's current rates.
///
/// The node stores no declaration. The body is `{"declarations": [...]}` or a single declaration.
/// An invalid declaration in a list gets `faults`, and the others are scored. An invalid single
/// declaration is refused with `invalid-field`.
#[utoipa::path(
    post, path = "/v1/analytics/score", operation_id = "score_declarations", tag = "analytics",
    params(ScoreParams),
    request_body = ScoreForm,
    responses((status = 200, description = "The scores", body = ScoresAnswer)),
)]
pub(crate) async fn score(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiQuery(params): ApiQuery<ScoreParams>,
    ApiJson(body): ApiJson<Box<RawValue>>,
) -> Result<Json<ScoresAnswer>, ApiError> {
    check_reader(&caller, RecordType::ControlResult)?;
    let max_reasons = params.reasons.unwrap_or(DEFAULT_REASONS);
    if max_reasons > MAX_REASONS {
        return Err(ApiError::parameter("reasons", format!("must be between 0 and {MAX_REASONS}")));
    }
    let random_share = params.random_share.unwrap_or(DEFAULT_RANDOM_SHARE);
    if !(0.0..=1.0).contains(&random_share) {
        return Err(ApiError::parameter("random_share", "must be between 0 and 1"));
    }
    let list = read_list(body.get())?;
    let is_single = list.is_none();
    let declarations = list.unwrap_or_else(|| vec![body]);
    check_count(declarations.len())?;
    let declarations = declarations.into_iter().map(|it| Box::<str>::from(it).into()).collect();
    let request = ScoreRequest { model: params.model, declarations, max_reasons, random_share };
    let Scores { model, result_count: results, warnings, since_training, scores } =
        state.analytics.score(request).await?;
    if let (true, Some(Err(faults))) = (is_single, scores.first()) {
        let faults: Vec<String> = faults.iter().map(ToString::to_string).collect();
        return Err(ApiError::new(codes::INVALID_FIELD, faults.join("; ")));
    }
    let refused = scores.iter().filter(|it| it.is_err()).count();
    audit.record(
        json!({ "model": model, "reasons": max_reasons }),
        None,
        scores.len() - refused,
    )?;
    let scores = scores.into_iter().map(ScoreAnswer::from).collect();
    Ok(Json(ScoresAnswer { model, results, refused, warnings, since_training, scores }))
}

/// Returns the declarations of a [`ScoreForm`]; `None` if the body is a single declaration.
pub(in crate::routes) fn read_list(body: &str) -> Result<Option<Vec<Box<RawValue>>>, ApiError> {
    #[derive(Deserialize)]
    struct Probe {
        declarations: Option<serde::de::IgnoredAny>,
    }
    let malformed = |detail: String| ApiError::new(codes::MALFORMED_BODY, detail);
    if !body.starts_with('{') {
        return Err(malformed(r#"expected a declaration or {"declarations": [...]}"#.into()));
    }
    match serde_json::from_str::<ScoreForm>(body) {
        Ok(form) => Ok(Some(form.declarations)),
        Err(_) if matches!(serde_json::from_str(body), Ok(Probe { declarations: None })) => {
            Ok(None)
        }
        Err(error) => Err(malformed(error.to_string())),
    }
}
