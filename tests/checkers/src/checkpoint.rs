//! Checks that all checkpoints cover the same log, and that no node signs a smaller or conflicting
//! checkpoint.

use std::collections::BTreeMap;

use precinto_protocol::{hash::Hash, identity::NodeId, membership::Membership};

use crate::{Verdict, ensure};

const CHECKER: &str = "checkpoint";

/// Every checkpoint that a node has released to its peers.
#[derive(Default)]
pub struct CheckpointChecker {
    /// For each log size, the first node that released a checkpoint, and the checkpoint's root.
    released: BTreeMap<u64, (NodeId, Hash)>,
    /// The largest size that each node ever released.
    largest: BTreeMap<NodeId, u64>,
}

impl CheckpointChecker {
    /// Creates an empty checker.
    pub fn new() -> CheckpointChecker {
        CheckpointChecker::default()
    }

    /// Records that a node released a checkpoint.
    ///
    /// # Errors
    /// The node released a larger checkpoint before, even before a crash, or another root was
    /// released for this size.
    pub fn released(&mut self, node: NodeId, size: u64, root: Hash) -> Verdict {
        let largest = self.largest.entry(node).or_insert(size);
        let before = *largest;
        *largest = before.max(size);
        ensure(before <= size, CHECKER, || {
            format!("node {node} signed size {size} after it had signed {before}")
        })?;
        let (other, known) = *self.released.entry(size).or_insert((node, root));
        ensure(known == root, CHECKER, || {
            format!("nodes {other} and {node} signed roots {known} and {root} of size {size}")
        })
    }

    /// Checks the largest signed size that a node finds on its disk at startup (0 for none).
    ///
    /// # Errors
    /// The node released a larger checkpoint, so it could now sign a conflicting one.
    pub fn restarted(&self, node: NodeId, remembered: u64) -> Verdict {
        let released = self.largest.get(&node).copied().unwrap_or_default();
        ensure(released <= remembered, CHECKER, || {
            format!("node {node} released size {released} and remembers {remembered}")
        })
    }

    /// Checks every released checkpoint against `blocks`, which lists the log's size and root after
    /// each block.
    ///
    /// # Errors
    /// A checkpoint has a size at which no block ends, or has another root.
    pub fn expect_one_log(&self, blocks: impl IntoIterator<Item = (u64, Hash)>) -> Verdict {
        let log: BTreeMap<u64, Hash> = blocks.into_iter().collect();
        self.released.iter().try_for_each(|(size, (node, root))| {
            let known = log.get(size);
            ensure(known == Some(root), CHECKER, || {
                format!("node {node} signed root {root} of size {size}; the log has {known:?}")
            })
        })
    }

    /// A recovery cuts the log at `size`. The survivors stay bound by what they signed.
    pub fn cut(&mut self, size: u64, survivors: &Membership) {
        self.released.retain(|signed, (node, _)| *signed <= size || survivors.contains(*node));
        self.largest.retain(|node, _| survivors.contains(*node));
    }

    /// Number of sizes that were signed.
    pub fn sizes(&self) -> usize {
        self.released.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const A: Hash = Hash([1; 32]);
    const B: Hash = Hash([2; 32]);

    fn signed() -> CheckpointChecker {
        let mut checker = CheckpointChecker::new();
        checker.released(1, 10, A).expect("the first");
        checker.released(2, 10, A).expect("the same");
        checker.released(1, 20, B).expect("larger");
        checker.released(1, 20, B).expect("sent again");
        checker
    }

    #[test]
    fn signatures_of_one_log_pass() {
        let checker = signed();
        assert_eq!(checker.restarted(1, 20), Ok(()));
        assert_eq!(checker.restarted(3, 0), Ok(()));
        assert_eq!(checker.expect_one_log([(5, B), (10, A), (20, B), (30, A)]), Ok(()));
        assert_eq!(checker.sizes(), 2);
    }

    #[test]
    fn a_smaller_size_or_another_root_is_found() {
        assert!(signed().released(1, 10, A).is_err());
        assert!(signed().released(2, 20, A).is_err());
        assert!(signed().restarted(1, 10).is_err());
    }

    #[test]
    fn a_signature_beside_the_log_is_found() {
        assert!(signed().expect_one_log([(10, A), (20, A)]).is_err());
        assert!(signed().expect_one_log([(10, A), (19, B)]).is_err());
    }
}
