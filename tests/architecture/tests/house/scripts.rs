//! The test scripts fail when they cannot do their work, and their runs can be repeated.

use std::{
    fs,
    process::{Command, Output},
};

use proptest::{prelude::*, strategy::ValueTree, test_runner::TestRunner};

use crate::cargo::root;

/// Runs a command in a copy of the scripts, with empty caches, no package index and a set-up that
/// does nothing.
pub(crate) fn run(command: &str) -> Output {
    let copy = tempfile::tempdir().expect("a temporary directory");
    let script = format!(
        "cp --parents -r scripts .cargo .ci network-configs tests/security sdk/python/requirements-dev.txt sdk/typescript/package*.json \"$1\"
        cd \"$1\" && echo '#!/bin/sh' >scripts/setup.sh && export XDG_CACHE_HOME=$1 CARGO_TARGET_DIR=$1/target
        unset CHANGED RUSTC_WRAPPER && export PIP_NO_INDEX=1 npm_config_offline=true npm_config_cache=$1/npm && {command}"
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
fn only_test_binaries_with_debug_assertions_lose_their_optimization() {
    for (arguments, is_changed) in [
        ("--crate-name a --test -C opt-level=2 -C debug-assertions=on", true),
        ("--crate-name a --crate-type lib -C opt-level=2 -C debug-assertions=on", false),
        ("--crate-name a --test -C opt-level=3", false),
    ] {
        let output = run(&format!(". scripts/env.sh; $RUSTC_WRAPPER echo {arguments}"));
        let added = if is_changed { " -C opt-level=0" } else { "" };
        assert_eq!(String::from_utf8_lossy(&output.stdout), format!("{arguments}{added}\n"));
    }
}

#[test]
fn make_run_selects_the_profile_and_prints_errors_without_downloads() {
    let cargo = r#"echo true | tee scripts/build-{contracts,explorer}.sh >/dev/null
        cargo() { printf '%s\n' '  Downloaded a v1.0.0' '   Compiling a v1.0.0' "error: $*" >&2; return 1; }
        export -f cargo"#;
    for (release, shown) in [
        ("", "error: build --workspace --profile dev --bin precinto\n"),
        ("1", "error: build --workspace --profile release --bin precinto\n"),
        ("yes", "run: RELEASE must be 0 or 1, not 'yes'\n"),
    ] {
        let output = run(&format!("{cargo}\nRELEASE={release} scripts/run.sh"));
        assert!(!output.status.success());
        assert_eq!(String::from_utf8_lossy(&output.stderr), shown);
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

#[test]
fn property_tests_draw_the_same_values_in_every_run() {
    let draw = || any::<u128>().new_tree(&mut TestRunner::default()).expect("a value").current();
    assert_eq!(draw(), draw(), "PROPTEST_RNG_SEED is not set: see .cargo/config.toml");
}

#[test]
fn the_scripts_print_the_seed_of_each_run() {
    let printed = |command| String::from_utf8(run(command).stdout).expect("text");
    let short = printed("unset PROPTEST_RNG_SEED; echo false >scripts/build.sh; scripts/test.sh");
    assert!(short.contains("PROPTEST_RNG_SEED=1\n"), "{short}");

    let long = printed(
        "echo true >scripts/build.sh; cargo() { echo \"cargo got $PROPTEST_RNG_SEED\"; }
        export -f cargo; scripts/properties.sh 2 7",
    );
    for seed in [7, 8] {
        assert!(long.contains(&format!("SEED={seed})\ncargo got {seed}\n")), "{long}");
    }
}

#[test]
fn mypy_checks_sources_and_no_tests() {
    let text = fs::read_to_string(root().join("sdk/python/pyproject.toml")).expect("a file");
    let project: toml::Table = text.parse().expect("TOML");
    let files = project["tool"]["mypy"]["files"].as_array().expect("a list");
    let files: Vec<&str> = files.iter().filter_map(toml::Value::as_str).collect();
    assert!(files.contains(&"src"), "{files:?}");
    assert!(!files.iter().any(|file| file.contains("test")), "{files:?}");
}
