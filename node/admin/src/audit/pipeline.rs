//! The threads that fetch, prepare and store the blocks of an audit, and the cache of contract
//! modules.

use std::{
    fs, io,
    sync::{
        Arc,
        mpsc::{Receiver, SyncSender, sync_channel},
    },
    thread::{Builder, Scope, ScopedJoinHandle},
};

use precinto_execution::{CodeSource, KeyCache, PreparedBlock};
use precinto_protocol::{
    block::{BlockError, BlockRange, ExecutedBlock},
    hash::{Hash, sha256},
};
use precinto_server::node::{boot::CodeDirectory, verify};
use precinto_storage::{BlockBatch, Ledger, StorageError};

use super::source::Source;

/// Capacity of the queue of fetched block ranges. Each range takes a few megabytes.
const MAX_QUEUED_RANGES: usize = 2;

/// Capacity of the queue of prepared blocks. Preparation can check a signature only if execution
/// has already seen the signer's key. The queue is short, so that preparation does not run far
/// ahead of execution.
const MAX_PREPARED_BLOCKS: usize = 16;

/// Capacity of the queue of executed blocks that wait to be written.
const MAX_UNWRITTEN_BLOCKS: usize = 8;

/// A fetched block. Its signatures have been checked wherever the signer's key is already known.
pub(super) struct FetchedBlock {
    /// The decoded block, or the reason why the bytes are not a valid block.
    pub(super) block: Result<PreparedBlock, BlockError>,
    /// The block's bytes and state root, as the source supplied them.
    pub(super) raw: ExecutedBlock,
    /// Height of the source's newest block.
    pub(super) newest_height: u64,
}

/// Handle of the writer thread, which returns its first storage error.
pub(super) type WriterHandle<'scope> = ScopedJoinHandle<'scope, Result<(), StorageError>>;

/// Starts the threads that fetch and prepare the blocks from height `from` to the source's newest
/// block. The threads also stop when the returned receiver is dropped.
pub(super) fn start_fetching<'scope>(
    scope: &'scope Scope<'scope, '_>,
    source: Arc<dyn Source>,
    from: u64,
    keys: Arc<KeyCache>,
) -> io::Result<Receiver<anyhow::Result<FetchedBlock>>> {
    let (range_sender, range_receiver) = sync_channel(MAX_QUEUED_RANGES);
    let (block_sender, block_receiver) = sync_channel(MAX_PREPARED_BLOCKS);
    let thread = |name: &str| Builder::new().name(name.into());
    thread("fetch").spawn_scoped(scope, move || fetch(&*source, from, &range_sender))?;
    thread("prepare").spawn_scoped(scope, move || prepare(range_receiver, &keys, &block_sender))?;
    Ok(block_receiver)
}

/// Starts the thread that writes executed blocks to `ledger`. The thread stops when the returned
/// sender is dropped, or at the first error.
pub(super) fn start_writer<'scope>(
    scope: &'scope Scope<'scope, '_>,
    ledger: Ledger,
) -> io::Result<(SyncSender<Arc<BlockBatch>>, WriterHandle<'scope>)> {
    let (sender, blocks) = sync_channel::<Arc<BlockBatch>>(MAX_UNWRITTEN_BLOCKS);
    let write = move || blocks.into_iter().try_for_each(|block| ledger.commit_state(&block));
    Ok((sender, Builder::new().name("write".into()).spawn_scoped(scope, write)?))
}

fn fetch(source: &dyn Source, mut from: u64, ranges: &SyncSender<anyhow::Result<BlockRange>>) {
    loop {
        let range = source.blocks(from);
        let count = range.as_ref().map_or(0, |range| range.blocks.len() as u64);
        from += count;
        let newest = range.as_ref().map_or(0, |range| range.newest);
        if ranges.send(range).is_err() || count == 0 || from > newest {
            return;
        }
    }
}

fn prepare(
    ranges: Receiver<anyhow::Result<BlockRange>>,
    keys: &KeyCache,
    blocks: &SyncSender<anyhow::Result<FetchedBlock>>,
) {
    for range in ranges {
        let BlockRange { newest, blocks: raw_blocks } = match range {
            Ok(range) => range,
            Err(error) => {
                // If the receiver is gone, the audit has already ended and does not need the error.
                let _ = blocks.send(Err(error));
                return;
            }
        };
        for raw in raw_blocks {
            let block = verify::prepare_for_replay(&raw.block, keys);
            if blocks.send(Ok(FetchedBlock { block, raw, newest_height: newest })).is_err() {
                return;
            }
        }
    }
}

/// A local cache of contract modules, which fetches missing modules from the source.
pub(super) struct FetchingCodeSource {
    pub(super) cache: CodeDirectory,
    pub(super) source: Arc<dyn Source>,
}

impl CodeSource for FetchingCodeSource {
    fn code(&self, hash: &Hash) -> Result<Option<Vec<u8>>, String> {
        let matches_hash = |code: &Vec<u8>| sha256(&[code]) == *hash;
        if let Some(code) = self.cache.code(hash)?.filter(matches_hash) {
            return Ok(Some(code));
        }
        let code =
            self.source.module(hash).map_err(|error| format!("{error:#}"))?.filter(matches_hash);
        if let Some(code) = &code {
            fs::write(self.cache.file(hash), code).map_err(|error| error.to_string())?;
        }
        Ok(code)
    }
}
