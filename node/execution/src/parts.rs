//! Builds the state tree of a stored ledger in parts, which the caller may run on several threads.

use std::iter;

use precinto_protocol::{
    log::Frontier,
    state::{Entry, NotAscending, StateKey, Trie},
};

use crate::{Fatal, view::ViewError};

/// Maximum number of keys in a part. A part also ends once the total size of its values reaches
/// [`PART_BYTES`].
const MAX_PART_KEYS: usize = 4096;
const PART_BYTES: usize = 2 * 1024 * 1024;

/// The stored content of a key.
enum StoredValue {
    Plain(Vec<u8>),
    RecordLog(Frontier),
}

/// Consecutive keys with their values, none of them hashed yet.
pub struct TreePart {
    /// Number of keys in the parts before this one.
    preceding_keys: u64,
    entries: Vec<(StateKey, StoredValue)>,
}

/// The tree of one [`TreePart`].
pub struct BuiltPart {
    preceding_keys: u64,
    trie: Result<Trie, NotAscending>,
}

impl TreePart {
    /// Hashes the values and the keys.
    pub fn build(self) -> BuiltPart {
        let entries = self.entries.iter().map(|(key, stored)| match stored {
            StoredValue::Plain(value) => (key, Entry::plain(value)),
            StoredValue::RecordLog(log) => (key, Entry::record_log(log)),
        });
        BuiltPart {
            preceding_keys: self.preceding_keys,
            trie: Trie::part(self.preceding_keys, entries),
        }
    }
}

/// A function that builds all parts, and returns them in any order. Each step of the iterator reads
/// one part from the store.
pub type BuildParts = fn(&mut dyn Iterator<Item = TreePart>) -> Vec<BuiltPart>;

/// Builds the parts sequentially on the calling thread. Usable as a [`BuildParts`] function.
pub fn build_sequentially(parts: &mut dyn Iterator<Item = TreePart>) -> Vec<BuiltPart> {
    parts.map(TreePart::build).collect()
}

type LoadedEntry<T> = Result<(StateKey, T), ViewError>;

/// Builds the state tree from the plain values and the record logs. Each iterator must be in
/// ascending key order.
pub(crate) fn build_tree(
    plain: impl Iterator<Item = LoadedEntry<Vec<u8>>>,
    logs: impl Iterator<Item = LoadedEntry<Frontier>>,
    build: BuildParts,
) -> Result<Trie, Fatal> {
    let plain = plain.map(|item| item.map(|(key, value)| (key, StoredValue::Plain(value))));
    let logs = logs.map(|item| item.map(|(key, log)| (key, StoredValue::RecordLog(log))));
    let mut read_error = None;
    let entries = merge_ascending(plain, logs)
        .map_while(|item| item.map_err(|error| read_error = Some(error)).ok());
    let mut built = build(&mut split_into_parts(entries.fuse()));
    if let Some(error) = read_error {
        return Err(error.into());
    }
    built.sort_by_key(|part| part.preceding_keys);
    let parts: Result<Vec<Trie>, _> = built.into_iter().map(|part| part.trie).collect();
    parts.and_then(|parts| Trie::join(&parts)).map_err(|NotAscending| Fatal::NotAscending)
}

fn split_into_parts(
    mut entries: impl Iterator<Item = (StateKey, StoredValue)>,
) -> impl Iterator<Item = TreePart> {
    let mut preceding_keys = 0;
    iter::from_fn(move || {
        let mut part = TreePart { preceding_keys, entries: Vec::new() };
        let mut bytes = 0;
        while part.entries.len() < MAX_PART_KEYS
            && bytes < PART_BYTES
            && let Some(entry) = entries.next()
        {
            if let StoredValue::Plain(value) = &entry.1 {
                bytes += value.len();
            }
            part.entries.push(entry);
        }
        preceding_keys += part.entries.len() as u64;
        (!part.entries.is_empty()).then_some(part)
    })
}

/// Merges two ascending sequences. An error is yielded as soon as either sequence reaches it.
fn merge_ascending(
    plain: impl Iterator<Item = LoadedEntry<StoredValue>>,
    logs: impl Iterator<Item = LoadedEntry<StoredValue>>,
) -> impl Iterator<Item = LoadedEntry<StoredValue>> {
    let mut plain = plain.peekable();
    let mut logs = logs.peekable();
    iter::from_fn(move || {
        let log_first = match (plain.peek(), logs.peek()) {
            (None, _) | (_, Some(Err(_))) => true,
            (Some(Ok((plain, _))), Some(Ok((log, _)))) => log < plain,
            _ => false,
        };
        if log_first { logs.next() } else { plain.next() }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_root_depends_neither_on_the_boundaries_nor_on_the_order_of_the_parts() {
        let key = |n: usize| StateKey::new(1).component(&n.to_be_bytes()).unwrap();
        // The first value is large enough to fill a part on its own.
        let value = |n| vec![7; if n == 0 { PART_BYTES } else { 3 }];
        let key_numbers = 0..MAX_PART_KEYS + 100;
        let is_log = |n: &usize| n % 5 == 4;
        let entry = |n| match is_log(&n) {
            true => (key(n), Entry::record_log(&Frontier::new())),
            false => (key(n), Entry::plain(&value(n))),
        };
        let plain = key_numbers.clone().filter(|n| !is_log(n)).map(|n| Ok((key(n), value(n))));
        let logs = key_numbers.clone().filter(is_log).map(|n| Ok((key(n), Frontier::new())));
        let reversed: BuildParts = |parts| {
            let built = build_sequentially(parts);
            assert!(built.iter().map(|it| it.preceding_keys).eq([0, 1, MAX_PART_KEYS as u64 + 1]));
            built.into_iter().rev().collect()
        };
        let expected_tree = Trie::from_sorted(key_numbers.map(entry)).unwrap();
        assert_eq!(build_tree(plain, logs, reversed).unwrap().root(), expected_tree.root());
    }
}
