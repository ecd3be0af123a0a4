//! The storage of an account's watch list and dismissals.

use precinto_member::notices::watching::Watch;
use precinto_ports::{NodeError, codes};

use crate::support::*;

fn change(fixture: &Fixture, edit: impl FnOnce(&mut Watch)) -> Watch {
    let changed = fixture.member.watch_lists.change("olga", |watch| {
        edit(watch);
        Ok::<_, NodeError>(())
    });
    changed.unwrap()
}

fn read(fixture: &Fixture) -> Watch {
    fixture.member.watch_lists.read("olga")
}

/// Returns the keys in the store, whose section is named after `olga` in hexadecimal.
fn keys(fixture: &Fixture) -> Vec<String> {
    fixture.siblings.store.read("watch-6f6c6761").keys().cloned().collect()
}

#[tokio::test]
async fn a_watch_list_belongs_to_one_account_and_survives_a_restart() {
    let fixture = start();
    let watch = Watch {
        operators: [ALFA.tag().to_hex(), BETA.tag().to_hex()].into(),
        firms: [(BETA.tag().to_hex(), "c0ffee".into())].into(),
        seen_ms: Some(1),
        dismissed: [("br-rfb/BR-1".into(), 2)].into(),
        findings: [("br-rfb/01".into(), 3)].into(),
        told: [("br-rfb/02".into(), 4)].into(),
        withholdings: [("br-rfb/03".into(), 5)].into(),
    };
    assert_eq!(change(&fixture, |it| *it = watch.clone()), watch);
    let refused = fixture.member.watch_lists.change("olga", |it| {
        it.operators.clear();
        Err(failure(codes::INTERNAL))
    });
    assert_eq!(refused, Err(failure(codes::INTERNAL)));

    let fixture = fixture.restart();
    assert_eq!(read(&fixture), watch);
    assert_eq!(read(&fixture).tags(), [ALFA.tag(), BETA.tag()].into());
    assert_eq!(fixture.member.watch_lists.read("Olga"), Watch::default());
    change(&fixture, |it| it.operators.clear());
    assert!(read(&fixture).firms.is_empty());
}

#[tokio::test]
async fn the_first_time_seen_is_a_default_and_later_ones_are_dismissals() {
    let fixture = start();
    change(&fixture, |it| it.seen_ms = Some(10));
    assert_eq!(keys(&fixture), ["first-seen/10"]);
    change(&fixture, |it| it.dismissed = [("a".into(), 11)].into());
    assert_eq!(keys(&fixture), ["dismissed/a", "first-seen/10"]);
    change(&fixture, |it| it.seen_ms = Some(20));
    assert_eq!(keys(&fixture), ["dismissed/a", "first-seen/10", "seen"]);
    change(&fixture, |it| it.dismissed.clear());
    assert_eq!(keys(&fixture), ["first-seen/10", "seen"]);
    assert_eq!(read(&fixture).seen_ms, Some(20));
}

#[tokio::test]
async fn siblings_merge_their_operators_and_keep_the_earlier_default() {
    let first = start();
    let second = first.sibling();
    for (fixture, firm, seen_ms) in [(&first, ALFA, 9), (&second, BETA, 10)] {
        change(fixture, |it| {
            it.operators.insert(firm.tag().to_hex());
            it.seen_ms = Some(seen_ms);
        });
    }
    first.synchronize(&second);
    assert_eq!(read(&second).tags(), [ALFA.tag(), BETA.tag()].into());
    assert_eq!(read(&second).seen_ms, Some(9));
}
