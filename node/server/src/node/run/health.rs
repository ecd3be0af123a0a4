//! The tasks that watch a running channel's condition.

use std::sync::Arc;

use anyhow::Context;
use precinto_storage::RaftLog;

use super::Shared;
use crate::{
    node::health::{
        clock::ClockMonitor,
        disk::Disk,
        housekeeping::{BackupMonitor, Housekeeping},
        keys::KeyMonitor,
        link::LinkMonitor,
    },
    node_config::NodeConfig,
};

/// Creates the guard that checks the free space in every directory that the channel writes to.
pub(super) fn open_disk(config: &NodeConfig) -> anyhow::Result<Arc<Disk>> {
    let NodeConfig { data, vault, audit, saved_dir: saved, code, users, .. } = config;
    let disk = Disk::open(data, config.disk_reserve_bytes)
        .with_context(|| format!("cannot reserve disk space in {}", data.display()))?;
    let other_directories =
        [users.with_file_name("."), vault.clone(), audit.clone(), saved.clone(), code.clone()];
    Ok(Arc::new(disk.with_directories(other_directories.into())))
}

impl Shared {
    pub(super) fn clock_monitor(&self) -> ClockMonitor {
        ClockMonitor {
            node: self.node.id,
            nodes: self.registered_nodes.clone(),
            network: self.network.clone(),
            halt: self.halt.clone(),
            link: self.link.clone(),
            metrics: self.metrics.clone(),
        }
    }

    pub(super) fn link_watch(&self) -> LinkMonitor {
        LinkMonitor {
            link: self.link.clone(),
            node: self.node.id,
            nodes: self.registered_nodes.clone(),
            ledger: self.ledger.clone(),
            raft: self.raft.clone(),
            network: self.network.clone(),
        }
    }

    pub(super) fn housekeeping(&self, raft_log: &RaftLog, config: &NodeConfig) -> Housekeeping {
        Housekeeping {
            member: self.node.member.clone(),
            ledger: self.ledger.clone(),
            raft_log: raft_log.clone(),
            raft: self.raft.clone(),
            network: self.network.clone(),
            pending: self.pending.clone(),
            halt: self.halt.clone(),
            disk: self.disk.clone(),
            metrics: self.metrics.clone(),
            nodes: self.registered_nodes.clone(),
            history: self.history.clone(),
            backups: BackupMonitor::from_config(config),
            keys: self.host.main.is_none().then_some(&config.secrets).and_then(KeyMonitor::start),
            tls: self.host.tls.clone(),
            config: Arc::new(config.clone()),
        }
    }
}
