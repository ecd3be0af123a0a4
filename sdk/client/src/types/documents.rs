//! Documents that are shown at a border.

use precinto_protocol::{documents::RecordedMovement, hash::Hash, transaction::TransactionId};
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
    /// First day (UTC).
    pub valid_from: String,
    /// Last day (UTC), if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub valid_until: Option<String>,
    /// Who holds it first, if it can be handed over.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub holder: Option<NewHolder>,
    /// Of an ATA carnet: pieces of item 1, of item 2 and so on.
    pub items: Vec<u32>,
    /// The document of the same issuer whose place it takes.
    #[serde(with = "as_optional_text", skip_serializing_if = "Option::is_none")]
    pub replaces: Option<Hash>,
}

/// The first holder of a title.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct NewHolder {
    /// His Ed25519 public key.
    pub key: String,
    /// His signature over the hand-over of number 0
    /// ([`HandOver`](precinto_protocol::documents::HandOver)).
    pub acceptance: String,
}

/// A hand-over of a title, or its surrender to the issuer.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct TransferRequest {
    /// The next holder's Ed25519 public key; absent to give the title up to the issuer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// One more than the title's present number.
    pub number: u32,
    /// The present holder's signature over the [`HandOver`](precinto_protocol::documents::HandOver).
    pub signature: String,
    /// The next holder's signature over the same; absent with `to`.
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
    /// What crossed: by item, each once.
    pub goods: Vec<Goods>,
}

/// Pieces of one item of a carnet's list.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Goods {
    /// The item's number, from 1.
    pub item: u32,
    /// How many pieces.
    pub pieces: u32,
}

/// What the ledger knows of a file.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DocumentAnswer {
    /// SHA-256 of the file: the file that has it is unchanged.
    #[serde(with = "as_text")]
    pub document: Hash,
    /// What it is.
    pub kind: String,
    /// `valid`, `not-yet-valid`, `expired`, `revoked`, `replaced` or `surrendered`.
    pub standing: String,
    /// The member that issued it.
    pub issuer: String,
    /// When it was issued.
    pub issued_ms: u64,
    /// The transaction that issued it.
    #[serde(with = "as_text")]
    pub transaction: TransactionId,
    /// First day (UTC).
    pub valid_from: String,
    /// Last day (UTC).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub valid_until: Option<String>,
    /// Why it was revoked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The document whose place it took.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replaces: Option<String>,
    /// The document that took its place.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replaced_by: Option<String>,
    /// Whose it is, if it can be handed over.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub title: Option<Title>,
    /// Where the goods of an ATA carnet are now.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub goods: Vec<PlacedGoods>,
    /// When this was true; absent in lists, which say so once.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub as_of: Option<AsOf>,
}

/// A document with its movements and its later status.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DetailedDocument {
    /// The document at the requested time.
    #[serde(flatten)]
    pub document: DocumentAnswer,
    /// `revoked`, `replaced` or `surrendered`, if that happened after the requested time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub later_status: Option<String>,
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
}

impl From<RecordedMovement> for CarnetMovement {
    fn from(recorded: RecordedMovement) -> CarnetMovement {
        let RecordedMovement { number, moved, recorded_ms, voucher, late, cancelled_ms, .. } =
            recorded;
        let goods =
            moved.movement.goods.iter().map(|it| Goods { item: it.item, pieces: it.pieces });
        CarnetMovement {
            number,
            member: moved.member,
            movement: moved.movement.movement.to_string(),
            day: moved.movement.day.to_string(),
            goods: goods.collect(),
            voucher,
            late,
            recorded_ms,
            cancelled_ms,
        }
    }
}

/// Which documents to list. All that is given must fit.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize)]
pub struct DocumentFilter {
    /// The member that issued them; without it, `holder` and `text`, those of the node's own member.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub issuer: Option<String>,
    /// Public key of who holds the title.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub holder: Option<String>,
    /// Words of what they say, or their number, as far as the node has records of that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
    /// What they are.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<String>,
    /// How they stand.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub standing: Option<String>,
    /// Issued from this day or time on.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// Issued until this day or time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub until: Option<String>,
}

/// A page of documents.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DocumentsAnswer {
    /// In order of issue; of a holder by digest, and by text the newest first.
    pub documents: Vec<DocumentAnswer>,
    /// `cursor` of the next page; absent on the last.
    pub next: Option<String>,
    /// When this was true.
    pub as_of: AsOf,
}

/// Whose a document is.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Title {
    /// The holder's Ed25519 public key; absent once the title was given up to the issuer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub holder: Option<String>,
    /// Number of the hand-over that made it his.
    pub number: u32,
    /// Since when.
    pub since_ms: u64,
}

/// Goods in one place.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PlacedGoods {
    /// The member whose country it is; absent for goods on their way between two.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub place: Option<String>,
    /// Pieces of item 1, of item 2 and so on.
    pub pieces: Vec<u32>,
}
