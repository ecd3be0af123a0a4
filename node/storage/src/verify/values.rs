//! Checks the format version and the checksum of every value in every table.

use super::{Findings, Problem};
use crate::{
    engine::{
        Table, View,
        options::{LEDGER_TABLES, RAFT_TABLES},
    },
    error::StorageError,
    keys::meta,
    verify::Severity,
};

/// Checks the tables of each store that could be opened, and returns the number of rows.
pub(super) fn check(raft: Option<&View>, ledger: Option<&View>, findings: &mut Findings) -> u64 {
    let raft =
        raft.into_iter().flat_map(|view| RAFT_TABLES.iter().map(move |table| (view, *table)));
    let ledger =
        ledger.into_iter().flat_map(|view| LEDGER_TABLES.iter().map(move |table| (view, *table)));
    raft.chain(ledger).map(|(view, table)| check_table(view, table, findings)).sum()
}

fn check_table(view: &View, table: Table, findings: &mut Findings) -> u64 {
    let mut rows = 0;
    let mut last_key = Vec::new();
    for row in view.rows(table, Vec::new(), None) {
        let row = match row {
            Ok(row) => row,
            Err(error) => {
                let detail =
                    format!("failed to read the rest of the table: {}", describe_error(&error));
                findings.add(Problem::TableUnreadable, table, &last_key, detail);
                return rows;
            }
        };
        rows += 1;
        if let Err(error) = row.body {
            let problem = match error {
                StorageError::FormatVersion { .. } => Problem::UnknownFormat,
                _ => Problem::BadValue,
            };
            if (table, row.key.as_slice()) == (Table::Meta, meta::SIGNED) {
                // Use the highest severity: rebuilding the ledger cannot restore the record of this
                // node's last signed checkpoint.
                findings.add_with_severity(
                    Severity::Unrecoverable,
                    problem,
                    (table, &row.key),
                    describe_error(&error),
                );
            } else {
                findings.add(problem, table, &row.key, describe_error(&error));
            }
        }
        last_key = row.key;
    }
    rows
}

/// Describes an error without its table and key, which the finding already has.
fn describe_error(error: &StorageError) -> String {
    match error {
        StorageError::Corrupt { reason, .. } => reason.clone(),
        other => other.to_string(),
    }
}
