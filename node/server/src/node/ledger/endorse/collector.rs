//! Collects the endorsements that transactions lack, from the nodes of the members.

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
use precinto_execution::{Proposal, Registry, Simulation, SimulationError, ViewError};
use precinto_network::{NetworkHandle, RequestError, RequestLane};
use precinto_protocol::{
    cbor,
    identity::{KeyId, MemberId, NodeId},
    policy::Policy,
    registry::Node,
    transaction::Transaction,
};

use super::{
    Endorser, Present,
    collection::{Answer, Candidate, Collection, EndorsementFailed, Step},
    endorser::MAX_TRANSACTIONS,
};
use crate::node::{
    messages::{EndorseAnswer, EndorseRequest, PeerRequest, readable},
    owner,
};

/// Timeout of one endorsement request. The endorser may wait a second for the requester's last
/// block, and then runs at most [`MAX_TRANSACTIONS`] calls of a few milliseconds each.
const ANSWER_WITHIN: Duration = Duration::from_secs(3);

/// Time limit of a whole collection. A client waits longer, so it learns which members did not
/// reply.
const COLLECT_WITHIN: Duration = Duration::from_secs(9);

/// Time beyond [`COLLECT_WITHIN`] for requests over a link that is busy with bulk data.
const BUSY_LINK_EXTENSION: Duration = Duration::from_secs(20);

/// Concurrent requests to one node for one collection: enough to keep that node busy.
const REQUESTS_AT_ONCE: usize = 2;

/// Maximum bytes of transactions in one request: a quarter of the lane's limit.
const REQUEST_BYTES: usize = 512 * 1024;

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
    /// Decides which member is asked first. It advances once for every `MAX_TRANSACTIONS`
    /// transactions (rounded up), so that the members share the work and each gets few requests.
    turn: AtomicUsize,
}

/// An encoded transaction with its endorsements, or the reason why it has none.
type Collected = Result<Vec<u8>, CollectError>;

/// A local check of a transaction: either a full simulation, or only the checks that precede the
/// call.
type Examine = fn(&mut Simulation<'_>, &[u8]) -> Result<Proposal, SimulationError>;
const RUN: Examine = |simulation, bytes| simulation.run(bytes);
const CHECK: Examine = |simulation, bytes| simulation.check(bytes);

/// The dependencies of a [`Collector`].
pub(in crate::node) struct CollectorParts {
    /// This node.
    pub node: NodeId,
    /// Simulates calls against the current state.
    pub present: Present,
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
    until: Instant,
}

/// The status of a transaction during collection.
enum Work {
    /// The collection has ended, or was not needed.
    Done(Result<Vec<u8>, CollectError>),
    /// The transaction still needs endorsements.
    Open(Box<Collection>),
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
        let place = self.parts.endorser.places().clone().acquire_owned().await;
        let place = place.expect("the semaphore is never closed");
        let present = self.parts.present.clone();
        let simulate = move || {
            let _place = place;
            let failure = |error: SimulationError| match error {
                SimulationError::Fatal(error) => CollectError::Unavailable(error.to_string()),
                error => {
                    CollectError::Rejected { code: error.code().into(), message: error.to_string() }
                }
            };
            let results = present.simulate(|simulation, _| {
                transactions
                    .iter()
                    .map(|bytes| simulation.run(bytes).map(drop).map_err(failure))
                    .collect()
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
        Collector { parts, turn: AtomicUsize::default() }
    }

    /// Adds the missing endorsements to encoded transactions, and returns one result for each, in
    /// order.
    ///
    /// Each transaction is paired with whether it [lacks](Collector::lacking) endorsements. A
    /// transaction to which nothing can be added is returned unchanged. So is one that admission
    /// will refuse, because admission reports the reason.
    ///
    /// A call that fails is refused with its own error code. Endorsers run the call too, so with
    /// `is_bulk` this node runs only the calls that were not endorsed.
    pub(in crate::node) async fn complete(
        self: &Arc<Self>,
        transactions: Vec<(Vec<u8>, bool)>,
        is_bulk: bool,
    ) -> Vec<Collected> {
        let examine = if is_bulk { CHECK } else { RUN };
        let mut results = self.ask_all(self.prepare(transactions.clone(), examine).await).await;
        if is_bulk {
            let lacks_still = |(bytes, lacks): &(Vec<u8>, bool), result: &Collected| {
                *lacks && !result.as_ref().is_ok_and(|endorsed| endorsed != bytes)
            };
            self.explain(&transactions, &mut results, lacks_still).await;
        }
        // The endorsers may have executed a competing transaction before this node did.
        let is_overtaken =
            |it: &Collected| matches!(it, Err(CollectError::Failed(it)) if it.call_failed());
        if results.iter().any(is_overtaken) {
            self.parts.endorser.raft().read_barrier(ANSWER_WITHIN).await;
            self.explain(&transactions, &mut results, |_, it| is_overtaken(it)).await;
        }
        results
    }

    /// Runs the calls that `is_doubtful` selects, and replaces the result of each that also fails
    /// at this node.
    async fn explain(
        self: &Arc<Self>,
        transactions: &[(Vec<u8>, bool)],
        results: &mut [Collected],
        is_doubtful: impl Fn(&(Vec<u8>, bool), &Collected) -> bool,
    ) {
        let indices: Vec<_> = (0..results.len())
            .filter(|at| is_doubtful(&transactions[*at], &results[*at]))
            .collect();
        if indices.is_empty() {
            return;
        }
        let doubtful = indices.iter().map(|at| transactions[*at].clone()).collect();
        for (at, work) in indices.into_iter().zip(self.prepare(doubtful, RUN).await) {
            // An unchanged transaction, such as one that is already committed, is left for
            // admission to report on.
            if let Work::Done(own @ (Ok(_) | Err(CollectError::Rejected { .. }))) = work {
                results[at] = own;
            }
        }
    }

    async fn ask_all(&self, mut works: Vec<Work>) -> Vec<Collected> {
        let keys = &self.parts.present.tools.keys;
        let until = Instant::now() + COLLECT_WITHIN;
        loop {
            let asks = asks(&mut works, Instant::now() >= until);
            if asks.is_empty() {
                break;
            }
            let round = Round { height: self.parts.present.height(), until };
            let answers =
                asks.into_iter().map(|(node, indices)| self.ask(node, round, indices, &works));
            for (node, answers) in join_all(answers).await {
                for (index, answer) in answers {
                    if let Work::Open(collection) = &mut works[index] {
                        collection.answered(node, answer, keys);
                    }
                }
            }
        }
        let done = works.into_iter().map(|work| match work {
            Work::Done(result) => result,
            Work::Open(collection) => Err(collection.failure().into()),
        });
        done.collect()
    }

    /// Examines the transactions that lack endorsements.
    async fn prepare(
        self: &Arc<Self>,
        transactions: Vec<(Vec<u8>, bool)>,
        examine: Examine,
    ) -> Vec<Work> {
        let place = self.parts.endorser.places().clone().acquire_owned().await;
        let place = place.expect("the semaphore is never closed");
        let collector = self.clone();
        let open = move || {
            let _place = place;
            collector.open(transactions, examine)
        };
        owner::blocking(open).await
    }

    /// Returns, for each transaction, whether its policy may require more signatures than it has.
    /// The result is `false` if that cannot be determined, because admission refuses such a
    /// transaction.
    pub(in crate::node) fn lacking<'t>(
        &self,
        transactions: impl Iterator<Item = &'t Vec<u8>>,
    ) -> Vec<bool> {
        let state = StatePort(self.parts.present.ledger.view());
        let registry = Registry::new(&state);
        let mut most: BTreeMap<(String, String), usize> = BTreeMap::new();
        let lacks = |bytes: &Vec<u8>| {
            let Ok(transaction) = Transaction::decode(bytes) else { return false };
            let call = transaction.statement.call();
            let most =
                most.entry((call.contract.clone(), call.method.clone())).or_insert_with(|| {
                    let contract = registry.contract(&call.contract).ok().flatten();
                    let policy =
                        contract.and_then(|contract| contract.policy(&call.method)?.parse().ok());
                    policy.map_or(0, |policy: Policy| policy.most_signatures())
                });
            1 + transaction.endorsements.len() < *most
        };
        transactions.map(lacks).collect()
    }

    fn open(&self, transactions: Vec<(Vec<u8>, bool)>, examine: Examine) -> Vec<Work> {
        let count = transactions.len();
        let works = self.parts.present.simulate(|simulation, state| {
            let nodes = Candidates::read(simulation, state, &self.parts)?;
            let turn = self.turn.fetch_add(count.div_ceil(MAX_TRANSACTIONS), Ordering::Relaxed);
            let work = |(at, (bytes, lacks)): (usize, (Vec<u8>, bool))| match lacks {
                true => {
                    let turn = turn.wrapping_add(at / MAX_TRANSACTIONS);
                    open(examine(simulation, &bytes), (&nodes, turn), bytes)
                }
                false => Work::Done(Ok(bytes)),
            };
            Ok(transactions.into_iter().enumerate().map(work).collect())
        });
        works.unwrap_or_else(Err).unwrap_or_else(|error: ViewError| {
            (0..count).map(|_| Work::Done(Err(error.clone().into()))).collect()
        })
    }

    /// Asks a node to endorse the transactions with these indices.
    async fn ask(
        &self,
        node: NodeId,
        round: Round,
        indices: Vec<usize>,
        works: &[Work],
    ) -> (NodeId, Vec<(usize, Answer)>) {
        let batches = batches(&indices, works);
        let answers = stream::iter(batches).map(|batch| async move {
            let (indices, transactions): (Vec<_>, Vec<_>) = batch.into_iter().unzip();
            let request = EndorseRequest { height: round.height, transactions };
            let answers = self.request(node, request, round.until).await;
            let answers = match answers {
                Ok(answers) if answers.len() == indices.len() => answers,
                Ok(_) => vec![Answer::Nothing("malformed reply".into()); indices.len()],
                Err(reason) => vec![Answer::Nothing(reason); indices.len()],
            };
            stream::iter(indices.into_iter().zip(answers))
        });
        (node, answers.buffered(REQUESTS_AT_ONCE).flatten().collect().await)
    }

    /// Sends one request to `node`. Returns its replies, or the reason why there are none.
    async fn request(
        &self,
        node: NodeId,
        request: EndorseRequest,
        until: Instant,
    ) -> Result<Vec<Answer>, String> {
        let answers = if node == self.parts.node {
            self.parts.endorser.answer(request).await.ok_or("this node cannot endorse now")?
        } else {
            let body = cbor::encode(&PeerRequest::Endorse(request));
            let network = &self.parts.network;
            let within = ANSWER_WITHIN.min(until.saturating_duration_since(Instant::now()));
            let answer = network.request(node, RequestLane::Request, body, within);
            let left = (until + BUSY_LINK_EXTENSION).saturating_duration_since(Instant::now());
            let answer = tokio::time::timeout(left, answer).await;
            let answer = answer.unwrap_or(Err(RequestError::Timeout));
            let answer = answer.map_err(|error| error.to_string())?;
            cbor::decode(&answer).map_err(|error| {
                tracing::warn!(node, %error, "malformed reply to an endorsement request");
                "malformed reply".to_owned()
            })?
        };
        Ok(answers.into_iter().map(Answer::from).collect())
    }
}

impl From<EndorseAnswer> for Answer {
    fn from(answer: EndorseAnswer) -> Answer {
        match answer {
            EndorseAnswer::Endorsed(endorsement) => Answer::Endorsed(endorsement),
            EndorseAnswer::Refused { code, message } => {
                let (code, message) = readable(&code, &message);
                Answer::Refused { code, message }
            }
        }
    }
}

/// Finishes the collections that have succeeded or failed. Returns, for each node, the indices of
/// the open transactions to request from it. Returns no requests if `is_up` (the deadline has
/// passed).
fn asks(works: &mut [Work], is_up: bool) -> BTreeMap<NodeId, Vec<usize>> {
    let mut asks: BTreeMap<NodeId, Vec<usize>> = BTreeMap::new();
    for (index, work) in works.iter_mut().enumerate() {
        let Work::Open(collection) = work else { continue };
        match collection.step() {
            Step::Complete(transaction) => *work = Work::Done(Ok(transaction.encode())),
            // No node could satisfy the policy. Admission reports what is missing.
            Step::Failed(failed) if failed.members.is_empty() => {
                *work = Work::Done(Ok(collection.transaction().encode()));
            }
            Step::Failed(failed) => *work = Work::Done(Err(failed.into())),
            Step::Ask(_) if is_up => {}
            Step::Ask(nodes) => {
                nodes.into_iter().for_each(|node| asks.entry(node).or_default().push(index))
            }
        }
    }
    asks
}

/// Splits the transactions into requests within the lane's size limit and the endorser's count
/// limit.
fn batches(indices: &[usize], works: &[Work]) -> Vec<Vec<(usize, ByteVec)>> {
    let mut batches: Vec<Vec<(usize, ByteVec)>> = Vec::new();
    let mut bytes = 0;
    for &index in indices {
        let Work::Open(collection) = &works[index] else { continue };
        let transaction = collection.transaction().encode();
        bytes += transaction.len();
        let item = (index, ByteVec::from(transaction));
        match batches.last_mut() {
            Some(batch) if bytes <= REQUEST_BYTES && batch.len() < MAX_TRANSACTIONS => {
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

fn open(
    examined: Result<Proposal, SimulationError>,
    (candidates, turn): (&Candidates, usize),
    bytes: Vec<u8>,
) -> Work {
    match examined {
        Ok(proposal) => {
            let candidates = candidates.for_proposal(&proposal, turn);
            Work::Open(Box::new(Collection::new(proposal, candidates)))
        }
        // Admission reports the reason.
        Err(SimulationError::Refused(_)) => Work::Done(Ok(bytes)),
        Err(SimulationError::Rejected(failure)) => Work::Done(Err(CollectError::Rejected {
            code: failure.code().to_owned(),
            message: failure.to_string(),
        })),
        Err(SimulationError::Fatal(error)) => {
            Work::Done(Err(CollectError::Unavailable(error.to_string())))
        }
    }
}

/// The nodes that may endorse: those whose identity is currently valid.
struct Candidates {
    nodes: Vec<(Place, Candidate)>,
    members: usize,
}

/// The values that determine a node's position in the request order.
#[derive(Clone, Copy)]
struct Place {
    /// Index of the node's member.
    member: usize,
    /// Number of nodes of the same member that precede this node.
    before: usize,
    connected: bool,
}

impl Candidates {
    fn read(
        simulation: &mut Simulation<'_>,
        state: &StatePort,
        parts: &CollectorParts,
    ) -> Result<Candidates, ViewError> {
        let peers = parts.network.peers();
        let connected = |node: NodeId| {
            node == parts.node || peers.iter().any(|peer| peer.node == node && peer.connected)
        };
        let mut nodes_of: BTreeMap<MemberId, Vec<Node>> = BTreeMap::new();
        for node in Registry::new(state).nodes()? {
            nodes_of.entry(node.member.clone()).or_default().push(node);
        }
        let members = nodes_of.len();
        let mut nodes = Vec::new();
        for (member, of_member) in nodes_of.into_values().enumerate() {
            for (before, node) in of_member.into_iter().enumerate() {
                let key_id = KeyId::of(&node.identity_key);
                let key = parts.present.tools.keys.resolve(&key_id, &node.identity_key);
                if let (Some(signer), Some(key)) = (simulation.signer(&key_id)?, key) {
                    let place = Place { member, before, connected: connected(node.id) };
                    nodes.push((place, Candidate { node: node.id, signer, key }));
                }
            }
        }
        Ok(Candidates { nodes, members })
    }

    /// Returns the candidates in request order. The author's member comes last. Connected nodes
    /// precede disconnected ones, and every member's first node precedes any member's second node.
    /// `turn` decides which member is first.
    fn for_proposal(&self, proposal: &Proposal, turn: usize) -> Vec<Candidate> {
        let author = &proposal.signers[0].member;
        let mut nodes: Vec<&(Place, Candidate)> = self.nodes.iter().collect();
        nodes.sort_by_key(|(place, candidate)| {
            let Place { member, before, connected } = *place;
            let turn = member.wrapping_add(turn) % self.members;
            (candidate.signer.member == *author, !connected, before, turn)
        });
        nodes.into_iter().map(|(_, candidate)| candidate.clone()).collect()
    }
}
