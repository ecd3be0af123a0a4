//! Finds every stored document that mentions a person or a firm. The index has only some fields of
//! a document, so this search reads the whole vault.

use std::time::{Duration, Instant};

use precinto_exchange::{Entry, VaultError};
use precinto_ports::{Holder, Holders, MentioningDocument, Mentions, NodeError};
use precinto_protocol::{agreements::RecordRef, hash::Hash, records::Version};
use precinto_records::Facts;
use precinto_register::Mention;

use super::{
    Inner,
    recipients::{Fields, Received},
};
use crate::node::services::exchange::{AgreementView, Subject, vault_error};

/// Maximum time spent on filling one page.
const PAGE_TIME: Duration = Duration::from_secs(1);

/// Maximum number of documents in one page.
const MAX_FOUND: usize = 100;

/// A page ends once its documents exceed this many bytes.
const MAX_PAGE_BYTES: usize = 4 * 1024 * 1024;

/// Returns the JSON pointers of the document's fields that mention the person or firm.
fn matching_pointers(query: &Mention, entry: &Entry) -> Vec<String> {
    serde_json::from_str(&entry.text).map(|it| query.matching_pointers(&it)).unwrap_or_default()
}

impl Inner {
    /// Returns one page of matching documents, starting at the commitment `from`.
    pub(super) fn mentions(&self, query: &Mention, from: &Hash) -> Result<Mentions, NodeError> {
        // Read the vault first, so that the ledger view includes every partner's version that the
        // vault holds.
        let commitments = self.exchange.vault.commitments_from(from);
        let agreement_view = AgreementView::newest(&self.exchange.ledger, &self.exchange.member)?;
        let mut page =
            Mentions { is_recovering: self.exchange.is_recovering(), ..Mentions::default() };
        let mut bytes = 0;
        let started = Instant::now();
        for (examined, commitment) in commitments.enumerate() {
            let commitment = commitment.map_err(vault_error)?;
            if page.documents.len() == MAX_FOUND
                || bytes > MAX_PAGE_BYTES
                || (examined > 0 && started.elapsed() > PAGE_TIME)
            {
                page.next = Some(commitment);
                break;
            }
            match self.exchange.vault.get(&commitment) {
                Ok(Some(entry)) if !matching_pointers(query, &entry).is_empty() => {
                    bytes += entry.text.len();
                    page.documents.extend(self.describe_match(&agreement_view, query, entry)?);
                }
                Ok(_) => {}
                Err(VaultError::Damaged(_)) => page.damaged_count += 1,
                Err(error) => return Err(vault_error(error)),
            }
        }
        Ok(page)
    }

    /// Describes a document, if its readable part mentions the person or firm.
    fn describe_match(
        &self,
        agreement_view: &AgreementView,
        query: &Mention,
        mut entry: Entry,
    ) -> Result<Option<MentioningDocument>, NodeError> {
        let Ok(record_type) = entry.kind.parse() else { return Ok(None) };
        let record = RecordRef { owner: entry.member.clone(), record_type, id: entry.id };
        let newest = agreement_view.version(&record)?;
        let mut notarized = None;
        if let Some(newest) = &newest {
            let version = agreement_view
                .ledger
                .version_with_commitment((record_type, newest), &entry.commitment)?;
            let subject =
                Subject { record_type, version: version.as_ref().unwrap_or(newest), newest };
            let Some(access) = self.exchange.access(agreement_view, subject, entry, None)? else {
                return Ok(None);
            };
            entry = access.entry;
            let filing =
                version.map(|it| agreement_view.ledger.filing_of(record_type, &it)).transpose()?;
            notarized = filing.map(|it| (it, access.state, access.sharing));
        }
        let matching_fields = matching_pointers(query, &entry);
        let is_own = record.owner == self.exchange.member;
        if matching_fields.is_empty() || (notarized.is_none() && !is_own) {
            return Ok(None);
        }
        let (holders, reports_since_ms) = match (&notarized, &newest) {
            (Some((filing, ..)), Some(newest)) if is_own => {
                let Holders { holders, reports_since_ms, .. } =
                    self.exchange.holders(record_type, record.id)?;
                let versions = (filing, newest);
                (
                    self.recipients(agreement_view, &record, versions, &matching_fields, holders)?,
                    reports_since_ms,
                )
            }
            _ => Default::default(),
        };
        let agreement_ids =
            notarized.iter().flat_map(|(_, _, sharing)| sharing).flat_map(|it| &it.agreements);
        let covering_agreements = agreement_ids
            .flat_map(|id| agreement_view.agreements.as_signed().iter().find(|it| it.id == *id));
        // Collect each agreement's terms for onward transfer.
        let onward = covering_agreements.map(|it| it.terms.onward).collect();
        Ok(Some(MentioningDocument {
            record,
            newest,
            notarized,
            document: entry.text,
            matching_fields,
            holders,
            reports_since_ms,
            onward,
        }))
    }

    /// Returns those `holders` that may have received any of the `matching_fields`, which are JSON
    /// pointers. Each holder is paired with `true` if it certainly received one.
    fn recipients(
        &self,
        agreement_view: &AgreementView,
        record: &RecordRef,
        (filing, newest): (&Version<Facts>, &Version<Facts>),
        matching_fields: &[String],
        holders: Vec<Holder>,
    ) -> Result<Vec<(Holder, bool)>, NodeError> {
        let version_by_commitment = |commitment| {
            agreement_view.ledger.version_with_commitment((record.record_type, newest), commitment)
        };
        let version =
            version_by_commitment(&filing.commitment)?.map_or(filing.number, |it| it.number);
        let next_version = (version < newest.number)
            .then(|| agreement_view.ledger.version_by_number(record, version + 1));
        let replaced_ms = next_version
            .transpose()?
            .flatten()
            .map_or(u64::MAX, |(version, _)| version.recorded_ms);
        let fields = Fields {
            record,
            version,
            current_period_ms: filing.recorded_ms..replaced_ms,
            pointers: matching_fields,
        };
        let deliveries = self
            .exchange
            .vault
            .deliveries_of(record.record_type, &record.id)
            .map_err(vault_error)?;
        let mut recipients = Vec::new();
        for holder in holders {
            let delivery = deliveries.iter().find(|it| it.node == holder.node);
            let delivered_version = delivery
                .map(|it| version_by_commitment(&it.record.commitment))
                .transpose()?
                .flatten();
            match fields.received(
                agreement_view.agreements.for_version(filing),
                &holder,
                delivered_version.map(|it| it.number),
            ) {
                Received::No => {}
                received => recipients.push((holder, received == Received::Yes)),
            }
        }
        Ok(recipients)
    }
}
