//! Public facts of an `aeo-details` record, which holds the private part of an operator's
//! authorization.

use alloc::string::String;

use minicbor::{Decode, Encode};

/// Name of the contract.
pub const CONTRACT: &str = "aeo-details";

/// The public facts of an operator's details: only the authorization to which the details belong.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DetailFacts {
    /// The number of the [`crate::aeo::Authorization`]. Its issuer is the member that owns this
    /// record.
    #[n(0)]
    pub number: String,
}
