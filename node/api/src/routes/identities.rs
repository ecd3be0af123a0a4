//! Keys and pseudonyms: the channel's trust file, the member's identities, and the node's accounts.

use std::sync::Arc;

use axum::{Json, extract::State};
use precinto_ports::{NodePort, codes};
use precinto_protocol::{
    aeo::Date,
    cbor,
    genesis::Genesis,
    governance::{CONTRACT, IdentitiesQuery, IdentityPage},
    identity::{KeyId, Role},
    registry::{Identity, IdentityStatus},
};
use serde::Serialize;
use utoipa::ToSchema;

use super::{common::calls::query_contract, receipts::SealsParams};
use crate::{
    access::auth::Caller,
    error::ApiError,
    http::{extract::ApiQuery, limits::MAX_PAGE},
    model::ConsistencyParam,
    state::AppState,
    trust::TrustFile,
};

/// Maximum number of identities in a response.
const MAX_IDENTITIES: usize = 10_000;

/// Roles that manage, approve or audit the work of colleagues, and may therefore resolve their
/// pseudonyms.
const OVERSIGHT_ROLES: [Role; 3] = [Role::Admin, Role::Supervisor, Role::Auditor];

/// Returns the channel's trust file, for verifying proofs offline.
///
/// With `seals=true`, the response is the current trust file, which also verifies short proofs. A
/// verifier that does not trust this node must compare the file, or its fingerprint, with another
/// member's.
#[utoipa::path(
    get, path = "/v1/trust", operation_id = "show_trust", tag = "network", params(SealsParams),
    responses((status = 200, description = "The trust file", body = TrustFile)),
)]
pub(crate) async fn trust(
    State(node): State<Arc<dyn NodePort>>,
    ApiQuery(params): ApiQuery<SealsParams>,
) -> Result<Json<TrustFile>, ApiError> {
    let genesis: Genesis = cbor::decode(&node.genesis())
        .map_err(|error| ApiError::undecodable("the genesis", error))?;
    let mut trust = TrustFile::from(&genesis);
    trust.contracts.extend(node.contracts().await?.into_iter().map(|it| (it.name, it.id)));
    if params.seals {
        trust.seals = Some(node.seals()?.iter().map(Into::into).collect());
    }
    Ok(Json(trust))
}

/// The pseudonyms of a node's accounts.
#[derive(Serialize, ToSchema)]
pub(crate) struct PseudonymsAnswer {
    /// The accounts that the caller may resolve, including disabled ones, sorted by name. If an
    /// account has replaced an account of another node, it has a further entry with the pseudonym
    /// of the replaced account.
    accounts: Vec<PseudonymAnswer>,
}

/// An account and its pseudonym.
#[derive(Serialize, ToSchema)]
struct PseudonymAnswer {
    /// Name of the account, or `(erased)`.
    name: String,
    /// Pseudonym under which the account acts in this channel.
    pseudonym: String,
}

/// Lists the pseudonyms of this node's accounts.
///
/// The roles `admin`, `supervisor` and `auditor` get all accounts. Other roles get only their own
/// account.
#[utoipa::path(
    get, path = "/v1/pseudonyms", operation_id = "list_pseudonyms", tag = "session",
    responses((status = 200, description = "The accounts", body = PseudonymsAnswer)),
)]
pub(crate) async fn pseudonyms(
    State(state): State<AppState>,
    caller: Caller,
) -> Json<PseudonymsAnswer> {
    let channel = state.node.channel();
    let (accounts, erased) = match OVERSIGHT_ROLES.iter().any(|role| caller.roles().contains(role))
    {
        true => (state.accounts.list(), state.accounts.erased_pseudonyms(&channel)),
        false => (vec![caller.account.clone()], Vec::new()),
    };
    let erased = erased
        .into_iter()
        .map(|it| PseudonymAnswer { name: "(erased)".into(), pseudonym: hex::encode(it) });
    let accounts = accounts.iter().flat_map(|account| {
        account.all_pseudonyms(&channel).into_iter().map(|pseudonym| PseudonymAnswer {
            name: account.name().to_owned(),
            pseudonym: hex::encode(pseudonym),
        })
    });
    Json(PseudonymsAnswer { accounts: accounts.chain(erased).collect() })
}

/// The identities of a member.
#[derive(Serialize, ToSchema)]
pub(crate) struct IdentitiesAnswer {
    /// The identities, sorted by id.
    identities: Vec<IdentityAnswer>,
}

/// A signing key that is enrolled on the ledger.
#[derive(Serialize, ToSchema)]
struct IdentityAnswer {
    /// Id of the key.
    id: String,
    /// Id of the key's member.
    member: String,
    /// Roles in which the key may sign.
    roles: Vec<String>,
    /// Start of validity, Unix time in milliseconds.
    valid_from_ms: u64,
    /// End of validity, Unix time in milliseconds; absent if the key does not expire.
    #[serde(skip_serializing_if = "Option::is_none")]
    valid_until_ms: Option<u64>,
    /// Whether the member has revoked the key.
    revoked: bool,
}

impl From<Identity> for IdentityAnswer {
    fn from(identity: Identity) -> IdentityAnswer {
        IdentityAnswer {
            id: KeyId::of(&identity.public_key).to_string(),
            member: identity.member,
            roles: identity.roles.iter().map(ToString::to_string).collect(),
            valid_from_ms: identity.valid_from_ms,
            valid_until_ms: Some(identity.valid_until_ms).filter(|it| *it < Date::LAST.start_ms()),
            revoked: identity.status != IdentityStatus::Active,
        }
    }
}

/// Lists the identities of this node's member.
#[utoipa::path(
    get, path = "/v1/identities", operation_id = "list_identities", tag = "network",
    responses((status = 200, description = "The identities", body = IdentitiesAnswer)),
)]
pub(crate) async fn identities(
    State(node): State<Arc<dyn NodePort>>,
) -> Result<Json<IdentitiesAnswer>, ApiError> {
    let identities = member_identities(&*node, node.member()).await?;
    Ok(Json(IdentitiesAnswer { identities: identities.into_iter().map(Into::into).collect() }))
}

/// Returns all identities of a member, sorted by id.
pub(super) async fn member_identities(
    node: &dyn NodePort,
    member: String,
) -> Result<Vec<Identity>, ApiError> {
    let mut query = IdentitiesQuery { member, after: None, limit: MAX_PAGE };
    let mut identities = Vec::new();
    for _ in 0..MAX_IDENTITIES / MAX_PAGE as usize {
        let (page, _): (IdentityPage, _) =
            query_contract(node, (CONTRACT, "identities"), &query, ConsistencyParam::Local).await?;
        identities.extend(page.items);
        query.after = page.next;
        if query.after.is_none() {
            return Ok(identities);
        }
    }
    let detail = format!(
        "the member has more than {MAX_IDENTITIES} identities; use `precinto identity list`"
    );
    Err(ApiError::new(codes::TOO_MANY_ITEMS, detail))
}
