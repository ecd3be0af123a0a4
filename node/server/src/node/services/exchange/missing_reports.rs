//! Fetches the access reports that this node lacks, because it joined later, lost its vault, or was
//! offline. A sibling keeps each report that it has received. The reporting node keeps its reports
//! for 30 days. Neither is trusted: every report is verified against its root on the ledger.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use precinto_exchange::{REPORT_RETENTION_MS, ReportProgress};
use precinto_network::RequestLane;
use precinto_ports::NodeError;
use precinto_protocol::{
    agreements::ToldList as ProvenAccessReport, cbor, identity::NodeId, registry::Node,
    transaction::TransactionId,
};
use tokio::time::{Instant, sleep};

use super::{
    AgreementView, Exchange,
    access_reports::REPORT_TIMEOUT,
    report_log::{NotarizedReport, ReportLog},
    vault_error,
};
use crate::node::{
    health::clock::wall_clock_ms, messages::PeerRequest, owner, services::ledger_state::LedgerState,
};

/// Maximum number of reports in one request to a sibling.
const PAGE_REPORTS: usize = 256;

/// A reply to a sibling ends before the report that would exceed this size, unless that is its
/// first.
const MAX_REPLY_BYTES: usize = 1 << 20;

/// Pause after the first pass. It doubles with each pass, up to [`MAX_PAUSE`]. A change of the
/// connected nodes ends the pause.
const FIRST_PAUSE: Duration = Duration::from_secs(1);
const MAX_PAUSE: Duration = Duration::from_hours(1);

impl Exchange {
    /// Repeats a pass over all missing reports, for the life of the node.
    pub(in crate::node) async fn fetch_missing_reports(self: Arc<Self>) {
        self.wait_until_caught_up().await;
        let mut pause = FIRST_PAUSE;
        loop {
            let connected = self.connected_nodes();
            let mut sources = connected.clone();
            for reporter in self.partner_nodes() {
                if let Err(error) = self.fetch_reports_of(&reporter, &mut sources).await {
                    tracing::error!(%error, node = reporter.id, "failed to fetch missing access reports");
                }
            }
            let end = Instant::now() + pause;
            pause = MAX_PAUSE.min(pause * 2);
            while Instant::now() < end {
                sleep(FIRST_PAUSE).await;
                if self.connected_nodes() != connected {
                    pause = FIRST_PAUSE;
                    break;
                }
            }
        }
    }

    /// Returns the nodes of all other members, including the retired nodes.
    pub(super) fn partner_nodes(&self) -> Vec<Node> {
        self.nodes.borrow().iter().filter(|it| it.member != self.member).cloned().collect()
    }

    /// Requests each missing report of one node, from the siblings and then from that node. A node
    /// that does not reply is removed from `sources`.
    async fn fetch_reports_of(
        self: &Arc<Self>,
        reporter: &Node,
        sources: &mut BTreeSet<NodeId>,
    ) -> Result<(), NodeError> {
        let mut from = 0;
        while self.check_space().is_ok() {
            let started = Instant::now();
            let mut siblings = self.siblings.active();
            siblings.retain(|it| sources.contains(it) && self.siblings.has_present_format(*it));
            // Without a sibling, only the reports that their node still keeps are worth listing.
            let kept_from_ms = wall_clock_ms().saturating_sub(REPORT_RETENTION_MS);
            let since_ms = if siblings.is_empty() { kept_from_ms } else { 0 };
            let this = self.clone();
            let node = reporter.clone();
            let mut page =
                owner::blocking(move || this.missing_page(&node, from, since_ms)).await?;
            let Some(last) = page.last() else { break };
            from = last.index + 1;
            for sibling in siblings {
                let mut unasked = std::mem::take(&mut page);
                while !unasked.is_empty() {
                    let Some(replies) = self.request_from_sibling(sibling, &unasked).await else {
                        sources.remove(&sibling);
                        page.extend(unasked);
                        break;
                    };
                    let delivered = unasked.drain(..replies.len()).zip(replies).collect();
                    page.extend(self.store_earlier_reports(delivered).await?);
                }
            }
            for report in page.into_iter().filter(|it| it.reading.until_ms >= kept_from_ms) {
                if !sources.contains(&reporter.id) {
                    break;
                }
                match self.request_from_reporter(&report).await {
                    Some(reply) => drop(self.store_earlier_reports(vec![(report, reply)]).await?),
                    None => drop(sources.remove(&reporter.id)),
                }
            }
            // Sleep for as long as the page took, so that the pass uses at most half of a core.
            sleep(started.elapsed()).await;
        }
        Ok(())
    }

    /// Returns the next missing reports of a node, from an index and a time of notarization on.
    fn missing_page(
        &self,
        reporter: &Node,
        from: u64,
        since_ms: u64,
    ) -> Result<Vec<NotarizedReport>, NodeError> {
        let view = AgreementView::newest(&self.ledger, &self.member)?;
        let log = ReportLog::new(self, &view, (&reporter.member, reporter.id))?;
        let progress = self.stored_progress(&log, reporter)?;
        if progress.missing().next().is_none() {
            return Ok(Vec::new());
        }
        let from = from.max(log.count_before(since_ms)?);
        let indexes = progress.missing().flat_map(|run| run.start.max(from)..run.end);
        indexes.take(PAGE_REPORTS).filter_map(|index| log.get(index).transpose()).collect()
    }

    /// Returns the progress with a node's reports, after bringing the vault's copy up to date.
    pub(super) fn stored_progress(
        &self,
        log: &ReportLog<'_>,
        reporter: &Node,
    ) -> Result<ReportProgress, NodeError> {
        let _guard = self.report_lock.lock();
        let (mut progress, is_stored) = log.progress()?;
        // Release 0.6 did not index the reads of a record before it knew of the delivery. The old
        // progress stays in the vault until all reports are indexed again.
        if !is_stored
            && let Some(old) = self.vault.report_progress(reporter.id).map_err(vault_error)?
        {
            for index in 0..old.requested_periods {
                if let Some(report) = log.stored(index)?.filter(|(_, reads)| !reads.is_empty()) {
                    self.vault
                        .store_reports(reporter.id, &old, vec![report])
                        .map_err(vault_error)?;
                }
            }
        }
        // A retired node delivers nothing more, so only a sibling can have its last reports.
        let has_last_reports = !reporter.is_active() && progress.requested_periods < log.count;
        if has_last_reports {
            progress.skip_to(log.count);
        }
        if has_last_reports || !is_stored {
            self.vault.store_reports(reporter.id, &progress, Vec::new()).map_err(vault_error)?;
        }
        Ok(progress)
    }

    /// Stores the delivered reports of one node that are valid, and returns the others.
    async fn store_earlier_reports(
        self: &Arc<Self>,
        delivered: Vec<(NotarizedReport, Option<ProvenAccessReport>)>,
    ) -> Result<Vec<NotarizedReport>, NodeError> {
        let this = self.clone();
        owner::blocking(move || {
            let Some(node) = delivered.first().map(|(it, _)| it.reading.node) else {
                return Ok(Vec::new());
            };
            let ledger = LedgerState::newest(&this.ledger)?;
            let _guard = this.report_lock.lock();
            let progress = this.vault.report_progress(node).map_err(vault_error)?;
            let mut progress =
                progress.expect("the progress is stored before a report is requested");
            let mut verified = Vec::new();
            let mut missing = Vec::new();
            for (report, list) in delivered {
                match report.verify(&ledger, &this.member, list)? {
                    Some(valid) => {
                        progress.add_earlier_report(report.index, report.reading.until_ms);
                        verified.push(valid);
                    }
                    None => missing.push(report),
                }
            }
            if !verified.is_empty() {
                this.vault.store_reports(node, &progress, verified).map_err(vault_error)?;
            }
            Ok(missing)
        })
        .await
    }

    /// Returns a sibling's replies for the first of `reports`; `None` if it does not reply.
    pub(super) async fn request_from_sibling(
        &self,
        sibling: NodeId,
        reports: &[NotarizedReport],
    ) -> Option<Vec<Option<ProvenAccessReport>>> {
        let transactions = reports.iter().map(|it| it.transaction).collect();
        let body = cbor::encode(&PeerRequest::ReceivedReports(transactions));
        let reply = self.network.request(sibling, RequestLane::Request, body, REPORT_TIMEOUT).await;
        let replies: Vec<_> = cbor::decode(&reply.ok()?).ok()?;
        (1..=reports.len()).contains(&replies.len()).then_some(replies)
    }

    /// Returns the stored reports that a sibling requests. Any other node gets none.
    pub(in crate::node) fn supply_reports(
        &self,
        from: NodeId,
        transactions: &[TransactionId],
    ) -> Result<Vec<Option<ProvenAccessReport>>, NodeError> {
        let mut reports = Vec::new();
        if self.member_of(from).as_ref() != Some(&self.member) {
            return Ok(reports);
        }
        let mut bytes = 0;
        for transaction in transactions.iter().take(PAGE_REPORTS) {
            let report =
                self.vault.received_report(transaction).map_err(vault_error)?.map(|it| it.list);
            bytes += cbor::encode(&report).len();
            if bytes > MAX_REPLY_BYTES && !reports.is_empty() {
                break;
            }
            reports.push(report);
        }
        Ok(reports)
    }
}
