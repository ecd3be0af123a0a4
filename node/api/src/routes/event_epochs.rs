//! Refuses to resume an event stream or a list at a position that a recovery has discarded. The
//! next epoch uses the same heights again, so a stream would otherwise skip its events.

use axum::{
    http::{HeaderMap, HeaderValue},
    response::{IntoResponse, Response},
};
use precinto_ports::{Consistency, Cursor, Cut, NodePort, QueryCall, codes};
use precinto_protocol::{cbor, governance::CONTRACT};

use crate::error::ApiError;

/// Header with the epoch of a request's position, or of a response's events.
pub(super) const EPOCH: &str = "precinto-epoch";

/// Header of the error `ledger-cut`, with the first position after the cut.
const RESUME: &str = "precinto-resume";

/// Returns the cut that lies before the stream's `start`, if the client has read beyond it.
/// `last_event` is the event after which the client resumes.
pub(super) async fn passed_cut(
    node: &dyn NodePort,
    headers: &HeaderMap,
    (start, last_event): (Cursor, Option<Cursor>),
) -> Result<Option<Cut>, ApiError> {
    let parse = |value: &HeaderValue| value.to_str().ok()?.parse::<u32>().ok();
    let invalid = || ApiError::parameter("Precinto-Epoch", "must be a number from 0");
    let stated = headers.get(EPOCH).map(|it| parse(it).ok_or_else(invalid)).transpose()?;
    let current = node.epoch();
    let epoch = match stated {
        Some(epoch) => epoch,
        // Without the epoch, only the first cut is certain to precede every skipped event.
        None if current > 0 && is_foreign(node, start, last_event).await? => 0,
        None => current,
    };
    if epoch > current {
        let detail = format!("the position is from epoch {epoch}, but this node is in {current}");
        return Err(ApiError::new(codes::NODE_BEHIND, detail).retryable());
    }
    if epoch == current {
        return Ok(None);
    }
    let cut = node.epochs().cut_of(epoch).ok_or_else(|| {
        ApiError::new(codes::NOT_CAUGHT_UP, "this node has not completed the recovery").retryable()
    })?;
    Ok(Some(cut).filter(|cut| start > cut.next_cursor()))
}

/// Whether a position cannot come from this ledger: it lies beyond the end, or follows an event
/// that does not exist.
async fn is_foreign(
    node: &dyn NodePort,
    start: Cursor,
    last_event: Option<Cursor>,
) -> Result<bool, ApiError> {
    let mut height = *node.watch_height().borrow();
    // The first message of a stream has an id with the highest index, which is no event.
    let last_event = last_event.filter(|it| it.index < u32::MAX);
    if start > (Cursor { height: height.saturating_add(1), index: 0 }) {
        // The position may come from another node that is slightly ahead.
        let call = QueryCall {
            contract: CONTRACT.into(),
            method: "nodes".into(),
            args: cbor::encode(&()),
        };
        height = node.query(call, Consistency::Linearizable).await?.height;
    }
    if start > (Cursor { height: height.saturating_add(1), index: 0 }) {
        return Ok(true);
    }
    let Some(last_event) = last_event else { return Ok(false) };
    Ok(node.events(last_event, 1).await?.first().is_none_or(|it| it.cursor != last_event))
}

/// Returns the error that tells a client about a cut.
pub(super) fn refusal(cut: Cut) -> Response {
    let resume = cut.next_cursor().to_string();
    let detail = format!(
        "a recovery has discarded the blocks after height {}, and the position lies in those blocks",
        cut.height
    );
    let hint = format!(
        "Undo the events that you have processed from {resume} on, and continue from {resume}."
    );
    ([(RESUME, resume)], ApiError::new(codes::LEDGER_CUT, detail).with_hint(hint)).into_response()
}

/// Returns the epoch for the cursor of a list. It is absent before the first recovery, because an
/// earlier release refuses a cursor with more fields.
pub(super) fn list_epoch(node: &dyn NodePort) -> Option<u32> {
    Some(node.epoch()).filter(|epoch| *epoch > 0)
}

/// Refuses the cursor of a list whose earlier pages were read in another epoch.
pub(super) fn check_list_epoch(node: &dyn NodePort, epoch: Option<u32>) -> Result<(), ApiError> {
    if epoch == list_epoch(node) {
        return Ok(());
    }
    let detail = "a recovery lies between the previous pages and this node's ledger";
    Err(ApiError::new(codes::LEDGER_CUT, detail).with_hint("Start the list again."))
}
