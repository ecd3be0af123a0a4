//! A classifier's scores of the member's own scans.

use axum::{Json, extract::State};
use precinto_library::ScanScore;
use precinto_ports::codes;
use precinto_protocol::identity::Role;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{access::auth::Caller, error::ApiError, http::extract::ApiJson, state::AppState};

/// Maximum number of scans in one request.
const MAX_SCANS: usize = 1_000;

/// Maximum length of a classifier's name and of a label, in bytes.
const MAX_NAME_BYTES: usize = 64;

/// A classifier's scores.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ScanScoresForm {
    /// Name of the classifier, at most 64 bytes.
    #[schema(example = "images/1")]
    model: String,
    /// Up to 1,000 scans.
    scans: Vec<ScoredScan>,
}

/// The highest score of one scan.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ScoredScan {
    /// Id of the record.
    id: String,
    /// The label with the highest score, at most 64 bytes.
    #[schema(example = "weapon.pistol")]
    label: String,
    /// The score, from 0 to 1.
    value: f64,
}

/// The outcome of storing scores.
#[derive(Serialize, ToSchema)]
pub(crate) struct StoredScores {
    /// Number of scores that were stored.
    stored: usize,
}

/// Stores a classifier's scores of scans that the caller's member owns.
///
/// Each score replaces the scan's earlier one. Scores stay at the member's nodes, create no
/// version, and are erased with their scan. Requires the role `analyst`, `annotator` or `officer`.
#[utoipa::path(
    put, path = "/v1/library/scores", operation_id = "store_scan_scores", tag = "library",
    request_body = ScanScoresForm,
    responses((status = 200, description = "All scores are stored", body = StoredScores)),
)]
pub(crate) async fn store(
    State(state): State<AppState>,
    caller: Caller,
    ApiJson(ScanScoresForm { model, scans }): ApiJson<ScanScoresForm>,
) -> Result<Json<StoredScores>, ApiError> {
    caller.acting_as_one_of(
        &[Role::Analyst, Role::Annotator, Role::Officer],
        &state.node.channel(),
    )?;
    if scans.len() > MAX_SCANS {
        return Err(ApiError::new(
            codes::TOO_MANY_ITEMS,
            format!("scans: send at most {MAX_SCANS}"),
        ));
    }
    check_name("model", &model)?;
    let mut scores = Vec::new();
    for (index, ScoredScan { id, label, value }) in scans.into_iter().enumerate() {
        let invalid = |detail: String| {
            ApiError::new(codes::INVALID_FIELD, format!("scans[{index}].{detail}"))
        };
        let id = id.parse().map_err(|error| invalid(format!("id: {error}")))?;
        check_name(&format!("scans[{index}].label"), &label)?;
        if !(0.0..=1.0).contains(&value) {
            return Err(invalid("value: must be a number from 0 to 1".into()));
        }
        scores.push((id, ScanScore { model: model.clone(), label, value }));
    }
    let stored = scores.len();
    state.library.store_scores(scores).await?;
    Ok(Json(StoredScores { stored }))
}

fn check_name(field: &str, name: &str) -> Result<(), ApiError> {
    if (1..=MAX_NAME_BYTES).contains(&name.len()) && !name.contains(char::is_control) {
        return Ok(());
    }
    let detail = format!("{field}: must have 1 to {MAX_NAME_BYTES} bytes, on one line");
    Err(ApiError::new(codes::INVALID_FIELD, detail))
}
