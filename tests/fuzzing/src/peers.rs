//! Input from peers: Raft messages to a live replica, streams of frames, requests, gossip and
//! introductions.

mod replica;

use precinto_core::{intake::ForwardReply, introduction};
use precinto_exchange::{CopyReply, IdKeys, ReclaimReply};
use precinto_network::Lane;
use precinto_protocol::{
    agreements::ToldList,
    block::{Block, ExecutedBlock, Origin},
    cbor,
    proof::ProofBundle,
    receipt::TransparentStatement,
    registry::RegistryKey,
};
use precinto_server::node::messages::{EndorseReply, Gossip, PeerRequest, SnapshotRequest};

use crate::{bundles::TRUST, formats::decoded, snapshot::ledger_with};

pub(crate) use replica::raft_message;

/// Reads frames from a lane's stream. Every delivered frame must come from the stream, and the
/// reader must not hang.
pub(crate) fn frames(bytes: &[u8]) {
    let Some((lane, stream)) = bytes.split_first() else { return };
    let lane = Lane::ALL[usize::from(*lane) % Lane::ALL.len()];
    let delivered = precinto_network::fuzzing::deliver(lane, stream);
    let sum: usize = delivered.iter().map(|body| body.len()).sum();
    assert!(sum <= stream.len(), "{sum} bytes out of {}", stream.len());
    for body in delivered {
        assert!(body.is_empty() || stream.windows(body.len()).any(|part| *part == body));
    }
}

/// Decodes requests, their replies, and gossip. Merging a peer's id keys a second time changes
/// nothing.
pub(crate) fn peer_messages(bytes: &[u8]) {
    if let Some(PeerRequest::IdKeys(keys)) = decoded(bytes) {
        let merged = IdKeys::default().merged(&keys);
        assert_eq!(merged.merged(&keys), merged);
    }
    decoded::<SnapshotRequest>(bytes);
    decoded::<Gossip>(bytes);
    decoded::<ForwardReply>(bytes);
    decoded::<Vec<EndorseReply>>(bytes);
    decoded::<Vec<ReclaimReply>>(bytes);
    decoded::<Vec<CopyReply>>(bytes);
    decoded::<Option<ToldList>>(bytes);
    for executed in decoded::<Vec<ExecutedBlock>>(bytes).unwrap_or_default() {
        let _ = Block::decode(&executed.block);
    }
    let _ = TransparentStatement::decode(bytes);
}

/// The signed states of the seeds have no nodes, so no input may introduce one. The input is also
/// wrapped as a file, to pass the file's checksum.
pub(crate) fn introduction(bytes: &[u8]) {
    let ledger = ledger_with(&RegistryKey::signer_set(), cbor::encode(&TRUST.signers));
    let (file, epoch) = match cbor::decode::<ProofBundle>(bytes) {
        Ok(bundle) => (bundle.encode(), bundle.head.block.epoch),
        Err(_) => (bytes.to_vec(), 0),
    };
    let nodes =
        introduction::verify(&file, Origin { channel: TRUST.channel, epoch }, &ledger.view());
    assert!(nodes.unwrap_or_default().is_empty(), "a forged node was accepted");
}
