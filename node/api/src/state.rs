//! The API's configuration, and the state that all handlers share.

use std::{net::IpAddr, path::PathBuf, sync::Arc};

use axum::extract::FromRef;
use precinto_decoder::Decoder;
use precinto_member::{Member, accounts::Accounts, audit::Trail, store::Siblings};
use precinto_ports::{
    AnalyticsPort, GovernancePort, LibraryPort, LoadProgress, NodePort, RecordsPort, SearchPort,
    TlogPort,
};
use prometheus::Registry;
use tokio::sync::{Semaphore, watch};

use crate::{
    access::{read_audit::ActiveFileReads, sso::Sso},
    feed::StateFeed,
    http::{
        channels::{ChannelRegistry, ChannelStates},
        limits::{
            MAX_ANONYMOUS_REQUESTS, MAX_CHECKS, MAX_EVENT_STREAMS, MAX_PREVIEWS, MAX_REQUESTS,
        },
        metrics::HttpMetrics,
        shedding::Shedder,
    },
    idempotency::IdempotencyKeys,
    training::Trainer,
    webhooks::Webhooks,
};

/// The dependencies and settings of [`crate::router`].
pub struct ApiConfig {
    /// The node.
    pub node: Arc<dyn NodePort>,
    /// Proofs of the log in standard formats.
    pub tlog: Arc<dyn TlogPort>,
    /// Private records.
    pub records: Arc<dyn RecordsPort>,
    /// Training data and scoring.
    pub analytics: Arc<dyn AnalyticsPort>,
    /// Search indexes.
    pub search: Arc<dyn SearchPort>,
    /// The X-ray library.
    pub library: Arc<dyn LibraryPort>,
    /// Runs [`crate::ImportJob`] in child processes.
    pub decoder: &'static Decoder,
    /// Proposals and root statements.
    pub governance: Arc<dyn GovernancePort>,
    /// The accounts that may use the API.
    pub accounts: Accounts,
    /// Single sign-on, if it is configured. All channels of a node share it.
    pub sso: Option<Sso>,
    /// The webhooks that the node notifies.
    pub webhooks: Webhooks,
    /// The member store, and the member's other nodes, with which the store is shared.
    pub siblings: Siblings,
    /// The directory for data that accounts save at the node. It is created on first use.
    pub saved_data_directory: PathBuf,
    /// The audit trail, which records reads.
    pub trail: Trail,
    /// The node's other channels.
    pub channels: watch::Receiver<ChannelStates>,
    /// The APIs of all channels of the node.
    pub channel_registry: ChannelRegistry,
    /// The reverse proxy whose `X-Forwarded-For` is trusted.
    pub trusted_proxy: Option<IpAddr>,
    /// The registry that `/metrics` exposes.
    pub registry: Registry,
    /// The HTTP API's own metrics, registered in `registry`.
    pub metrics: HttpMetrics,
    /// Whether `/metrics` responds to a client on this machine without a token.
    pub metrics_open_on_loopback: bool,
    /// Whether anybody may read the log under `/tlog/`.
    pub tlog_open: bool,
}

/// Shared state of all handlers; cheap to clone.
#[derive(Clone)]
pub(crate) struct AppState(Arc<Shared>);

pub(crate) struct Shared {
    pub(crate) node: Arc<dyn NodePort>,
    pub(crate) tlog: Arc<dyn TlogPort>,
    pub(crate) records: Arc<dyn RecordsPort>,
    pub(crate) analytics: Arc<dyn AnalyticsPort>,
    pub(crate) search: Arc<dyn SearchPort>,
    pub(crate) library: Arc<dyn LibraryPort>,
    pub(crate) decoder: &'static Decoder,
    pub(crate) governance: Arc<dyn GovernancePort>,
    pub(crate) accounts: Accounts,
    pub(crate) sso: Option<Sso>,
    pub(crate) siblings: Siblings,
    pub(crate) webhooks: Webhooks,
    pub(crate) feed: Arc<StateFeed>,
    pub(crate) member: Arc<Member>,
    /// The idempotency keys of recent requests.
    pub(crate) idempotency_keys: Arc<IdempotencyKeys>,
    pub(crate) trail: Trail,
    /// The file downloads in progress.
    pub(crate) files_read: ActiveFileReads,
    pub(crate) trainer: Trainer,
    pub(crate) channels: watch::Receiver<ChannelStates>,
    pub(crate) channel_registry: ChannelRegistry,
    pub(crate) trusted_proxy: Option<IpAddr>,
    pub(crate) registry: Registry,
    pub(crate) metrics: HttpMetrics,
    pub(crate) metrics_open_on_loopback: bool,
    pub(crate) request_slots: Semaphore,
    /// Refuses requests while the node is overloaded.
    pub(crate) shedder: Shedder,
    pub(crate) anonymous_requests: Arc<Semaphore>,
    pub(crate) event_streams: Arc<Semaphore>,
    /// Limits the number of concurrent import previews.
    pub(crate) preview_slots: Arc<Semaphore>,
    /// Limits the number of concurrent checks of operator lists and declarations.
    pub(crate) check_slots: Semaphore,
}

impl Shared {
    /// Returns the `loading` field of a response: the progress of the indexes if `indexing` is
    /// true, and an empty list otherwise.
    pub(crate) fn loading_progress(&self, indexing: bool) -> Vec<LoadProgress> {
        if indexing { self.search.loading() } else { Vec::new() }
    }
}

impl AppState {
    pub(crate) fn new(config: ApiConfig, trainer: Trainer) -> AppState {
        let member = Arc::new(Member::start(
            config.node.clone(),
            config.search.clone(),
            config.records.clone(),
            &config.siblings,
        ));
        let feed = Arc::new(StateFeed::new(member.clone(), config.siblings.clone()));
        config.webhooks.start(feed.clone(), config.trail.clone());
        let shared = Arc::new(Shared {
            feed,
            member,
            node: config.node,
            tlog: config.tlog,
            records: config.records,
            analytics: config.analytics,
            search: config.search,
            library: config.library,
            decoder: config.decoder,
            governance: config.governance,
            accounts: config.accounts,
            sso: config.sso,
            webhooks: config.webhooks,
            siblings: config.siblings,
            idempotency_keys: IdempotencyKeys::new(config.saved_data_directory.join("idempotency")),
            trail: config.trail,
            files_read: ActiveFileReads::default(),
            trainer,
            channels: config.channels,
            channel_registry: config.channel_registry,
            trusted_proxy: config.trusted_proxy,
            registry: config.registry,
            metrics: config.metrics,
            metrics_open_on_loopback: config.metrics_open_on_loopback,
            request_slots: Semaphore::new(MAX_REQUESTS),
            shedder: Shedder::default(),
            anonymous_requests: Arc::new(Semaphore::new(MAX_ANONYMOUS_REQUESTS)),
            event_streams: Arc::new(Semaphore::new(MAX_EVENT_STREAMS)),
            check_slots: Semaphore::new(MAX_CHECKS),
            preview_slots: Arc::new(Semaphore::new(MAX_PREVIEWS)),
        });
        shared.channel_registry.add(&shared);
        AppState(shared)
    }
}

impl std::ops::Deref for AppState {
    type Target = Shared;

    fn deref(&self) -> &Shared {
        &self.0
    }
}

/// Lets a handler extract only the node port.
impl FromRef<AppState> for Arc<dyn NodePort> {
    fn from_ref(state: &AppState) -> Arc<dyn NodePort> {
        state.node.clone()
    }
}

/// Lets a handler extract only the log port.
impl FromRef<AppState> for Arc<dyn TlogPort> {
    fn from_ref(state: &AppState) -> Arc<dyn TlogPort> {
        state.tlog.clone()
    }
}

/// Lets a handler extract only the records port.
impl FromRef<AppState> for Arc<dyn RecordsPort> {
    fn from_ref(state: &AppState) -> Arc<dyn RecordsPort> {
        state.records.clone()
    }
}
