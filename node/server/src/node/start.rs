//! Startup: determines the node's identity, and the initial configuration of the replica and the
//! network.

use anyhow::Context;
use precinto_consensus::{Config, Margin};
use precinto_execution::Ledger as Executor;
use precinto_network::{Hello, Inbox, Network, NetworkConfig, NetworkHandle, Peer};
use precinto_protocol::{
    block::Origin,
    cbor,
    hash::{Hash, tagged},
    registry::Node,
};
use precinto_storage::RaftLog;

use super::ledger::allow_list::Contacts;
use crate::{
    files, keyfile,
    node_config::{EPOCH_FILE, NodeConfig},
};

/// Environment variable that lowers the number of Raft entries retained for followers, so that a
/// test can trigger a snapshot without writing thousands of blocks.
const KEEP_ENTRIES_VARIABLE: &str = "PRECINTO_KEEP_ENTRIES";

/// Returns this node's registration. A joining node's ledger does not contain the registration yet,
/// so the node takes the registration from its contacts file.
pub(super) fn this_node(
    config: &NodeConfig,
    nodes: &[Node],
    contacts: &Contacts,
    raft_log: &RaftLog,
) -> anyhow::Result<Node> {
    let id = config.node;
    let registered = nodes.iter().find(|node| node.id == id).or(contacts.node(id));
    let node = registered.with_context(|| {
        format!(
            "node {id} is not registered: its member's admin must run `precinto node replace`. If the channel \
             has lost half of its voters or more, its members must recover it instead"
        )
    })?;
    if let Some(at_ms) = node.retired_ms {
        anyhow::bail!(
            "node {id} was retired (ledger time {at_ms}): a retired node cannot start again. To read its member's \
             records, run `precinto node export {} --output DIR`",
            config.vault.parent().unwrap_or(&config.vault).display()
        );
    }
    anyhow::ensure!(
        raft_log.storage_id() == node.storage_id,
        "{} is not the storage registered for node {id}: a node with a restored or copied disk must join as a \
         new node",
        config.data.display()
    );
    Ok(node.clone())
}

/// The nodes that are known at startup.
#[derive(Clone, Copy)]
pub(super) struct KnownNodes<'a> {
    /// The registration of this node.
    pub(super) node: &'a Node,
    /// The nodes that are registered in this node's copy of the ledger.
    pub(super) nodes: &'a [Node],
    pub(super) contacts: &'a Contacts,
}

pub(super) fn replica_config(
    config: &NodeConfig,
    known: KnownNodes<'_>,
    origin: Origin,
    executor: &Executor,
) -> anyhow::Result<Config> {
    let KnownNodes { node, nodes, contacts } = known;
    let signing_key = config.signing_key("identity.key")?;
    anyhow::ensure!(
        signing_key.public().to_bytes() == node.identity_key,
        "identity.key is not the key registered for node {}",
        node.id
    );
    // The margin is the part of the Raft log that is retained for followers that lag.
    let mut margin = Margin::default();
    margin.entries = match std::env::var(KEEP_ENTRIES_VARIABLE) {
        Ok(text) => text.parse().with_context(|| format!("{KEEP_ENTRIES_VARIABLE}={text}"))?,
        Err(_) => margin.entries,
    };
    Ok(Config {
        node: node.id,
        membership: executor.membership().clone(),
        nodes: nodes.to_vec(),
        contacts: contacts.new_or_promoted_ids(nodes).collect(),
        signing_key,
        origin,
        seed: u64::from_be_bytes(keyfile::random()),
        margin,
        timing: config.timing,
    })
}

/// Returns the channel and its epoch. The epoch normally comes from the ledger. A node that joins
/// after a recovery reads it from its epoch file.
pub(super) fn origin(config: &NodeConfig, executor: &Executor) -> anyhow::Result<Origin> {
    let origin = executor.tip().origin;
    let file = config.contacts.with_file_name(EPOCH_FILE);
    if executor.membership().contains(config.node) || !file.exists() {
        return Ok(origin);
    }
    let epoch_in_file: Option<u32> = files::read_small_text(&file)?.trim().parse().ok();
    let epoch_in_file = epoch_in_file.with_context(|| {
        format!("{} must contain the channel's epoch, a number", file.display())
    })?;
    Ok(Origin { epoch: epoch_in_file.max(origin.epoch), ..origin })
}

/// Returns the hash that identifies the ledger in the hello message. It differs between epochs, so
/// that nodes of different epochs refuse each other.
pub(super) fn ledger_id(origin: Origin) -> Hash {
    match origin.epoch {
        0 => origin.channel,
        _ => tagged("precinto/origin", &[&cbor::encode(&origin)]),
    }
}

pub(super) async fn start_network(
    config: &NodeConfig,
    hello: Hello,
    peers: Vec<Peer>,
) -> anyhow::Result<(NetworkHandle, Inbox)> {
    let network = NetworkConfig {
        identity: config.signing_key("network.key")?,
        listen: vec![config.p2p],
        hello,
    };
    Ok(Network::start(network, peers).await?)
}
