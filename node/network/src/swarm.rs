//! The libp2p stack: TCP, noise, yamux, the allow-list, connection limits, and our streams.

#![expect(unreachable_code, reason = "the derived behaviour converts events that cannot exist")]

use std::{sync::Arc, time::Duration};

use libp2p::{
    Swarm, SwarmBuilder,
    allow_block_list::{self, AllowedPeers},
    connection_limits::{self, ConnectionLimits},
    identity::Keypair,
    noise,
    swarm::NetworkBehaviour,
    tcp, yamux,
};
use precinto_protocol::keys::SigningKey;

use crate::{
    config::NetworkError,
    lane::Lane,
    meter::MeteredNoise,
    peer::Shared,
    streams::{self, StreamEvent},
};

/// Maximum number of connections with one peer. There are two if both sides dial at the same time.
/// Two more allow a peer to reconnect before its old connections are detected as lost.
const MAX_CONNECTIONS_PER_PEER: u32 = 4;

/// Maximum number of incoming connections that are not yet authenticated. This bounds the resources
/// that an unknown peer can occupy.
const MAX_PENDING_INCOMING: u32 = 64;

/// Timeout for the TCP connection and all handshakes, which take several round trips on a slow
/// link.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// Maximum number of streams on one connection: each lane and the keep-alive in both directions,
/// plus spare capacity for streams that are being replaced.
const MAX_STREAMS: usize = 8 * (Lane::COUNT + 1);

/// The behaviours, in the order in which they may deny a connection.
#[derive(NetworkBehaviour)]
#[behaviour(to_swarm = "StreamEvent")]
pub(crate) struct Behaviour {
    pub(crate) allowed: allow_block_list::Behaviour<AllowedPeers>,
    limits: connection_limits::Behaviour,
    pub(crate) streams: streams::Behaviour,
}

/// Builds the stack for a network identity.
pub(crate) fn build(
    identity: &SigningKey,
    shared: Arc<Shared>,
) -> Result<Swarm<Behaviour>, NetworkError> {
    let keypair = Keypair::ed25519_from_bytes(&mut *identity.seed())
        .expect("any 32 bytes are an Ed25519 private key (RFC 8032)");
    let limits = ConnectionLimits::default()
        .with_max_pending_incoming(Some(MAX_PENDING_INCOMING))
        .with_max_established_per_peer(Some(MAX_CONNECTIONS_PER_PEER));
    let multiplexer = || {
        let mut config = yamux::Config::default();
        config.set_max_num_streams(MAX_STREAMS);
        config
    };
    let security =
        |keypair: &Keypair| noise::Config::new(keypair).map(|noise| MeteredNoise { noise, shared });
    let Ok(builder) = SwarmBuilder::with_existing_identity(keypair)
        .with_tokio()
        .with_tcp(tcp::Config::default(), security, multiplexer)
        .map_err(|error| NetworkError::Encryption(error.to_string()))?
        .with_behaviour(|_| Behaviour {
            allowed: allow_block_list::Behaviour::default(),
            limits: connection_limits::Behaviour::new(limits),
            streams: streams::Behaviour::default(),
        });
    Ok(builder
        .with_swarm_config(|config| config.with_max_negotiating_inbound_streams(MAX_STREAMS))
        .with_connection_timeout(CONNECT_TIMEOUT)
        .build())
}
