//! The node's process: the channel `main`, additional channels, and the state that they share.
//!
//! An additional channel is a directory `channels/<name>` with the same layout as the node's
//! directory. It has its own configuration, genesis, keys, ledger, vault, peers and threads. The
//! host opens a channel when its directory appears, and closes it when the node leaves it. A
//! channel that fails to open, has no leader or is halted does not affect the others, but an error
//! that ends the process ends all channels.

use std::{
    collections::BTreeSet,
    fs,
    path::Path,
    pin::pin,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use anyhow::{Context, ensure};
use futures::future::{LocalBoxFuture, join_all};
use precinto_api::{
    ChannelRegistry, ChannelStates, Channels, Outbound, Pages, Router, Sso, Tls, with_pages,
};
use precinto_core::open::Tools;
use precinto_execution::CodeSource;
use precinto_member::{accounts::Accounts, audit::Trail, store::MemberStore};
use precinto_protocol::{
    cbor, genesis::Genesis, governance::Configuration, hash::Hash, identity::MemberId,
};
use tokio::{
    join,
    runtime::{Builder, Runtime},
    signal::unix::{SignalKind, signal},
    sync::{oneshot, watch},
    task::spawn_blocking,
    time::interval,
};
use tracing::Instrument;

use super::{
    clients::HttpServer,
    ledger::{
        allow_list::Contacts,
        boot::{self, CodeDirectory},
    },
    owner,
    run::RunningChannel,
    services::exchange::MainChannel,
};
use crate::{
    built_in::{BuiltInContracts, ContractFiles},
    genesis::read_genesis,
    joined,
    logging::{self, LogFormat, NodeLabels},
    node_config::{
        CONFIGURATION_FILE, LEAVING_FILE, NODE_FILE, NodeConfig, SSO_KEY_FILE, is_channel_name,
    },
};

/// Maximum number of additional channels. Each channel has a thread that executes blocks. The
/// contract engine has a fixed number of slots for concurrent calls. These threads and the clients'
/// requests use the same slots, and the threads must never wait for one.
const MAX_ADDITIONAL_CHANNELS: usize = 7;

/// Worker threads for the tasks of an additional channel.
const WORKER_THREADS: usize = 2;

/// Maximum time for which blocking work may delay the shutdown of an additional channel.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);

/// Interval at which the node checks for channels to open or leave. It is short, because an
/// administrator waits for the result.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The files that define a channel and this node's part in it.
pub struct ChannelFiles {
    /// `node.toml`.
    pub config: NodeConfig,
    /// The channel's genesis.
    pub genesis: Genesis,
    pub(super) contacts: Contacts,
}

impl ChannelFiles {
    /// Reads and validates the files in `dir`.
    ///
    /// # Errors
    /// If a file is unreadable or invalid.
    pub fn read(dir: &Path) -> anyhow::Result<ChannelFiles> {
        let config = NodeConfig::read(&dir.join(NODE_FILE))?;
        config.check_permissions()?;
        let genesis = read_genesis(&config.genesis)?;
        let contacts = Contacts::read(&config.contacts)?;
        Ok(ChannelFiles { config, genesis, contacts })
    }

    /// Returns the channel's configuration as the node last exported it, or that of the genesis if
    /// the node has not run yet.
    ///
    /// # Errors
    /// The exported file cannot be read.
    pub fn configuration(&self) -> anyhow::Result<Configuration> {
        let file = self.config.data.join(CONFIGURATION_FILE);
        if !file.exists() {
            return Ok(Configuration::of_genesis(&self.genesis));
        }
        let damage_message =
            || format!("{} is damaged; the node writes it again at its next start", file.display());
        cbor::decode(&crate::files::read_small(&file)?).with_context(damage_message)
    }

    /// Returns the member that runs the node, or `None` if the node is in neither the genesis nor
    /// the contacts.
    pub fn member(&self) -> Option<&MemberId> {
        let node = self.config.node;
        let genesis_node = self.genesis.nodes.iter().find(|it| it.id == node);
        genesis_node.or(self.contacts.node(node)).map(|node| &node.member)
    }
}

/// The state that a node's channels share. Clones refer to the same state.
#[derive(Clone)]
pub(super) struct Host {
    /// The member store of the channel `main`, which holds the shared accounts.
    pub(super) main_store: MemberStore,
    /// The user accounts.
    pub(super) accounts: Accounts,
    /// The identity provider, if there is one.
    pub(super) sso: Option<Sso>,
    /// Client for the node's own HTTP requests.
    pub(super) outbound: Outbound,
    /// The audit trail, which records reads.
    pub(super) audit_trail: Trail,
    /// Runs contracts.
    pub(super) tools: Tools,
    /// The contracts of this release.
    pub(super) built_in: Arc<BuiltInContracts>,
    /// The contract engine's fingerprint, which is sent to peers.
    pub(super) engine_fingerprint: Hash,
    /// The additional channels, as clients see them.
    pub(super) channels: watch::Receiver<ChannelStates>,
    /// The APIs of all channels.
    pub(super) channel_registry: ChannelRegistry,
    /// The API's certificate. Absent in an additional channel.
    pub(super) tls: Option<Tls>,
    /// Gives an additional channel access to the channel `main`. `None` in `main` itself.
    pub(super) main: Option<MainChannel>,
    /// Becomes `true` when the node stops serving clients.
    pub(super) stopping: watch::Receiver<bool>,
}

/// A source of contract code that fails once startup is cancelled, so that compilation ends after
/// the current contract.
struct CancellableCode {
    code: CodeDirectory,
    cancelled: Arc<AtomicBool>,
}

impl CodeSource for CancellableCode {
    fn code(&self, hash: &Hash) -> Result<Option<Vec<u8>>, String> {
        match self.cancelled.load(Ordering::Relaxed) {
            true => Err("the node is stopping".into()),
            false => self.code.code(hash),
        }
    }
}

impl Host {
    fn open(
        dir: &Path,
        config: &NodeConfig,
        contracts: ContractFiles,
        cancelled: Arc<AtomicBool>,
        channels: watch::Receiver<ChannelStates>,
        stopping: watch::Receiver<bool>,
    ) -> anyhow::Result<Host> {
        let outbound = Outbound::with_ca_file(config.outbound_ca.as_deref())?;
        let sso = config.sso.clone().map(|settings| {
            let key = config.secrets.read_or_create(&dir.join(SSO_KEY_FILE))?;
            anyhow::Ok(Sso::new(settings, *key, config.secrets.key()?, outbound.clone())?)
        });
        let sso = sso.transpose()?;
        let code =
            Box::new(CancellableCode { code: CodeDirectory(config.code.clone()), cancelled });
        let (tools, engine_fingerprint) =
            boot::create_execution_tools(precinto_execution::Runtime::new, code, &config.data)?;
        let main_store = config.open_member_store()?;
        let accounts = Accounts::open(&config.users, main_store.clone(), config.sessions)?;
        let has_run_before = config.data.join(CONFIGURATION_FILE).exists();
        let (audit_trail, writer) = Trail::open(&config.audit, has_run_before)?;
        owner::spawn("audit", move || writer.run());
        let channel_registry = ChannelRegistry::default();
        Ok(Host {
            main_store,
            accounts,
            sso,
            outbound,
            audit_trail,
            tools,
            built_in: Arc::new(BuiltInContracts::read(contracts)?),
            engine_fingerprint,
            channels,
            channel_registry,
            tls: None,
            main: None,
            stopping,
        })
    }
}

/// Runs the node whose directory is `dir` until SIGINT or SIGTERM, or until the node is retired.
/// `log_format` overrides the configured format. `pages` are the explorer's files, and `contracts`
/// are the files of the built-in contracts.
///
/// The future is boxed, so that the node's tasks are compiled in this crate and at its optimization
/// level, and not in the crate that polls the future.
pub fn run(
    dir: &Path,
    log_format: Option<LogFormat>,
    pages: Pages,
    contracts: ContractFiles,
) -> LocalBoxFuture<'_, anyhow::Result<()>> {
    Box::pin(run_node(dir, log_format, pages, contracts))
}

async fn run_node(
    dir: &Path,
    log_format: Option<LogFormat>,
    pages: Pages,
    contracts: ContractFiles,
) -> anyhow::Result<()> {
    let files = ChannelFiles::read(dir)?;
    let config = files.config.clone();
    // Use an empty member id if the node is not registered. Startup fails later, with an error that
    // explains the fix.
    let labels =
        NodeLabels { node: config.node, member: files.member().cloned().unwrap_or_default() };
    logging::init_for_node(labels, log_format.unwrap_or(config.log_format), &config.log_level);
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    tracing::info!("starting");
    let (publisher, channels) = watch::channel(ChannelStates::new());
    let (stop, stopping) = watch::channel(false);
    let cancelled = Arc::new(AtomicBool::new(false));
    let registry = prometheus::Registry::new();
    let file_key = config.secrets.key()?;
    let tls = config
        .tls
        .clone()
        .map(|it| Tls::open(it, config.public_url.as_deref(), file_key))
        .transpose()?;
    if let Some(tls) = &tls {
        tls.register(&registry)?;
    }
    let host = Host {
        tls: tls.clone(),
        ..Host::open(dir, &config, contracts, cancelled.clone(), channels, stopping)?
    };
    let mut stop_signal = pin!(async {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
    });
    let mut starting = pin!(RunningChannel::start(files, host.clone(), registry));
    let (mut main, api_router) = tokio::select! {
        started = &mut starting => started?,
        () = &mut stop_signal => {
            tracing::info!("stopping before the start is complete");
            cancelled.store(true, Ordering::Relaxed);
            if let Ok((main, _)) = starting.await {
                cancelled.store(false, Ordering::Relaxed);
                main.stop().await;
            }
            return Ok(());
        }
    };
    let apis = Channels::new(api_router, publisher);
    let router = with_pages(apis.router(), pages);
    let mut manager = AdditionalChannels {
        host: Host { tls: None, main: Some(main.as_main()), ..host },
        config: config.clone(),
        apis,
        known_names: BTreeSet::new(),
        unopened_names: BTreeSet::new(),
        running: Vec::new(),
    };
    // Announce the additional channels before the server starts. An early request for one of them
    // then gets the retryable error "still opening", instead of being told that the channel is
    // unknown.
    manager.announce_new_channels();
    let serve_result = HttpServer::serve(config.api, tls, router, stop).await;
    if serve_result.is_err() {
        main.stop_replica();
    }
    let clients = serve_result?;
    tracing::info!(api = %config.api, p2p = %config.p2p, tls = config.tls.is_some(), "listening");
    let (stop_sender, stop_receiver) = oneshot::channel();
    let manager_task = tokio::spawn(manager.run_until(stop_receiver));
    tokio::select! {
        () = stop_signal => {}
        Ok(_) = main.retired.wait_for(|retired| *retired) => {}
    }
    tracing::info!("stopping");
    drop(stop_sender);
    let additional_channels = manager_task.await.expect("opening channels does not panic");
    let all_channels = additional_channels.iter().map(|it| &it.running).chain([&main]);
    join_all(all_channels.map(RunningChannel::transfer_leadership)).await;
    clients.stop().await;
    join!(main.stop(), join_all(additional_channels.into_iter().map(OpenChannel::close)));
    Ok(())
}

/// A running additional channel.
struct OpenChannel {
    name: String,
    running: RunningChannel,
    /// Runs all tasks of the channel. They end when this runtime shuts down.
    runtime: Runtime,
}

impl OpenChannel {
    /// Stops the channel. Its threads end and its storage closes as soon as no client waits for a
    /// response.
    async fn close(self) {
        let OpenChannel { running, runtime, .. } = self;
        running.stop().await;
        let shutdown = spawn_blocking(move || runtime.shutdown_timeout(SHUTDOWN_TIMEOUT)).await;
        shutdown.expect("shutting down the runtime does not panic");
    }
}

/// The manager of the additional channels.
struct AdditionalChannels {
    host: Host,
    config: NodeConfig,
    apis: Arc<Channels>,
    /// Names of the channels that are announced, open, or failed to open.
    known_names: BTreeSet<String>,
    /// Names of the channels that are only *announced*: the API lists them as opening, but the node
    /// has not tried to open them yet.
    unopened_names: BTreeSet<String>,
    running: Vec<OpenChannel>,
}

impl AdditionalChannels {
    /// Opens every channel that exists or appears, and closes those that the node leaves, until the
    /// sender of `stop_receiver` is dropped. Returns the channels that are still running.
    async fn run_until(mut self, mut stop_receiver: oneshot::Receiver<()>) -> Vec<OpenChannel> {
        let mut timer = interval(POLL_INTERVAL);
        loop {
            tokio::select! {
                _ = &mut stop_receiver => return self.running,
                _ = timer.tick() => {}
            }
            for name in self.channels_to_close() {
                self.close(&name).await;
            }
            self.announce_new_channels();
            while let Some(name) = self.unopened_names.pop_first() {
                // The span has the level `error`, so that no log filter removes the channel's name
                // from a line.
                let span = tracing::error_span!("in", channel = name);
                let opened = self.open(&name).instrument(span).await;
                let opened = opened.map_err(|error| {
                    let reason = format!("{error:#}");
                    tracing::error!(channel = name, reason, "failed to start a channel");
                    reason
                });
                self.apis.add(&name, opened);
            }
        }
    }

    fn announce_new_channels(&mut self) {
        for name in self.channels_to_open() {
            self.apis.announce(&name);
            self.known_names.insert(name.clone());
            self.unopened_names.insert(name);
        }
    }

    /// Returns the channels that the node has not announced yet, including joined channels
    /// whose directory is missing. A directory that is still being created is skipped, because its
    /// temporary name is not a valid channel name.
    fn channels_to_open(&self) -> Vec<String> {
        let entries = fs::read_dir(&self.config.channels).into_iter().flatten();
        let names = entries.filter_map(|entry| entry.ok()?.file_name().into_string().ok());
        let is_new = |name: &String| {
            is_channel_name(name) && !self.known_names.contains(name) && self.is_joined(name)
        };
        let mut new_names: Vec<String> =
            names.chain(joined::missing_channels(&self.config)).filter(is_new).collect();
        new_names.sort_unstable();
        new_names
    }

    /// Returns the channels in `known_names` that the node has since left.
    fn channels_to_close(&self) -> Vec<String> {
        self.known_names.iter().filter(|name| !self.is_joined(name)).cloned().collect()
    }

    fn is_joined(&self, name: &str) -> bool {
        let directory = self.config.channels.join(name);
        match directory.exists() {
            true => !directory.join(LEAVING_FILE).exists(),
            false => joined::missing_channels(&self.config).iter().any(|it| it == name),
        }
    }

    async fn open(&mut self, name: &str) -> anyhow::Result<(Hash, Router)> {
        ensure!(
            self.running.len() < MAX_ADDITIONAL_CHANNELS,
            "a node can have at most {MAX_ADDITIONAL_CHANNELS} additional channels"
        );
        let directory = self.config.channels.join(name);
        ensure!(directory.exists(), joined::missing_directory_message(&directory));
        let files = ChannelFiles::read(&directory)?;
        let genesis = &files.genesis;
        ensure!(genesis.name == name, "the genesis file belongs to channel {:?}", genesis.name);
        let genesis_hash = genesis.hash();
        let files =
            ChannelFiles { config: files.config.with_process_settings(&self.config), ..files };
        let labels = [("channel".to_owned(), name.to_owned())].into();
        let registry = prometheus::Registry::new_custom(None, Some(labels))?;
        let runtime =
            Builder::new_multi_thread().worker_threads(WORKER_THREADS).enable_all().build()?;
        let starting = RunningChannel::start(files, self.host.clone(), registry).in_current_span();
        match runtime.spawn(starting).await.expect("starting a channel does not panic") {
            Ok((running, api_router)) => {
                self.running.push(OpenChannel { name: name.to_owned(), running, runtime });
                if let Err(error) = joined::record(&self.config, name) {
                    tracing::warn!(%error, "failed to note the channel, so its loss would go unnoticed");
                }
                Ok((genesis_hash, api_router))
            }
            Err(error) => {
                runtime.shutdown_background();
                Err(error)
            }
        }
    }

    async fn close(&mut self, name: &str) {
        self.apis.remove(name);
        self.known_names.remove(name);
        self.unopened_names.remove(name);
        if let Some(index) = self.running.iter().position(|it| it.name == name) {
            let closing = self.running.remove(index);
            closing.running.transfer_leadership().await;
            closing.close().await;
        }
        tracing::info!(channel = name, "left the channel");
    }
}
