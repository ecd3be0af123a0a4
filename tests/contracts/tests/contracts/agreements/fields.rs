//! Validation of the terms at their limits.

use agreements::{MAX_TERMS_BYTES, MAX_WITHHELD};
use precinto_contract::testing::MockLedger;
use precinto_protocol::{
    aeo::{AeoType, SupplyChainRole},
    agreements::{MAX_ID_BYTES, Share, Terms},
    cbor,
    commitment::{MAX_POINTER_BYTES, RecordType},
    records::Category,
};

use super::{native_and_wasm, propose_as, terms};

native_and_wasm!(
    in crate::agreements;
    an_id_is_a_short_name,
    each_record_type_has_its_own_filters,
    at_most_64_pointers_are_withheld,
    terms_may_fill_their_last_byte,
);

/// Proposes the terms under a fresh id, and returns the field that the refusal names, or `ok`.
fn refused_field(ledger: &mut MockLedger, terms: Terms) -> String {
    let id = format!("pool-{}", ledger.height());
    let Err(failure) = propose_as(ledger, &id, &["br-rfb", "uy-dna"], terms) else {
        return "ok".into();
    };
    assert_eq!(failure.code, "bad-arguments", "{failure}");
    failure.message.split(": ").find(|it| !it.starts_with("terms.shares (")).unwrap().into()
}

fn withholding(withheld: Vec<String>) -> Terms {
    let mut terms = terms();
    terms.shares[0].withheld = withheld;
    terms
}

fn pointer(bytes: usize) -> String {
    format!("/{}", "z".repeat(bytes - 1))
}

fn an_id_is_a_short_name(mut ledger: MockLedger) {
    let both = ["br-rfb", "uy-dna"];
    propose_as(&mut ledger, &"a".repeat(MAX_ID_BYTES), &both, terms()).unwrap();
    for id in ["", "Pool", "a b", &"a".repeat(MAX_ID_BYTES + 1)] {
        let failure = propose_as(&mut ledger, id, &both, terms()).expect_err(id);
        assert!(failure.message.starts_with("id: "), "{failure}");
    }
}

fn each_record_type_has_its_own_filters(mut ledger: MockLedger) {
    let filters: [fn(&mut Share); 5] = [
        |_| {},
        |it| it.chapters = vec![1, 97],
        |it| it.categories = vec![Category::Narcotics],
        |it| it.aeo_types = vec![AeoType::S],
        |it| it.aeo_roles = vec![SupplyChainRole::Importer],
    ];
    let none = ["ok", "chapters", "categories", "aeo_types", "aeo_types"];
    for (record_type, expected) in [
        (RecordType::ControlResult, ["ok", "ok", "ok", "aeo_types", "aeo_types"]),
        (RecordType::ReferenceData, ["ok", "chapters", "ok", "aeo_types", "aeo_types"]),
        (RecordType::Aeo, ["ok", "chapters", "categories", "ok", "ok"]),
        (RecordType::ReferenceTable, none),
        (RecordType::Document, none),
    ] {
        let results = filters.map(|filter| {
            let share = terms().shares.remove(0);
            let mut share = Share { record_type, chapters: vec![], categories: vec![], ..share };
            filter(&mut share);
            refused_field(&mut ledger, Terms { shares: vec![share], ..terms() })
        });
        assert_eq!(results, expected, "{record_type}");
    }
}

fn at_most_64_pointers_are_withheld(mut ledger: MockLedger) {
    let fields = |count: usize| (0..count).map(|number| format!("/{number:02}")).collect();
    for (withheld, expected) in [
        (fields(MAX_WITHHELD), "ok"),
        (fields(MAX_WITHHELD + 1), "withheld"),
        (vec![String::new()], "withheld"),
        (vec![pointer(1)], "withheld"),
        (vec![pointer(2)], "ok"),
        (vec![pointer(MAX_POINTER_BYTES)], "ok"),
        (vec![pointer(MAX_POINTER_BYTES + 1)], "withheld"),
        (vec!["lines/duty".into()], "withheld"),
        (vec!["/lines/".into()], "withheld"),
    ] {
        let terms = withholding(withheld.clone());
        assert_eq!(refused_field(&mut ledger, terms), expected, "{withheld:?}");
    }
}

fn terms_may_fill_their_last_byte(mut ledger: MockLedger) {
    let padded = |bytes: usize| {
        let fields = (0..40).map(|number| format!("/{number:064}"));
        withholding(fields.chain([pointer(bytes)]).collect())
    };
    let room = MAX_TERMS_BYTES + 256 - cbor::encode(&padded(256)).len();
    assert_eq!(cbor::encode(&padded(room)).len(), MAX_TERMS_BYTES);
    assert_eq!(refused_field(&mut ledger, padded(room)), "ok");
    assert_eq!(refused_field(&mut ledger, padded(room + 1)), "terms");
}
