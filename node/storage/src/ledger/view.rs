//! Consistent reads of the ledger at one height.
//!
//! Unless qualified, *the log* is the ledger's Merkle log, not the Raft log. Its *frontier* is the
//! list of subtree hashes that is needed to append leaves. A state key holds either a single value
//! (a *plain entry*) or an append-only list of entries (a *record log*).

use std::sync::Arc;

use precinto_protocol::{
    hash::Hash,
    log::{self, Frontier},
};

use super::{
    BlockSummary, Head, HeadRecord, Position, RecordLogHead, StoredEvent, StoredOutcome,
    current::ViewCache,
    recent::{RecentBlock, RecentBlocks},
    tiles::TILE_WIDTH,
};
use crate::{
    engine::{Table, View},
    error::StorageError,
    identity::decode,
    keys::{self, meta},
    pages,
};

/// Maximum number of items that one call reads, regardless of its `limit`. This bounds the memory
/// of a request. To read more, call again, starting after the last item.
pub const MAX_READ_ITEMS: usize = 4096;

/// Key and value of a plain state entry.
pub type StateEntry = (Vec<u8>, Vec<u8>);

/// Plain state entries in key order.
pub type StateEntries<'a> = Box<dyn Iterator<Item = Result<StateEntry, StorageError>> + Send + 'a>;

/// Record logs in key order.
pub type RecordLogs<'a> =
    Box<dyn Iterator<Item = Result<(Vec<u8>, RecordLogHead), StorageError>> + Send + 'a>;

/// A consistent view of the ledger. Clones share the same view. Every method can fail with
/// [`StorageError::Corrupt`] or an I/O error. Absent data is returned as `None`, or omitted.
#[derive(Clone)]
pub struct LedgerView {
    pub(super) view: View,
    /// The in-memory caches. Verification and repair use `None`, so that every read goes to the
    /// tables.
    pub(super) cached: Option<Arc<ViewCache>>,
}

impl LedgerView {
    pub(crate) fn new(view: View) -> LedgerView {
        LedgerView { view, cached: None }
    }

    /// Returns the blocks in memory, and the height of this view.
    fn recent(&self) -> Option<(&RecentBlocks, u64)> {
        let cached = self.cached.as_ref()?;
        Some((&*cached.recent, cached.head.as_ref()?.block.height))
    }

    fn recent_block(&self, height: u64) -> Option<Arc<RecentBlock>> {
        self.recent().and_then(|(recent, view_height)| recent.block(height, view_height))
    }

    pub(crate) fn tables(&self) -> &View {
        &self.view
    }

    /// Returns the ledger's head, or `None` before the genesis.
    pub fn head(&self) -> Result<Option<Head>, StorageError> {
        if let Some(cached) = &self.cached {
            return Ok(cached.head.clone());
        }
        let Some(bytes) = self.view.get(Table::Meta, meta::HEAD)? else {
            return Ok(None);
        };
        let record: HeadRecord = decode(Table::Meta, meta::HEAD, &bytes)?;
        let block = self.summary(record.height)?.ok_or_else(|| {
            StorageError::corrupt(Table::Meta.name(), meta::HEAD, "the newest block has no summary")
        })?;
        let HeadRecord { applied, frontier, membership, .. } = record;
        Ok(Some(Head { block, applied, frontier, membership }))
    }

    /// The value of a plain state entry.
    pub fn state(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        let read = || self.view.get(Table::State, key);
        match &self.cached {
            Some(cached) => cached.registry.get(key, read),
            None => read(),
        }
    }

    /// The values of plain state entries, in the order of `keys`. Cheaper than single reads.
    pub fn state_many(&self, keys: &[&[u8]]) -> Result<Vec<Option<Vec<u8>>>, StorageError> {
        self.view.get_many(Table::State, keys)
    }

    /// Returns up to `limit` plain entries whose keys start with `prefix`, in key order. If `after`
    /// is set, returns only keys above it.
    pub fn state_scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        limit: usize,
    ) -> Result<Vec<StateEntry>, StorageError> {
        let lower =
            after.map_or_else(|| prefix.to_vec(), |key| prefix.to_vec().max(keys::after(key)));
        let limit = limit.min(MAX_READ_ITEMS);
        let read = || -> Result<Vec<StateEntry>, StorageError> {
            let entries = self.view.scan(Table::State, lower.clone(), keys::after_prefix(prefix));
            entries.take(limit).collect()
        };
        match &self.cached {
            Some(cached) => cached.registry.scan(prefix, &lower, limit, read),
            None => read(),
        }
    }

    /// Iterates over all plain state entries. Used to build the state tree.
    pub fn state_entries(&self) -> StateEntries<'_> {
        self.view.scan_all(Table::State)
    }

    /// The length and the Merkle frontier of a record log.
    pub fn record_log(&self, key: &[u8]) -> Result<Option<RecordLogHead>, StorageError> {
        let bytes = self.view.get(Table::RecordLogs, key)?;
        bytes.map(|bytes| decode(Table::RecordLogs, key, &bytes)).transpose()
    }

    /// Iterates over all record logs. Used to build the state tree.
    pub fn record_logs(&self) -> RecordLogs<'_> {
        Box::new(self.view.scan_all(Table::RecordLogs).map(|pair| {
            let (key, bytes) = pair?;
            let head = decode(Table::RecordLogs, &key, &bytes)?;
            Ok((key, head))
        }))
    }

    /// An entry of a record log.
    pub fn record_log_entry(
        &self,
        key: &[u8],
        index: u64,
    ) -> Result<Option<Vec<u8>>, StorageError> {
        self.view.get(Table::RecordEntries, &keys::record_entry(key, index))
    }

    /// Up to `limit` entries of a record log, from index `first` on.
    pub fn record_log_entries(
        &self,
        key: &[u8],
        first: u64,
        limit: usize,
    ) -> Result<Vec<Vec<u8>>, StorageError> {
        let lower = keys::record_entry(key, first);
        let upper = keys::after(&keys::record_entry(key, u64::MAX));
        self.view
            .scan(Table::RecordEntries, lower, Some(upper))
            .take(limit.min(MAX_READ_ITEMS))
            .map(|pair| pair.map(|(_, entry)| entry))
            .collect()
    }

    /// The encoded block at `height`.
    pub fn block(&self, height: u64) -> Result<Option<Vec<u8>>, StorageError> {
        match self.recent_block(height) {
            Some(block) => Ok(Some(block.encoded.to_vec())),
            None => self.view.get(Table::Blocks, &keys::number(height)),
        }
    }

    /// The encoded block at `height`, without a copy if the block is recent.
    pub fn shared_block(&self, height: u64) -> Result<Option<Arc<[u8]>>, StorageError> {
        match self.recent_block(height) {
            Some(block) => Ok(Some(Arc::clone(&block.encoded))),
            None => Ok(self.block(height)?.map(Arc::from)),
        }
    }

    /// The summary of the block at `height`.
    pub fn summary(&self, height: u64) -> Result<Option<BlockSummary>, StorageError> {
        if let Some(block) = self.recent_block(height) {
            return Ok(Some(block.summary.clone()));
        }
        let key = keys::number(height);
        let bytes = self.view.get(Table::Summaries, &key)?;
        bytes.map(|bytes| decode(Table::Summaries, &key, &bytes)).transpose()
    }

    /// Up to `limit` summaries, from `height` on.
    pub fn summaries(&self, height: u64, limit: usize) -> Result<Vec<BlockSummary>, StorageError> {
        self.view
            .scan(Table::Summaries, keys::number(height).to_vec(), None)
            .take(limit.min(MAX_READ_ITEMS))
            .map(|pair| {
                let (key, bytes) = pair?;
                decode(Table::Summaries, &key, &bytes)
            })
            .collect()
    }

    /// The log's leaf at `index`.
    pub fn leaf(&self, index: u64) -> Result<Option<Vec<u8>>, StorageError> {
        pages::get(&self.view, Table::Leaves, &[], index)
    }

    /// Returns up to `limit` consecutive leaves, starting at `index`.
    pub fn leaves(&self, index: u64, limit: usize) -> Result<Vec<Vec<u8>>, StorageError> {
        let limit = limit.min(MAX_READ_ITEMS);
        let items = pages::read(&self.view, Table::Leaves, (&[], index), None, limit)?;
        Ok(pages::consecutive(items, index).collect())
    }

    /// Returns the log's frontier at `size` leaves, or `None` if the needed hashes are not stored.
    /// That happens if the ledger started from a snapshot that was taken when the log was already
    /// longer.
    pub(crate) fn frontier(&self, size: u64) -> Result<Option<Frontier>, StorageError> {
        let mut read_error = None;
        let nodes = log::subtrees(size, |level, index| {
            self.log_node(level, index).unwrap_or_else(|error| {
                read_error = Some(error);
                None
            })
        });
        match read_error {
            Some(error) => Err(error),
            None => Ok(nodes.ok().and_then(|nodes| Frontier::of(size, nodes))),
        }
    }

    /// Returns the hash of a complete node of the log's tree: a node whose leaves all exist.
    pub fn log_node(&self, level: u8, index: u64) -> Result<Option<Hash>, StorageError> {
        let bytes = pages::get(&self.view, Table::LogNodes, &[level], index)?;
        bytes.map(|bytes| decode_node_hash(&bytes, level, index)).transpose()
    }

    /// Like [`LedgerView::log_node`], for building a proof. The node must be within this view's
    /// log. Reads through a cache, so that the nodes of one path need few disk reads.
    pub fn path_node(&self, level: u8, index: u64) -> Result<Option<Hash>, StorageError> {
        let read = |level: u8, first: u64| {
            let hashes =
                pages::read_adjacent(&self.view, Table::LogNodes, &[level], (first, TILE_WIDTH))?;
            hashes.iter().map(|bytes| decode_node_hash(bytes, level, first)).collect()
        };
        let cached = self.cached.as_ref().map(|cached| cached.tiles.node((level, index), read));
        match cached.transpose()?.flatten() {
            Some(hash) => Ok(Some(hash)),
            // Read the node directly: a ledger that started from a snapshot may lack the children
            // from which the cache computes it.
            None => self.log_node(level, index),
        }
    }

    /// Returns up to `limit` consecutive complete nodes of `level`, starting at `index`.
    pub fn log_nodes(
        &self,
        level: u8,
        index: u64,
        limit: usize,
    ) -> Result<Vec<Hash>, StorageError> {
        let from = (&[level][..], index);
        let upper = keys::after_prefix(&[level]);
        let limit = limit.min(MAX_READ_ITEMS);
        let items = pages::read(&self.view, Table::LogNodes, from, upper, limit)?;
        pages::consecutive(items, index)
            .map(|bytes| decode_node_hash(&bytes, level, index))
            .collect()
    }

    /// The outcome of a transaction.
    pub fn outcome(&self, id: &Hash) -> Result<Option<StoredOutcome>, StorageError> {
        if let Some(outcome) =
            self.recent().and_then(|(recent, view_height)| recent.outcome(id, view_height))
        {
            return Ok(Some(outcome));
        }
        let table = Table::Transactions;
        let Some(bytes) = self.view.get(table, id.as_bytes())? else {
            return Ok(None);
        };
        let corrupt = |reason| StorageError::corrupt(table.name(), id.as_bytes(), reason);
        let (height, index) =
            bytes.split_first_chunk::<8>().ok_or_else(|| corrupt("invalid position"))?;
        let index = index.try_into().map_err(|_| corrupt("invalid position"))?;
        let position =
            Position { height: u64::from_be_bytes(*height), index: u32::from_be_bytes(index) };
        let item = pages::get(&self.view, Table::Outcomes, height, u64::from(position.index))?;
        let item = item.ok_or_else(|| corrupt("the index points to a missing outcome"))?;
        let outcome = split_outcome(position, item)?;
        if outcome.id != *id {
            return Err(corrupt("the index points to another transaction's outcome"));
        }
        Ok(Some(outcome))
    }

    /// Up to `limit` outcomes of the block at `height`, from `index` on.
    pub fn outcomes(
        &self,
        height: u64,
        index: u32,
        limit: usize,
    ) -> Result<Vec<StoredOutcome>, StorageError> {
        let prefix = keys::number(height);
        let from = (&prefix[..], u64::from(index));
        let upper = keys::after_prefix(&prefix);
        let limit = limit.min(MAX_READ_ITEMS);
        pages::read(&self.view, Table::Outcomes, from, upper, limit)?
            .into_iter()
            .map(|item| split_outcome(position(Table::Outcomes, &item)?, item.bytes))
            .collect()
    }

    /// Returns up to `limit` events, starting at `from` and continuing into later blocks.
    pub fn events(&self, from: Position, limit: usize) -> Result<Vec<StoredEvent>, StorageError> {
        let limit = limit.min(MAX_READ_ITEMS);
        let recent =
            self.recent().and_then(|(recent, view_height)| recent.events(from, limit, view_height));
        if let Some(events) = recent {
            return Ok(events);
        }
        let prefix = keys::number(from.height);
        let from = (&prefix[..], u64::from(from.index));
        pages::read(&self.view, Table::Events, from, None, limit)?
            .into_iter()
            .map(|item| {
                Ok(StoredEvent { position: position(Table::Events, &item)?, bytes: item.bytes })
            })
            .collect()
    }
}

fn decode_node_hash(bytes: &[u8], level: u8, index: u64) -> Result<Hash, StorageError> {
    bytes.try_into().map(Hash).map_err(|_| {
        let key = keys::page(&[level], index);
        StorageError::corrupt(Table::LogNodes.name(), &key, "the hash is not 32 bytes long")
    })
}

fn position(table: Table, item: &pages::Item) -> Result<Position, StorageError> {
    let height = keys::parse_number(&item.prefix);
    let index = u32::try_from(item.index).ok();
    match (height, index) {
        (Some(height), Some(index)) => Ok(Position { height, index }),
        _ => Err(StorageError::corrupt(table.name(), &item.prefix, "not a position in a block")),
    }
}

fn split_outcome(position: Position, mut item: Vec<u8>) -> Result<StoredOutcome, StorageError> {
    let Some(id) = item.first_chunk::<32>().copied() else {
        let key = keys::page(&keys::number(position.height), u64::from(position.index));
        return Err(StorageError::corrupt(
            Table::Outcomes.name(),
            &key,
            "the outcome has no transaction id",
        ));
    };
    item.drain(..32);
    Ok(StoredOutcome { id: Hash(id), position, bytes: item })
}
