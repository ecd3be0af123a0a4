//! `precinto root`: decisions that members sign offline with their root keys.

mod print;

use std::path::{Path, PathBuf};

use clap::{Args, Subcommand};
use precinto_admin::{
    root::{self, Decision, Document, Outcome, StatementFile},
    setup::installation,
};
use precinto_protocol::{
    cbor,
    governance::{Objection, RootAction, RootChange, code},
    identity::NodeId,
    membership::Membership,
};
use precinto_server::{
    genesis::read_genesis,
    keyfile,
    node_config::{CHANNELS_DIRECTORY, MAIN_CHANNEL},
};
use precinto_storage::StorageError;
use serde_json::json;

use crate::{
    exit::Failure,
    output,
    target::{Target, TargetArgs},
};

/// A step of a procedure that needs root keys.
#[derive(Debug, Subcommand)]
pub enum RootCommand {
    /// Draft the statement that enables governance on a network whose governance contract has no proposals, and upload the
    /// module to the target node; needs the role admin
    Enable {
        /// The new governance module; its manifest (.toml) must be beside it
        #[arg(long, value_name = "MODULE.wasm")]
        install: PathBuf,
        /// Statement file to create
        #[arg(long, value_name = "FILE")]
        to: PathBuf,
    },
    /// Draft a recovery from the loss of a majority of the voters; all nodes that are not named are retired
    Recover {
        /// Directory of the stopped survivor with the longest ledger
        node_dir: PathBuf,
        /// Surviving node that becomes a voter; may be repeated
        #[arg(long, value_name = "NODE", required = true)]
        voter: Vec<NodeId>,
        /// Surviving node that becomes a learner; may be repeated
        #[arg(long, value_name = "NODE")]
        learner: Vec<NodeId>,
        /// The replace-node.cbor of a node that replaces a lost one (see `precinto node restore`); may be repeated
        #[arg(long, value_name = "FILE")]
        successor: Vec<PathBuf>,
        /// Statement file to create
        #[arg(long, value_name = "FILE")]
        to: PathBuf,
    },
    /// Show what a statement or a root call decides, and who has signed
    Show {
        /// The statement or root call
        file: PathBuf,
    },
    /// Add your member's signature to a statement, offline
    Sign {
        /// The statement; the signature is added in place
        file: PathBuf,
        /// Your member's root key file
        #[arg(long, value_name = "KEY")]
        root_key: PathBuf,
        /// Reproduce a recovery first, from the directory of an audit of the survivor or of another stopped survivor
        #[arg(long, value_name = "DIR")]
        against: Option<PathBuf>,
        /// Sign a recovery without reproducing it, which trusts the drafting member with the history and the state
        #[arg(long, conflicts_with = "against")]
        unverified: bool,
    },
    /// Submit a signed enable statement or a root call through the target node; needs the role admin
    Submit {
        /// The statement or root call
        file: PathBuf,
    },
    /// Apply a signed recovery to a stopped survivor or to a successor
    Apply {
        /// The recovery statement
        file: PathBuf,
        /// Directory of the node
        node_dir: PathBuf,
    },
    /// Create a new root key and the root call that makes it your member's, offline; submit the call within 7 days
    Rotate(CallArgs),
    /// Create a new admin key and the root call that enrols it, offline; submit the call within 7 days
    EnrolAdmin {
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        call: CallArgs,
        /// Revoke the member's other admin keys
        #[arg(long)]
        revoke_others: bool,
    },
}

/// The arguments of a root call.
#[derive(Debug, Args)]
pub struct CallArgs {
    /// The channel's genesis.cbor
    #[arg(long, value_name = "FILE")]
    genesis: PathBuf,
    /// Your member's id
    #[arg(long, value_name = "ID")]
    member: String,
    /// Your member's current root key file
    #[arg(long, value_name = "KEY")]
    root_key: PathBuf,
    /// Key file to create
    #[arg(long, value_name = "KEY")]
    new_key: PathBuf,
    /// Root call file to create
    #[arg(long, value_name = "FILE")]
    to: PathBuf,
}

/// Runs the command.
pub async fn run(command: RootCommand, target: &TargetArgs, json: bool) -> anyhow::Result<()> {
    dispatch(command, target, json).await.map_err(explained)
}

async fn dispatch(command: RootCommand, target: &TargetArgs, json: bool) -> anyhow::Result<()> {
    match command {
        RootCommand::Enable { install, to } => {
            root::check_absent(&to)?;
            let client = Target::from_args(target)?.client()?;
            let (configuration, checkpoint) = client.configuration().await?;
            let (installation, module) = installation::read(&install, &configuration.contracts)?;
            let statement = root::enable(configuration, checkpoint, installation)?;
            client.upload_module(module).await?;
            write_draft(&statement, &to, json)
        }
        RootCommand::Recover { node_dir, voter, learner, successor, to } => {
            root::check_absent(&to)?;
            let survivors = Membership {
                voters: voter.into_iter().collect(),
                learners: learner.into_iter().collect(),
            };
            let statement = root::recover(&channel_dir(node_dir, target), survivors, &successor)?;
            write_draft(&statement, &to, json)
        }
        RootCommand::Show { file } => {
            match Document::read(&file)? {
                Document::Statement(statement) => print::decision(&Decision::of(&statement)?, json),
                Document::Call(call) => print::call(&call.request, json),
            }
            Ok(())
        }
        RootCommand::Sign { file, root_key, against, unverified } => {
            let key = keyfile::read_signing_key(&root_key)?;
            let (member, decision) = root::sign(&file, &key, against.as_deref(), unverified)?;
            print::decision(&decision, json);
            if !json {
                output::line(format_args!(
                    "\nAdded the signature of {member} to {}",
                    file.display()
                ));
            }
            Ok(())
        }
        RootCommand::Submit { file } => submit(&file, target, json).await,
        RootCommand::Apply { file, node_dir } => {
            let applied = root::apply(&file, &channel_dir(node_dir, target))?;
            print::applied(&applied, json);
            if applied.outcome != Outcome::BeyondCut {
                return Ok(());
            }
            let message = format!(
                "the ledger of node {} continues beyond the cut, with {} more transactions; the ledger was not changed",
                applied.node,
                applied.lost.len()
            );
            let hint = "if no node has applied the statement, draft it again at this node. Otherwise, replace this node \
                        and submit the lost changes again";
            Err(Failure::failed("beyond-cut", message, hint).into())
        }
        RootCommand::Rotate(call) => write_call(&call, RootChange::RotateRoot, json),
        RootCommand::EnrolAdmin { call, revoke_others } => {
            write_call(&call, RootChange::EnrolAdmin { revoke_others }, json)
        }
    }
}

/// Returns the directory of the channel that `--channel` selects in a node's directory.
fn channel_dir(node_dir: PathBuf, target: &TargetArgs) -> PathBuf {
    let below = Path::new(CHANNELS_DIRECTORY).join(&target.channel);
    if target.channel == MAIN_CHANNEL || node_dir.ends_with(&below) {
        node_dir
    } else {
        node_dir.join(below)
    }
}

fn write_draft(statement: &StatementFile, to: &Path, json: bool) -> anyhow::Result<()> {
    let decision = Decision::of(statement)?;
    root::write_new(to, &cbor::encode(statement))?;
    print::decision(&decision, json);
    if !json {
        output::line(format_args!(
            "\nWrote {}. Members sign it with `precinto root sign`",
            to.display()
        ));
    }
    Ok(())
}

fn write_call(args: &CallArgs, change: RootChange, json: bool) -> anyhow::Result<()> {
    let channel = read_genesis(&args.genesis)?.hash();
    let key = keyfile::read_signing_key(&args.root_key)?;
    let call = root::call(channel, &args.member, change, &key, &args.new_key, &args.to)?;
    print::call(&call.request, json);
    if !json {
        let (key, to) = (args.new_key.display(), args.to.display());
        output::line(format_args!(
            "\nCreated {key}. The key takes effect when an admin runs `precinto root submit {to}`"
        ));
    }
    Ok(())
}

async fn submit(file: &Path, target: &TargetArgs, json: bool) -> anyhow::Result<()> {
    let document = Document::read(file)?;
    if let Document::Statement(statement) = &document
        && matches!(statement.signed.statement.action, RootAction::Recover(_))
    {
        let hint = "run `precinto root apply` at each stopped survivor and at each successor";
        return Err(Failure::failed(
            code::BAD_ROOT_STATEMENT,
            "a recovery cannot be submitted",
            hint,
        )
        .into());
    }
    let client = Target::from_args(target)?.client()?;
    let answer = match &document {
        Document::Statement(statement) => client.submit_root_statement(&statement.signed).await?,
        Document::Call(call) => client.submit_root_call(call).await?,
    };
    let (transaction, height) = (answer.transaction.0.to_hex(), answer.height);
    output::result(
        json,
        &json!({ "transaction": transaction, "height": height }),
        format_args!("Committed transaction {transaction} in block {height}"),
    );
    Ok(())
}

/// Gives a refusal its code.
fn explained(error: anyhow::Error) -> anyhow::Error {
    let message = format!("{error:#}");
    if let Some(objection) = error.downcast_ref::<Objection>() {
        return Failure::failed(objection.code, message, "").into();
    }
    match error.downcast_ref::<StorageError>() {
        Some(StorageError::InUse { .. }) => {
            Failure::usage("node-running", message, "stop the node, then repeat the command").into()
        }
        _ => error,
    }
}
