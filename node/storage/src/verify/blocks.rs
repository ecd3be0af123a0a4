//! Checks that blocks and their summaries are in order, linked, signed, and consistent with the
//! Raft log.

use std::collections::BTreeMap;

use precinto_protocol::{
    block::Block,
    cbor,
    hash::{Hash, tagged},
    identity::KeyId,
    keys::PublicKey,
    registry::{Node, RegistryKey},
};

use super::{
    CheckContext, Problem,
    run::{Lookup, NumberedScan},
};
use crate::{
    engine::{Table, View},
    error::StorageError,
    identity::decode,
    keys,
    ledger::{BlockSummary, HeadRecord},
    raft_log::decode_entry,
};

/// Checks the summaries and blocks, and returns the number of rows checked: two for each height.
pub(super) fn check(
    context: &mut CheckContext<'_>,
    head: &HeadRecord,
) -> Result<u64, StorageError> {
    let Some(first_height) = context.earlier_results.first_height else {
        let key = keys::number(head.height);
        context.findings.add(
            Problem::Missing,
            Table::Summaries,
            &key,
            "the summary of the head block is missing",
        );
        return Ok(0);
    };
    let ledger = context.ledger;
    let mut summaries = NumberedScan::new(ledger, Table::Summaries);
    let mut blocks = NumberedScan::new(ledger, Table::Blocks);
    let leaders = leader_keys(ledger);
    let mut rows = 0;
    let mut previous = None;
    for height in first_height..=head.height {
        let key = keys::number(height);
        let summary = match summaries.advance_to(height, context.findings)? {
            Lookup::Present(bytes) => read_summary(context, height, &bytes),
            Lookup::Unreadable => None,
            Lookup::Absent => {
                context.findings.add(
                    Problem::Missing,
                    Table::Summaries,
                    &key,
                    "the summary of an intermediate block is missing",
                );
                None
            }
        };
        let block = blocks.advance_to(height, context.findings)?;
        rows += 2;
        if let Some(summary) = &summary {
            check_order(context, summary, previous.as_ref());
            // A ledger that started from a snapshot has only the summary of the snapshot's block.
            let is_snapshot_block = height == first_height && first_height > 0;
            match block {
                Lookup::Present(bytes) => {
                    let expected =
                        Expectation { summary, previous: previous.as_ref(), leaders: &leaders };
                    check_block(context, expected, &bytes)?;
                }
                Lookup::Absent if !is_snapshot_block => {
                    context.findings.add(
                        Problem::Missing,
                        Table::Blocks,
                        &key,
                        "the block is missing, but its summary exists",
                    );
                }
                Lookup::Absent | Lookup::Unreadable => {}
            }
        }
        previous = summary;
    }
    summaries.finish(context.findings)?;
    blocks.finish(context.findings)?;
    Ok(rows)
}

fn read_summary(context: &mut CheckContext<'_>, height: u64, bytes: &[u8]) -> Option<BlockSummary> {
    let key = keys::number(height);
    match decode::<BlockSummary>(Table::Summaries, &key, bytes) {
        Ok(summary) if summary.height == height => return Some(summary),
        Ok(summary) => {
            let detail = format!("the summary is for height {}", summary.height);
            context.findings.add(Problem::StaleSummary, Table::Summaries, &key, detail);
        }
        Err(error) => context.findings.add(Problem::Undecodable, Table::Summaries, &key, error),
    }
    None
}

fn check_order(
    context: &mut CheckContext<'_>,
    summary: &BlockSummary,
    previous: Option<&BlockSummary>,
) {
    let Some(previous) = previous else { return };
    let is_in_order = summary.raft_index > previous.raft_index
        && summary.raft_term >= previous.raft_term
        && summary.time_ms > previous.time_ms
        && summary.log_size >= previous.log_size;
    if !is_in_order {
        let detail = "index, term, time or log size is inconsistent with the previous block";
        let key = keys::number(summary.height);
        context.findings.add(Problem::OutOfOrder, Table::Summaries, &key, detail);
    }
}

/// The data against which a block is checked.
struct Expectation<'a> {
    summary: &'a BlockSummary,
    previous: Option<&'a BlockSummary>,
    leaders: &'a BTreeMap<KeyId, PublicKey>,
}

fn check_block(
    context: &mut CheckContext<'_>,
    expected: Expectation<'_>,
    bytes: &[u8],
) -> Result<(), StorageError> {
    let Expectation { summary, previous, leaders } = expected;
    let key = keys::number(summary.height);
    let mut report =
        |problem, detail: &str| context.findings.add(problem, Table::Blocks, &key, detail);
    if summary.height == 0 {
        if tagged("precinto/genesis", &[bytes]) != context.genesis
            || summary.content_hash != Hash::ZERO
        {
            report(Problem::BrokenChain, "not the genesis of this network");
        }
        return Ok(());
    }
    let block = match Block::decode(bytes) {
        Ok(block) => block,
        Err(error) => {
            report(Problem::Undecodable, &error.to_string());
            return Ok(());
        }
    };
    let header = &block.header;
    if header.origin.channel != context.genesis
        || previous.is_some_and(|previous| previous.content_hash != header.previous)
    {
        report(Problem::BrokenChain, "the block does not link to the previous block");
    }
    match leaders.get(&header.leader) {
        Some(leader) if block.verify(leader).is_ok() => {}
        None if header.is_recovery() => {}
        _ => report(Problem::BadSignature, "not signed by a registered node"),
    }
    let from_summary =
        (summary.content_hash, summary.time_ms, summary.raft_index, summary.raft_term);
    if from_summary != (header.content, block.time_ms(), header.raft_index, header.term) {
        let detail = "content, time, Raft index or term does not match the block";
        context.findings.add(Problem::StaleSummary, Table::Summaries, &key, detail);
    }
    check_against_raft_log(context, header.raft_index, &key, bytes)
}

/// Checks that the block equals its Raft log entry, if the log still has that entry.
fn check_against_raft_log(
    context: &mut CheckContext<'_>,
    index: u64,
    key: &[u8],
    bytes: &[u8],
) -> Result<(), StorageError> {
    let (Some(raft), Some(log)) = (context.raft, &context.earlier_results.raft_log) else {
        return Ok(());
    };
    if index <= log.mark.index || index > log.last_index {
        return Ok(());
    }
    let entry_key = keys::number(index);
    // Other checks report a missing or unreadable entry.
    let Ok(Some(body)) = raft.get(Table::RaftEntries, &entry_key) else { return Ok(()) };
    if decode_entry(&entry_key, body).is_ok_and(|entry| entry.payload != bytes) {
        let detail = format!("entry {index} of the Raft log is a different block");
        context.findings.add(Problem::DiffersFromRaftLog, Table::Blocks, key, detail);
    }
    Ok(())
}

/// Returns all nodes that were ever registered in the channel.
pub(super) fn registered_nodes(ledger: &View) -> impl Iterator<Item = Node> {
    let prefix = RegistryKey::nodes().as_bytes().to_vec();
    let end = keys::after_prefix(&prefix);
    // Other checks report unreadable rows.
    ledger
        .rows(Table::State, prefix, end)
        .filter_map(|row| cbor::decode::<Node>(&row.ok()?.body.ok()?).ok())
}

/// Returns the keys of all possible leaders: the identity keys of all nodes ever registered.
fn leader_keys(ledger: &View) -> BTreeMap<KeyId, PublicKey> {
    let keys =
        registered_nodes(ledger).filter_map(|node| PublicKey::from_bytes(&node.identity_key).ok());
    keys.map(|key| (key.key_id(), key)).collect()
}
