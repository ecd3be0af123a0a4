//! Erases the replaced versions of a record, at its owner's order or at the end of their retention
//! period.
//!
//! A node declares that it has carried out an erasure order even if it held no replaced version.
//! This applies to the owner's nodes, and to the nodes of every member that ever had an agreement
//! for the record's type. The ledger alone therefore shows which declarations are outstanding, and
//! a node stores nothing about an order. After a restart or a restore, the node's first scan of the
//! ledger finishes the outstanding erasures and declarations.

use std::collections::{BTreeMap, VecDeque};

use parking_lot::Mutex;
use precinto_ports::NodeError;
use precinto_protocol::{
    agreements::{EraseReplaced, RecordRef},
    hash::Hash,
    records::Version,
};
use precinto_records::{Facts, RecordType};

use super::Custody;
use crate::node::{
    health::clock::wall_clock_ms,
    services::{
        cursor::RecordKey,
        exchange::{AgreementView, Subject, vault_error},
        ledger_state::LedgerState,
    },
};

/// Time within which a signed call might still reach the ledger, in milliseconds. A call expires
/// after five minutes of ledger time, and this node's clock may differ from ledger time.
pub(in crate::node) const IN_FLIGHT_MS: u64 = 6 * 60 * 1000;

/// A stored correction that might not be on the ledger yet.
struct Correction {
    commitment: Hash,
    /// The version number that the correction replaces.
    replaces_version: u32,
    drafted_ms: u64,
}

impl Correction {
    fn is_in_flight(&self, now_ms: u64) -> bool {
        now_ms <= self.drafted_ms + IN_FLIGHT_MS
    }
}

/// The in-memory state for the erasure of replaced versions.
#[derive(Default)]
pub(in crate::node) struct ReplacedVersions {
    /// The corrections drafted within the last [`IN_FLIGHT_MS`] milliseconds, oldest first. They
    /// are protected from erasure.
    corrections: Mutex<VecDeque<Correction>>,
    /// Records whose erasure order this node has carried out, but not yet declared.
    undeclared: Mutex<BTreeMap<RecordRef, ExecutedOrder>>,
}

/// An erasure order that this node has carried out.
#[derive(Clone, Copy)]
struct ExecutedOrder {
    /// The order's [`EraseReplaced::before`].
    before: u32,
    /// The vault's count of erasures once the versions were gone.
    erasure_count: u64,
}

impl ReplacedVersions {
    /// Protects a correction from erasure. Until the correction is on the ledger, its document
    /// would otherwise look like an abandoned draft. Call this before the vault stores the
    /// document.
    pub(in crate::node) fn protect_correction(&self, commitment: Hash, replaces_version: u32) {
        let mut corrections = self.corrections.lock();
        let drafted_ms = wall_clock_ms();
        while corrections.pop_front_if(|it| !it.is_in_flight(drafted_ms)).is_some() {}
        corrections.push_back(Correction { commitment, replaces_version, drafted_ms });
    }

    /// Returns up to `limit` records whose declaration is outstanding.
    pub(super) fn undeclared(&self, limit: usize) -> Vec<RecordRef> {
        self.undeclared.lock().keys().take(limit).cloned().collect()
    }
}

impl Custody<'_> {
    /// Erases those replaced versions of a record that this node may no longer hold. Returns
    /// whether the caller must instead erase the whole record and declare that erasure. That is the
    /// case if all stored versions have expired, and the owner has not ordered their erasure. This
    /// function then erases nothing itself.
    pub(super) fn erase_replaced(
        &self,
        agreement_view: &AgreementView,
        (record_type, newest): (RecordType, &Version<Facts>),
    ) -> Result<bool, NodeError> {
        if newest.number == 1 {
            return Ok(false);
        }
        let record = RecordKey::of(newest).into_record_ref(record_type);
        let is_own = newest.member == *self.member;
        let order = agreement_view.ledger.erase_replaced_order(&record)?;
        let has_agreed_period = !is_own
            && agreement_view.agreements.as_signed().iter().any(|it| it.terms.keep_days.is_some());
        // Only operator details can have a current version after expired ones.
        let may_expire = has_agreed_period
            || (record_type == RecordType::Aeo
                && agreement_view.ledger.last_cutoff(&record.owner, record_type)?.is_some());
        if order.is_none() && !may_expire {
            return Ok(false);
        }
        let stored_versions = self.stored_commitments(&record)?;
        let mut to_erase = Vec::new();
        for commitment in stored_versions.iter().filter(|it| **it != newest.commitment) {
            let must_erase = match agreement_view
                .ledger
                .version_with_commitment((record_type, newest), commitment)?
            {
                Some(version) => {
                    let subject = Subject { record_type, version: &version, newest };
                    !agreement_view.copy_terms(self.member, subject, None)?.state.is_readable()
                }
                None => is_own && self.is_abandoned_draft(&record, commitment)?,
            };
            to_erase.extend(must_erase.then_some(*commitment));
        }
        let has_only_expired = !to_erase.is_empty() && to_erase.len() == stored_versions.len();
        if order.is_none() && has_agreed_period && has_only_expired {
            return Ok(true);
        }
        if !to_erase.is_empty() {
            self.erase_documents(&to_erase, order.is_some())?;
            tracing::info!(owner = record.owner, record = %record.id, "erased replaced versions of a record");
        }
        if let Some(order) = order
            && (is_own || agreement_view.last_signed_with(&record.owner, record_type).is_some())
            && !self.has_declared(&agreement_view.ledger, &order)?
        {
            let mut undeclared = self.replaced_versions.undeclared.lock();
            let is_new = undeclared.get(&record).is_none_or(|it| it.before != order.before);
            if is_new || !to_erase.is_empty() {
                let erasure_count = self.vault.erasure_count();
                undeclared.insert(record, ExecutedOrder { before: order.before, erasure_count });
                // The versions may have expired before the order, and still await their wipe.
                self.vault.hasten_wipe();
            }
        }
        Ok(false)
    }

    /// Erases a record's *abandoned drafts*: stored documents that are not on the ledger, and can
    /// never become a version. Returns whether there were any.
    pub(in crate::node) fn erase_abandoned_drafts(
        &self,
        record: &RecordRef,
    ) -> Result<bool, NodeError> {
        let mut to_erase = Vec::new();
        for commitment in self.stored_commitments(record)? {
            to_erase.extend(self.is_abandoned_draft(record, &commitment)?.then_some(commitment));
        }
        Ok(self.vault.erase_all(&to_erase).map_err(vault_error)? > 0)
    }

    /// Whether a document of this member can never become a version. An example is the second copy
    /// of a document that was submitted twice.
    pub(super) fn is_abandoned_draft(
        &self,
        record: &RecordRef,
        commitment: &Hash,
    ) -> Result<bool, NodeError> {
        let proposal = self.vault.proposal(record.record_type, &record.id).map_err(vault_error)?;
        let replaced_number = self
            .replaced_versions
            .corrections
            .lock()
            .iter()
            .find(|it| it.commitment == *commitment && it.is_in_flight(wall_clock_ms()))
            .map(|it| it.replaces_version);
        // Read the ledger last: a document that is no longer proposed or in flight may just have
        // been notarized.
        let ledger = LedgerState::newest(self.ledger)?;
        let Some(newest) = ledger.version(record)? else { return Ok(false) };
        Ok(proposal.is_none_or(|it| it.record.commitment != *commitment)
            && replaced_number.is_none_or(|it| it < newest.number)
            && ledger.version_with_commitment((record.record_type, &newest), commitment)?.is_none())
    }

    fn has_declared(&self, ledger: &LedgerState, order: &EraseReplaced) -> Result<bool, NodeError> {
        let declarations = ledger.declarations_for_order(order)?;
        Ok(declarations.iter().any(|it| it.holder == *self.member && it.node == self.node))
    }

    /// Carries out the erasure orders for `records`. Returns the orders that this node has not
    /// declared yet, each with the number of erasures that a wipe must cover first.
    pub(super) fn carry_out_erasure_orders(
        &self,
        agreement_view: &AgreementView,
        records: Vec<RecordRef>,
    ) -> Result<Vec<(EraseReplaced, u64)>, NodeError> {
        let mut orders = Vec::new();
        for record in records {
            let order = agreement_view.ledger.erase_replaced_order(&record)?;
            let Some((order, newest)) = order.zip(agreement_view.version(&record)?) else {
                continue;
            };
            self.erase_replaced(agreement_view, (record.record_type, &newest))?;
            let is_declared = self.has_declared(&agreement_view.ledger, &order)?;
            let mut undeclared = self.replaced_versions.undeclared.lock();
            if is_declared {
                undeclared.remove(&record);
            }
            orders.extend(undeclared.get(&record).map(|it| (order, it.erasure_count)));
        }
        Ok(orders)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_correction_is_in_flight_for_six_minutes() {
        let correction = Correction { commitment: Hash::ZERO, replaces_version: 1, drafted_ms: 5 };
        assert_eq!([360_005, 360_006].map(|it| correction.is_in_flight(it)), [true, false]);
    }

    #[test]
    fn a_new_correction_forgets_those_that_can_no_longer_reach_the_ledger() {
        let versions = ReplacedVersions::default();
        for (replaces_version, age_s) in [(1, 900), (2, 400), (3, 300)] {
            let drafted_ms = wall_clock_ms() - age_s * 1000;
            let correction = Correction { commitment: Hash::ZERO, replaces_version, drafted_ms };
            versions.corrections.lock().push_back(correction);
        }
        versions.protect_correction(Hash::ZERO, 4);
        let kept = Vec::from_iter(versions.corrections.lock().iter().map(|it| it.replaces_version));
        assert_eq!(kept, [3, 4]);
    }
}
