//! The contract's rules, tested natively and on the built module.

use example_quota::Quotas;
use precinto_contract::testing::signer;
use precinto_contract_testing::{check_manifest, on_both};
use precinto_protocol::cbor::encode;

#[test]
fn members_draw_until_the_quota_is_used_up() {
    on_both::<Quotas>("example-quota", |mut ledger| {
        let uruguay = [signer("uy-dna", &[])];
        let brazil = [signer("br-rfb", &[])];
        ledger.call(&uruguay, "open", &("beef", 100)).unwrap();
        assert_eq!(ledger.call(&brazil, "draw", &("beef", 60)).unwrap(), encode(&40));
        assert_eq!(ledger.events(), [("quota.drawn".into(), encode(&("beef", "br-rfb", 60)))]);

        for (method, name, code) in [
            ("draw", "beef", "quota-exceeded"),
            ("draw", "rice", "unknown-quota"),
            ("open", "beef", "quota-exists"),
            ("open", "Beef!", "bad-arguments"),
        ] {
            assert_eq!(ledger.call(&uruguay, method, &(name, 41)).unwrap_err().code, code);
        }
        assert_eq!(ledger.query("balance", &"beef").unwrap(), encode(&40));
    });
}

#[test]
fn the_contract_knows_every_method_of_its_manifest() {
    check_manifest::<Quotas>(include_str!("../../../../contracts/example-quota/manifest.toml"));
}
