//! A short selection of simulation runs, which must pass, be deterministic, and include faults.

use std::collections::BTreeMap;

use precinto_simulation::{Report, add_counts, run_seeds};

/// The seeds that CI has time for. `make simulate` runs more.
const SELECTION: std::ops::Range<u64> = 0..40;

/// Seeds in which members also propose, vote and recover.
const GOVERNED: std::ops::Range<u64> = 1_001..1_018;

/// A seed in which root keys complete a seal, which is rare.
const STUCK_SEAL: std::ops::Range<u64> = 1_050..1_051;

fn reports(seeds: std::ops::Range<u64>) -> BTreeMap<u64, Report> {
    let mut reports = BTreeMap::new();
    run_seeds(seeds, 2, |seed, report| {
        reports.insert(seed, report);
        true
    });
    reports
}

/// Runs seeds that must pass, and returns the sums of their counters.
fn counts_of(seeds: std::ops::Range<u64>) -> BTreeMap<&'static str, u64> {
    let mut total = BTreeMap::new();
    for (seed, report) in reports(seeds) {
        if let Some(failure) = report.failure(seed) {
            panic!("{failure}");
        }
        add_counts(&mut total, &report.counts);
    }
    total
}

#[test]
fn the_same_seed_does_the_same() {
    let first = reports(7..9);
    let second = reports(7..9);
    let hashes = |reports: &BTreeMap<u64, Report>| -> Vec<u64> {
        reports.values().map(|report| report.trace_hash).collect()
    };
    assert_eq!(hashes(&first), hashes(&second));
    assert_ne!(first[&7].trace_hash, first[&8].trace_hash);
    let counts = |reports: &BTreeMap<u64, Report>| reports[&7].counts.clone();
    assert_eq!(counts(&first), counts(&second));
}

/// Also checks that faults occur, because a simulation without faults would find no bugs.
#[test]
fn the_selection_holds_and_faults_happen_in_it() {
    let mut total = counts_of(SELECTION);
    add_counts(&mut total, &counts_of(GOVERNED));
    add_counts(&mut total, &counts_of(STUCK_SEAL));
    for what in [
        "fault: kill",
        "fault: power failure",
        "fault: blackout",
        "fault: long outage",
        "fault: pause",
        "fault: partition",
        "fault: clogged link",
        "fault: clock jump",
        "fault: transfer",
        "processes ended by a write error",
        "damage found",
        "wiped disks refused",
        "messages lost",
        "messages doubled",
        "compactions",
        "snapshots installed",
        "group changes executed",
        "nodes replaced",
        "requests forwarded",
        "reads answered",
        "identity changes asked",
        "transactions that came to nothing",
        "records given",
        "records taken",
        "records refused",
        "enacted: node added",
        "enacted: member admitted",
        "enacted: learner promoted",
        "enacted: follower demoted",
        "enacted: leader demoted",
        "enacted: node retired",
        "enacted: member removed",
        "enacted: parameter set",
        "enacted: contract upgraded",
        "enacted: protocol activated",
        "enacted: proposal cancelled",
        "calls of start-signing",
        "seals completed by root keys",
        "fault: power failure during a backfill",
        "proofs refused as outdated",
        "group: voters demoted",
        "group: learners promoted",
        "proposals rejected",
        "proposals expired",
        "proposals failed by a conflict",
        "blocks that waited for a module",
        "recoveries completed",
        "recovery: crashes during apply",
        "recovery: snapshots installed",
    ] {
        let happened = total.get(what).copied().unwrap_or_default();
        assert!(happened > 0, "{what} never happened: {total:#?}");
    }
    let enough = |what: &str, least: u64| {
        let counted = total.get(what).copied().unwrap_or_default();
        assert!(counted >= least, "only {counted} {what}");
    };
    enough("histories backfilled", SELECTION.end);
    enough("checked: whole histories", 4 * SELECTION.end);
    enough("checked: final proofs", 4 * SELECTION.end);
    enough("checked: proofs of an earlier, equal state", SELECTION.end);
    enough("checked: receipts of the first signers", SELECTION.end);
    enough("checked: receipts of later signers", SELECTION.end);
    let exempt: u64 = total.iter().filter(|it| it.0.starts_with("exempt:")).map(|it| it.1).sum();
    assert!(exempt <= SELECTION.end / 4, "too many runs are exempt from checks: {total:#?}");
    enough("elections", 2 * SELECTION.end);
    enough("transactions committed", 20 * SELECTION.end);
    enough("calls checked for linearizability", 20 * SELECTION.end);
}
