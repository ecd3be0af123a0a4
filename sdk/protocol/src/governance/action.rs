//! The actions of a proposal, and their effect on a configuration.

use alloc::{format, string::String, vec::Vec};
use core::slice;

use minicbor::{Decode, Encode};

use super::{
    Applicant, CONTRACT, Configuration, FormerMember, MAX_ID_STEP, NewNode, Objection, ProposalId,
    Quorum, code, validation::REQUIRED_GOVERNANCE_METHODS,
};
use crate::{
    genesis::Parameter,
    hash::Hash,
    identity::{MemberId, NodeId},
    limits::GOVERNED_VERSION,
    registry::{ContractEntry, MethodPolicy, Node, NodeRole, SYSTEM_CONTRACT, parameter},
};

/// A contract version to be installed.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Installation {
    /// The contract's name. An installed contract with this name is upgraded and keeps its state.
    #[n(0)]
    pub name: String,
    /// The contract's id, from its manifest.
    #[n(1)]
    pub id: u32,
    /// SHA-256 of the module.
    #[n(2)]
    pub code_hash: Hash,
    /// The policies of all its methods, sorted by method.
    #[n(3)]
    pub policies: Vec<MethodPolicy>,
}

/// One step of a proposal.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
#[allow(clippy::large_enum_variant, reason = "a proposal has few actions")]
#[non_exhaustive]
pub enum Action {
    /// Admits a member with its admin and nodes.
    #[n(0)]
    AddMember(#[n(0)] Applicant),
    /// Removes a member, retires its nodes and ends the validity of its keys.
    #[n(1)]
    RemoveMember(#[n(0)] MemberId),
    /// Registers another node of a member. That member must vote yes.
    #[n(2)]
    AddNode(#[n(0)] NewNode),
    /// Retires a node.
    #[n(3)]
    RetireNode(#[n(0)] NodeId),
    /// Makes a node a voter or a learner.
    #[n(4)]
    SetRole {
        /// The node.
        #[n(0)]
        node: NodeId,
        /// The node's new role.
        #[n(1)]
        role: NodeRole,
    },
    /// Sets a parameter.
    #[n(5)]
    SetParameter(#[n(0)] Parameter),
    /// Sets the policy of an existing method.
    #[n(6)]
    SetPolicy {
        /// The contract's name.
        #[n(0)]
        contract: String,
        /// The method and its new policy.
        #[n(1)]
        policy: MethodPolicy,
    },
    /// Installs or upgrades a contract.
    #[n(7)]
    InstallContract(#[n(0)] Installation),
    /// Activates the next protocol version.
    #[n(8)]
    ActivateProtocol(#[n(0)] u32),
    /// Closes a pending proposal, even an accepted one.
    #[n(9)]
    CancelProposal {
        /// The proposal.
        #[n(0)]
        proposal: ProposalId,
        /// The quorums of the proposal to be cancelled. The cancellation must reach the same
        /// quorums. The contract sets this field.
        #[n(1)]
        quorums: Vec<Quorum>,
    },
}

impl Action {
    /// Returns the quorums that the action must reach. An action that could bypass another quorum
    /// must reach that one too.
    pub fn quorums(&self) -> Vec<Quorum> {
        match self {
            Action::AddMember(_) | Action::RemoveMember(_) => [Quorum::Members].into(),
            Action::AddNode(_) | Action::RetireNode(_) | Action::SetRole { .. } => {
                [Quorum::Nodes].into()
            }
            Action::SetParameter(setting) => {
                // If the parameter defines a quorum, changing it requires that quorum too.
                setting.name.parse().into_iter().chain([Quorum::Parameters]).collect()
            }
            // `CONTRACT` is the name of the governance contract. That contract enforces every
            // quorum, so a change to it could bypass any of them.
            Action::SetPolicy { contract: name, .. }
            | Action::InstallContract(Installation { name, .. })
                if name == CONTRACT =>
            {
                Quorum::ALL.into()
            }
            Action::SetPolicy { .. } => [Quorum::Policies].into(),
            Action::InstallContract(_) => [Quorum::Contracts, Quorum::Policies].into(),
            Action::ActivateProtocol(_) => [Quorum::Protocol].into(),
            Action::CancelProposal { quorums, .. } => quorums.clone(),
        }
    }

    /// Returns the nodes that the action registers.
    pub fn new_nodes(&self) -> &[NewNode] {
        match self {
            Action::AddMember(applicant) => &applicant.nodes,
            Action::AddNode(node) => slice::from_ref(node),
            _ => &[],
        }
    }
}

impl Configuration {
    /// Returns the configuration after `actions`, which take effect together at ledger time
    /// `time_ms`.
    ///
    /// # Errors
    /// [`code::INVALID_CHANGE`], [`code::WOULD_LOSE_QUORUM`] and [`code::PROTOCOL_TOO_OLD`].
    pub fn after(&self, actions: &[Action], time_ms: u64) -> Result<Configuration, Objection> {
        let mut after = self.clone();
        for action in actions {
            if after.protocol < GOVERNED_VERSION && !matches!(action, Action::ActivateProtocol(_)) {
                let message = format!(
                    "the channel runs protocol version 1: activate version {GOVERNED_VERSION} first"
                );
                return Err(Objection::new(code::PROTOCOL_TOO_OLD, message));
            }
            after.apply(action, time_ms)?;
        }
        self.check_quorum(&after)?;
        self.check_change(&after)?;
        Ok(after)
    }

    fn apply(&mut self, action: &Action, time_ms: u64) -> Result<(), Objection> {
        match action {
            Action::AddMember(applicant) => self.add_member(applicant)?,
            Action::RemoveMember(id) => {
                let index = self.members.iter().position(|member| member.id == *id);
                let index =
                    index.ok_or_else(|| Objection::invalid(format!("{id:?} is not a member")))?;
                self.former
                    .push(FormerMember { member: self.members.remove(index), removed_ms: time_ms });
                for node in self.nodes.iter_mut().filter(|node| node.member == *id) {
                    node.retired_ms.get_or_insert(time_ms);
                }
            }
            Action::AddNode(new) => self.add_node(new)?,
            Action::RetireNode(id) => self.active_node_mut(*id)?.retired_ms = Some(time_ms),
            Action::SetRole { node, role } => {
                self.active_node_mut(*node)?.role = assignable_role(*role)?
            }
            Action::SetParameter(setting) if setting.name == parameter::PROTOCOL_VERSION => {
                return Err(Objection::invalid(
                    "protocol-version changes only by the activation of a version",
                ));
            }
            Action::SetParameter(setting) => self.set_parameter(&setting.name, setting.value),
            Action::SetPolicy { contract, policy } => {
                let entry = self.contracts.iter_mut().find(|it| it.name == *contract);
                let current_policy = entry.and_then(|entry| {
                    entry.policies.iter_mut().find(|it| it.method == policy.method)
                });
                let unknown_method_message = || {
                    format!("no installed contract {contract:?} has a method {:?}", policy.method)
                };
                *current_policy.ok_or_else(|| Objection::invalid(unknown_method_message()))? =
                    policy.clone();
            }
            Action::InstallContract(installation) => self.install(installation)?,
            Action::ActivateProtocol(version) => {
                let next = self.protocol.saturating_add(1);
                if *version != next {
                    return Err(Objection::invalid(format!(
                        "the next protocol version is {next}, not {version}"
                    )));
                }
                self.protocol = next;
                self.set_parameter(parameter::PROTOCOL_VERSION, next.into());
            }
            Action::CancelProposal { .. } => {}
        }
        Ok(())
    }

    pub(super) fn active_node_mut(&mut self, id: NodeId) -> Result<&mut Node, Objection> {
        let node = self.nodes.iter_mut().find(|node| node.id == id && node.is_active());
        node.ok_or_else(|| Objection::invalid(format!("node {id} is not an active node")))
    }

    fn add_member(&mut self, applicant: &Applicant) -> Result<(), Objection> {
        let id = &applicant.member.id;
        if self.member(id).is_some() || self.former.iter().any(|it| it.member.id == *id) {
            return Err(Objection::invalid(format!("the member id {id} is or was in use")));
        }
        if applicant.nodes.is_empty() || applicant.nodes.iter().any(|node| node.member != *id) {
            return Err(Objection::invalid(format!(
                "member {id} must bring at least one node, and only its own"
            )));
        }
        let index = self.members.partition_point(|member| member.id < *id);
        self.members.insert(index, applicant.member.clone());
        applicant.nodes.iter().try_for_each(|node| self.add_node(node))
    }

    pub(super) fn add_node(&mut self, new: &NewNode) -> Result<(), Objection> {
        let node = Node { role: assignable_role(new.role)?, ..new.node() };
        let id = node.id;
        let highest_id = self.nodes.last().map_or(0, |node| node.id);
        let problem = if self.member(&node.member).is_none() {
            format!("{:?} is not a member", node.member)
        } else if id == 0 || self.node(id).is_some() || id > highest_id.saturating_add(MAX_ID_STEP)
        {
            format!(
                "the id is or was in use, or is out of range; the next id is {}",
                highest_id.saturating_add(1)
            )
        } else if self.nodes.iter().any(|known| known.storage_id == node.storage_id) {
            "its storage is already registered".into()
        } else {
            self.nodes.insert(self.nodes.partition_point(|known| known.id < id), node);
            return Ok(());
        };
        Err(Objection::invalid(format!("node {id}: {problem}")))
    }

    fn set_parameter(&mut self, name: &str, value: u64) {
        self.parameters.retain(|it| it.name != name);
        let index = self.parameters.partition_point(|it| it.name.as_str() < name);
        self.parameters.insert(index, Parameter { name: name.into(), value });
    }

    fn install(&mut self, new: &Installation) -> Result<(), Objection> {
        let Installation { name, id, code_hash, policies } = new.clone();
        let invalid =
            |problem: String| Err(Objection::invalid(format!("contract {name}: {problem}")));
        let version = match self
            .contracts
            .iter()
            .find(|installed| installed.name == name || installed.id == id)
        {
            Some(installed) if installed.name != name || installed.id != id => {
                return invalid(format!(
                    "id {id} conflicts with contract {}, which has id {}",
                    installed.name, installed.id
                ));
            }
            Some(installed)
                if installed.code_hash == code_hash && installed.policies == policies =>
            {
                return invalid("this module is already active".into());
            }
            Some(installed) => installed.version.saturating_add(1),
            None if id == SYSTEM_CONTRACT => return invalid("id 0 is reserved".into()),
            None => 1,
        };
        if self.contracts.iter().any(|installed| installed.id == id && installed.name != name) {
            return invalid(format!("id {id} is in use"));
        }
        let is_missing =
            |method: &&str| name == CONTRACT && !policies.iter().any(|it| it.method == *method);
        if let Some(method) = REQUIRED_GOVERNANCE_METHODS.into_iter().find(is_missing) {
            return invalid(format!(
                "without the method {method}, members could never decide again"
            ));
        }
        self.contracts.retain(|it| it.name != name);
        let index = self.contracts.partition_point(|it| it.name < name);
        self.contracts.insert(index, ContractEntry { id, name, version, code_hash, policies });
        Ok(())
    }

    /// Refuses a change that the Raft group or the signers could not complete. A retired node stops
    /// immediately, so the remaining nodes must form a majority of both the old Raft group and the
    /// old signer set.
    fn check_quorum(&self, after: &Configuration) -> Result<(), Objection> {
        let refuse = |message: String| Err(Objection::new(code::WOULD_LOSE_QUORUM, message));
        if self.nodes == after.nodes {
            return Ok(());
        }
        let voters = &self.membership.voters;
        let remaining_voters = || after.active_nodes().filter(|node| voters.contains(&node.id));
        let remaining_count = remaining_voters().count();
        let voter_count = voters.len();
        if 2 * remaining_count <= voter_count {
            return refuse(format!(
                "only {remaining_count} of {voter_count} voters would remain, which is not a majority: \
                 add a voter first, or make the leaving voter a learner first"
            ));
        }
        if !remaining_voters().any(|node| node.role == NodeRole::Voter) {
            return refuse(
                "none of the current voters would remain a voter: change them in two proposals"
                    .into(),
            );
        }
        if after.sealing_members(|_| true).len() < self.signers.majority() {
            return refuse(
                "too few of the current signers would remain to seal the new signer set".into(),
            );
        }
        let has_active_node = |id: &str| after.active_nodes().any(|node| node.member == id);
        match self
            .operating_members()
            .find(|member| after.member(&member.id).is_some() && !has_active_node(&member.id))
        {
            Some(member) => {
                refuse(format!("{} would have no node: remove the member instead", member.id))
            }
            None => Ok(()),
        }
    }
}

fn assignable_role(role: NodeRole) -> Result<NodeRole, Objection> {
    match role {
        NodeRole::Joining => Err(Objection::invalid("a node's role must be voter or learner")),
        role => Ok(role),
    }
}
