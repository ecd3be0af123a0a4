//! `precinto root recover`, and the heights that it compares.

use std::path::{Path, PathBuf};

use clap::Args;
use precinto_admin::root::{self, Decision};
use precinto_protocol::{cbor, identity::NodeId, membership::Membership};
use precinto_server::node_config::NODE_FILE;
use serde_json::json;

use super::{channel_dir, print, write_statement};
use crate::{exit::Failure, output, target::TargetArgs};

#[allow(missing_docs, reason = "a doc comment here would become the command's help")]
#[derive(Debug, Args)]
pub struct RecoverArgs {
    /// Archive of the longest ledger (see `precinto node archive`), or the directory of the stopped
    /// survivor that has this ledger
    node_dir: PathBuf,
    /// Surviving node that becomes a voter, or successor that starts from the archive; may be
    /// repeated
    #[arg(long, value_name = "NODE", required = true)]
    voter: Vec<NodeId>,
    /// Surviving node that becomes a learner; may be repeated
    #[arg(long, value_name = "NODE")]
    learner: Vec<NodeId>,
    /// The file replace-node.cbor of a successor, which is a node that replaces a lost one (see
    /// `precinto node restore`); may be repeated
    #[arg(long, value_name = "FILE")]
    successor: Vec<PathBuf>,
    /// The height of a survivor or a backup, from `precinto root show NODE_DIR --output FILE`; may
    /// be repeated
    #[arg(long, value_name = "FILE")]
    height: Vec<PathBuf>,
    /// Draft the statement although a --height shows a longer ledger
    #[arg(long, requires = "height")]
    accept_loss: bool,
    /// Statement file to create
    #[arg(long = "output", short = 'o', alias = "to", value_name = "FILE")]
    to: PathBuf,
}

/// Drafts a recovery.
pub(super) fn draft(args: RecoverArgs, target: &TargetArgs, json: bool) -> anyhow::Result<()> {
    let RecoverArgs { node_dir, voter, learner, successor, height, accept_loss, to } = args;
    root::check_absent(&to)?;
    let supplied = height.iter().map(|it| root::read_height(it));
    let supplied = supplied.collect::<anyhow::Result<Vec<_>>>()?;
    let survivors =
        Membership { voters: voter.into_iter().collect(), learners: learner.into_iter().collect() };
    let dir = channel_dir(node_dir, target);
    // This is the directory that contains the output file.
    let scratch_dir = to.with_file_name(".");
    let (mut statement, audit) = root::draft_recovery(&dir, survivors, &successor, &scratch_dir)?;
    let mut heights = supplied.clone();
    // The height of a read-only archive stays unknown.
    heights.extend(root::measure_height(&dir).ok());
    // A request that is still in its successor's directory needs no file for the height. If that
    // successor is already running, as in another channel, its height stays unknown.
    let successor_dirs = successor.iter().filter_map(|request| request.parent());
    let successor_dirs = successor_dirs.filter(|dir| dir.join(NODE_FILE).exists());
    heights.extend(successor_dirs.filter_map(|dir| root::measure_height(dir).ok()));
    root::add_heights(&mut statement, heights)?;

    let decision = Decision::from_statement(&statement)?;
    // Only --height leads to a refusal, so that the released form of the command still succeeds.
    if let Some(advice) = print::longer_ledger(&decision)
        && !(supplied.is_empty() || accept_loss)
    {
        let hint = "draft the recovery from an archive of that ledger. If nobody can supply the archive, repeat this \
                    command with --accept-loss";
        return Err(Failure::failed("longer-ledger", advice, hint).into());
    }
    if let Some(audit) = audit {
        output::notice(format_args!(
            "Audited the archive: it ends with block {} of {} UTC, and a majority of the members signed it up to block {}",
            audit.height,
            output::time(audit.time_ms),
            audit.confirmed
        ));
    }
    write_statement(&statement, &to, json)
}

/// Shows the height of the ledger in a directory, and writes it to `file` for the other members.
pub(super) fn show_height(dir: &Path, file: Option<&Path>, json: bool) -> anyhow::Result<()> {
    let ledger = root::measure_height(dir)?;
    if let Some(file) = file {
        root::write_new(file, &cbor::encode(&ledger))?;
    }
    let fields = json!({
        "channel": ledger.channel.to_hex(),
        "node": ledger.node,
        "is_backup": ledger.is_backup,
        "epoch": ledger.epoch,
        "height": ledger.height,
        "time_ms": ledger.time_ms,
        "unexecuted": ledger.unexecuted,
    });
    let end =
        print::ledger_end(ledger.is_backup, (ledger.height, ledger.time_ms), ledger.unexecuted);
    let written = file.map(|it| format!("\nWrote {}", it.display())).unwrap_or_default();
    output::result(json, &fields, format_args!("Node {}: {end}{written}", ledger.node));
    Ok(())
}
