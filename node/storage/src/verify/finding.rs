//! The problems that a check of a node's storage can report (*findings*), and their meanings.

use std::fmt;

use crate::{engine::Table, error::StorageError, keys};

/// Maximum number of findings retained per check: enough for a diagnosis, and a bound on memory for
/// a badly damaged disk.
pub const MAX_FINDINGS: usize = 100;

/// The kind of data that a finding affects, which determines the remedy.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Severity {
    /// No data is at risk: the node handles the problem automatically.
    Notice,
    /// Private records or their files, which cannot be restored from the ledger.
    Vault,
    /// An index or a hash that can be recomputed from intact data.
    Derived,
    /// Ledger data, which can be restored by executing blocks again or from a snapshot.
    Ledger,
    /// This node's votes, acknowledged entries or signatures. They cannot be restored, so the node
    /// must never run again under its id.
    Unrecoverable,
}

impl Severity {
    /// Returns the severity's name.
    pub fn name(self) -> &'static str {
        match self {
            Severity::Notice => "notice",
            Severity::Vault => "vault",
            Severity::Derived => "derived",
            Severity::Ledger => "ledger",
            Severity::Unrecoverable => "promise",
        }
    }

    fn hint(self) -> &'static str {
        match self {
            Severity::Notice => "no action is needed: the node handles this automatically",
            Severity::Vault => {
                "follow docs/operating/RECOVERY.md, \"A damaged vault\". If the vault still opens, a running node fetches the \
                 copies that partners hold; otherwise restore the vault from a backup"
            }
            Severity::Derived => "run `precinto fsck --repair` to recompute the data",
            Severity::Ledger => {
                "run `precinto fsck --repair` to rebuild the ledger from its blocks; if the ledger no longer opens, \
                 replace the node"
            }
            Severity::Unrecoverable => {
                "cannot be repaired: replace the node (`precinto node prepare`, `node replace`)"
            }
        }
    }
}

/// The kind of problem that a finding reports.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Problem {
    /// A store does not exist.
    StoreMissing,
    /// A store cannot be opened.
    StoreUnreadable,
    /// A store belongs to another node, network or installation.
    IdentityDiffers,
    /// The rest of a table cannot be read.
    TableUnreadable,
    /// A value differs from the one that was written under its key.
    BadValue,
    /// A value of a format that this release does not know.
    UnknownFormat,
    /// A key is invalid for its table.
    BadKey,
    /// A value has a valid checksum, but invalid contents.
    Undecodable,
    /// An item is missing, although other data refers to it.
    Missing,
    /// An item exists, although no other data refers to it.
    Surplus,
    /// An index, term, time or log size is out of sequence.
    OutOfOrder,
    /// The Raft log ends before the commit index.
    LogTailLost,
    /// The stored term or commit index (Raft's hard state) is lower than the Raft log requires.
    HardStateBehind,
    /// The Raft log starts after the ledger's last applied entry.
    LogStartsAfterLedger,
    /// The Raft log ends before the ledger's last applied entry.
    LogEndsBeforeLedger,
    /// The installation of a snapshot was interrupted.
    InstallUnfinished,
    /// A block in the ledger differs from the corresponding Raft log entry.
    DiffersFromRaftLog,
    /// A block does not link to the previous block.
    BrokenChain,
    /// A summary does not match its block.
    StaleSummary,
    /// A block or a checkpoint is not signed with its node's key from the registry.
    BadSignature,
    /// A node of the log's Merkle tree is not the hash of its children.
    WrongNode,
    /// A log root does not match the leaves.
    WrongRoot,
    /// A leaf does not match its block or outcome.
    WrongLeaf,
    /// The transaction index points to another transaction's outcome.
    WrongIndex,
    /// A record log's Merkle frontier does not match its entries.
    WrongFrontier,
    /// The state root does not match the stored state.
    WrongStateRoot,
    /// A checkpoint contradicts the log.
    CheckpointContradictsLog,
    /// A checkpoint covers more leaves than the log has.
    CheckpointAboveLog,
    /// The marker of the last signed checkpoint is missing, or is below this node's newest
    /// checkpoint.
    WrongLastSigned,
    /// A snapshot that is kept for peers is damaged.
    SnapshotDamaged,
    /// A stored value differs from the result of replaying the blocks.
    DiffersFromReplay,
    /// Two of the member's records have the same reference.
    DuplicateReference,
}

impl Problem {
    /// Stable name.
    pub fn code(self) -> &'static str {
        match self {
            Problem::StoreMissing => "store-missing",
            Problem::StoreUnreadable => "store-unreadable",
            Problem::IdentityDiffers => "identity-differs",
            Problem::TableUnreadable => "table-unreadable",
            Problem::BadValue => "bad-value",
            Problem::UnknownFormat => "unknown-format",
            Problem::BadKey => "bad-key",
            Problem::Undecodable => "undecodable",
            Problem::Missing => "missing",
            Problem::Surplus => "surplus",
            Problem::OutOfOrder => "out-of-order",
            Problem::LogTailLost => "log-tail-lost",
            Problem::HardStateBehind => "hard-state-behind",
            Problem::LogStartsAfterLedger => "log-starts-after-ledger",
            Problem::LogEndsBeforeLedger => "log-ends-before-ledger",
            Problem::InstallUnfinished => "install-unfinished",
            Problem::DiffersFromRaftLog => "not-the-ordered-block",
            Problem::BrokenChain => "broken-chain",
            Problem::StaleSummary => "stale-summary",
            Problem::BadSignature => "bad-signature",
            Problem::WrongNode => "wrong-node",
            Problem::WrongRoot => "wrong-root",
            Problem::WrongLeaf => "wrong-leaf",
            Problem::WrongIndex => "wrong-index",
            Problem::WrongFrontier => "wrong-frontier",
            Problem::WrongStateRoot => "wrong-state-root",
            Problem::CheckpointContradictsLog => "checkpoint-beside-log",
            Problem::CheckpointAboveLog => "checkpoint-above-log",
            Problem::WrongLastSigned => "wrong-signed",
            Problem::SnapshotDamaged => "snapshot-damaged",
            Problem::DiffersFromReplay => "differs-from-replay",
            Problem::DuplicateReference => "duplicate-reference",
        }
    }

    fn severity(self, table: Table) -> Severity {
        match (self, table) {
            (Problem::InstallUnfinished | Problem::SnapshotDamaged, _) => Severity::Notice,
            (
                Problem::IdentityDiffers
                | Problem::LogEndsBeforeLedger
                | Problem::WrongLastSigned
                | Problem::UnknownFormat,
                _,
            )
            | (_, Table::RaftEntries | Table::RaftMeta) => Severity::Unrecoverable,
            (Problem::TableUnreadable, _) => Severity::Ledger,
            (_, Table::Transactions | Table::LogNodes) => Severity::Derived,
            _ => Severity::Ledger,
        }
    }
}

/// One problem that a check found.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Finding {
    /// The kind of problem.
    pub problem: Problem,
    /// The kind of data that is affected.
    pub severity: Severity,
    /// The name of the affected table, or of a whole store.
    pub table: &'static str,
    /// The affected key in readable form: numbers in decimal, hashes in hex.
    pub key: String,
    /// A description of the inconsistency.
    pub detail: String,
}

impl Finding {
    /// Returns the recommended action for the node operator.
    pub fn hint(&self) -> &'static str {
        match self.problem {
            Problem::UnknownFormat => "a newer release wrote this data: use that release",
            Problem::IdentityDiffers => "restore this node's own data, or replace the node",
            Problem::DuplicateReference => {
                "withdraw one record of each pair with `precinto record withdraw`; if the other one was erased, \
                 with the reason `rights`"
            }
            _ => self.severity.hint(),
        }
    }
}

/// The findings that a check has collected so far.
#[derive(Default)]
pub(super) struct Findings {
    count: u64,
    retained: Vec<Finding>,
}

impl Findings {
    /// Adds a finding for `key` of `table`.
    pub(super) fn add(
        &mut self,
        problem: Problem,
        table: Table,
        key: &[u8],
        detail: impl fmt::Display,
    ) {
        self.add_with_severity(problem.severity(table), problem, (table, key), detail);
    }

    /// Adds a finding with an explicit severity, instead of deriving the severity from the problem
    /// and the table.
    pub(super) fn add_with_severity(
        &mut self,
        severity: Severity,
        problem: Problem,
        (table, key): (Table, &[u8]),
        detail: impl fmt::Display,
    ) {
        let key = format_key(table, key);
        let table = table.name();
        self.push(Finding { problem, severity, table, key, detail: detail.to_string() });
    }

    /// Adds a finding for the whole store `name`. `table` only determines the severity.
    pub(super) fn add_for_store(
        &mut self,
        problem: Problem,
        table: Table,
        name: &'static str,
        error: StorageError,
    ) {
        let severity = problem.severity(table);
        let detail = error.to_string();
        self.push(Finding { problem, severity, table: name, key: String::new(), detail });
    }

    fn push(&mut self, finding: Finding) {
        self.count += 1;
        if self.retained.len() == MAX_FINDINGS {
            if self.retained.iter().any(|retained| retained.severity >= finding.severity) {
                return;
            }
            // The list is full, but the new finding is more severe than all that it holds. Replace
            // the last one, because the most severe finding determines what can be repaired.
            self.retained.pop();
        }
        self.retained.push(finding);
    }

    /// Returns the total number of findings, and the findings that were retained.
    pub(super) fn into_parts(self) -> (u64, Vec<Finding>) {
        (self.count, self.retained)
    }
}

/// Formats a key for display.
///
/// Some tables store several consecutive items in one value, a *page*. The text for such a key ends
/// with the index of the page's first item.
fn format_key(table: Table, key: &[u8]) -> String {
    let number = |key: &[u8]| keys::parse_number(key).map(|number| number.to_string());
    let page = |key: &[u8]| {
        let (prefix, first) = keys::parse_page(key)?;
        Some(match prefix {
            [] => first.to_string(),
            [level] => format!("{level}/{first}"),
            prefix => format!("{}/{first}", keys::parse_number(prefix)?),
        })
    };
    let text = match table {
        Table::RaftMeta | Table::Meta => Some(String::from_utf8_lossy(key).into_owned()),
        Table::RaftEntries | Table::Blocks | Table::Summaries | Table::Evidence => number(key),
        Table::Leaves | Table::LogNodes | Table::Outcomes | Table::Events => page(key),
        Table::RecordEntries => keys::parse_record_entry(key)
            .map(|(state_key, index)| format!("{}/{index}", hex(state_key))),
        Table::Checkpoints => {
            keys::parse_checkpoint(key).map(|(node, size)| format!("{node}/{size}"))
        }
        Table::State | Table::RecordLogs | Table::Transactions => None,
    };
    text.unwrap_or_else(|| hex(key))
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_most_severe_finding_is_retained_beyond_the_limit() {
        let mut findings = Findings::default();
        for number in 0..=MAX_FINDINGS as u64 {
            findings.add(Problem::Missing, Table::Transactions, &number.to_be_bytes(), "");
        }
        findings.add(Problem::Missing, Table::RaftEntries, &keys::number(1), "");
        let (count, retained) = findings.into_parts();
        assert_eq!((count, retained.len()), (MAX_FINDINGS as u64 + 2, MAX_FINDINGS));
        assert_eq!(retained.iter().map(|it| it.severity).max(), Some(Severity::Unrecoverable));
    }
}
