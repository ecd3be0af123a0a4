//! Lets a node rejoin after all its peers were replaced. The new peers dial the node and send an
//! *introduction*: a proof of the registry's current node list ([`precinto_core::introduction`]).

use std::time::Duration;

use bytes::Bytes;
use precinto_core::{LedgerCell, introduction, provable::Provable};
use precinto_network::{Introductions, NetworkHandle};
use precinto_protocol::{block::Origin, identity::NodeId, registry::RegistryKey};
use tokio::{
    sync::mpsc,
    time::{Instant, MissedTickBehavior, interval},
};

use super::{allow_list::ContactSender, raft::RaftHandle};
use crate::node::owner;

/// Interval between two updates of the network's [`Introductions`].
const UPDATE_EVERY: Duration = Duration::from_secs(1);

/// Time without a reachable leader after which unknown peers may introduce themselves. It is longer
/// than a usual election.
const ACCEPT_INTRODUCTIONS_AFTER: Duration = Duration::from_secs(5);

/// Keeps this node's introduction current, and verifies those of unknown peers.
pub(in crate::node) struct Introducer {
    /// This node.
    pub node: NodeId,
    /// The identity of the ledger: its genesis hash and its epoch.
    pub origin: Origin,
    /// Holds the signer set that this node trusts.
    pub ledger: LedgerCell,
    /// The source of this node's introduction.
    pub provable: Provable,
    /// Carries the introductions.
    pub network: NetworkHandle,
    /// Reports the leader.
    pub raft: RaftHandle,
    /// Passes the nodes from a verified introduction to the allow-list.
    pub contact_reports: ContactSender,
}

impl Introducer {
    /// Runs until the network stops.
    pub(in crate::node) async fn run(self) {
        let (sender, mut received) = mpsc::channel(1);
        let mut own_introduction = Bytes::new();
        let mut built_from_hashes = None;
        let mut leader_seen_at = Instant::now();
        let mut timer = interval(UPDATE_EVERY);
        timer.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                _ = timer.tick() => {}
                Some(bytes) = received.recv() => self.verify(bytes).await,
            }
            // Rebuild this node's introduction when the node list or the signer set has changed.
            if let Some(signed_state) = self.provable.proven() {
                let keys = [RegistryKey::nodes(), RegistryKey::signer_set()];
                let registry_hashes = keys.map(|key| signed_state.version.trie.prefix_hash(&key));
                if built_from_hashes.replace(registry_hashes) != Some(registry_hashes) {
                    match owner::blocking(move || introduction::build(&signed_state)).await {
                        Ok(built) => own_introduction = built.into(),
                        Err(error) => {
                            // Retry on the next tick. After a snapshot, the log leaf that the proof
                            // needs may be missing until the next block.
                            tracing::debug!(%error, "failed to prove the channel's nodes");
                            built_from_hashes = None;
                        }
                    }
                }
            }
            if self.reaches_leader() {
                leader_seen_at = Instant::now();
            }
            let incoming =
                (leader_seen_at.elapsed() >= ACCEPT_INTRODUCTIONS_AFTER).then(|| sender.clone());
            if self
                .network
                .set_introductions(Introductions {
                    own_introduction: own_introduction.clone(),
                    incoming,
                })
                .await
                .is_err()
            {
                return;
            }
        }
    }

    fn reaches_leader(&self) -> bool {
        self.raft.status().leader.is_some_and(|leader| {
            leader == self.node
                || self.network.peers().iter().any(|peer| peer.node == leader && peer.connected)
        })
    }

    async fn verify(&self, bytes: Bytes) {
        let origin = self.origin;
        let view = self.ledger.view();
        match owner::blocking(move || introduction::verify(&bytes, origin, &view)).await {
            Ok(nodes) => {
                tracing::info!("an unknown peer proved a newer list of the channel's nodes");
                // The receiver is dropped only when the node stops.
                let _ = self.contact_reports.send(nodes).await;
            }
            Err(error) => tracing::warn!(%error, "refused the introduction of an unknown peer"),
        }
    }
}
