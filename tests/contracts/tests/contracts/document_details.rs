//! Rules specific to documents' details. The shared rules are tested with `control-results`.

use document_details::DocumentDetails;
use precinto_contract::testing::{MockLedger, signer};
use precinto_contract_testing::{Built, native_and_wasm};
use precinto_protocol::{
    cbor,
    documents::DocumentKind,
    hash::Hash,
    identity::Role,
    records::{DocumentFacts, Notarize, RecordId, RecordQuery, Version},
};

fn native() -> MockLedger {
    MockLedger::native::<DocumentDetails>()
}

fn wasm() -> MockLedger {
    MockLedger::new(Built("document-details"))
}

native_and_wasm!(in crate::document_details; everybody_knows_only_the_kind);

fn everybody_knows_only_the_kind(mut ledger: MockLedger) {
    let id = RecordId([1; 16]);
    let facts = DocumentFacts { kind: DocumentKind::CertificateOfOrigin };
    let stated = Notarize {
        id,
        commitment: Hash([1; 32]),
        schema: Hash([2; 32]),
        tags: Vec::new(),
        facts: facts.clone(),
        approved_by: None,
    };
    ledger.call(&[signer("uy-dna", &[Role::Officer])], "notarize", &stated).unwrap();
    let query = RecordQuery { member: "uy-dna".into(), id };
    let found = ledger.query("record", &query).unwrap();
    let found: Option<Version<DocumentFacts>> = cbor::decode(&found).unwrap();
    assert_eq!(found.map(|it| it.facts), Some(facts));
}

#[test]
fn the_contract_knows_every_method_of_its_manifest() {
    let manifest = include_str!("../../../../contracts/document-details/manifest.toml");
    precinto_contract_testing::check_manifest::<DocumentDetails>(manifest);
}
