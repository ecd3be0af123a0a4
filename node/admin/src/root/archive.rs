//! Recovery from a ledger archive. Nothing in an archive is trusted: its blocks are executed again.
//! The *cut* is the checkpoint from which the recovered ledger continues.

use std::{
    fs,
    path::{Path, PathBuf},
    sync::Arc,
};

use anyhow::Context;
use precinto_core::{recovery::StatementFile, replay::Replay};
use precinto_execution::PreparedBlock;
use precinto_protocol::{block::Block, checkpoint::Checkpoint, hash::sha256};
use precinto_server::{
    genesis::read_genesis,
    node::boot::CodeDirectory,
    node_config::{NODE_FILE, NodeConfig},
    temporary::Temporary,
};
use precinto_storage::ChannelDirectory;

use super::{
    document::{invalid_statement, write_atomically},
    storage::Storage,
};
use crate::audit::{Auditor, Source, StoppedNode, Summary, Verdict};

/// Returns a warning if the node in `dir` was restored from a backup that contains blocks after the
/// checkpoint `cut`.
pub fn newer_backup_warning(dir: &Path, cut: &Checkpoint) -> Option<String> {
    let config = NodeConfig::read(&dir.join(NODE_FILE)).ok()?;
    let last_block =
        ChannelDirectory::new(&config.data).open_archive(&cut.genesis).ok()?.head().ok()??.block;
    (last_block.log_size > cut.size).then(|| format!(
        "the backup from which node {} was restored continues beyond the cut, up to block {}, so the recovery loses those blocks",
        config.node, last_block.height
    ))
}

/// An archive whose blocks passed an audit.
pub(super) struct AuditedArchive {
    source: Arc<StoppedNode>,
    /// The archive's directory of contract modules.
    code: PathBuf,
    /// The audit's working directory.
    pub(super) directory: Temporary,
    pub(super) summary: Summary,
}

impl AuditedArchive {
    /// Audits the archive in `dir`, in a temporary directory within `scratch`.
    pub(super) fn audit(dir: &Path, scratch: &Path) -> anyhow::Result<AuditedArchive> {
        let config = NodeConfig::read(&dir.join(NODE_FILE))?;
        let genesis = read_genesis(&config.genesis)?;
        let code = config.code.clone();
        let source = Arc::new(StoppedNode::open(config, &genesis.hash())?);
        let directory = Temporary::directory_in(scratch)?;
        let summary =
            Auditor::open(directory.path(), &genesis, source.clone())?.run(&mut |_, _| ());
        let summary =
            summary.with_context(|| format!("cannot audit the archive {}", dir.display()))?;
        if summary.verdict == Verdict::Differs {
            return Err(invalid_statement(format!(
                "the archive {} fails the audit: run `precinto audit` for the findings",
                dir.display()
            )));
        }
        Ok(AuditedArchive { source, code, directory, summary })
    }

    /// Copies the archive's modules, and the blocks that a node lacks, into the node's storage. The
    /// archive must end at the statement's cut. An interrupted call can be repeated.
    pub(super) fn import(&self, file: &StatementFile, storage: &Storage) -> anyhow::Result<()> {
        let cut = &file.signed.statement.checkpoint;
        let Summary { height, log_size, log_root, .. } = &self.summary;
        if (*log_size, log_root) != (cut.size, &cut.root.to_hex()) {
            return Err(invalid_statement(format!(
                "the archive ends with {log_size} leaves and root {log_root}, not at the statement's cut: use the archive \
                 from which the statement was drafted"
            )));
        }
        // This confirms the root keys in the file, with which the signatures were verified.
        let audit = Storage::open_audit_or_node(self.directory.path())?;
        audit.execute(|ledger| Ok(ledger.reproduce(file)?))?;
        for entry in fs::read_dir(&self.code)? {
            let file = entry?.path();
            let hash = file.file_stem().and_then(|stem| stem.to_str()?.parse().ok());
            if let Some(hash) = hash
                && let Some(module) = self.source.module(&hash)?.filter(|it| sha256(&[it]) == hash)
            {
                write_atomically(&CodeDirectory(storage.code.clone()).file(&hash), &module)?;
            }
        }
        storage.execute(|node| {
            let mut replay = Replay::begin(node.ledger.clone(), node.genesis, node.tools)?;
            while replay.height() < *height {
                for archived_block in self.source.blocks(replay.height() + 1)?.blocks {
                    let block =
                        PreparedBlock::new(Block::decode(&archived_block.block)?, &node.tools.keys);
                    let executed = replay.execute(&block, Some(archived_block.state_root));
                    let executed = executed.context("the archive does not continue this ledger")?;
                    replay.commit(executed, archived_block.block)?;
                }
            }
            Ok(())
        })
    }
}
