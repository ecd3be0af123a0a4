//! The permitted dependencies of each crate.

use std::collections::BTreeSet;

use crate::cargo::Metadata;

const PROTOCOL: &str = "precinto-protocol";
const DURABILITY: &str = "precinto-durability";
const CONTRACT: &str = "precinto-contract";
const PORTS: &str = "precinto-ports";
const MEMBER: &str = "precinto-member";
/// The library that the contracts of notarized records share.
const NOTARY: &str = "precinto-notary";
/// The switches of the deliberate bugs. A crate that contains such a bug has this optional
/// dependency.
const MUTATION: &str = "precinto-mutation";

/// The crates of this repository on which each crate of the main workspace may depend. Tests and
/// benchmarks (`None`) may use any crate, and nothing depends on them.
const MAIN: &[(&str, Option<&[&str]>)] = &[
    (PROTOCOL, Some(&[])),
    (CONTRACT, Some(&[PROTOCOL])),
    ("precinto-client", Some(&[PROTOCOL])),
    ("precinto-consensus", Some(&[PROTOCOL])),
    ("precinto-vm", Some(&[PROTOCOL])),
    (DURABILITY, Some(&[])),
    ("precinto-storage", Some(&[PROTOCOL, DURABILITY])),
    ("precinto-execution", Some(&[PROTOCOL, "precinto-vm"])),
    (
        "precinto-core",
        Some(&[PROTOCOL, "precinto-consensus", "precinto-execution", "precinto-storage"]),
    ),
    ("precinto-records", Some(&[PROTOCOL])),
    ("precinto-decoder", Some(&[])),
    ("precinto-tabular", Some(&[])),
    ("precinto-import", Some(&[PROTOCOL, "precinto-records", "precinto-tabular"])),
    ("precinto-analytics", Some(&[PROTOCOL, "precinto-records"])),
    ("precinto-library", Some(&[PROTOCOL, "precinto-records"])),
    ("precinto-register", Some(&[PROTOCOL, "precinto-records"])),
    ("precinto-sample", Some(&[PROTOCOL])),
    ("precinto-network", Some(&[PROTOCOL])),
    ("precinto-exchange", Some(&[PROTOCOL, DURABILITY])),
    ("precinto-wire", Some(&[])),
    (
        PORTS,
        Some(&[
            PROTOCOL,
            "precinto-import",
            "precinto-library",
            "precinto-records",
            "precinto-register",
            "precinto-wire",
        ]),
    ),
    (
        MEMBER,
        Some(&[
            PORTS,
            PROTOCOL,
            "precinto-import",
            "precinto-records",
            "precinto-register",
            "precinto-wire",
        ]),
    ),
    (
        "precinto-api",
        Some(&[
            MEMBER,
            PORTS,
            PROTOCOL,
            "precinto-decoder",
            "precinto-import",
            "precinto-library",
            "precinto-records",
            "precinto-register",
            "precinto-tabular",
            "precinto-wire",
        ]),
    ),
    (
        "precinto-server",
        Some(&[
            MEMBER,
            PORTS,
            "precinto-analytics",
            "precinto-api",
            "precinto-consensus",
            "precinto-core",
            "precinto-exchange",
            "precinto-execution",
            "precinto-decoder",
            "precinto-import",
            "precinto-library",
            "precinto-network",
            PROTOCOL,
            "precinto-records",
            "precinto-register",
            "precinto-sample",
            "precinto-storage",
            "precinto-vm",
        ]),
    ),
    (
        "precinto-admin",
        Some(&[
            MEMBER,
            PORTS,
            "precinto-client",
            "precinto-core",
            "precinto-exchange",
            "precinto-execution",
            PROTOCOL,
            "precinto-server",
            "precinto-storage",
        ]),
    ),
    (
        "precinto",
        Some(&[
            MEMBER,
            PORTS,
            "precinto-admin",
            "precinto-analytics",
            "precinto-api",
            "precinto-client",
            "precinto-exchange",
            "precinto-import",
            "precinto-tabular",
            PROTOCOL,
            "precinto-records",
            "precinto-sample",
            "precinto-server",
            "precinto-storage",
            "precinto-vm",
            "precinto-wire",
        ]),
    ),
    ("precinto-architecture-tests", None),
    ("precinto-chaos", None),
    ("precinto-checkers", Some(&[PROTOCOL, "precinto-consensus"])),
    (MUTATION, Some(&[])),
    ("precinto-cluster-tests", None),
    ("precinto-contract-testing", Some(&[CONTRACT, PROTOCOL, "precinto-vm"])),
    ("precinto-contract-tests", None),
    ("precinto-simulation", None),
    ("precinto-fuzzing", None),
    ("precinto-load", None),
    ("precinto-news", None),
    ("precinto-bench-report", None),
    ("precinto-steps", None),
];

/// The permitted dependencies in the contracts' workspace.
const CONTRACTS: &[(&str, Option<&[&str]>)] = &[
    ("precinto-aeo", Some(&[CONTRACT, PROTOCOL])),
    ("precinto-aeo-details", Some(&[CONTRACT, PROTOCOL, NOTARY])),
    ("precinto-document-details", Some(&[CONTRACT, PROTOCOL, NOTARY])),
    ("precinto-table-details", Some(&[CONTRACT, PROTOCOL, NOTARY])),
    ("precinto-agreements", Some(&[CONTRACT, PROTOCOL])),
    ("precinto-control-results", Some(&[CONTRACT, PROTOCOL, NOTARY])),
    ("precinto-documents", Some(&[CONTRACT, PROTOCOL])),
    ("precinto-governance", Some(&[CONTRACT, PROTOCOL])),
    ("precinto-models", Some(&[CONTRACT, PROTOCOL, NOTARY])),
    (NOTARY, Some(&[CONTRACT, PROTOCOL])),
    ("precinto-probe", Some(&[CONTRACT, PROTOCOL])),
    ("precinto-reference-data", Some(&[CONTRACT, PROTOCOL, NOTARY])),
    ("precinto-reference-tables", Some(&[CONTRACT, PROTOCOL])),
];

/// The crates that must behave identically on every node. They may not depend on [`IMPURE`] crates,
/// even indirectly, because those wait, do I/O or use randomness.
const PURE: [&str; 4] = [PROTOCOL, CONTRACT, "precinto-vm", "precinto-execution"];
const IMPURE: [&str; 9] =
    ["axum", "getrandom", "libp2p", "mio", "rand", "rand_core", "reqwest", "rocksdb", "tokio"];

fn check_directions(manifest: &str, rules: &[(&str, Option<&[&str]>)]) {
    let members = Metadata::of(manifest).members();
    let known: BTreeSet<&str> = rules.iter().map(|(name, _)| *name).collect();
    let there: BTreeSet<&str> = members.keys().map(String::as_str).collect();
    assert_eq!(there, known, "{manifest}: every crate has a rule here, and every rule a crate");

    for (name, allowed) in rules {
        let Some(allowed) = allowed else { continue };
        let ours = members[*name].iter().filter(|dependency| dependency.starts_with("precinto"));
        for dependency in ours.filter(|dependency| *dependency != MUTATION) {
            assert!(
                allowed.contains(&dependency.as_str()),
                "{name} must not depend on {dependency}: see the dependency directions"
            );
        }
    }
}

#[test]
fn the_main_workspace_keeps_the_directions() {
    check_directions("Cargo.toml", MAIN);
}

#[test]
fn the_contracts_keep_the_directions() {
    check_directions("contracts/Cargo.toml", CONTRACTS);
}

#[test]
fn nothing_depends_on_tests_or_benches() {
    let tops: BTreeSet<&str> =
        MAIN.iter().filter(|(_, allowed)| allowed.is_none()).map(|(name, _)| *name).collect();
    for (name, direct) in Metadata::of("Cargo.toml").members() {
        let upward = direct.iter().find(|dependency| tops.contains(dependency.as_str()));
        assert!(upward.is_none() || tops.contains(name.as_str()), "{name} depends on {upward:?}");
    }
}

/// A build with the default features contains no deliberate bugs.
#[test]
fn deliberate_bugs_are_in_no_default_build() {
    let metadata = Metadata::of("Cargo.toml");
    let takers: Vec<String> = metadata.takers_of(MUTATION);
    assert!(takers.len() >= 4, "the graph is not read right: {takers:?}");
    for name in metadata.members().keys().filter(|name| *name != MUTATION) {
        assert!(!metadata.closure(name).contains(MUTATION), "{name} is built with deliberate bugs");
    }
}

#[test]
fn deterministic_crates_are_far_from_clocks_sockets_and_dice() {
    let metadata = Metadata::of("Cargo.toml");
    for name in PURE {
        // The protocol can hash with `ring`, which always links `getrandom`. Its only way to
        // randomness is the module `ring::rand`, and the determinism test forbids that word.
        let leaves: &[&str] = if name == PROTOCOL { &["ring"] } else { &[] };
        let closure = crate::cargo::closure_alone(name, leaves);
        assert!(closure.contains("minicbor"), "{name}: the graph is not read right");
        let found = IMPURE.iter().find(|impure| closure.contains(**impure));
        assert_eq!(found, None, "behind {name}");
    }
    // The crate raft randomizes its election timeouts, so it needs `rand`. No other impure crate is
    // allowed.
    let consensus = metadata.closure("precinto-consensus");
    assert!(consensus.contains("rand"), "then consensus belongs among the pure crates");
    for impure in ["axum", "libp2p", "mio", "reqwest", "rocksdb", "tokio"] {
        assert!(!consensus.contains(impure), "{impure} is behind precinto-consensus");
    }
    let direct = &metadata.members()["precinto-consensus"];
    assert!(!direct.contains("rand") && !direct.contains("getrandom"));
}

#[test]
fn the_ports_and_the_decisions_of_a_member_need_no_http_library() {
    let metadata = Metadata::of("Cargo.toml");
    assert!(metadata.closure("precinto-api").contains("hyper"), "the graph is not read right");
    for name in [PORTS, MEMBER] {
        let closure = crate::cargo::closure_alone(name, &[]);
        assert!(closure.contains("tokio"), "{name}: the graph is not read right");
        for library in ["axum", "hyper"] {
            assert!(!closure.contains(library), "{library} is behind {name}");
        }
    }
}
