//! All identifiers of a firm lead to the same operator, the same rates and the same control
//! results.

use precinto_protocol::{
    aeo::{
        Alias, AliasMode, Period, PublicIdentifier,
        Scheme::{self, Aeo, BrCnpj, Duns, Tin, UyRut},
    },
    records::RecordId,
};
use precinto_register::Checker;
use serde_json::json;

use crate::world::*;

type Identifier = (Scheme, &'static str);

const RUT: Identifier = (UyRut, "214033020011");
const TIN: Identifier = (Tin, "UY214033020011");
const HEAD: Identifier = (BrCnpj, "47318265000104");
const BRANCH: Identifier = (BrCnpj, "47318265000287");
const NUMBER: Identifier = (Aeo, "U1");
const SECRET: Identifier = (Duns, "150000011");
const FOREIGN: Identifier = (Duns, "150000012");
const LISTED: Identifier = (Duns, "150000013");

fn declare(world: &mut World, by: &str, alias: Identifier, publish: bool, until_ms: Option<u64>) {
    let mode = if by == UY { AliasMode::Common } else { AliasMode::Receiver };
    let identifier = PublicIdentifier { scheme: alias.0.name().into(), value: alias.1.into() };
    world.register.set_alias(Alias {
        alias: tag(alias.0, alias.1),
        operator: tag(RUT.0, RUT.1),
        member: by.into(),
        mode,
        identifier: publish.then_some(identifier),
        periods: vec![Period { from_ms: 0, until_ms, mode }],
    });
}

/// An operator of Uruguay with a published alias, an unpublished one, one that serves only Chile,
/// and a listed identifier.
fn world() -> World {
    let mut world = World::new();
    world.grant(UY, "U-1", RUT, "");
    let identifiers = [RUT, LISTED].map(|it| json!({ "scheme": it.0.name(), "value": it.1 }));
    let names = json!([{ "kind": "legal", "name": "Cueros S.A." }]);
    let record = json!({ "names": names, "identifiers": identifiers });
    world.names.insert(UY, "U-1", RecordId([1; 16]), &record);
    declare(&mut world, UY, HEAD, true, None);
    declare(&mut world, UY, SECRET, false, None);
    declare(&mut world, CL, FOREIGN, true, None);
    world
}

#[test]
fn a_watch_list_gets_one_operator_for_any_identifier() {
    let world = world();
    for (_, typed) in [RUT, TIN, HEAD, BRANCH, (Tin, "BR47318265000287"), SECRET, LISTED] {
        let found = world.check(typed).verdict.map(|it| it.authorization.authorization.operator);
        assert_eq!(found, Some(tag(RUT.0, RUT.1)), "{typed}");
    }
}

#[test]
fn the_aliases_in_force_for_a_member_form_one_firm() {
    let mut world = world();
    let firm = |world: &World, viewer, it: Identifier| {
        world.register.links(viewer, &tag).firm(it.0, it.1, &tag)
    };
    let id = firm(&world, BR, RUT).unwrap();
    assert_eq!([TIN, HEAD, BRANCH, SECRET].map(|it| firm(&world, BR, it)), [Some(id); 4]);
    assert_eq!([FOREIGN, LISTED].map(|it| firm(&world, BR, it)), [None; 2]);
    assert_eq!(firm(&world, CL, FOREIGN), Some(firm(&world, CL, SECRET).unwrap()));

    // Publishing a branch's identifier links the whole company.
    declare(&mut world, UY, HEAD, true, Some(day(1)));
    assert_eq!(firm(&world, CL, BRANCH), None);
    declare(&mut world, UY, BRANCH, true, None);
    assert_eq!(firm(&world, CL, HEAD), Some(firm(&world, CL, RUT).unwrap()));
}

#[test]
fn a_search_gets_every_identifier_that_the_node_knows() {
    let world = world();
    let World { register, names, removals, .. } = &world;
    let searched = |it: Identifier, names| {
        let members = &[];
        let countries = &[];
        let country = |_: &str| None;
        let checker = Checker { register, names, removals, members, countries, tag: &tag, country };
        Vec::from_iter(checker.firm(it.0, it.1, BR).identifiers)
    };
    let all = |identifiers: &[Identifier]| {
        let mut all: Vec<_> = identifiers.iter().map(|it| (it.0, it.1.to_owned())).collect();
        all.sort();
        all
    };
    for typed in [RUT, TIN, HEAD, BRANCH, LISTED] {
        assert_eq!(searched(typed, Some(names)), all(&[NUMBER, RUT, HEAD, LISTED]), "{typed:?}");
    }
    assert_eq!(searched(SECRET, Some(names)), all(&[NUMBER, RUT, HEAD, LISTED, SECRET]));
    assert_eq!(searched(FOREIGN, Some(names)), all(&[FOREIGN]));
    assert_eq!(
        searched(TIN, None),
        all(&[NUMBER, RUT, HEAD]),
        "the caller may not read the record"
    );
}

#[test]
fn the_firm_of_a_tag_has_an_unpublished_alias_without_knowing_its_text() {
    let world = world();
    let firm = world.with_checker(|it| it.firm_of(tag(RUT.0, RUT.1), BR));
    let has = |it: Identifier| firm.has_identifier(it.0, it.1, &tag);
    assert_eq!([TIN, BRANCH, SECRET, LISTED, FOREIGN].map(has), [true, true, true, true, false]);
    assert!(firm.has_unknown_identifier());
    assert!(!world.with_checker(|it| it.firm(SECRET.0, SECRET.1, BR)).has_unknown_identifier());
}

#[test]
fn only_the_issuer_retires_a_listed_identifier() {
    let mut world = world();
    let operator = tag(RUT.0, RUT.1);
    let is_listed = |world: &World| {
        world.with_checker(|it| it.firm(LISTED.0, LISTED.1, BR)).tags.contains(&operator)
    };
    declare(&mut world, CL, LISTED, false, Some(day(1)));
    assert!(is_listed(&world));
    let mode = AliasMode::Sender;
    world.register.set_alias(Alias {
        alias: tag(LISTED.0, LISTED.1),
        operator: tag(Duns, "150000014"),
        member: UY.into(),
        mode,
        identifier: None,
        periods: vec![Period { from_ms: 0, until_ms: Some(day(1)), mode }],
    });
    assert!(is_listed(&world), "the alias was another operator's");
    declare(&mut world, UY, LISTED, false, Some(day(1)));
    assert!(!is_listed(&world));
}

#[test]
fn a_number_that_is_an_operators_identifier_names_only_that_operator() {
    let mut world = world();
    let found = |world: &World| {
        world.with_checker(|checker| {
            let all = checker.authorizations(&(NUMBER.0, NUMBER.1.into()), BR);
            Vec::from_iter(all.into_iter().map(|it| it.number.clone()))
        })
    };
    assert_eq!(found(&world), ["U-1"]);
    world.grant(CL, "C-1", NUMBER, "");
    assert_eq!(found(&world), ["C-1"]);
}
