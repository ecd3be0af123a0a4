//! The ledger: ordering, execution, attestation, snapshots, endorsement and governance tasks.
//!
//! A transaction passes through [`signer`], [`endorse`], [`submit`], [`raft`], [`log_writer`],
//! [`verify`] and [`apply`]; then [`waiters`] wakes its client. These modules never import
//! [`services`](super::services), which read the results.

pub(super) mod allow_list;
pub(super) mod apply;
pub(super) mod attest;
pub mod boot;
pub mod endorse;
pub(super) mod governance;
pub(super) mod history;
pub(super) mod introducer;
pub(super) mod log_writer;
pub(super) mod modules;
pub(super) mod outlet;
pub(super) mod own_calls;
pub(super) mod proposals;
pub(super) mod raft;
pub(super) mod reporter;
pub(super) mod seal_watch;
pub(super) mod sealer;
pub(super) mod signer;
pub(super) mod snapshots;
pub(super) mod submit;
pub(super) mod task_runner;
pub(super) mod tlog;
mod tree;
pub mod verify;
pub(super) mod waiters;
