//! One simulation run: machines, clients, operators and faults on one event queue.

use std::{collections::BTreeMap, io::Write};

use precinto_checkers::{Violation, exchange::Extent};
use precinto_protocol::{
    commitment::RecordType, identity::NodeId, membership::Membership, registry::Node,
};

use crate::{
    admins::{self, Admins},
    auditor::{audit, is_history_lost},
    checkers::Checkers,
    clients::Clients,
    environment::{Environment, Step, Stop},
    event::{Event, Incarnation},
    guard::guarded,
    machine::{Machine, State},
    node::{Process, extent},
    operator::Operator,
    parameters::{MS, Parameters, SECOND, Scenario},
    random::Random,
    runner::add_counts,
    trace::Trace,
};

/// Time within which a run must converge after the fault phase. An election takes one second, a
/// snapshot or a node replacement a few more, and resending a lost forwarded request takes ten.
const SETTLES_WITHIN: u64 = 60 * SECOND;

/// Interval between checks for convergence.
const CHECK_EVERY: u64 = 50 * MS;

/// The complete state of one simulation run.
pub(crate) struct Simulation {
    pub(crate) env: Environment,
    pub(crate) machines: BTreeMap<NodeId, Machine>,
    pub(crate) operator: Operator,
    pub(crate) clients: Clients,
    pub(crate) admins: Admins,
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
    let mut simulation = Simulation::new(Environment::new(random, parameters, Trace::new(lines)));
    let violation = simulation.run_to_end(seed).err();
    let Simulation { mut env, .. } = simulation;
    env.counts.insert("elections", env.checkers.raft.elections() as u64);
    add_counts(&mut env.counts, &env.checkers.counts);
    env.counts.insert("transactions executed", env.checkers.model.executions().count() as u64);
    Report {
        parameters: env.parameters,
        trace_hash: env.trace.hash(),
        time: env.now,
        counts: env.counts,
        violation,
    }
}

/// Returns the running processes of the active nodes.
fn active<'a>(machines: &'a BTreeMap<NodeId, Machine>, env: &Environment) -> Vec<&'a Process> {
    let nodes = env.checkers.nodes().iter().filter(|node| node.is_active());
    nodes.filter_map(|node| machines.get(&node.id)?.process.as_deref()).collect()
}

impl Simulation {
    fn new(mut env: Environment) -> Simulation {
        let ids: Vec<NodeId> = env.channel.genesis.nodes.iter().map(|node| node.id).collect();
        let machine = |id| match Machine::new(id, &env) {
            Ok(machine) => (id, machine),
            Err(stop) => panic!("an empty disk that works: {stop:?}"),
        };
        let machines: BTreeMap<_, _> = ids.iter().map(|id| machine(*id)).collect();
        for id in ids {
            env.after(0, Event::Start(id));
        }
        env.after(env.parameters.fault_every, Event::Fault);
        env.after(SECOND, Event::Operator);
        let clients = Clients::new(&mut env);
        if env.parameters.is_governed() {
            env.after(admins::CHECK_EVERY, Event::Admins);
        }
        if env.parameters.scenario == Scenario::Recovery {
            let trouble = env.parameters.trouble;
            let delay = env.random.between(trouble / 3, 3 * trouble / 4);
            env.after(delay, Event::Disaster);
        }
        let admins = Admins::default();
        let last_node = machines.len() as u64;
        Simulation { env, machines, operator: Operator::default(), clients, admins, last_node }
    }

    fn run_to_end(&mut self, seed: u64) -> Result<(), Violation> {
        let healed_at = self.env.parameters.trouble;
        let mut check_at = healed_at;
        while let Some(event) = self.env.next() {
            if !self.env.is_healed && self.env.now >= healed_at {
                self.heal();
            }
            self.handle_event(event)?;
            if self.env.is_healed && self.env.now >= check_at {
                check_at = self.env.now + CHECK_EVERY;
                let unsettled = self
                    .unsettled()
                    .or_else(|| self.undelivered())
                    .or_else(|| self.unfinished_backfill());
                let Some(unsettled) = unsettled else { return self.finish(seed) };
                if self.env.now > healed_at + SETTLES_WITHIN {
                    return Err(Violation::new("liveness", unsettled));
                }
            }
        }
        Err(Violation::new("liveness", "nothing happens any more"))
    }

    fn handle_event(&mut self, event: Event) -> Result<(), Violation> {
        match event {
            Event::Arrive(packet) => {
                let to = packet.to;
                let event = |packet| Event::Arrive(packet);
                self.step(to, None, packet, event, |process, packet, env| {
                    process.on_packet(packet, env)
                })
            }
            Event::Timer(node, incarnation, timer) => {
                let event = |timer| Event::Timer(node, incarnation, timer);
                self.step(node, Some(incarnation), timer, event, |process, timer, env| {
                    process.on_timer(timer, env)
                })
            }
            Event::Request(node, request) => {
                let event = |request| Event::Request(node, request);
                self.step(node, None, request, event, |process, request, env| {
                    process.request(request, env)
                })
            }
            Event::Response(answer) => {
                self.clients.on_response(answer, &mut self.env);
                Ok(())
            }
            Event::Client(step) => {
                let alive = |it: &&Machine| matches!(it.state, State::Up | State::Down);
                let nodes: Vec<NodeId> =
                    self.machines.values().filter(alive).map(|machine| machine.node).collect();
                self.clients.act(step, &nodes, &mut self.env);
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
            Event::Admins => {
                self.run_admins();
                Ok(())
            }
            Event::Disaster => self.disaster().map_err(|stop| match stop {
                Stop::Violation(violation) => violation,
                stop => Violation::new("recovery", format!("{stop:?}")),
            }),
            Event::Operator => {
                self.replace_lost_nodes();
                self.complete_stuck_seal()
            }
        }
    }

    /// Delivers an event to a process. The event is postponed if the process is suspended, and
    /// dropped if the process has ended.
    fn step<T>(
        &mut self,
        node: NodeId,
        incarnation: Option<Incarnation>,
        what: T,
        event: impl FnOnce(T) -> Event,
        act: impl FnOnce(&mut Process, T, &mut Environment) -> Step,
    ) -> Result<(), Violation> {
        let Some(machine) = self.machines.get_mut(&node) else { return Ok(()) };
        let Some(process) = &mut machine.process else { return Ok(()) };
        if incarnation.is_some_and(|incarnation| incarnation != process.host.incarnation) {
            return Ok(());
        }
        if machine.paused_until > self.env.now {
            self.env.after(machine.paused_until - self.env.now, event(what));
            return Ok(());
        }
        let result = guarded(|| act(process, what, &mut self.env));
        self.settle(node, result)
    }

    fn start(&mut self, node: NodeId) -> Result<(), Violation> {
        let Simulation { machines, env, .. } = self;
        let Some(machine) = machines.get_mut(&node).filter(|it| it.state == State::Down) else {
            return Ok(());
        };
        let result = guarded(|| machine.start(env));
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
                self.env.count("nodes retired");
                return Ok(());
            }
            Ok(Err(Stop::Ends(reason))) | Err(reason) => reason,
        };
        let now = self.env.now;
        self.env.trace.remark(now, || format!("n{node} ends: {reason}"));
        let wiped = self.machines[&node].volume.is_empty();
        if !self.machines[&node].may_end() && !wiped {
            return Err(Violation::new("node", format!("node {node} ended by itself: {reason}")));
        }
        if self.machines[&node].damaged || wiped {
            self.env.count(if wiped { "wiped disks refused" } else { "damage found" });
            self.kill_permanently(node);
        } else {
            self.env.count("processes ended by a write error");
            let outage = self.env.random.around(300 * MS);
            self.kill(node, true, outage);
        }
        Ok(())
    }

    pub(crate) fn machine(&mut self, node: NodeId) -> &mut Machine {
        self.machines.get_mut(&node).expect("machines are not taken away")
    }

    pub(crate) fn in_state(&self, state: State) -> impl Iterator<Item = NodeId> {
        let matching = self.machines.values().filter(move |machine| machine.state == state);
        matching.map(|machine| machine.node)
    }

    /// Kills a process, and restarts it after `outage`. If `power`, the machine also loses its
    /// power.
    pub(crate) fn kill(&mut self, node: NodeId, power: bool, outage: u64) {
        let Simulation { machines, env, .. } = self;
        let machine = machines.get_mut(&node).expect("machines are not taken away");
        machine.kill(env);
        machine.state = State::Down;
        if power {
            machine.lose_power(env);
        }
        env.after(outage, Event::Start(node));
    }

    /// Kills a process permanently, because its disk is unusable.
    pub(crate) fn kill_permanently(&mut self, node: NodeId) {
        let Simulation { machines, env, .. } = self;
        let machine = machines.get_mut(&node).expect("machines are not taken away");
        machine.kill(env);
        machine.state = State::Lost;
    }

    /// Describes why the run has not converged yet, or returns `None` if it has.
    fn unsettled(&self) -> Option<String> {
        let nodes = self.env.checkers.nodes();
        let wanted = Membership::wanted(nodes);
        let height = self.env.checkers.ledger.last().map_or(0, |block| block.height);
        if let Some(waiting) = self.clients.waiting() {
            return Some(waiting);
        }
        if !self.has_no_lost_node() {
            return Some("a node is not replaced".into());
        }
        if self.is_deciding() {
            return Some(format!("undecided proposals: {:?}", self.env.checkers.registry.pending));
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
    fn unfinished_backfill(&self) -> Option<String> {
        let nodes = active(&self.machines, &self.env);
        let node = nodes.iter().find(|it| it.is_backfilling())?;
        let is_lost = matches!(is_history_lost(&nodes, &self.env), Ok(true));
        (!is_lost).then(|| format!("the backfill of node {} does not end", node.host.node))
    }

    /// Describes a private record whose delivery or delivery acknowledgement is outstanding.
    /// Ignores records that only a replaced node held.
    fn undelivered(&self) -> Option<String> {
        let Checkers { exchange, .. } = &self.env.checkers;
        let active = || self.env.checkers.nodes().iter().filter(|node| node.is_active());
        let store = |node: &Node| &self.machines[&node.id].store;
        let lossless = self.env.checkers.nodes().iter().all(Node::is_active);
        active().find_map(|node| {
            exchange.required_copies(&node.member).find_map(|required| {
                let mut owners = active().filter(|it| it.member == required.owner);
                if extent(store(node), &required.commitment) < required.extent {
                    let is_available =
                        owners.any(|it| extent(store(it), &required.commitment) == Extent::Whole);
                    return (is_available || lossless)
                        .then(|| format!("node {} lacks {required:?}", node.id));
                }
                let is_known = |owner: &Node| {
                    let holders = store(owner).holders(RecordType::ControlResult, &required.id);
                    let mut matching = holders.iter().filter(|it| it.node == node.id);
                    matching
                        .any(|it| it.record.commitment == required.commitment && it.is_verified())
                };
                let is_acknowledged =
                    required.owner == node.member || !lossless || owners.any(is_known);
                (!is_acknowledged)
                    .then(|| format!("nobody knows that node {} has {required:?}", node.id))
            })
        })
    }

    pub(crate) fn is_replaced(&self, node: NodeId) -> bool {
        let nodes = self.env.checkers.nodes();
        nodes.iter().any(|it| it.id == node && !it.is_active())
    }

    /// Runs the final checks after the run has converged.
    fn finish(&mut self, seed: u64) -> Result<(), Violation> {
        self.clients.give_up(&mut self.env);
        let Simulation { machines, env, .. } = self;
        let nodes = active(machines, env);
        env.checkers.ledger.converged(nodes.iter().map(|it| it.host.node))?;
        let compared =
            nodes.iter().try_for_each(|it| env.checkers.compare(it.host.node, &it.view()));
        compared.and_then(|()| audit(&nodes, env)).map_err(|stop| match stop {
            Stop::Violation(violation) => violation,
            stop => Violation::new("node", format!("at the end: {stop:?}")),
        })?;
        let (calls, undecided) = env.checkers.finish(&env.channel, seed)?;
        env.counts.insert("calls checked for linearizability", calls as u64);
        env.counts.insert("keys undecided", undecided as u64);
        Ok(())
    }
}
