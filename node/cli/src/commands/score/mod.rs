//! `precinto score`: scoring declarations at the node, or locally with a model file or as a
//! backtest.

mod local;
mod outcome;

use std::path::PathBuf;

use clap::{
    Args,
    builder::{PossibleValuesParser, RangedU64ValueParser},
};
use futures::{StreamExt, stream};
use precinto_analytics::{FEATURE_VERSION, Threat};
use precinto_client::{
    Client,
    types::{ModelStanding, ModelWarning, ScoreOptions},
};
use precinto_records::read_declaration;
use serde_json::value::RawValue;

use self::outcome::{AT_STAKE, Outcome};
use super::{
    model::{health, registry},
    record::{batches, documents::Document, is_sendable},
};
use crate::{
    declarations::{Declarations, TableOptions},
    exit::ProblemsFound,
    output::{self, loading::CONTROL_RESULTS, progress::Progress},
};

/// Requests in flight: while the node scores one batch, the next is sent.
const MAX_CONCURRENT_REQUESTS: usize = 3;

/// Options of `precinto score`.
#[derive(Debug, Args)]
pub struct ScoreArgs {
    /// JSON file with one declaration (schemas/declaration/1.json) or with one on each line, or a
    /// table (CSV, XLSX, XLS, ODS) with a row for each line of a declaration; - for standard input
    file: PathBuf,
    /// Name of a registered model; default: the active model
    #[arg(long, value_name = "NAME")]
    model: Option<String>,
    /// Score locally with this model file, for a network without a model registry. No declaration
    /// is selected for a random control
    #[arg(long, value_name = "FILE", conflicts_with_all = ["model", "random_share"])]
    model_file: Option<PathBuf>,
    /// Score each declaration using only the control results that were known before its day of
    /// acceptance. Also print how well the model performs on your control results from the same
    /// period
    #[arg(long, conflicts_with = "random_share")]
    backtest: bool,
    /// Number of reasons for each score, at most 20. Scoring without reasons is much faster
    #[arg(long, default_value_t = 3, value_parser = RangedU64ValueParser::<usize>::new().range(..=20))]
    reasons: usize,
    /// Fraction of the declarations to select for a random control, from 0 to 1; default: 0.05
    #[arg(long, value_name = "SHARE")]
    random_share: Option<f64>,
    /// Print only the NUMBER highest-scoring declarations, highest first
    #[arg(long, value_name = "NUMBER")]
    top: Option<usize>,
    /// Rank the top declarations by a threat's score or by the money at stake, instead of the
    /// overall score
    #[arg(long, requires = "top", value_name = "SCORE", value_parser = PossibleValuesParser::new(Threat::ALL.map(Threat::name).into_iter().chain([AT_STAKE])))]
    by: Option<String>,
    /// Print the features of every line as CSV instead of scores
    #[arg(long, conflicts_with_all = ["model", "model_file", "backtest", "random_share", "top", "reasons"])]
    features: bool,
    /// Print the features of this version; default: that of the active model, or else the newest
    #[arg(long, requires = "features", value_name = "NUMBER", value_parser = RangedU64ValueParser::<u64>::new().range(1..=FEATURE_VERSION))]
    feature_version: Option<u64>,
    /// Write the scores or the features to this file as a table: XLSX if the name ends in .xlsx,
    /// otherwise CSV
    #[arg(long, short, value_name = "FILE")]
    output: Option<PathBuf>,
    #[command(flatten)]
    table: TableOptions,
}

/// The outcome for each declaration in a file, and the warnings about the model.
#[derive(Default)]
struct ScoreResults {
    outcomes: Vec<Outcome>,
    warnings: Vec<ModelWarning>,
    performance_since_training: Option<ModelStanding>,
    /// Lines that summarize the metrics of a backtest.
    notices: Vec<String>,
    /// Number of declarations that were scored with hindsight but are missing from `outcomes`
    /// because of `--top`. Hindsight means that the score used controls that took place after the
    /// declaration's day.
    omitted_hindsight_count: usize,
}

impl ScoreResults {
    /// Appends the results of another part of the file. A new warning replaces an existing one with
    /// the same code.
    fn extend(
        &mut self,
        ScoreResults { outcomes, warnings, performance_since_training, .. }: ScoreResults,
    ) {
        self.outcomes.extend(outcomes);
        self.warnings.retain(|existing| warnings.iter().all(|it| it.code != existing.code));
        self.warnings.extend(warnings);
        self.performance_since_training =
            performance_since_training.or(self.performance_since_training.take());
    }
}

impl ScoreArgs {
    /// Scores the file. Invalid declarations are reported, and make the command end with status 1.
    pub async fn run(mut self, client: &Client, json: bool) -> anyhow::Result<()> {
        let Declarations { documents, refused } = self.table.read(&self.file)?;
        let bad_rows = refused
            .into_iter()
            .map(|invalid| Outcome::refused(invalid.reference, invalid.place, invalid.faults));
        if self.features {
            let bad_row_count = bad_rows.len();
            bad_rows.for_each(|it| it.print());
            let version = match self.feature_version {
                Some(version) => version,
                None => local::active_feature_version(client).await?,
            };
            let invalid_count =
                local::print_features(client, &documents, version, self.output.as_deref()).await?;
            return fail_if_any_refused(bad_row_count + invalid_count);
        }
        let mut results = match self.top {
            _ if self.backtest || self.model_file.is_some() => {
                self.score_locally(client, &documents, json).await?
            }
            None => self.score_at_node(client, &documents, self.reasons, json).await?,
            Some(top) => self.score_top_at_node(client, documents, top, json).await?,
        };
        // The node may still be evaluating how the model has performed since its training. Only a
        // health request waits for that evaluation, so request the model's health to get the
        // verdict.
        if results.performance_since_training.as_ref().is_some_and(|it| it.verdict == "pending") {
            let model = registry::find(client, self.model.as_deref()).await?;
            if let Some(model_health) = health::fetch(client, &model).await? {
                results.extend(ScoreResults {
                    warnings: model_health.warnings,
                    performance_since_training: model_health.since_training,
                    ..ScoreResults::default()
                });
            }
        }
        let ScoreResults {
            mut outcomes,
            warnings,
            performance_since_training,
            notices,
            omitted_hindsight_count,
        } = results;
        let hindsight_count = omitted_hindsight_count + count_with_hindsight(&outcomes);
        outcomes.extend(bad_rows);
        outcomes.sort_by_key(Outcome::place);
        if let Some(top) = self.top {
            outcome::keep_top(&mut outcomes, top, self.by.as_deref())?;
        }
        if let Some(file) = &self.output {
            outcome::write_table(&outcomes, &warnings, file)?;
        }
        for outcome in outcomes.iter().filter(|it| self.output.is_none() || it.is_refused()) {
            if json { output::json_line(outcome) } else { outcome.print() }
        }
        notices.iter().for_each(|it| output::notice(format_args!("{it}")));
        health::warn(&warnings);
        health::warn_if_inconclusive(performance_since_training.as_ref());
        self.report_hindsight(hindsight_count);
        fail_if_any_refused(outcomes.iter().filter(|it| it.is_refused()).count())
    }

    fn report_hindsight(&self, count: usize) {
        let advice = match self.backtest {
            true => {
                "The model was trained on controls of their day or later. For a fair test, train one with `precinto model train --until DAY`."
            }
            false => {
                "The rates include controls of later days, perhaps their own results. To test a model, add --backtest."
            }
        };
        if count > 0 {
            output::notice(format_args!(
                "Declarations that were scored with hindsight: {count}. {advice}"
            ));
        }
    }

    /// Scores all declarations without computing reasons, then scores the `top` highest again with
    /// reasons.
    async fn score_top_at_node(
        &mut self,
        client: &Client,
        mut documents: Vec<Document>,
        top: usize,
        json: bool,
    ) -> anyhow::Result<ScoreResults> {
        let ScoreResults { mut outcomes, warnings, .. } =
            self.score_at_node(client, &documents, 0, json).await?;
        let hindsight_count = count_with_hindsight(&outcomes);
        outcome::keep_top(&mut outcomes, top, self.by.as_deref())?;
        let omitted_hindsight_count = hindsight_count - count_with_hindsight(&outcomes);
        outcomes.sort_by_key(Outcome::place);
        documents.retain(|it| outcomes.binary_search_by_key(&it.place, Outcome::place).is_ok());
        // Keep the warnings of the first pass, which describe the whole file. The second pass sees
        // only the top declarations, which are outliers by definition, so its warnings would
        // mislead.
        Ok(ScoreResults {
            warnings,
            omitted_hindsight_count,
            ..self.score_at_node(client, &documents, self.reasons, json).await?
        })
    }

    async fn score_at_node(
        &mut self,
        client: &Client,
        documents: &[Document],
        reasons: usize,
        json: bool,
    ) -> anyhow::Result<ScoreResults> {
        // The progress bar starts with the first response. Until then, the node may be loading an
        // index, which has its own bar.
        let mut progress = None;
        let start_progress = || Progress::new("Scoring", Some(documents.len()), !json);
        let mut batches = batches(documents).into_iter();
        let mut all_results = ScoreResults::default();
        let mut options = ScoreOptions {
            model: self.model.clone(),
            reasons: Some(reasons),
            random_share: self.random_share,
        };
        let mut add = |results: ScoreResults| {
            progress.get_or_insert_with(start_progress).add(results.outcomes.len());
            all_results.extend(results);
        };
        // Send one batch at a time until a response names the model. All later requests specify
        // that model, so the whole file uses one model even if a supervisor activates another
        // meanwhile.
        for batch in batches.by_ref() {
            let results = score_batch(client, batch, &options).await?;
            let model_in_response = || results.outcomes.iter().find_map(|it| it.model.clone());
            options.model = options.model.or_else(model_in_response);
            add(results);
            if options.model.is_some() {
                break;
            }
        }
        self.model.clone_from(&options.model);
        let mut responses = stream::iter(batches.map(|it| score_batch(client, it, &options)))
            .buffered(MAX_CONCURRENT_REQUESTS);
        while let Some(results) = responses.next().await.transpose()? {
            add(results);
        }
        drop(responses);
        Ok(all_results)
    }
}

async fn score_batch(
    client: &Client,
    batch: &[Document],
    options: &ScoreOptions,
) -> anyhow::Result<ScoreResults> {
    // Validate malformed and oversized documents locally, because they cannot be sent in a request.
    let (sendable, unsendable): (Vec<_>, Vec<_>) =
        batch.iter().partition(|it| is_sendable(&it.text));
    let refuse = |document: &Document| {
        Some(Outcome::invalid(document, read_declaration(document.text.as_bytes()).err()?))
    };
    let mut results = ScoreResults {
        outcomes: unsendable.into_iter().filter_map(refuse).collect(),
        ..ScoreResults::default()
    };
    if !sendable.is_empty() {
        let texts = sendable.iter().map(|it| RawValue::from_string(it.text.clone()));
        let texts = texts.collect::<Result<Vec<_>, _>>()?;
        let response = match CONTROL_RESULTS
            .when_loaded(client, || client.score_in_detail(&texts, options))
            .await
        {
            // With a large model, the node accepts fewer declarations per request, so split the
            // batch.
            Err(error) if error.code() == Some("too-many-items") && batch.len() > 1 => {
                let (first, second) = batch.split_at(batch.len() / 2);
                let mut results = Box::pin(score_batch(client, first, options)).await?;
                let model = results.outcomes.iter().find_map(|it| it.model.clone());
                let options = ScoreOptions { model: model.or(options.model.clone()), ..*options };
                results.extend(Box::pin(score_batch(client, second, &options)).await?);
                return Ok(results);
            }
            response => response?,
        };
        let scores = sendable.iter().zip(response.scores);
        results.outcomes.extend(
            scores.map(|(document, score)| {
                Outcome::new(document, Some(response.model.clone()), score)
            }),
        );
        results.warnings = response.warnings;
        results.performance_since_training = response.since_training;
    }
    Ok(results)
}

fn count_with_hindsight(outcomes: &[Outcome]) -> usize {
    outcomes.iter().filter(|it| it.score.later_results).count()
}

fn fail_if_any_refused(refused_count: usize) -> anyhow::Result<()> {
    if refused_count == 0 {
        return Ok(());
    }
    output::notice(format_args!("Invalid declarations that were not scored: {refused_count}"));
    Err(ProblemsFound.into())
}
