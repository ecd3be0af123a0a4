//! Reads the file of a published table, from the vault or from a member that shares it.

use precinto_exchange::MAX_PAGE_RECORDS;
use precinto_ports::{NodeError, ReadContext, RecordSearch, RecordsPort, StoredRecord, codes};
use precinto_protocol::{
    agreements::{RecordRef, reading::Content},
    hash::Hash,
};
use precinto_records::{RecordType, Terms};

use super::{RecordService, internal};

impl RecordService {
    /// Returns a chunk of `file`, which the ledger published as a table at `published_ms`.
    pub(super) async fn read_published_chunk(
        &self,
        reader: ReadContext,
        file: Hash,
        published_ms: u64,
        index: u32,
    ) -> Result<Vec<u8>, NodeError> {
        if self.blocking(move |it| it.was_private_before(file, published_ms)).await? {
            let message =
                format!("the file {file} belongs to a private record, not to a published table");
            return Err(NodeError::new(codes::UNKNOWN_FILE, message));
        }
        if index == 0 {
            self.0.exchange.fetch_tables(Some(file)).await?;
        }
        let file_state = self.file_state(file).await?;
        if file_state.is_some_and(|it| it.complete)
            && !self.blocking(move |it| it.exchange.is_partners_table(&file)).await?
        {
            let chunk = self.blocking(move |it| it.exchange.vault.chunk(&file, index)).await;
            let chunk = chunk.map_err(|error| internal(&error.into()))?;
            return Ok(chunk.unwrap_or_default());
        }
        // The file is incomplete here, or the agreements apply to it. Read it through a
        // reference-table record that shares it.
        let mut terms = Terms::default();
        terms.add_reference(&file.to_hex());
        let query = RecordSearch {
            terms,
            from_ms: 0,
            until_ms: u64::MAX,
            after: None,
            limit: MAX_PAGE_RECORDS,
            purpose: None,
            changed_since: None,
            oldest_first: false,
            includes_withdrawn: false,
        };
        let record_type = RecordType::ReferenceTable;
        for StoredRecord { version, .. } in self.find(record_type, query).await?.records {
            let record = RecordRef { owner: version.member, record_type, id: version.id };
            if let Ok(chunk) = self.chunk(record.clone(), file, index).await {
                if index == 0 {
                    self.report_reads(reader, Content::Attachment, vec![record]).await?;
                }
                return Ok(chunk);
            }
        }
        let message = format!("no node that this node may query has the table's file {file}");
        Err(NodeError::new(codes::FILE_NOT_HERE, message))
    }
}
