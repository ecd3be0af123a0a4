//! The SDK for writing contracts: the guest side of the host interface.
//!
//! # Mental model
//! A contract is a WASM module with methods. Each call runs in a fresh instance: [`Contract::call`]
//! receives the method's name, its CBOR arguments and a [`Host`], and returns CBOR bytes or a
//! [`Rejection`]. A rejected call leaves no writes and no events. The rejection's code is part of
//! the outcome on which all nodes agree; its message is only for people. The only data that
//! outlives a call is the state that the host stores under the contract's id: plain keys, which can
//! be overwritten and removed, and record logs, which are append-only.
//!
//! [`export_contract!`] turns a type that implements [`Contract`] into the module's exports. The
//! same type compiles natively, where `testing::MockLedger` (feature `testing`) runs it in unit
//! tests; the same tests can be run against the built module through `testing::ContractRunner`.
//!
//! # Invariants
//! * A method reads nothing but its arguments and the host: the same inputs give the same bytes on
//!   every node.
//! * An operation that the host refuses (an oversized value, a write in a query) ends the call, so
//!   the functions of [`Host`] return no errors.
//!
//! # What this crate must never depend on
//! The standard library, or any Precinto crate except `precinto-protocol`, because this crate is
//! compiled into contracts.
#![deny(clippy::float_arithmetic)]
#![no_std]

extern crate alloc;
#[cfg(test)]
extern crate std;

#[cfg(target_arch = "wasm32")]
mod arena;
mod arguments;
#[cfg(target_arch = "wasm32")]
#[doc(hidden)]
pub mod guest;
mod host;
mod key;
mod rejection;
pub mod scan;
#[cfg(feature = "testing")]
pub mod testing;

pub use arguments::{
    MAX_PAGE, author, bad_argument, check_member, check_name, check_number, check_set,
    check_validity, page_size,
};
pub use host::{Host, decode_stored};
pub use key::Key;
pub use precinto_protocol::{call::CallContext, state::RecordLogEntry};
pub use rejection::{Rejection, Result};

use alloc::vec::Vec;

/// A contract, which dispatches calls and queries by method name.
pub trait Contract {
    /// Runs a method that may write. Arguments and result are deterministic CBOR.
    ///
    /// # Errors
    /// A [`Rejection`]: the call leaves no writes and no events.
    fn call(host: &mut dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>>;

    /// Runs a method that only reads.
    ///
    /// # Errors
    /// A [`Rejection`].
    fn query(host: &dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>>;
}

/// A contract with the export `migrate`. No node calls this export. Instead, a new version of a
/// contract must read the state that the old version wrote, and may convert entries when its
/// methods touch them.
#[deprecated(since = "0.6.0", note = "no node calls `migrate`: read the old state in `call`")]
pub trait Migrate: Contract {
    /// Converts the contract's state, within one call's fuel.
    ///
    /// # Errors
    /// A [`Rejection`] leaves the state unchanged.
    fn migrate(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>>;
}

/// Decodes a method's arguments from deterministic CBOR.
///
/// # Errors
/// [`Rejection::BAD_ARGUMENTS`].
pub fn decode_args<'b, T>(args: &'b [u8]) -> Result<T>
where
    T: minicbor::Decode<'b, ()> + minicbor::Encode<()>,
{
    precinto_protocol::cbor::decode(args).map_err(|error| {
        Rejection::new(Rejection::BAD_ARGUMENTS, alloc::format!("arguments: {error}"))
    })
}

/// Encodes a method's result as deterministic CBOR.
pub fn encode_result<T: minicbor::Encode<()>>(value: &T) -> Result<Vec<u8>> {
    Ok(precinto_protocol::cbor::encode(value))
}

/// Generates the exports of a WASM module for a [`Contract`]: `export_contract!(Aeo)`. The form
/// `export_contract!(Aeo, migrate)` is deprecated, as is the trait [`Migrate`].
///
/// A release build needs `overflow-checks = true` in its profile, or its arithmetic wraps.
/// `build-module.sh` turns the checks on, whatever the profile says.
///
/// On native targets, the macro expands to nothing.
#[macro_export]
macro_rules! export_contract {
    ($contract:ty) => {
        #[cfg(target_arch = "wasm32")]
        mod precinto_exports {
            #[allow(unused_imports)]
            use super::*;

            #[global_allocator]
            static ARENA: $crate::guest::Arena = $crate::guest::Arena;

            #[panic_handler]
            fn panic(info: &core::panic::PanicInfo<'_>) -> ! {
                $crate::guest::panic(info)
            }

            #[unsafe(no_mangle)]
            extern "C" fn precinto_interface_1() {}

            #[unsafe(no_mangle)]
            extern "C" fn alloc(len: usize) -> *mut u8 {
                $crate::guest::alloc(len)
            }

            #[unsafe(no_mangle)]
            extern "C" fn call(input: *mut u8, len: usize) -> u64 {
                // SAFETY: the host obtains the buffer from `alloc`, fills it, and passes it only
                // once.
                unsafe { $crate::guest::call::<$contract>(input, len) }
            }

            #[unsafe(no_mangle)]
            extern "C" fn query(input: *mut u8, len: usize) -> u64 {
                // SAFETY: the host obtains the buffer from `alloc`, fills it, and passes it only
                // once.
                unsafe { $crate::guest::query::<$contract>(input, len) }
            }
        }
    };
    ($contract:ty, migrate) => {
        $crate::export_contract!($contract);

        #[cfg(target_arch = "wasm32")]
        mod precinto_migration {
            #[allow(unused_imports)]
            use super::*;

            #[unsafe(no_mangle)]
            extern "C" fn migrate(input: *mut u8, len: usize) -> u64 {
                // SAFETY: the host obtains the buffer from `alloc`, fills it, and passes it only
                // once.
                unsafe { $crate::guest::migrate::<$contract>(input, len) }
            }
        }
    };
}
