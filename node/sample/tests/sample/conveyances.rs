//! Tests of the vehicles, vessels, seal numbers, transport documents and named firms in a sample.

use std::collections::BTreeSet;

use precinto_records::{Checker, Declaration, RecordType, Schema, Tables};
use precinto_sample::Sample;
use serde_json::Value;

use crate::{options, parsed, sample};

const LISTS: [&str; 5] =
    ["vehicles", "vessels", "seal_numbers", "transport_documents", "named_operators"];

fn lists(document: &Value) -> Vec<&'static str> {
    LISTS.into_iter().filter(|it| document.get(it).is_some()).collect()
}

/// Returns the declarations, the results, and each demo scan that has a result with that result.
fn documents(sample: &Sample) -> [Vec<Value>; 3] {
    let scans = sample.demo_scans().filter_map(|it| Some([it.record, it.confirmation?]));
    [
        parsed(sample.declarations()),
        parsed(sample.control_results().chain(sample.corrections())),
        parsed(scans.flatten()),
    ]
}

#[test]
fn conveyances_are_valid_fit_the_mode_and_change_no_other_value() {
    let create = || sample("uy-dna", 300, 5);
    let all = documents(&create().with_conveyances());
    let mut stripped = all.clone();
    for document in stripped.iter_mut().flatten().filter_map(Value::as_object_mut) {
        document.retain(|name, _| !LISTS.contains(&name.as_str()));
    }
    assert!(stripped == documents(&create()));

    let [declarations, results, scans] = all;
    let mut lists_by_mode = BTreeSet::new();
    for document in &declarations {
        assert_eq!(Declaration::read(document.to_string().as_bytes()).problems(), []);
        let kind = document["transport_documents"][0]["kind"].as_str();
        lists_by_mode.insert((document["transport_mode"].as_str(), kind, lists(document)));
    }
    let [vehicles, vessels, seals, waybills, firms] = LISTS;
    let expected = [
        (Some("1"), Some("bill-of-lading"), vec![vessels, seals, waybills, firms]),
        (Some("3"), Some("road-consignment-note"), vec![vehicles, waybills, firms]),
        (Some("4"), Some("air-waybill"), vec![waybills, firms]),
    ];
    assert_eq!(lists_by_mode, expected.into());

    let checker = Checker::new(Tables::default());
    let check = |record_type, document: &Value| {
        let now_ms = options("", 0, 0).until.start_ms();
        let text = document.to_string();
        assert_eq!(checker.check(Schema::newest(record_type), text.as_bytes(), now_ms).err(), None);
    };
    let (serious, others): (Vec<_>, Vec<_>) =
        results.iter().partition(|it| it["irregularities"][0]["severity"] == "serious");
    assert!(!serious.is_empty() && others.iter().all(|it| lists(it).is_empty()));
    for result in serious {
        check(RecordType::ControlResult, result);
        let declaration = declarations.iter().find(|it| it["identifiers"] == result["identifiers"]);
        assert_eq!(
            Some(LISTS.map(|it| &result[it])),
            declaration.map(|of| LISTS.map(|it| &of[it]))
        );
    }
    assert_eq!(scans.len(), 4);
    for pair in scans.chunks(2) {
        check(RecordType::ReferenceData, &pair[0]);
        check(RecordType::ControlResult, &pair[1]);
        assert!(pair[0][waybills].is_array());
        assert!(LISTS[..4].iter().all(|it| pair[0][it] == pair[1][it]));
    }
}
