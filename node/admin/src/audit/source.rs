//! The source of the audited ledger. All of its data is untrusted.

use std::{
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context, anyhow};
use precinto_client::{Client, ClientError, Retry};
use precinto_core::{BlockRead, read_block_range};
use precinto_execution::CodeSource;
use precinto_protocol::{
    block::BlockRange,
    cbor,
    checkpoint::{Note, SignedCheckpoint},
    hash::Hash,
    identity::NodeId,
    registry::Signer,
};
use precinto_server::{node::boot::CodeDirectory, node_config::NodeConfig};
use precinto_storage::{ChannelDirectory, LedgerView, MAX_READ_ITEMS, verify::Examination};
use tokio::runtime::Handle;

/// Maximum time to keep retrying an unreachable node. Long enough for the node to restart.
const RETRY_TIMEOUT: Duration = Duration::from_secs(60);

/// Maximum size of the blocks that one read takes from a directory. A running node applies the same
/// limit.
const MAX_RANGE_BYTES: usize = 4 * 1024 * 1024;

/// A node's signature over the ledger's Merkle log, as a signed note.
pub struct NodeCheckpoint {
    /// The signing node, according to the source.
    pub node: NodeId,
    /// The text of the signed note.
    pub note: String,
}

/// The reason why a node's directory cannot be audited.
#[derive(Debug, thiserror::Error)]
pub enum UnusableSource {
    /// The directory belongs to another network.
    #[error("{name} belongs to another network, with genesis {found}")]
    OtherNetwork {
        /// The directory.
        name: String,
        /// Hash of its genesis.
        found: Hash,
    },
    /// The node started from a snapshot, and lacks the earlier blocks.
    #[error("this node only has the blocks from height {first} onward")]
    MissingEarlyBlocks {
        /// Height of its first block.
        first: u64,
    },
}

/// A supplier of blocks, checkpoints and contract modules. Its methods use blocking I/O.
pub trait Source: Send + Sync {
    /// Returns the source's name for reports.
    fn name(&self) -> String;

    /// Returns complete blocks, starting at height `from`. The range is empty if `from` is above
    /// the newest block.
    ///
    /// # Errors
    /// If the blocks are unavailable.
    fn blocks(&self, from: u64) -> anyhow::Result<BlockRange>;

    /// Returns the checkpoints that `signers` have signed. The result may also include checkpoints
    /// from other nodes.
    ///
    /// # Errors
    /// If the checkpoints are unavailable.
    fn checkpoints(&self, signers: &[Signer]) -> anyhow::Result<Vec<NodeCheckpoint>>;

    /// Returns the contract module with this SHA-256 hash, if the source has the module.
    ///
    /// # Errors
    /// If the source does not respond.
    fn module(&self, hash: &Hash) -> anyhow::Result<Option<Vec<u8>>>;

    /// Whether the source may still receive new blocks and checkpoints.
    fn is_live(&self) -> bool;
}

/// A running node.
pub struct RunningNode {
    /// The URL of the node's API.
    pub url: String,
    /// A client that is authenticated as an auditor.
    pub client: Client,
    /// The runtime on which the client's requests run.
    pub runtime: Handle,
}

impl RunningNode {
    /// Repeats a request until it succeeds, fails permanently, or [`RETRY_TIMEOUT`] has passed.
    fn with_retries<T>(
        &self,
        request: impl AsyncFn(&Client) -> Result<T, ClientError>,
    ) -> anyhow::Result<T> {
        let deadline = Instant::now() + RETRY_TIMEOUT;
        loop {
            let error = match self.runtime.block_on(request(&self.client)) {
                Ok(response) => return Ok(response),
                Err(error) => error,
            };
            match error.retry() {
                Retry::After(pause) | Retry::AskFirst(pause) if Instant::now() < deadline => {
                    thread::sleep(pause);
                }
                _ => return Err(error.into()),
            }
        }
    }
}

impl Source for RunningNode {
    fn name(&self) -> String {
        self.url.clone()
    }

    fn blocks(&self, from: u64) -> anyhow::Result<BlockRange> {
        self.with_retries(async |client| client.whole_blocks(from).await)
    }

    fn checkpoints(&self, _: &[Signer]) -> anyhow::Result<Vec<NodeCheckpoint>> {
        let response = self.with_retries(async |client| client.checkpoints().await)?;
        let to_node_checkpoint = |checkpoint: precinto_client::types::Checkpoint| NodeCheckpoint {
            node: checkpoint.node,
            note: checkpoint.note,
        };
        Ok(response.checkpoints.into_iter().map(to_node_checkpoint).collect())
    }

    fn module(&self, hash: &Hash) -> anyhow::Result<Option<Vec<u8>>> {
        self.with_retries(async |client| client.module(hash).await).map(Some)
    }

    fn is_live(&self) -> bool {
        true
    }
}

/// The directory of a stopped node. Nothing in it is changed.
pub struct StoppedNode {
    name: String,
    view: LedgerView,
    code: CodeDirectory,
}

impl StoppedNode {
    /// Opens the ledger of the node that `config` describes.
    ///
    /// # Errors
    /// If the node is running, or has no ledger with the genesis hash `genesis`.
    pub fn open(config: NodeConfig, genesis: &Hash) -> anyhow::Result<StoppedNode> {
        let directory = ChannelDirectory::new(&config.data);
        let examination = Examination::open(&directory, config.node, genesis)?;
        let name = config.data.display().to_string();
        let found = examination.identity().genesis;
        if found != *genesis {
            return Err(UnusableSource::OtherNetwork { name, found }.into());
        }
        let view = examination.ledger();
        let view = view.with_context(|| format!("cannot open the ledger in {name}"))?;
        Ok(StoppedNode { name, view, code: CodeDirectory(config.code) })
    }
}

impl Source for StoppedNode {
    fn name(&self) -> String {
        self.name.clone()
    }

    fn blocks(&self, from: u64) -> anyhow::Result<BlockRange> {
        match read_block_range(&self.view, from, MAX_RANGE_BYTES)? {
            BlockRead::Available(range) => Ok(range),
            BlockRead::BeforeSnapshot { first } => {
                Err(UnusableSource::MissingEarlyBlocks { first }.into())
            }
        }
    }

    fn checkpoints(&self, signers: &[Signer]) -> anyhow::Result<Vec<NodeCheckpoint>> {
        let mut checkpoints = Vec::new();
        for signer in signers {
            for stored_checkpoint in self.view.checkpoints(signer.node, 0, MAX_READ_ITEMS)? {
                let signed: SignedCheckpoint = cbor::decode(&stored_checkpoint.bytes)?;
                let signatures = vec![signed.note_signature(&signer.key)];
                let note = Note { text: signed.checkpoint.body(), signatures }.to_string();
                checkpoints.push(NodeCheckpoint { node: signer.node, note });
            }
        }
        Ok(checkpoints)
    }

    fn module(&self, hash: &Hash) -> anyhow::Result<Option<Vec<u8>>> {
        self.code.code(hash).map_err(|error| anyhow!(error))
    }

    fn is_live(&self) -> bool {
        false
    }
}
