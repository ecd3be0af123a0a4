//! Measures the delivery of control results to three partners.

use std::{
    fs,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use futures::{StreamExt, TryStreamExt, future::join_all, stream};
use precinto_bench_report::results::{Exchange, Latency};
use precinto_client::{Client, EventFilter, EventStream, types::BatchMode};
use precinto_cluster_tests::{LEARNER, NODES, Network, eventually};
use serde_json::value::RawValue;
use tokio::time::timeout;

use crate::{drive, lists, print_progress};

/// The node whose member owns the records.
const OWNER: u64 = NODES[0];

const TYPE: &str = "control-result";

/// Number of records that are delivered one at a time.
const SINGLES: usize = 300;

/// The metric that counts the records that a node received and verified.
const VERIFIED: &str = "precinto_received_records_total{result=\"verified\"}";

/// Records of one request.
const BATCH: usize = 250;

/// Number of concurrent requests.
const IN_FLIGHT: usize = 4;

/// Time limit for one request, or for the delivery of one record.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(20);

/// Time limit for the delivery of all records.
const PATIENCE: Duration = Duration::from_secs(1200);

/// Measures single deliveries, a bulk delivery of `records`, and a partner's catch-up after it
/// missed another `records`.
pub(crate) async fn measure(records: usize) -> anyhow::Result<Exchange> {
    let mut network = Network::start().await;
    network.pool(TYPE, &NODES).await;
    let sample = lists::sample(&network, SINGLES + 2 * records).await?;
    let documents = fs::read_to_string(sample)?;
    let documents: Vec<&str> = documents.lines().collect();
    let (singles, lists) = documents.split_at(SINGLES);
    let latency = one_by_one(&network, singles).await?;

    let (first, second) = lists.split_at(records);
    let began = Instant::now();
    file(&network.client(OWNER), first).await?;
    let filed_s = began.elapsed().as_secs_f64();
    verified(&network, &NODES[1..], SINGLES + records).await;
    let copied_s = began.elapsed().as_secs_f64();
    print_progress(format_args!(
        "{records} records filed in {filed_s:.1} s, at three partners after {copied_s:.1} s"
    ))?;

    network.terminate(LEARNER);
    ensure!(network.ended(LEARNER).await.success(), "node {LEARNER} did not stop in order");
    file(&network.client(OWNER), second).await?;
    verified(&network, &NODES[1..NODES.len() - 1], SINGLES + lists.len()).await;
    let began = Instant::now();
    network.boot(LEARNER);
    network.ready(&[LEARNER]).await;
    verified(&network, &[LEARNER], records).await;
    let caught_up_s = began.elapsed().as_secs_f64();
    print_progress(format_args!("a partner that was away has as many after {caught_up_s:.1} s"))?;
    Ok(Exchange { records, latency, filed_s, copied_s, caught_up_s })
}

/// Measures the time from filing a record until every partner's event stream reports the record.
async fn one_by_one(network: &Network, documents: &[&str]) -> anyhow::Result<Latency> {
    let owner = network.client(OWNER);
    let filter = EventFilter { from: Some("0".into()), received: true, ..EventFilter::default() };
    let mut partners: Vec<EventStream> =
        NODES[1..].iter().map(|node| network.client(*node).events(filter.clone())).collect();
    let mut times = Vec::new();
    for document in documents {
        let document = RawValue::from_string((*document).to_owned())?;
        let began = Instant::now();
        let filed =
            owner.file_records(TYPE, &[document], BatchMode::Strict, Some(REQUEST_TIMEOUT)).await?;
        let id = filed.results.first().and_then(|it| it.id.clone()).context("nothing was filed")?;
        for next_event in
            join_all(partners.iter_mut().map(|it| timeout(REQUEST_TIMEOUT, it.next()))).await
        {
            let event = next_event?.context("a partner's stream ended")??;
            ensure!(event.record.is_some_and(|it| it.id == id), "another record came");
        }
        times.push(began.elapsed());
    }
    Ok(drive::distribution(times))
}

/// Files documents in concurrent batches, as a national system does.
pub(crate) async fn file(owner: &Client, documents: &[&str]) -> anyhow::Result<()> {
    let file = async |batch: &[&str]| {
        let records = batch.iter().map(|it| RawValue::from_string((*it).to_owned()));
        let records = records.collect::<Result<Vec<_>, _>>()?;
        let filed =
            owner.file_records(TYPE, &records, BatchMode::Strict, Some(REQUEST_TIMEOUT)).await?;
        let bad = filed.results.into_iter().find(|it| it.outcome != "filed");
        ensure!(bad.is_none(), "not filed: {bad:?}");
        Ok(())
    };
    let batches = stream::iter(documents.chunks(BATCH).map(file));
    batches.buffer_unordered(IN_FLIGHT).try_collect().await
}

/// Waits until each partner has verified `records` records since its start.
pub(crate) async fn verified(network: &Network, partners: &[u64], records: usize) {
    for partner in partners {
        let node = network.node(*partner);
        eventually("a partner has verified copies of all records", PATIENCE, async || {
            (node.metrics().await.value(VERIFIED) >= records as f64).then_some(())
        })
        .await;
    }
}
