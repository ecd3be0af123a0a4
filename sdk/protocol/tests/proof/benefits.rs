//! Eligibility from proofs: `schemas/vectors/benefit.json`, which the other verifiers must
//! reproduce.

use std::collections::BTreeSet;

use base64ct::{Base64, Encoding};
use precinto_protocol::{
    aeo::{
        self, Action, AeoStatus,
        AeoType::{C, S},
        Alias, AliasMode, AsOf, BenefitReason, DAY_MS, Date, Mra, MraTerms, PairActivation, Period,
        SupplyChainRole::{Broker, Exporter, Importer},
        eligibility::{Eligibility, Question},
        mra::{Acceptance, Departure},
        proven::ProvenOperators,
    },
    cbor,
    proof::{Claim, RecordValue, Trust},
    state::StateKey,
};
use serde_json::{Value, json};

use crate::{
    golden::assert_golden,
    vectors::trusted,
    world::{AEO, START_MS, World, of_operator, operator},
};

/// The listings of each proof, with questions and their reasons. A question's times are days from
/// the start; without one, the time is that of the proof (day 30).
#[rustfmt::skip]
const CASES: &[(&str, &[(&str, &str)])] = &[
    ("h/valid i/valid m/south", &[
        ("", "due"),
        ("known=14", "unknown-mra"),
        ("known=15", "mra-not-accepted"),
        ("party=mx-anam", "member-not-party"),
        ("issuer=mx-anam", "partner-not-party"),
        ("party=ar-arca", "mra-not-accepted"),
        ("party=uy-dna", "unknown-operator"),
        ("party=br-rfb issuer=cl-sna", "unknown-operator"),
        // The arrangement is effective from day 2, and was accepted on days 15 and 16.
        ("effective=1", "mra-not-yet-in-force"),
        ("effective=2 party=br-rfb", "due"),
        ("effective=4 party=cl-sna", "mra-not-yet-in-force"),
        ("effective=5 party=cl-sna", "due"),
        ("effective=24 party=pe-sunat", "due"),
        ("effective=25 party=pe-sunat", "mra-ended"),
        ("effective=25 known=19 party=pe-sunat", "due"),
        // cl-sna accepted after pe-sunat had left.
        ("effective=10 party=cl-sna issuer=pe-sunat", "mra-not-accepted"),
        ("effective=100", "due"),
        ("effective=101", "mra-ended"),
        ("type=AEOC", "type-not-recognized"),
        ("role=broker", "role-not-recognized"),
        ("role=importer", "role-not-held"),
    ]),
    ("h/silent i/silent m/south", &[("", "no-consent")]),
    ("h/silent i/silent m/open", &[("", "due"), ("type=AEOC", "type-not-held")]),
    ("h/valid i/valid m/absent", &[("", "unknown-mra")]),
    ("h/nobody i/nobody m/open", &[("", "unknown-operator")]),
    ("h/revoked i/revoked m/open", &[("", "revoked"), ("effective=3", "due")]),
    ("h/suspended i/suspended m/open", &[("", "suspended")]),
    ("h/another i/another m/open", &[("", "withdrawn")]),
    ("h/annulled i/annulled m/open", &[("", "annulled")]),
    ("h/brief i/brief m/open", &[("", "expired"), ("effective=9", "not-yet-valid"), ("effective=10", "due")]),
    // These terms take effect on day 10, later than the arrangements.
    ("h/broker i/broker m/open", &[
        ("", "role-not-recognized"),
        ("effective=9", "role-not-recognized"),
        ("role=broker", "role-not-recognized"),
    ]),
    ("h/broker i/broker m/south", &[("", "type-not-recognized"), ("type=AEOC", "type-not-recognized")]),
    ("h/alias i/alias h/valid h/silent m/south", &[
        ("", "no-consent"),
        ("known=17", "unknown-operator"),
        ("known=18 party=br-rfb", "due"),
        ("known=18 party=pe-sunat", "unknown-operator"),
        ("known=20", "no-consent"),
    ]),
    // Listings were added or omitted.
    ("h/silent i/silent h/valid i/valid m/south", &[("", "no-consent")]),
    ("h/alias i/alias m/south", &[("", "unknown-operator")]),
    ("h/silent m/south", &[("", "no-consent")]),
];

pub(crate) fn day(number: u64) -> u64 {
    START_MS + number * DAY_MS
}

pub(crate) fn key(listing: &str) -> StateKey {
    let (kind, name) = listing.split_once('/').unwrap();
    match kind.as_bytes() {
        aeo::MRA => {
            StateKey::new(AEO).component(aeo::MRA).unwrap().component(name.as_bytes()).unwrap()
        }
        kind => of_operator(kind, &operator(name)),
    }
}

pub(crate) fn arrangements() -> [Mra; 2] {
    let date = |number| Date::of_ms(day(number));
    let accepted = [("uy-dna", 15), ("br-rfb", 16), ("pe-sunat", 16), ("cl-sna", 26)];
    let south = Mra {
        id: "south".into(),
        terms: MraTerms {
            parties: ["ar-arca", "br-rfb", "cl-sna", "pe-sunat", "uy-dna"].map(Into::into).into(),
            types: vec![S],
            roles: vec![Importer, Exporter],
            needs_consent: true,
            valid_from: date(2),
            valid_until: Some(date(100)),
            activations: vec![PairActivation {
                a: "cl-sna".into(),
                b: "uy-dna".into(),
                from: date(5),
            }],
            text: Some(operator("legal text")),
        },
        proposed_by: "uy-dna".into(),
        acceptances: accepted
            .map(|(member, on)| Acceptance { member: member.into(), accepted_ms: day(on) })
            .into(),
        departures: vec![Departure {
            member: "pe-sunat".into(),
            effective_ms: day(25),
            recorded_ms: day(20),
        }],
    };
    let terms = MraTerms {
        parties: vec!["br-rfb".into(), "uy-dna".into()],
        types: vec![C, S],
        needs_consent: false,
        valid_until: None,
        activations: vec![],
        text: None,
        ..south.terms.clone()
    };
    let acceptances = south.acceptances[..2].to_vec();
    [Mra { id: "open".into(), terms, acceptances, departures: vec![], ..south.clone() }, south]
}

pub(crate) fn world() -> World {
    let mut world = World::with_operators();
    world.change("another", Action::Withdraw, AeoStatus::Withdrawn);
    world.certify("annulled");
    world.change("annulled", Action::Annul, AeoStatus::Annulled);
    world.certify_with("silent", |it| it.terms.consent = false);
    world.certify_with("brief", |it| {
        it.valid_from = Date::of_ms(day(10));
        it.effective_ms = day(10);
        it.terms_ms = day(10);
        it.terms.valid_until = Some(Date::of_ms(day(20)));
        it.terms.types = vec![C, S];
        it.terms.roles = vec![Importer, Exporter, Broker];
    });
    world.certify_with("broker", |it| {
        it.valid_from = Date::of_ms(day(10));
        it.effective_ms = day(10);
        it.terms_ms = day(10);
        it.terms.types = vec![C];
        it.terms.roles = vec![Broker];
    });
    for mra in arrangements() {
        let value = RecordValue::Plain(cbor::encode(&mra).into());
        world.state.insert(key(&format!("m/{}", mra.id)), value);
    }
    for (member, target, mode, from, until) in [
        ("br-rfb", "valid", AliasMode::Receiver, 18, Some(20)),
        ("uy-dna", "silent", AliasMode::Common, 19, None),
        // These aliases resolve to no authorization of uy-dna, for any party.
        ("cl-sna", "valid", AliasMode::Sender, 1, None),
        ("mx-anam", "brief", AliasMode::Receiver, 1, None),
    ] {
        let alias = operator("alias");
        let operator = operator(target);
        let periods = vec![Period { from_ms: day(from), until_ms: until.map(day), mode }];
        let value =
            Alias { alias, operator, member: member.into(), mode, identifier: None, periods };
        let key = key("i/alias").component(member.as_bytes()).unwrap();
        let value = RecordValue::Plain(cbor::encode(&value).into());
        world.state.insert(key.component(operator.as_bytes()).unwrap(), value);
    }
    while world.now_ms() < day(30) {
        world.close();
    }
    world
}

pub(crate) fn question(name: &str, text: &str) -> Question {
    let field = |prefix: &str| text.split(' ').find_map(|it| it.strip_prefix(prefix));
    let time = |prefix: &str| day(field(prefix).map_or(30, |it| it.parse().unwrap()));
    let as_of = AsOf { effective_ms: time("effective="), recorded_ms: time("known=") };
    let mut question = Question::new(operator(name), as_of);
    question.party = field("party=").map(Into::into);
    question.issuer = field("issuer=").map(Into::into);
    question.role = field("role=").map(|it| it.parse().unwrap());
    question.aeo_type = field("type=").map(|it| it.parse().unwrap());
    question
}

/// Party, issuer, number, reason, since, types and roles, separated by commas.
pub(crate) fn row(it: &Eligibility) -> String {
    let number = it.authorization.as_ref().map_or("", |it| &it.authorization.number);
    let since = it.answer.since_ms.map(|it| it.to_string()).unwrap_or_default();
    let types = it.types.iter().map(|it| it.name()).collect::<Vec<_>>().join("+");
    let roles = it.roles.iter().map(|it| it.name()).collect::<Vec<_>>().join("+");
    let party = &it.query.member;
    let issuer = &it.query.partner;
    let reason = it.answer.reason_name();
    format!("{party},{issuer},{number},{reason},{since},{types},{roles}")
}

#[test]
fn a_refusal_of_the_authorizations_own_type_or_role_is_no_older_than_its_terms() {
    let world = world();
    let arrangements = arrangements();
    let since = |mra: &str, asked: &str| {
        let listings = ["h/broker", "i/broker", mra];
        let claims = listings.map(|it| Claim::Listing(world.listing(key(it))));
        let proven = ProvenOperators::read(&world.bundle(&[1, 2, 3], claims.into()), AEO);
        let question = question("broker", &format!("party=br-rfb {asked}"));
        let mra = arrangements.iter().find(|it| it.id == mra[2..]);
        proven.decide(mra, &question).results[0].answer.since_ms
    };
    assert_eq!([since("m/open", ""), since("m/south", "")], [Some(day(10)); 2]);
    assert_eq!(since("m/open", "effective=9"), None);
    // If the query names the type or role, the refusal dates from the start of the arrangement.
    assert_eq!([since("m/open", "role=broker"), since("m/south", "type=AEOC")], [Some(day(2)); 2]);
}

#[test]
fn proofs_decide_benefits_with_every_reason() {
    let world = world();
    let arrangements = arrangements();
    let mut proofs = Vec::<Value>::new();
    let mut reasons = BTreeSet::new();
    for (index, (listings, cases)) in CASES.iter().enumerate() {
        let claims = listings.split(' ').map(|it| Claim::Listing(world.listing(key(it))));
        let bundle = world.bundle(&[1, 2, 3], claims.collect());
        let proven = ProvenOperators::read(&bundle, AEO);
        let name = listings.split([' ', '/']).nth(1).unwrap();
        let mra = arrangements.iter().find(|it| listings.ends_with(&it.id));
        let mut questions = Vec::new();
        for (text, reason) in *cases {
            let asked = question(name, text);
            let decision = proven.decide(mra, &asked);
            assert_eq!(decision.reason.name(), *reason, "{listings}: {text}");
            assert_eq!(decision.complete, index < CASES.len() - 2, "{listings}");
            reasons.insert(decision.reason);
            questions.push(json!({
                "effective_ms": asked.as_of.effective_ms, "known_ms": asked.as_of.recorded_ms,
                "party": asked.party, "issuer": asked.issuer,
                "role": asked.role.map(|it| it.name()), "type": asked.aeo_type.map(|it| it.name()),
                "reason": reason, "complete": decision.complete,
                "results": decision.results.iter().map(row).collect::<Vec<_>>(),
            }));
        }
        proofs.push(json!({
            "name": listings, "bundle": Base64::encode_string(&bundle.encode()),
            "identifiers": proven.identifiers().iter().map(|it| it.to_hex()).collect::<Vec<_>>(),
            "tag": operator(name).to_hex(), "questions": questions,
        }));
    }
    assert_eq!(reasons.len(), BenefitReason::ALL.len());
    let trust = trusted(&Trust::in_genesis(&world.genesis));
    assert_golden("benefit.json", &json!({ "trust": trust, "proofs": proofs }));
}

#[test]
fn the_proof_of_a_corrected_first_day_has_a_version_that_earlier_verifiers_refuse() {
    use precinto_protocol::{
        aeo::{ReasonClass, Transition},
        outcome::Outcome,
        proof::ProofBundle,
    };
    let mut world = World::new();
    world.certify("typo");
    for label in ["precinto/proof/1", "precinto/proof/2"] {
        let bundle = world.bundle(&[1, 2, 3], vec![world.operator("typo")]);
        let file = bundle.encode();
        assert_eq!(
            (&file[2..18], &ProofBundle::decode(&file).unwrap()),
            (label.as_bytes(), &bundle)
        );
        let record = &bundle.listings().next().unwrap().records()[0];
        let RecordValue::Log(entries) = &record.value else { panic!("{record:?}") };
        let grant: Transition = cbor::decode(&entries[0].payload).unwrap();
        let correction =
            Transition { action: Action::Amend, class: Some(ReasonClass::Correction), ..grant };
        let transaction = world.execute(aeo::CONTRACT, "amend", Outcome::Committed);
        world.log_append(crate::world::history("typo"), transaction, cbor::encode(&correction));
        world.close();
    }
}
