//! Checks each block's outcomes and events, and the transaction index in both directions.
//!
//! Here, a *finding* is an inconsistency in the stored data.

use precinto_protocol::{cbor, hash::Hash, leaf::OutcomeLeaf, outcome::OutcomeRecord};

use super::{
    CheckContext, Problem,
    log::read_summary,
    run::{Lookup, NumberedScan, PageScan},
};
use crate::{engine::Table, error::StorageError, keys, pages};

/// Checks the outcomes and the transaction index, and returns the total number of entries in both.
pub(super) fn check_outcomes(context: &mut CheckContext<'_>) -> Result<u64, StorageError> {
    let outcome_count = check_block_items(
        context,
        Table::Outcomes,
        |summary| summary.outcome_count,
        check_outcome,
    )?;
    Ok(outcome_count + check_transaction_index(context)?)
}

/// Checks the events, and returns their number.
pub(super) fn check_events(context: &mut CheckContext<'_>) -> Result<u64, StorageError> {
    check_block_items(context, Table::Events, |summary| summary.event_count, |_, _, _| Ok(()))
}

/// A check of one item. Receives the item's position as `(height, index)`, and the item's bytes.
type CheckItem = fn(&mut CheckContext<'_>, (u64, u64), &[u8]) -> Result<(), StorageError>;

/// Scans a paged table, and checks that each block has the number of items stated in its summary.
fn check_block_items(
    context: &mut CheckContext<'_>,
    table: Table,
    expected_count: fn(&crate::BlockSummary) -> u32,
    check_item: CheckItem,
) -> Result<u64, StorageError> {
    let Some(first_height) = context.earlier_results.first_height else { return Ok(0) };
    let Some(head) = context.earlier_results.head.as_ref() else { return Ok(0) };
    let mut summaries = NumberedScan::new(context.ledger, Table::Summaries);
    let mut items = PageScan::new(context.ledger, table, &[]);
    // If the ledger started from a snapshot, skip the snapshot's block: its outcomes and events are
    // not stored.
    let start_height = if first_height == 0 { 0 } else { first_height + 1 };
    for height in start_height..=head.height {
        let prefix = keys::number(height);
        let Some(summary) = read_summary(&mut summaries, height)? else {
            items.skip(&prefix, context.findings)?;
            continue;
        };
        for index in 0..u64::from(expected_count(&summary)) {
            match items.advance_to(&prefix, index, context.findings)? {
                Lookup::Present(item) => check_item(context, (height, index), &item)?,
                Lookup::Unreadable => {}
                Lookup::Absent => {
                    let detail = format!("the block has {}", expected_count(&summary));
                    context.findings.add(
                        Problem::Missing,
                        table,
                        &keys::page(&prefix, index),
                        detail,
                    );
                }
            }
        }
    }
    let item_count = items.count;
    items.finish(context.findings)?;
    Ok(item_count)
}

/// Checks that an outcome decodes, matches its leaf, and has an entry in the transaction index.
fn check_outcome(
    context: &mut CheckContext<'_>,
    (height, index): (u64, u64),
    item: &[u8],
) -> Result<(), StorageError> {
    let key = keys::page(&keys::number(height), index);
    let record = item
        .split_first_chunk::<32>()
        .and_then(|(id, record)| Some((Hash(*id), cbor::decode::<OutcomeRecord>(record).ok()?)));
    let Some((id, record)) = record else {
        context.findings.add(Problem::Undecodable, Table::Outcomes, &key, "not an outcome");
        return Ok(());
    };
    // `Check::Log` reports a missing leaf.
    if let Ok(Some(leaf)) = pages::get(context.ledger, Table::Leaves, &[], record.leaf) {
        let matches_leaf = cbor::decode::<OutcomeLeaf>(&leaf).is_ok_and(|leaf| {
            (leaf.transaction.0, leaf.height, leaf.index) == (id, height, record.index)
                && leaf.outcome == record.outcome
                && record.height == height
        });
        if !matches_leaf {
            let detail = format!("leaf {} does not match this outcome", record.leaf);
            context.findings.add(Problem::WrongLeaf, Table::Outcomes, &key, detail);
        }
    }
    // Check only that the index entry exists. `check_transaction_index` checks where it points.
    if matches!(context.ledger.get(Table::Transactions, id.as_bytes()), Ok(None)) {
        let detail = format!("outcome {index} of block {height}");
        context.findings.add(Problem::Missing, Table::Transactions, id.as_bytes(), detail);
    }
    Ok(())
}

/// Checks that each index entry points to an outcome of its transaction.
fn check_transaction_index(context: &mut CheckContext<'_>) -> Result<u64, StorageError> {
    let mut entry_count = 0;
    for row in context.ledger.rows(Table::Transactions, Vec::new(), None) {
        let row = row?;
        entry_count += 1;
        let Ok(position) = row.body else { continue };
        let outcome = position.split_first_chunk::<8>().and_then(|(height, index)| {
            let index = u32::from_be_bytes(index.try_into().ok()?);
            Some(pages::get(context.ledger, Table::Outcomes, height, u64::from(index)))
        });
        match outcome {
            None => {
                context.findings.add(
                    Problem::Undecodable,
                    Table::Transactions,
                    &row.key,
                    "invalid position",
                );
            }
            Some(Ok(None)) => {
                let detail = "the index points to a missing outcome";
                context.findings.add(Problem::Surplus, Table::Transactions, &row.key, detail);
            }
            Some(Ok(Some(item))) if !item.starts_with(&row.key) => {
                let detail = "the index points to another transaction's outcome";
                context.findings.add(Problem::WrongIndex, Table::Transactions, &row.key, detail);
            }
            // `Check::Values` reports an unreadable page.
            Some(_) => {}
        }
    }
    Ok(entry_count)
}
