//! Publishing tables: permissions, validation, and the version in force.

use precinto_contract::{
    Rejection,
    testing::{MockLedger, signer},
};
use precinto_protocol::{
    aeo::Date,
    cbor,
    identity::Role,
    tables::{COMMON, Edition, Publish, TableKind, TableVersion},
};
use reference_tables::code;

use super::{
    BR, UY, code_of, date, label_on, native_and_wasm, officer, publish, version_on, withdraw,
};

native_and_wasm![
    in crate::reference_tables;
    a_version_counts_from_its_day_to_the_next_one,
    of_versions_with_one_day_the_last_published_counts,
    after_a_withdrawal_the_one_before_counts_again,
    a_member_publishes_its_own_tables_only,
    common_tables_are_apart_from_members_tables,
    what_is_published_is_seen_and_announced,
    a_table_keeps_its_kind,
    bad_fields_are_refused,
    what_cannot_be_withdrawn_is_not,
];

fn a_version_counts_from_its_day_to_the_next_one(mut ledger: MockLedger) {
    for (label, effective) in
        [("2017", "2017-01-01"), ("2022", "2022-01-01"), ("2028", "2028-01-01")]
    {
        ledger.call(&officer(UY), "publish", &publish(label, effective)).expect("published");
    }
    let expected = [
        ("2016-12-31", None),
        ("2017-01-01", Some("2017")),
        ("2021-12-31", Some("2017")),
        ("2022-01-01", Some("2022")),
        ("2028-01-01", Some("2028")),
        ("9999-12-31", Some("2028")),
    ];
    for (day, label) in expected {
        assert_eq!(label_on(&ledger, day).as_deref(), label, "{day}");
    }
    let today = version_on(&ledger, UY, None, None).expect("in force");
    assert_eq!(today.edition.label, "2022");
}

fn of_versions_with_one_day_the_last_published_counts(mut ledger: MockLedger) {
    ledger.call(&officer(UY), "publish", &publish("first", "2026-01-01")).expect("published");
    let before_ms = ledger.time_ms - 1;
    ledger.call(&officer(UY), "publish", &publish("corrected", "2026-01-01")).expect("published");
    assert_eq!(label_on(&ledger, "2026-01-01").as_deref(), Some("corrected"));
    let known = version_on(&ledger, UY, None, Some(before_ms)).expect("what was known before");
    assert_eq!(known.edition.label, "first");
}

fn after_a_withdrawal_the_one_before_counts_again(mut ledger: MockLedger) {
    for label in ["first", "corrected"] {
        ledger.call(&officer(UY), "publish", &publish(label, "2026-01-01")).expect("published");
    }
    let before_ms = ledger.time_ms - 1;
    ledger.call(&officer(UY), "withdraw", &withdraw(1)).expect("withdrawn");
    assert_eq!(label_on(&ledger, "2026-01-01").as_deref(), Some("first"));
    let known = version_on(&ledger, UY, None, Some(before_ms)).expect("what was known before");
    assert_eq!(known.edition.label, "corrected");
    ledger
        .call(&officer(UY), "publish", &publish("corrected", "2026-01-01"))
        .expect("right after all");
    assert_eq!(label_on(&ledger, "2026-01-01").as_deref(), Some("corrected"));
}

fn a_member_publishes_its_own_tables_only(mut ledger: MockLedger) {
    ledger.call(&officer(UY), "publish", &publish("of Uruguay", "2026-01-01")).expect("published");
    // The signer determines the owner, so Brazil's table of the same name is a separate table.
    ledger.call(&officer(BR), "publish", &publish("of Brazil", "2026-01-01")).expect("published");
    assert_eq!(label_on(&ledger, "2026-01-01").as_deref(), Some("of Uruguay"));
    let brazil = version_on(&ledger, BR, None, None).expect("its own");
    assert_eq!((brazil.owner.as_str(), brazil.edition.label.as_str()), (BR, "of Brazil"));
    ledger.call(&officer(BR), "withdraw", &withdraw(0)).expect("its own");
    assert_eq!(
        code_of(ledger.call(&officer(BR), "withdraw", &withdraw(0))),
        code::ALREADY_WITHDRAWN
    );
    assert_eq!(label_on(&ledger, "2026-01-01").as_deref(), Some("of Uruguay"));
    assert_eq!(
        code_of(ledger.call(&[], "publish", &publish("x", "2026-01-01"))),
        Rejection::NO_AUTHOR
    );
}

fn common_tables_are_apart_from_members_tables(mut ledger: MockLedger) {
    let supervisors = [UY, BR].map(|member| signer(member, &[Role::Supervisor]));
    ledger.call(&supervisors, "publish-common", &publish("HS", "2022-01-01")).expect("published");
    assert_eq!(label_on(&ledger, "2026-01-01"), None);
    let common = version_on(&ledger, COMMON, None, None).expect("common");
    assert_eq!((common.owner.as_str(), common.edition.label.as_str()), (COMMON, "HS"));
    let own = ledger.call(&officer(UY), "withdraw", &withdraw(0));
    assert_eq!(code_of(own), code::UNKNOWN_VERSION, "one member alone cannot");
    ledger.call(&supervisors, "withdraw-common", &withdraw(0)).expect("withdrawn");
    assert_eq!(version_on(&ledger, COMMON, None, None), None);
}

fn what_is_published_is_seen_and_announced(mut ledger: MockLedger) {
    let args = publish("2022", "2022-01-01");
    let published_ms = ledger.time_ms;
    let number = ledger.call(&officer(UY), "publish", &args).expect("published");
    assert_eq!(cbor::decode::<u64>(&number), Ok(0));
    let version = TableVersion {
        owner: UY.into(),
        name: "ncm".into(),
        number: 0,
        edition: args.edition.clone(),
        published_ms,
        withdrawn: None,
    };
    assert_eq!(version_on(&ledger, UY, None, None), Some(version.clone()));
    let event = ("reference-tables.published".into(), cbor::encode(&version));
    assert_eq!(ledger.events(), [event]);
    let again = ledger.call(&officer(UY), "publish", &args);
    assert_eq!(code_of(again), code::ALREADY_PUBLISHED, "a nightly job publishes it once");

    ledger.call(&officer(UY), "withdraw", &withdraw(0)).expect("withdrawn");
    assert_eq!(ledger.events()[0].0, "reference-tables.withdrawn");
    let withdrawn: TableVersion = cbor::decode(&ledger.events()[0].1).unwrap();
    assert_eq!(withdrawn.withdrawn.unwrap().reason, withdraw(0).reason);
}

fn a_table_keeps_its_kind(mut ledger: MockLedger) {
    ledger.call(&officer(UY), "publish", &publish("2022", "2022-01-01")).expect("published");
    let rates = Publish { kind: TableKind::ExchangeRates, ..publish("2023", "2023-01-01") };
    assert_eq!(code_of(ledger.call(&officer(UY), "publish", &rates)), code::KIND_DIFFERS);
}

fn bad_fields_are_refused(mut ledger: MockLedger) {
    let good = publish("2022", "2022-01-01");
    let edition = |edition: Edition| Publish { edition, ..good.clone() };
    let of = || good.edition.clone();
    let cases = [
        (Publish { name: String::new(), ..good.clone() }, "name"),
        (Publish { name: "NCM".into(), ..good.clone() }, "name"),
        (Publish { name: "n".repeat(33), ..good.clone() }, "name"),
        (edition(Edition { label: String::new(), ..of() }), "label"),
        (edition(Edition { label: "l".repeat(33), ..of() }), "label"),
        (edition(Edition { label: "a\n".into(), ..of() }), "label"),
        (edition(Edition { effective: Date(Date::LAST.0 + 1), ..of() }), "effective"),
        (edition(Edition { effective: Date(u32::MAX), ..of() }), "effective"),
        (edition(Edition { effective: date("2062-01-01"), ..of() }), "effective"),
        (edition(Edition { source: "s".repeat(201), ..of() }), "source"),
        (edition(Edition { source: "a\0".into(), ..of() }), "source"),
    ];
    for (args, field) in cases {
        let failure = ledger.call(&officer(UY), "publish", &args).expect_err(field);
        assert_eq!(failure.code, "bad-arguments", "{args:?}");
        // The engine adds a prefix to the message.
        assert!(failure.message.contains(&format!("{field}: ")), "{failure}");
    }
    // Every field is at its limit, and so is the member's id.
    let member = "m".repeat(16);
    let largest = Publish {
        name: "n".repeat(32),
        edition: Edition {
            label: "l".repeat(32),
            source: "ñ".repeat(100),
            digest: Default::default(),
            effective: Date(0),
            ..of()
        },
        ..good.clone()
    };
    ledger.call(&officer(&member), "publish", &largest).expect("fits");
}

fn what_cannot_be_withdrawn_is_not(mut ledger: MockLedger) {
    let uy = officer(UY);
    assert_eq!(code_of(ledger.call(&uy, "withdraw", &withdraw(0))), code::UNKNOWN_VERSION);
    ledger.call(&uy, "publish", &publish("2022", "2022-01-01")).expect("published");
    assert_eq!(code_of(ledger.call(&uy, "withdraw", &withdraw(1))), code::UNKNOWN_VERSION);
    ledger.call(&uy, "withdraw", &withdraw(0)).expect("withdrawn");
    assert_eq!(code_of(ledger.call(&uy, "withdraw", &withdraw(0))), code::ALREADY_WITHDRAWN);
    // Entry 1 of the history is the withdrawal.
    assert_eq!(code_of(ledger.call(&uy, "withdraw", &withdraw(1))), code::UNKNOWN_VERSION);
}
