//! Tests that samples are valid records, are deterministic, and have their documented properties.

#[path = "sample/conveyances.rs"]
mod conveyances;
#[path = "sample/shapes.rs"]
mod shapes;

use std::{
    assert_matches,
    collections::{BTreeMap, BTreeSet},
    fs,
    sync::LazyLock,
};

use precinto_protocol::{aeo::Date, hash::sha256};
use precinto_records::{Checker, RecordType, Schema, Tables};
use precinto_sample::{Options, PlantedPattern, Sample, SampleError, write};
use serde_json::Value;

const MEMBERS: [&str; 12] = [
    "ar-arca", "bo-an", "br-rfb", "cl-sna", "co-dian", "cr-dga", "ec-senae", "gt-sat", "mx-anam",
    "pe-sunat", "py-dnit", "uy-dna",
];

/// Number of declarations for each control result.
const DECLARATIONS: u64 = 4;

/// Samples of the members that have a pattern of their own, with their control results.
static MEMBER_SAMPLES: LazyLock<Vec<(Sample, Vec<Value>)>> = LazyLock::new(|| {
    let members = ["br-rfb", "cl-sna", "pe-sunat", "uy-dna"].into_iter();
    let learner = |member| {
        let sample = sample(member, 8_000, 0);
        let records = parsed(sample.control_results());
        (sample, records)
    };
    members.map(learner).collect()
});

fn options(member: &str, control_results: u64, images: u64) -> Options {
    let [from, until] = ["2025-01-01", "2026-01-01"].map(|day| Date::parse(day).expect("a date"));
    let declarations = DECLARATIONS * control_results;
    Options { seed: 1, member: member.into(), from, until, declarations, control_results, images }
}

fn sample(member: &str, control_results: u64, images: u64) -> Sample {
    Sample::new(options(member, control_results, images)).expect("a member of the world")
}

fn parsed(documents: impl Iterator<Item = String>) -> Vec<Value> {
    documents.map(|text| serde_json::from_str(&text).expect("JSON")).collect()
}

fn lines(record: &Value) -> &[Value] {
    record["lines"].as_array().expect("a list of lines")
}

/// Returns the number of irregular records per thousand.
fn rate<'r>(records: impl Iterator<Item = &'r Value>) -> usize {
    let irregular: Vec<bool> = records.map(|it| it.get("irregularities").is_some()).collect();
    assert!(!irregular.is_empty());
    1_000 * irregular.iter().filter(|it| **it).count() / irregular.len()
}

#[test]
fn all_records_of_all_members_are_valid() {
    let checker = Checker::new(Tables::default());
    // Validate as a node would on the day after the sample's period.
    let now_ms = options("", 0, 0).until.start_ms();
    let check = |record_type, text: String| {
        let checked = checker.check(Schema::newest(record_type), text.as_bytes(), now_ms);
        assert_eq!(checked.err(), None, "{text}");
    };
    for member in MEMBERS {
        let sample = sample(member, 300, 3);
        for text in sample.control_results().chain(sample.corrections()) {
            check(RecordType::ControlResult, text);
        }
        sample.scans().for_each(|scan| check(RecordType::ReferenceData, scan.record));
        sample.companies(11).into_iter().for_each(|it| check(RecordType::Aeo, it.record));
        sample.documents().into_iter().for_each(|it| check(RecordType::Document, it.record));
    }
}

#[test]
fn demo_scans_are_valid_and_cover_every_review_state() {
    let checker = Checker::new(Tables::default());
    let now_ms = options("", 0, 0).until.start_ms();
    for (member, narcotics) in [("uy-dna", 1), ("cl-sna", 4), ("pe-sunat", 7)] {
        let mut records = Vec::new();
        for scan in sample(member, 0, 24).demo_scans() {
            let schema = Schema::newest(RecordType::ReferenceData);
            let checked = checker.check(schema, scan.record.as_bytes(), now_ms);
            let image = checked.unwrap();
            let threats = image.reference_facts().unwrap().categories;
            assert_eq!(threats.is_empty(), scan.confirmation.is_none());
            if let Some(text) = scan.confirmation {
                let schema = Schema::newest(RecordType::ControlResult);
                let result = checker.check(schema, text.as_bytes(), now_ms).unwrap();
                assert_eq!(result.control_facts().unwrap().categories, threats);
                assert!(result.identifiers().contains(&image.identifiers()[0]));
                assert!(result.time_ms() - image.time_ms() < 5 * 86_400_000);
            }
            records.push(scan.record);
        }
        let count = |parts: &[&str]| {
            records.iter().filter(|record| parts.iter().all(|it| record.contains(it))).count()
        };
        assert_eq!(count(&[r#""nature":"synthetic""#]), 24);
        assert_eq!(count(&[r#""annotations""#]), 21);
        assert_eq!(count(&[r#""proposed""#]), 5);
        assert_eq!(count(&[r#""proposed""#, r#""agreement""#]), 3);
        assert_eq!(count(&[r#""agreement""#, r#""consensus""#]), 7);
        assert_eq!(count(&[r#""adjudication""#, r#""rejected""#]), 1);
        for part in [r#""polygon""#, r#""view":"top""#, r#""bit_depth":16"#] {
            assert_eq!(count(&[part]), 1, "{part}");
        }
        assert_eq!(count(&[r#""irregularities":["drugs"]"#]), narcotics, "{member}");
    }
}

#[test]
fn every_authorization_has_a_company_with_a_unique_accented_name() {
    for member in MEMBERS {
        let sample = sample(member, 0, 0);
        let rows = parsed(sample.authorizations());
        let companies = sample.companies(11);
        assert_eq!(companies[..rows.len()], sample.companies(0));
        for (row, company) in rows.iter().zip(&companies) {
            assert_eq!(row["number"], company.number);
            assert_eq!(row["identifier"], company.identifier);
        }
        let names: BTreeSet<_> = companies.iter().map(|it| &it.name).collect();
        let identifiers: BTreeSet<_> = companies.iter().map(|it| &it.identifier).collect();
        assert_eq!([names.len(), identifiers.len()], [rows.len() + 11; 2], "{member}");
        assert!(names.iter().all(|it| !it.is_ascii()), "{names:?}");
    }
}

/// The fields that are equal in a declaration and in its control result.
const SHARED: [&str; 7] =
    ["identifiers", "place", "direction", "operators", "transport_mode", "route", "hs_edition"];
const SHARED_OF_LINE: [&str; 6] = ["line", "hs", "description", "origin", "net_mass", "value"];

#[test]
fn each_control_result_has_its_own_declaration() {
    let schema = include_str!("../../../schemas/declaration/2.json");
    let schema = jsonschema::validator_for(&serde_json::from_str(schema).unwrap()).unwrap();
    for member in MEMBERS {
        let sample = sample(member, 100, 0);
        let declarations = parsed(sample.declarations());
        assert_eq!(declarations.len() as u64, 100 * DECLARATIONS);
        assert!(declarations.iter().all(|it| schema.is_valid(it)), "{member}");
        let mut declared: BTreeMap<String, &Value> =
            declarations.iter().map(|it| (it["identifiers"][0].to_string(), it)).collect();
        for result in parsed(sample.control_results()) {
            let declaration = declared.remove(&result["identifiers"][0].to_string());
            let declaration = declaration.expect("each is controlled once at most");
            for field in SHARED {
                assert_eq!(declaration[field], result[field], "{field}");
            }
            assert_eq!(lines(declaration).len(), lines(&result).len());
            for (declared, controlled) in lines(declaration).iter().zip(lines(&result)) {
                for field in SHARED_OF_LINE {
                    assert_eq!(declared[field], controlled[field], "{field}");
                }
            }
            // Both times are in the administration's zone, so they can be compared as text.
            assert!(declaration["accepted"].as_str() <= result["controlled"].as_str());
        }
    }
}

/// Targeted controls overstate the rate of irregularities, while random controls reflect all
/// declarations.
#[test]
fn random_controls_reflect_the_true_rate() {
    let truth: usize = MEMBER_SAMPLES.iter().map(|(sample, _)| sample.truth().count()).sum();
    let all = || MEMBER_SAMPLES.iter().flat_map(|(_, records)| records);
    let irregular = 1_000 * truth / (DECLARATIONS as usize * all().count());
    let (suspected, random): (Vec<_>, Vec<_>) =
        all().partition(|it| it["selection"].get("suspicions").is_some());
    let suspected = rate(suspected.into_iter());
    let random = rate(random.into_iter());
    // Controls detect three quarters of the irregularities.
    assert!(random.abs_diff(irregular * 3 / 4) <= 5, "{random}, and {irregular} in truth");
    assert!(suspected > irregular, "{suspected}, and {irregular} in truth");
}

#[test]
fn operators_in_control_results_are_on_the_list() {
    let sample = sample("uy-dna", 2_000, 0);
    let listed: BTreeMap<String, String> = parsed(sample.authorizations())
        .into_iter()
        .map(|it| (it["number"].to_string(), it["identifier"].to_string()))
        .collect();
    assert_eq!(listed.len(), 50);
    let mut met = 0;
    for record in parsed(sample.control_results()) {
        let operators = record["operators"].as_array().unwrap();
        for pair in operators.windows(2).filter(|pair| pair[1]["scheme"] == "aeo") {
            if pair[0]["scheme"] == "uy-rut" {
                assert_eq!(listed[&pair[1]["value"].to_string()], pair[0]["value"].to_string());
                met += 1;
            }
        }
    }
    assert!(met > 100);
}

#[test]
fn findings_are_rare_and_rarer_among_random_controls() {
    for (_, records) in MEMBER_SAMPLES.iter() {
        let random = records.iter().filter(|it| it["selection"]["reason"] == "random");
        let all = rate(records.iter());
        let random = rate(random);
        assert!((20..=50).contains(&all), "{all} of a thousand");
        assert!(random < all, "{random} of a thousand random ones, {all} of all");
    }
}

/// The consignments that match a pattern in the manifest are often irregular, unless the pattern is
/// an innocent one.
#[test]
fn planted_patterns_can_be_found() {
    for (sample, records) in MEMBER_SAMPLES.iter() {
        for planted in sample.planted_patterns() {
            let rate = rate(records.iter().filter(|record| fits(&planted, record)));
            let innocent = planted.irregular_per_mille < 20;
            assert!(if innocent { rate < 60 } else { rate > 150 }, "{}: {rate}", planted.name);
        }
    }
}

fn fits(planted: &PlantedPattern, record: &Value) -> bool {
    let Some(line) = lines(record).iter().find(|it| it["hs"] == planted.hs) else { return false };
    record["route"]["departure"] == planted.departure
        && planted.via.is_none_or(|via| record["route"]["via"][0] == via)
        && planted.exporter.iter().all(|it| record["operators"][0]["value"] == **it)
        && (planted.price_percent == 100 || cents_of_a_kilogram(line) < 25_000)
        && record["controlled"].as_str() >= Some(planted.since.as_str())
}

fn cents_of_a_kilogram(line: &Value) -> u64 {
    let digits = |value: &Value| value.as_str().expect("a decimal").replace('.', "");
    let number = |value| digits(value).parse::<u64>().expect("digits");
    number(&line["value"]["amount"]) / number(&line["net_mass"])
}

#[test]
fn a_fifth_of_the_declarations_have_two_to_four_lines_of_different_goods() {
    let mut by_count = [0; 4];
    for declaration in parsed(sample("uy-dna", 1_000, 0).declarations()) {
        let lines = lines(&declaration);
        by_count[lines.len() - 1] += 1;
        let goods: BTreeSet<_> = lines.iter().map(|it| it["hs"].as_str()).collect();
        assert_eq!(goods.len(), lines.len(), "{declaration}");
        for (number, line) in (1..).zip(lines) {
            assert_eq!(line["line"], number);
            assert_eq!(line["origin"], declaration["route"]["departure"]);
        }
    }
    // The sample has 4,000 declarations.
    assert!((3_080..=3_360).contains(&by_count[0]), "{by_count:?}");
    assert!(by_count.iter().all(|count| *count > 100), "{by_count:?}");
}

#[test]
fn a_finding_names_the_only_wrong_line_and_agrees_with_the_truth() {
    let mut named = BTreeSet::new();
    for (sample, records) in MEMBER_SAMPLES.iter() {
        // A declaration's reference counts from 1, and its UCR from 0.
        let number = |text: &Value, digits: usize| {
            let text = text.as_str().unwrap();
            text[text.len() - digits..].parse::<u64>().unwrap()
        };
        let truth = parsed(sample.truth());
        let truth: BTreeMap<_, _> =
            truth.iter().map(|it| (number(&it["reference"], 6) - 1, it)).collect();
        for record in records {
            let is_wrong = |line: &&Value| {
                let mut verdicts = line["checked"].as_object().into_iter().flatten();
                verdicts.any(|(_, it)| it["verdict"] == "wrong")
            };
            let wrong: Vec<_> =
                lines(record).iter().filter(is_wrong).map(|it| &it["line"]).collect();
            let finding = &record["irregularities"][0];
            assert_eq!(wrong, Vec::from_iter(finding.get("line")), "{record}");
            if !finding.is_null() {
                let truth = truth[&number(&record["identifiers"][0]["value"], 8)];
                assert_eq!(
                    (&truth["irregularity"], &truth["line"]),
                    (&finding["type"], &finding["line"])
                );
                assert_ne!(
                    finding.get("line").is_some(),
                    finding.get("concealment").is_some(),
                    "{record}"
                );
                named.extend(finding["line"].as_u64());
            }
        }
    }
    assert_eq!(named, BTreeSet::from([1, 2, 3, 4]));
}

#[test]
fn repeat_offenders_have_more_findings_across_goods() {
    for (sample, records) in MEMBER_SAMPLES.iter() {
        let offenders = sample.repeat_offenders();
        let involves = |record: &Value, role: &str| {
            let operators = record["operators"].as_array().unwrap();
            let mut in_role = operators.iter().filter(|it| it["role"] == role);
            in_role.any(|it| {
                offenders
                    .iter()
                    .any(|listed| listed.role == role && it["value"] == listed.identifier)
            })
        };
        let others = rate(
            records.iter().filter(|it| !involves(it, "importer") && !involves(it, "declarant")),
        );
        for (role, count) in [("importer", 6), ("declarant", 1)] {
            assert_eq!(offenders.iter().filter(|it| it.role == role).count(), count);
            let theirs = || records.iter().filter(|it| involves(it, role));
            assert!(
                2 * rate(theirs()) > 3 * others,
                "{role}: {}, others: {others}",
                rate(theirs())
            );
            let findings = theirs().filter(|it| it.get("irregularities").is_some());
            let goods: BTreeSet<_> = findings.map(|it| it["lines"][0]["hs"].as_str()).collect();
            assert!(goods.len() >= 8, "{role}: {goods:?}");
        }
    }
}

#[test]
fn members_of_one_world_meet_the_same_exporters_and_containers() {
    let [chile, uruguay] = ["cl-sna", "uy-dna"].map(|member| sample(member, 2_000, 0));
    let shared = |sample: &Sample| {
        sample.planted_patterns().into_iter().filter(|it| it.shared).collect::<Vec<_>>()
    };
    assert_eq!(shared(&chile), shared(&uruguay));
    let containers = |sample: &Sample| -> BTreeSet<String> {
        let records = parsed(sample.control_results());
        let containers = records.iter().flat_map(|it| it["identifiers"].as_array().unwrap());
        let containers = containers.filter(|it| it["scheme"] == "container");
        containers.map(|it| it["value"].to_string()).collect()
    };
    assert!(containers(&chile).intersection(&containers(&uruguay)).count() > 100);
}

#[test]
fn corrections_are_new_versions_of_what_was_filed() {
    let sample = sample("br-rfb", 3_000, 0);
    let reference = |record: Value| (record["reference"].to_string(), record);
    let first: BTreeMap<String, Value> =
        parsed(sample.control_results()).into_iter().map(reference).collect();
    let corrections: Vec<_> = parsed(sample.corrections()).into_iter().map(reference).collect();
    assert!(corrections.len() > 10);
    for (reference, corrected) in corrections {
        let first = &first[&reference];
        assert_ne!(*first, corrected);
        for same in ["controlled", "identifiers", "lines/0/hs", "operators", "author/pseudonym"] {
            let pointer = format!("/{same}");
            assert_eq!(first.pointer(&pointer), corrected.pointer(&pointer), "{reference} {same}");
        }
    }
}

/// The digest of the sample in the next test. Update it when the output changes on purpose.
const DIGEST: &str = "b6ba2cd0c46666b38680aa5f8e41338443ff741c2a233b77bbcf91a881c4ce73";

#[test]
fn the_same_seed_writes_the_same_bytes() {
    let folder = tempfile::tempdir().unwrap();
    let manifest = write(options("uy-dna", 400, 3), folder.path()).unwrap();
    assert_eq!((manifest.control_results, manifest.images), (400, 3));
    let read = |name: &str| fs::read(folder.path().join(name)).unwrap();
    let content = [
        "reference-data.jsonl",
        "manifest.json",
        "operators.jsonl",
        "declarations.jsonl",
        "truth.jsonl",
        "control-results.jsonl",
        "corrections.jsonl",
    ]
    .map(read);
    // The records have the digests of the images, which name the files.
    for line in String::from_utf8(content[0].clone()).unwrap().lines() {
        let record: Value = serde_json::from_str(line).unwrap();
        let digest = record["images"][0]["sha256"].as_str().unwrap();
        let image = read(&format!("images/{digest}.png"));
        assert_eq!(sha256(&[&image]).to_hex(), digest);
    }
    assert_eq!(sha256(&content.each_ref().map(Vec::as_slice)).to_hex(), DIGEST);

    let again = write(options("uy-dna", 400, 3), folder.path());
    assert_matches!(again, Err(SampleError::NotEmpty(_)));
}

#[test]
fn invalid_options_are_refused() {
    for member in ["", "ñandú", "cn-gacc", "xx"] {
        let refused = Sample::new(options(member, 1, 0)).unwrap_err();
        assert_eq!(refused.code(), "unknown-member", "{member}");
    }
    let good = options("uy-dna", 1, 0);
    let empty = Options { until: good.from, ..good.clone() };
    assert_eq!(Sample::new(empty).unwrap_err().code(), "empty-time");
    let few = Options { declarations: 0, ..good };
    assert_eq!(Sample::new(few).unwrap_err().code(), "too-few-declarations");
}
