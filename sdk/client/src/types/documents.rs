//! Trade documents that are presented at a border, such as certificates of origin and ATA carnets.

use precinto_protocol::{
    documents::{ItemQuantity, RecordedMovement},
    hash::Hash,
    transaction::TransactionId,
};
use serde::{Deserialize, Serialize};

use super::{
    AsOf,
    text::{as_optional_text, as_text},
};

/// A document to issue. The file itself is not sent.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct IssueRequest {
    /// SHA-256 of the file.
    #[serde(with = "as_text")]
    pub document: Hash,
    /// `certificate-of-origin`, `ata-carnet`, `phytosanitary`, `bill-of-lading` or `other`.
    pub kind: String,
    /// First day of validity (UTC).
    pub valid_from: String,
    /// Last day of validity (UTC), if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub valid_until: Option<String>,
    /// The first holder, if the document has a transferable title.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub holder: Option<NewHolder>,
    /// For an ATA carnet: the number of pieces of each item, starting with item 1.
    pub items: Vec<u32>,
    /// The document of the same issuer that this document replaces.
    #[serde(with = "as_optional_text", skip_serializing_if = "Option::is_none")]
    pub replaces: Option<Hash>,
}

/// The first holder of a title.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct NewHolder {
    /// The holder's Ed25519 public key.
    pub key: String,
    /// The holder's signature over the initial transfer, which has the number 0
    /// ([`HandOver`](precinto_protocol::documents::HandOver)).
    pub acceptance: String,
}

/// A transfer of a title, or its surrender to the issuer.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct TransferRequest {
    /// The next holder's Ed25519 public key; absent to surrender the title to the issuer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// Sequence number of this transfer: [`Title::number`] plus one.
    pub number: u32,
    /// The present holder's signature over the
    /// [`HandOver`](precinto_protocol::documents::HandOver).
    pub signature: String,
    /// The next holder's signature over the same data. Required with `to`, and not allowed without
    /// `to`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub acceptance: Option<String>,
}

/// Goods under an ATA carnet that crossed the border of the node's member.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct MovementRequest {
    /// `export`, `import`, `re-export` or `re-import`.
    pub movement: String,
    /// The day on the voucher.
    pub day: String,
    /// The goods that crossed, with at most one entry for each item.
    pub goods: Vec<Goods>,
}

/// A quantity of one item in a carnet's list of goods.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Goods {
    /// The item's number, from 1.
    pub item: u32,
    /// Number of pieces.
    pub pieces: u32,
}

/// The ledger's entry for a document.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DocumentAnswer {
    /// SHA-256 of the file. A presented file with this digest is identical to the issued file.
    #[serde(with = "as_text")]
    pub document: Hash,
    /// The kind of document, as [`IssueRequest::kind`].
    pub kind: String,
    /// Status: `valid`, `not-yet-valid`, `expired`, `revoked`, `replaced`, `surrendered` or
    /// `issuer-left`.
    pub standing: String,
    /// The member that issued the document.
    pub issuer: String,
    /// Time of issue.
    pub issued_ms: u64,
    /// The transaction that issued the document.
    #[serde(with = "as_text")]
    pub transaction: TransactionId,
    /// First day of validity (UTC).
    pub valid_from: String,
    /// Last day of validity (UTC).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub valid_until: Option<String>,
    /// The reason for the revocation, if the document was revoked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The document that this document replaced.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replaces: Option<String>,
    /// The document that replaced this document.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replaced_by: Option<String>,
    /// The title, if the document is transferable.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub title: Option<Title>,
    /// The current locations of the goods of an ATA carnet.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub goods: Vec<PlacedGoods>,
    /// The ledger state that was read; absent in a list, which states it once for all documents.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub as_of: Option<AsOf>,
}

/// A document with the movements of its goods, and with any change of status after the requested
/// time.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DetailedDocument {
    /// The document at the requested time.
    #[serde(flatten)]
    pub document: DocumentAnswer,
    /// `revoked`, `replaced` or `surrendered`, if that happened after the requested time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub later_status: Option<String>,
    /// The current holder's public key, if the title passed to another key after the requested
    /// time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub later_holder: Option<String>,
    /// Time at which the issuer was removed from the network, if it was, Unix time in milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub issuer_left_ms: Option<u64>,
    /// All movements under an ATA carnet, in order of recording.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub movements: Vec<CarnetMovement>,
}

/// A border crossing under an ATA carnet.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct CarnetMovement {
    /// Position among the carnet's movements, from 1.
    pub number: u64,
    /// The member whose border the goods crossed.
    pub member: String,
    /// `export`, `import`, `re-export` or `re-import`.
    pub movement: String,
    /// The day on the voucher.
    pub day: String,
    /// The goods that crossed.
    pub goods: Vec<Goods>,
    /// The number on the voucher, if one was specified.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub voucher: Option<u32>,
    /// Whether the goods crossed after the carnet's last day.
    pub late: bool,
    /// Time of recording, Unix time in milliseconds.
    pub recorded_ms: u64,
    /// Time of the cancellation, Unix time in milliseconds. A cancelled movement does not count.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cancelled_ms: Option<u64>,
    /// For an import or a re-import: the countries that the goods left without a recorded
    /// re-export.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing_exits: Vec<MissingExit>,
}

/// Goods that left a member's country without a recorded re-export.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MissingExit {
    /// The member that recorded no exit.
    pub member: String,
    /// The goods that left.
    pub goods: Vec<Goods>,
}

impl From<RecordedMovement> for CarnetMovement {
    fn from(recorded: RecordedMovement) -> CarnetMovement {
        let RecordedMovement { number, moved, recorded_ms, voucher, late, cancelled_ms, .. } =
            recorded;
        let goods = |goods: &[ItemQuantity]| {
            goods.iter().map(|it| Goods { item: it.item, pieces: it.pieces }).collect()
        };
        let missing_exits = recorded.missing_exits.into_iter();
        CarnetMovement {
            number,
            member: moved.member,
            movement: moved.movement.movement.to_string(),
            day: moved.movement.day.to_string(),
            goods: goods(&moved.movement.goods),
            voucher,
            late,
            recorded_ms,
            cancelled_ms,
            missing_exits: missing_exits
                .map(|it| MissingExit { member: it.member, goods: goods(&it.goods) })
                .collect(),
        }
    }
}

/// The filter of a list of documents. A document must meet every condition that is set.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize)]
pub struct DocumentFilter {
    /// Only documents that this member issued. If `issuer`, `holder` and `text` are all absent, the
    /// default is the node's member.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub issuer: Option<String>,
    /// Only documents whose title holder has this public key.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub holder: Option<String>,
    /// Words from a document's content, or its number. Finds only documents for which the node has
    /// a record.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
    /// Only documents of this kind.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<String>,
    /// Only documents with this status.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub standing: Option<String>,
    /// Earliest day or time of issue.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// Latest day or time of issue.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub until: Option<String>,
}

/// A page of documents.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DocumentsAnswer {
    /// The documents, in order of issue. A `holder` filter sorts them by digest, and a `text`
    /// filter newest first.
    pub documents: Vec<DocumentAnswer>,
    /// Pass this as `cursor` to get the next page; absent on the last page.
    pub next: Option<String>,
    /// The ledger state that was read.
    pub as_of: AsOf,
}

/// The title to a transferable document.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Title {
    /// The holder's Ed25519 public key; absent after the title was surrendered to the issuer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub holder: Option<String>,
    /// Sequence number of the transfer by which the holder received the title.
    pub number: u32,
    /// Time of that transfer.
    pub since_ms: u64,
}

/// The goods of an ATA carnet at one location.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PlacedGoods {
    /// The member in whose country the goods are; absent for goods in transit between two
    /// countries.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub place: Option<String>,
    /// The number of pieces of each item, starting with item 1.
    pub pieces: Vec<u32>,
}
