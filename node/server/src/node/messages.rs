//! Requests and replies between nodes, as deterministic CBOR; consensus encodes Raft messages
//! itself. The types are public for the fuzz targets.

use minicbor::{Decode, Encode, bytes::ByteVec};
use precinto_core::attest::Dispute;
use precinto_exchange::{ChunkRequest, CopiesRequest, FetchRequest, IdKeys, Reclaim};
use precinto_protocol::{
    block::SignedHeader,
    checkpoint::SignedCheckpoint,
    hash::Hash,
    host::is_code,
    identity::NodeId,
    registry::Node,
    transaction::{Endorsement, TransactionId},
};

/// A request on the request lane.
#[derive(Debug, Encode, Decode)]
pub enum PeerRequest {
    /// Forwards encoded transactions to the leader for ordering. The reply is a
    /// [`ForwardReply`](precinto_core::intake::ForwardReply).
    #[n(0)]
    Submit(#[n(0)] Vec<ByteVec>),
    /// Requests endorsements of transactions. The reply is an array of [`EndorseReply`], in the
    /// same order.
    #[n(1)]
    Endorse(#[n(0)] EndorseRequest),
    /// Requests the node's wall-clock time. The reply is a `ClockReply`.
    #[n(2)]
    Clock,
    /// Requests private records. The reply is an array of [`precinto_exchange::RecordReply`], in
    /// the same order.
    #[n(3)]
    Records(#[n(0)] FetchRequest),
    /// Requests a chunk of a record's file. The reply is a [`precinto_exchange::ChunkReply`], or
    /// null if the file is lost.
    #[n(4)]
    Chunk(#[n(0)] ChunkRequest),
    /// Requests the access report that the receiving node notarized about the sender's records. The
    /// value is the ledger time at which the reporting period ended. The reply is a
    /// [`precinto_protocol::agreements::ToldList`], or null if the node has no such report.
    #[n(5)]
    AccessReport(#[n(0)] u64),
    /// Requests the node's COSE receipt for a committed transaction. The reply is a byte string, or
    /// null if the node has none.
    #[n(6)]
    Receipt(#[n(0)] TransactionId),
    /// Requests the contract module with this code hash. The reply is a byte string, or null if the
    /// node has none.
    #[n(7)]
    Module(#[n(0)] Hash),
    /// Requests the newest protocol version that the node executes. The reply is a number.
    #[n(8)]
    Protocol,
    /// Requests a chunk of a published table's file. The reply is a
    /// [`precinto_exchange::ChunkReply`], or null.
    #[n(9)]
    Table {
        /// SHA-256 of the file.
        #[n(0)]
        file: Hash,
        /// `true` for a table that is common to all members. `false` for one member's table, in
        /// which case both nodes must belong to that member.
        #[n(1)]
        common: bool,
        /// Number of the chunk, from 0.
        #[n(2)]
        index: u32,
    },
    /// Requests the height of the node's first block. The reply is that height, or 0 if the node
    /// has the whole history, or null if the height is unknown.
    #[n(10)]
    History,
    /// Sends the id keys (the secret keys from which a member derives its record ids) to another
    /// node of the same member. The reply is the union of both nodes' keys.
    #[n(11)]
    IdKeys(#[n(0)] IdKeys),
    /// Asks a node about its copies of records that the sender's member owns. The reply is an array
    /// of [`precinto_exchange::ReclaimReply`] in query order, and may omit queries at the end.
    #[n(12)]
    Reclaim(#[n(0)] Vec<Reclaim>),
    /// Requests a file chunk in order to restore a record that the sender's member owns. The reply
    /// is a [`precinto_exchange::ChunkReply`], or null.
    #[n(13)]
    ReclaimChunk(#[n(0)] ChunkRequest),
    /// Sends an update of the member store to another node of the same member. The reply is that
    /// node's update, or null if it cannot apply this one.
    #[n(14)]
    Member(#[n(0)] ByteVec),
    /// Requests copies of records from another node of the same member. The reply is an array of
    /// [`precinto_exchange::CopyReply`] in request order, and may omit records at the end. For a
    /// chunk, the reply is a [`precinto_exchange::ChunkReply`], or null.
    #[n(15)]
    Copies(#[n(0)] CopiesRequest),
    /// Requests partners' access reports from another node of the same member, by the transactions
    /// that notarized them. The reply is an array in request order, with a
    /// [`precinto_protocol::agreements::ToldList`] or null for each, and may omit reports at the
    /// end.
    #[n(16)]
    ReceivedReports(#[n(0)] Vec<TransactionId>),
    /// Asks whether the receiving node currently receives anything from this third node. The reply
    /// is a Boolean.
    #[n(17)]
    Hears(#[n(0)] NodeId),
}

/// Transactions to be endorsed.
#[derive(Debug, Encode, Decode)]
pub struct EndorseRequest {
    /// The height that the requester has executed. The endorser must validate on a state at this
    /// height or later.
    #[n(0)]
    pub height: u64,
    /// Encoded transactions, with the endorsements they have already.
    #[n(1)]
    pub transactions: Vec<ByteVec>,
}

/// An endorser's reply for one transaction.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub enum EndorseReply {
    /// The endorser's member endorses the transaction.
    #[n(0)]
    Endorsed(#[n(0)] Endorsement),
    /// The endorser's member refuses to endorse the transaction.
    #[n(1)]
    Refused {
        /// Stable kebab-case code: the call's error code, or `refused-by-rule`.
        #[n(0)]
        code: String,
        /// A human-readable explanation.
        #[n(1)]
        message: String,
    },
}

/// Maximum length of a refusal's message, in characters, so that an error that lists several
/// refusals stays readable.
const MAX_REFUSAL_CHARS: usize = 200;

impl EndorseReply {
    /// Creates a refusal with a sanitized code and a truncated message.
    pub(super) fn refused(code: &str, message: &str) -> EndorseReply {
        let (code, message) = sanitize_refusal(code, message);
        EndorseReply::Refused { code, message }
    }
}

/// Sanitizes an untrusted code and message, so that they can be shown in an error.
pub(super) fn sanitize_refusal(code: &str, message: &str) -> (String, String) {
    let code = if is_code(code.as_bytes()) { code } else { "refused" };
    let message = message.chars().filter(|c| !c.is_control()).take(MAX_REFUSAL_CHARS).collect();
    (code.to_owned(), message)
}

/// A request on the snapshot lane.
#[derive(Debug, Encode, Decode)]
pub enum SnapshotRequest {
    /// Requests a chunk of the snapshot at a Raft index. The reply is the chunk; an empty chunk
    /// means that the snapshot no longer exists.
    #[n(0)]
    Chunk {
        /// Raft index of the snapshot.
        #[n(0)]
        index: u64,
        /// Number of the chunk, from 0.
        #[n(1)]
        chunk: u32,
    },
    /// Requests consecutive blocks. The reply is an array of
    /// [`precinto_protocol::block::ExecutedBlock`].
    #[n(1)]
    Blocks {
        /// Height of the first block. This block is sent even if it exceeds `max_bytes`.
        #[n(0)]
        from: u64,
        /// Limit of the blocks' total size.
        #[n(1)]
        max_bytes: u32,
    },
}

/// A frame on the gossip lane.
#[derive(Debug, Encode, Decode)]
pub enum Gossip {
    /// The sender's newest checkpoint.
    #[n(0)]
    Checkpoint(#[n(0)] SignedCheckpoint),
    /// The active nodes. A peer that was offline might not know these nodes, or their current roles
    /// and addresses.
    #[n(1)]
    Nodes(#[n(0)] Vec<Node>),
    /// A block header from the sender's ledger. It is either the last block that the sender signed,
    /// or the block for which another node signed a conflicting checkpoint.
    #[n(2)]
    Block(#[n(0)] SignedHeader),
    /// A message about conflicting histories, which a node sends only after the nodes' ledgers have
    /// diverged. Nodes of earlier releases drop this frame as malformed.
    #[n(3)]
    Dispute(#[n(0)] Dispute),
}
