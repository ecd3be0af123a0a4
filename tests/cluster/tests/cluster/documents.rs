//! Follows trade documents from their issue to the border, using the CLI.

use std::fs;

use precinto_cluster_tests::{NODES, Network, PATIENCE, eventually};
use precinto_protocol::{aeo::Date, hash::sha256};
use serde_json::{Value, json};

use crate::commands::{assert_fails, json, run};

const CERTIFICATE: &str =
    include_str!("../../../../schemas/records/document/examples/good/certificate-of-origin.json");

/// Writes a file in the test's directory, and returns its path.
pub(crate) fn file(network: &Network, name: &str, content: &str) -> String {
    let path = network.root().join(name);
    fs::write(&path, content).unwrap();
    path.to_str().unwrap().into()
}

/// Creates a trader's key. Returns the key file's path and the public key.
fn key(network: &Network, name: &str) -> (String, String) {
    let path = network.root().join(name).to_str().unwrap().to_owned();
    let made = json(network, &["document", "key", "new", &path]);
    (path, made["public_key"].as_str().unwrap().into())
}

#[tokio::test]
async fn a_bill_of_lading_has_one_holder_and_is_proven_without_any_node() {
    let mut network = Network::start().await;
    let bill = file(&network, "bill.txt", "Bill of lading MSCUUY123456, 20 t of rice");
    let ([shipper, bank, buyer], buyer_public) = {
        let shipper = key(&network, "shipper.key");
        let bank = key(&network, "bank.key");
        let buyer = key(&network, "buyer.key");
        ([shipper.0, bank.0, buyer.0], buyer.1)
    };
    assert_fails(&network, &["document", "verify", &bill, "--check"], 5, &[]);
    let issue = ["document", "issue", &bill, "--kind", "bill-of-lading", "--from", "2026-01-01"];
    json(&network, &[&issue[..], &["--holder-key", &shipper]].concat());
    assert_fails(&network, &issue, 1, &["[document-exists]"]);

    // Transfer to the bank with both keys in one command. Then transfer to the buyer with an offer,
    // at another member's node.
    let to_bank = ["document", "transfer", &bill, "--key", &shipper, "--to-key", &bank];
    json(&network, &to_bank);
    let offer =
        json(&network, &["document", "offer", &bill, "--key", &bank, "--to", &buyer_public]);
    let offer = file(&network, "offer.json", &offer.to_string());
    let accept = ["--at", "br-rfb", "document", "accept", &bill, "--offer", &offer, "--key"];
    assert_fails(&network, &[&accept[..], &[&shipper]].concat(), 1, &["to another key"]);
    json(&network, &[&accept[..], &[&buyer]].concat());
    assert_fails(&network, &to_bank, 4, &["[not-the-holder]"]);
    assert_fails(&network, &[&accept[..], &[&buyer]].concat(), 1, &["[stale-transfer]"]);

    let verify = ["document", "verify", &bill, "--check", "--linearizable"];
    let known = json(&network, &verify);
    assert_eq!(
        (&known["title"]["holder"], &known["title"]["number"]),
        (&buyer_public.as_str().into(), &2.into())
    );

    let past = json(&network, &[&verify[..], &["--effective", "2026-01-01"]].concat());
    assert_eq!(
        (&past["title"]["number"], &past["later_holder"]),
        (&0.into(), &buyer_public.as_str().into())
    );

    let proof = network.root().join("bill.precinto").to_str().unwrap().to_owned();
    let proven = [&verify[..], &["--proof", &proof]].concat();
    // Until members have signed the last hand-over, an older state is proven.
    eventually("a proof", PATIENCE, async || {
        let is_written = run(&network, &proven).status.success();
        let proves = is_written.then(|| json(&network, &["verify", &proof]))?;
        proves["proves"][0]["changes"][2].is_object().then_some(())
    })
    .await;
    for node in NODES {
        network.kill(node);
    }
    let shown = json(&network, &["verify", &proof, "--document", &bill, "--check"]);
    let shown = &shown["proves"][0];
    assert_eq!((&shown["standing"], &shown["issuer"]), (&"valid".into(), &"uy-dna".into()));
    assert_eq!(shown["changes"][2]["holder"], buyer_public.as_str());
    let forged = file(&network, "forged.txt", "Bill of lading MSCUUY123456, 90 t of rice");
    assert_fails(&network, &["verify", &proof, "--document", &forged], 1, &["[another-document]"]);
}

#[tokio::test]
async fn goods_under_a_carnet_come_back_only_after_they_left() {
    let network = Network::start_voters().await;
    let carnet = file(&network, "carnet.txt", "ATA carnet UY/2026/17: 3 cameras, 1 drone");
    let issue = ["document", "issue", &carnet, "--kind", "ata-carnet", "--items", "3,1"];
    json(&network, &[&issue[..], &["--from", "2026-01-01", "--until", "2026-11-30"]].concat());
    let cross = |member: &'static str, movement: &'static str, day: &'static str| {
        ["--at", member, "document", "move", &carnet, movement, "--day", day, "--goods", "1:2"]
    };
    let back = cross("uy-dna", "re-import", "2026-02-01");
    assert_fails(&network, &back, 1, &["[re-import-before-export]"]);
    json(&network, &cross("uy-dna", "export", "2026-02-01"));
    json(&network, &cross("br-rfb", "import", "2026-02-02"));
    assert_fails(&network, &cross("br-rfb", "import", "2026-02-02"), 1, &["[movement-repeated]"]);

    let known = json(&network, &["document", "verify", &carnet, "--linearizable"]);
    let abroad = known["goods"].as_array().unwrap().iter().find(|it| it["place"] == "br-rfb");
    assert_eq!(abroad.unwrap()["pieces"], serde_json::json!([2, 0]));

    let late = cross("br-rfb", "re-export", "2026-12-03");
    json(&network, &[&late[..], &["--voucher", "7"]].concat());
    let cancelled =
        json(&network, &["--at", "br-rfb", "document", "cancel-movement", &carnet, "3"]);
    let proof = prove(&network, &carnet, &cancelled).await;
    let now = json(&network, &["document", "verify", &carnet]);
    assert_eq!(now["goods"], known["goods"]);
    assert_eq!(json(&network, &["verify", &proof])["proves"][1]["movements"], now["movements"]);
    let line = "3. 2026-12-03 re-export at br-rfb: 2 of item 1; voucher 7; LATE: after the carnet's last day; CANCELLED";
    for command in [&["document", "verify", &carnet][..], &["verify", &proof]] {
        let text = String::from_utf8(run(&network, command).stdout).unwrap();
        assert!(text.contains(line), "{text}");
    }

    let returned = json(&network, &cross("uy-dna", "re-import", "2026-02-20"));
    let proof = prove(&network, &carnet, &returned).await;
    let now = json(&network, &["document", "verify", &carnet]);
    assert_eq!(now["goods"][1], json!({ "place": "br-rfb", "pieces": [0, 0] }));
    let missing = json!([{ "member": "br-rfb", "goods": [{ "item": 1, "pieces": 2 }] }]);
    assert_eq!(now["movements"][3]["missing_exits"], missing);
    assert_eq!(json(&network, &["verify", &proof])["proves"][1]["movements"], now["movements"]);
    for command in [&["document", "verify", &carnet][..], &["verify", &proof]] {
        let text = String::from_utf8(run(&network, command).stdout).unwrap();
        assert!(text.contains("NO EXIT recorded by br-rfb: 2 of item 1"), "{text}");
    }

    the_node_and_the_verifier_agree_on_random_histories(&network).await;
}

/// Writes a proof of a document that includes the transaction `last`, and returns its path.
async fn prove(network: &Network, document: &str, last: &Value) -> String {
    network.proves(1, last["id"].as_str().unwrap()).await;
    let proof = format!("{document}.precinto");
    json(network, &["document", "verify", document, "--proof", &proof]);
    proof
}

/// Compares the node, the offline verifier and a model. `PROPTEST_RNG_SEED` selects other histories
/// and times.
async fn the_node_and_the_verifier_agree_on_random_histories(network: &Network) {
    let seed = std::env::var("PROPTEST_RNG_SEED").unwrap_or_default();
    let mut state = sha256(&[seed.as_bytes()]);
    let mut below = |limit: u32| {
        state = sha256(&[state.as_bytes()]);
        u32::from(state.0[0]) % limit
    };
    let today = Date::of_ms(network.status(1).await.as_of.time_ms);
    let (holder, _) = key(network, "holder.key");
    for case in 0..8_usize {
        let name = format!("random-{case}");
        let path = file(network, &name, &name);
        let next = format!("{case:064}");
        let from = Date(today.0 - 4 + below(6));
        let until = Date(from.0 + below(8));
        let first = from.to_string();
        let last = until.to_string();
        let terms = ["--kind", "other", "--from", &first, "--until", &last];
        let replace = [&["issue", &next, "--replaces", &path][..], &terms].concat();
        let mut steps =
            vec![([&["issue", &path, "--holder-key", &holder][..], &terms].concat(), None)];
        for _ in 0..below(3) {
            steps.push((vec!["transfer", &path, "--key", &holder, "--to-key", &holder], None));
        }
        let surrender = (vec!["surrender", &path, "--key", &holder], Some("surrendered"));
        let reason = ["error", "fraud", "lost", "request"].get(case).copied();
        match (reason, case) {
            (Some("fraud"), _) => steps.extend([
                surrender,
                (replace, Some("replaced")),
                (vec!["revoke", &path, "--reason", "fraud"], Some("revoked")),
            ]),
            (Some(it), _) => steps.push((vec!["revoke", &path, "--reason", it], Some("revoked"))),
            (_, 4 | 5) => {}
            (_, 6) => steps.push(surrender),
            _ => steps.extend([surrender, (replace, Some("replaced"))]),
        }
        let mut changes = Vec::new();
        let mut done = Value::Null;
        for (command, status) in steps {
            done = json(network, &[&["document"][..], &command].concat());
            changes.push((done["time_ms"].as_u64().unwrap(), status));
        }
        let proof = prove(network, &path, &done).await;
        let ended_by = |at| changes.iter().rfind(|(time, _)| *time <= at).and_then(|it| it.1);
        for edge in changes.iter().map(|it| it.0).chain([from.start_ms(), until.end_ms()]) {
            let at = edge - 1 + u64::from(below(2));
            let expected = match ended_by(at) {
                _ if matches!(reason, Some("error" | "fraud")) => "revoked",
                Some(status) => status,
                None if at < from.start_ms() => "not-yet-valid",
                None if at >= until.end_ms() => "expired",
                None => "valid",
            };
            let time = at.to_string();
            let node = json(network, &["document", "verify", &path, "--date", &time]);
            let offline = json(network, &["verify", &proof, "--effective", &time]);
            let context = format!("seed {seed:?}: {first} to {last}, {changes:?}, at {at}");
            let later = ended_by(u64::MAX).filter(|it| *it != expected);
            for answer in [&node, &offline["proves"][0]] {
                let found = (answer["standing"].as_str(), answer["later_status"].as_str());
                assert_eq!(found, (Some(expected), later), "{context}: {answer}");
            }
        }
    }
}

#[tokio::test]
async fn what_a_document_says_goes_to_partners_as_agreed() {
    let network = Network::start_voters().await;
    let certificate = file(&network, "certificate.txt", "Certificate of origin CO-2026-5512");
    let issue = ["document", "issue", &certificate, "--kind", "certificate-of-origin"];
    json(&network, &[&issue[..], &["--from", "2026-02-10"]].concat());
    let attached = run(&network, &["record", "attach", &certificate]);
    let digest = String::from_utf8(attached.stdout).unwrap()[..64].to_owned();
    let mut says: Value = serde_json::from_str(CERTIFICATE).unwrap();
    says["file"] = json!({ "sha256": digest, "bytes": 34, "media_type": "text/plain" });
    let says = file(&network, "certificate.json", &says.to_string());
    let filed = json(&network, &["record", "file", "document", &says]);
    let id = filed["record"]["id"].as_str().unwrap();
    // Filing the same file again changes nothing, even if other issuers use the same number.
    assert_eq!(json(&network, &["record", "file", "document", &says])["unchanged"], 1);

    let listed = json(&network, &["document", "list", "arroz", "--standing", "valid"]);
    assert_eq!(listed["documents"][0]["document"], digest.as_str());
    let none = json(&network, &["document", "list", "--kind", "ata-carnet"]);
    assert_eq!(none["documents"], json!([]));

    let chief = ["--account", "supervisor", "agreement"];
    let terms = ["--party", "uy-dna", "--party", "br-rfb", "--share", "document", "--withhold"];
    let terms = [&terms[..], &["/items", "--purpose", "joint-operation", "--from", "2026-01-01"]];
    json(&network, &[&chief[..], &["propose", "origin"], terms[0], terms[1]].concat());
    json(&network, &[&["--at", "br-rfb"], &chief[..], &["sign", "origin"]].concat());
    let find = ["--at", "br-rfb", "record", "find", "document", "--reference", &digest];
    let found = async || json(&network, &find)["records"].as_array().unwrap().first().cloned();
    let found = eventually("what it says, in Brazil", PATIENCE, found).await;
    assert_eq!(found["public"]["facts"], json!({ "kind": "certificate-of-origin" }));
    assert_eq!(
        (&found["record"]["origin"], &found["record"]["items"]),
        (&"UY".into(), &Value::Null)
    );

    let folder = network.root().join("fetched").to_str().unwrap().to_owned();
    let fetch = ["--at", "br-rfb", "record", "fetch", "document", id, "--member", "uy-dna"];
    assert!(run(&network, &[&fetch[..], &["--to", &folder]].concat()).status.success());
    let fetched = network.root().join("fetched").join(&digest).with_extension("plain");
    assert_eq!(fs::read(fetched).unwrap(), fs::read(&certificate).unwrap());
}
