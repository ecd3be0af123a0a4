//! The node's own condition: its disk, its clock, reasons to halt, and metrics.

pub(super) mod clock;
pub(super) mod disk;
pub(super) mod halt;
pub(super) mod housekeeping;
pub(super) mod metrics;
