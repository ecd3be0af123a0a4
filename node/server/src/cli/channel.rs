//! `precinto channel`: the channels of a node besides `main`.

use std::path::PathBuf;

use clap::Subcommand;
use precinto_protocol::{genesis::Genesis, identity::MemberId};
use serde_json::json;

use super::{
    output::{self, Table},
    target::{Target, TargetArgs},
};
use crate::{
    node::ChannelFiles,
    node_config::MAIN_CHANNEL,
    setup::{
        channel::{Draft, Joined, Joining},
        leaving::leave,
    },
};

/// What to do with channels.
#[derive(Debug, Subcommand)]
pub enum ChannelCommand {
    /// The channels at the asked node
    List,
    /// Draft a channel of some members, as a file that goes to each of them. It holds a secret
    Draft {
        /// Name of the channel: at most 16 lower-case letters, digits and hyphens
        name: String,
        /// Directory of a node of the network, with node.toml
        node_dir: PathBuf,
        /// A member of the channel; repeat it for each
        #[arg(long = "member", required = true, value_name = "MEMBER")]
        members: Vec<MemberId>,
        /// Nodes that each member runs, all of which vote
        #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..))]
        nodes: u32,
        /// The new file (mode 0600, not encrypted)
        #[arg(long, value_name = "FILE")]
        to: PathBuf,
    },
    /// Add a node to a draft; once all are in it, make the channel there, which the running node opens
    Join {
        /// The draft's file, which goes on to the other members afterwards
        draft: PathBuf,
        /// Directory with node.toml
        node_dir: PathBuf,
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        joining: Joining,
    },
    /// Take part in a channel no more; a running node lets go of it at once, and serves the others on
    Leave {
        /// Name of the channel
        name: String,
        /// Directory with node.toml
        node_dir: PathBuf,
        /// Delete all that the node has of the channel: ledger, keys and private records. Otherwise it is moved aside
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
