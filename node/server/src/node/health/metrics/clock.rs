//! Metrics of clocks.

use std::collections::BTreeMap;

use precinto_protocol::identity::NodeId;
use prometheus::{GaugeVec, IntGauge, Result};

use super::register::Registrar;

pub(in crate::node) struct ClockMetrics {
    offset: GaugeVec,
    /// 1 while this node's clock is wrong.
    pub is_wrong: IntGauge,
}

impl ClockMetrics {
    pub(super) fn register(registrar: &Registrar<'_>) -> Result<ClockMetrics> {
        Ok(ClockMetrics {
            offset: registrar.float_gauges(
                "precinto_clock_offset_seconds",
                "How far this node's clock is ahead of another node's.",
                &["node"],
            )?,
            is_wrong: registrar.gauge(
                "precinto_clock_off",
                "1 if this node's clock is over 10 s off from a majority of the voters.",
            )?,
        })
    }

    /// Replaces all offset series. `offsets` maps each peer that replied to how far this node's
    /// clock is ahead of it, in milliseconds.
    pub(in crate::node) fn observe(&self, offsets: &BTreeMap<NodeId, i64>) {
        self.offset.reset();
        for (node, ms) in offsets {
            self.offset.with_label_values(&[node.to_string()]).set(*ms as f64 / 1000.0);
        }
    }
}
