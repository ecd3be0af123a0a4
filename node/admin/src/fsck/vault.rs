//! Checks that the vault is consistent, and that it holds every record that the ledger lists for
//! this member.
//!
//! A *finding* here is one problem that a check found.

use std::time::Instant;

use anyhow::Context;
use precinto_core::StatePort;
use precinto_exchange::{Defect, DefectKind, Vault, VaultError};
use precinto_execution::Registry;
use precinto_protocol::{agreements::RecordRef, identity::NodeId};
use precinto_server::{
    node::{Duplicates, each_expected_record},
    node_config::NodeConfig,
};
use precinto_storage::{
    LedgerView,
    verify::{Finding, Problem, Severity},
};

use super::CheckResult;

/// Maximum number of findings that a check lists. The limit is high, because a node operator needs
/// the ids of the missing records to submit them again.
const MAX_FINDINGS: usize = 10_000;

/// Runs the checks `vault` and `own-records`. If the vault cannot be opened for a reason other than
/// damage, also returns that reason.
pub(super) fn check(
    config: &NodeConfig,
    ledger: Option<LedgerView>,
) -> ([CheckResult; 2], Option<String>) {
    let started = Instant::now();
    let [mut vault_result, mut records_result] = ["vault", "own-records"].map(CheckResult::new);
    let vault = match config.vault_key.open_read_only(&config.vault) {
        Ok(vault) => vault,
        Err(error) => {
            let detail = format!("{error:#}");
            let is_damage =
                |error: &VaultError| error.is_damage() || matches!(error, VaultError::Storage(_));
            if error.downcast_ref().is_some_and(is_damage) {
                let problem = Problem::StoreUnreadable;
                let severity = Severity::Vault;
                vault_result.add(Finding {
                    problem,
                    severity,
                    table: "vault",
                    key: String::new(),
                    detail,
                });
            } else {
                vault_result.skip_reason = Some(detail);
            }
            records_result.skip_reason = Some("cannot open the vault".into());
            let skip_reason_of_vault = vault_result.skip_reason.clone();
            return ([vault_result, records_result], skip_reason_of_vault);
        }
    };
    if let Some(vault) = &vault {
        vault_result.rows = vault.check(|defect| vault_result.add(finding(defect)));
    }
    vault_result.duration = started.elapsed();
    let comparison = ledger.context("cannot open the ledger");
    let comparison = comparison.and_then(|view| {
        compare_with_ledger(vault.as_ref(), view, config.node, &mut records_result)
    });
    records_result.skip_reason =
        comparison.err().map(|error| format!("{error:#}")).or(records_result.skip_reason);
    records_result.duration = started.elapsed() - vault_result.duration;
    ([vault_result, records_result], None)
}

fn finding(Defect { kind, table, key, detail }: Defect) -> Finding {
    let problem = match kind {
        DefectKind::Unreadable => Problem::TableUnreadable,
        DefectKind::Undecodable => Problem::Undecodable,
        DefectKind::Damaged => Problem::BadValue,
        DefectKind::Missing => Problem::Missing,
        DefectKind::Unindexed => Problem::WrongIndex,
    };
    Finding { problem, severity: Severity::Vault, table, key: hex::encode(key), detail }
}

/// Compares the vault with the member's records on the ledger. Reports a record if its newest
/// version is missing or damaged, or if another record has the same reference.
fn compare_with_ledger(
    vault: Option<&Vault>,
    view: LedgerView,
    node: NodeId,
    result: &mut CheckResult,
) -> anyhow::Result<()> {
    let nodes = Registry::new(&StatePort(view.clone())).nodes()?;
    let local_node = nodes.iter().find(|it| it.id == node);
    let member = &local_node.context("the ledger does not list this node yet")?.member;
    // A sibling is another active node of the same member. It can supply a missing record.
    let sibling = nodes.iter().find(|it| it.member == *member && it.id != node && it.is_active());
    let duplicates = vault.map(|it| Duplicates::new(view.clone(), it)).transpose()?;
    Ok(each_expected_record(view, member, |expected| {
        result.rows += 1;
        let RecordRef { record_type, id, .. } = expected.record;
        let (severity, description) = match (vault.map(|it| it.get(&expected.commitment)), sibling)
        {
            (Some(Ok(Some(entry))), _) if (&entry.member, entry.id) == (member, id) => {
                match duplicates.as_ref().map(|it| it.describe_duplicate(record_type, &entry)) {
                    Some(Ok(Some(description))) => {
                        let key = id.to_string();
                        let detail = format!("own {record_type} {id} {description}");
                        let problem = Problem::DuplicateReference;
                        let severity = Severity::Vault;
                        result.add(Finding { problem, severity, table: "records", key, detail });
                    }
                    // Record the error and continue, so that missing records are reported even if
                    // the index is damaged.
                    Some(Err(error)) => result.skip_reason = Some(format!("references: {error}")),
                    _ => {}
                }
                return Ok(());
            }
            (None | Some(Ok(None)), Some(sibling)) => (
                Severity::Notice,
                format!("has not arrived yet; the node requests it from node {}", sibling.id),
            ),
            (None | Some(Ok(None)), None) => (Severity::Vault, "is missing".into()),
            _ => (Severity::Vault, "is damaged".into()),
        };
        let key = id.to_string();
        let detail = format!("own {record_type} {id} {description}");
        result.add(Finding { problem: Problem::Missing, severity, table: "records", key, detail });
        Ok(())
    })?)
}

impl CheckResult {
    /// Counts a finding. Also lists it if the list is not full, or if it is more severe than all
    /// listed findings.
    fn add(&mut self, finding: Finding) {
        self.finding_count += 1;
        let is_most_severe = || self.findings.iter().all(|it| it.severity < finding.severity);
        if self.findings.len() < MAX_FINDINGS || is_most_severe() {
            self.findings.push(finding);
        }
    }
}
