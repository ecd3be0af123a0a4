//! Reads the executed blocks from all nodes, and compares them.

use std::collections::BTreeMap;

use precinto_checkers::client::Execution;
use precinto_client::{Client, types::BlockDetail};
use precinto_cluster_tests::{Network, audit};
use precinto_protocol::transaction::TransactionId;

use crate::history;

/// All transactions that were executed up to `height`.
#[derive(Default)]
pub(crate) struct Ledger {
    height: u64,
    executed: Vec<(TransactionId, Execution)>,
}

impl Ledger {
    /// Waits until all nodes have the same height, reads their new blocks, and asserts that the
    /// blocks are equal. A node that installed a snapshot may lack some blocks.
    pub(crate) async fn read_new_blocks(&mut self, network: &Network) {
        let ids = network.ids();
        let height = audit::assert_agreement(network, &ids).await;
        let mut known: BTreeMap<u64, BlockDetail> = BTreeMap::new();
        for id in ids {
            for block in blocks(&network.client(id), self.height + 1, height).await {
                let at = block.block.height;
                let first = known.entry(at).or_insert_with(|| block.clone());
                assert_eq!(*first, block, "node {id} has another block at height {at}");
            }
        }
        for at in self.height + 1..=height {
            let block = known.get(&at);
            let block = block.unwrap_or_else(|| panic!("no node has the block at height {at}"));
            self.executed.extend(executions(block));
        }
        self.height = height;
    }

    pub(crate) fn height(&self) -> u64 {
        self.height
    }

    pub(crate) fn executed(&self) -> impl Iterator<Item = (TransactionId, Execution)> {
        self.executed.iter().cloned()
    }
}

/// Returns the blocks from height `from` to `to`, skipping any that the node lacks.
async fn blocks(client: &Client, from: u64, to: u64) -> Vec<BlockDetail> {
    let mut blocks = Vec::new();
    for height in from..=to {
        match client.block(height).await {
            Ok(block) => blocks.push(block),
            Err(error) if error.code() == Some("unknown-block") => {}
            Err(error) => panic!("block {height}: {error}"),
        }
    }
    blocks
}

fn executions(block: &BlockDetail) -> impl Iterator<Item = (TransactionId, Execution)> {
    let height = block.block.height;
    block.transactions.iter().map(move |item| {
        let rejected = history::rejected(item.status, item.code.as_deref());
        (item.id, Execution { height, index: Some(item.index), rejected })
    })
}
