//! A version of the ledger (its state at the end of a block), with a cache of the values that every
//! proof of that version needs.

use std::{
    collections::BTreeMap,
    ops::Deref,
    sync::{Arc, OnceLock},
};

use parking_lot::Mutex;
use precinto_execution::{Registry, ViewError};
use precinto_protocol::{
    proof::{Head, Seal},
    registry::SignerSet,
};
use precinto_storage::StorageError;

use crate::{
    StatePort,
    provable::{Version, signer_set},
};

/// A [`Version`] that requests share. A version never changes, so its cached values never expire.
pub struct RetainedVersion {
    version: Version,
    /// Total number of key writes between the opening of the ledger and this version.
    pub(crate) total_writes: u64,
    signers: OnceLock<SignerSet>,
    /// Cache of the ids of active contracts, by name.
    contracts: Mutex<BTreeMap<String, u32>>,
    /// All seals since the genesis.
    pub(crate) seals: OnceLock<Vec<Seal>>,
    /// The head of a proof without its cosignatures, which change as nodes sign.
    pub(crate) unsigned_head: OnceLock<Head>,
}

impl RetainedVersion {
    pub(crate) fn new(version: Version, total_writes: u64) -> Arc<RetainedVersion> {
        Arc::new(RetainedVersion {
            version,
            total_writes,
            signers: OnceLock::new(),
            contracts: Mutex::default(),
            seals: OnceLock::new(),
            unsigned_head: OnceLock::new(),
        })
    }

    /// Returns the id of the contract `name`; `None` if no such contract is active.
    ///
    /// # Errors
    /// [`ViewError`] if the registry cannot be read.
    pub fn contract_id(&self, name: &str) -> Result<Option<u32>, ViewError> {
        if let Some(id) = self.contracts.lock().get(name) {
            return Ok(Some(*id));
        }
        let state = StatePort(self.view.clone());
        let id = Registry::new(&state).contract(name)?.map(|contract| contract.id);
        // Unknown names are not cached, because clients could otherwise grow the map without limit.
        self.contracts.lock().extend(id.map(|id| (name.to_owned(), id)));
        Ok(id)
    }

    /// Returns the signer set in force.
    pub(crate) fn signers(&self) -> Result<&SignerSet, StorageError> {
        cached(&self.signers, || signer_set(&self.view))
    }
}

impl Deref for RetainedVersion {
    type Target = Version;

    fn deref(&self) -> &Version {
        &self.version
    }
}

/// Returns the value in `cell`. If the cell is empty, first fills it by calling `read`. Errors are
/// not cached.
pub(crate) fn cached<T, E>(
    cell: &OnceLock<T>,
    read: impl FnOnce() -> Result<T, E>,
) -> Result<&T, E> {
    match cell.get() {
        Some(value) => Ok(value),
        None => read().map(|value| cell.get_or_init(|| value)),
    }
}
