//! The grouping of an import's changes into one notice.

use precinto_member::notices::change_groups::{GroupId, take_groups};
use precinto_protocol::aeo::{Standing, StandingAuthorization};
use precinto_register::{Cause, Change};
use serde_json::json;

use crate::{executing, support::*};

fn standing(member: &str, standing: Standing) -> StandingAuthorization {
    start_ledger();
    certify(member, "A-1", ALFA);
    let valid = executing::register().authorization(member, "A-1", at(time_ms())).unwrap();
    StandingAuthorization { standing, ..valid }
}

fn change(authorization: &StandingAuthorization, changed_ms: u64) -> Change<'_> {
    let is_loss = authorization.standing != Standing::Valid;
    Change { authorization, is_loss, changed_ms, cause: Cause::Status }
}

fn run(authorization: &StandingAuthorization, first_ms: u64, count: u64) -> Vec<Change<'_>> {
    (0..count).map(|index| change(authorization, first_ms + index * 30_000)).collect()
}

fn ids(changes: &mut Vec<Change<'_>>) -> Vec<String> {
    take_groups(changes, |_| false, |_| false).into_iter().map(|it| it.id).collect()
}

#[test]
fn a_group_needs_ten_changes_of_one_issuer_without_a_long_pause() {
    let brazilian = standing(BR, Standing::Suspended);
    let uruguayan = standing(UY, Standing::Suspended);
    let nine = run(&brazilian, 100_000, 9);
    for (tenth, expected) in [
        (change(&brazilian, 370_000), &["br-rfb/100000-370000"][..]),
        (change(&brazilian, 370_001), &[]),
        (change(&uruguayan, 340_000), &[]),
    ] {
        let mut changes = [vec![tenth], nine.clone()].concat();
        assert_eq!(ids(&mut changes), expected);
        assert_eq!(changes.len(), 10 - 10 * expected.len());
    }
}

#[test]
fn the_newest_group_comes_first_and_other_changes_stay() {
    let brazilian = standing(BR, Standing::Suspended);
    let uruguayan = standing(UY, Standing::Suspended);
    let others = vec![change(&uruguayan, 200_000), change(&brazilian, 900_000)];
    let runs = [run(&brazilian, 100_000, 10), run(&uruguayan, 800_000, 11), others.clone()];
    let mut changes = runs.concat();
    assert_eq!(ids(&mut changes), ["uy-dna/800000-1100000", "br-rfb/100000-370000"]);
    assert_eq!(changes, others);
}

#[test]
fn a_group_counts_its_changes_except_those_of_watched_operators() {
    let [suspended, revoked, valid] =
        [Standing::Suspended, Standing::Revoked, Standing::Valid].map(|it| standing(BR, it));
    let watched = change(&revoked, 5);
    let mut changes = [run(&suspended, 1, 5), run(&revoked, 2, 2), run(&valid, 3, 4)].concat();
    changes.extend([Change { cause: Cause::Backdated, ..change(&suspended, 4) }, watched.clone()]);
    let groups =
        take_groups(&mut changes, |it| it.changed_ms == 5, |it| it.cause == Cause::Backdated);
    let expected = json!([{
        "id": "br-rfb/1-120001", "member": BR, "changed_ms": 120_001,
        "total": 12, "suspended": 5, "revoked": 2, "lost": 8, "backdated": 1,
    }]);
    assert_eq!(json!(groups), expected);
    assert_eq!(changes, [watched]);
}

#[test]
fn an_id_covers_the_changes_of_its_issuer_in_its_period() {
    let brazilian = standing(BR, Standing::Suspended);
    let id = GroupId::parse("br-rfb/10-20").unwrap();
    assert_eq!(
        [9, 10, 20, 21].map(|it| id.covers(&change(&brazilian, it))),
        [false, true, true, false]
    );
    assert!(!id.covers(&change(&standing(UY, Standing::Suspended), 15)));
    for malformed in ["br-rfb", "br-rfb/10", "br-rfb/x-20", "br-rfb/10-"] {
        assert!(GroupId::parse(malformed).is_none(), "{malformed}");
    }
}
