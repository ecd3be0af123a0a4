//! Queries about many operators, served from the node's in-memory register (`precinto_register`).

pub(super) mod changes;
pub(super) mod check;
pub(super) mod declarations;
pub(super) mod dismissing;
pub(super) mod firms;
pub(super) mod list;
pub(super) mod missing;
pub(super) mod operator_findings;
pub(super) mod spellings;
pub(super) mod watch;
pub(super) mod withholdings;
