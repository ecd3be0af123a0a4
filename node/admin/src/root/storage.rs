//! The storage of a stopped node or of an audit, opened for a recovery.

use std::{
    path::{Path, PathBuf},
    thread,
};

use anyhow::{Context, ensure};
use precinto_core::recovery::{RecoveryError, Survivor};
use precinto_execution::Runtime;
use precinto_protocol::{genesis::Genesis, identity::NodeId};
use precinto_server::{
    genesis::{GENESIS_FILE, read_genesis},
    node::{
        STACK_BYTES,
        boot::{self, CodeDirectory},
    },
    node_config::{NODE_FILE, NodeConfig},
};
use precinto_storage::{ChannelDirectory, Ledger, LedgerView, RaftLog};

use crate::audit::{AUDITOR_NODE_ID, CODE_DIRECTORY, DATA_DIRECTORY};

/// The opened storage of one channel. While it is open, its lock keeps the node from starting.
pub(super) struct Storage {
    pub(super) genesis: Genesis,
    pub(super) raft_log: RaftLog,
    pub(super) ledger: Ledger,
    /// The directory of the Raft log and the ledger.
    data: PathBuf,
    /// The directory of the contract modules.
    pub(super) code: PathBuf,
}

impl Storage {
    /// Opens the directory of a stopped node, or of one of its additional channels.
    pub(super) fn open_node(dir: &Path) -> anyhow::Result<Storage> {
        let config = NodeConfig::read(&dir.join(NODE_FILE))?;
        Storage::open(&config.genesis, config.node, config.data, config.code)
    }

    /// Opens the directory of an audit or of a stopped node.
    pub(super) fn open_audit_or_node(dir: &Path) -> anyhow::Result<Storage> {
        if dir.join(NODE_FILE).exists() {
            return Storage::open_node(dir);
        }
        let genesis = dir.join(GENESIS_FILE);
        let data = dir.join(DATA_DIRECTORY);
        ensure!(
            genesis.exists() && data.exists(),
            "{} is neither a node's directory nor a directory that this release's `precinto audit` has used",
            dir.display()
        );
        Storage::open(&genesis, AUDITOR_NODE_ID, data, dir.join(CODE_DIRECTORY))
    }

    fn open(genesis: &Path, node: NodeId, data: PathBuf, code: PathBuf) -> anyhow::Result<Storage> {
        let genesis = read_genesis(genesis)?;
        let (raft_log, ledger) = ChannelDirectory::new(&data).open(node, &genesis.hash())?;
        Ok(Storage { genesis, raft_log, ledger, data, code })
    }

    /// Returns the ledger of the backup from which the node was restored, if the node still has it.
    pub(super) fn backup(&self) -> anyhow::Result<Option<LedgerView>> {
        let directory = ChannelDirectory::new(&self.data);
        let opened = directory.has_archive().then(|| directory.open_archive(&self.genesis.hash()));
        opened.transpose().context("cannot read the ledger of the node's backup")
    }

    /// Runs `work` on a thread with enough stack for contracts.
    pub(super) fn execute<T: Send>(
        &self,
        work: impl FnOnce(&Survivor<'_>) -> anyhow::Result<T> + Send,
    ) -> anyhow::Result<T> {
        let run = move || {
            let code = Box::new(CodeDirectory(self.code.clone()));
            let (tools, _) = boot::create_execution_tools(Runtime::on_demand, code, &self.data)?;
            let Storage { genesis, raft_log, ledger, .. } = self;
            work(&Survivor { raft_log, ledger, genesis, tools: &tools })
        };
        let result = thread::scope(|scope| {
            let thread = thread::Builder::new().name("execute".into()).stack_size(STACK_BYTES);
            let thread = thread.spawn_scoped(scope, run).context("cannot start a thread")?;
            thread.join().expect("the execution thread does not panic")
        });
        // Unwrap the `Objection`, because callers cannot downcast to it while it is inside a
        // `RecoveryError`.
        result.map_err(|error| match error.downcast_ref::<RecoveryError>() {
            Some(RecoveryError::Refused(objection)) => anyhow::Error::new(objection.clone()),
            _ => error,
        })
    }
}
