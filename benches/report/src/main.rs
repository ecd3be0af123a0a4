//! Puts the results of the benchmarks into a document, between its markers.

use std::{fs, path::PathBuf};

use anyhow::{Context, ensure};
use clap::Parser;
use precinto_bench_report::{directory, document, targets::without_targets};

/// Puts the results of the benchmarks into a document, and writes REPORT.md with their targets
/// beside the results.
#[derive(Debug, Parser)]
struct Args {
    /// Directory with the results of `precinto-load`
    #[arg(long)]
    results: PathBuf,
    /// Directory with the results of criterion
    #[arg(long)]
    criterion: PathBuf,
    /// The document with markers
    #[arg(long, default_value = "docs/assurance/BENCHMARKS.md")]
    document: PathBuf,
    /// Write the updated document to this file instead of updating it in place
    #[arg(long)]
    to: Option<PathBuf>,
    /// Renew only the table with this marker name; the document must name the same build and
    /// machine
    #[arg(long)]
    only: Option<String>,
}

fn main() -> anyhow::Result<()> {
    let args = Args::parse();
    let results = directory::read(&args.results, &args.criterion)?;
    let machine = results.machine.as_ref().context("the results lack machine.json")?;
    let text = fs::read_to_string(&args.document)
        .with_context(|| format!("cannot read {}", args.document.display()))?;
    let table = |name: &str| results.table(name).map(|it| without_targets(&it));
    let renewed = match &args.only {
        Some(only) => {
            let identity = machine.identity();
            ensure!(text.contains(&identity), "the document's other tables are not of {identity}");
            document::renew_one(&text, only, table)?
        }
        None => document::renew(&text, table)?,
    };
    let report = (args.results.join("REPORT.md"), results.report());
    for (to, text) in [report, (args.to.unwrap_or(args.document), renewed)] {
        fs::write(&to, text).with_context(|| format!("cannot write {}", to.display()))?;
    }
    Ok(())
}
