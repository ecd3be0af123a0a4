//! Methods that serve a data subject's request for access or erasure.

use std::time::Duration;

use serde_json::json;

use crate::{
    Request,
    client::Client,
    error::ClientError,
    types::{Filing, Mentions, TransactionAnswer},
};

impl Client {
    /// Returns a page of the documents that contain all words of `text`, or that mention an
    /// operator specified in `identifier`. Needs the role `supervisor` or `auditor`.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn mentions(
        &self,
        text: Option<&str>,
        identifier: Option<&str>,
        cursor: Option<&str>,
    ) -> Result<Mentions, ClientError> {
        let body = json!({ "text": text, "identifier": identifier, "cursor": cursor });
        self.call(Request::Post(&body), &["v1", "mentions"], &()).await
    }

    /// Makes every holder erase the replaced versions of a record that the node's member owns.
    /// Needs the role `supervisor`.
    ///
    /// # Errors
    /// `nothing-replaced`, `contract-outdated`; `not-newest` if the record's newest version number
    /// differs from `follows`.
    pub async fn erase_replaced_versions(
        &self,
        record_type: &str,
        id: &str,
        follows: Option<u32>,
        wait: Option<Duration>,
    ) -> Result<Filing, ClientError> {
        let path = ["v1", "records", record_type, id, "erase-replaced"];
        self.write(&path, wait, &json!({ "follows": follows })).await
    }

    /// Erases the member's copies of the records of `owner`. `record` selects one record by type
    /// and id; `None` selects all. Needs the role `supervisor`.
    ///
    /// # Errors
    /// `unknown-record`, `agreement-in-force`, `contract-outdated`.
    pub async fn erase_copies(
        &self,
        owner: &str,
        record: Option<(&str, &str)>,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        let (record_type, id) = record.unzip();
        let body =
            json!({ "member": owner, "type": record_type, "id": id, "all": record.is_none() });
        self.write(&["v1", "copies", "erase"], wait, &body).await
    }
}
