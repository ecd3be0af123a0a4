//! The receiver: fetches the records that a [scan](super::custody) finds missing from their owners,
//! and stores them in the vault.
//!
//! An *owner* is the member that filed a record. The module `owner` is unrelated: it runs threads
//! and tasks.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use parking_lot::Mutex;
use precinto_exchange::{
    DeliveryAck, FetchQueue, FetchRequest, FetchRound, LATER, LOST, MAX_REQUESTED, NOT_HELD,
    ReceiveOutcome, RecordReply, RoundResult, VersionRef,
};
use precinto_network::{RequestError, RequestLane};
use precinto_ports::NodeError;
use precinto_protocol::{
    cbor,
    identity::{MemberId, NodeId},
};
use precinto_storage::Position;
use tokio::{
    sync::Notify,
    time::{Instant, interval, sleep},
};

use super::{
    Exchange,
    agreement_view::{AgreementView, rules_error},
    copying,
    custody::{TICK, WatchedDetails},
    validation, vault_error,
};
use crate::node::{messages::PeerRequest, owner};

/// Interval between full scans of the ledger for missing records. New versions are noticed
/// immediately, but a record that its owner could not deliver at the time must be requested again.
const FULL_SCAN_INTERVAL: Duration = Duration::from_mins(5);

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

/// Pause after a scan of a busy ledger that found nothing to fetch, so that the next scan covers
/// many blocks.
const BUSY_PAUSE: Duration = Duration::from_millis(50);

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
            () = sleep(TICK), if watched_details.has_scheduled_checks() => false,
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
            let result = scanner.custody().scan(next, is_full_scan, &refills, &mut watched_details);
            (result, watched_details)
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

impl Exchange {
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
