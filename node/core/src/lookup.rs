//! Looks up the status of transactions at this node.

use precinto_protocol::transaction::TransactionId;
use precinto_storage::{LedgerView, StorageError, StoredOutcome};

use crate::{LedgerCell, pending::Pending};

/// The status of a transaction at this node.
pub enum LocalStatus {
    /// This node does not know the transaction. It may be pending at another node.
    Unknown,
    /// This node accepted the transaction, and has not yet seen it executed or expired.
    Pending,
    /// This node accepted the transaction, but ledger time passed its expiry before it was
    /// executed.
    Expired,
    /// Executed, with this outcome.
    Finished(StoredOutcome),
}

/// The statuses of several transactions at one moment.
pub struct StatusLookup {
    /// One status for each id, in the order of the ids.
    pub statuses: Vec<LocalStatus>,
    /// The view of the ledger from which the outcomes were read.
    pub view: LedgerView,
}

/// Returns the status of each transaction in `ids`.
///
/// # Errors
/// Any storage error.
pub fn look_up_statuses(
    pending: &Pending,
    ledger: &LedgerCell,
    ids: &[TransactionId],
) -> Result<StatusLookup, StorageError> {
    // Read the pending table before the ledger, so that a transaction that finishes between the two
    // reads is found in the ledger.
    let status_in_pending_table = |id: &TransactionId| match pending.contains(id) {
        true => LocalStatus::Pending,
        false if pending.is_expired(id) => LocalStatus::Expired,
        false => LocalStatus::Unknown,
    };
    let fallback_statuses: Vec<LocalStatus> = ids.iter().map(status_in_pending_table).collect();
    let view = ledger.view();
    let resolve_status = |(id, fallback): (&TransactionId, LocalStatus)| {
        let outcome = view.outcome(&id.0)?;
        Ok(outcome.map_or(fallback, LocalStatus::Finished))
    };
    let statuses = ids
        .iter()
        .zip(fallback_statuses)
        .map(resolve_status)
        .collect::<Result<_, StorageError>>()?;
    Ok(StatusLookup { statuses, view })
}
