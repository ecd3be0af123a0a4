//! Auditing a whole ledger, for whoever trusts no single node.
//!
//! # Mental model
//! ```text
//!  source --ranges--> prepare --blocks--> execute --> the auditor's own ledger, findings
//!    |              (signatures, all cores)             |
//!    +--the members' checkpoints---------------------> compare
//! ```
//! A [`Source`] hands out blocks, contract modules and checkpoints; nothing of it is believed. The steps
//! are [`precinto_core::audit`]'s. Here are the threads between them, and the directory in which an audit
//! goes on when it is started again:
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

pub use auditor::{Auditor, Told};
pub(crate) use auditor::{CODE_DIRECTORY, DATA_DIRECTORY, NOBODY};
pub use dry_run::{Difference, DryRun};
pub use findings::Finding;
pub use source::{RunningNode, Source, StoppedNode, Unusable};
pub use summary::{Recovered, Summary, Verdict, Vouched};
