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

/// File in a node's data that says why it halted.
pub const HALTED_FILE: &str = "HALTED";

/// Makes the storage of a node, empty. A node never makes it by itself: a missing directory means
/// a lost disk, and such a node comes back as a new one.
pub fn create_storage(data: &Path, identity: StorageIdentity) -> anyhow::Result<()> {
    ChannelDirectory::new(data)
        .create(identity)
        .with_context(|| format!("cannot create the storage in {}", data.display()))?;
    Ok(())
}

/// Contract modules as files named by their hash.
pub struct CodeDirectory(pub PathBuf);

impl CodeDirectory {
    /// The file of a module.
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

/// Returns the directory of the compiled contracts below `data`.
///
/// A development build takes it from `PRECINTO_TEST_MODULES` instead, if that is set, so that the nodes and audits of all
/// tests compile each contract once.
pub fn module_directory(data: &Path) -> PathBuf {
    let shared = std::env::var_os("PRECINTO_TEST_MODULES").filter(|_| cfg!(debug_assertions));
    shared.map_or_else(|| data.join("modules"), PathBuf::from)
}

/// Contracts come from `code`; compiled ones are kept in `data`; `runtime` is one of [`Runtime`]'s
/// constructors. Beside what execution needs, the engine's fingerprint, for the hello.
pub fn tools(
    runtime: fn(ModuleCache, Box<dyn CodeSource>) -> Runtime,
    code: Box<dyn CodeSource>,
    data: &Path,
) -> anyhow::Result<(Tools, Hash)> {
    let engine = Arc::new(Engine::new()?);
    let fingerprint = engine.fingerprint();
    let modules = ModuleCache::open(engine, &module_directory(data))?;
    let runtime = Arc::new(runtime(modules, code));
    Ok((
        Tools { runtime, keys: Arc::new(KeyCache::new()), build: super::tree::on_all_cores },
        fingerprint,
    ))
}

/// A channel, opened.
pub struct Channel {
    /// Its directory.
    pub directory: ChannelDirectory,
    /// Its Raft log.
    pub raft_log: RaftLog,
    /// Its ledger, with the genesis in it.
    pub ledger: Ledger,
    /// What execution keeps in memory.
    pub executor: Executor,
}

/// Opens the storage of `node` and brings execution to where the ledger is.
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
        other => anyhow::Error::new(other)
            .context("cannot open the storage (run `precinto fsck` to find the cause)"),
    })?;
    let executor = precinto_core::open::open(&ledger, genesis, tools).context(
        "cannot resume execution from the ledger (run `precinto fsck` to find the cause)",
    )?;
    Ok(Channel { directory, raft_log, ledger, executor })
}
