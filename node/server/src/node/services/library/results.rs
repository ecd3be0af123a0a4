//! Finds the control results of a scan, for the [join](ScanCargo::join).

use std::collections::BTreeMap;

use precinto_library::{NearbyResult, ScanCargo, ScanResults};
use precinto_ports::NodeError;
use precinto_protocol::agreements::RecordRef;
use precinto_records::RecordType::ControlResult;
use serde_json::Value;

use crate::node::{
    port::internal,
    services::{
        exchange::{AgreementView, Basis, Exchange},
        follower::Recheck,
    },
};

/// Joins a scan of `owner` with its control results. Also returns the times and events at which
/// the outcome can change without a change of the ledger.
pub(in crate::node) fn join(
    exchange: &Exchange,
    agreements: &AgreementView,
    (owner, cargo): (&str, &ScanCargo),
) -> Result<(ScanResults, Vec<Recheck>), NodeError> {
    let mut versions = Vec::new();
    for tag in &cargo.tags {
        versions.extend(agreements.ledger.tagged(ControlResult, tag)?);
    }
    if let Some(id) = cargo.linked {
        let record = RecordRef { owner: owner.into(), record_type: ControlResult, id };
        versions.extend(agreements.ledger.version(&record)?);
    }
    versions.retain(|it| cargo.may_concern(it));
    let unique =
        BTreeMap::from_iter(versions.into_iter().map(|it| ((it.member.clone(), it.id), it)));
    let mut results = Vec::new();
    let mut rechecks = Vec::new();
    for version in unique.into_values() {
        let basis = exchange.basis(agreements, (ControlResult, &version), None)?;
        let copy = if basis.is_some() { exchange.copy_of(&version)? } else { None };
        let parsed = copy.as_ref().map(|it| serde_json::from_str::<Value>(&it.text));
        let parsed = parsed.transpose().map_err(|error| internal(&error.into()))?;
        let visible = |basis: Option<Basis<'_>>| {
            Some(basis?.visible_document(parsed.as_ref()?, &copy.as_ref()?.withheld).into_owned())
        };
        let ends_ms = basis.and_then(|it| it.keep_until_ms(&version));
        let copy_ends_ms = copy.as_ref().and_then(|it| it.keep_until_ms);
        rechecks.extend(ends_ms.into_iter().chain(copy_ends_ms).min().map(Recheck::At));
        if basis.is_some() && copy.is_none() && version.member == exchange.member {
            rechecks.push(Recheck::OnDelivery);
        }
        // A finding beside a scan is an alert, so it needs an agreement that permits alerts.
        let shown = visible(exchange.alert_basis(agreements, &version)?);
        let document = visible(basis);
        results.push(NearbyResult { version, is_usable: basis.is_some(), document, shown });
    }
    Ok((cargo.join(&exchange.member, &results), rechecks))
}
