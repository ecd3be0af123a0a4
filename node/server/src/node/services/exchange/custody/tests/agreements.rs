//! The agreements, as the exchange rules read them.

use precinto_exchange::Ledger;
use precinto_ports::NodeError;
use precinto_protocol::{
    aeo::AeoType,
    agreements::{Agreement, Obstacle, RecordRef, Share},
    records::WithdrawalReason,
};
use precinto_records::RecordType;

use super::world::*;
use crate::node::services::exchange::agreement_view::rules_error;

fn withholding(id: &str, fields: &[&str]) -> Agreement {
    let mut agreement = agreement(id, RESULT);
    agreement.terms.shares[0].withheld = fields.iter().map(|it| (*it).into()).collect();
    agreement
}

#[test]
fn a_record_of_a_contract_that_is_not_installed_has_no_version() {
    let mut world = World::new(&[]);
    let version = world.file(PARTNER, RESULT, 1);
    let record = record_of(&version);
    assert_eq!(world.view().newest_version(&record).unwrap(), Some(version));
    let document = RecordRef { record_type: RecordType::Document, ..record };
    assert_eq!(world.view().newest_version(&document).unwrap(), None);
}

#[test]
fn a_version_that_cannot_be_read_is_an_error_and_not_absent() {
    let mut world = World::new(&[]);
    let version = world.file(PARTNER, RESULT, 1);
    world.damage(&version);
    assert!(world.view().newest_version(&record_of(&version)).is_err());
}

#[test]
fn photos_are_delivered_if_any_covering_agreement_shares_them() {
    let mut world = World::new(&[withholding("a", &[])]);
    let version = world.file(OWN, RESULT, 1);
    let withheld = |world: &World, receiver| {
        let view = world.view();
        view.grant(receiver, RESULT, &version).unwrap().map(|it| it.share.withholds(Share::PHOTOS))
    };
    assert_eq!(withheld(&world, PARTNER), Ok(true));
    assert_eq!(withheld(&world, THIRD), Err(Obstacle::NoAgreement));
    world.agree(&withholding("b", &[Share::WITH_PHOTOS, "/office", "/remarks"]));
    assert_eq!(withheld(&world, PARTNER), Ok(false));
}

#[test]
fn the_last_agreement_with_a_partner_is_the_one_of_that_type_that_it_signed_last() {
    let signed = |id, record_type, partner_ms| {
        let mut agreement = agreement(id, record_type);
        agreement.parties[0].signed_ms = partner_ms;
        agreement
    };
    let world = World::new(&[
        signed("a", RESULT, Some(1)),
        signed("b", RESULT, Some(2)),
        signed("c", RESULT, None),
        signed("d", DETAILS, Some(3)),
    ]);
    let view = world.view();
    assert_eq!(view.last_signed_with(PARTNER, RESULT).map(|it| &*it.id), Some("b"));
    assert_eq!(view.last_signed_with(THIRD, RESULT), None);
}

#[test]
fn withdrawals_and_versions_of_a_shared_type_affect_the_deliveries() {
    let mut world = World::new(&[agreement("a", RESULT)]);
    let [result, details] = [RESULT, DETAILS].map(|it| world.file(OWN, it, 1));
    let withdrawn = world.withdraw(&details, WithdrawalReason::Mistake);
    let view = world.view();
    let affects =
        [result, details, withdrawn].map(|it| view.affects_deliveries(&(type_of(&it), it)));
    assert_eq!(affects, [true, false, true]);
}

#[test]
fn sharing_depends_on_authorizations_through_consent_or_scope() {
    let mut limited = agreement("a", DETAILS);
    limited.terms.shares[0].aeo_types = vec![AeoType::S];
    let depends = [agreement("a", DETAILS), limited, recognition()]
        .map(|it| World::new(&[it]).view().depends_on_authorizations());
    assert_eq!(depends, [false, true, true]);
}

#[test]
fn a_node_is_not_the_sole_one_if_its_member_ever_had_another() {
    let mut world = World::new(&[]);
    assert!(world.custody().rules(&world.view()).is_sole_node);
    world.register(&[(OWN, Some(1))]);
    assert!(!world.custody().rules(&world.view()).is_sole_node);
}

#[test]
fn an_error_of_the_ledger_keeps_its_code() {
    assert_eq!(rules_error(NodeError::new("some-code", "message").into()).code, "some-code");
}
