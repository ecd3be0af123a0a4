//! The verify thread: decodes committed blocks and checks their signatures, ahead of the apply
//! thread and on all cores.

use std::{
    num::NonZero,
    sync::{Arc, LazyLock, mpsc},
    thread,
};

use minicbor::bytes::ByteVec;
use precinto_consensus::Committed;
use precinto_core::apply;
use precinto_execution::{KeyCache, PrecheckedItem, PreparedBlock};
use precinto_protocol::block::{Block, BlockError};
use rayon::{ThreadPool, ThreadPoolBuilder};

use super::apply::{Install, Job};
use crate::node::owner;

/// Minimum number of items per thread. Fewer items are not worth the cost of waking a thread.
const ITEMS_PER_THREAD: usize = 16;

/// The thread pool that helps the verify threads of all channels, with one thread for each
/// additional core. It is separate from rayon's global pool, where contract compilation would delay
/// blocks.
static HELPERS: LazyLock<ThreadPool> = LazyLock::new(|| {
    let cores = thread::available_parallelism().map_or(1, NonZero::get);
    ThreadPoolBuilder::new()
        .num_threads((cores - 1).max(1))
        .thread_name(|_| "verify".into())
        .build()
        .expect("failed to start the verify thread pool")
});

/// An item in the ordered queue to the apply thread.
pub(in crate::node) enum Work {
    /// A committed entry.
    Entry(Committed),
    /// A snapshot to be installed once the entries before it are executed.
    Install(Box<Install>),
}

/// Starts the thread between the raft thread and the apply thread.
pub(in crate::node) fn start(
    keys: Arc<KeyCache>,
    work: mpsc::Receiver<Work>,
    jobs: mpsc::SyncSender<Job>,
) {
    owner::spawn("verify", move || {
        for work in work {
            let job = match work {
                Work::Entry(entry) => prepare(entry, &keys),
                Work::Install(install) => Job::Install(install),
            };
            if jobs.send(job).is_err() {
                return;
            }
        }
    });
}

fn prepare(entry: Committed, keys: &KeyCache) -> Job {
    let bytes = entry.block.len();
    Job::Entry { job: apply::prepare(entry, |items| precheck_in_parallel(items, keys)), bytes }
}

/// Decodes a block that is to be executed again, and checks the signatures of its items.
pub fn prepare_for_replay(bytes: &[u8], keys: &KeyCache) -> Result<PreparedBlock, BlockError> {
    let block = Block::decode(bytes)?;
    Ok(PreparedBlock::prechecked_by(block, |items| precheck_in_parallel(items, keys)))
}

/// Splits the items into chunks and prechecks them in parallel: the first chunk on this thread, and
/// the others on [`HELPERS`].
fn precheck_in_parallel(items: &[ByteVec], keys: &KeyCache) -> Vec<PrecheckedItem> {
    let precheck_all = |items: &[ByteVec]| -> Vec<PrecheckedItem> {
        precinto_execution::precheck_all(items.iter().map(|it| it.as_slice()), keys)
    };
    let threads = (items.len() / ITEMS_PER_THREAD).min(HELPERS.current_num_threads() + 1);
    if threads < 2 {
        return precheck_all(items);
    }
    let chunk_size = items.len().div_ceil(threads);
    let (first_chunk, rest) = items.split_at(chunk_size);
    let mut helper_results: Vec<Vec<PrecheckedItem>> =
        rest.chunks(chunk_size).map(|_| Vec::new()).collect();
    let mut checked = HELPERS.in_place_scope(|scope| {
        for (items, checked) in rest.chunks(chunk_size).zip(&mut helper_results) {
            scope.spawn(move |_| *checked = precheck_all(items));
        }
        precheck_all(first_chunk)
    });
    checked.extend(helper_results.into_iter().flatten());
    checked
}

#[cfg(test)]
mod tests {
    use precinto_protocol::{
        hash::Hash,
        keys::SigningKey,
        statement::{Call, Statement},
        transaction::Transaction,
    };

    use super::*;

    #[test]
    fn every_item_is_checked_in_the_order_of_the_block() {
        let key = SigningKey::from_seed(&[1; 32]);
        let keys = KeyCache::new();
        let item = |nonce: u8| -> ByteVec {
            let call = Call {
                channel: Hash::ZERO,
                contract: "aeo".into(),
                contract_version: 1,
                method: "certify".into(),
                args: vec![],
                nonce: [nonce; 16],
                expires_ms: 0,
                on_behalf: None,
            };
            Transaction::new(Statement::sign(call, &key)).encode().into()
        };
        let items: Vec<ByteVec> = (0..101).map(item).collect();
        for count in [0, 1, 31, 32, 33, 101] {
            let checked: Vec<ByteVec> = precheck_in_parallel(&items[..count], &keys)
                .iter()
                .map(|item| item.transaction().unwrap().1.encode().into())
                .collect();
            assert_eq!(checked, items[..count]);
        }
    }
}
