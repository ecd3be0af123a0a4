//! The heights of the members' ledgers, which the members compare before they choose a cut.

use std::path::Path;

use anyhow::Context;
use precinto_core::{StatePort, cuts::LedgerHeight, recovery::StatementFile};
use precinto_execution::Registry;
use precinto_protocol::{
    cbor,
    governance::ReplaceNode,
    identity::{MemberId, NodeId},
};
use precinto_server::{
    files,
    node_config::{NODE_FILE, NodeConfig},
};
use precinto_storage::LedgerView;
use serde::Serialize;

use super::{document::invalid_statement, storage::Storage};
use crate::setup::successor::REQUEST_FILE;

/// Returns the height of the stopped node, the successor or the archive in `dir`. A successor has
/// the height of the backup from which it was restored.
pub fn measure_height(dir: &Path) -> anyhow::Result<LedgerHeight> {
    let config = NodeConfig::read(&dir.join(NODE_FILE))?;
    let storage = Storage::open_node(dir)?;
    let measure = |view: LedgerView, node, is_backup| -> anyhow::Result<LedgerHeight> {
        let (height, time_ms) =
            view.head()?.map_or((0, 0), |it| (it.block.height, it.block.time_ms));
        let epoch = Registry::new(&StatePort(view)).epoch()?;
        let channel = storage.genesis.hash();
        Ok(LedgerHeight { channel, node, is_backup, epoch, height, time_ms, unexecuted: 0 })
    };
    let own = measure(storage.ledger.view(), config.node, is_archive(&config))?;
    let request = dir.join(REQUEST_FILE);
    if own.height == 0 && request.exists() {
        let request: ReplaceNode = cbor::decode(&files::read_small(&request)?)?;
        let backup = storage.backup()?.unwrap_or_else(|| storage.ledger.view());
        return measure(backup, request.successor.replaces, true);
    }
    let unexecuted = storage.execute(|node| Ok(node.unexecuted()?.len() as u64))?;
    Ok(LedgerHeight { unexecuted, ..own })
}

/// Whether a directory is a ledger archive, which unlike a node has no keys.
pub(super) fn is_archive(config: &NodeConfig) -> bool {
    !config.keys.exists()
}

/// Reads a file that `precinto root show DIR --output FILE` has written.
pub fn read_height(file: &Path) -> anyhow::Result<LedgerHeight> {
    let name = file.display();
    let bytes = files::read_small(file).with_context(|| format!("cannot read {name}"))?;
    cbor::decode(&bytes).map_err(|_| {
        invalid_statement(format!(
            "{name} is damaged, or is not the file of `precinto root show NODE_DIR --output FILE`"
        ))
    })
}

/// Adds the heights to the draft of a recovery. Of several heights of one node, the highest counts.
pub fn add_heights(file: &mut StatementFile, mut heights: Vec<LedgerHeight>) -> anyhow::Result<()> {
    let cut = file.signed.statement.checkpoint;
    for LedgerHeight { channel, node, epoch, .. } in &heights {
        if *channel != cut.genesis {
            return Err(invalid_statement(format!(
                "the height of node {node} is for another channel: pass the same --channel to `root show` and `root recover`"
            )));
        }
        if u64::from(*epoch) > cut.epoch {
            return Err(invalid_statement(format!(
                "the ledger of node {node} is in epoch {epoch}, so a recovery has already ended epoch {}: draft the \
                 recovery from the ledger of node {node}",
                cut.epoch
            )));
        }
    }
    heights.sort_by_key(|it| (it.node, std::cmp::Reverse((it.epoch, it.height, it.unexecuted))));
    heights.dedup_by_key(|it| it.node);
    file.heights = Some(heights);
    Ok(())
}

/// The ledger of one node, compared with the cut of a recovery.
#[derive(Debug, Serialize)]
pub struct ComparedLedger {
    /// The node.
    pub node: NodeId,
    /// The node's member; `None` if the node was registered after the cut.
    pub member: Option<MemberId>,
    /// Height of the last block; `None` if the member has not supplied it.
    pub height: Option<u64>,
    /// Ledger time of that block, Unix time in milliseconds.
    pub time_ms: Option<u64>,
    /// Whether the ledger is from a backup.
    pub is_backup: bool,
    /// Number of the ledger's blocks after the cut; `None` if the height is unknown.
    pub lost_blocks: Option<u64>,
    /// Number of later transactions that the node had stored, but not executed.
    pub unexecuted: u64,
}

/// Returns the height of the last block that a recovery keeps.
pub(super) fn cut_height(file: &StatementFile) -> Option<u64> {
    file.signed.seal.as_ref()?.head.block.height.checked_sub(1)
}

/// Compares the ledger of each active node, and every other supplied ledger, with the cut.
pub(super) fn compare(file: &StatementFile) -> Vec<ComparedLedger> {
    let heights = file.heights.as_deref().unwrap_or_default();
    let active = file.configuration.nodes.iter().filter(|it| it.is_active()).map(|it| it.id);
    let nodes =
        std::collections::BTreeSet::from_iter(active.chain(heights.iter().map(|it| it.node)));
    let lost_blocks = |ledger: &LedgerHeight| match u64::from(ledger.epoch)
        < file.signed.statement.checkpoint.epoch
    {
        true => 0,
        false => ledger.height.saturating_sub(cut_height(file).unwrap_or(0)),
    };
    let compare = |node| {
        let ledger = heights.iter().find(|it| it.node == node);
        ComparedLedger {
            node,
            member: file.configuration.node(node).map(|it| it.member.clone()),
            height: ledger.map(|it| it.height),
            time_ms: ledger.map(|it| it.time_ms),
            is_backup: ledger.is_some_and(|it| it.is_backup),
            lost_blocks: ledger.map(lost_blocks),
            unexecuted: ledger.map_or(0, |it| it.unexecuted),
        }
    };
    nodes.into_iter().map(compare).collect()
}
