//! `record pending`, `record approve` and `record decline`: four-eyes approval.

use clap::Args;
use precinto_client::{Client, types::PendingRecord};
use precinto_protocol::commitment::RecordType;
use precinto_records::FILEABLE_TYPES;
use precinto_wire::additions::{self, ProposalsAtNode};

use super::find::reference;
use crate::{
    TRANSACTION_TIMEOUT,
    exit::{Failure, ProblemsFound},
    named::EnumParser,
    output::{
        self, Table,
        received::{Receive, Received},
    },
};

/// Maximum number of proposals per request. The node signs and submits each proposal separately.
const MAX_BATCH_PROPOSALS: usize = 100;

/// Arguments of `record approve` and `record decline`.
#[derive(Debug, Args)]
pub struct Decision {
    /// Type of the records
    #[arg(value_parser = EnumParser(&FILEABLE_TYPES, RecordType::name))]
    record_type: RecordType,
    /// Proposals to decide on; a unique prefix of each is enough
    #[arg(required = true)]
    proposals: Vec<String>,
}

/// Lists the pending proposals, or prints the document of one proposal.
pub(super) async fn show_pending(
    client: &Client,
    record_type: RecordType,
    proposal: Option<String>,
    json: bool,
) -> anyhow::Result<()> {
    let (pending_records, other_nodes) = fetch_pending(client, record_type).await?;
    if let Some(proposal) = proposal {
        let chosen = find_by_prefixes(&pending_records, &[proposal], &other_nodes)?.remove(0);
        if chosen.withdrawal.is_some() {
            output::notice(format_args!(
                "The proposal does not file this document. Its action: {}",
                describe_action(chosen)
            ));
        }
        let document = chosen.record.as_ref().map_or("", |it| it.get());
        output::line(format_args!("{document}"));
    } else if json {
        let mut result = serde_json::json!({ "pending": pending_records });
        if !other_nodes.is_empty() {
            result["other_nodes"] = serde_json::json!(other_nodes);
        }
        output::json(&result);
    } else {
        output::table(&table(&pending_records));
    }
    Ok(())
}

impl Decision {
    /// Approves the selected proposals.
    pub(super) async fn approve(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let (pending_records, other_nodes) = fetch_pending(client, self.record_type).await?;
        let chosen = find_by_prefixes(&pending_records, &self.proposals, &other_nodes)?;
        let mut results = Received::empty_list();
        for batch in chosen.chunks(MAX_BATCH_PROPOSALS) {
            let proposals: Vec<(&str, &str)> = batch.iter().map(|it| id_and_proposal(it)).collect();
            let kind = self.record_type.name();
            let response = client
                .approve_records(kind, &proposals, Some(TRANSACTION_TIMEOUT))
                .keep_json()
                .await?;
            results.append_page(response, "results", |it| &mut it.results);
        }
        if results.iter().any(super::file::is_pending) {
            let hint = "check the records with `precinto record find` after five minutes";
            return Err(Failure::retry(
                "not-final",
                "the approved records are not final yet",
                hint,
            )
            .into());
        }
        let any_refused = results.iter().any(|it| it.outcome == "refused");
        if json {
            output::json(&results);
        } else {
            for (record, result) in chosen.iter().zip(&results.value) {
                let reasons = result.error.iter().map(ToString::to_string);
                let reasons = reasons.chain(result.faults.iter().map(|it| it.hint.clone()));
                let reasons: String = reasons.map(|it| format!(": {it}")).collect();
                let is_approved_withdrawal_or_erasure =
                    record.withdrawal.is_some() && result.outcome == "filed";
                let outcome = if is_approved_withdrawal_or_erasure {
                    format!("approved ({})", describe_action(record))
                } else {
                    result.outcome.clone()
                };
                output::line(format_args!("{outcome}: record {}{reasons}", record.id));
            }
        }
        if any_refused { Err(ProblemsFound.into()) } else { Ok(()) }
    }

    /// Declines the selected proposals.
    pub(super) async fn decline(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let (pending_records, other_nodes) = fetch_pending(client, self.record_type).await?;
        let chosen = find_by_prefixes(&pending_records, &self.proposals, &other_nodes)?;
        for declined in &chosen {
            client.decline_record(self.record_type.name(), id_and_proposal(declined)).await?;
            if !json {
                output::line(format_args!("declined: record {}", declined.id));
            }
        }
        if json {
            let ids: Vec<&str> = chosen.iter().map(|it| it.id.as_str()).collect();
            output::json(&serde_json::json!({ "declined": ids }));
        }
        Ok(())
    }
}

/// Returns this node's pending proposals, and the number of proposals at each other node of the
/// member. Prints a warning for each other node that has proposals, or may have some.
async fn fetch_pending(
    client: &Client,
    record_type: RecordType,
) -> anyhow::Result<(Received<Vec<PendingRecord>>, Vec<ProposalsAtNode>)> {
    let mut pending_records = Received::empty_list();
    let mut cursor = None;
    loop {
        let page =
            client.pending_records(record_type.name(), cursor.as_deref()).keep_json().await?;
        let other_nodes = page.decode::<additions::PendingRecords>()?.other_nodes;
        cursor = pending_records.append_page(page, "pending", |it| &mut it.pending).next;
        if cursor.is_none() {
            for ProposalsAtNode { node, count, unreachable } in &other_nodes {
                let proposals = output::count_with_noun(*count, "pending proposal");
                let state = match (*unreachable, *count) {
                    (false, _) => format!("has {proposals}"),
                    (true, 0) => "is unreachable and may have pending proposals".to_owned(),
                    (true, _) => format!("is unreachable and last reported {proposals}"),
                };
                output::notice(format_args!(
                    "warning: node {node} {state}, which only that node can list and decide"
                ));
            }
            return Ok((pending_records, other_nodes));
        }
    }
}

fn describe_action(proposal: &PendingRecord) -> String {
    match proposal.withdrawal.as_deref() {
        None => "file".into(),
        Some("replaced-versions") => "erase the replaced versions".into(),
        Some(reason) => format!("withdraw: {reason}"),
    }
}

fn id_and_proposal(record: &PendingRecord) -> (&str, &str) {
    (&record.id, &record.proposal)
}

/// Returns the proposal that matches each prefix. Fails unless each prefix has exactly one match.
fn find_by_prefixes<'w>(
    pending_records: &'w [PendingRecord],
    prefixes: &[String],
    other_nodes: &[ProposalsAtNode],
) -> anyhow::Result<Vec<&'w PendingRecord>> {
    let find_unique = |prefix: &String| {
        let mut matching =
            pending_records.iter().filter(|it| it.proposal.starts_with(prefix.as_str()));
        match (matching.next(), matching.next()) {
            (Some(only), None) => Ok(only),
            (None, _) => {
                let mut hint = "see `precinto record pending`: the proposal may have been replaced, approved or declined".to_owned();
                for ProposalsAtNode { node, .. } in other_nodes {
                    hint += &format!("; if it was made at node {node}, run this command there");
                }
                Err(Failure::failed(
                    "unknown-proposal",
                    format!("no pending proposal begins with {prefix}"),
                    hint,
                )
                .into())
            }
            (Some(_), Some(_)) => {
                let message = format!("several proposals begin with {prefix}");
                Err(Failure::usage("ambiguous", message, "specify a longer prefix").into())
            }
        }
    };
    prefixes.iter().map(find_unique).collect()
}

fn table(pending_records: &[PendingRecord]) -> Table {
    let mut table =
        Table::new(["PROPOSAL", "REFERENCE", "ACTION", "PROPOSED BY", "PROPOSED (UTC)"]);
    for record in pending_records {
        table.row([
            output::short(&record.proposal).to_owned(),
            reference(record.record.as_deref()),
            describe_action(record),
            format!("{} {}", record.role, output::short(&record.proposed_by)),
            output::time(record.proposed_ms),
        ]);
    }
    table
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_unique_prefix_selects_a_proposal() {
        let pending_records = ["ab1", "ab2", "c"].map(|proposal| PendingRecord {
            id: format!("id of {proposal}"),
            proposal: proposal.into(),
            withdrawal: None,
            proposed_by: String::new(),
            role: "inspector".into(),
            proposed_ms: 0,
            record: None,
        });
        let find_record_id = |prefix: &str| {
            let chosen = find_by_prefixes(&pending_records, &[prefix.into()], &[]);
            chosen.map(|it| it[0].id.as_str()).map_err(|error| error.to_string())
        };
        assert_eq!(find_record_id("c"), Ok("id of c"));
        assert_eq!(find_record_id("ab2"), Ok("id of ab2"));
        assert!(find_record_id("ab").unwrap_err().contains("several"));
        assert!(find_record_id("d").unwrap_err().contains("no pending proposal"));
    }
}
