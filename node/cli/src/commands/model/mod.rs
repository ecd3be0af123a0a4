//! `precinto model`: trains models, and manages those registered on the ledger. Training runs in
//! this process, as a client of a node.

mod card;
mod classifier;
pub(crate) mod data;
pub(crate) mod evaluate;
mod external;
mod federation;
pub(crate) mod health;
mod import;
mod list;
mod monitor;
mod outcome;
mod plots;
mod register;
pub(crate) mod registry;
mod report;
mod scores;
mod show;
pub(crate) mod table;
pub(crate) mod trace;
mod train;
pub(crate) mod used;
pub(crate) mod window;

use std::path::Path;

use anyhow::Context;
use clap::Subcommand;
use precinto_analytics::{MAX_MODEL_BYTES, Model};
use precinto_client::Client;

use crate::{exit::Failure, input};

/// Risk models (docs/using/ANALYTICS.md) and image classifiers (docs/using/XRAY.md) of your
/// administration.
#[derive(Debug, Subcommand)]
pub enum ModelCommand {
    /// Train a model on your own and your partners' control results, and register it as a
    /// candidate. Needs the role `analyst`
    Train(train::Train),
    /// List the registered models
    List,
    /// Show a model's card and status history
    Show(show::Show),
    /// Test a risk model on your control results that are newer than its training data, or compare
    /// two models on the same cases
    Evaluate(evaluate::Evaluate),
    /// Write the feature table, to train a model with other software
    Table(table::WriteTable),
    /// Register an XGBoost model that was trained on a feature table. Needs the role `analyst`
    Import(import::Import),
    /// Register an image classifier that `python -m precinto.training train` wrote, or any
    /// --external model. Needs the role `analyst`
    Register(register::Register),
    /// Approve a risk model for scoring, and retire the previous model. Needs the role
    /// `supervisor`; the approver must not be the model's author
    Activate {
        /// Name of the model, such as risk/1
        model: String,
        /// Record this reason in the model's history: one line of at most 500 characters. Only your
        /// administration can read it. It cannot be changed or erased, so do not enter personal
        /// data
        #[arg(long, value_name = "TEXT")]
        reason: Option<String>,
    },
    /// Approve an external model, without changing which model is active. Needs the role
    /// `supervisor`; the approver must not be the model's author
    Approve {
        /// Name of the model, such as lgbm/1
        model: String,
        /// Record this reason in the model's history, as `model activate` does
        #[arg(long, value_name = "TEXT")]
        reason: Option<String>,
    },
    /// Take a model out of use. Needs the role `supervisor`
    Retire {
        /// Name of the model, such as risk/1
        model: String,
    },
    /// Write a proof that a control result or a scan is, or is not, in a model's training set
    Trace(trace::Trace),
    /// Compare the monthly hit rates of model-selected controls and random controls
    Monitor {
        /// Show only this model and the random controls
        model: Option<String>,
    },
}

/// Runs a command.
pub async fn run(command: ModelCommand, client: &Client, json: bool) -> anyhow::Result<()> {
    match command {
        ModelCommand::Train(train) => train.run(client, json).await,
        ModelCommand::List => list::run(client, json).await,
        ModelCommand::Show(show) => show.run(client, json).await,
        ModelCommand::Evaluate(evaluate) => evaluate.run(client, json).await,
        ModelCommand::Table(options) => table::write(client, options, json).await,
        ModelCommand::Import(import) => import.run(client, json).await,
        ModelCommand::Register(register) => register.run(client, json).await,
        ModelCommand::Activate { model, reason } => {
            registry::activate(client, &model, reason.as_deref(), json).await
        }
        ModelCommand::Approve { model, reason } => {
            registry::approve(client, &model, reason.as_deref(), json).await
        }
        ModelCommand::Retire { model } => registry::retire(client, &model, json).await,
        ModelCommand::Trace(trace) => trace.run(client, json).await,
        ModelCommand::Monitor { model } => monitor::run(client, model.as_deref(), json).await,
    }
}

/// Reads and validates a model file.
pub(crate) fn read_model(path: &Path) -> anyhow::Result<(Vec<u8>, Model)> {
    let file = input::read_all(path, MAX_MODEL_BYTES)?;
    let model = Model::read(&file).and_then(|it| Model::check_keys(&file).map(|()| it));
    let model = model.map_err(|error| {
        let hint = "docs/reference/MODELS.md describes the model file; `model register --external` takes any other";
        Failure::failed("invalid-model", format!("{}: {error}", path.display()), hint)
    })?;
    Ok((file, model))
}

fn write_file(path: &Path, content: &[u8]) -> anyhow::Result<()> {
    std::fs::write(path, content).with_context(|| format!("cannot write {}", path.display()))
}
