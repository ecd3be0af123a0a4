//! Four-eyes approval (maker-checker): revoking or annulling an authorization needs two persons of
//! its member.

use alloc::string::String;

use minicbor::{Decode, Encode};

use super::{Action, ReasonClass};
use crate::{
    call::Signer,
    hash::Hash,
    identity::{KeyId, MemberId},
    transaction::TransactionId,
};

/// Time allowed for approving a pending action: seven days of ledger time. The limit prevents a
/// forgotten action from taking effect long after its reason has ceased.
pub const PENDING_FOR_MS: u64 = 7 * super::DAY_MS;

/// A person as the ledger identifies them: a key, and a pseudonym if a node signed for an officer.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Person {
    /// The signing key.
    #[n(0)]
    pub key_id: KeyId,
    /// Pseudonym of the officer for whom a node signed.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub pseudonym: Option<[u8; 16]>,
}

impl Person {
    /// Returns the person that a signer represents.
    pub fn of(signer: &Signer) -> Person {
        Person { key_id: signer.key_id, pseudonym: signer.pseudonym }
    }

    /// Whether `self` and `other` are different persons. If both have pseudonyms, the pseudonyms
    /// are compared, whichever nodes signed. Otherwise, the keys are compared.
    pub fn is_other_than(&self, other: &Person) -> bool {
        match (self.pseudonym, other.pseudonym) {
            (Some(one), Some(another)) => one != another,
            _ => self.key_id != other.key_id,
        }
    }
}

/// A revocation or annulment that awaits approval by a second person of the member. Also the
/// payload of the events `aeo.proposed` and `aeo.declined`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PendingAction {
    /// The operator's lookup tag.
    #[n(0)]
    pub operator: Hash,
    /// The member that granted the authorization.
    #[n(1)]
    pub member: MemberId,
    /// The authorization's number.
    #[n(2)]
    pub number: String,
    /// `Revoke` or `Annul`.
    #[n(3)]
    pub action: Action,
    /// Effective time of the action, Unix time in milliseconds; `None` for the time of approval.
    #[n(4)]
    pub effective_ms: Option<u64>,
    /// The reason for the action.
    #[n(5)]
    pub class: ReasonClass,
    /// The member's reference for its decision.
    #[n(6)]
    pub reference: String,
    /// The proposer, who may decline the action but not approve it.
    #[n(7)]
    pub proposed_by: Person,
    /// Id of the proposing transaction. It must be passed to `approve` or `decline`.
    #[n(8)]
    pub proposal: TransactionId,
    /// Ledger time of the proposal.
    #[n(9)]
    pub proposed_ms: u64,
    /// Last ledger time at which the action can be approved.
    #[n(10)]
    pub expires_ms: u64,
}

/// Arguments of the methods `approve` and `decline`. `number` alone identifies the authorization,
/// because a member never reuses a number.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Decide {
    /// The authorization's number.
    #[n(0)]
    pub number: String,
    /// Id of the proposing transaction. It ensures that the caller decides on the proposal that
    /// they saw.
    #[n(1)]
    pub proposal: TransactionId,
}
