//! An administration loses its only node, then its vault, then its keys.

use std::fs;

use precinto_client::{CHUNK_BYTES, Client, ClientError, types::BatchMode};
use precinto_cluster_tests::{LEARNER, Network, PATIENCE, WAIT, eventually};
use precinto_protocol::hash::sha256;
use serde_json::json;

use crate::{
    commands::{json, run},
    exchange::{TYPE, arrived, file, file_scan, finding},
    fsck::{fsck, report},
};

const SCAN: &str = "reference-data";
const OWNER: &str = "cl-sna";
const NEW: u64 = 5;

/// Runs a command that must succeed, and returns its notices.
fn precinto(network: &Network, line: &str) -> String {
    let output = run(network, &line.split_whitespace().collect::<Vec<_>>());
    let errors = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.success(), "{line}: {errors}");
    errors
}

async fn share(network: &Network, node: u64, terms: &str) {
    let partner = network.member(node);
    precinto(
        network,
        &format!(
            "--at {OWNER} --account supervisor agreement propose {partner} --party {OWNER} --party {partner} {terms} \
         --purpose risk-model-training --from 2026-01-01"
        ),
    );
    let chief = network.node(node).client("supervisor");
    let sign = async || chief.change_agreement(partner, "sign", Some(WAIT)).await.ok();
    eventually("the partner signs", PATIENCE, sign).await;
}

async fn document(client: &Client, (record_type, id, version): (&str, &str, u32)) -> String {
    let read =
        async || client.record_version(record_type, id, Some(OWNER), version).await.ok()?.record;
    eventually("the document", PATIENCE, read).await.get().into()
}

async fn read(client: &Client, scan: &str, image: &[u8]) -> Result<Vec<u8>, ClientError> {
    let digest = sha256(&[image]);
    let first = client.chunk(SCAN, scan, OWNER, (&digest, 0)).await?;
    Ok([first, client.chunk(SCAN, scan, OWNER, (&digest, 1)).await?].concat())
}

async fn await_losses(client: &Client, id: &str) {
    eventually("the lost record is reported, and no other", PATIENCE, async || {
        let status = client.exchange_report().await.ok()?;
        let lost = status.lost.iter().flat_map(|it| &it.records).map(|it| &*it.id);
        (status.recovery.is_none() && lost.eq([id])).then_some(())
    })
    .await;
}

#[tokio::test]
async fn partners_return_what_they_hold_in_full_and_references_keep_their_ids() {
    let mut network = Network::start().await;
    share(&network, 1, "--share control-result --share reference-data").await;
    let [owner, partner] = [LEARNER, 1].map(|it| network.client(it));
    let chief = network.node(LEARNER).client("supervisor");
    let images = [1_u8, 3].map(|seed| [seed, seed + 1].map(|it| vec![it; CHUNK_BYTES + 1]));
    let early = file(&owner, finding("EARLY", "Before the backup.")).await;
    let old_scan = file_scan(&owner, Some("S-1"), &images[0]).await;
    let old = network.node(LEARNER).directory().to_owned();
    let backup = network.root().join("backup");
    precinto(&network, &format!("node backup {} --to {}", old.display(), backup.display()));

    let late = file(&owner, finding("LATE", "Después de la copia.")).await;
    arrived(&partner, "LATE").await;
    file(&owner, finding("LATE", "Corregido.")).await;
    let erased = file(&owner, finding("ERASED", "Told by an informant.")).await;
    arrived(&partner, "ERASED").await;
    let scan = file_scan(&owner, Some("S-2"), &images[1]).await;
    let mut shared = Vec::new();
    for version in [
        (TYPE, &*early, 1),
        (TYPE, &late, 1),
        (TYPE, &late, 2),
        (SCAN, &old_scan, 1),
        (SCAN, &scan, 1),
    ] {
        document(&partner, version).await;
        shared.push((version, document(&owner, version).await));
    }
    let [viewed, unviewed] = &images[1];
    read(&partner, &scan, viewed).await.unwrap();
    // The second partner gets all records after the backup, and is the only one to get the last.
    chief.change_agreement("uy-dna", "suspend", Some(WAIT)).await.unwrap();
    share(&network, 2, "--share control-result --withhold /author").await;
    let lost = file(&owner, finding("LOST", "Nobody has this field.")).await;
    for reference in ["EARLY", "ERASED", "LOST"] {
        arrived(&network.client(2), reference).await;
    }
    network.kill(1);
    network.leader_among(&[2, 3]).await;
    chief.withdraw_record(TYPE, &erased, "rights", Some(WAIT)).await.unwrap();

    network.kill(LEARNER);
    fs::remove_dir_all(&old).unwrap();
    let new = old.with_file_name(NEW.to_string());
    precinto(
        &network,
        &format!("node restore {} --to {} --node {NEW}", backup.display(), new.display()),
    );
    let admin = network.directory().join("members/cl-sna/admin.key");
    precinto(
        &network,
        &format!(
            "--at 2 node replace --force --request {}/replace-node.cbor --admin-key {}",
            new.display(),
            admin.display()
        ),
    );
    network.adopt(NEW, new.clone());
    network.boot(NEW);
    let owner = network.client(NEW);
    let waiting = eventually("the node waits for the partner", PATIENCE, async || {
        let status = owner.exchange_report().await.ok()?;
        status.recovery.filter(|it| it.awaited == [1]).map(|it| (it.missing, status.lost))
    });
    assert_eq!(waiting.await, (3, Vec::new()));
    let unseen = owner
        .file_records(TYPE, &[finding("LATE", "Corregido.")], BatchMode::Strict, Some(WAIT))
        .await;
    assert!(format!("{unseen:?}").contains("not-caught-up"), "{unseen:?}");
    network.boot(1);
    await_losses(&owner, &lost).await;
    for (version, text) in &shared {
        assert_eq!(document(&owner, *version).await, *text);
    }
    let copy = new.join("vault/files").join(sha256(&[viewed]).to_hex());
    eventually("the file returns unrequested", PATIENCE, async || copy.exists().then_some(()))
        .await;
    for (scan, image) in [(&scan, viewed), (&old_scan, &images[0][1])] {
        assert!(read(&owner, scan, image).await.unwrap() == *image);
    }
    assert!(owner.record_version(TYPE, &erased, None, 1).await.unwrap().record.is_none());
    for (id, is_erased) in [(&early, false), (&erased, true)] {
        eventually("both holders are known", PATIENCE, async || {
            let holders = owner.holders(TYPE, id).await.ok()?.holders;
            holders
                .iter()
                .map(|it| (it.node, it.destroyed_ms.is_some()))
                .eq([(2, is_erased), (1, is_erased)])
                .then_some(())
        })
        .await;
    }

    // The lost record blocks neither the owner nor a partner.
    let chief = network.node(NEW).client("supervisor");
    chief.change_agreement("uy-dna", "resume", Some(WAIT)).await.unwrap();
    await_losses(&partner, &lost).await;
    for (at, client) in [("5", &owner), ("1", &partner)] {
        let notices = precinto(&network, &format!("--at {at} record find {TYPE} --export"));
        assert!(notices.contains("Records that cl-sna has lost: 1"), "{notices}");
        let shown = json(&network, &["--at", at, "record", "show", TYPE, &lost, "--member", OWNER]);
        assert_eq!(shown["lost"], true);
        assert_eq!(read(client, &scan, unviewed).await.unwrap_err().code(), Some("file-lost"));
    }
    assert_eq!(owner.exchange_report().await.unwrap().lost_files.unwrap().records[0].id, scan);

    // Backups of this vault report the missing records, and do not delete the predecessor's
    // backups.
    let place = network.root().join("backups");
    fs::create_dir(&place).unwrap();
    fs::write(place.join("node-4-20200101T000000Z.backup"), "").unwrap();
    let backup =
        format!("node backup {} --ledger --into {} --keep 1", new.display(), place.display());
    let lacking = run(&network, &backup.split(' ').collect::<Vec<_>>());
    let errors = String::from_utf8(lacking.stderr).unwrap();
    assert!(!lacking.status.success() && errors.contains("channel main lists: 1"), "{errors}");
    assert_eq!(fs::read_dir(&place).unwrap().count(), 2);

    // Without the vault and the id keys, the node recognizes the references of the records that
    // return.
    let id_keys = fs::read(new.join("keys/record-ids.key")).unwrap();
    network.node(NEW).client("admin").rotate_vault_key().await.unwrap();
    network.kill(NEW);
    fs::remove_dir_all(new.join("vault")).unwrap();
    fs::remove_file(new.join("keys/record-ids.key")).unwrap();
    network.boot(NEW);
    await_losses(&owner, &lost).await;
    assert_eq!(file(&owner, finding("LATE", "Otra vez.")).await, late);
    // The vault is deleted again below, and this version can return only from the partner.
    document(&partner, (TYPE, &late, 3)).await;
    let second = file(&owner, finding("LOST", "From the national system.")).await;
    assert_ne!(second, lost);

    // With the copy of the id keys, the node knows that the reference exists twice.
    network.kill(NEW);
    fs::write(new.join("keys/record-ids.key"), id_keys).unwrap();
    network.boot(NEW);
    network.ready(&[NEW]).await;
    let again = [finding("LOST", "Corrected.")];
    let refused = owner.file_records(TYPE, &again, BatchMode::Strict, Some(WAIT)).await;
    assert!(format!("{refused:?}").contains("duplicate-reference"), "{refused:?}");
    network.terminate(NEW);
    network.ended(NEW).await;
    let checked = report(&fsck(&network, NEW, &["--json"]));
    let mut found: Vec<_> = checked["findings"]
        .as_array()
        .unwrap()
        .iter()
        .map(|it| [&it["code"], &it["key"]])
        .collect();
    found.sort_by_key(|it| it[0].as_str());
    assert_eq!(json!(found), json!([["duplicate-reference", second], ["missing", lost]]));

    // That copy also outlasts the vault, and filing a lost record again ends the loss.
    fs::remove_dir_all(new.join("vault")).unwrap();
    network.boot(NEW);
    network.ready(&[NEW]).await;
    chief.withdraw_record(TYPE, &second, "mistake", Some(WAIT)).await.unwrap();
    await_losses(&owner, &lost).await;
    assert_eq!(file(&owner, finding("LOST", "Corrected.")).await, lost);
    let ended = async || partner.exchange_report().await.ok()?.lost.is_empty().then_some(());
    eventually("the end of the loss", PATIENCE, ended).await;
    crate::absence::whole_history(&network, NEW).await;
    precinto(&network, &backup);
    assert_eq!(fs::read_dir(&place).unwrap().count(), 1, "a whole backup replaces the others");
}
