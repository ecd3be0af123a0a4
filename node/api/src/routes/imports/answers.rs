//! The response to the preview of an import, and the limit on that response's size.

use std::collections::BTreeMap;

use precinto_import::{
    Error, Notice, Place, RowError,
    aeo::{Change, NameRefusal, Refusal, StatusChange},
    draft::Question,
};
use precinto_ports::codes;
use precinto_tabular::Head;
use serde::{Deserialize, Deserializer, Serialize, de::IgnoredAny};
use serde_json::value::{RawValue, to_raw_value};
use utoipa::ToSchema;

use super::{
    amounts::{ImportAmountAnswer, ImportUnitQuestionAnswer},
    draft::ImportDraftAnswer,
    entries::ImportPartyAnswer,
};
use crate::{
    error::{ApiError, RemedyAnswer},
    http::limits::MAX_PREVIEW_BYTES,
    routes::{aeo::expiry::KeptStatusAnswer, records::comparison::ComparisonAnswer},
};

/// The hint for a file that exceeds a limit of previews.
pub(super) const USE_CLI_HINT: &str = "Split the file, or use `precinto record import`, `precinto aeo import`, `precinto table publish` or `precinto score`, which read larger files.";

/// Approximate JSON overhead of one error or difference in the response (its field names), in
/// bytes.
const ITEM_OVERHEAD_BYTES: usize = 64;

/// A table as the node understood it.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema, Deserialize)]
pub(crate) struct ImportPreviewAnswer {
    /// Human-readable name of the file's format.
    #[schema(example = "CSV (semicolons)")]
    format: String,
    /// Character encoding of a text file.
    encoding: Option<String>,
    /// The sheet of a workbook that was read.
    sheet: Option<String>,
    /// The sender of an XML message.
    #[serde(default)]
    pub(super) sender: Option<String>,
    /// Whether an XML message has only additions or changes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) partial: bool,
    /// Line of the headings, from 1.
    heading_line: u64,
    /// The columns of the file.
    pub(super) columns: Vec<ImportColumnAnswer>,
    /// The fields of this kind of import.
    fields: Vec<ImportFieldAnswer>,
    /// For an import of entries to check: the parties that appear in the column headings.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) parties: Vec<ImportPartyAnswer>,
    /// For entries: the `role` to pass to the check. It is the requested role, or else the role of
    /// the chosen party.
    #[serde(default)]
    pub(super) role: Option<String>,
    /// Headings of the columns that are not read.
    pub(super) unread: Vec<String>,
    /// For authorizations: the columns that contain values, but that the mapping neither reads nor
    /// explicitly ignores. Ask the user about each before granting.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) unknown: Vec<ImportColumnAnswer>,
    /// Notices about how the file was interpreted, which the user should check.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) notices: Vec<ImportNoticeAnswer>,
    /// For records and declarations: the way in which each column of masses, quantities or money
    /// was read. Show it with every import, because a file may have another unit than its mapping.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) amounts: Vec<ImportAmountAnswer>,
    /// The question about the unit of each such column, even if the mapping has the answer.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) unit_questions: Vec<ImportUnitQuestionAnswer>,
    /// Present if the columns do not fit, or the file needs a decision. There are no rows then:
    /// change the mapping and try again.
    pub(super) problem: Option<ImportProblemAnswer>,
    /// With `problem`: the required fields that have no source.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) missing: Vec<String>,
    /// The draft of a mapping, if the request asked for one and the file is a table.
    #[serde(default)]
    pub(super) draft: Option<ImportDraftAnswer>,
    /// The rows by line. For a reference table: only the first 100 rows with codes, and the bad
    /// rows.
    #[serde(deserialize_with = "ignore_rows")]
    pub(super) rows: Vec<ImportRowAnswer>,
    /// Number of rows in the file.
    pub(super) total_rows: u64,
    /// For a reference table: SHA-256 of the file.
    pub(super) digest: Option<String>,
    /// For a reference table without errors: the `source` to publish. It includes the file's
    /// layout, if that is needed to read the file.
    pub(super) source: Option<String>,
    /// For a reference table with errors: the option that accepts the bad rows, if they can be
    /// accepted. With up to 20 bad rows, the option is `accept_rows` with their line numbers. With
    /// more, it is `table.skip_bad`.
    #[serde(default)]
    pub(super) remedy: Option<RemedyAnswer>,
}

/// Ignores the field `rows` in a message of the decoder process, which sends the rows separately.
fn ignore_rows<'de, D: Deserializer<'de>>(list: D) -> Result<Vec<ImportRowAnswer>, D::Error> {
    IgnoredAny::deserialize(list).map(|_| Vec::new())
}

/// A column of the file.
#[derive(Serialize, ToSchema, Deserialize)]
pub(crate) struct ImportColumnAnswer {
    /// Heading of the column.
    pub(super) heading: String,
    /// A few distinct values from the column, shortened if long; empty for a reference table.
    pub(super) samples: Vec<String>,
}

/// A notice about how a file was interpreted.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema, Deserialize)]
pub(crate) struct ImportNoticeAnswer {
    /// Kind of notice, such as `guessed-encoding`, `spelling`, `skipped-rows`, `equal-rows`,
    /// `other-sheets`, `notes` or `unstated-units`.
    code: String,
    /// Human-readable description of the notice.
    detail: String,
    /// For `spelling`: how `value` is read (`day-first`, `month-first`, `decimal-point`,
    /// `decimal-comma`), or that the file has two conventions (`mixed-dates`, `mixed-decimals`).
    cause: Option<String>,
    /// The value that the notice concerns. If `detail` ends with a list, this is that list.
    value: Option<String>,
    /// For `spelling`: the line of `value`.
    line: Option<u64>,
    /// The option with which the user can change this interpretation.
    #[serde(default)]
    remedy: Option<RemedyAnswer>,
}

impl From<Notice> for ImportNoticeAnswer {
    fn from(notice: Notice) -> ImportNoticeAnswer {
        let Notice { code, detail, cause, value, line, remedy } = notice;
        let cause = cause.map(str::to_owned);
        let remedy = remedy.map(Into::into);
        ImportNoticeAnswer { code: code.into(), detail, cause, value, line, remedy }
    }
}

/// A field that a column can fill.
#[derive(Serialize, ToSchema, Deserialize)]
pub(crate) struct ImportFieldAnswer {
    /// Name of the field, as used in a mapping.
    name: String,
    /// Whether the file or the mapping must supply the field.
    required: bool,
    /// Heading of the column that fills the field; absent if there is none, or a constant fills it.
    #[serde(skip_serializing_if = "Option::is_none")]
    column: Option<String>,
}

/// The reason why the columns do not fit, or a decision that the file needs.
#[derive(Serialize, ToSchema, Deserialize)]
pub(crate) struct ImportProblemAnswer {
    /// Machine-readable error code.
    #[schema(example = "bad-columns")]
    code: String,
    /// The cause.
    detail: String,
    /// Suggested action.
    hint: String,
    /// The option to which the hint refers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    remedy: Option<RemedyAnswer>,
}

/// One row, or the adjacent rows that form one record.
#[serde_with::skip_serializing_none]
#[derive(Default, Serialize, ToSchema)]
pub(crate) struct ImportRowAnswer {
    /// Lines of the file, from 1.
    pub(super) lines: Vec<u64>,
    /// Position of the first row among the rows, from 1. Present if rows share a line, as in
    /// compact JSON.
    pub(super) position: Option<u32>,
    /// For a declaration with errors: its reference, if the rows have one.
    pub(super) reference: Option<String>,
    /// For a declaration with errors: its readable values, without lines. Send it to
    /// `/v1/analytics/score`, which screens it and draws the random control, but gives no score.
    #[schema(value_type = Option<Object>)]
    pub(super) readable: Option<Box<RawValue>>,
    /// The errors. A row with errors has neither `request` nor `document`. If the row conflicts
    /// with the ledger and lists the authorization as suspended or ended, it still has a
    /// `status_change`: send the `request` of that change despite the errors.
    pub(super) errors: Vec<ImportErrorAnswer>,
    /// For authorizations, compared with the ledger: `new`, `amend`, `unchanged` or `conflict`.
    /// With `statuses`, also `status`: the row has a `status_change` and no `request`.
    pub(super) verdict: Option<&'static str>,
    /// With the verdict `amend`: the kind of amendment. One of `renewal`, `extension` (of an
    /// expired authorization), `correction` (of the first day), or `consent` (only withdraws
    /// consent, after the authorization has ended). Absent for other amendments.
    pub(super) amendment: Option<&'static str>,
    /// With the verdict `amend`: the past periods that come after the row's last day of validity,
    /// but would keep their status if the request were sent now. An amendment reaches back at most
    /// 366 days. Warn the user.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub(super) kept: Vec<KeptStatusAnswer>,
    /// With the verdict `new`: another member that has granted this number to this operator. Warn
    /// the user: the file might be a copy of that partner's list, and a grant can only be undone by
    /// an annulment.
    pub(super) partner: Option<String>,
    /// With the cause `number-taken`: the authorization that the ledger has under another
    /// identifier.
    pub(super) recorded: Option<ImportRecordedAnswer>,
    /// For authorizations: a human-readable description of the differences from the ledger.
    pub(super) change: Option<String>,
    /// For authorizations: the fields that the import changes, as `change` describes them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub(super) differences: Vec<ImportDifferenceAnswer>,
    /// For authorizations: `proposed` if the operator's name in this row already awaits approval,
    /// or `not-stored` if the import cannot store the name. `change` then ends with the reason. The
    /// value is `expired` if the import skips the name because its retention period has ended.
    pub(super) name_status: Option<&'static str>,
    /// If `name_status` is `not-stored`: the reason.
    pub(super) name_refusal: Option<ImportProblemAnswer>,
    /// For authorizations: the status of the authorization after the import.
    pub(super) standing: Option<&'static str>,
    /// For authorizations: the row of `POST /v1/aeo/authorizations/batch` that makes the change.
    #[schema(value_type = Option<Object>)]
    pub(super) request: Option<Box<RawValue>>,
    /// For authorizations, with `statuses`: what the import does about a status that differs from
    /// the ledger.
    pub(super) status_change: Option<ImportStatusAnswer>,
    /// For entries: the row's value; empty if the row has values only in other columns.
    pub(super) entry: Option<String>,
    /// For entries: all values of the row, in the order of `columns`, without empty ones at the
    /// end.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub(super) cells: Vec<String>,
    /// For authorizations and reference tables: the values as they were understood, by name. For
    /// entries: the row of a check.
    pub(super) understood: Option<BTreeMap<String, String>>,
    /// The record to store, or the declaration to score. For authorizations: the `aeo` record;
    /// absent if the stored record already has the operator's name from this row.
    #[schema(value_type = Option<Object>)]
    pub(super) document: Option<Box<RawValue>>,
    /// The comparison of `document` with its record.
    pub(super) comparison: Option<ComparisonAnswer>,
}

/// An authorization that the ledger has recorded under a different operator identifier than the one
/// in the row.
#[derive(Serialize, ToSchema)]
pub(crate) struct ImportRecordedAnswer {
    /// The authorization number in the row, or the number of the successor that took that
    /// authorization's place, such as `T-1-R1` for `T-1`.
    pub(super) number: String,
    /// The operator's lookup tag.
    pub(super) operator: String,
    /// The scheme, a space and the identifier. Present only if the identifier is published on the
    /// ledger, or is in a record that the caller may read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) identifier: Option<String>,
    /// The newest version. Pass it as `follows` in the next change.
    pub(super) version: usize,
    /// The status of the authorization before the import.
    pub(super) standing: &'static str,
}

/// A field of an authorization that a row changes.
#[derive(Serialize, ToSchema)]
pub(crate) struct ImportDifferenceAnswer {
    /// `valid_from`, `types`, `roles`, `valid_until`, `consent`, `publish` or `name`. The value is
    /// `identifier` if the `aeo` record gains an identifier after a merger of companies. It is
    /// `number` if the row applies to the authorization's successor, which has another number.
    field: &'static str,
    /// The current value, in the format of an import file.
    from: String,
    /// The row's value.
    to: String,
}

/// A change of status that a row causes, or the reason why it causes none.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(crate) struct ImportStatusAnswer {
    /// With `request`: `suspend`, `grant-suspended`, `reinstate` or `revoke`. Without it:
    /// `proposal-pending`, `already-recorded`, `kept`, `expired` or `not-granted`.
    code: &'static str,
    /// Human-readable explanation of `code`.
    detail: String,
    /// If the change reverses a suspension or a reinstatement: the day (UTC) on which that
    /// suspension or reinstatement took effect. Show it prominently: an outdated list would undo a
    /// colleague's decision.
    undoes: Option<String>,
    /// Effective time of the change, Unix time in milliseconds. It is the row's `status_since`,
    /// adjusted to the contract's limits. If absent, the change takes effect when it is recorded.
    effective_ms: Option<u64>,
    /// The item to send to `POST /v1/aeo/authorizations/batch` for the status change. If the
    /// imported row has its own `request`, send that first and wait for its commit.
    #[schema(value_type = Option<Object>)]
    request: Option<Box<RawValue>>,
}

impl From<StatusChange> for ImportStatusAnswer {
    fn from(
        StatusChange { code, detail, undoes, effective_ms, request }: StatusChange,
    ) -> ImportStatusAnswer {
        ImportStatusAnswer {
            code,
            detail,
            undoes,
            effective_ms,
            request: request.as_ref().map(to_raw_json),
        }
    }
}

/// An error in a row.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(crate) struct ImportErrorAnswer {
    /// Line of the file, from 1.
    line: u64,
    /// Position of the row among the rows, from 1. Present if rows share a line, as in compact
    /// JSON.
    position: Option<u32>,
    /// Heading of the column; empty if the error concerns the whole row.
    field: String,
    /// The start of the value; empty if there is none. `reason` may repeat it.
    value: String,
    /// The cause.
    reason: String,
    /// Suggested action; empty if `reason` includes it.
    hint: String,
    /// Stable code of the cause, such as `check-digit` or `ambiguous-date`: see
    /// docs/reference/IMPORTS.md. Earlier releases return a code only for validation errors.
    #[schema(required = false)]
    code: String,
    /// For the code `conflict`: the kind of conflict, such as `number-taken`; see
    /// docs/reference/IMPORTS.md. The value `rejected` means that the row's request failed in a
    /// simulation; `code` is then the API's error code.
    cause: Option<&'static str>,
    /// The option to which the hint refers.
    remedy: Option<RemedyAnswer>,
}

impl ImportPreviewAnswer {
    /// Returns a preview without rows and samples.
    pub(super) fn new(head: &Head) -> ImportPreviewAnswer {
        let column =
            |heading: &String| ImportColumnAnswer { heading: heading.clone(), samples: Vec::new() };
        ImportPreviewAnswer {
            format: head.format.to_string(),
            encoding: head.encoding.map(str::to_owned),
            sheet: head.sheet.clone(),
            sender: None,
            partial: false,
            heading_line: head.line,
            columns: head.headings.iter().map(column).collect(),
            fields: Vec::new(),
            parties: Vec::new(),
            role: None,
            unread: Vec::new(),
            unknown: Vec::new(),
            notices: Vec::new(),
            amounts: Vec::new(),
            unit_questions: Vec::new(),
            problem: None,
            missing: Vec::new(),
            rows: Vec::new(),
            total_rows: 0,
            digest: None,
            source: None,
            draft: None,
            remedy: None,
        }
    }

    /// Sets the preview's fields, each with its column. `known_fields` has the name of each
    /// standard field, and whether the field is required. `field_columns` pairs field names with
    /// column headings. A name that is not a standard field, such as an additional item of a list,
    /// is added as an optional field.
    pub(super) fn set_fields(
        &mut self,
        known_fields: Vec<(String, bool)>,
        field_columns: Vec<(String, String)>,
    ) {
        let field = |(name, required)| ImportFieldAnswer { name, required, column: None };
        self.fields = known_fields.into_iter().map(field).collect();
        for (name, heading) in field_columns {
            let column = Some(heading).filter(|it| self.columns.iter().any(|c| c.heading == *it));
            match self.fields.iter_mut().find(|it| it.name == name) {
                Some(field) => field.column = column,
                None => self.fields.push(ImportFieldAnswer { name, required: false, column }),
            }
        }
    }
}

impl From<Error> for ImportProblemAnswer {
    fn from(Error { code, message, hint, remedy, .. }: Error) -> ImportProblemAnswer {
        ImportProblemAnswer {
            code: code.into(),
            detail: message,
            hint,
            remedy: remedy.map(Into::into),
        }
    }
}

impl From<Question> for ImportProblemAnswer {
    fn from(Question { code, detail, hint, remedy }: Question) -> ImportProblemAnswer {
        ImportProblemAnswer { code, detail, hint, remedy: Some(Box::new(remedy).into()) }
    }
}

impl ImportRowAnswer {
    pub(super) fn refused(place: Place, lines: Vec<u64>, errors: Vec<RowError>) -> ImportRowAnswer {
        let errors = errors.into_iter().map(ImportErrorAnswer::from).collect();
        ImportRowAnswer { lines, position: place.position, errors, ..ImportRowAnswer::default() }
    }

    /// Returns the position of the first row in the file.
    pub(super) fn place(&self) -> Option<Place> {
        self.lines.first().map(|&line| Place { line, position: self.position })
    }

    /// Adds an error, after which the row cannot be imported.
    pub(super) fn refuse(&mut self, error: RowError) {
        self.errors.push(error.into());
        self.request = None;
        self.document = None;
        self.comparison = None;
        self.status_change = None;
    }

    /// Marks an authorization's row as being in conflict with the ledger.
    pub(super) fn mark_conflict(&mut self, Refusal { error, cause, status }: Refusal) {
        self.verdict = Some("conflict");
        self.status_change = status.map(Into::into);
        self.errors.push(ImportErrorAnswer { cause, ..error.into() });
    }

    /// Adds a field that the import changes.
    pub(super) fn add_difference(&mut self, Change { field, from, to }: Change) {
        self.append_change_description(format!("{field}: {from:?} to {to:?}"));
        self.differences.push(ImportDifferenceAnswer { field, from, to });
    }

    /// Records that the operator's name in this row already awaits approval.
    pub(super) fn mark_name_proposed(&mut self) {
        self.append_change_description("the name awaits a second person's approval".into());
        self.name_status = Some("proposed");
    }

    /// Records why the operator's name in this row cannot be stored.
    pub(super) fn refuse_name(&mut self, NameRefusal { code, reason, hint }: NameRefusal) {
        self.append_change_description(format!("the name is not stored: {reason} ({hint})"));
        self.name_status = Some("not-stored");
        self.name_refusal =
            Some(ImportProblemAnswer { code, detail: reason, hint: hint.into(), remedy: None });
    }

    fn append_change_description(&mut self, change: String) {
        self.change = self.change.take().into_iter().chain([change]).reduce(|a, b| a + "; " + &b);
    }

    fn estimated_bytes(&self) -> usize {
        let documents = self.request.iter().chain(&self.document).map(|it| it.get().len());
        let understood =
            self.understood.iter().flatten().map(|(name, value)| name.len() + value.len());
        let errors = self.errors.iter().map(|error| {
            let remedy = error
                .remedy
                .iter()
                .flat_map(serde_json::to_vec)
                .map(|json| json.len())
                .sum::<usize>();
            ITEM_OVERHEAD_BYTES
                + error.field.len()
                + error.value.len()
                + error.reason.len()
                + error.hint.len()
                + remedy
        });
        let comparison = self.comparison.iter().flat_map(serde_json::to_vec).map(|it| it.len());
        documents
            .chain(comparison)
            .chain(understood)
            .chain(errors)
            .chain(
                self.differences.iter().map(|it| ITEM_OVERHEAD_BYTES + it.from.len() + it.to.len()),
            )
            .chain(self.recorded.iter().flat_map(serde_json::to_vec).map(|it| it.len()))
            .chain(self.change.iter().chain(&self.entry).chain(&self.cells).map(String::len))
            .chain(self.status_change.iter().flat_map(serde_json::to_vec).map(|it| it.len()))
            .sum()
    }
}

impl From<RowError> for ImportErrorAnswer {
    fn from(error: RowError) -> ImportErrorAnswer {
        let RowError { line, position, field, value, reason, hint, code, remedy } = error;
        let code = code.into_owned();
        let remedy = remedy.map(Into::into);
        ImportErrorAnswer { line, position, field, value, reason, hint, code, cause: None, remedy }
    }
}

/// The rows of a response, whose size is bounded.
#[derive(Default)]
pub(super) struct Rows {
    rows: Vec<ImportRowAnswer>,
    bytes: usize,
}

impl Rows {
    pub(super) fn push(&mut self, row: ImportRowAnswer) -> Result<(), ApiError> {
        self.bytes += row.estimated_bytes();
        check_size(self.bytes)?;
        self.rows.push(row);
        Ok(())
    }

    pub(super) fn iter_mut(&mut self) -> impl Iterator<Item = &mut ImportRowAnswer> {
        self.rows.iter_mut()
    }

    pub(super) fn into_vec(self) -> Vec<ImportRowAnswer> {
        self.rows
    }

    pub(super) fn into_sorted(mut self) -> Vec<ImportRowAnswer> {
        self.rows.sort_by_key(ImportRowAnswer::place);
        self.rows
    }
}

/// Fails if `bytes`, the size of a preview's rows, exceeds [`MAX_PREVIEW_BYTES`].
pub(super) fn check_size(bytes: usize) -> Result<(), ApiError> {
    if bytes > MAX_PREVIEW_BYTES {
        return Err(limit_exceeded(&format!(
            "{} MiB of records and errors",
            MAX_PREVIEW_BYTES >> 20
        )));
    }
    Ok(())
}

pub(super) fn limit_exceeded(limit: &str) -> ApiError {
    let detail = format!("a node reads at most {limit}");
    ApiError::new(codes::TOO_MANY_ITEMS, detail).with_hint(USE_CLI_HINT)
}

/// Serializes a value to JSON text, which takes far less memory than a `serde_json::Value`.
pub(super) fn to_raw_json(value: &impl Serialize) -> Box<RawValue> {
    to_raw_value(value).expect("a JSON value can be encoded")
}
