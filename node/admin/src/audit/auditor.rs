//! Runs an audit, or resumes an interrupted one, and produces its summary.
//!
//! An audit reads blocks from a [`Source`] (a running node or a directory) and executes them again.
//! Here a [`Finding`] is a discrepancy that the audit found.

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
    audit::{Audit, AuditError, CheckpointComparison, Refusal},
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
    pipeline::{self, FetchedBlock, FetchingCodeSource},
    source::{NodeCheckpoint, Source},
    summary::{AuditedRecovery, SignerProgress, Summary, Verdict},
};
use crate::root::write_atomically;

/// The node id under which the auditor creates its own storage. No real node has this id.
pub(crate) const AUDITOR_NODE_ID: NodeId = 0;

/// Directory of the ledger in an audit's directory.
pub(crate) const DATA_DIRECTORY: &str = "data";

/// Directory of the contract modules in an audit's directory.
pub(crate) const CODE_DIRECTORY: &str = "code";

/// Maximum size of the state writes that a dry run holds in memory.
const MAX_DRY_RUN_BYTES: usize = 512 * 1024 * 1024;

/// Maximum wait for the members to sign the newest audited block. They usually sign much sooner.
const CONFIRMATION_TIMEOUT: Duration = Duration::from_secs(10);

/// Pause between two requests for the members' checkpoints.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// A callback that receives the height of each executed block, and the height of the source's
/// newest block.
pub type OnProgress<'a> = &'a mut (dyn FnMut(u64, u64) + Send);

/// An audit in progress.
pub struct Auditor {
    source: Arc<dyn Source>,
    network: String,
    tools: Tools,
    audit: Audit,
    findings: Findings,
    /// For each node, the height of the newest block at which its checkpoint matches the audited
    /// log.
    matched_heights: BTreeMap<NodeId, u64>,
    /// The recoveries found so far. `recoveries_file` stores them for a resumed audit.
    recoveries: Vec<AuditedRecovery>,
    recoveries_file: PathBuf,
}

impl Auditor {
    /// Starts an audit in the directory `directory`, or resumes the audit that is stored there.
    ///
    /// # Errors
    /// If the directory belongs to another network, or is in use.
    pub fn open(
        directory: &Path,
        genesis: &Genesis,
        source: Arc<dyn Source>,
    ) -> anyhow::Result<Auditor> {
        let code = CodeDirectory(directory.join(CODE_DIRECTORY));
        let data = directory.join(DATA_DIRECTORY);
        fs::create_dir_all(&code.0)
            .with_context(|| format!("cannot write to {}", directory.display()))?;
        let ledger = open_ledger(&data, genesis.hash())?;
        // Store the genesis, which `root sign --against` needs to open the ledger.
        if !directory.join(GENESIS_FILE).exists() {
            write_atomically(&directory.join(GENESIS_FILE), &cbor::encode(genesis))?;
        }
        let recoveries_file = directory.join("recoveries.json");
        let mut recoveries: Vec<AuditedRecovery> = Vec::new();
        if recoveries_file.exists() {
            recoveries = serde_json::from_slice(&files::read_small(&recoveries_file)?)
                .with_context(|| format!("{} is damaged", recoveries_file.display()))?;
        }
        let code = FetchingCodeSource { cache: code, source: source.clone() };
        let (tools, _) = boot::create_execution_tools(Runtime::on_demand, Box::new(code), &data)?;
        let audit = Audit::open(ledger, genesis, &tools)?;
        let findings = Findings::open(directory.join("findings"))?;
        let network = genesis.name.clone();
        // Drop any recovery that is ahead of the ledger. An interrupted audit may have recorded a
        // recovery without storing its block.
        recoveries.retain(|it| it.epoch <= audit.replay().origin().epoch);
        let matched_heights = BTreeMap::new();
        Ok(Auditor {
            source,
            network,
            tools,
            audit,
            findings,
            matched_heights,
            recoveries,
            recoveries_file,
        })
    }

    /// Audits up to the source's newest block, then waits briefly for a majority of the members to
    /// sign that block.
    ///
    /// # Errors
    /// If the source stops responding, or a local operation fails. The progress so far stays
    /// stored.
    pub fn run(mut self, on_progress: OnProgress<'_>) -> anyhow::Result<Summary> {
        // The height that a majority must sign, and the end of the wait. Both are fixed after the
        // first pass, so that new blocks cannot prolong the audit.
        let mut target_and_deadline = None;
        let mut can_continue = self.agrees_with_source()?;
        while can_continue {
            // If the source is a running node, fetch the checkpoints first, so that the blocks
            // fetched afterwards cover them all. If it is a directory, read the checkpoints last,
            // when the signers are known.
            let prefetched_checkpoints =
                self.source.is_live().then(|| self.checkpoints()).transpose()?;
            can_continue = self.catch_up(u64::MAX, on_progress)?;
            let checkpoints = prefetched_checkpoints.map_or_else(|| self.checkpoints(), Ok)?;
            self.compare_checkpoints(&checkpoints, can_continue)?;
            let (height, deadline) = *target_and_deadline
                .get_or_insert_with(|| (self.head().height, Instant::now() + CONFIRMATION_TIMEOUT));
            let should_wait = self.source.is_live() && self.findings.all().is_empty();
            let is_confirmed =
                self.confirmed_height()? >= height && !self.ends_with_unsigned_recovery()?;
            if is_confirmed || !should_wait || Instant::now() >= deadline {
                break;
            }
            thread::sleep(POLL_INTERVAL);
        }
        self.audit.ledger().sync()?;
        self.summary(target_and_deadline.map_or(0, |(height, _)| height))
    }

    /// Replays the source's last `block_count` blocks with the replacement `modules`, which are
    /// keyed by contract name. Each block is replayed on the state that the real ledger had before
    /// that block. The stored audit advances only to the start of the replayed blocks, so that
    /// later dry runs can reuse the directory.
    ///
    /// # Errors
    /// If a module is missing or fails admission, the stored audit is already past the first block
    /// to replay, or the source's blocks are invalid.
    pub fn dry_run(
        mut self,
        modules: &BTreeMap<String, Hash>,
        block_count: u64,
        on_progress: OnProgress<'_>,
    ) -> anyhow::Result<DryRun> {
        for (name, hash) in modules {
            let module = self.source.module(hash)?.filter(|module| sha256(&[module]) == *hash);
            let module =
                module.with_context(|| format!("the node did not send module {hash} of {name}"))?;
            let admitted = self.tools.runtime.admit(&module);
            admitted.with_context(|| format!("the proposed module of {name} fails admission"))?;
        }
        let audited_height = self.head().height;
        let to = self.source.blocks(audited_height + 1)?.newest;
        // The last block before those that the dry run replays.
        let base_height = to.saturating_sub(block_count);
        ensure!(
            audited_height <= base_height,
            "the audit directory is already at block {audited_height}, but the last {block_count} blocks start at block {}: use a \
             separate directory for dry runs, or at most {} blocks",
            base_height + 1,
            to.saturating_sub(audited_height)
        );
        let is_valid = self.agrees_with_source()? && self.catch_up(base_height, on_progress)?;
        self.audit.ledger().sync()?;
        ensure!(
            is_valid && self.head().height == base_height,
            "the audit stopped after block {}: see findings/ in the audit directory",
            self.head().height
        );
        let source = self.source.clone();
        let keys = self.tools.keys.clone();
        let report = DryRun { from: base_height + 1, to, ..DryRun::default() };
        thread::scope(|scope| {
            let blocks = pipeline::start_fetching(scope, source, base_height + 1, keys)?;
            let thread = thread::Builder::new().name("execute".into()).stack_size(STACK_BYTES);
            let executor = thread.spawn_scoped(scope, move || {
                self.execute_dry_run(blocks, modules, report, on_progress)
            })?;
            executor.join().expect("the execution thread does not panic on a bad block")
        })
    }

    /// Executes the blocks of a dry run in memory.
    fn execute_dry_run(
        mut self,
        blocks: mpsc::Receiver<anyhow::Result<FetchedBlock>>,
        modules: &BTreeMap<String, Hash>,
        mut report: DryRun,
        on_progress: OnProgress<'_>,
    ) -> anyhow::Result<DryRun> {
        let mut buffered_bytes = 0;
        for height in report.from..=report.to {
            let fetched_block =
                blocks.recv().with_context(|| format!("the node did not send block {height}"))?;
            let FetchedBlock { block, raw, .. } = fetched_block?;
            let error_context = || format!("cannot execute block {height}");
            let block = block.with_context(error_context)?;
            let real_execution =
                self.audit.execute(&block, raw.state_root).with_context(error_context)?;
            ensure!(
                real_execution.effects.state_root == raw.state_root,
                "block {height} gives another state root than the node reports: run `precinto audit`"
            );
            let calls = Calls::from_block(block.block(), |name| modules.contains_key(name));
            if !calls.replaced.is_empty() {
                let dry_effects =
                    self.audit.replay().dry_run(&block, modules).with_context(error_context)?;
                report.add_differences(&calls, &real_execution.effects, &dry_effects);
            }
            let writes = &real_execution.effects.writes;
            buffered_bytes += writes.plain.values().flatten().map(Vec::len).sum::<usize>();
            buffered_bytes +=
                writes.record_logs.values().flat_map(|it| &it.entries).map(Vec::len).sum::<usize>();
            ensure!(
                buffered_bytes <= MAX_DRY_RUN_BYTES,
                "the blocks from {} to {height} write more than 512 MiB of state: replay fewer blocks",
                report.from
            );
            self.audit.advance(real_execution)?;
            on_progress(height, report.to);
        }
        Ok(report)
    }

    fn checkpoints(&self) -> anyhow::Result<Vec<NodeCheckpoint>> {
        let nodes: Vec<_> = self.audit.signers()?.nodes().cloned().collect();
        self.source.checkpoints(&nodes)
    }

    /// Whether the ledger ends with a recovery whose root signatures are not recorded.
    fn ends_with_unsigned_recovery(&self) -> anyhow::Result<bool> {
        Ok(Registry::new(&StatePort(self.audit.ledger().view())).pending_recovery()?.is_some())
    }

    fn head(&self) -> BlockSummary {
        self.audit.ledger().head().expect("an opened ledger has a genesis").block
    }

    /// Checks that the source agrees with the audited blocks, which may have come from another
    /// source. Records a finding and returns `false` if the newest block that both have differs.
    fn agrees_with_source(&mut self) -> anyhow::Result<bool> {
        let mut audited_head = self.head();
        if audited_head.height == 0 {
            return Ok(true);
        }
        let mut range = self.source.blocks(audited_head.height)?;
        // A shorter ledger is either behind, or has been cut by a recovery.
        if (1..audited_head.height).contains(&range.newest)
            && let Some(summary) = self.audit.ledger().view().summary(range.newest)?
        {
            range = self.source.blocks(summary.height)?;
            audited_head = summary;
        }
        let Some(ExecutedBlock { block, .. }) = range.blocks.first() else { return Ok(true) };
        let header = Block::decode(block).ok().map(|block| block.header);
        if header.is_some_and(|it| it.content == audited_head.content_hash) {
            return Ok(true);
        }
        let detail = if header
            .is_some_and(|it| it.origin.epoch > self.audit.replay().origin().epoch)
        {
            "the source claims a recovery that cut off blocks which were audited earlier in this directory. Audit into a \
             new directory, which verifies the members' signatures of that recovery"
        } else {
            "this block differs from the one audited earlier in this directory: one of the two histories is false. Audit \
             a third member's node into a new directory"
        };
        self.add_finding(
            audited_head.height,
            "another-history",
            detail.into(),
            &Evidence::Block(block),
        )?;
        Ok(false)
    }

    /// Executes the source's blocks that are not audited yet, up to `last_height`. Returns whether
    /// the audit can continue.
    fn catch_up(&mut self, last_height: u64, on_progress: OnProgress<'_>) -> anyhow::Result<bool> {
        let source = self.source.clone();
        let keys = self.tools.keys.clone();
        let from = self.head().height + 1;
        thread::scope(|scope| {
            let blocks = pipeline::start_fetching(scope, source, from, keys)?;
            let (batch_sender, writer) =
                pipeline::start_writer(scope, self.audit.ledger().clone())?;
            // Contracts run on this thread, and need a large native stack.
            let thread = thread::Builder::new().name("execute".into()).stack_size(STACK_BYTES);
            let executor = thread.spawn_scoped(scope, move || {
                self.execute_all(blocks, last_height, &batch_sender, on_progress)
            })?;
            let can_continue =
                executor.join().expect("the execution thread does not panic on a bad block");
            writer.join().expect("the writer thread does not panic on a storage error")?;
            can_continue
        })
    }

    fn execute_all(
        &mut self,
        blocks: mpsc::Receiver<anyhow::Result<FetchedBlock>>,
        last_height: u64,
        batch_sender: &mpsc::SyncSender<Arc<BlockBatch>>,
        on_progress: OnProgress<'_>,
    ) -> anyhow::Result<bool> {
        for (height, fetched_block) in (self.head().height + 1..=last_height).zip(blocks) {
            let fetched_block = match fetched_block {
                Ok(fetched_block) => fetched_block,
                Err(error) if is_damage(&error) => {
                    let detail = format!("cannot read the block: {error:#}");
                    self.add_finding(height, "unreadable-block", detail, &Evidence::None)?;
                    return Ok(false);
                }
                Err(error) => return Err(error),
            };
            let newest = fetched_block.newest_height;
            let Some(batch) = self.execute(height, fetched_block)? else { return Ok(false) };
            if batch_sender.send(batch).is_err() {
                // The writer thread has failed, and returns its error when it is joined.
                return Ok(false);
            }
            on_progress(height, newest);
        }
        Ok(true)
    }

    /// Executes the next block and returns the batch to write, or `None` if the block is not a
    /// valid next block. Findings reach the disk before the block does.
    fn execute(
        &mut self,
        height: u64,
        fetched_block: FetchedBlock,
    ) -> anyhow::Result<Option<Arc<BlockBatch>>> {
        let FetchedBlock { block, raw, .. } = fetched_block;
        let ExecutedBlock { block: bytes, state_root: claimed_root } = raw;
        let executed = match block {
            Ok(block) => {
                let leader = block.block().header.leader;
                self.audit.execute(&block, claimed_root).map(|executed| (leader, executed))
            }
            Err(error) => Err(Refusal::from(error).into()),
        };
        match executed {
            Ok((leader, executed)) => {
                self.check_effects(
                    &executed.effects,
                    leader,
                    claimed_root,
                    &Evidence::Block(&bytes),
                )?;
                let previous_epoch = self.audit.replay().origin().epoch;
                let batch = self.audit.advance(executed)?;
                let epoch = self.audit.replay().origin().epoch;
                if epoch != previous_epoch {
                    self.recoveries.push(AuditedRecovery { epoch, height });
                    write_atomically(
                        &self.recoveries_file,
                        &serde_json::to_vec(&self.recoveries)?,
                    )?;
                }
                Ok(Some(batch))
            }
            Err(AuditError::Refused(refusal)) => {
                let detail = format!("the block is not a valid next block: {refusal}");
                self.add_finding(height, "bad-block", detail, &Evidence::Block(&bytes))?;
                Ok(None)
            }
            Err(AuditError::Failed(error)) => {
                Err(error).with_context(|| format!("cannot execute block {height}"))
            }
        }
    }

    fn check_effects(
        &mut self,
        effects: &BlockEffects,
        leader: KeyId,
        claimed_root: Hash,
        block: &Evidence<'_>,
    ) -> anyhow::Result<()> {
        let height = effects.height;
        let computed_root = effects.state_root;
        if computed_root != claimed_root {
            let detail = format!(
                "execution results in state root {computed_root}, but the source has {claimed_root}"
            );
            self.add_finding(height, "state-root", detail, block)?;
        }
        let mut invalid_items = effects.items_blamed_on_leader();
        if let Some((index, reason)) = invalid_items.next() {
            let other_count = invalid_items.count();
            let leader = self.audit.leader(&leader)?.map(|node| (node.id, node.member.clone()));
            let (node, member) = leader.unwrap_or_default();
            let detail = format!(
                "node {node} of {member} ordered invalid items: item {index} ({}), and {other_count} more",
                reason.code()
            );
            self.add_finding(height, "void-items", detail, block)?;
        }
        Ok(())
    }

    /// Compares the source's checkpoints with the audited log. `is_caught_up` is true if all of the
    /// source's blocks were executed.
    fn compare_checkpoints(
        &mut self,
        checkpoints: &[NodeCheckpoint],
        is_caught_up: bool,
    ) -> anyhow::Result<()> {
        let signers = self.audit.signers()?;
        let head = self.head();
        // `note` is the checkpoint in the format of a signed note.
        for NodeCheckpoint { node, note } in checkpoints {
            // A recently registered node is not a signer yet.
            let Some(signer) = signers.nodes().find(|it| it.node == *node) else { continue };
            let signer_label = format!("node {node} of {}", signer.member);
            let (height, code, detail) = match self.audit.compare(note, *node, &signer.key)? {
                CheckpointComparison::Ahead if !is_caught_up => continue,
                CheckpointComparison::Ahead => {
                    let detail = format!(
                        "{signer_label} signed more than the {} leaves in the source's blocks",
                        head.log_size
                    );
                    (head.height, "checkpoint", detail)
                }
                CheckpointComparison::Same(block) => {
                    let matched_height = self.matched_heights.entry(*node).or_default();
                    *matched_height = block.height.max(*matched_height);
                    continue;
                }
                CheckpointComparison::Differs { signed, block } => {
                    let root = block.as_ref().map(|block| block.log_root.to_hex());
                    let detail = format!(
                        "{signer_label} signed root {} for {} leaves, but the blocks have {}: that node computed a wrong root, or \
                         executed other blocks than the source has",
                        signed.root,
                        signed.size,
                        root.as_deref().unwrap_or("no root for that size"),
                    );
                    (block.map_or(head.height, |block| block.height), "checkpoint", detail)
                }
                CheckpointComparison::NotSigned => (
                    head.height,
                    "bad-checkpoint",
                    format!("{signer_label} never signed this checkpoint"),
                ),
            };
            self.add_finding(height, code, detail, &Evidence::Note(note))?;
        }
        Ok(())
    }

    /// Height up to which a majority of the members signed the same log.
    fn confirmed_height(&self) -> Result<u64, StorageError> {
        let signers = self.audit.signers()?;
        let mut height_by_member: BTreeMap<&str, u64> = BTreeMap::new();
        for signer in &signers.signers {
            let matched_height =
                self.matched_heights.get(&signer.node).copied().unwrap_or_default();
            let member_height = height_by_member.entry(&signer.member).or_default();
            *member_height = matched_height.max(*member_height);
        }
        let mut heights: Vec<u64> = height_by_member.into_values().collect();
        heights.sort_unstable_by(|one, other| other.cmp(one));
        Ok(heights.get(signers.majority() - 1).copied().unwrap_or_default())
    }

    fn add_finding(
        &mut self,
        height: u64,
        code: &str,
        detail: String,
        evidence: &Evidence<'_>,
    ) -> anyhow::Result<()> {
        let source = self.source.name();
        self.findings.add(Finding { height, code: code.into(), detail, source }, evidence)
    }

    /// Builds the summary. A clean verdict requires that a majority has signed up to the height
    /// `target_height`.
    fn summary(&self, target_height: u64) -> anyhow::Result<Summary> {
        let head = self.head();
        let confirmed = self.confirmed_height()?;
        let signers = self.audit.signers()?;
        let mut findings = self.findings.all().to_vec();
        // This finding is not stored: a later block may still record the signatures.
        if self.ends_with_unsigned_recovery()? {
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
            [] if confirmed >= target_height => Verdict::Clean,
            [] => Verdict::Unconfirmed,
            _ => Verdict::Differs,
        };
        let signer_progress = |signer: &precinto_protocol::registry::Signer| SignerProgress {
            node: signer.node,
            member: signer.member.clone(),
            height: self.matched_heights.get(&signer.node).copied(),
        };
        Ok(Summary {
            format: Summary::format(),
            auditor: None,
            ended_ms: SystemTime::now().duration_since(UNIX_EPOCH)?.as_millis() as u64,
            program: format!("precinto {}", env!("CARGO_PKG_VERSION")),
            source: self.source.name(),
            network: self.network.clone(),
            channel: self.audit.ledger().identity().genesis.to_hex(),
            verdict,
            height: head.height,
            time_ms: head.time_ms,
            transactions: count_transactions(self.audit.ledger())?,
            log_size: head.log_size,
            log_root: head.log_root.to_hex(),
            state_root: head.state_root.to_hex(),
            confirmed,
            majority: signers.majority(),
            signers: signers.nodes().map(signer_progress).collect(),
            findings,
            recoveries: self.recoveries.clone(),
        })
    }
}

/// Opens the auditor's ledger in `data`, and creates it if it is missing.
fn open_ledger(data: &Path, genesis: Hash) -> Result<Ledger, StorageError> {
    let directory = ChannelDirectory::new(data);
    let (_, ledger) = if directory.exists() {
        directory.open(AUDITOR_NODE_ID, &genesis)?
    } else {
        let storage_id = keyfile::random();
        directory.create(StorageIdentity { storage_id, node: AUDITOR_NODE_ID, genesis })?
    };
    Ok(ledger)
}

/// Counts the transactions that were executed since the genesis.
fn count_transactions(ledger: &Ledger) -> Result<u64, StorageError> {
    let view = ledger.view();
    let mut count = 0;
    let mut from = 0;
    loop {
        let page = view.summaries(from, MAX_READ_ITEMS)?;
        let Some(last) = page.last() else { return Ok(count) };
        from = last.height + 1;
        count += page.iter().map(|block| u64::from(block.outcome_count)).sum::<u64>();
    }
}

/// Whether the error means that stored data is corrupt, as opposed to unavailable.
fn is_damage(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref(), Some(StorageError::Corrupt { .. }))
}
