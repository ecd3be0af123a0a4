//! `precinto model show`.

use std::path::PathBuf;

use clap::Args;
use precinto_client::Client;
use serde::Serialize;

use super::{
    card,
    data::Changes,
    registry::{self, MODEL, Registered},
    report, write_file,
};
use crate::output::{self, Table};

/// Options of `model show`.
#[derive(Debug, Args)]
pub struct Show {
    /// Name of the model, such as risk/1; default: the active model
    model: Option<String>,
    /// Write the model card as a self-contained HTML page with plots
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,
    /// Write the trees in XGBoost's JSON format
    #[arg(long, value_name = "FILE")]
    model_file: Option<PathBuf>,
}

/// What happened to a model and its data after training.
#[derive(Serialize)]
pub(super) struct Life {
    history: Vec<StatusChange>,
    /// `None` for a withdrawn model, whose manifest is no longer served.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) changes: Option<Changes>,
}

#[derive(Serialize)]
struct StatusChange {
    status: String,
    recorded_ms: u64,
    /// Pseudonym of the supervisor who activated the model.
    #[serde(skip_serializing_if = "Option::is_none")]
    approved_by: Option<String>,
    transaction: String,
}

impl Show {
    pub(super) async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let model = registry::find(client, self.model.as_deref()).await?;
        let life = Life::of(client, &model, json).await?;
        if let Some(path) = &self.model_file {
            write_file(path, &model.fetch(client, &model.card.file, json).await?)?;
        }
        if json {
            #[derive(Serialize)]
            struct Shown<'a> {
                #[serde(flatten)]
                model: &'a Registered,
                #[serde(flatten)]
                life: &'a Life,
            }
            output::json(&Shown { model: &model, life: &life });
        } else {
            card::print(&model.card, &model.status);
            output::line(format_args!("\nRecord {}", model.id));
            output::table(&life.table());
            life.changes.inspect(|it| output::line(format_args!("{}", it.describe())));
        }
        self.report
            .map_or(Ok(()), |path| report::write(&path, &model.card, &model.status, Some(&life)))
    }
}

impl Life {
    async fn of(client: &Client, model: &Registered, json: bool) -> anyhow::Result<Life> {
        let (mut history, mut from) = (Vec::new(), None);
        loop {
            let page = client.record_versions(MODEL, &model.id, None, from).await?;
            history.extend(page.versions.into_iter().map(|it| StatusChange {
                status: registry::status(&it.version),
                recorded_ms: it.version.recorded_ms,
                approved_by: it.version.public.approved_by,
                transaction: it.version.transaction,
            }));
            from = page.next;
            if from.is_none() {
                break;
            }
        }
        if model.status == "withdrawn" {
            return Ok(Life { history, changes: None });
        }
        let records = model.manifest(client, json).await?.records;
        Ok(Life { history, changes: Some(Changes::of(client, &records, json).await?) })
    }

    pub(super) fn table(&self) -> Table {
        let mut table = Table::new(["STATUS", "SINCE (UTC)", "APPROVER (PSEUDONYM)"]);
        for it in &self.history {
            let approver = it.approved_by.clone().unwrap_or_default();
            table.row([it.status.clone(), output::time(it.recorded_ms), approver]);
        }
        table
    }
}
