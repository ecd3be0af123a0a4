//! Grants and retention periods over the life of an agreement.

use precinto_protocol::{
    agreements::{Obstacle, Terms},
    governance::FormerMember,
    records::{Category, Version},
    registry::{Member, RegistryKey},
};
use precinto_records::Facts;

use super::channel::{Channel, DETAILS, OWNER, RECEIVER, RESULT, THIRD, granted, record, sharing};

fn with_result() -> (Channel, Version<Facts>) {
    let mut channel = Channel::new();
    let result = channel.file_result(OWNER, 1);
    (channel, result)
}

fn keeping(days: u32) -> Terms {
    Terms { keep_days: Some(days), ..sharing(RESULT, &[]) }
}

fn retention_end(channel: &mut Channel, version: &Version<Facts>) -> Option<u64> {
    let state = channel.state();
    let signed = state.agreements(RECEIVER).unwrap();
    state.retention_end(signed.as_signed(), RECEIVER, RESULT, version).unwrap()
}

#[test]
fn a_members_agreements_include_only_those_that_it_signed() {
    let mut channel = Channel::new();
    channel.agree("a", sharing(RESULT, &[]));
    channel.propose("b", &[RECEIVER], sharing(RESULT, &[]));
    channel.propose("c", &[THIRD], sharing(RESULT, &[]));
    channel.change(THIRD, "sign", "c");
    let state = channel.state();
    let signed_by = |it| {
        Vec::from_iter(state.agreements(it).unwrap().as_signed().iter().map(|it| it.id.clone()))
    };
    assert_eq!(signed_by(OWNER), ["a", "b", "c"]);
    assert_eq!(signed_by(RECEIVER), ["a"]);
    assert_eq!(signed_by(THIRD), ["c"]);
    assert!(Channel::without_contracts().state().agreements(OWNER).unwrap().as_signed().is_empty());
}

#[test]
fn a_record_is_granted_only_while_both_parties_are_bound() {
    for party in [OWNER, RECEIVER] {
        let (mut channel, result) = with_result();
        assert_eq!(channel.decision(&result), Err(Obstacle::NoAgreement));

        channel.propose("a", &[RECEIVER], sharing(RESULT, &["/author"]));
        assert_eq!(channel.decision_of(OWNER, &result), Err(Obstacle::NotSigned));
        assert_eq!(channel.decision_of(RECEIVER, &result), Err(Obstacle::NoAgreement));

        channel.on(-90).change(RECEIVER, "sign", "a");
        assert_eq!(channel.decision(&result), granted("a /author"));
        assert_eq!(channel.grants(&result), ["a /author"]);

        channel.on(-80).change(party, "suspend", "a");
        assert_eq!(channel.decision(&result), Err(Obstacle::Suspended));
        assert!(channel.grants(&result).is_empty());

        channel.on(-70).change(party, "resume", "a");
        assert_eq!(channel.decision(&result), granted("a /author"));

        channel.on(-60).change(party, "leave", "a");
        assert_eq!(channel.decision(&result), Err(Obstacle::Ended));
        assert!(channel.grants(&result).is_empty());
    }
}

#[test]
fn an_initialled_agreement_grants_nothing() {
    let (mut channel, result) = with_result();
    channel.agree("a", Terms { two_persons: Some(true), ..sharing(RESULT, &[]) });
    assert_eq!(channel.decision(&result), Err(Obstacle::NoAgreement));
}

#[test]
fn the_wall_clock_decides_whether_an_agreement_is_valid() {
    for (from, until, expected) in
        [(-50, -1, Err(Obstacle::Ended)), (0, 2, granted("a")), (2, 50, Err(Obstacle::NotYetValid))]
    {
        let (mut channel, result) = with_result();
        let valid_from = channel.day(from);
        let valid_until = Some(channel.day(until));
        channel.agree("a", Terms { valid_from, valid_until, ..sharing(RESULT, &[]) });
        assert_eq!(channel.decision(&result), expected, "days {from} to {until}");
    }
}

#[test]
fn a_third_party_neither_starts_nor_stops_the_sharing_between_two_others() {
    let (mut channel, result) = with_result();
    channel.propose("a", &[THIRD, RECEIVER], sharing(RESULT, &[]));
    channel.change(THIRD, "sign", "a");
    assert_eq!(channel.decision_of(OWNER, &result), Err(Obstacle::NotSigned));
    channel.change(RECEIVER, "sign", "a");
    channel.change(THIRD, "leave", "a");
    assert_eq!(channel.decision(&result), granted("a"));
}

#[test]
fn an_agreement_covers_only_the_records_of_its_parties() {
    let mut channel = Channel::new();
    channel.agree("a", sharing(RESULT, &[]));
    let result = channel.file_result(THIRD, 1);
    assert_eq!(channel.decision(&result), Err(Obstacle::NoAgreement));
}

#[test]
fn a_removed_member_has_left_its_agreements() {
    let (mut channel, result) = with_result();
    channel.agree("a", sharing(RESULT, &[]));
    let member =
        Member { id: RECEIVER.into(), name: "DNA".into(), country: "UY".into(), root_key: [0; 32] };
    let removed_ms = channel.ms(-10);
    channel
        .put(RegistryKey::former_member(RECEIVER).unwrap(), &FormerMember { member, removed_ms });
    assert_eq!(channel.decision(&result), Err(Obstacle::Ended));
    let signed = channel.state().agreements(OWNER).unwrap();
    assert_eq!(
        Vec::from_iter(signed.as_signed()[0].parties.iter().map(|it| it.left_ms)),
        [None, Some(removed_ms)]
    );
}

#[test]
fn a_replaced_agreement_never_applies_again() {
    let (mut channel, result) = with_result();
    channel.agree("old", sharing(RESULT, &[]));
    let stricter = Terms { replaces: Some("old".into()), ..sharing(RESULT, &["/author"]) };
    channel.propose("new", &[RECEIVER], stricter);
    assert_eq!(channel.decision(&result), granted("old"));

    channel.on(-90).change(RECEIVER, "sign", "new");
    assert_eq!(channel.decision(&result), granted("new /author"));
    assert_eq!(channel.grants(&result), ["new /author"]);

    channel.on(-80).change(RECEIVER, "suspend", "new");
    assert_eq!(channel.decision(&result), Err(Obstacle::Suspended));
    channel.on(-70).change(RECEIVER, "leave", "new");
    assert_eq!(channel.decision(&result), Err(Obstacle::Ended));
}

#[test]
fn the_agreement_that_withholds_the_fewest_fields_applies() {
    let (mut channel, result) = with_result();
    channel.agree("a", sharing(RESULT, &["/author", "/notes"]));
    channel.agree("b", sharing(RESULT, &["/notes"]));
    channel.agree("c", sharing(RESULT, &["/author"]));
    assert_eq!(channel.decision(&result), granted("b /notes"));
    assert_eq!(channel.grants(&result), ["a /author /notes", "b /notes", "c /author"]);
}

#[test]
fn a_record_outside_the_shared_types_chapters_or_categories_is_not_granted() {
    let (mut channel, result) = with_result();
    let limited = |chapter, category| {
        let mut terms = sharing(RESULT, &[]);
        terms.shares[0].chapters = vec![chapter];
        terms.shares[0].categories = vec![category];
        terms
    };
    channel.agree("details", sharing(DETAILS, &[]));
    assert_eq!(channel.decision(&result), Err(Obstacle::NotShared));
    channel.agree("chapter", limited(22, Category::Quantity));
    channel.agree("category", limited(24, Category::Excise));
    assert_eq!(channel.decision(&result), Err(Obstacle::OutOfScope));
    channel.agree("both", limited(24, Category::Quantity));
    assert_eq!(channel.grants(&result), ["both"]);
}

#[test]
fn the_longest_retention_period_applies() {
    let (mut channel, result) = with_result();
    assert_eq!(retention_end(&mut channel, &result), None);

    channel.agree("short", keeping(30));
    assert_eq!(retention_end(&mut channel, &result), Some(channel.ms(-70)));
    assert_eq!(channel.decision(&result), Err(Obstacle::RetentionOver));

    channel.agree("long", keeping(130));
    channel.agree("details", sharing(DETAILS, &[]));
    assert_eq!(retention_end(&mut channel, &result), Some(channel.ms(30)));
    assert_eq!(channel.decision(&result), granted("long"));

    channel.agree("unlimited", sharing(RESULT, &[]));
    assert_eq!(retention_end(&mut channel, &result), None);
}

#[test]
fn a_correction_starts_a_new_retention_period_but_a_withdrawal_does_not() {
    let (mut channel, _) = with_result();
    channel.agree("a", keeping(130));
    channel.on(-80).correct(1, 1, 2);
    let correction = channel.newest(&record(OWNER, RESULT, 1));
    assert_eq!(retention_end(&mut channel, &correction), Some(channel.ms(50)));

    channel.on(-20).withdraw(1);
    let withdrawal = channel.newest(&record(OWNER, RESULT, 1));
    assert_eq!(retention_end(&mut channel, &withdrawal), Some(channel.ms(50)));
}
