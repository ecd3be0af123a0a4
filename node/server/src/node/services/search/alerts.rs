//! A projection of the control results with an irregularity: the member's own, and those that
//! partners share for alerts. The public facts on the ledger show which results have an
//! irregularity, so only the documents of those results are read. If a partner corrects or
//! withdraws a result, the projection also keeps the earlier findings.

use std::sync::Arc;

use precinto_ports::NodeError;
use precinto_protocol::{
    identity::NodeId,
    records::{Month, RecordId, Version},
};
use precinto_records::{Facts, RecordType};
use precinto_register::{Absence, Finding, Findings, NOTIFICATION_PERIOD_MS, Revision};
use serde_json::Value;

use crate::node::{
    health::clock::wall_clock_ms,
    services::{
        cursor::RecordKey,
        exchange::{AgreementView, Basis, Exchange},
        follower::{Recheck, Schedule, Tracker},
        projection::{Projected, Projection},
    },
};

/// Tracks the findings, and the partners' corrections and withdrawals of them.
#[derive(Default)]
pub(super) struct Alerts(pub(super) Projected<Findings>);

impl Tracker for Alerts {
    const NAME: &str = Findings::NAME;
    const TYPES: &[RecordType] = &[Findings::TYPE];
    const FOLLOWS_DELIVERIES: bool = false;

    fn relevant_nodes(exchange: &Exchange) -> Vec<NodeId> {
        exchange.supplying_siblings()
    }

    fn possibly_expired(&self, owner: &str, cutoff: Month) -> Option<Vec<RecordId>> {
        Some(self.0.possibly_before(owner, cutoff))
    }

    fn reconsider(
        &mut self,
        exchange: &Exchange,
        agreements: &AgreementView,
        records @ (_, versions): (RecordType, &[Version<Facts>]),
    ) -> Result<Schedule, NodeError> {
        let is_known = |it: &Version<Facts>| {
            let key = (it.member.clone(), it.id);
            self.0.recorded_ms(&key).is_some() || self.0.absence(&key).is_some()
        };
        let was_known = Vec::from_iter(versions.iter().map(is_known));
        let mut schedule = self.0.reconsider(exchange, agreements, records)?;
        let has_siblings = !exchange.supplying_siblings().is_empty();
        let recent_from_ms = wall_clock_ms().saturating_sub(NOTIFICATION_PERIOD_MS);
        for (index, newest) in versions.iter().enumerate() {
            if has_finding(newest) || newest.number > 1 {
                let key = (newest.member.clone(), newest.id);
                let node_lacks_finding = has_finding(newest) && !self.0.contains(&key);
                let basis = if node_lacks_finding {
                    exchange.alert_basis(agreements, newest)?
                } else {
                    None
                };
                self.0.set_missing(
                    key.clone(),
                    basis.is_some() && newest.recorded_ms >= recent_from_ms,
                );
                let ends_ms = basis.and_then(|it| it.keep_until_ms(newest));
                schedule.extend(ends_ms.map(|it| (index, Recheck::At(it))));
                // A consumer of the feed might have received a partner's finding from a sibling.
                // Record why this node lacks the finding, so that the feed can decide whether the
                // consumer must keep it or delete it.
                let absence =
                    if !node_lacks_finding || !has_siblings || newest.member == exchange.member {
                        None
                    } else if basis.is_none() {
                        exchange.former_alert_basis(agreements, newest).map(|_| Absence::Ended)
                    } else if exchange.awaits_replacement(agreements, (Findings::TYPE, newest))? {
                        schedule.push((index, Recheck::OnDelivery));
                        Some(Absence::Awaited)
                    } else {
                        None
                    };
                // Only an expiry that a consumer may have to learn of is kept in memory.
                let has_expired = (was_known[index] || absence.is_some())
                    && agreements.ledger.has_expired(&exchange.member, (Findings::TYPE, newest))?;
                self.0.set_absence(key, has_expired.then_some(Absence::Expired).or(absence));
            }
            if newest.number > 1 && newest.member != exchange.member {
                let (revision, retention_end_ms) = revision(exchange, agreements, newest)?.unzip();
                self.0.set_revision((newest.member.clone(), newest.id), revision);
                schedule.extend(retention_end_ms.flatten().map(|it| (index, Recheck::At(it))));
            }
        }
        Ok(schedule)
    }
}

pub(super) fn has_finding(version: &Version<Facts>) -> bool {
    matches!(&version.facts, Facts::Control(it) if !it.categories.is_empty())
        && version.withdrawn.is_none()
}

/// Returns the recently replaced findings of a partner's result, and the earliest end of their
/// retention periods.
fn revision(
    exchange: &Exchange,
    agreements: &AgreementView,
    newest: &Version<Facts>,
) -> Result<Option<(Revision, Option<u64>)>, NodeError> {
    // An expiry retracts nothing, and ends the notice of an earlier retraction.
    if agreements.ledger.has_expired(&exchange.member, (Findings::TYPE, newest))? {
        return Ok(None);
    }
    let from_ms = wall_clock_ms().saturating_sub(NOTIFICATION_PERIOD_MS);
    let mut earlier = Vec::new();
    let mut retention_ends = Vec::new();
    let mut was_shared = false;
    let mut replaced_ms = newest.recorded_ms;
    let mut versions = agreements.ledger.earlier_versions(Findings::TYPE, newest);
    while replaced_ms >= from_ms
        && let Some(version) = versions.next().transpose()?
    {
        if has_finding(&version) {
            let alert_document = exchange.alert_document(agreements, &version, newest)?;
            let document = alert_document.as_ref().map_or(&Value::Null, |it| &it.document);
            if let Some(mut finding) = Finding::read(&version, document) {
                finding.hides_firms |= alert_document.as_ref().is_some_and(|it| it.hides_operators);
                finding.hides_received_keys =
                    alert_document.as_ref().is_some_and(|it| it.hides_received_keys);
                earlier.push((Arc::new(finding), replaced_ms));
            }
            retention_ends.extend(alert_document.and_then(|it| it.ends_ms));
            was_shared = was_shared || exchange.former_alert_basis(agreements, &version).is_some();
        }
        replaced_ms = version.recorded_ms;
    }
    let Some(facts) = Finding::read(newest, &Value::Null).filter(|_| !earlier.is_empty()) else {
        return Ok(None);
    };
    earlier.reverse();
    let first_version = agreements
        .ledger
        .version_by_number(&RecordKey::of(newest).into_record_ref(Findings::TYPE), 1)?;
    let revision = Revision {
        newest: Arc::new(facts),
        withdrawn: newest.withdrawn,
        is_shared: Findings::basis(exchange, agreements, newest)?.is_some(),
        was_shared,
        first_recorded_ms: first_version.map_or(0, |(version, _)| version.recorded_ms),
        replaced_findings: earlier,
    };
    Ok(Some((revision, retention_ends.into_iter().min())))
}

/// Returns the fields of one version of a partner's result that may appear in an alert; null if
/// there are none.
pub(super) fn document(
    exchange: &Exchange,
    agreements: &AgreementView,
    finding: &Finding,
) -> Result<Value, NodeError> {
    let (owner, id) = finding.key.clone();
    let record = RecordKey { owner, id }.into_record_ref(Findings::TYPE);
    let versions = agreements
        .ledger
        .version_by_number(&record, finding.version)?
        .zip(agreements.version(&record)?);
    let Some(((version, _), newest)) = versions else { return Ok(Value::Null) };
    Ok(exchange
        .alert_document(agreements, &version, &newest)?
        .map(|it| it.document)
        .unwrap_or_default())
}

impl Projection for Findings {
    const NAME: &str = "findings";
    const TYPE: RecordType = RecordType::ControlResult;

    type Read = Option<Finding>;
    type Item = RecordId;

    fn basis<'a>(
        exchange: &Exchange,
        agreements: &'a AgreementView,
        version: &Version<Facts>,
    ) -> Result<Option<Basis<'a>>, NodeError> {
        if has_finding(version) { exchange.alert_basis(agreements, version) } else { Ok(None) }
    }

    fn read(version: &Version<Facts>, document: &Value, _: Basis<'_>) -> Option<Finding> {
        Finding::read(version, document)
    }

    fn include(&mut self, version: &Version<Facts>, finding: Option<Finding>) -> RecordId {
        finding.into_iter().for_each(|it| self.insert(it));
        version.id
    }

    fn exclude(&mut self, owner: &str, id: RecordId) {
        self.remove((owner.into(), id));
    }
}
