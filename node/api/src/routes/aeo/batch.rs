//! Granting and changing many authorizations in one request, each with its own result.

use std::sync::Arc;

use axum::{Json, extract::State, http::StatusCode};
use precinto_ports::{NodePort, codes};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use super::{
    commands::ROLE,
    forms::{BatchRow, read_row},
};
use crate::{
    access::auth::Caller,
    error::ApiError,
    http::extract::{ApiJson, ApiQuery},
    idempotency::{PreparedCall, Reply, is_repetition, submit, waiting::wait_for_each},
    model::{TransactionAnswer, WaitParams},
    routes::transactions::{ItemAnswer, check_count},
};

/// A batch of operations on authorizations.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct BatchForm {
    /// Up to 1000 rows. Each row is the request body for its `action`, which defaults to `certify`.
    #[schema(value_type = Vec<BatchRow>)]
    rows: Vec<Value>,
    /// Handling of invalid rows. Default: `strict`.
    #[serde(default)]
    mode: BatchMode,
}

/// Handling of invalid rows: `check` submits nothing and only reports them, `strict` submits
/// nothing unless every row is valid, and `skip-bad` submits the valid rows.
#[derive(Clone, Copy, PartialEq, Eq, Default, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
#[schema(default = "strict")]
pub(crate) enum BatchMode {
    /// Submit nothing, only report bad rows.
    Check,
    /// Submit nothing unless every row is good.
    #[default]
    Strict,
    /// Submit the good rows.
    SkipBad,
}

/// The results of a batch.
#[derive(Serialize, ToSchema)]
pub(crate) struct BatchAnswer {
    /// Number of rows whose transaction was accepted (and, with `wait`, not refused).
    accepted: usize,
    /// Number of accepted rows whose transaction is not committed yet, and might never be. The
    /// batch is done only if this is 0.
    #[schema(required = false)]
    pending: usize,
    /// Number of rows that were refused before or after submission.
    refused: usize,
    /// One result for each row, in the order of the request; null for a valid row that was not
    /// submitted.
    results: Vec<Option<ItemAnswer>>,
}

/// Grants and changes authorizations of the caller's member in a batch.
///
/// Each row is an independent transaction: a row that the contract refuses does not undo the other
/// rows.
#[utoipa::path(
    post, path = "/v1/aeo/authorizations/batch", operation_id = "authorization_batch", tag = "aeo", params(WaitParams), request_body = BatchForm,
    responses(
        (status = 200, description = "The result of each row", body = BatchAnswer),
        (status = 202, description = "The requested wait has ended, but some rows are still pending", body = BatchAnswer),
    ),
)]
pub(crate) async fn run(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<BatchForm>,
) -> Result<(StatusCode, Json<BatchAnswer>), ApiError> {
    let officer = caller.acting_as(ROLE, &node.channel())?;
    let wait_condition = wait.to_wait()?;
    check_count(form.rows.len())?;
    let mut rows = Vec::with_capacity(form.rows.len());
    for row in form.rows {
        rows.push(read_row(&*node, row).await);
    }
    // A repeated request continues despite invalid rows, because a row that its first attempt
    // applied might no longer pass the checks.
    let fails_strict_mode = rows.iter().any(Result::is_err) && !is_repetition();
    let results =
        if form.mode == BatchMode::Check || (form.mode == BatchMode::Strict && fails_strict_mode) {
            rows.into_iter().map(|row| unsubmitted_row_result(row, form.mode)).collect()
        } else {
            let submissions = submit(&*node, officer, rows, Reply::Custom).await;
            let outcomes =
                wait_for_each(&*node, submissions, wait_condition).await.into_iter().map(|view| {
                    let view = view?;
                    ApiError::from_failed_transaction(&view)
                        .map(ApiError::explain_older_contract)
                        .map_or(Ok(view), Err)
                });
            outcomes.map(|row| Some(row.map(TransactionAnswer::from).into())).collect()
        };
    let answer = BatchAnswer::new(results);
    let has_timed_out = wait_condition.is_some() && answer.pending > 0;
    Ok((if has_timed_out { StatusCode::ACCEPTED } else { StatusCode::OK }, Json(answer)))
}

impl BatchAnswer {
    fn new(results: Vec<Option<ItemAnswer>>) -> BatchAnswer {
        let count = |predicate: fn(&ItemAnswer) -> bool| {
            results.iter().flatten().filter(|row| predicate(row)).count()
        };
        BatchAnswer {
            accepted: count(|row| matches!(row, ItemAnswer::Transaction(_))),
            pending: count(|row| matches!(row, ItemAnswer::Transaction(it) if !it.is_final())),
            refused: count(|row| matches!(row, ItemAnswer::Refused { .. })),
            results,
        }
    }
}

fn unsubmitted_row_result(
    row: Result<PreparedCall, ApiError>,
    mode: BatchMode,
) -> Option<ItemAnswer> {
    match row {
        Err(error) => Some(ItemAnswer::refused(&error)),
        Ok(_) if mode == BatchMode::Check => None,
        Ok(_) => {
            let detail = "this row is valid, but other rows are invalid";
            Some(ItemAnswer::refused(&ApiError::new(codes::NOT_SUBMITTED, detail)))
        }
    }
}
