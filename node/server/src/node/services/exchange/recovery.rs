//! The owner's side of a recovery: fetches the member's records that the vault lacks, and learns
//! which partners hold copies. This is unrelated to the recovery of a channel from lost voters.
//!
//! A node cannot detect that its vault was restored, so it checks all of its member's records after
//! every start. One such check is a *pass*. The *sources* of a record are the member's other nodes
//! (*siblings*), and the nodes of every member that ever signed an agreement for the record's type.
//!
//! Each source is queried for the missing versions. Once per start, it is also *surveyed*: it
//! reports whether it holds records whose delivery this node has not recorded. A record is lost
//! when every source has replied that it has no copy. Until then, the record counts as missing.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use precinto_exchange::{
    DeliveryEntry, MAX_REQUESTED, ReceivedAck, Reclaim, ReclaimReply, Store, VersionRef,
};
use precinto_network::RequestLane;
use precinto_ports::{NodeError, Recovery};
use precinto_protocol::{
    cbor,
    identity::{MemberId, NodeId},
    records::Version,
};
use precinto_records::{Facts, NOTARIZED_TYPES, RecordType};
use tokio::time::{Instant, sleep, timeout};

use super::{AgreementView, Exchange, Subject, holders::erased_ms, validation, vault_error};
use crate::node::{
    health::clock::wall_clock_ms,
    messages::PeerRequest,
    owner,
    services::{cursor::RecordKey, ledger_state::LedgerState},
};

/// Longest wait for a reply.
const REPLY_TIMEOUT: Duration = Duration::from_secs(20);

/// Pause after an incomplete pass; doubled each time up to [`MAX_PAUSE`].
const FIRST_PAUSE: Duration = Duration::from_millis(500);
const MAX_PAUSE: Duration = Duration::from_secs(600);

/// Pause after a complete pass. Passes are repeated because a partner may get a lost record back
/// from its own backup.
const REPEAT_AFTER: Duration = Duration::from_hours(24);

/// Maximum time that a pass waits while indexes are loading. The indexes have priority, because
/// requests wait for them and an intact vault needs no recovery.
const MAX_INDEX_WAIT: Duration = Duration::from_secs(180);

/// Maximum number of earlier versions to recover per record. The same limit applies when a newly
/// filed document is compared with earlier versions.
const MAX_EARLIER_VERSIONS: u32 = 1000;

/// A node that might hold copies.
#[derive(Clone)]
struct Source {
    member: MemberId,
    node: NodeId,
}

/// One version of a record that this member owns.
struct OwnVersion {
    version: Version<Facts>,
    /// Whether the vault should have the version's document, but does not.
    is_absent: bool,
}

/// The state of one of this member's records during a pass.
struct OwnRecord {
    record_type: RecordType,
    /// The record's versions, the newest first. Of consecutive versions with the same document,
    /// only the newest is listed.
    versions: Vec<OwnVersion>,
    /// The nodes with a recorded delivery of the newest version.
    known_holders: Vec<NodeId>,
    /// Whether a sibling has the newest version. If so, the ordinary exchange of records fetches
    /// that version, and the recovery does not.
    is_at_sibling: bool,
}

impl OwnRecord {
    fn version_ref(&self, index: usize) -> VersionRef {
        let Version { id, commitment, .. } = self.versions[index].version;
        VersionRef { record_type: self.record_type, id, commitment }
    }

    /// Whether the newest version is absent and not withdrawn. Earlier versions do not count.
    fn is_missing(&self) -> bool {
        let newest = &self.versions[0];
        newest.is_absent && newest.version.withdrawn.is_none()
    }
}

/// Consecutive records of one type, and their sources. The member's own nodes are the first
/// sources.
struct Page {
    records: Vec<OwnRecord>,
    sources: Vec<Source>,
}

/// A query about one version of a record in a [`Page`].
struct Query {
    /// Index into [`Page::records`].
    record_index: usize,
    /// Index into that record's versions.
    version_index: usize,
    reclaim: Reclaim,
}

impl Page {
    /// Returns the queries for one source. They cover the absent versions and, for a survey, all
    /// records that the source is not known to hold.
    fn queries(&self, node: NodeId, is_sibling: bool, was_surveyed: bool) -> Vec<Query> {
        let mut queries = Vec::new();
        for (index, record) in self.records.iter().enumerate() {
            let needs_survey =
                !is_sibling && !was_surveyed && !record.known_holders.contains(&node);
            let is_left_to_exchange = record.is_missing() && (is_sibling || record.is_at_sibling);
            // Query the oldest version first. The vault keeps only the last delivery that is
            // recorded for each source, and that delivery should refer to the newest copy.
            for (version_index, OwnVersion { is_absent, .. }) in
                record.versions.iter().enumerate().rev()
            {
                if *is_absent || needs_survey {
                    let with_content = *is_absent && !(version_index == 0 && is_left_to_exchange);
                    queries.push(Query {
                        record_index: index,
                        version_index,
                        reclaim: Reclaim {
                            record: record.version_ref(version_index),
                            with_content,
                        },
                    });
                }
            }
        }
        queries
    }
}

impl Exchange {
    /// Repeats passes until one is complete, and starts again when more records are missing from
    /// the vault.
    pub(in crate::node) async fn recover(self: Arc<Self>) {
        self.wait_until_caught_up().await;
        // The sources that have not reported their copies yet. `None` means all sources.
        let mut unsurveyed = None::<Vec<NodeId>>;
        let mut pause = FIRST_PAUSE;
        loop {
            let start = Instant::now();
            let connected = self.connected_nodes();
            let mut is_complete = false;
            match self.run_pass(unsurveyed.as_deref()).await {
                Ok(status) => {
                    is_complete = status == Recovery::default();
                    unsurveyed = Some(status.awaited.clone());
                    self.recovery.send_replace(Some(status));
                    self.file_scan_needed.notify_one();
                }
                Err(error) => tracing::error!(%error, "failed to recover own records"),
            }
            let delay = if is_complete { REPEAT_AFTER } else { pause.max(start.elapsed()) };
            pause = if is_complete { FIRST_PAUSE } else { MAX_PAUSE.min(pause * 2) };
            let end = Instant::now() + delay;
            let nodes = self.nodes.borrow().clone();
            // Wait for the next pass. Start it early if more records are missing, or if this pass
            // was incomplete and the connected or registered nodes have changed.
            while timeout(FIRST_PAUSE, self.recovery_needed.notified()).await.is_err()
                && Instant::now() < end
            {
                if !is_complete
                    && (self.connected_nodes() != connected || *self.nodes.borrow() != nodes)
                {
                    pause = FIRST_PAUSE;
                    break;
                }
            }
        }
    }

    /// Whether a node that might hold copies of this member's records has yet to report them.
    pub(in crate::node) fn is_recovering(&self) -> bool {
        self.recovery.borrow().as_ref().is_none_or(|it| *it != Recovery::default())
    }

    pub(super) fn connected_nodes(&self) -> BTreeSet<NodeId> {
        self.network.peers().iter().filter(|it| it.connected).map(|it| it.node).collect()
    }

    /// Checks all of the member's records once. A record does not count as missing if it was filed
    /// at another node after this node started.
    async fn run_pass(
        self: &Arc<Self>,
        unsurveyed: Option<&[NodeId]>,
    ) -> Result<Recovery, NodeError> {
        let mut status = Recovery::default();
        let mut index_wait_deadline = Instant::now() + MAX_INDEX_WAIT;
        for record_type in NOTARIZED_TYPES {
            let mut after = None;
            loop {
                let this = self.clone();
                let start = Instant::now();
                let mut page =
                    owner::blocking(move || this.read_page(record_type, after.as_ref())).await?;
                let Some(last) = page.records.last() else { break };
                after = Some(RecordKey::of(&last.versions[0].version));
                // Sleep for as long as the page took, so that the pass uses at most half of a core.
                sleep(start.elapsed()).await;
                if page.records.iter().any(OwnRecord::is_missing) {
                    // Records are missing, so stop waiting for the indexes.
                    index_wait_deadline = start;
                }
                self.loading.yield_to_indexes(FIRST_PAUSE, index_wait_deadline).await;
                for source in page.sources.clone() {
                    // `awaited` lists the nodes that have failed to reply in this pass. Skip them.
                    if !status.awaited.contains(&source.node) {
                        let was_surveyed = unsurveyed.is_some_and(|it| !it.contains(&source.node));
                        let has_replied;
                        (page, has_replied) =
                            self.query_source(&source, page, was_surveyed).await?;
                        status.awaited.extend((!has_replied).then_some(source.node));
                    }
                }
                let all_replied =
                    page.sources.iter().all(|source| !status.awaited.contains(&source.node));
                let mut lost = Vec::new();
                for record in page.records.iter().filter(|it| it.is_missing()) {
                    let version_ref = record.version_ref(0);
                    if record.is_at_sibling {
                        status.missing +=
                            u64::from(record.versions[0].version.recorded_ms < self.started_ms);
                    } else if all_replied {
                        lost.push(version_ref);
                    } else {
                        status.missing +=
                            u64::from(!self.vault.is_lost(
                                &self.own_record_ref(&version_ref),
                                &version_ref.commitment,
                            ));
                    }
                }
                let this = self.clone();
                owner::blocking(move || this.mark_lost(&this.member, &lost)).await?;
            }
        }
        status.awaited.sort_unstable();
        Ok(status)
    }

    fn read_page(
        &self,
        record_type: RecordType,
        after: Option<&RecordKey>,
    ) -> Result<Page, NodeError> {
        let agreement_view = AgreementView::newest(&self.ledger, &self.member)?;
        let mut records = Vec::new();
        let mut version_count = 0;
        agreement_view.ledger.each_record_after(
            record_type,
            Some(&self.member),
            after,
            |newest| {
                let record = self.examine_record(&agreement_view, record_type, newest)?;
                version_count += record.versions.len();
                records.push(record);
                Ok(version_count < MAX_REQUESTED)
            },
        )?;
        let nodes = self.nodes.borrow().clone();
        let other_nodes = nodes.iter().filter(|it| it.is_active() && it.id != self.node);
        let mut sources: Vec<Source> =
            other_nodes.map(|node| Source { member: node.member.clone(), node: node.id }).collect();
        sources.retain(|source| {
            source.member == self.member
                || agreement_view.last_signed_with(&source.member, record_type).is_some()
        });
        sources.sort_by_key(|source| source.member != self.member);
        Ok(Page { records, sources })
    }

    fn examine_record(
        &self,
        agreement_view: &AgreementView,
        record_type: RecordType,
        newest: Version<Facts>,
    ) -> Result<OwnRecord, NodeError> {
        let ledger = &agreement_view.ledger;
        let record = RecordKey::of(&newest).into_record_ref(record_type);
        let mut deliveries =
            self.vault.deliveries_of(record_type, &newest.id).map_err(vault_error)?;
        deliveries.retain(|it| it.record.commitment == newest.commitment && it.ack.is_some());
        if record_type == RecordType::Aeo {
            // Ignore deliveries whose copy was erased: an operator's details are delivered again if
            // the operator consents again.
            let declarations = ledger.erasure_declarations(&record)?;
            deliveries.retain(|it| erased_ms(&declarations, it).is_none());
        }
        let earlier = newest.number.saturating_sub(MAX_EARLIER_VERSIONS).max(1)..newest.number;
        let mut versions = vec![OwnVersion { version: newest.clone(), is_absent: false }];
        for number in earlier.rev() {
            versions.extend(
                ledger
                    .version_by_number(&record, number)?
                    .map(|(version, _)| OwnVersion { version, is_absent: false }),
            );
        }
        versions.dedup_by_key(|own_version| own_version.version.commitment);
        // `withheld_if_stored` returns `None` if the vault has no usable copy of the document.
        for OwnVersion { version, is_absent } in &mut versions {
            let subject = Subject { record_type, version, newest: &newest };
            *is_absent =
                self.vault.withheld_if_stored(&version.commitment).map_err(vault_error)?.is_none()
                    && agreement_view.copy_terms(&self.member, subject, None)?.state.is_readable();
        }
        let known_holders = deliveries.iter().map(|it| it.node).collect();
        Ok(OwnRecord { record_type, versions, known_holders, is_at_sibling: false })
    }

    /// Queries one source about a page, and stores the replies. Also returns whether the source
    /// replied to everything.
    async fn query_source(
        self: &Arc<Self>,
        source: &Source,
        mut page: Page,
        was_surveyed: bool,
    ) -> Result<(Page, bool), NodeError> {
        let mut queries = page.queries(source.node, source.member == self.member, was_surveyed);
        while !queries.is_empty() {
            self.check_space()?;
            let requested: Vec<Reclaim> =
                queries.iter().take(MAX_REQUESTED).map(|query| query.reclaim).collect();
            let count = requested.len();
            let requested_ms = wall_clock_ms();
            let body = cbor::encode(&PeerRequest::Reclaim(requested));
            let reply =
                self.network.request(source.node, RequestLane::Request, body, REPLY_TIMEOUT).await;
            let replies = reply.ok().and_then(|it| cbor::decode::<Vec<ReclaimReply>>(&it).ok());
            let Some(replies) = replies.filter(|it| (1..=count).contains(&it.len())) else {
                return Ok((page, false));
            };
            let replies = queries.drain(..replies.len()).zip(replies).collect();
            let this = self.clone();
            let source = source.clone();
            page =
                owner::blocking(move || this.store_returned(&source, page, replies, requested_ms))
                    .await?;
        }
        Ok((page, true))
    }

    /// Stores the returned documents that match their commitments, and records the source as a
    /// holder.
    fn store_returned(
        &self,
        Source { member, node }: &Source,
        mut page: Page,
        replies: Vec<(Query, ReclaimReply)>,
        requested_ms: u64,
    ) -> Result<Page, NodeError> {
        let agreement_view = AgreementView::newest(&self.ledger, &self.member)?;
        let mut entries = Vec::new();
        let mut deliveries = Vec::new();
        let mut affected_records = Vec::new();
        for (query, reply) in replies {
            let Reclaim { record, with_content } = query.reclaim;
            if reply == ReclaimReply::Absent {
                continue;
            }
            let own_record = &mut page.records[query.record_index];
            let OwnVersion { version, is_absent } = &mut own_record.versions[query.version_index];
            if *member == self.member {
                own_record.is_at_sibling |= query.version_index == 0;
            } else if !own_record.known_holders.contains(node) {
                deliveries.extend(self.delivery_for_copy(
                    &agreement_view,
                    (member, *node),
                    (record, version),
                    requested_ms,
                )?);
            }
            affected_records.push(self.own_record_ref(&record));
            if with_content && reply != ReclaimReply::Held {
                let validate = |it| {
                    validation::validated_entry(&self.checker, (&record, version), it, requested_ms)
                        .ok()
                };
                let entry = reply.verified(&record, &version.schema).and_then(validate);
                *is_absent = entry.is_none();
                if *is_absent {
                    self.metrics.raise_alarm("record");
                    tracing::error!(node, record = %record.id, "a returned record does not match the notarized record");
                }
                entries.extend(entry);
            }
        }
        if !deliveries.is_empty() {
            self.vault.record_deliveries(&deliveries).map_err(vault_error)?;
        }
        if !entries.is_empty() {
            self.vault.put(&entries).map_err(vault_error)?;
            tracing::info!(node, versions = entries.len(), "recovered own records");
            self.custody().repeat_erasures(&affected_records)?;
            self.newest_arrival.send_replace(self.vault.newest_arrival());
        }
        self.custody().notify_changed(affected_records);
        Ok(page)
    }

    /// Returns the delivery entry to store when a partner's node reports a copy. Returns `None` if
    /// that entry would overwrite the delivery of a newer version.
    fn delivery_for_copy(
        &self,
        agreement_view: &AgreementView,
        (member, node): (&MemberId, NodeId),
        (record, version): (VersionRef, &Version<Facts>),
        requested_ms: u64,
    ) -> Result<Option<DeliveryEntry>, NodeError> {
        let record_ref = self.own_record_ref(&record);
        let record_type = record.record_type;
        let existing = self.vault.deliveries_of(record_type, &record.id).map_err(vault_error)?;
        let declarations = agreement_view.ledger.erasure_declarations(&record_ref)?;
        let existing = existing
            .into_iter()
            .find(|it| it.node == node && erased_ms(&declarations, it).is_none());
        let ack = Some(ReceivedAck { error_code: None, received_ms: requested_ms });
        let is_newest = agreement_view
            .version(&record_ref)?
            .is_some_and(|it| it.commitment == record.commitment);
        Ok(match existing {
            Some(existing) if existing.record == record => Some(DeliveryEntry { ack, ..existing }),
            Some(_) if !is_newest => None,
            _ => {
                let grant = agreement_view.ledger.grant(
                    &agreement_view.agreements,
                    member,
                    record_type,
                    version,
                )?;
                let agreement = grant
                    .ok()
                    .map(|it| it.agreement)
                    .or(agreement_view.last_signed_with(member, record_type));
                let agreement = agreement.map(|it| it.id.clone()).unwrap_or_default();
                Some(DeliveryEntry {
                    record,
                    member: member.clone(),
                    node,
                    agreement,
                    delivered_ms: requested_ms,
                    ack,
                })
            }
        })
    }

    /// Marks an owner's versions as lost, unless they were replaced or withdrawn meanwhile, or
    /// have expired.
    pub(super) fn mark_lost(
        &self,
        owner: &MemberId,
        versions: &[VersionRef],
    ) -> Result<(), NodeError> {
        let marked = self.vault.mark_lost(owner, versions).map_err(vault_error)?;
        let ledger = LedgerState::newest(&self.ledger)?;
        let mut newly_lost = Vec::new();
        for record in marked {
            let Some(newest) = ledger.version(&record)? else { continue };
            self.custody().clear_stale_lost_mark(&ledger, (record.record_type, &newest));
            newly_lost.extend(self.vault.is_lost(&record, &newest.commitment).then_some(record));
        }
        if newly_lost.is_empty() {
            return Ok(());
        }
        tracing::warn!(
            owner,
            records = newly_lost.len(),
            "records are lost: `precinto exchange status` lists them"
        );
        self.custody().notify_changed(newly_lost);
        Ok(())
    }

    /// Whether the recovery is unfinished and may still restore this version, which the vault
    /// lacks.
    pub(in crate::node) fn may_be_recovered(
        &self,
        record_type: RecordType,
        version: &Version<Facts>,
    ) -> bool {
        version.recorded_ms < self.started_ms
            && !self.is_lost(record_type, version)
            && self.recovery.borrow().as_ref().is_none_or(|it| it.missing > 0)
    }

    /// Whether no node can deliver this version.
    pub(in crate::node) fn is_lost(
        &self,
        record_type: RecordType,
        version: &Version<Facts>,
    ) -> bool {
        self.vault
            .is_lost(&RecordKey::of(version).into_record_ref(record_type), &version.commitment)
    }
}
