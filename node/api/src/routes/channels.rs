//! The channels at this node.

use axum::{Json, extract::State};
use precinto_protocol::hash::Hash;
use serde::Serialize;
use utoipa::ToSchema;

use crate::state::AppState;

/// This node's channels other than `main`.
#[derive(Serialize, ToSchema)]
pub(crate) struct ChannelsAnswer {
    /// The channels, sorted by name.
    channels: Vec<ChannelAnswer>,
}

/// A channel other than `main`. The channel has the same API under `/channels/{name}`.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(crate) struct ChannelAnswer {
    /// Name of the channel.
    name: String,
    /// Genesis hash of the channel; absent if the channel is still opening, or failed to start.
    channel: Option<String>,
    /// Reason why the channel failed to start.
    problem: Option<String>,
}

/// Lists this node's channels other than `main`.
#[utoipa::path(
    get, path = "/v1/channels", tag = "network",
    responses((status = 200, description = "The channels", body = ChannelsAnswer)),
)]
pub(crate) async fn list(State(state): State<AppState>) -> Json<ChannelsAnswer> {
    let channels = state.channels.borrow();
    let answer = |(name, start_result): (&String, &Option<Result<Hash, String>>)| ChannelAnswer {
        name: name.clone(),
        channel: start_result.clone().and_then(Result::ok).map(|it| it.to_string()),
        problem: start_result.clone().and_then(Result::err),
    };
    Json(ChannelsAnswer { channels: channels.iter().map(answer).collect() })
}
