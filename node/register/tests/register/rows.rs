//! Entries with several parts, in cells or in one line, and the branches of a company.

use precinto_protocol::aeo::{
    AeoStatus,
    Scheme::{BrCnpj, ClRut, CoNit, Duns, UyRut},
    verdict::Inquiry,
};
use precinto_register::{CheckedEntry, Entry, Part, Suspects};

use crate::{
    checks::{brief, expect},
    extensions::decide,
    world::*,
};

fn world() -> World {
    let mut world = World::new();
    world.grant(UY, "M-1", (UyRut, "217610870014"), "Química Albatros S.A.");
    world.grant(UY, "M-2", (UyRut, "217586480010"), "Frigorífico Tres Ombúes S.A.");
    world.grant(UY, "M-3", (UyRut, "214063110019"), "Maderera Cerro Pelado S.R.L.");
    world.grant(UY, "M-4", (Duns, "150000014"), "");
    world.grant(UY, "M-5", (Duns, "150000015"), "Cueros S.A.");
    world.grant(CL, "M-5", (Duns, "150000016"), "Cueros S.A.");
    world
}

/// Checks a row whose identifier, number, name and country are separated by `|`.
pub(crate) fn check_cells(world: &World, cells: &str) -> CheckedEntry {
    let [identifier, number, name, country] = cells.split('|').collect::<Vec<_>>()[..] else {
        unreachable!()
    };
    let inquiry = Inquiry::new(BR.into(), world.now());
    world.check_row(Entry { identifier, number, name, country }, None, &inquiry)
}

#[test]
fn a_nit_without_its_check_digit_finds_its_holder_and_no_stranger() {
    let mut world = World::new();
    world.grant(UY, "N-1", (CoNit, "8909039388"), "Café Andino S.A.S.");
    // The same digits are the complete numbers of other taxpayers.
    world.grant(UY, "N-2", (CoNit, "0890903938"), "Ana Ruiz");
    world.grant(UY, "N-3", (ClRut, "76777128"), "");
    for (cells, expected) in [
        ("NIT 890.903.938|||", "identifier due N-1"),
        ("CO890903938|||", "identifier due N-1"),
        ("CO 89090393-8|||", "identifier due N-2"),
        ("890903938||CAFE ANDINO SAS|", "identifier due N-1"),
        ("890903938-|N-1||", "identifier due N-1"),
        ("Café Andino S.A.S., NIT 890.903.938|||", "identifier due N-1"),
        ("890903938|||", "similar similar - N-1"),
        ("890903938|||PE", "similar country-differs - N-1"),
        ("890903938||Ana Ruiz|", "similar name-differs - N-1,N-2"),
        ("NIT 89090393|||", "none not-found -"),
        ("76777128|||", "identifier due N-3"),
        ("76777128-|||", "invalid damaged-identifier -"),
    ] {
        assert_eq!(brief(&check_cells(&world, cells)), expected, "{cells}");
    }
    let inquiry = Inquiry::new(BR.into(), world.now());
    assert_eq!(brief(&world.check_as("890903938", Some(CoNit), &inquiry)), "identifier due N-1");
    world.grant(UY, "N-4", (Duns, "890903938"), "");
    expect(&world, &[("890903938", "ambiguous ambiguous - N-4,N-1")]);
}

#[test]
fn an_officer_decides_only_among_the_candidates_of_a_name_that_nothing_contradicts() {
    let mut world = world();
    world.grant(UY, "M-6", (UyRut, "214063110019"), "Aserradero Nuevo S.R.L.");
    world.set(UY, "M-3", AeoStatus::Withdrawn, None);
    let inquiry = Inquiry::new(BR.into(), world.now());
    for (cells, member, number, expected) in [
        ("||Quimica Albatross SA|", UY, "M-1", Some("name due M-1")),
        ("N/A||Quimica Albatross SA|UY", UY, "M-1", Some("name due M-1")),
        ("||Cueros S.A.|", CL, "M-5", Some("name no-arrangement M-5")),
        ("||Quimica Albatross SA|", UY, "M-2", None),
        ("||Quimica Albatross SA|CL", UY, "M-1", None),
        ("||Quimica Albatross SA|Atlantis", UY, "M-1", None),
        ("211000010012||Quimica Albatross SA|", UY, "M-1", None),
        ("217610870014||Fachada Trading Ltd|", UY, "M-1", None),
        ("|M-5||", UY, "M-5", None),
        // The holder has another name now.
        ("||Maderera Cerro Pelado|", UY, "M-3", None),
    ] {
        let open = check_cells(&world, cells);
        assert!(open.verdict.is_none() && !open.other_authorizations.is_empty(), "{cells}");
        let confirmed =
            world.with_checker(|it| it.apply_confirmation(&open, member, number, &inquiry));
        assert_eq!(confirmed.as_ref().map(brief).as_deref(), expected, "{cells}");
    }
    for cells in ["||Química Albatros S.A.|", "||Otra S.A.|", "||Química Albatros S.A.|CL"] {
        assert_eq!(check_cells(&world, cells).confirmable_name, None, "{cells}");
    }
    let id = |cells| check_cells(&world, cells).confirmable_name.unwrap().spelling;
    assert_eq!(id("||Quimica Albatross SA|UY"), id("||QUIMICA  ALBATROSS, S.A.|URUGUAY (UY)"));
    assert_ne!(id("||Quimica Albatross SA|UY"), id("||Quimica Albatross SA|"));
    assert_ne!(id("||Quimica Albatross SA|"), id("||Quimica Albatross SRL|"));
}

#[test]
fn every_cell_of_a_row_must_fit_the_operator() {
    let world = world();
    for (cells, expected) in [
        ("||Química Albatros S.A.|UY", "name due M-1 [name, country]"),
        ("||Química Albatros S.A.|", "name due M-1 [name]"),
        ("||Química Albatros S.A.|CL", "similar country-differs - M-1 []"),
        ("||Química Albatros S.A.|Atlantis", "similar country-unreadable - M-1 []"),
        ("||Química Albatros S.A.|URUGUAY (UY)", "name due M-1 [name, country]"),
        ("||Química Albatros S.A.|UY - URUGUAY", "name due M-1 [name, country]"),
        ("||Química Albatros S.A.|URUGUAY (CL)", "similar country-unreadable - M-1 []"),
        ("||Química Albatros S.A.|Atlantis (UY)", "similar country-unreadable - M-1 []"),
        ("217610870014|||Atlantis", "identifier due M-1 [identifier]"),
        ("217610870014|||CL", "similar country-differs - M-1 []"),
        ("217586480010||Fachada Trading Ltd|", "similar name-differs - M-2 []"),
        ("217586480010||Química Albatros S.A.|", "similar name-differs - M-2,M-1 []"),
        ("217586480010||Frigorifico Tres Ombues Ltda|", "similar name-differs - M-2 []"),
        (
            "217586480010|M-2|Frigorifico Tres Ombus|UY",
            "identifier due M-2 [identifier, number, name, country]",
        ),
        ("217586480010|M-1||", "similar number-differs - M-2,M-1 []"),
        ("217586480010|M-9||", "similar number-differs - M-2 []"),
        ("211000010012||Química Albatros S.A.|", "similar identifier-differs - M-1 []"),
        ("211000010012||Otra S.A.|", "none not-found - []"),
        ("N/A||Maderera Cerro Pelado S.R.L.|", "name due M-3 [name]"),
        ("150000014||A name that the node lacks|", "identifier due M-4 [identifier]"),
        ("150000014||Química Albatros S.A.|", "similar name-differs - M-4,M-1 []"),
        ("||Cueros S.A.|UY", "name due M-5 [name, country]"),
        ("|M-5||CL", "number no-arrangement M-5 [number, country]"),
        ("|||UY", "invalid empty - []"),
    ] {
        let checked = check_cells(&world, cells);
        assert_eq!(
            checked.unreadable_country,
            cells.contains("Atlantis") || cells.ends_with("(CL)")
        );
        let evidence: Vec<_> = checked.evidence.iter().map(|it| it.name()).collect();
        assert_eq!(format!("{} [{}]", brief(&checked), evidence.join(", ")), expected, "{cells}");
    }
}

#[test]
fn a_line_is_read_in_its_parts() {
    expect(
        &world(),
        &[
            ("FRIGORÍFICO TRES OMBÚES S.A. RUT 217586480010", "identifier due M-2"),
            ("R.U.T. Nº 21 758648 0010: Frigorífico Tres Ombúes SA", "identifier due M-2"),
            (
                "Frigorífico Tres Ombúes S.A., Ruta 8 km 17, RUT 217586480010, tel 29001234",
                "identifier due M-2",
            ),
            ("Frigorífico Tres Ombúes S.A. (AEO M-2)", "number due M-2"),
            ("Frigorífico Tres Ombúes S.A. (AEO M-2), RUT 217586480010", "identifier due M-2"),
            ("Frigorífico Tres Ombúes S.A., RUT 217586480010, CL", "similar country-differs - M-2"),
            ("Frigorífico Tres Ombúes S.A., RUT 211000010012", "similar similar - M-2"),
            ("Química Albatros S.A., UY", "name due M-1"),
            ("Química Albatros S.A. (CL)", "similar country-differs - M-1"),
            ("A name that the node lacks, DUNS 150000014", "similar similar - M-4"),
            ("FRIGORÍFICO TRES OMBÚES S.A., RUTA 8 KM 17, MONTEVIDEO", "similar similar - M-2"),
            ("MADERERA CERRO PELADO S.R.L. EN CONCURSO", "similar similar - M-3"),
            ("To the order of Quimica Albatross SA, Montevideo", "similar similar - M-1"),
            ("Química Austral S.A., Montevideo", "none not-found -"),
            // Unicode normalization expands each of these characters to 18.
            (&"\u{fdfa}".repeat(600), "invalid too-long -"),
        ],
    );
}

#[test]
fn a_branch_leads_to_its_head_office_unless_it_has_its_own_authorization() {
    let head = "47318265000104";
    let branch = "47318265000287";
    let mut world = World::new();
    let subjects = world.check("47.318.265/0002-87").subjects.into_iter().map(|it| it.0);
    assert_eq!(Vec::from_iter(subjects), [tag(BrCnpj, branch), tag(BrCnpj, head)]);

    world.grant(UY, "B-1", (BrCnpj, head), "");
    expect(
        &world,
        &[
            ("47.318.265/0002-87", "identifier due B-1"),
            ("BR47318265000287", "identifier due B-1"),
            ("47.318.265", "similar similar - B-1"),
            ("CNPJ 47.318.265/0002", "similar similar - B-1"),
        ],
    );
    assert_eq!(world.check(branch).evidence, [Part::Branch]);
    world.grant(UY, "B-2", (BrCnpj, branch), "");
    world.set(UY, "B-2", AeoStatus::Suspended, None);
    expect(&world, &[(branch, "identifier suspended B-2 B-1"), (head, "identifier due B-1")]);
    world.set(UY, "B-2", AeoStatus::Withdrawn, None);
    expect(&world, &[(branch, "identifier due B-1 B-2")]);
    // The head office's authorization is no way around a withholding.
    decide(&mut world, "B-2", true, 50);
    assert_eq!(world.check(branch).verdict.unwrap().authorization.authorization.number, "B-2");
    decide(&mut world, "B-2", false, 60);
    expect(&world, &[(branch, "identifier due B-1 B-2")]);
}

#[test]
fn a_valid_tax_number_can_be_a_vessels_number_but_not_a_mistyped_one() {
    let world = World::new();
    let vessels = |text: &str| {
        let checked = world.check(text);
        assert!(!checked.subjects.is_empty(), "{text} is a Chilean tax number");
        let keys = world.with_checker(|it| Suspects::of_entry(text, &checked, it, BR)).keys;
        Vec::from_iter(keys.into_iter().filter(|it| it.kind.name() == "vessel").map(|it| it.value))
    };
    assert_eq!(vessels("9074767"), ["9074767".into()]);
    assert!(vessels("981.100-1").is_empty());
}
