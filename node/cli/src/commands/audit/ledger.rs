//! Re-execution of a whole ledger.
//!
//! Here, a *finding* is a discrepancy that the audit detects.

use std::{
    fs,
    path::{Path, PathBuf},
    sync::Arc,
};

use anyhow::Context;
use clap::Args;
use precinto_admin::audit::{
    AuditedRecovery, Auditor, RunningNode, Source, StoppedNode, Summary, UnusableSource, Verdict,
};
use precinto_protocol::{hash::Hash, keys::SigningKey};
use precinto_server::{
    genesis::read_genesis,
    keyfile,
    node_config::{NODE_FILE, NodeConfig},
};
use precinto_storage::StorageError;
use tokio::{runtime::Handle, task::spawn_blocking};

use crate::{
    exit::{Failure, ProblemsFound},
    output::{self, Table, progress::Progress},
    target::{Target, TargetArgs},
};

/// Name of the signed summary in the audit's directory.
const SUMMARY_FILE: &str = "summary.note";
/// Name of the unsigned summary, which is written if the auditor specifies no key.
const UNSIGNED_FILE: &str = "summary.json";

/// Options of a ledger audit.
#[derive(Debug, Args)]
pub struct LedgerArgs {
    /// Source of the ledger: the address of a node (https://host:port; first log in there as an
    /// auditor, or specify --token-file), or the directory of a stopped node
    #[arg(long, value_name = "URL|DIR", required_unless_present = "check")]
    from: Option<String>,
    /// The network's genesis.cbor, from a source that you trust; the audit verifies everything else
    /// against this file
    #[arg(long, value_name = "FILE", required_unless_present = "check")]
    genesis: Option<PathBuf>,
    /// Working directory of the audit; use the same directory to resume an interrupted audit or to
    /// continue with new blocks
    #[arg(
        long = "output",
        short = 'o',
        alias = "to",
        value_name = "DIR",
        required_unless_present = "check"
    )]
    to: Option<PathBuf>,
    /// Auditor's key file, enrolled with `precinto identity enrol`. With a key, the audit writes a
    /// signed summary.note to its directory; without one, it writes summary.json
    #[arg(long, value_name = "FILE")]
    key: Option<PathBuf>,
    /// Verify the signature of an audit summary and show the summary, without running an audit
    #[arg(long, value_name = "SUMMARY", conflicts_with_all = ["from", "genesis", "to", "key"])]
    check: Option<PathBuf>,
}

/// Audits a ledger, or checks a summary. The exit code is 0 without findings, 1 with findings, and
/// 3 if no majority of the members has signed the newest blocks yet.
pub async fn run(args: LedgerArgs, target: &TargetArgs, json: bool) -> anyhow::Result<()> {
    if let Some(file) = &args.check {
        let summary = Summary::read(file)?;
        print(&summary, json);
        return Ok(());
    }
    let required_by_clap = "clap requires this option unless --check is specified";
    let from = args.from.expect(required_by_clap);
    let audit_dir = args.to.expect(required_by_clap);
    let genesis = read_genesis(&args.genesis.expect(required_by_clap))?;
    // Read the key first, so that a bad key file is reported before an audit that may take hours.
    let key = args.key.as_deref().map(keyfile::read_signing_key).transpose()?;
    let source = open_source(&from, target, genesis.hash())?;
    let directory = audit_dir.clone();
    let audit = move || {
        let mut progress = Progress::new("Auditing blocks", None, !json);
        let mut start_height = None;
        Auditor::open(&directory, &genesis, source)?.run(&mut |height, newest_height| {
            let start_height = *start_height.get_or_insert(height - 1);
            progress.set_total((newest_height - start_height) as usize);
            progress.add(1);
        })
    };
    let summary = spawn_blocking(audit).await?.map_err(explain_error)?;
    save(&summary, key.as_ref(), &audit_dir)?;
    print(&summary, json);
    match summary.verdict {
        Verdict::Clean => Ok(()),
        Verdict::Differs => Err(ProblemsFound.into()),
        Verdict::Unconfirmed => {
            let message = format!(
                "the blocks from height {} onward are not signed by a majority of the members, according to {from}",
                summary.confirmed + 1
            );
            let hint = "repeat the audit with the same directory, either later or from another member's node";
            Err(Failure::retry("unconfirmed", message, hint).into())
        }
    }
}

/// Opens the ledger to audit. `from` is the URL of a running node, or the directory of a stopped
/// node.
fn open_source(from: &str, target: &TargetArgs, genesis: Hash) -> anyhow::Result<Arc<dyn Source>> {
    if !from.contains("://") {
        let config = NodeConfig::read(&Path::new(from).join(NODE_FILE))?;
        return Ok(Arc::new(StoppedNode::open(config, &genesis).map_err(explain_error)?));
    }
    let client = Target::remote(from, target)?.client()?;
    Ok(Arc::new(RunningNode { url: from.to_owned(), client, runtime: Handle::current() }))
}

/// Adds an error code and a hint to the known errors of an audit.
pub(crate) fn explain_error(error: anyhow::Error) -> anyhow::Error {
    let message = format!("{error:#}");
    if let Some(unusable) = error.downcast_ref() {
        return match unusable {
            UnusableSource::OtherNetwork { .. } => Failure::usage(
                "other-network",
                message,
                "specify that network's genesis with --genesis",
            )
            .into(),
            UnusableSource::MissingEarlyBlocks { .. } => {
                let hint = "this node started from a snapshot: let it run until it has fetched the history, or audit another node";
                Failure::failed("history-not-held", message, hint).into()
            }
        };
    }
    match error.downcast_ref() {
        Some(StorageError::InUse { .. }) => {
            let hint = "to audit a running node, specify its address; concurrent audits need separate directories";
            Failure::usage("in-use", message, hint).into()
        }
        Some(StorageError::Foreign { .. }) => {
            Failure::usage("other-network", message, "use a separate directory for each network")
                .into()
        }
        _ => error,
    }
}

fn save(summary: &Summary, key: Option<&SigningKey>, directory: &Path) -> anyhow::Result<()> {
    let (file, text) = match key {
        Some(key) => (directory.join(SUMMARY_FILE), summary.sign(key)),
        None => (directory.join(UNSIGNED_FILE), serde_json::to_string_pretty(summary)? + "\n"),
    };
    fs::write(&file, text).with_context(|| format!("cannot write {}", file.display()))
}

pub(crate) fn print(summary: &Summary, json: bool) {
    if json {
        return output::json(summary);
    }
    let mut table = Table::new(["NODE", "MEMBER", "SIGNATURES MATCH UP TO"]);
    for signer in &summary.signers {
        let height = signer.height.map(|height| format!("block {height}"));
        let height = height.unwrap_or_else(|| "-".into());
        table.row([signer.node.to_string(), signer.member.clone(), height]);
    }
    output::table(&table);
    if !summary.findings.is_empty() {
        let mut table = Table::new(["BLOCK", "FINDING", "SOURCE", "DETAIL"]);
        for finding in summary.findings.iter().cloned() {
            table.row([finding.height.to_string(), finding.code, finding.source, finding.detail]);
        }
        output::line(format_args!(""));
        output::table(&table);
    }
    let Summary { network, channel, source, height, transactions, confirmed, majority, .. } =
        summary;
    let time = output::time(summary.time_ms);
    output::line(format_args!(
        "\nNetwork {network}, genesis {channel}, from {source}\nRe-executed {transactions} transactions in {height} \
         blocks, up to {time}\nAt least {majority} members signed the same history up to \
         block {confirmed}"
    ));
    for AuditedRecovery { epoch, height } in &summary.recoveries {
        output::line(format_args!("A recovery started epoch {epoch} at block {height}"));
    }
    let verdict = match summary.verdict {
        Verdict::Clean => "No differences found",
        Verdict::Unconfirmed => "No differences found, but the newest blocks are not confirmed",
        Verdict::Differs => {
            "Differences found: the evidence is in findings/ in the audit's directory"
        }
    };
    output::line(format_args!("{verdict}"));
    if let Some(key) = summary.auditor_key() {
        let key = key.key_id();
        output::line(format_args!(
            "Signed by key {key} (run `precinto identity list` to find its owner)"
        ));
    }
}
