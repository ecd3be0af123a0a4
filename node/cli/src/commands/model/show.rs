//! `precinto model show`.

use std::path::PathBuf;

use clap::Args;
use precinto_analytics::classifier::AnyCard;
use precinto_client::{Client, ClientError, ProofOf, types::ModelHealth};
use serde::Serialize;

use super::{
    card,
    classifier::{self, UsableScans},
    data::Changes,
    federation, health,
    registry::{self, MODEL_RECORD_TYPE, RegisteredModel},
    report,
    trace::{DataKind, RESULTS},
    write_file,
};
use crate::{
    exit::Failure,
    output::{self, Table},
    proof,
};

/// Options of `model show`.
#[derive(Debug, Args)]
pub struct Show {
    /// Name of the model, such as risk/1; default: the active model
    model: Option<String>,
    /// Write a risk model's card as a self-contained HTML page with plots
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,
    /// Write the model file: a risk model's trees as XGBoost JSON, a classifier's weights as
    /// safetensors, or an external model
    #[arg(long, value_name = "FILE")]
    model_file: Option<PathBuf>,
    /// Write a proof of the registration, which discloses the model's name, the digest of its file,
    /// and its federated run
    #[arg(long, value_name = "FILE")]
    proof: Option<PathBuf>,
}

/// The changes to a model and its training data since training.
#[serde_with::skip_serializing_none]
#[derive(Serialize)]
pub(super) struct Lifecycle {
    history: Vec<StatusChange>,
    /// The changes to the training records. `None` if the model is withdrawn, because the node no
    /// longer serves its manifest. Also `None` for a classifier if the account may not read
    /// reference data.
    pub(super) changes: Option<Changes>,
    /// `None` for a withdrawn model and for a classifier.
    pub(super) health: Option<ModelHealth>,
    /// The status of a federated model's agreement, such as `in-force`. `None` if the model is
    /// withdrawn or not federated.
    agreement: Option<String>,
    /// The other participants of a federated model. `changes` does not cover their scans, because
    /// this node does not know which scans they contributed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    changes_unknown: Vec<String>,
}

#[serde_with::skip_serializing_none]
#[derive(Serialize)]
struct StatusChange {
    status: String,
    recorded_ms: u64,
    /// Pseudonym of the supervisor who activated the model.
    approved_by: Option<String>,
    /// The supervisor's reason for the activation.
    reason: Option<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    reason_unreadable: bool,
    transaction: String,
}

impl Show {
    pub(super) async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let model = registry::find(client, self.model.as_deref()).await?;
        if self.report.is_some() && !matches!(model.card, AnyCard::Risk(_)) {
            let message = "--report is for built-in risk models, not for an image classifier or an external model";
            let hint = "leave out --report; --json prints the whole card";
            return Err(Failure::failed("invalid-model", message, hint).into());
        }
        let lifecycle = Lifecycle::fetch(client, &model, json).await?;
        if let Some(path) = &self.model_file {
            write_file(path, &model.fetch(client, model.card.file(), json).await?)?;
        }
        if let Some(path) = &self.proof {
            let federation_field =
                model.card.federation().map_or("", |_| ",/classifier/federation");
            let member = &model.member;
            let id = &model.id;
            let fields = &format!("/reference,/file/sha256{federation_field}");
            let subject = ProofOf::Record {
                record_type: MODEL_RECORD_TYPE,
                member,
                id,
                version: None,
                fields,
            };
            write_file(path, &proof::fetch(client, subject).await?.encode())?;
        }
        let card = health::corrected(&model.card, lifecycle.health.as_ref());
        if json {
            #[derive(Serialize)]
            struct ModelView<'a> {
                #[serde(flatten)]
                model: &'a RegisteredModel,
                #[serde(flatten)]
                lifecycle: &'a Lifecycle,
            }
            output::json(&ModelView { model: &model, lifecycle: &lifecycle });
        } else {
            match &card {
                AnyCard::Risk(card) => card::print(card, &model.status),
                AnyCard::Classifier(card) => classifier::print(card, &model.status),
                AnyCard::External(card) => super::external::print(card, &model.status),
            }
            output::line(format_args!("\nRecord {}", model.id));
            output::table(&lifecycle.table());
            if lifecycle.changes_unknown.is_empty() {
                lifecycle.changes.inspect(|it| output::line(format_args!("{}", it.describe())));
            } else {
                federation::print_changes(lifecycle.changes, &lifecycle.changes_unknown);
            }
            if let Some((run, status)) = model.card.federation().zip(lifecycle.agreement.as_ref()) {
                federation::print_status(run, status);
            }
            if let Some(assessment) =
                lifecycle.health.as_ref().and_then(|it| it.since_training.as_ref())
            {
                output::line(format_args!("Since training: {}", assessment.summary));
            }
            let mut warnings =
                lifecycle.health.as_ref().map_or(Vec::new(), |it| it.warnings.clone());
            // The card above already has this warning.
            warnings.retain(|it| it.code != precinto_analytics::OUTDATED_STAND_IN);
            health::warn(&warnings);
        }
        match (&self.report, &card) {
            (Some(path), AnyCard::Risk(card)) => {
                report::write(path, card, &model.status, Some(&lifecycle))
            }
            _ => Ok(()),
        }
    }
}

fn is_role_required(error: &anyhow::Error) -> bool {
    error.downcast_ref::<ClientError>().is_some_and(|it| it.code() == Some("role-required"))
}

impl Lifecycle {
    async fn fetch(
        client: &Client,
        model: &RegisteredModel,
        json: bool,
    ) -> anyhow::Result<Lifecycle> {
        let mut history = Vec::new();
        let mut from = None;
        loop {
            let page = client.model_history(&model.id, from).await?;
            history.extend(page.versions.into_iter().map(|entry| StatusChange {
                status: registry::status(&entry.version),
                recorded_ms: entry.version.recorded_ms,
                approved_by: entry.version.public.approved_by,
                reason: entry.reason,
                reason_unreadable: entry.reason_unreadable,
                transaction: entry.version.transaction,
            }));
            from = page.next;
            if from.is_none() {
                break;
            }
        }
        if model.status == "withdrawn" {
            return Ok(Lifecycle {
                history,
                changes: None,
                health: None,
                agreement: None,
                changes_unknown: Vec::new(),
            });
        }
        let training_records = model.manifest(client, json).await?.records;
        let changes = match DataKind::for_card(&model.card) {
            // The training data is either control results or scans.
            RESULTS => Some(Changes::fetch_for_results(client, &training_records, json).await?),
            _ => match UsableScans::read(client, json).await {
                Ok(usable) => Some(usable.changes(&training_records)),
                Err(error) if is_role_required(&error) => {
                    output::notice(format_args!(
                        "Changes to the training data are not shown: this account may not read reference data."
                    ));
                    None
                }
                Err(error) => return Err(error),
            },
        };
        let agreement = match model.card.federation() {
            Some(run) => Some(federation::status(client, run).await?),
            None => None,
        };
        let participants = model.card.federation().into_iter().flat_map(|it| &it.participants);
        let members = participants.map(|it| it.member.clone());
        let changes_unknown = members.filter(|it| *it != model.member).collect();
        let health = health::fetch(client, model).await?;
        Ok(Lifecycle { history, changes, health, agreement, changes_unknown })
    }

    pub(super) fn table(&self) -> Table {
        let mut table = Table::new(["STATUS", "SINCE (UTC)", "APPROVER (PSEUDONYM)", "REASON"]);
        for change in &self.history {
            let approver = change.approved_by.clone().unwrap_or_default();
            let placeholder = if change.reason_unreadable { "(cannot be decrypted)" } else { "" };
            let reason = output::plain(change.reason.as_deref().unwrap_or(placeholder));
            table.row([change.status.clone(), output::time(change.recorded_ms), approver, reason]);
        }
        table
    }
}
