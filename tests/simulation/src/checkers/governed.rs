//! Follows the configuration: passes blocks to the model, counts transitions, and carries the
//! checkers into a new epoch.

use std::collections::{BTreeMap, BTreeSet};

use precinto_checkers::{
    Verdict, Violation, client::ClientChecker, model::Model, raft::RaftChecker,
};
use precinto_consensus::{Committed, SnapshotMark};
use precinto_core::StatePort;
use precinto_execution::{BlockEffects, Registry};
use precinto_protocol::{
    block::Block,
    cbor,
    genesis::Genesis,
    governance::{
        Action, Configuration, Proposal, ProposalEvent, ProposalId, ProposalStatus, Recovery,
    },
    identity::NodeId,
    membership::Membership,
    outcome::Outcome,
    registry::NodeRole,
    transaction::TransactionId,
};
use precinto_storage::{Ledger, RaftLog};

use super::{Checkers, covers, observed_block, restart};
use crate::{environment::Step, history::History};

/// The newest registry that any node executed.
pub(crate) struct RegistryState {
    /// Its configuration.
    pub configuration: Configuration,
    /// Its open and accepted proposals.
    pub pending: Vec<Proposal>,
}

impl RegistryState {
    fn read(ledger: &Ledger) -> Step<RegistryState> {
        let state = StatePort(ledger.view());
        let registry = Registry::new(&state);
        let configuration = registry.configuration()?;
        let pending = registry.pending_proposals()?;
        Ok(RegistryState { configuration, pending })
    }
}

/// A block, with the results from the first node that executed it.
pub(super) struct Executed {
    block: Block,
    outcomes: Vec<(TransactionId, Outcome)>,
    enacted: Vec<(TransactionId, ProposalId)>,
}

impl Executed {
    fn check(&self, model: &mut Model) -> Verdict {
        self.enacted.iter().for_each(|(by, proposal)| model.enacts(*by, *proposal));
        model.block(&self.block, &self.outcomes)
    }
}

impl Checkers {
    /// Checks a block that no node executed before. `ledger` ends with the block.
    pub(super) fn new_block(
        &mut self,
        entry: &Committed,
        effects: &BlockEffects,
        ledger: &Ledger,
    ) -> Step {
        // If a damaged disk ends the process here, the next node to execute the block reports it
        // instead.
        let newest = self.governed.then(|| RegistryState::read(ledger)).transpose()?;
        let block = Block::decode(&entry.block).expect("it was decoded before it was executed");
        let outcomes = effects.outcomes.iter().map(|(id, it)| (*id, it.outcome.clone())).collect();
        let mut executed = Executed { block, outcomes, enacted: Vec::new() };
        let mut counted = Vec::new();
        for emitted in &effects.events {
            if emitted.event.topic == "governance.root" {
                counted.push("recoveries completed");
            }
            if emitted.event.topic != "governance.proposal" {
                continue;
            }
            let ProposalEvent { proposal, status, .. } = cbor::decode(&emitted.event.payload)?;
            counted.extend(closed(status));
            if status == ProposalStatus::Enacted {
                executed.enacted.push((emitted.transaction, proposal));
                let stored = Registry::new(&StatePort(ledger.view())).proposal(proposal)?;
                let actions = stored.iter().flat_map(|it| &it.terms.actions);
                counted.extend(actions.map(|it| enacted(it, self.raft.leader_of(entry.term))));
            }
        }
        executed.check(&mut self.model)?;
        counted.into_iter().for_each(|what| self.count(what, 1));
        if let Some(newest) = newest {
            let at = format!("height {}", effects.height);
            self.model.ballots().expect(&at, &newest.configuration)?;
            self.registry = newest;
            self.blocks.push(executed);
        }
        Ok(())
    }

    /// Counts the roles that differ between two consecutive Raft groups.
    pub(super) fn count_change(&mut self, before: &Membership, after: &Membership) {
        self.count("group: voters demoted", before.voters.intersection(&after.learners).count());
        self.count("group: learners promoted", before.learners.intersection(&after.voters).count());
    }

    fn count(&mut self, what: &'static str, times: usize) {
        if times > 0 {
            *self.counts.entry(what).or_default() += times as u64;
        }
    }

    /// Ends the epoch at height `cut`, and checks what is lost. `reported` are the transactions
    /// that the survivors named as cut off, and `logs` are the survivors' Raft logs before the
    /// recovery.
    ///
    /// # Errors
    /// The epoch's history is invalid, or a survivor held a committed transaction that is neither
    /// kept nor reported.
    pub(crate) fn end_epoch(
        &mut self,
        cut: u64,
        reported: &BTreeSet<TransactionId>,
        logs: &BTreeMap<NodeId, RaftLog>,
    ) -> Verdict {
        self.client.ledger(self.model.executions())?;
        self.history.check()?;
        self.client = ClientChecker::new();
        self.history = History::default();
        for lost in self.blocks.split_off(cut as usize) {
            let header = &lost.block.header;
            let entry = SnapshotMark { index: header.raft_index, term: header.term };
            let holder = logs.keys().find(|node| covers(logs, **node, entry));
            let mut ids = lost.outcomes.iter().map(|(id, _)| id);
            if let (Some(node), Some(id)) = (holder, ids.find(|id| !reported.contains(id))) {
                let what = format!("node {node} held {id}, which is neither kept nor reported");
                return Err(Violation::new("recovery", what));
            }
            let what = match holder {
                Some(_) => "recovery: committed transactions reported as cut off",
                None => "recovery: committed transactions that no survivor held",
            };
            self.count(what, lost.outcomes.len());
        }
        Ok(())
    }

    /// Starts the next epoch, after [`Checkers::end_epoch`]. The model continues from the cut, so
    /// every later comparison with it shows that the transactions before the cut are kept.
    /// `survivors` is their storage after the recovery.
    ///
    /// # Errors
    /// The survivors' ledgers differ from each other or from the model.
    pub(crate) fn begin_epoch(
        &mut self,
        genesis: &Genesis,
        recovery: &Recovery,
        survivors: &BTreeMap<NodeId, (RaftLog, Ledger)>,
    ) -> Step {
        self.model = Model::new(genesis);
        self.blocks.iter().try_for_each(|block| block.check(&mut self.model))?;
        self.model.recover(recovery);
        let (_, ledger) = survivors.values().next().expect("a recovery has a survivor");
        let head = ledger.head().expect("a survivor has a ledger").block;
        self.registry = RegistryState::read(ledger)?;
        let Configuration { nodes, membership, .. } = self.registry.configuration.clone();
        self.model.ballots().expect("the recovery", &self.registry.configuration)?;
        self.nodes = (head.height, nodes);
        self.groups.push(membership.clone());

        let index = recovery.index;
        let term = recovery.term;
        let cut = self.blocks.last().map_or(0, |it| it.block.header.raft_index);
        self.entries.retain(|entry| entry.index <= cut);
        let block = ledger.view().block(head.height)?.expect("the recovery block is stored");
        self.entries.push(Committed { index, term, block, change: None });

        let found = survivors.iter().map(|(node, (log, _))| (*node, restart(log, index)));
        let groups = (Membership::wanted(&genesis.nodes), membership);
        self.count("elections", self.raft.elections());
        self.raft = RaftChecker::recovered(SnapshotMark { index, term }, groups, found);
        self.logs.clear();
        self.ledger.recovered(&observed_block(&head))?;
        self.checkpoint.cut(head.log_size - 1, &recovery.survivors);
        self.exchange.cut(head.height - 1);
        survivors.iter().try_for_each(|(node, (_, ledger))| self.compare(*node, &ledger.view()))
    }
}

/// Returns the name under which a final status is counted.
fn closed(status: ProposalStatus) -> Option<&'static str> {
    match status {
        ProposalStatus::Enacted => Some("proposals enacted"),
        ProposalStatus::Rejected => Some("proposals rejected"),
        ProposalStatus::Expired => Some("proposals expired"),
        ProposalStatus::Failed => Some("proposals failed by a conflict"),
        ProposalStatus::Withdrawn => Some("proposals withdrawn"),
        _ => None,
    }
}

/// Returns the counter name for an enacted action. `leader` proposed the enacting block.
fn enacted(action: &Action, leader: Option<NodeId>) -> &'static str {
    match action {
        Action::AddMember(_) => "enacted: member admitted",
        Action::RemoveMember(_) => "enacted: member removed",
        Action::AddNode(_) => "enacted: node added",
        Action::RetireNode(_) => "enacted: node retired",
        Action::SetRole { role: NodeRole::Voter, .. } => "enacted: learner promoted",
        Action::SetRole { node, .. } if Some(*node) == leader => "enacted: leader demoted",
        Action::SetRole { .. } => "enacted: follower demoted",
        Action::SetParameter(_) => "enacted: parameter set",
        Action::InstallContract(_) => "enacted: contract upgraded",
        Action::ActivateProtocol(_) => "enacted: protocol activated",
        Action::CancelProposal { .. } => "enacted: proposal cancelled",
        _ => "enacted: other",
    }
}
