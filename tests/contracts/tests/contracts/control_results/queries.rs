//! Pagination and invalid queries.

use precinto_contract::{MAX_PAGE, testing::MockLedger};
use precinto_protocol::records::{
    ControlFacts, HistoryQuery, ListQuery, RecordPage, RecordQuery, TaggedQuery,
};
use precinto_protocol::state::RecordLogEntry;

use super::{ask, code_of, correct, id, listed, newest, notarize, tag, tagged, version};

super::native_and_wasm!(
    in crate::control_results;
    records_come_by_member_and_id_in_pages_of_any_size,
    what_one_member_files_hides_nothing_of_another,
    a_long_history_comes_in_parts,
    bad_questions_are_refused,
);

const MEMBERS: [&str; 3] = ["br-rfb", "pe-sunat", "uy-dna"];

fn records_come_by_member_and_id_in_pages_of_any_size(mut ledger: MockLedger) {
    let mut expected = Vec::new();
    for member in MEMBERS {
        for number in 0..3 {
            notarize(&mut ledger, member, &version(id(number), 1)).unwrap();
            expected.push((member.to_owned(), id(number)));
        }
    }
    for limit in [1, 2, 3, 8, 9, 10, 100] {
        assert_eq!(listed(&ledger, None, limit), expected, "{limit}");
        assert_eq!(tagged(&ledger, tag(1), None, limit), expected, "{limit}");
        assert_eq!(listed(&ledger, Some("pe-sunat"), limit), expected[3..6], "{limit}");
        assert_eq!(tagged(&ledger, tag(2), Some("uy-dna"), limit), expected[6..], "{limit}");
    }
    assert_eq!(tagged(&ledger, tag(3), None, 100), []);
    assert_eq!(listed(&ledger, Some("cl-sna"), 100), []);
    assert_eq!(newest(&ledger, "cl-sna", id(1)), None);
}

fn what_one_member_files_hides_nothing_of_another(mut ledger: MockLedger) {
    for number in 0..=MAX_PAGE as u8 {
        notarize(&mut ledger, "br-rfb", &version(id(number), 1)).unwrap();
    }
    notarize(&mut ledger, "uy-dna", &version(id(1), 1)).unwrap();
    let query = |member: Option<&str>| TaggedQuery {
        tag: tag(1),
        member: member.map(Into::into),
        after: vec![],
        limit: MAX_PAGE,
    };
    let page: RecordPage<ControlFacts> = ask(&ledger, "tagged", &query(None));
    assert!(page.items.iter().all(|it| it.member == "br-rfb") && !page.next.is_empty());
    let page: RecordPage<ControlFacts> = ask(&ledger, "tagged", &query(Some("uy-dna")));
    assert_eq!((page.items.len(), page.next), (1, vec![]));
}

fn a_long_history_comes_in_parts(mut ledger: MockLedger) {
    notarize(&mut ledger, "uy-dna", &version(id(1), 0)).unwrap();
    for number in 1..=MAX_PAGE {
        correct(&mut ledger, "uy-dna", number, version(id(1), number as u8)).unwrap();
    }
    let part = |from| -> Vec<u64> {
        let query = HistoryQuery { member: "uy-dna".into(), id: id(1), from };
        let entries: Vec<RecordLogEntry> = ask(&ledger, "history", &query);
        entries.iter().map(|entry| entry.height).collect()
    };
    assert_eq!(part(0), (1..=100).collect::<Vec<_>>());
    assert_eq!(part(99), [100, 101]);
    assert!(part(101).is_empty() && part(u64::MAX).is_empty());
}

fn bad_questions_are_refused(mut ledger: MockLedger) {
    notarize(&mut ledger, "uy-dna", &version(id(1), 1)).unwrap();
    notarize(&mut ledger, "uy-dna", &version(id(2), 1)).unwrap();
    let no_member = "Uruguay".to_owned();
    let record = RecordQuery { member: no_member.clone(), id: id(1) };
    assert_eq!(code_of(ledger.query("record", &record)), "bad-arguments");
    let history = HistoryQuery { member: no_member.clone(), id: id(1), from: 0 };
    assert_eq!(code_of(ledger.query("history", &history)), "bad-arguments");

    let list = |after, limit| ListQuery { member: None, after, limit };
    let first: RecordPage<ControlFacts> = ask(&ledger, "list", &list(vec![], 1));
    assert!(!first.next.is_empty());
    let cases = [
        (None, vec![], 0, "limit"),
        (None, vec![], MAX_PAGE + 1, "limit"),
        (None, b"r".to_vec(), 1, "after"),
        (None, vec![b'r'; 200], 1, "after"),
        (Some("br-rfb".into()), first.next.clone(), 1, "after"),
        (Some(no_member), vec![], 1, "member"),
    ];
    for (member, after, limit, field) in cases {
        let tagged = TaggedQuery { tag: tag(1), member, after, limit };
        let list = ListQuery { member: tagged.member.clone(), after: tagged.after.clone(), limit };
        for result in [ledger.query("list", &list), ledger.query("tagged", &tagged)] {
            let failure = result.expect_err(field);
            assert_eq!(failure.code, "bad-arguments");
            assert!(failure.message.starts_with(&format!("{field}: ")), "{failure}");
        }
    }
    let of_a_list = TaggedQuery { tag: tag(1), member: None, after: first.next, limit: 1 };
    assert_eq!(code_of(ledger.query("tagged", &of_a_list)), "bad-arguments");
}
