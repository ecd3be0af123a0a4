//! Attestation: the node signs the newest block boundary, and sends the checkpoint to its peers
//! once it is synced.

use std::{mem, sync::Arc};

use precinto_checkers::Violation;
use precinto_core::{
    LedgerCell, StatePort,
    attest::{Attestation, Attester, Notice},
    provable::Provable,
    prove::Sealing,
    root_seal::SealFile,
};
use precinto_execution::Registry;
use precinto_protocol::{
    cbor,
    checkpoint::SignedCheckpoint,
    identity::NodeId,
    registry::{FIRST_ROOT_SIGNER, Node},
};
use precinto_storage::StorageError;

use super::Process;
use crate::{
    channel::{KeyUse, key, member_of},
    contacts::Contacts,
    environment::{Environment, Step},
    event::Body,
    operator::member_number,
};

/// Creates the attestation state of a starting process.
pub(super) fn attestation(
    node: NodeId,
    (ledger, provable): (LedgerCell, Provable),
    nodes: &[Node],
    env: &Environment,
) -> Result<Attestation, StorageError> {
    let attester = Attester {
        node,
        member: member_of(node, &env.channel.genesis, env.checkers.nodes()),
        origin: env.channel.origin,
        key: key(KeyUse::Attestation, node),
        ledger,
        provable,
    };
    Attestation::new(attester, Arc::new(nodes.to_vec()))
}

impl Process {
    pub(super) fn attest(&mut self, env: &mut Environment) -> Step {
        let height = self.height();
        let quiet = mem::replace(&mut self.last_attest_height, height) == height;
        let time_s = self.now(env).wall_ms / 1_000;
        if let Some(draft) = self.attestation.draft(quiet, time_s)?
            && let Some(signed) = self.attestation.handle_save_result(draft.save())?
        {
            let node = self.host.node;
            let SignedCheckpoint { checkpoint, .. } = signed;
            env.checkers.checkpoint.released(node, checkpoint.size, checkpoint.root)?;
            let root = checkpoint.root.as_bytes();
            env.trace.event(env.now, node, "signed", checkpoint.size, root);
            env.count("checkpoints signed");
            self.broadcast(&Body::Checkpoint(signed), env);
        }
        self.attestation.check_waiting()?;
        self.handle_notices(env)
    }

    pub(super) fn gossip(&mut self, env: &mut Environment) -> Step {
        if let Some(newest) = self.attestation.newest() {
            self.broadcast(&Body::Checkpoint(*newest), env);
        }
        self.broadcast(&Body::Nodes(Contacts::of(&self.nodes)), env);
        self.broadcast(&Body::HistoryFrom(self.view().history_start_height()?), env);
        self.check_lagging_proof(env)?;
        self.seal(env)
    }

    /// On the leader, submits the seal that activates a new signer set, as a real node's task does.
    fn seal(&mut self, env: &mut Environment) -> Step {
        let node = self.host.node;
        if self.replica.status().leader != Some(node) {
            return Ok(());
        }
        let sealing = Sealing::determine(&self.ledger.view(), &self.provable)?;
        if let Sealing::SignedByAll(seal) | Sealing::SignedByMajority(seal) = sealing {
            self.call_governance("seal", cbor::encode(&*seal), env);
            env.count("seals submitted");
        }
        Ok(())
    }

    /// Completes a seal for which the nodes that are `up` do not suffice, as `precinto root seal`,
    /// `sign` and `submit` do.
    pub(crate) fn seal_with_root_keys(&self, up: &[NodeId], env: &mut Environment) -> Step {
        if !self.is_stuck(|node| up.contains(&node))? {
            return Ok(());
        }
        let Some(mut file) = SealFile::draft(&self.view(), &self.provable)? else { return Ok(()) };
        let signers = file.signers.clone();
        for root in signers.signers.iter().filter(|it| it.node >= FIRST_ROOT_SIGNER) {
            let signed = file.sign(&key(KeyUse::Root, member_number(&root.member)));
            signed.map_err(|objection| Violation::new("seal", objection.message))?;
            if file.cosigning_members().len() >= signers.majority() {
                self.call_governance("seal", cbor::encode(&file.seal), env);
                break;
            }
        }
        Ok(())
    }

    /// Whether a seal is pending, and too few members have an `available` node among the signers.
    fn is_stuck(&self, available: impl Fn(NodeId) -> bool) -> Step<bool> {
        let state = StatePort(self.view());
        let registry = Registry::new(&state);
        Ok(registry.next_signer_set()?.is_some()
            && registry.configuration()?.sealing_members(available).len()
                < registry.signer_set()?.majority())
    }

    /// Whether a seal is stuck permanently, because a signer set of protocol version 1 has no root
    /// keys.
    pub(crate) fn is_unsealable(&self) -> Step<bool> {
        let set = Registry::new(&StatePort(self.view())).signer_set()?;
        Ok(set.nodes().count() == set.signers.len() && self.is_stuck(|_| true)?)
    }

    /// Describes a signature that is possible but still missing, or returns `None` if there is
    /// none.
    pub(crate) fn unsigned(&self) -> Step<Option<String>> {
        let size = self.ledger.get().head().map(|it| it.block.log_size);
        let awaited = if self.is_unsealable()? {
            return Ok(None);
        } else if self.is_awaited()? {
            "its member to become a signer"
        } else if !matches!(
            Sealing::determine(&self.view(), &self.provable)?,
            Sealing::NoPendingSet
        ) {
            "other signers to be sealed"
        } else if self.attestation.newest().map(|it| it.checkpoint.size) != size {
            "its own checkpoint"
        } else if self.attestation.proven_height() != self.height() {
            "members to sign its state"
        } else {
            return Ok(None);
        };
        Ok(Some(format!("node {} waits for {awaited}", self.host.node)))
    }

    fn broadcast(&self, body: &Body, env: &mut Environment) {
        let peers = self.nodes.iter().filter(|it| it.is_active() && it.id != self.host.node);
        for peer in peers {
            env.send(self.host.node, peer.id, body.clone());
        }
    }

    pub(super) fn on_checkpoint(
        &mut self,
        signed: SignedCheckpoint,
        from: NodeId,
        env: &mut Environment,
    ) -> Step {
        self.attestation.receive_checkpoint(signed, from)?;
        self.handle_notices(env)
    }

    /// Handles the attestation's notices. No simulated node is Byzantine, so any contradiction is a
    /// bug.
    fn handle_notices(&mut self, env: &mut Environment) -> Step {
        for notice in self.attestation.take_notices() {
            match notice {
                // A peer may know nodes that this one has not heard of.
                Notice::Dropped { .. } => env.count("gossip dropped"),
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
