//! Seals that members complete with their root keys. A seal is the proof with which one set of
//! signers hands over to the next.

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
    pub fn from_seal(file: &SealFile) -> anyhow::Result<Decision> {
        let checkpoint = file.checkpoint()?;
        let old_signers = &file.signers;
        let new_signers = &file.seal.next;
        let key_id = |signer: &Signer| KeyId::of(&signer.key).0.to_hex();
        let summarize = |signer: &Signer| NodeSummary {
            node: signer.node,
            member: signer.member.clone(),
            role: "signer".into(),
            addresses: Vec::new(),
            key_ids: [("attestation", key_id(signer))].into(),
        };
        let contains_signer = |set: &SignerSet, signer: &Signer| {
            set.signers
                .iter()
                .any(|known| (&known.member, known.key) == (&signer.member, signer.key))
        };
        // A signer set lists root keys as well as nodes. For a root key, the field `node` holds
        // `FIRST_ROOT_SIGNER` or a higher number.
        let new_root_keys = new_signers.signers.iter().filter(|signer| {
            signer.node >= FIRST_ROOT_SIGNER && !contains_signer(old_signers, signer)
        });
        let signed = file.cosigning_members();
        let needed = old_signers.majority();
        let members: BTreeSet<_> =
            old_signers.signers.iter().map(|signer| signer.member.clone()).collect();
        let complete = signed.len() >= needed;
        Ok(Decision {
            action: "seal",
            digest: new_signers.digest().to_hex(),
            channel: checkpoint.genesis.to_hex(),
            epoch: checkpoint.epoch,
            size: checkpoint.size,
            root: checkpoint.root.to_hex(),
            kept: new_signers
                .nodes()
                .filter(|signer| contains_signer(old_signers, signer))
                .map(summarize)
                .collect(),
            retired: old_signers
                .nodes()
                .filter(|signer| !contains_signer(new_signers, signer))
                .map(summarize)
                .collect(),
            added: new_signers
                .nodes()
                .filter(|signer| !contains_signer(old_signers, signer))
                .map(summarize)
                .collect(),
            root_keys: new_root_keys
                .map(|signer| (signer.member.clone(), key_id(signer)))
                .collect(),
            unsigned: members.into_iter().filter(|member| !signed.contains(member)).collect(),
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
    let storage = Storage::open_audit_or_node(dir)?;
    let cause = match boundary(&storage.ledger.view(), checkpoint.size)? {
        _ if storage.genesis.hash() != checkpoint.genesis => "belongs to another channel",
        Boundary::At(block) if block.log_root == checkpoint.root => return Ok(()),
        Boundary::At(_) | Boundary::Within => "has another history than the seal: do not sign",
        Boundary::Ahead => "ends before the seal's checkpoint: continue the audit",
        Boundary::Unknown => "starts after the seal's checkpoint",
    };
    Err(invalid_statement(format!("the ledger in {} {cause}", dir.display())))
}
