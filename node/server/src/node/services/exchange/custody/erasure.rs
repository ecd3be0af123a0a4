//! Erases records that their owner withdrew, or whose agreed retention period has ended.
//!
//! After a withdrawal for the reason `rights`, every holder, including the owner, erases all
//! versions of the record. Each holder declares the erasure on the ledger, where a missing
//! declaration is visible. A node declares only the erasure of its own copy, and only after the
//! vault has wiped the keys and search tokens from all of its files.
//!
//! A partner also erases an operator's details if the operator's required consent is missing, and
//! fetches them again if the operator consents again. A supervisor can order the erasure of the
//! copies that their own member holds. The module [`replaced`](super::replaced) erases single
//! versions.
//!
//! A vault restored from a backup may hold records that were erased after the backup. A starting
//! node therefore catches up with the ledger before it shows private records, and repeats those
//! erasures.

use std::collections::BTreeSet;

use precinto_exchange::Entry;
use precinto_ports::NodeError;
use precinto_protocol::{
    agreements::{CopyState, RecordRef},
    hash::Hash,
};

use super::Custody;
use crate::node::{
    health::clock::wall_clock_ms,
    services::{
        exchange::{AgreementView, vault_error},
        ledger_state::LedgerState,
    },
};

/// Maximum number of records that are erased in one write.
const ERASURE_BATCH: usize = 1000;

impl Custody<'_> {
    /// Erases all stored documents of these records, including those that never reached the ledger.
    pub(super) fn erase(
        &self,
        view: &AgreementView,
        records: &[RecordRef],
    ) -> Result<(), NodeError> {
        for batch in records.chunks(ERASURE_BATCH) {
            let mut fully_erased = BTreeSet::new();
            let mut commitments = Vec::new();
            let mut is_urgent = false;
            for record in batch {
                let versions = self.stored_commitments(record)?;
                if !versions.is_empty() {
                    fully_erased.insert(record.clone());
                    commitments.extend(versions);
                    is_urgent |= self.state_of(view, record)? != Some(CopyState::Expired);
                }
            }
            if !commitments.is_empty() {
                self.erase_versions(&view.ledger, fully_erased, &commitments, is_urgent)?;
            }
        }
        Ok(())
    }

    /// Returns the state that a copy of a record's newest version has at this node.
    pub(super) fn state_of(
        &self,
        view: &AgreementView,
        record: &RecordRef,
    ) -> Result<Option<CopyState>, NodeError> {
        let Some(newest) = view.version(record)? else { return Ok(None) };
        Ok(Some(view.copy_terms(self.member, (record.record_type, &newest).into(), None)?.state))
    }

    /// Applies the ledger's erasures to records that were just stored, because an erasure may have
    /// run during their transfer.
    pub(in super::super) fn repeat_erasures(&self, records: &[RecordRef]) -> Result<(), NodeError> {
        let agreement_view = AgreementView::newest(self.ledger, self.member)?;
        for record in records {
            let Some(newest) = agreement_view.version(record)? else { continue };
            let newest = (record.record_type, &newest);
            if self.erase_if_expired(&agreement_view, newest, false)? {
                continue;
            }
            let state = agreement_view.copy_terms(self.member, newest.into(), None)?.state;
            // `erase_replaced` returns true if the whole record must be erased instead.
            if !state.is_readable() || self.erase_replaced(&agreement_view, newest)? {
                self.erase(&agreement_view, std::slice::from_ref(record))?;
            }
        }
        Ok(())
    }

    /// Returns the commitments of all stored documents of a record.
    pub(in super::super) fn stored_commitments(
        &self,
        record: &RecordRef,
    ) -> Result<Vec<Hash>, NodeError> {
        let RecordRef { owner, record_type, id } = record;
        self.vault.versions(record_type.name(), owner, id).map_err(vault_error)
    }

    /// Erases the copies whose agreed retention period has ended.
    pub(super) fn erase_past_agreed_period(&self, view: &AgreementView) -> Result<(), NodeError> {
        loop {
            let mut expired = Vec::new();
            let mut records = BTreeSet::new();
            let visit = |Entry { commitment, kind, member: owner, id, .. }: Entry| {
                expired.push(commitment);
                if let Ok(record_type) = kind.parse() {
                    records.insert(RecordRef { owner, record_type, id });
                }
            };
            let scan_result = self.vault.for_each_expired(wall_clock_ms(), ERASURE_BATCH, visit);
            scan_result.map_err(vault_error)?;
            if expired.is_empty() {
                return Ok(());
            }
            let mut fully_erased = BTreeSet::new();
            let mut partly_erased = Vec::new();
            for record in records {
                if self.stored_commitments(&record)?.iter().all(|it| expired.contains(it)) {
                    fully_erased.insert(record);
                } else {
                    partly_erased.push(record);
                }
            }
            self.erase_versions(&view.ledger, fully_erased, &expired, false)?;
            // The replaced versions go with the newest one, even if their own periods are longer.
            // A node that starts now would erase them too.
            self.repeat_erasures(&partly_erased)?;
        }
    }

    /// Erases `versions`. `fully_erased` lists the records that lose their last version on this
    /// node. Their erasure must be declared.
    fn erase_versions(
        &self,
        ledger: &LedgerState,
        fully_erased: BTreeSet<RecordRef>,
        versions: &[Hash],
        is_urgent: bool,
    ) -> Result<(), NodeError> {
        let mut erasures = Vec::new();
        for record in fully_erased {
            let previous_declared_ms = self.declared_ms(ledger, &record)?;
            erasures.push((record, previous_declared_ms));
        }
        // First persist the list of these records, then erase their versions. If the node stops
        // between the two writes, `erase_and_declare` finds the records in that list, and erases
        // their remaining versions before it declares anything.
        self.vault.record_erasures(&erasures).map_err(vault_error)?;
        self.erase_documents(versions, is_urgent)?;
        self.notify_changed(erasures.iter().map(|(record, _)| record.clone()).collect());
        for (record @ RecordRef { owner, id, .. }, _) in &erasures {
            self.undeclared.forget(record);
            tracing::info!(owner, record = %id, "destroyed a record");
        }
        Ok(())
    }

    /// Deletes documents from the vault. Unless that is urgent, their wipe may be delayed.
    pub(super) fn erase_documents(
        &self,
        versions: &[Hash],
        is_urgent: bool,
    ) -> Result<(), NodeError> {
        let result = if is_urgent {
            self.vault.erase_all(versions)
        } else {
            self.vault.erase_expired(versions)
        };
        result.map(drop).map_err(vault_error)
    }

    /// Returns the time of this node's erasure declaration for a record, if the ledger has one.
    pub(super) fn declared_ms(
        &self,
        ledger: &LedgerState,
        record: &RecordRef,
    ) -> Result<Option<u64>, NodeError> {
        let declarations = ledger.erasure_declarations(record)?;
        let own_declaration =
            declarations.into_iter().find(|it| it.holder == *self.member && it.node == self.node);
        Ok(own_declaration.map(|it| it.declared_ms))
    }
}
