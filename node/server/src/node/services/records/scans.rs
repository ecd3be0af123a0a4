//! Checks an X-ray scan against the ledger before the scan is filed, and files the node's own mark
//! of an open finding.

use precinto_library::{Labelling, MARK, ScanCargo, ScanFinding, ScanReview, images_key};
use precinto_ports::{FilingError, NodeError, Submission, codes};
use precinto_protocol::{
    identity::Role,
    records::{RecordId, Version},
    statement::OnBehalf,
};
use precinto_records::{Facts, Fault, Problem, Record, RecordType};
use serde_json::Value;

use super::{Inner, RecordService, filing::FilingOptions};
use crate::node::services::{
    exchange::AgreementView, ledger_state::LedgerState, library::results::join,
};

/// The author of a version that changes only the mark. No person has this pseudonym.
const MARKING_NODE: OnBehalf = OnBehalf { pseudonym: [0; 16], role: Role::Annotator };

impl RecordService {
    /// Sets or removes the mark in the member's scans. Returns the marks that the node refuses,
    /// each with the cause.
    pub(in crate::node) async fn mark_scans(
        &self,
        marks: Vec<Mark>,
    ) -> Result<Vec<(Mark, String)>, NodeError> {
        let draft = move |inner: &Inner| {
            let drafts = marks.into_iter().filter_map(|it| inner.marked_version(it).transpose());
            drafts.collect::<Result<Vec<_>, _>>()
        };
        let (marks, documents): (Vec<_>, _) = self.blocking(draft).await?.into_iter().unzip();
        let options = FilingOptions { officer: MARKING_NODE, strict: false, is_mark: true };
        let results = self.file_documents(options, RecordType::ReferenceData, documents).await;
        let cause = |error: FilingError| match error {
            // The next attempt follows the version that a person has just filed.
            FilingError::Refused(it) if it.is_temporary() || it.code == "not-newest" => None,
            FilingError::Refused(it) => Some(it.message),
            FilingError::Invalid(problems) => {
                let describe = |it: &Problem| format!("{} {}", it.pointer, it.hint);
                Some(Vec::from_iter(problems.iter().map(describe)).join("; "))
            }
            FilingError::OthersInvalid => None,
        };
        let outcomes = marks.into_iter().zip(results);
        Ok(outcomes.filter_map(|(mark, result)| Some((mark, cause(result.err()?)?))).collect())
    }
}

/// The id of a scan, and whether the scan should have the mark.
pub(in crate::node) type Mark = (RecordId, bool);

impl Inner {
    /// Returns the next version of a scan, unless the newest one is not readable.
    fn marked_version(&self, mark: Mark) -> Result<Option<(Mark, Submission)>, NodeError> {
        let record = self.own_record_ref(RecordType::ReferenceData, mark.0);
        let Some(version) = self.ledger()?.version(&record)? else { return Ok(None) };
        let Some(mut document) = self.stored_document(&version.commitment)? else {
            return Ok(None);
        };
        let Some(fields) = document.as_object_mut() else { return Ok(None) };
        match mark.1 {
            true => fields.insert(MARK.into(), true.into()),
            false => fields.remove(MARK),
        };
        let text = document.to_string();
        Ok(Some((mark, Submission::new(record.record_type, &text, None, Some(version.number)))))
    }

    /// Refuses a correction that would undo an adjudication, or after which an open finding would
    /// vanish without a person's decision.
    pub(super) fn check_scan_correction(
        &self,
        record: &Record,
        current: &Version<Facts>,
    ) -> Result<(), FilingError> {
        let Some(facts @ Facts::Reference(_)) = record.facts() else { return Ok(()) };
        let Some(stored) = self.stored_document(&current.commitment)? else { return Ok(()) };
        let document = record.value();
        check_adjudication_kept(&stored, document)?;
        let fields = ["identifiers", "captured", "control_result", MARK];
        let Some(field) = fields.into_iter().find(|it| stored[it] != document[it]) else {
            return Ok(());
        };
        let agreements = AgreementView::newest(&self.exchange.ledger, &current.member)?;
        let findings = |version: &Version<Facts>, document: &Value, is_marked: bool| {
            let mut cargo = ScanCargo::read(version, document, &[]);
            cargo.is_marked = is_marked;
            join(&self.exchange, &agreements, (&current.member, &cargo)).map(|it| it.0.findings)
        };
        let refuse = |field: &str, code, hint: &str| {
            let problem = Problem { pointer: format!("/{field}"), code, hint: hint.into() };
            Err(FilingError::Invalid(vec![problem]))
        };
        let was_marked = stored[MARK] == true;
        let corrected = Version { facts, tags: self.lookup_tags(record), ..current.clone() };
        let with_mark = findings(&corrected, document, was_marked)?;
        let is_lost = |finding: &ScanFinding| with_mark.iter().all(|it| it.key != finding.key);
        if findings(current, &stored, was_marked)?
            .iter()
            .any(|it| it.state.is_open() && is_lost(it))
        {
            let hint = "cannot change while the scan has an open finding: an officer must dismiss that first";
            return refuse(field, Fault::Contradiction, hint);
        }
        // The node sets the mark again only if the finding is open without it too.
        let has_open = |findings: &[ScanFinding]| findings.iter().any(|it| it.state.is_open());
        if document[MARK] != true
            && has_open(&with_mark)
            && !has_open(&findings(&corrected, document, false)?)
        {
            return refuse(
                MARK,
                Fault::Missing,
                "must stay until an officer has settled the finding",
            );
        }
        Ok(())
    }

    /// Refuses a scan if its `control_result` is not the id of one of this member's results.
    pub(super) fn check_control_result(&self, record: &Record) -> Result<(), FilingError> {
        let id =
            record.value()["control_result"].as_str().and_then(|it| it.parse::<RecordId>().ok());
        let Some(id) = id else { return Ok(()) };
        let control_result = self.own_record_ref(RecordType::ControlResult, id);
        if self.ledger()?.version(&control_result)?.is_some() {
            return Ok(());
        }
        let hint = format!("the ledger has no control result {id} of {}", control_result.owner);
        let problem = Problem { pointer: "/control_result".into(), code: Fault::Dangling, hint };
        Err(FilingError::Invalid(vec![problem]))
    }

    /// Refuses a correction that would silently change the meaning of its labels. That happens if
    /// the `taxonomy` field is unchanged, but now refers to a table that defines the labels
    /// differently.
    pub(super) fn check_label_meanings(
        &self,
        ledger: &LedgerState,
        record: &Record,
        current: &Version<Facts>,
    ) -> Result<(), NodeError> {
        let document = record.value();
        let Some(annotations) = document["annotations"].as_array() else { return Ok(()) };
        let stored_document = self.stored_document(&current.commitment)?;
        let Some(stored_document) =
            stored_document.filter(|it| it["taxonomy"] == document["taxonomy"])
        else {
            return Ok(());
        };
        let filed_ms = ledger.filing_of(RecordType::ReferenceData, current)?.recorded_ms;
        let old_labelling = Labelling::of(&current.member, &stored_document, filed_ms);
        // The correction has no filing time yet, so `u64::MAX` selects the tables as they are now.
        let new_labelling = Labelling::of(&current.member, document, u64::MAX);
        let labels = annotations.iter().filter_map(|it| it["label"].as_str());
        self.code_tables.labels().check_meanings_preserved(&old_labelling, &new_labelling, labels).map_err(|cause| {
            let hint = "Another file was published under the name of the scan's table. Write the intended table as \
                        OWNER/NAME, such as common/cargo-labels, or publish its file as a new version and name that.";
            NodeError {
                hint: Some(hint.into()),
                ..NodeError::new(codes::INVALID_FIELD, format!("taxonomy: {cause}"))
            }
        })
    }
}

/// Refuses to replace an adjudicator's decision on the same images by a count of votes.
fn check_adjudication_kept(stored: &Value, document: &Value) -> Result<(), FilingError> {
    let is_dropped = stored.get("adjudication").is_some() && document.get("adjudication").is_none();
    if !is_dropped
        || images_key(stored) != images_key(document)
        || ScanReview::of(document).objects.is_empty()
    {
        return Ok(());
    }
    let hint = "must stay: only a new adjudication changes the shapes of this scan".into();
    let problem = Problem { pointer: "/adjudication".into(), code: Fault::Missing, hint };
    Err(FilingError::Invalid(vec![problem]))
}
