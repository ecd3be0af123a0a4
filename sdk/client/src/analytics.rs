//! Training data, scoring and the model registry. Model cards are records of type `model`.
//!
//! An *external model* is a model file that a member stores at its node, but runs in its own
//! system.

use std::{collections::BTreeMap, time::Duration};

use reqwest::Method;
use serde::{Serialize, de::DeserializeOwned};
use serde_json::value::RawValue;

use crate::{
    client::{Client, fetch_json},
    error::ClientError,
    types::{
        DetailedScores, EvaluationOptions, ModelHealth, RecordsAnswer, ResultsAnswer, ResultsQuery,
        ScoreOptions, ScoresAnswer, TransactionAnswer,
    },
};

impl Client {
    /// Returns a page of the control results that the node's member may use for training.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn training_results(
        &self,
        query: &ResultsQuery,
    ) -> Result<ResultsAnswer, ClientError> {
        self.get(&["v1", "analytics", "results"], query).await
    }

    /// Scores 1 to 1000 declarations.
    ///
    /// # Errors
    /// `no-active-model`, `unknown-model`. The validation errors of a declaration are in the
    /// response.
    pub async fn score(
        &self,
        declarations: &[Box<RawValue>],
        options: &ScoreOptions,
    ) -> Result<ScoresAnswer, ClientError> {
        self.request_scores(declarations, options).await
    }

    /// Scores like [`score`](Self::score), and also returns the scores by threat, the absent fields
    /// and the warnings.
    ///
    /// # Errors
    /// As [`score`](Self::score).
    pub async fn score_in_detail(
        &self,
        declarations: &[Box<RawValue>],
        options: &ScoreOptions,
    ) -> Result<DetailedScores, ClientError> {
        self.request_scores(declarations, options).await
    }

    async fn request_scores<T: DeserializeOwned>(
        &self,
        declarations: &[Box<RawValue>],
        options: &ScoreOptions,
    ) -> Result<T, ClientError> {
        #[derive(Serialize)]
        struct Body<'a> {
            declarations: &'a [Box<RawValue>],
        }
        let request = self.request(Method::POST, &["v1", "analytics", "score"]);
        fetch_json(request.query(options).json(&Body { declarations })).await
    }

    /// Compares the training data of the risk model `id` with the control results that the
    /// agreements currently allow for training.
    ///
    /// # Errors
    /// `unknown-model`, `invalid-model`, and the retryable `rates-loading`.
    pub async fn model_health(&self, id: &str) -> Result<ModelHealth, ClientError> {
        self.get(&["v1", "records", "model", id, "health"], &()).await
    }

    /// Tests one or two risk models on the member's own control results.
    ///
    /// # Errors
    /// `unknown-model`, `no-active-model`, and the retryable `rates-loading` and
    /// `evaluation-running`.
    pub async fn evaluate_models(
        &self,
        options: &EvaluationOptions,
    ) -> Result<serde_json::Value, ClientError> {
        self.get(&["v1", "analytics", "evaluation"], options).await
    }

    /// Tests an external model on the scores in `form`, a body of `POST /v1/analytics/evaluation`.
    ///
    /// # Errors
    /// As [`evaluate_models`](Self::evaluate_models), and `unknown-record`.
    #[doc(hidden)]
    pub async fn evaluate_scores(
        &self,
        form: &serde_json::Value,
    ) -> Result<serde_json::Value, ClientError> {
        fetch_json(self.request(Method::POST, &["v1", "analytics", "evaluation"]).json(form)).await
    }

    /// Returns the exchange rates and HS correlations that the member's risk models use.
    ///
    /// # Errors
    /// The retryable `rates-loading`.
    pub async fn analytics_tables(&self) -> Result<serde_json::Value, ClientError> {
        self.get(&["v1", "analytics", "tables"], &()).await
    }

    /// Returns a page of the member's models, including external models.
    ///
    /// # Errors
    /// See [`ClientError`].
    #[doc(hidden)]
    pub async fn models(&self, cursor: Option<&str>) -> Result<RecordsAnswer, ClientError> {
        let fetch_page = async |external: Option<&str>| {
            let query = [("external", external), ("cursor", cursor)];
            let query = BTreeMap::from_iter(query.into_iter().filter(|(_, value)| value.is_some()));
            self.get(&["v1", "records", "model"], &query).await
        };
        match fetch_page(Some("true")).await {
            // Retry without `external`: an older node has no external models, and refuses the
            // parameter.
            Err(error) if error.code() == Some("invalid-parameter") => fetch_page(None).await,
            result => result,
        }
    }

    /// Approves the external model with this record id. Needs the role `supervisor`.
    ///
    /// # Errors
    /// `same-person`, `invalid-model`, `wrong-model-status`, `unknown-model`, `contract-outdated`.
    #[doc(hidden)]
    pub async fn approve_model(
        &self,
        id: &str,
        reason: Option<&str>,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        self.write(
            &["v1", "records", "model", id, "approve"],
            wait,
            &serde_json::json!({ "reason": reason }),
        )
        .await
    }

    /// Activates the model with this record id. Needs the role `supervisor`.
    ///
    /// # Errors
    /// `same-person`, `invalid-model`, `wrong-model-status`, `unknown-model`.
    pub async fn activate_model(
        &self,
        id: &str,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        self.write(&["v1", "records", "model", id, "activate"], wait, &()).await
    }

    /// Retires the model with this record id. Needs the role `supervisor`.
    ///
    /// # Errors
    /// `wrong-model-status`, `unknown-record`.
    pub async fn retire_model(
        &self,
        id: &str,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        self.write(&["v1", "records", "model", id, "retire"], wait, &()).await
    }
}
