//! The record service's implementation of [`RecordsPort`], which passes each request to its module.

use std::sync::Arc;

use futures::{StreamExt, stream};
use precinto_import::tables::{Contents, Correlation, PlaceNames};
use precinto_library::LabelTables;
use precinto_ports::{
    AcceptedChange, AccessReport, BoxFuture, ChangesQuery, CheckResult, Coverage, Cursor,
    EventView, ExchangeStatus, FileState, FilingError, Holders, Mentions, OfficerCall, PendingPage,
    PortFuture, ProposalRef, ReadContext, RecordAges, RecordChanges, RecordOpening, RecordPage,
    RecordSearch, RecordsPort, RetentionChange, RetentionState, StoredRecord, Submission,
    TableReceivers, Upload,
};
use precinto_protocol::{
    agreements::{EraseCopies, Purpose, RecordRef, reading::Content, retention::Retention},
    commitment::Disclosure,
    hash::Hash,
    records::{Month, RecordId, WithdrawalReason},
    statement::OnBehalf,
    tables::{Publish, TableVersion},
    transaction::TransactionId,
};
use precinto_records::{Problem, RecordType};
use precinto_register::Mention;
use tokio::sync::watch;

use super::{Inner, RecordService, filing::FilingOptions, sending::digest};
use crate::{
    node::{owner, port::internal, services::exchange::AgreementView},
    table_cache::{CONTENTS, CORRELATIONS, ReadContents, ReadCorrelation},
};

/// Number of approved proposals that are submitted concurrently. Each is signed separately, because
/// their authors may differ.
const CONCURRENT_APPROVALS: usize = 16;

impl RecordsPort for RecordService {
    fn check(
        &self,
        record_type: RecordType,
        documents: Vec<Submission>,
    ) -> PortFuture<'_, Vec<CheckResult>> {
        Box::pin(async move {
            let keys = self.0.exchange.id_keys().await?;
            self.read_private(move |inner| inner.check(&keys, record_type, &documents)).await
        })
    }

    fn file(
        &self,
        officer: OnBehalf,
        record_type: RecordType,
        documents: Vec<Submission>,
        strict: bool,
    ) -> BoxFuture<'_, Vec<Result<AcceptedChange, FilingError>>> {
        let options = FilingOptions { officer, strict, is_mark: false };
        Box::pin(self.file_documents(options, record_type, documents))
    }

    fn filing_warnings(
        &self,
        record_type: RecordType,
        documents: Vec<String>,
    ) -> PortFuture<'_, Vec<Vec<Problem>>> {
        Box::pin(self.blocking(move |inner| inner.filing_warnings(record_type, &documents)))
    }

    fn upload_warnings(&self, file: Hash) -> PortFuture<'_, Vec<Problem>> {
        Box::pin(self.blocking(move |inner| inner.upload_warnings(file)))
    }

    fn label_tables(&self) -> BoxFuture<'_, Arc<LabelTables>> {
        Box::pin(self.blocking(|inner| {
            inner.update_tables();
            inner.code_tables.labels()
        }))
    }

    fn withdraw(
        &self,
        officer: OnBehalf,
        record_type: RecordType,
        id: RecordId,
        reason: WithdrawalReason,
        follows: Option<u32>,
    ) -> BoxFuture<'_, Result<AcceptedChange, FilingError>> {
        let digest =
            digest("withdraw", record_type, follows, &[&id.0, reason.to_string().as_bytes()]);
        Box::pin(self.submit_change((officer, digest), move |inner| {
            Ok((
                officer,
                inner.withdraw(officer, &inner.own_record_ref(record_type, id), reason, follows)?,
            ))
        }))
    }

    fn pending(
        &self,
        record_type: RecordType,
        after: Option<RecordId>,
        limit: usize,
    ) -> PortFuture<'_, PendingPage> {
        Box::pin(self.read_private(move |inner| inner.pending(record_type, after.as_ref(), limit)))
    }

    fn approve(
        &self,
        officer: OnBehalf,
        record_type: RecordType,
        proposed: Vec<ProposalRef>,
    ) -> BoxFuture<'_, Vec<Result<AcceptedChange, FilingError>>> {
        let approve = move |proposed: ProposalRef| {
            let content = [&officer.pseudonym[..], &proposed.id.0, proposed.commitment.as_bytes()];
            let digest = digest("approve", record_type, None, &content);
            self.submit_change((officer, digest), move |it| {
                it.approve(officer, record_type, &proposed)
            })
        };
        let approvals = stream::iter(proposed.into_iter().map(approve));
        Box::pin(approvals.buffered(CONCURRENT_APPROVALS).collect())
    }

    fn decline(&self, record_type: RecordType, proposed: ProposalRef) -> PortFuture<'_, ()> {
        Box::pin(self.blocking(move |inner| inner.decline(record_type, &proposed)))
    }

    fn find(&self, record_type: RecordType, query: RecordSearch) -> PortFuture<'_, RecordPage> {
        Box::pin(self.read_private(move |inner| inner.find(record_type, query)))
    }

    fn disclose(
        &self,
        record: RecordRef,
        version: Option<u32>,
        fields: Vec<String>,
    ) -> PortFuture<'_, Disclosure> {
        Box::pin(self.read_private(move |inner| inner.disclose(&record, version, &fields)))
    }

    fn opening(
        &self,
        record_type: RecordType,
        id: RecordId,
        version: Option<u32>,
    ) -> PortFuture<'_, RecordOpening> {
        Box::pin(self.read_private(move |inner| {
            inner.opening(&inner.own_record_ref(record_type, id), version)
        }))
    }

    fn show(
        &self,
        record: RecordRef,
        version: Option<u32>,
    ) -> PortFuture<'_, Option<StoredRecord>> {
        Box::pin(self.read_private(move |inner| {
            inner.exchange.check_can_show_records_of(&record.owner)?;
            let agreement_view =
                AgreementView::newest(&inner.exchange.ledger, &inner.exchange.member)?;
            let Some((newest, recorded, access)) =
                inner.version(&agreement_view, &record, version)?
            else {
                return Ok(None);
            };
            inner
                .record_view(&agreement_view, (record.record_type, &newest), recorded, access)
                .map(Some)
        }))
    }

    fn show_for_purpose(
        &self,
        record: RecordRef,
        purpose: Purpose,
    ) -> PortFuture<'_, Option<StoredRecord>> {
        Box::pin(self.read_private(move |inner| inner.show_for(&record, purpose)))
    }

    fn changes(&self, query: ChangesQuery) -> PortFuture<'_, RecordChanges> {
        Box::pin(self.read_changes(query))
    }

    fn mentions(&self, query: Mention, from: Hash) -> PortFuture<'_, Mentions> {
        Box::pin(self.read_private(move |inner| inner.mentions(&query, &from)))
    }

    fn erase_replaced(
        &self,
        officer: OnBehalf,
        record_type: RecordType,
        id: RecordId,
        follows: Option<u32>,
    ) -> BoxFuture<'_, Result<AcceptedChange, FilingError>> {
        let digest = digest("erase-replaced", record_type, follows, &[&id.0]);
        Box::pin(self.submit_change((officer, digest), move |inner| {
            Ok((
                officer,
                inner.erase_replaced(officer, inner.own_record_ref(record_type, id), follows)?,
            ))
        }))
    }

    fn count_copies(&self, owner: String) -> PortFuture<'_, u64> {
        Box::pin(self.blocking(move |inner| inner.exchange.count_copies(&owner)))
    }

    fn erase_copies_call(&self, order: EraseCopies) -> PortFuture<'_, OfficerCall> {
        Box::pin(self.blocking(move |inner| inner.copies_erasure(&order)))
    }

    fn own_retention(&self, record_type: RecordType) -> PortFuture<'_, Retention> {
        Box::pin(self.blocking(move |inner| inner.own_retention(&inner.ledger()?, record_type)))
    }

    fn retention_states(&self) -> PortFuture<'_, Vec<RetentionState>> {
        Box::pin(self.blocking(Inner::retention_states))
    }

    fn record_ages(&self, record_type: RecordType) -> PortFuture<'_, Arc<RecordAges>> {
        Box::pin(self.count_ages(record_type))
    }

    fn retention_call(&self, change: RetentionChange) -> PortFuture<'_, OfficerCall> {
        Box::pin(self.read_private(move |inner| inner.retention_call(change)))
    }

    fn due_cutoffs(&self) -> PortFuture<'_, Vec<(RecordType, Month)>> {
        Box::pin(async move {
            match self.0.exchange.is_ready().await {
                true => self.blocking(Inner::due_cutoffs).await,
                false => Ok(Vec::new()),
            }
        })
    }

    fn expiring_results(&self, month: Month, ids: Vec<RecordId>) -> PortFuture<'_, Vec<RecordId>> {
        Box::pin(self.blocking(move |inner| inner.expiring_results(month, ids)))
    }

    fn raise_cutoff(&self, record_type: RecordType, month: Month) -> PortFuture<'_, ()> {
        Box::pin(self.blocking(move |inner| inner.raise_cutoff(record_type, month)))
    }

    fn has_expired(&self, record_type: RecordType, reference: String) -> PortFuture<'_, bool> {
        Box::pin(async move {
            let keys = self.0.exchange.id_keys().await?;
            self.blocking(move |it| it.has_expired_reference(&keys, record_type, &reference)).await
        })
    }

    fn file_state(&self, digest: Hash) -> PortFuture<'_, Option<FileState>> {
        Box::pin(self.blocking(move |inner| {
            // Postpone the upload's expiry, because a client that finds its file here does not
            // upload it again.
            inner.exchange.vault.renew_upload(&digest);
            let lookup = inner.exchange.vault.file_state(&digest);
            lookup.map(|it| it.map(api_file_state)).map_err(|error| internal(&error.into()))
        }))
    }

    fn add_chunk(
        &self,
        digest: Hash,
        bytes: u64,
        index: u32,
        content: Vec<u8>,
    ) -> PortFuture<'_, FileState> {
        Box::pin(self.blocking(move |inner| {
            inner.exchange.check_space()?;
            inner.exchange.vault.renew_upload(&digest);
            let result = inner.exchange.vault.add_chunk(&digest, bytes, index, &content);
            result.map(api_file_state).map_err(|error| inner.exchange.chunk_rejection_error(error))
        }))
    }

    fn chunk(&self, record: RecordRef, file: Hash, index: u32) -> PortFuture<'_, Vec<u8>> {
        Box::pin(async move {
            self.0.exchange.check_can_show_own_records().await?;
            self.0.exchange.read_or_fetch_chunk(record, file, index).await
        })
    }

    fn published_chunk(
        &self,
        reader: ReadContext,
        file: Hash,
        published_ms: u64,
        index: u32,
    ) -> PortFuture<'_, Vec<u8>> {
        Box::pin(self.read_published_chunk(reader, file, published_ms, index))
    }

    fn table_contents(
        &self,
        reader: ReadContext,
        version: TableVersion,
    ) -> PortFuture<'_, Arc<Contents>> {
        let job =
            ReadContents { name: version.name.clone(), source: version.edition.source.clone() };
        Box::pin(async move { self.decode_table(reader, &version, &CONTENTS, job).await })
    }

    fn place_names(&self, reader: ReadContext) -> PortFuture<'_, Arc<PlaceNames>> {
        Box::pin(self.read_place_names(reader))
    }

    fn correlation(
        &self,
        reader: ReadContext,
        version: TableVersion,
        editions: [u16; 2],
    ) -> PortFuture<'_, Arc<Correlation>> {
        let job = ReadCorrelation { source: version.edition.source.clone(), editions };
        Box::pin(async move { self.decode_table(reader, &version, &CORRELATIONS, job).await })
    }

    fn table_receivers(&self, file: Hash, common: bool) -> PortFuture<'_, TableReceivers> {
        Box::pin(async move {
            let keys = self.0.exchange.id_keys().await?;
            self.blocking(move |inner| inner.table_receivers(&keys, &file, common)).await
        })
    }

    fn describe_table(
        &self,
        officer: OnBehalf,
        version: Publish,
    ) -> BoxFuture<'_, Result<AcceptedChange, FilingError>> {
        Box::pin(async move {
            let document = self.0.table_description(&version).await?;
            let record_type = RecordType::ReferenceTable;
            let submission = Submission::new(record_type, &document, None, Some(0));
            self.file(officer, record_type, vec![submission], true)
                .await
                .pop()
                .expect("filing returns one result for each document")
        })
    }

    fn report_reads(
        &self,
        reader: ReadContext,
        content: Content,
        records: Vec<RecordRef>,
    ) -> PortFuture<'_, ()> {
        Box::pin(self.blocking(move |inner| inner.exchange.report_reads(&reader, content, records)))
    }

    fn uploads(&self, after: Option<Hash>, limit: usize) -> PortFuture<'_, Vec<Upload>> {
        Box::pin(self.read_private(move |inner| inner.exchange.uploads(after, limit)))
    }

    fn remove_upload(&self, file: Hash) -> PortFuture<'_, ()> {
        Box::pin(self.read_private(move |inner| inner.exchange.remove_upload(&file)))
    }

    fn coverage(
        &self,
        record_type: RecordType,
        purpose: Option<Purpose>,
    ) -> PortFuture<'_, Coverage> {
        Box::pin(self.read_private(move |inner| inner.exchange.coverage(record_type, purpose)))
    }

    fn exchange_status(&self) -> PortFuture<'_, ExchangeStatus> {
        Box::pin(self.0.status.current())
    }

    fn holders(&self, record_type: RecordType, id: RecordId) -> PortFuture<'_, Holders> {
        Box::pin(self.blocking(move |inner| inner.exchange.holders(record_type, id)))
    }

    fn access_report(&self, transaction: TransactionId) -> PortFuture<'_, Option<AccessReport>> {
        Box::pin(self.blocking(move |inner| inner.exchange.received_report(&transaction)))
    }

    fn arrival_events(&self, from: Cursor, limit: usize) -> PortFuture<'_, Vec<EventView>> {
        Box::pin(self.blocking(move |inner| inner.exchange.received_events(from, limit)))
    }

    fn watch_arrival_height(&self) -> watch::Receiver<u64> {
        self.0.newest_arrival.clone()
    }

    fn encrypt_note(&self, record: RecordId, text: String) -> PortFuture<'_, Vec<u8>> {
        Box::pin(async move {
            let note = self.0.exchange.id_keys().await?.encrypt_note(record, &text);
            Ok(note.expect("`id_keys` returns at least one key"))
        })
    }

    fn decrypt_note(&self, record: RecordId, note: Vec<u8>) -> PortFuture<'_, Option<String>> {
        Box::pin(async move { Ok(self.0.exchange.id_keys().await?.decrypt_note(record, &note)) })
    }

    fn rotate_key(&self) -> PortFuture<'_, ()> {
        Box::pin(async move {
            self.blocking(|inner| inner.rotate_key()).await?;
            owner::spawn("vault", {
                let exchange = self.0.exchange.clone();
                move || exchange.rewrap()
            });
            Ok(())
        })
    }
}

fn api_file_state(state: precinto_exchange::FileState) -> FileState {
    let precinto_exchange::FileState { bytes, chunks, complete } = state;
    FileState { bytes, chunks, complete }
}
