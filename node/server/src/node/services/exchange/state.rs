//! The single function that determines the state of a copy. Display, search, counts, training,
//! delivery, recovery and erasure all depend on that [`CopyState`].

use precinto_exchange::Entry;
use precinto_ports::NodeError;
use precinto_protocol::{
    agreements::{Agreement, CopyFacts, CopyState, Grant},
    records::Version,
};
use precinto_records::{Facts, RecordType};

use super::AgreementView;
use crate::node::{health::clock::wall_clock_ms, services::cursor::RecordKey};

/// One version of a record, with the record's newest version.
#[derive(Clone, Copy)]
pub(in crate::node) struct Subject<'a> {
    pub record_type: RecordType,
    pub version: &'a Version<Facts>,
    pub newest: &'a Version<Facts>,
}

impl<'a> From<(RecordType, &'a Version<Facts>)> for Subject<'a> {
    /// Refers to the newest version.
    fn from((record_type, newest): (RecordType, &'a Version<Facts>)) -> Self {
        Subject { record_type, version: newest, newest }
    }
}

/// The state of a copy, with its terms.
pub(in crate::node) struct CopyTerms<'a> {
    pub state: CopyState,
    /// The agreements in force that cover the version. Empty if the holder owns the record.
    pub grants: Vec<Grant<'a>>,
    /// End of the agreed retention period, Unix time in milliseconds.
    pub ends_ms: Option<u64>,
}

impl AgreementView {
    /// Returns the state and the terms of the copy that `holder` has of a version. If `copy` is
    /// `None`, returns those that a new copy would have.
    pub(in crate::node) fn copy_terms(
        &self,
        holder: &str,
        subject @ Subject { record_type, version, newest }: Subject<'_>,
        copy: Option<&Entry>,
    ) -> Result<CopyTerms<'_>, NodeError> {
        let ledger = &self.ledger;
        let mut facts = CopyFacts::default();
        facts.withdrawn = newest.withdrawn;
        facts.is_replaced = version.commitment != newest.commitment;
        if facts.is_replaced {
            let erasure_order =
                ledger.erase_replaced_order(&RecordKey::of(newest).into_record_ref(record_type))?;
            // A *barred* copy must be erased. Here the reason is the owner's order. For a partner's
            // copy, two more reasons are checked below: the holder's own order, and a missing
            // consent.
            facts.is_barred = erasure_order.is_some_and(|it| version.number < it.before);
        }
        facts.is_expired = ledger.expiry(holder, subject)?.is_some();
        if newest.member == holder {
            // The owner needs no agreement to hold its own record.
            facts.is_covered = true;
            return Ok(CopyTerms { state: facts.state(), grants: Vec::new(), ends_ms: None });
        }
        let grants =
            ledger.grants(self.agreements.for_version(version), holder, record_type, version)?;
        facts.is_covered = !grants.is_empty();
        facts.is_barred |= self.has_ordered_erasure(holder, record_type, version)?
            || match copy {
                Some(copy) => self.forbids_copy(holder, version, &copy.withheld)?,
                None if facts.is_covered => false,
                None => self.forbids_copy(holder, version, &[])?,
            };
        let agreed_end_ms =
            ledger.retention_end(self.agreements.as_signed(), holder, record_type, version)?;
        let ends_ms = agreed_end_ms.into_iter().chain(copy.and_then(|it| it.keep_until_ms)).min();
        facts.is_expired |= ends_ms.is_some_and(|it| it <= wall_clock_ms());
        Ok(CopyTerms { state: facts.state(), grants, ends_ms })
    }

    /// Returns the version and the state of a stored document; `None` if the record has no version
    /// with that document.
    pub(in crate::node) fn stored_copy_state(
        &self,
        holder: &str,
        (record_type, newest): (RecordType, &Version<Facts>),
        copy: &Entry,
    ) -> Result<Option<(Version<Facts>, CopyState)>, NodeError> {
        let version =
            self.ledger.version_with_commitment((record_type, newest), &copy.commitment)?;
        let Some(version) = version else { return Ok(None) };
        let subject = Subject { record_type, version: &version, newest };
        let state = self.copy_terms(holder, subject, Some(copy))?.state;
        Ok(Some((version, state)))
    }

    /// Whether a member has ordered the erasure of its copies of a partner's record.
    fn has_ordered_erasure(
        &self,
        holder: &str,
        record_type: RecordType,
        Version { member: owner, id, .. }: &Version<Facts>,
    ) -> Result<bool, NodeError> {
        if self.ledger.copy_erasure_ordered_ms(holder, owner, Some((record_type, *id)))?.is_some() {
            return Ok(true);
        }
        let Some(ordered_ms) = self.ledger.copy_erasure_ordered_ms(holder, owner, None)? else {
            return Ok(false);
        };
        // An order for all of an owner's records stops applying to a record type once the two
        // members sign a new agreement for that type.
        let is_signed_after_order = |agreement: &Agreement| {
            let [holder_ms, owner_ms] =
                [holder, owner].map(|member| agreement.party(member)?.signed_ms);
            agreement.terms.shares.iter().any(|share| share.record_type == record_type)
                && holder_ms
                    .zip(owner_ms)
                    .is_some_and(|(holder_ms, owner_ms)| holder_ms.max(owner_ms) > ordered_ms)
        };
        Ok(!self.agreements.as_signed().iter().any(is_signed_after_order))
    }
}
