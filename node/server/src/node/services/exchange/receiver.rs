//! The receiver: finds missing records in the ledger, fetches them from their owners, and stores
//! them in the vault.
//!
//! An *owner* is the member that filed a record. The module `owner` is unrelated: it runs threads
//! and tasks.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use parking_lot::Mutex;
use precinto_api::NodeError;
use precinto_exchange::{
    DeliveryAck, FetchQueue, FetchRequest, FetchRound, LATER, LOST, MAX_QUEUED, MAX_REQUESTED,
    NOT_HELD, ReceiveOutcome, RecordReply, RequiredAction, RoundResult, VersionRef,
};
use precinto_network::{RequestError, RequestLane};
use precinto_protocol::{
    agreements::RecordRef,
    cbor,
    identity::{MemberId, NodeId},
    records::{RecordId, Version},
};
use precinto_records::{Facts, NOTARIZED_TYPES, RecordType};
use precinto_storage::Position;
use tokio::{
    sync::Notify,
    time::{Instant, interval, sleep},
};

use super::{
    DetailsIndex, Exchange,
    agreement_view::{AgreementView, rules_error},
    copying, validation, vault_error,
};
use crate::node::{
    health::clock::wall_clock_ms,
    messages::PeerRequest,
    owner,
    port::internal,
    services::{cursor::RecordKey, ledger_state::LedgerState},
};

/// Interval between full scans of the ledger for missing records. New versions are noticed
/// immediately, but a record that its owner could not deliver at the time must be requested again.
const FULL_SCAN_INTERVAL: Duration = Duration::from_secs(5 * 60);

/// Minimum pause after a full scan, as a multiple of its duration, so that scanning a large ledger
/// takes at most 2 % of a core.
const PAUSE_FACTOR: u32 = 50;

/// Timeout of a request for records.
const REPLY_TIMEOUT: Duration = Duration::from_secs(10);

/// Pause after a request that no node replied to; doubled each time up to [`MAX_PAUSE`].
const FIRST_PAUSE: Duration = Duration::from_millis(250);
const MAX_PAUSE: Duration = Duration::from_secs(15);

/// If an owner does not hold a requested record, the request is repeated after at most this pause.
const MAX_POSTPONEMENT: Duration = Duration::from_secs(60);

/// Minimum number of events in one scan for the ledger to count as busy.
const BUSY_THRESHOLD: usize = 8;

/// Pause after a scan of a busy ledger that found nothing to fetch, so that the next scan covers
/// many blocks.
const BUSY_PAUSE: Duration = Duration::from_millis(50);

/// Interval at which scheduled records are checked while the ledger is idle.
const TICK: Duration = Duration::from_secs(1);

/// After a scheduled change of an authorization, a record is requested a second time with this
/// delay, in milliseconds. An owner whose clock is behind refuses the first request.
const SECOND_REQUEST_DELAY_MS: u64 = 5_000;

/// The partners' records that contain operator details. Their sharing can change without a new
/// version.
#[derive(Default)]
struct WatchedDetails {
    details: DetailsIndex,
    /// Records to check again, each with the time of the check as Unix time in milliseconds.
    scheduled_checks: BTreeSet<(u64, RecordRef)>,
}

/// Missing records by owner. After a full scan, there is an entry for every member from whose nodes
/// this node can fetch.
type MissingRecords = BTreeMap<MemberId, Vec<VersionRef>>;

/// The result of a scan of the ledger.
struct ScanResult {
    missing: MissingRecords,
    /// Height of the scanned state.
    height: u64,
    /// Position of the event at which the next scan starts.
    next: Position,
    /// Whether there were many events, and nothing to fetch among them.
    is_busy: bool,
}

/// The fetch queue for one owner, with the signals that wake its consumer and its producer.
#[derive(Default)]
struct OwnerQueue {
    records: Mutex<FetchQueue>,
    /// Notified when records are added to the queue.
    added: Notify,
    /// Notified when the queue needs another scan of the ledger.
    needs_refill: Notify,
}

impl OwnerQueue {
    fn add(&self, missing: Vec<VersionRef>, height: u64) {
        self.records.lock().add(missing, height);
        self.added.notify_one();
    }

    /// Periodically queues the postponed records again. The pause doubles while the owner still
    /// lacks them.
    async fn retry_postponed(self: Arc<Self>) {
        let mut pause = TICK;
        loop {
            sleep(pause).await;
            let has_postponed = self.records.lock().requeue_postponed();
            if has_postponed {
                self.added.notify_one();
            }
            pause = if has_postponed { MAX_POSTPONEMENT.min(pause * 2) } else { TICK };
        }
    }

    fn mark_done(&self, records: &[VersionRef]) {
        if self.records.lock().mark_done(records) {
            self.needs_refill.notify_one();
        }
    }
}

/// Fetches missing records, for the life of the node.
pub(in crate::node) async fn fetch_missing(exchange: Arc<Exchange>) {
    exchange.wait_until_caught_up().await;
    let this = exchange.clone();
    if let Err(error) = owner::blocking(move || this.vault.queue_all_acks(this.node)).await {
        tracing::error!(%error, "failed to queue delivery acknowledgements for the owners of received records");
    }
    owner::spawn_task("files", copying::copy_missing_files(exchange.clone()));
    owner::spawn_task("tables", exchange.clone().follow_tables());
    let mut heights = exchange.heights.clone();
    let mut queues: BTreeMap<MemberId, Arc<OwnerQueue>> = BTreeMap::new();
    let mut next = Position { height: *heights.borrow() + 1, index: 0 };
    let mut full_scan_timer = interval(FULL_SCAN_INTERVAL);
    let mut watched_details = WatchedDetails::default();
    loop {
        let is_full_scan = tokio::select! {
            changed = heights.changed() => match changed {
                Ok(()) => false,
                Err(_) => return,
            },
            _ = full_scan_timer.tick() => true,
            () = sleep(TICK), if !watched_details.scheduled_checks.is_empty() => false,
            () = any_needs_refill(&queues) => false,
        };
        let refills = queues
            .iter()
            .map(|(owner, queue)| Some((owner.clone(), queue.records.lock().take_refill_start()?)));
        let refills: Vec<_> = refills.flatten().collect();
        let scanner = exchange.clone();
        let start = Instant::now();
        let scan_result;
        (scan_result, watched_details) = owner::blocking(move || {
            (scanner.scan(next, is_full_scan, &refills, &mut watched_details), watched_details)
        })
        .await;
        if is_full_scan {
            full_scan_timer.reset_after(FULL_SCAN_INTERVAL.max(start.elapsed() * PAUSE_FACTOR));
        }
        match scan_result {
            Ok(scan_result) => {
                next = scan_result.next;
                for (owner, missing) in scan_result.missing {
                    let queue = queues.entry(owner).or_insert_with_key(|owner| {
                        let queue = Arc::new(OwnerQueue::default());
                        let fetch_task = exchange.clone().fetch(owner.clone(), queue.clone());
                        owner::spawn_task("records of others", fetch_task);
                        owner::spawn_task("postponed records", queue.clone().retry_postponed());
                        queue
                    });
                    queue.add(missing, scan_result.height);
                }
                if scan_result.is_busy {
                    sleep(BUSY_PAUSE).await;
                }
            }
            Err(error) => tracing::error!(%error, "failed to determine the missing records"),
        }
    }
}

async fn any_needs_refill(queues: &BTreeMap<MemberId, Arc<OwnerQueue>>) {
    let waiting = queues.values().map(|queue| Box::pin(queue.needs_refill.notified()));
    match waiting.collect::<Vec<_>>() {
        none if none.is_empty() => std::future::pending().await,
        some => drop(futures::future::select_all(some).await),
    }
}

/// Calls `visit` with the newest version of each of an owner's records, in [`FetchQueue`] order.
/// Starts at `first`, and stops when `visit` returns false.
fn each_version_from(
    ledger: &LedgerState,
    owner: &MemberId,
    first: &VersionRef,
    mut visit: impl FnMut(RecordType, Version<Facts>) -> Result<bool, NodeError>,
) -> Result<(), NodeError> {
    let previous_id = u128::from_be_bytes(first.id.0).checked_sub(1);
    let mut after =
        previous_id.map(|it| RecordKey { owner: owner.clone(), id: RecordId(it.to_be_bytes()) });
    let mut should_continue = true;
    for record_type in NOTARIZED_TYPES.into_iter().filter(|it| *it >= first.record_type) {
        ledger.each_record_after(record_type, Some(owner), after.take().as_ref(), |version| {
            should_continue = visit(record_type, version)?;
            Ok(should_continue)
        })?;
        if !should_continue {
            break;
        }
    }
    Ok(())
}

impl Exchange {
    /// Finds the missing records in the events from `next` on. Also refills each queue that
    /// overflowed, starting at its entry in `refills`. With `is_full_scan`, scans all records
    /// instead. Erases the copies that this node may no longer hold.
    fn scan(
        &self,
        mut next: Position,
        mut is_full_scan: bool,
        refills: &[(MemberId, VersionRef)],
        watched_details: &mut WatchedDetails,
    ) -> Result<ScanResult, NodeError> {
        let ledger = LedgerState::newest(&self.ledger)?;
        let mut changed = Vec::new();
        let view = ledger.view();
        let head = view.head().map_err(|error| internal(&error.into()))?;
        let height = head.map_or(0, |head| head.block.height);
        // Scan everything if an installed snapshot has left a gap in the events. A missing block
        // summary shows such a gap. Check the block before `next`, because `next` might be in the
        // snapshot's own block, which has a summary although its events are missing.
        is_full_scan |= next.height <= height
            && view
                .summary(next.height.saturating_sub(1))
                .map_err(|error| internal(&error.into()))?
                .is_none();
        let mut event_count = 0;
        while !is_full_scan
            && let Some(page) = self.events.read(view, next, &watched_details.details)?
        {
            next = Position { height: page.last.height, index: page.last.index + 1 };
            is_full_scan |= page.agreements_changed;
            event_count += page.count;
            changed.extend(page.versions);
            watched_details
                .scheduled_checks
                .extend(page.records_to_recheck.into_iter().map(|record| (0, record)));
            if !page.has_more {
                break;
            }
        }
        while watched_details
            .scheduled_checks
            .first()
            .is_some_and(|(due_ms, _)| *due_ms <= wall_clock_ms())
            && let Some((_, record)) = watched_details.scheduled_checks.pop_first()
        {
            // Skip a type whose contract is not installed: an erasure order can refer to any type.
            if ledger.records_prefix(record.record_type, None)?.is_some() {
                changed.extend(ledger.version(&record)?.map(|it| (record.record_type, it)));
            }
        }
        let is_busy = event_count >= BUSY_THRESHOLD;
        if !is_full_scan && changed.is_empty() && refills.is_empty() {
            return Ok(ScanResult { missing: MissingRecords::new(), height, next, is_busy });
        }
        let agreements = ledger.agreements(&self.member)?;
        let agreement_view = AgreementView { ledger, agreements };
        let nodes = self.nodes.borrow().clone();
        // Removed members are included: copies of their records must still be erased.
        let members: BTreeSet<MemberId> = nodes.iter().map(|it| it.member.clone()).collect();
        let has_other_nodes = |it: &&MemberId| !self.other_nodes_of(it).is_empty();
        let mut missing: MissingRecords =
            members.iter().filter(has_other_nodes).map(|it| (it.clone(), Vec::new())).collect();
        let mut to_erase = Vec::new();
        let mut plan_fetch_or_erasure =
            |record_type, version: Version<Facts>, missing: &mut MissingRecords| {
                self.plan_fetch_or_erasure(
                    &agreement_view,
                    record_type,
                    &version,
                    watched_details,
                    (missing, &mut to_erase),
                )
            };
        if is_full_scan {
            next = next.max(Position { height: height + 1, index: 0 });
            for (record_type, member) in NOTARIZED_TYPES
                .iter()
                .flat_map(|it| members.iter().map(move |member| (*it, member)))
            {
                agreement_view.ledger.each_record(record_type, member, |it| {
                    plan_fetch_or_erasure(record_type, it, &mut missing)
                })?;
            }
        } else {
            for (owner, first) in refills {
                each_version_from(&agreement_view.ledger, owner, first, |record_type, version| {
                    plan_fetch_or_erasure(record_type, version, &mut missing)?;
                    // Collect one record more than the queue can hold. The queue drops that record,
                    // and the next refill starts at it.
                    Ok(missing.get(owner).is_some_and(|it| it.len() <= MAX_QUEUED))
                })?;
            }
            changed.into_iter().try_for_each(|(record_type, version)| {
                plan_fetch_or_erasure(record_type, version, &mut missing)
            })?;
        }
        if let Err(error) = self.erase(&agreement_view.ledger, &to_erase) {
            // A later scan retries the erasure. Fetching must not wait for it.
            tracing::error!(%error, "failed to erase records");
        }
        missing.retain(|_, records| is_full_scan || !records.is_empty());
        Ok(ScanResult { is_busy: is_busy && missing.is_empty(), missing, height, next })
    }

    /// Decides whether to fetch or erase a partner's record of operator details, and schedules the
    /// next check.
    fn action_for_details(
        &self,
        agreement_view: &AgreementView,
        version: &Version<Facts>,
        watched_details: &mut WatchedDetails,
    ) -> Result<RequiredAction, NodeError> {
        let record = RecordKey::of(version).into_record_ref(RecordType::Aeo);
        if let Some(time_ms) = watched_details.details.watch(agreement_view, version)? {
            let times = [time_ms, time_ms.saturating_add(SECOND_REQUEST_DELAY_MS)];
            watched_details.scheduled_checks.extend(times.map(|it| (it, record.clone())));
        }
        let next_check = (wall_clock_ms() + TICK.as_millis() as u64, record.clone());
        // If even a complete copy is allowed, so is every partial copy. The stored copies therefore
        // need a check only if a complete copy is forbidden.
        if agreement_view.forbids_copy(&self.member, version, &[])? {
            for commitment in self.stored_commitments(&record)? {
                let withheld = self.vault.withheld_fields(&commitment).map_err(vault_error)?;
                if agreement_view.forbids_copy(&self.member, version, &withheld)? {
                    // Check again soon after the erasure. Another agreement might still share a
                    // part of the record, and the node must then fetch that part.
                    watched_details.scheduled_checks.insert(next_check);
                    return Ok(RequiredAction::Destroy);
                }
            }
        }
        self.rules(agreement_view).required_action(RecordType::Aeo, version).map_err(rules_error)
    }

    /// Adds a record to `missing` if it must be fetched, or to `to_erase` if it must be erased.
    /// Immediately erases the replaced versions that this node may no longer hold.
    fn plan_fetch_or_erasure(
        &self,
        agreement_view: &AgreementView,
        record_type: RecordType,
        version: &Version<Facts>,
        watched_details: &mut WatchedDetails,
        (missing, to_erase): (&mut MissingRecords, &mut Vec<RecordRef>),
    ) -> Result<(), NodeError> {
        self.clear_stale_lost_mark(record_type, version);
        // This member's records can only be fetched from another of its nodes. If the member has no
        // other node, a record at version 1 needs no action: it cannot be fetched, and it has no
        // replaced version to erase.
        let is_own = version.member == self.member;
        if is_own && version.number == 1 && !missing.contains_key(&self.member) {
            return Ok(());
        }
        let action = if record_type == RecordType::Aeo && !is_own {
            self.action_for_details(agreement_view, version, watched_details)?
        } else {
            self.rules(agreement_view).required_action(record_type, version).map_err(rules_error)?
        };
        let record = || RecordKey::of(version).into_record_ref(record_type);
        if action != RequiredAction::Destroy {
            match self.erase_replaced(agreement_view, (record_type, version)) {
                Ok(all_expired) => to_erase.extend(all_expired.then(record)),
                // A later scan retries the erasure. Other records must not wait for it.
                Err(error) => {
                    tracing::error!(%error, record = %version.id, "failed to erase replaced versions");
                }
            }
        }
        match action {
            RequiredAction::Nothing => {}
            // Postpone the fetch until this node has declared the record's last erasure on the
            // ledger. A new copy that arrived before the declaration would be erased too.
            RequiredAction::Fetch(_)
                if self.vault.has_undeclared_erasure(&record()).map_err(vault_error)? =>
            {
                watched_details
                    .scheduled_checks
                    .insert((wall_clock_ms() + TICK.as_millis() as u64, record()));
            }
            // Request even a record that is marked as lost: the owner may have recovered it.
            RequiredAction::Fetch(wanted) => {
                if let Some(missing) = missing.get_mut(&version.member) {
                    missing.push(wanted);
                }
            }
            RequiredAction::Destroy => {
                let Version { member: owner, id, .. } = version;
                let record = record();
                match self.stored_commitments(&record) {
                    Ok(stored) if stored.is_empty() => {}
                    Ok(_) => to_erase.push(record),
                    // A later scan retries the erasure. Other records must not wait for it.
                    Err(error) => {
                        tracing::error!(%error, owner, record = %id, "failed to erase a record");
                    }
                }
            }
        }
        Ok(())
    }

    /// Requests the queued records from their owner, and acknowledges the deliveries.
    async fn fetch(self: Arc<Self>, owner: MemberId, queue: Arc<OwnerQueue>) {
        let mut pause = FIRST_PAUSE;
        // Caches all pending acknowledgements for the owner, once they are known. Reading them from
        // the vault is slow, because the vault must skip over the acknowledgements that the owner
        // recently confirmed.
        let mut pending_acks = None;
        let mut acks_queued = self.acks_queued.subscribe();
        loop {
            if acks_queued.borrow_and_update().has_changed() {
                pending_acks = None;
            }
            if self.check_space_for(&owner).is_err() {
                sleep(MAX_PAUSE).await;
                continue;
            }
            let request = match self.build_request(&owner, &queue, &mut pending_acks) {
                Ok(request) => request,
                Err(error) => {
                    tracing::error!(%error, "failed to prepare a request to the owner of records");
                    sleep(MAX_PAUSE).await;
                    continue;
                }
            };
            if request.records.is_empty() && request.acks.is_empty() {
                tokio::select! {
                    () = queue.added.notified() => {}
                    _ = acks_queued.changed() => pending_acks = None,
                }
                continue;
            }
            let Some(round_result) = self.request_from(&owner, request).await else {
                sleep(pause).await;
                pause = MAX_PAUSE.min(pause * 2);
                continue;
            };
            let this = self.clone();
            let owner = owner.clone();
            let queue = queue.clone();
            let outcome =
                owner::blocking(move || this.store_replies(&owner, &queue, round_result)).await;
            pending_acks = pending_acks
                .and(outcome.as_ref().ok().and_then(|outcome| outcome.pending_acks.clone()));
            match outcome {
                Ok(ReceiveOutcome { made_progress: true, .. }) => pause = FIRST_PAUSE,
                Ok(_) => {
                    sleep(pause).await;
                    pause = MAX_PAUSE.min(pause * 2);
                }
                Err(error) => {
                    tracing::error!(%error, "failed to store received records");
                    sleep(MAX_PAUSE).await;
                }
            }
        }
    }

    fn build_request(
        &self,
        owner: &MemberId,
        queue: &OwnerQueue,
        pending_acks: &mut Option<Vec<DeliveryAck>>,
    ) -> Result<FetchRequest, NodeError> {
        let acks = match pending_acks {
            Some(cached_acks) => cached_acks.clone(),
            None => {
                let stored_acks =
                    self.vault.pending_acks(owner, MAX_REQUESTED).map_err(vault_error)?;
                *pending_acks = (stored_acks.len() < MAX_REQUESTED).then(|| stored_acks.clone());
                stored_acks
            }
        };
        Ok(queue.records.lock().next_request(acks))
    }

    /// Sends a request to an owner's nodes, one after the other. Returns `None` if no node replied.
    async fn request_from(&self, owner: &MemberId, request: FetchRequest) -> Option<RoundResult> {
        let mut round = FetchRound::new(request);
        let mut has_fetched_large_record = false;
        for node in self.other_nodes_of(owner) {
            let node_request = round.next_request();
            let body = cbor::encode(&PeerRequest::Records(node_request.clone()));
            let pending_reply =
                self.network.request(node, RequestLane::Request, body, REPLY_TIMEOUT);
            let mut reply = match pending_reply.await {
                Err(RequestError::NotConnected) => continue,
                Err(_) => None,
                Ok(bytes) => decode_reply(node, &node_request, &bytes),
            };
            for (wanted, reply) in node_request.records.iter().zip(reply.iter_mut().flatten()) {
                if *reply == RecordReply::InChunks {
                    // Fetch one large record at a time, so that memory use stays bounded however
                    // many the owner has.
                    *reply = match std::mem::replace(&mut has_fetched_large_record, true) {
                        true => RecordReply::Nothing(LATER.into()),
                        false => self.fetch_in_chunks(node, *wanted).await,
                    };
                }
            }
            round.add_reply(reply);
        }
        round.end()
    }

    /// Verifies and stores the delivered records, and updates the fetch queue.
    fn store_replies(
        &self,
        owner: &MemberId,
        queue: &OwnerQueue,
        mut round_result: RoundResult,
    ) -> Result<ReceiveOutcome, NodeError> {
        // Hold this lock so that a sibling's copy of the same version is not stored concurrently.
        let _storing = self.storing.read();
        let agreement_view = AgreementView::newest(&self.ledger, &self.member)?;
        let rules = self.rules(&agreement_view);
        let [lost, not_held] = [LOST, NOT_HELD].map(|reason| {
            let replies = round_result.request.records.iter().zip(&round_result.replies);
            replies
                .filter(|(_, reply)| reply.has_reason(reason))
                .map(|(record, _)| *record)
                .collect::<Vec<_>>()
        });
        self.mark_lost(owner, &lost)?;
        if !self.supplying_siblings().is_empty() {
            rules.drop_supplied(&mut round_result).map_err(rules_error)?;
        }
        let outcome = rules.receive(owner, round_result, |wanted, version, verified| {
            validation::validated_entry(&self.checker, (wanted, version), verified, rules.now_ms)
        });
        let outcome = outcome.map_err(rules_error)?;
        for DeliveryAck { record, error_code } in &outcome.check_results {
            if let Some(code) = error_code {
                self.metrics.raise_alarm("record");
                tracing::error!(owner, record = %record.id, code, "a received record does not match the notarized record");
            }
            let verdict = error_code.as_deref().unwrap_or("verified");
            self.metrics.received_records.with_label_values(&[verdict]).inc();
        }
        self.newest_arrival.send_replace(self.vault.newest_arrival());
        if *owner == self.member && !outcome.check_results.is_empty() {
            self.file_scan_needed.notify_one();
        }
        queue.mark_done(&outcome.finished_records);
        queue.records.lock().postpone(not_held);
        Ok(outcome)
    }
}

/// Decodes a reply; `None` unless it has exactly one entry for each requested record.
fn decode_reply(
    node: NodeId,
    node_request: &FetchRequest,
    bytes: &[u8],
) -> Option<Vec<RecordReply>> {
    let reply = cbor::decode::<Vec<RecordReply>>(bytes).ok();
    let reply = reply.filter(|it| it.len() == node_request.records.len());
    if reply.is_none() {
        tracing::warn!(node, "malformed reply to a request for records");
    }
    reply
}
