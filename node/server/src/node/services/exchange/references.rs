//! Finds the member's records by their references, for the node and for `precinto fsck`. A
//! *reference* is the identifier that the member has written in the record's document.

use precinto_exchange::{Entry, IdKeys, MAX_PAGE_RECORDS, Search, Vault};
use precinto_import::records::without_zero_fractions;
use precinto_ports::NodeError;
use precinto_protocol::{
    agreements::RecordRef,
    identity::MemberId,
    records::{RecordId, Version, WithdrawalReason},
};
use precinto_records::{Facts, Record, RecordType, Terms};
use precinto_storage::LedgerView;

use super::{Exchange, usable_entry, vault_error};
use crate::node::services::ledger_state::LedgerState;

/// The record that a reference identifies.
pub(in crate::node) struct ReferenceMatch {
    /// The existing record, or the one that filing the reference would create.
    pub record: RecordRef,
    /// The record's newest version.
    pub version: Option<Version<Facts>>,
    /// A second record with the same reference. Set only if neither record is withdrawn.
    pub duplicate: Option<RecordId>,
}

impl Exchange {
    /// Looks up one of this member's records by its reference. `keys` come from
    /// [`Exchange::id_keys`].
    ///
    /// A new record `12.0` gets the id of `12`, so that the ledger accepts only one of them, even
    /// if two nodes file them at once. The record that is found can thus have another spelling of
    /// `reference`.
    pub(in crate::node) fn locate(
        &self,
        ledger_and_keys: (&LedgerState, &IdKeys),
        record_type: RecordType,
        reference: &str,
    ) -> Result<ReferenceMatch, NodeError> {
        let plain = has_spellings(record_type).then(|| without_zero_fractions(reference));
        let plain = plain.as_deref().filter(|it| *it != reference);
        self.locate_spellings(ledger_and_keys, record_type, reference, plain)
    }

    /// Looks up the record `reference`, or else the record that has the id of `plain`. Before data
    /// format 6, a record's id was derived from its own spelling.
    pub(in crate::node) fn locate_spellings(
        &self,
        (ledger, keys): (&LedgerState, &IdKeys),
        record_type: RecordType,
        reference: &str,
        plain: Option<&str>,
    ) -> Result<ReferenceMatch, NodeError> {
        let mut ids = keys.derive_ids(record_type, reference);
        let plain_ids = plain.map(|it| keys.derive_ids(record_type, it));
        let mut id_if_new = plain_ids.as_ref().unwrap_or(&ids)[0];
        let scope = (&self.member, record_type);
        let mut matches = newest_versions(ledger, scope, &ids)?;
        if matches.iter().all(|it| it.withdrawn.is_some()) {
            // The key from which a record's id was derived may be lost, so search the index too.
            let indexed_ids = find_ids_in_index(&self.vault, scope, reference)?;
            for other in &indexed_ids {
                if self.vault.proposal(record_type, other).map_err(vault_error)?.is_some() {
                    id_if_new = *other;
                }
            }
            ids = indexed_ids.into_iter().filter(|it| !ids.contains(it)).collect();
            matches.extend(newest_versions(ledger, scope, &ids)?);
        }
        if let Some(plain_ids) = plain_ids.filter(|_| matches.is_empty()) {
            matches = newest_versions(ledger, scope, &plain_ids)?;
        }
        matches.sort_by_key(|it| it.withdrawn.is_some());
        let duplicate = matches.get(1).filter(|it| it.withdrawn.is_none()).map(|it| it.id);
        let version = matches.into_iter().next();
        let id = version.as_ref().map_or(id_if_new, |it| it.id);
        Ok(ReferenceMatch {
            record: RecordRef { owner: self.member.clone(), record_type, id },
            version,
            duplicate,
        })
    }
}

/// Whether `12` and `12.0` are two spellings of one reference. No table supplies the names of
/// models, so `net2` and `net2.0` are two models.
pub(in crate::node) fn has_spellings(record_type: RecordType) -> bool {
    record_type != RecordType::Model
}

/// Finds references that exist twice, in the vault and the ledger of a stopped node.
pub struct Duplicates<'a> {
    ledger: LedgerState,
    vault: &'a Vault,
    keys: IdKeys,
}

impl<'a> Duplicates<'a> {
    /// Prepares the search.
    pub fn new(view: LedgerView, vault: &'a Vault) -> Result<Duplicates<'a>, NodeError> {
        let keys = vault.id_keys().map_err(vault_error)?.unwrap_or_else(|| vault.own_id_key(0, 0));
        Ok(Duplicates { ledger: LedgerState::from_view(view)?, vault, keys })
    }

    /// If another record has the same reference as `entry`, returns a message that says so. The
    /// other record is ignored if it was withdrawn without an erasure.
    pub fn describe_duplicate(
        &self,
        record_type: RecordType,
        entry: &Entry,
    ) -> Result<Option<String>, NodeError> {
        let Some(reference) = reference_of(entry) else { return Ok(None) };
        let scope = (&entry.member, record_type);
        let mut ids = self.keys.derive_ids(record_type, &reference);
        ids.extend(find_ids_in_index(self.vault, scope, &reference)?);
        ids.retain(|it| *it != entry.id);
        Ok(newest_versions(&self.ledger, scope, &ids)?.into_iter().find_map(|other| {
            let state = match other.withdrawn {
                None => "",
                Some(WithdrawalReason::Rights) => ", which was erased",
                Some(_) => return None,
            };
            Some(format!("has the reference {reference:?} of record {}{state}", other.id))
        }))
    }
}

fn newest_versions(
    ledger: &LedgerState,
    (owner, record_type): (&MemberId, RecordType),
    ids: &[RecordId],
) -> Result<Vec<Version<Facts>>, NodeError> {
    let records = ids.iter().map(|id| RecordRef { owner: owner.clone(), record_type, id: *id });
    records.filter_map(|it| ledger.version(&it).transpose()).collect()
}

/// Searches the index for documents whose reference is `reference`, and returns their ids.
fn find_ids_in_index(
    vault: &Vault,
    (owner, record_type): (&MemberId, RecordType),
    reference: &str,
) -> Result<Vec<RecordId>, NodeError> {
    let mut terms = Terms::default();
    terms.add_reference(reference);
    let kind = record_type.name().into();
    let terms = terms.into_sorted();
    let mut search = Search {
        kind,
        terms,
        from_ms: 0,
        until_ms: u64::MAX,
        after: None,
        limit: MAX_PAGE_RECORDS,
        oldest_first: false,
    };
    let mut ids = Vec::new();
    loop {
        let matches = vault.find(&search).map_err(vault_error)?;
        for commitment in &matches.commitments {
            // Compare the reference itself, because the index also matches a document's `number`
            // field.
            let is_further_match = |entry: &Entry| {
                entry.member == *owner
                    && !ids.contains(&entry.id)
                    && reference_of(entry).as_deref() == Some(reference)
            };
            let entry = usable_entry(vault.get(commitment))?.filter(is_further_match);
            ids.extend(entry.map(|it| it.id));
        }
        search.after = matches.next;
        if search.after.is_none() {
            ids.sort_unstable();
            return Ok(ids);
        }
    }
}

/// Returns the reference in a stored document.
pub(in crate::node) fn reference_of(entry: &Entry) -> Option<String> {
    Record::from_stored(entry.schema, &entry.text)?.reference().map(Into::into)
}
