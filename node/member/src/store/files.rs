//! The member store on disk. Each section is one file, which a write replaces atomically.

use std::{
    collections::BTreeMap,
    fmt, fs,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    sync::Arc,
};

use parking_lot::{Mutex, MutexGuard, RwLock};
use precinto_ports::{NodeError, codes};
use precinto_protocol::aeo::DAY_MS;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use zeroize::Zeroizing;

use super::section::{Entry, Rewrites, Section, Values};
use crate::{FileKey, clock::now_ms, json_file, webhooks::RestoredWebhooks};

/// The store's directory, inside a channel's directory `saved`.
const DIRECTORY: &str = "member";

/// Version of the files' format.
const VERSION: u32 = 1;

/// Maximum size of one section. The limits on accounts, watch lists and the like stay below it.
const MAX_SECTION_BYTES: usize = 64 << 20;

/// Maximum size of all sections, which the node holds in memory.
const MAX_STORE_BYTES: usize = 512 << 20;

/// Target size of a [`Page`]. The entry that reaches or exceeds this size is the page's last.
const PAGE_BYTES: usize = 256 << 10;

/// Maximum number of entries in a page.
const MAX_PAGE_ENTRIES: usize = 2_000;

/// Maximum length of a section's name, which is also the name of its file.
const MAX_NAME_BYTES: usize = 160;

/// A file of the member store cannot be read or written.
#[derive(Debug, thiserror::Error)]
#[error("{}: {problem}", .path.display())]
pub struct StoreError {
    path: PathBuf,
    problem: String,
}

impl StoreError {
    pub(crate) fn new(path: &Path, problem: impl fmt::Display) -> StoreError {
        StoreError { path: path.into(), problem: problem.to_string() }
    }
}

impl From<StoreError> for NodeError {
    fn from(error: StoreError) -> NodeError {
        tracing::error!(%error, "failed to write to the member store");
        NodeError::new(codes::INTERNAL, format!("failed to store the change: {}", error.problem))
    }
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct SectionFile {
    version: u32,
    entries: Vec<Entry>,
}

/// The entries whose sequence numbers are above `after`, up to and including `until`.
#[derive(Serialize, Deserialize)]
pub(super) struct Page {
    pub(super) after: u64,
    pub(super) until: u64,
    /// Whether the store has no entry above `until`.
    pub(super) is_last: bool,
    /// The entries, by the name of their section.
    pub(super) sections: BTreeMap<String, Vec<Entry>>,
}

/// One node's copy of its member's decisions in a channel. Clones share the same state.
#[derive(Clone)]
pub struct MemberStore(Arc<Shared>);

struct Shared {
    directory: PathBuf,
    key: Option<FileKey>,
    sections: RwLock<BTreeMap<String, Arc<Section>>>,
    /// A writer holds this lock from reading a section until it has replaced the section. Readers
    /// do not take this lock, so they never wait for the disk.
    write_lock: Mutex<()>,
    /// The sequence number of the newest entry. It changes only while `sections` is locked.
    sequence: watch::Sender<u64>,
    restored_webhooks: RestoredWebhooks,
    /// Returns the Unix time in milliseconds, by which writes are dated.
    clock: fn() -> u64,
}

impl MemberStore {
    /// Opens the store in the directory `saved_dir`. With a `key`, the store encrypts its files.
    ///
    /// # Errors
    /// If a file is damaged, or other users can read it.
    pub fn open(saved_dir: &Path, key: Option<FileKey>) -> Result<MemberStore, StoreError> {
        MemberStore::open_with_clock(saved_dir, key, now_ms)
    }

    pub(super) fn open_with_clock(
        saved_dir: &Path,
        key: Option<FileKey>,
        clock: fn() -> u64,
    ) -> Result<MemberStore, StoreError> {
        let mut sections = BTreeMap::new();
        let mut sequence = 0;
        for (name, path) in json_files(&saved_dir.join(DIRECTORY))? {
            let damaged = |problem: &dyn fmt::Display| {
                let advice = "Restore the file from a backup, or remove it if another node of this member has the store";
                StoreError::new(&path, format!("{problem}. {advice}"))
            };
            let text = read_secret(&path, key.as_ref())?;
            let mut file: SectionFile = serde_json::from_str(&text).map_err(|it| damaged(&it))?;
            if file.version != VERSION {
                return Err(StoreError::new(&path, "a later release wrote this file"));
            }
            if !is_valid(&name, &file.entries) {
                return Err(damaged(&"the file's name or one of its entries is invalid"));
            }
            let mut section = Section::default();
            section.bytes = text.len();
            // Siblings get the entries in this order, on which `accounts::access` relies.
            file.entries.sort_by(|one, other| one.order().cmp(&other.order()));
            for entry in file.entries {
                sequence += 1;
                section.insert(entry, sequence);
            }
            sections.insert(name, Arc::new(section));
        }
        Ok(MemberStore(Arc::new(Shared {
            directory: saved_dir.join(DIRECTORY),
            key,
            sections: RwLock::new(sections),
            write_lock: Mutex::default(),
            sequence: watch::Sender::new(sequence),
            restored_webhooks: RestoredWebhooks::open(saved_dir)?,
            clock,
        })))
    }

    /// Returns the files of the store in `saved_dir`.
    ///
    /// # Errors
    /// If the store's directory exists, but cannot be read.
    pub fn files(saved_dir: &Path) -> Result<Vec<PathBuf>, StoreError> {
        Ok(json_files(&saved_dir.join(DIRECTORY))?.into_values().collect())
    }

    /// Returns a receiver of the newest sequence number, which grows with every change.
    pub fn subscribe(&self) -> watch::Receiver<u64> {
        self.0.sequence.subscribe()
    }

    pub(super) fn sequence(&self) -> u64 {
        *self.0.sequence.borrow()
    }

    /// Returns the webhooks that this copy of the store has only from a backup.
    pub fn restored_webhooks(&self) -> &RestoredWebhooks {
        &self.0.restored_webhooks
    }

    pub(super) fn file_key(&self) -> Option<&FileKey> {
        self.0.key.as_ref()
    }

    pub(crate) fn section_names(&self) -> Vec<String> {
        self.0.sections.read().keys().cloned().collect()
    }

    pub(super) fn section(&self, name: &str) -> Arc<Section> {
        self.0.sections.read().get(name).cloned().unwrap_or_default()
    }

    /// Returns the values of a section.
    pub fn read(&self, name: &str) -> Arc<Values> {
        self.section(name).values.clone()
    }

    /// Returns the values of a section, and a function that gives the time of the last write of a
    /// key, by the writer's clock.
    pub(crate) fn read_with_times(
        &self,
        name: &str,
    ) -> (Arc<Values>, impl Fn(&str) -> u64 + use<>) {
        let section = self.section(name);
        (section.values.clone(), move |key: &str| section.written_ms(key))
    }

    /// Applies `change` to the values of a section, and returns its result once they are on disk.
    /// `change` must not write to the store itself.
    pub fn change<T, E: From<StoreError>>(
        &self,
        name: &str,
        change: impl FnOnce(&mut Values) -> Result<T, E>,
    ) -> Result<T, E> {
        self.change_and_rewrite(name, |values, _| change(values))
    }

    /// Like [`MemberStore::change`], for a decision that must be stored even if it repeats this
    /// node's values.
    pub fn change_and_rewrite<T, E: From<StoreError>>(
        &self,
        name: &str,
        change: impl FnOnce(&mut Values, &mut Rewrites<'_>) -> Result<T, E>,
    ) -> Result<T, E> {
        let guard = self.0.write_lock.lock();
        let section = self.section(name);
        let mut values = Values::clone(&section.values);
        let mut rewrites = section.begin_change((self.0.clock)());
        let result = change(&mut values, &mut rewrites)?;
        self.write(&guard, name, rewrites.into_entries(&values))?;
        Ok(result)
    }

    /// Deletes keys, even if this node has not received them yet. The deletions are dated a day
    /// ahead, so that they also win against a write by a sibling with a fast clock. Use this method
    /// only for keys that are never written a second time.
    pub(crate) fn delete_permanently(&self, name: &str, keys: &[&str]) -> Result<(), StoreError> {
        let time_ms = now_ms() + DAY_MS;
        self.merge(name, keys.iter().map(|key| Entry::new(key, None, time_ms)).collect())
    }

    /// Removes a section with its file, and leaves no deletion markers. Each sibling must remove
    /// its own copy.
    pub(crate) fn remove_section(&self, name: &str) -> Result<(), StoreError> {
        let _guard = self.0.write_lock.lock();
        let path = self.0.directory.join(format!("{name}.json"));
        if self.0.sections.read().contains_key(name) {
            fs::remove_file(&path).map_err(|error| StoreError::new(&path, error))?;
            self.0.sections.write().remove(name);
        }
        Ok(())
    }

    /// Stores the entries that supersede this node's versions, and ignores the others.
    pub(super) fn merge(&self, name: &str, mut entries: Vec<Entry>) -> Result<(), StoreError> {
        let guard = self.0.write_lock.lock();
        let section = self.section(name);
        entries.retain(|entry| section.is_superseded_by(entry));
        self.write(&guard, name, entries)
    }

    fn write(
        &self,
        _write_guard: &MutexGuard<'_, ()>,
        name: &str,
        entries: Vec<Entry>,
    ) -> Result<(), StoreError> {
        if entries.is_empty() {
            return Ok(());
        }
        if !is_valid(name, &entries) {
            return Err(StoreError::new(
                &self.0.directory,
                "a section's name or an entry is invalid",
            ));
        }
        let mut section = Section::clone(&self.section(name));
        let mut sequence = self.sequence();
        for entry in entries {
            sequence += 1;
            section.insert(entry, sequence);
        }
        section.remove_expired_markers(now_ms());
        let entries = section.ids_after(0).map(|(_, id)| section.entry(id)).collect();
        let text = serde_json::to_string(&SectionFile { version: VERSION, entries });
        let text = Zeroizing::new(text.expect("entries serialize to JSON"));
        let path = self.0.directory.join(format!("{name}.json"));
        if text.len() > section.bytes && !self.has_capacity(name, text.len()) {
            return Err(StoreError::new(
                &path,
                "the member store is full; shorten the watch lists",
            ));
        }
        section.bytes = text.len();
        let encrypted = self.file_key().map(|key| key.encrypt(&text));
        json_file::create_private_directory(&self.0.directory)
            .and_then(|()| json_file::replace(&path, encrypted.as_ref().unwrap_or(&text)))
            .map_err(|error| StoreError::new(&path, error))?;
        let mut sections = self.0.sections.write();
        sections.insert(name.to_owned(), Arc::new(section));
        self.0.sequence.send_replace(sequence);
        Ok(())
    }

    /// Whether a section may grow to `bytes`. The section of the accounts is exempt from
    /// [`MAX_STORE_BYTES`], because a revocation must remain possible when the store is full.
    fn has_capacity(&self, name: &str, bytes: usize) -> bool {
        let sections = self.0.sections.read();
        let other_sections = sections.iter().filter(|(other_name, _)| *other_name != name);
        let other_bytes: usize = other_sections.map(|(_, section)| section.bytes).sum();
        bytes <= MAX_SECTION_BYTES
            && (other_bytes + bytes <= MAX_STORE_BYTES || name == crate::accounts::SECTION)
    }

    /// Returns the oldest entries whose sequence numbers are above `after`.
    pub(super) fn page(&self, after: u64) -> Page {
        let locked = self.0.sections.read();
        let sections = locked.clone();
        let newest = self.sequence();
        drop(locked);
        let mut ids = Vec::new();
        for (name, section) in &sections {
            ids.extend(section.ids_after(after).map(|(sequence, id)| (sequence, name, id)));
        }
        ids.sort_unstable_by_key(|(sequence, ..)| *sequence);
        let mut page = Page { after, until: newest, is_last: true, sections: BTreeMap::new() };
        let mut bytes = 0;
        for (count, (sequence, name, id)) in ids.into_iter().enumerate() {
            if count == MAX_PAGE_ENTRIES || bytes >= PAGE_BYTES {
                return Page { until: sequence - 1, is_last: false, ..page };
            }
            let entry = sections[name].entry(id);
            bytes += serde_json::to_vec(&entry).expect("an entry serializes to JSON").len();
            page.sections.entry(name.clone()).or_default().push(entry);
        }
        page
    }
}

fn is_valid(section_name: &str, entries: &[Entry]) -> bool {
    (1..=MAX_NAME_BYTES).contains(&section_name.len())
        && section_name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'))
        && entries.iter().all(Entry::is_valid)
}

/// Returns the JSON files in a directory, by their names without the extension.
pub(super) fn json_files(directory: &Path) -> Result<BTreeMap<String, PathBuf>, StoreError> {
    let to_error = |error| StoreError::new(directory, error);
    let mut files = BTreeMap::new();
    if directory.try_exists().map_err(to_error)? {
        for file in directory.read_dir().map_err(to_error)? {
            let file = file.map_err(to_error)?;
            if let Some(name) = file.file_name().to_string_lossy().strip_suffix(".json") {
                files.insert(name.to_owned(), file.path());
            }
        }
    }
    Ok(files)
}

/// Returns the plaintext of a secret file, unless its permissions expose it.
pub(super) fn read_secret(
    path: &Path,
    key: Option<&FileKey>,
) -> Result<Zeroizing<String>, StoreError> {
    let to_error = |error| StoreError::new(path, error);
    let stored = Zeroizing::new(fs::read_to_string(path).map_err(to_error)?);
    if FileKey::is_exposed(fs::metadata(path).map_err(to_error)?.permissions().mode(), &stored) {
        let problem =
            "the file contains secrets and is readable by other users: run `chmod 600` on it";
        return Err(StoreError::new(path, problem));
    }
    FileKey::decrypt_if_encrypted(key, &stored).map_err(|problem| StoreError::new(path, problem))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};
    use tempfile::TempDir;

    use super::*;

    fn open() -> (TempDir, MemberStore) {
        let directory = tempfile::tempdir().unwrap();
        let store = MemberStore::open(directory.path(), None).unwrap();
        (directory, store)
    }

    fn set(store: &MemberStore, section: &str, key: &str, value: Value) -> Result<(), StoreError> {
        store.change(section, |values| {
            values.insert(key.into(), value);
            Ok(())
        })
    }

    /// Adds a section that counts as `bytes` long, without using that much memory.
    fn occupy(store: &MemberStore, name: &str, bytes: usize) {
        let mut section = Section::default();
        section.bytes = bytes;
        store.0.sections.write().insert(name.into(), Arc::new(section));
    }

    #[test]
    fn each_changed_key_advances_the_sequence_and_survives_a_restart() {
        let (directory, store) = open();
        let changes = store.subscribe();
        for (section, key, expected) in [("b", "x", 1), ("b", "x", 1), ("b", "y", 2), ("a", "x", 3)]
        {
            set(&store, section, key, json!(7)).unwrap();
            assert_eq!(*changes.borrow(), expected);
        }
        fs::write(directory.path().join("member/a.new"), "left by a crash").unwrap();
        let reopened = MemberStore::open(directory.path(), None).unwrap();
        assert_eq!(
            (reopened.sequence(), reopened.section_names()),
            (3, vec!["a".into(), "b".into()])
        );
        assert_eq!(json!(*reopened.read("b")), json!({ "x": 7, "y": 7 }));
        let files = ["member/a.json", "member/b.json"].map(|name| directory.path().join(name));
        assert_eq!(MemberStore::files(directory.path()).unwrap(), files);
    }

    #[test]
    fn a_write_that_fails_changes_nothing() {
        let (directory, store) = open();
        fs::write(directory.path().join("member"), "not a directory").unwrap();
        let error = NodeError::from(set(&store, "a", "x", json!(1)).unwrap_err());
        assert_eq!(error.code, "internal");
        assert!(!error.message.contains("member"), "a client does not see the path");
        assert_eq!((store.sequence(), store.read("a").len()), (0, 0));
    }

    #[test]
    fn a_section_name_must_be_a_plain_file_name() {
        let (_directory, store) = open();
        for name in ["", "A", "a.b", "a/b", &"a".repeat(161)] {
            let error = set(&store, name, "x", json!(1)).unwrap_err();
            assert_eq!(error.problem, "a section's name or an entry is invalid", "{name}");
        }
        set(&store, &"a-09".repeat(40), "x", json!(1)).unwrap();
    }

    #[test]
    fn a_damaged_or_newer_file_is_refused() {
        let wrong_id = json!({ "id": "00", "time_ms": 1, "content": ["x", 1] });
        for (content, expected) in [
            (json!({ "version": 2, "entries": [] }), "a later release wrote this file"),
            (
                json!({ "version": 1, "entries": [wrong_id] }),
                "one of its entries is invalid. Restore",
            ),
            (json!({ "version": 1 }), "missing field `entries`"),
        ] {
            let directory = tempfile::tempdir().unwrap();
            fs::create_dir(directory.path().join("member")).unwrap();
            json_file::write(&directory.path().join("member/a.json"), &content).unwrap();
            let error = MemberStore::open(directory.path(), None).err().unwrap();
            assert!(error.problem.contains(expected), "{error}");
        }
    }

    #[test]
    fn a_permanent_deletion_wins_against_a_clock_that_is_less_than_a_day_fast() {
        let (_directory, store) = open();
        store.delete_permanently("a", &["fast", "faster"]).unwrap();
        let ahead =
            |key, hours: u64| Entry::new(key, Some(&json!(1)), now_ms() + hours * 3_600_000);
        store.merge("a", vec![ahead("fast", 23), ahead("faster", 25)]).unwrap();
        assert_eq!(json!(*store.read("a")), json!({ "faster": 1 }));
    }

    #[test]
    fn a_section_and_the_whole_store_have_limited_sizes() {
        let (_directory, store) = open();
        for name in ["a", "accounts"] {
            assert!(store.has_capacity(name, 64 << 20));
            assert!(!store.has_capacity(name, (64 << 20) + 1));
        }
        occupy(&store, "a", 50);
        occupy(&store, "b", (512 << 20) - 100);
        assert_eq!([100, 101].map(|bytes| store.has_capacity("a", bytes)), [true, false]);
    }

    #[test]
    fn a_full_store_refuses_growth_except_of_the_accounts() {
        let (_directory, store) = open();
        set(&store, "a", "x", json!("abc")).unwrap();
        occupy(&store, "b", 512 << 20);
        let error = set(&store, "a", "x", json!("abcd")).unwrap_err();
        assert_eq!(error.problem, "the member store is full; shorten the watch lists");
        set(&store, "a", "x", json!("xyz")).unwrap();
        set(&store, "a", "x", json!("x")).unwrap();
        set(&store, "accounts", "x", json!(1)).unwrap();
    }

    #[test]
    fn a_page_is_limited_by_its_entries_and_by_its_bytes() {
        for (count, value_bytes, first_page) in [(2_002, 1, 2_000), (5, 100_000, 3)] {
            let (_directory, store) = open();
            let value = json!("x".repeat(value_bytes));
            let entries = (0..count).map(|key: u64| Entry::new(&key.to_string(), Some(&value), 1));
            store.merge("a", entries.collect()).unwrap();
            let page = |after| {
                let page = store.page(after);
                (page.until, page.is_last, page.sections.values().flatten().count() as u64)
            };
            assert_eq!(page(0), (first_page, false, first_page));
            assert_eq!(page(first_page), (count, true, 2));
            assert_eq!(page(count), (count, true, 0));
        }
    }
}
