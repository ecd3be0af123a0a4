//! The parameters of a simulation run, generated from its seed.

use precinto_consensus::{Margin, Timing};
use precinto_protocol::limits::{GOVERNED_VERSION, NEWEST_VERSION, PROTOCOL_VERSION};

use crate::random::Random;

/// Bytes of a block of one or two transactions.
const TYPICAL_BLOCK_BYTES: u64 = 1_024;

/// Microseconds in a millisecond.
pub(crate) const MS: u64 = 1_000;
/// Microseconds in a second.
pub(crate) const SECOND: u64 = 1_000 * MS;

/// The highest seed that the mutation tests try. Seeds up to here use only the plain scenario, so
/// that other scenarios do not lower the chance of finding the bugs.
const LAST_PLAIN_SEED: u64 = 1_000;

/// The changes of the configuration that a run includes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Scenario {
    /// Members only replace their own nodes.
    Plain,
    /// Members also propose and vote.
    Proposals,
    /// Members propose and vote, and recover from the loss of a majority of the voters.
    Recovery,
}

impl Scenario {
    fn of(seed: u64) -> Scenario {
        match seed % 5 {
            _ if seed <= LAST_PLAIN_SEED => Scenario::Plain,
            0 => Scenario::Plain,
            1 => Scenario::Recovery,
            _ => Scenario::Proposals,
        }
    }
}

/// The faults that a run may inject during its fault phase.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum FaultKind {
    /// A process is killed. Its unsynced writes survive.
    Kill,
    /// A machine loses power. Its unsynced writes may be lost.
    PowerFailure,
    /// All machines lose power at once.
    Blackout,
    /// The disk fails after a random number of writes, which ends the process.
    WriteError,
    /// A node is down for so long that the other nodes compact their logs.
    LongOutage,
    /// A process is suspended, and later resumes.
    Pause,
    /// Links are cut between two groups, in both directions or one.
    Partition,
    /// A link holds all messages for a while, then delivers them.
    Clog,
    /// A clock jumps.
    ClockJump,
    /// A node may not lead, or may not accept entries.
    Unfit,
    /// The leader transfers its leadership.
    Transfer,
    /// A burst of transactions gives the leader several uncommitted blocks. The leader may also be
    /// partitioned from its peers.
    Flood,
    /// Bits flip on a disk. The node is lost and replaced.
    BitFlip,
    /// A disk is emptied. The node is lost and replaced.
    Wipe,
    /// A node is replaced although nothing is wrong with it.
    Replace,
}

impl FaultKind {
    /// Whether the fault can leave a voter slot vacant for a while.
    pub(crate) fn loses_a_node(self) -> bool {
        matches!(self, FaultKind::BitFlip | FaultKind::Wipe | FaultKind::Replace)
    }

    /// Returns the name under which the fault is counted.
    pub(crate) fn name(self) -> &'static str {
        match self {
            FaultKind::Kill => "fault: kill",
            FaultKind::PowerFailure => "fault: power failure",
            FaultKind::Blackout => "fault: blackout",
            FaultKind::WriteError => "fault: write error",
            FaultKind::LongOutage => "fault: long outage",
            FaultKind::Pause => "fault: pause",
            FaultKind::Partition => "fault: partition",
            FaultKind::Clog => "fault: clogged link",
            FaultKind::ClockJump => "fault: clock jump",
            FaultKind::Unfit => "fault: unfit node",
            FaultKind::Transfer => "fault: transfer",
            FaultKind::Flood => "fault: flood",
            FaultKind::BitFlip => "fault: bit flip",
            FaultKind::Wipe => "fault: wiped disk",
            FaultKind::Replace => "fault: replacement",
        }
    }

    /// All kinds of fault, each with its relative frequency.
    pub(crate) const ALL: [(FaultKind, u64); 15] = [
        (FaultKind::Kill, 8),
        (FaultKind::PowerFailure, 8),
        (FaultKind::Blackout, 3),
        (FaultKind::WriteError, 5),
        (FaultKind::LongOutage, 5),
        (FaultKind::Pause, 6),
        (FaultKind::Partition, 8),
        (FaultKind::Clog, 6),
        (FaultKind::ClockJump, 4),
        (FaultKind::Unfit, 3),
        (FaultKind::Transfer, 6),
        (FaultKind::Flood, 8),
        (FaultKind::BitFlip, 2),
        (FaultKind::Wipe, 3),
        (FaultKind::Replace, 3),
    ];
}

/// The parameters of one run. Times are in microseconds of virtual time, and probabilities are per
/// mille.
#[derive(Clone, Debug)]
pub struct Parameters {
    /// The changes of the configuration.
    pub scenario: Scenario,
    /// Whether nodes use the default timing and report bulk traffic at random moments.
    pub busy_links: bool,
    /// Protocol version of the genesis.
    pub protocol: u32,
    /// Whether members upgrade a contract, whose module each node must obtain.
    pub upgrades: bool,
    /// Initial number of voters, which is odd.
    pub voters: u64,
    /// Initial number of learners.
    pub learners: u64,
    /// Initial number of members.
    pub members: u64,
    /// Number of clients, each with one call in flight.
    pub clients: u64,
    /// Number of keys that clients use. It is small, so that calls contend.
    pub keys: u64,
    /// Length of the phase with faults.
    pub trouble: u64,
    /// Typical pause of a client between two calls.
    pub think: u64,
    /// Transactions per mille that expire soon.
    pub hasty: u64,
    /// Calls per mille that change identities.
    pub governance: u64,
    /// Entries a node keeps below its synced ledger.
    pub keep_entries: u64,
    /// Interval at which a node syncs its ledger.
    pub sync_every: u64,
    /// Typical delay of a message.
    pub delay: u64,
    /// Probability that a message is lost.
    pub loss: u64,
    /// Probability that a message is delivered twice.
    pub duplicates: u64,
    /// Typical time of an fsync.
    pub fsync: u64,
    /// Typical time to execute an entry.
    pub execute: u64,
    /// Typical time to install a snapshot.
    pub install: u64,
    /// Typical pause between two faults.
    pub fault_every: u64,
    /// The enabled faults, with their weights. Each run enables a subset, so that every kind
    /// dominates in some runs.
    pub faults: Vec<(FaultKind, u64)>,
}

impl Parameters {
    /// Returns the amount of log that a node retains below its synced ledger. Large blocks reach
    /// the byte limit first, and small blocks the entry limit.
    pub(crate) fn margin(&self) -> Margin {
        Margin { entries: self.keep_entries, bytes: self.keep_entries * TYPICAL_BLOCK_BYTES }
    }

    /// Returns the nodes' timing. Short time-outs put more elections into a run.
    pub(crate) fn timing(&self) -> Timing {
        match self.busy_links {
            true => Timing::default(),
            false => Timing::from_millis(100, 500).expect("a valid timing"),
        }
    }

    /// Whether members propose and vote.
    pub(crate) fn is_governed(&self) -> bool {
        self.scenario != Scenario::Plain
    }

    /// Generates the parameters for a seed.
    pub(crate) fn draw(seed: u64, random: &mut Random) -> Parameters {
        let mut parameters =
            Parameters { scenario: Scenario::of(seed), ..Parameters::plain(random) };
        parameters.busy_links = seed > LAST_PLAIN_SEED && seed.is_multiple_of(15);
        if seed > LAST_PLAIN_SEED {
            parameters.protocol = NEWEST_VERSION;
        }
        if parameters.is_governed() {
            let recovers = parameters.scenario == Scenario::Recovery;
            parameters.protocol = match random.below(5) {
                0 if !recovers => PROTOCOL_VERSION,
                1 => GOVERNED_VERSION,
                _ => NEWEST_VERSION,
            };
            parameters.upgrades = random.chance(500);
            parameters.members = random.between(3, 4);
            // Proposals, not clients, should take most of a run's time.
            parameters.think *= 2;
            if recovers {
                parameters.voters = parameters.voters.max(3);
                parameters.faults.retain(|(kind, _)| !kind.loses_a_node());
            }
        }
        parameters
    }

    fn plain(random: &mut Random) -> Parameters {
        let sizes = [1, 3, 3, 3, 3, 3, 5];
        let faults = FaultKind::ALL.into_iter().filter(|_| random.chance(500)).collect();
        Parameters {
            scenario: Scenario::Plain,
            busy_links: false,
            protocol: PROTOCOL_VERSION,
            upgrades: false,
            voters: sizes[random.below(sizes.len() as u64) as usize],
            learners: random.below(3),
            members: random.between(2, 4),
            clients: random.between(2, 8),
            keys: random.between(1, 6),
            trouble: random.between(4 * SECOND, 16 * SECOND),
            think: random.between(5 * MS, 120 * MS),
            hasty: random.below(300),
            governance: random.below(60),
            keep_entries: random.between(2, 60),
            sync_every: random.between(100 * MS, 2 * SECOND),
            delay: random.between(100, 20 * MS),
            loss: if random.chance(400) { 0 } else { random.below(150) },
            duplicates: if random.chance(400) { 0 } else { random.below(100) },
            fsync: random.between(200, 15 * MS),
            execute: random.between(100, 10 * MS),
            install: random.between(MS, SECOND),
            fault_every: random.between(100 * MS, 1_500 * MS),
            faults,
        }
    }
}
