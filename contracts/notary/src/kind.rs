//! The trait with which each notary contract defines the public facts of its records.

use minicbor::{Decode, Encode};
use precinto_contract::{CallContext, Result};

/// A type of notarized record. Each contract built on this library implements the trait.
pub trait Kind {
    /// Name of the contract: the topics of its events begin with it.
    const CONTRACT: &'static str;
    /// The public facts of a record, which every member can read.
    type Facts: Encode<()> + for<'b> Decode<'b, ()>;

    /// Validates the facts in a call's arguments.
    ///
    /// # Errors
    /// [`precinto_contract::Rejection::BAD_ARGUMENTS`], or a contract-specific code.
    fn check(facts: &Self::Facts, context: &CallContext) -> Result<()>;
}
