//! Runs one channel: creates its components, connects them, and shuts them down.

mod clients;
mod exchange;
mod health;
mod member;

use std::{
    collections::BTreeMap,
    sync::{Arc, mpsc},
    time::Duration,
};

use precinto_api::Router;
use precinto_consensus::{Input, Replica};
use precinto_core::{
    LedgerCell, LogPort, StatePort, apply::Applier as CoreApplier, attest::Attester,
    backfill::Backfill, intake::Intake, open::applied_position, pending::Pending,
    provable::Provable,
};
use precinto_execution::{Ledger as Executor, Registry};
use precinto_member::store::Siblings;
use precinto_network::{Frame, Hello, Inbox, NetworkHandle};
use precinto_protocol::{
    block::Origin, genesis::Genesis, identity::NodeId, limits::PROTOCOL_VERSION, registry::Node,
};
use precinto_storage::{ChannelDirectory, RaftLog};
use tokio::{sync::watch, time::timeout};

use super::{
    health::{disk::Disk, halt::Halt, link::Link, metrics::Metrics},
    host::{ChannelFiles, Host},
    ledger::{
        allow_list::{AllowList, ContactSender, Contacts, RegisteredNodes},
        apply::{self, Applier},
        attest::{self, Dependencies, SignatureProgress},
        boot::{self, Channel, CodeDirectory},
        endorse::{Endorser, Simulator},
        history::{Fetcher, History},
        introducer::Introducer,
        log_writer::{self, LogParts},
        modules::Modules,
        outlet::NodeOutlet,
        own_calls::OwnCalls,
        proposals::{Installer, ProposalAdvancer, RecoveryPublisher, export_configuration},
        raft::{self, RaftHandle, RaftInbox},
        reporter::{EvidenceStore, Reporter},
        sealer::{Sealer, start_signing},
        signer::NodeSigner,
        snapshots::{SnapshotState, Snapshots},
        submit::{Submitter, SubmitterParts},
        task_runner::TaskRunner,
        tlog::Tlog,
        verify,
        waiters::Waiters,
    },
    owner,
    requests::serve_requests,
    services::exchange::{Exchange, MainChannel},
    start::{KnownNodes, ledger_id, origin, replica_config, start_network, this_node},
};
use crate::node_config::{NodeConfig, RECOVERY_FILE};

/// Number of times a stopping leader tries to transfer leadership. Each attempt goes to the next
/// voter, because a voter might be unfit to lead, or might not have replied recently.
const TRANSFER_ATTEMPTS: u32 = 3;

/// Timeout of each attempt. A leadership transfer takes one round trip.
const TRANSFER_TIMEOUT: Duration = Duration::from_millis(700);

/// A running channel.
pub(super) struct RunningChannel {
    node: NodeId,
    raft: RaftHandle,
    network: NetworkHandle,
    ledger: LedgerCell,
    /// Tracks whether this node is cut off.
    link: Link,
    /// Becomes `true` when this node is retired, because its member has replaced it.
    pub(super) retired: watch::Receiver<bool>,
}

/// The state that a channel's components share.
struct Shared {
    host: Host,
    siblings: Siblings,
    genesis: Genesis,
    origin: Origin,
    node: Node,
    ledger: LedgerCell,
    pending: Arc<Pending>,
    waiters: Arc<Waiters>,
    provable: Provable,
    halt: Halt,
    link: Link,
    disk: Arc<Disk>,
    metrics: Arc<Metrics>,
    network: NetworkHandle,
    modules: Modules,
    /// Tracks which of the channel's earlier blocks each node holds.
    history: Arc<History>,
    raft: RaftHandle,
    heights: watch::Receiver<u64>,
    registered_nodes: RegisteredNodes,
}

impl RunningChannel {
    /// Starts the channel that `files` defines, and registers its metrics in `registry`. Also
    /// returns the router of the channel's HTTP API.
    pub(super) async fn start(
        files: ChannelFiles,
        host: Host,
        registry: prometheus::Registry,
    ) -> anyhow::Result<(RunningChannel, Router)> {
        let ChannelFiles { config, genesis, contacts } = files;
        // Report an unusable key immediately, not after all contracts have been compiled.
        for key in ["identity.key", "network.key", "attestation.key", "lookup.key"] {
            config.key(key)?;
        }
        let halt = Halt::open(&config.data)?;
        let metrics = Metrics::register(&registry)?;
        let disk = health::open_disk(&config)?;
        let opened = {
            let data = config.data.clone();
            let node = config.node;
            let genesis = genesis.clone();
            let tools = host.tools.clone();
            tokio::task::spawn_blocking(move || boot::open(&data, &genesis, node, &tools)).await??
        };
        let Channel { directory, raft_log, ledger, executor } = opened;
        // `open_siblings` moves the files of an earlier release into the member store. That is safe
        // only now: this process holds the ledger's lock, so no older node process still uses them.
        let siblings = member::open_siblings(&host, &config)?;
        let origin = origin(&config, &executor)?;
        let head = ledger.head().expect("an opened channel has a genesis");
        tracing::info!(height = head.block.height, "opened the ledger");

        let nodes = Registry::new(&StatePort(ledger.view())).nodes()?;
        let node = this_node(&config, &nodes, &contacts, &raft_log)?;
        metrics.set_info(&genesis.name, node.id, &node.member);
        let known_nodes = KnownNodes { node: &node, nodes: &nodes, contacts: &contacts };
        siblings.expect(member::expected_siblings(&host, &known_nodes));
        let replica_config = replica_config(&config, known_nodes, origin, &executor)?;
        let replica =
            Replica::new(replica_config, LogPort(raft_log.clone()), applied_position(&head))?;
        let (raft, raft_inbox) = raft::channel(&replica);
        raft.send_internal(Input::Protocol(Registry::new(&StatePort(ledger.view())).protocol()?));
        let hello = Hello {
            genesis: ledger_id(origin),
            // This constant is the oldest protocol version, not the active one.
            protocol_version: PROTOCOL_VERSION,
            engine_fingerprint: host.engine_fingerprint,
            node: node.id,
            storage_id: node.storage_id,
        };
        let peers = contacts.allowed_peers(&nodes, executor.membership());
        let (network, inbox) = start_network(&config, hello, peers).await?;
        let (nodes_sender, registered_nodes) = watch::channel(Arc::new(nodes));
        let (heights, height_receiver) = watch::channel(head.block.height);
        let code = Arc::new(CodeDirectory(config.code.clone()));
        let modules = Modules {
            code,
            built_in: host.built_in.clone(),
            runtime: host.tools.runtime.clone(),
            network: network.clone(),
        };
        let ledger = LedgerCell::new(ledger);
        let shared = Shared {
            history: History::new(
                node.id,
                ledger.clone(),
                registered_nodes.clone(),
                network.clone(),
            ),
            modules,
            host,
            siblings,
            genesis,
            origin,
            node,
            ledger,
            pending: Arc::default(),
            waiters: Arc::default(),
            provable: Provable::default(),
            halt,
            link: Link::new(
                head.block.time_ms,
                config.timing.election_timeout(),
                config.cut_off_max_age,
            ),
            disk,
            metrics,
            network,
            raft,
            heights: height_receiver,
            registered_nodes,
        };
        let (allow_list, contact_reports, retired) = shared.allow_list(contacts);

        let housekeeping = shared.housekeeping(&raft_log, &config);
        let fetcher = shared.fetcher(&directory);
        let snapshots = shared.start_threads(ThreadParts {
            directory,
            raft_log,
            executor,
            replica,
            raft_inbox,
            heights,
            registered_nodes: nodes_sender,
        });
        owner::spawn_task("allow list", allow_list.run());
        owner::spawn_task("introductions", shared.introducer(contact_reports.clone()).run());
        let parts = ServeParts { inbox, snapshots, config, registry, contact_reports };
        let serve_result = shared.serve(parts);
        if serve_result.is_err() {
            shared.raft.stop();
        }
        let api_router = serve_result?;
        housekeeping.start();
        owner::spawn_task("link", shared.link_watch().run());
        fetcher.start();
        shared.siblings.await_first_exchange().await;
        let running = RunningChannel {
            node: shared.node.id,
            raft: shared.raft,
            network: shared.network,
            ledger: shared.ledger,
            link: shared.link,
            retired,
        };
        Ok((running, api_router))
    }

    /// Returns the parts of this channel that additional channels need.
    pub(super) fn as_main(&self) -> MainChannel {
        MainChannel { ledger: self.ledger.clone(), link: self.link.clone() }
    }

    /// Transfers leadership, if this node leads, so that the other nodes continue without a pause.
    pub(super) async fn transfer_leadership(&self) {
        if self.raft.status().leader != Some(self.node) {
            return;
        }
        let mut status = self.raft.watch();
        for _ in 0..TRANSFER_ATTEMPTS {
            self.raft.send_internal(Input::TransferLeadership);
            let leader_changed = status.wait_for(|status| status.leader != Some(self.node));
            if timeout(TRANSFER_TIMEOUT, leader_changed).await.is_ok() {
                return;
            }
        }
        tracing::warn!("failed to transfer leadership to another node");
    }

    /// Stops the Raft thread, which causes the other owner threads to end.
    pub(super) fn stop_replica(&self) {
        self.raft.stop();
    }

    /// Stops the channel. Call it only after the channel has stopped serving clients.
    pub(super) async fn stop(self) {
        self.network.shutdown().await;
        self.stop_replica();
        let sync_task = tokio::task::spawn_blocking(move || self.ledger.get().sync());
        match sync_task.await {
            Ok(Ok(applied)) => tracing::info!(raft_index = applied.index, "stopped"),
            Ok(Err(error)) => {
                tracing::error!(%error, "failed to sync the ledger; the next start replays the Raft log")
            }
            Err(error) => {
                tracing::error!(%error, "failed to sync the ledger; the next start replays the Raft log")
            }
        }
    }
}

/// The values that move into the owner threads.
struct ThreadParts {
    directory: ChannelDirectory,
    raft_log: RaftLog,
    executor: Executor,
    replica: Replica<LogPort>,
    raft_inbox: RaftInbox,
    heights: watch::Sender<u64>,
    registered_nodes: watch::Sender<Arc<Vec<Node>>>,
}

/// The components that are needed to serve peers and clients.
struct ServeParts {
    inbox: Inbox,
    snapshots: Arc<Snapshots>,
    config: NodeConfig,
    registry: prometheus::Registry,
    contact_reports: ContactSender,
}

impl Shared {
    fn allow_list(&self, contacts: Contacts) -> (AllowList, ContactSender, watch::Receiver<bool>) {
        let handles = (self.network.clone(), self.raft.clone());
        AllowList::new(self.node.id, handles, self.registered_nodes.clone(), contacts)
    }

    fn introducer(&self, contact_reports: ContactSender) -> Introducer {
        let ledger = self.ledger.clone();
        let provable = self.provable.clone();
        let network = self.network.clone();
        let raft = self.raft.clone();
        let node = self.node.id;
        let origin = self.origin;
        Introducer { node, origin, ledger, provable, network, raft, contact_reports }
    }

    /// Starts the owner threads, and connects them as the diagram in the parent module shows.
    fn start_threads(&self, threads: ThreadParts) -> Arc<Snapshots> {
        let ThreadParts {
            directory,
            raft_log,
            executor,
            replica,
            raft_inbox,
            heights,
            registered_nodes,
        } = threads;
        let (work, work_inbox) = mpsc::channel();
        let (jobs, jobs_inbox) = mpsc::sync_channel(apply::QUEUE_CAPACITY);
        verify::start(self.host.tools.keys.clone(), work_inbox, jobs);
        let applier = Applier {
            core: CoreApplier::new(executor, self.ledger.clone(), self.provable.clone()),
            raft: self.raft.clone(),
            pending: self.pending.clone(),
            waiters: self.waiters.clone(),
            heights,
            registered_nodes,
            halt: self.halt.clone(),
            disk: self.disk.clone(),
            metrics: self.metrics.clone(),
            modules: self.modules.clone(),
            runtime: tokio::runtime::Handle::current(),
        };
        applier.start(jobs_inbox);
        let snapshots = Arc::new(Snapshots {
            directory,
            raft_log: raft_log.clone(),
            ledger: self.ledger.clone(),
            genesis: self.genesis.clone(),
            tools: self.host.tools.clone(),
            modules: self.modules.clone(),
            network: self.network.clone(),
            raft: self.raft.clone(),
            disk: self.disk.clone(),
            halt: self.halt.clone(),
            metrics: self.metrics.clone(),
            work: work.clone(),
            state: SnapshotState::default(),
        });
        let installer = snapshots.clone();
        let log = LogParts {
            log: raft_log,
            raft: self.raft.clone(),
            disk: self.disk.clone(),
            metrics: self.metrics.clone(),
        };
        let log = log_writer::start(log, move |mark| installer.install(mark));
        raft_inbox.start(
            replica,
            NodeOutlet {
                network: self.network.clone(),
                log,
                work,
                snapshots: snapshots.clone(),
                metrics: self.metrics.clone(),
                runtime: tokio::runtime::Handle::current(),
                node: self.node.id,
                ledger: self.ledger.clone(),
                halt: self.halt.clone(),
                nodes: self.registered_nodes.clone(),
                alarm_logged_at: BTreeMap::new(),
            },
        );
        snapshots
    }

    /// Starts serving peers, and returns the router of the HTTP API.
    fn serve(&self, parts: ServeParts) -> anyhow::Result<Router> {
        let ServeParts { inbox, snapshots, config, registry, contact_reports } = parts;
        let submitter = self.submitter();
        let endorser = self.endorser(&config)?;
        let calls = OwnCalls {
            signer: Arc::new(self.signer(&config)?),
            ledger: self.ledger.clone(),
            submitter: submitter.clone(),
        };
        let exchange = self.start_exchange(&config, calls.clone())?;
        self.start_replication(&config, exchange.clone())?;
        let tlog = self.start_tlog(&config)?;
        let handlers = (&submitter, &endorser, &exchange, &tlog);
        let gossip = self.serve_peers(inbox, handlers, snapshots);
        let signature_progress = self.start_attestation(gossip, contact_reports, &config)?;
        let evidence_store = self.start_governance_tasks(&config, calls);
        let signatures = clients::Signatures { signature_progress, evidence_store };
        self.api_router(&config, (submitter, endorser), (registry, signatures), (exchange, tlog))
    }

    /// Starts the governance tasks that this node runs automatically for the channel. Returns a
    /// receiver for the evidence store.
    fn start_governance_tasks(
        &self,
        config: &NodeConfig,
        calls: OwnCalls,
    ) -> watch::Receiver<EvidenceStore> {
        let node = self.node.id;
        let ledger = self.ledger.clone();
        let installer = Installer {
            node,
            ledger: ledger.clone(),
            modules: self.modules.clone(),
            calls: calls.clone(),
        };
        owner::spawn_task("installations", installer.run());
        let member = self.node.member.clone();
        owner::spawn_task("signing", start_signing(member, calls.clone()));
        owner::spawn_task(
            "configuration",
            export_configuration(ledger, self.node.member.clone(), config.data.clone()),
        );
        let runner = Arc::new(TaskRunner {
            node: self.node.id,
            calls,
            ledger: self.ledger.clone(),
            raft: self.raft.clone(),
        });
        let sealer = Sealer { provable: self.provable.clone() };
        owner::spawn_task("seals", runner.clone().run(sealer));
        owner::spawn_task("proposals", runner.clone().run(ProposalAdvancer));
        let recovery_publisher = RecoveryPublisher(config.contacts.with_file_name(RECOVERY_FILE));
        owner::spawn_task("recovery", runner.clone().run(recovery_publisher));
        let (evidence_store, receiver) = watch::channel(EvidenceStore::default());
        let reporter = Reporter {
            channel: self.origin.channel,
            nodes: self.registered_nodes.clone(),
            directory: config.data.join("evidence"),
            evidence_store,
            metrics: self.metrics.clone(),
        };
        owner::spawn_task("reports", runner.run(reporter));
        receiver
    }

    fn simulator(&self) -> Simulator {
        Simulator {
            channel: self.origin.channel,
            ledger: self.ledger.clone(),
            provable: self.provable.clone(),
            tools: self.host.tools.clone(),
        }
    }

    fn signer(&self, config: &NodeConfig) -> anyhow::Result<NodeSigner> {
        let identity = config.signing_key("identity.key")?;
        Ok(NodeSigner::new(self.origin.channel, identity))
    }

    fn endorser(&self, config: &NodeConfig) -> anyhow::Result<Endorser> {
        let key = config.signing_key("identity.key")?;
        Ok(Endorser::new(
            self.simulator(),
            (key, config.endorsement.clone()),
            self.siblings.clone(),
            (self.heights.clone(), self.raft.clone()),
            self.halt.clone(),
            self.metrics.clone(),
        ))
    }

    fn submitter(&self) -> Submitter {
        let intake = Intake::new(
            self.node.id,
            self.origin.channel,
            (self.ledger.clone(), self.provable.clone()),
            self.host.tools.keys.clone(),
            self.pending.clone(),
        );
        Submitter::new(SubmitterParts {
            intake,
            waiters: self.waiters.clone(),
            halt: self.halt.clone(),
            raft: self.raft.clone(),
            network: self.network.clone(),
            metrics: self.metrics.clone(),
        })
    }

    /// Starts the tasks that serve peers. Returns the gossip frames, which the caller must handle.
    fn serve_peers(
        &self,
        inbox: Inbox,
        (submitter, endorser, exchange, tlog): (&Submitter, &Endorser, &Arc<Exchange>, &Arc<Tlog>),
        snapshots: Arc<Snapshots>,
    ) -> tokio::sync::mpsc::Receiver<Frame> {
        let Inbox { raft, gossip, requests, snapshots: snapshot_requests, mut events } = inbox;
        owner::spawn_task("raft inbox", forward_to_raft(raft, self.raft.clone()));
        owner::spawn_task(
            "requests",
            serve_requests(
                requests,
                submitter.clone(),
                endorser.clone(),
                exchange.clone(),
                tlog.clone(),
                self.modules.clone(),
                self.history.clone(),
            ),
        );
        owner::spawn_task("snapshots", snapshots.serve(snapshot_requests));
        owner::spawn_task("resend", submitter.clone().resend());
        let replica = self.raft.clone();
        owner::spawn_task("peer events", async move {
            while let Some(event) = events.recv().await {
                tracing::info!(?event, "peer");
                if let precinto_network::PeerEvent::Unreachable(node) = event {
                    replica.send_internal(Input::Unreachable(node));
                }
            }
        });
        gossip
    }

    /// Starts attestation, and returns a receiver for the progress of the members' signatures.
    fn start_attestation(
        &self,
        gossip: tokio::sync::mpsc::Receiver<Frame>,
        contact_reports: ContactSender,
        config: &NodeConfig,
    ) -> anyhow::Result<watch::Receiver<SignatureProgress>> {
        let attester = Attester {
            node: self.node.id,
            member: self.node.member.clone(),
            origin: self.origin,
            key: config.signing_key("attestation.key")?,
            ledger: self.ledger.clone(),
            provable: self.provable.clone(),
        };
        let (sender, signature_progress) = watch::channel(SignatureProgress::default());
        let deps = Dependencies {
            nodes: self.registered_nodes.clone(),
            contact_reports,
            network: self.network.clone(),
            signature_progress: sender,
            halt: self.halt.clone(),
            metrics: self.metrics.clone(),
        };
        let run = attest::run(attester, deps, self.heights.clone(), gossip);
        owner::spawn_task("attestation", run);
        owner::spawn_task("clocks", self.clock_monitor().run());
        Ok(signature_progress)
    }

    fn fetcher(&self, directory: &ChannelDirectory) -> Fetcher {
        Fetcher {
            history: self.history.clone(),
            backfill: Backfill::new(
                directory.clone(),
                self.genesis.clone(),
                self.host.tools.clone(),
            ),
            modules: self.modules.clone(),
            raft: self.raft.clone(),
            halt: self.halt.clone(),
            disk: self.disk.clone(),
            metrics: self.metrics.clone(),
            runtime: tokio::runtime::Handle::current(),
        }
    }
}

async fn forward_to_raft(mut frames: tokio::sync::mpsc::Receiver<Frame>, raft: RaftHandle) {
    while let Some(frame) = frames.recv().await {
        let input = Input::Message { from: frame.from, bytes: frame.bytes.to_vec() };
        // Drop the message if the queue is full. Raft tolerates lost messages and retransmits them.
        let _ = raft.send_external(input);
    }
}
