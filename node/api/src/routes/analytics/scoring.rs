//! Scoring declarations, together with their screening and the draw of random controls.

use std::time::Duration;

use axum::{Json, extract::State};
use precinto_member::{
    check::Checked,
    names::Names,
    notices::results::record_shown_findings,
    screening::{CheckedDeclaration, Screened, ScreenedDeclaration},
};
use precinto_ports::{
    DeclarationScore, ModelStanding, ModelWarning, MoneyAtStake, NodeError, ScoreReason,
    ScoreRequest, Scores, ThreatAnswer, codes, limits::INDEX_WAIT,
};
use precinto_protocol::{aeo, outcome::code::UNKNOWN_CONTRACT};
use precinto_records::{Declaration, RecordType};
use precinto_register::Match;
use precinto_wire::{checks::OperatorEligibility, findings::FindingGaps, screening::Screening};
use serde::{Deserialize, Serialize};
use serde_json::{json, value::RawValue};
use utoipa::{IntoParams, ToSchema};

use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    answers::{
        records::FaultAnswer,
        rows::{RowBuilder, authorizations_in_result},
        screening::{operator_answers, screening_answer},
    },
    error::ApiError,
    http::{
        extract::{ApiJson, ApiQuery},
        incomplete::note_findings,
    },
    routes::{
        common::declarations::{Declarations, ScoreForm, refusal},
        records::check_reader,
    },
    state::AppState,
};

const DEFAULT_REASONS: usize = 3;
const MAX_REASONS: usize = 20;
/// Default fraction of the declarations that are selected for a random control.
const DEFAULT_RANDOM_SHARE: f64 = 0.05;

/// Longest wait for an index if the screening is optional. The scores are then sent without it.
const OPTIONAL_SCREENING_WAIT: Duration = Duration::from_secs(2);

/// The extent of the screening.
#[derive(Clone, Copy, PartialEq, Eq, Deserialize, Serialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
enum ScreeningParam {
    Required,
    Off,
}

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
    /// `required`, for a risk system: the request fails with a retryable error if the node cannot
    /// screen yet, needs no active model, and adds the operators' eligibility. `off`: no screening,
    /// as for past declarations. Without the parameter, a node that cannot screen yet returns the
    /// scores with the warning `not-screened`.
    #[param(inline)]
    screening: Option<ScreeningParam>,
}

/// The scores of a request.
#[derive(Serialize, ToSchema)]
pub(crate) struct ScoresAnswer {
    /// Name of the model. Cite it as `selection.model` in the control result. With
    /// `screening=required`, the name is empty if no model is active.
    #[schema(example = "risk/1")]
    model: String,
    /// Number of control results on which the rates are based.
    results: u64,
    /// Number of declarations that were refused a score, because they have `faults`.
    refused: usize,
    /// The model's health warnings, and any of `no-active-model`, `not-screened`,
    /// `coverage-unknown`, `unusable-table`, `recounting`, `unknown-values` and `unusual-scores`.
    /// The last two mean that this request's declarations are unlike those on which the model was
    /// tested.
    #[schema(required = false)]
    warnings: Vec<ModelWarning>,
    /// Whether the model still works; absent without a model.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    since_training: Option<ModelStanding>,
    #[serde(flatten)]
    finding_gaps: FindingGaps,
    /// One entry for each declaration, in the order of the request.
    scores: Vec<ScoreAnswer>,
}

/// The score and the screening of a declaration.
#[serde_with::skip_serializing_none]
#[derive(Default, Serialize, ToSchema)]
struct ScoreAnswer {
    /// The declaration's reference; absent if the reference is invalid.
    reference: Option<String>,
    /// Score of the riskiest line, from 0 to 1. Scores rank declarations; they are not
    /// probabilities. Absent if the declaration has `faults`, or if no model is active.
    score: Option<f64>,
    /// Number of the riskiest line.
    line: Option<u16>,
    /// Whether the declaration is selected for a random control, regardless of its score. The
    /// selection is always the same for the same reference.
    random: bool,
    /// The findings, lookouts and withholdings that apply, even if the declaration has no score.
    /// Absent with `screening=off`, and with the warning `not-screened`.
    screening: Option<Screening>,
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
    /// The validation errors that prevent a score.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    faults: Vec<FaultAnswer>,
    /// The invalid values that no model reads. An invalid identifier matches nothing, except that a
    /// container matches despite a wrong check digit.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    warnings: Vec<FaultAnswer>,
}

impl ScoreAnswer {
    fn new(declaration: &Declaration, score: Option<DeclarationScore>) -> ScoreAnswer {
        let unscored = ScoreAnswer {
            reference: declaration.reference().map(str::to_owned),
            faults: declaration.faults.iter().cloned().map(Into::into).collect(),
            warnings: declaration.warnings.iter().cloned().map(Into::into).collect(),
            ..ScoreAnswer::default()
        };
        let Some(DeclarationScore { score, line, reasons, details }) = score else {
            return unscored;
        };
        ScoreAnswer {
            score: Some(score),
            line: Some(line),
            reasons,
            threats: details.threats,
            at_stake: details.at_stake,
            absent: details.absent_fields,
            unchecked: details.unchecked_fields,
            later_results: details.uses_later_results,
            ..unscored
        }
    }
}

impl ScoresAnswer {
    /// Builds the response, still without the screening and the random controls. If `scores` is an
    /// error, no declaration has a score, and the error becomes a warning.
    fn new(declarations: &[Declaration], scores: Result<Scores, NodeError>) -> ScoresAnswer {
        let mut answer = ScoresAnswer {
            model: String::new(),
            results: 0,
            refused: declarations.iter().filter(|it| !it.is_scorable()).count(),
            warnings: Vec::new(),
            since_training: None,
            finding_gaps: FindingGaps::default(),
            scores: Vec::new(),
        };
        let mut scores = match scores {
            Ok(Scores { model, result_count, warnings, since_training, scores }) => {
                answer.model = model;
                answer.results = result_count;
                answer.warnings = warnings;
                answer.since_training = Some(since_training);
                scores.into_iter()
            }
            Err(error) => {
                answer.warn(codes::NO_ACTIVE_MODEL, "No declaration has a score", &error);
                Vec::new().into_iter()
            }
        };
        answer.scores =
            declarations.iter().map(|it| ScoreAnswer::new(it, scores.next().flatten())).collect();
        answer
    }

    fn warn(&mut self, code: &str, consequence: &str, cause: &NodeError) {
        let message = format!("{consequence}: {}.", cause.message);
        self.warnings.push(ModelWarning { code: code.into(), message });
    }
}

/// Scores and screens declarations, and draws the random controls.
///
/// The node stores no declaration. The body is `{"declarations": [...]}` or a single declaration.
/// An invalid value that no model reads causes only `warnings`. After any other error, a
/// declaration gets `faults` instead of a score, but keeps its `reference`, `random` and
/// `screening`. Without `screening=required`, such a declaration is refused with `invalid-field` if
/// it is the whole body. Each listed finding is reported to its owner as a read.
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
    let is_required = params.screening == Some(ScreeningParam::Required);
    let Declarations { all: declarations, is_single } = Declarations::read(body).await?;
    let may_lack_model = is_required && params.model.is_none();
    let request =
        ScoreRequest { model: params.model, declarations: declarations.clone(), max_reasons };
    let scoring = async {
        let scores = state.analytics.score(request).await;
        let lacks_model =
            |it: &NodeError| [codes::NO_ACTIVE_MODEL, UNKNOWN_CONTRACT].contains(&&*it.code);
        match scores {
            Err(error) if !(may_lack_model && lacks_model(&error)) => Err(error),
            scores => Ok(scores),
        }
    };
    let screening = async {
        match params.screening {
            Some(ScreeningParam::Required) => {
                screen_with_eligibility(&state, &caller, &declarations).await.map(|it| Some(Ok(it)))
            }
            Some(ScreeningParam::Off) => Ok(None),
            None => {
                let screening =
                    state.member.screen_declarations(OPTIONAL_SCREENING_WAIT, &declarations);
                Ok(Some(
                    screening
                        .await
                        .map(|screened| FullScreening { screened, ..FullScreening::default() }),
                ))
            }
        }
    };
    // The model runs on another thread, so the screening adds little to the time of the request.
    let (scores, screening) = tokio::try_join!(scoring, screening)?;
    if is_single && !is_required && !declarations[0].is_scorable() {
        return Err(refusal(&declarations[0].faults));
    }
    let mut answer = ScoresAnswer::new(&declarations, scores);
    draw_random_controls(&state, &mut answer.scores, random_share).await?;
    let mut audit_details = json!({ "model": answer.model, "reasons": max_reasons });
    let scored_count = declarations.len() - answer.refused;
    let FullScreening { screened, operators, read_names } = match screening {
        Some(Ok(screening)) => screening,
        unscreened => {
            if let Some(Err(error)) = unscreened {
                answer.warn("not-screened", "No declaration was screened", &error);
            }
            audit.record(audit_details, None, scored_count)?;
            return Ok(Json(answer));
        }
    };
    let listed = Vec::from_iter(screened.results.iter().flat_map(|it| it.listed_findings()));
    audit_details["flagged"] = screened.results.iter().filter(|it| it.is_flagged()).count().into();
    audit_details["findings"] = listed.len().into();
    audit.record(read_names.extend_audit_params(audit_details), screened.height, scored_count)?;
    read_names.report_reads(&state.member, &caller).await?;
    if !listed.is_empty() {
        record_shown_findings(&state.member, &caller, listed).await?;
    }
    answer.finding_gaps = note_findings(screened.gaps);
    let mut operators = operators.into_iter();
    for (score, screened) in answer.scores.iter_mut().zip(screened.results) {
        let operators = operators.next().flatten();
        score.screening = Some(Screening { operators, ..screening_answer(screened) });
    }
    Ok(Json(answer))
}

/// Sets `random` in each answer that has a reference.
async fn draw_random_controls(
    state: &AppState,
    answers: &mut [ScoreAnswer],
    share: f64,
) -> Result<(), NodeError> {
    let references = answers.iter().filter_map(|it| it.reference.clone()).collect();
    let values = state.analytics.random_values(references).await?;
    for (answer, value) in answers.iter_mut().filter(|it| it.reference.is_some()).zip(values) {
        answer.random = value < share;
    }
    Ok(())
}

/// The screening of a request's declarations.
#[derive(Default)]
struct FullScreening {
    screened: Screened<ScreenedDeclaration>,
    /// The eligibility of each declaration's operators; empty unless it was requested.
    operators: Vec<Option<Vec<OperatorEligibility>>>,
    /// The private records through which operators were found. The response has no names, but such
    /// a match reveals which operator the record describes, and therefore counts as a read.
    read_names: Names,
}

async fn screen_with_eligibility(
    state: &AppState,
    caller: &Caller,
    declarations: &[Declaration],
) -> Result<FullScreening, NodeError> {
    let _slot = state.check_slots.acquire().await;
    let mut screened = state.member.screen_declarations(INDEX_WAIT, declarations).await?;
    let Checked { reader, results, as_of, .. } =
        state.member.check_declarations(caller, declarations).await?;
    let entries = results.iter().flatten().flat_map(CheckedDeclaration::entries);
    let private_matches = entries.filter(|it| it.matched == Match::OtherIdentifier);
    let (read_names, removals) = reader.finish(private_matches.flat_map(authorizations_in_result));
    screened.add_withholdings(&results);
    let time_ms = as_of.as_of.time_ms;
    let as_of = aeo::AsOf { effective_ms: time_ms, recorded_ms: time_ms };
    let mut rows = RowBuilder { names: Names::default(), removals, as_of };
    let operators = results.into_iter().map(|it| Some(operator_answers(&mut rows, it?))).collect();
    Ok(FullScreening { screened, operators, read_names })
}
