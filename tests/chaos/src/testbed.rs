//! Injects faults into a network, and removes them.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs::{self, File},
    io::{ErrorKind, Write},
    path::{Path, PathBuf},
    process::Command,
    sync::Arc,
    time::Duration,
};

use precinto_cluster_tests::{NODES, Network, VOTERS};
use rustix::mount::{MountFlags, UnmountFlags, mount, unmount};
use tokio::time::timeout;

use crate::{
    faults::{Fault, FaultKinds, Target},
    history::History,
    links::{self, Links, Rule},
    print_progress,
};

/// Size of a voter's disk: enough for two databases with preallocated logs, the reserve, and ten
/// rounds.
const DISK: &std::ffi::CStr = c"size=512m";

/// Configures the smallest allowed reserve, so that the in-memory disks can be small.
const RESERVE: (&str, &str) = ("# reserve_mib = 256", "reserve_mib = 64");

/// Name of the file that fills a disk.
const FILLER: &str = "filler";

/// Time limit for the status request that finds the leader.
const STATUS_TIMEOUT: Duration = Duration::from_millis(300);

/// The optional fault injection that this machine supports. Process and clock faults are always
/// available.
#[derive(Clone, Default)]
pub struct Capabilities {
    /// Links that may have faults. One network uses them at a time.
    pub links: Option<Arc<Links>>,
    /// Whether disks can be made that are small enough to be filled.
    pub disks: bool,
}

impl Capabilities {
    /// Returns the kinds of fault that can be injected.
    pub fn kinds(&self) -> FaultKinds {
        FaultKinds { links: self.links.is_some(), disks: self.disks }
    }
}

/// A network with its active faults.
pub struct Testbed {
    /// The network.
    pub network: Network,
    links: Option<Arc<Links>>,
    /// The voters' data directories, if each is mounted as a separate disk.
    disks: BTreeMap<u64, PathBuf>,
    down: BTreeSet<u64>,
    frozen: BTreeSet<u64>,
    full: BTreeSet<u64>,
    /// The nodes whose disk was full at some time in this round.
    filled: BTreeSet<u64>,
    /// The active link rules, by fault number.
    rules: BTreeMap<usize, Vec<Rule>>,
    targets: BTreeMap<usize, Vec<u64>>,
}

impl Testbed {
    /// Creates a network that is prepared for fault injection. No node is started.
    pub async fn make(capabilities: Capabilities) -> Testbed {
        let Capabilities { links, disks: small_disks } = capabilities;
        let mut network = match &links {
            Some(_) => Network::make_at(links::address).await,
            None => Network::make().await,
        };
        if let Some(links) = &links {
            for id in NODES {
                network.run_within(id, links.command(id));
            }
        }
        let mut disks = BTreeMap::new();
        for id in VOTERS.into_iter().filter(|_| small_disks) {
            let node = network.node(id);
            node.configure(RESERVE.0, RESERVE.1);
            let data = node.directory().join("data");
            move_to_disk(&data);
            disks.insert(id, data);
        }
        Testbed {
            network,
            links,
            disks,
            down: BTreeSet::new(),
            frozen: BTreeSet::new(),
            full: BTreeSet::new(),
            filled: BTreeSet::new(),
            rules: BTreeMap::new(),
            targets: BTreeMap::new(),
        }
    }

    /// Returns the numbers of packets sent and dropped on the simulated links.
    pub fn packets(&self) -> (u64, u64) {
        self.links.as_ref().map_or((0, 0), |links| links.packets())
    }

    /// Begins fault `number` of the round.
    pub async fn begin(&mut self, number: usize, fault: &Fault, history: &History) {
        let targets = match fault {
            Fault::Kill(target)
            | Fault::Freeze(target)
            | Fault::Restart(target)
            | Fault::FullDisk(target)
            | Fault::ClockOff(target, _) => self.resolve(target).await,
            Fault::Links(_) => Vec::new(),
        };
        for &id in &targets {
            match fault {
                Fault::Kill(_) => self.kill(id, history),
                Fault::Freeze(_) => self.freeze(id),
                Fault::Restart(_) => self.restart(id, history).await,
                Fault::FullDisk(_) => self.fill(id).await,
                Fault::ClockOff(_, ms) => self.network.node(id).shift_clock(*ms),
                Fault::Links(_) => {}
            }
        }
        if let Fault::Links(rules) = fault {
            self.rules.insert(number, rules.clone());
            self.apply_rules();
        }
        self.targets.insert(number, targets);
    }

    /// Ends fault `number` of the round.
    pub fn end(&mut self, number: usize, fault: &Fault) {
        for id in self.targets.remove(&number).unwrap_or_default() {
            match fault {
                Fault::Kill(_) => self.boot_if_down(id),
                Fault::Freeze(_) => self.thaw(id),
                Fault::FullDisk(_) => self.free(id),
                Fault::ClockOff(..) => self.network.node(id).shift_clock(0),
                Fault::Restart(_) | Fault::Links(_) => {}
            }
        }
        if self.rules.remove(&number).is_some() {
            self.apply_rules();
        }
    }

    /// Restarts the nodes that exited, and asserts that each of them had a full disk.
    pub fn restart_exited(&mut self, history: &History) {
        for id in NODES {
            if self.network.runs(id) {
                continue;
            }
            assert!(self.filled.contains(&id), "node {id} ended by itself");
            print_progress(format_args!("node {id} ended on its full disk, and starts again"));
            history.restarted(id);
            self.network.kill(id);
            self.network.boot(id);
        }
        self.filled.clear();
    }

    async fn resolve(&self, target: &Target) -> Vec<u64> {
        match target {
            Target::Nodes(nodes) => nodes.clone(),
            Target::Leader => vec![self.leader().await.unwrap_or(VOTERS[0])],
        }
    }

    async fn leader(&self) -> Option<u64> {
        for id in self.network.running() {
            let client = self.network.client(id);
            let response = timeout(STATUS_TIMEOUT, client.status()).await;
            if let Ok(Ok(status)) = response
                && status.leader.is_some()
            {
                return status.leader;
            }
        }
        None
    }

    fn kill(&mut self, id: u64, history: &History) {
        history.restarted(id);
        self.network.kill(id);
        self.frozen.remove(&id);
        self.down.insert(id);
    }

    fn boot_if_down(&mut self, id: u64) {
        if self.down.remove(&id) {
            self.network.boot(id);
        }
    }

    fn freeze(&mut self, id: u64) {
        if self.network.runs(id) && self.frozen.insert(id) {
            self.network.freeze(id);
        }
    }

    fn thaw(&mut self, id: u64) {
        if self.frozen.remove(&id) {
            self.network.thaw(id);
        }
    }

    async fn restart(&mut self, id: u64, history: &History) {
        if self.frozen.contains(&id) || !self.network.runs(id) {
            return;
        }
        // A starting node has no signal handler yet, so SIGTERM would kill it.
        if self.network.client(id).readiness().await.is_err() {
            return;
        }
        history.restarted(id);
        self.network.terminate(id);
        let status = self.network.ended(id).await;
        let excused = self.filled.contains(&id);
        assert!(excused || status.success(), "node {id} was asked to end: {status}");
        self.network.boot(id);
    }

    async fn fill(&mut self, id: u64) {
        if !self.full.insert(id) {
            return;
        }
        self.filled.insert(id);
        let file = self.filler(id);
        let filled = tokio::task::spawn_blocking(move || fill(&file)).await;
        filled.expect("filling a disk does not panic");
    }

    fn free(&mut self, id: u64) {
        if self.full.remove(&id) {
            fs::remove_file(self.filler(id)).expect("the disk was filled with it");
        }
    }

    fn filler(&self, id: u64) -> PathBuf {
        self.disks[&id].join(FILLER)
    }

    fn apply_rules(&self) {
        let links = self.links.as_ref().expect("links have faults where there are links");
        links.set(self.rules.values().flatten().cloned().collect());
    }

    /// Copies the voters' in-memory disks to directories that outlive this process.
    fn keep_disks(&self) {
        for data in self.disks.values() {
            let _ = fs::remove_file(data.join(FILLER));
            let kept = data.with_extension("kept");
            if !copy(data, &kept) {
                print_progress(format_args!("{} could not be kept", data.display()));
            }
        }
    }
}

impl Drop for Testbed {
    fn drop(&mut self) {
        for id in NODES {
            self.network.kill(id);
        }
        if let Some(links) = &self.links {
            links.set(Vec::new());
        }
        if std::thread::panicking() {
            self.keep_disks();
        }
        for data in self.disks.values() {
            // A mounted disk prevents removal of the network's directory. `drop` cannot report an
            // error.
            let _ = unmount(data, UnmountFlags::DETACH);
        }
    }
}

/// Moves a data directory's contents to a new in-memory disk, mounted at the same path.
fn move_to_disk(data: &Path) {
    let before = data.with_extension("before");
    assert!(copy(data, &before), "{} is copied", data.display());
    let mounted = mount("tmpfs", data, "tmpfs", MountFlags::empty(), DISK);
    mounted.expect("file systems can be mounted here: it was tried");
    assert!(copy(&before.join("."), data), "{} is copied", before.display());
    fs::remove_dir_all(&before).expect("the directory is ours");
}

/// Copies a directory, and returns whether the copy succeeded.
fn copy(from: &Path, to: &Path) -> bool {
    let copied = Command::new("cp").args(["-a", "--sparse=always"]).arg(from).arg(to).status();
    copied.is_ok_and(|status| status.success())
}

/// Writes to `file` until the disk is full.
fn fill(file: &Path) {
    let mut file = File::create(file).expect("the disk is there");
    let bytes = vec![7; 256 * 1024];
    loop {
        match file.write_all(&bytes) {
            Ok(()) => {}
            Err(error) if error.kind() == ErrorKind::StorageFull => return,
            Err(error) => panic!("filling a disk: {error}"),
        }
    }
}
