//! Checks each record log against its *head*, the stored row that summarizes the log. The head
//! holds the number of entries and, in its field `commitment`, their Merkle frontier. The entries
//! must match both.

use precinto_protocol::{
    cbor,
    log::{Frontier, leaf_hash},
};

use super::{CheckContext, Problem};
use crate::{engine::Table, error::StorageError, identity::decode, keys, ledger::RecordLogHead};

/// A record log being read.
struct RecordLogScan {
    key: Vec<u8>,
    next_index: u64,
    frontier: Frontier,
    /// Whether all entries so far were readable. If not, the frontier cannot be checked.
    is_intact: bool,
}

/// Checks the entries, and returns the total number of entries and record logs.
pub(super) fn check(context: &mut CheckContext<'_>) -> Result<u64, StorageError> {
    let mut rows = 0;
    let mut non_empty_count = 0;
    let mut current: Option<RecordLogScan> = None;
    for row in context.ledger.rows(Table::RecordEntries, Vec::new(), None) {
        let row = row?;
        rows += 1;
        let Some((key, index)) = keys::parse_record_entry(&row.key) else {
            context.findings.add(
                Problem::BadKey,
                Table::RecordEntries,
                &row.key,
                "invalid record log entry key",
            );
            continue;
        };
        if current.as_ref().is_none_or(|log| log.key != key) {
            non_empty_count += check_head(context, current.take());
            let key = key.to_vec();
            let frontier = Frontier::new();
            current = Some(RecordLogScan { key, next_index: 0, frontier, is_intact: true });
        }
        let Some(log) = &mut current else { continue };
        if index != log.next_index {
            let missing = keys::record_entry(&log.key, log.next_index);
            let detail = format!("the next stored entry is {index}");
            context.findings.add(Problem::Missing, Table::RecordEntries, &missing, detail);
            log.is_intact = false;
        }
        log.next_index = index + 1;
        match row.body {
            Ok(entry) => log.frontier.append(leaf_hash(&entry)),
            Err(_) => log.is_intact = false,
        }
    }
    non_empty_count += check_head(context, current);
    Ok(rows + report_empty_logs(context, non_empty_count)?)
}

/// Compares a fully read record log with its stored head. Returns the number of heads found (1 or
/// 0), which the caller adds up.
fn check_head(context: &mut CheckContext<'_>, log: Option<RecordLogScan>) -> u64 {
    let Some(log) = log else { return 0 };
    let table = Table::RecordLogs;
    let stored = match context.ledger.get(table, &log.key) {
        Ok(Some(stored)) => stored,
        Ok(None) => {
            context.findings.add(
                Problem::Missing,
                table,
                &log.key,
                "the record log's head is missing, but its entries exist",
            );
            return 0;
        }
        // `Check::Values` reports a damaged value.
        Err(_) => return 1,
    };
    match decode::<RecordLogHead>(table, &log.key, &stored) {
        Err(error) => context.findings.add(Problem::Undecodable, table, &log.key, error),
        Ok(head) if head.count > log.next_index => {
            let missing = keys::record_entry(&log.key, log.next_index);
            let detail = format!("the record log has {} entries", head.count);
            context.findings.add(Problem::Missing, Table::RecordEntries, &missing, detail);
        }
        Ok(head) if head.count < log.next_index => {
            let surplus = keys::record_entry(&log.key, head.count);
            let detail = format!("the record log has {} entries", head.count);
            context.findings.add(Problem::Surplus, Table::RecordEntries, &surplus, detail);
        }
        Ok(head) if log.is_intact => {
            if !cbor::decode::<Frontier>(&head.commitment)
                .is_ok_and(|frontier| frontier == log.frontier)
            {
                let detail = "the commitment does not match the entries";
                context.findings.add(Problem::WrongFrontier, table, &log.key, detail);
            }
        }
        Ok(_) => {}
    }
    1
}

/// Reports the record logs that have no entries, and returns the number of all record logs.
fn report_empty_logs(
    context: &mut CheckContext<'_>,
    non_empty_count: u64,
) -> Result<u64, StorageError> {
    let mut rows = 0;
    for row in context.ledger.rows(Table::RecordLogs, Vec::new(), None) {
        row?;
        rows += 1;
    }
    if rows == non_empty_count {
        return Ok(rows);
    }
    for row in context.ledger.rows(Table::RecordLogs, Vec::new(), None) {
        let key = row?.key;
        let from = keys::record_entry(&key, 0);
        let to = keys::record_entry(&key, u64::MAX);
        if context.ledger.rows(Table::RecordEntries, from, Some(to)).next().is_none() {
            context.findings.add(
                Problem::Surplus,
                Table::RecordLogs,
                &key,
                "the record log has no entries",
            );
        }
    }
    Ok(rows)
}
