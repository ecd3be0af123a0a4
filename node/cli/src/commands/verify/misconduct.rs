//! Describes verified evidence in plain words: the node and its misconduct.

use precinto_protocol::{
    block::Block,
    evidence::{Evidence, Misconduct},
    genesis::Genesis,
    identity::NodeId,
    proof::{ProofError, Verifier},
    registry::{FIRST_ROOT_SIGNER, SignerSet},
};
use precinto_server::genesis::read_genesis;
use serde::Serialize;

use super::{
    VerifyContext,
    description::{Conclusion, Description},
    refusal_failure,
    signers::chain_failure,
};
use crate::exit::Failure;

/// The verified evidence, for the text and the JSON output.
#[derive(Serialize)]
struct Report {
    channel: String,
    node: u64,
    /// Absent if the genesis or the trust file does not list the key.
    member: Option<String>,
    key: String,
    misconduct: &'static str,
    shows: String,
    does_not_show: &'static str,
}

/// The member that owns the accused key.
enum Owner {
    Node(String),
    RootKey(String),
}

/// Verifies evidence, and describes the accused node or key and its misconduct.
pub(super) fn verify_evidence(
    evidence: Result<Evidence, ProofError>,
    VerifyContext { trust_file, verifier, genesis, .. }: &VerifyContext<'_>,
) -> anyhow::Result<Description> {
    let mut evidence = evidence.map_err(|error| refusal_failure(&error))?;
    let (channel, owner) = if trust_file.seals.is_some() {
        (trust_file.channel.clone(), verify_with_chain(&evidence, verifier)?)
    } else {
        let genesis = read_genesis(genesis)?;
        (genesis.hash().to_hex(), verify_with_genesis(&mut evidence, &genesis)?)
    };
    let report = Report {
        channel,
        node: evidence.node,
        member: owner.as_ref().map(|(Owner::Node(id) | Owner::RootKey(id))| id.clone()),
        key: hex::encode(evidence.key),
        misconduct: evidence.misconduct.code(),
        shows: describe_misconduct(&evidence.misconduct),
        does_not_show: match evidence.misconduct {
            Misconduct::Outvoted { .. } => {
                "that the node is at fault: it may be malicious or have a defect, but it may also have received different \
                 blocks from its leader, or hold acknowledged blocks that the majority lost"
            }
            _ => {
                "whether the node is malicious, has a defect, was restored from a disk copy, or has a compromised key"
            }
        },
    };
    let json = serde_json::json!(report);
    let Report { node, key, shows, does_not_show, .. } = report;
    let accused = match owner {
        Some(Owner::RootKey(member)) => format!("the root key of {member}"),
        Some(Owner::Node(member)) => format!("node {node} of {member}"),
        None if node >= FIRST_ROOT_SIGNER => format!(
            "the key {key} (not in the genesis or trust file; check on the ledger whether it is a member's \
             root key)"
        ),
        None => format!(
            "the key {key} (not in the genesis or trust file; check on the ledger that node {node} has this \
             key, and which member owns the node)"
        ),
    };
    let is_outvoted = matches!(evidence.misconduct, Misconduct::Outvoted { .. });
    let answer = format!("{}: {shows}", if is_outvoted { "CONTRADICTION" } else { "MISCONDUCT" });
    let notes = vec![format!("The evidence does not show {does_not_show}.")];
    let conclusion =
        Conclusion { kind: "evidence", subject: accused, answer, notes, ..Conclusion::default() };
    Ok(Description { conclusion, json, ..Description::default() })
}

/// Verifies evidence against the signer sets that contain the accused key, and returns the key's
/// owner. If no set contains the key, uses the newest set and returns no owner. That is always so
/// for evidence about a block, because nodes sign blocks with a key that is in no signer set.
fn verify_with_chain(evidence: &Evidence, verifier: &Verifier) -> Result<Option<Owner>, Failure> {
    let sets = verifier.signer_sets().map_err(chain_failure)?;
    let verify = |set: &SignerSet| evidence.verify_key(&verifier.trust.channel, set);
    // Accept only cosigners from the same signer set as the accused node. Otherwise, retired keys
    // could be used to accuse a node that joined later.
    let results = sets.iter().rev().filter_map(|set| {
        let member = set.signer(evidence.node).filter(|it| it.key == evidence.key)?.member.clone();
        let owner = if evidence.node < FIRST_ROOT_SIGNER { Owner::Node } else { Owner::RootKey };
        Some(verify(set).map(|()| Some(owner(member))))
    });
    // Prefer a successful verification: one signer set that confirms the evidence is enough.
    let result = results.min_by_key(Result::is_err);
    result
        .unwrap_or_else(|| verify(sets[sets.len() - 1]).map(|()| None))
        .map_err(|error| refusal_failure(&error))
}

fn verify_with_genesis(
    evidence: &mut Evidence,
    genesis: &Genesis,
) -> Result<Option<Owner>, Failure> {
    let removed_count = remove_later_cosigners(&mut evidence.misconduct, genesis);
    let accused = evidence.verify(&genesis.hash(), &genesis.nodes).map_err(|error| match error {
        ProofError::TooFewMembers { found, needed } if removed_count > 0 => Failure::failed(
            "proof-refused",
            format!(
                "PROVES NOTHING with this genesis: the accused key signed a history that contradicts another one, but \
                 nodes of the genesis signed the other history for only {found} of {needed} required members; {removed_count} \
                 further signatures are by signers that the genesis does not list"
            ),
            "use --trust with a current trust file from `precinto trust`",
        ),
        error => refusal_failure(&error),
    })?;
    let root_key_owner = genesis.members.iter().find(|it| it.root_key == evidence.key);
    Ok(accused
        .map(|it| Owner::Node(it.member.clone()))
        .or(root_key_owner.map(|it| Owner::RootKey(it.id.clone()))))
}

/// Removes the cosignatures of nodes that joined after the genesis, because the genesis lacks their
/// keys. Returns how many were removed. The remaining cosignatures might still form a majority.
fn remove_later_cosigners(misconduct: &mut Misconduct, genesis: &Genesis) -> usize {
    let Misconduct::Outvoted { cosignatures, .. } = misconduct else { return 0 };
    let is_in_genesis = |id: NodeId| genesis.nodes.iter().any(|node| node.id == id);
    let total = cosignatures.len();
    cosignatures.retain(|it| is_in_genesis(it.node));
    total - cosignatures.len()
}

fn describe_misconduct(misconduct: &Misconduct) -> String {
    match misconduct {
        Misconduct::TwoHistories { first, second, .. } => {
            let first = first.checkpoint;
            let second = second.checkpoint;
            if first.size == second.size {
                let first_root = first.root.to_hex();
                let second_root = second.root.to_hex();
                return format!(
                    "signed two histories of {} entries, with the roots {first_root} and {second_root}",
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
            let defect = match author {
                Some(_) => "that its author did not sign",
                None => "that is not a valid transaction of this channel",
            };
            let index = Block::decode(block).map_or(0, |block| block.header.raft_index);
            format!(
                "signed, as leader, a block with an item {defect} (raft index {index}, item {item})"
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
