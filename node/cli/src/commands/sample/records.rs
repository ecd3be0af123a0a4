//! Control results and X-ray images of the demo data.

use std::fs;

use anyhow::{Context, bail};
use precinto_client::{
    Client,
    types::{BatchMode, Filing, Status, TransactionAnswer},
};
use precinto_protocol::commitment::RecordType::{self, ControlResult, ReferenceData};
use serde_json::{Value, value::RawValue};

use super::load::{Member, poll};
use crate::{
    TRANSACTION_TIMEOUT,
    commands::{record::attach, tx},
};

/// Number of records per request. It is small, so that a busy machine responds in time.
const RECORDS_PER_REQUEST: usize = 100;

/// Submits JSON documents as records, and returns the records' ids. After a timeout or a leader
/// election, sends the batch again, which is safe because submission is idempotent.
pub(super) async fn file_records(
    client: &Client,
    record_type: RecordType,
    documents: impl Iterator<Item = &str>,
) -> anyhow::Result<Vec<String>> {
    let documents = documents.map(|it| RawValue::from_string(it.into()));
    let operation_name = format!("filing {record_type} records");
    let mut ids = Vec::new();
    for batch in documents.collect::<Result<Vec<_>, _>>()?.chunks(RECORDS_PER_REQUEST) {
        let batch_ids = poll(&operation_name, async || {
            let mode = BatchMode::SkipBad;
            let response = client
                .file_records(record_type.name(), batch, mode, Some(TRANSACTION_TIMEOUT))
                .await?;
            response
                .results
                .into_iter()
                .map(committed_record_id)
                .collect::<anyhow::Result<Option<Vec<_>>>>()
        });
        ids.extend(batch_ids.await?);
    }
    Ok(ids)
}

/// Returns the id of a record that is on the ledger, or `None` if the record must be filed again.
fn committed_record_id(filing: Filing) -> anyhow::Result<Option<String>> {
    let is_committed = |it: &TransactionAnswer| it.status == Status::Committed;
    match filing.outcome.as_str() {
        "unchanged" => Ok(filing.id),
        "filed" => Ok(filing.id.filter(|_| filing.transaction.as_ref().is_some_and(is_committed))),
        _ if filing.error.as_ref().is_some_and(|it| it.retryable) => Ok(None),
        _ => bail!("the node did not file a record: {}", serde_json::to_string(&filing)?),
    }
}

pub(super) fn read_sample_file(member: &Member, name: &str) -> anyhow::Result<String> {
    let path = member.folder.join(name);
    fs::read_to_string(&path).with_context(|| format!("failed to read {}", path.display()))
}

/// Submits a member's X-ray records and uploads their images.
pub(super) async fn file_images(member: &Member) -> anyhow::Result<()> {
    let annotator = &member.staff.annotator;
    file_records(
        annotator,
        ReferenceData,
        read_sample_file(member, "reference-data.jsonl")?.lines(),
    )
    .await?;
    for image in fs::read_dir(member.folder.join("images"))? {
        attach(&image?.path(), annotator, true).await?;
    }
    Ok(())
}

/// Submits a member's control results and their corrections. Also submits a duplicate of one result
/// under another reference, and returns its id. The demo later withdraws the duplicate, so it does
/// not affect the training data.
pub(super) async fn file_controls(member: &Member) -> anyhow::Result<String> {
    let inspector = &member.staff.inspector;
    let results = read_sample_file(member, "control-results.jsonl")?;
    file_records(inspector, ControlResult, results.lines()).await?;
    file_records(inspector, ControlResult, read_sample_file(member, "corrections.jsonl")?.lines())
        .await?;
    file_records(
        inspector,
        ControlResult,
        read_sample_file(member, "confirmations.jsonl")?.lines(),
    )
    .await?;
    let mut duplicate: Value = serde_json::from_str(results.lines().last().unwrap_or_default())?;
    duplicate["reference"] = "SAMPLE-1/CR-DUPLICATE".into();
    let ids = file_records(inspector, ControlResult, [duplicate.to_string().as_str()].into_iter())
        .await?;
    ids.into_iter().next().context("the node returned no result for a filed record")
}

/// Withdraws a duplicate control result.
pub(super) async fn withdraw_duplicate(member: &Member, id: &str) -> anyhow::Result<()> {
    let supervisor = &member.staff.supervisor;
    let name = ControlResult.name();
    let filing =
        supervisor.withdraw_record(name, id, "duplicate", Some(TRANSACTION_TIMEOUT)).await?;
    tx::check_committed(&filing.transaction.context("the withdrawal was not submitted")?)
}
