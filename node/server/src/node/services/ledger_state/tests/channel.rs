//! A channel without nodes: runs the contracts natively, and copies their state into a ledger.

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
};

use minicbor::Encode;
use precinto_contract::{
    Contract, Host, Key,
    testing::{ContractRunner, Entry, Failure, MockHost, MockLedger, signer},
};
use precinto_core::LedgerCell;
use precinto_protocol::{
    aeo::{self, Date},
    agreements::{self, Change, Grant, Obstacle, Propose, Purpose, RecordRef, Share, Terms},
    call::{CallContext, ContractInput, Signer},
    cbor,
    hash::Hash,
    identity::Role,
    log::{Frontier, leaf_hash},
    records::{
        Category, ControlFacts, Correct, DetailFacts, Finding, Month, Notarize, RecordId, Version,
        Withdraw, WithdrawalReason, control, details, model,
    },
    registry::{ContractEntry, MethodPolicy, RegistryKey},
    state::{RecordLogEntry, StateKey},
    tables,
    transaction::TransactionId,
};
use precinto_records::{Facts, RecordType, Schema};
use precinto_storage::{
    BlockBatch, BlockSummary, Ledger, RecordLogAppend, StorageIdentity, memory::MemoryDisk,
};

use crate::node::{health::clock::wall_clock_ms, services::ledger_state::LedgerState};

pub(super) const OWNER: &str = "br-rfb";
pub(super) const THIRD: &str = "pe-sunat";
pub(super) const RECEIVER: &str = "uy-dna";
pub(super) const RESULT: RecordType = RecordType::ControlResult;
pub(super) const DETAILS: RecordType = RecordType::Aeo;

/// The keys that a contract has written.
#[derive(Default)]
struct WrittenKeys {
    values: BTreeSet<Vec<u8>>,
    logs: BTreeSet<Vec<u8>>,
}

/// A host that collects the written keys, because [`MockHost`] cannot list its record logs.
struct CollectingHost<'a> {
    host: &'a mut dyn Host,
    written: &'a mut WrittenKeys,
}

impl Host for CollectingHost<'_> {
    fn set(&mut self, key: &Key, value: &[u8]) {
        self.written.values.insert(key.as_bytes().into());
        self.host.set(key, value);
    }

    fn log_append(&mut self, key: &Key, payload: &[u8]) -> u64 {
        self.written.logs.insert(key.as_bytes().into());
        self.host.log_append(key, payload)
    }

    fn context(&self) -> CallContext {
        self.host.context()
    }

    fn get(&self, key: &Key) -> Option<Vec<u8>> {
        self.host.get(key)
    }

    fn remove(&mut self, key: &Key) {
        self.host.remove(key);
    }

    fn scan(&self, prefix: &Key, after: Option<&Key>, limit: u32) -> Vec<(Key, Vec<u8>)> {
        self.host.scan(prefix, after, limit)
    }

    fn log_read(&self, key: &Key, index: u64) -> Option<RecordLogEntry> {
        self.host.log_read(key, index)
    }

    fn log_len(&self, key: &Key) -> u64 {
        self.host.log_len(key)
    }

    fn emit(&mut self, topic: &str, payload: &[u8]) {
        self.host.emit(topic, payload);
    }

    fn sha256(&self, data: &[u8]) -> Hash {
        self.host.sha256(data)
    }

    fn verify_signature(&self, key: &[u8; 32], message: &[u8], signature: &[u8; 64]) -> bool {
        self.host.verify_signature(key, message, signature)
    }
}

/// The entry point of a contract's calls.
type Call = fn(&mut dyn Host, &str, &[u8]) -> precinto_contract::Result<Vec<u8>>;

/// Runs a contract's calls on a [`CollectingHost`].
struct Runner {
    call: Call,
    written: Rc<RefCell<WrittenKeys>>,
}

impl ContractRunner for Runner {
    fn run(
        &self,
        host: &mut MockHost,
        _: Entry,
        input: &ContractInput,
    ) -> Result<Vec<u8>, Failure> {
        let written = &mut self.written.borrow_mut();
        let result = (self.call)(&mut CollectingHost { host, written }, &input.method, &input.args);
        host.finish(result)
    }
}

struct Installed {
    id: u32,
    ledger: MockLedger,
    written: Rc<RefCell<WrittenKeys>>,
}

pub(super) struct Channel {
    today: Date,
    /// The ledger time of the next calls.
    time_ms: u64,
    contracts: BTreeMap<&'static str, Installed>,
    /// Entries that the test wrote directly, such as those of the registry.
    entries: BTreeMap<Vec<u8>, Vec<u8>>,
}

impl Channel {
    /// Creates a channel without contracts, whose ledger time is 100 days ago.
    pub(super) fn without_contracts() -> Channel {
        let today = Date::of_ms(wall_clock_ms());
        let mut channel =
            Channel { today, time_ms: 0, contracts: BTreeMap::new(), entries: BTreeMap::new() };
        channel.on(-100);
        channel
    }

    /// Creates a channel with the contracts, whose ids start at 5.
    pub(super) fn new() -> Channel {
        let contracts: [(&str, Call); 6] = [
            (agreements::CONTRACT, agreements_contract::Agreements::call),
            (control::CONTRACT, results_contract::ControlResults::call),
            (details::CONTRACT, details_contract::AeoDetails::call),
            (aeo::CONTRACT, aeo_contract::Aeo::call),
            (tables::CONTRACT, tables_contract::ReferenceTables::call),
            (model::CONTRACT, models_contract::Models::call),
        ];
        let mut channel = Channel::without_contracts();
        for ((name, call), id) in contracts.into_iter().zip(5..) {
            let written = Rc::default();
            let ledger = MockLedger::new(Runner { call, written: Rc::clone(&written) });
            channel.contracts.insert(name, Installed { id, ledger, written });
            channel.register(name, &[]);
        }
        channel
    }

    /// Writes a contract's entry in the registry, with policies for these methods.
    pub(super) fn register(&mut self, name: &str, methods: &[&str]) {
        let policy = |it: &&str| MethodPolicy { method: (*it).into(), policy: "any".into() };
        let entry = ContractEntry {
            id: self.contracts[name].id,
            name: name.into(),
            version: 1,
            code_hash: Hash::ZERO,
            policies: methods.iter().map(policy).collect(),
        };
        self.put(RegistryKey::contract(name).unwrap(), &entry);
    }

    /// Writes a value directly.
    pub(super) fn put(&mut self, key: StateKey, value: &impl Encode<()>) {
        self.entries.insert(key.into_bytes(), cbor::encode(value));
    }

    /// Returns the day that is `offset` days after today.
    pub(super) fn day(&self, offset: i32) -> Date {
        Date(self.today.0.checked_add_signed(offset).unwrap())
    }

    /// Returns the start of [`Channel::day`].
    pub(super) fn ms(&self, offset: i32) -> u64 {
        self.day(offset).start_ms()
    }

    /// Sets the ledger time to the start of [`Channel::day`].
    pub(super) fn on(&mut self, offset: i32) -> &mut Channel {
        self.time_ms = self.ms(offset);
        self
    }

    /// Executes a call of a member's officer, which must succeed.
    pub(super) fn call(
        &mut self,
        contract: &str,
        member: &str,
        method: &str,
        args: &impl Encode<()>,
    ) -> TransactionId {
        self.call_as(contract, signer(member, &[Role::Officer]), method, args)
    }

    pub(super) fn call_as(
        &mut self,
        contract: &str,
        author: Signer,
        method: &str,
        args: &impl Encode<()>,
    ) -> TransactionId {
        let ledger = &mut self.contracts.get_mut(contract).unwrap().ledger;
        ledger.time_ms = self.time_ms;
        ledger.call(&[author], method, args).unwrap_or_else(|it| panic!("{method}: {it}"));
        ledger.host().call_context().transaction.unwrap()
    }

    /// Returns a reader of a new ledger that holds the current state.
    pub(super) fn state(&mut self) -> LedgerState {
        let mut values = self.entries.clone();
        let mut record_logs = Vec::new();
        for Installed { id, ledger, written } in self.contracts.values_mut() {
            let host = &*ledger.host();
            let written = written.borrow();
            let full_key = |key: &[u8]| StateKey::from_suffix(*id, key).unwrap().into_bytes();
            for key in &written.values {
                values.extend(host.state_get(key).unwrap().map(|value| (full_key(key), value)));
            }
            for key in &written.logs {
                let entries = Vec::from_iter((0..).map_while(|it| host.log_read(key, it).unwrap()));
                let mut log = Frontier::new();
                for entry in &entries {
                    log.append(leaf_hash(entry));
                }
                let key = full_key(key);
                let commitment = cbor::encode(&log);
                record_logs.push(RecordLogAppend { key, first_index: 0, entries, commitment });
            }
        }
        record_logs.sort_by(|one, other| one.key.cmp(&other.key));
        let frontier = Frontier::new();
        let block = BlockBatch {
            summary: BlockSummary {
                height: 0,
                raft_index: 0,
                raft_term: 1,
                content_hash: Hash::ZERO,
                time_ms: self.time_ms,
                state_root: Hash::ZERO,
                log_size: frontier.size(),
                log_root: frontier.root(),
                outcome_count: 0,
                event_count: 0,
            },
            commit_index: 0,
            block: Vec::new(),
            state_writes: values.into_iter().map(|(key, value)| (key, Some(value))).collect(),
            record_logs,
            leaves: Vec::new(),
            log_nodes: Vec::new(),
            outcomes: Vec::new(),
            events: Vec::new(),
            frontier,
            membership: Vec::new(),
        };
        let identity = StorageIdentity { storage_id: [1; 16], node: 1, genesis: Hash::ZERO };
        let ledger = Ledger::create_in_memory(&MemoryDisk::new(), identity).unwrap();
        ledger.commit_block(&block).unwrap();
        LedgerState::newest(&LedgerCell::new(ledger)).unwrap()
    }

    /// Has the owner propose an agreement to `partners`, which must be sorted.
    pub(super) fn propose(&mut self, id: &str, partners: &[&str], terms: Terms) {
        let parties = [OWNER].iter().chain(partners).map(|it| (*it).into()).collect();
        self.call(
            agreements::CONTRACT,
            OWNER,
            "propose",
            &Propose { id: id.into(), parties, terms },
        );
    }

    /// Has a member sign, suspend, resume or leave an agreement.
    pub(super) fn change(&mut self, member: &str, method: &str, id: &str) {
        self.call(agreements::CONTRACT, member, method, &Change { id: id.into() });
    }

    /// Records an agreement that the owner and the receiver have signed.
    pub(super) fn agree(&mut self, id: &str, terms: Terms) {
        self.propose(id, &[RECEIVER], terms);
        self.change(RECEIVER, "sign", id);
    }

    /// Notarizes a member's control result, and returns its first version.
    pub(super) fn file_result(&mut self, member: &str, id: u8) -> Version<Facts> {
        self.call(control::CONTRACT, member, "notarize", &control_result(id, 1));
        self.newest(&record(member, RESULT, id))
    }

    /// Replaces version `supersedes` of the owner's control result.
    pub(super) fn correct(&mut self, id: u8, supersedes: u32, commitment: u8) -> TransactionId {
        let correction = Correct { supersedes, version: control_result(id, commitment) };
        self.call(control::CONTRACT, OWNER, "correct", &correction)
    }

    /// Withdraws the owner's control result.
    pub(super) fn withdraw(&mut self, id: u8) -> TransactionId {
        let reason = WithdrawalReason::Mistake;
        let withdrawal = Withdraw { id: RecordId([id; 16]), reason, approved_by: None };
        self.call(control::CONTRACT, OWNER, "withdraw", &withdrawal)
    }

    /// Notarizes the details of the operator with the owner's authorization of this number.
    pub(super) fn file_details(&mut self, number: u8) -> Version<Facts> {
        let facts = DetailFacts { number: number.to_string() };
        self.call(details::CONTRACT, OWNER, "notarize", &document(DETAILS, number, 1, facts));
        self.newest(&record(OWNER, DETAILS, number))
    }

    pub(super) fn newest(&mut self, record: &RecordRef) -> Version<Facts> {
        self.state().version(record).unwrap().unwrap()
    }

    /// Returns the decision of a member's node on delivering a version to the receiver: the grant
    /// as [`describe`] writes it, or the obstacle.
    pub(super) fn decision_of(
        &mut self,
        member: &str,
        version: &Version<Facts>,
    ) -> Result<String, Obstacle> {
        let state = self.state();
        let signed = state.agreements(member).unwrap();
        let grant = state.grant(&signed, RECEIVER, type_of(version), version);
        grant.unwrap().map(|it| describe(&it))
    }

    /// Returns the decision of the owner's node, and checks that the receiver's node agrees.
    pub(super) fn decision(&mut self, version: &Version<Facts>) -> Result<String, Obstacle> {
        let decision = self.decision_of(OWNER, version);
        assert_eq!(self.decision_of(RECEIVER, version), decision, "the receiver's decision");
        decision
    }

    /// Describes all grants of a version to the receiver.
    pub(super) fn grants(&mut self, version: &Version<Facts>) -> Vec<String> {
        let state = self.state();
        let signed = state.agreements(OWNER).unwrap();
        let grants = state.grants(signed.for_version(version), RECEIVER, type_of(version), version);
        grants.unwrap().iter().map(describe).collect()
    }
}

fn type_of(version: &Version<Facts>) -> RecordType {
    if matches!(version.facts, Facts::Details(_)) { DETAILS } else { RESULT }
}

/// Returns the id of a grant's agreement and the withheld fields, separated by spaces.
pub(super) fn describe(grant: &Grant<'_>) -> String {
    [std::slice::from_ref(&grant.agreement.id), &grant.share.withheld].concat().join(" ")
}

/// Returns the decision to deliver under the grant with this description.
pub(super) fn granted(description: &str) -> Result<String, Obstacle> {
    Ok(description.into())
}

pub(super) fn record(owner: &str, record_type: RecordType, id: u8) -> RecordRef {
    RecordRef { owner: owner.into(), record_type, id: RecordId([id; 16]) }
}

fn document<F>(record_type: RecordType, id: u8, commitment: u8, facts: F) -> Notarize<F> {
    Notarize {
        id: RecordId([id; 16]),
        commitment: Hash([commitment; 32]),
        schema: Schema::newest(record_type).hash(),
        tags: vec![Hash([id; 32])],
        facts,
        approved_by: None,
    }
}

/// Returns a discrepancy in the quantity of goods of chapter 24. Its schema has no photos.
pub(super) fn control_result(id: u8, commitment: u8) -> Notarize<ControlFacts> {
    let facts = ControlFacts {
        month: Month::FIRST,
        finding: Finding::Discrepancy,
        chapter: 24,
        categories: vec![Category::Quantity],
    };
    let first_schema = Schema::ALL.iter().find(|it| it.record_type == RESULT).unwrap();
    Notarize { schema: first_schema.hash(), ..document(RESULT, id, commitment, facts) }
}

/// Returns terms that share all records of a type for risk models, without a time limit.
pub(super) fn sharing(record_type: RecordType, withheld: &[&str]) -> Terms {
    let share = Share {
        record_type,
        withheld: withheld.iter().map(|it| (*it).into()).collect(),
        chapters: Vec::new(),
        categories: Vec::new(),
        aeo_types: Vec::new(),
        aeo_roles: Vec::new(),
    };
    Terms {
        shares: vec![share],
        purposes: vec![Purpose::RiskModels],
        valid_from: Date(0),
        valid_until: None,
        text: None,
        keep_days: None,
        replaces: None,
        onward: None,
        two_persons: None,
    }
}
