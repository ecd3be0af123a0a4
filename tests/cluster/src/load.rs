//! Submits transactions continuously, and records the acknowledged ones.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::{Duration, Instant},
};

use precinto_client::{Client, NewCall, types::Status};
use precinto_protocol::{
    aeo,
    outcome::code::CONTRACT_CHANGED,
    transaction::{Transaction, TransactionId},
};
use tokio::{
    sync::watch,
    task::JoinHandle,
    time::{sleep, timeout},
};

use crate::{Author, PATIENCE};

/// Time for which one request waits for the commit. It is short, so that a writer retries soon
/// after a node fails.
const WAIT: Duration = Duration::from_secs(2);

/// Pause before a transaction is submitted again.
const PAUSE: Duration = Duration::from_millis(20);

/// Time limit for a commit. It is long, because a writer's node may be down while a test waits for
/// something else, but shorter than the lifetime of an [`Author`]'s transactions.
const COMMITTED_WITHIN: Duration = Duration::from_secs(240);

/// Number of extra commits at full speed after those that a test waits for, so that transactions
/// are in flight during the test's next fault.
const OVERRUN: usize = 20;

/// Pause of a writer after each further commit. At full speed, the writers would take both cores
/// while a test waits for something else.
const IDLE_PAUSE: Duration = Duration::from_millis(200);

/// A transaction that a node reported as committed.
#[derive(Clone, Copy, Debug)]
pub struct Acknowledged {
    /// The transaction.
    pub id: TransactionId,
    /// The reported height of its block.
    pub height: u64,
    /// The time at which the response arrived.
    pub at: Instant,
}

/// Writers that submit one transaction after the other, each until it is committed. They run at
/// full speed during [`Load::await_commits`] and shortly after, and slowly at other times.
#[derive(Debug)]
pub struct Load {
    stop: Arc<AtomicBool>,
    /// The number of commits up to which the writers run at full speed.
    wanted: Arc<AtomicUsize>,
    acknowledged: watch::Receiver<usize>,
    writers: Vec<JoinHandle<Vec<Acknowledged>>>,
}

impl Load {
    /// Starts one writer per client.
    pub fn start(author: Author, clients: Vec<Client>) -> Load {
        let author = Arc::new(author);
        let stop = Arc::new(AtomicBool::new(false));
        let (count, acknowledged) = watch::channel(0);
        let wanted = Arc::new(AtomicUsize::new(OVERRUN));
        let start = |(number, client)| {
            let writer = Writer { author: author.clone(), client, number, count: count.clone() };
            tokio::spawn(writer.run(stop.clone(), wanted.clone()))
        };
        let writers = clients.into_iter().enumerate().map(start).collect();
        Load { stop, wanted, acknowledged, writers }
    }

    /// Waits until `more` further transactions are acknowledged.
    pub async fn await_commits(&mut self, more: usize) {
        let enough = *self.acknowledged.borrow() + more;
        self.wanted.store(enough + OVERRUN, Ordering::Relaxed);
        let reached = self.acknowledged.wait_for(|count| *count >= enough);
        let reached = timeout(PATIENCE, reached).await;
        let reached = reached.unwrap_or_else(|_| panic!("no {more} commits in {PATIENCE:?}"));
        reached.expect("a writer failed; its panic is above");
    }

    /// Stops each writer after its current transaction. Returns all acknowledged transactions,
    /// sorted by time.
    pub async fn finish(self) -> Vec<Acknowledged> {
        self.stop.store(true, Ordering::Relaxed);
        let mut all = Vec::new();
        for writer in self.writers {
            all.extend(writer.await.expect("a writer failed; its panic is above"));
        }
        all.sort_by_key(|acknowledged| acknowledged.at);
        all
    }
}

struct Writer {
    author: Arc<Author>,
    client: Client,
    number: usize,
    count: watch::Sender<usize>,
}

impl Writer {
    async fn run(self, stop: Arc<AtomicBool>, wanted: Arc<AtomicUsize>) -> Vec<Acknowledged> {
        let mut done = Vec::new();
        let mut contract_version = 1;
        while !stop.load(Ordering::Relaxed) {
            let identifier = format!("W{}N{}", self.number, done.len());
            let call = self.author.certification(&self.author.operator(&identifier));
            let transaction = self.author.signer.sign(NewCall { contract_version, ..call });
            let committed = timeout(COMMITTED_WITHIN, self.submit(&transaction)).await;
            let late = |_| panic!("{identifier} is not committed in {COMMITTED_WITHIN:?}");
            let Some(height) = committed.unwrap_or_else(late) else {
                contract_version = self.active_version().await;
                continue;
            };
            done.push(Acknowledged { id: transaction.id(), height, at: Instant::now() });
            self.count.send_modify(|count| *count += 1);
            if *self.count.borrow() >= wanted.load(Ordering::Relaxed) {
                sleep(IDLE_PAUSE).await;
            }
        }
        done
    }

    /// Returns the version of the AEO contract that is active at the writer's node.
    async fn active_version(&self) -> u32 {
        sleep(PAUSE).await;
        let contracts = self.client.contracts().await.expect("the node has just replied").contracts;
        contracts.iter().find(|it| it.name == aeo::CONTRACT).expect("aeo is installed").version
    }

    /// Resubmits a transaction until it is committed. Returns the block's height, or `None` if the
    /// contract was upgraded.
    async fn submit(&self, transaction: &Transaction) -> Option<u64> {
        loop {
            match self.client.submit(transaction, Some(WAIT)).await {
                Ok(answer) if answer.status == Status::Committed => {
                    return Some(answer.height.expect("what is committed has a height"));
                }
                Ok(answer) if answer.code.as_deref() == Some(CONTRACT_CHANGED) => return None,
                Err(error) if error.code() == Some(CONTRACT_CHANGED) => return None,
                Ok(answer) => assert!(!answer.status.is_final(), "{answer:?}"),
                Err(error) => assert!(error.retryable(), "{error:?}"),
            }
            sleep(PAUSE).await;
        }
    }
}

/// The longest time without an acknowledgement from `from` on. `acknowledged` is sorted by time.
pub fn longest_pause(acknowledged: &[Acknowledged], from: Instant) -> Duration {
    let mut last = from;
    let mut longest = Duration::ZERO;
    for at in acknowledged.iter().map(|one| one.at).filter(|at| *at >= from) {
        longest = longest.max(at - last);
        last = at;
    }
    assert!(last > from, "nothing was acknowledged any more");
    longest
}
