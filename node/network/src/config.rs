//! The network's configuration: this node's identity and addresses, and its peers.

use std::{collections::BTreeSet, net::SocketAddr};

use libp2p::{PeerId, identity};
use precinto_protocol::{
    identity::NodeId,
    keys::{PublicKey, SigningKey},
};

use crate::hello::{Hello, StorageId};

/// The network settings of this node.
pub struct NetworkConfig {
    /// The node's network identity. It must be a dedicated key, never one that signs blocks,
    /// checkpoints or transactions.
    pub identity: SigningKey,
    /// The addresses to listen on. Port 0 selects a free port.
    pub listen: Vec<SocketAddr>,
    /// The hello that this node sends to its peers.
    pub hello: Hello,
}

/// Another node, as described by the committed membership.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Peer {
    /// The peer's node id within the channel.
    pub node: NodeId,
    /// The peer's network identity: an Ed25519 public key.
    pub network_key: [u8; 32],
    /// The peer's addresses, as `host:port`. Names are resolved at every dial attempt. May be empty
    /// for a peer that only dials.
    pub addresses: Vec<String>,
    /// The peer's storage id, if the membership records one. With `None`, the first id that the
    /// peer presents is pinned until this process ends or the peer is removed.
    pub storage_id: Option<StorageId>,
}

/// The reason why the network did not start, or did not accept a list of peers.
#[derive(Debug, thiserror::Error)]
pub enum NetworkError {
    /// A peer's network key is not a canonical Ed25519 public key of full order.
    #[error("the network key of node {0} is not a canonical Ed25519 public key of full order")]
    InvalidKey(NodeId),
    /// Two peers share a node id or a network key.
    #[error("node {0} shares its id or its network key with another peer")]
    Duplicate(NodeId),
    /// Listening on an address failed.
    #[error("cannot listen on {address}: {reason}")]
    Listen {
        /// The address.
        address: SocketAddr,
        /// The operating system's error message.
        reason: String,
    },
    /// Noise could not be set up with the node's key.
    #[error("cannot set up encryption: {0}")]
    Encryption(String),
    /// The network was shut down.
    #[error("the network was shut down")]
    Stopped,
}

/// A peer whose key was parsed.
pub(crate) struct KnownPeer {
    pub(crate) id: PeerId,
    pub(crate) peer: Peer,
}

/// Parses the peers' keys, skips this node, and refuses duplicates.
pub(crate) fn check_peers(
    local_node: NodeId,
    peers: Vec<Peer>,
) -> Result<Vec<KnownPeer>, NetworkError> {
    let mut node_ids = BTreeSet::new();
    let mut libp2p_ids = BTreeSet::new();
    let mut known_peers = Vec::with_capacity(peers.len());
    for peer in peers.into_iter().filter(|peer| peer.node != local_node) {
        let invalid = NetworkError::InvalidKey(peer.node);
        let key = PublicKey::from_bytes(&peer.network_key)
            .ok()
            .and_then(|key| identity::ed25519::PublicKey::try_from_bytes(&key.to_bytes()).ok())
            .ok_or(invalid)?;
        let id = identity::PublicKey::from(key).to_peer_id();
        if !node_ids.insert(peer.node) || !libp2p_ids.insert(id) {
            return Err(NetworkError::Duplicate(peer.node));
        }
        known_peers.push(KnownPeer { id, peer });
    }
    Ok(known_peers)
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    fn peer(node: NodeId, seed: u8) -> Peer {
        let network_key = SigningKey::from_seed(&[seed; 32]).public().to_bytes();
        Peer { node, network_key, addresses: Vec::new(), storage_id: None }
    }

    #[test]
    fn this_node_is_skipped_and_duplicates_and_bad_keys_are_refused() {
        let known =
            check_peers(1, vec![peer(1, 1), peer(2, 2), peer(3, 3)]).expect("the peers are valid");
        assert_eq!(known.iter().map(|known| known.peer.node).collect::<Vec<_>>(), [2, 3]);
        let error_for =
            |peers| check_peers(1, peers).map(|_| ()).expect_err("the peers must be refused");
        let shared_id = error_for(vec![peer(2, 2), peer(2, 3)]);
        assert_matches!(shared_id, NetworkError::Duplicate(2));
        let shared_key = error_for(vec![peer(2, 2), peer(3, 2)]);
        assert_matches!(shared_key, NetworkError::Duplicate(3));
        let invalid_key_peer = Peer { network_key: [0xff; 32], ..peer(4, 4) };
        assert_matches!(error_for(vec![invalid_key_peer]), NetworkError::InvalidKey(4));
    }
}
