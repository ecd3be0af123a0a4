//! Registers and prints external models, which the member's own system runs. The node checks that
//! the member may use each listed record for training.

use std::{collections::BTreeMap, fs::File, io::Cursor, path::PathBuf};

use anyhow::{Context, ensure};
use clap::Args;
use precinto_analytics::{
    Review,
    card::{self, Method, Warning},
    classifier::AnyCard,
    external::{ExternalCard, Metric, Origin, OwnerRecordCount},
};
use precinto_client::Client;
use precinto_protocol::{cbor, proof::trace::Manifest};
use precinto_server::keyfile;

use super::{
    card::{BUDGET_PERCENT, method_table, random_control_summary},
    evaluate,
    register::{TRAINING_SET_FORMAT_PREFIX, read_records, register_once},
    registry, scores,
    trace::{RESULTS, SCANS},
};
use crate::{
    commands::record::{digest, upload},
    exit::Failure,
    input,
    output::{self, Table, plain},
};

/// Maximum size of the list of records, which allows about four million records.
const MAX_RECORDS_BYTES: usize = 1 << 30;

/// Options of `model register --external`.
#[derive(Debug, Args)]
#[command(next_help_heading = "External models")]
#[group(requires_all = ["external", "records", "engine"])]
pub(super) struct Options {
    /// Register this file, in any format, as a model that your own system runs; the node never
    /// parses it
    #[arg(long, value_name = "FILE", required = false)]
    external: PathBuf,
    /// All records that the model has seen: JSON Lines with member, id, version and commitment, or
    /// a training set's manifest.jsonl
    #[arg(long, value_name = "FILE", required = false)]
    records: PathBuf,
    /// Software and format of the model, such as "LightGBM 4.7"
    #[arg(long, value_name = "TEXT", required = false)]
    engine: String,
    /// Type of the records [default: reference-data for a training set, otherwise control-result]
    #[arg(long, value_name = "TYPE", value_parser = [RESULTS.record_type, SCANS.record_type])]
    trained_on: Option<String>,
    /// Add a metric that you measured to the model card, where it is marked as unverified; may be
    /// repeated
    #[arg(long, value_name = "NAME=VALUE", value_parser = parse_metric)]
    metric: Vec<Metric>,
    /// Test the model on this table, with the columns reference and score, and store the test on
    /// the model card
    #[arg(long, value_name = "FILE")]
    scores: Option<PathBuf>,
}

fn parse_metric(text: &str) -> Result<Metric, &'static str> {
    let (name, value) = text.rsplit_once('=').ok_or("write a name, an equals sign and a value")?;
    Ok(Metric { name: name.trim().into(), value: value.trim().into() })
}

impl Options {
    pub(super) async fn register(
        self,
        client: &Client,
        family: &str,
        json: bool,
    ) -> anyhow::Result<()> {
        let invalid_file_error = |path: &PathBuf, cause: &dyn std::fmt::Display| {
            let message = plain(&format!("{}: {cause:#}", path.display()));
            Failure::failed(
                "invalid-model",
                message,
                "docs/using/OWN-MODELS.md describes the files",
            )
        };
        let records_file = input::read_all(&self.records, MAX_RECORDS_BYTES)?;
        let records =
            read_records(&records_file).map_err(|it| invalid_file_error(&self.records, &it))?;
        let header = records_file.split(|it| *it == b'\n').next().unwrap_or_default();
        let default_kind = if String::from_utf8_lossy(header).contains(TRAINING_SET_FORMAT_PREFIX) {
            SCANS
        } else {
            RESULTS
        };
        let manifest = Manifest { seed: keyfile::random(), records };
        let root = manifest.root().ok_or_else(|| {
            invalid_file_error(&self.records, &"the name of a member is not valid")
        })?;
        let open_model_file = || {
            File::open(&self.external)
                .with_context(|| format!("cannot read {}", self.external.display()))
        };
        let (sha256, bytes) = digest(&mut open_model_file()?)
            .map_err(|it| invalid_file_error(&self.external, &it))?;
        ensure!(bytes > 0, invalid_file_error(&self.external, &"the file is empty"));
        let encoded_manifest = cbor::encode(&manifest);
        let unverified = "The node has not run this model. The list of its training records, its scores and its own metrics are the team's statement.";
        let scores = self.scores.as_deref().map(scores::read_scores).transpose()?;
        let mut card = ExternalCard {
            reference: String::new(),
            trained: registry::now()?,
            engine: self.engine.clone(),
            file: card::File {
                sha256: sha256.to_hex(),
                bytes,
                media_type: "application/octet-stream".into(),
            },
            manifest: registry::file_entry(&encoded_manifest, "application/cbor"),
            manifest_root: root.to_hex(),
            external: Origin {
                record_type: self.trained_on.clone().unwrap_or(default_kind.record_type.into()),
                sources: OwnerRecordCount::count_by_owner(&manifest.records),
                metrics: self.metric.clone(),
            },
            evaluation: None,
            warnings: vec![Warning::new("unverified-model", unverified)],
        };
        registry::check_can_register(client).await?;
        if let Some(scores) = &scores {
            upload(&mut Cursor::new(&encoded_manifest), client, json).await?;
            add_test(client, &mut card, scores).await?;
        }
        let is_same_model = |other: &AnyCard| {
            let AnyCard::External(other) = other else { return false };
            other.file == card.file
                && other.engine == card.engine
                && other.external == card.external
                && (card.evaluation.is_none() || other.evaluation == card.evaluation)
                && other.reference.starts_with(&format!("{family}/"))
        };
        let upload_files = async || {
            upload(&mut open_model_file()?, client, json).await?;
            upload(&mut Cursor::new(&encoded_manifest), client, json).await.map(drop)
        };
        let unnamed_card = serde_json::to_value(&card)?;
        let Some(model) = register_once(
            client,
            (family, &unnamed_card, &manifest),
            is_same_model,
            upload_files,
            json,
        )
        .await?
        else {
            return Ok(());
        };
        if json {
            output::json(&model);
        } else {
            let card: ExternalCard = serde_json::from_value(model.card)?;
            print(&card, &model.status);
            output::line(format_args!(
                "\nA supervisor approves it with: {} model approve {}",
                output::program(),
                card.reference
            ));
        }
        Ok(())
    }
}

/// Has the node test `scores`, and puts the test on the card. The manifest must be uploaded.
async fn add_test(
    client: &Client,
    card: &mut ExternalCard,
    scores: &BTreeMap<String, f64>,
) -> anyhow::Result<()> {
    let form = serde_json::json!({ "manifest": card.manifest.sha256 });
    let review: Review = serde_json::from_value(scores::evaluate(client, scores, form).await?)?;
    card.evaluation = review.models.first().and_then(|it| it.evaluation.clone());
    let message = format!(
        "nothing was registered: a test needs fair cases with findings and with clean results. {}",
        evaluate::describe_cases(&review)
    );
    let obstacles = Vec::from_iter(evaluate::obstacles(&review).map(|it| it.message.as_str()));
    let hint = match obstacles.is_empty() {
        true => "score more controls that are newer than the training records, or register without --scores".into(),
        false => format!("{} You can also register without --scores.", obstacles.join(" ")),
    };
    ensure!(card.evaluation.is_some(), Failure::failed("invalid-model", message, hint));
    card.warnings.extend(review.warnings);
    Ok(())
}

/// Describes the test on a card. Returns `None` for an untested model of scans, which usually has
/// no scores of controls.
pub(super) fn describe_test(card: &ExternalCard) -> Option<String> {
    let name = &card.reference;
    let Some(test) = &card.evaluation else {
        let untested = format!(
            "The model {name} is untested: it was registered without scores, so the node cannot tell later whether it has \
             become worse."
        );
        return (card.external.record_type == RESULTS.record_type).then_some(untested);
    };
    Some(format!(
        "At its registration, the model {name} had an AUC of {} on {} own controls from {} on, {} of them irregular.",
        test.performance_of(Method::Pooled)?.metrics.auc,
        test.cases,
        test.from,
        test.findings
    ))
}

/// Prints the model card of an external model.
pub(super) fn print(card: &ExternalCard, status: &str) {
    let Origin { record_type, sources, metrics } = &card.external;
    output::line(format_args!(
        "Model {} ({status})\nExternal model ({}), trained on records of type {record_type}.\nFile: {} bytes, SHA-256 {}\n",
        card.reference,
        plain(&card.engine),
        card.file.bytes,
        card.file.sha256
    ));
    let mut table = Table::new(["MEMBER", "RECORDS"]);
    sources.iter().for_each(|it| table.row([it.member.clone(), it.records.to_string()]));
    output::table(&table);
    for Metric { name, value } in metrics {
        output::line(format_args!("{}: {} (unverified)", plain(name), plain(value)));
    }
    describe_test(card).inspect(|it| output::line(format_args!("\n{it}")));
    if let Some(evaluation) = &card.evaluation {
        output::table(&method_table(evaluation, BUDGET_PERCENT));
        random_control_summary(evaluation, &card.warnings)
            .inspect(|it| output::line(format_args!("{it}")));
    }
    super::card::print_warnings(&card.warnings);
}
