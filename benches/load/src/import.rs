//! Time and memory of dry runs of large imports.

use std::{fs, path::Path};

use precinto_bench_report::import::{DryRun, Imports};
use precinto_cluster_tests::Network;

use crate::{lists, network::Bench, print_progress, process};

/// Checks a list of authorizations and a table of control results, each with a tenth of `rows` and
/// with all.
pub(crate) async fn measure(rows: usize) -> anyhow::Result<Imports> {
    let bench = Bench::start(None).await?;
    let mut commands = Vec::new();
    let file = bench.network.root().join("table.csv");
    for (command, table) in [
        ("aeo import", lists::csv as fn(usize) -> String),
        ("record import control-result", results),
    ] {
        let run = async |rows| {
            fs::write(&file, table(rows))?;
            check(&bench.network, command, &file, rows).await
        };
        commands.push((format!("{command} --dry-run"), [run(rows / 10).await?, run(rows).await?]));
    }
    let figures = Imports { commands };
    print_progress(format_args!("{}", figures.table()))?;
    Ok(figures)
}

async fn check(
    network: &Network,
    command: &str,
    file: &Path,
    rows: usize,
) -> anyhow::Result<DryRun> {
    let args: Vec<&str> = command.split(' ').chain(["--dry-run"]).collect();
    let (seconds, peak_bytes) = process::watch(lists::command(network, &args, Some(file))).await?;
    Ok(DryRun { rows, seconds, peak_bytes })
}

fn results(rows: usize) -> String {
    let headings = "reference,kind,controlled,entered,direction,transport_mode,hs_edition,selection/reason,controls/0,\
                    result,lines/0/hs,lines/0/origin,lines/0/net_mass,author/method,author/pseudonym\n";
    let row = |row: usize| {
        let time = "2026-05-04T09:00:00-03:00";
        format!(
            "R-{row},control,{time},{time},import,1,2022,random,40,A1,100630,PY,{row}.5,goods,{row:032x}\n"
        )
    };
    headings.to_owned() + &(0..rows).map(row).collect::<String>()
}
