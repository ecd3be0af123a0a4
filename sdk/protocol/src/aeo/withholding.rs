//! Withholding: a party to an arrangement stops granting benefits to one of a partner's operators
//! at its own border. This does not change the authorization's status, which the issuer controls.
//!
//! A party's decisions on an operator form a record log, stored under the same key prefix as the
//! operator's authorization histories. Every proof of a benefit lists all records under that
//! prefix, so the proof's holder cannot omit a withholding. Verifiers older than release 0.5 cannot
//! decode the log, so they never report such an operator as eligible.
//!
//! A withholding also applies to operators that are linked to the withheld operator by an alias. A
//! [`JOINED`] mark is stored under their prefixes. Older verifiers cannot decode the mark either.
//! When a newer verifier finds the mark, it requires the proof to list every prefix that the query
//! depends on. Otherwise, the proof's holder could omit the prefix that holds the withholding.
//!
//! The party's node records an *extension* for each operator that it knows to be linked to a
//! withheld operator. An extension is an ordinary log entry whose `reference` identifies its
//! *source*: the operator whose benefits a supervisor withheld. Lifting the source's withholding
//! also lifts its extensions. Lifting only an extension is called a *release*.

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

/// Last component of the key ([`HISTORY`], tag, party, `withheld`). It cannot collide with an
/// authorization number, because those have no lower-case letters.
pub const WITHHELD: &[u8] = b"withheld";

/// Last component of the key ([`HISTORY`], tag, `-`, `joined`), which marks an operator as linked
/// to a withheld operator. The value is a record log whose only entry is the withheld operator's
/// tag.
pub const JOINED: &[u8] = b"joined";

/// Key of the record log of all parties' decisions. Nodes read this log to learn of new decisions.
pub const WITHHOLDINGS: &[u8] = b"w";

/// First contract revision with the methods `withhold` and `lift`. The query `revision` returns a
/// contract's revision.
pub const WITHHOLDING_REVISION: u32 = 4;

/// First contract revision that has the method `extend` and does not limit the number of decisions.
pub const EXTENDING_REVISION: u32 = 5;

/// Maximum number of extensions that are lifted in the same transaction as their source. The limit
/// exists because each lifted extension emits an event. The party's node lifts the remaining
/// extensions afterwards.
pub const MAX_LIFTED_TOGETHER: usize = 60;

/// The reason class of an entry whose real reason is not published. An existing class is reused,
/// because released verifiers reject unknown classes.
pub const PLACEHOLDER_CLASS: ReasonClass = ReasonClass::Examination;

/// Prefix of the `reference` of an [automatic entry](Withholding::is_automatic). The rest is the
/// source's tag in bcrypt's Base64 alphabet, whose characters are all allowed in a reference.
const AUTOMATIC_PREFIX: &str = "not-published/from/";

/// Arguments of the method `extend`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ExtendWithholding {
    /// The lookup tag of the linked operator.
    #[n(0)]
    pub operator: Hash,
    /// The lookup tag of the source: the operator whose benefits were withheld by a supervisor of
    /// the caller's member.
    #[n(1)]
    pub source: Hash,
    /// Id of an arrangement that the caller's member has accepted. Its parties must include a
    /// member that certified the linked operator.
    #[n(2)]
    pub mra: String,
    /// The number of decisions in the member's log for the linked operator, as last seen by the
    /// node.
    #[n(3)]
    pub follows: u32,
    /// Set this field to record an extension that has already ended. That is needed, for example,
    /// if the node learns of the link between the two operators only after the source's withholding
    /// was lifted. With `None`, the call extends the source's current withholding.
    #[n(4)]
    pub ended: Option<EndedPeriod>,
}

/// The effective times of an extension that has ended, as Unix time in milliseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct EndedPeriod {
    /// The start of the source's withholding.
    #[n(0)]
    pub since_ms: u64,
    /// The end of the source's withholding. If a release (the lifting of only an extension) broke
    /// the link to the source before that end, this is the time of the release instead.
    #[n(1)]
    pub until_ms: u64,
}

/// Arguments of the methods `withhold` and `lift`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ChangeWithholding {
    /// The operator's lookup tag.
    #[n(0)]
    pub operator: Hash,
    /// For `withhold`: the id of an arrangement that the caller's member has accepted. Its parties
    /// must include a member that certified the operator. The withholding applies under all
    /// arrangements, not only under this one.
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
    /// The member's control result on which the decision is based.
    #[n(5)]
    pub result: Option<RecordId>,
    /// The number of decisions in the member's log for the operator, as last seen by the author.
    /// The call is refused if the log has changed since.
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
    /// The party's control result on which the decision is based.
    #[n(6)]
    pub result: Option<RecordId>,
    /// The person who decided.
    #[n(7)]
    pub by: Person,
}

impl Withholding {
    /// Whether this entry was generated automatically: it is an extension, or it lifts an extension
    /// because the source was lifted.
    pub fn is_automatic(&self) -> bool {
        self.reference.starts_with(AUTOMATIC_PREFIX)
    }

    /// Returns the source of an automatic entry.
    pub fn source(&self) -> Option<Hash> {
        let tag = Base64Bcrypt::decode_vec(self.reference.strip_prefix(AUTOMATIC_PREFIX)?).ok()?;
        tag.try_into().ok().map(Hash)
    }

    /// Returns the automatic entry that repeats this decision for a linked operator.
    #[must_use]
    pub fn extended_to(&self, operator: Hash) -> Withholding {
        let reference =
            format!("{AUTOMATIC_PREFIX}{}", Base64Bcrypt::encode_string(&self.operator.0));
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
    /// Whether the node [inferred this entry](Withholdings::imply) instead of reading it from the
    /// ledger. If so, `recorded_ms` is the later of two times: when the source's decision was
    /// recorded, and when the link to the source was recorded.
    pub is_implied: bool,
}

impl RecordedWithholding {
    /// Decodes an entry of a record log.
    pub fn read(entry: &RecordLogEntry) -> Option<RecordedWithholding> {
        let decision = cbor::decode(&entry.payload).ok()?;
        Some(RecordedWithholding { recorded_ms: entry.time_ms, decision, is_implied: false })
    }

    /// Whether the decision was recorded by `as_of.recorded_ms` and had taken effect by
    /// `as_of.effective_ms`.
    pub fn applies(&self, as_of: AsOf) -> bool {
        self.recorded_ms <= as_of.recorded_ms && self.decision.effective_ms <= as_of.effective_ms
    }
}

/// Decodes a state record as a party's log of decisions on one operator. Returns `None` for any
/// other record.
pub fn read_log(record: &Record) -> Option<Vec<RecordedWithholding>> {
    let RecordValue::Log(entries) = &record.value else { return None };
    let components: Vec<_> = record.key.components().collect();
    let [kind, tag, party, last] = &components[..] else { return None };
    let read = |entry| {
        RecordedWithholding::read(entry).filter(|recorded| {
            recorded.decision.operator.0 == tag[..] && recorded.decision.party.as_bytes() == party
        })
    };
    (kind == HISTORY && last == WITHHELD).then(|| entries.iter().map(read).collect())?
}

/// Whether a state record is a [`JOINED`] mark.
pub fn is_joined_mark(record: &Record) -> bool {
    let components: Vec<_> = record.key.components().collect();
    matches!(&components[..], [kind, _, _, last] if kind == HISTORY && last == JOINED)
}

/// Whether a state record is a log of decisions or a [`JOINED`] mark. Both share a key prefix with
/// the operator's authorization histories.
pub fn concerns_withholding(record: &Record) -> bool {
    is_joined_mark(record) || read_log(record).is_some()
}
