//! The rule for whether two labels are the same class.

use precinto_library::{LabelTables, Labelling, PublishedLabels};
use precinto_protocol::{
    aeo::Date,
    hash::sha256,
    tables::{COMMON, Edition, TableVersion, Withdrawal},
};
use serde_json::{Value, json};

/// Returns the version `label` of a table whose file has these rows of code and description. Its
/// number is its time.
pub(crate) fn table(
    path: (&str, &str),
    label: &str,
    published_ms: u64,
    rows: &[(&str, &str)],
) -> PublishedLabels {
    let edition = Edition {
        label: label.into(),
        effective: Date(0),
        digest: sha256(&[format!("{rows:?}").as_bytes()]),
        rows: rows.len() as u32,
        source: String::new(),
    };
    let version = TableVersion {
        owner: path.0.into(),
        name: path.1.into(),
        number: published_ms,
        edition,
        published_ms,
        withdrawn: None,
    };
    let described = rows.iter().filter(|it| !it.1.is_empty());
    PublishedLabels {
        version,
        labels: Some(rows.iter().map(|it| it.0.into()).collect()),
        descriptions: described.map(|it| (it.0.into(), it.1.into())).collect(),
    }
}

fn not_held(table: PublishedLabels) -> PublishedLabels {
    PublishedLabels { labels: None, descriptions: Default::default(), ..table }
}

fn scan(name: &str, version: &str) -> Value {
    json!({"taxonomy": {"table": name, "version": version}, "annotations": [{"label": "T1"}]})
}

/// Returns the meaning of the label T1 in a member's scan that was filed at `filed_ms`.
fn meaning(tables: &LabelTables, owner: &str, name: &str, version: &str, filed_ms: u64) -> String {
    let scan = scan(name, version);
    tables.describe_scan_labels(&Labelling::of(owner, &scan, filed_ms), &scan).meanings["T1"]
        .clone()
}

const PISTOL: [(&str, &str); 1] = [("T1", "Pistol")];
const BANKNOTES: [(&str, &str); 1] = [("T1", "Banknotes")];

#[test]
fn labels_pool_by_description_or_digest_and_never_by_name() {
    let more = [("T1", "Pistol"), ("T2", "Knife")];
    let tables = LabelTables::new(
        "uy",
        vec![
            table(("pe", "cargo"), "1", 1, &BANKNOTES),
            table(("pe", "etiquetas"), "7", 1, &more),
            not_held(table(("cl", "cargo"), "1", 1, &[("T1", "Pistol"), ("T9", "Drill")])),
            table(("uy", "cargo"), "1", 1, &PISTOL),
        ],
    );
    let own = meaning(&tables, "uy", "cargo", "1", 5);
    let pools = |owner, name, version| meaning(&tables, owner, name, version, 5) == own;
    assert!(pools("pe", "etiquetas", "7") && pools("pe", "uy/cargo", "1"));
    assert!(!pools("pe", "cargo", "1"), "Peru's T1 is banknotes");
    assert!(!pools("cl", "cargo", "1"), "the node cannot read Chile's table");
    assert!(!pools("br", "cargo", "1"), "Brazil has published no table");
    let names = Vec::from_iter(tables.available_tables().into_iter().map(|it| it.table));
    assert_eq!(names, ["cargo", "pe/cargo", "pe/etiquetas"]);
}

#[test]
fn labels_without_descriptions_pool_only_within_a_table_or_its_copy() {
    let first = [("T1", "")];
    let second = [("T1", ""), ("T2", "")];
    let other = [("T1", ""), ("T3", "")];
    let tables = LabelTables::new(
        "uy",
        vec![
            table(("uy", "cargo"), "2", 2, &second),
            table(("uy", "cargo"), "1", 1, &first),
            table(("uy", "parcels"), "1", 1, &other),
            not_held(table(("pe", "both"), "3", 3, &BANKNOTES)),
            table(("pe", "both"), "2", 2, &other),
            table(("pe", "both"), "1", 1, &second),
        ],
    );
    let own = meaning(&tables, "uy", "cargo", "1", 5);
    let pools = |owner, name, version| meaning(&tables, owner, name, version, 5) == own;
    assert!(pools("uy", "cargo", "2") && pools("pe", "both", "1"));
    assert!(!pools("uy", "parcels", "1") && !pools("pe", "both", "2") && !pools("pe", "both", "3"));
}

#[test]
fn a_later_publication_does_not_change_what_a_stored_label_means() {
    let mut replaced = table(("uy", "cargo"), "1", 20, &BANKNOTES);
    replaced.version.withdrawn = Some(Withdrawal { recorded_ms: 30, reason: "mistake".into() });
    let tables = LabelTables::new(
        "uy",
        vec![
            table(("uy", "cargo"), "1", 40, &[("T1", "Drill")]),
            replaced,
            table((COMMON, "cargo"), "1", 10, &PISTOL),
        ],
    );
    let meanings = [5, 15, 25, 35, 45].map(|it| meaning(&tables, "uy", "cargo", "1", it));
    assert_eq!(meanings, ["Pistol", "Pistol", "Banknotes", "Pistol", "Drill"]);

    let stored = Labelling::of("uy", &scan("cargo", "1"), 15);
    let now = |name| Labelling::of("uy", &scan(name, "1"), u64::MAX);
    assert_eq!(
        tables.describe_scan_labels(&stored, &Value::Null).table.unwrap().table,
        "common/cargo"
    );
    assert_eq!(tables.check_meanings_preserved(&stored, &now("common/cargo"), ["T1"]), Ok(()));
    assert_eq!(
        tables.check_meanings_preserved(&stored, &now("cargo"), ["T1"]).unwrap_err(),
        r#"the label T1 means "Pistol" in common/cargo 1, but means "Drill" in uy/cargo 1"#
    );
    assert!(tables.check_meanings_preserved(&stored, &now("misspelt"), ["T1"]).is_err());
}
