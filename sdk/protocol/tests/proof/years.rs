//! One signed proof of the histories in `schemas/vectors/years.json`, which result from ten years
//! of monthly lists.
//!
//! `years-proof.json` has that proof, and the operators' lookup tags in the order of `years.json`.
//! Every verifier must derive from the proof the eligibility that `years.json` states.

use base64ct::{Base64, Encoding};
use precinto_protocol::{
    aeo::{
        self, AeoType, AsOf, BenefitReason, Date, Mra, MraTerms, SupplyChainRole, Transition,
        eligibility::Question, mra::Acceptance, proven::ProvenOperators,
    },
    cbor,
    hash::Hash,
    outcome::Outcome,
    proof::{Claim, ProofBundle, RecordValue, Removals, Trust},
};
use serde_json::{Value, json};

use crate::{
    benefits::key,
    golden::assert_golden,
    vectors::trusted,
    world::{AEO, START_MS, World, history_of, of_operator},
};

const YEARS: &str = include_str!("../../../../schemas/vectors/years.json");

/// An element of `years.json`.
struct Operator {
    tag: Hash,
    /// The transitions with their recorded times.
    history: Vec<(u64, Vec<u8>)>,
    /// Brazil's decisions to withhold and to lift, with their recorded times.
    withholdings: Vec<(u64, Vec<u8>)>,
    known_day_eligible: Vec<(u32, u32, bool)>,
}

fn read(vector: &Value) -> Operator {
    let [history, withholdings] = ["history", "withholdings"].map(|name| {
        let log: Vec<(u64, String)> = serde_json::from_value(vector[name].clone()).unwrap();
        Vec::from_iter(log.iter().map(|it| (it.0, hex::decode(&it.1).unwrap())))
    });
    Operator {
        tag: cbor::decode::<Transition>(&history[0].1).unwrap().authorization.operator,
        history,
        withholdings,
        known_day_eligible: serde_json::from_value(vector["known_day_eligible"].clone()).unwrap(),
    }
}

/// The arrangement of `node/api/tests/api/executing.rs`.
fn south() -> Mra {
    let terms = MraTerms {
        parties: vec!["br-rfb".into(), "uy-dna".into()],
        types: vec![AeoType::S],
        roles: vec![SupplyChainRole::Exporter],
        needs_consent: true,
        valid_from: Date::parse("2020-01-01").unwrap(),
        valid_until: None,
        activations: Vec::new(),
        text: None,
    };
    let accepted = |member: &str| Acceptance { member: member.into(), accepted_ms: START_MS };
    Mra {
        id: "south".into(),
        terms,
        proposed_by: "uy-dna".into(),
        acceptances: vec![accepted("uy-dna"), accepted("br-rfb")],
        departures: Vec::new(),
    }
}

/// Records each transition in a block at its own time. The last block follows the last known day.
fn world(operators: &[Operator]) -> World {
    let mut world = World::new();
    world.state.insert(key("m/south"), RecordValue::Plain(cbor::encode(&south()).into()));
    let mut entries: Vec<_> =
        operators.iter().flat_map(|it| it.history.iter().chain(&it.withholdings)).collect();
    entries.sort_by_key(|it| it.0);
    for (recorded_ms, payload) in entries {
        world.step_ms = recorded_ms - world.now_ms();
        if let Ok(Transition { action, authorization, .. }) = cbor::decode(payload) {
            let transaction = world.execute(aeo::CONTRACT, &action.to_string(), Outcome::Committed);
            world.log_append(history_of(&authorization), transaction, payload.clone());
        } else {
            crate::withholdings::record(&mut world, &cbor::decode(payload).unwrap());
        }
        world.close();
    }
    let last = operators.iter().flat_map(|it| &it.known_day_eligible).map(|it| it.0).max();
    world.step_ms = Date(last.unwrap()).end_ms() - world.now_ms();
    world.close();
    world
}

/// Verifies the file, and compares Brazil's decisions with the model's results.
fn check(file: &[u8], trust: &Trust, operators: &[Operator]) {
    let bundle = ProofBundle::decode(file).unwrap();
    let removals = Removals::proven(&bundle, &bundle.verify(trust).unwrap().signers);
    let proven = ProvenOperators::read(&bundle, AEO).with_removals(removals);
    let listed = &bundle.listings().find(|it| it.prefix == key("m/south")).unwrap().records()[0];
    let RecordValue::Plain(mra) = &listed.value else { panic!("{listed:?}") };
    let mra: Mra = cbor::decode(mra).unwrap();
    for (index, operator) in operators.iter().enumerate() {
        for &(known, day, eligible) in &operator.known_day_eligible {
            let [effective_ms, recorded_ms] = [day, known].map(|it| Date(it).end_ms() - 1);
            let mut question = Question::new(operator.tag, AsOf { effective_ms, recorded_ms });
            question.party = Some("br-rfb".into());
            question.issuer = Some("uy-dna".into());
            question.aeo_type = Some(AeoType::S);
            question.role = Some(SupplyChainRole::Exporter);
            let found = proven.decide(Some(&mra), &question);
            let asked = (index, known, day, &found);
            let is_due = found.reason == BenefitReason::Due;
            assert_eq!((is_due, found.complete), (eligible, true), "{asked:?}");
            let since_ms = found.results[0].answer.since_ms;
            assert!(!eligible || since_ms.is_some_and(|it| it <= effective_ms), "{asked:?}");
        }
    }
}

#[test]
fn a_proof_of_ten_years_of_lists_gives_the_eligibility_of_their_model() {
    let vectors: Vec<Value> = serde_json::from_str(YEARS).unwrap();
    let operators: Vec<_> = vectors.iter().map(read).collect();
    let world = world(&operators);
    let prefixes = operators
        .iter()
        .flat_map(|it| [aeo::HISTORY, aeo::ALIAS].map(|kind| of_operator(kind, &it.tag)));
    let claims = prefixes.chain([key("m/south")]).map(|it| Claim::Listing(world.listing(it)));
    let file = world.bundle(&[1, 2, 3], claims.collect()).encode();
    assert_eq!(&file[2..18], b"precinto/proof/3", "Brazil withholds benefits");
    let trust = Trust::in_genesis(&world.genesis);
    check(&file, &trust, &operators);
    let tags: Vec<_> = operators.iter().map(|it| it.tag.to_hex()).collect();
    let bundle = Base64::encode_string(&file);
    assert_golden(
        "years-proof.json",
        &json!({ "trust": trusted(&trust), "tags": tags, "bundle": bundle }),
    );
}
