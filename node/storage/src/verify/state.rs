//! Checks the state tree by building it from the stored state.

use precinto_protocol::{
    cbor,
    hash::Hash,
    log::Frontier,
    state::{Entry, StateKey, Trie},
};

use super::{CheckContext, Problem};
use crate::{
    engine::{Row, Table},
    error::StorageError,
    identity::decode,
    keys::{self, meta},
    ledger::{BlockSummary, HeadRecord, RecordLogHead},
};

/// Compares the computed state root with the newest block's, and returns the number of keys.
pub(super) fn check(
    context: &mut CheckContext<'_>,
    head: &HeadRecord,
) -> Result<u64, StorageError> {
    let key = keys::number(head.height);
    let summary = context.ledger.get(Table::Summaries, &key)?;
    let summary: Option<BlockSummary> =
        summary.map(|bytes| decode(Table::Summaries, &key, &bytes)).transpose()?;
    let expected = summary.map(|summary| summary.state_root);
    let (root, key_count) = match build_tree(context)? {
        Ok(tree) => (tree.root(), tree.len()),
        Err(key) => {
            let detail = "a plain value and a record log have the same key";
            context.findings.add(Problem::Surplus, Table::RecordLogs, &key, detail);
            return Ok(0);
        }
    };
    if expected.is_some_and(|expected: Hash| expected != root) {
        let detail = format!("the computed state root of block {} is {root}", head.height);
        context.findings.add(Problem::WrongStateRoot, Table::Meta, meta::HEAD, detail);
    }
    Ok(key_count)
}

/// Builds the state tree. The inner `Err` holds a key that occurs twice, and the outer `Err`
/// reports an unreadable value.
fn build_tree(context: &CheckContext<'_>) -> Result<Result<Trie, Vec<u8>>, StorageError> {
    let entries = |table| context.ledger.rows(table, Vec::new(), None);
    let mut plain = entries(Table::State).map(tree_entry_for_plain_value).peekable();
    let mut record_logs = entries(Table::RecordLogs).map(tree_entry_for_record_log).peekable();
    let mut read_error = None;
    let mut last_key = Vec::new();
    let merged = std::iter::from_fn(|| {
        let next = match (plain.peek(), record_logs.peek()) {
            (Some(Ok((plain, _))), Some(Ok((log, _)))) if log < plain => record_logs.next(),
            (Some(Ok(_)), Some(Err(_))) | (None, _) => record_logs.next(),
            _ => plain.next(),
        };
        match next? {
            Ok((key, entry)) => {
                last_key = key.as_bytes().to_vec();
                Some((key, entry))
            }
            Err(error) => {
                read_error = Some(error);
                None
            }
        }
    });
    let tree = Trie::from_sorted(merged);
    match read_error {
        Some(error) => Err(error),
        None => Ok(tree.map_err(|_| last_key)),
    }
}

type LoadedEntry = Result<(StateKey, Entry), StorageError>;

fn tree_entry_for_plain_value(row: Result<Row, StorageError>) -> LoadedEntry {
    let Row { key, body } = row?;
    Ok((state_key(Table::State, &key)?, Entry::plain(&body?)))
}

fn tree_entry_for_record_log(row: Result<Row, StorageError>) -> LoadedEntry {
    let Row { key, body } = row?;
    let head: RecordLogHead = decode(Table::RecordLogs, &key, &body?)?;
    // The field `commitment` holds the record log's encoded Merkle frontier.
    let log: Frontier = cbor::decode(&head.commitment).map_err(|error| {
        StorageError::corrupt(Table::RecordLogs.name(), &key, error.to_string())
    })?;
    Ok((state_key(Table::RecordLogs, &key)?, Entry::record_log(&log)))
}

fn state_key(table: Table, key: &[u8]) -> Result<StateKey, StorageError> {
    StateKey::from_bytes(key)
        .map_err(|error| StorageError::corrupt(table.name(), key, error.to_string()))
}
