//! The request body of a proposal, and its conversion to the contract's arguments.

use precinto_protocol::{
    aeo::DAY_MS,
    genesis::Parameter,
    governance::{Action, Installation, Propose},
    hash::Hash,
    registry::{MethodPolicy, NodeRole},
};
use serde::Deserialize;
use utoipa::ToSchema;

use super::decode_field;
use crate::error::ApiError;

const DEFAULT_LIFETIME_MS: u64 = 30 * DAY_MS;

/// A proposal to change the channel.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct GovernanceProposalForm {
    /// The reason, for the other members: up to 1000 bytes.
    reason: String,
    /// 1 to 16 actions, which take effect together or not at all.
    actions: Vec<ActionForm>,
    /// Time at which the proposal expires, Unix time in milliseconds. Default: in 30 days.
    expires_ms: Option<u64>,
    /// Earliest time at which the proposal takes effect, Unix time in milliseconds.
    not_before_ms: Option<u64>,
    /// Earliest height at which the proposal takes effect.
    not_before_height: Option<u64>,
    /// Whether to submit the proposal even if it has warnings, or if this node lacks one of its
    /// modules.
    #[serde(default)]
    pub(super) force: bool,
}

/// One action of a proposal.
#[derive(Deserialize, ToSchema)]
#[serde(tag = "kind", rename_all = "kebab-case", deny_unknown_fields)]
enum ActionForm {
    /// Adds a member or a node.
    Add {
        /// The signed action of a join request: CBOR in base64.
        action: String,
    },
    /// Removes a member and retires its nodes.
    RemoveMember {
        /// Id of the member.
        member: String,
    },
    /// Retires a node.
    RetireNode {
        /// Id of the node.
        node: u64,
    },
    /// Makes a node a voter or a learner.
    SetRole {
        /// Id of the node.
        node: u64,
        /// `voter` or `learner`.
        role: String,
    },
    /// Sets a parameter.
    SetParameter {
        /// Name of the parameter.
        name: String,
        /// The new value.
        value: u64,
    },
    /// Sets the policy of a method.
    SetPolicy {
        /// Name of the contract.
        contract: String,
        /// Name of the method.
        method: String,
        /// The new policy.
        policy: String,
    },
    /// Installs or upgrades a contract.
    InstallContract {
        /// Name of the contract.
        name: String,
        /// Id of the contract, from its manifest.
        id: u32,
        /// SHA-256 of the module.
        code_hash: String,
        /// The policies of all methods.
        policies: Vec<MethodPolicyForm>,
    },
    /// Activates the next protocol version.
    ActivateProtocol {
        /// The version.
        version: u32,
    },
    /// Cancels a pending proposal. The cancellation needs the same quorum as that proposal.
    CancelProposal {
        /// Number of the proposal.
        proposal: u64,
    },
}

/// The policy of one method.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct MethodPolicyForm {
    /// Name of the method.
    method: String,
    /// The policy.
    policy: String,
}

impl GovernanceProposalForm {
    pub(super) fn into_terms(self, now_ms: u64) -> Result<Propose, ApiError> {
        let actions =
            self.actions.into_iter().enumerate().map(|(index, form)| form.into_action(index));
        Ok(Propose {
            actions: actions.collect::<Result<_, _>>()?,
            reason: self.reason,
            expires_ms: self.expires_ms.unwrap_or(now_ms + DEFAULT_LIFETIME_MS),
            not_before_ms: self.not_before_ms.unwrap_or(0),
            not_before_height: self.not_before_height.unwrap_or(0),
        })
    }
}

impl ActionForm {
    fn into_action(self, index: usize) -> Result<Action, ApiError> {
        let field = |name: &str| format!("actions[{index}].{name}");
        Ok(match self {
            ActionForm::Add { action } => {
                let action: Action = decode_field(&field("action"), &action)?;
                if !matches!(action, Action::AddMember(_) | Action::AddNode(_)) {
                    return Err(ApiError::field(&field("action"), "must add a member or a node"));
                }
                action
            }
            ActionForm::RemoveMember { member } => Action::RemoveMember(member),
            ActionForm::RetireNode { node } => Action::RetireNode(node),
            ActionForm::SetRole { node, role } => match role.as_str() {
                "voter" => Action::SetRole { node, role: NodeRole::Voter },
                "learner" => Action::SetRole { node, role: NodeRole::Learner },
                _ => return Err(ApiError::field(&field("role"), "must be `voter` or `learner`")),
            },
            ActionForm::SetParameter { name, value } => {
                Action::SetParameter(Parameter { name, value })
            }
            ActionForm::SetPolicy { contract, method, policy } => {
                Action::SetPolicy { contract, policy: MethodPolicy { method, policy } }
            }
            ActionForm::InstallContract { name, id, code_hash, policies } => {
                let code_hash = code_hash
                    .parse::<Hash>()
                    .map_err(|error| ApiError::field(&field("code_hash"), error))?;
                let mut policies: Vec<MethodPolicy> = policies
                    .into_iter()
                    .map(|it| MethodPolicy { method: it.method, policy: it.policy })
                    .collect();
                policies.sort_by(|a, b| a.method.cmp(&b.method));
                Action::InstallContract(Installation { name, id, code_hash, policies })
            }
            ActionForm::ActivateProtocol { version } => Action::ActivateProtocol(version),
            ActionForm::CancelProposal { proposal } => {
                // The contract fills in `quorums` from the proposal that is cancelled.
                Action::CancelProposal { proposal, quorums: Vec::new() }
            }
        })
    }
}
