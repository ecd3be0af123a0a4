//! Queries of the `agreements` contract.

use alloc::{string::String, vec::Vec};

use minicbor::{Decode, Encode};

use super::Agreement;

/// Arguments of two queries. `agreement` returns the [`Agreement`] with this id, or null. `history`
/// returns its record log: an array of at most 100 [`crate::state::RecordLogEntry`]s, starting at
/// index `from`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AgreementQuery {
    /// Id of the agreement.
    #[n(0)]
    pub id: String,
    /// For `history`, the index of the first entry to return; 0 otherwise.
    #[n(1)]
    pub from: u64,
}

/// Query `list`: all agreements by id. The result is [`AgreementPage`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ListQuery {
    /// Cursor from the previous page; empty for the first page.
    #[cbor(n(0), with = "minicbor::bytes")]
    pub after: Vec<u8>,
    /// Maximum number of items in the page: 1 to 100.
    #[n(1)]
    pub limit: u32,
}

/// A page of agreements.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AgreementPage {
    /// The agreements, sorted by id.
    #[n(0)]
    pub items: Vec<Agreement>,
    /// Cursor of the next page; empty when this is the last.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub next: Vec<u8>,
}
