//! Shares records between the members' nodes, under their agreements.
//!
//! # Mental model
//! `precinto-exchange` decides which records to send, accept and request again. This module
//! supplies threads, timeouts and the network. Delivery is pull-based, so a node that was offline
//! misses nothing:
//!
//! 1. The [`receiver`] watches the ledger, which lists all versions and agreements. If it lacks a
//!    record that it is entitled to, it requests the record from a node of the owner.
//! 2. The [`sender`] checks the agreements again, records the delivery, and replies with the
//!    allowed fields.
//! 3. The receiver checks the reply against the ledger's commitment, validates the record
//!    ([`validation`]), stores it in its vault, and acknowledges it with the next request.
//! 4. The modules `follower` and `records::changes` add the record to the receiver's feed.
//!
//! Files, such as images, are fetched on demand, and replicated between a member's nodes
//! ([`copying`]). Those nodes share all records and the keys that derive record ids ([`id_keys`]).
//! They also supply each other with the copies that an owner does not deliver ([`gap_filler`]).
//! The files of common reference tables need no agreement ([`tables`]). Owners learn how their
//! records are read ([`access_reports`]), can have all copies erased ([`custody`]), and get lost
//! records back from partners ([`recovery`]).

mod access;
mod access_reports;
mod agreement_view;
mod alerts;
mod arrivals;
mod copying;
mod custody;
mod declaring;
mod deliveries;
mod details;
mod events;
mod files;
mod gap_filler;
mod gaps;
mod holders;
mod id_keys;
mod indexing;
mod inventory;
mod missing_reports;
mod quota;
mod rating;
mod receiver;
mod recovery;
mod references;
mod removed;
mod report_log;
mod returning;
mod sender;
mod sibling_copies;
mod state;
mod status;
mod tables;
mod uploads;
mod usage;
mod validation;

pub(in crate::node) use access::Access;
pub(in crate::node) use agreement_view::AgreementView;
pub(in crate::node) use custody::IN_FLIGHT_MS;
pub(in crate::node) use details::DetailsIndex;
pub(in crate::node) use events::EventReader;
pub(in crate::node) use gap_filler::GapFiller;
pub(in crate::node) use id_keys::IdStore;
pub(in crate::node) use indexing::terms_of;
pub use inventory::{COPIED_WITHIN_MS, ExpectedRecord, each_expected_record};
pub use quota::Quota;
pub(in crate::node) use quota::Quotas;
pub(in crate::node) use receiver::fetch_missing;
pub use references::Duplicates;
pub(in crate::node) use references::{ReferenceMatch, has_spellings, reference_of};
pub(in crate::node) use removed::MainChannel;
pub(in crate::node) use state::Subject;
pub(in crate::node) use status::Status;
pub(in crate::node) use usage::{Basis, usable_entry};
pub(in crate::node) use validation::build_vault_entry;

use std::{
    collections::BTreeSet,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};

use precinto_core::{LedgerCell, provable::Provable};
use precinto_exchange::{ExchangeRules, LastConfirmation, Vault, VaultError, VersionRef};
use precinto_network::NetworkHandle;
use precinto_ports::{NodeError, Recovery, codes};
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

use self::custody::{Custody, ReplacedVersions, Sweeps, UndeclaredErasures};
use super::loading::Loading;
use crate::node::{
    health::{disk::Disk, halt::Halt, link::Link, metrics::Metrics},
    ledger::{allow_list::RegisteredNodes, own_calls::OwnCalls, raft::RaftHandle},
    port::{disk_full, internal},
};

/// Maximum wait for the leader to confirm that this node is up to date. It allows for an election,
/// and is half of a partner's request timeout.
const CONFIRM_TIMEOUT: Duration = Duration::from_secs(5);

/// Pause before a starting node checks again whether it has caught up.
const CATCH_UP_PAUSE: Duration = Duration::from_millis(250);

/// Both sides of the exchange at one node.
pub(in crate::node) struct Exchange {
    /// This node's id.
    pub node: NodeId,
    /// The member that this node belongs to.
    pub member: MemberId,
    /// The member's other nodes, and the store that they share with this one.
    pub siblings: precinto_member::store::Siblings,
    /// Creation time of the channel, as Unix time in milliseconds.
    pub created_ms: u64,
    /// The store of private records and their files.
    pub vault: Arc<Vault>,
    /// The ledger, with the agreements and the notarized versions.
    pub ledger: LedgerCell,
    /// Provides the newest state tree, which can count records without reading them.
    pub provable: Provable,
    /// The loading progress of the in-memory indexes.
    pub loading: Loading,
    /// Reads the events that concern records and agreements.
    pub events: EventReader,
    /// The height of the last block that this node has executed.
    pub heights: watch::Receiver<u64>,
    /// All nodes in the channel's registry, including retired ones.
    pub nodes: RegisteredNodes,
    /// Sends requests to other nodes.
    pub network: NetworkHandle,
    /// Confirms whether this node is up to date.
    pub raft: RaftHandle,
    /// Submits this node's own calls: erasure declarations and access reports.
    pub calls: OwnCalls,
    /// Validates received records. It uses no code tables, because a record's owner may have used
    /// different ones.
    pub checker: Checker,
    /// The arrival number of the newest record received from another member.
    pub newest_arrival: watch::Sender<u64>,
    /// Notified when records of this member have arrived from another node.
    pub file_scan_needed: Notify,
    /// Notified when the number of this member's missing or damaged records grows.
    pub recovery_needed: Notify,
    /// The result of the last pass of the [`recovery`]; `None` before the first has ended.
    pub recovery: watch::Sender<Option<Recovery>>,
    /// The records that this node lacks, and that another node of the member may hold.
    pub gaps: parking_lot::Mutex<gaps::Gaps>,
    /// A lock that makes each version arrive only once. Storing an owner's deliveries takes it for
    /// reading, and storing a sibling's copies takes it for writing.
    pub storing: parking_lot::RwLock<()>,
    /// Signals that this node got partners' records from a sibling, and must now acknowledge them
    /// to their owner.
    pub acks_queued: watch::Sender<()>,
    /// Files of this member's records that no other node could return.
    pub lost_files: parking_lot::Mutex<BTreeSet<(VersionRef, Hash)>>,
    /// The in-memory state for the erasure of replaced versions.
    pub replaced_versions: ReplacedVersions,
    /// The erased records that await their declaration.
    pub undeclared: UndeclaredErasures,
    /// The progress of erasing the records that cutoffs cover.
    pub sweeps: Sweeps,
    /// Held while the progress in collecting access reports is read, changed and stored.
    pub report_lock: parking_lot::Mutex<()>,
    /// Number of fetched chunks that could not be stored, for example because the file's digest was
    /// wrong. Each failure changes which node is tried first.
    pub rejected_chunk_count: AtomicUsize,
    /// Start of this run, Unix time in milliseconds.
    pub started_ms: u64,
    /// The member's keys from which record ids are derived.
    pub id_key_store: IdStore,
    /// The hourly limits on fetching by other members, and their usage.
    pub quotas: Quotas,
    /// Reports whether the disk is full.
    pub halt: Halt,
    /// Reports the free disk space.
    pub disk: Arc<Disk>,
    /// Whether the node reaches a quorum.
    pub link: Link,
    /// The channel `main`; `None` if this exchange belongs to `main` itself.
    pub main: Option<MainChannel>,
    /// The node's Prometheus metrics.
    pub metrics: Arc<Metrics>,
    /// The time at which the ledger was last known to be up to date.
    pub last_confirmation: Mutex<LastConfirmation>,
    /// Whether the node has caught up with the ledger at least once since it started.
    pub has_caught_up: AtomicBool,
    /// Announces the records that were delivered, acknowledged or erased here, after the vault has
    /// stored the change.
    pub delivery_changes: broadcast::Sender<Vec<RecordRef>>,
}

fn not_caught_up() -> NodeError {
    let message = "this node does not yet know which records were withdrawn while it was offline";
    NodeError::new(codes::NOT_CAUGHT_UP, message).retryable()
}

impl Exchange {
    /// Returns the part of the exchange that decides which copies this node holds.
    pub(in crate::node) fn custody(&self) -> Custody<'_> {
        Custody {
            node: self.node,
            member: &self.member,
            nodes: &self.nodes,
            vault: &self.vault,
            ledger: &self.ledger,
            events: &self.events,
            replaced_versions: &self.replaced_versions,
            undeclared: &self.undeclared,
            sweeps: &self.sweeps,
            delivery_changes: &self.delivery_changes,
            metrics: &self.metrics,
        }
    }

    /// Returns the exchange rules for one ledger state and the current time.
    fn rules<'a>(
        &'a self,
        agreement_view: &'a AgreementView,
    ) -> ExchangeRules<'a, AgreementView, Vault> {
        self.custody().rules(agreement_view)
    }

    /// Counts the keys of the newest state that start with `prefix`.
    pub(in crate::node) fn count_keys(&self, prefix: &StateKey) -> u64 {
        self.provable.newest().map_or(0, |it| it.trie.prefix_count(prefix))
    }

    fn own_record_ref(&self, record: &VersionRef) -> RecordRef {
        RecordRef { owner: self.member.clone(), record_type: record.record_type, id: record.id }
    }

    /// Fails if the disk is full.
    pub(in crate::node) fn check_space(&self) -> Result<(), NodeError> {
        if self.halt.disk_full() { Err(disk_full()) } else { Ok(()) }
    }

    /// Fails if there is no disk space for an owner's records and files. Other members' data is
    /// refused as soon as space is low, so that this member's users can still write.
    fn check_space_for(&self, owner: &MemberId) -> Result<(), NodeError> {
        if *owner == self.member { self.check_space() } else { self.check_spare_space() }
    }

    /// Fails if disk space is low. Guards writes that no user of this node has requested.
    fn check_spare_space(&self) -> Result<(), NodeError> {
        if self.disk.has_spare_space() { Ok(()) } else { Err(disk_full()) }
    }

    /// Fails until this node has caught up with the ledger once. Private records must not be shown
    /// before that, because the node does not know which ones were withdrawn while it was offline,
    /// or since the backup from which it was restored.
    pub(in crate::node) async fn check_caught_up(&self) -> Result<(), NodeError> {
        if self.has_caught_up.load(Ordering::Relaxed) {
            return Ok(());
        }
        if self.link.outage_cause().is_some() || !self.leader_confirms_up_to_date().await {
            return Err(not_caught_up());
        }
        self.has_caught_up.store(true, Ordering::Relaxed);
        Ok(())
    }

    /// Like [`Exchange::check_caught_up`], but always succeeds on a member's only node: no other
    /// node can have erased that member's records. [`Exchange::check_can_show_records_of`] then
    /// still refuses partners' records.
    pub(in crate::node) async fn check_can_show_own_records(&self) -> Result<(), NodeError> {
        let is_only_node =
            || self.member_of(self.node).is_some() && self.other_nodes_of(&self.member).is_empty();
        self.check_caught_up()
            .await
            .or_else(|error| if is_only_node() { Ok(()) } else { Err(error) })
    }

    /// Refuses a partner's record before this node has caught up once.
    pub(in crate::node) fn check_can_show_records_of(&self, owner: &str) -> Result<(), NodeError> {
        let is_allowed = owner == self.member || self.has_caught_up.load(Ordering::Relaxed);
        if is_allowed { Ok(()) } else { Err(not_caught_up()) }
    }

    /// Whether private records can be shown. Unlike [`Exchange::check_caught_up`], does not wait
    /// for an election.
    pub(in crate::node) async fn is_ready(&self) -> bool {
        self.has_caught_up.load(Ordering::Relaxed)
            || (self.raft.status().leader.is_some() && self.check_caught_up().await.is_ok())
    }

    /// Waits until this node has caught up. Before that, the node would request records that have
    /// since been withdrawn, and would not know its own erasure declarations.
    pub(in crate::node) async fn wait_until_caught_up(&self) {
        while self.check_caught_up().await.is_err() {
            sleep(CATCH_UP_PAUSE).await;
        }
    }

    /// Whether this node has executed everything that was committed at the time of the call.
    /// Returns false if no leader confirms that.
    async fn leader_confirms_up_to_date(&self) -> bool {
        self.raft.read_barrier(CONFIRM_TIMEOUT).await
    }

    /// Re-wraps the record keys after the vault key has changed. The records stay usable meanwhile.
    pub(in crate::node) fn rewrap(&self) {
        match self.vault.rewrap() {
            Ok(0) => {}
            Ok(keys) => tracing::info!(keys, "all keys of records are wrapped anew"),
            Err(error) => {
                tracing::error!(%error, "failed to re-wrap record keys; resuming at the next start")
            }
        }
    }

    /// Returns the member of a node, if the node is active and may receive records.
    fn member_of(&self, node: NodeId) -> Option<MemberId> {
        let member =
            self.nodes.borrow().iter().find(|it| it.id == node && it.is_active())?.member.clone();
        let is_member = member == self.member
            || self.main.as_ref().is_none_or(|it| it.confirms_member(&member));
        is_member.then_some(member)
    }

    /// Returns a member's active nodes other than this one, with the connected nodes first.
    pub(in crate::node) fn other_nodes_of(&self, member: &MemberId) -> Vec<NodeId> {
        let is_connected = |node: NodeId| {
            self.network.peers().iter().any(|peer| peer.node == node && peer.connected)
        };
        let registered = self.nodes.borrow();
        let other_nodes = registered.iter().filter(|it| it.is_active() && it.id != self.node);
        let mut nodes: Vec<NodeId> =
            other_nodes.filter(|it| it.member == *member).map(|it| it.id).collect();
        nodes.sort_by_key(|node| !is_connected(*node));
        nodes
    }
}

pub(in crate::node) fn vault_error(error: VaultError) -> NodeError {
    internal(&error.into())
}
