//! The check of the draw while both rules and a model select.

use std::collections::BTreeMap;

use precinto_analytics::{Fingerprint, Review};

use crate::{
    OWN, codes, input,
    replacement::{AUC_90, Generator, control, external, history, review},
};

/// Simulates 120 days in which rules find 40 % of the fraud, to which `old/1` is blind. The model
/// has an AUC of 0.9 on the other fraud, and so 0.74 on all declarations. From `model_from` on, it
/// selects with the reason `model_reason`. A drawn result has its rule if `names_rule`. Returns the
/// test of `old/1`.
fn test_beside_rules(
    is_draw_first: fn(u32) -> bool,
    (model_from, model_reason): (u32, &str),
    names_rule: fn(u32) -> bool,
) -> Review {
    let mut generator = Generator(3);
    let mut controls = Vec::new();
    for number in 0..24_000 {
        let day = number / 200;
        let is_by_rule = generator.uniform() < 0.06;
        let is_irregular = generator.uniform() < if is_by_rule { 0.9 } else { 0.09 };
        let score = generator.score(AUC_90, is_irregular && !is_by_rule);
        let reason = match (generator.uniform() < 0.1, is_by_rule) {
            (true, _) if !is_by_rule || is_draw_first(day) => "random",
            (_, true) => "risk-rule",
            _ if score > 0.585 && day >= model_from => model_reason,
            _ => continue,
        };
        let mut control = control(number, day, is_irregular, (reason, "old/1", score));
        if is_by_rule && (reason == "risk-rule" || names_rule(day)) {
            control["selection"]["rule"] = "R1".into();
        }
        controls.push(control);
    }
    review(&history(&controls), vec![external("old/1", 1, None)], None)
}

fn auc_on_random(review: &Review) -> Option<f64> {
    let random = review.models[0].evaluation.as_ref()?.random.as_ref()?;
    Some(random.metrics.as_ref()?.auc.value.0)
}

fn has_true_auc(review: &Review) -> bool {
    auc_on_random(review).is_some_and(|it| (it - 0.74).abs() < 0.05)
}

fn draw_warnings(review: &Review) -> Vec<String> {
    codes(review.warnings.clone()).into_iter().filter(|it| it.ends_with("-draw")).collect()
}

#[test]
fn a_draw_after_the_rules_gives_no_figures_although_it_precedes_the_model() {
    for reason in ["model", "risk-rule"] {
        let draw_first = test_beside_rules(|_| true, (0, reason), |_| false);
        assert!(has_true_auc(&draw_first), "{reason}");
        assert_eq!(draw_warnings(&draw_first), ["unconfirmed-draw"], "{reason}");
        let rules_first = test_beside_rules(|_| false, (0, reason), |_| true);
        assert_eq!(auc_on_random(&rules_first), None, "{reason}");
        assert_eq!(draw_warnings(&rules_first), ["unchecked-draw"], "{reason}");
    }
}

#[test]
fn drawn_results_that_name_a_rule_confirm_the_draw() {
    // Without a selecting model, only these results tell the two draws apart.
    for model_from in [0, u32::MAX] {
        let review = test_beside_rules(|_| true, (model_from, "model"), |_| true);
        assert!(has_true_auc(&review) && draw_warnings(&review).is_empty(), "{model_from}");
    }
}

#[test]
fn a_refuted_draw_counts_again_from_the_day_on_which_results_confirm_it() {
    for model_from in [0, 60] {
        let corrected = test_beside_rules(|day| day >= 60, (model_from, "model"), |_| true);
        assert!(has_true_auc(&corrected), "{:?}", auc_on_random(&corrected));
        assert_eq!(draw_warnings(&corrected), ["unchecked-draw"]);
        assert!(corrected.from.starts_with("2025-03"), "{}", corrected.from);
        assert_eq!(corrected.models[0].judgement.warnings, []);
    }
    // More findings alone may be chance.
    let unproven = test_beside_rules(|day| day >= 60, (0, "model"), |_| false);
    assert_eq!(auc_on_random(&unproven), None);
}

/// Compares a challenger that finds the fraud of the rule `hidden` with `old/1`, which is blind to
/// it and has the lower AUC on all declarations. The rule `obvious` takes half of the high scores
/// of `old/1`. Returns the comparison, and the test of `old/1` alone.
fn compare_beside_rules(rules_before_draw: &[&str], names_rules: bool) -> [Review; 2] {
    let mut generator = Generator(5);
    let mut controls = Vec::new();
    let mut file = BTreeMap::new();
    for number in 0..24_000 {
        let is_hidden = generator.uniform() < 0.1;
        let is_irregular = generator.uniform() < if is_hidden { 0.8 } else { 0.06 };
        let score = generator.score(AUC_90, is_irregular && !is_hidden);
        let challenger = generator.score(2.0 * AUC_90, is_hidden);
        let is_obvious = score > 0.585 && number % 2 == 0;
        let rule = is_hidden.then_some("hidden").or(is_obvious.then_some("obvious"));
        let is_in_draw = rule.is_none_or(|it| !rules_before_draw.contains(&it));
        let reason = match rule {
            _ if generator.uniform() < 0.1 && is_in_draw => "random",
            Some(_) => "risk-rule",
            None if score > 0.585 => "model",
            None => continue,
        };
        let mut control = control(number, number / 200, is_irregular, (reason, "old/1", score));
        if let Some(rule) = rule.filter(|_| names_rules || reason != "random") {
            control["selection"]["rule"] = rule.into();
        }
        file.insert(Fingerprint::from_record(&input(OWN, &control).record), challenger);
        controls.push(control);
    }
    let history = history(&controls);
    let models = vec![external("new/1", 0, None), external("old/1", 1, None)];
    [
        review(&history, models, Some(&file)),
        review(&history, vec![external("old/1", 1, None)], None),
    ]
}

#[test]
fn a_challenger_that_finds_what_a_rule_selects_does_not_lose_on_a_draw_after_that_rule() {
    for (rules_before_draw, named) in [(&["hidden"][..], true), (&["hidden", "obvious"], false)] {
        for review in compare_beside_rules(rules_before_draw, named) {
            assert_eq!((review.cases, &review.difference), (0, &None), "{rules_before_draw:?}");
            let warning = review.warnings.iter().find(|it| it.code == "unchecked-draw").unwrap();
            assert_eq!(warning.message.contains("but not hidden."), named, "{warning:?}");
        }
    }
}

#[test]
fn a_complete_draw_counts_although_rules_take_many_of_the_models_high_scores() {
    for named in [true, false] {
        let [comparison, alone] = compare_beside_rules(&[], named);
        assert!(comparison.difference.unwrap().auc.low.0 > 0.0, "{named}");
        let summary = &alone.models[0].judgement.summary;
        assert_eq!(summary.contains("only for the declarations that the draw covered"), !named);
        assert_eq!(codes(alone.models[0].judgement.warnings.clone()), draw_warnings(&alone));
        assert_eq!(draw_warnings(&alone), Vec::from_iter((!named).then_some("unconfirmed-draw")));
    }
}
