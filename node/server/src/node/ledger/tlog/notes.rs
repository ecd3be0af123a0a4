//! Checkpoints as signed notes with all known signatures, and the proofs that refer to them.

use std::{collections::BTreeSet, fmt::Write};

use base64ct::{Base64, Encoding};
use precinto_api::NodeError;
use precinto_core::StatePort;
use precinto_execution::Registry;
use precinto_protocol::{
    cbor,
    checkpoint::{Checkpoint, Note, SignedCheckpoint},
    hash::Hash,
    log::{empty_root, inclusion_proof},
    registry::SignerSet,
    transaction::TransactionId,
};
use precinto_storage::LedgerView;

use super::{Tlog, or_internal, path};

/// A checkpoint and its note.
#[derive(Clone)]
pub(super) struct Noted {
    pub checkpoint: Checkpoint,
    pub note: Note,
}

impl Tlog {
    /// The newest checkpoint over leaf `index` that outside witnesses cosigned of late; else the newest that
    /// most members signed; else this node's.
    pub(super) fn convincing(&self, index: u64) -> Result<Noted, NodeError> {
        let witnessed = self.witnessed.borrow().clone();
        let witnessed = witnessed.filter(|it| it.is_recent() && it.noted.checkpoint.size > index);
        if let Some(witnessed) = witnessed {
            return Ok(witnessed.noted);
        }
        match self.signed_by_most(index)? {
            Some(noted) => Ok(noted),
            None => self.note(self.checkpoint_over(index)?),
        }
    }

    /// The newest checkpoint over leaf `index` that more than half of the members signed, if there is one.
    pub(super) fn signed_by_most(&self, index: u64) -> Result<Option<Noted>, NodeError> {
        let newest = self.checkpoint_over(index)?;
        let proven = self.provable.proven().map_or(0, |proven| proven.version.block.log_size);
        // Only what this node signed as well, and cannot forget.
        let own = or_internal(self.ledger.view().checkpoint(self.node, proven))?;
        let own = own.filter(|own| (index + 1..=newest.size).contains(&own.size));
        own.map(|own| self.note(Checkpoint { size: own.size, root: own.root, ..newest }))
            .transpose()
    }

    /// With this node's signature as the log, and the cosignatures of all nodes that signed exactly this.
    fn note(&self, checkpoint: Checkpoint) -> Result<Noted, NodeError> {
        let view = self.ledger.view();
        let mut signatures = vec![checkpoint.log_signature(&self.key)];
        for signer in signer_set(&view)?.nodes() {
            let stored = or_internal(view.checkpoint(signer.node, checkpoint.size))?;
            if let Some(stored) = stored.filter(|stored| stored.root == checkpoint.root) {
                let signed: SignedCheckpoint = or_internal(cbor::decode(&stored.bytes))?;
                signatures.push(signed.note_signature(&signer.key));
            }
        }
        Ok(Noted { checkpoint, note: Note { text: checkpoint.body(), signatures } })
    }

    /// The statement of a committed transaction and its place in the log (C2SP tlog-proof).
    pub(super) fn proof_of(&self, id: TransactionId) -> Result<String, NodeError> {
        let (index, leaf) = self.statement(id)?;
        let Noted { checkpoint, note } = self.convincing(index)?;
        let view = self.ledger.view();
        let path = path(&view, |node| inclusion_proof(index, checkpoint.size, node))?;
        let (leaf, path) = (Base64::encode_string(&leaf), hash_lines(&path));
        Ok(format!("c2sp.org/tlog-proof@v1\nextra {leaf}\nindex {index}\n{path}\n{note}"))
    }

    /// Whom to believe (C2SP tlog-policy): the nodes of more than half of the members.
    pub(super) fn trust_policy(&self) -> Result<String, NodeError> {
        let signers = signer_set(&self.ledger.view())?;
        let (genesis, epoch) = (self.origin.channel, self.origin.epoch.into());
        let log = Checkpoint { genesis, epoch, size: 0, root: empty_root() };
        let (mut keys, mut groups, mut all) = (String::new(), String::new(), String::new());
        let members: BTreeSet<_> = signers.nodes().map(|signer| &signer.member).collect();
        for member in members {
            let _ = write!(groups, "group member/{member} any");
            for signer in signers.nodes().filter(|signer| signer.member == *member) {
                let (node, log_key) = (signer.node, log.log_key(&signer.key));
                let cosigner = log.cosigner_key(node, &signer.key);
                let _ = write!(keys, "log {log_key}\nwitness node/{node} {cosigner}\n");
                let _ = write!(groups, " node/{node}");
            }
            groups.push('\n');
            let _ = write!(all, " member/{member}");
        }
        let majority = signers.majority();
        Ok(format!("{keys}{groups}group members {majority}{all}\nquorum members\n"))
    }
}

/// The signer set in force.
fn signer_set(view: &LedgerView) -> Result<SignerSet, NodeError> {
    or_internal(Registry::new(&StatePort(view.clone())).signer_set())
}

/// Hashes in base64, one a line, as C2SP's texts have them.
pub(super) fn hash_lines(hashes: &[Hash]) -> String {
    hashes.iter().map(|hash| Base64::encode_string(hash.as_bytes()) + "\n").collect()
}
