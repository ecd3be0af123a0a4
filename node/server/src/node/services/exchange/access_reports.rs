//! Access reports (`Reading` on the ledger). A node reports its users' reads of partners' records,
//! and collects the partners' reports about its member's records.
//!
//! After each period of ledger time, a node builds one list per partner, with the reads of that
//! partner's records. It notarizes the root hash of all lists
//! ([`precinto_protocol::agreements::reading`]). The partners' nodes see the root and request their
//! lists. A node thus commits to its report before any request, and the records' owner notices a
//! withheld report.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use precinto_exchange::{REPORT_RETENTION_MS, ReceivedReport, ReportProgress};
use precinto_network::RequestLane;
use precinto_ports::{AccessReport, NodeError};
use precinto_protocol::{
    agreements::{self, Reading, ToldList as ProvenAccessReport},
    cbor,
    identity::{MemberId, NodeId},
    transaction::TransactionId,
};
use tokio::time::interval;

use super::{Exchange, vault_error};
use crate::node::{
    health::clock::wall_clock_ms, messages::PeerRequest, owner, services::ledger_state::LedgerState,
};

/// Interval at which the node checks whether a reporting period has ended, and whether another node
/// has notarized a new report.
const POLL_INTERVAL: Duration = Duration::from_secs(3);

/// Timeout of a request for an access report.
const REPORT_TIMEOUT: Duration = Duration::from_secs(20);

/// An access report that a node has notarized but not yet delivered.
struct PendingReport {
    member: MemberId,
    /// The notarized part: the reporting node, the end of the period and the root hash.
    reading: Reading,
    transaction: TransactionId,
    progress: ReportProgress,
}

impl Exchange {
    /// Notarizes this node's access reports and collects those of partners, for the life of the
    /// node.
    pub(in crate::node) async fn exchange_access_reports(self: Arc<Self>) {
        let mut timer = interval(POLL_INTERVAL);
        let started_ms = wall_clock_ms();
        // While a new node catches up, it must not mistake old reports for new ones.
        while !self.is_up_to_date().await {
            timer.tick().await;
        }
        loop {
            timer.tick().await;
            if self.check_space().is_err() {
                continue;
            }
            let this = self.clone();
            let pending = owner::blocking(move || {
                this.notarize_report()?;
                this.pending_reports(started_ms)
            });
            match pending.await {
                Ok(pending) => {
                    for report in pending {
                        self.request_report(report).await;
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

    /// Returns the first notarized but undelivered report of each active partner node. When a
    /// partner node is seen for the first time, its reports from before this node's start
    /// (`started_ms`) are skipped.
    fn pending_reports(&self, started_ms: u64) -> Result<Vec<PendingReport>, NodeError> {
        let ledger = LedgerState::newest(&self.ledger)?;
        let nodes = self.nodes.borrow().clone();
        let mut pending = Vec::new();
        for node in nodes.iter().filter(|node| node.is_active() && node.member != self.member) {
            let reporter = (&*node.member, node.id);
            let Some(mut old_report_count) = ledger.report_count(reporter)? else { continue };
            let Some(progress) = self.vault.report_progress(node.id).map_err(vault_error)? else {
                // This node sees the partner node for the first time. Count the partner's reports
                // from before `started_ms`, and record them as done, so that only the newer ones
                // are requested.
                while let Some(newest) = old_report_count.checked_sub(1)
                    && ledger
                        .notarized_report(reporter, newest)?
                        .is_some_and(|(_, entry)| entry.time_ms >= started_ms)
                {
                    old_report_count = newest;
                }
                self.vault
                    .set_report_progress(node.id, &ReportProgress::new(old_report_count))
                    .map_err(vault_error)?;
                continue;
            };
            if let Some((reading, entry)) =
                ledger.notarized_report(reporter, progress.requested_periods)?
            {
                let transaction = TransactionId(entry.transaction);
                pending.push(PendingReport {
                    member: node.member.clone(),
                    reading,
                    transaction,
                    progress,
                });
            }
        }
        Ok(pending)
    }

    /// Requests a notarized report from a node. If the node does not reply, a later round repeats
    /// the request.
    async fn request_report(self: &Arc<Self>, pending: PendingReport) {
        let body = cbor::encode(&PeerRequest::AccessReport(pending.reading.until_ms));
        let reply =
            self.network.request(pending.reading.node, RequestLane::Request, body, REPORT_TIMEOUT);
        let Ok(reply) = reply.await else { return };
        let this = self.clone();
        let result = owner::blocking(move || {
            this.verify_and_store_report(pending, cbor::decode(&reply).ok().flatten())
        });
        if let Err(error) = result.await {
            tracing::error!(%error, "failed to store an access report");
        }
    }

    /// Stores a delivered report if it matches the notarized root, and raises an alarm otherwise.
    fn verify_and_store_report(
        &self,
        pending: PendingReport,
        delivered: Option<ProvenAccessReport>,
    ) -> Result<(), NodeError> {
        let PendingReport { member, reading, transaction, mut progress } = pending;
        let is_period_end =
            LedgerState::newest(&self.ledger)?.ends_report_period(reading.until_ms)?;
        // Accept a report only for the end of a period. Otherwise a node could notarize reports
        // constantly and fill this node's disk.
        let delivered = delivered.filter(|_| is_period_end);
        let verified = delivered
            .and_then(|delivered| delivered.open(&self.member, &reading.root).zip(Some(delivered)));
        let Some((contents, list)) = verified else {
            progress.add_missing_report();
            if reading.until_ms.saturating_add(REPORT_RETENTION_MS) < self.started_ms {
                tracing::warn!(member, node = reading.node, %transaction, "an access report is missing, because this node requested it after more than 30 days");
            } else {
                self.metrics.raise_alarm("reading");
                tracing::error!(member, node = reading.node, %transaction, "a partner node did not deliver its notarized access report");
            }
            return self.vault.set_report_progress(reading.node, &progress).map_err(vault_error);
        };
        // `add_report` returns whether the number of reads is unusually high.
        if progress.add_report(reading.until_ms, &contents.reads) {
            self.metrics.raise_alarm("reading");
            tracing::warn!(member, node = reading.node, %transaction, "a partner node read far more of this member's records than usual");
        }
        let report = ReceivedReport { member, reading, transaction, list };
        self.vault.store_report(&progress, &report, contents.reads).map_err(vault_error)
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
