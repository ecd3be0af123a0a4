//! Tests that need the simulated disk: power failures and failed writes.

use super::{
    Backend, InMemory,
    chain::chain,
    conformance_ledger::{check_state, commit_all, own},
    conformance_raft::{committed, entries},
};
use crate::{
    ChannelDirectory, LogBatch, StorageError,
    memory::{MemoryDisk, MemoryVolume},
};

#[test]
fn a_power_failure_loses_a_suffix_of_the_unsynced_writes() {
    let all = chain(6);
    for survivors in 0..=3 {
        let backend = InMemory::default();
        let (_, ledger) = backend.new_node();
        commit_all(&ledger, &all.blocks[..3]);
        ledger.sync().unwrap();
        commit_all(&ledger, &all.blocks[3..]);
        assert_eq!(backend.ledger.pending_writes(), 3);
        backend.ledger.crash(survivors);
        let (_, ledger) = backend.reopen();
        let left = chain(3 + survivors as u8);
        check_state(&ledger.view(), &left).unwrap();
        let applied = ledger.head().unwrap().applied;
        assert_eq!(applied.index, left.blocks.last().unwrap().summary.raft_index);
        assert_eq!(ledger.last_synced(), applied, "what is found at start is synced at start");
        backend.ledger.crash(0);
        commit_all(&backend.reopen().1, &all.blocks[3 + survivors..]);
    }
}

#[test]
fn writes_reported_as_synced_after_a_restart_survive_a_power_failure() {
    let backend = InMemory::default();
    let (_, ledger) = backend.new_node();
    commit_all(&ledger, &chain(4).blocks);
    // Restart only the process. The writes are still there, although they were never synced.
    let synced = backend.reopen().1.last_synced();
    backend.ledger.crash(0);
    assert_eq!((backend.reopen().1.head().unwrap().applied, synced.index), (synced, 6));
}

#[test]
fn a_synced_append_survives_and_an_unsynced_one_may_not() {
    let backend = InMemory::default();
    let (log, _) = backend.new_node();
    log.append(&[entries(1..=2, 1), committed(1, 1)]).unwrap();
    log.append(&[LogBatch { sync: false, ..entries(3..=4, 1) }]).unwrap();
    assert_eq!(log.last_index(), 4);
    backend.raft.crash(0);
    let (log, _) = backend.reopen();
    assert_eq!((log.last_index(), log.hard_state().commit), (2, 1));
}

#[test]
fn a_crash_that_undoes_a_compaction_loses_no_entries() {
    let backend = InMemory::default();
    let (log, _) = backend.new_node();
    log.append(&[entries(1..=5, 1), committed(1, 5)]).unwrap();
    log.compact_to(3).unwrap();
    backend.raft.crash(0);
    assert_eq!(backend.reopen().0.entries(1, 6, 999).unwrap().len(), 5);
}

#[test]
fn a_failed_write_disables_writes_until_a_restart() {
    let backend = InMemory::default();
    let (log, ledger) = backend.new_node();
    let chain = chain(2);
    ledger.commit_block(&chain.blocks[0]).unwrap();
    log.append(&[entries(1..=1, 1)]).unwrap();
    backend.raft.fail_writes();
    backend.ledger.fail_writes();
    assert!(matches!(log.append(&[entries(2..=2, 1)]), Err(StorageError::Io(_))));
    assert!(matches!(ledger.sync(), Err(StorageError::Io(_))));
    backend.raft.crash(0);
    backend.ledger.crash(1);
    // The disk works again, but the stores cannot know which writes reached it.
    assert!(matches!(log.append(&[entries(2..=2, 1)]), Err(StorageError::WritesDisabled)));
    assert!(matches!(ledger.commit_block(&chain.blocks[1]), Err(StorageError::WritesDisabled)));
    let signed = ledger.save_own_checkpoint(&own(1, b"root"));
    assert!(matches!(signed, Err(StorageError::WritesDisabled)));
    assert_eq!((log.last_index(), ledger.view().block(0).unwrap().is_some()), (1, true));
    let (log, ledger) = backend.reopen();
    log.append(&[entries(2..=2, 1)]).unwrap();
    ledger.commit_block(&chain.blocks[1]).unwrap();
}

#[test]
fn a_power_failure_loses_the_newest_unsynced_writes_first() {
    let backend = InMemory::default();
    let (log, _) = backend.new_node();
    log.append(&[LogBatch { sync: false, ..entries(1..=3, 1) }]).unwrap();
    let overwrite = LogBatch { truncate_from: Some(2), sync: false, ..entries(2..=4, 2) };
    log.append(&[overwrite]).unwrap();
    for (survivors, terms) in [(2, [1, 2, 2, 2].as_slice()), (1, &[1, 1, 1]), (0, &[])] {
        let disk = MemoryDisk::clone(&backend.raft);
        if survivors < 2 {
            disk.crash(survivors);
        }
        let log = backend.reopen().0;
        let found = log.entries(1, log.last_index() + 1, 999).unwrap();
        assert_eq!(found.iter().map(|entry| entry.term).collect::<Vec<_>>(), terms);
        if survivors == 1 {
            // The writes that survived the crash are durable.
            assert_eq!(disk.pending_writes(), 0);
            break;
        }
    }
}

#[test]
fn a_flipped_bit_is_found_wherever_it_is() {
    for row in 0..40 {
        let backend = InMemory::default();
        let (log, ledger) = backend.new_node();
        commit_all(&ledger, &chain(3).blocks);
        log.append(&[entries(1..=4, 1)]).unwrap();
        drop((log, ledger));
        assert!(backend.raft.flip_bit(row, 77 * row));
        let opened = backend.open(super::identity().node, &super::genesis());
        let Err(error) = opened else { panic!("row {row}: the log is read whole at start") };
        let found =
            matches!(error, StorageError::Corrupt { .. } | StorageError::FormatVersion { .. });
        assert!(found, "{error}");
    }
    assert!(!MemoryDisk::new().flip_bit(0, 0));
}

#[test]
fn a_creation_that_fails_anywhere_can_be_repeated() {
    let identity = super::identity();
    let genesis = super::genesis();
    let mut failures = 0;
    for writes in 0.. {
        let volume = MemoryVolume::new();
        let channel = ChannelDirectory::in_memory(volume.clone());
        volume.fail_writes_after(writes);
        let created = channel.create(identity);
        let failed = created.is_err();
        drop(created);
        volume.crash(|_| 0);
        if !failed {
            channel.open(identity.node, &genesis).unwrap();
            break;
        }
        failures += 1;
        if !channel.exists() {
            assert!(matches!(
                channel.open(identity.node, &genesis),
                Err(StorageError::Missing { .. } | StorageError::LogLost { .. })
            ));
            channel.create(identity).unwrap();
        }
        channel.open(identity.node, &genesis).unwrap();
    }
    assert!(failures > 5, "{failures}");
}
