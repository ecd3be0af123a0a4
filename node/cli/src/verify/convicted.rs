//! Whom evidence convicts, and of what, in plain words.

use std::path::Path;

use precinto_protocol::{
    block::Block,
    evidence::{Evidence, Misconduct},
    proof::ProofError,
};
use precinto_server::genesis::read_genesis;
use serde::Serialize;

use super::refused;
use crate::output;

/// What was found, for people and machines.
#[derive(Serialize)]
struct Report {
    channel: String,
    node: u64,
    /// Absent if the node came after the genesis.
    member: Option<String>,
    key: String,
    misconduct: &'static str,
    shows: String,
    does_not_show: &'static str,
}

/// Verifies evidence and says whom it convicts, by the channel's genesis.
pub(super) fn show(
    evidence: Result<Evidence, ProofError>,
    genesis: &Path,
    json: bool,
) -> anyhow::Result<()> {
    let evidence = evidence.map_err(|error| refused(&error))?;
    let genesis = read_genesis(genesis)?;
    let accused = evidence.verify(&genesis.hash(), &genesis.nodes);
    let accused = accused.map_err(|error| refused(&error))?;
    let report = Report {
        channel: genesis.hash().to_hex(),
        node: evidence.node,
        member: accused.map(|node| node.member.clone()),
        key: hex::encode(evidence.key),
        misconduct: evidence.misconduct.code(),
        shows: shows(&evidence.misconduct),
        does_not_show: match evidence.misconduct {
            Misconduct::Outvoted { .. } => {
                "whether the node is malicious, has a defect, or received different blocks from its leader"
            }
            _ => "whether the node is malicious, has a defect, or has a compromised key",
        },
    };
    if json {
        output::json(&report);
        return Ok(());
    }
    let Report { node, member, key, shows, does_not_show, .. } = report;
    let who = match member {
        Some(member) => format!("Misconduct proven: node {node} of {member}"),
        None => format!(
            "Misconduct proven: node {node} (added after the genesis; check on the ledger which member \
             owns the node and that its key is {key})"
        ),
    };
    output::line(format_args!("{who} {shows}."));
    output::line(format_args!("Not proven: {does_not_show}."));
    Ok(())
}

fn shows(misconduct: &Misconduct) -> String {
    match misconduct {
        Misconduct::TwoHistories { first, second, .. } => {
            let (first, second) = (first.checkpoint, second.checkpoint);
            if first.size == second.size {
                let (one, other) = (first.root.to_hex(), second.root.to_hex());
                return format!(
                    "signed two histories of {} entries, with the roots {one} and {other}",
                    first.size
                );
            }
            format!(
                "signed a history of {} entries, and a history of {} entries that does not extend the first",
                first.size, second.size
            )
        }
        Misconduct::TwoBlocks { first, .. } => format!(
            "signed two blocks for the same position, as leader of term {} at raft index {}",
            first.header.term, first.header.raft_index
        ),
        Misconduct::BadItem { block, item, author } => {
            let what = match author {
                Some(_) => "that its author did not sign",
                None => "that is not a valid transaction of this channel",
            };
            let index = Block::decode(block).map_or(0, |block| block.header.raft_index);
            format!(
                "signed, as leader, a block with an item {what} (raft index {index}, item {item})"
            )
        }
        Misconduct::Outvoted { checkpoint, other, cosignatures, .. } => {
            let nodes: Vec<String> = cosignatures.iter().map(|it| it.node.to_string()).collect();
            format!(
                "signed a history of {} entries that contradicts the history of {} entries that more than half of the \
                 members signed (nodes {})",
                checkpoint.checkpoint.size,
                other.size,
                nodes.join(", ")
            )
        }
    }
}
