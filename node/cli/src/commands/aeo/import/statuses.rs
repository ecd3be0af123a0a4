//! Applies the statuses of a list. [`precinto_import::aeo::Statuses`] decides; this module reads its input and sends its requests.
//!
//! Each change is a request of its own, because the client's batches carry no guard.

use std::collections::BTreeSet;

use precinto_client::{
    Client, ClientError, Consistency,
    types::{BatchRow, ChangeGuard, Status},
};
use precinto_import::aeo::Timeline;
use precinto_protocol::aeo::Action;
use serde_json::Value;

use crate::WAIT;

/// Proposals of one page: the most that the API returns.
const PAGE: u32 = 100;

/// Returns the numbers of the member's authorizations with a proposal that can still be approved.
pub(super) async fn proposed(client: &Client) -> Result<BTreeSet<String>, ClientError> {
    let (mut numbers, mut cursor) = (BTreeSet::new(), None::<String>);
    loop {
        let page = client.aeo_pending(cursor.as_deref(), Some(PAGE)).await?;
        numbers.extend(page.pending.into_iter().filter(|it| !it.expired).map(|it| it.number));
        cursor = page.next;
        if cursor.is_none() {
            return Ok(numbers);
        }
    }
}

/// Reads the versions of an authorization.
pub(super) async fn timeline(
    client: &Client,
    member: &str,
    number: &str,
    has_proposal: bool,
) -> Result<Timeline, ClientError> {
    let answer = client.aeo_versions(member, number, None, Consistency::Local).await?;
    let versions = answer.versions.iter();
    let versions: Option<Vec<(Action, u64)>> =
        versions.map(|it| Some((it.action.parse().ok()?, it.effective_ms))).collect();
    let versions = versions.ok_or_else(|| super::ledger::unknown_value(number))?;
    Ok(Timeline::new(versions, answer.as_of.time_ms, has_proposal))
}

/// Sends a row of the batch route with its guard, and returns whether it is committed.
pub(super) async fn send(client: &Client, request: &Value) -> Result<bool, ClientError> {
    let change: BatchRow =
        serde_json::from_value(request.clone()).expect("a row gives a valid request");
    let mut guard = ChangeGuard::default();
    guard.follows = request["follows"].as_u64().and_then(|it| u32::try_from(it).ok());
    Ok(client.aeo_change(&change, &guard, Some(WAIT)).await?.status == Status::Committed)
}
