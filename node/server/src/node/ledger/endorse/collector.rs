//! Requests the missing endorsements of transactions from the members' nodes.

use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::{Duration, Instant},
};

use futures::{StreamExt, future::join_all, stream};
use minicbor::bytes::ByteVec;
use precinto_core::StatePort;
use precinto_execution::{
    PrecheckedItem, Registry, SimulatedTransaction, Simulation, SimulationError, StateView,
    ViewError,
};
use precinto_network::{NetworkHandle, RequestError, RequestLane};
use precinto_protocol::{
    cbor,
    identity::{KeyId, MemberId, NodeId},
    policy::Policy,
    registry::Node,
    transaction::Transaction,
};

use super::{
    Endorser, Simulator,
    collection::{Candidate, Collection, EndorsementFailed, Reply, Step},
    endorser::MAX_TRANSACTIONS,
};
use crate::node::{
    messages::{EndorseReply, EndorseRequest, PeerRequest, sanitize_refusal},
    owner,
};

/// Timeout of one endorsement request. The endorser may wait a second for the requester's last
/// block, and then runs at most [`MAX_TRANSACTIONS`] calls of a few milliseconds each.
const REPLY_TIMEOUT: Duration = Duration::from_secs(3);

/// Time limit of a whole collection. It is shorter than a client's own timeout, so the client still
/// receives the error. That error names the members that did not reply.
const COLLECTION_TIMEOUT: Duration = Duration::from_secs(9);

/// If a link is busy with bulk data, a request may exceed [`COLLECTION_TIMEOUT`] by this much.
const BUSY_LINK_EXTENSION: Duration = Duration::from_secs(20);

/// Concurrent requests to one node for one collection: enough to keep that node busy.
const CONCURRENT_REQUESTS: usize = 2;

/// Maximum bytes of transactions in one request: a quarter of the network's limit for a request.
const MAX_REQUEST_BYTES: usize = 512 * 1024;

/// The reason why a transaction's endorsements were not collected.
#[derive(Debug, thiserror::Error)]
pub(in crate::node) enum CollectError {
    /// The transaction's call fails at this node.
    #[error("{message}")]
    Rejected {
        /// The error code that execution would return.
        code: String,
        /// A human-readable explanation.
        message: String,
    },
    /// Members refused or did not reply.
    #[error(transparent)]
    Failed(#[from] EndorsementFailed),
    /// The node cannot read its state or run contracts.
    #[error("{0}")]
    Unavailable(String),
}

impl From<ViewError> for CollectError {
    fn from(error: ViewError) -> CollectError {
        CollectError::Unavailable(error.to_string())
    }
}

/// Collects endorsements for this node's officers and clients.
pub(in crate::node) struct Collector {
    parts: CollectorParts,
    /// A counter that decides which member is asked first, so that the members share the work. It
    /// advances only once for every `MAX_TRANSACTIONS` transactions (rounded up). Consecutive
    /// transactions therefore go to the same member, and fill whole requests.
    rotation: AtomicUsize,
}

/// An encoded transaction with its endorsements, or the reason why it has none.
type CollectResult = Result<Vec<u8>, CollectError>;

/// A local check of a transaction: either a full simulation, or only the checks that precede the
/// call.
type LocalCheck =
    fn(&mut Simulation<'_>, &PrecheckedItem) -> Result<SimulatedTransaction, SimulationError>;
const FULL_SIMULATION: LocalCheck = |simulation, item| match simulation.run(item) {
    // A policy can have several alternatives (`A or B`). If the transaction's signatures already
    // meet one of them, it needs no endorsement, so ignore the failed simulation. The call may
    // still succeed in its block, after transactions that are now pending.
    Err(rejection @ SimulationError::Rejected(_)) => {
        simulation.check(item).ok().filter(|it| it.policy.is_met_by(&it.signers)).ok_or(rejection)
    }
    result => result,
};
const PRE_CALL_CHECKS: LocalCheck = |simulation, item| simulation.check(item);

/// The dependencies of a [`Collector`].
pub(in crate::node) struct CollectorParts {
    /// This node.
    pub node: NodeId,
    /// Simulates calls against the current state.
    pub simulator: Simulator,
    /// This node's own endorser, which is asked like any other.
    pub endorser: Endorser,
    /// The connections to the other nodes.
    pub network: NetworkHandle,
}

/// Parameters shared by the concurrent requests of one round.
#[derive(Clone, Copy)]
struct Round {
    /// Height of the last block that this node has executed.
    height: u64,
    /// Deadline of the collection.
    deadline: Instant,
}

/// The status of a transaction during collection.
enum CollectionState {
    /// The collection has ended, or was not needed.
    Done(Result<Vec<u8>, CollectError>),
    /// The transaction still needs endorsements.
    Collecting(Box<Collection>),
}

impl Collector {
    /// Simulates transactions as an endorser does, without contacting other nodes. Returns one
    /// result for each, in order.
    pub(in crate::node) async fn simulate(
        &self,
        transactions: Vec<Vec<u8>>,
    ) -> Vec<Result<(), CollectError>> {
        if transactions.is_empty() {
            return Vec::new();
        }
        let permit = self.parts.endorser.simulation_slots().clone().acquire_owned().await;
        let permit = permit.expect("the semaphore is never closed");
        let simulator = self.parts.simulator.clone();
        let simulate = move || {
            let _permit = permit;
            let failure = |error: SimulationError| match error {
                SimulationError::Fatal(error) => CollectError::Unavailable(error.to_string()),
                error => {
                    CollectError::Rejected { code: error.code().into(), message: error.to_string() }
                }
            };
            let items = simulator.precheck(transactions.iter().map(Vec::as_slice));
            let results = simulator.simulate(|simulation, _| {
                items.iter().map(|item| simulation.run(item).map(drop).map_err(failure)).collect()
            });
            results.unwrap_or_else(|error| {
                transactions
                    .iter()
                    .map(|_| Err(CollectError::Unavailable(error.to_string())))
                    .collect()
            })
        };
        owner::blocking(simulate).await
    }

    /// Creates a collector.
    pub(in crate::node) fn new(parts: CollectorParts) -> Collector {
        Collector { parts, rotation: AtomicUsize::default() }
    }

    /// Adds the missing endorsements to encoded transactions, and returns one result for each, in
    /// order.
    ///
    /// The flag beside each transaction is the result of [`Collector::needs_endorsements`]. A
    /// transaction is returned unchanged if nothing can be added, or if admission will refuse it
    /// anyway and report the reason.
    ///
    /// If the contract call fails, the result carries the call's error code. With `is_bulk`, this
    /// node relies on the endorsers to simulate the calls, and simulates only those that were not
    /// endorsed.
    pub(in crate::node) async fn add_endorsements(
        self: &Arc<Self>,
        transactions: Vec<(Vec<u8>, bool)>,
        is_bulk: bool,
    ) -> Vec<CollectResult> {
        let local_check = if is_bulk { PRE_CALL_CHECKS } else { FULL_SIMULATION };
        let mut results =
            self.run_collections(self.prepare(transactions.clone(), local_check).await).await;
        if is_bulk {
            // A transaction is still unendorsed if its collection failed or added no endorsement.
            let is_still_unendorsed =
                |(bytes, lacks_endorsements): &(Vec<u8>, bool), result: &CollectResult| {
                    *lacks_endorsements && !result.as_ref().is_ok_and(|endorsed| endorsed != bytes)
                };
            self.recheck_locally(&transactions, &mut results, is_still_unendorsed).await;
        }
        // If a call failed only at the endorsers, they might have executed a conflicting
        // transaction that this node has not executed yet. Wait until this node has caught up, and
        // simulate the call again, so that the client gets the contract's own error.
        let failed_at_endorser = |result: &CollectResult| matches!(result, Err(CollectError::Failed(failure)) if failure.call_failed());
        if results.iter().any(failed_at_endorser) {
            self.parts.endorser.raft().read_barrier(REPLY_TIMEOUT).await;
            self.recheck_locally(&transactions, &mut results, |_, result| {
                failed_at_endorser(result)
            })
            .await;
        }
        results
    }

    /// Simulates the calls that `needs_recheck` selects. If a call fails locally, that error
    /// replaces its entry in `results`.
    async fn recheck_locally(
        self: &Arc<Self>,
        transactions: &[(Vec<u8>, bool)],
        results: &mut [CollectResult],
        needs_recheck: impl Fn(&(Vec<u8>, bool), &CollectResult) -> bool,
    ) {
        let indices: Vec<_> = (0..results.len())
            .filter(|index| needs_recheck(&transactions[*index], &results[*index]))
            .collect();
        if indices.is_empty() {
            return;
        }
        let selected = indices.iter().map(|index| transactions[*index].clone()).collect();
        for (index, state) in indices.into_iter().zip(self.prepare(selected, FULL_SIMULATION).await)
        {
            // `Ok` holds the unchanged transaction, for example one that is already committed. The
            // caller submits it, and admission then reports its status.
            if let CollectionState::Done(
                local_result @ (Ok(_) | Err(CollectError::Rejected { .. })),
            ) = state
            {
                results[index] = local_result;
            }
        }
    }

    /// Requests endorsements in rounds, until every collection has ended or the time is up.
    async fn run_collections(&self, mut states: Vec<CollectionState>) -> Vec<CollectResult> {
        let keys = &self.parts.simulator.tools.keys;
        let deadline = Instant::now() + COLLECTION_TIMEOUT;
        loop {
            let next_requests = next_requests(&mut states, Instant::now() >= deadline);
            if next_requests.is_empty() {
                break;
            }
            let round = Round { height: self.parts.simulator.height(), deadline };
            let replies = next_requests
                .into_iter()
                .map(|(node, indices)| self.request_endorsements(node, round, indices, &states));
            for (node, replies) in join_all(replies).await {
                // Verify the signatures together. `add_reply` then finds the valid ones cached.
                keys.verify_all(replies.iter().filter_map(|(index, reply)| {
                    match (&states[*index], reply) {
                        (CollectionState::Collecting(collection), Reply::Endorsed(endorsement)) => {
                            collection.signed_message(node, endorsement)
                        }
                        _ => None,
                    }
                }));
                for (index, reply) in replies {
                    if let CollectionState::Collecting(collection) = &mut states[index] {
                        collection.add_reply(node, reply, keys);
                    }
                }
            }
        }
        let done = states.into_iter().map(|state| match state {
            CollectionState::Done(result) => result,
            CollectionState::Collecting(collection) => Err(collection.failure().into()),
        });
        done.collect()
    }

    /// Runs the local check on each transaction that lacks endorsements, and starts its collection.
    async fn prepare(
        self: &Arc<Self>,
        transactions: Vec<(Vec<u8>, bool)>,
        local_check: LocalCheck,
    ) -> Vec<CollectionState> {
        let permit = self.parts.endorser.simulation_slots().clone().acquire_owned().await;
        let permit = permit.expect("the semaphore is never closed");
        let collector = self.clone();
        let start = move || {
            let _permit = permit;
            collector.start_collections(transactions, local_check)
        };
        owner::blocking(start).await
    }

    /// Returns, for each transaction, whether its policy might require more signatures than the
    /// transaction has. The result is `false` if that cannot be determined, because admission
    /// refuses such a transaction.
    pub(in crate::node) fn needs_endorsements<'t>(
        &self,
        transactions: impl Iterator<Item = &'t Vec<u8>>,
    ) -> Vec<bool> {
        let state = StatePort(self.parts.simulator.ledger.view());
        let registry = Registry::new(&state);
        let mut max_signatures: BTreeMap<(String, String), usize> = BTreeMap::new();
        let lacks_endorsements = |bytes: &Vec<u8>| {
            let Ok(transaction) = Transaction::decode(bytes) else { return false };
            let call = transaction.statement.call();
            let max_signatures = max_signatures
                .entry((call.contract.clone(), call.method.clone()))
                .or_insert_with(|| {
                    let contract = registry.contract(&call.contract).ok().flatten();
                    let policy =
                        contract.and_then(|contract| contract.policy(&call.method)?.parse().ok());
                    policy.map_or(0, |policy: Policy| policy.most_signatures())
                });
            // The author's signature counts as one.
            1 + transaction.endorsements.len() < *max_signatures
        };
        transactions.map(lacks_endorsements).collect()
    }

    /// The blocking part of [`Self::prepare`].
    fn start_collections(
        &self,
        transactions: Vec<(Vec<u8>, bool)>,
        local_check: LocalCheck,
    ) -> Vec<CollectionState> {
        let count = transactions.len();
        let incomplete = transactions.iter().filter(|(_, lacks_endorsements)| *lacks_endorsements);
        let incomplete = incomplete.map(|(bytes, _)| bytes.as_slice());
        let mut items = self.parts.simulator.precheck(incomplete).into_iter();
        let states = self.parts.simulator.simulate(|simulation, state| {
            let nodes = Candidates::read(simulation, state, &self.parts)?;
            let rotation =
                self.rotation.fetch_add(count.div_ceil(MAX_TRANSACTIONS), Ordering::Relaxed);
            let start_one = |(index, (bytes, lacks_endorsements)): (usize, (Vec<u8>, bool))| {
                match lacks_endorsements {
                    true => {
                        let rotation = rotation.wrapping_add(index / MAX_TRANSACTIONS);
                        let item = items.next().expect("each incomplete transaction was checked");
                        initial_state(local_check(simulation, &item), (&nodes, rotation), bytes)
                    }
                    false => CollectionState::Done(Ok(bytes)),
                }
            };
            Ok(transactions.into_iter().enumerate().map(start_one).collect())
        });
        states.unwrap_or_else(Err).unwrap_or_else(|error: ViewError| {
            (0..count).map(|_| CollectionState::Done(Err(error.clone().into()))).collect()
        })
    }

    /// Asks a node to endorse the transactions with these indices.
    async fn request_endorsements(
        &self,
        node: NodeId,
        round: Round,
        indices: Vec<usize>,
        states: &[CollectionState],
    ) -> (NodeId, Vec<(usize, Reply)>) {
        let batches = batches(&indices, states);
        let replies = stream::iter(batches).map(|batch| async move {
            let (indices, transactions): (Vec<_>, Vec<_>) = batch.into_iter().unzip();
            let request = EndorseRequest { height: round.height, transactions };
            let replies = self.request(node, request, round.deadline).await;
            let replies = match replies {
                Ok(replies) if replies.len() == indices.len() => replies,
                Ok(_) => vec![Reply::Unavailable("malformed reply".into()); indices.len()],
                Err(reason) => vec![Reply::Unavailable(reason); indices.len()],
            };
            stream::iter(indices.into_iter().zip(replies))
        });
        (node, replies.buffered(CONCURRENT_REQUESTS).flatten().collect().await)
    }

    /// Sends one request to `node`. Returns its replies, or the reason why there are none.
    async fn request(
        &self,
        node: NodeId,
        request: EndorseRequest,
        deadline: Instant,
    ) -> Result<Vec<Reply>, String> {
        let replies = if node == self.parts.node {
            self.parts
                .endorser
                .handle_request(request)
                .await
                .ok_or("this node cannot endorse now")?
        } else {
            let body = cbor::encode(&PeerRequest::Endorse(request));
            let network = &self.parts.network;
            let reply_timeout =
                REPLY_TIMEOUT.min(deadline.saturating_duration_since(Instant::now()));
            let reply = network.request(node, RequestLane::Request, body, reply_timeout);
            let remaining =
                (deadline + BUSY_LINK_EXTENSION).saturating_duration_since(Instant::now());
            let reply = tokio::time::timeout(remaining, reply).await;
            let reply = reply.unwrap_or(Err(RequestError::Timeout));
            let reply = reply.map_err(|error| error.to_string())?;
            cbor::decode(&reply).map_err(|error| {
                tracing::warn!(node, %error, "malformed reply to an endorsement request");
                "malformed reply".to_owned()
            })?
        };
        Ok(replies.into_iter().map(Reply::from).collect())
    }
}

impl From<EndorseReply> for Reply {
    fn from(answer: EndorseReply) -> Reply {
        match answer {
            EndorseReply::Endorsed(endorsement) => Reply::Endorsed(endorsement),
            EndorseReply::Refused { code, message } => {
                let (code, message) = sanitize_refusal(&code, &message);
                Reply::Refused { code, message }
            }
        }
    }
}

/// Finishes the collections that have succeeded or failed. Returns, for each node, the indices of
/// the open transactions to request from it. Returns no requests if `is_expired` (the deadline has
/// passed).
fn next_requests(states: &mut [CollectionState], is_expired: bool) -> BTreeMap<NodeId, Vec<usize>> {
    let mut next_requests: BTreeMap<NodeId, Vec<usize>> = BTreeMap::new();
    for (index, state) in states.iter_mut().enumerate() {
        let CollectionState::Collecting(collection) = state else { continue };
        match collection.next_step() {
            Step::Complete(transaction) => *state = CollectionState::Done(Ok(transaction.encode())),
            // No node could satisfy the policy. Pass the transaction on unchanged, so that
            // admission reports what is missing.
            Step::Failed(failed) if failed.members.is_empty() => {
                *state = CollectionState::Done(Ok(collection.transaction().encode()));
            }
            Step::Failed(failed) => *state = CollectionState::Done(Err(failed.into())),
            Step::Request(_) if is_expired => {}
            Step::Request(nodes) => nodes
                .into_iter()
                .for_each(|node| next_requests.entry(node).or_default().push(index)),
        }
    }
    next_requests
}

/// Splits the transactions into requests within the lane's size limit and the endorser's count
/// limit.
fn batches(indices: &[usize], states: &[CollectionState]) -> Vec<Vec<(usize, ByteVec)>> {
    let mut batches: Vec<Vec<(usize, ByteVec)>> = Vec::new();
    let mut bytes = 0;
    for &index in indices {
        let CollectionState::Collecting(collection) = &states[index] else { continue };
        let transaction = collection.transaction().encode();
        bytes += transaction.len();
        let item = (index, ByteVec::from(transaction));
        match batches.last_mut() {
            Some(batch) if bytes <= MAX_REQUEST_BYTES && batch.len() < MAX_TRANSACTIONS => {
                batch.push(item)
            }
            _ => {
                bytes = item.1.len();
                batches.push(vec![item]);
            }
        }
    }
    batches
}

/// Starts the collection for a transaction that passed the local check. Returns the final result
/// for any other transaction.
fn initial_state(
    check_result: Result<SimulatedTransaction, SimulationError>,
    (candidates, rotation): (&Candidates, usize),
    bytes: Vec<u8>,
) -> CollectionState {
    match check_result {
        Ok(simulated) => {
            let candidates = candidates.in_request_order(&simulated, rotation);
            CollectionState::Collecting(Box::new(Collection::new(simulated, candidates)))
        }
        // Pass the transaction on unchanged, so that admission reports the reason.
        Err(SimulationError::Refused(_)) => CollectionState::Done(Ok(bytes)),
        Err(SimulationError::Rejected(failure)) => {
            CollectionState::Done(Err(CollectError::Rejected {
                code: failure.code().to_owned(),
                message: failure.to_string(),
            }))
        }
        Err(SimulationError::Fatal(error)) => {
            CollectionState::Done(Err(CollectError::Unavailable(error.to_string())))
        }
    }
}

/// The nodes that may endorse: those whose identity is currently valid.
struct Candidates {
    nodes: Vec<(Rank, Candidate)>,
    member_count: usize,
}

/// The values that determine a node's position in the request order.
#[derive(Clone, Copy)]
struct Rank {
    /// Index of the node's member.
    member: usize,
    /// Number of nodes of the same member that precede this node.
    index_in_member: usize,
    connected: bool,
}

impl Candidates {
    fn read(
        simulation: &mut Simulation<'_>,
        state: &dyn StateView,
        parts: &CollectorParts,
    ) -> Result<Candidates, ViewError> {
        let peers = parts.network.peers();
        let connected = |node: NodeId| {
            node == parts.node || peers.iter().any(|peer| peer.node == node && peer.connected)
        };
        let mut nodes_by_member: BTreeMap<MemberId, Vec<Node>> = BTreeMap::new();
        for node in Registry::new(state).nodes()? {
            nodes_by_member.entry(node.member.clone()).or_default().push(node);
        }
        let member_count = nodes_by_member.len();
        let mut nodes = Vec::new();
        for (member, member_nodes) in nodes_by_member.into_values().enumerate() {
            for (index_in_member, node) in member_nodes.into_iter().enumerate() {
                let key_id = KeyId::of(&node.identity_key);
                let key = parts.simulator.tools.keys.resolve(&key_id, &node.identity_key);
                if let (Some(signer), Some(key)) = (simulation.signer(&key_id)?, key) {
                    let rank = Rank { member, index_in_member, connected: connected(node.id) };
                    nodes.push((rank, Candidate { node: node.id, signer, key }));
                }
            }
        }
        Ok(Candidates { nodes, member_count })
    }

    /// Returns the candidates in request order. The author's member comes last. Connected nodes
    /// precede disconnected ones, and every member's first node precedes any member's second node.
    /// `rotation` decides which member is first.
    fn in_request_order(
        &self,
        simulated: &SimulatedTransaction,
        rotation: usize,
    ) -> Vec<Candidate> {
        let author = &simulated.signers[0].member;
        let mut nodes: Vec<&(Rank, Candidate)> = self.nodes.iter().collect();
        nodes.sort_by_key(|(rank, candidate)| {
            let Rank { member, index_in_member, connected } = *rank;
            let member_position = member.wrapping_add(rotation) % self.member_count;
            (candidate.signer.member == *author, !connected, index_in_member, member_position)
        });
        nodes.into_iter().map(|(_, candidate)| candidate.clone()).collect()
    }
}
