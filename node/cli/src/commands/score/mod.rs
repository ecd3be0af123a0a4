//! `precinto score`: scoring declarations at the node, or locally with a model file or as a
//! backtest.

mod local;
mod outcome;
mod remote;
pub(super) mod screening;

use std::path::PathBuf;

use clap::{
    Args,
    builder::{PossibleValuesParser, RangedU64ValueParser},
};
use precinto_analytics::{FEATURE_VERSION, Threat, Window};
use precinto_client::{
    Client, ClientError,
    types::{ModelStanding, ModelWarning},
};
use precinto_wire::findings::FindingGaps;

use self::{
    outcome::{AT_STAKE, Outcome},
    remote::{OFF, REQUIRED},
};
use super::{
    aeo::changes::warn_of_missing_findings,
    model::{health, registry},
    record::documents::Document,
};
use crate::{
    declarations::{Declarations, InvalidDeclaration, TableOptions},
    exit::ProblemsFound,
    output,
};

/// Options of `precinto score`.
#[derive(Debug, Args)]
pub struct ScoreArgs {
    /// JSON file with one declaration (schemas/declaration/2.json) or with one on each line, or a
    /// table (CSV, XLSX, XLS, ODS) with a row for each line of a declaration; - for standard input
    file: PathBuf,
    /// Name of a registered model; default: the active model
    #[arg(long, value_name = "NAME")]
    model: Option<String>,
    /// Score locally with this model file, for a network without a model registry. No declaration
    /// is screened, or selected for a random control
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
    /// required: wait until the node can screen, work without a model, show eligible operators, and
    /// add every flagged declaration to --top. off: flag nothing, as for past declarations
    #[arg(long, value_parser = [REQUIRED, OFF], conflicts_with_all = ["model_file", "backtest", "features"])]
    screening: Option<String>,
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
    /// Print the features of this version, from all results; default: the version and the window of
    /// the active model, or else version 3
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
    /// The members whose findings the screening may lack.
    finding_gaps: FindingGaps,
}

impl ScoreResults {
    /// Appends the results of another part of the file. A new warning replaces an existing one with
    /// the same code.
    fn extend(
        &mut self,
        ScoreResults { outcomes, warnings, performance_since_training, finding_gaps, .. }: ScoreResults,
    ) {
        self.finding_gaps.merge(finding_gaps);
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
        let Declarations { mut documents, mut refused, invalid_cells } =
            self.table.read(&self.file)?;
        let is_local = self.backtest || self.model_file.is_some();
        if !is_local && !self.features {
            documents.extend(refused.iter_mut().filter_map(|it| it.readable.take()));
            documents.sort_by_key(|it| it.place);
        }
        if self.features {
            let bad_row_count = refused.len();
            with_bad_rows(Vec::new(), refused).iter().for_each(Outcome::print);
            let version = match self.feature_version {
                Some(version) => (version, Window::All),
                None => local::active_features(client).await?,
            };
            let invalid_count =
                local::print_features(client, &documents, version, self.output.as_deref()).await?;
            return fail_if_any_refused(bad_row_count + invalid_count);
        }
        let results = match self.top {
            _ if is_local => self.score_locally(client, &documents, json).await,
            None => {
                self.score_at_node(client, &documents, self.reasons, self.screening.clone(), json)
                    .await
            }
            Some(top) => self.score_top_at_node(client, &documents, top, json).await,
        };
        let lacks_model = |error: &anyhow::Error| {
            error.downcast_ref().and_then(ClientError::code) == Some("no-active-model")
        };
        if !is_local && self.screening.is_none() && results.as_ref().is_err_and(lacks_model) {
            self.print_flags(client, &documents, json).await;
        }
        let mut results = results?;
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
            outcomes,
            warnings,
            performance_since_training,
            notices,
            omitted_hindsight_count,
            finding_gaps,
        } = results;
        let hindsight_count = omitted_hindsight_count + count_with_hindsight(&outcomes);
        let mut outcomes = with_bad_rows(outcomes, refused);
        for outcome in &mut outcomes {
            let place = outcome.place();
            outcome.warnings.iter_mut().for_each(|it| invalid_cells.name_column(place, it));
        }
        let mut omitted_flags = Vec::new();
        if let Some(top) = self.top {
            omitted_flags = outcome::keep_top(&mut outcomes, top, self.by.as_deref())?;
        }
        if self.screening.as_deref() == Some(REQUIRED) {
            outcomes.append(&mut omitted_flags);
            for outcome in outcomes.iter().filter(|it| it.screening.is_none()) {
                let place = outcome.place();
                output::notice(format_args!("line {place} is unreadable, so it was not screened"));
            }
        }
        if let Some(file) = &self.output {
            outcome::write_table(&outcomes, &warnings, file)?;
        }
        for outcome in outcomes.iter().filter(|it| self.output.is_none() || it.is_refused()) {
            if json { output::json_line(outcome) } else { outcome.print() }
        }
        notices.iter().for_each(|it| output::notice(format_args!("{it}")));
        if !omitted_flags.is_empty() {
            output::notice(format_args!(
                "warning: flagged declarations that --top left out: {}. To list them, add --screening required",
                omitted_flags.len()
            ));
        }
        warn_of_missing_findings(&finding_gaps);
        health::warn(&warnings);
        health::warn_if_inconclusive(performance_since_training.as_ref());
        self.report_hindsight(hindsight_count);
        fail_if_any_refused(outcomes.iter().filter(|it| it.is_refused()).count())
    }

    /// Prints the flagged declarations before the command fails for lack of a model.
    async fn print_flags(&mut self, client: &Client, documents: &[Document], json: bool) {
        match self.score_at_node(client, documents, 0, Some(REQUIRED.into()), json).await {
            Ok(ScoreResults { outcomes, finding_gaps, .. }) => {
                for outcome in outcomes.iter().filter(|it| it.is_flagged()) {
                    if json { output::json_line(outcome) } else { outcome.print() }
                }
                if !json {
                    warn_of_missing_findings(&finding_gaps);
                    output::notice(format_args!(
                        "To screen without a model, add --screening required"
                    ));
                }
            }
            // With --json, standard error holds only the document of the command's error.
            Err(_) if json => {}
            Err(error) => output::notice(format_args!("warning: nothing was screened: {error}")),
        }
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
}

/// Adds a table's invalid declarations, and sorts all by their place. If the node has screened the
/// readable part of such a declaration, its outcome gets the table's errors, which name the cells.
fn with_bad_rows(mut outcomes: Vec<Outcome>, bad_rows: Vec<InvalidDeclaration>) -> Vec<Outcome> {
    outcomes.sort_by_key(Outcome::place);
    let mut unsent = Vec::new();
    for InvalidDeclaration { reference, place, faults, .. } in bad_rows {
        match outcomes.binary_search_by_key(&place, Outcome::place) {
            Ok(position) => outcomes[position].score.faults = faults,
            Err(_) => unsent.push(Outcome::bad_rows(reference, place, faults)),
        }
    }
    outcomes.append(&mut unsent);
    outcomes.sort_by_key(Outcome::place);
    outcomes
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
