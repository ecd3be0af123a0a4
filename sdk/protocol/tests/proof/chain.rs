//! Trust files with seals, short proofs, receipts and notes of an ageing channel:
//! `schemas/vectors/chain.json`.

use base64ct::{Base64, Encoding};
use precinto_protocol::{
    aeo::DAY_MS,
    cbor,
    checkpoint::{Note, SignedCheckpoint},
    identity::NodeId,
    proof::{ChainError, DatedSeal, ProofBundle, ProofError, Seal, Trust, Verifier},
    receipt::{Evidence, Receipt, SealedStatement, TransparentStatement},
    statement::Statement,
};
use serde_json::{Map, Value, json};

use crate::{
    former,
    golden::assert_golden,
    governance::{History, bundle, genesis, pin_of, trust},
    vectors::trusted,
    world::{World, attestation_key},
};

/// The version of the accepted signer set and whether it was replaced, or the cause of the refusal.
type Verdict = Result<(u64, bool), &'static str>;

/// The trust file of a node in this state. Each seal took effect in the block after its head.
fn current(world: &World) -> Verifier {
    let dated = |it: &Seal| {
        DatedSeal::new(it.clone(), it.head.block.height + 1, it.head.block.time_ms + DAY_MS)
    };
    let mut verifier = Verifier::new(Trust::in_genesis(&world.genesis));
    verifier.seals = world.seals.iter().map(dated).collect();
    verifier
}

fn version_3() -> World {
    let mut world = World::founded(genesis());
    world.genesis.version = 3;
    world.certify("valid");
    world.replace(1, 6, &[1, 2, 3]);
    world
}

fn verifier(history: &History, name: &str) -> Verifier {
    let recovered = history.rightly_recovered();
    let mut verifier = current(&recovered);
    match name {
        "genesis" => return Verifier::new(trust(None)),
        "version-3" => return current(&version_3()),
        "current" => {}
        "set-2" => verifier.seals.truncate(1),
        "four-members" => verifier.trust.members = Some(4),
        "forged-seal" => verifier.seals[1].seal.head.cosignatures[0].signature[0] ^= 1,
        "early-time" => verifier.seals[0].time_ms = history.founded.now_ms(),
        "early-height" => verifier.seals[0].height = 1,
        "pinned" | "linked" => verifier.trust.pin = pin_of(&recovered, &[1, 7]),
        _ => panic!("unknown trust file {name}"),
    }
    let first = history.founded.head(&[]).checkpoint().unwrap();
    verifier.linked.extend((name == "linked").then_some((first.size, first.root)));
    verifier
}

fn trust_file(verifier: &Verifier) -> Value {
    let mut file = trusted(&verifier.trust);
    let seal = |it: &DatedSeal| json!({ "seal": Base64::encode_string(&cbor::encode(&it.seal)), "height": it.height, "time_ms": it.time_ms });
    file["seals"] = verifier.seals.iter().map(seal).collect();
    if let Some(pin) = verifier.trust.pin {
        file["pin"] = json!({ "version": pin.version, "signers": pin.signers.to_hex(), "size": pin.size, "root": pin.root.unwrap().to_hex() });
        let linked = verifier.linked.iter();
        file["linked"] = linked.map(|it| json!({ "size": it.0, "root": it.1.to_hex() })).collect();
    }
    let contracts = serde_json::from_value(file["contracts"].clone()).unwrap();
    json!({ "file": file, "fingerprint": verifier.fingerprint(&contracts).to_hex() })
}

fn cause(error: ChainError) -> &'static str {
    match error {
        ChainError::NeedsSeals { .. } => "needs-seals",
        ChainError::OtherSeals(_) => "other-seals",
        ChainError::AfterReplacement(_) => "after-replacement",
        ChainError::Abandoned => "abandoned",
        ChainError::Proof(ProofError::BehindPin) => "behind-pin",
        ChainError::Proof(ProofError::WeakSeal { .. }) => "weak-seal",
        ChainError::Proof(ProofError::TooFewMembers { .. }) => "too-few-members",
        ChainError::Proof(ProofError::WrongSigners) => "wrong-signers",
        ChainError::Proof(ProofError::WrongChannel(_)) => "wrong-channel",
        ChainError::Proof(ProofError::BadSignature(_)) => "bad-signature",
        other => panic!("{other}"),
    }
}

#[rustfmt::skip]
fn bundles(history: &History) -> Vec<(&'static str, &'static str, ProofBundle, Verdict)> {
    let first = || bundle(&history.founded, &[1, 2, 3, 4]);
    let second = || bundle(&history.admitted, &[1, 2, 3, 6]);
    let newest = || bundle(&history.rightly_recovered(), &[1, 7]);
    let mut cut_off = history.rotated.clone();
    let mut resealed = history.forked();
    cut_off.close();
    resealed.replace(1, 9, &[3, 4, 6]);
    vec![
        ("a short proof", "current", newest().short(), Ok((5, false))),
        ("a whole proof", "current", newest(), Ok((5, false))),
        ("a proof that extends the trust file", "set-2", newest(), Ok((5, false))),
        ("a proof of the first day", "current", first(), Ok((1, true))),
        ("an older whole proof", "current", second(), Ok((2, true))),
        ("an older short proof", "current", second().short(), Ok((2, true))),
        ("the last block before a recovery", "current", bundle(&history.rotated, &[1, 3, 6]).short(), Ok((4, true))),
        ("later seals need only a majority", "four-members", first(), Ok((1, true))),
        ("a short proof at the pin", "pinned", newest().short(), Ok((5, false))),
        ("an older proof that is linked to the pin", "linked", first(), Ok((1, true))),
        ("protocol version 3", "version-3", bundle(&version_3(), &[2, 3, 6]), Ok((2, false))),
        ("a short proof without seals to go by", "genesis", newest().short(), Err("needs-seals")),
        ("a short proof beyond the trust file", "set-2", newest().short(), Err("needs-seals")),
        ("a short proof of another channel", "version-3", newest().short(), Err("wrong-channel")),
        ("only some of the seals", "current", ProofBundle { seals: second().seals, ..newest() }, Err("wrong-signers")),
        ("seals beyond the head", "current", ProofBundle { seals: second().seals, ..first() }, Err("wrong-signers")),
        ("a forged seal in the trust file", "forged-seal", newest().short(), Err("bad-signature")),
        ("earlier seals need the required members", "four-members", second().short(), Err("weak-seal")),
        ("retired keys continue the log", "current", bundle(&history.forked(), &[3, 4, 6]), Err("after-replacement")),
        ("a head at the time of the replacement", "early-time", first(), Err("after-replacement")),
        ("a head at the height of the replacement", "early-height", first(), Err("after-replacement")),
        ("a block that the recovery cut off", "current", bundle(&cut_off, &[3, 4, 6]).short(), Err("abandoned")),
        ("retired keys seal another set", "current", bundle(&resealed, &[3, 4, 6]), Err("other-seals")),
        ("a proof older than the pin", "pinned", first(), Err("behind-pin")),
        ("another proof than the linked one", "linked", second(), Err("behind-pin")),
    ]
}

/// The receipts of `nodes` for the newest transaction.
fn receipt_file(world: &World, nodes: &[NodeId], seals: &[Seal]) -> SealedStatement {
    let claim = world.transaction(*world.transactions().last().unwrap());
    let checkpoint = world.head(&[]).checkpoint().unwrap();
    let index = claim.index - 1;
    let evidence = Evidence::Inclusion { index, path: world.path(index, checkpoint.size) };
    let sign = |node: &_| Receipt::sign(&checkpoint, evidence.clone(), &attestation_key(*node));
    let statement = Statement::decode(&claim.statement).unwrap();
    let receipts = nodes.iter().map(sign).collect();
    SealedStatement::new(TransparentStatement { statement, receipts }, seals.into())
}

#[rustfmt::skip]
fn receipts(history: &History) -> Vec<(&'static str, &'static str, SealedStatement, Verdict)> {
    let recovered = history.rightly_recovered();
    let mut cut_off = history.rotated.clone();
    cut_off.certify("lost");
    let first = || receipt_file(&history.founded, &[1, 2, 3], &[]);
    let plain = |nodes| receipt_file(&recovered, nodes, &[]);
    let sealed = |nodes| receipt_file(&recovered, nodes, &recovered.seals);
    let mut bad_receipt = plain(&[1, 7, 8]);
    let mut bad_seal = sealed(&[7, 8]);
    bad_receipt.transparent.receipts[0].signature[0] ^= 1;
    bad_seal.seals[0].head.cosignatures[0].signature[0] ^= 1;
    vec![
        ("successors, with seals in the file", "genesis", sealed(&[7, 8]), Ok((5, false))),
        ("successors, with seals in the trust file", "current", plain(&[7, 8]), Ok((5, false))),
        ("a receipt by an unknown key is ignored", "pinned", plain(&[7, 8, 9]), Ok((5, false))),
        ("the first day, with the genesis", "genesis", first(), Ok((1, false))),
        ("the first day, with a current trust file", "current", first(), Ok((2, true))),
        ("the first day, linked to the pin", "linked", first(), Ok((2, true))),
        ("a transaction from before the cut", "current", receipt_file(&history.forked(), &[3, 4, 6], &[]), Ok((4, true))),
        ("successors, without seals", "genesis", plain(&[7, 8]), Err("too-few-members")),
        ("members of different sets", "current", plain(&[2, 6, 7]), Err("too-few-members")),
        ("one node twice", "current", plain(&[7, 7]), Err("too-few-members")),
        ("a transaction that the recovery cut off", "current", receipt_file(&cut_off, &[3, 4, 6], &[]), Err("abandoned")),
        ("replaced signers, against a pin", "pinned", first(), Err("behind-pin")),
        ("a forged receipt", "current", bad_receipt, Err("bad-signature")),
        ("a forged seal", "genesis", bad_seal, Err("bad-signature")),
    ]
}

#[test]
fn proofs_and_receipts_verify_at_any_age() {
    let history = History::new();
    let mut trusts = Map::new();
    let mut vector = |name: &str, trust: &str, (field, file): (&str, Vec<u8>), verdict: Verdict| {
        trusts.insert(trust.into(), trust_file(&verifier(&history, trust)));
        let mut vector =
            json!({ "name": name, "trust": trust, field: Base64::encode_string(&file) });
        match verdict {
            Ok((version, replaced)) => {
                vector["signer_set"] = version.into();
                vector["replaced"] = replaced.into();
            }
            Err(cause) => vector["refused"] = cause.into(),
        }
        vector
    };
    let mut of_bundles = Vec::new();
    let mut of_receipts = Vec::new();
    for (name, trust, bundle, verdict) in bundles(&history) {
        let verifier = verifier(&history, trust);
        let signers = verifier.bundle(&bundle).map(|it| it.signers).map_err(cause);
        let found = signers.map(|it| (it.version, verifier.replacement(&it).is_some()));
        assert_eq!(found, verdict, "{name}");
        of_bundles.push(vector(name, trust, ("bundle", bundle.encode()), verdict));
    }
    for (name, trust, file, verdict) in receipts(&history) {
        assert_eq!(SealedStatement::decode(&file.encode()).as_ref(), Ok(&file), "{name}");
        let attested = verifier(&history, trust).receipts(&file).map_err(cause);
        assert_eq!(attested.map(|it| (it.signers.version, it.replaced)), verdict, "{name}");
        of_receipts.push(vector(name, trust, ("file", file.encode()), verdict));
    }
    let vectors = json!({
        "trusts": trusts, "bundles": of_bundles, "receipts": of_receipts, "former": former::vectors(),
        "genesis_of_version_3": Base64::encode_string(&cbor::encode(&version_3().genesis)),
    });
    assert_golden("chain.json", &vectors);
}

#[test]
fn a_note_needs_the_cosignatures_of_one_signer_set() {
    let history = History::new();
    let note = |world: &World, nodes: &[NodeId]| {
        let checkpoint = world.head(&[]).checkpoint().unwrap();
        let line = |node: &NodeId| {
            let key = attestation_key(*node);
            SignedCheckpoint::sign(checkpoint, *node, 1, &key)
                .note_signature(&key.public().to_bytes())
        };
        Note { text: checkpoint.body(), signatures: nodes.iter().map(line).collect() }
    };
    let verify = |trust, note: &Note| {
        verifier(&history, trust).note(note).map(|it| it.1.signers.version).map_err(cause)
    };
    let mut newest = note(&history.rightly_recovered(), &[7, 8]);
    assert_eq!(verify("current", &newest), Ok(5));
    assert_eq!(verify("genesis", &newest), Err("too-few-members"));
    assert_eq!(verify("current", &note(&history.forked(), &[3, 4, 6])), Err("abandoned"));
    assert_eq!(verify("pinned", &note(&history.founded, &[7, 8])), Err("behind-pin"));
    newest.signatures[0].signature[9] ^= 1;
    assert_eq!(verify("current", &newest), Err("bad-signature"));
}
