//! The gallery's pages and the report.

use precinto_library::{
    Catalogue, LabelTables, ReviewState, ScanFilter, ScanKey, ScanOrder, ScanResults, ScanScore,
    ScanScores, StoredScore, images_key,
};
use precinto_protocol::{
    hash::Hash,
    records::{RecordId, Version},
};
use precinto_records::{Checker, Facts, RecordType, Schema, Tables};
use serde_json::{Value, json};

use crate::{
    annotating::{ANA, BEN, CAT, at, blank, drawn},
    labels::table,
};

/// Returns the tables at the node of `uy`: the common one, and an own one of `pe` with the same
/// name and version.
fn tables() -> LabelTables {
    let taxonomy = &blank()["taxonomy"];
    let name = taxonomy["table"].as_str().expect("the example names a table");
    let version = taxonomy["version"].as_str().expect("the example names a version");
    let common = table(("", name), version, 0, &[("gun", "Pistol"), ("drill", "Drill")]);
    LabelTables::new("uy", vec![common, table(("pe", name), version, 0, &[("gun", "Glue gun")])])
}

fn add(catalogue: &mut Catalogue, member: &str, id: u8, document: &Value) -> ScanKey {
    add_copy(catalogue, (member, id), document, document)
}

pub(crate) fn version_of((member, id): (&str, u8), document: &Value) -> Version<Facts> {
    let schema = Schema::newest(RecordType::ReferenceData);
    let text = document.to_string();
    let record = Checker::new(Tables::default()).check(schema, text.as_bytes(), 1_800_000_000_000);
    Version {
        member: member.into(),
        id: RecordId([id; 16]),
        number: 1,
        commitment: Hash::ZERO,
        schema: Hash::ZERO,
        tags: Vec::new(),
        facts: record.expect("the record is valid").facts().expect("reference data has facts"),
        recorded_ms: 0,
        withdrawn: None,
        endorsed_by: Vec::new(),
        approved_by: None,
    }
}

/// Adds the part of a document that a partner has received.
fn add_copy(
    catalogue: &mut Catalogue,
    record: (&str, u8),
    document: &Value,
    copy: &Value,
) -> ScanKey {
    let version = version_of(record, document);
    let names = document.as_object().expect("a record is an object").keys();
    let withheld = names.filter(|it| copy.get(it).is_none()).map(|it| format!("/{it}"));
    catalogue.add(&version, copy, &Vec::from_iter(withheld), 0).expect("the record is a scan")
}

/// Returns a catalogue in which `uy` has one gun and a contested object, and `br` has two guns.
fn catalogue() -> (Catalogue, ScanKey) {
    let mut catalogue = Catalogue::default();
    let guns = [at("gun", 0), at("gun", 100)];
    let mut agreed = drawn(&[(ANA, &guns), (BEN, &guns)]);
    add(&mut catalogue, "uy", 1, &agreed);
    add(&mut catalogue, "uy", 2, &drawn(&[(ANA, &[at("gun", 0)]), (BEN, &[at("drill", 10)])]));
    add(&mut catalogue, "uy", 3, &blank());
    add(&mut catalogue, "br", 1, &agreed);
    agreed["nature"] = "staged".into();
    let last = add(&mut catalogue, "br", 2, &agreed);
    (catalogue, last)
}

#[test]
fn pages_list_each_matching_scan_once() {
    let (catalogue, _) = catalogue();
    let mut seen = Vec::new();
    let mut after = None::<ScanKey>;
    for (count, has_next) in [(2, true), (2, true), (1, false)] {
        let page = catalogue.page(&tables(), &ScanFilter::default(), after.as_ref(), 2);
        assert_eq!((page.scans.len(), page.next.is_some(), page.total), (count, has_next, 5));
        seen.extend(page.scans.into_iter().map(|it| format!("{}{}", it.member, &it.id[1..2])));
        after = page.next.map(|it| it.parse().unwrap());
    }
    assert_eq!(seen, ["br1", "br2", "uy1", "uy2", "uy3"]);

    let total = |filter| catalogue.page(&tables(), &filter, None, 5).total;
    let all = ScanFilter::default;
    assert_eq!(total(ScanFilter { label: Some("drill".into()), ..all() }), 1);
    assert_eq!(
        total(ScanFilter {
            review: Some(ReviewState::Reviewed),
            member: Some("br".into()),
            ..all()
        }),
        2
    );
    assert_eq!(total(ScanFilter { nature: "staged".parse().ok(), ..all() }), 1);
    assert_eq!(total(ScanFilter { threat: Some("narcotics".into()), ..all() }), 5);
    assert_eq!(total(ScanFilter { threat: Some("none".into()), ..all() }), 0);
    let first = &catalogue.page(&tables(), &all(), None, 1).scans[0];
    assert_eq!(first.cover.as_ref().unwrap().format, "png", "the first image is a UFF file");
}

#[test]
fn the_report_counts_images_with_a_consensus_and_finds_gaps() {
    let (mut catalogue, last) = catalogue();
    let report = catalogue.report(&tables(), "uy", 20);
    let narcotics = &report.threats[0];
    assert_eq!((report.images, narcotics.own, narcotics.real, narcotics.staged), (10, 6, 8, 2));
    let [drill, gun] = &report.labels[..] else { panic!("{:?}", report.labels) };
    assert_eq!((drill.own, drill.objects, drill.unanimous, drill.gap), (0, 1, 0, false));
    assert_eq!((gun.own, gun.partners[0].images, gun.partners[0].real, gun.gap), (1, 2, 1, true));
    let own = &report.agreement[1];
    assert_eq!((own.scans, own.objects, own.unanimous, own.overlap), (2, 3, 2, 2.5 / 3.0));
    assert!(
        !catalogue.report(&tables(), "uy", 1).labels[1].gap
            && !catalogue.report(&tables(), "br", 20).labels[1].gap
    );

    catalogue.remove(&last);
    assert!(!catalogue.has("br", last.id) && !catalogue.report(&tables(), "uy", 20).labels[1].gap);
}

#[test]
fn a_label_with_another_meaning_is_another_class() {
    let (mut catalogue, _) = catalogue();
    add(&mut catalogue, "pe", 1, &drawn(&[(ANA, &[at("gun", 0)]), (BEN, &[at("gun", 0)])]));
    let report = catalogue.report(&tables(), "uy", 20);
    let [_, pistol, glue_gun] = &report.labels[..] else { panic!("{:?}", report.labels) };
    assert_eq!((pistol.label.as_str(), pistol.partners.len()), ("gun", 1));
    assert!(glue_gun.label.starts_with("gun (pe/"), "{glue_gun:?}");
    assert_eq!(glue_gun.description.as_deref(), Some("Glue gun"));

    let owners = |label: &str| {
        let filter = ScanFilter { label: Some(label.into()), ..ScanFilter::default() };
        let scans = catalogue.page(&tables(), &filter, None, 9).scans;
        assert!(scans.iter().all(|it| it.labels.iter().any(|it| it == label)));
        Vec::from_iter(scans.into_iter().map(|it| it.member))
    };
    assert_eq!(owners("gun"), ["br", "br", "uy", "uy"]);
    assert_eq!(owners(&glue_gun.label), ["pe"]);
}

#[test]
fn filters_find_answers_file_names_links_and_unknown_threats() {
    let mut catalogue = Catalogue::default();
    let result = RecordId([7; 16]);
    let mut clean = drawn(&[(ANA, &[]), (BEN, &[])]);
    clean["goods"] = json!({});
    clean["file_name"] = "Día 1/TRUCK.png".into();
    add(&mut catalogue, "uy", 1, &clean);
    let mut marked = drawn(&[(ANA, &[at("gun", 0)]), (CAT, &[at("gun", 0)])]);
    marked["goods"] = json!({"irregularities": []});
    marked["control_result"] = result.to_string().into();
    add(&mut catalogue, "uy", 2, &marked);

    let ids = |filter| {
        let scans = catalogue.page(&tables(), &filter, None, 9).scans;
        String::from_iter(scans.iter().map(|it| &it.id[1..2]))
    };
    let all = ScanFilter::default;
    assert_eq!(ids(ScanFilter { annotated_by: Some((BEN.into(), true)), ..all() }), "1");
    assert_eq!(ids(ScanFilter { annotated_by: Some((BEN.into(), false)), ..all() }), "2");
    assert_eq!(ids(ScanFilter { reference: Some("DÍA 1/truck".into()), ..all() }), "1");
    assert_eq!(ids(ScanFilter { control_result: Some(result), ..all() }), "2");
    assert_eq!(ids(ScanFilter { threat: Some("none".into()), ..all() }), "1");
    assert_eq!(ids(ScanFilter { threat: Some("unknown".into()), ..all() }), "2");
}

#[test]
fn a_minoritys_object_makes_no_clean_scan_whatever_is_withheld() {
    let mut scan = drawn(&[(ANA, &[]), (BEN, &[]), (CAT, &[at("gun", 0)])]);
    scan["goods"] = json!({"irregularities": []});
    for (withheld, state) in [
        ("place", ReviewState::Contested),
        ("answers", ReviewState::Contested),
        ("annotations", ReviewState::None),
    ] {
        let mut copy = scan.clone();
        copy.as_object_mut().unwrap().remove(withheld);
        let mut catalogue = Catalogue::default();
        add_copy(&mut catalogue, ("pe", 1), &scan, &copy);
        let outline = &catalogue.page(&tables(), &ScanFilter::default(), None, 1).scans[0];
        assert_eq!((outline.review, outline.clean), (state, false), "{withheld}");
    }
}

#[test]
fn the_order_of_the_scores_has_pages_and_ignores_the_score_of_other_images() {
    let mut catalogue = Catalogue::default();
    let mut scores = ScanScores { member: "uy".into(), ..ScanScores::default() };
    for (id, value, images) in [(1, 0.2, &blank()), (2, 0.9, &json!({})), (3, 0.7, &blank())] {
        add(&mut catalogue, "uy", id, &blank());
        let score = ScanScore { model: "images/1".into(), label: "gun".into(), value };
        scores
            .by_scan
            .insert(RecordId([id; 16]), StoredScore { score, images: images_key(images) });
    }
    let filter =
        ScanFilter { order: ScanOrder::Score, scores: scores.into(), ..Default::default() };
    let mut after = None;
    let values = [0; 3].map(|_| {
        let mut page = catalogue.page(&tables(), &filter, after.as_ref(), 1);
        after = page.next.map(|it| it.parse::<ScanKey>().unwrap());
        page.scans.remove(0).score.map(|it| it.value)
    });
    assert_eq!((values, after), ([Some(0.7), Some(0.2), None], None));
}

#[test]
fn practice_has_mostly_clean_scans_and_only_permitted_ones_with_a_right_answer() {
    let scan = |goods: Value, answers: &[&[precinto_library::Drawn]]| {
        let mut scan = drawn(&Vec::from_iter([ANA, BEN].into_iter().zip(answers.iter().copied())));
        scan["goods"] = goods;
        scan["images"][0]["format"] = "png".into();
        scan
    };
    let gun = [at("gun", 0)];
    let clean = scan(json!({}), &[&[], &[]]);
    let mut catalogue = Catalogue::default();
    let mut permit = |id: u8, document: &Value| {
        let key = add(&mut catalogue, "uy", id, document);
        catalogue.permit_practice(&key, id != 200);
        catalogue.set_results(&key, ScanResults { is_open: id == 201, ..Default::default() });
    };
    (0..30).chain([200, 201]).for_each(|id| permit(id, &clean));
    (30..60).for_each(|id| permit(id, &scan(json!({}), &[&gun, &gun])));
    permit(202, &scan(json!({}), &[&gun, &[]]));
    permit(203, &scan(json!({}), &[&[]]));
    permit(204, &scan(json!({"irregularities": ["firearms"]}), &[&[], &[]]));
    let threat_counts = [0, 1, 2, 3, 4].map(|seed| {
        let filter = ScanFilter { order: ScanOrder::Practice(seed), ..Default::default() };
        let page = catalogue.page(&tables(), &filter, None, 20);
        assert_eq!((page.total, page.scans.len(), page.next), (60, 20, None));
        page.scans.iter().filter(|it| !it.clean).count()
    });
    assert_eq!(threat_counts, [2, 3, 4, 5, 6]);
}
