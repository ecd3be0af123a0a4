//! Recovers a channel that has lost a majority of its voters. Recovery works on the storage of a
//! stopped node.
//!
//! The *cut* is the checkpoint at which the old epoch ends. Transactions after it are *cut off*:
//! the new epoch does not contain them. A *survivor* is a node that continues in the new epoch.
//!
//! [`Survivor::draft`] computes the recovery block without storing it, so that members can sign its
//! result. [`Survivor::apply`] stores the block and restarts the Raft log after it. Every node that
//! joins later therefore starts from a snapshot of the new epoch.

use minicbor::{Decode, Encode};
use precinto_execution::{PreparedBlock, Registry, ViewError};
use precinto_protocol::{
    block::{Block, BlockContent},
    cbor::{self, CborError},
    checkpoint::Checkpoint,
    genesis::Genesis,
    governance::{
        Configuration, NewNode, Objection, Recovery, RootAction, RootSignature, RootStatement,
        SignedStatement, code,
    },
    hash::Hash,
    identity::MemberId,
    keys::verify_signature,
    log::{Frontier, root_of},
    membership::Membership,
    proof::{Head, Seal},
    registry::{FIRST_ROOT_SIGNER, RegistryKey, SignerSet},
    state::Entry,
    transaction::{Transaction, TransactionId},
};
use precinto_storage::{BlockSummary, Ledger, LogBatch, RaftLog, SnapshotMark, StorageError};

use crate::{
    StatePort,
    boundary::{Boundary, boundary},
    cuts::{LedgerHeight, Loss},
    open::{OpenError, Tools},
    replay::{Replay, ReplayError, ReplayedBlock},
};

/// Amount by which the recovery block's Raft term and index exceed those of the drafting node. It
/// is large enough that they should also exceed the term and index of every other survivor.
const POSITION_GAP: u64 = 100_000;
/// Maximum bytes of Raft entries in one read.
const READ_BATCH_BYTES: u64 = 8 * 1024 * 1024;

/// A root statement that members pass to each other for signing.
/// CBOR `[signed statement, configuration, [transaction id, ...], ?[height, ...]]`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct StatementFile {
    /// The statement, with the signatures so far.
    #[n(0)]
    pub signed: SignedStatement,
    /// The configuration at the statement's checkpoint, for signers who have no node. A node reads
    /// the configuration from its own ledger instead.
    #[n(1)]
    pub configuration: Configuration,
    /// The transactions that a recovery cuts off, as far as the drafting node knew them.
    #[n(2)]
    pub cut_off: Vec<TransactionId>,
    /// The heights that the members reported for a recovery. The signatures do not cover them.
    #[n(3)]
    pub heights: Option<Vec<LedgerHeight>>,
}

/// The reason why a recovery was not drafted or applied. The ledger is unchanged unless storage
/// failed.
#[derive(Debug, thiserror::Error)]
pub enum RecoveryError {
    /// The statement or its signatures are refused.
    #[error(transparent)]
    Refused(#[from] Objection),
    /// The node has executed transactions beyond the cut, and has signed or may have acknowledged
    /// them.
    #[error(
        "this node's ledger continues beyond the cut, with {} more transactions: draft the statement at this node, or \
         replace this node and accept their loss",
        .0.len()
    )]
    BeyondCut(Vec<TransactionId>),
    /// Execution failed.
    #[error(transparent)]
    Replay(#[from] ReplayError),
    /// The ledger does not open.
    #[error(transparent)]
    Open(#[from] OpenError),
    /// Storage failed.
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// The state cannot be read.
    #[error(transparent)]
    View(#[from] ViewError),
    /// Stored data does not decode.
    #[error("failed to decode ledger data: {0}")]
    Unreadable(#[from] CborError),
}

pub(crate) fn bad_statement(message: impl Into<String>) -> Objection {
    Objection { code: code::BAD_ROOT_STATEMENT, message: message.into() }
}

impl StatementFile {
    /// Adds the signatures of the member whose root key is `key`, and returns that member.
    ///
    /// # Errors
    /// The key is no member's root key, or the file's parts do not belong together.
    pub fn sign(&mut self, key: &impl crate::root_seal::RootKey) -> Result<MemberId, Objection> {
        let public_key = key.public_key();
        let member = self
            .configuration
            .members
            .iter()
            .find(|member| self.signed.statement.action.key_of(member) == public_key);
        let unknown_key = || Objection {
            code: code::BAD_ROOT_SIGNATURE,
            message: "the key is no member's root key".into(),
        };
        let member = member.ok_or_else(unknown_key)?.id.clone();
        let checkpoint = self.sealed_checkpoint()?;
        let root_signer = self
            .configuration
            .signers
            .signers
            .iter()
            .find(|signer| signer.node >= FIRST_ROOT_SIGNER && signer.key == public_key);
        if let (Some(seal), Some(checkpoint), Some(root_signer)) =
            (&mut self.signed.seal, checkpoint, root_signer)
        {
            let cosigned =
                key.cosign(checkpoint, root_signer.node, seal.head.block.time_ms / 1000)?;
            seal.head.cosignatures.retain(|cosignature| cosignature.node != root_signer.node);
            seal.head.cosignatures.push((&cosigned).into());
            seal.head.cosignatures.sort_by_key(|cosignature| cosignature.node);
        }
        let signature = key.signature(self.signed.statement.digest().as_bytes())?;
        self.signed.signatures.retain(|other| other.member != member);
        self.signed.signatures.push(RootSignature { member: member.clone(), signature });
        self.signed.signatures.sort_by(|a, b| a.member.cmp(&b.member));
        Ok(member)
    }

    /// Returns the checkpoint that the seal's signers cosign. First checks that the checkpoint
    /// covers exactly the log up to the cut, plus this statement's recovery block. Otherwise an
    /// altered file could obtain a root key's signature for a different history.
    fn sealed_checkpoint(&self) -> Result<Option<Checkpoint>, Objection> {
        let statement = &self.signed.statement;
        let Some(seal) = &self.signed.seal else { return Ok(None) };
        let leaf = &seal.head.block;
        let cut = statement.checkpoint;
        let block = statement.recovery_block(leaf.previous, leaf.time_ms.saturating_sub(1));
        let new_configuration =
            statement.effect(&self.configuration, leaf.time_ms, &verify_signature)?;
        let next_signers =
            SignerSet::of(seal.next.version, seal.next.attest_members, &new_configuration.nodes);
        let proven = seal.proof.verify_key(&leaf.state_root, &RegistryKey::next_signer_set());
        // The last leaf's inclusion path consists of the roots of the subtrees before that leaf.
        // Together they give the log's root before the recovery block, which must be the cut's
        // root.
        let subtree_roots: Vec<Hash> = seal.head.path.iter().rev().copied().collect();
        let is_consistent = block.is_some_and(|block| {
            (block.header.content, block.header.origin.epoch) == (leaf.content, leaf.epoch)
        }) && leaf.channel == cut.genesis
            && cut.size.checked_add(1) == Some(seal.head.size)
            && root_of(&subtree_roots) == cut.root
            && next_signers.with_roots(new_configuration.protocol, &new_configuration.members)
                == seal.next
            && proven == Ok(Some(Entry::plain(&cbor::encode(&seal.next))));
        let checkpoint = seal.head.checkpoint().ok().filter(|_| is_consistent);
        checkpoint.map(Some).ok_or_else(|| {
            bad_statement("the file was altered: its seal does not belong to its statement")
        })
    }
}

/// The storage of a stopped node.
pub struct Survivor<'a> {
    /// The node's Raft log.
    pub raft_log: &'a RaftLog,
    /// The node's ledger.
    pub ledger: &'a Ledger,
    /// The channel's genesis.
    pub genesis: &'a Genesis,
    /// The contract engine.
    pub tools: &'a Tools,
}

impl Survivor<'_> {
    /// Drafts a recovery that continues from the end of this ledger. Changes nothing.
    ///
    /// # Errors
    /// See [`RecoveryError`].
    pub fn draft(
        &self,
        survivors: Membership,
        successors: Vec<NewNode>,
    ) -> Result<StatementFile, RecoveryError> {
        let replay = self.begin_replay()?;
        let head = self.ledger.head().ok_or(OpenError::Empty)?;
        let configuration = Registry::new(&StatePort(self.ledger.view())).configuration()?;
        let cut_off = self.raft_transactions_after(head.applied.index)?;
        let genesis = self.genesis.hash();
        let epoch = replay.origin().epoch.into();
        // Use the ledger's position too, because an auditor's ledger comes with an empty Raft log.
        let recovery = Recovery {
            term: self.raft_log.hard_state().term.max(head.applied.term) + POSITION_GAP,
            index: self.raft_log.last_index().max(head.applied.index) + POSITION_GAP,
            survivors,
            successors,
            cut_off: cut_off.len() as u64,
        };
        let checkpoint =
            Checkpoint { genesis, epoch, size: head.block.log_size, root: head.block.log_root };
        let statement = RootStatement { checkpoint, action: RootAction::Recover(recovery) };
        statement.effect(&configuration, head.block.time_ms + 1, &verify_signature)?;
        let (_, executed) = self.execute_recovery_block(&replay, &statement, head.block.time_ms)?;
        let seal = Some(build_seal(&executed, &head.frontier)?);
        Ok(StatementFile {
            signed: SignedStatement { statement, signatures: Vec::new(), seal },
            configuration,
            cut_off,
            heights: None,
        })
    }

    /// Returns the transactions that the Raft log holds after the ledger's last block.
    ///
    /// # Errors
    /// Any storage error.
    pub fn unexecuted(&self) -> Result<Vec<TransactionId>, StorageError> {
        self.raft_transactions_after(self.ledger.head().map_or(0, |head| head.applied.index))
    }

    /// Returns all that the ledger and the Raft log hold above `cut_height`. Changes nothing.
    ///
    /// # Errors
    /// See [`RecoveryError`].
    pub fn loss(&self, cut_height: u64) -> Result<Loss, RecoveryError> {
        let mut loss = Loss::after(&self.ledger.view(), cut_height)?;
        let head = self.ledger.head().ok_or(OpenError::Empty)?;
        let mut replay = self.begin_replay()?;
        // The other voters may have committed these blocks, so their effects matter too.
        for block in self.blocks_after(head.applied.index)? {
            let executed =
                replay.execute(&PreparedBlock::new(block.clone(), &self.tools.keys), None).ok();
            let effects = executed.as_ref().map(|it| &it.effects);
            if effects.is_none_or(|it| it.height > cut_height) {
                loss.add_unexecuted(&block, effects);
            }
            executed.map(|it| replay.advance(it)).transpose()?;
        }
        Ok(loss)
    }

    /// Checks a recovery's file against this ledger, which must end at the cut. The ledger may be
    /// an auditor's or another survivor's. A signer who skips this check trusts the drafting member
    /// for the history and the state.
    ///
    /// # Errors
    /// See [`RecoveryError`].
    pub fn reproduce(&self, file: &StatementFile) -> Result<(), RecoveryError> {
        let replay = self.begin_replay()?;
        let cut = file.signed.statement.checkpoint;
        let last = self.ledger.head().ok_or(OpenError::Empty)?.block;
        check_history(&last, &cut)?;
        if Registry::new(&replay.state()).configuration()? != file.configuration {
            return Err(bad_statement(
                "the file was altered: its configuration differs from the ledger's",
            )
            .into());
        }
        self.verified_recovery_block(&replay, &file.signed, last.time_ms).map(drop)
    }

    /// Executes the recovery block, checks that the result matches the seal, and returns the block.
    fn verified_recovery_block(
        &self,
        replay: &Replay,
        signed: &SignedStatement,
        cut_ms: u64,
    ) -> Result<Block, RecoveryError> {
        let (block, executed) = self.execute_recovery_block(replay, &signed.statement, cut_ms)?;
        let sealed = signed.seal.as_ref().and_then(|seal| seal.head.checkpoint().ok());
        if sealed.map(|checkpoint| checkpoint.root) != Some(executed.effects.log_root) {
            return Err(bad_statement(
                "the result in the file differs from the one that this ledger gives",
            )
            .into());
        }
        Ok(block)
    }

    /// Starts the new epoch on this storage. After all checks and before the first write,
    /// `record_cut_off` is called with the transactions of the Raft log that are cut off. An
    /// interrupted call can be repeated.
    ///
    /// # Errors
    /// See [`RecoveryError`]; also any error of `record_cut_off`.
    pub fn apply<E: From<RecoveryError>>(
        &self,
        signed: &SignedStatement,
        record_cut_off: impl FnOnce(&[TransactionId]) -> Result<(), E>,
    ) -> Result<(), E> {
        let statement = &signed.statement;
        let RootAction::Recover(recovery) = &statement.action else {
            return Err(
                RecoveryError::from(bad_statement("the statement is not a recovery")).into()
            );
        };
        let mark = SnapshotMark { index: recovery.index, term: recovery.term };
        if !self.was_interrupted(statement, mark)? {
            let (blocks, cut_off) = self.dry_run(signed, recovery)?;
            record_cut_off(&cut_off)?;
            self.commit(blocks)?;
        }
        let restart = LogBatch { snapshot: Some(mark), sync: true, ..LogBatch::default() };
        Ok(self.raft_log.append(&[restart]).map_err(RecoveryError::from)?)
    }

    /// Whether the ledger has the recovery block, but the Raft log is still that of the old epoch.
    fn was_interrupted(
        &self,
        statement: &RootStatement,
        mark: SnapshotMark,
    ) -> Result<bool, RecoveryError> {
        let pending = Registry::new(&StatePort(self.ledger.view())).pending_recovery()?;
        Ok(pending == Some(statement.digest()) && self.raft_log.mark().index < mark.index)
    }

    /// Executes the blocks up to the cut, then the recovery block, without storing anything.
    /// Returns those blocks, and the transactions that are cut off.
    fn dry_run(
        &self,
        signed: &SignedStatement,
        recovery: &Recovery,
    ) -> Result<(Vec<Block>, Vec<TransactionId>), RecoveryError> {
        let cut = signed.statement.checkpoint;
        let mut replay = self.begin_replay()?;
        let head = self.ledger.head().ok_or(OpenError::Empty)?;
        let node = self.ledger.identity().node;
        let epoch = u64::from(replay.origin().epoch);
        if cut.genesis != self.genesis.hash() {
            return Err(bad_statement("the statement is for another channel").into());
        }
        if cut.epoch != epoch {
            let message = format!(
                "the statement ends epoch {}, but this node is in epoch {epoch}",
                cut.epoch
            );
            return Err(bad_statement(message).into());
        }
        if let Boundary::At(block) = boundary(&self.ledger.view(), cut.size)?
            && block.log_root == cut.root
            && block.height < head.block.height
        {
            let lost = Loss::after(&self.ledger.view(), block.height)?.transactions;
            return Err(RecoveryError::BeyondCut(lost.iter().map(|it| it.id).collect()));
        }
        if !recovery.survivors.contains(node) {
            return Err(bad_statement(format!(
                "the statement retires node {node}, which must join as a new node"
            ))
            .into());
        }
        // A survivor might hold the last blocks before the cut without knowing that they were
        // committed. They are then only in its Raft log, so execute them from there.
        let mut blocks = Vec::new();
        let mut last = head.block;
        let mut applied = head.applied.index;
        for block in self.blocks_after(applied)? {
            if last.log_size >= cut.size {
                break;
            }
            let executed =
                replay.execute(&PreparedBlock::new(block.clone(), &self.tools.keys), None)?;
            last = replay.advance(executed)?.summary.clone();
            applied = block.header.raft_index;
            blocks.push(block);
        }
        check_history(&last, &cut)?;
        if recovery.term <= self.raft_log.hard_state().term
            || recovery.index <= self.raft_log.last_index()
        {
            return Err(bad_statement("this node's Raft log has passed the statement's position: draft the statement again").into());
        }
        signed.verify(&Registry::new(&replay.state()).configuration()?, &verify_signature)?;
        blocks.push(self.verified_recovery_block(&replay, signed, last.time_ms)?);
        Ok((blocks, self.raft_transactions_after(applied)?))
    }

    fn commit(&self, blocks: Vec<Block>) -> Result<(), RecoveryError> {
        let mut replay = self.begin_replay()?;
        for block in blocks {
            let bytes = block.encode();
            let executed = replay.execute(&PreparedBlock::new(block, &self.tools.keys), None)?;
            replay.commit(executed, bytes)?;
        }
        self.ledger.sync()?;
        Ok(())
    }

    fn begin_replay(&self) -> Result<Replay, OpenError> {
        Replay::begin(self.ledger.clone(), self.genesis, self.tools)
    }

    fn execute_recovery_block(
        &self,
        replay: &Replay,
        statement: &RootStatement,
        cut_ms: u64,
    ) -> Result<(Block, ReplayedBlock), RecoveryError> {
        let block = statement.recovery_block(replay.last_content_hash(), cut_ms);
        let block = block.ok_or_else(|| bad_statement("the statement is not a recovery"))?;
        let executed =
            replay.execute(&PreparedBlock::new(block.clone(), &self.tools.keys), None)?;
        Ok((block, executed))
    }

    /// Returns the blocks of the Raft log after an index. The leader's limit on uncommitted bytes
    /// bounds their size.
    fn blocks_after(&self, mut index: u64) -> Result<Vec<Block>, StorageError> {
        let last = self.raft_log.last_index();
        let mut blocks = Vec::new();
        while index < last {
            for entry in self.raft_log.entries(index + 1, last + 1, READ_BATCH_BYTES)? {
                index = entry.index;
                blocks.extend(Block::decode(&entry.payload));
            }
        }
        Ok(blocks)
    }

    /// Returns the transactions in the Raft log after an index.
    fn raft_transactions_after(&self, index: u64) -> Result<Vec<TransactionId>, StorageError> {
        let contents: Vec<BlockContent> =
            self.blocks_after(index)?.iter().map(Block::content).collect();
        let items = contents.iter().flat_map(|content| &content.items);
        Ok(items
            .filter_map(|item| Transaction::decode(item).ok())
            .map(|transaction| transaction.id())
            .collect())
    }
}

/// Refuses a ledger whose last block is not the cut.
fn check_history(last: &BlockSummary, cut: &Checkpoint) -> Result<(), Objection> {
    if (last.log_size, last.log_root) == (cut.size, cut.root) {
        return Ok(());
    }
    let advice = match last.log_size < cut.size {
        true => ". `precinto root apply` takes the missing blocks from --archive",
        false => "",
    };
    Err(bad_statement(format!(
        "this ledger does not have the history that the statement names ({} leaves, root {}); it has {} leaves, root {}{advice}",
        cut.size, cut.root, last.log_size, last.log_root
    )))
}

/// Builds the unsigned seal for the signer set that is pending after the recovery block. `log` is
/// the log before that block.
fn build_seal(executed: &ReplayedBlock, log: &Frontier) -> Result<Seal, RecoveryError> {
    let effects = &executed.effects;
    let key = RegistryKey::next_signer_set();
    let next = effects.writes.plain.get(&key).cloned().flatten();
    let next = next.ok_or_else(|| {
        bad_statement("the statement retires and registers no node, so there is nothing to recover; `precinto root seal` completes a stuck seal")
    })?;
    let leaf = effects.leaves.last().ok_or(CborError::Malformed)?;
    let mut path: Vec<Hash> = log.nodes().map(|(.., hash)| hash).collect();
    path.reverse();
    let head = Head {
        size: effects.log.size(),
        cosignatures: Vec::new(),
        block: cbor::decode(leaf)?,
        path,
    };
    Ok(Seal { head, next: cbor::decode(&next)?, proof: executed.executor.trie().prove(&key) })
}
