//! Operators' names in responses, and the reports of their reads.

use precinto_member::names::{Names, issuer_and_number};
use precinto_ports::{ProofOf, codes};
use precinto_protocol::{
    agreements::{RecordRef, reading::Content},
    identity::Role,
    records::{RECORD, RecordId},
};
use precinto_records::RecordType;
use serde_json::json;

use crate::{executing, support::*};

fn key(number: &str) -> (String, String) {
    (BR.into(), number.into())
}

fn start_with_names() -> Fixture {
    let fixture = start();
    for (number, name) in [("BR-1", "Alfa Ltda"), ("BR-2", "Beta Ltda"), ("BR-3", "Gama Ltda")] {
        fixture.set_record(number, name, &[]);
    }
    fixture
}

async fn read(fixture: &Fixture, role: Role, wanted: bool) -> Names {
    Names::read(&fixture.member, &login(role), wanted, vec![key("BR-1"), key("BR-2")]).await
}

fn listed(names: &Names) -> Vec<&str> {
    ["BR-1", "BR-2", "BR-3"].iter().filter_map(|it| names.get(BR, it)).map(|it| &*it.name).collect()
}

#[test]
fn an_authorization_is_keyed_by_issuer_and_number() {
    start_ledger();
    certify(BR, "BR-1", ALFA);
    let standing = executing::register().authorization(BR, "BR-1", at(time_ms())).unwrap();
    assert_eq!(issuer_and_number(&standing.authorization), key("BR-1"));
}

#[tokio::test]
async fn names_are_read_only_if_they_are_wanted_permitted_and_available() {
    let fixture = start_with_names();
    let names = read(&fixture, Role::Officer, true).await;
    assert_eq!(listed(&names), ["Alfa Ltda", "Beta Ltda"]);
    assert!(names.get(UY, "BR-1").is_none());
    assert_eq!(names.extend_audit_params(json!({ "limit": 5 })), json!({ "limit": 5, "names": 2 }));

    let unwanted = read(&fixture, Role::Officer, false).await;
    assert_eq!(unwanted.extend_audit_params(json!({ "limit": 5 })), json!({ "limit": 5 }));
    assert!(listed(&read(&fixture, Role::Inspector, true).await).is_empty());
    fixture.records.indexes().names_error = Some(failure(codes::INTERNAL));
    assert!(listed(&read(&fixture, Role::Officer, true).await).is_empty());
}

#[tokio::test]
async fn a_name_is_returned_only_after_its_read_was_reported() {
    let fixture = start_with_names();
    let member = &fixture.member;
    let auditor = login(Role::Auditor);
    let names = read(&fixture, Role::Auditor, true).await;
    let names = names.report_reads_or_clear(member, &auditor).await;
    assert_eq!(listed(&names), ["Alfa Ltda", "Beta Ltda"]);
    let record =
        |id| RecordRef { owner: BR.into(), record_type: RecordType::Aeo, id: RecordId([id; 16]) };
    let expected = [1, 2].map(|id| (auditor.read_context(), record(id)));
    assert_eq!(*fixture.records.readers.lock().unwrap(), expected);
    assert_eq!(*fixture.records.reads.lock().unwrap(), [Content::Document; 2]);

    *fixture.records.report_error.lock().unwrap() = Some(failure(codes::INTERNAL));
    assert!(listed(&names.report_reads_or_clear(member, &auditor).await).is_empty());
    assert!(Names::default().report_reads(member, &auditor).await.is_ok());
}

#[tokio::test]
async fn a_disclosure_covers_the_queried_texts_of_the_names_that_were_read() {
    let fixture = start_with_names();
    let names = read(&fixture, Role::Officer, true).await;
    let [first, unread] = ["BR-1", "BR-3"].map(key);
    assert!(names.disclose(&fixture.member, [(&unread, "gama")]).await.unwrap().is_empty());

    let queries = [(&first, "alfa"), (&unread, "gama"), (&first, ALFA.1)];
    let disclosed = names.disclose(&fixture.member, queries).await.unwrap();
    let components = vec![RECORD.to_vec(), BR.into(), vec![1; 16]];
    let claim = ProofOf::Records { contract: "aeo-details".into(), components };
    assert_eq!(Vec::from_iter(disclosed.into_iter().map(|it| it.0)), [claim]);
    let texts = ((BR.into(), RecordId([1; 16])), vec!["alfa".into(), ALFA.1.into()]);
    assert_eq!(fixture.records.indexes().disclosures, [[texts].into()]);
}
