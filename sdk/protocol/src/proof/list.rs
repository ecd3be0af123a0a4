//! The proof for a list of operators that was checked in bulk (docs/assurance/FORMATS.md).
//!
//! The list's rows are split into parts. Each part has a bundle with the state entries that concern
//! its rows. The file stores no results: the verifier derives them from the bundles.

#[cfg(feature = "signatures")]
mod entry;
#[cfg(feature = "signatures")]
mod verify;

// Both functions test whether a list's entry is a spelling of an identifier. `spelt` also returns
// that identifier without separators.
#[cfg(feature = "signatures")]
pub use entry::{spells, spelt};
// A `Tie` is the evidence that links a list's entry to its authorization.
#[cfg(feature = "signatures")]
pub use verify::{ProvenList, ProvenRow, Tie, WRONG_TAG};

use alloc::{string::String, vec::Vec};

use minicbor::{Decode, Decoder, Encode};

use super::{FileFormat, ProofBundle, ProofError};
use crate::{
    aeo::{AeoType, AsOf, PublicIdentifier, SupplyChainRole, verdict::Inquiry},
    commitment::Disclosure,
    hash::Hash,
    identity::MemberId,
};

const FORMAT: FileFormat = FileFormat { label: "precinto/list/1", tag: "precinto/list" };

/// The format that includes disclosed fields of the issuers' `aeo` records. A verifier before
/// release 0.4 refuses it.
const DETAILED_FORMAT: FileFormat = FileFormat { label: "precinto/list/2", tag: "precinto/list/2" };

/// Maximum size of a list proof in bytes: several times the size that 10,000 rows need.
pub const MAX_LIST_BYTES: usize = 128 * 1024 * 1024;

/// Maximum number of rows in a list.
pub const MAX_LIST_ROWS: usize = 10_000;

/// A checked list with its proofs. CBOR `[party, as_of, type, role, [part, ...]]`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
#[non_exhaustive]
pub struct ListProof {
    /// The member that would grant the benefits.
    #[n(0)]
    pub party: MemberId,
    /// The effective time and the recorded time for which the list was checked.
    #[n(1)]
    pub as_of: AsOf,
    /// The required type; any if absent.
    #[n(2)]
    pub aeo_type: Option<AeoType>,
    /// The required role; any if absent.
    #[n(3)]
    pub role: Option<SupplyChainRole>,
    /// The rows in their original order, split into parts so that each part's proof fits in one
    /// bundle.
    #[n(4)]
    pub parts: Vec<ListPart>,
}

/// Consecutive rows with their proof. CBOR `[[row, ...], bundle, [disclosure, ...]]`; the last
/// element is omitted if there are no disclosures.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
#[non_exhaustive]
pub struct ListPart {
    /// The rows.
    #[n(0)]
    pub rows: Vec<ListRow>,
    /// The proof for these rows. It lists all arrangements. For each lookup tag in the rows, it
    /// also lists the tag's aliases, the tag's authorization histories, and the histories of the
    /// operators to which the aliases point.
    #[n(1)]
    pub bundle: ProofBundle,
    /// Disclosed fields of the issuers' `aeo` records. The bundle lists the newest version of each
    /// such record.
    #[n(2)]
    pub details: Option<Vec<Disclosure>>,
}

/// An entry of the list, and the node's interpretation of it. Rows are not signed, so a verifier
/// cannot rely on that interpretation. CBOR `[entry, match, [subject, ...], [member, number]]`; the
/// last element is present only if the entry is an authorization number.
#[derive(Clone, PartialEq, Eq, Debug, Default, Encode, Decode)]
#[non_exhaustive]
pub struct ListRow {
    /// The text that the officer entered.
    #[n(0)]
    pub entry: String,
    /// The kind of match that the node reported for the entry, such as `identifier` or `name`. It
    /// is the field `match` in the API's response.
    #[n(1)]
    pub matched: String,
    /// The lookup tags. Empty if the entry matches no single operator or identifier; the file then
    /// proves nothing about the entry.
    #[n(2)]
    pub subjects: Vec<ListSubject>,
    /// If the entry is an authorization number: the issuer and that number. Other authorizations of
    /// the operator are ignored.
    #[n(3)]
    pub only: Option<(MemberId, String)>,
}

/// A lookup tag. CBOR `[tag, [scheme, value]]`; the last element is absent unless the entry is an
/// identifier.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
#[non_exhaustive]
pub struct ListSubject {
    /// The tag.
    #[n(0)]
    pub tag: Hash,
    /// The normalized identifier, from which a holder of the lookup key computes the tag.
    #[n(1)]
    pub identifier: Option<PublicIdentifier>,
}

impl ListSubject {
    /// Creates a subject.
    pub fn new(tag: Hash, identifier: Option<PublicIdentifier>) -> ListSubject {
        ListSubject { tag, identifier }
    }
}

impl ListProof {
    /// Creates the proof of an empty list.
    pub fn new(Inquiry { party, as_of, aeo_type, role }: Inquiry) -> ListProof {
        ListProof { party, as_of, aeo_type, role, parts: Vec::new() }
    }

    /// Appends rows with their bundle.
    pub fn push(&mut self, rows: Vec<ListRow>, bundle: ProofBundle) {
        self.push_with_details(rows, bundle, Vec::new());
    }

    /// Appends rows with their bundle, and with the issuers' details.
    pub fn push_with_details(
        &mut self,
        rows: Vec<ListRow>,
        bundle: ProofBundle,
        details: Vec<Disclosure>,
    ) {
        self.parts.push(ListPart {
            rows,
            bundle,
            details: Some(details).filter(|it| !it.is_empty()),
        });
    }

    /// Returns the rows of all parts, in their order.
    pub fn rows(&self) -> impl Iterator<Item = &ListRow> {
        self.parts.iter().flat_map(|it| &it.rows)
    }

    /// Returns the `.precinto` file.
    pub fn encode(&self) -> Vec<u8> {
        if self.parts.iter().any(|it| it.details.is_some()) { DETAILED_FORMAT } else { FORMAT }
            .encode(self)
    }

    /// Whether a file begins like a list proof, which may be larger than other `.precinto` files.
    pub fn has_label(bytes: &[u8]) -> bool {
        let mut decoder = Decoder::new(bytes);
        decoder.array().is_ok()
            && decoder
                .str()
                .is_ok_and(|label| [FORMAT.label, DETAILED_FORMAT.label].contains(&label))
    }

    /// Reads a `.precinto` file, without verifying it.
    ///
    /// # Errors
    /// [`ProofError::UnknownFormat`] for a file of another kind, or the reason why the file is
    /// damaged.
    pub fn decode(bytes: &[u8]) -> Result<ListProof, ProofError> {
        match FORMAT.decode_up_to(bytes, MAX_LIST_BYTES) {
            Err(ProofError::UnknownFormat) => DETAILED_FORMAT.decode_up_to(bytes, MAX_LIST_BYTES),
            result => result,
        }
    }
}
