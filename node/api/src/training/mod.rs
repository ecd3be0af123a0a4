//! Training jobs: the node runs `precinto --json model train` as a child process, for the analyst
//! who requested it.
//!
//! The child is an ordinary API client. Role checks, auditing and access reports therefore work as
//! if the analyst ran the command in a terminal. The module [`gate`] opens a private API port for
//! the child, and the module [`child`] starts the process and reads its reports.
//!
//! # Invariants
//! * A node runs one job at a time, whichever channel it is for.
//! * The child, its API token and the gate end with the job, and the job ends with the node.
//! * A job that reports `cancelled` has registered no model.

mod child;
mod gate;

use std::{sync::Arc, time::Duration};

use parking_lot::Mutex;

pub use child::JOB_VARIABLE;
use precinto_member::{accounts::random_bytes, clock::now_ms};
use precinto_ports::codes;
use serde::{Deserialize, Serialize};
use tokio::{
    sync::{Notify, Semaphore, watch},
    time::timeout,
};
use utoipa::ToSchema;

use self::{child::Outcome, gate::Gate};
use crate::{
    access::auth::Caller, error::ApiError, http::limits::TRAINING_TIMEOUT, state::AppState,
};

/// Maximum time that a cancellation waits for the job to end.
const CANCEL_TIMEOUT: Duration = Duration::from_secs(10);

/// A training job.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Serialize, ToSchema)]
pub(crate) struct TrainingJob {
    /// Id of the job.
    id: String,
    /// Status of the job.
    status: TrainingStatus,
    /// Start of the job, Unix time in milliseconds.
    started_ms: u64,
    /// Name of the account that started the job. This account is the model's author.
    started_by: String,
    #[serde(flatten)]
    progress: TrainingProgress,
    /// Name of the registered model; present if the status is `done`.
    #[schema(example = "risk/2")]
    model: Option<String>,
    /// Cause of the failure; present if the status is `failed`.
    error: Option<TrainingError>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
enum TrainingStatus {
    Running,
    Done,
    Failed,
    Cancelled,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, ToSchema)]
struct TrainingProgress {
    /// The current step, or the last one of a job that has ended. `waiting` includes the wait for
    /// partners' results.
    step: TrainingStep,
    /// Completed units of work of this step.
    done: u64,
    /// All units of work of this step; absent if the number is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    total: Option<u64>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
enum TrainingStep {
    #[default]
    Waiting,
    Reading,
    Training,
    Registering,
}

/// The cause of a failed training job.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
struct TrainingError {
    /// An error code of `precinto model train`, or `training-timeout` or `training-failed`.
    #[schema(example = "no-results")]
    code: String,
    /// Description of the error.
    #[serde(alias = "detail")]
    message: String,
    /// Advice for the analyst; may be empty.
    #[serde(default)]
    hint: String,
}

/// Builds the API that a job's gate serves.
pub(crate) type BuildRouter = fn(AppState) -> axum::Router;

/// The training jobs of one channel.
pub(crate) struct Trainer {
    /// The permit to run a job. All channels of a node use the permit of the channel `main`.
    slot: Arc<Semaphore>,
    latest: Mutex<Option<Handle>>,
    build_router: BuildRouter,
}

#[derive(Clone)]
struct Handle {
    job: watch::Receiver<TrainingJob>,
    cancel: Arc<Notify>,
}

impl Trainer {
    pub(crate) fn new(build_router: BuildRouter) -> Trainer {
        Trainer { slot: Arc::new(Semaphore::new(1)), latest: Mutex::default(), build_router }
    }

    /// Returns the running or latest job.
    pub(crate) fn latest(&self) -> Option<TrainingJob> {
        self.latest.lock().as_ref().map(|it| it.job.borrow().clone())
    }

    /// Cancels the running job unless it is registering its model, and returns the latest job.
    pub(crate) async fn cancel(&self) -> Option<TrainingJob> {
        let Handle { mut job, cancel } = self.latest.lock().clone()?;
        cancel.notify_one();
        let _ =
            timeout(CANCEL_TIMEOUT, job.wait_for(|it| it.status != TrainingStatus::Running)).await;
        Some(job.borrow().clone())
    }
}

/// Starts `model train` with these options. `prefix` is the path under which the node serves the
/// channel.
pub(crate) async fn start(
    state: &AppState,
    analyst: &Caller,
    prefix: &str,
    options: Vec<String>,
) -> Result<TrainingJob, ApiError> {
    let slot = state.channel_registry.main().as_deref().unwrap_or(state).trainer.slot.clone();
    let slot = slot.try_acquire_owned().map_err(|_| {
        ApiError::new(codes::TRAINING_RUNNING, "this node is already training a model")
    })?;
    let gate = Gate::open(state, analyst, prefix).await.map_err(|error| {
        tracing::error!(%error, "failed to open the port of a training job");
        ApiError::new(codes::INTERNAL, "failed to open the port of the training job")
    })?;
    let initial_job = TrainingJob {
        id: hex::encode(random_bytes::<8>()),
        status: TrainingStatus::Running,
        started_ms: now_ms(),
        started_by: analyst.name().to_owned(),
        progress: TrainingProgress::default(),
        model: None,
        error: None,
    };
    tracing::info!(job = initial_job.id, account = analyst.name(), "training started");
    let job = watch::Sender::new(initial_job.clone());
    let cancel = Arc::new(Notify::new());
    *state.trainer.latest.lock() = Some(Handle { job: job.subscribe(), cancel: cancel.clone() });
    let mut heights = state.node.watch_height();
    tokio::spawn(async move {
        let cancelled = async {
            cancel.notified().await;
            // Ignore a cancellation during registration, because the model may already be on its
            // way to the ledger.
            if job.borrow().progress.step == TrainingStep::Registering {
                std::future::pending::<()>().await;
            }
        };
        let on_progress = |progress| job.send_modify(|it| it.progress = progress);
        let command = child::command(&options);
        let access_line = gate.access_line();
        let outcome = tokio::select! {
            outcome = child::run(command, &access_line, TRAINING_TIMEOUT, cancelled, on_progress) => outcome,
            // The condition is never true, so this wait ends only when the node or its channel
            // stops, which closes `heights`.
            _ = heights.wait_for(|_| false) => Outcome::failed("the node or its channel has stopped"),
            () = gate.serve() => unreachable!("a gate serves until it is dropped"),
        };
        // Release the slot before publishing the outcome, so that a client that sees the outcome
        // can start the next job immediately.
        drop(slot);
        job.send_modify(|it| it.end(outcome));
    });
    Ok(initial_job)
}

impl TrainingJob {
    fn end(&mut self, outcome: Outcome) {
        (self.status, self.model, self.error) = match outcome {
            Outcome::Registered(model) => (TrainingStatus::Done, Some(model), None),
            Outcome::Failed(error) => (TrainingStatus::Failed, None, Some(error)),
            Outcome::Cancelled => (TrainingStatus::Cancelled, None, None),
        };
        let code = self.error.as_ref().map(|it| it.code.as_str());
        tracing::info!(job = self.id, status = ?self.status, code, "training ended");
    }
}
