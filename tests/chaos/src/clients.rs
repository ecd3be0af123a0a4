//! Clients that write and read while nodes fail.

use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};

use parking_lot::Mutex;
use precinto_checkers::linear::RegisterCall;
use precinto_client::{
    Client, Consistency, NewCall,
    types::{NumberAnswer, Status},
};
use precinto_cluster_tests::{Author, Operator};
use precinto_protocol::{hash::Hash, transaction::Transaction};
use tokio::{
    task::JoinHandle,
    time::{Instant, sleep, timeout},
};

use crate::{history::History, rng::Rng};

/// Number of registers in a round. It is small, so that clients contend for each register.
const KEYS: usize = 8;

/// Maximum number of writes to a register. The contract lets an authorization change 128 times,
/// which bounds the cost of reading its history.
const MAX_WRITES: u64 = 120;

/// Number of clients that try to certify the same operator.
const RIVALS: u64 = 4;

/// Number of clients. Each client runs one operation at a time.
const CLIENTS: usize = 6;

/// Time after which a client tries another node. Nodes wait one second less for a commit, so that
/// the client gets a status instead of a timeout.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(3);
const COMMIT_WITHIN: Duration = Duration::from_secs(2);

/// Time for which a client retries one transaction. After that, the transaction's status is
/// requested only at the end of the round.
const PATIENCE: Duration = Duration::from_secs(6);

/// Time within which a transaction must become final after all faults have ended.
const SETTLED_WITHIN: Duration = precinto_cluster_tests::PATIENCE;

/// Pause before a retry.
const PAUSE: Duration = Duration::from_millis(30);

/// Longest pause between two operations of a client. It keeps the network busy but not saturated.
const MAX_THINK_TIME_MS: u64 = 60;

/// Pause between two local reads.
const LOCAL_READ_EVERY: Duration = Duration::from_millis(25);

/// The connections, signing key and history that clients use in all rounds.
#[derive(Clone)]
pub struct ClientContext {
    /// The nodes, by their numbers.
    pub nodes: BTreeMap<u64, Client>,
    /// The signer of all transactions.
    pub author: Arc<Author>,
    /// The responses that clients received in all rounds.
    pub history: Arc<History>,
}

/// The state that the clients of one round share.
pub struct Workload {
    context: ClientContext,
    round: u64,
    registers: Vec<Register>,
    claims: AtomicU64,
    /// The final statuses of the competing certifications, by claim number.
    claimed: Mutex<BTreeMap<u64, Vec<Status>>>,
    stop: AtomicBool,
    /// Transactions that had no final status when their client stopped retrying.
    open: Mutex<Vec<Write>>,
}

struct Register {
    operator: Operator,
    /// Number of writes so far, which is also the value of the latest write.
    writes: AtomicU64,
}

/// A transaction, with the earliest time at which it may take effect.
struct Write {
    transaction: Transaction,
    purpose: Purpose,
    invoked: u64,
}

#[derive(Clone, Copy)]
enum Purpose {
    /// Sets the register with this index to this value.
    Set(usize, u64),
    /// Certifies the operator of this claim number, in competition with other clients.
    Claim(u64),
}

/// The tasks of the running clients.
pub struct Clients(Vec<JoinHandle<()>>);

impl Workload {
    /// Certifies the operators that serve as the round's registers. The nodes must be healthy.
    pub async fn open(context: ClientContext, round: u64, rng: &mut Rng) -> Arc<Workload> {
        let register = |key| Register {
            operator: context.author.operator(&format!("R{round}N{key}")),
            writes: AtomicU64::new(0),
        };
        let workload = Workload {
            registers: (0..KEYS).map(register).collect(),
            context,
            round,
            claims: AtomicU64::new(0),
            claimed: Mutex::default(),
            stop: AtomicBool::new(false),
            open: Mutex::default(),
        };
        for Register { operator, .. } in &workload.registers {
            let transaction = workload.sign(workload.context.author.certification(operator));
            let status = workload.submit(&transaction, rng, SETTLED_WITHIN).await;
            assert_eq!(status, Some(Status::Committed), "{}", operator.identifier);
        }
        Arc::new(workload)
    }

    fn sign(&self, call: NewCall) -> Transaction {
        self.context.author.signer.sign(call)
    }

    /// Starts the clients.
    pub fn start_clients(self: &Arc<Self>, rng: &mut Rng) -> Clients {
        self.stop.store(false, Ordering::Relaxed);
        let work = |_| tokio::spawn(self.clone().work(rng.fork()));
        let mut clients: Vec<_> = (0..CLIENTS).map(work).collect();
        clients.push(tokio::spawn(self.clone().read_locally()));
        Clients(clients)
    }

    async fn work(self: Arc<Self>, mut rng: Rng) {
        while !self.stop.load(Ordering::Relaxed) {
            match rng.within(0..=99) {
                0..55 => self.write(&mut rng).await,
                55..95 => self.read(&mut rng).await,
                _ => self.claim(&mut rng).await,
            }
            sleep(rng.millis(0..=MAX_THINK_TIME_MS)).await;
        }
    }

    /// Writes a new, unique value to a random register.
    async fn write(&self, rng: &mut Rng) {
        let key = any_key(rng);
        let Register { operator, writes } = &self.registers[key];
        let number = writes.fetch_add(1, Ordering::Relaxed) + 1;
        if number <= MAX_WRITES {
            let call = self.context.author.amendment(operator, record(number));
            self.put(call, Purpose::Set(key, number), rng).await;
        }
    }

    /// Certifies an operator in competition with other clients. Exactly one client must succeed.
    async fn claim(&self, rng: &mut Rng) {
        let claim = self.claims.fetch_add(1, Ordering::Relaxed) / RIVALS;
        let operator = self.context.author.operator(&format!("C{}N{claim}", self.round));
        self.put(self.context.author.certification(&operator), Purpose::Claim(claim), rng).await;
    }

    async fn put(&self, call: NewCall, purpose: Purpose, rng: &mut Rng) {
        let transaction = self.sign(call);
        let write = Write { transaction, purpose, invoked: self.context.history.now() };
        match self.submit(&write.transaction, rng, PATIENCE).await {
            Some(status) => self.close(&write, status),
            None => self.open.lock().push(write),
        }
    }

    /// Records the final status of a transaction.
    fn close(&self, write: &Write, status: Status) {
        match write.purpose {
            Purpose::Set(key, number) => {
                let id = write.transaction.id();
                assert_eq!(status, Status::Committed, "nothing speaks against {id}");
                self.context.history.record_operation(
                    key,
                    write.invoked,
                    RegisterCall::Write(Some(number)),
                );
            }
            Purpose::Claim(claim) => self.claimed.lock().entry(claim).or_default().push(status),
        }
    }

    /// Resubmits a transaction to random nodes until its status is final. Returns `None` after
    /// `within`.
    async fn submit(
        &self,
        transaction: &Transaction,
        rng: &mut Rng,
        within: Duration,
    ) -> Option<Status> {
        let deadline = Instant::now() + within;
        while Instant::now() < deadline {
            let (node, client) = self.any_node(rng);
            let request = self.context.history.begin_request(node);
            let answer =
                timeout(RESPONSE_TIMEOUT, client.submit(transaction, Some(COMMIT_WITHIN))).await;
            match answer {
                Ok(Ok(answer)) => {
                    self.context.history.status(request, &answer);
                    if answer.status.is_final() {
                        return Some(answer.status);
                    }
                }
                Ok(Err(error)) => {
                    assert!(error.retryable(), "node {node}: {error:?}");
                }
                Err(_) => {}
            }
            sleep(PAUSE).await;
        }
        None
    }

    /// Runs a linearizable read of a random register.
    async fn read(&self, rng: &mut Rng) {
        let key = any_key(rng);
        let invoked = self.context.history.now();
        let (node, _) = self.any_node(rng);
        let Some(answer) = self.query(node, key, Consistency::Linearizable).await else { return };
        self.context.history.record_operation(key, invoked, RegisterCall::Read(number(&answer)));
    }

    /// Runs a linearizable read of every register, retrying until each read succeeds.
    pub async fn read_all(&self, rng: &mut Rng) {
        let deadline = Instant::now() + SETTLED_WITHIN;
        for key in 0..KEYS {
            let invoked = self.context.history.now();
            let (node, _) = self.any_node(rng);
            let answer = loop {
                match self.query(node, key, Consistency::Linearizable).await {
                    Some(answer) => break answer,
                    None => assert!(Instant::now() < deadline, "node {node} cannot read afresh"),
                }
                sleep(PAUSE).await;
            };
            self.context.history.record_operation(
                key,
                invoked,
                RegisterCall::Read(number(&answer)),
            );
        }
    }

    /// Runs local reads, which may be stale, on each node in turn.
    async fn read_locally(self: Arc<Self>) {
        while !self.stop.load(Ordering::Relaxed) {
            for &node in self.context.nodes.keys() {
                let request = self.context.history.begin_request(node);
                if let Some(answer) = self.query(node, 0, Consistency::Local).await {
                    self.context.history.local_read(request, answer.as_of.state.height);
                }
                sleep(LOCAL_READ_EVERY).await;
            }
        }
    }

    async fn query(&self, node: u64, key: usize, consistency: Consistency) -> Option<NumberAnswer> {
        let member = &self.context.author.member;
        let number = self.registers[key].operator.number();
        let query = self.context.nodes[&node].aeo_number(member, &number, consistency);
        match timeout(RESPONSE_TIMEOUT, query).await.ok()? {
            Ok(answer) => Some(answer),
            Err(error) => {
                // A restarted node may not have executed the certification yet.
                let behind = consistency == Consistency::Local
                    && error.code() == Some("unknown-authorization");
                assert!(behind || error.retryable(), "node {node}: {error:?}");
                None
            }
        }
    }

    fn any_node(&self, rng: &mut Rng) -> (u64, &Client) {
        let nodes: Vec<u64> = self.context.nodes.keys().copied().collect();
        let node = rng.pick(&nodes);
        (node, &self.context.nodes[&node])
    }

    /// Stops the clients, and waits for the final status of every open transaction.
    pub async fn settle(&self, clients: Clients, rng: &mut Rng) {
        self.stop.store(true, Ordering::Relaxed);
        for client in clients.0 {
            client.await.expect("a client failed; its panic is above");
        }
        let open = std::mem::take(&mut *self.open.lock());
        for write in open {
            let status = self.submit(&write.transaction, rng, SETTLED_WITHIN).await;
            let status = status.unwrap_or_else(|| {
                panic!("{} has no final status {SETTLED_WITHIN:?} on", write.transaction.id())
            });
            self.close(&write, status);
        }
        for (claim, all) in &*self.claimed.lock() {
            let granted = all.iter().filter(|status| **status == Status::Committed).count();
            assert_eq!(granted, 1, "claim {claim}: one of {all:?}");
        }
    }
}

fn any_key(rng: &mut Rng) -> usize {
    rng.within(0..=KEYS as u64 - 1) as usize
}

/// Encodes a register's value as the hash of a private record, which an authorization's terms can
/// hold.
fn record(number: u64) -> Hash {
    let mut bytes = [0; 32];
    bytes[..8].copy_from_slice(&number.to_be_bytes());
    Hash(bytes)
}

fn number(answer: &NumberAnswer) -> Option<u64> {
    let record = answer.authorization.authorization.terms.record.as_deref()?;
    Some(u64::from_str_radix(&record[..16], 16).expect("a record is hexadecimal"))
}
