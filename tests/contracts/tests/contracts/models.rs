//! The life cycle of models. Rules of all notarized records are tested with `control-results`.

use minicbor::bytes::ByteVec;
use models::Models;
use precinto_contract::testing::{MockLedger, signer};
use precinto_contract_testing::{Built, native_and_wasm};
use precinto_protocol::{
    call::Signer,
    cbor,
    hash::Hash,
    identity::Role,
    records::{
        Correct, ModelFacts,
        ModelStatus::{self, Active, Candidate, Retired},
        Notarize, RecordId, RecordQuery, Version, Withdraw, WithdrawalReason,
        model::ChangeStatus,
    },
};

fn native() -> MockLedger {
    MockLedger::native::<Models>()
}

fn wasm() -> MockLedger {
    MockLedger::new(Built("models"))
}

native_and_wasm!(
    in crate::models;
    a_member_has_one_active_model,
    activation_needs_a_second_person,
    each_activation_keeps_its_reason,
    a_card_never_changes,
    an_approval_needs_a_second_person_and_leaves_the_active_model,
    an_active_model_is_retired_before_it_is_withdrawn,
);

const ANALYST: u8 = 1;
const SUPERVISOR: u8 = 2;

fn person(pseudonym: u8) -> [Signer; 1] {
    [Signer { pseudonym: Some([pseudonym; 16]), ..signer("uy-dna", &[Role::Supervisor]) }]
}

fn card(id: u8, status: ModelStatus) -> Notarize<ModelFacts> {
    Notarize {
        id: RecordId([id; 16]),
        commitment: Hash([id; 32]),
        schema: Hash::ZERO,
        tags: Vec::new(),
        facts: ModelFacts { status },
        approved_by: None,
    }
}

fn register(ledger: &mut MockLedger, id: u8) {
    ledger.call(&person(ANALYST), "notarize", &card(id, Candidate)).unwrap();
}

fn change(ledger: &mut MockLedger, by: u8, method: &str, id: u8) -> Result<(), String> {
    let changed = ledger.call(&person(by), method, &ChangeStatus { id: RecordId([id; 16]) });
    changed.map(drop).map_err(|failure| failure.code)
}

fn newest(ledger: &MockLedger, id: u8) -> Version<ModelFacts> {
    let query = RecordQuery { member: "uy-dna".into(), id: RecordId([id; 16]) };
    cbor::decode::<Option<_>>(&ledger.query("record", &query).unwrap()).unwrap().unwrap()
}

fn an_approval_needs_a_second_person_and_leaves_the_active_model(mut ledger: MockLedger) {
    register(&mut ledger, 1);
    register(&mut ledger, 2);
    change(&mut ledger, SUPERVISOR, "activate", 1).unwrap();
    assert_eq!(change(&mut ledger, ANALYST, "approve", 2).unwrap_err(), "same-person");
    for _ in 0..2 {
        change(&mut ledger, SUPERVISOR, "approve", 2).unwrap();
        let approved = newest(&ledger, 2);
        assert_eq!(
            (approved.facts.status, approved.approved_by),
            (Candidate, Some([SUPERVISOR; 16]))
        );
        for id in [1, 2] {
            assert_eq!(
                change(&mut ledger, SUPERVISOR, "approve", id).unwrap_err(),
                "wrong-model-status"
            );
        }
        change(&mut ledger, SUPERVISOR, "retire", 2).unwrap();
    }
    assert_eq!(newest(&ledger, 1).facts.status, Active);
}

fn a_member_has_one_active_model(mut ledger: MockLedger) {
    let statuses = |ledger: &MockLedger| [1, 2].map(|id| newest(ledger, id).facts.status);
    register(&mut ledger, 1);
    register(&mut ledger, 2);
    change(&mut ledger, SUPERVISOR, "activate", 1).unwrap();
    assert_eq!(statuses(&ledger), [Active, Candidate]);
    assert_eq!(change(&mut ledger, SUPERVISOR, "activate", 1).unwrap_err(), "wrong-model-status");
    assert_eq!(change(&mut ledger, SUPERVISOR, "activate", 3).unwrap_err(), "unknown-record");
    assert_eq!(statuses(&ledger), [Active, Candidate]);
    change(&mut ledger, SUPERVISOR, "activate", 2).unwrap();
    assert_eq!(statuses(&ledger), [Retired, Active]);
    change(&mut ledger, SUPERVISOR, "activate", 1).unwrap();
    assert_eq!(statuses(&ledger), [Active, Retired]);
    change(&mut ledger, SUPERVISOR, "retire", 1).unwrap();
    assert_eq!(change(&mut ledger, SUPERVISOR, "retire", 1).unwrap_err(), "wrong-model-status");
    change(&mut ledger, SUPERVISOR, "activate", 2).unwrap();
    assert_eq!((statuses(&ledger), newest(&ledger, 1).number), ([Retired, Active], 5));
}

fn activation_needs_a_second_person(mut ledger: MockLedger) {
    register(&mut ledger, 1);
    assert_eq!(change(&mut ledger, ANALYST, "activate", 1).unwrap_err(), "same-person");
    let foreign = [signer("br-rfb", &[Role::Supervisor])];
    let refused = ledger.call(&foreign, "activate", &ChangeStatus { id: RecordId([1; 16]) });
    assert_eq!(refused.unwrap_err().code, "unknown-record");
    let refused = ledger.call(&person(ANALYST), "notarize", &card(2, Active));
    assert_eq!(refused.unwrap_err().code, "bad-arguments");
    change(&mut ledger, SUPERVISOR, "activate", 1).unwrap();
    assert_eq!(newest(&ledger, 1).approved_by, Some([SUPERVISOR; 16]));
    let retired_ms = ledger.time_ms;
    change(&mut ledger, SUPERVISOR, "retire", 1).unwrap();
    let retired = newest(&ledger, 1);
    assert_eq!((retired.recorded_ms, retired.approved_by), (retired_ms, None), "one is enough");
}

fn each_activation_keeps_its_reason(mut ledger: MockLedger) {
    let id = RecordId([1; 16]);
    let activate = |ledger: &mut MockLedger, by: u8, reason: &[u8]| {
        let args = (id, ByteVec::from(reason.to_vec()));
        ledger.call(&person(by), "activate", &args).map(drop).map_err(|failure| failure.code)
    };
    register(&mut ledger, 1);
    assert_eq!(activate(&mut ledger, ANALYST, b"own").unwrap_err(), "same-person");
    assert_eq!(activate(&mut ledger, SUPERVISOR, &[0; 2101]).unwrap_err(), "bad-arguments");
    for reason in [b"first", b"again"] {
        activate(&mut ledger, SUPERVISOR, reason).unwrap();
        change(&mut ledger, SUPERVISOR, "retire", 1).unwrap();
    }
    change(&mut ledger, SUPERVISOR, "activate", 1).unwrap();
    let reason = |member: &str, version: u32| {
        let stored = ledger.query("reason", &(RecordQuery { member: member.into(), id }, version));
        cbor::decode::<Option<ByteVec>>(&stored.unwrap()).unwrap().map(Vec::from)
    };
    let expected = [Some(b"first".to_vec()), None, Some(b"again".to_vec()), None];
    assert_eq!([2, 3, 4, 6].map(|version| reason("uy-dna", version)), expected);
    assert_eq!(reason("br-rfb", 2), None);
}

fn a_card_never_changes(mut ledger: MockLedger) {
    register(&mut ledger, 1);
    let version = Notarize { commitment: Hash([9; 32]), ..card(1, Candidate) };
    let refused = ledger.call(&person(ANALYST), "notarize", &version);
    assert_eq!(refused.unwrap_err().code, "record-exists");
    let refused = ledger.call(&person(ANALYST), "correct", &Correct { supersedes: 1, version });
    assert_eq!(refused.unwrap_err().code, "unknown-method");
}

fn an_active_model_is_retired_before_it_is_withdrawn(mut ledger: MockLedger) {
    register(&mut ledger, 1);
    change(&mut ledger, SUPERVISOR, "activate", 1).unwrap();
    let id = RecordId([1; 16]);
    let reason = WithdrawalReason::Rights;
    let withdraw = Withdraw { id, reason, approved_by: None };
    let refused = ledger.call(&person(SUPERVISOR), "withdraw", &withdraw);
    assert_eq!(refused.unwrap_err().code, "wrong-model-status");
    change(&mut ledger, SUPERVISOR, "retire", 1).unwrap();
    ledger.call(&person(SUPERVISOR), "withdraw", &withdraw).unwrap();
    assert_eq!(change(&mut ledger, SUPERVISOR, "activate", 1).unwrap_err(), "record-withdrawn");
}

#[test]
fn the_contract_knows_every_method_of_its_manifest() {
    let manifest = include_str!("../../../../contracts/models/manifest.toml");
    precinto_contract_testing::check_manifest::<Models>(manifest);
}
