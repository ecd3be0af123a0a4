//! Attestation: the newest block boundary is signed, and told to peers once it is safe.

use std::{collections::BTreeSet, mem, sync::Arc};

use precinto_checkers::Violation;
use precinto_core::{
    LedgerCell, StatePort,
    attest::{Attestation, Attester, Notice},
    provable::Provable,
    prove::{ProveError, Question, Sealing},
};
use precinto_execution::Registry;
use precinto_protocol::{
    cbor,
    checkpoint::SignedCheckpoint,
    genesis::Genesis,
    identity::NodeId,
    proof::{ProofBundle, Trust},
    registry::{Node, RegistryKey, Signer},
    transaction::TransactionId,
};
use precinto_storage::StorageError;

use super::Process;
use crate::{
    channel::{KeyUse, key, member_of},
    contacts::Contacts,
    event::Body,
    stage::{Stage, Step, Stop},
};

/// Attestation of a process that starts.
pub(super) fn attestation(
    node: NodeId,
    (ledger, provable): (LedgerCell, Provable),
    nodes: &[Node],
    stage: &Stage,
) -> Result<Attestation, StorageError> {
    let attester = Attester {
        node,
        member: member_of(node, &stage.channel.genesis, stage.watch.nodes()),
        origin: stage.channel.origin,
        key: key(KeyUse::Attestation, node),
        ledger,
        provable,
    };
    Attestation::new(attester, Arc::new(nodes.to_vec()))
}

impl Process {
    pub(super) fn attest(&mut self, stage: &mut Stage) -> Step {
        let height = self.height();
        let quiet = mem::replace(&mut self.attended, height) == height;
        let time_s = self.now(stage).wall_ms / 1_000;
        if let Some(draft) = self.attestation.draft(quiet, time_s)?
            && let Some(signed) = self.attestation.saved(draft.save())?
        {
            let (node, SignedCheckpoint { checkpoint, .. }) = (self.host.node, signed);
            stage.watch.checkpoint.released(node, checkpoint.size, checkpoint.root)?;
            let root = checkpoint.root.as_bytes();
            stage.trace.event(stage.now, node, "signed", checkpoint.size, root);
            stage.count("checkpoints signed");
            self.to_all(&Body::Checkpoint(signed), stage);
        }
        self.attestation.check_waiting()?;
        self.heed_notices(stage)
    }

    pub(super) fn tell(&mut self, stage: &mut Stage) -> Step {
        if let Some(newest) = self.attestation.newest() {
            self.to_all(&Body::Checkpoint(*newest), stage);
        }
        self.to_all(&Body::Nodes(Contacts::of(&self.nodes)), stage);
        self.seal(stage)
    }

    /// The leader puts other signers in force, as a node's own task does.
    fn seal(&mut self, stage: &mut Stage) -> Step {
        let node = self.host.node;
        if self.replica.status().leader != Some(node) {
            return Ok(());
        }
        let sealing = Sealing::of(&self.ledger.view(), &self.provable);
        let sealing = sealing.map_err(|error| Stop::Ends(error.to_string()))?;
        if let Sealing::Due(seal) | Sealing::Incomplete(seal) = sealing {
            self.call_governance("seal", cbor::encode(&*seal), stage);
            stage.count("seals submitted");
        }
        Ok(())
    }

    /// What members have not signed yet although they can; `None` if nothing.
    pub(crate) fn unsigned(&self) -> Option<String> {
        let state = StatePort(self.ledger.view());
        let signers = Registry::new(&state).signer_set().expect("the registry has a signer set");
        let alive = |it: &&Signer| self.nodes.iter().any(|n| n.id == it.node && n.is_active());
        let can: BTreeSet<_> = signers.signers.iter().filter(alive).map(|it| &it.member).collect();
        if can.len() < signers.majority() {
            // Those who could seal other signers have lost their keys.
            return None;
        }
        let node = self.host.node;
        if !matches!(Sealing::of(&state.0, &self.provable), Ok(Sealing::Nothing)) {
            return Some(format!("node {node} waits for other signers to be sealed"));
        }
        let signed = self.provable.proven().map(|proven| proven.version.block.height);
        (signed != Some(self.height()))
            .then(|| format!("node {node} has no signed state: {signed:?}"))
    }

    /// Proves something of the newest signed state and verifies it, knowing the genesis alone.
    pub(crate) fn check_proof(&self, genesis: &Genesis) -> Step {
        let wrong =
            |what: String| Violation::new("proof", format!("node {}: {what}", self.host.node));
        let Some(proven) = self.provable.proven() else { return Ok(()) };
        let view = &proven.version.view;
        let mut questions = vec![Question::Records(RegistryKey::nodes())];
        let executed = view.outcomes(proven.version.block.height, 0, 1).unwrap_or_default();
        // Of the block that a snapshot is of, the outcomes came with it, but not the transactions.
        let held = matches!(view.block(proven.version.block.height), Ok(Some(_)));
        let executed = executed.iter().filter(|_| held);
        questions.extend(executed.map(|it| Question::Transaction(TransactionId(it.id))));
        let bundle = proven.prove(&questions).map_err(|error| match error {
            ProveError::Storage(error) => error.into(),
            error => Stop::from(wrong(error.to_string())),
        })?;
        let read =
            ProofBundle::decode(&bundle.encode()).map_err(|error| wrong(error.to_string()))?;
        read.verify(&Trust::in_genesis(genesis)).map_err(|error| wrong(error.to_string()))?;
        Ok(())
    }

    fn to_all(&self, body: &Body, stage: &mut Stage) {
        let peers = self.nodes.iter().filter(|it| it.is_active() && it.id != self.host.node);
        for peer in peers {
            stage.send(self.host.node, peer.id, body.clone());
        }
    }

    pub(super) fn hear_checkpoint(
        &mut self,
        signed: SignedCheckpoint,
        from: NodeId,
        stage: &mut Stage,
    ) -> Step {
        self.attestation.hear(signed, from)?;
        self.heed_notices(stage)
    }

    /// Nobody lies here: whoever is contradicted, or contradicts itself, shows a bug.
    fn heed_notices(&mut self, stage: &mut Stage) -> Step {
        for notice in self.attestation.take_notices() {
            match notice {
                // A peer may know nodes that this one has not heard of.
                Notice::Dropped { .. } => stage.count("gossip dropped"),
                Notice::Upheld => {}
                notice => {
                    let what = format!("node {}: {notice:?}", self.host.node);
                    return Err(Violation::new("checkpoint", what).into());
                }
            }
        }
        Ok(())
    }
}
