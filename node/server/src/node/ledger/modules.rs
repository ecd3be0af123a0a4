//! Contract modules by code hash: stored in the node's code directory, served to peers, and fetched
//! from them.

use std::{
    fs,
    sync::{Arc, mpsc},
    time::Duration,
};

use anyhow::Context;
use minicbor::bytes::ByteVec;
use precinto_execution::{CodeSource, Runtime};
use precinto_network::{NetworkHandle, RequestLane};
use precinto_protocol::{
    cbor,
    governance::Installation,
    hash::{Hash, sha256},
    identity::NodeId,
};
use tokio::runtime::Handle;

use super::boot::CodeDirectory;
use crate::{
    built_in::{BuiltInContracts, InstalledModules},
    files, keyfile,
    node::{messages::PeerRequest, owner},
};

/// Time for a peer to send a module of up to a mebibyte over a slow link.
const MODULE_TIMEOUT: Duration = Duration::from_secs(15);
/// Time for a peer to report its protocol version. A peer that supports only protocol version 1
/// does not reply.
const VERSION_TIMEOUT: Duration = Duration::from_secs(5);

/// The reason why a module is not available on this node.
#[derive(Debug, thiserror::Error)]
pub(in crate::node) enum ModuleError {
    /// The module breaks a rule of admission, or cannot be compiled.
    #[error("the module fails admission: {0}")]
    Inadmissible(String),
    /// The module does not implement these methods of its manifest.
    #[error("the module lacks {} of the methods of its manifest, such as {}", .0.len(), .0[0])]
    Incomplete(Vec<String>),
    /// No connected peer has it.
    #[error("no connected node has the module")]
    Missing,
    /// Writing to the code directory failed.
    #[error("cannot store the module: {0}")]
    Storage(String),
}

/// The modules of a node. Clones share them.
#[derive(Clone)]
pub(in crate::node) struct Modules {
    /// The node's code directory.
    pub code: Arc<CodeDirectory>,
    /// The contracts of this release, which need no upload.
    pub built_in: Arc<BuiltInContracts>,
    /// The contract runtime, which checks modules against the rules of admission and compiles them.
    pub runtime: Arc<Runtime>,
    /// The channel's peers.
    pub network: NetworkHandle,
}

impl InstalledModules for Modules {
    fn module(&self, hash: &Hash) -> anyhow::Result<Vec<u8>> {
        self.read(hash).with_context(|| format!("the module {hash} is missing or damaged"))
    }

    fn missing_methods(&self, installation: &Installation) -> anyhow::Result<Vec<String>> {
        Ok(self.runtime.missing_methods(installation)?)
    }
}

impl Modules {
    /// Admits, compiles and stores a module, and returns its code hash. Blocks for seconds.
    pub(in crate::node) fn store(&self, module: &[u8]) -> Result<Hash, ModuleError> {
        self.runtime.admit(module).map_err(|error| ModuleError::Inadmissible(error.to_string()))?;
        let hash = sha256(&[module]);
        if self.read_stored(&hash).is_none() {
            let file = self.code.file(&hash);
            // Use a random temporary name: other channels, or other nodes of a development network,
            // may write the same module here.
            let temporary_file = file.with_extension(hex::encode(keyfile::random::<8>()));
            let stored = fs::write(&temporary_file, module)
                .and_then(|()| files::sync_and_rename(&temporary_file, &file));
            stored.map_err(|error| ModuleError::Storage(error.to_string()))?;
        }
        Ok(hash)
    }

    /// Returns a built-in or a stored module.
    pub(in crate::node) fn read(&self, hash: &Hash) -> Option<Vec<u8>> {
        self.built_in.module(hash).or_else(|| self.read_stored(hash))
    }

    /// Returns a stored module, unless its file is missing or damaged.
    fn read_stored(&self, hash: &Hash) -> Option<Vec<u8>> {
        self.code.code(hash).ok().flatten().filter(|module| sha256(&[module]) == *hash)
    }

    /// Makes a module ready to run, fetching it from a peer if necessary.
    pub(in crate::node) async fn install(&self, hash: Hash) -> Result<(), ModuleError> {
        let this = self.clone();
        let module = match owner::blocking(move || this.read(&hash)).await {
            Some(module) => module,
            None => self.fetch(hash).await.ok_or(ModuleError::Missing)?,
        };
        let this = self.clone();
        owner::blocking(move || this.store(&module)).await.map(drop)
    }

    /// Checks that an installed module implements the methods of its manifest.
    pub(in crate::node) async fn check_methods(
        &self,
        installation: Installation,
    ) -> Result<(), ModuleError> {
        let runtime = self.runtime.clone();
        match owner::blocking(move || runtime.missing_methods(&installation)).await {
            Ok(missing) if missing.is_empty() => Ok(()),
            Ok(missing) => Err(ModuleError::Incomplete(missing)),
            Err(error) => Err(ModuleError::Inadmissible(error.to_string())),
        }
    }

    /// Like [`Modules::install`], for a thread outside the Tokio runtime. Returns `None` if the
    /// channel stops meanwhile.
    pub(in crate::node) fn install_blocking(
        &self,
        hash: Hash,
        tokio_runtime: &Handle,
    ) -> Option<Result<(), ModuleError>> {
        let this = self.clone();
        let (sender, installed) = mpsc::channel();
        tokio_runtime.spawn(async move { sender.send(this.install(hash).await) });
        installed.recv().ok()
    }

    async fn fetch(&self, hash: Hash) -> Option<Vec<u8>> {
        let request = cbor::encode(&PeerRequest::Module(hash));
        for peer in self.network.peers().into_iter().filter(|peer| peer.connected) {
            let reply = self
                .network
                .request(peer.node, RequestLane::Request, request.clone(), MODULE_TIMEOUT)
                .await;
            let module =
                reply.ok().and_then(|reply| cbor::decode::<Option<ByteVec>>(&reply).ok()).flatten();
            if let Some(module) = module.filter(|module| sha256(&[module]) == hash) {
                tracing::info!(%hash, from = peer.node, "fetched a module");
                return Some(module.into());
            }
        }
        None
    }

    /// Returns the newest protocol version that a peer executes, or `None` if the peer is
    /// unreachable. A peer that supports only version 1 does not reply, so it also gives `None`.
    pub(in crate::node) async fn protocol_of(&self, node: NodeId) -> Option<u32> {
        let request = cbor::encode(&PeerRequest::Protocol);
        let reply =
            self.network.request(node, RequestLane::Request, request, VERSION_TIMEOUT).await;
        cbor::decode(&reply.ok()?).ok()
    }
}
