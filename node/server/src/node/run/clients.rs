//! Sets up the components with which a running channel serves clients.

use std::sync::Arc;

use precinto_api::{ApiConfig, HttpMetrics, Router, Webhooks};
use precinto_execution::Queries;
use precinto_ports::NodePort;
use precinto_storage::ChannelDirectory;
use tokio::sync::watch;

use super::Shared;
use crate::{
    node::{
        health::recoveries::Recoveries,
        ledger::{
            attest::SignatureProgress,
            endorse::{Collector, CollectorParts, Endorser},
            governance::Governance,
            reporter::EvidenceStore,
            seal_watch,
            submit::Submitter,
            tlog::{Tlog, WitnessTask, WitnessedCheckpoint},
        },
        owner,
        port::{Port, SharedPort},
        services::{
            analytics::Analytics, exchange::Exchange, library::Library, records::RecordService,
            search::Indexes, startup,
        },
    },
    node_config::NodeConfig,
};

/// The results of checking the signatures of the members' nodes.
pub(super) struct Signatures {
    /// The progress of the members in signing checkpoints, as this node computed it.
    pub(super) signature_progress: watch::Receiver<SignatureProgress>,
    /// Evidence of misconduct: data that a node should not have signed.
    pub(super) evidence_store: watch::Receiver<EvidenceStore>,
}

impl Shared {
    /// Builds the router of the channel's HTTP API.
    pub(super) fn api_router(
        &self,
        config: &NodeConfig,
        (submitter, endorser): (Submitter, Endorser),
        (registry, signatures): (prometheus::Registry, Signatures),
        (exchange, tlog): (Arc<Exchange>, Arc<Tlog>),
    ) -> anyhow::Result<Router> {
        let recoveries = Arc::new(Recoveries {
            origin: self.origin,
            member: self.node.member.clone(),
            ledger: self.ledger.clone(),
            directory: std::path::absolute(config.contacts.with_file_name("."))?,
            storage: ChannelDirectory::new(&config.data),
            metrics: self.metrics.clone(),
            complete_epochs: Default::default(),
            lists: Default::default(),
        });
        owner::spawn_task("lost transactions", recoveries.clone().report_losses());
        let port = Port {
            genesis: self.genesis.clone(),
            origin: self.origin,
            node: self.node.clone(),
            ledger: self.ledger.clone(),
            modules: self.modules.clone(),
            queries: Queries::new(self.origin.channel, self.host.tools.runtime.clone()),
            submitter,
            collector: Arc::new(Collector::new(CollectorParts {
                node: self.node.id,
                simulator: self.simulator(),
                endorser,
                network: self.network.clone(),
            })),
            batcher: Default::default(),
            signer: self.signer(config)?,
            pending: self.pending.clone(),
            submissions: Default::default(),
            waiters: self.waiters.clone(),
            raft: self.raft.clone(),
            network: self.network.clone(),
            heights: until_stopped(self.heights.clone(), self.host.stopping.clone()),
            signature_progress: signatures.signature_progress,
            provable: self.provable.clone(),
            registered: self.registered_nodes.clone(),
            evidence_store: signatures.evidence_store,
            halt: self.halt.clone(),
            link: self.link.clone(),
            metrics: self.metrics.clone(),
            history: self.history.clone(),
            recoveries,
            withholdings: Default::default(),
            key_index: Default::default(),
            lookup_key: config.key("lookup.key")?,
        };
        let lookup_key = port.lookup_key.clone();
        let metrics = HttpMetrics::register(&registry)?;
        let node: Arc<dyn NodePort> = Arc::new(SharedPort(Arc::new(port)));
        let arrivals =
            until_stopped(exchange.newest_arrival.subscribe(), self.host.stopping.clone());
        let search = Indexes::start(exchange.clone());
        let analytics = Analytics::start(exchange.clone(), search.clone(), lookup_key);
        let load_indexes =
            startup::load_indexes(exchange.clone(), search.clone(), analytics.clone());
        owner::spawn_task("startup", load_indexes);
        let records = Arc::new(RecordService::open(
            config,
            node.clone(),
            self.host.accounts.clone(),
            exchange.clone(),
            arrivals,
        )?);
        let library =
            Library::start(exchange, RecordService::clone(&records), self.siblings.clone());
        Ok(precinto_api::router(ApiConfig {
            decoder: &crate::decoding::UPLOAD_DECODER,
            webhooks: Webhooks::new(
                self.siblings.clone(),
                node.clone(),
                records.clone(),
                self.host.outbound.clone(),
            ),
            siblings: self.siblings.clone(),
            saved_data_directory: config.saved_dir.clone(),
            node,
            tlog,
            records,
            analytics,
            search,
            library,
            governance: Arc::new(Governance {
                node: self.node.id,
                channel: self.origin.channel,
                ledger: self.ledger.clone(),
                modules: self.modules.clone(),
                last_comparison: Default::default(),
                provable: self.provable.clone(),
                seal: seal_watch::start(
                    self.node.id,
                    self.ledger.clone(),
                    self.network.clone(),
                    self.metrics.clone(),
                ),
            }),
            accounts: self.host.accounts.clone(),
            sso: self.host.sso.clone(),
            trail: self.host.audit_trail.clone(),
            channels: self.host.channels.clone(),
            channel_registry: self.host.channel_registry.clone(),
            trusted_proxy: config.trusted_proxy,
            registry,
            metrics,
            metrics_open_on_loopback: config.metrics_open_on_loopback,
            tlog_open: config.tlog_open,
        }))
    }

    /// Creates the transparency log service, and starts requesting cosignatures from the configured
    /// witnesses.
    pub(super) fn start_tlog(&self, config: &NodeConfig) -> anyhow::Result<Arc<Tlog>> {
        let tlog = Arc::new(Tlog {
            node: self.node.id,
            origin: self.origin,
            key: config.signing_key("attestation.key")?,
            ledger: self.ledger.clone(),
            pending: self.pending.clone(),
            provable: self.provable.clone(),
            nodes: self.registered_nodes.clone(),
            network: self.network.clone(),
            witnessed: watch::Sender::new(WitnessedCheckpoint::load(config, self.origin.epoch)),
        });
        let witnessed_gauge = self.metrics.last_witnessed_time.clone();
        let outbound = self.host.outbound.clone();
        let missing_gauge = self.metrics.witnesses_missing.clone();
        let witness_task =
            WitnessTask::new(&tlog, config, witnessed_gauge, missing_gauge, outbound)?;
        if !config.witnesses.is_empty() {
            tokio::spawn(witness_task.run(self.heights.clone()));
        }
        Ok(tlog)
    }
}

/// Returns a receiver that mirrors `heights`, and closes when the node stops. The values are block
/// heights, or the sequence numbers that the vault gives to the records that it receives. When the
/// receiver closes, the event streams that watch it end with a final message, instead of breaking
/// off.
fn until_stopped(
    mut heights: watch::Receiver<u64>,
    mut stopping: watch::Receiver<bool>,
) -> watch::Receiver<u64> {
    let (sender, receiver) = watch::channel(*heights.borrow());
    owner::spawn_task("heights", async move {
        loop {
            tokio::select! {
                changed = heights.changed() => {
                    if changed.is_err() {
                        return;
                    }
                    sender.send_replace(*heights.borrow_and_update());
                }
                _ = stopping.wait_for(|stop| *stop) => return,
            }
        }
    });
    receiver
}
