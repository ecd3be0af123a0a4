//! The audit trail: a hash-chained log of record reads and account changes at this node.
//!
//! A handler passes an action ([`Act`]) to the [`Trail`] before it responds with records. If the
//! bounded queue is full or the files cannot be written, the read is refused, because every read
//! must be audited. The [`TrailWriter`] thread gives each action a sequence number, links it to the
//! previous one by hash, and appends it to a JSON Lines file. Files are synced shortly afterwards.
//! A power failure can lose the entries since the last sync. A process crash loses only the queued
//! entries, normally those of the last few milliseconds.
//!
//! A file is named after its first entry, and closed when it is full or its day has ended. The node
//! never removes a file: the node's operator manages retention. The end of the chain is also stored
//! beside the trail's directory, so the chain continues after files are moved away.

mod entry;
mod gap;
mod search;
mod writer;

use std::{
    io,
    path::{Path, PathBuf},
    sync::{Arc, atomic::AtomicBool, atomic::AtomicU64, atomic::Ordering, mpsc},
};

use parking_lot::Mutex;
use serde_json::Value;

pub use entry::{Act, BrokenTrail, Entry, Head, Kind, verify};
pub use gap::{Gap, Succession};
pub use search::Search;
pub use writer::TrailWriter;

/// Maximum number of actions that wait for the writer, a few hundred bytes each. The queue must
/// hold all actions that arrive while a slow disk syncs.
const QUEUE_CAPACITY: usize = 8_192;

/// Texts in request parameters are truncated to this many characters, so that every line stays
/// short enough to be read back.
const MAX_PARAMETER_CHARS: usize = 256;

/// Lists in request parameters are truncated to this many bytes of JSON. That is enough for the ids
/// of 100 records.
const MAX_LIST_BYTES: usize = 3_500;

/// After the node has had to start a new hash chain, it reports a problem for this many
/// milliseconds.
const RESTART_PROBLEM_MS: u64 = 86_400_000;

/// The trail cannot record an action, so the action must be refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the audit trail is temporarily not writable")]
pub struct Unavailable;

/// The trail cannot be opened.
#[derive(Debug, thiserror::Error)]
pub enum TrailError {
    /// The trail's directory or newest file cannot be used.
    #[error("failed to open the audit trail in {}: {error}", .directory.display())]
    Io {
        /// The directory.
        directory: PathBuf,
        /// The cause.
        error: io::Error,
    },
    /// The end of the newest file is not what the node wrote.
    #[error("{}: {reason}; check the file with `precinto audit verify`, then move the file away to \
         continue the audit trail in a new file", .file.display())]
    Broken {
        /// The file.
        file: PathBuf,
        /// The reason why the file's last line is invalid.
        reason: &'static str,
    },
}

/// The handle through which requests record their actions. Clones share one queue.
#[derive(Clone)]
pub struct Trail {
    queue: mpsc::SyncSender<Act>,
    shared: Arc<Shared>,
    gaps: Arc<[Gap]>,
}

struct Shared {
    directory: PathBuf,
    head: Mutex<Head>,
    /// Whether the last write failed.
    is_failing: AtomicBool,
    /// Time at which the node found its trail missing and began a new chain, Unix time in
    /// milliseconds; 0 if that never happened.
    chain_restarted_ms: AtomicU64,
}

impl Trail {
    /// Opens the trail in `directory`, which is created if necessary.
    ///
    /// The caller must run the writer on its own thread. The writer stops when all clones of the
    /// trail are dropped. `has_run_before` is false only at the node's first start. At any later
    /// start, a missing trail is reported as a problem.
    ///
    /// # Errors
    /// See [`TrailError`].
    pub fn open(
        directory: &Path,
        has_run_before: bool,
    ) -> Result<(Trail, TrailWriter), TrailError> {
        let (queue, inbox) = mpsc::sync_channel(QUEUE_CAPACITY);
        let shared = Arc::new(Shared {
            directory: directory.into(),
            head: Mutex::new(Head::EMPTY),
            is_failing: AtomicBool::new(false),
            chain_restarted_ms: AtomicU64::new(0),
        });
        let writer = TrailWriter::open(inbox, shared.clone(), has_run_before)?;
        let gaps = Gap::read_all(directory)
            .map_err(|error| TrailError::Io { directory: directory.into(), error })?;
        Ok((Trail { queue, shared, gaps: gaps.into() }, writer))
    }

    /// Returns the periods whose entries were lost in a restore.
    pub fn gaps(&self) -> &[Gap] {
        &self.gaps
    }

    /// Queues an action for the writer. Never blocks.
    ///
    /// # Errors
    /// If the queue is full or lines cannot be written. The caller must then refuse the action.
    pub fn record(&self, act: Act) -> Result<(), Unavailable> {
        if self.shared.is_failing.load(Ordering::Relaxed) {
            return Err(Unavailable);
        }
        // `asked` holds the request's parameters.
        let act = Act { asked: truncated(act.asked), ..act };
        self.queue.try_send(act).map_err(|_| Unavailable)
    }

    /// Whether the last write to the trail failed.
    pub fn is_failing(&self) -> bool {
        self.shared.is_failing.load(Ordering::Relaxed)
    }

    /// Whether the node recently lost its trail, and began a new chain.
    pub fn has_recently_restarted_chain(&self) -> bool {
        crate::clock::now_ms()
            .saturating_sub(self.shared.chain_restarted_ms.load(Ordering::Relaxed))
            < RESTART_PROBLEM_MS
    }

    /// Returns the sequence number of the oldest line still in the directory. If there are no
    /// lines, returns the next sequence number.
    pub fn first_seq(&self) -> u64 {
        let has_lines = |first_seq: &u64| {
            self.directory()
                .join(file_name(*first_seq))
                .metadata()
                .is_ok_and(|metadata| metadata.len() > 0)
        };
        list_file_seqs(self.directory())
            .unwrap_or_default()
            .into_iter()
            .find(has_lines)
            .unwrap_or(self.head().seq + 1)
    }

    /// Returns the sequence number and hash of the last line written.
    pub fn head(&self) -> Head {
        *self.shared.head.lock()
    }

    /// The directory of the trail's files.
    pub fn directory(&self) -> &Path {
        &self.shared.directory
    }
}

fn truncated(params: Value) -> Value {
    match params {
        Value::String(text) if text.len() > MAX_PARAMETER_CHARS => {
            Value::String(text.chars().take(MAX_PARAMETER_CHARS).collect())
        }
        Value::Array(items) => {
            let mut bytes = 0;
            let fits = |item: &Value| {
                bytes += item.to_string().len() + 1;
                bytes <= MAX_LIST_BYTES
            };
            items.into_iter().map(truncated).take_while(fits).collect()
        }
        Value::Object(fields) => Value::Object(
            fields.into_iter().map(|(name, value)| (name, truncated(value))).collect(),
        ),
        other => other,
    }
}

/// Returns the name of the file that begins with line `seq`. The padding makes names sort in
/// numeric order.
fn file_name(seq: u64) -> String {
    format!("trail-{seq:020}.jsonl")
}

/// Returns the number of the first line of each trail file, in ascending order.
fn list_file_seqs(directory: &Path) -> io::Result<Vec<u64>> {
    let mut first_seqs = Vec::new();
    if !directory.try_exists()? {
        return Ok(first_seqs);
    }
    for entry in std::fs::read_dir(directory)? {
        let name = entry?.file_name();
        let number = name.to_str().and_then(|name| {
            name.strip_prefix("trail-")?.strip_suffix(".jsonl")?.parse::<u64>().ok()
        });
        first_seqs.extend(number.filter(|first_seq| name.to_str() == Some(&file_name(*first_seq))));
    }
    first_seqs.sort_unstable();
    Ok(first_seqs)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use serde_json::json;

    use super::{entry::tests::act, *};
    use crate::clock::now_ms;

    #[test]
    fn long_texts_are_truncated_before_they_are_written() {
        let root = tempfile::tempdir().unwrap();
        let (trail, writer) = Trail::open(&root.path().join("audit"), false).unwrap();
        let params = |chars| json!({ "ascii": "a".repeat(chars), "list": ["ñ".repeat(chars), 7] });
        trail.record(Act { asked: params(257), ..act("ana", 1) }).unwrap();
        drop(trail);
        writer.run();
        let line = fs::read(root.path().join("audit/trail-00000000000000000001.jsonl")).unwrap();
        assert_eq!(serde_json::from_slice::<Entry>(&line).unwrap().act.asked, params(256));
    }

    #[test]
    fn a_list_keeps_the_ids_of_a_hundred_records() {
        let ids = |count| json!(vec!["a".repeat(32); count]);
        assert_eq!(truncated(ids(100)), ids(100));
        assert_eq!(truncated(ids(150)), ids(100));
    }

    #[test]
    fn the_first_sequence_number_ignores_empty_and_foreign_files() {
        let root = tempfile::tempdir().unwrap();
        let directory = root.path().join("audit");
        let (trail, _writer) = Trail::open(&directory, false).unwrap();
        trail.shared.head.lock().seq = 20;
        for name in ["trail-2.jsonl", "notes.txt"] {
            fs::write(directory.join(name), "line\n").unwrap();
        }
        assert_eq!(trail.first_seq(), 21);
        for seq in [10, 9] {
            fs::write(directory.join(file_name(seq)), "line\n").unwrap();
        }
        assert_eq!(list_file_seqs(&directory).unwrap(), [1, 9, 10]);
        assert_eq!(trail.first_seq(), 9);
        fs::remove_dir_all(&directory).unwrap();
        assert!(list_file_seqs(&directory).unwrap().is_empty());
    }

    #[test]
    fn a_restarted_chain_is_a_problem_for_one_day() {
        let root = tempfile::tempdir().unwrap();
        let (trail, _writer) = Trail::open(&root.path().join("audit"), false).unwrap();
        for (minutes, expected) in [(23 * 60 + 55, true), (24 * 60, false)] {
            trail.shared.chain_restarted_ms.store(now_ms() - minutes * 60_000, Ordering::Relaxed);
            assert_eq!(trail.has_recently_restarted_chain(), expected);
        }
    }
}
