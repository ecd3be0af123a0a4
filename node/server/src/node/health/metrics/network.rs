//! Metrics of peers and their lanes.

use precinto_network::NetworkHandle;
use prometheus::{IntCounter, IntCounterVec, IntGaugeVec, Result};

use super::register::{Registrar, raise_to};

pub(in crate::node) struct NetworkMetrics {
    connected: IntGaugeVec,
    connects: IntCounterVec,
    queued: IntGaugeVec,
    dropped: IntCounterVec,
    bytes: IntCounterVec,
    unknown_peer_connections: IntCounter,
    failed_dials: IntCounter,
}

impl NetworkMetrics {
    pub(super) fn register(registrar: &Registrar<'_>) -> Result<NetworkMetrics> {
        Ok(NetworkMetrics {
            connected: registrar.gauges(
                "precinto_peer_connected",
                "1 while the peer is connected.",
                &["node"],
            )?,
            connects: registrar.counters(
                "precinto_peer_connects_total",
                "Connections established with the peer.",
                &["node"],
            )?,
            queued: registrar.gauges(
                "precinto_peer_queued_frames",
                "Frames waiting to be sent.",
                &["node", "lane"],
            )?,
            dropped: registrar.counters(
                "precinto_peer_dropped_frames_total",
                "Frames dropped because the queue was full or the connection broke.",
                &["node", "lane"],
            )?,
            bytes: registrar.counters(
                "precinto_peer_bytes_total",
                "Bytes of frames exchanged with the peer.",
                &["node", "lane", "direction"],
            )?,
            unknown_peer_connections: registrar
                .counter("precinto_strangers_total", "Dropped connections from unknown peers.")?,
            failed_dials: registrar
                .counter("precinto_failed_dials_total", "Failed attempts to connect to a peer.")?,
        })
    }

    pub(in crate::node) fn observe(&self, network: &NetworkHandle) {
        raise_to(&self.unknown_peer_connections, network.stats().unknown_peers.get());
        raise_to(&self.failed_dials, network.stats().failed_dials.get());
        for peer in network.peers() {
            let node = peer.node.to_string();
            self.connected.with_label_values(&[&node]).set(i64::from(peer.connected));
            raise_to(&self.connects.with_label_values(&[&node]), peer.connects);
            for lane in peer.lanes {
                let name = lane.lane.name();
                self.queued.with_label_values(&[&node, name]).set(lane.queued as i64);
                let dropped = self.dropped.with_label_values(&[&node, name]);
                raise_to(&dropped, lane.queue_full + lane.lost);
                raise_to(&self.bytes.with_label_values(&[&node, name, "in"]), lane.bytes_in);
                raise_to(&self.bytes.with_label_values(&[&node, name, "out"]), lane.bytes_out);
            }
        }
    }
}
