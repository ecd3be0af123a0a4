//! Access reports (`Reading` on the ledger). A node reports its users' reads of partners' records,
//! and collects the partners' reports about its member's records.
//!
//! After each period of ledger time, a node builds one list per partner, with the reads of that
//! partner's records. It notarizes the root hash of all lists
//! ([`precinto_protocol::agreements::reading`]). The partners' nodes see the root and request their
//! lists. A node thus commits to its report before any request, and the records' owner notices a
//! withheld report. [`super::missing_reports`] fetches the reports that did not arrive in this way.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use precinto_exchange::{REPORT_RETENTION_MS, ReceivedReport};
use precinto_network::RequestLane;
use precinto_ports::{AccessReport, NodeError};
use precinto_protocol::{
    agreements::{self, Reading, ToldList as ProvenAccessReport},
    cbor,
    identity::{MemberId, NodeId},
    transaction::TransactionId,
};
use tokio::time::{interval, sleep};

use super::{
    AgreementView, Exchange,
    report_log::{NotarizedReport, ReportLog},
    vault_error,
};
use crate::node::{messages::PeerRequest, owner, services::ledger_state::LedgerState};

/// Interval at which the node checks whether a reporting period has ended, and whether another node
/// has notarized a new report.
const POLL_INTERVAL: Duration = Duration::from_secs(3);

/// Pause between the requests for a node's reports while more of them are waiting.
const CATCH_UP_PAUSE: Duration = Duration::from_millis(50);

/// Timeout of a request for an access report.
pub(super) const REPORT_TIMEOUT: Duration = Duration::from_secs(20);

impl Exchange {
    /// Notarizes this node's access reports and collects those of partners, for the life of the
    /// node.
    pub(in crate::node) async fn exchange_access_reports(self: Arc<Self>) {
        let mut timer = interval(POLL_INTERVAL);
        // While a new node catches up, it must not mistake old reports for new ones.
        while !self.is_up_to_date().await {
            timer.tick().await;
        }
        let mut has_advanced = false;
        loop {
            // A node that is behind requests the next reports without waiting for the timer.
            let has_more = std::mem::take(&mut has_advanced);
            let is_timed = tokio::select! {
                biased;
                _ = timer.tick() => true,
                () = sleep(CATCH_UP_PAUSE), if has_more => false,
            };
            if self.check_space().is_err() {
                continue;
            }
            let this = self.clone();
            let pending = owner::blocking(move || {
                if is_timed {
                    this.notarize_report()?;
                }
                this.pending_reports()
            });
            match pending.await {
                Ok(pending) => {
                    for report in pending {
                        has_advanced |= self.collect_report(report).await;
                    }
                }
                Err(error) => tracing::error!(%error, "failed to process access reports"),
            }
        }
    }

    /// Builds and notarizes this node's access report, if a period has ended.
    fn notarize_report(&self) -> Result<(), NodeError> {
        let ledger = LedgerState::newest(&self.ledger)?;
        let reporter = (&*self.member, self.node);
        let Some(report_count) = ledger.report_count(reporter)? else { return Ok(()) };
        let last_report = match report_count.checked_sub(1) {
            None => None,
            Some(newest) => ledger.notarized_report(reporter, newest)?,
        };
        let last_notarized_ms = last_report.map_or(self.created_ms, |(_, entry)| entry.time_ms);
        let now_ms = ledger.time_ms()?;
        let period_end_ms = now_ms - now_ms % ledger.report_period_ms()?;
        if period_end_ms <= last_notarized_ms {
            return Ok(());
        }
        // A report that was built but is not on the ledger yet is submitted again, because the
        // transaction may have been lost.
        let built_report = self.vault.newest_reports().map_err(vault_error)?;
        let (until_ms, root) =
            match built_report.filter(|(until_ms, _)| *until_ms > last_notarized_ms) {
                Some(built_report) => built_report,
                None => {
                    let owners = self.other_members();
                    (
                        period_end_ms,
                        self.vault.build_reports(period_end_ms, &owners).map_err(vault_error)?,
                    )
                }
            };
        let args = cbor::encode(&Reading { node: self.node, until_ms, root });
        self.calls.submit(agreements::CONTRACT, "reading", args);
        Ok(())
    }

    /// Returns all other members, including those whose nodes are being replaced.
    fn other_members(&self) -> BTreeSet<MemberId> {
        let nodes = self.nodes.borrow();
        nodes.iter().map(|it| it.member.clone()).filter(|it| *it != self.member).collect()
    }

    /// Returns the access report that the peer `from` may see, or `None` if this node does not have
    /// it. `until_ms` is the end of the report's period.
    pub(in crate::node) fn serve_report(
        &self,
        from: NodeId,
        until_ms: u64,
    ) -> Result<Option<ProvenAccessReport>, NodeError> {
        let Some(member) = self.member_of(from) else { return Ok(None) };
        self.vault.report_for(until_ms, &member).map_err(vault_error)
    }

    /// Returns the next notarized report of each active partner node.
    fn pending_reports(&self) -> Result<Vec<NotarizedReport>, NodeError> {
        let view = AgreementView::newest(&self.ledger, &self.member)?;
        let mut pending = Vec::new();
        for node in self.partner_nodes().iter().filter(|node| node.is_active()) {
            let log = ReportLog::new(self, &view, (&node.member, node.id))?;
            pending.extend(log.get(self.stored_progress(&log, node)?.requested_periods)?);
        }
        Ok(pending)
    }

    /// Requests a report from the node that notarized it. Returns `None` if that node does not
    /// reply, and `Some(None)` if it replies without a report.
    pub(super) async fn request_from_reporter(
        &self,
        report: &NotarizedReport,
    ) -> Option<Option<ProvenAccessReport>> {
        let Reading { node, until_ms, .. } = report.reading;
        let body = cbor::encode(&PeerRequest::AccessReport(until_ms));
        let reply = self.network.request(node, RequestLane::Request, body, REPORT_TIMEOUT).await;
        Some(cbor::decode(&reply.ok()?).ok().flatten())
    }

    /// Requests a node's next report, and returns whether that report is settled. If the node does
    /// not reply, a sibling may have the report. Otherwise a later round repeats the request.
    async fn collect_report(self: &Arc<Self>, report: NotarizedReport) -> bool {
        let mut delivered = self.request_from_reporter(&report).await;
        for sibling in self.siblings.active() {
            if delivered.is_none() && self.siblings.has_present_format(sibling) {
                let replies =
                    self.request_from_sibling(sibling, std::slice::from_ref(&report)).await;
                delivered = replies.and_then(|mut it| it.pop()).filter(Option::is_some);
            }
        }
        let Some(delivered) = delivered else { return false };
        let this = self.clone();
        let result =
            owner::blocking(move || this.verify_and_store_report(&report, delivered)).await;
        result
            .inspect_err(|error| tracing::error!(%error, "failed to store an access report"))
            .is_ok()
    }

    /// Stores a delivered report if it matches the notarized root, and raises an alarm otherwise.
    fn verify_and_store_report(
        &self,
        report: &NotarizedReport,
        delivered: Option<ProvenAccessReport>,
    ) -> Result<(), NodeError> {
        let NotarizedReport { member, index, reading, transaction, .. } = report;
        let verified =
            report.verify(&LedgerState::newest(&self.ledger)?, &self.member, delivered)?;
        let _guard = self.report_lock.lock();
        let progress = self.vault.report_progress(reading.node).map_err(vault_error)?;
        // The node may have been retired meanwhile, which marks its last reports as missing.
        let Some(mut progress) = progress.filter(|it| it.requested_periods == *index) else {
            return Ok(());
        };
        match &verified {
            // `add_report` returns whether the number of reads is unusually high.
            Some((_, reads)) => {
                if progress.add_report(reading.until_ms, reads) {
                    self.metrics.raise_alarm("reading");
                    tracing::warn!(member, node = reading.node, %transaction, "a partner node read far more of this member's records than usual");
                }
            }
            None => {
                progress.skip_to(index + 1);
                if reading.until_ms.saturating_add(REPORT_RETENTION_MS) < self.started_ms {
                    tracing::warn!(member, node = reading.node, %transaction, "an access report is missing, because this node requested it after more than 30 days");
                } else {
                    self.metrics.raise_alarm("reading");
                    tracing::error!(member, node = reading.node, %transaction, "a partner node did not deliver its notarized access report");
                }
            }
        }
        self.vault
            .store_reports(reading.node, &progress, Vec::from_iter(verified))
            .map_err(vault_error)
    }

    /// Returns the access report that a transaction notarized, if its node has delivered it.
    pub(in crate::node) fn received_report(
        &self,
        transaction: &TransactionId,
    ) -> Result<Option<AccessReport>, NodeError> {
        let report = self.vault.received_report(transaction).map_err(vault_error)?;
        let Some(ReceivedReport { member, reading, list, .. }) = report else { return Ok(None) };
        let contents = list.open(&self.member, &reading.root);
        Ok(contents.map(|contents| AccessReport { member, reading, list, reads: contents.reads }))
    }
}
