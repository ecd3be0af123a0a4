//! Sends queries, and submits transactions until their status is final.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use precinto_bench_report::results::Kind;
use precinto_client::{
    Client, ClientError, Consistency, ProofOf, ProofOptions,
    types::{Status, TransactionAnswer},
};
use tokio::time::sleep;

use crate::dataset::Record;

/// Time for which a node waits for a commit before it responds.
const WAIT: Duration = Duration::from_secs(5);

/// Time for which transactions are resubmitted. It exceeds their lifetime.
pub(crate) const PATIENCE: Duration = Duration::from_secs(25);

/// Pause before a resubmission.
const PAUSE: Duration = Duration::from_millis(10);

/// Code of transactions that were not final in time.
const UNFINISHED: &str = "unfinished";

/// Code under which connection failures are counted.
const NO_ANSWER: &str = "no-answer";

/// The result of a request.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Outcome {
    /// Number of committed transactions or successful queries.
    pub(crate) done: u64,
    /// Number of failures, by code.
    pub(crate) failed: BTreeMap<String, u64>,
}

impl Outcome {
    /// Returns an outcome with a single failure.
    pub(crate) fn failure(code: &str) -> Outcome {
        let mut outcome = Outcome::default();
        outcome.fail(code, 1);
        outcome
    }

    fn fail(&mut self, code: &str, count: usize) {
        *self.failed.entry(code.to_owned()).or_default() += count as u64;
    }
}

/// Returns the code under which an error is counted.
pub(crate) fn code(error: &ClientError) -> &str {
    error.code().unwrap_or(NO_ANSWER)
}

/// Sends one query about a record.
pub(crate) async fn query(client: &Client, kind: Kind, record: &Record) -> Outcome {
    let Record { member, number } = record;
    let status = |consistency| client.aeo_number(member, number, consistency);
    let answer = match kind {
        Kind::Status => status(Consistency::Local).await.map(drop),
        Kind::Linearizable => status(Consistency::Linearizable).await.map(drop),
        Kind::History => client.aeo_history(member, number, 0, None).await.map(drop),
        Kind::Proof => client
            .proof_with(ProofOf::Authorization { member, number }, &ProofOptions::default())
            .await
            .map(drop),
        Kind::Certify => unreachable!("a certification is submitted"),
    };
    match answer {
        Ok(()) => Outcome { done: 1, ..Outcome::default() },
        Err(error) => Outcome::failure(code(&error)),
    }
}

/// Submits transactions, and resubmits each one until its status is final.
pub(crate) async fn submit(client: &Client, mut open: Vec<Vec<u8>>, endorse: bool) -> Outcome {
    let mut outcome = Outcome::default();
    let deadline = Instant::now() + PATIENCE;
    loop {
        match send(client, &open, endorse, WAIT).await {
            Ok(answers) => {
                let sent = std::mem::take(&mut open);
                for (transaction, answer) in sent.into_iter().zip(answers) {
                    match classify(answer) {
                        TransactionResult::Committed => outcome.done += 1,
                        TransactionResult::Failed(code) => outcome.fail(&code, 1),
                        TransactionResult::Open => open.push(transaction),
                    }
                }
            }
            Err(error) if error.retryable() => {}
            Err(error) => {
                outcome.fail(code(&error), open.len());
                return outcome;
            }
        }
        if open.is_empty() {
            return outcome;
        }
        if Instant::now() > deadline {
            outcome.fail(UNFINISHED, open.len());
            return outcome;
        }
        sleep(PAUSE).await;
    }
}

/// A transaction's state after one submission.
enum TransactionResult {
    Committed,
    Failed(String),
    /// Not final, so the transaction must be resubmitted.
    Open,
}

fn classify(answer: Result<TransactionAnswer, ClientError>) -> TransactionResult {
    match answer {
        Ok(answer) if answer.status == Status::Committed => TransactionResult::Committed,
        Ok(answer) if answer.status.is_final() => {
            TransactionResult::Failed(answer.code.unwrap_or_else(|| answer.status.to_string()))
        }
        Ok(_) => TransactionResult::Open,
        Err(error) if error.retryable() => TransactionResult::Open,
        Err(error) => TransactionResult::Failed(code(&error).to_owned()),
    }
}

/// Submits transactions once, and returns one result for each.
pub(crate) async fn send(
    client: &Client,
    transactions: &[Vec<u8>],
    endorse: bool,
    wait: Duration,
) -> Result<Vec<Result<TransactionAnswer, ClientError>>, ClientError> {
    let answers = match transactions {
        many if endorse => client.endorse_and_submit_many(many.to_vec(), Some(wait)).await?,
        [one] => return Ok(vec![client.submit_encoded(one.clone(), Some(wait)).await]),
        many => client.submit_many(many.to_vec(), Some(wait)).await?,
    };
    let result = |answer: precinto_client::types::ItemAnswer| {
        answer.into_result().map_err(ClientError::from)
    };
    Ok(answers.into_iter().map(result).collect())
}
