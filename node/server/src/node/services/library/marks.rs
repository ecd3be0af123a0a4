//! Sets and removes the mark of an open finding in the member's own scans.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use precinto_member::store::Siblings;
use precinto_ports::NodeError;
use precinto_protocol::records::RecordId;
use precinto_records::RecordType::ReferenceData;
use tokio::time::{Instant, sleep};

use super::{Library, RETRY_AFTER, UPDATE_INTERVAL};
use crate::node::services::{
    ledger_state::LedgerState,
    records::{Mark, RecordService},
};

/// Maximum number of scans that are corrected at once.
const BATCH: usize = 50;

/// Pause after the first attempt to correct a mark. It doubles with each further attempt, because
/// the ledger stores every transaction that it rejects.
const FIRST_PAUSE: Duration = Duration::from_secs(2);
const LONGEST_PAUSE: Duration = Duration::from_secs(3_600);

/// A scan that still lacks its mark after this many attempts is reported as a problem.
const REPORTED_ATTEMPTS: u32 = 5;

/// The attempts to correct each mark that is wrong.
#[derive(Default)]
struct Attempts(BTreeMap<Mark, Attempt>);

struct Attempt {
    count: u32,
    next_at: Instant,
    /// The reason why the node refused the last attempt.
    refusal: Option<String>,
}

impl Attempts {
    /// Forgets the marks that are no longer `wrong`. Returns those of the others that are due, and
    /// counts an attempt for each.
    fn take_due(&mut self, wrong: Vec<Mark>, now: Instant) -> Vec<Mark> {
        let mut earlier = std::mem::take(&mut self.0);
        let mut due = Vec::new();
        for mark in wrong {
            let first = Attempt { count: 0, next_at: now, refusal: None };
            let attempt = self.0.entry(mark).or_insert(earlier.remove(&mark).unwrap_or(first));
            if attempt.next_at <= now && due.len() < BATCH {
                let pause = FIRST_PAUSE.saturating_mul(2u32.saturating_pow(attempt.count));
                attempt.next_at = now + pause.min(LONGEST_PAUSE);
                attempt.count += 1;
                due.push(mark);
            }
        }
        due
    }

    /// Describes a scan that cannot get its mark.
    fn obstacle(&self) -> Option<String> {
        let is_stuck = |it: &Attempt| it.refusal.is_some() || it.count >= REPORTED_ATTEMPTS;
        let ((id, _), attempt) = self.0.iter().find(|(mark, it)| mark.1 && is_stuck(it))?;
        let cause = attempt.refusal.as_deref().unwrap_or("the ledger has not accepted the version");
        Some(format!("the node cannot mark the open finding of scan {id}: {cause}"))
    }
}

impl Library {
    pub(super) async fn keep_marks_right(
        self: Arc<Self>,
        records: RecordService,
        siblings: Siblings,
    ) {
        let mut attempts = Attempts::default();
        loop {
            sleep(UPDATE_INTERVAL).await;
            let round = async {
                let due = attempts.take_due(self.wrong_marks(&siblings).await?, Instant::now());
                if due.is_empty() { Ok(Vec::new()) } else { records.mark_scans(due).await }
            };
            match round.await {
                Ok(refusals) => {
                    for (mark, cause) in refusals {
                        attempts.0.entry(mark).and_modify(|it| it.refusal = Some(cause));
                    }
                }
                Err(error) if error.is_temporary() => {}
                Err(error) => {
                    tracing::error!(%error, "failed to mark the scans with an open finding");
                    sleep(RETRY_AFTER).await;
                }
            }
            *self.marking_obstacle.lock() = attempts.obstacle();
        }
    }

    /// Returns the marks that this node must correct now.
    async fn wrong_marks(&self, siblings: &Siblings) -> Result<Vec<Mark>, NodeError> {
        // One node of the member suffices: the available one with the lowest id.
        let first = siblings.active().into_iter().fold(siblings.node, u64::min);
        if siblings.acting_node(first) != siblings.node
            || !self.exchange.loading.has_started()
            || !self.exchange.is_ready().await
            || !self.scans.is_in_use().await && self.first_own_scan()?.is_none()
        {
            return Ok(Vec::new());
        }
        let scans = self.scans.current().await?;
        Ok(scans.wrong_marks.iter().map(|(key, is_marked)| (key.id, *is_marked)).collect())
    }

    fn first_own_scan(&self) -> Result<Option<RecordId>, NodeError> {
        let mut first = None;
        let ledger = LedgerState::newest(&self.exchange.ledger)?;
        ledger.each_record_after(ReferenceData, Some(&self.exchange.member), None, |version| {
            first = Some(version.id);
            Ok(false)
        })?;
        Ok(first)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mark_that_stays_wrong_is_tried_less_often_and_reported_without_delaying_another() {
        let [stuck, later] = [1, 2].map(|it| (RecordId([it; 16]), true));
        let start = Instant::now();
        let at = |second: u64| start + Duration::from_secs(second);
        let mut attempts = Attempts::default();
        let tried = (0..60).filter(|it| !attempts.take_due(vec![stuck], at(*it)).is_empty());
        assert_eq!(Vec::from_iter(tried), [0, 2, 6, 14, 30]);
        assert!(attempts.obstacle().is_some_and(|it| it.contains(&stuck.0.to_string())));
        assert_eq!(attempts.take_due(vec![stuck, later], at(60)), [later]);
        attempts.take_due(vec![later], at(61));
        assert_eq!(attempts.obstacle(), None);
    }
}
