//! Shares records between the members' nodes, under their agreements.
//!
//! # Mental model
//! `precinto-exchange` decides which records to send, accept and request again. This module supplies threads, timeouts
//! and the network. Delivery is pull-based, so a node that was offline misses nothing:
//!
//! 1. The receiver ([`taker`]) follows the ledger, which lists all versions and agreements. It requests the records
//!    that it may have and lacks from a node of their owner.
//! 2. The sender ([`giver`]) checks the agreements again, records the delivery, and replies with the allowed fields.
//! 3. The receiver checks the reply against the ledger's commitment, validates the record ([`opened`]), stores it in
//!    its vault, and acknowledges it with the next request.
//! 4. The arrival reaches the receiver's feed through `follower` and `records::changes`.
//!
//! Files, such as images, are fetched on demand, and replicated between a member's nodes ([`copying`]). Those nodes
//! share all records and their [`id_keys`]. The files of common [`tables`] need no agreement. Owners get access reports
//! ([`reading`]), can have all copies erased ([`erasure`]), and get lost records back from partners ([`recovery`]).

mod access;
mod agreed;
mod alerts;
mod arrivals;
mod copying;
mod deliveries;
mod details;
mod erasure;
mod events;
mod files;
mod giver;
mod holders;
mod id_keys;
mod indexing;
mod inventory;
mod opened;
mod quota;
mod rating;
mod reading;
mod recovery;
mod references;
mod removed;
mod replaced;
mod returning;
mod state;
mod status;
mod tables;
mod taker;
mod uploads;
mod usage;

pub(in crate::node) use access::Access;
pub(in crate::node) use agreed::Agreed;
pub(in crate::node) use details::DetailsIndex;
pub(in crate::node) use events::EventReader;
pub(in crate::node) use id_keys::IdStore;
pub(in crate::node) use indexing::terms_of;
pub use inventory::{COPIED_WITHIN_MS, Expected, each_expected};
pub(in crate::node) use opened::entry;
pub use quota::Quota;
pub(in crate::node) use quota::Quotas;
pub use references::Duplicates;
pub(in crate::node) use references::Located;
pub(in crate::node) use removed::MainChannel;
pub(in crate::node) use replaced::UNDER_WAY_MS;
pub(in crate::node) use state::Subject;
pub(in crate::node) use status::Status;
pub(in crate::node) use taker::take;
pub(in crate::node) use usage::{Basis, usable_entry};

use std::{
    collections::BTreeSet,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};

use precinto_api::{NodeError, Recovery, codes};
use precinto_core::{LedgerCell, provable::Provable};
use precinto_exchange::{Clerk, Confirmed, Vault, VaultError, Wanted};
use precinto_network::NetworkHandle;
use precinto_protocol::{
    agreements::RecordRef,
    hash::Hash,
    identity::{MemberId, NodeId},
    state::StateKey,
};
use precinto_records::Checker;
use tokio::{
    sync::{Mutex, Notify, broadcast, watch},
    time::sleep,
};

use super::loading::Loading;
use crate::node::{
    health::{clock::wall_clock_ms, disk::Disk, halt::Halt, link::Link, metrics::Metrics},
    ledger::{own_calls::OwnCalls, raft::RaftHandle, roster::Registered},
    port::{disk_full, internal},
};

/// How long a leader may take to say that this node is up to date: an election, and half of what a
/// partner waits for an answer.
const CONFIRMED_WITHIN: Duration = Duration::from_secs(5);

/// Pause before a node that starts asks again whether it is.
const CATCH_UP_PAUSE: Duration = Duration::from_millis(250);

/// Both sides of the exchange at one node.
pub(in crate::node) struct Exchange {
    /// This node.
    pub node: NodeId,
    /// Its member.
    pub member: MemberId,
    /// When the channel began, milliseconds since 1970.
    pub created_ms: u64,
    /// Where records lie.
    pub vault: Arc<Vault>,
    /// What has been agreed and notarized.
    pub ledger: LedgerCell,
    /// Has the newest state tree, which counts records without reading them.
    pub provable: Provable,
    /// The progress of the indexes.
    pub loading: Loading,
    /// Reads the events that concern records and agreements.
    pub events: EventReader,
    /// What this node has executed.
    pub heights: watch::Receiver<u64>,
    /// All nodes.
    pub nodes: Registered,
    /// The way to them.
    pub network: NetworkHandle,
    /// Tells whether this node is up to date.
    pub raft: RaftHandle,
    /// Declares destructions.
    pub calls: OwnCalls,
    /// Checks what arrives. Its owner had other tables of codes, so it knows none.
    pub checker: Checker,
    /// Number of the newest record of others that has come.
    pub arrived: watch::Sender<u64>,
    /// Told when records of this member have come from another node.
    pub own_arrived: Notify,
    /// Notified when further own records are missing or damaged.
    pub own_missing: Notify,
    /// The result of the last pass of the [`recovery`]; `None` before the first has ended.
    pub recovery: watch::Sender<Option<Recovery>>,
    /// Files of own records that no other node could return.
    pub lost_files: std::sync::Mutex<BTreeSet<(Wanted, Hash)>>,
    /// The work for orders to erase replaced versions.
    pub replaced: replaced::Replaced,
    /// Number of fetched files that were wrong. It selects the node that is asked first.
    pub wrong_files: AtomicUsize,
    /// Start of this run, Unix time in milliseconds.
    pub started_ms: u64,
    /// The member's id keys.
    pub ids: IdStore,
    /// What others fetch here.
    pub quotas: Quotas,
    /// Tells whether there is room for more.
    pub halt: Halt,
    /// The disk.
    pub disk: Arc<Disk>,
    /// Whether the node reaches a quorum.
    pub link: Link,
    /// The channel `main`, unless this is that channel.
    pub main: Option<MainChannel>,
    /// Figures.
    pub metrics: Arc<Metrics>,
    /// When the ledger was last known to be up to date.
    pub confirmed: Mutex<Confirmed>,
    /// Whether it was since the node started.
    pub has_caught_up: AtomicBool,
    /// Announces the records that were delivered, acknowledged or erased here, after the vault has stored that.
    pub touched: broadcast::Sender<Vec<RecordRef>>,
}

fn not_caught_up() -> NodeError {
    let message = "this node does not yet know which records were withdrawn while it was offline";
    NodeError::new(codes::NOT_CAUGHT_UP, message).retryable()
}

impl Exchange {
    /// Decides by a state of the ledger, now.
    fn clerk<'a>(&'a self, agreed: &'a Agreed) -> Clerk<'a, Agreed, Vault> {
        Clerk { member: &self.member, ledger: agreed, store: &self.vault, now_ms: wall_clock_ms() }
    }

    /// Returns the number of keys with a prefix in the newest state.
    pub(in crate::node) fn count_keys(&self, prefix: &StateKey) -> u64 {
        self.provable.newest().map_or(0, |it| it.trie.prefix_count(prefix))
    }

    /// Announces a change of these records' delivery status.
    fn touch(&self, records: Vec<RecordRef>) {
        // Before the counters subscribe there is no receiver, and their first pass sees the change.
        let _ = self.touched.send(records);
    }

    fn own(&self, record: &Wanted) -> RecordRef {
        RecordRef { owner: self.member.clone(), record_type: record.record_type, id: record.id }
    }

    /// Refuses what would need room on a full disk.
    pub(in crate::node) fn check_room(&self) -> Result<(), NodeError> {
        if self.halt.disk_full() { Err(disk_full()) } else { Ok(()) }
    }

    /// Refuses records and files of an owner that need room. What others own is refused while there is still room for what this
    /// member's people write.
    fn check_room_for(&self, owner: &MemberId) -> Result<(), NodeError> {
        if *owner == self.member { self.check_room() } else { self.check_spare_room() }
    }

    /// Refuses what nobody at this node has asked for while there is little room.
    fn check_spare_room(&self) -> Result<(), NodeError> {
        if self.disk.has_spare_room() { Ok(()) } else { Err(disk_full()) }
    }

    /// Refuses to show private records before this node has caught up with the ledger once: what was taken back while it was
    /// off, or since the backup that it was restored from, it does not know earlier.
    pub(in crate::node) async fn check_caught_up(&self) -> Result<(), NodeError> {
        if self.has_caught_up.load(Ordering::Relaxed) {
            return Ok(());
        }
        if self.link.lost().is_some() || !self.hears_leader().await {
            return Err(not_caught_up());
        }
        self.has_caught_up.store(true, Ordering::Relaxed);
        Ok(())
    }

    /// Like [`Exchange::check_caught_up`], but lets the only node of a member serve that member's records, which no other
    /// node can have erased. [`Exchange::check_owner`] then refuses partners' copies.
    pub(in crate::node) async fn check_own_records(&self) -> Result<(), NodeError> {
        let is_alone =
            || self.member_of(self.node).is_some() && self.nodes_of(&self.member).is_empty();
        self.check_caught_up().await.or_else(|error| if is_alone() { Ok(()) } else { Err(error) })
    }

    /// Refuses a partner's record before this node has caught up once.
    pub(in crate::node) fn check_owner(&self, owner: &str) -> Result<(), NodeError> {
        let is_known = owner == self.member || self.has_caught_up.load(Ordering::Relaxed);
        if is_known { Ok(()) } else { Err(not_caught_up()) }
    }

    /// Whether private records can be shown. Unlike [`Exchange::check_caught_up`], does not wait for an election.
    pub(in crate::node) async fn is_ready(&self) -> bool {
        self.has_caught_up.load(Ordering::Relaxed)
            || (self.raft.status().leader.is_some() && self.check_caught_up().await.is_ok())
    }

    /// Waits until this node has caught up. Earlier it would ask for what was taken back since, and would not know what it has
    /// declared itself.
    async fn caught_up(&self) {
        while self.check_caught_up().await.is_err() {
            sleep(CATCH_UP_PAUSE).await;
        }
    }

    /// Whether this node knows all that was on the ledger when it was asked. Nobody knows without a leader.
    async fn hears_leader(&self) -> bool {
        self.raft.read_barrier(CONFIRMED_WITHIN).await
    }

    /// Wraps the keys of records anew after the vault got another key. They can be used meanwhile.
    pub(in crate::node) fn rewrap(&self) {
        match self.vault.rewrap() {
            Ok(0) => {}
            Ok(keys) => tracing::info!(keys, "all keys of records are wrapped anew"),
            Err(error) => {
                tracing::error!(%error, "failed to re-wrap record keys; resuming at the next start")
            }
        }
    }

    /// The member of an active node that may receive records.
    fn member_of(&self, node: NodeId) -> Option<MemberId> {
        let member =
            self.nodes.borrow().iter().find(|it| it.id == node && it.is_active())?.member.clone();
        let is_member =
            member == self.member || self.main.as_ref().is_none_or(|it| it.vouches_for(&member));
        is_member.then_some(member)
    }

    /// Other nodes of a member, those that are connected first.
    pub(in crate::node) fn nodes_of(&self, member: &MemberId) -> Vec<NodeId> {
        let connected = |node: NodeId| {
            self.network.peers().iter().any(|peer| peer.node == node && peer.connected)
        };
        let registered = self.nodes.borrow();
        let others = registered.iter().filter(|it| it.is_active() && it.id != self.node);
        let mut nodes: Vec<NodeId> =
            others.filter(|it| it.member == *member).map(|it| it.id).collect();
        nodes.sort_by_key(|node| !connected(*node));
        nodes
    }
}

pub(in crate::node) fn vault_error(error: VaultError) -> NodeError {
    internal(&error.into())
}
