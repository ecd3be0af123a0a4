//! Each shape changes what the overview says, and leaves the records valid and the truth unchanged.

use precinto_sample::{Shape, write_sample};

use super::*;

fn shaped(member: &str, control_results: u64, shapes: &[Shape]) -> Sample {
    sample(member, control_results, 0).with_shapes(shapes)
}

#[test]
fn shaped_samples_are_valid_and_keep_the_truth() {
    let checker = Checker::new(Tables::default());
    let now_ms = options("", 0, 0).until.start_ms();
    let schema = include_str!("../../../../schemas/declaration/2.json");
    let schema = jsonschema::validator_for(&serde_json::from_str(schema).unwrap()).unwrap();
    for member in MEMBERS {
        let shaped = shaped(member, 200, &Shape::ALL);
        assert!(shaped.truth().eq(sample(member, 200, 0).truth()), "{member}");
        for text in shaped.control_results().chain(shaped.corrections()) {
            let schema = Schema::newest(RecordType::ControlResult);
            assert_eq!(checker.check(schema, text.as_bytes(), now_ms).err(), None, "{text}");
        }
        assert!(parsed(shaped.declarations().take(100)).iter().all(|it| schema.is_valid(it)));
    }
}

#[test]
fn hit_rates_differ_severalfold_except_in_random_controls() {
    let results = |member| {
        let options = Options { declarations: 40_000, ..options(member, 4_000, 0) };
        let sample = Sample::new(options).unwrap().with_shapes(&[Shape::UnequalHitRates]);
        parsed(sample.control_results())
    };
    let informed = results("br-rfb");
    let blind = results("uy-dna");
    let high = rate(informed.iter());
    let low = rate(blind.iter());
    assert!(high > 3 * low && (55..=85).contains(&high), "{high} and {low} of a thousand");
    let random = rate(informed.iter().filter(|it| it["selection"]["reason"] == "random"));
    assert!(2 * random < high, "{random} of a thousand");
}

#[test]
fn the_written_exchange_rates_convert_national_amounts_back() {
    let folder = tempfile::tempdir().unwrap();
    let shapes = [Shape::NationalCurrencies];
    let manifest = write_sample(&shaped("uy-dna", 0, &shapes), folder.path()).unwrap();
    assert_eq!(manifest.shapes, ["national-currencies"]);
    let table = fs::read_to_string(folder.path().join("exchange-rates.csv")).unwrap();
    let rates: BTreeMap<_, _> = table.lines().filter_map(|it| it.split_once(',')).collect();
    assert!(table.starts_with("currency,per USD\n"));
    let mut currencies = BTreeSet::new();
    for member in MEMBERS {
        let [plain, national] =
            [&[][..], &shapes].map(|it| parsed(shaped(member, 1, it).declarations()).remove(0));
        for field in ["price", "value", "taxes"] {
            let [dollars, money] = [&plain, &national].map(|it| &it["lines"][0][field]);
            let amount = |it: &Value| it["amount"].as_str().unwrap().parse::<f64>().unwrap();
            let currency = money["currency"].as_str().unwrap();
            let rate: f64 = rates[currency].parse().unwrap();
            assert!((amount(money) / rate - amount(dollars)).abs() < 0.01, "{money} {dollars}");
            currencies.insert(currency.to_owned());
        }
    }
    assert_eq!(currencies.len(), MEMBERS.len());
}

#[test]
fn revenue_findings_state_the_recovered_amount_in_the_national_currency() {
    let results = parsed(shaped("pe-sunat", 2_000, &[Shape::NationalCurrencies]).control_results());
    let revenue = ["undervaluation", "wrong-origin", "wrong-hs", "wrong-weight"];
    let (with, without): (Vec<_>, Vec<_>) = results
        .iter()
        .partition(|result| revenue.iter().any(|it| result["irregularities"][0]["type"] == *it));
    assert!(with.len() > 20 && with.iter().all(|it| it["recovered"]["currency"] == "PEN"));
    assert!(without.iter().all(|it| it.get("recovered").is_none()));
    assert!(results.iter().all(|it| !it.to_string().contains("USD")));
}

#[test]
fn a_third_of_the_goods_get_mostly_documentary_checks() {
    let results = parsed(shaped("uy-dna", 4_000, &[Shape::DocumentaryChecks]).control_results());
    let mut by_goods = BTreeMap::<&str, (usize, usize)>::new();
    for result in results.iter().filter(|it| lines(it).len() == 1) {
        let (all, documentary) =
            by_goods.entry(result["lines"][0]["hs"].as_str().unwrap()).or_default();
        *all += 1;
        *documentary += usize::from(result["author"]["method"] == "documents");
    }
    let mostly = by_goods.values().filter(|(all, documentary)| 2 * documentary > *all).count();
    assert!(mostly.abs_diff(by_goods.len() / 3) <= 1, "{by_goods:?}");
}

#[test]
fn a_declaration_and_its_result_lack_the_same_fields() {
    let options = Options { declarations: 2_000, ..options("cl-sna", 2_000, 0) };
    let sample = Sample::new(options).unwrap().with_shapes(&[Shape::AbsentFields]);
    let absent = |record: &Value| {
        let pointers = [
            "/place",
            "/route/departure",
            "/lines/0/origin",
            "/lines/0/net_mass",
            "/lines/0/value",
        ];
        let operators = record["operators"].as_array().unwrap();
        let roles = ["importer", "exporter", "declarant"];
        let roles = roles.into_iter().filter(|role| operators.iter().all(|it| it["role"] != *role));
        let is_heading = record["lines"][0]["hs"].as_str().unwrap().len() == 4;
        let fields = pointers.into_iter().filter(|it| record.pointer(it).is_none());
        fields.chain(roles).chain(is_heading.then_some("hs")).collect::<Vec<_>>()
    };
    let mut counts = BTreeMap::<&str, u32>::new();
    let results = parsed(sample.control_results());
    for (declaration, result) in parsed(sample.declarations()).iter().zip(&results) {
        assert_eq!(absent(declaration), absent(result));
        for field in absent(result) {
            *counts.entry(field).or_default() += 1;
        }
    }
    assert!(counts.len() == 9 && counts.values().all(|it| (65..=135).contains(it)), "{counts:?}");
}

#[test]
fn a_late_history_is_entered_at_one_moment() {
    let sample = shaped("uy-dna", 500, &[Shape::LateEntry]);
    let results = parsed(sample.control_results().chain(sample.corrections()));
    assert!(results.iter().all(|it| it["entered"] == "2025-12-31T21:00:00-03:00"));
}

#[test]
fn only_one_member_omits_the_lines_of_clean_results() {
    let shapes = [Shape::DetailsWithFindings];
    let results = parsed(shaped("uy-dna", 500, &shapes).control_results());
    assert!(rate(results.iter()) > 0);
    assert!(
        results.iter().all(|it| it.get("lines").is_some() == it.get("irregularities").is_some())
    );
    assert!(
        shaped("br-rfb", 50, &shapes)
            .control_results()
            .eq(sample("br-rfb", 50, 0).control_results())
    );
}
