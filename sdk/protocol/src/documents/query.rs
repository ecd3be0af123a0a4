//! Queries of the `documents` contract.

use alloc::vec::Vec;

use minicbor::{Decode, Encode};

use super::{Document, DocumentChange, DocumentStanding, RevokeReason, Stock};
use crate::{
    aeo::AsOf,
    cbor::{self, CborError},
    hash::Hash,
    identity::MemberId,
    state::RecordLogEntry,
};

/// Query `document`: looks up a file by its digest. The result is an optional [`DocumentAnswer`],
/// absent if the document was not issued by `as_of_ms`. That time is both the effective and the
/// recorded time. To specify them separately, pass the history to [`standing`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DocumentQuery {
    /// SHA-256 of the file, computed by the caller.
    #[n(0)]
    pub digest: Hash,
    /// The time to query, Unix time in milliseconds. If absent or in the future, the current ledger
    /// time is used.
    #[n(1)]
    pub as_of_ms: Option<u64>,
}

/// The result of a [`DocumentQuery`], which establishes four facts. *Existence*: the transaction
/// `issue` issued the document at `issued_ms`, as its receipt proves. *Integrity*: the file has the
/// queried digest. *Origin*: the `issuer`, and whether the document is still valid (`standing`).
/// *Ownership*: the holder's key, and since when it holds the title (`title`). The holder proves
/// ownership by signing a message with that key. Except for `standing`, the fields named here
/// belong to [`Document`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DocumentAnswer {
    /// The time to which the result applies.
    #[n(0)]
    pub as_of_ms: u64,
    /// The document's status at that time.
    #[n(1)]
    pub standing: DocumentStanding,
    /// The document as recorded by then.
    #[n(2)]
    pub document: Document,
}

/// Computes a document's status at `as_of` from its whole history. Returns `None` if the document
/// was not recorded by `as_of.recorded_ms`.
///
/// The validity period can start before the document was recorded. Every later change applies from
/// the time at which it was recorded, except that a document revoked for error or fraud was never
/// valid.
///
/// # Errors
/// If an entry is not a [`DocumentChange`].
pub fn standing(
    history: &[RecordLogEntry],
    as_of: AsOf,
) -> Result<Option<DocumentAnswer>, CborError> {
    let known_entries = || history.iter().filter(|it| it.time_ms <= as_of.recorded_ms);
    let (Some(first), Some(last)) = (known_entries().next(), known_entries().next_back()) else {
        return Ok(None);
    };
    let decode_document = |entry: &RecordLogEntry| {
        cbor::decode(&entry.payload).map(|change: DocumentChange| change.document)
    };
    let in_effect = known_entries().rfind(|it| it.time_ms <= as_of.effective_ms).unwrap_or(first);
    let mut document = decode_document(in_effect)?;
    let latest = decode_document(last)?;
    // A revocation for error or fraud applies at all times, but does not change who held the title.
    if latest.reason.is_some_and(RevokeReason::makes_void) {
        document = Document { title: document.title, ..latest };
    }
    let as_of_ms = as_of.effective_ms;
    Ok(Some(DocumentAnswer { as_of_ms, standing: document.standing(as_of_ms), document }))
}

/// Arguments of the queries `history` ([`DocumentChange`]s, which include every holder),
/// `movements` ([`super::Moved`] of an ATA carnet) and `movement-notes` ([`super::MovementNote`]).
/// The result is a CBOR array of at most 100 [`RecordLogEntry`]s, oldest first. Continue with a
/// higher `from`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct HistoryQuery {
    /// Digest of the document.
    #[n(0)]
    pub document: Hash,
    /// Index of the first entry to return.
    #[n(1)]
    pub from: u64,
}

/// Query `issued`: documents of one issuer in order of issue. The result is [`DocumentPage`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct IssuedQuery {
    /// The issuing member.
    #[n(0)]
    pub issuer: MemberId,
    /// Cursor from the previous page; empty for the first page.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub after: Vec<u8>,
    /// Maximum number of items in the page: 1 to 100.
    #[n(2)]
    pub limit: u32,
}

/// Query `held`: the documents whose title is held by one key, sorted by digest. The result is
/// [`DocumentPage`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct HeldQuery {
    /// The holder's Ed25519 public key.
    #[cbor(n(0), with = "minicbor::bytes")]
    pub holder: [u8; 32],
    /// Cursor from the previous page; empty for the first page.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub after: Vec<u8>,
    /// Maximum number of items in the page: 1 to 100.
    #[n(2)]
    pub limit: u32,
}

/// A page of documents.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DocumentPage {
    /// The documents, in the order that the query defines.
    #[n(0)]
    pub items: Vec<Document>,
    /// Cursor of the next page; empty when this is the last.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub next: Vec<u8>,
}

/// Query `carnet`: the locations of an ATA carnet's goods. The result is [`CarnetAnswer`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct CarnetQuery {
    /// Digest of the carnet.
    #[n(0)]
    pub carnet: Hash,
}

/// The goods of a carnet in every location that has ever held any. Empty if there is no such
/// carnet.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct CarnetAnswer {
    /// The goods, sorted by location.
    #[n(0)]
    pub places: Vec<PlaceStock>,
}

/// The goods in one location.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PlaceStock {
    /// The member in whose country the goods are, or [`super::carnet::ON_ITS_WAY`].
    #[n(0)]
    pub place: MemberId,
    /// The goods in this location.
    #[n(1)]
    pub stock: Stock,
}
