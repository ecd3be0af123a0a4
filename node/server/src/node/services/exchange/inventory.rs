//! Compares the vault with the ledger, to find the member's records that this node lacks.

use std::{sync::Arc, time::Duration};

use precinto_exchange::Store;
use precinto_ports::NodeError;
use precinto_protocol::{agreements::RecordRef, hash::Hash, records::Version};
use precinto_records::{Facts, NOTARIZED_TYPES, RecordType};
use precinto_storage::LedgerView;
use tokio::time::{Instant, sleep, timeout};

use super::{Exchange, vault_error};
use crate::node::{health::clock::wall_clock_ms, owner, services::ledger_state::LedgerState};

/// Shortest pause between two comparisons.
const COMPARE_EVERY: Duration = Duration::from_secs(10);

/// Pause after a comparison, as a multiple of its duration. A comparison reads all of the member's
/// records, and this pause limits it to 1 % of a core.
const PAUSE_FACTOR: u32 = 99;

/// Time that a record may take to arrive from another node of the same member, in milliseconds.
pub const COPIED_WITHIN_MS: u64 = 5 * 60 * 1000;

/// The newest version of a record that is neither withdrawn nor expired.
pub struct ExpectedRecord {
    /// The record.
    pub record: RecordRef,
    /// Commitment of the version.
    pub commitment: Hash,
    /// Time at which the ledger recorded the version, as Unix time in milliseconds.
    pub recorded_ms: u64,
}

/// Whether the owner's vault must contain a record's newest version.
pub(super) fn is_expected(
    ledger: &LedgerState,
    newest @ (_, version): (RecordType, &Version<Facts>),
) -> Result<bool, NodeError> {
    Ok(version.withdrawn.is_none() && !ledger.has_expired(&version.member, newest)?)
}

/// Calls `visit` for every record that a member's vault must contain.
pub fn each_expected_record(
    view: LedgerView,
    member: &str,
    mut visit: impl FnMut(ExpectedRecord) -> Result<(), NodeError>,
) -> Result<(), NodeError> {
    let ledger = LedgerState::from_view(view)?;
    NOTARIZED_TYPES.into_iter().try_for_each(|record_type| {
        ledger.each_record(record_type, member, |version| {
            if !is_expected(&ledger, (record_type, &version))? {
                return Ok(());
            }
            visit(ExpectedRecord {
                record: RecordRef { owner: version.member, record_type, id: version.id },
                commitment: version.commitment,
                recorded_ms: version.recorded_ms,
            })
        })
    })
}

impl Exchange {
    /// Raises the alarm `vault` whenever the number of missing records or of damaged entries grows.
    pub(in crate::node) async fn watch_vault(self: Arc<Self>) {
        let [missing_gauge, damaged_gauge] =
            ["missing", "damaged"].map(|it| self.metrics.vault_defects.with_label_values(&[it]));
        self.wait_until_caught_up().await;
        // First wait for the vault to recover its missing records, so that records that partners
        // are still returning raise no alarm.
        let mut recovery = self.recovery.subscribe();
        let limit = Duration::from_millis(COPIED_WITHIN_MS);
        let _ = timeout(
            limit,
            recovery.wait_for(|status| status.as_ref().is_some_and(|it| it.missing == 0)),
        )
        .await
        .is_ok();
        loop {
            let this = self.clone();
            let start = Instant::now();
            match owner::blocking(move || this.count_missing()).await {
                Ok(now_missing) => {
                    let now_damaged = self.vault.damaged_count() as i64;
                    if now_missing > missing_gauge.get() || now_damaged > damaged_gauge.get() {
                        self.metrics.raise_alarm("vault");
                        tracing::error!(
                            missing = now_missing,
                            damaged = now_damaged,
                            "the vault is missing own records or is damaged; see `precinto exchange status`, then stop the node and run `precinto fsck`"
                        );
                        self.recovery_needed.notify_one();
                        self.file_scan_needed.notify_one();
                    }
                    missing_gauge.set(now_missing);
                    damaged_gauge.set(now_damaged);
                }
                Err(error) => {
                    self.metrics.raise_alarm("vault");
                    tracing::error!(%error, "failed to compare the vault with the ledger");
                }
            }
            sleep(COMPARE_EVERY.max(start.elapsed() * PAUSE_FACTOR)).await;
        }
    }

    fn count_missing(&self) -> Result<i64, NodeError> {
        let is_only_node = self.other_nodes_of(&self.member).is_empty();
        let now_ms = wall_clock_ms();
        let mut missing_count = 0;
        each_expected_record(self.ledger.view(), &self.member, |expected| {
            let should_be_here = is_only_node || expected.recorded_ms + COPIED_WITHIN_MS < now_ms;
            // `withheld_if_stored` returns `None` if the vault has no usable copy.
            if should_be_here
                && self
                    .vault
                    .withheld_if_stored(&expected.commitment)
                    .map_err(vault_error)?
                    .is_none()
            {
                // The record may have been erased since the comparison began.
                let ledger = LedgerState::newest(&self.ledger)?;
                if let Some(newest) = ledger.version(&expected.record)? {
                    let newest = (expected.record.record_type, &newest);
                    missing_count += i64::from(is_expected(&ledger, newest)?);
                }
            }
            Ok(())
        })?;
        Ok(missing_count)
    }
}
