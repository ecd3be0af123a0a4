//! The listings that a proof needs before it can decide on an operator's benefits.

use precinto_protocol::{
    aeo::{
        self,
        proven::{ProvenOperators, read_arrangements},
    },
    proof::{Claim, ProofBundle, Removals},
    state::StateKey,
};

use crate::{
    benefits::{arrangements, key, question, world},
    world::{AEO, World, operator},
};

fn bundle(world: &World, listings: &str) -> ProofBundle {
    let claims = listings.split(' ').map(|it| Claim::Listing(world.listing(key(it))));
    world.bundle(&[1, 2, 3], claims.collect())
}

#[test]
fn an_identifier_is_complete_with_its_aliases_its_histories_and_those_of_its_operators() {
    let world = world();
    let all = ["h/alias", "i/alias", "h/valid", "h/silent", "h/brief"];
    let is_complete = |omitted: &str, contract| {
        let listings = Vec::from_iter(all.into_iter().filter(|it| *it != omitted)).join(" ");
        ProvenOperators::read(&bundle(&world, &listings), contract).is_complete(operator("alias"))
    };
    assert!(is_complete("", AEO));
    assert!(!is_complete("", AEO + 1));
    for omitted in all {
        assert!(!is_complete(omitted, AEO), "{omitted}");
    }
}

#[test]
fn the_arrangements_are_read_only_from_a_listing_of_them_all() {
    let world = world();
    let prefix = StateKey::new(AEO).component(aeo::MRA).unwrap();
    let all = world.bundle(&[1, 2, 3], vec![Claim::Listing(world.listing(prefix))]);
    assert_eq!(read_arrangements(&all, AEO), Some(arrangements().into()));
    assert_eq!(read_arrangements(&bundle(&world, "m/open"), AEO), None);
}

#[test]
fn a_result_needs_proof_that_both_members_remain_unless_the_arrangement_is_not_in_force() {
    let world = world();
    let [_, south] = arrangements();
    let listed = bundle(&world, "h/valid i/valid");
    for unproven in ["br-rfb", "uy-dna", "cl-sna"] {
        let mut signers = world.signers.clone();
        signers.signers.retain(|it| it.member != unproven);
        let proven =
            ProvenOperators::read(&listed, AEO).with_removals(Removals::proven(&listed, &signers));
        assert!(proven.removals().is_unproven(unproven));
        for (effective, is_in_force) in [(1, false), (30, true), (101, false)] {
            let asked = question("valid", &format!("party=br-rfb effective={effective}"));
            let decision = proven.decide(Some(&south), &asked);
            let is_decided = !is_in_force || unproven == "cl-sna";
            assert_eq!(decision.complete, is_decided, "{unproven} {effective}");
            assert_eq!(decision.results.len(), usize::from(is_decided), "{unproven} {effective}");
        }
    }
}
