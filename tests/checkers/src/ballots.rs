//! The configuration changes only by proposals with enough yes ballots.
//!
//! The checker counts committed `vote` calls and applies enacted actions to its own copy of the
//! configuration. It uses neither the stored proposals nor the rules of
//! `precinto_protocol::governance`.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use precinto_protocol::{
    cbor,
    genesis::Genesis,
    governance::{
        Action, CONTRACT, Configuration, NewNode, PromoteNode, ProposalId, Propose, Recovery,
        ReplaceNode, Vote,
    },
    identity::{MemberId, NodeId},
    registry::{ContractEntry, NodeRole},
};

use crate::{Verdict, Violation, ensure};

const CHECKER: &str = "ballots";

/// Every decision with its own quorum.
const QUORUMS: [&str; 8] =
    ["members", "nodes", "parameters", "policies", "contracts", "protocol", "install", "recovery"];

/// The part of the configuration on which members decide.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Decided {
    /// The active protocol version.
    pub protocol: u32,
    /// The current members.
    pub members: BTreeSet<MemberId>,
    /// The member and the role of each active node.
    pub nodes: BTreeMap<NodeId, (MemberId, NodeRole)>,
    /// The active contracts, by name.
    pub contracts: BTreeMap<String, ContractEntry>,
    /// The parameters, by name.
    pub parameters: BTreeMap<String, u64>,
}

struct TrackedProposal {
    terms: Propose,
    ballots: BTreeMap<MemberId, bool>,
    /// The quorums of its actions, and of the proposals that it cancels.
    quorums: Vec<String>,
    /// Whether the proposal was enacted, withdrawn or cancelled.
    closed: bool,
}

/// The proposals, their ballots, and the configuration that they justify.
pub struct BallotChecker {
    decided: Decided,
    proposals: BTreeMap<ProposalId, TrackedProposal>,
}

impl BallotChecker {
    /// Starts at the genesis.
    pub fn new(genesis: &Genesis) -> BallotChecker {
        let decided = Decided::of(&Configuration::of_genesis(genesis));
        BallotChecker { decided, proposals: BTreeMap::new() }
    }

    /// Returns the configuration that the calls so far justify.
    pub fn decided(&self) -> &Decided {
        &self.decided
    }

    /// Records a committed call of the governance contract by `member`.
    ///
    /// # Errors
    /// A member's second ballot, or a call about a proposal that does not exist.
    pub fn called(&mut self, member: &str, method: &str, args: &[u8]) -> Verdict {
        let malformed = |error| Violation::new(CHECKER, format!("arguments of {method}: {error}"));
        let nodes = &mut self.decided.nodes;
        match method {
            "propose" => {
                let terms: Propose = cbor::decode(args).map_err(malformed)?;
                let mut quorums: Vec<String> =
                    terms.actions.iter().flat_map(quorums).map(Into::into).collect();
                for target in cancelled(&terms.actions) {
                    quorums.extend_from_slice(&self.tracked(target)?.quorums);
                }
                let tracked =
                    TrackedProposal { terms, quorums, ballots: BTreeMap::new(), closed: false };
                self.proposals.insert(self.proposals.len() as u64 + 1, tracked);
            }
            "vote" => {
                let Vote { proposal, approve } = cbor::decode(args).map_err(malformed)?;
                let earlier = self.tracked(proposal)?.ballots.insert(member.into(), approve);
                ensure(earlier.is_none(), CHECKER, || {
                    format!("{member} voted twice on proposal {proposal}")
                })?;
            }
            "withdraw" => self.tracked(cbor::decode(args).map_err(malformed)?)?.closed = true,
            // A member replaces its own node without ballots. The successor inherits the voter
            // slot.
            "replace-node" => {
                let ReplaceNode { successor, .. } = cbor::decode(args).map_err(malformed)?;
                if let Some((_, role)) = nodes.remove(&successor.replaces) {
                    let role = if role == NodeRole::Learner { role } else { NodeRole::Joining };
                    nodes.insert(successor.id, (member.into(), role));
                }
            }
            "promote-node" => {
                let PromoteNode { node } = cbor::decode(args).map_err(malformed)?;
                if let Some((_, role @ NodeRole::Joining)) = nodes.get_mut(&node) {
                    *role = NodeRole::Voter;
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// Applies a proposal that a node enacted at this ledger time and height, and returns its
    /// actions.
    ///
    /// # Errors
    /// The proposal lacks yes ballots, is closed, has expired, is not due yet, or cancels a closed
    /// proposal.
    pub fn enacted(
        &mut self,
        id: ProposalId,
        time_ms: u64,
        height: u64,
    ) -> Result<Vec<Action>, Violation> {
        let tracked = self.tracked(id)?;
        let Propose { actions, expires_ms, not_before_ms, not_before_height, .. } =
            tracked.terms.clone();
        let in_time = (not_before_ms..expires_ms).contains(&time_ms) && not_before_height <= height;
        ensure(in_time && !tracked.closed, CHECKER, || {
            format!("proposal {id} is enacted at {time_ms} ms, but is closed, expired or not due")
        })?;
        tracked.closed = true;
        let ballots = &self.proposals[&id].ballots;
        let members = &self.decided.members;
        let votes =
            |member: &&MemberId| !actions.contains(&Action::RemoveMember((*member).clone()));
        let approves = |member: &&MemberId| ballots.get(*member) == Some(&true);
        let electorate = members.iter().filter(votes).count() as u64;
        let yes = members.iter().filter(votes).filter(approves).count() as u64;
        let reaches = |quorum| match self.decided.parameters.get(&format!("quorum-{quorum}")) {
            Some(percent) => 100 * yes >= percent * electorate,
            None => 3 * yes >= 2 * electorate,
        };
        let consents = |action: &Action| match action {
            Action::AddNode(node) => approves(&&node.member),
            _ => true,
        };
        let enough = 2 * yes > members.len() as u64
            && self.proposals[&id].quorums.iter().all(reaches)
            && actions.iter().all(consents);
        ensure(enough, CHECKER, || {
            format!("proposal {id} is enacted with the ballots {ballots:?} of {members:?}")
        })?;
        for target in cancelled(&actions) {
            let was_closed = std::mem::replace(&mut self.tracked(target)?.closed, true);
            ensure(!was_closed, CHECKER, || {
                format!("proposal {id} cancels the closed proposal {target}")
            })?;
        }
        actions.iter().for_each(|action| self.decided.apply(action));
        Ok(actions)
    }

    /// Applies a recovery, which root keys decide without ballots.
    pub fn recovered(&mut self, recovery: &Recovery) {
        self.decided.nodes.retain(|id, (_, role)| {
            let votes = recovery.survivors.voters.contains(id);
            *role = if votes { NodeRole::Voter } else { NodeRole::Learner };
            recovery.survivors.contains(*id)
        });
        recovery.successors.iter().for_each(|node| self.decided.add(node));
    }

    /// Compares a node's configuration with the one that the calls so far justify.
    ///
    /// # Errors
    /// The configuration changed without an enacted proposal, or not as the proposal says.
    pub fn expect(&self, at: &str, configuration: &Configuration) -> Verdict {
        let found = Decided::of(configuration);
        ensure(found == self.decided, CHECKER, || {
            format!("{at}: the registry has {found:?}, but the ballots justify {:?}", self.decided)
        })
    }

    fn tracked(&mut self, id: ProposalId) -> Result<&mut TrackedProposal, Violation> {
        let unknown = || Violation::new(CHECKER, format!("proposal {id} was never made"));
        self.proposals.get_mut(&id).ok_or_else(unknown)
    }
}

/// Returns the proposals that the actions cancel.
fn cancelled(actions: &[Action]) -> BTreeSet<ProposalId> {
    let target = |action: &Action| match action {
        Action::CancelProposal { proposal, .. } => Some(*proposal),
        _ => None,
    };
    actions.iter().filter_map(target).collect()
}

/// Returns the quorums that an action must reach.
fn quorums(action: &Action) -> Vec<&str> {
    match action {
        Action::AddMember(_) | Action::RemoveMember(_) => vec!["members"],
        Action::AddNode(_) | Action::RetireNode(_) | Action::SetRole { .. } => vec!["nodes"],
        Action::SetParameter(it) => {
            it.name.strip_prefix("quorum-").into_iter().chain(["parameters"]).collect()
        }
        Action::SetPolicy { contract, .. } if contract != CONTRACT => vec!["policies"],
        Action::InstallContract(it) if it.name != CONTRACT => vec!["contracts", "policies"],
        Action::ActivateProtocol(_) => vec!["protocol"],
        // The quorums that the proposer names do not count.
        Action::CancelProposal { .. } => Vec::new(),
        _ => QUORUMS.into(),
    }
}

impl Decided {
    fn of(configuration: &Configuration) -> Decided {
        let Configuration { protocol, members, contracts, parameters, .. } = configuration;
        let nodes = configuration.active_nodes();
        Decided {
            protocol: *protocol,
            members: members.iter().map(|it| it.id.clone()).collect(),
            nodes: nodes.map(|it| (it.id, (it.member.clone(), it.role))).collect(),
            contracts: contracts.iter().map(|it| (it.name.clone(), it.clone())).collect(),
            parameters: parameters.iter().map(|it| (it.name.clone(), it.value)).collect(),
        }
    }

    fn add(&mut self, node: &NewNode) {
        self.nodes.insert(node.request.successor.id, (node.member.clone(), node.role));
    }

    fn apply(&mut self, action: &Action) {
        action.new_nodes().iter().for_each(|node| self.add(node));
        match action.clone() {
            Action::AddMember(applicant) => self.members.extend([applicant.member.id]),
            Action::RemoveMember(member) => {
                self.members.remove(&member);
                self.nodes.retain(|_, (owner, _)| *owner != member);
            }
            Action::RetireNode(node) => self.nodes.retain(|id, _| *id != node),
            Action::SetRole { node, role } => {
                self.nodes.entry(node).and_modify(|(_, old)| *old = role);
            }
            Action::SetParameter(it) => self.parameters.extend([(it.name, it.value)]),
            Action::SetPolicy { contract, policy } => {
                let entry = self.contracts.get_mut(&contract).into_iter();
                let policies = entry.flat_map(|it| &mut it.policies);
                policies
                    .filter(|it| it.method == policy.method)
                    .for_each(|it| *it = policy.clone());
            }
            Action::InstallContract(it) => {
                let version = self.contracts.get(&it.name).map_or(1, |old| old.version + 1);
                let id = it.id;
                let name = it.name;
                let code_hash = it.code_hash;
                let policies = it.policies;
                let entry = ContractEntry { id, name: name.clone(), version, code_hash, policies };
                self.contracts.insert(name, entry);
            }
            Action::ActivateProtocol(version) => {
                self.protocol = version;
                self.parameters.insert("protocol-version".into(), version.into());
            }
            _ => {}
        }
    }
}
