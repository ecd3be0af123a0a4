//! Generates firms, and looks each up by all of its names and identifiers. Every lookup must give
//! the same records and the same eligibility.

use std::{collections::BTreeSet, sync::Arc};

use precinto_protocol::{
    aeo::{
        AeoStatus, Alias, AliasMode, Period, PublicIdentifier,
        Scheme::{self, Aeo, BrCnpj, Duns, Tin},
        establishment::{decides_alone, head_office, of_root},
        verdict::{Inquiry, Verdict},
    },
    hash::Hash,
    records::{self, ControlFacts, RecordId, Version},
};
use precinto_records::{Facts, equivalent_identifier, firm::canonical};
use precinto_register::{Checker, Finding, FindingLinks, Findings, Match, Mention, Rows, View};
use serde_json::{Value, json};

use crate::{checks::brief, rows::check_cells, world::*};

type Identifier = (Scheme, String);

/// A firm with an authorization of Uruguay, and all ways to name it.
struct Generated {
    name: String,
    number: String,
    identifiers: Vec<Identifier>,
}

fn branch(root: &str) -> String {
    let mut candidates = (0..100).map(|digits| format!("{root}0002{digits:02}"));
    candidates.find(|it| BrCnpj.normalize(it).is_ok()).unwrap()
}

fn declare(
    world: &mut World,
    alias: &Identifier,
    operator: Hash,
    publish: bool,
    until_ms: Option<u64>,
) {
    let mode = AliasMode::Sender;
    let identifier = PublicIdentifier { scheme: alias.0.name().into(), value: alias.1.clone() };
    world.register.set_alias(Alias {
        alias: tag(alias.0, &alias.1),
        operator,
        member: UY.into(),
        mode,
        identifier: publish.then_some(identifier),
        periods: vec![Period { from_ms: 0, until_ms, mode }],
    });
}

/// Adds the firm whose features the bits of `seed` select.
fn generate(world: &mut World, seed: u32) -> Generated {
    let has = |bit: u32| seed >> bit & 1 == 1;
    let root = format!("4{seed:07}");
    let head = of_root(&root).unwrap();
    let granted = if has(0) { (Tin, format!("BR{head}")) } else { (BrCnpj, head.clone()) };
    let operator = tag(granted.0, &granted.1);
    let name = format!("Firma{seed}x S.A.");
    let number = format!("UY-OEA-{seed}");
    let mut identifiers = vec![
        (BrCnpj, head.clone()),
        (Tin, format!("BR{head}")),
        (BrCnpj, branch(&root)),
        (Tin, format!("BR{}", branch(&root))),
        (Aeo, number.clone()),
    ];
    world.grant_for(UY, &number, operator, (10, None));
    if has(1) {
        // A renewal under a new number.
        let earlier = format!("UY-OLD-{seed}");
        world.grant_for(UY, &earlier, operator, (1, Some(9)));
        identifiers.push((Aeo, earlier));
    }
    if has(2) {
        world.set(UY, &number, AeoStatus::Suspended, None);
    }
    let alias = (Duns, format!("1{seed:08}"));
    declare(world, &alias, operator, has(3), None);
    identifiers.push(alias);
    let mut listed = vec![granted];
    if has(4) {
        listed.push((Duns, format!("2{seed:08}")));
        identifiers.push(listed[1].clone());
    }
    let listed: Vec<_> = listed.iter().map(operator_of).collect();
    let record = json!({ "names": [{ "kind": "legal", "name": name }], "identifiers": listed });
    world.names.insert(UY, &number, RecordId([seed as u8; 16]), &record);
    Generated { name, number, identifiers }
}

fn operator_of(it: &Identifier) -> Value {
    json!({ "role": "exporter", "scheme": it.0.name(), "value": it.1 })
}

fn stored(it: &Identifier) -> Identifier {
    (it.0, it.0.normalize_stored(&it.1).unwrap())
}

fn checker_of(world: &World) -> Checker<'_> {
    let World { register, names, removals, .. } = world;
    Checker {
        register,
        names: Some(names),
        removals,
        members: &[],
        countries: &[],
        tag: &tag,
        country: |_| None,
    }
}

fn world() -> (World, Vec<Generated>) {
    let mut world = World::new();
    let firms = (0..32).map(|seed| generate(&mut world, seed)).collect();
    (world, firms)
}

#[test]
fn the_search_the_findings_and_a_request_agree_on_the_records_of_a_firm() {
    let (world, firms) = world();
    let checker = checker_of(&world);
    let results: Vec<_> = firms.iter().flat_map(|it| &it.identifiers).collect();
    let documents: Vec<_> =
        results.iter().map(|it| json!({ "operators": [operator_of(it)] })).collect();
    let mut findings = Findings::default();
    documents.iter().enumerate().for_each(|(at, it)| findings.insert(finding(at, it)));
    let mut links = FindingLinks::default();
    links.update(&findings, &checker, BR, 0);

    for it in &firms {
        let all = 0..results.len();
        let expected: Vec<_> =
            all.clone().filter(|at| it.identifiers.contains(results[*at])).collect();
        let linked = links.changes_after(0).filter_map(|it| it.2);
        let linked =
            linked.filter(|of| of.authorizations.iter().any(|named| named.number == it.number));
        let linked: BTreeSet<_> = linked.map(|it| it.finding.version as usize).collect();
        assert_eq!(Vec::from_iter(linked), expected, "the findings of {}", it.number);

        let requested = |text: &str, operators: &[Identifier]| {
            let query = Mention::new(text, operators).unwrap();
            let added: Vec<_> = checker.mentioned_firms(operators, &query, BR).collect();
            let query = query.with_firms(&added, &[], Arc::new(tag));
            Vec::from_iter(
                all.clone().filter(|at| !query.matching_pointers(&documents[*at]).is_empty()),
            )
        };
        assert_eq!(requested(&it.name, &[]), expected, "a request of {}", it.name);
        for typed in it.identifiers.iter().map(stored) {
            let mut firm = checker.firm(typed.0, &typed.1, BR);
            links.add_identifiers_to_firm(&mut firm, &checker);
            assert!(!firm.has_unknown_identifier());
            let searched = firm.identifiers;
            let is_found = |at: &usize| {
                let (scheme, identifier) = stored(results[*at]);
                searched.contains(&canonical(scheme, &identifier))
            };
            assert_eq!(
                Vec::from_iter(all.clone().filter(is_found)),
                expected,
                "a search for {typed:?}"
            );
            assert!(checker.authorizations(&typed, BR).iter().any(|of| of.number == it.number));
            assert_eq!(
                requested("", std::slice::from_ref(&typed)),
                expected,
                "a request for {typed:?}"
            );
        }
    }
}

/// Returns a finding with `at` as its version number.
fn finding(at: usize, document: &Value) -> Finding {
    let mut id = [0; 16];
    id[..8].copy_from_slice(&at.to_be_bytes()[..8]);
    let month = "2026-01".parse().unwrap();
    let facts = ControlFacts {
        month,
        finding: records::Finding::Discrepancy,
        chapter: 0,
        categories: Vec::new(),
    };
    let version = Version {
        member: CL.into(),
        id: RecordId(id),
        number: at as u32,
        commitment: Hash::ZERO,
        schema: Hash::ZERO,
        tags: Vec::new(),
        facts: Facts::Control(facts),
        endorsed_by: Vec::new(),
        withdrawn: None,
        recorded_ms: 0,
        approved_by: None,
    };
    Finding::read(&version, document).unwrap()
}

/// Checks an identifier against a copy of the feed, as the manual describes.
fn is_eligible_in(copy: &[(Verdict, Vec<Hash>)], typed: &Identifier) -> bool {
    let with_tags = |identifiers: &[Identifier]| -> Vec<&Verdict> {
        let has = |tags: &[Hash]| identifiers.iter().any(|it| tags.contains(&tag(it.0, &it.1)));
        copy.iter().filter(|it| has(&it.1)).map(|it| &it.0).collect()
    };
    let own: Vec<_> =
        [stored(typed)].into_iter().chain(equivalent_identifier(typed.0, &typed.1)).collect();
    let heads: Vec<_> =
        own.iter().filter_map(|it| Some((it.0, head_office(it.0, &it.1)?))).collect();
    let mut found = with_tags(&own);
    if !decides_alone(found.iter().map(|it| &it.authorization)) && !with_tags(&heads).is_empty() {
        found = with_tags(&heads);
    }
    if found.is_empty() && typed.0 == Aeo {
        found.extend(
            copy.iter()
                .map(|it| &it.0)
                .filter(|it| it.authorization.authorization.number == typed.1),
        );
    }
    found.iter().any(|it| it.is_due())
}

fn changed(rows: &mut Rows, world: &World, after: &mut u64) -> Vec<(Verdict, Vec<Hash>)> {
    let view =
        View { register: &world.register, removals: &world.removals, party: BR, now: world.now() };
    let mut items = Vec::new();
    for (number, verdict, _) in rows.refresh_and_list_after(&view, *after) {
        let tags = view.tags(&verdict);
        items.push((verdict, tags));
        *after = number;
    }
    items
}

#[test]
fn a_copy_of_the_feed_agrees_with_the_list_check() {
    let (mut world, firms) = world();
    let mut rows = Rows::default();
    let mut cursor = 0;
    let copy = changed(&mut rows, &world, &mut cursor);
    let inquiry = Inquiry::new(BR.into(), world.now());
    let mut eligible = BTreeSet::new();
    for typed in firms.iter().flat_map(|it| &it.identifiers) {
        let checked = world.check_as(&typed.1, Some(typed.0), &inquiry);
        // The feed has no trace of an identifier that only a private record lists.
        let is_private = checked.matched == Match::OtherIdentifier;
        let is_due = checked.verdict.unwrap().is_due();
        assert_eq!(is_eligible_in(&copy, typed), is_due && !is_private, "{typed:?}");
        eligible.insert(is_due);
    }
    assert_eq!(eligible.len(), 2);

    // The retirement of an alias sends only its operator's authorization again.
    let operator = tag(BrCnpj, &firms[0].identifiers[0].1);
    declare(&mut world, &(Duns, "100000000".into()), operator, false, Some(day(1)));
    let sent = changed(&mut rows, &world, &mut cursor);
    assert_eq!(Vec::from_iter(sent.into_iter().map(|it| it.1)), [[operator]]);
}

#[test]
fn a_number_or_a_listed_identifier_of_several_firms_names_none() {
    let mut world = World::new();
    let shared = (Duns, "150000099".to_owned());
    for (member, own) in [(UY, "150000001"), (CL, "150000002")] {
        world.grant(member, "A-1", (Duns, own), "");
        let listed = [operator_of(&(Duns, own.into())), operator_of(&shared)];
        let record = json!({ "names": [{ "kind": "legal", "name": own }], "identifiers": listed });
        world.names.insert(member, "A-1", RecordId([1; 16]), &record);
    }
    let checker = checker_of(&world);
    for it in [(Aeo, "A1".into()), shared, (Duns, "150000001".into())] {
        assert_eq!(Vec::from_iter(checker.firm(it.0, &it.1, BR).identifiers), [it]);
    }
    assert_eq!(checker.authorizations(&(Duns, "150000099".into()), BR).len(), 2);
}

#[test]
fn the_number_of_an_annulled_authorization_names_its_successor() {
    let mut world = World::new();
    world.grant(UY, "T-1", (Duns, "150000001"), "Lanas S.A.");
    world.grant(UY, "T-1-R1", (Duns, "150000002"), "Lanas S.A.");
    assert!(world.check("Lanas S.A.").verdict.is_none());
    let names =
        |world: &World, it| checker_of(world).firm(Aeo, "T1", BR).tags.contains(&tag(Duns, it));
    assert_eq!([names(&world, "150000001"), names(&world, "150000002")], [true, false]);
    world.set(UY, "T-1", AeoStatus::Annulled, None);
    assert_eq!([names(&world, "150000001"), names(&world, "150000002")], [false, true]);
    assert_eq!(
        world.check("Lanas S.A.").verdict.unwrap().authorization.authorization.number,
        "T-1-R1"
    );
}

#[test]
fn a_row_with_the_annulled_number_fits_only_the_successor() {
    let mut world = World::new();
    world.grant(UY, "T-1", (Duns, "150000001"), "");
    world.grant(UY, "T-1-R1", (Duns, "150000002"), "");
    world.grant(UY, "T-2", (Duns, "150000003"), "");
    assert!(check_cells(&world, "150000002|T-1||").verdict.is_none());
    world.set(UY, "T-1", AeoStatus::Annulled, None);
    assert_eq!(brief(&check_cells(&world, "150000002|T-1||")), "identifier due T-1-R1");
    assert!(check_cells(&world, "150000003|T-1||").verdict.is_none());
}

#[test]
fn a_retired_alias_does_not_count_although_the_record_lists_it() {
    let (mut world, firms) = world();
    let listed = (Duns, "200000016".to_owned());
    let operator = tag(BrCnpj, &firms[16].identifiers[0].1);
    assert!(world.check(&listed.1).verdict.is_some_and(|it| it.is_due()));
    declare(&mut world, &listed, operator, false, Some(day(1)));
    assert!(world.check(&listed.1).verdict.is_none());
    assert!(!checker_of(&world).firm(listed.0, &listed.1, BR).tags.contains(&operator));
}

#[test]
fn a_request_omits_the_record_of_a_namesake_but_not_a_remark() {
    let (world, firms) = world();
    let Generated { name, number, identifiers } = &firms[0];
    let namesake = checker_of(&world).firm(BrCnpj, &identifiers[0].1, BR);
    let query = Mention::new(name, &[]).unwrap().with_firms(&[], &[namesake], Arc::new(tag));
    let record = |number: &str| json!({ "number": number, "names": [{ "name": name }] });
    assert!(query.matching_pointers(&record(number)).is_empty());
    assert_eq!(query.matching_pointers(&record("UY-OTHER")), ["/names/0/name"]);
    let result = json!({ "operators": [operator_of(&identifiers[0])], "remarks": name });
    assert_eq!(query.matching_pointers(&result), ["/remarks"]);
}
