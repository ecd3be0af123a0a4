//! `precinto model import`: registering a model that other software trained on a feature table.

use std::path::{Path, PathBuf};

use anyhow::ensure;
use clap::Args;
use precinto_analytics::{
    Model, NOT_EVALUATED_WARNING, TrainingOutput, TrainingSet, Window, card::Warning,
};
use precinto_client::{Client, types::ResultsQuery};
use precinto_protocol::{
    hash::{Hash, sha256},
    records::Month,
};

use super::{
    card,
    data::{self, Changes, Query},
    read_model,
    registry::{self, UnregisteredModel},
    table,
    used::UsedModels,
    window::months_from,
};
use crate::{exit::Failure, input};

/// Maximum difference between a trainer's prediction and the node's score that is accepted as a
/// rounding error.
const TOLERANCE: f64 = 1e-4;

/// Maximum size of a file of predictions, which allows about five million predictions.
const MAX_PREDICTIONS_BYTES: usize = 128 << 20;

/// Options of an import.
#[derive(Debug, Args)]
pub struct Import {
    /// The model in XGBoost's JSON format, trained on all rows of the table
    file: PathBuf,
    /// Directory that `precinto model table` wrote
    #[arg(long, value_name = "DIR")]
    table: PathBuf,
    /// Window that the table must have; the model always gets the table's window
    #[arg(long, value_name = "MONTHS|all")]
    window: Option<Window>,
    /// Model with the same settings, trained only on the rows that have 0 in the column holdout;
    /// needed for the evaluation in the model card
    #[arg(long, value_name = "FILE")]
    holdout_model: Option<PathBuf>,
    /// The trainer's own predictions for the first rows of the table, one on each line; the node's
    /// scores must equal them
    #[arg(long, value_name = "FILE")]
    predictions: Option<PathBuf>,
    /// SHA-256 that the model file must have
    #[arg(long, value_name = "HEX")]
    sha256: Option<Hash>,
    /// Name of the model; the registry appends a number, as in risk/1
    #[arg(long, default_value = "risk", value_parser = registry::parse_family)]
    name: String,
    /// Software that trained the model, for the model card
    #[arg(long, default_value = "XGBoost", value_name = "TEXT")]
    engine: String,
}

impl Import {
    pub(super) async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let (file, model) = read_model(&self.file)?;
        let digest_mismatch =
            format!("{} does not have the specified SHA-256", self.file.display());
        ensure!(
            self.sha256.is_none_or(|it| it == sha256(&[&file])),
            Failure::failed(
                "invalid-model",
                digest_mismatch,
                "copy the file again from the machine that trained the model"
            )
        );
        // `holdout` is a second model, which was trained without the test period.
        let holdout = self.holdout_model.as_deref().map(read_model).transpose()?;
        // The lineage (`table.json`) describes the table's data. The manifest lists its records.
        let (lineage, manifest) = table::read(&self.table)?;
        let version = lineage.feature_version;
        let model = model.with_default_currency(lineage.currency).with_default_version(version);
        let feature_mismatch = format!(
            "{} does not have the features of the table, which are of version {version}",
            self.file.display()
        );
        let hint = "train the model on all columns after `label`";
        ensure!(
            model.feature_version() == version,
            Failure::failed("invalid-model", feature_mismatch, hint)
        );
        let window = Window::from(lineage.window);
        let with_window = |model: Model| {
            let model = model.with_default_window(window).ok().filter(|it| it.window() == window);
            model.filter(|_| self.window.is_none_or(|it| it == window)).ok_or_else(|| {
                let message = format!("the table was written with --window {window}, and the model must have the same window");
                Failure::failed("invalid-model", message, "write a table with the wanted --window, and train on it")
            })
        };
        let model = with_window(model)?;
        let hint = "check the labels and the settings of the training";
        let no_splits = "the model has no split, so it would give every declaration the same score";
        ensure!(model.overall().depth() > 0, Failure::failed("no-splits", no_splits, hint));
        if let Some(predictions) = &self.predictions {
            check_predictions(&model, predictions, &self.table)?;
        }
        registry::check_can_register(client).await?;
        let member = client.status().await?.member;
        let mut own_sources = lineage.data.sources.iter().filter(|it| it.agreement.is_none());
        let wrong_member = format!("the table was written by a member other than {member}");
        ensure!(
            own_sources.all(|it| it.member == member),
            Failure::failed(
                "invalid-table",
                wrong_member,
                "import the model at the member that wrote the table"
            )
        );
        data::check_agreements(client, data::agreements(&lineage.data.sources)).await?;

        let mut warnings = lineage.warnings;
        warnings.extend(lineage.incomplete.map(|it| Warning::new("incomplete", it + ".")));
        let changes = Changes::fetch_for_results(client, &manifest.records, json).await?;
        if changes != Changes::default() {
            let message = format!(
                "The table was out of date when the model was imported. {}",
                changes.describe()
            );
            warnings.push(Warning::new("stale-table", message));
        }
        let first_month = lineage.first_month.map_or(Ok(Month(0)), |it| it.parse())?;
        let query = Query::new(ResultsQuery::default(), months_from(first_month));
        let mut inputs = data::read(client, query, None, json).await?;
        data::backdate(&mut inputs);
        inputs.retain(|it| manifest.records.binary_search(&it.record).is_ok());
        let training_set = data::training_set(client, (window, inputs), &[], usize::MAX).await?;
        let used_models = UsedModels::fetch(client).await?;
        let training_set = used_models.supply(client, training_set).await?;
        let holdout = holdout.map(|(_, holdout_model)| {
            with_window(
                holdout_model.with_default_currency(lineage.currency).with_default_version(version),
            )
        });
        let holdout = holdout.transpose()?;
        let holdout_warning =
            holdout.as_ref().map(|it| check_holdout(&training_set, &model, it)).transpose()?;
        let same_test_period = training_set.test_from_ms() == lineage.test_from_ms;
        let TrainingOutput { file, calibration, evaluation, thresholds, .. } = training_set
            .calibrate_and_evaluate_imported(
                (&file, model),
                holdout.filter(|_| same_test_period),
            )?;
        let no_evaluation_warning = |reason| Warning::new("no-evaluation", reason);
        warnings.push(match holdout_warning {
            Some(holdout_warning) if evaluation.is_some() => holdout_warning,
            Some(_) if same_test_period => no_evaluation_warning(NOT_EVALUATED_WARNING),
            Some(_) => no_evaluation_warning(
                "The model was not evaluated: changed results have moved the test period.",
            ),
            None => no_evaluation_warning(
                "The model was imported without --holdout-model, so its card has no figures.",
            ),
        });
        let model = UnregisteredModel {
            file,
            feature_version: version,
            window,
            thresholds,
            used_models: used_models.cards(),
            manifest,
            engine: self.engine,
            learning_rate: None,
            table: Some(lineage.sha256),
            data: lineage.data,
            currency: lineage.currency,
            calibration,
            evaluation,
            threats: Vec::new(),
            warnings,
        };
        card::print_registered(&model.register(client, &self.name, json).await?, json);
        Ok(())
    }
}

/// Refuses a model that the node scores differently than its trainer does.
fn check_predictions(model: &Model, file: &Path, table: &Path) -> anyhow::Result<()> {
    let refuse = |cause: String| {
        let hint = "write the model's probabilities for the table's first rows, in their order; if they are right, the node \
                    cannot run this model: register it with `model register --external`";
        Failure::failed("invalid-model", format!("{}: {cause}", file.display()), hint)
    };
    let text = String::from_utf8_lossy(&input::read_all(file, MAX_PREDICTIONS_BYTES)?).into_owned();
    ensure!(!text.trim().is_empty(), refuse("the file is empty".into()));
    let mut rows = table::features(table)?;
    for (number, line) in (1..).zip(text.trim_end().lines()) {
        let predicted: f64 =
            line.trim().parse().map_err(|_| refuse(format!("line {number} is not a number")))?;
        let row = rows.next().ok_or_else(|| refuse(format!("the table has no row {number}")))??;
        let score = model.overall().predict(&row);
        ensure!(
            (score - predicted).abs() <= TOLERANCE,
            refuse(format!(
                "the trainer scores row {number} with {predicted:.6}, but the node with {score:.6}"
            ))
        );
    }
    Ok(())
}

/// Checks that `holdout` can plausibly be `model` trained without the test period, and fails if
/// not. The check proves nothing, so on success it returns a warning that the metrics of `holdout`
/// are unverified.
fn check_holdout(
    training_set: &TrainingSet,
    model: &Model,
    holdout: &Model,
) -> anyhow::Result<Warning> {
    let correlation = training_set.check_holdout(model, holdout).map_err(|error| {
        let hint = "train the holdout model with the model's settings on the rows with holdout 0, or leave out --holdout-model";
        Failure::failed("invalid-model", error.to_string(), hint)
    })?;
    let message = format!(
        "The figures are those of a second model. They rest on the importer's statement that this second model has \
         the same settings and never saw the test period. The correlation of the two models' scores is {correlation:.2}."
    );
    Ok(Warning::new("unverified-holdout", message))
}
