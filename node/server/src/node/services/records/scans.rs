//! Checks an X-ray scan against the ledger before the scan is filed.

use precinto_library::Labelling;
use precinto_ports::{FilingError, NodeError, codes};
use precinto_protocol::records::{RecordId, Version};
use precinto_records::{Facts, Fault, Problem, Record, RecordType};

use super::Inner;
use crate::node::services::ledger_state::LedgerState;

impl Inner {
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
