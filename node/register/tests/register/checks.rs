//! Entries of a list, and their results.

use precinto_protocol::aeo::{
    AeoStatus, Alias, AliasMode, AsOf, Period,
    Scheme::{self, BoNit, Duns, UyRut},
    SupplyChainRole,
    verdict::Inquiry,
};
use precinto_protocol::records::RecordId;
use precinto_register::CheckedEntry;
use serde_json::json;

use crate::world::*;

const RUT: &str = "217770250014";

/// Returns the match, the reason, the deciding number and the other numbers.
pub(crate) fn brief(checked: &CheckedEntry) -> String {
    let deciding =
        checked.verdict.as_ref().map_or("-", |it| &it.authorization.authorization.number);
    let others: Vec<_> =
        checked.other_authorizations.iter().map(|it| &*it.authorization.number).collect();
    format!("{} {} {deciding} {}", checked.matched.name(), checked.reason(), others.join(","))
        .trim()
        .into()
}

pub(crate) fn expect(world: &World, cases: &[(&str, &str)]) {
    for (entry, expected) in cases {
        assert_eq!(brief(&world.check(entry)), *expected, "{entry}");
    }
}

#[test]
fn an_identifier_is_found_as_people_write_it() {
    let mut world = World::new();
    world.grant(UY, "UY-OEA-4", (UyRut, RUT), "Curtiembre Ejemplo SA");
    for entry in [
        RUT,
        " 21-777025-001-4 ",
        "RUT 217770250014",
        "R.U.T.: 21.777025.0014",
        "RUT Nº 217770250014",
        "UY217770250014",
        "UY RUT 217770250014",
        "RUT (UY) 217770250014",
        "uy-rut:217770250014",
        "tin UY217770250014",
        "٢١٧٧٧٠٢٥٠٠١٤",
    ] {
        expect(&world, &[(entry, "identifier due UY-OEA-4")]);
    }
    expect(
        &world,
        &[
            ("uy oea/4", "number due UY-OEA-4"),
            ("CURTIEMBRE EJEMPLO S.A.", "name due UY-OEA-4"),
            ("Otra Firma, RUT 217770250014", "similar name-differs - UY-OEA-4"),
        ],
    );
}

#[test]
fn unknown_and_invalid_entries_say_why() {
    let mut world = World::new();
    world.grant(UY, "UY-OEA-4", (UyRut, RUT), "Curtiembre Ejemplo SA");
    expect(
        &world,
        &[
            ("217770250015", "invalid wrong-check-digit -"),
            ("RUT 217770250015", "invalid wrong-check-digit -"),
            ("RUT 2177702500", "invalid damaged-identifier -"),
            ("2,17770E+11", "invalid damaged-identifier -"),
            (" - ", "invalid empty -"),
            (&"a".repeat(601), "invalid too-long -"),
            // A valid RUT, although it has a wrong check digit as a NIT or a CNPJ.
            ("211000010012", "none not-found -"),
            ("150000011", "none not-found -"),
            ("+598 2900", "none not-found -"),
            ("UY-OEA-9999", "none not-found -"),
            ("Ruc Hermanos 2", "none not-found -"),
        ],
    );
    assert_eq!(world.check("217770250015").flaw.unwrap().schemes, [UyRut]);
    let unknown = world.check("211000010012");
    assert_eq!(
        unknown.subjects,
        [(tag(UyRut, "211000010012"), Some((UyRut, "211000010012".into())))]
    );
}

#[test]
fn a_similar_or_ambiguous_entry_gets_no_verdict() {
    let mut world = World::new();
    world.grant(UY, "A-1", (Duns, "150000011"), "Lanas del Este S.A.");
    world.grant(UY, "A-2", (Duns, "150000012"), "Cueros SA");
    world.grant(UY, "A-3", (BoNit, "150000012"), "Cueros S.A.");
    world.grant(CL, "A-1", (Duns, "150000014"), "");
    expect(
        &world,
        &[
            ("Lanas del Este SA", "name due A-1"),
            ("Lanas del Este Ltda", "similar similar - A-1"),
            ("Lanas del Este", "similar similar - A-1"),
            ("lanaz del este sa", "similar similar - A-1"),
            ("150000012", "ambiguous ambiguous - A-2,A-3"),
            ("DUNS 150000012", "identifier due A-2"),
            ("A-1", "ambiguous ambiguous - A-1,A-1"),
        ],
    );
    let twins = world.check("Cueros S.A.");
    assert_eq!(
        (twins.matched.name(), twins.other_authorizations.len(), twins.verdict),
        ("ambiguous", 2, None)
    );
    let inquiry = Inquiry::new(BR.into(), world.now());
    assert_eq!(brief(&world.check_as("150000012", Some(BoNit), &inquiry)), "identifier due A-3");
    assert_eq!(brief(&world.check_as("a 2", Some(Scheme::Aeo), &inquiry)), "number due A-2");
    assert_eq!(
        brief(&world.check_as("Cueros SA", Some(Duns), &inquiry)),
        "invalid damaged-identifier -"
    );
}

#[test]
fn a_renewal_decides_unless_the_entry_is_the_old_number() {
    let mut world = World::new();
    world.grant(UY, "RN-1", (UyRut, RUT), "Renovada SA");
    world.set(UY, "RN-1", AeoStatus::Revoked, Some(day(50)));
    world.grant_for(UY, "RN-2", tag(UyRut, RUT), (60, None));
    expect(
        &world,
        &[
            (RUT, "identifier due RN-2 RN-1"),
            ("Renovada S.A.", "name due RN-2 RN-1"),
            ("RN-1", "number revoked RN-1 RN-2"),
        ],
    );
    let on = |number| Inquiry::new(BR.into(), AsOf { effective_ms: day(number), ..world.now() });
    assert_eq!(brief(&world.check_as(RUT, None, &on(40))), "identifier due RN-1 RN-2");
    assert_eq!(brief(&world.check_as(RUT, None, &on(55))), "identifier not-yet-valid RN-2 RN-1");
}

#[test]
fn a_former_name_or_a_name_beside_another_identifier_gets_no_verdict() {
    let mut world = World::new();
    world.grant(UY, "RN-1", (UyRut, RUT), "Frigorífico Peñarol S.R.L.");
    world.set(UY, "RN-1", AeoStatus::Revoked, None);
    world.grant(UY, "RN-2", (UyRut, RUT), "Carnes del Yí S.R.L.");
    world.grant(UY, "A-3", (Duns, "150000013"), "Arrocera S.A.");
    expect(
        &world,
        &[
            ("Frigorifico Peñarol SRL", "similar similar - RN-2,RN-1"),
            ("Carnes del Yi SRL", "name due RN-2 RN-1"),
            ("Arrocera S.A. RUT 217770250014", "similar name-differs - RN-2,A-3,RN-1"),
        ],
    );
}

#[test]
fn a_valid_authorization_is_not_eligible_without_an_arrangement_for_its_role() {
    let mut world = World::new();
    world.grant(UY, "UY-1", (Duns, "150000011"), "");
    world.grant(CL, "CL-1", (Duns, "150000012"), "");
    world.grant(BR, "BR-1", (Duns, "150000013"), "");
    expect(
        &world,
        &[("CL-1", "number no-arrangement CL-1"), ("BR-1", "number own-authorization BR-1")],
    );
    let mut inquiry = Inquiry::new(BR.into(), world.now());
    inquiry.role = Some(SupplyChainRole::Carrier);
    assert_eq!(brief(&world.check_as("UY-1", None, &inquiry)), "number role-not-recognized UY-1");
    world.set(UY, "UY-1", AeoStatus::Suspended, None);
    expect(&world, &[("150000011", "identifier suspended UY-1")]);
}

#[test]
fn aliases_and_private_identifiers_lead_to_the_operator() {
    let mut world = World::new();
    world.grant(UY, "UY-1", (UyRut, RUT), "");
    let identifiers = json!([{ "scheme": "duns", "value": "15-000-0019" }]);
    let document =
        json!({ "names": [{ "kind": "legal", "name": "Firma" }], "identifiers": identifiers });
    world.names.insert(UY, "UY-1", RecordId([9; 16]), &document);
    for (identifier, member, until_ms) in
        [("150000011", BR, None), ("150000012", CL, None), ("150000013", BR, Some(1))]
    {
        let alias = tag(Duns, identifier);
        let operator = tag(UyRut, RUT);
        let mode = AliasMode::Receiver;
        let periods = vec![Period { from_ms: 0, until_ms, mode }];
        world.register.set_alias(Alias {
            alias,
            operator,
            member: member.into(),
            mode,
            identifier: None,
            periods,
        });
    }
    expect(
        &world,
        &[
            ("150000011", "identifier due UY-1"),
            ("150000012", "none not-found -"),
            ("150000013", "none not-found -"),
            ("150000019", "other-identifier due UY-1"),
        ],
    );
}

#[test]
fn a_code_or_a_few_initials_are_not_searched_as_a_name() {
    let mut world = World::new();
    world.grant(UY, "A-1", (Duns, "150000011"), "JP Navieras Ltda.");
    world.grant(UY, "A-2", (Duns, "150000012"), "Taller4 Norte S.A.");
    expect(
        &world,
        &[
            ("J", "none not-found -"),
            ("J.P.", "none not-found -"),
            ("J. P.", "similar similar - A-1"),
            ("JP", "similar similar - A-1"),
            ("Navieras", "similar similar - A-1"),
            ("Taller4", "none not-found -"),
            ("Taller4 Norte", "similar similar - A-2"),
        ],
    );
}

#[test]
fn an_identifier_from_a_record_is_looked_up_in_its_scheme_without_candidates() {
    let mut world = World::new();
    world.grant(UY, "A-1", (Duns, "150000012"), "");
    world.grant(UY, "A-2", (BoNit, "150000012"), "");
    let inquiry = Inquiry::new(BR.into(), world.now());
    for (text, scheme, value, expected) in [
        ("15-000-0012", Duns, "150000012", "identifier due A-1"),
        ("150000012", BoNit, "150000012", "identifier due A-2"),
        ("", Duns, "150000012", "identifier due A-1"),
        ("150000013", Duns, "150000013", "none not-found -"),
    ] {
        let checked = world.with_checker(|it| it.identify(text, (scheme, value.into()), &inquiry));
        assert_eq!(brief(&checked), expected, "{text}");
    }
}

#[test]
fn a_number_of_two_issuers_is_ambiguous_even_for_one_operator() {
    let mut world = World::new();
    for issuer in [UY, CL] {
        world.grant(issuer, "A-1", (Duns, "150000012"), "");
    }
    expect(&world, &[("A-1", "ambiguous ambiguous - A-1,A-1")]);
}
