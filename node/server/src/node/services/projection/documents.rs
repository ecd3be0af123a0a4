//! Reads, decrypts and parses the documents of many records, on several cores.

use std::{
    num::NonZero,
    sync::{LazyLock, mpsc::sync_channel},
    thread,
};

use precinto_exchange::Entry;
use precinto_ports::NodeError;
use precinto_protocol::records::Version;
use precinto_records::Facts;
use serde_json::Value;

use crate::node::{
    port::internal,
    services::{
        exchange::Exchange,
        follower::{Recheck, Schedule},
    },
};

/// Number of documents whose results a reader thread sends in one chunk. A thread holds at most
/// three chunks.
const CHUNK_SIZE: usize = 48;

/// Number of reader threads. A single thread adds their results, and cannot keep up with more than
/// three readers.
static READER_THREADS: LazyLock<usize> =
    LazyLock::new(|| thread::available_parallelism().map_or(1, NonZero::get).min(3));

/// Reads each document that `is_needed` selects. Calls `read` on a reader thread, then passes its
/// result to `add` on the calling thread. All three callbacks receive an index into `versions`.
/// `add` returns the time at which to reconsider the record.
pub(in crate::node) fn each_document<T: Send>(
    exchange: &Exchange,
    versions: &[Version<Facts>],
    is_needed: impl Fn(usize) -> bool,
    read: impl Fn(usize, (&Entry, &Value)) -> T + Sync,
    mut add: impl FnMut(usize, T) -> Option<u64>,
) -> Result<Schedule, NodeError> {
    let mut needed: Vec<usize> = (0..versions.len()).filter(|index| is_needed(*index)).collect();
    // Read in the vault's key order.
    needed.sort_unstable_by_key(|index| versions[*index].commitment);
    let read_document = |index: usize| -> Result<Option<T>, NodeError> {
        let Some(entry) = exchange.copy_of(&versions[index])? else { return Ok(None) };
        exchange.metrics.indexed_documents.inc();
        let document =
            serde_json::from_str(&entry.text).map_err(|error| internal(&error.into()))?;
        Ok(Some(read(index, (&entry, &document))))
    };
    let mut schedule = Schedule::new();
    parallel_map_in_order(&needed, *READER_THREADS, read_document, |index, read_result| {
        let recheck = match read_result? {
            Some(value) => add(index, value).map(Recheck::At),
            None => (versions[index].member == exchange.member).then_some(Recheck::OnDelivery),
        };
        schedule.extend(recheck.map(|it| (index, it)));
        Ok::<_, NodeError>(())
    })?;
    Ok(schedule)
}

/// Runs `produce` for each item on up to `threads` threads, and passes the results to `consume` in
/// the items' order. Stops at the first error.
fn parallel_map_in_order<T: Send, E>(
    items: &[usize],
    threads: usize,
    produce: impl Fn(usize) -> T + Sync,
    mut consume: impl FnMut(usize, T) -> Result<(), E>,
) -> Result<(), E> {
    if items.len() <= CHUNK_SIZE * threads {
        return items.iter().try_for_each(|item| consume(*item, produce(*item)));
    }
    let produce = &produce;
    thread::scope(|scope| {
        let spawn_reader = |first| {
            let (sender, receiver) = sync_channel(2);
            scope.spawn(move || {
                let chunks = items.chunks(CHUNK_SIZE).skip(first).step_by(threads);
                let mut output =
                    chunks.map(|it| Vec::from_iter(it.iter().map(|item| produce(*item))));
                // Stop if sending fails, which happens after `consume` has returned an error.
                output.all(|chunk| sender.send(chunk).is_ok())
            });
            receiver
        };
        let receivers: Vec<_> = (0..threads).map(spawn_reader).collect();
        for (chunk, receiver) in items.chunks(CHUNK_SIZE).zip(receivers.iter().cycle()) {
            let output = receiver.recv().expect("a reader ends early only if it panics");
            chunk.iter().zip(output).try_for_each(|(item, output)| consume(*item, output))?;
        }
        Ok(())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn results_come_in_order_and_an_error_ends_the_work() {
        for (count, threads) in [(0, 2), (5, 2), (2 * CHUNK_SIZE + 1, 2), (1_000, 1), (1_001, 3)] {
            let items = Vec::from_iter((0..count).rev());
            let mut consumed = Vec::new();
            let result = parallel_map_in_order(
                &items,
                threads,
                |item| 2 * item,
                |item, output| {
                    consumed.push((item, output));
                    if consumed.len() == 700 { Err(item) } else { Ok(()) }
                },
            );
            assert_eq!(result.err(), items.get(699).copied());
            assert!(consumed.into_iter().eq(items.iter().take(700).map(|item| (*item, 2 * item))));
        }
    }
}
