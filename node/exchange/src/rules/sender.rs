//! The sender's rules: which records and fields a requesting member gets.

use std::time::Duration;

use precinto_protocol::{
    agreements::{Grant, Share},
    cbor,
    commitment::{Field, Record, Secret, Value},
    host::is_code,
    identity::{MemberId, NodeId},
};

use super::ExchangeRules;
use crate::{
    DeliveryAck, DeliveryEntry, FetchRequest, LATER, Ledger, NOT_HELD, Opening, ReceivedAck,
    RecordReply, Store, VaultError, VersionRef, messages::OVER_QUOTA,
};

/// A node delivers records only if its view of the agreements was confirmed as current less than
/// this long ago. The suspension of an agreement can therefore take this long to apply on every
/// node.
const MAX_CONFIRMATION_AGE: Duration = Duration::from_secs(1);

/// Size in bytes at which a reply accepts no more records. The reply then still fits into a frame,
/// even if its last record has the maximum size.
pub(super) const FULL_REPLY_BYTES: usize = 512 * 1024;

/// Maximum size of a record inside a reply, in bytes. A larger record is delivered in chunks.
pub(super) const MAX_INLINE_BYTES: usize = 1400 * 1024;

/// Prefix of the fields in a control result that say which result of a partner prompted the
/// inspection. Only that partner receives these fields. The partner's id is in the field
/// `LINKED_MEMBER`.
const LINK: &str = "/prompted_by/";
const LINKED_MEMBER: &str = "/prompted_by/member";

/// The field of a scan that no partner receives.
const FILE_NAME: &str = "/file_name";

/// Returns the field that `pointer` depends on: if an agreement withholds that field, `pointer` is
/// withheld too. This applies to a scan's `/answers`, which show who annotated the scan and whether
/// the work was reviewed. Older agreements cannot name `/answers`, so the terms for `/annotations`
/// cover it.
fn governing_field(pointer: &str) -> Option<&'static str> {
    let is_author = pointer.strip_prefix("/answers/")?.ends_with("/author");
    Some(if is_author { "/annotations/0/author" } else { "/annotations" })
}

/// The last time at which this node was known to have executed all committed blocks, on a monotonic
/// clock.
#[derive(Clone, Copy, Default, Debug)]
pub struct LastConfirmation(Option<Duration>);

impl LastConfirmation {
    /// Records that the node has executed everything that was committed at `queried_at`. Pass the
    /// time of the query, not the time of its reply.
    pub fn at(queried_at: Duration) -> LastConfirmation {
        LastConfirmation(Some(queried_at))
    }

    /// Whether the node knows every agreement that was on the ledger one second ago. Only then may
    /// it deliver records.
    pub fn is_recent(&self, now: Duration) -> bool {
        let is_fresh = |confirmed_at| now.saturating_sub(confirmed_at) < MAX_CONFIRMATION_AGE;
        self.0.is_some_and(is_fresh)
    }
}

/// The reply to a request for records.
#[derive(Debug)]
pub struct Delivery {
    /// One reply per record, in the order of the request.
    pub replies: Vec<RecordReply>,
    /// Number of delivered records, excluding those that must be fetched in chunks.
    pub record_count: usize,
    /// Total size of the delivered records, in bytes.
    pub bytes: usize,
    /// Records that the receiver is entitled to, but that this node failed to read, each with its
    /// error.
    pub unreadable: Vec<(VersionRef, VaultError)>,
}

impl<'a, L: Ledger, S: Store> ExchangeRules<'a, L, S> {
    /// Builds the reply to a node's request, as far as the agreements allow. Persists the
    /// deliveries and the node's acknowledgements of earlier ones. Delivers nothing if
    /// `within_quota` is false, which means that the member has used up its quota.
    ///
    /// # Errors
    /// Any error of the ledger or the store. Nothing may be sent in that case.
    pub fn deliver(
        &self,
        (member, node): (&MemberId, NodeId),
        request: FetchRequest,
        within_quota: bool,
    ) -> Result<Delivery, L::Error> {
        // Accept only error codes: text of unlimited length could fill this node's disk.
        let has_valid_code =
            |ack: &DeliveryAck| ack.error_code.as_ref().is_none_or(|code| is_code(code.as_bytes()));
        let acks = request.acks.into_iter().filter(has_valid_code).collect();
        let unmatched_acks = self.store.record_acks((member, node), acks, self.now_ms)?;
        let mut delivery =
            Delivery { replies: Vec::new(), record_count: 0, bytes: 0, unreadable: Vec::new() };
        let mut log_entries = self.entries_for_acks((member, node), unmatched_acks)?;
        let mut built_bytes = 0;
        for record in request.records {
            if !within_quota || built_bytes >= FULL_REPLY_BYTES {
                let reason = if within_quota { LATER } else { OVER_QUOTA };
                delivery.replies.push(RecordReply::Nothing(reason.into()));
                continue;
            }
            let (reply, grant) = match self.grant_for(member, &record)? {
                Ok(grant) => match self.shared_content(member, &record, grant.map(|it| it.share)) {
                    Ok(reply) => (reply, grant),
                    // Do not block the other records. Another node of this member might have a
                    // readable copy.
                    Err(error) => {
                        delivery.unreadable.push((record, error));
                        (RecordReply::Nothing(NOT_HELD.into()), None)
                    }
                },
                Err(code) => (RecordReply::Nothing(code.into()), None),
            };
            if matches!(reply, RecordReply::Nothing(_)) {
                delivery.replies.push(reply);
                continue;
            }
            log_entries.push(self.delivery_entry(record, (member, node), grant));
            let size = cbor::encode(&reply).len();
            // A record that will be sent in chunks also counts towards `FULL_REPLY_BYTES`, because
            // building it took time.
            built_bytes += size;
            if size > MAX_INLINE_BYTES {
                delivery.replies.push(RecordReply::InChunks);
                continue;
            }
            delivery.bytes += size;
            delivery.record_count += 1;
            delivery.replies.push(reply);
        }
        self.store.record_deliveries(&log_entries)?;
        Ok(delivery)
    }

    /// Builds log entries for acknowledged records that this node did not deliver. Either another
    /// node of the owner delivered them, or the receiver has them from another node of its member.
    /// Skips a record if the member is not entitled to it and has never received it. Otherwise the
    /// member could fill this node's disk with false acknowledgements.
    fn entries_for_acks(
        &self,
        (member, node): (&MemberId, NodeId),
        acks: Vec<DeliveryAck>,
    ) -> Result<Vec<DeliveryEntry>, L::Error> {
        let mut log_entries = Vec::new();
        for DeliveryAck { record, error_code } in acks {
            let entry = match self.grant_for(member, &record)? {
                // The owner has never had another node that could have delivered the record. The
                // receiver's copy therefore normally came from one of the receiver's siblings.
                Ok(grant) if self.is_sole_node => self
                    .entry_for_copy_from_sibling(record, (member, node))?
                    .or_else(|| Some(self.delivery_entry(record, (member, node), grant))),
                // The owner has had other nodes, so use the current time, not that of an earlier
                // delivery. The receiver might have erased the record, declared the erasure on the
                // ledger, and then fetched the record again from one of those nodes. With the
                // current time, that declaration does not count for the new copy.
                Ok(grant) => Some(self.delivery_entry(record, (member, node), grant)),
                Err(_) => self.entry_for_copy_from_sibling(record, (member, node))?,
            };
            let ack = Some(ReceivedAck { error_code, received_ms: self.now_ms });
            log_entries.extend(entry.map(|it| DeliveryEntry { ack, ..it }));
        }
        Ok(log_entries)
    }

    /// Builds the log entry for a copy that came from another node of the receiver's member. The
    /// entry has the time of the original delivery, not the current time. The reason is that a
    /// declaration of erasure counts only if it is not older than the entry's time, and the
    /// receiver might declare an erasure before its acknowledgement arrives.
    fn entry_for_copy_from_sibling(
        &self,
        record: VersionRef,
        (member, node): (&MemberId, NodeId),
    ) -> Result<Option<DeliveryEntry>, L::Error> {
        let mut deliveries = self.store.deliveries_of(record.record_type, &record.id)?;
        deliveries.retain(|it| it.member == *member);
        // A late acknowledgement must not replace the entry of a newer version.
        if deliveries.iter().any(|it| it.node == node)
            && self.version_if_newest(self.member, &record)?.is_none()
        {
            return Ok(None);
        }
        // Prefer a delivery of exactly this version, and otherwise use one of another version.
        let original =
            deliveries.into_iter().max_by_key(|it| (it.record == record, it.delivered_ms));
        Ok(original.map(|it| DeliveryEntry { record, node, ..it }))
    }

    /// Builds the log entry for the delivery of a record.
    pub fn delivery_entry(
        &self,
        record: VersionRef,
        (member, node): (&MemberId, NodeId),
        grant: Option<Grant<'_>>,
    ) -> DeliveryEntry {
        DeliveryEntry {
            record,
            member: member.clone(),
            node,
            agreement: grant.map(|it| it.agreement.id.clone()).unwrap_or_default(),
            delivered_ms: self.now_ms,
            ack: None,
        }
    }

    /// Returns the agreement under which `member` gets a record of this node's member, or a stable
    /// code for the refusal. The agreement is `None` for nodes of the same member, which need none.
    ///
    /// # Errors
    /// Any error of the ledger.
    pub fn grant_for(
        &self,
        member: &MemberId,
        requested: &VersionRef,
    ) -> Result<Result<Option<Grant<'a>>, &'static str>, L::Error> {
        Ok(self.deliverable(self.member, member, requested)?.map(|(_, grant)| grant))
    }

    /// Returns the part of a record that `receiver` gets under `share`, the agreement's terms for
    /// this record type. No size limit applies. Without a share, returns the whole record.
    ///
    /// # Errors
    /// Any error of the store.
    pub fn shared_content(
        &self,
        receiver: &str,
        requested: &VersionRef,
        share: Option<&Share>,
    ) -> Result<RecordReply, VaultError> {
        let not_held = || Ok(RecordReply::Nothing(NOT_HELD.into()));
        let Some(entry) = self.store.get(&requested.commitment)? else { return not_held() };
        let Opening::Secret(secret) = entry.opening else { return not_held() };
        // Parse the document only if fields are withheld, or if it might contain a reserved field,
        // which is hidden whatever the agreement says (`LINK` or `FILE_NAME`). A text search is
        // enough to decide that, because JSON writes a field name either literally or with `\u`
        // escapes.
        let may_have_reserved_field = [LINK, FILE_NAME, "\\u"]
            .iter()
            .any(|pattern| entry.text.contains(pattern.trim_matches('/')));
        let Some(share) =
            share.filter(|share| may_have_reserved_field || !share.withheld.is_empty())
        else {
            return Ok(RecordReply::Whole { text: entry.text, secret });
        };
        let record = Record::read(requested.record_type, entry.schema, &entry.text)
            .map_err(|_| VaultError::Damaged(requested.commitment))?;
        let links_to_other_member = |field: &Field| {
            field.pointer == LINKED_MEMBER && field.value != Value::Text(receiver.into())
        };
        let hides_link = record.fields().iter().any(links_to_other_member);
        // Reserved fields are not listed as withheld. No agreement discloses them, so the receiver
        // must not request them again.
        let is_reserved =
            |pointer: &str| pointer == FILE_NAME || (hides_link && pointer.starts_with(LINK));
        if share.withheld.is_empty() && !record.fields().iter().any(|it| is_reserved(&it.pointer)) {
            return Ok(RecordReply::Whole { text: entry.text, secret });
        }
        let is_hidden = |pointer: &str| {
            share.withholds(pointer)
                || is_reserved(pointer)
                || governing_field(pointer).is_some_and(|it| share.withholds(it))
        };
        let disclosure = record.show(&Secret::new(secret), |it| !is_hidden(&it.pointer));
        if disclosure.fields.is_empty() {
            return not_held();
        }
        Ok(RecordReply::Part { shown: disclosure, withheld: share.withheld.clone() })
    }
}

#[cfg(test)]
mod tests {
    use super::governing_field;

    #[test]
    fn answers_are_withheld_with_the_annotations() {
        assert_eq!(governing_field("/answers/1/review"), Some("/annotations"));
        assert_eq!(governing_field("/answers/1/author"), Some("/annotations/0/author"));
        assert_eq!(governing_field("/author"), None);
    }
}
