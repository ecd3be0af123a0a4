//! The X-ray library: an in-memory catalogue of the scans that the member may use, and their
//! previews.

mod marks;
mod previews;
pub(in crate::node) mod results;
mod scores;
mod tables;
mod tracker;

use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use parking_lot::Mutex;
use precinto_library::{
    Catalogue, LabelTables, LibraryReport, PreviewSize, ScanCargo, ScanFilter, ScanKey, ScanPage,
    ScanResults, ScanScore, UnsharedImages, images_key, threats,
};
use precinto_member::store::Siblings;
use precinto_ports::{LibraryPort, NodeError, PortFuture, StoredRecord};
use precinto_protocol::{
    agreements::RecordRef,
    hash::Hash,
    records::{RecordId, reference::Modality},
};
use precinto_records::{Facts, RecordType::ReferenceData};
use tokio::{sync::Semaphore, time::sleep};

use self::{previews::MAX_RENDERS, scores::Scores, tracker::JoinedScans};
use super::{
    exchange::{AgreementView, Exchange},
    follower::Live,
    ledger_state::LedgerState,
    records::RecordService,
};
use crate::node::{owner, port::internal};

/// Interval at which the catalogue is updated from the ledger between requests.
const UPDATE_INTERVAL: Duration = Duration::from_millis(500);

/// Pause after a failed update, so that a damaged vault does not flood the log.
const RETRY_AFTER: Duration = Duration::from_secs(30);

/// The library of one channel.
pub(in crate::node) struct Library {
    exchange: Arc<Exchange>,
    /// The catalogue, built at the first request, or as soon as the member owns a scan.
    scans: Live<JoinedScans>,
    /// Whether anyone has listed the scans since the start.
    is_listed: AtomicBool,
    scores: Scores,
    /// The reason why the last attempt to mark a scan failed.
    marking_obstacle: Mutex<Option<String>>,
    render_permits: Arc<Semaphore>,
}

impl Library {
    pub(in crate::node) fn start(
        exchange: Arc<Exchange>,
        records: RecordService,
        siblings: Siblings,
    ) -> Arc<Library> {
        let scans = Live::new(exchange.clone());
        let render_permits = Arc::new(Semaphore::new(MAX_RENDERS));
        let library = Arc::new(Library {
            scores: Scores::new(exchange.clone(), siblings.store.clone()),
            exchange,
            scans,
            is_listed: AtomicBool::default(),
            marking_obstacle: Mutex::default(),
            render_permits,
        });
        owner::spawn_task("scan marks", library.clone().keep_marks_right(records, siblings));
        owner::spawn_task("scan scores", library.scores.clone().erase_with_scans());
        owner::spawn_task("library", library.clone().update_catalogue());
        owner::spawn_task("labels", tables::follow(library.exchange.clone()));
        owner::spawn_task("thumbnails", library.clone().prerender_thumbnails());
        library
    }

    async fn update_catalogue(self: Arc<Self>) {
        loop {
            sleep(UPDATE_INTERVAL).await;
            if self.scans.is_in_use().await
                && let Err(error) = self.scans.current().await
            {
                tracing::error!(%error, "failed to update the catalogue of X-ray scans");
                sleep(RETRY_AFTER).await;
            }
        }
    }
}

impl LibraryPort for Library {
    fn scans(
        &self,
        tables: Arc<LabelTables>,
        filter: ScanFilter,
        after: Option<ScanKey>,
        limit: usize,
    ) -> PortFuture<'_, ScanPage> {
        Box::pin(async move {
            self.exchange.check_caught_up().await?;
            self.is_listed.store(true, Ordering::Relaxed);
            let (scans, is_current) = self.scans.latest().await?;
            let scores = self.scores.clone();
            let page = owner::blocking(move || {
                let filter = ScanFilter { scores: scores.all(), ..filter };
                scans.catalogue.page(&tables, &filter, after.as_ref(), limit)
            });
            Ok(ScanPage { indexing: !is_current, ..page.await })
        })
    }

    fn report(
        &self,
        tables: Arc<LabelTables>,
        gap_threshold: u64,
    ) -> PortFuture<'_, LibraryReport> {
        Box::pin(async move {
            self.exchange.check_caught_up().await?;
            let (scans, is_current) = self.scans.latest().await?;
            let exchange = self.exchange.clone();
            owner::blocking(move || {
                let report = scans.catalogue.report(&tables, &exchange.member, gap_threshold);
                // A partner's image counts as unshared if it is on the ledger but not in the
                // catalogue. The count is therefore correct only once the catalogue is complete.
                let unshared = if is_current {
                    count_unshared_images(&exchange, &scans.catalogue)?
                } else {
                    Vec::new()
                };
                Ok(LibraryReport { indexing: !is_current, unshared, ..report })
            })
            .await
        })
    }

    fn join(
        &self,
        scans: Vec<StoredRecord>,
    ) -> PortFuture<'_, Vec<(StoredRecord, ScanResults, Option<ScanScore>)>> {
        let exchange = self.exchange.clone();
        let scores = self.scores.clone();
        Box::pin(owner::blocking(move || {
            let agreements = AgreementView::newest(&exchange.ledger, &exchange.member)?;
            let scores = scores.all();
            let join = |scan: StoredRecord| {
                let document = serde_json::from_str(scan.document.as_deref().unwrap_or("null"));
                let document = document.map_err(|error| internal(&error.into()))?;
                let version = &scan.version;
                if scan.document.is_none() {
                    return Ok((scan, ScanResults::default(), None));
                }
                let cargo = ScanCargo::read(version, &document, &scan.withheld);
                let (results, _) =
                    results::join(&exchange, &agreements, (&version.member, &cargo))?;
                let score =
                    scores.get(&version.member, version.id, &images_key(&document)).cloned();
                Ok((scan, results, score))
            };
            scans.into_iter().map(join).collect()
        }))
    }

    fn store_scores(&self, scores: Vec<(RecordId, ScanScore)>) -> PortFuture<'_, ()> {
        Box::pin(async move {
            self.exchange.check_caught_up().await?;
            let store = self.scores.clone();
            owner::blocking(move || store.set(scores)).await
        })
    }

    fn unmarked_scans(&self) -> Option<String> {
        self.marking_obstacle.lock().clone()
    }

    fn preview(&self, record: RecordRef, file: Hash, size: PreviewSize) -> PortFuture<'_, Vec<u8>> {
        Box::pin(self.cached_preview(record, file, size))
    }
}

/// Counts the partners' images that are on the ledger and not in the catalogue.
fn count_unshared_images(
    exchange: &Exchange,
    catalogue: &Catalogue,
) -> Result<Vec<UnsharedImages>, NodeError> {
    let mut counts: BTreeMap<(String, &'static str), u64> = BTreeMap::new();
    let ledger = LedgerState::newest(&exchange.ledger)?;
    ledger.each_record_after(ReferenceData, None, None, |version| {
        if let Facts::Reference(facts) = &version.facts
            && facts.modality == Modality::XRay
            && version.withdrawn.is_none()
            && version.member != exchange.member
            && !catalogue.has(&version.member, version.id)
            && !ledger.has_expired(&exchange.member, (ReferenceData, &version))?
        {
            for threat in threats(facts.categories.iter().map(|it| it.name())) {
                *counts.entry((version.member.clone(), threat)).or_default() +=
                    u64::from(facts.images);
            }
        }
        Ok(true)
    })?;
    let row = |((member, threat), images)| UnsharedImages { member, threat, images };
    Ok(counts.into_iter().map(row).collect())
}
