//! One section of the store in memory, and the rule that decides between two writes of a key.

use std::{
    cmp::Ordering,
    collections::{BTreeMap, BTreeSet},
    ops::Bound,
    sync::Arc,
};

use precinto_protocol::{aeo::DAY_MS, hash::tagged};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::Value;

/// A deletion marker records that a key was deleted, so that an older write cannot bring the key
/// back. Markers do not expire while a section has at most this many markers. In practice, only
/// dismissed notices exceed that number.
const PERMANENT_MARKERS: usize = 10_000;

/// Lifetime of the deletion markers in a section that has more than [`PERMANENT_MARKERS`]. A
/// sibling or a backup that is older than this can bring a deleted key back.
const MARKER_LIFETIME_MS: u64 = 90 * DAY_MS;

/// The keys and values of a section.
pub(crate) type Values = BTreeMap<String, Value>;

/// The newest write of one key, as files and updates contain it.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Entry {
    /// A hash of the key. A key can be personal data, so a deletion marker must not contain it.
    pub(super) id: String,
    /// Time of the write by its node's clock, but always later than the write that it replaced.
    pub(super) time_ms: u64,
    /// The key and its value; `None` in a deletion marker.
    pub(super) content: Option<(String, Value)>,
}

impl Entry {
    pub(super) fn new(key: &str, value: Option<&Value>, time_ms: u64) -> Entry {
        Entry { id: id_of(key), time_ms, content: value.map(|it| (key.to_owned(), it.clone())) }
    }

    /// Returns the time and the key, by which entries are numbered in the order of their writes.
    pub(super) fn order(&self) -> (u64, Option<&String>) {
        (self.time_ms, self.content.as_ref().map(|(key, _)| key))
    }

    /// Whether the id is the hash of the key, and the time is far enough from overflow that a later
    /// write can have a greater time.
    pub(super) fn is_valid(&self) -> bool {
        self.time_ms < u64::MAX / 2
            && self.content.as_ref().is_none_or(|(key, _)| id_of(key) == self.id)
    }
}

fn id_of(key: &str) -> String {
    hex::encode(&tagged("precinto/member-key", &[key.as_bytes()]).0[..16])
}

/// An entry without its value.
#[derive(Clone)]
struct Version {
    /// `None` in a deletion marker.
    key: Option<String>,
    time_ms: u64,
    /// The position of the entry among all that this process has loaded, written or received.
    sequence: u64,
}

/// The keys that a change writes even if their values stay the same. A sibling may have changed
/// such a key in the meantime, and a person's later decision must replace that change.
pub struct Rewrites<'a> {
    section: &'a Section,
    now_ms: u64,
    times_ms: BTreeMap<String, u64>,
}

impl Rewrites<'_> {
    /// Writes the value that the change leaves under `key`, or else deletes the key.
    pub fn insert(&mut self, key: String) {
        self.insert_after(key, 0);
    }

    /// Like [`Rewrites::insert`], but dates the write after `time_ms`. Returns the write's time.
    pub(crate) fn insert_after(&mut self, key: String, time_ms: u64) -> u64 {
        let time_ms = self.time_of(&key).max(time_ms + 1);
        self.times_ms.insert(key, time_ms);
        time_ms
    }

    /// Returns the time of the last write of a key, including a write by this change.
    pub(crate) fn written_ms(&self, key: &str) -> u64 {
        self.times_ms.get(key).copied().unwrap_or_else(|| self.section.written_ms(key))
    }

    fn time_of(&self, key: &str) -> u64 {
        let after_stored = || self.now_ms.max(self.section.written_ms(key) + 1);
        self.times_ms.get(key).copied().unwrap_or_else(after_stored)
    }

    /// Returns the entries that turn the section's values into `changed`, sorted by key.
    pub(super) fn into_entries(self, changed: &Values) -> Vec<Entry> {
        let stored = &self.section.values;
        let all_keys = stored.keys().chain(changed.keys());
        let different = all_keys.filter(|key| stored.get(*key) != changed.get(*key));
        let keys = BTreeSet::from_iter(different.chain(self.times_ms.keys()));
        keys.into_iter().map(|key| Entry::new(key, changed.get(key), self.time_of(key))).collect()
    }
}

#[derive(Clone, Default)]
pub(super) struct Section {
    pub(super) values: Arc<Values>,
    /// The version of each entry, by id.
    versions: BTreeMap<String, Version>,
    newest_sequence: u64,
    /// Size of the section's file before encryption.
    pub(super) bytes: usize,
}

impl Section {
    /// Begins a change at the time `now_ms`.
    pub(super) fn begin_change(&self, now_ms: u64) -> Rewrites<'_> {
        Rewrites { section: self, now_ms, times_ms: BTreeMap::new() }
    }

    /// Whether `entry` replaces this section's version of its key. The later write wins. At equal
    /// times, a deletion wins, or else the value with the smaller JSON text.
    pub(super) fn is_superseded_by(&self, entry: &Entry) -> bool {
        let Some(stored) = self.versions.get(&entry.id) else { return true };
        let compare_values = || {
            let stored_text = stored.key.as_ref().map(|key| self.values[key].to_string());
            stored_text.cmp(&entry.content.as_ref().map(|(_, value)| value.to_string()))
        };
        entry.time_ms.cmp(&stored.time_ms).then_with(compare_values) == Ordering::Greater
    }

    /// Returns the time of a key's last write, or 0 if the key has none.
    pub(super) fn written_ms(&self, key: &str) -> u64 {
        self.versions.get(&id_of(key)).map_or(0, |it| it.time_ms)
    }

    /// Returns the key that an entry writes or deletes, if it is known.
    pub(super) fn key_of<'a>(&'a self, entry: &'a Entry) -> Option<&'a String> {
        let written_key = entry.content.as_ref().map(|(key, _)| key);
        written_key.or_else(|| self.versions.get(&entry.id)?.key.as_ref())
    }

    pub(super) fn insert(&mut self, Entry { id, time_ms, content }: Entry, sequence: u64) {
        let values = Arc::make_mut(&mut self.values);
        let key = content.as_ref().map(|(key, _)| key.clone());
        let replaced = self.versions.insert(id, Version { key, time_ms, sequence });
        if let Some(key) = replaced.and_then(|it| it.key) {
            values.remove(&key);
        }
        values.extend(content);
        self.newest_sequence = sequence;
    }

    pub(super) fn remove_expired_markers(&mut self, now_ms: u64) {
        if self.versions.len() - self.values.len() > PERMANENT_MARKERS {
            self.versions.retain(|_, version| {
                version.key.is_some() || version.time_ms + MARKER_LIFETIME_MS > now_ms
            });
        }
    }

    /// Returns the sequence number and the id of each entry that was inserted after `sequence`.
    pub(super) fn ids_after(&self, sequence: u64) -> impl Iterator<Item = (u64, &String)> {
        let versions = (self.newest_sequence > sequence).then_some(&self.versions);
        let ids = versions.into_iter().flatten().map(|(id, version)| (version.sequence, id));
        ids.filter(move |(inserted_at, _)| *inserted_at > sequence)
    }

    /// Returns the entry for an id from [`Section::ids_after`].
    pub(super) fn entry(&self, id: &str) -> Entry {
        let Version { key, time_ms, .. } = &self.versions[id];
        let content = key.as_ref().map(|key| (key.clone(), self.values[key].clone()));
        Entry { id: id.to_owned(), time_ms: *time_ms, content }
    }
}

/// Returns the value of a key as a `T`. A value of another type is logged, and counts as absent.
pub(crate) fn decode<T: DeserializeOwned>(values: &Values, key: &str) -> Option<T> {
    let decoded = T::deserialize(values.get(key)?);
    if decoded.is_err() {
        // The key and serde's message can contain secrets, so the log gets only the entry's id.
        tracing::error!(id = id_of(key), "failed to decode an entry of the member store");
    }
    decoded.ok()
}

/// Returns the keys that begin with `prefix`, without that prefix, and their values.
pub(crate) fn with_prefix<T: DeserializeOwned>(
    values: &Values,
    prefix: &str,
) -> BTreeMap<String, T> {
    let candidates = values.range::<str, _>((Bound::Included(prefix), Bound::Unbounded));
    let matching = candidates.map_while(|(key, _)| Some((key, key.strip_prefix(prefix)?)));
    matching.filter_map(|(key, rest)| Some((rest.to_owned(), decode(values, key)?))).collect()
}

/// Removes the keys of `before` from `values`, and then inserts the entries of `after`. All other
/// keys stay unchanged.
pub(crate) fn apply_difference(values: &mut Values, before: &Values, after: Values) {
    for key in before.keys() {
        values.remove(key);
    }
    values.extend(after);
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn entry(key: &str, value: Option<u8>, time_ms: u64) -> Entry {
        Entry::new(key, value.map(Value::from).as_ref(), time_ms)
    }

    /// Returns a section with these entries, numbered from 1.
    fn section(entries: impl IntoIterator<Item = Entry>) -> Section {
        let mut section = Section::default();
        entries.into_iter().zip(1..).for_each(|(entry, sequence)| section.insert(entry, sequence));
        section
    }

    #[test]
    fn an_entry_needs_the_id_of_its_key_and_a_time_that_can_be_exceeded() {
        assert_eq!(entry("a", None, 0).id, "c264415b458a2b580562fe6e52e3f210");
        let limit_ms = i64::MAX as u64;
        let is_valid = |time_ms| entry("a", Some(1), time_ms).is_valid();
        assert_eq!([limit_ms - 1, limit_ms, u64::MAX].map(is_valid), [true, false, false]);
        assert!(!Entry { id: id_of("b"), ..entry("a", Some(1), 0) }.is_valid());
    }

    #[test]
    fn the_later_write_wins_and_then_a_deletion_or_the_smaller_value() {
        let weakest_first = [(None, 4), (Some(2), 5), (Some(1), 5), (None, 5), (Some(9), 6)];
        for (stored_rank, (value, time_ms)) in weakest_first.into_iter().enumerate() {
            let section = section([entry("a", value, time_ms)]);
            for (rank, (value, time_ms)) in weakest_first.into_iter().enumerate() {
                assert_eq!(
                    section.is_superseded_by(&entry("a", value, time_ms)),
                    rank > stored_rank
                );
            }
            assert!(section.is_superseded_by(&entry("b", None, 0)));
        }
    }

    #[test]
    fn a_change_writes_only_differences_and_dates_them_after_the_stored_versions() {
        let section = section([
            entry("deleted", Some(1), 5),
            entry("same", Some(1), 5),
            entry("ahead", Some(1), 70),
        ]);
        let changed = Values::from(
            [("same", 1), ("ahead", 2), ("new", 3)].map(|(key, value)| (key.into(), json!(value))),
        );
        assert_eq!(
            json!(section.begin_change(50).into_entries(&changed)),
            json!([
                entry("ahead", Some(2), 71),
                entry("deleted", None, 50),
                entry("new", Some(3), 50)
            ])
        );
    }

    #[test]
    fn a_rewrite_repeats_a_value_or_deletes_an_unknown_key() {
        let section = section([entry("same", Some(1), 5), entry("ahead", Some(1), 70)]);
        let mut rewrites = section.begin_change(50);
        rewrites.insert("ahead".into());
        rewrites.insert("unknown".into());
        assert_eq!(rewrites.written_ms("same"), 5);
        assert_eq!(rewrites.insert_after("same".into(), 80), 81);
        assert_eq!(rewrites.written_ms("same"), 81);
        assert_eq!(
            json!(rewrites.into_entries(&section.values)),
            json!([
                entry("ahead", Some(1), 71),
                entry("same", Some(1), 81),
                entry("unknown", None, 50)
            ])
        );
    }

    #[test]
    fn only_the_newest_version_of_a_key_is_listed_after_a_sequence_number() {
        let section =
            section([entry("a", Some(1), 1), entry("b", Some(1), 1), entry("a", None, 2)]);
        let after = |sequence| {
            BTreeMap::from_iter(section.ids_after(sequence)).into_keys().collect::<Vec<_>>()
        };
        assert_eq!([0, 2, 3].map(after), [vec![2, 3], vec![3], vec![]]);
        assert_eq!(json!(*section.values), json!({ "b": 1 }));
    }

    #[test]
    fn markers_expire_after_ninety_days_but_only_beyond_ten_thousand() {
        let marker = |id: u64, time_ms| Entry { id: id.to_string(), time_ms, content: None };
        let values = [entry("a", Some(1), 0), entry("b", Some(1), 0)];
        let mut section = section((0..10_000).map(|id| marker(id, 5)).chain(values));
        let now_ms = 90 * 86_400_000 + 5;
        section.remove_expired_markers(now_ms);
        assert_eq!(section.versions.len(), 10_002);
        section.insert(marker(10_000, 6), 10_003);
        section.remove_expired_markers(now_ms);
        let mut times_ms = Vec::from_iter(section.versions.values().map(|it| it.time_ms));
        times_ms.sort_unstable();
        assert_eq!(times_ms, [0, 0, 6]);
    }

    #[test]
    fn a_prefix_selects_the_values_of_the_expected_type() {
        let values =
            serde_json::from_value(json!({ "a": 1, "a/1": 2, "a/2": "x", "a/3": 4, "b/1": 5 }));
        assert_eq!(json!(with_prefix::<u8>(&values.unwrap(), "a/")), json!({ "1": 2, "3": 4 }));
    }
}
