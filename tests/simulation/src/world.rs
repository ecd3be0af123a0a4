//! One simulation run: machines, clients, operators and faults on one event queue.

use std::{collections::BTreeMap, io::Write};

use precinto_checkers::{Violation, exchange::Extent};
use precinto_protocol::{
    commitment::RecordType, identity::NodeId, membership::Membership, registry::Node,
};

use crate::{
    auditor::{audit, is_history_lost},
    clients::Clients,
    council::{self, Council},
    event::{Event, Life},
    guard::guarded,
    machine::{Machine, State},
    node::{Process, extent},
    operator::Operator,
    parameters::{MS, Parameters, SECOND, Scenario},
    random::Random,
    runner::add_counts,
    stage::{Stage, Step, Stop},
    trace::Trace,
    watch::Watch,
};

/// Time within which a run must converge after the fault phase. An election takes one second, a
/// snapshot or a node replacement a few more, and resending a lost forwarded request takes ten.
const SETTLES_WITHIN: u64 = 60 * SECOND;

/// Interval between checks for convergence.
const LOOK_EVERY: u64 = 50 * MS;

/// The complete state of one simulation run.
pub(crate) struct World {
    pub(crate) stage: Stage,
    pub(crate) machines: BTreeMap<NodeId, Machine>,
    pub(crate) operator: Operator,
    pub(crate) clients: Clients,
    pub(crate) council: Council,
    /// The highest node id that was used or proposed.
    pub(crate) last_node: NodeId,
}

/// The result of a run.
pub struct Report {
    /// The parameters generated from the seed.
    pub parameters: Parameters,
    /// The hash of all events, which is equal for identical runs.
    pub trace_hash: u64,
    /// Virtual time that passed, microseconds.
    pub time: u64,
    /// Event counters, by name.
    pub counts: BTreeMap<&'static str, u64>,
    /// The violation that ended the run, if any.
    pub violation: Option<Violation>,
}

/// Runs the simulation for `seed` to its end. Logs every event to `lines`, if specified.
pub fn run(seed: u64, lines: Option<Box<dyn Write>>) -> Report {
    let mut random = Random::new(seed);
    let parameters = Parameters::draw(seed, &mut random);
    let mut world = World::new(Stage::new(random, parameters, Trace::new(lines)));
    let violation = world.live(seed).err();
    let World { mut stage, .. } = world;
    stage.counts.insert("elections", stage.watch.raft.elections() as u64);
    add_counts(&mut stage.counts, &stage.watch.counts);
    stage.counts.insert("transactions executed", stage.watch.model.executions().count() as u64);
    Report {
        parameters: stage.parameters,
        trace_hash: stage.trace.hash(),
        time: stage.now,
        counts: stage.counts,
        violation,
    }
}

/// Returns the running processes of the active nodes.
fn active<'a>(machines: &'a BTreeMap<NodeId, Machine>, stage: &Stage) -> Vec<&'a Process> {
    let nodes = stage.watch.nodes().iter().filter(|node| node.is_active());
    nodes.filter_map(|node| machines.get(&node.id)?.process.as_deref()).collect()
}

impl World {
    fn new(mut stage: Stage) -> World {
        let ids: Vec<NodeId> = stage.channel.genesis.nodes.iter().map(|node| node.id).collect();
        let machine = |id| match Machine::new(id, &stage) {
            Ok(machine) => (id, machine),
            Err(stop) => panic!("an empty disk that works: {stop:?}"),
        };
        let machines: BTreeMap<_, _> = ids.iter().map(|id| machine(*id)).collect();
        for id in ids {
            stage.after(0, Event::Start(id));
        }
        stage.after(stage.parameters.fault_every, Event::Fault);
        stage.after(SECOND, Event::Operator);
        let clients = Clients::new(&mut stage);
        if stage.parameters.is_governed() {
            stage.after(council::LOOK_EVERY, Event::Council);
        }
        if stage.parameters.scenario == Scenario::Recovery {
            let trouble = stage.parameters.trouble;
            let delay = stage.random.between(trouble / 3, 3 * trouble / 4);
            stage.after(delay, Event::Disaster);
        }
        let council = Council::default();
        let last_node = machines.len() as u64;
        World { stage, machines, operator: Operator::default(), clients, council, last_node }
    }

    fn live(&mut self, seed: u64) -> Result<(), Violation> {
        let healed_at = self.stage.parameters.trouble;
        let mut look_at = healed_at;
        while let Some(event) = self.stage.next() {
            if !self.stage.calm && self.stage.now >= healed_at {
                self.heal();
            }
            self.happens(event)?;
            if self.stage.calm && self.stage.now >= look_at {
                look_at = self.stage.now + LOOK_EVERY;
                let unsettled =
                    self.unsettled().or_else(|| self.undelivered()).or_else(|| self.unfilled());
                let Some(unsettled) = unsettled else { return self.finish(seed) };
                if self.stage.now > healed_at + SETTLES_WITHIN {
                    return Err(Violation::new("liveness", unsettled));
                }
            }
        }
        Err(Violation::new("liveness", "nothing happens any more"))
    }

    fn happens(&mut self, event: Event) -> Result<(), Violation> {
        match event {
            Event::Arrive(packet) => {
                let to = packet.to;
                let event = |packet| Event::Arrive(packet);
                self.step(to, None, packet, event, |process, packet, stage| {
                    process.arrives(packet, stage)
                })
            }
            Event::Wake(node, life, wake) => {
                let event = |wake| Event::Wake(node, life, wake);
                self.step(node, Some(life), wake, event, |process, wake, stage| {
                    process.wakes(wake, stage)
                })
            }
            Event::Request(node, request) => {
                let event = |request| Event::Request(node, request);
                self.step(node, None, request, event, |process, request, stage| {
                    process.request(request, stage)
                })
            }
            Event::Answer(answer) => {
                self.clients.hear(answer, &mut self.stage);
                Ok(())
            }
            Event::Client(step) => {
                let alive = |it: &&Machine| matches!(it.state, State::Up | State::Down);
                let nodes: Vec<NodeId> =
                    self.machines.values().filter(alive).map(|machine| machine.node).collect();
                self.clients.act(step, &nodes, &mut self.stage);
                Ok(())
            }
            Event::Start(node) => self.start(node),
            Event::Fault => {
                self.next_fault();
                Ok(())
            }
            Event::Crash(node) => {
                self.crash(node, false, "fault: crash after entries were replaced");
                Ok(())
            }
            Event::InterruptBackfill(node) => {
                self.crash(node, true, "fault: power failure during a backfill");
                Ok(())
            }
            Event::Ends(ending) => {
                self.end_fault(ending);
                Ok(())
            }
            Event::Council => {
                self.deliberate();
                Ok(())
            }
            Event::Disaster => self.disaster().map_err(|stop| match stop {
                Stop::Violation(violation) => violation,
                stop => Violation::new("recovery", format!("{stop:?}")),
            }),
            Event::Operator => {
                self.look_after();
                self.look_after_seal()
            }
        }
    }

    /// Delivers an event to a process. The event is postponed if the process is suspended, and
    /// dropped if the process has ended.
    fn step<T>(
        &mut self,
        node: NodeId,
        life: Option<Life>,
        what: T,
        event: impl FnOnce(T) -> Event,
        act: impl FnOnce(&mut Process, T, &mut Stage) -> Step,
    ) -> Result<(), Violation> {
        let Some(machine) = self.machines.get_mut(&node) else { return Ok(()) };
        let Some(process) = &mut machine.process else { return Ok(()) };
        if life.is_some_and(|life| life != process.host.life) {
            return Ok(());
        }
        if machine.paused_until > self.stage.now {
            self.stage.after(machine.paused_until - self.stage.now, event(what));
            return Ok(());
        }
        let result = guarded(|| act(process, what, &mut self.stage));
        self.settle(node, result)
    }

    fn start(&mut self, node: NodeId) -> Result<(), Violation> {
        let World { machines, stage, .. } = self;
        let Some(machine) = machines.get_mut(&node).filter(|it| it.state == State::Down) else {
            return Ok(());
        };
        let result = guarded(|| machine.start(stage));
        self.settle(node, result)
    }

    /// Handles the result of a process's step: success, a violation, a retirement or an exit.
    pub(crate) fn settle(
        &mut self,
        node: NodeId,
        result: Result<Step, String>,
    ) -> Result<(), Violation> {
        let reason = match result {
            Ok(Ok(())) => return Ok(()),
            Ok(Err(Stop::Violation(violation))) => return Err(violation),
            Ok(Err(Stop::Retired)) => {
                self.kill(node, false, 0);
                self.machine(node).state = State::Retired;
                self.stage.count("nodes retired");
                return Ok(());
            }
            Ok(Err(Stop::Ends(reason))) | Err(reason) => reason,
        };
        let now = self.stage.now;
        self.stage.trace.remark(now, || format!("n{node} ends: {reason}"));
        let wiped = self.machines[&node].volume.is_empty();
        if !self.machines[&node].may_end() && !wiped {
            return Err(Violation::new("node", format!("node {node} ended by itself: {reason}")));
        }
        if self.machines[&node].damaged || wiped {
            self.stage.count(if wiped { "wiped disks refused" } else { "damage found" });
            self.kill_for_good(node);
        } else {
            self.stage.count("processes ended by a write error");
            let outage = self.stage.random.around(300 * MS);
            self.kill(node, true, outage);
        }
        Ok(())
    }

    pub(crate) fn machine(&mut self, node: NodeId) -> &mut Machine {
        self.machines.get_mut(&node).expect("machines are not taken away")
    }

    pub(crate) fn in_state(&self, state: State) -> impl Iterator<Item = NodeId> {
        let those = self.machines.values().filter(move |machine| machine.state == state);
        those.map(|machine| machine.node)
    }

    /// Kills a process, and restarts it after `outage`. If `power`, the machine also loses its
    /// power.
    pub(crate) fn kill(&mut self, node: NodeId, power: bool, outage: u64) {
        let World { machines, stage, .. } = self;
        let machine = machines.get_mut(&node).expect("machines are not taken away");
        machine.kill(stage);
        machine.state = State::Down;
        if power {
            machine.lose_power(stage);
        }
        stage.after(outage, Event::Start(node));
    }

    /// Kills a process permanently, because its disk is unusable.
    pub(crate) fn kill_for_good(&mut self, node: NodeId) {
        let World { machines, stage, .. } = self;
        let machine = machines.get_mut(&node).expect("machines are not taken away");
        machine.kill(stage);
        machine.state = State::Lost;
    }

    /// Describes why the run has not converged yet, or returns `None` if it has.
    fn unsettled(&self) -> Option<String> {
        let nodes = self.stage.watch.nodes();
        let wanted = Membership::wanted(nodes);
        let height = self.stage.watch.ledger.last().map_or(0, |block| block.height);
        if let Some(waiting) = self.clients.waiting() {
            return Some(waiting);
        }
        if !self.is_whole() {
            return Some("a node is not replaced".into());
        }
        if self.is_deciding() {
            return Some(format!("undecided proposals: {:?}", self.stage.watch.registry.pending));
        }
        nodes.iter().filter(|node| node.is_active()).find_map(|node| {
            let id = node.id;
            let process = self.machines.get(&id).and_then(|machine| machine.process.as_ref());
            let Some(process) = process else { return Some(format!("node {id} does not run")) };
            let status = process.status();
            if process.height() != height {
                return Some(format!("node {id} is at height {}, not {height}", process.height()));
            }
            if *status.membership != wanted || status.leader.is_none() {
                return Some(format!("node {id} waits for a leader or a change: {status:?}"));
            }
            process.unsigned().unwrap_or_else(|stop| Some(format!("node {id}: {stop:?}")))
        })
    }

    /// Describes a node that is still backfilling, unless the missing blocks are lost.
    fn unfilled(&self) -> Option<String> {
        let nodes = active(&self.machines, &self.stage);
        let node = nodes.iter().find(|it| it.is_backfilling())?;
        let is_lost = matches!(is_history_lost(&nodes, &self.stage), Ok(true));
        (!is_lost).then(|| format!("the backfill of node {} does not end", node.host.node))
    }

    /// Describes a private record whose delivery or delivery acknowledgement is outstanding.
    /// Ignores records that only a replaced node held.
    fn undelivered(&self) -> Option<String> {
        let Watch { exchange, .. } = &self.stage.watch;
        let active = || self.stage.watch.nodes().iter().filter(|node| node.is_active());
        let store = |node: &Node| &self.machines[&node.id].store;
        let lossless = self.stage.watch.nodes().iter().all(Node::is_active);
        active().find_map(|node| {
            exchange.owed(&node.member).find_map(|owed| {
                let mut owners = active().filter(|it| it.member == owed.owner);
                if extent(store(node), &owed.commitment) < owed.extent {
                    let there =
                        owners.any(|it| extent(store(it), &owed.commitment) == Extent::Whole);
                    return (there || lossless).then(|| format!("node {} lacks {owed:?}", node.id));
                }
                let is_known = |owner: &Node| {
                    let holders = store(owner).holders(RecordType::ControlResult, &owed.id);
                    let mut those = holders.iter().filter(|it| it.node == node.id);
                    those.any(|it| it.record.commitment == owed.commitment && it.is_verified())
                };
                let told = owed.owner == node.member || !lossless || owners.any(is_known);
                (!told).then(|| format!("nobody knows that node {} has {owed:?}", node.id))
            })
        })
    }

    pub(crate) fn is_replaced(&self, node: NodeId) -> bool {
        let nodes = self.stage.watch.nodes();
        nodes.iter().any(|it| it.id == node && !it.is_active())
    }

    /// Runs the final checks after the run has converged.
    fn finish(&mut self, seed: u64) -> Result<(), Violation> {
        self.clients.give_up(&mut self.stage);
        let World { machines, stage, .. } = self;
        let nodes = active(machines, stage);
        stage.watch.ledger.converged(nodes.iter().map(|it| it.host.node))?;
        let compared =
            nodes.iter().try_for_each(|it| stage.watch.compare(it.host.node, &it.view()));
        compared.and_then(|()| audit(&nodes, stage)).map_err(|stop| match stop {
            Stop::Violation(violation) => violation,
            stop => Violation::new("node", format!("at the end: {stop:?}")),
        })?;
        let (calls, undecided) = stage.watch.finish(&stage.channel, seed)?;
        stage.counts.insert("calls checked for linearizability", calls as u64);
        stage.counts.insert("keys undecided", undecided as u64);
        Ok(())
    }
}
