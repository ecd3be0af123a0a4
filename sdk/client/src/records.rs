//! Private records, and their exchange.

use std::time::Duration;

use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use crate::{
    client::{Client, check_status, wait_params},
    error::ClientError,
    types::{
        BatchMode, ComparedFiling, Coverage, CoverageReport, ExchangeAnswer, ExchangeReport,
        FiledAnswer, Filing, FilingOptions, HoldersAnswer, KeptRecord, PendingRecords,
        RecordFilter, RecordOpening, RecordScope, RecordsAnswer, ToldReading, TransactionAnswer,
        VersionsAnswer,
    },
};

#[derive(Serialize)]
struct FilingBody<'a> {
    records: &'a [Box<RawValue>],
    mode: BatchMode,
}

/// `record_type` is a record type, such as `control-result` or `reference-data`.
impl Client {
    /// Stores 1 to 1000 documents at the node, and writes their commitments to the ledger. If a
    /// record with the same reference exists, the document becomes its new version. A document that
    /// equals the newest version changes nothing, so the call can be repeated. A document that
    /// equals an older version is refused with `earlier-version`.
    ///
    /// # Errors
    /// Only if the request as a whole is refused. The errors of individual documents are in the
    /// response.
    pub async fn file_records(
        &self,
        record_type: &str,
        records: &[Box<RawValue>],
        mode: BatchMode,
        wait: Option<Duration>,
    ) -> Result<FiledAnswer, ClientError> {
        self.write(&["v1", "records", record_type], wait, &FilingBody { records, mode }).await
    }

    /// Like [`Client::file_records`], for control results. The node fills in these fields if they
    /// are omitted: `entered` (the time of entry), `author.pseudonym` and, if the result has no HS
    /// code, `hs_edition`.
    ///
    /// # Errors
    /// See [`Client::file_records`].
    pub async fn complete_and_file_results(
        &self,
        records: &[Box<RawValue>],
        mode: BatchMode,
        wait: Option<Duration>,
    ) -> Result<FiledAnswer, ClientError> {
        let request = self.request(Method::POST, &["v1", "records", "control-result"]);
        let request = request.query(&wait_params(wait)).query(&[("complete", true)]);
        self.send_write(request.json(&FilingBody { records, mode })).await
    }

    /// Like [`Client::file_records`], but each document can name the version on which it is based.
    /// Such a document is refused with `not-newest` if the record has changed since. With
    /// [`BatchMode::Check`], each result compares the document with its record.
    ///
    /// # Errors
    /// See [`Client::file_records`].
    pub async fn file_records_with(
        &self,
        record_type: &str,
        records: &[Box<RawValue>],
        options: &FilingOptions,
        wait: Option<Duration>,
    ) -> Result<Vec<ComparedFiling>, ClientError> {
        #[derive(Serialize)]
        struct Body<'a> {
            records: &'a [Box<RawValue>],
            mode: BatchMode,
            #[serde(skip_serializing_if = "Option::is_none")]
            follows: Option<&'a [Option<u32>]>,
        }
        #[derive(Deserialize)]
        struct Response {
            results: Vec<ComparedFiling>,
        }
        // Nodes of earlier releases refuse options that they do not know, so unused ones are
        // omitted.
        let follows =
            Some(&options.follows[..]).filter(|versions| versions.iter().any(Option::is_some));
        let request = self
            .request(Method::POST, &["v1", "records", record_type])
            .query(&wait_params(wait))
            .query(&[("complete", options.complete.then_some(true))])
            .json(&Body { records, mode: options.mode, follows });
        self.send_write(request).await.map(|response: Response| response.results)
    }

    /// Deprecated: use [`Client::find_records_with`].
    ///
    /// # Errors
    /// See [`ClientError`].
    #[deprecated(since = "0.5.0", note = "use `find_records_with`")]
    pub async fn find_records(
        &self,
        record_type: &str,
        filter: &RecordFilter,
        cursor: Option<&str>,
        limit: Option<u32>,
    ) -> Result<RecordsAnswer, ClientError> {
        self.find_records_with(record_type, (filter, &RecordScope::default()), None, cursor, limit)
            .await
    }

    /// Counts the records that the node's member may use, and those that have not arrived yet.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn coverage(
        &self,
        record_type: &str,
        purpose: Option<&str>,
    ) -> Result<Coverage, ClientError> {
        Ok(self.coverage_report(record_type, purpose).await?.coverage)
    }

    /// Like [`Client::coverage`], but also counts the lost records.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn coverage_report(
        &self,
        record_type: &str,
        purpose: Option<&str>,
    ) -> Result<CoverageReport, ClientError> {
        self.get(&["v1", "records", record_type, "coverage"], &[("purpose", purpose)]).await
    }

    /// Like [`Client::exchange_status`], but also returns the lost records and the progress of
    /// their recovery.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn exchange_report(&self) -> Result<ExchangeReport, ClientError> {
        self.get(&["v1", "exchange"], &()).await
    }

    /// Returns whether a record has no document because its owner has lost the document.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn is_lost(
        &self,
        record_type: &str,
        record: &KeptRecord,
    ) -> Result<bool, ClientError> {
        #[derive(Deserialize)]
        struct LossStatus {
            #[serde(default)]
            lost: bool,
        }
        if record.record.is_some() {
            return Ok(false);
        }
        let query = [("member", &record.member), ("version", &record.version.to_string())];
        let response: LossStatus =
            self.get(&["v1", "records", record_type, &record.id], &query).await?;
        Ok(response.lost)
    }

    /// Deprecated: use [`Client::find_records_with`].
    ///
    /// # Errors
    /// See [`ClientError`].
    #[deprecated(since = "0.5.0", note = "use `find_records_with`")]
    pub async fn find_records_in(
        &self,
        record_type: &str,
        (filter, scope): (&RecordFilter, &RecordScope),
        cursor: Option<&str>,
        limit: Option<u32>,
    ) -> Result<RecordsAnswer, ClientError> {
        self.find_records_with(record_type, (filter, scope), None, cursor, limit).await
    }

    /// Returns a page of the records that match `filter` and `scope`, newest first. `cursor` is the
    /// `next` value from the previous page. `withdrawn` selects whether to list withdrawn records.
    /// By default, they are listed unless the search has a `finding`, `irregularity`, `category` or
    /// `purpose`.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn find_records_with(
        &self,
        record_type: &str,
        (filter, scope): (&RecordFilter, &RecordScope),
        withdrawn: Option<bool>,
        cursor: Option<&str>,
        limit: Option<u32>,
    ) -> Result<RecordsAnswer, ClientError> {
        #[derive(Serialize)]
        struct Query<'a> {
            #[serde(flatten)]
            scope: &'a RecordScope,
            #[serde(flatten)]
            filter: &'a RecordFilter,
            #[serde(skip_serializing_if = "Option::is_none")]
            withdrawn: Option<bool>,
            #[serde(skip_serializing_if = "Option::is_none")]
            cursor: Option<&'a str>,
            #[serde(skip_serializing_if = "Option::is_none")]
            limit: Option<u32>,
        }
        self.get(
            &["v1", "records", record_type],
            &Query { scope, filter, withdrawn, cursor, limit },
        )
        .await
    }

    /// Returns the newest version of a record of `member` (default: the node's member).
    ///
    /// # Errors
    /// `unknown-record` if the member has no record with this id.
    pub async fn record(
        &self,
        record_type: &str,
        id: &str,
        member: Option<&str>,
    ) -> Result<KeptRecord, ClientError> {
        self.get(&["v1", "records", record_type, id], &[("member", member)]).await
    }

    /// Returns one version of a record that `member` owns (default: the node's member). `number`
    /// selects the version, counted from 1.
    ///
    /// # Errors
    /// `unknown-record` if there is no such version.
    pub async fn record_version(
        &self,
        record_type: &str,
        id: &str,
        member: Option<&str>,
        number: u32,
    ) -> Result<KeptRecord, ClientError> {
        let number = number.to_string();
        let query = [("member", member), ("version", Some(&*number))];
        self.get(&["v1", "records", record_type, id], &query).await
    }

    /// Returns the document and the commitment's secret for a record of the node's member.
    /// `version` defaults to the newest.
    ///
    /// # Errors
    /// `unknown-record` if the node does not have the document.
    pub async fn record_opening(
        &self,
        record_type: &str,
        id: &str,
        version: Option<u32>,
    ) -> Result<RecordOpening, ClientError> {
        self.get(&["v1", "records", record_type, id, "opening"], &[("version", version)]).await
    }

    /// Returns a page of a record's versions, each with its changes. `from` is `next` of the
    /// previous page.
    ///
    /// # Errors
    /// `unknown-record` if the member has no record with this id.
    pub async fn record_versions(
        &self,
        record_type: &str,
        id: &str,
        member: Option<&str>,
        from: Option<u32>,
    ) -> Result<VersionsAnswer, ClientError> {
        let from = from.map(|it| it.to_string());
        let query = [("member", member), ("from", from.as_deref())];
        self.get(&["v1", "records", record_type, id, "versions"], &query).await
    }

    /// Returns a page of filings and withdrawals that await approval. `cursor` is `next` of the
    /// previous page.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn pending_records(
        &self,
        record_type: &str,
        cursor: Option<&str>,
    ) -> Result<PendingRecords, ClientError> {
        self.get(&["v1", "records", record_type, "pending"], &[("cursor", cursor)]).await
    }

    /// Approves 1 to 1000 proposals that other people made. Each entry of `proposals` is a record
    /// id and a proposal id. Needs the role `supervisor`.
    ///
    /// # Errors
    /// Only if the request as a whole is refused. The errors of individual proposals
    /// (`same-person`, `unknown-proposal`) are in the response.
    pub async fn approve_records(
        &self,
        record_type: &str,
        proposals: &[(&str, &str)],
        wait: Option<Duration>,
    ) -> Result<FiledAnswer, ClientError> {
        let proposals: Vec<_> = proposals.iter().map(proposal_json).collect();
        let body = serde_json::json!({ "proposals": proposals });
        self.write(&["v1", "records", record_type, "approve"], wait, &body).await
    }

    /// Declines a proposed filing or withdrawal. `declined` is a pair of record id and proposal id.
    ///
    /// # Errors
    /// `unknown-proposal`.
    pub async fn decline_record(
        &self,
        record_type: &str,
        declined: (&str, &str),
    ) -> Result<(), ClientError> {
        let path = ["v1", "records", record_type, "decline"];
        let request = self.request(Method::POST, &path).json(&proposal_json(&declined));
        check_status(request.send().await?).await.map(drop)
    }

    /// Confirms that the node's member agrees with the annotations on another member's images.
    /// Needs the role `annotator`.
    ///
    /// # Errors
    /// `unknown-record` if the node has not received the record; `already-agreed`, `not-annotated`.
    pub async fn agree_with_annotations(
        &self,
        id: &str,
        member: &str,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        let path = ["v1", "records", "reference-data", id, "agree"];
        self.write(&path, wait, &serde_json::json!({ "member": member })).await
    }

    /// Returns the members that received a record of the node's member, and whether each has erased
    /// its copy.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn holders(&self, record_type: &str, id: &str) -> Result<HoldersAnswer, ClientError> {
        self.get(&["v1", "records", record_type, id, "holders"], &()).await
    }

    /// Returns the access report that a partner's node notarized in `transaction`, an id from
    /// [`Client::holders`].
    ///
    /// # Errors
    /// `unknown-reading`.
    pub async fn told_reading(&self, transaction: &str) -> Result<ToldReading, ClientError> {
        self.get(&["v1", "exchange", "reading", transaction], &()).await
    }

    /// Returns the status of the record exchange with each partner: pending deliveries, and held
    /// and missing records.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn exchange(&self) -> Result<ExchangeAnswer, ClientError> {
        self.get(&["v1", "exchange"], &()).await
    }

    /// Re-encrypts the node's private records under a new key, while they stay available. Needs the
    /// role `admin`.
    ///
    /// # Errors
    /// `key-not-rotated` if there is no other key, or the last rotation is not finished.
    pub async fn rotate_vault_key(&self) -> Result<(), ClientError> {
        let response = self.request(Method::POST, &["v1", "vault", "key"]).send().await?;
        check_status(response).await.map(drop)
    }

    /// Withdraws a record permanently, or proposes the withdrawal for four-eyes approval. `reason`
    /// is `mistake`, `duplicate`, `overturned` or `rights`. Needs the role `supervisor`.
    ///
    /// # Errors
    /// `unknown-record`, `record-withdrawn`.
    pub async fn withdraw_record(
        &self,
        record_type: &str,
        id: &str,
        reason: &str,
        wait: Option<Duration>,
    ) -> Result<Filing, ClientError> {
        let path = ["v1", "records", record_type, id, "withdraw"];
        self.write(&path, wait, &serde_json::json!({ "reason": reason })).await
    }

    /// Like [`Client::withdraw_record`], but only if the record's newest version number equals
    /// `follows`.
    ///
    /// # Errors
    /// `not-newest`, `pending-exists`, `unknown-record`, `record-withdrawn`.
    pub async fn withdraw_record_version(
        &self,
        record_type: &str,
        id: &str,
        follows: u32,
        reason: &str,
        wait: Option<Duration>,
    ) -> Result<Filing, ClientError> {
        let path = ["v1", "records", record_type, id, "withdraw"];
        self.write(&path, wait, &serde_json::json!({ "reason": reason, "follows": follows })).await
    }
}

fn proposal_json((id, proposal): &(&str, &str)) -> serde_json::Value {
    serde_json::json!({ "id": id, "proposal": proposal })
}
