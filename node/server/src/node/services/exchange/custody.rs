//! Decides which copies a node fetches, retains and erases, and carries out the erasures.
//!
//! These decisions need only the ledger and the vault. The tasks in [`receiver`](super::receiver)
//! and [`declaring`](super::declaring) supply the timers and the network.

mod declarations;
mod erasure;
mod replaced;
mod scan;
mod sweep;
#[cfg(test)]
mod tests;

pub(in crate::node) use declarations::UndeclaredErasures;
pub(super) use declarations::WipeSchedule;
pub(in crate::node) use replaced::{IN_FLIGHT_MS, ReplacedVersions};
pub(super) use scan::{TICK, WatchedDetails};
pub(in crate::node) use sweep::Sweeps;

use precinto_core::LedgerCell;
use precinto_exchange::{ExchangeRules, Vault};
use precinto_protocol::{
    agreements::RecordRef,
    identity::{MemberId, NodeId},
};
use tokio::sync::broadcast;

use super::{AgreementView, EventReader};
use crate::node::{
    health::{clock::wall_clock_ms, metrics::Metrics},
    ledger::allow_list::RegisteredNodes,
};

/// The copies of one node. The fields are those of [`Exchange`](super::Exchange).
pub(in crate::node) struct Custody<'a> {
    pub node: NodeId,
    pub member: &'a MemberId,
    pub nodes: &'a RegisteredNodes,
    pub vault: &'a Vault,
    pub ledger: &'a LedgerCell,
    pub events: &'a EventReader,
    pub replaced_versions: &'a ReplacedVersions,
    pub undeclared: &'a UndeclaredErasures,
    pub sweeps: &'a Sweeps,
    pub delivery_changes: &'a broadcast::Sender<Vec<RecordRef>>,
    pub metrics: &'a Metrics,
}

impl<'a> Custody<'a> {
    /// Returns the exchange rules for one ledger state and the current time.
    pub(super) fn rules(
        &self,
        agreement_view: &'a AgreementView,
    ) -> ExchangeRules<'a, AgreementView, Vault> {
        let is_sole_node =
            self.nodes.borrow().iter().all(|it| it.member != *self.member || it.id == self.node);
        ExchangeRules {
            member: self.member,
            ledger: agreement_view,
            store: self.vault,
            now_ms: wall_clock_ms(),
            is_sole_node,
        }
    }

    /// Announces a change of these records' delivery status.
    pub(super) fn notify_changed(&self, records: Vec<RecordRef>) {
        // Sending fails until the delivery counters have subscribed. That is harmless: they start
        // with a scan of all records, which sees the change.
        let _ = self.delivery_changes.send(records);
    }
}
