//! Erasure of records, and the handling of damaged ones.

use std::assert_matches;

use super::*;
use crate::Store;

#[test]
fn erasing_records_removes_files_without_other_references() {
    let (_directory, vault) = new_vault();
    let files = [b"abc", b"xyz"].map(|content| {
        let digest = sha256(&[content]);
        vault.add_chunk(&digest, 3, 0, content).unwrap();
        digest
    });
    let record = |number, files: &[Hash]| Entry { files: files.into(), ..entry(number, 5, &[]) };
    vault.put(&[record(1, &files), record(2, &files), record(3, &files[1..])]).unwrap();
    let destroyed = [1, 2, 7].map(|number| Hash([number; 32]));
    assert_eq!(vault.erase_all(&destroyed).unwrap(), 2, "the last one was never there");
    assert_eq!(files.map(|it| vault.file_state(&it).unwrap().is_some()), [false, true]);
}

#[test]
fn a_fetched_file_is_stored_only_if_a_record_references_it() {
    let (_directory, vault) = new_vault();
    let digest = sha256(&[b"abc"]);
    let fetched = || {
        vault.add_fetched_chunk(&digest, "uy-dna", 3, 0, b"abc").unwrap();
        vault.file_state(&digest).unwrap().is_some()
    };
    assert!(!fetched());
    vault.put(&[Entry { files: vec![digest], ..entry(1, 5, &[]) }]).unwrap();
    assert!(fetched());
}

#[test]
fn a_record_found_damaged_counts_as_missing_until_it_is_stored_again() {
    let (_directory, vault) = new_vault();
    let record = entry(1, 5, &[]);
    let is_stored = || vault.withheld_if_stored(&record.commitment).unwrap().is_some();
    vault.put(std::slice::from_ref(&record)).unwrap();
    vault.db.put_cf(vault.table(RECORDS), [1; 32], b"something else").unwrap();
    assert!(is_stored(), "nobody has looked at it");
    assert!(vault.get(&record.commitment).is_err() && !is_stored());
    vault.put(std::slice::from_ref(&record)).unwrap();
    assert!(is_stored());
}

/// RocksDB itself refuses to read a corrupted block.
#[test]
fn searches_skip_corrupt_records() {
    let (directory, vault) = new_vault();
    for number in [1, 2] {
        vault.put(&[entry(number, 5, &[])]).unwrap();
        vault.db.flush_cf(vault.table(RECORDS)).unwrap();
    }
    let encrypted = vault.db.get_cf(vault.table(RECORDS), [1; 32]).unwrap().unwrap();
    drop(vault);
    let files = fs::read_dir(directory.path()).unwrap().map(|file| file.unwrap().path());
    for file in files.filter(|it| it.extension().is_some_and(|it| it == "sst")) {
        let mut content = fs::read(&file).unwrap();
        if let Some(at) = content.windows(encrypted.len()).position(|it| it == encrypted) {
            content[at] ^= 1;
            fs::write(file, content).unwrap();
        }
    }
    let vault = Vault::open(directory.path(), &KEY).unwrap();
    assert_matches!(vault.get(&Hash([1; 32])), Err(VaultError::Damaged(_)));
    assert_eq!(vault.find(&search(&[])).unwrap().commitments, [Hash([2; 32])]);
}
