//! The events of extensions, and the limits of their periods.

use aeo::code;
use precinto_contract::testing::MockLedger;
use precinto_protocol::{
    aeo::{
        DAY_MS,
        withholding::{EndedPeriod, Withholding},
    },
    cbor,
};

use super::{
    code_of, native_and_wasm,
    withholding::{arranged, decide_on, extend, extend_for, grant, reason_at},
};

native_and_wasm![
    in crate::aeo;
    an_event_names_the_decision_that_now_holds_for_an_operator,
    an_ended_extension_ends_after_its_start_and_not_in_the_future,
    an_open_extension_cannot_be_ended_while_its_source_is_open,
];

/// Returns each event's topic and operator, and the source if the entry is automatic.
fn announced(ledger: &MockLedger) -> Vec<(&str, u8, Option<u8>)> {
    let events = ledger.events().iter().map(|(topic, payload)| {
        let entry: Withholding = cbor::decode(payload).expect("a withholding");
        (topic.as_str(), entry.operator.0[0], entry.source().map(|it| it.0[0]))
    });
    events.collect()
}

fn an_event_names_the_decision_that_now_holds_for_an_operator(ledger: MockLedger) {
    let mut ledger = arranged(ledger);
    (2..=5).for_each(|tag| grant(&mut ledger, tag));
    let now_ms = ledger.time_ms;
    let ago = |days: u64| Some(now_ms - days * DAY_MS);
    decide_on(&mut ledger, "withhold", 1, ago(10));
    extend(&mut ledger, 2, 0).expect("extended");
    assert_eq!(announced(&ledger), [("aeo.withheld", 2, Some(1))]);
    // Operator 3 has a withholding of its own, 4 is released, and 5 had one that was lifted.
    decide_on(&mut ledger, "withhold", 3, ago(2));
    extend(&mut ledger, 3, 1).expect("extended");
    assert_eq!(announced(&ledger), [("aeo.withheld", 3, None)]);
    extend(&mut ledger, 4, 0).expect("extended");
    decide_on(&mut ledger, "lift", 4, ago(3));
    assert_eq!(announced(&ledger), [("aeo.lifted", 4, None)]);
    decide_on(&mut ledger, "withhold", 5, ago(4));
    decide_on(&mut ledger, "lift", 5, ago(3));
    extend(&mut ledger, 5, 2).expect("extended");

    decide_on(&mut ledger, "lift", 1, ago(5));
    assert_eq!(
        announced(&ledger),
        [
            ("aeo.lifted", 1, None),
            ("aeo.lifted", 2, Some(1)),
            ("aeo.withheld", 3, None),
            ("aeo.lifted", 5, Some(1)),
        ]
    );
}

fn an_ended_extension_ends_after_its_start_and_not_in_the_future(ledger: MockLedger) {
    let mut ledger = arranged(ledger);
    grant(&mut ledger, 2);
    let since_ms = ledger.time_ms - DAY_MS;
    decide_on(&mut ledger, "withhold", 1, Some(since_ms));
    let now_ms = ledger.time_ms;
    let mut extend_until = |until_ms| {
        ledger.time_ms = now_ms;
        extend_for(&mut ledger, 2, 0, Some(EndedPeriod { since_ms, until_ms }))
    };
    for until_ms in [since_ms - 1, since_ms, now_ms + 1] {
        assert_eq!(code_of(extend_until(until_ms)), code::EFFECTIVE_TIME_OUT_OF_RANGE);
    }
    extend_until(now_ms).expect("ends now");
    assert_eq!([now_ms - 1, now_ms].map(|ms| reason_at(&ledger, 2, ms)), ["withheld", "due"]);
}

fn an_open_extension_cannot_be_ended_while_its_source_is_open(ledger: MockLedger) {
    let mut ledger = arranged(ledger);
    grant(&mut ledger, 2);
    let since_ms = ledger.time_ms - DAY_MS;
    decide_on(&mut ledger, "withhold", 1, Some(since_ms));
    extend_for(&mut ledger, 2, 0, None).expect("extends");
    for (until_ms, expected) in
        [(ledger.time_ms, code::ALREADY_WITHHELD), (u64::MAX, code::EFFECTIVE_TIME_OUT_OF_RANGE)]
    {
        let ended = Some(EndedPeriod { since_ms, until_ms });
        assert_eq!(code_of(extend_for(&mut ledger, 2, 1, ended)), expected);
    }
}
