//! The agreement that shares a record, with its fields and its period.

use precinto_protocol::{
    aeo::{AeoType, Date, SupplyChainRole},
    agreements::{
        Agreement, Asked,
        Obstacle::{
            self, Ended, NoAgreement, NotShared, NotSigned, NotYetValid, OutOfScope, RetentionOver,
            Suspended,
        },
        Party, Purpose, ScopeFacts, Share, Terms, binds_all, covering, granted, retention_end,
    },
    commitment::RecordType,
    records::Category,
};

use crate::aeo::samples::{day, removed};

/// Brazil's request for a record that Uruguay filed on day 20.
const REQUEST: Asked<'static> = Asked {
    owner: "uy",
    receiver: "br",
    record_type: RecordType::ControlResult,
    facts: Some(ScopeFacts {
        chapter: 8,
        categories: &[Category::Valuation, Category::Origin],
        aeo_types: &[AeoType::S],
        aeo_roles: &[SupplyChainRole::Exporter],
        recorded_ms: day(20),
    }),
};

/// An agreement on control results for the days 10 to 49, which both parties signed on day 5.
fn agreement(id: &str, change: impl FnOnce(&mut Agreement)) -> Agreement {
    let share = Share {
        record_type: RecordType::ControlResult,
        withheld: Vec::new(),
        chapters: Vec::new(),
        categories: Vec::new(),
        aeo_types: Vec::new(),
        aeo_roles: Vec::new(),
    };
    let terms = Terms {
        shares: vec![share],
        purposes: vec![Purpose::RiskModels],
        valid_from: Date(10),
        valid_until: Some(Date(49)),
        text: None,
        keep_days: None,
        replaces: None,
        onward: None,
        two_persons: None,
    };
    let party = |member: &str| Party { signed_ms: Some(day(5)), ..Party::new(member.into()) };
    let mut agreement = Agreement { id: id.into(), terms, parties: ["br", "uy"].map(party).into() };
    change(&mut agreement);
    agreement
}

fn withholding(id: &str, pointers: &[&str]) -> Agreement {
    agreement(id, |it| it.terms.shares[0].withheld = pointers.iter().map(|&it| it.into()).collect())
}

fn keeping(id: &str, days: Option<u32>) -> Agreement {
    agreement(id, |it| it.terms.keep_days = days)
}

fn replacing(old: &str, mut new: Agreement) -> Agreement {
    new.terms.replaces = Some(old.into());
    new
}

fn granting(agreements: &[Agreement], at_ms: u64) -> Result<&str, Obstacle> {
    granted(agreements, &REQUEST, at_ms).map(|grant| grant.agreement.id.as_str())
}

/// Returns the obstacle on day 30 under one changed agreement.
fn obstacle(change: impl FnOnce(&mut Agreement)) -> Option<Obstacle> {
    granting(&[agreement("a", change)], day(30)).err()
}

#[test]
fn an_agreement_shares_from_the_start_of_its_first_day_to_the_end_of_its_last() {
    let all = [keeping("a", None)];
    for (at_ms, expected) in [
        (day(10) - 1, Err(NotYetValid)),
        (day(10), Ok("a")),
        (day(50) - 1, Ok("a")),
        (day(50), Err(Ended)),
    ] {
        assert_eq!(granting(&all, at_ms), expected, "{at_ms}");
    }
}

#[test]
fn either_party_can_keep_an_agreement_from_being_in_force() {
    for index in [0, 1] {
        assert_eq!(obstacle(|it| it.parties[index].member = "cl".into()), Some(NoAgreement));
        assert_eq!(obstacle(|it| it.parties[index].signed_ms = None), Some(NotSigned));
        assert_eq!(obstacle(|it| it.parties[index].left_ms = Some(day(25))), Some(Ended));
        assert_eq!(obstacle(|it| it.parties[index].suspended_ms = Some(day(25))), Some(Suspended));
    }
    assert_eq!(obstacle(|it| it.parties.push(Party::new("za".into()))), None);
}

#[test]
fn a_record_must_have_a_shared_type_and_match_every_filter() {
    let shared = |change: fn(&mut Share)| obstacle(|it| change(&mut it.terms.shares[0]));
    assert_eq!(shared(|it| it.record_type = RecordType::Document), Some(NotShared));
    assert_eq!(shared(|it| it.chapters = vec![7, 8]), None);
    assert_eq!(shared(|it| it.chapters = vec![7]), Some(OutOfScope));
    assert_eq!(shared(|it| it.categories = vec![Category::Origin, Category::Quantity]), None);
    assert_eq!(shared(|it| it.categories = vec![Category::Quantity]), Some(OutOfScope));
    assert_eq!(shared(|it| it.aeo_types = vec![AeoType::S]), None);
    assert_eq!(shared(|it| it.aeo_types = vec![AeoType::C]), Some(OutOfScope));
    assert_eq!(shared(|it| it.aeo_roles = vec![SupplyChainRole::Exporter]), None);
    assert_eq!(shared(|it| it.aeo_roles = vec![SupplyChainRole::Broker]), Some(OutOfScope));
}

#[test]
fn scope_and_retention_matter_only_for_one_record_under_an_agreement_that_has_begun() {
    let mut narrow = [keeping("a", Some(1))];
    narrow[0].terms.shares[0].chapters = vec![7];
    let any_record = Asked { facts: None, ..REQUEST };
    assert_eq!(granted(&narrow, &any_record, day(30)).err(), None);
    assert_eq!(retention_end(&narrow, &any_record, day(30)), None);
    assert_eq!(granting(&narrow, day(30)), Err(OutOfScope));
    assert_eq!(granting(&narrow, day(9)), Err(NotYetValid));
    narrow[0].parties[0].signed_ms = None;
    assert_eq!(granting(&narrow, day(30)), Err(NotSigned));
}

#[test]
fn the_first_agreement_that_withholds_the_fewest_fields_grants_and_photos_are_no_field() {
    for (first, second, expected) in [
        (&["/x", "/y"][..], &["/x"][..], "b"),
        (&["/x"], &["/x", "/y"], "a"),
        (&["/x"], &["/y"], "a"),
        (&[Share::WITH_PHOTOS, "/x"], &["/y"], "a"),
        (&["/x"], &[Share::WITH_PHOTOS], "b"),
    ] {
        let all = [withholding("a", first), withholding("b", second)];
        assert_eq!(granting(&all, day(30)), Ok(expected), "{first:?} {second:?}");
    }
}

#[test]
fn a_replacement_ends_the_old_agreement_once_it_is_valid_and_both_parties_have_signed() {
    let valid_later = agreement("new", |it| it.terms.valid_from = Date(30));
    let signed_later =
        |index: usize| agreement("new", |it| it.parties[index].signed_ms = Some(day(30)));
    for mut new in [valid_later, signed_later(0), signed_later(1)] {
        new.terms.shares.clear();
        let all = [keeping("old", None), replacing("old", new)];
        for (at_ms, expected) in
            [(day(30) - 1, Ok("old")), (day(30), Err(Ended)), (day(31), Err(Ended))]
        {
            assert_eq!(granting(&all, at_ms), expected);
            assert_eq!(binds_all(&all, &all[0], at_ms), expected.map(drop));
            let ids =
                covering(&all, &REQUEST, at_ms).into_iter().map(|it| it.agreement.id.as_str());
            assert_eq!(Vec::from_iter(ids), expected.ok().as_slice());
        }
    }
}

#[test]
fn an_agreement_replaces_nothing_if_a_party_had_left_it_when_it_began() {
    for (left_ms, expected) in
        [(day(10) - 1, Ok("old")), (day(10), Ok("old")), (day(10) + 1, Err(Ended))]
    {
        let new = agreement("new", |it| it.parties[1].left_ms = Some(left_ms));
        assert_eq!(granting(&[keeping("old", None), replacing("old", new)], day(30)), expected);
    }
}

#[test]
fn an_agreement_is_replaced_only_between_two_of_its_parties() {
    let with_chile = agreement("new", |it| it.parties[0].member = "cl".into());
    let all = [keeping("old", None), replacing("old", with_chile)];
    assert_eq!(granting(&all, day(30)), Ok("old"));
    assert_eq!(binds_all(&all, &all[0], day(30)), Ok(()));
}

#[test]
fn a_departure_is_reported_before_a_missing_signature_of_a_third_party() {
    let mut trilateral = agreement("a", |it| it.parties.push(Party::new("za".into())));
    assert_eq!(binds_all(&[], &trilateral, day(30)), Err(NotSigned));
    trilateral.parties[0].left_ms = Some(day(25));
    assert_eq!(binds_all(&[], &trilateral, day(30)), Err(Ended));
}

#[test]
fn a_removed_member_has_left_at_its_removal_unless_it_had_left_before() {
    let former = [removed("cl", day(15)), removed("uy", day(25))];
    for (left_ms, expected) in [(None, day(25)), (Some(day(22)), day(22))] {
        let read = agreement("a", |it| it.parties[1].left_ms = left_ms).after_removals(&former);
        assert_eq!(read, agreement("a", |it| it.parties[1].left_ms = Some(expected)));
    }
}

#[test]
fn retention_ends_with_the_longest_period_of_the_agreements_that_were_not_replaced() {
    let unrelated = agreement("c", |it| it.terms.shares.clear());
    for (all, end) in [
        (vec![keeping("a", Some(3))], Some(23)),
        (vec![keeping("a", Some(3)), keeping("b", Some(5))], Some(25)),
        (vec![keeping("a", Some(3)), keeping("b", None)], None),
        (vec![keeping("a", Some(3)), unrelated.clone()], Some(23)),
        (vec![keeping("a", None), replacing("a", keeping("b", Some(3)))], Some(23)),
        // If all were replaced, the shortest period applies.
        (
            vec![
                keeping("a", Some(3)),
                replacing("a", keeping("b", Some(5))),
                replacing("b", unrelated),
            ],
            Some(23),
        ),
        (Vec::new(), None),
    ] {
        assert_eq!(retention_end(&all, &REQUEST, day(30)), end.map(day), "{all:?}");
    }
}

#[test]
fn a_record_is_shared_until_the_millisecond_before_its_retention_ends() {
    let all = [keeping("a", Some(3))];
    assert_eq!(granting(&all, day(23) - 1), Ok("a"));
    assert_eq!(granting(&all, day(23)), Err(RetentionOver));
}

#[test]
fn an_agreement_that_had_ended_when_a_record_was_filed_has_no_say_in_its_retention() {
    for (left_ms, has_covered) in [(day(20) - 1, false), (day(20), false), (day(20) + 1, true)] {
        let left = |mut it: Agreement| {
            it.parties[0].left_ms = Some(left_ms);
            it
        };
        let alone = [left(keeping("a", Some(3)))];
        assert_eq!(granting(&alone, day(30)), Err(if has_covered { RetentionOver } else { Ended }));
        assert_eq!(retention_end(&alone, &REQUEST, day(30)), has_covered.then_some(day(23)));
        let both = [left(keeping("a", None)), keeping("b", Some(3))];
        assert_eq!(granting(&both, day(30)), Err(if has_covered { Ended } else { RetentionOver }));
    }
}

#[test]
fn a_suspended_agreement_allows_retention_unless_it_was_replaced() {
    let suspended = agreement("a", |it| it.parties[0].suspended_ms = Some(day(25)));
    let brief = keeping("b", Some(3));
    assert_eq!(granting(&[suspended.clone(), brief.clone()], day(30)), Err(Suspended));
    assert_eq!(granting(&[suspended, replacing("a", brief)], day(30)), Err(RetentionOver));
}

#[test]
fn a_withheld_pointer_covers_its_nested_fields_and_a_star_covers_every_entry() {
    let share = withholding("a", &["/lines/*/remarks", "/operator"]).terms.shares.remove(0);
    for pointer in ["/operator", "/operator/name", "/lines/12/remarks"] {
        assert!(share.withholds(pointer), "{pointer}");
    }
    for pointer in ["/operators", "/lines", "/lines/12", "/lines/12/hs"] {
        assert!(!share.withholds(pointer), "{pointer}");
    }
}

#[test]
fn taking_the_marker_of_photos_leaves_the_withheld_fields() {
    let mut share = withholding("a", &[Share::WITH_PHOTOS, "/x"]).terms.shares.remove(0);
    for had_marker in [true, false] {
        assert_eq!(share.take_photos(), had_marker);
        assert_eq!(share.withheld, ["/x"]);
    }
}
