//! Transfers data in chunks: the files of records, which are fetched on demand, and records that
//! are too large for one reply.

use std::{
    collections::BTreeSet,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use precinto_exchange::{
    CHUNK_BYTES, ChunkReply, ChunkRequest, DeliveryEntry, Entry, MAX_RECORD_REPLY_BYTES, NOT_HELD,
    RecordReply, VaultError, VersionRef,
};
use precinto_network::RequestLane;
use precinto_ports::{NodeError, codes};
use precinto_protocol::{
    agreements::{RecordRef, Share},
    cbor,
    commitment::{Field, Record, Value},
    hash::Hash,
    identity::{MemberId, NodeId},
};

use super::{
    Exchange,
    agreement_view::{AgreementView, rules_error},
    vault_error,
};
use crate::node::{messages::PeerRequest, owner, services::ledger_state::LedgerState};

/// Timeout of a request for one chunk.
const CHUNK_TIMEOUT: Duration = Duration::from_secs(20);

/// The result of looking up a chunk in the vault.
enum ChunkLookup {
    Content(Vec<u8>),
    /// The chunk was never fetched.
    NotFetched(ChunkRequest),
    /// The file was complete, and is gone or damaged.
    Lost(ChunkRequest, VaultError),
}

impl Exchange {
    /// Returns a chunk for the node `from`. Returns `None` if that node is not entitled to the
    /// chunk or this node does not hold it, and `Some(None)` if the file is lost.
    pub(in crate::node) async fn serve_chunk(
        self: &Arc<Self>,
        from: NodeId,
        requested: ChunkRequest,
    ) -> Option<Option<ChunkReply>> {
        let member = self.member_of(from)?;
        let _guard = self.quotas.lock_member(&member).await;
        if !self.is_up_to_date().await {
            return None;
        }
        // The node may have been retired while it waited.
        let member = self.member_of(from)?;
        let this = self.clone();
        let reply =
            owner::blocking(move || this.build_chunk_reply((&member, from), &requested)).await;
        reply.ok().flatten()
    }

    fn build_chunk_reply(
        &self,
        (member, node): (&MemberId, NodeId),
        requested: &ChunkRequest,
    ) -> Result<Option<Option<ChunkReply>>, NodeError> {
        let agreement_view = AgreementView::newest(&self.ledger, &self.member)?;
        let rules = self.rules(&agreement_view);
        let grant_result = rules.grant_for(member, &requested.record).map_err(rules_error)?;
        let Some(grant) = grant_result.ok().filter(|_| self.within_quota(member)) else {
            return Ok(None);
        };
        let share = grant.map(|grant| grant.share);
        let reply = match &requested.file {
            None => {
                let content =
                    rules.shared_content(member, &requested.record, share).map_err(vault_error)?;
                chunk_of_reply(&content, requested.index)
            }
            Some(file) => self.file_chunk(&requested.record, share, (file, requested.index))?,
        };
        if let Some(ChunkReply { content, .. }) = &reply {
            let begins_record = requested.file.is_none() && requested.index == 0;
            let delivery = rules.delivery_entry(requested.record, (member, node), grant);
            self.record_chunk_delivery(delivery, begins_record, content.len())?;
        }
        let is_lost = |file| {
            self.lost_files.lock().contains(&(requested.record, file))
                && self.stored_bytes(&file).is_none()
        };
        Ok((reply.is_some() || requested.file.is_some_and(is_lost)).then_some(reply))
    }

    /// Charges a chunk to the receiver's quota, and records the delivery. A single chunk is enough
    /// to make the receiving node a holder of the record.
    fn record_chunk_delivery(
        &self,
        delivery: DeliveryEntry,
        begins_record: bool,
        bytes: usize,
    ) -> Result<(), NodeError> {
        let DeliveryEntry { record, member, node, .. } = &delivery;
        let deliveries =
            self.vault.deliveries_of(record.record_type, &record.id).map_err(vault_error)?;
        let is_recorded = deliveries.iter().any(|it| (it.record, it.node) == (*record, *node));
        self.charge_quota(member, usize::from(begins_record || !is_recorded), bytes);
        if !is_recorded {
            let record = self.own_record_ref(record);
            self.vault.record_deliveries(&[delivery]).map_err(vault_error)?;
            self.custody().notify_changed(vec![record]);
        }
        Ok(())
    }

    fn file_chunk(
        &self,
        record: &VersionRef,
        share: Option<&Share>,
        (file, index): (&Hash, u32),
    ) -> Result<Option<ChunkReply>, NodeError> {
        let entry = self.vault.get(&record.commitment).map_err(vault_error)?;
        let share = share.filter(|share| !share.withheld.is_empty());
        let has_file = |entry: &Entry| {
            entry.files.contains(file) && share.is_none_or(|share| reveals_file(share, entry, file))
        };
        if !entry.as_ref().is_some_and(has_file) {
            return Ok(None);
        }
        let state = self.vault.file_state(file).map_err(vault_error)?;
        let Some(state) = state.filter(|state| state.complete) else { return Ok(None) };
        let content = self.vault.chunk(file, index).map_err(vault_error)?;
        Ok(content.map(|content| ChunkReply { bytes: state.bytes, content }))
    }

    /// Fetches a record that is too large for one reply. Returns `RecordReply::Nothing` unless all
    /// chunks arrive.
    pub(super) async fn fetch_in_chunks(&self, node: NodeId, record: VersionRef) -> RecordReply {
        let request = |index| PeerRequest::Chunk(ChunkRequest { record, file: None, index });
        let Some(encoded) = self.download(node, MAX_RECORD_REPLY_BYTES, request).await else {
            tracing::warn!(node, record = %record.id, "a large record arrived incomplete; requesting it again");
            return RecordReply::Nothing(NOT_HELD.into());
        };
        cbor::decode(&encoded).unwrap_or(RecordReply::Nothing(NOT_HELD.into()))
    }

    /// Requests all chunks of a record or a file from one node; `None` unless all of them arrive.
    pub(super) async fn download(
        &self,
        node: NodeId,
        max_bytes: u64,
        request: impl Fn(u32) -> PeerRequest,
    ) -> Option<Vec<u8>> {
        let mut downloaded = Vec::new();
        loop {
            let next = request((downloaded.len() / CHUNK_BYTES) as u32);
            // `bytes` is the size of the whole record or file, not of this chunk.
            let ChunkReply { bytes, content } = self.request_chunk(node, next).await??;
            let remaining_bytes = bytes.checked_sub(downloaded.len() as u64)?;
            if bytes > max_bytes || content.len() as u64 != remaining_bytes.min(CHUNK_BYTES as u64)
            {
                return None;
            }
            downloaded.extend(content);
            if downloaded.len() as u64 == bytes {
                return Some(downloaded);
            }
        }
    }

    /// Requests a chunk. Returns `None` if there is no valid reply, and `Some(None)` if the peer
    /// replies that it does not have the file.
    async fn request_chunk(
        &self,
        node: NodeId,
        request: PeerRequest,
    ) -> Option<Option<ChunkReply>> {
        let body = cbor::encode(&request);
        let reply_result =
            self.network.request(node, RequestLane::Request, body, CHUNK_TIMEOUT).await;
        cbor::decode(&reply_result.ok()?).ok()
    }

    /// Returns a chunk of a stored record's file. If the vault lacks the chunk, fetches it from a
    /// node of the record's owner. If this member is the owner, also tries the nodes that hold a
    /// copy.
    pub(in crate::node) async fn read_or_fetch_chunk(
        self: &Arc<Self>,
        record: RecordRef,
        file: Hash,
        index: u32,
    ) -> Result<Vec<u8>, NodeError> {
        let this = self.clone();
        let owner = record.owner.clone();
        let lookup = owner::blocking(move || this.look_up_chunk(record, file, index)).await;
        let (wanted, loss_error) = match lookup? {
            ChunkLookup::Content(content) => return Ok(content),
            ChunkLookup::NotFetched(wanted) => (wanted, None),
            // A lost file is fetched again from its first chunk.
            ChunkLookup::Lost(wanted, error) if index == 0 => (wanted, Some(error)),
            ChunkLookup::Lost(_, error) => return Err(vault_error(error)),
        };
        self.check_space_for(&owner)?;
        let is_own = owner == self.member;
        // Each node is paired with a flag: `true` if the node is requested to return its copy of
        // this member's file (a reclaim), and `false` for an ordinary fetch.
        let mut requests: Vec<_> =
            self.other_nodes_of(&owner).into_iter().map(|it| (it, false)).collect();
        // Decide this before reading the holders, because a running recovery of this member's
        // lost records may still add holders.
        let mut is_lost = is_own && self.may_be_lost(&wanted.record)?;
        if is_own {
            requests.extend(self.active_holders(&wanted.record)?.into_iter().map(|it| (it, true)));
        }
        // Each time that the vault has rejected a chunk, a different node is asked first. One node
        // that sends wrong content thus cannot block the file.
        let first_index = self.rejected_chunk_count.load(Ordering::Relaxed) % requests.len().max(1);
        requests.rotate_left(first_index);
        for (node, is_reclaim) in requests {
            let request = if is_reclaim { PeerRequest::ReclaimChunk } else { PeerRequest::Chunk };
            match self.request_chunk(node, request(wanted)).await {
                Some(Some(ChunkReply { bytes, content })) => {
                    let this = self.clone();
                    let store_result = owner::blocking(move || {
                        this.vault
                            .add_fetched_chunk(&file, &owner, bytes, index, &content)
                            .map(|()| content)
                    });
                    return store_result.await.map_err(|error| {
                        self.rejected_chunk_count.fetch_add(1, Ordering::Relaxed);
                        self.chunk_rejection_error(error)
                    });
                }
                // The node replies that it does not have the file. For a partner's record, only the
                // owner's nodes are asked, and they give this reply only if the file is lost.
                Some(None) => is_lost |= !is_own,
                // A holder that did not reply may still have the file.
                None => is_lost &= !is_reclaim,
            }
        }
        if is_lost && self.stored_bytes(&file).is_none() {
            if is_own && self.lost_files.lock().insert((wanted.record, file)) {
                tracing::warn!(%file, record = %wanted.record.id, "a file of an own record is lost, or was never attached");
            }
            let message = format!("{owner} has lost the file {file}, or never attached it");
            return Err(
                loss_error.map_or_else(|| NodeError::new(codes::FILE_LOST, message), vault_error)
            );
        }
        let message = format!("no node of {owner} delivered the file {file}");
        Err(loss_error
            .map_or_else(|| NodeError::new(codes::FILE_NOT_HERE, message).retryable(), vault_error))
    }

    /// Whether a file of this member's record can be declared lost when no holder has it. All
    /// holders must be known, so the recovery of lost records must no longer await any reply. The
    /// record must also predate this node's start, because a client may still upload the files of a
    /// newer record.
    fn may_be_lost(&self, record: &VersionRef) -> Result<bool, NodeError> {
        let version = LedgerState::newest(&self.ledger)?.version(&self.own_record_ref(record))?;
        Ok(version.is_some_and(|version| {
            version.commitment == record.commitment && version.recorded_ms < self.started_ms
        }) && self.recovery.borrow().as_ref().is_some_and(|it| it.awaited.is_empty()))
    }

    /// Returns the member's other nodes, and the active nodes to which `record` was delivered.
    fn active_holders(&self, record: &VersionRef) -> Result<BTreeSet<NodeId>, NodeError> {
        let deliveries =
            self.vault.deliveries_of(record.record_type, &record.id).map_err(vault_error)?;
        let nodes = deliveries.iter().map(|it| it.node).chain(self.other_nodes_of(&self.member));
        Ok(nodes.filter(|it| *it != self.node && self.member_of(*it).is_some()).collect())
    }

    /// Returns the readable part of the version that lists `file`. That is either the record's
    /// newest version, or a version that awaits approval.
    pub(in crate::node) fn entry_with_file(
        &self,
        record: &RecordRef,
        file: Hash,
    ) -> Result<Entry, NodeError> {
        let agreement_view = AgreementView::newest(&self.ledger, &self.member)?;
        let version = agreement_view.ledger.version(record)?;
        let mut entry = None;
        if let Some(version) = &version
            && let Some(copy) = self.vault.get(&version.commitment).map_err(vault_error)?
        {
            let access =
                self.access(&agreement_view, (record.record_type, version).into(), copy, None)?;
            // `stands` is false once the document is replaced, withdrawn, expired or erased.
            entry = access
                .filter(|access| access.state.stands() && access.entry.files.contains(&file))
                .map(|it| it.entry);
        }
        // Fall back to the proposed version: its approver must see the files before the record is
        // on the ledger.
        if entry.is_none()
            && record.owner == self.member
            && version.is_none_or(|it| it.withdrawn.is_none())
            && let Some(proposal) =
                self.vault.proposal(record.record_type, &record.id).map_err(vault_error)?
            && proposal.is_filing()
        {
            entry = self.vault.get(&proposal.record.commitment).map_err(vault_error)?;
            entry = entry.filter(|it| it.files.contains(&file));
        }
        entry.ok_or_else(|| {
            let message = format!(
                "this node has no record {} with a file {file} that it may show",
                record.id
            );
            NodeError::new(codes::UNKNOWN_FILE, message)
        })
    }

    /// Reads a chunk from the vault, or returns the request with which to fetch it.
    fn look_up_chunk(
        &self,
        record: RecordRef,
        file: Hash,
        index: u32,
    ) -> Result<ChunkLookup, NodeError> {
        let entry = self.entry_with_file(&record, file)?;
        let RecordRef { record_type, id, .. } = record;
        let record = VersionRef { record_type, id, commitment: entry.commitment };
        let chunk_request = ChunkRequest { record, file: Some(file), index };
        match self.vault.chunk(&file, index) {
            Ok(content) => {
                Ok(content.map_or(ChunkLookup::NotFetched(chunk_request), ChunkLookup::Content))
            }
            Err(error @ VaultError::MissingFile(_)) => Ok(ChunkLookup::Lost(chunk_request, error)),
            Err(error) => Err(vault_error(error)),
        }
    }

    /// Converts the error for a chunk that the vault rejected. Raises an alarm if the file does not
    /// match its digest, as when a partner sent other content.
    pub(in crate::node) fn chunk_rejection_error(&self, error: VaultError) -> NodeError {
        match error {
            VaultError::Chunk(rule) => NodeError::new(codes::WRONG_CHUNK, rule),
            VaultError::Digest(file) => {
                self.metrics.raise_alarm("record");
                tracing::error!(%file, "file does not match its SHA-256 digest; deleted it");
                NodeError::new(codes::WRONG_DIGEST, VaultError::Digest(file).to_string())
            }
            other => vault_error(other),
        }
    }
}

/// Whether `share`, an agreement's terms for one record type, reveals the digest of a record's
/// file. A receiver that may not see the digest does not get the file.
fn reveals_file(share: &Share, entry: &Entry, file: &Hash) -> bool {
    let digest = Value::Text(file.to_hex());
    let reveals_digest = |field: &Field| field.value == digest && !share.withholds(&field.pointer);
    let record = Record::read(share.record_type, entry.schema, &entry.text);
    record.is_ok_and(|record| record.fields().iter().any(reveals_digest))
}

/// Returns one chunk of the encoded reply for a record.
fn chunk_of_reply(reply: &RecordReply, index: u32) -> Option<ChunkReply> {
    if matches!(reply, RecordReply::Nothing(_)) {
        return None;
    }
    let encoded = cbor::encode(reply);
    let content = encoded.chunks(CHUNK_BYTES).nth(index as usize)?;
    Some(ChunkReply { bytes: encoded.len() as u64, content: content.into() })
}

#[cfg(test)]
mod tests {
    use precinto_exchange::Opening;
    use precinto_protocol::{commitment::RecordType, records::RecordId};

    use super::*;

    #[test]
    fn a_file_is_withheld_by_any_path_that_covers_its_digest() {
        let files = [Hash([1; 32]), Hash([2; 32])];
        let entry = Entry {
            commitment: Hash::ZERO,
            kind: "reference-data".into(),
            member: "uy-dna".into(),
            id: RecordId([1; 16]),
            opening: Opening::Secret([1; 32]),
            schema: Hash::ZERO,
            text: format!(
                r#"{{"images":[{{"sha256":"{}"}},{{"sha256":"{}"}}]}}"#,
                files[0], files[1]
            ),
            time_ms: 0,
            terms: Vec::new(),
            files: files.into(),
            withheld: Vec::new(),
            keep_until_ms: None,
        };
        let revealed_files = |withheld: &str| {
            let share = Share {
                record_type: RecordType::ReferenceData,
                withheld: vec![withheld.into()],
                chapters: Vec::new(),
                categories: Vec::new(),
                aeo_types: Vec::new(),
                aeo_roles: Vec::new(),
            };
            files.map(|file| reveals_file(&share, &entry, &file))
        };
        for all in ["/images", "/images/*", "/images/*/sha256"] {
            assert_eq!(revealed_files(all), [false; 2], "{all}");
        }
        assert_eq!(revealed_files("/images/1"), [true, false]);
        assert_eq!(revealed_files("/images/*/view"), [true; 2]);
    }
}
