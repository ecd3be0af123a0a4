//! A test network in a temporary directory.

use std::{
    collections::BTreeMap,
    ffi::OsString,
    net::Ipv4Addr,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::ExitStatus,
    sync::atomic::{AtomicU8, Ordering},
    time::Duration,
};

use precinto_client::{Client, ProofOf, types::NodeStatus};
use precinto_protocol::{cbor, genesis::Genesis};
use rustix::process::Signal;
use tempfile::TempDir;
use tokio::sync::{Semaphore, SemaphorePermit};

use crate::{
    node::Node,
    program::{Program, contracts, network_configs, shared_modules},
    wait::eventually,
};

/// The default network configuration of the tests, because users run it first.
const DEVELOPMENT: &str = "dev";

/// All nodes of the development network.
pub const NODES: [u64; 4] = [1, 2, 3, 4];

/// The voters of the development network.
pub const VOTERS: [u64; 3] = [1, 2, 3];

/// The learner of the development network.
pub const LEARNER: u64 = 4;

/// The id, the name and the country of each member of [`Network::make_small`].
const SMALL_MEMBERS: [[&str; 3]; 2] = [["uy-dna", "Uruguay", "UY"], ["br-rfb", "Brazil", "BR"]];

/// Maximum number of concurrent networks in one process. Two cores can run this many networks of
/// four mostly idle nodes without election timeouts.
pub const MAX_NETWORKS: usize = 3;

static SLOTS: Semaphore = Semaphore::const_new(MAX_NETWORKS);

/// A reporting period so long that it never ends. By default, nodes notarize their access reports
/// every full hour, which would disturb tests that count blocks or transactions.
const NO_ACCESS_REPORTS: (&str, u64) = ("reading-period-ms", 1_000_000_000_000_000);

/// Time limit for nodes to start, elect a leader and respond. The first start compiles the
/// contracts, which can take four nodes on a busy machine more than a minute.
const READY_WITHIN: Duration = Duration::from_secs(180);

/// A network. Dropping it kills its nodes.
#[derive(Debug)]
pub struct Network {
    nodes: BTreeMap<u64, Node>,
    genesis: Genesis,
    program: Program,
    environment: Vec<(String, String)>,
    address: Ipv4Addr,
    directory: Option<TempDir>,
    home: PathBuf,
    _slot: SemaphorePermit<'static>,
}

impl Network {
    /// Starts the development network, and waits until its nodes are ready.
    pub async fn start() -> Network {
        Self::start_with(&[]).await
    }

    /// Starts the development network without its learner, which saves a quarter of the processor
    /// time. A proof then needs all three voters.
    pub async fn start_voters() -> Network {
        let mut network = Self::make().await;
        network.nodes.remove(&LEARNER);
        network.boot_all().await;
        network
    }

    /// Starts the development network with variables in the environment of every node.
    pub async fn start_with(environment: &[(&str, &str)]) -> Network {
        let mut network = Self::make().await;
        network.set_environment(environment);
        network.boot_all().await;
        network
    }

    /// Starts the development network with another election timeout. The first election takes at
    /// least that long.
    pub async fn start_with_election_timeout(timeout: Duration) -> Network {
        let mut network = Self::make().await;
        let setting = format!("election_timeout_ms = {}", timeout.as_millis());
        for node in network.nodes.values() {
            node.configure("# election_timeout_ms = 1000", &setting);
        }
        network.boot_all().await;
        network
    }

    /// Sets variables in the environment of every node, from its next start on.
    pub fn set_environment(&mut self, environment: &[(&str, &str)]) {
        let owned = |(name, value): &(&str, &str)| ((*name).to_owned(), (*value).to_owned());
        self.environment = environment.iter().map(owned).collect();
    }

    /// Starts the development network with additional channel parameters.
    pub async fn start_with_parameters(parameters: &[(&str, u64)]) -> Network {
        let mut network = Self::make_with_parameters(parameters).await;
        network.boot_all().await;
        network
    }

    /// Creates the development network with additional channel parameters. No node is started.
    pub async fn make_with_parameters(parameters: &[(&str, u64)]) -> Network {
        let address = own_address();
        Self::make_with(DEVELOPMENT, parameters, |_| address).await
    }

    /// Creates the development network. No node is started.
    pub async fn make() -> Network {
        Self::make_of(DEVELOPMENT).await
    }

    /// Creates the network of `network-configs/<name>.toml`. `name` may also be the path of another
    /// network file. No node is started.
    pub async fn make_of(name: &str) -> Network {
        Self::make_of_with_parameters(name, &[]).await
    }

    /// Creates a network of one or two members, each with one node. The contracts and parameters
    /// are those of the development network. No node is started.
    pub async fn make_small(members: usize) -> Network {
        let shipped = std::fs::read_to_string(network_configs().join("dev.toml"))
            .expect("a network that ships");
        let mut rules =
            shipped[shipped.find("\n[contracts.").expect("a network has contracts")..].to_owned();
        if members == 1 {
            let tables = "\n[contracts.reference-tables]\n";
            let policies =
                "publish-common = \"owner.supervisor\"\nwithdraw-common = \"owner.supervisor\"\n";
            rules = rules.replace(tables, &format!("{tables}{policies}"));
            rules = rules.replace("attest-members = 2", "attest-members = 1");
        }
        let mut config = String::from("name = \"small\"\n");
        for (node, [id, name, country]) in (1..).zip(&SMALL_MEMBERS[..members]) {
            config += &format!(
                "[[members]]\nid = {id:?}\nname = {name:?}\ncountry = {country:?}\n\
                 [[nodes]]\nid = {node}\nmember = {id:?}\nrole = \"voter\"\n\
                 p2p = \"127.0.0.1:770{node}\"\napi = \"127.0.0.1:870{node}\"\n"
            );
        }
        let file = tempfile::NamedTempFile::with_suffix(".toml").expect("a temporary file");
        std::fs::write(&file, config + &rules).expect("the file is ours");
        Self::make_of(&file.path().to_string_lossy()).await
    }

    /// Like [`Network::make_of`], with additional channel parameters.
    pub async fn make_of_with_parameters(name: &str, parameters: &[(&str, u64)]) -> Network {
        let address = own_address();
        Self::make_with(name, parameters, |_| address).await
    }

    /// Creates the development network with a separate address for each node. No node is started.
    pub async fn make_at(address: impl Fn(u64) -> Ipv4Addr) -> Network {
        Self::make_with(DEVELOPMENT, &[], address).await
    }

    async fn make_with(
        name: &str,
        parameters: &[(&str, u64)],
        address: impl Fn(u64) -> Ipv4Addr,
    ) -> Network {
        let init =
            |program: &Program, root: &Path| Self::init(program, root, name, parameters, &address);
        Self::make_in(address(VOTERS[0]), init).await
    }

    /// Returns the network that `found` creates, with no node running. `found` gets the binary, an
    /// empty directory and the network's loopback address, and returns a member's network
    /// directory, which becomes [`Network::directory`]. The other members' nodes are added with
    /// [`Network::adopt`].
    pub async fn founded_by(found: impl FnOnce(&Program, &Path, Ipv4Addr) -> PathBuf) -> Network {
        let address = own_address();
        Self::make_in(address, |program, root| found(program, root, address)).await
    }

    /// Runs `network init` in `root`, and returns the network directory.
    fn init(
        program: &Program,
        root: &Path,
        name: &str,
        parameters: &[(&str, u64)],
        address: impl Fn(u64) -> Ipv4Addr,
    ) -> PathBuf {
        let config = network_configs().join(name).with_extension("toml");
        let config = std::fs::read_to_string(config).expect("a network that ships");
        let file = root.join("network.toml");
        let mut config = with_addresses(&config, &address);
        // The file ends with the table of parameters.
        let default =
            Some(&NO_ACCESS_REPORTS).filter(|it| parameters.iter().all(|set| set.0 != it.0));
        for (name, value) in parameters.iter().chain(default) {
            config += &format!("{name} = {value}\n");
        }
        std::fs::write(&file, config).expect("the directory is ours");
        let network = root.join("network");
        let made = program
            .command(["network", "init", "--dir"])
            .arg(&network)
            .arg("--config")
            .arg(&file)
            .arg("--contracts")
            .arg(contracts())
            .output()
            .expect("the program can be started");
        assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
        network
    }

    async fn make_in(
        address: Ipv4Addr,
        create: impl FnOnce(&Program, &Path) -> PathBuf,
    ) -> Network {
        let slot = SLOTS.acquire().await.expect("the semaphore is never closed");
        let directory = TempDir::with_prefix("precinto-").expect("a temporary directory");
        let program = Program::find();
        let network = create(&program, directory.path());
        let genesis = std::fs::read(network.join("genesis.cbor")).expect("a network's genesis");
        let genesis: Genesis = cbor::decode(&genesis).expect("a genesis file holds a genesis");
        let mut nodes = BTreeMap::new();
        for entry in &genesis.nodes {
            let node = network.join("nodes").join(entry.id.to_string());
            if node.exists() {
                share_compiled_contracts(&node);
                nodes.insert(entry.id, Node::new(node));
            }
        }
        Network {
            nodes,
            genesis,
            program,
            environment: Vec::new(),
            address,
            home: network,
            directory: Some(directory),
            _slot: slot,
        }
    }

    /// Replaces the binary. A running node keeps the old one until its next start.
    pub fn upgrade_to(&mut self, binary: PathBuf) {
        self.program = Program { path: binary };
    }

    /// Starts every node and waits until all are ready and connected to each other.
    pub async fn boot_all(&mut self) {
        let ids = self.ids();
        for &id in &ids {
            self.boot(id);
        }
        self.ready(&ids).await;
        for &id in &ids {
            self.connected(id, &ids).await;
        }
    }

    /// Waits until node `id` is connected to all nodes in `to`.
    pub async fn connected(&self, id: u64, to: &[u64]) {
        let client = self.client(id);
        eventually(&format!("node {id} is connected to {to:?}"), READY_WITHIN, async || {
            let nodes = client.nodes().await.ok()?.nodes;
            let open = |id: &u64| nodes.iter().any(|node| node.id == *id && node.connected);
            to.iter().all(open).then_some(())
        })
        .await;
    }

    /// Returns the ids of the nodes.
    pub fn ids(&self) -> Vec<u64> {
        self.nodes.keys().copied().collect()
    }

    /// Returns the network's genesis.
    pub fn genesis(&self) -> &Genesis {
        &self.genesis
    }

    /// The member that runs a node.
    pub fn member(&self, id: u64) -> &str {
        let node = self.genesis.nodes.iter().find(|node| node.id == id);
        &node.expect("one of its nodes").member
    }

    /// The network's directory, as `precinto --dir` takes it.
    pub fn directory(&self) -> PathBuf {
        self.home.clone()
    }

    /// Adds the node in `directory`, without starting it.
    pub fn adopt(&mut self, id: u64, directory: PathBuf) {
        share_compiled_contracts(&directory);
        self.nodes.insert(id, Node::new(directory));
    }

    /// Returns the address that the nodes share, or the first node's address if they differ.
    pub fn address(&self) -> Ipv4Addr {
        self.address
    }

    /// Returns the temporary directory, in which a test may create its own files.
    pub fn root(&self) -> &Path {
        self.directory.as_ref().expect("it is taken on drop alone").path()
    }

    /// Returns the binary that the nodes run.
    pub fn program(&self) -> &Program {
        &self.program
    }

    /// Returns the node with this id, which must be in [`Network::ids`].
    pub fn node(&self, id: u64) -> &Node {
        &self.nodes[&id]
    }

    fn node_mut(&mut self, id: u64) -> &mut Node {
        self.nodes.get_mut(&id).expect("one of its nodes")
    }

    /// The nodes that were started and neither killed nor stopped since.
    pub fn running(&self) -> impl Iterator<Item = u64> {
        self.nodes.iter().filter(|(_, node)| node.is_started()).map(|(id, _)| *id)
    }

    /// Whether a node's process is alive. Unlike [`Network::running`], this detects an unexpected
    /// exit.
    pub fn runs(&mut self, id: u64) -> bool {
        self.node_mut(id).runs()
    }

    /// Returns a client with the token of a node's `officer` account.
    pub fn client(&self, id: u64) -> Client {
        self.node(id).client("officer")
    }

    /// Puts a node's data and vault on a separate disk of `mib` MiB, from its next start on.
    pub fn use_small_disk(&mut self, id: u64, mib: u64) {
        self.node_mut(id).use_small_disk(mib);
    }

    /// Sets a command prefix, such as `nsenter --net=FILE`, for a node's later starts. The command
    /// must `exec` the node, because signals go to the command's process.
    pub fn run_within(&mut self, id: u64, command: Vec<OsString>) {
        self.node_mut(id).run_within(command);
    }

    /// Starts the process of a node.
    pub fn boot(&mut self, id: u64) {
        let Network { nodes, program, environment, .. } = self;
        nodes.get_mut(&id).expect("one of its nodes").start(program, environment);
    }

    /// Kills a node (SIGKILL).
    pub fn kill(&mut self, id: u64) {
        self.node_mut(id).kill();
    }

    /// Asks a node to stop (SIGTERM), without waiting.
    pub fn terminate(&self, id: u64) {
        self.node(id).signal(Signal::TERM);
    }

    /// Suspends a node (SIGSTOP), to simulate a long pause of its machine.
    pub fn freeze(&self, id: u64) {
        self.node(id).signal(Signal::STOP);
    }

    /// Resumes a suspended node.
    pub fn thaw(&self, id: u64) {
        self.node(id).signal(Signal::CONT);
    }

    /// Waits until a node's process exits.
    pub async fn ended(&mut self, id: u64) -> ExitStatus {
        self.node_mut(id).ended().await
    }

    /// Waits until these nodes are ready.
    pub async fn ready(&mut self, ids: &[u64]) {
        for &id in ids {
            let client = self.client(id);
            let node = self.node_mut(id);
            let started = std::time::Instant::now();
            eventually(&format!("node {id} is ready"), READY_WITHIN, async || {
                assert!(node.runs(), "node {id} ended by itself");
                let readiness = client.readiness().await;
                let is_ready = readiness.as_ref().is_ok_and(|answer| answer.ready);
                assert!(is_ready || started.elapsed() < READY_WITHIN, "node {id}: {readiness:?}");
                is_ready.then_some(())
            })
            .await;
        }
    }

    /// The status of a node that runs.
    pub async fn status(&self, id: u64) -> NodeStatus {
        let answer = self.client(id).status().await;
        answer.unwrap_or_else(|error| panic!("node {id} gives no status: {error}"))
    }

    /// Waits until one of `ids` reports itself as the leader, and returns its id.
    pub async fn leader_among(&self, ids: &[u64]) -> u64 {
        let clients: Vec<_> = ids.iter().map(|&id| (id, self.client(id))).collect();
        eventually(&format!("one of {ids:?} leads"), READY_WITHIN, async || {
            for (id, client) in &clients {
                if client.status().await.is_ok_and(|status| status.leader == Some(*id)) {
                    return Some(*id);
                }
            }
            None
        })
        .await
    }

    /// Waits until a node has executed block `height`.
    pub async fn reached(&self, id: u64, height: u64) {
        let client = self.client(id);
        let what = format!("node {id} reaches height {height}");
        eventually(&what, READY_WITHIN, async || {
            client.status().await.is_ok_and(|s| s.as_of.height >= height).then_some(())
        })
        .await;
    }

    /// Waits until a node can prove a transaction. Until then, the node's other proofs may show an
    /// older state.
    pub async fn proves(&self, id: u64, transaction: &str) {
        let client = self.client(id);
        eventually(&format!("node {id} proves {transaction}"), READY_WITHIN, async || {
            client.proof_with(ProofOf::Transaction(transaction), &Default::default()).await.ok()
        })
        .await;
    }
}

impl Drop for Network {
    fn drop(&mut self) {
        for node in self.nodes.values_mut() {
            node.kill();
        }
        if std::thread::panicking() {
            self.report();
        }
    }
}

impl Network {
    fn report(&mut self) {
        let directory = self.directory.take().map(TempDir::keep);
        for (id, node) in &self.nodes {
            eprintln!("--- node {id} at {}, end of its log:\n{}", node.url(), node.log_tail());
        }
        eprintln!("--- the network is kept in {}", directory.unwrap_or_default().display());
    }
}

/// A network file with the nodes at these addresses instead of `127.0.0.1`.
fn with_addresses(config: &str, address: impl Fn(u64) -> Ipv4Addr) -> String {
    let mut node = VOTERS[0];
    let mut text = String::new();
    for line in config.lines() {
        // Members' ids are quoted strings, so they do not parse as numbers.
        let id = line.strip_prefix("id = ").and_then(|id| id.parse().ok());
        node = id.unwrap_or(node);
        text += &line.replace("127.0.0.1", &address(node).to_string());
        text.push('\n');
    }
    text
}

/// Returns a loopback address that is unique to this process and network. All of 127.0.0.0/8 is
/// local.
fn own_address() -> Ipv4Addr {
    static NEXT: AtomicU8 = AtomicU8::new(1);
    let [.., high, low] = std::process::id().to_be_bytes();
    Ipv4Addr::new(127, high, low, NEXT.fetch_add(1, Ordering::Relaxed))
}

/// Links a node that has not run yet to the shared compiled contracts.
fn share_compiled_contracts(directory: &Path) {
    if directory.join("data/modules").exists() {
        return;
    }
    let shared = shared_modules();
    std::fs::create_dir_all(&shared).expect("the build's directory can be written");
    std::fs::create_dir_all(directory.join("data")).expect("the directory is ours");
    symlink(&shared, directory.join("data/modules")).expect("a new node has compiled nothing");
}
