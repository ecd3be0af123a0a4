//! `precinto root`: decisions that members sign offline with their root keys.

mod print;
mod recover;
mod submit;

use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};
use clap::{Args, Subcommand};
use precinto_admin::{
    member_key::MemberKey,
    root::{self, Decision, Document, NextKey, Outcome, SealFile, StatementFile},
    setup::installation::{self, BuiltContract},
};
use precinto_protocol::{
    cbor,
    governance::{Objection, RootChange},
};
use precinto_server::node_config::{CHANNELS_DIRECTORY, MAIN_CHANNEL};
use precinto_storage::StorageError;

use super::key::report_location;
use crate::{
    exit::Failure,
    output,
    target::{Target, TargetArgs},
};

/// A step of a procedure that needs root keys.
#[derive(Debug, Subcommand)]
pub enum RootCommand {
    /// Draft the statement that enables governance, and upload the module to the target node. Use
    /// this if the network's governance contract does not support proposals; needs the role admin
    Enable {
        /// The new governance module; its manifest (.toml) must be beside it
        #[arg(long, value_name = "MODULE.wasm")]
        install: PathBuf,
        /// Statement file to create
        #[arg(long = "output", short = 'o', alias = "to", value_name = "FILE")]
        to: PathBuf,
    },
    /// Draft the statement that replaces a broken governance module, and upload the module to the
    /// target node; needs the role admin
    Repair {
        /// The working governance module (see `precinto contract export`); its manifest (.toml)
        /// must be beside it
        #[arg(long, value_name = "MODULE.wasm")]
        install: PathBuf,
        /// Statement file to create
        #[arg(long = "output", short = 'o', alias = "to", value_name = "FILE")]
        to: PathBuf,
    },
    /// Draft the statement that replaces the lost root key of the target node's member
    ReplaceKey {
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        next: NextKeyArgs,
        /// Statement file to create
        #[arg(long = "output", short = 'o', alias = "to", value_name = "FILE")]
        to: PathBuf,
    },
    /// Draft the seal that `precinto status` reports as stuck, so that members can complete it with
    /// their root keys
    Seal {
        /// Seal file to create
        #[arg(long = "output", short = 'o', alias = "to", value_name = "FILE")]
        to: PathBuf,
    },
    /// Draft the statement that recovers a channel after at least half of its voters are lost.
    /// Every node that you do not specify is retired
    Recover(recover::RecoverArgs),
    /// Show what a statement, a seal or a root call decides, and who has signed. For a directory,
    /// show the height of its ledger
    Show {
        /// The statement or root call, or the directory of a stopped node, a successor or an
        /// archive
        file: PathBuf,
        /// Write the directory's height to this new file, for `precinto root recover --height`
        #[arg(long, short, value_name = "FILE")]
        output: Option<PathBuf>,
    },
    /// Add your member's signature to a statement or a seal, or the new key's signature to a root
    /// call, offline
    Sign {
        /// The statement, seal or root call; the signature is added in place. Calls for additional
        /// channels (FILE.CHANNEL, in the same directory) are signed too
        file: PathBuf,
        /// Your member's root key, or the new key that the file registers: a file or a PKCS#11 URI
        #[arg(long, visible_alias = "key", value_name = "KEY")]
        root_key: PathBuf,
        /// Verify a recovery or a seal against this directory before signing: either an audit's
        /// working directory (its --output) or a stopped node's directory
        #[arg(long, value_name = "DIR")]
        against: Option<PathBuf>,
        /// Sign a recovery or a seal without verifying it. You then trust that the drafting
        /// member's history and state are correct
        #[arg(long, conflicts_with = "against")]
        unverified: bool,
    },
    /// Submit a signed statement, a seal or a root call through the target node; needs the role
    /// admin
    Submit {
        /// The statement or root call. Calls for additional channels (FILE.CHANNEL, in the same
        /// directory) are submitted too
        file: PathBuf,
    },
    /// Apply a signed recovery to a stopped survivor or to a successor
    Apply {
        /// The recovery statement
        file: PathBuf,
        /// Directory of the node
        node_dir: PathBuf,
        /// Directory of the archive from which the statement was drafted; a node that was named
        /// with --voter or --learner takes the blocks that it lacks from there
        #[arg(long, value_name = "DIR")]
        archive: Option<PathBuf>,
    },
    /// Create the root call that replaces your member's root key, offline; submit the call within 7
    /// days
    Rotate(CallArgs),
    /// Create the root call that enrols an admin key, offline; submit the call within 7 days
    EnrolAdmin {
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        call: CallArgs,
        /// Revoke the member's other admin keys
        #[arg(long)]
        revoke_others: bool,
    },
}

/// The options that specify the key to register.
#[derive(Debug, Args)]
pub struct NextKeyArgs {
    /// New key from `precinto key create` (required): its public file, or the key itself. If you
    /// pass the public file, sign with the new key afterwards, using `precinto root sign`
    #[arg(long, value_name = "KEY", required_unless_present = "new_key")]
    key: Option<PathBuf>,
    /// Deprecated: use `key create` and --key. Key file or PKCS#11 URI to create; a file gets a
    /// passphrase only if the command also opens a protected root key
    #[arg(long, value_name = "KEY", conflicts_with = "key", hide = crate::help::hides_deprecated())]
    new_key: Option<PathBuf>,
}

impl NextKeyArgs {
    fn selected(&self) -> anyhow::Result<NextKey<'_>> {
        match &self.new_key {
            Some(name) => Ok(NextKey::Generated(name)),
            None => self.key.as_deref().map(NextKey::Existing).context("--key is required"),
        }
    }
}

/// The arguments of a root call.
#[derive(Debug, Args)]
pub struct CallArgs {
    /// The network's genesis.cbor; repeat the option for each additional channel. If the first
    /// file's directory contains nodes of your member, their channels are included automatically
    #[arg(long, value_name = "FILE", required = true)]
    genesis: Vec<PathBuf>,
    /// Your member's id
    #[arg(long, value_name = "ID")]
    member: String,
    /// Your member's current root key: a file or a PKCS#11 URI
    #[arg(long, value_name = "KEY")]
    root_key: PathBuf,
    #[command(flatten)]
    next: NextKeyArgs,
    /// Root call file to create; the call for an additional channel is written to FILE.CHANNEL
    #[arg(long = "output", short = 'o', alias = "to", value_name = "FILE")]
    to: PathBuf,
}

/// Runs the command.
pub async fn run(command: RootCommand, target: &TargetArgs, json: bool) -> anyhow::Result<()> {
    dispatch(command, target, json).await.map_err(explain_error)
}

async fn dispatch(command: RootCommand, target: &TargetArgs, json: bool) -> anyhow::Result<()> {
    match command {
        RootCommand::Enable { ref install, ref to }
        | RootCommand::Repair { ref install, ref to } => {
            root::check_absent(to)?;
            let client = Target::from_args(target)?.client()?;
            let (configuration, checkpoint) = client.configuration().await?;
            let BuiltContract { installation, module, manifest } =
                installation::read(install, &configuration.contracts)?;
            let differences = manifest.policy_differences(&installation.name, |method| {
                configuration.contract(&installation.name)?.policy(method)
            });
            let draft_statement = if let RootCommand::Enable { .. } = command {
                root::draft_enable
            } else {
                root::draft_repair
            };
            let statement = draft_statement(configuration, checkpoint, installation.clone())?;
            client.upload_module(module.clone()).await?;
            installation::check_methods(&installation, &module)?;
            for difference in differences {
                output::notice(format_args!("warning: {difference}"));
            }
            write_statement(&statement, to, json)
        }
        RootCommand::ReplaceKey { next, to } => {
            root::check_absent(&to)?;
            let client = Target::from_args(target)?.client()?;
            let (configuration, checkpoint) = client.configuration().await?;
            let member = client.status().await?.member;
            let statement =
                root::draft_root_replacement(configuration, checkpoint, member, next.selected()?)?;
            if let Some(name) = &next.new_key {
                let has_passphrase = false;
                report_location(name, has_passphrase);
            }
            write_statement(&statement, &to, json)?;
            if statement.signed.signatures.is_empty() && !json {
                print::new_key_must_sign(&to);
            }
            Ok(())
        }
        RootCommand::Seal { to } => {
            root::check_absent(&to)?;
            let client = Target::from_args(target)?.client()?;
            let (configuration, _) = client.configuration().await?;
            let signers = configuration.signers;
            let file = SealFile { seal: client.draft_seal().await?, signers };
            write_draft(&Decision::from_seal(&file)?, &cbor::encode(&file), &to, json)
        }
        RootCommand::Recover(args) => recover::draft(args, target, json),
        RootCommand::Show { file, output } if file.is_dir() => {
            recover::show_height(&channel_dir(file, target), output.as_deref(), json)
        }
        RootCommand::Show { file, output } => {
            ensure!(
                output.is_none(),
                "--output needs a node's directory, but {} is none",
                file.display()
            );
            match Document::read(&file)? {
                Document::Statement(statement) => {
                    print::decision(&Decision::from_statement(&statement)?, json)
                }
                Document::Seal(seal) => print::decision(&Decision::from_seal(&seal)?, json),
                Document::Call(call) => print::call(&call, &[file.display().to_string()], json),
            }
            Ok(())
        }
        RootCommand::Sign { file, root_key, against, unverified } => {
            let key = MemberKey::open(&root_key)?;
            if let Document::Call(call) = Document::read(&file)? {
                ensure!(against.is_none(), "--against verifies recoveries and seals only");
                let calls = root::sign_calls(&file, call, &key)?;
                let files =
                    Vec::from_iter(calls.iter().map(|(path, _)| path.display().to_string()));
                print::call(&calls[0].1, &files, json);
                if !json {
                    output::line(format_args!(
                        "\nAdded the new key's signature to {}",
                        files.join(", ")
                    ));
                }
                return Ok(());
            }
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
        RootCommand::Submit { file } => submit::submit(&file, target, json).await,
        RootCommand::Apply { file, node_dir, archive } => {
            let archive = archive.map(|dir| channel_dir(dir, target));
            let dir = channel_dir(node_dir, target);
            if let Document::Statement(statement) = Document::read(&file)? {
                warn_of_newer_backup(&dir, &statement);
            }
            let report = root::apply(&file, &dir, archive.as_deref())?;
            print::recovery_report(&report, json)?;
            // The *cut* is the position at which a recovery truncates the ledger's log. `BeyondCut`
            // means that this node has executed transactions after the cut.
            if report.outcome != Outcome::BeyondCut {
                return Ok(());
            }
            let message = format!(
                "the ledger of node {} continues beyond the cut, with {} more transactions; the ledger was not changed",
                report.node,
                report.lost.len()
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

/// Returns the directory in which the node stores the channel selected by `--channel`.
fn channel_dir(node_dir: PathBuf, target: &TargetArgs) -> PathBuf {
    let relative_path = Path::new(CHANNELS_DIRECTORY).join(&target.channel);
    if target.channel == MAIN_CHANNEL || node_dir.ends_with(&relative_path) {
        node_dir
    } else {
        node_dir.join(relative_path)
    }
}

fn warn_of_newer_backup(node_dir: &Path, file: &StatementFile) {
    if let Some(warning) = root::newer_backup_warning(node_dir, &file.signed.statement.checkpoint) {
        output::notice(format_args!("warning: {warning}"));
    }
}

fn write_statement(statement: &StatementFile, path: &Path, json: bool) -> anyhow::Result<()> {
    write_draft(&Decision::from_statement(statement)?, &cbor::encode(statement), path, json)
}

fn write_draft(decision: &Decision, bytes: &[u8], path: &Path, json: bool) -> anyhow::Result<()> {
    root::write_new(path, bytes)?;
    print::decision(decision, json);
    if !json {
        output::line(format_args!(
            "\nWrote {}. Members sign it with `precinto root sign`",
            path.display()
        ));
    }
    Ok(())
}

fn write_call(args: &CallArgs, change: RootChange, json: bool) -> anyhow::Result<()> {
    let files = root::call_files(&args.genesis, &args.member, &args.to)?;
    let key = MemberKey::open(&args.root_key)?;
    let calls = root::write_calls(&files, &args.member, change, &key, args.next.selected()?)?;
    if let Some(name) = &args.next.new_key {
        report_location(name, key.is_protected());
    }
    let files: Vec<String> = files.iter().map(|(_, path)| path.display().to_string()).collect();
    print::call(&calls[0], &files, json);
    if !json {
        output::line(format_args!("\nCreated {}", files.join(", ")));
        if !root::is_signed_by_new_key(&calls[0]) {
            print::new_key_must_sign(&args.to);
        }
        output::line(format_args!(
            "The key takes effect when an admin runs `precinto root submit {}`\n\
             Each channel needs its own call. Keep the old key until `precinto status` reports no `channel-differs` at any of your nodes",
            args.to.display()
        ));
    }
    Ok(())
}

/// Adds an error code if a statement was refused or the node is still running. Returns other errors
/// unchanged.
pub(super) fn explain_error(error: anyhow::Error) -> anyhow::Error {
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
