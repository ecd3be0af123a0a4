//! Audits a whole ledger by executing it again, without trusting any single node.
//!
//! A [`Finding`] here is a discrepancy that the audit detects, not the outcome of a control.
//!
//! # Mental model
//! ```text
//!  source --ranges--> prepare --blocks--> execute --> the auditor's own ledger, findings
//!    |              (signatures, all cores)             |
//!    +--the members' checkpoints---------------------> compare
//! ```
//! A [`Source`] supplies blocks, contract modules and checkpoints, all untrusted.
//! [`precinto_core::audit`] implements the steps. This module supplies the threads, and the
//! directory from which an interrupted audit resumes:
//!
//! ```text
//! genesis.cbor     the channel's genesis
//! data/            the auditor's ledger
//! code/            contract modules, by hash
//! findings/        what differs, with evidence
//! recoveries.json  the recoveries in the ledger, if there are any
//! ```

mod auditor;
mod dry_run;
mod findings;
mod pipeline;
mod source;
mod summary;

pub(crate) use auditor::{AUDITOR_NODE_ID, CODE_DIRECTORY, DATA_DIRECTORY};
pub use auditor::{Auditor, OnProgress};
pub use dry_run::{Difference, DryRun};
pub use findings::Finding;
pub use source::{RunningNode, Source, StoppedNode, UnusableSource};
pub use summary::{AuditedRecovery, SignerProgress, Summary, Verdict};
