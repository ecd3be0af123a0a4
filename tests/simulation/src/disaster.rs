//! The loss of a majority of the voters, and the recovery from it, as `precinto root recover`,
//! `sign` and `apply` do it.

use std::collections::{BTreeMap, BTreeSet};

use precinto_checkers::Violation;
use precinto_core::{
    StatePort,
    recovery::{RecoveryError, StatementFile, Survivor},
};
use precinto_execution::Registry;
use precinto_protocol::{
    governance::{Configuration, NewNode, RootAction, SignedStatement},
    identity::NodeId,
    membership::Membership,
    registry::NodeRole,
    transaction::TransactionId,
};
use precinto_storage::{ChannelDirectory, Ledger, RaftLog};

use crate::{
    admins::Admins,
    channel::{KeyUse, key},
    environment::{Step, Stop},
    event::Event,
    machine::State,
    operator::member_number,
    parameters::MS,
    simulation::Simulation,
};

/// A stopped node's Raft log and ledger.
type Storage = (RaftLog, Ledger);

/// The reason why [`Survivor::apply`] did not finish.
enum Halt {
    /// All checks passed, and the dry run stopped before the first write.
    WouldApply(Vec<TransactionId>),
    Failed(RecoveryError),
}

impl From<RecoveryError> for Halt {
    fn from(error: RecoveryError) -> Halt {
        Halt::Failed(error)
    }
}

fn failed(node: NodeId, error: &RecoveryError) -> Stop {
    Violation::new("recovery", format!("node {node}: {error}")).into()
}

impl Simulation {
    /// Destroys a majority of the voters, stops the other nodes, and recovers the channel from
    /// them.
    ///
    /// # Errors
    /// The recovery fails, or a checker refuses its result.
    pub(crate) fn disaster(&mut self) -> Step {
        let group = self.env.checkers.raft.group().clone();
        let mut voters: Vec<NodeId> = group.voters.iter().copied().collect();
        while voters.len() > group.voters.len() / 2 + 1 {
            voters.remove(self.env.random.below(voters.len() as u64) as usize);
        }
        let alive = |it: &NodeId| matches!(self.machines[it].state, State::Up | State::Down);
        let alive: Vec<NodeId> = self.machines.keys().copied().filter(alive).collect();
        // Every ledger lists the founding nodes, so a founding node can draft a recovery even if it
        // is far behind.
        let founders = self.env.channel.genesis.nodes.len() as u64;
        let drafts =
            |it: &NodeId| *it <= founders && !voters.contains(it) && !self.is_replaced(*it);
        if !alive.iter().any(drafts) {
            self.env.count("disasters that would have left no founder");
            return Ok(());
        }
        let mut stopped = BTreeMap::new();
        for node in alive {
            let power = self.env.random.chance(500);
            self.kill(node, power, 0);
            let machine = self.machine(node);
            machine.volume.stop_failing();
            machine.state = State::Retired;
            if !voters.contains(&node) {
                stopped.extend(self.open(node).map(|it| it.1.head().map(|_| (node, it)))?);
            }
        }
        self.clients.give_up(&mut self.env);
        self.env.forget_nodes();
        self.admins = Admins::default();
        self.recover(stopped)
    }

    fn recover(&mut self, mut stopped: BTreeMap<NodeId, Storage>) -> Step {
        let height = |(_, ledger): &Storage| ledger.head().map_or(0, |it| it.block.height);
        let mut configurations = BTreeMap::new();
        for (node, (_, ledger)) in &stopped {
            configurations.insert(*node, Registry::new(&StatePort(ledger.view())).configuration()?);
        }
        let lists = |at: &NodeId, node| configurations[at].active_nodes().any(|it| it.id == node);
        let drafters = stopped.iter().filter(|(node, _)| lists(node, **node));
        let Some((&drafter, storage)) = drafters.max_by_key(|(_, it)| height(it)) else {
            return Err(Stop::Ends("no survivor can draft a recovery".into()));
        };
        let cut = height(storage);
        let configuration = &configurations[&drafter];
        stopped.retain(|node, it| lists(&drafter, *node) && height(it) <= cut);

        // A survivor that lacks the history up to the cut is replaced like a lost node.
        let mut file = self.draft(drafter, &stopped, configuration)?;
        let mut reported: BTreeSet<TransactionId> = file.cut_off.iter().copied().collect();
        for (node, storage) in stopped.clone() {
            match self.apply(&storage, &file.signed, true) {
                Err(Halt::WouldApply(cut_off)) => reported.extend(cut_off),
                Err(Halt::Failed(RecoveryError::Refused(objection)))
                    if node != drafter && objection.message.contains("not have the history") =>
                {
                    self.env.count("recovery: survivors too far behind");
                    stopped.remove(&node);
                    file = self.draft(drafter, &stopped, configuration)?;
                }
                Err(Halt::Failed(error)) => return Err(failed(node, &error)),
                Ok(()) => unreachable!("a trial stops before the first write"),
            }
        }
        let logs = stopped.iter().map(|(node, (log, _))| (*node, log.clone())).collect();
        self.env.checkers.end_epoch(cut, &reported, &logs)?;

        let mut survivors = BTreeMap::new();
        for node in stopped.into_keys() {
            survivors.insert(node, self.apply_with_crashes(node, &file.signed)?);
            self.machine(node).state = State::Down;
            let delay = self.env.random.around(200 * MS);
            self.env.after(delay, Event::Start(node));
        }
        let RootAction::Recover(recovery) = &file.signed.statement.action else {
            unreachable!("a survivor drafts recoveries")
        };
        let env = &mut self.env;
        env.trace.remark(env.now, || format!("recovery at height {cut}: {:?}", recovery.survivors));
        env.checkers.begin_epoch(&env.channel.genesis, recovery, &survivors)?;
        env.channel.origin.epoch += 1;
        env.channel.recovery = Some(file.signed);
        self.start_new_nodes();
        Ok(())
    }

    /// Drafts a recovery in which every lost node has a successor, and has all members sign it.
    fn draft(
        &mut self,
        drafter: NodeId,
        stopped: &BTreeMap<NodeId, Storage>,
        configuration: &Configuration,
    ) -> Step<StatementFile> {
        let mut survivors = Membership::default();
        let mut successors = Vec::<NewNode>::new();
        for node in configuration.active_nodes() {
            if !stopped.contains_key(&node.id) {
                successors.push(self.new_node(node.member.clone(), node.role));
            } else if node.id == drafter || node.role == NodeRole::Voter {
                survivors.voters.insert(node.id);
            } else {
                survivors.learners.insert(node.id);
            }
        }
        // More than half of the members must run a node afterwards.
        let operates = |id: &str| configuration.active_nodes().any(|it| it.member == id);
        for member in configuration.members.iter().filter(|it| !operates(&it.id)) {
            successors.push(self.new_node(member.id.clone(), NodeRole::Learner));
        }
        let drafted = self.as_survivor(&stopped[&drafter], |it| it.draft(survivors, successors));
        let mut file = drafted.map_err(|error| failed(drafter, &error))?;
        for member in &configuration.members {
            let root = key(KeyUse::Root, member_number(&member.id));
            file.sign(&root).map_err(|objection| failed(drafter, &objection.into()))?;
        }
        Ok(file)
    }

    /// Applies the statement on a disk that fails at each write in turn, with a power failure after
    /// every attempt.
    fn apply_with_crashes(&mut self, node: NodeId, signed: &SignedStatement) -> Step<Storage> {
        let mut writes = self.env.random.below(3);
        loop {
            let storage = self.open(node)?;
            self.machines[&node].volume.fail_writes_after(writes);
            let applied = self.apply(&storage, signed, false);
            drop(storage);
            let Simulation { machines, env, .. } = self;
            let machine = machines.get_mut(&node).expect("machines are not taken away");
            machine.volume.stop_failing();
            machine.lose_power(env);
            match applied {
                Ok(()) => return self.open(node),
                Err(Halt::Failed(
                    error @ (RecoveryError::Refused(_) | RecoveryError::BeyondCut(_)),
                )) => {
                    return Err(failed(node, &error));
                }
                Err(Halt::Failed(error)) if writes > 1_000 => return Err(failed(node, &error)),
                Err(_) => env.count("recovery: crashes during apply"),
            }
            writes += 1;
        }
    }

    fn apply(&self, storage: &Storage, signed: &SignedStatement, trial: bool) -> Result<(), Halt> {
        let record = |cut_off: &[TransactionId]| match trial {
            true => Err(Halt::WouldApply(cut_off.to_vec())),
            false => Ok(()),
        };
        self.as_survivor(storage, |survivor| survivor.apply(signed, record))
    }

    fn as_survivor<T>(
        &self,
        (raft_log, ledger): &Storage,
        act: impl FnOnce(Survivor<'_>) -> T,
    ) -> T {
        let channel = &self.env.channel;
        act(Survivor { raft_log, ledger, genesis: &channel.genesis, tools: &channel.tools() })
    }

    fn open(&self, node: NodeId) -> Step<Storage> {
        let directory = ChannelDirectory::in_memory(self.machines[&node].volume.clone());
        Ok(directory.open(node, &self.env.channel.origin.channel)?)
    }
}
