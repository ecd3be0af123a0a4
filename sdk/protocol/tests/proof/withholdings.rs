//! Withholdings in proofs: `schemas/vectors/withholding.json`, which the other verifiers must
//! reproduce.

use base64ct::{Base64, Encoding};
use precinto_protocol::{
    aeo::{
        self, Action, AeoStatus, AeoType, AsOf, Person, PublicIdentifier, ReasonClass,
        SupplyChainRole, Transition,
        proven::ProvenOperators,
        verdict::Inquiry,
        withholding::{JOINED, WITHHELD, Withholding},
    },
    cbor,
    outcome::Outcome,
    proof::{
        Claim, ProofBundle, Removals, Trust, Verifier,
        list::{ListProof, ListRow, ListSubject},
        question::{Named, ProofFile, Subject},
    },
    records::RecordId,
    state::StateKey,
};
use serde_json::{Value, json};

use crate::{
    benefits::{self, arrangements, day, key, question, row},
    golden::assert_golden,
    vectors::trusted,
    world::{AEO, World, of_operator, officer, operator},
};

/// The listings of each proof, with questions as in `benefits` and their reasons. The proofs are of
/// day 40.
#[rustfmt::skip]
const CASES: &[(&str, &[(&str, &str)])] = &[
    // Brazil withheld on day 31, from day 22.
    ("h/valid i/valid m/south", &[
        ("known=40 effective=40", "due"),
        ("known=40 effective=40 party=br-rfb", "withheld"),
        ("known=40 effective=40 party=cl-sna", "due"),
        ("known=40 effective=22 party=br-rfb", "withheld"),
        ("known=40 effective=21 party=br-rfb", "due"),
        ("known=30 effective=40 party=br-rfb", "due"),
        ("known=40 effective=40 party=br-rfb role=importer", "role-not-held"),
        ("known=40 effective=101 party=br-rfb", "mra-ended"),
    ]),
    // Withheld on day 32, and lifted on day 35 from day 33.
    ("h/silent i/silent m/open", &[
        ("known=40 effective=32", "withheld"),
        ("known=34 effective=34", "withheld"),
        ("known=40 effective=34", "due"),
    ]),
    ("h/alias i/alias h/valid h/silent m/open", &[("known=40 effective=32", "withheld"), ("known=40 effective=40", "due")]),
    // Withheld on day 33, and granted another authorization on day 34, which sorts before the
    // suspended one.
    ("h/suspended i/suspended m/open", &[("known=33 effective=33", "suspended"), ("known=40 effective=40", "withheld")]),
    // Withheld on day 37, and suspended on day 38.
    ("h/late i/late m/open", &[("known=40 effective=37", "withheld"), ("known=40 effective=40", "suspended")]),
];

/// Records a decision of Brazil in the open block.
pub(crate) fn record(world: &mut World, decision: &Withholding) {
    let transaction = world.execute(aeo::CONTRACT, "withhold", Outcome::Committed);
    let key = of_operator(aeo::HISTORY, &decision.operator).component(b"br-rfb").unwrap();
    world.log_append(key.component(WITHHELD).unwrap(), transaction, cbor::encode(decision));
}

fn decision(name: &str, is_withheld: bool, from: u64) -> Withholding {
    Withholding {
        operator: operator(name),
        party: "br-rfb".into(),
        is_withheld,
        effective_ms: day(from),
        class: ReasonClass::Security,
        reference: "RES-7".into(),
        result: is_withheld.then_some(RecordId([7; 16])),
        by: Person { key_id: officer().key_id(), pseudonym: None },
    }
}

pub(crate) fn decide(world: &mut World, name: &str, is_withheld: bool, from: u64) {
    let decision = decision(name, is_withheld, from);
    // Verifiers before release 0.5 refuse the listing only because of this.
    assert!(cbor::decode::<Transition>(&cbor::encode(&decision)).is_err());
    record(world, &decision);
    world.close();
}

fn world() -> World {
    let mut world = benefits::world();
    decide(&mut world, "valid", true, 22);
    decide(&mut world, "silent", true, 32);
    decide(&mut world, "suspended", true, 33);
    world.certify_with("again", |it| it.operator = operator("suspended"));
    decide(&mut world, "silent", false, 33);
    world.certify("late");
    decide(&mut world, "late", true, 37);
    world.change("late", Action::Suspend, AeoStatus::Suspended);
    while world.now_ms() < day(40) {
        world.close();
    }
    world
}

fn bundle(world: &World, keys: impl Iterator<Item = StateKey>) -> ProofBundle {
    world.bundle(&[1, 2, 3], keys.map(|it| Claim::Listing(world.listing(it))).collect())
}

fn bundles(world: &World) -> Vec<Value> {
    let vector = |(listings, cases): &(&str, &[(&str, &str)])| {
        let file = bundle(world, listings.split(' ').map(key)).encode();
        assert_eq!(&file[2..18], b"precinto/proof/3");
        // Removals that a program builds itself must not drop the withholdings.
        let proven = ProvenOperators::read(&ProofBundle::decode(&file).unwrap(), AEO)
            .with_removals(Removals::new(Vec::new()));
        let name = listings.split([' ', '/']).nth(1).unwrap();
        let mra = arrangements().into_iter().find(|it| listings.ends_with(&it.id));
        let ask = |(text, reason): &(&str, &str)| {
            let asked = question(name, text);
            let decision = proven.decide(mra.as_ref(), &asked);
            assert_eq!(
                (decision.reason_name(), decision.complete),
                (*reason, true),
                "{name} {text}"
            );
            json!({
                "effective_ms": asked.as_of.effective_ms, "known_ms": asked.as_of.recorded_ms,
                "party": asked.party, "issuer": asked.issuer,
                "role": asked.role.map(|it| it.name()), "type": asked.aeo_type.map(|it| it.name()),
                "reason": reason, "complete": true,
                "results": decision.results.iter().map(row).collect::<Vec<_>>(),
            })
        };
        json!({
            "name": listings, "bundle": Base64::encode_string(&file),
            "identifiers": proven.identifiers().iter().map(|it| it.to_hex()).collect::<Vec<_>>(),
            "tag": operator(name).to_hex(), "questions": cases.iter().map(ask).collect::<Vec<_>>(),
        })
    };
    CASES.iter().map(vector).collect()
}

/// Returns files that store a question of Brazil or Chile.
fn answers(world: &World, verifier: &Verifier) -> Vec<Value> {
    let identifier = PublicIdentifier { scheme: "duns".into(), value: "150000011".into() };
    let named = |name| Named::new(operator(name), identifier.clone());
    let benefit = |name, party: &str, mra: &str| Subject::Benefit {
        operator: named(name),
        party: party.into(),
        issuer: "uy-dna".into(),
        mra: mra.into(),
        aeo_type: AeoType::S,
        role: SupplyChainRole::Exporter,
    };
    let status = Subject::Operator { operator: named("valid"), party: "br-rfb".into() };
    let cases = [
        (CASES[0].0, benefit("valid", "br-rfb", "south"), 40, "withheld", "UY-VALID"),
        (CASES[0].0, benefit("valid", "cl-sna", "south"), 40, "due", "UY-VALID"),
        (CASES[2].0, benefit("alias", "br-rfb", "open"), 32, "withheld", "UY-SILENT"),
        (CASES[3].0, benefit("suspended", "br-rfb", "open"), 40, "withheld", "UY-AGAIN"),
        ("h/valid", status, 40, "valid", "UY-VALID"),
    ];
    let vector = |(listings, subject, on, reason, number): (&str, _, _, &str, &str)| {
        let as_of = AsOf { effective_ms: day(on), recorded_ms: day(40) };
        let listed = bundle(world, listings.split(' ').map(key));
        let file = ProofFile::new(subject, as_of, listed, Vec::new()).encode();
        assert_eq!(&file[2..19], b"precinto/answer/2");
        let contract = |name: &str| (name == aeo::CONTRACT).then_some(AEO);
        let answer = ProofFile::decode(&file).unwrap().verify(verifier, contract, None).unwrap();
        let found = answer.authorization.as_ref().map(|it| it.authorization.number.as_str());
        assert_eq!((answer.reason, found), (Some(reason), Some(number)), "{listings}");
        assert_eq!(answer.is_yes(), Some(reason != "withheld"));
        json!({ "file": Base64::encode_string(&file), "reason": reason, "number": number, "yes": answer.is_yes() })
    };
    cases.map(vector).into()
}

/// Returns Brazil's list of day 40.
fn list(world: &World, verifier: &Verifier) -> Value {
    let cases = [
        ("valid", "withheld", "UY-VALID", "valid"),
        ("silent", "due", "UY-SILENT", "valid"),
        ("suspended", "withheld", "UY-AGAIN", "valid"),
        ("late", "suspended", "UY-LATE", "suspended"),
    ];
    let rows = cases.map(|(name, ..)| {
        let mut row = ListRow::default();
        row.entry = name.into();
        row.matched = "name".into();
        row.subjects = vec![ListSubject::new(operator(name), None)];
        row
    });
    let keys = cases.iter().flat_map(|it| ["h", "i"].map(|kind| key(&format!("{kind}/{}", it.0))));
    let listed = bundle(world, keys.chain([StateKey::new(AEO).component(aeo::MRA).unwrap()]));
    let as_of = AsOf { effective_ms: day(40), recorded_ms: day(40) };
    let inquiry = Inquiry::new("br-rfb".into(), as_of);

    // A program may also combine the released functions itself.
    let removals = Removals::proven(&listed, &verifier.bundle(&listed).unwrap().signers);
    let found = ProvenOperators::read(&listed, AEO).authorizations(operator("valid"), None, as_of);
    assert_eq!(inquiry.verdict(&found, &arrangements(), &removals).unwrap().reason(), "withheld");

    let mut list = ListProof::new(inquiry);
    list.push(rows.into(), listed);
    for (row, (_, reason, number, status)) in
        list.verify(verifier, AEO, None).unwrap().rows.iter().zip(cases)
    {
        let (verdict, standing) = row.verdict.as_ref().unwrap();
        let found = verdict.authorization.authorization.number.as_str();
        assert_eq!((row.reason, found, *standing), (reason, number, status));
        assert_eq!(row.is_due(), reason == "due");
    }
    let rows = cases.map(|it| json!({ "reason": it.1, "number": it.2, "standing": it.3 }));
    json!({ "file": Base64::encode_string(&list.encode()), "rows": rows })
}

/// Returns the world in which `valid` and `silent` are aliases of each other, with the contract's
/// marks.
fn joined() -> World {
    let mut world = world();
    let mode = aeo::AliasMode::Sender;
    for (from, to) in [("valid", "silent"), ("silent", "valid")] {
        let alias = operator(from);
        let operator = operator(to);
        let periods = vec![aeo::Period { from_ms: day(39), until_ms: None, mode }];
        let value = aeo::Alias {
            alias,
            operator,
            member: "uy-dna".into(),
            mode,
            identifier: None,
            periods,
        };
        let declaration = key(&format!("i/{from}")).component(b"uy-dna").unwrap();
        let value = precinto_protocol::proof::RecordValue::Plain(cbor::encode(&value).into());
        world.state.insert(declaration.component(operator.as_bytes()).unwrap(), value);
        mark(&mut world, from, to);
    }
    world.certify("twin");
    mark(&mut world, "twin", "valid");
    world.close();
    world
}

fn mark(world: &mut World, name: &str, withheld: &str) {
    let transaction = world.execute(aeo::CONTRACT, "declare-alias", Outcome::Committed);
    let mark = key(&format!("h/{name}")).component(b"-").unwrap().component(JOINED).unwrap();
    world.log_append(mark, transaction, cbor::encode(&operator(withheld)));
}

/// Returns proofs of marked operators, with the reason at Brazil; `None` where a listing is omitted
/// that might withhold.
fn joined_proofs() -> Vec<Value> {
    let world = joined();
    let open = arrangements().into_iter().find(|it| it.id == "open");
    let cases = [
        ("twin", "h/twin i/twin m/open", Some("due")),
        ("twin", "h/twin m/open", None),
        ("silent", "h/silent i/silent h/valid m/open", Some("withheld")),
        ("silent", "h/silent i/silent m/open", None),
        ("valid", "i/valid h/silent m/open", None),
    ];
    let vector = |(name, listings, reason): (&str, &str, Option<&str>)| {
        let listed = bundle(&world, listings.split(' ').map(key));
        let file = listed.encode();
        assert_eq!(&file[2..18], b"precinto/proof/3");
        let mut asked = question(name, "known=40 effective=40 party=br-rfb");
        asked.as_of.recorded_ms = world.now_ms();
        let decision = ProvenOperators::read(&listed, AEO).decide(open.as_ref(), &asked);
        let reasons = Vec::from_iter(decision.results.iter().map(|it| it.answer.reason_name()));
        assert_eq!(reasons.last().copied(), reason, "{listings}");
        assert_eq!(decision.complete, reason.is_some(), "{listings}");
        json!({
            "name": listings, "bundle": Base64::encode_string(&file), "reason": reason,
            "effective_ms": asked.as_of.effective_ms, "known_ms": asked.as_of.recorded_ms,
        })
    };
    cases.map(vector).into()
}

/// Returns lists of Brazil, before and after its supervisor has released `silent` from the
/// withholding of `valid`.
fn released_lists(verifier: &Verifier) -> Vec<Value> {
    let mut world = joined();
    record(&mut world, &decision("valid", true, 22).extended_to(operator("silent")));
    world.close();
    let extended_ms = world.now_ms();
    decide(&mut world, "silent", false, 22);
    let names = ["valid", "silent"];
    let cases = [(extended_ms - 1, ["withheld"; 2]), (world.now_ms(), ["withheld", "due"])];
    let vector = |(recorded_ms, reasons): (u64, [&str; 2])| {
        let rows = names.map(|name| {
            let mut row = ListRow::default();
            row.subjects = vec![ListSubject::new(operator(name), None)];
            row
        });
        let keys = "h/valid i/valid h/silent i/silent".split(' ').map(key);
        let with = |arrangements| bundle(&world, keys.clone().chain([arrangements]));
        let listed = with(StateKey::new(AEO).component(aeo::MRA).unwrap());
        let as_of = AsOf { effective_ms: day(40), recorded_ms };
        let open = arrangements().into_iter().find(|it| it.id == "open");
        let benefits = names.map(|name| {
            let mut asked = question(name, "known=40 effective=40 party=br-rfb");
            asked.as_of = as_of;
            ProvenOperators::read(&listed, AEO).decide(open.as_ref(), &asked).reason_name()
        });
        let proof = Base64::encode_string(&with(key("m/open")).encode());
        let mut list = ListProof::new(Inquiry::new("br-rfb".into(), as_of));
        list.push(rows.into(), listed);
        let proven = list.verify(verifier, AEO, None).unwrap().rows;
        assert_eq!([benefits, [proven[0].reason, proven[1].reason]], [reasons; 2]);
        json!({
            "file": Base64::encode_string(&list.encode()), "bundle": proof, "reasons": reasons,
            "tags": names.map(|it| operator(it).to_hex()),
            "effective_ms": as_of.effective_ms, "known_ms": recorded_ms,
        })
    };
    cases.map(vector).into()
}

#[test]
fn an_alias_does_not_make_a_withheld_identifier_eligible() {
    let world = joined();
    let read =
        |listings: &str| ProvenOperators::read(&bundle(&world, listings.split(' ').map(key)), AEO);
    let open = arrangements().into_iter().find(|it| it.id == "open");
    let all = read("h/valid i/valid h/silent i/silent");
    for name in ["valid", "silent"] {
        for (known, reason) in
            [(38, if name == "valid" { "withheld" } else { "due" }), (40, "withheld")]
        {
            let asked = question(name, &format!("known={known} effective=38 party=br-rfb"));
            assert_eq!(all.decide(open.as_ref(), &asked).reason_name(), reason, "{name} {known}");
            let reached = all.authorizations(asked.tag, Some("br-rfb"), asked.as_of);
            let verdict = Inquiry::new("br-rfb".into(), asked.as_of).verdict(
                &reached,
                open.as_slice(),
                all.removals(),
            );
            assert_eq!(verdict.unwrap().reason(), reason, "{name} {known}");
        }
    }
}

#[test]
fn every_kind_of_proof_shows_a_withholding_at_its_party_alone() {
    let world = world();
    let trust = Trust::in_genesis(&world.genesis);
    let verifier = Verifier::new(trust.clone());
    assert_golden(
        "withholding.json",
        &json!({
            "trust": trusted(&trust), "proofs": bundles(&world),
            "answers": answers(&world, &verifier), "list": list(&world, &verifier),
            "joined": joined_proofs(), "released": released_lists(&verifier),
        }),
    );
}
