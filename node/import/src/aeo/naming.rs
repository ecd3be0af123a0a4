//! Decides whether to write an imported company name to the operator's `aeo` record.

use precinto_protocol::aeo::Scheme;
use serde_json::{Value, json};

use super::{Holder, details::with_legal_name, row::Row};

/// The state of an operator's `aeo` record on this node.
#[derive(Clone, Copy, Debug)]
pub enum DetailsRecordState<'a> {
    /// A version with this document awaits approval.
    Proposed(&'a Value),
    /// A withdrawal awaits approval.
    Withdrawing,
    /// The newest version has this document, and nothing awaits approval.
    Filed(&'a Value),
    /// The node has no such record.
    Absent {
        /// Whether the node still lacks some of its member's `aeo` records, so that this record
        /// might exist at a sibling.
        is_behind: bool,
    },
}

/// The change that a row's name causes in the operator's record.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Naming {
    /// The record already has the name.
    Unchanged,
    /// The name already awaits approval.
    Proposed,
    /// This document is filed as the operator's first record.
    New(Value),
    /// This document replaces the record.
    Renamed {
        /// The legal name in the record.
        from: String,
        /// The record with the row's name.
        document: Value,
    },
    /// This document replaces the record. It keeps the name, and adds the identifiers that the
    /// operator has after a merger.
    Merged(Value),
}

/// The reason why a name is not filed. The row's authorization is imported nevertheless.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NameRefusal {
    /// A code for the cause. Rows that are refused for the same cause share the code.
    pub code: String,
    /// The cause.
    pub reason: String,
    /// The remedy.
    pub hint: &'static str,
}

impl Naming {
    /// Decides how the company name in a row changes the operator's record. A row without a name
    /// changes nothing.
    ///
    /// # Errors
    /// If filing the name is impossible, or could overwrite another change.
    pub fn for_row(row: &Row, record: DetailsRecordState<'_>) -> Result<Naming, NameRefusal> {
        let Some(name) = &row.name else { return Ok(Naming::Unchanged) };
        let may_be_truncated = row.omissions.end_of_name;
        let refuse = |code: &str, reason: &str, hint| {
            Err(NameRefusal { code: code.into(), reason: reason.into(), hint })
        };
        match (record, row.details()) {
            (DetailsRecordState::Proposed(proposed), _)
                if with_legal_name(proposed, name, may_be_truncated).is_none() =>
            {
                Ok(Naming::Proposed)
            }
            (DetailsRecordState::Proposed(_) | DetailsRecordState::Withdrawing, _) => refuse(
                "pending-change",
                "another change of the operator's record awaits approval",
                "approve or decline that change, then import the file again",
            ),
            (DetailsRecordState::Filed(filed), _) => {
                let from = filed["names"][0]["name"].as_str().unwrap_or_default().to_owned();
                let renamed = with_legal_name(filed, name, may_be_truncated);
                Ok(renamed.map_or(Naming::Unchanged, |document| Naming::Renamed { from, document }))
            }
            // Refuse until the node has caught up: one of the records that it lacks might be this
            // operator's. This check precedes the `no-identifier` check, because the row needs no
            // identifier if that record exists.
            (DetailsRecordState::Absent { is_behind: true }, _) => refuse(
                "not-caught-up",
                "this node does not have all of your administration's aeo records",
                "import the file again later, or at another node",
            ),
            (DetailsRecordState::Absent { .. }, Some(document)) => Ok(Naming::New(document)),
            (DetailsRecordState::Absent { .. }, None) => refuse(
                "no-identifier",
                "a new record needs the operator's identifier",
                "add scheme and identifier",
            ),
        }
    }

    /// Adds `identifiers` to the operator's record, if the record lacks them. This is for an
    /// operator that has a new identifier after a merger.
    #[must_use]
    pub fn with_merged_identifiers(
        mut self,
        record: DetailsRecordState<'_>,
        identifiers: &[(Scheme, String)],
    ) -> Naming {
        let add_identifiers = |document: &mut Value| {
            let existing_identifiers = Holder::from_record(document).identifiers;
            let new_identifiers =
                identifiers.iter().filter(|it| !existing_identifiers.contains(it));
            if let Some(entries) = document["identifiers"].as_array_mut() {
                entries.extend(
                    new_identifiers
                        .map(|(scheme, it)| json!({ "scheme": scheme.name(), "value": it })),
                );
            }
        };
        match (&mut self, record) {
            (Naming::New(document) | Naming::Renamed { document, .. }, _) => {
                add_identifiers(document)
            }
            (Naming::Unchanged, DetailsRecordState::Filed(filed)) => {
                let mut document = filed.clone();
                add_identifiers(&mut document);
                if document != *filed {
                    return Naming::Merged(document);
                }
            }
            _ => {}
        }
        self
    }
}

impl NameRefusal {
    /// Builds a refusal from the JSON pointer and the hint of the record's first validation error.
    pub fn from_validation_error(pointer: &str, hint: &str) -> NameRefusal {
        let (reason, hint) = match pointer {
            "/addresses" => (
                "this network files records under the schema aeo/1, which requires an address"
                    .into(),
                "add the columns city and country, such as Salto and UY",
            ),
            _ => (format!("{pointer}: {hint}"), "correct the file and import it again"),
        };
        NameRefusal { code: format!("invalid{pointer}"), reason, hint }
    }
}
