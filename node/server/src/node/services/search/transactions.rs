//! Pages of executed transactions, read backwards from the blocks.

use anyhow::Context;
use precinto_core::EventRecord;
use precinto_ports::{Cursor, TransactionFilter, TransactionOutline, TransactionPage};
use precinto_protocol::{
    block::Block,
    cbor,
    outcome::{Event, Outcome, OutcomeRecord},
    transaction::{Transaction, TransactionId},
};
use precinto_storage::{BlockSummary, LedgerView, Position};

/// Maximum number of blocks and transactions, counted together, that one page examines.
const MAX_EXAMINED: usize = 4_000;

pub(super) fn page(
    view: &LedgerView,
    filter: &TransactionFilter,
) -> anyhow::Result<TransactionPage> {
    // Skip the oldest block summary: it belongs to the genesis or to a snapshot, and has no stored
    // block.
    let first_height = view.base_height()? + 1;
    let newest =
        Cursor { height: last_height_until(view, first_height, filter.until_ms)?, index: u32::MAX };
    let start = filter.start.map_or(newest, |start| start.min(newest));
    let mut page = TransactionPage::default();
    let mut examined = 0;
    for height in (first_height..=start.height).rev() {
        let Some(summary) = view.summary(height)?.filter(|it| it.time_ms >= filter.from_ms) else {
            break;
        };
        examined += 1;
        if examined > MAX_EXAMINED {
            return Ok(TransactionPage { next: Some(Cursor { height, index: u32::MAX }), ..page });
        }
        if summary.outcome_count == 0 {
            continue;
        }
        let block = view.block(height)?.context("a block with transactions is missing")?;
        for stored in view.outcomes(height, 0, summary.outcome_count as usize)?.into_iter().rev() {
            let record: OutcomeRecord = cbor::decode(&stored.bytes)?;
            let position = Cursor { height, index: record.index };
            if position > start {
                continue;
            }
            examined += 1;
            if examined > MAX_EXAMINED || page.transactions.len() == filter.limit {
                return Ok(TransactionPage { next: Some(position), ..page });
            }
            if filter.member.as_ref().is_some_and(|it| *it != record.member)
                || filter.committed.is_some_and(|it| it != (record.outcome == Outcome::Committed))
            {
                continue;
            }
            let item = Block::item_of(&block, record.index).context("a block lacks an item")?;
            let transaction = Transaction::decode(item)?;
            let call = transaction.statement.call();
            if filter.contract.as_ref().is_none_or(|it| *it == call.contract) {
                page.transactions.push(TransactionOutline {
                    id: TransactionId(stored.id),
                    position,
                    time_ms: record.time_ms,
                    member: record.member,
                    contract: call.contract.clone(),
                    method: call.method.clone(),
                    outcome: record.outcome,
                    events: events_of(view, &summary, record.index)?,
                });
            }
        }
    }
    Ok(page)
}

/// Returns the events of one item of a block. A block stores its events in the order of its items.
/// `EventRecord::index` is the index of the item, whereas `Position::index` counts events.
fn events_of(
    view: &LedgerView,
    block: &BlockSummary,
    item_index: u32,
) -> anyhow::Result<Vec<Event>> {
    let read = |index: u32| -> anyhow::Result<EventRecord> {
        let stored = view.events(Position { height: block.height, index }, 1)?.pop();
        Ok(cbor::decode(&stored.context("an event of a block is missing")?.bytes)?)
    };
    // Find the item's first event by binary search.
    let mut low = 0;
    let mut high = block.event_count;
    while low < high {
        let middle = low + (high - low) / 2;
        match read(middle)?.index < item_index {
            true => low = middle + 1,
            false => high = middle,
        }
    }
    let mut events = Vec::new();
    for index in low..block.event_count {
        let record = read(index)?;
        if record.index != item_index {
            break;
        }
        events.push(record.event);
    }
    Ok(events)
}

/// Returns the height of the last block whose ledger time is at most `until_ms`, or a height below
/// `first_height` if there is none.
pub(in crate::node) fn last_height_until(
    view: &LedgerView,
    first_height: u64,
    until_ms: u64,
) -> anyhow::Result<u64> {
    let mut low = first_height - 1;
    let mut high = view.head()?.map_or(0, |head| head.block.height);
    while low < high {
        let middle = high - (high - low) / 2;
        match view.summary(middle)?.is_some_and(|it| it.time_ms <= until_ms) {
            true => low = middle,
            false => high = middle - 1,
        }
    }
    Ok(low)
}
