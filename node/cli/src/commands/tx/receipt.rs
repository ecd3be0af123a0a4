//! `precinto tx receipt`: collects the nodes' receipts for a transaction, and writes them to one
//! file together with its statement.

use std::path::{Path, PathBuf};

use anyhow::Context;
use precinto_client::{Client, ClientError, types::Node};
use precinto_ports::codes::NOT_ATTESTED;
use precinto_protocol::{
    checkpoint::Checkpoint,
    keys::PublicKey,
    receipt::{ReceiptError, SealedStatement, TransparentStatement},
    registry::Signer,
    transaction::TransactionId,
};
use serde::Serialize;
use tokio::time::{Duration, Instant, sleep};

use crate::{
    commands::verify::current,
    exit::Failure,
    output::{self, Table},
    target::Target,
};

/// Maximum wait for nodes to execute and sign a transaction that is already committed.
const SIGNING_TIMEOUT: Duration = Duration::from_secs(5);

/// Pause between two requests. A node signs a checkpoint about 100 ms after a block.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// The result of `tx receipt`.
#[derive(Serialize)]
struct ReceiptReport<'a> {
    file: &'a Path,
    receipts: Vec<ReceiptSigner>,
}

/// The signer of a receipt, with the size and root of the log that it signed.
#[derive(Serialize)]
pub(crate) struct ReceiptSigner {
    node: u64,
    member: String,
    size: u64,
    root: String,
}

impl ReceiptSigner {
    pub(crate) fn new(signer: &Signer, checkpoint: &Checkpoint) -> ReceiptSigner {
        let size = checkpoint.size;
        let root = checkpoint.root.to_hex();
        ReceiptSigner { node: signer.node, member: signer.member.clone(), size, root }
    }
}

/// Collects receipts, checks each and writes them with the statement to `out`.
pub async fn collect(
    id: TransactionId,
    out: Option<PathBuf>,
    target: &Target,
    json: bool,
) -> anyhow::Result<()> {
    let client = target.client()?;
    let nodes = client.nodes().await?.nodes;
    let bad_receipt = |message: String| {
        Failure::failed(
            "bad-receipt",
            message,
            "the node that collected the receipts is faulty: try another node",
        )
    };
    // Continue without a verifier if necessary: nodes of earlier releases do not serve the current
    // trust file.
    let verifier = current::verifier(&client).await.ok();
    let deadline = Instant::now() + SIGNING_TIMEOUT;
    // Fetch the receipts again until the verifier accepts them or the deadline passes, because more
    // nodes may still sign.
    let (sealed_statement, verification_error) = loop {
        let sealed_statement = SealedStatement::decode(&fetch_receipts(&client, id).await?)
            .map_err(|it| bad_receipt(it.to_string()))?;
        let verification_error =
            verifier.as_ref().and_then(|it| it.receipts(&sealed_statement).err());
        if verification_error.is_none() || Instant::now() >= deadline {
            break (sealed_statement, verification_error);
        }
        sleep(RETRY_INTERVAL).await;
    };
    let signers: Vec<Signer> = nodes.iter().filter_map(signer).collect();
    let (receipt_signers, unknown_key_count) =
        verify_receipts(&sealed_statement.transparent, &signers)
            .map_err(|it| bad_receipt(it.to_string()))?;
    if sealed_statement.transparent.statement.id() != id || unknown_key_count > 0 {
        return Err(bad_receipt(
            "a receipt is for another transaction, or is signed by an unknown key".into(),
        )
        .into());
    }
    let active_nodes = nodes.iter().filter(|node| node.retired_ms.is_none());
    for node in active_nodes.filter(|node| receipt_signers.iter().all(|it| it.node != node.id)) {
        output::notice(format_args!(
            "no receipt from node {} of {}: the node is offline or behind",
            node.id, node.member
        ));
    }
    if let Some(error) = verification_error {
        let hint =
            "try again; `precinto status` shows who does not sign, and whether a seal is stuck";
        return Err(Failure::retry(
            NOT_ATTESTED,
            format!("no receipts were written: {error}"),
            hint,
        )
        .into());
    }
    let file = out.unwrap_or_else(|| format!("{id}.cose").into());
    let write_error = || format!("cannot write {}", file.display());
    std::fs::write(&file, sealed_statement.encode()).with_context(write_error)?;
    print(&ReceiptReport { file: &file, receipts: receipt_signers }, json);
    Ok(())
}

/// Fetches the receipts of a transaction. Retries temporary errors, because the node might not have
/// signed a checkpoint that covers the transaction yet.
async fn fetch_receipts(client: &Client, id: TransactionId) -> anyhow::Result<Vec<u8>> {
    let deadline = Instant::now() + SIGNING_TIMEOUT;
    loop {
        match client.sealed_receipts(id).await {
            Err(ClientError::Problem(problem))
                if problem.retryable && Instant::now() < deadline =>
            {
                sleep(RETRY_INTERVAL).await;
            }
            response => return Ok(response?),
        }
    }
}

fn signer(node: &Node) -> Option<Signer> {
    let key = hex::decode(&node.attestation_key).ok()?.try_into().ok()?;
    Some(Signer { node: node.id, member: node.member.clone(), key })
}

/// Verifies every receipt that one of `signers` signed. Returns the signers of these receipts, and
/// the number of other receipts, whose keys are unknown.
fn verify_receipts(
    file: &TransparentStatement,
    signers: &[Signer],
) -> Result<(Vec<ReceiptSigner>, usize), ReceiptError> {
    let leaf = file.statement.encode();
    let mut receipt_signers = Vec::new();
    for receipt in &file.receipts {
        let mut keys =
            signers.iter().filter_map(|it| Some((it, PublicKey::from_bytes(&it.key).ok()?)));
        if let Some((signer, key)) = keys.find(|(_, key)| key.key_id() == receipt.key_id) {
            receipt_signers
                .push(ReceiptSigner::new(signer, &receipt.verify_inclusion(&leaf, &key)?));
        }
    }
    let unknown_key_count = file.receipts.len() - receipt_signers.len();
    Ok((receipt_signers, unknown_key_count))
}

fn print(report: &ReceiptReport<'_>, json: bool) {
    if json {
        return output::json(report);
    }
    let mut table = Table::new(["MEMBER", "NODE", "LEAVES", "ROOT"]);
    for ReceiptSigner { node, member, size, root } in &report.receipts {
        table.row([member.clone(), node.to_string(), size.to_string(), root.clone()]);
    }
    output::table(&table);
    let file = report.file.display();
    let count = report.receipts.len();
    output::line(format_args!("Wrote {file}: the statement with {count} receipts"));
}
