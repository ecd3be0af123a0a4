//! Reads, decrypts and parses the documents of many records, on several cores.

use std::{
    num::NonZero,
    sync::{LazyLock, mpsc::sync_channel},
    thread,
};

use precinto_api::NodeError;
use precinto_exchange::Entry;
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

/// Number of documents that a thread hands over together. A thread holds at most three such chunks,
/// whatever the size of the documents.
const CHUNK: usize = 48;

/// Number of reader threads. A single thread adds their results, and cannot keep up with more than
/// three readers.
static READERS: LazyLock<usize> =
    LazyLock::new(|| thread::available_parallelism().map_or(1, NonZero::get).min(3));

/// Passes the needed documents to `read` on any thread, and its results to `add` on this one. All
/// three functions get the index of a version. `add` returns the time at which to reconsider the
/// record.
pub(in crate::node) fn each_document<T: Send>(
    exchange: &Exchange,
    versions: &[Version<Facts>],
    is_needed: impl Fn(usize) -> bool,
    read: impl Fn(usize, (&Entry, &Value)) -> T + Sync,
    mut add: impl FnMut(usize, T) -> Option<u64>,
) -> Result<Schedule, NodeError> {
    let mut needed: Vec<usize> = (0..versions.len()).filter(|at| is_needed(*at)).collect();
    // Read in the vault's key order.
    needed.sort_unstable_by_key(|at| versions[*at].commitment);
    let open = |at: usize| -> Result<Option<T>, NodeError> {
        let Some(entry) = exchange.copy_of(&versions[at])? else { return Ok(None) };
        let document = serde_json::from_str(&entry.text).map_err(|it| internal(&it.into()))?;
        Ok(Some(read(at, (&entry, &document))))
    };
    let mut schedule = Schedule::new();
    in_order(&needed, *READERS, open, |at, opened| {
        let recheck = match opened? {
            Some(value) => add(at, value).map(Recheck::At),
            None => (versions[at].member == exchange.member).then_some(Recheck::OnDelivery),
        };
        schedule.extend(recheck.map(|it| (at, it)));
        Ok(())
    })?;
    Ok(schedule)
}

/// Runs `make` for each item on up to `threads` threads, and passes the results to `take` in the
/// items' order, until it fails.
fn in_order<T: Send, E>(
    items: &[usize],
    threads: usize,
    make: impl Fn(usize) -> T + Sync,
    mut take: impl FnMut(usize, T) -> Result<(), E>,
) -> Result<(), E> {
    if items.len() <= CHUNK * threads {
        return items.iter().try_for_each(|item| take(*item, make(*item)));
    }
    let make = &make;
    thread::scope(|scope| {
        let start = |first| {
            let (sender, receiver) = sync_channel(2);
            scope.spawn(move || {
                let chunks = items.chunks(CHUNK).skip(first).step_by(threads);
                let mut made = chunks.map(|it| Vec::from_iter(it.iter().map(|item| make(*item))));
                // Sending fails after an error in `take`.
                made.all(|chunk| sender.send(chunk).is_ok())
            });
            receiver
        };
        let receivers: Vec<_> = (0..threads).map(start).collect();
        for (chunk, receiver) in items.chunks(CHUNK).zip(receivers.iter().cycle()) {
            let made = receiver.recv().expect("a reader ends early only if it panics");
            chunk.iter().zip(made).try_for_each(|(item, made)| take(*item, made))?;
        }
        Ok(())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn results_come_in_order_and_an_error_ends_the_work() {
        for (count, threads) in [(0, 2), (5, 2), (2 * CHUNK + 1, 2), (1_000, 1), (1_001, 3)] {
            let items = Vec::from_iter((0..count).rev());
            let mut taken = Vec::new();
            let result = in_order(
                &items,
                threads,
                |item| 2 * item,
                |item, made| {
                    taken.push((item, made));
                    if taken.len() == 700 { Err(item) } else { Ok(()) }
                },
            );
            assert_eq!(result.err(), items.get(699).copied());
            assert!(taken.into_iter().eq(items.iter().take(700).map(|item| (*item, 2 * item))));
        }
    }
}
