//! Injects faults, and schedules their ends.

use precinto_consensus::{Fitness, Input, RaftRole};
use precinto_protocol::{identity::NodeId, limits::MAX_CLOCK_AHEAD_MS};

use crate::{
    environment::Environment,
    event::Event,
    machine::{Machine, State},
    network::Link,
    parameters::{FaultKind, MS, SECOND},
    random::Random,
    simulation::Simulation,
};

/// The action that ends a fault, unless the fault phase ends first.
#[derive(Clone, Debug)]
pub(crate) enum FaultEnd {
    /// Cut links work again.
    RestoreLinks(Vec<Link>),
    /// A node's clock is corrected.
    Clock(NodeId),
    /// A node may lead and accept entries again.
    Fit(NodeId),
}

impl Simulation {
    /// Injects a random fault, and schedules the next one.
    pub(crate) fn next_fault(&mut self) {
        let env = &mut self.env;
        if env.is_healed {
            return;
        }
        let pause = env.random.around(env.parameters.fault_every);
        env.after(pause, Event::Fault);
        let kind = draw(&env.parameters.faults, &mut env.random);
        let up: Vec<NodeId> = self.in_state(State::Up).collect();
        if let (Some(kind), Some(node)) = (kind, self.env.random.pick(&up).copied())
            && self.inject(kind, node)
        {
            let now = self.env.now;
            self.env.trace.remark(now, || format!("fault: {kind:?}, n{node}"));
            self.env.count(kind.name());
        }
    }

    /// Injects a fault if it is possible now, and returns whether it was injected.
    fn inject(&mut self, kind: FaultKind, node: NodeId) -> bool {
        let outage = self.env.random.around(500 * MS);
        match kind {
            FaultKind::Kill => self.kill(node, false, outage),
            FaultKind::PowerFailure => self.kill(node, true, outage),
            FaultKind::LongOutage => {
                let outage = self.env.random.between(3 * SECOND, 8 * SECOND);
                let power = self.env.random.chance(500);
                self.kill(node, power, outage);
            }
            FaultKind::Blackout => {
                let up: Vec<NodeId> = self.in_state(State::Up).collect();
                for node in up {
                    let outage = self.env.random.around(500 * MS);
                    self.kill(node, true, outage);
                }
            }
            FaultKind::WriteError => {
                let writes = self.env.random.below(12);
                let machine = self.machine(node);
                machine.failing = true;
                machine.volume.fail_writes_after(writes);
            }
            FaultKind::Pause => {
                let until = self.env.now + self.env.random.around(SECOND);
                self.machine(node).paused_until = until;
            }
            FaultKind::Partition => self.partition(),
            FaultKind::Clog => self.clog(),
            FaultKind::ClockJump => return self.jump_clock(node),
            FaultKind::Unfit => self.make_unfit(node),
            FaultKind::Transfer => return self.transfer(),
            FaultKind::Flood => return self.flood(),
            FaultKind::BitFlip => return self.flip_bits(node),
            FaultKind::Wipe => return self.wipe(node),
            FaultKind::Replace if self.may_lose(node) => self.replace(node),
            FaultKind::Replace => return false,
        }
        true
    }

    /// Kills a running process, unless the fault phase is over.
    pub(crate) fn crash(&mut self, node: NodeId, power: bool, name: &'static str) {
        if !self.env.is_healed && self.machines[&node].state == State::Up {
            let outage = self.env.random.around(100 * MS);
            self.kill(node, power, outage);
            self.env.count(name);
        }
    }

    fn partition(&mut self) {
        let ids: Vec<NodeId> = self.machines.keys().copied().collect();
        let random = &mut self.env.random;
        let side: Vec<bool> = ids.iter().map(|_| random.chance(400)).collect();
        let both_ways = random.chance(600);
        let mut links = Vec::new();
        for (from, from_side) in ids.iter().zip(&side) {
            for (to, to_side) in ids.iter().zip(&side) {
                if from_side != to_side && (both_ways || *from_side) {
                    links.push((*from, *to));
                }
            }
        }
        self.cut(links);
    }

    /// Cuts links for a while.
    fn cut(&mut self, links: Vec<Link>) {
        let length = self.env.random.around(1_500 * MS);
        links.iter().for_each(|link| self.env.network.cut(*link));
        self.env.after(length, Event::Ends(FaultEnd::RestoreLinks(links)));
    }

    fn clog(&mut self) {
        let ids: Vec<NodeId> = self.machines.keys().copied().collect();
        let env = &mut self.env;
        for _ in 0..env.random.between(1, 3) {
            let ends = (env.random.pick(&ids).copied(), env.random.pick(&ids).copied());
            if let (Some(from), Some(to)) = ends {
                let until = env.now + env.random.around(800 * MS);
                env.network.clog((from, to), until);
            }
        }
    }

    /// Shifts a node's clock, and returns whether it did. Only a minority of clocks may be wrong at
    /// a time, because nodes could not identify the correct clocks otherwise.
    ///
    /// In runs that lose or remove nodes, the shift stays small enough for voters to accept the
    /// node's blocks. A block from the future in that node's log would otherwise stop the last two
    /// voters from committing until the block's time.
    fn jump_clock(&mut self, node: NodeId) -> bool {
        let wrong = self.machines.values().filter(|machine| machine.skew_ms != 0).count() as u64;
        if wrong >= (self.env.parameters.voters - 1) / 2 {
            return false;
        }
        let Environment { random, parameters, .. } = &mut self.env;
        let length = random.around(2 * SECOND);
        let losses = parameters.is_governed()
            || parameters.faults.iter().any(|(kind, _)| kind.loses_a_node());
        let far = match (losses, random.chance(300)) {
            (true, _) => MAX_CLOCK_AHEAD_MS / 2 - 1,
            (false, true) => 3_600_000,
            (false, false) => 40_000,
        };
        let skew_ms = random.between(1, 2 * far) as i64 - far as i64;
        self.machine(node).set_clock(skew_ms);
        self.env.after(length, Event::Ends(FaultEnd::Clock(node)));
        true
    }

    fn make_unfit(&mut self, node: NodeId) {
        let fitness = if self.env.random.chance(500) { Fitness::Follow } else { Fitness::Serve };
        let length = self.env.random.around(SECOND);
        self.set_fitness(node, fitness);
        self.env.after(length, Event::Ends(FaultEnd::Fit(node)));
    }

    fn set_fitness(&mut self, node: NodeId, fitness: Fitness) {
        let Simulation { machines, env, .. } = self;
        if let Some(process) = machines.get_mut(&node).and_then(|it| it.process.as_mut()) {
            process.set_fitness(fitness, env);
        }
    }

    fn transfer(&mut self) -> bool {
        let Some(leader) = self.leader() else { return false };
        let Simulation { machines, env, .. } = self;
        let leader = machines.get_mut(&leader).and_then(|it| it.process.as_mut());
        leader.map(|leader| leader.feed(Input::TransferLeadership, env)).is_some()
    }

    fn flood(&mut self) -> bool {
        let Some(leader) = self.leader() else { return false };
        self.clients.flood(leader, &mut self.env);
        if self.env.random.chance(700) {
            let others = self.machines.keys().filter(|node| **node != leader);
            self.cut(others.flat_map(|other| [(leader, *other), (*other, leader)]).collect());
        }
        true
    }

    /// Returns the first node that considers itself the leader.
    pub(crate) fn leader(&self) -> Option<NodeId> {
        let leads = |machine: &&Machine| {
            let process = machine.process.as_ref();
            process.is_some_and(|it| it.status().role == RaftRole::Leader)
        };
        self.machines.values().find(leads).map(|machine| machine.node)
    }

    /// Flips random bits on a node's disk, but only if the network can afford to lose the node.
    fn flip_bits(&mut self, node: NodeId) -> bool {
        if !self.may_lose(node) {
            return false;
        }
        let Simulation { machines, env, .. } = self;
        let machine = machines.get_mut(&node).expect("it is up");
        machine.damaged = true;
        let random = &mut env.random;
        for _ in 0..random.between(1, 20) {
            let database = random.next();
            let row = random.next();
            let bit = random.next();
            machine.volume.flip_bit(database as usize, row as usize, bit as usize);
        }
        true
    }

    fn wipe(&mut self, node: NodeId) -> bool {
        if !self.may_lose(node) {
            return false;
        }
        self.kill(node, true, 100 * MS);
        self.machine(node).volume = Default::default();
        true
    }

    /// Ends a fault at its scheduled time.
    pub(crate) fn end_fault(&mut self, ending: FaultEnd) {
        match ending {
            FaultEnd::RestoreLinks(links) => {
                links.into_iter().for_each(|link| self.env.network.restore(link));
            }
            FaultEnd::Clock(node) => self.machine(node).set_clock(0),
            FaultEnd::Fit(node) => self.set_fitness(node, Fitness::Lead),
        }
    }

    /// Ends the fault phase and all faults. Lost nodes stay lost.
    pub(crate) fn heal(&mut self) {
        self.env.is_healed = true;
        self.env.network.heal();
        // Some runs restart every node, because only a restart reveals the disk's contents.
        let restart = self.env.random.chance(300);
        let ids: Vec<NodeId> = self.machines.keys().copied().collect();
        for node in ids {
            let now = self.env.now;
            let machine = self.machine(node);
            machine.set_clock(0);
            machine.paused_until = machine.paused_until.min(now);
            machine.volume.stop_failing();
            let up = machine.state == State::Up;
            let down = machine.state == State::Down;
            self.set_fitness(node, Fitness::Lead);
            if down {
                self.env.after(0, Event::Start(node));
            } else if restart && up {
                self.kill(node, true, 0);
            }
        }
    }
}

fn draw(faults: &[(FaultKind, u64)], random: &mut Random) -> Option<FaultKind> {
    let mut drawn = random.below(faults.iter().map(|(_, weight)| weight).sum());
    faults.iter().find_map(|(kind, weight)| {
        let found = drawn < *weight;
        drawn = drawn.saturating_sub(*weight);
        found.then_some(*kind)
    })
}
