//! Erasure, as seen by somebody who holds the disk and the vault key.

use std::{
    assert_matches,
    time::{Duration, Instant},
};

use super::{versions::raw, *};

/// Returns byte strings that reveal a record on disk: its wrapped key, and the suffix that all its
/// index keys share.
fn traces(vault: &Vault, entry: &Entry) -> [Vec<u8>; 2] {
    let wrapped = vault.db.get_cf(vault.table(KEYS), entry.commitment.as_bytes()).unwrap();
    [wrapped.unwrap(), vault.index_keys(entry).next().unwrap()[8..].to_vec()]
}

/// Returns a record whose commitment does not compress, so that its tokens are visible in table
/// files.
fn record(number: u8) -> Entry {
    let time_ms = 1_790_000_000_000 + 7_654_321 * u64::from(number);
    Entry { commitment: sha256(&[&[number]]), ..entry(number, time_ms, &["drugs", "cocaine"]) }
}

fn visible(directory: &TempDir, traces: &[Vec<u8>; 2]) -> [bool; 2] {
    traces.each_ref().map(|it| on_disk(directory.path(), it))
}

#[test]
fn a_wipe_removes_the_key_and_tokens_despite_a_restart_at_any_step() {
    for (records, restarts) in [1, 40].into_iter().flat_map(|n| (0..8).map(move |it| (n, it))) {
        let (directory, mut vault) = new_vault();
        let restart = |vault: Vault, step: u8| {
            if restarts & step == 0 {
                return vault;
            }
            drop(vault);
            Vault::open(directory.path(), &KEY).unwrap()
        };
        let entries: Vec<Entry> = (0..records).map(record).collect();
        vault.put(&entries).unwrap();
        vault.wipe().unwrap();
        vault = restart(vault, 1);
        let traces = traces(&vault, &entries[0]);
        assert_eq!(visible(&directory, &traces), [true; 2], "the test can see both");
        vault.erase(&entries[0].commitment).unwrap();
        vault = restart(vault, 2);
        vault.wipe().unwrap();
        vault = restart(vault, 4);
        assert_eq!(visible(&directory, &traces), [false; 2], "{records} records, {restarts:03b}");
        assert!(entries[1..].iter().all(|it| vault.get(&it.commitment).unwrap().is_some()));
    }
}

#[test]
fn a_record_that_was_only_in_the_write_ahead_log_is_wiped() {
    let (directory, vault) = new_vault();
    vault.put(&[record(1)]).unwrap();
    let traces = traces(&vault, &record(1));
    vault.erase(&record(1).commitment).unwrap();
    assert_eq!(visible(&directory, &traces), [true; 2]);
    vault.wipe().unwrap();
    assert_eq!(visible(&directory, &traces), [false; 2]);
}

#[test]
fn only_an_erasure_that_is_not_an_expiry_makes_the_wipe_urgent() {
    let (_directory, vault) = new_vault();
    assert!(vault.needs_urgent_wipe(), "an earlier run may have left an erasure");
    vault.put(&[1, 2, 3].map(record)).unwrap();
    vault.wipe().unwrap();
    let state = || (vault.has_wiped(vault.erasure_count()), vault.needs_urgent_wipe());
    assert_eq!(state(), (true, false));
    let earlier_count = vault.erasure_count();
    assert_eq!(vault.erase_expired(&[record(1).commitment]).unwrap(), 1);
    assert_eq!((state(), vault.has_wiped(earlier_count)), ((false, false), true));
    vault.hasten_wipe();
    assert_eq!(state(), (false, true));
    vault.wipe_unless_overtaken().unwrap();
    assert_eq!(state(), (true, false));
    vault.erase(&record(2).commitment).unwrap();
    assert_eq!(state(), (false, true));
    vault.wipe_until(|_| true).unwrap();
    assert_eq!(state(), (false, true), "a wipe that gives up covers nothing");
}

#[test]
fn a_vault_of_an_earlier_release_is_wiped_once() {
    let (directory, vault) = new_vault();
    vault.put(&[record(1)]).unwrap();
    let traces = traces(&vault, &record(1));
    drop(vault);
    // Earlier releases left the deleted key in a table file, and the tokens of a damaged record in
    // the index.
    let db = raw(directory.path());
    for table in [KEYS, RECORDS] {
        db.delete_cf(db.cf_handle(table).unwrap(), record(1).commitment.as_bytes()).unwrap();
    }
    drop(db);
    let vault = Vault::open(directory.path(), &KEY).unwrap();
    assert_eq!(visible(&directory, &traces), [true; 2]);
    vault.wipe().unwrap();
    assert_eq!(visible(&directory, &traces), [false; 2]);
    let sequence = vault.db.latest_sequence_number();
    vault.wipe().unwrap();
    assert_eq!(vault.db.latest_sequence_number(), sequence, "the second wipe does nothing");
}

#[test]
fn erasing_a_damaged_record_removes_its_tokens_and_its_file() {
    let (directory, vault) = new_vault();
    let digest = sha256(&[b"abc"]);
    vault.add_chunk(&digest, 3, 0, b"abc").unwrap();
    let entry = Entry { files: vec![digest], ..record(1) };
    vault.put(&[entry.clone(), record(2)]).unwrap();
    let traces = traces(&vault, &entry);
    vault.db.put_cf(vault.table(RECORDS), entry.commitment.as_bytes(), b"damaged").unwrap();
    vault.erase(&entry.commitment).unwrap();
    vault.wipe().unwrap();
    assert_eq!(visible(&directory, &traces), [false; 2]);
    assert_eq!((vault.file_state(&digest).unwrap(), vault.damaged_count()), (None, 0));
    assert_eq!(vault.find(&search(&["drugs"])).unwrap().commitments, [record(2).commitment]);
}

#[test]
fn a_wipe_waits_for_a_search_that_still_reads_the_old_files() {
    let (directory, vault) = new_vault();
    vault.put(&[record(1)]).unwrap();
    vault.wipe().unwrap();
    let traces = traces(&vault, &record(1));
    let search = vault.db.iterator_cf(vault.table(KEYS), IteratorMode::Start);
    vault.erase(&record(1).commitment).unwrap();
    std::thread::scope(|scope| {
        let wiping = scope.spawn(|| vault.wipe().map(|()| visible(&directory, &traces)));
        std::thread::sleep(Duration::from_millis(300));
        drop(search);
        assert_eq!(wiping.join().unwrap().unwrap(), [false; 2]);
    });
}

#[test]
fn indexing_resumes_after_a_restart_and_erasure_wipes_the_added_tokens() {
    let (directory, vault) = new_vault();
    vault.put(&(0..100).map(record).collect::<Vec<_>>()).unwrap();
    let visits = std::cell::Cell::new(0);
    let terms = |_: &Entry| {
        visits.set(visits.get() + 1);
        vec!["eori:NL1".to_owned()]
    };
    assert!(!vault.reindex(terms).unwrap());
    drop(vault);
    let vault = Vault::open(directory.path(), &KEY).unwrap();
    assert_eq!(vault.indexed_format().unwrap(), 1);
    // The completion marker of format 2 does not end the indexing.
    vault.db.put_opt(b"reindexed", [], Synced).unwrap();
    assert_eq!(vault.indexed_format().unwrap(), 2);
    vault.db.put_opt(b"reindexed-3", [], Synced).unwrap();
    assert_eq!(vault.indexed_format().unwrap(), 3);
    assert!(vault.reindex(terms).unwrap() && vault.reindex(terms).unwrap());
    assert_eq!((visits.get(), vault.indexed_format().unwrap()), (100, 4));

    let search = Search { limit: 200, ..search(&["eori:NL1"]) };
    assert_eq!(vault.positions(&search).unwrap().0.len(), 100);
    let traces = traces(&vault, &record(1));
    vault.erase(&record(1).commitment).unwrap();
    assert_eq!(vault.positions(&search).unwrap().0.len(), 99);
    vault.wipe().unwrap();
    assert_eq!(visible(&directory, &traces), [false; 2]);
}

#[test]
fn an_erasure_counts_the_stored_records_and_leaves_the_others_damage_and_files() {
    let (_directory, vault) = new_vault();
    let digests = [b"abc", b"def"].map(|content| {
        let digest = sha256(&[content]);
        vault.add_chunk(&digest, 3, 0, content).unwrap();
        digest
    });
    let entries =
        [1, 2].map(|it| Entry { files: vec![digests[usize::from(it) - 1]], ..record(it) });
    vault.put(&[&entries[..], &[record(3)]].concat()).unwrap();
    for entry in &entries {
        vault.db.put_cf(vault.table(RECORDS), entry.commitment.as_bytes(), b"damaged").unwrap();
        assert!(vault.get(&entry.commitment).is_err());
    }
    assert_eq!(vault.erase_all(&[1, 3, 4].map(|it| record(it).commitment)).unwrap(), 2);
    assert_eq!(digests.map(|it| vault.file_state(&it).unwrap().is_some()), [false, true]);
    assert_eq!(vault.damaged_count(), 1);
    assert_eq!([1, 2].map(|it| vault.erase(&record(it).commitment).unwrap()), [false, true]);
}

#[test]
fn an_obsolete_file_with_data_fails_the_wipe_after_the_timeout() {
    let (_directory, vault) = new_vault();
    let timeout = Duration::from_millis(30);
    let wait = |content: &[u8]| {
        fs::write(vault.db.path().join("old.log"), content).unwrap();
        vault.wait_until_deleted(["old.log".into(), "gone.log".into()].into(), timeout)
    };
    wait(b"").unwrap();
    let start = Instant::now();
    assert_matches!(wait(b"k"), Err(VaultError::NotWiped(cause)) if cause.contains("old.log"));
    assert!(start.elapsed() >= timeout);
}
