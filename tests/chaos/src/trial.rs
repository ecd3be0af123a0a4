//! One network and its rounds.

use std::{fs, sync::Arc, time::Duration};

use precinto_cluster_tests::{Author, NODES, PATIENCE, eventually};
use tokio::time::{Instant, sleep_until};

use crate::{
    clients::{ClientContext, Workload},
    erasure::{self, Erasures},
    faults::{self, FaultKinds, PlannedFault},
    history::History,
    ledger::Ledger,
    pool::Pool,
    print_progress,
    rng::Rng,
    testbed::{Capabilities, Testbed},
};

/// Number of new commits after which the network counts as recovered.
const RECOVERY_COMMITS: usize = 20;

/// Number of retained Raft entries that is so small that a node needs a snapshot after an outage.
const SHORT_LOG_ENTRIES: &str = "16";

/// The message that a node logs after it has installed a snapshot.
const SNAPSHOT_USED: &str = "a snapshot took over";

/// A network under test. Dropping the trial kills its nodes.
pub struct Trial {
    seed: u64,
    round: u64,
    kinds: FaultKinds,
    length: Duration,
    plan: Vec<PlannedFault>,
    testbed: Testbed,
    context: ClientContext,
    pool: Arc<Pool>,
    ledger: Ledger,
}

impl Trial {
    /// Creates and starts the network for `seed`. Faults begin during the first `length` of each
    /// round.
    pub async fn begin(seed: u64, capabilities: Capabilities, length: Duration) -> Trial {
        let mut rng = Rng::new(seed);
        let kinds = capabilities.kinds();
        let mut testbed = Testbed::make(capabilities).await;
        let has_short_log = rng.per_mille(500);
        if has_short_log {
            testbed.network.set_environment(&[("PRECINTO_KEEP_ENTRIES", SHORT_LOG_ENTRIES)]);
        }
        print_progress(format_args!(
            "seed {seed}: a network{}",
            if has_short_log { " that keeps a short log" } else { "" }
        ));
        testbed.network.boot_all().await;
        let author = Author::enrol(&testbed.network, NODES[0]).await;
        let pool = Pool::agree(&testbed.network).await;
        let nodes = NODES.map(|id| (id, testbed.network.client(id))).into();
        let context =
            ClientContext { nodes, author: Arc::new(author), history: Arc::new(History::new()) };
        let plan = Vec::new();
        let ledger = Ledger::default();
        Trial { seed, round: 0, kinds, length, plan, testbed, context, pool, ledger }
    }

    /// Runs one round: injects the faults, removes them, and checks the result. Panics if a check
    /// fails.
    pub async fn round(&mut self) {
        self.round += 1;
        let began = Instant::now();
        let mut rng = Rng::new(self.seed ^ (self.round << 32));
        self.plan = faults::draw(&mut rng, self.length, self.kinds);
        print_progress(format_args!("seed {} round {}", self.seed, self.round));
        for planned in &self.plan {
            print_progress(format_args!("  {planned}"));
        }
        let workload = Workload::open(self.context.clone(), self.round, &mut rng).await;
        let erasures = Erasures::begin(&self.testbed.network, self.round, self.length).await;
        let clients = workload.start_clients(&mut rng);
        let filing = self.pool.open(&self.testbed.network);
        self.inject_faults().await;
        let healed = Instant::now();
        self.await_recovery().await;
        let recovery = healed.elapsed();
        workload.settle(clients, &mut rng).await;
        workload.read_all(&mut rng).await;
        erasures.check(&self.testbed.network).await;
        let findings = self.pool.close(filing, &self.testbed.network).await;
        let calls = self.check().await;
        self.restart_and_check_disks(&mut rng).await;
        let (packets, lost) = self.testbed.packets();
        print_progress(format_args!(
            "  held: height {}, {} transactions acknowledged, {findings} findings shared, {} \
             snapshots, {lost} of {packets} packets lost so far; {calls} operations, served {:.1} s after the last fault, {:.1} s \
             in all",
            self.ledger.height(),
            self.context.history.acknowledged(),
            self.snapshots(),
            recovery.as_secs_f32(),
            began.elapsed().as_secs_f32(),
        ));
    }

    /// Returns the number of snapshots that the nodes have installed.
    fn snapshots(&self) -> usize {
        let used = |id| self.testbed.network.node(id).log().matches(SNAPSHOT_USED).count();
        NODES.into_iter().map(used).sum()
    }

    /// Begins and ends each planned fault at its scheduled time.
    async fn inject_faults(&mut self) {
        let began = Instant::now();
        let begins = self.plan.iter().enumerate().map(|(number, it)| (it.begins, number, true));
        let ends = self.plan.iter().enumerate().map(|(number, it)| (it.ends, number, false));
        let mut steps: Vec<(Duration, usize, bool)> = begins.chain(ends).collect();
        steps.sort();
        for (at, number, begin) in steps {
            sleep_until(began + at).await;
            let fault = &self.plan[number].fault;
            match begin {
                true => self.testbed.begin(number, fault, &self.context.history).await,
                false => self.testbed.end(number, fault),
            }
        }
        self.testbed.restart_exited(&self.context.history);
    }

    /// Waits until all nodes are ready and clients are served.
    async fn await_recovery(&mut self) {
        self.testbed.network.ready(&NODES).await;
        let history = &self.context.history;
        let enough = history.committed() + RECOVERY_COMMITS;
        let what = format!("{RECOVERY_COMMITS} more transactions are committed");
        eventually(&what, PATIENCE, async || (history.committed() >= enough).then_some(())).await;
    }

    /// Asserts that nothing is lost, duplicated, contradicted or out of order. Returns the number
    /// of operations checked.
    async fn check(&mut self) -> usize {
        let network = &self.testbed.network;
        let history = &self.context.history;
        self.ledger.read_new_blocks(network).await;
        history.assert_matches_ledger(self.ledger.executed());
        history.assert_linearizable()
    }

    /// Stops or kills all nodes, checks their disks, and restarts them.
    async fn restart_and_check_disks(&mut self, rng: &mut Rng) {
        let is_graceful = rng.per_mille(500);
        for id in NODES {
            self.context.history.restarted(id);
            match is_graceful {
                true => self.testbed.network.terminate(id),
                false => self.testbed.network.kill(id),
            }
        }
        for id in NODES.into_iter().filter(|_| is_graceful) {
            let status = self.testbed.network.ended(id).await;
            assert!(status.success(), "node {id} was asked to end: {status}");
        }
        erasure::flip_bits(&self.testbed.network, rng.pick(&NODES), rng);
        for id in NODES {
            self.assert_fsck_passes(id);
            self.testbed.network.boot(id);
        }
        self.testbed.network.ready(&NODES).await;
    }

    /// Asserts that a stopped node's storage passes `fsck`.
    fn assert_fsck_passes(&self, id: u64) {
        let network = &self.testbed.network;
        let mut command = network.program().command(["fsck"]);
        let examined = command.arg(network.node(id).directory()).output();
        let examined = examined.expect("the program can be started");
        let stdout = String::from_utf8_lossy(&examined.stdout);
        let stderr = String::from_utf8_lossy(&examined.stderr);
        assert!(examined.status.success(), "node {id}'s disk: {stdout}{stderr}");
    }
}

impl Drop for Trial {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            return;
        }
        let history = self.testbed.network.root().join("history");
        // Ignore a write error, because the panic has already reported the failure.
        let _ = fs::write(&history, self.context.history.text());
        print_progress(format_args!("FAILED: seed {} round {}", self.seed, self.round));
        for planned in &self.plan {
            print_progress(format_args!("  {planned}"));
        }
        print_progress(format_args!("history since the last check: {}", history.display()));
        print_progress(format_args!(
            "to repeat: make chaos ROUNDS={} SEED={}",
            self.round, self.seed
        ));
    }
}
