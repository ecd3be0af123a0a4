//! The peer messages about private records, and the owner's entry for each delivery
//! ([`DeliveryEntry`]).

use minicbor::{Decode, Encode};
use precinto_protocol::{
    commitment::{Disclosure, MAX_FIELDS, MAX_RECORD_BYTES, RecordType},
    hash::Hash,
    identity::{MemberId, NodeId},
    records::RecordId,
};

/// Maximum number of records in one request. Large requests are cheaper, because each reply costs
/// both the owner and the receiver a disk write. This many records of the usual size still fit into
/// one reply.
pub const MAX_REQUESTED: usize = 256;

/// Maximum size of an encoded [`RecordReply`], in bytes: all fields of the largest record with
/// their salts, indices and hashes.
pub const MAX_RECORD_REPLY_BYTES: u64 = (MAX_RECORD_BYTES + MAX_FIELDS * 64) as u64;

/// Reason code of a [`RecordReply::Nothing`]: the reply is full, so request the record again.
pub const LATER: &str = "later";
/// Reason code: the requesting member has used up its quota for now.
pub(crate) const OVER_QUOTA: &str = "over-quota";
/// Reason code: this node does not have the record, but another node of its member might have it.
pub const NOT_HELD: &str = "not-held";
/// Reason code: the owner has lost the record, and no partner could return it.
pub const LOST: &str = "lost";
/// Reason code: the record has a newer version, or was withdrawn.
pub(crate) const SUPERSEDED: &str = "superseded";

/// Error code of a [`DeliveryAck`]: the delivered fields do not match the commitment.
pub(crate) const WRONG_COMMITMENT: &str = "wrong-commitment";

/// Identifies one version of a record. It does not name the record's owner: in a [`FetchRequest`],
/// the owner is the member that receives the request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
pub struct VersionRef {
    /// The record's type. It is the first field, so versions sort by type first: operator details
    /// come before control results.
    #[n(0)]
    pub record_type: RecordType,
    /// The record's id.
    #[n(1)]
    pub id: RecordId,
    /// Commitment of the version.
    #[n(2)]
    pub commitment: Hash,
}

/// A request for records, sent to a node of another member or of the same member.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct FetchRequest {
    /// The requested records, at most [`MAX_REQUESTED`]. The reply is an array of [`RecordReply`]
    /// in the same order.
    #[n(0)]
    pub records: Vec<VersionRef>,
    /// Acknowledgements of earlier deliveries, at most [`MAX_REQUESTED`].
    #[n(1)]
    pub acks: Vec<DeliveryAck>,
    /// The height that the requesting node has executed. The target node must not reply from an
    /// older state, which would not contain the newest records.
    #[n(2)]
    pub height: u64,
}

/// A delivery acknowledgement. The receiver resends it until the record's owner has replied.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DeliveryAck {
    /// The delivered version.
    #[n(0)]
    pub record: VersionRef,
    /// The stable error code if the receiver rejected the record; `None` if the record was verified
    /// and is on disk.
    #[n(1)]
    pub error_code: Option<String>,
}

/// The reply for one requested record.
#[derive(Clone, PartialEq, Eq, Encode, Decode)]
pub enum RecordReply {
    /// The whole record.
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
        /// The disclosed fields.
        #[n(0)]
        shown: Disclosure,
        /// The withheld fields, as listed in the agreement. Another agreement might disclose more.
        #[n(1)]
        withheld: Vec<String>,
    },
    /// No content, with a stable reason code. The reason may be temporary.
    #[n(2)]
    Nothing(#[n(0)] String),
    /// The record is too large for this reply and must be requested in chunks ([`ChunkRequest`]).
    #[n(3)]
    InChunks,
}

impl RecordReply {
    /// Whether the reply has no content and carries the code `reason`.
    pub fn has_reason(&self, reason: &str) -> bool {
        matches!(self, RecordReply::Nothing(code) if code == reason)
    }

    /// Whether repeating the request soon might succeed.
    pub(crate) fn is_retryable(&self) -> bool {
        matches!(self, RecordReply::Nothing(code) if [LATER, OVER_QUOTA].contains(&&**code))
    }
}

impl std::fmt::Debug for RecordReply {
    /// Omits the private content.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            RecordReply::Whole { .. } => f.write_str("Whole"),
            RecordReply::Part { .. } => f.write_str("Part"),
            RecordReply::Nothing(code) => write!(f, "Nothing({code})"),
            RecordReply::InChunks => f.write_str("InChunks"),
        }
    }
}

/// A request for one chunk of a record's file, or of a large record itself.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ChunkRequest {
    /// The record.
    #[n(0)]
    pub record: VersionRef,
    /// SHA-256 of the file; `None` requests the record itself, as an encoded [`RecordReply`].
    #[n(1)]
    pub file: Option<Hash>,
    /// Index of the chunk, from 0.
    #[n(2)]
    pub index: u32,
}

/// The reply to a successful request for a chunk.
#[derive(Clone, PartialEq, Eq, Encode, Decode)]
pub struct ChunkReply {
    /// Size of the whole file or encoded record, in bytes.
    #[n(0)]
    pub bytes: u64,
    /// The chunk.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub content: Vec<u8>,
}

/// The owner's log entry for the delivery of a record to one node of a member.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DeliveryEntry {
    /// The newest version that was delivered.
    #[n(0)]
    pub record: VersionRef,
    /// The receiving member.
    #[n(1)]
    pub member: MemberId,
    /// Id of the agreement.
    #[n(2)]
    pub agreement: String,
    /// Time of the delivery by this node's clock, as Unix time in milliseconds.
    #[n(3)]
    pub delivered_ms: u64,
    /// The receiver's acknowledgement and its arrival time; `None` until it arrives.
    #[n(4)]
    pub ack: Option<ReceivedAck>,
    /// The receiving node. Each node of a member has its own copy.
    #[n(5)]
    pub node: NodeId,
}

impl DeliveryEntry {
    /// Raises `delivered_ms` to the time of the last delivery of this version to any node of the
    /// same member.
    ///
    /// Call this when a node acknowledges a version again. That node might have erased the version,
    /// declared the erasure on the ledger, and then copied the version from a sibling that got a
    /// later delivery. The old declaration must not count for the new copy. A declaration counts
    /// only if it is not older than `delivered_ms`, so raising that time excludes it.
    pub(crate) fn renew_from(&mut self, deliveries: &[DeliveryEntry]) {
        let same =
            deliveries.iter().filter(|it| it.member == self.member && it.record == self.record);
        self.delivered_ms = same.map(|it| it.delivered_ms).fold(self.delivered_ms, u64::max);
    }

    /// Whether the receiver has acknowledged that the delivery matches the notarized record.
    pub fn is_verified(&self) -> bool {
        self.ack.as_ref().is_some_and(|ack| ack.error_code.is_none())
    }
}

/// A delivery acknowledgement with its arrival time.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ReceivedAck {
    /// The error code if the receiver rejected the record; see [`DeliveryAck::error_code`].
    #[n(0)]
    pub error_code: Option<String>,
    /// Arrival time by the owner's clock, as Unix time in milliseconds.
    #[n(1)]
    pub received_ms: u64,
}
