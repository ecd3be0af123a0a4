//! Selection of the target node, the channel and the account of a command.

use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context, anyhow};
use precinto_admin::setup::init::{channel_dir, genesis_file, local_nodes, node_dir, token_file};
use precinto_client::Client;
use precinto_protocol::{identity::NodeId, registry::Node};
use precinto_server::{
    files,
    genesis::GENESIS_FILE,
    keyfile,
    node_config::{MAIN_CHANNEL, NODE_FILE, NodeConfig, is_channel_name},
};

use super::{exit::Failure, suggest};
use crate::commands::login::session_file;

/// Options common to all commands that talk to a node.
#[derive(Debug, clap::Args)]
pub struct TargetArgs {
    /// Directory of the network
    #[arg(long, global = true, env = "PRECINTO_DIR", default_value = "network")]
    pub dir: PathBuf,
    /// Target node: a member id, or the number of a node in the network directory
    #[arg(long, global = true, env = "PRECINTO_AT", value_name = "MEMBER|NODE")]
    pub at: Option<String>,
    /// Channel of the target node to use (see `precinto channel list`)
    #[arg(long, global = true, env = "PRECINTO_CHANNEL", value_name = "NAME", default_value = MAIN_CHANNEL, value_parser = channel_name)]
    pub channel: String,
    /// Use this account's token file; default: the session of `precinto login`, or the `officer`
    /// account if there is no session
    #[arg(long, global = true)]
    pub account: Option<String>,
    /// Address of a remote node (https://host:port); log in first, or specify --token-file
    #[arg(long, global = true, env = "PRECINTO_URL", conflicts_with = "at")]
    pub url: Option<String>,
    /// File with a bearer token for --url
    #[arg(long, global = true, env = "PRECINTO_TOKEN_FILE")]
    pub token_file: Option<PathBuf>,
    /// PEM file with the CA certificates to trust for the node's TLS certificate; default: the
    /// system's
    #[arg(long, global = true, env = CA_FILE_VARIABLE, value_name = "FILE")]
    pub ca_file: Option<PathBuf>,
    /// Accept results from a cut-off node only if it has been cut off for less than this, such as
    /// 30m, 12h or 3d; default: no limit, except that --check uses the node's configured limit
    #[arg(long, global = true, env = "PRECINTO_MAX_AGE", value_name = "AGE", value_parser = crate::cut_off::parse_max_age)]
    pub max_age: Option<Duration>,
}

const CA_FILE_VARIABLE: &str = "PRECINTO_CA_FILE";

fn channel_name(text: &str) -> Result<String, &'static str> {
    let is_valid = text == MAIN_CHANNEL || is_channel_name(text);
    is_valid
        .then(|| text.to_owned())
        .ok_or("a channel name has 1 to 16 lower-case letters, digits and hyphens")
}

impl TargetArgs {
    /// Returns the node selected with `--at`. The default is the first node in the network
    /// directory.
    pub fn node(&self) -> anyhow::Result<NodeId> {
        let nodes = nodes(&self.dir)?;
        let Some(first) = nodes.first() else {
            let message = format!("no active node found in {}", self.dir.display());
            let hint = "complete the node with `precinto network join`, or specify a node with --dir or --url";
            return Err(Failure::usage("no-network", message, hint).into());
        };
        self.at.as_ref().map_or(Ok(first.id), |at| resolve_node(&nodes, at))
    }

    /// Returns the local paths of the channel's genesis file, and of a node's key directory for the
    /// channel. The paths might not exist.
    pub fn genesis_and_keys(&self) -> (PathBuf, PathBuf) {
        let nodes = local_nodes(&self.dir).unwrap_or_default();
        let mut dirs = nodes.iter().map(|node| channel_dir(&self.dir, node.id, &self.channel));
        let dir = dirs.find(|dir| dir.exists());
        let dir = dir.unwrap_or_else(|| channel_dir(&self.dir, 1, &self.channel));
        let is_main = self.channel == MAIN_CHANNEL;
        (if is_main { genesis_file(&self.dir) } else { dir.join(GENESIS_FILE) }, dir.join("keys"))
    }
}

/// The node, channel and account that a command uses.
#[derive(Debug, Clone)]
pub struct Target {
    /// Base URL of the node's API.
    url: String,
    channel: String,
    token_file: PathBuf,
    ca_file: Option<PathBuf>,
    max_age: Option<Duration>,
    /// The network directory, if the node is on this machine.
    dir: Option<PathBuf>,
}

impl Target {
    /// Returns the target that the options specify. The default is the first node in the network
    /// directory.
    pub fn from_args(args: &TargetArgs) -> anyhow::Result<Target> {
        let ca_file = args.ca_file.clone();
        Ok(Target {
            ca_file,
            max_age: args.max_age,
            channel: args.channel.clone(),
            ..Self::for_main_channel(args)?
        })
    }

    fn for_main_channel(args: &TargetArgs) -> anyhow::Result<Target> {
        if let Some(url) = &args.url {
            return Self::remote(url, args);
        }
        let node = args.node()?;
        if let Some(account) = &args.account {
            return Self::for_account(&args.dir, node, account);
        }
        let target = Self::local(&args.dir, node, "officer")?;
        let session = session_file(&target.url)?;
        // Also use the session if the token file is missing: a production node has no token files,
        // so its users log in.
        let use_session = session.exists() || !target.token_file.exists();
        Ok(if use_session { Target { token_file: session, ..target } } else { target })
    }

    /// Returns the target for the node at `url`. It uses the token of `--token-file`, or else the
    /// session of `precinto login`.
    pub fn remote(url: &str, args: &TargetArgs) -> anyhow::Result<Target> {
        Ok(Target {
            url: url.to_owned(),
            channel: MAIN_CHANNEL.into(),
            token_file: args.token_file.clone().map_or_else(|| session_file(url), Ok)?,
            ca_file: args.ca_file.clone(),
            max_age: args.max_age,
            dir: None,
        })
    }

    /// Returns the target for the `officer` account of a local node.
    pub fn for_node(dir: &Path, node: u64) -> anyhow::Result<Target> {
        Self::for_account(dir, node, "officer")
    }

    /// Returns the target for an account of a local node.
    pub fn for_account(dir: &Path, node: u64, account: &str) -> anyhow::Result<Target> {
        let target = Self::local(dir, node, account)?;
        if !target.token_file.exists() {
            return Err(unknown_account(&target.token_file, account, node));
        }
        Ok(target)
    }

    fn local(dir: &Path, node: NodeId, account: &str) -> anyhow::Result<Target> {
        Ok(Target {
            url: NodeConfig::read(&node_dir(dir, node).join(NODE_FILE))?.url(),
            channel: MAIN_CHANNEL.into(),
            token_file: token_file(dir, node, account),
            ca_file: std::env::var_os(CA_FILE_VARIABLE).map(PathBuf::from),
            max_age: None,
            dir: Some(dir.into()),
        })
    }

    /// Returns a copy of this target that uses another channel.
    pub fn in_channel(&self, channel: &str) -> Target {
        Target { channel: channel.to_owned(), ..self.clone() }
    }

    /// The channel's name.
    pub fn channel(&self) -> &str {
        &self.channel
    }

    /// The node's address.
    pub fn url(&self) -> &str {
        &self.url
    }

    /// Returns the file with a member's admin key, if `network init` created one on this machine.
    pub fn admin_key(&self, member: &str) -> Option<PathBuf> {
        let file = self.dir.as_ref()?.join("members").join(member).join("admin.key");
        file.exists().then_some(file)
    }

    /// Creates an authenticated client for the target.
    pub fn client(&self) -> anyhow::Result<Client> {
        let is_session = session_file(&self.url).is_ok_and(|it| it == self.token_file);
        if is_session && !self.token_file.exists() {
            return Err(Failure::not_logged_in(&self.url).into());
        }
        let token = keyfile::read(&self.token_file).context("cannot use the token file")?;
        let token = hex::encode(*token);
        let client = match &*self.channel {
            MAIN_CHANNEL => Client::new(&self.url, &token)?,
            name => {
                Client::new(&format!("{}/channels/{name}", self.url.trim_end_matches('/')), &token)?
            }
        };
        // `max_age` is an `Option`, so the fold applies it only if it is set.
        self.apply_ca_file(self.max_age.into_iter().fold(client, Client::with_max_age))
    }

    /// Makes a client trust the certificates of `--ca-file`, if the option is specified.
    pub fn apply_ca_file(&self, client: Client) -> anyhow::Result<Client> {
        let Some(file) = &self.ca_file else { return Ok(client) };
        let error_context = || format!("cannot use the CA file {}", file.display());
        let pem = files::read_small(file).with_context(error_context)?;
        client.with_ca(&pem).map_err(|error| anyhow!(error.summary())).with_context(error_context)
    }
}

/// Returns the active nodes in the network directory `dir`.
fn nodes(dir: &Path) -> anyhow::Result<Vec<Node>> {
    if genesis_file(dir).exists() { local_nodes(dir) } else { Err(no_network(dir)) }
}

fn no_network(dir: &Path) -> anyhow::Error {
    let message = format!("no network found in {}", dir.display());
    let hint = "create a network with `precinto network run --samples`, or specify one with --dir or --url";
    Failure::usage("no-network", message, hint).into()
}

/// Resolves `--at`: a node's number, or a member's id, which selects that member's first node.
fn resolve_node(nodes: &[Node], at: &str) -> anyhow::Result<NodeId> {
    let is_match = |node: &&Node| node.member == at || node.id.to_string() == at;
    if let Some(node) = nodes.iter().find(is_match) {
        return Ok(node.id);
    }
    let mut known_names: Vec<String> = nodes.iter().map(|node| node.member.clone()).collect();
    known_names.dedup();
    known_names.extend(nodes.iter().map(|node| node.id.to_string()));
    let known_names: Vec<&str> = known_names.iter().map(String::as_str).collect();
    let hint = suggest::hint(at, &known_names);
    let message = format!("{at:?} matches no member or node number in the network directory");
    Err(Failure::usage("unknown-node", message, hint).into())
}

/// Builds the error for an account without a token file. Its hint suggests the accounts that have
/// one.
fn unknown_account(token_file: &Path, account: &str, node: NodeId) -> anyhow::Error {
    let files = token_file.parent().and_then(|tokens| tokens.read_dir().ok()).into_iter().flatten();
    let names = files.filter_map(|file| file.ok()?.file_name().into_string().ok());
    let mut known_names: Vec<String> = names.collect();
    known_names.sort_unstable();
    let known_names: Vec<&str> = known_names.iter().map(String::as_str).collect();
    let hint = suggest::hint(account, &known_names);
    let message = format!("no token file found for account {account:?} of node {node}");
    Failure::usage("unknown-account", message, hint).into()
}

#[cfg(test)]
mod tests {
    use std::process::ExitCode;

    use super::*;
    use crate::exit::report;

    #[test]
    fn a_missing_session_exits_with_code_4_and_a_missing_token_file_with_code_1() {
        let url = "http://127.0.0.1:1/without-session";
        for (token_file, message, exit) in [
            (session_file(url).unwrap(), "not logged in at", 4),
            ("no-such.token".into(), "no-such.token", 1),
        ] {
            let target = Target {
                url: url.into(),
                channel: MAIN_CHANNEL.into(),
                token_file,
                ca_file: None,
                max_age: None,
                dir: None,
            };
            let error = target.client().err().unwrap();
            assert!(format!("{error:#}").contains(message), "{error:#}");
            assert_eq!(report(&error, false), ExitCode::from(exit));
        }
    }
}
