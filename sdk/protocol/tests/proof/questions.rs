//! Proofs with a question or with the issuers' details: `schemas/vectors/question.json`, which the
//! other verifiers must reproduce.

use base64ct::{Base64, Encoding};
use precinto_protocol::{
    aeo::{self, AeoType, AsOf, PublicIdentifier, Scheme, SupplyChainRole, verdict::Inquiry},
    cbor,
    commitment::{self, Disclosure, Field, RecordType, Secret},
    hash::Hash,
    proof::{
        Claim, ProofBundle, RecordValue, Trust, Verifier,
        list::{ListProof, ListRow, ListSubject, Tie},
        question::{Named, ProofFile, Subject},
    },
    records::{DetailFacts, RECORD, RecordId, Version, WithdrawalReason},
    state::StateKey,
};
use serde_json::{Value, json};

use crate::{
    benefits::{self, day, key},
    golden::assert_golden,
    vectors::trusted,
    world::{AEO, World, of_operator, operator},
};

const KEY: [u8; 32] = [7; 32];
const DETAILS: u32 = 6;
const RUT: &str = "217770250014";
const NAME: &str = "Lanas <b>del</b> Este S.A.";

fn contract(name: &str) -> Option<u32> {
    [("aeo", AEO), ("aeo-details", DETAILS)].into_iter().find(|it| it.0 == name).map(|it| it.1)
}

fn tag() -> Hash {
    aeo::lookup_tag(&KEY, Scheme::UyRut, RUT)
}

fn rut(value: &str) -> PublicIdentifier {
    PublicIdentifier { scheme: "uy-rut".into(), value: value.into() }
}

fn record() -> commitment::Record {
    let fields = [
        ("/addresses/0/city", "Montevideo"),
        ("/identifiers/0/scheme", "duns"),
        ("/identifiers/0/value", "150000011"),
        ("/identifiers/1/scheme", "uy-rut"),
        ("/identifiers/1/value", "21.777025/0014"),
        ("/names/0/name", NAME),
        ("/number", "UY-RUT"),
    ];
    let field = |(pointer, text): (&str, &str)| Field {
        pointer: pointer.into(),
        value: commitment::Value::Text(text.into()),
    };
    commitment::Record::new(RecordType::Aeo, Hash([5; 32]), fields.map(field).into()).unwrap()
}

fn disclosure(secret: u8) -> Disclosure {
    record().disclose(&Secret::new([secret; 32]), &["/identifiers/1", "/names"]).unwrap()
}

fn details_key(id: u8) -> StateKey {
    let parts: [&[u8]; 3] = [RECORD, b"uy-dna", &[id; 16]];
    parts.iter().fold(StateKey::new(DETAILS), |key, it| key.component(it).unwrap())
}

/// The world of the benefits, with the operator `UY-RUT`, its record (1), and a withdrawn record
/// (2).
fn world() -> World {
    let mut world = benefits::world();
    world.certify_with("rut", |it| it.operator = tag());
    for (id, withdrawn) in [(1, None), (2, Some(WithdrawalReason::Mistake))] {
        let version = Version {
            member: "uy-dna".into(),
            id: RecordId([id; 16]),
            number: 1,
            commitment: disclosure(id).commitment().unwrap(),
            schema: record().schema(),
            tags: Vec::new(),
            facts: DetailFacts { number: "UY-RUT".into() },
            endorsed_by: Vec::new(),
            recorded_ms: world.now_ms(),
            withdrawn,
            approved_by: None,
        };
        world.state.insert(details_key(id), RecordValue::Plain(cbor::encode(&version).into()));
    }
    world.close();
    world
}

fn bundle(world: &World, keys: Vec<StateKey>) -> ProofBundle {
    world.bundle(&[1, 2, 3], keys.into_iter().map(|it| Claim::Listing(world.listing(it))).collect())
}

fn of_tag(tag: Hash, more: &[StateKey]) -> Vec<StateKey> {
    [&[aeo::HISTORY, aeo::ALIAS].map(|it| of_operator(it, &tag)), more].concat()
}

/// Returns each file with its name, and the expected reason, number, tie and name without the
/// lookup key.
fn files(world: &World) -> Vec<(&'static str, ProofFile, String)> {
    let now = world.now_ms();
    let mra = benefits::arrangements()[0].id.clone();
    let of_mra = [key(&format!("m/{mra}"))];
    let file = |subject, effective_ms, keys, details| {
        ProofFile::new(
            subject,
            AsOf { effective_ms, recorded_ms: u64::MAX },
            bundle(world, keys),
            details,
        )
    };
    let status = |tag, value| Subject::Operator {
        operator: Named::new(tag, rut(value)),
        party: "br-rfb".into(),
    };
    let benefit = |tag, role| Subject::Benefit {
        operator: Named::new(tag, rut(RUT)),
        party: "br-rfb".into(),
        issuer: "uy-dna".into(),
        mra: mra.clone(),
        aeo_type: AeoType::S,
        role,
    };
    let number =
        |number: &str| Subject::Authorization { issuer: "uy-dna".into(), number: number.into() };
    let suspended = operator("suspended");
    let exporter = SupplyChainRole::Exporter;
    let own = [details_key(1)];
    let detailed = || file(status(tag(), RUT), now, of_tag(tag(), &own), vec![disclosure(1)]);
    let mut early = file(number("UY-RUT"), now, of_tag(tag(), &[]), vec![]);
    early.question.as_mut().unwrap().as_of.recorded_ms = day(1);
    vec![
        (
            "a status with the issuer's details",
            detailed(),
            format!("valid UY-RUT issuer-record {NAME}"),
        ),
        ("the same without them", detailed().without_details(), "valid UY-RUT".into()),
        (
            "another identifier than the record lists",
            file(status(tag(), "214033020011"), now, of_tag(tag(), &own), vec![disclosure(1)]),
            format!("valid UY-RUT {NAME}"),
        ),
        (
            "an operator without an authorization",
            file(status(Hash([1; 32]), RUT), now, of_tag(Hash([1; 32]), &[]), vec![]),
            "no-authorization".into(),
        ),
        (
            "an operator that the bundle omits",
            file(status(tag(), RUT), now, of_tag(suspended, &[]), vec![]),
            "unproven".into(),
        ),
        (
            "a number now",
            file(number("UY-SUSPENDED"), now, of_tag(suspended, &[]), vec![]),
            "suspended UY-SUSPENDED number".into(),
        ),
        (
            "the same number before its suspension",
            file(number("UY-SUSPENDED"), day(3), of_tag(suspended, &[]), vec![]),
            "valid UY-SUSPENDED number".into(),
        ),
        ("a number before it was recorded", early, "no-authorization".into()),
        (
            "a number that the bundle omits",
            file(number("UY-VALID"), now, of_tag(suspended, &[]), vec![]),
            "unproven".into(),
        ),
        (
            "a benefit",
            file(benefit(tag(), exporter), now, of_tag(tag(), &of_mra), vec![]),
            "due UY-RUT".into(),
        ),
        (
            "a benefit in another role",
            file(benefit(tag(), SupplyChainRole::Broker), now, of_tag(tag(), &of_mra), vec![]),
            "role-not-recognized UY-RUT".into(),
        ),
        (
            "a benefit of a suspended operator",
            file(benefit(suspended, exporter), now, of_tag(suspended, &of_mra), vec![]),
            "suspended UY-SUSPENDED".into(),
        ),
        (
            "a benefit without its arrangement",
            file(benefit(tag(), exporter), now, of_tag(tag(), &[]), vec![]),
            "unproven".into(),
        ),
        (
            "a refusal without the operator's listings",
            file(benefit(tag(), exporter), now, of_mra.to_vec(), vec![]),
            "unproven".into(),
        ),
    ]
}

#[test]
fn a_file_gives_the_answer_to_its_question() {
    let world = world();
    let trust = Trust::in_genesis(&world.genesis);
    let verifier = Verifier::new(trust.clone());
    let all = files(&world);
    let mut accepted = Vec::new();
    for (name, file, expected) in &all {
        let bytes = file.encode();
        assert_eq!(ProofFile::decode(&bytes).as_ref(), Ok(file));
        assert!(ProofBundle::decode(&bytes).unwrap().verify(&trust).is_ok());
        let answer = file.verify(&verifier, contract, None).unwrap();
        let deciding = answer.authorization.as_ref().map(|it| &it.authorization);
        let holder =
            deciding.and_then(|it| answer.details.holder(&it.member, &it.number)?.name.as_deref());
        let number = deciding.map(|it| &*it.number);
        let tie = answer.tie.map(Tie::name);
        assert_eq!(
            Vec::from_iter([answer.reason, number, tie, holder].into_iter().flatten()).join(" "),
            *expected,
            "{name}"
        );
        let with_key = file
            .verify(&verifier, contract, Some(&KEY))
            .map_or(Some("refused"), |it| it.tie.map(Tie::name));
        accepted.push(json!({
            "name": name, "file": Base64::encode_string(&bytes), "yes": answer.is_yes(), "reason": answer.reason,
            "number": number, "tie": tie, "holder": holder, "tie_with_key": with_key,
        }));
    }

    let changed = |change: &dyn Fn(&mut ProofFile)| {
        let mut file = all[0].1.clone();
        change(&mut file);
        file.encode()
    };
    let mut published = world.clone();
    published.certify_with("published", |it| it.terms.identifier = Some(rut("214033020011")));
    let contradicted = changed(&|it| {
        let operator = Named::new(operator("published"), rut(RUT));
        it.bundle = bundle(&published, of_tag(operator.tag, &[]));
        it.details = vec![];
        it.question.as_mut().unwrap().subject =
            Subject::Operator { operator, party: "br-rfb".into() };
        it.question.as_mut().unwrap().as_of.recorded_ms = published.now_ms();
    });
    let refused = [
        ("another identifier than the authorization publishes", contradicted),
        (
            "a changed name",
            changed(&|it| {
                it.details[0].fields[2].field.value = commitment::Value::Text("Otra S.A.".into())
            }),
        ),
        (
            "details without their listing",
            changed(&|it| it.bundle = it.clone().without_details().bundle),
        ),
        (
            "details of a withdrawn record",
            changed(&|it| {
                (it.bundle, it.details) =
                    (bundle(&world, of_tag(tag(), &[details_key(2)])), vec![disclosure(2)])
            }),
        ),
        (
            "a recorded time after the proof",
            changed(&|it| it.question.as_mut().unwrap().as_of.recorded_ms += 1),
        ),
        (
            "an effective time after the year 9999",
            changed(&|it| it.question.as_mut().unwrap().as_of.effective_ms = 1 << 50),
        ),
    ];
    let refused = refused.map(|(name, bytes)| {
        assert!(
            ProofFile::decode(&bytes)
                .map_or(true, |it| it.verify(&verifier, contract, None).is_err()),
            "{name}"
        );
        json!({ "name": name, "file": Base64::encode_string(&bytes) })
    });

    let mut trust = trusted(&trust);
    trust["contracts"]["aeo-details"] = DETAILS.into();
    let key = hex::encode(KEY);
    let list = list(&world, &verifier);
    assert_golden(
        "question.json",
        &json!({ "trust": trust, "lookup_key": key, "accepted": accepted, "refused": refused, "list": list }),
    );
}

/// Returns the vector of a list with details.
fn list(world: &World, verifier: &Verifier) -> Value {
    let row = |entry: &str| {
        let mut row = ListRow::default();
        row.entry = entry.into();
        row.matched = "other-identifier".into();
        row.subjects = vec![ListSubject::new(tag(), None)];
        row
    };
    let now = world.now_ms();
    let mut list =
        ListProof::new(Inquiry::new("br-rfb".into(), AsOf { effective_ms: now, recorded_ms: now }));
    // The record lists the DUNS number too, but does not disclose it.
    let rows = ["RUT 217770250014", "150000011", "Lanas del Este"].map(row).into();
    list.push_with_details(
        rows,
        bundle(
            world,
            of_tag(tag(), &[StateKey::new(AEO).component(aeo::MRA).unwrap(), details_key(1)]),
        ),
        vec![disclosure(1)],
    );
    let bytes = list.encode();
    let rows = ListProof::decode(&bytes)
        .unwrap()
        .verify_with_details(verifier, AEO, Some(DETAILS), None)
        .unwrap()
        .rows;
    assert_eq!(Vec::from_iter(rows.iter().map(|it| it.tie)), [Some(Tie::IssuerRecord), None, None]);
    assert!(rows.iter().all(|it| it.is_due() && it.name.as_deref() == Some(NAME)));
    let rows: Vec<_> = rows
        .iter()
        .map(|it| json!({ "reason": it.reason, "tie": it.tie.map(Tie::name), "holder": it.name }))
        .collect();
    json!({ "file": Base64::encode_string(&bytes), "rows": rows })
}

#[test]
fn a_disclosure_narrows_to_any_of_its_fields() {
    let record = record();
    let secret = Secret::new([1; 32]);
    let among = |mask: usize| {
        let chosen: Vec<_> = record
            .fields()
            .iter()
            .enumerate()
            .filter(|it| mask >> it.0 & 1 == 1)
            .map(|it| it.1.clone())
            .collect();
        move |it: &Field| chosen.contains(it)
    };
    for (wide, narrow) in
        (1..128).step_by(3).flat_map(|wide| (0..128).step_by(5).map(move |it| (wide, it & wide)))
    {
        let expected = (narrow > 0).then(|| record.show(&secret, among(narrow)));
        assert_eq!(record.show(&secret, among(wide)).narrowed(among(narrow)), expected);
    }
    let mut empty = record.show(&secret, among(1));
    empty.fields.clear();
    assert_eq!(empty.narrowed(|_| true), None);
}
