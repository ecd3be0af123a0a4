//! The report of an import, as text and as JSON.

use std::{collections::BTreeMap, fmt, path::Path, sync::Arc};

use precinto_client::types::{KeptStatus, PlannedChange};
use precinto_import::{
    Notice, Place, RowError,
    aeo::{List, Row, UnknownColumn},
};
use precinto_protocol::aeo::Standing;
use serde::{Serialize, Serializer};

use super::{
    missing::MissingFromFile,
    names::{Names, Renaming, UnfiledNames},
};
use crate::{
    commands::aeo::scheduled::describe_kept_status,
    output::{self, error_file::ErrorFile, error_groups::ErrorGroups},
};

/// Maximum number of printed lines of each kind. `--errors` and `--json` have no limit.
const MAX_SHOWN_LINES: usize = 50;

/// A row as the import interpreted it. Its text is built only for output, because a file may have a
/// million rows.
#[derive(Debug)]
pub struct InterpretedRow {
    /// All valid rows.
    pub rows: Arc<Vec<Row>>,
    /// Index of the row.
    pub index: usize,
    /// Status of the authorization after the import.
    pub standing: Option<Standing>,
}

impl InterpretedRow {
    fn row(&self) -> &Row {
        &self.rows[self.index]
    }

    fn values(&self) -> BTreeMap<&'static str, String> {
        let mut values = self.row().parsed_values();
        values.extend(self.standing.map(|it| ("status", it.to_string())));
        values
    }
}

impl Serialize for InterpretedRow {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let row = self.row();
        let values = self.values();
        let mut value = serde_json::json!(row.place);
        value["number"] = row.number.as_str().into();
        value["understood"] = serde_json::json!(values);
        value.serialize(serializer)
    }
}

impl fmt::Display for InterpretedRow {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let values = self.values();
        let value_or_empty = |field: &str| values.get(field).map_or("", String::as_str);
        write!(f, "{}", value_or_empty("identifier"))?;
        if let Some(name) = values.get("name") {
            write!(f, " {name:?}")?;
        }
        write!(
            f,
            ", {}, {}, from {}",
            value_or_empty("types"),
            value_or_empty("roles"),
            value_or_empty("valid_from")
        )?;
        match value_or_empty("valid_until") {
            "" => f.write_str(" without an end")?,
            last => write!(f, " until {last}")?,
        }
        let value_or_not_stated =
            |field: &str| values.get(field).map_or("not stated", String::as_str);
        write!(
            f,
            ", consent {}, publish {}",
            value_or_not_stated("consent"),
            value_or_not_stated("publish")
        )?;
        values.get("status").map_or(Ok(()), |status| write!(f, ", {status}"))
    }
}

/// A row that would change an authorization.
#[derive(Debug, Serialize)]
pub struct Amendment {
    #[serde(flatten)]
    pub(super) row: InterpretedRow,
    pub(super) changes: Vec<PlannedChange>,
    /// `renewal`, `extension`, `correction` or `consent`; absent for an ordinary amendment.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) amendment: Option<String>,
    /// The past periods whose status does not match the row's last day of validity. An amendment
    /// applies retroactively for at most 366 days, so earlier days keep their old status.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) kept: Vec<KeptStatus>,
}

/// A new row that duplicates another member's authorization: the number and the operator are the
/// same.
#[derive(Debug, Serialize)]
pub struct PartnerDuplicate {
    #[serde(flatten)]
    pub(super) place: Place,
    pub(super) number: String,
    pub(super) member: String,
}

/// A row that grants or changes the successor of its authorization. A successor takes the place of
/// an authorization that is no longer in force, under a number such as `T-1-R1` for `T-1`.
#[derive(Debug, Serialize)]
pub struct Successor {
    #[serde(flatten)]
    pub(super) place: Place,
    pub(super) number: String,
    pub(super) successor: String,
}

/// A row that conflicts with the ledger.
#[derive(Debug, Serialize)]
pub struct Conflict {
    #[serde(flatten)]
    place: Place,
    number: String,
    reason: String,
    hint: String,
}

/// A row whose status differs from the ledger.
#[derive(Debug, Serialize)]
pub struct StatusRow {
    /// Position of the row in the file.
    #[serde(flatten)]
    pub place: Place,
    /// Authorization number.
    pub number: String,
    /// Stable code of the planned action, such as `suspend`.
    pub code: String,
    /// The planned action in words.
    pub detail: String,
    /// If the change undoes a suspension or a reinstatement: the day on which that decision took
    /// effect.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub undoes: Option<String>,
    /// Whether the plan has a request that changes the status.
    #[serde(skip)]
    pub is_due: bool,
    /// Whether this import has granted or amended the authorization.
    #[serde(skip)]
    pub has_terms: bool,
    /// Whether the change or the proposal is on the ledger after this import.
    pub done: bool,
}

/// The results of an import, which `--json` prints.
#[serde_with::skip_serializing_none]
#[derive(Debug, Default, Serialize)]
pub struct Report {
    /// Name of the import file.
    pub file: String,
    /// Format, encoding and heading line of the file.
    pub read_as: String,
    /// Heading of the column that holds each field.
    pub columns: BTreeMap<String, String>,
    /// Whether the file was only compared with the ledger.
    pub dry_run: bool,
    /// Number of valid rows.
    pub rows: usize,
    /// The errors of the invalid rows.
    pub errors: Vec<RowError>,
    /// Columns that were not read.
    pub unread: Vec<String>,
    /// The unrecognized columns about which the user is prompted.
    #[serde(skip)]
    pub unknown: Vec<UnknownColumn>,
    /// Notices about how the file was read, which the user should check.
    pub notices: Vec<Notice>,
    /// Lines whose city and country were not read, because they are not a complete address.
    pub unaddressed: Vec<u64>,
    /// With `--statuses`: the rows whose status differed from the ledger.
    pub statuses: Option<Vec<StatusRow>>,
    /// Rows that the ledger did not have.
    pub new: Vec<InterpretedRow>,
    /// Rows that differed from the ledger.
    pub to_amend: Vec<Amendment>,
    /// Number of rows that already matched the ledger.
    pub unchanged: usize,
    /// Rows that conflict with the ledger.
    pub conflicts: Vec<Conflict>,
    /// New rows that repeat a partner's authorizations.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub partners: Vec<PartnerDuplicate>,
    /// Rows that grant or change a successor.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub successors: Vec<Successor>,
    /// The authorizations that are missing from the file.
    #[serde(flatten)]
    pub absence: MissingFromFile,
    /// Number of rows that were granted or amended.
    pub done: usize,
    /// Rows that the ledger refused, or would refuse. A refusal that planning predicted is also in
    /// `errors`.
    pub refused: Vec<RowError>,
    /// Number of rows whose outcome is unknown.
    pub unfinished: usize,
    /// The company names, if the file has any.
    pub names: Option<Names>,
}

impl Report {
    /// Records a row that cannot be imported.
    pub fn add_conflict(&mut self, row: &Row, reason: String, hint: String) {
        self.conflicts.push(Conflict {
            place: row.place,
            number: row.number.clone(),
            reason,
            hint,
        });
    }

    /// Prints every change of status, starting with those that undo a decision. Then prints the
    /// rows whose status differs but is not changed.
    fn print_statuses(&self, statuses: &[StatusRow]) {
        let text = |row: &&StatusRow| {
            let mark = if row.undoes.is_some() { "CHECK: " } else { "" };
            format!("{}:{}: {}: {mark}{}", self.file, row.place, row.number, row.detail)
        };
        let (mut to_change, unchanged): (Vec<&StatusRow>, Vec<&StatusRow>) =
            statuses.iter().partition(|row| row.is_due);
        to_change.sort_by_key(|row| row.undoes.is_none());
        to_change.iter().for_each(|row| output::line(format_args!("{}", text(row))));
        print_limited(&unchanged, text, output::line);
        let count = |codes: &[&str]| {
            to_change.iter().filter(|row| codes.contains(&row.code.as_str())).count()
        };
        output::line(format_args!(
            "{}: statuses: {} to suspend, {} to reinstate, {} revocations to propose, {} without a change",
            self.file,
            count(&["suspend", "grant-suspended"]),
            count(&["reinstate"]),
            count(&["revoke"]),
            unchanged.len()
        ));
        if let undoing_count @ 1.. = to_change.iter().filter(|row| row.undoes.is_some()).count() {
            output::notice(format_args!(
                "warning: {undoing_count} rows end a suspension or a reinstatement that is on the ledger; check that the file is newer"
            ));
        }
    }

    /// Prints how many of the planned status changes were recorded on the ledger.
    pub fn print_recorded_statuses(&self, planned: usize) {
        let done = || self.statuses.iter().flatten().filter(|it| it.done);
        output::line(format_args!("Recorded {} of {planned} changes of status", done().count()));
        if let proposals @ 1.. = done().filter(|it| it.code == "revoke").count() {
            output::line(format_args!(
                "{proposals} authorizations stay suspended until another person approves their revocation: see `precinto aeo pending`"
            ));
        }
    }

    /// Prints the names that were not filed. With `verbose`, also prints the changed names and the
    /// counts.
    pub fn print_names(&self, verbose: bool) {
        let (file, Some(names)) = (&self.file, &self.names) else { return };
        for UnfiledNames { lines, reason, hint, .. } in &names.not_kept {
            let rows = describe_rows(lines);
            output::notice(format_args!("{file}: names not kept ({rows}): {reason}; {hint}"));
        }
        if !verbose {
            return;
        }
        let renaming = |Renaming { place, number, field, from, to }: &Renaming| {
            format!("{file}:{place}: {number}: to amend: {field} {from:?} -> {to:?}")
        };
        print_limited(&names.to_amend, renaming, output::line);
        let filed = if self.dry_run { String::new() } else { format!("; {} filed", names.done) };
        let new = names.new;
        let to_amend = names.to_amend.len();
        let unchanged = names.unchanged;
        output::line(format_args!(
            "{file}: names: {new} new, {to_amend} to amend, {unchanged} unchanged{filed}"
        ));
        if names.expired > 0 {
            let expired = names.expired;
            output::line(format_args!(
                "Names that were skipped because they have expired: {expired}; see `precinto record retention aeo`"
            ));
        }
        if names.proposed > 0 {
            let proposed = names.proposed;
            output::line(format_args!(
                "Names that await a second person's approval: {proposed}; see `precinto record pending aeo`"
            ));
        }
    }

    /// Warns of rows that repeat a partner's authorizations.
    pub fn warn_of_partner_duplicates(&self) {
        let Some(PartnerDuplicate { place, number, member }) = self.partners.first() else {
            return;
        };
        output::notice(format_args!(
            "warning: {} rows of {} have the number and the operator of a partner's authorization, first {number} of {member} on \
             line {place}. A partner's list needs no import, and only an annulment undoes a grant",
            self.partners.len(),
            self.file
        ));
    }

    /// Prints the differences between the file and the ledger.
    pub fn print_difference(&self) {
        if let Some(statuses) = &self.statuses {
            self.print_statuses(statuses);
        }
        let file = &self.file;
        let row_label = |position: Place, number: &str| format!("{file}:{position}: {number}");
        let successor = |entry: &Successor| {
            format!(
                "{}: applies to its successor {}",
                row_label(entry.place, &entry.number),
                entry.successor
            )
        };
        print_limited(&self.successors, successor, output::line);
        if self.dry_run {
            let new = |entry: &InterpretedRow| {
                format!("{}: new: {entry}", row_label(entry.row().place, &entry.row().number))
            };
            print_limited(&self.new, new, output::line);
        }
        let amendment = |entry: &Amendment| {
            let changes = entry.changes.iter().map(|change| match &*change.field {
                "status_since" => {
                    format!("valid again from {} (earlier days stay a gap)", change.to)
                }
                field => format!("{field} {:?} -> {:?}", change.from, change.to),
            });
            let changes = changes.collect::<Vec<_>>().join(", ");
            let row = entry.row.row();
            let result =
                if self.dry_run { format!("\n  becomes {}", entry.row) } else { String::new() };
            let action = match entry.amendment.as_deref() {
                Some("renewal") => "to renew",
                Some("extension") => "to extend after its expiry",
                Some("correction") => "to correct",
                _ => "to amend",
            };
            format!("{}: {action}: {changes}{result}", row_label(row.place, &row.number))
        };
        print_limited(&self.to_amend, amendment, output::line);
        // Print the periods that keep their status as a separate list, so that ordinary amendments
        // cannot use up the line limit.
        let mut kept_period_lines = Vec::new();
        for entry in &self.to_amend {
            let row = row_label(entry.row.row().place, &entry.row.row().number);
            kept_period_lines.extend(
                entry.kept.iter().map(|span| format!("{row} {}", describe_kept_status(span))),
            );
        }
        print_limited(&kept_period_lines, String::clone, output::line);
        let conflict = |entry: &Conflict| {
            format!(
                "{}: conflict: {}; {}",
                row_label(entry.place, &entry.number),
                entry.reason,
                entry.hint
            )
        };
        print_limited(&self.conflicts, conflict, output::notice);
        self.absence.print(file);
        let counted = self.new.len() + self.to_amend.len() + self.unchanged + self.conflicts.len();
        let status_only_suffix = match self.rows.saturating_sub(counted) {
            0 => String::new(),
            count => format!(", {count} with only another status"),
        };
        output::line(format_args!(
            "{file}: {} rows: {} new, {} to amend, {} unchanged, {} in conflict{status_only_suffix}",
            self.rows,
            self.new.len(),
            self.to_amend.len(),
            self.unchanged,
            self.conflicts.len()
        ));
    }
}

/// Prints the headings of the ignored columns.
pub fn print_ignored_columns(file: &str, list: &List) {
    if !list.unread.is_empty() {
        output::notice(format_args!("{file}: ignored columns: {}", list.unread.join(", ")));
    }
}

/// Describes a group of rows by their count and their first line.
fn describe_rows(lines: &[u64]) -> String {
    match lines {
        [] => "no rows".into(),
        [line] => format!("line {line}"),
        [first, ..] => format!("{} rows, first on line {first}", lines.len()),
    }
}

/// Prints the errors of invalid rows, and equal errors only once.
pub fn print_errors(file: &str, errors: &[RowError]) {
    let mut groups = ErrorGroups::default();
    errors.iter().for_each(|it| groups.add(it));
    groups.print(file);
}

/// Prints a line for each of the first [`MAX_SHOWN_LINES`] items, then the number of omitted items.
pub(super) fn print_limited<T>(
    items: &[T],
    text: impl Fn(&T) -> String,
    print: impl Fn(fmt::Arguments<'_>),
) {
    for item in items.iter().take(MAX_SHOWN_LINES) {
        print(format_args!("{}", text(item)));
    }
    if items.len() > MAX_SHOWN_LINES {
        print(format_args!("... and {} more", items.len() - MAX_SHOWN_LINES));
    }
}

/// Writes all row errors to a file. The file's extension selects JSON Lines, XLSX or CSV.
///
/// # Errors
/// If the file cannot be written.
pub fn write_errors(file: &Path, errors: &[RowError]) -> anyhow::Result<()> {
    let extension = file.extension().unwrap_or_default().to_ascii_lowercase();
    let extension = extension.to_str();
    let is_json = matches!(extension, Some("json" | "jsonl" | "ndjson"));
    let mut out = ErrorFile::create(file, is_json, errors.iter().any(|it| it.position.is_some()))?;
    errors.iter().try_for_each(|it| out.add(it))?;
    out.finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_that_looks_like_a_formula_stays_text() {
        let error = RowError { value: "=6*7".into(), ..RowError::for_row(2, "a;@b", "-1.5") };
        let file = tempfile::NamedTempFile::new().unwrap();
        write_errors(file.path(), &[error]).unwrap();
        assert!(std::fs::read_to_string(file).unwrap().ends_with("\n2,,'=6*7,a;'@b,-1.5\n"));
    }

    #[test]
    fn errors_are_written_as_csv_or_json_lines() {
        let error = RowError {
            field: "types".into(),
            value: "AEO\"C".into(),
            ..RowError::for_row(3, "is unknown", "did you mean, perhaps, AEOC?")
        };
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("errors.csv");
        write_errors(&file, std::slice::from_ref(&error)).unwrap();
        let expected = "line,field,value,reason,hint\n\
                        3,types,\"AEO\"\"C\",is unknown,\"did you mean, perhaps, AEOC?\"\n";
        assert_eq!(std::fs::read_to_string(&file).unwrap(), expected);
        let file = dir.path().join("errors.jsonl");
        write_errors(&file, &[error]).unwrap();
        let text = std::fs::read_to_string(&file).unwrap();
        let value: serde_json::Value = serde_json::from_str(text.trim()).unwrap();
        assert_eq!((value["line"].as_u64(), value["value"].as_str()), (Some(3), Some("AEO\"C")));
    }
}
