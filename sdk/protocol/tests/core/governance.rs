//! Addresses, satisfiable policies, and the effects of a member's removal.

use precinto_protocol::{
    aeo::{AeoType, AsOf, BenefitAnswer, BenefitQuery, BenefitReason, Date, SupplyChainRole},
    agreements::{Agreement, Obstacle, Party, Terms},
    governance::{FormerMember, address_problem},
    hash::Hash,
    policy::Policy,
    registry::Member,
};

#[test]
fn an_address_is_a_host_that_peers_can_dial_and_a_port() {
    for good in ["localhost:1", "node-1.aduana.example.:65535", "10.0.0.1:7700", "[::1]:7700"] {
        assert_eq!(address_problem(good), None, "{good}");
    }
    let long_label = "a".repeat(64) + ":1";
    let long_name = "a.".repeat(130) + "a:1";
    for (cause, addresses) in [
        ("host:port", vec!["", "host"]),
        ("port from 1", vec!["host:", "host:0", "host:65536", "host:+1", "[::1]"]),
        ("unspecified", vec!["0.0.0.0:1", "[::]:1", "[::ffff:0.0.0.0]:1"]),
        ("host name", vec![":1", "0:1", "1.2.3:1", "::1:1", "a b:1", "a..b:1", "http://a:1"]),
        ("host name", vec![long_label.as_str(), long_name.as_str()]),
    ] {
        for address in addresses {
            assert!(address_problem(address).is_some_and(|it| it.contains(cause)), "{address}");
        }
    }
}

#[test]
fn a_policy_needs_a_least_number_of_members() {
    for (text, fewest) in [
        ("owner.officer and owner.supervisor", Some(1)),
        ("3 of anyone", Some(1)),
        ("3 of members", Some(3)),
        ("owner and 2 of others", Some(3)),
        ("3 of members or owner.admin", Some(1)),
        ("1 of others", None),
    ] {
        assert_eq!(text.parse::<Policy>().unwrap().fewest_members(), fewest, "{text}");
    }
}

fn removed(id: &str, removed_ms: u64) -> FormerMember {
    let member = Member { id: id.into(), name: id.into(), country: "BR".into(), root_key: [0; 32] };
    FormerMember { member, removed_ms }
}

#[test]
fn a_removal_ends_an_agreement_only_for_the_removed_member() {
    let terms = Terms {
        shares: Vec::new(),
        purposes: Vec::new(),
        valid_from: Date(0),
        valid_until: None,
        text: None,
        keep_days: None,
        replaces: None,
        onward: None,
        two_persons: None,
    };
    let party =
        |(id, left_ms): (&str, _)| Party { signed_ms: Some(1), left_ms, ..Party::new(id.into()) };
    let parties = [("ar", Some(5)), ("br", None), ("pe", None), ("uy", None)].map(party).into();
    let agreement = Agreement { id: "pool".into(), terms, parties };
    let agreement = agreement.after_removals(&[removed("ar", 10), removed("br", 20)]);
    let left: Vec<_> = agreement.parties.iter().map(|it| it.left_ms).collect();
    assert_eq!(left, [Some(5), Some(20), None, None]);
    assert_eq!(agreement.is_in_force("br", "uy", 20), Err(Obstacle::Ended));
    assert_eq!(agreement.is_in_force("pe", "uy", 20), Ok(()));
}

#[test]
fn no_benefit_is_due_from_the_removal_of_either_party_on() {
    use BenefitReason::{Due, MraEnded, UnknownMra};
    let query = BenefitQuery {
        mra: "mra".into(),
        member: "uy".into(),
        partner: "br".into(),
        tag: Hash::ZERO,
        role: SupplyChainRole::ALL[0],
        aeo_type: AeoType::ALL[0],
        as_of: None,
    };
    for (member, reason, (effective_ms, recorded_ms), expected) in [
        ("br", Due, (20, 20), (MraEnded, 20)),
        ("uy", Due, (30, 30), (MraEnded, 20)),
        ("pe", Due, (30, 30), (Due, 5)),
        ("br", Due, (19, 30), (Due, 5)),
        ("br", Due, (30, 19), (Due, 5)),
        ("br", MraEnded, (30, 30), (MraEnded, 5)),
        ("br", UnknownMra, (30, 30), (UnknownMra, 5)),
    ] {
        let as_of = AsOf { effective_ms, recorded_ms };
        let answer = BenefitAnswer { reason, since_ms: Some(5), authorization: None, as_of };
        let answer = answer.after_removals(&query, &[removed(member, 20)]);
        assert_eq!((answer.reason, answer.since_ms.unwrap()), expected, "{member} {as_of:?}");
    }
}
