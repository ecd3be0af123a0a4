//! The extension of withholdings to linked operators, and its recording on the ledger.

use std::time::Duration;

use precinto_member::withholdings::{extender::NameRequirement, release::provable_removals};
use precinto_ports::codes;
use precinto_protocol::{aeo::withholding::EXTENDING_REVISION, proof::Removals};
use tokio::time::{advance, sleep};

use crate::{executing, support::*};

/// Returns whether Uruguay's decision on Beta is implied; `None` if there is no decision.
fn is_implied(removals: &Removals) -> Option<bool> {
    removals.withholdings().deciding(&BETA.tag(), UY, at(u64::MAX)).map(|it| it.is_implied)
}

#[tokio::test(start_paused = true)]
async fn a_request_records_a_missing_extension_once() {
    let fixture = start();
    let extender = &fixture.member.extender;
    fixture.node.seen().revision = Some(Ok(EXTENDING_REVISION));
    link_alfa_and_beta(&fixture);
    assert_eq!(is_implied(&extender.removals().await.unwrap()), None);
    withhold(ALFA);
    for _ in 0..2 {
        assert_eq!(is_implied(&extender.removals().await.unwrap()), Some(false));
        assert_eq!(fixture.calls(), ["extend"]);
    }
    let extension = executing::withholdings().pop().unwrap().decision;
    assert_eq!((extension.operator, extension.source()), (BETA.tag(), Some(ALFA.tag())));

    fixture.node.seen().revision = Some(Err(failure(codes::INTERNAL)));
    assert!(extender.removals().await.is_ok(), "nothing is missing, so the revision is not needed");
}

#[tokio::test(start_paused = true)]
async fn an_extension_applies_even_if_it_cannot_be_recorded() {
    for (is_cut_off, revision) in [(true, EXTENDING_REVISION), (false, EXTENDING_REVISION - 1)] {
        let fixture = start();
        let extender = &fixture.member.extender;
        link_alfa_and_beta(&fixture);
        withhold(ALFA);
        fixture.set_cut_off(is_cut_off);
        fixture.node.seen().revision = Some(Ok(revision));
        assert_eq!(fixture.reason(BETA).await, "withheld");
        extender.try_record_extensions().await;
        assert!(fixture.calls().is_empty());

        let removals = extender.removals().await.unwrap();
        assert_eq!(is_implied(&removals), Some(true));
        let provable = provable_removals(&removals);
        assert_eq!(is_implied(&provable), None);
        assert_eq!((provable.withholdings().recorded().len(), provable.former().len()), (1, 1));
        assert_eq!(is_implied(&extender.recorded_removals().await.unwrap()), None);
    }
}

#[tokio::test(start_paused = true)]
async fn only_the_member_s_own_withholding_makes_requests_wait_for_names() {
    let fixture = start();
    let extender = &fixture.member.extender;
    certify(UY, "UY-3", GAMMA);
    certify(BR, "BR-1", ALFA);
    call(BR, "withhold", &decision(GAMMA));
    fixture.records.indexes().names_error = Some(failure(codes::NOT_CAUGHT_UP));
    assert_eq!(extender.removals().await.unwrap().withholdings().recorded().len(), 1);
    assert!(extender.snapshot(NameRequirement::Unneeded).await.is_ok());

    withhold(ALFA);
    let snapshot = extender.snapshot(NameRequirement::Unneeded).await;
    assert_eq!(snapshot.err(), Some(failure(codes::NOT_CAUGHT_UP)));
    assert_eq!(extender.recorded_removals().await.unwrap().withholdings().recorded().len(), 2);
}

#[tokio::test(start_paused = true)]
async fn a_refused_call_is_repeated_after_five_seconds() {
    let fixture = start();
    link_alfa_and_beta(&fixture);
    withhold(ALFA);
    fixture.node.seen().call_error = Some(failure("queue-full").retryable());
    for (pause_ms, calls) in [(0, 1), (0, 1), (4999, 1), (1, 2)] {
        advance(Duration::from_millis(pause_ms)).await;
        fixture.member.extender.try_record_extensions().await;
        assert_eq!(fixture.calls().len(), calls);
    }
    assert_eq!(fixture.reason(BETA).await, "withheld");
}

#[tokio::test(start_paused = true)]
async fn the_task_records_extensions_until_the_node_stops() {
    let fixture = start_with_task();
    link_alfa_and_beta(&fixture);
    withhold(ALFA);
    sleep(Duration::from_millis(490)).await;
    assert!(fixture.calls().is_empty());
    sleep(Duration::from_millis(20)).await;
    assert_eq!(fixture.calls(), ["extend"]);

    fixture.node.stop();
    certify(BR, "BR-3", GAMMA);
    fixture.set_record("BR-3", "Gama Ltda", &[ALFA]);
    sleep(Duration::from_secs(60)).await;
    assert_eq!(fixture.calls(), ["extend"]);
}

#[tokio::test(start_paused = true)]
async fn the_task_pauses_only_after_a_permanent_error() {
    let permanent = failure(codes::INTERNAL);
    for (error, attempts) in [(permanent.clone().retryable(), 12), (permanent, 2)] {
        let fixture = start_with_task();
        certify(BR, "BR-1", ALFA);
        withhold(ALFA);
        fixture.records.indexes().names_error = Some(error);
        sleep(Duration::from_millis(6250)).await;
        assert_eq!(fixture.records.indexes().name_waits.len(), attempts);
    }
}
