//! Puts control results into the index of findings.

use std::sync::Arc;

use precinto_protocol::{
    aeo::DAY_MS,
    hash::Hash,
    records::{self, Category, ControlFacts, RecordId, Version},
};
use precinto_records::Facts;
use precinto_register::{Finding, Findings, Revision};
use serde_json::{Value, json};

use crate::support::*;

pub(crate) const OWN_AEO: Firm = ALFA;
pub(crate) const PARTNER_AEO: Firm = BETA;
pub(crate) const UNRELATED: Firm = GAMMA;

/// Starts a node with the authorizations UY-1 and BR-2, one day after they were granted.
pub(crate) fn start_with_aeos() -> Fixture {
    let fixture = start();
    certify(UY, "UY-1", OWN_AEO);
    certify(BR, "BR-2", PARTNER_AEO);
    set_time(START_MS + DAY_MS);
    fixture
}

/// Returns a control result that names some firms as exporters.
pub(crate) fn document(severity: &str, firms: &[Firm]) -> Value {
    let operator = |it: &Firm| json!({ "role": "exporter", "scheme": it.0.name(), "value": it.1 });
    json!({
        "controlled": "2026-02-27T10:00:00-03:00",
        "route": { "departure": "BR", "destination": "CL" },
        "operators": Vec::from_iter(firms.iter().map(operator)),
        "irregularities": [{ "category": "valuation", "severity": severity }],
    })
}

/// Reads a version, which was recorded `100 * number + id` milliseconds after the test's start.
pub(crate) fn version(owner: &str, id: u8, number: u32, document: &Value) -> Finding {
    let facts = ControlFacts {
        month: "2026-02".parse().unwrap(),
        finding: records::Finding::Discrepancy,
        chapter: 0,
        categories: vec![Category::Valuation],
    };
    let version = Version {
        member: owner.into(),
        id: RecordId([id; 16]),
        number,
        commitment: Hash::ZERO,
        schema: Hash::ZERO,
        tags: Vec::new(),
        facts: Facts::Control(facts),
        endorsed_by: Vec::new(),
        withdrawn: None,
        recorded_ms: START_MS + u64::from(100 * number + u32::from(id)),
        approved_by: None,
    };
    Finding::read(&version, document).unwrap()
}

pub(crate) fn edit(fixture: &Fixture, change: impl FnOnce(&mut Findings)) {
    change(Arc::get_mut(&mut fixture.records.indexes().findings).unwrap());
}

/// Adds the first version of a result to the index.
pub(crate) fn add(
    fixture: &Fixture,
    (owner, id): (&str, u8),
    severity: &str,
    firms: &[Firm],
) -> Finding {
    let finding = version(owner, id, 1, &document(severity, firms));
    edit(fixture, |it| it.insert(finding.clone()));
    finding
}

/// Returns the correction of a finding, whose document this node will not receive.
pub(crate) fn revision(replaced: &Finding) -> Revision {
    let newest = version(BR, replaced.key.1.0[0], 2, &Value::Null);
    Revision {
        withdrawn: None,
        is_shared: false,
        was_shared: true,
        first_recorded_ms: replaced.recorded_ms,
        replaced_findings: vec![(Arc::new(replaced.clone()), newest.recorded_ms)],
        newest: Arc::new(newest),
    }
}

pub(crate) fn revise(fixture: &Fixture, revision: Revision) {
    edit(fixture, |findings| {
        findings.remove(revision.newest.key.clone());
        findings.set_revision(revision.newest.key.clone(), Some(revision));
    });
}

/// Returns a serious result with one firm.
pub(crate) fn seizure(role: &str, firm: Firm) -> Value {
    let mut document = document("serious", &[firm]);
    document["operators"][0]["role"] = role.into();
    document
}

/// Adds the first version of a Brazilian result to the index.
pub(crate) fn file(fixture: &Fixture, id: u8, document: &Value) -> Finding {
    let finding = version(BR, id, 1, document);
    edit(fixture, |it| it.insert(finding.clone()));
    finding
}

/// Replaces a finding with a second version.
pub(crate) fn correct(fixture: &Fixture, replaced: &Finding, document: &Value) {
    revise(fixture, Revision { is_shared: true, ..revision(replaced) });
    edit(fixture, |it| it.insert(version(BR, replaced.key.1.0[0], 2, document)));
}
