//! The lifecycle of a proposal.

use precinto_protocol::{
    governance::{
        Action, CONTRACT, MAX_OPEN_PER_MEMBER,
        ProposalStatus::{Accepted, Enacted, Expired, Failed, Open, Rejected, Withdrawn},
        Propose, code,
    },
    hash::Hash,
    registry::parameter::TIN_MAX_LENGTH,
};

use super::{
    DAY_MS, admin, assert_refused,
    council::{from, genesis, install, new_governance, policy, set},
};

#[test]
fn a_member_votes_once_and_only_on_a_pending_proposal() {
    from(&genesis(3), |it| {
        assert_refused(it.vote(1, 1, true), code::UNKNOWN_PROPOSAL, "");
        let proposal = it.propose(&[set(TIN_MAX_LENGTH, 20)]);
        assert_eq!(it.approve(proposal, &[2]), Open, "proposing is not a ballot");
        for approve in [true, false] {
            assert_refused(it.vote(2, proposal, approve), code::ALREADY_VOTED, "");
        }
        assert_eq!(it.approve(proposal, &[1]), Enacted);
        assert_refused(it.vote(3, proposal, false), code::PROPOSAL_CLOSED, "");
    });
}

#[test]
fn a_ballot_at_the_expiry_is_too_late() {
    from(&genesis(3), |it| {
        let proposal = it.propose(&[set(TIN_MAX_LENGTH, 20)]);
        it.approve(proposal, &[1]);
        it.ledger.time_ms = it.proposal(proposal).terms.expires_ms;
        assert_refused(it.vote(2, proposal, true), code::PROPOSAL_EXPIRED, "");
        it.advance(proposal).expect("due");
        assert_eq!((it.proposal(proposal).status, it.parameter(TIN_MAX_LENGTH)), (Expired, None));
    });
}

#[test]
fn a_member_does_not_vote_on_its_removal_even_under_unanimity() {
    from(&genesis(4), |it| {
        it.enact(&[set("quorum-members", 100)], &[1, 2, 3]);
        let proposal = it.propose(&[Action::RemoveMember("m4".into())]);
        assert_refused(it.vote(4, proposal, false), code::NOT_ENTITLED, "");
        assert_eq!(it.approve(proposal, &[1, 2]), Open, "half of the members are too few");
        assert_eq!(it.approve(proposal, &[3]), Enacted);
    });
}

#[test]
fn a_proposal_is_rejected_when_the_quorum_is_out_of_reach() {
    from(&genesis(3), |it| {
        let proposal = it.propose(&[set(TIN_MAX_LENGTH, 20)]);
        for (member, status) in [(2, Open), (3, Rejected)] {
            it.vote(member, proposal, false).expect("a ballot");
            assert_eq!(it.proposal(proposal).status, status);
        }
    });
}

#[test]
fn the_quorum_is_a_percentage_rounded_up_and_two_thirds_by_default() {
    for (percent, needed) in [(51, 3), (60, 3), (61, 4), (81, 5), (100, 5)] {
        from(&genesis(5), |it| {
            it.enact(&[set("quorum-parameters", percent)], &[1, 2, 3, 4]);
            // One ballot too many would be refused, and one too few would not enact.
            it.enact(&[set(TIN_MAX_LENGTH, 20)], &[1, 2, 3, 4, 5][..needed]);
        });
    }
}

#[test]
fn a_strict_quorum_cannot_be_bypassed_through_a_lower_one() {
    from(&genesis(3), |it| {
        it.enact(&[set("quorum-members", 100)], &[1, 2]);
        let rule = Action::SetPolicy { contract: CONTRACT.into(), policy: policy("vote", "owner") };
        for (action, needed) in [
            (set("quorum-members", 51), 3),
            (Action::InstallContract(new_governance()), 3),
            (rule, 3),
            (install(), 2),
            (set("quorum-nodes", 51), 2),
        ] {
            let proposal = it.propose(&[action]);
            assert_eq!(it.proposal(proposal).needed, needed, "proposal {proposal}");
        }
    });
}

#[test]
fn the_second_of_two_conflicting_accepted_proposals_fails() {
    from(&genesis(3), |it| {
        let not_before_ms = it.ledger.time_ms + DAY_MS / 2;
        let [first, second] = [20, 30].map(|value| {
            let terms = Propose { not_before_ms, ..it.terms(&[set(TIN_MAX_LENGTH, value)]) };
            let proposal = it.open(&terms);
            assert_eq!(it.approve(proposal, &[1, 2]), Accepted);
            proposal
        });
        assert_refused(it.advance(first), code::NOT_DUE, "");
        it.ledger.time_ms = not_before_ms;
        it.advance(first).expect("due");
        it.advance(second).expect("due");
        let failed = it.proposal(second);
        assert_eq!((failed.status, it.parameter(TIN_MAX_LENGTH)), (Failed, Some(20)));
        assert!(failed.failure.expect("a reason").contains(TIN_MAX_LENGTH));
    });
}

#[test]
fn an_accepted_proposal_waits_for_its_height() {
    from(&genesis(3), |it| {
        // Each call is a block.
        let not_before_height = it.ledger.height() + 5;
        let terms = Propose { not_before_height, ..it.terms(&[set(TIN_MAX_LENGTH, 20)]) };
        let proposal = it.open(&terms);
        assert_eq!(it.approve(proposal, &[1, 2]), Accepted);
        assert_refused(it.advance(proposal), code::NOT_DUE, "");
        it.advance(proposal).expect("due");
        assert_eq!(it.parameter(TIN_MAX_LENGTH), Some(20));
    });
}

#[test]
fn an_upgrade_waits_for_the_installs_that_the_quorum_demands() {
    from(&genesis(3), |it| {
        it.enact(&[set("quorum-install", 100)], &[1, 2]);
        let proposal = it.propose(&[Action::InstallContract(new_governance())]);
        it.approve(proposal, &[1, 2, 3]);
        it.report(1, proposal, None);
        it.report(2, proposal, None);
        assert_eq!(it.report(3, proposal, Some("the module fails admission")), Accepted);
        assert_eq!(it.contract(CONTRACT).expect("installed").version, 1);
        assert_eq!(it.report(3, proposal, None), Enacted);
        let contract = it.contract(CONTRACT).expect("installed");
        assert_eq!((contract.version, contract.code_hash), (2, Hash([8; 32])));
    });
}

#[test]
fn a_module_that_never_arrives_expires_with_its_reason() {
    from(&genesis(3), |it| {
        let proposal = it.propose(&[install()]);
        it.approve(proposal, &[1, 2]);
        it.report(1, proposal, None);
        assert_eq!(it.report(1, proposal, None), Accepted, "a node counts once");
        it.ledger.time_ms += DAY_MS;
        it.advance(proposal).expect("due");
        let expired = it.proposal(proposal);
        assert_eq!((expired.status, it.contract("models")), (Expired, None));
        assert!(expired.failure.expect("a reason").contains("only 1 of the 2"));
        let proposal = it.propose(&[install()]);
        it.report(1, proposal, None);
        it.report(3, proposal, None);
        assert_eq!(it.approve(proposal, &[1, 2]), Enacted);
        assert_eq!(it.contract("models").map(|contract| contract.version), Some(1));
    });
}

#[test]
fn only_the_proposer_withdraws_which_makes_room_for_another_proposal() {
    from(&genesis(3), |it| {
        for _ in 0..MAX_OPEN_PER_MEMBER {
            it.propose(&[install()]);
        }
        assert_refused(it.try_propose(&[install()]), code::TOO_MANY_PROPOSALS, "");
        assert_refused(it.ledger.call(&admin("m2"), "withdraw", &1_u64), code::NOT_ENTITLED, "");
        it.approve(2, &[2, 3]);
        assert_refused(it.ledger.call(&admin("m1"), "withdraw", &2_u64), code::NOT_ENTITLED, "");
        it.ledger.call(&admin("m1"), "withdraw", &1_u64).expect("withdrawn");
        assert_eq!(it.proposal(1).status, Withdrawn);
        it.propose(&[install()]);
    });
}
