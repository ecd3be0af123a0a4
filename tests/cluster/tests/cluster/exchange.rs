//! Records are delivered to partners, and later erased there.

use std::{fs, sync::LazyLock, time::Duration};

use futures::StreamExt;
use precinto_client::{
    CHUNK_BYTES, Client, ClientError, EventFilter,
    types::{BatchMode, CertifyRequest, KeptRecord, NewAgreement, RecordFilter, Share},
};
use precinto_cluster_tests::{
    NODES, Network, PATIENCE, WAIT, can_make_small_disks, eventually, now_ms, terms,
};
use precinto_protocol::{
    aeo::{DAY_MS, Date},
    hash::sha256,
};
use serde_json::{Value, value::RawValue};
use tokio::time::timeout;

use crate::{
    commands::assert_fails,
    disk::{DISK_MIB, RESERVE},
};

pub(crate) const TYPE: &str = "control-result";
pub(crate) const COCAINE: &str =
    include_str!("../../../../schemas/records/control-result/examples/good/cocaine-in-reefer.json");

const IMAGES: &str =
    include_str!("../../../../schemas/records/reference-data/examples/good/drugs-in-bananas.json");

const EXPORTER: &str = include_str!("../../../../schemas/records/aeo/examples/good/exporter.json");

/// The month of [`recent_cocaine`], which lies entirely in the past.
pub(crate) static RECENT_MONTH: LazyLock<String> =
    LazyLock::new(|| Date::of_ms(now_ms() - 40 * DAY_MS).to_string()[..7].into());

/// Returns [`COCAINE`] with a control that is still news.
pub(crate) fn recent_cocaine() -> Value {
    serde_json::from_str(&COCAINE.replace("2026-03", &RECENT_MONTH)).unwrap()
}

/// The finding under another reference, so that it is another record.
pub(crate) fn finding(reference: &str, remarks: &str) -> Box<RawValue> {
    let mut record: Value = serde_json::from_str(COCAINE).unwrap();
    record["reference"] = reference.into();
    record["author"]["remarks"] = remarks.into();
    RawValue::from_string(record.to_string()).unwrap()
}

/// Lines of the longest declaration.
const LINES: usize = 999;

/// Returns a finding with so many goods that its fields and their proofs exceed one message between
/// nodes.
fn long_finding(reference: &str) -> Box<RawValue> {
    let mut record: Value = serde_json::from_str(finding(reference, "Routine.").get()).unwrap();
    let mut line = record["lines"][0].clone();
    line["description"] = "Fresh bananas, Cavendish, in cartons of 18 kg. ".repeat(6).trim().into();
    let numbered = |number: usize| {
        line["line"] = number.into();
        line.clone()
    };
    record["lines"] = (1..=LINES).map(numbered).collect();
    RawValue::from_string(record.to_string()).unwrap()
}

/// Files a document, and returns the record's id.
pub(crate) async fn file(client: &Client, document: Box<RawValue>) -> String {
    let filed = client.file_records(TYPE, &[document], BatchMode::Strict, Some(WAIT)).await;
    let filing = filed.unwrap().results.remove(0);
    assert_eq!(filing.outcome, "filed", "{filing:?}");
    filing.id.unwrap()
}

/// Stores images, files the record that lists them, and returns the record's id.
pub(crate) async fn file_images(owner: &Client, images: &[Vec<u8>; 2]) -> String {
    file_scan(owner, None, images).await
}

/// Like [`file_images`], with an optional reference.
pub(crate) async fn file_scan(
    owner: &Client,
    reference: Option<&str>,
    images: &[Vec<u8>; 2],
) -> String {
    let mut record: Value = serde_json::from_str(IMAGES).unwrap();
    if let Some(reference) = reference {
        record["reference"] = reference.into();
    }
    for (listed, image) in record["images"].as_array_mut().unwrap().iter_mut().zip(images) {
        let digest = sha256(&[image]);
        let bytes = image.len() as u64;
        listed["sha256"] = digest.to_hex().into();
        listed["bytes"] = bytes.into();
        for (index, chunk) in (0..).zip(image.chunks(CHUNK_BYTES)) {
            owner.add_chunk(&digest, bytes, index, chunk.into()).await.unwrap();
        }
    }
    let documents = [RawValue::from_string(record.to_string()).unwrap()];
    let filed = owner.file_records("reference-data", &documents, BatchMode::Strict, Some(WAIT));
    filed.await.unwrap().results.remove(0).id.unwrap()
}

/// The record of this reference, once a node has it.
pub(crate) async fn arrived(client: &Client, reference: &str) -> KeptRecord {
    let filter = RecordFilter { reference: Some(reference.into()), ..RecordFilter::default() };
    // A node that has just started does not show records yet.
    let find = async || client.find_records(TYPE, &filter, None, None).await.ok()?.records.pop();
    eventually(reference, PATIENCE, find).await
}

pub(crate) fn agreement() -> NewAgreement {
    let share = Share {
        record_type: TYPE.into(),
        withheld: vec!["/author".into()],
        categories: vec!["narcotics".into()],
        ..Share::default()
    };
    NewAgreement {
        id: "drugs".into(),
        parties: ["br-rfb", "uy-dna"].map(String::from).into(),
        terms: terms(share),
    }
}

#[tokio::test]
async fn findings_travel_under_an_agreement_until_they_are_taken_back() {
    let mut network = Network::start().await;
    let owner = network.client(1);
    let [chief, partners_chief] = [1, 2].map(|node| network.node(node).client("supervisor"));
    // Records from before the agreement are delivered too.
    let first = file(&owner, finding("A-1", "Told by an informant.")).await;
    chief.propose_agreement(&agreement(), Some(WAIT)).await.unwrap();
    eventually("the partner knows that it has not signed", PATIENCE, async || {
        let early = partners_chief.grants("uy-dna", None).await.unwrap();
        early.grants.iter().any(|it| it.reason == "not-signed").then_some(())
    })
    .await;
    partners_chief.change_agreement("drugs", "sign", Some(WAIT)).await.unwrap();

    let partner = network.client(2);
    let received = arrived(&partner, "A-1").await;
    assert_eq!((received.member.as_str(), received.partial), ("uy-dna", true));
    let document: Value = serde_json::from_str(received.record.unwrap().get()).unwrap();
    assert_eq!((&document["result"], &document["author"]), (&"B1".into(), &Value::Null));
    // The correction is delivered. The partner retains the fields that it received of the earlier
    // version.
    file(&owner, finding("A-1", "Not an informant, a dog.")).await;
    let corrected = async || {
        let newest = partner.record(TYPE, &first, Some("uy-dna")).await.unwrap();
        newest.record.is_some().then_some(newest.version).filter(|version| *version == 2)
    };
    eventually("the correction", PATIENCE, corrected).await;
    let history = partner.record_versions(TYPE, &first, Some("uy-dna"), None).await.unwrap();
    let [before, after] = &history.versions[..] else { panic!("{history:?}") };
    assert_eq!((&before.author, after.changes.as_deref()), (&None, Some(&[][..])), "{after:?}");

    // The partner's event stream reports the delivery.
    let filter = EventFilter { from: Some("0".into()), received: true, ..EventFilter::default() };
    let told = timeout(PATIENCE, partner.events(filter).next()).await.unwrap().unwrap().unwrap();
    assert_eq!((told.height, told.topic.as_str()), (1, "control-results.received"));
    assert_eq!(told.record.map(|it| it.id), Some(first.clone()));

    // A record that exceeds one message when its author is withheld is delivered in chunks.
    file(&owner, long_finding("A-LONG")).await;
    let long = arrived(&partner, "A-LONG").await;
    let document: Value = serde_json::from_str(long.record.unwrap().get()).unwrap();
    assert_eq!(document["lines"].as_array().map(Vec::len), Some(LINES));
    assert_eq!(document["author"], Value::Null);

    // Rotate the vault keys while the vaults are in use.
    for node in [1, 2] {
        network.node(node).client("admin").rotate_vault_key().await.unwrap();
    }

    // Either party's suspension stops deliveries. The missed records arrive after the agreement
    // resumes.
    partners_chief.change_agreement("drugs", "suspend", Some(WAIT)).await.unwrap();
    file(&owner, finding("A-2", "Routine.")).await;
    // A delivery takes a fraction of this.
    tokio::time::sleep(Duration::from_secs(1)).await;
    let all = RecordFilter::default();
    assert_eq!(partner.find_records(TYPE, &all, None, None).await.unwrap().records.len(), 2);
    partners_chief.change_agreement("drugs", "resume", Some(WAIT)).await.unwrap();
    arrived(&partner, "A-2").await;

    // Records filed while the partner is offline also arrive later.
    network.kill(2);
    file(&owner, finding("A-3", "Routine.")).await;
    network.boot(2);
    network.ready(&NODES).await;
    let partner = network.client(2);
    arrived(&partner, "A-3").await;
    let given = async || {
        let partners = owner.exchange().await.unwrap().partners;
        partners
            .into_iter()
            .find(|it| it.member == "br-rfb" && (it.total.given, it.total.owed) == (4, 0))
    };
    eventually("four receipts", PATIENCE, given).await;
    let stranger = network.client(3);
    assert!(stranger.find_records(TYPE, &all, None, None).await.unwrap().records.is_empty());

    // A partner that is down cannot erase its copy, and the owner sees that.
    network.kill(2);
    network.leader_among(&[1, 3]).await;
    chief.withdraw_record(TYPE, &first, "rights", Some(WAIT)).await.unwrap();
    let status = owner.exchange_status().await.unwrap();
    let [erasures] = &status.erasures[..] else { panic!("{status:?}") };
    assert_eq!((&*erasures.member, erasures.count), ("br-rfb", 1));
    assert_eq!((erasures.records[0].id == first, status.partners[0].total.given), (true, 3));
    network.boot(2);
    network.ready(&NODES).await;
    let destroyed = async || {
        let holders = owner.holders(TYPE, &first).await.unwrap().holders;
        holders.into_iter().find(|it| it.member == "br-rfb" && it.destroyed_ms.is_some())
    };
    eventually("a declaration of destruction", PATIENCE, destroyed).await;
    assert_eq!(owner.exchange_status().await.unwrap().erasures, []);
    for client in [&owner, &partner] {
        let left = client.record(TYPE, &first, Some("uy-dna")).await.unwrap();
        assert!(left.record.is_none() && left.withdrawn.as_deref() == Some("rights"), "{left:?}");
    }
}

#[tokio::test]
async fn images_are_fetched_by_partners_whose_annotators_agree() {
    let network = Network::start_voters().await;
    let [chief, partners_chief] = [1, 2].map(|node| network.node(node).client("supervisor"));
    let mut agreement = agreement();
    agreement.terms.shares[0].record_type = "reference-data".into();
    agreement.terms.shares[0].withheld.clear();
    chief.propose_agreement(&agreement, Some(WAIT)).await.unwrap();
    partners_chief.change_agreement("drugs", "sign", Some(WAIT)).await.unwrap();

    // Two images of some chunks each.
    let images = [1_u8, 2].map(|seed| vec![seed; 2 * CHUNK_BYTES + usize::from(seed)]);
    let owner = network.client(1);
    let id = file_images(&owner, &images).await;

    let partner = network.client(2);
    let record = async || partner.record("reference-data", &id, Some("uy-dna")).await.ok()?.record;
    eventually("the record at the partner's", PATIENCE, record).await;
    let read = async |client: &Client, image: &[u8]| {
        let digest = sha256(&[image]);
        let mut content = Vec::new();
        for index in 0..3 {
            let chunk = client.chunk("reference-data", &id, "uy-dna", (&digest, index));
            content.extend(chunk.await?);
        }
        Ok::<_, ClientError>(content)
    };
    for image in &images {
        assert!(read(&partner, image).await.unwrap() == *image);
    }
    network.reached(3, owner.status().await.unwrap().as_of.height).await;
    let refused = read(&network.client(3), &images[0]).await.unwrap_err();
    assert_eq!(refused.code(), Some("unknown-file"));
    let record = ["reference-data", &id, "--member", "uy-dna"];
    let elsewhere = [&["--at", "pe-sunat", "record", "fetch", "--to", "."], &record[..]].concat();
    assert_fails(&network, &elsewhere, 3, &["[no-document]"]);

    let annotator = network.node(2).client("annotator");
    annotator.agree_with_annotations(&id, "uy-dna", Some(WAIT)).await.unwrap();
    let agreed = async || {
        let public = owner.record("reference-data", &id, None).await.ok()?.public;
        (public.facts["annotation"] == "agreed").then_some(public.endorsed_by)
    };
    assert_eq!(eventually("their agreement", PATIENCE, agreed).await, ["br-rfb"]);
}

#[tokio::test]
async fn images_are_copied_to_the_other_node_of_their_owner() {
    // Nodes 1 and 6 are Brazil's.
    let mut network = Network::make_of("bconnect").await;
    network.node(6).configure("# approval = []", "approval = [\"control-result\"]");
    network.boot_all().await;
    let images = [1_u8, 2].map(|seed| vec![seed; 3 * CHUNK_BYTES / 2]);
    let id = file_images(&network.client(1), &images).await;
    let second = network.client(6);
    let record = async || second.record("reference-data", &id, None).await.ok()?.record;
    eventually("the record at the second node", PATIENCE, record).await;
    let files = network.node(6).directory().join("vault/files");
    let is_there = |image: &Vec<u8>| {
        let file = fs::metadata(files.join(sha256(&[image]).to_hex()));
        file.is_ok_and(|file| file.len() > image.len() as u64)
    };
    let copied = async || images.iter().all(is_there).then_some(());
    eventually("its images", PATIENCE, copied).await;

    // Approval is set only at the second node, and applies at both. A proposal is not copied, so
    // each node derives the record's id itself.
    let documents = [finding("BOTH", "At both nodes.")];
    let mut ids = Vec::new();
    for node in [6, 1] {
        let filed = network
            .client(node)
            .file_records(TYPE, &documents, BatchMode::Strict, Some(WAIT))
            .await;
        let filing = filed.unwrap().results.remove(0);
        assert_eq!(filing.outcome, "proposed", "node {node}: {filing:?}");
        ids.push(filing.id);
    }
    assert_eq!(ids[0], ids[1]);

    crate::corrections::an_approval_does_not_undo_a_change_at_another_node(&network).await;
    crate::failover::decisions_reach_the_sibling(&mut network).await;
    crate::failover::a_key_and_a_cursor_hold_at_both_nodes(&network).await;
}

#[tokio::test]
async fn records_of_partners_leave_room_for_what_a_node_itself_writes() {
    if !can_make_small_disks() {
        return precinto_cluster_tests::skip(
            "exchange::room_for_own_writes",
            "users cannot mount a tmpfs with unshare",
        );
    }
    let mut network = Network::make().await;
    network.use_small_disk(2, DISK_MIB);
    // The disk has more free space than this reserve, but less than twice as much.
    network.node(2).configure(RESERVE.0, "reserve_mib = 190");
    network.boot_all().await;
    let [chief, partners_chief] = [1, 2].map(|node| network.node(node).client("supervisor"));
    chief.propose_agreement(&agreement(), Some(WAIT)).await.unwrap();
    partners_chief.change_agreement("drugs", "sign", Some(WAIT)).await.unwrap();
    file(&network.client(1), finding("A-1", "Routine.")).await;
    let partner = network.client(2);
    let lacking = async || {
        let partners = partner.exchange().await.ok()?.partners;
        partners.into_iter().find(|it| it.member == "uy-dna" && it.total.lacking == 1)
    };
    eventually("the finding is lacking", PATIENCE, async || lacking().await).await;
    // A delivery takes a fraction of this.
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert!(lacking().await.is_some() && partner.readiness().await.unwrap().ready);
}

#[tokio::test]
async fn details_of_operators_travel_if_their_authorization_is_of_the_kind_that_was_agreed() {
    let network = Network::start_voters().await;
    let [chief, partners_chief] = [1, 2].map(|node| network.node(node).client("supervisor"));
    let mut agreement = agreement();
    agreement.terms.shares = vec![Share {
        record_type: "aeo".into(),
        aeo_types: vec!["AEOS".into()],
        ..Share::default()
    }];
    chief.propose_agreement(&agreement, Some(WAIT)).await.unwrap();
    partners_chief.change_agreement("drugs", "sign", Some(WAIT)).await.unwrap();

    let owner = network.client(1);
    let mut documents = Vec::new();
    for (number, of_type) in [("UY-1", "AEOC"), ("UY-2", "AEOS")] {
        let request = CertifyRequest {
            scheme: "uy-rut".into(),
            identifier: "214033020011".into(),
            number: number.into(),
            types: vec![of_type.into()],
            roles: vec!["exporter".into()],
            valid_from: "2026-01-01".into(),
            ..CertifyRequest::default()
        };
        owner.aeo_certify(&request, Some(WAIT)).await.unwrap();
        let mut details: Value = serde_json::from_str(EXPORTER).unwrap();
        details["number"] = number.into();
        documents.push(RawValue::from_string(details.to_string()).unwrap());
    }
    // The first record commits no later than the second.
    let filed = owner.file_records("aeo", &documents, BatchMode::Strict, Some(WAIT)).await;
    let ids = filed.unwrap().results.into_iter().map(|it| it.id.unwrap()).collect::<Vec<_>>();
    let partner = network.client(2);
    let there = async |id: &String| partner.record("aeo", id, Some("uy-dna")).await.ok()?.record;
    eventually("the AEOS", PATIENCE, async || there(&ids[1]).await).await;
    assert!(there(&ids[0]).await.is_none());
}

#[tokio::test]
async fn what_was_shared_for_a_time_is_destroyed_afterwards() {
    const DAY_MS: i64 = 24 * 60 * 60 * 1000;
    let network = Network::start().await;
    let [chief, partners_chief] = [1, 2].map(|node| network.node(node).client("supervisor"));
    let mut agreement = agreement();
    agreement.terms.keep_days = Some(1);
    chief.propose_agreement(&agreement, Some(WAIT)).await.unwrap();
    partners_chief.change_agreement("drugs", "sign", Some(WAIT)).await.unwrap();
    let id = file(&network.client(1), finding("A-1", "Routine.")).await;
    let partner = network.client(2);
    arrived(&partner, "A-1").await;

    // Of these five files, a record names two and a table names one.
    let admin = network.node(2).client("admin");
    let contents = [1, 2, 3, 4].map(|it| vec![it; 9]);
    let [filed, _, removed, expiring] = contents.each_ref().map(|it| sha256(&[it]));
    for content in &contents {
        partner.add_chunk(&sha256(&[content]), 9, 0, content.clone()).await.unwrap();
    }
    file_images(&partner, contents.first_chunk().unwrap()).await;
    let table = network.root().join("offices.csv");
    let rows = "code,name\nA,Santos\n";
    fs::write(&table, rows).unwrap();
    let publish = format!(
        "--at 2 --account supervisor table publish {} --name offices --common --kind codes --label 1 --from 2026-01-01",
        table.display()
    );
    crate::commands::json(&network, &publish.split(' ').collect::<Vec<_>>());
    for named in [filed, sha256(&[rows.as_bytes()])] {
        assert_eq!(admin.remove_upload(&named).await.unwrap_err().code(), Some("unknown-file"));
    }
    admin.remove_upload(&removed).await.unwrap();
    let uploads = admin.uploads(None).await.unwrap().uploads;
    assert_eq!(uploads.iter().map(|it| &*it.sha256).collect::<Vec<_>>(), [expiring.to_hex()]);

    network.node(2).shift_clock(8 * DAY_MS);
    let shifted = async || partner.readiness().await.ok()?.clock_off.then_some(());
    eventually("the node uses the shifted clock", PATIENCE, shifted).await;
    // A change to any agreement makes the node check all agreements again.
    agreement.id = "others".into();
    chief.propose_agreement(&agreement, Some(WAIT)).await.unwrap();
    let gone = async || {
        let left = partner.record(TYPE, &id, Some("uy-dna")).await.unwrap();
        left.record.is_none().then_some(())
    };
    eventually("the end of the copy", PATIENCE, gone).await;
    let files = network.node(2).directory().join("vault/files");
    let expired = async || (!files.join(expiring.to_hex()).exists()).then_some(());
    eventually("the end of the upload", PATIENCE, expired).await;
    assert_eq!(fs::read_dir(files).unwrap().count(), 3);
    assert!(network.client(1).record(TYPE, &id, None).await.unwrap().record.is_some());
}
