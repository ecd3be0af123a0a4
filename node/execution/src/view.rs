//! [`StateView`], the trait through which execution, admission and queries read the state.

use precinto_protocol::{
    log::Frontier,
    state::{Entry, EntryKind, StateKey, Trie},
};

/// A failure to read the state. It is never a transaction's outcome: the caller must stop.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ViewError {
    /// The store failed.
    #[error("failed to read the state: {0}")]
    Io(String),
    /// The stored data differs from the data that the state tree commits to.
    #[error("the stored value of key {0:?} does not match the state tree")]
    Corrupt(StateKey),
}

/// Read access to the stored state at one height. A key holds either a plain value or a record log,
/// never both.
pub trait StateView {
    /// Returns the value of a plain key.
    ///
    /// # Errors
    /// [`ViewError`], as for every method of this trait.
    fn get(&self, key: &StateKey) -> Result<Option<Vec<u8>>, ViewError>;

    /// Returns at most `limit` plain keys that begin with `prefix` and are greater than `after`,
    /// with their values, in key order. Returns fewer than `limit` only if there are no more.
    fn scan(
        &self,
        prefix: &StateKey,
        after: Option<&StateKey>,
        limit: usize,
    ) -> Result<Vec<(StateKey, Vec<u8>)>, ViewError>;

    /// Returns the frontier of a record log. The frontier's size is the number of entries.
    fn record_log(&self, key: &StateKey) -> Result<Option<Frontier>, ViewError>;

    /// Returns the encoded entry of a record log at the zero-based `index`.
    fn record_log_entry(&self, key: &StateKey, index: u64) -> Result<Option<Vec<u8>>, ViewError>;

    /// Returns the kind of entry that a key holds, or `None` if the key is absent.
    fn kind(&self, key: &StateKey) -> Result<Option<EntryKind>, ViewError> {
        if self.get(key)?.is_some() {
            return Ok(Some(EntryKind::Plain));
        }
        Ok(self.record_log(key)?.map(|_| EntryKind::RecordLog))
    }
}

/// A view that checks reads from a store against the state tree. An absent key costs no store read,
/// and a value or frontier that the tree does not commit to is never used.
///
/// Two things are not checked: single record log entries, which would need the log's inner nodes,
/// and the completeness of a scan. If the store returns wrong data in these cases, this node
/// computes a different root from the other nodes.
pub struct CheckedView<'a> {
    /// The state tree.
    pub trie: &'a Trie,
    /// The stored state, at the height of the tree.
    pub view: &'a dyn StateView,
}

impl CheckedView<'_> {
    fn tree_entry(&self, key: &StateKey, kind: EntryKind) -> Option<Entry> {
        self.trie.get(key).filter(|entry| entry.kind == kind)
    }

    /// Returns `stored` if it matches `expected`, the key's entry in the state tree. Returns
    /// `ViewError::Corrupt` otherwise.
    fn verify_stored<T>(
        key: &StateKey,
        expected: Entry,
        stored: Option<T>,
        to_entry: impl Fn(&T) -> Entry,
    ) -> Result<Option<T>, ViewError> {
        match stored {
            Some(stored) if to_entry(&stored) == expected => Ok(Some(stored)),
            _ => Err(ViewError::Corrupt(key.clone())),
        }
    }
}

impl StateView for CheckedView<'_> {
    fn get(&self, key: &StateKey) -> Result<Option<Vec<u8>>, ViewError> {
        let Some(expected) = self.tree_entry(key, EntryKind::Plain) else {
            return Ok(None);
        };
        Self::verify_stored(key, expected, self.view.get(key)?, |value| Entry::plain(value))
    }

    fn scan(
        &self,
        prefix: &StateKey,
        after: Option<&StateKey>,
        limit: usize,
    ) -> Result<Vec<(StateKey, Vec<u8>)>, ViewError> {
        let tree_has_no_match = match after {
            None => self.trie.iter_prefix(prefix).next().is_none(),
            Some(after) => self.trie.iter_after(prefix, after).next().is_none(),
        };
        if tree_has_no_match {
            return Ok(Vec::new());
        }
        let items = self.view.scan(prefix, after, limit)?;
        for (key, value) in &items {
            if self.trie.get(key) != Some(Entry::plain(value)) {
                return Err(ViewError::Corrupt(key.clone()));
            }
        }
        Ok(items)
    }

    fn record_log(&self, key: &StateKey) -> Result<Option<Frontier>, ViewError> {
        let Some(expected) = self.tree_entry(key, EntryKind::RecordLog) else {
            return Ok(None);
        };
        Self::verify_stored(key, expected, self.view.record_log(key)?, Entry::record_log)
    }

    fn record_log_entry(&self, key: &StateKey, index: u64) -> Result<Option<Vec<u8>>, ViewError> {
        match self.tree_entry(key, EntryKind::RecordLog) {
            Some(_) => self.view.record_log_entry(key, index),
            None => Ok(None),
        }
    }

    fn kind(&self, key: &StateKey) -> Result<Option<EntryKind>, ViewError> {
        Ok(self.trie.get(key).map(|entry| entry.kind))
    }
}
