//! Holds the current ledger. When a snapshot replaces the ledger, existing views of the old ledger
//! stay valid.

use std::sync::Arc;

use parking_lot::RwLock;
use precinto_storage::{Ledger, LedgerView};

/// A shared reference to the current ledger. Clones share the same cell.
#[derive(Clone)]
pub struct LedgerCell(Arc<RwLock<Ledger>>);

impl LedgerCell {
    /// Creates a cell that holds `ledger`.
    pub fn new(ledger: Ledger) -> LedgerCell {
        LedgerCell(Arc::new(RwLock::new(ledger)))
    }

    /// Returns the current ledger.
    pub fn get(&self) -> Ledger {
        self.0.read().clone()
    }

    /// Returns a consistent view of the current ledger.
    pub fn view(&self) -> LedgerView {
        self.get().view()
    }

    /// Replaces the current ledger.
    pub fn replace(&self, ledger: Ledger) {
        *self.0.write() = ledger;
    }
}
