//! The receiver's rules: which records are missing, and whether a delivered record is accepted.

use precinto_protocol::{
    agreements::Share,
    commitment::{Disclosure, Record, RecordType, Secret},
    hash::Hash,
    identity::MemberId,
    records::Version,
};

use super::ExchangeRules;
use crate::{
    DeliveryAck, Entry, Ledger, RecordReply, RoundResult, Store, VersionRef,
    messages::WRONG_COMMITMENT,
};

/// The action that a record's newest version requires of this node.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RequiredAction {
    /// No action is required.
    Nothing,
    /// Fetch the record from its owner: it is missing, or the stored copy lacks fields that are now
    /// shared.
    Fetch(VersionRef),
    /// Erase all versions. Either the retention period has ended, or the member must not hold the
    /// record: the owner withdrew it after losing the right to use or share it, its erasure was
    /// ordered, or consent is missing.
    Destroy,
}

/// Delivered content that matches the notarized commitment. It has not been validated yet.
pub enum VerifiedContent {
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
pub struct ReceiveOutcome {
    /// One acknowledgement per checked record: accepted, or rejected with an error code.
    pub check_results: Vec<DeliveryAck>,
    /// Records that need not be requested again.
    pub finished_records: Vec<VersionRef>,
    /// Whether the reply made progress. If not, the next request would be the same.
    pub made_progress: bool,
    /// The new acknowledgements to send to the owner, if all of the owner's nodes replied. `None`
    /// means that a node did not reply, not that there is nothing to send: the store then holds
    /// the new acknowledgements, and also keeps those that the request carried.
    pub pending_acks: Option<Vec<DeliveryAck>>,
}

impl<L: Ledger, S: Store> ExchangeRules<'_, L, S> {
    /// Returns the action that the newest version of a record requires.
    ///
    /// # Errors
    /// Any error of the ledger or the store.
    pub fn required_action(
        &self,
        record_type: RecordType,
        version: &Version<L::Facts>,
    ) -> Result<RequiredAction, L::Error> {
        let state = self.ledger.copy_state(self.member, (record_type, version), None)?;
        if !state.is_usable() {
            return Ok(if state.is_readable() {
                RequiredAction::Nothing
            } else {
                RequiredAction::Destroy
            });
        }
        let Ok(grant) = self.grant_to(self.member, record_type, version)? else {
            return Ok(RequiredAction::Nothing);
        };
        let is_still_withheld =
            |field: &String| grant.is_some_and(|grant| grant.share.withheld.contains(field));
        match self.store.withheld_if_stored(&version.commitment)? {
            Some(missing_fields) if missing_fields.iter().all(is_still_withheld) => {
                Ok(RequiredAction::Nothing)
            }
            _ => {
                let id = version.id;
                let commitment = version.commitment;
                Ok(RequiredAction::Fetch(VersionRef { record_type, id, commitment }))
            }
        }
    }

    /// Stores the records that an owner delivered. A record is accepted only if an agreement covers
    /// it in this state of the ledger, it matches the notarized commitment, and `build_entry` can
    /// build an entry from it. `build_entry` returns a stable error code if it cannot.
    ///
    /// # Errors
    /// Any error of the ledger or the store. No record is stored in that case.
    pub fn receive(
        &self,
        owner: &MemberId,
        round: RoundResult,
        build_entry: impl Fn(
            &VersionRef,
            &Version<L::Facts>,
            VerifiedContent,
        ) -> Result<Entry, &'static str>,
    ) -> Result<ReceiveOutcome, L::Error> {
        let RoundResult { request, replies, all_replied } = round;
        let mut entries = Vec::new();
        let mut checked = Vec::new();
        let mut done = Vec::new();
        for (requested, reply) in request.records.iter().zip(replies) {
            if reply.is_retryable() {
                continue;
            }
            done.push(*requested);
            let Some(entry_or_code) =
                self.verify_and_build_entry(owner, requested, reply, &build_entry)?
            else {
                continue;
            };
            let fault = entry_or_code.as_ref().err().map(|code| (*code).to_owned());
            entries.extend(entry_or_code);
            checked.push(DeliveryAck { record: *requested, error_code: fault });
        }
        // Nodes of the same member send each other no acknowledgements.
        let acks = if owner == self.member { Vec::new() } else { checked.clone() };
        // Delete the sent acknowledgements first: a new one for a later version of the same record
        // is stored under the same key.
        if all_replied {
            self.store.remove_acks(owner, &request.acks)?;
        }
        self.store.store_received(owner, &entries, &acks, self.now_ms)?;
        let made_progress = all_replied && (request.records.is_empty() || !done.is_empty());
        Ok(ReceiveOutcome {
            check_results: checked,
            finished_records: done,
            made_progress,
            pending_acks: all_replied.then_some(acks),
        })
    }

    /// Converts a delivered record into a vault entry, or returns its error code; `None` if there
    /// is nothing to store.
    fn verify_and_build_entry(
        &self,
        owner: &MemberId,
        requested: &VersionRef,
        reply: RecordReply,
        build_entry: impl Fn(
            &VersionRef,
            &Version<L::Facts>,
            VerifiedContent,
        ) -> Result<Entry, &'static str>,
    ) -> Result<Option<Result<Entry, &'static str>>, L::Error> {
        // Check again: the record may have been corrected, or the agreement suspended, during the
        // transfer.
        let Ok((version, grant)) = self.deliverable(owner, self.member, requested)? else {
            return Ok(None);
        };
        // Use the sender's list of withheld fields: the sender may have applied a different
        // agreement from the one that is now in force here.
        let mut withheld = match &reply {
            RecordReply::Part { withheld, .. } => withheld.clone(),
            _ => Vec::new(),
        };
        // Remove `WITH_PHOTOS`, which is an option of the agreement and not a field. Releases
        // before 0.6 list it among the withheld fields.
        withheld.retain(|it| it != Share::WITH_PHOTOS);
        let retention_ms = grant.and_then(|grant| grant.agreement.terms.kept_ms());
        let verified = match verify_content(requested, &version.schema, reply) {
            None => return Ok(None),
            Some(Err(code)) => return Ok(Some(Err(code))),
            Some(Ok(verified)) => verified,
        };
        Ok(Some(build_entry(requested, &version, verified).map(|entry| Entry {
            withheld,
            keep_until_ms: retention_ms.map(|retention_ms| version.recorded_ms + retention_ms),
            ..entry
        })))
    }
}

/// Verifies delivered content against the commitment; `None` if the reply has no content.
pub(super) fn verify_content(
    requested: &VersionRef,
    schema: &Hash,
    reply: RecordReply,
) -> Option<Result<VerifiedContent, &'static str>> {
    let (is_match, verified) = match reply {
        RecordReply::Nothing(_) | RecordReply::InChunks => return None,
        RecordReply::Whole { text, secret } => {
            let record = Record::read(requested.record_type, *schema, &text);
            let is_match =
                record.is_ok_and(|it| it.commit(&Secret::new(secret)) == requested.commitment);
            (is_match, VerifiedContent::Whole { text, secret })
        }
        RecordReply::Part { shown, .. } => {
            let is_same_record =
                (shown.record_type, shown.schema) == (requested.record_type, *schema);
            (
                is_same_record && shown.verify(&requested.commitment).is_ok(),
                VerifiedContent::Part(shown),
            )
        }
    };
    Some(if is_match { Ok(verified) } else { Err(WRONG_COMMITMENT) })
}
