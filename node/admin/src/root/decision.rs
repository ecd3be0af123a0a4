//! Describes the decision in a root statement for the people who sign it.

use std::collections::BTreeMap;

use precinto_core::recovery::StatementFile;
use precinto_protocol::{
    governance::{Configuration, RootAction},
    identity::{KeyId, MemberId, NodeId},
    keys::verify_signature,
    registry::Node,
};
use serde::Serialize;

use super::{
    document::invalid_statement,
    draft::now_ms,
    heights::{self, ComparedLedger},
};

/// The content of a statement file. Hashes and ids are hexadecimal.
#[derive(Debug, Default, Serialize)]
pub struct Decision {
    /// `enable`, `recover`, `repair`, `replace-root` or `seal`.
    pub action: &'static str,
    /// The statement's digest, which signers compare out of band.
    pub digest: String,
    /// Genesis hash of the channel.
    pub channel: String,
    /// The epoch in which the statement is signed. A recovery starts the next one.
    pub epoch: u64,
    /// Size of the log at the statement's checkpoint, where a recovery cuts the log.
    pub size: u64,
    /// Root of the log at that size.
    pub root: String,
    /// Hash of the governance module that the statement installs.
    pub code_hash: Option<String>,
    /// The policy of each of that module's methods.
    pub policies: BTreeMap<String, String>,
    /// Nodes that continue after a recovery or a seal, in their new roles.
    pub kept: Vec<NodeSummary>,
    /// Nodes that a recovery or a seal retires.
    pub retired: Vec<NodeSummary>,
    /// Nodes that a recovery or a seal adds.
    pub added: Vec<NodeSummary>,
    /// Ids of the transactions that a recovery discards, according to the node that drafted it.
    pub cut_off: Vec<String>,
    /// Height of the last block that a recovery keeps.
    pub height: Option<u64>,
    /// The ledgers of the nodes, compared with the cut of a recovery.
    pub ledgers: Vec<ComparedLedger>,
    /// Ids of the root keys that the statement registers, by member.
    pub root_keys: BTreeMap<MemberId, String>,
    /// The protocol version that the statement activates.
    pub activates: Option<u32>,
    /// Time from which the statement is refused, Unix time in milliseconds.
    pub expires_ms: Option<u64>,
    /// Members with a valid signature.
    pub signed: Vec<MemberId>,
    /// Members without a valid signature.
    pub unsigned: Vec<MemberId>,
    /// Number of members that must sign.
    pub needed: usize,
    /// Whether the signatures suffice.
    pub complete: bool,
    /// The reason why the signatures do not suffice.
    pub problem: Option<String>,
}

/// A node in a recovery or a seal.
#[derive(Debug, Serialize)]
pub struct NodeSummary {
    /// The node's id.
    pub node: NodeId,
    /// The node's member.
    pub member: MemberId,
    /// The node's role.
    pub role: String,
    /// The node's peer addresses.
    pub addresses: Vec<String>,
    /// The ids of the node's keys, by purpose.
    pub key_ids: BTreeMap<&'static str, String>,
}

impl NodeSummary {
    fn of(node: &Node) -> NodeSummary {
        let keys = [
            ("identity", &node.identity_key),
            ("network", &node.network_key),
            ("attestation", &node.attestation_key),
        ];
        NodeSummary {
            node: node.id,
            member: node.member.clone(),
            role: node.role.to_string(),
            addresses: node.addresses.clone(),
            key_ids: keys.map(|(purpose, key)| (purpose, KeyId::of(key).0.to_hex())).into(),
        }
    }
}

/// Applies the statement to the configuration in its file, and returns the resulting configuration.
pub(super) fn resulting_configuration(file: &StatementFile) -> anyhow::Result<Configuration> {
    let time_ms = match &file.signed.seal {
        Some(seal) => seal.head.block.time_ms,
        None => now_ms()?,
    };
    Ok(file.signed.statement.effect(&file.configuration, time_ms, &verify_signature)?)
}

impl Decision {
    /// Describes a statement, or refuses one that does not fit the configuration in its file.
    pub fn from_statement(file: &StatementFile) -> anyhow::Result<Decision> {
        let statement = &file.signed.statement;
        let old_configuration = &file.configuration;
        let new_configuration = resulting_configuration(file)?;
        let digest = statement.digest();
        let checkpoint = statement.checkpoint;
        let mut signed = Vec::new();
        let mut unsigned = Vec::new();
        for member in &old_configuration.members {
            let has_signed = file.signed.signatures.iter().any(|entry| {
                entry.member == member.id
                    && verify_signature(
                        &statement.action.key_of(member),
                        digest.as_bytes(),
                        &entry.signature,
                    )
            });
            let list = if has_signed { &mut signed } else { &mut unsigned };
            list.push(member.id.clone());
        }
        let problem =
            file.signed.verify(old_configuration, &verify_signature).err().map(|it| it.message);
        let mut decision = Decision {
            action: statement.action.name(),
            digest: digest.to_hex(),
            channel: checkpoint.genesis.to_hex(),
            epoch: checkpoint.epoch,
            size: checkpoint.size,
            root: checkpoint.root.to_hex(),
            activates: (new_configuration.protocol != old_configuration.protocol)
                .then_some(new_configuration.protocol),
            cut_off: file.cut_off.iter().map(|id| id.0.to_hex()).collect(),
            signed,
            unsigned,
            needed: statement.needed(old_configuration),
            complete: problem.is_none(),
            problem,
            ..Decision::default()
        };
        if let Some(module) = statement.action.module() {
            decision.code_hash = Some(module.code_hash.to_hex());
            let policies = module.policies.iter();
            decision.policies = policies.map(|it| (it.method.clone(), it.policy.clone())).collect();
        }
        match &statement.action {
            RootAction::Enable(_) => {}
            RootAction::Repair { expires_ms, .. } => decision.expires_ms = Some(*expires_ms),
            RootAction::ReplaceRoot { member, key, expires_ms, .. } => {
                decision.root_keys.insert(member.clone(), KeyId::of(key).0.to_hex());
                decision.expires_ms = Some(*expires_ms);
            }
            RootAction::Recover(recovery) if recovery.cut_off != file.cut_off.len() as u64 => {
                return Err(invalid_statement(
                    "the file was altered: its list of lost transactions differs from the statement",
                ));
            }
            RootAction::Recover(_) => {
                decision.height = heights::cut_height(file);
                decision.ledgers = heights::compare(file);
                for node in &new_configuration.nodes {
                    let list = match old_configuration.node(node.id) {
                        None => &mut decision.added,
                        Some(_) if node.is_active() => &mut decision.kept,
                        Some(old) if old.is_active() => &mut decision.retired,
                        Some(_) => continue,
                    };
                    list.push(NodeSummary::of(node));
                }
            }
            _ => {
                return Err(invalid_statement("this release does not know the statement's action"));
            }
        }
        Ok(decision)
    }
}
