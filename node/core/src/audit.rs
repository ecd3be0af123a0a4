//! Audits a ledger without trusting any node: checks and re-executes every block, and compares the
//! results with the checkpoints that the members' nodes signed.
//!
//! This module checks that a registered node signed each block, and that the block's position in
//! the Raft log follows that of the previous block. Execution checks the rest, as on any node:
//! channel, epoch, link to the previous block, increasing time and protocol version; and for each
//! transaction, the author's signature, the endorsements and the other rules under
//! "What becomes of an item" in docs/assurance/FORMATS.md.

use std::{collections::BTreeMap, sync::Arc};

use precinto_execution::{Fatal, PreparedBlock, Registry, ViewError};
use precinto_protocol::{
    block::BlockError,
    cbor,
    checkpoint::{Checkpoint, Note, SignedCheckpoint},
    genesis::Genesis,
    hash::Hash,
    identity::{KeyId, NodeId},
    keys::PublicKey,
    registry::{Node, RegistryKey, SignerSet},
};
use precinto_storage::{BlockBatch, BlockSummary, Ledger, StorageError};

use crate::{
    StatePort,
    boundary::{Boundary, boundary},
    open::{OpenError, Tools},
    replay::{Replay, ReplayError, ReplayedBlock},
};

/// The reason why a block is not a valid next block of this ledger.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Refusal {
    /// The block cannot be decoded, or its signature is invalid.
    #[error(transparent)]
    Invalid(#[from] BlockError),
    /// No node with this key is registered.
    #[error("signed by {0}, which is not the key of a registered node")]
    UnknownLeader(KeyId),
    /// The block's Raft index is not higher than the previous block's, or its term is lower.
    #[error("the block's position in the Raft log is not after the previous block's")]
    OutOfOrder,
    /// The block does not continue the previous block.
    #[error("{0}")]
    Discontinuous(&'static str),
    /// The block's recovery statement does not match the ledger.
    #[error("invalid recovery: {0}")]
    Recovery(String),
}

/// The reason why a block was not executed.
#[derive(Debug, thiserror::Error)]
pub enum AuditError {
    /// The block is invalid.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The audit failed for a reason other than the block. It can resume from its ledger later.
    #[error(transparent)]
    Failed(#[from] ReplayError),
}

impl From<ViewError> for AuditError {
    fn from(error: ViewError) -> AuditError {
        AuditError::Failed(error.into())
    }
}

/// The result of comparing a node's checkpoint with the auditor's ledger.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum CheckpointComparison {
    /// The node computed the same log up to this block.
    Same(BlockSummary),
    /// The node signed a different log.
    Differs {
        /// The checkpoint that the node signed.
        signed: Checkpoint,
        /// The auditor's block that ends at the checkpoint's log size; `None` if no block ends
        /// there.
        block: Option<BlockSummary>,
    },
    /// The checkpoint covers a longer log than the auditor has.
    Ahead,
    /// The note is not a checkpoint of this channel with a valid signature of the node.
    NotSigned,
}

/// An audit in progress. Its ledger needs only the state and the summaries of all blocks, not the
/// blocks themselves.
pub struct Audit {
    replay: Replay,
    ledger: Ledger,
    /// Cache of the current and retired nodes, by the id of their block-signing key. An unknown key
    /// causes a refill, because its node may have been registered since the cache was filled.
    leaders: BTreeMap<KeyId, Node>,
}

impl Audit {
    /// Resumes the audit from the head of `ledger`, the auditor's own ledger. Writes the genesis
    /// first if the ledger is empty.
    ///
    /// # Errors
    /// See [`OpenError`].
    pub fn open(ledger: Ledger, genesis: &Genesis, tools: &Tools) -> Result<Audit, OpenError> {
        let replay = Replay::begin(ledger.clone(), genesis, tools)?;
        // Nodes sign most transactions. Cache their keys now, so that the signatures in the first
        // blocks can also be checked ahead of execution.
        let nodes = Registry::new(&StatePort(ledger.view())).nodes().map_err(Fatal::from)?;
        for node in nodes {
            tools.keys.resolve(&KeyId::of(&node.identity_key), &node.identity_key);
        }
        Ok(Audit { replay, ledger, leaders: BTreeMap::new() })
    }

    /// Returns the auditor's ledger.
    pub fn ledger(&self) -> &Ledger {
        &self.ledger
    }

    /// Returns the replay, for the current epoch and for dry runs.
    pub fn replay(&self) -> &Replay {
        &self.replay
    }

    /// Checks and executes the next block; [`Audit::advance`] then advances past it. `claimed_root`
    /// is the state root that the block's supplier claims. It is only a hint (see
    /// [`crate::replay`]), and the caller must compare it with the computed root.
    ///
    /// # Errors
    /// See [`AuditError`].
    pub fn execute(
        &mut self,
        block: &PreparedBlock,
        claimed_root: Hash,
    ) -> Result<ReplayedBlock, AuditError> {
        let header = &block.block().header;
        // A recovery block has no leader. Root signatures authorize the block instead, and
        // execution rejects every other call until those signatures are submitted.
        if !header.is_recovery() {
            let leader =
                self.leader(&header.leader)?.ok_or(Refusal::UnknownLeader(header.leader))?;
            let key =
                PublicKey::from_bytes(&leader.identity_key).map_err(|_| BlockError::BadSignature);
            key.and_then(|key| block.block().verify(&key)).map_err(Refusal::Invalid)?;
        }
        let previous = self.replay.last_raft_entry();
        if header.raft_index <= previous.index || header.term < previous.term {
            return Err(Refusal::OutOfOrder.into());
        }
        self.replay.execute(block, Some(claimed_root)).map_err(|error| match error {
            ReplayError::Execution(Fatal::Discontinuous(reason)) => {
                Refusal::Discontinuous(reason).into()
            }
            ReplayError::Execution(Fatal::Recovery(reason)) => Refusal::Recovery(reason).into(),
            other => other.into(),
        })
    }

    /// Advances past an executed block, and returns its state changes. The caller must write them
    /// to the ledger in order ([`Ledger::commit_state`]), before or while the next blocks are
    /// executed.
    ///
    /// # Errors
    /// Any storage error. The audit cannot continue afterwards.
    pub fn advance(&mut self, executed: ReplayedBlock) -> Result<Arc<BlockBatch>, StorageError> {
        self.replay.advance(executed)
    }

    /// Stores an executed block in full, including its bytes; see [`Replay::commit`].
    pub(crate) fn commit(
        &mut self,
        executed: ReplayedBlock,
        bytes: Vec<u8>,
    ) -> Result<(), StorageError> {
        self.replay.commit(executed, bytes)
    }

    /// Returns the node that signs blocks with this key. A cached result stays valid, because a
    /// node's keys never change, and a retired node stays in the registry.
    ///
    /// # Errors
    /// If the registry cannot be read.
    pub fn leader(&mut self, key: &KeyId) -> Result<Option<&Node>, ViewError> {
        if !self.leaders.contains_key(key) {
            let nodes = Registry::new(&self.replay.state()).nodes()?;
            self.leaders =
                nodes.into_iter().map(|node| (KeyId::of(&node.identity_key), node)).collect();
        }
        Ok(self.leaders.get(key))
    }

    /// Returns the signer set in force after the newest stored block.
    ///
    /// # Errors
    /// Any storage error.
    pub fn signers(&self) -> Result<SignerSet, StorageError> {
        let set = self.ledger.view().state(RegistryKey::signer_set().as_bytes())?;
        let set = set.and_then(|bytes| cbor::decode(&bytes).ok());
        Ok(set.expect("the state always contains a signer set"))
    }

    /// Compares the ledger with a checkpoint that `node` signed with its attestation key `key`.
    ///
    /// # Errors
    /// Any storage error.
    pub fn compare(
        &self,
        note: &str,
        node: NodeId,
        key: &[u8; 32],
    ) -> Result<CheckpointComparison, StorageError> {
        let Some(signed) = self.verified_checkpoint(note, node, key) else {
            return Ok(CheckpointComparison::NotSigned);
        };
        let view = self.ledger.view();
        Ok(match boundary(&view, signed.size)? {
            Boundary::At(block) if block.log_root == signed.root => {
                CheckpointComparison::Same(block)
            }
            Boundary::At(block) => CheckpointComparison::Differs { signed, block: Some(block) },
            // An auditor's ledger has every block from the genesis on.
            Boundary::Within | Boundary::Unknown => {
                CheckpointComparison::Differs { signed, block: None }
            }
            Boundary::Ahead => CheckpointComparison::Ahead,
        })
    }

    /// Returns the checkpoint in a signed note (C2SP), if the checkpoint belongs to this channel
    /// and `node` signed it with `key`.
    fn verified_checkpoint(&self, note: &str, node: NodeId, key: &[u8; 32]) -> Option<Checkpoint> {
        let note = Note::parse(note).ok()?;
        let signed = SignedCheckpoint::from_note(&note, node, key).ok()??;
        let Checkpoint { genesis, epoch, .. } = signed.checkpoint;
        let origin = self.replay.origin();
        // Earlier epochs count too: a node may have signed its newest checkpoint before a recovery,
        // and the log continues across epochs.
        let is_ours = genesis == origin.channel && epoch <= u64::from(origin.epoch);
        let key = PublicKey::from_bytes(key).ok()?;
        (is_ours && signed.verify(&key)).then_some(signed.checkpoint)
    }
}
