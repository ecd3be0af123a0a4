//! Writes a network directory in steps that can be repeated after an interruption.
//!
//! A node is *pending* while it has keys and `node.toml.pending`. It becomes `node.toml` last, so commands and
//! `node run` see only complete nodes. The storage of a complete node is never created again: an empty Raft log under
//! the same identity would forget its votes.

use std::{
    collections::BTreeSet,
    fs,
    net::SocketAddr,
    path::{Path, PathBuf},
    time::{SystemTime, UNIX_EPOCH},
};

use anyhow::{Context, ensure};
use minicbor::bytes::ByteVec;
use precinto_api::{Account, Accounts, ApiToken};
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
    keyfile,
    network_config::NodeEntry,
    node::boot::{self, CodeDirectory},
    node_config::{CONTACTS_FILE, EPOCH_FILE, NODE_FILE, NodeConfig, USERS_FILE},
    settings,
    temporary::Temporary,
};
use precinto_storage::StorageIdentity;

use super::{
    handover::replace,
    init::{node_dir, token_file},
    keys::NodeKeys,
};

/// The configuration of a pending node.
pub(super) const PENDING_FILE: &str = "node.toml.pending";

/// Accounts that every node gets: name and role, a token and no password. Each administration adds
/// its own people.
const ACCOUNTS: [(&str, Role); 7] = [
    ("admin", Role::Admin),
    ("officer", Role::Officer),
    ("supervisor", Role::Supervisor),
    ("auditor", Role::Auditor),
    ("analyst", Role::Analyst),
    ("inspector", Role::Inspector),
    ("annotator", Role::Annotator),
];

/// Name of the token in the file `tokens/<account>`.
const FIRST_TOKEN: &str = "first";

pub(super) fn now_ms() -> anyhow::Result<u64> {
    Ok(SystemTime::now().duration_since(UNIX_EPOCH)?.as_millis() as u64)
}

/// Returns the file of a member's `root` or `admin` key.
pub(super) fn member_key(dir: &Path, member: &str, purpose: &str) -> PathBuf {
    dir.join("members").join(member).join(format!("{purpose}.key"))
}

/// Refuses a directory with any content except an interrupted write of the file `first`.
pub(super) fn check_unused(dir: &Path, first: &str) -> anyhow::Result<()> {
    if !dir.exists() {
        return Ok(());
    }
    let (name, leftover) = (dir.display(), format!("{first}.unfinished"));
    for entry in fs::read_dir(dir).with_context(|| format!("cannot read the directory {name}"))? {
        ensure!(
            entry?.file_name() == leftover.as_str(),
            "{name} already contains other files: choose another --dir"
        );
    }
    Ok(())
}

/// Writes a public file atomically, unless it already has this content.
fn write_public(file: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    if fs::read(file).is_ok_and(|present| present == bytes) {
        return Ok(());
    }
    Temporary::at(file.with_added_extension("unfinished"))
        .and_then(|it| fs::write(it.path(), bytes).and_then(|()| it.publish(file)))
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

/// Writes what a node that joins a running channel needs to reach its peers, into the node's directory `place`.
pub fn write_contacts(place: &Path, nodes: &[Node], epoch: u32) -> anyhow::Result<()> {
    if epoch > 0 {
        write_public(&place.join(EPOCH_FILE), format!("{epoch}\n").as_bytes())?;
    }
    write_public(&place.join(CONTACTS_FILE), &cbor::encode(&nodes))
}

/// Creates a pending node, or rewrites its configuration and keeps its keys.
pub(super) fn prepare_node(dir: &Path, entry: &NodeEntry) -> anyhow::Result<NodeKeys> {
    let place = node_dir(dir, entry.id);
    let is_used = place.join("data").exists() && !place.join(PENDING_FILE).exists();
    ensure!(
        !is_used && !place.join(NODE_FILE).exists(),
        "{} already contains a node",
        place.display()
    );
    let keys = NodeKeys::at(&place.join("keys"))?;
    let about = format!(
        "Node {} of {}. Paths are relative to this file. `precinto node config` shows the effective values.",
        entry.id, entry.member
    );
    let genesis = Path::new("../..").join(GENESIS_FILE);
    let text = node_file(entry, &about, &genesis, Path::new("../../code"));
    write_public(&place.join(PENDING_FILE), text.as_bytes())?;
    Ok(keys)
}

/// Changes the listen addresses of a pending node. For a complete node, they must be those that it has.
pub(super) fn set_sockets(
    dir: &Path,
    entry: NodeEntry,
    p2p: Option<SocketAddr>,
    api: Option<SocketAddr>,
) -> anyhow::Result<()> {
    let place = node_dir(dir, entry.id);
    let (file, pending) = (place.join(NODE_FILE), place.join(PENDING_FILE));
    let config = NodeConfig::read(if file.exists() { &file } else { &pending })?;
    let (p2p, api) = (p2p.unwrap_or(config.p2p), api.unwrap_or(config.api));
    if (p2p, api) != (config.p2p, config.api) {
        ensure!(!file.exists(), "the node exists: change its addresses in {}", file.display());
        prepare_node(dir, &NodeEntry { p2p, api, ..entry })?;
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
    let place = node_dir(dir, node.id);
    let (pending, lookup) = (place.join(PENDING_FILE), place.join("keys/lookup.key"));
    NodeKeys::of(node, &place.join("keys"))?;
    if place.join(NODE_FILE).exists() {
        let is_same = *keyfile::read(&lookup)? == *lookup_key;
        ensure!(is_same, "node {} already has another lookup key", node.id);
        return Ok(());
    }
    ensure!(pending.exists(), "{} is missing", place.join(NODE_FILE).display());
    for leftover in ["data", "tokens"].map(|name| place.join(name)) {
        if leftover.exists() {
            fs::remove_dir_all(&leftover)?;
        }
    }
    let _ = fs::remove_file(place.join(USERS_FILE));
    write_lookup_key(&place.join("keys"), lookup_key)?;
    write_accounts(dir, node.id)?;
    let identity = StorageIdentity { storage_id: node.storage_id, node: node.id, genesis };
    boot::create_storage(&place.join("data"), identity)?;
    Ok(files::publish(&pending, &place.join(NODE_FILE))?)
}

/// Creates or replaces the lookup key in the directory `keys`.
pub(super) fn write_lookup_key(keys: &Path, lookup_key: &[u8; 32]) -> anyhow::Result<()> {
    let text = zeroize::Zeroizing::new(hex::encode(lookup_key) + "\n");
    replace(&keys.join("lookup.key"), text.as_bytes())
}

/// The configuration of a node, with a comment about it and the places of genesis and contract modules.
pub(super) fn node_file(entry: &NodeEntry, about: &str, genesis: &Path, code: &Path) -> String {
    let quoted = |text: &dyn std::fmt::Display| format!("\"{text}\"");
    let values = [
        ("node", entry.id.to_string()),
        ("genesis", quoted(&genesis.display())),
        ("data", quoted(&"data")),
        ("code", quoted(&code.display())),
        ("keys", quoted(&"keys")),
        ("p2p", quoted(&entry.p2p)),
        ("api", quoted(&entry.api)),
    ];
    format!("# {about}\n\n{}", settings::template(&values.into()))
}

/// Writes the accounts that every node gets, and their tokens.
fn write_accounts(dir: &Path, node: NodeId) -> anyhow::Result<()> {
    let now_ms = now_ms()?;
    fs::create_dir_all(node_dir(dir, node).join("tokens"))?;
    let mut accounts = Vec::new();
    for (name, role) in ACCOUNTS {
        let mut account = Account::new(name, BTreeSet::from([role]))?;
        let (text, token) = ApiToken::new(FIRST_TOKEN, BTreeSet::from([role]), now_ms, None);
        account.add_token(token)?;
        keyfile::write_new(&token_file(dir, node, name), &text)?;
        accounts.push(account);
    }
    Ok(Accounts::create(&node_dir(dir, node).join(USERS_FILE), accounts)?)
}
