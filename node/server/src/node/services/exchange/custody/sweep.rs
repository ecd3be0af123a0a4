//! Erases the records that their owner's cutoff covers. The module `ledger_state::expiry` decides
//! which records those are.
//!
//! A *sweep* goes once through the records of one owner and type. A node sweeps after each cutoff,
//! and after each start, because its vault may have been restored. It then makes one declaration
//! for the cutoff, and none for the single records.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use precinto_ports::NodeError;
use precinto_protocol::{
    agreements::retention::ExpiryDeclaration,
    hash::Hash,
    identity::MemberId,
    records::{Month, Version, WithdrawalReason},
};
use precinto_records::{Facts, RecordType};

use super::Custody;
use crate::node::services::{
    cursor::RecordKey,
    exchange::{AgreementView, vault_error},
    ledger_state::LedgerState,
};

/// Number of records that one step of a sweep examines.
const STEP_SIZE: usize = 500;

/// The position of a sweep.
pub(in super::super) struct Sweep {
    owner: MemberId,
    record_type: RecordType,
    cutoff: Month,
    after: Option<RecordKey>,
}

#[derive(Clone, Copy)]
struct FinishedSweep {
    cutoff: Month,
    /// The vault's count of erasures at the end of the sweep.
    erasure_count: u64,
}

/// The newest sweep of each owner and type that has finished since the node started.
#[derive(Default)]
pub(in crate::node) struct Sweeps(Mutex<BTreeMap<(MemberId, RecordType), FinishedSweep>>);

impl Sweeps {
    pub(super) fn has_finished(&self, owner: &str, record_type: RecordType, cutoff: Month) -> bool {
        self.0.lock().get(&(owner.into(), record_type)).is_some_and(|it| it.cutoff >= cutoff)
    }
}

impl Custody<'_> {
    /// Returns the sweeps that this node still has to make.
    pub(in super::super) fn due_sweeps(&self) -> Result<Vec<Sweep>, NodeError> {
        let retentions = LedgerState::newest(self.ledger)?.retentions()?.into_iter();
        let sweeps = retentions.filter_map(|it| {
            let cutoff = it.cutoff?.month;
            let sweep = Sweep { owner: it.owner, record_type: it.record_type, cutoff, after: None };
            (!self.sweeps.has_finished(&sweep.owner, sweep.record_type, cutoff)).then_some(sweep)
        });
        Ok(sweeps.collect())
    }

    /// Erases the expired records among the next few. Returns `None` once the sweep has finished.
    pub(in super::super) fn continue_sweep(
        &self,
        sweep: Sweep,
    ) -> Result<Option<Sweep>, NodeError> {
        let Sweep { owner, record_type, cutoff, after } = sweep;
        let view = AgreementView::newest(self.ledger, self.member)?;
        let mut versions = Vec::new();
        if self.may_hold(&view, &owner, record_type) {
            view.ledger.each_record_after(record_type, Some(&owner), after.as_ref(), |it| {
                versions.push(it);
                Ok(versions.len() < STEP_SIZE)
            })?;
        }
        let mut expired = Vec::new();
        let mut to_declare = Vec::new();
        for version in &versions {
            let newest = (record_type, version);
            let has_expired = view.ledger.has_expired(self.member, newest)?;
            if has_expired && version.withdrawn != Some(WithdrawalReason::Rights) {
                expired.extend(self.expired_documents(&view, newest)?);
                self.clear_stale_lost_mark(&view.ledger, newest);
            } else if has_expired || self.erase_replaced(&view, newest)? {
                to_declare.push(RecordKey::of(version).into_record_ref(record_type));
            }
        }
        self.erase(&view, &to_declare)?;
        self.vault.erase_expired(&expired).map_err(vault_error)?;
        if versions.len() == STEP_SIZE {
            let after = versions.last().map(RecordKey::of);
            return Ok(Some(Sweep { owner, record_type, cutoff, after }));
        }
        let finished = FinishedSweep { cutoff, erasure_count: self.vault.erasure_count() };
        self.sweeps.0.lock().insert((owner, record_type), finished);
        Ok(None)
    }

    /// Whether this node's member owns the records, or has ever signed an agreement for them.
    fn may_hold(&self, view: &AgreementView, owner: &str, record_type: RecordType) -> bool {
        owner == self.member || view.last_signed_with(owner, record_type).is_some()
    }

    /// Returns the stored documents of a record that has expired.
    fn expired_documents(
        &self,
        view: &AgreementView,
        newest @ (record_type, version): (RecordType, &Version<Facts>),
    ) -> Result<Vec<Hash>, NodeError> {
        let record = RecordKey::of(version).into_record_ref(record_type);
        let mut expired = Vec::new();
        for commitment in self.stored_commitments(&record)? {
            // Operator details can be filed again, so a document that the view lacks may be new.
            let may_be_new = record_type == RecordType::Aeo
                && view.ledger.version_with_commitment(newest, &commitment)?.is_none()
                && !self.is_abandoned_draft(&record, &commitment)?;
            expired.extend((!may_be_new).then_some(commitment));
        }
        Ok(expired)
    }

    /// Returns whether a record has expired under its owner's period, and erases it if so. With
    /// `leaves_to_sweep`, an unfinished sweep does the erasing. A record that was withdrawn for
    /// `rights` does not count, because its erasure needs a declaration of its own.
    pub(super) fn erase_if_expired(
        &self,
        view: &AgreementView,
        newest @ (record_type, version): (RecordType, &Version<Facts>),
        leaves_to_sweep: bool,
    ) -> Result<bool, NodeError> {
        let Some(cutoff) = view.ledger.expiry(self.member, newest.into())? else {
            return Ok(false);
        };
        let current = view.version(&RecordKey::of(version).into_record_ref(record_type))?;
        if current.is_some_and(|it| it.withdrawn == Some(WithdrawalReason::Rights)) {
            return Ok(false);
        }
        if !leaves_to_sweep || self.sweeps.has_finished(&version.member, record_type, cutoff.month)
        {
            self.vault
                .erase_expired(&self.expired_documents(view, newest)?)
                .map_err(vault_error)?;
        }
        Ok(true)
    }

    /// Returns the declarations of the finished sweeps that a wipe has covered, and that the ledger
    /// lacks.
    pub(super) fn outstanding_sweeps(
        &self,
        view: &AgreementView,
    ) -> Result<Vec<ExpiryDeclaration>, NodeError> {
        let finished = self.sweeps.0.lock().clone();
        let mut outstanding = Vec::new();
        for ((owner, record_type), FinishedSweep { cutoff, erasure_count }) in finished {
            let is_this_declaration = |it: &ExpiryDeclaration| {
                it.holder == *self.member && it.node == self.node && it.cutoff >= cutoff
            };
            if self.vault.has_wiped(erasure_count)
                && self.may_hold(view, &owner, record_type)
                && !view
                    .ledger
                    .expiry_declarations(&owner, record_type)?
                    .iter()
                    .any(is_this_declaration)
            {
                let holder = self.member.clone();
                let node = self.node;
                let declared_ms = 0;
                outstanding.push(ExpiryDeclaration {
                    owner,
                    record_type,
                    cutoff,
                    holder,
                    node,
                    declared_ms,
                });
            }
        }
        Ok(outstanding)
    }
}
