//! Checks that the Raft log is contiguous, ordered, and as long as the hard state and the ledger
//! require.

use minicbor::{Decode, Encode};
use precinto_protocol::block::Block;

use super::{Findings, Problem};
use crate::{
    HardState, SnapshotMark,
    engine::{Table, View},
    error::StorageError,
    identity::decode,
    keys::{self, meta},
    ledger::HeadRecord,
    raft_log::{TermStart, decode_entry},
};

/// Maximum size of an entry that is not a block. A Raft membership change takes a few bytes.
const MAX_MEMBERSHIP_CHANGE_BYTES: usize = 64;

/// The bounds, commit index and terms that a scan of the Raft log found.
#[derive(Default)]
pub(super) struct RaftLogSummary {
    /// The index and term of the last compacted entry. The Raft log starts after this entry.
    pub(super) mark: SnapshotMark,
    /// The index of the last entry, or `mark.index` if the Raft log is empty.
    pub(super) last_index: u64,
    /// The commit index in this node's hard state.
    pub(super) commit_index: u64,
    /// The snapshot that the node began to install, if that installation is unfinished.
    pub(super) announced_install: Option<SnapshotMark>,
    /// The start of each term that has entries, in ascending order.
    term_starts: Vec<TermStart>,
}

impl RaftLogSummary {
    /// The term of the entry at `index`, if it is in the log.
    pub(super) fn term(&self, index: u64) -> Option<u64> {
        if index == self.mark.index {
            return Some(self.mark.term);
        }
        if index < self.mark.index || index > self.last_index {
            return None;
        }
        let position =
            self.term_starts.partition_point(|start| start.index <= index).checked_sub(1)?;
        Some(self.term_starts[position].term)
    }
}

/// Scans the Raft log, and returns its metadata and the number of its entries.
pub(super) fn check(
    view: &View,
    findings: &mut Findings,
) -> Result<(RaftLogSummary, u64), StorageError> {
    let mark: SnapshotMark = read_meta(view, meta::MARK, findings).unwrap_or_default();
    let hard_state: HardState = read_meta(view, meta::HARD_STATE, findings).unwrap_or_default();
    let announced_install = read_meta(view, meta::INSTALLING, findings);
    let mut summary = RaftLogSummary {
        mark,
        last_index: mark.index,
        commit_index: hard_state.commit,
        announced_install,
        term_starts: Vec::new(),
    };
    let mut rows = 0;
    let mut term = mark.term;
    for row in view.rows(Table::RaftEntries, Vec::new(), None) {
        let row = row?;
        rows += 1;
        let Some(index) = keys::parse_number(&row.key) else {
            findings.add(Problem::BadKey, Table::RaftEntries, &row.key, "not an index");
            continue;
        };
        if index != summary.last_index + 1 {
            let detail = format!("the previous entry of the log is {}", summary.last_index);
            findings.add(Problem::OutOfOrder, Table::RaftEntries, &row.key, detail);
        }
        summary.last_index = index.max(summary.last_index);
        // `Check::Values` reports a damaged value.
        let Ok(body) = row.body else { continue };
        match decode_entry(&row.key, body) {
            Ok(entry) if entry.term < term => {
                let detail = format!("term {} after term {term}", entry.term);
                findings.add(Problem::OutOfOrder, Table::RaftEntries, &row.key, detail);
            }
            Ok(entry) => {
                if entry.term > term || summary.term_starts.is_empty() {
                    summary.term_starts.push(TermStart { index, term: entry.term });
                }
                term = entry.term;
                if let Err(reason) = check_payload(index, term, &entry.payload) {
                    findings.add(Problem::Undecodable, Table::RaftEntries, &row.key, reason);
                }
            }
            Err(_) => {
                findings.add(Problem::Undecodable, Table::RaftEntries, &row.key, "not a log entry");
            }
        }
    }
    check_hard_state(&summary, hard_state, term, findings);
    Ok((summary, rows))
}

fn check_hard_state(
    summary: &RaftLogSummary,
    state: HardState,
    last_log_term: u64,
    findings: &mut Findings,
) {
    let mut report = |problem, detail: String| {
        findings.add(problem, Table::RaftMeta, meta::HARD_STATE, detail);
    };
    if state.commit > summary.last_index {
        let detail = format!(
            "entry {} is committed, but the log ends at {}",
            state.commit, summary.last_index
        );
        report(Problem::LogTailLost, detail);
    }
    if state.term < last_log_term {
        let detail = format!("term {} is below the log's term {last_log_term}", state.term);
        report(Problem::HardStateBehind, detail);
    }
    if state.commit < summary.mark.index {
        let detail =
            format!("commit {} is below the log's mark {}", state.commit, summary.mark.index);
        report(Problem::HardStateBehind, detail);
    }
}

/// Checks that the ledger's last applied entry is consistent with the Raft log.
pub(super) fn check_ledger(summary: &RaftLogSummary, head: &HeadRecord, findings: &mut Findings) {
    let applied = head.applied;
    if let Some(mark) = summary.announced_install {
        let detail = format!("a snapshot of entry {} was being installed", mark.index);
        findings.add(Problem::InstallUnfinished, Table::RaftMeta, meta::INSTALLING, detail);
        if (applied.index, applied.term) == (mark.index, mark.term) {
            // The next start completes the installation, and resets the log to match the ledger.
            return;
        }
    }
    if applied.index < summary.mark.index {
        let detail = format!(
            "entry {} is applied, but the log starts after {}",
            applied.index, summary.mark.index
        );
        findings.add(Problem::LogStartsAfterLedger, Table::Meta, meta::HEAD, detail);
    } else if applied.index > summary.last_index {
        let detail = format!(
            "entry {} is applied, but the log ends at {}",
            applied.index, summary.last_index
        );
        findings.add(Problem::LogEndsBeforeLedger, Table::Meta, meta::HEAD, detail);
    } else if applied.index > 0 && summary.term(applied.index) != Some(applied.term) {
        let detail = format!("entry {} was applied with a different term", applied.index);
        findings.add(Problem::DiffersFromRaftLog, Table::Meta, meta::HEAD, detail);
    }
}

/// Checks that a payload is empty, a block with this index and term, or short enough to be a Raft
/// membership change.
fn check_payload(index: u64, term: u64, payload: &[u8]) -> Result<(), String> {
    match Block::decode(payload) {
        Ok(block) if (block.header.raft_index, block.header.term) == (index, term) => Ok(()),
        Ok(_) => Err("the block was signed for a different Raft index or term".into()),
        Err(_) if payload.len() <= MAX_MEMBERSHIP_CHANGE_BYTES => Ok(()),
        Err(error) => Err(error.to_string()),
    }
}

/// Reads a value of the Raft log's meta table. `Check::Values` reports a damaged value.
fn read_meta<T>(view: &View, key: &[u8], findings: &mut Findings) -> Option<T>
where
    T: for<'b> Decode<'b, ()> + Encode<()>,
{
    let bytes = view.get(Table::RaftMeta, key).ok()??;
    match decode(Table::RaftMeta, key, &bytes) {
        Ok(value) => Some(value),
        Err(error) => {
            findings.add(Problem::Undecodable, Table::RaftMeta, key, error);
            None
        }
    }
}
