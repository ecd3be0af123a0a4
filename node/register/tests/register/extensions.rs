//! The operators that a withholding reaches. Brazil withholds, and Uruguay issues.

mod cache;
mod overview;
mod periods;
mod releases;

use std::sync::Arc;

use precinto_protocol::{
    aeo::{
        AeoStatus, Alias, AliasMode, AsOf, Period, Person, PublicIdentifier, ReasonClass, Scheme,
        withholding::{EndedPeriod, RecordedWithholding, Withholding, Withholdings},
    },
    hash::Hash,
    identity::KeyId,
    proof::Removals,
    records::RecordId,
};
use precinto_register::{ExtendedWithholdings, Extensions};
use serde_json::json;

use crate::world::{BR, CL, UY, World, day, tag};

const HEAD: &str = "47318265000104";
const BRANCH: &str = "47318265000287";

/// Returns a world in which Uruguay has granted `A` to `E`, each under its number as an identifier.
fn world() -> World {
    let mut world = World::new();
    for number in ["A", "B", "C", "D", "E"] {
        world.grant(UY, number, (Scheme::Aeo, number), "");
    }
    world
}

fn operator(world: &World, number: &str) -> Hash {
    world.register.authorization(UY, number, world.now()).unwrap().authorization.operator
}

pub(crate) fn decision(world: &World, number: &str, is_withheld: bool, from: u64) -> Withholding {
    Withholding {
        operator: operator(world, number),
        party: BR.into(),
        is_withheld,
        effective_ms: day(from),
        class: ReasonClass::Security,
        reference: String::new(),
        result: None,
        by: Person { key_id: KeyId(Hash::ZERO), pseudonym: None },
    }
}

pub(crate) fn record(world: &mut World, decision: Withholding) {
    record_together(world, [decision]);
}

/// Records decisions in one block, one millisecond later.
fn record_together(world: &mut World, decisions: impl IntoIterator<Item = Withholding>) {
    world.pass_to(world.now_ms + 1);
    let mut all = Withholdings::clone(world.removals.withholdings());
    for decision in decisions {
        all.push(RecordedWithholding { recorded_ms: world.now_ms, decision, is_implied: false });
    }
    world.removals = Removals::default().with_withholdings(Arc::new(all));
}

pub(crate) fn decide(world: &mut World, number: &str, is_withheld: bool, from: u64) {
    let decision = decision(world, number, is_withheld, from);
    record(world, decision);
}

fn extend(world: &mut World, source: &str, number: &str, from: u64) {
    let extension = decision(world, source, true, from).extended_to(operator(world, number));
    record(world, extension);
}

/// Returns the lifting of a source, and the automatic lifting of its extension to `number`.
fn lifting_with_extension(
    world: &World,
    source: &str,
    number: &str,
    from: u64,
) -> [Withholding; 2] {
    let lifting = decision(world, source, false, from);
    let automatic = lifting.extended_to(operator(world, number));
    [lifting, automatic]
}

/// Declares one operator's identifier an alias of another, now or until a past day.
fn declare(world: &mut World, member: &str, pair: [&str; 2], until: Option<u64>) {
    world.pass_to(world.now_ms + 1);
    let mode = if member == UY { AliasMode::Sender } else { AliasMode::Receiver };
    let from_ms = if until.is_some() { 0 } else { world.now_ms };
    world.register.set_alias(Alias {
        alias: operator(world, pair[0]),
        operator: operator(world, pair[1]),
        member: member.into(),
        mode,
        identifier: None,
        periods: vec![Period { from_ms, until_ms: until.map(day), mode }],
    });
}

fn file(world: &mut World, number: &str, scheme: &str, value: &str) -> Vec<u32> {
    let document = json!({
        "names": [{ "kind": "legal", "name": "Lanas S.A." }], "identifiers": [{ "scheme": scheme, "value": value }],
    });
    world.names.insert(UY, number, RecordId([number.as_bytes()[0]; 16]), &document)
}

fn extended(world: &World) -> Arc<ExtendedWithholdings> {
    world.with_checker(|it| Extensions::default().recompute(it, BR))
}

/// Returns the numbers of the withheld authorizations.
fn withheld_at(world: &World, as_of: AsOf) -> String {
    let all = extended(world).withholdings.clone();
    let issued = world.register.issued_by(UY).map(|it| &it.0.authorization);
    let withheld = issued.filter(|it| all.in_force(it.operator, as_of).next().is_some());
    Vec::from_iter(withheld.map(|it| it.number.as_str())).join(" ")
}

fn withheld(world: &World, on: u64) -> String {
    withheld_at(world, AsOf { effective_ms: day(on), recorded_ms: u64::MAX })
}

#[test]
fn a_company_and_its_branches_are_linked_if_one_identifier_is_known() {
    for (source, is_published) in
        [("HEAD", true), ("HEAD", false), ("BRANCH", true), ("BRANCH", false)]
    {
        let mut world = World::new();
        world.grant(UY, "HEAD", (Scheme::Tin, &format!("BR{HEAD}")), "");
        world.grant(UY, "BRANCH", (Scheme::BrCnpj, BRANCH), "");
        decide(&mut world, source, true, 50);
        let mut extensions = Extensions::default();
        assert_eq!(world.with_checker(|it| extensions.recompute(it, BR)).missing, []);
        if is_published {
            let identifier = PublicIdentifier { scheme: "br-cnpj".into(), value: BRANCH.into() };
            world.amend(UY, "BRANCH", |it| it.identifier = Some(identifier));
            world.amend(UY, "BRANCH", |it| it.identifier = None);
        } else {
            file(&mut world, "BRANCH", "br-cnpj", BRANCH);
        }
        let recorded = world.removals.withholdings();
        assert!(
            extensions.cached_if_current(&world.register, Some(&world.names), recorded).is_none()
        );
        assert_eq!(world.with_checker(|it| extensions.recompute(it, BR)).missing.len(), 1);
        assert_eq!([49, 50].map(|it| withheld(&world, it)), ["", "HEAD BRANCH"]);
    }
}

#[test]
fn an_alias_links_if_it_led_the_party_at_any_time_since_the_withholding_began() {
    let mut world = world();
    decide(&mut world, "A", true, 50);
    let before = world.now();
    declare(&mut world, UY, ["A", "B"], Some(51));
    declare(&mut world, UY, ["C", "A"], Some(50));
    declare(&mut world, CL, ["D", "A"], None);
    declare(&mut world, BR, ["E", "B"], None);
    assert_eq!(withheld(&world, 50), "A B E");
    assert_eq!(withheld_at(&world, before), "A B", "what was known then");
}

#[test]
fn an_identifier_that_several_firms_claim_links_none() {
    let mut world = world();
    for number in ["A", "B"] {
        file(&mut world, number, "duns", "150483782");
    }
    world.grant_for(UY, "F", tag(Scheme::Duns, "150483783"), (10, None));
    file(&mut world, "C", "duns", "150483783");
    for number in ["A", "F"] {
        decide(&mut world, number, true, 50);
    }
    assert_eq!(withheld(&world, 50), "A C F");
}

#[test]
fn a_withholding_passes_to_a_successor_and_never_back() {
    let mut world = world();
    for number in ["A", "B"] {
        world.set(UY, number, AeoStatus::Annulled, Some(day(10)));
        let successor = format!("{number}-R1");
        world.grant(UY, &successor, (Scheme::Aeo, &successor), "");
    }
    for number in ["A", "B-R1"] {
        decide(&mut world, number, true, 50);
    }
    assert_eq!(withheld(&world, 50), "A A-R1 B-R1");
}

#[test]
fn a_recorded_extension_outlasts_its_link_and_spreads_further() {
    let mut world = world();
    world.grant_for(UY, "F", tag(Scheme::Duns, "150483783"), (10, None));
    let slots = file(&mut world, "B", "duns", "150483783");
    decide(&mut world, "F", true, 50);
    extend(&mut world, "F", "B", 50);
    world.names.remove(&slots);
    declare(&mut world, UY, ["C", "B"], None);
    assert_eq!(withheld(&world, 50), "B C F");
    let missing = extended(&world).missing.clone();
    let calls = Vec::from_iter(missing.iter().map(|it| (it.operator, it.source)));
    assert_eq!(calls, [(operator(&world, "C"), operator(&world, "F"))]);
}

#[test]
fn a_release_holds_against_one_decision_alone() {
    let mut world = world();
    decide(&mut world, "D", true, 60);
    decide(&mut world, "A", true, 50);
    declare(&mut world, UY, ["B", "A"], None);
    extend(&mut world, "A", "B", 50);
    decide(&mut world, "B", false, 50);
    declare(&mut world, UY, ["C", "A"], None);
    extend(&mut world, "A", "C", 50);
    assert_eq!(withheld(&world, 70), "A C D", "another extension changes nothing");
    declare(&mut world, UY, ["B", "D"], None);
    assert_eq!([55, 70].map(|it| withheld(&world, it)), ["A C", "A B C D"]);
}

#[test]
fn a_released_extension_spreads_only_until_its_source_ends() {
    let mut world = world();
    decide(&mut world, "A", true, 50);
    declare(&mut world, UY, ["B", "A"], None);
    declare(&mut world, UY, ["C", "A"], None);
    extend(&mut world, "A", "B", 50);
    decide(&mut world, "B", false, 80);
    decide(&mut world, "A", false, 60);
    assert_eq!([55, 70, 80].map(|it| withheld(&world, it)), ["A B C", "B", ""]);
}

#[test]
fn an_ordinary_lifting_is_no_release() {
    let mut world = world();
    decide(&mut world, "A", true, 50);
    decide(&mut world, "B", true, 60);
    decide(&mut world, "B", false, 70);
    declare(&mut world, UY, ["B", "A"], None);
    assert_eq!(withheld(&world, 80), "A B");
}

#[test]
fn a_recorded_extension_also_leads_back_to_its_source() {
    let mut world = world();
    decide(&mut world, "A", true, 50);
    extend(&mut world, "A", "B", 50);
    decide(&mut world, "B", true, 60);
    let [lifting, together] = lifting_with_extension(&world, "A", "B", 50);
    for entry in [lifting, together, decision(&world, "B", true, 60)] {
        record(&mut world, entry);
    }
    assert_eq!([55, 80].map(|it| withheld(&world, it)), ["", "A B"]);
    let missing = extended(&world).missing.clone();
    let calls = Vec::from_iter(missing.iter().map(|it| (it.operator, it.source)));
    assert_eq!(calls, [(operator(&world, "A"), operator(&world, "B"))]);
}

#[test]
fn a_release_includes_the_tin_and_the_branches_of_a_wrongly_linked_firm() {
    let mut world = world();
    world.grant(UY, "HEAD", (Scheme::BrCnpj, HEAD), "");
    world.grant(UY, "TIN", (Scheme::Tin, &format!("BR{HEAD}")), "");
    world.grant(UY, "BRANCH", (Scheme::BrCnpj, BRANCH), "");
    file(&mut world, "HEAD", "br-cnpj", HEAD);
    file(&mut world, "BRANCH", "br-cnpj", BRANCH);
    decide(&mut world, "A", true, 50);
    declare(&mut world, UY, ["HEAD", "A"], None);
    assert_eq!(withheld(&world, 50), "A HEAD TIN BRANCH");
    extend(&mut world, "A", "HEAD", 50);
    decide(&mut world, "HEAD", false, 50);
    assert_eq!(withheld(&world, 50), "A");
    extend(&mut world, "A", "BRANCH", 50);
    let dependent = extended(&world).dependent_releases[&operator(&world, "HEAD")].clone();
    assert_eq!(dependent, [operator(&world, "BRANCH")].into());
}

#[test]
fn a_question_reveals_a_branch_that_the_ledger_has_only_as_a_tag() {
    let mut world = World::new();
    world.grant(UY, "HEAD", (Scheme::BrCnpj, HEAD), "");
    world.grant(UY, "BRANCH", (Scheme::BrCnpj, BRANCH), "");
    let mut extensions = Extensions::default();
    let checked = world.check(BRANCH);
    let links = world.with_checker(|it| it.revealed_links(&checked));
    assert_eq!(links.len(), 1);
    assert_eq!(links[0].queried, operator(&world, "BRANCH"));
    let tin = |cnpj| tag(Scheme::Tin, &format!("BR{cnpj}"));
    assert_eq!(links[0].equivalent, [tin(BRANCH)]);
    assert_eq!(links[0].head_office, [operator(&world, "HEAD"), tin(HEAD)]);
    let head_office = world.check(HEAD);
    assert_eq!(world.with_checker(|it| it.revealed_links(&head_office)), []);
    extensions.learn(&links[0]);
    decide(&mut world, "HEAD", true, 50);
    assert_eq!(extended(&world).missing, []);
    assert_eq!(world.with_checker(|it| extensions.recompute(it, BR)).missing.len(), 1);
}

#[test]
fn a_question_reveals_that_a_retired_alias_was_an_operators_tin() {
    let mut world = world();
    world.grant(UY, "HEAD", (Scheme::BrCnpj, HEAD), "");
    let mode = AliasMode::Sender;
    world.register.set_alias(Alias {
        alias: tag(Scheme::Tin, &format!("BR{HEAD}")),
        operator: operator(&world, "A"),
        member: UY.into(),
        mode,
        identifier: None,
        periods: vec![Period { from_ms: 0, until_ms: Some(day(60)), mode }],
    });
    decide(&mut world, "A", true, 50);
    let mut extensions = Extensions::default();
    let checked = world.check(HEAD);
    for link in world.with_checker(|it| it.revealed_links(&checked)) {
        extensions.learn(&link);
    }
    assert_eq!(world.with_checker(|it| extensions.recompute(it, BR)).missing.len(), 1);
}

/// Returns the period of each call that the node must still make.
fn missing_periods(world: &World) -> Vec<Option<EndedPeriod>> {
    extended(world).missing.iter().map(|call| call.ended).collect()
}

#[test]
fn the_node_records_a_link_that_appears_after_the_lifting() {
    let mut world = world();
    decide(&mut world, "A", true, 50);
    decide(&mut world, "A", false, 60);
    declare(&mut world, UY, ["B", "A"], None);
    let ended = Some(EndedPeriod { since_ms: day(50), until_ms: day(60) });
    assert_eq!(missing_periods(&world), [ended]);
    extend(&mut world, "A", "B", 50);
    assert_eq!(missing_periods(&world), [ended], "the extension outlasts its source");
    let end = decision(&world, "A", false, 60).extended_to(operator(&world, "B"));
    record(&mut world, end);
    assert_eq!(missing_periods(&world), []);
    for released in [55, 52] {
        extend(&mut world, "A", "B", 50);
        decide(&mut world, "B", false, released);
        assert_eq!(missing_periods(&world), []);
        assert_eq!([released - 1, released].map(|it| withheld(&world, it)), ["A B", "A"]);
    }
}

#[test]
fn the_node_records_any_number_of_extensions() {
    let mut world = world();
    decide(&mut world, "A", true, 50);
    for number in (0..70).map(|index| format!("N{index}")) {
        world.grant(UY, &number, (Scheme::Aeo, &number), "");
        declare(&mut world, UY, [&number, "A"], None);
    }
    assert_eq!(missing_periods(&world), [None; 70]);
}
