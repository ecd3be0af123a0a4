//! Withholding: a party stops one partner operator's benefits at its own border. The
//! authorization's status stays the issuer's.
//!
//! A party's decisions on an operator are a record log among the operator's histories. Every proof
//! of a benefit lists those histories completely, so its holder cannot omit a withholding. A
//! verifier before release 0.5 cannot decode the log, and therefore never derives eligibility from
//! such a listing.
//!
//! A withholding also governs other operators that an alias joins with the withheld one. Their
//! histories get a [`JOINED`] mark, which earlier verifiers cannot decode either, and which makes
//! later ones require every listing of the question.
//!
//! The party's node records an *extension* for each operator that it knows to be linked with a
//! withheld one. An extension is an ordinary entry whose reference names its *source*, the operator
//! on which the supervisor decided. Lifting the source lifts its extensions. Lifting an extension
//! by itself is a *release*.

mod decisions;

use alloc::{format, string::String, vec::Vec};

use base64ct::{Base64Bcrypt, Encoding};
use minicbor::{Decode, Encode};

pub use self::decisions::Withholdings;
use super::{AsOf, HISTORY, Person, ReasonClass};
use crate::{
    cbor,
    hash::Hash,
    identity::MemberId,
    proof::{Record, RecordValue},
    records::RecordId,
    state::RecordLogEntry,
};

/// Last component of the key ([`HISTORY`], tag, party, `withheld`). No authorization number has
/// lower-case letters.
pub const WITHHELD: &[u8] = b"withheld";

/// Last component of the key ([`HISTORY`], tag, `-`, `joined`): a record log with one entry, a
/// withheld operator's tag.
pub const JOINED: &[u8] = b"joined";

/// Key of the record log of all parties' decisions, which nodes follow.
pub const WITHHOLDINGS: &[u8] = b"w";

/// Lowest result of the query `revision` at which the contract has the methods `withhold` and
/// `lift`.
pub const WITHHOLDING_REVISION: u32 = 4;

/// Lowest result of the query `revision` at which the contract has the method `extend`, and no
/// limit on the decisions.
pub const EXTENDING_REVISION: u32 = 5;

/// Maximum number of extensions that the contract lifts in the transaction that lifts their source,
/// which must emit an event for each. The party's node lifts any further extensions afterwards.
pub const MAX_LIFTED_TOGETHER: usize = 60;

/// The class of an entry that publishes no grounds. Released verifiers require a class that they
/// know.
pub const PLACEHOLDER_CLASS: ReasonClass = ReasonClass::Examination;

/// The start of an automatic entry's reference. The source's tag follows, in an alphabet that every
/// reference may have.
const AUTOMATIC: &str = "not-published/from/";

/// Arguments of the method `extend`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ExtendWithholding {
    /// The lookup tag of the linked operator.
    #[n(0)]
    pub operator: Hash,
    /// The lookup tag of an operator that a supervisor of the caller's member withholds.
    #[n(1)]
    pub source: Hash,
    /// An arrangement that the caller's member has accepted, and to which an issuer of the linked
    /// operator is a party.
    #[n(2)]
    pub mra: String,
    /// The number of the member's decisions on the linked operator that the node saw.
    #[n(3)]
    pub follows: u32,
    /// The period of an extension that has already ended. `None` extends the source's open
    /// withholding.
    #[n(4)]
    pub ended: Option<EndedPeriod>,
}

/// The effective times of an extension that has ended, as Unix time in milliseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct EndedPeriod {
    /// The start of the source's withholding.
    #[n(0)]
    pub since_ms: u64,
    /// The end of the source's withholding, or the earlier time of a release that cut the link.
    #[n(1)]
    pub until_ms: u64,
}

/// Arguments of the methods `withhold` and `lift`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ChangeWithholding {
    /// The operator's lookup tag.
    #[n(0)]
    pub operator: Hash,
    /// For `withhold`: an arrangement that the caller's member has accepted, and to which an issuer
    /// of the operator is a party. The withholding applies under all arrangements.
    #[n(1)]
    pub mra: Option<String>,
    /// Effective time, Unix time in milliseconds: at most 366 days ago, and not in the future.
    /// `None` for ledger time.
    #[n(2)]
    pub effective_ms: Option<u64>,
    /// The reason for the decision.
    #[n(3)]
    pub class: ReasonClass,
    /// The member's own reference for its decision, `[A-Za-z0-9./-]{0,64}`. Must not contain
    /// personal data.
    #[n(4)]
    pub reference: String,
    /// The member's control result on which the decision rests.
    #[n(5)]
    pub result: Option<RecordId>,
    /// The number of the member's decisions on the operator that the author saw. The call is
    /// refused if there are others.
    #[n(6)]
    pub follows: Option<u32>,
}

/// A party's decision to withhold or to lift. Also the payload of the events `aeo.withheld` and
/// `aeo.lifted`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Withholding {
    /// The operator's lookup tag.
    #[n(0)]
    pub operator: Hash,
    /// The member that decided.
    #[n(1)]
    pub party: MemberId,
    /// `false` if the decision lifts a withholding.
    #[n(2)]
    pub is_withheld: bool,
    /// Effective time, Unix time in milliseconds; never after the recording.
    #[n(3)]
    pub effective_ms: u64,
    /// The reason for the decision.
    #[n(4)]
    pub class: ReasonClass,
    /// The party's reference for its decision; may be empty.
    #[n(5)]
    pub reference: String,
    /// The party's control result on which the decision rests.
    #[n(6)]
    pub result: Option<RecordId>,
    /// The person who decided.
    #[n(7)]
    pub by: Person,
}

impl Withholding {
    /// Whether this is an extension, or the lifting of one together with its source.
    pub fn is_automatic(&self) -> bool {
        self.reference.starts_with(AUTOMATIC)
    }

    /// Returns the source of an automatic entry.
    pub fn source(&self) -> Option<Hash> {
        let tag = Base64Bcrypt::decode_vec(self.reference.strip_prefix(AUTOMATIC)?).ok()?;
        tag.try_into().ok().map(Hash)
    }

    /// Returns the automatic entry that repeats this decision for a linked operator.
    #[must_use]
    pub fn extended_to(&self, operator: Hash) -> Withholding {
        let reference = format!("{AUTOMATIC}{}", Base64Bcrypt::encode_string(&self.operator.0));
        Withholding { operator, class: PLACEHOLDER_CLASS, reference, result: None, ..self.clone() }
    }
}

/// A decision with its recorded time.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RecordedWithholding {
    /// Ledger time of recording, Unix time in milliseconds.
    pub recorded_ms: u64,
    /// The decision.
    pub decision: Withholding,
    /// Whether the entry is only [implied](Withholdings::imply). Its recorded time is then that of
    /// the decision or of the link.
    pub is_implied: bool,
}

impl RecordedWithholding {
    /// Decodes an entry of a record log.
    pub fn read(entry: &RecordLogEntry) -> Option<RecordedWithholding> {
        let decision = cbor::decode(&entry.payload).ok()?;
        Some(RecordedWithholding { recorded_ms: entry.time_ms, decision, is_implied: false })
    }

    /// Whether the decision was recorded and effective by the two times.
    pub fn applies(&self, as_of: AsOf) -> bool {
        self.recorded_ms <= as_of.recorded_ms && self.decision.effective_ms <= as_of.effective_ms
    }
}

/// Returns the decisions in a listed record; `None` unless it is a party's log of an operator.
pub fn read_log(record: &Record) -> Option<Vec<RecordedWithholding>> {
    let RecordValue::Log(entries) = &record.value else { return None };
    let components: Vec<_> = record.key.components().collect();
    let [kind, tag, party, last] = &components[..] else { return None };
    let read = |entry| {
        RecordedWithholding::read(entry)
            .filter(|it| it.decision.operator.0 == tag[..] && it.decision.party.as_bytes() == party)
    };
    (kind == HISTORY && last == WITHHELD).then(|| entries.iter().map(read).collect())?
}

/// Whether a listed record is the mark that an alias joins its operator with a withheld one.
pub fn is_joined_mark(record: &Record) -> bool {
    let components: Vec<_> = record.key.components().collect();
    matches!(&components[..], [kind, _, _, last] if kind == HISTORY && last == JOINED)
}

/// Whether a listed record is a party's log or a mark, which lie among an operator's histories.
pub fn concerns_withholding(record: &Record) -> bool {
    is_joined_mark(record) || read_log(record).is_some()
}
