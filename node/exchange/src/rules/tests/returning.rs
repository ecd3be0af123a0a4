//! The copies that `br` sends back to their owner `uy`.

use super::*;

#[test]
fn a_reply_with_returned_copies_ends_once_it_has_512_kib() {
    let (ledger, store, record) = shared_record(&[], "{}");
    for (bytes, count) in [(256 * 1024 - 1, 3), (256 * 1024, 2)] {
        inflate(&store, &record, bytes);
        let asked = [Reclaim { record, with_content: true }; 4];
        let replies = rules(&"br".into(), &ledger, &store).return_copies(&"uy".into(), &asked);
        assert_eq!(replies.unwrap().len(), count);
    }
}

#[test]
fn a_copy_is_not_returned_after_its_own_period() {
    let (ledger, store, record) = shared_record(&[], "{}");
    for (end_ms, may_return) in [(6, true), (5, false)] {
        let copy = entry(&record, Opening::Secret([7; 32]), "{}");
        store.put(Entry { keep_until_ms: Some(end_ms), ..copy });
        let found = rules(&"br".into(), &ledger, &store).copy_of(&"uy".into(), &record);
        assert_eq!(found.unwrap().unwrap().1, may_return);
    }
}
