//! The directory of a run, with one file for each step.

use std::{fs, path::Path};

use anyhow::{Context, bail, ensure};
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::{
    results::{MACHINE_FIELD, Machine},
    steps,
    tables::Results,
};

/// Returns the machine and the build that a result file names.
///
/// # Errors
/// If the file cannot be read, or names none.
pub fn machine_of(path: &Path) -> anyhow::Result<Machine> {
    let machine = parse::<Value>(path)?.get(MACHINE_FIELD).cloned().unwrap_or_default();
    serde_json::from_value(machine)
        .with_context(|| format!("{} does not name its build and machine", path.display()))
}

/// Returns the results in `directory`. The microbenchmarks are read from `criterion`, but only if
/// `directory` has a `steps.json`.
///
/// # Errors
/// If a result cannot be read, or two results come from different builds or machines.
pub fn read(directory: &Path, criterion: &Path) -> anyhow::Result<Results> {
    let mut results = Results::default();
    let mut first: Option<(String, String)> = None;
    let entries = fs::read_dir(directory)
        .with_context(|| format!("no results in {}", directory.display()))?;
    for entry in entries {
        let path = entry?.path();
        let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
        if path.extension().is_none_or(|it| it != "json") {
            continue;
        }
        let identity = machine_of(&path)?.identity();
        let (other, expected) = first.get_or_insert_with(|| (name.to_owned(), identity.clone()));
        ensure!(
            identity == *expected,
            "results of different builds or machines cannot share a page:\n  {other}: {expected}\n  {name}: {identity}"
        );
        match name {
            "steps.json" => results.steps = steps::read(criterion)?,
            "recall.json" => results.recall = Some(parse(&path)?),
            "machine.json" => results.machine = Some(parse(&path)?),
            "network.json" => results.network = Some(parse(&path)?),
            "failover.json" => results.failover = Some(parse(&path)?),
            "links.json" => results.links = Some(parse(&path)?),
            "overload.json" => results.overload = Some(parse(&path)?),
            "etcd.json" => results.etcd = Some(parse(&path)?),
            "members.json" => results.members = Some(parse(&path)?),
            "endorsement.json" => results.endorsement = Some(parse(&path)?),
            "lag.json" => results.lag = Some(parse(&path)?),
            "scale.json" => results.scale = Some(parse(&path)?),
            "import.json" => results.imports = Some(parse(&path)?),
            "exchange.json" => results.exchange = Some(parse(&path)?),
            "analytics.json" => results.analytics = Some(parse(&path)?),
            "screening.json" => results.screening = Some(parse(&path)?),
            "explorer.json" => results.explorer = Some(parse(&path)?),
            "feed.json" => results.feed = Some(parse(&path)?),
            "training-set.json" => results.training_sets = Some(parse(&path)?),
            name if name.starts_with("growth-") => results.growth.push(parse(&path)?),
            _ => bail!("{} is not the result of a benchmark", path.display()),
        }
    }
    results.growth.sort_by_key(|run| run.records);
    Ok(results)
}

fn parse<T: DeserializeOwned>(path: &Path) -> anyhow::Result<T> {
    let bytes = fs::read(path)?;
    serde_json::from_slice(&bytes).with_context(|| format!("{} is no result", path.display()))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn results_of_another_build_or_machine_are_refused() {
        let directory = std::env::temp_dir().join(format!("precinto-run-{}", std::process::id()));
        fs::create_dir_all(&directory).unwrap();
        let machine = json!({
            "cpu": "A", "cores": 2, "cpu_features": [], "memory_mib": 1024, "kernel": "Linux", "disk": "ext4",
            "profile": "release", "commit": "c", "binary": "b", "load_average": 0.1, "sync": {"p50_us": 1, "p99_us": 2},
        });
        let write = |name: &str, machine: &Value| {
            let result = json!({"sizes": [], "rows": [], MACHINE_FIELD: machine});
            fs::write(directory.join(name), result.to_string()).unwrap();
        };
        write("members.json", &machine);
        let with = |field: &str, value: Value| {
            let mut other = machine.clone();
            other[field] = value;
            write("overload.json", &other);
            read(&directory, &directory)
                .map(|it| it.overload.is_some())
                .map_err(|it| it.to_string())
        };
        assert_eq!(with("load_average", json!(3.0)), Ok(true));
        for field in ["cpu", "disk", "profile", "commit", "binary"] {
            assert!(with(field, json!("other")).unwrap_err().contains("cannot share a page"));
        }
        assert!(with("binary", Value::Null).unwrap_err().contains("does not name its build"));
        fs::remove_dir_all(&directory).unwrap();
    }
}
