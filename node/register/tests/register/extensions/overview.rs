//! The description of extensions for supervisors, and the namesakes of withheld operators.

use precinto_register::LinkKind;

use super::*;

/// Describes each extension to the operator of an authorization.
fn links(world: &World, number: &str) -> Vec<(Option<LinkKind>, u64, Option<u64>)> {
    let all = extended(world);
    let extensions = all.overview.extensions_to(&operator(world, number)).iter();
    extensions.map(|it| (it.link.map(|(_, kind)| kind), it.since_ms, it.until_ms)).collect()
}

#[test]
fn each_extension_says_why_its_operator_is_linked() {
    let mut world = world();
    world.grant(UY, "HEAD", (Scheme::BrCnpj, HEAD), "");
    world.grant(UY, "TIN", (Scheme::Tin, &format!("BR{HEAD}")), "");
    world.grant(UY, "ONE", (Scheme::BrCnpj, BRANCH), "");
    file(&mut world, "HEAD", "br-cnpj", HEAD);
    file(&mut world, "ONE", "br-cnpj", BRANCH);
    declare(&mut world, UY, ["A", "ONE"], None);
    world.set(UY, "A", AeoStatus::Annulled, None);
    world.grant(UY, "A-R1", (Scheme::Aeo, "F"), "");
    decide(&mut world, "HEAD", true, 50);
    for (number, kind) in [
        ("TIN", LinkKind::Tin),
        ("ONE", LinkKind::Branch),
        ("A", LinkKind::Alias),
        ("A-R1", LinkKind::Correction),
    ] {
        assert_eq!(links(&world, number), [(Some(kind), day(50), None)], "{number}");
    }
    let all = extended(&world);
    let [extension] = all.overview.extensions_to(&operator(&world, "A-R1")) else { panic!() };
    assert_eq!(extension.link.unwrap().0, operator(&world, "A"));

    decide(&mut world, "HEAD", false, 60);
    assert_eq!(links(&world, "ONE"), [(Some(LinkKind::Branch), day(50), Some(day(60)))]);
}

#[test]
fn two_decisions_on_linked_operators_are_one_firm_until_a_release() {
    let mut world = world();
    declare(&mut world, UY, ["A", "B"], None);
    for number in ["A", "C"] {
        decide(&mut world, number, true, 50);
    }
    let firms = |world: &World| {
        let all = extended(world);
        ["A", "B", "C"].map(|it| all.overview.firm_of(operator(world, it)))
    };
    let [a, b, c] = firms(&world);
    assert!(a == b && a != c);
    extend(&mut world, "A", "B", 50);
    decide(&mut world, "B", false, 50);
    let [a, b, _] = firms(&world);
    assert_ne!(a, b);
    assert_eq!(links(&world, "B"), []);
}

#[test]
fn an_equal_legal_name_makes_a_namesake_and_no_link() {
    let mut world = World::new();
    for (number, name) in [("A", "Lanas S.A."), ("B", "LANAS SA"), ("C", "Lanas Finas S.A.")] {
        world.grant(UY, number, (Scheme::Aeo, number), name);
    }
    let namesakes = |world: &World| {
        Vec::from_iter(extended(world).namesakes.iter().map(|it| [it.operator, it.withheld]))
    };
    assert!(namesakes(&world).is_empty());
    decide(&mut world, "A", true, 50);
    world.set(UY, "A", AeoStatus::Withdrawn, None);
    assert_eq!(namesakes(&world), [["B", "A"].map(|it| operator(&world, it))]);
    assert_eq!(withheld(&world, 90), "A");
    for is_withheld in [true, false] {
        decide(&mut world, "B", is_withheld, 60);
        assert!(namesakes(&world).is_empty());
    }
}
