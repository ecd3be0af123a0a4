//! Metrics of blocks and their transactions.

use std::time::{Duration, Instant};

use parking_lot::Mutex;
use precinto_execution::{BlockEffects, ItemResult};
use precinto_protocol::outcome::Outcome;
use prometheus::{Histogram, IntCounter, IntCounterVec, IntGauge, Result};

use super::register::Registrar;

const EXECUTION_SECONDS_BUCKETS: &[f64] =
    &[0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.5];
/// Buckets of the block interval. An idle network creates one empty block a minute.
const INTERVAL_SECONDS_BUCKETS: &[f64] =
    &[0.002, 0.005, 0.01, 0.025, 0.1, 0.5, 1.0, 10.0, 60.0, 90.0];
/// Buckets of the block size, up to the maximum size.
const BLOCK_BYTES_BUCKETS: &[f64] =
    &[512.0, 2048.0, 8192.0, 32_768.0, 131_072.0, 262_144.0, 524_288.0, 1_048_576.0];

/// Outcome labels. Each counter is exported as zero from the start, so that Prometheus sees its
/// first increase.
const OUTCOMES: [&str; 5] = ["committed", "rejected", "void", "expired", "duplicate"];

pub(in crate::node) struct LedgerMetrics {
    transactions: IntCounterVec,
    blocks: IntCounter,
    block_seconds: Histogram,
    block_bytes: Histogram,
    block_interval: Histogram,
    last_block_at: Mutex<Option<Instant>>,
    height: IntGauge,
    time: IntGauge,
    log_size: IntGauge,
    history_missing: IntGauge,
    history_replayed: IntGauge,
}

impl LedgerMetrics {
    pub(super) fn register(registrar: &Registrar<'_>) -> Result<LedgerMetrics> {
        let transactions = registrar.counters(
            "precinto_transactions_total",
            "Items of executed blocks, by outcome.",
            &["outcome"],
        )?;
        for outcome in OUTCOMES {
            transactions.with_label_values(&[outcome]);
        }
        Ok(LedgerMetrics {
            transactions,
            blocks: registrar.counter("precinto_blocks_total", "Blocks executed since startup.")?,
            block_seconds: registrar.histogram(
                "precinto_block_seconds",
                "Time to execute and commit a block.",
                EXECUTION_SECONDS_BUCKETS,
            )?,
            block_bytes: registrar.histogram(
                "precinto_block_bytes",
                "Size of a block.",
                BLOCK_BYTES_BUCKETS,
            )?,
            block_interval: registrar.histogram(
                "precinto_block_interval_seconds",
                "Time between two executed blocks.",
                INTERVAL_SECONDS_BUCKETS,
            )?,
            last_block_at: Mutex::new(None),
            height: registrar.gauge("precinto_height", "Height of the newest executed block.")?,
            time: registrar
                .gauge("precinto_ledger_time_seconds", "Ledger time of the newest block.")?,
            log_size: registrar.gauge("precinto_log_size", "Leaves in the log.")?,
            history_missing: registrar.gauge(
                "precinto_history_missing_blocks",
                "Earlier blocks that the ledger lacks.",
            )?,
            history_replayed: registrar.gauge(
                "precinto_history_replayed_height",
                "Height that the replay of earlier blocks has reached.",
            )?,
        })
    }

    /// Records that a block of `bytes` bytes was executed and committed.
    pub(in crate::node) fn observe_block(
        &self,
        effects: &BlockEffects,
        bytes: usize,
        elapsed: Duration,
    ) {
        self.blocks.inc();
        self.block_seconds.observe(elapsed.as_secs_f64());
        self.block_bytes.observe(bytes as f64);
        let now = Instant::now();
        let last = self.last_block_at.lock().replace(now);
        if let Some(last) = last {
            self.block_interval.observe(now.duration_since(last).as_secs_f64());
        }
        self.set_head(effects.height, effects.time_ms, effects.log.size());
        let outcomes = effects.outcomes.iter();
        let committed = outcomes.filter(|(_, record)| record.outcome == Outcome::Committed).count();
        let rejected = effects.outcomes.len() - committed;
        for (outcome, count) in [("committed", committed), ("rejected", rejected)] {
            if count > 0 {
                self.transactions.with_label_values(&[outcome]).inc_by(count as u64);
            }
        }
        for item_result in &effects.item_results {
            let label = match item_result {
                ItemResult::Executed(_) => continue,
                ItemResult::Void(_) => "void",
                ItemResult::Expired(_) => "expired",
                ItemResult::Duplicate(_) => "duplicate",
            };
            self.transactions.with_label_values(&[label]).inc();
        }
    }

    /// Records the progress of the backfill, which fetches and replays the blocks from before a
    /// snapshot.
    pub(in crate::node) fn set_backfill_progress(&self, missing_blocks: u64, replayed_height: u64) {
        self.history_missing.set(missing_blocks as i64);
        self.history_replayed.set(replayed_height as i64);
    }

    /// Sets the gauges for the ledger's height, time and log size. Also called periodically, so
    /// that they are correct after a restart or a snapshot installation.
    pub(in crate::node) fn set_head(&self, height: u64, time_ms: u64, log_size: u64) {
        self.height.set(height as i64);
        self.time.set((time_ms / 1000) as i64);
        self.log_size.set(log_size as i64);
    }
}
