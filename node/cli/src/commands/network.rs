//! `precinto network`, and the two commands that show a node's state: `precinto node show` and
//! `precinto status`.

pub mod devnet;
pub mod founding;

use std::{collections::BTreeMap, path::PathBuf};

use clap::{Subcommand, builder::PossibleValuesParser};
use precinto_admin::setup::{founding::JoinOptions, init, request::RequestOptions};
use precinto_client::{
    Client, NodeProblem,
    types::{
        AsOf, ChannelDifference, CheckpointsAnswer, Integrity, NodeStatus, NodesAnswer, PendingSeal,
    },
};
use precinto_server::node_config::MAIN_CHANNEL;
use precinto_wire::governance::AwaitedVote;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::channel::reach;
use crate::{
    embedded::{self, Sources},
    exit::{ConditionNotMet, Failure},
    output::{
        self, Table,
        received::{Receive, Received},
    },
    target::{Target, TargetArgs},
};

/// The subcommands of `precinto network`.
#[derive(Debug, Subcommand)]
pub enum NetworkCommand {
    /// Create a whole network on this machine: genesis, keys, accounts and a directory for each
    /// node
    Init(Sources),
    /// Print a template of a network configuration file, or list the templates
    Template {
        /// Template to print
        #[arg(value_parser = PossibleValuesParser::new(embedded::TEMPLATES.map(|it| it.name)))]
        name: Option<String>,
    },
    /// Create a draft file for a new network; each founding member then adds its own keys
    Draft {
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        sources: Sources,
        /// Draft file to create; it contains no secret
        #[arg(long = "output", short = 'o', alias = "to", value_name = "FILE")]
        to: PathBuf,
    },
    /// Add a member's public keys to a draft, or create the member's nodes in --dir from a complete
    /// draft or a welcome file
    Join {
        /// Draft or welcome file; a draft is updated in place
        file: PathBuf,
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        options: JoinOptions,
    },
    /// Create a request to add a member or a node to a running network, and generate its keys in
    /// --dir
    Request {
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        options: RequestOptions,
        /// Request file to create; it contains no secret
        #[arg(long = "output", short = 'o', alias = "to", value_name = "FILE")]
        to: PathBuf,
    },
    /// Sign your member's part of a draft or a request, on the machine with its root and admin keys
    Sign {
        /// Draft or request that was created with the public files of these keys; it is updated in
        /// place
        file: PathBuf,
        /// Your member's root key: a file or a PKCS#11 URI
        #[arg(long, value_name = "KEY")]
        root_key: PathBuf,
        /// Your member's admin key: a file or a PKCS#11 URI
        #[arg(long, value_name = "KEY")]
        admin_key: PathBuf,
    },
    /// Create the welcome file for a join request whose proposal was enacted. The file contains the
    /// encrypted lookup key, the list of nodes and the contract modules
    Welcome {
        /// Request file created by `network request`
        request: PathBuf,
        /// Welcome file to create; only the requesting node can decrypt its lookup key
        #[arg(long = "output", short = 'o', alias = "to", value_name = "FILE")]
        to: PathBuf,
    },
    /// Run every node of the network until Ctrl-C; create the network first if it does not exist
    Run(devnet::RunArgs),
    /// Show the network's members and contracts
    Show,
    /// Print the nodes' keys in the C2SP tlog-policy format, for third-party verifiers, monitors
    /// and witnesses
    Policy,
}

/// Runs a subcommand.
pub async fn run(command: NetworkCommand, target: &TargetArgs, json: bool) -> anyhow::Result<()> {
    match command {
        NetworkCommand::Init(sources) => {
            let genesis = sources
                .with_paths(|config, contracts| init::init(config, contracts, &target.dir))?;
            let name = &genesis.name;
            let dir = target.dir.display();
            let channel = genesis.hash().to_hex();
            let created =
                json!({ "network": name, "directory": dir.to_string(), "channel": channel });
            output::result(
                json,
                &created,
                format_args!("Created network {name} in {dir}: {channel}"),
            );
            report_development_keys();
            Ok(())
        }
        NetworkCommand::Template { name } => embedded::print_template(name.as_deref(), json),
        NetworkCommand::Draft { sources, to } => {
            sources.with_paths(|config, contracts| founding::draft(config, contracts, &to, json))
        }
        NetworkCommand::Join { file, options } => {
            founding::join(&file, &options, &target.dir, json)
        }
        NetworkCommand::Request { options, to } => {
            founding::request(&options, &target.dir, &to, json)
        }
        NetworkCommand::Sign { file, root_key, admin_key } => {
            founding::sign(&file, [&root_key, &admin_key], json)
        }
        NetworkCommand::Welcome { request, to } => {
            founding::welcome(&request, &to, target, json).await
        }
        NetworkCommand::Run(args) => devnet::run(&args, &target.dir).await,
        NetworkCommand::Show => show(&Target::from_args(target)?, json).await,
        NetworkCommand::Policy => {
            let policy = Target::from_args(target)?.client()?.tlog_policy().await?;
            let text = policy.trim_end();
            output::result(json, &json!({ "policy": policy }), format_args!("{text}"));
            Ok(())
        }
    }
}

/// Warns that this machine holds every member's root and admin keys in plaintext. That is so when
/// the whole network was created here.
fn report_development_keys() {
    output::notice(format_args!(
        "note: this machine now holds every member's root and admin keys in PLAINTEXT files. For production, use \
         `precinto network draft`, so that each member creates its own"
    ));
}

/// Prints the height and the time of the state from which a response was read.
pub fn print_as_of(as_of: &AsOf) {
    let age = describe_age(as_of.time_ms, as_of.age_ms);
    output::line(format_args!("As of height {}, {age}", as_of.height));
    crate::cut_off::print_warning();
}

fn describe_age(time_ms: u64, age_ms: u64) -> String {
    match time_ms {
        0 => "before the first block".into(),
        _ => format!("{} UTC ({:.1} s ago)", output::time(time_ms), age_ms as f64 / 1000.0),
    }
}

/// Shows the network's members and contracts.
pub async fn show(target: &Target, json: bool) -> anyhow::Result<()> {
    let client = target.client()?;
    let status = client.status().await?;
    let members = client.members().keep_json().await?;
    let contracts = client.contracts().keep_json().await?;
    if json {
        output::json(&json!({
            "network": status.network,
            "channel": status.channel.to_string(),
            "members": members.part("members", |it| it.members.clone()),
            "contracts": contracts.part("contracts", |it| it.contracts.clone()),
        }));
        return Ok(());
    }
    output::line(format_args!("Network {}, channel {}", status.network, status.channel));
    output::line(format_args!(
        "Protocol version {}, epoch {}",
        status.protocol_version, status.epoch
    ));
    let mut table = Table::new(["MEMBER", "COUNTRY", "NAME"]);
    for member in members.members.iter().cloned() {
        table.row([member.id, member.country, member.name]);
    }
    output::table(&table);
    let mut table = Table::new(["CONTRACT", "VERSION", "METHOD", "POLICY"]);
    for contract in contracts.value.contracts {
        for method in contract.methods {
            let version = contract.version.to_string();
            table.row([contract.name.clone(), version, method.name, method.policy]);
        }
    }
    output::table(&table);
    print_as_of(&members.as_of);
    Ok(())
}

/// Shows the status of the target node.
pub async fn show_node(target: &Target, json: bool) -> anyhow::Result<()> {
    let state = NodeState::read(&target.client()?).await?;
    if json {
        output::json(&state);
        return Ok(());
    }
    let status = &state.status;
    let mut table = Table::new(["NODE", &status.node.to_string()]);
    let leader = status.leader.map_or_else(|| "unknown".to_owned(), |leader| leader.to_string());
    let rows = [
        ("member", status.member.clone()),
        ("network", status.network.clone()),
        ("role", format!("{}, {}", status.role, status.raft_role)),
        ("leader", leader),
        ("term", status.term.to_string()),
        ("blocks to execute", status.commit.saturating_sub(status.applied).to_string()),
        ("log", format!("{} leaves, root {}", status.log_size, status.log_root)),
        ("state root", status.state_root.to_string()),
        ("protocol version", status.protocol_version.to_string()),
    ];
    for (name, value) in rows {
        table.row([name.to_owned(), value]);
    }
    output::table(&table);
    state.print_warnings();
    print_as_of(&status.as_of);
    Ok(())
}

/// The status of a node, with the forks and the proven misconduct that it has detected.
#[derive(Serialize)]
struct NodeState {
    #[serde(flatten)]
    status: NodeStatus,
    #[serde(flatten)]
    integrity: Integrity,
}

impl NodeState {
    async fn read(client: &Client) -> anyhow::Result<Received<NodeState>> {
        let Received { value: status, json } = client.status().keep_json().await?;
        let integrity = Integrity::deserialize(&json)?;
        Ok(Received { value: NodeState { status, integrity }, json })
    }

    fn print_warnings(&self) {
        if let Some(reason) = &self.status.halted {
            output::line(format_args!("HALTED: {reason}"));
        }
        if self.integrity.disputed {
            output::line(format_args!(
                "SPLIT: half of the members, or the leader, have a different history from this node; compare the log \
                 roots with every member"
            ));
        }
        if let Some(seal) = &self.integrity.seal {
            print_seal(seal);
        }
        for node in &self.integrity.convicted {
            output::line(format_args!(
                "MISCONDUCT: proven for node {node} (see `precinto evidence`); its member must replace the node"
            ));
        }
    }
}

fn print_seal(seal: &PendingSeal) {
    let PendingSeal { version, needed, signing, offline, root_key_only, .. } = seal;
    if !seal.stuck {
        return output::line(format_args!("Signer set {version} awaits its seal"));
    }
    output::line(format_args!(
        "SEAL STUCK: signer set {version} needs the signatures of {needed} members"
    ));
    for (state, members) in
        [("Signing", signing), ("Offline", offline), ("Only with a root key", root_key_only)]
    {
        if !members.is_empty() {
            output::line(format_args!("  {state}: {}", members.join(", ")));
        }
    }
    let remedy = if signing.len() >= *needed {
        "Enough signers are connected: check that they have caught up, and that the governance module works"
    } else if signing.len() + offline.len() >= *needed {
        "No new proofs are possible until the offline nodes return, or members run `precinto root seal`"
    } else {
        "No new proofs are possible until members run `precinto root seal`"
    };
    output::line(format_args!("  {remedy}"));
}

/// The output of `precinto status --json`.
#[derive(Serialize)]
struct Overview {
    node: Received<NodeState>,
    nodes: Received<NodesAnswer>,
    checkpoints: Received<CheckpointsAnswer>,
    /// The height from which each node holds blocks; 0 means the whole history.
    history_from: BTreeMap<u64, u64>,
    channel_differences: Vec<ChannelDifference>,
    /// Absent if the node runs an earlier release.
    #[serde(skip_serializing_if = "Option::is_none")]
    problems: Option<Vec<NodeProblem>>,
    /// Absent if the node runs an earlier release.
    #[serde(skip_serializing_if = "Option::is_none")]
    awaited_votes: Option<Vec<AwaitedVote>>,
}

fn print_awaited_vote(vote: &AwaitedVote, member: &str, target_channel: &str) {
    let option = match vote.channel.as_deref().unwrap_or(target_channel) {
        MAIN_CHANNEL => String::new(),
        name => format!(" --channel {}", output::plain(name)),
    };
    let id = vote.proposal;
    output::line(format_args!(
        "Proposal {id} awaits the vote of {member} until {} UTC: precinto{option} proposal show {id}",
        output::time(vote.expires_ms)
    ));
}

fn print_problems(problems: &[NodeProblem]) {
    if problems.is_empty() {
        output::line(format_args!("No problems"));
    }
    for problem in problems {
        let channel_note =
            problem.channel.as_ref().map(|name| format!(" in channel {name}")).unwrap_or_default();
        let headline = format!(
            "{}{channel_note}: {} [{}]",
            problem.severity.to_uppercase(),
            problem.detail,
            problem.code
        );
        output::line(format_args!("{}", output::plain(&headline)));
        for line in [&problem.action].into_iter().chain(&problem.commands) {
            output::line(format_args!("  {}", output::plain(line)));
        }
    }
}

/// Shows all nodes, and the target node's problems. With `check`, fails if there is a problem.
pub async fn status(target: &Target, check: bool, json: bool) -> anyhow::Result<()> {
    let client = target.client()?;
    let response = match client.problems().keep_json().await {
        Err(error) if error.code() == Some("unknown-path") && check => {
            let message = "the node runs an earlier release, which has no list of problems";
            return Err(Failure::failed(
                "node-outdated",
                message,
                "upgrade the node, or monitor /readyz",
            )
            .into());
        }
        Err(error) if error.code() == Some("unknown-path") => None,
        response => Some(response?),
    };
    let awaited_votes = response.as_ref().and_then(|it| it.json.get("awaited_votes"));
    let awaited_votes = awaited_votes.map(Vec::<AwaitedVote>::deserialize).transpose()?;
    let problems = response.map(|it| it.value);
    let check_result = if check && problems.iter().flatten().next().is_some() {
        Err(ConditionNotMet.into())
    } else {
        Ok(())
    };
    let nodes = client.nodes().keep_json().await?;
    let checkpoints = client.checkpoints().keep_json().await?;
    let state = NodeState::read(&client).await?;
    let mut history_from = client.history_holders().await?;
    history_from
        .retain(|id, _| nodes.nodes.iter().any(|it| it.id == *id && it.retired_ms.is_none()));
    let channel_differences = reach::differences(&client, &state.status.member).await?;
    if json {
        output::json(&Overview {
            node: state,
            nodes,
            checkpoints,
            history_from,
            channel_differences,
            problems,
            awaited_votes,
        });
        return check_result;
    }
    let mut table = Table::new([
        "MEMBER",
        "NODE",
        "ROLE",
        "CONNECTED",
        "LEADER",
        "ENTRIES BEHIND",
        "SIGNED",
        "HISTORY",
    ]);
    for node in nodes.nodes.iter().cloned() {
        let signed_checkpoint =
            checkpoints.checkpoints.iter().find(|checkpoint| checkpoint.node == node.id);
        table.row([
            node.member,
            node.id.to_string(),
            if node.retired_ms.is_some() { "retired".to_owned() } else { node.role },
            match (node.refused, node.connected) {
                (_, true) => "yes".to_owned(),
                (Some(reason), false) => format!("refused: {reason}"),
                (None, false) => "no".to_owned(),
            },
            if node.leader { "leader" } else { "" }.to_owned(),
            node.lag.map(|lag| lag.to_string()).unwrap_or_default(),
            signed_checkpoint.map(|it| format!("{} leaves", it.size)).unwrap_or_default(),
            match history_from.get(&node.id) {
                Some(0) => "whole".to_owned(),
                Some(height) => format!("from block {height}"),
                None if node.retired_ms.is_some() => String::new(),
                None => "unknown".to_owned(),
            },
        ]);
    }
    output::table(&table);
    let node = &state.status;
    output::line(format_args!(
        "Node {} of {}: {} leaves, log root {}",
        node.node, node.member, node.log_size, node.log_root
    ));
    if history_from.values().min().is_some_and(|from| *from > 0) {
        output::line(format_args!(
            "HISTORY INCOMPLETE: no node is known to hold all blocks; start such a node, or supply an archive"
        ));
    }
    match &problems {
        Some(problems) => {
            state.integrity.seal.iter().for_each(print_seal);
            print_problems(problems);
        }
        None => {
            state.print_warnings();
            reach::print_differences(&channel_differences);
        }
    }
    for vote in awaited_votes.iter().flatten() {
        print_awaited_vote(vote, &node.member, target.channel());
    }
    print_as_of(&node.as_of);
    check_result
}

#[cfg(test)]
mod tests {
    use super::describe_age;

    #[test]
    fn an_empty_ledger_has_no_age() {
        assert_eq!(describe_age(0, 1500), "before the first block");
        assert!(describe_age(1000, 1500).ends_with("UTC (1.5 s ago)"));
    }
}
