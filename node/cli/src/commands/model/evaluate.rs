//! `precinto model evaluate`, and the text output of an evaluation.

use anyhow::ensure;
use clap::Args;
use precinto_analytics::{
    AMONG_THE_REST, Controls, OUTDATED_STAND_IN, Review, ReviewedModel, UNCHECKED_DRAW,
    UNCHECKED_SELECTIONS,
    card::{Estimate, Method, Warning},
};
use precinto_client::{Client, types::EvaluationOptions};
use precinto_protocol::aeo::Date;
use serde_json::Value;

use super::{
    card::{self, BUDGET_PERCENT, percent},
    scores,
};
use crate::{
    exit::Failure,
    input,
    output::{self, Table, loading::CONTROL_RESULTS},
};

/// Options of an evaluation.
#[derive(Debug, Args)]
pub struct Evaluate {
    /// Name of the model, such as risk/1; default: the active model
    model: Option<String>,
    /// Also test this model on the same cases, and compare the two
    #[arg(long, value_name = "MODEL")]
    against: Option<String>,
    /// First day of the controls, YYYY-MM-DD; default: the day after the training data
    #[arg(long, value_name = "DATE", value_parser = input::parse_date)]
    from: Option<Date>,
    /// Last day of the controls, YYYY-MM-DD
    #[arg(long, value_name = "DATE", value_parser = input::parse_date)]
    until: Option<Date>,
    /// Take the scores of an external model from this table, with the columns reference and score;
    /// nothing is stored
    #[arg(long, value_name = "FILE", requires = "model")]
    scores: Option<std::path::PathBuf>,
}

impl Evaluate {
    pub(super) async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let review = self.request(client).await?;
        if json {
            output::json(&review);
            return Ok(());
        }
        let review: Review = serde_json::from_value(review)?;
        match &review.models[..] {
            [model] => print_details(&review, model),
            models => {
                summary(&review).iter().for_each(|it| output::line(format_args!("{it}")));
                // Each model's own figures would suggest the winner that the draw leaves open.
                let is_open = obstacles(&review).any(|it| it.code == UNCHECKED_DRAW);
                for ReviewedModel { judgement, .. } in models.iter().filter(|_| !is_open) {
                    output::line(format_args!("\n{}", judgement.summary));
                }
            }
        }
        let is_printed = |warning: &Warning| match &review.models[..] {
            [model] => model.judgement.warnings.iter().any(|it| it.code == warning.code),
            _ => obstacles(&review).any(|it| it == warning),
        };
        card::print_warnings(&Vec::from_iter(
            review.warnings.iter().filter(|it| !is_printed(it)).cloned(),
        ));
        Ok(())
    }

    async fn request(self, client: &Client) -> anyhow::Result<Value> {
        let mut options = EvaluationOptions::default();
        options.model = self.model;
        options.against = self.against;
        [options.from, options.until] =
            [self.from, self.until].map(|it| it.map(|day| day.to_string()));
        if let Some(file) = &self.scores {
            let message = "cannot compare a model with itself";
            let hint =
                "name the external model of the scores first, and the other model in --against";
            ensure!(
                options.model != options.against,
                Failure::failed("invalid-model", message, hint)
            );
            let scores = scores::read_scores(file)?;
            return scores::evaluate(client, &scores, serde_json::to_value(&options)?).await;
        }
        Ok(CONTROL_RESULTS.when_loaded(client, || client.evaluate_models(&options)).await?)
    }
}

/// Evaluates two models on the same cases, and returns the lines from [`summary`].
pub(super) async fn comparison(
    client: &Client,
    model: &str,
    against: &str,
) -> anyhow::Result<Vec<String>> {
    let evaluate = Evaluate {
        model: Some(model.into()),
        against: Some(against.into()),
        from: None,
        until: None,
        scores: None,
    };
    Ok(summary(&serde_json::from_value(evaluate.request(client).await?)?))
}

pub(super) fn describe_cases(review: &Review) -> String {
    let Review { cases, from, findings, left_out, .. } = review;
    let tested = match &review.until {
        Some(until) => format!(
            "Tested on {cases} own controls from {from} to {until}, {findings} of them irregular (95 % intervals)."
        ),
        None if *left_out > 0 => {
            format!(
                "There is nothing to test: no random control from {from} on is a fair case with a score."
            )
        }
        None => format!(
            "There is nothing to test: a fair test can begin on {from}, and no own control from then on has a score of every tested model."
        ),
    };
    match left_out {
        0 => tested,
        _ => format!(
            "{tested} Left out: {left_out} controls that a model may have selected, or that may come only from the declarations that other selections had left."
        ),
    }
}

/// Returns a note if the *holdout model* was evaluated in place of the model itself. That happens
/// if the model was trained on the controls to be tested. The holdout model is a second model with
/// the same settings, which was trained without the test period of the model card.
fn holdout_note(model: &ReviewedModel) -> Option<String> {
    let name = &model.model;
    model.holdout.then(|| {
        format!(
            "{name} was trained on controls of these days, so the model of its card's test stands in for it."
        )
    })
}

/// Returns the warnings that explain why a comparison abstains.
pub(super) fn obstacles(review: &Review) -> impl Iterator<Item = &Warning> {
    let is_obstacle = |it: &&Warning| {
        [OUTDATED_STAND_IN, AMONG_THE_REST, UNCHECKED_DRAW, UNCHECKED_SELECTIONS]
            .contains(&&*it.code)
    };
    review.warnings.iter().filter(is_obstacle).filter(|_| review.difference.is_none())
}

/// Returns lines that describe the test cases, each model's main metrics, and the difference
/// between two models. A comparison that abstains shows no metrics, which would suggest a winner.
pub(crate) fn summary(review: &Review) -> Vec<String> {
    let mut lines = vec![describe_cases(review)];
    let abstains = review.models.len() > 1 && review.difference.is_none();
    for model in review.models.iter().filter(|_| !abstains) {
        // `Method::Pooled` is the model itself, trained on all usable results.
        let metrics = model
            .evaluation
            .as_ref()
            .and_then(|it| Some(&it.performance_of(Method::Pooled)?.metrics));
        let name = if model.model.is_empty() { "The model" } else { &model.model };
        lines.extend(metrics.and_then(|it| Some((it.auc, it.at_percent(BUDGET_PERCENT)?))).map(
            |(auc, at_budget)| {
                format!(
                    "{name}: AUC {auc}, precision at {BUDGET_PERCENT} % {}, recall {}.",
                    at_budget.precision, at_budget.recall
                )
            },
        ));
    }
    lines.extend(review.models.iter().filter_map(holdout_note));
    if let [first, second] = &review.models[..] {
        lines.push(match review.difference.as_ref().map(|it| it.auc) {
            None => {
                let needed = review.needed.map_or_else(String::new, |it| format!(" {it}"));
                let first = &first.model;
                let second = &second.model;
                match String::from_iter(
                    obstacles(review).map(|it| format!(" {} [{}]", it.message, it.code)),
                ) {
                    causes if causes.is_empty() => {
                        format!("There are too few cases to compare {first} with {second}.{needed}")
                    }
                    causes => {
                        format!("{first} cannot be compared with {second} yet.{causes}{needed}")
                    }
                }
            }
            Some(Estimate { value, low, high }) => {
                let verdict = match (low.0 > 0.0, high.0 < 0.0) {
                    (true, _) => "is better than",
                    (_, true) => "is worse than",
                    _ => "is not clearly different from",
                };
                format!(
                    "{} {verdict} {}: the difference in AUC is {:+.2} ({:+.2} to {:+.2}).",
                    first.model, second.model, value.0, low.0, high.0
                )
            }
        });
    }
    lines
}

fn print_details(review: &Review, model: &ReviewedModel) {
    output::line(format_args!("Model {}\n{}", model.model, model.judgement.summary));
    output::line(format_args!("\n{}", describe_cases(review)));
    holdout_note(model).inspect(|it| output::line(format_args!("{it}")));
    if let Some(evaluation) = &model.evaluation {
        output::table(&card::method_table(evaluation, BUDGET_PERCENT));
        card::random_control_summary(evaluation, &review.warnings)
            .inspect(|it| output::line(format_args!("{it}")));
        if let Some(money) = &evaluation.money {
            output::line(format_args!("\n{}", card::recovered_duties_heading(money)));
            output::table(&card::recovered_duties_table(money));
        }
    }
    for (threat, evaluation) in &model.threats {
        output::line(format_args!(
            "Threat {threat}: AUC {} on {} findings.",
            evaluation.metrics.auc, evaluation.findings
        ));
    }
    let mut table = Table::new(["CONTROLS", "MONTH", "CASES", "HIT RATE", "MEAN SCORE", "AUC"]);
    for (kind, Controls { months, .. }) in
        [("random", &model.random), ("selected", &model.selected)]
    {
        for (month, totals) in months {
            table.row([
                kind.into(),
                month.clone(),
                totals.cases.to_string(),
                percent(totals.findings, totals.cases),
                format!("{:.3}", totals.mean_score.0),
                totals.auc.map_or_else(|| "-".into(), |auc| auc.to_string()),
            ]);
        }
    }
    if review.cases + review.left_out > 0 {
        output::line(format_args!(""));
        output::table(&table);
    }
    card::print_warnings(&model.judgement.warnings);
}
