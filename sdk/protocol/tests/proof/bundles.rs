//! Valid bundles, and the facts that they prove.

use precinto_protocol::{
    aeo::{self, AsOf, DAY_MS, Standing, standing::Recorded},
    cbor,
    outcome::Outcome,
    proof::{Claim, Pin, ProofBundle, ProofError, Proven, RecordValue, Trust},
    state::StateKey,
};

use crate::world::{AEO, START_MS, World};

fn accepted(world: &World, bundle: &ProofBundle) -> Proven {
    let read = ProofBundle::decode(&bundle.encode()).unwrap();
    assert_eq!(read, *bundle);
    read.verify(&Trust::in_genesis(&world.genesis)).unwrap()
}

/// Returns the status of the operator's only authorization, according to the claim.
fn stood(claim: &Claim, as_of: AsOf) -> Option<Standing> {
    let Claim::Listing(listing) = claim else { panic!("no listing") };
    let [record] = listing.records() else { return None };
    let RecordValue::Log(entries) = &record.value else { panic!("no history") };
    let recorded = entries.iter().map(|entry| Recorded {
        recorded_ms: entry.time_ms,
        transition: cbor::decode(&entry.payload).unwrap(),
    });
    aeo::standing(&recorded.collect::<Vec<_>>(), as_of).map(|stood| stood.standing)
}

#[test]
fn a_history_proves_the_status_at_every_time() {
    let world = World::with_operators();
    let bundle = world.bundle(&[1, 2, 3], vec![world.operator("revoked")]);
    let proven = accepted(&world, &bundle);
    assert_eq!(proven.checkpoint.size, bundle.head.size);
    let at = |days: u64| AsOf {
        effective_ms: START_MS + days * DAY_MS,
        recorded_ms: START_MS + days * DAY_MS,
    };
    let claim = &bundle.claims[0];
    assert_eq!(stood(claim, at(0)), None, "not recorded yet");
    assert_eq!(stood(claim, at(4)), Some(Standing::Valid));
    assert_eq!(stood(claim, at(7)), Some(Standing::Revoked));
}

#[test]
fn absence_is_proven() {
    let world = World::with_operators();
    let bundle = world.bundle(&[1, 2, 3], vec![world.operator("unknown")]);
    accepted(&world, &bundle);
    let Claim::Listing(listing) = &bundle.claims[0] else { panic!("no listing") };
    assert_eq!(listing.records(), []);
}

#[test]
fn a_list_is_complete() {
    let world = World::with_operators();
    let all = world.listing(StateKey::new(AEO));
    assert_eq!(all.records().len(), 4);
    accepted(&world, &world.bundle(&[1, 2, 3], vec![Claim::Listing(all)]));
}

#[test]
fn transactions_are_proven_with_author_time_and_outcome() {
    let world = World::with_operators();
    let claims: Vec<_> = world.transactions().into_iter().map(|id| world.transaction(id)).collect();
    let last = claims.last().unwrap();
    assert_eq!(last.outcome.outcome, Outcome::Rejected { code: "already-suspended".into() });
    let bundle = world.bundle(&[2, 3, 5], claims.iter().cloned().map(Claim::Transaction).collect());
    accepted(&world, &bundle);
    for (day, claim) in (1..).zip(&claims) {
        assert_eq!(claim.block(&bundle.head).time_ms, START_MS + day * DAY_MS);
    }
}

#[test]
fn new_signers_count_when_the_old_ones_sealed_them() {
    let mut world = World::with_operators();
    world.replace(5, 6, &[1, 2, 3]);
    world.replace(1, 7, &[2, 3, 6]);
    let bundle = world.bundle(&[2, 3, 7], vec![world.operator("valid")]);
    let proven = accepted(&world, &bundle);
    assert_eq!(proven.signers, world.signers);
    assert_eq!(proven.signers.version, 3);
}

#[test]
fn a_verifier_chooses_the_required_number_of_members() {
    let world = World::with_operators();
    let verify = |nodes: &[u64], members| {
        let trust = Trust { members, ..Trust::in_genesis(&world.genesis) };
        world.bundle(nodes, vec![]).verify(&trust).map(|_| ())
    };
    assert_eq!(verify(&[1, 2], Some(2)), Ok(()));
    assert_eq!(verify(&[1, 2], None), Err(ProofError::TooFewMembers { found: 2, needed: 3 }));
    assert_eq!(verify(&[1, 2, 3], None), Ok(()));
    assert_eq!(verify(&[1, 2, 3], Some(4)), Err(ProofError::TooFewMembers { found: 3, needed: 4 }));
    assert_eq!(verify(&[], Some(0)), Err(ProofError::TooFewMembers { found: 0, needed: 1 }));
}

#[test]
fn the_required_number_of_members_applies_to_every_seal() {
    let mut world = World::with_operators();
    world.replace(5, 6, &[1, 2, 3, 4]);
    world.replace(1, 7, &[2, 3, 6]);
    let verify = |members| {
        let trust = Trust { members: Some(members), ..Trust::in_genesis(&world.genesis) };
        world.bundle(&[2, 3, 4, 7], vec![]).verify(&trust).map(|_| ())
    };
    assert_eq!(verify(3), Ok(()));
    assert_eq!(verify(4), Err(ProofError::WeakSeal { version: 3, found: 3, needed: 4 }));
}

#[test]
fn a_proof_cannot_contradict_the_pin() {
    let mut world = World::with_operators();
    let before = world.clone();
    world.replace(5, 6, &[1, 2, 3]);
    let genesis = Trust::in_genesis(&world.genesis);
    let pin = world.bundle(&[1, 2, 3], vec![]).verify(&genesis).unwrap().pin();
    let trust = Trust { pin: Some(pin), ..genesis };
    assert!(world.bundle(&[1, 2, 3], vec![]).verify(&trust).is_ok());
    assert_eq!(before.bundle(&[1, 2, 3], vec![]).verify(&trust), Err(ProofError::BehindPin));
    // The old keys seal another successor, in another history.
    let mut other = before;
    other.replace(5, 8, &[1, 2, 3]);
    other.replace(8, 9, &[1, 2, 3]);
    assert_eq!(other.bundle(&[1, 2, 3], vec![]).verify(&trust), Err(ProofError::BehindPin));
}

#[test]
fn another_log_of_the_size_that_is_known_is_refused() {
    let after = |method| {
        let mut world = World::with_operators();
        world.execute(aeo::CONTRACT, method, Outcome::Committed);
        world.close();
        world.bundle(&[1, 2, 3], vec![])
    };
    let known = after("amend");
    let other = after("annul");
    let genesis = Trust::in_genesis(&World::new().genesis);
    let pin = known.verify(&genesis).unwrap().pin();
    let verify = |bundle: &ProofBundle, pin| {
        bundle.verify(&Trust { pin: Some(pin), ..genesis.clone() }).map(|_| ())
    };
    assert_eq!(verify(&known, pin), Ok(()));
    assert_eq!(verify(&other, pin), Err(ProofError::BehindPin));
    assert_eq!(verify(&other, Pin { root: None, ..pin }), Ok(()), "an older pin has none");
}
