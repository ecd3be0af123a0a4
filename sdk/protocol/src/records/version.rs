//! Versions of a record, and the calls that make them. `F` are the facts of the record's kind.

use alloc::vec::Vec;

use minicbor::{Decode, Decoder, Encode, decode};

use super::RecordId;
use crate::{hash::Hash, identity::MemberId, names::named};

named! {
    /// Why a record no longer counts.
    pub enum WithdrawalReason {
        /// It was made in error: of another consignment, or never meant to be filed.
        Mistake = 0, "mistake";
        /// The same is recorded under another id.
        Duplicate = 1, "duplicate";
        /// A review, an appeal or a court came to another result.
        Overturned = 2, "overturned";
        /// The owner may no longer use or share the record.
        Rights = 3, "rights";
    }
}

/// A version of a record as the state and the record log keep it. Also the payload of the events
/// `<contract>.notarized`, `.corrected`, `.agreed` and `.withdrawn`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Version<F> {
    /// The member that owns the record.
    #[n(0)]
    pub member: MemberId,
    /// The record's id.
    #[n(1)]
    pub id: RecordId,
    /// Its number: 1 for the first. It stands in the record log at the index before.
    #[n(2)]
    pub number: u32,
    /// Commitment of the private record.
    #[n(3)]
    pub commitment: Hash,
    /// Hash of the schema under which the owner says the record is valid.
    #[n(4)]
    pub schema: Hash,
    /// Lookup tags, sorted, unique.
    #[n(5)]
    pub tags: Vec<Hash>,
    /// What everybody may know.
    #[n(6)]
    pub facts: F,
    /// The other members whose people signed the call or agreed with it, sorted, unique.
    #[n(7)]
    pub endorsed_by: Vec<MemberId>,
    /// Ledger time, milliseconds since 1970.
    #[n(8)]
    pub recorded_ms: u64,
    /// Present if the record was withdrawn, for ever; all else is then as in the version before.
    #[n(9)]
    pub withdrawn: Option<WithdrawalReason>,
    /// Pseudonym of the other person of the owner who approved this version, as the owner's node says; absent if one
    /// person was enough.
    #[cbor(n(10), with = "minicbor::bytes")]
    pub approved_by: Option<[u8; 16]>,
}

impl<F> Version<F> {
    /// The same with other facts.
    pub fn map<G>(self, facts: impl FnOnce(F) -> G) -> Version<G> {
        let Version {
            member,
            id,
            number,
            commitment,
            schema,
            tags,
            facts: before,
            endorsed_by,
            recorded_ms,
            withdrawn,
            approved_by,
        } = self;
        Version {
            member,
            id,
            number,
            commitment,
            schema,
            tags,
            facts: facts(before),
            endorsed_by,
            recorded_ms,
            withdrawn,
            approved_by,
        }
    }
}

/// Facts of any kind, passed over: for who asks about the rest of a [`Version`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct AnyFacts;

impl<'b, C> Decode<'b, C> for AnyFacts {
    fn decode(d: &mut Decoder<'b>, _: &mut C) -> Result<Self, decode::Error> {
        d.skip().map(|()| AnyFacts)
    }
}

/// Method `notarize`: the first version of a record of the author's member.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Notarize<F> {
    /// An id that the member has not used in this contract.
    #[n(0)]
    pub id: RecordId,
    /// Commitment of the private record.
    #[n(1)]
    pub commitment: Hash,
    /// Hash of the schema under which the record is valid.
    #[n(2)]
    pub schema: Hash,
    /// At most [`super::MAX_TAGS`] lookup tags, sorted, unique.
    #[n(3)]
    pub tags: Vec<Hash>,
    /// What everybody may know.
    #[n(4)]
    pub facts: F,
    /// Pseudonym of another person of the member who approved it: only where a node signs for an officer, who is the
    /// first one.
    #[cbor(n(5), with = "minicbor::bytes")]
    pub approved_by: Option<[u8; 16]>,
}

/// Method `correct`: a new version of a record, in full.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Correct<F> {
    /// Number of the newest version, which it supersedes: so that nobody corrects what he has not
    /// seen.
    #[n(0)]
    pub supersedes: u32,
    /// The new version.
    #[n(1)]
    pub version: Notarize<F>,
}

/// Method `agree` (`reference-data` alone): the author's member agrees with the annotations of another member's
/// record. That is a version of its own, with the same commitment.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Agree {
    /// The member that owns it.
    #[n(0)]
    pub member: MemberId,
    /// The record's id.
    #[n(1)]
    pub id: RecordId,
    /// Commitment of the newest version: so that nobody agrees with what he has not seen.
    #[n(2)]
    pub commitment: Hash,
}

/// Method `withdraw`: the record no longer counts, for ever. It stays visible.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Withdraw {
    /// The record's id.
    #[n(0)]
    pub id: RecordId,
    /// Why.
    #[n(1)]
    pub reason: WithdrawalReason,
    /// As [`Notarize::approved_by`].
    #[cbor(n(2), with = "minicbor::bytes")]
    pub approved_by: Option<[u8; 16]>,
}

/// Method `withdraw`, on condition that the record has not changed.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
#[non_exhaustive]
pub struct WithdrawNewest {
    /// Number of the version that must be the newest.
    #[n(0)]
    pub follows: u32,
    /// The withdrawal.
    #[n(1)]
    pub withdrawal: Withdraw,
}

impl WithdrawNewest {
    /// Name of a query that succeeds if the contract's module accepts these arguments.
    pub const QUERY: &str = "withdraws-newest";

    /// Creates the arguments.
    pub fn new(follows: u32, withdrawal: Withdraw) -> WithdrawNewest {
        WithdrawNewest { follows, withdrawal }
    }
}
