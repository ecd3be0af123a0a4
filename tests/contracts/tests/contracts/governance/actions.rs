//! The effect of each action, and the changes that are refused.

use precinto_contract::testing::MockLedger;
use precinto_contract_testing::Built;
use precinto_protocol::{
    call::ContractInput,
    cbor,
    genesis::{Genesis, Parameter},
    governance::{Action, CONTRACT, Installation, MoveNode, ProposalStatus, Vote, code},
    hash::Hash,
    registry::{IdentityStatus, NodeRole, parameter::*},
};

use super::{
    admin, assert_refused,
    council::{
        ADMIN, Council, applicant, from, genesis, install, new_governance, new_node, policy,
        request, set,
    },
    identity,
};

#[test]
fn a_member_is_admitted_with_its_admin_and_node_and_then_votes() {
    from(&genesis(3), |it| {
        it.enact(&[Action::AddMember(applicant(&it.channel, 4))], &[1, 2]);
        assert_eq!((it.members().len(), it.node(4).member.as_str()), (4, "m4"));
        let status = identity(&it.ledger, "m4", ADMIN + 4).map(|key| key.status);
        assert_eq!(status, Some(IdentityStatus::Active));
        it.enact(&[set(TIN_MAX_LENGTH, 20)], &[1, 2, 4]);
    });
}

#[test]
fn a_removed_member_loses_its_nodes_and_keys_and_its_id_stays_taken() {
    from(&genesis(4), |it| {
        it.enact(&[Action::RemoveMember("m4".into())], &[1, 2, 3]);
        assert!(it.members().iter().all(|member| member.id != "m4"));
        let at_ms = it.node(4).retired_ms.expect("retired");
        let status = identity(&it.ledger, "m4", ADMIN + 4).map(|key| key.status);
        assert_eq!(status, Some(IdentityStatus::Revoked { at_ms }));
        let again = it.try_propose(&[Action::AddMember(applicant(&it.channel, 4))]);
        assert!(again.expect_err("refused").message.contains("member id m4"));
    });
}

#[test]
fn a_member_cannot_block_its_removal_by_replacing_its_node() {
    from(&genesis(4), |it| {
        let removal = it.propose(&[Action::RemoveMember("m4".into())]);
        let replacement = request(&it.channel, 5, 4);
        it.ledger.call(&admin("m4"), "replace-node", &replacement).expect("its own node");
        it.settle();
        assert_eq!(it.approve(removal, &[1, 2, 3]), ProposalStatus::Enacted);
        assert!(!it.node(5).is_active());
    });
}

#[test]
fn one_of_two_members_cannot_be_removed_nor_two_at_once() {
    let remove = |id: &str| Action::RemoveMember(id.into());
    let mut two = genesis(2);
    two.nodes[1].role = NodeRole::Learner;
    two.parameters[0].value = 1;
    from(&two, |it| {
        let refusal = it.try_propose(&[remove("m2")]).expect_err("refused");
        assert!([code::INVALID_CHANGE, code::WOULD_LOSE_QUORUM].contains(&refusal.code.as_str()));
    });
    from(&genesis(7), |it| {
        assert_refused(it.try_propose(&[remove("m6"), remove("m7")]), code::INVALID_CHANGE, "");
    });
}

#[test]
fn nodes_are_added_demoted_and_retired_one_change_at_a_time() {
    from(&genesis(3), |it| {
        it.enact(&[Action::AddNode(new_node(&it.channel, 2, 4))], &[1, 2]);
        assert_eq!(it.node(4).member, "m2");
        let demotion = it.propose(&[Action::SetRole { node: 2, role: NodeRole::Learner }]);
        assert_eq!(it.approve(demotion, &[1, 2]), ProposalStatus::Accepted);
        assert_refused(it.advance(demotion), code::NOT_DUE, "");
        it.settle();
        it.advance(demotion).expect("due");
        assert_eq!(it.node(2).role, NodeRole::Learner);
        it.settle();
        it.enact(&[Action::RetireNode(2)], &[1, 3]);
        assert!(!it.node(2).is_active());
    });
}

#[test]
fn a_node_in_the_name_of_another_member_needs_its_yes() {
    from(&genesis(3), |it| {
        let action = [Action::AddNode(new_node(&it.channel, 3, 4))];
        for (approve, status) in
            [(false, ProposalStatus::Rejected), (true, ProposalStatus::Enacted)]
        {
            let proposal = it.propose(&action);
            assert_eq!(it.approve(proposal, &[1, 2]), ProposalStatus::Open);
            it.vote(3, proposal, approve).expect("a ballot");
            assert_eq!(it.proposal(proposal).status, status);
        }
    });
}

#[test]
fn a_change_that_would_lose_the_quorum_is_refused() {
    from(&genesis(3), |it| {
        let demote = |node| Action::SetRole { node, role: NodeRole::Learner };
        for actions in [
            vec![Action::RetireNode(2), Action::RetireNode(3)],
            vec![demote(1), demote(2), demote(3)],
            vec![Action::RetireNode(3)],
        ] {
            assert_refused(it.try_propose(&actions), code::WOULD_LOSE_QUORUM, "");
        }
    });
}

#[test]
fn a_tampered_applicant_is_refused() {
    from(&genesis(3), |it| {
        let mut altered = vec![applicant(&it.channel, 4); 4];
        altered[0].member.country = "BR".into();
        altered[1].admin_key = super::public(99);
        altered[2].nodes[0].role = NodeRole::Learner;
        altered[3].nodes[0].request.successor.addresses = vec!["other.example:1".into()];
        altered.push(applicant(&Hash::ZERO, 4));
        for applicant in altered {
            let result = it.try_propose(&[Action::AddMember(applicant)]);
            assert_refused(result, code::NO_POSSESSION, "");
        }
    });
}

#[test]
fn parameters_and_policies_are_validated_and_set() {
    from(&genesis(3), |it| {
        let rule = |contract: &str, method, text| Action::SetPolicy {
            contract: contract.into(),
            policy: policy(method, text),
        };
        for action in [
            set("atest-members", 2),
            set(ATTEST_MEMBERS, 9),
            set(ATTEST_MEMBERS, 2),
            set("quorum-members", 50),
            set(CALL_FUEL, 1),
            set(PROTOCOL_VERSION, 3),
            rule("c2", "method-00", "4 of members"),
            rule("c2", "method-00", "nobody"),
            rule("c2", "unknown", "owner"),
            rule(CONTRACT, "advance", "owner.admin"),
            Action::InstallContract(Installation { policies: Vec::new(), ..new_governance() }),
            Action::InstallContract(Installation { id: 2, ..new_governance() }),
        ] {
            assert_refused(it.try_propose(&[action]), code::INVALID_CHANGE, "");
        }
        it.enact(&[set(ATTEST_MEMBERS, 3), rule("c2", "method-00", "3 of members")], &[2, 3]);
        assert_eq!(it.parameter(ATTEST_MEMBERS), Some(3));
        let contract = it.contract("c2").expect("installed");
        assert_eq!((contract.version, contract.policies[0].policy.as_str()), (1, "3 of members"));
    });
}

#[test]
fn version_1_allows_only_the_activation_of_version_2_which_every_member_must_support() {
    from(&Genesis { version: 1, ..genesis(3) }, |it| {
        assert_refused(it.try_propose(&[install()]), code::PROTOCOL_TOO_OLD, "");
        assert_refused(it.try_propose(&[Action::ActivateProtocol(3)]), code::INVALID_CHANGE, "");
        let proposal = it.propose(&[Action::ActivateProtocol(2)]);
        it.approve(proposal, &[1, 2]);
        it.report(1, proposal, None);
        assert_eq!(it.report(2, proposal, None), ProposalStatus::Accepted);
        assert_eq!(it.report(3, proposal, None), ProposalStatus::Enacted);
        assert_eq!(it.parameter(PROTOCOL_VERSION), Some(2));
        it.propose(&[install()]);
    });
}

#[test]
fn problems_of_an_old_genesis_do_not_block_changes() {
    let mut old = genesis(3);
    old.parameters[0].value = 9;
    old.parameters.push(Parameter { name: "misspelt".into(), value: 1 });
    old.nodes[2].addresses = vec!["0.0.0.0:7700".into()];
    assert_eq!(old.founding_problems().len(), 3);
    from(&old, |it| {
        it.enact(&[set(TIN_MAX_LENGTH, 20)], &[1, 2]);
        it.enact(&[set(ATTEST_MEMBERS, 3)], &[1, 2]);
        it.enact(&[Action::AddMember(applicant(&it.channel, 4))], &[1, 2]);
    });
}

#[test]
fn a_member_moves_only_its_own_node_and_only_to_a_usable_address() {
    from(&genesis(3), |it| {
        let mut relocate = |member, address: &str| {
            let args = MoveNode { node: 1, addresses: vec![address.into()] };
            it.ledger.call(&admin(member), "move-node", &args)
        };
        assert_refused(relocate("m2", "new.example:1"), governance::code::UNKNOWN_NODE, "");
        for address in ["0.0.0.0:7700", "new.example", "NODE2.example:7700"] {
            assert_refused(relocate("m1", address), code::INVALID_CHANGE, "");
        }
        relocate("m1", "new.example:1").expect("moved");
        assert_eq!(it.node(1).addresses, ["new.example:1"]);
    });
}

#[test]
fn the_lowest_call_fuel_suffices_for_eight_members_and_eleven_contracts() {
    const LOWEST_CALL_FUEL: u64 = 10_000_000;
    let mut it = Council::new(MockLedger::new(Built("governance")), &genesis(8));
    let check = |it: &mut Council, member, method: &str, args| {
        let input = ContractInput { method: method.into(), args };
        let fuel = Built("governance").call_fuel(&mut it.ledger, &admin(member), &input);
        assert!(fuel < LOWEST_CALL_FUEL, "{method} takes {fuel} fuel");
    };
    let admission = Action::AddMember(applicant(&it.channel, 9));
    for actions in [[set(CALL_FUEL, 20_000_000)], [admission], [Action::RemoveMember("m8".into())]]
    {
        let terms = it.terms(&actions);
        check(&mut it, "m1", "propose", cbor::encode(&terms));
        let proposal = it.open(&terms);
        let needed = it.proposal(proposal).needed as u8;
        it.approve(proposal, &(2..=needed).collect::<Vec<_>>());
        // The deciding ballot also enacts the proposal.
        check(&mut it, "m1", "vote", cbor::encode(&Vote { proposal, approve: true }));
    }
}

#[test]
fn a_member_cannot_block_an_admission_by_taking_the_id_or_address_of_its_node() {
    from(&genesis(3), |it| {
        let applicant = applicant(&it.channel, 4);
        let addresses = applicant.nodes[0].request.successor.addresses.clone();
        let admission = it.propose(&[Action::AddMember(applicant)]);
        let replaced = it.ledger.call(&admin("m3"), "replace-node", &request(&it.channel, 4, 3));
        assert_refused(replaced, "already-registered", "");
        let moved = MoveNode { node: 3, addresses };
        assert_refused(it.ledger.call(&admin("m3"), "move-node", &moved), "already-registered", "");
        assert_eq!(it.approve(admission, &[1, 2]), ProposalStatus::Enacted);
    });
}
