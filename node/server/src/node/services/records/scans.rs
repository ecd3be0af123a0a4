//! The rules for filing a scan that depend on the ledger.

use precinto_api::{FilingError, NodeError, codes};
use precinto_library::Labelling;
use precinto_protocol::records::{RecordId, Version};
use precinto_records::{Facts, Fault, Problem, Record, RecordType};

use super::Inner;
use crate::node::services::ledger_state::LedgerState;

impl Inner {
    /// Refuses a scan whose `control_result` names no result of this member.
    pub(super) fn check_control_result(&self, record: &Record) -> Result<(), FilingError> {
        let id =
            record.value()["control_result"].as_str().and_then(|it| it.parse::<RecordId>().ok());
        let Some(id) = id else { return Ok(()) };
        let result = self.own(RecordType::ControlResult, id);
        if self.ledger()?.version(&result)?.is_some() {
            return Ok(());
        }
        let hint = format!("the ledger has no control result {id} of {}", result.owner);
        let problem = Problem { pointer: "/control_result".into(), code: Fault::Dangling, hint };
        Err(FilingError::Invalid(vec![problem]))
    }

    /// Refuses a correction that keeps its taxonomy's name, if that name now refers to a table in
    /// which the labels have other meanings.
    pub(super) fn check_meanings(
        &self,
        ledger: &LedgerState,
        record: &Record,
        current: &Version<Facts>,
    ) -> Result<(), NodeError> {
        let document = record.value();
        let Some(annotations) = document["annotations"].as_array() else { return Ok(()) };
        let stored = self.stored(&current.commitment)?;
        let Some(stored) = stored.filter(|it| it["taxonomy"] == document["taxonomy"]) else {
            return Ok(());
        };
        let filed_ms = ledger.filing_of(RecordType::ReferenceData, current)?.recorded_ms;
        let before = Labelling::of(&current.member, &stored, filed_ms);
        let after = Labelling::of(&current.member, document, u64::MAX);
        let labels = annotations.iter().filter_map(|it| it["label"].as_str());
        self.codes.labels().check_move(&before, &after, labels).map_err(|cause| {
            let hint = "Another file was published under the name of the scan's table. Write the intended table as \
                        OWNER/NAME, such as common/cargo-labels, or publish its file as a new version and name that.";
            NodeError {
                hint: Some(hint.into()),
                ..NodeError::new(codes::INVALID_FIELD, format!("taxonomy: {cause}"))
            }
        })
    }
}
