//! Compares a ledger with the ledger that a replay of its blocks produced.
//!
//! Here a [`Finding`] is one difference between the two ledgers.

use std::cmp::Ordering;

use precinto_protocol::{cbor, outcome::OutcomeRecord};

use super::{Finding, Findings, Problem};
use crate::{
    engine::{Row, Rows, Table, View},
    error::StorageError,
    keys,
    ledger::LedgerView,
    pages,
};

/// Tables whose contents are determined by executing blocks. The other tables depend on this node:
/// how it received the blocks, what it signed, and what its peers reported.
const DETERMINISTIC_TABLES: [Table; 9] = [
    Table::State,
    Table::RecordLogs,
    Table::RecordEntries,
    Table::Summaries,
    Table::Leaves,
    Table::LogNodes,
    Table::Outcomes,
    Table::Transactions,
    Table::Events,
];

/// Compares a ledger, row by row, with the ledger that a replay of its blocks produced. Returns the
/// number of rows, the number of differences, and up to [`MAX_FINDINGS`](super::MAX_FINDINGS) of
/// the differences.
///
/// Both ledgers must start at the genesis and have the same height.
///
/// # Errors
/// Fails if a table cannot be read to its end.
pub fn differences(
    stored: &LedgerView,
    replayed: &LedgerView,
) -> Result<(u64, u64, Vec<Finding>), StorageError> {
    let mut findings = Findings::default();
    let mut rows = 0;
    for table in DETERMINISTIC_TABLES {
        rows += compare_table(table, stored, replayed, &mut findings)?;
    }
    let (difference_count, retained) = findings.into_parts();
    Ok((rows, difference_count, retained))
}

fn compare_table(
    table: Table,
    stored: &LedgerView,
    replayed: &LedgerView,
    findings: &mut Findings,
) -> Result<u64, StorageError> {
    let mut stored_rows = comparable_rows(stored.tables(), table);
    let mut replayed_rows = comparable_rows(replayed.tables(), table);
    let mut stored_row = stored_rows.next().transpose()?;
    let mut replayed_row = replayed_rows.next().transpose()?;
    let mut rows = 0;
    loop {
        let order = match (&stored_row, &replayed_row) {
            (None, None) => return Ok(rows),
            (Some(_), None) => Ordering::Less,
            (None, Some(_)) => Ordering::Greater,
            (Some(stored_row), Some(replayed_row)) => stored_row.key.cmp(&replayed_row.key),
        };
        rows += 1;
        match (order, &stored_row, &replayed_row) {
            (Ordering::Less, Some(stored_row), _) => {
                findings.add(
                    Problem::Surplus,
                    table,
                    &stored_row.key,
                    "replaying the blocks does not produce this row",
                );
            }
            (Ordering::Greater, _, Some(replayed_row)) => {
                findings.add(
                    Problem::Missing,
                    table,
                    &replayed_row.key,
                    "replaying the blocks produces this row, but the row is not stored",
                );
            }
            (Ordering::Equal, Some(stored_row), Some(replayed_row))
                if values_differ(stored_row, replayed_row) =>
            {
                let detail = "replaying the blocks produces a different value";
                findings.add(Problem::DiffersFromReplay, table, &stored_row.key, detail);
            }
            _ => {}
        }
        if order.is_le() {
            stored_row = stored_rows.next().transpose()?;
        }
        if order.is_ge() {
            replayed_row = replayed_rows.next().transpose()?;
        }
    }
}

/// Returns a table's rows in a form that can be compared.
///
/// The messages of outcomes are removed, because no hash covers them and a later release may reword
/// them. Pages of outcomes are split into one row per outcome, because a reworded message can shift
/// the page boundaries.
fn comparable_rows(view: &View, table: Table) -> Rows<'_> {
    let rows = view.rows(table, Vec::new(), None);
    if table != Table::Outcomes {
        return rows;
    }
    Box::new(rows.flat_map(|row| -> Vec<Result<Row, StorageError>> {
        match row {
            Ok(page) => split_outcome_page(&page)
                .unwrap_or_else(|| vec![page])
                .into_iter()
                .map(Ok)
                .collect(),
            Err(error) => vec![Err(error)],
        }
    }))
}

/// Splits a page of outcomes into one row per outcome. Returns `None` if the page is unreadable.
fn split_outcome_page(page: &Row) -> Option<Vec<Row>> {
    let (prefix, first) = keys::parse_page(&page.key)?;
    let items = pages::decode(Table::Outcomes, &page.key, page.body.as_ref().ok()?).ok()?;
    let row =
        |(index, item)| Row { key: keys::page(prefix, index), body: Ok(without_message(item)) };
    Some((first..).zip(items).map(row).collect())
}

fn without_message(outcome: Vec<u8>) -> Vec<u8> {
    let Some((id, record)) = outcome.split_first_chunk::<32>() else { return outcome };
    let Ok(record) = cbor::decode::<OutcomeRecord>(record) else { return outcome };
    let record = cbor::encode(&OutcomeRecord { message: String::new(), ..record });
    [id.as_slice(), record.as_slice()].concat()
}

/// Whether both values are readable and differ. `Check::Values` reports an unreadable value.
fn values_differ(stored_row: &Row, replayed_row: &Row) -> bool {
    matches!((&stored_row.body, &replayed_row.body), (Ok(stored), Ok(replayed)) if stored != replayed)
}
