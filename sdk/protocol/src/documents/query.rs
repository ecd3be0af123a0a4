//! What can be asked about documents.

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

/// Query `document`: what the ledger knows of a file. The result is an optional [`DocumentAnswer`]; none
/// if it was not issued by then. The query's one time also limits what is known: for the status on another
/// day, pass the history to [`standing`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DocumentQuery {
    /// SHA-256 of the file, computed by whoever asks.
    #[n(0)]
    pub digest: Hash,
    /// How it stood at this time, milliseconds since 1970; absent, or later than ledger time: now.
    #[n(1)]
    pub as_of_ms: Option<u64>,
}

/// The four answers. *Existence*: it was issued at `issued_ms`, by the transaction `issue`, whose
/// receipt proves it. *Integrity*: the file has the digest that was asked for. *Origin*: the `issuer`, and
/// whether it still stands by it (`standing`). *Ownership*: the holder's key, and since when (`title`);
/// who claims to be the holder signs something with that key.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DocumentAnswer {
    /// The time it is true for.
    #[n(0)]
    pub as_of_ms: u64,
    /// How the document stands then.
    #[n(1)]
    pub standing: DocumentStanding,
    /// The document as recorded by then.
    #[n(2)]
    pub document: Document,
}

/// Returns a document and its status at a time, from its whole history; `None` if it was not recorded by
/// `as_of.recorded_ms`.
///
/// The days of validity apply even before the document was recorded. Every later change applies from the
/// time at which it was recorded, except that a document revoked for error or fraud was never valid.
///
/// # Errors
/// If an entry is not a [`DocumentChange`].
pub fn standing(
    history: &[RecordLogEntry],
    as_of: AsOf,
) -> Result<Option<DocumentAnswer>, CborError> {
    let known = || history.iter().filter(|it| it.time_ms <= as_of.recorded_ms);
    let (Some(first), Some(last)) = (known().next(), known().next_back()) else { return Ok(None) };
    let read =
        |entry: &RecordLogEntry| cbor::decode(&entry.payload).map(|it: DocumentChange| it.document);
    let mut document = read(last)?;
    if !matches!(document.reason, Some(RevokeReason::Error | RevokeReason::Fraud)) {
        document = read(known().rfind(|it| it.time_ms <= as_of.effective_ms).unwrap_or(first))?;
    }
    let as_of_ms = as_of.effective_ms;
    Ok(Some(DocumentAnswer { as_of_ms, standing: document.standing(as_of_ms), document }))
}

/// Queries `history` ([`DocumentChange`]s: every holder among them), `movements` (of an ATA carnet,
/// [`super::Moved`]) and `movement-notes` ([`super::MovementNote`]), oldest first. The result is a CBOR array of
/// [`RecordLogEntry`]s, at most 100; go on with a higher `from`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct HistoryQuery {
    /// The document.
    #[n(0)]
    pub document: Hash,
    /// Index of the first entry to return.
    #[n(1)]
    pub from: u64,
}

/// Query `issued`: documents of one issuer in order of issue. The result is [`DocumentPage`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct IssuedQuery {
    /// The member.
    #[n(0)]
    pub issuer: MemberId,
    /// Cursor of the page before; empty for the first page.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub after: Vec<u8>,
    /// At most this many: 1 to 100.
    #[n(2)]
    pub limit: u32,
}

/// Query `held`: documents whose title one key holds, by digest. The result is [`DocumentPage`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct HeldQuery {
    /// The holder's Ed25519 public key.
    #[cbor(n(0), with = "minicbor::bytes")]
    pub holder: [u8; 32],
    /// Cursor of the page before; empty for the first page.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub after: Vec<u8>,
    /// At most this many: 1 to 100.
    #[n(2)]
    pub limit: u32,
}

/// A page of documents.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DocumentPage {
    /// In the order of the query.
    #[n(0)]
    pub items: Vec<Document>,
    /// Cursor of the next page; empty when this is the last.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub next: Vec<u8>,
}

/// Query `carnet`: where the goods of an ATA carnet are. The result is [`CarnetAnswer`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct CarnetQuery {
    /// The carnet.
    #[n(0)]
    pub carnet: Hash,
}

/// Where goods are: by place, of all places in which any ever were. None if there is no such carnet.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct CarnetAnswer {
    /// By place.
    #[n(0)]
    pub places: Vec<PlaceStock>,
}

/// The goods in one place.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PlaceStock {
    /// The member whose country it is, or [`super::carnet::ON_ITS_WAY`].
    #[n(0)]
    pub place: MemberId,
    /// What is there.
    #[n(1)]
    pub stock: Stock,
}
