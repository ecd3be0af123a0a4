//! A fake node that records its requests, and returns the results that a test has set.
//! The tests of `node/member` use it too, with `executing` and `fake_records`.

mod blocks;
mod calls;
pub(crate) mod proofs;

use std::{
    collections::BTreeMap,
    sync::{Mutex, MutexGuard},
};

use futures::FutureExt;
use precinto_ports::{
    Backlog, BlockDetail, BlockItem, BlockSummary, BoxFuture, CheckpointView, Consistency, Cursor,
    EventView, EvidenceView, Health, NodeError, NodePort, NodeStatus, NodeView, OfficerCall,
    PortFuture, ProofOf, QueryAnswer, QueryCall, RaftRole, Tile, TlogPort, TransactionView, Wait,
    codes,
    keyed::{KEY_BYTES, KeyedCalls, Nonce},
};
use precinto_protocol::{
    aeo::{self, Certify, Scheme, lookup_tag},
    block::{BlockRange, ExecutedBlock},
    cbor,
    genesis::Genesis,
    hash::Hash,
    identity::MemberId,
    outcome::{Event, Outcome, Status},
    registry::{ContractEntry, Member, MethodPolicy, Node, NodeRole},
    statement::OnBehalf,
    transaction::{Transaction, TransactionId},
};
use tokio::sync::{Semaphore, watch};

use crate::fake_records::TRANSACTION;

pub(crate) const CHANNEL: Hash = Hash([7; 32]);
pub(crate) const LOOKUP_KEY: [u8; 32] = [9; 32];
/// 2026-11-22, 00:00 UTC.
pub(crate) const TIME_MS: u64 = 20_779 * aeo::DAY_MS;
pub(crate) const TIN_MAX_LENGTH: usize = 17;
pub(crate) const HEIGHT: u64 = 120;
/// The first block of the fake node, which started from a snapshot of the previous block.
pub(crate) const FIRST_BLOCK: u64 = 3;
/// The content of both evidence files of the fake node.
pub(crate) const EVIDENCE: &[u8] = b"signed twice";
/// The hash of the fake node's only contract module.
pub(crate) const MODULE: Hash = Hash([8; 32]);

/// Authorization numbers that trigger a special response of the fake node.
pub(crate) const DUPLICATE: &str = "DUP";
pub(crate) const QUEUE_FULL: &str = "FULL";
pub(crate) const NEVER_FINAL: &str = "SLOW";

type LedgerHook = Box<dyn FnOnce(&FakeNode) + Send>;

#[derive(Default)]
pub(crate) struct Seen {
    pub(crate) submitted: Vec<Vec<u8>>,
    pub(crate) calls: Vec<(OnBehalf, OfficerCall)>,
    pub(crate) queries: Vec<(QueryCall, Consistency)>,
    pub(crate) proofs: Vec<Vec<ProofOf>>,
    pub(crate) views: BTreeMap<TransactionId, TransactionView>,
    answers: BTreeMap<String, Vec<u8>>,
    /// A stack of heights for the next query results. Once it is empty, [`HEIGHT`] applies.
    pub(crate) heights: Vec<u64>,
    /// The first height for which the node has events.
    pub(crate) first_height: u64,
    /// Whether the earlier blocks arrive as soon as somebody waits for them.
    pub(crate) backfills: bool,
    pub(crate) backlog: Backlog,
    /// The executed keyed calls.
    pub(crate) keyed: BTreeMap<Nonce, TransactionId>,
    /// The times of the blocks that the node lacks.
    pub(crate) unseen: Option<std::ops::RangeInclusive<u64>>,
    /// An action that runs on the ledger just before the next keyed calls.
    pub(crate) before_keyed: Option<LedgerHook>,
    /// The channel's contracts besides `aeo`.
    pub(crate) other_contracts: Vec<ContractEntry>,
    /// The channel's nodes besides this one.
    pub(crate) other_nodes: Vec<NodeView>,
    /// The result of the query `revision`, in place of the contract's.
    pub(crate) revision: Option<Result<u32, NodeError>>,
    /// The error with which the node refuses every call.
    pub(crate) call_error: Option<NodeError>,
    pub(crate) epochs: precinto_ports::Epochs,
    events: Vec<EventView>,
}

pub(crate) struct FakeNode {
    seen: Mutex<Seen>,
    heights: Mutex<Option<watch::Sender<u64>>>,
    closed: watch::Receiver<u64>,
    pub(crate) health: Mutex<Health>,
    pub(crate) cut_off: Mutex<Option<precinto_ports::CutOff>>,
    /// A permit per status request that may pass.
    pub(crate) gate: Semaphore,
}

impl FakeNode {
    pub(crate) fn new() -> FakeNode {
        let (heights, closed) = watch::channel(HEIGHT);
        FakeNode {
            seen: Mutex::new(Seen {
                answers: [("revision".into(), cbor::encode(&aeo::withholding::EXTENDING_REVISION))]
                    .into(),
                views: [(TRANSACTION, TransactionView::unfinished(TRANSACTION, Status::Committed))]
                    .into(),
                ..Seen::default()
            }),
            heights: Mutex::new(Some(heights)),
            closed,
            cut_off: Mutex::default(),
            health: Mutex::new(Health {
                leader_known: true,
                leader_serves_reads: true,
                ..Health::default()
            }),
            gate: Semaphore::new(Semaphore::MAX_PERMITS),
        }
    }

    pub(crate) fn seen(&self) -> MutexGuard<'_, Seen> {
        self.seen.lock().unwrap()
    }

    /// Sets the result that `query` returns for `method`.
    pub(crate) fn answer<T: minicbor::Encode<()>>(&self, method: &str, result: &T) {
        self.seen().answers.insert(method.into(), cbor::encode(result));
    }

    /// Whether a query asks for the revision, and the test has set an earlier one.
    fn is_outdated(&self, call: &QueryCall) -> bool {
        call.method == "revision"
            && self.seen().answers["revision"]
                != cbor::encode(&aeo::withholding::EXTENDING_REVISION)
    }

    /// Adds an event at a position, and announces its block.
    pub(crate) fn emit(&self, height: u64, index: u32, topic: &str) {
        self.emit_payload(Cursor { height, index }, topic, vec![0x80]);
    }

    /// Like `emit`, with a payload.
    pub(crate) fn emit_payload(&self, cursor: Cursor, topic: &str, payload: Vec<u8>) {
        let epoch = Some(self.epoch());
        self.seen().events.push(EventView {
            cursor,
            epoch,
            time_ms: TIME_MS,
            transaction: TransactionId(Hash([1; 32])),
            member: "uy-dna".into(),
            event: Event { contract: "aeo".into(), topic: topic.into(), payload },
        });
        if let Some(heights) = &*self.heights.lock().unwrap() {
            heights.send_replace(cursor.height);
        }
    }

    /// The node stops: streams end.
    pub(crate) fn stop(&self) {
        self.heights.lock().unwrap().take();
    }

    fn view(&self, id: TransactionId) -> TransactionView {
        let unknown = TransactionView::unfinished(id, Status::Unknown);
        self.seen().views.get(&id).cloned().unwrap_or(unknown)
    }
}

/// Returns an empty genesis.
pub(crate) fn genesis() -> Genesis {
    Genesis {
        version: 1,
        name: "test".into(),
        created_ms: TIME_MS,
        members: vec![],
        nodes: vec![],
        identities: vec![],
        contracts: vec![],
        parameters: vec![],
    }
}

fn ready<T: Send + 'static>(value: T) -> BoxFuture<'static, T> {
    futures::future::ready(value).boxed()
}

impl NodePort for FakeNode {
    fn channel(&self) -> Hash {
        CHANNEL
    }

    fn epoch(&self) -> u32 {
        self.seen().epochs.current
    }

    fn epochs(&self) -> precinto_ports::Epochs {
        self.seen().epochs.clone()
    }

    fn acknowledge_lost_transactions(&self) -> PortFuture<'_, ()> {
        let code = precinto_ports::problems::Code::LostTransactions;
        self.health.lock().unwrap().problems.remove(&code);
        ready(Ok(()))
    }

    fn member(&self) -> MemberId {
        "uy-dna".into()
    }

    fn lookup_tag(&self, scheme: Scheme, identifier: &str) -> Hash {
        lookup_tag(&LOOKUP_KEY, scheme, identifier)
    }

    fn tin_max_length(&self) -> usize {
        TIN_MAX_LENGTH
    }

    fn submit(
        &self,
        transactions: Vec<Vec<u8>>,
    ) -> BoxFuture<'_, Vec<Result<TransactionId, NodeError>>> {
        let results = transactions.iter().map(|bytes| match Transaction::decode(bytes) {
            Ok(transaction) => Ok(self.execute(transaction, Some(Outcome::Committed))),
            Err(error) => Err(NodeError::new("malformed", error.to_string())),
        });
        let results = results.collect();
        self.seen().submitted.extend(transactions);
        ready(results)
    }

    fn call_as(
        &self,
        officer: OnBehalf,
        calls: Vec<OfficerCall>,
    ) -> BoxFuture<'_, Vec<Result<TransactionId, NodeError>>> {
        ready(calls.into_iter().map(|call| self.call(officer, [0; 16], call)).collect())
    }

    fn call_as_node(
        &self,
        calls: Vec<OfficerCall>,
    ) -> BoxFuture<'_, Vec<Result<TransactionId, NodeError>>> {
        let nobody = OnBehalf { pseudonym: [0; 16], role: precinto_protocol::identity::Role::Node };
        self.call_as(nobody, calls)
    }

    fn call_keyed(
        &self,
        officer: OnBehalf,
        calls: Vec<(Nonce, OfficerCall)>,
    ) -> BoxFuture<'_, Vec<Result<TransactionId, NodeError>>> {
        let before = self.seen().before_keyed.take();
        before.into_iter().for_each(|it| it(self));
        ready(
            calls
                .into_iter()
                .map(|(nonce, call)| self.execute_keyed(officer, nonce, call))
                .collect(),
        )
    }

    fn keyed_calls(&self, key: [u8; KEY_BYTES]) -> PortFuture<'_, KeyedCalls> {
        let seen = self.seen();
        let calls = seen.keyed.iter().filter(|it| it.0.starts_with(&key)).map(|it| (*it.0, *it.1));
        ready(Ok(KeyedCalls {
            calls: calls.collect(),
            since_ms: 0,
            unsearched_ms: seen.unseen.clone(),
        }))
    }

    fn record_log(
        &self,
        _: &'static str,
        key: Vec<Vec<u8>>,
        since_ms: u64,
    ) -> PortFuture<'_, (u64, Vec<precinto_protocol::state::RecordLogEntry>)> {
        let all = crate::executing::record_log(&key);
        ready(Ok((
            all.len() as u64,
            all.into_iter().rev().filter(|it| it.time_ms >= since_ms).collect(),
        )))
    }

    fn simulate_as(
        &self,
        _: OnBehalf,
        calls: Vec<OfficerCall>,
    ) -> BoxFuture<'_, Vec<Result<(), NodeError>>> {
        let simulate = |call: OfficerCall| match cbor::decode::<Certify>(&call.args)
            .map(|it| it.number)
            .as_deref()
        {
            Ok(DUPLICATE) => Err(NodeError::new("number-taken", "the number is taken")),
            Ok(QUEUE_FULL) => Err(NodeError::new("queue-full", "the queue is full").retryable()),
            _ => Ok(()),
        };
        ready(calls.into_iter().map(simulate).collect())
    }

    fn transaction(&self, id: TransactionId) -> PortFuture<'_, TransactionView> {
        ready(Ok(self.view(id)))
    }

    fn wait(&self, ids: Vec<TransactionId>, wait: Wait) -> PortFuture<'_, Vec<TransactionView>> {
        let view = |id| TransactionView { attested: wait.attested, ..self.view(id) };
        ready(Ok(ids.into_iter().map(view).collect()))
    }

    fn prove(&self, what: Vec<ProofOf>) -> PortFuture<'_, Vec<u8>> {
        self.seen().proofs.push(what);
        ready(Ok(proofs::bundle()))
    }

    fn query(&self, call: QueryCall, consistency: Consistency) -> PortFuture<'_, QueryAnswer> {
        if let Some(revision) = self.seen().revision.clone().filter(|_| call.method == "revision") {
            let result = revision.map(|it| cbor::encode(&it));
            return ready(result.map(|result| QueryAnswer {
                result,
                height: HEIGHT,
                time_ms: TIME_MS,
            }));
        }
        if let Some(answer) = crate::executing::query(&call).filter(|_| !self.is_outdated(&call)) {
            return ready(answer);
        }
        let mut seen = self.seen();
        let result = seen.answers.get(&call.method).cloned();
        let height = seen.heights.pop().unwrap_or(HEIGHT);
        seen.queries.push((call, consistency));
        ready(match result {
            Some(result) => Ok(QueryAnswer { result, height, time_ms: TIME_MS }),
            None => Err(NodeError::new("unknown-method", "no such query")),
        })
    }

    fn block(&self, height: u64) -> PortFuture<'_, Option<BlockDetail>> {
        let first = TransactionId(Hash([1; 32]));
        let second = TransactionId(Hash([2; 32]));
        let refused = Outcome::Rejected { code: "number-taken".into() };
        ready(Ok((1..=HEIGHT).contains(&height).then(|| BlockDetail {
            summary: FakeNode::summary(height),
            items: vec![
                BlockItem { index: 0, id: first, outcome: Outcome::Committed },
                BlockItem { index: 1, id: second, outcome: refused },
            ],
        })))
    }

    fn blocks(&self, from: u64, limit: u32) -> PortFuture<'_, Vec<BlockSummary>> {
        let heights = (from..=HEIGHT).take(limit as usize);
        ready(Ok(heights.map(FakeNode::summary).collect()))
    }

    /// A block for each height, none before [`FIRST_BLOCK`].
    fn whole_blocks(&self, from: u64, max_bytes: usize) -> PortFuture<'_, BlockRange> {
        if from < FIRST_BLOCK {
            return ready(Err(NodeError::new(
                "history-not-held",
                "this node has the blocks from height 3 on",
            )));
        }
        let block = |height: u64| ExecutedBlock {
            block: height.to_be_bytes().to_vec(),
            state_root: Hash([4; 32]),
        };
        let blocks = (from..=HEIGHT).take(max_bytes).map(block).collect();
        ready(Ok(BlockRange { newest: HEIGHT, blocks }))
    }

    fn module(&self, hash: Hash) -> PortFuture<'_, Option<Vec<u8>>> {
        ready(Ok((hash == MODULE).then(|| b"\0asm".to_vec())))
    }

    fn genesis(&self) -> Vec<u8> {
        cbor::encode(&genesis())
    }

    fn withholdings(&self) -> PortFuture<'_, std::sync::Arc<aeo::withholding::Withholdings>> {
        ready(Ok(std::sync::Arc::new(crate::executing::withholdings().into_iter().collect())))
    }

    fn former_members(&self) -> PortFuture<'_, Vec<precinto_protocol::governance::FormerMember>> {
        let member = Member {
            id: "ve-seniat".into(),
            name: "SENIAT".into(),
            country: "VE".into(),
            root_key: [3; 32],
        };
        ready(Ok(vec![precinto_protocol::governance::FormerMember { member, removed_ms: 1 }]))
    }

    fn members(&self) -> PortFuture<'_, Vec<Member>> {
        ready(Ok(vec![
            Member {
                id: "uy-dna".into(),
                name: "Dirección Nacional de Aduanas".into(),
                country: "UY".into(),
                root_key: [1; 32],
            },
            Member {
                id: "br-rfb".into(),
                name: "Receita Federal".into(),
                country: "BR".into(),
                root_key: [2; 32],
            },
        ]))
    }

    fn nodes(&self) -> PortFuture<'_, Vec<NodeView>> {
        let local = NodeView {
            node: Node {
                id: 1,
                member: "uy-dna".into(),
                role: NodeRole::Voter,
                identity_key: [1; 32],
                network_key: [2; 32],
                attestation_key: [3; 32],
                addresses: vec!["127.0.0.1:7101".into()],
                retired_ms: None,
                storage_id: [4; 16],
            },
            is_local: true,
            history_from: Some(0),
            connected: true,
            is_leader: true,
            is_voter: true,
            lag: Some(0),
            refusal_reason: None,
        };
        ready(Ok([vec![local], self.seen().other_nodes.clone()].concat()))
    }

    fn contracts(&self) -> PortFuture<'_, Vec<ContractEntry>> {
        let built_in = ContractEntry {
            id: 2,
            name: "aeo".into(),
            version: 1,
            code_hash: MODULE,
            policies: vec![MethodPolicy {
                method: "certify".into(),
                policy: "owner.officer".into(),
            }],
        };
        ready(Ok([vec![built_in], self.seen().other_contracts.clone()].concat()))
    }

    fn status(&self) -> PortFuture<'_, NodeStatus> {
        async {
            self.gate.acquire().await.unwrap().forget();
            Ok(NodeStatus {
                network: "test".into(),
                channel: CHANNEL,
                epoch: 0,
                node: 1,
                member: "uy-dna".into(),
                role: NodeRole::Voter,
                raft_role: RaftRole::Leader,
                term: 3,
                leader: Some(1),
                commit: HEIGHT + 5,
                applied: HEIGHT + 5,
                height: HEIGHT,
                time_ms: TIME_MS,
                log_size: 400,
                log_root: Hash([6; 32]),
                state_root: Hash([4; 32]),
                protocol_version: 1,
                halt_reason: None,
                disputed: false,
                convicted: Vec::new(),
            })
        }
        .boxed()
    }

    fn checkpoints(&self) -> PortFuture<'_, Vec<CheckpointView>> {
        ready(Ok(vec![CheckpointView {
            node: 1,
            member: "uy-dna".into(),
            size: 400,
            root: Hash([6; 32]),
            time_s: TIME_MS / 1000,
            note: "precinto/07/0\n400\n".into(),
        }]))
    }

    fn evidence(&self) -> PortFuture<'_, Vec<EvidenceView>> {
        let exhibit = |number, misconduct| EvidenceView {
            number,
            node: 4,
            member: "cl-sna".into(),
            misconduct,
            detected_ms: TIME_MS,
            notarized_height: misconduct.map(|_| HEIGHT),
            bytes: EVIDENCE.len(),
        };
        ready(Ok(vec![exhibit(1, None), exhibit(2, Some("two-histories"))]))
    }

    fn evidence_file(&self, number: u64) -> PortFuture<'_, Option<Vec<u8>>> {
        ready(Ok((number <= 2).then(|| EVIDENCE.to_vec())))
    }

    fn events(&self, from: Cursor, limit: usize) -> PortFuture<'_, Vec<EventView>> {
        let seen = self.seen();
        if from.height < seen.first_height {
            return ready(Err(NodeError::new(codes::HISTORY_NOT_HELD, "this node joined later")));
        }
        let found = seen.events.iter().filter(|view| view.cursor >= from).take(limit).cloned();
        ready(Ok(found.collect()))
    }

    fn expects_history(&self) -> bool {
        let mut seen = self.seen();
        if seen.backfills {
            seen.first_height = 1;
        }
        seen.backfills
    }

    fn first_height(&self) -> PortFuture<'_, u64> {
        ready(Ok(self.seen().first_height))
    }

    fn watch_height(&self) -> watch::Receiver<u64> {
        let heights = self.heights.lock().unwrap();
        heights.as_ref().map_or_else(|| self.closed.clone(), watch::Sender::subscribe)
    }

    fn backlog(&self) -> Backlog {
        self.seen().backlog
    }

    fn cut_off(&self) -> Option<precinto_ports::CutOff> {
        *self.cut_off.lock().unwrap()
    }

    fn health(&self) -> Health {
        self.health.lock().unwrap().clone()
    }
}

/// The fake receipts repeat the bytes of the request.
impl TlogPort for FakeNode {
    fn receipt(&self, id: TransactionId) -> PortFuture<'_, Vec<u8>> {
        ready(match self.view(id).status {
            Status::Committed => Ok(id.0.0.to_vec()),
            status => Err(NodeError::new(codes::NOT_COMMITTED, status.to_string())),
        })
    }

    fn receipts(&self, id: TransactionId) -> PortFuture<'_, Vec<u8>> {
        self.receipt(id)
    }

    fn consistency(&self, from: u64) -> PortFuture<'_, Vec<u8>> {
        let newest = NodeError::new(codes::NO_CHECKPOINT, "there is no newer one").retryable();
        ready(if from < 400 { Ok(from.to_be_bytes().to_vec()) } else { Err(newest) })
    }

    fn proof(&self, id: TransactionId) -> PortFuture<'_, String> {
        ready(Ok(format!("index of {id}\n")))
    }

    fn checkpoint(&self) -> PortFuture<'_, String> {
        ready(Ok("precinto/07/0\n400\n".into()))
    }

    fn policy(&self) -> PortFuture<'_, String> {
        ready(Ok("quorum members\n".into()))
    }

    fn tile(&self, tile: Tile) -> PortFuture<'_, Vec<u8>> {
        ready(match tile.index {
            0 => Ok(vec![7; usize::from(tile.width)]),
            _ => Err(NodeError::new(codes::HISTORY_NOT_HELD, "this node joined later")),
        })
    }
}
