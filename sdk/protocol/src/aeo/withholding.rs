//! Withholding: a party stops one partner operator's benefits at its own border. The authorization's status stays the
//! issuer's.
//!
//! A party's decisions on an operator are a record log among the operator's histories. Every proof of a benefit lists those
//! histories completely, so its holder cannot omit a withholding. A verifier before release 0.5 cannot decode the log, and
//! therefore never derives eligibility from such a listing.
//!
//! A withholding also governs other operators that an alias joins with the withheld one. Their histories get a [`JOINED`]
//! mark, which earlier verifiers cannot decode either, and which makes later ones require every listing of the question.

use alloc::{collections::BTreeMap, string::String, vec::Vec};

use minicbor::{Decode, Encode};

use super::{AsOf, HISTORY, Person, ReasonClass};
use crate::{
    cbor,
    hash::Hash,
    identity::MemberId,
    proof::{Record, RecordValue},
    records::RecordId,
    state::RecordLogEntry,
};

/// Last component of the key ([`HISTORY`], tag, party, `withheld`). No authorization number has lower-case letters.
pub const WITHHELD: &[u8] = b"withheld";

/// Last component of the key ([`HISTORY`], tag, `-`, `joined`): a record log with one entry, a withheld operator's tag.
pub const JOINED: &[u8] = b"joined";

/// Key of the record log of all parties' decisions, which nodes follow.
pub const WITHHOLDINGS: &[u8] = b"w";

/// Lowest result of the query `revision` at which the contract has the methods `withhold` and `lift`.
pub const WITHHOLDING_REVISION: u32 = 4;

/// Arguments of the methods `withhold` and `lift`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ChangeWithholding {
    /// The operator's lookup tag.
    #[n(0)]
    pub operator: Hash,
    /// For `withhold`: an arrangement that the caller's member has accepted, and to which an issuer of the operator is a
    /// party. The withholding applies under all arrangements.
    #[n(1)]
    pub mra: Option<String>,
    /// Effective time, Unix time in milliseconds: at most 366 days ago, and not in the future. `None` for ledger time.
    #[n(2)]
    pub effective_ms: Option<u64>,
    /// The reason for the decision.
    #[n(3)]
    pub class: ReasonClass,
    /// The member's own reference for its decision, `[A-Za-z0-9./-]{0,64}`. Must not contain personal data.
    #[n(4)]
    pub reference: String,
    /// The member's control result on which the decision rests.
    #[n(5)]
    pub result: Option<RecordId>,
    /// The number of the member's decisions on the operator that the author saw. The call is refused if there are others.
    #[n(6)]
    pub follows: Option<u32>,
}

/// A party's decision to withhold or to lift. Also the payload of the events `aeo.withheld` and `aeo.lifted`.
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

/// A decision with its recorded time.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RecordedWithholding {
    /// Ledger time of recording, Unix time in milliseconds.
    pub recorded_ms: u64,
    /// The decision.
    pub decision: Withholding,
}

impl RecordedWithholding {
    /// Decodes an entry of a record log.
    pub fn read(entry: &RecordLogEntry) -> Option<RecordedWithholding> {
        let decision = cbor::decode(&entry.payload).ok()?;
        Some(RecordedWithholding { recorded_ms: entry.time_ms, decision })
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

/// Decisions by operator and party.
#[derive(Clone, Debug, Default)]
pub struct Withholdings {
    logs: BTreeMap<Hash, BTreeMap<MemberId, Vec<RecordedWithholding>>>,
    /// The recorded times, in the order of [`Withholdings::push`].
    recorded: Vec<u64>,
}

impl Withholdings {
    /// Adds a decision. Those of one party on one operator must come in the order of their recording.
    pub fn push(&mut self, entry: RecordedWithholding) {
        self.recorded.push(entry.recorded_ms);
        let of_operator = self.logs.entry(entry.decision.operator).or_default();
        of_operator.entry(entry.decision.party.clone()).or_default().push(entry);
    }

    /// Returns the recorded time of every decision, in the order in which they were added.
    pub fn recorded(&self) -> &[u64] {
        &self.recorded
    }

    /// Returns all logs, by operator and party. No log is empty.
    pub fn logs(&self) -> impl Iterator<Item = &[RecordedWithholding]> {
        self.logs.values().flat_map(BTreeMap::values).map(Vec::as_slice)
    }

    /// Returns the party's last recorded decision on an operator that [applies](RecordedWithholding::applies).
    pub fn deciding(
        &self,
        operator: &Hash,
        party: &str,
        as_of: AsOf,
    ) -> Option<&RecordedWithholding> {
        self.logs.get(operator)?.get(party)?.iter().rfind(|it| it.applies(as_of))
    }

    /// Returns the party's decision that governs an authorization of the operator `own`: a withholding in force, or else the
    /// latest lifting. The `others` are the question's further tags, because an alias must not make a withheld identifier
    /// eligible.
    pub fn governing(
        &self,
        own: Hash,
        others: impl IntoIterator<Item = Hash>,
        party: &str,
        as_of: AsOf,
    ) -> Option<&RecordedWithholding> {
        let all = others.into_iter().chain([own]).filter_map(|it| self.deciding(&it, party, as_of));
        let (withheld, lifted): (Vec<_>, Vec<_>) = all.partition(|it| it.decision.is_withheld);
        let first = withheld
            .into_iter()
            .min_by_key(|it| (it.decision.operator != own, it.decision.operator));
        first.or_else(|| lifted.into_iter().max_by_key(|it| it.decision.effective_ms))
    }

    /// Returns the withholdings in force for an operator, by party.
    pub fn in_force(
        &self,
        operator: Hash,
        as_of: AsOf,
    ) -> impl Iterator<Item = &RecordedWithholding> {
        let parties = self.logs.get(&operator).into_iter().flat_map(BTreeMap::keys);
        let deciding = parties.filter_map(move |party| self.deciding(&operator, party, as_of));
        deciding.filter(|it| it.decision.is_withheld)
    }
}

impl FromIterator<RecordedWithholding> for Withholdings {
    fn from_iter<I: IntoIterator<Item = RecordedWithholding>>(entries: I) -> Withholdings {
        let mut all = Withholdings::default();
        entries.into_iter().for_each(|it| all.push(it));
        all
    }
}
