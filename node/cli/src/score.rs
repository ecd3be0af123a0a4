//! `precinto score`: scoring declarations at the node, or locally with a model file.

use std::path::{Path, PathBuf};

use clap::{Args, builder::RangedU64ValueParser};
use futures::{StreamExt, stream};
use precinto_analytics::{Consignment, FEATURES};
use precinto_client::{
    Client,
    types::{Fault, Score, ScoreOptions},
};
use precinto_import::Place;
use precinto_records::{Problem, read_declaration};
use serde::Serialize;
use serde_json::value::RawValue;

use super::{
    declarations::{Declarations, TableOptions},
    exit::Found,
    model::{data, read_model, table},
    output,
    progress::Progress,
    record::{batches, documents::Document, is_fit},
    table_writer::{Destination, TableWriter, is_xlsx},
};

/// Requests in flight: while the node scores one batch, the next is sent.
const IN_FLIGHT: usize = 3;

/// Options of `precinto score`.
#[derive(Debug, Args)]
pub struct ScoreArgs {
    /// JSON file with one declaration (schemas/declaration/1.json) or with one on each line, or a table (CSV, XLSX, XLS,
    /// ODS) with a row for each line of a declaration; - for standard input
    file: PathBuf,
    /// Name of a registered model; default: the active model
    #[arg(long, value_name = "NAME")]
    model: Option<String>,
    /// Score locally with this model file, for a network without a model registry. No declaration is selected for a
    /// random control
    #[arg(long, value_name = "FILE", conflicts_with_all = ["model", "random_share"])]
    model_file: Option<PathBuf>,
    /// Number of reasons for each score, at most 20. Scoring without reasons is much faster
    #[arg(long, default_value_t = 3, value_parser = RangedU64ValueParser::<usize>::new().range(..=20))]
    reasons: usize,
    /// Fraction of the declarations to select for a random control, from 0 to 1; default: 0.05
    #[arg(long, value_name = "SHARE")]
    random_share: Option<f64>,
    /// Print only this number of declarations with the highest scores, highest first
    #[arg(long, value_name = "NUMBER")]
    top: Option<usize>,
    /// Print the features of every line as CSV instead of scores
    #[arg(long, conflicts_with_all = ["model", "model_file", "random_share", "top", "reasons"])]
    features: bool,
    /// Write the features to this file: XLSX if the name ends in .xlsx, otherwise CSV
    #[arg(long, short, value_name = "FILE", requires = "features", conflicts_with_all = ["model", "model_file", "random_share", "top", "reasons"])]
    output: Option<PathBuf>,
    #[command(flatten)]
    table: TableOptions,
}

/// The outcome for one declaration.
#[derive(Serialize)]
struct Outcome {
    /// The line of the file on which the declaration begins.
    input_line: u64,
    /// Its position among the declarations, if they share a line.
    #[serde(skip_serializing_if = "Option::is_none")]
    input_position: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    model: Option<String>,
    #[serde(flatten)]
    score: Score,
}

impl ScoreArgs {
    /// Scores the file. Invalid declarations are reported, and make the command end with status 1.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let Declarations { documents, refused } = self.table.read(&self.file)?;
        let bad_rows = refused.into_iter().map(|(place, faults)| Outcome {
            input_line: place.line,
            input_position: place.position,
            model: None,
            score: Score { faults, ..Score::default() },
        });
        if self.features {
            let invalid = bad_rows.len();
            bad_rows.for_each(|it| print(&it));
            return conclude(
                invalid + print_features(client, &documents, self.output.as_deref()).await?,
            );
        }
        let mut outcomes = match (&self.model_file, self.top) {
            (Some(file), _) => self.locally(client, file, &documents, json).await?,
            (None, None) => self.at_node(client, &documents, self.reasons, json).await?,
            (None, Some(top)) => self.top_at_node(client, documents, top, json).await?,
        };
        outcomes.extend(bad_rows);
        outcomes.sort_by_key(Outcome::place);
        let refused = outcomes.iter().filter(|it| it.score.score.is_none()).count();
        if let Some(top) = self.top {
            keep_top(&mut outcomes, top + refused);
        }
        outcomes.iter().for_each(|it| if json { output::json_line(it) } else { print(it) });
        conclude(refused)
    }

    /// Scores all declarations without reasons, then explains only the highest.
    async fn top_at_node(
        &self,
        client: &Client,
        mut documents: Vec<Document>,
        top: usize,
        json: bool,
    ) -> anyhow::Result<Vec<Outcome>> {
        let mut outcomes = self.at_node(client, &documents, 0, json).await?;
        let refused = outcomes.iter().filter(|it| it.score.score.is_none()).count();
        keep_top(&mut outcomes, top + refused);
        outcomes.sort_by_key(Outcome::place);
        documents.retain(|it| outcomes.binary_search_by_key(&it.place, Outcome::place).is_ok());
        self.at_node(client, &documents, self.reasons, json).await
    }

    async fn at_node(
        &self,
        client: &Client,
        documents: &[Document],
        reasons: usize,
        json: bool,
    ) -> anyhow::Result<Vec<Outcome>> {
        let (model, random_share) = (self.model.clone(), self.random_share);
        let options = ScoreOptions { model, reasons: Some(reasons), random_share };
        let send = async |batch: &[Document]| {
            // A text that is not JSON cannot be part of a request.
            let (fit, unfit): (Vec<_>, Vec<_>) = batch.iter().partition(|it| is_fit(&it.text));
            let refuse =
                |it: &Document| Some(refused(it, read_declaration(it.text.as_bytes()).err()?));
            let mut outcomes: Vec<Outcome> = unfit.into_iter().filter_map(refuse).collect();
            if !fit.is_empty() {
                let texts = fit.iter().map(|it| RawValue::from_string(it.text.clone()));
                let answer = client.score(&texts.collect::<Result<Vec<_>, _>>()?, &options).await?;
                outcomes.extend(fit.iter().zip(answer.scores).map(|(document, score)| Outcome {
                    input_line: document.place.line,
                    input_position: document.place.position,
                    model: Some(answer.model.clone()),
                    score,
                }));
            }
            outcomes.sort_by_key(Outcome::place);
            anyhow::Ok(outcomes)
        };
        let mut progress = Progress::new("Scoring", Some(documents.len()), !json);
        let mut answers =
            stream::iter(batches(documents).into_iter().map(send)).buffered(IN_FLIGHT);
        let mut outcomes = Vec::new();
        while let Some(batch) = answers.next().await.transpose()? {
            progress.add(batch.len());
            outcomes.extend(batch);
        }
        Ok(outcomes)
    }

    async fn locally(
        &self,
        client: &Client,
        file: &Path,
        documents: &[Document],
        json: bool,
    ) -> anyhow::Result<Vec<Outcome>> {
        let (_, model) = read_model(file)?;
        let (member, counts) = (client.status().await?.member, data::counts(client, json).await?);
        let mut progress = Progress::new("Scoring", Some(documents.len()), !json);
        let score = |document: &Document| {
            progress.add(1);
            let declaration = match read_declaration(document.text.as_bytes()) {
                Ok(declaration) => declaration,
                Err(faults) => return Ok(refused(document, faults)),
            };
            let consignment = Consignment::of_declaration(&declaration, &member);
            let scored = precinto_analytics::score(&model, &counts, &consignment, self.reasons);
            let reference = declaration["reference"].as_str().map(str::to_owned);
            let score =
                Score { reference, ..serde_json::from_value(serde_json::to_value(scored)?)? };
            Ok(Outcome {
                input_line: document.place.line,
                input_position: document.place.position,
                model: None,
                score,
            })
        };
        documents.iter().map(score).collect()
    }
}

/// Keeps the refused declarations and the highest scores, `count` in all.
fn keep_top(outcomes: &mut Vec<Outcome>, count: usize) {
    let rank = |it: &Outcome| it.score.score.unwrap_or(f64::INFINITY);
    outcomes.sort_by(|a, b| rank(b).total_cmp(&rank(a)));
    outcomes.truncate(count);
}

fn refused(document: &Document, faults: Vec<Problem>) -> Outcome {
    let fault =
        |it: Problem| Fault { pointer: it.pointer, code: it.code.code().into(), hint: it.hint };
    let score = Score { faults: faults.into_iter().map(fault).collect(), ..Score::default() };
    Outcome {
        input_line: document.place.line,
        input_position: document.place.position,
        model: None,
        score,
    }
}

impl Outcome {
    fn place(&self) -> Place {
        Place { line: self.input_line, position: self.input_position }
    }
}

fn print(outcome: &Outcome) {
    let (Outcome { model, score, .. }, place) = (outcome, outcome.place());
    for Fault { pointer, code, hint } in &score.faults {
        output::notice(format_args!("line {place}: {pointer:?} {hint} [{code}]"));
    }
    let (Some(reference), Some(value), Some(line)) = (&score.reference, score.score, score.line)
    else {
        return;
    };
    let model = model.as_ref().map_or_else(String::new, |name| format!(" by {name}"));
    let random = if score.random { ", selected for a random control" } else { "" };
    output::line(format_args!("{reference}: score {value:.3}{model}, line {line}{random}"));
    for reason in &score.reasons {
        output::line(format_args!("  {:+.2}  {}", reason.contribution, reason.text));
    }
}

fn conclude(refused: usize) -> anyhow::Result<()> {
    if refused == 0 {
        return Ok(());
    }
    output::notice(format_args!("Invalid declarations that were not scored: {refused}"));
    Err(Found.into())
}

/// Returns the number of invalid declarations.
async fn print_features(
    client: &Client,
    documents: &[Document],
    file: Option<&Path>,
) -> anyhow::Result<usize> {
    let (member, counts) = (client.status().await?.member, data::counts(client, false).await?);
    let xlsx = file.is_some_and(is_xlsx);
    let (destination, out) = Destination::open(file, xlsx)?;
    let columns = [("reference", false), ("line", true)]
        .into_iter()
        .chain(FEATURES.map(|it| (it.name, true)));
    let (mut rows, mut invalid) = (TableWriter::new(out, xlsx, columns)?, 0);
    for document in documents {
        match read_declaration(document.text.as_bytes()) {
            Err(faults) => {
                print(&refused(document, faults));
                invalid += 1;
            }
            Ok(declaration) => {
                let reference = declaration["reference"].as_str().unwrap_or_default();
                let consignment = Consignment::of_declaration(&declaration, &member);
                for (line, features) in counts.features_by_line(&consignment) {
                    let keys = [reference.to_owned(), line.to_string()];
                    rows.row(keys.into_iter().chain(table::cells(&features)))?;
                }
            }
        }
    }
    rows.finish()?;
    destination.publish()?;
    Ok(invalid)
}
