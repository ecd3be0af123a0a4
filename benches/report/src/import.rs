//! Time and memory of checking large tables, with their targets.

use std::fmt::Write;

use serde::{Deserialize, Serialize};

use crate::targets::thousands;

/// The results of `precinto-load import`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Imports {
    /// Each command, with its runs on a tenth of the rows and on all.
    pub commands: Vec<(String, [DryRun; 2])>,
}

/// One dry run.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct DryRun {
    /// Rows of the table.
    pub rows: usize,
    /// Duration of the command.
    pub seconds: f64,
    /// Peak resident memory of the command.
    pub peak_bytes: u64,
}

impl Imports {
    /// Returns the figures beside their targets, as a Markdown table.
    pub fn table(&self) -> String {
        let mut table = String::from(
            "| command | rows | s | MB | time against a tenth of the rows | target: under 500 MB, at most 12 times |\n\
             | --- | --- | --- | --- | --- | --- |\n",
        );
        for (command, [tenth, all]) in &self.commands {
            let growth = all.seconds / tenth.seconds;
            let megabytes = all.peak_bytes as f64 / 1e6;
            let verdict =
                if growth <= 12.0 && megabytes < 500.0 { "reached" } else { "**not reached**" };
            let rows = thousands(all.rows as f64);
            let seconds = all.seconds;
            writeln!(table, "| `{command}` | {rows} | {seconds:.1} | {megabytes:.0} | {growth:.1} times | {verdict} |")
                .expect("writing to a string succeeds");
        }
        table
    }
}
