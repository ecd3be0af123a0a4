//! The examples in `schemas/records`. Valid examples pass, and each invalid example produces
//! exactly the errors that are listed beside it.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
};

use precinto_records::{Fault, Problem, RecordType, Schema, complete_control_result};
use serde_json::{Value, json};

use crate::{checker, now_ms};

pub(crate) fn folder(record_type: RecordType) -> PathBuf {
    let records = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../schemas/records");
    records.join(record_type.name()).join("examples")
}

/// Texts of a folder by name, without their endings.
pub(crate) fn texts(folder: &Path) -> BTreeMap<String, String> {
    let entries = fs::read_dir(folder).unwrap_or_else(|e| panic!("{}: {e}", folder.display()));
    let text = |path: PathBuf| {
        let name = path.file_name()?.to_str()?.strip_suffix(".json")?.to_string();
        Some((name, fs::read_to_string(&path).expect("examples are UTF-8")))
    };
    let texts: BTreeMap<_, _> =
        entries.filter_map(|entry| text(entry.expect("a readable folder").path())).collect();
    assert!(!texts.is_empty(), "{} is empty", folder.display());
    texts
}

#[test]
fn good_examples_pass() {
    let checker = checker();
    for record_type in Schema::ALL.iter().map(|schema| schema.record_type) {
        for (name, text) in texts(&folder(record_type).join("good")) {
            let checked = checker.check(Schema::newest(record_type), text.as_bytes(), now_ms());
            assert_eq!(checked.err(), None, "{record_type} {name}");
        }
    }
}

/// Schemas are compiled on first use, so starting a node would not reveal a broken older schema.
#[test]
fn every_version_of_a_schema_refuses_an_empty_record() {
    for schema in Schema::ALL {
        assert!(checker().check(schema, b"{}", now_ms()).is_err(), "{}", schema.name());
    }
}

#[test]
fn invalid_examples_report_exactly_the_expected_errors() {
    let checker = checker();
    let mut seen = BTreeSet::new();
    let mut differing = Vec::new();
    for record_type in Schema::ALL.iter().map(|schema| schema.record_type) {
        let texts = texts(&folder(record_type).join("bad"));
        for (name, text) in texts.iter().filter(|(name, _)| !name.ends_with(".expected")) {
            let expected = &texts[&format!("{name}.expected")];
            let expected: BTreeMap<String, String> = serde_json::from_str(expected).unwrap();
            let checked = checker.check(Schema::newest(record_type), text.as_bytes(), now_ms());
            let problems = checked.err().unwrap_or_default();
            let code = |problem: &Problem| (problem.pointer.clone(), problem.code.code().into());
            let reported: BTreeMap<String, String> = problems.iter().map(code).collect();
            if reported != expected {
                differing.push(format!("{record_type} {name}: {reported:#?}"));
            }
            seen.extend(problems.into_iter().map(|problem| problem.code));
        }
    }
    assert!(differing.is_empty(), "{}", differing.join("\n"));
    // A document with this error is too large to keep as an example.
    seen.insert(Fault::TooLarge);
    // These codes depend on what the node holds, not on the document.
    seen.extend([
        Fault::TableMissing,
        Fault::SchemaNotAccepted,
        Fault::PhotoHasPosition,
        Fault::PhotoFormat,
    ]);
    let unseen: Vec<_> = Fault::ALL.iter().filter(|fault| !seen.contains(fault)).collect();
    assert!(unseen.is_empty(), "no example has {unseen:?}");
}

#[test]
fn hints_say_what_to_write() {
    let text = texts(&folder(RecordType::ControlResult).join("bad"))["codes-with-points"].clone();
    let schema = Schema::newest(RecordType::ControlResult);
    let problems = checker().check(schema, text.as_bytes(), now_ms()).unwrap_err();
    let hint = |pointer| problems.iter().find(|it| it.pointer == pointer).unwrap().hint.as_str();
    assert_eq!(
        hint("/lines/0/hs"),
        "\"1006.30\": HS codes are written without points, as a subheading (6 digits), heading (4) or \
         chapter (2); for example \"100630\""
    );
    assert_eq!(
        hint("/transport_mode"),
        "\"6\" is not in the list transport-modes: 1, 2, 3, 4, 5, 7, 8, 9; see precinto record codes \
         transport-modes"
    );
    let good = &texts(&folder(RecordType::ControlResult).join("good"))["rice-as-declared"];
    let text = good.replacen("\"24000\"", "\"1.0123456789\"", 1);
    let problems = checker().check(schema, text.as_bytes(), now_ms()).unwrap_err();
    assert!(problems.iter().any(|it| it.hint.contains("has more than 9 decimals")), "{problems:?}");
}

#[test]
fn one_mistake_has_one_hint_that_names_it() {
    let schema = Schema::newest(RecordType::ControlResult);
    let good = texts(&folder(RecordType::ControlResult).join("good"));
    let mut good: Value = serde_json::from_str(&good["rice-as-declared"]).unwrap();
    good["author"]["remarks"] = json!("None");
    for omitted in ["hs_edition", "lines"] {
        good.as_object_mut().unwrap().remove(omitted);
    }
    for (pointer, value, start) in [
        ("/controlled", json!("14-03-2026"), "\"14-03-2026\": Time with its zone"),
        (
            "/controlled",
            json!("1900-01-01T00:00:00Z"),
            "\"1900-01-01T00:00:00Z\": the year must be 1970",
        ),
        ("/controlled", json!(null), "must be text in quotes"),
        ("/author/remarks", json!("a".repeat(9000)), "has too many characters (at most "),
        ("/author/remarks", json!(""), "has too few characters (at least 1)"),
    ] {
        let mut changed = good.clone();
        *changed.pointer_mut(pointer).unwrap() = value;
        let text = complete_control_result(&changed.to_string(), "2026-11-01T00:00:00Z", "P");
        let problems = checker().check(schema, text.as_bytes(), now_ms()).unwrap_err();
        let [problem] = &problems[..] else { panic!("{problems:?}") };
        assert!(problem.pointer == pointer && problem.hint.starts_with(start), "{problem:?}");
    }
}
