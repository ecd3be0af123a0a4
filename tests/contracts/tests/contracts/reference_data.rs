//! Rules specific to the contract `reference-data`. Each test runs natively and on the built
//! module. The shared rules of notarized records are tested with `control-results`.

use notary::code;
use precinto_contract::{
    decode_stored,
    testing::{Failure, MockLedger, signer},
};
use precinto_contract_testing::{Built, native_and_wasm};
use precinto_protocol::{
    call::Signer,
    hash::Hash,
    identity::Role,
    records::{
        Agree, Annotation, Category, Correct, Licence, Modality, Nature, Notarize, RecordId,
        RecordQuery, ReferenceFacts, Version, Withdraw, WithdrawalReason,
    },
};
use reference_data::{NOT_ANNOTATED, ReferenceData};

native_and_wasm!(
    in crate::reference_data;
    another_member_agrees_with_annotations,
    agreement_is_no_claim,
    bad_facts_are_refused_and_named,
);

const UY: &str = "uy-dna";
const BR: &str = "br-rfb";

fn native() -> MockLedger {
    MockLedger::native::<ReferenceData>()
}

fn wasm() -> MockLedger {
    MockLedger::new(Built("reference-data"))
}

fn annotators<const N: usize>(members: [&str; N]) -> [Signer; N] {
    members.map(|member| signer(member, &[Role::Annotator]))
}

/// A version whose commitment is this number.
fn version(commitment: u8, annotation: Annotation) -> Notarize<ReferenceFacts> {
    Notarize {
        id: RecordId([1; 16]),
        commitment: Hash([commitment; 32]),
        schema: Hash([0x5c; 32]),
        tags: vec![],
        facts: ReferenceFacts {
            modality: Modality::XRay,
            nature: Nature::Staged,
            images: 12,
            categories: vec![Category::Narcotics, Category::Cash],
            annotation,
            licence: Licence::Customs,
        },
        approved_by: None,
    }
}

fn corrected(supersedes: u32, annotation: Annotation) -> Correct<ReferenceFacts> {
    Correct { supersedes, version: version(supersedes as u8 + 1, annotation) }
}

fn newest(ledger: &MockLedger) -> Version<ReferenceFacts> {
    let query = RecordQuery { member: UY.into(), id: RecordId([1; 16]) };
    decode_stored(&ledger.query("record", &query).unwrap()).unwrap()
}

fn agree(ledger: &mut MockLedger, member: &str, commitment: u8) -> Result<Vec<u8>, Failure> {
    let id = RecordId([1; 16]);
    let args = Agree { member: UY.into(), id, commitment: Hash([commitment; 32]) };
    ledger.call(&annotators([member]), "agree", &args)
}

fn another_member_agrees_with_annotations(mut ledger: MockLedger) {
    assert_eq!(agree(&mut ledger, BR, 1).unwrap_err().code, code::UNKNOWN_RECORD);
    ledger.call(&annotators([UY]), "notarize", &version(1, Annotation::None)).unwrap();
    assert_eq!(agree(&mut ledger, BR, 1).unwrap_err().code, NOT_ANNOTATED);
    ledger.call(&annotators([UY]), "correct", &corrected(1, Annotation::Proposed)).unwrap();
    assert_eq!(agree(&mut ledger, UY, 2).unwrap_err().code, code::OWN_RECORD);
    assert_eq!(agree(&mut ledger, BR, 1).unwrap_err().code, code::NOT_NEWEST);
    agree(&mut ledger, BR, 2).unwrap();
    assert_eq!(ledger.events()[0].0, "reference-data.agreed");
    assert_eq!(agree(&mut ledger, BR, 2).unwrap_err().code, code::ALREADY_AGREED);
    agree(&mut ledger, "ar-arca", 2).unwrap();
    let found = newest(&ledger);
    assert_eq!((found.number, found.facts.annotation), (4, Annotation::Agreed));
    assert_eq!(found.endorsed_by, ["ar-arca", BR]);

    ledger.call(&annotators([UY]), "correct", &corrected(4, Annotation::Reviewed)).unwrap();
    assert_eq!(newest(&ledger).endorsed_by, [""; 0], "who corrects them is alone again");
    let withdrawn =
        Withdraw { id: RecordId([1; 16]), reason: WithdrawalReason::Rights, approved_by: None };
    ledger.call(&annotators([UY]), "withdraw", &withdrawn).unwrap();
    assert_eq!(agree(&mut ledger, BR, 5).unwrap_err().code, code::RECORD_WITHDRAWN);
}

fn assert_refused(result: Result<Vec<u8>, Failure>, field: &str) {
    let failure = result.unwrap_err();
    assert_eq!(failure.code, "bad-arguments", "{failure}");
    assert!(failure.message.starts_with(&format!("{field}: ")), "{failure}");
}

fn agreement_is_no_claim(mut ledger: MockLedger) {
    let both = annotators([UY, BR]);
    assert_refused(
        ledger.call(&both, "notarize", &version(1, Annotation::Agreed)),
        "facts.annotation",
    );
    ledger.call(&both, "notarize", &version(1, Annotation::None)).unwrap();
    let forged = corrected(1, Annotation::Agreed);
    assert_refused(ledger.call(&both, "correct", &forged), "facts.annotation");
}

fn bad_facts_are_refused_and_named(mut ledger: MockLedger) {
    let mut nothing = version(1, Annotation::None);
    nothing.facts.images = 0;
    assert_refused(ledger.call(&annotators([UY]), "notarize", &nothing), "facts.images");
    let mut unsorted = version(1, Annotation::None);
    unsorted.facts.categories.reverse();
    assert_refused(ledger.call(&annotators([UY]), "notarize", &unsorted), "facts.categories");
}

#[test]
fn the_contract_knows_every_method_of_its_manifest() {
    let manifest = include_str!("../../../../contracts/reference-data/manifest.toml");
    precinto_contract_testing::check_manifest::<ReferenceData>(manifest);
}
