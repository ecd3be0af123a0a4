//! A model card in words and tables, for the terminal and for the HTML report.

use precinto_analytics::card::{Card, Data, Estimate, Evaluation, Method, Warning};

use super::registry::Registered;
use crate::output::{self, Table};

/// The inspection budget of the summary, in percent.
pub(super) const BUDGET: u8 = 5;

/// Prints a model that was just registered, and the next step.
pub(super) fn print_registered(model: &Registered<Card>, json: bool) {
    if json {
        return output::json(model);
    }
    print(&model.card, &model.status);
    let name = &model.card.reference;
    output::line(format_args!("\nA supervisor activates it with: precinto model activate {name}"));
}

/// Prints the main parts of a card.
pub(super) fn print(card: &Card, status: &str) {
    output::line(format_args!("Model {} ({status})\n{}\n", card.reference, summary(card)));
    output::table(&sources(&card.data));
    output::line(format_args!("{}", left_out(&card.data)));
    if let Some(evaluation) = &card.evaluation {
        output::line(format_args!("\n{}", test_cases(evaluation)));
        output::table(&methods(evaluation, BUDGET));
        gain(evaluation).inspect(|gain| output::line(format_args!("{gain}")));
    }
    print_warnings(&card.warnings);
}

pub(super) fn print_warnings(warnings: &[Warning]) {
    for warning in warnings {
        output::line(format_args!("\nWarning: {} [{}]", warning.message, warning.code));
    }
}

/// Formats a share as a percentage; a dash if there is nothing to divide by.
pub(super) fn percent(part: u64, whole: u64) -> String {
    match whole {
        0 => "-".into(),
        _ => format!("{:.1} %", 100.0 * part as f64 / whole as f64),
    }
}

pub(super) fn summary(card: &Card) -> String {
    let Card { parameters, engine, data, .. } = card;
    format!(
        "{} trees of depth {} ({engine}), trained on controls from {} to {}.",
        parameters.trees, parameters.depth, data.from, data.until
    )
}

pub(super) fn sources(data: &Data) -> Table {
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

pub(super) fn left_out(data: &Data) -> String {
    format!(
        "Left out: {} results without a label, {} under findings-only agreements.",
        data.unlabelled, data.findings_only
    )
}

/// Compares the rate of findings in the training data with that of unbiased controls.
pub(super) fn selection_bias(data: &Data) -> String {
    let sum = |of: fn(&precinto_analytics::card::Source) -> u64| data.sources.iter().map(of).sum();
    let unbiased = match data.unbiased_controls {
        0 => "The data has no random or campaign controls to compare with.".into(),
        controls => format!(
            "Of the {controls} random and campaign controls, {} had a finding.",
            percent(data.unbiased_findings, controls)
        ),
    };
    format!(
        "Scores rank declarations; they are not probabilities, because most controls were selected \
         by risk. Of all lines, {} had a finding. {unbiased}",
        percent(sum(|it| it.findings), sum(|it| it.rows))
    )
}

pub(super) fn test_cases(evaluation: &Evaluation) -> String {
    let Evaluation { cases, from, findings, .. } = evaluation;
    let what = if evaluation.basis == "truth" { "sample declarations" } else { "own controls" };
    format!(
        "Tested on {cases} {what} from {from} on, {findings} of them irregular (95 % intervals):"
    )
}

pub(super) fn methods(evaluation: &Evaluation, budget: u8) -> Table {
    let [precision, recall] = ["PRECISION", "RECALL"].map(|it| format!("{it} AT {budget} %"));
    let mut table = Table::new(["METHOD", "AUC", &precision, &recall]);
    for it in &evaluation.methods {
        let Some(at) = it.metrics.at(budget) else { continue };
        let [auc, precision, recall] =
            [it.metrics.auc, at.precision, at.recall].map(|it| it.to_string());
        table.row([it.method.to_string(), auc, precision, recall]);
    }
    table
}

/// Says what pooling gained; `None` if there is no local model to compare with.
pub(super) fn gain(evaluation: &Evaluation) -> Option<String> {
    let Estimate { value, low, high } = evaluation.gain.as_ref()?.at(BUDGET)?.recall;
    let recall = |method| Some(evaluation.of(method)?.metrics.at(BUDGET)?.recall.value.0);
    let verdict = if low.0 <= 0.0 && high.0 >= 0.0 { " The difference may be chance." } else { "" };
    Some(format!(
        "Pooling changes recall at {BUDGET} % from {:.2} to {:.2}: {:+.2} ({:+.2} to {:+.2}).{verdict}",
        recall(Method::Local)?,
        recall(Method::Pooled)?,
        value.0,
        low.0,
        high.0
    ))
}
