//! Verifies all of a node's stored data, as far as that is possible without executing blocks.
//!
//! # Mental model
//! An [`Examination`] opens both stores of a stopped node, and repairs, completes and removes
//! nothing. Each [`Check`] scans some tables in key order, and reports each inconsistency as a
//! [`Finding`]. Checks are independent: only [`Check::Values`] reports an unreadable value, and the
//! other checks skip that value.
//!
//! This is the only part of storage that decodes the stored data. It knows the protocol's formats
//! (blocks, leaves, log, state tree, checkpoints), but no rules of execution. Only a replay shows
//! whether the state follows from the blocks; [`differences`] compares the stored ledger with the
//! replayed one.
//!
//! A ledger that started from a snapshot has no earlier blocks, leaves, outcomes or events. Its
//! remaining data is checked as usual, and [`Examination::first_height`] reports where the ledger
//! starts.
//!
//! # Invariants
//! * Memory is bounded by one page per table, except for the state tree.
//! * Each check counts all findings, and retains at most [`MAX_FINDINGS`], including one of the
//!   highest severity.

mod blocks;
mod checkpoints;
mod finding;
mod index;
mod log;
mod raft;
mod record_logs;
mod replayed;
mod run;
mod snapshots;
mod state;
mod values;

use precinto_protocol::{block::Block, hash::Hash, identity::NodeId};

pub use finding::{Finding, MAX_FINDINGS, Problem, Severity};
pub use replayed::differences;

use crate::{
    channel::ChannelDirectory,
    engine::{Store, Table, View},
    error::StorageError,
    identity::{StorageIdentity, decode},
    keys::{self, meta},
    ledger::{HeadRecord, LedgerView},
    raft_log::decode_entry,
};
use finding::Findings;
use raft::RaftLogSummary;

/// A part of the examination.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Check {
    /// Both stores exist, can be opened, and belong to this node.
    Stores,
    /// Every value of every table has a known format and a valid checksum.
    Values,
    /// The Raft log has no gap, and is consistent with the hard state and the ledger.
    RaftLog,
    /// Blocks are chained and signed, and match the Raft log and their summaries.
    Blocks,
    /// Leaves, nodes and roots of the ledger's Merkle log.
    Log,
    /// Outcomes, and the index of transactions.
    Outcomes,
    /// Events.
    Events,
    /// Entries of record logs, and their commitments.
    RecordLogs,
    /// The root of the state tree.
    State,
    /// Signed checkpoints and evidence.
    Checkpoints,
    /// The newest snapshot that is served to peers.
    Snapshots,
}

impl Check {
    /// All checks, in the order in which they are run.
    pub const ALL: [Check; 11] = [
        Check::Stores,
        Check::Values,
        Check::RaftLog,
        Check::Blocks,
        Check::Log,
        Check::Outcomes,
        Check::Events,
        Check::RecordLogs,
        Check::State,
        Check::Checkpoints,
        Check::Snapshots,
    ];

    /// Returns the check's name.
    pub fn name(self) -> &'static str {
        match self {
            Check::Stores => "stores",
            Check::Values => "values",
            Check::RaftLog => "raft-log",
            Check::Blocks => "blocks",
            Check::Log => "log",
            Check::Outcomes => "outcomes",
            Check::Events => "events",
            Check::RecordLogs => "record-logs",
            Check::State => "state",
            Check::Checkpoints => "checkpoints",
            Check::Snapshots => "snapshots",
        }
    }
}

/// The result of one check.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CheckReport {
    /// The check that was run.
    pub check: Check,
    /// Number of rows, entries or items examined.
    pub rows: u64,
    /// Total number of findings; at most [`MAX_FINDINGS`] of them are in `findings`.
    pub finding_count: u64,
    /// The retained findings.
    pub findings: Vec<Finding>,
    /// The reason why the check could not be completed, if any.
    pub incomplete_reason: Option<String>,
}

/// A node's storage under examination.
pub struct Examination {
    directory: ChannelDirectory,
    identity: StorageIdentity,
    raft: Option<View>,
    ledger: Option<View>,
    /// The problems found while opening the stores, which [`Check::Stores`] reports.
    open_findings: Findings,
    earlier_results: EarlierResults,
}

/// Results that earlier checks pass to later checks.
#[derive(Default)]
struct EarlierResults {
    raft_log: Option<RaftLogSummary>,
    head: Option<HeadRecord>,
    first_height: Option<u64>,
}

/// The inputs of one ledger check, and the collector of its findings.
struct CheckContext<'a> {
    genesis: Hash,
    node: NodeId,
    raft: Option<&'a View>,
    ledger: &'a View,
    earlier_results: &'a EarlierResults,
    findings: &'a mut Findings,
}

/// The number of rows examined, or the error that stopped the check.
type CheckResult = Result<u64, StorageError>;

impl Examination {
    /// Opens the storage of `node` on the network of `genesis`. A store that cannot be opened is
    /// reported as a finding.
    ///
    /// # Errors
    /// [`StorageError::Missing`] if there is no storage, [`StorageError::InUse`] if the node is
    /// running, and I/O errors.
    pub fn open(
        directory: &ChannelDirectory,
        node: NodeId,
        genesis: &Hash,
    ) -> Result<Examination, StorageError> {
        let mut open_findings = Findings::default();
        let stores = directory.open_stores()?;
        let raft = identify_store(stores.raft, Table::RaftMeta, "raft", &mut open_findings)?;
        let ledger = identify_store(stores.ledger, Table::Meta, "ledger", &mut open_findings)?;
        let identity = match (&raft, &ledger) {
            (Some((_, identity)), _) | (None, Some((_, identity))) => *identity,
            (None, None) => StorageIdentity { storage_id: [0; 16], node, genesis: *genesis },
        };
        let identity_differs = [&raft, &ledger].into_iter().flatten().any(|(_, stored)| {
            (stored.node, stored.genesis) != (node, *genesis) || *stored != identity
        });
        if identity_differs {
            let detail = "the stores belong to a different node, network or installation";
            open_findings.add(Problem::IdentityDiffers, Table::RaftMeta, meta::IDENTITY, detail);
        }
        let raft = raft.map(|(store, _)| store.view());
        let ledger = ledger.map(|(store, _)| store.view());
        let directory = directory.clone();
        let earlier_results = EarlierResults::default();
        Ok(Examination { directory, identity, raft, ledger, open_findings, earlier_results })
    }

    /// Returns the height at which the ledger starts: 0, or more if it started from a snapshot.
    /// Known after [`Check::RaftLog`] has run.
    pub fn first_height(&self) -> Option<u64> {
        self.earlier_results.first_height
    }

    /// Returns the storage's identity: its id, its node and its genesis.
    pub fn identity(&self) -> StorageIdentity {
        self.identity
    }

    /// Returns a view of the possibly damaged ledger, or `None` if the ledger cannot be opened.
    pub fn ledger(&self) -> Option<LedgerView> {
        self.ledger.clone().map(LedgerView::new)
    }

    /// The height of the newest block. Known once [`Check::RaftLog`] was run.
    pub fn height(&self) -> Option<u64> {
        self.earlier_results.head.as_ref().map(|head| head.height)
    }

    /// Returns the greatest height that has a summary. This gives the newest block's height when
    /// the head is unreadable.
    pub fn last_summary_height(&self) -> Option<u64> {
        let summaries = self.ledger.as_ref()?.rows(Table::Summaries, Vec::new(), None);
        keys::parse_number(&summaries.map_while(Result::ok).last()?.key)
    }

    /// Returns the committed block at `height`. The block must link to `previous`, the content hash
    /// of the block before it. Tries the ledger's copy first, and then the first block that follows
    /// the Raft index `after_index` in the Raft log. Returns `None` if neither links to `previous`.
    /// Run [`Check::RaftLog`] first.
    ///
    /// # Errors
    /// I/O errors.
    pub fn next_block(
        &self,
        height: u64,
        after_index: u64,
        previous: &Hash,
    ) -> Result<Option<Vec<u8>>, StorageError> {
        let links_to_previous = |bytes: &Vec<u8>| {
            Block::decode(bytes).is_ok_and(|block| block.header.previous == *previous)
        };
        let stored =
            self.ledger.as_ref().map(|view| view.get(Table::Blocks, &keys::number(height)));
        if let Some(Ok(Some(bytes))) = stored
            && links_to_previous(&bytes)
        {
            return Ok(Some(bytes));
        }
        let (Some(raft), Some(summary)) = (&self.raft, &self.earlier_results.raft_log) else {
            return Ok(None);
        };
        let applied = self.earlier_results.head.as_ref().map_or(0, |head| head.applied.index);
        let last = summary.commit_index.max(applied).min(summary.last_index);
        // The Raft log starts after `mark`, the last compacted entry.
        if after_index < summary.mark.index || after_index >= last {
            return Ok(None);
        }
        let from = keys::number(after_index + 1).to_vec();
        let to = keys::number(last + 1).to_vec();
        for pair in raft.scan(Table::RaftEntries, from, Some(to)) {
            let (key, body) = pair?;
            let payload = decode_entry(&key, body)?.payload;
            if Block::decode(&payload).is_ok() {
                return Ok(links_to_previous(&payload).then_some(payload));
            }
        }
        Ok(None)
    }

    /// Runs a check. The caller must first run the checks that precede it in [`Check::ALL`].
    pub fn run(&mut self, check: Check) -> CheckReport {
        let mut findings = Findings::default();
        let check_result = match check {
            Check::Stores => {
                findings = std::mem::take(&mut self.open_findings);
                Ok(u64::from(self.raft.is_some()) + u64::from(self.ledger.is_some()))
            }
            Check::Values => {
                Ok(values::check(self.raft.as_ref(), self.ledger.as_ref(), &mut findings))
            }
            Check::RaftLog => self.check_raft_log(&mut findings),
            Check::Snapshots => snapshots::check(&self.directory, &mut findings),
            _ => self.run_ledger_check(check, &mut findings),
        };
        let (rows, incomplete_reason) = match check_result {
            Ok(rows) => (rows, None),
            Err(error) => (0, Some(describe_error(&error))),
        };
        let (finding_count, findings) = findings.into_parts();
        CheckReport { check, rows, finding_count, findings, incomplete_reason }
    }

    fn check_raft_log(&mut self, findings: &mut Findings) -> CheckResult {
        self.earlier_results.head = self.read_head(findings);
        self.earlier_results.first_height = self.ledger.as_ref().and_then(first_height);
        let raft = self.raft.as_ref().ok_or_else(|| not_open_error("raft"))?;
        let (summary, rows) = raft::check(raft, findings)?;
        if let Some(head) = &self.earlier_results.head {
            raft::check_ledger(&summary, head, findings);
        }
        self.earlier_results.raft_log = Some(summary);
        Ok(rows)
    }

    fn read_head(&self, findings: &mut Findings) -> Option<HeadRecord> {
        let table = Table::Meta;
        let key = meta::HEAD;
        // `Check::Values` reports a damaged value.
        let bytes = self.ledger.as_ref()?.get(table, key).ok()??;
        match decode(table, key, &bytes) {
            Ok(head) => Some(head),
            Err(error) => {
                findings.add(Problem::Undecodable, table, key, error);
                None
            }
        }
    }

    fn run_ledger_check(&mut self, check: Check, findings: &mut Findings) -> CheckResult {
        let ledger = self.ledger.as_ref().ok_or_else(|| not_open_error("ledger"))?;
        let Some(head) = &self.earlier_results.head else {
            return check_without_head(ledger);
        };
        let mut context = CheckContext {
            genesis: self.identity.genesis,
            node: self.identity.node,
            raft: self.raft.as_ref(),
            ledger,
            earlier_results: &self.earlier_results,
            findings,
        };
        match check {
            Check::Blocks => blocks::check(&mut context, head),
            Check::Log => log::check(&mut context, head),
            Check::Outcomes => index::check_outcomes(&mut context),
            Check::Events => index::check_events(&mut context),
            Check::RecordLogs => record_logs::check(&mut context),
            Check::State => state::check(&mut context, head),
            _ => checkpoints::check(&mut context, head),
        }
    }
}

/// The first height that has a summary.
fn first_height(ledger: &View) -> Option<u64> {
    let first = ledger.rows(Table::Summaries, Vec::new(), None).next();
    keys::parse_number(&first?.ok()?.key)
}

/// Describes an error, without the advice that its message includes.
fn describe_error(error: &StorageError) -> String {
    match error {
        StorageError::Corrupt { table, key, reason } => {
            format!("table {table}, key {key}: {reason}")
        }
        other => other.to_string(),
    }
}

/// Checks a ledger that has no readable head. Such a ledger is valid only if the genesis is not
/// committed yet.
fn check_without_head(ledger: &View) -> CheckResult {
    let first_summary = ledger.rows(Table::Summaries, Vec::new(), None).next();
    let is_head_absent = matches!(ledger.get(Table::Meta, meta::HEAD), Ok(None));
    if is_head_absent && first_summary.is_none() {
        return Ok(0);
    }
    Err(StorageError::corrupt(Table::Meta.name(), meta::HEAD, "the ledger's head cannot be read"))
}

fn not_open_error(store: &str) -> StorageError {
    StorageError::Io(format!("the store {store} could not be opened"))
}

/// Returns the store and its identity, or adds a finding if either is unreadable.
fn identify_store(
    opened: Result<Store, StorageError>,
    table: Table,
    name: &'static str,
    findings: &mut Findings,
) -> Result<Option<(Store, StorageIdentity)>, StorageError> {
    let result = opened.and_then(|store| {
        let identity = StorageIdentity::read(&store, table)?;
        Ok((store, identity))
    });
    match result {
        Ok(store) => Ok(Some(store)),
        Err(error @ StorageError::InUse { .. }) => Err(error),
        // A permission error does not mean damage, so return it instead of adding a finding.
        Err(error) if error.is_permission_denied() => Err(error),
        Err(error @ StorageError::Missing { .. }) => {
            findings.add_for_store(Problem::StoreMissing, table, name, error);
            Ok(None)
        }
        Err(error) => {
            findings.add_for_store(Problem::StoreUnreadable, table, name, error);
            Ok(None)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_denied_permission_is_an_error_and_not_damage() {
        let is_finding = |errno| {
            let opened = Err(std::io::Error::from_raw_os_error(errno).into());
            identify_store(opened, Table::Meta, "ledger", &mut Findings::default()).is_ok()
        };
        assert!(!is_finding(13), "EACCES must be returned as an error");
        assert!(is_finding(5), "EIO must be reported as a finding");
    }
}
