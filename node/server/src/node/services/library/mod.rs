//! The X-ray library: an in-memory catalogue of the scans that the member may use, and their
//! previews.

mod previews;
mod tables;

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use precinto_library::{
    Catalogue, LabelTables, LibraryReport, PreviewSize, ScanFilter, ScanKey, ScanPage,
    UnsharedImages, threats,
};
use precinto_ports::{LibraryPort, NodeError, PortFuture};
use precinto_protocol::{
    agreements::RecordRef,
    hash::Hash,
    records::{Version, reference::Modality},
};
use precinto_records::{Facts, RecordType};
use serde_json::Value;
use tokio::{sync::Semaphore, time::sleep};

use self::previews::{MAX_RENDERS, Thumbnails};
use super::{
    exchange::{AgreementView, Basis, Exchange},
    ledger_state::LedgerState,
    projection::{Live, Projection},
};
use crate::node::owner;

/// Interval at which the catalogue is updated from the ledger between requests.
const UPDATE_INTERVAL: Duration = Duration::from_millis(500);

/// Pause after a failed update, so that a damaged vault does not flood the log.
const RETRY_AFTER: Duration = Duration::from_secs(30);

/// The catalogue, and the cached thumbnails. Removing a scan also removes its thumbnails.
#[derive(Default)]
struct Scans {
    catalogue: Catalogue,
    thumbnails: Thumbnails,
}

impl Projection for Scans {
    const NAME: &str = "scans";
    const TYPE: RecordType = RecordType::ReferenceData;

    /// The document, its withheld fields, and the time at which it was filed.
    type Read = (Value, Vec<String>, u64);
    type Item = Option<ScanKey>;

    fn basis<'a>(
        exchange: &Exchange,
        agreement_view: &'a AgreementView,
        version: &Version<Facts>,
    ) -> Result<Option<Basis<'a>>, NodeError> {
        let basis = exchange.basis(agreement_view, (Self::TYPE, version), None)?;
        if version.endorsed_by.is_empty() {
            return Ok(basis);
        }
        // A partner that agrees with the annotations is listed in `endorsed_by`, and adds a version
        // with the same document. Use the time at which the document was filed, not the time of
        // that version.
        let filed_ms = agreement_view.ledger.filing_of(Self::TYPE, version)?.recorded_ms;
        Ok(basis.map(|it| it.filed_at(filed_ms)))
    }

    fn read(version: &Version<Facts>, document: &Value, basis: Basis<'_>) -> Self::Read {
        (document.clone(), basis.withheld().into(), basis.filed_ms.unwrap_or(version.recorded_ms))
    }

    fn include(
        &mut self,
        version: &Version<Facts>,
        (document, withheld, filed_ms): Self::Read,
    ) -> Self::Item {
        self.catalogue.add(version, &document, &withheld, filed_ms)
    }

    fn exclude(&mut self, _: &str, item: Self::Item) {
        if let Some(key) = item {
            self.catalogue.remove(&key);
            self.thumbnails.forget(&key.member, key.id);
        }
    }
}

/// The library of one channel.
pub(in crate::node) struct Library {
    exchange: Arc<Exchange>,
    /// The projection of the scans, built at the first request.
    scans: Live<Scans>,
    render_permits: Arc<Semaphore>,
}

impl Library {
    pub(in crate::node) fn start(exchange: Arc<Exchange>) -> Arc<Library> {
        let scans = Live::new(exchange.clone());
        let render_permits = Arc::new(Semaphore::new(MAX_RENDERS));
        let library = Arc::new(Library { exchange, scans, render_permits });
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
            let (scans, is_current) = self.scans.latest().await?;
            let page = owner::blocking(move || {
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
    ledger.each_record_after(Scans::TYPE, None, None, |version| {
        if let Facts::Reference(facts) = &version.facts
            && facts.modality == Modality::XRay
            && version.withdrawn.is_none()
            && version.member != exchange.member
            && !catalogue.has(&version.member, version.id)
            && !ledger.has_expired(&exchange.member, (Scans::TYPE, &version))?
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
