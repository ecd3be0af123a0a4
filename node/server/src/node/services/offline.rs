//! Queries about records and tables, for tools that read a ledger outside a running node.

use precinto_protocol::{
    agreements::{CopyState, RecordRef},
    hash::Hash,
    records::Version,
    tables::{COMMON, TableKind, TableVersion},
};
use precinto_records::{NOTARIZED_TYPES, RecordType};
use precinto_storage::LedgerView;

use super::{
    exchange::{AgreementView, Subject},
    ledger_state::{LedgerState, SignedAgreements},
};

/// One state of a ledger. Every method fails if the ledger cannot be read.
pub struct OfflineLedger {
    state: AgreementView,
}

impl OfflineLedger {
    /// Reads the state of `view`.
    pub fn new(view: LedgerView) -> anyhow::Result<OfflineLedger> {
        Ok(OfflineLedger {
            state: AgreementView {
                ledger: LedgerState::from_view(view)?,
                agreements: SignedAgreements::default(),
            },
        })
    }

    /// Returns the underlying view of the whole ledger.
    pub fn view(&self) -> LedgerView {
        self.state.ledger.view().clone()
    }

    /// Passes the newest version of each of a member's records to `visit`, one record type after
    /// the other.
    pub fn each_record(
        &self,
        member: &str,
        mut visit: impl FnMut(RecordType, Version<()>) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        NOTARIZED_TYPES.into_iter().try_for_each(|record_type| {
            let mut result = Ok(());
            self.state.ledger.each_record_after(record_type, Some(member), None, |version| {
                result = visit(record_type, version.map(drop));
                // `false` stops the iteration at the first error.
                Ok(result.is_ok())
            })?;
            result
        })
    }

    /// Returns the newest version of a record.
    pub fn newest(&self, record: &RecordRef) -> anyhow::Result<Option<Version<()>>> {
        Ok(self.state.ledger.version(record)?.map(|it| it.map(drop)))
    }

    /// Whether the owner's copy of a record has expired.
    pub fn has_expired(&self, record: &RecordRef) -> anyhow::Result<bool> {
        let ledger = &self.state.ledger;
        let Some(newest) = ledger.version(record)? else { return Ok(false) };
        Ok(ledger.has_expired(&record.owner, (record.record_type, &newest))?)
    }

    /// Returns the version with which the document `commitment` was filed, and the state of the
    /// owner's copy. Returns `None` if the document was never notarized.
    pub fn version_with_commitment(
        &self,
        record: &RecordRef,
        commitment: &Hash,
    ) -> anyhow::Result<Option<(Version<()>, CopyState)>> {
        let ledger = &self.state.ledger;
        let record_type = record.record_type;
        let Some(newest) = &ledger.version(record)? else { return Ok(None) };
        let Some(version) = &ledger.version_with_commitment((record_type, newest), commitment)?
        else {
            return Ok(None);
        };
        let state = self
            .state
            .copy_terms(&record.owner, Subject { record_type, version, newest }, None)?
            .state;
        Ok(Some((ledger.filing_of(record_type, version)?.map(drop), state)))
    }

    /// Returns the table versions that `member` has published and not withdrawn, oldest first.
    /// Covers both the member's tables and the common tables.
    pub fn published_by(&self, member: &str) -> anyhow::Result<Vec<(TableKind, TableVersion)>> {
        let mut published = Vec::new();
        for table in [self.state.ledger.tables(COMMON)?, self.state.ledger.tables(member)?].concat()
        {
            let mut versions = Vec::new();
            self.state.ledger.each_edition(&table.owner, &table.name, |version| {
                versions.push(version);
                true
            })?;
            for version in versions {
                if self.state.ledger.publisher(&version)? == member {
                    published.push((table.kind, version));
                }
            }
        }
        published.sort_by_key(|(_, it)| (it.published_ms, it.number));
        Ok(published)
    }
}
