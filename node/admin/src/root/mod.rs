//! Root statements and root calls: the files that members sign offline with their root keys.
//!
//! The rules are in [`precinto_protocol::governance`] and [`precinto_core::recovery`]. This module
//! reads and writes the files and the directories of stopped nodes. A refusal is an
//! [`Objection`](precinto_protocol::governance::Objection).

mod apply;
mod archive;
mod calls;
mod decision;
mod document;
mod draft;
mod heights;
mod seal;
mod storage;

pub use apply::{Outcome, RecoveryReport, apply};
pub use archive::newer_backup_warning;
pub(crate) use calls::list_names;
pub use calls::{
    NextKey, additional_channel_geneses, call_files, find_sibling_calls, is_signed_by_new_key,
    sign_calls, write_calls,
};
pub use decision::{Decision, NodeSummary};
pub(crate) use document::write_atomically;
pub use document::{Document, check_absent, write_new};
pub use draft::{draft_enable, draft_recovery, draft_repair, draft_root_replacement, sign};
pub use heights::{ComparedLedger, add_heights, measure_height, read_height};
pub use precinto_core::{recovery::StatementFile, root_seal::SealFile};
