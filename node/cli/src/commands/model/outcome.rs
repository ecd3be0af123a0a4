//! The answer that `model train` leads with. The card has the tables.

use std::collections::BTreeSet;

use precinto_analytics::{
    card::{Card, Estimate, Evaluation, Method},
    is_clearly_below,
};

use super::card::{print_warnings, random_control_summary};
use crate::output;

/// Prints what the test says about a model that was just registered, and the next commands.
pub(super) fn print(card: &Card) {
    let name = &card.reference;
    let sources = &card.data.sources;
    let results = sources.iter().map(|it| it.results).sum::<u64>() as usize;
    let members = BTreeSet::from_iter(sources.iter().map(|it| &it.member)).len();
    output::line(format_args!(
        "Model {name} (candidate) has learnt from {} of {}.",
        output::count_with_noun(results, "result"),
        output::count_with_noun(members, "member")
    ));
    // Without a conclusive test, a warning gives the cause.
    if let Some(evaluation) = card.conclusive_evaluation() {
        for line in describe_test(card, evaluation) {
            output::line(format_args!("{line}"));
        }
    }
    print_warnings(&card.warnings);
    let program = output::program();
    let gap = if card.warnings.is_empty() { "" } else { "\n" };
    output::line(format_args!(
        "{gap}See its tables with: {program} model show {name}\n\
         A supervisor activates it with: {program} model activate {name}"
    ));
}

fn describe_test(card: &Card, evaluation: &Evaluation) -> Vec<String> {
    let border = evaluation.random.as_ref().and_then(|random| {
        let auc = random.metrics.as_ref()?.auc;
        Some(format!("On {} random controls, its AUC is {auc}; chance has 0.50.", random.cases))
    });
    let mut lines =
        Vec::from_iter(border.or_else(|| random_control_summary(evaluation, &card.warnings)));
    if evaluation.model_selected > 0 {
        lines.push(format!(
            "A model or a risk system selected {} of the test's controls, so these comparisons may not hold at the border:",
            evaluation.model_selected
        ));
    }
    let auc = |method| Some(evaluation.performance_of(method)?.metrics.auc);
    let rules = [Method::HsOrigin, Method::Lookup].into_iter().filter_map(auc);
    let best_rule = rules.max_by(|a, b| a.value.0.total_cmp(&b.value.0));
    let pair = auc(Method::Pooled).zip(best_rule);
    lines.extend(pair.map(|(model, rule)| compare_with_rule(model, rule, evaluation.cases)));
    lines.extend(describe_pooling(evaluation));
    lines
}

fn compare_with_rule(model: Estimate, rule: Estimate, cases: u64) -> String {
    let verdict = if is_clearly_below(rule, model) {
        "It beats the simple rules"
    } else if is_clearly_below(model, rule) {
        "It is worse than a simple rule"
    } else {
        "The test cannot tell it from the best simple rule"
    };
    format!(
        "{verdict}: AUC {:.2} against {:.2} on {cases} test cases.",
        model.value.0, rule.value.0
    )
}

/// Says what the partners' results did to the AUC; `None` without a model of the own results.
pub(super) fn describe_pooling(evaluation: &Evaluation) -> Option<String> {
    let auc = |method| Some(evaluation.performance_of(method)?.metrics.auc.value.0);
    Some(compare_with_own(auc(Method::Pooled)?, auc(Method::Local)?, evaluation.gain.as_ref()?.auc))
}

fn compare_with_own(pooled: f64, own: f64, gain: Estimate) -> String {
    let verdict = if gain.low.0 > 0.0 {
        "Pooling helps"
    } else if gain.high.0 < 0.0 {
        "Pooling harms"
    } else {
        "Pooling makes no clear difference"
    };
    format!("{verdict}: AUC {pooled:.2} against {own:.2} with your own results alone.")
}

#[cfg(test)]
mod tests {
    use precinto_analytics::card::Figure;

    use super::*;

    fn around(value: f64, margin: f64) -> Estimate {
        Estimate { value: Figure(value), low: Figure(value - margin), high: Figure(value + margin) }
    }

    #[test]
    fn only_a_clear_difference_decides_a_comparison() {
        for (model, margin, rules, pooling) in [
            (0.85, 0.03, "It beats", "Pooling helps"),
            (0.55, 0.03, "It is worse", "Pooling harms"),
            (0.85, 0.20, "The test cannot tell", "Pooling makes no clear"),
        ] {
            let line = compare_with_rule(around(model, margin), around(0.7, margin), 400);
            assert!(line.starts_with(rules), "{line}");
            let line = compare_with_own(model, 0.7, around(model - 0.7, margin));
            assert!(line.starts_with(pooling), "{line}");
        }
    }
}
