//! Overlays hold uncommitted changes on top of a state. Each block has an overlay, and each
//! contract call has another on top of the block's.

use std::{collections::BTreeMap, ops::Bound};

use precinto_protocol::{
    log::{Frontier, leaf_hash},
    state::{Entry, EntryKind, StateKey},
};

use crate::view::{StateView, ViewError};

/// New entries of a record log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecordLogAppend {
    /// Index of the first new entry.
    pub first: u64,
    /// The new entries, encoded [`precinto_protocol::state::RecordLogEntry`]s.
    pub entries: Vec<Vec<u8>>,
    /// The record log's Merkle frontier (the roots of its complete subtrees) after the new entries.
    pub frontier: Frontier,
}

/// The change to one key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Change {
    /// A plain key is set or removed.
    Plain(Option<Vec<u8>>),
    /// A record log grows.
    RecordLog(RecordLogAppend),
}

impl Change {
    /// The key's entry in the state tree after the change.
    pub(crate) fn entry(&self) -> Option<Entry> {
        match self {
            Change::Plain(value) => value.as_deref().map(Entry::plain),
            Change::RecordLog(append) => Some(Entry::record_log(&append.frontier)),
        }
    }

    /// Returns the kind of entry that the key holds after the change.
    fn kind(&self) -> Option<EntryKind> {
        match self {
            Change::Plain(value) => value.as_ref().map(|_| EntryKind::Plain),
            Change::RecordLog(_) => Some(EntryKind::RecordLog),
        }
    }
}

/// Changes by key.
pub(crate) type Changes = BTreeMap<StateKey, Change>;

/// Returns the state tree's entry for each change. A run of equal values, such as the entries that
/// protect a block's transactions against replay, is hashed once.
pub(crate) fn tree_entries(changes: &Changes) -> impl Iterator<Item = (&StateKey, Option<Entry>)> {
    let mut last: Option<(&Change, Option<Entry>)> = None;
    changes.iter().map(move |(key, change)| {
        let entry = match last {
            Some((previous, entry)) if previous == change => entry,
            _ => change.entry(),
        };
        last = Some((change, entry));
        (key, entry)
    })
}

/// A base state with uncommitted changes on top. Reads include the changes.
pub(crate) struct Overlay<'a> {
    base: &'a dyn StateView,
    changes: Changes,
}

impl<'a> Overlay<'a> {
    pub(crate) fn new(base: &'a dyn StateView) -> Overlay<'a> {
        Overlay { base, changes: Changes::new() }
    }

    pub(crate) fn changes(&self) -> &Changes {
        &self.changes
    }

    pub(crate) fn into_changes(self) -> Changes {
        self.changes
    }

    pub(crate) fn set(&mut self, key: StateKey, value: Vec<u8>) {
        self.changes.insert(key, Change::Plain(Some(value)));
    }

    pub(crate) fn remove(&mut self, key: StateKey) {
        self.changes.insert(key, Change::Plain(None));
    }

    /// Appends an encoded entry to a record log and returns the new number of entries.
    pub(crate) fn append(&mut self, key: StateKey, entry: Vec<u8>) -> Result<u64, ViewError> {
        if !matches!(self.changes.get(&key), Some(Change::RecordLog(_))) {
            let frontier = self.base.record_log(&key)?.unwrap_or_default();
            let append = RecordLogAppend { first: frontier.size(), entries: Vec::new(), frontier };
            self.changes.insert(key.clone(), Change::RecordLog(append));
        }
        let Some(Change::RecordLog(append)) = self.changes.get_mut(&key) else {
            unreachable!("a record log change for this key exists or was inserted above");
        };
        append.frontier.append(leaf_hash(&entry));
        append.entries.push(entry);
        Ok(append.frontier.size())
    }

    /// Merges the changes of a call that ran on top of this overlay.
    pub(crate) fn merge(&mut self, changes: Changes) {
        for (key, change) in changes {
            match (self.changes.get_mut(&key), change) {
                (Some(Change::RecordLog(old)), Change::RecordLog(new)) => {
                    old.entries.extend(new.entries);
                    old.frontier = new.frontier;
                }
                (_, change) => {
                    self.changes.insert(key, change);
                }
            }
        }
    }

    /// Returns `page` with this overlay's changes applied, for the keys that begin with `prefix`,
    /// are greater than `after`, and are at most `until`.
    fn apply_to_page(
        &self,
        page: Vec<(StateKey, Vec<u8>)>,
        prefix: &StateKey,
        (after, until): (Option<&StateKey>, Option<&StateKey>),
    ) -> impl Iterator<Item = (StateKey, Vec<u8>)> {
        let mut merged: BTreeMap<StateKey, Option<Vec<u8>>> =
            page.into_iter().map(|(key, value)| (key, Some(value))).collect();
        let from = match after {
            Some(after) if after >= prefix => Bound::Excluded(after),
            _ => Bound::Included(prefix),
        };
        let changed = self.changes.range((from, Bound::Unbounded));
        for (key, change) in changed
            .take_while(|(key, _)| prefix.is_prefix_of(key) && until.is_none_or(|end| *key <= end))
        {
            let value = match change {
                Change::Plain(value) => value.clone(),
                Change::RecordLog(_) => None,
            };
            merged.insert(key.clone(), value);
        }
        merged.into_iter().filter_map(|(key, value)| Some((key, value?)))
    }
}

impl StateView for Overlay<'_> {
    fn get(&self, key: &StateKey) -> Result<Option<Vec<u8>>, ViewError> {
        match self.changes.get(key) {
            Some(Change::Plain(value)) => Ok(value.clone()),
            Some(Change::RecordLog(_)) => Ok(None),
            None => self.base.get(key),
        }
    }

    fn scan(
        &self,
        prefix: &StateKey,
        after: Option<&StateKey>,
        limit: usize,
    ) -> Result<Vec<(StateKey, Vec<u8>)>, ViewError> {
        let mut items = Vec::new();
        let mut after = after.cloned();
        while items.len() < limit {
            let page = self.base.scan(prefix, after.as_ref(), limit)?;
            // The base might have more keys after a full page, so merge only up to the page's last
            // key.
            let until = (page.len() == limit).then(|| page[limit - 1].0.clone());
            items.extend(self.apply_to_page(page, prefix, (after.as_ref(), until.as_ref())));
            match until {
                Some(until) => after = Some(until),
                None => break,
            }
        }
        items.truncate(limit);
        Ok(items)
    }

    fn record_log(&self, key: &StateKey) -> Result<Option<Frontier>, ViewError> {
        match self.changes.get(key) {
            Some(Change::RecordLog(append)) => Ok(Some(append.frontier.clone())),
            Some(Change::Plain(_)) => Ok(None),
            None => self.base.record_log(key),
        }
    }

    fn record_log_entry(&self, key: &StateKey, index: u64) -> Result<Option<Vec<u8>>, ViewError> {
        match self.changes.get(key) {
            Some(Change::Plain(_)) => Ok(None),
            Some(Change::RecordLog(append)) if index >= append.first => {
                let offset = usize::try_from(index - append.first).ok();
                Ok(offset.and_then(|offset| append.entries.get(offset)).cloned())
            }
            _ => self.base.record_log_entry(key, index),
        }
    }

    fn kind(&self, key: &StateKey) -> Result<Option<EntryKind>, ViewError> {
        match self.changes.get(key) {
            Some(change) => Ok(change.kind()),
            None => self.base.kind(key),
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    type Map = BTreeMap<StateKey, Vec<u8>>;

    impl StateView for Map {
        fn get(&self, key: &StateKey) -> Result<Option<Vec<u8>>, ViewError> {
            Ok(self.get(key).cloned())
        }

        fn scan(
            &self,
            prefix: &StateKey,
            after: Option<&StateKey>,
            limit: usize,
        ) -> Result<Vec<(StateKey, Vec<u8>)>, ViewError> {
            let matching = self.iter().filter(|(key, _)| {
                prefix.is_prefix_of(key) && after.is_none_or(|after| *key > after)
            });
            Ok(matching.take(limit).map(|(key, value)| (key.clone(), value.clone())).collect())
        }

        fn record_log(&self, _: &StateKey) -> Result<Option<Frontier>, ViewError> {
            Ok(None)
        }

        fn record_log_entry(&self, _: &StateKey, _: u64) -> Result<Option<Vec<u8>>, ViewError> {
            Ok(None)
        }
    }

    /// Keys of one or two components, so that some are prefixes of others.
    fn key() -> impl Strategy<Value = StateKey> {
        prop::collection::vec(0..4_u8, 1..3).prop_map(|components| {
            let parts = components.iter();
            parts.fold(StateKey::new(7), |key, part| {
                key.component(&[*part]).expect("the components fit in a key")
            })
        })
    }

    proptest! {
        /// Reading two overlays over a map gives the same result as applying all changes to the
        /// map.
        #[test]
        fn an_overlay_reads_as_if_its_changes_were_made(
            base in prop::collection::btree_map(key(), any::<[u8; 1]>().prop_map(Vec::from), 0..12),
            block_changes in prop::collection::vec((key(), any::<Option<u8>>()), 0..8),
            call_changes in prop::collection::vec((key(), any::<Option<u8>>()), 0..8),
            (prefix, use_prefix) in (key(), any::<bool>()),
            after in prop::option::of(key()),
            limit in 0..6_usize,
        ) {
            let mut model = base.clone();
            let mut block_overlay = Overlay::new(&base);
            apply_changes(&mut block_overlay, &mut model, &block_changes);
            let mut call_overlay = Overlay::new(&block_overlay);
            apply_changes(&mut call_overlay, &mut model, &call_changes);
            let prefix = if use_prefix { prefix } else { StateKey::new(7) };
            let expected = model.scan(&prefix, after.as_ref(), limit);
            prop_assert_eq!(call_overlay.scan(&prefix, after.as_ref(), limit), expected);
            prop_assert_eq!(call_overlay.get(&prefix), Ok(model.get(&prefix).cloned()));
            let changes = call_overlay.into_changes();
            block_overlay.merge(changes);
            prop_assert_eq!(block_overlay.scan(&StateKey::new(7), None, 100), model.scan(&StateKey::new(7), None, 100));
        }
    }

    #[test]
    fn equal_neighbours_share_an_entry_and_others_do_not() {
        let values = [Some(1), Some(1), Some(2), None, None, Some(2), Some(1)];
        let change = |(number, value): (u32, Option<u8>)| {
            (StateKey::new(number), Change::Plain(value.map(|byte| vec![byte])))
        };
        let changes: Changes = (0..).zip(values).map(change).collect();
        assert!(
            tree_entries(&changes).eq(changes.iter().map(|(key, change)| (key, change.entry())))
        );
    }

    fn apply_changes(
        overlay: &mut Overlay<'_>,
        model: &mut Map,
        changes: &[(StateKey, Option<u8>)],
    ) {
        for (key, value) in changes {
            match value {
                Some(value) => {
                    overlay.set(key.clone(), vec![*value]);
                    model.insert(key.clone(), vec![*value]);
                }
                None => {
                    overlay.remove(key.clone());
                    model.remove(key);
                }
            }
        }
    }
}
