//! Routes that start, monitor and cancel the training of a risk model at the node.

use axum::{
    Json,
    extract::{MatchedPath, State},
    http::StatusCode,
};
use precinto_protocol::identity::Role;
use precinto_records::RecordType;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{
    access::auth::Caller,
    error::ApiError,
    http::{
        extract::OptionalJson,
        limits::{MAX_TRAINING_DEPTH, MAX_TRAINING_TREES, MAX_TRAINING_WINDOW},
    },
    routes::records::check_reader,
    state::AppState,
    training::{self, TrainingJob},
};

/// Options of training. The defaults are those of `precinto model train`.
#[derive(Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct TrainingForm {
    /// Name of the model: 1 to 40 lower-case letters, digits and hyphens. The registry appends a
    /// number, as in `risk/1`.
    #[schema(example = "risk")]
    name: Option<String>,
    /// Number of trees: 1 to 2000.
    trees: Option<usize>,
    /// Depth of each tree: 1 to 10.
    depth: Option<usize>,
    /// Learning rate: 0.0001 to 1.
    learning_rate: Option<f32>,
    /// The months from which the model learns: `1` to `600` before the current month, or `all`.
    #[schema(example = "12")]
    window: Option<String>,
    /// `true`: continue even if some partners' results have not arrived yet.
    incomplete: Option<bool>,
}

/// The running or latest training job of the channel at this node.
#[derive(Serialize, ToSchema)]
pub(crate) struct TrainingAnswer {
    /// The job; absent if none was started since the node started.
    #[serde(skip_serializing_if = "Option::is_none")]
    job: Option<TrainingJob>,
}

impl TrainingForm {
    /// Validates the fields, and converts them to command-line options for `precinto model train`.
    fn into_cli_options(self) -> Result<Vec<String>, ApiError> {
        let mut options = Vec::new();
        if let Some(name) = self.name {
            let is_allowed =
                |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
            if !(1..=40).contains(&name.len()) || !name.bytes().all(is_allowed) {
                let rule = "must have 1 to 40 lower-case letters, digits and hyphens";
                return Err(ApiError::field("name", rule));
            }
            options.push(format!("--name={name}"));
        }
        for (field, value, max) in
            [("trees", self.trees, MAX_TRAINING_TREES), ("depth", self.depth, MAX_TRAINING_DEPTH)]
        {
            if value.is_some_and(|it| !(1..=max).contains(&it)) {
                return Err(ApiError::field(field, format!("must be between 1 and {max}")));
            }
            options.extend(value.map(|it| format!("--{field}={it}")));
        }
        if self.learning_rate.is_some_and(|it| !(0.0001..=1.0).contains(&it)) {
            return Err(ApiError::field("learning_rate", "must be between 0.0001 and 1"));
        }
        options.extend(self.learning_rate.map(|it| format!("--learning-rate={it}")));
        if let Some(window) = self.window {
            if window != "all"
                && !window.parse().is_ok_and(|it| (1..=MAX_TRAINING_WINDOW).contains(&it))
            {
                return Err(ApiError::field(
                    "window",
                    format!("must be a number of months from 1 to {MAX_TRAINING_WINDOW}, or all"),
                ));
            }
            options.push(format!("--window={window}"));
        }
        options.extend((self.incomplete == Some(true)).then(|| "--incomplete".into()));
        Ok(options)
    }
}

/// Starts to train a risk model at the node.
///
/// Requires the role `analyst`. The node runs `precinto model train` for the caller, who becomes
/// the model's author. A node runs one job at a time (`training-running`), for at most one hour.
#[utoipa::path(
    post, path = "/v1/analytics/training", operation_id = "start_training", tag = "analytics",
    request_body = Option<TrainingForm>,
    responses((status = 202, description = "The job has started", body = TrainingJob)),
)]
pub(crate) async fn start(
    State(state): State<AppState>,
    caller: Caller,
    route: MatchedPath,
    OptionalJson(form): OptionalJson<TrainingForm>,
) -> Result<(StatusCode, Json<TrainingJob>), ApiError> {
    caller.require(Role::Analyst)?;
    let channel_prefix = route.as_str().strip_suffix("/v1/analytics/training").unwrap_or_default();
    let job = training::start(&state, &caller, channel_prefix, form.into_cli_options()?).await?;
    Ok((StatusCode::ACCEPTED, Json(job)))
}

/// Returns the running or latest training job.
#[utoipa::path(
    get, path = "/v1/analytics/training", operation_id = "show_training", tag = "analytics",
    responses((status = 200, description = "The job, if there is one", body = TrainingAnswer)),
)]
pub(crate) async fn show(
    State(state): State<AppState>,
    caller: Caller,
) -> Result<Json<TrainingAnswer>, ApiError> {
    check_reader(&caller, RecordType::Model)?;
    Ok(Json(TrainingAnswer { job: state.trainer.latest() }))
}

/// Cancels the running training job.
///
/// Requires the role `analyst`; any analyst may cancel. A job that has ended stays as it is, and a
/// job in the step `registering` runs to its end.
#[utoipa::path(
    delete, path = "/v1/analytics/training", operation_id = "cancel_training", tag = "analytics",
    responses((status = 200, description = "The job, if there is one", body = TrainingAnswer)),
)]
pub(crate) async fn cancel(
    State(state): State<AppState>,
    caller: Caller,
) -> Result<Json<TrainingAnswer>, ApiError> {
    caller.require(Role::Analyst)?;
    tracing::info!(account = caller.name(), "cancellation of training requested");
    Ok(Json(TrainingAnswer { job: state.trainer.cancel().await }))
}
