//! Shares private records while nodes fail.
//!
//! The owner has an agreement with two members, but not with the third voter's member. One client
//! files findings at the owner's node, and retries each finding until it is committed.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};

use precinto_client::{
    Client,
    types::{BatchMode, Filing, RecordFilter, Status},
};
use precinto_cluster_tests::{Network, PATIENCE, eventually};
use serde_json::{Value, value::RawValue};
use tokio::{
    task::JoinHandle,
    time::{sleep, timeout},
};

pub(crate) const TYPE: &str = "control-result";
const FINDING: &str =
    include_str!("../../../schemas/records/control-result/examples/good/cocaine-in-reefer.json");

/// The node at which the findings are filed.
pub(crate) const OWNER: u64 = 1;
pub(crate) const PARTNERS: [u64; 2] = [2, 4];
const NON_PARTNER: u64 = 3;

/// Time limit for a node's response.
pub(crate) const RESPONSE_TIMEOUT: Duration = Duration::from_secs(3);
pub(crate) const COMMIT_WITHIN: Duration = Duration::from_secs(2);

/// Pause between findings, and before a retry.
pub(crate) const PAUSE: Duration = Duration::from_millis(100);

/// The state of the client that files findings.
#[derive(Default)]
pub(crate) struct Pool {
    filed: AtomicUsize,
    stop: AtomicBool,
}

impl Pool {
    /// Signs the agreement between the owner and its partners.
    pub(crate) async fn agree(network: &Network) -> Arc<Pool> {
        network.pool(TYPE, &[&[OWNER], &PARTNERS[..]].concat()).await;
        Arc::default()
    }

    /// Starts the client.
    pub(crate) fn open(self: &Arc<Self>, network: &Network) -> JoinHandle<()> {
        self.stop.store(false, Ordering::Relaxed);
        tokio::spawn(self.clone().work(network.client(OWNER)))
    }

    async fn work(self: Arc<Self>, client: Client) {
        while !self.stop.load(Ordering::Relaxed) {
            let document = finding(&format!("CHAOS-{}", self.filed.load(Ordering::Relaxed)));
            while !file(&client, &document).await {
                sleep(PAUSE).await;
            }
            self.filed.fetch_add(1, Ordering::Relaxed);
            sleep(PAUSE).await;
        }
    }

    /// Stops the client, and asserts that the partners hold every finding and the other member
    /// holds none. Returns the number of findings.
    pub(crate) async fn close(&self, client: JoinHandle<()>, network: &Network) -> usize {
        self.stop.store(true, Ordering::Relaxed);
        client.await.expect("the client does not panic");
        let filed = self.filed.load(Ordering::Relaxed);
        for partner in PARTNERS {
            let partner = network.client(partner);
            let complete = async || {
                let partners = partner.exchange().await.ok()?.partners;
                let owner = partners.into_iter().find(|it| it.member == "uy-dna")?.total;
                (owner.held as usize == filed && owner.lacking == 0).then_some(())
            };
            eventually(&format!("{filed} findings at a partner's"), PATIENCE, complete).await;
        }
        let all = RecordFilter::default();
        let all = (&all, &Default::default());
        let found =
            network.client(NON_PARTNER).find_records_with(TYPE, all, None, None, Some(1)).await;
        assert!(found.expect("all nodes are well").records.is_empty(), "a stranger has a finding");
        filed
    }
}

pub(crate) fn finding(reference: &str) -> Box<RawValue> {
    let mut record: Value = serde_json::from_str(FINDING).expect("the example is JSON");
    record["reference"] = reference.into();
    RawValue::from_string(record.to_string()).expect("it is JSON")
}

/// Files a finding, and returns whether it is committed. Filing is idempotent, so callers may
/// retry.
pub(crate) async fn file(client: &Client, document: &RawValue) -> bool {
    let documents = [document.to_owned()];
    let filing = client.file_records(TYPE, &documents, BatchMode::Strict, Some(COMMIT_WITHIN));
    let Ok(Ok(mut answer)) = timeout(RESPONSE_TIMEOUT, filing).await else { return false };
    match answer.results.pop() {
        Some(Filing { outcome, transaction, .. }) => {
            outcome == "unchanged" || transaction.is_some_and(|it| it.status == Status::Committed)
        }
        None => false,
    }
}
