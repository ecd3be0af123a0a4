//! Distinguishes a broken link to a sibling from that sibling's failure.
//!
//! A sibling that has failed decides nothing more. A sibling that only this node cannot reach keeps
//! serving its clients, so this node may miss decisions. The other nodes show which case it is.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use futures::future::join_all;
use precinto_network::{RequestError, RequestLane};
use precinto_protocol::{cbor, identity::NodeId};
use tokio::time::{Instant, sleep, timeout};

use super::exchange::Exchange;
use crate::node::messages::PeerRequest;

/// A node sends a keep-alive every second, so a peer that is silent for this long is not heard.
const HEARD_WITHIN: Duration = Duration::from_secs(2);

/// Interval between the checks of a silent sibling, and the longest wait for a reply.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Pause between requests to a node of release 0.6, which logs each one as malformed.
const REFUSAL_PAUSE: Duration = Duration::from_secs(600);

impl Exchange {
    /// Whether this node currently receives anything from `node`.
    pub(in crate::node) fn hears(&self, node: NodeId) -> bool {
        self.network.has_heard_from(node, HEARD_WITHIN)
    }

    /// Checks the link to a sibling, until that sibling is retired.
    pub(super) async fn watch_link_to(self: Arc<Self>, sibling: NodeId) {
        let mut refused_at = BTreeMap::new();
        while self.siblings.active().contains(&sibling) {
            sleep(CHECK_INTERVAL).await;
            let began = Instant::now();
            if self.siblings.missed().contains(&sibling) {
                continue;
            }
            if self.hears(sibling) {
                self.siblings.record_sound_link(sibling, began - HEARD_WITHIN);
            } else if self.is_heard_elsewhere(sibling, &mut refused_at).await {
                self.siblings.record_broken_link(sibling);
            } else {
                self.siblings.record_sound_link(sibling, began);
            }
        }
    }

    /// Asks the nodes that this node hears whether they hear `sibling`.
    async fn is_heard_elsewhere(
        &self,
        sibling: NodeId,
        refused_at: &mut BTreeMap<NodeId, Instant>,
    ) -> bool {
        refused_at.retain(|_, time| time.elapsed() < REFUSAL_PAUSE);
        let peers = self.network.peers().into_iter().map(|it| it.node);
        let witnesses = peers.filter(|it| self.hears(*it) && !refused_at.contains_key(it));
        let ask = |witness: NodeId| async move {
            let body = cbor::encode(&PeerRequest::Hears(sibling));
            let request = self.network.request(witness, RequestLane::Request, body, CHECK_INTERVAL);
            (witness, timeout(CHECK_INTERVAL, request).await)
        };
        let requests = Vec::from_iter(witnesses.map(ask));
        let mut is_heard = false;
        for (witness, reply) in join_all(requests).await {
            match reply {
                Ok(Ok(reply)) => is_heard |= cbor::decode(&reply).unwrap_or(false),
                Ok(Err(RequestError::Refused)) => drop(refused_at.insert(witness, Instant::now())),
                _ => {}
            }
        }
        is_heard
    }
}
