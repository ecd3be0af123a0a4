//! The receiver's rules: which records are missing, and whether a delivered record is accepted.

use precinto_protocol::{
    agreements::Share,
    commitment::{Disclosure, Record, RecordType, Secret},
    hash::Hash,
    identity::MemberId,
    records::Version,
};

use super::Clerk;
use crate::{Answered, Entry, Given, Ledger, Receipt, Store, Wanted, release::WRONG_COMMITMENT};

/// The action that a record's newest version requires of this node.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Due {
    /// No action is required.
    Nothing,
    /// Fetch the record from its owner: it is missing, or the stored copy lacks fields that are now
    /// shared.
    Fetch(Wanted),
    /// Erase all versions: the retention period has ended, or the member must not hold the record
    /// (a withdrawal on grounds of rights, an erasure order or a missing consent).
    Destroy,
}

/// Delivered content that matches the notarized commitment. It has not been validated yet.
pub enum Proven {
    /// The whole record.
    Whole {
        /// The document.
        text: String,
        /// The secret of its commitment.
        secret: [u8; 32],
    },
    /// Some of the record's fields.
    Part(Disclosure),
}

/// The result of processing a reply.
#[derive(Debug)]
pub struct Taken {
    /// One acknowledgement per checked record: accepted, or rejected with an error code.
    pub checked: Vec<Receipt>,
    /// Records that need not be requested again.
    pub done: Vec<Wanted>,
    /// Whether the reply made progress. If not, the next request would be the same.
    pub useful: bool,
    /// The new acknowledgements to send to the owner. `None` if one of the owner's nodes did not
    /// reply. The acknowledgements that the request carried are then still pending too.
    pub owed: Option<Vec<Receipt>>,
}

impl<L: Ledger, S: Store> Clerk<'_, L, S> {
    /// Returns the action that the newest version of a record requires.
    ///
    /// # Errors
    /// Any error of the ledger or the store.
    pub fn due(
        &self,
        record_type: RecordType,
        version: &Version<L::Facts>,
    ) -> Result<Due, L::Error> {
        let state = self.ledger.state(self.member, (record_type, version), None)?;
        if !state.is_usable() {
            return Ok(if state.is_readable() { Due::Nothing } else { Due::Destroy });
        }
        let Ok(grant) = self.granted(self.member, record_type, version)? else {
            return Ok(Due::Nothing);
        };
        let hidden =
            |field: &String| grant.is_some_and(|grant| grant.share.withheld.contains(field));
        match self.store.lacks(&version.commitment)? {
            Some(lacking) if lacking.iter().all(hidden) => Ok(Due::Nothing),
            _ => {
                let id = version.id;
                let commitment = version.commitment;
                Ok(Due::Fetch(Wanted { record_type, id, commitment }))
            }
        }
    }

    /// Stores the records that an owner delivered. A record is accepted only if an agreement covers
    /// it in this state of the ledger, it matches the notarized commitment, and `read` can build an
    /// entry from it. `read` returns a stable error code if it cannot.
    ///
    /// # Errors
    /// Any error of the ledger or the store. No record is stored in that case.
    pub fn take(
        &self,
        owner: &MemberId,
        answered: Answered,
        read: impl Fn(&Wanted, &Version<L::Facts>, Proven) -> Result<Entry, &'static str>,
    ) -> Result<Taken, L::Error> {
        let Answered { ask, given, heard } = answered;
        let mut entries = Vec::new();
        let mut checked = Vec::new();
        let mut done = Vec::new();
        for (wanted, given) in ask.records.iter().zip(given) {
            if given.comes_later() {
                continue;
            }
            done.push(*wanted);
            let Some(opened) = self.open(owner, wanted, given, &read)? else { continue };
            let fault = opened.as_ref().err().map(|code| (*code).to_owned());
            entries.extend(opened);
            checked.push(Receipt { record: *wanted, fault });
        }
        // Nodes of the same member send each other no acknowledgements.
        let receipts = if owner == self.member { Vec::new() } else { checked.clone() };
        // Delete the sent acknowledgements first: a new one for a later version of the same record
        // is stored under the same key.
        if heard {
            self.store.forget_receipts(owner, &ask.receipts)?;
        }
        self.store.take(owner, &entries, &receipts, self.now_ms)?;
        let useful = heard && (ask.records.is_empty() || !done.is_empty());
        Ok(Taken { checked, done, useful, owed: heard.then_some(receipts) })
    }

    /// Converts a delivered record into a vault entry, or returns its error code; `None` if there
    /// is nothing to store.
    fn open(
        &self,
        owner: &MemberId,
        wanted: &Wanted,
        given: Given,
        read: impl Fn(&Wanted, &Version<L::Facts>, Proven) -> Result<Entry, &'static str>,
    ) -> Result<Option<Result<Entry, &'static str>>, L::Error> {
        // The record may have been corrected, or the agreement suspended, during the transfer.
        let Ok((version, grant)) = self.deliverable(owner, self.member, wanted)? else {
            return Ok(None);
        };
        // Use the sender's list: the sender may have applied a different agreement from the one
        // that is now in force here.
        let mut withheld = match &given {
            Given::Part { withheld, .. } => withheld.clone(),
            _ => Vec::new(),
        };
        // An owner that runs a release before 0.6 lists the photo option as a withheld field.
        withheld.retain(|it| it != Share::WITH_PHOTOS);
        let kept_ms = grant.and_then(|grant| grant.agreement.terms.kept_ms());
        let proven = match prove(wanted, &version.schema, given) {
            None => return Ok(None),
            Some(Err(code)) => return Ok(Some(Err(code))),
            Some(Ok(proven)) => proven,
        };
        Ok(Some(read(wanted, &version, proven).map(|entry| Entry {
            withheld,
            keep_until_ms: kept_ms.map(|kept_ms| version.recorded_ms + kept_ms),
            ..entry
        })))
    }
}

/// Verifies delivered content against the commitment; `None` if the reply has no content.
pub(super) fn prove(
    wanted: &Wanted,
    schema: &Hash,
    given: Given,
) -> Option<Result<Proven, &'static str>> {
    let (is_it, proven) = match given {
        Given::Nothing(_) | Given::InChunks => return None,
        Given::Whole { text, secret } => {
            let record = Record::read(wanted.record_type, *schema, &text);
            let is_it = record.is_ok_and(|it| it.commit(&Secret::new(secret)) == wanted.commitment);
            (is_it, Proven::Whole { text, secret })
        }
        Given::Part { shown, .. } => {
            let of_it = (shown.record_type, shown.schema) == (wanted.record_type, *schema);
            (of_it && shown.verify(&wanted.commitment).is_ok(), Proven::Part(shown))
        }
    };
    Some(if is_it { Ok(proven) } else { Err(WRONG_COMMITMENT) })
}
