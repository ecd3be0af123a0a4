//! Completes the history of a ledger that started from a snapshot. The ledger's *base* is the
//! height after which its stored blocks begin. A *segment* is a separate database with earlier
//! blocks: either a ledger that a snapshot replaced, or the output of a replay.
//!
//! ```text
//! peers, archive --blocks--> audit --> replay segment --+--> same log root at the base?
//!                   a ledger that a snapshot replaced --+         | yes
//!                                                                 v
//!                                                  the ledger in use, newest block first
//! ```
//! Sources supply only blocks. The node executes them as an auditor does, from the genesis or from
//! the end of a replaced ledger, so it computes the outcomes and events itself. Nothing is copied
//! to the ledger in use until the replay reaches that ledger's log root.
//!
//! A registered node can sign a false history. The backfill detects the false history only at the
//! end of the replay, or when no source continues it. The replay then starts again with other
//! sources. All progress is stored in the segments, so a restart loses only the order of sources.

use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    fmt,
};

use precinto_execution::{Fatal, PreparedBlock, Registry};
use precinto_protocol::{
    block::{Block, ExecutedBlock},
    genesis::Genesis,
    hash::Hash,
    identity::NodeId,
};
use precinto_storage::{ChannelDirectory, Ledger, LedgerView, Segment, StorageError};

use crate::{
    BlockRead, StatePort,
    audit::{Audit, AuditError, Refusal},
    cuts::end_of_archive,
    mutated::mutated,
    open::{OpenError, Tools},
    read_block_range,
    replay::ReplayError,
};

/// Number of failures after which the node distrusts its own intermediate data. It then discards a
/// replay that no source can continue, or stops using a replaced ledger.
const DISTRUST_AFTER_FAILURES: u32 = 3;

/// The reachable peers, each with the height of its first stored block, or 0 if it has the whole
/// history ([`LedgerView::history_start_height`]).
pub type PeerHistories = BTreeMap<NodeId, u64>;

/// A supplier of blocks.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Source {
    /// The channel's archive directory, which holds a ledger from a backup.
    Archive,
    /// Another node.
    Peer(NodeId),
}

impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Source::Archive => f.write_str("the archive"),
            Source::Peer(node) => write!(f, "node {node}"),
        }
    }
}

/// The result of a step, which tells the caller what to do before the next step.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Step {
    /// The ledger has the whole history, until another snapshot replaces it.
    Complete,
    /// The step made progress.
    Progressed,
    /// Request [`read_block_range`] from a peer, and pass the reply to [`Backfill::receive`].
    Fetch {
        /// The peer.
        peer: NodeId,
        /// Height of the first block.
        from: u64,
    },
    /// Obtain this contract module. If that fails, call [`Backfill::receive`] without blocks.
    FetchModule(Hash),
    /// No progress is possible now, for the given reason. The caller pauses.
    Waiting(&'static str),
}

/// The reason why a step failed. The caller pauses and continues.
#[derive(Debug, thiserror::Error)]
pub enum BackfillError {
    /// A source supplied a block that does not continue the replay.
    #[error("refused block {height} from {from}: {reason}")]
    Refused {
        /// The source.
        from: Source,
        /// Height of the block.
        height: u64,
        /// The failed check.
        reason: String,
    },
    /// The blocks from these sources, or from an earlier run, belong to another history.
    #[error("discarded earlier blocks that do not lead to this node's ledger (sources: {0:?})")]
    OtherHistory(Vec<Source>),
    /// The archive is unusable.
    #[error("failed to read the archive: {0}")]
    Archive(StorageError),
    /// Storage failed.
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// A segment does not open, or execution failed on it.
    #[error(transparent)]
    Segment(#[from] OpenError),
}

/// The state of one attempt to supply the blocks up to the ledger's base.
struct Attempt {
    segment: Segment,
    /// The opened database of `segment`, not the ledger in use.
    ledger: Ledger,
    /// The height that the segment must reach: the base of the ledger in use. A new snapshot
    /// changes that base.
    target_height: u64,
    /// Opened only when the first block is executed, because it holds a second state tree in
    /// memory.
    audit: Option<Audit>,
    /// The source of `blocks`.
    source: Source,
    blocks: VecDeque<ExecutedBlock>,
    /// Sources of the executed blocks, in order.
    suppliers: Vec<Source>,
    /// Sources that failed to supply the next block. Once all sources have failed, the set is
    /// cleared, so that they are tried again.
    failed_sources: BTreeSet<Source>,
    /// Number of well-formed blocks that were refused at the next height.
    refused_blocks: u32,
}

/// The backfill of one channel.
pub struct Backfill {
    directory: ChannelDirectory,
    genesis: Genesis,
    tools: Tools,
    attempt: Option<Attempt>,
    /// The opened archive. `None` if no archive has been opened, and `Some(None)` if opening it
    /// failed.
    archive: Option<Option<LedgerView>>,
    /// Sources that have failed, the most recent last. Sources that are not in this list are tried
    /// first.
    demoted_sources: Vec<Source>,
    /// Number of abandoned attempts since the history last grew.
    failed_attempts: u32,
}

impl Backfill {
    /// Continues from the segments in `directory`. Reads nothing yet.
    pub fn new(directory: ChannelDirectory, genesis: Genesis, tools: Tools) -> Backfill {
        Backfill {
            directory,
            genesis,
            tools,
            attempt: None,
            archive: None,
            demoted_sources: Vec::new(),
            failed_attempts: 0,
        }
    }

    /// Returns the height that the current replay has reached, or 0 if no replay is running.
    pub fn replayed_height(&self) -> u64 {
        self.attempt.as_ref().map_or(0, |attempt| head_height(&attempt.ledger))
    }

    /// Opens a segment, executes one block, or copies one batch into `ledger`, the ledger in use.
    /// Adds no data while `has_disk_space` returns false.
    ///
    /// # Errors
    /// See [`BackfillError`].
    pub fn step(
        &mut self,
        ledger: &Ledger,
        histories: &PeerHistories,
        has_disk_space: &dyn Fn() -> bool,
    ) -> Result<Step, BackfillError> {
        use {BackfillError as Error, StorageError as Storage};
        let error = match self.advance(ledger, histories, has_disk_space) {
            Ok(step) => return Ok(step),
            Err(Error::Segment(OpenError::Storage(error))) => Error::Storage(error),
            Err(error) => error,
        };
        let is_segment_unusable = match &error {
            Error::Segment(OpenError::Execution(Fatal::MissingCode(hash))) => {
                return Ok(Step::FetchModule(*hash));
            }
            Error::Storage(Storage::InUse { .. } | Storage::WritesDisabled) => {
                return Ok(Step::Waiting("a snapshot is replacing the ledger"));
            }
            Error::Refused { .. } | Error::Archive(_) => return Err(error),
            Error::Storage(error) => matches!(error, Storage::Corrupt { .. }),
            Error::Segment(error) => !matches!(error, OpenError::Execution(Fatal::Runtime(_))),
            Error::OtherHistory(suppliers) => {
                // Give the first supplier the lowest priority, because the later suppliers may have
                // continued its false history in good faith.
                suppliers.iter().rev().for_each(|source| self.demote(*source));
                true
            }
        };
        self.failed_attempts = self.failed_attempts.saturating_add(1);
        let segment = self.attempt.take().map(|attempt| attempt.segment);
        // Remove only a replay (a segment without `end_height`), never a replaced ledger.
        if let Some(replay) =
            segment.filter(|segment| is_segment_unusable && segment.end_height.is_none())
        {
            self.directory.remove_segment(&replay)?;
        }
        Err(error)
    }

    /// Receives the reply to [`Step::Fetch`]. If `blocks` is empty, the next step tries another
    /// source.
    pub fn receive(&mut self, blocks: Vec<ExecutedBlock>) {
        let Some(attempt) = &mut self.attempt else { return };
        attempt.blocks = blocks.into();
        if attempt.blocks.is_empty() {
            let source = attempt.source;
            attempt.failed_sources.insert(source);
            self.demote(source);
        }
    }

    fn demote(&mut self, source: Source) {
        self.demoted_sources.retain(|other| *other != source);
        self.demoted_sources.push(source);
    }

    fn advance(
        &mut self,
        ledger: &Ledger,
        histories: &PeerHistories,
        has_disk_space: &dyn Fn() -> bool,
    ) -> Result<Step, BackfillError> {
        let base = ledger.view().base_height()?;
        self.attempt.take_if(|attempt| {
            attempt.target_height != base || attempt.segment.base_height >= base
        });
        if self.attempt.is_none() {
            self.remove_covered(ledger, base)?;
        }
        if base == 0 || mutated("skip-backfill") {
            return Ok(Step::Complete);
        }
        if !has_disk_space() {
            return Ok(Step::Waiting("the disk has too little free space"));
        }
        let Some(attempt) = &mut self.attempt else {
            self.attempt = Some(self.start_attempt(ledger, base, histories, has_disk_space)?);
            return Ok(Step::Progressed);
        };
        // Copy from the segment if it is a replaced ledger, or a replay that has reached the base.
        if attempt.segment.end_height.is_some() || head_height(&attempt.ledger) >= base {
            attempt.audit = None;
            if !ledger.extend_history(&attempt.ledger.view())? {
                return Err(BackfillError::OtherHistory(attempt.suppliers.clone()));
            }
            attempt.target_height = ledger.view().base_height()?;
            self.failed_attempts = 0;
            return Ok(Step::Progressed);
        }
        if attempt.blocks.is_empty() {
            return self.request_blocks(ledger, histories);
        }
        let Some(reason) = attempt.execute(&self.genesis, &self.tools)? else {
            return Ok(Step::Progressed);
        };
        let from = attempt.source;
        let height = head_height(&attempt.ledger) + 1;
        self.receive(Vec::new());
        Err(BackfillError::Refused { from, height, reason })
    }

    /// Removes the segments and the archive whose blocks are all in the ledger.
    fn remove_covered(&mut self, ledger: &Ledger, base: u64) -> Result<(), BackfillError> {
        for segment in
            self.directory.segments()?.iter().filter(|segment| segment.base_height >= base)
        {
            // Sync before removing the segment. The sync fails if a snapshot has replaced `ledger`.
            // In that case `ledger` has itself become a segment, and must not be removed.
            ledger.sync()?;
            self.directory.remove_segment(segment)?;
        }
        if base == 0
            && let Some(archive) = self.archive()?
            && let Some(head) = archive.head().map_err(BackfillError::Archive)?
            && ledger.view().agrees_at(&archive, head.block.height)?
        {
            ledger.sync()?;
            self.archive = None;
            self.directory.remove_archive()?;
        }
        Ok(())
    }

    /// Returns the archive, which the node's operator may add at any time. Reports an unusable
    /// archive only once.
    fn archive(&mut self) -> Result<Option<LedgerView>, BackfillError> {
        if !self.directory.has_archive() {
            self.archive = None;
        } else if self.archive.is_none() {
            let opened = self.directory.open_archive(&self.genesis.hash());
            self.archive = Some(opened.as_ref().ok().cloned());
            opened.map_err(BackfillError::Archive)?;
        }
        Ok(self.archive.clone().flatten())
    }

    /// Opens the newest replaced ledger if it reaches `base`. Otherwise opens a replay that starts
    /// at the end of that ledger, or at the genesis.
    fn start_attempt(
        &self,
        ledger: &Ledger,
        base: u64,
        histories: &PeerHistories,
        has_disk_space: &dyn Fn() -> bool,
    ) -> Result<Attempt, StorageError> {
        let directory = &self.directory;
        let identity = ledger.identity();
        let segments = directory.segments()?;
        let has_other_source = directory.has_archive() || histories.values().any(|from| *from == 0);
        let is_distrusted = self.failed_attempts >= DISTRUST_AFTER_FAILURES && has_other_source;
        let is_usable = |segment: &&Segment| {
            !is_distrusted
                && segment.base_height < base
                && segment.end_height > Some(segment.base_height)
        };
        let replaced = segments.iter().filter(is_usable).max_by_key(|segment| segment.end_height);
        let segment = match replaced {
            Some(segment) if segment.end_height >= Some(base) => segment.clone(),
            _ => Segment::for_replay(replaced.and_then(|segment| segment.end_height).unwrap_or(0)),
        };
        if !segments.contains(&segment) {
            let start =
                replaced.map(|segment| directory.open_segment(segment, identity)).transpose()?;
            directory.create_segment(
                &segment,
                identity,
                start.map(|ledger| ledger.view()).as_ref(),
                has_disk_space,
            )?;
        }
        let opened = directory.open_segment(&segment, identity);
        if opened.is_err() && segment.end_height.is_none() {
            directory.remove_segment(&segment)?;
        }
        Ok(Attempt {
            segment,
            ledger: opened?,
            target_height: base,
            audit: None,
            // A placeholder until `request_blocks` chooses the source.
            source: Source::Archive,
            blocks: VecDeque::new(),
            suppliers: Vec::new(),
            failed_sources: BTreeSet::new(),
            refused_blocks: 0,
        })
    }

    /// Chooses the source of the next blocks.
    fn request_blocks(
        &mut self,
        ledger: &Ledger,
        histories: &PeerHistories,
    ) -> Result<Step, BackfillError> {
        let from = self.replayed_height() + 1;
        // The archive's blocks after a cut belong to no history. If the cut cannot be read, the
        // audit refuses the first block that follows them.
        let is_cut = |archive: &LedgerView| matches!(end_of_archive(&ledger.view(), archive), Ok(Some((_, end))) if from > end.height);
        // The ledger states the cut only when the recovery is complete.
        let state = StatePort(ledger.view());
        let is_cut_open = matches!(Registry::new(&state).pending_recovery(), Ok(Some(_)));
        let archive = self.archive()?.filter(|archive| !is_cut_open && !is_cut(archive));
        let attempt = self.attempt.as_mut().expect("blocks are requested only during an attempt");
        let peers = histories
            .iter()
            .filter(|(_, start)| **start <= from)
            .map(|(peer, _)| Source::Peer(*peer));
        let sources = archive.iter().map(|_| Source::Archive).chain(peers);
        let rank = |source: &Source| self.demoted_sources.iter().position(|other| other == source);
        let Some(source) =
            sources.filter(|source| !attempt.failed_sources.contains(source)).min_by_key(rank)
        else {
            if attempt.refused_blocks >= DISTRUST_AFTER_FAILURES {
                return Err(BackfillError::OtherHistory(attempt.suppliers.clone()));
            }
            attempt.failed_sources.clear();
            if attempt.refused_blocks == 0 && self.failed_attempts >= DISTRUST_AFTER_FAILURES {
                // After this many failed attempts, `start_attempt` ignores replaced ledgers. But no
                // other source supplies the next block. So reset the count, and let the next
                // attempt use a replaced ledger again.
                self.attempt = None;
                self.failed_attempts = 0;
            }
            return Ok(Step::Waiting("no reachable node or archive supplies the next block"));
        };
        attempt.source = source;
        if let Source::Peer(peer) = source {
            return Ok(Step::Fetch { peer, from });
        }
        // Read one block at a time, so that the source is chosen again for each block. A peer can
        // then take over from the archive, whose last blocks may have been discarded by a recovery.
        // A limit of 0 bytes still returns the first block.
        match archive.map(|view| read_block_range(&view, from, 0)).transpose() {
            Ok(Some(BlockRead::Available(range))) if !range.blocks.is_empty() => {
                self.receive(range.blocks);
                Ok(Step::Progressed)
            }
            other => {
                self.receive(Vec::new());
                other.map_err(BackfillError::Archive)?;
                self.request_blocks(ledger, histories)
            }
        }
    }
}

impl Attempt {
    /// Executes and stores the first of `blocks`. Returns the reason if the block is refused.
    fn execute(&mut self, genesis: &Genesis, tools: &Tools) -> Result<Option<String>, OpenError> {
        let audit = match &mut self.audit {
            Some(audit) => audit,
            none => none.insert(Audit::open(self.ledger.clone(), genesis, tools)?),
        };
        let next = &self.blocks[0];
        let executed =
            Block::decode(&next.block).map_err(|error| Refusal::Invalid(error).into()).and_then(
                |block| audit.execute(&PreparedBlock::new(block, &tools.keys), next.state_root),
            );
        let reason = match executed {
            Ok(executed) if executed.effects.state_root == next.state_root => {
                let next = self.blocks.pop_front().expect("the block was just executed");
                audit.commit(executed, next.block)?;
                if !self.suppliers.contains(&self.source) {
                    self.suppliers.push(self.source);
                }
                self.failed_sources = BTreeSet::new();
                self.refused_blocks = 0;
                return Ok(None);
            }
            Ok(_) => "its execution gives another state root".into(),
            Err(AuditError::Refused(Refusal::Invalid(error))) => {
                return Ok(Some(error.to_string()));
            }
            Err(AuditError::Refused(refusal)) => refusal.to_string(),
            Err(AuditError::Failed(error)) => match error {
                ReplayError::Execution(error @ Fatal::UnsupportedProtocol(_)) => error.to_string(),
                ReplayError::Execution(error) => return Err(error.into()),
                ReplayError::View(error) => return Err(Fatal::View(error).into()),
                ReplayError::Storage(error) => return Err(error.into()),
            },
        };
        self.refused_blocks += 1;
        Ok(Some(reason))
    }
}

fn head_height(ledger: &Ledger) -> u64 {
    ledger.head().map_or(0, |head| head.block.height)
}
