//! The sender: replies to a peer's request for records with what the agreements allow.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use precinto_exchange::{
    Delivery, FetchRequest, LOST, LastConfirmation, MAX_REQUESTED, NOT_HELD, RecordReply,
};
use precinto_ports::NodeError;
use precinto_protocol::identity::{MemberId, NodeId};
use tokio::time::timeout;

use super::{
    Exchange,
    agreement_view::{AgreementView, rules_error},
};
use crate::node::{ledger::submit::now, owner};

/// Maximum wait for this node to reach the height of the requesting node.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(2);

impl Exchange {
    /// Returns the reply to a request for records from the node `from`. Returns `None` if `from` is
    /// not a node of the channel, or if the current agreements cannot be determined.
    pub(in crate::node) async fn deliver(
        self: &Arc<Self>,
        from: NodeId,
        request: FetchRequest,
    ) -> Option<Vec<RecordReply>> {
        let member = self.member_of(from)?;
        if request.records.len().max(request.acks.len()) > MAX_REQUESTED {
            tracing::warn!(from, "a peer requested too many records in one request");
            return None;
        }
        let mut heights = self.heights.clone();
        let caught_up =
            timeout(CATCH_UP_TIMEOUT, heights.wait_for(|height| *height >= request.height));
        if !matches!(caught_up.await, Ok(Ok(_))) {
            return None;
        }
        let _guard = self.quotas.lock_member(&member).await;
        // Confirm that this node is up to date only after taking the lock. An earlier confirmation
        // could become stale while the member's other requests are served.
        if !self.is_up_to_date().await {
            return None;
        }
        // Look up the member again: the peer may have been retired during the wait.
        let member = self.member_of(from)?;
        let this = self.clone();
        let reply = owner::blocking(move || this.build_reply((&member, from), request)).await;
        reply.ok()
    }

    /// Whether this node's view of the agreements is recent enough to act on.
    pub(super) async fn is_up_to_date(&self) -> bool {
        let mut last_confirmation = self.last_confirmation.lock().await;
        let requested_at = now().monotonic;
        if last_confirmation.is_recent(requested_at) {
            return true;
        }
        let up_to_date = self.leader_confirms_up_to_date().await;
        if up_to_date {
            *last_confirmation = LastConfirmation::at(requested_at);
        }
        up_to_date
    }

    fn build_reply(
        &self,
        (member, node): (&MemberId, NodeId),
        request: FetchRequest,
    ) -> Result<Vec<RecordReply>, NodeError> {
        let agreement_view = AgreementView::newest(&self.ledger, &self.member)?;
        let within_quota = self.within_quota(member);
        let affected_records =
            request.records.iter().chain(request.acks.iter().map(|it| &it.record));
        let affected_records = affected_records.map(|it| self.own_record_ref(it)).collect();
        let requested = request.records.clone();
        let delivery = self.rules(&agreement_view).deliver((member, node), request, within_quota);
        self.custody().notify_changed(affected_records);
        let Delivery { mut replies, record_count, bytes, unreadable } =
            delivery.map_err(rules_error)?;
        for (record, reply) in requested.iter().zip(&mut replies) {
            if reply.has_reason(NOT_HELD)
                && self.vault.is_lost(&self.own_record_ref(record), &record.commitment)
            {
                *reply = RecordReply::Nothing(LOST.into());
            }
        }
        for (record, error) in unreadable {
            tracing::error!(%error, record = %record.id, "failed to read a record; it is not delivered");
        }
        self.charge_quota(member, record_count, bytes);
        Ok(replies)
    }

    /// Whether a member is within its quota. This node's own member has no quota.
    pub(super) fn within_quota(&self, member: &MemberId) -> bool {
        *member == self.member || self.quotas.allows(member, Instant::now())
    }

    /// Charges delivered records and bytes to a member's quota.
    pub(super) fn charge_quota(&self, member: &MemberId, records: usize, bytes: usize) {
        if *member == self.member {
            return;
        }
        let records = records as u64;
        let bytes = bytes as u64;
        self.metrics.delivered_records.inc_by(records);
        self.metrics.delivered_bytes.inc_by(bytes);
        if self.quotas.charge(member, records, bytes) {
            self.metrics.raise_alarm("quota");
            tracing::warn!(member, "a member reached its hourly limit for fetching records");
        }
    }
}
