//! The channels at this node.

use axum::{Json, extract::State};
use serde::Serialize;
use utoipa::ToSchema;

use crate::{error::Problem, state::AppState};

/// The channels at this node besides `main`.
#[derive(Serialize, ToSchema)]
pub(crate) struct ChannelsAnswer {
    /// By name.
    channels: Vec<ChannelAnswer>,
}

/// A channel besides `main`. Its interface is this one again, below `/channels/{name}`.
#[derive(Serialize, ToSchema)]
pub(crate) struct ChannelAnswer {
    /// Its name.
    name: String,
    /// Its genesis hash; absent if it did not start.
    #[serde(skip_serializing_if = "Option::is_none")]
    channel: Option<String>,
    /// Why it did not start.
    #[serde(skip_serializing_if = "Option::is_none")]
    problem: Option<String>,
}

/// Lists this node's channels other than `main`.
#[utoipa::path(
    get, path = "/v1/channels", tag = "network",
    responses(
        (status = 200, description = "The channels", body = ChannelsAnswer),
        (status = "default", description = "Error, as a problem document (RFC 9457)", body = Problem, content_type = "application/problem+json"),
    ),
)]
pub(crate) async fn list(State(state): State<AppState>) -> Json<ChannelsAnswer> {
    let channels = state.channels.borrow();
    let answer = |(name, opened): (&String, &Result<_, String>)| ChannelAnswer {
        name: name.clone(),
        channel: opened.as_ref().ok().map(ToString::to_string),
        problem: opened.as_ref().err().cloned(),
    };
    Json(ChannelsAnswer { channels: channels.iter().map(answer).collect() })
}
