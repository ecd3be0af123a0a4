//! The cuts of a ledger's recoveries, and the transactions that a cut discards.

use std::collections::BTreeMap;

use minicbor::{Decode, Encode};
use precinto_execution::{BlockEffects, Registry, StateView};
use precinto_protocol::{
    block::Block,
    cbor,
    governance::{RootAction, SignedStatement},
    hash::Hash,
    identity::NodeId,
    outcome::{Event, OutcomeRecord},
    registry::RegistryKey,
    state::RecordLogEntry,
    transaction::{Transaction, TransactionId},
};
use precinto_storage::{LedgerView, MAX_READ_ITEMS, Position};

use crate::{EventRecord, StatePort, recovery::RecoveryError};

/// The end of an epoch.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct EpochEnd {
    /// Height of the last block that the recovery kept.
    pub height: u64,
    /// Ledger time of the recovery block, Unix time in milliseconds.
    pub recovery_ms: u64,
    /// Ledger time of the block that recorded the members' signatures.
    pub completed_ms: u64,
}

/// Returns the end of each earlier epoch whose recovery is complete, oldest first. The state
/// suffices, so a node that started from a snapshot knows them too.
///
/// # Errors
/// If the state cannot be read.
pub fn epoch_ends(view: &LedgerView) -> Result<Vec<EpochEnd>, RecoveryError> {
    let state = StatePort(view.clone());
    let key = RegistryKey::root_statements();
    let mut ends: Vec<EpochEnd> = Vec::new();
    for index in 0.. {
        let Some(bytes) = state.record_log_entry(&key, index)? else {
            break;
        };
        let entry: RecordLogEntry = cbor::decode(&bytes)?;
        let SignedStatement { statement, seal, .. } = cbor::decode(&entry.payload)?;
        let (RootAction::Recover(_), Some(seal)) = (&statement.action, seal) else { continue };
        let block = seal.head.block;
        let end = EpochEnd {
            height: block.height - 1,
            recovery_ms: block.time_ms,
            completed_ms: entry.time_ms,
        };
        // The state has no cut for a recovery that another one followed before it was complete.
        // The start of the epoch is then the last block that has certainly been kept.
        let height = ends.last().map_or(0, |it| it.height);
        ends.resize(statement.checkpoint.epoch as usize, EpochEnd { height, ..end });
        ends.push(end);
    }
    Ok(ends)
}

/// Returns the end, according to `ledger`, of the epoch in which `archive` ends. Returns `None` if
/// no complete recovery has ended that epoch.
///
/// # Errors
/// If a state cannot be read.
pub fn end_of_archive(
    ledger: &LedgerView,
    archive: &LedgerView,
) -> Result<Option<(u32, EpochEnd)>, RecoveryError> {
    let epoch = Registry::new(&StatePort(archive.clone())).epoch()?;
    Ok(epoch_ends(ledger)?.get(epoch as usize).map(|end| (epoch, *end)))
}

/// The end of the ledger that a stopped node or its backup holds. Members compare these before a
/// recovery.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct LedgerHeight {
    /// Genesis hash of the channel.
    #[n(0)]
    pub channel: Hash,
    /// The node that wrote the ledger.
    #[n(1)]
    pub node: NodeId,
    /// Whether the ledger is from a backup.
    #[n(2)]
    pub is_backup: bool,
    /// The epoch of the last block.
    #[n(3)]
    pub epoch: u32,
    /// Height of the last block; 0 without a block.
    #[n(4)]
    pub height: u64,
    /// Ledger time of that block, Unix time in milliseconds.
    #[n(5)]
    pub time_ms: u64,
    /// Number of later transactions that the node had stored, but not executed.
    #[n(6)]
    pub unexecuted: u64,
}

/// A transaction after a cut.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LostTransaction {
    /// The transaction's id.
    pub id: TransactionId,
    /// Name of the called contract.
    pub contract: String,
    /// Name of the called method.
    pub method: String,
    /// The outcome; `None` if the transaction's block cannot be executed.
    pub record: Option<OutcomeRecord>,
    /// The events that the transaction emitted.
    pub events: Vec<Event>,
}

/// The part of a ledger that lies after a cut.
#[derive(Default, Debug)]
pub struct Loss {
    /// The transactions, in the ledger's order.
    pub transactions: Vec<LostTransaction>,
    /// Number of blocks whose content the ledger lacks, because it started from a later snapshot.
    pub unknown_blocks: u64,
}

impl Loss {
    /// Reads the blocks of a ledger above `cut_height`.
    ///
    /// # Errors
    /// If the ledger cannot be read.
    pub fn after(view: &LedgerView, cut_height: u64) -> Result<Loss, RecoveryError> {
        let first = view.base_height()?.max(cut_height) + 1;
        let mut loss = Loss { transactions: Vec::new(), unknown_blocks: first - cut_height - 1 };
        let mut events = BTreeMap::<_, Vec<_>>::new();
        let mut next = Position { height: first, index: 0 };
        loop {
            let page = view.events(next, MAX_READ_ITEMS)?;
            let Some(last) = page.last() else { break };
            next = Position { index: last.position.index + 1, ..last.position };
            for stored in page {
                let record: EventRecord = cbor::decode(&stored.bytes)?;
                events.entry(record.transaction).or_default().push(record.event);
            }
        }
        for height in first..=view.head()?.map_or(0, |head| head.block.height) {
            let Some(Ok(block)) = view.block(height)?.map(|bytes| Block::decode(&bytes)) else {
                loss.unknown_blocks += 1;
                continue;
            };
            let mut listed = std::collections::BTreeSet::new();
            for mut transaction in calls(&block) {
                let stored = view.outcome(&transaction.id.0)?;
                let record = stored.map(|it| cbor::decode::<OutcomeRecord>(&it.bytes));
                // A transaction with an outcome at another height is a duplicate in this block.
                transaction.record = record.transpose()?.filter(|it| it.height == height);
                if transaction.record.is_some() && listed.insert(transaction.id) {
                    transaction.events = events.remove(&transaction.id).unwrap_or_default();
                    loss.transactions.push(transaction);
                }
            }
        }
        Ok(loss)
    }

    /// Adds a block of the Raft log, with the `effects` that it would have had, if they are known.
    pub(crate) fn add_unexecuted(&mut self, block: &Block, effects: Option<&BlockEffects>) {
        let Some(effects) = effects else { return self.transactions.extend(calls(block)) };
        let mut by_id = BTreeMap::from_iter(calls(block).into_iter().map(|it| (it.id, it)));
        for emitted in &effects.events {
            by_id.entry(emitted.transaction).and_modify(|it| it.events.push(emitted.event.clone()));
        }
        self.transactions.extend(effects.outcomes.iter().filter_map(|(id, record)| {
            Some(LostTransaction { record: Some(record.clone()), ..by_id.remove(id)? })
        }));
    }
}

/// Returns the transactions of a block, without their outcomes.
fn calls(block: &Block) -> Vec<LostTransaction> {
    let to_lost = |transaction: Transaction| LostTransaction {
        id: transaction.id(),
        contract: transaction.statement.call().contract.clone(),
        method: transaction.statement.call().method.clone(),
        record: None,
        events: Vec::new(),
    };
    let content = block.content();
    content.items.iter().filter_map(|item| Transaction::decode(item).ok()).map(to_lost).collect()
}
