//! Public facts and calls of the contract `models`, the registry of a member's risk models.
//!
//! A model's record is its *model card*, a description that never changes. Each change of the
//! [`ModelStatus`] is a new version with the same commitment. Besides the keys of all
//! [notarized records](super), the state has:
//!
//! | key | value |
//! |---|---|
//! | ([`ACTIVE`], member) | [`RecordId`] of the member's active model; absent if none is active |
//! | ([`AUTHOR`], member, id) | the [`Person`](crate::aeo::Person) who registered the model |

use minicbor::{Decode, Encode};

use super::{RecordId, Version};
use crate::names::named;

/// Name of the contract.
pub const CONTRACT: &str = "models";
/// First component of the key of a member's active model.
pub const ACTIVE: &[u8] = b"a";
/// First component of the keys of the models' authors.
pub const AUTHOR: &[u8] = b"u";

named! {
    /// Stage in the life cycle of a model.
    pub enum ModelStatus {
        /// Registered and never activated.
        Candidate = 0, "candidate";
        /// Approved by a second person; the member's nodes score with this model by default.
        Active = 1, "active";
        /// Withdrawn from use, or replaced by another model.
        Retired = 2, "retired";
    }
}

impl ModelStatus {
    /// Returns the status name to display for `version`.
    ///
    /// A model that runs outside the nodes never becomes `Active`, so its approval adds another
    /// version with the status `Candidate`. Apart from version 1, a `Candidate` version is either
    /// such an approval or a withdrawal. This function returns `approved` for the approval.
    #[doc(hidden)]
    pub fn name_in<F>(self, version: &Version<F>) -> &'static str {
        let is_approval_version = version.number > 1 && version.withdrawn.is_none();
        if self == ModelStatus::Candidate && is_approval_version { "approved" } else { self.name() }
    }
}

/// Public facts of a model.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ModelFacts {
    /// Status of the model.
    #[n(0)]
    pub status: ModelStatus,
}

/// Arguments of the methods `activate` and `retire`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ChangeStatus {
    /// Id of a model of the caller's member.
    #[n(0)]
    pub id: RecordId,
}
