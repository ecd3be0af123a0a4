//! The vectors that every implementation of the verifier is tested with:
//! `schemas/vectors/proof.json`, `governance.json` and `evidence.json`. After a change of the
//! format: `UPDATE_VECTORS=1 cargo test -p precinto-protocol --test proof`.

use base64ct::{Base64, Encoding};
use precinto_protocol::{
    aeo::{self, Action, AsOf, DAY_MS, Date, standing::Recorded},
    cbor,
    commitment::{self, DisclosedField},
    outcome::Outcome,
    proof::{Claim, Listing, ProofBundle, RecordValue, TransactionClaim, Trust},
    records::{self, ControlFacts, Version},
    state::StateKey,
    statement::Statement,
};
use serde_json::{Value, json};

use crate::{
    forgeries::{Forgery, forgeries},
    golden::assert_golden,
    records::CONTROL_RESULTS,
    world::{AEO, START_MS, World},
};

#[test]
fn the_vectors_are_those_of_this_implementation() {
    assert_golden("proof.json", &json!({ "accepted": good(), "refused": bad() }));
}

fn good() -> Vec<Value> {
    let mut world = World::with_operators();
    let ids = world.transactions();
    let history = world.operator("revoked");
    let mut vectors = vec![
        accepted(&world, "a revoked authorization", &[1, 2, 3], vec![history]),
        accepted(&world, "no authorization", &[1, 2, 3, 4], vec![world.operator("unknown")]),
        accepted(&world, "nothing but the log", &[2, 3, 5], vec![]),
    ];
    let all = StateKey::new(AEO).component(aeo::HISTORY).unwrap();
    let all = Claim::Listing(world.listing(all));
    vectors.push(accepted(&world, "all authorizations", &[1, 2, 3], vec![all]));
    let transactions = [0, 6].map(|at: usize| Claim::Transaction(world.transaction(ids[at])));
    vectors.push(accepted(&world, "two transactions", &[1, 2, 3], transactions.into()));
    let mut records = World::with_control_result();
    let newest = records.disclosing(records::RECORD, 2);
    vectors.push(shown(&records, "fields of the newest version of a record", &[1, 2, 3], newest));
    records.withdraw();
    let earlier = records.disclosing(records::HISTORY, 1);
    vectors.push(shown(
        &records,
        "fields of an earlier version, and what became of it",
        &[1, 2, 3],
        earlier,
    ));
    world.replace(5, 6, &[1, 2, 3]);
    world.replace(1, 7, &[2, 3, 6]);
    let arrangement = StateKey::new(AEO).component(aeo::MRA).unwrap();
    let claims = vec![world.operator("valid"), Claim::Listing(world.listing(arrangement))];
    vectors.push(accepted(&world, "after two changes of the signers", &[2, 3, 7], claims));
    let late = late_last_days();
    let claims = vec![late.operator("shortened"), late.operator("extended")];
    vectors.push(accepted(&late, "last days that took effect late", &[1, 2, 3], claims));
    vectors
}

/// Two authorizations whose last days had passed when their amendments took effect.
fn late_last_days() -> World {
    let day = |number: u32| Some(Date(Date::of_ms(START_MS).0 + number));
    let mut world = World::new();
    world.certify("shortened");
    world.change_with("shortened", Action::Amend, |it| it.terms.valid_until = day(0));
    world.change_with("shortened", Action::Amend, |it| it.terms.consent = false);
    world.certify_with("extended", |it| it.terms.valid_until = day(1));
    world.change_with("extended", Action::Amend, |it| it.terms.valid_until = day(3));
    world
}

#[test]
fn an_expiry_begins_when_the_authorization_ceased_to_be_valid() {
    let world = late_last_days();
    let since_ms = |name: &str| {
        let Claim::Listing(listing) = world.operator(name) else { panic!("no listing") };
        listed(&listing)["authorizations"][0]["stood"][3]["since_ms"].clone()
    };
    assert_eq!(since_ms("shortened"), START_MS + 2 * DAY_MS);
    assert_eq!(since_ms("extended"), Date::of_ms(START_MS + DAY_MS).end_ms());
}

fn bad() -> Vec<Value> {
    let vector = |Forgery { why, bundle, trust }| json!({ "why": why, "trust": trusted(&trust), "bundle": Base64::encode_string(&bundle) });
    forgeries().into_iter().map(vector).collect()
}

/// A trust file: docs/assurance/FORMATS.md.
pub(crate) fn trusted(trust: &Trust) -> Value {
    let signer = |signer: &precinto_protocol::registry::Signer| json!({ "node": signer.node, "member": signer.member, "key": hex::encode(signer.key) });
    json!({
        "channel": trust.channel.to_hex(),
        "attest_members": trust.signers.attest_members,
        "signers": trust.signers.signers.iter().map(signer).collect::<Vec<_>>(),
        "members": trust.members,
        "contracts": { "aeo": AEO, "control-results": CONTROL_RESULTS, "governance": 1 },
    })
}

fn accepted(world: &World, name: &str, nodes: &[u64], claims: Vec<Claim>) -> Value {
    shown(world, name, nodes, world.bundle(nodes, claims))
}

/// Returns the vector of a valid bundle that `nodes` signed, with the facts that it proves.
fn shown(world: &World, name: &str, nodes: &[u64], bundle: ProofBundle) -> Value {
    let trust = Trust::in_genesis(&world.genesis);
    let proven = bundle.verify(&trust).unwrap();
    let claims = bundle.claims.iter().map(|claim| match claim {
        Claim::Transaction(claim) => transaction(&bundle, claim),
        Claim::Listing(listing) if listing.prefix.contract() == CONTROL_RESULTS => {
            notarized(listing)
        }
        Claim::Listing(listing) => listed(listing),
    });
    json!({
        "name": name,
        "trust": trusted(&trust),
        "bundle": Base64::encode_string(&bundle.encode()),
        "proves": {
            "size": proven.checkpoint.size,
            "root": proven.checkpoint.root.to_hex(),
            "height": bundle.head.block.height,
            "time_ms": bundle.head.block.time_ms,
            "signed_by": nodes,
            "signer_set": proven.signers.version,
            "claims": claims.collect::<Vec<_>>(),
            "disclosed": disclosed(&bundle),
        },
    })
}

pub(crate) fn transaction(bundle: &ProofBundle, claim: &TransactionClaim) -> Value {
    let call = Statement::decode(&claim.statement).unwrap().call().clone();
    let code = match &claim.outcome.outcome {
        Outcome::Committed => None,
        Outcome::Rejected { code } => Some(code),
    };
    json!({
        "transaction": claim.outcome.transaction.to_string(),
        "member": claim.outcome.member,
        "contract": call.contract,
        "method": call.method,
        "rejected": code,
        "height": claim.outcome.height,
        "time_ms": claim.block(&bundle.head).time_ms,
    })
}

fn listed(listing: &Listing) -> Value {
    let authorizations = listing.records().iter().map(|record| {
        let RecordValue::Log(entries) = &record.value else { panic!("no history") };
        let recorded = entries.iter().map(|entry| Recorded {
            recorded_ms: entry.time_ms,
            transition: cbor::decode(&entry.payload).unwrap(),
        });
        let recorded: Vec<Recorded> = recorded.collect();
        let stood = (0..10).step_by(3).map(|days| {
            let at_ms = START_MS + days * DAY_MS;
            let as_of = AsOf { effective_ms: at_ms, recorded_ms: at_ms };
            let stood = aeo::standing(&recorded, as_of);
            json!({
                "at_ms": at_ms,
                "standing": stood.as_ref().map(|stood| stood.standing.to_string()),
                "since_ms": stood.map(|stood| stood.since_ms),
            })
        });
        let last = &recorded.last().unwrap().transition.authorization;
        json!({
            "operator": last.operator.to_hex(),
            "member": last.member,
            "number": last.number,
            "entries": entries.len(),
            "stood": stood.collect::<Vec<_>>(),
        })
    });
    json!({
        "prefix": hex::encode(listing.prefix.as_bytes()),
        "authorizations": authorizations.collect::<Vec<_>>(),
    })
}

/// The versions of control results.
fn notarized(listing: &Listing) -> Value {
    let versions = listing.records().iter().flat_map(|record| match &record.value {
        RecordValue::Plain(value) => vec![value.to_vec()],
        RecordValue::Log(entries) => entries.iter().map(|entry| entry.payload.clone()).collect(),
    });
    let version = |encoded: Vec<u8>| {
        let it: Version<ControlFacts> = cbor::decode(&encoded).unwrap();
        json!({
            "member": it.member,
            "id": it.id.to_string(),
            "number": it.number,
            "commitment": it.commitment.to_hex(),
            "schema": it.schema.to_hex(),
            "facts": {
                "month": it.facts.month.to_string(),
                "finding": it.facts.finding.name(),
                "chapter": it.facts.chapter,
                "categories": it.facts.categories.iter().map(|it| it.name()).collect::<Vec<_>>(),
            },
            "recorded_ms": it.recorded_ms,
            "withdrawn": it.withdrawn.map(|it| it.name()),
        })
    };
    json!({
        "prefix": hex::encode(listing.prefix.as_bytes()),
        "authorizations": null,
        "versions": versions.map(version).collect::<Vec<_>>(),
    })
}

/// Returns the disclosed fields, with the version to which they belong.
fn disclosed(bundle: &ProofBundle) -> Value {
    let Some(version) = bundle.disclosed().unwrap() else { return Value::Null };
    let fields = bundle.disclosure.iter().flat_map(|it| &it.fields);
    let field = |it: &DisclosedField| match &it.field.value {
        commitment::Value::Text(text) => json!([it.field.pointer, text]),
        _ => panic!("a text"),
    };
    json!({
        "member": version.member,
        "id": version.id.to_string(),
        "number": version.number,
        "fields": fields.map(field).collect::<Vec<_>>(),
    })
}
