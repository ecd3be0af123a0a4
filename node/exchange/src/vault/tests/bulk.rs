//! Bulk reads agree with reads of single records.

use super::*;

#[test]
fn pages_list_colliding_records_and_report_damage() {
    let (_directory, vault) = new_vault();
    let mut twin = entry(2, 20, &[]);
    twin.commitment.0[31] = 9;
    let entries = [entry(1, 30, &[]), entry(2, 20, &[]), twin, entry(3, 10, &[]), entry(4, 5, &[])];
    vault.put(&entries).unwrap();
    let (positions, next) = vault.positions(&search(&[])).unwrap();
    assert_eq!((positions.len(), next), (4, None));
    let read: Vec<Entry> = vault.entries_at(&positions).into_iter().map(Result::unwrap).collect();
    assert_eq!(read, entries);

    assert!(vault.erase(&entries[0].commitment).unwrap());
    vault.db.put_cf(vault.table(RECORDS), [3_u8; 32], b"damaged").unwrap();
    let read: Vec<_> = vault.entries_at(&positions).into_iter().map(Result::ok).collect();
    let intact = |at: usize| Some(entries[at].clone());
    assert_eq!(read, [intact(1), intact(2), None, intact(4)]);
    assert_eq!(vault.damaged_count(), 1);
}

#[test]
fn held_records_are_counted_whether_near_or_far_apart() {
    let (_directory, vault) = new_vault();
    let entries: Vec<Entry> = (1..=100).map(|number| entry(2 * number, 5, &[])).collect();
    vault.put(&entries).unwrap();
    let count = |numbers: &[u8]| {
        vault.count_stored(numbers.iter().map(|it| Hash([*it; 32])).collect()).unwrap()
    };
    assert_eq!(count(&[]), 0);
    assert_eq!(count(&[255, 200, 1, 4, 2, 99, 150, 150]), 5);
    assert_eq!(count(&(0..=255).collect::<Vec<u8>>()), 100);
}

#[test]
fn a_term_of_one_batch_has_a_token_for_each_type() {
    let (_directory, vault) = new_vault();
    let document = Entry { kind: "document".into(), ..entry(2, 5, &["drugs"]) };
    vault.put(&[entry(1, 5, &["drugs"]), document, entry(3, 5, &["drugs"])]).unwrap();
    let find = |kind: &str| vault.find(&Search { kind: kind.into(), ..search(&["drugs"]) });
    assert_eq!(find("document").unwrap().commitments, [Hash([2; 32])]);
    assert_eq!(find("control-result").unwrap().commitments, [Hash([1; 32]), Hash([3; 32])]);
}
