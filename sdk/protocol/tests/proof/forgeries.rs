//! Forged bundles, which verification must refuse.

use curve25519_dalek::{constants::EIGHT_TORSION, edwards::EdwardsPoint, scalar::Scalar};
use minicbor::bytes::ByteVec;
use precinto_protocol::{
    cbor, commitment,
    hash::{Hash, tagged},
    outcome::Outcome,
    proof::{
        BlockInclusion, Claim, Cosignature, Found, Head, Listing, ProofBundle, Record, RecordValue,
        TransactionClaim, Trust,
    },
    records,
    registry::SignerSet,
    state::{StateKey, StateLeaf, StatePath, StateProof},
};
use sha2::{Digest, Sha512};

use crate::world::{MEMBERS, World, history, key, node};

/// A forged bundle with its description.
pub(crate) struct Forgery {
    pub(crate) why: &'static str,
    pub(crate) bundle: Vec<u8>,
    pub(crate) trust: Trust,
}

/// Creates forgeries, each by making one change to a valid bundle.
struct Forger {
    world: World,
    claims: Vec<Claim>,
    trust: Trust,
    made: Vec<Forgery>,
}

impl Forger {
    fn honest(&self) -> ProofBundle {
        self.world.bundle(&[1, 2, 3], self.claims.clone())
    }

    fn with(&mut self, why: &'static str, change: impl FnOnce(&mut ProofBundle)) {
        let mut bundle = self.honest();
        change(&mut bundle);
        let trust = self.trust.clone();
        self.made.push(Forgery { why, bundle: bundle.encode(), trust });
    }

    fn bytes(&mut self, why: &'static str, change: impl FnOnce(&mut Vec<u8>)) {
        let mut bundle = self.honest().encode();
        change(&mut bundle);
        self.made.push(Forgery { why, bundle, trust: self.trust.clone() });
    }

    /// Changes the bytes that the file wraps.
    fn body(&mut self, why: &'static str, change: impl FnOnce(&mut Vec<u8>)) {
        let mut body = cbor::encode(&self.honest());
        change(&mut body);
        let digest = tagged("precinto/proof", &[&body]);
        let bundle = cbor::encode(&("precinto/proof/1", ByteVec::from(body), digest));
        self.made.push(Forgery { why, bundle, trust: self.trust.clone() });
    }

    fn under(&mut self, why: &'static str, trust: Trust) {
        let bundle = self.honest().encode();
        self.made.push(Forgery { why, bundle, trust });
    }
}

fn transaction(bundle: &mut ProofBundle, at: usize) -> &mut TransactionClaim {
    match &mut bundle.claims[at] {
        Claim::Transaction(claim) => claim,
        Claim::Listing(_) => panic!("no transaction"),
    }
}

fn found(bundle: &mut ProofBundle) -> &mut Found {
    match bundle.claims.last_mut() {
        Some(Claim::Listing(listing)) => &mut listing.found,
        _ => panic!("no listing"),
    }
}

fn disclosures(forger: &mut Forger) {
    let shown = |number| forger.world.disclosing(records::RECORD, number).disclosure;
    let newest = shown(2);
    let superseded = shown(1);
    let changed = newest.clone().map(|mut it| {
        it.fields[0].field.value = commitment::Value::Text("conforming".into());
        it
    });
    let other = forger.world.operator("revoked");
    forger.with("fields of a superseded version, with the newest alone", |it| {
        it.disclosure = superseded;
    });
    forger.with("a changed field", |it| it.disclosure = changed);
    forger.with("fields, and another record", |it| {
        it.disclosure = newest.clone();
        it.claims = vec![other];
    });
    forger.with("fields without a record", |it| {
        it.disclosure = newest;
        it.claims.clear();
    });
    forger.body("no fields, but their place", |bytes| {
        bytes[0] += 1;
        bytes.push(0xf6);
    });
}

/// Returns every kind of forgery. The test vectors include them for the other implementations.
pub(crate) fn forgeries() -> Vec<Forgery> {
    let mut world = World::with_operators();
    world.replace(5, 6, &[1, 2, 3]);
    let trust = Trust::in_genesis(&world.genesis);
    let mut forger = Forger { world, claims: Vec::new(), trust, made: Vec::new() };
    encodings(&mut forger);
    signers(&mut forger);
    seals(&mut forger);
    let ids = forger.world.transactions();
    let claim = |id| Claim::Transaction(forger.world.transaction(id));
    forger.claims = vec![claim(ids[1]), claim(ids[6])];
    transactions(&mut forger);
    forger.claims = vec![forger.world.operator("revoked")];
    listings(&mut forger);
    forger.world = World::with_control_result();
    forger.claims = vec![forger.world.control_result(records::RECORD)];
    disclosures(&mut forger);
    forger.made.push(small_order());
    forger.made.push(head_twice());
    forger.made
}

fn encodings(forger: &mut Forger) {
    forger.bytes("empty", Vec::clear);
    forger.bytes("truncated", |bytes| bytes.truncate(bytes.len() / 2));
    forger.bytes("bytes follow it", |bytes| bytes.push(0));
    forger.bytes("of another version", |bytes| bytes[17] = b'2');
    forger.bytes("a changed byte", |bytes| {
        let middle = bytes.len() / 2;
        bytes[middle] ^= 1;
    });
    forger.body("an indefinite array", |bytes| {
        bytes[0] = 0x9f;
        bytes.push(0xff);
    });
    forger.body("a number in a longer form", |bytes| {
        // The version of the head's block leaf: `[1, 2, channel, ...`.
        let leaf = [0x90, 1, 2, 0x58, 32];
        let at = bytes.windows(leaf.len()).position(|part| part == leaf).unwrap();
        bytes.splice(at + 1..at + 2, [0x18, 1]);
    });
    forger.body("deeply nested", |bytes| *bytes = vec![0x81; 10_000]);
}

fn signers(forger: &mut Forger) {
    let world = forger.world.clone();
    let sign = |nodes: &[u64]| world.head(nodes).cosignatures;
    forger.with("too few members", |bundle| bundle.head.cosignatures = sign(&[1, 2]));
    forger.with("two nodes of one member", |bundle| bundle.head.cosignatures = sign(&[1, 4, 6]));
    forger.with("more than one signature of a node", |bundle| {
        bundle.head.cosignatures = sign(&[1, 2, 2, 3]);
    });
    forger.with("signers out of order", |bundle| bundle.head.cosignatures = sign(&[2, 1, 3]));
    forger.with("a retired node's signature", |bundle| {
        bundle.head.cosignatures = sign(&[1, 2, 3, 5]);
    });
    forger.with("another node's signature", |bundle| bundle.head.cosignatures[0].node = 4);
    forger.with("another time", |bundle| bundle.head.cosignatures[0].time_s += 1);
    forger.with("a smaller log", |bundle| bundle.head.size -= 1);
    forger.with("a larger log", |bundle| bundle.head.size += 1);
    forger.with("an empty log", |bundle| bundle.head.size = 0);
    forger.with("another state root", |bundle| bundle.head.block.state_root = Hash([1; 32]));
    let checkpoint = world.head(&[]).checkpoint().unwrap();
    forger.with("a signature with a part of small order", |bundle| {
        let signature = &mut bundle.head.cosignatures[0];
        let message = format!("cosignature/v1\ntime {}\n{}", signature.time_s, checkpoint.body());
        signature.signature = sign_with_torsion(&[101; 32], message.as_bytes());
    });
    let genesis = forger.trust.clone();
    forger.under("of another channel", Trust { channel: Hash([1; 32]), ..genesis.clone() });
    let signers = SignerSet { attest_members: None, ..genesis.signers.clone() };
    forger.under("of other signers", Trust { signers, ..genesis.clone() });
    forger.under("too few for this verifier", Trust { members: Some(4), ..genesis });
}

fn seals(forger: &mut Forger) {
    let world = forger.world.clone();
    forger.with("without the seal", |bundle| bundle.seals.clear());
    forger.with("the seal twice", |bundle| bundle.seals.push(bundle.seals[0].clone()));
    forger.with("a seal by too few", |bundle| {
        bundle.seals[0].head.cosignatures.pop();
    });
    forger.with("a seal of other signers", |bundle| bundle.seals[0].next.signers[0].key = [1; 32]);
    forger.with("signers that no state names, and a log that they made up", |bundle| {
        let nodes = [11, 12, 13].map(|id| node(id, MEMBERS[id as usize - 11].0));
        let mut liars = world.clone();
        liars.signers = SignerSet::of(2, None, &nodes);
        liars.close();
        bundle.seals[0].next = liars.signers.clone();
        bundle.head = liars.head(&[11, 12, 13]);
    });
    forger.with("a seal of a later version", |bundle| bundle.seals[0].next.version = 3);
    forger.with("a seal without its proof", |bundle| bundle.seals[0].proof = StateProof::Empty);
    let mut later = world.clone();
    later.replace(6, 7, &[1, 2, 3]);
    forger.with("a seal that is not needed", |bundle| bundle.seals = later.seals.clone());
    forger.with("signed by a set that is not in force yet", |bundle| {
        bundle.seals = later.seals;
        bundle.head = world.head(&[1, 2, 3]);
    });
}

fn transactions(forger: &mut Forger) {
    let world = forger.world.clone();
    let ids = world.transactions();
    forger.with("a rejected transaction passed off as committed", |bundle| {
        transaction(bundle, 1).outcome.outcome = Outcome::Committed;
    });
    forger.with("another transaction's outcome", |bundle| {
        let other = world.transaction(ids[2]);
        let statement = std::mem::take(&mut transaction(bundle, 0).statement);
        *transaction(bundle, 0) = TransactionClaim { statement, ..other };
    });
    forger.with("another author's key", |bundle| {
        transaction(bundle, 0).author = key(8).public().to_bytes();
    });
    forger.with("a changed statement", |bundle| {
        let statement = &mut transaction(bundle, 0).statement;
        let last = statement.len() - 1;
        statement[last] ^= 1;
    });
    forger.with("a forged path", |bundle| transaction(bundle, 0).path[0] = Hash([1; 32]));
    forger.with("a path that is too short", |bundle| {
        transaction(bundle, 0).path.pop();
    });
    forger.with("another place in the log", |bundle| transaction(bundle, 0).index += 1);
    forger.with("without the block that executed it", |bundle| transaction(bundle, 0).block = None);
    forger.with("another block", |bundle| {
        let other = world.transaction(ids[2]).block;
        transaction(bundle, 0).block = other;
    });
    let head = world.head(&[]);
    forger.with("the head's block in the place of another", |bundle| {
        let Head { size, block, path, .. } = head;
        transaction(bundle, 0).block = Some(BlockInclusion { index: size - 1, path, leaf: block });
    });
    forger.with("the same claim twice", |bundle| {
        let claim = bundle.claims[0].clone();
        bundle.claims.insert(0, claim);
    });
    forger.with("claims out of order", |bundle| bundle.claims.swap(0, 1));
    forger.body("an outcome leaf of another kind", |bytes| {
        // `[1, 1, channel, ...]` of the first outcome becomes `[1, 2, channel, ...]`.
        let leaf = [&[0x8c, 1, 1, 0x58, 32], &world.genesis.hash().0[..]].concat();
        let at = bytes.windows(leaf.len()).position(|part| part == leaf).unwrap();
        bytes[at + 2] = 2;
    });
}

fn listings(forger: &mut Forger) {
    let world = forger.world.clone();
    forger.with("a neighbour passed off as absence", |bundle| {
        let neighbour = world.listing(history("suspended"));
        let Found::All { records, steps } = neighbour.found else { panic!("not there") };
        let Record { key, value } = &records[0];
        let leaf = StateLeaf { key: key.clone(), entry: value.entry() };
        let path = StatePath { leaf, steps };
        *found(bundle) = Found::Nothing(StateProof::Path(path));
    });
    forger.with("absence of what is there", |bundle| {
        let proof = world.prove(&history("revoked"));
        *found(bundle) = Found::Nothing(proof);
    });
    forger.with("absence because there is no state", |bundle| {
        *found(bundle) = Found::Nothing(StateProof::Empty);
    });
    forger.with("a history without its last entry", |bundle| {
        let Found::All { records, .. } = found(bundle) else { panic!("nothing there") };
        let RecordValue::Log(entries) = &mut records[0].value else { panic!("no history") };
        entries.pop();
    });
    forger.with("no record where there is one", |bundle| {
        let Found::All { records, .. } = found(bundle) else { panic!("nothing there") };
        records.clear();
    });
    forger.with("a listing within another one", |bundle| {
        bundle.claims.push(Claim::Listing(world.listing(history("revoked"))));
    });
    forger.with("of another prefix", |bundle| {
        let Some(Claim::Listing(listing)) = bundle.claims.last_mut() else { panic!("no listing") };
        listing.prefix = history("valid");
    });
    forger.with("one of several left out", |bundle| {
        let all = world.listing(StateKey::new(crate::world::AEO));
        let Found::All { mut records, steps } = all.found else { panic!("nothing there") };
        records.remove(1);
        let found = Found::All { records, steps };
        *bundle.claims.last_mut().unwrap() = Claim::Listing(Listing { prefix: all.prefix, found });
    });
}

/// A signature that holds for verifiers that clear the cofactor, and for no others (RFC 8032
/// section 5.1.7 allows both): R has a part of small order.
fn sign_with_torsion(seed: &[u8; 32], message: &[u8]) -> [u8; 64] {
    let expanded: [u8; 64] = Sha512::digest(seed).into();
    let secret = curve25519_dalek::scalar::clamp_integer(expanded[..32].try_into().unwrap());
    let secret = Scalar::from_bytes_mod_order(secret);
    let public = EdwardsPoint::mul_base(&secret).compress();
    let nonce = Scalar::from(7_u8);
    let commitment = (EdwardsPoint::mul_base(&nonce) + EIGHT_TORSION[1]).compress();
    let mut hash = Sha512::new();
    for part in [commitment.as_bytes(), public.as_bytes(), message] {
        hash.update(part);
    }
    let challenge = Scalar::from_bytes_mod_order_wide(&hash.finalize().into());
    let response = nonce + challenge * secret;
    [*commitment.as_bytes(), response.to_bytes()].concat().try_into().unwrap()
}

/// A node registered a key under which one signature fits every message.
fn small_order() -> Forgery {
    let mut world = World::new();
    let mut weak = [0; 32];
    weak[0] = 1;
    world.genesis.nodes[0].attestation_key = weak;
    world.signers = world.genesis.signer_set();
    world.close();
    let mut head: Head = world.head(&[2, 3]);
    let mut signature = [0; 64];
    signature[0] = 1;
    let time_s = head.cosignatures[0].time_s;
    head.cosignatures.insert(0, Cosignature { node: 1, time_s, signature });
    Forgery {
        why: "a key of small order",
        bundle: ProofBundle::new(Vec::new(), head, Vec::new()).encode(),
        trust: Trust::in_genesis(&world.genesis),
    }
}

/// A transaction of the head's block, whose leaf is shown a second time.
fn head_twice() -> Forgery {
    let world = World::with_operators();
    let head = world.head(&[1, 2, 3]);
    let mut claim = world.transaction(*world.transactions().last().unwrap());
    assert_eq!(claim.block, None);
    let index = head.size - 1;
    let path = head.path.clone();
    let leaf = head.block.clone();
    claim.block = Some(BlockInclusion { index, path, leaf });
    Forgery {
        why: "the head's block twice",
        bundle: ProofBundle::new(Vec::new(), head, vec![Claim::Transaction(claim)]).encode(),
        trust: Trust::in_genesis(&world.genesis),
    }
}

fn accepted(bundle: &[u8], trust: &Trust) -> bool {
    ProofBundle::decode(bundle).is_ok_and(|bundle| bundle.verify(trust).is_ok())
}

#[test]
fn every_forgery_is_refused() {
    for Forgery { why, bundle, trust } in forgeries() {
        assert!(!accepted(&bundle, &trust), "accepted: {why}");
    }
}

/// The test recomputes the file's digest after each change, as a forger could. A changed file may
/// be accepted only if it is still true: the same proof of absence can also hold for another
/// operator.
#[test]
fn every_changed_byte_is_refused() {
    let mut world = World::with_operators();
    world.replace(5, 6, &[1, 2, 3]);
    let trust = Trust::in_genesis(&world.genesis);
    let claims = vec![
        Claim::Transaction(world.transaction(world.transactions()[1])),
        world.operator("revoked"),
        world.operator("unknown"),
    ];
    let bundle = world.bundle(&[1, 2, 3], claims);
    let file = bundle.encode();
    let body = cbor::encode(&bundle);
    assert!(accepted(&file, &trust));
    let change = |bytes: &[u8], at: usize, flipped: u8| {
        let mut changed = bytes.to_vec();
        changed[at] ^= flipped;
        changed
    };
    for (at, flipped) in (0..file.len()).flat_map(|at| [1, 0x80, 0xff].map(|bits| (at, bits))) {
        assert!(!accepted(&change(&file, at, flipped), &trust), "byte {at} of {}", file.len());
    }
    for (at, flipped) in (0..body.len()).flat_map(|at| [1, 0x80, 0xff].map(|bits| (at, bits))) {
        let changed = cbor::decode::<ProofBundle>(&change(&body, at, flipped));
        let Ok(mut changed) = changed else { continue };
        if changed.verify(&trust).is_ok() {
            let absent = |claim: &Claim| match claim {
                Claim::Listing(listing) => listing.records().is_empty(),
                Claim::Transaction(_) => false,
            };
            let nothing = bundle.claims.iter().position(absent).unwrap();
            assert_ne!(changed, bundle);
            changed.claims[nothing] = bundle.claims[nothing].clone();
            assert_eq!(changed, bundle, "byte {at} of {}", body.len());
        }
    }
}

#[test]
fn a_careless_verifier_would_accept_the_signature_with_torsion() {
    let message = b"message";
    let signature = sign_with_torsion(&[101; 32], message);
    let public = key(101).public();
    assert!(!public.verify(message, &signature));
    let (commitment, response) = signature.split_at(32);
    let point = |bytes: &[u8]| {
        curve25519_dalek::edwards::CompressedEdwardsY::from_slice(bytes)
            .unwrap()
            .decompress()
            .unwrap()
    };
    let mut hash = Sha512::new();
    for part in [commitment, &public.to_bytes(), message] {
        hash.update(part);
    }
    let challenge = Scalar::from_bytes_mod_order_wide(&hash.finalize().into());
    let response = Scalar::from_canonical_bytes(response.try_into().unwrap()).unwrap();
    let rest = EdwardsPoint::mul_base(&response)
        - point(commitment)
        - point(&public.to_bytes()) * challenge;
    assert!(rest.is_small_order());
}
