//! The progress of the indexes that a node builds in memory.

pub use precinto_wire::ledger::LoadProgress;
