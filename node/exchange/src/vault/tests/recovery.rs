//! Id keys, marks of lost records, and the origin of files.

use super::*;
use crate::IdKeys;

#[test]
fn id_keys_survive_a_rotation_and_their_copy_opens_in_a_new_vault_with_the_same_key() {
    let (directory, vault) = new_vault();
    assert_eq!(vault.id_keys().unwrap(), Some(IdKeys::default()));
    let keys = vault.own_id_key(1, 5);
    vault.store_id_keys(&keys).unwrap();
    vault.rotate_key(&[8; 32]).unwrap();
    let copy = vault.encrypt_id_keys(&keys);
    drop(vault);
    let reopened = Vault::open(directory.path(), &[8; 32]).unwrap();
    assert_eq!(reopened.id_keys().unwrap().as_ref(), Some(&keys));
    let empty = tempdir().unwrap();
    assert_eq!(Vault::open(empty.path(), &[8; 32]).unwrap().decrypt_id_keys(&copy), Some(keys));
    assert_eq!(new_vault().1.decrypt_id_keys(&copy), None);
}

#[test]
fn a_record_stays_lost_over_a_restart_until_it_arrives() {
    let (directory, vault) = new_vault();
    let entries = [entry(1, 5, &[]), entry(2, 5, &[])];
    let record_type = RecordType::ControlResult;
    let wanted = entries.each_ref().map(|it| VersionRef {
        record_type,
        id: it.id,
        commitment: it.commitment,
    });
    vault.put(&entries[..1]).unwrap();
    let marked = vault.mark_lost(&"uy-dna".into(), &wanted).unwrap();
    assert_eq!(marked.iter().map(|it| it.id).collect::<Vec<_>>(), [wanted[1].id]);
    drop(vault);
    let vault = Vault::open(directory.path(), &KEY).unwrap();
    assert!(vault.is_lost(&marked[0], &wanted[1].commitment));
    vault.put(&entries[1..]).unwrap();
    assert!(!vault.is_lost(&marked[0], &wanted[1].commitment));
}

#[test]
fn a_file_came_from_an_owner_only_if_all_its_chunks_did() {
    let content = vec![3; CHUNK_BYTES + 1];
    let digest = sha256(&[&content]);
    let bytes = content.len() as u64;
    for (senders, expected) in [(["uy", "uy"], [true, false]), (["uy", "pe"], [false, false])] {
        let (_directory, vault) = new_vault();
        vault.put(&[Entry { files: vec![digest], ..entry(1, 5, &[]) }]).unwrap();
        for ((index, chunk), sender) in (0..).zip(content.chunks(CHUNK_BYTES)).zip(senders) {
            vault.add_fetched_chunk(&digest, sender, bytes, index, chunk).unwrap();
        }
        vault.add_fetched_chunk(&digest, "pe", bytes, 1, &[3]).unwrap();
        assert_eq!(["uy", "pe"].map(|it| vault.was_delivered_by(&digest, it).unwrap()), expected);
    }
}
