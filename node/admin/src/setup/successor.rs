//! A node that replaces another node. It is created from a backup or from the old directory, and
//! then registered by its member.
//!
//! ```text
//! <dir>/node.toml            the old configuration, with the new id and addresses
//!       keys/                new keys; the channel's lookup key; the vault key of a backup
//!       data/                an empty ledger under a new storage id
//!       data/archive/        a backup's ledger, as a source of blocks
//!       genesis.cbor  code/  copies that make the directory self-contained
//!       replace-node.cbor    the registration, which the member's admin signs
//!       nodes.cbor           the allowed peers; written at registration
//!       epoch                written at registration, if the channel has had a recovery
//!       channels/<name>/     the same for each additional channel of a backup
//! ```

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    net::SocketAddr,
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};
use precinto_api::{audit::Succession, restore_accounts};
use precinto_protocol::{cbor, hash::Hash, identity::NodeId};
use precinto_server::{
    files,
    genesis::{GENESIS_FILE, read_genesis},
    key_source::KeySource,
    keyfile,
    node::{ChannelFiles, boot},
    node_config::{
        AUDIT_DIRECTORY, CHANNELS_DIRECTORY, NODE_FILE, NodeConfig, USERS_FILE, layered, node_of,
    },
    secrets::Secrets,
    temporary::Temporary,
};
use precinto_storage::StorageIdentity;
use toml::{Table, Value};

use super::{
    backup::{
        self, Description, channel_name,
        contents::{Contents, TOKENS},
        private_directory,
    },
    keys::{NodeKeys, check_addresses},
    protection::reencrypt,
};

/// The registration of a new node, in its directory: CBOR of
/// [`precinto_protocol::governance::ReplaceNode`].
pub const REQUEST_FILE: &str = "replace-node.cbor";

/// The options of a replacement node.
#[derive(Clone, Debug, clap::Args)]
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
    /// Address at which peers reach the node (host:port), if different from the listen address; may
    /// be repeated. Default of `restore` without --p2p: the old node's registered addresses
    #[arg(long, value_name = "HOST:PORT")]
    pub address: Vec<String>,
    /// Source of the key that encrypts the new node's keys; default: the old node's key_source
    #[arg(long, value_name = "SOURCE")]
    pub key_source: Option<KeySource>,
}

/// A node that was created and awaits its registration.
#[derive(Debug)]
pub struct Successor {
    /// The old node.
    pub replaces: NodeId,
    /// Time of the backup, as Unix time in milliseconds, if known.
    pub backup_ms: Option<u64>,
    /// Name and directory of each channel, beginning with that of the node's directory itself.
    pub channels: Vec<(String, PathBuf)>,
    /// Accounts that are enabled after a restore; `None` without a restored accounts file.
    pub enabled: Option<Vec<String>>,
    /// Warnings and remaining steps for the operator.
    pub warnings: Vec<String>,
}

impl Successor {
    fn new(replaces: NodeId, dir: &Path) -> Successor {
        let channels = vec![(channel_name(dir), dir.to_owned())];
        Successor { replaces, backup_ms: None, channels, enabled: None, warnings: Vec::new() }
    }
}

/// Creates a node in the new directory `dir` from a backup, with the accounts `disable` disabled.
///
/// # Errors
/// If the backup or an argument is unusable. Nothing is left behind then.
pub fn restore(
    file: &Path,
    identity: Option<&Path>,
    disable: &[String],
    new: &NewNode,
    dir: &Path,
) -> anyhow::Result<Successor> {
    let mut successor = build(dir, |staging_dir| {
        let saved =
            backup::unpack(file, identity, Some(staging_dir), |it| check_number(new, it.node))?;
        let mut successor = Successor::new(saved.node, dir);
        successor.backup_ms = saved.created_ms;
        let addresses = match (new.address.is_empty(), new.p2p, saved.channels.first()) {
            (true, None, Some(main)) => main.addresses.clone(),
            _ => new.address.clone(),
        };
        let settings = layered(&staging_dir.join(NODE_FILE))?;
        let source =
            settings.text("key_source").unwrap_or_default().parse().map_err(anyhow::Error::msg)?;
        let old = OldNode { node: saved.node, secrets: Secrets::new(source) };
        let config = create_successor(
            staging_dir,
            &old,
            &NewNode { address: addresses, ..new.clone() },
            "code",
        )?;
        // A backup of format 1 has no trail.
        Succession { old_node: saved.node, node: new.node, backup_ms: saved.created_ms }
            .note(&config.audit)?;
        let mut sources = vec![config.vault_key.source];
        remove_idempotency_keys(staging_dir)?;
        for channel in saved.channels.iter().skip(1) {
            let below = Path::new(CHANNELS_DIRECTORY).join(&channel.name);
            let config =
                create_channel_successor(&staging_dir.join(&below), &old, new, &channel.addresses)
                    .with_context(|| format!("failed to restore channel {}", channel.name))?;
            sources.push(config.vault_key.source);
            remove_idempotency_keys(&staging_dir.join(&below))?;
            successor.channels.push((channel.name.clone(), dir.join(below)));
        }
        for (channel, source) in saved.channels.iter().zip(sources) {
            successor.warnings.extend(channel.shortfall());
            if source != KeySource::File {
                successor.warnings.push(format!(
                    "the vault key of channel {} is not in the backup: {source} must supply the key of the backup's time",
                    channel.name
                ));
            }
        }
        if saved.format == 1 {
            successor.warnings.push(
                "this backup has format 1 and holds no private records, audit trail or additional channels: copy vault/ \
                 and keys/vault.key to the new node before it starts"
                    .into(),
            );
        }
        accounts(staging_dir, &saved, disable, new.node, &mut successor)?;
        Ok(successor)
    })?;
    if let Err(error) = complete_network(dir, new.node) {
        successor.warnings.push(format!("--at will not find the new node: {error:#}"));
    }
    Ok(successor)
}

/// Removes the idempotency keys that a backup of release 0.4 has.
fn remove_idempotency_keys(dir: &Path) -> std::io::Result<()> {
    let journal = dir.join(backup::contents::KEY_JOURNAL);
    if journal.try_exists()? { fs::remove_dir_all(journal) } else { Ok(()) }
}

/// Creates a node in the new directory `dir` from the directory of the old node, whose data may be
/// missing.
///
/// # Errors
/// If the old directory or an argument is unusable. Nothing is left behind then.
pub fn prepare(from: &Path, new: &NewNode, dir: &Path) -> anyhow::Result<Successor> {
    let old = ChannelFiles::read(from)?;
    check_number(new, old.config.node)?;
    let mut contents = Contents::default();
    contents.configuration(from, &old, "")?;
    contents.modules(&old.config)?;
    contents.tokens(from)?;
    let channels = contents.channels(&old.config)?;
    let mut successor = build(dir, |staging_dir| {
        contents.copy_to(staging_dir)?;
        let before = OldNode { node: old.config.node, secrets: old.config.secrets.clone() };
        // The `node.toml` of an additional channel lacks these settings, and the new directory may
        // not have a parent node to inherit them from yet.
        let api = new.api.or(Some(old.config.api));
        let key_source = new
            .key_source
            .clone()
            .or(before.secrets.encrypts().then(|| before.secrets.source().clone()));
        create_successor(
            staging_dir,
            &before,
            &NewNode { api, key_source, ..new.clone() },
            "code",
        )?;
        if node_of(from).is_none() {
            let succession = Succession { old_node: before.node, node: new.node, backup_ms: None };
            succession.note(&staging_dir.join(AUDIT_DIRECTORY))?;
        }
        Ok(Successor::new(old.config.node, dir))
    })?;
    successor.warnings = contents.warnings;
    let from = from.display();
    let to = dir.display();
    let node = new.node;
    successor.warnings.push(format!(
        "private records and the audit trail were not copied: stop the old node, then copy vault/, keys/vault.key and \
         audit/ from {from} to {to} before the new node starts"
    ));
    for name in channels {
        successor.warnings.push(format!(
            "channel {name} was not copied: run `precinto node prepare {to}/channels/{name} --from \
             {from}/channels/{name} --node {node}`"
        ));
    }
    Ok(successor)
}

fn check_number(new: &NewNode, old: NodeId) -> anyhow::Result<()> {
    let node = new.node;
    ensure!(
        node > old,
        "--node {node}: the new id must be greater than {old}, the id of the old node"
    );
    Ok(())
}

/// Lets `fill` write a directory beside `dir`, then renames that directory. After a failure,
/// removes all that was created.
pub(crate) fn build<T>(
    dir: &Path,
    fill: impl FnOnce(&Path) -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    ensure!(!dir.exists(), "{} already exists: specify a new directory", dir.display());
    let parents: Vec<&Path> = dir.ancestors().skip(1).take_while(|it| !it.exists()).collect();
    let built = dir
        .parent()
        .map_or(Ok(()), private_directory)
        .and_then(|()| Ok(Temporary::directory_beside(dir)?))
        .with_context(|| format!("cannot create {}", dir.display()))
        .and_then(|unfinished| {
            let filled = fill(unfinished.path())?;
            unfinished.publish(dir).with_context(|| format!("cannot create {}", dir.display()))?;
            Ok(filled)
        });
    if built.is_err() {
        for parent in parents {
            let _ = fs::remove_dir(parent);
        }
    }
    built
}

/// The node that is replaced.
struct OldNode {
    node: NodeId,
    secrets: Secrets,
}

/// Turns the old node's files in `staging_dir` into the new node: configuration, keys, empty
/// storage and registration.
fn create_successor(
    staging_dir: &Path,
    old: &OldNode,
    new: &NewNode,
    code: &str,
) -> anyhow::Result<NodeConfig> {
    let file = staging_dir.join(NODE_FILE);
    let text = files::read_small_text(&file).context("cannot read the old node.toml")?;
    let mut table: Table = text.parse().context("the old node.toml is invalid")?;
    let node = i64::try_from(new.node).context("--node: too large")?;
    table.insert("node".into(), Value::Integer(node));
    for (name, value) in
        [("genesis", GENESIS_FILE), ("code", code), ("data", "data"), ("keys", "keys")]
    {
        table.insert(name.into(), Value::String(value.into()));
    }
    for (name, address) in [("p2p", new.p2p), ("api", new.api)] {
        if let Some(address) = address {
            table.insert(name.into(), Value::String(address.to_string()));
        }
    }
    if let Some(source) = new.key_source.as_ref().filter(|_| node_of(staging_dir).is_none()) {
        Secrets::checked(source)?;
        table.insert("key_source".into(), source.setting());
    }
    fs::write(&file, table.to_string())?;
    let config = NodeConfig::read(&file)?;
    reencrypt(config.secret_files(), &old.secrets, &config.secrets)
        .context("the new node needs the key that encrypted the old node's keys: --key-source can name another source of it")?;
    let addresses = match new.address.is_empty() {
        true => vec![config.p2p.to_string()],
        false => new.address.clone(),
    };
    // The current nodes are unknown here; `node replace` compares the addresses with theirs.
    check_addresses(&addresses, [])?;
    let genesis = read_genesis(&config.genesis)?.hash();
    let request = NodeKeys::at(&config)?.registration(new.node, old.node, addresses, &genesis);
    let storage_id = request.successor.storage_id;
    boot::create_storage(&config.data, StorageIdentity { storage_id, node: new.node, genesis })?;
    fs::write(staging_dir.join(REQUEST_FILE), cbor::encode(&request))?;
    Ok(config)
}

/// Calls [`create_successor`] for an additional channel. The channel uses the new node's hosts, and
/// keeps its own ports.
fn create_channel_successor(
    staging_dir: &Path,
    old: &OldNode,
    new: &NewNode,
    registered: &[String],
) -> anyhow::Result<NodeConfig> {
    let listen_port = NodeConfig::read(&staging_dir.join(NODE_FILE))?.p2p.port();
    let p2p = new.p2p.map(|it| SocketAddr::new(it.ip(), listen_port));
    let address = if new.address.is_empty() && p2p.is_none() {
        registered.to_vec()
    } else {
        let port = registered.first().and_then(|it| it.rsplit_once(':')?.1.parse::<u16>().ok());
        let hosts: BTreeSet<&str> =
            new.address.iter().filter_map(|it| Some(it.rsplit_once(':')?.0)).collect();
        hosts.iter().map(|host| format!("{host}:{}", port.unwrap_or(listen_port))).collect()
    };
    create_successor(staging_dir, old, &NewNode { p2p, address, ..new.clone() }, "../../code")
}

/// Disables accounts and issues the files of `tokens/` again.
fn accounts(
    staging_dir: &Path,
    saved: &Description,
    disable: &[String],
    node: NodeId,
    successor: &mut Successor,
) -> anyhow::Result<()> {
    let users = staging_dir.join(USERS_FILE);
    if !users.exists() {
        ensure!(disable.is_empty(), "--disable: the backup has no accounts");
        return Ok(());
    }
    let digests: BTreeMap<String, Hash> = saved
        .tokens
        .iter()
        .filter_map(|(name, it)| Some((name.clone(), it.parse().ok()?)))
        .collect();
    let restored = restore_accounts(&users, disable, &digests, &format!("restored-{node}"))
        .context("failed to restore the accounts")?;
    for (account, token) in &restored.tokens {
        private_directory(&staging_dir.join(TOKENS))?;
        keyfile::write_new(&staging_dir.join(TOKENS).join(account), token)?;
    }
    successor.warnings.extend(restored.warnings);
    successor.enabled = Some(restored.enabled);
    Ok(())
}

/// Writes the genesis that `--dir` and `--at` need, if `dir` is `<network>/nodes/<node>` and the
/// network has none.
fn complete_network(dir: &Path, node: NodeId) -> anyhow::Result<()> {
    let dir = std::path::absolute(dir)?;
    if dir.ends_with(format!("nodes/{node}"))
        && let Some(network) = dir.ancestors().nth(2)
    {
        let own = dir.join(GENESIS_FILE);
        let shared = network.join(GENESIS_FILE);
        if !shared.exists() {
            let unfinished = Temporary::at(shared.with_extension("unfinished"))?;
            fs::copy(&own, unfinished.path())?;
            unfinished.publish(&shared)?;
        }
        let is_same = files::read_small(&own)? == files::read_small(&shared)?;
        ensure!(is_same, "{} belongs to another network", shared.display());
    }
    Ok(())
}
