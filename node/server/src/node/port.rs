//! Implements `NodePort`, through which the HTTP API reaches storage, execution and consensus.

mod gather;
mod keyed;
mod pacing;
mod proofs;
mod record_logs;
mod submissions;
mod transactions;
mod views;
mod withholdings;
mod writes;

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use futures::{FutureExt, future::ready};
use precinto_core::{
    BlockRead, LedgerCell, StatePort, pending::Pending, provable::Provable, read_block_range,
};
use precinto_exchange::VaultError;
use precinto_execution::{Queries, Query, QueryAt, QueryError, Registry};
use precinto_network::NetworkHandle;
use precinto_ports::{
    Backlog, BlockDetail, BlockSummary, BoxFuture, CheckpointView, Consistency, Cursor, CutOff,
    Epochs, EventView, EvidenceView, Health, NodeError, NodePort, NodeStatus, NodeView,
    OfficerCall, ProofOf, QueryAnswer, QueryCall, TransactionView, Wait, codes,
    keyed::{KEY_BYTES, KeyedCalls, Nonce},
};
use precinto_protocol::{
    aeo::{self, identifier::MAX_IDENTIFIER_CHARS, withholding::Withholdings},
    block::{BlockRange, Origin},
    cbor,
    genesis::Genesis,
    hash::Hash,
    identity::MemberId,
    registry::{ContractEntry, Member, Node, parameter},
    state::RecordLogEntry,
    statement::OnBehalf,
    transaction::TransactionId,
};
use precinto_storage::{Head, LedgerView, Position};
use tokio::sync::watch;
use zeroize::Zeroizing;

use self::{
    gather::Batcher,
    submissions::Submissions,
    views::{block_detail, block_summary, checkpoint_view, event_view, node_status, node_view},
    writes::{Write, WriteResults, presigned, with_random_nonces},
};
use super::{
    health::{halt::Halt, link::Link, metrics::Metrics, recoveries::Recoveries},
    ledger::{
        allow_list::RegisteredNodes,
        attest::SignatureProgress,
        endorse::Collector,
        history::History,
        modules::Modules,
        raft::RaftHandle,
        reporter::{EvidenceEntry, EvidenceStore},
        signer::NodeSigner,
        submit::Submitter,
        waiters::Waiters,
    },
};

/// Maximum time that a linearizable read waits for the leader.
const READ_TIMEOUT: Duration = Duration::from_secs(5);

/// The components of a channel that serve the HTTP API.
pub(super) struct Port {
    /// The channel's genesis.
    pub genesis: Genesis,
    /// The channel's genesis hash and its epoch.
    pub origin: Origin,
    /// This node, as it was registered when it started.
    pub node: Node,
    /// The ledger that requests read.
    pub ledger: LedgerCell,
    /// Contract modules, active or not.
    pub modules: Modules,
    /// Runs queries.
    pub queries: Queries,
    /// Admits transactions.
    pub submitter: Submitter,
    /// Collects the missing endorsements of transactions.
    pub collector: Arc<Collector>,
    /// Combines small requests under load.
    pub batcher: Batcher<Write>,
    /// Signs for officers.
    pub signer: NodeSigner,
    /// Transactions that this node has accepted and that have no outcome yet.
    pub pending: Arc<Pending>,
    /// Counters of the transactions that this node's own clients submit.
    pub submissions: Submissions,
    /// The clients that wait for transactions to finish.
    pub waiters: Arc<Waiters>,
    /// The handle of the Raft replica.
    pub raft: RaftHandle,
    /// The connections to peers.
    pub network: NetworkHandle,
    /// The applied height.
    pub heights: watch::Receiver<u64>,
    /// The progress of the members in signing checkpoints.
    pub signature_progress: watch::Receiver<SignatureProgress>,
    /// The states for which this node can build proofs.
    pub provable: Provable,
    /// The registry's nodes.
    pub registered: RegisteredNodes,
    /// Evidence against nodes.
    pub evidence_store: watch::Receiver<EvidenceStore>,
    /// Whether the node halted.
    pub halt: Halt,
    /// Whether the node reaches a quorum.
    pub link: Link,
    /// The channel's metrics and current problems.
    pub metrics: Arc<Metrics>,
    /// The part of the block history that each node holds.
    pub history: Arc<History>,
    /// The channel's recoveries.
    pub recoveries: Arc<Recoveries>,
    /// The members' decisions to withhold AEO benefits from individual operators.
    pub withholdings: withholdings::LiveWithholdings,
    /// Index of this member's recent calls that have an idempotency key.
    pub key_index: tokio::sync::Mutex<keyed::KeyIndex>,
    /// The channel's lookup key.
    pub lookup_key: Zeroizing<[u8; 32]>,
}

/// The port, shared by the requests.
#[derive(Clone)]
pub(super) struct SharedPort(pub Arc<Port>);

impl SharedPort {
    /// Reads storage directly on the calling thread. That is safe because the threads that serve
    /// clients are allowed to block.
    fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Port, LedgerView) -> anyhow::Result<T> + Send + 'static,
    ) -> BoxFuture<'static, Result<T, NodeError>> {
        let port = self.0.clone();
        async move { read(&port, port.ledger.view()).map_err(|error| internal(&error)) }.boxed()
    }
}

/// Converts a failure into an API error. Known vault errors get their own codes, and all others get
/// `internal`. Logs the cause, unless it is a full disk.
pub(super) fn internal(error: &anyhow::Error) -> NodeError {
    if let Some(VaultError::Full) = error.downcast_ref() {
        return disk_full();
    }
    tracing::error!(error = format!("{error:#}"), "a request failed");
    match error.downcast_ref() {
        Some(VaultError::MissingFile(_)) => {
            return NodeError::new(codes::FILE_MISSING, error.to_string());
        }
        Some(damage) if damage.is_damage() => {
            return NodeError::new(codes::VAULT_DAMAGED, "this node's vault is damaged");
        }
        _ => {}
    }
    NodeError::new(codes::INTERNAL, "internal error; see the node's log for the cause")
}

/// Returns the error for a request that needs disk space while the disk is full.
pub(super) fn disk_full() -> NodeError {
    let message = "this node's disk is full; records are refused until space is freed";
    NodeError::new(codes::DISK_FULL, message).retryable()
}

impl NodePort for SharedPort {
    fn channel(&self) -> Hash {
        self.0.origin.channel
    }

    fn member(&self) -> MemberId {
        self.0.node.member.clone()
    }

    fn lookup_tag(&self, scheme: aeo::Scheme, identifier: &str) -> Hash {
        aeo::lookup_tag(&self.0.lookup_key, scheme, identifier)
    }

    fn tin_max_length(&self) -> usize {
        let state = StatePort(self.0.ledger.view());
        let parameter = Registry::new(&state).parameter(parameter::TIN_MAX_LENGTH);
        // If the parameter is absent or unreadable, use the maximum that any channel accepts.
        let length = parameter.ok().flatten().and_then(|length| usize::try_from(length).ok());
        length.unwrap_or(MAX_IDENTIFIER_CHARS)
    }

    fn submit(&self, transactions: Vec<Vec<u8>>) -> BoxFuture<'_, WriteResults> {
        self.write(transactions.len(), presigned(transactions)).boxed()
    }

    fn call_as(&self, officer: OnBehalf, calls: Vec<OfficerCall>) -> BoxFuture<'_, WriteResults> {
        self.call_keyed(officer, with_random_nonces(calls))
    }

    fn call_as_node(&self, calls: Vec<OfficerCall>) -> BoxFuture<'_, WriteResults> {
        let count = calls.len();
        self.write(count, self.sign(None, with_random_nonces(calls))).boxed()
    }

    fn call_keyed(
        &self,
        officer: OnBehalf,
        calls: Vec<(Nonce, OfficerCall)>,
    ) -> BoxFuture<'_, WriteResults> {
        self.write(calls.len(), self.sign(Some(officer), calls)).boxed()
    }

    fn keyed_calls(&self, key: [u8; KEY_BYTES]) -> BoxFuture<'_, Result<KeyedCalls, NodeError>> {
        async move {
            loop {
                let mut index = self.0.key_index.lock().await;
                let caught_up = index.index_next(&self.0.ledger.view(), &self.0.node.member);
                if caught_up.map_err(|error| internal(&error))? {
                    return Ok(index.find(key));
                }
                drop(index);
                tokio::task::yield_now().await;
            }
        }
        .boxed()
    }

    fn record_log(
        &self,
        contract: &'static str,
        key: Vec<Vec<u8>>,
        since_ms: u64,
    ) -> BoxFuture<'_, Result<(u64, Vec<RecordLogEntry>), NodeError>> {
        self.read(move |_, view| record_logs::read(view, contract, &key, since_ms))
    }

    fn simulate_as(
        &self,
        officer: OnBehalf,
        calls: Vec<OfficerCall>,
    ) -> BoxFuture<'_, Vec<Result<(), NodeError>>> {
        async move { self.simulate(self.sign(Some(officer), with_random_nonces(calls)).await).await }
            .boxed()
    }

    fn transaction(&self, id: TransactionId) -> BoxFuture<'_, Result<TransactionView, NodeError>> {
        self.read_transaction(id)
    }

    fn wait(
        &self,
        ids: Vec<TransactionId>,
        wait: Wait,
    ) -> BoxFuture<'_, Result<Vec<TransactionView>, NodeError>> {
        self.wait_for(ids, wait).boxed()
    }

    fn prove(&self, subjects: Vec<ProofOf>) -> BoxFuture<'_, Result<Vec<u8>, NodeError>> {
        async move { self.0.prove(&subjects).await }.boxed()
    }

    fn query(
        &self,
        call: QueryCall,
        consistency: Consistency,
    ) -> BoxFuture<'_, Result<QueryAnswer, NodeError>> {
        async move {
            if consistency == Consistency::Linearizable
                && (self.0.link.outage_cause().is_some()
                    || !self.0.raft.read_barrier(READ_TIMEOUT).await)
            {
                let cause =
                    self.0.link.no_quorum_reason().map(|it| format!(": {it}")).unwrap_or_default();
                let message =
                    format!("no leader could confirm that this node is up to date{cause}");
                return Err(NodeError::new(codes::NO_LEADER, message).retryable());
            }
            self.read(move |port, view| Ok(query(port, view, call))).await?
        }
        .boxed()
    }

    fn block(&self, height: u64) -> BoxFuture<'_, Result<Option<BlockDetail>, NodeError>> {
        self.read(move |_, view| block_detail(&view, height))
    }

    fn blocks(&self, from: u64, limit: u32) -> BoxFuture<'_, Result<Vec<BlockSummary>, NodeError>> {
        self.read(move |_, view| {
            // Height 0 is the genesis, which is not a block.
            let stored = view.summaries(from.max(1), limit as usize)?;
            let mut blocks = Vec::with_capacity(stored.len());
            for summary in stored {
                blocks.extend(block_summary(&view, &summary)?);
            }
            Ok(blocks)
        })
    }

    fn whole_blocks(
        &self,
        from: u64,
        max_bytes: usize,
    ) -> BoxFuture<'_, Result<BlockRange, NodeError>> {
        let read = self.read(move |_, view| Ok(read_block_range(&view, from, max_bytes)?));
        async move {
            match read.await? {
                BlockRead::Available(range) => Ok(range),
                BlockRead::BeforeSnapshot { first } => Err(missing_blocks_error(first)),
            }
        }
        .boxed()
    }

    fn module(&self, hash: Hash) -> BoxFuture<'_, Result<Option<Vec<u8>>, NodeError>> {
        self.read(move |port, _| Ok(port.modules.read(&hash)))
    }

    fn genesis(&self) -> Vec<u8> {
        cbor::encode(&self.0.genesis)
    }

    fn members(&self) -> BoxFuture<'_, Result<Vec<Member>, NodeError>> {
        self.read(|_, view| Ok(Registry::new(&StatePort(view)).members()?))
    }

    fn former_members(
        &self,
    ) -> BoxFuture<'_, Result<Vec<precinto_protocol::governance::FormerMember>, NodeError>> {
        self.read(|_, view| Ok(Registry::new(&StatePort(view)).former_members()?))
    }

    fn withholdings(&self) -> BoxFuture<'_, Result<Arc<Withholdings>, NodeError>> {
        self.read(|port, view| port.withholdings.current(&StatePort(view)))
    }

    fn nodes(&self) -> BoxFuture<'_, Result<Vec<NodeView>, NodeError>> {
        self.read(|port, view| {
            let nodes = Registry::new(&StatePort(view)).nodes()?;
            Ok(nodes.into_iter().map(|node| node_view(port, node)).collect())
        })
    }

    fn contracts(&self) -> BoxFuture<'_, Result<Vec<ContractEntry>, NodeError>> {
        self.read(|_, view| Ok(Registry::new(&StatePort(view)).contracts()?))
    }

    fn status(&self) -> BoxFuture<'_, Result<NodeStatus, NodeError>> {
        self.read(|port, view| Ok(node_status(port, head(&view)?)))
    }

    fn checkpoints(&self) -> BoxFuture<'_, Result<Vec<CheckpointView>, NodeError>> {
        self.read(|port, view| {
            let mut checkpoints = Vec::new();
            let nodes = port.registered.borrow().clone();
            for node in nodes.iter().filter(|node| node.is_active()) {
                if let Some(stored) = view.last_checkpoint(node.id)? {
                    checkpoints.push(checkpoint_view(node, &cbor::decode(&stored.bytes)?));
                }
            }
            Ok(checkpoints)
        })
    }

    fn evidence(&self) -> BoxFuture<'_, Result<Vec<EvidenceView>, NodeError>> {
        let nodes = self.0.registered.borrow().clone();
        let evidence_store = self.0.evidence_store.borrow();
        let view = |entry: &EvidenceEntry| EvidenceView {
            number: entry.number,
            node: entry.node,
            member: nodes
                .iter()
                .find(|node| node.id == entry.node)
                .map_or_else(String::new, |node| node.member.clone()),
            misconduct: entry.misconduct,
            detected_ms: entry.noticed_ms,
            notarized_height: entry.notarized_height,
            bytes: entry.size_bytes,
        };
        ready(Ok(evidence_store.entries.iter().map(view).collect())).boxed()
    }

    fn evidence_file(&self, number: u64) -> BoxFuture<'_, Result<Option<Vec<u8>>, NodeError>> {
        self.read(move |_, view| {
            let Some(before) = number.checked_sub(1) else { return Ok(None) };
            let entry = view.evidence(before, 1)?.pop().filter(|it| it.number == number);
            Ok(entry.map(|stored| stored.bytes))
        })
    }

    fn events(
        &self,
        from: Cursor,
        limit: usize,
    ) -> BoxFuture<'_, Result<Vec<EventView>, NodeError>> {
        let read = self.read(move |port, view| {
            let first = first_height(&view)?;
            // Height 0 is the genesis, which has no events.
            if from.height.max(1) < first {
                return Ok(Err(missing_blocks_error(first)));
            }
            let from = Position { height: from.height, index: from.index };
            let events = view.events(from, limit)?.into_iter();
            events
                .map(|event| event_view(&view, event, port.origin.epoch))
                .collect::<anyhow::Result<Vec<_>>>()
                .map(Ok)
        });
        async move { read.await? }.boxed()
    }

    fn epoch(&self) -> u32 {
        self.0.origin.epoch
    }

    fn epochs(&self) -> Epochs {
        self.0.recoveries.epochs()
    }

    fn acknowledge_lost_transactions(&self) -> BoxFuture<'_, Result<(), NodeError>> {
        self.read(|port, _| port.recoveries.acknowledge())
    }

    fn first_height(&self) -> BoxFuture<'_, Result<u64, NodeError>> {
        self.read(|_, view| first_height(&view))
    }

    fn expects_history(&self) -> bool {
        !self.0.history.is_stalled()
    }

    fn watch_height(&self) -> watch::Receiver<u64> {
        self.0.heights.clone()
    }

    fn backlog(&self) -> Backlog {
        self.0.submissions.backlog(&self.0.pending)
    }

    fn cut_off(&self) -> Option<CutOff> {
        self.0.link.cut_off()
    }

    fn health(&self) -> Health {
        let raft = self.0.raft.status();
        let misconduct = self.0.evidence_store.borrow().proven_faulty.clone();
        Health {
            leader_known: raft.leader.is_some(),
            leader_serves_reads: raft.has_committed_in_term,
            lag: raft.commit.saturating_sub(raft.applied),
            halt_reason: self.0.halt.reason().map(str::to_owned),
            disputed: self.0.halt.is_forked(),
            convicted: misconduct.contains(&self.0.node.id),
            disk_full: self.0.halt.disk_full(),
            has_clock_skew: self.0.halt.is_clock_wrong(),
            no_quorum_reason: self.0.link.no_quorum_reason(),
            misconduct,
            problems: self.0.metrics.problems.active_at(Instant::now()),
        }
    }
}

fn head(view: &LedgerView) -> anyhow::Result<Head> {
    view.head()?.ok_or_else(|| anyhow::anyhow!("the ledger has no genesis block"))
}

/// Returns the height of the first block that is stored in full. For the block at which a snapshot
/// was taken, only a summary is stored.
fn first_height(view: &LedgerView) -> anyhow::Result<u64> {
    Ok(view.base_height()? + 1)
}

fn missing_blocks_error(first: u64) -> NodeError {
    let message = format!("this node only has the blocks from height {first} onward");
    NodeError::new(codes::HISTORY_NOT_HELD, message)
}

fn query(port: &Port, view: LedgerView, call: QueryCall) -> Result<QueryAnswer, NodeError> {
    let head = head(&view).map_err(|error| internal(&error))?.block;
    let query_at = QueryAt { height: head.height, time_ms: port.link.query_time_ms(head.time_ms) };
    let query = Query { contract: call.contract, method: call.method, args: call.args };
    match port.queries.query(query, &StatePort(view), query_at) {
        Ok(result) => Ok(QueryAnswer { result, height: query_at.height, time_ms: head.time_ms }),
        Err(QueryError::Rejected { code, message } | QueryError::Failed { code, message }) => {
            Err(NodeError::new(code, message))
        }
        Err(error @ QueryError::UnknownContract(_)) => Err(NodeError::new(
            precinto_protocol::outcome::code::UNKNOWN_CONTRACT,
            error.to_string(),
        )),
        Err(QueryError::Fatal(error)) => Err(internal(&error.into())),
    }
}
