//! Labels of annotations, and the taxonomy that their record names.

use precinto_records::{Checker, RecordType, Schema, Tables};

use crate::now_ms;

const ANNOTATED: &[u8] =
    include_bytes!("../../../../schemas/records/reference-data/examples/good/adjudicated.json");

/// Returns the validation errors of a record that uses the labels `narcotics.brick` and
/// `spare-part` from version 2026-1 of the taxonomy `cargo-labels`.
fn errors(tables: Tables) -> Vec<String> {
    let schema = Schema::newest(RecordType::ReferenceData);
    let checked = Checker::new(tables).check(schema, ANNOTATED, now_ms());
    let problems = checked.err().unwrap_or_default();
    problems.into_iter().map(|it| format!("{} {}", it.pointer, it.hint)).collect()
}

fn published(version: &str, labels: Option<&[&str]>) -> Tables {
    let labels = labels.map(|labels| labels.iter().map(|it| it.to_string()));
    Tables::default().with_taxonomy("cargo-labels", version, labels)
}

#[test]
fn a_hint_has_the_label_that_was_meant_or_says_where_it_is() {
    let known = published("2026-1", Some(&["narcotics.bricks", "part.spare", "weapon.pistol"]));
    let expected = [
        "/annotations/0/label \"narcotics.brick\" is not a label of cargo-labels 2026-1; did you mean \
         narcotics.bricks?",
        "/annotations/1/label \"spare-part\" is not a label of cargo-labels 2026-1; valid labels: \
         narcotics.bricks, part.spare, weapon.pistol",
    ];
    assert_eq!(errors(known), expected);
    let many: Vec<String> = (0..2000).map(|number| format!("narcotics.{number}")).collect();
    let many: Vec<&str> = many.iter().map(String::as_str).collect();
    let hints = errors(published("2026-1", Some(&many)));
    assert!(
        hints[0].ends_with("the table has 2000 labels: download them with `precinto table fetch`"),
        "{hints:?}"
    );
}

#[test]
fn a_version_that_nobody_published_is_refused() {
    let other =
        published("2025-2", None).with_taxonomy("cargo-labels", "2026-2", None::<[String; 0]>);
    let expected = [
        "/taxonomy/version is not a known version of cargo-labels; known versions: 2025-2, 2026-2",
    ];
    assert_eq!(errors(other), expected);
}

/// Labels pass if their taxonomy is not published, like the codes of any unpublished table.
#[test]
fn labels_are_not_checked_without_their_table() {
    assert_eq!(errors(Tables::default()), [""; 0]);
    assert_eq!(errors(published("2026-1", None)), [""; 0], "its file is at another node");
}
