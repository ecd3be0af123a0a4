//! `table publish`: validates a table's file, uploads it to the node and notarizes its digest. Then
//! prints the members that receive the table.

use std::{io::Cursor, path::PathBuf};

use clap::Args;
use precinto_client::types::{PublishRequest, TableReceivers};
use precinto_import::{
    Error, Mapping, RowError,
    tables::{self, Advice, Choices, List, Publication},
};
use precinto_protocol::{
    aeo::Date,
    hash::{Hash, sha256},
    tables::TableKind,
};

use crate::{
    TRANSACTION_TIMEOUT,
    commands::{record::upload, tx::report},
    input::{self, parse_date},
    named::EnumParser,
    output::{self, received::Receive},
    reading::{describe, failure},
    target::Target,
};

/// Maximum size of a file, which is read into memory. The largest tariffs have tens of megabytes.
const MAX_FILE_BYTES: usize = 256 * 1024 * 1024;

/// Maximum number of rows whose codes a dry run prints.
const MAX_PREVIEW_ROWS: usize = 10;

/// Maximum number of printed errors.
const MAX_ERRORS: usize = 20;

/// Arguments of `table publish`.
#[derive(Debug, Args)]
pub struct Publish {
    /// Table file, as it was issued: CSV, XLSX, XLS, ODS or JSON
    file: PathBuf,
    /// Name of the table: lower-case letters, digits and hyphens
    #[arg(long)]
    name: String,
    /// Kind of table; must be the same for all versions
    #[arg(long, value_parser = EnumParser(TableKind::ALL, TableKind::name))]
    kind: TableKind,
    /// Your label for this version; for the table `hs`, it must name the edition, such as 2022 or
    /// HS2022
    #[arg(long)]
    label: String,
    /// First day in force (UTC), YYYY-MM-DD; the version stays in force until a later version
    /// starts
    #[arg(long, value_name = "DATE", value_parser = parse_date)]
    from: Date,
    /// Treat the table as common to all members; needs the role `supervisor` and the consent of
    /// another member
    #[arg(long)]
    common: bool,
    /// Source and licence of the table
    #[arg(long, default_value = "", hide_default_value = true)]
    source: String,
    /// Heading or number (from 1) of the column with the codes; for a correlation table, pass the
    /// column of the older edition and then that of the newer [default: detected]
    #[arg(long, value_name = "NAME")]
    column: Vec<String>,
    /// Publish the file unchanged even if it has invalid rows. Codes in those rows are ignored, and
    /// the table's layout records this choice
    #[arg(long)]
    skip_bad: bool,
    /// Deprecated: use --skip-bad. Accept the bad row on this line; may be repeated
    #[arg(long, value_name = "LINE", hide = crate::help::hides_deprecated())]
    accept_row: Vec<u64>,
    /// Sheet to read, if the workbook has several
    #[arg(long, value_name = "NAME")]
    sheet: Option<String>,
    /// Line that has the headings [default: detected]
    #[arg(long, value_name = "LINE")]
    heading_row: Option<u64>,
    /// Character encoding, such as windows-1252 or euc-kr [default: detected]
    #[arg(long, value_name = "NAME")]
    encoding: Option<String>,
    /// Separator between cells: one character, or tab [default: detected]
    #[arg(long, value_name = "CHARACTER")]
    separator: Option<String>,
    /// Show how the file is understood, without uploading or publishing it
    #[arg(long)]
    dry_run: bool,
}

impl Publish {
    /// Publishes the file, unless it has errors.
    pub async fn run(self, target: &Target, json: bool) -> anyhow::Result<()> {
        let bytes = input::read_all(&self.file, MAX_FILE_BYTES)?;
        let to_failure = |error| failure(&self.file, error);
        let mapping = Mapping {
            sheet: self.sheet.clone(),
            heading_row: self.heading_row,
            encoding: self.encoding.clone(),
            separator: self.separator.clone(),
            ..Mapping::default()
        };
        let choices = Choices {
            options: mapping.options().map_err(to_failure)?,
            columns: self.column.clone(),
            skip_bad: self.skip_bad,
            accept_rows: self.accept_row.clone(),
        };
        let version = (self.kind, self.name.as_str(), self.label.as_str());
        let advise_and_fail = |error: Error| {
            if let Some(advice) = tables::advise(&bytes, version, &choices).filter(|_| !json) {
                print_advice(&advice, &error);
            }
            to_failure(error)
        };
        let publication = tables::prepare(&bytes, version, &choices).map_err(advise_and_fail)?;
        let table = &publication.table;
        let digest = sha256(&[&bytes]);
        if self.dry_run {
            self.print_dry_run(&publication, digest, json);
        }
        if !json {
            print_problems(&publication);
        }
        if let Some(error) = table.refusal() {
            return Err(advise_and_fail(error));
        }
        let source = publication.source(&self.source).map_err(to_failure)?;
        if self.dry_run {
            return Ok(());
        }
        // Upload the file before publishing the version, so that the node can validate records
        // against the table as soon as the version exists.
        let client = target.client()?;
        upload(&mut Cursor::new(bytes), &client, json).await?;
        let request = PublishRequest {
            name: self.name,
            kind: self.kind.to_string(),
            label: self.label,
            effective: self.from.to_string(),
            digest,
            rows: table.rows,
            source,
            common: self.common,
        };
        let response = client.publish_table(&request, Some(TRANSACTION_TIMEOUT)).keep_json().await;
        let is_already_published =
            response.as_ref().is_err_and(|it| it.code() == Some("already-published"));
        let should_print_receivers = !json && (response.is_ok() || is_already_published);
        let outcome = response.map_err(anyhow::Error::from).and_then(|it| report(&it, json));
        // Ignore a failure of `table_receivers`, because nodes of earlier releases do not have that
        // route.
        if should_print_receivers
            && let Ok(receivers) = client.table_receivers(&digest, request.common).await
        {
            print_receivers(&receivers);
        }
        outcome
    }

    /// Prints the result of a dry run.
    fn print_dry_run(
        &self,
        Publication { table, layout, notices, .. }: &Publication,
        digest: Hash,
        json: bool,
    ) {
        let first_rows = table.preview_rows.iter().take(MAX_PREVIEW_ROWS);
        if json {
            let first_rows = first_rows
                .map(|(place, codes)| serde_json::json!({ "line": place.line, "codes": codes }));
            output::json(&serde_json::json!({
                "dry_run": true,
                "format": table.head.format.to_string(),
                "encoding": table.head.encoding,
                "sheet": table.head.sheet,
                "heading_line": table.head.line,
                "rows": table.rows,
                "digest": digest.to_string(),
                "checks": table.list.map(List::display_name),
                "edition": table.edition,
                "effective": self.from.to_string(),
                "columns": table.columns,
                "layout": layout,
                "notices": notices,
                "understood": first_rows.collect::<Vec<_>>(),
                "skipped": table.rows_without_code.iter().map(|it| it.line).collect::<Vec<_>>(),
                "accepted": table.skipped_bad_rows.iter().map(|it| it.line).collect::<Vec<_>>(),
                "errors": table.errors,
            }));
            return;
        }
        // Describe which codes in records the node will validate against this table.
        let checks = match (table.list, &table.edition) {
            (None, _) => "no records".to_owned(),
            (_, Some(year)) => format!("HS codes in records of the edition {year}"),
            (Some(List::Labels), _) => {
                format!("annotation labels in records that name {} {}", self.name, self.label)
            }
            (Some(list), _) => {
                format!("{} in records dated while it is in force", list.display_name())
            }
        };
        output::line(format_args!("format     {}", describe(&table.head)));
        output::line(format_args!("file       {} rows, SHA-256 {}", table.rows, digest.to_hex()));
        output::line(format_args!("version    {}, in force from {} (UTC)", self.label, self.from));
        output::line(format_args!("checks     {checks}"));
        if let Some(layout) = layout.as_ref().filter(|_| table.errors.is_empty()) {
            output::line(format_args!("layout     {layout}"));
        }
        if !table.preview_rows.is_empty() {
            let separator = if table.columns.len() > 1 { " -> " } else { ", " };
            output::line(format_args!("columns    {}", table.columns.join(separator)));
            let codes: Vec<String> = first_rows.map(|(_, codes)| codes.join(separator)).collect();
            let more = if table.preview_rows.len() > MAX_PREVIEW_ROWS { ", ..." } else { "" };
            output::line(format_args!("codes      {}{more}", codes.join(", ")));
        }
        output::line(format_args!("Dry run: nothing was uploaded or published."));
    }
}

fn print_receivers(receivers: &TableReceivers) {
    let reason = match receivers.obstacle.as_deref() {
        None if receivers.members.is_empty() => return,
        None => {
            return output::notice(format_args!("Shared with {}.", receivers.members.join(", ")));
        }
        Some("no-agreement") => {
            "no agreement in force shares `reference-table` records with their files"
        }
        Some("awaits-approval") => {
            "the table's record awaits approval; see `precinto record pending reference-table`"
        }
        Some("no-record") => "the table's record is not on the ledger yet; run this command again",
        Some("record-withdrawn") => "the record that describes this file was withdrawn",
        Some("private-file") => "the file belongs to a private record",
        Some("no-contract") => "the network does not have the contract `table-details`",
        Some(other) => other,
    };
    output::notice(format_args!("Not shared: {reason}."));
}

/// Prints the notices and the first errors.
fn print_problems(Publication { table, notices, .. }: &Publication) {
    for notice in notices {
        output::notice(format_args!(
            "note: {}",
            crate::remedy::with_flags(&notice.detail, notice.remedy.as_deref())
        ));
    }
    print_errors(&table.errors);
}

/// Prints the options with which the file could be published, unless `error` already suggests them.
fn print_advice(Advice { remedies, errors }: &Advice, error: &Error) {
    if let ([only], Some(suggested)) = (&remedies[..], &error.remedy)
        && only.option == suggested.option
        && (!suggested.values.is_empty() || suggested.option == "skip_bad")
    {
        return;
    }
    let flags: Vec<String> = remedies.iter().map(crate::remedy::flags).collect();
    output::notice(format_args!(
        "note: the file can be published with these options, if they are right: {}",
        flags.join(" ")
    ));
    print_errors(errors);
}

fn print_errors(errors: &[RowError]) {
    for error @ RowError { field, value, reason, .. } in errors.iter().take(MAX_ERRORS) {
        let cell = if field.is_empty() { String::new() } else { format!("{field} {value:?} ") };
        output::notice(format_args!("line {}: {cell}{reason}", error.place()));
    }
}
