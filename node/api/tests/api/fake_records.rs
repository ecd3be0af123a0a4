//! A fake record service that stores records in memory, and assumes that the ledger accepts them
//! all. Withdrawals need four-eyes approval.

pub(crate) mod search;

use std::sync::{Arc, Mutex, MutexGuard};

use precinto_import::tables::{Contents, Correlation, PlaceNames};
use precinto_library::LabelTables;
use precinto_ports::{
    AcceptedChange, AccessReport, AnalyticsPort, BoxFuture, ChangesQuery, CheckResult, Comparison,
    Coverage, Cursor, EventView, ExchangeStatus, FileState, FilingError, Holder, Holders,
    NodeError, Partner, PendingChange, PendingPage, PortFuture, ProposalRef, ReadContext,
    RecordChanges, RecordPage, RecordSearch, RecordsPort, ResultsPage, ResultsQuery, ScoreRequest,
    Scores, StoredRecord, Submission,
};
use precinto_protocol::{
    agreements::{
        CopyState, EraseCopies, Purpose, RecordRef, reading::Content, retention::Retention,
    },
    commitment::{self, Disclosure, Secret},
    hash::{Hash, sha256},
    outcome::Event,
    records::{Month, RecordId, Version, WithdrawalReason},
    statement::OnBehalf,
    tables::TableVersion,
    transaction::TransactionId,
};
use precinto_records::{Checker, Record, RecordType, Schema, Tables, encode_version};
use tokio::sync::watch;

use self::search::Indexes;
use crate::fake::TIME_MS;

/// The id of every transaction of the fake service.
pub(crate) const TRANSACTION: TransactionId = TransactionId(Hash([3; 32]));

pub(crate) struct FakeRecords {
    checker: Checker,
    kept: Mutex<Vec<(Record, StoredRecord)>>,
    pending: Mutex<Vec<PendingChange>>,
    received: watch::Sender<u64>,
    /// The reads that were recorded for the owners' access reports.
    pub(crate) reads: Mutex<Vec<Content>>,
    /// The reader and the record of each of those reads.
    pub(crate) readers: Mutex<Vec<(ReadContext, RecordRef)>>,
    /// The error of every attempt to record reads.
    pub(crate) report_error: Mutex<Option<NodeError>>,
    indexes: Mutex<Indexes>,
    /// The numbers and legal names of Uruguay's authorizations, for the index of names.
    pub(crate) names: Mutex<Vec<(&'static str, &'static str)>>,
}

impl FakeRecords {
    pub(crate) fn new() -> FakeRecords {
        FakeRecords {
            checker: Checker::new(Tables::default()),
            kept: Mutex::default(),
            pending: Mutex::default(),
            received: watch::Sender::new(0),
            reads: Mutex::default(),
            readers: Mutex::default(),
            report_error: Mutex::default(),
            indexes: Mutex::default(),
            names: Mutex::default(),
        }
    }

    pub(crate) fn indexes(&self) -> MutexGuard<'_, Indexes> {
        self.indexes.lock().unwrap()
    }

    /// Loses the document that was filed last.
    pub(crate) fn lose_newest(&self) {
        self.kept.lock().unwrap().last_mut().unwrap().1.document = None;
    }

    fn read(&self, record_type: RecordType, document: &str) -> Result<Record, FilingError> {
        let schema = Schema::newest(record_type);
        // Records must be dated in the past, so validate them at a time far in the future.
        let now_ms = TIME_MS + 100 * 365 * 86_400_000;
        self.checker.check(schema, document.as_bytes(), now_ms).map_err(FilingError::Invalid)
    }

    fn keep(&self, record: Record, document: String) -> AcceptedChange {
        let digest = sha256(&[record.reference().unwrap().as_bytes()]);
        let id = RecordId(*digest.as_bytes().first_chunk().unwrap());
        let mut records = self.kept.lock().unwrap();
        let number = records.iter().filter(|it| it.1.version.id == id).count() as u32 + 1;
        let version = Version {
            member: "uy-dna".into(),
            id,
            number,
            commitment: sha256(&[document.as_bytes()]),
            schema: record.schema().hash(),
            tags: Vec::new(),
            facts: record.facts().unwrap(),
            endorsed_by: Vec::new(),
            recorded_ms: TIME_MS,
            withdrawn: None,
            approved_by: None,
        };
        let kept = StoredRecord {
            filed_ms: 0,
            version,
            state: CopyState::Current,
            transaction: TRANSACTION,
            document: Some(document),
            partial: false,
            withheld: Vec::new(),
            earlier_copy: None,
            lost: false,
            is_held: false,
            sharing: None,
        };
        records.push((record, kept));
        self.received.send_modify(|number| *number += 1);
        AcceptedChange { id, version: number, transaction: Some(TRANSACTION), proposal: None }
    }

    /// A version of a record, the newest if none is named.
    fn version(&self, id: RecordId, version: Option<u32>) -> Option<(Record, StoredRecord)> {
        let kept = self.kept.lock().unwrap();
        let mut versions = kept.iter().filter(|it| it.1.version.id == id);
        let found = match version {
            None => versions.next_back(),
            Some(number) => versions.find(|it| it.1.version.number == number),
        };
        found.cloned()
    }
}

/// The file of every table.
const CHANGES: &[u8] = b"from,to\n8525.80,8525.81\n8525.80,8525.89\n0305.10,\n";

impl RecordsPort for FakeRecords {
    fn check(
        &self,
        record_type: RecordType,
        documents: Vec<Submission>,
    ) -> PortFuture<'_, Vec<CheckResult>> {
        let check =
            |it: &Submission| self.read(record_type, &it.document).map(|_| Comparison::default());
        let checked = documents.iter().map(check).collect();
        Box::pin(async { Ok(checked) })
    }

    fn filing_warnings(
        &self,
        _: RecordType,
        documents: Vec<String>,
    ) -> PortFuture<'_, Vec<Vec<precinto_records::Problem>>> {
        // The fake's member has no agreements, no photos and no table of places.
        Box::pin(async move { Ok(vec![Vec::new(); documents.len()]) })
    }

    fn upload_warnings(&self, _: Hash) -> PortFuture<'_, Vec<precinto_records::Problem>> {
        Box::pin(async { Ok(Vec::new()) })
    }

    fn place_names(&self, _: ReadContext) -> PortFuture<'_, Arc<PlaceNames>> {
        Box::pin(async { Ok(Arc::default()) })
    }

    fn file(
        &self,
        _: OnBehalf,
        record_type: RecordType,
        documents: Vec<Submission>,
        strict: bool,
    ) -> BoxFuture<'_, Vec<Result<AcceptedChange, FilingError>>> {
        let read: Vec<_> =
            documents.iter().map(|it| self.read(record_type, &it.document)).collect();
        let stop = strict && read.iter().any(Result::is_err);
        let filed = read.into_iter().zip(documents).map(|(record, it)| match record? {
            _ if stop => Err(FilingError::OthersInvalid),
            record => Ok(self.keep(record, it.document)),
        });
        let filed = filed.collect();
        Box::pin(async { filed })
    }

    fn label_tables(&self) -> BoxFuture<'_, Arc<LabelTables>> {
        Box::pin(async { Arc::default() })
    }

    fn withdraw(
        &self,
        by: OnBehalf,
        _: RecordType,
        id: RecordId,
        reason: WithdrawalReason,
        _: Option<u32>,
    ) -> BoxFuture<'_, Result<AcceptedChange, FilingError>> {
        let withdrawn = self.version(id, None).map(|(_, kept)| {
            let StoredRecord { version, document, .. } = kept;
            let proposed = ProposalRef { id, commitment: version.commitment };
            let withdrawal = Some(reason);
            let pending = PendingChange {
                proposal: proposed,
                withdrawal,
                erases_replaced: false,
                newest_version: Some(version.number),
                proposer: by,
                proposed_ms: TIME_MS,
                document,
            };
            self.pending.lock().unwrap().push(pending);
            let proposal = Some(proposed.commitment);
            AcceptedChange { id, version: version.number + 1, transaction: None, proposal }
        });
        let unknown = || NodeError::new("unknown-record", "the member has no record of this id");
        Box::pin(async move { withdrawn.ok_or_else(|| unknown().into()) })
    }

    fn erase_replaced(
        &self,
        _: OnBehalf,
        _: RecordType,
        _: RecordId,
        _: Option<u32>,
    ) -> BoxFuture<'_, Result<AcceptedChange, FilingError>> {
        Box::pin(async { Err(NodeError::new("nothing-replaced", "no record is corrected").into()) })
    }

    fn count_copies(&self, _: String) -> PortFuture<'_, u64> {
        Box::pin(async { Ok(0) })
    }

    fn erase_copies_call(&self, _: EraseCopies) -> PortFuture<'_, precinto_ports::OfficerCall> {
        Box::pin(async { Err(NodeError::new("unknown-record", "no partner has a record")) })
    }

    fn own_retention(&self, record_type: RecordType) -> PortFuture<'_, Retention> {
        Box::pin(async move { Ok(Retention::new("uy-dna".into(), record_type)) })
    }

    fn retention_states(&self) -> PortFuture<'_, Vec<precinto_ports::RetentionState>> {
        Box::pin(async { Ok(Vec::new()) })
    }

    fn record_ages(&self, _: RecordType) -> PortFuture<'_, Arc<precinto_ports::RecordAges>> {
        Box::pin(async { Ok(Arc::default()) })
    }

    fn retention_call(
        &self,
        _: precinto_ports::RetentionChange,
    ) -> PortFuture<'_, precinto_ports::OfficerCall> {
        Box::pin(async { Err(NodeError::new("unknown-record", "no record can be held")) })
    }

    fn due_cutoffs(&self) -> PortFuture<'_, Vec<(RecordType, Month)>> {
        Box::pin(async { Ok(Vec::new()) })
    }

    fn expiring_results(&self, _: Month, _: Vec<RecordId>) -> PortFuture<'_, Vec<RecordId>> {
        unreachable!("no cutoff is due")
    }

    fn raise_cutoff(&self, _: RecordType, _: Month) -> PortFuture<'_, ()> {
        unreachable!("no cutoff is due")
    }

    fn has_expired(&self, _: RecordType, _: String) -> PortFuture<'_, bool> {
        Box::pin(async { Ok(false) })
    }

    fn mentions(
        &self,
        _: precinto_register::Mention,
        _: Hash,
    ) -> PortFuture<'_, precinto_ports::Mentions> {
        Box::pin(async { Ok(Default::default()) })
    }

    fn pending(&self, _: RecordType, _: Option<RecordId>, _: usize) -> PortFuture<'_, PendingPage> {
        let pending = self.pending.lock().unwrap().clone();
        Box::pin(async { Ok(PendingPage { pending, next: None }) })
    }

    fn approve(
        &self,
        officer: OnBehalf,
        _: RecordType,
        proposed: Vec<ProposalRef>,
    ) -> BoxFuture<'_, Vec<Result<AcceptedChange, FilingError>>> {
        let mut pending = self.pending.lock().unwrap();
        let mut approve = |proposed: ProposalRef| {
            let at = pending.iter().position(|it| it.proposal == proposed);
            let at = at.ok_or_else(|| NodeError::new("unknown-proposal", "nothing of it waits"))?;
            if pending[at].proposer.pseudonym == officer.pseudonym {
                return Err(NodeError::new("same-person", "another person must approve it").into());
            }
            pending.remove(at);
            let transaction = Some(TRANSACTION);
            Ok(AcceptedChange { id: proposed.id, version: 2, transaction, proposal: None })
        };
        let approved = proposed.into_iter().map(&mut approve).collect();
        Box::pin(async { approved })
    }

    fn decline(&self, _: RecordType, proposed: ProposalRef) -> PortFuture<'_, ()> {
        self.pending.lock().unwrap().retain(|it| it.proposal != proposed);
        Box::pin(async { Ok(()) })
    }

    fn find(&self, record_type: RecordType, question: RecordSearch) -> PortFuture<'_, RecordPage> {
        let wanted = question.terms.into_sorted();
        let fits = |(record, kept): &&(Record, StoredRecord)| {
            let mut has = record.terms();
            has.add_member(&kept.version.member);
            let has = has.into_sorted();
            record.schema().record_type == record_type
                && (question.from_ms..=question.until_ms).contains(&record.time_ms())
                && wanted.iter().all(|term| has.contains(term))
        };
        let kept = self.kept.lock().unwrap();
        let records =
            kept.iter().filter(fits).take(question.limit).map(|it| it.1.clone()).collect();
        Box::pin(async { Ok(RecordPage { records, next: None, excluded_count: 0, resume: None }) })
    }

    fn disclose(
        &self,
        RecordRef { record_type, id, .. }: RecordRef,
        version: Option<u32>,
        fields: Vec<String>,
    ) -> PortFuture<'_, Disclosure> {
        let (record, kept) = self.version(id, version).unwrap();
        let document = kept.document.as_ref().unwrap();
        let schema = record.schema().hash();
        let record = commitment::Record::read(record_type, schema, document).unwrap();
        let fields: Vec<&str> = fields.iter().map(String::as_str).collect();
        let disclosed = record.disclose(&Secret::new([1; 32]), &fields);
        let disclosed =
            disclosed.map_err(|error| NodeError::new("invalid-parameter", error.to_string()));
        Box::pin(async { disclosed })
    }

    fn opening(
        &self,
        _: RecordType,
        id: RecordId,
        version: Option<u32>,
    ) -> PortFuture<'_, precinto_ports::RecordOpening> {
        let opened =
            self.version(id, version).map(|(record, kept)| precinto_ports::RecordOpening {
                version: kept.version.number,
                schema: record.schema().hash(),
                document: kept.document.unwrap(),
                secret: [1; 32],
            });
        Box::pin(async { opened.ok_or(NodeError::new("unknown-record", "no document")) })
    }

    fn show(
        &self,
        record: RecordRef,
        version: Option<u32>,
    ) -> PortFuture<'_, Option<StoredRecord>> {
        let found = self.version(record.id, version).map(|(_, kept)| kept);
        Box::pin(async { Ok(found) })
    }

    fn show_for_purpose(
        &self,
        record: RecordRef,
        _: Purpose,
    ) -> PortFuture<'_, Option<StoredRecord>> {
        self.show(record, None)
    }

    fn changes(&self, _: ChangesQuery) -> PortFuture<'_, RecordChanges> {
        Box::pin(async { Ok(RecordChanges { is_current: true, ..RecordChanges::default() }) })
    }

    fn file_state(&self, _: Hash) -> PortFuture<'_, Option<FileState>> {
        Box::pin(async { Ok(None) })
    }

    fn add_chunk(&self, _: Hash, bytes: u64, index: u32, _: Vec<u8>) -> PortFuture<'_, FileState> {
        Box::pin(async move { Ok(FileState { bytes, chunks: index + 1, complete: false }) })
    }

    fn chunk(&self, _: RecordRef, _: Hash, index: u32) -> PortFuture<'_, Vec<u8>> {
        Box::pin(async move { Ok(vec![index as u8]) })
    }

    fn published_chunk(
        &self,
        _: ReadContext,
        _: Hash,
        _: u64,
        index: u32,
    ) -> PortFuture<'_, Vec<u8>> {
        Box::pin(async move { Ok(vec![index as u8]) })
    }

    fn table_contents(
        &self,
        _: ReadContext,
        version: TableVersion,
    ) -> PortFuture<'_, Arc<Contents>> {
        let contents = Contents::read(CHANGES, &version.name, &version.edition.source).unwrap();
        Box::pin(async { Ok(contents.into()) })
    }

    fn correlation(
        &self,
        _: ReadContext,
        version: TableVersion,
        [from, to]: [u16; 2],
    ) -> PortFuture<'_, Arc<Correlation>> {
        let correlation = Correlation::read(CHANGES, &version.edition.source, from, to).unwrap();
        Box::pin(async { Ok(correlation.into()) })
    }

    fn table_receivers(&self, _: Hash, _: bool) -> PortFuture<'_, precinto_ports::TableReceivers> {
        Box::pin(async { Ok(Err(precinto_ports::TableObstacle::NoFile)) })
    }

    fn describe_table(
        &self,
        _: OnBehalf,
        _: precinto_protocol::tables::Publish,
    ) -> BoxFuture<'_, Result<AcceptedChange, FilingError>> {
        unreachable!("a table without a file is not described")
    }

    fn report_reads(
        &self,
        reader: ReadContext,
        content: Content,
        records: Vec<RecordRef>,
    ) -> PortFuture<'_, ()> {
        if let Some(error) = self.report_error.lock().unwrap().clone() {
            return Box::pin(async { Err(error) });
        }
        self.reads.lock().unwrap().extend(records.iter().map(|_| content));
        self.readers.lock().unwrap().extend(records.into_iter().map(|it| (reader.clone(), it)));
        Box::pin(async { Ok(()) })
    }

    fn uploads(&self, _: Option<Hash>, _: usize) -> PortFuture<'_, Vec<precinto_ports::Upload>> {
        Box::pin(async { Ok(Vec::new()) })
    }

    fn remove_upload(&self, _: Hash) -> PortFuture<'_, ()> {
        Box::pin(async { Ok(()) })
    }

    fn coverage(&self, _: RecordType, _: Option<Purpose>) -> PortFuture<'_, Coverage> {
        Box::pin(async { Ok(Coverage::default()) })
    }

    fn access_report(&self, _: TransactionId) -> PortFuture<'_, Option<AccessReport>> {
        Box::pin(async { Ok(None) })
    }

    fn exchange_status(&self) -> PortFuture<'_, ExchangeStatus> {
        let partner = Partner { member: "br-rfb".into(), ..Partner::default() };
        Box::pin(async { Ok(ExchangeStatus { partners: vec![partner], ..Default::default() }) })
    }

    fn holders(&self, _: RecordType, _: RecordId) -> PortFuture<'_, Holders> {
        let holder = Holder {
            possible_copies: Vec::new(),
            missing_reports: 2,
            member: "br-rfb".into(),
            node: 2,
            agreement: "pool".into(),
            delivered_ms: TIME_MS,
            verified: true,
            destroyed_ms: None,
            replaced_erasure: None,
            readers: Vec::new(),
        };
        Box::pin(async {
            Ok(Holders {
                holders: vec![holder],
                reports_since_ms: Some(TIME_MS),
                is_recovering: false,
            })
        })
    }

    fn arrival_events(&self, from: Cursor, _: usize) -> PortFuture<'_, Vec<EventView>> {
        let kept = self.kept.lock().unwrap();
        let event = |(height, (_, kept)): (u64, &(Record, StoredRecord))| EventView {
            cursor: Cursor { height, index: 0 },
            epoch: None,
            time_ms: TIME_MS,
            transaction: TRANSACTION,
            member: kept.version.member.clone(),
            event: Event {
                contract: "control-results".into(),
                topic: "control-results.received".into(),
                payload: encode_version(kept.version.clone()),
            },
        };
        let events: Vec<EventView> =
            (1..).zip(&*kept).map(event).filter(|it| it.cursor >= from).collect();
        Box::pin(async { Ok(events) })
    }

    fn watch_arrival_height(&self) -> watch::Receiver<u64> {
        self.received.subscribe()
    }

    fn encrypt_note(&self, _: RecordId, text: String) -> PortFuture<'_, Vec<u8>> {
        Box::pin(async {
            // The node can wait for its keys here, so let other requests run.
            tokio::task::yield_now().await;
            Ok(text.into_bytes())
        })
    }

    fn decrypt_note(&self, _: RecordId, note: Vec<u8>) -> PortFuture<'_, Option<String>> {
        Box::pin(async { Ok(String::from_utf8(note).ok()) })
    }

    fn rotate_key(&self) -> PortFuture<'_, ()> {
        Box::pin(async { Ok(()) })
    }
}

/// A node without training data and without a model; the cluster tests cover a node that has both.
impl AnalyticsPort for FakeRecords {
    fn training_results(&self, _: ResultsQuery) -> PortFuture<'_, ResultsPage> {
        Box::pin(async { Ok(ResultsPage { results: Vec::new(), next: None }) })
    }

    fn score(&self, _: ScoreRequest) -> PortFuture<'_, Scores> {
        Box::pin(async { Err(NodeError::new("no-active-model", "uy-dna has no active model")) })
    }

    /// The value is the reference's length in hundredths.
    fn random_values(&self, references: Vec<String>) -> PortFuture<'_, Vec<f64>> {
        let values = references.iter().map(|it| it.len() as f64 / 100.0).collect();
        Box::pin(async { Ok(values) })
    }

    fn model_health(&self, _: RecordId) -> PortFuture<'_, precinto_ports::ModelHealth> {
        Box::pin(async { Err(NodeError::new("unknown-model", "uy-dna has no such model")) })
    }

    fn vanished_fields(&self) -> Option<String> {
        None
    }

    fn evaluate(&self, _: precinto_ports::EvaluationQuery) -> PortFuture<'_, serde_json::Value> {
        Box::pin(async { Err(NodeError::new("no-active-model", "uy-dna has no active model")) })
    }

    fn tables(&self) -> PortFuture<'_, serde_json::Value> {
        Box::pin(async { Ok(serde_json::json!({})) })
    }

    fn check_external(&self, _: RecordId) -> PortFuture<'_, ()> {
        Box::pin(async { Ok(()) })
    }

    fn check_card(&self, _: String) -> PortFuture<'_, ()> {
        Box::pin(async { Ok(()) })
    }

    fn hit_rates(
        &self,
        _: Option<String>,
        _: Month,
    ) -> PortFuture<'_, (Vec<precinto_ports::HitRateRow>, bool)> {
        Box::pin(async { Ok((Vec::new(), true)) })
    }

    fn check_model(&self, _: RecordId) -> PortFuture<'_, ()> {
        Box::pin(async { Ok(()) })
    }
}
