use precinto_protocol::{
    cbor,
    genesis::{Genesis, Parameter},
    governance::{Action, Configuration, Propose, Vote},
    registry::Member,
};

use super::BallotChecker;

const EXPIRES_MS: u64 = 100;

fn set(name: &str, value: u64) -> Action {
    Action::SetParameter(Parameter { name: name.into(), value })
}

/// Members a to e. Changes of members need 51 percent, and changes of nodes need every member.
fn genesis() -> Genesis {
    let member = |id: &str| Member {
        id: id.into(),
        name: id.into(),
        country: "UY".into(),
        root_key: [0; 32],
    };
    let parameter = |(name, value): (&str, u64)| Parameter { name: name.into(), value };
    Genesis {
        version: 2,
        name: "test".into(),
        created_ms: 0,
        members: ["a", "b", "c", "d", "e"].map(member).into(),
        nodes: Vec::new(),
        identities: Vec::new(),
        contracts: Vec::new(),
        parameters: [("quorum-members", 51), ("quorum-nodes", 100)].map(parameter).into(),
    }
}

/// Returns a checker in which proposal 1 has yes ballots of the members in `yes`.
fn voted(action: Action, yes: &str) -> BallotChecker {
    let mut checker = BallotChecker::new(&genesis());
    propose(&mut checker, 1, action, yes);
    checker
}

fn propose(checker: &mut BallotChecker, proposal: u64, action: Action, yes: &str) {
    let terms = Propose {
        actions: vec![action],
        reason: "test".into(),
        expires_ms: EXPIRES_MS,
        not_before_ms: 10,
        not_before_height: 0,
    };
    checker.called("a", "propose", &cbor::encode(&terms)).expect("a proposal");
    for member in yes.split(' ') {
        checker
            .called(member, "vote", &cbor::encode(&Vote { proposal, approve: true }))
            .expect("a first ballot");
    }
}

fn ballot(approve: bool) -> Vec<u8> {
    cbor::encode(&Vote { proposal: 1, approve })
}

#[test]
fn one_ballot_too_few_is_found() {
    for (action, too_few, enough) in [
        (set("call-fuel", 1), "a b c", "a b c d"),
        (set("call-fuel", 1), "a b c stranger", "a b c e"),
        (set("quorum-nodes", 51), "a b c d", "a b c d e"),
        (Action::RetireNode(1), "a b c d", "a b c d e"),
        (Action::RemoveMember("e".into()), "a b e", "a b c"),
    ] {
        assert!(voted(action.clone(), too_few).enacted(1, 50, 1).is_err(), "{action:?}");
        assert_eq!(voted(action.clone(), enough).enacted(1, 50, 1), Ok(vec![action]));
    }
    let mut checker = voted(set("call-fuel", 1), "a b c");
    checker.called("d", "vote", &ballot(false)).expect("a first ballot");
    assert!(checker.enacted(1, 50, 1).is_err());
    assert!(checker.called("d", "vote", &ballot(true)).is_err());
}

#[test]
fn an_early_late_repeated_or_withdrawn_enactment_is_found() {
    let accepted = || voted(set("call-fuel", 1), "a b c d");
    assert!(accepted().enacted(1, 9, 1).is_err());
    assert!(accepted().enacted(1, EXPIRES_MS, 1).is_err());
    assert!(accepted().enacted(2, 50, 1).is_err());
    let mut twice = accepted();
    let mut withdrawn = accepted();
    twice.enacted(1, 50, 1).expect("the first time");
    assert!(twice.enacted(1, 51, 2).is_err());
    withdrawn.called("a", "withdraw", &cbor::encode(&1_u64)).expect("an open proposal");
    assert!(withdrawn.enacted(1, 50, 1).is_err());
}

#[test]
fn a_cancellation_needs_the_quorum_of_its_target_and_excludes_its_enactment() {
    let cancelling = |yes| {
        let mut checker = voted(Action::RetireNode(1), "a b c d e");
        propose(&mut checker, 2, Action::CancelProposal { proposal: 1, quorums: Vec::new() }, yes);
        checker
    };
    assert!(cancelling("a b c d").enacted(2, 50, 1).is_err());
    for (first, second) in [(1, 2), (2, 1)] {
        let mut checker = cancelling("a b c d e");
        checker.enacted(first, 50, 1).expect("all members approve");
        assert!(checker.enacted(second, 51, 2).is_err());
    }
}

#[test]
fn a_change_without_an_enacted_proposal_is_found() {
    let before = Configuration::of_genesis(&genesis());
    let mut after = before.clone();
    after.members.pop();
    let mut checker = voted(Action::RemoveMember("e".into()), "a b c");
    assert_eq!(checker.expect("before", &before), Ok(()));
    assert!(checker.expect("before", &after).is_err());
    checker.enacted(1, 50, 1).expect("three of five");
    assert_eq!(checker.expect("after", &after), Ok(()));
    assert!(checker.expect("after", &before).is_err());
}
