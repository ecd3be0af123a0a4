//! The check of the draw while both rules and a model select.

use precinto_analytics::Review;

use crate::{
    codes,
    replacement::{AUC_90, Generator, control, external, history, review},
};

/// Simulates 120 days in which rules find 40 % of the fraud, to which `old/1` is blind. The model
/// has an AUC of 0.9 on the other fraud, and so 0.74 on all declarations. From `model_from` on, it
/// selects with the reason `model_reason`. A drawn result has its rule if `names_rule`. Returns the test of `old/1`.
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
