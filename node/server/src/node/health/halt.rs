//! The conditions that halt or restrict a node. It halts if it finds itself inconsistent, or if a
//! majority of the members signed a different history. A full disk and a wrong clock only restrict
//! the node, and those restrictions end automatically.

use std::{
    fs::File,
    io::{self, Write},
    path::{Path, PathBuf},
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

use anyhow::{Context, bail};
use parking_lot::Mutex;
use precinto_consensus::Fitness;
use precinto_protocol::{governance, transaction::Transaction};

use crate::node::ledger::boot::HALTED_FILE;

/// This marker file exists in the data directory while half of the members dispute this node's
/// history. It preserves that state across a restart.
const DISPUTED_FILE: &str = "DISPUTED";

/// After refusing the leader's log entries, the node counts as forked for this long. The leader
/// resends refused entries several times a second, which renews the period.
const DIVERGENCE_LIFETIME: Duration = Duration::from_secs(15);

/// The halt reason of a node that holds acknowledged blocks which a majority of the members has
/// lost.
const LOST_BLOCKS: &str = "this node holds acknowledged blocks that a majority of the members has lost, probably because \
    a voter was restored from a disk copy. Leave this node running, so that it hands over its evidence, and keep its data \
    directory. Inform the other members, submit the lost transactions again at their nodes, then replace this node and the \
    restored one (docs/operating/OPERATIONS.md, \"Lost blocks\")";

/// The conditions that halt or restrict a node. A halt is set once and is stored on disk, so that
/// a restart does not clear it.
#[derive(Clone)]
pub(in crate::node) struct Halt {
    directory: PathBuf,
    reason: Arc<OnceLock<String>>,
    /// Whether [`LOST_BLOCKS`] has replaced the reason.
    lost_blocks: Arc<AtomicBool>,
    disputed: Arc<AtomicBool>,
    /// When this node last refused entries that contradict its own history.
    diverged_at: Arc<Mutex<Option<Instant>>>,
    disk_full: Arc<AtomicBool>,
    clock_wrong: Arc<AtomicBool>,
}

/// The reason why a node accepts no transactions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(in crate::node) enum WritesStopped {
    /// The node no longer executes transactions.
    #[error("the node has halted and no longer executes transactions")]
    Halted,
    /// Half of the members signed another history, and it is not yet known which one is correct.
    #[error("half of the members signed a history that differs from this node's")]
    Disputed,
    /// The node's disk is full.
    #[error("this node's disk is full")]
    DiskFull,
}

impl Halt {
    /// Loads the state of the channel in `data`. Fails if the channel halted before, or if that
    /// cannot be determined.
    pub(in crate::node) fn open(data: &Path) -> anyhow::Result<Halt> {
        let file = data.join(HALTED_FILE);
        match std::fs::read(&file) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => {
                return Err(error).with_context(|| format!("cannot read {}", file.display()));
            }
            Ok(reason) => bail!(
                "this node halted: {}\n\
                 Compare the evidence with the other members before you remove {} or replace the node",
                String::from_utf8_lossy(&reason).trim(),
                file.display()
            ),
        }
        Ok(Halt {
            directory: data.to_owned(),
            reason: Arc::default(),
            lost_blocks: Arc::default(),
            disputed: Arc::new(data.join(DISPUTED_FILE).exists().into()),
            diverged_at: Arc::default(),
            disk_full: Arc::default(),
            clock_wrong: Arc::default(),
        })
    }

    /// Returns the reason why the node halted, if it did.
    pub(in crate::node) fn reason(&self) -> Option<&str> {
        let lost_blocks_reason = self.lost_blocks.load(Ordering::SeqCst).then_some(LOST_BLOCKS);
        lost_blocks_reason.or(self.reason.get().map(String::as_str))
    }

    /// Records, also on disk, whether half of the members contradict this node.
    pub(in crate::node) fn set_disputed(&self, disputed: bool) {
        if self.disputed.swap(disputed, Ordering::Relaxed) == disputed {
            return;
        }
        let file = self.directory.join(DISPUTED_FILE);
        let stored =
            if disputed { File::create(file).map(drop) } else { std::fs::remove_file(file) };
        if let Err(error) = stored {
            tracing::error!(%error, "failed to store the state of the dispute");
        }
    }

    /// Records that the leader's log contradicts this node's history.
    pub(in crate::node) fn record_divergence(&self) {
        *self.diverged_at.lock() = Some(Instant::now());
    }

    /// Whether this node's history differs from the leader's, or from that of half of the members.
    pub(in crate::node) fn is_forked(&self) -> bool {
        let diverged_at = *self.diverged_at.lock();
        self.is_disputed() || diverged_at.is_some_and(|at| at.elapsed() < DIVERGENCE_LIFETIME)
    }

    /// Whether half of the members contradict this node.
    pub(in crate::node) fn is_disputed(&self) -> bool {
        self.disputed.load(Ordering::Relaxed)
    }

    /// Records whether the disk is full. Returns whether that changed.
    pub(in crate::node) fn set_disk_full(&self, full: bool) -> bool {
        self.disk_full.swap(full, Ordering::SeqCst) != full
    }

    /// Whether the disk is full.
    pub(in crate::node) fn disk_full(&self) -> bool {
        self.disk_full.load(Ordering::SeqCst)
    }

    /// Records whether this node's clock is wrong. Returns whether that changed.
    pub(in crate::node) fn set_clock_wrong(&self, is_wrong: bool) -> bool {
        self.clock_wrong.swap(is_wrong, Ordering::SeqCst) != is_wrong
    }

    /// Whether this node's clock is wrong.
    pub(in crate::node) fn is_clock_wrong(&self) -> bool {
        self.clock_wrong.load(Ordering::SeqCst)
    }

    /// Returns the Raft duties that the node can currently perform, such as leading or only
    /// following.
    pub(in crate::node) fn fitness(&self) -> Fitness {
        if self.disk_full() {
            Fitness::Serve
        } else if self.is_clock_wrong() {
            Fitness::Follow
        } else if self.reason().is_some() {
            // Avoid leading: a halted leader accepts no transactions, which would block all
            // clients' writes.
            Fitness::Halted
        } else {
            Fitness::Lead
        }
    }

    /// Returns the reason why this node must not accept transactions, if there is one.
    pub(in crate::node) fn writes_stopped(&self) -> Option<WritesStopped> {
        if self.reason().is_some() {
            return Some(WritesStopped::Halted);
        }
        if self.disk_full() {
            return Some(WritesStopped::DiskFull);
        }
        self.is_disputed().then_some(WritesStopped::Disputed)
    }

    /// Returns the reason why this node must not accept this transaction, if there is one. Node
    /// replacements are still accepted during a dispute, because a permanently faulty node would
    /// otherwise keep the dispute open forever.
    pub(in crate::node) fn refusal(&self, transaction: &[u8]) -> Option<WritesStopped> {
        let stopped = self.writes_stopped()?;
        let is_exempt = stopped == WritesStopped::Disputed && replaces_node(transaction);
        (!is_exempt).then_some(stopped)
    }

    /// Halts execution and attestation. The node continues to serve the data that it has. A later
    /// call does not replace the first reason.
    pub(in crate::node) fn halt_with_reason(&self, reason: String) {
        tracing::error!(%reason, "halted");
        if self.reason().is_none() && self.reason.set(reason.clone()).is_ok() {
            self.persist_reason(&reason);
        }
    }

    /// Replaces the reason of a halt with [`LOST_BLOCKS`]. The node may halt first, and learn a few
    /// seconds later that lost blocks were the cause.
    pub(in crate::node) fn set_reason_to_lost_blocks(&self) {
        tracing::error!(reason = LOST_BLOCKS, "halted");
        self.persist_reason(LOST_BLOCKS);
        self.lost_blocks.store(true, Ordering::SeqCst);
    }

    fn persist_reason(&self, reason: &str) {
        if let Err(error) = self.write_reason(reason) {
            tracing::error!(%error, "failed to record the halt on disk");
        }
    }

    /// Writes the reason to the halt file, and syncs the file and its directory.
    fn write_reason(&self, reason: &str) -> io::Result<()> {
        let mut file = File::create(self.directory.join(HALTED_FILE))?;
        file.write_all(reason.as_bytes())?;
        file.sync_all()?;
        File::open(&self.directory)?.sync_all()
    }
}

fn replaces_node(transaction: &[u8]) -> bool {
    Transaction::decode(transaction).is_ok_and(|transaction| {
        let call = transaction.statement.call();
        call.contract == governance::CONTRACT
            && ["replace-node", "promote-node"].contains(&call.method.as_str())
    })
}

#[cfg(test)]
mod tests {
    use precinto_protocol::{
        hash::Hash,
        keys::SigningKey,
        statement::{Call, Statement},
    };

    use super::*;

    #[test]
    fn a_dispute_stops_writes_until_settled_and_a_halt_stops_them_permanently() {
        let dir = tempfile::tempdir().unwrap();
        let halt = Halt::open(dir.path()).unwrap();
        assert_eq!(halt.writes_stopped(), None);
        halt.set_disputed(true);
        assert_eq!(halt.writes_stopped(), Some(WritesStopped::Disputed));
        assert!(Halt::open(dir.path()).unwrap().is_forked(), "a dispute survives a restart");
        halt.set_disputed(false);
        assert!(!Halt::open(dir.path()).unwrap().is_forked());
        halt.record_divergence();
        assert!(halt.is_forked());
        assert_eq!(halt.writes_stopped(), None);
        halt.halt_with_reason("roots differ".into());
        assert_eq!(halt.writes_stopped(), Some(WritesStopped::Halted));
        assert_eq!(halt.fitness(), Fitness::Halted);
    }

    #[test]
    fn only_node_replacements_are_accepted_during_a_dispute() {
        let call = |contract: &str, method: &str| {
            let call = Call {
                channel: Hash::ZERO,
                contract: contract.into(),
                contract_version: 1,
                method: method.into(),
                args: Vec::new(),
                nonce: [0; 16],
                expires_ms: 1,
                on_behalf: None,
            };
            Transaction::new(Statement::sign(call, &SigningKey::from_seed(&[1; 32]))).encode()
        };
        let replace = call("governance", "replace-node");
        let promote = call("governance", "promote-node");
        let other_calls = [call("governance", "enrol"), call("aeo", "replace-node"), Vec::new()];
        let dir = tempfile::tempdir().unwrap();
        let halt = Halt::open(dir.path()).unwrap();
        halt.set_disputed(true);
        assert_eq!([&replace, &promote].map(|it| halt.refusal(it)), [None, None]);
        assert_eq!(other_calls.map(|it| halt.refusal(&it)), [Some(WritesStopped::Disputed); 3]);
        halt.set_disk_full(true);
        assert_eq!(halt.refusal(&replace), Some(WritesStopped::DiskFull));
        halt.halt_with_reason("roots differ".into());
        assert_eq!(halt.refusal(&replace), Some(WritesStopped::Halted));
    }

    #[test]
    fn fitness_recovers_after_a_full_disk_and_a_wrong_clock() {
        let dir = tempfile::tempdir().unwrap();
        let halt = Halt::open(dir.path()).unwrap();
        assert_eq!(halt.fitness(), Fitness::Lead);
        assert!(
            halt.set_clock_wrong(true) && !halt.set_clock_wrong(true),
            "only the first call reports a change"
        );
        assert_eq!((halt.fitness(), halt.writes_stopped()), (Fitness::Follow, None));
        assert!(halt.set_disk_full(true));
        let stopped = Some(WritesStopped::DiskFull);
        assert_eq!((halt.fitness(), halt.writes_stopped()), (Fitness::Serve, stopped));
        assert!(halt.set_disk_full(false) && halt.set_clock_wrong(false));
        assert_eq!((halt.fitness(), halt.writes_stopped()), (Fitness::Lead, None));
    }

    fn open_error(data: &Path) -> String {
        format!("{:#}", Halt::open(data).err().unwrap())
    }

    #[test]
    fn a_halt_survives_a_restart() {
        let dir = tempfile::tempdir().unwrap();
        let halt = Halt::open(dir.path()).unwrap();
        assert_eq!(halt.reason(), None);
        halt.halt_with_reason("roots differ".into());
        halt.halt_with_reason("later".into());
        assert_eq!(halt.reason(), Some("roots differ"));
        let refused = open_error(dir.path());
        assert!(refused.contains("roots differ") && !refused.contains("later"), "{refused}");
        halt.set_reason_to_lost_blocks();
        assert_eq!(halt.reason(), Some(LOST_BLOCKS));
        assert!(open_error(dir.path()).contains(LOST_BLOCKS));
    }

    #[test]
    fn an_empty_halt_file_still_halts() {
        let dir = tempfile::tempdir().unwrap();
        for garbage in [&b""[..], b"\xff\xfe"] {
            std::fs::write(dir.path().join(HALTED_FILE), garbage).unwrap();
            assert!(open_error(dir.path()).contains("halted"));
        }
        std::fs::remove_file(dir.path().join(HALTED_FILE)).unwrap();
        std::fs::create_dir(dir.path().join(HALTED_FILE)).unwrap();
        assert!(open_error(dir.path()).contains("cannot read"));
    }
}
