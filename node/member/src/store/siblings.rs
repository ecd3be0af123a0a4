//! The member's other nodes, and the progress of the replication with each of them.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use parking_lot::Mutex;
use precinto_protocol::identity::NodeId;
use tokio::{
    sync::watch,
    time::{Instant, timeout},
};

use super::MemberStore;
use crate::{
    accounts::{Accounts, random_bytes},
    audit::Trail,
};

/// Maximum time for which a starting node waits for its siblings' changes.
const START_WAIT: Duration = Duration::from_secs(10);

/// Maximum time for which a write waits until the siblings have stored it.
const CONFIRMATION_WAIT: Duration = Duration::from_secs(2);

/// If a sibling has not reported being up to date with the ledger for this long, another node takes
/// over its work, such as the delivery of its webhooks.
const TAKEOVER_AFTER: Duration = Duration::from_secs(30);

/// The replication of one channel's [`MemberStore`]. Clones share the same state.
#[derive(Clone)]
pub struct Siblings {
    /// This node.
    pub node: NodeId,
    /// This node's copy of the store.
    pub store: MemberStore,
    /// A random number that identifies this process. The store's sequence numbers start again after
    /// a restart, so they are valid only together with this number.
    pub(super) run: u64,
    /// The accounts, if this channel's store has them.
    pub(super) accounts: Option<Accounts>,
    pub(super) trail: Trail,
    pub(super) state: Arc<watch::Sender<State>>,
    /// A receiver holds this lock from auditing entries until it has stored them. Two concurrent
    /// updates can carry the same entry, and the audit trail must list that change once.
    pub(super) receive_lock: Arc<Mutex<()>>,
}

#[derive(Default)]
pub(super) struct State {
    /// The active siblings.
    pub(super) links: BTreeMap<NodeId, Link>,
    /// The member's retired nodes.
    pub(super) retired: BTreeSet<NodeId>,
    /// Whether this node is up to date with the ledger.
    pub(super) is_ready: bool,
    /// The siblings whose changes this node has yet to request since its start.
    pub(super) awaited: BTreeSet<NodeId>,
    /// The last time at which this process was seen running; `None` unless it watches for freezes.
    pub(super) running_at: Option<Instant>,
    /// The end of the last freeze in which this node may have missed decisions.
    pub(super) woke_at: Option<Instant>,
}

/// The progress of the replication with one sibling.
#[derive(Clone, Copy)]
pub(super) struct Link {
    /// The random id of the sibling's process, to which `received` and `confirmed` refer.
    pub(super) run: u64,
    /// This node has the sibling's entries up to this sequence number of the sibling.
    pub(super) received: u64,
    /// The sibling has this node's entries up to this sequence number of this node.
    pub(super) confirmed: u64,
    /// The newest sequence number that this node has failed to send since the last contact.
    pub(super) failed: Option<u64>,
    /// The last time at which this node had all of the sibling's entries.
    pub(super) complete_at: Option<Instant>,
    /// The last time at which this node was [absent](super::absence), unless the sibling has
    /// replied since.
    pub(super) doubted_at: Option<Instant>,
    /// No decision that the sibling made before this time is missing because of a broken link.
    pub(super) sound_until: Option<Instant>,
    /// The number of consecutive checks that have shown a broken link.
    pub(super) broken_checks: u32,
    /// The last time at which the sibling reported being up to date with the ledger. Initially, the
    /// time at which the link was created.
    pub(super) ready_at: Instant,
}

impl Siblings {
    /// Creates the replication for `node`, initially without siblings. `accounts` must have been
    /// opened with `store`. Received changes are recorded in `trail`.
    pub fn new(
        node: NodeId,
        store: MemberStore,
        accounts: Option<Accounts>,
        trail: Trail,
    ) -> Siblings {
        let run = u64::from_le_bytes(random_bytes());
        Siblings {
            node,
            store,
            run,
            accounts,
            trail,
            state: Arc::default(),
            receive_lock: Arc::default(),
        }
    }

    /// Returns the store that is replicated.
    pub fn store(&self) -> &MemberStore {
        &self.store
    }

    /// Sets the member's other nodes, and whether this node is up to date with the ledger.
    pub fn set_nodes(&self, active: &BTreeSet<NodeId>, retired: BTreeSet<NodeId>, is_ready: bool) {
        let new_link = Link {
            run: 0,
            received: 0,
            confirmed: 0,
            failed: None,
            complete_at: None,
            doubted_at: None,
            sound_until: None,
            broken_checks: 0,
            ready_at: Instant::now(),
        };
        self.state.send_modify(|state| {
            state.links.retain(|node, _| active.contains(node));
            for node in active {
                state.links.entry(*node).or_insert(new_link);
            }
            // Stop awaiting retired nodes. Once this node is up to date, `active` lists every
            // sibling, so also stop awaiting any node that is not in `active`.
            state
                .awaited
                .retain(|node| !retired.contains(node) && (!is_ready || active.contains(node)));
            state.retired = retired;
            state.is_ready = is_ready;
            if !is_ready {
                state.note_cut_off();
            }
        });
    }

    /// Returns the ids of the active siblings.
    pub fn active(&self) -> Vec<NodeId> {
        self.state.borrow().links.keys().copied().collect()
    }

    /// Returns the active siblings whose changes this node has not received since its start.
    pub fn unreached(&self) -> Vec<NodeId> {
        let state = self.state.borrow();
        state.links.iter().filter(|(_, it)| it.complete_at.is_none()).map(|(id, _)| *id).collect()
    }

    /// Whether a node of the member is retired.
    pub fn is_retired(&self, node: NodeId) -> bool {
        self.state.borrow().retired.contains(&node)
    }

    /// Records that `node` did not receive this node's changes up to `sequence`. The requests that
    /// made those changes then stop waiting for that node's confirmation.
    pub fn record_failure(&self, node: NodeId, sequence: u64) {
        self.state.send_modify(|state| {
            if let Some(link) = state.links.get_mut(&node) {
                link.failed = link.failed.max(Some(sequence));
                if link.ready_at.elapsed() >= START_WAIT {
                    state.awaited.remove(&node);
                }
            }
        });
    }

    /// Sets the siblings whose changes this node must await after its start. The most important
    /// changes are the revocations of tokens that happened while this node was offline.
    pub fn expect(&self, nodes: Vec<NodeId>) {
        self.state.send_modify(|state| state.awaited = nodes.into_iter().collect());
    }

    /// Waits for a limited time until this node has the changes of the expected siblings.
    pub async fn await_first_exchange(&self) {
        let is_settled = |state: &State| state.awaited.is_empty();
        if timeout(START_WAIT, self.state.subscribe().wait_for(is_settled)).await.is_err() {
            tracing::warn!("starting without the latest decisions of the member's other nodes");
        }
        // Stop waiting for the siblings that this node's ledger lists as active. Keep waiting for
        // any other: after a restore, the ledger might not list a newer sibling yet, so this node
        // has had no chance to request that sibling's changes.
        self.state.send_modify(|State { awaited, links, .. }| {
            awaited.retain(|node| !links.contains_key(node))
        });
    }

    /// Whether this node is still waiting for its first exchange with a sibling.
    pub fn is_starting(&self) -> bool {
        !self.state.borrow().awaited.is_empty()
    }

    /// Waits briefly until the siblings have stored all changes so far. Returns the siblings that
    /// have not.
    pub async fn await_confirmation(&self) -> Vec<NodeId> {
        let sequence = self.store.sequence();
        let is_settled = |state: &State| {
            state.links.iter().all(|(node, link)| {
                link.confirmed >= sequence
                    || link.failed >= Some(sequence)
                    || self.is_outdated(*node)
            })
        };
        let mut states = self.state.subscribe();
        let mut links = match timeout(CONFIRMATION_WAIT, states.wait_for(is_settled)).await {
            Ok(Ok(state)) => state.links.clone(),
            _ => self.state.borrow().links.clone(),
        };
        links.retain(|_, link| link.confirmed < sequence);
        links.keys().for_each(|node| self.record_failure(*node, sequence));
        links.into_keys().collect()
    }

    /// Returns the node that does the work of the node `owner` now, such as delivering its
    /// webhooks. That is `owner` itself while it is available, and otherwise the available node
    /// with the lowest id.
    pub fn acting_node(&self, owner: NodeId) -> NodeId {
        let state = self.state.borrow();
        let is_available = |node: &NodeId| {
            state.links.get(node).is_some_and(|link| link.ready_at.elapsed() < TAKEOVER_AFTER)
        };
        if owner == self.node || is_available(&owner) {
            return owner;
        }
        let available = state.links.keys().copied().filter(is_available);
        available.chain(state.is_ready.then_some(self.node)).min().unwrap_or(owner)
    }
}
