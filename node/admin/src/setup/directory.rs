//! Writes a network directory in steps that can be repeated after an interruption.
//!
//! A node is *pending* while it has keys and `node.toml.pending`. The last step renames that file
//! to `node.toml`, so commands and `node run` see only complete nodes. The storage of a complete
//! node is never created again: with an empty Raft log under the same identity, the node would
//! forget its votes.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    net::SocketAddr,
    path::{Path, PathBuf},
    time::{SystemTime, UNIX_EPOCH},
};

use anyhow::{Context, ensure};
use minicbor::bytes::ByteVec;
use precinto_member::accounts::{Account, Accounts, ApiToken};
use precinto_protocol::{
    cbor,
    genesis::Genesis,
    hash::{Hash, sha256},
    identity::{NodeId, Role},
    registry::{ContractEntry, Node},
};
use precinto_server::{
    files,
    genesis::GENESIS_FILE,
    key_source::KeySource,
    keyfile,
    network_config::NodeEntry,
    node::boot::{self, CodeDirectory},
    node_config::{CONTACTS_FILE, EPOCH_FILE, NODE_FILE, NodeConfig, USERS_FILE},
    secrets::Secrets,
    settings,
    temporary::Temporary,
};
use precinto_storage::StorageIdentity;

use super::{
    handover::replace_file,
    init::{node_dir, token_file},
    keys::NodeKeys,
};

/// The configuration of a pending node.
pub(super) const PENDING_FILE: &str = "node.toml.pending";

/// Name and role of a node's initial accounts. Each has a token and no password. An administration
/// adds its own staff later.
const INITIAL_ACCOUNTS: [(&str, Role); 7] = [
    ("admin", Role::Admin),
    ("officer", Role::Officer),
    ("supervisor", Role::Supervisor),
    ("auditor", Role::Auditor),
    ("analyst", Role::Analyst),
    ("inspector", Role::Inspector),
    ("annotator", Role::Annotator),
];

/// Marker file that limits a pending node's initial accounts to `admin`.
const ADMIN_ONLY_FILE: &str = "admin-only.pending";

/// Name of the token in the file `tokens/<account>`.
const FIRST_TOKEN_NAME: &str = "first";

pub(super) fn now_ms() -> anyhow::Result<u64> {
    Ok(SystemTime::now().duration_since(UNIX_EPOCH)?.as_millis() as u64)
}

/// Returns the file of a member's `root` or `admin` key.
pub(super) fn member_key_file(dir: &Path, member: &str, purpose: &str) -> PathBuf {
    dir.join("members").join(member).join(format!("{purpose}.key"))
}

/// Checks that `dir` is empty or does not exist. `first_file` is the first file that the caller
/// writes there. A temporary file left by an interrupted write of that file is ignored.
pub(super) fn check_unused(dir: &Path, first_file: &str) -> anyhow::Result<()> {
    if !dir.exists() {
        return Ok(());
    }
    let name = dir.display();
    let leftover = format!("{first_file}.unfinished");
    for entry in fs::read_dir(dir).with_context(|| format!("cannot read the directory {name}"))? {
        ensure!(
            entry?.file_name() == leftover.as_str(),
            "{name} already contains other files: choose another --dir"
        );
    }
    Ok(())
}

/// Writes a file that holds no secrets, atomically. Does nothing if it already has this content.
fn write_public(file: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    if fs::read(file).is_ok_and(|content| content == bytes) {
        return Ok(());
    }
    Temporary::at(file.with_added_extension("unfinished"))
        .and_then(|temp_file| {
            fs::write(temp_file.path(), bytes).and_then(|()| temp_file.publish(file))
        })
        .with_context(|| format!("cannot write {}", file.display()))
}

pub(super) fn write_genesis(dir: &Path, genesis: &Genesis) -> anyhow::Result<()> {
    fs::create_dir_all(dir)?;
    write_public(&dir.join(GENESIS_FILE), &cbor::encode(genesis))
}

/// Refuses `modules` unless they include the module of each contract.
pub(super) fn check_modules(
    contracts: &[ContractEntry],
    modules: &[ByteVec],
) -> anyhow::Result<()> {
    let hashes: Vec<Hash> = modules.iter().map(|module| sha256(&[module.as_slice()])).collect();
    for ContractEntry { name, code_hash, .. } in contracts {
        ensure!(hashes.contains(code_hash), "the module of contract {name} is missing or modified");
    }
    Ok(())
}

pub(super) fn write_modules(dir: &Path, modules: &[ByteVec]) -> anyhow::Result<()> {
    let code = CodeDirectory(dir.join("code"));
    fs::create_dir_all(&code.0)?;
    for module in modules {
        write_public(&code.file(&sha256(&[module.as_slice()])), module.as_slice())?;
    }
    Ok(())
}

/// Writes the list of nodes and the epoch into `node_path`. A node that joins a running channel
/// needs both to reach its peers.
pub fn write_contacts(node_path: &Path, nodes: &[Node], epoch: u32) -> anyhow::Result<()> {
    if epoch > 0 {
        write_public(&node_path.join(EPOCH_FILE), format!("{epoch}\n").as_bytes())?;
    }
    write_public(&node_path.join(CONTACTS_FILE), &cbor::encode(&nodes))
}

/// Reads the configuration of a complete or a pending node.
pub(super) fn read_node_config(dir: &Path, node: NodeId) -> anyhow::Result<NodeConfig> {
    let [file, pending] = [NODE_FILE, PENDING_FILE].map(|it| node_dir(dir, node).join(it));
    Ok(NodeConfig::read(if pending.exists() && !file.exists() { &pending } else { &file })?)
}

/// Checks that `source`, if specified, is the key source with which the node's keys were created.
pub(super) fn check_key_source(
    config: &NodeConfig,
    source: Option<&KeySource>,
) -> anyhow::Result<()> {
    ensure!(
        source.is_none_or(|it| it == config.secrets.source()),
        "the keys of node {} already exist, with another key_source: omit --key-source, and run \
         `precinto node protect-keys` once the node is complete",
        config.node
    );
    Ok(())
}

/// Marks a pending node so that `admin` is its only initial account.
pub(super) fn set_admin_only(dir: &Path, node: NodeId) -> anyhow::Result<()> {
    let node_path = node_dir(dir, node);
    if !node_path.join(NODE_FILE).exists() {
        return write_public(&node_path.join(ADMIN_ONLY_FILE), b"");
    }
    ensure!(
        !token_file(dir, node, "officer").exists(),
        "--admin-only: node {node} already has all initial accounts; disable them with `precinto user disable`"
    );
    Ok(())
}

/// Creates a pending node. If it exists, rewrites its configuration, but keeps its keys and its key
/// source.
pub(super) fn prepare_node(
    dir: &Path,
    entry: &NodeEntry,
    source: Option<&KeySource>,
) -> anyhow::Result<NodeKeys> {
    let node_path = node_dir(dir, entry.id);
    let has_storage_of_complete_node =
        node_path.join("data").exists() && !node_path.join(PENDING_FILE).exists();
    ensure!(
        !has_storage_of_complete_node && !node_path.join(NODE_FILE).exists(),
        "{} already contains a node",
        node_path.display()
    );
    let secrets = if node_path.join(PENDING_FILE).exists() {
        let config = read_node_config(dir, entry.id)?;
        check_key_source(&config, source)?;
        config.secrets
    } else {
        Secrets::new_validated(source.unwrap_or(&KeySource::File))?
    };
    let header = format!(
        "Node {} of {}. Paths are relative to this file. `precinto node config` shows the effective values.",
        entry.id, entry.member
    );
    let quoted = |text: &dyn std::fmt::Display| format!("\"{text}\"");
    let mut values = BTreeMap::from([
        ("node", entry.id.to_string()),
        ("genesis", quoted(&format!("../../{GENESIS_FILE}"))),
        ("data", quoted(&"data")),
        ("code", quoted(&"../../code")),
        ("keys", quoted(&"keys")),
        ("p2p", quoted(&entry.p2p)),
        ("api", quoted(&entry.api)),
    ]);
    values
        .extend(secrets.encrypts().then(|| ("key_source", secrets.source().setting().to_string())));
    fs::create_dir_all(&node_path)?;
    let text = format!("# {header}\n\n{}", settings::template(&values));
    write_public(&node_path.join(PENDING_FILE), text.as_bytes())?;
    NodeKeys::read_or_create(&read_node_config(dir, entry.id)?)
}

/// Changes the listen addresses of a pending node. Refuses to change the addresses of a complete
/// node.
pub(super) fn set_listen_addresses(
    dir: &Path,
    entry: NodeEntry,
    p2p: Option<SocketAddr>,
    api: Option<SocketAddr>,
) -> anyhow::Result<()> {
    let file = node_dir(dir, entry.id).join(NODE_FILE);
    let config = read_node_config(dir, entry.id)?;
    let p2p = p2p.unwrap_or(config.p2p);
    let api = api.unwrap_or(config.api);
    if (p2p, api) != (config.p2p, config.api) {
        ensure!(!file.exists(), "the node exists: change its addresses in {}", file.display());
        prepare_node(dir, &NodeEntry { p2p, api, ..entry }, None)?;
    }
    Ok(())
}

/// Gives a pending node its lookup key, accounts and storage. A complete node stays as it is.
pub(super) fn complete_node(
    dir: &Path,
    node: &Node,
    genesis: Hash,
    lookup_key: &[u8; 32],
) -> anyhow::Result<()> {
    let node_path = node_dir(dir, node.id);
    let config = read_node_config(dir, node.id)?;
    NodeKeys::read_and_verify(node, &config)?;
    if node_path.join(NODE_FILE).exists() {
        let is_same = *config.key("lookup.key")? == *lookup_key;
        ensure!(is_same, "node {} already has another lookup key", node.id);
        return Ok(());
    }
    for leftover in ["data", "tokens"].map(|name| node_path.join(name)) {
        if leftover.exists() {
            fs::remove_dir_all(&leftover)?;
        }
    }
    let _ = fs::remove_file(node_path.join(USERS_FILE));
    write_lookup_key(&config, lookup_key)?;
    let admin_only_marker = node_path.join(ADMIN_ONLY_FILE);
    write_accounts(
        dir,
        node.id,
        if admin_only_marker.exists() { &INITIAL_ACCOUNTS[..1] } else { &INITIAL_ACCOUNTS },
    )?;
    let identity = StorageIdentity { storage_id: node.storage_id, node: node.id, genesis };
    boot::create_storage(&node_path.join("data"), identity)?;
    files::sync_and_rename(&node_path.join(PENDING_FILE), &node_path.join(NODE_FILE))?;
    let _ = fs::remove_file(admin_only_marker);
    Ok(())
}

/// Creates or replaces the lookup key of a node.
pub(super) fn write_lookup_key(config: &NodeConfig, lookup_key: &[u8; 32]) -> anyhow::Result<()> {
    let text = zeroize::Zeroizing::new(hex::encode(lookup_key) + "\n");
    replace_file(&config.keys.join("lookup.key"), config.secrets.encode(&text)?.as_bytes())
}

/// Writes a node's initial accounts, and their tokens.
fn write_accounts(
    dir: &Path,
    node: NodeId,
    names_and_roles: &[(&str, Role)],
) -> anyhow::Result<()> {
    let now_ms = now_ms()?;
    fs::create_dir_all(node_dir(dir, node).join("tokens"))?;
    let mut accounts = Vec::new();
    for &(name, role) in names_and_roles {
        let mut account = Account::new(name, BTreeSet::from([role]))?;
        let (text, token) = ApiToken::new(FIRST_TOKEN_NAME, BTreeSet::from([role]), now_ms, None);
        account.add_token(token)?;
        keyfile::write_new(&token_file(dir, node, name), &text)?;
        accounts.push(account);
    }
    Ok(Accounts::create(&node_dir(dir, node).join(USERS_FILE), accounts)?)
}
