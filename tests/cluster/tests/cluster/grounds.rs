//! A finding leads to a withholding, whose grounds stay at the deciding member until they are
//! erased.

use std::{fs, path::Path};

use precinto_cluster_tests::{Network, PATIENCE, eventually};
use serde_json::{Value, json};

use crate::{
    commands::{assert_fails, json as cli, run},
    searching::call,
    seizures::{filed, printed, seizure, words},
};

const BRAZIL: u64 = 2;
const SUPERVISOR: &str = "--at br-rfb --account supervisor";
pub(crate) const FIRM: &str = "804700101";
const REFERENCE: &str = "IPL-2026/881";

/// Returns the files below a directory that contain the reference.
fn files_with_reference(directory: &Path) -> Vec<String> {
    let mut found = Vec::new();
    for path in fs::read_dir(directory).unwrap().map(|it| it.unwrap().path()) {
        // A running node deletes files, and its logs reserve space that holds nothing.
        let is_small = path.metadata().is_ok_and(|it| it.len() < 8 << 20);
        let bytes = if is_small { fs::read(&path).unwrap_or_default() } else { Vec::new() };
        if path.is_dir() {
            found.extend(files_with_reference(&path));
        } else if String::from_utf8_lossy(&bytes).contains(REFERENCE) {
            found.push(path.file_name().unwrap().to_string_lossy().into_owned());
        }
    }
    found
}

async fn own_findings(network: &Network, account: &str) -> Value {
    call(network, (BRAZIL, account), "aeo/changes", Value::Null).await["own_findings"].take()
}

pub(crate) async fn a_withholding_keeps_its_grounds_private(network: &Network) {
    let terms = "--types AEOS --roles exporter --from 2026-01-01";
    printed(network, &format!("aeo certify duns {FIRM} UY-431 {terms} --consent"));
    let parties = "--party uy-dna --party br-rfb";
    printed(network, &format!("--account supervisor aeo mra propose sur {parties} {terms}"));
    let accept = format!("{SUPERVISOR} aeo mra accept sur");
    let accepted = async || run(network, &words(&accept)).status.success().then_some(());
    eventually("the acceptance", PATIENCE, accepted).await;
    let result = filed(network, BRAZIL, &seizure("OWN-1", FIRM, "BR")).await;
    let other = filed(network, BRAZIL, &seizure("OWN-2", "804700999", "BR")).await;

    let listed = async || own_findings(network, "supervisor").await.get(0).cloned();
    let notice = eventually("the own finding", PATIENCE, listed).await;
    assert_eq!(
        [&notice["id"], &notice["operators"][0]["authorization"]["number"]],
        [&result, "UY-431"]
    );
    assert_eq!(own_findings(network, "officer").await, json!([]));

    let withhold = |result: &str| {
        format!(
            "{SUPERVISOR} aeo withhold UY-431 --reason criminal-procedure --reference {REFERENCE} --result {result}"
        )
    };
    assert_fails(network, &words(&withhold(&other)), 1, &["does not name this operator's firm"]);
    printed(network, &withhold(&result));
    assert_eq!(own_findings(network, "supervisor").await, json!([]));
    let own = printed(network, "--at br-rfb aeo withholdings");
    assert!([REFERENCE, "criminal-procedure", &result].iter().all(|it| own.contains(it)), "{own}");
    for list in ["list --mra sur", "find UY-431"] {
        let text = printed(network, &format!("--at br-rfb aeo {list}"));
        assert!(text.contains("valid, BENEFITS WITHHELD"), "{text}");
    }
    let exported = cli(network, &words("--at br-rfb aeo export --member uy-dna"));
    assert!(exported["withheld_since"].is_string(), "{exported}");

    let proof = network.root().join("trader.precinto");
    let show = format!("aeo show duns {FIRM} --linearizable --proof {}", proof.display());
    let written = run(network, &words(&show));
    assert!(!String::from_utf8_lossy(&written.stderr).contains("warning"), "{written:?}");
    let verified = printed(network, &format!("verify {}", proof.display()));
    let listed = printed(network, "aeo withholdings");
    for (text, expected) in
        [(verified, "grounds not published"), (listed, "grounds private or erased")]
    {
        assert!(text.contains(expected), "{text}");
        let secrets = [REFERENCE, "criminal-procedure", "examination", &result];
        assert!(!secrets.iter().any(|it| text.contains(it)), "{text}");
    }
    assert_eq!(files_with_reference(&network.directory()), ["grounds.json"]);

    // The ledger refuses a second withholding, and the client does not wait for that.
    let again = json!({ "number": "UY-431", "class": "security", "reference": "REFUSED-1" });
    call(network, (BRAZIL, "supervisor"), "aeo/withholdings", again).await;
    let file = network.node(BRAZIL).directory().join("saved/member/grounds.json");
    let is_discarded =
        async || (!fs::read_to_string(&file).unwrap().contains("REFUSED-1")).then_some(());
    eventually("the erasure of the refused grounds", PATIENCE, is_discarded).await;

    the_firms_request_lists_the_entries(network);
    a_request_finds_grounds_and_watch_lists(network);
    printed(network, &format!("{SUPERVISOR} aeo erase-grounds UY-431"));
    assert_eq!(files_with_reference(&network.directory()), [""; 0]);
    let checked = cli(network, &words("--at br-rfb aeo check --entry UY-431"));
    let row = &checked["rows"][0];
    assert_eq!([&row["reason"], &row["withheld"]["grounds"]], ["withheld", "unavailable"]);
}

fn the_firms_request_lists_the_entries(network: &Network) {
    let file = network.root().join("answer.csv");
    let answer = |options: &[&str]| {
        let identifier = format!("duns {FIRM}");
        let search = ["record", "mentions", "--identifier", &identifier, "--output"];
        let found = cli(
            network,
            &[&words(SUPERVISOR)[..], &search, &[file.to_str().unwrap()], options].concat(),
        );
        (found, fs::read_to_string(&file).unwrap())
    };
    let (found, text) = answer(&[]);
    let entry = |it: &Value| {
        format!("{} {} {} {}", it["kind"], it["member"], it["number"], it["erasable_grounds"])
            .replace('"', "")
    };
    let mut entries = Vec::from_iter(found["ledger"].as_array().unwrap().iter().map(entry));
    entries.sort();
    let expected = [
        "authorization br-rfb R-1 false",
        "authorization uy-dna UY-431 false",
        "withholding br-rfb UY-431 true",
    ];
    assert_eq!(entries, expected);
    let has = |text: &str, words: &[&str]| {
        text.lines().any(|line| words.iter().all(|it| line.contains(it)))
    };
    assert!(
        has(&text, &["withholding", "UY-431", "decision"]) && has(&text, &["R-1", "suspend"]),
        "{text}"
    );
    assert!(!text.contains(REFERENCE) && !has(&text, &["authorization", "UY-431"]), "{text}");
    let (_, text) = answer(&["--include-selection", "--include-owner", "uy-dna"]);
    assert!(
        has(&text, &["private", REFERENCE]) && has(&text, &["authorization", "UY-431", "certify"]),
        "{text}"
    );
}

fn a_request_finds_grounds_and_watch_lists(network: &Network) {
    let search = |terms: &[&str]| {
        cli(network, &[&words(SUPERVISOR)[..], &["record", "mentions"], terms].concat())
    };
    let grounds = &search(&[REFERENCE])["grounds"][0];
    assert_eq!([&grounds["number"], &grounds["reference"]], ["UY-431", REFERENCE]);
    let watched = "duns 804700777";
    cli(network, &["--at", "br-rfb", "aeo", "watch", "add", watched]);
    let list = &search(&["--identifier", watched])["watch_lists"][0];
    assert_eq!([&list["account"], &list["identifiers"][0]], ["officer", watched]);
}
