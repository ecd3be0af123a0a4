//! In-memory projections of the records of one type that the member may use now. They are never
//! written to disk.
//!
//! A record is reconsidered when the ledger has a new version of it, when its document arrives, and
//! when its retention period ends. All records are reconsidered when an agreement changes, and at
//! midnight UTC, when agreements begin and end. The work is done in short steps, so that a node can
//! stop while it reads a large vault.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use precinto_api::NodeError;
use precinto_protocol::{
    aeo::Date,
    hash::{Hash, sha256},
    records::Version,
};
use precinto_records::{Facts, RecordType};
use precinto_storage::{LedgerView, Position};
use serde_json::Value;
use tokio::{
    sync::{OwnedRwLockReadGuard, RwLock, watch},
    time::timeout,
};

use super::{
    clock::wall_clock_ms,
    cursor::RecordKey,
    exchange::{Agreed, Basis, Exchange, read_events, vault_error},
    owner,
    port::internal,
};

/// Records of each kind of work in one step.
const STEP: usize = 1000;

/// Longest wait of a request for a current projection, before it uses an incomplete one.
const PATIENCE: Duration = Duration::from_secs(1);

/// A value that is computed incrementally from documents.
pub(super) trait Projection: Default + Send + Sync + 'static {
    /// Type of the records.
    const TYPE: RecordType;

    /// The data that is needed to take a record out again.
    type Item: Send + Sync;

    /// Returns the basis for including the newest version of a record, if there is one now.
    fn basis<'a>(
        exchange: &Exchange,
        agreed: &'a Agreed,
        version: &Version<Facts>,
    ) -> Result<Option<Basis<'a>>, NodeError> {
        match version.withdrawn {
            Some(_) => Ok(None),
            None => exchange.basis(agreed, (Self::TYPE, version), None),
        }
    }

    /// Adds a record. The document lacks the fields that the agreement withholds.
    fn include(&mut self, version: &Version<Facts>, document: &Value) -> Self::Item;

    /// Takes a record out.
    fn exclude(&mut self, item: Self::Item);
}

/// A projection that follows the ledger and the vault, shared between requests.
pub(super) struct Live<P: Projection> {
    exchange: Arc<Exchange>,
    follower: Arc<RwLock<Follower<P>>>,
}

impl<P: Projection> Live<P> {
    pub(super) fn new(exchange: Arc<Exchange>) -> Live<P> {
        Live { follower: Arc::new(RwLock::new(Follower::new(&exchange))), exchange }
    }

    /// Whether the projection has been requested since the node started.
    pub(super) async fn is_in_use(&self) -> bool {
        self.follower.read().await.day.is_some()
    }

    /// Returns the projection after a short wait at most, and whether it is current.
    pub(super) async fn latest(&self) -> Result<(Snapshot<P>, bool), NodeError> {
        match timeout(PATIENCE, self.current()).await {
            Ok(current) => Ok((current?, true)),
            Err(_) => Ok((Follower::snapshot(self.follower.clone().read_owned().await), false)),
        }
    }

    /// Returns the projection once it reflects everything that the node knew when this was called.
    pub(super) async fn current(&self) -> Result<Snapshot<P>, NodeError> {
        let follower = self.follower.clone().read_owned().await;
        if follower.is_current(&self.exchange) {
            return Ok(Follower::snapshot(follower));
        }
        drop(follower);
        loop {
            let (mut follower, exchange) =
                (self.follower.clone().write_owned().await, self.exchange.clone());
            let (is_done, follower) =
                owner::blocking(move || (follower.step(&exchange), follower)).await;
            if is_done? {
                return Ok(Follower::snapshot(follower.downgrade()));
            }
        }
    }
}

/// Read access to a projection, which does not change meanwhile.
pub(super) type Snapshot<P> = OwnedRwLockReadGuard<Follower<P>, P>;

/// A record that is in the projection.
struct Counted<T> {
    /// Digest of the commitment, the fields that the copy lacks, and those that the agreement withholds.
    content: Hash,
    item: T,
    /// End of the copy's retention period.
    keep_until_ms: Option<u64>,
}

/// A projection, and the position up to which it has followed the ledger and the vault.
pub(super) struct Follower<P: Projection> {
    projection: P,
    counted: BTreeMap<RecordKey, Counted<P::Item>>,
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

impl<P: Projection> Follower<P> {
    fn new(exchange: &Exchange) -> Follower<P> {
        Follower {
            projection: P::default(),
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

    fn snapshot(follower: OwnedRwLockReadGuard<Self>) -> Snapshot<P> {
        OwnedRwLockReadGuard::map(follower, |it| &it.projection)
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

    /// Does a bounded part of the outstanding work. Returns whether the projection is current.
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
            if let Some(version) = agreed.ledger.version(&due.1.clone().with(P::TYPE))? {
                self.reconsider(exchange, &agreed, &version)?;
            }
            self.due.remove(&due);
        }
        if let Some(after) = self.pass.clone() {
            let (mut seen, mut last) = (0, None);
            agreed.ledger.each_after(P::TYPE, None, after.as_ref(), |version| {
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
            if arrival.record.record_type == P::TYPE {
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
        let results = news.versions.iter().filter(|(record_type, _)| *record_type == P::TYPE);
        self.due.extend(results.map(|(_, version)| (0, RecordKey::of(version))));
        if read_events(view, self.next_event)?.is_some() {
            return Ok(false);
        }
        self.next_event = end;
        Ok(true)
    }

    /// Puts the newest version of a record into the projection, or takes the record out.
    fn reconsider(
        &mut self,
        exchange: &Exchange,
        agreed: &Agreed,
        version: &Version<Facts>,
    ) -> Result<(), NodeError> {
        let key = RecordKey::of(version);
        let Some(basis) = P::basis(exchange, agreed, version)? else {
            self.remove(&key);
            return Ok(());
        };
        let lacking = exchange.vault.withheld(&version.commitment).map_err(vault_error)?;
        let fields = format!("{lacking:?}{:?}", basis.withheld());
        let content = sha256(&[version.commitment.as_bytes(), fields.as_bytes()]);
        let is_kept =
            |it: &Counted<_>| it.keep_until_ms.is_none_or(|end_ms| wall_clock_ms() < end_ms);
        if !self.counted.get(&key).is_some_and(|it| it.content == content && is_kept(it)) {
            self.remove(&key);
            if let Some(mut entry) = exchange.readable(&version.commitment)? {
                basis.restrict(&mut entry)?;
                let document =
                    serde_json::from_str(&entry.text).map_err(|it| internal(&it.into()))?;
                let item = self.projection.include(version, &document);
                let counted = Counted { content, item, keep_until_ms: entry.keep_until_ms };
                self.counted.insert(key.clone(), counted);
            } else if key.owner == exchange.member {
                self.awaited.insert(key.clone());
            }
        }
        if let Some(counted) = self.counted.get(&key) {
            let ends = counted.keep_until_ms.into_iter().chain(basis.keep_until_ms(version));
            self.due.extend(ends.min().map(|end_ms| (end_ms, key)));
        }
        Ok(())
    }

    fn remove(&mut self, key: &RecordKey) {
        if let Some(before) = self.counted.remove(key) {
            self.projection.exclude(before.item);
        }
    }
}

/// Returns the position after the last event of a ledger.
fn end_of(view: &LedgerView) -> Result<Position, NodeError> {
    let head = view.head().map_err(|error| internal(&error.into()))?;
    Ok(Position { height: head.map_or(0, |head| head.block.height) + 1, index: 0 })
}
