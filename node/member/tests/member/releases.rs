//! The release of linked operators from an extension.

use precinto_member::withholdings::{
    grounds::{GroundsLocation, locate},
    release::{extension_to_record, release_dependent, unrecorded_extension_error},
};
use precinto_ports::codes;
use precinto_protocol::{
    aeo::{
        DAY_MS, ReasonClass,
        withholding::{ChangeWithholding, EXTENDING_REVISION, ExtendWithholding},
    },
    cbor,
    identity::Role,
    statement::OnBehalf,
};

use crate::{executing, support::*};

/// Starts a node that knows of the link between Alfa and Beta, but cannot record extensions.
fn start_cut_off() -> Fixture {
    let fixture = start();
    link_alfa_and_beta(&fixture);
    fixture.set_cut_off(true);
    fixture
}

/// Returns the arguments of the call that must precede the lifting for Beta, or the error's code.
async fn preceding_call(
    fixture: &Fixture,
    effective_ms: Option<u64>,
) -> Result<Option<ChangeWithholding>, String> {
    let extension =
        extension_to_record(&fixture.member, (BETA.tag(), Some("south".into())), effective_ms)
            .await;
    Ok(extension.map_err(|it| it.code)?.map(|extension| {
        assert_eq!((&*extension.call.contract, &*extension.call.method), ("aeo", "withhold"));
        let args: ChangeWithholding = cbor::decode(&extension.call.args).unwrap();
        assert_eq!(args.effective_ms, Some(extension.effective_ms));
        args
    }))
}

async fn effective_ms(fixture: &Fixture, requested_ms: Option<u64>) -> Option<u64> {
    preceding_call(fixture, requested_ms).await.unwrap()?.effective_ms
}

#[tokio::test]
async fn only_an_implied_extension_must_be_recorded_before_its_release() {
    let fixture = start_cut_off();
    assert_eq!(preceding_call(&fixture, None).await, Ok(None));
    let since_ms = withhold(ALFA);
    let extension = executing::withholdings()[0].decision.extended_to(BETA.tag());
    let expected = ChangeWithholding {
        effective_ms: Some(since_ms),
        class: extension.class,
        reference: extension.reference,
        follows: Some(0),
        ..decision(BETA)
    };
    assert_eq!(preceding_call(&fixture, None).await, Ok(Some(expected)));
    fixture.set_cut_off(false);
    assert_eq!(preceding_call(&fixture, None).await, Ok(None));
}

#[tokio::test]
async fn the_recording_is_backdated_by_at_most_a_year_and_not_before_the_extension() {
    let fixture = start_cut_off();
    let since_ms = withhold(ALFA);
    set_time(START_MS + 400 * DAY_MS);
    assert_eq!(effective_ms(&fixture, None).await, Some(START_MS + 35 * DAY_MS));
    assert_eq!(effective_ms(&fixture, Some(since_ms + 5)).await, Some(since_ms + 5));
    assert_eq!(effective_ms(&fixture, Some(since_ms - 5)).await, Some(since_ms));
}

#[tokio::test]
async fn an_ended_extension_is_recorded_only_for_a_time_in_its_period() {
    let fixture = start_cut_off();
    let since_ms = withhold(ALFA);
    let until_ms = call(UY, "lift", &decision(ALFA));
    assert_eq!(effective_ms(&fixture, None).await, None);
    assert_eq!(effective_ms(&fixture, Some(until_ms)).await, None);
    assert_eq!(effective_ms(&fixture, Some(since_ms + 5)).await, Some(since_ms + 5));
}

#[tokio::test]
async fn the_recording_does_not_shorten_an_earlier_withholding() {
    let fixture = start_cut_off();
    withhold(ALFA);
    withhold(BETA);
    assert_eq!(effective_ms(&fixture, None).await, None);
    let lifted_ms = call(UY, "lift", &decision(BETA));
    assert_eq!(effective_ms(&fixture, None).await, Some(lifted_ms));
}

#[tokio::test]
async fn an_old_contract_refuses_the_release_once_the_log_is_full() {
    let fixture = start_cut_off();
    let decide_twice = || {
        withhold(BETA);
        call(UY, "lift", &decision(BETA));
    };
    withhold(ALFA);
    (0..31).for_each(|_| decide_twice());
    let follows = async |revision| {
        fixture.node.seen().revision = Some(Ok(revision));
        preceding_call(&fixture, None).await.map(|it| it.unwrap().follows.unwrap())
    };
    assert_eq!(follows(EXTENDING_REVISION - 1).await, Ok(62));
    decide_twice();
    assert_eq!(follows(EXTENDING_REVISION - 1).await, Err(codes::CONTRACT_OUTDATED.into()));
    assert_eq!(follows(EXTENDING_REVISION).await, Ok(64));
}

#[tokio::test]
async fn an_old_contract_needs_a_free_entry_for_the_recording() {
    let fixture = start_cut_off();
    certify(BR, "BR-3", GAMMA);
    withhold(GAMMA);
    let extension = ExtendWithholding {
        operator: BETA.tag(),
        source: GAMMA.tag(),
        mra: "south".into(),
        follows: 0,
        ended: None,
    };
    call(UY, "extend", &extension);
    // The contract repeats the open extension after the first lifting, so the log's length is odd.
    for round in 0..30 {
        withhold(BETA);
        call(UY, "lift", &decision(BETA));
        if round == 0 {
            call(UY, "lift", &decision(GAMMA));
        }
    }
    withhold(ALFA);
    assert_eq!(preceding_call(&fixture, None).await.unwrap().unwrap().follows, Some(63));
    fixture.node.seen().revision = Some(Ok(EXTENDING_REVISION - 1));
    assert_eq!(preceding_call(&fixture, None).await, Err(codes::CONTRACT_OUTDATED.into()));
}

#[tokio::test]
async fn a_release_also_frees_the_operators_that_are_linked_only_through_it() {
    let fixture = start();
    link_alfa_and_beta(&fixture);
    certify(BR, "BR-3", GAMMA);
    fixture.set_record("BR-2", "Beta Ltda", &[GAMMA]);
    withhold(ALFA);
    assert_eq!(fixture.reason(GAMMA).await, "withheld");
    assert_eq!(fixture.calls(), ["extend", "extend"]);

    call(UY, "lift", &decision(BETA));
    let supervisor = OnBehalf { pseudonym: [4; 16], role: Role::Supervisor };
    let grounds = (ReasonClass::Criteria, "EXP-7");
    for _ in 0..2 {
        release_dependent(&fixture.member, supervisor, &decision(BETA), grounds).await.unwrap();
        assert_eq!(fixture.calls(), ["extend", "extend", "lift"]);
    }
    assert_eq!(fixture.node.seen().calls[2].0, supervisor);
    for (firm, reason) in [(ALFA, "withheld"), (BETA, "due"), (GAMMA, "due")] {
        assert_eq!(fixture.reason(firm).await, reason);
    }
    let removals = fixture.member.extender.removals().await.unwrap();
    let release = &removals.withholdings().log(&GAMMA.tag(), UY)[1].decision;
    assert_eq!(locate(release), (GroundsLocation::Private, "EXP-7"));
    assert_eq!(release.class, ReasonClass::Criteria);
}

#[test]
fn the_refusal_of_a_proof_names_the_authorization() {
    start_ledger();
    certify(BR, "BR-2", BETA);
    let standing = executing::register().authorization(BR, "BR-2", at(time_ms())).unwrap();
    let error = unrecorded_extension_error(&standing);
    assert_eq!(error.code, codes::WITHHOLDING_NOT_RECORDED);
    assert!(error.message.starts_with("the benefits of BR-2 of br-rfb are withheld"));
}
