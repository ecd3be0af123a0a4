//! Tests that verification reports injected damage, and has no findings for intact storage.

mod planted;
mod repair;
mod world;

use std::{assert_matches, fs};

use precinto_protocol::{cbor, outcome::OutcomeRecord};

use super::{
    OnDisk,
    disk::{copy_of, table_files},
};
use crate::{
    ChannelDirectory, LogBatch, StorageError,
    engine::{
        Batch, Durability, Store, Table,
        options::{LEDGER_TABLES, RAFT_TABLES},
        rocks::RocksEngine,
    },
    identity::decode,
    keys, pages,
    snapshot::{SnapshotFiles, build},
    verify::{Check, CheckReport, Examination, Problem, Severity, differences},
};
use world::{BLOCKS, BlockGenerator, NODE, genesis_hash, identity, plain_key};

fn examine(channel: &ChannelDirectory) -> Vec<CheckReport> {
    let mut examination = Examination::open(channel, NODE, &genesis_hash()).unwrap();
    Check::ALL.into_iter().map(|check| examination.run(check)).collect()
}

/// Check, code, table and key of every finding, in order.
fn named(checked: &[CheckReport]) -> Vec<(&'static str, &'static str, &'static str, String)> {
    let findings = checked.iter().flat_map(|c| c.findings.iter().map(move |f| (c.check, f)));
    findings.map(|(check, f)| (check.name(), f.problem.code(), f.table, f.key.clone())).collect()
}

/// Returns undamaged storage with the genesis and [`BLOCKS`] blocks.
fn intact() -> OnDisk {
    let backend = OnDisk::default();
    let (raft_log, ledger) = backend.channel().create(identity()).unwrap();
    BlockGenerator::fill(&raft_log, &ledger);
    ledger.sync().unwrap();
    SnapshotFiles::build(&backend.channel().snapshots_path(), &ledger.view()).unwrap();
    drop((raft_log, ledger));
    // Opening flushes what was only in the write-ahead log into table files.
    drop(backend.channel().open(NODE, &genesis_hash()).unwrap());
    backend
}

/// Returns storage that starts from a snapshot at height [`BLOCKS`], and has `after` further
/// blocks.
fn by_snapshot(after: u64) -> OnDisk {
    let source = intact();
    let backend = OnDisk::default();
    let (_, full) = source.channel().open(NODE, &genesis_hash()).unwrap();
    let mut chunks = Vec::new();
    let manifest = build(&full.view(), |chunk| {
        chunks.push(chunk.to_vec());
        Ok(())
    })
    .unwrap();
    let channel = backend.channel();
    let (raft_log, old) = channel.create(identity()).unwrap();
    let mut install = channel.begin_install(identity(), manifest).unwrap();
    for chunk in &chunks {
        install.loader().put_chunk(chunk).unwrap();
    }
    let ledger = install.verify(|_| Ok(())).unwrap().activate(&raft_log, &old).unwrap();
    let mark = raft_log.announced_install().unwrap();
    let (world, batches) = BlockGenerator::of(BLOCKS + after);
    let reset = LogBatch { snapshot: mark, sync: true, ..LogBatch::default() };
    raft_log.append(&[reset, world.entries_after(2 * BLOCKS)]).unwrap();
    for batch in &batches[1 + BLOCKS as usize..] {
        ledger.commit_block(batch).unwrap();
    }
    ledger.save_own_checkpoint(&world.checkpoint(BLOCKS + after)).unwrap();
    drop((raft_log, old, ledger));
    drop(channel.open(NODE, &genesis_hash()).unwrap());
    backend
}

#[test]
fn intact_storage_has_no_findings() {
    let checked = examine(&intact().channel());
    assert_eq!(named(&checked), []);
    assert!(checked.iter().all(|c| c.incomplete_reason.is_none() && c.rows > 0), "{checked:#?}");
    let rows = |check| checked.iter().find(|c| c.check == check).unwrap().rows;
    assert_eq!(rows(Check::RaftLog), 2 * BLOCKS);
    assert_eq!(rows(Check::Blocks), 2 * (BLOCKS + 1));
    // Each outcome also has an entry in the transaction index.
    assert_eq!(rows(Check::Outcomes), 2 * 2 * BLOCKS);
}

#[test]
fn intact_storage_that_began_with_a_snapshot_has_no_findings() {
    for after in [0, 2] {
        let backend = by_snapshot(after);
        let mut examination = Examination::open(&backend.channel(), NODE, &genesis_hash()).unwrap();
        let checked = Check::ALL.map(|check| examination.run(check));
        assert_eq!(named(&checked), []);
        assert!(checked.iter().all(|c| c.incomplete_reason.is_none()), "{checked:#?}");
        assert_eq!(examination.first_height(), Some(BLOCKS));
        let rows = |check| checked.iter().find(|c| c.check == check).unwrap().rows;
        assert_eq!(rows(Check::Blocks), 2 * (1 + after));
        assert_eq!(rows(Check::Outcomes), 2 * 2 * after);
    }
}

#[test]
fn a_new_storage_has_no_findings_and_a_missing_one_is_an_error() {
    let backend = OnDisk::default();
    let open = || Examination::open(&backend.channel(), NODE, &genesis_hash());
    assert_matches!(open().err(), Some(StorageError::Missing { .. }));
    let running = backend.channel().create(identity()).unwrap();
    assert_matches!(open().err(), Some(StorageError::InUse { .. }));
    drop(running);
    let checked = examine(&backend.channel());
    assert_eq!(named(&checked), []);
    assert!(checked.iter().all(|c| c.incomplete_reason.is_none()), "{checked:#?}");
}

/// A copy of a storage, to be damaged.
struct StorageCopy {
    backend: OnDisk,
}

impl StorageCopy {
    fn of(intact: &OnDisk) -> StorageCopy {
        let backend = OnDisk::default();
        copy_of(
            &intact.directory.path().join("channel"),
            &backend.directory.path().join("channel"),
        );
        StorageCopy { backend }
    }

    fn store(&self, raft: bool) -> Store {
        let channel = self.backend.directory.path().join("channel");
        let ledger = fs::read_to_string(channel.join("ledger.current")).unwrap();
        let (name, tables) =
            if raft { ("raft", RAFT_TABLES) } else { (&ledger[..], LEDGER_TABLES) };
        Store::new(RocksEngine::open(&channel.join(name), tables).unwrap())
    }

    fn write(&self, table: Table, change: impl FnOnce(&mut Batch)) {
        let mut batch = Batch::default();
        change(&mut batch);
        let raft = RAFT_TABLES.contains(&table);
        self.store(raft).write(batch, Durability::Synced).unwrap();
    }

    fn put(&self, table: Table, key: &[u8], body: &[u8]) {
        self.write(table, |batch| batch.put(table, key, body));
    }

    fn delete(&self, table: Table, key: &[u8]) {
        self.write(table, |batch| batch.delete(table, key));
    }

    fn get(&self, table: Table, key: &[u8]) -> Vec<u8> {
        self.store(RAFT_TABLES.contains(&table)).view().get(table, key).unwrap().unwrap()
    }

    /// Changes a CBOR value, and stores it with a valid checksum.
    fn change<T>(&self, table: Table, key: &[u8], change: impl FnOnce(&mut T))
    where
        T: for<'b> minicbor::Decode<'b, ()> + minicbor::Encode<()>,
    {
        let mut value: T = decode(table, key, &self.get(table, key)).unwrap();
        change(&mut value);
        self.put(table, key, &cbor::encode(&value));
    }

    /// Writes a raw value without a new checksum, as a bug or a bit flip in memory would.
    fn put_raw(&self, table: Table, key: &[u8], wrapped: &[u8]) {
        self.write(table, |batch| {
            batch.ops.push(crate::engine::Op::Put(table, key.to_vec(), wrapped.to_vec()));
        });
    }

    fn findings(&self) -> Vec<(&'static str, &'static str, &'static str, String)> {
        named(&examine(&self.backend.channel()))
    }
}

fn n(number: u64) -> [u8; 8] {
    keys::number(number)
}

#[test]
fn a_corrupt_table_file_is_reported() {
    let intact = intact();
    let copy = StorageCopy::of(&intact);
    let marked = world::GENESIS;
    let mut damaged = 0;
    for file in table_files(&copy.backend.directory.path().join("channel/ledger-0")) {
        let mut bytes = fs::read(&file).unwrap();
        if let Some(at) = bytes.windows(marked.len()).position(|window| window == marked) {
            bytes[at] ^= 1;
            fs::write(&file, bytes).unwrap();
            damaged += 1;
        }
    }
    assert_eq!(damaged, 1);
    let checked = examine(&copy.backend.channel());
    let findings = named(&checked);
    assert_eq!(findings[0].1, "table-unreadable", "{findings:?}");
    assert_eq!((findings.len(), findings[0].2), (1, "blocks"));
    // The check that needs the table reports that it could not be completed.
    let blocks = checked.iter().find(|c| c.check == Check::Blocks).unwrap();
    assert!(
        blocks.incomplete_reason.as_ref().is_some_and(|why| why.contains("rocksdb")),
        "{blocks:?}"
    );
    let others = checked.iter().filter(|c| c.check != Check::Blocks);
    assert!(others.clone().all(|c| c.incomplete_reason.is_none() && c.rows > 0), "{checked:#?}");
}

#[test]
fn a_lost_store_is_reported_with_its_severity() {
    let intact = intact();
    for (lost, problem, severity) in [
        ("raft", Problem::StoreMissing, Severity::Unrecoverable),
        ("ledger-0", Problem::StoreMissing, Severity::Ledger),
    ] {
        let copy = StorageCopy::of(&intact);
        fs::remove_dir_all(copy.backend.directory.path().join("channel").join(lost)).unwrap();
        let checked = examine(&copy.backend.channel());
        let finding = &checked[0].findings[0];
        assert_eq!((finding.problem, finding.severity), (problem, severity), "{finding:?}");
    }
    let copy = StorageCopy::of(&intact);
    for file in table_files(&copy.backend.directory.path().join("channel/ledger-0")) {
        fs::remove_file(file).unwrap();
    }
    let checked = examine(&copy.backend.channel());
    assert_eq!(checked[0].findings[0].problem, Problem::StoreUnreadable);
}

#[test]
fn a_damaged_snapshot_is_a_notice() {
    let copy = StorageCopy::of(&intact());
    let snapshots = copy.backend.channel().snapshots_path();
    let newest = fs::read_dir(snapshots).unwrap().next().unwrap().unwrap().path();
    fs::write(newest.join("chunk-00000"), b"damage").unwrap();
    let checked = examine(&copy.backend.channel());
    let [finding] = &checked.last().unwrap().findings[..] else { panic!("{checked:?}") };
    assert_eq!((finding.problem, finding.severity), (Problem::SnapshotDamaged, Severity::Notice));
}

#[test]
fn a_ledger_differs_from_its_replay_where_it_was_changed() {
    let original = intact();
    let copy = StorageCopy::of(&intact());
    copy.put(Table::State, plain_key(3).as_bytes(), b"another value");
    copy.delete(Table::Events, &keys::page(&n(4), 0));
    let (_, stored) = copy.backend.channel().open(NODE, &genesis_hash()).unwrap();
    let (_, replayed) = original.channel().open(NODE, &genesis_hash()).unwrap();
    let (rows, count, findings) = differences(&stored.view(), &replayed.view()).unwrap();
    let named: Vec<_> = findings.iter().map(|f| (f.problem, f.table)).collect();
    assert_eq!(named, [(Problem::DiffersFromReplay, "state"), (Problem::Missing, "events")]);
    assert!(rows > 50 && count == 2);
    assert_eq!(differences(&replayed.view(), &replayed.view()).unwrap().1, 0);
}

#[test]
fn replay_comparison_ignores_outcome_messages() {
    let intact = intact();
    let differing = |change: fn(&mut OutcomeRecord)| {
        let copy = StorageCopy::of(&intact);
        let key = keys::page(&n(2), 0);
        let page = copy.get(Table::Outcomes, &key);
        let mut outcomes = pages::decode(Table::Outcomes, &key, &page).unwrap();
        for outcome in &mut outcomes {
            let mut record: OutcomeRecord = cbor::decode(&outcome[32..]).unwrap();
            change(&mut record);
            outcome.truncate(32);
            outcome.extend(cbor::encode(&record));
        }
        copy.write(Table::Outcomes, |batch| {
            pages::put(batch, Table::Outcomes, &n(2), 0, &outcomes);
        });
        let (_, stored) = copy.backend.channel().open(NODE, &genesis_hash()).unwrap();
        let (_, replayed) = intact.channel().open(NODE, &genesis_hash()).unwrap();
        differences(&stored.view(), &replayed.view()).unwrap().1
    };
    // The message is so long that the second outcome moves to another page.
    assert_eq!(differing(|outcome| outcome.message = "in other words ".repeat(200)), 0);
    assert_eq!(differing(|outcome| outcome.fuel += 1), 2);
}
