//! Seals that members complete with their root keys.

use std::{collections::BTreeSet, path::Path};

use precinto_core::{
    boundary::{Boundary, boundary},
    root_seal::SealFile,
};
use precinto_protocol::{
    identity::KeyId,
    registry::{FIRST_ROOT_SIGNER, Signer, SignerSet},
};

use super::{
    decision::{Decision, NodeSummary},
    document::invalid_statement,
    storage::Storage,
};

impl Decision {
    /// Describes a seal. Fails if the file is internally inconsistent.
    pub fn of_seal(file: &SealFile) -> anyhow::Result<Decision> {
        let checkpoint = file.checkpoint()?;
        let before = &file.signers;
        let after = &file.seal.next;
        let key_id = |it: &Signer| KeyId::of(&it.key).0.to_hex();
        let summarize = |it: &Signer| NodeSummary {
            node: it.node,
            member: it.member.clone(),
            role: "signer".into(),
            addresses: Vec::new(),
            key_ids: [("attestation", key_id(it))].into(),
        };
        let contains_signer = |set: &SignerSet, it: &Signer| {
            set.signers.iter().any(|known| (&known.member, known.key) == (&it.member, it.key))
        };
        let new_roots = after
            .signers
            .iter()
            .filter(|it| it.node >= FIRST_ROOT_SIGNER && !contains_signer(before, it));
        let signed = file.signed();
        let needed = before.majority();
        let members: BTreeSet<_> = before.signers.iter().map(|it| it.member.clone()).collect();
        let complete = signed.len() >= needed;
        Ok(Decision {
            action: "seal",
            digest: after.digest().to_hex(),
            channel: checkpoint.genesis.to_hex(),
            epoch: checkpoint.epoch,
            size: checkpoint.size,
            root: checkpoint.root.to_hex(),
            kept: after.nodes().filter(|it| contains_signer(before, it)).map(summarize).collect(),
            retired: before
                .nodes()
                .filter(|it| !contains_signer(after, it))
                .map(summarize)
                .collect(),
            added: after.nodes().filter(|it| !contains_signer(before, it)).map(summarize).collect(),
            root_keys: new_roots.map(|it| (it.member.clone(), key_id(it))).collect(),
            unsigned: members.into_iter().filter(|it| !signed.contains(it)).collect(),
            problem: (!complete)
                .then(|| format!("too few members signed: {} of {needed} required", signed.len())),
            signed,
            needed,
            complete,
            ..Decision::default()
        })
    }
}

/// Checks that the ledger in `dir` contains the seal's checkpoint. `dir` is the directory of an
/// audit or of a stopped node.
pub(super) fn check_against(file: &SealFile, dir: &Path) -> anyhow::Result<()> {
    let checkpoint = file.checkpoint()?;
    let storage = Storage::of_audit_or_node(dir)?;
    let cause = match boundary(&storage.ledger.view(), checkpoint.size)? {
        _ if storage.genesis.hash() != checkpoint.genesis => "belongs to another channel",
        Boundary::At(block) if block.log_root == checkpoint.root => return Ok(()),
        Boundary::At(_) | Boundary::Within => "has another history than the seal: do not sign",
        Boundary::Ahead => "ends before the seal's checkpoint: continue the audit",
        Boundary::Unknown => "starts after the seal's checkpoint",
    };
    Err(invalid_statement(format!("the ledger in {} {cause}", dir.display())))
}
