//! `precinto table`: publishes, lists and compares the versions of reference tables.

mod correlate;
mod diff;
mod publish;
mod published;

use std::{fs, path::PathBuf};

use anyhow::Context;
use clap::Subcommand;
use precinto_client::{Client, ProofOf, types::TableVersion};
use precinto_import::tables::Layout;

use super::tx::report;
use crate::{
    TRANSACTION_TIMEOUT,
    output::{
        self, Table,
        received::{Receive, Received},
    },
    proof::ProofArgs,
    target::Target,
};

/// The subcommands of `precinto table`. Reference tables are nomenclatures, rates, codes and
/// schemas. The ledger has the SHA-256 hash of each version, and the nodes store the files.
#[derive(Debug, Subcommand)]
pub enum TableCommand {
    /// Publish a version of a table
    Publish(publish::Publish),
    /// List the tables of all members
    List,
    /// Show the version of a table that is in force on a date
    Show {
        /// Owner and name of the table
        #[arg(value_name = "OWNER/NAME", value_parser = parse_table_name)]
        table: (String, String),
        /// Date on which the version is in force, YYYY-MM-DD; default: today
        #[arg(long = "effective", alias = "day", value_name = "DATE")]
        day: Option<String>,
        /// Use only data recorded up to this time: a date (end of that day) or a time; default: now
        #[arg(long, value_name = "TIME")]
        known: Option<String>,
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        proof: ProofArgs,
    },
    /// List all versions of a table by start date, latest first
    Versions {
        /// Owner and name of the table
        #[arg(value_name = "OWNER/NAME", value_parser = parse_table_name)]
        table: (String, String),
    },
    /// Withdraw a version that was published by mistake; the previous version applies again
    Withdraw {
        /// Name of the table
        name: String,
        /// Version number, as shown by `table versions`
        number: u64,
        /// Reason for the withdrawal, as free text
        #[arg(long)]
        reason: String,
        /// Treat the table as common to all members; needs the role `supervisor` and the consent of
        /// another member
        #[arg(long)]
        common: bool,
    },
    /// Compare the versions of a table that are in force on two dates
    Diff(diff::Diff),
    /// Download the file of the version that is in force on a date
    Fetch {
        /// Owner and name of the table
        #[arg(value_name = "OWNER/NAME", value_parser = parse_table_name)]
        table: (String, String),
        /// Date on which the version is in force, YYYY-MM-DD; default: today
        #[arg(long = "effective", alias = "day", value_name = "DATE")]
        day: Option<String>,
        /// Output file
        #[arg(long = "output", short = 'o', alias = "to", value_name = "FILE")]
        to: PathBuf,
    },
    /// Convert codes from one edition of the Harmonized System (HS) to another
    Correlate(correlate::Correlate),
}

/// Parses `OWNER/NAME`, where the owner is a member's id or `common`.
fn parse_table_name(text: &str) -> Result<(String, String), String> {
    let parts = text.split_once('/').filter(|(owner, name)| !owner.is_empty() && !name.is_empty());
    let (owner, name) = parts.ok_or("write owner and name, as in common/hs or uy-dna/tariff")?;
    Ok((owner.into(), name.into()))
}

/// Runs a `table` subcommand.
pub async fn run(command: TableCommand, target: &Target, json: bool) -> anyhow::Result<()> {
    // Create the client only on demand, because a dry run of `publish` needs no node.
    let client = || target.client();
    match command {
        TableCommand::Publish(publish) => publish.run(target, json).await,
        TableCommand::List => list_tables(&client()?, json).await,
        TableCommand::Show { table: (owner, name), day, known, proof } => {
            let client = client()?;
            let day = day.as_deref();
            let known = known.as_deref();
            let started_ms = proof.ledger_time_ms(&client).await?;
            let version = client.table_in_force(&owner, &name, day, known).keep_json().await?;
            if json {
                output::json(&version);
            } else {
                print_version(&version);
            }
            proof
                .write_at(
                    &client,
                    ProofOf::Table { owner: &owner, name: &name },
                    started_ms,
                    [day, known],
                )
                .await
        }
        TableCommand::Versions { table: (owner, name) } => {
            list_versions(&client()?, &owner, &name, json).await
        }
        TableCommand::Withdraw { name, number, reason, common } => {
            let transaction = client()?
                .withdraw_table(&name, number, &reason, common, Some(TRANSACTION_TIMEOUT))
                .keep_json()
                .await?;
            report(&transaction, json)
        }
        TableCommand::Diff(diff) => diff.run(&client()?, json).await,
        TableCommand::Fetch { table: (owner, name), day, to } => {
            let client = client()?;
            let version =
                client.table_in_force(&owner, &name, day.as_deref(), None).keep_json().await?;
            let file = client.table_file(&owner, &name, &version.digest).await?;
            fs::write(&to, file).with_context(|| format!("cannot write {}", to.display()))?;
            if json {
                output::json(&version);
            }
            Ok(())
        }
        TableCommand::Correlate(correlate) => correlate.run(&client()?, json).await,
    }
}

async fn list_tables(client: &Client, json: bool) -> anyhow::Result<()> {
    let mut tables = Received::empty_list();
    let mut cursor = None::<String>;
    loop {
        let page = client.tables(cursor.as_deref()).keep_json().await?;
        cursor = tables.append_page(page, "tables", |it| &mut it.tables).next;
        if cursor.is_none() {
            break;
        }
    }
    if json {
        output::json(&serde_json::json!({ "tables": tables }));
        return Ok(());
    }
    let mut table = Table::new(["TABLE", "KIND", "CHANGED (UTC)"]);
    for entry in tables.value {
        table.row([
            format!("{}/{}", entry.owner, entry.name),
            entry.kind,
            output::time(entry.changed_ms),
        ]);
    }
    output::table(&table);
    Ok(())
}

async fn list_versions(client: &Client, owner: &str, name: &str, json: bool) -> anyhow::Result<()> {
    let mut all_versions = Received::empty_list();
    let mut cursor = None::<String>;
    loop {
        let page = client.table_versions(owner, name, cursor.as_deref()).keep_json().await?;
        cursor = all_versions.append_page(page, "versions", |it| &mut it.versions).next;
        if cursor.is_none() {
            break;
        }
    }
    if json {
        output::json(&serde_json::json!({ "versions": all_versions }));
        return Ok(());
    }
    let headings = ["NUMBER", "VERSION", "IN FORCE FROM", "ROWS", "PUBLISHED (UTC)", "WITHDRAWN"];
    let mut table = Table::new(headings);
    for version in all_versions.value {
        table.row([
            version.number.to_string(),
            version.label,
            version.effective,
            version.rows.to_string(),
            output::time(version.published_ms),
            version.withdrawn.unwrap_or_default(),
        ]);
    }
    output::table(&table);
    Ok(())
}

fn print_version(version: &TableVersion) {
    let TableVersion { number, label, effective, digest, rows, source, .. } = version;
    output::line(format_args!("version    {label}, in force from {effective} (number {number})"));
    output::line(format_args!("published  {} UTC", output::time(version.published_ms)));
    output::line(format_args!("file       {rows} rows, SHA-256 {digest}"));
    // The field `source` can hold the file's layout too, which is printed on its own line.
    let (source, layout) = Layout::split(source).unwrap_or((source, None));
    if let Some(layout) = layout {
        output::line(format_args!("layout     {layout}"));
    }
    if !source.is_empty() {
        output::line(format_args!("source     {source}"));
    }
    if let Some(reason) = &version.withdrawn {
        output::line(format_args!("withdrawn  later, reason: {reason}"));
    }
}
