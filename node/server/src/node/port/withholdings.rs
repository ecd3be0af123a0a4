//! Caches the parties' withholdings, and updates the cache from their record log on the ledger.
//!
//! A withholding is the decision of a party to an MRA to stop one operator's benefits.

use std::sync::Arc;

use anyhow::Context;
use parking_lot::Mutex;
use precinto_core::StatePort;
use precinto_execution::Registry;
use precinto_protocol::{
    aeo::{
        self,
        withholding::{RecordedWithholding, WITHHOLDINGS, Withholdings},
    },
    cbor,
    state::StateKey,
};

/// The withholdings of one channel, shared between requests.
#[derive(Default)]
pub(in crate::node) struct LiveWithholdings(Mutex<Arc<Withholdings>>);

impl LiveWithholdings {
    /// Returns the withholding decisions, including at least all those in `state`. The state is
    /// read without running the contract, so a withholding applies regardless of the module that
    /// the channel runs.
    pub(super) fn current(&self, state: &StatePort) -> anyhow::Result<Arc<Withholdings>> {
        let Some(contract) = Registry::new(state).contract(aeo::CONTRACT)? else {
            return Ok(Arc::default());
        };
        let key = StateKey::new(contract.id).component(WITHHOLDINGS)?;
        let mut cached = self.0.lock();
        while let Some(bytes) =
            state.0.record_log_entry(key.as_bytes(), cached.recorded().len() as u64)?
        {
            let entry = RecordedWithholding::read(&cbor::decode(&bytes)?);
            Arc::make_mut(&mut cached).push(entry.context("failed to decode a withholding")?);
        }
        Ok(cached.clone())
    }
}
