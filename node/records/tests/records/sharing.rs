//! The fields that agreements share.

use std::collections::BTreeSet;

use precinto_protocol::agreements::{Share, annex::Clause};
use precinto_records::{
    FILEABLE_TYPES, RecordType, Schema,
    sharing::{
        ADDED_FIELDS, Acceptance, Combination, combine, effective_share, includes_scope,
        shown_by_photos,
    },
};
use serde_json::Value;

const CONVEYANCES: &str = "/vehicles /vessels /seal_numbers /transport_documents";

/// Returns the effective terms of an agreement on control results, for a version of their schema.
fn terms(withheld: &[&str], annex: &[&str], schema_version: u32) -> Share {
    let share = Share {
        record_type: RecordType::ControlResult,
        withheld: withheld.iter().map(|it| (*it).into()).collect(),
        chapters: Vec::new(),
        categories: Vec::new(),
        aeo_types: Vec::new(),
        aeo_roles: Vec::new(),
    };
    let annex = Vec::from_iter(annex.iter().map(|it| Clause::schema((*it).into())));
    effective_share(&share, &annex, schema_version)
}

fn annexed(withheld: &[&str]) -> Share {
    terms(&[withheld, &[Share::WITH_PHOTOS]].concat(), &["control-result/3"], 3)
}

/// Returns the pointers of a schema's fields at every depth.
fn fields(schema: &Schema) -> BTreeSet<String> {
    fn collect(root: &Value, node: &Value, pointer: &str, all: &mut BTreeSet<String>) {
        if let Some(definition) = node["$ref"].as_str().and_then(|it| root.pointer(&it[1..])) {
            collect(root, definition, pointer, all);
        }
        let items = node.get("items").map(|it| ("*", it));
        let properties = node["properties"].as_object().into_iter().flatten();
        for (name, child) in properties.map(|(name, it)| (name.as_str(), it)).chain(items) {
            let pointer = format!("{pointer}/{name}");
            collect(root, child, &pointer, all);
            all.insert(pointer);
        }
    }
    let root: Value = serde_json::from_str(schema.text).expect("a schema is JSON");
    let mut all = BTreeSet::new();
    collect(&root, &root, "", &mut all);
    all
}

/// A field that is missing from the table would reach partners whose signers never saw it.
#[test]
fn the_table_has_exactly_the_fields_that_schemas_gained_after_release_0_6() {
    let released =
        ["aeo/2", "control-result/2", "reference-data/3", "reference-table/1", "document/1"];
    let released = released.map(|it| Schema::find_by_name(it).unwrap());
    let mut gained = BTreeSet::new();
    for record_type in FILEABLE_TYPES {
        let last = released.iter().find(|it| it.record_type == record_type).unwrap();
        let mut known = fields(last);
        let later = Schema::ALL.iter().filter(|it| it.record_type == record_type);
        for schema in later.filter(|it| it.version > last.version) {
            let new = &fields(schema) - &known;
            let outermost = new.iter().filter(|it| !new.contains(it.rsplit_once('/').unwrap().0));
            gained.extend(outermost.map(|it| (record_type, schema.version, it.clone())));
            known.extend(new);
        }
    }
    let listed = ADDED_FIELDS.iter().filter(|it| it.acceptance != Acceptance::PhotoMarker);
    let listed = listed.map(|it| (it.record_type, it.version, format!("/{}", it.name)));
    let marks = ["/open_finding", "/dismissed_findings"];
    let marks = marks.map(|it| (RecordType::ReferenceData, 4, it.to_owned()));
    assert_eq!(gained, listed.chain(marks).collect());
}

#[test]
fn an_added_field_is_withheld_until_the_parties_accept_it() {
    let all = format!("/photos {CONVEYANCES} /named_operators");
    for (annex, schema_version, withheld) in [
        (&[][..], 1, ""),
        (&[], 2, "/photos"),
        (&[], 3, &all),
        (&["control-result/2", "reference-data/4"], 3, &all),
        (&["control-result/3"], 3, "/photos"),
        (&["control-result/10"], 3, "/photos"),
    ] {
        assert_eq!(terms(&[], annex, schema_version).withheld.join(" "), withheld, "{annex:?}");
    }
}

#[test]
fn an_annexed_field_is_withheld_with_any_part_of_the_older_field_of_its_kind() {
    for (listed, also) in [
        ("/author", ""),
        ("/operators", "/named_operators"),
        ("/operators/*/value", "/named_operators"),
        ("/identifiers", CONVEYANCES),
        ("/vehicles", ""),
    ] {
        assert_eq!(annexed(&[listed]).withheld[1..].join(" "), also, "{listed}");
    }
}

#[test]
fn each_added_field_comes_from_the_agreement_that_shares_most_of_it() {
    let old = terms(&["/author"], &[], 3);
    let caption = "/photos/*/caption";
    for (other, position, withheld) in [
        (annexed(&[]), 1, String::new()),
        (annexed(&["/place"]), 0, "/author".into()),
        (annexed(&["/place", "/operators"]), 0, "/named_operators /author".into()),
        (annexed(&["/place", "/identifiers"]), 0, format!("/author {CONVEYANCES}")),
        (annexed(&["/place", "/vehicles/*/country"]), 0, "/author /vehicles/*/country".into()),
        (annexed(&["/place", caption]), 0, format!("/author {caption}")),
        (annexed(&["/vessels", "/seal_numbers"]), 1, "/vessels /seal_numbers".into()),
    ] {
        let Combination { position: chosen, share: combined, .. } =
            combine([&old, &other].into_iter()).unwrap();
        let actual = BTreeSet::from_iter(combined.withheld.iter().map(String::as_str));
        assert_eq!(
            (chosen, actual),
            (position, withheld.split_whitespace().collect()),
            "{other:?}"
        );
    }
}

#[test]
fn a_scope_includes_only_narrower_lists_of_chapters() {
    let limited = |chapters: &[u8]| Share { chapters: chapters.into(), ..annexed(&[]) };
    for (wide, narrow, expected) in [
        (&[][..], &[8][..], true),
        (&[8, 9], &[8], true),
        (&[8], &[8, 9], false),
        (&[8], &[], false),
    ] {
        assert_eq!(includes_scope(&limited(wide), &limited(narrow)), expected);
    }
}

#[test]
fn shared_photos_may_show_the_withheld_place_and_officer() {
    for (withheld, expected) in [
        (&["/place", "/author", "/lines"][..], &["/place", "/author/pseudonym"][..]),
        (&["/author/remarks"], &[]),
        (&["/place", "/photos"], &[]),
    ] {
        let withheld = withheld.iter().copied().map(str::to_owned).collect();
        assert_eq!(shown_by_photos(&Share { withheld, ..annexed(&[]) }), expected);
    }
}
