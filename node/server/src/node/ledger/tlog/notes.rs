//! Checkpoints as signed notes with all known signatures, and the proofs that refer to them.

use std::{collections::BTreeSet, fmt::Write};

use base64ct::{Base64, Encoding};
use precinto_core::StatePort;
use precinto_execution::Registry;
use precinto_ports::NodeError;
use precinto_protocol::{
    cbor,
    checkpoint::{Checkpoint, Note, SignedCheckpoint},
    hash::Hash,
    log::{empty_root, inclusion_proof},
    registry::SignerSet,
    transaction::TransactionId,
};
use precinto_storage::LedgerView;

use super::{Tlog, merkle_path, or_internal};

/// A checkpoint and its note.
#[derive(Clone)]
pub(super) struct CheckpointNote {
    pub checkpoint: Checkpoint,
    pub note: Note,
}

impl Tlog {
    /// Returns the best checkpoint that covers leaf `index`. In order of preference, that is the
    /// newest one recently cosigned by external witnesses, the newest one signed by a majority of
    /// the members, or this node's own.
    pub(super) fn best_checkpoint(&self, index: u64) -> Result<CheckpointNote, NodeError> {
        let witnessed = self.witnessed.borrow().clone();
        let witnessed = witnessed.filter(|witnessed| {
            witnessed.is_recent() && witnessed.signed_note.checkpoint.size > index
        });
        if let Some(witnessed) = witnessed {
            return Ok(witnessed.signed_note);
        }
        match self.signed_by_majority(index)? {
            Some(signed_note) => Ok(signed_note),
            None => self.build_note(self.checkpoint_covering(index)?),
        }
    }

    /// Returns the newest checkpoint that a majority of the members signed, if it covers leaf
    /// `index`.
    pub(super) fn signed_by_majority(
        &self,
        index: u64,
    ) -> Result<Option<CheckpointNote>, NodeError> {
        let newest = self.checkpoint_covering(index)?;
        let proven_size =
            self.provable.proven().map_or(0, |signed_state| signed_state.version.block.log_size);
        // Use only a checkpoint that this node has also signed and persisted.
        let local_checkpoint = or_internal(self.ledger.view().checkpoint(self.node, proven_size))?;
        let local_checkpoint = local_checkpoint
            .filter(|local_checkpoint| (index + 1..=newest.size).contains(&local_checkpoint.size));
        local_checkpoint
            .map(|local_checkpoint| {
                self.build_note(Checkpoint {
                    size: local_checkpoint.size,
                    root: local_checkpoint.root,
                    ..newest
                })
            })
            .transpose()
    }

    /// Builds the checkpoint's signed note, with this node's log signature and the cosignatures of
    /// all nodes that signed the same size and root.
    fn build_note(&self, checkpoint: Checkpoint) -> Result<CheckpointNote, NodeError> {
        let view = self.ledger.view();
        let mut signatures = vec![checkpoint.log_signature(&self.key)];
        for signer in signer_set(&view)?.nodes() {
            let stored = or_internal(view.checkpoint(signer.node, checkpoint.size))?;
            if let Some(stored) = stored.filter(|stored| stored.root == checkpoint.root) {
                let signed: SignedCheckpoint = or_internal(cbor::decode(&stored.bytes))?;
                signatures.push(signed.note_signature(&signer.key));
            }
        }
        Ok(CheckpointNote { checkpoint, note: Note { text: checkpoint.body(), signatures } })
    }

    /// Returns a committed transaction's statement with its inclusion proof (C2SP tlog-proof).
    pub(super) fn proof_of(&self, id: TransactionId) -> Result<String, NodeError> {
        let (index, leaf) = self.statement_leaf(id)?;
        let CheckpointNote { checkpoint, note } = self.best_checkpoint(index)?;
        let view = self.ledger.view();
        let path = merkle_path(&view, |node| inclusion_proof(index, checkpoint.size, node))?;
        let leaf = Base64::encode_string(&leaf);
        let path = hash_lines(&path);
        Ok(format!("c2sp.org/tlog-proof@v1\nextra {leaf}\nindex {index}\n{path}\n{note}"))
    }

    /// Returns the trust policy (C2SP tlog-policy). It requires cosignatures from a majority of the
    /// members. Any one node can sign for its member.
    pub(super) fn trust_policy(&self) -> Result<String, NodeError> {
        let signers = signer_set(&self.ledger.view())?;
        let genesis = self.origin.channel;
        let epoch = self.origin.epoch.into();
        // This empty checkpoint only supplies the log's name for the verifier keys.
        let log = Checkpoint { genesis, epoch, size: 0, root: empty_root() };
        let mut keys = String::new();
        let mut groups = String::new();
        let mut member_groups = String::new();
        let members: BTreeSet<_> = signers.nodes().map(|signer| &signer.member).collect();
        for member in members {
            let _ = write!(groups, "group member/{member} any");
            for signer in signers.nodes().filter(|signer| signer.member == *member) {
                let node = signer.node;
                let log_key = log.log_key(&signer.key);
                let cosigner = log.cosigner_key(node, &signer.key);
                let _ = write!(keys, "log {log_key}\nwitness node/{node} {cosigner}\n");
                let _ = write!(groups, " node/{node}");
            }
            groups.push('\n');
            let _ = write!(member_groups, " member/{member}");
        }
        let majority = signers.majority();
        Ok(format!("{keys}{groups}group members {majority}{member_groups}\nquorum members\n"))
    }
}

/// Returns the active signer set.
fn signer_set(view: &LedgerView) -> Result<SignerSet, NodeError> {
    or_internal(Registry::new(&StatePort(view.clone())).signer_set())
}

/// Formats hashes in base64, one per line, as the C2SP text formats require.
pub(super) fn hash_lines(hashes: &[Hash]) -> String {
    hashes.iter().map(|hash| Base64::encode_string(hash.as_bytes()) + "\n").collect()
}
