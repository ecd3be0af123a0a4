use super::*;

#[test]
fn a_copy_ignores_later_changes_and_restarts_partial_uploads() {
    let (directory, vault) = new_vault();
    let whole = vec![1; 100];
    let partial = vec![2; CHUNK_BYTES + 1];
    let stored = sha256(&[&whole]);
    let uploading = sha256(&[&partial]);
    let size = partial.len() as u64;
    vault.add_chunk(&stored, 100, 0, &whole).unwrap();
    vault.add_chunk(&uploading, size, 0, &partial[..CHUNK_BYTES]).unwrap();
    let record = Entry { files: vec![stored], ..entry(1, 1, &["a"]) };
    vault.put(std::slice::from_ref(&record)).unwrap();
    let to = directory.path().join("copy");
    vault.copy_to(&to).unwrap();
    vault.add_chunk(&uploading, size, 1, &partial[CHUNK_BYTES..]).unwrap();
    vault.erase(&record.commitment).unwrap();
    vault.wipe().unwrap();
    vault.rotate_key(&[8; 32]).unwrap();

    let copy = Vault::open(&to, &KEY).unwrap();
    assert_eq!(copy.get(&record.commitment).unwrap().unwrap().text, record.text);
    assert_eq!(copy.chunk(&stored, 0).unwrap(), Some(whole));
    assert_eq!(copy.file_state(&uploading).unwrap().unwrap().chunks, 0);
    copy.check(|defect| assert_eq!(defect.table, RECORDS, "only the synthetic commitment differs"));
    copy.add_chunk(&uploading, size, 0, &partial[..CHUNK_BYTES]).unwrap();
    assert!(copy.add_chunk(&uploading, size, 1, &partial[CHUNK_BYTES..]).unwrap().complete);
}
