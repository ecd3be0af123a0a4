//! `precinto node`: runs, inspects, backs up, moves or replaces a node.

pub mod backup;
pub mod export;

use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context, bail};
use clap::Subcommand;
use precinto_admin::{
    member_key::MemberKey,
    setup::{directory::write_contacts, keys::check_addresses, protection},
};
use precinto_client::{Client, ClientError, Consistency, Request, types::Status};
use precinto_protocol::{
    cbor,
    governance::{CONTRACT, MoveNode, PromoteNode, ReplaceNode},
    identity::NodeId,
    registry::Node,
};
use precinto_server::{
    fields::Problems,
    key_source::KeySource,
    keyfile,
    logging::LogFormat,
    node,
    node_config::{self, CONTACTS_FILE, EPOCH_FILE, MAIN_CHANNEL, NODE_FILE},
};
use serde_json::json;
use tokio::time::{Instant, sleep};

use self::{
    backup::{ArchiveArgs, BackupArgs, CheckArgs, PrepareArgs, RestoreArgs},
    export::ExportArgs,
};
use super::{channel::reach, network, proposal};
use crate::{
    output, statement,
    target::{Target, TargetArgs},
};

/// Maximum wait for the remaining voters to elect a leader, which allows for slow machines and
/// links.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(15);

/// Pause before a query is retried.
const RETRY_INTERVAL: Duration = Duration::from_millis(250);

/// The subcommands of `precinto node`.
#[derive(Debug, Subcommand)]
pub enum NodeCommand {
    /// Run a node from its directory, until Ctrl-C
    Run {
        /// Node directory (contains node.toml)
        node_dir: PathBuf,
    },
    /// Check the configuration, the key source and the TLS files, and print every setting, its
    /// meaning and the source of its value
    Config {
        /// Node directory (contains node.toml)
        node_dir: PathBuf,
    },
    /// Show the target node's role in the network, its log and its health
    Show,
    /// Acknowledge a problem that `precinto status` lists after a recovery or a restore; needs the
    /// role admin
    Acknowledge {
        /// Code of the problem: lost-transactions; webhook-cut, which makes the node deliver
        /// again from the cut; or webhook-restored, which starts the paused webhooks
        code: String,
    },
    /// Rotate the key that encrypts the target node's private records, while the node runs
    RotateKey,
    /// Encrypt all keys of a node and its channels with a key from outside the node, or change that
    /// key
    ProtectKeys {
        /// Node directory (contains node.toml)
        node_dir: PathBuf,
        /// New source of the encryption key, for a stopped node: "variable NAME" or "program PATH
        /// ARGUMENT..."; "file" decrypts the keys. Default: the node's key_source, which also works
        /// while the node runs
        #[arg(long, value_name = "SOURCE")]
        key_source: Option<KeySource>,
        /// Source of the previous encryption key, for a stopped node whose key_source now supplies
        /// a new key, or whose vault was restored from an older backup
        #[arg(long, value_name = "SOURCE")]
        old_key_source: Option<KeySource>,
    },
    /// Write a readable copy of a channel's lookup key, for `precinto verify --lookup-key`
    LookupKey {
        /// Directory of the node, or of its additional channel
        node_dir: PathBuf,
        /// Key file to create
        #[arg(long, short, value_name = "FILE")]
        output: PathBuf,
    },
    /// Back up a node, running or stopped: configuration, accounts, private records with their
    /// files, audit trail and additional channels. The backup contains secrets
    Backup(BackupArgs),
    /// Read a whole backup, verify its digests, and decrypt every private record and file. Exits
    /// with 2 if the backup's keys are encrypted, and their key was not supplied
    CheckBackup(CheckArgs),
    /// Export the member's own records and files from a stopped or retired node, or from a backup,
    /// for another network
    Export(ExportArgs),
    /// Extract the ledger of a backup into a directory without keys or private records, for an
    /// audit or a recovery
    Archive(ArchiveArgs),
    /// Create a new node from a backup, to replace the node that was backed up
    Restore(RestoreArgs),
    /// Create a new node from the directory of the node that it replaces
    Prepare(PrepareArgs),
    /// Register a new node as the replacement of the old node. The member's admin can do this
    /// through any node
    Replace {
        /// The file replace-node.cbor in the new node's directory
        #[arg(long)]
        request: PathBuf,
        /// Key of the member's admin: a file or a PKCS#11 URI
        #[arg(long)]
        admin_key: PathBuf,
        /// Replace the node even if this stops new proofs until a seal is completed, leaves no node
        /// with the whole history, or stops an additional channel permanently
        #[arg(long)]
        force: bool,
    },
    /// Promote a node that replaced a voter, so that it becomes a voter. The member's admin can do
    /// this through any node
    Promote {
        /// Number of the node
        node: NodeId,
        /// Key of the member's admin: a file or a PKCS#11 URI
        #[arg(long)]
        admin_key: PathBuf,
    },
    /// Change the addresses at which peers reach a node. The member's admin can do this through any
    /// node
    Move {
        /// Number of the node
        node: NodeId,
        /// New address of the node; may be repeated
        #[arg(long, required = true, value_name = "HOST:PORT")]
        address: Vec<String>,
        /// Key of the member's admin: a file or a PKCS#11 URI
        #[arg(long)]
        admin_key: PathBuf,
    },
}

/// Runs a `node` subcommand.
pub async fn run(
    command: NodeCommand,
    target: &TargetArgs,
    json: bool,
    log_format: Option<LogFormat>,
) -> anyhow::Result<()> {
    match command {
        NodeCommand::Run { node_dir } => {
            node::run(&node_dir, log_format, crate::pages::file, crate::embedded::CONTRACTS).await
        }
        NodeCommand::Config { node_dir } => {
            let file = node_dir.join(NODE_FILE);
            let annotated_config = node_config::explain(&file)?;
            let config = node_config::NodeConfig::read(&file)?;
            let key = config.secrets.key()?;
            config.secrets.verify_source()?;
            let problems =
                config.tls.iter().flat_map(|it| it.problems(config.public_url.as_deref(), key));
            let tls_check = Problems::check(file, problems.map(|it| it.to_string()).collect());
            // With --json, the output is one document: the settings or the error.
            if tls_check.is_ok() || !json {
                let settings: toml::Table = annotated_config.parse()?;
                output::result(json, &settings, format_args!("{}", annotated_config.trim_end()));
            }
            Ok(tls_check?)
        }
        NodeCommand::Show => network::show_node(&Target::from_args(target)?, json).await,
        NodeCommand::Acknowledge { code } => {
            let client = Target::from_args(target)?.client()?;
            let path = ["v1", "problems", &code, "acknowledge"];
            client.call::<_, ()>(Request::Post(&json!({})), &path, &()).await?;
            let text = format_args!("Acknowledged the problem {code}");
            output::result(json, &json!({ "acknowledged": code }), text);
            Ok(())
        }
        NodeCommand::RotateKey => {
            Target::from_args(target)?.client()?.rotate_vault_key().await?;
            output::result(
                json,
                &json!({ "rotated": true }),
                format_args!(
                    "Rotated the vault key. Create a new backup: earlier backups still open with the old key"
                ),
            );
            reach::print_other_channel_commands(&Target::from_args(target)?, "node rotate-key")
                .await
        }
        NodeCommand::ProtectKeys { node_dir, key_source, old_key_source } => {
            let changed_files =
                protection::protect(&node_dir, key_source.as_ref(), old_key_source.as_ref())?;
            let files: String =
                changed_files.iter().map(|it| format!("\n  {}", it.display())).collect();
            let verb = if key_source == Some(KeySource::File) { "decrypted" } else { "encrypted" };
            let text = format_args!("Files that were {verb}: {}{files}", changed_files.len());
            output::result(json, &json!({ "changed": changed_files }), text);
            if !changed_files.is_empty() {
                output::notice(format_args!(
                    "note: earlier backups and the disk's free blocks keep these keys as they were. Root and admin keys, \
                     the files in tokens/, and secrets outside the node's directory are unchanged"
                ));
            }
            for file in
                node_config::NodeConfig::read(&node_dir.join(NODE_FILE))?.unencrypted_secret_files()
            {
                let file = file.display();
                output::notice(format_args!(
                    "warning: {file} is a plaintext key: move it out of the node's directory"
                ));
            }
            Ok(())
        }
        NodeCommand::LookupKey { node_dir, output: file } => {
            let config = node_config::NodeConfig::read(&node_dir.join(NODE_FILE))?;
            keyfile::create(&file, &*config.key("lookup.key")?)?;
            let text = format_args!(
                "Wrote {}. Its holder can test identifiers against the ledger",
                file.display()
            );
            output::result(json, &json!({ "file": file }), text);
            Ok(())
        }
        NodeCommand::Backup(args) => backup::backup(&args, json),
        NodeCommand::Archive(args) => backup::archive(&args, json),
        NodeCommand::CheckBackup(args) => backup::check(&args, json),
        NodeCommand::Export(args) => export::run(args, json),
        NodeCommand::Restore(args) => backup::restore(&args, json),
        NodeCommand::Prepare(args) => backup::prepare(&args, json),
        NodeCommand::Replace { request, admin_key, force } => {
            let client = Target::from_args(target)?.client()?;
            replace(&request, &admin_key, &client, &target.channel, force, json).await
        }
        NodeCommand::Move { node, address, admin_key } => {
            let client = Target::from_args(target)?.client()?;
            check_addresses(
                &address,
                registered_nodes(&client).await?.iter().filter(|it| it.id != node),
            )?;
            let args = cbor::encode(&MoveNode { node, addresses: address.clone() });
            submit_as_admin(&client, "move-node", args, &admin_key).await?;
            output::result(
                json,
                &json!({ "moved": node, "addresses": address }),
                format_args!(
                    "Peers now dial node {node} at {}. If the node must listen on another address, change `p2p` in \
                     its node.toml and restart it",
                    address.join(", ")
                ),
            );
            let command = format!("node move {node} --address HOST:PORT --admin-key FILE");
            reach::print_other_channel_commands(&Target::from_args(target)?, &command).await
        }
        NodeCommand::Promote { node, admin_key } => {
            let client = Target::from_args(target)?.client()?;
            let args = cbor::encode(&PromoteNode { node });
            submit_as_admin(&client, "promote-node", args, &admin_key).await?;
            output::result(
                json,
                &json!({ "promoted": node }),
                format_args!("Node {node} becomes a voter as soon as it has caught up"),
            );
            Ok(())
        }
    }
}

async fn replace(
    request: &Path,
    admin_key: &Path,
    client: &Client,
    channel: &str,
    force: bool,
    json: bool,
) -> anyhow::Result<()> {
    let bytes = precinto_server::files::read_small(request)
        .with_context(|| format!("cannot read {}", request.display()))?;
    let args: ReplaceNode = cbor::decode(&bytes).with_context(|| {
        format!("{} is not a valid node replacement request", request.display())
    })?;
    let new = args.successor.id;
    let old = args.successor.replaces;
    let dir = request.parent().filter(|it| !it.as_os_str().is_empty()).unwrap_or(Path::new("."));
    // An interrupted run may already have registered the successor. In that case, skip the
    // registration and only write the successor's list of peers.
    let nodes_before = registered_nodes(client).await?;
    if !nodes_before.iter().any(|node| node.storage_id == args.successor.storage_id) {
        check_addresses(&args.successor.addresses, nodes_before.iter().filter(|it| it.id != old))?;
        preflight(client, dir, old, force).await?;
        submit_as_admin(client, "replace-node", bytes, admin_key).await?;
    }
    let nodes_after = registered_nodes(client).await?;
    let epoch = client.status().await?.epoch;
    write_contacts(dir, &nodes_after, epoch)?;
    let dir_name = dir.display();
    if !dir.join(NODE_FILE).exists() {
        let epoch_note = if epoch > 0 { format!(" and {EPOCH_FILE}") } else { String::new() };
        let place = match channel {
            MAIN_CHANNEL => String::new(),
            _ => format!("channels/{channel} in "),
        };
        output::notice(format_args!(
            "note: before node {new} starts, copy {CONTACTS_FILE}{epoch_note} from {dir_name} to {place}the node's directory"
        ));
    }
    let (start, channel_option) = match channel {
        MAIN_CHANNEL if dir.join(NODE_FILE).exists() => {
            (format!("precinto node run {dir_name}"), String::new())
        }
        MAIN_CHANNEL => (format!("start node {new} on its host"), String::new()),
        _ => (format!("start node {new}, or restart it"), format!(" --channel {channel}")),
    };
    output::result(
        json,
        &json!({ "node": new, "replaces": old }),
        format_args!(
            "Node {old} is retired, and node {new} is registered as its replacement. Next:\n\n  \
         {start}\n  \
         precinto{channel_option} node promote {new} --admin-key FILE   (if it replaces a voter; connect as for this command)\n"
        ),
    );
    Ok(())
}

/// Fails if there are warnings about replacing node `old`. With `force`, prints the warnings
/// instead.
async fn preflight(client: &Client, dir: &Path, old: NodeId, force: bool) -> anyhow::Result<()> {
    let mut warnings = match client.preview_replacement(old).await {
        // Node `old` is unknown. No warning is needed, because the contract will refuse the
        // replacement.
        Err(error) if error.code() == Some("unknown-node") => return Ok(()),
        Err(ClientError::Problem(problem)) if problem.status == 404 => {
            output::notice(format_args!(
                "note: the target node runs an earlier release, which cannot check the effect on proofs and history"
            ));
            return Ok(());
        }
        other => other?,
    };
    warnings.extend(reach::unchecked_channel_warnings(client, dir, old).await?);
    if !force {
        proposal::refuse_warnings(&warnings)?;
    }
    // A caution is a warning that never blocks the replacement, so add the cautions only after
    // `refuse_warnings`.
    warnings.extend(client.replacement_cautions(old).await?);
    for warning in warnings {
        output::notice(format_args!("warning: {}", output::plain(&warning.message)));
    }
    Ok(())
}

/// Returns the registered nodes from a linearizable read. Retries, because the remaining voters may
/// still be electing a leader after the loss of a voter.
pub(crate) async fn registered_nodes(client: &Client) -> anyhow::Result<Vec<Node>> {
    let args = cbor::encode(&());
    let consistency = Consistency::Linearizable;
    let deadline = Instant::now() + ELECTION_TIMEOUT;
    loop {
        match client.query(CONTRACT, "nodes", &args, consistency).await {
            Ok(response) => return Ok(cbor::decode(&response.result)?),
            Err(error) if error.retryable() && Instant::now() < deadline => {
                sleep(RETRY_INTERVAL).await
            }
            Err(error) => return Err(error.into()),
        }
    }
}

/// Signs a call to the governance contract with the admin key, and submits it.
async fn submit_as_admin(
    client: &Client,
    method: &str,
    args: Vec<u8>,
    admin_key: &Path,
) -> anyhow::Result<()> {
    let key = MemberKey::open(admin_key)?;
    let response = statement::submit(client, &key, (CONTRACT, method), args).await?.value;
    if response.status == Status::Committed {
        return Ok(());
    }
    let code = response.code.unwrap_or_else(|| response.status.to_string());
    bail!(
        "{method}: {} [{code}] (transaction {})",
        response.message.unwrap_or_default(),
        response.id
    )
}
