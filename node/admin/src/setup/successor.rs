//! A node that takes the place of another one: made from a backup, registered by its member.
//!
//! ```text
//! <dir>/node.toml             as the old one's, with the new id and addresses
//!       keys/                 new keys; the channel's lookup key
//!       data/                 an empty ledger under a new storage id
//!       genesis.cbor  code/   the directory stands by itself
//!       replace-node.cbor     what the member's admin signs to register it
//!       nodes.cbor            written then: whom it may connect to
//!       epoch                 written with it, if the channel has had a recovery
//! ```

use std::{fs, net::SocketAddr, path::Path};

use anyhow::{Context, bail};
use precinto_protocol::{cbor, governance::ReplaceNode, identity::NodeId};
use precinto_server::{
    files,
    genesis::GENESIS_FILE,
    node::boot,
    node_config::{NODE_FILE, NodeConfig},
};
use precinto_storage::StorageIdentity;
use toml::{Table, Value};

use super::{
    backup::{Backup, private_directory},
    keys::{NodeKeys, check_addresses},
};

/// The registration of a new node, in its directory: CBOR of [`ReplaceNode`].
pub const REQUEST_FILE: &str = "replace-node.cbor";

/// A node to be made.
#[derive(Debug, clap::Args)]
pub struct NewNode {
    /// Number of the new node; must be higher than every node number that the channel has ever had
    #[arg(long)]
    pub node: NodeId,
    /// Address on which the new node listens for peers; default: the same as the old node
    #[arg(long)]
    pub p2p: Option<SocketAddr>,
    /// Address on which the new node listens for clients; default: the same as the old node
    #[arg(long)]
    pub api: Option<SocketAddr>,
    /// Address at which peers reach the node (host:port), if different from the listen address; may be repeated
    #[arg(long, value_name = "HOST:PORT")]
    pub address: Vec<String>,
}

/// Makes the node in the new directory `dir`, in place of the one the backup is of.
///
/// The directory is made beside its final place and renamed at the end.
pub fn make(backup: &Backup, new: &NewNode, dir: &Path) -> anyhow::Result<()> {
    if dir.exists() {
        bail!("{} already exists: a new node needs its own directory", dir.display());
    }
    if new.node <= backup.node {
        bail!(
            "--node {}: the new id must be greater than {}, the id of the old node",
            new.node,
            backup.node
        );
    }
    let unfinished = dir.with_extension("unfinished");
    if unfinished.exists() {
        fs::remove_dir_all(&unfinished)?;
    }
    private_directory(&unfinished)?;
    backup.unpack(&unfinished)?;
    fs::write(unfinished.join(NODE_FILE), configuration(backup, new)?)?;
    let config = NodeConfig::read(&unfinished.join(NODE_FILE))?;
    let request = request(backup, new, &config).inspect_err(|_| {
        let _ = fs::remove_dir_all(&unfinished);
    })?;
    let identity = StorageIdentity {
        storage_id: request.successor.storage_id,
        node: new.node,
        genesis: backup.genesis.hash(),
    };
    boot::create_storage(&config.data, identity)?;
    fs::write(unfinished.join(REQUEST_FILE), cbor::encode(&request))?;
    files::publish(&unfinished, dir)?;
    Ok(())
}

/// The old `node.toml` with what is new.
fn configuration(backup: &Backup, new: &NewNode) -> anyhow::Result<String> {
    let mut table: Table =
        backup.configuration.parse().context("invalid node.toml in the backup")?;
    let node = i64::try_from(new.node).context("--node: too large")?;
    table.insert("node".into(), Value::Integer(node));
    for (name, value) in
        [("genesis", GENESIS_FILE), ("code", "code"), ("data", "data"), ("keys", "keys")]
    {
        table.insert(name.into(), Value::String(value.into()));
    }
    for (name, address) in [("p2p", new.p2p), ("api", new.api)] {
        if let Some(address) = address {
            table.insert(name.into(), Value::String(address.to_string()));
        }
    }
    Ok(table.to_string())
}

/// Makes the node's keys and what registers them.
fn request(backup: &Backup, new: &NewNode, config: &NodeConfig) -> anyhow::Result<ReplaceNode> {
    let addresses = match new.address.is_empty() {
        true => vec![config.p2p.to_string()],
        false => new.address.clone(),
    };
    // A backup does not know the current nodes; `node replace` compares the addresses with theirs.
    check_addresses(&addresses, [])?;
    let keys = NodeKeys::at(&config.keys)?;
    Ok(keys.registration(new.node, backup.node, addresses, &backup.genesis.hash()))
}

#[cfg(test)]
mod tests {
    use precinto_protocol::{
        keys::PublicKey,
        registry::{NO_END_MS, NodeRole},
    };
    use precinto_server::keyfile;

    use super::*;
    use crate::setup::init::{node_dir, tests::development_network};

    fn network(root: &Path) -> std::path::PathBuf {
        node_dir(&development_network(root), 1)
    }

    fn new_node(node: NodeId) -> NewNode {
        let p2p = Some("127.0.0.1:7705".parse().unwrap());
        NewNode { node, p2p, api: None, address: Vec::new() }
    }

    #[test]
    fn a_node_from_a_backup_is_a_new_one_with_the_old_ones_accounts() {
        let root = tempfile::tempdir().unwrap();
        let old = network(root.path());
        fs::create_dir(old.join("records")).unwrap();
        fs::create_dir(old.join("audit")).unwrap();
        fs::write(old.join("audit/trail-1.jsonl"), "{}").unwrap();
        fs::write(old.join("records/audit.log"), "who did what").unwrap();
        let file = root.path().join("node-1.backup");
        Backup::take(&old).unwrap().write(&file).unwrap();
        fs::remove_dir_all(&old).unwrap();

        let backup = Backup::read(&file).unwrap();
        let dir = root.path().join("new");
        make(&backup, &new_node(5), &dir).unwrap();
        let config = NodeConfig::read(&dir.join(NODE_FILE)).unwrap();
        assert_eq!((config.node, config.p2p.port(), config.api.port()), (5, 7705, 8701));
        assert_eq!(fs::read_to_string(dir.join("records/audit.log")).unwrap(), "who did what");
        assert!(!dir.join("audit").exists());
        let token = keyfile::read(&dir.join("tokens/officer")).unwrap();
        let digest = precinto_api::token_digest(&hex::encode(*token)).to_hex();
        assert!(fs::read_to_string(&config.users).unwrap().contains(&digest));

        let request: ReplaceNode =
            cbor::decode(&fs::read(dir.join(REQUEST_FILE)).unwrap()).unwrap();
        let genesis = &backup.genesis;
        let before = genesis.nodes.iter().find(|node| node.id == 1).unwrap();
        assert_eq!(before.role, NodeRole::Voter);
        let message = request.successor.possession(&genesis.hash());
        for (key, signature) in request.successor.keys().into_iter().zip(request.possessions()) {
            assert!(PublicKey::from_bytes(key).unwrap().verify(message.as_bytes(), signature));
            let old = [before.identity_key, before.network_key, before.attestation_key];
            assert!(!old.contains(key));
        }
        assert_ne!(request.successor.storage_id, before.storage_id);
        assert_eq!(request.valid_until_ms, NO_END_MS);
        assert!(make(&backup, &new_node(6), &dir).is_err(), "the directory is taken");
        assert!(make(&backup, &new_node(1), &root.path().join("x")).is_err(), "ids rise");
    }

    #[test]
    fn an_unspecified_listen_address_needs_an_advertised_address() {
        let root = tempfile::tempdir().unwrap();
        let backup = Backup::take(&network(root.path())).unwrap();
        let dir = root.path().join("new");
        let mut new = NewNode { p2p: Some("0.0.0.0:7705".parse().unwrap()), ..new_node(5) };
        assert!(make(&backup, &new, &dir).unwrap_err().to_string().contains("--address"));
        assert!(!dir.exists() && !dir.with_extension("unfinished").exists());
        new.address.push("node.example:7705".into());
        make(&backup, &new, &dir).unwrap();
    }

    #[test]
    fn a_damaged_backup_is_refused_and_none_is_overwritten() {
        let root = tempfile::tempdir().unwrap();
        let old = network(root.path());
        let file = root.path().join("node-1.backup");
        let backup = Backup::take(&old).unwrap();
        backup.write(&file).unwrap();
        assert!(backup.write(&file).is_err());
        use std::os::unix::fs::PermissionsExt;
        assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);
        let mut bytes = fs::read(&file).unwrap();
        let middle = bytes.len() / 2;
        bytes[middle] ^= 1;
        fs::write(&file, &bytes).unwrap();
        assert!(Backup::read(&file).is_err());
        fs::write(&file, &bytes[..middle]).unwrap();
        assert!(Backup::read(&file).is_err());
    }
}
