//! Every active node ends with the whole history, unless a block was lost together with all nodes
//! that held it.

use std::{collections::BTreeMap, ops::RangeInclusive};

use precinto_protocol::{
    block::{Block, ExecutedBlock},
    identity::NodeId,
};

use crate::{Verdict, ensure, ledger::ObservedBlock};

const CHECKER: &str = "history";

/// The heights of the blocks in one ledger.
pub type Heights = RangeInclusive<u64>;

/// The ledgers that snapshots replaced. A node must not forget their blocks.
#[derive(Default)]
pub struct HistoryChecker {
    replaced: Vec<(NodeId, Heights)>,
}

impl HistoryChecker {
    /// Records that a snapshot replaced a node's ledger, which held the blocks at `heights`.
    pub fn replaced(&mut self, node: NodeId, heights: Heights) {
        self.replaced.push((node, heights));
    }

    /// Whether some block is neither in the present `ledgers` of the active nodes, nor in their
    /// earlier ones.
    pub fn is_lost(&self, ledgers: &BTreeMap<NodeId, Heights>) -> bool {
        let earlier = self.replaced.iter().filter(|(node, _)| ledgers.contains_key(node));
        let held: Vec<&Heights> = earlier.map(|(_, it)| it).chain(ledgers.values()).collect();
        let last = ledgers.values().map(|it| *it.end()).max().unwrap_or(0);
        (1..=last).any(|height| !held.iter().any(|it| it.contains(&height)))
    }
}

/// Compares the blocks that a node serves to an auditor with all blocks after the genesis.
///
/// # Errors
/// A block is missing, or differs from the executed one.
pub fn expect_complete(
    node: NodeId,
    served: &[ExecutedBlock],
    executed: &[ObservedBlock],
) -> Verdict {
    ensure(served.len() == executed.len(), CHECKER, || {
        format!("node {node} serves {} of {} blocks from height 1 on", served.len(), executed.len())
    })?;
    served.iter().zip(executed).try_for_each(|(served, executed)| {
        let block = Block::decode(&served.block);
        let same = block.is_ok_and(|it| it.header.content == executed.content);
        ensure(same && served.state_root == executed.state_root, CHECKER, || {
            format!("node {node} serves another block than {executed:?}")
        })
    })
}

#[cfg(test)]
mod tests {
    use precinto_protocol::{
        block::{BlockContent, BlockPlace, Origin},
        hash::Hash,
        keys::SigningKey,
    };

    use super::*;

    fn block(height: u64) -> (ExecutedBlock, ObservedBlock) {
        let origin = Origin { channel: Hash::ZERO, epoch: 0 };
        let state_root = Hash::ZERO;
        let place = BlockPlace { origin, term: 1, raft_index: height, previous: Hash::ZERO };
        let content = BlockContent::new(height, vec![vec![1]]);
        let block = Block::sign(&content, place, &SigningKey::from_seed(&[1; 32]));
        let seen = ObservedBlock {
            height,
            raft_index: height,
            content: block.header.content,
            time_ms: height,
            state_root,
            log_size: height,
            log_root: Hash::ZERO,
        };
        (ExecutedBlock { block: block.encode(), state_root }, seen)
    }

    #[test]
    fn a_missing_or_different_block_is_found() {
        let (mut served, executed): (Vec<_>, Vec<_>) = (1..=3).map(block).unzip();
        assert_eq!(expect_complete(1, &served, &executed), Ok(()));
        assert!(expect_complete(1, &served[..2], &executed).is_err());
        assert!(expect_complete(1, &served[1..], &executed[..2]).is_err());
        served[1].state_root = Hash([1; 32]);
        assert!(expect_complete(1, &served, &executed).is_err());
    }

    #[test]
    fn only_a_block_that_no_active_node_ever_held_is_lost() {
        let mut checker = HistoryChecker::default();
        checker.replaced(1, 1..=4);
        checker.replaced(3, 1..=8);
        assert!(!checker.is_lost(&[(1, 8..=9), (2, 5..=9)].into()));
        assert!(checker.is_lost(&[(1, 8..=9), (2, 6..=9)].into()));
    }
}
