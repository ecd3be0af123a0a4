//! The peer messages about private records, and the owner's record of a delivery ([`Release`]).

use minicbor::{Decode, Encode};
use precinto_protocol::{
    commitment::{Disclosure, MAX_FIELDS, MAX_RECORD_BYTES, RecordType},
    hash::Hash,
    identity::{MemberId, NodeId},
    records::RecordId,
};

/// Records of one request: at the usual size an answer takes so many, and each answer costs its owner and its receiver
/// a write to disk.
pub const MAX_WANTED: usize = 256;

/// An encoded [`Given`], in bytes: all fields of the largest record with their salts, indices and hashes.
pub const MAX_GIVEN_BYTES: u64 = (MAX_RECORD_BYTES + MAX_FIELDS * 64) as u64;

/// Of a [`Given::Nothing`]: the answer is full, ask again.
pub const LATER: &str = "later";
/// The member has fetched as much as it may for now.
pub(crate) const OVER_QUOTA: &str = "over-quota";
/// The node does not have the record; another one of its member may.
pub const NOT_HELD: &str = "not-held";
/// The owner has lost the record, and no partner could return it.
pub const LOST: &str = "lost";
/// The record has another version by now, or was withdrawn.
pub(crate) const SUPERSEDED: &str = "superseded";

/// Of a [`Receipt`]: its fields are not those of the commitment.
pub(crate) const WRONG_COMMITMENT: &str = "wrong-commitment";

/// A version of a record of the member that is asked.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
pub struct Wanted {
    /// What it is about. Details of operators come before results of controls.
    #[n(0)]
    pub record_type: RecordType,
    /// The record's id.
    #[n(1)]
    pub id: RecordId,
    /// Commitment of the version.
    #[n(2)]
    pub commitment: Hash,
}

/// Asks a node of another member, or another node of the own one, for records.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Ask {
    /// At most [`MAX_WANTED`]. The answer is an array of [`Given`], in their order.
    #[n(0)]
    pub records: Vec<Wanted>,
    /// What became of records that were given before, at most [`MAX_WANTED`].
    #[n(1)]
    pub receipts: Vec<Receipt>,
    /// What the asker has executed: the answer must be of a state that is not older, or it would not know the newest
    /// records.
    #[n(2)]
    pub height: u64,
}

/// What became of a record that was given. Said again until its owner has answered.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Receipt {
    /// Which one.
    #[n(0)]
    pub record: Wanted,
    /// Why it was not taken: a stable code. `None`: it was verified, and is on disk.
    #[n(1)]
    pub fault: Option<String>,
}

/// The answer about one record.
#[derive(Clone, PartialEq, Eq, Encode, Decode)]
pub enum Given {
    /// All of it.
    #[n(0)]
    Whole {
        /// The document as its author wrote it.
        #[n(0)]
        text: String,
        /// The secret of its commitment.
        #[cbor(n(1), with = "minicbor::bytes")]
        secret: [u8; 32],
    },
    /// The fields that are shared.
    #[n(1)]
    Part {
        /// They.
        #[n(0)]
        shown: Disclosure,
        /// Those that are not, as the agreement names them: another one may show more.
        #[n(1)]
        withheld: Vec<String>,
    },
    /// Nothing, for a reason that may pass: a stable code.
    #[n(2)]
    Nothing(#[n(0)] String),
    /// It is too large for this answer: ask for it chunk by chunk ([`WantedChunk`]).
    #[n(3)]
    InChunks,
}

impl Given {
    /// Whether nothing is delivered, for this reason.
    pub fn is(&self, reason: &str) -> bool {
        matches!(self, Given::Nothing(code) if code == reason)
    }

    /// Whether the same question may have a better answer soon.
    pub(crate) fn comes_later(&self) -> bool {
        matches!(self, Given::Nothing(code) if [LATER, OVER_QUOTA].contains(&&**code))
    }
}

impl std::fmt::Debug for Given {
    /// Leaves out what is private.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Given::Whole { .. } => f.write_str("Whole"),
            Given::Part { .. } => f.write_str("Part"),
            Given::Nothing(code) => write!(f, "Nothing({code})"),
            Given::InChunks => f.write_str("InChunks"),
        }
    }
}

/// Asks for a part of a file that belongs to a record, or of a large record itself.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct WantedChunk {
    /// The record.
    #[n(0)]
    pub record: Wanted,
    /// SHA-256 of the file. `None`: the record, as an encoded [`Given`].
    #[n(1)]
    pub file: Option<Hash>,
    /// Number of the chunk, from 0.
    #[n(2)]
    pub index: u32,
}

/// The answer, if there is one.
#[derive(Clone, PartialEq, Eq, Encode, Decode)]
pub struct GivenChunk {
    /// Size of the whole.
    #[n(0)]
    pub bytes: u64,
    /// The chunk.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub content: Vec<u8>,
}

/// A record that was given to a node of a member, as its owner notes it.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Release {
    /// The newest version that was given.
    #[n(0)]
    pub record: Wanted,
    /// To whom.
    #[n(1)]
    pub member: MemberId,
    /// Id of the agreement.
    #[n(2)]
    pub agreement: String,
    /// When, by this node's clock, milliseconds since 1970.
    #[n(3)]
    pub given_ms: u64,
    /// What became of it there, and when that was heard; `None` before the receiver has said.
    #[n(4)]
    pub answer: Option<Answer>,
    /// The member's node that asked: each has a copy of its own.
    #[n(5)]
    pub node: NodeId,
}

impl Release {
    /// Whether the receiver has said that it is the notarized record.
    pub fn is_verified(&self) -> bool {
        self.answer.as_ref().is_some_and(|answer| answer.fault.is_none())
    }
}

/// A receipt with its time.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Answer {
    /// As [`Receipt::fault`].
    #[n(0)]
    pub fault: Option<String>,
    /// By the owner's clock, milliseconds since 1970.
    #[n(1)]
    pub heard_ms: u64,
}
