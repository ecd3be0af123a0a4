//! Periodic tasks: syncing the ledger, checking the disk, and refreshing metrics.

use std::{
    path::PathBuf,
    sync::Arc,
    time::{Duration, UNIX_EPOCH},
};

use precinto_api::Tls;
use precinto_consensus::Input;
use precinto_core::{LedgerCell, StatePort, pending::Pending};
use precinto_execution::Registry;
use precinto_network::NetworkHandle;
use precinto_ports::problems::Code;
use precinto_protocol::{
    identity::{KeyId, MemberId},
    registry::{Identity, IdentityStatus},
};
use precinto_storage::{RaftLog, StorageError};
use tokio::time::interval;

use super::{
    clock::wall_clock_ms, disk::Disk, halt::Halt, keys::KeyMonitor, link::describe_nodes,
    member_keys, metrics::Metrics,
};
use crate::{
    last_backup,
    node::{
        ledger::{allow_list::RegisteredNodes, history::History, raft::RaftHandle},
        owner,
    },
    node_config::NodeConfig,
};

/// Interval at which the ledger is synced to disk, which allows the Raft log to be compacted.
const SYNC_INTERVAL: Duration = Duration::from_secs(2);

/// Interval between checks of free disk space. A disk fills by at most a few gigabytes a second. If
/// it fills up between two checks, the node frees space by deleting its ballast file (see
/// [`super::disk`]).
const DISK_CHECK_INTERVAL: Duration = Duration::from_millis(250);

/// Interval at which the gauges are refreshed.
const METRICS_INTERVAL: Duration = Duration::from_secs(1);

/// Interval between expiry checks of the member's keys, whose lifetimes are measured in days.
const KEY_CHECK_INTERVAL: Duration = Duration::from_secs(60);

/// Interval between searches for plaintext root and admin keys.
const KEY_SEARCH_INTERVAL: Duration = Duration::from_secs(5);

/// Number of identities read per page.
const IDENTITIES_PAGE: usize = 256;

/// Time for which a peer may be offline before a problem is reported. It allows for a restart.
const PEER_OFFLINE_GRACE: Duration = Duration::from_secs(300);

/// Time after which the node reports that an external witness does not cosign, or that no peer
/// supplies the blocks from before the node's snapshot.
const OUTAGE_GRACE: Duration = Duration::from_secs(900);

/// Checks whether the node's backup is overdue.
#[derive(Clone)]
pub(in crate::node) struct BackupMonitor {
    data: PathBuf,
    max_age: Option<Duration>,
    /// Creation time of the node. The backup age is measured from it until the first backup.
    created_ms: u64,
}

impl BackupMonitor {
    /// Reads the backup settings from a node's configuration.
    pub(in crate::node) fn from_config(config: &NodeConfig) -> BackupMonitor {
        let created = config.keys.join("identity.key").metadata().and_then(|it| it.modified());
        let created =
            created.ok().and_then(|it| it.duration_since(UNIX_EPOCH).ok()).unwrap_or_default();
        BackupMonitor {
            data: config.data.clone(),
            max_age: config.backup_max_age,
            created_ms: created.as_millis() as u64,
        }
    }

    fn observe(&self, metrics: &Metrics) {
        let last_ms = last_backup::read(&self.data);
        metrics.last_backup_time.set((last_ms.unwrap_or(0) / 1000) as i64);
        let age = Duration::from_millis(
            wall_clock_ms().saturating_sub(last_ms.unwrap_or(self.created_ms)),
        );
        let detail = self.max_age.filter(|it| age > *it).map(|_| match last_ms {
            Some(_) => format!("the last good backup is {} hours old", age.as_secs() / 3600),
            None => "no backup of this node is recorded".into(),
        });
        metrics.problems.set(Code::BackupOverdue, detail);
    }
}

/// The parts of a channel that the periodic tasks maintain and observe.
#[derive(Clone)]
pub(in crate::node) struct Housekeeping {
    /// The node's member.
    pub member: MemberId,
    /// The ledger in use.
    pub ledger: LedgerCell,
    /// The Raft log.
    pub raft_log: RaftLog,
    /// The replica.
    pub raft: RaftHandle,
    /// The peers.
    pub network: NetworkHandle,
    /// Transactions that this node has accepted and that have no outcome yet.
    pub pending: Arc<Pending>,
    /// The conditions that halt or restrict this node.
    pub halt: Halt,
    /// The guard of free disk space.
    pub disk: Arc<Disk>,
    /// The Prometheus metrics.
    pub metrics: Arc<Metrics>,
    /// All nodes.
    pub nodes: RegisteredNodes,
    /// Tracks which nodes store the blocks from before a snapshot.
    pub history: Arc<History>,
    /// The check for overdue backups.
    pub backups: BackupMonitor,
    /// The check of `key_source`. Set only for the channel `main`.
    pub keys: Option<KeyMonitor>,
    /// The API's TLS certificate. Set only for the channel `main`.
    pub tls: Option<Tls>,
    /// The channel's settings.
    pub config: Arc<NodeConfig>,
}

impl Housekeeping {
    /// Starts the tasks; they run until the node ends.
    pub(in crate::node) fn start(self) {
        owner::spawn_task("sync", self.clone().sync());
        owner::spawn_task("disk", self.clone().watch_disk());
        owner::spawn_task("member-keys", self.clone().watch_member_keys());
        owner::spawn_task("identities", self.clone().watch_identities());
        owner::spawn_task("metrics", self.observe());
    }

    async fn sync(self) {
        let mut timer = interval(SYNC_INTERVAL);
        loop {
            timer.tick().await;
            let ledger = self.ledger.get();
            let synced = owner::blocking(move || ledger.sync()).await;
            match synced {
                Ok(applied) => self.raft.send_internal(Input::Synced(applied.index)),
                // Either a snapshot is replacing this ledger, or a write failed. In the second
                // case, the writer ends the process.
                Err(StorageError::WritesDisabled) => {}
                Err(error) => owner::abort_process(&format!("failed to sync the ledger: {error}")),
            }
        }
    }

    /// Checks the disk periodically, and notifies the replica whenever [`Halt::fitness`] changes.
    /// This task also reports the changes that [`super::clock`] causes, so that all notifications
    /// have one sender and arrive in order.
    async fn watch_disk(self) {
        let mut timer = interval(DISK_CHECK_INTERVAL);
        let mut last_sent = None;
        loop {
            timer.tick().await;
            self.check_disk();
            let fitness = self.halt.fitness();
            if last_sent.replace(fitness) != Some(fitness) {
                self.raft.send_internal(Input::Fitness(fitness));
            }
        }
    }

    fn check_disk(&self) {
        let space = match self.disk.check() {
            Ok(space) => space,
            // Keep the previous state until the next check.
            Err(error) => return tracing::error!(%error, "failed to check free disk space"),
        };
        self.metrics.storage.set_free_space(&space);
        let detail = space.is_full.then(|| {
            format!(
                "the disk of {} has {} MiB free, which is too little for the reserve of {} MiB",
                space.directory.display(),
                space.free_bytes >> 20,
                self.disk.reserve() >> 20
            )
        });
        self.metrics.problems.set(Code::DiskFull, detail);
        let has_changed = self.halt.set_disk_full(space.is_full);
        if !has_changed {
            return;
        }
        let free = space.free_bytes;
        if space.is_full {
            self.metrics.raise_alarm("disk-full");
            tracing::error!(
                free,
                "the disk is full; this node refuses writes until space is freed"
            );
        } else {
            tracing::info!(free, "there is room on the disk again: writes go on");
        }
    }

    async fn watch_member_keys(self) {
        let mut timer = interval(KEY_SEARCH_INTERVAL);
        loop {
            timer.tick().await;
            let ledger = self.ledger.clone();
            let config = self.config.clone();
            let search = move || {
                let state = StatePort(ledger.view());
                member_keys::describe_exposed(&config, &Registry::new(&state))
            };
            match owner::blocking(search).await {
                Ok(detail) => self.metrics.problems.set(Code::PlaintextMemberKey, detail),
                Err(error) => tracing::error!(%error, "failed to search for plaintext keys"),
            }
        }
    }

    async fn watch_identities(self) {
        let mut timer = interval(KEY_CHECK_INTERVAL);
        loop {
            timer.tick().await;
            let ledger = self.ledger.clone();
            let member = self.member.clone();
            let result = owner::blocking(move || identities_of(&ledger, &member)).await;
            match result {
                Ok(identities) => self.metrics.set_key_expiries(&identities, wall_clock_ms()),
                Err(error) => tracing::error!(%error, "failed to read the member's keys"),
            }
        }
    }

    /// Reports the conditions that no other task watches.
    fn find_problems(&self) {
        let Metrics { problems, vault_defects, witnesses_missing, .. } = &*self.metrics;
        let mut offline: Vec<_> =
            self.network.peers().iter().filter(|it| !it.connected).map(|it| it.node).collect();
        offline
            .retain(|id| self.nodes.borrow().iter().any(|node| node.id == *id && node.is_active()));
        let detail = (!offline.is_empty())
            .then(|| format!("this node cannot reach {}", describe_nodes(&self.nodes, &offline)));
        problems.set_with_grace(Code::PeerOffline, detail, PEER_OFFLINE_GRACE);
        let [missing, damaged, unreadable] = ["missing", "damaged", "unreadable"]
            .map(|kind| vault_defects.with_label_values(&[kind]).get());
        let detail = (missing + damaged > 0).then(|| {
            format!("own records that are missing: {missing}; damaged records and files: {damaged}")
        });
        let detail = detail.or((unreadable > 0).then(|| "a table of the vault is damaged".into()));
        problems.set(Code::Vault, detail);
        let silent_witnesses = Some(witnesses_missing.get()).filter(|it| *it > 0);
        problems.set_with_grace(
            Code::WitnessMissing,
            silent_witnesses.map(|it| format!("witnesses that do not cosign: {it}")),
            OUTAGE_GRACE,
        );
        let detail = self
            .history
            .is_stalled()
            .then(|| "this node lacks earlier blocks, and no source supplies them".into());
        problems.set_with_grace(Code::HistoryIncomplete, detail, OUTAGE_GRACE);
        problems.set(Code::Certificate, self.tls.as_ref().and_then(Tls::problem));
        problems.set(Code::KeySource, self.keys.as_ref().and_then(KeyMonitor::problem));
        self.backups.observe(&self.metrics);
        let describe_list = |label: &str, items: &[&str]| {
            (!items.is_empty()).then(|| format!("{label}: {}", items.join(", ")))
        };
        problems.set(
            Code::ChannelWeaker,
            describe_list(
                "these settings are weaker than the node's",
                &self.config.weaker_settings,
            ),
        );
        let files = self.config.unencrypted_secret_files();
        let exposed = files.iter().filter_map(|it| it.to_str());
        problems.set(
            Code::PlaintextKey,
            describe_list("these files are not encrypted", &Vec::from_iter(exposed)),
        );
    }

    async fn observe(self) {
        let mut timer = interval(METRICS_INTERVAL);
        loop {
            timer.tick().await;
            self.find_problems();
            let ledger = self.ledger.get();
            self.metrics.raft.observe(&self.raft.status(), ledger.last_synced().index);
            self.metrics.pending.set(self.pending.pending_count() as i64);
            self.metrics.network.observe(&self.network);
            self.metrics.storage.observe_database("ledger", ledger.metrics());
            self.metrics.storage.observe_database("raft-log", self.raft_log.metrics());
            if let Some(head) = ledger.head() {
                let block = head.block;
                self.metrics.ledger.set_head(block.height, block.time_ms, block.log_size);
            }
        }
    }
}

/// Returns the member's keys that are not revoked.
fn identities_of(
    ledger: &LedgerCell,
    member: &str,
) -> Result<Vec<Identity>, precinto_execution::ViewError> {
    let state = StatePort(ledger.view());
    let registry = Registry::new(&state);
    let mut identities = Vec::new();
    let mut cursor = None;
    loop {
        let page = registry.identities(cursor.as_ref(), IDENTITIES_PAGE)?;
        let Some(last) = page.last() else { break };
        cursor = Some(KeyId::of(&last.public_key));
        let is_active_member_key = |identity: &Identity| {
            identity.member == member && identity.status == IdentityStatus::Active
        };
        identities.extend(page.into_iter().filter(is_active_member_key));
    }
    Ok(identities)
}
