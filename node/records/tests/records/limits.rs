//! Inputs that are designed to exhaust time or memory.

use std::time::{Duration, Instant};

use precinto_records::{Fault, MAX_PROBLEMS, MAX_RECORD_BYTES, Problem, RecordType, Schema};

use crate::{checker, now_ms};

fn refused(text: &str) -> Vec<Problem> {
    let schema = Schema::newest(RecordType::ControlResult);
    checker().check(schema, text.as_bytes(), now_ms()).expect_err("a bad record")
}

/// A text of the largest size with as many entries as fit.
fn full(before: &str, entry: &str, after: &str) -> String {
    let capacity = MAX_RECORD_BYTES - before.len() - after.len();
    [before, &entry.repeat(capacity / entry.len()), after].concat()
}

#[test]
fn a_hundred_megabytes_are_refused_unread() {
    // The text is not JSON, but it is refused for its size before it is parsed.
    let problems = refused(&"?".repeat(100_000_000));
    assert_eq!(problems.len(), 1);
    assert_eq!(problems[0].code, Fault::TooLarge);
}

/// The text is within the size limit, but has very many values with several errors each.
#[test]
fn a_crowd_of_empty_objects_is_refused() {
    let problems = refused(&full("{\"lines\": [", "{},", "{}]}"));
    assert_eq!(problems.len(), 1);
    assert_eq!(problems[0].code, Fault::TooLarge);
}

#[test]
fn a_record_of_nothing_but_mistakes_is_a_short_report() {
    for text in [
        full(
            "{\"lines\": [",
            r#"{"line": 1, "hs": "080390000", "description": "", "colour": "between yellow and green"},"#,
            "{}]}",
        ),
        full("{\"controls\": [", "0.50000000000000000,", "0]}"),
        full("{", "\"a\": 1.50000000000000,", "\"z\": 1}"),
        full("{\"reference\": \"", "a", "\"}"),
        full("{\"direction\": [\"", "a", "\"]}"),
        full("{\"irregularities\": [{\"line\": \"", "a", "\"}]}"),
    ] {
        let problems = refused(&text);
        let report: usize = problems.iter().map(|it| it.pointer.len() + it.hint.len()).sum();
        assert!(problems.len() <= MAX_PROBLEMS && report < 100_000, "{report}: {}", &text[..40]);
        assert!(problems.iter().all(|it| it.code != Fault::TooLarge), "{}", &text[..40]);
    }
}

/// Each suspicion may refer to any irregularity, so a naive check would take quadratic time.
#[test]
fn thousands_of_suspicions_and_irregularities_are_checked_quickly() {
    let suspicions = [r#"{"type": "drugs", "verdict": "right"}"#].repeat(10_800).join(",");
    let irregularities = ["{}"].repeat(32_500).join(",");
    let text = format!(
        r#"{{"selection": {{"suspicions": [{suspicions}]}}, "irregularities": [{irregularities}]}}"#
    );
    let began = Instant::now();
    assert!(refused(&text).iter().all(|it| it.code != Fault::TooLarge));
    assert!(began.elapsed() < Duration::from_secs(20), "{:?}", began.elapsed());
}

#[test]
fn shapes_on_huge_images_do_not_overflow() {
    let text = br#"{
        "images": [{"width": 9007199254740991, "height": 9007199254740991}],
        "annotations": [{"image": 0, "shape": {"polygon": [
            {"x": "0", "y": "0"}, {"x": "9000000000000000", "y": "0"}, {"x": "0", "y": "9000000000000000"}
        ]}}]
    }"#;
    let schema = Schema::newest(RecordType::ReferenceData);
    let problems = checker().check(schema, text, now_ms()).expect_err("a bad record");
    assert!(problems.iter().all(|it| it.pointer != "/annotations/0/shape/polygon"));
}
