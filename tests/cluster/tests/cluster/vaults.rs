//! The vault under erasure, crashes and damage.

use std::fs;

use precinto_cluster_tests::{
    LEARNER, Network, PATIENCE, WAIT, eventually,
    vault::{Traces, database_files, flip_bit},
};
use precinto_protocol::hash::sha256;

use crate::{
    commands::{assert_fails, json},
    exchange::{TYPE, arrived, file, file_images, finding},
    fsck::{fsck, report},
};

async fn restart(network: &mut Network, node: u64) {
    network.kill(node);
    network.boot(node);
    network.ready(&[node]).await;
}

#[tokio::test]
async fn no_file_has_key_or_tokens_once_destruction_is_declared() {
    let mut network = Network::start().await;
    network.pool(TYPE, &[1, LEARNER]).await;
    let owner = network.client(1);
    let chief = network.node(1).client("supervisor");
    for is_killed in [false, true] {
        let reference = format!("A-{is_killed}");
        let id = file(&owner, finding(&reference, "Told by an informant.")).await;
        let commitment = arrived(&network.client(LEARNER), &reference).await.public.commitment;
        // The restart moves the key into a table file of its own.
        restart(&mut network, LEARNER).await;
        let directory = network.node(LEARNER).directory().to_owned();
        let traces =
            eventually("the traces", PATIENCE, async || Traces::read(&directory, &commitment))
                .await;
        assert!(!traces.found_in().is_empty());
        chief.withdraw_record(TYPE, &id, "rights", Some(WAIT)).await.unwrap();
        if is_killed {
            let deleted = format!("destroyed a record owner=\"uy-dna\" record={id}");
            let is_deleted = async || network.node(LEARNER).log().contains(&deleted).then_some(());
            eventually("the deletion, which precedes the wipe", PATIENCE, is_deleted).await;
            restart(&mut network, LEARNER).await;
        }
        let declared = async || owner.holders(TYPE, &id).await.ok()?.holders.pop()?.destroyed_ms;
        eventually("the declaration", PATIENCE, declared).await;
        assert!(traces.found_in().is_empty(), "{:?}", traces.found_in());
    }
}

#[tokio::test]
async fn a_damaged_vault_is_refused_and_what_it_lacks_is_named() {
    let mut network = Network::start().await;
    let client = network.client(LEARNER);
    let vault = network.node(LEARNER).directory().join("vault");
    let images = [vec![1; 100], vec![2; 100]];
    let scan = file_images(&client, &images).await;
    let digest = sha256(&[&images[0]]).to_hex();
    fs::remove_file(vault.join("files").join(&digest)).unwrap();
    let [out, image] =
        ["out", "image"].map(|it| network.root().join(it).to_str().unwrap().to_owned());
    let fetch = ["--at", "cl-sna", "record", "fetch", "reference-data", &scan, "--to", &out];
    assert_fails(&network, &fetch, 1, &[&digest, "[file-missing]"]);
    network.kill(LEARNER);
    let found = &report(&fsck(&network, LEARNER, &["--json"]))["findings"][0];
    assert_eq!([&found["code"], &found["severity"], &found["key"]], ["missing", "vault", &digest]);
    restart(&mut network, LEARNER).await;
    fs::write(&image, &images[0]).unwrap();
    let attached = json(&network, &["--at", "cl-sna", "record", "attach", &image]);
    assert_eq!(attached["files"][0]["sha256"], digest);
    assert_eq!(json(&network, &fetch)["files"].as_array().unwrap().len(), 2);

    let mut last = String::new();
    for number in 0..20 {
        last = file(&client, finding(&format!("A-{number}"), "Routine.")).await;
    }
    network.kill(LEARNER);
    assert!(fsck(&network, LEARNER, &[]).status.success());
    let wal = database_files(&vault)
        .into_iter()
        .rfind(|it| it.extension().is_some_and(|it| it == "log"))
        .unwrap();
    flip_bit(&wal, 4 * fs::read(&wal).unwrap().len());
    network.boot(LEARNER);
    assert!(!network.ended(LEARNER).await.success());
    assert!(network.node(LEARNER).log().contains("is damaged: run `precinto fsck`"));
    assert_eq!(
        report(&fsck(&network, LEARNER, &["--json"]))["findings"][0]["code"],
        "store-unreadable"
    );

    let repaired = fsck(&network, LEARNER, &["--json", "--repair", "--yes"]);
    let lost = report(&repaired)["findings"].as_array().unwrap().clone();
    assert_eq!(repaired.status.code(), Some(1));
    assert!((5..15).contains(&lost.len()) && lost.iter().any(|it| it["key"] == last), "{lost:?}");
    restart(&mut network, LEARNER).await;
    let alarm = async || {
        let metrics = network.node(LEARNER).metrics().await;
        let missing = metrics.get("precinto_vault_defects{kind=\"missing\"}")?;
        (missing == lost.len() as f64)
            .then(|| metrics.value("precinto_alarms_total{kind=\"vault\"}"))
    };
    assert_eq!(eventually("the count of missing records", PATIENCE, alarm).await, 1.0);
}
