//! Audits a ledger without trusting any node: checks and re-executes every block, and compares the results with the
//! checkpoints that the members' nodes signed.
//!
//! This module checks that a registered node signed each block, and that the block's position in the Raft log follows
//! that of the previous block. Execution checks the rest, as on any node: channel, epoch, link to the previous block,
//! increasing time and protocol version; and for each transaction, the author's signature, the endorsements and the
//! other rules under "What becomes of an item" in docs/assurance/FORMATS.md.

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
    replay::{Executed, Replay, ReplayError},
};

/// Why a block is not the next one of this ledger.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Refusal {
    /// It does not decode, or its signature is wrong.
    #[error(transparent)]
    Invalid(#[from] BlockError),
    /// No node with this key is registered.
    #[error("signed by {0}, which is not the key of a registered node")]
    UnknownLeader(KeyId),
    /// Raft orders otherwise.
    #[error("the block's position in the Raft log is not after the previous block's")]
    OutOfOrder,
    /// It does not follow the last block.
    #[error("{0}")]
    Discontinuous(&'static str),
    /// Its recovery statement does not fit the ledger.
    #[error("invalid recovery: {0}")]
    Recovery(String),
}

/// Why a block was not executed.
#[derive(Debug, thiserror::Error)]
pub enum AuditError {
    /// The block's fault.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// Not the block's fault: the audit can go on from its ledger another time.
    #[error(transparent)]
    Failed(#[from] ReplayError),
}

impl From<ViewError> for AuditError {
    fn from(error: ViewError) -> AuditError {
        AuditError::Failed(error.into())
    }
}

/// What a node's checkpoint says of the auditor's ledger.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Compared {
    /// The node computed the same log up to this block.
    Same(BlockSummary),
    /// The node signed another log.
    Differs {
        /// What it signed.
        signed: Checkpoint,
        /// The auditor's block at that size of the log; `None` if none ends there.
        block: Option<BlockSummary>,
    },
    /// It is of a longer log than the auditor has.
    Ahead,
    /// It is no checkpoint of this channel that the node signed.
    NotSigned,
}

/// An audit under way. Its ledger has the state and the summaries of all blocks, not the blocks.
pub struct Audit {
    replay: Replay,
    ledger: Ledger,
    /// Nodes that are or were registered, by the id of the key that signs their blocks; one that is not
    /// here may be registered by now.
    leaders: BTreeMap<KeyId, Node>,
}

impl Audit {
    /// Goes on where `ledger`, the auditor's own, is; an empty one gets the genesis first.
    ///
    /// # Errors
    /// See [`OpenError`].
    pub fn open(ledger: Ledger, genesis: &Genesis, tools: &Tools) -> Result<Audit, OpenError> {
        let replay = Replay::begin(ledger.clone(), genesis, tools)?;
        // Nodes sign most transactions: so those of the first blocks are checked ahead of execution, too.
        let nodes = Registry::new(&StatePort(ledger.view())).nodes().map_err(Fatal::from)?;
        for node in nodes {
            tools.keys.resolve(&KeyId::of(&node.identity_key), &node.identity_key);
        }
        Ok(Audit { replay, ledger, leaders: BTreeMap::new() })
    }

    /// The auditor's ledger.
    pub fn ledger(&self) -> &Ledger {
        &self.ledger
    }

    /// Returns the replay, for the current epoch and for dry runs.
    pub fn replay(&self) -> &Replay {
        &self.replay
    }

    /// Checks and executes the next block; see [`Audit::go_on`]. `said` is the state root that it led to
    /// by the word of who handed it out: a hint, see [`crate::replay`]. Whether execution gives the same
    /// is for the caller to compare.
    ///
    /// # Errors
    /// See [`AuditError`].
    pub fn execute(&mut self, block: &PreparedBlock, said: Hash) -> Result<Executed, AuditError> {
        let header = &block.block().header;
        // A recovery block has no leader. Execution lets nothing follow it but the root signatures that authorize it.
        if !header.is_recovery() {
            let leader =
                self.leader(&header.leader)?.ok_or(Refusal::UnknownLeader(header.leader))?;
            let key =
                PublicKey::from_bytes(&leader.identity_key).map_err(|_| BlockError::BadSignature);
            key.and_then(|key| block.block().verify(&key)).map_err(Refusal::Invalid)?;
        }
        let (index, term) = self.replay.entry();
        if header.raft_index <= index || header.term < term {
            return Err(Refusal::OutOfOrder.into());
        }
        self.replay.execute(block, Some(said)).map_err(|error| match error {
            ReplayError::Execution(Fatal::Discontinuous(why)) => Refusal::Discontinuous(why).into(),
            ReplayError::Execution(Fatal::Recovery(why)) => Refusal::Recovery(why).into(),
            other => other.into(),
        })
    }

    /// Goes on from an executed block. The state after it is for the caller to put into the ledger, in order
    /// ([`Ledger::commit_state`]), while the next blocks are executed or before.
    ///
    /// # Errors
    /// Those of storage. The audit can then not go on.
    pub fn go_on(&mut self, executed: Executed) -> Result<Arc<BlockBatch>, StorageError> {
        self.replay.go_on(executed)
    }

    /// Stores an executed block with its history; see [`Replay::commit`].
    pub(crate) fn commit(
        &mut self,
        executed: Executed,
        bytes: Vec<u8>,
    ) -> Result<(), StorageError> {
        self.replay.commit(executed, bytes)
    }

    /// The node that signs blocks with this key. Its keys never change, and it keeps its entry when it
    /// retires.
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

    /// Whose checkpoints count as of the newest block.
    ///
    /// # Errors
    /// Those of storage.
    pub fn signers(&self) -> Result<SignerSet, StorageError> {
        let set = self.ledger.view().state(RegistryKey::signer_set().as_bytes())?;
        let set = set.and_then(|bytes| cbor::decode(&bytes).ok());
        Ok(set.expect("execution keeps a signer set"))
    }

    /// Compares a checkpoint that `node` signed with its attestation key `key`.
    ///
    /// # Errors
    /// Those of storage.
    pub fn compare(
        &self,
        note: &str,
        node: NodeId,
        key: &[u8; 32],
    ) -> Result<Compared, StorageError> {
        let Some(signed) = self.signed(note, node, key) else { return Ok(Compared::NotSigned) };
        let view = self.ledger.view();
        Ok(match boundary(&view, signed.size)? {
            Boundary::At(block) if block.log_root == signed.root => Compared::Same(block),
            Boundary::At(block) => Compared::Differs { signed, block: Some(block) },
            // An auditor's ledger has every block from the genesis on.
            Boundary::Within | Boundary::Unknown => Compared::Differs { signed, block: None },
            Boundary::Ahead => Compared::Ahead,
        })
    }

    fn signed(&self, note: &str, node: NodeId, key: &[u8; 32]) -> Option<Checkpoint> {
        let note = Note::parse(note).ok()?;
        let signed = SignedCheckpoint::from_note(&note, node, key).ok()??;
        let Checkpoint { genesis, epoch, .. } = signed.checkpoint;
        let origin = self.replay.origin();
        // A survivor's newest checkpoint may be from before the recovery; the log continues across epochs.
        let ours = genesis == origin.channel && epoch <= u64::from(origin.epoch);
        let key = PublicKey::from_bytes(key).ok()?;
        (ours && signed.verify(&key)).then_some(signed.checkpoint)
    }
}
