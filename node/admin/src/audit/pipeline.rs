//! The threads that move blocks from the source to execution and to the disk, and the contract
//! modules that they need.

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

/// Ranges of blocks that may wait to be prepared, each of some megabytes.
const RANGES_AHEAD: usize = 2;

/// Prepared blocks that may wait to be executed. Few: signatures by keys that execution has not met
/// yet are not checked ahead.
const BLOCKS_AHEAD: usize = 16;

/// Executed blocks that may wait to be written.
const BLOCKS_BEHIND: usize = 8;

/// A block whose signatures were checked as far as their keys are known.
pub(super) struct Prepared {
    /// The block, if it is one.
    pub(super) block: Result<PreparedBlock, BlockError>,
    /// As it was handed out.
    pub(super) handed: ExecutedBlock,
    /// Height of the source's newest block.
    pub(super) newest: u64,
}

/// The thread that writes, and whether it could write everything.
pub(super) type Written<'scope> = ScopedJoinHandle<'scope, Result<(), StorageError>>;

/// Starts the threads that bring blocks from height `from` on, up to the source's newest. They end
/// when nobody takes the blocks any more.
pub(super) fn start<'scope>(
    scope: &'scope Scope<'scope, '_>,
    source: Arc<dyn Source>,
    from: u64,
    keys: Arc<KeyCache>,
) -> io::Result<Receiver<anyhow::Result<Prepared>>> {
    let (ranges, fetched) = sync_channel(RANGES_AHEAD);
    let (blocks, prepared) = sync_channel(BLOCKS_AHEAD);
    let thread = |name: &str| Builder::new().name(name.into());
    thread("fetch").spawn_scoped(scope, move || fetch(&*source, from, &ranges))?;
    thread("prepare").spawn_scoped(scope, move || prepare(fetched, &keys, &blocks))?;
    Ok(prepared)
}

/// Starts the thread that puts executed blocks into `ledger`. It ends when nobody has more, or with
/// the first error.
pub(super) fn write<'scope>(
    scope: &'scope Scope<'scope, '_>,
    ledger: Ledger,
) -> io::Result<(SyncSender<Arc<BlockBatch>>, Written<'scope>)> {
    let (executed, blocks) = sync_channel::<Arc<BlockBatch>>(BLOCKS_BEHIND);
    let write = move || blocks.into_iter().try_for_each(|block| ledger.commit_state(&block));
    Ok((executed, Builder::new().name("write".into()).spawn_scoped(scope, write)?))
}

fn fetch(source: &dyn Source, mut from: u64, ranges: &SyncSender<anyhow::Result<BlockRange>>) {
    loop {
        let range = source.blocks(from);
        let got = range.as_ref().map_or(0, |range| range.blocks.len() as u64);
        from += got;
        let newest = range.as_ref().map_or(0, |range| range.newest);
        if ranges.send(range).is_err() || got == 0 || from > newest {
            return;
        }
    }
}

fn prepare(
    ranges: Receiver<anyhow::Result<BlockRange>>,
    keys: &KeyCache,
    blocks: &SyncSender<anyhow::Result<Prepared>>,
) {
    for range in ranges {
        let BlockRange { newest, blocks: handed } = match range {
            Ok(range) => range,
            Err(error) => {
                // Nobody takes it: then it does not matter.
                let _ = blocks.send(Err(error));
                return;
            }
        };
        for handed in handed {
            let block = verify::prepare_again(&handed.block, keys);
            if blocks.send(Ok(Prepared { block, handed, newest })).is_err() {
                return;
            }
        }
    }
}

/// Contract modules, from the source where they are not here yet.
pub(super) struct FetchedCode {
    pub(super) kept: CodeDirectory,
    pub(super) source: Arc<dyn Source>,
}

impl CodeSource for FetchedCode {
    fn code(&self, hash: &Hash) -> Result<Option<Vec<u8>>, String> {
        let is_it = |code: &Vec<u8>| sha256(&[code]) == *hash;
        if let Some(code) = self.kept.code(hash)?.filter(is_it) {
            return Ok(Some(code));
        }
        let code = self.source.module(hash).map_err(|error| format!("{error:#}"))?.filter(is_it);
        if let Some(code) = &code {
            fs::write(self.kept.file(hash), code).map_err(|error| error.to_string())?;
        }
        Ok(code)
    }
}
