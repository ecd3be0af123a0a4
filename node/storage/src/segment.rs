//! A ledger that started from a snapshot lacks the blocks before that snapshot. A *segment* is an
//! additional ledger that holds such blocks. This node has executed every block in a segment
//! itself.

use std::mem;

use crate::{
    ChannelDirectory, Ledger, LedgerView, StorageError, StorageIdentity,
    engine::{Durability, Table, options::LEDGER_TABLES},
};

const REPLAY_PREFIX: &str = "history-";
const UNFINISHED_DIRECTORY: &str = "history.tmp";

/// Maximum number of state rows that are copied in one write.
const COPY_BATCH_ROWS: usize = 1024;

/// A ledger that a snapshot replaced, or one into which missing blocks are replayed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Segment {
    name: String,
    /// The segment's blocks start after this height.
    pub base_height: u64,
    /// The last height of a replaced ledger; `None` for a replay.
    pub end_height: Option<u64>,
}

impl Segment {
    /// Returns the segment for the replay of the blocks after `base_height`.
    pub fn for_replay(base_height: u64) -> Segment {
        Segment { name: format!("{REPLAY_PREFIX}{base_height}"), base_height, end_height: None }
    }
}

/// Returns the name of the marker file that protects a replaced ledger from removal. The file
/// contains the segment's `base_height` and `end_height`.
fn keep_marker_name(name: &str) -> String {
    format!("{name}.keep")
}

impl ChannelDirectory {
    pub(crate) fn has_keep_marker(&self, name: &str) -> bool {
        self.volume().exists(&keep_marker_name(name))
    }

    /// Writes a keep marker for the current ledger, so that the ledger is retained after a snapshot
    /// replaces it. The replaced ledger may hold the only copy of its blocks.
    pub(crate) fn retain_current(&self, ledger: &Ledger) -> Result<(), StorageError> {
        let base = ledger.view().base_height()?;
        let end = ledger.head().map_or(0, |head| head.block.height);
        if let Some(name) = self.current_ledger_name()?.filter(|_| base < end) {
            self.volume().replace(&keep_marker_name(&name), format!("{base} {end}").as_bytes())?;
        }
        Ok(())
    }

    /// Lists the segments.
    ///
    /// # Errors
    /// I/O errors.
    pub fn segments(&self) -> Result<Vec<Segment>, StorageError> {
        let current = self.current_ledger_name()?;
        let mut segments = Vec::new();
        for name in self.volume().directories()? {
            if let Some(base) = name.strip_prefix(REPLAY_PREFIX).and_then(|base| base.parse().ok())
            {
                segments.push(Segment::for_replay(base));
            } else if current.as_ref() != Some(&name) && self.has_keep_marker(&name) {
                let text = self.volume().read(&keep_marker_name(&name))?;
                let range = text
                    .split_once(' ')
                    .and_then(|(base, end)| base.parse().ok().zip(end.parse().ok()));
                // Treat a damaged marker as an empty range. The segment is then not used, but stays
                // on disk until the current ledger has all blocks since the genesis.
                let (base_height, end) = range.unwrap_or((0, 0));
                segments.push(Segment { name, base_height, end_height: Some(end) });
            }
        }
        Ok(segments)
    }

    /// Opens a segment.
    ///
    /// # Errors
    /// [`StorageError::InUse`] while readers still hold a replaced ledger; otherwise as
    /// [`ChannelDirectory::open`].
    pub fn open_segment(
        &self,
        segment: &Segment,
        identity: &StorageIdentity,
    ) -> Result<Ledger, StorageError> {
        self.open_ledger(&segment.name, identity)
    }

    /// Creates a segment into which blocks will be replayed. The segment begins with a copy of the
    /// state in `start`, or is empty if `start` is `None`.
    ///
    /// # Errors
    /// [`StorageError::DiskFull`] if `has_disk_space` returns `false`; [`StorageError::Corrupt`]
    /// and I/O errors.
    pub fn create_segment(
        &self,
        segment: &Segment,
        identity: &StorageIdentity,
        start: Option<&LedgerView>,
        has_disk_space: &dyn Fn() -> bool,
    ) -> Result<(), StorageError> {
        let volume = self.volume();
        let write_segment = || {
            let store = volume.create_store(UNFINISHED_DIRECTORY, LEDGER_TABLES)?;
            if let Some(start) = start {
                let mut batch = start.head_as_base()?;
                for table in [Table::State, Table::RecordLogs, Table::RecordEntries] {
                    for pair in start.tables().scan_all(table) {
                        let (key, value) = pair?;
                        batch.put(table, key, &value);
                        if batch.ops.len() >= COPY_BATCH_ROWS {
                            if !has_disk_space() {
                                return Err(StorageError::DiskFull(
                                    "no space for a copy of the state".into(),
                                ));
                            }
                            store.write(mem::take(&mut batch), Durability::Buffered)?;
                        }
                    }
                }
                store.write(batch, Durability::Buffered)?;
            }
            // Writing the identity syncs the store, which also makes the buffered writes durable.
            identity.write(&store, Table::Meta)
        };
        volume.remove_directory(UNFINISHED_DIRECTORY)?;
        match write_segment() {
            Ok(()) => Ok(volume.publish(UNFINISHED_DIRECTORY, &segment.name)?),
            Err(error) => {
                volume.remove_directory(UNFINISHED_DIRECTORY)?;
                Err(error)
            }
        }
    }

    /// Removes a segment that is not open.
    ///
    /// # Errors
    /// I/O errors.
    pub fn remove_segment(&self, segment: &Segment) -> Result<(), StorageError> {
        self.volume().remove_directory(&segment.name)?;
        Ok(self.volume().remove_file(&keep_marker_name(&segment.name))?)
    }
}
