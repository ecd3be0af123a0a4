//! The receiver: finds missing records in the ledger, fetches them from their owners, and stores
//! them in the vault.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use parking_lot::Mutex;
use precinto_api::NodeError;
use precinto_exchange::{
    Answered, Ask, Due, Given, LATER, LOST, Line, MAX_LINE, MAX_WANTED, NOT_HELD, Receipt, Round,
    Taken, Wanted,
};
use precinto_network::{RequestError, RequestLane};
use precinto_protocol::{
    agreements::RecordRef,
    cbor,
    identity::{MemberId, NodeId},
    records::{RecordId, Version},
};
use precinto_records::{Facts, NOTARIZED, RecordType};
use precinto_storage::Position;
use tokio::{
    sync::Notify,
    time::{Instant, interval, sleep},
};

use super::{
    DetailsIndex, Exchange,
    agreed::{Agreed, undecided},
    copying, opened, vault_error,
};
use crate::node::{
    health::clock::wall_clock_ms,
    messages::PeerRequest,
    owner,
    port::internal,
    services::{cursor::RecordKey, ledger_state::Notarized},
};

/// Interval between full scans of the ledger for missing records. New versions are noticed
/// immediately, but a record that its owner could not deliver at the time must be requested again.
const LOOK_THROUGH_EVERY: Duration = Duration::from_secs(5 * 60);

/// Minimum pause after a full scan, as a multiple of its duration, so that scanning a large ledger
/// takes at most 2 % of a core.
const REST: u32 = 50;

/// Timeout of a request for records.
const ANSWER_WITHIN: Duration = Duration::from_secs(10);

/// Pause after a request that no node replied to; doubled each time up to [`LONGEST_PAUSE`].
const FIRST_PAUSE: Duration = Duration::from_millis(250);
const LONGEST_PAUSE: Duration = Duration::from_secs(15);

/// Longest pause before a record that its owner did not hold is requested again.
const LONGEST_POSTPONED: Duration = Duration::from_secs(60);

/// Minimum number of events in one scan for the ledger to count as busy.
const BUSY_FROM: usize = 8;

/// Pause after a scan of a busy ledger that found nothing to fetch, so that the next scan covers
/// many blocks.
const BUSY_PAUSE: Duration = Duration::from_millis(50);

/// Interval at which scheduled records are checked while the ledger is idle.
const TICK: Duration = Duration::from_secs(1);

/// Delay before a second request after a scheduled change, in milliseconds. An owner whose clock is
/// behind refuses the first request.
const SECOND_REQUEST_MS: u64 = 5_000;

/// The partners' records of operators' details, whose sharing can change without a new version.
#[derive(Default)]
struct Watched {
    details: DetailsIndex,
    /// Records to consider again, by Unix time in milliseconds.
    due: BTreeSet<(u64, RecordRef)>,
}

/// Missing records by owner. After a full scan, every member with an active node other than this
/// one is listed.
type Lacking = BTreeMap<MemberId, Vec<Wanted>>;

/// The result of a scan of the ledger.
struct Looked {
    lacking: Lacking,
    /// Height of the scanned state.
    height: u64,
    /// Position of the event at which the next scan starts.
    next: Position,
    /// Whether there were many events, and nothing to fetch among them.
    is_busy: bool,
}

/// The fetch queue for one owner, with the signals that wake its consumer and its producer.
#[derive(Default)]
struct Waiting {
    line: Mutex<Line>,
    news: Notify,
    /// Notified when the queue needs another scan of the ledger.
    more: Notify,
}

impl Waiting {
    fn add(&self, lacking: Vec<Wanted>, height: u64) {
        self.line.lock().add(lacking, height);
        self.news.notify_one();
    }

    /// Queues the postponed records again, less often while the owner still lacks them.
    async fn resume(self: Arc<Self>) {
        let mut pause = TICK;
        loop {
            sleep(pause).await;
            let has_any = self.line.lock().resume();
            if has_any {
                self.news.notify_one();
            }
            pause = if has_any { LONGEST_POSTPONED.min(pause * 2) } else { TICK };
        }
    }

    fn done(&self, records: &[Wanted]) {
        if self.line.lock().done(records) {
            self.more.notify_one();
        }
    }
}

/// Fetches missing records, for the life of the node.
pub(in crate::node) async fn take(exchange: Arc<Exchange>) {
    exchange.caught_up().await;
    let this = exchange.clone();
    if let Err(error) = owner::blocking(move || this.vault.owe_receipts(this.node)).await {
        tracing::error!(%error, "failed to queue delivery acknowledgements for the owners of received records");
    }
    owner::spawn_task("files", copying::copy(exchange.clone()));
    owner::spawn_task("tables", exchange.clone().follow_tables());
    let mut heights = exchange.heights.clone();
    let mut lines: BTreeMap<MemberId, Arc<Waiting>> = BTreeMap::new();
    let mut next = Position { height: *heights.borrow() + 1, index: 0 };
    let mut round = interval(LOOK_THROUGH_EVERY);
    let mut watched = Watched::default();
    loop {
        let everything = tokio::select! {
            changed = heights.changed() => match changed {
                Ok(()) => false,
                Err(_) => return,
            },
            _ = round.tick() => true,
            () = sleep(TICK), if !watched.due.is_empty() => false,
            () = any_wants_more(&lines) => false,
        };
        let rests =
            lines.iter().map(|(owner, it)| Some((owner.clone(), it.line.lock().take_rest()?)));
        let rests: Vec<_> = rests.flatten().collect();
        let looking = exchange.clone();
        let start = Instant::now();
        let looked;
        (looked, watched) = owner::blocking(move || {
            (looking.look(next, everything, &rests, &mut watched), watched)
        })
        .await;
        if everything {
            round.reset_after(LOOK_THROUGH_EVERY.max(start.elapsed() * REST));
        }
        match looked {
            Ok(looked) => {
                next = looked.next;
                for (owner, lacking) in looked.lacking {
                    let line = lines.entry(owner).or_insert_with_key(|owner| {
                        let line = Arc::new(Waiting::default());
                        let serving = exchange.clone().fetch(owner.clone(), line.clone());
                        owner::spawn_task("records of others", serving);
                        owner::spawn_task("postponed records", line.clone().resume());
                        line
                    });
                    line.add(lacking, looked.height);
                }
                if looked.is_busy {
                    sleep(BUSY_PAUSE).await;
                }
            }
            Err(error) => tracing::error!(%error, "failed to determine the missing records"),
        }
    }
}

async fn any_wants_more(lines: &BTreeMap<MemberId, Arc<Waiting>>) {
    let waiting = lines.values().map(|line| Box::pin(line.more.notified()));
    match waiting.collect::<Vec<_>>() {
        none if none.is_empty() => std::future::pending().await,
        some => drop(futures::future::select_all(some).await),
    }
}

/// Passes an owner's newest versions to `see` in the order of a [`Line`], from the record `first`
/// on and until `see` returns false.
fn each_from(
    ledger: &Notarized,
    owner: &MemberId,
    first: &Wanted,
    mut see: impl FnMut(RecordType, Version<Facts>) -> Result<bool, NodeError>,
) -> Result<(), NodeError> {
    let before = u128::from_be_bytes(first.id.0).checked_sub(1);
    let mut after =
        before.map(|it| RecordKey { owner: owner.clone(), id: RecordId(it.to_be_bytes()) });
    let mut goes_on = true;
    for record_type in NOTARIZED.into_iter().filter(|it| *it >= first.record_type) {
        ledger.each_after(record_type, Some(owner), after.take().as_ref(), |version| {
            goes_on = see(record_type, version)?;
            Ok(goes_on)
        })?;
        if !goes_on {
            break;
        }
    }
    Ok(())
}

impl Exchange {
    /// Finds the missing records in the events from `next` on. Also refills each queue that
    /// overflowed, starting at its entry in `rests`. With `everything`, scans all records instead.
    /// Erases the copies that this node may no longer hold.
    fn look(
        &self,
        mut next: Position,
        mut everything: bool,
        rests: &[(MemberId, Wanted)],
        watched: &mut Watched,
    ) -> Result<Looked, NodeError> {
        let ledger = Notarized::newest(&self.ledger)?;
        let mut news = Vec::new();
        let view = ledger.view();
        let head = view.head().map_err(|it| internal(&it.into()))?;
        let height = head.map_or(0, |head| head.block.height);
        // Installing a snapshot leaves a gap in the events. The snapshot's own block has a summary
        // but no events, so check the summary of the previous block.
        everything |= next.height <= height
            && view
                .summary(next.height.saturating_sub(1))
                .map_err(|it| internal(&it.into()))?
                .is_none();
        let mut events = 0;
        while !everything && let Some(page) = self.events.read(view, next, &watched.details)? {
            next = Position { height: page.last.height, index: page.last.index + 1 };
            everything |= page.agreements_changed;
            events += page.count;
            news.extend(page.versions);
            watched.due.extend(page.affected.into_iter().map(|record| (0, record)));
            if !page.has_more {
                break;
            }
        }
        while watched.due.first().is_some_and(|(due_ms, _)| *due_ms <= wall_clock_ms())
            && let Some((_, record)) = watched.due.pop_first()
        {
            // An erasure order may name a type whose contract the network does not have.
            if ledger.records_prefix(record.record_type)?.is_some() {
                news.extend(ledger.version(&record)?.map(|it| (record.record_type, it)));
            }
        }
        let is_busy = events >= BUSY_FROM;
        if !everything && news.is_empty() && rests.is_empty() {
            return Ok(Looked { lacking: Lacking::new(), height, next, is_busy });
        }
        let agreements = ledger.agreements(&self.member)?;
        let agreed = Agreed { ledger, agreements };
        let nodes = self.nodes.borrow().clone();
        // Removed members are included: copies of their records must still be erased.
        let members: BTreeSet<MemberId> = nodes.iter().map(|it| it.member.clone()).collect();
        let askable = |it: &&MemberId| !self.nodes_of(it).is_empty();
        let mut lacking: Lacking =
            members.iter().filter(askable).map(|it| (it.clone(), Vec::new())).collect();
        let mut over = Vec::new();
        let mut consider = |record_type, version: Version<Facts>, lacking: &mut Lacking| {
            self.consider(&agreed, record_type, &version, watched, (lacking, &mut over))
        };
        if everything {
            next = next.max(Position { height: height + 1, index: 0 });
            for (record_type, member) in
                NOTARIZED.iter().flat_map(|it| members.iter().map(move |member| (*it, member)))
            {
                agreed
                    .ledger
                    .each(record_type, member, |it| consider(record_type, it, &mut lacking))?;
            }
        } else {
            for (owner, first) in rests {
                each_from(&agreed.ledger, owner, first, |record_type, it| {
                    consider(record_type, it, &mut lacking)?;
                    // Collect one record more than the queue holds, so that it remembers where to
                    // resume.
                    Ok(lacking.get(owner).is_some_and(|it| it.len() <= MAX_LINE))
                })?;
            }
            news.into_iter().try_for_each(|(of, it)| consider(of, it, &mut lacking))?;
        }
        if let Err(error) = self.erase(&agreed.ledger, &over) {
            // A later scan retries the erasure. Fetching must not wait for it.
            tracing::error!(%error, "failed to erase records");
        }
        lacking.retain(|_, records| everything || !records.is_empty());
        Ok(Looked { is_busy: is_busy && lacking.is_empty(), lacking, height, next })
    }

    /// Decides about a partner's record of an operator's details, and schedules the next decision.
    fn details_due(
        &self,
        agreed: &Agreed,
        version: &Version<Facts>,
        watched: &mut Watched,
    ) -> Result<Due, NodeError> {
        let record = RecordKey::of(version).with(RecordType::Aeo);
        if let Some(time_ms) = watched.details.watch(agreed, version)? {
            let times = [time_ms, time_ms.saturating_add(SECOND_REQUEST_MS)];
            watched.due.extend(times.map(|it| (it, record.clone())));
        }
        let soon = (wall_clock_ms() + TICK.as_millis() as u64, record.clone());
        // Read the vault only if a complete copy is forbidden. Otherwise, any partial copy is
        // allowed too.
        if agreed.bars_copy(&self.member, version, &[])? {
            for commitment in self.versions(&record)? {
                let withheld = self.vault.withheld(&commitment).map_err(vault_error)?;
                if agreed.bars_copy(&self.member, version, &withheld)? {
                    // Another agreement may share a part of the record.
                    watched.due.insert(soon);
                    return Ok(Due::Destroy);
                }
            }
        }
        self.clerk(agreed).due(RecordType::Aeo, version).map_err(undecided)
    }

    fn consider(
        &self,
        agreed: &Agreed,
        record_type: RecordType,
        version: &Version<Facts>,
        watched: &mut Watched,
        (lacking, over): (&mut Lacking, &mut Vec<RecordRef>),
    ) -> Result<(), NodeError> {
        self.review_loss(record_type, version);
        // Without a second node of this member, there is no node to fetch an own record from.
        let is_own = version.member == self.member;
        if is_own && version.number == 1 && !lacking.contains_key(&self.member) {
            return Ok(());
        }
        let due = if record_type == RecordType::Aeo && !is_own {
            self.details_due(agreed, version, watched)?
        } else {
            self.clerk(agreed).due(record_type, version).map_err(undecided)?
        };
        let record = || RecordKey::of(version).with(record_type);
        if due != Due::Destroy {
            match self.erase_replaced(agreed, (record_type, version)) {
                Ok(is_over) => over.extend(is_over.then(record)),
                // A later scan retries the erasure. Other records must not wait for it.
                Err(error) => {
                    tracing::error!(%error, record = %version.id, "failed to erase replaced versions");
                }
            }
        }
        match due {
            Due::Nothing => {}
            // A copy that arrives before the last erasure is declared would be erased too.
            Due::Fetch(_) if self.vault.is_undeclared(&record()).map_err(vault_error)? => {
                watched.due.insert((wall_clock_ms() + TICK.as_millis() as u64, record()));
            }
            // Request even a record that is marked as lost: the owner may have recovered it.
            Due::Fetch(wanted) => {
                if let Some(lacking) = lacking.get_mut(&version.member) {
                    lacking.push(wanted);
                }
            }
            Due::Destroy => {
                let Version { member: owner, id, .. } = version;
                let record = record();
                match self.versions(&record) {
                    Ok(here) if here.is_empty() => {}
                    Ok(_) => over.push(record),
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
    async fn fetch(self: Arc<Self>, owner: MemberId, line: Arc<Waiting>) {
        let mut pause = FIRST_PAUSE;
        // Caches all pending acknowledgements for the owner, once they are known. Reading them from
        // the vault means scanning past the recently confirmed ones.
        let mut owed = None;
        loop {
            if self.check_room_for(&owner).is_err() {
                sleep(LONGEST_PAUSE).await;
                continue;
            }
            let ask = match self.next_ask(&owner, &line, &mut owed) {
                Ok(ask) => ask,
                Err(error) => {
                    tracing::error!(%error, "failed to prepare a request to the owner of records");
                    sleep(LONGEST_PAUSE).await;
                    continue;
                }
            };
            if ask.records.is_empty() && ask.receipts.is_empty() {
                line.news.notified().await;
                continue;
            }
            let Some(answered) = self.ask(&owner, ask).await else {
                sleep(pause).await;
                pause = LONGEST_PAUSE.min(pause * 2);
                continue;
            };
            let this = self.clone();
            let owner = owner.clone();
            let line = line.clone();
            let taken = owner::blocking(move || this.take_in(&owner, &line, answered)).await;
            owed = owed.and(taken.as_ref().ok().and_then(|taken| taken.owed.clone()));
            match taken {
                Ok(Taken { useful: true, .. }) => pause = FIRST_PAUSE,
                Ok(_) => {
                    sleep(pause).await;
                    pause = LONGEST_PAUSE.min(pause * 2);
                }
                Err(error) => {
                    tracing::error!(%error, "failed to store received records");
                    sleep(LONGEST_PAUSE).await;
                }
            }
        }
    }

    fn next_ask(
        &self,
        owner: &MemberId,
        line: &Waiting,
        owed: &mut Option<Vec<Receipt>>,
    ) -> Result<Ask, NodeError> {
        let receipts = match owed {
            Some(all) => all.clone(),
            None => {
                let found = self.vault.receipts(owner, MAX_WANTED).map_err(vault_error)?;
                *owed = (found.len() < MAX_WANTED).then(|| found.clone());
                found
            }
        };
        Ok(line.line.lock().ask(receipts))
    }

    /// Sends a request to an owner's nodes, one after the other. Returns `None` if no node replied.
    async fn ask(&self, owner: &MemberId, ask: Ask) -> Option<Answered> {
        let mut round = Round::new(ask);
        let mut has_large = false;
        for node in self.nodes_of(owner) {
            let question = round.question();
            let body = cbor::encode(&PeerRequest::Records(question.clone()));
            let answer = self.network.request(node, RequestLane::Request, body, ANSWER_WITHIN);
            let mut given = match answer.await {
                Err(RequestError::NotConnected) => continue,
                Err(_) => None,
                Ok(bytes) => read_answer(node, &question, &bytes),
            };
            for (wanted, given) in question.records.iter().zip(given.iter_mut().flatten()) {
                if *given == Given::InChunks {
                    // Fetch one large record at a time, so that memory use stays bounded however
                    // many the owner has.
                    *given = match std::mem::replace(&mut has_large, true) {
                        true => Given::Nothing(LATER.into()),
                        false => self.in_chunks(node, *wanted).await,
                    };
                }
            }
            round.hear(given);
        }
        round.end()
    }

    /// Verifies and stores the delivered records, and updates the fetch queue.
    fn take_in(
        &self,
        owner: &MemberId,
        line: &Waiting,
        answered: Answered,
    ) -> Result<Taken, NodeError> {
        let agreed = Agreed::newest(&self.ledger, &self.member)?;
        let clerk = self.clerk(&agreed);
        let [lost, not_held] = [LOST, NOT_HELD].map(|reason| {
            let replies = answered.ask.records.iter().zip(&answered.given);
            replies.filter(|(_, it)| it.is(reason)).map(|(it, _)| *it).collect::<Vec<_>>()
        });
        self.mark_lost(owner, &lost)?;
        let taken = clerk.take(owner, answered, |wanted, version, proven| {
            opened::open(&self.checker, (wanted, version), proven, clerk.now_ms)
        });
        let taken = taken.map_err(undecided)?;
        for Receipt { record, fault } in &taken.checked {
            if let Some(code) = fault {
                self.metrics.alarm("record");
                tracing::error!(owner, record = %record.id, code, "a received record does not match the notarized record");
            }
            let verdict = fault.as_deref().unwrap_or("verified");
            self.metrics.received.with_label_values(&[verdict]).inc();
        }
        self.arrived.send_replace(self.vault.newest_arrival());
        if *owner == self.member && !taken.checked.is_empty() {
            self.own_arrived.notify_one();
        }
        line.done(&taken.done);
        line.line.lock().postpone(not_held);
        Ok(taken)
    }
}

/// Decodes a reply; `None` unless it has exactly one entry for each requested record.
fn read_answer(node: NodeId, question: &Ask, bytes: &[u8]) -> Option<Vec<Given>> {
    let given = cbor::decode::<Vec<Given>>(bytes).ok();
    let given = given.filter(|it| it.len() == question.records.len());
    if given.is_none() {
        tracing::warn!(node, "malformed reply to a request for records");
    }
    given
}
