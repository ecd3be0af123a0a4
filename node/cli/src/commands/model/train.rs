//! `precinto model train`.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};

use anyhow::Context;
use clap::{Args, builder::RangedU64ValueParser};
use precinto_analytics::{
    Consignment, ControlResult, MAX_DEPTH, MAX_ROWS, MAX_TREES, Parameters, TrainingError,
    TrainingOutput, Window, card::Warning,
};
use precinto_client::{Client, types::ResultsQuery};
use precinto_protocol::{aeo::Date, proof::trace::Manifest, records::Month};
use precinto_records::Declaration;
use precinto_server::keyfile;
use serde::Deserialize;

use super::{
    card,
    data::{self, Query, TRAINING_RESULTS},
    outcome,
    registry::{self, UnregisteredModel},
    report,
    used::UsedModels,
    window::WindowOption,
    write_file,
};
use crate::{
    commands::record::documents,
    coverage::describe_missing,
    exit::Failure,
    input,
    output::{self, progress::Progress},
};

/// The gradient boosting library that trains the model, as the model card names it.
const ENGINE: &str = "forust-ml 0.8";

/// Options of training.
#[derive(Debug, Args)]
pub struct Train {
    /// Name of the model; the registry appends a number, as in risk/1
    #[arg(long, default_value = "risk", value_parser = registry::parse_family)]
    name: String,
    /// Number of trees, at most 2000
    #[arg(long, default_value_t = Parameters::default().trees, value_parser = up_to(MAX_TREES))]
    trees: usize,
    /// Depth of each tree, at most 10
    #[arg(long, default_value_t = Parameters::default().depth, value_parser = up_to(MAX_DEPTH))]
    depth: usize,
    /// Learning rate, from 0.0001 to 1
    #[arg(long, default_value_t = Parameters::default().learning_rate, value_parser = parse_learning_rate)]
    learning_rate: f32,
    #[command(flatten)]
    window: WindowOption,
    /// Use only the results that were known on this day (UTC), YYYY-MM-DD, to backtest the model on
    /// later declarations; the window then ends with this day
    #[arg(long, value_name = "DATE", value_parser = input::parse_date)]
    until: Option<Date>,
    /// Evaluate on all declarations in this `precinto sample` directory, whose true outcomes are
    /// known, instead of on control results
    #[arg(long, value_name = "DIR")]
    truth: Option<PathBuf>,
    /// Write the model to this file instead of registering it
    #[arg(long = "output", short = 'o', alias = "out", value_name = "FILE")]
    out: Option<PathBuf>,
    /// Also write the model card as a self-contained HTML page
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,
    /// Continue even if some partners' results have not arrived yet
    #[arg(long)]
    incomplete: bool,
}

fn up_to(max: usize) -> RangedU64ValueParser<usize> {
    RangedU64ValueParser::new().range(1..=max as u64)
}

fn parse_learning_rate(text: &str) -> Result<f32, &'static str> {
    let rate = text.parse().ok().filter(|it| (0.0001..=1.0).contains(it));
    rate.ok_or("use a number from 0.0001 to 1")
}

impl Train {
    pub(super) async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        if self.out.is_none() {
            registry::check_can_register(client).await?;
        }
        let model = self.train(client, json).await?;
        let card = if let Some(path) = &self.out {
            write_file(path, &model.file)?;
            let card = model.card(self.name)?;
            if json {
                output::json(&serde_json::json!({ "file": path, "card": card }));
            } else {
                card::print(&card, "not registered");
                let path = path.display();
                output::line(format_args!("\nScore with: precinto score --model-file {path} FILE"));
            }
            card
        } else {
            let registered = model.register(client, &self.name, json).await?;
            if json {
                output::json(&registered);
            } else {
                outcome::print(&registered.card);
            }
            registered.card
        };
        let status = if self.out.is_some() { "not registered" } else { "candidate" };
        self.report.map_or(Ok(()), |path| report::write(&path, &card, status, None))
    }

    async fn train(&self, client: &Client, json: bool) -> anyhow::Result<UnregisteredModel> {
        let member = client.status().await?.member;
        let truth = self.truth.as_deref().map(|it| read_truth(it, &member)).transpose()?;
        let coverage = TRAINING_RESULTS.wait(client, self.incomplete).await?;
        let last_day = self.until.map_or_else(data::today, Ok)?;
        let window = self.window.get(&coverage);
        // A model without a window needs the later months, to recognize an import of past results.
        let last_day_read = self.until.filter(|_| window != Window::All);
        let months =
            window.first_month(last_day)..=last_day_read.map_or(Month(u32::MAX), Month::of);
        let query = Query::new(ResultsQuery::default(), months);
        let mut inputs = data::read(client, query, Some(&coverage), json).await?;
        data::backdate(&mut inputs);
        // A result has two dates: the UTC date on which it became known, and the local date of its
        // control. Use the later of the two. That is usually the first, but in a time zone ahead of
        // UTC, the local date of the control can be later.
        let known_day =
            |result: ControlResult| Date::of_ms(result.known_ms()).max(result.consignment().day());
        inputs.retain(|it| self.until.is_none_or(|day| known_day(it.result.unpack()) <= day));
        // Collect the agreements that must still be in force after training. The agreements of the
        // results that were read are not enough: if an agreement ended during the read, all its
        // results may be missing. So also add the agreements that were in force before the read.
        let agreements_before =
            coverage.sources.iter().map(|it| (it.member.clone(), it.agreement.clone()));
        let agreements_read =
            inputs.iter().map(|it| (it.record.owner.clone(), it.agreement.clone()));
        let mut used_agreements = BTreeSet::from_iter(agreements_before);
        used_agreements.extend(agreements_read);

        let mut progress = Progress::new("Training", None, !json);
        progress.add(0);
        let declarations: Vec<_> =
            truth.iter().flatten().map(|(declaration, _)| declaration).collect();
        let training_set =
            data::training_set(client, (window, inputs), &declarations, MAX_ROWS).await?;
        let used_models = UsedModels::fetch(client).await?;
        let training_set = used_models.supply(client, training_set).await?;
        progress.set_total(1 + training_set.max_steps());
        progress.add(1);
        let parameters =
            Parameters { trees: self.trees, depth: self.depth, learning_rate: self.learning_rate };
        let trained = training_set.train(parameters, truth.as_deref(), &mut || progress.add(1));
        let TrainingOutput { file, calibration, evaluation, thresholds, threats, warnings } =
            trained.map_err(explain_training_error)?;
        drop(progress);
        data::check_agreements(
            client,
            used_agreements.iter().map(|(member, id)| (member.as_str(), id)),
        )
        .await?;

        let incomplete = describe_missing(&coverage).map(|it| Warning::new("incomplete", it + "."));
        Ok(UnregisteredModel {
            feature_version: window.feature_version(),
            window,
            thresholds,
            used_models: used_models.cards(),
            file,
            manifest: Manifest { seed: keyfile::random(), records: training_set.records() },
            engine: ENGINE.into(),
            learning_rate: Some(self.learning_rate),
            table: None,
            data: training_set.data_summary(),
            currency: training_set.currency(),
            calibration,
            evaluation,
            threats,
            warnings: training_set
                .warnings()
                .into_iter()
                .chain(incomplete)
                .chain(warnings)
                .collect(),
        })
    }
}

fn explain_training_error(error: TrainingError) -> anyhow::Error {
    let hint = "file results of several days that differ in goods, origins or operators; a result \
                can be predicted only from those of earlier days";
    match error {
        TrainingError::NoSplits => Failure::failed("no-splits", error.to_string(), hint).into(),
        TrainingError::Model(error) => error.into(),
    }
}

/// Reads a sample's declarations, each with the irregularity that `truth.jsonl` lists for it.
fn read_truth(sample: &Path, member: &str) -> anyhow::Result<Vec<(Consignment, Option<String>)>> {
    #[derive(Deserialize)]
    struct Irregular {
        reference: String,
        #[serde(default)]
        irregularity: String,
    }
    let [truth, declarations] = ["truth.jsonl", "declarations.jsonl"].map(|it| sample.join(it));
    let location =
        |file: &Path, place: precinto_import::Place| format!("{}, line {place}", file.display());
    let mut irregularity_by_reference = BTreeMap::new();
    for document in documents::read(&truth)? {
        let entry: Irregular = serde_json::from_str(&document.text)
            .with_context(|| location(&truth, document.place))?;
        irregularity_by_reference.insert(entry.reference, entry.irregularity);
    }
    let parse_case = |document: documents::Document| {
        let Declaration { document: declaration, faults, .. } =
            Declaration::read(document.text.as_bytes());
        if let Some(fault) = faults.first() {
            anyhow::bail!("{}: {fault}", location(&declarations, document.place));
        }
        let label = declaration["reference"]
            .as_str()
            .and_then(|it| irregularity_by_reference.get(it))
            .cloned();
        Ok((Consignment::of_declaration(&declaration, member), label))
    };
    documents::read(&declarations)?.into_iter().map(parse_case).collect()
}
