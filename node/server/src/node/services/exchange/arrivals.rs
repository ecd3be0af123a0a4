//! Turns the arrivals of partners' records into `<contract>.received` events for national systems.

use precinto_exchange::Arrival;
use precinto_ports::{Cursor, EventView, NodeError};
use precinto_protocol::{agreements::RecordRef, outcome::Event};
use precinto_records::{contract, encode_version};

use super::{Exchange, vault_error};
use crate::node::services::ledger_state::LedgerState;

impl Exchange {
    /// Returns at most `limit` of the `<contract>.received` events, starting at the cursor `from`.
    /// The vault numbers the records that it receives in order of arrival. In these cursors, the
    /// field `height` holds that arrival number, not a block height.
    pub(in crate::node) fn received_events(
        &self,
        from: Cursor,
        limit: usize,
    ) -> Result<Vec<EventView>, NodeError> {
        let ledger = LedgerState::newest(&self.ledger)?;
        let first = first_arrival_number(from, self.vault.newest_arrival());
        let arrivals = self.vault.arrivals(first, limit).map_err(vault_error)?;
        let mut events = Vec::with_capacity(arrivals.len());
        for Arrival { number, owner, record, arrived_ms } in arrivals {
            let record_type = record.record_type;
            let record_ref = RecordRef { owner: owner.clone(), record_type, id: record.id };
            let (Some((version, transaction)), Some(contract)) =
                (ledger.newest_with_transaction(&record_ref)?, contract(record_type))
            else {
                continue;
            };
            let topic = format!("{contract}.received");
            events.push(EventView {
                cursor: Cursor { height: number, index: 0 },
                epoch: None,
                time_ms: arrived_ms,
                transaction,
                member: owner,
                event: Event { contract: contract.into(), topic, payload: encode_version(version) },
            });
        }
        Ok(events)
    }
}

/// Returns the number of the first arrival at or after a cursor. A cursor beyond the next arrival
/// belongs to a vault that has since been lost. The current vault restarted the numbering, so all
/// of its arrivals are new to the client.
fn first_arrival_number(from: Cursor, newest: u64) -> u64 {
    let first = from.height.saturating_add(u64::from(from.index > 0));
    if first > newest.saturating_add(1) { 0 } else { first }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cursor_from_a_lost_vault_restarts_at_the_first_arrival() {
        let first = |height, index| first_arrival_number(Cursor { height, index }, 7);
        assert_eq!([first(0, 0), first(7, 0), first(7, 1), first(8, 0)], [0, 7, 8, 8]);
        assert_eq!([first(8, 1), first(5_000, 0), first(u64::MAX, 1)], [0, 0, 0]);
    }
}
