//! Describes the machine, and measures the current latency of its disk.

use std::{
    fs::{self, File},
    io::Write,
    path::Path,
    process::Command,
    thread::available_parallelism,
    time::Instant,
};

use anyhow::Context;
use precinto_bench_report::results::{Machine, SyncTime};

/// Appended bytes of one synced write.
const APPEND_BYTES: usize = 4096;

/// Synced writes that are measured: a fifth of a second on most disks.
const APPENDS: usize = 200;

/// Extensions that the hot path can use: SHA-256 in hardware and the wide vectors of signature
/// checks.
const FEATURES: [&str; 4] = ["sha_ni", "avx2", "avx512ifma", "sha2"];

/// Describes this machine, the disk that holds `directory`, and the nodes' `binary`.
pub(crate) fn describe(directory: &Path, binary: &Path) -> anyhow::Result<Machine> {
    let cpu = fs::read_to_string("/proc/cpuinfo")?;
    let field = |name: &str| {
        let line = cpu.lines().find(|line| line.starts_with(name));
        line.and_then(|line| line.split_once(':')).map_or("", |(_, value)| value.trim())
    };
    let flags: Vec<&str> = field("flags").split(' ').chain(field("Features").split(' ')).collect();
    let features = FEATURES.iter().filter(|feature| flags.contains(feature));
    let memory = fs::read_to_string("/proc/meminfo")?;
    let memory_kib = memory.split_whitespace().nth(1).context("no MemTotal")?;
    let binary = binary.to_string_lossy();
    let digest = output_of("sha256sum", &[&binary]);
    let version = output_of(&binary, &["--version"]);
    Ok(Machine {
        cpu: field("model name").to_owned(),
        cores: available_parallelism()?.get(),
        cpu_features: features.map(|feature| (*feature).to_owned()).collect(),
        memory_mib: memory_kib.parse::<u64>()? / 1024,
        kernel: output_of("uname", &["-sr"]),
        disk: disk_of(directory),
        profile: profile_in(&version).unwrap_or("unknown").to_owned(),
        commit: commit_in(&version).unwrap_or("unknown").to_owned(),
        binary: digest.get(..12).with_context(|| format!("cannot hash {binary}"))?.to_owned(),
        load_average: load_average()?,
        sync: sync_time(directory)?,
    })
}

/// Returns the load average of the last minute.
pub(crate) fn load_average() -> anyhow::Result<f64> {
    let load = fs::read_to_string("/proc/loadavg")?;
    Ok(load.split(' ').next().context("no load average")?.parse()?)
}

/// Device and file system of a directory.
fn disk_of(directory: &Path) -> String {
    let text = output_of("df", &["--output=source,fstype", &directory.to_string_lossy()]);
    let line = text.lines().last().unwrap_or_default();
    line.split_whitespace().collect::<Vec<_>>().join(", ")
}

/// Returns the commit in the output of `precinto --version`.
fn commit_in(version: &str) -> Option<&str> {
    let is_commit = |word: &&str| {
        word.get(..12).is_some_and(|start| start.bytes().all(|it| it.is_ascii_hexdigit()))
    };
    version.split(|it: char| !it.is_alphanumeric() && it != '-').find(is_commit)
}

/// Returns the profile in the output of `precinto --version`.
fn profile_in(version: &str) -> Option<&str> {
    version.split_once("; profile ")?.1.strip_suffix(')')
}

/// Returns a program's standard output, or an empty string if the program cannot run.
fn output_of(program: &str, args: &[&str]) -> String {
    let output = Command::new(program).args(args).output();
    output.map_or_else(|_| String::new(), |it| String::from_utf8_lossy(&it.stdout).trim().into())
}

/// Measures the latency of synced appends to a file in `directory`.
pub(crate) fn sync_time(directory: &Path) -> anyhow::Result<SyncTime> {
    let path = directory.join("sync-time");
    let mut file = File::create(&path)?;
    let mut times = Vec::with_capacity(APPENDS);
    for _ in 0..APPENDS {
        let began = Instant::now();
        file.write_all(&[0x5a; APPEND_BYTES])?;
        file.sync_data()?;
        times.push(began.elapsed().as_secs_f64() * 1e6);
    }
    fs::remove_file(&path)?;
    times.sort_by(f64::total_cmp);
    Ok(SyncTime { p50_us: times[APPENDS / 2], p99_us: times[APPENDS * 99 / 100] })
}
