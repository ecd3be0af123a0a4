//! Checks the log: its leaves, the tree nodes and roots computed from them, and the contents of
//! block leaves.

use precinto_protocol::{
    cbor,
    hash::Hash,
    leaf::BlockLeaf,
    log::{Frontier, leaf_hash},
};

use super::{
    Findings, Pass, Problem,
    run::{At, Numbered, Run},
};
use crate::{
    engine::Table,
    error::StorageError,
    identity::decode,
    keys::{self, meta},
    ledger::{BlockSummary, HeadRecord},
    pages,
};

/// Checks the log, and returns the total number of leaves and nodes.
pub(super) fn check(pass: &mut Pass<'_>, head: &HeadRecord) -> Result<u64, StorageError> {
    let Some(begins_at) = pass.facts.begins_at else { return Ok(0) };
    let ledger = pass.ledger;
    let mut summaries = Numbered::new(ledger, Table::Summaries);
    let begin = summary(&mut summaries, begins_at)?
        .ok_or_else(|| unknown(begins_at, "failed to read the first block summary"))?;
    let mut walk = Walk::begin(pass, &begin)?;
    walk.block(pass, &begin)?;
    let mut checked_head = begins_at == head.height;
    for height in begins_at + 1..=head.height {
        // Other checks report an unreadable summary. Continue at the next block boundary.
        let Some(summary) = summary(&mut summaries, height)? else { continue };
        if summary.log_size < walk.frontier.size() || summary.log_size > head.frontier.size() {
            return Err(unknown(height, "the block's log size is out of order"));
        }
        walk.block(pass, &summary)?;
        checked_head = height == head.height;
    }
    if checked_head && walk.frontier != head.frontier {
        let detail = "the frontier does not match the leaves";
        pass.found.add(Problem::WrongRoot, Table::Meta, meta::HEAD, detail);
    }
    walk.finish(pass)
}

fn unknown(height: u64, reason: &str) -> StorageError {
    StorageError::corrupt(Table::Summaries.name(), &keys::number(height), reason)
}

/// Returns the summary at `height`, if it is readable. Other checks report one that is not.
pub(super) fn summary(
    summaries: &mut Numbered<'_>,
    height: u64,
) -> Result<Option<BlockSummary>, StorageError> {
    match summaries.at(height, &mut Findings::default())? {
        At::There(bytes) => Ok(decode(Table::Summaries, &keys::number(height), &bytes).ok()),
        At::Unreadable | At::Absent => Ok(None),
    }
}

/// A scan that recomputes the tree from the leaves, and compares it with the stored nodes.
struct Walk<'a> {
    frontier: Frontier,
    leaves: Run<'a>,
    /// The stored nodes, with one scan for each level.
    nodes: Vec<Run<'a>>,
    rows: u64,
}

impl<'a> Walk<'a> {
    fn begin(pass: &mut Pass<'a>, begin: &BlockSummary) -> Result<Walk<'a>, StorageError> {
        let levels = 0..=u64::BITS as u8;
        let ledger = pass.ledger;
        let mut nodes: Vec<_> =
            levels.map(|level| Run::new(ledger, Table::LogNodes, &[level])).collect();
        // A snapshot includes the leaf of its block.
        let size = begin.log_size.saturating_sub(1);
        let mut subtrees = Vec::new();
        for level in (0..u64::BITS as u8).rev().filter(|level| size >> level & 1 == 1) {
            let index = (size >> level) - 1;
            match nodes[usize::from(level)].at(&[level], index, pass.found)? {
                At::There(hash) => subtrees.push(to_hash(&hash)),
                At::Unreadable => {}
                At::Absent => {
                    let key = keys::page(&[level], index);
                    pass.found.add(
                        Problem::Missing,
                        Table::LogNodes,
                        &key,
                        "a log node from the snapshot is missing",
                    );
                }
            }
        }
        let frontier = Frontier::of(size, subtrees).ok_or_else(|| {
            unknown(begin.height, "failed to read the ledger's initial log nodes")
        })?;
        Ok(Walk { frontier, leaves: Run::new(ledger, Table::Leaves, &[]), nodes, rows: 0 })
    }

    /// Appends a block's leaves, and checks the resulting root and the block leaf.
    fn block(&mut self, pass: &mut Pass<'_>, summary: &BlockSummary) -> Result<(), StorageError> {
        let last = self.to(pass, summary.log_size)?;
        self.check_boundary(pass, summary, last.as_deref());
        Ok(())
    }

    /// Appends the leaves up to `size`, and returns the last one, if it is readable.
    fn to(&mut self, pass: &mut Pass<'_>, size: u64) -> Result<Option<Vec<u8>>, StorageError> {
        let mut last = None;
        for index in self.frontier.size()..size {
            last = match self.leaves.at(&[], index, pass.found)? {
                At::There(leaf) => Some(leaf),
                At::Unreadable => None,
                At::Absent => {
                    let key = keys::page(&[], index);
                    pass.found.add(
                        Problem::Missing,
                        Table::Leaves,
                        &key,
                        "a leaf of the log is missing",
                    );
                    None
                }
            };
            let hash = match &last {
                Some(leaf) => leaf_hash(leaf),
                // Continue with the stored hash of the leaf.
                None => stored_leaf_hash(pass, index)?,
            };
            self.append(pass, hash)?;
        }
        Ok(last)
    }

    fn append(&mut self, pass: &mut Pass<'_>, leaf: Hash) -> Result<(), StorageError> {
        let mut completed = Vec::new();
        self.frontier.append_with(leaf, |level, index, hash| completed.push((level, index, *hash)));
        for (level, index, hash) in completed {
            self.rows += 1;
            let key = keys::page(&[level], index);
            match self.nodes[usize::from(level)].at(&[level], index, pass.found)? {
                At::There(stored) if stored == hash.as_bytes() => {}
                At::There(_) => {
                    let detail = "the hash does not match the child nodes";
                    pass.found.add(Problem::WrongNode, Table::LogNodes, &key, detail);
                }
                At::Absent => {
                    let detail = "a complete node of the log is missing";
                    pass.found.add(Problem::Missing, Table::LogNodes, &key, detail);
                }
                At::Unreadable => {}
            }
        }
        Ok(())
    }

    /// Checks the log root and the block's own leaf against the block's summary.
    fn check_boundary(&self, pass: &mut Pass<'_>, summary: &BlockSummary, leaf: Option<&[u8]>) {
        let key = keys::number(summary.height);
        if self.frontier.root() != summary.log_root {
            let detail = "the log root does not match the leaves";
            pass.found.add(Problem::WrongRoot, Table::Summaries, &key, detail);
        }
        let Some(leaf) = leaf else { return };
        let index = keys::page(&[], self.frontier.size() - 1);
        let Ok(leaf) = cbor::decode::<BlockLeaf>(leaf) else {
            let detail = "the block's last leaf is not a block leaf";
            pass.found.add(Problem::WrongLeaf, Table::Leaves, &index, detail);
            return;
        };
        let says = (leaf.height, leaf.content, leaf.time_ms, leaf.term, leaf.state_root);
        let summary_says = (
            summary.height,
            summary.content,
            summary.time_ms,
            summary.raft_term,
            summary.state_root,
        );
        let outcomes = leaf.committed.checked_add(leaf.rejected);
        if says != summary_says || outcomes != Some(summary.outcomes) {
            let detail =
                "height, content, time, term, state root or outcomes do not match the block leaf";
            pass.found.add(Problem::StaleSummary, Table::Summaries, &key, detail);
        }
    }

    fn finish(self, pass: &mut Pass<'_>) -> Result<u64, StorageError> {
        let leaves = self.leaves.count;
        self.leaves.finish(pass.found)?;
        for run in self.nodes {
            run.finish(pass.found)?;
        }
        Ok(self.rows + leaves)
    }
}

fn stored_leaf_hash(pass: &Pass<'_>, index: u64) -> Result<Hash, StorageError> {
    let stored = pages::get(pass.ledger, Table::LogNodes, &[0], index)?;
    stored.map(|hash| to_hash(&hash)).ok_or_else(|| {
        let key = keys::page(&[], index);
        StorageError::corrupt(Table::Leaves.name(), &key, "both the leaf and its hash are missing")
    })
}

/// Converts a stored hash. A wrong length gives the zero hash, which matches no computed node.
fn to_hash(bytes: &[u8]) -> Hash {
    bytes.try_into().map_or(Hash::ZERO, Hash)
}
