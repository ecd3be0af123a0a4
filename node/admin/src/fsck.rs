//! Checks and repairs the data of a stopped node.
//!
//! The storage crate checks its tables. This module also executes the blocks again, and rebuilds a
//! damaged ledger that way. Only the ledger is repaired: the Raft log holds this node's own votes
//! and acknowledgements, which no peer can restore. The vault is checked against the ledger.

mod vault;

use std::{
    fs::{File, TryLockError},
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use anyhow::{Context, bail, ensure};
use precinto_core::replay::Replay;
use precinto_execution::Runtime;
use precinto_protocol::{genesis::Genesis, identity::NodeId};
use precinto_server::{
    genesis::read_genesis,
    node::{
        boot::{self, CodeDirectory},
        verify,
    },
    node_config::{LEAVING_FILE, NODE_FILE, NodeConfig, is_channel_name, parent_node_dir},
};
use precinto_storage::{
    ChannelDirectory, Rebuild, StorageError,
    verify::{Check, Examination, Finding, Severity, differences},
};

use crate::root::list_names;

/// Name of the check that executes the blocks again.
const REPLAY: &str = "replay";

/// Maximum wait for another run that checks the same channel.
const TURN_TIMEOUT: Duration = Duration::from_secs(3600);

/// A stopped node.
pub struct StoppedNode {
    config_file: PathBuf,
    config: NodeConfig,
    genesis: Genesis,
    directory: ChannelDirectory,
}

/// The result and the duration of one check.
pub struct CheckResult {
    /// Name of the check.
    pub name: &'static str,
    /// Number of rows, entries or items that were checked.
    pub rows: u64,
    /// Time taken.
    pub duration: Duration,
    /// Total number of findings, which are the problems that the check detected.
    pub finding_count: u64,
    /// The findings that are reported in detail, which may be fewer than `finding_count`.
    pub findings: Vec<Finding>,
    /// The reason why the check was skipped or is incomplete.
    pub skip_reason: Option<String>,
}

impl CheckResult {
    fn new(name: &'static str) -> CheckResult {
        let duration = Duration::ZERO;
        let findings = Vec::new();
        CheckResult { name, rows: 0, duration, finding_count: 0, findings, skip_reason: None }
    }

    /// Returns the action that resolves one of this check's findings.
    pub fn hint(&self, finding: &Finding) -> &'static str {
        match self.name {
            // Without a replay, the next run would find nothing to repair.
            REPLAY => "run `precinto fsck --replay --repair` to rebuild the ledger from its blocks",
            _ => finding.hint(),
        }
    }
}

/// The results of all checks of a node.
pub struct Report {
    /// The node.
    pub node: NodeId,
    /// Height of the first stored block, if known.
    pub first_height: Option<u64>,
    /// Height of the newest block, if known.
    pub last_height: Option<u64>,
    /// The reason why the node halted, if it did.
    pub halt_reason: Option<String>,
    /// The checks.
    pub checks: Vec<CheckResult>,
    /// The reason why the vault could not be checked, such as a missing key.
    pub vault_skip_reason: Option<String>,
}

impl Report {
    /// Returns the highest severity of the findings. Ignores notices, which the node resolves
    /// automatically.
    pub fn highest_severity(&self) -> Option<Severity> {
        let findings = self.checks.iter().flat_map(|check| &check.findings);
        findings.map(|finding| finding.severity).filter(|it| *it != Severity::Notice).max()
    }

    /// Returns the reason why a requested replay was not compared with the ledger.
    pub fn replay_skip_reason(&self) -> Option<&str> {
        self.checks.iter().find(|it| it.name == REPLAY)?.skip_reason.as_deref()
    }

    /// Whether the ledger and the vault were checked as requested, and have no damage.
    pub fn is_clean(&self) -> bool {
        self.highest_severity().is_none()
            && self.vault_skip_reason.is_none()
            && self.replay_skip_reason().is_none()
    }
}

impl StoppedNode {
    /// Reads the configuration and the genesis of the node in `dir`.
    ///
    /// # Errors
    /// If either file, or one of the node's directories, cannot be read.
    pub fn new(dir: &Path) -> anyhow::Result<StoppedNode> {
        let config_file = dir.join(NODE_FILE);
        let mut config = NodeConfig::read(&config_file)?;
        if let Some(node_dir) = parent_node_dir(dir) {
            config = config.with_process_settings(&NodeConfig::read(&node_dir.join(NODE_FILE))?);
        }
        config.check_permissions()?;
        let genesis = read_genesis(&config.genesis)?;
        let directory = ChannelDirectory::new(&config.data);
        Ok(StoppedNode { config_file, config, genesis, directory })
    }

    /// Returns the name and the directory of each additional channel that the node runs.
    ///
    /// # Errors
    /// If the directory of the channels cannot be read.
    pub fn additional_channels(&self) -> anyhow::Result<Vec<(String, PathBuf)>> {
        let names = list_names(&self.config.channels)?.into_iter().filter(|it| is_channel_name(it));
        let channels = names.map(|name| (name.clone(), self.config.channels.join(name)));
        Ok(channels.filter(|(_, dir)| dir.is_dir() && !dir.join(LEAVING_FILE).exists()).collect())
    }

    /// Waits until no other `fsck` works on this channel, and keeps the others waiting until the
    /// returned file is closed. A node and one of its channels can thus be checked concurrently.
    ///
    /// # Errors
    /// If the other run does not end within an hour.
    pub fn wait_for_turn(&self) -> anyhow::Result<File> {
        let file = File::open(&self.config_file)?;
        let deadline = Instant::now() + TURN_TIMEOUT;
        // A file system without locks returns another error. The stores then refuse a second run.
        while let Err(TryLockError::WouldBlock) = file.try_lock() {
            ensure!(
                Instant::now() < deadline,
                "another fsck has been checking the data for an hour"
            );
            std::thread::sleep(Duration::from_millis(100));
        }
        Ok(file)
    }

    /// Checks everything; with `replay`, executes every block again. Changes nothing.
    ///
    /// # Errors
    /// [`StorageError::Missing`] and [`StorageError::InUse`]; I/O errors.
    pub fn examine(&self, replay: bool) -> anyhow::Result<Report> {
        let mut examination = self.open()?;
        let mut checks: Vec<CheckResult> =
            Check::ALL.map(|check| run_check(&mut examination, check)).into_iter().collect();
        let (vault_checks, vault_skip_reason) = vault::check(&self.config, examination.ledger());
        checks.extend(vault_checks);
        if replay {
            checks.push(self.replay(&examination)?);
        }
        let first_height = examination.first_height();
        let last_height = examination.height();
        let halt_reason = std::fs::read(self.config.data.join(boot::HALTED_FILE)).ok();
        let halt_reason =
            halt_reason.map(|reason| String::from_utf8_lossy(&reason).trim().to_owned());
        Ok(Report {
            node: self.config.node,
            first_height,
            last_height,
            halt_reason,
            checks,
            vault_skip_reason,
        })
    }

    fn open(&self) -> Result<Examination, StorageError> {
        Examination::open(&self.directory, self.config.node, &self.genesis.hash())
    }

    /// Executes the stored blocks into another ledger and compares the two.
    fn replay(&self, examination: &Examination) -> anyhow::Result<CheckResult> {
        let started = Instant::now();
        let mut result = CheckResult::new(REPLAY);
        let (Some(stored_ledger), Some(height)) = (examination.ledger(), examination.height())
        else {
            result.skip_reason = Some("cannot read the ledger's head".into());
            return Ok(result);
        };
        if examination.first_height() != Some(0) {
            result.skip_reason = Some(
                "the ledger started from a snapshot, and earlier blocks are not fetched yet".into(),
            );
            return Ok(result);
        }
        let rebuild = self.rebuild_ledger(examination, height)?;
        let rebuilt_height = rebuild.ledger().head().map_or(0, |head| head.block.height);
        if rebuilt_height == height {
            (result.rows, result.finding_count, result.findings) =
                differences(&stored_ledger, &rebuild.ledger().view())?;
        } else {
            result.skip_reason = Some(format!("block {} is missing", rebuilt_height + 1));
        }
        rebuild.discard()?;
        result.duration = started.elapsed();
        Ok(result)
    }

    /// Builds a second ledger by executing the stored blocks up to `last_height`.
    ///
    /// The limit is needed because the Raft log may hold newer blocks, which the node has not
    /// applied yet.
    fn rebuild_ledger(
        &self,
        examination: &Examination,
        last_height: u64,
    ) -> anyhow::Result<Rebuild> {
        let code = Box::new(CodeDirectory(self.config.code.clone()));
        let (tools, _) = boot::create_execution_tools(Runtime::new, code, &self.config.data)?;
        let rebuild = self.directory.begin_rebuild(examination.identity())?;
        let mut replay = Replay::begin(rebuild.ledger().clone(), &self.genesis, &tools)?;
        while replay.height() < last_height {
            let height = replay.height() + 1;
            let block = examination.next_block(
                height,
                replay.last_raft_entry().index,
                &replay.last_content_hash(),
            )?;
            let Some(block) = block else { break };
            // The block's summary supplies the expected state root. Replay uses that root only to
            // find the Raft membership that applied to the block. If the root is missing, or no
            // membership produces it, replay keeps the current membership. An unreadable or stale
            // summary is therefore not an error.
            let summary = examination.ledger().and_then(|view| view.summary(height).ok().flatten());
            let failure_context = || format!("cannot re-execute block {height}");
            let prepared =
                verify::prepare_for_replay(&block, &tools.keys).with_context(failure_context)?;
            let expected_root = summary.map(|summary| summary.state_root);
            let executed =
                replay.execute(&prepared, expected_root).with_context(failure_context)?;
            replay.commit(executed, block)?;
        }
        Ok(rebuild)
    }

    /// Recomputes, in place, the tables that are derived from the rest of the ledger.
    ///
    /// # Errors
    /// If the ledger cannot be opened, read or written.
    pub fn reindex(&self) -> anyhow::Result<()> {
        let identity = self.open()?.identity();
        Ok(self.directory.reindex(&identity)?)
    }

    /// Repairs a vault whose write-ahead log is damaged, by discarding the damaged write and all
    /// later writes.
    ///
    /// # Errors
    /// If the vault has another kind of damage; nothing is changed then.
    pub fn repair_vault(&self) -> anyhow::Result<()> {
        let repaired = precinto_exchange::Vault::accept_lost_writes(&self.config.vault)?;
        anyhow::ensure!(repaired, "the vault has missing or damaged records or files");
        Ok(())
    }

    /// Rebuilds the ledger from its blocks, and replaces the damaged ledger. Returns the path to
    /// which the damaged ledger was moved. The node's Raft log must be intact.
    ///
    /// # Errors
    /// If a block is missing or cannot be executed, or storage fails. Nothing is changed then.
    pub fn repair(&self) -> anyhow::Result<PathBuf> {
        let mut examination = self.open()?;
        // This check determines the height that the ledger reached, and which entries were
        // committed.
        examination.run(Check::RaftLog);
        // Stop at the ledger's height. Replay uses a block's state root to find the Raft membership
        // that applied, and newer blocks have no known root. The node applies those blocks itself,
        // with the membership changes between them.
        let height =
            examination.height().or_else(|| examination.last_summary_height()).unwrap_or(0);
        let rebuild = self.rebuild_ledger(&examination, height)?;
        let rebuilt_height = rebuild.ledger().head().map_or(0, |head| head.block.height);
        drop(examination);
        if rebuilt_height < height {
            rebuild.discard()?;
            bail!("neither the ledger nor the Raft log has block {}", rebuilt_height + 1);
        }
        Ok(rebuild.activate()?)
    }
}

fn run_check(examination: &mut Examination, check: Check) -> CheckResult {
    let started = Instant::now();
    let outcome = examination.run(check);
    CheckResult {
        name: check.name(),
        rows: outcome.rows,
        duration: started.elapsed(),
        finding_count: outcome.finding_count,
        findings: outcome.findings,
        skip_reason: outcome.incomplete_reason,
    }
}
