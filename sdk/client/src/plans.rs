//! Plans of imports of authorizations.

use base64ct::{Base64, Encoding};
use serde::{Deserialize, Serialize};

use crate::{
    client::Client,
    error::ClientError,
    types::{ImportOptions, PlannedRefusal, PlannedRow},
};

#[derive(Serialize)]
struct RowsForm<'a, T> {
    rows: &'a [T],
    #[serde(flatten)]
    options: &'a ImportOptions,
}

#[derive(Serialize)]
struct FileForm<'a, T> {
    file: String,
    mapping: &'a T,
    accept_irregular_rfc: bool,
    #[serde(flatten)]
    options: &'a ImportOptions,
}

#[derive(Deserialize)]
struct Answer {
    rows: Vec<PlannedRow>,
    problem: Option<PlannedRefusal>,
}

impl Client {
    /// Returns what an import would do with 1 to 1000 rows, which serialize as the API's `PlanRow`. Changes nothing.
    ///
    /// # Errors
    /// If a row is malformed; with `unknown-path` at a node before release 0.4.
    pub async fn aeo_plan(
        &self,
        rows: &[impl Serialize],
        options: &ImportOptions,
    ) -> Result<Vec<PlannedRow>, ClientError> {
        let answer: Answer = self
            .post(&["v1", "aeo", "authorizations", "plan"], None, &RowsForm { rows, options })
            .await?;
        if answer.rows.len() != rows.len() {
            let reason = "the number of plans differs from the number of rows".into();
            return Err(ClientError::Unexpected { status: 200, reason });
        }
        Ok(answer.rows)
    }

    /// Has the node read a list with a mapping, and returns what an import would do with its rows. Changes nothing.
    ///
    /// # Errors
    /// If the node cannot read the file, or the mapping does not fit.
    pub async fn aeo_preview(
        &self,
        file: &[u8],
        mapping: &impl Serialize,
        accept_irregular_rfc: bool,
        options: &ImportOptions,
    ) -> Result<Vec<PlannedRow>, ClientError> {
        let form =
            FileForm { file: Base64::encode_string(file), mapping, accept_irregular_rfc, options };
        match self.post(&["v1", "imports", "authorizations"], None, &form).await? {
            Answer { problem: Some(it), .. } => {
                Err(ClientError::Unexpected { status: 200, reason: it.detail })
            }
            Answer { rows, .. } => Ok(rows),
        }
    }
}
