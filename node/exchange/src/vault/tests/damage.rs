//! Damage is refused or reported, and never mistaken for missing data.

use std::assert_matches;

use precinto_protocol::commitment::{Record, Secret};

use super::{
    versions::{files, raw, refusal},
    *,
};

/// Returns a record that matches its commitment.
fn genuine(number: u8) -> Entry {
    let entry = entry(number, 5, &["drugs"]);
    let record = Record::read(RecordType::ControlResult, entry.schema, &entry.text).unwrap();
    Entry { commitment: record.commit(&Secret::new([number; 32])), ..entry }
}

fn defects(vault: &Vault) -> Vec<(DefectKind, &'static str)> {
    let mut found = Vec::new();
    vault.check(|it| found.push((it.kind, it.table)));
    found
}

#[test]
fn a_flipped_bit_in_the_write_ahead_log_is_refused_until_the_loss_is_accepted() {
    let (directory, vault) = new_vault();
    (1..=20).for_each(|number| vault.put(&[genuine(number)]).unwrap());
    drop(vault);
    assert!(!Vault::accept_lost_writes(directory.path()).unwrap());
    let is_log = |path: &PathBuf| path.extension().is_some_and(|it| it == "log");
    let (wal, mut bytes) = files(directory.path()).into_iter().rfind(|it| is_log(&it.0)).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    fs::write(wal, bytes).unwrap();
    assert_matches!(refusal(directory.path()), VaultError::DamagedDatabase(_));
    // Earlier releases wrote no watermark.
    fs::remove_file(directory.path().join("SYNCED")).unwrap();
    assert_matches!(refusal(directory.path()), VaultError::DamagedDatabase(_));

    assert!(Vault::accept_lost_writes(directory.path()).unwrap());
    let vault = Vault::open(directory.path(), &KEY).unwrap();
    assert_eq!([1, 20].map(|it| vault.has(&genuine(it).commitment).unwrap()), [true, false]);
    assert_eq!(defects(&vault), []);
}

#[test]
fn a_lost_table_or_entry_point_is_not_recreated() {
    let (directory, vault) = new_vault();
    drop(vault);
    raw(directory.path()).drop_cf(PROPOSALS).unwrap();
    assert!(refusal(directory.path()).to_string().contains("the table proposals is missing"));
    fs::remove_file(directory.path().join("CURRENT")).unwrap();
    assert!(refusal(directory.path()).to_string().contains("CURRENT is missing"));
}

#[test]
fn an_undecodable_row_is_an_error_for_its_readers_and_a_defect() {
    let owner = "br".to_owned();
    let id = RecordId([1; 16]);
    let kind = RecordType::ControlResult;
    let record = [&[kind as u8][..], &id.0].concat();
    let hash = Hash([1; 32]);
    let owners = BTreeSet::from([owner.clone()]);
    let number = 1_u64.to_be_bytes().to_vec();
    let release = deliveries::delivery_key(kind, &id, (&owner, 1));
    type Read<'a> = &'a dyn Fn(&Vault) -> Option<VaultError>;
    let cases: [(&str, Vec<u8>, Read); 14] = [
        (WITHHELD_FIELDS, hash.0.into(), &|it| it.withheld_fields(&hash).err()),
        (EXPIRIES, vec![1], &|it| it.for_each_expired(9, 9, drop).err()),
        (REFERENCES, vec![1], &|it| it.references_after(&(Hash::ZERO, Hash::ZERO)).next()?.err()),
        (FILES, hash.0.into(), &|it| it.file_state(&hash).err()),
        (DELIVERIES, release.clone(), &|it| it.deliveries_of(kind, &id).err()),
        (PENDING_ACKS, b"br\0".into(), &|it| it.pending_acks(&owner, 9).err()),
        (UNDECLARED_ERASURES, vec![1], &|it| it.undeclared_erasures().err()),
        (READS, b"br\0".into(), &|it| it.build_reports(9, &owners).err()),
        (REPORTS, number.clone(), &|it| it.newest_reports().err()),
        (REPORT_PROGRESS, number.clone(), &|it| it.report_progress(1).err()),
        (RECEIVED_REPORTS, hash.0.into(), &|it| it.received_report(&TransactionId(hash)).err()),
        (READERS, release, &|it| it.reported_reads(kind, &id, (&owner, 1)).err()),
        (ARRIVALS, number, &|it| it.arrivals(1, 9).err()),
        (PROPOSALS, record, &|it| it.proposals(kind, None, 9).err()),
    ];
    let (_directory, vault) = new_vault();
    for (table, key, read) in cases {
        vault.db.put_cf(vault.table(table), &key, [0xff]).unwrap();
        assert!(
            matches!(read(&vault), Some(VaultError::Undecodable(it)) if it == table),
            "{table}"
        );
        assert_eq!(defects(&vault), [(DefectKind::Undecodable, table)]);
        vault.db.delete_cf(vault.table(table), key).unwrap();
    }
}

#[test]
fn the_check_finds_what_is_wrong_with_a_record() {
    let (directory, vault) = new_vault();
    let record = genuine(1);
    let name = genuine(1).commitment.0.to_vec();
    let token = vault.index_keys(&record).next().unwrap();
    for (table, key, expected) in [
        (TERMS, token, (DefectKind::Unindexed, RECORDS)),
        (KEYS, name, (DefectKind::Missing, RECORDS)),
    ] {
        vault.put(std::slice::from_ref(&record)).unwrap();
        assert_eq!(defects(&vault), []);
        vault.db.delete_cf(vault.table(table), key).unwrap();
        assert_eq!(defects(&vault), [expected]);
    }
    vault.put(&[Entry { text: r#"{"remarks":"altered"}"#.into(), ..record }]).unwrap();
    drop(vault);
    let before = files(directory.path());
    let vault = Vault::open_read_only(directory.path(), &KEY).unwrap().unwrap();
    assert_eq!(defects(&vault), [(DefectKind::Damaged, RECORDS)]);
    drop(vault);
    assert!(files(directory.path()) == before, "the check changed a file");
}

#[test]
fn a_lost_file_has_its_own_error_and_can_be_added_again() {
    let (directory, vault) = new_vault();
    let digest = sha256(&[b"abc"]);
    let path = directory.path().join(CONTENTS_DIRECTORY).join(digest.to_hex());
    let faults: [fn(&Path); 3] = [
        |path| fs::remove_file(path).unwrap(),
        |path| fs::write(path, "short").unwrap(),
        |path| fs::write(path, vec![0; fs::read(path).unwrap().len()]).unwrap(),
    ];
    for fault in faults {
        assert!(vault.add_chunk(&digest, 3, 0, b"abc").unwrap().complete);
        assert_eq!(vault.chunk(&digest, 0).unwrap().unwrap(), b"abc");
        assert_eq!((defects(&vault), vault.damaged_count()), (vec![], 0));
        fault(&path);
        assert_matches!(vault.chunk(&digest, 0), Err(VaultError::MissingFile(_)));
        assert_eq!(defects(&vault), [(DefectKind::Missing, FILES)]);
        assert!(!vault.file_state(&digest).unwrap().unwrap().complete);
    }
}
