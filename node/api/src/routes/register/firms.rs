//! The identifiers that belong to one firm.

use std::collections::BTreeSet;

use axum::{Json, extract::State};
use precinto_member::{check::RegisterReader, withholdings::extender::NameRequirement};
use precinto_ports::{codes, limits::INDEX_WAIT};
use precinto_protocol::{aeo::Scheme, identity::MemberId};
use precinto_records::RecordType;
use precinto_register::{Checker, Firm, Mention};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    error::ApiError,
    http::extract::ApiJson,
    routes::{
        common::fields::{self, FieldError},
        records::check_reader,
        transactions::check_count,
    },
    state::AppState,
};

/// Maximum number of identifiers that one search looks up in the vault's index.
const MAX_SEARCH_IDENTIFIERS: usize = 1000;

/// Maximum number of firms that one data subject's request may match.
const MAX_MENTIONED_FIRMS: usize = 200;

/// An operator's identifier, as it appears in a control result or a declaration.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct RecordedIdentifier {
    /// Identifier scheme.
    #[schema(example = "uy-rut")]
    scheme: String,
    /// The identifier.
    #[schema(example = "214033020011")]
    identifier: String,
}

/// The identifiers to check for aliases.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct FirmsForm {
    /// 1 to 1000 identifiers.
    identifiers: Vec<RecordedIdentifier>,
}

/// The requested identifiers that are linked by a declared alias.
#[derive(Serialize, ToSchema)]
pub(crate) struct FirmsAnswer {
    /// The identifiers that have an alias or are one, in the order of the request.
    linked: Vec<LinkedIdentifier>,
}

/// An identifier that has an alias, or is one.
#[derive(Serialize, ToSchema)]
struct LinkedIdentifier {
    /// Position in the request, starting at 0.
    index: usize,
    /// A key that is the same for all linked identifiers of one firm. The key may change when an
    /// alias is declared or retired.
    firm: String,
}

/// Groups identifiers into firms, according to the declared aliases.
///
/// Risk models combine the control results of all identifiers of one firm. Only aliases that are in
/// force for the node's member are used.
#[utoipa::path(
    post, path = "/v1/aeo/firms", operation_id = "link_firms", tag = "aeo", request_body = FirmsForm,
    responses((status = 200, description = "The linked identifiers", body = FirmsAnswer)),
)]
pub(crate) async fn link(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiJson(form): ApiJson<FirmsForm>,
) -> Result<Json<FirmsAnswer>, ApiError> {
    check_reader(&caller, RecordType::ControlResult)?;
    check_count(form.identifiers.len())?;
    let tag = |scheme: Scheme, identifier: &str| state.node.lookup_tag(scheme, identifier);
    let register = state.search.register().await?;
    let links = register.links(&state.node.member(), &tag);
    let height = register.state().height;
    drop(register);
    let mut linked = Vec::new();
    for (index, requested) in form.identifiers.iter().enumerate() {
        let scheme: Scheme = fields::parse_enum("scheme", &requested.scheme)?;
        let identifier = fields::check_text_length("identifier", &requested.identifier)?;
        let identifier = scheme.normalize_stored(identifier).map_err(FieldError::identifier)?;
        let firm = links.firm(scheme, &identifier, &tag);
        linked.extend(firm.map(|it| LinkedIdentifier { index, firm: it.to_hex() }));
    }
    audit.record(json!({ "identifiers": form.identifiers.len() }), height, linked.len())?;
    Ok(Json(FirmsAnswer { linked }))
}

/// Expands `operators` to all known identifiers of their firms, for a search of control results.
/// The returned boolean is true if a firm also has an identifier that the node knows only by its
/// lookup tag, and therefore cannot search for.
pub(in crate::routes) async fn expand_identifiers(
    state: &AppState,
    caller: &Caller,
    operators: &[(Scheme, String)],
) -> Result<(Vec<(Scheme, String)>, bool), ApiError> {
    if operators.is_empty() {
        return Ok((Vec::new(), false));
    }
    let reader = RegisterReader::new(&state.member, caller, NameRequirement::Required).await?;
    let party = state.node.member();
    let find_firm = |checker: &Checker<'_>, (scheme, identifier): (Scheme, String)| {
        checker.firm(scheme, &identifier, &party)
    };
    let mut firms = reader.for_each(operators.to_vec(), find_firm).await?.1;
    for firm in firms.iter_mut().filter(|it| it.has_unknown_identifier()) {
        state
            .member
            .findings
            .with_links(INDEX_WAIT, |index| {
                index.links.add_identifiers_to_firm(firm, index.checker)
            })
            .await?;
    }
    let identifiers: BTreeSet<_> = firms.iter().flat_map(|it| &it.identifiers).cloned().collect();
    if identifiers.len() > MAX_SEARCH_IDENTIFIERS {
        let detail = format!(
            "the operators have {} identifiers with their aliases, but a search takes at most {MAX_SEARCH_IDENTIFIERS}",
            identifiers.len()
        );
        return Err(ApiError::new(codes::TOO_MANY_ITEMS, detail)
            .with_hint("Search for fewer operators, or retire wrong aliases."));
    }
    Ok((identifiers.into_iter().collect(), firms.iter().any(Firm::has_unknown_identifier)))
}

/// Returns the issuer and the number of each authorization that `identifiers` lead to. The returned
/// boolean is true if the name index was available.
pub(in crate::routes) async fn find_authorization_keys(
    state: &AppState,
    caller: &Caller,
    identifiers: Vec<(Scheme, String)>,
) -> Result<(Vec<(MemberId, String)>, bool), ApiError> {
    let party = state.node.member();
    let find_authorizations = |checker: &Checker<'_>, identifier: (Scheme, String)| {
        let authorizations = checker.authorizations(&identifier, &party).into_iter();
        authorizations.map(|it| (it.member.clone(), it.number.clone())).collect::<Vec<_>>()
    };
    let reader = RegisterReader::new(&state.member, caller, NameRequirement::Preferred).await?;
    let (reader, authorizations) = reader.for_each(identifiers, find_authorizations).await?;
    Ok((authorizations.concat(), reader.names.is_some()))
}

/// Returns the distinct firms that a data subject's request matches, by an identifier in
/// `operators` or by the name in `query`.
pub(in crate::routes) async fn find_mentioned_firms(
    state: &AppState,
    caller: &Caller,
    operators: &[(Scheme, String)],
    query: &Mention,
) -> Result<Vec<Firm>, ApiError> {
    let party = state.node.member();
    let find = |checker: &Checker<'_>, ()| {
        let mut seen_tags = BTreeSet::new();
        let firms = checker
            .mentioned_firms(operators, query, &party)
            .filter(|it| seen_tags.insert(it.tags.clone()));
        firms.take(MAX_MENTIONED_FIRMS + 1).collect::<Vec<_>>()
    };
    let reader = RegisterReader::new(&state.member, caller, NameRequirement::Required).await?;
    // `[()]` is one placeholder item, so that `find` runs once.
    let firms = reader.for_each([()], find).await?.1.concat();
    if firms.len() > MAX_MENTIONED_FIRMS {
        let detail =
            format!("more than {MAX_MENTIONED_FIRMS} firms have these words in their name");
        return Err(ApiError::new(codes::TOO_MANY_ITEMS, detail)
            .with_hint("Add further words of the name."));
    }
    Ok(firms)
}
