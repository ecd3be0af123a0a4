//! `precinto evidence`: lists the evidence of node misconduct.

use std::path::PathBuf;

use anyhow::Context;
use clap::Args;

use crate::{
    output::{self, Table, received::Receive},
    target::Target,
};

/// Arguments of `precinto evidence`.
#[derive(Debug, Args)]
pub struct EvidenceArgs {
    /// Write the evidence with this number to a file, which `precinto verify` can check and explain
    /// offline
    number: Option<u64>,
    /// Output file; default: evidence-NUMBER.precinto
    #[arg(long = "output", short = 'o', alias = "out", value_name = "FILE", requires = "number")]
    out: Option<PathBuf>,
}

/// Lists all evidence, or saves one entry to a file.
pub async fn run(args: EvidenceArgs, target: &Target, json: bool) -> anyhow::Result<()> {
    let client = target.client()?;
    if let Some(number) = args.number {
        let evidence = client.evidence_file(number).await?;
        let file = args.out.unwrap_or_else(|| format!("evidence-{number}.precinto").into());
        let name = file.display();
        std::fs::write(&file, &evidence).with_context(|| format!("cannot write {name}"))?;
        output::notice(format_args!(
            "Wrote {name} ({} bytes). To check it, run: precinto verify {name}",
            evidence.len()
        ));
        if json {
            output::json(&serde_json::json!({ "number": number, "file": name.to_string() }));
        }
        return Ok(());
    }
    let response = client.evidence().keep_json().await?;
    if json {
        output::json(&response);
        return Ok(());
    }
    if response.evidence.is_empty() {
        output::line(format_args!("This node has no evidence against any node"));
        return Ok(());
    }
    let mut table =
        Table::new(["NUMBER", "MEMBER", "NODE", "MISCONDUCT", "DETECTED (UTC)", "ON THE LEDGER"]);
    for entry in &response.evidence {
        let misconduct = entry.misconduct.as_deref();
        let height = entry.notarized_height.map(|height| format!("at height {height}"));
        table.row([
            entry.number.to_string(),
            entry.member.clone(),
            entry.node.to_string(),
            misconduct.unwrap_or("none proven: has a different history").into(),
            output::time(entry.noticed_ms),
            height.unwrap_or_else(|| "-".into()),
        ]);
    }
    output::table(&table);
    if response.evidence.iter().any(|it| it.misconduct.as_deref() == Some("outvoted")) {
        output::notice(format_args!(
            "note: `outvoted` proves that a majority signed a different history. Earlier releases also recorded it for a \
             node that holds blocks which the majority lost: see docs/operating/OPERATIONS.md, \"Lost blocks\""
        ));
    }
    Ok(())
}
