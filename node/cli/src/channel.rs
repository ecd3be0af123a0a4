//! `precinto channel`: the channels of a node besides `main`.

use std::path::PathBuf;

use clap::Subcommand;
use precinto_admin::setup::{
    channel::{Draft, Joined, Joining},
    leaving::leave,
};
use precinto_protocol::{genesis::Genesis, identity::MemberId};
use precinto_server::{node::ChannelFiles, node_config::MAIN_CHANNEL};
use serde_json::json;

use super::{
    output::{self, Table},
    target::{Target, TargetArgs},
};

/// What to do with channels.
#[derive(Debug, Subcommand)]
pub enum ChannelCommand {
    /// List the channels of the target node
    List,
    /// Create the draft of a channel for some members, as a file to pass to each of them. The file contains a secret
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
        /// Draft file to create (mode 0600, not encrypted)
        #[arg(long, value_name = "FILE")]
        to: PathBuf,
    },
    /// Add a node to a channel draft. Once the draft has all its nodes, create the channel in the node's directory; the
    /// running node then opens the channel
    Join {
        /// Draft file; pass it on to the other members afterwards
        draft: PathBuf,
        /// Node directory (contains node.toml)
        node_dir: PathBuf,
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        joining: Joining,
    },
    /// Leave a channel; a running node closes the channel immediately and continues to serve its other channels
    Leave {
        /// Name of the channel
        name: String,
        /// Node directory (contains node.toml)
        node_dir: PathBuf,
        /// Delete all of the node's data for the channel: ledger, keys and private records. By default the data is
        /// moved aside
        #[arg(long)]
        delete: bool,
    },
}

/// Does it.
pub async fn run(command: ChannelCommand, target: &TargetArgs, json: bool) -> anyhow::Result<()> {
    match command {
        ChannelCommand::List => list(&Target::from_args(target)?, json).await,
        ChannelCommand::Draft { name, node_dir, members, nodes, to } => {
            anyhow::ensure!(!to.exists(), "{} exists already", to.display());
            let main = ChannelFiles::read(&node_dir)?.genesis;
            Draft::new(&name, &members, nodes, &main)?.write(&to)?;
            let to = to.display();
            output::result(
                json,
                &json!({ "name": name, "draft": to.to_string() }),
                format_args!(
                    "Drafted channel {name} in {to}. Next, each member for its node:\n\n  \
                 precinto channel join {to} NODE_DIR --p2p ADDRESS:PORT --admin-key FILE\n"
                ),
            );
            Ok(())
        }
        ChannelCommand::Join { draft: file, node_dir, joining } => {
            let mut draft = Draft::read(&file)?;
            let joined = draft.join(&node_dir, &joining)?;
            draft.write(&file)?;
            tell(&joined, draft.genesis(), &file.display(), json);
            Ok(())
        }
        ChannelCommand::Leave { name, node_dir, delete } => {
            match leave(&node_dir, &name, delete).await? {
                left if json => {
                    let moved_to = left.map(|it| it.display().to_string());
                    output::json(&json!({ "left": name, "moved_to": moved_to }));
                }
                None => output::line(format_args!(
                    "The node has left channel {name}; its data is deleted"
                )),
                Some(left) => output::line(format_args!(
                    "The node has left channel {name}. Its data is in {}:\n\
                     renamed to {name} again, it lets the node go on where it was",
                    left.display()
                )),
            }
            Ok(())
        }
    }
}

fn tell(joined: &Joined, genesis: &Genesis, file: &dyn std::fmt::Display, json: bool) {
    let name = &genesis.name;
    match joined {
        Joined::Awaiting(members) if json => {
            output::json(&json!({ "name": name, "awaiting": members }))
        }
        Joined::Open(hash) if json => {
            output::json(&json!({ "name": name, "awaiting": [], "channel": hash.to_hex() }));
        }
        Joined::Awaiting(members) => output::line(format_args!(
            "The node is in the draft of channel {name}. Nodes of these members are still to join: {}.\n\
             Pass {file} on to them as you would a key: it holds the channel's lookup key.",
            members.join(", ")
        )),
        Joined::Open(hash) => {
            let members: Vec<&str> = genesis.members.iter().map(|it| it.id.as_str()).collect();
            output::line(format_args!(
                "Channel {name} of {} is at this node:\n\n  {hash}\n\n\
                 Compare this with the other members, by telephone for example, before you use it. Who joined before\n\
                 the draft was whole does so again, with this {file}; then delete the file.",
                members.join(" and ")
            ));
        }
    }
}

async fn list(target: &Target, json: bool) -> anyhow::Result<()> {
    let further = target.client()?.channels().await?;
    if json {
        output::json(&further);
        return Ok(());
    }
    let main = target.in_channel(MAIN_CHANNEL).client()?.status().await?;
    let mut table = Table::new(["CHANNEL", "GENESIS"]);
    table.row([MAIN_CHANNEL.to_owned(), main.channel.to_string()]);
    for it in further.channels {
        let problem = it.problem.map(|problem| format!("did not start: {problem}"));
        table.row([it.name, it.channel.or(problem).unwrap_or_default()]);
    }
    output::table(&table);
    Ok(())
}
