//! Reads the JSON Lines output of `record find --export`. Each line holds a document, its owner and
//! its state.

use std::{
    collections::BTreeSet,
    io::{Read, Seek},
};

use precinto_tabular::{Error, Format, Head, MAX_FILE_BYTES, MAX_ROW_BYTES, json_documents};
use serde::{Deserialize, de::IgnoredAny};
use serde_json::value::RawValue;

use super::{
    CONFLICT_ADVICE, Record, RecordType, RefusedRecord, Summary, find_conflicts, tree::Tree,
};
use crate::{Place, RowError};

/// One line of an export.
#[derive(Deserialize)]
pub struct ExportLine {
    member: String,
    // The next two fields are never read. Requiring them distinguishes a line of an export from a
    // plain document.
    #[serde(rename = "transaction")]
    _transaction: IgnoredAny,
    #[serde(rename = "public")]
    _public: IgnoredAny,
    withdrawn: Option<IgnoredAny>,
    #[serde(default)]
    partial: bool,
    record: Option<Box<RawValue>>,
}

impl ExportLine {
    /// Parses a line of an export. Returns `None` for any other text.
    pub fn read(text: &str) -> Option<ExportLine> {
        text.contains("\"transaction\"").then(|| serde_json::from_str(text).ok()).flatten()
    }

    /// Returns the document. If `member` is given, checks that this member owns the record.
    ///
    /// # Errors
    /// If filing the document would take over a partner's record, revive a withdrawn one, or lose
    /// fields.
    pub fn document(&self, place: Place, member: Option<&str>) -> Result<&str, RowError> {
        let refuse = |code, reason: &str| {
            Err(RowError::for_row(place, reason, "remove the line, or skip bad rows").coded(code))
        };
        member.map_or(Ok(()), |it| check_owner(place, &self.member, it))?;
        match &self.record {
            _ if self.withdrawn.is_some() => {
                refuse("record-withdrawn", "the exported record is withdrawn")
            }
            Some(document) if !self.partial => Ok(document.get()),
            _ => refuse(
                "no-document",
                "the export lacks the record's document, or some of its fields",
            ),
        }
    }
}

pub(super) fn check_owner(place: Place, owner: &str, member: &str) -> Result<(), RowError> {
    if owner == member {
        return Ok(());
    }
    let reason = format!(
        "the exported record belongs to {owner:?}, and would be filed as a record of {member}"
    );
    Err(RowError::for_row(place, reason, "export only your own member's records")
        .coded("other-member"))
}

/// Returns the file's JSON documents with their line numbers. Returns `None` unless the first
/// document parses as an [`ExportLine`].
pub(super) fn documents(
    input: &mut (impl Read + Seek),
) -> Result<Option<Vec<(u64, String)>>, Error> {
    let mut read = |limit: u64| {
        let mut bytes = Vec::new();
        let result =
            input.rewind().and_then(|()| input.by_ref().take(limit).read_to_end(&mut bytes));
        result.and_then(|_| input.rewind()).map(|()| bytes).map_err(|error| {
            Error::new(
                "unreadable",
                format!("failed to read the file: {error}"),
                "check the file and its disk",
            )
        })
    };
    // Look for the opening brace in the first four bytes. A byte order mark and UTF-16 can put up
    // to three bytes before it.
    if !read(4)?.contains(&b'{') {
        return Ok(None);
    }
    // Read only the start of the file. Its last line may be incomplete, but only the first document
    // matters here.
    let first_documents = json_documents(&read(2 * MAX_ROW_BYTES as u64)?).unwrap_or_default();
    if first_documents.first().and_then(|(_, text)| ExportLine::read(text)).is_none() {
        return Ok(None);
    }
    json_documents(&read(MAX_FILE_BYTES + 1)?).map(Some)
}

/// Passes each document of an export to `visit`, unchanged.
pub(super) fn read<E>(
    lines: &[(u64, String)],
    record_type: RecordType,
    mut visit: impl FnMut(Result<Record, RefusedRecord>) -> Result<(), E>,
) -> Result<Summary, E> {
    let parsed_lines: Vec<_> =
        lines.iter().map(|(line, text)| (Place::from(*line), ExportLine::read(text))).collect();
    // Find different documents with the same reference. Check each owner separately, because two
    // members may use the same reference.
    let owners: BTreeSet<&str> =
        parsed_lines.iter().filter_map(|(_, line)| Some(line.as_ref()?.member.as_str())).collect();
    let conflicts_for_owner = |owner: &str| {
        let owned_documents = parsed_lines.iter().filter_map(|(place, line)| {
            Some((*place, line.as_ref()?.document(*place, Some(owner)).ok()?))
        });
        find_conflicts(record_type, owned_documents)
    };
    let conflicts: std::collections::BTreeMap<Place, Place> =
        owners.into_iter().flat_map(conflicts_for_owner).collect();
    for (place, line) in &parsed_lines {
        let record = || {
            let invalid = || {
                RowError::for_row(
                    *place,
                    "the line is not a record of an export",
                    "export the records again",
                )
            };
            if let Some(other) = conflicts.get(place) {
                let reason =
                    format!("the different document on line {other} has the same reference");
                return Err(
                    RowError::for_row(*place, reason, CONFLICT_ADVICE).coded("contradiction")
                );
            }
            let line = line.as_ref().ok_or_else(invalid)?;
            let document =
                serde_json::from_str(line.document(*place, None)?).map_err(|_| invalid())?;
            let owner = Some(line.member.clone());
            let tree = Tree::new();
            Ok(Record {
                place: *place,
                lines: vec![place.line],
                document,
                owner,
                tree,
                columns: [].into(),
            })
        };
        visit(record().map_err(RefusedRecord::from_error))?;
    }
    Ok(Summary {
        head: Head { format: Format::JsonLines, line: 1, ..Head::default() },
        columns: Vec::new(),
        unread: Vec::new(),
        notices: Vec::new(),
        amounts: Vec::new(),
        unit_questions: Vec::new(),
        rows: lines.len() as u64,
        incomplete: BTreeSet::new(),
    })
}
