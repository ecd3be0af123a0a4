//! `precinto model import`: registering a model that other software trained on a feature table.

use std::path::PathBuf;

use anyhow::ensure;
use clap::Args;
use precinto_analytics::{
    Model, Parameters,
    card::{Evaluation, Warning},
};
use precinto_client::{Client, types::ResultsQuery};
use precinto_protocol::{
    hash::{Hash, sha256},
    proof::trace::Manifest,
};

use super::{
    card,
    data::{self, Changes},
    read_model,
    registry::{self, Unregistered},
    table,
    train::UNEVALUATED,
};
use crate::exit::Failure;

/// Options of an import.
#[derive(Debug, Args)]
pub struct Import {
    /// The model in XGBoost's JSON format, trained on all rows of the table
    file: PathBuf,
    /// Directory that `precinto model table` wrote
    #[arg(long, value_name = "DIR")]
    table: PathBuf,
    /// Model with the same settings, trained on the rows with holdout 0; needed for the evaluation in the model card
    #[arg(long, value_name = "FILE")]
    holdout_model: Option<PathBuf>,
    /// SHA-256 that the model file must have
    #[arg(long, value_name = "HEX")]
    sha256: Option<Hash>,
    /// Name of the model; the registry appends a number, as in risk/1
    #[arg(long, default_value = "risk", value_parser = registry::family)]
    name: String,
    /// Software that trained the model, for the model card
    #[arg(long, default_value = "XGBoost", value_name = "TEXT")]
    engine: String,
}

impl Import {
    pub(super) async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let (file, _) = read_model(&self.file)?;
        let altered = format!("{} does not have the specified SHA-256", self.file.display());
        ensure!(
            self.sha256.is_none_or(|it| it == sha256(&[&file])),
            Failure::failed(
                "invalid-model",
                altered,
                "copy the file again from the machine that trained the model"
            )
        );
        let holdout = self.holdout_model.as_deref().map(read_model).transpose()?;
        let (lineage, manifest) = table::read(&self.table)?;
        registry::check_can_register(client).await?;
        let member = client.status().await?.member;
        let mut own = lineage.data.sources.iter().filter(|it| it.agreement.is_none());
        let foreign = format!("the table was written by a member other than {member}");
        ensure!(
            own.all(|it| it.member == member),
            Failure::failed(
                "invalid-table",
                foreign,
                "import the model at the member that wrote the table"
            )
        );
        data::check_agreements(client, data::agreements(&lineage.data.sources)).await?;

        let mut warnings = Vec::new();
        warnings.extend(lineage.incomplete.map(|it| Warning::new("incomplete", it + ".")));
        let changes = Changes::of(client, &manifest.records, json).await?;
        if changes != Changes::default() {
            let message = format!(
                "The table was out of date when the model was imported. {}",
                changes.describe()
            );
            warnings.push(Warning::new("stale-table", message));
        }
        let evaluation = match holdout {
            Some((_, model)) => {
                evaluate(client, &model, (&manifest, lineage.test_from_ms), json).await?
            }
            None => Err("The model was imported without --holdout-model, so it was not evaluated."),
        };
        warnings.extend(evaluation.as_ref().err().map(|why| Warning::new("no-evaluation", *why)));
        let model = Unregistered {
            file,
            manifest,
            engine: self.engine,
            learning_rate: None,
            table: Some(lineage.sha256),
            data: lineage.data,
            evaluation: evaluation.ok(),
            warnings,
        };
        card::print_registered(&model.register(client, &self.name, json).await?, json);
        Ok(())
    }
}

/// Evaluates a holdout model on the table's records, or says why that is not possible.
async fn evaluate(
    client: &Client,
    model: &Model,
    (manifest, test_from_ms): (&Manifest, Option<u64>),
    json: bool,
) -> anyhow::Result<Result<Evaluation, &'static str>> {
    let mut inputs = data::read(client, ResultsQuery::default(), None, json).await?;
    inputs.retain(|it| manifest.records.binary_search(&it.record).is_ok());
    let set = data::training_set(client, inputs).await?;
    if set.test_from_ms() != test_from_ms {
        return Ok(Err("The model was not evaluated: changed results have moved the test period."));
    }
    let parameters =
        Parameters { trees: model.trees(), depth: model.depth().max(1), ..Parameters::default() };
    Ok(set.evaluate(model, parameters, None)?.ok_or(UNEVALUATED))
}
