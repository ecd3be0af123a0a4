//! `precinto contract dry-run`: replays the most recent blocks with a proposal's modules, and shows
//! which results would differ.

use std::{collections::BTreeMap, path::PathBuf, sync::Arc};

use precinto_admin::audit::{Auditor, DryRun, RunningNode};
use precinto_client::types::ProposalModule;
use precinto_protocol::hash::Hash;
use serde::Serialize;
use tokio::{runtime::Handle, task::spawn_blocking};

use crate::{
    commands::audit::ledger::explain_error,
    exit::Failure,
    output::{self, Table, progress::Progress},
    target::Target,
};

/// Maximum number of characters of a value in the table. `--json` prints longer values.
const MAX_CELL_CHARS: usize = 48;

#[derive(Serialize)]
struct Report {
    proposal: u64,
    /// Contracts that are not installed yet, and so have no transactions to compare.
    new_contracts: Vec<String>,
    #[serde(flatten)]
    run: DryRun,
}

impl Report {
    /// Explains why no call of `contract` was compared. Returns `None` if at least one call was
    /// compared.
    fn why_not_compared(&self, contract: &str) -> Option<String> {
        let DryRun { from, to, compared_contracts, .. } = &self.run;
        if self.new_contracts.iter().any(|it| it == contract) {
            Some(format!("{contract} is a new contract"))
        } else if compared_contracts.contains(contract) {
            None
        } else {
            Some(format!("no transaction in blocks {from} to {to} calls {contract}"))
        }
    }
}

pub(super) async fn run(
    proposal: u64,
    proposed: &[ProposalModule],
    directory: PathBuf,
    block_count: u64,
    target: &Target,
    json: bool,
) -> anyhow::Result<()> {
    let client = target.client()?;
    let genesis = client.genesis().await?;
    let installed = client.contracts().await?.contracts;
    let modules: BTreeMap<String, Hash> =
        proposed.iter().map(|it| (it.contract.clone(), it.code_hash)).collect();
    let is_new = |name: &&String| installed.iter().all(|it| it.name != **name);
    let new_contracts: Vec<String> = modules.keys().filter(is_new).cloned().collect();
    let mut report = Report { proposal, new_contracts, run: DryRun::default() };
    let has_upgrades = report.new_contracts.len() < modules.len();
    if has_upgrades {
        let source = Arc::new(RunningNode {
            url: target.url().to_owned(),
            client,
            runtime: Handle::current(),
        });
        let replay = move || {
            let mut progress = Progress::new("Replaying blocks", None, !json);
            Auditor::open(&directory, &genesis, source)?.dry_run(
                &modules,
                block_count,
                &mut |_, _| progress.add(1),
            )
        };
        report.run = spawn_blocking(replay).await?.map_err(explain_error)?;
    }
    let uncompared = proposed.iter().filter_map(|it| report.why_not_compared(&it.contract));
    let uncompared: Vec<String> = uncompared.collect();
    if json {
        output::json(&report);
    }
    if report.run.compared == 0 {
        let message = format!("nothing was compared: {}", uncompared.join("; "));
        let hint = match has_upgrades {
            true => "replay more blocks with --blocks, in a new --audit directory",
            false => "try a new contract on a development network",
        };
        return Err(Failure::failed("nothing-compared", message, hint).into());
    }
    if !json {
        print(&report.run);
        for cause in uncompared {
            output::line(format_args!("Not compared: {cause}"));
        }
    }
    Ok(())
}

fn print(run: &DryRun) {
    let DryRun {
        from, to, compared, fuel_before, fuel_after, difference_count, differences, ..
    } = run;
    if !differences.is_empty() {
        let mut table =
            Table::new(["BLOCK", "TRANSACTION", "METHOD", "DIFFERS", "BEFORE", "AFTER"]);
        for difference in differences {
            table.row([
                difference.height.to_string(),
                difference.transaction.as_deref().map_or("-", output::short).to_owned(),
                difference.method.as_deref().unwrap_or("-").to_owned(),
                difference.kind.to_owned(),
                excerpt(&difference.before, &difference.after),
                excerpt(&difference.after, &difference.before),
            ]);
        }
        output::table(&table);
        output::line(format_args!(
            "\nDifferences listed: {}; --json has their keys and values",
            differences.len()
        ));
    }
    output::line(format_args!(
        "Blocks {from} to {to}. Transactions compared: {compared}. Differences: {difference_count}\n\
         Fuel: {fuel_before} before, {fuel_after} with the proposed modules"
    ));
}

/// Shortens `text` to the width of a cell. The excerpt includes the first character in which `text`
/// differs from `other`.
fn excerpt(text: &str, other: &str) -> String {
    let equal_chars = text.chars().zip(other.chars()).take_while(|(a, b)| a == b).count();
    let skipped = if equal_chars < MAX_CELL_CHARS { 0 } else { equal_chars - MAX_CELL_CHARS / 2 };
    let shown: String = text.chars().skip(skipped).take(MAX_CELL_CHARS).collect();
    let prefix = if skipped > 0 { "..." } else { "" };
    let suffix = if text.chars().count() > skipped + MAX_CELL_CHARS { "..." } else { "" };
    format!("{prefix}{shown}{suffix}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_excerpt_shows_a_late_difference() {
        assert_eq!(excerpt("0a", "0b"), "0a");
        let zeros = "0".repeat(100);
        let shown = excerpt(&format!("{zeros}a{zeros}"), &format!("{zeros}b{zeros}"));
        assert_eq!(shown, format!("...{}a{}...", &zeros[..24], &zeros[..23]));
    }
}
