//! Applies the member's retention periods: raises each cutoff when it is due, unless the member's
//! own decisions still need a record that would expire.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Weak},
    time::Duration,
};

use parking_lot::Mutex;
use precinto_ports::{NodeError, NodePort, RecordsPort};
use precinto_protocol::{
    aeo::withholding::Withholding,
    records::{Month, RecordId},
};
use precinto_records::RecordType;
use tokio::time::{Instant, sleep};

use crate::{
    store::Siblings,
    withholdings::grounds::{self, Grounds, GroundsLocation},
};

/// Interval at which the task looks for a due cutoff.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Shortest pause after an attempt, in which its calls reach the ledger.
const RETRY_PAUSE: Duration = Duration::from_secs(3);

/// Pause after an attempt, as a multiple of its duration. An attempt can read all trade documents.
const PAUSE_FACTOR: u32 = 4;

/// Raises the cutoffs of one channel.
pub struct Expirer {
    node: Arc<dyn NodePort>,
    records: Arc<dyn RecordsPort>,
    grounds: Arc<Grounds>,
    siblings: Siblings,
    /// The reason for each due cutoff that the last attempt postponed.
    obstacles: Mutex<BTreeMap<RecordType, String>>,
}

impl Expirer {
    /// Starts the task, which ends when the node stops.
    pub(crate) fn start(
        node: Arc<dyn NodePort>,
        records: Arc<dyn RecordsPort>,
        grounds: Arc<Grounds>,
        siblings: Siblings,
    ) -> Arc<Expirer> {
        let expirer =
            Arc::new(Expirer { node, records, grounds, siblings, obstacles: Mutex::default() });
        tokio::spawn(Expirer::run(Arc::downgrade(&expirer)));
        expirer
    }

    async fn run(expirer: Weak<Expirer>) {
        let mut pause = POLL_INTERVAL;
        loop {
            sleep(pause).await;
            // `has_changed` returns an error once the node has stopped.
            let is_running = |it: &Arc<Expirer>| it.node.watch_height().has_changed().is_ok();
            let Some(expirer) = expirer.upgrade().filter(is_running) else { return };
            let start = Instant::now();
            pause = match expirer.raise_due_cutoffs().await {
                Ok(false) => POLL_INTERVAL,
                Ok(true) => RETRY_PAUSE.max(start.elapsed() * PAUSE_FACTOR),
                Err(error) => {
                    if !error.is_temporary() {
                        tracing::warn!(detail = error.message, "failed to look for due cutoffs");
                    }
                    RETRY_PAUSE
                }
            };
        }
    }

    /// Describes the due cutoffs that are postponed, if there are any.
    pub fn problem(&self) -> Option<String> {
        let obstacles = Vec::from_iter(self.obstacles.lock().values().cloned());
        Some(obstacles.join("; ")).filter(|it| !it.is_empty())
    }

    /// Describes the due cutoff of a type, if it is postponed.
    pub fn postponement(&self, record_type: RecordType) -> Option<String> {
        self.obstacles.lock().get(&record_type).cloned()
    }

    /// Returns whether a cutoff was due.
    async fn raise_due_cutoffs(&self) -> Result<bool, NodeError> {
        let mut due = self.records.due_cutoffs().await?;
        if !due.is_empty() && (self.node.cut_off().is_some() || self.node.health().has_clock_skew) {
            due.clear();
        }
        let mut obstacles = BTreeMap::new();
        for &(record_type, month) in &due {
            if let Err(cause) = self.raise(record_type, month).await {
                obstacles.insert(
                    record_type,
                    format!("records of type {record_type} from before {month} stay: {cause}"),
                );
            }
        }
        *self.obstacles.lock() = obstacles;
        Ok(!due.is_empty())
    }

    async fn raise(&self, record_type: RecordType, month: Month) -> Result<(), String> {
        if record_type == RecordType::ControlResult {
            self.grounds_obstacle(month).await.map_err(|it| it.message)?.map_or(Ok(()), Err)?;
        }
        // One node of the member suffices: the available one with the lowest id.
        let own = self.siblings.node;
        let first = self.siblings.active().into_iter().fold(own, u64::min);
        if self.siblings.acting_node(first) != own {
            return Ok(());
        }
        self.records.raise_cutoff(record_type, month).await.map_err(|it| it.message)
    }

    /// Returns the obstacle if a cutoff would erase the result on which an open withholding rests,
    /// or might.
    async fn grounds_obstacle(&self, month: Month) -> Result<Option<String>, NodeError> {
        let cited_count = self.cited_results(month).await?.len();
        if cited_count > 0 {
            return Ok(Some(format!("open withholdings cite {cited_count} of them")));
        }
        let lacks_grounds =
            |it: &Withholding| grounds::locate(it).0 == GroundsLocation::Unavailable;
        if !self.open_withholdings().await?.iter().any(lacks_grounds) {
            return Ok(None);
        }
        let unreached = self.siblings.unreached();
        let mut siblings = self.siblings.active().into_iter();
        let silent =
            siblings.find(|it| unreached.contains(it) || self.siblings.is_unreachable(*it));
        Ok(silent.map(|node| {
            format!("node {node} is unreachable, and may have the grounds of an open withholding")
        }))
    }

    /// Returns the results that open withholdings cite, and that a cutoff at `month` would erase.
    pub async fn cited_results(&self, month: Month) -> Result<Vec<RecordId>, NodeError> {
        let open = self.open_withholdings().await?;
        let cited = BTreeSet::from_iter(open.iter().filter_map(|it| it.result));
        self.records.expiring_results(month, cited.into_iter().collect()).await
    }

    /// Returns the supervisors' decisions to withhold that the member has not lifted.
    async fn open_withholdings(&self) -> Result<Vec<Withholding>, NodeError> {
        let member = self.node.member();
        let all = self.grounds.fill_placeholders(self.node.withholdings().await?, &member);
        let own_logs = all.logs().filter(|log| log[0].decision.party == member);
        let open =
            own_logs.flat_map(|log| log.iter().rev().take_while(|it| it.decision.is_withheld));
        Ok(open.map(|it| it.decision.clone()).filter(|it| !it.is_automatic()).collect())
    }
}
