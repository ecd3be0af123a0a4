//! Compares a submitted document with the versions of its record. Checks, previews and filing all
//! use this comparison.

mod named_models;
mod spelling;

use precinto_exchange::IdKeys;
use precinto_ports::{
    CheckResult, Comparison, FilingError, NodeError, RecordVerdict, Submission, codes,
};
use precinto_protocol::{agreements::RecordRef, hash::Hash, records::Version};
use precinto_records::{Change, Facts, Problem, Record, RecordType};
use serde_json::Value;

use self::named_models::NamedModels;
use super::Inner;
use crate::node::{
    health::clock::wall_clock_ms,
    services::{exchange::ReferenceMatch, ledger_state::LedgerState},
};

/// Maximum number of earlier versions with which a document is compared. To correct a record with
/// more versions, the client must set `follows`: the version that it expects to be the newest.
const MAX_COMPARED_VERSIONS: u32 = 1000;

/// Time that a version may take to arrive from another node of the same member, in milliseconds.
const ARRIVES_WITHIN_MS: u64 = 5 * 60 * 1000;

/// Maximum number of differences that a comparison lists.
const MAX_CHANGES: usize = 20;

/// Maximum size of a value in a listed difference.
const MAX_VALUE_BYTES: usize = 2048;

/// The only field of an `aeo` record that a bulk import of authorizations changes.
const LEGAL_NAME: &str = "/names/0/name";

impl Inner {
    /// Validates documents, and compares the valid ones with their records.
    pub(super) fn check(
        &self,
        keys: &IdKeys,
        record_type: RecordType,
        documents: &[Submission],
    ) -> Result<Vec<CheckResult>, NodeError> {
        let ledger = self.ledger()?;
        let schema = (record_type, self.schema(record_type)?);
        let mut named_models = NamedModels::default();
        let member = self.node.member();
        let signed = ledger.agreements(&member)?;
        let check =
            |(submission, record): (&Submission, Result<Record, FilingError>)| -> CheckResult {
                let record = record?;
                let (record_ref, current) =
                    self.locate((&ledger, keys), &record, submission.follows)?;
                let current = current.as_ref();
                let comparison =
                    match self.compare_with_cutoff(&ledger, &record, current, Some(submission))? {
                        Some(skipped) if skipped.verdict == RecordVerdict::Expired => {
                            return Ok(skipped);
                        }
                        Some(comparison) => comparison,
                        None => self.compare(&ledger, &record_ref, current, submission)?,
                    };
                let mut warnings = record.warnings();
                warnings.extend(named_models.warning(&self.exchange, (&ledger, keys), &record)?);
                warnings.extend(super::unaccepted::warning(&signed, &member, &record));
                warnings.extend(self.photo_warnings(record.value(), None)?);
                Ok(Comparison { warnings, ..comparison })
            };
        Ok(documents.iter().zip(self.validate(schema, documents)).map(check).collect())
    }

    /// Returns the warnings about partners and photos for each document that has just been filed.
    pub(super) fn filing_warnings(
        &self,
        record_type: RecordType,
        documents: &[String],
    ) -> Result<Vec<Vec<Problem>>, NodeError> {
        let add_photos = |(text, warning): (&String, Option<Problem>)| {
            let mut warnings = Vec::from_iter(warning);
            if ["photos", "\\u"].iter().any(|it| text.contains(it)) {
                let document = serde_json::from_str(text).unwrap_or_default();
                warnings.extend(self.photo_warnings(&document, None)?);
            }
            Ok(warnings)
        };
        documents
            .iter()
            .zip(self.sharing_warnings(record_type, documents)?)
            .map(add_photos)
            .collect()
    }

    /// Looks up the record that a document's reference identifies. Also returns its newest version,
    /// if the record exists.
    pub(super) fn locate(
        &self,
        ledger_and_keys: (&LedgerState, &IdKeys),
        record: &Record,
        follows: Option<u32>,
    ) -> Result<(RecordRef, Option<Version<Facts>>), FilingError> {
        let reference = record
            .reference()
            .expect("the schema of every notarized record type requires a reference");
        let record_type = record.schema().record_type;
        match self.exchange.locate(ledger_and_keys, record_type, reference)? {
            ReferenceMatch { record, version, duplicate: None } => {
                let current = version.as_ref();
                self.check_spelling(ledger_and_keys, (record_type, reference), current, follows)?;
                Ok((record, version))
            }
            ReferenceMatch { record, duplicate: Some(other), .. } => {
                let message =
                    format!("the records {} and {other} both have this reference", record.id);
                Err(NodeError::new("duplicate-reference", message).into())
            }
        }
    }

    /// Compares a document with a record whose newest version is `current`. Fails with `not-newest`
    /// if the document would change the record, but its `follows` field is set to another version.
    pub(super) fn compare(
        &self,
        ledger: &LedgerState,
        record: &RecordRef,
        current: Option<&Version<Facts>>,
        submitted: &Submission,
    ) -> Result<Comparison, NodeError> {
        let Some(current) = current else {
            return check_follows(submitted.follows, 0).map(|()| Comparison::default());
        };
        let with_verdict =
            |verdict| Comparison { verdict, newest_version: current.number, ..Default::default() };
        if current.withdrawn.is_some() {
            return Ok(with_verdict(RecordVerdict::Withdrawn));
        }
        let changes =
            self.stored_document(&current.commitment)?.map(|it| submitted.changes_from(&it));
        if changes.as_ref().is_some_and(Vec::is_empty) {
            return Ok(with_verdict(RecordVerdict::Unchanged));
        }
        // If the vault lacks the newest version, the document might be identical to it. Make the
        // client retry, unless the client has set `follows` to an existing version, and thus
        // accepts that the document is not compared.
        if changes.is_none()
            && submitted.follows.is_none_or(|it| it > current.number)
            && self.may_arrive(record.record_type, current)
        {
            let message = "this node is still fetching the record's newest version, and cannot compare the document with it";
            let hint = "`precinto exchange status` shows the progress. To replace that version unseen, name it in `follows`.";
            return Err(NodeError {
                hint: Some(hint.into()),
                ..NodeError::new(codes::NOT_CAUGHT_UP, message).retryable()
            });
        }
        check_follows(submitted.follows, current.number)?;
        let mut changes = changes.unwrap_or_default();
        // The search below detects an outdated document, which repeats a replaced version. If only
        // the legal name changed, compare that name alone. An import file supplies only the name,
        // so the other fields do not show whether the file is outdated.
        let name = match (record.record_type, &changes[..]) {
            (RecordType::Aeo, [only]) if only.pointer == LEGAL_NAME => only.after.as_ref(),
            _ => None,
        };
        let (verdict, repeated_version) =
            self.search_history(ledger, record, current, |stored| match name {
                Some(name) => stored.pointer(LEGAL_NAME) == Some(name),
                None => submitted.changes_from(stored).is_empty(),
            })?;
        let count = changes.len();
        changes.retain(is_small);
        changes.truncate(MAX_CHANGES);
        Ok(Comparison {
            repeated_version,
            omitted_change_count: count - changes.len(),
            changes,
            ..with_verdict(verdict)
        })
    }

    /// Whether a version that is missing from the vault may still arrive, either through a recovery
    /// or from the member's node that has just filed it.
    fn may_arrive(&self, record_type: RecordType, version: &Version<Facts>) -> bool {
        let since_ms =
            self.exchange.started_ms.max(wall_clock_ms().saturating_sub(ARRIVES_WITHIN_MS));
        self.exchange.may_be_recovered(record_type, version)
            || (version.recorded_ms >= since_ms && !self.exchange.is_lost(record_type, version))
    }

    /// Looks for the newest replaced version whose document satisfies `matches`. Returns the
    /// verdict, and that version's number if one is found. A version that this node lacks counts as
    /// a possible match.
    fn search_history(
        &self,
        ledger: &LedgerState,
        record: &RecordRef,
        current: &Version<Facts>,
        matches: impl Fn(&Value) -> bool,
    ) -> Result<(RecordVerdict, Option<u32>), NodeError> {
        let first = current.number.saturating_sub(MAX_COMPARED_VERSIONS).max(1);
        let mut has_uncompared_versions = first > 1;
        for number in (first..current.number).rev() {
            let stored = match ledger.version_by_number(record, number)? {
                // Skip a version with the current document. A partner adds such a version when it
                // agrees with the annotations of an X-ray scan.
                Some((version, _)) if version.commitment == current.commitment => continue,
                Some((version, _)) => self.stored_document(&version.commitment)?,
                None => None,
            };
            if stored.as_ref().is_some_and(&matches) {
                return Ok((RecordVerdict::Earlier, Some(number)));
            }
            has_uncompared_versions |= stored.is_none();
        }
        Ok((
            if has_uncompared_versions {
                RecordVerdict::Earlier
            } else {
                RecordVerdict::Correction
            },
            None,
        ))
    }

    /// Returns the document with a commitment, if the vault has it.
    pub(super) fn stored_document(&self, commitment: &Hash) -> Result<Option<Value>, NodeError> {
        Ok(self
            .exchange
            .readable_entry(commitment)?
            .and_then(|it| serde_json::from_str(&it.text).ok()))
    }
}

fn is_small(change: &Change) -> bool {
    change.before.iter().chain(&change.after).all(|it| it.to_string().len() <= MAX_VALUE_BYTES)
}

/// Refuses a write whose `follows` is not the newest version. Version 0 means "no record".
pub(super) fn check_follows(follows: Option<u32>, newest: u32) -> Result<(), NodeError> {
    let message = match (follows.filter(|it| *it != newest), newest) {
        (None, _) => return Ok(()),
        (Some(0), _) => format!("a record with this reference already exists, in version {newest}"),
        (Some(_), 0) => "this node has no record with this reference".into(),
        (Some(follows), _) => format!("the record's newest version is {newest}, not {follows}"),
    };
    Err(NodeError::new("not-newest", message))
}

/// Returns the error for a document whose verdict is [`RecordVerdict::Earlier`].
pub(super) fn earlier_version_error(
    Comparison { newest_version, repeated_version, .. }: &Comparison,
) -> NodeError {
    let message = match repeated_version {
        Some(number) => {
            format!(
                "the document repeats version {number}, and would undo version {newest_version}"
            )
        }
        None => format!(
            "this node cannot compare the document with all earlier versions, so the document may undo version {newest_version}"
        ),
    };
    let hint = "An earlier version is erased or missing. If the document is right, name the newest version in `follows`, or pass --restore.";
    NodeError {
        hint: repeated_version.is_none().then(|| hint.into()),
        ..NodeError::new("earlier-version", message)
    }
}
