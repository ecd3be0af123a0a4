//! Versions of a record, and the calls that create them. `F` is the type of the record's public
//! facts.

use alloc::vec::Vec;

use minicbor::{Decode, Decoder, Encode, decode};

use super::RecordId;
use crate::{hash::Hash, identity::MemberId, names::named};

named! {
    /// The reason why a record was withdrawn.
    pub enum WithdrawalReason {
        /// The record was filed in error: it concerns another consignment, or was never meant to be
        /// filed.
        Mistake = 0, "mistake";
        /// The same content is recorded under another id.
        Duplicate = 1, "duplicate";
        /// A review, an appeal or a court reached a different result.
        Overturned = 2, "overturned";
        /// The owner may no longer use or share the record.
        Rights = 3, "rights";
    }
}

/// A version of a record, as stored in the state and in the record log. Also the payload of the
/// events `<contract>.notarized`, `.corrected`, `.agreed` and `.withdrawn`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Version<F> {
    /// The member that owns the record.
    #[n(0)]
    pub member: MemberId,
    /// The record's id.
    #[n(1)]
    pub id: RecordId,
    /// The version number, from 1. The version's index in the record log is `number - 1`.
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
    /// The public facts of the record.
    #[n(6)]
    pub facts: F,
    /// The other members whose staff signed the call or agreed with it: sorted, unique.
    #[n(7)]
    pub endorsed_by: Vec<MemberId>,
    /// Ledger time of recording, Unix time in milliseconds.
    #[n(8)]
    pub recorded_ms: u64,
    /// The reason, if the record is withdrawn. Withdrawal is permanent, and keeps the commitment,
    /// tags and facts.
    #[n(9)]
    pub withdrawn: Option<WithdrawalReason>,
    /// Pseudonym of the person who approved this version, as stated by the owner's node; absent if
    /// four-eyes approval was not required.
    #[cbor(n(10), with = "minicbor::bytes")]
    pub approved_by: Option<[u8; 16]>,
}

impl<F> Version<F> {
    /// Returns this version with its facts converted by `facts`.
    pub fn map<G>(self, facts: impl FnOnce(F) -> G) -> Version<G> {
        let Version {
            member,
            id,
            number,
            commitment,
            schema,
            tags,
            facts: old_facts,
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
            facts: facts(old_facts),
            endorsed_by,
            recorded_ms,
            withdrawn,
            approved_by,
        }
    }
}

/// A placeholder that skips facts of any kind during decoding. Use it to read the other fields of a
/// [`Version`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct AnyFacts;

impl<'b, C> Decode<'b, C> for AnyFacts {
    fn decode(d: &mut Decoder<'b>, _: &mut C) -> Result<Self, decode::Error> {
        d.skip().map(|()| AnyFacts)
    }
}

/// Arguments of the method `notarize`, which creates a record's first version. The author's member
/// becomes the owner.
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
    /// The public facts of the record.
    #[n(4)]
    pub facts: F,
    /// Pseudonym of the approver in four-eyes approval. Allowed only if a node signs the call on
    /// behalf of the officer who made the change.
    #[cbor(n(5), with = "minicbor::bytes")]
    pub approved_by: Option<[u8; 16]>,
}

/// Arguments of the method `correct`, which adds a complete new version of a record.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Correct<F> {
    /// Number of the newest version, which this one supersedes. It ensures that the author has seen
    /// that version.
    #[n(0)]
    pub supersedes: u32,
    /// The new version.
    #[n(1)]
    pub version: Notarize<F>,
}

/// Arguments of the method `agree` (`reference-data` only): the author's member agrees with the
/// annotations of another member's record. This creates a new version with the same commitment.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Agree {
    /// The member that owns the record.
    #[n(0)]
    pub member: MemberId,
    /// The record's id.
    #[n(1)]
    pub id: RecordId,
    /// Commitment of the newest version. It ensures that the author agrees with the content that
    /// they saw.
    #[n(2)]
    pub commitment: Hash,
}

/// Arguments of the method `withdraw`, which permanently invalidates a record. The record stays
/// listed on the ledger.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Withdraw {
    /// The record's id.
    #[n(0)]
    pub id: RecordId,
    /// The reason for the withdrawal.
    #[n(1)]
    pub reason: WithdrawalReason,
    /// See [`Notarize::approved_by`].
    #[cbor(n(2), with = "minicbor::bytes")]
    pub approved_by: Option<[u8; 16]>,
}

/// Alternative arguments of the method `withdraw`. With them, the contract withdraws the record
/// only if its newest version is the one that the caller expects.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
#[non_exhaustive]
pub struct WithdrawNewest {
    /// The expected number of the record's newest version. The call is refused if the actual number
    /// differs.
    #[n(0)]
    pub follows: u32,
    /// The withdrawal.
    #[n(1)]
    pub withdrawal: Withdraw,
}

impl WithdrawNewest {
    /// Name of the query that tests whether the installed contract supports [`WithdrawNewest`]. The
    /// query succeeds if it does.
    pub const QUERY: &str = "withdraws-newest";

    /// Creates the arguments.
    pub fn new(follows: u32, withdrawal: Withdraw) -> WithdrawNewest {
        WithdrawNewest { follows, withdrawal }
    }
}
