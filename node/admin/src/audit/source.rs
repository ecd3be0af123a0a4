//! The source of the audited ledger. All of its data is untrusted.

use std::{
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context, anyhow};
use precinto_client::{Client, ClientError, Retry};
use precinto_core::{Whole, whole_blocks};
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

/// How long a node may be away before an audit gives up: a restart takes less.
const PATIENCE: Duration = Duration::from_secs(60);

/// Blocks read from a directory at once, in bytes: as many as a node sends.
const MAX_BYTES: usize = 4 * 1024 * 1024;

/// A node's signature over the log, as a signed note.
pub struct Cosigned {
    /// The node, by the word of who handed it out.
    pub node: NodeId,
    /// The note.
    pub note: String,
}

/// Why a directory is of no use.
#[derive(Debug, thiserror::Error)]
pub enum Unusable {
    /// It is of another network.
    #[error("{name} belongs to another network, with genesis {found}")]
    OtherNetwork {
        /// The directory.
        name: String,
        /// Hash of its genesis.
        found: Hash,
    },
    /// The node came by a snapshot.
    #[error("this node only has the blocks from height {first} onward")]
    BlocksElsewhere {
        /// Height of its first block.
        first: u64,
    },
}

/// Who hands out blocks, checkpoints and contract modules. Calls block.
pub trait Source: Send + Sync {
    /// Its name, for people.
    fn name(&self) -> String;

    /// Whole blocks from `from` on; none if that is above the newest.
    ///
    /// # Errors
    /// If they are not to be had.
    fn blocks(&self, from: u64) -> anyhow::Result<BlockRange>;

    /// The checkpoints that it has of these signers; perhaps others', too.
    ///
    /// # Errors
    /// If they are not to be had.
    fn checkpoints(&self, signers: &[Signer]) -> anyhow::Result<Vec<Cosigned>>;

    /// The contract module with this SHA-256, if it has it.
    ///
    /// # Errors
    /// If it does not answer.
    fn module(&self, hash: &Hash) -> anyhow::Result<Option<Vec<u8>>>;

    /// Whether there may be more of everything in a moment.
    fn is_live(&self) -> bool;
}

/// A running node.
pub struct RunningNode {
    /// Its address.
    pub url: String,
    /// Asks as an auditor's account.
    pub client: Client,
    /// Where the client works.
    pub runtime: Handle,
}

impl RunningNode {
    /// Asks until there is an answer, or no use in asking again.
    fn ask<T>(
        &self,
        question: impl AsyncFn(&Client) -> Result<T, ClientError>,
    ) -> anyhow::Result<T> {
        let deadline = Instant::now() + PATIENCE;
        loop {
            let error = match self.runtime.block_on(question(&self.client)) {
                Ok(answer) => return Ok(answer),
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
        self.ask(async |client| client.whole_blocks(from).await)
    }

    fn checkpoints(&self, _: &[Signer]) -> anyhow::Result<Vec<Cosigned>> {
        let answer = self.ask(async |client| client.checkpoints().await)?;
        let cosigned =
            |it: precinto_client::types::Checkpoint| Cosigned { node: it.node, note: it.note };
        Ok(answer.checkpoints.into_iter().map(cosigned).collect())
    }

    fn module(&self, hash: &Hash) -> anyhow::Result<Option<Vec<u8>>> {
        self.ask(async |client| client.module(hash).await).map(Some)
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
    /// The node that `config` describes, of the network of `genesis`.
    ///
    /// # Errors
    /// If it runs, or there is no ledger of this network.
    pub fn open(config: NodeConfig, genesis: &Hash) -> anyhow::Result<StoppedNode> {
        let directory = ChannelDirectory::new(&config.data);
        let examination = Examination::open(&directory, config.node, genesis)?;
        let name = config.data.display().to_string();
        let found = examination.identity().genesis;
        if found != *genesis {
            return Err(Unusable::OtherNetwork { name, found }.into());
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
        match whole_blocks(&self.view, from, MAX_BYTES)? {
            Whole::Here(range) => Ok(range),
            Whole::Elsewhere { first } => Err(Unusable::BlocksElsewhere { first }.into()),
        }
    }

    fn checkpoints(&self, signers: &[Signer]) -> anyhow::Result<Vec<Cosigned>> {
        let mut found = Vec::new();
        for signer in signers {
            for stored in self.view.checkpoints(signer.node, 0, MAX_READ_ITEMS)? {
                let signed: SignedCheckpoint = cbor::decode(&stored.bytes)?;
                let signatures = vec![signed.note_signature(&signer.key)];
                let note = Note { text: signed.checkpoint.body(), signatures }.to_string();
                found.push(Cosigned { node: signer.node, note });
            }
        }
        Ok(found)
    }

    fn module(&self, hash: &Hash) -> anyhow::Result<Option<Vec<u8>>> {
        self.code.code(hash).map_err(|error| anyhow!(error))
    }

    fn is_live(&self) -> bool {
        false
    }
}
