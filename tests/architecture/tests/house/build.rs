//! Checks that no dependency is compiled twice, and that `make test` leaves no test out.

use std::fs;

use crate::{
    cargo::{self, Metadata, root},
    sources,
};

/// `make run` builds without development dependencies, and `make test` with them.
#[test]
fn development_dependencies_add_no_feature_to_the_node() {
    let run = cargo::features("normal,build");
    let test = cargo::features("normal,build,dev");
    assert!(run.len() > 500 && test.len() > run.len(), "the graph is not read right");
    let twice: Vec<_> = run.difference(&test).collect();
    assert!(twice.is_empty(), "the tests compile these again, with more features: {twice:#?}");
}

/// `make test` runs only the main workspace.
#[test]
fn every_test_of_a_contract_is_in_the_main_workspace() {
    let sources = sources::all();
    let in_contracts = sources.iter().filter(|source| source.path.starts_with("contracts"));
    let tests = in_contracts.filter(|source| source.text.contains("#[test]"));
    let stray: Vec<_> = tests.filter(|it| !it.path.starts_with("contracts/testing")).collect();
    let stray: Vec<_> = stray.iter().map(|source| &source.path).collect();
    assert!(stray.is_empty(), "these tests never run; move them to tests/contracts: {stray:?}");
}

#[test]
fn the_native_tests_of_every_contract_check_for_overflow() {
    let manifest = fs::read_to_string(root().join("Cargo.toml")).unwrap();
    let manifest: toml::Table = manifest.parse().unwrap();
    for contract in Metadata::of("contracts/Cargo.toml").members().keys() {
        let profile = manifest["profile"]["dev"]["package"].get(contract);
        for check in ["debug-assertions", "overflow-checks"] {
            let enabled = profile.and_then(|it| it.get(check)?.as_bool());
            assert_eq!(enabled, Some(true), "Cargo.toml: profile.dev.package.{contract}.{check}");
        }
    }
}

/// With the same profile, the example also shares the contracts' compiled dependencies.
#[test]
fn the_contracts_and_the_example_have_one_profile_with_overflow_checks() {
    let [contracts, example] = ["contracts", "examples/contract"].map(|directory| {
        let manifest = fs::read_to_string(root().join(directory).join("Cargo.toml")).unwrap();
        manifest.parse::<toml::Table>().unwrap()["profile"]["release"].clone()
    });
    assert_eq!(contracts["overflow-checks"].as_bool(), Some(true));
    assert_eq!(example, contracts);
}
