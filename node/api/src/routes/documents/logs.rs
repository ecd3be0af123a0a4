//! Reads a document's record logs: its history, and the movements of a carnet.

use precinto_ports::{NodePort, codes};
use precinto_protocol::{
    documents::{
        CONTRACT, HistoryQuery, ItemQuantity, RecordedMovement, exits::movements_with_exits,
    },
    hash::Hash,
    outcome::code::UNKNOWN_METHOD,
    state::RecordLogEntry,
};
use serde::Serialize;
use utoipa::ToSchema;

use super::commands::GoodsForm;
use crate::{
    error::ApiError,
    model::{AsOf, ConsistencyParam},
    routes::common::calls::query_contract,
};

/// Maximum number of entries that one contract query returns.
const PAGE_SIZE: usize = 100;
/// A request fails if a log has this many entries or more.
const MAX_ENTRIES: usize = 100 * PAGE_SIZE;

/// A border crossing under an ATA carnet.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(crate) struct MovementView {
    /// Position among the carnet's movements, starting at 1.
    number: u64,
    /// Id of the member whose border the goods crossed.
    member: String,
    /// Kind of movement: `export`, `import`, `re-export` or `re-import`.
    movement: &'static str,
    /// Date on the voucher.
    #[schema(format = Date)]
    day: String,
    /// The goods that crossed the border.
    goods: Vec<GoodsForm>,
    /// Number on the voucher, if one was specified.
    voucher: Option<u32>,
    /// Whether the goods crossed after the carnet's last day.
    late: bool,
    /// Time of recording, Unix time in milliseconds.
    recorded_ms: u64,
    /// Time of the cancellation, Unix time in milliseconds. A cancelled movement does not count.
    cancelled_ms: Option<u64>,
    /// For an import or a re-import: the countries that the goods left without a recorded
    /// re-export.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    missing_exits: Vec<MissingExitView>,
}

/// Goods that left a member's country without a recorded re-export.
#[derive(Serialize, ToSchema)]
pub(crate) struct MissingExitView {
    /// Id of the member that recorded no exit.
    member: String,
    /// The goods that left.
    goods: Vec<GoodsForm>,
}

/// Returns all entries of one of a document's record logs. `method` is the contract query that
/// returns a page of that log.
pub(super) async fn read(
    node: &dyn NodePort,
    method: &str,
    document: Hash,
) -> Result<Vec<RecordLogEntry>, ApiError> {
    let mut entries = Vec::new();
    while entries.len() < MAX_ENTRIES {
        let page = read_page(node, method, document, entries.len() as u64).await?;
        let is_last = page.len() < PAGE_SIZE;
        entries.extend(page);
        if is_last {
            return Ok(entries);
        }
    }
    let message = format!("the document's log `{method}` has {MAX_ENTRIES} entries or more");
    Err(ApiError::new("too-many-changes", message)
        .with_hint("Request a proof, and verify it offline."))
}

async fn read_page(
    node: &dyn NodePort,
    method: &str,
    document: Hash,
    from: u64,
) -> Result<Vec<RecordLogEntry>, ApiError> {
    let query = HistoryQuery { document, from };
    let (page, _): (Vec<RecordLogEntry>, AsOf) =
        query_contract(node, (CONTRACT, method), &query, ConsistencyParam::Local).await?;
    Ok(page)
}

/// Returns the entries of a log, or `None` if the channel's contract is too old to have that log.
fn if_supported(
    entries: Result<Vec<RecordLogEntry>, ApiError>,
) -> Result<Option<Vec<RecordLogEntry>>, ApiError> {
    match entries {
        Err(error) if error.problem().code == UNKNOWN_METHOD => Ok(None),
        entries => entries.map(Some),
    }
}

/// Whether any entry under a carnet has ever lacked an exit.
pub(super) async fn has_exit_notes(node: &dyn NodePort, carnet: Hash) -> Result<bool, ApiError> {
    let page = if_supported(read_page(node, "exit-notes", carnet, 0).await)?;
    Ok(page.is_some_and(|it| !it.is_empty()))
}

/// Refuses an `action` that needs notes, if the channel's contract is too old to store any.
pub(super) async fn require_movement_notes_support(
    node: &dyn NodePort,
    carnet: Hash,
    action: &str,
) -> Result<(), ApiError> {
    if_supported(read(node, "movement-notes", carnet).await)?.map(drop).ok_or_else(|| {
        let message = format!("this channel's version of the contract `documents` cannot {action}");
        ApiError::new(codes::CONTRACT_OUTDATED, message)
    })
}

/// Returns a carnet's movements, as the ledger had recorded them at the time `known_ms`.
pub(super) async fn movements(
    node: &dyn NodePort,
    carnet: Hash,
    known_ms: u64,
) -> Result<Vec<MovementView>, ApiError> {
    let log = read(node, "movements", carnet).await?;
    let notes = if_supported(read(node, "movement-notes", carnet).await)?.unwrap_or_default();
    let exit_notes = if_supported(read(node, "exit-notes", carnet).await)?.unwrap_or_default();
    let movements = movements_with_exits(&log, &notes, &exit_notes, known_ms)
        .map_err(|error| ApiError::undecodable("the movements of a carnet", error))?;
    Ok(movements.into_iter().map(view).collect())
}

fn view(recorded: RecordedMovement) -> MovementView {
    let RecordedMovement { number, moved, recorded_ms, voucher, late, cancelled_ms, .. } = recorded;
    let goods = |goods: &[ItemQuantity]| {
        goods.iter().map(|it| GoodsForm { item: it.item, pieces: it.pieces }).collect()
    };
    let missing_exits = recorded.missing_exits.into_iter();
    MovementView {
        number,
        member: moved.member,
        movement: moved.movement.movement.name(),
        day: moved.movement.day.to_string(),
        goods: goods(&moved.movement.goods),
        voucher,
        late,
        recorded_ms,
        cancelled_ms,
        missing_exits: missing_exits
            .map(|it| MissingExitView { member: it.member, goods: goods(&it.goods) })
            .collect(),
    }
}
