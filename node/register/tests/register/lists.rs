//! Sorted pages.

use precinto_protocol::aeo::{AeoStatus, AsOf, Scheme::Duns};
use precinto_register::{Filter, Order, SortKey};

use crate::world::*;

/// Reads a list in pages of two, and returns its numbers.
fn read(
    world: &World,
    filter: &Filter<'_>,
    (key, descending): (SortKey, bool),
    as_of: AsOf,
) -> String {
    let mut all: Vec<(String, String)> = Vec::new();
    loop {
        let order = Order { key, descending, after: all.last().map(|it| (&*it.0, &*it.1)) };
        let page = world
            .register
            .page((filter, order, 2), (as_of, &world.removals), Some(&world.names))
            .unwrap();
        all.extend(
            page.authorizations
                .into_iter()
                .map(|it| (it.authorization.member, it.authorization.number)),
        );
        if !page.has_more {
            assert_eq!(page.total, all.len());
            return all.into_iter().map(|it| it.1).collect();
        }
    }
}

#[test]
fn pages_follow_each_other_in_every_order() {
    let mut world = World::new();
    for (member, number, name) in
        [(UY, "1", "zeta"), (CL, "2", ""), (UY, "3", "Ábaco"), (BR, "4", "Beta"), (UY, "5", "beta")]
    {
        world.grant(member, number, (Duns, &format!("15000001{number}")), name);
    }
    let before = world.now();
    world.set(UY, "3", AeoStatus::Suspended, None);
    let all = Filter::default();
    let now = world.now();
    assert_eq!(read(&world, &all, (SortKey::Name, false), now), "34512");
    assert_eq!(read(&world, &all, (SortKey::Name, true), now), "15432");
    assert_eq!(read(&world, &all, (SortKey::Number, true), now), "54321");
    assert_eq!(read(&world, &all, (SortKey::Member, false), now), "42135");
    assert_eq!(read(&world, &all, (SortKey::Since, true), now), "35124");
    let valid = Filter { member: Some(UY), standing: Some("valid"), ..all };
    assert_eq!(read(&world, &valid, (SortKey::Name, false), now), "51");
    assert_eq!(read(&world, &valid, (SortKey::Name, false), before), "351");
}

#[test]
fn pages_of_a_long_list_have_the_order_of_the_whole_names() {
    let mut world = World::new();
    let mut expected = Vec::new();
    for at in 0..60 {
        // Most names differ only after their 16th byte, some are equal, and some are unknown.
        let start = ["transportes del litoral", "lanas", "transportes del interior", ""][at % 4];
        let name =
            if start.is_empty() { String::new() } else { format!("{start} {}", at * 7 % 11) };
        let number = format!("{:02}", at * 37 % 60);
        world.grant(UY, &number, (Duns, &format!("1500000{number}")), &name);
        expected.push((name, number));
    }
    for descending in [false, true] {
        expected.sort_by(|a, b| {
            a.0.is_empty().cmp(&b.0.is_empty()).then(if descending { b.cmp(a) } else { a.cmp(b) })
        });
        let numbers: String = expected.iter().map(|it| &*it.1).collect();
        assert_eq!(
            read(&world, &Filter::default(), (SortKey::Name, descending), world.now()),
            numbers
        );
    }
    assert_eq!(world.register.count_unnamed(Some(&world.names)), 15);
}
