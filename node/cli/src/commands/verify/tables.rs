//! The published and withdrawn versions of a reference table in a proof.

use std::collections::BTreeMap;

use precinto_protocol::{
    aeo::{AsOf, Date},
    cbor,
    proof::{Listing, RecordValue},
    tables::{COMMON, HISTORY, TableVersion},
};
use serde::Serialize;

use crate::output;

/// A table, and its versions.
#[derive(Debug, Serialize)]
pub(super) struct ShownTable {
    pub(super) owner: String,
    pub(super) name: String,
    /// The requested day.
    day: String,
    /// Number of the version that was in force on that day; absent if there was none.
    #[serde(skip_serializing_if = "Option::is_none")]
    in_force: Option<u64>,
    /// All versions that were published at or before the query's recorded time.
    versions: Vec<ShownVersion>,
}

#[derive(Debug, Serialize)]
struct ShownVersion {
    number: u64,
    label: String,
    effective: String,
    digest: String,
    published_ms: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    withdrawn: Option<String>,
}

/// Interprets a listing as the history of a table. Returns `None` if the listing holds other data.
pub(super) fn interpret(listing: &Listing, as_of: AsOf) -> Option<ShownTable> {
    let parts: Vec<Vec<u8>> = listing.prefix.components().collect();
    let [kind, owner, name] = parts.as_slice() else { return None };
    let entries = match listing.records().first().map(|it| &it.value) {
        Some(RecordValue::Log(entries)) => entries.as_slice(),
        Some(RecordValue::Plain(_)) => return None,
        None => &[],
    };
    // Keep the last entry for each version number: a withdrawal appends the version to the log
    // again, with its new state.
    let mut versions: BTreeMap<u64, TableVersion> = BTreeMap::new();
    for entry in entries.iter().filter(|it| it.time_ms <= as_of.recorded_ms) {
        let version: TableVersion = cbor::decode(&entry.payload).ok()?;
        versions.insert(version.number, version);
    }
    let day = Date::of_ms(as_of.effective_ms);
    let is_effective = |it: &&TableVersion| it.withdrawn.is_none() && it.edition.effective <= day;
    let in_force =
        versions.values().filter(is_effective).max_by_key(|it| (it.edition.effective, it.number));
    let owner = String::from_utf8_lossy(owner).into_owned();
    (kind == HISTORY).then(|| ShownTable {
        owner: if owner == COMMON { "common".into() } else { owner },
        name: String::from_utf8_lossy(name).into_owned(),
        day: day.to_string(),
        in_force: in_force.map(|it| it.number),
        versions: versions.values().cloned().map(shown_version).collect(),
    })
}

fn shown_version(version: TableVersion) -> ShownVersion {
    ShownVersion {
        number: version.number,
        label: version.edition.label,
        effective: version.edition.effective.to_string(),
        digest: version.edition.digest.to_hex(),
        published_ms: version.published_ms,
        withdrawn: version.withdrawn.map(|it| it.reason),
    }
}

impl ShownTable {
    /// Returns whether a version was in force, and a description of that version.
    pub(super) fn answer(&self) -> (Option<bool>, String) {
        let version_in_force = self.versions.iter().find(|it| Some(it.number) == self.in_force);
        (
            Some(version_in_force.is_some()),
            version_in_force.map_or("no version".into(), |it| format!("version {}", it.label)),
        )
    }
}

/// Prints a table's versions as text.
pub(super) fn print(table: &ShownTable) {
    let ShownTable { owner, name, day, versions, .. } = table;
    let (_, version_label) = table.answer();
    output::line(format_args!("Table {owner}/{name}: {version_label} was in force on {day}"));
    for ShownVersion { label, effective, digest, published_ms, withdrawn, .. } in versions {
        let published = output::time(*published_ms);
        let withdrawn =
            withdrawn.as_ref().map(|it| format!(", withdrawn: {it}")).unwrap_or_default();
        output::line(format_args!(
            "  {published} UTC: {label}, from {effective}, SHA-256 {digest}{withdrawn}"
        ));
    }
}
