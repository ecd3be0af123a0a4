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

/// What is to be done about a record, as its newest version stands.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Due {
    /// Nothing.
    Nothing,
    /// It is to be had from its owner: all of it, or more than is here.
    Fetch(Wanted),
    /// Its owner has taken it back, or the time is over for which it is shared: all versions are to be destroyed.
    Destroy,
}

/// What was given and is the notarized record. Whether it is a valid one is still to be seen.
pub enum Proven {
    /// All of it.
    Whole {
        /// The document.
        text: String,
        /// The secret of its commitment.
        secret: [u8; 32],
    },
    /// Some of its fields.
    Part(Disclosure),
}

/// What became of an answer.
#[derive(Debug)]
pub struct Taken {
    /// The records that were given: taken, or why not.
    pub checked: Vec<Receipt>,
    /// Records that need not be asked for once more.
    pub done: Vec<Wanted>,
    /// Whether the answer was of any use, or the same would only be asked again.
    pub useful: bool,
    /// The receipts that this adds to what the owner is to hear. `None`: what it was told this time is still among that,
    /// because not all of its nodes have heard it.
    pub owed: Option<Vec<Receipt>>,
}

impl<L: Ledger, S: Store> Clerk<'_, L, S> {
    /// What is to be done about the newest version of a record.
    ///
    /// # Errors
    /// Those of ledger and store.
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
                let (id, commitment) = (version.id, version.commitment);
                Ok(Due::Fetch(Wanted { record_type, id, commitment }))
            }
        }
    }

    /// Keeps what an owner has given: only what is agreed in this state of the ledger, is the notarized record, and is one
    /// that `read` can make an entry of. `read` answers with a stable code where it cannot.
    ///
    /// # Errors
    /// Those of ledger and store. Nothing was taken then.
    pub fn take(
        &self,
        owner: &MemberId,
        answered: Answered,
        read: impl Fn(&Wanted, &Version<L::Facts>, Proven) -> Result<Entry, &'static str>,
    ) -> Result<Taken, L::Error> {
        let Answered { ask, given, heard } = answered;
        let (mut entries, mut checked, mut done) = (Vec::new(), Vec::new(), Vec::new());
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
        // Nodes of one member owe each other no receipts.
        let receipts = if owner == self.member { Vec::new() } else { checked.clone() };
        // Those that were heard go first: new ones, about later versions of the same records, take their places.
        if heard {
            self.store.forget_receipts(owner, &ask.receipts)?;
        }
        self.store.take(owner, &entries, &receipts, self.now_ms)?;
        let useful = heard && (ask.records.is_empty() || !done.is_empty());
        Ok(Taken { checked, done, useful, owed: heard.then_some(receipts) })
    }

    /// What was given as the vault keeps it, or what is wrong with it; `None` if there is nothing to keep.
    fn open(
        &self,
        owner: &MemberId,
        wanted: &Wanted,
        given: Given,
        read: impl Fn(&Wanted, &Version<L::Facts>, Proven) -> Result<Entry, &'static str>,
    ) -> Result<Option<Result<Entry, &'static str>>, L::Error> {
        // It may have been corrected, or an agreement suspended, while it was on its way.
        let Ok((version, grant)) = self.deliverable(owner, self.member, wanted)? else {
            return Ok(None);
        };
        // Its owner may have gone by another agreement than is in force here by now.
        let mut withheld = match &given {
            Given::Part { withheld, .. } => withheld.clone(),
            _ => Vec::new(),
        };
        // An owner with a release before 0.6 takes the choice of photos for a field.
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

/// Whether what was given is what the ledger has a commitment of; `None` if nothing was.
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
