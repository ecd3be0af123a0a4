//! Documents, and the calls with which an issuer issues, revokes and replaces them.
//!
//! A *title* is the ownership of a transferable document, such as a bill of lading.

use alloc::vec::Vec;

use minicbor::{Decode, Encode};

use super::{FirstHolder, Title, title::ISSUER};
use crate::{aeo::Date, hash::Hash, identity::MemberId, names::named, transaction::TransactionId};

named! {
    /// The kind of a document.
    #[derive(PartialOrd, Ord)]
    pub enum DocumentKind {
        /// Certificate of where goods were made, used to claim a lower duty.
        CertificateOfOrigin = 0, "certificate-of-origin";
        /// Carnet for duty-free temporary admission (Istanbul Convention, annex A).
        AtaCarnet = 1, "ata-carnet";
        /// Certificate that plants are free of pests (IPPC).
        Phytosanitary = 2, "phytosanitary";
        /// Receipt and title of goods at sea or in multimodal transport.
        BillOfLading = 3, "bill-of-lading";
        /// Any other kind of document.
        Other = 4, "other";
    }
}

named! {
    /// The recorded status of a document. Expiry is derived from the validity period
    /// ([`DocumentStanding`]).
    pub enum DocumentStatus {
        /// In force during its validity period.
        Valid = 0, "valid";
        /// Permanently ended by its issuer.
        Revoked = 1, "revoked";
        /// Replaced by another document.
        Replaced = 2, "replaced";
        /// The holder surrendered the title to the issuer, for example on delivery of the goods.
        Surrendered = 3, "surrendered";
    }
}

named! {
    /// The status of a document at a given time, taking its validity period into account.
    pub enum DocumentStanding {
        /// In force.
        Valid = 0, "valid";
        /// The validity period has not started.
        NotYetValid = 1, "not-yet-valid";
        /// The validity period has ended.
        Expired = 2, "expired";
        /// Ended by its issuer.
        Revoked = 3, "revoked";
        /// Replaced by another document.
        Replaced = 4, "replaced";
        /// Surrendered to the issuer.
        Surrendered = 5, "surrendered";
    }
}

named! {
    /// The reason why an issuer revoked a document.
    pub enum RevokeReason {
        /// Issued by mistake.
        Error = 0, "error";
        /// The trader requested the revocation.
        Request = 1, "request";
        /// Obtained by false statements, or forged.
        Fraud = 2, "fraud";
        /// The file, the paper document or the holder's key was lost or stolen.
        Lost = 3, "lost";
        /// Ordered by a court or another authority.
        Order = 4, "order";
    }
}

impl RevokeReason {
    /// Whether this reason makes a document *void*, which means that it was never valid.
    #[doc(hidden)]
    pub fn makes_void(self) -> bool {
        matches!(self, RevokeReason::Error | RevokeReason::Fraud)
    }
}

/// A document as last recorded.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Document {
    /// SHA-256 of the file.
    #[n(0)]
    pub digest: Hash,
    /// The kind of document.
    #[n(1)]
    pub kind: DocumentKind,
    /// The member that issued the document, or that represents the issuing body.
    #[n(2)]
    pub issuer: MemberId,
    /// First day of validity.
    #[n(3)]
    pub valid_from: Date,
    /// Last day of validity, if any.
    #[n(4)]
    pub valid_until: Option<Date>,
    /// The recorded status.
    #[n(5)]
    pub status: DocumentStatus,
    /// The current ownership, if the document is transferable.
    #[n(6)]
    pub title: Option<Title>,
    /// The issuing transaction. Its receipt proves that the document existed by then.
    #[n(7)]
    pub issue: TransactionId,
    /// Ledger time at which the document was issued, Unix time in milliseconds.
    #[n(8)]
    pub issued_ms: u64,
    /// The reason for the revocation, if the document is revoked.
    #[n(9)]
    pub reason: Option<RevokeReason>,
    /// Digest of the document that this one replaced.
    #[n(10)]
    pub replaces: Option<Hash>,
    /// Digest of the document that replaced this one.
    #[n(11)]
    pub replaced_by: Option<Hash>,
}

impl Document {
    /// Returns the status at `time_ms` (Unix time in milliseconds), assuming no further changes.
    /// Days are in UTC.
    pub fn standing(&self, time_ms: u64) -> DocumentStanding {
        match self.status {
            DocumentStatus::Revoked => DocumentStanding::Revoked,
            DocumentStatus::Replaced => DocumentStanding::Replaced,
            DocumentStatus::Surrendered => DocumentStanding::Surrendered,
            DocumentStatus::Valid if time_ms < self.valid_from.start_ms() => {
                DocumentStanding::NotYetValid
            }
            DocumentStatus::Valid if self.valid_until.is_some_and(|it| it.end_ms() <= time_ms) => {
                DocumentStanding::Expired
            }
            DocumentStatus::Valid => DocumentStanding::Valid,
        }
    }

    /// Returns the holder's key; `None` if the document has no title, or if it was surrendered.
    #[doc(hidden)]
    pub fn holder(&self) -> Option<[u8; 32]> {
        self.title.as_ref().map(|title| title.holder).filter(|holder| *holder != ISSUER)
    }

    /// Returns the holder of `latest`, a later state of this document, if that is another key.
    #[doc(hidden)]
    pub fn later_holder(&self, latest: &Document) -> Option<[u8; 32]> {
        latest.holder().filter(|holder| self.holder() != Some(*holder))
    }
}

named! {
    /// The kind of change that a [`DocumentChange`] records.
    pub enum DocumentAction {
        /// Issued.
        Issue = 0, "issue";
        /// Revoked by its issuer.
        Revoke = 1, "revoke";
        /// Replaced by another document.
        Replace = 2, "replace";
        /// The title was transferred to another holder.
        Transfer = 3, "transfer";
        /// The title was surrendered to the issuer.
        Surrender = 4, "surrender";
    }
}

/// An entry of a document's record log. The host adds height, time, transaction and member. Also
/// the payload of the events `documents.issued`, `documents.revoked`, `documents.replaced`,
/// `documents.transferred` and `documents.surrendered`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DocumentChange {
    /// The kind of change.
    #[n(0)]
    pub action: DocumentAction,
    /// The document as recorded with this change.
    #[n(1)]
    pub document: Document,
}

/// Arguments of the method `issue`. The issuer is the caller's member.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Issue {
    /// SHA-256 of the file. A file can be issued only once.
    #[n(0)]
    pub digest: Hash,
    /// The kind of document.
    #[n(1)]
    pub kind: DocumentKind,
    /// First day of validity.
    #[n(2)]
    pub valid_from: Date,
    /// Last day of validity, if any. Required for an ATA carnet.
    #[n(3)]
    pub valid_until: Option<Date>,
    /// The first holder, if the document is transferable: a bill of lading or another title.
    #[n(4)]
    pub holder: Option<FirstHolder>,
    /// The general list of an ATA carnet: the number of pieces of each item, from item 1. Empty for
    /// other kinds.
    #[n(5)]
    pub items: Vec<u32>,
}

/// Arguments of the method `revoke`. A revocation for error or fraud may follow any other status,
/// and is final. Any other reason needs a document that has not ended.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Revoke {
    /// Digest of the document.
    #[n(0)]
    pub document: Hash,
    /// The reason for the revocation.
    #[n(1)]
    pub reason: RevokeReason,
}

/// Arguments of the method `replace`: the issuer replaces a document, to set new terms or because
/// the old one was lost. If the document is a title, its holder must surrender it first. The goods
/// of an ATA carnet pass to the new carnet and keep their locations.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Replace {
    /// Digest of the document to replace.
    #[n(0)]
    pub document: Hash,
    /// The new document, which must be of the same kind.
    #[n(1)]
    pub by: Issue,
}
