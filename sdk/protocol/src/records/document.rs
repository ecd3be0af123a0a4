//! Public facts of a document's details: the private content of a document.

use minicbor::{Decode, Encode};

use crate::documents::DocumentKind;

/// Name of the contract.
pub const CONTRACT: &str = "document-details";

/// The public facts of a document's details. They omit the file's digest: a member with an
/// agreement can find the record by that digest, but others cannot determine whether an unpublished
/// document is on record.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DocumentFacts {
    /// The kind of document.
    #[n(0)]
    pub kind: DocumentKind,
}
