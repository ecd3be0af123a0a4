//! An index that maps each authorization to the private `aeo` records that hold its operator's
//! *details*. When an authorization changes, the affected records can be found without a full scan.

use std::collections::BTreeSet;

use precinto_ports::NodeError;
use precinto_protocol::{
    agreements::RecordRef,
    identity::MemberId,
    records::{RecordId, Version},
};
use precinto_records::{Facts, RecordType};

use super::AgreementView;

/// Owner, authorization number and id of each record whose sharing depends on its authorization.
#[derive(Default)]
pub(in crate::node) struct DetailsIndex {
    records: BTreeSet<(MemberId, String, RecordId)>,
}

impl DetailsIndex {
    /// Adds a record if its sharing depends on an authorization, and returns the time of that
    /// authorization's next scheduled change. Call this before deciding whether the record is
    /// shared, so that a change just after the decision is not missed.
    pub(in crate::node) fn watch(
        &mut self,
        agreement_view: &AgreementView,
        version: &Version<Facts>,
    ) -> Result<Option<u64>, NodeError> {
        match &version.facts {
            Facts::Details(details) if agreement_view.depends_on_authorizations() => {
                self.records.insert((version.member.clone(), details.number.clone(), version.id));
                agreement_view.ledger.next_change_ms(version)
            }
            _ => Ok(None),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.records.is_empty()
    }

    /// Returns the records of an authorization.
    pub(super) fn records_of(&self, member: &str, number: &str) -> Vec<RecordRef> {
        let bound = |byte| (member.to_owned(), number.to_owned(), RecordId([byte; 16]));
        let record = |id| RecordRef { owner: member.into(), record_type: RecordType::Aeo, id };
        self.records.range(bound(0)..=bound(u8::MAX)).map(|(_, _, id)| record(*id)).collect()
    }
}
