use precinto_protocol::{
    aeo::Date,
    agreements::{Agreement, Asked, Party, Purpose, RecordRef, ScopeFacts, Share, Terms, granted},
    commitment::{Record, Secret},
    hash::Hash,
    records::RecordId,
};
use tempfile::tempdir;

use super::*;
use crate::{
    Answer, Ask, Entry, Given, LATER, NOT_HELD, Opening, Receipt, Release, Round, Vault,
    VaultError, Wanted, memory::MemoryStore,
};

const TYPE: RecordType = RecordType::ControlResult;
const SCHEMA: Hash = Hash([9; 32]);

/// A test ledger with agreements and record versions.
#[derive(Default)]
struct Book {
    agreements: Vec<Agreement>,
    versions: Vec<Version<()>>,
}

impl Ledger for Book {
    type Facts = ();
    type Error = VaultError;

    fn version(&self, record: &RecordRef) -> Result<Option<Version<()>>, VaultError> {
        let is_it = |it: &&Version<()>| (&it.member, it.id) == (&record.owner, record.id);
        Ok(self.versions.iter().rev().find(is_it).cloned())
    }

    fn grant(
        &self,
        receiver: &str,
        record_type: RecordType,
        version: &Version<()>,
    ) -> Result<Result<Grant<'_>, Obstacle>, VaultError> {
        let facts = Some(ScopeFacts::default());
        let asked = Asked { owner: &version.member, receiver, record_type, facts };
        Ok(granted(&self.agreements, &asked, u64::from(u32::MAX)))
    }
}

impl Book {
    fn agree(&mut self, withheld: &[&str]) {
        let withheld = withheld.iter().map(|it| (*it).to_owned()).collect();
        let share = Share {
            record_type: TYPE,
            withheld,
            chapters: Vec::new(),
            categories: Vec::new(),
            aeo_types: Vec::new(),
            aeo_roles: Vec::new(),
        };
        let party = |it: &str| Party { signed_ms: Some(1), ..Party::new(it.into()) };
        self.agreements.push(Agreement {
            id: format!("a{}", self.agreements.len()),
            terms: Terms {
                shares: vec![share],
                purposes: vec![Purpose::RiskModels],
                valid_from: Date(0),
                valid_until: None,
                text: None,
                keep_days: None,
                replaces: None,
                onward: None,
                two_persons: None,
            },
            parties: ["br", "uy"].map(party).into(),
        });
    }

    /// `uy` files another version of its only record.
    fn file(&mut self, store: &MemoryStore, text: &str) -> Wanted {
        let id = RecordId([1; 16]);
        let secret = [7; 32];
        let record = Record::read(TYPE, SCHEMA, text).unwrap();
        let commitment = record.commit(&Secret::new(secret));
        let wanted = Wanted { record_type: TYPE, id, commitment };
        store.put(entry(&wanted, Opening::Secret(secret), text));
        self.versions.push(Version {
            member: "uy".into(),
            id,
            number: self.versions.len() as u32 + 1,
            commitment,
            schema: SCHEMA,
            tags: Vec::new(),
            facts: (),
            endorsed_by: Vec::new(),
            recorded_ms: 0,
            withdrawn: None,
            approved_by: None,
        });
        wanted
    }
}

fn entry(wanted: &Wanted, opening: Opening, text: &str) -> Entry {
    Entry {
        commitment: wanted.commitment,
        kind: TYPE.name().into(),
        member: "uy".into(),
        id: wanted.id,
        opening,
        schema: SCHEMA,
        text: text.into(),
        time_ms: 0,
        terms: Vec::new(),
        files: Vec::new(),
        withheld: Vec::new(),
        keep_until_ms: None,
    }
}

fn read(wanted: &Wanted, _: &Version<()>, proven: Proven) -> Result<Entry, &'static str> {
    Ok(match proven {
        Proven::Whole { text, secret } => entry(wanted, Opening::Secret(secret), &text),
        Proven::Part(part) => entry(wanted, Opening::Part(part), ""),
    })
}

/// Returns the exchange rules of a member's node, as sender or receiver.
fn clerk<'a>(
    member: &'a MemberId,
    ledger: &'a Book,
    store: &'a MemoryStore,
) -> Clerk<'a, Book, MemoryStore> {
    Clerk { member, ledger, store, now_ms: 5 }
}

/// Builds a request from `br`, with its pending acknowledgements.
fn ask(records: Vec<Wanted>, br: &MemoryStore) -> Ask {
    let receipts = br.receipts(&"uy".into(), 9).unwrap();
    Ask { records, receipts, height: 0 }
}

/// Runs one request from node 2 of `br` to `uy`. The sender decides by the ledger `book`, and the
/// receiver checks the reply against the ledger `later`.
fn travel(
    records: Vec<Wanted>,
    (book, later): (&Book, &Book),
    (uy, br): (&MemoryStore, &MemoryStore),
) -> Taken {
    let members = ["uy", "br"].map(String::from);
    let mut round = Round::new(ask(records, br));
    let giver = clerk(&members[0], book, uy);
    let delivery = giver.give((&members[1], 2), round.question(), true).unwrap();
    round.hear(Some(delivery.given));
    clerk(&members[1], later, br).take(&members[0], round.end().unwrap(), read).unwrap()
}

#[test]
fn an_owner_hears_of_each_version_that_has_come() {
    let mut book = Book::default();
    let uy = MemoryStore::default();
    let br = MemoryStore::default();
    book.agree(&[]);
    for text in [r#"{"a":1}"#, r#"{"a":2}"#] {
        let wanted = book.file(&uy, text);
        // The request for the second version carries the acknowledgement of the first.
        let taken = travel(vec![wanted], (&book, &book), (&uy, &br));
        assert_eq!(taken.checked, [Receipt { record: wanted, fault: None }]);
        assert_eq!(br.receipts(&"uy".into(), 9).unwrap(), taken.checked);
        assert_eq!(taken.owed, Some(taken.checked));
    }
    travel(Vec::new(), (&book, &book), (&uy, &br));
    let holders = uy.holders(TYPE, &RecordId([1; 16]));
    assert!(holders.len() == 1 && holders[0].is_verified(), "{holders:?}");
}

#[test]
fn a_node_that_did_not_give_a_record_hears_who_has_it_if_that_is_agreed() {
    let mut book = Book::default();
    let uy = MemoryStore::default();
    let br = MemoryStore::default();
    book.agree(&[]);
    let wanted = book.file(&uy, r#"{"a":1}"#);
    travel(vec![wanted], (&book, &book), (&uy, &br));
    let uy_member = "uy".into();
    let br_member = "br".into();
    let told = |book: &Book| {
        let second = MemoryStore::default();
        let clerk = clerk(&uy_member, book, &second);
        let delivery = clerk.give((&br_member, 2), ask(Vec::new(), &br), true).unwrap();
        assert_eq!(delivery.records, 0);
        second.holders(TYPE, &wanted.id)
    };
    let holders = told(&book);
    assert!(holders.len() == 1 && holders[0].is_verified(), "{holders:?}");
    book.agreements.clear();
    assert_eq!(told(&book), []);
}

#[test]
fn what_not_all_nodes_of_an_owner_have_heard_is_still_owed() {
    let mut book = Book::default();
    let uy = MemoryStore::default();
    let br = MemoryStore::default();
    book.agree(&[]);
    let wanted = book.file(&uy, r#"{"a":1}"#);
    travel(vec![wanted], (&book, &book), (&uy, &br));
    let owner = String::from("uy");
    let member = String::from("br");
    let mut round = Round::new(ask(Vec::new(), &br));
    round.hear(Some(Vec::new()));
    round.hear(None);
    let taken = clerk(&member, &book, &br).take(&owner, round.end().unwrap(), read).unwrap();
    assert_eq!((taken.owed, br.receipts(&owner, 9).unwrap().len()), (None, 1));
}

#[test]
fn what_another_agreement_shows_is_fetched_though_it_began_while_the_rest_was_on_its_way() {
    let mut book = Book::default();
    let uy = MemoryStore::default();
    let br = MemoryStore::default();
    book.agree(&["/a"]);
    let wanted = book.file(&uy, r#"{"a":1,"b":2}"#);
    let mut later = Book { agreements: book.agreements.clone(), versions: book.versions.clone() };
    later.agree(&[]);
    travel(vec![wanted], (&book, &later), (&uy, &br));
    let due =
        |ledger: &Book| clerk(&"br".into(), ledger, &br).due(TYPE, &book.versions[0]).unwrap();
    assert_eq!((due(&book), due(&later)), (Due::Nothing, Due::Fetch(wanted)));
    travel(vec![wanted], (&later, &later), (&uy, &br));
    assert_eq!(due(&later), Due::Nothing);
}

#[test]
fn what_is_no_longer_agreed_when_it_arrives_is_not_taken() {
    let mut book = Book::default();
    let uy = MemoryStore::default();
    let br = MemoryStore::default();
    book.agree(&[]);
    let wanted = book.file(&uy, r#"{"a":1}"#);
    let mut later = Book { agreements: book.agreements.clone(), versions: book.versions.clone() };
    later.agreements[0].parties[1].suspended_ms = Some(2);
    let taken = travel(vec![wanted], (&book, &later), (&uy, &br));
    assert_eq!((taken.checked, taken.done), (Vec::new(), vec![wanted]));
    assert!(br.get(&wanted.commitment).unwrap().is_none());
}

#[test]
fn a_full_answer_puts_off_the_rest() {
    let mut book = Book::default();
    let uy = MemoryStore::default();
    let br = MemoryStore::default();
    book.agree(&[]);
    let long =
        format!("{{\"a\":[{}1]}}", r#""0123456789012345678901234567890123456789","#.repeat(14_000));
    let wanted = book.file(&uy, &long);
    let uy_member = "uy".into();
    let br_member = "br".into();
    let give = |may_have_more| {
        let clerk = clerk(&uy_member, &book, &uy);
        clerk.give((&br_member, 2), ask(vec![wanted; 2], &br), may_have_more).unwrap()
    };
    let delivery = give(true);
    assert!(
        matches!(&delivery.given[..], [Given::Whole { .. }, Given::Nothing(code)] if code == LATER)
    );
    assert_eq!(delivery.records, 1);
    let delivery = give(false);
    assert!(delivery.given.iter().all(Given::comes_later) && delivery.records == 0);
    assert_eq!(delivery.given.len(), 2);
}

#[test]
fn a_record_that_cannot_be_read_does_not_stop_the_others() {
    let mut book = Book::default();
    let uy = MemoryStore::default();
    let br = MemoryStore::default();
    book.agree(&["/a"]);
    let wanted = book.file(&uy, r#"{"a":1,"b":2}"#);
    uy.put(entry(&wanted, Opening::Secret([7; 32]), "{"));
    let uy_member = "uy".into();
    let br_member = "br".into();
    let clerk = clerk(&uy_member, &book, &uy);
    let delivery = clerk.give((&br_member, 2), ask(vec![wanted; 2], &br), true).unwrap();
    let not_held = |it: &Given| matches!(it, Given::Nothing(code) if code == NOT_HELD);
    assert!(delivery.given.len() == 2 && delivery.given.iter().all(not_held));
    assert_eq!((delivery.records, delivery.unreadable.len()), (0, 2));
}

#[test]
fn of_what_a_partner_says_only_codes_are_noted() {
    let mut book = Book::default();
    let uy = MemoryStore::default();
    let br = MemoryStore::default();
    book.agree(&[]);
    let wanted = book.file(&uy, r#"{"a":1}"#);
    travel(vec![wanted], (&book, &book), (&uy, &br));
    let uy_member = "uy".into();
    let br_member = "br".into();
    let noted = |fault: &str| {
        let receipts = vec![Receipt { record: wanted, fault: Some(fault.into()) }];
        let ask = Ask { records: Vec::new(), receipts, height: 0 };
        clerk(&uy_member, &book, &uy).give((&br_member, 2), ask, true).unwrap();
        uy.holders(TYPE, &wanted.id).remove(0).answer.and_then(|it| it.fault)
    };
    assert_eq!(noted(&"It was in the mail. ".repeat(9)), None);
    assert_eq!(noted("invalid-record").as_deref(), Some("invalid-record"));
}

#[test]
fn what_came_for_longer_than_is_agreed_now_is_destroyed() {
    let mut book = Book::default();
    let uy = MemoryStore::default();
    let br = MemoryStore::default();
    book.agree(&[]);
    let wanted = book.file(&uy, r#"{"a":1}"#);
    travel(vec![wanted], (&book, &book), (&uy, &br));
    book.agree(&[]);
    let terms = &mut book.agreements[1].terms;
    terms.keep_days = Some(1);
    terms.replaces = Some("a0".into());
    let due = clerk(&"br".into(), &book, &br).due(TYPE, &book.versions[0]).unwrap();
    assert_eq!(due, Due::Destroy);
}

/// The vault and the in-memory store keep the same delivery bookkeeping.
#[test]
fn both_stores_keep_what_is_noted() {
    let directory = tempdir().unwrap();
    let vault = Vault::open(directory.path(), &[7; 32]).unwrap();
    let memory = MemoryStore::default();
    keeps_what_is_noted(&vault, |id| vault.holders(TYPE, id).unwrap());
    keeps_what_is_noted(&memory, |id| memory.holders(TYPE, id));
}

fn keeps_what_is_noted(store: &impl Store, holders: impl Fn(&RecordId) -> Vec<Release>) {
    let owner = "uy".to_owned();
    let member = "br".to_owned();
    let version = |number| {
        let id = RecordId([1; 16]);
        let commitment = Hash([number; 32]);
        Wanted { record_type: TYPE, id, commitment }
    };
    let release = |record| Release {
        record,
        member: member.clone(),
        agreement: "a".into(),
        given_ms: 1,
        answer: None,
        node: 2,
    };
    let receipt = |record| Receipt { record, fault: None };
    let answers = || -> Vec<Option<Answer>> {
        holders(&version(1).id).into_iter().map(|it| it.answer).collect()
    };
    let said = |record| store.note_answers((&member, 2), vec![receipt(record)], 5).unwrap();

    store.note_given(&[release(version(1))]).unwrap();
    assert_eq!(said(version(2)), [receipt(version(2))], "of another version");
    assert_eq!(answers(), [None]);
    said(version(1));
    store.note_given(&[release(version(1))]).unwrap();
    assert_eq!(answers(), [Some(Answer { fault: None, heard_ms: 5 })], "the same, given again");
    store.note_given(&[release(version(2))]).unwrap();
    assert_eq!(answers(), [None]);

    let part =
        Entry { withheld: vec!["/a".into()], ..entry(&version(1), Opening::Secret([1; 32]), "") };
    assert_eq!(store.lacks(&version(1).commitment).unwrap(), None);
    store.take(&owner, std::slice::from_ref(&part), &[receipt(version(1))], 5).unwrap();
    assert_eq!(store.lacks(&version(1).commitment).unwrap(), Some(part.withheld.clone()));
    assert_eq!(store.get(&version(1).commitment).unwrap(), Some(part));
    store.take(&owner, &[], &[receipt(version(2))], 5).unwrap();
    assert_eq!(store.receipts(&owner, 9).unwrap(), [receipt(version(2))], "one of each record");
    store.forget_receipts(&owner, &[receipt(version(2))]).unwrap();
    assert_eq!(store.receipts(&owner, 9).unwrap(), []);
}

#[test]
fn only_the_owner_gets_a_copy_back_and_only_a_whole_one_that_is_not_erased() {
    for withheld in [&[][..], &["/b"]] {
        let mut book = Book::default();
        let uy = MemoryStore::default();
        let br = MemoryStore::default();
        book.agree(withheld);
        let record = book.file(&uy, r#"{"a":1,"b":2}"#);
        travel(vec![record], (&book, &book), (&uy, &br));
        let back = |book: &Book, to: &str, with_content| {
            let asked = [Reclaim { record, with_content }];
            clerk(&"br".into(), book, &br).give_back(&to.into(), &asked).unwrap().remove(0)
        };
        book.agreements.clear();
        assert_eq!(back(&book, "uy", true).proven(&record, &SCHEMA).is_some(), withheld.is_empty());
        let other = Wanted { commitment: Hash::ZERO, ..record };
        assert!(back(&book, "uy", true).proven(&other, &SCHEMA).is_none());
        assert_eq!(back(&book, "uy", false), Returned::Held);
        // Any member can notarize another member's id and commitment.
        book.versions.push(Version { member: "pe".into(), ..book.versions[0].clone() });
        assert_eq!(back(&book, "pe", true), Returned::Absent);
        book.versions[0].withdrawn = Some(precinto_protocol::records::WithdrawalReason::Rights);
        assert_eq!(back(&book, "uy", true), Returned::Held);
    }
}
