//! The contract's rules, tested natively on a ledger in memory.

use example_quota::Quotas;
use precinto_contract::testing::{MockLedger, signer};
use precinto_protocol::{cbor::encode, identity::Role};

fn ledger_with_100_kg_of_beef() -> MockLedger {
    let mut ledger = MockLedger::native::<Quotas>();
    ledger.call(&[signer("uy-dna", &[Role::Supervisor])], "open", &("beef", 100)).unwrap();
    ledger
}

#[test]
fn members_draw_until_the_quota_is_used_up() {
    let mut ledger = ledger_with_100_kg_of_beef();
    let brazil = [signer("br-rfb", &[Role::Officer])];
    assert_eq!(ledger.call(&brazil, "draw", &("beef", 60)).unwrap(), encode(&40));
    assert_eq!(ledger.events(), [("quota.drawn".into(), encode(&("beef", "br-rfb", 60)))]);

    for (method, name, code) in [
        ("draw", "beef", "quota-exceeded"),
        ("draw", "rice", "unknown-quota"),
        ("raise", "rice", "unknown-quota"),
        ("open", "beef", "quota-exists"),
        ("open", "Beef!", "bad-arguments"),
    ] {
        assert_eq!(ledger.call(&brazil, method, &(name, 41)).unwrap_err().code, code);
    }
    assert_eq!(ledger.query("balance", &"beef").unwrap(), encode(&40));
}

#[test]
fn a_raise_adds_to_the_balance() {
    let mut ledger = ledger_with_100_kg_of_beef();
    // The author comes first, and then the endorsing node.
    let signers = [signer("uy-dna", &[Role::Supervisor]), signer("br-rfb", &[Role::Node])];
    ledger.call(&signers, "raise", &("beef", 20)).unwrap();
    assert_eq!(ledger.query("balance", &"beef").unwrap(), encode(&120));
}
