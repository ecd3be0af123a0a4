//! Metrics of the databases and their disk.

use precinto_storage::DatabaseMetrics;
use prometheus::{Histogram, IntGauge, IntGaugeVec, Result};

use super::register::Registrar;
use crate::node::health::disk::FreeSpace;

/// Histogram buckets for the duration of a Raft log write.
const LOG_WRITE_SECONDS: &[f64] =
    &[0.0005, 0.001, 0.002, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1.0, 5.0];

pub(in crate::node) struct StorageMetrics {
    bytes: IntGaugeVec,
    write_stalled: IntGaugeVec,
    /// Time of one synced write of the Raft log.
    pub raft_log_write_seconds: Histogram,
    disk_free: IntGauge,
    disk_full: IntGauge,
}

impl StorageMetrics {
    pub(super) fn register(registrar: &Registrar<'_>) -> Result<StorageMetrics> {
        Ok(StorageMetrics {
            bytes: registrar.gauges(
                "precinto_storage_bytes",
                "Size of a store's files.",
                &["store"],
            )?,
            write_stalled: registrar.gauges(
                "precinto_storage_write_stalled",
                "1 while a store stalls writes because compaction is behind.",
                &["store"],
            )?,
            raft_log_write_seconds: registrar.histogram(
                "precinto_log_write_seconds",
                "Duration of a synced Raft log write.",
                LOG_WRITE_SECONDS,
            )?,
            disk_free: registrar.gauge(
                "precinto_disk_free_bytes",
                "Free space on the fullest disk that the node writes to.",
            )?,
            disk_full: registrar.gauge(
                "precinto_disk_full",
                "1 while the node refuses writes for lack of disk space.",
            )?,
        })
    }

    pub(in crate::node) fn observe_database(&self, name: &str, metrics: DatabaseMetrics) {
        self.bytes.with_label_values(&[name]).set(metrics.bytes as i64);
        self.write_stalled.with_label_values(&[name]).set(i64::from(metrics.write_stalled));
    }

    pub(in crate::node) fn set_free_space(&self, space: &FreeSpace) {
        self.disk_free.set(space.free_bytes as i64);
        self.disk_full.set(i64::from(space.is_full));
    }
}
