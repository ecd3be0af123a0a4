//! Checks that the nodes agree, and that no acknowledged transaction is lost or duplicated.

use std::collections::BTreeMap;

use precinto_client::{
    Client,
    types::{BlockDetail, Status},
};
use precinto_protocol::{hash::Hash, transaction::TransactionId};

use crate::{
    load::Acknowledged,
    network::Network,
    wait::{PATIENCE, eventually},
};

/// The height and the roots of a node's ledger.
#[derive(Debug, PartialEq)]
struct LedgerHead {
    height: u64,
    log_size: u64,
    log_root: Hash,
    state_root: Hash,
}

/// Waits until these nodes have the same height, asserts that they have the same roots, and returns
/// the height.
pub async fn assert_agreement(network: &Network, ids: &[u64]) -> u64 {
    let what = format!("nodes {ids:?} arrive at one height");
    let heads = eventually(&what, PATIENCE, async || {
        let mut heads: Vec<(u64, LedgerHead)> = Vec::new();
        for &id in ids {
            let status = network.client(id).status().await.ok()?;
            assert_eq!(status.halted, None, "node {id} halted");
            let head = LedgerHead {
                height: status.as_of.height,
                log_size: status.log_size,
                log_root: status.log_root,
                state_root: status.state_root,
            };
            heads.push((id, head));
        }
        let same_height = heads.windows(2).all(|pair| pair[0].1.height == pair[1].1.height);
        same_height.then_some(heads)
    })
    .await;
    for (id, head) in &heads {
        assert_eq!(*head, heads[0].1, "nodes {id} and {} disagree: {heads:?}", heads[0].0);
    }
    heads[0].1.height
}

/// Asserts that these nodes have the same blocks, and that every acknowledged transaction is
/// committed exactly once, at the reported height.
pub async fn assert_nothing_lost(network: &Network, ids: &[u64], acknowledged: &[Acknowledged]) {
    assert!(!acknowledged.is_empty(), "nothing was acknowledged: nothing is shown");
    let height = assert_agreement(network, ids).await;
    let first = blocks(&network.client(ids[0]), 1, height).await;
    for &id in &ids[1..] {
        let other = blocks(&network.client(id), 1, height).await;
        assert_same_blocks(&first, &other, (ids[0], id));
    }
    let executed = executed(&first);
    for one in acknowledged {
        let places = executed.get(&one.id).map_or(&[][..], Vec::as_slice);
        let expected = [(one.height, Status::Committed)];
        assert_eq!(places, expected, "where {} was executed", one.id);
    }
    for (id, places) in &executed {
        assert_eq!(places.len(), 1, "{id} was executed more than once: {places:?}");
    }
}

/// The blocks from `from` to `to`, with their transactions.
pub async fn blocks(client: &Client, from: u64, to: u64) -> Vec<BlockDetail> {
    let mut blocks = Vec::new();
    for height in from..=to {
        let block = client.block(height).await;
        blocks.push(block.unwrap_or_else(|error| panic!("block {height}: {error}")));
    }
    blocks
}

/// Asserts that two nodes have the same blocks.
pub fn assert_same_blocks(one: &[BlockDetail], other: &[BlockDetail], nodes: (u64, u64)) {
    assert_eq!(one.len(), other.len());
    for (one, other) in one.iter().zip(other) {
        let height = one.block.height;
        assert_eq!(one, other, "nodes {nodes:?} have different blocks at height {height}");
    }
}

/// Returns the height and status of every execution of each transaction.
fn executed(blocks: &[BlockDetail]) -> BTreeMap<TransactionId, Vec<(u64, Status)>> {
    let mut executed: BTreeMap<TransactionId, Vec<(u64, Status)>> = BTreeMap::new();
    for block in blocks {
        for item in &block.transactions {
            executed.entry(item.id).or_default().push((block.block.height, item.status));
        }
    }
    executed
}
