//! Finds the vault's [gaps](super::gaps) as the ledger changes, and fills them from the member's
//! other nodes, its *siblings*. A *gap* is a record's newest version that this node is allowed to
//! hold, but lacks. A *sweep* requests every open gap from the siblings. A sibling *denies* a
//! version by replying that it does not have it.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use precinto_exchange::VersionRef;
use precinto_ports::{AwaitedQuery, NodeError};
use precinto_protocol::{
    agreements::RecordRef,
    identity::{MemberId, NodeId},
    records::{RecordId, Version},
};
use precinto_records::{Facts, NOTARIZED_TYPES, RecordType};
use tokio::{
    sync::Notify,
    time::{sleep, timeout},
};

use super::{AgreementView, Exchange};
use crate::node::{
    owner,
    services::follower::{Live, Schedule, Tracker},
};

/// Time that an owner has to deliver a version before the siblings are asked for it.
const OWNER_HEAD_START: Duration = Duration::from_secs(1);

/// Pause after a sweep, as a multiple of the time that it spent on denied gaps. The pause ends
/// early if a consumer of the feed awaits records.
const PAUSE_FACTOR: u32 = 19;
const MAX_PAUSE: Duration = Duration::from_secs(300);

/// Pause after a failed sweep, so that a damaged vault does not flood the log.
const RETRY_AFTER: Duration = Duration::from_secs(15);

/// Keeps [`Exchange::gaps`] up to date.
#[derive(Default)]
struct GapFinder;

impl Tracker for GapFinder {
    const NAME: &str = "missing-records";
    const TYPES: &[RecordType] = &NOTARIZED_TYPES;
    const FOLLOWS_DELIVERIES: bool = false;

    fn reconsider(
        &mut self,
        exchange: &Exchange,
        agreement_view: &AgreementView,
        (record_type, versions): (RecordType, &[Version<Facts>]),
    ) -> Result<Schedule, NodeError> {
        for version in versions {
            exchange.review_gap(agreement_view, (record_type, version))?;
        }
        Ok(Schedule::new())
    }
}

/// The task that fills one channel's gaps.
pub(in crate::node) struct GapFiller {
    exchange: Arc<Exchange>,
    finder: Live<GapFinder>,
    /// The siblings that the sweeps query. A denial is recorded only if all of them denied the
    /// version, so all denials are discarded when this list changes.
    asked_siblings: Mutex<Vec<NodeId>>,
    /// The siblings that this node had when `finder` last finished looking for gaps.
    reviewed_siblings: Mutex<Vec<NodeId>>,
    sweep_needed: Notify,
}

impl GapFiller {
    /// Starts sweeping in the background.
    pub(in crate::node) fn start(exchange: Arc<Exchange>) -> Arc<GapFiller> {
        let filler = Arc::new(GapFiller {
            finder: Live::new(exchange.clone()),
            exchange,
            asked_siblings: Mutex::default(),
            reviewed_siblings: Mutex::default(),
            sweep_needed: Notify::new(),
        });
        owner::spawn_task("siblings' copies", filler.clone().sweep_forever());
        filler
    }

    /// Returns the owners of the *awaited* records. A record is awaited if this node lacks it,
    /// although a consumer of the feed might already have it. The feed then waits until a sibling
    /// has supplied or denied the record. Returns `None` while the node is still finding its gaps.
    pub(in crate::node) async fn awaited_owners(
        &self,
        query: AwaitedQuery,
    ) -> Result<Option<BTreeSet<MemberId>>, NodeError> {
        let siblings = self.exchange.supplying_siblings();
        if siblings.is_empty() {
            return Ok(Some(BTreeSet::new()));
        }
        if query.listing_began.is_some() {
            let has_same_siblings = *self.asked_siblings.lock() == siblings;
            let update = timeout(query.timeout, self.finder.current()).await;
            if update.ok().transpose()?.is_none() || !has_same_siblings {
                self.sweep_needed.notify_one();
                return Ok(None);
            }
        }
        let mut owners = BTreeSet::new();
        for ((owner, record_type), group) in self.exchange.gaps.lock().iter() {
            let may_have_findings =
                *record_type == RecordType::ControlResult && *owner != self.exchange.member;
            let is_selected =
                query.types.contains(record_type) || (query.includes_findings && may_have_findings);
            if is_selected && group.is_awaited(query.listing_began) {
                owners.insert(owner.clone());
                self.sweep_needed.notify_one();
            }
        }
        Ok(Some(owners))
    }

    /// Returns the owners of the records that this node lacks and a sibling might hold. Until the
    /// node has found its gaps, it cannot rule out any owner, and returns all members.
    pub(in crate::node) fn incomplete_owners(&self, types: &[RecordType]) -> BTreeSet<MemberId> {
        let siblings = self.exchange.supplying_siblings();
        if siblings.is_empty() || !types.iter().any(|it| GapFinder::TYPES.contains(it)) {
            return BTreeSet::new();
        }
        if *self.reviewed_siblings.lock() != siblings {
            self.sweep_needed.notify_one();
            return self.exchange.nodes.borrow().iter().map(|it| it.member.clone()).collect();
        }
        let gaps = self.exchange.gaps.lock();
        gaps.iter()
            .filter(|((_, record_type), group)| {
                types.contains(record_type) && group.is_incomplete()
            })
            .map(|((owner, _), _)| owner.clone())
            .collect()
    }

    async fn sweep_forever(self: Arc<Self>) {
        self.exchange.wait_until_caught_up().await;
        loop {
            match self.sweep().await {
                Ok(duration) => {
                    let pause = MAX_PAUSE.min(duration * PAUSE_FACTOR);
                    let _ = timeout(pause, self.sweep_needed.notified()).await;
                }
                Err(error) => {
                    tracing::error!(%error, "failed to copy records from the member's other nodes");
                    sleep(RETRY_AFTER).await;
                }
            }
        }
    }

    /// Runs one sweep. Returns the time spent on gaps that the siblings denied.
    async fn sweep(&self) -> Result<Duration, NodeError> {
        let began = Instant::now();
        let siblings = self.exchange.supplying_siblings();
        let has_same_siblings = *self.asked_siblings.lock() == siblings;
        if !has_same_siblings {
            self.reviewed_siblings.lock().clear();
            let exchange = self.exchange.clone();
            let forget_denials = move |_: &mut GapFinder| {
                exchange.gaps.lock().clear();
                exchange.wake_followers();
                true
            };
            // The closure returns `true`, which makes the finder reconsider all records.
            self.finder.change(forget_denials).await;
            self.asked_siblings.lock().clone_from(&siblings);
        }
        if siblings.is_empty() {
            // Clear the finder's progress report. If the last sibling left while the finder was
            // scanning the records, that scan never finishes, and the report would remain.
            self.exchange.loading.set(GapFinder::NAME, None);
            sleep(OWNER_HEAD_START).await;
            return Ok(Duration::ZERO);
        }
        drop(self.finder.current().await?);
        self.reviewed_siblings.lock().clone_from(&siblings);
        let known_at = Instant::now();
        sleep(OWNER_HEAD_START).await;
        let keys: Vec<_> = self.exchange.gaps.lock().keys().cloned().collect();
        let mut denial_time = Duration::ZERO;
        for key in keys {
            let is_finished = self.sweep_group(&key, &siblings, known_at, &mut denial_time).await?;
            let mut gaps = self.exchange.gaps.lock();
            let group = gaps.entry(key).or_default();
            group.has_unfinished_sweep = !is_finished;
            if is_finished {
                group.swept = Some(began);
            }
        }
        Ok(denial_time)
    }

    /// Requests the missing versions of one owner and record type. Returns true if every version
    /// was either received or denied by all siblings.
    async fn sweep_group(
        &self,
        key: &(MemberId, RecordType),
        siblings: &[NodeId],
        known_at: Instant,
        denial_time: &mut Duration,
    ) -> Result<bool, NodeError> {
        let (owner, _) = key;
        let mut responsive = siblings.to_vec();
        let mut is_complete = true;
        let mut after = None;
        while !responsive.is_empty() {
            let start = Instant::now();
            let ids = self.exchange.gaps.lock().get(key).map(|it| it.page(after, known_at));
            let ids = ids.unwrap_or_default();
            let Some(last) = ids.last() else { return Ok(is_complete) };
            after = Some(*last);
            let mut missing = self.still_missing(key, ids).await?;
            let mut denials = BTreeMap::<VersionRef, usize>::new();
            for sibling in responsive.clone() {
                let wanted = missing.keys().copied().collect();
                let Some(denied) = self.exchange.fetch_copies(sibling, owner, wanted).await? else {
                    responsive.retain(|it| *it != sibling);
                    continue;
                };
                for record in &denied {
                    *denials.entry(*record).or_default() += 1;
                }
                if denied.len() < missing.len() {
                    let ids = missing.keys().map(|it| it.id).collect();
                    missing = self.still_missing(key, ids).await?;
                }
            }
            if !denials.is_empty() {
                *denial_time += start.elapsed();
            }
            let missing_count = missing.len();
            missing.retain(|record, _| denials.get(record) == Some(&siblings.len()));
            is_complete &= missing.len() == missing_count;
            self.record_denials(key, missing);
        }
        Ok(false)
    }

    fn record_denials(&self, key: &(MemberId, RecordType), denied: BTreeMap<VersionRef, u32>) {
        let mut gaps = self.exchange.gaps.lock();
        let group = gaps.entry(key.clone()).or_default();
        for (record, number) in denied {
            if group.deny(record.id, number) {
                self.exchange.wake_followers();
            }
        }
    }

    /// Reviews gaps, and returns the versions that are still missing, with their numbers.
    async fn still_missing(
        &self,
        key: &(MemberId, RecordType),
        ids: Vec<RecordId>,
    ) -> Result<BTreeMap<VersionRef, u32>, NodeError> {
        let (owner, record_type) = key.clone();
        let exchange = self.exchange.clone();
        owner::blocking(move || {
            let agreement_view = AgreementView::newest(&exchange.ledger, &exchange.member)?;
            let mut missing = BTreeMap::new();
            for id in ids {
                let record = RecordRef { owner: owner.clone(), record_type, id };
                if let Some(version) = agreement_view.version(&record)?
                    && exchange.review_gap(&agreement_view, (record_type, &version))?
                {
                    let commitment = version.commitment;
                    missing.insert(VersionRef { record_type, id, commitment }, version.number);
                }
            }
            Ok(missing)
        })
        .await
    }
}
