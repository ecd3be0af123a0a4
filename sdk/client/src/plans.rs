//! Import plans: previews of the changes that a bulk import would make to authorizations.

use std::time::Duration;

use base64ct::{Base64, Encoding};
use reqwest::Method;
use serde::{Deserialize, Serialize};

use crate::{
    client::Client,
    error::ClientError,
    register::fetch_json_when_indexed,
    types::{
        ImportOptions, ListedNumbers, MissingAuthorizations, PlannedRefusal, PlannedRow,
        TransactionAnswer,
    },
};

#[derive(Serialize)]
struct RowsBody<'a, T> {
    rows: &'a [T],
    #[serde(skip_serializing_if = "Option::is_none")]
    sender: Option<&'a String>,
    #[serde(flatten)]
    options: &'a ImportOptions,
}

#[derive(Serialize)]
struct FileBody<'a, T> {
    file: String,
    mapping: &'a T,
    accept_irregular_rfc: bool,
    #[serde(flatten)]
    options: &'a ImportOptions,
}

#[derive(Deserialize)]
struct ResponseBody {
    rows: Vec<PlannedRow>,
    problem: Option<PlannedRefusal>,
}

impl Client {
    /// Returns the import plan for 1 to 1000 rows, which serialize as the API's `PlanRow`. Changes
    /// nothing.
    ///
    /// # Errors
    /// If a row is malformed. A node before release 0.4 returns `unknown-path`.
    pub async fn aeo_plan(
        &self,
        rows: &[impl Serialize],
        options: &ImportOptions,
    ) -> Result<Vec<PlannedRow>, ClientError> {
        let parsed: ResponseBody = self
            .post(
                &["v1", "aeo", "authorizations", "plan"],
                &RowsBody { rows, sender: options.sender.as_ref(), options },
            )
            .await?;
        if parsed.rows.len() != rows.len() {
            let reason = "the number of plans differs from the number of rows".into();
            return Err(ClientError::Unexpected { status: 200, reason });
        }
        Ok(parsed.rows)
    }

    /// Returns the member's authorizations that are missing from an import file. Changes nothing.
    ///
    /// # Errors
    /// If a number is malformed. A node before release 0.4 returns `unknown-path`.
    pub async fn aeo_missing(
        &self,
        list: &ListedNumbers,
    ) -> Result<MissingAuthorizations, ClientError> {
        fetch_json_when_indexed(
            self.request(Method::POST, &["v1", "aeo", "authorizations", "missing"]).json(list),
        )
        .await
    }

    /// Sends one of a plan's requests individually, instead of in a batch. Use this for
    /// suspensions: an overloaded node still accepts a suspension that is sent individually.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn aeo_send(
        &self,
        request: &impl Serialize,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        let mut body = serde_json::json!(request);
        // Move the action from the body to the end of the path. `certify` has no path segment.
        let action = body.as_object_mut().and_then(|fields| fields.remove("action"));
        let action =
            action.as_ref().and_then(|value| value.as_str()).filter(|name| *name != "certify");
        self.write(
            &Vec::from_iter(["v1", "aeo", "authorizations"].into_iter().chain(action)),
            wait,
            &body,
        )
        .await
    }

    /// Sends an import file and its column mapping to the node, and returns the import plan for the
    /// rows. Changes nothing. With `accept_irregular_rfc`, a Mexican tax number (RFC) may have a
    /// wrong check digit.
    ///
    /// # Errors
    /// If the node cannot read the file, or the mapping does not match the file.
    pub async fn aeo_preview(
        &self,
        file: &[u8],
        mapping: &impl Serialize,
        accept_irregular_rfc: bool,
        options: &ImportOptions,
    ) -> Result<Vec<PlannedRow>, ClientError> {
        let body =
            FileBody { file: Base64::encode_string(file), mapping, accept_irregular_rfc, options };
        match self.post(&["v1", "imports", "authorizations"], &body).await? {
            ResponseBody { problem: Some(problem), .. } => {
                Err(ClientError::Unexpected { status: 200, reason: problem.detail })
            }
            ResponseBody { rows, .. } => Ok(rows),
        }
    }
}
