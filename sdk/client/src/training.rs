//! Training of risk models at the node, model activation with a recorded reason, and model history.

use std::time::Duration;

use reqwest::Method;
use serde::Deserialize;
use serde_json::json;

use crate::{
    client::{Client, fetch_json},
    error::ClientError,
    types::{ModelHistory, TrainingJob, TrainingOptions, TransactionAnswer},
};

const TRAINING: [&str; 3] = ["v1", "analytics", "training"];

#[derive(Deserialize)]
struct LatestJob {
    job: Option<TrainingJob>,
}

impl Client {
    /// Starts to train a risk model at the node, with the caller as its author. Needs the role
    /// `analyst`.
    ///
    /// # Errors
    /// `training-running`, `invalid-field`. The errors of the training itself are in the job.
    pub async fn start_training(
        &self,
        options: &TrainingOptions,
    ) -> Result<TrainingJob, ClientError> {
        self.post(&TRAINING, options).await
    }

    /// Returns the running or latest training job; `None` if there was none since the node started.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn training_job(&self) -> Result<Option<TrainingJob>, ClientError> {
        Ok(self.get::<LatestJob>(&TRAINING, &()).await?.job)
    }

    /// Cancels the running training job, and returns the latest job. Needs the role `analyst`.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn cancel_training(&self) -> Result<Option<TrainingJob>, ClientError> {
        Ok(fetch_json::<LatestJob>(self.request(Method::DELETE, &TRAINING)).await?.job)
    }

    /// Activates a model, and records a reason that only the caller's member can read.
    ///
    /// # Errors
    /// The errors of [`Client::activate_model`], `invalid-field`, `contract-outdated`, and
    /// `unknown-path` from a node of an earlier release. In all these cases, the model is not
    /// activated.
    pub async fn activate_model_with_reason(
        &self,
        id: &str,
        reason: &str,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        // Probe the training route first. A node that is too old to have that route would activate
        // the model and drop the reason.
        self.training_job().await.map_err(|error| match error {
            ClientError::Problem(mut problem) if problem.code == "unknown-path" => {
                problem.detail =
                    "this node cannot record a reason; the model was not activated".into();
                problem.hint = "Upgrade the node, or activate the model without a reason.".into();
                problem.into()
            }
            other => other,
        })?;
        let body = json!({ "reason": reason });
        self.write(&["v1", "records", "model", id, "activate"], wait, &body).await
    }

    /// Returns a page of a model's status history. `id` is the record id of one of the member's
    /// models. `from` is the previous page's [`ModelHistory::next`].
    ///
    /// # Errors
    /// `unknown-record`.
    pub async fn model_history(
        &self,
        id: &str,
        from: Option<u32>,
    ) -> Result<ModelHistory, ClientError> {
        self.get(&["v1", "records", "model", id, "versions"], &[("from", from)]).await
    }
}
