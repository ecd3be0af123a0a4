//! The reuse of computed extensions.

use precinto_protocol::aeo::mra::Acceptance;
use precinto_register::LinkedTags;

use super::*;

type Step = fn(&mut World, &mut Extensions);

fn accept_for_chile(world: &mut World) {
    let mut mra = world.register.mras()[0].clone();
    mra.acceptances.push(Acceptance { member: CL.into(), accepted_ms: world.now_ms });
    world.register.set_mra(mra);
}

fn learn_a_link(world: &mut World, extensions: &mut Extensions) {
    let queried = operator(world, "C");
    let equivalent = vec![operator(world, "D")];
    extensions.learn(&LinkedTags { queried, equivalent, head_office: Vec::new() });
}

#[test]
fn a_result_is_reused_until_a_link_or_a_decision_may_have_changed() {
    let steps: [(&str, bool, Step); 8] = [
        ("time", true, |world, _| world.pass_to(day(101))),
        ("suspension", true, |world, _| world.set(UY, "A", AeoStatus::Suspended, None)),
        ("grant", false, |world, _| world.grant(UY, "F", (Scheme::Aeo, "F"), "")),
        ("alias", false, |world, _| declare(world, UY, ["B", "A"], None)),
        ("record", false, |world, _| drop(file(world, "A", "duns", "150483782"))),
        ("decision", false, |world, _| decide(world, "A", true, 50)),
        ("acceptance", false, |world, _| accept_for_chile(world)),
        ("query", false, learn_a_link),
    ];
    let mut world = world();
    let mut extensions = Extensions::default();
    for (name, is_reused, step) in steps {
        let computed = world.with_checker(|it| extensions.recompute(it, BR));
        step(&mut world, &mut extensions);
        let recorded = world.removals.withholdings();
        let cached = extensions.cached_if_current(&world.register, Some(&world.names), recorded);
        let is_same = cached.map(|it| Arc::ptr_eq(&it, &computed));
        assert_eq!(is_same, is_reused.then_some(true), "{name}");
    }
}
