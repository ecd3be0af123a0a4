//! The sender: replies to a peer's request for records with what the agreements allow.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use precinto_api::NodeError;
use precinto_exchange::{Ask, Confirmed, Delivery, Given, LOST, MAX_WANTED, NOT_HELD};
use precinto_protocol::identity::{MemberId, NodeId};
use tokio::time::timeout;

use super::{
    Exchange,
    agreed::{Agreed, undecided},
};
use crate::node::{ledger::submit::now, owner};

/// Maximum wait for this node to reach the height of the requesting node.
const EXECUTED_WITHIN: Duration = Duration::from_secs(2);

impl Exchange {
    /// Returns the reply to a request for records from the node `from`. Returns `None` if `from` is
    /// not a node of the channel, or if the current agreements cannot be determined.
    pub(in crate::node) async fn give(
        self: &Arc<Self>,
        from: NodeId,
        ask: Ask,
    ) -> Option<Vec<Given>> {
        let member = self.member_of(from)?;
        if ask.records.len().max(ask.receipts.len()) > MAX_WANTED {
            tracing::warn!(from, "a peer requested too many records in one request");
            return None;
        }
        let mut heights = self.heights.clone();
        let executed = timeout(EXECUTED_WITHIN, heights.wait_for(|height| *height >= ask.height));
        if !matches!(executed.await, Ok(Ok(_))) {
            return None;
        }
        let _turn = self.quotas.turn(&member).await;
        // Check this after waiting for the turn, because the wait may outlast the confirmation that
        // the agreements are current.
        if !self.is_up_to_date().await {
            return None;
        }
        // The node may have been retired while it waited.
        let member = self.member_of(from)?;
        let this = self.clone();
        let given = owner::blocking(move || this.give_as_agreed((&member, from), ask)).await;
        given.ok()
    }

    /// Whether this node's view of the agreements is recent enough to act on.
    pub(super) async fn is_up_to_date(&self) -> bool {
        let mut confirmed = self.confirmed.lock().await;
        let asked = now().steady;
        if confirmed.is_recent(asked) {
            return true;
        }
        let up_to_date = self.hears_leader().await;
        if up_to_date {
            *confirmed = Confirmed::at(asked);
        }
        up_to_date
    }

    fn give_as_agreed(
        &self,
        (member, node): (&MemberId, NodeId),
        ask: Ask,
    ) -> Result<Vec<Given>, NodeError> {
        let agreed = Agreed::newest(&self.ledger, &self.member)?;
        let may_have_more = self.may_have_more(member);
        let named = ask.records.iter().chain(ask.receipts.iter().map(|it| &it.record));
        let named = named.map(|it| self.own(it)).collect();
        let asked = ask.records.clone();
        let delivery = self.clerk(&agreed).give((member, node), ask, may_have_more);
        self.touch(named);
        let Delivery { mut given, records, bytes, unreadable } = delivery.map_err(undecided)?;
        for (record, given) in asked.iter().zip(&mut given) {
            if given.is(NOT_HELD) && self.vault.is_lost(&self.own(record), &record.commitment) {
                *given = Given::Nothing(LOST.into());
            }
        }
        for (record, error) in unreadable {
            tracing::error!(%error, record = %record.id, "failed to read a record; it is not delivered");
        }
        self.charge(member, records, bytes);
        Ok(given)
    }

    /// Whether a member is within its quota. This node's own member has no quota.
    pub(super) fn may_have_more(&self, member: &MemberId) -> bool {
        *member == self.member || self.quotas.allows(member, Instant::now())
    }

    /// Charges delivered records and bytes to a member's quota.
    pub(super) fn charge(&self, member: &MemberId, records: usize, bytes: usize) {
        if *member == self.member {
            return;
        }
        let records = records as u64;
        let bytes = bytes as u64;
        self.metrics.given.inc_by(records);
        self.metrics.given_bytes.inc_by(bytes);
        if self.quotas.charge(member, records, bytes) {
            self.metrics.alarm("quota");
            tracing::warn!(member, "a member reached its hourly limit for fetching records");
        }
    }
}
