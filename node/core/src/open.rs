//! Builds the in-memory executor from a stored ledger, and verifies loaded snapshots.

use std::sync::Arc;

use precinto_consensus::Applied;
use precinto_execution::{
    BuildParts, Fatal, KeyCache, Ledger as Executor, PersistedLedger, Registry, Runtime, Tip,
    ViewError,
};
use precinto_protocol::{block::Origin, cbor, genesis::Genesis, hash::Hash, log::Frontier};
use precinto_storage::{
    BlockBatch, BlockSummary, Head, Ledger, LedgerInstall, LedgerView, StagedLedger, StorageError,
};

use crate::{
    mutated::mutated,
    ports::{StatePort, decode_frontier, decode_state_key},
};

/// The resources that execution needs besides the ledger. Queries share them.
#[derive(Clone)]
pub struct Tools {
    /// The contract engine and its modules.
    pub runtime: Arc<Runtime>,
    /// The cache of parsed public keys.
    pub keys: Arc<KeyCache>,
    /// Builds the state tree of a stored ledger.
    pub build_parts: BuildParts,
}

/// The reason why execution cannot resume from a ledger.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// Storage failed, or its data is corrupt.
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// The state does not match the ledger's state root, or a contract is missing.
    #[error(transparent)]
    Execution(#[from] Fatal),
    /// The ledger has no head.
    #[error("the ledger has no head")]
    Empty,
    /// The Raft group membership in the ledger's head cannot be decoded.
    #[error("failed to decode the Raft group membership in the ledger: {0}")]
    Membership(cbor::CborError),
}

/// Returns an executor that resumes from the ledger's head. Writes the genesis first if the ledger
/// is empty.
///
/// # Errors
/// See [`OpenError`].
pub fn open(ledger: &Ledger, genesis: &Genesis, tools: &Tools) -> Result<Executor, OpenError> {
    match ledger.head() {
        Some(_) => restore(&ledger.view(), genesis, tools),
        None => write_genesis(ledger, genesis, tools),
    }
}

/// Converts a ledger's head to the applied position that consensus uses.
pub fn applied_position(head: &Head) -> Applied {
    Applied {
        // `mutated` is true only in mutation tests, so normally nothing is subtracted.
        index: head.applied.index - u64::from(mutated("apply-twice") && head.applied.index > 0),
        term: head.applied.term,
        content: head.block.content_hash,
        time_ms: head.block.time_ms,
    }
}

/// Writes the genesis to an empty ledger, at height 0.
fn write_genesis(ledger: &Ledger, genesis: &Genesis, tools: &Tools) -> Result<Executor, OpenError> {
    let (executor, effects) =
        Executor::from_genesis(genesis, tools.runtime.clone(), tools.keys.clone())?;
    let empty_log = Frontier::new();
    ledger.commit_block(&BlockBatch {
        summary: BlockSummary {
            height: 0,
            raft_index: 0,
            raft_term: 0,
            content_hash: Hash::ZERO,
            time_ms: genesis.created_ms,
            state_root: effects.state_root,
            log_size: 0,
            log_root: empty_log.root(),
            outcome_count: 0,
            event_count: 0,
        },
        commit_index: 0,
        block: cbor::encode(genesis),
        state_writes: effects
            .writes
            .plain
            .into_iter()
            .map(|(key, value)| (key.as_bytes().to_vec(), value))
            .collect(),
        record_logs: Vec::new(),
        leaves: Vec::new(),
        log_nodes: Vec::new(),
        outcomes: Vec::new(),
        events: Vec::new(),
        frontier: empty_log,
        membership: cbor::encode(executor.membership()),
    })?;
    ledger.sync()?;
    Ok(executor)
}

/// Rebuilds the state tree from a ledger, and checks it against the stored state root.
///
/// # Errors
/// See [`OpenError`].
pub fn restore(view: &LedgerView, genesis: &Genesis, tools: &Tools) -> Result<Executor, OpenError> {
    let head = view.head()?.ok_or(OpenError::Empty)?;
    let state = StatePort(view.clone());
    let epoch = Registry::new(&state).epoch().map_err(Fatal::from)?;
    let tip = Tip {
        origin: Origin { channel: genesis.hash(), epoch },
        height: head.block.height,
        time_ms: head.block.time_ms,
        content: head.block.content_hash,
    };
    let plain = view.state_entries().map(|entry| {
        let (key, value) = entry.map_err(to_view_error)?;
        Ok((decode_state_key(&key)?, value))
    });
    let record_logs = view.record_logs().map(|entry| {
        let (key, head) = entry.map_err(to_view_error)?;
        Ok((decode_state_key(&key)?, decode_frontier(&head.commitment)?))
    });
    let membership = cbor::decode(&head.membership).map_err(OpenError::Membership)?;
    let persisted = PersistedLedger {
        membership,
        tip,
        state_root: head.block.state_root,
        log: head.frontier,
        plain,
        record_logs,
    };
    let Tools { runtime, keys, build_parts } = tools.clone();
    Ok(Executor::restore(persisted, &state, runtime, keys, build_parts)?)
}

/// Verifies a loaded snapshot, and builds its executor. Takes seconds if the state is large.
///
/// Call this before reporting the snapshot to the replica as staged: after that report, the node
/// cannot return to the old ledger.
///
/// # Errors
/// [`StorageError::BadSnapshot`] if the snapshot does not match its manifest; I/O errors.
pub fn verify_snapshot(
    install: LedgerInstall,
    genesis: &Genesis,
    tools: &Tools,
) -> Result<(StagedLedger, Executor), StorageError> {
    fetch_modules_and_verify_snapshot(install, genesis, tools, &|_| {})
}

/// Like [`verify_snapshot`], but first calls `fetch` with the code hash of each contract in the
/// snapshot, because members may have installed modules that this node lacks.
///
/// # Errors
/// As [`verify_snapshot`].
pub fn fetch_modules_and_verify_snapshot(
    install: LedgerInstall,
    genesis: &Genesis,
    tools: &Tools,
    fetch: &dyn Fn(&Hash),
) -> Result<(StagedLedger, Executor), StorageError> {
    let mut executor = None;
    let ledger = install.verify(|view| {
        let contracts = Registry::new(&StatePort(view.clone())).contracts();
        for contract in contracts.map_err(|error| StorageError::BadSnapshot(error.to_string()))? {
            fetch(&contract.code_hash);
        }
        let restored = restore(view, genesis, tools).map_err(|error| match error {
            OpenError::Storage(error) => error,
            other => StorageError::BadSnapshot(other.to_string()),
        });
        executor = Some(restored?);
        Ok(())
    })?;
    Ok((ledger, executor.expect("a ledger is staged only if its check passed")))
}

fn to_view_error(error: StorageError) -> ViewError {
    ViewError::Io(error.to_string())
}
