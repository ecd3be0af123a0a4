//! Proofs of a channel of protocol version 2 whose members, root keys and epoch change:
//! `schemas/vectors/governance.json`.

use base64ct::{Base64, Encoding};
use precinto_protocol::{
    cbor,
    checkpoint::SignedCheckpoint,
    genesis::Genesis,
    identity::NodeId,
    keys::SigningKey,
    limits::{GOVERNED_VERSION, NEWEST_VERSION},
    proof::{Claim, Cosignature, Head, Pin, ProofBundle, ProofError, Trust},
    receipt::{self, Receipt},
    registry::{FIRST_ROOT_SIGNER as ROOT, Member},
};
use serde_json::{Value, json};

use crate::{
    golden::assert_golden,
    vectors::{transaction, trusted},
    world::{self, World, attestation_key, key, node},
};

/// Seeds of root keys.
const ARGENTINA: u8 = 200;
const BOLIVIA: u8 = 201;
const BRAZIL: u8 = 202;
const CHILE: u8 = 203;
const PERU: u8 = 204;
const URUGUAY: u8 = 205;
const BRAZIL_ROTATED: u8 = 206;

fn member(id: &str, root: u8) -> Member {
    let country = id[..2].to_uppercase();
    let root_key = key(root).public().to_bytes();
    Member { id: id.into(), name: id.into(), country, root_key }
}

/// Bolivia runs no node, so its root key is no signer.
pub(crate) fn genesis() -> Genesis {
    let members = [
        ("bo-an", BOLIVIA),
        ("br-rfb", BRAZIL),
        ("cl-sna", CHILE),
        ("pe-sunat", PERU),
        ("uy-dna", URUGUAY),
    ];
    let members = members.map(|(id, root)| member(id, root)).into();
    Genesis { version: GOVERNED_VERSION, members, ..world::genesis() }
}

/// Adds cosignatures, whether or not the signer set has these keys.
fn cosign(head: &mut Head, signers: &[(NodeId, SigningKey)]) {
    let checkpoint = head.checkpoint().unwrap();
    let time_s = head.block.time_ms / 1000;
    let signed =
        signers.iter().map(|(id, key)| SignedCheckpoint::sign(checkpoint, *id, time_s, key));
    head.cosignatures.extend(signed.map(|it| Cosignature::from(&it)));
}

/// A bundle that proves the channel's first transaction.
pub(crate) fn bundle(world: &World, nodes: &[NodeId]) -> ProofBundle {
    world.bundle(nodes, vec![Claim::Transaction(world.transaction(world.transactions()[0]))])
}

/// The same channel after each of its changes.
pub(crate) struct History {
    pub(crate) founded: World,
    pub(crate) admitted: World,
    removed: World,
    pub(crate) rotated: World,
}

impl History {
    pub(crate) fn new() -> History {
        let mut world = World::founded(genesis());
        world.certify("valid");
        let founded = world.clone();
        // The new member sorts first, which renumbers all root signers.
        world.members.insert(0, member("ar-arca", ARGENTINA));
        world.nodes.push(node(6, "ar-arca"));
        world.seal(&[1, 2, 3]);
        let admitted = world.clone();
        world.members.retain(|it| it.id != "cl-sna");
        world.nodes.retain(|it| it.member != "cl-sna");
        world.seal(&[1, 3, 6]);
        let removed = world.clone();
        world.members[2] = member("br-rfb", BRAZIL_ROTATED);
        world.seal(&[1, 3, 4]);
        History { founded, admitted, removed, rotated: world }
    }

    /// Only node 1 survives, and nodes 7 and 8 are successors. `signers` cosign the recovery block.
    fn recovered(&self, signers: &[(NodeId, SigningKey)]) -> World {
        let mut world = self.rotated.clone();
        world.nodes = vec![node(1, "br-rfb"), node(7, "pe-sunat"), node(8, "uy-dna")];
        world.epoch += 1;
        world.seal(&[]);
        cosign(&mut world.seals.last_mut().unwrap().head, signers);
        world
    }

    pub(crate) fn rightly_recovered(&self) -> World {
        let roots = [(1, BRAZIL_ROTATED), (2, PERU), (3, URUGUAY)];
        self.recovered(&roots.map(|(at, seed)| (ROOT + at, key(seed))))
    }

    /// The lost nodes continue epoch 0, beyond the size of the recovered log.
    pub(crate) fn forked(&self) -> World {
        let mut world = self.rotated.clone();
        (0..5).for_each(|_| world.close());
        world
    }
}

pub(crate) fn trust(pin: Option<Pin>) -> Trust {
    Trust { pin, ..Trust::in_genesis(&genesis()) }
}

pub(crate) fn pin_of(world: &World, nodes: &[NodeId]) -> Option<Pin> {
    Some(bundle(world, nodes).verify(&trust(None)).unwrap().pin())
}

fn vector(name: &str, bundle: &ProofBundle, pin: Option<Pin>) -> Value {
    let pin = pin.map(|it| json!({ "version": it.version, "signers": it.signers.to_hex(), "size": it.size, "root": it.root.map(|root| root.to_hex()) }));
    json!({ "name": name, "bundle": Base64::encode_string(&bundle.encode()), "pin": pin })
}

fn accepted(history: &History) -> Vec<Value> {
    let History { founded, admitted, removed, rotated } = history;
    let recovered = history.rightly_recovered();
    let before = pin_of(founded, &[1, 2, 3]);
    let after = pin_of(&recovered, &[1, 7]);
    let mut by_a_root_key = bundle(founded, &[1, 2]);
    cosign(&mut by_a_root_key.head, &[(ROOT + 2, key(PERU))]);
    let cases = [
        ("a genesis of version 2", bundle(founded, &[1, 2, 3]), None, (1, 0)),
        ("a root key signs for its member", by_a_root_key, None, (1, 0)),
        ("a member was admitted", bundle(admitted, &[1, 2, 6]), None, (2, 0)),
        ("a member was removed", bundle(removed, &[1, 3, 6]), None, (3, 0)),
        ("a root key was rotated", bundle(rotated, &[1, 3, 6]), None, (4, 0)),
        ("a transaction of epoch 0 after a recovery", bundle(&recovered, &[7, 8]), None, (5, 1)),
        ("a pin from before the recovery", bundle(&recovered, &[1, 7]), before, (5, 1)),
        ("a pin from after the recovery", bundle(&recovered, &[1, 8]), after, (5, 1)),
        ("the old signers, without a pin", bundle(&history.forked(), &[3, 4, 6]), None, (4, 0)),
    ];
    let case = |(name, bundle, pin, expected): (&str, ProofBundle, Option<Pin>, (u64, u64))| {
        let proven = bundle.verify(&trust(pin)).unwrap();
        assert_eq!((proven.signers.version, proven.checkpoint.epoch), expected, "{name}");
        let [Claim::Transaction(claim)] = &bundle.claims[..] else { panic!("{name}") };
        assert_eq!(claim.block(&bundle.head).epoch, 0, "{name}");
        let member = |it: &Cosignature| &proven.signers.signer(it.node).unwrap().member;
        let mut vector = vector(name, &bundle, pin);
        vector["proves"] = json!({
            "epoch": proven.checkpoint.epoch,
            "signer_set": proven.signers.version,
            "root": proven.checkpoint.root.to_hex(),
            "members": bundle.head.cosignatures.iter().map(member).collect::<Vec<_>>(),
            "transaction": transaction(&bundle, claim),
        });
        vector
    };
    cases.map(case).into()
}

fn refused(history: &History) -> Vec<Value> {
    use ProofError::{BadSignature, BehindPin, RepeatedSigner, UnknownSigner, WeakSeal};
    // The root signers at the recovery are Argentina, Brazil, Peru and Uruguay.
    let root = |at, seed| (ROOT + at, key(seed));
    let recovery = |signers: &[_]| bundle(&history.recovered(signers), &[1, 7]);
    let recovered = history.rightly_recovered();
    let forked = history.forked();
    let after = pin_of(&recovered, &[1, 7]);
    assert!(forked.head(&[]).size > after.unwrap().size);
    let mut resealed = forked.clone();
    resealed.replace(1, 9, &[3, 4, 6]);
    let cases = [
        (
            "too few root keys signed the recovery",
            recovery(&[root(2, PERU), root(3, URUGUAY)]),
            None,
            WeakSeal { version: 5, found: 2, needed: 3 },
        ),
        (
            "the node of a removed member",
            bundle(&history.removed, &[1, 2, 3]),
            None,
            UnknownSigner(2),
        ),
        (
            "the root key of a removed member, under its old number",
            recovery(&[root(0, ARGENTINA), root(2, CHILE), root(3, URUGUAY)]),
            None,
            BadSignature(ROOT + 2),
        ),
        (
            "the root key of a member without a node",
            recovery(&[root(2, PERU), root(3, URUGUAY), root(4, BOLIVIA)]),
            None,
            UnknownSigner(ROOT + 4),
        ),
        (
            "a root key after its rotation",
            recovery(&[root(1, BRAZIL), root(2, PERU), root(3, URUGUAY)]),
            None,
            BadSignature(ROOT + 1),
        ),
        (
            "a member signed with its node and its root key",
            recovery(&[(1, attestation_key(1)), root(1, BRAZIL_ROTATED), root(2, PERU)]),
            None,
            RepeatedSigner,
        ),
        ("a node that the recovery retired", bundle(&recovered, &[1, 3]), None, UnknownSigner(3)),
        (
            "the old signers, against a pin from after the recovery",
            bundle(&forked, &[3, 4, 6]),
            after,
            BehindPin,
        ),
        (
            "a set that the old signers sealed, against a pin from after the recovery",
            bundle(&resealed, &[3, 4, 6]),
            after,
            BehindPin,
        ),
    ];
    let case = |(name, bundle, pin, error): (&str, ProofBundle, Option<Pin>, ProofError)| {
        assert_eq!(bundle.verify(&trust(pin)).as_ref(), Err(&error), "{name}");
        let mut vector = vector(name, &bundle, pin);
        vector["cause"] = json!(match error {
            WeakSeal { .. } => "too-few-members",
            UnknownSigner(_) => "unknown-signer",
            BadSignature(_) => "bad-signature",
            RepeatedSigner => "repeated-member",
            _ => "behind-pin",
        });
        vector
    };
    cases.map(case).into()
}

#[test]
fn a_receipt_of_a_later_epoch_verifies_and_states_its_epoch() {
    let world = History::new().rightly_recovered();
    let claim = world.transaction(world.transactions()[0]);
    let checkpoint = world.head(&[]).checkpoint().unwrap();
    let key = attestation_key(1);
    let evidence = receipt::Evidence::Inclusion { index: claim.index, path: claim.path };
    let receipt = Receipt::decode(&Receipt::sign(&checkpoint, evidence, &key).encode()).unwrap();
    let verify = |it: &Receipt| it.verify_inclusion(&cbor::encode(&claim.outcome), &key.public());
    assert_eq!(verify(&receipt).map(|it| it.epoch), Ok(1));
    assert!(verify(&Receipt { epoch: 0, ..receipt }).is_err());
}

#[test]
fn proofs_follow_changes_of_members_root_keys_and_epoch() {
    let history = History::new();
    let unknown = Genesis { version: NEWEST_VERSION + 1, ..genesis() };
    assert_eq!(unknown.problems().len(), 1);
    let file = |genesis: &Genesis| Base64::encode_string(&cbor::encode(genesis));
    let mut trust_file = trusted(&trust(None));
    trust_file["contracts"] = json!({ "aeo": world::AEO, "governance": 1 });
    let vectors = json!({
        "genesis": file(&genesis()),
        "genesis_of_unknown_version": file(&unknown),
        "trust": trust_file,
        "accepted": accepted(&history),
        "refused": refused(&history),
    });
    assert_golden("governance.json", &vectors);
}
