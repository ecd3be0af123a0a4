//! The logic of each fuzz target, as a plain function.
//!
//! # Mental model
//! A target is a function that takes bytes and must return for every input; a panic is a failure.
//! The binaries in `fuzz/` call it with inputs from libFuzzer. This crate's tests call it with
//! every file of the corpus (`fuzz/corpus/<target>/`), so each finding becomes a regression test.
//! *Decoder* targets use the bytes directly. *Model* targets derive a test case from the bytes (a
//! tree and a proof, a sequence of calls, a module), and compare the code with a simpler
//! implementation or with itself.
//!
//! # What this crate must never depend on
//! Clocks, randomness or the network: the same input must always cause the same behaviour.

mod bundles;
mod choices;
mod config;
mod contracts;
mod files;
mod formats;
mod modules;
mod peers;
mod policy;
mod proofs;
mod snapshot;

/// A fuzz target.
pub type Target = fn(&[u8]);

/// All targets by name. A target's file in `fuzz/fuzz_targets` and its corpus have the same name.
pub const TARGETS: &[(&str, Target)] = &[
    ("transaction", formats::transaction),
    ("block", formats::block),
    ("leaf", formats::leaf),
    ("registry", formats::registry),
    ("checkpoint", formats::checkpoint),
    ("contract_messages", formats::contract_messages),
    ("exchange_messages", formats::exchange_messages),
    ("proof", bundles::proof),
    ("config", config::config),
    ("policy", policy::policy),
    ("log_proof", proofs::log_proof),
    ("state_proof", proofs::state_proof),
    ("raft_message", peers::raft_message),
    ("frames", peers::frames),
    ("snapshot", snapshot::snapshot),
    ("module", modules::module),
    ("aeo", contracts::aeo),
    ("governance", contracts::governance),
    ("probe", contracts::probe),
    ("records", contracts::records),
    ("table", files::table),
    ("workbook", files::workbook),
    ("mapping", files::mapping),
    ("model", files::model),
    ("backup", files::backup),
    ("peer_messages", peers::peer_messages),
    ("introduction", peers::introduction),
];

/// Runs the target of this name.
///
/// # Panics
/// If the bytes break it, or there is no such target.
pub fn run(name: &str, bytes: &[u8]) {
    let target = TARGETS.iter().find(|(known, _)| *known == name);
    let (_, target) = target.unwrap_or_else(|| panic!("no target {name:?}"));
    target(bytes);
}
