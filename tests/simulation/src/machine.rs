//! A machine: a disk and a clock that outlive the processes on it.

use precinto_exchange::memory::MemoryStore;
use precinto_protocol::identity::NodeId;
use precinto_storage::{ChannelDirectory, memory::MemoryVolume};

use crate::{
    channel::Code,
    contacts::Contacts,
    environment::{Environment, Step},
    node::{Host, Process, ServedSnapshots},
};

/// The lifecycle state of a machine.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum State {
    /// The process is running.
    Up,
    /// The process is stopped, and will restart.
    Down,
    /// The disk is wiped or damaged, so the node must be replaced.
    Lost,
    /// The node was retired or replaced.
    Retired,
}

/// The simulated machine of one node.
pub(crate) struct Machine {
    pub node: NodeId,
    /// The simulated disk.
    pub volume: MemoryVolume,
    /// The private records, which count as stored on the same disk.
    pub store: MemoryStore,
    /// Offset of the clock in milliseconds; positive if the clock is ahead.
    pub skew_ms: i64,
    /// The virtual time until which the process is suspended.
    pub paused_until: u64,
    pub state: State,
    /// Whether bits on the disk were flipped. The process may then exit, but must never return a
    /// wrong result.
    pub damaged: bool,
    /// Whether write errors are injected. The process may then exit.
    pub failing: bool,
    /// The process, while it runs.
    pub process: Option<Box<Process>>,
    /// The peers that a process knows when it starts.
    pub contacts: Contacts,
    code: Code,
    incarnation: u64,
    served: ServedSnapshots,
}

impl Machine {
    /// Creates a machine with new storage for `node`.
    ///
    /// # Errors
    /// If the storage cannot be created, which does not happen without a disk fault.
    pub(crate) fn new(node: NodeId, env: &Environment) -> Step<Machine> {
        let volume = MemoryVolume::new();
        ChannelDirectory::in_memory(volume.clone()).create(env.channel.identity(node))?;
        Ok(Machine {
            node,
            volume,
            store: MemoryStore::default(),
            skew_ms: 0,
            paused_until: 0,
            state: State::Down,
            damaged: false,
            failing: false,
            process: None,
            contacts: Contacts::of(env.checkers.nodes()).with(node),
            code: if env.parameters.upgrades { Code::own() } else { Code::shared() },
            incarnation: 0,
            served: ServedSnapshots::new(),
        })
    }

    /// Starts a process.
    ///
    /// # Errors
    /// As [`Process::start`].
    pub(crate) fn start(&mut self, env: &mut Environment) -> Step {
        self.incarnation += 1;
        self.failing = false;
        let host = Host {
            node: self.node,
            incarnation: self.incarnation,
            skew_ms: self.skew_ms,
            directory: ChannelDirectory::in_memory(self.volume.clone()),
            store: self.store.clone(),
            code: self.code.clone(),
        };
        let served = self.served.clone();
        env.trace.event(env.now, self.node, "starts", self.incarnation, &[]);
        let process = Process::start(host, self.contacts.clone(), served, env)?;
        self.process = Some(Box::new(process));
        self.state = State::Up;
        Ok(())
    }

    /// Kills the process, possibly during a write.
    pub(crate) fn kill(&mut self, env: &mut Environment) {
        let Some(mut process) = self.process.take() else { return };
        if env.random.chance(500) {
            process.write_unacknowledged();
        }
        self.served = process.served();
        env.checkers.raft.stopped(self.node);
        env.trace.event(env.now, self.node, "ends", self.incarnation, &[]);
        self.volume.stop_failing();
        self.state = State::Down;
    }

    /// Simulates a power failure: only a random prefix of the unsynced writes survives.
    pub(crate) fn lose_power(&mut self, env: &mut Environment) {
        let random = &mut env.random;
        self.volume.crash(|pending| random.below(pending as u64 + 1) as usize);
        self.store.crash();
        if random.chance(300) {
            self.served.clear();
        }
    }

    /// Sets the clock's offset.
    pub(crate) fn set_clock(&mut self, skew_ms: i64) {
        self.skew_ms = skew_ms;
        if let Some(process) = &mut self.process {
            process.host.skew_ms = skew_ms;
        }
    }

    /// Whether the node must be replaced.
    pub(crate) fn is_broken(&self) -> bool {
        self.state == State::Lost || self.damaged || self.volume.is_empty()
    }

    /// Whether a disk fault justifies an exit of the process.
    pub(crate) fn may_end(&self) -> bool {
        self.damaged || self.failing
    }
}
