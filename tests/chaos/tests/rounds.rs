//! Runs a few of the rounds of `make chaos`, and the slow-link scenario.
#![allow(clippy::unwrap_used, reason = "a test may panic")]

use std::process::Command;

#[allow(clippy::print_stdout, reason = "the output of a test")]
fn chaos(args: &[&str]) {
    let output = Command::new(env!("CARGO_BIN_EXE_precinto-chaos")).args(args).output().unwrap();
    let said = String::from_utf8_lossy(&output.stdout);
    let said = format!("{said}{}", String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success(), "{said}");
    println!("{said}");
}

#[test]
fn a_network_holds_for_two_rounds() {
    chaos(&["--rounds", "2", "--seconds", "4", "--seed", "1"]);
}

#[test]
fn an_import_over_slow_links_causes_no_election() {
    chaos(&["--slow-link"]);
}
