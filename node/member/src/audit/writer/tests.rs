use super::*;
use crate::audit::{QUEUE_CAPACITY, Trail, Unavailable, entry::tests::act, verify};

fn write(directory: &Path, accounts: &[&str]) {
    let (trail, writer) = Trail::open(directory, false).unwrap();
    for account in accounts {
        trail.record(act(account, 1)).unwrap();
    }
    drop(trail);
    writer.run();
}

fn verified_head(directory: &Path) -> Head {
    let mut head = None;
    for first in list_file_seqs(directory).unwrap() {
        let file = File::open(directory.join(file_name(first))).unwrap();
        verify(io::BufReader::new(file), &mut head, &mut Vec::new()).unwrap();
    }
    head.unwrap()
}

#[test]
fn the_chain_continues_after_a_restart_and_a_torn_line() {
    let root = tempfile::tempdir().unwrap();
    let directory = root.path().join("audit");
    write(&directory, &["ana", "beto"]);
    let file = directory.join(file_name(1));
    let mut torn = OpenOptions::new().append(true).open(&file).unwrap();
    torn.write_all(b"{\"seq\":3,\"time").unwrap();
    write(&directory, &["eva"]);
    assert_eq!(verified_head(&directory).seq, 3);
    assert!(std::fs::read_to_string(&file).unwrap().contains("eva"));
}

#[test]
fn a_full_file_is_followed_by_another_and_the_chain_spans_them() {
    let root = tempfile::tempdir().unwrap();
    let directory = root.path().join("audit");
    let (trail, mut writer) = Trail::open(&directory, false).unwrap();
    writer.write(act("ana", 1));
    writer.file_bytes = MAX_FILE_BYTES;
    writer.write(act("beto", 2));
    assert_eq!(list_file_seqs(&directory).unwrap(), [1, 2]);
    assert_eq!(trail.head(), verified_head(&directory));
    // Simulate a stop right after a rotation: the new file exists, but is empty.
    writer.file_bytes = MAX_FILE_BYTES;
    writer.append(b"").unwrap();
    drop((trail, writer));
    write(&directory, &["eva"]);
    assert_eq!(verified_head(&directory).seq, 3);
}

#[test]
fn the_chain_continues_after_its_file_is_moved_truncated_or_a_day_old() {
    type Change = fn(&mut TrailWriter);
    let changes: [Change; 4] = [
        |writer| std::fs::remove_file(&writer.path).unwrap(),
        |writer| drop(File::create(&writer.path).unwrap()),
        |writer| std::fs::remove_dir_all(&writer.shared.directory).unwrap(),
        |writer| writer.last_write_day -= 1,
    ];
    for (change, restarts) in changes.into_iter().flat_map(|it| [(it, false), (it, true)]) {
        let root = tempfile::tempdir().unwrap();
        let directory = root.path().join("audit");
        let (mut trail, mut writer) = Trail::open(&directory, false).unwrap();
        writer.write(act("ana", 1));
        writer.sync();
        let mut lines = std::fs::read(&writer.path).unwrap();
        change(&mut writer);
        if restarts && writer.last_write_day == now_ms() / DAY_MS {
            (trail, writer) = Trail::open(&directory, true).unwrap();
        }
        writer.write(act("beto", 2));
        lines.extend(std::fs::read(directory.join(file_name(2))).unwrap());
        let mut head = None;
        verify(&lines[..], &mut head, &mut Vec::new()).unwrap();
        assert_eq!((head.unwrap().seq, trail.has_recently_restarted_chain()), (2, false));
    }
}

#[test]
fn a_missing_trail_is_flagged_only_if_the_node_has_run_before() {
    for has_run_before in [false, true] {
        let root = tempfile::tempdir().unwrap();
        for has_run_before_this_start in [has_run_before, true] {
            let (trail, _) =
                Trail::open(&root.path().join("audit"), has_run_before_this_start).unwrap();
            assert_eq!(
                (trail.has_recently_restarted_chain(), trail.first_seq()),
                (has_run_before, 1)
            );
        }
    }
}

#[test]
fn a_replacement_node_records_the_trail_gap_once_in_a_new_file() {
    // Three cases: a restore from a backup, a new node without a trail, and a new node to which
    // the node operator has copied the trail.
    for (backup_ms, earlier_lines, expected) in
        [(Some(7), 2, Some(7)), (None, 0, Some(0)), (None, 2, None)]
    {
        let root = tempfile::tempdir().unwrap();
        let directory = root.path().join("audit");
        write(&directory, &["ana", "beto"][..earlier_lines]);
        Succession { old_node: 1, node: 5, backup_ms }.write_marker(&directory).unwrap();
        write(&directory, &["eva"]);
        let gaps = Trail::open(&directory, true).unwrap().0.gaps().to_vec();
        let actual =
            Vec::from_iter(gaps.iter().map(|gap| (gap.old_node, gap.node, gap.from_ms, gap.seq)));
        assert_eq!(
            actual,
            Vec::from_iter(expected.map(|from_ms| (1, 5, from_ms, earlier_lines as u64 + 1)))
        );
        assert_eq!(verified_head(&directory).seq as usize, earlier_lines + gaps.len() + 1);
        for gap in gaps {
            let file = std::fs::read(directory.join(file_name(gap.seq)));
            let mut reported = Vec::new();
            verify(&file.unwrap()[..], &mut None, &mut reported).unwrap();
            assert_eq!(reported, [gap]);
        }
    }
}

#[test]
fn a_trail_with_a_modified_last_line_fails_to_open() {
    let root = tempfile::tempdir().unwrap();
    let directory = root.path().join("audit");
    write(&directory, &["ana", "beto"]);
    let file = directory.join(file_name(1));
    let text = std::fs::read_to_string(&file).unwrap().replace("beto", "bert");
    std::fs::write(&file, text).unwrap();
    assert!(matches!(Trail::open(&directory, false), Err(TrailError::Broken { .. })));
}

#[test]
fn entries_are_refused_when_the_queue_is_full() {
    let root = tempfile::tempdir().unwrap();
    let directory = root.path().join("audit");
    let (trail, writer) = Trail::open(&directory, false).unwrap();
    for _ in 0..QUEUE_CAPACITY {
        trail.record(act("ana", 1)).unwrap();
    }
    assert_eq!(trail.record(act("ana", 1)), Err(Unavailable));
    drop(trail);
    writer.run();
    assert_eq!(
        verified_head(&directory).seq,
        QUEUE_CAPACITY as u64,
        "every accepted action is written"
    );
}

/// On a full disk, accepted actions are retained, and new ones are refused until space is free.
#[test]
fn a_trail_that_cannot_be_written_refuses_and_recovers() {
    let root = tempfile::tempdir().unwrap();
    let directory = root.path().join("audit");
    let (trail, mut writer) = Trail::open(&directory, false).unwrap();
    let writable_file = std::mem::replace(&mut writer.file, File::open(&writer.path).unwrap());
    let line = writer.head.append(&act("lost", 1));
    assert!(writer.append(&line).is_err(), "appending to a read-only file fails");
    writer.shared.is_failing.store(true, Ordering::Relaxed);
    assert_eq!(trail.record(act("ana", 1)), Err(Unavailable));
    writer.file = writable_file;
    writer.head = Head::EMPTY;
    writer.write(act("kept", 1));
    trail.record(act("ana", 1)).unwrap();
    assert_eq!(verified_head(&directory).seq, 1);
}

fn open() -> (tempfile::TempDir, Trail, TrailWriter) {
    let root = tempfile::tempdir().unwrap();
    let (trail, writer) = Trail::open(&root.path().join("audit"), false).unwrap();
    (root, trail, writer)
}

fn file_seqs(trail: &Trail) -> Vec<u64> {
    list_file_seqs(trail.directory()).unwrap()
}

#[test]
fn the_lines_of_one_day_share_a_file_across_restarts() {
    let day = now_ms() / DAY_MS;
    let (_root, trail, mut writer) = open();
    for time_ms in 0..3 {
        writer.write(act("ana", time_ms));
    }
    writer.file.set_modified(std::time::SystemTime::now()).unwrap();
    write(trail.directory(), &["eva"]);
    assert_eq!(verified_head(trail.directory()).seq, 4);
    // A test that runs over midnight rightly gets a second file.
    if now_ms() / DAY_MS == day {
        assert_eq!(file_seqs(&trail), [1]);
    }
}

#[test]
fn a_restart_on_a_later_day_begins_a_new_file() {
    let (_root, trail, mut writer) = open();
    writer.write(act("ana", 1));
    writer.file.set_modified(std::time::UNIX_EPOCH + Duration::from_millis(3 * DAY_MS)).unwrap();
    let (_, mut writer) = Trail::open(trail.directory(), true).unwrap();
    assert_eq!(writer.last_write_day, 3);
    writer.write(act("eva", 2));
    assert_eq!(file_seqs(&trail), [1, 2]);
}

#[test]
fn a_file_is_full_at_64_mebibytes() {
    let day = now_ms() / DAY_MS;
    let (_root, trail, mut writer) = open();
    writer.write(act("ana", 1));
    for (bytes, expected) in [((64 << 20) - 1, &[1][..]), (64 << 20, &[1, 2])] {
        // The file is sparse, so it takes no space.
        writer.file.set_len(bytes).unwrap();
        writer.file_bytes = bytes;
        writer.rotate_if_needed().unwrap();
        if now_ms() / DAY_MS == day {
            assert_eq!(file_seqs(&trail), expected);
        }
    }
}

#[test]
fn a_restart_finds_the_end_of_the_chain_in_the_files_or_in_the_saved_head() {
    fn remove(directory: &Path, seqs: &[u64]) {
        seqs.iter().for_each(|seq| std::fs::remove_file(directory.join(file_name(*seq))).unwrap());
    }
    type Damage = fn(&Path);
    let cases: [(Damage, &[u64]); 6] = [
        (|it| std::fs::remove_file(head_file(it)).unwrap(), &[1, 2, 4]),
        (|it| save_head(it, Head { seq: 2, hash: Head::EMPTY.hash }, 0).unwrap(), &[1, 2, 4]),
        (
            |it| save_head(it, Head { seq: u64::MAX, hash: Head::EMPTY.hash }, 0).unwrap(),
            &[1, 2, 4],
        ),
        (|it| remove(it, &[1, 2]), &[4]),
        (|it| remove(it, &[1, 2, 4]), &[4]),
        (
            |it| {
                remove(it, &[4]);
                File::create(it.join(file_name(2))).unwrap();
            },
            &[1, 2, 4],
        ),
    ];
    for (index, (damage, expected_files)) in cases.into_iter().enumerate() {
        // The files begin with the lines 1, 2 and 4, and the last file is empty.
        let (_root, trail, mut writer) = open();
        writer.write(act("ana", 1));
        writer.begin_file().unwrap();
        trail.record(act("ana", 3)).unwrap();
        writer.write(act("ana", 2));
        writer.begin_file().unwrap();
        damage(trail.directory());
        let (reopened, _) = Trail::open(trail.directory(), true).unwrap();
        assert_eq!(reopened.head(), trail.head(), "case {index}");
        assert_eq!(file_seqs(&reopened), expected_files, "case {index}");
        assert!(!reopened.has_recently_restarted_chain(), "case {index}");
    }
}

#[test]
fn the_last_complete_line_is_found_behind_the_longest_torn_line() {
    let last = |text: &str| {
        let mut file = tempfile::tempfile().unwrap();
        file.write_all(text.as_bytes()).unwrap();
        let (end, line) = last_line(&mut file).unwrap();
        (end, line.map(|line| line.len()))
    };
    let longest = "x".repeat(16_383);
    assert_eq!(last("torn"), (0, None));
    assert_eq!(last("first\nabc\ntorn"), (10, Some(3)));
    assert_eq!(last(&format!("first\n{longest}\n{longest}")), (16_390, Some(16_383)));
    // Longer damage is returned as a line, which then fails verification.
    assert_eq!(last(&"x".repeat(32_770)), (2, Some(32_768)));
}

#[test]
fn one_write_takes_a_bounded_batch_from_the_queue() {
    let (_root, trail, mut writer) = open();
    for _ in 0..MAX_BATCH + 5 {
        trail.record(act("ana", 1)).unwrap();
    }
    writer.write(act("ana", 1));
    assert_eq!(trail.head().seq, MAX_BATCH as u64);
}

#[test]
fn a_running_writer_syncs_lines_that_are_due() {
    let (_root, trail, mut writer) = open();
    writer.write(act("ana", 1));
    writer.unsynced_since = writer.unsynced_since.map(|since| since - SYNC_EVERY);
    let running = thread::spawn(|| writer.run());
    let deadline = Instant::now() + Duration::from_secs(10);
    while load_head(trail.directory()) != Some((trail.head(), 0)) {
        assert!(Instant::now() < deadline, "the line was not synced");
        thread::yield_now();
    }
    drop(trail);
    running.join().unwrap();
}

#[test]
fn a_stopping_node_does_not_retry_a_failed_write() {
    let (_root, trail, mut writer) = open();
    assert!(!trail.is_failing());
    drop(trail);
    writer.file = File::open(&writer.path).unwrap();
    writer.write(act("ana", 1));
    assert_eq!(writer.head, Head::EMPTY);
    let (queue, _) = std::sync::mpsc::sync_channel(1);
    assert!(Trail { queue, shared: writer.shared, gaps: [].into() }.is_failing());
}
