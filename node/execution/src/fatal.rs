//! Errors of execution that stop the node.

use precinto_protocol::{hash::Hash, limits::NEWEST_VERSION};

use crate::view::ViewError;

/// An error that stops the node. It is never a transaction's outcome, and the failed operation has
/// changed nothing.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Fatal {
    /// The state could not be read.
    #[error(transparent)]
    View(#[from] ViewError),
    /// The contract runtime failed.
    #[error("contract runtime: {0}")]
    Runtime(String),
    /// The code of an active contract is missing. The node must fetch it before it continues.
    #[error("code {0} of an active contract is missing on this node")]
    MissingCode(Hash),
    /// The block does not continue this ledger, although it was committed.
    #[error("a committed block does not continue the ledger: {0}")]
    Discontinuous(&'static str),
    /// The channel has activated a protocol version that this release does not know.
    #[error(
        "the channel runs protocol version {0}, but this binary executes versions up to {NEWEST_VERSION}: install a \
         release that supports version {0}"
    )]
    UnsupportedProtocol(u32),
    /// The root statement in a recovery block cannot be applied to this ledger.
    #[error("the recovery does not fit the ledger: {0}")]
    Recovery(String),
    /// The genesis is invalid. Each string describes one problem.
    #[error("invalid genesis: {}", .0.join("; "))]
    Genesis(Vec<String>),
    /// The root computed from the persisted state differs from the persisted root.
    #[error("the persisted state has root {found}, not {expected}")]
    RootMismatch {
        /// The persisted root.
        expected: Hash,
        /// The root computed from the persisted state.
        found: Hash,
    },
    /// The persisted keys are not in strictly ascending order.
    #[error("the keys of the persisted state are not in ascending order")]
    NotAscending,
}
