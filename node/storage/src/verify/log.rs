//! Checks the ledger's Merkle log: its leaves, the tree nodes and roots computed from them, and the
//! contents of block leaves.
//!
//! Here, a *finding* is a problem that a check has detected in the stored data.

use precinto_protocol::{
    cbor,
    hash::Hash,
    leaf::BlockLeaf,
    log::{Frontier, leaf_hash},
};

use super::{
    CheckContext, Findings, Problem,
    run::{Lookup, NumberedScan, PageScan},
};
use crate::{
    engine::Table,
    error::StorageError,
    identity::decode,
    keys::{self, meta},
    ledger::{BlockSummary, HeadRecord},
    pages,
};

/// Checks the log, and returns the total number of leaves and tree nodes. `head` describes the
/// ledger at its newest block.
pub(super) fn check(
    context: &mut CheckContext<'_>,
    head: &HeadRecord,
) -> Result<u64, StorageError> {
    let Some(first_height) = context.earlier_results.first_height else { return Ok(0) };
    let ledger = context.ledger;
    let mut summaries = NumberedScan::new(ledger, Table::Summaries);
    let first_summary = read_summary(&mut summaries, first_height)?
        .ok_or_else(|| corrupt_summary(first_height, "failed to read the first block summary"))?;
    let mut scan = TreeScan::begin(context, &first_summary)?;
    scan.check_block(context, &first_summary)?;
    let mut is_head_checked = first_height == head.height;
    for height in first_height + 1..=head.height {
        // Other checks report an unreadable summary. Continue at the next block boundary.
        let Some(summary) = read_summary(&mut summaries, height)? else { continue };
        if summary.log_size < scan.frontier.size() || summary.log_size > head.frontier.size() {
            return Err(corrupt_summary(height, "the block's log size is out of order"));
        }
        scan.check_block(context, &summary)?;
        is_head_checked = height == head.height;
    }
    if is_head_checked && scan.frontier != head.frontier {
        let detail = "the frontier does not match the leaves";
        context.findings.add(Problem::WrongRoot, Table::Meta, meta::HEAD, detail);
    }
    scan.finish(context)
}

fn corrupt_summary(height: u64, reason: &str) -> StorageError {
    StorageError::corrupt(Table::Summaries.name(), &keys::number(height), reason)
}

/// Returns the summary at `height`, or `None` if it is missing or unreadable. Other checks report
/// those cases.
pub(super) fn read_summary(
    summaries: &mut NumberedScan<'_>,
    height: u64,
) -> Result<Option<BlockSummary>, StorageError> {
    match summaries.advance_to(height, &mut Findings::default())? {
        Lookup::Present(bytes) => Ok(decode(Table::Summaries, &keys::number(height), &bytes).ok()),
        Lookup::Unreadable | Lookup::Absent => Ok(None),
    }
}

/// A scan that recomputes the tree from the leaves, and compares it with the stored nodes.
struct TreeScan<'a> {
    frontier: Frontier,
    leaves: PageScan<'a>,
    /// The stored nodes, with one scan for each level.
    nodes: Vec<PageScan<'a>>,
    checked_nodes: u64,
}

impl<'a> TreeScan<'a> {
    fn begin(
        context: &mut CheckContext<'a>,
        first_summary: &BlockSummary,
    ) -> Result<TreeScan<'a>, StorageError> {
        let levels = 0..=u64::BITS as u8;
        let ledger = context.ledger;
        let mut nodes: Vec<_> =
            levels.map(|level| PageScan::new(ledger, Table::LogNodes, &[level])).collect();
        // Start at the last leaf of the ledger's first block. If the ledger started from a
        // snapshot, no earlier leaf is stored.
        let size = first_summary.log_size.saturating_sub(1);
        // The frontier has one complete subtree for each bit that is set in `size`.
        let mut subtrees = Vec::new();
        for level in (0..u64::BITS as u8).rev().filter(|level| size >> level & 1 == 1) {
            let index = (size >> level) - 1;
            match nodes[usize::from(level)].advance_to(&[level], index, context.findings)? {
                Lookup::Present(hash) => subtrees.push(to_hash(&hash)),
                Lookup::Unreadable => {}
                Lookup::Absent => {
                    let key = keys::page(&[level], index);
                    context.findings.add(
                        Problem::Missing,
                        Table::LogNodes,
                        &key,
                        "a log node from the snapshot is missing",
                    );
                }
            }
        }
        let frontier = Frontier::of(size, subtrees).ok_or_else(|| {
            corrupt_summary(first_summary.height, "failed to read the ledger's initial log nodes")
        })?;
        Ok(TreeScan {
            frontier,
            leaves: PageScan::new(ledger, Table::Leaves, &[]),
            nodes,
            checked_nodes: 0,
        })
    }

    /// Appends a block's leaves, and checks the resulting root and the block leaf.
    fn check_block(
        &mut self,
        context: &mut CheckContext<'_>,
        summary: &BlockSummary,
    ) -> Result<(), StorageError> {
        let last_leaf = self.append_up_to(context, summary.log_size)?;
        self.check_boundary(context, summary, last_leaf.as_deref());
        Ok(())
    }

    /// Appends the leaves up to `size`, and returns the last one, if it is readable.
    fn append_up_to(
        &mut self,
        context: &mut CheckContext<'_>,
        size: u64,
    ) -> Result<Option<Vec<u8>>, StorageError> {
        let mut last_leaf = None;
        for index in self.frontier.size()..size {
            last_leaf = match self.leaves.advance_to(&[], index, context.findings)? {
                Lookup::Present(leaf) => Some(leaf),
                Lookup::Unreadable => None,
                Lookup::Absent => {
                    let key = keys::page(&[], index);
                    context.findings.add(
                        Problem::Missing,
                        Table::Leaves,
                        &key,
                        "a leaf of the log is missing",
                    );
                    None
                }
            };
            let hash = match &last_leaf {
                Some(leaf) => leaf_hash(leaf),
                // The leaf is missing or unreadable. Continue with its hash, which is stored as a
                // tree node of level 0.
                None => stored_leaf_hash(context, index)?,
            };
            self.append(context, hash)?;
        }
        Ok(last_leaf)
    }

    fn append(&mut self, context: &mut CheckContext<'_>, leaf: Hash) -> Result<(), StorageError> {
        let mut completed = Vec::new();
        self.frontier.append_with(leaf, |level, index, hash| completed.push((level, index, *hash)));
        for (level, index, hash) in completed {
            self.checked_nodes += 1;
            let key = keys::page(&[level], index);
            match self.nodes[usize::from(level)].advance_to(&[level], index, context.findings)? {
                Lookup::Present(stored) if stored == hash.as_bytes() => {}
                Lookup::Present(_) => {
                    let detail = "the hash does not match the child nodes";
                    context.findings.add(Problem::WrongNode, Table::LogNodes, &key, detail);
                }
                Lookup::Absent => {
                    let detail = "a complete node of the log is missing";
                    context.findings.add(Problem::Missing, Table::LogNodes, &key, detail);
                }
                Lookup::Unreadable => {}
            }
        }
        Ok(())
    }

    /// Checks the log root and the block's own leaf against the block's summary.
    fn check_boundary(
        &self,
        context: &mut CheckContext<'_>,
        summary: &BlockSummary,
        leaf: Option<&[u8]>,
    ) {
        let key = keys::number(summary.height);
        if self.frontier.root() != summary.log_root {
            let detail = "the log root does not match the leaves";
            context.findings.add(Problem::WrongRoot, Table::Summaries, &key, detail);
        }
        let Some(leaf) = leaf else { return };
        let leaf_key = keys::page(&[], self.frontier.size() - 1);
        let Ok(leaf) = cbor::decode::<BlockLeaf>(leaf) else {
            let detail = "the block's last leaf is not a block leaf";
            context.findings.add(Problem::WrongLeaf, Table::Leaves, &leaf_key, detail);
            return;
        };
        let from_leaf = (leaf.height, leaf.content, leaf.time_ms, leaf.term, leaf.state_root);
        let from_summary = (
            summary.height,
            summary.content_hash,
            summary.time_ms,
            summary.raft_term,
            summary.state_root,
        );
        let outcomes = leaf.committed.checked_add(leaf.rejected);
        if from_leaf != from_summary || outcomes != Some(summary.outcome_count) {
            let detail =
                "height, content, time, term, state root or outcomes do not match the block leaf";
            context.findings.add(Problem::StaleSummary, Table::Summaries, &key, detail);
        }
    }

    fn finish(self, context: &mut CheckContext<'_>) -> Result<u64, StorageError> {
        let leaves = self.leaves.count;
        self.leaves.finish(context.findings)?;
        for level_scan in self.nodes {
            level_scan.finish(context.findings)?;
        }
        Ok(self.checked_nodes + leaves)
    }
}

fn stored_leaf_hash(context: &CheckContext<'_>, index: u64) -> Result<Hash, StorageError> {
    let stored = pages::get(context.ledger, Table::LogNodes, &[0], index)?;
    stored.map(|hash| to_hash(&hash)).ok_or_else(|| {
        let key = keys::page(&[], index);
        StorageError::corrupt(Table::Leaves.name(), &key, "both the leaf and its hash are missing")
    })
}

/// Converts a stored hash. A wrong length gives the zero hash, which matches no computed node.
fn to_hash(bytes: &[u8]) -> Hash {
    bytes.try_into().map_or(Hash::ZERO, Hash)
}
