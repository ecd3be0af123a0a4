//! Sets of proofs that were saved during random changes: `schemas/vectors/report.json`.
//!
//! A report must mark exactly the outdated results. A result is outdated if a proof from the time
//! of the set's newest file about that operator would give a different one.

use std::collections::BTreeMap;

use base64ct::{Base64, Encoding};
use precinto_protocol::{
    aeo::{
        self, Action, AeoStatus, AeoType, AsOf, PublicIdentifier, SupplyChainRole, verdict::Inquiry,
    },
    hash::tagged,
    proof::{
        Claim, ProofBundle, Trust, Verifier,
        list::{ListProof, ListRow, ListSubject},
        question::{Named, ProofFile, Subject},
    },
    state::StateKey,
};
use serde_json::{Value, json};

use crate::{
    benefits::{self, day, key},
    golden::assert_golden,
    vectors::trusted,
    withholdings,
    world::{AEO, World, operator},
};

const NAMES: [&str; 3] = ["one", "two", "three"];
const SEEDS: u8 = 6;
const STEPS: u8 = 18;

#[derive(Clone, Copy, PartialEq)]
enum Kind {
    Status,
    Benefit,
    /// A proof without a question.
    Bare,
    List,
}

struct Saved {
    kind: Kind,
    names: Vec<&'static str>,
    as_of: AsOf,
    world: World,
}

fn bundle(world: &World, names: &[&str], more: Option<StateKey>) -> ProofBundle {
    let keys = names.iter().flat_map(|it| ["h", "i"].map(|kind| key(&format!("{kind}/{it}"))));
    world.bundle(&[1, 2, 3], keys.chain(more).map(|it| Claim::Listing(world.listing(it))).collect())
}

/// Returns a file, and the answer for each name.
fn prove(world: &World, kind: Kind, names: &[&str], as_of: AsOf) -> (Vec<u8>, Vec<&'static str>) {
    let verifier = Verifier::new(Trust::in_genesis(&world.genesis));
    if kind == Kind::List {
        let row = |name: &&str| {
            let mut row = ListRow::default();
            row.entry = (*name).into();
            row.subjects = vec![ListSubject::new(operator(name), None)];
            row
        };
        let mut inquiry = Inquiry::new("br-rfb".into(), as_of);
        inquiry.role = Some(SupplyChainRole::Exporter);
        let mut list = ListProof::new(inquiry);
        let arrangements = StateKey::new(AEO).component(aeo::MRA).ok();
        list.push(names.iter().map(row).collect(), bundle(world, names, arrangements));
        let rows = list.verify(&verifier, AEO, None).unwrap().rows;
        return (list.encode(), rows.iter().map(|it| it.reason).collect());
    }
    let identifier = PublicIdentifier { scheme: "duns".into(), value: "150000011".into() };
    let operator = Named::new(operator(names[0]), identifier);
    let party = "br-rfb".into();
    let (subject, arrangement) = match kind {
        Kind::Benefit => {
            let issuer = "uy-dna".into();
            let mra = "south".into();
            let aeo_type = AeoType::S;
            let role = SupplyChainRole::Exporter;
            (
                Subject::Benefit { operator, party, issuer, mra, aeo_type, role },
                Some(key("m/south")),
            )
        }
        _ => (Subject::Operator { operator, party }, None),
    };
    let file = ProofFile::new(subject, as_of, bundle(world, names, arrangement), Vec::new());
    let reason = file.verify(&verifier, |_| Some(AEO), None).unwrap().reason.unwrap();
    (if kind == Kind::Bare { file.bundle.encode() } else { file.encode() }, vec![reason])
}

/// Makes a change that takes effect on an earlier day.
fn change(world: &mut World, name: &str, is_certified: bool, choice: u8, from: u64) {
    if !is_certified {
        return world.certify(name);
    }
    let (action, status) = match choice % 5 {
        0 => (Action::Suspend, AeoStatus::Suspended),
        1 => (Action::Reinstate, AeoStatus::Valid),
        2 => return withholdings::decide(world, name, true, from),
        _ => {
            return world.change_with(name, Action::Amend, |it| {
                it.effective_ms = day(from);
                it.terms_ms = day(from);
                match choice % 5 {
                    3 => it.terms.consent ^= true,
                    _ => it.terms.roles = vec![SupplyChainRole::Importer],
                }
            });
        }
    };
    world.change_with(name, action, |it| (it.status, it.effective_ms) = (status, day(from)));
}

fn saved(mut world: World, seed: u8) -> Vec<Saved> {
    let mut all = Vec::new();
    let mut certified = Vec::new();
    for step in 0..STEPS {
        let [what, who, choice, when, ..] = tagged("precinto/test-report", &[&[seed, step]]).0;
        let name = NAMES[usize::from(who) % NAMES.len()];
        let on = 20 + u64::from(when % 10);
        if what % 9 < 5 {
            change(&mut world, name, certified.contains(&name), choice, on);
            certified.push(name);
            continue;
        }
        world.close();
        let kind = [Kind::Status, Kind::Benefit, Kind::Bare, Kind::List][usize::from(choice % 4)];
        let now = world.now_ms();
        let as_of = match kind {
            Kind::Bare => AsOf { effective_ms: now, recorded_ms: now },
            _ if what % 9 == 5 => {
                AsOf { effective_ms: day(on), recorded_ms: now - 3 * world.step_ms }
            }
            _ => AsOf { effective_ms: day(on), recorded_ms: now },
        };
        let names = if kind == Kind::List { NAMES.into() } else { vec![name] };
        all.push(Saved { kind, names, as_of, world: world.clone() });
    }
    all
}

/// Returns the proof of an absence, which lists no aliases, and a later proof in which an alias
/// leads to an authorization.
fn alias_after_an_absence(mut world: World) -> Vec<Value> {
    let identifier = PublicIdentifier { scheme: "duns".into(), value: "150000011".into() };
    let subject = Subject::Operator {
        operator: Named::new(operator("alias"), identifier),
        party: "br-rfb".into(),
    };
    let as_of = AsOf { effective_ms: day(25), recorded_ms: u64::MAX };
    let mut file = |(name, listings): (&str, &str)| {
        world.close();
        let claims = listings.split(' ').map(|it| Claim::Listing(world.listing(key(it))));
        let file = ProofFile::new(
            subject.clone(),
            as_of,
            world.bundle(&[1, 2, 3], claims.collect()),
            Vec::new(),
        );
        json!({ "name": name, "file": Base64::encode_string(&file.encode()), "cut_off": false, "overtaken": [name == "absent"] })
    };
    [("absent", "h/alias"), ("aliased", "h/alias i/alias h/silent")].map(&mut file).into()
}

#[test]
fn newer_files_change_some_answers_of_each_kind() {
    let world = benefits::world();
    let mut counts = BTreeMap::new();
    let mut sets = Vec::new();
    for seed in 0..SEEDS {
        let all = saved(world.clone(), seed);
        let mut files: Vec<Value> = Vec::new();
        for (at, Saved { kind, names, as_of, world }) in all.iter().enumerate() {
            let (file, answers) = prove(world, *kind, names, *as_of);
            let is_overtaken = |(name, answer): (&&str, &&str)| {
                let newest = &all.iter().rfind(|it| it.names.contains(name)).unwrap().world;
                let as_of = AsOf { recorded_ms: newest.now_ms(), ..*as_of };
                prove(newest, *kind, &[name], as_of).1 != [*answer]
            };
            let marks: Vec<_> = names.iter().zip(&answers).map(is_overtaken).collect();
            marks.iter().for_each(|it| *counts.entry((*kind as u8, *it)).or_insert(0) += 1);
            files.push(json!({
                // The file names deliberately do not sort in time order.
                "name": format!("{}-{at}.precinto", at * 7 % 5), "file": Base64::encode_string(&file),
                "cut_off": as_of.recorded_ms < world.now_ms(), "overtaken": marks,
            }));
        }
        sets.push(files);
    }
    sets.push(alias_after_an_absence(world.clone()));
    assert_eq!(counts.len(), 8, "each kind is both marked and unmarked: {counts:?}");
    let trust = trusted(&Trust::in_genesis(&world.genesis));
    assert_golden("report.json", &json!({ "trust": trust, "sets": sets }));
}
