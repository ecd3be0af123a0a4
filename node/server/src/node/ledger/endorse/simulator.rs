//! Simulates calls against the current state of the ledger.

use precinto_core::{LedgerCell, StatePort, open::Tools};
use precinto_execution::{QueryAt, Simulation, ViewError};
use precinto_protocol::hash::Hash;

use crate::node::health::clock::wall_clock_ms;

/// The current ledger, and the runtime in which calls are simulated.
#[derive(Clone)]
pub(in crate::node) struct Simulator {
    /// Genesis hash of the channel.
    pub channel: Hash,
    /// The ledger.
    pub ledger: LedgerCell,
    /// The contract engine, and the cache of parsed public keys.
    pub tools: Tools,
}

impl Simulator {
    /// Height of the newest block.
    pub(super) fn height(&self) -> u64 {
        self.ledger.get().head().map_or(0, |head| head.block.height)
    }

    /// Runs `work` with a simulation of the next block on the current state. Blocks the thread.
    pub(super) fn simulate<T>(
        &self,
        work: impl FnOnce(&mut Simulation<'_>, &StatePort) -> T,
    ) -> Result<T, ViewError> {
        let ledger = self.ledger.get();
        let (height, time_ms) =
            ledger.head().map_or((0, 0), |head| (head.block.height, head.block.time_ms));
        let next_block = QueryAt { height: height + 1, time_ms: wall_clock_ms().max(time_ms + 1) };
        let state = StatePort(ledger.view());
        let Tools { runtime, keys, .. } = &self.tools;
        let mut simulation = Simulation::new(&state, keys, runtime, self.channel, next_block)?;
        Ok(work(&mut simulation, &state))
    }
}
