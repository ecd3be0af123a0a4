//! `precinto channel`: manages a node's additional channels (those other than `main`).

pub(crate) mod reach;

use std::path::PathBuf;

use clap::Subcommand;
use precinto_admin::setup::{
    channel::{Draft, JoinOptions, JoinStatus},
    leaving::leave,
};
use precinto_protocol::identity::MemberId;
use precinto_server::{node::ChannelFiles, node_config::MAIN_CHANNEL};
use serde_json::json;

use crate::{
    output::{self, Table, received::Receive},
    target::{Target, TargetArgs},
};

/// The subcommands of `precinto channel`.
#[derive(Debug, Subcommand)]
pub enum ChannelCommand {
    /// List the channels of the target node
    List,
    /// Create a draft file for a new channel; pass the file to each of the channel's members
    Draft {
        /// Name of the channel: at most 16 lower-case letters, digits and hyphens
        name: String,
        /// Directory of a node of the network (contains node.toml)
        node_dir: PathBuf,
        /// Member of the channel; repeat for each member
        #[arg(long = "member", required = true, value_name = "MEMBER")]
        members: Vec<MemberId>,
        /// Number of nodes that each member runs; all of them are voters
        #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..))]
        nodes: u32,
        /// Draft file to create
        #[arg(long = "output", short = 'o', alias = "to", value_name = "FILE")]
        to: PathBuf,
    },
    /// Add a node to a channel draft. Once the draft has all its nodes, this command also creates
    /// the channel in the node's directory; the running node then opens the channel
    Join {
        /// Draft file; pass it on to the other members afterwards
        draft: PathBuf,
        /// Node directory (contains node.toml)
        node_dir: PathBuf,
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        options: JoinOptions,
    },
    /// Leave a channel; a running node closes the channel immediately and continues to serve its
    /// other channels
    Leave {
        /// Name of the channel
        name: String,
        /// Node directory (contains node.toml)
        node_dir: PathBuf,
        /// Delete all of the node's data for the channel: ledger, keys and private records. By
        /// default the data is moved aside
        #[arg(long)]
        delete: bool,
    },
}

/// Runs a `channel` subcommand.
pub async fn run(command: ChannelCommand, target: &TargetArgs, json: bool) -> anyhow::Result<()> {
    match command {
        ChannelCommand::List => list(&Target::from_args(target)?, json).await,
        ChannelCommand::Draft { name, node_dir, members, nodes, to } => {
            anyhow::ensure!(!to.exists(), "{} already exists", to.display());
            let main = ChannelFiles::read(&node_dir)?.configuration()?;
            let draft = Draft::new(&name, &members, nodes, &main)?;
            draft.write(&to)?;
            print_warnings(&draft);
            let to = to.display();
            output::result(
                json,
                &json!({ "name": name, "draft": to.to_string() }),
                format_args!(
                    "Drafted channel {name} in {to}. Next, each member runs this command for its node:\n\n  \
                 precinto channel join {to} NODE_DIR --p2p ADDRESS:PORT --admin-key FILE\n"
                ),
            );
            Ok(())
        }
        ChannelCommand::Join { draft: file, node_dir, options } => {
            let mut draft = Draft::read(&file)?;
            let join_status = draft.join(&node_dir, &options, &file)?;
            print_warnings(&draft);
            print_join_status(&join_status, &draft, &file.display(), json);
            Ok(())
        }
        ChannelCommand::Leave { name, node_dir, delete } => {
            match leave(&node_dir, &name, delete).await? {
                moved_dir if json => {
                    let moved_to = moved_dir.map(|it| it.display().to_string());
                    output::json(&json!({ "left": name, "moved_to": moved_to }));
                }
                None => output::line(format_args!(
                    "The node has left channel {name}, and has none of its data"
                )),
                Some(moved_dir) => output::line(format_args!(
                    "The node has left channel {name}. The channel's data was moved to {}.\n\
                     To rejoin the channel and resume, rename that directory back to {name}.",
                    moved_dir.display()
                )),
            }
            Ok(())
        }
    }
}

fn print_warnings(draft: &Draft) {
    if let Some(risk) = precinto_api::fault_tolerance_warning(draft.voter_count()) {
        output::notice(format_args!(
            "warning: {risk}. `channel draft --nodes` sets each member's voters"
        ));
    }
    for warning in draft.warnings() {
        output::notice(format_args!("warning: inherited from channel main: {warning}"));
    }
}

fn print_join_status(
    join_status: &JoinStatus,
    draft: &Draft,
    file: &dyn std::fmt::Display,
    json: bool,
) {
    let genesis = draft.genesis();
    let caution = match draft.has_plaintext_key() {
        true => " securely: the file contains the channel's secret lookup key",
        false => "",
    };
    let name = &genesis.name;
    match join_status {
        JoinStatus::Awaiting(members) if json => {
            output::json(&json!({ "name": name, "awaiting": members }))
        }
        JoinStatus::Open { channel, fingerprint } if json => {
            output::json(&json!({
                "name": name,
                "awaiting": [],
                "channel": channel.to_hex(),
                "lookup_key_fingerprint": fingerprint.to_hex(),
            }));
        }
        JoinStatus::Awaiting(members) => output::line(format_args!(
            "Added the node to the draft of channel {name}. Waiting for nodes of these members: {}.\n\
             Send {file} to these members{caution}.",
            members.join(", ")
        )),
        JoinStatus::Open { channel: hash, fingerprint } => {
            let members: Vec<&str> = genesis.members.iter().map(|it| it.id.as_str()).collect();
            output::line(format_args!(
                "Created channel {name} of {} on this node. Genesis hash:\n\n  {hash}\n\n\
                 Lookup key fingerprint: {fingerprint}\n\
                 Before you use the channel, compare both values with the other members, for example by telephone.\n\
                 Members that joined before the draft was complete must run `precinto channel join` again with\n\
                 this version of {file}. Then delete the file.",
                members.join(" and ")
            ));
        }
    }
}

async fn list(target: &Target, json: bool) -> anyhow::Result<()> {
    let additional = target.client()?.channels().keep_json().await?;
    if json {
        output::json(&additional);
        return Ok(());
    }
    let main = target.in_channel(MAIN_CHANNEL).client()?.status().await?;
    let mut table = Table::new(["CHANNEL", "GENESIS"]);
    table.row([MAIN_CHANNEL.to_owned(), main.channel.to_string()]);
    for entry in additional.value.channels {
        let problem = entry.problem.map(|problem| format!("failed to start: {problem}"));
        table.row([entry.name, entry.channel.or(problem).unwrap_or_else(|| "opening".into())]);
    }
    output::table(&table);
    Ok(())
}
