//! Formats a model card as text and tables, for the terminal and for the HTML report.

use precinto_analytics::{
    UNCHECKED_DRAW, UNCONFIRMED_DRAW,
    card::{
        Calibration, Card, Data, Estimate, Evaluation, Method, RandomControls, Recovered,
        ThreatCard, Threshold, Thresholds, Warning,
    },
};

use super::registry::RegisteredModel;
use crate::output::{self, Table};

/// The inspection budget (the percentage of cases inspected) at which the summary reports precision
/// and recall.
pub(super) const BUDGET_PERCENT: u8 = 5;

/// The inspection budget, in percent, at which each threat's recall is reported.
const THREAT_BUDGET_PERCENT: u8 = 1;

/// The introduction to the table of threats.
pub(super) const THREATS_INTRODUCTION: &str =
    "Scores by threat, tested on the same cases. Each threat has its own budget:";

/// The introduction to a test that says nothing about the model itself.
const INCONCLUSIVE_TEST: &str = "The following figures are those of an outdated holdout model, and do not show how good this model is.";

/// Prints a model that was just registered, and the next step.
pub(super) fn print_registered(model: &RegisteredModel<Card>, json: bool) {
    if json {
        return output::json(model);
    }
    print(&model.card, &model.status);
    let name = &model.card.reference;
    output::line(format_args!(
        "\nA supervisor activates it with: {} model activate {name}",
        output::program()
    ));
}

/// Prints the main parts of a card.
pub(super) fn print(card: &Card, status: &str) {
    output::line(format_args!("Model {} ({status})\n{}\n", card.reference, summary(card)));
    output::table(&source_table(&card.data));
    output::line(format_args!("{}", describe_excluded_results(&card.data)));
    if let Some(evaluation) = &card.evaluation {
        if card.conclusive_evaluation().is_none() {
            output::line(format_args!("\n{INCONCLUSIVE_TEST}"));
        }
        random_control_summary(evaluation, &card.warnings)
            .inspect(|it| output::line(format_args!("\n{it}")));
        output::line(format_args!("\n{}", describe_test_cases(evaluation)));
        output::table(&method_table(evaluation, BUDGET_PERCENT));
        describe_pooling_gain(evaluation).inspect(|gain| output::line(format_args!("{gain}")));
    }
    if !card.threats.is_empty() {
        output::line(format_args!("\n{THREATS_INTRODUCTION}"));
        output::table(&threat_table(&card.threats));
    }
    if let Some(money) = card.evaluation.as_ref().and_then(|it| it.money.as_ref()) {
        output::line(format_args!("\n{}", recovered_duties_heading(money)));
        output::table(&recovered_duties_table(money));
    }
    if let Some(thresholds) = &card.thresholds {
        output::line(format_args!("\n{}", describe_thresholds(thresholds, &card.warnings)));
        threshold_table(thresholds).inspect(output::table);
    }
    output::line(format_args!("\n{}", explain_scores(card)));
    print_warnings(&card.warnings);
}

pub(super) fn print_warnings(warnings: &[Warning]) {
    for warning in warnings {
        output::line(format_args!("\nWarning: {} [{}]", warning.message, warning.code));
    }
}

/// Formats `part / total` as a percentage; a dash if `total` is 0.
pub(super) fn percent(part: u64, total: u64) -> String {
    match total {
        0 => "-".into(),
        _ => format!("{:.1} %", 100.0 * part as f64 / total as f64),
    }
}

pub(super) fn summary(card: &Card) -> String {
    let Card { parameters, engine, data, .. } = card;
    let window = card.window.map_or_else(String::new, |months| {
        format!(" Its rates forget the controls from before its {months}-month window.")
    });
    format!(
        "{} trees of depth {} ({engine}), trained on controls from {} to {}.{window}",
        parameters.trees, parameters.depth, data.from, data.until
    )
}

pub(super) fn source_table(data: &Data) -> Table {
    let mut table = Table::new(["MEMBER", "AGREEMENT", "RESULTS", "LINES", "FINDINGS"]);
    for source in &data.sources {
        table.row([
            source.member.clone(),
            source.agreement.clone().unwrap_or_else(|| "(own)".into()),
            source.results.to_string(),
            source.rows.to_string(),
            source.findings.to_string(),
        ]);
    }
    table
}

pub(super) fn describe_excluded_results(data: &Data) -> String {
    format!(
        "Left out: {} results without a label, and {} from partners that share only findings.",
        data.unlabelled, data.findings_only
    )
}

/// The declarations for which random controls stand if nothing confirms their draw.
const DRAW_SCOPE: &str = "the declarations that the draw covered";

fn warns(warnings: &[Warning], code: &str) -> bool {
    warnings.iter().any(|it| it.code == code)
}

/// Introduces the table of thresholds, and says which ones lack cases.
pub(super) fn describe_thresholds(thresholds: &Thresholds, warnings: &[Warning]) -> String {
    let scope = if warns(warnings, UNCONFIRMED_DRAW) { DRAW_SCOPE } else { "all declarations" };
    let cases = format!("{} test cases that represent {scope}", thresholds.cases);
    let missing = Vec::from_iter(
        thresholds.missing().map(|(percent, cases)| format!("{percent} % needs {cases}")),
    );
    let missing = missing.join(", ");
    match (thresholds.budgets.is_empty(), missing.is_empty()) {
        (true, _) => format!(
            "The scores that select a share of the declarations are unknown. There are {cases}, such as random controls, but {missing}."
        ),
        (_, true) => format!(
            "Scores that selected a share of the declarations on the day of training, from {cases}:"
        ),
        _ => format!(
            "Scores that selected a share of the declarations on the day of training, from {cases} (too few for the other shares: {missing}):"
        ),
    }
}

pub(super) fn threshold_table(thresholds: &Thresholds) -> Option<Table> {
    let mut table = Table::new(["TO SELECT", "SCORE AT LEAST", "SELECTED (95 % INTERVAL)"]);
    for Threshold { percent, score, share } in &thresholds.budgets {
        let [share, low, high] = [share.value, share.low, share.high].map(|it| 100.0 * it.0);
        table.row([
            format!("{percent} %"),
            String::from(*score),
            format!("{share:.1} % ({low:.1} to {high:.1})"),
        ]);
    }
    (!thresholds.budgets.is_empty()).then_some(table)
}

/// Explains how to interpret the model's scores.
pub(super) fn explain_scores(card: &Card) -> String {
    let currency =
        card.currency.map_or_else(String::new, |it| format!(" Amounts are compared in {it}."));
    let scope = match warns(&card.warnings, UNCONFIRMED_DRAW) {
        true => format!(" They are probabilities only for {DRAW_SCOPE}, which may not be all."),
        false => String::new(),
    };
    match card.calibration {
        Some(Calibration { controls, findings }) => format!(
            "The scores are calibrated on {controls} own random controls of goods, of which {} had a finding.{scope}{currency}",
            percent(findings, controls)
        ),
        None => format!(
            "Scores rank declarations. They are not probabilities, because they are not calibrated on random controls.{currency}"
        ),
    }
}

/// Compares the rate of findings in the training data with the rate in unbiased controls: random
/// controls and those of campaigns.
pub(super) fn selection_bias(data: &Data) -> String {
    let sum =
        |field: fn(&precinto_analytics::card::Source) -> u64| data.sources.iter().map(field).sum();
    let unbiased = match data.unbiased_controls {
        0 => "The data has no random or campaign controls to compare with.".into(),
        controls => format!(
            "Of the {controls} random and campaign controls, {} had a finding.",
            percent(data.unbiased_findings, controls)
        ),
    };
    format!(
        "The findings are {} of all results. {unbiased}",
        percent(sum(|it| it.findings), sum(|it| it.results))
    )
}

/// Describes the model's performance on random controls; `None` if the card has no such metrics.
pub(super) fn random_control_summary(
    evaluation: &Evaluation,
    warnings: &[Warning],
) -> Option<String> {
    let RandomControls { cases, findings, left_out, mean_score, uncalibrated, metrics } =
        evaluation.random.as_ref()?;
    let test_description = format!(
        "{cases} own random controls from {} on, {findings} of them irregular",
        evaluation.from
    );
    Some(match metrics.as_ref().and_then(|it| Some((it.auc, it.at_percent(BUDGET_PERCENT)?))) {
        None if *left_out > 0 => format!(
            "The accuracy at the border is unknown. {left_out} random controls seem to be drawn only from the declarations \
             that other selections left."
        ),
        None if *cases == 0 && warns(warnings, UNCHECKED_DRAW) => {
            "The accuracy at the border is unknown. The node cannot check how the random controls were drawn.".into()
        }
        None => format!(
            "The accuracy at the border is unknown. There are too few random controls: {test_description}."
        ),
        Some((auc, at_budget)) => {
            let scope = match warns(warnings, UNCONFIRMED_DRAW) {
                true => format!(
                    "The accuracy at the border is an open question, because nothing confirms that the draw came first. For {DRAW_SCOPE}"
                ),
                false => "At the border".into(),
            };
            let mean = match uncalibrated {
                true => "The hit rate is".into(),
                false => format!("The mean score is {:.3}, and the hit rate", mean_score.0),
            };
            format!(
                "{scope}, measured on {test_description} (95 % intervals): AUC {auc}, precision at {BUDGET_PERCENT} % {}, recall {}. \
                 {mean} {:.3}.",
                at_budget.precision,
                at_budget.recall,
                *findings as f64 / *cases as f64
            )
        }
    })
}

pub(super) fn threat_table(threats: &[ThreatCard]) -> Table {
    let recall = format!("RECALL AT {THREAT_BUDGET_PERCENT} %");
    let mut table =
        Table::new(["THREAT", "FINDINGS", "IN THE TEST", "AUC", &recall, "WITH THE OVERALL SCORE"]);
    for ThreatCard { threat, findings, evaluation, .. } in threats {
        let cells = evaluation.as_ref().and_then(|evaluation| {
            let threat_recall = evaluation.metrics.at_percent(THREAT_BUDGET_PERCENT)?.recall;
            // `single` measures how well the model's overall score finds this threat. `metrics`
            // measures the threat's own score.
            let overall_recall = evaluation.single.at_percent(THREAT_BUDGET_PERCENT)?.recall;
            Some([
                evaluation.findings.to_string(),
                evaluation.metrics.auc.to_string(),
                threat_recall.to_string(),
                overall_recall.to_string(),
            ])
        });
        let [test_findings, auc, threat_recall, overall_recall] =
            cells.unwrap_or_else(|| ["-"; 4].map(String::from));
        table.row([
            threat.to_string(),
            findings.to_string(),
            test_findings,
            auc,
            threat_recall,
            overall_recall,
        ]);
    }
    table
}

pub(super) fn recovered_duties_heading(money: &Recovered) -> String {
    format!(
        "Share of the recovered duties and taxes ({} test cases, in {}) among the top cases:",
        money.findings, money.currency
    )
}

pub(super) fn recovered_duties_table(money: &Recovered) -> Table {
    let mut table =
        Table::new(["TOP", "BY MONEY AT STAKE", "BY THE SCORE FOR REVENUE", "BY VALUE ALONE"]);
    for budget in &money.budgets {
        let [at_stake, score, value] =
            [budget.at_stake, budget.score, budget.value].map(|share| format!("{:.2}", share.0));
        table.row([format!("{} %", budget.percent), at_stake, score, value]);
    }
    table
}

pub(super) fn describe_test_cases(evaluation: &Evaluation) -> String {
    let Evaluation { cases, from, findings, .. } = evaluation;
    let case_kind = if evaluation.basis == "truth" {
        "sample declarations"
    } else {
        "own controls (selected or random)"
    };
    let selected = match evaluation.model_selected {
        0 => String::new(),
        count => format!(
            "A model or a risk system selected {count} of this test's controls, so the figures below do not apply at the border.\n"
        ),
    };
    format!(
        "{selected}Tested on {cases} {case_kind} from {from} on, {findings} of them irregular (95 % intervals):"
    )
}

pub(super) fn method_table(evaluation: &Evaluation, budget: u8) -> Table {
    let [precision, recall] = ["PRECISION", "RECALL"].map(|it| format!("{it} AT {budget} %"));
    let mut table = Table::new(["METHOD", "AUC", &precision, &recall]);
    for performance in &evaluation.methods {
        let Some(at_budget) = performance.metrics.at_percent(budget) else { continue };
        let [auc, precision, recall] =
            [performance.metrics.auc, at_budget.precision, at_budget.recall]
                .map(|estimate| estimate.to_string());
        table.row([performance.method.to_string(), auc, precision, recall]);
    }
    table
}

/// Describes how the AUC and recall change when partners' data is added to the training data.
/// Returns `None` if there is no local model to compare with.
pub(super) fn describe_pooling_gain(evaluation: &Evaluation) -> Option<String> {
    let Estimate { value, low, high } =
        evaluation.gain.as_ref()?.at_percent(BUDGET_PERCENT)?.recall;
    let recall = |method| {
        Some(evaluation.performance_of(method)?.metrics.at_percent(BUDGET_PERCENT)?.recall.value.0)
    };
    let verdict = if low.0 <= 0.0 && high.0 >= 0.0 { " That change may be chance." } else { "" };
    Some(format!(
        "{} Pooling changes recall at {BUDGET_PERCENT} % from {:.3} to {:.3}: {:+.3} ({:+.3} to {:+.3}).{verdict}",
        super::outcome::describe_pooling(evaluation)?,
        recall(Method::Local)?,
        recall(Method::Pooled)?,
        value.0,
        low.0,
        high.0
    ))
}
