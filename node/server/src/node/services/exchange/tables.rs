//! Distributes the files of reference tables that need no agreement: common tables to all nodes,
//! and a member's tables to its own nodes.
//!
//! Any member can publish any digest, so a digest on the ledger does not make a file public. A node
//! serves a file as a common table only if its own member published the file, or if the node itself
//! received the whole file as a common table.

use std::{sync::Arc, time::Duration};

use precinto_exchange::{CHUNK_BYTES, ChunkReply, VaultError};
use precinto_ports::NodeError;
use precinto_protocol::{
    agreements::RecordRef,
    hash::{Hash, sha256},
    identity::{MemberId, NodeId},
    tables::{COMMON, Table, TableVersion},
};
use precinto_records::RecordType;
use tokio::time::{Instant, sleep};

use super::{Exchange, vault_error};
use crate::node::{messages::PeerRequest, owner, services::ledger_state::LedgerState};

/// Size of the largest file that is fetched: the limit of `precinto table publish`.
const MAX_TABLE_BYTES: u64 = 256 << 20;

/// Interval at which the ledger is checked for published tables. It is also the first pause before
/// a missing file is requested again.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Longest pause between two searches for missing files.
const MAX_PAUSE: Duration = Duration::from_secs(60);

impl Exchange {
    /// Fetches the missing files of common tables and of this member's tables, for the life of the
    /// node.
    pub(super) async fn follow_tables(self: Arc<Self>) {
        let mut known_tables = None;
        let mut pause = POLL_INTERVAL;
        let mut last_fetch = Instant::now();
        loop {
            let this = self.clone();
            let list = move || this.followed_tables(&LedgerState::newest(&this.ledger)?);
            let tables = owner::blocking(list).await.ok();
            if tables != known_tables || last_fetch.elapsed() >= pause {
                pause =
                    if tables == known_tables { MAX_PAUSE.min(pause * 2) } else { POLL_INTERVAL };
                if let Err(error) = self.fetch_tables(None).await {
                    tracing::warn!(%error, "failed to fetch the files of reference tables");
                }
                known_tables = tables;
                last_fetch = Instant::now();
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    fn followed_tables(&self, ledger: &LedgerState) -> Result<Vec<Table>, NodeError> {
        Ok([ledger.tables(COMMON)?, ledger.tables(&self.member)?].concat())
    }

    /// Returns the versions of common tables and of this member's tables, each with its publisher.
    /// Skips withdrawn versions, and those whose digest `is_wanted` rejects.
    fn publications(
        &self,
        is_wanted: impl Fn(&Hash) -> bool,
    ) -> Result<Vec<(TableVersion, MemberId)>, NodeError> {
        let ledger = LedgerState::newest(&self.ledger)?;
        let mut versions = Vec::new();
        for table in self.followed_tables(&ledger)? {
            ledger.each_edition(&table.owner, &table.name, |version| {
                versions.extend(is_wanted(&version.edition.digest).then_some(version));
                true
            })?;
        }
        versions
            .into_iter()
            .map(|it| ledger.publisher(&it).map(|publisher| (it, publisher)))
            .collect()
    }

    /// Returns the size of a file, if the vault has all of it.
    pub(in crate::node) fn stored_bytes(&self, file: &Hash) -> Option<u64> {
        self.vault.file_state(file).ok().flatten().filter(|it| it.complete).map(|it| it.bytes)
    }

    /// Requests the missing files of common tables and of this member's tables. If `only_file` is
    /// set, requests just that file. A file that no node delivers stays missing.
    pub(in crate::node) async fn fetch_tables(
        self: &Arc<Self>,
        only_file: Option<Hash>,
    ) -> Result<(), NodeError> {
        let this = self.clone();
        let missing = owner::blocking(move || {
            this.publications(|file| {
                only_file.is_none_or(|only_file| only_file == *file)
                    && this.stored_bytes(file).is_none()
            })
        });
        for (version, publisher) in missing.await? {
            let file = version.edition.digest;
            let is_common = version.owner == COMMON;
            let mut nodes = self.other_nodes_of(&publisher);
            if is_common {
                let all_nodes = self.nodes.borrow().clone();
                let other_nodes =
                    all_nodes.iter().filter(|it| it.member != publisher && it.id != self.node);
                nodes.extend(other_nodes.filter(|it| it.is_active()).map(|it| it.id));
            }
            for node in nodes {
                self.check_spare_space()?;
                let request = |index| PeerRequest::Table { file, common: is_common, index };
                let Some(content) = self.download(node, MAX_TABLE_BYTES, request).await else {
                    continue;
                };
                let this = self.clone();
                if owner::blocking(move || this.store_table(&file, is_common, &content)).await? {
                    break;
                }
                self.metrics.raise_alarm("record");
                tracing::error!(node, %file, "a received table does not match its SHA-256 digest");
            }
        }
        Ok(())
    }

    /// Stores a received file. Returns false, and stores nothing, if the content does not match the
    /// digest `file`.
    fn store_table(&self, file: &Hash, is_common: bool, content: &[u8]) -> Result<bool, NodeError> {
        if sha256(&[content]) != *file {
            return Ok(false);
        }
        if is_common {
            self.vault.mark_common_table(file).map_err(vault_error)?;
        }
        for (index, chunk) in (0..).zip(content.chunks(CHUNK_BYTES)) {
            self.vault.add_chunk(file, content.len() as u64, index, chunk).map_err(vault_error)?;
        }
        Ok(true)
    }

    /// Returns a chunk of a table's file for another node. Returns `None` if the file is missing,
    /// or if that node is not entitled to it.
    pub(in crate::node) async fn serve_table(
        self: &Arc<Self>,
        from: NodeId,
        (file, is_common): (Hash, bool),
        index: u32,
    ) -> Option<ChunkReply> {
        let member = self.member_of(from).filter(|it| is_common || *it == self.member)?;
        let _guard = self.quotas.lock_member(&member).await;
        if !self.is_up_to_date().await {
            return None;
        }
        // Check the peer again: it may have been retired during the wait.
        self.member_of(from)?;
        let this = self.clone();
        owner::blocking(move || {
            let bytes = this.stored_bytes(&file)?;
            if !this.serves_table(&file, is_common).ok()? {
                return None;
            }
            Some(ChunkReply { bytes, content: this.vault.chunk(&file, index).ok()?? })
        })
        .await
    }

    fn serves_table(&self, file: &Hash, is_common: bool) -> Result<bool, NodeError> {
        let mut published = self.publications(|it| it == file)?;
        published.retain(|(version, _)| (version.owner == COMMON) == is_common);
        if !is_common {
            // Do not serve a file that belongs to a record: it is copied and erased together with
            // that record.
            return Ok(
                !published.is_empty() && self.vault.records_referring_to(file).next().is_none()
            );
        }
        let was_received_as_common = self.vault.is_common_table(file).map_err(vault_error)?;
        Ok(published
            .iter()
            .any(|(_, publisher)| was_received_as_common || *publisher == self.member)
            && !self.is_private(file, true)?)
    }

    /// Returns a partner's reference-table record that currently entitles this member to read
    /// `file`.
    pub(in crate::node) fn sharing_record(&self, file: &Hash) -> Option<RecordRef> {
        let record_type = RecordType::ReferenceTable;
        let entries = self
            .vault
            .records_referring_to(file)
            .filter_map(|it| self.vault.get(&it.ok()?).ok()?);
        entries
            .filter(|it| it.kind == record_type.name() && it.member != self.member)
            .map(|it| RecordRef { owner: it.member, record_type, id: it.id })
            .find(|it| self.entry_with_file(it, *file).is_ok())
    }

    /// Whether the vault holds a file only as part of a partner's reference-table record, so that
    /// the agreements apply to it.
    pub(in crate::node) fn is_partners_table(&self, file: &Hash) -> Result<bool, NodeError> {
        let is_table_record = |lookup: Result<Hash, VaultError>| {
            lookup.and_then(|commitment| self.vault.get(&commitment)).is_ok_and(|entry| {
                entry.is_some_and(|it| it.kind == RecordType::ReferenceTable.name())
            })
        };
        Ok(self.vault.records_referring_to(file).any(is_table_record)
            && self.is_private(file, true)?
            && !self
                .publications(|it| it == file)?
                .iter()
                .any(|(version, _)| version.owner == self.member))
    }

    /// Whether a file must not be served as a table. That is the case if it belongs to a record
    /// that is not a reference table.
    ///
    /// If `is_common` is true, the caller wants to serve the file to all members. The file of a
    /// partner's reference-table record is then private too, with two exceptions: this member has
    /// its own record with that file, or the file was published before the partner's record was
    /// filed.
    pub(in crate::node) fn is_private(
        &self,
        file: &Hash,
        is_common: bool,
    ) -> Result<bool, NodeError> {
        if self.vault.is_common_table(file).map_err(vault_error)? {
            return Ok(false);
        }
        let record_type = RecordType::ReferenceTable;
        let mut table_records = Vec::new();
        for commitment in self.vault.records_referring_to(file) {
            match self.vault.get(&commitment.map_err(vault_error)?) {
                Ok(None) => {}
                Ok(Some(entry)) if entry.kind == record_type.name() => {
                    table_records.push(RecordRef {
                        owner: entry.member,
                        record_type,
                        id: entry.id,
                    });
                }
                Ok(Some(_)) | Err(VaultError::Damaged(_)) => return Ok(true),
                Err(error) => return Err(vault_error(error)),
            }
        }
        if !is_common || table_records.iter().any(|it| it.owner == self.member) {
            return Ok(false);
        }
        let published = self.publications(|it| it == file)?;
        let first_published_ms =
            published.iter().map(|(version, _)| version.published_ms).min().unwrap_or(u64::MAX);
        let ledger = LedgerState::newest(&self.ledger)?;
        for record in table_records {
            if ledger
                .version_by_number(&record, 1)?
                .is_some_and(|(version, _)| version.recorded_ms < first_published_ms)
            {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
