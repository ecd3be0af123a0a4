//! The part of an import preview that runs in a decoder process: everything that reads the file or
//! applies the mapping.

use std::collections::{BTreeMap, BTreeSet};

use precinto_decoder::{Child, Failure, Job, Limits, Output};
use precinto_import::{Mapping, Place, RowError, aeo, declarations::Defaults, entries::Entry};
use precinto_ports::codes;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::{
    Kind,
    answers::{ImportPreviewAnswer, ImportRowAnswer, Rows, USE_CLI_HINT, check_size},
    authorizations, declarations,
    draft::ImportDraftAnswer,
    entries,
    records::{self, Checker, UncheckedRecord},
    table::{self, ImportTableForm},
};
use crate::error::ApiError;

/// The job that reads the file of an import preview.
#[derive(Serialize, Deserialize)]
pub struct ImportJob {
    pub(super) kind: String,
    pub(super) mapping: Mapping,
    pub(super) accept_irregular_rfc: bool,
    pub(super) column: Option<String>,
    /// For a list check: maps each part of an entry, such as `name`, to its column.
    pub(super) parts: BTreeMap<String, String>,
    /// For a list check: the supply chain role to check.
    pub(super) role: Option<String>,
    pub(super) table: Option<ImportTableForm>,
    pub(super) defaults: Defaults,
    /// Whether to also return the draft of a mapping that completes `mapping`.
    pub(super) draft: bool,
    /// The node's member.
    pub(super) member: String,
}

/// A message of the decoder process.
#[derive(Serialize, Deserialize)]
pub(super) enum Message {
    /// An invalid row or record: the position of its first row, its line numbers and its errors.
    Refused(Place, Vec<u64>, Vec<RowError>),
    /// A line of a reference table, with its codes by column.
    Codes(Place, BTreeMap<String, String>),
    Authorization(aeo::Row),
    Record(UncheckedRecord),
    Entry(Entry),
    /// A valid declaration: the position of its first row, its line numbers and its JSON.
    Declaration(Place, Vec<u64>, Box<RawValue>),
    /// An invalid declaration: its reference, the same fields as in `Refused`, and the JSON of its
    /// readable part.
    Unfit(Option<String>, Place, Vec<u64>, Vec<RowError>, Option<Box<RawValue>>),
    /// The positions of the records that must be refused, because their reference appears again
    /// later in the file. Only adjacent rows are merged, so these records are incomplete. This
    /// message follows the last record.
    Spoiled(BTreeSet<Place>),
    /// The last message: the preview without its rows.
    End(Box<Result<ImportPreviewAnswer, ApiError>>),
}

impl Job for ImportJob {
    // `cpu_seconds` limits processor time, not elapsed time, so a busy node does not cause a
    // timeout.
    const LIMITS: Limits = Limits { memory_mib: 512, cpu_seconds: 120, message_mib: 16 };

    fn run(self, file: &[u8], output: &mut Output) {
        let ImportJob {
            kind,
            mapping,
            accept_irregular_rfc,
            column,
            parts,
            role,
            table,
            defaults,
            draft,
            member,
        } = self;
        let read_file = |kind, output: &mut Output| match kind {
            Kind::Authorizations => {
                authorizations::read(file, &mapping, accept_irregular_rfc, output)
            }
            Kind::Records(record_type) => {
                records::read(file, &mapping, record_type, &member, output)
            }
            Kind::Declarations => declarations::read(file, &mapping, &defaults, output),
            Kind::Entries => {
                entries::read(file, &mapping, (column.as_deref(), &parts, role.as_deref()), output)
            }
            Kind::Table => table::read(file, &mapping, table, output),
        };
        let answer = Kind::read(&kind).and_then(|kind| {
            let mut answer = read_file(kind, output)?;
            answer.draft = kind
                .draft_kind()
                .filter(|_| draft)
                .and_then(|draft_kind| ImportDraftAnswer::from_file(file, draft_kind, &mapping));
            Ok(answer)
        });
        output.send_message(&Message::End(Box::new(answer)));
    }
}

/// Sends one message for each row that has errors. `errors` must be sorted by position.
pub(super) fn send_errors(errors: &[RowError], output: &mut Output) {
    for row_errors in errors.chunk_by(|one, next| one.place() == next.place()) {
        output.send_message(&Message::Refused(
            row_errors[0].place(),
            vec![row_errors[0].line],
            row_errors.to_vec(),
        ));
    }
}

/// Collects the messages of the decoder process. Returns the preview (without rows), the rows that
/// are complete, and the authorizations that must still be compared with the ledger. `checker` is
/// required when the file contains records.
pub(super) fn receive(
    child: &mut Child,
    mut checker: Option<Checker>,
) -> Result<(ImportPreviewAnswer, Rows, Vec<aeo::Row>), ApiError> {
    let mut rows = Rows::default();
    let mut authorization_rows = Vec::new();
    loop {
        match child.read_message()? {
            Message::Refused(place, lines, errors) => {
                rows.push(ImportRowAnswer::refused(place, lines, errors))?
            }
            Message::Unfit(reference, place, lines, errors, readable) => {
                rows.push(ImportRowAnswer {
                    reference,
                    readable,
                    ..ImportRowAnswer::refused(place, lines, errors)
                })?
            }
            Message::Codes(Place { line, position }, codes) => {
                let lines = vec![line];
                let understood = Some(codes);
                rows.push(ImportRowAnswer {
                    lines,
                    position,
                    understood,
                    ..ImportRowAnswer::default()
                })?;
            }
            Message::Declaration(Place { position, .. }, lines, document) => {
                let document = Some(document);
                rows.push(ImportRowAnswer {
                    lines,
                    position,
                    document,
                    ..ImportRowAnswer::default()
                })?;
            }
            Message::Entry(Entry { line, text, parts, cells }) => {
                let lines = vec![line];
                let entry = Some(text);
                let understood = Some(parts);
                rows.push(ImportRowAnswer {
                    lines,
                    entry,
                    understood,
                    cells,
                    ..ImportRowAnswer::default()
                })?;
            }
            Message::Authorization(row) => {
                check_size(child.received_bytes())?;
                authorization_rows.push(row);
            }
            Message::Record(record) => {
                checker.as_mut().ok_or(Failure::Crashed)?.add(record, &mut rows)?
            }
            Message::Spoiled(repeated_positions) => {
                checker.take().ok_or(Failure::Crashed)?.finish(&repeated_positions, &mut rows)?
            }
            Message::End(answer) => return Ok(((*answer)?, rows, authorization_rows)),
        }
    }
}

impl From<Failure> for ApiError {
    fn from(failure: Failure) -> ApiError {
        let detail = failure.to_string();
        match failure {
            Failure::Unavailable(_) => ApiError::new(codes::OVERLOADED, detail).retryable(),
            Failure::Crashed => ApiError::new(codes::BAD_FILE, detail),
            _ => ApiError::new(codes::TOO_MANY_ITEMS, detail).with_hint(USE_CLI_HINT),
        }
    }
}
