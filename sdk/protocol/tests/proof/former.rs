//! Proofs about a removed member: the part `former` of `schemas/vectors/chain.json`.

use base64ct::{Base64, Encoding};
use precinto_protocol::{
    aeo::{Date, proven::ProvenOperators},
    cbor,
    documents::{self, Document, DocumentAction, DocumentChange, DocumentKind, DocumentStatus},
    governance::FormerMember,
    proof::{Claim, ProofBundle, RecordValue, Removals, Trust},
    registry::RegistryKey,
    state::StateKey,
};
use serde_json::{Value, json};

use crate::{
    benefits::{self, arrangements, day, key, question, row},
    vectors::trusted,
    world::{AEO, World, operator},
};

const DOCUMENTS: u32 = 6;

fn document_key() -> StateKey {
    let key = StateKey::new(DOCUMENTS).component(documents::HISTORY).unwrap();
    key.component(operator("document").as_bytes()).unwrap()
}

/// uy-dna issues a document on day 31. On day 32, `member` loses its nodes and, if `removed`, its
/// membership.
pub(crate) fn without(member: &str, removed: bool) -> World {
    let mut world = benefits::world();
    let issue = world.transactions()[0];
    let document = Document {
        digest: operator("document"),
        kind: DocumentKind::CertificateOfOrigin,
        issuer: "uy-dna".into(),
        valid_from: Date::of_ms(day(1)),
        valid_until: None,
        status: DocumentStatus::Valid,
        title: None,
        issue,
        issued_ms: day(31),
        reason: None,
        replaces: None,
        replaced_by: None,
    };
    let change = DocumentChange { action: DocumentAction::Issue, document };
    world.log_append(document_key(), issue, cbor::encode(&change));
    world.close();
    if removed {
        let entry = world.members.iter().find(|it| it.id == member).unwrap().clone();
        let value = cbor::encode(&FormerMember { member: entry, removed_ms: day(32) });
        world
            .state
            .insert(RegistryKey::former_member(member).unwrap(), RecordValue::Plain(value.into()));
    }
    world.nodes.retain(|it| it.member != member);
    world.seal(&[1, 2, 3]);
    world
}

fn bundle(world: &World, keys: impl IntoIterator<Item = StateKey>) -> ProofBundle {
    world.bundle(&[2, 3], keys.into_iter().map(|it| Claim::Listing(world.listing(it))).collect())
}

/// The effective and the recorded day, the statuses of the authorization and the document, and the
/// benefit's reason.
type Expected = (u64, u64, &'static str, &'static str, &'static str);

/// The member without a signer, its state in the proof, the operator, and the results.
#[rustfmt::skip]
const CASES: &[(&str, &str, &str, &[Expected])] = &[
    ("uy-dna", "removed", "valid", &[
        (33, 33, "issuer-left", "issuer-left", "mra-ended"),
        (32, 32, "issuer-left", "issuer-left", "mra-ended"),
        (31, 33, "valid", "valid", "due"),
        (33, 31, "valid", "valid", "due"),
    ]),
    ("uy-dna", "removed", "suspended", &[(33, 33, "issuer-left", "issuer-left", "mra-ended")]),
    ("uy-dna", "removed", "revoked", &[(33, 33, "revoked", "issuer-left", "mra-ended")]),
    ("uy-dna", "omitted", "valid", &[
        (33, 33, "issuer-unproven", "issuer-unproven", "unknown-operator"),
        (31, 31, "issuer-unproven", "issuer-unproven", "unknown-operator"),
    ]),
    ("uy-dna", "present", "valid", &[(33, 33, "valid", "valid", "due")]),
    ("br-rfb", "removed", "valid", &[(33, 33, "valid", "valid", "mra-ended")]),
    ("br-rfb", "omitted", "valid", &[(33, 33, "valid", "valid", "unknown-operator")]),
];

pub(crate) fn vectors() -> Value {
    let trust = Trust::in_genesis(&World::new().genesis);
    let [open, _] = arrangements();
    let mut proofs = Vec::new();
    for &(member, state, name, expected) in CASES {
        let world = without(member, state != "present");
        let keys =
            [key(&format!("h/{name}")), key(&format!("i/{name}")), key("m/open"), document_key()];
        let listed = (state != "omitted").then(|| RegistryKey::former_member(member).unwrap());
        let bundle = bundle(&world, keys.into_iter().chain(listed));
        let removals = Removals::proven(&bundle, &bundle.verify(&trust).unwrap().signers);
        let proven = ProvenOperators::read(&bundle, AEO).with_removals(removals.clone());
        let RecordValue::Log(history) = &world.state[&document_key()] else { panic!("no log") };
        let title = format!("{member} is {state}: operator {name}");
        let questions = expected.iter().map(|&(effective, known, standing, document, reason)| {
            let asked = question(name, &format!("effective={effective} known={known}"));
            let as_of = asked.as_of;
            let decision = proven.decide(Some(&open), &asked);
            let found =
                removals.authorization(&proven.authorizations(asked.tag, None, as_of)[0], as_of);
            let issued = documents::standing(history, as_of).unwrap().unwrap();
            assert_eq!(
                (
                    found.0,
                    removals.document(&issued, as_of),
                    decision.reason.name(),
                    decision.complete
                ),
                (standing, document, reason, state != "omitted"),
                "{title}"
            );
            assert_eq!(found.1 == day(32), standing == "issuer-left", "{title}");
            json!({
                "effective_ms": as_of.effective_ms, "known_ms": as_of.recorded_ms,
                "standing": standing, "since_ms": found.1, "document_standing": document,
                "issuer_left_ms": removals.removed_ms("uy-dna", as_of.recorded_ms),
                "reason": reason, "complete": decision.complete,
                "results": decision.results.iter().map(row).collect::<Vec<_>>(),
            })
        });
        proofs.push(json!({
            "name": title, "bundle": Base64::encode_string(&bundle.encode()),
            "tag": operator(name).to_hex(), "questions": questions.collect::<Vec<_>>(),
        }));
    }
    let mut trust = trusted(&trust);
    trust["contracts"][documents::CONTRACT] = DOCUMENTS.into();
    json!({ "trust": trust, "document": operator("document").to_hex(), "proofs": proofs })
}

#[test]
fn a_bundle_names_issuers_and_parties() {
    let world = without("uy-dna", true);
    let named = |key| Vec::from_iter(bundle(&world, [key]).named_members()).join(" ");
    assert_eq!(named(key("h/valid")), "uy-dna");
    assert_eq!(named(document_key()), "uy-dna");
    assert_eq!(named(key("m/open")), "br-rfb uy-dna");
    assert_eq!(named(key("h/nobody")), "");
}

#[test]
fn results_may_differ_across_a_scheduled_change_or_midnight() {
    let mut world = World::new();
    let noon = day(5) + 43_200_000;
    world.certify_with("scheduled", |it| it.effective_ms = noon);
    let scheduled = bundle(&world, [key("h/scheduled")]);
    assert!(scheduled.may_differ(noon - 1, noon));
    assert!(!scheduled.may_differ(day(5), noon - 1) && !scheduled.may_differ(noon, day(6) - 1));
    assert!(scheduled.may_differ(day(6) - 1, day(6)));
    assert!(!bundle(&world, [key("h/nobody")]).may_differ(0, day(6)));
}
