//! A load beyond the network's capacity, without retries.
//!
//! The peak and the overload each get a new network and transactions that were signed beforehand.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
    time::{Duration, Instant},
    vec::IntoIter,
};

use anyhow::{Context, ensure};
use futures::future::try_join_all;
use precinto_bench_report::{
    overload::{FACTOR, Overload, OverloadRun},
    results::Workload,
};
use precinto_client::{
    Client, ClientError,
    types::{Status, TransactionAnswer},
};
use precinto_cluster_tests::VOTERS;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::task::spawn_blocking;

use crate::{
    drive::distribution,
    network::{Bench, fill_workload},
    pace::{Pace, Turn},
    print_progress,
    request::{self, code},
    wire::Connection,
};

/// Transactions per request, and the clients at each voter that reach the peak with such requests.
const LOADS: [(usize, usize); 2] = [(1, 85), (100, 8)];

/// Concurrent requests to each voter in the open loop: more than a node serves, fewer than its
/// connections.
const CONNECTIONS: usize = 1_500;

/// Interval at which the due requests are sent. A generator that woke for each request would take
/// that time from the nodes.
const TICK: Duration = Duration::from_millis(10);

/// Time for which a node waits for a commit before it responds `pending`.
const WAIT: Duration = Duration::from_secs(15);

/// Duration of the closed loop that warms a new network up.
const WARM_UP_SECONDS: f64 = 2.0;

/// Initial fraction of a run, in which queues fill. Its commits do not count towards the rate.
const RAMP: f64 = 0.2;

/// The encoded transactions of one request.
type Request = Vec<Vec<u8>>;

/// Measures the peak and then the overload, for each request size.
pub(crate) async fn measure(quick: bool) -> anyhow::Result<Overload> {
    // The usual soft limit is 1,024 open files. The nodes inherit the new limit.
    let maximum = getrlimit(Resource::Nofile).maximum;
    setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum })
        .context("failed to raise the limit of open files")?;
    let time = Duration::from_secs(if quick { 3 } else { 10 });
    let mut rows = Vec::new();
    for (batch, clients) in LOADS {
        rows.push(row(batch, clients, time).await?);
    }
    let overload = Overload { rows };
    print_progress(format_args!("{}", overload.table()))?;
    Ok(overload)
}

async fn row(batch: usize, clients: usize, time: Duration) -> anyhow::Result<OverloadRun> {
    // Requests per second at each voter, for `FACTOR` times a rate of transactions.
    let request_rate = |rate: f64| FACTOR * rate / (batch * VOTERS.len()) as f64;
    let count = |rate: f64| (request_rate(rate) * time.as_secs_f64()).ceil() as usize;

    let (bench, estimate) = warm_network(batch, clients).await?;
    let requests = sign(&bench, batch, count(estimate)).await?;
    let peak = send_all(&bench, requests, clients, time, || Pace::closed(time)).await?.rate();
    ensure!(peak > 0.0, "the closed loop committed nothing with {batch} transactions per request");
    print_progress(format_args!(
        "{batch} per request: peak {peak:.0}/s, offering {:.0}/s",
        FACTOR * peak
    ))?;
    drop(bench);

    let (bench, _) = warm_network(batch, clients).await?;
    let requests = sign(&bench, batch, count(peak)).await?;
    let pace = || Pace::open(request_rate(peak), time, CONNECTIONS, TICK);
    let log = send_all(&bench, requests, CONNECTIONS, time, pace).await?;
    Ok(log.summary(batch, peak, time))
}

/// Starts a network and warms it up. Returns it with its commit rate during the warm-up.
async fn warm_network(batch: usize, clients: usize) -> anyhow::Result<(Bench, f64)> {
    let bench = Bench::start(None).await?;
    let clients = clients * VOTERS.len();
    let workload = Workload { batch, clients, seconds: WARM_UP_SECONDS, ..fill_workload() };
    let point = bench.measure(&workload).await?;
    Ok((bench, point.done.iter().map(|done| done.per_second).sum()))
}

/// Signs `count` requests for each voter, in the order of [`VOTERS`].
async fn sign(bench: &Bench, batch: usize, count: usize) -> anyhow::Result<Vec<Vec<Request>>> {
    let tasks = VOTERS.map(|voter| {
        let dataset = bench.dataset.clone();
        spawn_blocking(move || {
            let request = || (0..batch).map(|_| dataset.certification(voter)).collect::<Request>();
            std::iter::repeat_with(request).take(count).collect::<Vec<Request>>()
        })
    });
    Ok(try_join_all(tasks).await?)
}

/// The requests of one voter.
struct Lane {
    client: Client,
    pace: Pace,
    end: Instant,
    requests: Mutex<IntoIter<Request>>,
}

/// Sends each voter's requests through `clients` concurrent clients, for at most `time`.
async fn send_all(
    bench: &Bench,
    requests: Vec<Vec<Request>>,
    clients: usize,
    time: Duration,
    pace: impl Fn() -> Pace,
) -> anyhow::Result<Log> {
    let nodes = VOTERS.map(|voter| bench.network.client(voter));
    let mut connections = Vec::new();
    for voter in VOTERS {
        let mut of_voter = Vec::new();
        for _ in 0..clients {
            of_voter.push(match requests[0][0].len() {
                1 => Some(Connection::open(bench.network.node(voter), WAIT).await?),
                _ => None,
            });
        }
        connections.push(of_voter);
    }
    let began = Instant::now();
    let mut lanes = Vec::new();
    for ((client, requests), connections) in nodes.into_iter().zip(requests).zip(connections) {
        let requests = Mutex::new(requests.into_iter());
        let lane = Arc::new(Lane { client, pace: pace(), end: began + time, requests });
        let start = |connection| tokio::spawn(send_each(lane.clone(), connection));
        lanes.push(connections.into_iter().map(start).collect::<Vec<_>>());
    }
    let mut log = Log { began, ended: began + time, responses: Vec::new() };
    for tasks in lanes {
        let mut last_sent = began;
        for task in tasks {
            for response in task.await?? {
                last_sent = last_sent.max(response.sent);
                log.responses.push(response);
            }
        }
        log.ended = log.ended.min(last_sent);
    }
    Ok(log)
}

/// One client, which sends each request once. A request that is still waiting at the end is not
/// sent. A client of single transactions has its own `connection`.
async fn send_each(
    lane: Arc<Lane>,
    mut connection: Option<Connection>,
) -> anyhow::Result<Vec<Response>> {
    let mut responses = Vec::new();
    while let Some(turn) = lane.pace.turn().await {
        let sent = Instant::now();
        let request = lane.requests.lock().expect("taking a request does not panic").next();
        let Some(request) = request.filter(|_| sent < lane.end) else { break };
        let results = match &mut connection {
            Some(connection) => Ok(vec![connection.submit(&request[0]).await?]),
            None => request::send(&lane.client, &request, false, WAIT).await,
        };
        let lag = match turn {
            Turn::Now => Duration::ZERO,
            Turn::Due(at) => sent.saturating_duration_since(at),
        };
        let mut response = Response { sent, lag, took: sent.elapsed(), counts: BTreeMap::new() };
        match results {
            Ok(results) => {
                for result in results {
                    *response.counts.entry(TransactionResult::of(result)).or_default() += 1;
                }
            }
            Err(error) => {
                response.counts = [(TransactionResult::of(Err(error)), request.len() as u64)].into()
            }
        }
        responses.push(response);
    }
    Ok(responses)
}

/// The result of one transaction.
#[derive(PartialEq, Eq, PartialOrd, Ord, Debug)]
enum TransactionResult {
    Committed,
    Refused {
        code: String,
        /// Whether the refusal is retryable and has `Retry-After`.
        retry_after: bool,
    },
    /// Another status, or no response from the node.
    Unfinished(String),
}

impl TransactionResult {
    fn of(result: Result<TransactionAnswer, ClientError>) -> TransactionResult {
        match result {
            Ok(answer) if answer.status == Status::Committed => TransactionResult::Committed,
            Ok(answer) => TransactionResult::Unfinished(answer.status.to_string()),
            Err(ClientError::Problem(problem)) => {
                let retry_after = problem.retryable && problem.retry_after.is_some();
                TransactionResult::Refused { code: problem.code, retry_after }
            }
            Err(error) => TransactionResult::Unfinished(code(&error).to_owned()),
        }
    }
}

/// The response to one request.
struct Response {
    sent: Instant,
    /// Delay between the scheduled time and `sent`.
    lag: Duration,
    took: Duration,
    /// Number of transactions with each result.
    counts: BTreeMap<TransactionResult, u64>,
}

/// All responses of one run.
struct Log {
    began: Instant,
    /// End of the time in which every voter received requests.
    ended: Instant,
    responses: Vec<Response>,
}

impl Log {
    /// Returns the commits per second, between the end of the ramp and the end of the load.
    fn rate(&self) -> f64 {
        let from = self.began + (self.ended - self.began).mul_f64(RAMP);
        let within = |it: &&Response| (from..self.ended).contains(&(it.sent + it.took));
        let responses = self.responses.iter().filter(within);
        let committed: u64 =
            responses.filter_map(|it| it.counts.get(&TransactionResult::Committed)).sum();
        if committed == 0 { 0.0 } else { committed as f64 / (self.ended - from).as_secs_f64() }
    }

    fn summary(&self, batch: usize, peak_per_second: f64, time: Duration) -> OverloadRun {
        let latency = |of: fn(&TransactionResult) -> bool| {
            let responses = self.responses.iter().filter(|it| it.counts.keys().any(of));
            distribution(responses.map(|it| it.took))
        };
        let mut run = OverloadRun {
            batch,
            peak_per_second,
            offered_per_second: (self.responses.len() * batch) as f64 / time.as_secs_f64(),
            lag: distribution(self.responses.iter().map(|it| it.lag)),
            committed_per_second: self.rate(),
            commit_latency: latency(|result| matches!(result, TransactionResult::Committed)),
            refused: BTreeMap::new(),
            with_retry_after: 0,
            refusal_latency: latency(|result| matches!(result, TransactionResult::Refused { .. })),
            unfinished: BTreeMap::new(),
        };
        for (result, &count) in self.responses.iter().flat_map(|it| &it.counts) {
            match result {
                TransactionResult::Committed => {}
                TransactionResult::Refused { code, retry_after } => {
                    *run.refused.entry(code.clone()).or_default() += count;
                    run.with_retry_after += if *retry_after { count } else { 0 };
                }
                TransactionResult::Unfinished(cause) => {
                    *run.unfinished.entry(cause.clone()).or_default() += count;
                }
            }
        }
        run
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rate_excludes_ramp_and_drain_and_refusals_are_counted_by_code() {
        let began = Instant::now();
        let time = Duration::from_secs(10);
        let response = |took_s, result| Response {
            sent: began,
            lag: Duration::ZERO,
            took: Duration::from_secs(took_s),
            counts: [(result, 80)].into(),
        };
        let refused =
            |retry_after| TransactionResult::Refused { code: "overloaded".into(), retry_after };
        let responses = vec![
            response(1, TransactionResult::Committed),
            response(5, TransactionResult::Committed),
            response(11, TransactionResult::Committed),
            response(1, refused(true)),
            response(1, refused(false)),
            response(5, TransactionResult::Unfinished("pending".into())),
        ];
        let run = Log { began, ended: began + time, responses }.summary(80, 20.0, time);
        assert!((run.committed_per_second - 10.0).abs() < 1e-6, "{run:?}");
        assert_eq!(run.offered_per_second, 48.0);
        assert_eq!((run.refused["overloaded"], run.with_retry_after), (160, 80));
        assert_eq!(run.unfinished["pending"], 80);
        assert!(run.refusal_latency.max < 1_002.0 && run.commit_latency.max > 10_000.0, "{run:?}");
    }
}
