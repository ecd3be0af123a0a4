//! Lookup tags of many identifiers, with which a client compares a list with the ledger.

use std::sync::Arc;

use axum::{Json, extract::State};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::aliases::IdentifierForm;
use crate::{
    error::ApiError, http::extract::ApiJson, ports::port::NodePort,
    routes::transactions::check_count,
};

/// Identifiers for which to compute lookup tags.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct TagsForm {
    /// 1 to 1000 identifiers.
    identifiers: Vec<IdentifierForm>,
}

/// Lookup tags.
#[derive(Serialize, ToSchema)]
pub(crate) struct TagsAnswer {
    /// The lookup tags, in the order of the request.
    tags: Vec<String>,
}

/// Computes the lookup tags of identifiers.
///
/// The node uses the channel's lookup key, and does not look up the identifiers.
#[utoipa::path(
    post, path = "/v1/aeo/tags", operation_id = "lookup_tags", tag = "aeo", request_body = TagsForm,
    responses((status = 200, description = "The lookup tags", body = TagsAnswer)),
)]
pub(crate) async fn tags(
    State(node): State<Arc<dyn NodePort>>,
    ApiJson(form): ApiJson<TagsForm>,
) -> Result<Json<TagsAnswer>, ApiError> {
    check_count(form.identifiers.len())?;
    let tags = form.identifiers.iter().map(|it| Ok(it.read(&*node)?.tag.to_hex()));
    Ok(Json(TagsAnswer { tags: tags.collect::<Result<_, ApiError>>()? }))
}
