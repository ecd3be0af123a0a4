//! A three-member etcd cluster: the ceiling for Raft with fsync but without signatures.

mod grpc;

use std::{
    fs::{self, File},
    net::{SocketAddr, TcpListener},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use precinto_bench_report::etcd::{Etcd, Puts};
use tempfile::TempDir;

use crate::{drive::distribution, machine, print_progress, process::Usage, suite::RunSize};

const MEMBERS: usize = 3;

/// Concurrent clients of the throughput measurement.
const CLIENTS: usize = 256;

const WARM_UP: Duration = Duration::from_millis(500);

/// Time for the members to start and elect a leader.
const READY_WITHIN: Duration = Duration::from_secs(60);

/// Starts a cluster and measures puts of new keys with one client and with many.
pub(crate) async fn measure(quick: bool) -> anyhow::Result<Etcd> {
    let time = Duration::from_secs_f64(RunSize::new(quick).seconds);
    tokio::task::spawn_blocking(move || {
        let version = version()?;
        let directory = TempDir::with_prefix("precinto-etcd-")?;
        let sync = machine::sync_time(directory.path())?;
        let members = start(directory.path())?;
        let mut rows = Vec::new();
        for clients in [1, CLIENTS] {
            load(&members, clients, WARM_UP)?;
            rows.push(point(&members, clients, time)?);
        }
        let etcd = Etcd { version, value_bytes: grpc::VALUE_BYTES, sync, rows };
        print_progress(format_args!("{}", etcd.table()))?;
        Ok(etcd)
    })
    .await?
}

/// Returns the version of the `etcd` on the search path.
fn version() -> anyhow::Result<String> {
    let output = Command::new("etcd").arg("--version").output().context(
        "failed to run etcd: put it on PATH (on Debian, `scripts/setup.sh bench` unpacks it, and \
         `. scripts/env.sh` sets PATH)",
    )?;
    let text = String::from_utf8_lossy(&output.stdout);
    let version = text.lines().find_map(|line| line.strip_prefix("etcd Version: "));
    version.map(str::to_owned).with_context(|| format!("etcd reported no version: {output:?}"))
}

/// A running member. Dropping it kills the process.
struct Member {
    process: Child,
    address: SocketAddr,
    log: PathBuf,
}

impl Member {
    /// Waits until the member has committed a put.
    fn ready(&mut self) -> anyhow::Result<()> {
        let deadline = Instant::now() + READY_WITHIN;
        while let Err(error) = grpc::put(self.address, 1, Duration::ZERO) {
            ensure!(
                self.process.try_wait()?.is_none() && Instant::now() < deadline,
                "failed to start etcd: {error:#}; its log:\n{}",
                fs::read_to_string(&self.log)?
            );
            thread::sleep(Duration::from_millis(100));
        }
        Ok(())
    }
}

impl Drop for Member {
    fn drop(&mut self) {
        // Either call fails only if the process is already gone.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// Starts the members with their data in `directory`. The kernel kills them when the calling thread
/// ends.
fn start(directory: &Path) -> anyhow::Result<Vec<Member>> {
    let addresses = free_addresses(2 * MEMBERS)?;
    let (clients, peers) = addresses.split_at(MEMBERS);
    let cluster = peers.iter().enumerate().map(|(index, peer)| format!("m{index}=http://{peer}"));
    let cluster = cluster.collect::<Vec<_>>().join(",");
    let mut members = Vec::new();
    for (index, (&address, peer)) in clients.iter().zip(peers).enumerate() {
        let log = directory.join(format!("m{index}.log"));
        let process = Command::new("setpriv")
            .args(["--pdeathsig", "KILL", "etcd", "--unsafe-no-fsync=false"])
            .arg(format!("--name=m{index}"))
            .arg(format!("--listen-client-urls=http://{address}"))
            .arg(format!("--advertise-client-urls=http://{address}"))
            .arg(format!("--listen-peer-urls=http://{peer}"))
            .arg(format!("--initial-advertise-peer-urls=http://{peer}"))
            .arg(format!("--initial-cluster={cluster}"))
            .arg("--data-dir")
            .arg(directory.join(format!("m{index}")))
            .stdout(Stdio::null())
            .stderr(File::create(&log)?)
            .spawn()
            .context("failed to run setpriv: install util-linux")?;
        members.push(Member { process, address, log });
    }
    members.iter_mut().try_for_each(Member::ready)?;
    Ok(members)
}

/// Returns distinct loopback addresses that were free a moment ago.
fn free_addresses(count: usize) -> anyhow::Result<Vec<SocketAddr>> {
    let listeners = (0..count).map(|_| TcpListener::bind("127.0.0.1:0"));
    let listeners = listeners.collect::<Result<Vec<_>, _>>()?;
    Ok(listeners.iter().map(TcpListener::local_addr).collect::<Result<_, _>>()?)
}

fn point(members: &[Member], clients: usize, time: Duration) -> anyhow::Result<Puts> {
    let usages = || -> anyhow::Result<Vec<Usage>> {
        members.iter().map(|member| Usage::of(member.process.id())).collect()
    };
    let before = usages()?;
    let own = Usage::of(std::process::id())?;
    let began = Instant::now();
    let latencies = load(members, clients, time)?;
    let seconds = began.elapsed().as_secs_f64();
    let (own_us, _) = Usage::of(std::process::id())?.since(&own);
    let puts = latencies.len() as f64;
    let after = usages()?;
    let cpu_us = after.iter().zip(&before).map(|(after, before)| after.since(before).0 / puts);
    Ok(Puts {
        clients,
        per_second: puts / seconds,
        latency: distribution(latencies),
        cpu_us: cpu_us.collect(),
        generator_cpu_us: own_us / puts,
    })
}

/// Runs closed-loop clients and returns the latency of every put. The clients are divided among the
/// members; a single client spends an equal time at each member.
fn load(members: &[Member], clients: usize, time: Duration) -> anyhow::Result<Vec<Duration>> {
    let results: Vec<_> = if clients == 1 {
        members.iter().map(|member| grpc::put(member.address, 1, time / MEMBERS as u32)).collect()
    } else {
        thread::scope(|scope| {
            let mut threads = Vec::new();
            for (index, member) in members.iter().enumerate() {
                let address = member.address;
                let share = (clients + index) / MEMBERS;
                threads.push(scope.spawn(move || grpc::put(address, share, time)));
            }
            threads.into_iter().map(|it| it.join().expect("a client does not panic")).collect()
        })
    };
    Ok(results.into_iter().collect::<anyhow::Result<Vec<_>>>()?.concat())
}
