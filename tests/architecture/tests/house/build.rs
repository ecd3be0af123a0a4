//! What keeps the build short: no dependency is compiled twice, and no test is left out for it.

use std::fs;

use crate::{
    cargo::{self, Metadata, root},
    sources,
};

/// `make run` builds without development dependencies, and `make test` with them.
#[test]
fn development_dependencies_add_no_feature_to_the_node() {
    let (run, test) = (cargo::features("normal,build"), cargo::features("normal,build,dev"));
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

/// Cargo would skip such a test without a word.
#[test]
fn a_library_that_turns_off_a_kind_of_test_has_none() {
    let sources = sources::all();
    let libraries = sources.iter().filter(|it| it.path.ends_with("src/lib.rs"));
    let mut checked = 0;
    for src in libraries.filter_map(|it| it.path.parent()) {
        let path = root().join(src).with_file_name("Cargo.toml");
        let manifest: toml::Table = fs::read_to_string(&path).unwrap().parse().unwrap();
        let is_off =
            |kind| manifest.get("lib").and_then(|it| it.get(kind)?.as_bool()) == Some(false);
        for source in sources.iter().filter(|it| it.path.starts_with(src)) {
            let has_test = ["#[test]", "#[tokio::test"].iter().any(|it| source.text.contains(it));
            for (kind, is_there) in [("test", has_test), ("doctest", has_doctest(&source.text))] {
                let (file, path) = (source.path.display(), path.display());
                assert!(
                    !(is_there && is_off(kind)),
                    "{file} has a {kind}: remove `{kind} = false` from {path}"
                );
            }
        }
        checked += usize::from(is_off("doctest"));
    }
    assert!(checked > 20, "the manifests are not read right");
    assert!(sources.iter().any(|it| has_doctest(&it.text)), "the comments are not read right");
}

/// Returns whether a doc comment opens a code block that names no other language than Rust.
fn has_doctest(text: &str) -> bool {
    let comments = text
        .lines()
        .map(str::trim_start)
        .filter(|it| it.starts_with("///") || it.starts_with("//!"));
    let fences = comments.filter_map(|it| it[3..].trim().strip_prefix("```"));
    fences.step_by(2).any(|language| !["text", "console", "toml", "json", "sh"].contains(&language))
}
