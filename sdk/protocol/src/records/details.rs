//! Public facts of an operator's details: the private part of an authorization.

use alloc::string::String;

use minicbor::{Decode, Encode};

/// Name of the contract.
pub const CONTRACT: &str = "aeo-details";

/// The public facts of an operator's details: only the authorization to which the details belong.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DetailFacts {
    /// Number of the authorization that the same member granted ([`crate::aeo::Authorization`]).
    #[n(0)]
    pub number: String,
}
