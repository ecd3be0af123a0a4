//! The state of a member's copy of a record, and the uses that each state permits.
//!
//! | State | Shown | Matched | Used |
//! |---|---|---|---|
//! | `current` | yes | yes | yes |
//! | `uncovered` | with a mark | yes | no |
//! | `withdrawn`, `replaced` | with a mark | no | no |
//! | `expired`, `erased` | no | no | no |
//!
//! * *Shown*: the node displays the copy, and reports the read to the owner. A *mark* tells the
//!   reader that the copy is not current.
//! * *Matched*: a search that filters by finding can return the copy, and its files are served.
//! * *Used*: the copy is counted, used for training and delivered.

use crate::{names::named, records::WithdrawalReason};

named! {
    /// The state of a member's copy of one version of a record. The owner's document is a copy too.
    #[non_exhaustive]
    pub enum CopyState {
        /// The newest document of a record that the member owns, or that an agreement in force
        /// covers.
        Current = 0, "current";
        /// The newest document of a partner's record that no agreement in force covers.
        Uncovered = 1, "uncovered";
        /// The last document of a record that its owner has withdrawn.
        Withdrawn = 2, "withdrawn";
        /// A document that a correction has replaced.
        Replaced = 3, "replaced";
        /// A copy whose retention period has ended.
        Expired = 4, "expired";
        /// A copy that the member must not hold.
        Erased = 5, "erased";
    }
}

/// The facts that decide the state of a copy.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct CopyFacts {
    /// The reason for the withdrawal, if the record's newest version withdraws it.
    pub withdrawn: Option<WithdrawalReason>,
    /// Whether a newer version has replaced this copy's document.
    pub is_replaced: bool,
    /// Whether the member owns the record, or an agreement in force covers the version.
    pub is_covered: bool,
    /// Whether the record's owner or the member that holds the copy has ordered its erasure, or a
    /// required consent is missing.
    pub is_barred: bool,
    /// Whether the retention period has ended.
    pub is_expired: bool,
}

impl CopyFacts {
    /// Returns the state of the copy.
    pub fn state(self) -> CopyState {
        match self {
            CopyFacts { withdrawn: Some(WithdrawalReason::Rights), .. }
            | CopyFacts { is_barred: true, .. } => CopyState::Erased,
            CopyFacts { is_expired: true, .. } => CopyState::Expired,
            CopyFacts { is_replaced: true, .. } => CopyState::Replaced,
            CopyFacts { withdrawn: Some(_), .. } => CopyState::Withdrawn,
            CopyFacts { is_covered: true, .. } => CopyState::Current,
            _ => CopyState::Uncovered,
        }
    }
}

impl CopyState {
    /// Whether a node may store and show the document. Otherwise, the node erases it.
    pub fn is_readable(self) -> bool {
        !matches!(self, CopyState::Expired | CopyState::Erased)
    }

    /// Whether the document is still the owner's valid version, so that its findings and files
    /// count. It is not if the owner withdrew or replaced it, or if the copy is expired or erased.
    pub fn stands(self) -> bool {
        matches!(self, CopyState::Current | CopyState::Uncovered)
    }

    /// Whether the document may be delivered, and used for statistics, operator names, risk scores
    /// and training.
    pub fn is_usable(self) -> bool {
        self == CopyState::Current
    }
}
