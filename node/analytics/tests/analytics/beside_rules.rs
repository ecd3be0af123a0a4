//! The check of the draw while both rules and a model select.

use precinto_analytics::Review;

use crate::{
    codes,
    replacement::{AUC_90, Generator, control, external, history, review},
};

/// Simulates 120 days in which rules find 40 % of the fraud, to which `old/1` is blind. The model
/// has an AUC of 0.9 on the other fraud, and so 0.74 on all declarations. From `model_from` on, it
/// selects with the reason `model_reason`. Returns the test of `old/1`.
fn test_beside_rules(
    is_draw_first: fn(u32) -> bool,
    (model_from, model_reason): (u32, &str),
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
        controls.push(control(number, day, is_irregular, (reason, "old/1", score)));
    }
    review(&history(&controls), vec![external("old/1", 1, None)], None)
}

#[test]
fn a_draw_after_the_rules_gives_no_figures_although_it_precedes_the_model() {
    let auc_at_border = |review: &Review| {
        let random = review.models[0].evaluation.as_ref()?.random.as_ref()?;
        Some(random.metrics.as_ref()?.auc.value.0)
    };
    let is_true =
        |review: &Review| auc_at_border(review).is_some_and(|it| (it - 0.74).abs() < 0.05);
    let warns = |review: &Review| codes(review.warnings.clone()).contains(&"unchecked-draw".into());
    for reason in ["model", "risk-rule"] {
        let draw_first = test_beside_rules(|_| true, (0, reason));
        assert!(is_true(&draw_first) && !warns(&draw_first), "{reason}");
        let rules_first = test_beside_rules(|_| false, (0, reason));
        assert_eq!((auc_at_border(&rules_first), warns(&rules_first)), (None, true), "{reason}");
    }
    // The controls count from the day on which the draw comes first, and the model selects.
    let corrected = test_beside_rules(|day| day >= 60, (60, "model"));
    assert!(is_true(&corrected) && warns(&corrected), "{:?}", auc_at_border(&corrected));
    assert!(corrected.from.starts_with("2025-03"), "{}", corrected.from);
    // The findings also show a correction while the model is in use.
    let corrected = test_beside_rules(|day| day >= 60, (0, "model"));
    assert!(is_true(&corrected) && warns(&corrected), "{:?}", auc_at_border(&corrected));
    assert!(corrected.from.starts_with("2025-03"), "{}", corrected.from);
    assert_eq!(corrected.models[0].judgement.warnings, []);
}
