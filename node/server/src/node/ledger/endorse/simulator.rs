//! Simulates calls against the current state of the ledger.

use precinto_core::{LedgerCell, StatePort, open::Tools, provable::Provable};
use precinto_execution::{
    CheckedView, PrecheckedItem, QueryAt, Simulation, StateView, ViewError, precheck_all,
};
use precinto_protocol::hash::Hash;

use crate::node::health::clock::wall_clock_ms;

/// The current ledger, and the runtime in which calls are simulated.
#[derive(Clone)]
pub(in crate::node) struct Simulator {
    /// Genesis hash of the channel.
    pub channel: Hash,
    /// The ledger.
    pub ledger: LedgerCell,
    /// The ledger's versions. The newest one's state tree answers reads of absent keys.
    pub provable: Provable,
    /// The contract engine, and the cache of parsed public keys.
    pub tools: Tools,
}

impl Simulator {
    /// Height of the newest block.
    pub(super) fn height(&self) -> u64 {
        self.ledger.get().head().map_or(0, |head| head.block.height)
    }

    /// Decodes transactions, and checks their signatures. Blocks the thread.
    pub(super) fn precheck<'a>(
        &self,
        transactions: impl Iterator<Item = &'a [u8]>,
    ) -> Vec<PrecheckedItem> {
        precheck_all(transactions, &self.tools.keys)
    }

    /// Runs `work` with a simulation of the next block on the current state. Blocks the thread.
    pub(super) fn simulate<T>(
        &self,
        work: impl FnOnce(&mut Simulation<'_>, &dyn StateView) -> T,
    ) -> Result<T, ViewError> {
        let version = self.provable.newest().expect("an opened ledger has a version");
        let time_ms = wall_clock_ms().max(version.block.time_ms + 1);
        let next_block = QueryAt { height: version.block.height + 1, time_ms };
        let stored = StatePort(version.view.clone());
        let state = CheckedView { trie: &version.trie, view: &stored };
        let Tools { runtime, keys, .. } = &self.tools;
        let mut simulation = Simulation::new(&state, keys, runtime, self.channel, next_block)?;
        Ok(work(&mut simulation, &state))
    }
}
