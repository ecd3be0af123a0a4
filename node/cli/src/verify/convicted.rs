//! Whom evidence convicts, and of what, in plain words.

use std::path::Path;

use precinto_protocol::{
    block::Block,
    evidence::{Evidence, Misconduct},
    genesis::Genesis,
    identity::NodeId,
    proof::ProofError,
    registry::FIRST_ROOT_SIGNER,
};
use precinto_server::genesis::read_genesis;
use serde::Serialize;

use super::refused;
use crate::{exit::Failure, output};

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
    let mut evidence = evidence.map_err(|error| refused(&error))?;
    let genesis = read_genesis(genesis)?;
    let later = remove_later_cosigners(&mut evidence.misconduct, &genesis);
    let accused = evidence.verify(&genesis.hash(), &genesis.nodes).map_err(|error| match error {
        ProofError::TooFewMembers { found, needed } if later > 0 => Failure::failed(
            "proof-refused",
            format!(
                "PROVES NOTHING with this genesis: the accused key signed a history that contradicts another one, but \
                 nodes of the genesis signed the other history for only {found} of {needed} required members; {later} \
                 further signatures are by signers that the genesis does not list"
            ),
            "check whether the ledger recorded this evidence: the ledger verifies it against the current nodes",
        ),
        error => refused(&error),
    })?;
    let root = genesis.members.iter().find(|it| it.root_key == evidence.key);
    let report = Report {
        channel: genesis.hash().to_hex(),
        node: evidence.node,
        member: accused.map(|node| &node.member).or(root.map(|it| &it.id)).cloned(),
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
        Some(member) if accused.is_none() => format!("Misconduct proven: the root key of {member}"),
        Some(member) => format!("Misconduct proven: node {node} of {member}"),
        None if node >= FIRST_ROOT_SIGNER => format!(
            "Misconduct proven: the key {key} (not in the genesis; check on the ledger whether it is a member's \
             root key)"
        ),
        None => format!(
            "Misconduct proven: the key {key} (not in the genesis; check on the ledger that node {node} has this \
             key, and which member owns the node)"
        ),
    };
    output::line(format_args!("{who} {shows}."));
    output::line(format_args!("Not proven: {does_not_show}."));
    Ok(())
}

/// Removes the cosignatures that the genesis has no key for, and returns their number. The others may still be a majority.
fn remove_later_cosigners(misconduct: &mut Misconduct, genesis: &Genesis) -> usize {
    let Misconduct::Outvoted { cosignatures, .. } = misconduct else { return 0 };
    let is_known = |id: NodeId| genesis.nodes.iter().any(|node| node.id == id);
    let all = cosignatures.len();
    cosignatures.retain(|it| is_known(it.node));
    all - cosignatures.len()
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
                 founding members signed (nodes {})",
                checkpoint.checkpoint.size,
                other.size,
                nodes.join(", ")
            )
        }
    }
}
