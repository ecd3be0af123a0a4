//! The thread that appends entries to the audit trail.

use std::{
    fs::{DirBuilder, File, OpenOptions},
    io::{self, Read, Seek, SeekFrom, Write},
    os::unix::fs::{DirBuilderExt, FileExt, MetadataExt, OpenOptionsExt},
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::Ordering,
        mpsc::{Receiver, RecvTimeoutError},
    },
    thread,
    time::{Duration, Instant},
};

use super::{
    Act, Head, Shared, Succession, TrailError, entry::MAX_LINE_BYTES, file_name, gap,
    list_file_seqs,
};
use crate::clock::now_ms;

/// Size at which the writer starts a new file, so that each file is easy to inspect and to copy.
const MAX_FILE_BYTES: u64 = 64 * 1024 * 1024;

/// Interval at which an idle writer checks whether its file must be rotated or has been removed.
const IDLE_CHECK_INTERVAL: Duration = Duration::from_secs(10);

const DAY_MS: u64 = 86_400_000;

/// Maximum number of actions in one write.
const MAX_BATCH: usize = 512;

/// Written lines are synced at least this often, which bounds the loss in a power failure.
const SYNC_EVERY: Duration = Duration::from_millis(500);

/// Pause after a write, during which further actions accumulate. Without the pause, each request
/// would wake the writer thread, and a wake-up costs more than writing a line.
const BATCH_PAUSE: Duration = Duration::from_millis(2);

/// Pause before a failed write is retried. A faster retry would not help, because a disk stays full
/// until a node operator frees space.
const RETRY_AFTER: Duration = Duration::from_secs(1);

/// Appends audited actions to the trail's files.
pub struct TrailWriter {
    inbox: Receiver<Act>,
    shared: Arc<Shared>,
    /// The end of the trail's hash chain: the number and the hash of the last written line.
    head: Head,
    file: File,
    path: PathBuf,
    file_bytes: u64,
    /// The UTC day of the last write, in days since 1970.
    last_write_day: u64,
    /// Time of the oldest write that is not synced yet.
    unsynced_since: Option<Instant>,
}

impl TrailWriter {
    pub(super) fn open(
        inbox: Receiver<Act>,
        shared: Arc<Shared>,
        has_run_before: bool,
    ) -> Result<Self, TrailError> {
        let directory = shared.directory.clone();
        let io_error = |error| TrailError::Io { directory: directory.clone(), error };
        create_directory(&directory).map_err(io_error)?;
        let newest_file_seq = list_file_seqs(&directory).map_err(io_error)?.pop();
        let (saved_head, restarted_ms) = load_head(&directory).unzip();
        shared.chain_restarted_ms.store(restarted_ms.unwrap_or(0), Ordering::Relaxed);
        if has_run_before && newest_file_seq.is_none() && saved_head.is_none() {
            tracing::error!("the audit trail is missing; beginning a new chain");
            shared.chain_restarted_ms.store(now_ms(), Ordering::Relaxed);
        }
        let first_seq = newest_file_seq.unwrap_or(saved_head.map_or(1, |head| head.seq + 1));
        let path = directory.join(file_name(first_seq));
        let mut file = open_file(&path).map_err(io_error)?;
        let last_write_day = file.metadata().map_err(io_error)?.mtime() as u64 * 1000 / DAY_MS;
        let (file_bytes, newest_line) = last_line(&mut file).map_err(io_error)?;
        // Find the end of the chain according to the trail's files. The result is `None` if the
        // newest file is empty although the saved head shows that lines were written to it.
        let head_in_files = match (newest_line, saved_head.filter(|head| head.seq + 1 >= first_seq))
        {
            (Some(line), _) => Some(
                Head::after(&line)
                    .map_err(|reason| TrailError::Broken { file: path.clone(), reason })?,
            ),
            (None, Some(saved_head)) => Some(saved_head).filter(|head| head.seq + 1 == first_seq),
            (None, None) if first_seq == 1 => Some(Head::EMPTY),
            // The newest file is still empty after a rotation, so the chain continues from the
            // previous file.
            (None, None) => Some(previous_file_head(&directory, first_seq)?),
        };
        file.set_len(file_bytes).and_then(|()| sync_directory(&directory)).map_err(io_error)?;
        let head = saved_head
            .into_iter()
            .chain(head_in_files)
            .max_by_key(|it| it.seq)
            .unwrap_or(Head::EMPTY);
        *shared.head.lock() = head;
        let mut writer = TrailWriter {
            inbox,
            shared,
            head,
            file,
            path,
            file_bytes,
            last_write_day,
            unsynced_since: None,
        };
        // If the files do not end at `head`, the newest lines are in a file that was moved away.
        // Continue in a new file.
        if head_in_files != Some(head) {
            writer.begin_file().map_err(io_error)?;
        }
        writer.record_succession().map_err(io_error)?;
        writer.sync();
        Ok(writer)
    }

    /// If this node replaces another node, records the resulting gap in the trail.
    fn record_succession(&mut self) -> io::Result<()> {
        let Some(succession) = Succession::read_marker(&self.shared.directory)? else {
            return Ok(());
        };
        if let Some(act) = succession.gap_action(self.head.seq + 1, now_ms()) {
            self.begin_file()?;
            let mut head = self.head;
            self.append(&head.append(&act))?;
            self.head = head;
            *self.shared.head.lock() = head;
            self.sync();
        }
        std::fs::remove_file(gap::marker_file(&self.shared.directory))
    }

    /// Writes queued actions until every [`super::Trail`] is dropped.
    pub fn run(mut self) {
        loop {
            let wait = match self.unsynced_since {
                Some(since) => SYNC_EVERY.saturating_sub(since.elapsed()),
                None => IDLE_CHECK_INTERVAL,
            };
            match self.inbox.recv_timeout(wait) {
                Ok(act) => {
                    self.write(act);
                    thread::sleep(BATCH_PAUSE);
                }
                // An error can be ignored here: the next write meets the same error and reports it.
                Err(RecvTimeoutError::Timeout) => drop(self.rotate_if_needed()),
                Err(RecvTimeoutError::Disconnected) => break,
            }
            if self.unsynced_since.is_some_and(|since| since.elapsed() >= SYNC_EVERY) {
                self.sync();
            }
        }
        self.sync();
    }

    fn write(&mut self, first: Act) {
        let mut head = self.head;
        let mut lines = head.append(&first);
        for act in self.inbox.try_iter().take(MAX_BATCH - 1) {
            lines.extend(head.append(&act));
        }
        while let Err(error) = self.append(&lines) {
            // Refuse new reads until writing works again. The actions in `lines` were already
            // accepted, so keep retrying them.
            if !self.shared.is_failing.swap(true, Ordering::Relaxed) {
                tracing::error!(%error, "failed to write the audit trail; refusing reads");
            }
            // Only the writer is left once every `Trail` is dropped, so the node is stopping.
            if Arc::strong_count(&self.shared) == 1 {
                tracing::error!(
                    bytes = lines.len(),
                    "the node is stopping; unwritten audit trail entries are lost"
                );
                return;
            }
            thread::sleep(RETRY_AFTER);
        }
        if self.shared.is_failing.swap(false, Ordering::Relaxed) {
            tracing::info!("the audit trail is written again");
        }
        self.head = head;
        *self.shared.head.lock() = head;
        self.unsynced_since.get_or_insert_with(Instant::now);
    }

    /// Starts a new file if the current one is full, was last written on an earlier day, or was
    /// moved or truncated.
    fn rotate_if_needed(&mut self) -> io::Result<()> {
        let inode = self.file.metadata()?.ino();
        let is_intact = self
            .path
            .metadata()
            .is_ok_and(|on_disk| (on_disk.ino(), on_disk.len()) == (inode, self.file_bytes));
        if !is_intact {
            tracing::warn!(file = %self.path.display(), "a file of the audit trail was moved or changed; continuing in a new file");
        }
        let is_full_or_old = self.file_bytes >= MAX_FILE_BYTES
            || (self.file_bytes > 0 && self.last_write_day != now_ms() / DAY_MS);
        if is_full_or_old || !is_intact { self.begin_file() } else { Ok(()) }
    }

    fn begin_file(&mut self) -> io::Result<()> {
        self.sync();
        let directory = &self.shared.directory;
        create_directory(directory)?;
        self.path = directory.join(file_name(self.head.seq + 1));
        self.file = open_file(&self.path)?;
        self.file_bytes = self.file.metadata()?.len();
        sync_directory(directory)
    }

    /// Appends all of `lines`. If the write fails, removes the part that was written.
    fn append(&mut self, lines: &[u8]) -> io::Result<()> {
        self.rotate_if_needed()?;
        self.last_write_day = now_ms() / DAY_MS;
        let written = self.file.write_all(lines);
        if written.is_err() {
            self.file.set_len(self.file_bytes)?;
        }
        written?;
        self.file_bytes += lines.len() as u64;
        Ok(())
    }

    /// Syncs the file, and stores the end of the chain. After a failed sync the disk's content is
    /// unknown, so the process ends, as it does after any failed sync in a node.
    fn sync(&mut self) {
        self.file.sync_data().expect("the audit trail can be synced");
        self.unsynced_since = None;
        if let Err(error) = save_head(
            &self.shared.directory,
            self.head,
            self.shared.chain_restarted_ms.load(Ordering::Relaxed),
        ) {
            tracing::warn!(%error, "failed to store the end of the audit trail");
        }
    }
}

/// Returns the path of the file that stores the chain's head. The file is outside the trail's
/// directory, because a node operator may move that whole directory away.
fn head_file(directory: &Path) -> PathBuf {
    directory.with_extension("head")
}

/// Stores the chain's head. Overwrites the head file in place with text of constant length, which
/// works even on a full disk.
fn save_head(directory: &Path, Head { seq, hash }: Head, restarted_ms: u64) -> io::Result<()> {
    let file = OpenOptions::new()
        .write(true)
        .create(true)
        .truncate(false)
        .mode(0o600)
        .open(head_file(directory))?;
    file.write_all_at(format!("{seq:020} {} {restarted_ms:020}\n", hash.to_hex()).as_bytes(), 0)
}

/// Returns the stored head, and the time at which the node last had to start a new chain.
fn load_head(directory: &Path) -> Option<(Head, u64)> {
    let text = std::fs::read_to_string(head_file(directory)).ok()?;
    let [seq, hash, restarted_ms] = text.split_whitespace().collect::<Vec<_>>()[..] else {
        return None;
    };
    let head =
        Head { seq: seq.parse().ok().filter(|it| *it < u64::MAX)?, hash: hash.parse().ok()? };
    Some((head, restarted_ms.parse().ok()?))
}

fn create_directory(directory: &Path) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(directory)
}

fn open_file(path: &Path) -> io::Result<File> {
    OpenOptions::new().read(true).append(true).create(true).mode(0o600).open(path)
}

fn sync_directory(directory: &Path) -> io::Result<()> {
    File::open(directory)?.sync_all()
}

/// Returns the offset after the last complete line, and that line. A power failure can leave an
/// incomplete line at the end of the file.
fn last_line(file: &mut File) -> io::Result<(u64, Option<Vec<u8>>)> {
    let length = file.metadata()?.len();
    let start = length.saturating_sub(2 * MAX_LINE_BYTES as u64);
    file.seek(SeekFrom::Start(start))?;
    let mut tail = Vec::new();
    file.read_to_end(&mut tail)?;
    let Some(end) = tail.iter().rposition(|byte| *byte == b'\n') else {
        return Ok((start, (start > 0).then_some(tail)));
    };
    let begin = tail[..end].iter().rposition(|byte| *byte == b'\n').map_or(0, |at| at + 1);
    Ok((start + end as u64 + 1, Some(tail[begin..end].to_vec())))
}

/// Returns the head at the end of the previous file. `first` is the first line number of the
/// current file.
fn previous_file_head(directory: &Path, first: u64) -> Result<Head, TrailError> {
    let io_error = |error| TrailError::Io { directory: directory.into(), error };
    let earlier =
        list_file_seqs(directory).map_err(io_error)?.into_iter().rfind(|file| *file < first);
    let path = directory.join(file_name(earlier.unwrap_or(1)));
    let broken = |reason| TrailError::Broken { file: path.clone(), reason };
    let mut file = File::open(&path).map_err(io_error)?;
    let (_, line) = last_line(&mut file).map_err(io_error)?;
    Head::after(&line.ok_or_else(|| broken("the file is empty"))?).map_err(broken)
}

#[cfg(test)]
mod tests;
