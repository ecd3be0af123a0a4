//! A bulk import over slow links: a fixed scenario, which `precinto-load links` also measures.

use std::{process::Command, time::Duration};

use precinto_cluster_tests::{Network, VOTERS};
use serde_json::Value;
use tokio::{
    task::spawn_blocking,
    time::{Instant, sleep},
};

use crate::{
    links::{self, Effect, Links, Rule, SlowLink},
    pool::{PAUSE, TYPE},
    print_progress,
};

/// Number of records in the import.
pub const RECORDS: u64 = 1_000;

/// Longest wait for the partners after the import command has ended.
const DELIVERED_WITHIN: Duration = Duration::from_secs(240);

/// Packets in the burst that checks the rate. The burst fits into the link's queue.
const BURST: usize = 30;

/// The result of an import.
#[derive(Debug)]
pub struct Import {
    /// Duration of the command, or the command's output if not all records were committed.
    pub committed: Result<Duration, String>,
    /// Time from the command's start until both partners had verified all records. `None` after a
    /// failure or timeout.
    pub delivered: Option<Duration>,
    /// Increase of the Raft term in that time.
    pub elections: u64,
}

/// Runs the scenario with default settings on [`SlowLink::INTERNATIONAL`].
///
/// # Panics
/// If the link is faster than specified, a record is not committed or delivered, or an election
/// takes place.
pub async fn check(links: &Links) {
    let link = SlowLink::INTERNATIONAL;
    let mut network = network(links, link).await;
    // Both bounds are lower bounds, so a busy machine cannot fail them.
    for packets in [1, BURST] {
        let took = links.echo(VOTERS[0], VOTERS[1], packets).expect("the idle link loses nothing");
        let least = link.round_trip + link.transmission(packets * links::ECHO_BYTES);
        assert!(took >= least, "{packets} packets and a reply took {took:?}, less than {least:?}");
    }
    for id in VOTERS {
        network.boot(id);
    }
    network.ready(&VOTERS).await;
    for id in VOTERS {
        network.connected(id, &VOTERS).await;
    }
    let Import { committed, delivered, elections } = import(&network).await;
    assert_eq!(elections, 0, "elections during the import ({link})");
    let committed = committed.unwrap_or_else(|output| panic!("the import failed: {output}"));
    let delivered = delivered.expect("both partners receive all records");
    print_progress(format_args!(
        "{link}: {RECORDS} records committed in {committed:.1?} and delivered in {delivered:.1?}, \
         without an election"
    ));
}

/// Creates a network whose voters are connected by `link`. No node is started.
pub async fn network(links: &Links, link: SlowLink) -> Network {
    let mut network = Network::make_at(links::address).await;
    for id in VOTERS {
        network.run_within(id, links.command(id));
    }
    links.set(vec![Rule {
        from: VOTERS.to_vec(),
        to: VOTERS.to_vec(),
        effect: Effect::Slow(link),
    }]);
    network
}

/// Returns the highest Raft term of the voters.
pub async fn term(network: &Network) -> u64 {
    let mut term = 0;
    for id in VOTERS {
        term = term.max(network.status(id).await.term);
    }
    term
}

/// Has the voters' members agree to share control results, and imports [`RECORDS`] samples at a
/// follower.
pub async fn import(network: &Network) -> Import {
    network.pool(TYPE, &VOTERS).await;
    let leader = network.leader_among(&VOTERS).await;
    let owner = VOTERS.into_iter().find(|id| *id != leader).expect("two voters are followers");
    let directory = network.root().join("sample");
    let count = RECORDS.to_string();
    let mut sample = network.program().command(["sample", "--images", "0"]);
    sample.args(["--member", network.member(owner), "--control-results", &count]);
    sample.args(["--declarations", &count]).arg(&directory);
    run(sample).await.expect("the samples are generated");

    let mut command = network.program().command(["--json", "--at", network.member(owner), "--dir"]);
    command.arg(network.directory()).args(["record", "import", TYPE]);
    command.arg(directory.join("control-results.jsonl"));
    let before = term(network).await;
    let began = Instant::now();
    let committed = run(command).await.and_then(|output| {
        let report: Value = serde_json::from_str(&output).unwrap_or_default();
        if report["filed"].as_u64() == Some(RECORDS) { Ok(began.elapsed()) } else { Err(output) }
    });
    let is_delivered = committed.is_ok() && await_delivery(network, owner).await;
    let delivered = is_delivered.then(|| began.elapsed());
    Import { committed, delivered, elections: term(network).await - before }
}

/// Returns a command's standard output, or all of the output if the command fails.
async fn run(mut command: Command) -> Result<String, String> {
    let output = spawn_blocking(move || command.output()).await.expect("waiting does not panic");
    let output = output.expect("the binary can be started");
    let printed = String::from_utf8_lossy(&output.stdout).into_owned();
    if output.status.success() {
        return Ok(printed);
    }
    Err(format!("{printed}{}", String::from_utf8_lossy(&output.stderr)))
}

/// Waits until the other voters hold all records of `owner`. Returns false after
/// [`DELIVERED_WITHIN`].
async fn await_delivery(network: &Network, owner: u64) -> bool {
    let member = network.member(owner);
    let deadline = Instant::now() + DELIVERED_WITHIN;
    for partner in VOTERS.into_iter().filter(|id| *id != owner) {
        let client = network.client(partner);
        while !client.exchange().await.is_ok_and(|status| {
            status.partners.iter().any(|it| it.member == member && it.total.held == RECORDS)
        }) {
            if Instant::now() > deadline {
                return false;
            }
            sleep(PAUSE).await;
        }
    }
    true
}
