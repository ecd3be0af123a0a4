//! The lookup of a single identifier.

use precinto_member::{
    lookup::{IdentifierLookup, Operator},
    names::Names,
};
use precinto_ports::codes;
use precinto_protocol::{
    aeo::{PublicIdentifier, Scheme},
    identity::Role,
};
use precinto_register::Match;

use crate::support::*;

fn operator(firm: Firm) -> Operator {
    Operator { scheme: firm.0, identifier: firm.1.into(), tag: firm.tag() }
}

async fn look_up(fixture: &Fixture, role: Role, firm: Firm) -> IdentifierLookup {
    let caller = login(role);
    IdentifierLookup::read(&fixture.member, &caller, (firm.1, &operator(firm)), (UY, None), None)
        .await
        .unwrap()
}

fn numbers(lookup: &IdentifierLookup) -> Vec<&str> {
    lookup.authorizations().map(|it| &*it.authorization.number).collect()
}

/// Returns the identifiers that a proof would state.
fn identifiers(lookup: &IdentifierLookup) -> Vec<Option<&str>> {
    lookup.found.iter().map(|it| it.operator.as_ref().map(|it| &*it.identifier)).collect()
}

#[test]
fn an_identifier_is_published_only_on_request() {
    let public = PublicIdentifier { scheme: "duns".into(), value: ALFA.1.into() };
    assert_eq!(operator(ALFA).into_public_identifier(true), Some(public));
    assert_eq!(operator(ALFA).into_public_identifier(false), None);
}

#[tokio::test]
async fn an_identifier_on_the_ledger_needs_no_names() {
    let fixture = start();
    certify(UY, "UY-1", ALFA);
    certify(BR, "BR-1", ALFA);
    certify(BR, "BR-2", BETA);
    let lookup = look_up(&fixture, Role::Officer, ALFA).await;
    assert_eq!(lookup.matched, Match::Identifier);
    assert_eq!(numbers(&lookup), ["BR-1", "UY-1"]);
    assert_eq!(identifiers(&lookup), [Some(ALFA.1)]);
    assert_eq!(lookup.found[0].tag, ALFA.tag());
    assert_eq!((lookup.height, &*lookup.mras[0].id), (5, "south"));
    assert!(!lookup.is_private());
    assert_eq!(fixture.records.indexes().name_waits, []);
}

#[tokio::test]
async fn a_branch_uses_its_head_office_unless_it_has_an_authorization() {
    let fixture = start();
    certify(BR, "BR-1", HEAD_OFFICE);
    let covered = look_up(&fixture, Role::Officer, BRANCH).await;
    assert_eq!(numbers(&covered), ["BR-1"]);
    assert_eq!(covered.head_office.as_deref(), Some(HEAD_OFFICE.1));

    certify(BR, "BR-2", BRANCH);
    withhold(HEAD_OFFICE);
    let own = look_up(&fixture, Role::Officer, BRANCH).await;
    assert_eq!(numbers(&own), ["BR-2"]);
    assert_eq!(own.head_office, None);
    let deciding = own.removals.withholdings().deciding(&BRANCH.tag(), UY, at(time_ms()));
    assert_eq!(deciding.unwrap().decision.source(), Some(HEAD_OFFICE.tag()));
}

#[tokio::test]
async fn a_number_finds_one_authorization_and_no_identifier() {
    let fixture = start();
    certify_published(BR, "BROEA1", ALFA);
    certify_published(UY, "UYOEA1", ALFA);
    let lookup = look_up(&fixture, Role::Officer, Firm(Scheme::Aeo, "BROEA1")).await;
    assert_eq!(lookup.matched, Match::Number);
    assert_eq!(numbers(&lookup), ["BROEA1"]);
    assert_eq!(identifiers(&lookup), [None]);
}

#[tokio::test]
async fn only_a_reader_of_records_finds_a_private_identifier() {
    let fixture = start();
    certify_published(BR, "BR-1", ALFA);
    certify(BR, "BR-2", BETA);
    fixture.set_record("BR-1", "Alfa Ltda", &[GAMMA]);
    fixture.set_record("BR-2", "Beta Ltda", &[DELTA]);
    for (firm, number, published) in [(GAMMA, "BR-1", Some(ALFA.1)), (DELTA, "BR-2", None)] {
        let lookup = look_up(&fixture, Role::Officer, firm).await;
        assert!(lookup.is_private());
        assert_eq!(numbers(&lookup), [number]);
        assert_eq!(identifiers(&lookup), [published]);
    }
    let refused = look_up(&fixture, Role::Inspector, GAMMA).await;
    assert_eq!((refused.matched, refused.found.len()), (Match::None, 0));
}

#[tokio::test]
async fn a_private_match_fails_unless_its_read_is_reported() {
    let fixture = start();
    certify(BR, "BR-1", ALFA);
    fixture.set_record("BR-1", "Alfa Ltda", &[GAMMA]);
    let officer = login(Role::Officer);
    let has_name = async |firm, include_names| {
        let lookup = look_up(&fixture, Role::Officer, firm).await;
        let names =
            Names::read(&fixture.member, &officer, true, vec![(BR.into(), "BR-1".into())]).await;
        let names = lookup.report_name_reads(&fixture.member, &officer, names, include_names).await;
        names.map(|it| it.get(BR, "BR-1").is_some())
    };
    for (firm, include_names) in [(ALFA, true), (GAMMA, true), (GAMMA, false)] {
        assert_eq!(has_name(firm, include_names).await, Ok(include_names));
        assert_eq!(fixture.take_reads(), ["br-rfb/1"]);
    }
    *fixture.records.report_error.lock().unwrap() = Some(failure(codes::INTERNAL));
    assert_eq!(has_name(ALFA, true).await, Ok(false));
    assert_eq!(has_name(GAMMA, false).await, Err(failure(codes::INTERNAL)));
}
