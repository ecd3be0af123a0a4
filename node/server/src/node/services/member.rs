//! Carries the updates of the member store between the member's nodes. Also keeps this node's
//! *profile* in that store current: its settings, its counts of proposals, and its *safeguards*
//! (the record types that need approval, and the calls that it refuses to endorse).
//! [`precinto_member::store`] has the rules.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use minicbor::bytes::ByteVec;
use precinto_member::{accounts::Accounts, store::Profile};
use precinto_network::{RequestError, RequestLane};
use precinto_protocol::{cbor, commitment::RecordType, identity::NodeId};
use tokio::time::{Instant, sleep, timeout};

use super::exchange::Exchange;
use crate::node::{messages::PeerRequest, owner};

/// Interval at which siblings exchange an update even without a change, and at which the node
/// refreshes its profile.
const HEARTBEAT: Duration = Duration::from_secs(1);

/// Limits the refreshes while the store changes constantly, as during webhook deliveries.
const MIN_REFRESH_INTERVAL: Duration = Duration::from_millis(50);

/// Pause before another attempt to reach a sibling that is not connected.
const RECONNECT_PAUSE: Duration = Duration::from_millis(200);

/// Pause between updates to a sibling of release 0.5, which logs each one as malformed.
const OUTDATED_PAUSE: Duration = Duration::from_secs(60);

/// Time after which a sibling that refuses updates counts as downgraded to release 0.5, although it
/// has published a profile before. Until then, the sibling counts as busy.
const DOWNGRADED_AFTER: Duration = Duration::from_secs(30);

const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// Maximum number of four-eyes proposals of one record type that the profile counts.
const MAX_COUNTED_PROPOSALS: usize = 1_000;

pub(in crate::node) struct MemberService {
    pub(in crate::node) exchange: Arc<Exchange>,
    /// The parts of this node's profile that come from its configuration.
    pub(in crate::node) profile: Profile,
    /// The node's accounts, which only the store of the channel `main` has.
    pub(in crate::node) accounts: Accounts,
}

impl MemberService {
    /// Starts the tasks. The siblings are known and the profile is published when this returns.
    pub(in crate::node) fn start(self) {
        // Ignore a failure here: `run` repeats this step, and logs the failure.
        self.refresh().ok();
        owner::spawn_task("freezes", self.exchange.siblings.clone().watch_for_freezes());
        owner::spawn_task("member store", Arc::new(self).run());
    }

    async fn run(self: Arc<Self>) {
        let mut nodes = self.exchange.nodes.clone();
        let mut changes = self.exchange.siblings.store().subscribe();
        let mut replicated_nodes = BTreeSet::new();
        let mut is_failing = false;
        loop {
            let this = self.clone();
            let result = owner::blocking(move || this.refresh()).await;
            if !is_failing && let Err(error) = &result {
                tracing::error!(%error, "failed to update the member store");
            }
            is_failing = result.is_err();
            for node in self.exchange.siblings.active() {
                if replicated_nodes.insert(node) {
                    owner::spawn_task("replication", self.clone().replicate_with(node));
                    owner::spawn_task("sibling link", self.exchange.clone().watch_link_to(node));
                }
            }
            tokio::select! {
                Ok(()) = nodes.changed() => {}
                Ok(()) = changes.changed() => {}
                () = sleep(HEARTBEAT) => {}
            }
            sleep(MIN_REFRESH_INTERVAL).await;
        }
    }

    /// Passes the member's nodes to the replication, and publishes this node's profile.
    fn refresh(&self) -> anyhow::Result<()> {
        let Exchange { siblings, member, link, halt, nodes, .. } = &*self.exchange;
        // Compute `is_ready` before reading the list of nodes. That list is complete only if it is
        // read after this node has become up to date.
        let is_ready = link.cut_off().is_none() && halt.reason().is_none();
        let nodes = nodes.borrow().clone();
        let other_nodes =
            nodes.iter().filter(|it| it.member == *member && it.id != self.exchange.node);
        let active =
            BTreeSet::from_iter(other_nodes.clone().filter(|it| it.is_active()).map(|it| it.id));
        let retired = other_nodes.filter(|it| !it.is_active()).map(|it| it.id).collect();
        // Publish first, so that the first update to a new sibling has this node's safeguards.
        let publish_result = if active.is_empty() { Ok(()) } else { self.publish_profile() };
        siblings.set_nodes(&active, retired, is_ready);
        siblings.remove_retired_profiles()?;
        if self.exchange.main.is_none() && is_ready && active.is_empty() {
            self.accounts.share_all()?;
        }
        self.accounts.erase_watch_lists(siblings.store())?;
        publish_result
    }

    fn publish_profile(&self) -> anyhow::Result<()> {
        let mut proposals = BTreeMap::new();
        for record_type in RecordType::ALL {
            let count =
                self.exchange.vault.count_unapproved(*record_type, MAX_COUNTED_PROPOSALS)?;
            proposals.insert(record_type.name().to_owned(), count);
        }
        Ok(self.exchange.siblings.publish(&Profile { proposals, ..self.profile.clone() })?)
    }

    /// Exchanges updates with one sibling, until that sibling is retired.
    async fn replicate_with(self: Arc<Self>, node: NodeId) {
        let siblings = &self.exchange.siblings;
        let mut changes = siblings.store().subscribe();
        let mut refusing_since = None;
        let mut is_failing = false;
        while siblings.active().contains(&node) {
            let sequence = *changes.borrow_and_update();
            let error = match self.exchange_update(node).await {
                Ok(are_stores_equal) => {
                    refusing_since = None;
                    is_failing = false;
                    if are_stores_equal {
                        timeout(HEARTBEAT, changes.changed()).await.ok();
                    }
                    continue;
                }
                Err(error) => error,
            };
            let pause = match error.downcast_ref() {
                Some(RequestError::NotConnected) => RECONNECT_PAUSE,
                Some(RequestError::Refused) => {
                    self.handle_refusal(node, *refusing_since.get_or_insert_with(Instant::now))
                        .await
                }
                _ => {
                    if !std::mem::replace(&mut is_failing, true) {
                        tracing::warn!(node, %error, "failed to exchange the member store with a sibling");
                    }
                    HEARTBEAT
                }
            };
            siblings.record_failure(node, sequence);
            // An upgraded sibling announces itself with its own update, which ends the pause.
            let was_outdated = siblings.is_outdated(node);
            let upgrade = async {
                while changes.changed().await.is_ok() && was_outdated == siblings.is_outdated(node)
                {
                }
            };
            timeout(pause, upgrade).await.ok();
        }
    }

    /// Marks a sibling that refuses updates as running an earlier release, unless the sibling might
    /// just be busy. Returns the pause before the next attempt.
    async fn handle_refusal(&self, node: NodeId, refusing_since: Instant) -> Duration {
        let siblings = self.exchange.siblings.clone();
        if siblings.has_profile(node) && refusing_since.elapsed() < DOWNGRADED_AFTER {
            return HEARTBEAT;
        }
        if let Err(error) = owner::blocking(move || siblings.mark_outdated(node)).await {
            tracing::error!(%error, "failed to record that a sibling runs an earlier release");
        }
        OUTDATED_PAUSE
    }

    /// Sends one update and applies the reply. Returns whether both stores are equal afterwards.
    async fn exchange_update(&self, node: NodeId) -> anyhow::Result<bool> {
        let siblings = self.exchange.siblings.clone();
        // Building an update takes time, so check the connection first.
        if !self.exchange.network.peers().iter().any(|peer| peer.node == node && peer.connected) {
            return Err(RequestError::NotConnected.into());
        }
        let Some(update) = owner::blocking(move || siblings.update_for(node)).await else {
            return Ok(true);
        };
        let body = cbor::encode(&PeerRequest::Member(update.into()));
        let asked_at = Instant::now();
        let reply = self
            .exchange
            .network
            .request(node, RequestLane::Request, body, REQUEST_TIMEOUT)
            .await?;
        let Some(reply) = cbor::decode::<Option<ByteVec>>(&reply)? else {
            anyhow::bail!(
                "the sibling has not caught up with the ledger, or cannot store the update"
            );
        };
        let siblings = self.exchange.siblings.clone();
        owner::blocking(move || siblings.receive_reply(node, &reply, asked_at))
            .await
            .map_err(anyhow::Error::from_boxed)
    }
}

impl Exchange {
    /// Applies a sibling's update, and returns this node's update in reply.
    pub(in crate::node) fn answer_member_update(
        &self,
        from: NodeId,
        update: &[u8],
    ) -> Option<ByteVec> {
        if !self.siblings.active().contains(&from) {
            return None;
        }
        if let Err(error) = self.siblings.receive(from, update) {
            tracing::warn!(from, %error, "failed to apply a sibling's update of the member store");
            return None;
        }
        self.siblings.update_for(from).map(ByteVec::from)
    }
}
