//! Describes the state of the ledger, and the times, to which a result applies.

use precinto_ports::{NodeError, NodePort};
use precinto_protocol::aeo;
use precinto_wire::ledger::{AsKnown, AsOf};

use crate::clock::now_ms;

/// Methods of [`AsOf`] that need the node or the protocol crate. They are defined here because
/// `precinto-wire` depends on neither.
pub trait AsOfExt: Sized {
    /// Describes the state at a height with its ledger time.
    fn new(node: &dyn NodePort, height: u64, time_ms: u64) -> Self;

    /// Describes the state at this node's newest block. Any later read is at least that recent.
    fn newest(node: &dyn NodePort) -> impl Future<Output = Result<Self, NodeError>> + Send;

    /// Returns the effective time and the recorded time to use when a query asks about the present.
    fn current_times(self) -> aeo::AsOf;
}

impl AsOfExt for AsOf {
    fn new(node: &dyn NodePort, height: u64, time_ms: u64) -> AsOf {
        AsOf { height, time_ms, age_ms: now_ms().saturating_sub(time_ms), cut_off: node.cut_off() }
    }

    async fn newest(node: &dyn NodePort) -> Result<AsOf, NodeError> {
        let status = node.status().await?;
        Ok(AsOf::new(node, status.height, status.time_ms))
    }

    fn current_times(self) -> aeo::AsOf {
        aeo::AsOf { effective_ms: self.now_ms(), recorded_ms: self.time_ms }
    }
}

/// The conversions between [`AsKnown`] and the protocol's pair of times.
pub trait AsKnownExt {
    /// Combines a ledger state with the requested times. The recorded time is capped at the time of
    /// that state, which contains nothing later.
    fn new(as_of: AsOf, requested: aeo::AsOf) -> Self;

    /// Returns the effective and the recorded time.
    fn times(self) -> aeo::AsOf;
}

impl AsKnownExt for AsKnown {
    fn new(as_of: AsOf, requested: aeo::AsOf) -> AsKnown {
        let known_ms = requested.recorded_ms.min(as_of.time_ms);
        AsKnown { as_of, effective_ms: requested.effective_ms, known_ms }
    }

    fn times(self) -> aeo::AsOf {
        aeo::AsOf { effective_ms: self.effective_ms, recorded_ms: self.known_ms }
    }
}
