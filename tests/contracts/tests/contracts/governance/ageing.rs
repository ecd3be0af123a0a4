//! The rules that keep a channel changeable: cancellations, and changes of signers that can always
//! be sealed.

use precinto_contract::{
    decode_stored,
    testing::{MockLedger, signer},
};
use precinto_contract_testing::Built;
use precinto_protocol::{
    call::ContractInput,
    cbor,
    genesis::Genesis,
    governance::{
        Action, ProposalId,
        ProposalStatus::{Accepted, Enacted, Failed, Open, Withdrawn},
        Propose, Quorum, START_SIGNING, Vote, code,
    },
    hash::sha256,
    identity::Role,
    limits::{CALL_FUEL, REPAIRABLE_VERSION},
    registry::{Node, NodeRole, RegistryKey, parameter::TIN_MAX_LENGTH},
};

use super::{
    admin, assert_refused,
    council::{Council, applicant, from, genesis, request, set},
};

/// Members 1 to 3 accept a proposal with a future start time.
fn scheduled(it: &mut Council) -> ProposalId {
    let terms = it.terms(&[set(TIN_MAX_LENGTH, 20)]);
    let proposal = it.open(&Propose { not_before_ms: it.ledger.time_ms + 1_000_000, ..terms });
    assert_eq!(it.approve(proposal, &[1, 2, 3]), Accepted);
    proposal
}

/// The proposer claims a quorum that is lower than the real one.
fn cancel(proposal: ProposalId) -> [Action; 1] {
    [Action::CancelProposal { proposal, quorums: vec![Quorum::Nodes] }]
}

#[test]
fn an_accepted_proposal_is_cancelled_by_its_own_quorum() {
    from(&genesis(3), |it| {
        it.enact(&[set("quorum-parameters", 100)], &[1, 2]);
        let target = scheduled(it);
        let cancellation = it.propose(&cancel(target));
        assert_eq!(it.approve(cancellation, &[1, 2]), Open);
        assert_eq!(it.approve(cancellation, &[3]), Enacted);
        let closed = it.proposal(target);
        assert_eq!(
            (closed.status, closed.failure.as_deref()),
            (Withdrawn, Some("cancelled by proposal 3"))
        );
        it.ledger.time_ms = closed.terms.not_before_ms;
        assert_refused(it.advance(target), code::NOT_DUE, "");
        assert_eq!(it.parameter(TIN_MAX_LENGTH), None);
        assert_refused(it.try_propose(&cancel(target)), code::PROPOSAL_CLOSED, "");
        assert_refused(it.try_propose(&cancel(4)), code::UNKNOWN_PROPOSAL, "");
    });
}

#[test]
fn a_cancellation_that_comes_too_late_fails() {
    from(&genesis(3), |it| {
        let target = scheduled(it);
        let cancellation = it.propose(&cancel(target));
        it.ledger.time_ms = it.proposal(target).terms.not_before_ms;
        it.advance(target).expect("due");
        assert_eq!(it.approve(cancellation, &[1, 2]), Failed);
        assert_eq!(it.proposal(target).status, Enacted);
    });
}

#[test]
fn a_new_member_is_awaited_until_its_own_node_calls() {
    from(&Genesis { version: REPAIRABLE_VERSION, ..genesis(3) }, |it| {
        it.enact(&[Action::AddMember(applicant(&it.channel, 4))], &[1, 2]);
        for (caller, expected) in [("m1", vec!["m4"]), ("m4", vec![])] {
            it.ledger.call(&[signer(caller, &[Role::Node])], START_SIGNING, &()).expect("valid");
            let stored = it.ledger.host().state_get(RegistryKey::awaited_members().suffix());
            let awaited: Vec<String> =
                decode_stored(&stored.expect("readable").expect("stored")).expect("members");
            assert_eq!(awaited, expected);
        }
    });
}

#[test]
fn a_node_stays_while_an_earlier_seal_needs_it() {
    let mut genesis = genesis(4);
    genesis.nodes[3].role = NodeRole::Learner;
    from(&genesis, |it| {
        it.ledger.call(&admin("m4"), "replace-node", &request(&it.channel, 5, 4)).expect("valid");
        it.settle();
        let second = it.ledger.call(&admin("m3"), "replace-node", &request(&it.channel, 6, 3));
        assert_refused(second, "change-pending", "");
        it.ledger
            .call(&admin("m4"), "replace-node", &request(&it.channel, 6, 5))
            .expect("node 5 is no signer");
    });
}

#[test]
fn the_default_fuel_suffices_after_two_hundred_replacements() {
    let genesis = genesis(8);
    let mut it = Council::new(MockLedger::new(Built("governance")), &genesis);
    for id in 100..300_u64 {
        let [identity_key, network_key, attestation_key] =
            [1, 2, 3].map(|n| sha256(&[&id.to_be_bytes(), &[n]]).0);
        let node = Node {
            id,
            identity_key,
            network_key,
            attestation_key,
            retired_ms: Some(1),
            ..genesis.nodes[0].clone()
        };
        it.ledger
            .host()
            .state_set(RegistryKey::node(id).suffix(), &cbor::encode(&node))
            .expect("small");
    }
    let proposal = it.propose(&[Action::AddMember(applicant(&it.channel, 9))]);
    assert_eq!(it.approve(proposal, &[2, 3, 4, 5, 6]), Open);
    let input = ContractInput {
        method: "vote".into(),
        args: cbor::encode(&Vote { proposal, approve: true }),
    };
    let fuel = Built("governance").call_fuel(&mut it.ledger, &admin("m1"), &input);
    assert!(fuel < CALL_FUEL, "the deciding ballot takes {fuel} fuel");
}
