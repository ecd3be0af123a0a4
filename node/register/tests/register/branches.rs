//! The roles in which a head office covers a branch, and what a yes names.

use precinto_protocol::aeo::{
    AeoStatus,
    Scheme::BrCnpj,
    SupplyChainRole::{self, Exporter, Importer, WarehouseKeeper},
    verdict::Inquiry,
};
use precinto_register::{CheckedEntry, Entry};

use crate::{
    extensions::decide,
    world::{BR, UY, World, tag},
};

const HEAD: &str = "47318265000104";
const BRANCH: &str = "47318265000287";

/// Returns a world whose arrangement recognizes three roles.
fn world() -> World {
    let mut world = World::new();
    let mut mra = world.register.mras()[0].clone();
    mra.terms.roles = vec![Importer, Exporter, WarehouseKeeper];
    world.register.set_mra(mra);
    world
}

fn grant(world: &mut World, number: &str, cnpj: &str, roles: &[SupplyChainRole]) {
    world.grant(UY, number, (BrCnpj, cnpj), "Calçados Ltda.");
    world.amend(UY, number, |it| it.roles = roles.into());
}

fn check(world: &World, entry: Entry<'_>, role: Option<SupplyChainRole>) -> CheckedEntry {
    let mut inquiry = Inquiry::new(BR.into(), world.now());
    inquiry.role = role;
    world.with_checker(|it| it.check(entry, None, &inquiry))
}

/// Returns the branch's answers without a role, and as an importer, an exporter and a warehouse.
fn answers(world: &World) -> [String; 4] {
    [None, Some(Importer), Some(Exporter), Some(WarehouseKeeper)].map(|role| {
        let checked = check(world, BRANCH.into(), role);
        let covers = checked.covers.iter().map(|it| {
            let roles = Vec::from_iter(it.roles.iter().map(|it| it.name()));
            format!(" {}:{}", it.number, roles.join("+"))
        });
        let lost = checked.suspended_or_revoked.iter().map(|it| &it.authorization.number);
        let words = covers.chain(lost.map(|it| format!(" but {it}")));
        format!("{}{}", checked.reason(), String::from_iter(words))
    })
}

#[test]
fn a_branchs_authorization_takes_precedence_only_in_its_own_roles() {
    let mut world = world();
    grant(&mut world, "H", HEAD, &[Importer, Exporter]);
    grant(&mut world, "B", BRANCH, &[Exporter, WarehouseKeeper]);
    assert_eq!(
        answers(&world),
        [
            "due B:exporter+warehouse-keeper H:importer",
            "due H:importer",
            "due B:exporter",
            "due B:warehouse-keeper"
        ]
    );
    let with_own_number = Entry { number: "B", ..BRANCH.into() };
    assert_eq!(check(&world, with_own_number, Some(Importer)).reason(), "due");

    world.set(UY, "B", AeoStatus::Suspended, None);
    assert_eq!(
        answers(&world),
        ["due H:importer but B", "due H:importer but B", "suspended", "suspended"]
    );
    world.set(UY, "B", AeoStatus::Revoked, None);
    assert_eq!(
        answers(&world),
        [
            "due H:importer+exporter but B",
            "due H:importer but B",
            "due H:exporter but B",
            "revoked"
        ]
    );
    decide(&mut world, "B", true, 50);
    assert_eq!(answers(&world), ["revoked"; 4]);
    decide(&mut world, "H", true, 50);
    assert_eq!(answers(&world), ["withheld", "withheld", "withheld", "revoked"]);
}

#[test]
fn a_head_offices_site_covers_no_branch() {
    let mut world = world();
    grant(&mut world, "W", HEAD, &[WarehouseKeeper]);
    assert_eq!(answers(&world), ["not-found", "role-not-held", "role-not-held", "not-found"]);
    let refused = check(&world, BRANCH.into(), Some(WarehouseKeeper));
    assert_eq!(refused.head_office_only[0].authorization.number, "W");
    // With the head office among its subjects, an older verifier would call the row eligible.
    assert_eq!(Vec::from_iter(refused.subjects.iter().map(|it| it.0)), [tag(BrCnpj, BRANCH)]);

    grant(&mut world, "E", HEAD, &[Exporter, WarehouseKeeper]);
    assert_eq!(answers(&world), ["due E:exporter", "role-not-held", "due E:exporter", "not-found"]);
    let shown = check(&world, BRANCH.into(), None).verdict.unwrap().authorization.authorization;
    assert_eq!(shown.terms.roles, [Exporter, WarehouseKeeper]);
    world.set(UY, "E", AeoStatus::Suspended, None);
    assert_eq!(answers(&world), ["not-found", "role-not-held", "suspended", "not-found"]);
}

#[test]
fn a_withheld_candidate_is_marked() {
    let mut world = world();
    grant(&mut world, "OLD", HEAD, &[Exporter]);
    grant(&mut world, "NEW", "12ABC345000188", &[Exporter]);
    decide(&mut world, "OLD", true, 50);
    assert_eq!(world.check("Calçados Ltda.").withheld_candidates, [tag(BrCnpj, HEAD)].into());
}

#[test]
fn a_firms_branches_are_found_even_if_the_ledger_has_only_their_tags() {
    let mut world = world();
    world.grant(UY, "B", (BrCnpj, BRANCH), "");
    let tags = world.with_checker(|it| it.tags_with_branches(&it.firm(BrCnpj, HEAD, BR), BR));
    assert!(tags.contains(&tag(BrCnpj, BRANCH)));
}
