//! Purpose limitation: which records the node's member may use now, and with which fields.

use std::{borrow::Cow, collections::BTreeMap};

use precinto_exchange::{Entry, Vault, VaultError};
use precinto_ports::{Coverage, CoveredRecords, NodeError};
use precinto_protocol::{
    agreements::{Grant, Purpose},
    hash::Hash,
    records::Version,
};
use precinto_records::{Facts, NOTARIZED_TYPES, Record, RecordType};
use serde_json::Value;

use super::{AgreementView, Exchange, terms_of, vault_error};
use crate::node::{
    health::clock::wall_clock_ms,
    port::internal,
    services::{
        cursor::RecordKey,
        ledger_state::{LedgerState, SignedAgreements},
    },
};

/// Number of commitments that are looked up in the vault in one batch. They take 1 MiB.
const COUNT_BATCH: usize = 32_768;

/// The basis on which this member may use a record: ownership or an agreement. The `Default` value
/// stands for ownership.
#[derive(Clone, Copy, Default)]
pub(in crate::node) struct Basis<'a> {
    /// The agreement in force; `None` if this member owns the record.
    pub(super) grant: Option<Grant<'a>>,
    /// The end of the retention period under all agreements.
    pub(super) ends_ms: Option<u64>,
    /// Whether the record is excluded from rates; see [`Basis::findings_only`].
    pub(super) findings_only: bool,
    /// The time at which the document was filed, if a projection has looked it up.
    pub(in crate::node) filed_ms: Option<u64>,
}

impl<'a> Basis<'a> {
    /// Adds the time at which the document was filed.
    pub(in crate::node) fn filed_at(self, filed_ms: u64) -> Basis<'a> {
        Basis { filed_ms: Some(filed_ms), ..self }
    }

    pub(super) fn from_grant(grant: Grant<'a>) -> Basis<'a> {
        Basis {
            grant: Some(grant),
            ends_ms: None,
            findings_only: !grant.share.categories.is_empty(),
            filed_ms: None,
        }
    }

    /// Selects the agreement that withholds the fewest fields: see [`SignedAgreements::combine`].
    /// If `purpose` is set, considers only agreements with that purpose. Training prefers those
    /// that also share results without findings, or a field's presence would reveal the outcome.
    pub(super) fn select(
        signed: &'a SignedAgreements,
        grants: &[Grant<'a>],
        purpose: Option<Purpose>,
    ) -> Option<Basis<'a>> {
        let candidates = grants.iter().copied().filter(|it| has_purpose(it, purpose));
        let is_training = purpose == Some(Purpose::RiskModels);
        let unlimited =
            candidates.clone().filter(|it| is_training && it.share.categories.is_empty());
        signed.combine(unlimited).or_else(|| signed.combine(candidates)).map(Basis::from_grant)
    }

    /// Returns the id of the agreement; `None` if this member owns the record.
    pub(in crate::node) fn agreement(self) -> Option<String> {
        self.grant.map(|grant| grant.agreement.id.clone())
    }

    /// Whether the sharing of the record, or of some of its fields, depends on the record's
    /// finding. Such a record would bias rates, so it is excluded from them.
    pub(in crate::node) fn findings_only(self) -> bool {
        self.findings_only
    }

    /// Returns the fields that the agreement withholds.
    pub(in crate::node) fn withheld(self) -> &'a [String] {
        self.grant.map_or(&[], |grant| &grant.share.withheld)
    }

    /// Returns the end of the agreement's retention period for a version.
    pub(in crate::node) fn keep_until_ms(self, version: &Version<Facts>) -> Option<u64> {
        let agreement_end_ms = self
            .grant?
            .agreement
            .terms
            .kept_ms()
            .map(|retention_ms| version.recorded_ms + retention_ms);
        agreement_end_ms.into_iter().chain(self.ends_ms).min()
    }

    /// Returns a copy's document without the withheld fields. `already_absent` lists the fields
    /// that the copy already lacks.
    pub(in crate::node) fn visible_document<'d>(
        self,
        document: &'d Value,
        already_absent: &[String],
    ) -> Cow<'d, Value> {
        let mut document = Cow::Borrowed(document);
        for pattern in self.withheld().iter().filter(|it| !already_absent.contains(it)) {
            remove_path(document.to_mut(), &pattern.split('/').skip(1).collect::<Vec<_>>());
        }
        document
    }

    /// Removes the withheld fields from a copy, together with their files and search terms. A copy
    /// can contain such fields if it was delivered under a wider agreement.
    pub(in crate::node) fn restrict(self, entry: &mut Entry) -> Result<(), NodeError> {
        let newly_withheld = self.withheld().iter().filter(|it| !entry.withheld.contains(it));
        let newly_withheld: Vec<String> = newly_withheld.cloned().collect();
        if !newly_withheld.is_empty() {
            let document = serde_json::from_str(&entry.text);
            let document: Value = document.map_err(|error| internal(&error.into()))?;
            entry.text = self.visible_document(&document, &entry.withheld).to_string();
            entry.withheld.extend(newly_withheld);
            let record = Record::from_stored(entry.schema, &entry.text);
            (entry.files, entry.time_ms) =
                record.map(|it| (it.file_digests(), it.time_ms())).unwrap_or_default();
            entry.terms = terms_of(entry).into_sorted();
        }
        Ok(())
    }
}

/// Whether a grant's agreement has a purpose. `None` stands for any purpose.
pub(super) fn has_purpose(grant: &Grant<'_>, purpose: Option<Purpose>) -> bool {
    purpose.is_none_or(|wanted| grant.agreement.terms.purposes.contains(&wanted))
}

/// Removes the values at a path; `*` matches every field or array entry.
fn remove_path(value: &mut Value, path: &[&str]) {
    let Some((name, rest)) = path.split_first() else { return *value = Value::Null };
    let matches = |key: &str| *name == "*" || *name == key;
    match value {
        Value::Object(fields) if rest.is_empty() => fields.retain(|key, _| !matches(key)),
        Value::Object(fields) => {
            fields
                .iter_mut()
                .filter(|(key, _)| matches(key))
                .for_each(|(_, it)| remove_path(it, rest));
        }
        Value::Array(entries) => {
            let matching =
                entries.iter_mut().enumerate().filter(|(index, _)| matches(&index.to_string()));
            matching.for_each(|(_, it)| remove_path(it, rest));
        }
        _ => {}
    }
}

/// Converts the result of a read from the vault. An entry counts as missing if it is damaged, or if
/// its retention period has ended.
pub(in crate::node) fn usable_entry(
    result: Result<Option<Entry>, VaultError>,
) -> Result<Option<Entry>, NodeError> {
    match result {
        Err(error @ VaultError::Damaged(_)) => {
            tracing::error!(%error, "failed to read a record; treating it as missing");
            Ok(None)
        }
        Err(error) => Err(vault_error(error)),
        Ok(entry) => Ok(entry.filter(|it| !it.is_expired(wall_clock_ms()))),
    }
}

/// Counts how many records the vault holds and lacks, in batches.
#[derive(Default)]
struct PresenceCounter {
    uncounted: Vec<Hash>,
    held: u64,
    missing: u64,
}

impl PresenceCounter {
    fn add(&mut self, commitment: Hash, vault: &Vault) -> Result<(), NodeError> {
        self.uncounted.push(commitment);
        if self.uncounted.len() == COUNT_BATCH { self.count(vault) } else { Ok(()) }
    }

    fn count(&mut self, vault: &Vault) -> Result<(), NodeError> {
        let total = self.uncounted.len();
        let held = vault.count_stored(std::mem::take(&mut self.uncounted)).map_err(vault_error)?;
        self.held += held as u64;
        self.missing += (total - held) as u64;
        Ok(())
    }
}

impl Exchange {
    /// Returns the basis for using a record's newest version now, or `None` if it may not be used.
    /// If `purpose` is `None`, any purpose is accepted.
    pub(in crate::node) fn basis<'a>(
        &self,
        agreement_view: &'a AgreementView,
        (record_type, version): (RecordType, &Version<Facts>),
        purpose: Option<Purpose>,
    ) -> Result<Option<Basis<'a>>, NodeError> {
        self.basis_chosen_by(agreement_view, (record_type, version), |grants| {
            Basis::select(&agreement_view.agreements, grants, purpose)
        })
    }

    /// Returns the basis for using a record's newest version now. `choose` selects among a
    /// partner's agreements.
    pub(super) fn basis_chosen_by<'a>(
        &self,
        agreement_view: &'a AgreementView,
        (record_type, version): (RecordType, &Version<Facts>),
        choose: impl FnOnce(&[Grant<'a>]) -> Option<Basis<'a>>,
    ) -> Result<Option<Basis<'a>>, NodeError> {
        let terms = agreement_view.copy_terms(&self.member, (record_type, version).into(), None)?;
        Ok(match terms.state.is_usable() {
            false => None,
            true if version.member == self.member => Some(Basis::default()),
            true => choose(&terms.grants).map(|it| Basis { ends_ms: terms.ends_ms, ..it }),
        })
    }

    /// Returns the vault's entry for a commitment. A damaged entry counts as missing, so that it
    /// does not fail a whole search. An entry whose retention period has ended also counts as
    /// missing.
    pub(in crate::node) fn readable_entry(
        &self,
        commitment: &Hash,
    ) -> Result<Option<Entry>, NodeError> {
        usable_entry(self.vault.get(commitment))
    }

    /// Returns the readable copy of a version, provided that the copy belongs to the version's
    /// owner. The check is needed because any member can notarize the commitment of another
    /// member's record.
    pub(in crate::node) fn copy_of(
        &self,
        version: &Version<Facts>,
    ) -> Result<Option<Entry>, NodeError> {
        Ok(self.readable_entry(&version.commitment)?.filter(|it| it.member == version.member))
    }

    /// Counts the records of `owner` that have at least one version in the vault.
    pub(in crate::node) fn count_copies(&self, owner: &str) -> Result<u64, NodeError> {
        let ledger = LedgerState::newest(&self.ledger)?;
        let mut presence = PresenceCounter::default();
        for record_type in NOTARIZED_TYPES {
            ledger.each_record(record_type, owner, |version| {
                if version.number > 1 {
                    let stored_versions = self.custody().stored_commitments(
                        &RecordKey::of(&version).into_record_ref(record_type),
                    )?;
                    presence.held += u64::from(!stored_versions.is_empty());
                    return Ok(());
                }
                presence.add(version.commitment, &self.vault)
            })?;
        }
        presence.count(&self.vault)?;
        Ok(presence.held)
    }

    /// Counts the usable records of a type, and those among them that this node does not hold yet.
    pub(in crate::node) fn coverage(
        &self,
        record_type: RecordType,
        purpose: Option<Purpose>,
    ) -> Result<Coverage, NodeError> {
        let agreement_view = AgreementView::newest(&self.ledger, &self.member)?;
        // Grouped by owner and agreement. The key `None` holds the records that no agreement
        // covers.
        let mut groups: BTreeMap<Option<(String, Option<String>)>, PresenceCounter> =
            BTreeMap::new();
        let mut coverage = Coverage::default();
        agreement_view.ledger.each_record_after(record_type, None, None, |version| {
            let basis = self.basis(&agreement_view, (record_type, &version), purpose)?;
            let terms =
                || agreement_view.copy_terms(&self.member, (record_type, &version).into(), None);
            // Skip a record that is withdrawn, expired or erased.
            if basis.is_none() && !terms()?.state.stands() {
                return Ok(true);
            }
            if basis.is_some() && self.is_lost(record_type, &version) {
                *coverage.lost.entry(version.member).or_default() += 1;
                return Ok(true);
            }
            let source = basis.map(|it| (version.member.clone(), it.agreement()));
            groups.entry(source).or_default().add(version.commitment, &self.vault)?;
            Ok(true)
        })?;
        for (source, mut group) in groups {
            group.count(&self.vault)?;
            let PresenceCounter { held, missing, .. } = group;
            match source {
                Some((member, agreement)) => {
                    coverage.sources.push(CoveredRecords { member, agreement, held, missing });
                }
                None => coverage.not_covered = held,
            }
        }
        Ok(coverage)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn withheld_paths_are_removed_at_any_depth() {
        let mut document = json!({
            "author": {"remarks": "x"}, "result": "A1", "via": ["PA", "CO"],
            "lines": [{"hs": "08", "value": {"amount": "1"}}, {"hs": "09"}],
        });
        for path in [&["author"][..], &["lines", "*", "value"], &["via", "*"], &["absent", "x"]] {
            remove_path(&mut document, path);
        }
        let lines = json!([{"hs": "08"}, {"hs": "09"}]);
        assert_eq!(document, json!({"result": "A1", "via": [null, null], "lines": lines}));
    }
}
