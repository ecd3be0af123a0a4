//! `aeo export`: the authorizations of a member as a list that `aeo import` reads.

use std::{
    fs::File,
    io::{self, Write},
    path::{Path, PathBuf},
};

use anyhow::Context;
use clap::{Args, ValueEnum};
use precinto_client::{
    Client, Consistency,
    types::{ListFilter, StandingAuthorization},
};
use precinto_import::aeo::{COLUMNS, OPERATOR, STATUS_COLUMNS, WIDTH};
use precinto_server::temporary::Temporary;

use super::list::Pages;
use crate::{
    csv_writer::CsvWriter, exit::Failure, members::known_member, output, progress::Progress,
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
    /// Output format; default: csv, or jsonl when writing to standard output with --json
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
}

/// What ended, or will not begin again.
const ENDED: [&str; 4] = ["expired", "revoked", "withdrawn", "annulled"];

impl Export {
    /// Writes the list.
    pub async fn run(mut self, client: &Client, json: bool) -> anyhow::Result<()> {
        if json && self.output.is_none() {
            self.format.get_or_insert(Format::Jsonl);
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
        let Some(file) = &self.output else {
            return self.write(client, filter, &mut io::stdout().lock(), false).await;
        };
        // Beside it and then renamed, so that nobody reads half of a list.
        let unfinished = Temporary::adopt(unfinished(file)?);
        let context = || format!("cannot write {}", file.display());
        let mut out = File::create(unfinished.path()).with_context(context)?;
        self.write(client, filter, &mut out, true).await?;
        unfinished.publish(file).with_context(context)?;
        if json {
            output::json(&serde_json::json!({ "file": file.display().to_string() }));
        }
        Ok(())
    }

    async fn write(
        &self,
        client: &Client,
        filter: ListFilter,
        out: &mut dyn Write,
        talk: bool,
    ) -> anyhow::Result<()> {
        let mut pages = Pages::new(client, filter);
        let mut progress = Progress::new("Exporting", None, talk);
        let format = self.format.unwrap_or(Format::Csv);
        if format == Format::Csv {
            let headings = COLUMNS.into_iter().chain([OPERATOR]).chain(STATUS_COLUMNS);
            csv_row(out, &headings.map(str::to_owned).collect::<Vec<_>>())?;
        }
        while pages.more() {
            let (authorizations, _) = pages.next(PAGE).await?;
            progress.add(authorizations.len());
            let wanted = authorizations
                .iter()
                .filter(|it| self.all || !ENDED.contains(&it.standing.as_str()));
            for standing in wanted {
                match format {
                    Format::Csv => csv_row(out, &columns(standing))?,
                    Format::Jsonl => writeln!(out, "{}", object(standing))?,
                }
            }
        }
        out.flush().context("cannot write the export")
    }
}

fn unfinished(file: &Path) -> anyhow::Result<PathBuf> {
    let Some(name) = file.file_name() else {
        let message = format!("{} is not a valid file name", file.display());
        return Err(Failure::usage("bad-file", message, "specify a file name with --output").into());
    };
    let mut name = name.to_owned();
    name.push(".unfinished");
    Ok(file.with_file_name(name))
}

fn csv_row(out: &mut dyn Write, fields: &[String]) -> anyhow::Result<()> {
    let mut row = Vec::new();
    // Dropping the writer flushes it.
    CsvWriter::new(&mut row).write_record(fields)?;
    out.write_all(&row).context("cannot write the export")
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
