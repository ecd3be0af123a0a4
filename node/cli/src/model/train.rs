//! `precinto model train`.

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
};

use anyhow::Context;
use clap::{Args, builder::RangedU64ValueParser};
use precinto_analytics::{
    Consignment, MAX_DEPTH, MAX_TREES, Model, Parameters, Part, TrainingSet, Truth,
    card::{Evaluation, Warning},
};
use precinto_client::{Client, types::ResultsQuery};
use precinto_protocol::proof::trace::Manifest;
use precinto_records::read_declaration;
use precinto_server::keyfile;
use serde::Deserialize;

use super::{
    card,
    data::{self, NEEDED},
    registry::{self, Unregistered},
    report, write_file,
};
use crate::{coverage::describe_missing, output, progress::Progress, record::documents};

const ENGINE: &str = "forust-ml 0.8";

/// Options of training.
#[derive(Debug, Args)]
pub struct Train {
    /// Name of the model; the registry appends a number, as in risk/1
    #[arg(long, default_value = "risk", value_parser = registry::family)]
    name: String,
    /// Number of trees, at most 2000
    #[arg(long, default_value_t = Parameters::default().trees, value_parser = up_to(MAX_TREES))]
    trees: usize,
    /// Depth of each tree, at most 10
    #[arg(long, default_value_t = Parameters::default().depth, value_parser = up_to(MAX_DEPTH))]
    depth: usize,
    /// Learning rate, from 0.0001 to 1
    #[arg(long, default_value_t = Parameters::default().learning_rate, value_parser = learning_rate)]
    learning_rate: f32,
    /// Evaluate on all declarations in this `precinto sample` directory, whose true outcomes are known, instead of on
    /// control results
    #[arg(long, value_name = "DIR")]
    truth: Option<PathBuf>,
    /// Write the model to this file instead of registering it
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Also write the model card as a self-contained HTML page
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,
    /// Continue even if some partners' results have not arrived yet
    #[arg(long)]
    incomplete: bool,
}

fn up_to(most: usize) -> RangedU64ValueParser<usize> {
    RangedU64ValueParser::new().range(1..=most as u64)
}

fn learning_rate(text: &str) -> Result<f32, &'static str> {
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
            card::print_registered(&registered, json);
            registered.card
        };
        let status = if self.out.is_some() { "not registered" } else { "candidate" };
        self.report.map_or(Ok(()), |path| report::write(&path, &card, status, None))
    }

    async fn train(&self, client: &Client, json: bool) -> anyhow::Result<Unregistered> {
        let member = client.status().await?.member;
        let truth = self.truth.as_deref().map(|it| read_truth(it, &member)).transpose()?;
        let coverage = NEEDED.wait(client, self.incomplete).await?;
        let inputs = data::read(client, ResultsQuery::default(), Some(&coverage), json).await?;
        // The agreements at the start too: one that ended during the read left its results incomplete.
        let before = coverage.sources.iter().map(|it| (it.member.clone(), it.agreement.clone()));
        let read = inputs.iter().map(|it| (it.record.owner.clone(), it.agreement.clone()));
        let used: BTreeSet<_> = before.chain(read).collect();

        let mut progress = Progress::new("Training", Some(3), !json);
        progress.add(0);
        let set = data::training_set(client, inputs).await?;
        progress.add(1);
        let parameters =
            Parameters { trees: self.trees, depth: self.depth, learning_rate: self.learning_rate };
        let file = set.fit(Part::All, parameters)?;
        progress.add(1);
        let evaluation = evaluate(&set, parameters, truth.as_deref())?;
        drop(progress);
        data::check_agreements(client, used.iter().map(|(member, id)| (member.as_str(), id)))
            .await?;

        let incomplete = describe_missing(&coverage).map(|it| Warning::new("incomplete", it + "."));
        let unevaluated = evaluation.is_none().then(|| Warning::new("no-evaluation", UNEVALUATED));
        Ok(Unregistered {
            file,
            manifest: Manifest { seed: keyfile::random(), records: set.records() },
            engine: ENGINE.into(),
            learning_rate: Some(self.learning_rate),
            table: None,
            data: set.data(),
            evaluation,
            warnings: incomplete.into_iter().chain(unevaluated).collect(),
        })
    }
}

/// The warning for data that cannot be split into a training and a test period.
pub(super) const UNEVALUATED: &str = "The model was not evaluated. Evaluation needs results with \
    and without a finding in the last quarter of your own results, and before it.";

fn evaluate(
    set: &TrainingSet,
    parameters: Parameters,
    truth: Option<&Truth>,
) -> anyhow::Result<Option<Evaluation>> {
    if set.test_from_ms().is_none() || !set.can_fit(Part::BeforeTest) {
        return Ok(None);
    }
    let model = Model::read(&set.fit(Part::BeforeTest, parameters)?)?;
    Ok(set.evaluate(&model, parameters, truth)?)
}

/// Reads a sample's declarations, each with whether `truth.jsonl` lists it as irregular.
fn read_truth(sample: &Path, member: &str) -> anyhow::Result<Vec<(Consignment, bool)>> {
    #[derive(Deserialize)]
    struct Irregular {
        reference: String,
    }
    let [truth, declarations] = ["truth.jsonl", "declarations.jsonl"].map(|it| sample.join(it));
    let at =
        |file: &Path, place: precinto_import::Place| format!("{}, line {place}", file.display());
    let mut irregular = BTreeSet::new();
    for it in documents::read(&truth)? {
        let read: Irregular =
            serde_json::from_str(&it.text).with_context(|| at(&truth, it.place))?;
        irregular.insert(read.reference);
    }
    let case = |it: documents::Document| {
        let declaration = read_declaration(it.text.as_bytes())
            .map_err(|faults| anyhow::anyhow!("{}: {}", at(&declarations, it.place), faults[0]))?;
        let label = declaration["reference"].as_str().is_some_and(|it| irregular.contains(it));
        Ok((Consignment::of_declaration(&declaration, member), label))
    };
    documents::read(&declarations)?.into_iter().map(case).collect()
}
