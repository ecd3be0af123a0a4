//! The extension of withholdings to linked operators, and its recording on the ledger.

use std::time::{Duration, Instant};

use precinto_member::withholdings::{extender::NameRequirement, release::provable_removals};
use precinto_ports::codes;
use precinto_protocol::{aeo::withholding::EXTENDING_REVISION, proof::Removals};
use tokio::time::{sleep, timeout};

use crate::{executing, support::*};

/// Returns whether Uruguay's decision on Beta is implied; `None` if there is no decision.
fn is_implied(removals: &Removals) -> Option<bool> {
    removals.withholdings().deciding(&BETA.tag(), UY, at(u64::MAX)).map(|it| it.is_implied)
}

#[tokio::test]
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

#[tokio::test]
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

#[tokio::test]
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

async fn until(is_reached: impl AsyncFn() -> bool) {
    let polling = async {
        while !is_reached().await {
            sleep(Duration::from_millis(50)).await;
        }
    };
    timeout(Duration::from_secs(60), polling).await.unwrap();
}

#[tokio::test]
async fn the_task_records_extensions_until_the_node_stops() {
    let fixture = start_with_task();
    link_alfa_and_beta(&fixture);
    withhold(ALFA);
    until(async || fixture.calls() == ["extend"]).await;

    fixture.node.stop();
    certify(BR, "BR-3", GAMMA);
    fixture.set_record("BR-3", "Gama Ltda", &[ALFA]);
    // The task's timer is due before this one.
    sleep(Duration::from_millis(600)).await;
    assert_eq!(fixture.calls(), ["extend"]);
}

/// The three nodes run in one test, so that the pause is awaited only once.
#[tokio::test]
async fn a_refused_call_and_a_permanent_error_are_retried_after_five_seconds() {
    let started = Instant::now();
    let [refusing, temporary, permanent] = [(); 3].map(|()| start_with_task());
    link_alfa_and_beta(&refusing);
    withhold(ALFA);
    refusing.node.seen().call_error = Some(failure("queue-full").retryable());
    temporary.records.indexes().names_error = Some(failure(codes::INTERNAL).retryable());
    permanent.records.indexes().names_error = Some(failure(codes::INTERNAL));
    let attempts = |fixture: &Fixture| fixture.records.indexes().name_waits.len();
    let time_of = async |is_reached: &dyn Fn() -> bool| {
        until(async || is_reached()).await;
        started.elapsed()
    };
    let has_repeated_call = || refusing.calls().len() >= 2;
    let has_second_attempt = || attempts(&permanent) >= 2;
    let times = tokio::join!(time_of(&has_repeated_call), time_of(&has_second_attempt));
    assert!(times.0.min(times.1) >= Duration::from_secs(5), "{times:?}");
    assert!(attempts(&temporary) > attempts(&permanent));
    assert_eq!(refusing.reason(BETA).await, "withheld");
}
