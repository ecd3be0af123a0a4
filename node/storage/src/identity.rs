//! Identifies the installation, node and channel to which a storage directory belongs.

use std::path::Path;

use minicbor::{Decode, Encode};
use precinto_protocol::{cbor, hash::Hash, identity::NodeId};

use crate::{
    engine::{Batch, Durability, Store, Table},
    error::StorageError,
    keys::meta,
};

/// Random id of one installation's storage, generated when the storage is created. A node that
/// returns with a different id has lost its votes and acknowledged entries, so its peers refuse it.
pub type StorageId = [u8; 16];

/// The identity of a storage directory. Written once, at creation, into both databases: the Raft
/// log's and the ledger's.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct StorageIdentity {
    /// The id of this installation's storage.
    #[n(0)]
    #[cbor(with = "minicbor::bytes")]
    pub storage_id: StorageId,
    /// The node's Raft id.
    #[n(1)]
    pub node: NodeId,
    /// The channel's genesis hash.
    #[n(2)]
    pub genesis: Hash,
}

impl StorageIdentity {
    pub(crate) fn write(&self, store: &Store, table: Table) -> Result<(), StorageError> {
        let mut batch = Batch::default();
        batch.put(table, meta::IDENTITY, &cbor::encode(self));
        store.write(batch, Durability::Synced)
    }

    pub(crate) fn read(store: &Store, table: Table) -> Result<StorageIdentity, StorageError> {
        let key = meta::IDENTITY;
        let bytes = store.view().get(table, key)?;
        let bytes = bytes.ok_or_else(|| {
            StorageError::corrupt(table.name(), key, "the storage identity is missing")
        })?;
        decode(table, key, &bytes)
    }

    /// Checks that the storage belongs to `node` and to the network of `genesis`.
    pub(crate) fn check(
        &self,
        node: NodeId,
        genesis: &Hash,
        path: &Path,
    ) -> Result<(), StorageError> {
        let mismatch_error = |what, expected: String, found: String| {
            Err(StorageError::Foreign { path: path.into(), what, expected, found })
        };
        if self.genesis != *genesis {
            return mismatch_error("network", genesis.to_hex(), self.genesis.to_hex());
        }
        if self.node != node {
            return mismatch_error("node", node.to_string(), self.node.to_string());
        }
        Ok(())
    }

    /// Checks that `found` equals this identity, which means that both databases were created
    /// together.
    pub(crate) fn check_same(
        &self,
        found: &StorageIdentity,
        path: &Path,
    ) -> Result<(), StorageError> {
        found.check(self.node, &self.genesis, path)?;
        if self.storage_id == found.storage_id {
            return Ok(());
        }
        let hex = |id: &StorageId| id.iter().map(|byte| format!("{byte:02x}")).collect();
        Err(StorageError::Foreign {
            path: path.into(),
            what: "storage id",
            expected: hex(&self.storage_id),
            found: hex(&found.storage_id),
        })
    }
}

/// Decodes a stored CBOR value, and reports a failure as corruption.
pub(crate) fn decode<'b, T>(table: Table, key: &[u8], bytes: &'b [u8]) -> Result<T, StorageError>
where
    T: Decode<'b, ()> + Encode<()>,
{
    cbor::decode(bytes).map_err(|error| StorageError::corrupt(table.name(), key, error.to_string()))
}
