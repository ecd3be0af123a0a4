//! Keeps the catalogue current with the scans, and with the control results of their cargo.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Deref,
};

use precinto_library::{Catalogue, ScanKey};
use precinto_ports::NodeError;
use precinto_protocol::{
    agreements::Purpose,
    records::{Version, reference::Licence},
};
use precinto_records::{Facts, RecordType};
use serde_json::Value;

use super::{previews::Thumbnails, results::join};
use crate::node::services::{
    exchange::{AgreementView, Basis, Exchange},
    follower::{Recheck, Schedule, Tracker},
    projection::{Projected, Projection},
};

/// The catalogue, and the cached thumbnails. Removing a scan also removes its thumbnails.
#[derive(Default)]
pub(super) struct Scans {
    pub(super) catalogue: Catalogue,
    pub(super) thumbnails: Thumbnails,
    /// The member's own scans whose mark is wrong, each with the right value.
    pub(super) wrong_marks: BTreeMap<ScanKey, bool>,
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
            self.wrong_marks.remove(&key);
            self.thumbnails.forget(&key.member, key.id);
        }
    }
}

/// The scans, joined with their control results.
#[derive(Default)]
pub(super) struct JoinedScans(Projected<Scans>);

impl Deref for JoinedScans {
    type Target = Scans;

    fn deref(&self) -> &Scans {
        &self.0
    }
}

impl Tracker for JoinedScans {
    const NAME: &str = Scans::NAME;
    const TYPES: &[RecordType] = &[Scans::TYPE, RecordType::ControlResult];
    const FOLLOWS_DELIVERIES: bool = false;

    fn reconsider(
        &mut self,
        exchange: &Exchange,
        agreements: &AgreementView,
        records @ (record_type, versions): (RecordType, &[Version<Facts>]),
    ) -> Result<Schedule, NodeError> {
        let are_scans = record_type == Scans::TYPE;
        let mut schedule = Schedule::new();
        if are_scans {
            schedule = self.0.reconsider(exchange, agreements, records)?;
        } else if !self.catalogue.has_joinable_scans() {
            return Ok(schedule);
        }
        for (index, version) in versions.iter().enumerate() {
            let mut keys = BTreeSet::new();
            if !are_scans {
                keys.extend(self.catalogue.scans_near(version));
                // A correction may have changed the identifiers.
                for earlier in agreements.ledger.earlier_versions(record_type, version) {
                    keys.extend(self.catalogue.scans_near(&earlier?));
                }
            } else if let Some(key) = self.catalogue.key_of(&version.member, version.id).cloned() {
                let is_permitted = permits_practice(exchange, agreements, version)?;
                self.0.catalogue.permit_practice(&key, is_permitted);
                keys.insert(key);
            }
            for key in keys {
                let rechecks = self.rejoin(exchange, agreements, key)?;
                schedule.extend(rechecks.into_iter().map(|it| (index, it)));
            }
        }
        Ok(schedule)
    }
}

impl JoinedScans {
    fn rejoin(
        &mut self,
        exchange: &Exchange,
        agreements: &AgreementView,
        key: ScanKey,
    ) -> Result<Vec<Recheck>, NodeError> {
        let Some(cargo) = self.catalogue.cargo(&key) else { return Ok(Vec::new()) };
        let (results, rechecks) = join(exchange, agreements, (&key.member, cargo))?;
        let needs_mark = results.needs_mark;
        let is_wrong = key.member == exchange.member && needs_mark != cargo.is_marked;
        self.0.catalogue.set_results(&key, results);
        match is_wrong {
            true => self.0.wrong_marks.insert(key, needs_mark),
            false => self.0.wrong_marks.remove(&key),
        };
        Ok(rechecks)
    }
}

/// Whether the member's officers may practise on a scan. A partner's scan needs an agreement for
/// training staff that shares all that the scan's page shows, and a licence beyond research.
fn permits_practice(
    exchange: &Exchange,
    agreements: &AgreementView,
    version: &Version<Facts>,
) -> Result<bool, NodeError> {
    let basis = |purpose| exchange.basis(agreements, (Scans::TYPE, version), purpose);
    let shares_all =
        basis(Some(Purpose::Training))?.zip(basis(None)?).is_some_and(|(training, widest)| {
            training.withheld().iter().all(|it| widest.withheld().contains(it))
        });
    let is_for_research =
        matches!(&version.facts, Facts::Reference(it) if it.licence == Licence::Research);
    Ok(version.member == exchange.member || shares_all && !is_for_research)
}
