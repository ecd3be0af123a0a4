//! Changes that a member makes with its root key.

use precinto_protocol::{
    governance::{MAX_ROOT_CALL_MS, RootCall, RootChange, RootRequest, code::BAD_ROOT_SIGNATURE},
    hash::Hash,
    registry::IdentityStatus,
};

use super::{
    DAY_MS, admin, assert_refused,
    council::{ADMIN, Called, Council, from, genesis},
    identity, public, secret,
};

const ENROL: RootChange = RootChange::EnrolAdmin { revoke_others: false };

fn request(it: &Council, change: RootChange, key: u8) -> RootRequest {
    let expires_ms = it.ledger.time_ms + DAY_MS;
    RootRequest { channel: it.channel, member: "m1".into(), change, key: public(key), expires_ms }
}

/// Signs a request of `m1` with a root key and a new key, and submits it through another member.
fn call(it: &mut Council, request: &RootRequest, keys: [u8; 2]) -> Called {
    let [signature, possession] = keys.map(|key| secret(key).sign(request.digest().as_bytes()));
    let call = RootCall { request: request.clone(), signature, possession };
    it.ledger.call(&admin("m2"), "root-call", &call)
}

fn is_active(it: &Council, member: &str, key: u8) -> bool {
    identity(&it.ledger, member, key).expect("enrolled").status == IdentityStatus::Active
}

#[test]
fn after_a_rotation_only_the_new_root_key_counts() {
    from(&genesis(3), |it| {
        let rotation = request(it, RootChange::RotateRoot, 50);
        call(it, &rotation, [1, 50]).expect("rotated");
        assert_eq!(it.members()[0].root_key, public(50));
        assert_refused(call(it, &rotation, [1, 50]), BAD_ROOT_SIGNATURE, "");
        let enrolment = request(it, ENROL, 51);
        assert_refused(call(it, &enrolment, [1, 51]), BAD_ROOT_SIGNATURE, "");
        call(it, &enrolment, [50, 51]).expect("enrolled");
    });
}

#[test]
fn a_root_key_enrols_an_admin_and_revokes_the_others_on_request() {
    from(&genesis(3), |it| {
        let first = request(it, ENROL, 50);
        call(it, &first, [1, 50]).expect("enrolled");
        assert!(is_active(it, "m1", 50) && is_active(it, "m1", ADMIN + 1));
        let second = request(it, RootChange::EnrolAdmin { revoke_others: true }, 51);
        call(it, &second, [1, 51]).expect("enrolled");
        assert!(!is_active(it, "m1", 50) && !is_active(it, "m1", ADMIN + 1));
        // A replay neither restores a revoked key nor revokes the new one.
        assert_refused(call(it, &first, [1, 50]), governance::code::ALREADY_ENROLLED, "");
        assert_refused(call(it, &second, [1, 51]), governance::code::ALREADY_ENROLLED, "");
        assert!(is_active(it, "m1", 51) && is_active(it, "m2", ADMIN + 2));
    });
}

#[test]
fn a_request_needs_the_right_keys_channel_and_time() {
    from(&genesis(3), |it| {
        let good = request(it, ENROL, 50);
        for other in [2, ADMIN + 1] {
            assert_refused(call(it, &good, [other, 50]), BAD_ROOT_SIGNATURE, "");
        }
        assert_refused(call(it, &good, [1, 51]), governance::code::NO_POSSESSION, "");
        let now_ms = it.ledger.time_ms;
        for bad in [
            RootRequest { expires_ms: now_ms, ..good.clone() },
            RootRequest { expires_ms: now_ms + MAX_ROOT_CALL_MS + DAY_MS, ..good.clone() },
            RootRequest { channel: Hash::ZERO, ..good.clone() },
            RootRequest { member: "m9".into(), ..good.clone() },
        ] {
            assert_refused(call(it, &bad, [1, 50]), BAD_ROOT_SIGNATURE, "");
        }
        assert_eq!(identity(&it.ledger, "m1", 50), None);
    });
}
