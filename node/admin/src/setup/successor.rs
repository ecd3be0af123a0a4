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
use precinto_member::{
    accounts::restore_accounts,
    audit::Succession,
    webhooks::{Webhook, hold_private_webhooks, transfer_webhooks},
};
use precinto_protocol::{cbor, hash::Hash, identity::NodeId};
use precinto_server::{
    files,
    genesis::{GENESIS_FILE, read_genesis},
    key_source::KeySource,
    keyfile,
    node::{ChannelFiles, boot},
    node_config::{
        AUDIT_DIRECTORY, CHANNELS_DIRECTORY, NODE_FILE, NodeConfig, USERS_FILE, parent_node_dir,
        read_layered_settings,
    },
    secrets::Secrets,
    temporary::Temporary,
};
use precinto_storage::StorageIdentity;
use toml::{Table, Value};

use super::{
    backup::{
        self, Description, channel_name,
        contents::{Contents, TOKENS_DIRECTORY},
        create_private_directory,
    },
    keys::{NodeKeys, check_addresses},
    protection::{old_secrets_from, reencrypt},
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
    /// Name and directory of each channel. The channel in the node's top-level directory comes
    /// first.
    pub channels: Vec<(String, PathBuf)>,
    /// Accounts that are enabled after a restore; `None` without a restored accounts file.
    pub enabled_accounts: Option<Vec<String>>,
    /// Warnings and remaining steps for the node operator.
    pub warnings: Vec<String>,
}

impl Successor {
    fn new(replaces: NodeId, dir: &Path) -> Successor {
        let channels = vec![(channel_name(dir), dir.to_owned())];
        Successor {
            replaces,
            backup_ms: None,
            channels,
            enabled_accounts: None,
            warnings: Vec::new(),
        }
    }
}

/// Creates a node from a backup, in the new directory `dir`. Disables the accounts listed in
/// `disable`. If the key that encrypts the node's secrets has changed since the backup,
/// `old_source` supplies the old key.
///
/// # Errors
/// If the backup or an argument is unusable. A failure leaves no files behind.
pub fn restore(
    file: &Path,
    identity: Option<&Path>,
    old_source: Option<&KeySource>,
    disable: &[String],
    new: &NewNode,
    dir: &Path,
) -> anyhow::Result<Successor> {
    let mut successor = create_dir_atomically(dir, |staging_dir| {
        let description =
            backup::unpack(file, identity, Some(staging_dir), |it| check_node_id(new, it.node))?;
        let mut successor = Successor::new(description.node, dir);
        successor.backup_ms = description.created_ms;
        let addresses = match (new.address.is_empty(), new.p2p, description.channels.first()) {
            (true, None, Some(main)) => main.addresses.clone(),
            _ => new.address.clone(),
        };
        let settings = read_layered_settings(&staging_dir.join(NODE_FILE))?;
        let source: KeySource =
            settings.text("key_source").unwrap_or_default().parse().map_err(anyhow::Error::msg)?;
        let old =
            OldNode { node: description.node, secrets: old_secrets_from(old_source, &source)? };
        let config = create_successor(
            staging_dir,
            &old,
            &NewNode { address: addresses, ..new.clone() },
            "code",
        )?;
        // Leave a marker, so that the new node records the gap in its audit trail. `backup_ms` is
        // `None` for a format 1 backup, which has no audit trail.
        Succession {
            old_node: description.node,
            node: new.node,
            backup_ms: description.created_ms,
        }
        .write_marker(&config.audit)?;
        successor.warnings.extend(hold_webhooks(&config, "")?);
        let mut vault_key_sources = vec![config.vault_key.source];
        remove_idempotency_keys(staging_dir)?;
        for channel in description.channels.iter().skip(1) {
            let relative_path = Path::new(CHANNELS_DIRECTORY).join(&channel.name);
            let config = create_channel_successor(
                &staging_dir.join(&relative_path),
                &old,
                new,
                &channel.addresses,
            )
            .with_context(|| format!("failed to restore channel {}", channel.name))?;
            successor
                .warnings
                .extend(hold_webhooks(&config, &format!(" --channel {}", channel.name))?);
            vault_key_sources.push(config.vault_key.source);
            remove_idempotency_keys(&staging_dir.join(&relative_path))?;
            successor.channels.push((channel.name.clone(), dir.join(relative_path)));
        }
        for (channel, source) in description.channels.iter().zip(vault_key_sources) {
            successor.warnings.extend(channel.missing_records_warning());
            if source != KeySource::File {
                successor.warnings.push(format!(
                    "the vault key of channel {} is not in the backup: {source} must supply the key that was in use when the backup was made",
                    channel.name
                ));
            }
        }
        if description.format == 1 {
            successor.warnings.push(
                "this backup has format 1 and holds no private records, audit trail or additional channels: copy vault/ \
                 and keys/vault.key to the new node before it starts"
                    .into(),
            );
        }
        restore_accounts_and_tokens(staging_dir, &description, disable, new.node, &mut successor)?;
        Ok(successor)
    })?;
    if let Err(error) = copy_genesis_to_network(dir, new.node) {
        successor.warnings.push(format!("--at will not find the new node: {error:#}"));
    }
    Ok(successor)
}

/// Pauses a restored channel's webhooks for private data, and returns a warning for each webhook.
/// `option` selects the channel in a command.
fn hold_webhooks(config: &NodeConfig, option: &str) -> anyhow::Result<Vec<String>> {
    let webhooks = hold_private_webhooks(&config.open_member_store()?, config.node)?;
    let describe = |webhook: &Webhook| match webhook.has_ledger_events() {
        true => format!(
            "{} continues with the ledger's events. If it was removed after the backup, run `precinto{option} webhook remove {}`",
            webhook.title(),
            webhook.id
        ),
        false => format!(
            "{} gets private data, and may have been removed after the backup. It is paused until the node reaches another node of \
             your member that was not restored, or until an admin runs `precinto{option} node acknowledge webhook-restored`",
            webhook.title()
        ),
    };
    Ok(webhooks.iter().map(describe).collect())
}

/// Removes the journal of idempotency keys, which release 0.4 included in its backups.
fn remove_idempotency_keys(dir: &Path) -> std::io::Result<()> {
    let journal = dir.join(backup::contents::IDEMPOTENCY_JOURNAL);
    if journal.try_exists()? { fs::remove_dir_all(journal) } else { Ok(()) }
}

/// Creates a node in the new directory `dir` from the directory of the old node, whose data may be
/// missing.
///
/// # Errors
/// If the old directory or an argument is unusable. Nothing is left behind then.
pub fn prepare(from: &Path, new: &NewNode, dir: &Path) -> anyhow::Result<Successor> {
    let old = ChannelFiles::read(from)?;
    check_node_id(new, old.config.node)?;
    let mut contents = Contents::default();
    contents.add_configuration(from, &old, "")?;
    contents.add_modules(&old.config)?;
    contents.add_tokens(from)?;
    let channels = contents.additional_channels(&old.config)?;
    let mut successor = create_dir_atomically(dir, |staging_dir| {
        contents.copy_to(staging_dir)?;
        let secrets = &old.config.secrets;
        let old_node = OldNode { node: old.config.node, secrets: vec![secrets.clone()] };
        // Pass these settings explicitly. An additional channel normally inherits them from its
        // node's `node.toml`, which may not exist yet in the new location.
        let api = new.api.or(Some(old.config.api));
        let key_source =
            new.key_source.clone().or(secrets.encrypts().then(|| secrets.source().clone()));
        create_successor(
            staging_dir,
            &old_node,
            &NewNode { api, key_source, ..new.clone() },
            "code",
        )?;
        if parent_node_dir(from).is_none() {
            let succession =
                Succession { old_node: old_node.node, node: new.node, backup_ms: None };
            succession.write_marker(&staging_dir.join(AUDIT_DIRECTORY))?;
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

fn check_node_id(new: &NewNode, old: NodeId) -> anyhow::Result<()> {
    let node = new.node;
    ensure!(
        node > old,
        "--node {node}: the new id must be greater than {old}, the id of the old node"
    );
    Ok(())
}

/// Creates `dir` atomically: `fill` writes into a temporary directory, which is then renamed to
/// `dir`. After a failure, removes everything that was created.
pub(crate) fn create_dir_atomically<T>(
    dir: &Path,
    fill: impl FnOnce(&Path) -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    ensure!(!dir.exists(), "{} already exists: specify a new directory", dir.display());
    let missing_parents: Vec<&Path> =
        dir.ancestors().skip(1).take_while(|it| !it.exists()).collect();
    let result = dir
        .parent()
        .map_or(Ok(()), create_private_directory)
        .and_then(|()| Ok(Temporary::directory_beside(dir)?))
        .with_context(|| format!("cannot create {}", dir.display()))
        .and_then(|temp_dir| {
            let output = fill(temp_dir.path())?;
            temp_dir.publish(dir).with_context(|| format!("cannot create {}", dir.display()))?;
            Ok(output)
        });
    if result.is_err() {
        for parent in missing_parents {
            let _ = fs::remove_dir(parent);
        }
    }
    result
}

/// The node that is replaced.
struct OldNode {
    node: NodeId,
    secrets: Vec<Secrets>,
}

/// Turns the old node's files in `staging_dir` into the new node: configuration, keys, empty
/// storage and registration.
fn create_successor(
    staging_dir: &Path,
    old: &OldNode,
    new: &NewNode,
    code_dir: &str,
) -> anyhow::Result<NodeConfig> {
    let file = staging_dir.join(NODE_FILE);
    let text = files::read_small_text(&file).context("cannot read the old node.toml")?;
    let mut table: Table = text.parse().context("the old node.toml is invalid")?;
    let node = i64::try_from(new.node).context("--node: too large")?;
    table.insert("node".into(), Value::Integer(node));
    for (name, value) in
        [("genesis", GENESIS_FILE), ("code", code_dir), ("data", "data"), ("keys", "keys")]
    {
        table.insert(name.into(), Value::String(value.into()));
    }
    for (name, address) in [("p2p", new.p2p), ("api", new.api)] {
        if let Some(address) = address {
            table.insert(name.into(), Value::String(address.to_string()));
        }
    }
    if let Some(source) = new.key_source.as_ref().filter(|_| parent_node_dir(staging_dir).is_none())
    {
        Secrets::new_validated(source)?;
        table.insert("key_source".into(), source.setting());
    }
    fs::write(&file, table.to_string())?;
    let config = NodeConfig::read(&file)?;
    // Do not use `config.secrets` directly. It returns its key only if that key opens the node's
    // key files, and those files might still be encrypted with the old key. `Secrets::new` has no
    // such check.
    let new_secrets = Secrets::new(config.secrets.source().clone());
    reencrypt(config.secret_files(), &old.secrets, &new_secrets).context(
        "cannot encrypt the old node's keys for the new node. If the old node had another key, repeat \
         `node restore` with --old-key-source; if this host has another source, with --key-source",
    )?;
    let store = config.open_member_store()?;
    store.migrate_webhooks(&config.webhooks, old.node)?;
    transfer_webhooks(&store, old.node, new.node)?;
    let addresses = match new.address.is_empty() {
        true => vec![config.p2p.to_string()],
        false => new.address.clone(),
    };
    // The current nodes are unknown here, so `node replace` checks later that no other node uses
    // these addresses.
    check_addresses(&addresses, [])?;
    let genesis = read_genesis(&config.genesis)?.hash();
    let request =
        NodeKeys::read_or_create(&config)?.registration(new.node, old.node, addresses, &genesis);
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
    registered_addresses: &[String],
) -> anyhow::Result<NodeConfig> {
    let listen_port = NodeConfig::read(&staging_dir.join(NODE_FILE))?.p2p.port();
    let p2p = new.p2p.map(|it| SocketAddr::new(it.ip(), listen_port));
    let address = if new.address.is_empty() && p2p.is_none() {
        registered_addresses.to_vec()
    } else {
        let port =
            registered_addresses.first().and_then(|it| it.rsplit_once(':')?.1.parse::<u16>().ok());
        let hosts: BTreeSet<&str> =
            new.address.iter().filter_map(|it| Some(it.rsplit_once(':')?.0)).collect();
        hosts.iter().map(|host| format!("{host}:{}", port.unwrap_or(listen_port))).collect()
    };
    create_successor(staging_dir, old, &NewNode { p2p, address, ..new.clone() }, "../../code")
}

/// Disables the accounts listed in `disable`, and issues new tokens for the files in `tokens/`.
fn restore_accounts_and_tokens(
    staging_dir: &Path,
    description: &Description,
    disable: &[String],
    node: NodeId,
    successor: &mut Successor,
) -> anyhow::Result<()> {
    let users = staging_dir.join(USERS_FILE);
    if !users.exists() {
        ensure!(disable.is_empty(), "--disable: the backup has no accounts");
        return Ok(());
    }
    let digests: BTreeMap<String, Hash> = description
        .tokens
        .iter()
        .filter_map(|(name, digest)| Some((name.clone(), digest.parse().ok()?)))
        .collect();
    let store = NodeConfig::read(&staging_dir.join(NODE_FILE))?.open_member_store()?;
    let restored = restore_accounts(&users, store, disable, &digests, &format!("restored-{node}"))
        .context("failed to restore the accounts")?;
    for (account, token) in &restored.tokens {
        create_private_directory(&staging_dir.join(TOKENS_DIRECTORY))?;
        keyfile::write_new(&staging_dir.join(TOKENS_DIRECTORY).join(account), token)?;
    }
    successor.warnings.extend(restored.warnings);
    successor.enabled_accounts = Some(restored.enabled);
    Ok(())
}

/// Copies the node's genesis into the network directory, where the options `--dir` and `--at` look
/// for it. Applies only if `dir` is `<network>/nodes/<node>` and the network directory has no
/// genesis yet.
fn copy_genesis_to_network(dir: &Path, node: NodeId) -> anyhow::Result<()> {
    let dir = std::path::absolute(dir)?;
    if dir.ends_with(format!("nodes/{node}"))
        && let Some(network) = dir.ancestors().nth(2)
    {
        let node_genesis = dir.join(GENESIS_FILE);
        let network_genesis = network.join(GENESIS_FILE);
        if !network_genesis.exists() {
            let temp_file = Temporary::at(network_genesis.with_extension("unfinished"))?;
            fs::copy(&node_genesis, temp_file.path())?;
            temp_file.publish(&network_genesis)?;
        }
        let is_same = files::read_small(&node_genesis)? == files::read_small(&network_genesis)?;
        ensure!(is_same, "{} belongs to another network", network_genesis.display());
    }
    Ok(())
}
