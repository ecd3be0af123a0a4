//! Tests the verification of an unknown peer's introduction.

use std::{assert_matches, sync::Arc};

use precinto_core::{
    LedgerCell,
    apply::Applier,
    introduction::{Refusal, build, verify},
    open::open,
    provable::Provable,
    prove::ProofQuery,
};
use precinto_protocol::{
    block::Origin,
    checkpoint::{Checkpoint, SignedCheckpoint},
    proof::{Claim, Found, ProofBundle, RecordValue},
    registry::RegistryKey,
};
use precinto_storage::memory::MemoryDisk;
use precinto_vm::Engine;

use crate::{
    blame::new_ledger,
    determinism::execute,
    world::{ATTESTER, UNKNOWN_AUTHOR, blocks, genesis, key, new_tools},
};

#[test]
fn only_a_newer_signed_list_of_nodes_is_accepted() {
    let genesis = genesis();
    let compiled = tempfile::tempdir().unwrap();
    let origin = Origin { channel: genesis.hash(), epoch: 0 };
    let tools = new_tools(&Arc::new(Engine::new().unwrap()), compiled.path());
    let ledger = new_ledger(&MemoryDisk::new(), 1);
    let provable = Provable::default();
    let executor = open(&ledger, &genesis, &tools).unwrap();
    let offline = ledger.view();
    let mut applier = Applier::new(executor, LedgerCell::new(ledger.clone()), provable.clone());
    let log = execute(&mut applier, &blocks(origin.channel)[0], (&tools, 1)).log;
    let checkpoint =
        Checkpoint { genesis: origin.channel, epoch: 0, size: log.size(), root: log.root() };
    let by = |seed| SignedCheckpoint::sign(checkpoint, 1, 1, &key(seed));
    provable.add_cosignature(&by(ATTESTER)).unwrap();
    let mut signed = provable.proven().unwrap();

    let good = build(&signed).unwrap();
    assert_eq!(verify(&good, origin, &offline).unwrap(), genesis.nodes);
    assert_matches!(verify(&good, origin, &ledger.view()), Err(Refusal::Outdated));
    assert_matches!(verify(&good, Origin { epoch: 1, ..origin }, &offline), Err(Refusal::Epoch(0)));
    let other = signed.prove(&[ProofQuery::Records(RegistryKey::signer_set())]).unwrap();
    assert_matches!(verify(&other.encode(), origin, &offline), Err(Refusal::NoNodes));

    let mut altered = ProofBundle::decode(&good).unwrap();
    let Claim::Listing(listing) = &mut altered.claims[0] else { panic!("no listing") };
    let Found::All { records, .. } = &mut listing.found else { panic!("no nodes") };
    records[0].value = RecordValue::Plain(vec![0].into());
    signed.cosignatures = vec![by(UNKNOWN_AUTHOR)];
    for bad in [Vec::new(), altered.encode(), build(&signed).unwrap()] {
        assert_matches!(verify(&bad, origin, &offline), Err(Refusal::Proof(_)));
    }
}
