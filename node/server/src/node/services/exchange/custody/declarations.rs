//! Wipes the vault, and declares the erasures that a wipe has covered.
//!
//! A wipe rewrites the whole search index, so it can take minutes. An erasure for a person's rights
//! or on an order is *urgent*, and gets the next wipe. Expired copies are already hidden, so their
//! wipes take only a small share of the time, and give way to an urgent one.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use precinto_exchange::VaultError;
use precinto_ports::NodeError;
use precinto_protocol::{
    agreements::{CopyState, Destroyed, RecordRef, ReplacedDestroyed, retention::DECLARE},
    cbor,
};

use super::Custody;
use crate::{
    node::services::exchange::{AgreementView, vault_error},
    vault_copy,
};

/// Maximum number of declarations of each kind in one round. Later rounds declare the rest, without
/// another wipe.
const PAGE_SIZE: usize = 100;

/// Pause after an urgent wipe before the next one, as a multiple of its duration.
const URGENT_PAUSE_FACTOR: u32 = 4;

/// Pause after a wipe before one for expiry, as a multiple of its duration.
const EXPIRY_PAUSE_FACTOR: u32 = 99;

/// The pauses for expiry add up, and apply only once they exceed this time. A small vault is
/// therefore wiped immediately.
const EXPIRY_PAUSE_CREDIT: Duration = Duration::from_mins(10);

/// The times at which the next wipes may begin.
pub(in super::super) struct WipeSchedule {
    urgent_from: Instant,
    expiry_pause_end: Instant,
}

impl WipeSchedule {
    pub(in super::super) fn new(now: Instant) -> WipeSchedule {
        WipeSchedule { urgent_from: now, expiry_pause_end: now }
    }

    pub(super) fn allows(&self, is_urgent: bool, now: Instant) -> bool {
        match is_urgent {
            true => self.urgent_from <= now,
            false => self.expiry_pause_end <= now + EXPIRY_PAUSE_CREDIT,
        }
    }

    /// Adds the pauses after a wipe that has just ended.
    pub(super) fn record(&mut self, is_urgent: bool, duration: Duration, now: Instant) {
        if is_urgent {
            self.urgent_from = now + duration * URGENT_PAUSE_FACTOR;
        } else {
            self.expiry_pause_end = self.expiry_pause_end.max(now) + duration * EXPIRY_PAUSE_FACTOR;
        }
    }
}

/// An erased record whose declaration is not on the ledger yet.
#[derive(Clone, Copy)]
struct Undeclared {
    is_urgent: bool,
    /// The vault's count of erasures once the record was gone.
    erasure_count: u64,
    /// The time of this node's declaration for an earlier erasure of the record.
    previous_declared_ms: Option<u64>,
}

/// The node's knowledge of the records in the vault's list of undeclared erasures.
#[derive(Default)]
pub(in crate::node) struct UndeclaredErasures(Mutex<BTreeMap<RecordRef, Undeclared>>);

impl UndeclaredErasures {
    /// Makes the next round examine a record again, because it was erased again or for another
    /// cause.
    pub(super) fn forget(&self, record: &RecordRef) {
        self.0.lock().remove(record);
    }
}

impl Custody<'_> {
    /// Removes the keys and search tokens of erased records from the vault's files.
    pub(in super::super) fn wipe(&self) -> Result<(), NodeError> {
        self.vault.wipe().map_err(|error| self.wipe_error(error))
    }

    fn wipe_error(&self, error: VaultError) -> NodeError {
        if !matches!(error, VaultError::Full) {
            self.metrics.raise_alarm("vault");
        }
        vault_error(error)
    }

    /// Carries out the erasures that are due, and wipes the vault if `schedule` allows it. Then
    /// passes a page of outstanding declarations to `declare`, each as a method of the contract
    /// `agreements` and its arguments.
    pub(in super::super) fn erase_and_declare(
        &self,
        schedule: &mut WipeSchedule,
        mut declare: impl FnMut(&str, Vec<u8>),
    ) -> Result<(), NodeError> {
        let view = AgreementView::newest(self.ledger, self.member)?;
        self.erase_past_agreed_period(&view)?;
        let undeclared = self.undeclared_records(&view)?;
        let orders =
            self.carry_out_erasure_orders(&view, self.replaced_versions.undeclared(PAGE_SIZE))?;
        let has_urgent_work =
            !orders.is_empty() || undeclared.first().is_some_and(|(_, it)| it.is_urgent);
        self.wipe_if_due(schedule, has_urgent_work)?;
        // While a backup is running, its copy of the vault may still contain the erased keys, so
        // declare nothing yet.
        if vault_copy::exists(self.vault) {
            return Ok(());
        }
        for (order, _) in orders.into_iter().filter(|(_, count)| self.vault.has_wiped(*count)) {
            let declaration = ReplacedDestroyed::new(order, self.member.clone(), self.node);
            declare(ReplacedDestroyed::METHOD, cbor::encode(&declaration));
        }
        let mut declared_count = 0;
        for (record, Undeclared { erasure_count, previous_declared_ms, .. }) in undeclared {
            if declared_count == PAGE_SIZE {
                break;
            }
            let declared_ms = self.declared_ms(&view.ledger, &record)?;
            // A record can be erased more than once, so the ledger may still hold the declaration
            // of an earlier erasure. Only a declaration with another time belongs to this erasure.
            if declared_ms.is_some() && declared_ms != previous_declared_ms {
                self.vault.remove_declared_erasure(&record).map_err(vault_error)?;
                self.undeclared.forget(&record);
            } else if self.vault.has_wiped(erasure_count) {
                declare("destroyed", cbor::encode(&Destroyed { record, node: self.node }));
                declared_count += 1;
            }
        }
        for declaration in self.outstanding_sweeps(&view)? {
            declare(DECLARE, cbor::encode(&declaration));
        }
        Ok(())
    }

    /// Returns the erased records that await their declaration, the urgent ones first.
    fn undeclared_records(
        &self,
        view: &AgreementView,
    ) -> Result<Vec<(RecordRef, Undeclared)>, NodeError> {
        let mut records = Vec::new();
        for (record, previous_declared_ms) in
            self.vault.undeclared_erasures().map_err(vault_error)?
        {
            let known = self.undeclared.0.lock().get(&record).copied();
            if let Some(known) = known.filter(|it| it.previous_declared_ms == previous_declared_ms)
            {
                records.push((record, known));
                continue;
            }
            // Erase any versions that a crash left behind.
            self.erase(view, std::slice::from_ref(&record))?;
            let is_urgent = self.state_of(view, &record)? == Some(CopyState::Erased);
            let erasure_count = self.vault.erasure_count();
            let undeclared = Undeclared { is_urgent, erasure_count, previous_declared_ms };
            if is_urgent {
                self.vault.hasten_wipe();
            }
            self.undeclared.0.lock().insert(record.clone(), undeclared);
            records.push((record, undeclared));
        }
        records.sort_by_key(|(_, it)| !it.is_urgent);
        Ok(records)
    }

    fn wipe_if_due(
        &self,
        schedule: &mut WipeSchedule,
        has_urgent_work: bool,
    ) -> Result<(), NodeError> {
        let start = Instant::now();
        let is_urgent = self.vault.needs_urgent_wipe();
        if self.vault.has_wiped(self.vault.erasure_count()) || !schedule.allows(is_urgent, start) {
            return Ok(());
        }
        let result = match is_urgent {
            true => self.vault.wipe(),
            // A sweep needs only one wipe, at its end.
            false if has_urgent_work || !self.due_sweeps()?.is_empty() => return Ok(()),
            false => self.vault.wipe_unless_overtaken(),
        };
        schedule.record(is_urgent, start.elapsed(), Instant::now());
        result.map_err(|error| self.wipe_error(error))
    }
}
