//! The format marker.

use rocksdb::{DB, Options};

use super::*;

const MARKER: &[u8] = b"format";

/// Opens the database of a closed vault directly, with all its tables.
pub(super) fn raw(directory: &Path) -> DB {
    let options = Options::default();
    DB::open_cf(&options, directory, DB::list_cf(&options, directory).unwrap()).unwrap()
}

pub(super) fn files(directory: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = fs::read_dir(directory).unwrap().map(|it| it.unwrap().path());
    paths.filter(|it| it.is_file()).map(|it| (it.clone(), fs::read(it).unwrap())).collect()
}

/// Returns the error of opening a vault, and asserts that the attempt changed no file.
pub(super) fn refusal(directory: &Path) -> VaultError {
    let before = files(directory);
    let error = Vault::open(directory, &KEY).err().unwrap();
    assert!(files(directory) == before, "the refused vault was modified");
    error
}

#[test]
fn new_and_unversioned_vaults_get_the_marker() {
    let (directory, vault) = new_vault();
    assert_eq!(vault.db.get(MARKER).unwrap(), Some(vec![0, 0, 0, 5]));
    let record = entry(1, 5, &["a"]);
    vault.put(std::slice::from_ref(&record)).unwrap();
    drop(vault);
    raw(directory.path()).delete(MARKER).unwrap();

    let vault = Vault::open(directory.path(), &KEY).unwrap();
    assert_eq!(vault.db.get(MARKER).unwrap(), Some(vec![0, 0, 0, 5]));
    assert_eq!(vault.get(&record.commitment).unwrap(), Some(record));
}

#[test]
fn a_newer_vault_with_other_tables_is_refused_unchanged() {
    let (directory, vault) = new_vault();
    drop(vault);
    let mut db = raw(directory.path());
    db.drop_cf(PROPOSALS).unwrap();
    db.create_cf("unknown", &Options::default()).unwrap();
    db.put_cf(db.cf_handle("unknown").unwrap(), "key", "value").unwrap();
    db.put(MARKER, 6u32.to_be_bytes()).unwrap();
    drop(db);
    let message = refusal(directory.path()).to_string();
    assert!(message.contains("has format 6") && message.contains("up to format 5"), "{message}");
}

#[test]
fn a_damaged_marker_is_refused() {
    let (directory, vault) = new_vault();
    drop(vault);
    for marker in [&[][..], &[1], &[0, 0, 0, 0], &[0, 0, 0, 1, 0]] {
        raw(directory.path()).put(MARKER, marker).unwrap();
        assert!(matches!(refusal(directory.path()), VaultError::DamagedFormat), "{marker:?}");
    }
}
