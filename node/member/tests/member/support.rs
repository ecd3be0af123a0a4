//! Starts Uruguay's `Member` on the fake node, and writes to the ledger.

use std::sync::Arc;

use precinto_contract::testing::signer;
use precinto_member::{
    Member,
    accounts::{Account, Credential, Login},
    audit::{Trail, TrailWriter},
    check::Checked,
    store::{MemberStore, Siblings},
    withholdings::extender::NameRequirement,
};
use precinto_ports::{CutOff, NodeError};
use precinto_protocol::{
    aeo::{
        AeoType, AsOf, Certify, ChangeStatus, DAY_MS, Date, PublicIdentifier, ReasonClass, Scheme,
        SupplyChainRole, Terms, lookup_tag, verdict::Inquiry, withholding::ChangeWithholding,
    },
    hash::Hash,
    identity::Role,
    records::RecordId,
};
use precinto_register::{CheckedEntry, Entry};
use serde_json::json;
use tempfile::TempDir;

use crate::{
    executing,
    fake::{FakeNode, LOOKUP_KEY},
    fake_records::{FakeRecords, search::OperatorRecord},
};

pub(crate) const UY: &str = "uy-dna";
pub(crate) const BR: &str = "br-rfb";

/// The ledger time at the start of each test: 2026-03-01, 00:00 UTC.
pub(crate) const START_MS: u64 = 20_513 * DAY_MS;

/// A firm's normalized identifier.
#[derive(Clone, Copy)]
pub(crate) struct Firm(pub(crate) Scheme, pub(crate) &'static str);

pub(crate) const HEAD_OFFICE: Firm = Firm(Scheme::BrCnpj, "11222333000181");
pub(crate) const BRANCH: Firm = Firm(Scheme::BrCnpj, "11222333000262");
pub(crate) const ALFA: Firm = Firm(Scheme::Duns, "100000001");
pub(crate) const BETA: Firm = Firm(Scheme::Duns, "100000002");
pub(crate) const GAMMA: Firm = Firm(Scheme::Duns, "100000003");
pub(crate) const DELTA: Firm = Firm(Scheme::Duns, "100000004");

impl Firm {
    pub(crate) fn tag(self) -> Hash {
        lookup_tag(&LOOKUP_KEY, self.0, self.1)
    }
}

/// One node of Uruguay.
pub(crate) struct Fixture {
    pub(crate) member: Member,
    pub(crate) node: Arc<FakeNode>,
    pub(crate) records: Arc<FakeRecords>,
    pub(crate) siblings: Siblings,
    /// A sibling's update is refused once the audit trail has no writer.
    writer: TrailWriter,
    directory: TempDir,
}

/// Starts a ledger and node 1. The task that records extensions does not run.
pub(crate) fn start() -> Fixture {
    let fixture = start_with_task();
    fixture.node.stop();
    fixture
}

/// Starts a ledger and node 1, with the task that records extensions.
pub(crate) fn start_with_task() -> Fixture {
    start_ledger();
    Fixture::open(1, Arc::new(FakeNode::new()), tempfile::tempdir().unwrap())
}

pub(crate) fn start_ledger() {
    executing::start();
    set_time(START_MS);
}

impl Fixture {
    fn open(id: u64, node: Arc<FakeNode>, directory: TempDir) -> Fixture {
        let (trail, writer) = Trail::open(&directory.path().join("audit"), false).unwrap();
        let store = MemberStore::open(&directory.path().join("saved"), None).unwrap();
        let siblings = Siblings::new(id, store, None, trail);
        let records = Arc::new(FakeRecords::new());
        let member = Member::start(node.clone(), records.clone(), records.clone(), &siblings);
        Fixture { member, node, records, siblings, writer, directory }
    }

    /// Opens the store again, with empty indexes.
    pub(crate) fn restart(self) -> Fixture {
        let Fixture { member, node, siblings, writer, directory, .. } = self;
        drop((member, siblings, writer));
        Fixture::open(1, node, directory)
    }

    /// Starts node 2, which has its own store and indexes.
    pub(crate) fn sibling(&self) -> Fixture {
        let second = Fixture::open(2, self.node.clone(), tempfile::tempdir().unwrap());
        self.siblings.set_nodes(&[2].into(), [].into(), true);
        second.siblings.set_nodes(&[1].into(), [].into(), true);
        second
    }

    /// Makes the stores of this node and of node 2 equal.
    pub(crate) fn synchronize(&self, second: &Fixture) {
        for _ in 0..2 {
            second.siblings.receive(1, &self.siblings.update_for(2).unwrap()).unwrap();
            self.siblings.receive(2, &second.siblings.update_for(1).unwrap()).unwrap();
        }
    }

    /// Sets the private record of a Brazilian authorization. The number's last digit is its id.
    pub(crate) fn set_record(&self, number: &'static str, name: &str, identifiers: &[Firm]) {
        let identifiers =
            identifiers.iter().map(|it| json!({ "scheme": it.0.name(), "value": it.1 }));
        let document = json!({
            "names": [{ "kind": "legal", "name": name }],
            "identifiers": Vec::from_iter(identifiers),
        });
        let id = RecordId([number.bytes().last().unwrap() - b'0'; 16]);
        let operators = &mut self.records.indexes().operators;
        operators.retain(|it| it.number != number);
        operators.push(OperatorRecord { member: BR, number, id, document });
    }

    pub(crate) fn set_cut_off(&self, is_cut_off: bool) {
        let cut_off = CutOff { since_ms: START_MS, now_ms: START_MS, stale: false };
        *self.node.cut_off.lock().unwrap() = is_cut_off.then_some(cut_off);
    }

    /// Checks the entries of a list for an officer.
    pub(crate) async fn check(&self, entries: &[Entry<'_>]) -> Checked<CheckedEntry> {
        let officer = login(Role::Officer);
        let names = NameRequirement::Required;
        let checked = self.member.check(&officer, names, None, entries, |firms, entry| {
            firms.check(*entry, None, &inquiry())
        });
        checked.await.unwrap()
    }

    /// Returns the reason of the verdict on a firm.
    pub(crate) async fn reason(&self, firm: Firm) -> &'static str {
        self.check(&[entry(firm)]).await.results[0].verdict.as_ref().unwrap().reason()
    }

    /// Returns and forgets the reported reads, as the owner and the first byte of the record's id.
    pub(crate) fn take_reads(&self) -> Vec<String> {
        let mut readers = self.records.readers.lock().unwrap();
        readers.drain(..).map(|(_, it)| format!("{}/{}", it.owner, it.id.0[0])).collect()
    }

    /// Returns the methods that the node was asked to call.
    pub(crate) fn calls(&self) -> Vec<String> {
        self.node.seen().calls.iter().map(|it| it.1.method.clone()).collect()
    }
}

pub(crate) fn login(role: Role) -> Login {
    let account = Arc::new(Account::new("olga", [role].into()).unwrap());
    Login { account, roles: [role].into(), credential: Credential::Token(Hash::ZERO) }
}

pub(crate) fn entry(firm: Firm) -> Entry<'static> {
    Entry { identifier: firm.1, ..Entry::default() }
}

pub(crate) fn failure(code: &str) -> NodeError {
    NodeError::new(code, "the test has set this error")
}

/// Returns the time of the next block. Each call of the contract adds one second.
pub(crate) fn time_ms() -> u64 {
    executing::with(|it| it.time_ms).unwrap()
}

pub(crate) fn set_time(time_ms: u64) {
    executing::with(|it| it.time_ms = time_ms);
}

pub(crate) fn at(time_ms: u64) -> AsOf {
    AsOf { effective_ms: time_ms, recorded_ms: time_ms }
}

/// Returns Uruguay's query about the present.
pub(crate) fn inquiry() -> Inquiry {
    Inquiry::new(UY.into(), at(time_ms()))
}

/// Executes a call of the contract, and returns its ledger time.
pub(crate) fn call(member: &str, method: &str, args: &impl minicbor::Encode<()>) -> u64 {
    let recorded_ms = time_ms();
    let author = signer(member, &[Role::Officer, Role::Supervisor]);
    executing::with(|it| it.call(&[author], method, args).unwrap());
    recorded_ms
}

/// Returns an authorization that the arrangement covers, with an unpublished identifier.
pub(crate) fn authorization(number: &str, operator: Hash) -> Certify {
    let terms = Terms {
        types: vec![AeoType::S],
        roles: vec![SupplyChainRole::Exporter],
        valid_until: None,
        consent: true,
        identifier: None,
        record: None,
    };
    Certify { operator, number: number.into(), valid_from: Date::of_ms(START_MS), terms }
}

pub(crate) fn certify(member: &str, number: &str, firm: Firm) {
    call(member, "certify", &authorization(number, firm.tag()));
}

pub(crate) fn certify_published(member: &str, number: &str, firm: Firm) {
    let mut args = authorization(number, firm.tag());
    args.terms.identifier =
        Some(PublicIdentifier { scheme: firm.0.name().into(), value: firm.1.into() });
    call(member, "certify", &args);
}

/// Calls a method such as `suspend`, and returns the call's ledger time.
pub(crate) fn change_status(
    method: &str,
    (member, number, operator): (&str, &str, Hash),
    effective_ms: Option<u64>,
) -> u64 {
    let class =
        if method == "withdraw" { ReasonClass::HolderRequest } else { ReasonClass::Criteria };
    let args = ChangeStatus {
        operator,
        number: number.into(),
        effective_ms,
        class,
        reference: "R-1".into(),
    };
    call(member, method, &args)
}

/// Returns the arguments of `withhold` or `lift`.
pub(crate) fn decision(firm: Firm) -> ChangeWithholding {
    ChangeWithholding {
        operator: firm.tag(),
        mra: Some("south".into()),
        effective_ms: None,
        class: ReasonClass::Security,
        reference: String::new(),
        result: None,
        follows: None,
    }
}

/// Withholds a firm's benefits for Uruguay, and returns the call's ledger time.
pub(crate) fn withhold(firm: Firm) -> u64 {
    call(UY, "withhold", &decision(firm))
}

/// Certifies Alfa and Beta in Brazil, and links them through Alfa's private record.
pub(crate) fn link_alfa_and_beta(fixture: &Fixture) {
    certify(BR, "BR-1", ALFA);
    certify(BR, "BR-2", BETA);
    fixture.set_record("BR-1", "Alfa Ltda", &[BETA]);
}
