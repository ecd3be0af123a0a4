//! Rules specific to operators' details. The shared rules are tested with `control-results`.

use aeo_details::AeoDetails;
use precinto_contract::testing::{MockLedger, signer};
use precinto_contract_testing::{Built, native_and_wasm};
use precinto_protocol::{
    hash::Hash,
    identity::Role,
    records::{DetailFacts, Notarize, RecordId},
};

fn native() -> MockLedger {
    MockLedger::native::<AeoDetails>()
}

fn wasm() -> MockLedger {
    MockLedger::new(Built("aeo-details"))
}

native_and_wasm!(in crate::aeo_details; they_name_an_authorization);

fn they_name_an_authorization(mut ledger: MockLedger) {
    let mut notarize = |id: u8, number: &str| {
        let stated = Notarize {
            id: RecordId([id; 16]),
            commitment: Hash([1; 32]),
            schema: Hash([2; 32]),
            tags: vec![Hash([3; 32])],
            facts: DetailFacts { number: number.into() },
            approved_by: None,
        };
        ledger.call(&[signer("uy-dna", &[Role::Officer])], "notarize", &stated)
    };
    notarize(1, "UY-AEO-0042").unwrap();
    for bad in ["", "uy-1", "UY 1", &"9".repeat(25)] {
        let failure = notarize(2, bad).expect_err(bad);
        assert!(failure.message.starts_with("facts.number: "), "{failure}");
    }
}

#[test]
fn the_contract_knows_every_method_of_its_manifest() {
    let manifest = include_str!("../../../../contracts/aeo-details/manifest.toml");
    precinto_contract_testing::check_manifest::<AeoDetails>(manifest);
}
