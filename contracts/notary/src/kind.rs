//! The part that differs between the contracts of records: their public facts.

use minicbor::{Decode, Encode};
use precinto_contract::{CallContext, Result};

/// A type of notarized record. Each contract of records implements this trait.
pub trait Kind {
    /// Name of the contract: the topics of its events begin with it.
    const CONTRACT: &'static str;
    /// The public facts of a record, which every member can read.
    type Facts: Encode<()> + for<'b> Decode<'b, ()>;

    /// Checks the facts that a call states.
    ///
    /// # Errors
    /// [`precinto_contract::Rejection::BAD_ARGUMENTS`], or a code of the contract.
    fn check(facts: &Self::Facts, context: &CallContext) -> Result<()>;
}
