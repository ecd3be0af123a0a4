//! `precinto aeo import`: a list of authorizations becomes the member's state on the ledger.
//!
//! # Mental model
//! [`precinto_import::aeo`] reads and checks the whole list, and compares its rows with the member's authorizations
//! ([`ledger`]). Only the difference is written: first the changes of status (`statuses`), then the other
//! authorizations ([`apply`]), then the company names ([`names`]). An interrupted import can therefore be run again.

pub mod apply;
mod asking;
pub mod ledger;
pub mod names;
pub mod report;
mod statuses;

use std::{
    io::BufRead,
    path::{Path, PathBuf},
    sync::Arc,
};

use precinto_client::{Client, ClientError};
use precinto_import::{
    Mapping, RowError,
    aeo::{List, disagreement},
};
use precinto_protocol::aeo::ReasonClass;

use crate::{
    exit::Failure,
    named::Named,
    output,
    reading::{self, Reading},
    target::Target,
};
use apply::Import;
use report::Report;

/// The format of a list, for `--help` and docs/using/CLI.md.
pub const HELP: &str = "\
An import file is a table with the columns below in any order: CSV or TSV with any usual separator and encoding, XLSX,
XLS, ODS, JSON or JSON Lines. Headings and coded values match regardless of case, spaces and accents. Other columns are
reported and ignored, and on a terminal the import asks about each before it grants authorizations. An unknown JSON field
is an error, and so are two columns for one field. `aeo export` writes the format that `aeo import` reads. The file may
also be an XML message that follows the structure of the WCO's AEO Master Data package: see docs/using/IMPORT.md.

  scheme       identifier scheme (register), such as uy-rut, pe-ruc, br-cnpj, eori
  identifier   identifier of the operator; spaces, hyphens, dots and slashes are ignored
  number       authorization number: 1 to 24 letters, digits and hyphens; spaces and slashes become hyphens; unique
  types        AEOC, AEOS, or both: AEOC+AEOS or AEOF
  roles        roles in the supply chain, separated by + , ; / or |, such as importer+exporter
  valid_from   first day of validity (UTC), such as 2026-12-31
  valid_until  last day of validity (UTC); empty if there is no end date
  consent      yes or no: whether the holder consents to benefits abroad
  publish      yes or no: whether the identifier is on the ledger in plaintext
  check_digit  (optional; also dv) check digit, if the identifier is written without it
  name         (optional) legal name of the operator; filed as its private `aeo` record
  city         (optional) city of the registered address, filed with the name
  country      (optional) two-letter country code of that address
  operator     (optional) lookup tag of an operator whose identifier is not in the file
  status       (optional) valid, suspended, expired, revoked, withdrawn or annulled
  status_since (optional) day or time since which the status applies; read only for --statuses

Days are UTC: an authorization ends at 24:00 UTC on its last day. Use --dry-run to see how each row is understood.

With --statuses, the import suspends and reinstates authorizations, and proposes to revoke those that the file lists as
ended; another person must approve. A row is in conflict if its status_since is older than the change that it would undo.
Without --statuses, a row is invalid if its status differs from the status on the ledger, or if the row
is new and is suspended or ended. Status columns and their values are also recognized in Spanish, Portuguese and French.
Any other column whose heading or cells look like a status (\"Revoked on\", \"Suspendido desde junio\") stops the import,
unless you name it with --ignore-column.

The import validates every row before writing anything. It then compares the file with the ledger and writes only the
differences: new authorizations are granted, and changed terms are amended. In an existing `aeo` record, only a
differing legal name is changed. An authorization is never suspended or ended because it is missing from the file. The
import is idempotent: importing the same file again changes nothing, and you can run an interrupted import again. A row
with terms that were amended since is a conflict, unless you specify --restore.
";

/// How to import.
#[derive(Debug, Default, clap::Args)]
pub struct Options {
    /// Compare the file with the ledger and print the differences as they were understood, without changing anything
    #[arg(long, visible_alias = "diff")]
    dry_run: bool,
    /// Import the valid rows even if other rows are invalid
    #[arg(long)]
    skip_bad: bool,
    /// Do not amend authorizations and company names that differ from the file
    #[arg(long)]
    no_amend: bool,
    /// Also import rows that equal an earlier version, which undoes the later changes
    #[arg(long, conflicts_with = "no_amend")]
    restore: bool,
    /// Apply the file's statuses with this reason: suspend, reinstate, and propose revocations
    #[arg(long, value_name = "REASON", value_parser = Named(ReasonClass::ALL, ReasonClass::name))]
    statuses: Option<ReasonClass>,
    /// Also list the authorizations that are on the ledger but not in the file
    #[arg(long)]
    report_missing: bool,
    /// Accept Mexican RFCs whose check digit does not fit, after you have checked that they were issued so
    #[arg(long)]
    accept_irregular_rfc: bool,
    /// Write all errors to this file: JSON Lines if the name ends in .json, .jsonl or .ndjson, XLSX for .xlsx, otherwise CSV
    #[arg(long, value_name = "FILE")]
    errors: Option<PathBuf>,
    #[command(flatten)]
    reading: Reading,
}

/// Checks, compares and imports a list, prints what it found and did, and fails unless all of it is on
/// the ledger then.
///
/// # Errors
/// See [`HELP`].
pub async fn run(
    target: &Target,
    file: &Path,
    options: &Options,
    json: bool,
) -> anyhow::Result<()> {
    let report = import(target, file, options, !json).await?;
    if json {
        output::json(&report);
    }
    conclude(&report)
}

/// The same without the verdict on rows in conflict.
///
/// # Errors
/// If the list is bad, or the node cannot be asked.
pub async fn import(
    target: &Target,
    file: &Path,
    options: &Options,
    talk: bool,
) -> anyhow::Result<Report> {
    let mut list = read(file, &options.reading.mapping()?, options.accept_irregular_rfc)?;
    let name = file.display().to_string();
    if options.statuses.is_some() && list.columns.iter().all(|(field, _)| field != "status") {
        let message = format!("{name} has no statuses to apply");
        let hint = "add a column named status, assign one with --mapping, or omit --statuses";
        return Err(Failure::failed("failed", message, hint).into());
    }
    if options.statuses.is_none() && list.rows.iter().any(|row| row.status.is_some()) {
        check_statuses(&mut list, &target.client()?).await?;
    }
    if let Some(errors) = &options.errors {
        report::write_errors(errors, &list.errors)?;
    }
    let read_as = reading::describe(&list.head);
    if talk && options.dry_run {
        output::line(format_args!("{name}: read as {read_as}; days are UTC"));
    }
    reading::print_notices(&name, &list.notices);
    report::print_unread(&name, &list);
    report::print_errors(&name, &list.errors);
    if list.bad() > 0 && !options.skip_bad {
        let (bad, all) = (list.bad(), list.bad() + list.rows.len());
        let message = format!("nothing was imported: {bad} of {all} rows are invalid");
        let hint = "correct the invalid rows, or import only the valid rows with --skip-bad";
        return Err(Failure::failed("bad-rows", message, hint).into());
    }
    let List { rows, errors, unread, unknown, notices, columns, unaddressed, .. } = list;
    let found = Report {
        file: name,
        read_as,
        columns: columns.into_iter().collect(),
        unaddressed,
        dry_run: options.dry_run,
        rows: rows.len(),
        unread,
        unknown,
        notices,
        errors,
        ..Report::default()
    };
    let mut client = target.client()?;
    if options.accept_irregular_rfc {
        client = client.accepting_irregular_rfc();
    }
    Import::new(client, Arc::new(rows)).await?.run(options, found, talk).await
}

/// Reads and checks a list. Scripts rely on the code `failed` for a file that is not a list, and on `bad-rows` for
/// JSON Lines with missing fields.
fn read(file: &Path, mapping: &Mapping, accept_irregular_rfc: bool) -> anyhow::Result<List> {
    let mut input = reading::open(file)?;
    let has_objects = input.fill_buf().is_ok_and(|it| it.trim_ascii_start().starts_with(b"{"));
    List::read(input, mapping, accept_irregular_rfc).map_err(|mut error| {
        let is_of_rows = error.code == "bad-rows" || (has_objects && error.code == "bad-columns");
        error.code = if is_of_rows { "bad-rows" } else { "failed" };
        reading::failure(file, error)
    })
}

/// Turns the rows whose status disagrees with the ledger into invalid rows.
async fn check_statuses(list: &mut List, client: &Client) -> Result<(), ClientError> {
    let (member, today) = ledger::member_and_today(client).await?;
    let ledger = ledger::read(client, &member).await?;
    list.rows.retain(|row| {
        let error = disagreement(row, ledger.get(&row.number).map(|it| it.standing), today);
        error.map(|error| list.errors.push(error)).is_none()
    });
    list.errors.sort_by_key(RowError::place);
    Ok(())
}

/// Whether all of the list is on the ledger.
fn conclude(report: &Report) -> anyhow::Result<()> {
    let again = "run the same import again: it resumes where it stopped";
    if report.unfinished > 0 {
        let message = format!("the import of {} rows is not confirmed", report.unfinished);
        return Err(Failure::retry("unfinished", message, again).into());
    }
    if let Some(names) = report.names.as_ref().filter(|it| it.unfinished > 0) {
        let message = format!("the filing of {} company names is not confirmed", names.unfinished);
        return Err(Failure::retry("unfinished", message, again).into());
    }
    let (refused, conflicts) = (report.refused.len(), report.conflicts.len());
    if refused + conflicts > 0 {
        let message = format!("{refused} rows were refused and {conflicts} are in conflict");
        let hint = "see the reasons above; the other rows were processed";
        return Err(Failure::failed("rows-refused", message, hint).into());
    }
    Ok(())
}

/// The first operator of a list (scheme and identifier) and its authorization's number.
pub fn first(file: &Path) -> Option<(String, String)> {
    let row = read(file, &Mapping::default(), false).ok()?.rows.into_iter().next()?;
    let (scheme, identifier) = row.identifier?;
    Some((format!("{scheme} {identifier}"), row.number))
}
