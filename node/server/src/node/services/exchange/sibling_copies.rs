//! Transfers copies of records between a member's nodes.

use std::{sync::Arc, time::Duration};

use precinto_exchange::{
    CHUNK_BYTES, ChunkReply, CopiesRequest, CopyReply, DeliveryAck, MAX_RECORD_REPLY_BYTES,
    VersionRef,
};
use precinto_network::RequestLane;
use precinto_ports::NodeError;
use precinto_protocol::{
    agreements::RecordRef,
    cbor,
    identity::{MemberId, NodeId},
};

use super::{AgreementView, Exchange, agreement_view::rules_error, validation, vault_error};
use crate::node::{messages::PeerRequest, owner};

/// Timeout of a request for copies.
const REPLY_TIMEOUT: Duration = Duration::from_secs(10);

/// Maximum size of an encoded [`CopyReply`]: a record, its retention period and their framing.
const MAX_COPY_BYTES: u64 = MAX_RECORD_REPLY_BYTES + 16;

impl Exchange {
    /// Returns the encoded reply to a request for copies. Returns `None` unless `from` is an active
    /// node of this member, and this node is up to date.
    pub(in crate::node) async fn supply_copies(
        self: &Arc<Self>,
        from: NodeId,
        request: CopiesRequest,
    ) -> Option<Vec<u8>> {
        self.member_of(from).filter(|it| *it == self.member)?;
        let reply = move |this: &Exchange, agreement_view: &AgreementView, _: &MemberId| {
            let rules = this.rules(agreement_view);
            let Some((index, record)) = request.chunk.zip(request.records.first()) else {
                return Ok(cbor::encode(
                    &rules.supply_copies(from, &request).map_err(rules_error)?,
                ));
            };
            let copy = rules.copy_for_sibling(&request.owner, record).map_err(rules_error)?;
            let encoded = cbor::encode(&copy);
            let bytes = encoded.len() as u64;
            let chunk = encoded.chunks(CHUNK_BYTES).nth(index as usize);
            Ok(cbor::encode(&chunk.map(|it| ChunkReply { bytes, content: it.to_vec() })))
        };
        self.reply_when_current(from, reply).await
    }

    /// Fetches and stores a sibling's copies. Returns the *denied* versions: those of which the
    /// sibling has no copy that this node may hold. Returns `None` if the sibling did not reply, or
    /// if this node cannot store copies now.
    pub(super) async fn fetch_copies(
        self: &Arc<Self>,
        sibling: NodeId,
        owner: &MemberId,
        mut wanted: Vec<VersionRef>,
    ) -> Result<Option<Vec<VersionRef>>, NodeError> {
        let request = |records: Vec<VersionRef>, chunk: Option<u32>| {
            PeerRequest::Copies(CopiesRequest { owner: owner.clone(), records, chunk })
        };
        let mut denied = Vec::new();
        while !wanted.is_empty() {
            let body = cbor::encode(&request(wanted.clone(), None));
            let reply =
                self.network.request(sibling, RequestLane::Request, body, REPLY_TIMEOUT).await;
            let replies = reply.ok().and_then(|it| cbor::decode::<Vec<CopyReply>>(&it).ok());
            let Some(replies) = replies.filter(|it| (1..=wanted.len()).contains(&it.len())) else {
                return Ok(None);
            };
            let mut replies: Vec<_> = wanted.drain(..replies.len()).zip(replies).collect();
            // A copy that is too large for a message must be fetched in chunks. The sibling ends
            // its list of replies at such a copy, so only the last reply needs this check.
            if let Some((record, reply)) = replies.last_mut()
                && *reply == CopyReply::InChunks
            {
                let record = *record;
                let chunk_request = |index: u32| request(vec![record], Some(index));
                let encoded = self.download(sibling, MAX_COPY_BYTES, chunk_request).await;
                let copy = encoded.and_then(|it| cbor::decode::<CopyReply>(&it).ok());
                *reply = copy.unwrap_or(CopyReply::InChunks);
            }
            let has_copies = replies.iter().any(|(_, it)| matches!(it, CopyReply::Stored { .. }));
            if has_copies && (self.check_space_for(owner).is_err() || !self.is_up_to_date().await) {
                return Ok(None);
            }
            let this = self.clone();
            let owner = owner.clone();
            let store = move || this.store_copies(sibling, &owner, replies);
            denied.extend(owner::blocking(store).await?);
        }
        Ok(Some(denied))
    }

    /// Verifies and stores a sibling's copies, and returns the denied versions.
    fn store_copies(
        &self,
        sibling: NodeId,
        owner: &MemberId,
        replies: Vec<(VersionRef, CopyReply)>,
    ) -> Result<Vec<VersionRef>, NodeError> {
        let record_ref = |&VersionRef { record_type, id, .. }: &VersionRef| RecordRef {
            owner: owner.clone(),
            record_type,
            id,
        };
        let _storing = self.storing.write();
        let mut acceptable = Vec::new();
        for (record, reply) in replies {
            // Skip a copy while this node has not yet declared its last erasure of the record.
            // The new copy would be erased too.
            if reply == CopyReply::Absent
                || !self.vault.has_undeclared_erasure(&record_ref(&record)).map_err(vault_error)?
            {
                acceptable.push((record, reply));
            }
        }
        let agreement_view = AgreementView::newest(&self.ledger, &self.member)?;
        let rules = self.rules(&agreement_view);
        let outcome = rules.receive_copies(owner, acceptable, |wanted, version, verified| {
            validation::validated_entry(&self.checker, (wanted, version), verified, rules.now_ms)
        });
        let outcome = outcome.map_err(rules_error)?;
        let mut stored = Vec::new();
        for DeliveryAck { record, error_code } in &outcome.check_results {
            if let Some(code) = error_code {
                self.metrics.raise_alarm("record");
                tracing::error!(node = sibling, owner, record = %record.id, code, "a copy from another node of this member does not match the notarized record");
            } else {
                stored.push(record_ref(record));
            }
            let verdict = error_code.as_deref().unwrap_or("verified");
            self.metrics.received_records.with_label_values(&[verdict]).inc();
        }
        if !stored.is_empty() {
            self.newest_arrival.send_replace(self.vault.newest_arrival());
            if *owner == self.member {
                self.file_scan_needed.notify_one();
            } else {
                self.acks_queued.send_replace(());
            }
            self.custody().repeat_erasures(&stored)?;
        }
        Ok(outcome.denied)
    }
}
