//! Checks and repairs the data of a stopped node.
//!
//! The storage crate checks its tables. This module also executes the blocks again, and rebuilds a
//! damaged ledger that way. Only the ledger is repaired: the Raft log holds this node's own votes
//! and acknowledgements, which no peer can restore. The vault is checked against the ledger.

mod vault;

use std::{
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use anyhow::{Context, bail};
use precinto_core::replay::Replay;
use precinto_execution::Runtime;
use precinto_protocol::{genesis::Genesis, identity::NodeId};
use precinto_server::{
    genesis::read_genesis,
    node::{
        boot::{self, CodeDirectory},
        verify,
    },
    node_config::{NODE_FILE, NodeConfig},
};
use precinto_storage::{
    ChannelDirectory, Rebuild, StorageError,
    verify::{Check, Examination, Finding, Severity, differences},
};

/// Name of the check beside those of storage.
const REPLAY: &str = "replay";

/// A stopped node.
pub struct Stopped {
    config: NodeConfig,
    genesis: Genesis,
    directory: ChannelDirectory,
}

/// How a check went, and how long it took.
pub struct Timed {
    /// Its name.
    pub name: &'static str,
    /// Rows, entries or items looked at.
    pub rows: u64,
    /// Time taken.
    pub took: Duration,
    /// Findings.
    pub count: u64,
    /// Those that are kept.
    pub findings: Vec<Finding>,
    /// Why some or all of it could not be checked.
    pub unchecked: Option<String>,
}

impl Timed {
    fn new(name: &'static str) -> Timed {
        let took = Duration::ZERO;
        let findings = Vec::new();
        Timed { name, rows: 0, took, count: 0, findings, unchecked: None }
    }
}

/// All checks.
pub struct Report {
    /// The node.
    pub node: NodeId,
    /// Height of the first and of the newest block, as far as they are known.
    pub heights: (Option<u64>, Option<u64>),
    /// Why the node halted, if it did.
    pub halted: Option<String>,
    /// The checks.
    pub checks: Vec<Timed>,
    /// Why the vault could not be checked, such as a missing key.
    pub vault_unchecked: Option<String>,
}

impl Report {
    /// The gravest finding that the node does not deal with by itself.
    pub fn worst(&self) -> Option<Severity> {
        let all = self.checks.iter().flat_map(|check| &check.findings);
        all.map(|finding| finding.severity).filter(|it| *it != Severity::Notice).max()
    }
}

impl Stopped {
    /// The node whose directory this is.
    ///
    /// # Errors
    /// A configuration or genesis that cannot be read.
    pub fn new(dir: &Path) -> anyhow::Result<Stopped> {
        let config = NodeConfig::read(&dir.join(NODE_FILE))?;
        let genesis = read_genesis(&config.genesis)?;
        let directory = ChannelDirectory::new(&config.data);
        Ok(Stopped { config, genesis, directory })
    }

    /// Checks everything; with `replay`, executes every block again. Changes nothing.
    ///
    /// # Errors
    /// [`StorageError::Missing`] and [`StorageError::InUse`]; I/O errors.
    pub fn examine(&self, replay: bool) -> anyhow::Result<Report> {
        let mut examination = self.open()?;
        let mut checks: Vec<Timed> =
            Check::ALL.map(|check| timed(&mut examination, check)).into_iter().collect();
        let (vault_checks, vault_unchecked) = vault::check(&self.config, examination.ledger());
        checks.extend(vault_checks);
        if replay {
            checks.push(self.replay(&examination)?);
        }
        let heights = (examination.begins_at(), examination.height());
        let halted = std::fs::read(self.config.data.join(boot::HALTED_FILE)).ok();
        let halted = halted.map(|reason| String::from_utf8_lossy(&reason).trim().to_owned());
        Ok(Report { node: self.config.node, heights, halted, checks, vault_unchecked })
    }

    fn open(&self) -> Result<Examination, StorageError> {
        Examination::open(&self.directory, self.config.node, &self.genesis.hash())
    }

    /// Executes the stored blocks into another ledger and compares the two.
    fn replay(&self, examination: &Examination) -> anyhow::Result<Timed> {
        let started = Instant::now();
        let mut timed = Timed::new(REPLAY);
        let (Some(stored), Some(height)) = (examination.ledger(), examination.height()) else {
            timed.unchecked = Some("cannot read the ledger's head".into());
            return Ok(timed);
        };
        if examination.begins_at() != Some(0) {
            timed.unchecked = Some(
                "the ledger started from a snapshot, and earlier blocks are not fetched yet".into(),
            );
            return Ok(timed);
        }
        let rebuild = self.execute(examination, height)?;
        let reached = rebuild.ledger().head().map_or(0, |head| head.block.height);
        if reached == height {
            (timed.rows, timed.count, timed.findings) =
                differences(&stored, &rebuild.ledger().view())?;
        } else {
            timed.unchecked = Some(format!("block {} is missing", reached + 1));
        }
        rebuild.discard()?;
        timed.took = started.elapsed();
        Ok(timed)
    }

    /// A ledger beside the one in use, made of the blocks that are there, up to the one at `last`.
    ///
    /// The Raft log may have newer ones than the ledger, which the node had not applied yet.
    fn execute(&self, examination: &Examination, last: u64) -> anyhow::Result<Rebuild> {
        let code = Box::new(CodeDirectory(self.config.code.clone()));
        let (tools, _) = boot::tools(Runtime::new, code, &self.config.data)?;
        let rebuild = self.directory.begin_rebuild(examination.identity())?;
        let mut replay = Replay::begin(rebuild.ledger().clone(), &self.genesis, &tools)?;
        while replay.height() < last {
            let height = replay.height() + 1;
            let block = examination.next_block(height, replay.entry().0, &replay.content())?;
            let Some(block) = block else { break };
            // A summary that cannot be read or is stale leads nowhere else than none.
            let summary = examination.ledger().and_then(|view| view.summary(height).ok().flatten());
            let again = || format!("cannot re-execute block {height}");
            let prepared = verify::prepare_again(&block, &tools.keys).with_context(again)?;
            let expected = summary.map(|summary| summary.state_root);
            let executed = replay.execute(&prepared, expected).with_context(again)?;
            replay.commit(executed, block)?;
        }
        Ok(rebuild)
    }

    /// Computes anew, in place, what can be computed from the rest of the ledger.
    ///
    /// # Errors
    /// Why it cannot be done.
    pub fn reindex(&self) -> anyhow::Result<()> {
        let identity = self.open()?.identity();
        Ok(self.directory.reindex(&identity)?)
    }

    /// Lets a vault whose write-ahead log is damaged open again, without the writes from the damage
    /// on.
    ///
    /// # Errors
    /// If the vault has another kind of damage; nothing is changed then.
    pub fn repair_vault(&self) -> anyhow::Result<()> {
        let repaired = precinto_exchange::Vault::accept_loss(&self.config.vault)?;
        anyhow::ensure!(repaired, "the vault has missing or damaged records or files");
        Ok(())
    }

    /// Makes the ledger anew from its blocks and puts it in the place of the damaged one; gives
    /// where that was set aside. For a node whose Raft log is whole.
    ///
    /// # Errors
    /// Why it cannot be done; nothing is changed then.
    pub fn repair(&self) -> anyhow::Result<PathBuf> {
        let mut examination = self.open()?;
        // Tells how far the ledger came, and what was committed.
        examination.run(Check::RaftLog);
        // No further: of newer blocks no root is known by which to find the Raft group that was in
        // force. The node applies them itself, with the changes of the group between them.
        let height = examination.height().or_else(|| examination.ends_at()).unwrap_or(0);
        let rebuild = self.execute(&examination, height)?;
        let reached = rebuild.ledger().head().map_or(0, |head| head.block.height);
        drop(examination);
        if reached < height {
            rebuild.discard()?;
            bail!("neither the ledger nor the Raft log has block {}", reached + 1);
        }
        Ok(rebuild.activate()?)
    }
}

fn timed(examination: &mut Examination, check: Check) -> Timed {
    let started = Instant::now();
    let checked = examination.run(check);
    Timed {
        name: check.name(),
        rows: checked.rows,
        took: started.elapsed(),
        count: checked.count,
        findings: checked.findings,
        unchecked: checked.unchecked,
    }
}
