//! File names of backups, and the selection of the old backups that a new backup replaces.
//!
//! Old backups are encrypted and cannot be inspected, so a backup's name records whether data is
//! missing: `node-N-TIME[.lacking-DIGEST].backup`.

use std::collections::BTreeSet;

use precinto_protocol::{aeo::Date, identity::NodeId};

/// The parts of a backup's file name. Names sort by time.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct BackupName {
    /// `YYYYMMDDTHHMMSSZ`.
    stamp: String,
    node: NodeId,
    /// A digest of the records and blocks that the backup lacks; `None` for a complete backup.
    pub(super) missing_digest: Option<String>,
}

impl BackupName {
    pub(super) fn new(node: NodeId, time_ms: u64) -> BackupName {
        let day = Date::of_ms(time_ms).to_string().replace('-', "");
        let seconds = time_ms / 1000 % 86_400;
        let stamp =
            format!("{day}T{:02}{:02}{:02}Z", seconds / 3600, seconds / 60 % 60, seconds % 60);
        BackupName { stamp, node, missing_digest: None }
    }

    pub(super) fn parse(file: &str) -> Option<BackupName> {
        let (node, rest) = file.strip_prefix("node-")?.strip_suffix(".backup")?.split_once('-')?;
        let (stamp, missing_digest) = rest
            .split_once(".lacking-")
            .map_or((rest, None), |(stamp, digest)| (stamp, Some(digest.into())));
        let name = BackupName { stamp: stamp.into(), node: node.parse().ok()?, missing_digest };
        let has_valid_stamp =
            stamp.replace(|it: char| it.is_ascii_digit(), "0") == "00000000T000000Z";
        (has_valid_stamp && name.file_name() == file).then_some(name)
    }

    pub(super) fn file_name(&self) -> String {
        let lacking =
            self.missing_digest.as_ref().map(|it| format!(".lacking-{it}")).unwrap_or_default();
        format!("node-{}-{}{lacking}.backup", self.node, self.stamp)
    }

    fn day(&self) -> &str {
        &self.stamp[..8]
    }

    /// Returns the backups in `candidates` that this backup makes obsolete. Only backups of `nodes`
    /// are considered.
    ///
    /// The newest backup of each day is retained, for the last `days` days that have a backup. An
    /// incomplete backup replaces only backups that lack the same data.
    pub(super) fn obsolete_backups(
        &self,
        mut candidates: Vec<BackupName>,
        nodes: &[NodeId],
        days: usize,
    ) -> Vec<BackupName> {
        candidates.retain(|backup| {
            backup != self
                && nodes.contains(&backup.node)
                && (self.missing_digest.is_none() || backup.missing_digest == self.missing_digest)
        });
        candidates.sort_by(|a, b| b.cmp(a));
        // Remove the backups to keep from `candidates`, so that only the obsolete ones remain.
        let mut retained_days = BTreeSet::from([self.day().to_owned()]);
        candidates.retain(|backup| {
            let keeps_file =
                retained_days.len() < days && retained_days.insert(backup.day().to_owned());
            !keeps_file
        });
        candidates
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retention_keeps_one_backup_per_day_and_prefers_complete_backups() {
        let files = [
            "node-4-20260105T080000Z.lacking-ab.backup",
            "node-4-20260105T070000Z.backup",
            "node-4-20260103T090000Z.backup",
            "node-4-20260103T010000Z.lacking-cd.backup",
            "node-1-20260102T010000Z.backup",
            "node-1-20260101T010000Z.backup",
            "node-2-20250101T010000Z.backup",
        ];
        let replaced = |new: &str| {
            let candidates = files.iter().map(|it| BackupName::parse(it).unwrap()).collect();
            let replaced = BackupName::parse(new).unwrap().obsolete_backups(candidates, &[1, 4], 3);
            Vec::from_iter(
                replaced
                    .iter()
                    .map(|name| files.iter().position(|it| *it == name.file_name()).unwrap()),
            )
        };
        assert_eq!(replaced("node-4-20260105T090000Z.backup"), [0, 1, 3, 5]);
        assert_eq!(replaced("node-4-20260105T090000Z.lacking-ab.backup"), [0]);
        assert!(replaced("node-4-20260105T090000Z.lacking-ef.backup").is_empty());
        for other in
            ["node-1-mine.backup", "node-01-20260101T010000Z.backup", "node-1-failed.backup"]
        {
            assert!(BackupName::parse(other).is_none(), "{other}");
        }
    }
}
