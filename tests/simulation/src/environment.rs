//! The state that all parts of a run share: virtual time, the event queue, randomness, the network
//! and the checkers.

use std::collections::BTreeMap;

use precinto_checkers::Violation;
use precinto_consensus::StartError;
use precinto_core::{
    apply::ApplyError, backfill::BackfillError, open::OpenError, prove::ProveError,
};
use precinto_exchange::VaultError;
use precinto_execution::ViewError;
use precinto_protocol::{cbor::CborError, identity::NodeId, state::StateKeyError};
use precinto_storage::StorageError;

use crate::{
    channel::{Channel, START_MS},
    checkers::Checkers,
    event::{Body, Event, Incarnation, Packet, Timer},
    network::Network,
    parameters::{MS, Parameters},
    random::Random,
    trace::Trace,
};

/// The reason why a step failed.
#[derive(Debug)]
pub(crate) enum Stop {
    /// A checker found a violation, which ends the run.
    Violation(Violation),
    /// The process ends, as it must when a write fails or bytes are damaged.
    Ends(String),
    /// The registry lists the node as retired.
    Retired,
}

/// The result of a step.
pub(crate) type Step<T = ()> = Result<T, Stop>;

impl From<Violation> for Stop {
    fn from(violation: Violation) -> Stop {
        Stop::Violation(violation)
    }
}

macro_rules! ends_the_process {
    ($($error:ty),*) => {
        $(impl From<$error> for Stop {
            fn from(error: $error) -> Stop {
                Stop::Ends(error.to_string())
            }
        })*
    };
}

ends_the_process!(
    StorageError,
    ApplyError,
    OpenError,
    BackfillError,
    ProveError,
    StateKeyError,
    StartError,
    ViewError,
    VaultError,
    CborError
);

/// The environment of all simulated nodes and clients.
pub(crate) struct Environment {
    /// Virtual time, microseconds.
    pub now: u64,
    queue: BTreeMap<(u64, u64), Event>,
    sequence: u64,
    pub random: Random,
    pub parameters: Parameters,
    pub channel: Channel,
    pub network: Network,
    /// The checkers.
    pub checkers: Checkers,
    pub trace: Trace,
    /// Event counters, by name.
    pub counts: BTreeMap<&'static str, u64>,
    /// Whether the fault phase is over.
    pub is_healed: bool,
}

impl Environment {
    /// Creates the environment at virtual time 0.
    pub(crate) fn new(random: Random, parameters: Parameters, trace: Trace) -> Environment {
        let channel = Channel::new(&parameters);
        Environment {
            now: 0,
            queue: BTreeMap::new(),
            sequence: 0,
            checkers: Checkers::new(&channel.genesis, parameters.is_governed()),
            random,
            parameters,
            channel,
            network: Network::default(),
            trace,
            counts: BTreeMap::new(),
            is_healed: false,
        }
    }

    /// Schedules an event `delay` microseconds from now.
    pub(crate) fn after(&mut self, delay: u64, event: Event) {
        self.at(self.now + delay, event);
    }

    fn at(&mut self, time: u64, event: Event) {
        self.sequence += 1;
        self.queue.insert((time, self.sequence), event);
    }

    /// Schedules a timer of a process.
    pub(crate) fn set_timer(
        &mut self,
        delay: u64,
        (node, incarnation): (NodeId, Incarnation),
        timer: Timer,
    ) {
        self.after(delay, Event::Timer(node, incarnation, timer));
    }

    /// Drops the messages and the timers of all nodes. Nodes of different epochs refuse each
    /// other's connections.
    pub(crate) fn forget_nodes(&mut self) {
        self.queue
            .retain(|_, it| !matches!(it, Event::Arrive(_) | Event::Timer(..) | Event::Start(_)));
    }

    /// Removes the next event from the queue, and advances virtual time to that event.
    pub(crate) fn next(&mut self) -> Option<Event> {
        let ((time, _), event) = self.queue.pop_first()?;
        self.now = time;
        Some(event)
    }

    /// Sends a message; returns whether it will arrive.
    pub(crate) fn send(&mut self, from: NodeId, to: NodeId, body: Body) -> bool {
        let Environment { network, parameters, random, now, .. } = self;
        let arrivals = network.arrivals(*now, (from, to), parameters, random);
        for time in &arrivals {
            self.at(*time, Event::Arrive(Packet { from, to, body: body.clone() }));
        }
        if arrivals.len() != 1 {
            self.count(if arrivals.is_empty() { "messages lost" } else { "messages doubled" });
        }
        !arrivals.is_empty()
    }

    /// Returns the Unix time in milliseconds that a correct clock shows.
    pub(crate) fn wall_ms(&self) -> u64 {
        START_MS + 1 + self.now / MS
    }

    /// Increments the counter named `what`.
    pub(crate) fn count(&mut self, what: &'static str) {
        *self.counts.entry(what).or_default() += 1;
    }
}
