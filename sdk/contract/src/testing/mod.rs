//! An in-memory ledger for testing contracts.
//!
//! ```
//! use precinto_contract::{Contract, Host, Key, Rejection, Result, testing::{MockLedger, signer}};
//! use precinto_protocol::identity::Role;
//!
//! struct Greeter;
//! impl Contract for Greeter {
//!     fn call(host: &mut dyn Host, method: &str, _: &[u8]) -> Result<Vec<u8>> {
//!         match method {
//!             "greet" => {
//!                 let count = host.log_append(&Key::new("greetings"), b"hello");
//!                 Ok(count.to_be_bytes().to_vec())
//!             }
//!             other => Err(Rejection::unknown_method(other)),
//!         }
//!     }
//!     fn query(_: &dyn Host, method: &str, _: &[u8]) -> Result<Vec<u8>> {
//!         Err(Rejection::unknown_method(method))
//!     }
//! }
//!
//! let mut ledger = MockLedger::native::<Greeter>();
//! let officer = signer("uy-dna", &[Role::Officer]);
//! assert_eq!(ledger.call(&[officer], "greet", &()).unwrap(), 1u64.to_be_bytes());
//! ```

mod host;
mod ledger;

pub use host::MockHost;
pub use ledger::{MockLedger, signer};

use alloc::{
    string::{String, ToString},
    vec::Vec,
};
use core::marker::PhantomData;

use precinto_protocol::{
    call::ContractInput,
    cbor,
    host::{Refusal, is_code},
    limits::{MAX_CALL_OUTPUT_BYTES, MAX_QUERY_OUTPUT_BYTES, MAX_REJECTION_MESSAGE_BYTES},
    outcome::code,
};

use crate::{Contract, Rejection, rejection::output};

/// The entry point through which a contract's method is invoked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Entry {
    /// A method that may write.
    Call,
    /// A method that only reads.
    Query,
}

/// The error of a failed call: a rejection by the contract or a refusal by the host.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{code}: {message}")]
pub struct Failure {
    /// The error code, from the contract or the host.
    pub code: String,
    /// Human-readable description of the failure.
    pub message: String,
}

impl From<Rejection> for Failure {
    fn from(rejection: Rejection) -> Failure {
        Failure { code: rejection.code.into(), message: rejection.message }
    }
}

impl From<Refusal> for Failure {
    fn from(refusal: Refusal) -> Failure {
        Failure { code: refusal.code().into(), message: refusal.to_string() }
    }
}

/// Runs a contract: natively ([`Native`]), or as the built module in a WASM engine.
pub trait ContractRunner {
    /// Runs one entry point. After a failure, the caller discards the state of `host`.
    ///
    /// # Errors
    /// The contract's rejection or the host's refusal.
    fn run(
        &self,
        host: &mut MockHost,
        entry: Entry,
        input: &ContractInput,
    ) -> Result<Vec<u8>, Failure>;
}

/// Runs a contract that is compiled into the test. Its output is checked by the same rules as on a
/// node, but fuel, memory and stack are limited only in a WASM engine.
pub struct Native<C>(PhantomData<C>);

impl<C> Native<C> {
    /// Creates a runner for the contract `C`.
    pub fn new() -> Native<C> {
        Native(PhantomData)
    }
}

impl<C> Default for Native<C> {
    fn default() -> Native<C> {
        Native::new()
    }
}

impl<C: Contract> ContractRunner for Native<C> {
    fn run(
        &self,
        host: &mut MockHost,
        entry: Entry,
        input: &ContractInput,
    ) -> Result<Vec<u8>, Failure> {
        let (result, limit) = match entry {
            Entry::Call => (C::call(host, &input.method, &input.args), MAX_CALL_OUTPUT_BYTES),
            Entry::Query => (C::query(host, &input.method, &input.args), MAX_QUERY_OUTPUT_BYTES),
        };
        host.finish(check_output(result, limit))
    }
}

/// Applies a node's output checks to a method's result, whose encoding may have at most `limit`
/// bytes.
fn check_output(result: crate::Result<Vec<u8>>, limit: usize) -> crate::Result<Vec<u8>> {
    let has_bad_code = result.as_ref().is_err_and(|rejection| !is_code(rejection.code.as_bytes()));
    if has_bad_code || cbor::encode(&output(result.clone())).len() > limit {
        let message = "the contract's output is malformed or too large";
        return Err(Rejection::new(code::BAD_OUTPUT, message));
    }
    result.map_err(|Rejection { code, mut message }| {
        message.truncate(message.floor_char_boundary(MAX_REJECTION_MESSAGE_BYTES));
        Rejection { code, message }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_invalid_rejection_code_is_bad_output() {
        let code = |code| {
            check_output(Err(Rejection::new(code, "")), 100).map_err(|rejection| rejection.code)
        };
        assert_eq!(code("not-found"), Err("not-found"));
        assert_eq!(code("NotFound"), Err(code::BAD_OUTPUT));
    }
}
