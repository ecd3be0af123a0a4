//! The members' own contracts: calls that the node signs for an account, and proofs of state.
//!
//! A built-in contract is refused, because direct access would bypass its dedicated routes. For
//! calls, those routes add validation, four-eyes approval and storage in the vault. For queries,
//! they adjust the result for withheld benefits and for members that were removed.

use std::sync::Arc;

use axum::extract::State;
use precinto_ports::{NodePort, OfficerCall, ProofOf, codes};
use precinto_protocol::{
    aeo, agreements,
    call::Signer,
    documents, governance,
    hash::Hash,
    identity::{KeyId, Role},
    outcome::{VoidReason, code},
    policy::Policy,
    proof::ProofBundle,
    records,
    registry::{ContractEntry, RegistryKey},
    tables,
};
use precinto_wire::calls::ContractCallForm;

use crate::{
    access::auth::Caller,
    error::ApiError,
    http::extract::{ApiJson, ApiQuery},
    model::WaitParams,
    proofs::{ProofParam, build_bundle},
    routes::common::calls::{CommandResult, Submitted, submit_and_wait},
};

/// The ids and names of the built-in contracts. A test compares them with the manifests.
const BUILT_IN: [(u32, &str); 11] = [
    (1, governance::CONTRACT),
    (2, aeo::CONTRACT),
    (3, records::control::CONTRACT),
    (4, records::reference::CONTRACT),
    (5, tables::CONTRACT),
    (6, documents::CONTRACT),
    (7, records::details::CONTRACT),
    (8, agreements::CONTRACT),
    (9, records::document::CONTRACT),
    (10, records::table::CONTRACT),
    (11, records::model::CONTRACT),
];

/// The roles in which an account can call, in order of preference. An auditor never writes.
const WRITING_ROLES: [Role; 6] =
    [Role::Officer, Role::Inspector, Role::Annotator, Role::Analyst, Role::Supervisor, Role::Admin];

/// Calls a method of a contract that is not built in.
///
/// The node signs for the account in one role, which the method's policy must accept, and collects
/// the endorsements of other nodes. A policy that needs a second person cannot be met this way.
#[utoipa::path(
    post, path = "/v1/calls", operation_id = "call_contract", tag = "transactions",
    params(WaitParams), request_body = ContractCallForm, responses(Submitted),
)]
pub(crate) async fn call(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<ContractCallForm>,
) -> CommandResult {
    let roles = available_roles(&caller, form.role.as_deref())?;
    let contract = find_own_contract(&*node, &form.contract).await?;
    let policy = policy_of(&contract, &form.method)?;
    let role = choose_role(&*node, &policy, &roles).await?;
    let args = hex::decode(&form.args).map_err(|error| ApiError::field("args", error))?;
    let author = caller.acting_as(role, &node.channel())?;
    let request = OfficerCall { contract: contract.name, method: form.method, args };
    submit_and_wait(&*node, author, &wait, request).await
}

/// Returns the active contract `name`. Fails if that contract has the name or the id of a built-in
/// contract, or runs the same module as a built-in contract.
pub(super) async fn find_own_contract(
    node: &dyn NodePort,
    name: &str,
) -> Result<ContractEntry, ApiError> {
    let contracts = node.contracts().await?;
    let Some(contract) = contracts.iter().find(|it| it.name == name) else {
        let detail = format!("no contract {name:?} is active in this channel");
        return Err(ApiError::new(code::UNKNOWN_CONTRACT, detail));
    };
    let built_in = contracts
        .iter()
        .filter(|it| it.code_hash == contract.code_hash)
        .find_map(|it| BUILT_IN.into_iter().find(|&(id, name)| it.id == id || it.name == name));
    let detail = match built_in {
        None => return Ok(contract.clone()),
        Some((_, built_in)) if built_in == name => format!("the contract {name} is built in"),
        Some((_, built_in)) => {
            format!("{name} has the id or the module of the built-in contract {built_in}")
        }
    };
    Err(ApiError::new(codes::BUILT_IN_CONTRACT, detail))
}

/// Proves all entries of a contract under `prefix`. The contract's registry entry is included
/// because state keys contain only the contract's id, and a verifier needs the name too.
pub(super) async fn prove_state(
    node: &dyn NodePort,
    name: &str,
    prefix: Vec<Vec<u8>>,
) -> Result<ProofBundle, ApiError> {
    let contract = find_own_contract(node, name).await?;
    let entry = RegistryKey::contract(name).map_err(|error| ApiError::field("contract", error))?;
    let claims = vec![
        ProofOf::Records {
            contract: governance::CONTRACT.into(),
            components: entry.components().collect(),
        },
        ProofOf::Records { contract: contract.name, components: prefix },
    ];
    build_bundle(node, ProofParam::Bundle, claims).await
}

/// Returns the caller's roles that can write, or only the `requested` one.
fn available_roles(caller: &Caller, requested: Option<&str>) -> Result<Vec<Role>, ApiError> {
    let mut roles = WRITING_ROLES.to_vec();
    if let Some(name) = requested {
        roles.retain(|role| role.name() == name);
        let unknown = || ApiError::field("role", format!("must be {}", any_of(&WRITING_ROLES)));
        caller.require(*roles.first().ok_or_else(unknown)?)?;
    }
    roles.retain(|role| caller.roles().contains(role));
    if roles.is_empty() {
        let detail = format!("a call needs the role {}", any_of(&WRITING_ROLES));
        return Err(ApiError::new(codes::ROLE_REQUIRED, detail));
    }
    Ok(roles)
}

fn policy_of(contract: &ContractEntry, method: &str) -> Result<Policy, ApiError> {
    contract.policy(method).and_then(|text| text.parse().ok()).ok_or_else(|| {
        let methods: Vec<&str> = contract.policies.iter().map(|it| it.method.as_str()).collect();
        let name = &contract.name;
        let detail = format!("{name} has no method {method:?}; its methods are {methods:?}");
        ApiError::new(code::UNKNOWN_METHOD, detail)
    })
}

/// Returns the first of `roles` that meets `policy` with the fewest endorsements by other nodes.
/// Execution checks the policy again.
async fn choose_role(
    node: &dyn NodePort,
    policy: &Policy,
    roles: &[Role],
) -> Result<Role, ApiError> {
    let nodes = node.nodes().await?;
    let signer =
        |key_id, member, role| Signer { key_id, member, roles: vec![role], pseudonym: None };
    // This node's key signs as the author, so it cannot also endorse.
    let endorsers: Vec<Signer> = nodes
        .into_iter()
        .filter(|it| !it.is_local && it.node.is_active())
        .map(|it| signer(KeyId::of(&it.node.identity_key), it.node.member, Role::Node))
        .collect();
    let endorsements_needed = |role: Role| {
        let author = signer(KeyId(Hash::ZERO), node.member(), role);
        policy.completion(&[author], &endorsers).map(|chosen| chosen.len())
    };
    let mut accepted = WRITING_ROLES.to_vec();
    accepted.retain(|role| endorsements_needed(*role).is_some());
    if accepted.is_empty() {
        let detail =
            format!("one account and the channel's nodes cannot meet the policy `{policy}`");
        let hint = "A node never endorses in a person's role. For approval by a second person, \
                    see docs/integrating/OWN-CONTRACTS.md.";
        return Err(ApiError::new(VoidReason::Endorsements.code(), detail).with_hint(hint));
    }
    let usable = roles.iter().copied().filter(|role| accepted.contains(role));
    usable.min_by_key(|role| endorsements_needed(*role)).ok_or_else(|| {
        let detail = format!("the policy `{policy}` needs the role {}", any_of(&accepted));
        ApiError::new(codes::ROLE_REQUIRED, detail)
    })
}

fn any_of(roles: &[Role]) -> String {
    roles.iter().map(|role| format!("`{role}`")).collect::<Vec<_>>().join(" or ")
}
