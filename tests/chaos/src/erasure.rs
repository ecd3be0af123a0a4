//! The vault under faults: erasures while nodes fail, and flipped bits.

use std::time::Duration;

use precinto_client::types::{RecordFilter, Status};
use precinto_cluster_tests::{
    Network, PATIENCE, eventually,
    vault::{Traces, count_rows, database_files, flip_bit},
};
use serde_json::Value;
use tokio::{
    task::JoinHandle,
    time::{sleep, timeout},
};

use crate::{
    pool::{self, COMMIT_WITHIN, OWNER, PARTNERS, PAUSE, RESPONSE_TIMEOUT, TYPE},
    rng::Rng,
};

/// Number of findings erased in each round, and also the number of bits flipped.
const COUNT: u32 = 3;

/// Findings that are being withdrawn, each with its traces at the partners.
pub(crate) struct Erasures {
    findings: Vec<(String, Vec<Traces>)>,
    client: JoinHandle<()>,
}

impl Erasures {
    /// Files findings, and withdraws them for the reason `rights` over the next `length`.
    pub(crate) async fn begin(network: &Network, round: u64, length: Duration) -> Erasures {
        let mut findings = Vec::new();
        for number in 0..COUNT {
            let reference = format!("ERASED-{round}-{number}");
            let owner = network.client(OWNER);
            let document = pool::finding(&reference);
            eventually("a filing", PATIENCE, async || {
                pool::file(&owner, &document).await.then_some(())
            })
            .await;
            let filter = RecordFilter { reference: Some(reference), ..RecordFilter::default() };
            let found = async || {
                owner
                    .find_records_with(TYPE, (&filter, &Default::default()), None, None, None)
                    .await
                    .ok()?
                    .records
                    .pop()
            };
            let record = eventually("the finding", PATIENCE, found).await;
            let mut traces = Vec::new();
            for partner in PARTNERS {
                let read = async || {
                    Traces::read(network.node(partner).directory(), &record.public.commitment)
                };
                traces.push(eventually("the finding at a partner", PATIENCE, read).await);
            }
            findings.push((record.id, traces));
        }
        let ids: Vec<String> = findings.iter().map(|(id, _)| id.clone()).collect();
        let chief = network.node(OWNER).client("supervisor");
        let client = tokio::spawn(async move {
            for id in ids {
                sleep(length / (COUNT + 1)).await;
                loop {
                    let withdrawal =
                        chief.withdraw_record(TYPE, &id, "rights", Some(COMMIT_WITHIN));
                    match timeout(RESPONSE_TIMEOUT, withdrawal).await {
                        Ok(Ok(it))
                            if it
                                .transaction
                                .as_ref()
                                .is_none_or(|it| it.status == Status::Committed) =>
                        {
                            break;
                        }
                        Ok(Err(error)) if error.code() == Some("record-withdrawn") => break,
                        _ => sleep(PAUSE).await,
                    }
                }
            }
        });
        Erasures { findings, client }
    }

    /// Asserts that both partners declare every destruction, and that no file of their vaults has a
    /// trace by then.
    pub(crate) async fn check(self, network: &Network) {
        timeout(PATIENCE, self.client)
            .await
            .expect("withdrawals are committed")
            .expect("the client does not panic");
        let owner = network.client(OWNER);
        for (id, traces) in self.findings {
            for (partner, traces) in PARTNERS.into_iter().zip(traces) {
                let declared = async || {
                    let holders = owner.holders(TYPE, &id).await.ok()?.holders;
                    holders.into_iter().find(|it| it.node == partner)?.destroyed_ms
                };
                eventually(&format!("node {partner} declares {id} destroyed"), PATIENCE, declared)
                    .await;
                assert!(traces.found_in().is_empty(), "{id} is still in {:?}", traces.found_in());
            }
        }
    }
}

/// Flips bits in the database of a stopped node's vault, one at a time. `fsck` must report each
/// flip that makes a record unreadable.
pub(crate) fn flip_bits(network: &Network, node: u64, rng: &mut Rng) {
    let directory = network.node(node).directory();
    let holds_data =
        |name: &str| name.ends_with(".log") || name.ends_with(".sst") || name.contains("MANIFEST");
    let mut files = database_files(&directory.join("vault"));
    files.retain(|it| holds_data(&it.to_string_lossy()));
    let held = || count_rows(directory);
    let before = held().expect("the vault is whole");
    for _ in 0..COUNT {
        let file = &files[rng.within(0..=files.len() as u64 - 1) as usize];
        let bit = rng.within(0..=u32::MAX.into()) as usize;
        flip_bit(file, bit);
        let fsck = network.program().command(["--json", "fsck"]).arg(directory).output();
        let report: Value =
            serde_json::from_slice(&fsck.expect("it starts").stdout).expect("fsck reports");
        let is_reported = report["findings"]
            .as_array()
            .is_some_and(|all| all.iter().any(|it| it["severity"] == "vault"));
        assert!(is_reported || held() == Some(before), "bit {bit} of {}: {report}", file.display());
        flip_bit(file, bit);
    }
}
