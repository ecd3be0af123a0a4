//! Runs an audit, or resumes an interrupted one, and produces its summary.

use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    sync::{Arc, mpsc},
    thread,
    time::{Duration, Instant, SystemTime, UNIX_EPOCH},
};

use anyhow::{Context, ensure};
use precinto_core::{
    StatePort,
    audit::{Audit, AuditError, Compared, Refusal},
    open::Tools,
};
use precinto_execution::{BlockEffects, Registry, Runtime};
use precinto_protocol::{
    block::{Block, ExecutedBlock},
    cbor,
    genesis::Genesis,
    hash::{Hash, sha256},
    identity::{KeyId, NodeId},
};
use precinto_server::{
    files,
    genesis::GENESIS_FILE,
    keyfile,
    node::{
        STACK_BYTES,
        boot::{self, CodeDirectory},
    },
};
use precinto_storage::{
    BlockBatch, BlockSummary, ChannelDirectory, Ledger, MAX_READ_ITEMS, StorageError,
    StorageIdentity,
};

use super::{
    dry_run::{Calls, DryRun},
    findings::{Evidence, Finding, Findings},
    pipeline::{self, FetchedCode, Prepared},
    source::{Cosigned, Source},
    summary::{Recovered, Summary, Verdict, Vouched},
};
use crate::root::replace;

/// The auditor's number in its own storage: nobody's on the network.
pub(crate) const NOBODY: NodeId = 0;

/// Directory of the ledger in an audit's directory.
pub(crate) const DATA_DIRECTORY: &str = "data";

/// Directory of the contract modules in an audit's directory.
pub(crate) const CODE_DIRECTORY: &str = "code";

/// Bytes of state writes that a dry run holds in memory at most.
const MAX_DRY_RUN_BYTES: usize = 512 * 1024 * 1024;

/// How long the members may take to sign the block that was the newest: usually a moment.
const CONFIRMED_WITHIN: Duration = Duration::from_secs(10);

/// Pause before they are asked again.
const PAUSE: Duration = Duration::from_millis(200);

/// Told of each executed block: its height, and that of the source's newest.
pub type Told<'a> = &'a mut (dyn FnMut(u64, u64) + Send);

/// A ledger that is being audited.
pub struct Auditor {
    source: Arc<dyn Source>,
    network: String,
    tools: Tools,
    steps: Audit,
    findings: Findings,
    /// Height of the newest block up to which each node signed the same log.
    agreed: BTreeMap<NodeId, u64>,
    /// The recoveries so far, and the file that keeps them for a resumed audit.
    recoveries: Vec<Recovered>,
    recoveries_file: PathBuf,
}

impl Auditor {
    /// Begins in the directory `to`, or goes on there.
    ///
    /// # Errors
    /// If the directory is of another network or in use.
    pub fn open(to: &Path, genesis: &Genesis, source: Arc<dyn Source>) -> anyhow::Result<Auditor> {
        let code = CodeDirectory(to.join(CODE_DIRECTORY));
        let data = to.join(DATA_DIRECTORY);
        fs::create_dir_all(&code.0).with_context(|| format!("cannot write to {}", to.display()))?;
        let ledger = own_ledger(&data, genesis.hash())?;
        // `root sign --against` opens the ledger with this file.
        if !to.join(GENESIS_FILE).exists() {
            replace(&to.join(GENESIS_FILE), &cbor::encode(genesis))?;
        }
        let recoveries_file = to.join("recoveries.json");
        let mut recoveries: Vec<Recovered> = Vec::new();
        if recoveries_file.exists() {
            recoveries = serde_json::from_slice(&files::read_small(&recoveries_file)?)
                .with_context(|| format!("{} is damaged", recoveries_file.display()))?;
        }
        let code = FetchedCode { kept: code, source: source.clone() };
        let (tools, _) = boot::tools(Runtime::on_demand, Box::new(code), &data)?;
        let steps = Audit::open(ledger, genesis, &tools)?;
        let findings = Findings::open(to.join("findings"))?;
        let network = genesis.name.clone();
        // An interrupted audit may have noted a recovery whose block it did not store.
        recoveries.retain(|it| it.epoch <= steps.replay().origin().epoch);
        let agreed = BTreeMap::new();
        Ok(Auditor { source, network, tools, steps, findings, agreed, recoveries, recoveries_file })
    }

    /// Audits up to the source's newest block, and waits a moment for a majority of the members to
    /// sign that one, too.
    ///
    /// # Errors
    /// If the source does not answer any more, or this machine fails. What was done is kept.
    pub fn run(mut self, told: Told<'_>) -> anyhow::Result<Summary> {
        let mut goal = None;
        let mut goes_on = self.meets_source()?;
        while goes_on {
            // A running node is asked first, so that it has the blocks of its checkpoints. A
            // directory is asked last, when the signers are known.
            let early = self.source.is_live().then(|| self.checkpoints()).transpose()?;
            goes_on = self.catch_up(u64::MAX, told)?;
            let cosigned = early.map_or_else(|| self.checkpoints(), Ok)?;
            self.compare(&cosigned, goes_on)?;
            let (height, deadline) = *goal
                .get_or_insert_with(|| (self.head().height, Instant::now() + CONFIRMED_WITHIN));
            let waits = self.source.is_live() && self.findings.all().is_empty();
            let settled = self.confirmed()? >= height && !self.awaits_signatures()?;
            if settled || !waits || Instant::now() >= deadline {
                break;
            }
            thread::sleep(PAUSE);
        }
        self.steps.ledger().sync()?;
        self.summary(goal.map_or(0, |(height, _)| height))
    }

    /// Replays the source's last `blocks` blocks with other modules, given by contract name. Each
    /// block starts from its real prior state. The directory is audited only up to the start of
    /// that window, so that it serves later dry runs.
    ///
    /// # Errors
    /// A module is missing or inadmissible, the directory is past the window's start, or the
    /// source's blocks are invalid.
    pub fn dry_run(
        mut self,
        modules: &BTreeMap<String, Hash>,
        blocks: u64,
        told: Told<'_>,
    ) -> anyhow::Result<DryRun> {
        for (name, hash) in modules {
            let module = self.source.module(hash)?.filter(|module| sha256(&[module]) == *hash);
            let module =
                module.with_context(|| format!("the node did not send module {hash} of {name}"))?;
            let admitted = self.tools.runtime.admit(&module);
            admitted.with_context(|| format!("the proposed module of {name} fails admission"))?;
        }
        let audited = self.head().height;
        let to = self.source.blocks(audited + 1)?.newest;
        let start = to.saturating_sub(blocks);
        ensure!(
            audited <= start,
            "the audit directory is already at block {audited}, but the last {blocks} blocks start at block {}: use a \
             separate directory for dry runs, or at most {} blocks",
            start + 1,
            to.saturating_sub(audited)
        );
        let valid = self.meets_source()? && self.catch_up(start, told)?;
        self.steps.ledger().sync()?;
        ensure!(
            valid && self.head().height == start,
            "the audit stopped after block {}: see findings/ in the audit directory",
            self.head().height
        );
        let source = self.source.clone();
        let keys = self.tools.keys.clone();
        let report = DryRun { from: start + 1, to, ..DryRun::default() };
        thread::scope(|scope| {
            let blocks = pipeline::start(scope, source, start + 1, keys)?;
            let thread = thread::Builder::new().name("execute".into()).stack_size(STACK_BYTES);
            let execute = thread
                .spawn_scoped(scope, move || self.compare_all(blocks, modules, report, told))?;
            execute.join().expect("execution answers bad blocks with errors")
        })
    }

    /// Executes the window of a dry run in memory.
    fn compare_all(
        mut self,
        blocks: mpsc::Receiver<anyhow::Result<Prepared>>,
        modules: &BTreeMap<String, Hash>,
        mut report: DryRun,
        told: Told<'_>,
    ) -> anyhow::Result<DryRun> {
        let mut held = 0;
        for height in report.from..=report.to {
            let next =
                blocks.recv().with_context(|| format!("the node did not send block {height}"))?;
            let Prepared { block, handed, .. } = next?;
            let failed = || format!("cannot execute block {height}");
            let block = block.with_context(failed)?;
            let real = self.steps.execute(&block, handed.state_root).with_context(failed)?;
            ensure!(
                real.effects.state_root == handed.state_root,
                "block {height} gives another state root than the node reports: run `precinto audit`"
            );
            let calls = Calls::of(block.block(), |name| modules.contains_key(name));
            if !calls.replaced.is_empty() {
                let dry = self.steps.replay().dry_run(&block, modules).with_context(failed)?;
                report.compare(&calls, &real.effects, &dry);
            }
            let writes = &real.effects.writes;
            held += writes.plain.values().flatten().map(Vec::len).sum::<usize>();
            held +=
                writes.record_logs.values().flat_map(|it| &it.entries).map(Vec::len).sum::<usize>();
            ensure!(
                held <= MAX_DRY_RUN_BYTES,
                "the blocks from {} to {height} write more than 512 MiB of state: replay fewer blocks",
                report.from
            );
            self.steps.go_on(real)?;
            told(height, report.to);
        }
        Ok(report)
    }

    fn checkpoints(&self) -> anyhow::Result<Vec<Cosigned>> {
        let nodes: Vec<_> = self.steps.signers()?.nodes().cloned().collect();
        self.source.checkpoints(&nodes)
    }

    /// Whether the ledger ends with a recovery whose root signatures are not recorded.
    fn awaits_signatures(&self) -> anyhow::Result<bool> {
        Ok(Registry::new(&StatePort(self.steps.ledger().view())).recovery()?.is_some())
    }

    fn head(&self) -> BlockSummary {
        self.steps.ledger().head().expect("an opened ledger has a genesis").block
    }

    /// Whether the source has the newest block of this ledger, which came from another one perhaps.
    fn meets_source(&mut self) -> anyhow::Result<bool> {
        let own = self.head();
        if own.height == 0 {
            return Ok(true);
        }
        let range = self.source.blocks(own.height)?;
        let Some(ExecutedBlock { block, .. }) = range.blocks.first() else { return Ok(true) };
        let header = Block::decode(block).ok().map(|block| block.header);
        if header.is_some_and(|it| it.content == own.content) {
            return Ok(true);
        }
        let detail = if header
            .is_some_and(|it| it.origin.epoch > self.steps.replay().origin().epoch)
        {
            "the source claims a recovery that cut off blocks which were audited earlier in this directory. Audit into a \
             new directory, which verifies the members' signatures of that recovery"
        } else {
            "this block differs from the one audited earlier in this directory: one of the two histories is false. Audit \
             a third member's node into a new directory"
        };
        self.find(own.height, "another-history", detail.into(), &Evidence::Block(block))?;
        Ok(false)
    }

    /// Executes the blocks that the source has and this ledger has not, up to height `last`. Gives
    /// whether there may be more.
    fn catch_up(&mut self, last: u64, told: Told<'_>) -> anyhow::Result<bool> {
        let source = self.source.clone();
        let keys = self.tools.keys.clone();
        let from = self.head().height + 1;
        thread::scope(|scope| {
            let blocks = pipeline::start(scope, source, from, keys)?;
            let (executed, written) = pipeline::write(scope, self.steps.ledger().clone())?;
            // Contracts run there, with native frames of their own.
            let thread = thread::Builder::new().name("execute".into()).stack_size(STACK_BYTES);
            let execute = thread
                .spawn_scoped(scope, move || self.execute_all(blocks, last, &executed, told))?;
            let more = execute.join().expect("execution answers bad blocks with errors");
            written.join().expect("storage answers with errors")?;
            more
        })
    }

    fn execute_all(
        &mut self,
        blocks: mpsc::Receiver<anyhow::Result<Prepared>>,
        last: u64,
        executed: &mpsc::SyncSender<Arc<BlockBatch>>,
        told: Told<'_>,
    ) -> anyhow::Result<bool> {
        for (height, next) in (self.head().height + 1..=last).zip(blocks) {
            let next = match next {
                Ok(next) => next,
                Err(error) if is_damage(&error) => {
                    let detail = format!("cannot read the block: {error:#}");
                    self.find(height, "unreadable-block", detail, &Evidence::None)?;
                    return Ok(false);
                }
                Err(error) => return Err(error),
            };
            let newest = next.newest;
            let Some(after) = self.execute(height, next)? else { return Ok(false) };
            if executed.send(after).is_err() {
                // It cannot be written; the thread that tried says why.
                return Ok(false);
            }
            told(height, newest);
        }
        Ok(true)
    }

    /// Executes the next block; gives what is to be written of it, or nothing if it cannot be that.
    /// Findings are on disk before the block is.
    fn execute(&mut self, height: u64, next: Prepared) -> anyhow::Result<Option<Arc<BlockBatch>>> {
        let Prepared { block, handed, .. } = next;
        let ExecutedBlock { block: bytes, state_root: said } = handed;
        let executed = match block {
            Ok(block) => {
                let leader = block.block().header.leader;
                self.steps.execute(&block, said).map(|executed| (leader, executed))
            }
            Err(error) => Err(Refusal::from(error).into()),
        };
        match executed {
            Ok((leader, executed)) => {
                self.judge(&executed.effects, leader, said, &Evidence::Block(&bytes))?;
                let before = self.steps.replay().origin().epoch;
                let after = self.steps.go_on(executed)?;
                let epoch = self.steps.replay().origin().epoch;
                if epoch != before {
                    self.recoveries.push(Recovered { epoch, height });
                    replace(&self.recoveries_file, &serde_json::to_vec(&self.recoveries)?)?;
                }
                Ok(Some(after))
            }
            Err(AuditError::Refused(refusal)) => {
                let detail = format!("the block is not a valid next block: {refusal}");
                self.find(height, "bad-block", detail, &Evidence::Block(&bytes))?;
                Ok(None)
            }
            Err(AuditError::Failed(error)) => {
                Err(error).with_context(|| format!("cannot execute block {height}"))
            }
        }
    }

    fn judge(
        &mut self,
        effects: &BlockEffects,
        leader: KeyId,
        said: Hash,
        block: &Evidence<'_>,
    ) -> anyhow::Result<()> {
        let height = effects.height;
        let found = effects.state_root;
        if found != said {
            let detail =
                format!("execution results in state root {found}, but the source has {said}");
            self.find(height, "state-root", detail, block)?;
        }
        let mut blamed = effects.blamed();
        if let Some((index, reason)) = blamed.next() {
            let more = blamed.count();
            let leader = self.steps.leader(&leader)?.map(|node| (node.id, node.member.clone()));
            let (node, member) = leader.unwrap_or_default();
            let detail = format!(
                "node {node} of {member} ordered invalid items: item {index} ({}), and {more} more",
                reason.code()
            );
            self.find(height, "void-items", detail, block)?;
        }
        Ok(())
    }

    /// Compares the source's checkpoints; `complete` tells whether all its blocks were executed.
    fn compare(&mut self, cosigned: &[Cosigned], complete: bool) -> anyhow::Result<()> {
        let signers = self.steps.signers()?;
        let head = self.head();
        for Cosigned { node, note } in cosigned {
            // One that was registered lately does not count yet.
            let Some(signer) = signers.nodes().find(|it| it.node == *node) else { continue };
            let who = format!("node {node} of {}", signer.member);
            let (height, code, detail) = match self.steps.compare(note, *node, &signer.key)? {
                Compared::Ahead if !complete => continue,
                Compared::Ahead => {
                    let detail = format!(
                        "{who} signed more than the {} leaves in the source's blocks",
                        head.log_size
                    );
                    (head.height, "checkpoint", detail)
                }
                Compared::Same(block) => {
                    let agreed = self.agreed.entry(*node).or_default();
                    *agreed = block.height.max(*agreed);
                    continue;
                }
                Compared::Differs { signed, block } => {
                    let root = block.as_ref().map(|block| block.log_root.to_hex());
                    let detail = format!(
                        "{who} signed root {} for {} leaves, but the blocks have {}: that node computed a wrong root, or \
                         executed other blocks than the source has",
                        signed.root,
                        signed.size,
                        root.as_deref().unwrap_or("no root for that size"),
                    );
                    (block.map_or(head.height, |block| block.height), "checkpoint", detail)
                }
                Compared::NotSigned => {
                    (head.height, "bad-checkpoint", format!("{who} never signed this checkpoint"))
                }
            };
            self.find(height, code, detail, &Evidence::Note(note))?;
        }
        Ok(())
    }

    /// Height up to which a majority of the members signed the same log.
    fn confirmed(&self) -> Result<u64, StorageError> {
        let signers = self.steps.signers()?;
        let mut members: BTreeMap<&str, u64> = BTreeMap::new();
        for signer in &signers.signers {
            let agreed = self.agreed.get(&signer.node).copied().unwrap_or_default();
            let member = members.entry(&signer.member).or_default();
            *member = agreed.max(*member);
        }
        let mut heights: Vec<u64> = members.into_values().collect();
        heights.sort_unstable_by(|one, other| other.cmp(one));
        Ok(heights.get(signers.majority() - 1).copied().unwrap_or_default())
    }

    fn find(
        &mut self,
        height: u64,
        code: &str,
        detail: String,
        evidence: &Evidence<'_>,
    ) -> anyhow::Result<()> {
        let source = self.source.name();
        self.findings.add(Finding { height, code: code.into(), detail, source }, evidence)
    }

    /// What it came to; `goal` is the height that was to be confirmed.
    fn summary(&self, goal: u64) -> anyhow::Result<Summary> {
        let head = self.head();
        let confirmed = self.confirmed()?;
        let signers = self.steps.signers()?;
        let mut findings = self.findings.all().to_vec();
        // This finding is not stored: a later block may still record the signatures.
        if self.awaits_signatures()? {
            findings.push(Finding {
                height: self.recoveries.last().map_or(head.height, |it| it.height),
                code: "unsigned-recovery".into(),
                detail: "the ledger ends with a recovery whose root signatures are not recorded, so nothing shows that \
                         the members authorized it"
                    .into(),
                source: self.source.name(),
            });
            findings.sort();
        }
        let verdict = match findings.as_slice() {
            [] if confirmed >= goal => Verdict::Clean,
            [] => Verdict::Unconfirmed,
            _ => Verdict::Differs,
        };
        let vouched = |signer: &precinto_protocol::registry::Signer| Vouched {
            node: signer.node,
            member: signer.member.clone(),
            height: self.agreed.get(&signer.node).copied(),
        };
        Ok(Summary {
            format: Summary::format(),
            auditor: None,
            ended_ms: SystemTime::now().duration_since(UNIX_EPOCH)?.as_millis() as u64,
            program: format!("precinto {}", env!("CARGO_PKG_VERSION")),
            source: self.source.name(),
            network: self.network.clone(),
            channel: self.steps.ledger().identity().genesis.to_hex(),
            verdict,
            height: head.height,
            time_ms: head.time_ms,
            transactions: transactions(self.steps.ledger())?,
            log_size: head.log_size,
            log_root: head.log_root.to_hex(),
            state_root: head.state_root.to_hex(),
            confirmed,
            majority: signers.majority(),
            signers: signers.nodes().map(vouched).collect(),
            findings,
            recoveries: self.recoveries.clone(),
        })
    }
}

/// The ledger in `data`, made if there is none.
fn own_ledger(data: &Path, genesis: Hash) -> Result<Ledger, StorageError> {
    let directory = ChannelDirectory::new(data);
    let (_, ledger) = if directory.exists() {
        directory.open(NOBODY, &genesis)?
    } else {
        let storage_id = keyfile::random();
        directory.create(StorageIdentity { storage_id, node: NOBODY, genesis })?
    };
    Ok(ledger)
}

/// Transactions that were executed from the beginning on.
fn transactions(ledger: &Ledger) -> Result<u64, StorageError> {
    let view = ledger.view();
    let mut count = 0;
    let mut from = 0;
    loop {
        let page = view.summaries(from, MAX_READ_ITEMS)?;
        let Some(last) = page.last() else { return Ok(count) };
        from = last.height + 1;
        count += page.iter().map(|block| u64::from(block.outcomes)).sum::<u64>();
    }
}

/// Whether a directory's bytes are not what was written, rather than not to be had.
fn is_damage(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref(), Some(StorageError::Corrupt { .. }))
}
