//! A classifier's scores of the member's own scans. They are kept in the member store, so they
//! reach the member's other nodes, but no partner and no version of a record.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use parking_lot::Mutex;
use precinto_library::{ScanScore, ScanScores, StoredScore, images_key};
use precinto_member::store::MemberStore;
use precinto_ports::{NodeError, codes};
use precinto_protocol::{
    agreements::RecordRef,
    records::{RecordId, Version},
};
use precinto_records::{Facts, RecordType::ReferenceData};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use crate::node::{
    owner,
    services::{exchange::Exchange, ledger_state::LedgerState},
};

/// The section of the member store. Each key is the id of a scan.
const SECTION: &str = "scan-scores";

/// Maximum number of scans with a score.
const MAX_SCORES: usize = 200_000;

/// Shortest pause between two searches for the scores of erased scans.
const ERASURE_PAUSE: Duration = Duration::from_secs(1);

/// Pause between two such searches, as a multiple of the duration of the last one.
const PAUSE_FACTOR: u32 = 100;

type Values = BTreeMap<String, Value>;

#[derive(Clone)]
pub(super) struct Scores {
    exchange: Arc<Exchange>,
    store: MemberStore,
    decoded: Arc<Mutex<Option<Decoded>>>,
}

/// The scores, and the state of the section from which they were read.
struct Decoded {
    values: Arc<Values>,
    scores: Arc<ScanScores>,
}

impl Scores {
    pub(super) fn new(exchange: Arc<Exchange>, store: MemberStore) -> Scores {
        Scores { exchange, store, decoded: Arc::default() }
    }

    pub(super) fn all(&self) -> Arc<ScanScores> {
        let values = self.store.read(SECTION);
        let mut decoded = self.decoded.lock();
        let current = decoded.take().filter(|it| Arc::ptr_eq(&it.values, &values));
        let current = current.unwrap_or_else(|| {
            let decode = |(id, value): (&String, &Value)| {
                Some((id.parse().ok()?, StoredScore::deserialize(value).ok()?))
            };
            let by_scan = values.iter().filter_map(decode).collect();
            let member = self.exchange.member.clone();
            Decoded { scores: Arc::new(ScanScores { member, by_scan }), values }
        });
        decoded.insert(current).scores.clone()
    }

    /// Stores scores, each of which replaces the scan's earlier one. Stores none if one fails.
    pub(super) fn set(&self, scores: Vec<(RecordId, ScanScore)>) -> Result<(), NodeError> {
        let ledger = LedgerState::newest(&self.exchange.ledger)?;
        let mut entries = Vec::new();
        for (id, score) in scores {
            let version = self.current_version(&ledger, id)?.ok_or_else(|| {
                let message = format!("the member has no scan {id}, or has withdrawn it");
                NodeError::new(codes::UNKNOWN_RECORD, message)
            })?;
            let copy = self.exchange.copy_of(&version)?;
            let document =
                copy.and_then(|it| serde_json::from_str(&it.text).ok()).ok_or_else(|| {
                    let message = format!("this node lacks the newest version of scan {id}");
                    NodeError::new(codes::NOT_CAUGHT_UP, message).retryable()
                })?;
            entries.push((
                id.to_string(),
                json!(StoredScore { score, images: images_key(&document) }),
            ));
        }
        self.store.change_and_rewrite(SECTION, |values, rewrites| {
            entries.iter().for_each(|(id, _)| rewrites.insert(id.clone()));
            values.extend(entries);
            let message = format!("at most {MAX_SCORES} scans can have a score");
            (values.len() <= MAX_SCORES)
                .then_some(())
                .ok_or_else(|| NodeError::new(codes::TOO_MANY_ITEMS, message))
        })
    }

    /// Returns the newest version of the member's scan, unless it is withdrawn or has expired.
    fn current_version(
        &self,
        ledger: &LedgerState,
        id: RecordId,
    ) -> Result<Option<Version<Facts>>, NodeError> {
        let owner = self.exchange.member.clone();
        let version = ledger.version(&RecordRef { owner, record_type: ReferenceData, id })?;
        let Some(version) = version.filter(|it| it.withdrawn.is_none()) else { return Ok(None) };
        Ok((!ledger.has_expired(&version.member, (ReferenceData, &version))?).then_some(version))
    }

    /// Deletes the score of each scan that is withdrawn or has expired.
    pub(super) async fn erase_with_scans(self) {
        let mut pause = ERASURE_PAUSE;
        loop {
            sleep(pause).await;
            if self.store.read(SECTION).is_empty() {
                continue;
            }
            let start = Instant::now();
            let scores = self.clone();
            if let Err(error) = owner::blocking(move || scores.erase_outdated()).await {
                tracing::error!(%error, "failed to erase the scores of erased scans");
            }
            pause = ERASURE_PAUSE.max(start.elapsed() * PAUSE_FACTOR);
        }
    }

    fn erase_outdated(&self) -> Result<(), NodeError> {
        let ledger = LedgerState::newest(&self.exchange.ledger)?;
        let mut outdated = Vec::new();
        for id in self.all().by_scan.keys().copied() {
            let owner = self.exchange.member.clone();
            // A sibling's score can arrive before the block with its scan.
            let record = RecordRef { owner, record_type: ReferenceData, id };
            if self.current_version(&ledger, id)?.is_none() && ledger.version(&record)?.is_some() {
                outdated.push(id.to_string());
            }
        }
        if outdated.is_empty() {
            return Ok(());
        }
        self.store.change(SECTION, |values| {
            outdated.iter().for_each(|id| drop(values.remove(id)));
            Ok(())
        })
    }
}
