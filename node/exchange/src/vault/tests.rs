mod bulk;
mod copying;
mod damage;
mod ending;
mod recovery;
mod versions;
mod wiping;

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    io::Write,
    path::Path,
};

use proptest::{collection::vec, prelude::*};
use tempfile::{TempDir, tempdir};

use precinto_protocol::{
    agreements::{
        Purpose, Reading, ReadingList, Reads,
        reading::{self, Content},
    },
    commitment::RecordType,
    hash::sha256,
    identity::Role,
    records::RecordId,
    statement::OnBehalf,
    transaction::TransactionId,
};

use super::*;
use crate::{DeliveryAck, DeliveryEntry, ReceivedAck, VersionRef};

const KEY: [u8; 32] = [7; 32];

fn entry(number: u8, time_ms: u64, terms: &[&str]) -> Entry {
    Entry {
        commitment: Hash([number; 32]),
        kind: "control-result".into(),
        member: "uy-dna".into(),
        id: RecordId([number; 16]),
        opening: Opening::Secret([number; 32]),
        schema: Hash([9; 32]),
        text: format!("{{\"remarks\":\"behind the evaporator fan {number}\"}}"),
        time_ms,
        terms: terms.iter().map(|term| (*term).to_owned()).collect(),
        files: Vec::new(),
        withheld: Vec::new(),
        keep_until_ms: None,
    }
}

fn search(terms: &[&str]) -> Search {
    Search {
        kind: "control-result".into(),
        terms: terms.iter().map(|term| (*term).to_owned()).collect(),
        from_ms: 0,
        until_ms: u64::MAX,
        after: None,
        limit: 10,
        oldest_first: false,
    }
}

fn new_vault() -> (TempDir, Vault) {
    let directory = tempdir().unwrap();
    let vault = Vault::open(directory.path(), &KEY).unwrap();
    (directory, vault)
}

/// Whether any file below `directory` contains these bytes.
fn on_disk(directory: &Path, bytes: &[u8]) -> bool {
    fs::read_dir(directory).unwrap().any(|file| {
        let path = file.unwrap().path();
        if path.is_dir() {
            return on_disk(&path, bytes);
        }
        // RocksDB may delete an obsolete file at any time.
        let content = fs::read(path).unwrap_or_default();
        content.windows(bytes.len()).any(|window| window == bytes)
    })
}

#[test]
fn the_latest_proposal_per_record_persists_until_it_is_removed() {
    let (directory, vault) = new_vault();
    let proposer = OnBehalf { pseudonym: [1; 16], role: Role::Inspector };
    let proposal = |record_type, id, commitment| {
        let record =
            VersionRef { record_type, id: RecordId([id; 16]), commitment: Hash([commitment; 32]) };
        Proposal {
            record,
            withdrawal: None,
            proposer,
            proposed_ms: 5,
            approved_ms: None,
            base_version: Some(1),
            erases_before: None,
        }
    };
    let results = [1, 2, 3].map(|id| proposal(RecordType::ControlResult, id, id));
    let other_type = proposal(RecordType::ReferenceData, 0, 9);
    vault.store_proposals(&results).unwrap();
    let newer = proposal(RecordType::ControlResult, 2, 7);
    vault.store_proposals(&[other_type, newer.clone()]).unwrap();
    drop(vault);
    let vault = Vault::open(directory.path(), &KEY).unwrap();
    let pending = |after: Option<u8>, limit| {
        let after = after.map(|id| RecordId([id; 16]));
        vault.proposals(RecordType::ControlResult, after.as_ref(), limit).unwrap()
    };
    let [first, _, third] = results;
    assert_eq!(pending(None, 9), [first.clone(), newer.clone(), third.clone()]);
    assert_eq!((pending(None, 1), pending(Some(1), 1)), (vec![first], vec![newer.clone()]));

    vault.remove_proposal(RecordType::ControlResult, &newer.record.id).unwrap();
    assert_eq!(vault.proposal(RecordType::ControlResult, &newer.record.id).unwrap(), None);
    assert_eq!(pending(Some(1), 9), [third]);
}

#[test]
fn records_survive_a_restart_and_a_wrong_key_is_refused() {
    let (directory, vault) = new_vault();
    let one = entry(1, 5, &["a"]);
    let other = entry(2, 6, &["b"]);
    vault.put(&[one.clone(), other]).unwrap();
    drop(vault);
    assert!(matches!(Vault::open(directory.path(), &[8; 32]), Err(VaultError::WrongKey)));
    let vault = Vault::open(directory.path(), &KEY).unwrap();
    assert_eq!(vault.get(&one.commitment).unwrap(), Some(one));
    assert_eq!(vault.get(&Hash([3; 32])).unwrap(), None);
}

#[test]
fn no_plaintext_is_on_disk_and_erasure_wipes_the_record_key() {
    let (directory, vault) = new_vault();
    let retained_entry = entry(1, 5, &["drugs"]);
    vault.put(&[retained_entry.clone(), entry(2, 6, &["drugs", "cocaine"])]).unwrap();
    let wrapped = vault.db.get_cf(vault.table(KEYS), [2; 32]).unwrap().unwrap();
    for family in TABLES {
        vault.db.flush_cf(vault.table(family)).unwrap();
    }
    assert!(on_disk(directory.path(), &wrapped), "the wrapped key is on disk before the erasure");
    for byte_pattern in [&b"evaporator"[..], b"cocaine", b"drugs", &[2; 32][..31]] {
        // Only the last pattern may be on disk: it is part of the commitment (32 bytes of value 2),
        // which is public, and is a key in the tables.
        assert_eq!(on_disk(directory.path(), byte_pattern), byte_pattern[0] == 2);
    }
    assert!(vault.erase(&Hash([2; 32])).unwrap());
    assert!(!vault.erase(&Hash([2; 32])).unwrap());
    assert_eq!(vault.get(&Hash([2; 32])).unwrap(), None);
    assert_eq!(vault.find(&search(&["drugs"])).unwrap().commitments, [retained_entry.commitment]);
    vault.wipe().unwrap();
    assert!(!on_disk(directory.path(), &wrapped));
}

#[test]
fn a_damaged_record_is_reported_as_damaged_not_missing() {
    let (_directory, vault) = new_vault();
    vault.put(&[entry(1, 5, &[])]).unwrap();
    vault.db.put_cf(vault.table(RECORDS), [1; 32], b"something else").unwrap();
    assert!(matches!(vault.get(&Hash([1; 32])), Err(VaultError::Damaged(Hash([1, ..])))));
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 24, ..ProptestConfig::default() })]

    /// Every search, read page by page, returns the same records as a full scan.
    #[test]
    fn a_search_finds_records_with_all_terms_in_the_time_range(
        records in vec((0..20_u64, vec(0..4_usize, 0..4)), 1..30),
        query_terms in vec(0..4_usize, 0..3),
        (from_ms, until_ms, limit) in (0..20_u64, 0..20_u64, 1..5_usize),
    ) {
        const TERMS: [&str; 4] = ["a", "b", "c", "d"];
        let names = |terms: &[usize]| -> BTreeSet<&str> { terms.iter().map(|index| TERMS[*index]).collect() };
        let entries: Vec<Entry> = records.iter().enumerate().map(|(number, (time_ms, terms))| {
            entry(number as u8 + 1, *time_ms, &names(terms).into_iter().collect::<Vec<_>>())
        }).collect();
        let (_directory, vault) = new_vault();
        vault.put(&entries).unwrap();
        let query_terms = names(&query_terms);
        let mut expected: Vec<&Entry> = entries.iter()
            .filter(|it| (from_ms..=until_ms).contains(&it.time_ms))
            .filter(|it| query_terms.iter().all(|term| it.terms.iter().any(|entry_term| entry_term == term)))
            .collect();
        expected.sort_by_key(|it| (u64::MAX - it.time_ms, it.commitment));
        let expected: Vec<Hash> = expected.into_iter().map(|it| it.commitment).collect();
        let terms: Vec<&str> = query_terms.into_iter().collect();
        for oldest_first in [false, true] {
            let mut search = Search { from_ms, until_ms, limit, oldest_first, ..search(&terms) };
            let mut results = Vec::new();
            loop {
                let page = vault.find(&search).unwrap();
                prop_assert!(page.commitments.len() <= limit);
                results.extend(page.commitments);
                match page.next {
                    None => break,
                    next => search.after = next,
                }
            }
            if oldest_first {
                results.reverse();
            }
            prop_assert_eq!(&results, &expected);
        }
    }
}

fn version_ref(number: u8) -> VersionRef {
    VersionRef {
        record_type: RecordType::ControlResult,
        id: RecordId([number; 16]),
        commitment: Hash([number; 32]),
    }
}

#[test]
fn deliveries_and_acks_are_listed_per_node() {
    let (_directory, vault) = new_vault();
    let delivery = |number, member: &str| DeliveryEntry {
        record: version_ref(number),
        member: member.into(),
        node: 2,
        agreement: "pool".into(),
        delivered_ms: 1,
        ack: None,
    };
    let mut deliveries = [delivery(1, "br-rfb"), delivery(1, "br-rfb"), delivery(2, "br-rfb")];
    // Another node of the same member has its own copy, and acknowledges it separately.
    deliveries[1].node = 7;
    vault.record_deliveries(&deliveries).unwrap();
    let ack = |number, error_code: Option<&str>| DeliveryAck {
        record: version_ref(number),
        error_code: error_code.map(str::to_owned),
    };
    // Acknowledgements of an undelivered record and of an older version have no effect.
    let older = DeliveryAck {
        record: VersionRef { commitment: Hash::ZERO, ..version_ref(2) },
        error_code: None,
    };
    let acks = vec![ack(1, Some("wrong-commitment")), ack(3, None), older];
    vault.record_acks((&"br-rfb".into(), 2), acks, 5).unwrap();

    let error_code = Some("wrong-commitment".to_owned());
    let acknowledged = DeliveryEntry {
        ack: Some(ReceivedAck { error_code, received_ms: 5 }),
        ..deliveries[0].clone()
    };
    let holders = vault.deliveries_of(RecordType::ControlResult, &RecordId([1; 16])).unwrap();
    assert_eq!(holders, [acknowledged, deliveries[1].clone()]);
}

#[test]
fn received_records_queue_acks_per_owner_and_are_listed_as_arrivals() {
    let (directory, vault) = new_vault();
    let owner = "br".to_owned();
    let other = "br-rfb".to_owned();
    let error_code = |number| (number == 2).then(|| "wrong-commitment".to_owned());
    let acks = [1, 2].map(|it| DeliveryAck { record: version_ref(it), error_code: error_code(it) });
    let entry = Entry { member: owner.clone(), ..entry(1, 5, &[]) };
    vault.store_received(&owner, std::slice::from_ref(&entry), &acks, 7).unwrap();
    vault
        .store_received(&other, &[], &[DeliveryAck { record: version_ref(3), error_code: None }], 8)
        .unwrap();
    assert!(vault.has(&entry.commitment).unwrap());
    assert_eq!(vault.pending_acks(&owner, 1).unwrap(), acks[..1]);
    assert_eq!(vault.pending_acks(&other, 9).unwrap().len(), 1);
    vault.remove_acks(&owner, &acks[..1]).unwrap();
    assert_eq!(vault.pending_acks(&owner, 9).unwrap(), acks[1..]);
    let arrived = |from| -> Vec<_> {
        let arrivals = vault.arrivals(from, 9).unwrap();
        arrivals.into_iter().map(|it| (it.number, it.record, it.arrived_ms)).collect()
    };
    assert_eq!(
        arrived(1),
        [(1, version_ref(1), 7), (2, version_ref(3), 8)],
        "only accepted records are arrivals"
    );
    assert_eq!((arrived(2).len(), vault.newest_arrival()), (1, 2));
    drop(vault);
    assert_eq!(Vault::open(directory.path(), &KEY).unwrap().newest_arrival(), 2);
}

#[test]
fn acks_of_stored_records_are_queued_again_for_a_new_node_id() {
    let (_directory, vault) = new_vault();
    let owner = "br-rfb".to_owned();
    let acks = [1, 2].map(|it| DeliveryAck { record: version_ref(it), error_code: None });
    vault.store_received(&owner, &[entry(1, 5, &[])], &acks, 7).unwrap();
    let queue_and_take_acks = |node| {
        vault.queue_all_acks(node).unwrap();
        let pending_acks = vault.pending_acks(&owner, 9).unwrap();
        vault.remove_acks(&owner, &pending_acks).unwrap();
        pending_acks
    };
    assert_eq!(queue_and_take_acks(2), acks);
    assert_eq!(queue_and_take_acks(2), []);
    assert_eq!(queue_and_take_acks(5), acks[..1], "record 2 is not stored, so it gets no ack");
}

/// A file of a little more than two chunks.
fn image() -> (Hash, Vec<u8>) {
    let content: Vec<u8> = (0..2 * CHUNK_BYTES + 5).map(|at| (at / 7) as u8).collect();
    (sha256(&[&content]), content)
}

#[test]
fn a_chunked_upload_resumes_after_a_restart_and_is_encrypted() {
    let (directory, vault) = new_vault();
    let (digest, content) = image();
    let chunks: Vec<&[u8]> = content.chunks(CHUNK_BYTES).collect();
    let size = content.len() as u64;
    let add =
        |vault: &Vault, index: u32| vault.add_chunk(&digest, size, index, chunks[index as usize]);
    assert!(matches!(add(&vault, 1), Err(VaultError::Chunk(_))), "chunk 0 must come first");
    assert_eq!(add(&vault, 0).unwrap().chunks, 1);
    assert_eq!(add(&vault, 0).unwrap().chunks, 1, "a repeated chunk has no effect");
    drop(vault);
    // A chunk of which only a part was written counts as missing.
    let file = directory.path().join("files").join(digest.to_hex());
    fs::OpenOptions::new().append(true).open(&file).unwrap().write_all(b"torn").unwrap();
    let vault = Vault::open(directory.path(), &KEY).unwrap();
    assert!(!add(&vault, 1).unwrap().complete);
    assert_eq!(vault.chunk(&digest, 2).unwrap(), None);
    assert!(add(&vault, 2).unwrap().complete);
    for (index, chunk) in chunks.iter().enumerate() {
        assert_eq!(vault.chunk(&digest, index as u32).unwrap().as_deref(), Some(*chunk));
    }
    assert!(!on_disk(file.parent().unwrap(), &content[..64]));
}

#[test]
fn a_file_left_unverified_by_a_crash_completes_when_its_last_chunk_is_resent() {
    let (directory, vault) = new_vault();
    let content = [vec![1; CHUNK_BYTES], vec![2; CHUNK_BYTES]];
    let digest = sha256(&[&content[0], &content[1]]);
    let size = 2 * CHUNK_BYTES as u64;
    vault.add_chunk(&digest, size, 0, &content[0]).unwrap();
    let incomplete_row = vault.db.get_cf(vault.table(FILES), digest.as_bytes()).unwrap().unwrap();
    assert!(vault.add_chunk(&digest, size, 1, &content[1]).unwrap().complete);
    vault.db.put_cf(vault.table(FILES), digest.as_bytes(), incomplete_row).unwrap();
    drop(vault);
    let vault = Vault::open(directory.path(), &KEY).unwrap();
    let state = vault.file_state(&digest).unwrap().unwrap();
    assert_eq!((state.chunks, state.complete), (1, false));
    assert!(vault.add_chunk(&digest, size, 1, &content[1]).unwrap().complete);
    assert_eq!(vault.chunk(&digest, 1).unwrap().as_ref(), Some(&content[1]));
}

#[test]
fn a_file_with_a_wrong_digest_is_not_stored() {
    let (_directory, vault) = new_vault();
    let digest = Hash([7; 32]);
    assert!(matches!(vault.add_chunk(&digest, 3, 0, b"abc"), Err(VaultError::Digest(_))));
    assert_eq!(vault.file_state(&digest).unwrap(), None);
}

#[test]
fn a_file_is_erased_with_the_last_record_that_references_it() {
    let (directory, vault) = new_vault();
    let digest = sha256(&[b"abc"]);
    vault.add_chunk(&digest, 3, 0, b"abc").unwrap();
    let with_file = |number| Entry { files: vec![digest], ..entry(number, 5, &[]) };
    vault.put(&[with_file(1), with_file(2)]).unwrap();
    vault.erase(&Hash([1; 32])).unwrap();
    assert!(vault.file_state(&digest).unwrap().is_some());
    vault.erase(&Hash([2; 32])).unwrap();
    assert_eq!(vault.file_state(&digest).unwrap(), None);
    assert!(!directory.path().join("files").join(digest.to_hex()).exists());
}

#[test]
fn file_references_are_listed_in_order_from_a_cursor() {
    let (_directory, vault) = new_vault();
    let first = Hash([3; 32]);
    let second = Hash([4; 32]);
    let with_files =
        |number, files: &[Hash]| Entry { files: files.into(), ..entry(number, 5, &[]) };
    vault
        .put(&[with_files(1, &[second]), with_files(2, &[first, second]), with_files(5, &[])])
        .unwrap();
    let mut all = Vec::new();
    let mut after = (Hash::ZERO, Hash::ZERO);
    while let Some(next) = vault.references_after(&after).next() {
        after = next.unwrap();
        all.push(after);
    }
    let one = Hash([1; 32]);
    let two = Hash([2; 32]);
    assert_eq!(all, [(first, two), (second, one), (second, two)]);
    let referring_records: Result<Vec<Hash>, _> = vault.records_referring_to(&second).collect();
    assert_eq!(referring_records.unwrap(), [one, two]);
}

fn reads(record: u8, count: u32) -> Reads {
    Reads {
        record_type: RecordType::ControlResult,
        id: RecordId([record; 16]),
        content: Content::Document,
        roles: vec![Role::Analyst],
        purposes: vec![Purpose::RiskModels],
        count,
    }
}

#[test]
fn reads_are_reported_once_and_reports_persist_for_a_month() {
    let (directory, vault) = new_vault();
    let [owner, other] = ["br", "br-rfb"].map(str::to_owned);
    let owners = BTreeSet::from([owner.clone(), other.clone()]);
    let reported_reads = |vault: &Vault, until_ms, root, owner| {
        let report = vault.report_for(until_ms, owner).unwrap().unwrap();
        report.open(owner, &root).unwrap().reads
    };
    let read = (owner.clone(), reads(1, 1));
    vault.record_reads(&[read.clone(), (owner.clone(), reads(2, 1))], 5).unwrap();
    vault.record_reads(&[read.clone(), read.clone()], 6).unwrap();
    let first_root = vault.build_reports(1_000, &owners).unwrap();
    assert_eq!(reported_reads(&vault, 1_000, first_root, &owner), [reads(1, 3), reads(2, 1)]);
    assert_eq!(reported_reads(&vault, 1_000, first_root, &other), []);

    vault.record_reads(&[read], 7).unwrap();
    let second_root = vault.build_reports(2_000, &owners).unwrap();
    drop(vault);
    let vault = Vault::open(directory.path(), &KEY).unwrap();
    assert_eq!(vault.newest_reports().unwrap(), Some((2_000, second_root)));
    assert_eq!(reported_reads(&vault, 1_000, first_root, &owner).len(), 2);
    assert_eq!(
        reported_reads(&vault, 2_000, second_root, &owner),
        [reads(1, 1)],
        "earlier reads are not reported again"
    );

    const MONTH_MS: u64 = 30 * 24 * 60 * 60 * 1000;
    vault.build_reports(2_000 + MONTH_MS, &owners).unwrap();
    assert_eq!(vault.report_for(1_000, &owner).unwrap(), None);
    assert!(vault.report_for(2_000, &owner).unwrap().is_some());
}

#[test]
fn access_reports_list_readers_even_before_a_delivery_is_known() {
    let (_directory, vault) = new_vault();
    let member = "br-rfb".to_owned();
    let node = 7;
    let delivery = DeliveryEntry {
        record: version_ref(1),
        member: member.clone(),
        node,
        agreement: "pool".into(),
        delivered_ms: 1,
        ack: None,
    };
    vault.record_deliveries(&[delivery]).unwrap();
    let mut progress = ReportProgress::new(4..4);
    for until_ms in [1_000, 2_000] {
        let read = vec![reads(1, 3), reads(2, 1)];
        let list = ReadingList { salt: [0; 32], reads: read.clone() };
        let lists = BTreeMap::from([("uy-dna".into(), list)]);
        // Build each owner's access report, and the root hash that covers all of them.
        let (root, reports) = reading::tell(&lists);
        let report = ReceivedReport {
            member: member.clone(),
            reading: Reading { node, until_ms, root },
            transaction: TransactionId(Hash([until_ms as u8; 32])),
            list: reports[0].1.clone(),
        };
        assert!(!progress.add_report(until_ms, &read));
        vault.store_reports(node, &progress, vec![(report.clone(), read)]).unwrap();
        assert_eq!(vault.received_report(&report.transaction).unwrap(), Some(report));
    }
    let progress = vault.report_progress(node).unwrap().unwrap();
    assert_eq!(
        (progress.requested_periods, progress.missing().count(), progress.reported_until_ms),
        (6, 0, 2_000)
    );
    let readers = |record, node| -> Vec<_> {
        let id = RecordId([record; 16]);
        let rows = vault.reported_reads(RecordType::ControlResult, &id, (&member, node)).unwrap();
        rows.into_iter().map(|it| (it.until_ms, it.reads.count)).collect()
    };
    assert_eq!(readers(1, 7), [(2_000, 3), (1_000, 3)]);
    assert_eq!(readers(1, 8), [], "node 8 sent no report");
    assert_eq!(readers(2, 7), [(2_000, 1), (1_000, 1)], "a sibling may have delivered record 2");
}

#[test]
fn a_spike_in_reads_is_flagged_until_the_baseline_adapts() {
    let mut progress = ReportProgress::new(0..0);
    let mut raises_alarm = |count| progress.add_report(1, &[reads(1, count)]);
    assert!(!raises_alarm(1_000), "the count does not exceed the minimum threshold");
    assert!((0..50).all(|_| !raises_alarm(1_000)));
    assert!(raises_alarm(20_000));
    assert!(!raises_alarm(20_000), "the first spike has raised the baseline");
}

#[test]
fn all_stored_versions_are_found_and_copies_expire() {
    let (_directory, vault) = new_vault();
    let first = entry(1, 5, &[]);
    let expiring_version =
        Entry { commitment: Hash([2; 32]), keep_until_ms: Some(9), ..first.clone() };
    vault.put(&[first.clone(), expiring_version.clone(), entry(3, 5, &[])]).unwrap();
    let versions = || vault.versions("control-result", "uy-dna", &first.id).unwrap();
    assert_eq!(versions(), [first.commitment, expiring_version.commitment]);
    let expired = |now_ms| {
        let mut expired = Vec::new();
        vault.for_each_expired(now_ms, 9, |it| expired.push(it.commitment)).unwrap();
        expired
    };
    assert_eq!(expired(8), []);
    assert_eq!(expired(9), [expiring_version.commitment]);
    // The record is delivered again, with a longer retention period.
    vault.put(&[Entry { keep_until_ms: Some(20), ..expiring_version.clone() }]).unwrap();
    assert_eq!(expired(19), []);
    assert_eq!(expired(20), [expiring_version.commitment]);
    vault.erase(&expiring_version.commitment).unwrap();
    assert_eq!((versions(), expired(20)), (vec![first.commitment], vec![]));
}

#[test]
fn an_upload_restarts_after_a_wrong_size_and_orphan_files_are_removed() {
    let (directory, vault) = new_vault();
    let (digest, content) = image();
    vault.add_chunk(&digest, u64::MAX >> 30, 0, &content[..CHUNK_BYTES]).unwrap();
    let size = content.len() as u64;
    for (index, chunk) in (0..).zip(content.chunks(CHUNK_BYTES)) {
        vault.add_chunk(&digest, size, index, chunk).unwrap();
    }
    assert!(vault.file_state(&digest).unwrap().unwrap().complete);
    drop(vault);
    let orphan = directory.path().join("files").join(Hash([5; 32]).to_hex());
    fs::write(&orphan, "left").unwrap();
    let vault = Vault::open(directory.path(), &KEY).unwrap();
    assert!(!orphan.exists() && vault.file_state(&digest).unwrap().is_some());
}

#[test]
fn key_rotation_allows_writes_and_rewrapping_resumes_after_a_restart() {
    const NEXT: [u8; 32] = [8; 32];
    let (directory, vault) = new_vault();
    let ids_key = vault.own_id_key(1, 0);
    let retained_entry = entry(1, 5, &["drugs"]);
    let digest = sha256(&[b"abc"]);
    vault.put(&[retained_entry.clone(), entry(2, 6, &[])]).unwrap();
    vault.add_chunk(&digest, 3, 0, b"abc").unwrap();
    let wrapped = |vault: &Vault| vault.db.get_cf(vault.table(KEYS), [1; 32]).unwrap().unwrap();
    let before = wrapped(&vault);
    assert!(matches!(vault.rotate_key(&KEY), Err(VaultError::SameKey)));
    vault.rotate_key(&NEXT).unwrap();
    assert!(matches!(vault.rotate_key(&[9; 32]), Err(VaultError::Rewrapping)));
    vault.erase(&Hash([2; 32])).unwrap();
    vault.put(&[entry(3, 7, &[])]).unwrap();
    assert_eq!(vault.get(&retained_entry.commitment).unwrap().as_ref(), Some(&retained_entry));
    drop(vault);

    assert!(matches!(Vault::open(directory.path(), &KEY), Err(VaultError::WrongKey)));
    let vault = Vault::open(directory.path(), &NEXT).unwrap();
    assert_eq!(vault.rewrap().unwrap(), 3, "two records and a file");
    assert_eq!(vault.rewrap().unwrap(), 0);
    assert_ne!(wrapped(&vault), before);
    assert_eq!(vault.get(&Hash([2; 32])).unwrap(), None);
    assert_eq!(vault.find(&search(&["drugs"])).unwrap().commitments, [retained_entry.commitment]);
    assert_eq!(vault.get(&retained_entry.commitment).unwrap(), Some(retained_entry));
    assert_eq!(vault.chunk(&digest, 0).unwrap().as_deref(), Some(&b"abc"[..]));
    assert_eq!(vault.own_id_key(1, 0), ids_key);
    assert!(!on_disk(directory.path(), &before));
}
