//! Waits for the outcomes of submitted transactions, within the time that the request has left.

use precinto_ports::{NodePort, TransactionView, Wait, codes};
use precinto_protocol::{outcome::Status, transaction::TransactionId};

use super::{NO_WAIT, is_repetition, remaining_wait};
use crate::{error::ApiError, model::TransactionAnswer};

/// Waits for the transaction of a command as requested. A refusal by the ledger is an error.
pub(crate) async fn command_outcome(
    node: &dyn NodePort,
    id: TransactionId,
    wait_condition: Option<Wait>,
) -> Result<TransactionAnswer, ApiError> {
    let outcome = wait_for_each(node, vec![Ok(id)], wait_condition).await.pop();
    let view = outcome.ok_or_else(missing_result_error)??;
    match ApiError::from_failed_transaction(&view) {
        Some(error) => Err(error.explain_older_contract()),
        None => Ok(view.into()),
    }
}

/// Waits for the accepted transactions as requested. Returns, for each item, its transaction's
/// status or its original error.
pub(crate) async fn wait_for_each(
    node: &dyn NodePort,
    accepted: Vec<Result<TransactionId, ApiError>>,
    wait_limit: Option<Wait>,
) -> Vec<Result<TransactionView, ApiError>> {
    let ids = accepted.iter().filter_map(|item| item.as_ref().ok().copied()).collect();
    let mut views = wait_for_statuses(node, ids, wait_limit).await.into_iter();
    let statuses = accepted.into_iter().map(|item| {
        item?;
        views.next().ok_or_else(missing_result_error)
    });
    statuses.collect()
}

/// Waits for accepted transactions as requested, and returns their statuses. If the wait fails,
/// they are reported as `pending`, because the node has still accepted them.
async fn wait_for_statuses(
    node: &dyn NodePort,
    ids: Vec<TransactionId>,
    wait_limit: Option<Wait>,
) -> Vec<TransactionView> {
    let pending = |id| TransactionView::unfinished(id, Status::Pending);
    // A repeated request always reads the status, because its transactions may have finished long
    // ago.
    let statuses = match wait_limit.or(is_repetition().then_some(NO_WAIT)) {
        Some(wait_limit) if !ids.is_empty() => {
            node.wait(ids.clone(), remaining_wait(wait_limit)).await.ok()
        }
        _ => None,
    };
    statuses.unwrap_or_else(|| ids.into_iter().map(pending).collect())
}

/// Returns the internal error for a port that did not return one result for each item.
pub(crate) fn missing_result_error() -> ApiError {
    ApiError::new(codes::INTERNAL, "the node did not return a result for every item")
}
