//! Rejections: the errors with which a contract refuses a call.

use alloc::{format, string::String};

/// A refused call. Only the code is part of the outcome; the message never enters a hash.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{code}: {message}")]
pub struct Rejection {
    /// Stable code, 1 to 64 characters of `a-z`, `0-9` and `-`: clients branch on it.
    pub code: &'static str,
    /// Human-readable description of the problem and of how to fix it.
    pub message: String,
}

impl Rejection {
    /// The arguments are not valid for the method.
    pub const BAD_ARGUMENTS: &'static str = "bad-arguments";
    /// The method changes state, but the call has no author.
    pub const NO_AUTHOR: &'static str = "no-author";
    /// The contract has no method of this name.
    pub const UNKNOWN_METHOD: &'static str = "unknown-method";
    /// A value that the contract stored earlier cannot be decoded, which indicates a bug in the
    /// contract.
    pub const CORRUPT_STATE: &'static str = "corrupt-state";

    /// Creates a rejection with a code that the contract defines.
    pub fn new(code: &'static str, message: impl Into<String>) -> Rejection {
        Rejection { code, message: message.into() }
    }

    /// Returns the rejection for a method that the [`Contract`](crate::Contract) does not have.
    pub fn unknown_method(method: &str) -> Rejection {
        Rejection::new(Rejection::UNKNOWN_METHOD, format!("unknown method {method:?}"))
    }
}

/// The result of a contract's functions.
pub type Result<T> = core::result::Result<T, Rejection>;

/// Converts a method's result to the output that the host receives.
#[cfg(any(target_arch = "wasm32", feature = "testing"))]
pub(crate) fn output(
    result: Result<alloc::vec::Vec<u8>>,
) -> precinto_protocol::call::ContractOutput {
    use precinto_protocol::call::ContractOutput;
    match result {
        Ok(result) => ContractOutput::Ok(result),
        Err(Rejection { code, message }) => ContractOutput::Rejected { code: code.into(), message },
    }
}
