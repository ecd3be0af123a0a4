//! Operators' details: consent, its waiver by arrangements, and limits by type and role.

use precinto_protocol::{
    aeo::{
        self, AcceptMra, AeoType, Amend, Certify, Date, LeaveMra, MraTerms, PairActivation,
        ProposeMra, SupplyChainRole,
    },
    agreements::{Agreement, Obstacle, Purpose, Terms},
    hash::Hash,
    records::Version,
};
use precinto_records::Facts;

use super::channel::{Channel, DETAILS, OWNER, RECEIVER, RESULT, THIRD, granted, sharing};
use crate::node::{
    health::clock::wall_clock_ms,
    services::ledger_state::{is_for_recognition, is_limited_by_authorization},
};

fn recognition() -> Terms {
    Terms { purposes: vec![Purpose::Recognition], ..sharing(DETAILS, &[]) }
}

fn limited(types: &[AeoType], roles: &[SupplyChainRole]) -> Terms {
    let mut terms = sharing(DETAILS, &[]);
    terms.shares[0].aeo_types = types.into();
    terms.shares[0].aeo_roles = roles.into();
    terms
}

/// Returns the terms of an exporter's authorization of the type S.
fn exporter(consent: bool) -> aeo::Terms {
    aeo::Terms {
        types: vec![AeoType::S],
        roles: vec![SupplyChainRole::Exporter],
        valid_until: None,
        consent,
        identifier: None,
        record: None,
    }
}

/// Returns the terms of an arrangement among all three members that waives consent.
fn waiver() -> MraTerms {
    MraTerms {
        parties: vec![OWNER.into(), THIRD.into(), RECEIVER.into()],
        types: vec![AeoType::S],
        roles: vec![SupplyChainRole::Exporter],
        needs_consent: false,
        valid_from: Date(0),
        valid_until: None,
        activations: Vec::new(),
        text: None,
    }
}

fn activation([a, b]: [&str; 2], from: Date) -> PairActivation {
    PairActivation { a: a.into(), b: b.into(), from }
}

impl Channel {
    /// Has a member grant an authorization that is valid from day `from`.
    fn certify(&mut self, member: &str, number: u8, from: i32, terms: aeo::Terms) {
        let operator = Hash([number; 32]);
        let args =
            Certify { operator, number: number.to_string(), valid_from: self.day(from), terms };
        self.call(aeo::CONTRACT, member, "certify", &args);
    }

    /// Amends the owner's authorization 1 from day `from`, by default immediately.
    fn amend(&mut self, from: Option<i32>, terms: aeo::Terms) {
        let effective_ms = from.map(|it| self.ms(it));
        let args = Amend { operator: Hash([1; 32]), number: "1".into(), effective_ms, terms };
        self.call(aeo::CONTRACT, OWNER, "amend", &args);
    }

    fn propose_arrangement(&mut self, id: &str, terms: MraTerms) {
        self.call(aeo::CONTRACT, OWNER, "propose-mra", &ProposeMra { id: id.into(), terms });
    }

    fn accept_arrangement(&mut self, member: &str, id: &str) {
        self.call(aeo::CONTRACT, member, "accept-mra", &AcceptMra { id: id.into() });
    }

    /// Records an arrangement that the owner and the receiver have accepted.
    fn arrange(&mut self, id: &str, terms: MraTerms) {
        self.propose_arrangement(id, terms);
        self.accept_arrangement(RECEIVER, id);
    }

    fn leave_arrangement(&mut self, member: &str, id: &str, from: i32) {
        let args = LeaveMra { id: id.into(), effective_ms: self.ms(from) };
        self.call(aeo::CONTRACT, member, "leave-mra", &args);
    }

    fn lacks_consent_since(&mut self, receiver: &str, version: &Version<Facts>) -> Option<u64> {
        let state = self.state();
        let signed = state.agreements(OWNER).unwrap();
        state.lacks_consent_since(signed.as_signed(), receiver, version).unwrap()
    }

    /// Checks that the details have been withheld since day `since`, or else are granted.
    #[track_caller]
    fn assert_withheld_since(&mut self, details: &Version<Facts>, since: Option<i32>) {
        assert_eq!(self.lacks_consent_since(RECEIVER, details), since.map(|it| self.ms(it)));
        let expected = since.map_or(granted("recognition"), |_| Err(Obstacle::OutOfScope));
        assert_eq!(self.decision(details), expected);
    }

    fn next_change_ms(&mut self, details: &Version<Facts>) -> Option<u64> {
        self.state().next_change_ms(details).unwrap()
    }
}

/// Returns a channel with authorization 1 and its details. The agreement `recognition` was proposed
/// 100 days ago, and signed 90 days ago.
fn with_details(consent: bool) -> (Channel, Version<Facts>) {
    let mut channel = Channel::new();
    channel.certify(OWNER, 1, -100, exporter(consent));
    let details = channel.file_details(1);
    channel.propose("recognition", &[RECEIVER], recognition());
    channel.on(-90).change(RECEIVER, "sign", "recognition");
    (channel, details)
}

#[test]
fn agreements_are_classified_by_their_purposes_and_shares() {
    let classify = |terms| {
        let agreement = Agreement { id: "a".into(), terms, parties: Vec::new() };
        (is_for_recognition(&agreement), is_limited_by_authorization(&agreement))
    };
    let purposes = vec![Purpose::Recognition, Purpose::RiskModels];
    assert_eq!(classify(Terms { purposes, ..recognition() }), (true, false));
    assert_eq!(classify(sharing(DETAILS, &[])), (false, false));
    assert_eq!(
        classify(Terms { shares: sharing(RESULT, &[]).shares, ..recognition() }),
        (false, false)
    );
    assert_eq!(classify(limited(&[AeoType::S], &[])), (false, true));
    assert_eq!(classify(limited(&[], &[SupplyChainRole::Broker])), (false, true));
}

#[test]
fn an_authorization_is_found_by_its_member_and_number() {
    let mut channel = Channel::new();
    channel.certify(OWNER, 1, -100, exporter(true));
    channel.certify(OWNER, 2, -101, exporter(true));
    channel.certify(THIRD, 2, -102, exporter(true));
    let state = channel.state();
    // The reader caches the last result, so each lookup differs from the previous one in one part.
    for (member, number, from) in [
        (OWNER, "1", Some(-100)),
        (OWNER, "1", Some(-100)),
        (OWNER, "2", Some(-101)),
        (THIRD, "2", Some(-102)),
        (THIRD, "1", None),
    ] {
        let found = state.authorization(member, number).unwrap().map(|it| it.valid_from);
        assert_eq!(found, from.map(|it| channel.day(it)), "{member} {number}");
    }
    let state = Channel::without_contracts().state();
    assert_eq!(state.authorization(OWNER, "1").unwrap(), None);
    assert!(state.arrangements().unwrap().is_empty());
}

#[test]
fn details_are_shared_for_recognition_only_while_the_operator_consents() {
    let (mut channel, details) = with_details(false);
    channel.assert_withheld_since(&details, Some(-90));
    channel.on(-80).amend(None, exporter(true));
    channel.assert_withheld_since(&details, None);
    channel.on(-70).amend(None, exporter(false));
    channel.assert_withheld_since(&details, Some(-70));
}

#[test]
fn details_without_an_authorization_have_no_consent() {
    let (mut channel, _) = with_details(true);
    let details = channel.file_details(2);
    channel.assert_withheld_since(&details, Some(-90));
}

#[test]
fn consent_is_missing_since_the_first_agreement_even_after_it_ended() {
    let (mut channel, details) = with_details(false);
    channel.on(-80).agree("second", recognition());
    channel.on(-70).change(RECEIVER, "leave", "recognition");
    channel.assert_withheld_since(&details, Some(-90));
    channel.change(RECEIVER, "suspend", "second");
    assert_eq!(channel.lacks_consent_since(RECEIVER, &details), Some(channel.ms(-90)));
    assert_eq!(channel.decision(&details), Err(Obstacle::Suspended));
}

#[test]
fn consent_concerns_only_details_that_another_member_receives_for_recognition() {
    let (mut channel, details) = with_details(false);
    assert_eq!(channel.lacks_consent_since(OWNER, &details), None);

    channel.propose("unsigned", &[THIRD], recognition());
    channel.propose("models", &[THIRD], sharing(DETAILS, &[]));
    channel.change(THIRD, "sign", "models");
    assert_eq!(channel.lacks_consent_since(THIRD, &details), None);

    let shares = [recognition().shares, sharing(RESULT, &[]).shares].concat();
    channel.agree("both", Terms { shares, ..recognition() });
    let result = channel.file_result(OWNER, 1);
    assert_eq!(channel.lacks_consent_since(RECEIVER, &result), None);
    assert_eq!(channel.decision(&result), granted("both"));
}

#[test]
fn without_consent_the_best_agreement_for_another_purpose_applies() {
    let (mut channel, details) = with_details(true);
    channel.agree("a", sharing(DETAILS, &["/address", "/contact"]));
    channel.agree("b", sharing(DETAILS, &["/contact"]));
    assert_eq!(channel.decision(&details), granted("recognition"));
    assert_eq!(channel.grants(&details), ["a /address /contact", "b /contact", "recognition"]);

    channel.on(-80).amend(None, exporter(false));
    assert_eq!(channel.decision(&details), granted("b /contact"));
    assert_eq!(channel.grants(&details), ["a /address /contact", "b /contact"]);
}

#[test]
fn a_scheduled_amendment_applies_from_its_effective_time() {
    for (consent, since) in [(true, None), (false, Some(-90))] {
        let (mut channel, details) = with_details(consent);
        assert_eq!(channel.next_change_ms(&details), None);
        channel.amend(Some(10), exporter(!consent));
        channel.assert_withheld_since(&details, since);
        assert_eq!(channel.next_change_ms(&details), Some(channel.ms(10)));
    }
    let (mut channel, details) = with_details(true);
    channel.amend(Some(-10), exporter(false));
    channel.assert_withheld_since(&details, Some(-10));
    assert_eq!(channel.next_change_ms(&details), None);
}

#[test]
fn a_withdrawal_of_consent_applies_even_if_the_leaders_clock_is_ahead() {
    let (mut channel, details) = with_details(true);
    channel.on(2).amend(None, exporter(false));
    let before_ms = wall_clock_ms();
    let since_ms = channel.lacks_consent_since(RECEIVER, &details).unwrap();
    assert!((before_ms..=wall_clock_ms()).contains(&since_ms));
    assert_eq!(channel.decision(&details), Err(Obstacle::OutOfScope));
}

#[test]
fn an_authorization_that_is_not_yet_valid_has_its_first_terms() {
    let mut channel = Channel::new();
    channel.agree("recognition", recognition());
    channel.certify(OWNER, 1, 10, exporter(true));
    let details = channel.file_details(1);
    channel.assert_withheld_since(&details, None);
    assert_eq!(channel.next_change_ms(&details), None);

    channel.amend(Some(20), exporter(false));
    channel.assert_withheld_since(&details, None);
    assert_eq!(channel.next_change_ms(&details), Some(channel.ms(20)));
}

#[test]
fn a_limit_by_type_or_role_uses_the_current_terms_of_the_authorization() {
    let mut channel = Channel::new();
    channel.agree("c", limited(&[AeoType::C], &[]));
    channel.agree("s", limited(&[AeoType::S], &[]));
    channel.agree("brokers", limited(&[], &[SupplyChainRole::Broker]));
    channel.agree("exporters", limited(&[], &[SupplyChainRole::Exporter]));
    let details = channel.file_details(1);
    assert_eq!(channel.decision(&details), Err(Obstacle::OutOfScope));

    channel.certify(OWNER, 1, -100, exporter(false));
    assert_eq!(channel.grants(&details), ["exporters", "s"]);

    let broker = aeo::Terms { roles: vec![SupplyChainRole::Broker], ..exporter(false) };
    channel.on(-90).amend(None, broker.clone());
    channel.on(-80).amend(Some(10), aeo::Terms { types: vec![AeoType::C], ..broker });
    assert_eq!(channel.grants(&details), ["brokers", "s"]);
}

#[test]
fn a_waiver_applies_from_its_acceptance_until_one_of_the_two_members_leaves() {
    for party in [OWNER, RECEIVER] {
        let (mut channel, details) = with_details(false);
        channel.propose_arrangement("south", waiver());
        channel.accept_arrangement(THIRD, "south");
        channel.assert_withheld_since(&details, Some(-90));

        channel.accept_arrangement(RECEIVER, "south");
        channel.assert_withheld_since(&details, None);
        channel.leave_arrangement(THIRD, "south", -80);
        channel.assert_withheld_since(&details, None);

        channel.leave_arrangement(party, "south", -70);
        channel.assert_withheld_since(&details, Some(-70));
        assert_eq!(channel.next_change_ms(&details), None);
    }
}

#[test]
fn a_waiver_applies_only_within_its_validity_period() {
    for (from, until, since) in [(-80, -21, Some(-20)), (0, 3, None), (3, 9, Some(-90))] {
        let (mut channel, details) = with_details(false);
        let valid_from = channel.day(from);
        let valid_until = Some(channel.day(until));
        channel.arrange("south", MraTerms { valid_from, valid_until, ..waiver() });
        channel.assert_withheld_since(&details, since);
    }
}

#[test]
fn only_the_activation_of_the_two_members_delays_their_waiver() {
    for (pair, from, since) in [
        ([OWNER, RECEIVER], 5, Some(-90)),
        ([OWNER, RECEIVER], -5, None),
        ([OWNER, THIRD], 5, None),
    ] {
        let (mut channel, details) = with_details(false);
        let activations = vec![activation(pair, channel.day(from))];
        channel.arrange("south", MraTerms { activations, ..waiver() });
        channel.assert_withheld_since(&details, since);
    }
}

#[test]
fn consent_is_waived_until_the_last_waiver_ends() {
    let (mut channel, details) = with_details(false);
    channel.arrange("a", waiver());
    channel.arrange("b", waiver());
    channel.arrange("later", MraTerms { valid_from: channel.day(5), ..waiver() });
    channel.assert_withheld_since(&details, None);
    channel.leave_arrangement(OWNER, "b", -60);
    channel.assert_withheld_since(&details, None);
    channel.leave_arrangement(OWNER, "a", -40);
    channel.assert_withheld_since(&details, Some(-40));
}

#[test]
fn an_arrangement_that_needs_consent_overrides_a_waiver_until_it_ends() {
    let (mut channel, details) = with_details(false);
    let strict = MraTerms { needs_consent: true, ..waiver() };
    channel.arrange("waiver", waiver());
    channel.on(-80).propose_arrangement("first", strict.clone());
    channel.on(-70).accept_arrangement(RECEIVER, "first");
    channel.on(-60).arrange("second", strict);
    channel.assert_withheld_since(&details, Some(-70));
    channel.leave_arrangement(RECEIVER, "first", -50);
    channel.assert_withheld_since(&details, Some(-60));
    channel.leave_arrangement(RECEIVER, "second", -50);
    channel.assert_withheld_since(&details, None);
}

#[test]
fn the_next_change_is_the_earliest_scheduled_departure_or_amendment() {
    let (mut channel, details) = with_details(false);
    channel.arrange("south", waiver());
    channel.leave_arrangement(OWNER, "south", 30);
    channel.assert_withheld_since(&details, None);
    assert_eq!(channel.next_change_ms(&details), Some(channel.ms(30)));
    channel.amend(Some(20), exporter(true));
    assert_eq!(channel.next_change_ms(&details), Some(channel.ms(20)));
    channel.leave_arrangement(RECEIVER, "south", 10);
    assert_eq!(channel.next_change_ms(&details), Some(channel.ms(10)));
}

#[test]
fn the_next_midnight_is_a_change_if_an_arrangement_then_begins_or_ends() {
    // The days are those of the start, the activation and the end.
    for (days, changes) in
        [([1, 5, 9], true), ([-5, 1, 9], true), ([-9, -5, 0], true), ([-1, 0, 1], false)]
    {
        // Repeat the case if midnight passes while it runs.
        loop {
            let (mut channel, details) = with_details(false);
            let [valid_from, activated, last_day] = days.map(|it| channel.day(it));
            let activations = vec![activation([OWNER, RECEIVER], activated)];
            let valid_until = Some(last_day);
            channel.arrange("south", MraTerms { valid_from, valid_until, activations, ..waiver() });
            let next_ms = channel.next_change_ms(&details);
            if wall_clock_ms() < channel.ms(1) {
                assert_eq!(next_ms, changes.then_some(channel.ms(1)), "{days:?}");
                break;
            }
        }
    }
}
