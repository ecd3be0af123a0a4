//! `precinto model register`: registering an image classifier that the Python SDK trained, or an
//! [`external`] model.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};
use clap::{Args, builder::ArgPredicate};
use precinto_analytics::classifier::{AnyCard, ClassifierCard};
use precinto_client::{Client, types::BatchMode};
use precinto_protocol::{
    cbor,
    proof::trace::{Manifest, TrainingRecord},
};
use precinto_records::MAX_RECORD_BYTES;
use precinto_server::keyfile;
use serde::Deserialize;
use serde_json::{Value, json, value::to_raw_value};

use super::{
    classifier::{self, UsableScans},
    external, federation,
    registry::{self, MODEL_RECORD_TYPE, RegisteredModel},
    trace::SCANS,
};
use crate::{exit::Failure, input, output};

const CARD_FILE: &str = "card.json";
const WEIGHTS_FILE: &str = "model.safetensors";
const RECORDS_FILE: &str = "records.jsonl";

/// The prefix of the format name in the header line of a training set's `manifest.jsonl`.
pub(super) const TRAINING_SET_FORMAT_PREFIX: &str = "precinto/training-set/";

/// Size limit of the weights and of the list of records.
const MAX_FILE_BYTES: usize = 64 * 1024 * 1024;

/// Options of `model register`.
#[derive(Debug, Args)]
pub struct Register {
    /// Directory with a classifier's card.json, model.safetensors and records.jsonl
    #[arg(required_unless_present = "external", conflicts_with = "external")]
    directory: Option<PathBuf>,
    /// Name of the model; the registry appends a number, as in images/1
    #[arg(long, default_value = "images", default_value_if("external", ArgPredicate::IsPresent, "external"), value_parser = registry::parse_family)]
    name: String,
    #[command(flatten)]
    external: Option<external::Options>,
}

impl Register {
    pub(super) async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        match self.external {
            Some(external) => external.register(client, &self.name, json).await,
            None => {
                Classifier { directory: self.directory.unwrap_or_default(), name: self.name }
                    .register(client, json)
                    .await
            }
        }
    }
}

/// An image classifier to register.
struct Classifier {
    directory: PathBuf,
    name: String,
}

/// The part of a card that the trainer writes. The node validates the values.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct TrainerCard {
    trained: Value,
    engine: Value,
    classifier: Value,
    warnings: Value,
}

impl Classifier {
    async fn register(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let trainer_card: TrainerCard =
            self.read(CARD_FILE, MAX_RECORD_BYTES, |file| Ok(serde_json::from_slice(&file)?))?;
        let weights =
            self.read(WEIGHTS_FILE, MAX_FILE_BYTES, |file| check_weights(&file).map(|()| file))?;
        let records = self.read(RECORDS_FILE, MAX_FILE_BYTES, |file| read_records(&file))?;
        let manifest = Manifest { seed: keyfile::random(), records };
        let root = manifest.root().ok_or_else(|| {
            invalid_file_error(
                &self.directory.join(RECORDS_FILE),
                "the name of a member is not valid",
            )
        })?;
        let unnamed_card = json!({
            "trained": trainer_card.trained,
            "engine": trainer_card.engine,
            "file": registry::file_entry(&weights, "application/octet-stream"),
            "manifest": registry::file_entry(&cbor::encode(&manifest), "application/cbor"),
            "manifest_root": root.to_hex(),
            "classifier": trainer_card.classifier,
            "warnings": trainer_card.warnings,
        });
        let mut named_card = unnamed_card.clone();
        // The number 0 is a placeholder for validation. `register_once` chooses the real number.
        named_card["reference"] = format!("{}/0", self.name).into();

        registry::check_can_register(client).await?;
        let card = self.check_card(client, named_card).await?;
        let is_same = |other: &AnyCard| {
            let AnyCard::Classifier(other) = other else { return false };
            other.file == card.file
                && other.trained == card.trained
                && other.classifier == card.classifier
        };
        let store = async || {
            if let Some(run) = &card.classifier.federation {
                federation::check_manifest(run, &client.status().await?.member, &manifest.records)
                    .map_err(|cause| {
                        invalid_file_error(&self.directory.join(RECORDS_FILE), &cause.to_string())
                    })?;
                federation::check_approved(client, run).await?;
            }
            check_records(client, &manifest.records, json).await?;
            registry::upload_files(client, &weights, &manifest, json).await
        };
        let model =
            register_once(client, (&self.name, &unnamed_card, &manifest), is_same, store, json)
                .await?;
        model.map_or(Ok(()), |it| print(it, json))
    }

    /// Reads and parses a file of the directory.
    fn read<T>(
        &self,
        name: &str,
        max_bytes: usize,
        parse: impl FnOnce(Vec<u8>) -> anyhow::Result<T>,
    ) -> Result<T, Failure> {
        let path = self.directory.join(name);
        let file = input::read_all(&path, max_bytes)
            .map_err(|error| Failure::failed("invalid-model", format!("{error:#}"), HINT))?;
        parse(file).map_err(|error| invalid_file_error(&path, &format!("{error:#}")))
    }

    /// Sends the card to the node for validation, without filing it.
    async fn check_card(&self, client: &Client, card: Value) -> anyhow::Result<ClassifierCard> {
        let document = [to_raw_value(&card)?];
        let checked =
            client.file_records(MODEL_RECORD_TYPE, &document, BatchMode::Check, None).await?;
        let validation_errors =
            &checked.results.first().context("the node returned no result")?.faults;
        let (kind, schema) = match card["classifier"].get("federation") {
            Some(_) => ("federated classifiers", "model/4"),
            None => ("classifiers", "model/2"),
        };
        let needs_newer_schema =
            |pointer: &str| matches!(pointer, "/classifier" | "/classifier/federation");
        if validation_errors
            .iter()
            .any(|it| needs_newer_schema(&it.pointer) && it.code == "unknown-field")
        {
            let message = format!("the node files model cards under a schema that has no {kind}");
            let hint = format!(
                "upgrade the node; if a table schema-model is in force, publish {schema} in it"
            );
            return Err(Failure::failed("invalid-model", message, hint).into());
        }
        let path = self.directory.join(CARD_FILE);
        ensure!(
            validation_errors.is_empty(),
            invalid_file_error(&path, &registry::describe_validation_errors(validation_errors))
        );
        serde_json::from_value(card).with_context(|| format!("cannot read {}", path.display()))
    }
}

fn print(model: RegisteredModel<Value>, json: bool) -> anyhow::Result<()> {
    if json {
        output::json(&model);
    } else {
        let card: ClassifierCard = serde_json::from_value(model.card)?;
        classifier::print(&card, &model.status);
        output::line(format_args!(
            "\nTrace a scan with: precinto model trace {} RECORD --proof FILE",
            card.reference
        ));
    }
    Ok(())
}

const HINT: &str = "specify the directory that `precinto.training train` or `precinto.federation join` wrote, unchanged";

fn invalid_file_error(path: &Path, cause: &str) -> Failure {
    Failure::failed("invalid-model", output::plain(&format!("{}: {cause}", path.display())), HINT)
}

/// Refuses a file that is not in the safetensors format, or that is truncated.
fn check_weights(file: &[u8]) -> anyhow::Result<()> {
    let parts = file.split_first_chunk::<8>().and_then(|(length, rest)| {
        rest.split_at_checked(usize::try_from(u64::from_le_bytes(*length)).ok()?)
    });
    let (header, data) = parts.context("not a safetensors file: the header is incomplete")?;
    let tensors: BTreeMap<String, Value> =
        serde_json::from_slice(header).context("not a safetensors file")?;
    let end = tensors.values().filter_map(|it| it["data_offsets"][1].as_u64()).max();
    let end = end.context("the file has no tensors")?;
    let data_bytes = data.len() as u64;
    ensure!(
        end == data_bytes,
        "the header lists {end} bytes of weights, but the file has {data_bytes}"
    );
    Ok(())
}

/// Parses a list of records, and sorts them as a manifest requires. Skips duplicates, and the
/// header line of a training set.
pub(super) fn read_records(file: &[u8]) -> anyhow::Result<Vec<TrainingRecord>> {
    #[derive(Deserialize)]
    struct Line {
        member: String,
        id: String,
        version: u32,
        commitment: String,
    }
    let parse = |line: &str| {
        let Line { member, id, version, commitment } = serde_json::from_str(line)?;
        ensure!(version > 0, "versions are numbered from 1");
        let commitment = commitment.parse().context("commitment")?;
        anyhow::Ok(TrainingRecord { owner: member, id: id.parse()?, version, commitment })
    };
    let mut records = Vec::new();
    for (index, line) in std::str::from_utf8(file)?.lines().enumerate() {
        if !line.trim().is_empty() && (index > 0 || !line.contains(TRAINING_SET_FORMAT_PREFIX)) {
            records.push(parse(line).with_context(|| format!("line {}", index + 1))?);
        }
    }
    ensure!(!records.is_empty(), "no records are listed");
    records.sort_unstable();
    records.dedup();
    for (a, b) in records.iter().zip(&records[1..]) {
        ensure!(
            a.owner != b.owner || a.id != b.id,
            "record {} of {} is listed twice, with different versions",
            a.id,
            a.owner
        );
    }
    Ok(records)
}

/// Calls `store` to upload the model's files, then registers its card under the first free name of
/// the form `<family>/<number>`.
///
/// If the model is already registered, prints that registration and returns `None`. A registration
/// matches if it satisfies `is_same`, has the same training records, and is not withdrawn.
pub(super) async fn register_once(
    client: &Client,
    (family, unnamed_card, manifest): (&str, &Value, &Manifest),
    is_same: impl Fn(&AnyCard) -> bool,
    store: impl AsyncFn() -> anyhow::Result<()>,
    json: bool,
) -> anyhow::Result<Option<RegisteredModel<Value>>> {
    // Look for an existing registration before every attempt. An attempt fails if its name is
    // taken, and a concurrent registration of this same model may have taken the name.
    for (attempt, name) in registry::next_names(client, family).await?.into_iter().enumerate() {
        for model in registry::fetch_all(client).await? {
            // Compare the lists of records, not the digests of the manifests. Each manifest has its
            // own random seed, so the digests always differ.
            if is_same(&model.card)
                && model.status != "withdrawn"
                && model.manifest(client, json).await?.records == manifest.records
            {
                let name = model.card.reference();
                let status = &model.status;
                output::result(
                    json,
                    &model,
                    format_args!("This model is already registered as {name} ({status})."),
                );
                return Ok(None);
            }
        }
        if attempt == 0 {
            store().await?;
        }
        let mut card = unnamed_card.clone();
        card["reference"] = name.into();
        if let Some(model) = registry::file_card(client, card).await? {
            return Ok(Some(model));
        }
    }
    Err(registry::no_free_name_error(family))
}

/// Checks that the listed version of each scan is on the ledger, and that the scan may still be
/// used for training.
async fn check_records(
    client: &Client,
    records: &[TrainingRecord],
    json: bool,
) -> anyhow::Result<()> {
    let usable = UsableScans::read(client, json).await?;
    for record in records {
        let newest = usable.newest(record);
        if newest == Some((record.version, record.commitment)) {
            continue;
        }
        let id = record.id.to_string();
        let owner = Some(record.owner.as_str());
        let refusal = |code: &'static str, cause: &str| {
            let message = format!("nothing was registered: scan {id} of {} {cause}", record.owner);
            let hint = "check `precinto agreement list` and `precinto exchange status`, then build \
                        the training set and train again";
            Failure::failed(code, output::plain(&message), hint)
        };
        let is_on_ledger =
            match client.record_version(SCANS.record_type, &id, owner, record.version).await {
                Err(error) if error.code() == Some("unknown-record") => false,
                response => response?.public.commitment == record.commitment.to_hex(),
            };
        if !is_on_ledger {
            let cause =
                format!("has no version {} with this commitment on the ledger", record.version);
            return Err(refusal("unknown-record", &cause).into());
        }
        if newest.is_none() {
            return Err(match client.record(SCANS.record_type, &id, owner).await?.withdrawn {
                Some(reason) => refusal("record-withdrawn", &format!("was withdrawn ({reason})")),
                None => refusal(
                    "agreement-ended",
                    "is not shared for risk-model-training, or its newest version has not arrived",
                ),
            }
            .into());
        }
    }
    let corrected = usable.changes(records).corrected;
    if corrected > 0 {
        output::notice(format_args!(
            "Scans corrected since training: {corrected}. The manifest lists the versions that were used."
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn truncated_weights_and_other_formats_are_refused() {
        let header = br#"{"__metadata__":{},"w":{"dtype":"F32","shape":[1],"data_offsets":[0,4]}}"#;
        let file = [&(header.len() as u64).to_le_bytes()[..], &header[..], &[0; 4][..]].concat();
        assert!(check_weights(&file).is_ok());
        assert!((0..file.len()).all(|end| check_weights(&file[..end]).is_err()));
        assert!(check_weights(&[0xff; 100]).is_err());
    }

    #[test]
    fn records_are_sorted_and_a_bad_list_is_refused_with_its_cause() {
        let line = |member: &str| {
            let id = "1".repeat(32);
            let commitment = "2".repeat(64);
            json!({"member": member, "id": id, "version": 1, "commitment": commitment}).to_string()
        };
        let read = |lines: &[String]| read_records(lines.join("\r\n").as_bytes());
        assert_eq!(read(&[line("uy-dna"), line("br-rfb")]).unwrap()[0].owner, "br-rfb");
        let cause = |lines: &[String]| format!("{:#}", read(lines).unwrap_err());
        assert!(cause(&[]).contains("no records"));
        assert!(cause(&[line("uy-dna"), line("uy-dna").replace(":1", ":2")]).contains("twice"));
        assert!(cause(&[line("uy-dna"), "{}".into()]).starts_with("line 2: missing field"));
    }
}
