//! Generates the faults of a round from the round's seed.

use std::{fmt, time::Duration};

use precinto_cluster_tests::{NODES, VOTERS};

use crate::{
    links::{Effect, Rule, SlowLink},
    rng::Rng,
};

/// Maximum number of faults in a round.
const MAX_FAULTS: u64 = 4;

/// Duration of a fault in milliseconds. The longest faults span several elections.
const DURATION_MS: std::ops::RangeInclusive<u64> = 200..=5_000;

/// The nodes that a fault affects.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Target {
    /// The node that leads when the fault begins.
    Leader,
    /// The nodes with these ids.
    Nodes(Vec<u64>),
}

/// A fault that can be injected.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Fault {
    /// The process is killed (SIGKILL), and restarted when the fault ends.
    Kill(Target),
    /// The process is suspended (SIGSTOP).
    Freeze(Target),
    /// The process stops gracefully (SIGTERM), transferring any leadership, and is restarted
    /// immediately.
    Restart(Target),
    /// The node's disk has no free space.
    FullDisk(Target),
    /// The node's clock is shifted by this many milliseconds.
    ClockOff(Target, i64),
    /// Packets between nodes are lost, delayed or duplicated, or pass a slow link.
    Links(Vec<Rule>),
}

/// A fault with its start and end times.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PlannedFault {
    /// Start time, measured from the start of the round.
    pub begins: Duration,
    /// End time, measured from the start of the round.
    pub ends: Duration,
    /// The fault to inject.
    pub fault: Fault,
}

/// The optional kinds of fault that this machine supports. Process and clock faults are always
/// available.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FaultKinds {
    /// Whether link faults can be injected.
    pub links: bool,
    /// Whether the disks are small enough to be filled.
    pub disks: bool,
}

/// The faults of a round that begin within `length`, in order of time. They may overlap.
pub fn draw(rng: &mut Rng, length: Duration, kinds: FaultKinds) -> Vec<PlannedFault> {
    let latest = length.as_millis() as u64;
    let mut plan: Vec<PlannedFault> = (0..rng.within(2..=MAX_FAULTS))
        .map(|_| {
            let begins = rng.millis(0..=latest);
            PlannedFault {
                begins,
                ends: begins + rng.millis(DURATION_MS),
                fault: random_fault(rng, kinds),
            }
        })
        .collect();
    plan.sort_by_key(|planned| planned.begins);
    plan
}

fn random_fault(rng: &mut Rng, kinds: FaultKinds) -> Fault {
    loop {
        return match rng.within(0..=11) {
            0 | 1 => Fault::Kill(victims(rng)),
            2 => Fault::Kill(Target::Nodes(NODES.to_vec())),
            3 | 4 => Fault::Freeze(victims(rng)),
            5 => Fault::Restart(victims(rng)),
            6 => Fault::ClockOff(one_target(rng), clock(rng)),
            7 | 8 if kinds.disks => Fault::FullDisk(disks(rng)),
            9..=11 if kinds.links => Fault::Links(links(rng)),
            _ => continue,
        };
    }
}

fn one_target(rng: &mut Rng) -> Target {
    if rng.per_mille(500) { Target::Leader } else { Target::Nodes(vec![rng.pick(&NODES)]) }
}

/// Picks the leader, one random node, or a majority of the voters.
fn victims(rng: &mut Rng) -> Target {
    if rng.per_mille(250) { Target::Nodes(rng.some(&VOTERS, 2)) } else { one_target(rng) }
}

/// Picks some voters, because only voters have small disks. If all are picked, the network can
/// write nothing.
fn disks(rng: &mut Rng) -> Target {
    let count = rng.within(1..=VOTERS.len() as u64);
    Target::Nodes(rng.some(&VOTERS, count as usize))
}

/// Picks a clock shift in milliseconds: some seconds, within or beyond the nodes' tolerance, or an
/// hour.
fn clock(rng: &mut Rng) -> i64 {
    let ms = rng.pick(&[500, 5_000, 25_000, 3_600_000]);
    if rng.per_mille(500) { ms } else { -ms }
}

fn links(rng: &mut Rng) -> Vec<Rule> {
    let rule =
        |from: &[u64], to: &[u64], effect| Rule { from: from.to_vec(), to: to.to_vec(), effect };
    let count = rng.within(1..=2) as usize;
    let some = rng.some(&NODES, count);
    let rest: Vec<u64> = NODES.into_iter().filter(|node| !some.contains(node)).collect();
    match rng.within(0..=6) {
        // A partition in both directions.
        0 | 1 => vec![rule(&some, &rest, Effect::Cut), rule(&rest, &some, Effect::Cut)],
        // A one-way partition.
        2 => vec![rule(&some, &rest, Effect::Cut)],
        3 => vec![rule(&rest, &some, Effect::Cut)],
        // Two voters cannot reach each other, but all other links work.
        4 => {
            let pair = rng.some(&VOTERS, 2);
            vec![rule(&pair, &pair, Effect::Cut)]
        }
        5 => vec![rule(&NODES, &NODES, Effect::Slow(SlowLink::INTERNATIONAL))],
        _ => {
            let delay = rng.millis(5..=150);
            let jitter = rng.millis(0..=100);
            let lost = rng.within(0..=80);
            let duplicated = rng.within(0..=20);
            let effect = Effect::Unreliable { delay, jitter, lost, duplicated };
            vec![rule(&NODES, &NODES, effect)]
        }
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Target::Leader => f.write_str("the leader"),
            Target::Nodes(nodes) => write!(f, "nodes {nodes:?}"),
        }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Fault::Kill(target) => write!(f, "kill {target}"),
            Fault::Freeze(target) => write!(f, "freeze {target}"),
            Fault::Restart(target) => write!(f, "stop {target} in good order and start again"),
            Fault::FullDisk(target) => write!(f, "fill the disks of {target}"),
            Fault::ClockOff(target, ms) => write!(f, "set the clock of {target} off by {ms} ms"),
            Fault::Links(rules) => {
                let rules: Vec<String> = rules.iter().map(Rule::to_string).collect();
                write!(f, "links {}", rules.join(", "))
            }
        }
    }
}

impl fmt::Display for PlannedFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let begins = self.begins.as_secs_f32();
        let ends = self.ends.as_secs_f32();
        write!(f, "{begins:.1} s to {ends:.1} s: {}", self.fault)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALL: FaultKinds = FaultKinds { links: true, disks: true };
    const LENGTH: Duration = Duration::from_secs(5);

    fn many(kinds: FaultKinds) -> Vec<PlannedFault> {
        let mut rng = Rng::new(11);
        (0..200).flat_map(|_| draw(&mut rng, LENGTH, kinds)).collect()
    }

    #[test]
    fn a_seed_is_a_plan() {
        let plan = |seed| draw(&mut Rng::new(seed), LENGTH, ALL);
        assert_eq!(plan(5), plan(5));
        assert_ne!(plan(5), plan(6));
    }

    #[test]
    fn every_kind_of_fault_is_drawn_where_it_can_be_done() {
        let kinds = |kinds| {
            let kind = |planned: PlannedFault| std::mem::discriminant(&planned.fault);
            many(kinds).into_iter().map(kind).collect::<std::collections::HashSet<_>>().len()
        };
        assert_eq!(kinds(ALL), 6);
        assert_eq!(kinds(FaultKinds { links: false, disks: true }), 5);
        assert_eq!(kinds(FaultKinds { links: false, disks: false }), 4);
    }

    #[test]
    fn the_slow_link_is_drawn() {
        let is_slow = |rule: &Rule| rule.effect == Effect::Slow(SlowLink::INTERNATIONAL);
        assert!(many(ALL).iter().any(|planned| match &planned.fault {
            Fault::Links(rules) => rules.iter().any(is_slow),
            _ => false,
        }));
    }

    #[test]
    fn faults_begin_in_the_round_and_end_later() {
        for planned in many(ALL) {
            assert!(planned.begins <= LENGTH && planned.begins < planned.ends, "{planned}");
        }
    }
}
