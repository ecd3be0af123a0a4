//! Keeps an in-memory value, such as a projection or the feed's journal, up to date with the ledger
//! and the vault. The value is updated when a reader requests it. The first update after a start is
//! a *pass*: a scan of all records.
//!
//! To *reconsider* a record is to recompute its contribution to the value. This happens when the
//! ledger has a new version of the record, when its document arrives, when its authorization
//! changes, and at a time that the [`Tracker`] chooses. When an agreement changes, begins or ends,
//! a pass covers the records whose [`terms`] have changed. After a cutoff, a pass covers the
//! records of its owner and type. A daily pass over all records runs in the background. The work is
//! split into short steps, so that readers get their turn, and a node can stop while it reads a
//! large vault.

mod live;
mod passes;
mod terms;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use precinto_ports::NodeError;
use precinto_protocol::{
    aeo::{DAY_MS, Date},
    agreements::RecordRef,
    identity::{MemberId, NodeId},
    records::{Month, RecordId, Version},
};
use precinto_records::{Facts, RecordType};
use precinto_storage::{LedgerView, Position};
use tokio::sync::{
    OwnedRwLockReadGuard,
    broadcast::{self, error::TryRecvError},
    watch,
};

pub(in crate::node) use self::live::{Live, Snapshot};
use self::{
    passes::{Passes, Scope, Urgency},
    terms::Terms,
};
use super::{
    cursor::RecordKey,
    exchange::{AgreementView, DetailsIndex, Exchange, vault_error},
    loading::Part,
};
use crate::node::{health::clock::wall_clock_ms, port::internal};

/// Maximum number of records that one step handles for each kind of work.
const STEP_SIZE: usize = 2000;

/// The step of a pass that some readers do not wait for is shorter, because it blocks them.
const SHORT_STEP_SIZE: usize = 250;

/// A recheck is scheduled at most this far ahead, in milliseconds. A recheck beyond that limit is
/// dropped. The daily pass schedules it once it is within the limit.
const HORIZON_MS: u64 = 2 * DAY_MS;

/// A value that is computed incrementally from the newest versions of records.
pub(in crate::node) trait Tracker: Send + Sync + 'static {
    /// Name of the index in progress reports.
    const NAME: &str;

    /// The record types from which the value is computed.
    const TYPES: &[RecordType];

    /// Whether a record is also reconsidered when its delivery status changes, or when a node
    /// declares its erasure.
    const FOLLOWS_DELIVERIES: bool;

    /// Returns the nodes on which the value depends. All records are reconsidered when they change.
    fn relevant_nodes(_: &Exchange) -> Vec<NodeId> {
        Vec::new()
    }

    /// Returns those of an owner's records in the value that may have expired at a cutoff. With
    /// `None`, readers wait for a pass over all of the owner's records instead.
    fn possibly_expired(&self, _owner: &str, _cutoff: Month) -> Option<Vec<RecordId>> {
        None
    }

    /// Updates the value from the newest versions in `records`. No record occurs twice.
    fn reconsider(
        &mut self,
        exchange: &Exchange,
        agreement_view: &AgreementView,
        records: (RecordType, &[Version<Facts>]),
    ) -> Result<Schedule, NodeError>;
}

/// The times or events at which to reconsider records, each with the index of its record.
pub(in crate::node) type Schedule = Vec<(usize, Recheck)>;

/// The next time or event at which to reconsider a record, even if the record does not change.
pub(in crate::node) enum Recheck {
    /// Unix time in milliseconds.
    At(u64),
    /// The next time that any record is delivered to this node. A partner's record is reconsidered
    /// automatically, because the vault lists it as an *arrival*. This member's own records are not
    /// listed when they come from a sibling, so they need this recheck.
    OnDelivery,
}

/// A value, and the positions up to which it includes the ledger's events and the vault's arrivals.
/// It is unrelated to a Raft follower.
pub(in crate::node) struct Follower<T> {
    tracker: T,
    /// Records to reconsider, each with its due time. A time of 0 means now.
    due: BTreeSet<(u64, RecordRef)>,
    /// Records to reconsider at the next delivery ([`Recheck::OnDelivery`]).
    awaiting_delivery: BTreeSet<RecordRef>,
    /// The records whose sharing depends on an authorization.
    details: DetailsIndex,
    /// Signals every delivery to this node.
    deliveries: watch::Receiver<u64>,
    /// Receives the records whose delivery status changed; see [`Exchange::delivery_changes`].
    delivery_changes: Option<broadcast::Receiver<Vec<RecordRef>>>,
    passes: Passes,
    /// The terms that the value has once the passes are finished; `None` before the first step.
    terms: Option<Terms>,
    /// The newest cutoff of each owner and type that the value has once the passes are finished.
    cutoffs: BTreeMap<(MemberId, RecordType), Month>,
    /// Whether the terms or the cutoffs may have changed since they were read.
    are_terms_outdated: bool,
    /// The last result of [`Tracker::relevant_nodes`].
    nodes: Vec<NodeId>,
    /// The UTC day on which the last pass over all records began; `None` before the first.
    last_pass_day: Option<Date>,
    next_event: Position,
    next_arrival: u64,
    progress: ProgressReport,
}

/// A follower's entry in the list of loading indexes, which ends with the follower.
struct ProgressReport {
    exchange: Arc<Exchange>,
    part: Part,
}

impl Drop for ProgressReport {
    fn drop(&mut self) {
        self.exchange.loading.set_part(self.part, None);
    }
}

impl<T: Tracker> Follower<T> {
    fn new(exchange: &Arc<Exchange>, tracker: T, part: Part) -> Follower<T> {
        Follower {
            tracker,
            progress: ProgressReport { exchange: exchange.clone(), part },
            due: BTreeSet::new(),
            awaiting_delivery: BTreeSet::new(),
            details: DetailsIndex::default(),
            deliveries: exchange.newest_arrival.subscribe(),
            delivery_changes: T::FOLLOWS_DELIVERIES.then(|| exchange.delivery_changes.subscribe()),
            passes: Passes::default(),
            terms: None,
            cutoffs: BTreeMap::new(),
            are_terms_outdated: true,
            nodes: Vec::new(),
            last_pass_day: None,
            next_event: Position { height: 0, index: 0 },
            next_arrival: 0,
        }
    }

    fn snapshot(follower: OwnedRwLockReadGuard<Self>) -> Snapshot<T> {
        OwnedRwLockReadGuard::map(follower, |it| &it.tracker)
    }

    fn is_current(&self, exchange: &Exchange, lowest: Urgency) -> bool {
        let now_ms = wall_clock_ms();
        self.last_pass_day == Some(Date::of_ms(now_ms))
            && !self.has_work(now_ms, lowest)
            && self.nodes == T::relevant_nodes(exchange)
            // Use the ledger's head, not `exchange.heights`: a client can learn of a commit before
            // the new height is announced there.
            && end_position(&exchange.ledger.view()).is_ok_and(|end| self.next_event >= end)
            && self.next_arrival > exchange.vault.newest_arrival()
            && self.deliveries.has_changed().is_ok_and(|changed| !changed)
            && self.delivery_changes.as_ref().is_none_or(broadcast::Receiver::is_empty)
    }

    fn has_work(&self, now_ms: u64, lowest: Urgency) -> bool {
        self.are_terms_outdated
            || self.passes.next(lowest).is_some()
            || self.due.first().is_some_and(|(due_ms, _)| *due_ms <= now_ms)
    }

    /// Does a bounded part of the outstanding work. Returns whether the value is current.
    fn step(&mut self, exchange: &Exchange, lowest: Urgency) -> Result<bool, NodeError> {
        // Read the vault first, so that the ledger state read afterwards has every version that has
        // arrived.
        let has_all_arrivals = self.follow_arrivals(exchange)?;
        self.follow_delivery_changes();
        let now_ms = wall_clock_ms();
        let agreement_view = AgreementView::newest(&exchange.ledger, &exchange.member)?;
        let has_all_events = self.follow_events(exchange, &agreement_view)?;
        self.plan_passes(exchange, &agreement_view, now_ms)?;
        self.report_progress(exchange, &agreement_view)?;
        let due_records =
            self.due.iter().take_while(|(due_ms, _)| *due_ms <= now_ms).take(STEP_SIZE);
        let due_records: Vec<_> = due_records.cloned().collect();
        let mut versions: BTreeMap<RecordType, Vec<_>> = BTreeMap::new();
        for record in due_records.iter().map(|(_, record)| record).collect::<BTreeSet<_>>() {
            versions.entry(record.record_type).or_default().extend(agreement_view.version(record)?);
        }
        for (record_type, versions) in versions {
            self.reconsider(exchange, &agreement_view, record_type, &versions)?;
        }
        for entry in &due_records {
            self.due.remove(entry);
        }
        self.continue_passes(exchange, &agreement_view, lowest)?;
        self.report_progress(exchange, &agreement_view)?;
        Ok(has_all_arrivals && has_all_events && !self.has_work(now_ms, lowest))
    }

    /// Starts the passes that a new day, other nodes or other terms need.
    fn plan_passes(
        &mut self,
        exchange: &Exchange,
        agreement_view: &AgreementView,
        now_ms: u64,
    ) -> Result<(), NodeError> {
        let today = Date::of_ms(now_ms);
        let last_pass_day = self.last_pass_day.replace(today);
        if last_pass_day != Some(today) {
            // Yesterday's pass has scheduled all rechecks of today. Without it, as after a jump of
            // the clock, the value may have expired records.
            let has_schedule = last_pass_day.is_some_and(|it| it.0 + 1 == today.0)
                && !self.passes.has_routine_pass();
            let urgency = if has_schedule { Urgency::Routine } else { Urgency::Required };
            self.passes.start_all(urgency, T::TYPES);
            self.are_terms_outdated = true;
        }
        let nodes = T::relevant_nodes(exchange);
        if std::mem::replace(&mut self.nodes, nodes) != self.nodes {
            self.passes.start_all(Urgency::Required, T::TYPES);
        }
        if self.are_terms_outdated {
            let member = (&exchange.member, T::FOLLOWS_DELIVERIES);
            let terms = Terms::read(agreement_view, member, T::TYPES, now_ms)?;
            for (urgency, scope) in self.terms.iter().flat_map(|old| terms.passes_since(old)) {
                self.passes.start(urgency, scope);
            }
            self.plan_expiry(exchange, agreement_view)?;
            self.terms = Some(terms);
            self.are_terms_outdated = false;
        }
        Ok(())
    }

    /// Plans the removal of the records that new cutoffs cover.
    fn plan_expiry(
        &mut self,
        exchange: &Exchange,
        agreement_view: &AgreementView,
    ) -> Result<(), NodeError> {
        for retention in agreement_view.ledger.retentions()? {
            let record_type = retention.record_type;
            let owner = retention.owner;
            let Some(cutoff) = retention.cutoff else { continue };
            let previous = self.cutoffs.insert((owner.clone(), record_type), cutoff.month);
            // Without terms, this is the first step, and the first pass applies every cutoff.
            if previous == Some(cutoff.month)
                || self.terms.is_none()
                || !T::TYPES.contains(&record_type)
            {
                continue;
            }
            if let Some(ids) = self.tracker.possibly_expired(&owner, cutoff.month) {
                let record = |id| RecordRef { owner: owner.clone(), record_type, id };
                self.mark_due(ids.into_iter().map(record));
                continue;
            }
            // A restored node must not use records that had expired before it started.
            let is_old = cutoff.time_ms < exchange.started_ms;
            let urgency = if is_old { Urgency::Required } else { Urgency::Additive };
            self.passes.start(urgency, Scope { record_type, owner: Some(owner) });
        }
        Ok(())
    }

    fn continue_passes(
        &mut self,
        exchange: &Exchange,
        agreement_view: &AgreementView,
        lowest: Urgency,
    ) -> Result<(), NodeError> {
        let is_required = self.passes.next(Urgency::Required).is_some();
        let mut remaining = if is_required { STEP_SIZE } else { SHORT_STEP_SIZE };
        let lowest = if is_required { Urgency::Required } else { lowest };
        while let Some(((_, scope), position)) = self.passes.next(lowest).filter(|_| remaining > 0)
        {
            let record_type = scope.record_type;
            let mut versions = Vec::new();
            agreement_view.ledger.each_record_after(
                record_type,
                scope.owner.as_deref(),
                position.after.as_ref(),
                |version| {
                    versions.push(version);
                    Ok(versions.len() < remaining)
                },
            )?;
            self.reconsider(exchange, agreement_view, record_type, &versions)?;
            remaining -= versions.len();
            let after = versions.last().filter(|_| remaining == 0).map(RecordKey::of);
            self.passes.advance(versions.len(), after);
        }
        Ok(())
    }

    fn report_progress(
        &self,
        exchange: &Exchange,
        agreement_view: &AgreementView,
    ) -> Result<(), NodeError> {
        let size = |Scope { record_type, owner }: &Scope| {
            let prefix = agreement_view.ledger.records_prefix(*record_type, owner.as_deref())?;
            Ok::<_, NodeError>(prefix.map_or(0, |it| exchange.count_keys(&it)))
        };
        exchange.loading.set_part(self.progress.part, self.passes.progress(size)?);
        Ok(())
    }

    fn mark_due(&mut self, records: impl IntoIterator<Item = RecordRef>) {
        let tracked = records.into_iter().filter(|it| T::TYPES.contains(&it.record_type));
        self.due.extend(tracked.map(|record| (0, record)));
    }

    /// Marks the newly arrived records as due. Returns `true` if all arrivals have been read.
    fn follow_arrivals(&mut self, exchange: &Exchange) -> Result<bool, NodeError> {
        if self.deliveries.borrow_and_update().has_changed() {
            let awaiting_delivery = std::mem::take(&mut self.awaiting_delivery);
            self.mark_due(awaiting_delivery);
        }
        if self.last_pass_day.is_none() {
            // The first pass reads everything that has arrived so far.
            self.next_arrival = exchange.vault.newest_arrival() + 1;
        }
        let arrivals =
            exchange.vault.arrivals(self.next_arrival, STEP_SIZE).map_err(vault_error)?;
        let has_read_all = arrivals.len() < STEP_SIZE;
        self.next_arrival = arrivals.last().map_or(self.next_arrival, |it| it.number + 1);
        self.mark_due(arrivals.into_iter().map(|it| RecordRef {
            owner: it.owner,
            record_type: it.record.record_type,
            id: it.record.id,
        }));
        Ok(has_read_all)
    }

    /// Marks the delivered or erased records as due. Starts a pass if notifications were dropped.
    fn follow_delivery_changes(&mut self) {
        for _ in 0..self.delivery_changes.as_ref().map_or(0, broadcast::Receiver::len) {
            match self.delivery_changes.as_mut().map(broadcast::Receiver::try_recv) {
                Some(Ok(records)) => self.mark_due(records),
                Some(Err(TryRecvError::Lagged(_))) => {
                    self.passes.start_all(Urgency::Required, T::TYPES)
                }
                _ => break,
            }
        }
    }

    /// Marks the records that changed on the ledger as due. Returns `true` if all events have been
    /// read.
    fn follow_events(
        &mut self,
        exchange: &Exchange,
        agreement_view: &AgreementView,
    ) -> Result<bool, NodeError> {
        let view = agreement_view.ledger.view();
        let end = end_position(view)?;
        if self.next_event >= end {
            return Ok(true);
        }
        // Start a pass if an installed snapshot has left a gap in the events. A missing block
        // summary shows such a gap. Check the block before `next_event`, because `next_event` might
        // be in the snapshot's own block, which has a summary although its events are missing.
        let previous_summary = view
            .summary(self.next_event.height.saturating_sub(1))
            .map_err(|error| internal(&error.into()))?;
        if self.last_pass_day.is_none() || previous_summary.is_none() {
            self.passes.start_all(Urgency::Required, T::TYPES);
            self.are_terms_outdated = true;
            self.next_event = end;
        }
        let Some(changes) = exchange.events.read(view, self.next_event, &self.details)? else {
            self.next_event = end;
            return Ok(true);
        };
        self.next_event = Position { height: changes.last.height, index: changes.last.index + 1 };
        self.mark_due(changes.records_to_recheck);
        self.are_terms_outdated |= changes.agreements_changed || changes.has_cutoff;
        let versions = changes.versions.iter();
        let versions =
            versions.filter(|it| !T::FOLLOWS_DELIVERIES || agreement_view.affects_deliveries(it));
        self.mark_due(
            versions
                .map(|(record_type, version)| RecordKey::of(version).into_record_ref(*record_type)),
        );
        self.mark_due(changes.erased_records.into_iter().filter(|_| T::FOLLOWS_DELIVERIES));
        if changes.has_more {
            // The view may already have a change of the terms whose event is still unread.
            self.are_terms_outdated = true;
            return Ok(false);
        }
        self.next_event = end;
        Ok(true)
    }

    fn reconsider(
        &mut self,
        exchange: &Exchange,
        agreement_view: &AgreementView,
        record_type: RecordType,
        versions: &[Version<Facts>],
    ) -> Result<(), NodeError> {
        let mut schedule = Schedule::new();
        for (index, version) in versions.iter().enumerate() {
            schedule.extend(
                self.details.watch(agreement_view, version)?.map(|it| (index, Recheck::At(it))),
            );
        }
        schedule.extend(self.tracker.reconsider(
            exchange,
            agreement_view,
            (record_type, versions),
        )?);
        let horizon_ms = wall_clock_ms() + HORIZON_MS;
        for (index, recheck) in schedule {
            let record = || RecordKey::of(&versions[index]).into_record_ref(record_type);
            match recheck {
                Recheck::At(time_ms) if time_ms > horizon_ms => {}
                Recheck::At(time_ms) => self.due.extend([(time_ms, record())]),
                Recheck::OnDelivery => self.awaiting_delivery.extend([record()]),
            }
        }
        Ok(())
    }
}

/// Returns the position after the last event of a ledger.
fn end_position(view: &LedgerView) -> Result<Position, NodeError> {
    let head = view.head().map_err(|error| internal(&error.into()))?;
    Ok(Position { height: head.map_or(0, |head| head.block.height) + 1, index: 0 })
}
