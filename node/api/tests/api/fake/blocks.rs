//! The blocks of the fake node.

use precinto_ports::{BlockSummary, Cut};
use precinto_protocol::{
    hash::Hash,
    keys::SigningKey,
    leaf::{BlockLeaf, LEAF_VERSION, LeafKind},
};

use super::{CHANNEL, FakeNode, TIME_MS};

impl FakeNode {
    /// Starts the next epoch after the block at `height`, and discards the later events.
    pub(crate) fn recover(&self, height: u64) {
        let mut seen = self.seen();
        seen.events.retain(|event| event.cursor.height <= height);
        seen.epochs.current += 1;
        seen.epochs.cuts.push(Cut { height, completed_ms: TIME_MS, has_lost_own_node: false });
    }

    pub(super) fn summary(height: u64) -> BlockSummary {
        BlockSummary {
            leaf: BlockLeaf {
                version: LEAF_VERSION,
                kind: LeafKind::Block,
                channel: CHANNEL,
                epoch: 0,
                height,
                previous: Hash([1; 32]),
                content: Hash([2; 32]),
                time_ms: TIME_MS,
                term: 3,
                leader_signature: Hash([3; 32]),
                state_root: Hash([4; 32]),
                committed: 1,
                rejected: 1,
                signer_set_version: 1,
                signer_set: Hash([5; 32]),
                protocol_version: 1,
            },
            raft_index: height + 5,
            leader: SigningKey::from_seed(&[5; 32]).key_id(),
        }
    }
}
