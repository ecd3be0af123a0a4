//! Private records on a node whose disk fills up, or that is restored from an old copy.

use std::{fs, path::Path, process::Command};

use precinto_client::{CHUNK_BYTES, Client, ClientError, types::Deliveries};
use precinto_cluster_tests::{
    LEARNER, NODES, Network, PATIENCE, VOTERS, WAIT, can_make_small_disks, eventually,
};
use precinto_protocol::hash::sha256;

use crate::{
    disk::{DISK_MIB, RESERVE, fill},
    exchange::{TYPE, agreement, arrived, file, file_images, finding},
};

/// Chunks of an image.
const CHUNKS: u32 = 40;

/// Number of chunks that the partner has when its disk fills up.
const FETCHED: u32 = 10;

/// Returns the owner's delivery counts for br-rfb.
async fn with_brazil(owner: &Client) -> Deliveries {
    let partners = owner.exchange().await.unwrap().partners;
    partners.into_iter().find(|it| it.member == "br-rfb").unwrap().total
}

/// Waits until br-rfb has acknowledged `records` records, and none is pending.
async fn all_given(owner: &Client, records: u64) {
    eventually("nothing is outstanding", PATIENCE, async || {
        let partner = with_brazil(owner).await;
        ((partner.given, partner.owed) == (records, 0)).then_some(())
    })
    .await;
}

#[tokio::test]
async fn what_a_full_disk_interrupts_at_the_receiver_is_outstanding_until_there_is_room() {
    if !can_make_small_disks() {
        return precinto_cluster_tests::skip(
            "setbacks::full_receiver",
            "users cannot mount a tmpfs with unshare",
        );
    }
    let mut network = Network::make().await;
    network.use_small_disk(2, DISK_MIB);
    network.node(2).configure(RESERVE.0, RESERVE.1);
    network.boot_all().await;
    let [chief, partners_chief] = [1, 2].map(|node| network.node(node).client("supervisor"));
    let mut agreement = agreement();
    let mut images = agreement.terms.shares[0].clone();
    images.record_type = "reference-data".into();
    images.withheld.clear();
    agreement.terms.shares.push(images);
    chief.propose_agreement(&agreement, Some(WAIT)).await.unwrap();
    partners_chief.change_agreement("drugs", "sign", Some(WAIT)).await.unwrap();
    let [owner, partner] = [1, 2].map(|node| network.client(node));
    let images = [1_u8, 2].map(|seed| vec![seed; CHUNKS as usize * CHUNK_BYTES]);
    let id = file_images(&owner, &images).await;
    let record = async || partner.record("reference-data", &id, Some("uy-dna")).await.ok()?.record;
    eventually("the record at the partner's", PATIENCE, record).await;
    all_given(&owner, 1).await;

    let digest = sha256(&[&images[0]]);
    let chunk = |index| partner.chunk("reference-data", &id, "uy-dna", (&digest, index));
    // Retry, because during an election the owner cannot confirm the agreement and delivers no
    // chunk.
    let next = async |index| {
        eventually("the next chunk", PATIENCE, async || chunk(index).await.ok()).await
    };
    let mut image = Vec::new();
    for index in 0..FETCHED {
        image.extend(next(index).await);
    }
    let filler = network.node(2).data_in_use().join("filler");
    let filled = filler.clone();
    tokio::task::spawn_blocking(move || fill(&filled)).await.unwrap();
    let refused = chunk(FETCHED).await.unwrap_err();
    let ClientError::Problem(problem) = &refused else { panic!("{refused:?}") };
    assert_eq!((&problem.code[..], problem.retryable), ("disk-full", true), "{problem:?}");
    let told = async || partner.readiness().await.ok()?.disk_full.then_some(());
    eventually("the node says that its disk is full", PATIENCE, told).await;
    file(&owner, finding("A-1", "Routine.")).await;
    let owed = async || {
        let partner = with_brazil(&owner).await;
        (partner.owed == 1 && partner.owed_since_ms.is_some()).then_some(())
    };
    eventually("the finding is outstanding", PATIENCE, owed).await;

    fs::remove_file(&filler).unwrap();
    for index in FETCHED..CHUNKS {
        image.extend(next(index).await);
    }
    assert!(image == images[0]);
    arrived(&partner, "A-1").await;
    all_given(&owner, 2).await;
    assert!(network.runs(2), "it never ended");
}

/// Copies a directory as it is.
pub(crate) fn copy(from: &Path, to: &Path) {
    assert!(Command::new("cp").arg("-a").args([from, to]).status().unwrap().success());
}

#[tokio::test]
async fn a_node_that_is_set_back_shows_nothing_that_was_taken_back_since_and_destroys_it_again() {
    let mut network = Network::start().await;
    let [chief, partners_chief] = [1, LEARNER].map(|node| network.node(node).client("supervisor"));
    let mut agreement = agreement();
    agreement.parties = [1, LEARNER].map(|node| network.member(node).to_owned()).into();
    agreement.parties.sort_unstable();
    chief.propose_agreement(&agreement, Some(WAIT)).await.unwrap();
    partners_chief.change_agreement("drugs", "sign", Some(WAIT)).await.unwrap();
    let [owner, partner] = [1, LEARNER].map(|node| network.client(node));
    let id = file(&owner, finding("A-1", "Told by an informant.")).await;
    arrived(&partner, "A-1").await;

    let place = network.node(LEARNER).directory().to_owned();
    let backup = network.root().join("backup");
    network.kill(LEARNER);
    copy(&place, &backup);
    network.boot(LEARNER);
    network.ready(&[LEARNER]).await;
    chief.withdraw_record(TYPE, &id, "rights", Some(WAIT)).await.unwrap();
    let declared_after = async |before_ms: u64| {
        let declared = async || {
            let holders = owner.holders(TYPE, &id).await.ok()?.holders;
            holders.into_iter().find_map(|it| it.destroyed_ms.filter(|at_ms| *at_ms > before_ms))
        };
        eventually("a declaration of destruction", PATIENCE, declared).await
    };
    let mut declared_ms = declared_after(0).await;

    // First restore the whole node, and then only its vault.
    for part in ["", "vault"] {
        network.kill(LEARNER);
        fs::remove_dir_all(place.join(part)).unwrap();
        copy(&backup.join(part), &place.join(part));
        // Stop the voters, so that the learner cannot catch up.
        VOTERS.iter().for_each(|id| network.kill(*id));
        network.boot(LEARNER);
        let asked = async || match partner.record(TYPE, &id, Some("uy-dna")).await {
            Ok(shown) => panic!("{shown:?}"),
            Err(error) => (error.code() == Some("not-caught-up")).then_some(()),
        };
        eventually("it knows that it cannot know", PATIENCE, asked).await;
        VOTERS.iter().for_each(|id| network.boot(*id));
        network.ready(&NODES).await;
        let shown = async || partner.record(TYPE, &id, Some("uy-dna")).await.ok();
        let shown = eventually("what is left", PATIENCE, shown).await;
        assert!(
            shown.record.is_none() && shown.withdrawn.as_deref() == Some("rights"),
            "{shown:?}"
        );
        declared_ms = declared_after(declared_ms).await;
    }

    // With another vault's key, the node reports the mismatch and does not start.
    network.kill(LEARNER);
    let key = place.join("keys/vault.key");
    fs::write(&key, "07".repeat(32)).unwrap();
    network.boot(LEARNER);
    assert!(!network.ended(LEARNER).await.success());
    assert!(network.node(LEARNER).log().contains("the vault is encrypted with a different key"));
}
