//! The commands that inspect a node's audit trail.

use std::{fs::File, io::BufReader, path::PathBuf};

use anyhow::{Context, bail};
use clap::{Args, Subcommand};
use precinto_client::{AuditKind, types::AuditFilter};
use precinto_member::audit::{self, Gap, Head};
use precinto_wire::additions;

use crate::{
    output::{
        self, Table,
        received::{Receive, Received},
    },
    target::Target,
};

/// Number of lines per request; the API's maximum.
const PAGE_SIZE: u32 = 100;

/// The subcommands that inspect the audit trail.
#[derive(Debug, Subcommand)]
pub enum TrailCommand {
    /// List the audit trail's entries for reads of records
    Reads(Filter),
    /// List the audit trail's entries for logins, account changes and changes to saved mappings
    Accounts(Filter),
    /// Verify that audit trail files are unchanged; needs no node
    Verify {
        /// Files of one audit trail (audit/trail-*.jsonl), oldest first
        #[arg(required = true)]
        files: Vec<PathBuf>,
    },
}

/// Options that select entries of the audit trail.
#[derive(Debug, Args)]
pub struct Filter {
    /// Only entries of this account
    #[arg(long)]
    of: Option<String>,
    /// Only entries at or after this time (Unix time in milliseconds)
    #[arg(long)]
    from_ms: Option<u64>,
    /// Only entries before this time (Unix time in milliseconds)
    #[arg(long)]
    to_ms: Option<u64>,
}

/// Runs an audit trail subcommand.
pub async fn run(command: TrailCommand, target: &Target, json: bool) -> anyhow::Result<()> {
    let (kind, filter) = match command {
        TrailCommand::Reads(filter) => (AuditKind::Reads, filter),
        TrailCommand::Accounts(filter) => (AuditKind::Accounts, filter),
        TrailCommand::Verify { files } => return verify(&files, json),
    };
    let client = target.client()?;
    let Filter { of: account, from_ms, to_ms } = filter;
    let mut filter = AuditFilter { account, from_ms, to_ms, after: None, limit: Some(PAGE_SIZE) };
    let mut entries = Received::empty_list();
    let (node, head_seq, head_hash) = loop {
        let page = client.audit(kind, &filter).keep_json().await?;
        let extra_fields: additions::AuditPage<Gap> = page.decode()?;
        if let Some(first_seq) =
            extra_fields.first_seq.filter(|it| *it > 1 && filter.after.is_none())
        {
            output::notice(format_args!(
                "note: the lines before {first_seq} were moved away from the node, and are not listed"
            ));
        }
        if filter.after.is_none() {
            for gap in &extra_fields.gaps {
                output::notice(format_args!("warning: {}", describe_gap(gap)));
            }
            for other in &extra_fields.other_nodes {
                output::notice(format_args!(
                    "warning: {} [trail-elsewhere]",
                    describe_unsearched(other)
                ));
            }
        }
        let page = entries.append_page(page, "entries", |it| &mut it.entries);
        match page.next {
            Some(next) => filter.after = Some(next),
            None => break (extra_fields.node, page.head_seq, page.head_hash),
        }
    };
    if json {
        output::json(&entries);
        return Ok(());
    }
    let mut table = Table::new(["TIME (UTC)", "ACCOUNT", "ROUTE", "REQUEST", "HEIGHT", "RESULTS"]);
    for (index, entry) in entries.value.into_iter().enumerate() {
        let epoch = entries.json["entries"][index]["epoch"].as_u64();
        let epoch = epoch.map(|it| format!("@{it}")).unwrap_or_default();
        table.row([
            output::time(entry.time_ms),
            entry.account,
            entry.route,
            entry.asked.to_string(),
            entry.height.map(|height| format!("{height}{epoch}")).unwrap_or_default(),
            entry.results.map(|results| results.to_string()).unwrap_or_default(),
        ]);
    }
    output::table(&table);
    let of_node = node.map(|it| format!(" of node {it}")).unwrap_or_default();
    output::line(format_args!("The trail{of_node} ends with line {head_seq}, hash {head_hash}"));
    Ok(())
}

/// Verifies the hash chain of audit trail files.
pub fn verify(files: &[PathBuf], json: bool) -> anyhow::Result<()> {
    let mut chain_end: Option<Head> = None;
    let mut line_count = 0;
    let mut gaps = Vec::new();
    for path in files {
        let name = path.display();
        let file = File::open(path).with_context(|| format!("cannot read {name}"))?;
        let checked = audit::verify(BufReader::new(file), &mut chain_end, &mut gaps);
        line_count += checked.with_context(|| format!("{name} failed verification"))?;
    }
    let Some(Head { seq, hash }) = chain_end else {
        bail!("these files contain no audit trail entries")
    };
    let first_seq = seq + 1 - line_count;
    let hash = hash.to_string();
    output::result(
        json,
        &serde_json::json!({ "lines": line_count, "first_seq": first_seq, "head_seq": seq, "head_hash": hash, "gaps": gaps }),
        format_args!(
            "{line_count} lines are intact, from {first_seq} to {seq}; the last hash is {hash}"
        ),
    );
    for gap in gaps.iter().filter(|_| !json) {
        output::line(format_args!("GAP: {}", describe_gap(gap)));
    }
    Ok(())
}

fn describe_unsearched(
    &additions::UnsearchedNode { node, retired }: &additions::UnsearchedNode,
) -> String {
    match retired {
        true => format!(
            "The trail of the retired node {node} was not searched, unless an operator has copied it to this node. Search that node's files."
        ),
        false => format!("The trail of node {node} was not searched. Repeat the search there."),
    }
}

fn describe_gap(&Gap { old_node, node, from_ms, to_ms, seq }: &Gap) -> String {
    let from = if from_ms == 0 { "its first start".into() } else { output::time(from_ms) };
    format!(
        "node {node} replaced node {old_node}, whose lines from {from} to {} UTC are missing. From line {seq} on, the \
         trail of node {old_node} has other lines under the same numbers",
        output::time(to_ms)
    )
}
