//! A node that is cut off, its list of problems, and a member that `main` has removed.

use std::{fs, time::Duration};

use precinto_cluster_tests::{Network, PATIENCE, VOTERS, eventually, now_ms};
use serde_json::Value;

use crate::commands::run;

const TERMS: &str = "--types AEOS --roles importer --from 2026-01-01";
const FINDING: &str =
    include_str!("../../../../schemas/records/control-result/examples/good/cocaine-in-reefer.json");
const DRUGS: &str = "--channel drugs";

/// Runs a command at a node, and returns its exit code and all its output. `@` is the test's
/// directory, `~` the network's.
fn attempt(network: &Network, node: u64, command: &str) -> (i32, String) {
    let command = format!("--at {node} {command}")
        .replace('@', &format!("{}/", network.root().display()))
        .replace('~', network.directory().to_str().unwrap());
    let output = run(network, &command.split(' ').collect::<Vec<_>>());
    (
        output.status.code().unwrap(),
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap(),
    )
}

#[track_caller]
fn expect(network: &Network, node: u64, command: &str, exit: i32, says: &str) {
    let (code, said) = attempt(network, node, command);
    assert!(code == exit && said.contains(says), "{command}: exit {code}: {said}");
}

async fn until(network: &Network, node: u64, command: &str, exit: i32, says: &str) {
    let is_so = async || {
        tokio::time::sleep(Duration::from_millis(200)).await;
        let (code, said) = attempt(network, node, command);
        (code == exit && said.contains(says)).then_some(())
    };
    eventually(&format!("{command} ends with {exit} and says {says:?}"), PATIENCE, is_so).await;
}

/// Lets Uruguay share its findings with Peru, and both file one. Returns when Peru has Uruguay's.
async fn share(network: &Network, channel: &str) {
    fs::write(network.root().join("finding.json"), FINDING).unwrap();
    let chief = format!("{channel} --account supervisor");
    let parties = "--party uy-dna --party pe-sunat";
    let terms = "--share control-result --purpose joint-operation --from 2026-01-01";
    expect(network, 1, &format!("{chief} agreement propose pool {parties} {terms}"), 0, "");
    until(network, 3, &format!("{chief} agreement sign pool"), 0, "").await;
    for node in [1, 3] {
        expect(
            network,
            node,
            &format!("{channel} record file control-result @finding.json"),
            0,
            "",
        );
    }
    until(
        network,
        3,
        &format!("{channel} --json record find control-result --member uy-dna"),
        0,
        &reference(),
    )
    .await;
}

/// Returns Peru's own findings as JSON Lines.
fn own_findings(network: &Network) -> String {
    let command = "--at 3 record find control-result --export --member pe-sunat";
    let output = run(network, &command.split(' ').collect::<Vec<_>>());
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

fn reference() -> String {
    serde_json::from_str::<Value>(FINDING).unwrap()["reference"].as_str().unwrap().into()
}

#[tokio::test]
async fn a_node_that_is_cut_off_keeps_answering_on_time_and_says_so() {
    let mut network = Network::start_voters().await;
    share(&network, "--channel main").await;
    for number in ["UY-1", "UY-2"] {
        expect(&network, 1, &format!("aeo certify aeo FIRM{number} {number} {TERMS}"), 0, "");
    }
    expect(
        &network,
        1,
        &format!(
            "--account supervisor aeo mra propose south --party uy-dna --party pe-sunat {TERMS}"
        ),
        0,
        "",
    );
    until(&network, 3, "--account supervisor aeo mra accept south", 0, "").await;
    expect(
        &network,
        1,
        &format!("aeo suspend UY-1 --reason solvency --effective {}", now_ms() + 30_000),
        0,
        "",
    );
    until(&network, 3, "aeo show UY-1", 0, "cheduled").await;
    expect(&network, 3, "aeo check --entry UY-1 --entry UY-2 --check", 0, "");
    network.node(3).configure("# max_age_hours = 48", "max_age_hours = 1");

    for node in [1, 2] {
        network.kill(node);
    }

    until(
        &network,
        3,
        "status --check",
        5,
        "cannot reach node 1 of uy-dna, node 2 of br-rfb [cut-off]",
    )
    .await;
    // Shift the clock only now, because a leader would stamp blocks with the shifted time.
    network.node(3).shift_clock(60_000);
    expect(&network, 3, &format!("aeo certify aeo ANDES PE-1 {TERMS}"), 3, "node 1 of uy-dna");
    expect(&network, 3, "--json record find control-result --member uy-dna", 0, &reference());
    expect(&network, 3, "aeo export --member uy-dna", 0, ",node_cut_off_since");
    expect(&network, 3, "record find control-result", 0, "NOT CONFIRMED");
    expect(&network, 3, "--json record find control-result", 0, "\"node_cut_off_since\"");
    expect(&network, 3, "record find control-result --export -o @own.csv", 0, "");
    fs::write(network.root().join("own.jsonl"), own_findings(&network)).unwrap();
    for is_restarted in [false, true] {
        if is_restarted {
            network.kill(3);
            fs::write(network.node(3).directory().join("data/last-backup"), "1").unwrap();
            network.boot(3);
            until(&network, 3, "status", 0, "[backup-overdue]").await;

            // Uruguay may have erased its record while this node was off.
            expect(&network, 3, "record find control-result --member uy-dna", 3, "[not-caught-up]");
        }
        expect(&network, 3, "--json record find control-result --member pe-sunat", 0, &reference());
        for command in ["aeo check --entry", "aeo eligibility", "aeo show"] {
            expect(&network, 3, &format!("{command} UY-1 --check --max-age 1d"), 5, "suspended");
            expect(&network, 3, &format!("{command} UY-2 --check"), 3, "[cut-off]");
            expect(
                &network,
                3,
                &format!("{command} UY-2 --check --max-age 1d"),
                0,
                "NOT CONFIRMED",
            );
        }
        expect(&network, 3, "aeo show UY-2 --max-age 30s", 3, "[cut-off]");
        expect(&network, 3, "--json aeo show UY-2", 0, "\"node_cut_off_since\"");
        expect(&network, 3, "document verify @finding.json", 0, "NOT CONFIRMED");
        assert!(!attempt(&network, 3, "aeo show UY-1").1.contains("Scheduled"));
    }

    expect(&network, 3, "aeo changes --dismiss", 0, "UY-1");
    assert!(!attempt(&network, 3, "aeo changes").1.contains("UY-1"));
    network.node(3).shift_clock(0);
    for node in [1, 2] {
        network.boot(node);
    }
    network.ready(&VOTERS).await;
    expect(&network, 3, "aeo check --entry UY-2 --check", 0, "");
    assert!(!own_findings(&network).contains("cut_off"));
    for file in ["own.csv", "own.jsonl"] {
        let exported = fs::read_to_string(network.root().join(file)).unwrap();
        assert!(exported.contains("node_cut_off_since"), "{exported}");
        expect(
            &network,
            3,
            &format!("--json record import control-result @{file}"),
            0,
            "\"unchanged\": 1",
        );
    }
    expect(
        &network,
        3,
        "node backup ~/nodes/3 --into @ --ledger --check",
        0,
        "read every record back",
    );
    until(&network, 3, "status --check", 0, "No problems").await;
}

#[tokio::test]
async fn a_member_that_main_has_removed_receives_nothing_in_another_channel() {
    let mut network = Network::start().await;
    expect(
        &network,
        1,
        "channel draft drugs ~/nodes/1 --member uy-dna --member br-rfb --member pe-sunat --to @draft",
        0,
        "",
    );
    for node in VOTERS {
        let own = format!(
            "--p2p {}:{} --admin-key ~/members/{}/admin.key",
            network.address(),
            7800 + node,
            network.member(node)
        );
        expect(&network, 1, &format!("channel join @draft ~/nodes/{node} {own}"), 0, "");
    }
    for node in [1, 2] {
        expect(&network, 1, &format!("channel join @draft ~/nodes/{node}"), 0, "");
    }
    for node in VOTERS {
        until(&network, node, &format!("{DRUGS} status --check"), 0, "").await;
    }
    share(&network, DRUGS).await;

    network.kill(3);
    let remove = "--account admin proposal new --reason test --remove-member pe-sunat";
    until(&network, 1, &format!("{remove} --preview"), 0, "--channel drugs proposal new").await;
    expect(&network, 1, remove, 0, "");
    for node in [1, 2] {
        until(&network, node, "--account admin proposal vote 1 yes", 0, "").await;
    }
    attempt(&network, 4, "--account admin proposal vote 1 yes");
    until(
        &network,
        1,
        "status --check",
        5,
        "pe-sunat is still a member of channel drugs [former-member]",
    )
    .await;
    fs::write(network.root().join("late.json"), FINDING.replace(&reference(), "LATE-1")).unwrap();
    expect(&network, 1, &format!("{DRUGS} record file control-result @late.json"), 0, "");
    network.boot(3);
    until(&network, 3, &format!("{DRUGS} aeo certify aeo LATER PE-1 {TERMS}"), 0, "").await;
    // The test expects no delivery, so it can only give the exchange time to make one.
    tokio::time::sleep(Duration::from_secs(4)).await;
    assert_eq!(network.client(1).problems().await.unwrap().len(), 1);
    let (exit, said) =
        attempt(&network, 3, &format!("{DRUGS} --json record find control-result --member uy-dna"));
    assert!(exit == 0 && said.contains(&reference()) && !said.contains("LATE-1"), "{said}");

    expect(&network, 1, &format!("{DRUGS} {remove}"), 0, "");
    for node in [1, 2] {
        until(&network, node, &format!("{DRUGS} --account admin proposal vote 1 yes"), 0, "").await;
    }
    until(&network, 1, "status --check", 0, "No problems").await;
}
