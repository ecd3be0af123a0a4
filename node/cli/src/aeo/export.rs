//! `aeo export`: the authorizations of a member as a list that `aeo import` reads.

use std::{io::Write, path::PathBuf};

use anyhow::Context;
use clap::{Args, ValueEnum};
use precinto_client::{
    Client, Consistency,
    types::{ListFilter, StandingAuthorization},
};
use precinto_import::aeo::{COLUMNS, OPERATOR, STATUS_COLUMNS, WIDTH};

use super::list::Pages;
use crate::{
    members::known_member,
    output,
    progress::Progress,
    table_writer::{Destination, TableWriter, is_xlsx},
};

/// Authorizations of one page: the most that the interface gives.
const PAGE: u32 = 100;

/// `aeo export`.
#[derive(Debug, Args)]
pub struct Export {
    /// Member whose authorizations to export; default: the target node's member
    #[arg(long)]
    member: Option<String>,
    /// Include expired, revoked, withdrawn and annulled authorizations
    #[arg(long)]
    all: bool,
    /// Output format; default: xlsx for a file named *.xlsx, jsonl for standard output with --json, otherwise csv
    #[arg(long, value_enum)]
    format: Option<Format>,
    /// Output file; default: standard output
    #[arg(long, short, value_name = "FILE")]
    output: Option<PathBuf>,
}

/// How a list is written.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
enum Format {
    /// CSV (RFC 4180)
    Csv,
    /// One JSON object per line
    Jsonl,
    /// Excel workbook, with every value as text
    Xlsx,
}

/// What ended, or will not begin again.
const ENDED: [&str; 4] = ["expired", "revoked", "withdrawn", "annulled"];

impl Export {
    /// Writes the list.
    pub async fn run(mut self, client: &Client, json: bool) -> anyhow::Result<()> {
        if json && self.output.is_none() {
            self.format.get_or_insert(Format::Jsonl);
        }
        if self.output.as_deref().is_some_and(is_xlsx) {
            self.format.get_or_insert(Format::Xlsx);
        }
        let member = match &self.member {
            Some(member) => known_member(client, member).await.map(|()| member.clone())?,
            None => client.status().await?.member,
        };
        let filter = ListFilter {
            member: Some(member),
            asked: Consistency::Linearizable.into(),
            ..ListFilter::default()
        };
        let xlsx = self.format == Some(Format::Xlsx);
        let (destination, mut out) = Destination::open(self.output.as_deref(), xlsx)?;
        if self.format == Some(Format::Jsonl) {
            self.each(client, filter, |it| Ok(writeln!(out, "{}", object(it))?)).await?;
            out.flush().context("cannot write the export")?;
        } else {
            let headings = COLUMNS.into_iter().chain([OPERATOR]).chain(STATUS_COLUMNS);
            let mut table = TableWriter::new(out, xlsx, headings.map(|it| (it, false)))?;
            self.each(client, filter, |it| table.row(columns(it))).await?;
            table.finish()?;
        }
        destination.publish()?;
        if let Some(file) = self.output.filter(|_| json) {
            output::json(&serde_json::json!({ "file": file.display().to_string() }));
        }
        Ok(())
    }

    async fn each(
        &self,
        client: &Client,
        filter: ListFilter,
        mut write: impl FnMut(&StandingAuthorization) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let mut pages = Pages::new(client, filter);
        let mut progress = Progress::new("Exporting", None, self.output.is_some());
        while pages.more() {
            let (authorizations, _) = pages.next(PAGE).await?;
            progress.add(authorizations.len());
            authorizations
                .iter()
                .filter(|it| self.all || !ENDED.contains(&it.standing.as_str()))
                .try_for_each(&mut write)?;
        }
        Ok(())
    }
}

/// The columns of an authorization.
fn columns(standing: &StandingAuthorization) -> [String; WIDTH + STATUS_COLUMNS.len()] {
    let authorization = &standing.authorization;
    let terms = &authorization.terms;
    let yes = |yes: bool| if yes { "yes" } else { "no" }.to_owned();
    let (scheme, identifier) = match &terms.identifier {
        Some(identifier) => (identifier.scheme.clone(), identifier.value.clone()),
        None => Default::default(),
    };
    [
        scheme,
        identifier,
        authorization.number.clone(),
        terms.types.join("+"),
        terms.roles.join("+"),
        authorization.valid_from.clone(),
        terms.valid_until.clone().unwrap_or_default(),
        yes(terms.consent),
        yes(terms.identifier.is_some()),
        authorization.operator.clone(),
        standing.standing.clone(),
        since(standing),
    ]
}

/// Returns the time since which the status applies, in RFC 3339.
fn since(standing: &StandingAuthorization) -> String {
    output::time(standing.since_ms).replace(' ', "T") + "Z"
}

/// The same as an object.
fn object(standing: &StandingAuthorization) -> serde_json::Value {
    let authorization = &standing.authorization;
    let terms = &authorization.terms;
    let identifier = terms.identifier.as_ref();
    serde_json::json!({
        "scheme": identifier.map(|it| &it.scheme),
        "identifier": identifier.map(|it| &it.value),
        "number": authorization.number,
        "types": terms.types,
        "roles": terms.roles,
        "valid_from": authorization.valid_from,
        "valid_until": terms.valid_until,
        "consent": terms.consent,
        "publish": identifier.is_some(),
        "operator": authorization.operator,
        "status": standing.standing,
        "status_since": since(standing),
    })
}
