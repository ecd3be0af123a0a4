//! The status of the exchange with each partner, for requests and metrics.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use precinto_ports::{
    ExchangeStatus, LostRecord, LostRecords, NodeError, Partner, Recovery, codes,
};
use precinto_protocol::identity::MemberId;
use tokio::time::{sleep, timeout};

use super::{
    AgreementView, Exchange,
    deliveries::{Counters, MAX_LISTED},
    inventory::is_expected,
    report_log::ReportLog,
};
use crate::node::{
    owner,
    services::{
        follower::{Live, Tracker},
        ledger_state::LedgerState,
        loading::new_part,
    },
};

/// Maximum time for which the first count waits for the rates.
const MAX_YIELD: Duration = Duration::from_secs(900);

/// Interval at which the counters and the metrics are updated in the background.
const UPDATE_INTERVAL: Duration = Duration::from_secs(2);

/// Pause after a failed update, so that a damaged vault does not flood the log.
const RETRY_AFTER: Duration = Duration::from_secs(30);

/// Maximum time that a request waits while all records are counted, after a start or a change of an
/// agreement.
const MAX_COUNT_WAIT: Duration = Duration::from_secs(20);

/// The delivery counters of one channel.
pub(in crate::node) struct Status {
    exchange: Arc<Exchange>,
    counters: Live<Counters>,
}

impl Status {
    /// Starts counting in the background.
    pub(in crate::node) fn start(exchange: Arc<Exchange>) -> Arc<Status> {
        let status = Arc::new(Status { counters: Live::new(exchange.clone()), exchange });
        owner::spawn_task("outstanding", status.clone().update_metrics());
        status
    }

    async fn update_metrics(self: Arc<Self>) {
        self.exchange.wait_until_caught_up().await;
        // Scoring has priority after a start. Meanwhile, the counters are listed as loading.
        let loading = &self.exchange.loading;
        let waiting = new_part(Counters::NAME);
        loading.set_part(waiting, Some((0, 0)));
        loading.yield_to_rates(MAX_YIELD).await;
        // The loop below reports a failure.
        self.counters.current().await.ok();
        loading.set_part(waiting, None);
        let mut known_partners: BTreeSet<MemberId> = BTreeSet::new();
        loop {
            let status = self.read().await;
            let is_damaged = status.as_ref().is_err_and(|it| it.code == codes::VAULT_DAMAGED);
            let unreadable = self.exchange.metrics.vault_defects.with_label_values(&["unreadable"]);
            unreadable.set(is_damaged.into());
            match status {
                Ok(ExchangeStatus { mut partners, .. }) => {
                    // Set a removed member's gauges to zero. Otherwise their alerts would never
                    // end.
                    for member in &known_partners {
                        if !partners.iter().any(|it| it.member == *member) {
                            partners.push(Partner { member: member.clone(), ..Partner::default() });
                        }
                    }
                    known_partners.extend(partners.iter().map(|it| it.member.clone()));
                    self.exchange.metrics.set_outstanding_records(&partners);
                }
                Err(error) => {
                    tracing::error!(%error, "failed to determine the outstanding records");
                    sleep(RETRY_AFTER).await;
                }
            }
            sleep(UPDATE_INTERVAL).await;
        }
    }

    /// Returns the status with complete counts, or an error. Partial counts would mislead clients
    /// that wait for the number of outstanding deliveries (`owed`) to reach zero.
    pub(in crate::node) async fn current(&self) -> Result<ExchangeStatus, NodeError> {
        let status = timeout(MAX_COUNT_WAIT, self.read()).await.map_err(|_| {
            let message = "the node is still counting its records";
            self.exchange.loading.error(Counters::NAME, codes::OVERLOADED, message)
        })??;
        let exchange = self.exchange.clone();
        Ok(ExchangeStatus {
            lost_files: owner::blocking(move || exchange.records_with_lost_files()).await?,
            ..status
        })
    }

    async fn read(&self) -> Result<ExchangeStatus, NodeError> {
        let counters = self.counters.current().await?;
        let exchange = self.exchange.clone();
        owner::blocking(move || {
            let view = AgreementView::newest(&exchange.ledger, &exchange.member)?;
            let nodes = exchange.nodes.borrow().clone();
            let other_members =
                nodes.iter().filter(|it| it.is_active() && it.member != exchange.member);
            let other_members: BTreeSet<&MemberId> = other_members.map(|it| &it.member).collect();
            let mut partners: Vec<_> =
                other_members.into_iter().map(|it| counters.partner(it)).collect();
            partners.iter_mut().try_for_each(|it| exchange.count_reports(&view, it))?;
            let recovery = exchange.recovery.borrow().clone();
            // Here, recovery is the fetching of missing records, not the recovery of a channel.
            // Until the node has checked all records once, report an empty recovery status, which
            // shows that the recovery is not finished. Omit the status once a check has left
            // nothing to recover.
            let recovery = recovery
                .map_or(Some(Recovery::default()), |it| (it != Recovery::default()).then_some(it));
            Ok(ExchangeStatus {
                partners,
                erasures: counters.erasures(),
                lost: exchange.lost_records(),
                lost_files: None,
                recovery,
            })
        })
        .await
    }
}

impl Exchange {
    /// Returns this member's records whose current version refers to a lost file, or `None` if
    /// there are none.
    fn records_with_lost_files(&self) -> Result<Option<LostRecords>, NodeError> {
        let ledger = LedgerState::newest(&self.ledger)?;
        let lost_files = self.lost_files.lock().clone();
        let mut affected = BTreeSet::new();
        for (record, _) in
            lost_files.into_iter().filter(|(_, file)| self.stored_bytes(file).is_none())
        {
            let newest = ledger.version(&self.own_record_ref(&record))?;
            if let Some(newest) = newest.filter(|it| it.commitment == record.commitment)
                && is_expected(&ledger, (record.record_type, &newest))?
            {
                affected.insert(record);
            }
        }
        let listed = affected.iter().take(MAX_LISTED);
        let records = listed
            .map(|it| LostRecord { record_type: it.record_type.name(), id: it.id.to_string() })
            .collect();
        Ok((!affected.is_empty()).then(|| LostRecords {
            member: self.member.clone(),
            count: affected.len() as u64,
            records,
        }))
    }

    /// Returns the lost records of each owner that has any.
    fn lost_records(&self) -> Vec<LostRecords> {
        let mut owners: Vec<LostRecords> = Vec::new();
        self.vault.for_each_lost(|lost_record| {
            let record = || LostRecord {
                record_type: lost_record.record_type.name(),
                id: lost_record.id.to_string(),
            };
            match owners.last_mut().filter(|last| last.member == lost_record.owner) {
                Some(owner) => {
                    owner.count += 1;
                    owner.records.extend((owner.records.len() < MAX_LISTED).then(record));
                }
                None => owners.push(LostRecords {
                    member: lost_record.owner.clone(),
                    count: 1,
                    records: vec![record()],
                }),
            }
        });
        owners
    }

    /// Sets the fields of `partner` that describe its access reports.
    fn count_reports(&self, view: &AgreementView, partner: &mut Partner) -> Result<(), NodeError> {
        let mut reported_ms = Vec::new();
        for node in self.partner_nodes().iter().filter(|it| it.member == partner.member) {
            let log = ReportLog::new(self, view, (&node.member, node.id))?;
            let (progress, _) = log.progress()?;
            partner.untold += progress.missing().map(|it| it.end - it.start).sum::<u64>()
                + log.count.saturating_sub(progress.requested_periods);
            partner.reports_since_ms = partner.reports_since_ms.max(log.missing_since(0)?.until_ms);
            reported_ms.extend(node.is_active().then_some(progress.reported_until_ms));
        }
        partner.told_ms = reported_ms.into_iter().min().filter(|it| *it > 0);
        Ok(())
    }
}
