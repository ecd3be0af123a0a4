//! Live rates: how often past controls found an irregularity. They are computed from all control
//! results that may be used for training now.

use std::collections::BTreeSet;

use precinto_analytics::{ControlResult, Fingerprint, History, PackedResult};
use precinto_ports::NodeError;
use precinto_protocol::records::Version;
use precinto_records::{Facts, RecordType};
use serde_json::Value;

use super::results::training_basis;
use crate::node::services::{
    exchange::{AgreementView, Basis, Exchange},
    projection::Projection,
    search::Counters,
};

#[derive(Default)]
pub(in crate::node) struct Rates {
    /// The usable control results, with the counts from which rates are computed.
    pub(super) history: History,
    /// Number of results added since the node started.
    pub(super) added: u64,
    /// Number of results removed since the node started.
    pub(super) removed: u64,
    /// The results that have expired at a cutoff.
    pub(super) expired: BTreeSet<Fingerprint>,
}

impl Rates {
    /// Records which of these results have expired, so that a model's health can tell them from
    /// uncovered ones.
    pub(in crate::node) fn record_expired(
        &mut self,
        exchange: &Exchange,
        agreement_view: &AgreementView,
        versions: &[Version<Facts>],
    ) -> Result<(), NodeError> {
        for version in versions {
            if agreement_view.ledger.has_expired(&exchange.member, (Self::TYPE, version))? {
                self.expired.insert(Fingerprint::new(&version.member, version.id));
            }
        }
        Ok(())
    }
}

impl Projection for Rates {
    // Progress reports list this projection under the same name as the counters.
    const NAME: &str = Counters::NAME;
    const TYPE: RecordType = RecordType::ControlResult;

    type Read = PackedResult;
    type Item = Fingerprint;

    fn basis<'a>(
        exchange: &Exchange,
        agreement_view: &'a AgreementView,
        version: &Version<Facts>,
    ) -> Result<Option<Basis<'a>>, NodeError> {
        // Skip a result whose agreement shares only results with irregularities. Without the
        // conforming results, the rates would be too high.
        Ok(training_basis(exchange, agreement_view, version)?.filter(|it| !it.findings_only()))
    }

    fn read(version: &Version<Facts>, document: &Value, _: Basis<'_>) -> Self::Read {
        ControlResult::read(document, &version.member, version.recorded_ms).pack()
    }

    fn include(&mut self, version: &Version<Facts>, result: Self::Read) -> Fingerprint {
        let fingerprint = Fingerprint::new(&version.member, version.id);
        self.history.insert(fingerprint, result);
        self.added += 1;
        fingerprint
    }

    fn exclude(&mut self, _: &str, fingerprint: Fingerprint) {
        self.history.remove(fingerprint);
        self.removed += 1;
    }
}
