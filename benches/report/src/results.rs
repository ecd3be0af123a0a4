//! The result files of the load generator. A field's name gives its unit of time. Sizes are in
//! bytes unless stated otherwise.

use std::{collections::BTreeMap, fmt, str::FromStr};

use serde::{Deserialize, Serialize};

use crate::rounds::Rounds;

/// The machine and the build that a result comes from.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Machine {
    /// Model of the processor.
    pub cpu: String,
    /// Cores that the program may use.
    pub cores: usize,
    /// CPU extensions that affect the results, as the kernel names them.
    pub cpu_features: Vec<String>,
    /// Main memory, MiB.
    pub memory_mib: u64,
    /// Name and release of the kernel.
    pub kernel: String,
    /// Device and file system that hold the networks' data.
    pub disk: String,
    /// Cargo profile of the nodes' binary: `dist`, `release` or `debug`.
    pub profile: String,
    /// Commit of the nodes' binary, with `-dirty` if files differed from it.
    pub commit: String,
    /// Start of that binary's SHA-256.
    pub binary: String,
    /// The one-minute load average at the start. Results from a busy machine are unreliable.
    pub load_average: f64,
    /// Disk latency while nothing else ran.
    pub sync: SyncTime,
}

/// The field of every result file that has its [`Machine`].
pub const MACHINE_FIELD: &str = "machine";

impl Machine {
    /// Returns a sentence that describes the machine and build. All results on a page must have the
    /// same sentence.
    pub fn identity(&self) -> String {
        let Machine { cpu, cores, kernel, disk, profile, commit, binary, .. } = self;
        format!(
            "{cpu}, {cores} cores ({}), {:.1} GiB of memory, {kernel}, {disk}; {profile} build of commit {commit} (binary {binary}).",
            self.cpu_features.join(", "),
            self.memory_mib as f64 / 1024.0,
        )
    }
}

/// Latency of a 4 KiB append with fdatasync, in microseconds.
#[derive(Clone, Copy, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct SyncTime {
    /// Median.
    pub p50_us: f64,
    /// 99th percentile.
    pub p99_us: f64,
}

/// The arrival model of requests.
#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Arrival {
    /// Each client sends its next request after the previous response. A slow network gets less
    /// load, so latencies are understated.
    Closed,
    /// Requests are sent at a fixed rate, regardless of responses. Latency counts from the
    /// scheduled send time.
    Open {
        /// Requests per second.
        per_second: f64,
    },
}

/// The nodes that receive the requests.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum At {
    /// The leader.
    Leader,
    /// One voter that does not lead.
    Follower,
    /// All voters, each with an equal share of the clients.
    Spread,
}

/// The distribution of queries over records.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Keys {
    /// All records are equally likely.
    Uniform,
    /// A Zipf distribution with exponent 0.99, as in YCSB.
    Zipf,
}

/// A kind of request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// Submits certifications and waits until they are committed.
    Certify,
    /// Queries an authorization's status from the node's local state.
    Status,
    /// Queries an authorization's history.
    History,
    /// Queries an authorization's status with a linearizable read.
    Linearizable,
    /// Requests a proof of an authorization's status and history.
    Proof,
}

impl Kind {
    /// All kinds of request.
    pub const ALL: [Kind; 5] =
        [Kind::Certify, Kind::Status, Kind::History, Kind::Linearizable, Kind::Proof];

    fn name(self) -> &'static str {
        match self {
            Kind::Certify => "certify",
            Kind::Status => "status",
            Kind::History => "history",
            Kind::Linearizable => "linearizable",
            Kind::Proof => "proof",
        }
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The relative weight of each kind of request, written as `certify=10,status=90`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Mix(BTreeMap<Kind, u32>);

impl Mix {
    /// Returns a mix with only one kind.
    pub fn only(kind: Kind) -> Mix {
        Mix([(kind, 1)].into())
    }

    /// Returns the sum of the weights, which is never 0.
    pub fn parts(&self) -> u32 {
        self.0.values().sum()
    }

    /// Maps a number below [`Mix::parts`] to a kind, in proportion to the weights.
    pub fn kind(&self, part: u32) -> Kind {
        let mut end = 0;
        for (kind, parts) in &self.0 {
            end += parts;
            if part < end {
                return *kind;
            }
        }
        panic!("part {part} of {}", self.parts())
    }

    /// Whether some requests are of this kind.
    pub fn has(&self, kind: Kind) -> bool {
        self.0.contains_key(&kind)
    }
}

impl FromStr for Mix {
    type Err = String;

    fn from_str(text: &str) -> Result<Mix, String> {
        let mut mix = BTreeMap::new();
        for part in text.split(',') {
            let (name, weight) = part.split_once('=').unwrap_or((part, "1"));
            let kind = Kind::ALL.into_iter().find(|kind| kind.name() == name);
            let kind = kind.ok_or_else(|| format!("{name:?} is no kind of request"))?;
            let weight: u16 = weight.parse().map_err(|error| format!("{part:?}: {error}"))?;
            if weight > 0 {
                mix.insert(kind, u32::from(weight));
            }
        }
        if mix.is_empty() { Err("a mix without requests".into()) } else { Ok(Mix(mix)) }
    }
}

impl fmt::Display for Mix {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let percent = |parts: u32| f64::from(parts) * 100.0 / f64::from(self.parts());
        let parts = self.0.iter().map(|(kind, parts)| match self.0.len() {
            1 => kind.to_string(),
            _ => format!("{:.0} % {kind}", percent(*parts)),
        });
        f.write_str(&parts.collect::<Vec<_>>().join(", "))
    }
}

/// The load that a benchmark puts on a network.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Workload {
    /// Closed or open loop.
    pub arrival: Arrival,
    /// Maximum number of concurrent requests.
    pub clients: usize,
    /// Transactions in each request of kind certify.
    pub batch: usize,
    /// The kinds of request.
    pub mix: Mix,
    /// The distribution of queries over records.
    pub keys: Keys,
    /// The nodes that receive the requests.
    pub at: At,
    /// Whether the node collects the endorsements of other members first.
    pub endorse: bool,
    /// Whether nodes sign checkpoints.
    pub attest: bool,
    /// Duration of the load.
    pub seconds: f64,
}

impl Workload {
    /// Whether the rate is fixed by the schedule or follows from one client's latency.
    pub(crate) fn is_about_latency(&self) -> bool {
        self.arrival != Arrival::Closed || self.clients == 1
    }
}

/// A distribution of latencies, milliseconds.
#[derive(Clone, Copy, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct Latency {
    /// Median.
    pub p50: f64,
    /// 99th percentile.
    pub p99: f64,
    /// 99.9th percentile.
    pub p999: f64,
    /// Maximum.
    pub max: f64,
}

/// The results of one kind of request.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct RequestResults {
    /// The kind.
    pub kind: Kind,
    /// Number of committed transactions or successful queries.
    pub done: u64,
    /// Successful operations per second.
    pub per_second: f64,
    /// Number of failures, by code.
    pub failed: BTreeMap<String, u64>,
    /// Latency of the successful operations. For a transaction, the latency ends with the response
    /// `committed`.
    pub latency: Latency,
}

/// A node's resource use.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct NodeCost {
    /// The node.
    pub node: u64,
    /// Whether it led when measuring began.
    pub leads: bool,
    /// CPU time per finished operation, microseconds.
    pub cpu_us: f64,
    /// CPU time per operation, by thread name. `ended` covers the threads that exited during the
    /// measurement.
    pub threads_us: BTreeMap<String, f64>,
    /// Memory in use at the end.
    pub rss_bytes: u64,
}

/// One measurement.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Point {
    /// The measured workload.
    pub workload: Workload,
    /// Number of records on the ledger before the measurement.
    pub records: u64,
    /// Actual duration, including the wait for the last responses.
    pub seconds: f64,
    /// The results of each kind of request.
    pub done: Vec<RequestResults>,
    /// The resource use of each node.
    pub nodes: Vec<NodeCost>,
    /// The generator's own CPU time per finished operation, including signing.
    pub generator_cpu_us: f64,
    /// Disk latency just before the measurement.
    pub sync: SyncTime,
}

impl Point {
    /// Returns the results of one kind of request.
    pub fn done(&self, kind: Kind) -> Option<&RequestResults> {
        self.done.iter().find(|done| done.kind == kind)
    }
}

/// The results of killing the leader (SIGKILL) while clients submit to the other voters.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Failover {
    /// Clients, each with one transaction at a time, repeated until it is committed.
    pub clients: usize,
    /// Latency of the transactions that committed before the kill.
    pub before: Latency,
    /// Latency of the transactions that were in flight at the kill, or sent in the next five
    /// seconds.
    pub after: Latency,
    /// Longest time in which nothing was committed, milliseconds.
    pub longest_pause_ms: f64,
    /// Transactions that were never committed, by code. There should be none.
    pub failed: BTreeMap<String, u64>,
    /// From the start of the killed node until it served again, milliseconds.
    pub restart_ms: f64,
}

/// The results of a bulk import and export with the CLI.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Lists {
    /// Rows of the list.
    pub rows: usize,
    /// Duration of the first import, in which every row is new.
    pub first_import_s: f64,
    /// Duration of the second import, which changes nothing.
    pub second_import_s: f64,
    /// Duration of the export.
    pub export_s: f64,
}

/// The results of delivering one member's control results to three partners.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Exchange {
    /// Number of records in each bulk delivery.
    pub records: usize,
    /// Time from filing a single record until all partners have a verified copy.
    pub latency: Latency,
    /// Time until all records of the bulk delivery are committed.
    pub filed_s: f64,
    /// Time until all partners have verified copies of those records.
    pub copied_s: f64,
    /// Time that a restarted partner needs to fetch a bulk delivery that it missed.
    pub caught_up_s: f64,
}

/// The propagation latency of suspensions, from the request to each node.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Propagation {
    /// Number of suspensions.
    pub suspensions: usize,
    /// Nodes that were watched.
    pub nodes: usize,
    /// Time until a node's queries returned the new status.
    pub in_answers: Latency,
    /// Time until a node's event stream reported the suspension.
    pub in_events: Latency,
}

/// The measurements on networks of three voters.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct NetworkRun {
    /// Whether the run was only a smoke test.
    pub quick: bool,
    /// The largest memory use of a voter just after its first start.
    pub fresh_rss_bytes: u64,
    /// Transactions and queries: the rounds of each workload.
    pub points: Vec<Rounds>,
    /// The leader is killed.
    pub failover: Failover,
    /// Bulk import of authorizations.
    pub lists: Lists,
    /// Bulk import of control results that are not shared.
    pub records: Lists,
    /// Propagation latency.
    pub news: Propagation,
}

/// Bytes on a node's disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DiskUse {
    /// The ledger.
    pub ledger_bytes: u64,
    /// The Raft log, of which the newest entries are kept.
    pub raft_bytes: u64,
}

/// The first part of a [`GrowthRun`], which can be measured separately.
#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize)]
pub struct FillResult {
    /// Number of records.
    pub records: u64,
    /// Committed transactions per second during the fill.
    pub fill_per_second: f64,
    /// Disk use of an idle voter afterwards.
    pub disk: DiskUse,
    /// Memory of the largest idle voter afterwards.
    pub idle_rss_bytes: u64,
}

/// The measurements of a network with a specified number of records.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct GrowthRun {
    /// Records, each made by one transaction.
    pub records: u64,
    /// Committed transactions per second while it was filled.
    pub fill_per_second: f64,
    /// The results of the workloads after the fill.
    pub points: Vec<Point>,
    /// A voter's disk use after the fill and the following compaction.
    pub disk: DiskUse,
    /// Memory of the largest idle voter after the fill.
    pub idle_rss_bytes: u64,
    /// CPU time of a voter per second without any request, microseconds.
    pub idle_cpu_us_per_second: f64,
    /// From the start of a voter that was stopped until it was ready.
    pub restart_ms: f64,
    /// A voter's memory after its restart.
    pub restarted_rss_bytes: u64,
    /// Time from the first start of a new learner until it had caught up and served a query.
    pub join_ms: f64,
    /// The learner's memory after it joined.
    pub joined_rss_bytes: u64,
    /// Records per second that `precinto audit` checked and executed again, its start included.
    pub audited_per_second: f64,
    /// Disk latency just before the workloads.
    pub sync: SyncTime,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mix_gives_each_kind_its_parts() {
        let mix: Mix = "certify=10,status=80,history=10".parse().unwrap();
        let count = |kind| (0..mix.parts()).filter(|part| mix.kind(*part) == kind).count();
        assert_eq!(Kind::ALL.map(count), [10, 80, 10, 0, 0]);
        assert_eq!(mix.to_string(), "10 % certify, 80 % status, 10 % history");
        assert_eq!("status".parse::<Mix>().unwrap().to_string(), "status");
    }

    #[test]
    fn a_mix_that_says_nothing_is_refused() {
        for bad in ["", "certify=0", "writes=1", "certify=-1", "certify=x"] {
            assert!(bad.parse::<Mix>().is_err(), "{bad}");
        }
    }
}
