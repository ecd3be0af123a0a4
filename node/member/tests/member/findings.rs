//! The notices of control results, over a real index of findings.

use std::{sync::Arc, time::Duration};

use precinto_member::notices::{
    results::{OpenResults, finding_key, findings_list_key, open_results, record_shown_findings},
    watching::{MAX_WATCHED_OPERATORS, Watch},
};
use precinto_ports::{ReadContext, codes};
use precinto_protocol::{
    agreements::RecordRef,
    hash::Hash,
    identity::Role,
    records::{RecordId, WithdrawalReason},
};
use precinto_records::RecordType;
use precinto_register::{
    Concern, Finding, NOTIFICATION_PERIOD_MS, NamedAuthorization, ResultChange, Revision,
};
use serde_json::{Value, json};

use crate::{results::*, support::*};

async fn open(fixture: &Fixture, role: Role, watch: &Watch) -> OpenResults {
    open_results(&fixture.member, &login(role), watch, 10).await.unwrap()
}

fn ids(open: &OpenResults) -> Vec<u8> {
    open.newest_versions.iter().map(|it| it.0.key.1.0[0]).collect()
}

/// Describes each finding by its id and its authorization numbers.
fn describe(findings: &[(Arc<Finding>, Vec<NamedAuthorization>)]) -> Vec<String> {
    let describe = |(finding, named): &(Arc<Finding>, Vec<NamedAuthorization>)| {
        let numbers = Vec::from_iter(named.iter().map(|it| &*it.number));
        format!("{}: {}", finding.key.1.0[0], numbers.join(" "))
    };
    findings.iter().map(describe).collect()
}

fn watching(firm: Firm) -> Watch {
    Watch { operators: [firm.tag().to_hex()].into(), ..Watch::default() }
}

fn dismissing(key: String, time_ms: u64) -> Watch {
    Watch { findings: [(key, time_ms)].into(), ..Watch::default() }
}

#[tokio::test]
async fn a_partner_s_seizure_that_names_an_own_aeo_is_announced() {
    let fixture = start_with_aeos();
    let seizure = add(&fixture, (BR, 1), "serious", &[OWN_AEO]);
    edit(&fixture, |it| it.set_missing(("cl-sna".into(), RecordId([9; 16])), true));
    let open = open(&fixture, Role::Inspector, &Watch::default()).await;
    let [result] = &open.detailed[..] else { panic!("expected one result") };
    assert_eq!(*result.newest, seizure);
    assert_eq!(
        (result.change, result.withdrawn, result.is_awaited),
        (ResultChange::New, None, false)
    );
    assert_eq!(result.concerns, [Concern::OwnAeo]);
    assert_eq!(result.holders[0].authorization.number, "UY-1");
    assert!(result.unlinked.is_none());
    assert_eq!(result.findings(), [Some(&Arc::new(seizure)), None]);
    assert_eq!(describe(&open.authorization_findings), ["1: UY-1"]);
    assert_eq!(open.incomplete_owners, ["cl-sna"]);
    assert!(fixture.take_reads().is_empty());
}

#[tokio::test]
async fn a_minor_finding_needs_an_own_aeo_or_a_watched_firm() {
    let fixture = start_with_aeos();
    add(&fixture, (BR, 1), "minor", &[OWN_AEO]);
    add(&fixture, (BR, 2), "minor", &[PARTNER_AEO]);
    add(&fixture, (BR, 3), "minor", &[UNRELATED]);
    add(&fixture, (UY, 4), "serious", &[OWN_AEO]);
    for (watch, expected, named) in [
        (Watch::default(), &[1][..], &["1: UY-1"][..]),
        (watching(PARTNER_AEO), &[2, 1], &["2: BR-2", "1: UY-1"]),
        (watching(UNRELATED), &[3, 1], &["1: UY-1"]),
    ] {
        let open = open(&fixture, Role::Officer, &watch).await;
        assert_eq!(ids(&open), expected);
        assert_eq!(describe(&open.authorization_findings), named);
    }
}

#[tokio::test]
async fn relevant_results_come_first_and_only_the_first_have_details() {
    let fixture = start_with_aeos();
    add(&fixture, (BR, 1), "serious", &[OWN_AEO, PARTNER_AEO]);
    let mut routed = document("serious", &[UNRELATED]);
    routed["route"]["destination"] = "UY".into();
    edit(&fixture, |it| it.insert(version(BR, 2, 1, &routed)));
    add(&fixture, (BR, 3), "minor", &[OWN_AEO]);
    add(&fixture, (BR, 4), "serious", &[UNRELATED]);
    add(&fixture, (BR, 5), "serious", &[PARTNER_AEO]);
    let first =
        open_results(&fixture.member, &login(Role::Officer), &Watch::default(), 2).await.unwrap();
    assert_eq!(ids(&first), [2, 1, 3, 5, 4]);
    let concerns = Vec::from_iter(first.detailed.iter().map(|it| it.concerns.clone()));
    assert_eq!(concerns, [[Concern::Route], [Concern::OwnAeo]]);
    assert_eq!(describe(&first.authorization_findings), ["1: UY-1", "3: UY-1"]);

    let watched = open(&fixture, Role::Officer, &watching(PARTNER_AEO)).await;
    assert_eq!(describe(&watched.authorization_findings), ["5: BR-2", "1: UY-1 BR-2", "3: UY-1"]);
}

#[tokio::test]
async fn an_ended_authorization_is_listed_only_if_it_is_watched() {
    let fixture = start_with_aeos();
    add(&fixture, (BR, 1), "serious", &[OWN_AEO]);
    change_status("withdraw", (UY, "UY-1", OWN_AEO.tag()), None);
    let unwatched = open(&fixture, Role::Officer, &Watch::default()).await;
    assert_eq!(ids(&unwatched), [1]);
    assert!(unwatched.authorization_findings.is_empty());
    let watched = open(&fixture, Role::Officer, &watching(OWN_AEO)).await;
    assert_eq!(describe(&watched.authorization_findings), ["1: UY-1"]);
}

#[tokio::test]
async fn a_finding_is_open_until_it_is_dismissed_or_old() {
    let fixture = start_with_aeos();
    let finding = add(&fixture, (BR, 1), "serious", &[OWN_AEO]);
    let key = format!("br-rfb/{}", RecordId([1; 16]));
    let list_key = format!("findings:{key}");
    assert_eq!((&finding_key(&finding), &findings_list_key(&finding)), (&key, &list_key));
    let counts = async |watch: Watch| {
        let open = open(&fixture, Role::Officer, &watch).await;
        (open.detailed.len(), open.authorization_findings.len())
    };
    let recorded_ms = finding.recorded_ms;
    assert_eq!(counts(dismissing(key.clone(), recorded_ms - 1)).await, (1, 1));
    assert_eq!(counts(dismissing(key, recorded_ms)).await, (0, 0));
    assert_eq!(counts(dismissing(list_key.clone(), recorded_ms - 1)).await, (1, 1));
    assert_eq!(counts(dismissing(list_key, recorded_ms)).await, (1, 0));
    set_time(recorded_ms + NOTIFICATION_PERIOD_MS + 1);
    assert_eq!(counts(Watch::default()).await, (0, 0));
}

#[tokio::test]
async fn results_need_a_reader_s_role_and_loaded_indexes() {
    let fixture = start_with_aeos();
    add(&fixture, (BR, 1), "serious", &[OWN_AEO]);
    let count = async |role| {
        let open = open_results(&fixture.member, &login(role), &Watch::default(), 10).await;
        open.map(|it| it.newest_versions.len())
    };
    assert_eq!(count(Role::Auditor).await, Some(1));
    assert_eq!(count(Role::Admin).await, Some(0));
    assert_eq!(fixture.records.indexes().name_waits, [Duration::from_secs(1)]);
    fixture.records.indexes().is_catching_up = true;
    assert_eq!(count(Role::Auditor).await, None);
    fixture.records.indexes().is_catching_up = false;
    fixture.records.indexes().names_error = Some(failure(codes::NOT_CAUGHT_UP));
    assert_eq!(count(Role::Auditor).await, None);
}

#[tokio::test]
async fn a_supervisor_sees_own_findings_that_await_a_decision() {
    let fixture = start_with_aeos();
    let finding = add(&fixture, (UY, 1), "serious", &[PARTNER_AEO]);
    let own = async |role, watch: Watch| describe(&open(&fixture, role, &watch).await.own_findings);
    let dismissed = |time_ms| dismissing(finding_key(&finding), time_ms);
    assert_eq!(own(Role::Supervisor, Watch::default()).await, ["1: BR-2"]);
    assert_eq!(own(Role::Supervisor, dismissed(finding.recorded_ms - 1)).await, ["1: BR-2"]);
    assert!(own(Role::Supervisor, dismissed(finding.recorded_ms)).await.is_empty());
    assert!(own(Role::Officer, Watch::default()).await.is_empty());
    withhold(PARTNER_AEO);
    assert!(own(Role::Supervisor, Watch::default()).await.is_empty());
}

#[tokio::test]
async fn a_correction_is_announced_again_when_its_document_arrives() {
    let fixture = start_with_aeos();
    let first = add(&fixture, (BR, 1), "serious", &[OWN_AEO]);
    let watch = dismissing(finding_key(&first), first.recorded_ms);
    revise(&fixture, Revision { is_shared: true, ..revision(&first) });
    let awaited = open(&fixture, Role::Officer, &watch).await;
    let result = &awaited.detailed[0];
    assert_eq!((result.change, result.is_awaited), (ResultChange::Corrected, true));
    assert_eq!(result.before.as_deref(), Some(&first));
    assert_eq!(Vec::from_iter(result.readable_versions().map(|it| it.version)), [1]);
    assert!(awaited.newest_versions[0].1);

    edit(&fixture, |it| it.insert(version(BR, 1, 2, &document("serious", &[UNRELATED]))));
    let arrived = open(&fixture, Role::Officer, &watch).await;
    let result = &arrived.detailed[0];
    assert_eq!((result.change, result.is_awaited), (ResultChange::Moved, false));
    assert_eq!(Vec::from_iter(result.readable_versions().map(|it| it.version)), [2, 1]);
    assert!(result.holders[0].is_former);
    assert_ne!(arrived.digest(), awaited.digest());
}

#[tokio::test]
async fn a_withdrawn_or_cleared_result_shows_only_the_earlier_finding() {
    let fixture = start_with_aeos();
    let first = add(&fixture, (BR, 1), "serious", &[OWN_AEO]);
    let suspended_ms = change_status("suspend", (UY, "UY-1", OWN_AEO.tag()), None);
    let withdrawal = Revision { withdrawn: Some(WithdrawalReason::Overturned), ..revision(&first) };
    let mut clearance = revision(&first);
    Arc::make_mut(&mut clearance.newest).categories.clear();
    for (revision, change) in
        [(withdrawal, ResultChange::Withdrawn), (clearance, ResultChange::Cleared)]
    {
        let reason = revision.withdrawn;
        revise(&fixture, revision);
        let open = open(&fixture, Role::Officer, &Watch::default()).await;
        let result = &open.detailed[0];
        assert_eq!((result.change, result.withdrawn), (change, reason));
        assert_eq!(result.findings(), [None, Some(&Arc::new(first.clone()))]);
        assert_eq!(result.concerns, [Concern::OwnAeo, Concern::Measure]);
        assert_eq!(result.holders[0].suspended_ms, Some(suspended_ms));
        assert!(open.authorization_findings.is_empty());
    }
}

#[tokio::test]
async fn the_withdrawal_of_an_erased_finding_reaches_its_readers_with_the_measures_since() {
    let fixture = start_with_aeos();
    let erased = version(BR, 1, 1, &Value::Null);
    revise(&fixture, Revision { withdrawn: Some(WithdrawalReason::Mistake), ..revision(&erased) });
    for index in 10..21 {
        let number = format!("UY-{index}");
        let operator = Hash([index; 32]);
        call(UY, "certify", &authorization(&number, operator));
        change_status("suspend", (UY, &number, operator), None);
    }
    assert!(open(&fixture, Role::Officer, &Watch::default()).await.detailed.is_empty());

    record_shown_findings(&fixture.member, &login(Role::Officer), vec![Arc::new(erased)])
        .await
        .unwrap();
    let open = open(&fixture, Role::Officer, &fixture.member.watch_lists.read("olga")).await;
    assert_eq!(open.detailed[0].readable_versions().count(), 0);
    let listed = (10..20).map(|it| json!({ "member": UY, "number": format!("UY-{it}") }));
    let expected = json!({ "total": 11, "authorizations": Vec::from_iter(listed) });
    assert_eq!(json!(open.detailed[0].unlinked), expected);
}

#[tokio::test]
async fn the_digest_changes_with_each_new_version_of_either_list() {
    let fixture = start_with_aeos();
    let digest = async || open(&fixture, Role::Supervisor, &Watch::default()).await.digest();
    let mut digests = vec![digest().await];
    for (owner, id, number) in [(BR, 1, 1), (BR, 1, 2), (UY, 2, 1), (UY, 2, 2)] {
        edit(&fixture, |it| {
            it.insert(version(owner, id, number, &document("serious", &[PARTNER_AEO])))
        });
        let new = digest().await;
        assert_eq!(new.len(), 16);
        assert_eq!(digest().await, new);
        assert!(!digests.contains(&new));
        digests.push(new);
    }
}

#[tokio::test]
async fn a_shown_finding_is_reported_once_and_its_earliest_version_is_remembered() {
    let fixture = start();
    let inspector = login(Role::Inspector);
    let shown = [(BR, 1, 2), (BR, 1, 1), (BR, 1, 3), (UY, 2, 1)];
    let shown = shown.map(|(owner, id, number)| Arc::new(version(owner, id, number, &Value::Null)));
    record_shown_findings(&fixture.member, &inspector, shown.to_vec()).await.unwrap();
    let told = fixture.member.watch_lists.read("olga").told;
    assert_eq!(told, [(finding_key(&shown[0]), START_MS + 101)].into());
    let reader = ReadContext { is_alert: true, ..inspector.read_context() };
    let record = |(owner, id): (&str, u8)| RecordRef {
        owner: owner.into(),
        record_type: RecordType::ControlResult,
        id: RecordId([id; 16]),
    };
    let expected = [(BR, 1), (UY, 2)].map(|it| (reader.clone(), record(it)));
    assert_eq!(*fixture.records.readers.lock().unwrap(), expected);

    *fixture.records.report_error.lock().unwrap() = Some(failure(codes::INTERNAL));
    let unreported = record_shown_findings(&fixture.member, &inspector, shown.to_vec()).await;
    assert_eq!(unreported, Err(failure(codes::INTERNAL)));
}

#[tokio::test]
async fn an_account_remembers_only_the_newest_findings() {
    let fixture = start();
    let template = version(BR, 1, 1, &Value::Null);
    let finding = |index: usize| {
        let mut finding = template.clone();
        finding.key.1 = RecordId((index as u128).to_be_bytes());
        finding.recorded_ms = index as u64;
        Arc::new(finding)
    };
    let shown = (0..=MAX_WATCHED_OPERATORS).map(finding).collect();
    record_shown_findings(&fixture.member, &login(Role::Officer), shown).await.unwrap();
    let told = fixture.member.watch_lists.read("olga").told;
    assert_eq!((told.len(), told.values().min()), (20_000, Some(&1)));
}

#[tokio::test]
async fn a_snapshot_lists_the_own_and_the_watched_authorizations_of_a_finding() {
    let fixture = start_with_aeos();
    certify(BR, "BR-4", DELTA);
    add(&fixture, (BR, 1), "serious", &[OWN_AEO, PARTNER_AEO, DELTA]);
    let numbers = fixture.member.findings.with_links(Duration::ZERO, |snapshot| {
        let linked = snapshot.links.changes_after(0).next().unwrap().2.unwrap();
        let affected = snapshot.affected_authorizations(linked, &[DELTA.tag()].into());
        Vec::from_iter(affected.into_iter().map(|it| it.number))
    });
    assert_eq!(numbers.await.unwrap(), ["BR-4", "UY-1"]);
}

#[tokio::test]
async fn only_a_response_with_findings_names_the_omitted_owners() {
    let fixture = start();
    fixture.records.indexes().partners_without_alerts = vec!["cl-sna".into()];
    let gaps = async |includes_findings| {
        let gaps = fixture
            .member
            .findings
            .omitted_owners(includes_findings, vec![BR.into()], Vec::new())
            .await
            .unwrap();
        [gaps.findings_not_permitted, gaps.findings_incomplete]
    };
    assert_eq!(gaps(true).await, [["cl-sna"], [BR]]);
    assert!(gaps(false).await.concat().is_empty());
}
