//! Opens a channel's storage at startup, and rebuilds the in-memory state of execution.

use std::{
    fs, io,
    path::{Path, PathBuf},
    sync::Arc,
};

use anyhow::Context;
use precinto_core::open::Tools;
use precinto_execution::{CodeSource, KeyCache, Ledger as Executor, Runtime};
use precinto_protocol::{genesis::Genesis, hash::Hash, identity::NodeId};
use precinto_storage::{ChannelDirectory, Ledger, RaftLog, StorageError, StorageIdentity};
use precinto_vm::{Engine, ModuleCache};

/// Name of the file in a node's data directory that records why the node halted.
pub const HALTED_FILE: &str = "HALTED";

/// Creates the empty storage of a node. A node never does this automatically: a missing directory
/// means a lost disk, and such a node must rejoin as a new node.
pub fn create_storage(data: &Path, identity: StorageIdentity) -> anyhow::Result<()> {
    ChannelDirectory::new(data)
        .create(identity)
        .with_context(|| format!("cannot create the storage in {}", data.display()))?;
    Ok(())
}

/// Contract modules as files named by their hash.
pub struct CodeDirectory(pub PathBuf);

impl CodeDirectory {
    /// Returns the path of a module's file.
    pub fn file(&self, hash: &Hash) -> PathBuf {
        self.0.join(format!("{hash}.wasm"))
    }
}

impl CodeSource for CodeDirectory {
    fn code(&self, hash: &Hash) -> Result<Option<Vec<u8>>, String> {
        match fs::read(self.file(hash)) {
            Ok(code) => Ok(Some(code)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error.to_string()),
        }
    }
}

/// Returns the cache directory for compiled contracts, inside `data`.
///
/// In a debug build, `PRECINTO_TEST_MODULES` overrides the path. Tests use this to share one cache,
/// so that each contract is compiled only once.
pub fn module_directory(data: &Path) -> PathBuf {
    let shared = std::env::var_os("PRECINTO_TEST_MODULES").filter(|_| cfg!(debug_assertions));
    shared.map_or_else(|| data.join("modules"), PathBuf::from)
}

/// Returns the dependencies of execution, and the engine's fingerprint for the peer handshake.
///
/// Contracts are read from `code`, and compiled contracts are cached under `data`. `new_runtime` is
/// one of [`Runtime`]'s constructors.
pub fn create_execution_tools(
    new_runtime: fn(ModuleCache, Box<dyn CodeSource>) -> Runtime,
    code: Box<dyn CodeSource>,
    data: &Path,
) -> anyhow::Result<(Tools, Hash)> {
    let engine = Arc::new(Engine::new()?);
    let fingerprint = engine.fingerprint();
    let modules = ModuleCache::open(engine, &module_directory(data))?;
    let runtime = Arc::new(new_runtime(modules, code));
    Ok((
        Tools {
            runtime,
            keys: Arc::new(KeyCache::new()),
            build_parts: super::tree::build_on_all_cores,
        },
        fingerprint,
    ))
}

/// An open channel.
pub struct Channel {
    /// The channel's data directory.
    pub directory: ChannelDirectory,
    /// The Raft log.
    pub raft_log: RaftLog,
    /// The ledger, which contains at least the genesis.
    pub ledger: Ledger,
    /// The in-memory state of execution.
    pub executor: Executor,
}

/// Opens the storage of `node`, and rebuilds the execution state for the ledger's newest block.
pub fn open(
    data: &Path,
    genesis: &Genesis,
    node: NodeId,
    tools: &Tools,
) -> anyhow::Result<Channel> {
    let directory = ChannelDirectory::new(data);
    let opened = directory.open(node, &genesis.hash());
    let (raft_log, ledger) = opened.map_err(|error| match error {
        StorageError::Missing { .. } | StorageError::LogLost { .. } => {
            anyhow::Error::new(error).context(
                "the node cannot start without its storage; if the storage is lost, join as a new node \
                 (`precinto node restore` or `precinto node prepare`, then `precinto node replace`)",
            )
        }
        StorageError::InUse { .. } => anyhow::Error::new(error).context("cannot open the storage"),
        error if error.is_permission_denied() => anyhow::Error::new(error)
            .context(format!("the node's user has no permission to use {}", data.display())),
        other => anyhow::Error::new(other)
            .context("cannot open the storage (run `precinto fsck` to find the cause)"),
    })?;
    let executor = precinto_core::open::open(&ledger, genesis, tools).context(
        "cannot resume execution from the ledger (run `precinto fsck` to find the cause)",
    )?;
    Ok(Channel { directory, raft_log, ledger, executor })
}
