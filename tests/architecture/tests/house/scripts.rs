//! The test scripts fail when they cannot do their work.

use std::process::{Command, Output};

use crate::cargo::root;

/// Runs a command in a copy of the scripts, with empty caches, no package index and a set-up that does nothing.
fn run(command: &str) -> Output {
    let copy = tempfile::tempdir().expect("a temporary directory");
    let script = format!(
        "cp --parents -r scripts .ci tests/security sdk/python/requirements-dev.txt sdk/typescript/package*.json \"$1\"
        cd \"$1\" && echo '#!/bin/sh' >scripts/setup.sh && export XDG_CACHE_HOME=$1 CARGO_TARGET_DIR=$1/target
        export PIP_NO_INDEX=1 npm_config_offline=true npm_config_cache=$1/npm && {command}"
    );
    let mut bash = Command::new("bash");
    bash.args(["-c", &script, "bash"])
        .arg(copy.path())
        .current_dir(root())
        .output()
        .expect("bash runs")
}

#[test]
fn a_failed_installation_fails_its_script() {
    for script in ["scripts/python.sh", "scripts/typescript.sh"] {
        let output = run(script);
        let said = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success() && said.contains("failed to install"), "{script}: {said}");
    }
}

#[test]
fn every_skip_is_listed_and_ci_allows_only_the_named_ones() {
    for (ci, name, passes) in
        [("", "rust:disk", true), ("true", "rust:disk", false), ("true", "lint:advisories", true)]
    {
        let output =
            run(&format!("CI={ci}; . scripts/skips.sh; skip {name} 'no means'; report_skips"));
        assert!(
            String::from_utf8_lossy(&output.stdout).contains(&format!("SKIPPED {name}: no means"))
        );
        assert_eq!(output.status.success(), passes, "CI={ci} {name}");
    }
}
