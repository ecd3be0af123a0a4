//! `precinto aeo import`: a list of authorizations becomes the member's state on the ledger.
//!
//! # Mental model
//! A list is read as a whole ([`list`]): a file of text with delimiters ([`delimited`]) or JSON Lines
//! ([`json_lines`]) becomes raw rows, and each is checked ([`row`]). What is good is compared with the
//! ledger ([`difference`]), and only the difference is written ([`apply`]). So an import that was
//! killed is simply started again: what it had written is no difference any more.

pub mod apply;
pub mod columns;
pub mod days;
pub mod delimited;
pub mod difference;
pub mod json_lines;
pub mod ledger;
pub mod list;
pub mod report;
pub mod row;
pub mod status;
pub mod text;

use std::path::{Path, PathBuf};

use super::{exit::Failure, output, target::Target};
use apply::Import;
use days::DayOrder;
use list::List;
use report::Report;

/// What a list looks like, as `--help` and docs/CLI.md tell it.
pub const HELP: &str = "\
An import file is a text file: CSV (RFC 4180) with the columns below in any order, or JSON Lines with the same field
names. Semicolons and tabs are detected automatically as CSV delimiters. Other CSV columns are reported and ignored.
`aeo export` writes the format that `aeo import` reads.

  scheme       identifier scheme (register), such as uy-rut, pe-ruc, br-cnpj, eori
  identifier   identifier of the operator; spaces, hyphens, dots and slashes are ignored
  number       authorization number: 1 to 24 capital letters, digits and hyphens; must be unique
  types        AEOC, AEOS or AEOC+AEOS
  roles        roles in the supply chain, separated by +, such as importer+exporter
  valid_from   first day of validity, YYYY-MM-DD
  valid_until  last day of validity, YYYY-MM-DD; empty if there is no end date
  consent      yes or no: whether the holder consents to benefits abroad
  publish      yes or no: whether the identifier is on the ledger in plaintext
  operator     (optional) lookup tag of an operator whose identifier is not in the file
  status       (optional) valid, suspended, expired, revoked, withdrawn or annulled
  status_since (optional) written by `aeo export`; ignored on import

An import never changes a status. A row is invalid if its status differs from the status on the ledger, or if the row
is new and is suspended or ended. Status columns and their values are also recognized in Spanish, Portuguese and French.
Any other column that looks like a status (\"Revoked on\") stops the import, unless you name it with --ignore-column.

The import validates every row before writing anything. It then compares the file with the ledger and writes only the
differences: new authorizations are granted, and changed terms are amended. An authorization is never suspended or ended
because it is missing from the file. The import is idempotent: importing the same file again changes nothing, and you
can run an interrupted import again.
";

/// How to import.
#[derive(Debug, Default, clap::Args)]
pub struct Options {
    /// Compare the file with the ledger and print the differences, without changing anything
    #[arg(long, visible_alias = "diff")]
    dry_run: bool,
    /// Import the valid rows even if other rows are invalid
    #[arg(long)]
    skip_bad: bool,
    /// Do not amend authorizations whose terms differ from the file
    #[arg(long)]
    no_amend: bool,
    /// Also list the authorizations that are on the ledger but not in the file
    #[arg(long)]
    report_missing: bool,
    /// Order of day, month and year in the file's dates, if they are not written as 2026-12-31
    #[arg(long, value_name = "ORDER", value_enum, default_value_t)]
    days: DayOrder,
    /// Ignore this column even though it looks like a status; may be repeated
    #[arg(long, value_name = "NAME")]
    ignore_column: Vec<String>,
    /// Write all errors to this file: JSON Lines if the name ends in .json, .jsonl or .ndjson, otherwise CSV
    #[arg(long, value_name = "FILE")]
    errors: Option<PathBuf>,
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
    let mut list = List::read(file, options.days, &options.ignore_column)?;
    let name = file.display().to_string();
    if list.rows.iter().any(|row| row.status.is_some()) {
        list.check_statuses(&target.client()?).await?;
    }
    if let Some(errors) = &options.errors {
        report::write_errors(errors, &list.errors)?;
    }
    report::print_unread(&name, &list.unread);
    report::print_errors(&name, &list.errors);
    if list.bad() > 0 && !options.skip_bad {
        let (bad, all) = (list.bad(), list.bad() + list.rows.len());
        let message = format!("nothing was imported: {bad} of {all} rows are invalid");
        let hint = "correct the invalid rows, or import only the valid rows with --skip-bad";
        return Err(Failure::failed("bad-rows", message, hint).into());
    }
    let List { rows, errors, unread } = list;
    let found = Report {
        file: name,
        dry_run: options.dry_run,
        rows: rows.len(),
        unread,
        errors,
        ..Report::default()
    };
    Import::new(target.client()?, &rows).await?.run(options, found, talk).await
}

/// Whether all of the list is on the ledger.
fn conclude(report: &Report) -> anyhow::Result<()> {
    let again = "run the same import again: it resumes where it stopped";
    if report.unfinished > 0 {
        let message = format!("the import of {} rows is not confirmed", report.unfinished);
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
    let row = List::read(file, DayOrder::default(), &[]).ok()?.rows.into_iter().next()?;
    let (scheme, identifier) = row.identifier?;
    Some((format!("{scheme} {identifier}"), row.number))
}
