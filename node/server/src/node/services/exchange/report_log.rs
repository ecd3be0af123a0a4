//! The access reports that one node of a partner has notarized, and those that this node lacks.

use precinto_exchange::{ReceivedReport, ReportProgress};
use precinto_ports::NodeError;
use precinto_protocol::{
    agreements::{Agreement, Reading, Reads, ToldList as ProvenAccessReport},
    identity::{MemberId, NodeId},
    transaction::TransactionId,
};

use super::{AgreementView, Exchange, vault_error};
use crate::node::services::ledger_state::LedgerState;

/// A report that was notarized while this node ran counts as missing after this time.
const DELIVERY_GRACE_MS: u64 = 30_000;

/// The ledger's entry of an access report.
#[derive(Clone)]
pub(super) struct NotarizedReport {
    /// The reporting node's member.
    pub(super) member: MemberId,
    /// The position among that node's reports, from 0.
    pub(super) index: u64,
    /// The reporting node, the end of the period and the root hash.
    pub(super) reading: Reading,
    pub(super) transaction: TransactionId,
    /// Ledger time of the notarization. The report lists no later read.
    pub(super) time_ms: u64,
}

impl NotarizedReport {
    /// Returns a delivered report with its entries, if it is the one that was notarized for
    /// `owner`.
    pub(super) fn verify(
        &self,
        ledger: &LedgerState,
        owner: &str,
        delivered: Option<ProvenAccessReport>,
    ) -> Result<Option<(ReceivedReport, Vec<Reads>)>, NodeError> {
        let NotarizedReport { member, reading, transaction, .. } = self.clone();
        // Accept a report only for the end of a period. Otherwise a node could notarize reports
        // constantly and fill this node's disk.
        let is_period_end = ledger.ends_report_period(reading.until_ms)?;
        let Some(list) = delivered.filter(|_| is_period_end) else { return Ok(None) };
        let contents = list.open(owner, &reading.root);
        Ok(contents.map(|it| (ReceivedReport { member, reading, transaction, list }, it.reads)))
    }
}

/// Reports that this node lacks, apart from new ones that may still be on their way.
#[derive(Clone, Copy, Default)]
pub(super) struct MissingReports {
    pub(super) count: u64,
    /// Ledger time at which the newest of them was notarized.
    pub(super) until_ms: Option<u64>,
}

/// The reports of one partner node, in one state of the ledger.
pub(super) struct ReportLog<'a> {
    exchange: &'a Exchange,
    view: &'a AgreementView,
    member: &'a MemberId,
    node: NodeId,
    /// Number of notarized reports.
    pub(super) count: u64,
}

impl<'a> ReportLog<'a> {
    pub(super) fn new(
        exchange: &'a Exchange,
        view: &'a AgreementView,
        (member, node): (&'a MemberId, NodeId),
    ) -> Result<ReportLog<'a>, NodeError> {
        let count = view.ledger.report_count((member, node))?.unwrap_or(0);
        Ok(ReportLog { exchange, view, member, node, count })
    }

    /// Returns the report with this index; `None` if it is not notarized yet.
    pub(super) fn get(&self, index: u64) -> Result<Option<NotarizedReport>, NodeError> {
        let found = self.view.ledger.notarized_report((self.member, self.node), index)?;
        Ok(found.map(|(reading, entry)| NotarizedReport {
            member: self.member.clone(),
            index,
            reading,
            transaction: TransactionId(entry.transaction),
            time_ms: entry.time_ms,
        }))
    }

    /// Returns the number of reports that were notarized before a time.
    pub(super) fn count_before(&self, time_ms: u64) -> Result<u64, NodeError> {
        let mut range = 0..self.count;
        while !range.is_empty() {
            let middle = range.start.midpoint(range.end);
            match self.get(middle)?.is_none_or(|it| it.time_ms < time_ms) {
                true => range.start = middle + 1,
                false => range.end = middle,
            }
        }
        Ok(range.start)
    }

    /// Returns the index of the first report that can list a read of this member's records. The
    /// partner had none of them before both members signed an agreement.
    fn first_relevant(&self) -> Result<u64, NodeError> {
        let signed_ms = |agreement: &Agreement| {
            let [own, other] =
                [&self.exchange.member, self.member].map(|it| agreement.party(it)?.signed_ms);
            Some(own?.max(other?))
        };
        let first_ms = self.view.agreements.as_signed().iter().filter_map(signed_ms).min();
        self.count_before(first_ms.unwrap_or(u64::MAX))
    }

    /// Returns this node's progress, and whether the vault has it in that form.
    pub(super) fn progress(&self) -> Result<(ReportProgress, bool), NodeError> {
        let vault = &self.exchange.vault;
        let Some(mut progress) = vault.report_progress(self.node).map_err(vault_error)? else {
            // Only the reports since this node's start count as new, and can raise an alarm.
            let end = self.count_before(self.exchange.started_ms)?;
            return Ok((ReportProgress::new(self.first_relevant()?.min(end)..end), false));
        };
        if progress.lists_missing() {
            return Ok((progress, true));
        }
        let mut missing = Vec::new();
        for index in self.first_relevant()?..progress.requested_periods {
            missing.extend(self.stored(index)?.is_none().then_some(index));
        }
        progress.set_missing(missing);
        Ok((progress, false))
    }

    /// Returns the report with this index and its entries, if the vault has it.
    pub(super) fn stored(
        &self,
        index: u64,
    ) -> Result<Option<(ReceivedReport, Vec<Reads>)>, NodeError> {
        let Some(report) = self.get(index)? else { return Ok(None) };
        let stored =
            self.exchange.vault.received_report(&report.transaction).map_err(vault_error)?;
        report.verify(&self.view.ledger, &self.exchange.member, stored.map(|it| it.list))
    }

    /// Returns the reports that this node lacks, among those that were notarized from a time on.
    pub(super) fn missing_since(&self, time_ms: u64) -> Result<MissingReports, NodeError> {
        let (progress, _) = self.progress()?;
        let mut missing = MissingReports::default();
        if progress.missing().next().is_none() && progress.requested_periods >= self.count {
            return Ok(missing);
        }
        let first = self.count_before(time_ms)?;
        let on_time_ms = self.view.ledger.time_ms()?.saturating_sub(DELIVERY_GRACE_MS);
        let overdue_end = self.count_before(on_time_ms.max(self.exchange.started_ms))?;
        let overdue = progress.requested_periods..overdue_end;
        let runs = progress.missing().chain([overdue]).map(|it| it.start.max(first)..it.end);
        let mut newest = None;
        for run in runs.filter(|it| !it.is_empty()) {
            missing.count += run.end - run.start;
            newest = Some(run.end - 1);
        }
        let newest = newest.map(|index| self.get(index)).transpose()?.flatten();
        missing.until_ms = newest.map(|it| it.time_ms);
        Ok(missing)
    }
}
