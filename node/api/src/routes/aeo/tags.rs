//! Computes lookup tags in bulk, so that a client can compare a list of identifiers with the
//! ledger.

use axum::{Json, extract::State, http::HeaderMap};
use precinto_member::{as_of::AsKnownExt, withholdings::extender::NameRequirement};
use precinto_protocol::aeo::{Scheme, establishment::head_office, verdict::Inquiry};
use precinto_records::equivalent_identifier;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::aliases::IdentifierForm;
use crate::{
    access::auth::Caller,
    error::ApiError,
    http::{confirmation, extract::ApiJson},
    routes::transactions::check_count,
    state::AppState,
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
    /// For each identifier, the tags under which to look for its authorizations in a local copy of
    /// the feed.
    #[schema(required = false)]
    lookups: Vec<TagLookup>,
}

/// The tags of all spellings of an identifier.
#[derive(Serialize, ToSchema)]
struct TagLookup {
    /// The tag of the identifier, and the tag of its equivalent if it has one: the same number
    /// written as a TIN or as a national tax number.
    own: Vec<String>,
    /// For a branch, the tags of its head office. Their authorizations cover the branch in every
    /// role that neither belongs to a site nor to a valid or suspended authorization under `own`.
    /// If only a part of the firm is withheld, ask the node.
    head_office: Vec<String>,
}

/// Computes the lookup tags of identifiers.
///
/// The node uses the channel's lookup key. As in a check, it also learns from the identifiers which
/// operators are one firm, and extends this member's withholdings to them.
#[utoipa::path(
    post, path = "/v1/aeo/tags", operation_id = "lookup_tags", tag = "aeo", request_body = TagsForm,
    responses((status = 200, description = "The lookup tags", body = TagsAnswer)),
)]
pub(crate) async fn tags(
    State(state): State<AppState>,
    caller: Caller,
    ApiJson(form): ApiJson<TagsForm>,
) -> Result<(HeaderMap, Json<TagsAnswer>), ApiError> {
    check_count(form.identifiers.len())?;
    let node = &*state.node;
    let tag =
        |(scheme, identifier): &(Scheme, String)| node.lookup_tag(*scheme, identifier).to_hex();
    let mut answer = TagsAnswer { tags: Vec::new(), lookups: Vec::new() };
    let mut identifiers = Vec::new();
    for identifier_form in &form.identifiers {
        let operator = identifier_form.read(node)?;
        identifiers.push((operator.scheme, operator.identifier.clone()));
        let equivalent = equivalent_identifier(operator.scheme, &operator.identifier);
        let spellings: Vec<_> =
            [(operator.scheme, operator.identifier)].into_iter().chain(equivalent).collect();
        let head_office_tags = spellings.iter().filter_map(|(scheme, identifier)| {
            Some(tag(&(*scheme, head_office(*scheme, identifier)?)))
        });
        answer.tags.push(operator.tag.to_hex());
        answer.lookups.push(TagLookup {
            own: spellings.iter().map(tag).collect(),
            head_office: head_office_tags.collect(),
        });
    }
    // A client caches the lookups and does not send the identifiers again. The request therefore
    // fails if the links cannot be stored, and the client is told of siblings that lack them.
    let mut headers = HeaderMap::new();
    let party = node.member();
    let checking =
        state.member.check(&caller, NameRequirement::Unneeded, None, &identifiers, |firms, it| {
            firms.identify(&it.1, it.clone(), &Inquiry::new(party.clone(), firms.as_of.times()));
        });
    // Release the register before the wait for the siblings.
    let reveals_link = checking.await?.reveals_link;
    if reveals_link {
        confirmation::await_and_mark(&state.siblings, &mut headers).await;
    }
    Ok((headers, Json(answer)))
}
