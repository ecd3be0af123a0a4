//! `precinto aeo import`: updates the member's authorizations on the ledger from an import file.
//!
//! [`precinto_import::aeo`] reads and checks the whole file. The node then plans every row
//! (`planning`), and this command shows the plans (`write_plan`, [`report`]) and sends their
//! requests: the authorizations (`apply`), and then the company names ([`names`]). A plan has only
//! the differences from the ledger, so an interrupted import can be repeated.

mod apply;
mod missing;
pub mod names;
mod planning;
mod prompts;
pub mod report;
mod write_plan;

use std::{
    collections::BTreeSet,
    fs::File,
    io::{BufRead, BufReader, Seek},
    path::{Path, PathBuf},
    sync::Arc,
};

use precinto_client::{
    ClientError,
    types::{ImportOptions, ListedNumbers},
};
use precinto_import::{
    Error, Mapping, RowError,
    aeo::{Decision, List},
    draft::Kind,
};
use precinto_protocol::aeo::ReasonClass;

use self::{missing::MissingFromFile, planning::Planner, report::Report, write_plan::WritePlan};
use crate::{
    draft::{DraftOptions, ImportTable},
    exit::Failure,
    named::EnumParser,
    output::{self, progress::Progress},
    reading::{self, ReadOptions},
    target::Target,
};

/// The description of the import file's format, for `--help` and docs/using/CLI.md.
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
  own_status, own_status_since (in a former member's export) are read in place of status and status_since

Days are UTC: an authorization ends at 24:00 UTC on its last day. Use --dry-run to see how each row is understood.

With --statuses, the import suspends and reinstates authorizations, each from its status_since. One that the file lists as
ended is suspended, and its revocation is proposed; another person must approve. A row is in conflict if its status_since is
older than the change that it would undo. So is a row without status_since that would end a suspension that a person made:
decide such a row with --reinstate or --keep-suspended. A row that is in conflict for its identifier, number, terms or an
unusable date is still suspended.
Without --statuses, a row is invalid if its status differs from the status on the ledger, or if the row
is new and is suspended or ended. Status columns and their values are also recognized in Spanish, Portuguese and French.
Any other column whose heading or cells look like a status (\"Revoked on\", \"Suspendido desde junio\") stops the import,
unless you name it with --ignore-column.

The node checks every row, also with the contract, before anything is written. The import then
writes only the differences from the ledger: new authorizations are granted, and changed terms are amended. In an existing `aeo` record, only a
differing legal name is changed. A row with a later first day and a later last day renews its authorization.
The import counts the authorizations in force that the file lacks, and suspends them only with --suspend-missing. The
import is idempotent: importing the same file again changes nothing, and you can run an interrupted import again. A row
with terms that were amended since is a conflict, unless you specify --restore.
";

/// The options of `aeo import`.
#[derive(Debug, Default, clap::Args)]
pub struct Options {
    /// Compare the file with the ledger and print the differing rows as the import interprets them,
    /// without changing anything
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
    /// Apply the file's statuses, which can suspend or reinstate authorizations and propose
    /// revocations. Record this reason for the changes
    #[arg(long, value_name = "REASON", value_parser = EnumParser(ReasonClass::ALL, ReasonClass::name))]
    statuses: Option<ReasonClass>,
    /// End the manual suspension of this authorization, even though its row has no status date; may
    /// be repeated
    #[arg(long, value_name = "NUMBER", requires = "statuses")]
    reinstate: Vec<String>,
    /// Import the row of this authorization, but do not end its suspension; may be repeated
    #[arg(long, value_name = "NUMBER", requires = "statuses")]
    keep_suspended: Vec<String>,
    /// Suspend, with this reason, the authorizations that are in force but missing from the file,
    /// and reinstate those that are back in the file
    #[arg(long, value_name = "REASON", value_parser = EnumParser(ReasonClass::ALL, ReasonClass::name))]
    suspend_missing: Option<ReasonClass>,
    /// Confirm that the file is complete although it lacks up to this many authorizations
    #[arg(long, value_name = "COUNT", requires = "suspend_missing")]
    expect_missing: Option<usize>,
    /// Treat a changed first day of validity as a renewal or as a correction, if the row is not
    /// clearly a renewal
    #[arg(long, value_name = "MEANING", value_parser = ["renew", "correct"])]
    first_day: Option<String>,
    /// List the authorizations that are missing from the file, including suspended ones
    #[arg(long)]
    report_missing: bool,
    /// Accept Mexican RFCs whose check digit does not fit; check first that they were issued with
    /// that digit
    #[arg(long)]
    accept_irregular_rfc: bool,
    /// Write all errors to this file: JSON Lines if the name ends in .json, .jsonl or .ndjson, XLSX
    /// for .xlsx, otherwise CSV
    #[arg(long, value_name = "FILE")]
    errors: Option<PathBuf>,
    #[command(flatten)]
    reading: ReadOptions,
    #[command(flatten)]
    drafting: DraftOptions,
}

/// Validates a file, compares it with the ledger, imports the differences and prints a report.
///
/// # Errors
/// If any row is not on the ledger afterwards. [`HELP`] describes the rules.
pub async fn run(
    target: &Target,
    file: &Path,
    options: &Options,
    json: bool,
) -> anyhow::Result<()> {
    let input = reading::open(file)?.into_inner();
    let mapping = options.reading.mapping()?;
    let table =
        ImportTable { path: file, input: &input, kind: Kind::Authorizations, mapping: &mapping };
    if options.drafting.write_if_requested(&table, json)? {
        return Ok(());
    }
    let report = import_table(target, &table, options, !json).await?;
    if json {
        output::json(&report);
    }
    fail_if_incomplete(&report)
}

/// Imports a file like [`run`], but returns the report instead of failing for refused or
/// conflicting rows.
///
/// # Errors
/// If the file is invalid, or a request to the node fails.
pub async fn import(
    target: &Target,
    file: &Path,
    options: &Options,
    verbose: bool,
) -> anyhow::Result<Report> {
    let input = reading::open(file)?.into_inner();
    let mapping = options.reading.mapping()?;
    import_table(
        target,
        &ImportTable { path: file, input: &input, kind: Kind::Authorizations, mapping: &mapping },
        options,
        verbose,
    )
    .await
}

async fn import_table(
    target: &Target,
    table: &ImportTable<'_>,
    options: &Options,
    verbose: bool,
) -> anyhow::Result<Report> {
    let offer_draft_mapping = || {
        if verbose {
            table.suggest_mapping(options.reading.has_mapping())
        }
    };
    let (mut list, mapping) =
        read_with_prompts(table, options, verbose).inspect_err(|_| offer_draft_mapping())?;
    let name = table.path.display().to_string();
    if options.statuses.is_some() && list.columns.iter().all(|(field, _)| field != "status") {
        let message = format!("{name} has no statuses to apply");
        let hint = "add a column named status, assign one with --mapping, or omit --statuses";
        return Err(Failure::failed("failed", message, hint).into());
    }
    Decision::Reinstate
        .apply_to_rows(&mut list.rows, &options.reinstate)
        .and_then(|()| {
            Decision::KeepSuspended.apply_to_rows(&mut list.rows, &options.keep_suspended)
        })
        .map_err(|cause| {
            let hint = "check the numbers of --reinstate and --keep-suspended";
            Failure::failed("failed", format!("{name}: {cause}"), hint)
        })?;
    let read_as = reading::describe(&list.head);
    if verbose && options.dry_run {
        output::line(format_args!("{name}: read as {read_as}; days are UTC"));
    }
    reading::print_notices(&name, &list.notices);
    report::print_ignored_columns(&name, &list);
    let unreadable_rows = list.invalid_row_count();
    let total_rows = list.invalid_row_count() + list.rows.len();
    let List {
        rows,
        errors,
        unread,
        unknown_columns,
        notices,
        columns,
        incomplete_address_lines,
        sender,
        is_partial,
        ..
    } = list;
    // `unread` lists the columns that were not read. `unaddressed` lists the lines whose city and
    // country are not a complete address.
    let mut report = Report {
        file: name,
        read_as,
        columns: columns.into_iter().collect(),
        unaddressed: incomplete_address_lines,
        dry_run: options.dry_run,
        rows: rows.len(),
        unread,
        unknown: unknown_columns,
        notices,
        errors,
        statuses: options.statuses.map(|_| Vec::new()),
        ..Report::default()
    };
    let rows = Arc::new(rows);
    let mut write_plan = WritePlan::new(&rows, options);
    let planned = plan_rows(
        target,
        (table.input, &mapping, sender),
        &rows,
        &mut write_plan,
        &mut report,
        verbose,
    )
    .await;
    report.errors.sort_by_key(RowError::place);
    if let Some(errors) = &options.errors {
        report::write_errors(errors, &report.errors)?;
    }
    report::print_errors(&report.file, &report.errors);
    // Report invalid rows even if planning failed, unless the node refused the file because it is
    // a WCO message that a partner sent.
    let is_partner_message = |error: &anyhow::Error| {
        error.downcast_ref().and_then(ClientError::code) == Some("partner-message")
    };
    if report.rows < total_rows
        && !options.skip_bad
        && !planned.as_ref().is_err_and(is_partner_message)
    {
        if unreadable_rows > 0 {
            offer_draft_mapping();
        }
        let message = format!(
            "nothing was imported: {} of {total_rows} rows are invalid",
            total_rows - report.rows
        );
        let hint = "correct the invalid rows, or import only the valid rows with --skip-bad";
        return Err(Failure::failed("bad-rows", message, hint).into());
    }
    let planner = planned?;
    let mut file_numbers = ListedNumbers::default();
    file_numbers.numbers = rows.iter().map(|it| it.number.clone()).collect();
    file_numbers.unread_rows = unreadable_rows;
    file_numbers.partial = is_partial;
    file_numbers.suspend_missing = planner.options.suspend_missing.clone();
    file_numbers.expect_missing = options.expect_missing;
    report.absence =
        MissingFromFile::read(&planner.client, file_numbers, options.report_missing).await?;
    if verbose {
        report.print_difference();
    }
    report.warn_of_partner_duplicates();
    if !options.dry_run {
        if verbose && !report.new.is_empty() {
            prompts::confirm_ignored_columns(&report.unknown)?;
            prompts::confirm_partner_duplicates(report.partners.len())?;
        }
        report.absence.suspend(&planner.client, verbose).await?;
        apply::write(&planner, write_plan.pending, &mut report, verbose).await?;
        // Drop the names of refused rows: a name is stored only if the operator's authorization is
        // on the ledger.
        let refused: BTreeSet<_> = report.refused.iter().map(RowError::place).collect();
        write_plan.names.retain(|it| !refused.contains(&it.row.place));
        if let Some(names) = report.names.as_mut().filter(|_| report.unfinished == 0) {
            names.file_all(&planner.client, &write_plan.names, verbose).await;
        }
    }
    report.print_names(verbose);
    if verbose && report.rows < total_rows {
        output::notice(format_args!(
            "Skipped {} of {total_rows} rows, which are invalid",
            total_rows - report.rows
        ));
    }
    Ok(report)
}

/// Requests the plan of every row from the node, and adds the plans to `write_plan` and `report`.
async fn plan_rows<'a>(
    target: &Target,
    (input, mapping, sender): (&'a File, &'a Mapping, Option<String>),
    rows: &'a [precinto_import::aeo::Row],
    write_plan: &mut WritePlan<'_>,
    report: &mut Report,
    verbose: bool,
) -> anyhow::Result<Planner<'a>> {
    let Options { statuses, restore, no_amend, accept_irregular_rfc, .. } = *write_plan.options;
    let mut options = ImportOptions::default();
    options.statuses = statuses.map(|it| it.to_string());
    options.restore = restore;
    options.no_amend = no_amend;
    options.suspend_missing = write_plan.options.suspend_missing.map(|it| it.to_string());
    options.first_day = write_plan.options.first_day.clone();
    options.sender = sender;
    let client = target.client()?;
    let client = if accept_irregular_rfc { client.accepting_irregular_rfc() } else { client };
    let planner = Planner { client, rows, options, input, mapping, accept_irregular_rfc };
    let mut progress = Progress::new("Planning", Some(rows.len()), verbose);
    let on_plan = |index, planned| {
        write_plan.add(index, planned, report);
        progress.add(1);
    };
    planner.plan_each(&Vec::from_iter(0..rows.len()), on_plan).await?;
    Ok(planner)
}

/// Reads and validates a file, and prompts the user about unrecognized remarks. Returns the rows
/// and the mapping. Remarks that the user confirms as harmless are added to the mapping.
fn read_with_prompts(
    table: &ImportTable<'_>,
    options: &Options,
    verbose: bool,
) -> anyhow::Result<(List, Mapping)> {
    let mut mapping = table.mapping.clone();
    loop {
        let mut input = table.input;
        input.rewind()?;
        let error = match read(BufReader::new(input), &mapping, options.accept_irregular_rfc) {
            Ok(list) => return Ok((list, mapping)),
            Err(error) => error,
        };
        match error.remedy.as_ref().filter(|remedy| verbose && remedy.option == "harmless") {
            Some(remedy) if prompts::confirm_harmless_remarks(&remedy.values)? => {
                mapping.harmless.extend_from_slice(&remedy.values)
            }
            _ => return Err(reading::failure(table.path, error)),
        }
    }
}

/// Reads and validates a file. Scripts rely on the error codes: `failed` if the file is not an
/// import file, and `bad-rows` for JSON Lines with missing fields.
fn read(
    mut input: BufReader<&File>,
    mapping: &Mapping,
    accept_irregular_rfc: bool,
) -> Result<List, Error> {
    let is_json_lines = input.fill_buf().is_ok_and(|it| it.trim_ascii_start().starts_with(b"{"));
    List::read(input, mapping, accept_irregular_rfc).map_err(|error| {
        let code = match error.code {
            "bad-columns" if is_json_lines => "bad-rows",
            "bad-rows" | "mixed-cells" | "other-sheets" => error.code,
            _ => "failed",
        };
        Error { code, ..error }
    })
}

/// Fails if any part of the import was refused, is in conflict or is unconfirmed.
fn fail_if_incomplete(report: &Report) -> anyhow::Result<()> {
    let retry_hint = "run the same import again: it resumes where it stopped";
    if report.unfinished > 0 {
        let message = format!("the import of {} rows is not confirmed", report.unfinished);
        return Err(Failure::retry("unfinished", message, retry_hint).into());
    }
    if let Some(names) = report.names.as_ref().filter(|it| it.unfinished > 0) {
        let message = format!("the filing of {} company names is not confirmed", names.unfinished);
        return Err(Failure::retry("unfinished", message, retry_hint).into());
    }
    let refused = report.refused.len();
    let conflicts = report.conflicts.len();
    if refused + conflicts > 0 {
        let message = format!("{refused} rows were refused and {conflicts} are in conflict");
        let hint = "see the reasons above; the other rows were processed";
        return Err(Failure::failed("rows-refused", message, hint).into());
    }
    report.absence.check_all_suspended()
}

/// Returns the operator (scheme and identifier) and the authorization number in the first row of an
/// import file.
pub fn first_operator_and_number(file: &Path) -> Option<(String, String)> {
    let row = read(BufReader::new(&File::open(file).ok()?), &Mapping::default(), false)
        .ok()?
        .rows
        .into_iter()
        .next()?;
    let (scheme, identifier) = row.identifier?;
    Some((format!("{scheme} {identifier}"), row.number))
}
