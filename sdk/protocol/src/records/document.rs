//! Public facts of a `document-details` record, which holds the private content of a trade
//! document.

use minicbor::{Decode, Encode};

use crate::documents::DocumentKind;

/// Name of the contract.
pub const CONTRACT: &str = "document-details";

/// The public facts of a `document-details` record. The file's digest is deliberately not public.
/// Members with a sharing agreement can find the record by that digest, but others cannot test
/// whether an unpublished document has been recorded.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DocumentFacts {
    /// The kind of document.
    #[n(0)]
    pub kind: DocumentKind,
}
