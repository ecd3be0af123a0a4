//! The first frame of every stream, which identifies the sending node and its ledger.

use minicbor::{Decode, Encode};
use precinto_protocol::{hash::Hash, identity::NodeId};

/// The unique id that a node's storage gets when it is created. Storage that is created again,
/// after the loss of a disk or from a backup, gets a new id. Peers therefore do not mistake it for
/// the old storage.
pub type StorageId = [u8; 16];

/// Maximum size of an encoded hello, in bytes: two hashes, three numbers, an id, and space for
/// future fields.
pub(crate) const MAX_HELLO_BYTES: usize = 256;

/// The message with which a node identifies itself at the start of every stream. It is encoded as
/// deterministic CBOR.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Hello {
    /// Hash of the channel's genesis; after a recovery, a hash of the genesis and the epoch.
    #[n(0)]
    pub genesis: Hash,
    /// Always the constant [`precinto_protocol::limits::PROTOCOL_VERSION`], which is the first
    /// version of the protocol. It does not change when the channel activates a newer version. A
    /// peer that sends another value is refused.
    #[n(1)]
    pub protocol_version: u32,
    /// Fingerprint of the contract engine. A mismatch only causes a warning, because the ledger's
    /// root hashes reveal any divergence in execution.
    #[n(2)]
    pub engine_fingerprint: Hash,
    /// The node's id within the channel.
    #[n(3)]
    pub node: NodeId,
    /// The id of the node's storage.
    #[cbor(n(4), with = "minicbor::bytes")]
    pub storage_id: StorageId,
}

/// The reason why a peer was refused although it is on the allow-list.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Refusal {
    /// The first frame was not a hello.
    #[error("the peer's first frame is not a hello message")]
    Malformed,
    /// The peer belongs to another ledger.
    #[error("the peer has a different genesis, or is in another epoch of this channel ({0})")]
    Genesis(Hash),
    /// The peer uses another protocol version.
    #[error("the peer uses a different protocol version, {0}")]
    ProtocolVersion(u32),
    /// The peer claims a node id that does not belong to its key.
    #[error("the peer claims to be node {0}, but its key belongs to another node")]
    Node(NodeId),
    /// The peer's storage id is not the one known for that node: its storage was created again,
    /// empty or from a backup. Such a node must join as a new node.
    #[error("the peer's storage id differs from the one known for that node")]
    Storage,
}

impl Hello {
    /// Checks a peer's hello. The genesis and protocol version must equal those in `ours`. The node
    /// id must be `node`, and the storage id must be `storage_id` if that is known.
    pub(crate) fn check(
        &self,
        ours: &Hello,
        node: NodeId,
        storage_id: Option<StorageId>,
    ) -> Result<(), Refusal> {
        if self.genesis != ours.genesis {
            return Err(Refusal::Genesis(self.genesis));
        }
        if self.protocol_version != ours.protocol_version {
            return Err(Refusal::ProtocolVersion(self.protocol_version));
        }
        if self.node != node {
            return Err(Refusal::Node(self.node));
        }
        if storage_id.is_some_and(|known| known != self.storage_id) {
            return Err(Refusal::Storage);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use precinto_protocol::cbor;

    fn hello() -> Hello {
        Hello {
            genesis: Hash([1; 32]),
            protocol_version: u32::MAX,
            engine_fingerprint: Hash([2; 32]),
            node: NodeId::MAX,
            storage_id: [3; 16],
        }
    }

    #[test]
    fn the_longest_hello_fits_and_round_trips() {
        let bytes = cbor::encode(&hello());
        assert!(bytes.len() <= MAX_HELLO_BYTES);
        assert_eq!(cbor::decode(&bytes), Ok(hello()));
    }

    #[test]
    fn every_mismatch_except_the_engine_is_refused_with_its_reason() {
        let ours = Hello { node: 1, ..hello() };
        let theirs = Hello { node: 2, ..hello() };
        let check = |hello: Hello| hello.check(&ours, 2, Some([3; 16]));
        assert_eq!(check(theirs), Ok(()));
        assert_eq!(check(Hello { engine_fingerprint: Hash::ZERO, ..theirs }), Ok(()));
        assert_eq!(
            check(Hello { genesis: Hash::ZERO, ..theirs }),
            Err(Refusal::Genesis(Hash::ZERO))
        );
        assert_eq!(
            check(Hello { protocol_version: 7, ..theirs }),
            Err(Refusal::ProtocolVersion(7))
        );
        assert_eq!(check(Hello { node: 3, ..theirs }), Err(Refusal::Node(3)));
        assert_eq!(check(Hello { storage_id: [4; 16], ..theirs }), Err(Refusal::Storage));
        assert_eq!(theirs.check(&ours, 2, None), Ok(()));
    }
}
