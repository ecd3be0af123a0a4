//! Decodes a peer's stream without a network, for `tests/fuzzing`.

use std::sync::Arc;

use bytes::Bytes;
use futures::{FutureExt, io::Cursor};
use libp2p::{identity::Keypair, swarm::ConnectionId};
use precinto_protocol::hash::Hash;
use tokio::sync::mpsc;

use crate::{
    hello::Hello,
    inbox::{Inbox, inbox},
    lane::Lane,
    peer::{PeerState, Shared},
    reader::LaneReader,
};

/// The id of the receiving node. The sending node is [`PEER`].
const RECEIVING_NODE: u64 = 1;

/// The id of the sending node.
pub const PEER: u64 = 2;

/// Returns the message with which `node` identifies itself in fuzz tests.
pub fn hello(node: u64) -> Hello {
    Hello {
        genesis: Hash::ZERO,
        protocol_version: 1,
        engine_fingerprint: Hash::ZERO,
        node,
        storage_id: [0; 16],
    }
}

/// Reads a stream of this lane from [`PEER`] to its end, and returns the bodies of the frames and
/// requests that were delivered.
///
/// # Panics
/// If the reader blocks on anything other than inbox capacity.
pub fn deliver(lane: Lane, stream: &[u8]) -> Vec<Bytes> {
    let (senders, mut inbox) = inbox();
    let (driver, mut signals) = mpsc::channel(1);
    let key = Keypair::ed25519_from_bytes([PEER as u8; 32]).expect("any 32 bytes are a valid seed");
    let id = key.public().to_peer_id();
    let reader = LaneReader {
        shared: Arc::new(Shared::new(hello(RECEIVING_NODE), senders)),
        peer: Arc::new(PeerState::new(PEER, id, None)),
        lane,
        connection: ConnectionId::new_unchecked(1),
        driver,
    };
    let mut reader_future = Box::pin(reader.run(Cursor::new(stream)));
    let mut delivered = Vec::new();
    loop {
        let ended = (&mut reader_future).now_or_never().is_some();
        let signalled = signals.try_recv().is_ok();
        let previous_count = delivered.len();
        drain(&mut inbox, &mut delivered);
        if ended {
            return delivered;
        }
        assert!(
            signalled || delivered.len() > previous_count,
            "the reader is blocked although the inbox has capacity"
        );
    }
}

fn drain(inbox: &mut Inbox, delivered: &mut Vec<Bytes>) {
    while let Ok(frame) = inbox.raft.try_recv() {
        delivered.push(frame.bytes);
    }
    while let Ok(frame) = inbox.gossip.try_recv() {
        delivered.push(frame.bytes);
    }
    for queue in [&mut inbox.requests, &mut inbox.snapshots] {
        while let Ok(request) = queue.try_recv() {
            delivered.push(request.body);
        }
    }
}
