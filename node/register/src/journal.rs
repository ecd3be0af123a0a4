//! A change log that retains only the last change of each key. A consumer reads all changes after
//! its cursor.

use std::collections::BTreeMap;

use precinto_protocol::hash::sha256;

/// A digest of an item's content.
pub type Fingerprint = [u8; 16];

/// Hashes a value's `Debug` output, which must therefore include all of the value's content.
pub fn fingerprint(content: &impl std::fmt::Debug) -> Fingerprint {
    let digest = sha256(&[format!("{content:?}").as_bytes()]);
    std::array::from_fn(|index| digest.0[index])
}

/// Gives each change an increasing sequence number, and retains only the last change of each key. A
/// removal counts as a change.
pub struct Journal<K> {
    by_key: BTreeMap<K, LastChange>,
    by_sequence: BTreeMap<u64, K>,
}

/// The most recent change of one key.
#[derive(Clone, Copy, Debug)]
struct LastChange {
    sequence: u64,
    /// `None` if the key was removed.
    content: Option<Fingerprint>,
    /// Whether the key had no earlier change.
    is_first: bool,
}

impl<K> Default for Journal<K> {
    fn default() -> Self {
        Journal { by_key: BTreeMap::new(), by_sequence: BTreeMap::new() }
    }
}

impl<K: Ord + Clone> Journal<K> {
    /// Records a key's current content, or its removal if `content` is `None`. Does nothing if the
    /// content is unchanged.
    pub fn set(&mut self, key: K, content: Option<Fingerprint>) {
        let previous = self.by_key.get(&key).copied();
        let sequence = self.last_sequence() + 1;
        if previous.and_then(|change| change.content) == content {
            return;
        }
        if let Some(previous_change) = previous {
            self.by_sequence.remove(&previous_change.sequence);
        }
        self.by_key
            .insert(key.clone(), LastChange { sequence, content, is_first: previous.is_none() });
        self.by_sequence.insert(sequence, key);
    }

    /// Returns the fingerprint of a key's current content; `None` if the key is unknown or removed.
    pub fn content(&self, key: &K) -> Option<Fingerprint> {
        self.by_key.get(key)?.content
    }

    /// Whether a key has changed only once, so that no consumer can have an earlier content.
    pub fn is_new(&self, key: &K) -> bool {
        self.by_key.get(key).is_some_and(|change| change.is_first)
    }

    /// Returns the sequence number of the last change, or 0 if there is none.
    pub fn last_sequence(&self) -> u64 {
        self.by_sequence.last_key_value().map_or(0, |it| *it.0)
    }

    /// Returns the keys that changed after `sequence`, in order, each with the sequence number of
    /// its last change.
    pub fn changes_after(&self, sequence: u64) -> impl Iterator<Item = (u64, &K)> {
        self.by_sequence.range(sequence.saturating_add(1)..).map(|(sequence, key)| (*sequence, key))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_last_real_change_of_a_key_is_listed() {
        let mut journal = Journal::default();
        let changes = [('a', Some(1)), ('b', Some(1)), ('b', Some(1)), ('c', None), ('a', Some(2))];
        for (key, content) in changes.into_iter().chain([('a', None), ('a', None)]) {
            journal.set(key, content.map(|it| fingerprint(&it)));
        }
        assert_eq!(Vec::from_iter(journal.changes_after(0)), [(2, &'b'), (4, &'a')]);
        assert_eq!(journal.changes_after(journal.last_sequence()).count(), 0);
        assert_eq!(['a', 'b', 'c'].map(|it| journal.is_new(&it)), [false, true, false]);
    }
}
