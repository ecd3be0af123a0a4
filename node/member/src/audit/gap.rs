//! The gap that a restore leaves in the audit trail: the new node lacks the lines that the old node
//! wrote after the backup.
//!
//! The restore writes a marker file beside the trail's directory. When the new node finds the
//! marker, it starts a new trail file whose first line records the gap.

use std::{
    fs::File,
    io::{self, BufRead, BufReader, Read},
    path::{Path, PathBuf},
};

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{Act, Entry, Kind, entry::MAX_LINE_BYTES, file_name, list_file_seqs};
use crate::json_file;

/// The `route` of the line that records a gap. A request's route always starts with an HTTP method,
/// so the two cannot be confused.
const ROUTE: &str = "restore";

/// A period whose entries are missing, because a node was replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = AuditGap)]
pub struct Gap {
    /// The node whose entries are missing.
    pub old_node: u64,
    /// The node that replaced `old_node`.
    pub node: u64,
    /// Time of the backup, Unix time in milliseconds; 0 if the new node started without the old
    /// node's trail.
    pub from_ms: u64,
    /// Time of the new node's first start, Unix time in milliseconds.
    pub to_ms: u64,
    /// Sequence number of the new node's first entry, which records the gap. The old node may have
    /// used this and later numbers for different entries.
    pub seq: u64,
}

/// The content of the marker file: the facts about a node's replacement that are known before the
/// new node starts.
#[derive(Serialize, Deserialize)]
pub struct Succession {
    /// The old node.
    pub old_node: u64,
    /// The node that replaces `old_node`.
    pub node: u64,
    /// Time of the backup from which the trail was restored; `None` if the node operator must copy
    /// the trail manually.
    pub backup_ms: Option<u64>,
}

impl Succession {
    /// Writes the marker file for the trail in `directory`.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn write_marker(self, directory: &Path) -> io::Result<()> {
        // The backup can come from a node that was itself restored, and never started. That node's
        // marker then already exists. Keep the gap that it describes, which begins earlier.
        let pending = Succession::read_marker(directory)?;
        let succession = Succession { node: self.node, ..pending.unwrap_or(self) };
        json_file::write(&marker_file(directory), &succession)
    }

    /// Reads the marker file. Returns `None` if no gap is waiting to be recorded.
    pub(super) fn read_marker(directory: &Path) -> io::Result<Option<Succession>> {
        json_file::read(&marker_file(directory))
    }

    /// Returns the action that records the gap as line `seq`; `None` if the node operator has
    /// copied the trail, so that there is no gap.
    pub(super) fn gap_action(&self, seq: u64, time_ms: u64) -> Option<Act> {
        // Without a backup, there is a gap only if the trail is empty (`seq` is 1). That gap covers
        // all of the old node's entries.
        let from_ms = if seq == 1 && self.backup_ms.is_none() { 0 } else { self.backup_ms? };
        let gap = Gap { old_node: self.old_node, node: self.node, from_ms, to_ms: time_ms, seq };
        Some(Act {
            time_ms,
            request: String::new(),
            kind: Kind::Account,
            account: String::new(),
            roles: Default::default(),
            route: ROUTE.into(),
            asked: serde_json::to_value(gap).expect("a gap serializes to JSON"),
            height: None,
            epoch: None,
            results: None,
        })
    }
}

pub(super) fn marker_file(directory: &Path) -> PathBuf {
    directory.with_extension("restored")
}

impl Gap {
    /// Returns the gap that an entry records; `None` for an ordinary entry.
    pub(super) fn from_entry(Entry { act, .. }: &Entry) -> Option<Gap> {
        (act.route == ROUTE).then(|| Gap::deserialize(&act.asked).ok())?
    }

    /// Returns all gaps recorded in the trail files in `directory`.
    pub(super) fn read_all(directory: &Path) -> io::Result<Vec<Gap>> {
        let mut gaps = Vec::new();
        for first_seq in list_file_seqs(directory)? {
            let file = File::open(directory.join(file_name(first_seq)))?;
            // A gap is always recorded in a file's first line, so read only that line.
            let mut line = Vec::new();
            BufReader::new(file.take(MAX_LINE_BYTES as u64)).read_until(b'\n', &mut line)?;
            gaps.extend(serde_json::from_slice(&line).ok().as_ref().and_then(Gap::from_entry));
        }
        Ok(gaps)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_second_restore_keeps_the_start_of_the_unrecorded_gap() {
        let root = tempfile::tempdir().unwrap();
        let directory = root.path().join("audit");
        Succession { old_node: 1, node: 2, backup_ms: Some(5) }.write_marker(&directory).unwrap();
        Succession { old_node: 2, node: 3, backup_ms: Some(7) }.write_marker(&directory).unwrap();
        assert!(root.path().join("audit.restored").exists());
        let act = Succession::read_marker(&directory).unwrap().unwrap().gap_action(1, 9).unwrap();
        assert_eq!(
            act.asked,
            json!({ "old_node": 1, "node": 3, "from_ms": 5, "to_ms": 9, "seq": 1 })
        );
    }

    #[test]
    fn a_request_with_the_parameters_of_a_gap_is_no_gap() {
        let act = Succession { old_node: 1, node: 2, backup_ms: None }.gap_action(1, 9).unwrap();
        let mut entry = Entry { seq: 1, act, previous: String::new(), hash: String::new() };
        let gap = Gap { old_node: 1, node: 2, from_ms: 0, to_ms: 9, seq: 1 };
        assert_eq!(Gap::from_entry(&entry), Some(gap));
        entry.act.route = "POST /v1/x".into();
        assert_eq!(Gap::from_entry(&entry), None);
    }
}
