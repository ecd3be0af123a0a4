//! Proofs of checked lists: `schemas/vectors/list.json`, which the other verifiers must reproduce.

use std::collections::BTreeSet;

use base64ct::{Base64, Encoding};
use precinto_protocol::{
    aeo::{
        self, AeoStatus, AeoType, Alias, AsOf, Authorization, Date, PublicIdentifier,
        SupplyChainRole, verdict::Inquiry,
    },
    cbor,
    genesis::Genesis,
    hash::Hash,
    proof::{
        ChainError, Claim, ProofBundle, ProofError, RecordValue, Trust, Verifier,
        list::{
            ListProof, ListRow, ListSubject, MAX_LIST_ROWS, ProvenList, ProvenRow, Tie, WRONG_TAG,
            spells,
        },
    },
    registry::RegistryKey,
    state::StateKey,
};
use serde_json::{Value, json};

use crate::{
    benefits::{self, day, key},
    former,
    golden::assert_golden,
    vectors::trusted,
    world::{AEO, World, genesis, of_operator, operator},
};

const KEY: [u8; 32] = [7; 32];
const RUT: &str = "uy-rut 217770250014";

/// A test row, with these elements:
/// 1. The entry.
/// 2. The kind of match.
/// 3. The subjects (test operators or identifiers), optionally followed by `=` and the value of
///    `only`.
/// 4. The expected reason, number, tie, and tie without the lookup key.
type Case = (&'static str, &'static str, &'static str, &'static str);

/// Rows about the ledger of day 30.
#[rustfmt::skip]
const EARLY: &[Case] = &[
    ("uy / valid", "number", "valid=uy-dna UY-VALID", "due UY-VALID number number"),
    ("UY-SUSPENDED", "number", "suspended=uy-dna UY-SUSPENDED", "suspended UY-SUSPENDED number number"),
    ("Lanas del Este S.A.", "name", "brief", "expired UY-BRIEF"),
    ("Through an alias", "name", "alias", "due UY-SILENT"),
    ("Lanaz \u{1b}[2J\u{202e}", "similar", "", "not-identified"),
];

#[rustfmt::skip]
const LATE: &[Case] = &[
    ("RUT 21.777025.0014", "identifier", RUT, "due UY-RUT lookup-key"),
    ("15-000-0011", "identifier", "duns 150000011", "due UY-DUNS lookup-key published"),
    ("214033020011", "identifier", "uy-rut 214033020011,tin UY214033020011", "due UY-TIN lookup-key"),
    ("76086428-5", "none", "cl-rut 760864285", "no-authorization"),
    ("Own", "name", "own", "own-authorization BR-OWN"),
    ("Far", "name", "far", "no-arrangement MX-FAR"),
    ("A covered authorization comes first", "name", "covered", "suspended UY-COVERED"),
    ("Then a valid one", "name", "uncovered", "own-authorization BR-UNCOVERED"),
    ("Then the latest", "name", "renewed", "revoked UY-A"),
];

/// Rows that the file's holder has altered. Their tags still match their identifiers.
#[rustfmt::skip]
const FORGED: &[Case] = &[
    ("214033020011", "identifier", RUT, "due UY-RUT"),
    ("9150000011", "identifier", "duns 150000011", "due UY-DUNS"),
    ("214033020011", "identifier", "uy-rut 214033020011,valid", "due UY-VALID"),
    ("UY-SUSPENDED", "number", "valid=uy-dna UY-VALID", "due UY-VALID"),
    ("UY-SUSPENDED", "number", "valid=uy-dna UY-SUSPENDED", "no-authorization"),
    ("UY-SUSPENDED", "number", "valid", "due UY-VALID"),
    ("217770250014", "identifier", "uy-rut 217770250014=cl-sna CL-IMPOSTOR", "due CL-IMPOSTOR"),
];

#[rustfmt::skip]
const SPELLINGS: &[(&str, &str, bool)] = &[
    ("UY RUT Nº 21.777025.0014", RUT, true),
    ("UY RUT Nº 21.777025.0014", "tin UY217770250014", true),
    ("tin: uy217770250014", RUT, true),
    ("\u{200f}٢١٧٧٧٠٢٥٠٠١٤\u{a0}", RUT, true),
    ("076.086.428\u{2013}5", "cl-rut 760864285", true),
    ("CNPJ 191", "br-cnpj 00000000000191", true),
    ("mx ñ&a-010101-ab1", "mx-rfc Ñ&A010101AB1", true),
    ("EORI de 1234567", "eori DE1234567", true),
    ("150 000 011", "duns 150000011", true),
    ("UY RUT Nº 21.777025.0014", "cl-rut 770250014", false),
    ("UY RUT Nº 21.777025.0014", "bo-nit 217770250014", false),
    ("2177702500145", RUT, false),
    ("Curtiembre 217770250014", RUT, false),
    ("217770250014 公司", RUT, false),
    ("\u{202e}217770250014", RUT, false),
    ("RUT RUT RUT RUT RUT RUT RUT RUT RUT 217770250014", RUT, false),
    ("NO150000011", "duns 150000011", false),
    ("0150000011", "duns 150000011", false),
    ("1234567", "tin DE1234567", false),
    ("AEOSG123", "aeo SG123", false),
    ("76.777.128", "cl-rut 76777128", false),
    ("76777128-", "cl-rut 76777128", false),
    ("1027770011,0", "bo-nit 10277700110", false),
    ("RUT", "cl-rut 00", false),
    ("123", "xx-new 123", false),
];

fn identifier(text: &str) -> Option<PublicIdentifier> {
    let (scheme, value) = text.split_once(' ')?;
    Some(PublicIdentifier { scheme: scheme.into(), value: value.into() })
}

fn tag(subject: &str) -> Hash {
    match identifier(subject) {
        Some(it) => aeo::lookup_tag(&KEY, it.scheme.parse().unwrap(), &it.value),
        None => operator(subject),
    }
}

fn world() -> World {
    type Adjust = fn(&mut Authorization);
    #[rustfmt::skip]
    let grants: [(&str, &str, &str, Adjust); 13] = [
        (RUT, "uy-dna", "UY-RUT", |_| ()),
        // Another member publishes a false identifier under the same tag.
        (RUT, "cl-sna", "CL-IMPOSTOR", |it| it.terms.identifier = identifier("duns 150000099")),
        ("duns 150000011", "uy-dna", "UY-DUNS", |it| it.terms.identifier = identifier("duns 150000011")),
        ("uy-rut 214033020011", "uy-dna", "UY-NATIONAL", |it| it.status = AeoStatus::Revoked),
        ("tin UY214033020011", "uy-dna", "UY-TIN", |_| ()),
        ("own", "br-rfb", "BR-OWN", |_| ()),
        ("far", "mx-anam", "MX-FAR", |_| ()),
        ("covered", "uy-dna", "UY-COVERED", |it| it.status = AeoStatus::Suspended),
        ("covered", "br-rfb", "BR-COVERED", |_| ()),
        ("uncovered", "br-rfb", "BR-UNCOVERED", |_| ()),
        ("uncovered", "uy-dna", "UY-UNCOVERED", |it| {
            it.status = AeoStatus::Suspended;
            it.terms.roles = vec![SupplyChainRole::Broker];
        }),
        ("renewed", "uy-dna", "UY-A", |it| (it.status, it.valid_from) = (AeoStatus::Revoked, Date::of_ms(day(1)))),
        ("renewed", "uy-dna", "UY-B", |it| it.status = AeoStatus::Revoked),
    ];
    let mut world = benefits::world();
    for (subject, member, number, adjust) in grants {
        world.certify_with(number, |it| {
            it.operator = tag(subject);
            it.member = member.into();
            it.number = number.into();
            adjust(it);
        });
    }
    world
}

fn row(&(entry, matched, subjects, _): &Case) -> ListRow {
    let (subjects, only) = subjects.split_once('=').unwrap_or((subjects, ""));
    let subjects = subjects.split(',').filter(|it| !it.is_empty());
    let mut row = ListRow::default();
    row.entry = entry.into();
    row.matched = matched.into();
    row.subjects = subjects.map(|it| ListSubject::new(tag(it), identifier(it))).collect();
    row.only = only.split_once(' ').map(|(member, number)| (member.into(), number.into()));
    row
}

fn arrangements() -> StateKey {
    StateKey::new(AEO).component(aeo::MRA).unwrap()
}

/// Returns the bundle that a node creates for these rows.
fn bundle(world: &World, rows: &[ListRow]) -> ProofBundle {
    let mut keys = BTreeSet::from([arrangements()]);
    for subject in rows.iter().flat_map(|it| &it.subjects) {
        let aliases = of_operator(aeo::ALIAS, &subject.tag);
        for record in world.listing(aliases.clone()).records() {
            let RecordValue::Plain(value) = &record.value else { panic!("no alias") };
            keys.insert(of_operator(aeo::HISTORY, &cbor::decode::<Alias>(value).unwrap().operator));
        }
        keys.extend([aliases, of_operator(aeo::HISTORY, &subject.tag)]);
    }
    let signers: Vec<u64> = world.nodes.iter().map(|it| it.id).take(3).collect();
    let listing = |keys: &BTreeSet<StateKey>| {
        world.bundle(
            &signers,
            keys.iter().map(|it| Claim::Listing(world.listing(it.clone()))).collect(),
        )
    };
    let named = listing(&keys).named_members().into_iter();
    let absent = named.filter(|id| world.nodes.iter().all(|it| it.member != *id));
    keys.extend(absent.map(|id| RegistryKey::former_member(&id).unwrap()));
    listing(&keys)
}

/// Returns Brazil's list on day 50.
fn list(parts: &[(&World, &[Case])]) -> ListProof {
    let as_of = AsOf { effective_ms: day(50), recorded_ms: day(50) };
    let mut list = ListProof::new(Inquiry::new("br-rfb".into(), as_of));
    for (world, cases) in parts {
        let rows: Vec<_> = cases.iter().map(row).collect();
        list.push(rows.clone(), bundle(world, &rows));
    }
    list
}

fn changed(list: &ListProof, change: impl FnOnce(&mut ListProof)) -> ListProof {
    let mut list = list.clone();
    change(&mut list);
    list
}

fn without(list: &ListProof, prefix: StateKey) -> ListProof {
    let is_kept = |it: &Claim| !matches!(it, Claim::Listing(it) if it.prefix == prefix);
    changed(list, |it| it.parts[0].bundle.claims.retain(is_kept))
}

fn verify(file: &[u8], key: Option<&[u8; 32]>) -> Result<ProvenList, ChainError> {
    ListProof::decode(file)?.verify(&Verifier::new(Trust::in_genesis(&genesis())), AEO, key)
}

/// Checks the results of a file, and returns its vector.
fn accepted(name: &str, list: &ListProof, expected: &[&str]) -> Value {
    let file = list.encode();
    let [keyed, keyless] = [Some(&KEY), None].map(|key| verify(&file, key).unwrap());
    let mut rows = Vec::new();
    let mut found = Vec::new();
    for ((row, result), keyless) in list.rows().zip(&keyed.rows).zip(&keyless.rows) {
        assert_eq!((result.reason, &result.verdict), (keyless.reason, &keyless.verdict), "{name}");
        let deciding = result.verdict.as_ref().map(|it| &it.0.authorization.authorization);
        let [tie, tie_without_key] = [result, keyless].map(|it: &ProvenRow| it.tie.map(Tie::name));
        let words =
            [Some(result.reason), deciding.map(|it| it.number.as_str()), tie, tie_without_key];
        found.push(words.into_iter().flatten().collect::<Vec<_>>().join(" "));
        rows.push(json!({
            "entry": row.entry, "match": row.matched, "proven": result.is_proven(), "reason": result.reason,
            "issuer": deciding.map(|it| &it.member), "number": deciding.map(|it| &it.number),
            "standing": result.verdict.as_ref().map(|it| it.1), "tie": tie, "tie_without_key": tie_without_key,
        }));
    }
    assert_eq!(found, expected, "{name}");
    json!({
        "name": name, "file": Base64::encode_string(&file), "party": list.party,
        "type": list.aeo_type.map(AeoType::name), "role": list.role.map(SupplyChainRole::name),
        "time_ms": list.parts[keyed.earliest].bundle.head.block.time_ms,
        "effective_ms": keyed.as_of.effective_ms, "known_ms": keyed.as_of.recorded_ms, "rows": rows,
    })
}

fn good(world: &World) -> Vec<Value> {
    let results = |cases: &[Case]| cases.iter().map(|it| it.3).collect::<Vec<_>>();
    let whole = list(&[(world, LATE), (&benefits::world(), EARLY)]);
    let whole = accepted("two parts", &whole, &[results(LATE), results(EARLY)].concat());
    assert_eq!(
        [&whole["time_ms"], &whole["known_ms"], &whole["effective_ms"]],
        [day(30), day(30), day(50)]
    );

    let one = |world: &World, case: Case| list(&[(world, &[case])]);
    let [valid, suspended, alias, far] =
        [EARLY[0], EARLY[1], EARLY[3], LATE[5]].map(|it| one(world, it));
    let [issuer_left, party_left] =
        ["uy-dna", "br-rfb"].map(|it| one(&former::without(it, true), EARLY[0]));
    let removal = |member: &str| RegistryKey::former_member(member).unwrap();
    #[rustfmt::skip]
    let single = [
        ("a type", changed(&valid, |it| it.aeo_type = Some(AeoType::C)), "type-not-held UY-VALID number number"),
        ("a role", changed(&valid, |it| it.role = Some(SupplyChainRole::Importer)), "role-not-held UY-VALID number number"),
        ("an earlier day", changed(&suspended, |it| it.as_of.effective_ms = day(3)), "due UY-SUSPENDED number number"),
        ("before the proposals", changed(&valid, |it| it.as_of.recorded_ms = day(14)), "no-arrangement UY-VALID number number"),
        ("an unknown party", changed(&valid, |it| it.party = "xx".into()), "no-arrangement UY-VALID number number"),
        ("the issuer left", issuer_left.clone(), "mra-ended UY-VALID number number"),
        ("without the issuer's removal", without(&issuer_left, removal("uy-dna")), "unproven"),
        ("without the party's removal", without(&party_left, removal("br-rfb")), "unproven"),
        ("without the presence of an issuer", without(&far, removal("mx-anam")), "unproven"),
        ("without the arrangements", without(&valid, arrangements()), "unproven"),
        ("without the histories", without(&valid, key("h/valid")), "unproven"),
        ("without the aliases", without(&valid, key("i/valid")), "unproven"),
        ("without the operator of an alias", without(&alias, key("h/brief")), "unproven"),
    ];
    let mut vectors =
        vec![whole, accepted("forged rows", &list(&[(world, FORGED)]), &results(FORGED))];
    vectors.extend(single.iter().map(|(name, list, expected)| accepted(name, list, &[*expected])));
    vectors
}

fn bad(world: &World) -> Vec<Value> {
    let honest = list(&[(world, &LATE[..1])]);
    let claiming = |text: &'static str| {
        changed(&honest, |it| {
            let row = &mut it.parts[0].rows[0];
            row.entry = text.into();
            row.subjects[0].identifier = identifier(text);
        })
    };
    let mut foreign = World::founded(Genesis { name: "proofs/other".into(), ..genesis() });
    foreign.certify("valid");
    let repeated = vec![honest.parts[0].rows[0].subjects[0].clone(); 9];
    let mut damaged = honest.encode();
    damaged[40] ^= 1;
    let lists = [
        ("a swapped tag", claiming("uy-rut 214033020011"), true),
        ("an identifier that only another member publishes", claiming("duns 150000099"), true),
        ("a part of another channel", list(&[(world, &LATE[..1]), (&foreign, &EARLY[..1])]), false),
        (
            "an altered head",
            changed(&honest, |it| it.parts[0].bundle.head.block.time_ms += 1),
            false,
        ),
        ("no parts", changed(&honest, |it| it.parts.clear()), false),
        ("a part without rows", list(&[(world, &LATE[..1]), (world, &LATE[..0])]), false),
        ("nine subjects", changed(&honest, |it| it.parts[0].rows[0].subjects = repeated), false),
        (
            "the year 10000",
            changed(&honest, |it| it.as_of.effective_ms = Date::LAST.end_ms()),
            false,
        ),
    ];
    let files = lists.into_iter().map(|(why, list, needs_key)| (why, list.encode(), needs_key));
    let vector = |(why, file, needs_key): (&str, Vec<u8>, bool)| {
        assert_eq!(
            verify(&file, Some(&KEY)).unwrap_err() == ChainError::Proof(WRONG_TAG),
            needs_key,
            "{why}"
        );
        let ties =
            verify(&file, None).ok().map(|it| it.rows.iter().filter_map(|it| it.tie).count());
        assert_eq!(ties, needs_key.then_some(0), "{why}");
        json!({ "why": why, "file": Base64::encode_string(&file), "needs_key": needs_key })
    };
    files.chain([("a changed byte", damaged, false)]).map(vector).collect()
}

#[test]
fn lists_have_the_results_of_the_vectors() {
    let spelling = |&(entry, text, expected): &(&str, &str, bool)| {
        let it = identifier(text).unwrap();
        assert_eq!(spells(entry, &it), expected, "{entry}: {text}");
        json!({ "entry": entry, "scheme": it.scheme, "identifier": it.value, "spells": expected })
    };
    let world = world();
    let spellings = SPELLINGS.iter().map(spelling).collect::<Vec<_>>();
    let vectors = json!({
        "trust": trusted(&Trust::in_genesis(&world.genesis)), "lookup_key": hex::encode(KEY),
        "accepted": good(&world), "refused": bad(&world), "spellings": spellings,
    });
    assert_golden("list.json", &vectors);
}

#[test]
fn only_confirmed_identifiers_are_shown() {
    let file = list(&[(&world(), &[LATE[0], LATE[1], LATE[3], FORGED[1], FORGED[6]])]).encode();
    let counts = |key| {
        verify(&file, key).unwrap().rows.iter().map(|it| it.identifiers.len()).collect::<Vec<_>>()
    };
    assert_eq!((counts(Some(&KEY)), counts(None)), (vec![1, 1, 1, 1, 0], vec![0, 1, 0, 0, 0]));
}

#[test]
fn a_list_has_at_most_ten_thousand_rows() {
    let mut list = list(&[(&World::with_operators(), &EARLY[4..])]);
    list.parts[0].rows.resize(MAX_LIST_ROWS, ListRow::default());
    assert_eq!(verify(&list.encode(), None).unwrap().rows.len(), MAX_LIST_ROWS);
    list.parts[0].rows.push(ListRow::default());
    assert!(matches!(
        verify(&list.encode(), None),
        Err(ChainError::Proof(ProofError::Mismatch(_)))
    ));
}
