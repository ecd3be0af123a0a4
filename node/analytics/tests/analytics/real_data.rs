//! Valid results that are shaped unlike the samples, each with the ranking that an analyst expects.

use std::sync::Arc;

use precinto_analytics::{
    Consignment, Correlation, DriftMonitor, ExchangeRates, History, Input, Model, Parameters,
    PublishedTables, References, Score, Threat, TrainingError, TrainingOutput, TrainingSet,
    backdate_imported,
};
use serde_json::{Value, json};

use crate::{OWN, chance, history_of, input, result, set_of, train, warnings};

const RICE: &str = "100630";
const COFFEE: &str = "090111";
const CIGARETTES: &str = "240220";
const TIMBER: &str = "440710";
const BOOKS: &str = "490199";
const SHOES: &str = "640399";

fn importer(number: u32) -> Value {
    json!([{"role": "importer", "scheme": "tin", "value": format!("NZ70{number}")}])
}

/// An import of 1,000 kg for 20,000 USD, accepted after all results.
fn declaration(hs: &str) -> Value {
    json!({
        "accepted": "2026-01-05T10:00:00Z", "direction": "import", "hs_edition": "2022",
        "operators": importer(1),
        "lines": [{"line": 1, "hs": hs, "origin": "CN", "net_mass": "1000",
                   "value": {"amount": "20000", "currency": "USD"}}],
    })
}

fn with(mut document: Value, place: &str, value: impl Into<Value>) -> Value {
    *document.pointer_mut(place).unwrap() = value.into();
    document
}

/// Returns the random controls of one year. `goods` gives each one's declaration and chance of a
/// finding.
fn year(count: u32, goods: impl Fn(u32) -> (Value, f64)) -> Vec<Value> {
    let control = |number| {
        let (mut declaration, rate) = goods(number);
        let mut control = result(number, number * 360 / count, 0, chance("found", number) < rate);
        if declaration["operators"] == importer(1) {
            declaration["operators"] = importer((chance("importer", number) * 20.0) as u32);
        }
        control.as_object_mut().unwrap().append(declaration.as_object_mut().unwrap());
        control["selection"] = json!({"reason": "random"});
        control
    };
    (0..count).map(control).collect()
}

fn own(documents: &[Value]) -> Vec<Input> {
    let mut inputs: Vec<_> = documents.iter().map(|it| input(OWN, it)).collect();
    backdate_imported(inputs.iter_mut().map(|it| &mut it.result));
    inputs
}

/// A model, with the results that it was trained on.
struct Border {
    set: TrainingSet,
    trained: TrainingOutput,
    history: History,
}

impl Border {
    fn new(inputs: &[Input], tables: &PublishedTables) -> Border {
        let references = Arc::new(References::new(tables));
        let set = TrainingSet::new(OWN, inputs.to_vec(), references.clone(), usize::MAX).unwrap();
        let mut history = history_of(inputs);
        crate::set_references(&mut history, references);
        Border { trained: train(&set), set, history }
    }

    fn of(documents: &[Value]) -> Border {
        Border::new(&own(documents), &PublishedTables::default())
    }

    fn explain(&self, declaration: &Value) -> Score {
        let model = Model::read(&self.trained.file).unwrap();
        let declaration = Consignment::of_declaration(declaration, OWN);
        self.history.scorer(&model, OWN).score(&model, &declaration, 26)
    }

    fn score(&self, declaration: &Value) -> f64 {
        self.explain(declaration).score
    }

    fn warns(&self, code: &str) -> bool {
        warnings(&self.set, &self.trained).iter().any(|it| it == code)
    }
}

fn risky_cigarettes(number: u32) -> (Value, f64) {
    if number.is_multiple_of(10) {
        (declaration(CIGARETTES), 0.9)
    } else {
        (declaration(RICE), 0.03)
    }
}

#[test]
fn an_imported_history_trains_the_model_of_timely_entries() {
    let timely = year(400, risky_cigarettes);
    let late = |it: &Value| with(it.clone(), "/entered", "2026-06-01T00:00:00Z");
    let imported = Border::of(&timely.iter().map(late).collect::<Vec<_>>());
    let timely = Border::of(&timely);
    assert!(imported.trained.file == timely.trained.file);
    assert!(imported.warns("assumed-entry") && !timely.warns("assumed-entry"));
    assert!(imported.score(&declaration(CIGARETTES)) > 0.7);
    assert!(imported.score(&declaration(RICE)) < 0.1);
}

#[test]
fn clean_checks_of_documents_count() {
    let mut results = year(900, |number| match number % 9 {
        0..6 => (declaration(BOOKS), 0.027),
        6 => (declaration(CIGARETTES), 0.3),
        _ => (declaration(RICE), 0.02),
    });
    for it in results.iter_mut().filter(|it| it["lines"][0]["hs"] == BOOKS) {
        it["controls"] = json!(["10"]);
        it["result"] = if it["result"] == "A1" { "A2" } else { "A5" }.into();
    }
    let border = Border::of(&results);
    let books = border.explain(&declaration(BOOKS));
    assert!(books.score < 0.6 * border.score(&declaration(CIGARETTES)), "{books:?}");
    let reason = books.reasons.iter().find(|it| it.feature.starts_with("rate_hs")).unwrap();
    assert_eq!(reason.controls, 600);
}

#[test]
fn an_absent_importer_scores_like_an_unknown_one() {
    let of = |operators| with(declaration(SHOES), "/operators", operators);
    let border = Border::of(&year(400, |number| match number % 10 {
        0 => (of(importer(999)), 0.9),
        _ => (declaration(SHOES), 0.03),
    }));
    let [offender, unknown, absent] =
        [importer(999), importer(555), json!([])].map(|it| border.explain(&of(it)));
    assert!(offender.score > 3.0 * unknown.score, "{offender:?} {unknown:?}");
    assert_eq!((absent.score, absent.absent), (unknown.score, vec!["importer"]));
    assert!(unknown.absent.is_empty());
}

#[test]
fn an_omission_does_not_clear_risky_goods() {
    let border = Border::of(&year(400, risky_cigarettes));
    let no_origin = with(declaration(CIGARETTES), "/lines/0/origin", Value::Null);
    for partial in [no_origin, declaration(&CIGARETTES[..4])] {
        let Score { score, reasons, .. } = border.explain(&partial);
        assert!(score > 0.7, "{partial}");
        assert!(reasons[0].findings > 0, "the goods are the reason, not the omission: {reasons:?}");
    }
    assert_eq!(border.explain(&declaration(&CIGARETTES[..4])).absent, ["hs"]);
}

#[test]
fn the_currency_does_not_decide_the_score() {
    let price = |amount: f64, currency: &str| {
        let value = json!({"amount": format!("{amount:.0}"), "currency": currency});
        with(declaration(SHOES), "/lines/0/value", value)
    };
    let results = own(&year(500, |number| {
        let (usual, rate) = if chance("cheap", number) < 0.12 { (6e3, 0.9) } else { (2e4, 0.02) };
        (price(usual * (0.85 + 0.3 * chance("price", number)), "USD"), rate)
    }));
    let in_base = [("USD", 1.0), ("KWD", 3.2), ("JPY", 0.00625)].map(|it| (it.0.into(), it.1));
    let rates = ExchangeRates {
        from: "2025-01-01".into(),
        base: Some("USD".into()),
        in_base: in_base.into(),
    };
    let tables = PublishedTables { exchange_rates: vec![rates], ..PublishedTables::default() };
    let border = Border::new(&results, &tables);
    let [honest, cheap] = [2e4, 6e3].map(|it| border.score(&price(it, "USD")));
    assert!(honest < 0.1 && cheap > 0.7, "{honest} {cheap}");
    assert_eq!(border.score(&price(6_250.0, "KWD")), honest);
    assert_eq!(border.score(&price(960_000.0, "JPY")), cheap);

    let border = Border::new(&results, &PublishedTables::default());
    let [low, high] = [price(6_250.0, "KWD"), price(3e6, "JPY")].map(|it| border.explain(&it));
    assert_eq!((low.score, &low.unchecked), (high.score, &vec!["value"]));
    assert!(low.score > honest && low.score < 0.4, "{low:?}");
    assert!(border.explain(&price(2e4, "USD")).unchecked.is_empty());
}

#[test]
fn lines_that_only_findings_have_predict_nothing() {
    let mut results = year(600, |it| (declaration([RICE, SHOES, BOOKS][it as usize % 3]), 0.1));
    for it in results.iter_mut().filter(|it| it["result"] == "A1") {
        it["lines"].take();
    }
    let border = Border::of(&results);
    let ignored = border.set.data_summary().ignored_fields.into_iter().map(|it| it.field);
    assert_eq!(ignored.collect::<Vec<_>>(), ["hs", "origin", "net_mass", "value"]);
    assert!(border.warns("outcome-dependent-fields"));
    assert!((0.04..0.2).contains(&border.score(&declaration(RICE))));
}

#[test]
fn directions_have_their_own_rates_and_a_correlation_links_editions() {
    let old_phones = || with(declaration("851712"), "/hs_edition", "2017");
    let export = || with(declaration(TIMBER), "/direction", "export");
    let results = own(&year(600, |number| match number % 6 {
        0 => (export(), 0.8),
        1 => (old_phones(), 0.8),
        other => (declaration([RICE, "851762"][other as usize % 2]), 0.02),
    }));
    let border = Border::new(&results, &PublishedTables::default());
    assert!(border.warns("mixed-editions"));
    let timber = border.explain(&declaration(TIMBER));
    let rate = |goods: Value| {
        let goods = Consignment::of_declaration(&goods, OWN);
        border.history.scorer_for_version(2, None, OWN).features_by_line(&goods)[0].1[6]
    };
    assert_eq!([declaration(RICE), export()].map(rate), [1.0; 2], "each direction has one origin");
    assert!(timber.score < 0.5 * border.score(&export()), "{timber:?}");
    assert!(timber.reasons.iter().all(|it| !it.feature.contains("hs") || it.controls == 0));

    let unlinked = border.explain(&old_phones());

    let changes = [("851712".into(), ["851713".into(), "851714".into()].into())].into();
    let correlations = vec![Correlation { editions: [2017, 2022], changes }];
    let border = Border::new(&results, &PublishedTables { correlations, ..Default::default() });
    assert!(!border.warns("mixed-editions"));
    let [new, old, other] =
        [declaration("851713"), old_phones(), declaration("851762")].map(|it| border.explain(&it));
    let rate = |it: &Score| it.reasons.iter().find(|it| it.feature == "rate_hs6").unwrap().value;
    assert_eq!(
        [rate(&new), rate(&old)],
        [rate(&unlinked); 2],
        "a table changes no rate of an old code"
    );
    assert!(new.score.min(old.score) > 0.5 && other.score < 0.1, "{new:?} {old:?} {other:?}");
}

#[test]
fn a_finding_without_a_line_counts_once() {
    let mut results = year(200, |_| (declaration(RICE), 0.0));
    let line = |number| json!({"line": number, "hs": format!("{number}0110"), "net_mass": "5"});
    results[100]["result"] = "A5".into();
    results[100]["lines"] = (10..70).map(line).collect();
    let set = set_of(own(&results)).unwrap();
    assert_eq!(set.data_summary().sources[0].findings, 1);
    let found: f64 = set.rows().iter().filter(|it| it.label).map(|it| it.weight).sum();
    assert!((found - 1.0).abs() < 0.05, "{found}");
    let border = Border::of(&results);
    let parcel = border.score(&with(declaration(BOOKS), "/lines/0/net_mass", "5"));
    assert!(border.warns("few-findings") && parcel < 0.3, "{parcel}");
}

#[test]
fn a_partner_with_a_high_hit_rate_changes_no_ranking() {
    let goods = [CIGARETTES, RICE, RICE, SHOES, SHOES, COFFEE];
    let mut results = own(&year(600, |number| {
        let hs = goods[number as usize % 6];
        (declaration(hs), if hs == CIGARETTES { 0.25 } else { 0.02 })
    }));
    let mut approved = Border::new(&results, &PublishedTables::default());
    let scores =
        |border: &Border| [CIGARETTES, COFFEE, TIMBER].map(|it| border.score(&declaration(it)));
    let before = scores(&approved);
    let partner = year(1_500, |number| {
        let goods = declaration([COFFEE, TIMBER][number as usize % 2]);
        (with(goods, "/operators", importer(300 + number % 19)), 0.6)
    });
    results.extend(partner.iter().map(|it| input("br-rfb", it)));
    approved.history = history_of(&results);
    for [cigarettes, coffee, timber] in
        [scores(&approved), scores(&Border::new(&results, &PublishedTables::default()))]
    {
        assert!(cigarettes > 2.0 * coffee.max(timber), "{cigarettes} {coffee} {timber}");
    }
    assert!((scores(&approved)[0] / before[0] - 1.0).abs() < 0.2);
}

#[test]
fn what_all_share_is_no_reason_and_old_findings_fade() {
    let border = Border::of(&year(1_500, |number| {
        let hs = [RICE, SHOES, CIGARETTES, COFFEE, COFFEE][number as usize % 5];
        let rate = match hs {
            SHOES if number < 600 => 0.9,
            COFFEE if number >= 1_450 => 1.0,
            SHOES | COFFEE => 0.0,
            CIGARETTES => 0.4,
            _ => 0.02,
        };
        (declaration(hs), rate)
    }));
    let coffee = border.explain(&declaration(COFFEE));
    assert!(coffee.score > border.score(&declaration(SHOES)), "{coffee:?}");
    assert!(
        coffee.reasons.iter().all(|it| !["rate_origin", "rate_direction"].contains(&it.feature))
    );
}

#[test]
fn each_threat_ranks_its_own_goods_first() {
    let goods = [(SHOES, 0.8, "undervaluation"), (COFFEE, 0.3, "drugs"), (RICE, 0.0, "")];
    let mut results =
        year(900, |it| (declaration(goods[it as usize % 3].0), goods[it as usize % 3].1));
    for (it, goods) in
        results.iter_mut().zip(goods.iter().cycle()).filter(|it| it.0["result"] == "A5")
    {
        it["irregularities"] = json!([{"type": goods.2, "severity": "major"}]);
    }
    let border = Border::of(&results);
    let [shoes, coffee] = [SHOES, COFFEE].map(|it| border.explain(&declaration(it)));
    let threats: Vec<_> = coffee.threats.iter().map(|it| it.threat).collect();
    assert_eq!(threats, [Threat::Revenue, Threat::Restricted, Threat::Narcotics]);
    let [revenue, narcotics] = [0, 2].map(|at| [shoes.threats[at].score, coffee.threats[at].score]);
    assert!(shoes.score > coffee.score && revenue[0] > 10.0 * revenue[1], "{revenue:?}");
    assert!(narcotics[1] > 10.0 * narcotics[0], "{narcotics:?}");
    let reason = &coffee.threats[2].reasons[0].text;
    assert!(reason.contains("had a finding of narcotics"), "{reason}");

    let at_stake = shoes.at_stake.unwrap();
    assert_eq!((at_stake.amount, at_stake.basis), (format!("{:.2}", 2e4 * revenue[0]), "value"));

    let random = border.trained.evaluation.as_ref().unwrap().random.as_ref().unwrap();
    let hit_rate = random.findings as f64 / random.cases as f64;
    assert!(
        random.metrics.is_some() && (random.mean_score.0 - hit_rate).abs() < 0.06,
        "{random:?}"
    );
    assert_eq!(border.trained.calibration.as_ref().unwrap().controls, 900);
}

#[test]
fn random_controls_that_the_test_leaves_out_calibrate_nothing() {
    // A rule selects every other declaration, and finds fraud that no model can see.
    let is_selected = |number: u32| number % 2 == 1;
    let mut controls = year(1_600, |number| match is_selected(number) {
        true => (declaration(RICE), 0.3),
        false => risky_cigarettes(number),
    });
    for (_, control) in (0..).zip(&mut controls).filter(|(number, _)| is_selected(*number)) {
        control["selection"] = json!({"reason": "risk-rule"});
    }
    let border = Border::of(&controls);
    assert!(border.warns("unchecked-draw") && border.trained.calibration.is_none());
    let segments = &border.trained.evaluation.unwrap().segments;
    assert!(segments.iter().all(|it| it.kind != "unbiased"), "{segments:?}");
}

/// Trains on a year of controls, of which a rule selects every third and finds much fraud. Some
/// random controls would also have met the rule, and name it from the control `named_from` on.
fn train_beside_a_rule(named_from: u32) -> Border {
    let meets_rule = |number: u32| number % 3 == 1 || number.is_multiple_of(30);
    let mut controls = year(1_500, |number| match meets_rule(number) {
        true => (declaration(CIGARETTES), 0.6),
        false => (declaration(RICE), 0.1),
    });
    for (number, control) in (0..).zip(&mut controls).filter(|(number, _)| meets_rule(*number)) {
        if number % 3 == 1 {
            control["selection"] = json!({"reason": "risk-rule", "rule": "R1"});
        } else if number >= named_from {
            control["selection"]["rule"] = "R1".into();
        }
    }
    Border::of(&controls)
}

#[test]
fn a_first_card_says_whether_its_draw_is_confirmed() {
    let outcome = |named_from| {
        let border = train_beside_a_rule(named_from);
        (border.warns("unconfirmed-draw"), border.trained.calibration.unwrap().controls)
    };
    assert_eq!(outcome(u32::MAX), (true, 1_000));
    assert_eq!(outcome(0), (false, 1_000));
    // The confirmed half of the year is enough for the calibration.
    let (is_unconfirmed, controls) = outcome(750);
    assert!(!is_unconfirmed && (490..=505).contains(&controls), "{controls}");
}

#[test]
fn the_controls_of_a_test_never_calibrate_its_holdout_model() {
    let mut controls = year(1_200, risky_cigarettes);
    let is_uncalibrated = |border: &Border| {
        border.trained.evaluation.as_ref().unwrap().random.as_ref().unwrap().uncalibrated
    };
    assert!(!is_uncalibrated(&Border::of(&controls)));
    controls[..900].iter_mut().for_each(|it| it["selection"] = json!({"reason": "officer"}));
    let border = Border::of(&controls);
    assert!(is_uncalibrated(&border));
    assert_eq!(border.trained.calibration.unwrap().controls, 300);
}

#[test]
fn a_score_says_whether_it_knows_later_results() {
    let border = Border::of(&year(400, risky_cigarettes));
    let past = with(declaration(RICE), "/accepted", "2025-06-01T10:00:00Z");
    assert_eq!(
        [past, declaration(RICE)].map(|it| border.explain(&it).later_results),
        [true, false]
    );
}

#[test]
fn results_of_one_day_teach_no_rate() {
    let same_day = |it| with(it, "/controlled", "2025-12-31T10:00:00Z");
    let results: Vec<_> = year(400, risky_cigarettes).into_iter().map(same_day).collect();
    let error = set_of(own(&results)).unwrap().train(Parameters::default(), None, &mut || ()).err();
    assert_eq!(error, Some(TrainingError::NoSplits));
    let weighed =
        |(at, it): (usize, Value)| with(it, "/lines/0/net_mass", format!("{}", 1 + at % 10));
    assert!(
        Border::of(&results.into_iter().enumerate().map(weighed).collect::<Vec<_>>())
            .warns("no-rates")
    );
}

#[test]
fn money_at_stake_follows_the_recovered_share_of_the_value_and_not_the_declared_taxes() {
    let goods = [(SHOES, 0.8, "7000"), (COFFEE, 0.8, "200"), (RICE, 0.02, "200")];
    let mut results =
        year(450, |it| (declaration(goods[it as usize % 3].0), goods[it as usize % 3].1));
    for (it, goods) in
        results.iter_mut().zip(goods.iter().cycle()).filter(|it| it.0["result"] == "A5")
    {
        it["irregularities"] = json!([{"type": "false-origin-proof", "severity": "major"}]);
        it["recovered"] = json!({"amount": goods.2, "currency": "USD"});
    }
    let border = Border::of(&results);
    for (hs, taxes, recovered) in [(SHOES, "0", 7000.0), (COFFEE, "9000", 200.0)] {
        let mut taxed = declaration(hs);
        taxed["lines"][0]["taxes"] = json!({"amount": taxes, "currency": "USD"});
        let score = border.explain(&taxed);
        let at_stake: f64 = score.at_stake.unwrap().amount.parse().unwrap();
        assert!((at_stake / score.threats[0].score - recovered).abs() < 50.0, "{hs}: {at_stake}");
    }
    let tested = &border.trained.evaluation.unwrap().money.unwrap().budgets[3];
    assert!(tested.at_stake.0 > 0.2 && tested.at_stake > tested.value, "{tested:?}");
}

#[test]
fn declarations_unlike_the_test_period_have_a_warning() {
    let named = |number: u32| with(declaration(RICE), "/operators", importer(2 + number % 20));
    let border = Border::of(&year(600, |it| (named(it), if it % 20 == 0 { 0.9 } else { 0.05 })));
    let model = Model::read(&border.trained.file).unwrap();
    let warnings = |count: u32, importer: fn(u32) -> u32| {
        let scorer = border.history.scorer(&model, OWN);
        let mut observed = DriftMonitor::default();
        for number in (0..count).map(importer) {
            let declared = with(declaration(RICE), "/operators", self::importer(number));
            observed.add(
                &model,
                &scorer.score(&model, &Consignment::of_declaration(&declared, OWN), 0),
            );
        }
        observed.warnings(&model)
    };
    assert_eq!(warnings(400, |it| 2 + it % 20), []);
    assert_eq!(warnings(3, |it| 100 + it), [], "a few new importers are no sign");
    let unknown = &warnings(20, |it| 100 + it)[0];
    let expected = "0 of 20 declarations have a known importer (expected about 100 %)";
    assert!(unknown.code == "unknown-values" && unknown.message.contains(expected), "{unknown:?}");
    assert_eq!(crate::codes(warnings(60, |_| 2)), ["unusual-scores"]);
}

#[test]
fn amounts_in_another_unit_have_a_warning() {
    let priced = |number: u32, factor: f64| {
        let amount = (5_000.0 + 50_000.0 * chance("value", number)) * factor;
        with(declaration(CIGARETTES), "/lines/0/value/amount", format!("{amount:.2}"))
    };
    let border = Border::of(&year(400, |it| (priced(it, 1.0), chance("value", it))));
    let model = Model::read(&border.trained.file).unwrap();
    let warnings = [1.0, 40.0, 0.001].map(|factor| {
        let scorer = border.history.scorer(&model, OWN);
        let mut observed = DriftMonitor::default();
        for it in (1_000..1_100).map(|it| Consignment::of_declaration(&priced(it, factor), OWN)) {
            observed.add(&model, &scorer.score(&model, &it, 0));
        }
        observed.warnings(&model).iter().any(|it| it.message.contains("price for their goods"))
    });
    assert_eq!(warnings, [false, true, true]);
}
