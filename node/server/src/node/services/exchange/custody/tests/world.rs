//! A node of Uruguay, and a ledger whose state the tests write directly.

mod authorization;
mod orders;
mod retention;

use std::{collections::BTreeMap, fs, sync::Arc, time::Instant};

use precinto_contract::testing::{MockLedger, signer};
use precinto_core::{EventRecord, LedgerCell};
use precinto_exchange::{Entry, Opening, Vault, VersionRef};
use precinto_protocol::{
    aeo::{self, AeoStatus, AeoType, Authorization, DAY_MS, Date},
    agreements::{
        self, Agreement, Destroyed, Destruction, EraseCopies, EraseReplaced, Party, Purpose,
        RecordRef, ReplacedDestroyed, Share, Terms,
        retention::{DECLARE, ExpiryDeclaration},
    },
    cbor,
    documents::DocumentKind,
    hash::{Hash, sha256},
    identity::{MemberId, NodeId},
    log::{Frontier, leaf_hash},
    outcome::Event,
    records::{
        self, ControlFacts, DetailFacts, DocumentFacts, Finding, Month, RecordId, Version,
        WithdrawalReason,
    },
    registry::{ContractEntry, Node, NodeRole, RegistryKey},
    state::{RecordLogEntry, StateKey},
    transaction::TransactionId,
};
use precinto_records::{Facts, RecordType, Schema, encode_version};
use precinto_storage::{
    BlockBatch, BlockSummary, Ledger, Position, RecordLogAppend, StorageIdentity,
    memory::MemoryDisk,
    snapshot::{self, SnapshotLoader},
};
use tempfile::TempDir;
use tokio::sync::{broadcast, watch};

use crate::node::{
    health::{clock::wall_clock_ms, metrics::Metrics},
    ledger::allow_list::RegisteredNodes,
    services::{
        cursor::RecordKey,
        exchange::{
            AgreementView, EventReader,
            custody::{
                Custody, ReplacedVersions, Sweeps, UndeclaredErasures, WatchedDetails,
                WipeSchedule, scan::ScanResult,
            },
        },
        ledger_state::contract_of,
    },
};

pub(super) const OWN: &str = "uy";
pub(super) const PARTNER: &str = "br";
pub(super) const THIRD: &str = "pe";
/// The id of the node under test.
pub(super) const NODE: NodeId = 1;
pub(super) const RESULT: RecordType = RecordType::ControlResult;
pub(super) const DETAILS: RecordType = RecordType::Aeo;
pub(super) const DOCUMENT: RecordType = RecordType::Document;

pub(super) fn days_ago(days: u64) -> u64 {
    wall_clock_ms() - days * DAY_MS
}

/// Returns an agreement with the partner on one type of record, which both signed 100 days ago.
pub(super) fn agreement(id: &str, record_type: RecordType) -> Agreement {
    let share = Share {
        record_type,
        withheld: Vec::new(),
        chapters: Vec::new(),
        categories: Vec::new(),
        aeo_types: Vec::new(),
        aeo_roles: Vec::new(),
    };
    let terms = Terms {
        shares: vec![share],
        purposes: vec![Purpose::RiskModels],
        valid_from: Date(0),
        valid_until: None,
        text: None,
        keep_days: None,
        replaces: None,
        onward: None,
        two_persons: None,
    };
    let party =
        |member: &str| Party { signed_ms: Some(days_ago(100)), ..Party::new(member.into()) };
    Agreement { id: id.into(), terms, parties: vec![party(PARTNER), party(OWN)] }
}

/// Returns an agreement on control results whose copies expire.
pub(super) fn keeping(days: u32) -> Agreement {
    let mut agreement = agreement("keeping", RESULT);
    agreement.terms.keep_days = Some(days);
    agreement
}

/// Returns an agreement on operators' details that needs their consent.
pub(super) fn recognition() -> Agreement {
    let mut agreement = agreement("recognition", DETAILS);
    agreement.terms.purposes = vec![Purpose::Recognition];
    agreement
}

pub(super) fn control_in(month: Month) -> Facts {
    let finding = Finding::Conforming;
    Facts::Control(ControlFacts { month, finding, chapter: 1, categories: Vec::new() })
}

pub(super) fn type_of(version: &Version<Facts>) -> RecordType {
    match version.facts {
        Facts::Details(_) => DETAILS,
        Facts::Document(_) => DOCUMENT,
        _ => RESULT,
    }
}

pub(super) fn record_of(version: &Version<Facts>) -> RecordRef {
    RecordKey::of(version).into_record_ref(type_of(version))
}

pub(super) fn reference_of(version: &Version<Facts>) -> VersionRef {
    VersionRef { record_type: type_of(version), id: version.id, commitment: version.commitment }
}

/// Returns a whole copy of a version, without a retention period.
pub(super) fn copy_of(version: &Version<Facts>) -> Entry {
    Entry {
        commitment: version.commitment,
        kind: type_of(version).name().into(),
        member: version.member.clone(),
        id: version.id,
        opening: Opening::Secret([1; 32]),
        schema: version.schema,
        text: "{}".into(),
        time_ms: version.recorded_ms,
        terms: Vec::new(),
        files: Vec::new(),
        withheld: Vec::new(),
        keep_until_ms: None,
    }
}

/// Returns the version that would correct `version`, without recording it.
pub(super) fn correction_of(version: &Version<Facts>) -> Version<Facts> {
    Version {
        number: version.number + 1,
        commitment: sha256(&[version.commitment.as_bytes()]),
        recorded_ms: wall_clock_ms(),
        ..version.clone()
    }
}

/// A declaration that the node wants to submit.
#[derive(Debug, PartialEq)]
pub(super) enum Declared {
    Record(RecordRef),
    VersionsBefore(RecordRef, u32),
    Cutoff(MemberId, RecordType, Month),
}

pub(super) struct World {
    pub vault: Vault,
    pub replaced_versions: ReplacedVersions,
    pub delivery_changes: broadcast::Sender<Vec<RecordRef>>,
    pub watched: WatchedDetails,
    pub member: MemberId,
    pub node: NodeId,
    /// The time of the next block; `None` for the wall clock's time.
    pub time_ms: Option<u64>,
    undeclared: UndeclaredErasures,
    sweeps: Sweeps,
    /// The real contract `agreements`, which executes the calls about retention periods.
    contract: MockLedger,
    /// All blocks, for another node to follow.
    blocks: Vec<BlockBatch>,
    nodes: RegisteredNodes,
    storage: Ledger,
    pub ledger: LedgerCell,
    events: EventReader,
    pub metrics: Arc<Metrics>,
    /// The history of each record, by its key.
    logs: BTreeMap<Vec<u8>, Frontier>,
    /// The height of the next block.
    height: u64,
    /// The position at which the next scan starts.
    next: Position,
    directory: TempDir,
}

fn identity() -> StorageIdentity {
    StorageIdentity { storage_id: [1; 16], node: NODE, genesis: Hash::ZERO }
}

fn contracts() -> [&'static str; 5] {
    let [results, details, documents] = [RESULT, DETAILS, DOCUMENT].map(contract_of);
    [agreements::CONTRACT, aeo::CONTRACT, results, details, documents]
}

fn contract_id(name: &str) -> u32 {
    5 + contracts().iter().position(|it| *it == name).unwrap() as u32
}

fn key(contract: &str, components: &[&[u8]]) -> Vec<u8> {
    let root = StateKey::new(contract_id(contract));
    components.iter().fold(root, |key, it| key.component(it).unwrap()).into_bytes()
}

fn event(contract: &str, topic: &str, payload: Vec<u8>) -> Event {
    Event { contract: contract.into(), topic: topic.into(), payload }
}

impl World {
    /// Creates a node whose ledger has no block yet.
    fn empty(member: &str, node: NodeId) -> World {
        let storage = Ledger::create_in_memory(&MemoryDisk::new(), identity()).unwrap();
        let directory = tempfile::tempdir().unwrap();
        World {
            vault: Vault::open(directory.path(), &[7; 32]).unwrap(),
            replaced_versions: ReplacedVersions::default(),
            delivery_changes: broadcast::Sender::new(16),
            watched: WatchedDetails::default(),
            member: member.into(),
            node,
            time_ms: None,
            undeclared: UndeclaredErasures::default(),
            sweeps: Sweeps::default(),
            contract: MockLedger::native::<agreements_contract::Agreements>(),
            blocks: Vec::new(),
            nodes: watch::channel(Arc::default()).1,
            ledger: LedgerCell::new(storage.clone()),
            storage,
            events: EventReader::default(),
            metrics: Metrics::register(&prometheus::Registry::new()).unwrap(),
            logs: BTreeMap::new(),
            height: 0,
            next: Position::default(),
            directory,
        }
    }

    /// Creates a network in which each member has one node.
    pub(super) fn new(agreements: &[Agreement]) -> World {
        let mut world = World::empty(OWN, NODE);
        world.register(&[(PARTNER, None), (THIRD, None)]);
        let entries = contracts().map(|name| {
            let id = contract_id(name);
            let code_hash = Hash::ZERO;
            let entry = ContractEntry {
                id,
                name: name.into(),
                version: 1,
                code_hash,
                policies: Vec::new(),
            };
            (RegistryKey::contract(name).unwrap().into_bytes(), cbor::encode(&entry))
        });
        world.commit(entries.into(), None, None);
        agreements.iter().for_each(|it| world.agree(it));
        world.next = Position { height: world.height, index: 0 };
        world
    }

    /// Creates another registered node of this network, with an empty vault.
    pub(super) fn peer(&self, node: NodeId) -> World {
        let registered = self.nodes.borrow().iter().find(|it| it.id == node).cloned().unwrap();
        let mut peer = World::empty(&registered.member, node);
        peer.nodes = self.nodes.clone();
        peer.follow(self);
        peer.next = Position { height: peer.height, index: 0 };
        peer
    }

    /// Commits the blocks that only `leader` has.
    pub(super) fn follow(&mut self, leader: &World) {
        for block in &leader.blocks[self.height as usize..] {
            self.storage.commit_block(block).unwrap();
        }
        self.height = leader.height;
    }

    /// Drops all state in memory, and opens the vault again.
    pub(super) fn restart(mut self) -> World {
        drop(self.vault);
        self.vault = Vault::open(self.directory.path(), &[7; 32]).unwrap();
        self.replaced_versions = ReplacedVersions::default();
        self.undeclared = UndeclaredErasures::default();
        self.sweeps = Sweeps::default();
        self.watched = WatchedDetails::default();
        self
    }

    pub(super) fn now_ms(&self) -> u64 {
        self.time_ms.unwrap_or_else(wall_clock_ms)
    }

    /// Replaces the nodes other than the one under test. Each has its member, and the time at which
    /// it was retired.
    pub(super) fn register(&mut self, others: &[(&str, Option<u64>)]) {
        let all = [(OWN, None)].into_iter().chain(others.iter().copied());
        let nodes = all.zip(NODE..).map(|((member, retired_ms), id)| Node {
            id,
            member: member.into(),
            role: NodeRole::Voter,
            retired_ms,
            identity_key: [0; 32],
            network_key: [0; 32],
            attestation_key: [0; 32],
            addresses: Vec::new(),
            storage_id: [0; 16],
        });
        self.nodes = watch::channel(Arc::new(nodes.collect())).1;
    }

    pub(super) fn custody(&self) -> Custody<'_> {
        Custody {
            node: self.node,
            undeclared: &self.undeclared,
            sweeps: &self.sweeps,
            member: &self.member,
            nodes: &self.nodes,
            vault: &self.vault,
            ledger: &self.ledger,
            events: &self.events,
            replaced_versions: &self.replaced_versions,
            delivery_changes: &self.delivery_changes,
            metrics: &self.metrics,
        }
    }

    pub(super) fn view(&self) -> AgreementView {
        AgreementView::newest(&self.ledger, &self.member).unwrap()
    }

    fn commit(
        &mut self,
        writes: Vec<(Vec<u8>, Vec<u8>)>,
        append: Option<RecordLogAppend>,
        events: impl IntoIterator<Item = Event>,
    ) {
        let frontier = Frontier::new();
        let events = Vec::from_iter(events.into_iter().map(|event| {
            let transaction = TransactionId(Hash::ZERO);
            cbor::encode(&EventRecord { transaction, index: 0, member: OWN.into(), event })
        }));
        let summary = BlockSummary {
            height: self.height,
            raft_index: self.height,
            raft_term: 1,
            content_hash: Hash::ZERO,
            time_ms: self.now_ms(),
            state_root: Hash::ZERO,
            log_size: frontier.size(),
            log_root: frontier.root(),
            outcome_count: 0,
            event_count: events.len() as u32,
        };
        let block = BlockBatch {
            summary,
            commit_index: self.height,
            block: Vec::new(),
            state_writes: writes.into_iter().map(|(key, value)| (key, Some(value))).collect(),
            record_logs: append.into_iter().collect(),
            leaves: Vec::new(),
            log_nodes: Vec::new(),
            outcomes: Vec::new(),
            events,
            frontier,
            membership: Vec::new(),
        };
        self.storage.commit_block(&block).unwrap();
        self.blocks.push(block);
        self.height += 1;
        self.time_ms = self.time_ms.map(|it| it + 1);
    }

    /// Stores a value of the contract `agreements`, and announces it under `topic`.
    fn announce(&mut self, key: Vec<u8>, topic: &str, value: Vec<u8>) {
        let event = event(agreements::CONTRACT, topic, value.clone());
        self.commit(vec![(key, value)], None, Some(event));
    }

    /// Records a block with events that concern no record.
    pub(super) fn add_unrelated_events(&mut self, count: usize) {
        self.commit(Vec::new(), None, vec![event("other", "other.noted", Vec::new()); count]);
    }

    /// Replaces the ledger with a snapshot of itself, which has the state but no events.
    pub(super) fn install_snapshot(&mut self) {
        let mut chunks = Vec::new();
        let manifest = snapshot::build(&self.storage.view(), |chunk| {
            chunks.push(chunk.to_vec());
            Ok(())
        });
        let disk = MemoryDisk::new();
        let mut loader = SnapshotLoader::in_memory(&disk, identity(), manifest.unwrap()).unwrap();
        chunks.iter().for_each(|it| loader.put_chunk(it).unwrap());
        loader.verify(|_| Ok(())).unwrap().copy_local_data_from(&self.storage).unwrap();
        disk.crash(0);
        self.storage = Ledger::open_in_memory(&disk, &identity()).unwrap();
        self.ledger.replace(self.storage.clone());
    }

    /// Overwrites the newest version of a record with bytes that cannot be decoded.
    pub(super) fn damage(&mut self, version: &Version<Facts>) {
        let components = [records::RECORD, version.member.as_bytes(), &version.id.0];
        self.commit(vec![(key(contract_of(type_of(version)), &components), vec![0])], None, None);
    }

    pub(super) fn agree(&mut self, agreement: &Agreement) {
        let key = key(agreements::CONTRACT, &[agreements::AGREEMENT, agreement.id.as_bytes()]);
        self.announce(key, "agreements.signed", cbor::encode(agreement));
    }

    fn append(&mut self, key: Vec<u8>, entry: Vec<u8>) -> RecordLogAppend {
        let log = self.logs.entry(key.clone()).or_default();
        let first_index = log.size();
        log.append(leaf_hash(&entry));
        RecordLogAppend { key, first_index, entries: vec![entry], commitment: cbor::encode(log) }
    }

    /// Records a version, which becomes the newest of its record.
    pub(super) fn record(&mut self, version: Version<Facts>) -> Version<Facts> {
        let contract = contract_of(type_of(&version));
        let key = |kind| key(contract, &[kind, version.member.as_bytes(), &version.id.0]);
        let payload = encode_version(version.clone());
        let entry = cbor::encode(&RecordLogEntry {
            height: self.height,
            index: 0,
            time_ms: version.recorded_ms,
            transaction: Hash::ZERO,
            member: version.member.clone(),
            payload: payload.clone(),
        });
        let append = self.append(key(records::HISTORY), entry);
        let event = event(contract, "recorded", payload.clone());
        self.commit(vec![(key(records::RECORD), payload)], Some(append), Some(event));
        version
    }

    /// Records the first version of a new record. The ids grow from one record to the next.
    pub(super) fn file(
        &mut self,
        owner: &str,
        record_type: RecordType,
        recorded_ms: u64,
    ) -> Version<Facts> {
        let facts = match record_type {
            DETAILS => Facts::Details(DetailFacts { number: "1".into() }),
            DOCUMENT => Facts::Document(DocumentFacts { kind: DocumentKind::AtaCarnet }),
            _ => control_in(Month::FIRST),
        };
        self.file_facts(owner, (record_type, facts), recorded_ms)
    }

    pub(super) fn file_facts(
        &mut self,
        owner: &str,
        (record_type, facts): (RecordType, Facts),
        recorded_ms: u64,
    ) -> Version<Facts> {
        let id = RecordId(u128::from(self.height).to_be_bytes());
        self.record(Version {
            member: owner.into(),
            id,
            number: 1,
            commitment: sha256(&[&id.0]),
            schema: Schema::newest(record_type).hash(),
            tags: Vec::new(),
            facts,
            endorsed_by: Vec::new(),
            recorded_ms,
            withdrawn: None,
            approved_by: None,
        })
    }

    /// Records a control result that is `age` days old, and stores a copy of it.
    pub(super) fn held_result(&mut self, owner: &str, age: u64) -> Version<Facts> {
        let version = self.file(owner, RESULT, days_ago(age));
        self.store(&version);
        version
    }

    /// Records a correction, and stores a copy of it.
    pub(super) fn held_correction(&mut self, version: &Version<Facts>) -> Version<Facts> {
        let correction = self.record(correction_of(version));
        self.store(&correction);
        correction
    }

    pub(super) fn withdraw(
        &mut self,
        version: &Version<Facts>,
        reason: WithdrawalReason,
    ) -> Version<Facts> {
        let commitment = version.commitment;
        let recorded_ms = self.now_ms();
        self.record(Version {
            commitment,
            withdrawn: Some(reason),
            recorded_ms,
            ..correction_of(version)
        })
    }

    pub(super) fn store(&self, version: &Version<Facts>) {
        self.vault.put(&[copy_of(version)]).unwrap();
    }

    pub(super) fn holds(&self, version: &Version<Facts>) -> bool {
        self.vault.has(&version.commitment).unwrap()
    }

    /// Scans the ledger from the point at which the last scan ended.
    pub(super) fn scan_with(
        &mut self,
        is_full_scan: bool,
        refills: &[(MemberId, VersionRef)],
    ) -> ScanResult {
        let mut watched = std::mem::take(&mut self.watched);
        let result = self.custody().scan(self.next, is_full_scan, refills, &mut watched).unwrap();
        self.watched = watched;
        self.next = result.next;
        result
    }

    /// Scans the new events, and returns the records to fetch.
    pub(super) fn scan(&mut self) -> Vec<VersionRef> {
        self.scan_with(false, &[]).missing.into_values().flatten().collect()
    }

    /// Scans all records, and returns the records to fetch.
    pub(super) fn scan_all(&mut self) -> Vec<VersionRef> {
        self.scan_with(true, &[]).missing.into_values().flatten().collect()
    }

    /// Runs one round of erasures, and returns the declarations that the node would submit.
    pub(super) fn erase_and_declare(&self) -> Vec<Declared> {
        self.erase_and_declare_with(&mut WipeSchedule::new(Instant::now()))
    }

    pub(super) fn erase_and_declare_with(&self, schedule: &mut WipeSchedule) -> Vec<Declared> {
        let mut declared = Vec::new();
        let this_node = (self.member.clone(), self.node);
        let declare = |method: &str, args: Vec<u8>| {
            declared.push(match method {
                ReplacedDestroyed::METHOD => {
                    let ReplacedDestroyed { declaration, before, .. } =
                        cbor::decode(&args).unwrap();
                    assert_eq!((declaration.holder, declaration.node), this_node);
                    Declared::VersionsBefore(declaration.record, before)
                }
                DECLARE => {
                    let it: ExpiryDeclaration = cbor::decode(&args).unwrap();
                    assert_eq!((it.holder, it.node), this_node);
                    Declared::Cutoff(it.owner, it.record_type, it.cutoff)
                }
                _ => {
                    let Destroyed { record, node } = cbor::decode(&args).unwrap();
                    assert_eq!((method, node), ("destroyed", self.node));
                    Declared::Record(record)
                }
            });
        };
        self.custody().erase_and_declare(schedule, declare).unwrap();
        declared
    }

    /// Whether the vault's write-ahead log still has the key of a version.
    pub(super) fn has_traces(&self, version: &Version<Facts>) -> bool {
        let mut directories = vec![self.vault.directory().to_owned()];
        let mut content = Vec::new();
        while let Some(directory) = directories.pop() {
            for path in fs::read_dir(directory).unwrap().map(|it| it.unwrap().path()) {
                if path.is_dir() {
                    directories.push(path);
                } else if path.extension().is_some_and(|it| it == "log") {
                    content.extend(fs::read(path).unwrap_or_default());
                }
            }
        }
        content.windows(32).any(|it| it == version.commitment.as_bytes())
    }
}
