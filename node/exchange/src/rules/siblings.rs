//! The rules by which a member's nodes (*siblings*) supply each other with copies. No agreement
//! need be in force, because the member already holds the copy.

use minicbor::{Decode, Encode};
use precinto_protocol::{
    agreements::RecordRef,
    cbor,
    identity::{MemberId, NodeId},
    records::Version,
};

use super::{
    ExchangeRules, VerifiedContent,
    receiver::verify_content,
    sender::{FULL_REPLY_BYTES, MAX_INLINE_BYTES},
};
use crate::{
    DeliveryAck, Entry, Ledger, MAX_REQUESTED, Opening, RecordReply, RoundResult, Store,
    VersionRef, messages::WRONG_COMMITMENT,
};

/// The reason code that [`ExchangeRules::drop_supplied`] puts in place of a redundant delivery. It
/// is never sent to a peer.
const ALREADY_HELD: &str = "already-held";

/// A request for a sibling's copies of one owner's records.
#[derive(Clone, Debug, Encode, Decode)]
pub struct CopiesRequest {
    /// The member that owns the records.
    #[n(0)]
    pub owner: MemberId,
    /// The newest version of each requested record; at most [`MAX_REQUESTED`].
    #[n(1)]
    pub records: Vec<VersionRef>,
    /// If present, requests this chunk of the encoded [`CopyReply`] for the first record.
    #[n(2)]
    pub chunk: Option<u32>,
}

/// A sibling's reply for one version.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum CopyReply {
    /// The sibling has no readable copy.
    #[n(0)]
    Absent,
    /// The sibling's copy.
    #[n(1)]
    Stored {
        /// The fields that the owner delivered, and the list of those that it withheld.
        #[n(0)]
        content: RecordReply,
        /// See [`Entry::keep_until_ms`].
        #[n(1)]
        keep_until_ms: Option<u64>,
    },
    /// The copy is too large for this reply, and must be requested in chunks.
    #[n(2)]
    InChunks,
    /// The version is not the newest one in the sibling's ledger, so one of the nodes is behind.
    #[n(3)]
    OtherVersion,
}

/// The result of processing a sibling's replies. A version in neither list must be requested again.
#[derive(Default, Debug)]
pub struct CopiesOutcome {
    /// The verdict on each checked copy: stored, or rejected with an error code.
    pub check_results: Vec<DeliveryAck>,
    /// The versions that this sibling cannot supply: it has no copy, or this node is not allowed to
    /// hold the copy.
    pub denied: Vec<VersionRef>,
}

impl<L: Ledger, S: Store> ExchangeRules<'_, L, S> {
    /// Replies to a sibling's request in order, and stops when the message is full.
    ///
    /// # Errors
    /// Any error of the ledger or the store.
    pub fn supply_copies(
        &self,
        sibling: NodeId,
        CopiesRequest { owner, records, .. }: &CopiesRequest,
    ) -> Result<Vec<CopyReply>, L::Error> {
        let mut replies = Vec::new();
        let mut own_deliveries = Vec::new();
        let mut built_bytes = 0;
        for record in records.iter().take(MAX_REQUESTED) {
            let reply = self.copy_for_sibling(owner, record)?;
            if owner == self.member && matches!(reply, CopyReply::Stored { .. }) {
                own_deliveries.push(self.delivery_entry(*record, (owner, sibling), None));
            }
            let size = cbor::encode(&reply).len();
            replies.push(if size > MAX_INLINE_BYTES { CopyReply::InChunks } else { reply });
            built_bytes += size;
            if built_bytes >= FULL_REPLY_BYTES {
                break;
            }
        }
        if !own_deliveries.is_empty() {
            self.store.record_deliveries(&own_deliveries)?;
        }
        Ok(replies)
    }

    /// Returns the reply for one version. No size limit applies.
    ///
    /// # Errors
    /// Any error of the ledger or the store.
    pub fn copy_for_sibling(
        &self,
        owner: &MemberId,
        record: &VersionRef,
    ) -> Result<CopyReply, L::Error> {
        if self.version_if_newest(owner, record)?.is_none() {
            return Ok(CopyReply::OtherVersion);
        }
        // `true` means that this node may pass the copy on: the ledger still allows the member to
        // read the copy, and its retention period has not ended.
        let Some((entry, true)) = self.copy_of(owner, record)? else {
            return Ok(CopyReply::Absent);
        };
        let content = match entry.opening {
            Opening::Secret(secret) => RecordReply::Whole { text: entry.text, secret },
            Opening::Part(shown) => RecordReply::Part { shown, withheld: entry.withheld },
        };
        Ok(CopyReply::Stored { content, keep_until_ms: entry.keep_until_ms })
    }

    /// Stores a sibling's copies that match their commitments and are readable in this state of the
    /// ledger. Queues an acknowledgement of each, from which the owner learns of the new holder.
    ///
    /// # Errors
    /// Any error of the ledger or the store. No copy is stored in that case.
    pub fn receive_copies(
        &self,
        owner: &MemberId,
        replies: Vec<(VersionRef, CopyReply)>,
        build_entry: impl Fn(
            &VersionRef,
            &Version<L::Facts>,
            VerifiedContent,
        ) -> Result<Entry, &'static str>,
    ) -> Result<CopiesOutcome, L::Error> {
        let mut outcome = CopiesOutcome::default();
        let mut entries = Vec::new();
        for (record, reply) in replies {
            let CopyReply::Stored { content, keep_until_ms } = reply else {
                outcome.denied.extend((reply == CopyReply::Absent).then_some(record));
                continue;
            };
            let Some(version) = self.version_if_newest(owner, &record)? else { continue };
            // Keep a copy that is already stored. The owner might have delivered the record
            // meanwhile, perhaps with more fields.
            if self.store.withheld_if_stored(&record.commitment)?.is_some() {
                continue;
            }
            let withheld = withheld_from(&content).to_vec();
            let verified =
                verify_content(&record, &version.schema, content).unwrap_or(Err(WRONG_COMMITMENT));
            let entry = match verified.and_then(|it| build_entry(&record, &version, it)) {
                Ok(entry) => Entry { withheld, keep_until_ms, ..entry },
                Err(code) => {
                    let error_code = Some(code.to_owned());
                    outcome.check_results.push(DeliveryAck { record, error_code });
                    continue;
                }
            };
            let newest = (record.record_type, &version);
            let state = self.ledger.copy_state(self.member, newest, Some(&entry))?;
            if state.is_readable() && !entry.is_expired(self.now_ms) {
                entries.push(entry);
                outcome.check_results.push(DeliveryAck { record, error_code: None });
            } else {
                outcome.denied.push(record);
            }
        }
        if !entries.is_empty() {
            // The owner is not to blame for a rejected copy, so it learns only of the stored ones.
            let mut acks = outcome.check_results.clone();
            acks.retain(|it| it.error_code.is_none() && owner != self.member);
            self.store.store_received(owner, &entries, &acks, self.now_ms)?;
        }
        Ok(outcome)
    }

    /// Drops each record in an owner's replies that adds no field to a stored copy. A sibling may
    /// have supplied the record while the request was under way, and the record would then arrive
    /// twice.
    ///
    /// # Errors
    /// Any error of the store.
    pub fn drop_supplied(&self, round: &mut RoundResult) -> Result<(), L::Error> {
        for (record, reply) in round.request.records.iter().zip(&mut round.replies) {
            let has_content = matches!(reply, RecordReply::Whole { .. } | RecordReply::Part { .. });
            if has_content
                && let Some(absent_fields) = self.store.withheld_if_stored(&record.commitment)?
                && absent_fields.iter().all(|it| withheld_from(reply).contains(it))
            {
                *reply = RecordReply::Nothing(ALREADY_HELD.into());
            }
        }
        Ok(())
    }

    /// Returns a record's newest version, if it has the specified commitment.
    pub(super) fn version_if_newest(
        &self,
        owner: &MemberId,
        &VersionRef { record_type, id, commitment }: &VersionRef,
    ) -> Result<Option<Version<L::Facts>>, L::Error> {
        let record = RecordRef { owner: owner.clone(), record_type, id };
        Ok(self.ledger.newest_version(&record)?.filter(|it| it.commitment == commitment))
    }
}

fn withheld_from(reply: &RecordReply) -> &[String] {
    match reply {
        RecordReply::Part { withheld, .. } => withheld,
        _ => &[],
    }
}
