//! The sender's rules: which records and fields a requesting member gets.

use std::time::Duration;

use precinto_protocol::{
    agreements::{Grant, Share},
    cbor,
    commitment::{Field, Record, Secret, Value},
    host::is_code,
    identity::{MemberId, NodeId},
};

use super::Clerk;
use crate::{
    Answer, Ask, Given, LATER, Ledger, NOT_HELD, Opening, Receipt, Release, Store, VaultError,
    Wanted, release::OVER_QUOTA,
};

/// How old the agreements may be by which a record is given: so long may it take until a suspension counts everywhere.
const MAX_AGE: Duration = Duration::from_secs(1);

/// An answer takes no further record once it has this many bytes: with the largest record it still fits into a frame.
pub(super) const ANSWER_BYTES: usize = 512 * 1024;

/// The largest record that stands in an answer, in bytes; a larger one is given in chunks.
const MAX_ANSWERED_BYTES: usize = 1400 * 1024;

/// The field of a control result that only one partner receives, and the field in it that names this partner.
const LINK: &str = "/prompted_by/";
const LINKED_MEMBER: &str = "/prompted_by/member";

/// The field of a scan that no partner receives.
const FILE_NAME: &str = "/file_name";

/// The author of a scan's first annotation. An agreement that withholds it also withholds the authors of the answers.
const ANNOTATOR: &str = "/annotations/0/author";

/// When a node was last known to have executed all that was committed. Times are those of a clock that never jumps.
#[derive(Clone, Copy, Default, Debug)]
pub struct Confirmed(Option<Duration>);

impl Confirmed {
    /// It has executed all that was committed at this time: when it asked, not when it was told.
    pub fn at(asked: Duration) -> Confirmed {
        Confirmed(Some(asked))
    }

    /// Whether the node knows every agreement that was on the ledger a second ago: then it may give.
    pub fn is_recent(&self, now: Duration) -> bool {
        let recent = |at| now.saturating_sub(at) < MAX_AGE;
        self.0.is_some_and(recent)
    }
}

/// What is answered to a question for records.
#[derive(Debug)]
pub struct Delivery {
    /// In the order of the question.
    pub given: Vec<Given>,
    /// How many records are given; one that goes in chunks is none yet.
    pub records: usize,
    /// Their size, in bytes.
    pub bytes: usize,
    /// Records that are agreed and cannot be read, and why.
    pub unreadable: Vec<(Wanted, VaultError)>,
}

impl<'a, L: Ledger, S: Store> Clerk<'a, L, S> {
    /// Gives a node of a member what it asks for, as far as that is agreed, and notes it and what the node says of earlier
    /// records. Nothing is given to one that `may_have_more` says has had enough.
    ///
    /// # Errors
    /// Those of ledger and store. Nothing may be given then.
    pub fn give(
        &self,
        (member, node): (&MemberId, NodeId),
        ask: Ask,
        may_have_more: bool,
    ) -> Result<Delivery, L::Error> {
        // Texts of any length would fill this disk.
        let is_noted = |it: &Receipt| it.fault.as_ref().is_none_or(|it| is_code(it.as_bytes()));
        let receipts = ask.receipts.into_iter().filter(is_noted).collect();
        let others = self.store.note_answers((member, node), receipts, self.now_ms)?;
        let mut delivery =
            Delivery { given: Vec::new(), records: 0, bytes: 0, unreadable: Vec::new() };
        let (mut releases, mut made) = (self.told((member, node), others)?, 0);
        for record in ask.records {
            if !may_have_more || made >= ANSWER_BYTES {
                let reason = if may_have_more { LATER } else { OVER_QUOTA };
                delivery.given.push(Given::Nothing(reason.into()));
                continue;
            }
            let (given, grant) = match self.choose(member, &record)? {
                Ok(grant) => match self.content(member, &record, grant.map(|it| it.share)) {
                    Ok(given) => (given, grant),
                    // The others must not wait for it, and another node of the member may have it.
                    Err(error) => {
                        delivery.unreadable.push((record, error));
                        (Given::Nothing(NOT_HELD.into()), None)
                    }
                },
                Err(code) => (Given::Nothing(code.into()), None),
            };
            if matches!(given, Given::Nothing(_)) {
                delivery.given.push(given);
                continue;
            }
            releases.push(self.release(record, (member, node), grant));
            let size = cbor::encode(&given).len();
            // The next one must wait, also after one that goes another way: it takes time to make.
            made += size;
            if size > MAX_ANSWERED_BYTES {
                delivery.given.push(Given::InChunks);
                continue;
            }
            delivery.bytes += size;
            delivery.records += 1;
            delivery.given.push(given);
        }
        self.store.note_given(&releases)?;
        Ok(delivery)
    }

    /// What is noted of records that a node says it got, and not from this one: another node of the owner gave them, or they came
    /// with the vault of the node before it. Only of what it may have now, or it could fill this disk.
    fn told(
        &self,
        (member, node): (&MemberId, NodeId),
        receipts: Vec<Receipt>,
    ) -> Result<Vec<Release>, L::Error> {
        let mut releases = Vec::new();
        for Receipt { record, fault } in receipts {
            let Ok(grant) = self.choose(member, &record)? else { continue };
            let answer = Some(Answer { fault, heard_ms: self.now_ms });
            releases.push(Release { answer, ..self.release(record, (member, node), grant) });
        }
        Ok(releases)
    }

    /// What is noted of a record that is given.
    pub fn release(
        &self,
        record: Wanted,
        (member, node): (&MemberId, NodeId),
        grant: Option<Grant<'_>>,
    ) -> Release {
        Release {
            record,
            member: member.clone(),
            node,
            agreement: grant.map(|it| it.agreement.id.clone()).unwrap_or_default(),
            given_ms: self.now_ms,
            answer: None,
        }
    }

    /// Under which agreement a member gets a record of this node's; `None` for nodes of the own member, which need none.
    /// Or why it does not: a stable code.
    ///
    /// # Errors
    /// Those of the ledger.
    pub fn choose(
        &self,
        member: &MemberId,
        wanted: &Wanted,
    ) -> Result<Result<Option<Grant<'a>>, &'static str>, L::Error> {
        Ok(self.deliverable(self.member, member, wanted)?.map(|(_, grant)| grant))
    }

    /// Returns the part of a record that `receiver` gets under a share, however large it is; all, if there is no share.
    ///
    /// # Errors
    /// Those of the store.
    pub fn content(
        &self,
        receiver: &str,
        wanted: &Wanted,
        share: Option<&Share>,
    ) -> Result<Given, VaultError> {
        let not_held = || Ok(Given::Nothing(NOT_HELD.into()));
        let Some(entry) = self.store.get(&wanted.commitment)? else { return not_held() };
        let Opening::Secret(secret) = entry.opening else { return not_held() };
        // Most documents need not be parsed. JSON has no other way to spell a letter than `\u`.
        let may_hide =
            [LINK, FILE_NAME, "\\u"].iter().any(|it| entry.text.contains(it.trim_matches('/')));
        let Some(share) = share.filter(|share| may_hide || !share.withheld.is_empty()) else {
            return Ok(Given::Whole { text: entry.text, secret });
        };
        let record = Record::read(wanted.record_type, entry.schema, &entry.text)
            .map_err(|_| VaultError::Damaged(wanted.commitment))?;
        let names_another =
            |it: &Field| it.pointer == LINKED_MEMBER && it.value != Value::Text(receiver.into());
        let hides_link = record.fields().iter().any(names_another);
        // These fields are not listed as withheld: no agreement would make the receiver's request for them succeed.
        let is_reserved = |it: &str| it == FILE_NAME || (hides_link && it.starts_with(LINK));
        if share.withheld.is_empty() && !record.fields().iter().any(|it| is_reserved(&it.pointer)) {
            return Ok(Given::Whole { text: entry.text, secret });
        }
        let hides_annotators = share.withholds(ANNOTATOR);
        let names_annotator = |it: &str| it.starts_with("/answers/") && it.ends_with("/author");
        let is_hidden = |it: &str| {
            share.withholds(it) || is_reserved(it) || (hides_annotators && names_annotator(it))
        };
        let shown = record.show(&Secret::new(secret), |it| !is_hidden(&it.pointer));
        if shown.fields.is_empty() {
            return not_held();
        }
        Ok(Given::Part { shown, withheld: share.withheld.clone() })
    }
}
