//! `precinto tx`.

pub mod receipt;

use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use clap::Subcommand;
use precinto_client::{
    ProofOf,
    types::{Status, TransactionAnswer},
};
use precinto_protocol::{
    limits::MAX_STATEMENT_BYTES,
    transaction::{Transaction, TransactionId},
};

use crate::{
    TRANSACTION_TIMEOUT,
    exit::Failure,
    input,
    output::{
        self, Table,
        received::{Receive, Received},
    },
    proof::ProofArgs,
    target::Target,
};

/// The subcommands of `precinto tx`.
#[derive(Debug, Subcommand)]
pub enum TxCommand {
    /// Show what the target node knows about a transaction
    Show {
        /// Id of the transaction: 64 hexadecimal characters
        id: TransactionId,
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        proof: ProofArgs,
    },
    /// Submit a signed transaction; submitting it again is safe (idempotent)
    Submit {
        /// File with the encoded transaction; - for standard input
        file: PathBuf,
        /// Do not wait until the transaction's status is final
        #[arg(long)]
        no_wait: bool,
    },
    /// Wait until a transaction's status is final
    Wait {
        /// Id of the transaction: 64 hexadecimal characters
        id: TransactionId,
        /// Maximum time to wait, in seconds
        #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..=30))]
        timeout: u64,
        /// Also wait until members have attested (signed) a history that contains the transaction
        #[arg(long)]
        attested: bool,
    },
    /// Collect receipts from all available nodes: proofs that a transaction is in the log, for use
    /// with standard tools (COSE, RFC 9942)
    Receipt {
        /// Id of the transaction: 64 hexadecimal characters
        id: TransactionId,
        /// Output file; default: <id>.cose
        #[arg(long = "output", short = 'o', alias = "out", value_name = "FILE")]
        out: Option<PathBuf>,
    },
}

/// Runs a `tx` subcommand.
pub async fn run(command: TxCommand, target: &Target, json: bool) -> anyhow::Result<()> {
    let client = target.client()?;
    match command {
        TxCommand::Show { id, proof } => {
            let response = client.transaction(id).keep_json().await?;
            print(&response, json);
            if let (Status::Unknown, Some(message)) = (response.status, &response.message) {
                let hint = "repeat the command later, or at a node that has the whole history: see `precinto status`";
                return Err(Failure::retry("history-not-held", message.clone(), hint).into());
            }
            proof
                .write(
                    &client,
                    ProofOf::Transaction(&id.to_string()),
                    response.time_ms.unwrap_or(0),
                )
                .await
        }
        TxCommand::Submit { file, no_wait } => {
            let transaction = read_transaction(&file)?;
            let response = client
                .submit(&transaction, (!no_wait).then_some(TRANSACTION_TIMEOUT))
                .keep_json()
                .await?;
            print(&response, json);
            if no_wait { Ok(()) } else { check_committed(&response) }
        }
        TxCommand::Wait { id, timeout, attested } => {
            let timeout = Duration::from_secs(timeout);
            let response = match attested {
                true => client.wait_attested(id, timeout).keep_json().await?,
                false => client.wait(id, timeout).keep_json().await?,
            };
            print(&response, json);
            check_committed(&response)?;
            if attested && response.attested != Some(true) {
                let message = format!("too few members have signed transaction {id} yet");
                let hint = "try again, or run `precinto status` to see which nodes are signing";
                return Err(Failure::retry("not-attested", message, hint).into());
            }
            Ok(())
        }
        TxCommand::Receipt { id, out } => receipt::collect(id, out, target, json).await,
    }
}

/// Maximum size of a transaction file. It is several times the maximum size of a statement, to
/// leave space for endorsements.
const MAX_FILE_BYTES: usize = 4 * MAX_STATEMENT_BYTES;

fn read_transaction(file: &Path) -> anyhow::Result<Transaction> {
    let name = file.display();
    let bytes = input::read(file, MAX_FILE_BYTES)?;
    let hint = "the file must contain a signed transaction in binary (docs/assurance/FORMATS.md), not in hexadecimal";
    Transaction::decode(&bytes).map_err(|error| {
        Failure::failed("malformed", format!("{name} is not a valid transaction: {error}"), hint)
            .into()
    })
}

/// Checks that a transaction is committed.
///
/// # Errors
/// If the transaction was rejected, has expired, or is not final yet.
pub fn check_committed(response: &TransactionAnswer) -> anyhow::Result<()> {
    let id = response.id;
    let status = response.status;
    match status {
        Status::Committed => Ok(()),
        Status::Rejected => {
            let code = response.code.as_deref().unwrap_or_default();
            let message = response.message.as_deref().unwrap_or_default();
            let message = format!("transaction {id} was rejected with {code}: {message}");
            Err(Failure::failed("rejected", message, "fix the cause, then sign a new transaction")
                .into())
        }
        Status::Expired => {
            let message = format!("transaction {id} expired before it was executed");
            Err(Failure::failed("expired", message, "sign it again with a later expiry").into())
        }
        Status::Unknown | Status::Pending => Err(not_final_failure(id, status).into()),
    }
}

/// Checks that a transaction is final, without printing anything. [`report`] also prints the
/// result.
///
/// # Errors
/// If the transaction did not become final in time.
pub fn check_final(transaction: &TransactionAnswer) -> anyhow::Result<()> {
    match transaction.height {
        Some(_) => Ok(()),
        None => Err(not_final_failure(transaction.id, transaction.status).into()),
    }
}

/// Prints the result of a transaction that the node signed on behalf of the user.
///
/// # Errors
/// If the transaction did not become final in time.
pub fn report(transaction: &Received<TransactionAnswer>, json: bool) -> anyhow::Result<()> {
    if json {
        output::json(transaction);
    }
    match transaction.height {
        Some(_) if json => Ok(()),
        Some(height) => {
            let id = &transaction.id;
            output::line(format_args!(
                "{} at height {height}: transaction {id}",
                transaction.status
            ));
            Ok(())
        }
        None => Err(not_final_failure(transaction.id, transaction.status).into()),
    }
}

/// Builds the failure for a transaction that did not become final in time.
pub fn not_final_failure(id: TransactionId, status: Status) -> Failure {
    let message = format!("transaction {id} is {status}");
    Failure::retry("not-final", message, format!("to keep waiting, run: precinto tx wait {id}"))
}

/// Prints a transaction's status and details.
fn print(response: &Received<TransactionAnswer>, json: bool) {
    if json {
        return output::json(response);
    }
    let mut table = Table::new(["TRANSACTION", &response.id.to_string()]);
    let mut row = |name: &str, value: Option<String>| {
        if let Some(value) = value {
            table.row([name.to_owned(), value]);
        }
    };
    row("status", Some(response.status.to_string()));
    row("attested", response.attested.map(|it| if it { "yes" } else { "not yet" }.to_owned()));
    row("code", response.code.clone());
    row("message", response.message.clone());
    row("height", response.height.map(|height| height.to_string()));
    row("time (UTC)", response.time_ms.map(output::time));
    row("member", response.member.clone());
    row("author", response.author.clone());
    if let Some(call) = &response.call {
        row("call", Some(format!("{}.{}", call.contract, call.method)));
        let officer = call
            .on_behalf
            .as_ref()
            .map(|officer| format!("{} {}", officer.role, officer.pseudonym));
        row("on behalf of", officer);
    }
    row("log leaf", response.leaf.map(|leaf| leaf.to_string()));
    row("fuel", response.fuel.map(|fuel| fuel.to_string()));
    output::table(&table);
}
