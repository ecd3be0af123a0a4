//! The operators that a release frees, and the decisions against which it holds.

use std::collections::BTreeMap;

use super::*;

/// Returns a world in which `A` is withheld from day 50, with an extension to its alias `B`.
fn extended_to_an_alias() -> World {
    let mut world = world();
    decide(&mut world, "A", true, 50);
    declare(&mut world, UY, ["B", "A"], None);
    extend(&mut world, "A", "B", 50);
    world
}

/// Returns a world in which a company holds authorizations under its CNPJ, its TIN and a branch.
fn company() -> World {
    let mut world = world();
    world.grant(UY, "HEAD", (Scheme::BrCnpj, HEAD), "");
    world.grant(UY, "TIN", (Scheme::Tin, &format!("BR{HEAD}")), "");
    world.grant(UY, "BRANCH", (Scheme::BrCnpj, BRANCH), "");
    file(&mut world, "HEAD", "br-cnpj", HEAD);
    file(&mut world, "BRANCH", "br-cnpj", BRANCH);
    world
}

#[test]
fn a_release_holds_only_against_a_decision_that_was_recorded_before_it() {
    for is_same_block in [false, true] {
        let mut world = extended_to_an_alias();
        let decisions = [("B", false, 50), ("A", false, 60), ("A", true, 70)]
            .map(|(number, is_withheld, from)| decision(&world, number, is_withheld, from));
        if is_same_block {
            record_together(&mut world, decisions);
        } else {
            decisions.into_iter().for_each(|it| record(&mut world, it));
            assert_eq!(withheld(&world, 55), "A");
        }
        assert_eq!(withheld(&world, 80), "A B", "{is_same_block}");
    }
}

#[test]
fn a_repeated_withholding_is_as_old_as_the_last_decision_that_it_repeats() {
    for (is_decided_again, expected) in [(false, "A D"), (true, "A B D")] {
        let mut world = extended_to_an_alias();
        decide(&mut world, "B", false, 50);
        if is_decided_again {
            decide(&mut world, "A", false, 50);
            decide(&mut world, "A", true, 50);
        }
        decide(&mut world, "D", true, 55);
        extend(&mut world, "D", "A", 55);
        let [lifting, automatic] = lifting_with_extension(&world, "D", "A", 60);
        let repetition = decision(&world, "A", true, 50);
        record_together(&mut world, [lifting, automatic, repetition]);
        assert_eq!(withheld(&world, 70), expected);
    }
}

#[test]
fn a_release_frees_both_forms_of_a_tax_number_but_no_establishment_with_its_own_link() {
    for (released, expected) in
        [("HEAD", "A BRANCH"), ("TIN", "A BRANCH"), ("BRANCH", "A HEAD TIN")]
    {
        let mut world = company();
        decide(&mut world, "A", true, 50);
        for number in ["HEAD", "TIN", "BRANCH"] {
            declare(&mut world, UY, [number, "A"], None);
        }
        extend(&mut world, "A", released, 50);
        decide(&mut world, released, false, 50);
        assert_eq!(withheld(&world, 50), expected, "{released}");
    }
}

#[test]
fn the_release_of_the_sources_own_tin_frees_no_branch() {
    let mut world = company();
    decide(&mut world, "HEAD", true, 50);
    extend(&mut world, "HEAD", "TIN", 50);
    decide(&mut world, "TIN", false, 50);
    assert_eq!(withheld(&world, 50), "HEAD BRANCH");
}

/// Returns a world in which `C` has an extension only through `B`, which is released from day 60.
fn linked_through_a_released_operator() -> World {
    let mut world = extended_to_an_alias();
    declare(&mut world, UY, ["C", "B"], None);
    extend(&mut world, "A", "C", 50);
    decide(&mut world, "B", false, 60);
    world
}

#[test]
fn an_extension_awaits_a_release_even_after_it_has_ended_with_its_source() {
    let mut world = linked_through_a_released_operator();
    let expected = BTreeMap::from([(operator(&world, "B"), [operator(&world, "C")].into())]);
    assert_eq!(extended(&world).dependent_releases, expected);
    let liftings = lifting_with_extension(&world, "A", "C", 80);
    record_together(&mut world, liftings);
    assert_eq!(extended(&world).dependent_releases, expected);
}

#[test]
fn no_release_is_awaited_once_the_operator_is_released_or_withheld_in_its_own_right() {
    for (is_withheld, from) in [(false, 60), (true, 70)] {
        let mut world = linked_through_a_released_operator();
        decide(&mut world, "C", is_withheld, from);
        assert_eq!(extended(&world).dependent_releases, BTreeMap::new(), "{is_withheld}");
    }
}
