//! Lists of documents: the contract queries, and the filters.

use precinto_protocol::{
    aeo::Date,
    cbor,
    documents::{
        Document, DocumentAnswer, DocumentKind, DocumentPage, DocumentStanding, DocumentStatus,
        HeldQuery, IssuedQuery, Title,
    },
    hash::Hash,
    transaction::TransactionId,
};
use serde_json::{Value, json};

use crate::{
    fake::TIME_MS,
    support::{Api, OFFICER, api},
};

const CERTIFICATE: &str =
    include_str!("../../../../schemas/records/document/examples/good/certificate-of-origin.json");

fn document(file: u8, kind: DocumentKind, status: DocumentStatus) -> Document {
    Document {
        digest: Hash([file; 32]),
        kind,
        issuer: "uy-dna".into(),
        valid_from: Date(0),
        valid_until: None,
        status,
        title: Some(Title { holder: [5; 32], number: 0, since_ms: TIME_MS }),
        issue: TransactionId(Hash([1; 32])),
        issued_ms: TIME_MS,
        reason: None,
        replaces: None,
        replaced_by: None,
    }
}

fn two_documents() -> DocumentPage {
    let valid = document(1, DocumentKind::BillOfLading, DocumentStatus::Valid);
    let revoked = document(2, DocumentKind::Phytosanitary, DocumentStatus::Revoked);
    DocumentPage { items: vec![valid, revoked], next: Vec::new() }
}

async fn listed(api: &Api, question: &str) -> Vec<Value> {
    let answer = api.get(&format!("/v1/documents?{question}")).await.json();
    answer["documents"].as_array().unwrap_or_else(|| panic!("{answer}")).clone()
}

#[tokio::test]
async fn documents_match_all_specified_filters() {
    let api = api();
    api.node.answer("issued", &two_documents());
    api.node.answer("held", &two_documents());
    for (question, found) in [
        ("", 2),
        ("issuer=uy-dna&standing=valid", 1),
        ("kind=phytosanitary", 1),
        ("kind=phytosanitary&standing=valid", 0),
        ("from=1990-01-01&until=1990-01-02", 0),
        (&format!("holder={}", "05".repeat(32)), 2),
        (&format!("holder={}&issuer=br-rfb", "05".repeat(32)), 0),
    ] {
        assert_eq!(listed(&api, question).await.len(), found, "{question}");
    }
    let (held, _) = api.node.seen().queries.pop().unwrap();
    assert_eq!(cbor::decode::<HeldQuery>(&held.args).unwrap().holder, [5; 32]);
    // The query's cursor skips the documents that were issued earlier.
    listed(&api, "from=2026-01-01").await;
    let (issued, _) = api.node.seen().queries.pop().unwrap();
    assert!(cbor::decode::<IssuedQuery>(&issued.args).unwrap().after.starts_with(b"i\0"));
    for bad in ["kind=carnet", "holder=05", "standing=good", "from=yesterday", "cursor=x"] {
        api.get(&format!("/v1/documents?{bad}")).await.problem(400, "invalid-parameter");
    }
}

#[tokio::test]
async fn a_document_is_found_by_what_its_record_says() {
    let api = api();
    let form = format!(r#"{{"records":[{CERTIFICATE}]}}"#);
    let path = "/v1/records/document";
    let filed = api.post_bytes(OFFICER, path, "application/json", form.into_bytes()).await.json();
    assert_eq!(filed["good"], json!(1), "{filed}");
    let document = document(0xee, DocumentKind::CertificateOfOrigin, DocumentStatus::Valid);
    let standing = DocumentStanding::Valid;
    api.node.answer("document", &Some(DocumentAnswer { as_of_ms: TIME_MS, standing, document }));
    let found = listed(&api, "text=ARROZ%20CO-2026-5512").await;
    assert_eq!(found[0]["document"], json!("ee".repeat(32)));
    assert!(listed(&api, "text=wheat").await.is_empty());
    // A record whose document was never issued is not listed.
    api.node.answer("document", &None::<DocumentAnswer>);
    assert!(listed(&api, "text=arroz").await.is_empty());
}

#[tokio::test]
async fn a_former_members_document_is_not_listed_as_valid() {
    let api = api();
    let mut page = two_documents();
    page.items.iter_mut().for_each(|it| it.issuer = "ve-seniat".into());
    api.node.answer("issued", &page);
    for (standing, count) in [("valid", 0), ("issuer-left", 1), ("revoked", 1)] {
        let found = listed(&api, &format!("issuer=ve-seniat&standing={standing}")).await;
        assert_eq!(found.len(), count, "{standing}");
        assert!(found.iter().all(|it| it["issuer_left_ms"] == 1));
    }
}
