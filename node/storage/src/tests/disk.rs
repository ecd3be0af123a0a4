//! Tests that need a real disk: damaged, copied and partly removed directories.

use std::{
    env, fs,
    os::unix::process::ExitStatusExt,
    path::{Path, PathBuf},
    process::{self, Command, Stdio},
};

use super::{
    Backend, OnDisk,
    chain::{Step, chain},
    conformance_ledger::{check_state, commit_all},
    conformance_raft::{committed, entries, entry},
    genesis, identity,
};
use crate::{
    ChannelDirectory, RaftLog, StorageError, StorageIdentity,
    engine::{
        Engine, Store, Table,
        options::{LEDGER_TABLES, RAFT_TABLES},
        rocks::RocksEngine,
    },
    keys::{self, meta},
};

/// Copies the files of a stopped node.
pub(crate) fn copy_of(directory: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for file in fs::read_dir(directory).unwrap() {
        let file = file.unwrap();
        let target = to.join(file.file_name());
        if file.file_type().unwrap().is_dir() {
            copy_of(&file.path(), &target);
        } else {
            fs::copy(file.path(), target).unwrap();
        }
    }
}

/// The test runs itself in a child process, which aborts without closing the databases.
#[test]
fn what_was_committed_and_appended_survives_a_kill() {
    const NAME: &str = "tests::disk::what_was_committed_and_appended_survives_a_kill";
    const DIRECTORY: &str = "PRECINTO_TEST_KILLED_IN";
    let chain = chain(5);
    if let Some(directory) = env::var_os(DIRECTORY) {
        let (log, ledger) = ChannelDirectory::new(directory).create(identity()).unwrap();
        commit_all(&ledger, &chain.blocks);
        log.append(&[entries(1..=9, 1), committed(1, 8)]).unwrap();
        process::abort();
    }
    let backend = OnDisk::default();
    let directory = channel_file(&backend, "");
    let mut child = Command::new(env::current_exe().unwrap());
    child.args([NAME, "--exact"]).env(DIRECTORY, &directory).stdout(Stdio::null());
    let status = child.status().unwrap();
    assert_eq!(status.signal(), Some(6), "it aborted: {status}");
    let (log, ledger) = backend.reopen();
    assert_eq!((log.last_index(), log.hard_state().commit), (9, 8));
    check_state(&ledger.view(), &chain).unwrap();
}

fn channel_file(backend: &OnDisk, name: &str) -> PathBuf {
    backend.directory.path().join("channel").join(name)
}

pub(crate) fn table_files(directory: &Path) -> Vec<PathBuf> {
    let files = fs::read_dir(directory).unwrap().map(|file| file.unwrap().path());
    files.filter(|path| path.extension().is_some_and(|kind| kind == "sst")).collect()
}

#[test]
fn a_corrupt_block_is_not_served() {
    let backend = OnDisk::default();
    let marked = b"a block with bytes to find in a file";
    let (log, ledger) = backend.new_node();
    let mut block = chain(1).blocks[0].clone();
    block.block = marked.to_vec();
    ledger.commit_block(&block).unwrap();
    drop((log, ledger));
    // Opening flushes what was only in the write-ahead log into table files.
    drop(backend.reopen());
    let mut damaged = 0;
    for file in table_files(&channel_file(&backend, "ledger-0")) {
        let mut bytes = fs::read(&file).unwrap();
        if let Some(at) = bytes.windows(marked.len()).position(|window| window == marked) {
            bytes[at] ^= 1;
            fs::write(&file, bytes).unwrap();
            damaged += 1;
        }
    }
    assert_eq!(damaged, 1);
    let (_, ledger) = backend.reopen();
    assert!(matches!(ledger.view().block(0), Err(StorageError::Corrupt { .. })));
    assert!(ledger.view().summary(0).unwrap().is_some(), "the rest is served");
}

/// Writes a raw value without a new checksum, as a bug or a bit flip in memory would. RocksDB
/// cannot detect this damage.
fn overwrite(
    backend: &OnDisk,
    name: &str,
    tables: &'static [Table],
    table: Table,
    key: &[u8],
    with: &[u8],
) {
    let engine = RocksEngine::open(&channel_file(backend, name), tables).unwrap();
    let mut batch = crate::engine::Batch::default();
    batch.ops.push(crate::engine::Op::Put(table, key.to_vec(), with.to_vec()));
    engine.write(batch, crate::engine::Durability::Synced).unwrap();
}

#[test]
fn a_block_stored_at_the_wrong_height_is_reported_as_corrupt() {
    let backend = OnDisk::default();
    let (log, ledger) = backend.new_node();
    commit_all(&ledger, &chain(2).blocks);
    drop((log, ledger));
    let engine = RocksEngine::open(&channel_file(&backend, "ledger-0"), LEDGER_TABLES).unwrap();
    let first = engine.view().get(Table::Blocks, &keys::number(0)).unwrap().unwrap();
    drop(engine);
    let second = keys::number(1);
    overwrite(&backend, "ledger-0", LEDGER_TABLES, Table::Blocks, &second, &first);
    let view = backend.reopen().1.view();
    assert!(view.block(0).unwrap().is_some());
    assert!(matches!(view.block(1), Err(StorageError::Corrupt { table: "blocks", .. })));
}

#[test]
fn a_raft_log_with_a_hole_or_without_its_tail_is_refused_at_start() {
    for (lost, reason) in [(4, "does not follow"), (6, "the end of the log was lost")] {
        let backend = OnDisk::default();
        let (log, ledger) = backend.new_node();
        log.append(&[entries(1..=6, 1), committed(1, 6)]).unwrap();
        drop((log, ledger));
        let engine = RocksEngine::open(&channel_file(&backend, "raft"), RAFT_TABLES).unwrap();
        let mut batch = crate::engine::Batch::default();
        batch.delete(Table::RaftEntries, keys::number(lost));
        engine.write(batch, crate::engine::Durability::Synced).unwrap();
        drop(engine);
        let path = channel_file(&backend, "raft");
        let store = Store::new(RocksEngine::open(&path, RAFT_TABLES).unwrap());
        let error = RaftLog::open(store, &path, 3, &genesis()).err().unwrap();
        assert!(error.to_string().contains(reason), "{error}");
    }
}

#[test]
fn a_damaged_raft_entry_is_found_at_start() {
    let backend = OnDisk::default();
    let (log, ledger) = backend.new_node();
    log.append(&[entries(1..=3, 1)]).unwrap();
    assert_eq!(log.entries(2, 3, 9).unwrap(), [entry(2, 1)]);
    drop((log, ledger));
    let key = keys::number(2);
    overwrite(&backend, "raft", RAFT_TABLES, Table::RaftEntries, &key, b"\x01damaged value");
    let error = backend.open(3, &genesis()).err().unwrap();
    assert!(matches!(error, StorageError::Corrupt { table: "raft-entries", .. }), "{error}");
}

#[test]
fn a_flipped_bit_in_the_write_ahead_log_does_not_shorten_the_raft_log() {
    let backend = OnDisk::default();
    let (log, ledger) = backend.new_node();
    for index in 1..=20 {
        log.append(&[entries(index..=index, 1)]).unwrap();
    }
    drop((log, ledger));
    let files = fs::read_dir(channel_file(&backend, "raft")).unwrap().map(|it| it.unwrap().path());
    let wal = files.filter(|it| it.extension().is_some_and(|it| it == "log")).max().unwrap();
    let mut bytes = fs::read(&wal).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    fs::write(&wal, bytes).unwrap();
    for attempt in 1..=2 {
        let error = backend.open(3, &genesis()).err().unwrap();
        assert!(error.to_string().contains("synced operations are missing"), "{attempt}: {error}");
    }
}

#[test]
fn a_newer_format_is_refused_with_its_version() {
    let backend = OnDisk::default();
    drop(backend.new_node());
    overwrite(&backend, "raft", RAFT_TABLES, Table::RaftMeta, meta::IDENTITY, &[9, 0, 0]);
    let error = backend.open(3, &genesis()).err().unwrap();
    assert!(matches!(error, StorageError::FormatVersion { found: 9, .. }), "{error}");
}

#[test]
fn a_lost_raft_log_is_never_recreated() {
    let backend = OnDisk::default();
    let (log, ledger) = backend.new_node();
    commit_all(&ledger, &chain(1).blocks);
    drop((log, ledger));
    fs::remove_dir_all(channel_file(&backend, "raft")).unwrap();
    assert!(matches!(backend.open(3, &genesis()), Err(StorageError::LogLost { .. })));
    assert!(matches!(backend.create(identity()), Err(StorageError::LogLost { .. })));
}

fn table_names(database: &Path) -> Vec<String> {
    rocksdb::DB::list_cf(&rocksdb::Options::default(), database).unwrap()
}

fn drop_table(database: &Path, table: Table) {
    let options = rocksdb::Options::default();
    let mut db = rocksdb::DB::open_cf(&options, database, table_names(database)).unwrap();
    db.drop_cf(table.name()).unwrap();
}

#[test]
fn a_lost_table_is_refused_as_damage_and_not_recreated() {
    let cases =
        [("raft", Table::RaftEntries), ("ledger-0", Table::State), ("ledger-0", Table::Evidence)];
    for (name, lost) in cases {
        let backend = OnDisk::default();
        drop(backend.new_node());
        let database = channel_file(&backend, name);
        drop_table(&database, lost);
        let error = backend.open(3, &genesis()).err().unwrap();
        assert!(
            matches!(error, StorageError::Corrupt { table, .. } if table == lost.name()),
            "{error}"
        );
        assert!(!table_names(&database).contains(&lost.name().into()));
    }
}

#[test]
fn a_lost_ledger_directory_is_refused_and_not_recreated() {
    let backend = OnDisk::default();
    drop(backend.new_node());
    let database = channel_file(&backend, "ledger-0");
    fs::remove_dir_all(&database).unwrap();
    assert!(matches!(backend.open(3, &genesis()), Err(StorageError::Missing { .. })));
    assert!(!database.exists());
}

/// `Evidence` stands in for a table that a later release adds.
#[test]
fn a_table_of_a_later_release_is_added_to_an_existing_database() {
    let backend = OnDisk::default();
    let chain = chain(3);
    let (log, ledger) = backend.new_node();
    commit_all(&ledger, &chain.blocks);
    drop((log, ledger));
    let database = channel_file(&backend, "ledger-0");
    drop_table(&database, Table::Evidence);
    drop(RocksEngine::open_requiring(&database, LEDGER_TABLES, Table::Checkpoints).unwrap());
    assert!(table_names(&database).contains(&Table::Evidence.name().into()));
    check_state(&backend.reopen().1.view(), &chain).unwrap();
}

#[test]
fn an_interrupted_creation_is_done_again() {
    let backend = OnDisk::default();
    drop(backend.new_node());
    // The Raft log is created last; nothing was committed without it.
    fs::rename(channel_file(&backend, "raft"), channel_file(&backend, "raft.tmp")).unwrap();
    let again = StorageIdentity { storage_id: [8; 16], ..identity() };
    let (log, ledger) = backend.create(again).unwrap();
    assert_eq!((log.storage_id(), ledger.identity()), ([8; 16], &again));
    drop((log, ledger));
    // Simulate a second interruption, during the removal of the first attempt's files.
    fs::remove_dir_all(channel_file(&backend, "raft")).unwrap();
    fs::remove_file(channel_file(&backend, "ledger.current")).unwrap();
    for file in table_files(&channel_file(&backend, "ledger-0")) {
        fs::remove_file(file).unwrap();
    }
    backend.new_node();
}

#[test]
fn a_ledger_of_another_installation_is_refused() {
    let backend = OnDisk::default();
    let other = OnDisk::default();
    drop(backend.new_node());
    drop(other.create(StorageIdentity { storage_id: [9; 16], ..identity() }).unwrap());
    fs::remove_dir_all(channel_file(&backend, "ledger-0")).unwrap();
    copy_of(&channel_file(&other, "ledger-0"), &channel_file(&backend, "ledger-0"));
    match backend.open(3, &genesis()) {
        Err(StorageError::Foreign { what, .. }) => assert_eq!(what, "storage id"),
        other => panic!("{:?}", other.err()),
    }
}

#[test]
fn storage_in_use_is_not_opened_a_second_time() {
    let backend = OnDisk::default();
    let _in_use = backend.new_node();
    assert!(matches!(backend.open(3, &genesis()), Err(StorageError::InUse { .. })));
}

#[test]
fn a_view_stays_valid_after_deletions_and_after_the_ledger_is_dropped() {
    let backend = OnDisk::default();
    let (_, ledger) = backend.new_node();
    let mut chain = chain(2);
    commit_all(&ledger, &chain.blocks);
    let view = ledger.view();
    let seen = chain.clone();
    for _ in 0..3 {
        let writes = (0..24).map(|number| (number, None)).collect();
        ledger.commit_block(&chain.next(&Step { writes, ..Step::default() })).unwrap();
    }
    drop(ledger);
    check_state(&view, &seen).unwrap();
}
