//! The private grounds of withholdings, and their placeholders on the ledger.

use std::sync::Arc;

use base64ct::{Base64, Encoding};
use precinto_member::withholdings::grounds::{
    GroundsLocation::{self, Ledger, Private, Unavailable},
    discloses_grounds, locate,
};
use precinto_protocol::{
    aeo::{
        ReasonClass,
        withholding::{ChangeWithholding, Withholding, Withholdings},
    },
    cbor,
    keys::SigningKey,
    proof::{Claim, ProofBundle},
    records::RecordId,
    statement::{Call, Statement},
};
use serde_json::Value;

use crate::{executing, fake::CHANNEL, support::*};

const RESULT: Option<RecordId> = Some(RecordId([7; 16]));

fn store(fixture: &Fixture, firm: Firm) -> String {
    fixture.member.grounds.store(firm.tag(), ReasonClass::Solvency, "EXP-7".into(), RESULT).unwrap()
}

fn withhold_with(party: &str, firm: Firm, reference: &str) {
    call(party, "withhold", &ChangeWithholding { reference: reference.into(), ..decision(firm) });
}

async fn withholdings(fixture: &Fixture) -> Arc<Withholdings> {
    fixture.member.extender.recorded_removals().await.unwrap().withholdings().clone()
}

async fn shown(fixture: &Fixture, party: &str, firm: Firm) -> Withholding {
    withholdings(fixture).await.log(&firm.tag(), party)[0].decision.clone()
}

async fn location(fixture: &Fixture, party: &str, firm: Firm) -> GroundsLocation {
    locate(&shown(fixture, party, firm).await).0
}

fn start_with_aeos() -> Fixture {
    let fixture = start();
    certify(BR, "BR-1", ALFA);
    certify(BR, "BR-2", BETA);
    certify(UY, "UY-3", GAMMA);
    fixture
}

#[tokio::test]
async fn the_member_sees_its_grounds_in_place_of_the_placeholder() {
    let fixture = start_with_aeos();
    let placeholder = store(&fixture, ALFA);
    assert_eq!(placeholder.strip_prefix("not-published/").map(str::len), Some(16));
    assert!(withholdings(&fixture).await.recorded().is_empty());
    withhold_with(UY, ALFA, &placeholder);
    withhold_with(UY, BETA, "OLD-1");

    let private = shown(&fixture, UY, ALFA).await;
    assert_eq!(locate(&private), (Private, "EXP-7"));
    assert_eq!((private.class, private.result), (ReasonClass::Solvency, RESULT));
    assert_eq!(locate(&shown(&fixture, UY, BETA).await), (Ledger, "OLD-1"));
    assert_eq!(locate(&executing::withholdings()[0].decision), (Unavailable, &*placeholder));
}

#[tokio::test]
async fn a_placeholder_fits_only_the_member_s_decision_on_the_same_operator() {
    let fixture = start_with_aeos();
    let placeholder = store(&fixture, GAMMA);
    withhold_with(BR, GAMMA, &placeholder);
    withhold_with(UY, ALFA, &placeholder);
    assert_eq!(location(&fixture, BR, GAMMA).await, Unavailable);
    assert_eq!(location(&fixture, UY, ALFA).await, Unavailable);
}

#[tokio::test]
async fn an_erasure_removes_the_grounds_of_one_operator() {
    let fixture = start_with_aeos();
    let placeholder = store(&fixture, BETA);
    withhold_with(UY, ALFA, &store(&fixture, ALFA));
    withhold_with(UY, BETA, &placeholder);
    assert_eq!(location(&fixture, UY, ALFA).await, Private);
    fixture.member.grounds.erase(ALFA.tag(), &[]).unwrap();
    assert_eq!(location(&fixture, UY, ALFA).await, Unavailable);
    assert_eq!(location(&fixture, UY, BETA).await, Private);
    fixture.member.grounds.discard(&placeholder).unwrap();
    assert_eq!(location(&fixture, UY, BETA).await, Unavailable);
}

#[tokio::test]
async fn an_erasure_also_removes_grounds_that_only_a_sibling_has() {
    let first = start_with_aeos();
    let second = first.sibling();
    let placeholder = store(&second, ALFA);
    withhold_with(UY, ALFA, &placeholder);
    first.member.grounds.erase(ALFA.tag(), &[&placeholder]).unwrap();
    first.synchronize(&second);
    assert_eq!(location(&second, UY, ALFA).await, Unavailable);
}

/// The extender recomputes all extensions whenever it gets another copy of the decisions.
#[tokio::test]
async fn the_decisions_are_not_rebuilt_while_the_ledger_and_the_grounds_are_equal() {
    let fixture = start_with_aeos();
    withhold_with(UY, ALFA, &store(&fixture, ALFA));
    let before = withholdings(&fixture).await;
    fixture.member.grounds.discard(&store(&fixture, BETA)).unwrap();
    assert!(Arc::ptr_eq(&before, &withholdings(&fixture).await));
}

/// Returns a bundle of the test vectors whose only claim is a transaction with this call.
fn proof_of_call(contract: &str, method: &str, reference: &str) -> ProofBundle {
    let vectors: Value =
        serde_json::from_str(include_str!("../../../../schemas/vectors/proof.json")).unwrap();
    let decode =
        |it: &Value| ProofBundle::decode(&Base64::decode_vec(it["bundle"].as_str()?).ok()?).ok();
    let mut bundles = vectors["accepted"].as_array().unwrap().iter().filter_map(decode);
    let mut bundle =
        bundles.find(|it| matches!(it.claims[..], [Claim::Transaction(_), ..])).unwrap();
    bundle.claims.truncate(1);
    let call = Call {
        channel: CHANNEL,
        contract: contract.into(),
        contract_version: 1,
        method: method.into(),
        args: cbor::encode(&ChangeWithholding { reference: reference.into(), ..decision(ALFA) }),
        nonce: [0; 16],
        expires_ms: START_MS,
        on_behalf: None,
    };
    if let Claim::Transaction(claim) = &mut bundle.claims[0] {
        claim.statement = Statement::sign(call, &SigningKey::from_seed(&[5; 32])).encode();
    }
    bundle
}

#[test]
fn the_proof_of_a_decision_discloses_grounds_unless_it_has_a_placeholder() {
    for (contract, method, reference, expected) in [
        ("aeo", "withhold", "EXP-7", true),
        ("aeo", "lift", "EXP-7", true),
        ("aeo", "withhold", "not-published/0011223344556677", false),
        ("aeo", "suspend", "EXP-7", false),
        ("quota", "withhold", "EXP-7", false),
    ] {
        let bundle = proof_of_call(contract, method, reference);
        assert_eq!(discloses_grounds(&bundle), expected, "{contract} {method} {reference}");
    }
}
