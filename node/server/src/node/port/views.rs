//! Converts blocks, nodes, checkpoints and events to the types of the HTTP API.

use anyhow::Context;
use precinto_core::{EventRecord, StatePort};
use precinto_execution::Registry;
use precinto_ports::{
    BlockDetail, BlockItem, BlockSummary, CheckpointView, Cursor, EventView, NodeStatus, NodeView,
    RaftRole,
};
use precinto_protocol::{
    cbor, checkpoint::SignedCheckpoint, leaf::BlockLeaf, outcome::OutcomeRecord, registry::Node,
    transaction::TransactionId,
};
use precinto_storage::{Head, LedgerView};

use super::Port;

pub(super) fn block_summary(
    view: &LedgerView,
    stored: &precinto_storage::BlockSummary,
) -> anyhow::Result<Option<BlockSummary>> {
    let leaf = view.leaf(stored.log_size - 1)?;
    let (Some(leaf), Some(block)) = (leaf, view.block(stored.height)?) else { return Ok(None) };
    let leaf: BlockLeaf = cbor::decode(&leaf)?;
    let leader = precinto_protocol::block::Block::decode(&block)?.header.leader;
    Ok(Some(BlockSummary { leaf, raft_index: stored.raft_index, leader }))
}

pub(super) fn block_detail(view: &LedgerView, height: u64) -> anyhow::Result<Option<BlockDetail>> {
    let Some(stored) = view.summary(height)?.filter(|_| height > 0) else { return Ok(None) };
    let Some(summary) = block_summary(view, &stored)? else { return Ok(None) };
    let outcomes = view.outcomes(height, 0, stored.outcome_count as usize)?;
    let items = outcomes
        .into_iter()
        .map(|stored| {
            let record: OutcomeRecord = cbor::decode(&stored.bytes)?;
            Ok(BlockItem {
                index: record.index,
                id: TransactionId(stored.id),
                outcome: record.outcome,
            })
        })
        .collect::<anyhow::Result<_>>()?;
    Ok(Some(BlockDetail { summary, items }))
}

pub(super) fn node_view(port: &Port, node: Node) -> NodeView {
    let raft = port.raft.status();
    let is_this_node = node.id == port.node.id;
    let peer = port.network.peers().into_iter().find(|peer| peer.node == node.id);
    let progress = raft.peers.iter().find(|peer| peer.node == node.id);
    // The lag counts Raft entries. For this node, these are committed but not yet executed. For a
    // peer, they are in this node's log but not yet confirmed by the peer.
    let lag = if is_this_node {
        Some(raft.commit.saturating_sub(raft.applied))
    } else {
        progress.map(|peer| raft.last_index.saturating_sub(peer.matched))
    };
    NodeView {
        is_local: is_this_node,
        connected: is_this_node || peer.as_ref().is_some_and(|peer| peer.connected),
        is_leader: raft.leader == Some(node.id),
        is_voter: raft.membership.voters.contains(&node.id),
        lag,
        refusal_reason: peer.and_then(|peer| peer.refusal).map(|refusal| refusal.to_string()),
        history_from: port.history.history_from_of(node.id),
        node,
    }
}

pub(super) fn node_status(port: &Port, head: Head) -> NodeStatus {
    let raft = port.raft.status();
    let registered = port.registered.borrow();
    let node = registered.iter().find(|node| node.id == port.node.id);
    NodeStatus {
        network: port.genesis.name.clone(),
        channel: port.origin.channel,
        epoch: port.origin.epoch,
        node: port.node.id,
        member: port.node.member.clone(),
        role: node.map_or(port.node.role, |node| node.role),
        raft_role: match raft.role {
            precinto_consensus::RaftRole::Leader => RaftRole::Leader,
            precinto_consensus::RaftRole::Candidate => RaftRole::Candidate,
            precinto_consensus::RaftRole::Follower | precinto_consensus::RaftRole::Learner => {
                RaftRole::Follower
            }
        },
        term: raft.term,
        leader: raft.leader,
        commit: raft.commit,
        applied: head.applied.index,
        height: head.block.height,
        time_ms: head.block.time_ms,
        log_size: head.block.log_size,
        log_root: head.block.log_root,
        state_root: head.block.state_root,
        protocol_version: Registry::new(&StatePort(port.ledger.view()))
            .protocol()
            .unwrap_or_default(),
        halt_reason: port.halt.reason().map(str::to_owned),
        disputed: port.halt.is_forked(),
        convicted: port.evidence_store.borrow().proven_faulty.clone(),
    }
}

pub(super) fn checkpoint_view(node: &Node, signed: &SignedCheckpoint) -> CheckpointView {
    CheckpointView {
        node: node.id,
        member: node.member.clone(),
        size: signed.checkpoint.size,
        root: signed.checkpoint.root,
        time_s: signed.time_s,
        note: precinto_protocol::checkpoint::Note {
            text: signed.checkpoint.body(),
            signatures: vec![signed.note_signature(&node.attestation_key)],
        }
        .to_string(),
    }
}

pub(super) fn event_view(
    view: &LedgerView,
    stored: precinto_storage::StoredEvent,
    node_epoch: u32,
) -> anyhow::Result<EventView> {
    let record: EventRecord = cbor::decode(&stored.bytes)?;
    let summary = view.summary(stored.position.height)?;
    let summary = summary.context("the summary of an event's block is missing")?;
    let epoch = match node_epoch {
        0 => 0,
        _ => {
            let leaf = view.leaf(summary.log_size - 1)?;
            cbor::decode::<BlockLeaf>(&leaf.context("the leaf of a block is missing")?)?.epoch
        }
    };
    Ok(EventView {
        cursor: Cursor { height: stored.position.height, index: stored.position.index },
        epoch: Some(epoch),
        time_ms: summary.time_ms,
        transaction: record.transaction,
        member: record.member,
        event: record.event,
    })
}
