//! Several results about one consignment, and results that arrive late.

use precinto_analytics::{Consignment, History, Input, card::Method};
use precinto_protocol::records::Month;
use serde_json::{Value, json};

use crate::{OWN, chance, history_of, input, result, set_of, train, warnings};

const CONTAINERS: [&str; 2] = ["CSQU3054383", "MSKU9070323"];

fn about(mut result: Value, identifiers: &[(&str, &str)], importer: u32) -> Value {
    let identifier = |(scheme, value): &(&str, &str)| json!({"scheme": scheme, "value": value});
    result["identifiers"] = identifiers.iter().map(identifier).collect();
    result["operators"] =
        json!([{"role": "importer", "scheme": "tin", "value": format!("UY{importer:06}")}]);
    result
}

fn own(documents: &[Value]) -> Vec<Input> {
    documents.iter().map(|it| input(OWN, it)).collect()
}

fn cases(inputs: &[Input]) -> u64 {
    history_of(inputs).members(Month(0)).map(|it| it.1).sum()
}

#[test]
fn results_are_one_case_if_an_identifier_means_one_consignment() {
    let ucr = ("ucr", "5UY1");
    let other = ("ucr", "5UY2");
    let container = ("container", CONTAINERS[0]);
    let first = about(result(0, 0, 0, false), &[ucr, container], 1);
    for (day, identifiers, importer, expected) in [
        (300, &[("ucr", "5uy-1")][..], 2, 1),
        (2, &[container], 1, 1),
        (15, &[container], 1, 2),
        (2, &[container], 2, 2),
        (2, &[other, container], 1, 2),
    ] {
        let second = about(result(1, day, 0, true), identifiers, importer);
        assert_eq!(
            cases(&own(&[first.clone(), second])),
            expected,
            "{day} {identifiers:?} {importer}"
        );
    }
    assert_eq!(cases(&[input(OWN, &first), input("br-rfb", &first)]), 2);
    for (placeholder, count) in [("N/A", 2), ("0", 21)] {
        let all: Vec<_> = (0..count)
            .map(|it| about(result(it, 0, 0, false), &[("ucr", placeholder)], 1))
            .collect();
        assert_eq!(cases(&own(&all)), u64::from(count));
    }
}

/// Uses few distinct identifiers, so that cases merge, split, and exceed both `MAX_RESULTS` and
/// `MAX_USES`.
#[test]
fn counts_after_any_changes_equal_those_of_the_remaining_results() {
    let document = |number: u32| {
        let draw = |purpose, count: u32| (chance(purpose, number) * f64::from(count)) as u32;
        let ucr = format!("5UY{}", draw("ucr", 60));
        let identifiers = [("container", CONTAINERS[0]), ("ucr", &ucr)];
        let result = result(number, draw("day", 360), 0, draw("found", 3) == 0);
        about(result, &identifiers[..1 + draw("both", 2) as usize], draw("importer", 6))
    };
    let all = own(&Vec::from_iter((0..204).map(document)));
    let evidence = |history: &History| {
        let scorer = history.scorer_for_version(3, None, OWN);
        let of = |number| {
            scorer.features_by_line(&Consignment::of_declaration(&document(number), OWN))[0]
                .1
                .map(f32::to_bits)
        };
        (history.members(Month(0)).map(|it| it.1).sum::<u64>(), Vec::from_iter((0..20).map(of)))
    };
    let mut history = history_of(&all);
    for (at, it) in all.iter().enumerate().take(90) {
        history.remove(it.history_entry().0);
        if at < 6 || at % 12 == 0 {
            let changed = evidence(&history);
            crate::set_references(&mut history, Default::default());
            assert!(changed == evidence(&history), "after {at} removals");
        }
    }
    assert!(evidence(&history).0 < history.labelled_count());
}

#[test]
fn chance_outcomes_with_follow_ups_and_late_entries_give_an_auc_of_one_half() {
    let mut follow_ups = Vec::new();
    for number in 0..1_000 {
        let day = number * 360 / 1_000;
        let found = chance("found", number) < 0.15;
        let ucr = format!("5UY{number}");
        let about = |it| about(it, &[("ucr", &ucr)], (chance("importer", number) * 700.0) as u32);
        let mut scan = about(result(number, day, number % 7, found));
        scan["controls"] = json!(["30"]);
        follow_ups.push(scan);
        if found || chance("unloaded", number) < 0.1 {
            follow_ups.push(about(result(10_000 + number, day + 2, number % 7, found)));
        }
    }
    // Each importer trades for three weeks, and the laboratory needs 45 days.
    let late = (0..900).map(|number| {
        let importer = number / 6;
        let day = number / 6 * 340 / 150 + number % 6 * 4;
        let mut late =
            about(result(number, day, number % 7, chance("cheats", importer) < 0.2), &[], importer);
        late["entered"] = result(0, day + 45, 0, false)["entered"].take();
        late
    });
    for (mut results, rows) in [(follow_ups, 1_000), (late.collect(), 900)] {
        results.iter_mut().for_each(|it| it["selection"] = json!({"reason": "random"}));
        let inputs = own(&results);
        let set = set_of(own(&results)).unwrap();
        let monitored: u64 = history_of(&inputs).hit_rates().map(|it| it.1.controls).sum();
        assert_eq!(monitored, rows as u64);
        assert_eq!((set.rows().len(), set.records().len()), (rows, results.len()));
        let trained = train(&set);
        let auc = trained
            .evaluation
            .as_ref()
            .unwrap()
            .performance_of(Method::Pooled)
            .unwrap()
            .metrics
            .auc;
        assert!(auc.low.0 <= 0.5 && 0.5 <= auc.high.0, "{auc}");
        let warnings = warnings(&set, &trained);
        let doubt = if rows == 900 { "few-test-findings" } else { "not-better-than-random" };
        assert!(warnings.contains(&doubt.into()), "{warnings:?}");
        assert!(!warnings.contains(&"assumed-entry".into()), "{warnings:?}");
    }
}

#[test]
fn the_finding_of_a_follow_up_is_a_hit_of_the_first_selection() {
    let [mut scan, mut examination] = [(1, false), (2, true)]
        .map(|(number, found)| about(result(number, number, 0, found), &[("ucr", "5UY1")], 1));
    scan["selection"] = json!({"reason": "model", "model": "risk/1"});
    examination["selection"] = json!({"reason": "officer"});
    let inputs = own(&[scan, examination]);
    let rates = |history: &History| {
        Vec::from_iter(history.hit_rates().map(|it| (it.1.controls, it.1.findings)))
    };
    let mut history = history_of(&inputs);
    assert_eq!(rates(&history), [(1, 1)]);
    history.remove(inputs[1].history_entry().0);
    assert_eq!(rates(&history), [(1, 0)]);
}

#[test]
fn only_a_long_history_that_is_entered_at_once_counts_as_known_earlier() {
    let assumed = |entered: fn(u32) -> u32| {
        let result = |day| {
            let mut late = result(day, day, 0, day % 5 == 0);
            late["entered"] = result(0, entered(day), 0, false)["entered"].take();
            late
        };
        set_of(own(&Vec::from_iter((0..120).map(result)))).unwrap().data_summary().assumed_known
    };
    assert_eq!([assumed(|_| 200), assumed(|day| day / 30 * 30 + 75)], [120, 0]);
}
