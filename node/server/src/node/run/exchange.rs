//! Sets up the vault and the exchange of private records for a running channel.

use std::sync::{Arc, atomic::AtomicBool};

use precinto_core::LedgerCell;
use precinto_exchange::{Vault, VaultError};
use precinto_records::{Checker, Tables};
use precinto_storage::ChannelDirectory;
use tokio::{
    sync::{Notify, broadcast, watch},
    time::sleep,
};

use super::Shared;
use crate::{
    node::{
        health::{clock::wall_clock_ms, disk::Disk},
        ledger::own_calls::OwnCalls,
        owner,
        services::exchange::{self, Exchange, IdStore, Quotas},
    },
    node_config::NodeConfig,
    vault_copy,
};

/// Maximum number of delivery notifications that wait to be counted. If the queue overflows, the
/// delivery counters are rebuilt from all records.
const MAX_QUEUED_NOTIFICATIONS: usize = 4096;

impl Shared {
    /// Opens the vault, and starts the tasks of the exchange, which fetch the missing records.
    pub(super) fn start_exchange(
        &self,
        config: &NodeConfig,
        calls: OwnCalls,
    ) -> anyhow::Result<Arc<Exchange>> {
        let vault = config.vault_key.open(&config.vault);
        let vault = vault.map_err(|error| {
            let path = config.vault.display();
            match error.downcast_ref().is_some_and(VaultError::is_damage) {
                true => error.context(format!(
                    "the vault {path} is damaged: run `precinto fsck` on this node, then restore the vault \
                     from a backup or repair it (docs/operating/RECOVERY.md, \"A damaged vault\")"
                )),
                false => error.context(format!("cannot open the vault {path}")),
            }
        })?;
        let (arrived, _) = watch::channel(vault.newest_arrival());
        let exchange = Arc::new(Exchange {
            newest_arrival: arrived,
            file_scan_needed: Notify::new(),
            recovery_needed: Notify::new(),
            recovery: watch::Sender::new(None),
            gaps: parking_lot::Mutex::default(),
            storing: parking_lot::RwLock::default(),
            acks_queued: watch::Sender::new(()),
            lost_files: parking_lot::Mutex::default(),
            replaced_versions: Default::default(),
            undeclared: Default::default(),
            sweeps: Default::default(),
            report_lock: Default::default(),
            rejected_chunk_count: 0.into(),
            started_ms: wall_clock_ms(),
            id_key_store: IdStore::open(&vault, &config.vault_key, self.node.id)?,
            node: self.node.id,
            member: self.node.member.clone(),
            siblings: self.siblings.clone(),
            created_ms: self.genesis.created_ms,
            vault: Arc::new(vault),
            ledger: self.ledger.clone(),
            provable: self.provable.clone(),
            loading: Default::default(),
            events: exchange::EventReader::default(),
            heights: self.heights.clone(),
            nodes: self.registered_nodes.clone(),
            network: self.network.clone(),
            raft: self.raft.clone(),
            calls,
            checker: Checker::new(Tables::default()),
            quotas: Quotas::new(config.quota),
            halt: self.halt.clone(),
            disk: self.disk.clone(),
            link: self.link.clone(),
            main: self.host.main.clone(),
            metrics: self.metrics.clone(),
            last_confirmation: tokio::sync::Mutex::default(),
            has_caught_up: AtomicBool::default(),
            delivery_changes: broadcast::Sender::new(MAX_QUEUED_NOTIFICATIONS),
        });
        owner::spawn_task("exchange", exchange::fetch_missing(exchange.clone()));
        owner::spawn_task("recovery", exchange.clone().recover());
        owner::spawn_task("id keys", exchange.clone().share_id_keys());
        owner::spawn_task("uploads", exchange.clone().expire_uploads());
        owner::spawn_task("erasure declarations", exchange.clone().declare_erasures());
        owner::spawn_task("expiry", exchange.clone().sweep_expired_records());
        owner::spawn_task("access reports", exchange.clone().exchange_access_reports());
        owner::spawn_task("missing reports", exchange.clone().fetch_missing_reports());
        owner::spawn_task("inventory", exchange.clone().watch_vault());
        owner::spawn_task("indexing", exchange.clone().complete_index());
        owner::spawn_task(
            "backups",
            serve_backup_copies(
                exchange.vault.clone(),
                self.ledger.clone(),
                ChannelDirectory::new(&config.data),
                self.disk.clone(),
            ),
        );
        // Finish any key rotation that the previous run left incomplete.
        let rewrapping = exchange.clone();
        owner::spawn("vault", move || rewrapping.rewrap());
        Ok(exchange)
    }
}

/// Creates and removes the copies of the vault and the ledger for `precinto node backup`, as long
/// as the node runs.
async fn serve_backup_copies(
    vault: Arc<Vault>,
    ledger: LedgerCell,
    directory: ChannelDirectory,
    disk: Arc<Disk>,
) {
    let mut is_failing = false;
    loop {
        let vault = vault.clone();
        let ledger = ledger.get();
        let directory = directory.clone();
        let disk = disk.clone();
        let result = owner::blocking(move || {
            vault_copy::serve(&vault)
                .and(vault_copy::serve_ledger(&directory, &ledger, || disk.has_space_for(0)))
        })
        .await;
        if !is_failing && let Err(error) = &result {
            tracing::error!(%error, "failed to create or remove a copy for a backup");
        }
        is_failing = result.is_err();
        sleep(vault_copy::POLL_INTERVAL).await;
    }
}
