//! The node's own condition: its link to a quorum, its disk, its clock, reasons to halt, its
//! problems, and metrics.

pub(super) mod clock;
pub(super) mod disk;
pub(super) mod halt;
pub(super) mod housekeeping;
pub(super) mod keys;
pub(super) mod link;
mod member_keys;
pub(super) mod metrics;
pub(super) mod problems;
pub(super) mod recoveries;
