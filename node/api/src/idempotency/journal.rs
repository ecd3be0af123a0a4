//! The stored outcomes of requests with an idempotency key.
//!
//! The journal has two append-only files, `current` and `previous`. The first line of a file is the
//! start of the period that the file covers. Each later line is an [`Entry`] in CBOR and base64,
//! and replaces earlier lines with the same key. When `current` is a day old or full, it replaces
//! `previous`. Memory holds only the position of each key's line.

use std::{
    collections::HashMap,
    fs::{self, File, OpenOptions},
    io::{self, BufRead, BufReader},
    os::unix::fs::{FileExt, OpenOptionsExt},
    path::{Path, PathBuf},
    sync::Arc,
};

use base64ct::{Base64, Encoding};
use minicbor::{Decode, Encode};
use precinto_ports::{AcceptedChange, limits::KEY_RETENTION};
use precinto_protocol::{cbor, hash::Hash, transaction::TransactionId};

use super::nonces::COMMAND_POSITION;
use crate::http::limits::KEY_JOURNAL_BYTES;

/// Everything that was submitted under one idempotency key. An entry holds only hashes and ids,
/// because the journal is not rewritten when a record is erased.
#[derive(Clone, PartialEq, Eq, Debug, Default, Encode, Decode)]
pub(super) struct Entry {
    /// Hash of the account and the key.
    #[n(0)]
    pub(super) key: Hash,
    /// Hash of the key and the request.
    #[n(1)]
    pub(super) request_hash: Hash,
    /// Whether the node has started to submit calls, and has not recorded their transactions.
    #[n(2)]
    pub(super) is_submitting: bool,
    /// Whether the route responds with the transaction of its only call.
    #[n(3)]
    pub(super) is_command: bool,
    /// For each call of the request, its transaction if the node has accepted one.
    #[n(4)]
    pub(super) calls: Vec<Option<TransactionId>>,
    /// For each change of a record, its result unless the node has refused the change.
    #[n(5)]
    pub(super) records: Vec<Option<AcceptedChange>>,
    /// Whether the contract commits at most one attempt of each call, so that a lost call can be
    /// signed again.
    #[n(6)]
    pub(super) is_guarded: Option<bool>,
}

impl Entry {
    /// Whether the request might have had an effect. If not, its key can still be used for another
    /// request.
    pub(super) fn is_used(&self) -> bool {
        self.is_submitting
            || self.calls.iter().any(Option::is_some)
            || self.records.iter().any(Option::is_some)
    }

    /// Returns the slot for the transaction id of the call at `position`.
    pub(super) fn slot(&mut self, position: u16) -> &mut Option<TransactionId> {
        let index = if position == COMMAND_POSITION { 0 } else { usize::from(position) };
        self.calls.resize(self.calls.len().max(index + 1), None);
        &mut self.calls[index]
    }

    fn parse(line: &[u8]) -> Option<Entry> {
        cbor::decode(&Base64::decode_vec(str::from_utf8(line).ok()?.trim_end()).ok()?).ok()
    }
}

/// The bytes that one line occupies in its file.
#[derive(Clone, Copy)]
struct LineSpan {
    offset: u64,
    length: usize,
}

/// One file of the journal.
struct Segment {
    file: Arc<File>,
    since_ms: u64,
    /// End of the last whole line. The next line overwrites what a crash or a failed write has left
    /// after it.
    end_offset: u64,
    /// The location of each key's newest line.
    lines: HashMap<Hash, LineSpan>,
}

impl Segment {
    /// Opens a file, or creates one that covers the requests from `since_ms` on.
    fn open(path: &Path, since_ms: u64) -> io::Result<Segment> {
        let mut options = OpenOptions::new();
        options.read(true).write(true).create(true).truncate(false).mode(0o600);
        let file = Arc::new(options.open(path)?);
        let mut segment =
            Segment { file: file.clone(), since_ms, end_offset: 0, lines: HashMap::new() };
        let mut reader = BufReader::new(&*file);
        let mut line = Vec::new();
        while reader.read_until(b'\n', &mut line)? > 0 && line.ends_with(b"\n") {
            if segment.end_offset == 0 {
                let stored_since_ms = String::from_utf8_lossy(&line).trim_end().parse();
                segment.since_ms = stored_since_ms.unwrap_or(since_ms);
            } else if let Some(entry) = Entry::parse(&line) {
                // Damaged lines are skipped. A power failure can damage only the lines after the
                // last sync, and no submission has relied on those.
                segment
                    .lines
                    .insert(entry.key, LineSpan { offset: segment.end_offset, length: line.len() });
            }
            segment.end_offset += line.len() as u64;
            line.clear();
        }
        if segment.end_offset == 0 {
            segment.append(&since_ms.to_string())?;
            file.sync_all()?;
            File::open(path.with_file_name("."))?.sync_all()?;
        }
        Ok(segment)
    }

    fn append(&mut self, text: &str) -> io::Result<LineSpan> {
        let line = format!("{text}\n");
        let offset = self.end_offset;
        self.file.write_all_at(line.as_bytes(), offset)?;
        self.end_offset += line.len() as u64;
        Ok(LineSpan { offset, length: line.len() })
    }
}

/// The two files of the journal, with their indexes.
pub(super) struct Journal {
    directory: PathBuf,
    current: Segment,
    previous: Option<Segment>,
}

impl Journal {
    /// Opens the journal in `directory`. A new journal covers the requests from `since_ms` on.
    pub(super) fn open(directory: &Path, since_ms: u64) -> io::Result<Journal> {
        fs::create_dir_all(directory)?;
        let previous = directory.join("previous");
        let previous = previous.try_exists()?.then(|| Segment::open(&previous, since_ms));
        let previous = previous.transpose()?;
        // If a rotation was interrupted, `current` is missing and must be created with the present
        // time. With an earlier time, the new file could already count as a day old. It would then
        // replace `previous`, which has recent keys.
        let since_ms = if previous.is_some() { precinto_member::clock::now_ms() } else { since_ms };
        Ok(Journal {
            previous,
            current: Segment::open(&directory.join("current"), since_ms)?,
            directory: directory.to_owned(),
        })
    }

    /// Returns the start of the period that the journal covers. It holds every key used since then.
    pub(super) fn since_ms(&self) -> u64 {
        self.previous.as_ref().unwrap_or(&self.current).since_ms
    }

    /// Returns the newest entry of a key.
    pub(super) fn find(&self, key: &Hash) -> io::Result<Option<Entry>> {
        let mut segments = [&self.current].into_iter().chain(&self.previous);
        let location = segments.find_map(|segment| Some((&segment.file, *segment.lines.get(key)?)));
        let Some((file, LineSpan { offset, length })) = location else { return Ok(None) };
        let mut line = vec![0; length];
        file.read_exact_at(&mut line, offset)?;
        Entry::parse(&line).map(Some).ok_or_else(|| io::Error::other("an entry is damaged"))
    }

    /// Appends an entry. Returns the file, so that the caller can sync it after releasing the
    /// journal's lock.
    pub(super) fn append(&mut self, entry: &Entry, now_ms: u64) -> io::Result<Arc<File>> {
        let age_ms = now_ms.saturating_sub(self.current.since_ms);
        if u128::from(age_ms) >= KEY_RETENTION.as_millis()
            || self.current.end_offset >= KEY_JOURNAL_BYTES
        {
            let current = self.directory.join("current");
            fs::rename(&current, self.directory.join("previous"))?;
            let next = Segment::open(&current, now_ms)?;
            self.previous = Some(std::mem::replace(&mut self.current, next));
        }
        let span = self.current.append(&Base64::encode_string(&cbor::encode(entry)))?;
        self.current.lines.insert(entry.key, span);
        Ok(self.current.file.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY_MS: u64 = KEY_RETENTION.as_millis() as u64;

    fn entry(key: u8, calls: usize) -> Entry {
        let calls = vec![Some(TransactionId(Hash([key; 32]))); calls];
        Entry { key: Hash([key; 32]), calls, ..Entry::default() }
    }

    #[test]
    fn a_key_is_retained_for_a_day_and_survives_a_restart() {
        let directory = tempfile::tempdir().unwrap();
        let mut journal = Journal::open(directory.path(), 0).unwrap();
        journal.append(&entry(1, 0), DAY_MS - 1).unwrap();
        journal.append(&entry(1, 1), DAY_MS - 1).unwrap();
        journal.append(&entry(2, 1), DAY_MS).unwrap();
        journal.append(&entry(3, 1), 2 * DAY_MS - 1).unwrap();

        let mut journal = Journal::open(directory.path(), 2 * DAY_MS - 1).unwrap();
        assert_eq!(
            (journal.find(&Hash([1; 32])).unwrap(), journal.since_ms()),
            (Some(entry(1, 1)), 0)
        );
        journal.append(&entry(4, 1), 2 * DAY_MS).unwrap();
        assert_eq!((journal.find(&Hash([1; 32])).unwrap(), journal.since_ms()), (None, DAY_MS));
        assert_eq!(journal.find(&Hash([2; 32])).unwrap(), Some(entry(2, 1)));
    }

    #[test]
    fn a_full_file_is_replaced_early() {
        let directory = tempfile::tempdir().unwrap();
        let mut journal = Journal::open(directory.path(), 0).unwrap();
        for now_ms in [5, 6] {
            journal.current.end_offset = KEY_JOURNAL_BYTES;
            journal.append(&entry(1, 1), now_ms).unwrap();
        }
        assert_eq!(journal.since_ms(), 5);
    }

    #[test]
    fn a_partly_written_line_does_not_affect_other_entries() {
        let directory = tempfile::tempdir().unwrap();
        let mut journal = Journal::open(directory.path(), 0).unwrap();
        journal.append(&entry(1, 1), 0).unwrap();
        journal.append(&entry(2, 9), 0).unwrap().set_len(journal.current.end_offset - 9).unwrap();
        Journal::open(directory.path(), 0).unwrap().append(&entry(3, 1), 0).unwrap();

        let journal = Journal::open(directory.path(), 0).unwrap();
        let entries = [1, 2, 3].map(|it| journal.find(&Hash([it; 32])).unwrap());
        assert_eq!(entries, [Some(entry(1, 1)), None, Some(entry(3, 1))]);
    }
}
