//! Erases records that their owner withdrew or whose retention period has ended, and declares the
//! erasure.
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

use precinto_exchange::{Entry, VaultError};
use precinto_ports::NodeError;
use precinto_protocol::{
    agreements::{Destroyed, RecordRef, ReplacedDestroyed},
    cbor,
    hash::Hash,
};

use super::Custody;
use crate::{
    node::{
        health::clock::wall_clock_ms,
        services::{
            exchange::{AgreementView, vault_error},
            ledger_state::LedgerState,
        },
    },
    vault_copy,
};

/// Maximum number of declarations in one round. Many records may expire on the same day.
const DECLARATION_BATCH: usize = 100;

/// Maximum number of records that are erased in one write.
const ERASURE_BATCH: usize = 1000;

impl Custody<'_> {
    /// Erases all stored documents of these records, including those that never reached the ledger.
    pub(super) fn erase(
        &self,
        ledger: &LedgerState,
        records: &[RecordRef],
    ) -> Result<(), NodeError> {
        for batch in records.chunks(ERASURE_BATCH) {
            let mut fully_erased = BTreeSet::new();
            let mut commitments = Vec::new();
            for record in batch {
                let versions = self.stored_commitments(record)?;
                if !versions.is_empty() {
                    fully_erased.insert(record.clone());
                    commitments.extend(versions);
                }
            }
            if !commitments.is_empty() {
                self.erase_versions(ledger, fully_erased, &commitments)?;
            }
        }
        Ok(())
    }

    /// Applies the ledger's erasures to records that were just stored, because an erasure may have
    /// run during their transfer.
    pub(in super::super) fn repeat_erasures(&self, records: &[RecordRef]) -> Result<(), NodeError> {
        let agreement_view = AgreementView::newest(self.ledger, self.member)?;
        for record in records {
            let Some(newest) = agreement_view.version(record)? else { continue };
            let newest = (record.record_type, &newest);
            let state = agreement_view.copy_terms(self.member, newest.into(), None)?.state;
            // `erase_replaced` returns true if the whole record must be erased instead.
            if !state.is_readable() || self.erase_replaced(&agreement_view, newest)? {
                self.erase(&agreement_view.ledger, std::slice::from_ref(record))?;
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

    /// Erases the copies whose retention period has ended.
    fn erase_expired(&self, ledger: &LedgerState) -> Result<(), NodeError> {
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
            self.erase_versions(ledger, fully_erased, &expired)?;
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
        self.vault.erase_all(versions).map_err(vault_error)?;
        self.notify_changed(erasures.iter().map(|(record, _)| record.clone()).collect());
        for (RecordRef { owner, id, .. }, _) in &erasures {
            tracing::info!(owner, record = %id, "destroyed a record");
        }
        Ok(())
    }

    /// Returns the time of this node's erasure declaration for a record, if the ledger has one.
    fn declared_ms(
        &self,
        ledger: &LedgerState,
        record: &RecordRef,
    ) -> Result<Option<u64>, NodeError> {
        let declarations = ledger.erasure_declarations(record)?;
        let own_declaration =
            declarations.into_iter().find(|it| it.holder == *self.member && it.node == self.node);
        Ok(own_declaration.map(|it| it.declared_ms))
    }

    /// Removes the keys and search tokens of erased records from the vault's files.
    pub(in super::super) fn wipe(&self) -> Result<(), NodeError> {
        self.vault.wipe().map_err(|error| {
            if !matches!(error, VaultError::Full) {
                self.metrics.raise_alarm("vault");
            }
            vault_error(error)
        })
    }

    /// Carries out the erasures that are due, and wipes the vault. Then passes each outstanding
    /// declaration to `declare`, as a method of the contract `agreements` and its arguments.
    pub(in super::super) fn erase_and_declare(
        &self,
        mut declare: impl FnMut(&str, Vec<u8>),
    ) -> Result<(), NodeError> {
        let ledger = LedgerState::newest(self.ledger)?;
        self.erase_expired(&ledger)?;
        let mut undeclared = self.vault.undeclared_erasures().map_err(vault_error)?;
        undeclared.truncate(DECLARATION_BATCH);
        // Erase any versions of these records that a crash left behind.
        let records: Vec<RecordRef> = undeclared.iter().map(|(record, _)| record.clone()).collect();
        self.erase(&ledger, &records)?;
        let replaced = self.replaced_versions.undeclared(DECLARATION_BATCH);
        let mut orders = Vec::new();
        if !replaced.is_empty() {
            orders = self.carry_out_erasure_orders(
                &AgreementView::newest(self.ledger, self.member)?,
                replaced,
            )?;
        }
        self.wipe()?;
        // While a backup is running, its copy of the vault may still contain the erased keys, so
        // declare nothing yet.
        if vault_copy::exists(self.vault) {
            return Ok(());
        }
        for order in orders {
            let declaration = ReplacedDestroyed::new(order, self.member.clone(), self.node);
            declare(ReplacedDestroyed::METHOD, cbor::encode(&declaration));
        }
        for (record, previous_declared_ms) in undeclared {
            let declared_ms = self.declared_ms(&ledger, &record)?;
            // A record can be erased more than once, so the ledger may still hold the declaration
            // of an earlier erasure. Its time is `previous_declared_ms`. Only a declaration with
            // another time belongs to this erasure.
            if declared_ms.is_some() && declared_ms != previous_declared_ms {
                self.vault.remove_declared_erasure(&record).map_err(vault_error)?;
            } else {
                declare("destroyed", cbor::encode(&Destroyed { record, node: self.node }));
            }
        }
        Ok(())
    }
}
