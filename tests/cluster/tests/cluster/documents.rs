//! Documents from their issue to the border, by the commands of those who have them.

use std::fs;

use precinto_cluster_tests::{NODES, Network, PATIENCE, eventually};
use serde_json::{Value, json};

use crate::commands::{assert_fails, json, run};

const CERTIFICATE: &str =
    include_str!("../../../../schemas/records/document/examples/good/certificate-of-origin.json");

/// Writes a file beside the network; its path.
pub(crate) fn file(network: &Network, name: &str, content: &str) -> String {
    let path = network.root().join(name);
    fs::write(&path, content).unwrap();
    path.to_str().unwrap().into()
}

/// Makes a trader's key: its file, and the public key.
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
        let (shipper, bank, buyer) =
            (key(&network, "shipper.key"), key(&network, "bank.key"), key(&network, "buyer.key"));
        ([shipper.0, bank.0, buyer.0], buyer.1)
    };
    assert_fails(&network, &["document", "verify", &bill, "--check"], 5, &[]);
    let issue = ["document", "issue", &bill, "--kind", "bill-of-lading", "--from", "2026-01-01"];
    json(&network, &[&issue[..], &["--holder-key", &shipper]].concat());
    assert_fails(&network, &issue, 1, &["[document-exists]"]);

    // To the bank, both keys in one place; to the buyer by an offer, at another member's node.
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
    let network = Network::start().await;
    let carnet = file(&network, "carnet.txt", "ATA carnet UY/2026/17: 3 cameras, 1 drone");
    let issue = ["document", "issue", &carnet, "--kind", "ata-carnet", "--items", "3,1"];
    json(&network, &[&issue[..], &["--from", "2026-01-01", "--until", "2026-12-31"]].concat());
    let cross = |member: &'static str, movement: &'static str, day: &'static str| {
        ["--at", member, "document", "move", &carnet, movement, "--day", day, "--goods", "1:2"]
    };
    let back = cross("uy-dna", "re-import", "2026-02-01");
    assert_fails(&network, &back, 1, &["[re-import-before-export]"]);
    json(&network, &cross("uy-dna", "export", "2026-02-01"));
    json(&network, &cross("br-rfb", "import", "2026-02-02"));
    assert_fails(&network, &cross("br-rfb", "import", "2026-02-02"), 1, &["[import-"]);

    let known = json(&network, &["document", "verify", &carnet, "--linearizable"]);
    let abroad = known["goods"].as_array().unwrap().iter().find(|it| it["place"] == "br-rfb");
    assert_eq!(abroad.unwrap()["pieces"], serde_json::json!([2, 0]));
}

#[tokio::test]
async fn what_a_document_says_goes_to_partners_as_agreed() {
    let network = Network::start().await;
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
    // The same file again is the same record, whatever number other bodies give to theirs.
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
