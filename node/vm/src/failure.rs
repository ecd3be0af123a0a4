//! Deterministic failures of a call, which are the same on every node.

use precinto_protocol::{host::Refusal, outcome::code};

use crate::TrapCode;

/// The reason why a call failed. A failed call has no effect on the state.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    /// The contract refused the call.
    #[error("{message}")]
    Rejected {
        /// The contract's own code, 1 to 64 characters of `a-z`, `0-9` and `-`.
        code: String,
        /// A human-readable message, which is never hashed.
        message: String,
    },
    /// The host refused an operation that the contract requested.
    #[error("{0}")]
    Refused(#[from] Refusal),
    /// The contract trapped.
    #[error("the contract trapped: {0}")]
    Trapped(#[from] TrapCode),
    /// The call used up its fuel.
    #[error("the call ran out of fuel")]
    OutOfFuel,
    /// Calls within the contract are nested too deeply.
    #[error("calls within the contract are nested too deeply")]
    DepthExceeded,
    /// The contract's output is not correctly encoded, or is too large.
    #[error("the contract's output is malformed or too large")]
    BadOutput,
    /// The contract called `take` when no result of a host call was buffered.
    #[error("the contract tried to read a host call's result, but none was available")]
    NothingToTake,
    /// The contract has no export `migrate`.
    #[error("the contract has no migration")]
    NoMigration,
}

impl Failure {
    /// The stable code of the outcome.
    pub fn code(&self) -> &str {
        match self {
            Failure::Rejected { code, .. } => code,
            Failure::Refused(refusal) => refusal.code(),
            Failure::Trapped(_) => code::CONTRACT_TRAPPED,
            Failure::OutOfFuel => code::OUT_OF_FUEL,
            Failure::DepthExceeded => "call-depth-exceeded",
            Failure::BadOutput => code::BAD_OUTPUT,
            Failure::NothingToTake => "nothing-to-take",
            Failure::NoMigration => "no-migration",
        }
    }
}
