//! The client side of the model registry.

use anyhow::{Context, ensure};
use precinto_analytics::{
    Currency, Model, UNCHECKED_DRAW, Window,
    card::{
        Calibration, Card, Data, Evaluation, Figure, File, Importance, ModelSize, ThreatCard,
        Thresholds, Warning,
    },
    classifier::AnyCard,
};
use precinto_client::{
    Client, ClientError,
    types::{BatchMode, Fault, KeptRecord, TransactionAnswer},
};
use precinto_protocol::{
    cbor,
    hash::sha256,
    proof::trace::Manifest,
    records::{ModelStatus, model},
};
use precinto_wire::additions;
use serde::{Deserialize, Serialize};

use super::{evaluate, external, health};
use crate::{
    TRANSACTION_TIMEOUT,
    commands::{
        record::{download, upload},
        tx,
    },
    exit::Failure,
    output::{
        self,
        loading::CONTROL_RESULTS,
        received::{Receive, Received},
    },
    suggest,
};

/// Name of the record type.
pub(super) const MODEL_RECORD_TYPE: &str = "model";

/// Number of names to try for a new model. Several attempts may be needed, because an erased model
/// or a concurrent registration may hold a name.
const NAME_ATTEMPTS: u64 = 100;

/// A registered model.
#[derive(Debug, Serialize)]
pub(crate) struct RegisteredModel<C = AnyCard> {
    /// Id of the model's record.
    pub(super) id: String,
    /// `candidate`, `active`, `retired` or `withdrawn`; for an external model also `approved`.
    pub(super) status: String,
    pub(crate) card: C,
    #[serde(skip)]
    pub(super) member: String,
}

/// A risk model that is not registered yet.
pub(super) struct UnregisteredModel {
    pub(super) file: Vec<u8>,
    /// The feature version. It is a separate field, because a model file from other software does
    /// not always state it.
    pub(super) feature_version: u64,
    pub(super) window: Window,
    pub(super) thresholds: Thresholds,
    /// The cards of the models that the member uses or has used.
    pub(super) used_models: Vec<Card>,
    pub(super) manifest: Manifest,
    pub(super) engine: String,
    pub(super) learning_rate: Option<f32>,
    /// SHA-256 of the feature table of an imported model.
    pub(super) table: Option<String>,
    pub(super) data: Data,
    pub(super) currency: Option<Currency>,
    pub(super) calibration: Option<Calibration>,
    pub(super) evaluation: Option<Evaluation>,
    pub(super) threats: Vec<ThreatCard>,
    pub(super) warnings: Vec<Warning>,
}

/// Validates a model family: the part of a model's name before the number, such as `risk` in
/// `risk/1`.
pub(super) fn parse_family(name: &str) -> Result<String, &'static str> {
    let is_allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    let is_valid = (1..=40).contains(&name.len()) && name.bytes().all(is_allowed);
    is_valid.then(|| name.into()).ok_or("use 1 to 40 lower-case letters, digits and hyphens")
}

/// Checks that the network and the account can register a model. Commands call this before any long
/// work.
pub(super) async fn check_can_register(client: &Client) -> anyhow::Result<()> {
    check_contract(client).await?;
    // Test the account's role by validating an empty card. Validation needs the role `analyst`, as
    // registration does.
    let empty = serde_json::value::to_raw_value(&serde_json::json!({}))?;
    client.file_records(MODEL_RECORD_TYPE, &[empty], BatchMode::Check, None).await?;
    Ok(())
}

async fn check_contract(client: &Client) -> anyhow::Result<()> {
    let contracts = client.contracts().await?.contracts;
    let message =
        "this network has no model registry: it was created without the contract `models`";
    let hint = "use `precinto model train --output FILE` and `precinto score --model-file FILE`";
    ensure!(
        contracts.iter().any(|it| it.name == model::CONTRACT),
        Failure::failed("unknown-contract", message, hint)
    );
    Ok(())
}

impl UnregisteredModel {
    /// Builds the model's card, with `reference` as the model's name.
    pub(super) fn card(&self, reference: String) -> anyhow::Result<Card> {
        let model = Model::read(&self.file)?;
        // More random controls would not help while the test leaves them out.
        let is_unchecked = self.warnings.iter().any(|it| it.code == UNCHECKED_DRAW);
        let evaluation_warnings = self.evaluation.iter().flat_map(Evaluation::warnings);
        let evaluation_warnings =
            evaluation_warnings.filter(|it| !is_unchecked || it.code != "few-random-controls");
        let mut card = Card {
            reference,
            trained: now()?,
            engine: self.engine.clone(),
            feature_version: self.feature_version,
            window: self.window.months(),
            thresholds: Some(self.thresholds.clone()),
            parameters: ModelSize {
                trees: model.overall().tree_count(),
                depth: model.overall().depth(),
                learning_rate: self.learning_rate.map(|it| Figure(it.into())),
            },
            file: file_entry(&self.file, "application/json"),
            manifest: file_entry(&cbor::encode(&self.manifest), "application/cbor"),
            manifest_root: self.manifest.root().context("the manifest is not sorted")?.to_hex(),
            table: self.table.clone(),
            data: self.data.clone(),
            importance: Importance::for_head(model.overall()),
            evaluation: self.evaluation.clone(),
            currency: self.currency,
            calibration: self.calibration,
            threats: self.threats.clone(),
            warnings: evaluation_warnings
                .chain(self.data.warnings())
                .chain(self.warnings.clone())
                .collect(),
        };
        card.compare_with_used(&self.used_models);
        // Convert to JSON and back, which rounds the metrics as in a stored card. Every command
        // then prints the same values.
        Ok(serde_json::from_value(serde_json::to_value(card)?)?)
    }

    /// Stores the files at the node and registers the card as `<family>/<next number>`.
    pub(super) async fn register(
        &self,
        client: &Client,
        family: &str,
        json: bool,
    ) -> anyhow::Result<RegisteredModel<Card>> {
        let mut card = fit_schema(client, self.card(format!("{family}/0"))?).await?;
        upload_files(client, &self.file, &self.manifest, json).await?;
        for reference in next_names(client, family).await? {
            card.reference = reference;
            let mut filed = file_card(client, card.clone()).await;
            if let Some(error) =
                filed.as_ref().err().and_then(|it| it.downcast_ref::<ClientError>())
                && error.code() == Some("sibling-outdated")
                && let Some(earlier) = card.for_earlier_schema()
            {
                output::notice(format_args!("note: the card has no thresholds: {error}"));
                card = earlier;
                filed = file_card(client, card.clone()).await;
            }
            if let Some(model) = filed? {
                return Ok(model);
            }
        }
        Err(no_free_name_error(family))
    }
}

/// Returns the card, or a shorter one if the network or the node still has an earlier schema.
async fn fit_schema(client: &Client, card: Card) -> anyhow::Result<Card> {
    let document = [serde_json::value::to_raw_value(&card)?];
    let checked = client.file_records(MODEL_RECORD_TYPE, &document, BatchMode::Check, None).await?;
    let mut faults = checked.results.iter().flat_map(|it| &it.faults);
    if !faults.any(|it| it.pointer == "/thresholds" && it.code == "unknown-field") {
        return Ok(card);
    }
    let hint = "upgrade the node; if a table schema-model is in force, publish model/7 in it";
    let message = "the node files model cards under a schema that has no windows";
    let card = card.for_earlier_schema().ok_or_else(|| {
        Failure::failed("invalid-model", message, format!("{hint}, or use --window all"))
    })?;
    output::notice(format_args!(
        "note: the card has no thresholds, because they need a newer schema: {hint}"
    ));
    Ok(card)
}

/// Returns the current time in the format of a card.
pub(super) fn now() -> anyhow::Result<String> {
    let now = std::time::UNIX_EPOCH.elapsed()?;
    Ok(format!("{}Z", output::time(now.as_millis() as u64).replace(' ', "T")))
}

/// Builds a card's entry for a file: its digest, size and media type.
pub(super) fn file_entry(content: &[u8], media_type: &str) -> File {
    File {
        sha256: sha256(&[content]).to_hex(),
        bytes: content.len() as u64,
        media_type: media_type.into(),
    }
}

/// Stores a model's files at the node.
pub(super) async fn upload_files(
    client: &Client,
    file: &[u8],
    manifest: &Manifest,
    json: bool,
) -> anyhow::Result<()> {
    for content in [file, cbor::encode(manifest).as_slice()] {
        upload(&mut std::io::Cursor::new(content), client, json).await?;
    }
    Ok(())
}

/// Returns the candidate names for a new model, in order, starting at `<family>/<next number>`.
pub(super) async fn next_names(client: &Client, family: &str) -> anyhow::Result<Vec<String>> {
    let number = |model: &RegisteredModel| {
        model.card.reference().strip_prefix(family)?.strip_prefix('/')?.parse::<u32>().ok()
    };
    let last_number =
        u64::from(fetch_all(client).await?.iter().filter_map(number).max().unwrap_or(0));
    Ok((last_number + 1..=last_number + NAME_ATTEMPTS).map(|it| format!("{family}/{it}")).collect())
}

/// Returns the error to report when every name from [`next_names`] is taken.
pub(super) fn no_free_name_error(family: &str) -> anyhow::Error {
    anyhow::anyhow!("the next {NAME_ATTEMPTS} numbers of {family} are taken; choose another --name")
}

/// Submits a card as a `model` record. The model's files must already be uploaded. Returns `None`
/// if the card's name is taken.
pub(super) async fn file_card<C: Serialize>(
    client: &Client,
    card: C,
) -> anyhow::Result<Option<RegisteredModel<C>>> {
    let document = [serde_json::value::to_raw_value(&card)?];
    let filed = client
        .file_records(MODEL_RECORD_TYPE, &document, BatchMode::Strict, Some(TRANSACTION_TIMEOUT))
        .await?;
    let filing = filed.results.into_iter().next().context("the node returned no result")?;
    match filing.error {
        Some(problem) if ["record-exists", "record-withdrawn"].contains(&&*problem.code) => {
            return Ok(None);
        }
        Some(problem) => return Err(ClientError::from(Box::new(problem)).into()),
        None => {}
    }
    let validation_errors = describe_validation_errors(&filing.faults);
    let id = filing.id.with_context(|| {
        format!("the node refused the model card: {validation_errors}. The node must know the schema model/3, model/5 for an external model, or model/6 for one with a test, and a table schema-model must publish it")
    })?;
    filing.transaction.as_ref().map_or(Ok(()), tx::check_final)?;
    let status = ModelStatus::Candidate.to_string();
    let member = client.status().await?.member;
    Ok(Some(RegisteredModel { id, status, card, member }))
}

/// Returns the validation errors of a card as one line.
pub(super) fn describe_validation_errors(validation_errors: &[Fault]) -> String {
    let validation_errors =
        validation_errors.iter().map(|it| format!("{} {}", it.pointer, it.hint));
    validation_errors.collect::<Vec<_>>().join("; ")
}

/// Returns the model's status according to one version of its record.
pub(super) fn status(record: &KeptRecord) -> String {
    let facts = additions::ModelFacts::deserialize(&record.public.facts).unwrap_or_default();
    if record.withdrawn.is_some() { "withdrawn".into() } else { facts.status }
}

/// Returns the member's models, the newest first.
pub(super) async fn fetch_all(client: &Client) -> anyhow::Result<Vec<RegisteredModel>> {
    check_contract(client).await?;
    let mut models = Vec::new();
    let mut cursor = None::<String>;
    loop {
        let page = client.models(cursor.as_deref()).await?;
        for record in page.records {
            let Some(document) = &record.record else { continue };
            let card = AnyCard::read(document.get());
            let card =
                card.with_context(|| format!("cannot read the card of model {}", record.id))?;
            models.push(RegisteredModel {
                status: status(&record),
                id: record.id,
                card,
                member: record.member,
            });
        }
        cursor = page.next;
        if cursor.is_none() {
            return Ok(models);
        }
    }
}

/// Returns the model with this name, or the active model if `name` is `None`.
pub(crate) async fn find(client: &Client, name: Option<&str>) -> anyhow::Result<RegisteredModel> {
    let mut models = fetch_all(client).await?;
    let is_match = |model: &RegisteredModel| match name {
        Some(name) => model.card.reference() == name,
        None => model.status == ModelStatus::Active.name(),
    };
    if let Some(index) = models.iter().position(is_match) {
        return Ok(models.swap_remove(index));
    }
    let known_names: Vec<&str> = models.iter().map(|it| it.card.reference()).collect();
    Err(match name {
        _ if known_names.is_empty() => {
            let hint = "train a model with `precinto model train`";
            Failure::failed("unknown-model", "your administration has no models", hint)
        }
        Some(name) => Failure::failed(
            "unknown-model",
            format!("model {name:?} not found: it was never registered, or was erased"),
            suggest::hint(name, &known_names),
        ),
        None => {
            let hint = format!("specify a model, such as {}", known_names[0]);
            Failure::failed("no-active-model", "no model is active", hint)
        }
    }
    .into())
}

impl RegisteredModel {
    /// Downloads one of the model's files and checks its digest.
    pub(crate) async fn fetch(
        &self,
        client: &Client,
        file: &File,
        json: bool,
    ) -> anyhow::Result<Vec<u8>> {
        let mut content = Vec::new();
        download(
            client,
            (MODEL_RECORD_TYPE, &self.id, &self.member),
            (&file.sha256, file.bytes),
            &mut content,
            json,
        )
        .await?;
        Ok(content)
    }

    /// Downloads the training manifest.
    pub(super) async fn manifest(&self, client: &Client, json: bool) -> anyhow::Result<Manifest> {
        let file = self.fetch(client, self.card.manifest(), json).await?;
        cbor::decode(&file).context("cannot read the model's training manifest")
    }
}

pub(super) async fn activate(
    client: &Client,
    name: &str,
    reason: Option<&str>,
    json: bool,
) -> anyhow::Result<()> {
    let model = find(client, Some(name)).await?;
    let health = health::fetch(client, &model).await?;
    let previous =
        fetch_all(client).await?.into_iter().find(|it| it.status == ModelStatus::Active.name());
    // The node first loads the rates of a new window.
    let request = async || match reason {
        Some(reason) => {
            client
                .activate_model_with_reason(&model.id, reason, Some(TRANSACTION_TIMEOUT))
                .keep_json()
                .await
        }
        None => client.activate_model(&model.id, Some(TRANSACTION_TIMEOUT)).keep_json().await,
    };
    let outcome = CONTROL_RESULTS.when_loaded(client, request).await?;
    report_outcome(&outcome, &format!("Model {name} is active."), json)?;
    health::report(health.as_ref());
    if json {
        return Ok(());
    }
    let is_health_warning =
        |code: &str| health.iter().flat_map(|it| &it.warnings).any(|it| it.code == code);
    let card = health::corrected(&model.card, health.as_ref());
    for warning in card.warnings().iter().filter(|it| !is_health_warning(&it.code)) {
        output::notice(format_args!("warning: {} [{}]", warning.message, warning.code));
    }
    // Compare the model with the previously active one only after the activation. A supervisor who
    // returns to an older model then never has to wait for the comparison.
    if let Some(previous) = previous.as_ref().map(|it| it.card.reference()) {
        match evaluate::comparison(client, name, previous).await {
            Ok(lines) => lines.iter().for_each(|it| output::notice(format_args!("{it}"))),
            Err(error) => output::notice(format_args!(
                "The node cannot compare {name} with {previous}: {error}"
            )),
        }
    }
    Ok(())
}

pub(super) async fn approve(
    client: &Client,
    name: &str,
    reason: Option<&str>,
    json: bool,
) -> anyhow::Result<()> {
    let model = find(client, Some(name)).await?;
    if let AnyCard::External(card) = &model.card {
        external::describe_test(card).inspect(|it| output::notice(format_args!("{it}")));
        for Warning { code, message } in &card.warnings {
            output::notice(format_args!("warning: {message} [{code}]"));
        }
    }
    let outcome =
        client.approve_model(&model.id, reason, Some(TRANSACTION_TIMEOUT)).keep_json().await?;
    report_outcome(&outcome, &format!("Model {name} is approved."), json)?;
    health::report(health::fetch(client, &model).await?.as_ref());
    Ok(())
}

pub(super) async fn retire(client: &Client, name: &str, json: bool) -> anyhow::Result<()> {
    let outcome = client
        .retire_model(&find(client, Some(name)).await?.id, Some(TRANSACTION_TIMEOUT))
        .keep_json()
        .await?;
    report_outcome(&outcome, &format!("Model {name} is retired."), json)
}

fn report_outcome(
    outcome: &Received<TransactionAnswer>,
    message: &str,
    json: bool,
) -> anyhow::Result<()> {
    if json {
        return tx::report(outcome, json);
    }
    tx::check_final(outcome)?;
    output::line(format_args!("{message}"));
    Ok(())
}
