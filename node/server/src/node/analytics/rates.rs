//! Live rates: the counts of all control results that may be used for training now.
//!
//! A record is reconsidered when the ledger has a new version of it, when its document arrives, and
//! when its retention period ends. All records are reconsidered when an agreement changes, and at
//! midnight UTC, when agreements begin and end. The work is done in short steps, so that a node can
//! stop while it reads a large vault.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use precinto_analytics::{ControlResult, Counts};
use precinto_api::NodeError;
use precinto_protocol::{aeo::Date, hash::Hash, records::Version};
use precinto_records::{Facts, RecordType};
use precinto_storage::{LedgerView, Position};
use tokio::sync::{OwnedRwLockReadGuard, RwLock, watch};

use super::results::training_basis;
use crate::node::{
    clock::wall_clock_ms,
    cursor::RecordKey,
    exchange::{Agreed, Exchange, read_events, vault_error},
    owner,
    port::internal,
};

/// Records of each kind of work in one step.
const STEP: usize = 1000;

const RESULTS: RecordType = RecordType::ControlResult;

/// The rates, shared between requests.
pub(super) struct LiveRates {
    exchange: Arc<Exchange>,
    rates: Arc<RwLock<Rates>>,
}

impl LiveRates {
    pub(super) fn new(exchange: Arc<Exchange>) -> LiveRates {
        LiveRates { rates: Arc::new(RwLock::new(Rates::new(&exchange))), exchange }
    }

    /// Whether the rates have been asked for since the node started.
    pub(super) async fn is_in_use(&self) -> bool {
        self.rates.read().await.day.is_some()
    }

    /// Returns the rates once they reflect everything that the node knew when this was called.
    pub(super) async fn current(&self) -> Result<OwnedRwLockReadGuard<Rates>, NodeError> {
        let rates = self.rates.clone().read_owned().await;
        if rates.is_current(&self.exchange) {
            return Ok(rates);
        }
        drop(rates);
        loop {
            let (mut rates, exchange) =
                (self.rates.clone().write_owned().await, self.exchange.clone());
            let (is_done, rates) = owner::blocking(move || (rates.step(&exchange), rates)).await;
            if is_done? {
                return Ok(rates.downgrade());
            }
        }
    }
}

/// A result that is in the counts.
struct Counted {
    /// The commitment, the fields that the copy lacks, and those that the agreement withholds.
    content: (Hash, Vec<String>, Vec<String>),
    result: ControlResult,
    /// End of the copy's retention period.
    keep_until_ms: Option<u64>,
}

pub(super) struct Rates {
    counts: Counts,
    counted: BTreeMap<RecordKey, Counted>,
    /// Records to reconsider at a time; 0 is now.
    due: BTreeSet<(u64, RecordKey)>,
    /// Own records that another node of the member has yet to deliver. Their arrivals have no numbers.
    awaited: BTreeSet<RecordKey>,
    /// Signals every delivery.
    deliveries: watch::Receiver<u64>,
    /// A pass over all records that is under way, and the last record that it has seen.
    pass: Option<Option<RecordKey>>,
    /// The UTC day on which the last pass began; `None` before the first.
    day: Option<Date>,
    next_event: Position,
    next_arrival: u64,
}

impl Rates {
    fn new(exchange: &Exchange) -> Rates {
        Rates {
            counts: Counts::default(),
            counted: BTreeMap::new(),
            due: BTreeSet::new(),
            awaited: BTreeSet::new(),
            deliveries: exchange.arrived.subscribe(),
            pass: None,
            day: None,
            next_event: Position { height: 0, index: 0 },
            next_arrival: 0,
        }
    }

    pub(super) fn counts(&self) -> &Counts {
        &self.counts
    }

    fn is_current(&self, exchange: &Exchange) -> bool {
        let now_ms = wall_clock_ms();
        self.day == Some(Date::of_ms(now_ms))
            && !self.has_work(now_ms)
            // Not the announced height: a client can learn of a commit before it is announced.
            && end_of(&exchange.ledger.view()).is_ok_and(|end| self.next_event >= end)
            && self.next_arrival > exchange.vault.newest_arrival()
            && self.deliveries.has_changed().is_ok_and(|changed| !changed)
    }

    fn has_work(&self, now_ms: u64) -> bool {
        self.pass.is_some() || self.due.first().is_some_and(|(due_ms, _)| *due_ms <= now_ms)
    }

    /// Does a bounded part of the outstanding work. Returns whether the rates are current.
    fn step(&mut self, exchange: &Exchange) -> Result<bool, NodeError> {
        // The arrivals first: the ledger that is read afterwards has each of their versions.
        let has_all_arrivals = self.follow_arrivals(exchange)?;
        let now_ms = wall_clock_ms();
        let agreed = Agreed::newest(&exchange.ledger, &exchange.member)?;
        let has_all_events = self.follow_events(&agreed)?;
        if self.day.replace(Date::of_ms(now_ms)) != Some(Date::of_ms(now_ms)) {
            self.pass = Some(None);
        }
        let due = self.due.iter().take_while(|(due_ms, _)| *due_ms <= now_ms).take(STEP);
        for due in due.cloned().collect::<Vec<_>>() {
            if let Some(version) = agreed.ledger.version(&due.1.clone().with(RESULTS))? {
                self.reconsider(exchange, &agreed, &version)?;
            }
            self.due.remove(&due);
        }
        if let Some(after) = self.pass.clone() {
            let (mut seen, mut last) = (0, None);
            agreed.ledger.each_after(RESULTS, None, after.as_ref(), |version| {
                self.reconsider(exchange, &agreed, &version)?;
                seen += 1;
                last = (seen == STEP).then(|| RecordKey::of(&version));
                Ok(last.is_none())
            })?;
            self.pass = last.map(Some);
        }
        Ok(has_all_arrivals && has_all_events && !self.has_work(now_ms))
    }

    /// Marks the records that arrived. Returns whether there are no further arrivals.
    fn follow_arrivals(&mut self, exchange: &Exchange) -> Result<bool, NodeError> {
        if self.deliveries.borrow_and_update().has_changed() {
            let awaited = std::mem::take(&mut self.awaited);
            self.due.extend(awaited.into_iter().map(|key| (0, key)));
        }
        if self.day.is_none() {
            // The first pass reads everything that has arrived so far.
            self.next_arrival = exchange.vault.newest_arrival() + 1;
        }
        let arrivals = exchange.vault.arrivals(self.next_arrival, STEP).map_err(vault_error)?;
        let is_last = arrivals.len() < STEP;
        for arrival in arrivals {
            self.next_arrival = arrival.number + 1;
            if arrival.record.record_type == RESULTS {
                self.due.insert((0, RecordKey { owner: arrival.owner, id: arrival.record.id }));
            }
        }
        Ok(is_last)
    }

    /// Marks the records that changed on the ledger. Returns whether there are no further events.
    fn follow_events(&mut self, agreed: &Agreed) -> Result<bool, NodeError> {
        let view = agreed.ledger.view();
        let end = end_of(view)?;
        if self.next_event >= end {
            return Ok(true);
        }
        // After a snapshot the blocks in between are not there.
        let block =
            view.summary(self.next_event.height).map_err(|error| internal(&error.into()))?;
        if self.day.is_none() || block.is_none() {
            (self.pass, self.next_event) = (Some(None), end);
        }
        let Some(news) = read_events(view, self.next_event)? else {
            self.next_event = end;
            return Ok(true);
        };
        self.next_event = Position { height: news.last.height, index: news.last.index + 1 };
        if news.agreements_changed {
            self.pass = Some(None);
        }
        let results = news.versions.iter().filter(|(record_type, _)| *record_type == RESULTS);
        self.due.extend(results.map(|(_, version)| (0, RecordKey::of(version))));
        if read_events(view, self.next_event)?.is_some() {
            return Ok(false);
        }
        self.next_event = end;
        Ok(true)
    }

    /// Puts the newest version of a record into the counts, or takes the record out.
    fn reconsider(
        &mut self,
        exchange: &Exchange,
        agreed: &Agreed,
        version: &Version<Facts>,
    ) -> Result<(), NodeError> {
        let key = RecordKey::of(version);
        let basis = training_basis(exchange, agreed, version)?.filter(|it| !it.findings_only());
        let Some(basis) = basis else {
            self.replace(key, None);
            return Ok(());
        };
        let lacking = exchange.vault.withheld(&version.commitment).map_err(vault_error)?;
        let content = (version.commitment, lacking, basis.withheld().to_vec());
        let is_kept = |it: &Counted| it.keep_until_ms.is_none_or(|end_ms| wall_clock_ms() < end_ms);
        if !self.counted.get(&key).is_some_and(|it| it.content == content && is_kept(it)) {
            let mut counted = None;
            if let Some(mut entry) = exchange.readable(&version.commitment)? {
                basis.restrict(&mut entry)?;
                let document =
                    serde_json::from_str(&entry.text).map_err(|it| internal(&it.into()))?;
                let result = ControlResult::read(&document, &key.owner, version.recorded_ms);
                counted = Some(Counted { content, result, keep_until_ms: entry.keep_until_ms });
            } else if key.owner == exchange.member {
                self.awaited.insert(key.clone());
            }
            self.replace(key.clone(), counted);
        }
        if let Some(counted) = self.counted.get(&key) {
            let ends = counted.keep_until_ms.into_iter().chain(basis.keep_until_ms(version));
            self.due.extend(ends.min().map(|end_ms| (end_ms, key)));
        }
        Ok(())
    }

    fn replace(&mut self, key: RecordKey, counted: Option<Counted>) {
        if let Some(before) = self.counted.remove(&key) {
            self.counts.remove(&before.result);
        }
        if let Some(counted) = counted {
            self.counts.add(&counted.result);
            self.counted.insert(key, counted);
        }
    }
}

/// Returns the position after the last event of a ledger.
fn end_of(view: &LedgerView) -> Result<Position, NodeError> {
    let head = view.head().map_err(|error| internal(&error.into()))?;
    Ok(Position { height: head.map_or(0, |head| head.block.height) + 1, index: 0 })
}
