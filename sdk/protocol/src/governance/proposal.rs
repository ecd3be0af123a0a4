//! Proposals: their ballots, their installation reports, and the steps from open to enacted.

use alloc::{collections::BTreeSet, format, string::String, vec::Vec};

use minicbor::{Decode, Encode};

use super::{Action, Change, Configuration, Objection, Quorum, Subject, code};
use crate::{
    aeo::DAY_MS,
    cbor,
    hash::Hash,
    identity::{MemberId, NodeId},
    names::named,
    proof::CheckSignature,
};

/// Sequence number of a proposal within its channel, starting at 1. The methods `withdraw` and
/// `advance` take it as their argument, and `propose` returns it.
pub type ProposalId = u64;

/// Maximum number of actions of a proposal.
pub const MAX_ACTIONS: usize = 16;
/// Maximum length of a proposal's reason, in bytes.
pub const MAX_REASON_BYTES: usize = 1000;
/// Maximum length of the problem in an installation report, in bytes.
pub const MAX_PROBLEM_BYTES: usize = 160;
/// Maximum time from a proposal to its expiry, in milliseconds.
pub const MAX_PROPOSAL_MS: u64 = 366 * DAY_MS;
/// Maximum number of open and accepted proposals of one member.
pub const MAX_OPEN_PER_MEMBER: usize = 8;
/// Maximum number of nodes that one proposal may register. Each registration uses fuel and emits
/// events, and both are limited per transaction.
const MAX_NEW_NODES: usize = 8;
/// Maximum encoded size of a new proposal, in bytes. It is below the size limit of a state value,
/// to leave space for the ballots and reports that are added later.
const MAX_PROPOSAL_BYTES: usize = 14 * 1024;

/// Arguments of the method `propose`. Proposing does not count as a yes vote.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Propose {
    /// The actions, which take effect together or not at all.
    #[n(0)]
    pub actions: Vec<Action>,
    /// The reason, for the other members.
    #[n(1)]
    pub reason: String,
    /// Ledger time at which the proposal expires unless it has taken effect, Unix time in
    /// milliseconds.
    #[n(2)]
    pub expires_ms: u64,
    /// Earliest ledger time at which the proposal takes effect; 0 for no limit.
    #[n(3)]
    pub not_before_ms: u64,
    /// Earliest height at which the proposal takes effect; 0 for no limit.
    #[n(4)]
    pub not_before_height: u64,
}

/// Method `vote`: the ballot of the caller's member. A ballot is final.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Vote {
    /// The proposal.
    #[n(0)]
    pub proposal: ProposalId,
    /// Yes or no.
    #[n(1)]
    pub approve: bool,
}

/// Method `installed`: the calling node reports whether it can execute a proposal's modules and
/// protocol version.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Installed {
    /// The proposal.
    #[n(0)]
    pub proposal: ProposalId,
    /// The reason why the node cannot execute the proposed module or protocol version; absent on
    /// success.
    #[n(1)]
    pub problem: Option<String>,
}

/// A member's ballot.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Ballot {
    /// The member.
    #[n(0)]
    pub member: MemberId,
    /// Yes or no.
    #[n(1)]
    pub approve: bool,
    /// Ledger time of the ballot, Unix time in milliseconds.
    #[n(2)]
    pub time_ms: u64,
}

/// A node's latest report on a proposal.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct InstallReport {
    /// The node.
    #[n(0)]
    pub node: NodeId,
    /// Ledger time of the report, Unix time in milliseconds.
    #[n(1)]
    pub time_ms: u64,
    /// The reason why the node cannot execute the proposed module or protocol version; absent on
    /// success.
    #[n(2)]
    pub problem: Option<String>,
}

named! {
    /// The status of a proposal. Only `open` and `accepted` can change.
    pub enum ProposalStatus {
        /// Members are voting.
        Open = 0, "open";
        /// The quorum is reached, but the proposal cannot take effect yet. [`Waiting`] lists the
        /// possible reasons.
        Accepted = 1, "accepted";
        /// The proposal has taken effect.
        Enacted = 2, "enacted";
        /// The quorum can no longer be reached.
        Rejected = 3, "rejected";
        /// The proposal did not take effect before its expiry.
        Expired = 4, "expired";
        /// The proposal was accepted, but conflicted with a later change.
        Failed = 5, "failed";
        /// The proposer withdrew it, or another proposal cancelled it.
        Withdrawn = 6, "withdrawn";
    }
}

named! {
    /// The condition for which an accepted proposal waits.
    pub enum Waiting {
        /// Too few nodes have installed its modules or support its protocol version.
        Installs = 0, "installs";
        /// The proposal's `not_before_ms` is not reached.
        Time = 1, "time";
        /// The proposal's `not_before_height` is not reached.
        Height = 2, "height";
        /// The Raft group is completing an earlier change of nodes.
        NodeChange = 3, "node-change";
    }
}

/// A proposal as the registry stores it.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Proposal {
    /// The proposal's number.
    #[n(0)]
    pub id: ProposalId,
    /// The member that submitted the proposal.
    #[n(1)]
    pub proposer: MemberId,
    /// Ledger time of the submission, Unix time in milliseconds.
    #[n(2)]
    pub created_ms: u64,
    /// The proposal's actions, reason and times.
    #[n(3)]
    pub terms: Propose,
    /// The changes on which members vote. The proposal fails if its actions would produce different
    /// changes by the time it takes effect.
    #[n(4)]
    pub changes: Vec<Change>,
    /// The proposal's status.
    #[n(5)]
    pub status: ProposalStatus,
    /// The members entitled to vote. [`Proposal::advance`] updates this list.
    #[n(6)]
    pub electorate: Vec<MemberId>,
    /// Number of yes votes needed. [`Proposal::advance`] updates this number.
    #[n(7)]
    pub needed: u32,
    /// The ballots, in the order in which they were cast.
    #[n(8)]
    pub ballots: Vec<Ballot>,
    /// The installation reports, at most one per node.
    #[n(9)]
    pub installs: Vec<InstallReport>,
    /// Ledger time at which the status became final, Unix time in milliseconds.
    #[n(10)]
    pub closed_ms: Option<u64>,
    /// The reason why an accepted proposal failed or expired, or the proposal that cancelled this
    /// one.
    #[n(11)]
    pub failure: Option<String>,
}

/// Event `governance.proposal`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ProposalEvent {
    /// The proposal.
    #[n(0)]
    pub proposal: ProposalId,
    /// The method that was called: `propose`, `vote`, `installed`, `withdraw` or `advance`.
    #[n(1)]
    pub change: String,
    /// The proposal's status afterwards.
    #[n(2)]
    pub status: ProposalStatus,
}

impl Propose {
    /// Returns the proposals that these terms cancel.
    pub fn cancels(&self) -> Vec<ProposalId> {
        let cancelled = self.actions.iter().filter_map(|action| match action {
            Action::CancelProposal { proposal, .. } => Some(*proposal),
            _ => None,
        });
        cancelled.take(MAX_ACTIONS).collect()
    }

    /// Copies the quorums of `target` into each action that cancels it, so that cancelling a
    /// proposal needs the same quorums as accepting it.
    ///
    /// # Errors
    /// The errors of [`Proposal::check_pending`].
    pub fn inherit_quorums(&mut self, target: &Proposal, time_ms: u64) -> Result<(), Objection> {
        target.check_pending(time_ms)?;
        let target_quorums: Vec<Quorum> =
            target.terms.actions.iter().flat_map(Action::quorums).collect();
        for action in &mut self.actions {
            if let Action::CancelProposal { proposal, quorums } = action
                && *proposal == target.id
            {
                *quorums =
                    Quorum::ALL.iter().copied().filter(|it| target_quorums.contains(it)).collect();
            }
        }
        Ok(())
    }

    /// Checks the terms, and the proofs of possession of new keys, at ledger time `time_ms`.
    fn check(
        &self,
        channel: &Hash,
        time_ms: u64,
        check: CheckSignature<'_>,
    ) -> Result<(), Objection> {
        let removals = self.actions.iter().filter(|it| matches!(it, Action::RemoveMember(_)));
        let problem = if !(1..=MAX_ACTIONS).contains(&self.actions.len()) {
            format!("a proposal must have 1 to {MAX_ACTIONS} actions")
        } else if removals.count() > 1 {
            "a proposal can remove at most one member".into()
        } else if self.actions.iter().flat_map(Action::new_nodes).count() > MAX_NEW_NODES {
            format!("a proposal can register at most {MAX_NEW_NODES} nodes")
        } else if self.reason.trim().is_empty()
            || self.reason.len() > MAX_REASON_BYTES
            || self.reason.chars().any(|c| c.is_control() && c != '\n')
        {
            format!("the reason must be text of 1 to {MAX_REASON_BYTES} bytes")
        } else if self.expires_ms <= time_ms || self.expires_ms - time_ms > MAX_PROPOSAL_MS {
            "the expiry must be in the future, and at most a year from now".into()
        } else if self.not_before_ms >= self.expires_ms {
            "the proposal would expire before it could take effect".into()
        } else {
            return self.actions.iter().try_for_each(|action| match action {
                Action::AddMember(applicant) => applicant.verify(channel, check),
                Action::AddNode(node) => node.verify(channel, check),
                _ => Ok(()),
            });
        };
        Err(Objection::invalid(problem))
    }
}

impl Proposal {
    /// Checks `terms` against the configuration at ledger time `time_ms`, and returns the open
    /// proposal.
    ///
    /// # Errors
    /// [`code::NO_POSSESSION`], and those of [`Configuration::after`].
    pub fn new(
        (id, proposer): (ProposalId, MemberId),
        terms: Propose,
        (channel, time_ms): (&Hash, u64),
        configuration: &Configuration,
        check: CheckSignature<'_>,
    ) -> Result<Proposal, Objection> {
        terms.check(channel, time_ms, check)?;
        let changes = configuration.changes(&configuration.after(&terms.actions, time_ms)?);
        let mut proposal = Proposal {
            id,
            proposer,
            created_ms: time_ms,
            terms,
            changes,
            status: ProposalStatus::Open,
            electorate: Vec::new(),
            needed: 0,
            ballots: Vec::new(),
            installs: Vec::new(),
            closed_ms: None,
            failure: None,
        };
        proposal.update_electorate(configuration);
        if proposal.changes.is_empty() && proposal.terms.cancels().is_empty() {
            return Err(Objection::invalid("the proposal would change nothing"));
        }
        if proposal.needed as usize > proposal.electorate.len() {
            return Err(Objection::invalid(
                "the remaining members are not more than half of all members: leave the channel instead",
            ));
        }
        if let Some(id) =
            proposal.required().into_iter().find(|id| !proposal.electorate.contains(id))
        {
            return Err(Objection::invalid(format!(
                "{id} cannot vote on this proposal, so it cannot get a node by it"
            )));
        }
        if cbor::encode(&proposal).len() > MAX_PROPOSAL_BYTES {
            return Err(Objection::invalid(format!(
                "the proposal exceeds {MAX_PROPOSAL_BYTES} bytes: split it"
            )));
        }
        Ok(proposal)
    }

    /// Whether the proposal is open or accepted.
    pub fn is_pending(&self) -> bool {
        matches!(self.status, ProposalStatus::Open | ProposalStatus::Accepted)
    }

    /// Refuses a call on a proposal that is closed, or has expired at ledger time `time_ms`.
    ///
    /// # Errors
    /// [`code::PROPOSAL_EXPIRED`] and [`code::PROPOSAL_CLOSED`].
    pub fn check_pending(&self, time_ms: u64) -> Result<(), Objection> {
        let Proposal { id, status, .. } = self;
        if *status == ProposalStatus::Expired
            || (self.is_pending() && time_ms >= self.terms.expires_ms)
        {
            return Err(Objection::new(
                code::PROPOSAL_EXPIRED,
                format!("proposal {id} has expired"),
            ));
        }
        if !self.is_pending() {
            return Err(Objection::new(
                code::PROPOSAL_CLOSED,
                format!("proposal {id} is already {status}"),
            ));
        }
        Ok(())
    }

    /// Returns the member that the proposal removes. That member does not vote.
    pub fn removes(&self) -> Option<&MemberId> {
        self.terms.actions.iter().find_map(|action| match action {
            Action::RemoveMember(member) => Some(member),
            _ => None,
        })
    }

    /// Returns the members that must vote yes because the proposal registers a node in their name.
    /// Their consent is needed because such a node can sign for the member, and receives the
    /// member's records.
    pub fn required(&self) -> BTreeSet<&MemberId> {
        let node_owners = self.terms.actions.iter().filter_map(|action| match action {
            Action::AddNode(node) => Some(&node.member),
            _ => None,
        });
        node_owners.collect()
    }

    /// Returns a member's ballot.
    pub fn ballot(&self, member: &str) -> Option<&Ballot> {
        self.ballots.iter().find(|ballot| ballot.member == member)
    }

    /// Returns the number of the electorate's yes votes (`true`) or no votes (`false`).
    pub fn votes(&self, approve: bool) -> usize {
        let is_counted = |ballot: &&Ballot| {
            ballot.approve == approve && self.electorate.contains(&ballot.member)
        };
        self.ballots.iter().filter(is_counted).count()
    }

    /// Returns the code hashes of the modules that the proposal installs.
    pub fn modules(&self) -> impl Iterator<Item = &Hash> {
        self.terms.actions.iter().filter_map(|action| match action {
            Action::InstallContract(installation) => Some(&installation.code_hash),
            _ => None,
        })
    }

    /// Returns the highest protocol version that the proposal activates.
    pub fn protocol(&self) -> Option<u32> {
        self.terms.actions.iter().rev().find_map(|action| match action {
            Action::ActivateProtocol(version) => Some(*version),
            _ => None,
        })
    }

    /// Whether nodes must report on the proposal before it takes effect.
    pub fn needs_installs(&self) -> bool {
        self.modules().next().is_some() || self.protocol().is_some()
    }

    /// Returns the active nodes that have not reported a successful installation, except those of a
    /// member that the proposal removes; none if the proposal needs no reports.
    pub fn lagging(&self, configuration: &Configuration) -> Vec<NodeId> {
        let has_installed = |id: &NodeId| {
            self.installs.iter().any(|report| report.node == *id && report.problem.is_none())
        };
        let nodes =
            configuration.active_nodes().filter(|node| Some(&node.member) != self.removes());
        nodes.map(|node| node.id).filter(|id| self.needs_installs() && !has_installed(id)).collect()
    }

    /// Returns how many members have installed the proposal on all their nodes, and how many are
    /// required. If the proposal activates a protocol version, all members that run a node are
    /// required.
    pub fn installed_members(&self, configuration: &Configuration) -> (usize, usize) {
        let lagging_nodes = self.lagging(configuration);
        let has_lagging_node = |id: &str| {
            configuration
                .active_nodes()
                .any(|node| node.member == id && lagging_nodes.contains(&node.id))
        };
        let remaining_members =
            || configuration.operating_members().filter(|it| Some(&it.id) != self.removes());
        let needed = match self.protocol() {
            Some(_) => remaining_members().count(),
            None => configuration.needed(Quorum::Install, remaining_members().count()),
        };
        (remaining_members().filter(|member| !has_lagging_node(&member.id)).count(), needed)
    }

    /// Returns the first condition that keeps an accepted proposal from taking effect at this time
    /// and height.
    pub fn waiting(
        &self,
        configuration: &Configuration,
        time_ms: u64,
        height: u64,
    ) -> Option<Waiting> {
        let (installed, needed) = self.installed_members(configuration);
        let changes_nodes = self.changes.iter().any(|change| change.subject == Subject::Node);
        [
            (installed < needed, Waiting::Installs),
            (time_ms < self.terms.not_before_ms, Waiting::Time),
            (height < self.terms.not_before_height, Waiting::Height),
            (changes_nodes && !configuration.is_settled(), Waiting::NodeChange),
        ]
        .into_iter()
        .find_map(|(must_wait, waiting)| must_wait.then_some(waiting))
    }

    /// Returns the configuration that the proposal would produce now.
    ///
    /// # Errors
    /// [`code::PROPOSAL_CONFLICT`] if the proposal is no longer valid, or its changes would differ
    /// from those that members voted on.
    pub fn effect(
        &self,
        configuration: &Configuration,
        time_ms: u64,
    ) -> Result<Configuration, Objection> {
        let conflict = |cause| {
            Objection::new(
                code::PROPOSAL_CONFLICT,
                format!("conflict with a later change: {cause}"),
            )
        };
        let after =
            configuration.after(&self.terms.actions, time_ms).map_err(|it| conflict(it.message))?;
        let changes = configuration.changes(&after);
        // Ignore changes to the nodes of the member that is being removed. Otherwise, that member
        // could block its removal by replacing a node.
        let is_node_of_removed_member = |change: &Change| {
            let node = change.name.parse().ok().and_then(|id| configuration.node(id));
            change.subject == Subject::Node
                && node.is_some_and(|it| Some(&it.member) == self.removes())
        };
        let missing_changes = self.changes.iter().filter(|change| !changes.contains(change));
        let extra_changes = changes.iter().filter(|change| !self.changes.contains(change));
        match missing_changes.chain(extra_changes).find(|change| !is_node_of_removed_member(change))
        {
            Some(Change { subject, name, .. }) => {
                Err(conflict(format!("{subject} {name} has changed since the proposal was made")))
            }
            None => Ok(after),
        }
    }

    /// Updates the proposal's status for this time and height: checks the expiry, counts the votes,
    /// and enacts the proposal if it is ready. Returns the new configuration if the proposal takes
    /// effect.
    pub fn advance(
        &mut self,
        configuration: &Configuration,
        time_ms: u64,
        height: u64,
    ) -> Option<Configuration> {
        if !self.is_pending() {
            return None;
        }
        let was_accepted = self.status == ProposalStatus::Accepted;
        if time_ms >= self.terms.expires_ms {
            let (installed, needed) = self.installed_members(configuration);
            self.failure = was_accepted.then(|| match installed < needed {
                true => format!(
                    "only {installed} of the {needed} required members installed the proposal"
                ),
                false => "the proposal expired before it could take effect".into(),
            });
            self.close(ProposalStatus::Expired, time_ms);
            return None;
        }
        // Members might have joined or left since the last call, and the quorum might have changed.
        self.update_electorate(configuration);
        let has_voted = |member: &&MemberId, approve| {
            self.ballot(member).is_some_and(|it| it.approve == approve)
        };
        let yes_votes = self.votes(true);
        let no_votes = self.votes(false);
        let votes_needed = self.needed as usize;
        let required_approvers = self.required();
        if self.electorate.len() - no_votes < votes_needed
            || required_approvers
                .iter()
                .any(|member| has_voted(member, false) || !self.electorate.contains(member))
        {
            self.close(ProposalStatus::Rejected, time_ms);
            return None;
        }
        let is_accepted = yes_votes >= votes_needed
            && required_approvers.iter().all(|member| has_voted(member, true));
        self.status = if is_accepted { ProposalStatus::Accepted } else { ProposalStatus::Open };
        if !is_accepted || self.waiting(configuration, time_ms, height).is_some() {
            return None;
        }
        match self.effect(configuration, time_ms) {
            Ok(after) => {
                self.close(ProposalStatus::Enacted, time_ms);
                Some(after)
            }
            Err(conflict) => {
                self.fail(&conflict.message, time_ms);
                None
            }
        }
    }

    /// Whether [`Proposal::advance`] would change the status, the electorate or the quorum.
    pub fn is_due(&self, configuration: &Configuration, time_ms: u64, height: u64) -> bool {
        let mut advanced = self.clone();
        advanced.advance(configuration, time_ms, height);
        advanced != *self
    }

    /// Gives the proposal a final status.
    pub fn close(&mut self, status: ProposalStatus, time_ms: u64) {
        self.status = status;
        self.closed_ms = Some(time_ms);
    }

    /// Closes an accepted proposal that cannot take effect.
    pub fn fail(&mut self, cause: &str, time_ms: u64) {
        self.failure = Some(cause[..cause.floor_char_boundary(MAX_REASON_BYTES)].into());
        self.close(ProposalStatus::Failed, time_ms);
    }

    fn update_electorate(&mut self, configuration: &Configuration) {
        let members = configuration.members.iter().map(|member| &member.id);
        self.electorate = members.filter(|id| Some(*id) != self.removes()).cloned().collect();
        let quorums = self.terms.actions.iter().flat_map(Action::quorums);
        let needed =
            quorums.map(|quorum| configuration.needed(quorum, self.electorate.len())).max();
        // Require at least a majority of all members, including the member that the proposal
        // removes, although that member does not vote.
        self.needed = needed.unwrap_or(0).max(configuration.members.len() / 2 + 1) as u32;
    }
}
