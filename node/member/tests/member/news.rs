//! The findings that are news, for an account and for the feed.

use std::time::Duration;

use precinto_member::notices::{
    results::{OpenResults, finding_key, open_results},
    selection::ConcernFilter,
    watching::Watch,
};
use precinto_protocol::{identity::Role, records::WithdrawalReason};
use precinto_register::{Audience, Concern, NOTIFICATION_PERIOD_MS, Revision};
use serde_json::{Value, json};

use crate::{lookouts, results::*, screening::*, support::*};

fn of_2016(mut document: Value) -> Value {
    document["controlled"] = "2016-05-01T10:00:00Z".into();
    document
}

fn bound_for_uruguay(mut document: Value) -> Value {
    document["route"]["destination"] = "UY".into();
    document
}

async fn open(fixture: &Fixture, role: Role) -> OpenResults {
    open_results(&fixture.member, &login(role), &Watch::default(), 10).await.unwrap()
}

async fn listed(fixture: &Fixture) -> Vec<u8> {
    open(fixture, Role::Officer).await.newest_versions.iter().map(|it| it.0.key.1.0[0]).collect()
}

/// Returns the ids of the selected findings that changed after `sequence`, each with whether it is
/// news. Also returns the last sequence number.
async fn feed(fixture: &Fixture, concerns: &[&str], sequence: u64) -> (Vec<(u8, bool)>, u64) {
    let filter = ConcernFilter::new(concerns).unwrap();
    let audience = Audience { country: "UY".into(), ..Audience::default() };
    let reading = fixture.member.findings.with_links(Duration::ZERO, |index| {
        let selected = index.links.changes_after(sequence).filter_map(|(_, key, linked)| {
            Some((key.1.0[0], filter.select(linked?, index, &audience)?.is_news))
        });
        (selected.collect(), index.links.last_sequence())
    });
    reading.await.unwrap()
}

#[tokio::test]
async fn an_archive_is_not_news_but_its_retraction_is_and_comes_last() {
    let fixture = start_with_aeos();
    let mut earlier = seizure("exporter", GAMMA);
    earlier["controlled"] = "2026-01-10T10:00:00Z".into();
    file(&fixture, 1, &seizure("exporter", GAMMA));
    file(&fixture, 2, &earlier);
    let archived = bound_for_uruguay(of_2016(seizure("exporter", DELTA)));
    let old_findings = [3, 4].map(|id| file(&fixture, id, &archived));
    assert_eq!(listed(&fixture).await, [1, 2]);
    correct(&fixture, &old_findings[0], &archived);
    let withdrawn = Some(WithdrawalReason::Mistake);
    revise(&fixture, Revision { withdrawn, ..revision(&old_findings[1]) });
    assert_eq!(listed(&fixture).await, [1, 2, 4]);
}

#[tokio::test]
async fn an_answer_is_news_however_old_its_control_is() {
    let fixture = start_with_aeos();
    let mut answer = version(BR, 1, 1, &of_2016(document("minor", &[GAMMA])));
    answer.prompted_by = Some((UY.into(), answer.key.1));
    edit(&fixture, |it| it.insert(answer));
    assert_eq!(listed(&fixture).await, [1]);
    assert_eq!(feed(&fixture, &["answer"], 0).await.0, [(1, true)]);
}

#[tokio::test]
async fn every_correction_that_can_end_a_flag_is_a_retraction() {
    let mut original = seizure("exporter", GAMMA);
    original["identifiers"] = with_identifier("container", CONTAINER)["identifiers"].take();
    for (pointer, value, is_retraction) in [
        ("/route/destination", "AR", false),
        ("/controlled", "2026-02-28T10:00:00Z", false),
        ("/controlled", "2026-02-26T10:00:00Z", true),
        ("/irregularities/0/severity", "minor", true),
        ("/operators/0/role", "carrier", true),
        ("/identifiers/0/value", "MSKU9070323", true),
    ] {
        let fixture = start();
        let finding = file(&fixture, 1, &original);
        let mut corrected = original.clone();
        *corrected.pointer_mut(pointer).unwrap() = json!(value);
        correct(&fixture, &finding, &corrected);
        let reading = fixture.member.findings.with_links(Duration::ZERO, |index| {
            let notice = index.links.notice(&finding.key, &index.view(), &Audience::default());
            notice.unwrap().is_retraction()
        });
        assert_eq!(reading.await.unwrap(), is_retraction, "{pointer} {value}");
    }
}

#[tokio::test]
async fn the_feed_selects_what_an_account_lists_and_keeps_old_findings_on_own_aeos() {
    let fixture = start_with_aeos();
    file(&fixture, 1, &bound_for_uruguay(seizure("exporter", GAMMA)));
    file(&fixture, 2, &seizure("exporter", GAMMA));
    file(&fixture, 3, &document("minor", &[OWN_AEO]));
    file(&fixture, 4, &bound_for_uruguay(document("minor", &[GAMMA])));
    file(&fixture, 5, &of_2016(seizure("exporter", OWN_AEO)));
    file(&fixture, 6, &of_2016(bound_for_uruguay(seizure("exporter", GAMMA))));
    assert_eq!(listed(&fixture).await, [1, 3, 2]);
    for (concerns, selected) in [
        (&[][..], &[(3, true), (5, false)][..]),
        (&["route"], &[(1, true)]),
        (&["serious"], &[(1, true), (2, true)]),
        (&["all"], &[(1, true), (2, true), (3, true), (5, false)]),
    ] {
        assert_eq!(feed(&fixture, concerns, 0).await.0, selected, "{concerns:?}");
    }
    assert!(ConcernFilter::new(&["measure"]).unwrap_err().contains("is not one of all, own-aeo"));
}

#[tokio::test]
async fn a_finding_changes_in_the_feed_when_it_stops_being_news() {
    let fixture = start_with_aeos();
    let finding = file(&fixture, 1, &seizure("exporter", OWN_AEO));
    let (_, sequence) = feed(&fixture, &[], 0).await;
    set_time(finding.controlled_ms + NOTIFICATION_PERIOD_MS);
    assert_eq!((feed(&fixture, &[], sequence).await.0, listed(&fixture).await), (vec![], vec![1]));
    set_time(time_ms() + 1);
    assert_eq!(feed(&fixture, &[], sequence).await.0, [(1, false)]);
    assert!(listed(&fixture).await.is_empty());
}

#[tokio::test]
async fn a_finding_changes_in_the_feed_when_the_own_authorization_ends() {
    let fixture = start_with_aeos();
    file(&fixture, 1, &document("minor", &[OWN_AEO]));
    let (selected, sequence) = feed(&fixture, &[], 0).await;
    assert_eq!((selected, sequence), (vec![(1, true)], 1));
    change_status("withdraw", (UY, "UY-1", OWN_AEO.tag()), None);
    assert_eq!(feed(&fixture, &[], sequence).await.0, [(1, false)]);
    assert!(listed(&fixture).await.is_empty());
}

#[tokio::test]
async fn a_lookout_makes_a_minor_finding_a_concern_while_it_lasts() {
    let fixture = start_with_aeos();
    file(&fixture, 1, &document("minor", &[GAMMA]));
    let (selected, sequence) = feed(&fixture, &["all"], 0).await;
    assert_eq!(selected, []);
    let lookout = lookouts::set(&fixture, "olga", lookouts::firm(GAMMA)).await;
    assert_eq!(open(&fixture, Role::Officer).await.detailed[0].concerns, [Concern::Lookout]);
    let (selected, sequence) = feed(&fixture, &["lookout"], sequence).await;
    assert_eq!(selected, [(1, true)]);
    lookouts::end(&fixture, &lookout);
    assert_eq!(feed(&fixture, &["lookout"], sequence).await, (vec![], sequence + 1));
    assert!(listed(&fixture).await.is_empty());
}

#[tokio::test]
async fn a_handled_result_is_hidden_at_every_node_until_it_is_corrected() {
    let first = start_with_aeos();
    let second = first.sibling();
    let document = seizure("exporter", GAMMA);
    let finding = file(&second, 1, &document);
    let handle = |fixture: &Fixture, account, stamp| {
        fixture.member.handled.add(account, &[(finding_key(&finding), stamp)], time_ms()).unwrap();
    };
    handle(&first, "ivan", finding.recorded_ms);
    handle(&second, "late", finding.recorded_ms - 1);
    first.synchronize(&second);
    assert!(listed(&second).await.is_empty());
    assert!(screen(&second, with_firm("exporter", GAMMA)).await.is_flagged());
    correct(&second, &finding, &document);
    let reopened = open(&second, Role::Analyst).await;
    assert_eq!(reopened.detailed[0].handled_by.as_deref(), Some("ivan"));
}

#[tokio::test]
async fn a_supervisor_learns_of_an_own_seizure_in_a_partner_carrier_s_truck() {
    let fixture = start_with_aeos();
    let in_truck = seizure("carrier", PARTNER_AEO);
    edit(&fixture, |it| it.insert(version(UY, 1, 1, &in_truck)));
    edit(&fixture, |it| it.insert(version(UY, 2, 1, &of_2016(in_truck.clone()))));
    let own_findings = open(&fixture, Role::Supervisor).await.own_findings;
    let [(finding, holders)] = &own_findings[..] else { panic!("expected one finding") };
    assert_eq!((finding.key.1.0[0], &*holders[0].role), (1, "carrier"));
}
