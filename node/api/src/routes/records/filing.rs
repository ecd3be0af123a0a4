//! Filing (`POST /v1/records/{type}`) and withdrawing records.
//!
//! The handler passes the documents through `idempotency` to `RecordsPort::file`, and waits for the
//! transactions. The server's `services::records` validates each document, stores it in the vault
//! and notarizes it. A partner's node sees the version on the ledger, fetches it under an agreement
//! (`services::exchange`), and lists it in its `feed`.

use std::sync::Arc;

use axum::{Json, extract::State};
use precinto_member::{accounts::author_roles, clock::now_rfc3339};
use precinto_ports::{
    AcceptedChange, CheckResult, FilingError, NodePort, RecordsPort, Submission, TransactionView,
    Wait, codes,
};
use precinto_protocol::{
    identity::Role, outcome::Status, records::WithdrawalReason, transaction::TransactionId,
};
use precinto_records::{Problem as ValidationError, RecordType, Schema, sharing::annexed_fields};
use serde::{Deserialize, Serialize};
use serde_json::{json, value::RawValue};
use utoipa::{IntoParams, ToSchema};

use super::{comparison::ComparisonAnswer, named_models, read_id, read_type};
use crate::{
    access::{auth::Caller, read_audit::OccasionalReadAudit},
    answers::records::FaultAnswer,
    error::{ApiError, Problem},
    http::{
        extract::{ApiJson, ApiPath, ApiQuery},
        limits::DEFAULT_WAIT,
    },
    idempotency::{
        change_record, change_records,
        waiting::{missing_result_error, wait_for_each},
    },
    model::{TransactionAnswer, WaitFor, WaitParams},
    routes::{aeo::batch::BatchMode, transactions::check_count},
};

/// A version number that no record has. With this value as `follows`, a document is reported as
/// unchanged or is refused, but is never filed.
const NO_VERSION: u32 = u32::MAX;

/// Options of a filing request.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct FileParams {
    /// Status to wait for. `committed`: respond when the status is final. `attested`: respond when
    /// members have also attested the transaction. The node also responds when the timeout expires.
    #[param(inline)]
    wait: Option<WaitFor>,
    /// Maximum time to wait, in milliseconds: up to 30000, default 10000.
    timeout_ms: Option<u64>,
    /// For control results only: `true` fills in missing fields. `entered` becomes the current
    /// time, and `author.pseudonym` the caller's pseudonym. `hs_edition` is filled in only if the
    /// document has no HS code, because only the author knows the edition of a code. Repeating the
    /// request changes nothing.
    #[serde(default)]
    complete: bool,
}

/// Documents to be filed.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RecordsForm {
    /// 1 to 1000 documents, each valid under the newest schema of its type (docs/using/RECORDS.md).
    #[schema(value_type = Vec<Object>)]
    records: Vec<Box<RawValue>>,
    /// Handling of invalid documents. Default: `strict`.
    #[serde(default)]
    mode: BatchMode,
    /// For each document, the version on which it is based: 0 if the record must be new, or `null`
    /// for any version. A document is refused with `not-newest` if that version is not the newest.
    follows: Option<Vec<Option<u32>>>,
}

/// The results of a filing request.
#[derive(Serialize, ToSchema)]
pub(crate) struct FiledAnswer {
    /// Number of valid documents. Unless `mode` is `check`, these documents are on the ledger, or
    /// await approval.
    good: usize,
    /// Number of documents that were refused.
    refused: usize,
    /// One result for each document, in the order of the request.
    results: Vec<FilingAnswer>,
}

/// The result of filing one document.
#[serde_with::skip_serializing_none]
#[derive(Default, Serialize, ToSchema)]
pub(crate) struct FilingAnswer {
    /// Outcome: `good` (valid, only checked), `unchanged` (the ledger already has the same
    /// content), `filed` (its transaction is committed), `proposed` (awaits four-eyes approval) or
    /// `refused`.
    outcome: &'static str,
    /// Id of the record.
    id: Option<String>,
    /// Version number of the record.
    version: Option<u32>,
    /// The transaction that notarizes the record.
    transaction: Option<TransactionAnswer>,
    /// Id with which the approver refers to the proposal.
    proposal: Option<String>,
    /// All validation errors of the document.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    faults: Vec<FaultAnswer>,
    /// Warnings for a control result that names an unknown or retired model, for a record whose
    /// schema a partner has not accepted (`schema-not-accepted`), and for a photo that has a
    /// position (`photo-has-position`) or another format than declared (`photo-format`). For the
    /// outcome `good`, the warnings are in `comparison`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<FaultAnswer>,
    /// The error, if the document was refused for a reason other than its own validation errors.
    error: Option<Problem>,
    /// For the outcome `good`: the comparison of the document with its record.
    comparison: Option<ComparisonAnswer>,
}

impl FilingAnswer {
    fn refused(error: &ApiError) -> FilingAnswer {
        FilingAnswer { outcome: "refused", error: Some(error.problem()), ..Default::default() }
    }

    fn invalid(faults: Vec<ValidationError>) -> FilingAnswer {
        let faults = faults.into_iter().map(FaultAnswer::from).collect();
        FilingAnswer { outcome: "refused", faults, ..Default::default() }
    }

    fn from_check(check_result: CheckResult) -> FilingAnswer {
        match check_result {
            Ok(comparison) => FilingAnswer {
                outcome: "good",
                comparison: Some(comparison.into()),
                ..Default::default()
            },
            Err(FilingError::Invalid(faults)) => FilingAnswer::invalid(faults),
            Err(filing_error) => FilingAnswer::refused(&filing_error.into()),
        }
    }

    /// Whether the record had changed before this document reached the ledger.
    fn is_conflict(&self) -> bool {
        self.error
            .as_ref()
            .is_some_and(|it| ["record-exists", "not-newest"].contains(&it.code.as_str()))
    }

    /// Replaces the contract's error `record-exists` with `not-newest`, which the node itself
    /// reports for the same conflict.
    fn normalize_conflict_code(&mut self) {
        if let Some(problem) = self.error.as_mut().filter(|it| it.code == "record-exists") {
            let conflict = ApiError::new("not-newest", problem.detail.clone()).problem();
            *problem = Problem { transaction: problem.transaction.take(), ..conflict };
        }
    }

    /// Describes a change that is on the ledger, or awaits approval.
    fn accepted(change: &AcceptedChange, transaction: Option<TransactionView>) -> FilingAnswer {
        FilingAnswer {
            outcome: match (&transaction, &change.proposal) {
                (Some(_), _) => "filed",
                (None, Some(_)) => "proposed",
                (None, None) => "unchanged",
            },
            id: Some(change.id.to_string()),
            version: Some(change.version),
            transaction: transaction.map(TransactionAnswer::from),
            proposal: change.proposal.map(|it| it.to_hex()),
            ..Default::default()
        }
    }
}

impl FiledAnswer {
    pub(super) fn new(results: Vec<FilingAnswer>) -> FiledAnswer {
        let refused = results.iter().filter(|it| it.outcome == "refused").count();
        FiledAnswer { good: results.len() - refused, refused, results }
    }
}

/// Stores and notarizes records of the caller's member.
///
/// The node stores the documents and writes their commitments to the ledger. A document with a
/// known reference becomes a new version of that record. A document that repeats a replaced version
/// is refused with `earlier-version`, unless `follows` specifies the newest version. A document
/// whose retention period has ended is refused with `record-expired`.
///
/// Filing is idempotent, so a request can be repeated. A document with the same content as the
/// newest version changes nothing. If the same document is still pending, its original transaction
/// is returned.
///
/// The node always waits for the commit. If the time runs out first, the request fails with
/// `request-timeout`: repeat it.
#[utoipa::path(
    post, path = "/v1/records/{type}", operation_id = "file_records", tag = "records",
    params(("type" = String, Path, description = "Record type: `control-result`, `reference-data`, `reference-table`, `document`, `aeo` or `model`"), FileParams),
    request_body = RecordsForm,
    responses((status = 200, description = "The result for each document", body = FiledAnswer)),
)]
pub(crate) async fn file(
    State(state): State<crate::state::AppState>,
    caller: Caller,
    OccasionalReadAudit(audit): OccasionalReadAudit,
    ApiPath(record_type): ApiPath<String>,
    ApiQuery(params): ApiQuery<FileParams>,
    ApiJson(form): ApiJson<RecordsForm>,
) -> Result<Json<FiledAnswer>, ApiError> {
    let node = state.node.clone();
    let records_port = state.records.clone();
    let record_type = read_type(&record_type)?;
    let officer = caller.acting_as_one_of(author_roles(record_type), &node.channel())?;
    let wait_limit = WaitParams { wait: params.wait, timeout_ms: params.timeout_ms }.to_wait()?;
    if params.complete && record_type != RecordType::ControlResult {
        return Err(ApiError::parameter("complete", "is supported only for control results"));
    }
    check_count(form.records.len())?;
    let now = now_rfc3339();
    let pseudonym = hex::encode(officer.pseudonym);
    let follows = form.follows.unwrap_or_else(|| vec![None; form.records.len()]);
    if follows.len() != form.records.len() {
        return Err(ApiError::field("follows", "must have one entry for each document"));
    }
    let time_and_author_defaults = params.complete.then_some((now.as_str(), pseudonym.as_str()));
    let submission = |index: usize, follows| {
        Submission::new(record_type, form.records[index].get(), time_and_author_defaults, follows)
    };
    let documents: Vec<_> =
        follows.iter().enumerate().map(|(index, version)| submission(index, *version)).collect();
    let results = if form.mode == BatchMode::Check {
        let check_results = records_port.check(record_type, documents).await?;
        // A list of differences reveals values of the stored record, so audit it as a read.
        let disclosed_count =
            check_results.iter().flatten().filter(|it| !it.changes.is_empty()).count();
        if disclosed_count > 0 {
            audit.record(
                json!({ "type": record_type.name(), "mode": "check" }),
                None,
                disclosed_count,
            )?;
        }
        check_results.into_iter().map(FilingAnswer::from_check).collect()
    } else {
        for model_card in form.records.iter().filter(|_| record_type == RecordType::Model) {
            state.analytics.check_card(model_card.get().into()).await?;
        }
        let strict = form.mode == BatchMode::Strict;
        let filing_port = records_port.clone();
        let changes = change_records(documents, move |documents| async move {
            filing_port.file(officer, record_type, documents, strict).await
        })
        .await;
        let mut results = await_filings(&*node, changes, wait_limit).await?;
        // The transaction that caused a conflict may be an earlier attempt of this request. So
        // submit each conflicting document again with `NO_VERSION`, which files nothing, but
        // reports the document as unchanged if the ledger has the same content.
        let conflict_indexes: Vec<_> =
            (0..results.len()).filter(|index| results[*index].is_conflict()).collect();
        if !conflict_indexes.is_empty() {
            let resubmissions =
                conflict_indexes.iter().map(|index| submission(*index, Some(NO_VERSION))).collect();
            for (index, change) in conflict_indexes
                .into_iter()
                .zip(records_port.file(officer, record_type, resubmissions, false).await)
            {
                match change {
                    Ok(unchanged) => results[index] = FilingAnswer::accepted(&unchanged, None),
                    Err(FilingError::Refused(error)) if error.retryable => {
                        results[index] = FilingAnswer::refused(&error.into());
                    }
                    Err(_) => {}
                }
            }
        }
        for (result, _) in
            results.iter_mut().zip(follows).filter(|(_, base_version)| base_version.is_some())
        {
            result.normalize_conflict_code();
        }
        let accepted = (0..results.len()).filter(|index| results[*index].outcome != "refused");
        let texts = Vec::from_iter(accepted.map(|index| (index, form.records[index].get())));
        if annexed_fields(Schema::newest(record_type)).next().is_some() {
            let documents = texts.iter().map(|(_, text)| (*text).to_owned()).collect();
            // The records are filed by now, so a failure here must not fail the request.
            let warnings = records_port.filing_warnings(record_type, documents).await;
            for ((index, _), warnings) in texts.iter().zip(warnings.unwrap_or_default()) {
                results[*index].warnings.extend(warnings.into_iter().map(Into::into));
            }
        }
        if record_type == RecordType::ControlResult {
            let warnings = named_models::warnings(&*records_port, texts.into_iter(), |it| {
                submission(it, None)
            });
            for (index, warning) in warnings.await {
                results[index].warnings.push(warning.into());
            }
        }
        results
    };
    Ok(Json(FiledAnswer::new(results)))
}

/// Waits for the transactions of changes, even if the client did not ask to wait.
///
/// # Errors
/// `request-timeout` if a transaction is not final. A successful response would suggest that the
/// record is filed, although the ledger may never get it.
async fn await_final(
    node: &dyn NodePort,
    ids: Vec<TransactionId>,
    wait_limit: Option<Wait>,
) -> Result<Vec<TransactionView>, ApiError> {
    let wait_limit = wait_limit.unwrap_or(Wait { attested: false, timeout: DEFAULT_WAIT });
    let views = wait_for_each(node, ids.into_iter().map(Ok).collect(), Some(wait_limit)).await;
    let views: Vec<_> = views.into_iter().collect::<Result<_, _>>()?;
    let unfinished =
        views.iter().filter(|it| matches!(it.status, Status::Pending | Status::Unknown));
    let unfinished = unfinished.count();
    let total = views.len();
    if unfinished == 0 {
        return Ok(views);
    }
    let detail = format!(
        "{unfinished} of {total} changes of records are not committed yet, and may never be"
    );
    let hint = "Repeat the same request until it succeeds; a repetition files nothing twice.";
    Err(ApiError::new(codes::REQUEST_TIMEOUT, detail).with_hint(hint).retryable())
}

/// Waits until the transactions of `changes` are final, and returns one result for each change.
pub(super) async fn await_filings(
    node: &dyn NodePort,
    changes: Vec<Result<AcceptedChange, FilingError>>,
    wait_limit: Option<Wait>,
) -> Result<Vec<FilingAnswer>, ApiError> {
    let transaction_ids = changes.iter().filter_map(|it| it.as_ref().ok()?.transaction);
    let mut final_views =
        await_final(node, transaction_ids.collect(), wait_limit).await?.into_iter();
    let mut results = Vec::with_capacity(changes.len());
    for change in changes {
        results.push(match change {
            Err(FilingError::Invalid(faults)) => FilingAnswer::invalid(faults),
            Err(filing_error) => FilingAnswer::refused(&filing_error.into()),
            Ok(change) => {
                let transaction =
                    change.transaction.map(|_| final_views.next().ok_or_else(missing_result_error));
                let transaction = transaction.transpose()?;
                match transaction.as_ref().and_then(ApiError::from_failed_transaction) {
                    Some(error) => FilingAnswer::refused(&error),
                    None => FilingAnswer::accepted(&change, transaction),
                }
            }
        });
    }
    Ok(results)
}

impl From<FilingError> for ApiError {
    fn from(filing_error: FilingError) -> ApiError {
        match filing_error {
            FilingError::Refused(error) => error.into(),
            FilingError::Invalid(faults) => {
                let faults: Vec<String> = faults.iter().map(ToString::to_string).collect();
                ApiError::new(codes::INVALID_FIELD, faults.join("; "))
            }
            FilingError::OthersInvalid => {
                let detail = "this document is valid, but other documents are invalid";
                ApiError::new(codes::NOT_SUBMITTED, detail)
            }
        }
    }
}

/// A request to withdraw a record.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct WithdrawalForm {
    /// Reason for the withdrawal: `mistake`, `duplicate`, `overturned` or `rights`.
    #[schema(example = "mistake")]
    reason: String,
    /// The version to withdraw. The request fails with `not-newest` if that version is not the
    /// newest.
    follows: Option<u32>,
}

/// Withdraws a record of the caller's member permanently.
///
/// The withdrawal stays visible as a separate version of the record. Requires the role
/// `supervisor`.
#[utoipa::path(
    post, path = "/v1/records/{type}/{id}/withdraw", operation_id = "withdraw_record", tag = "records",
    params(
        ("type" = String, Path, description = "Record type: `control-result`, `reference-data`, `reference-table`, `document`, `aeo` or `model`"),
        ("id" = String, Path, description = "Id of the record"),
        WaitParams,
    ),
    request_body = WithdrawalForm,
    responses((status = 200, description = "The record is withdrawn, or the withdrawal awaits four-eyes approval", body = FilingAnswer)),
)]
pub(crate) async fn withdraw(
    State(node): State<Arc<dyn NodePort>>,
    State(records_port): State<Arc<dyn RecordsPort>>,
    caller: Caller,
    ApiPath((record_type, id)): ApiPath<(String, String)>,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<WithdrawalForm>,
) -> Result<Json<FilingAnswer>, ApiError> {
    let supervisor = caller.acting_as(Role::Supervisor, &node.channel())?;
    let record_type = read_type(&record_type)?;
    let id = read_id(&id)?;
    let wait_limit = wait.to_wait()?;
    let reason: WithdrawalReason =
        form.reason.parse().map_err(|error| ApiError::field("reason", error))?;
    let withdrawal = async move {
        records_port.withdraw(supervisor, record_type, id, reason, form.follows).await
    };
    let change = change_record(withdrawal).await?;
    await_filing(&*node, &change, wait_limit).await.map(Json)
}

/// Waits for one change. A refusal by the ledger is an error.
pub(in crate::routes) async fn await_filing(
    node: &dyn NodePort,
    change: &AcceptedChange,
    wait_limit: Option<Wait>,
) -> Result<FilingAnswer, ApiError> {
    let transaction =
        await_final(node, Vec::from_iter(change.transaction), wait_limit).await?.pop();
    match transaction.as_ref().and_then(ApiError::from_failed_transaction) {
        Some(refused) => Err(refused),
        None => Ok(FilingAnswer::accepted(change, transaction)),
    }
}
