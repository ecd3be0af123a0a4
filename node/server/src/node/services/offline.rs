//! Queries about records and tables, for tools that read a ledger outside a running node.

use precinto_protocol::{
    agreements::RecordRef,
    hash::Hash,
    records::Version,
    tables::{COMMON, TableKind, TableVersion},
};
use precinto_records::{NOTARIZED, RecordType};
use precinto_storage::LedgerView;

use super::ledger_state::Notarized;

/// One state of a ledger. Every method fails if the ledger cannot be read.
pub struct OfflineLedger(Notarized);

impl OfflineLedger {
    /// Reads the state of `view`.
    pub fn new(view: LedgerView) -> anyhow::Result<OfflineLedger> {
        Ok(OfflineLedger(Notarized::of(view)?))
    }

    /// Returns the view.
    pub fn view(&self) -> LedgerView {
        self.0.view().clone()
    }

    /// Passes the newest version of each of a member's records to `see`, one record type after the other.
    pub fn each_record(
        &self,
        member: &str,
        mut see: impl FnMut(RecordType, Version<()>) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        NOTARIZED.into_iter().try_for_each(|record_type| {
            let mut seen = Ok(());
            self.0.each_after(record_type, Some(member), None, |version| {
                seen = see(record_type, version.map(drop));
                Ok(seen.is_ok())
            })?;
            seen
        })
    }

    /// Returns the newest version of a record.
    pub fn newest(&self, record: &RecordRef) -> anyhow::Result<Option<Version<()>>> {
        Ok(self.0.version(record)?.map(|it| it.map(drop)))
    }

    /// Returns the first version of a record that has this commitment.
    pub fn version_with(
        &self,
        record: &RecordRef,
        commitment: &Hash,
    ) -> anyhow::Result<Option<Version<()>>> {
        let mut number = 1;
        while let Some((version, _)) = self.0.numbered(record, number)? {
            if version.commitment == *commitment {
                return Ok(Some(version.map(drop)));
            }
            number += 1;
        }
        Ok(None)
    }

    /// Returns the versions of own and common tables that a member has published and not withdrawn, the oldest first.
    pub fn published_by(&self, member: &str) -> anyhow::Result<Vec<(TableKind, TableVersion)>> {
        let mut published = Vec::new();
        for table in [self.0.tables(COMMON)?, self.0.tables(member)?].concat() {
            let mut versions = Vec::new();
            self.0.each_edition(&table.owner, &table.name, |version| {
                versions.push(version);
                true
            })?;
            for version in versions {
                if self.0.publisher(&version)? == member {
                    published.push((table.kind, version));
                }
            }
        }
        published.sort_by_key(|(_, it)| (it.published_ms, it.number));
        Ok(published)
    }
}
