//! The X-ray library: scans, their annotations, and the library's counts. A scan is a record of
//! type `reference-data`.

use std::time::Duration;

use reqwest::Method;
use serde_json::Value;

use crate::{
    client::{Client, wait_params},
    error::ClientError,
    types::{Filing, LibraryReport, RecordsAnswer, ScanAnswer, ScanPage, ScanQuery},
};

impl Client {
    /// Returns a page of the scans that the node's member may use, the newest capture first. The
    /// call does not appear in the access reports that the scans' owners receive.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn scans(&self, query: &ScanQuery) -> Result<ScanPage, ClientError> {
        self.get(&["v1", "library", "scans"], query).await
    }

    /// Returns a scan, with a comparison of its annotations. `member` is the scan's owner (default:
    /// the node's member).
    ///
    /// # Errors
    /// `unknown-record`.
    pub async fn scan(&self, id: &str, member: Option<&str>) -> Result<ScanAnswer, ClientError> {
        self.get(&["v1", "library", "scans", id], &[("member", member)]).await
    }

    /// Replaces the caller's annotations on a scan that the node's member owns. `form` is the API's
    /// `AnnotationsForm`: `version`, `annotations` and, for the first annotations, `taxonomy`.
    /// Needs the role `annotator` or `officer`.
    ///
    /// # Errors
    /// `not-newest` if the scan has changed since `version`; `pending-exists`, `invalid-field`.
    pub async fn annotate_scan(
        &self,
        id: &str,
        form: &Value,
        wait: Option<Duration>,
    ) -> Result<Filing, ClientError> {
        let request = self.request(Method::PUT, &["v1", "library", "scans", id, "annotations"]);
        self.send_write(request.query(&wait_params(wait)).json(form)).await
    }

    /// Settles the annotators' disagreements on a scan that the node's member owns. `form` is the
    /// API's `AdjudicationForm`: `version`, `accept`, `reject` and optionally `reason`. The caller
    /// must not be one of these annotators.
    ///
    /// # Errors
    /// As [`Client::annotate_scan`].
    pub async fn adjudicate_scan(
        &self,
        id: &str,
        form: &Value,
        wait: Option<Duration>,
    ) -> Result<Filing, ClientError> {
        self.write(&["v1", "library", "scans", id, "adjudication"], wait, form).await
    }

    /// Returns the library's counts. A label is reported as a gap if the node's member has fewer
    /// than `few` images with that label (default 20), and the member's partners together have more
    /// such images than the member.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn library_report(&self, few: Option<u32>) -> Result<LibraryReport, ClientError> {
        self.get(&["v1", "library", "report"], &[("few", few)]).await
    }

    /// Returns a page of the reference data that may be used for training, without the documents.
    /// No read is reported to the owners. `cursor` is `next` of the previous page.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn training_scan_outlines(
        &self,
        cursor: Option<&str>,
    ) -> Result<RecordsAnswer, ClientError> {
        let purpose = ("purpose", Some("risk-model-training"));
        let query =
            [purpose, ("outline", Some("true")), ("limit", Some("1000")), ("cursor", cursor)];
        let mut page: RecordsAnswer =
            self.get(&["v1", "records", "reference-data"], &query).await?;
        page.records.retain(|it| it.withdrawn.is_none());
        Ok(page)
    }
}
