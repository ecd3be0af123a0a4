//! Reads and formats criterion's results for the microbenchmarks.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use anyhow::Context;
use serde::Deserialize;

use crate::{
    tables::{MISSING, Table},
    targets::{TARGET_LINE, verdict},
};

/// Separator between a step's name and its budget.
const BUDGET: &str = "/budget ";

/// Prefixes of the steps that have their own row. The others appear only if they exceed their
/// budget.
const SHOWN: [&str; 3] = ["execution/", "proofs/", "signatures/verify"];

/// Prefixes of the two steps that [`proving`] compares.
const PROVING: [&str; 2] =
    ["proofs/prove a transaction", "proofs/verify the proof of a transaction"];

/// The result of one microbenchmark.
#[derive(Clone, PartialEq, Debug)]
pub struct Step {
    /// Its name: group, function and parameter, with slashes between.
    pub name: String,
    /// Median time, nanoseconds.
    pub median_ns: f64,
}

impl Step {
    /// Returns the name without the budget, and the budget, such as `20 us`.
    fn name_and_budget(&self) -> (&str, &str) {
        self.name.split_once(BUDGET).unwrap_or((&self.name, ""))
    }

    /// Returns whether the step kept its budget. A step without a readable budget did not.
    fn is_within_budget(&self) -> bool {
        let (number, unit_ns) = match self.name_and_budget().1.split_once(' ') {
            Some((number, "us")) => (number, 1e3),
            Some((number, "ms")) => (number, 1e6),
            _ => return false,
        };
        number.parse::<f64>().is_ok_and(|budget| self.median_ns <= budget * unit_ns)
    }
}

/// Returns the main steps as a Markdown table. The last line names the other steps that exceed
/// their budget.
pub(crate) fn table(steps: &[Step]) -> String {
    if steps.is_empty() {
        return MISSING.into();
    }
    let steps = steps.iter().filter(|step| !PROVING.iter().any(|it| step.name.starts_with(*it)));
    let (shown, others): (Vec<&Step>, Vec<&Step>) =
        steps.partition(|step| SHOWN.iter().any(|prefix| step.name.starts_with(*prefix)));
    let median = |step: &Step| format!("{:.2}", step.median_ns / 1e3);
    let mut table = Table::new(&["step", "median, us", "target"]);
    for step in shown {
        let (name, budget) = step.name_and_budget();
        let mark = if step.is_within_budget() { "" } else { ": **exceeded**" };
        table.row([name.to_owned(), median(step), format!("{budget}{mark}")]);
    }
    let mut exceeded = Vec::new();
    for step in others.iter().copied().filter(|step| !step.is_within_budget()) {
        let (name, budget) = step.name_and_budget();
        exceeded.push(format!("{name}: {} (budget {budget})", median(step)));
    }
    let exceeded = if exceeded.is_empty() { "none".to_owned() } else { exceeded.join("; ") };
    let count = others.len();
    format!(
        "{}\n{TARGET_LINE}of {count} other steps, these exceed theirs: {exceeded}.",
        table.finish()
    )
}

/// Returns a sentence that compares building a transaction's proof with verifying it.
pub(crate) fn proving(steps: &[Step]) -> String {
    let median_us =
        |prefix| Some(steps.iter().find(|it| it.name.starts_with(prefix))?.median_ns / 1e3);
    let [Some(build), Some(verify)] = PROVING.map(median_us) else { return MISSING.into() };
    format!(
        "Building the proof of a transaction takes {build:.0} us, and verifying it {verify:.0} us: {:.1} times.\n{TARGET_LINE}{}.",
        build / verify,
        verdict("at most 2", build <= 2.0 * verify),
    )
}

/// `benchmark.json` of criterion, the part that is used.
#[derive(Deserialize)]
struct Benchmark {
    full_id: String,
}

/// `estimates.json` of criterion, the part that is used.
#[derive(Deserialize)]
struct Estimates {
    median: Estimate,
}

#[derive(Deserialize)]
struct Estimate {
    point_estimate: f64,
}

/// Returns the newest result of every step in criterion's directory, sorted by name. A missing
/// directory gives no results.
///
/// # Errors
/// If a result cannot be read.
pub fn read(directory: &Path) -> anyhow::Result<Vec<Step>> {
    let mut steps = Vec::new();
    let mut open = vec![directory.to_owned()];
    while let Some(folder) = open.pop() {
        if folder.file_name().is_some_and(|name| name == "new") {
            steps.push(step(&folder).with_context(|| folder.display().to_string())?);
        } else {
            open.extend(folders(&folder).with_context(|| folder.display().to_string())?);
        }
    }
    steps.sort_by(|one, other| one.name.cmp(&other.name));
    Ok(steps)
}

fn step(folder: &Path) -> anyhow::Result<Step> {
    let benchmark: Benchmark = serde_json::from_slice(&fs::read(folder.join("benchmark.json"))?)?;
    let estimates: Estimates = serde_json::from_slice(&fs::read(folder.join("estimates.json"))?)?;
    Ok(Step { name: benchmark.full_id, median_ns: estimates.median.point_estimate })
}

fn folders(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let entries = match fs::read_dir(folder) {
        Ok(entries) => entries,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        Err(error) => return Err(error),
    };
    let mut folders = Vec::new();
    for entry in entries {
        let path = entry?.path();
        if path.is_dir() {
            folders.push(path);
        }
    }
    Ok(folders)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_step_beyond_its_budget_is_named() {
        let steps = [
            ("log/fast/budget 2 us", 2e3),
            ("log/slow/budget 0.5 ms", 6e5),
            ("proofs/fast/budget 1 ms", 2e3),
            ("proofs/slow/budget 1 us", 2e3),
        ];
        let text = table(&steps.map(|(name, median_ns)| Step { name: name.into(), median_ns }));
        assert_eq!(
            text.lines().skip(2).collect::<Vec<_>>(),
            [
                "| proofs/fast | 2.00 | 1 ms |",
                "| proofs/slow | 2.00 | 1 us: **exceeded** |",
                "",
                "Target: of 2 other steps, these exceed theirs: log/slow: 600.00 (budget 0.5 ms).",
            ]
        );
    }

    #[test]
    fn criterions_files_are_found_and_read() {
        let directory = std::env::temp_dir().join(format!("precinto-steps-{}", std::process::id()));
        let new = directory.join("verify/strict/new");
        fs::create_dir_all(&new).unwrap();
        fs::write(new.join("benchmark.json"), r#"{"full_id":"verify/strict","x":1}"#).unwrap();
        fs::write(new.join("estimates.json"), r#"{"median":{"point_estimate":46000.5}}"#).unwrap();
        let steps = read(&directory);
        fs::remove_dir_all(&directory).unwrap();
        assert_eq!(steps.unwrap(), [Step { name: "verify/strict".into(), median_ns: 46_000.5 }]);
        assert_eq!(read(&directory).unwrap(), []);
    }
}
