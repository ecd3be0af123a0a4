//! Versions, scheduled changes and guards, also in a channel whose contract checks no guards.

use precinto_protocol::{
    aeo::{
        Action, AeoStatus, Amend, Authorization, ChangeStatus, DAY_MS, Date, Person, Transition,
        schedule::{Guarded, Term},
    },
    cbor,
    hash::Hash,
    identity::{KeyId, Role},
    state::RecordLogEntry,
};
use serde_json::{Value, json};

use crate::{
    aeo::last,
    aeo_queries::authorization,
    fake::TIME_MS,
    support::{Api, api},
};

const PATH: &str = "/v1/aeo/authorizations";
const LATER_MS: u64 = TIME_MS + 21 * DAY_MS;

/// Gives the node the authorization UY-1, with these changes after its grant. An amendment renews
/// it until 2031.
pub(crate) fn record(api: &Api, changes: &[(Action, u64)]) {
    let mut recorded: Authorization = authorization("UY-1", "2028-12-31").authorization;
    let mut entries = Vec::new();
    let mut present = None;
    for &(action, effective_ms) in [(Action::Certify, 1)].iter().chain(changes) {
        match action {
            Action::Amend => recorded.terms.valid_until = Date::parse("2031-12-31"),
            Action::Suspend => recorded.status = AeoStatus::Suspended,
            Action::Withdraw => recorded.status = AeoStatus::Withdrawn,
            _ => recorded.status = AeoStatus::Valid,
        }
        if effective_ms <= TIME_MS {
            present = Some(recorded.clone().stand(TIME_MS));
        }
        let transition = Transition {
            action,
            effective_ms,
            class: None,
            reference: String::new(),
            proposed_by: None,
            by: Person { key_id: KeyId::of(&[1; 32]), pseudonym: None },
            authorization: recorded.clone(),
        };
        entries.push(RecordLogEntry {
            height: 1,
            index: 0,
            time_ms: TIME_MS,
            transaction: Hash::ZERO,
            member: "uy-dna".into(),
            payload: cbor::encode(&transition),
        });
    }
    api.node.answer("number", &present);
    api.node.answer("history", &entries);
}

fn amendment(follows: u32, overwrite: &[&str]) -> Value {
    json!({
        "number": "UY-1", "types": ["AEOC"], "roles": ["importer"], "valid_until": "2028-12-31",
        "follows": follows, "overwrite": overwrite,
    })
}

#[tokio::test]
async fn scheduled_changes_are_listed_and_cancelled() {
    let api = api();
    record(
        &api,
        &[(Action::Amend, LATER_MS), (Action::Suspend, LATER_MS), (Action::Withdraw, LATER_MS + 1)],
    );
    let listed = api.get("/v1/aeo/numbers/uy-dna/UY-1/versions").await.json();
    assert_eq!(
        (&listed["version"], &listed["versions"][1]["phase"]),
        (&json!(4), &json!("scheduled"))
    );
    let renewal = json!([{ "term": "valid_until", "from": "2028-12-31", "to": "2031-12-31" }]);
    assert_eq!(listed["versions"][1]["changes"], renewal);

    let path = format!("{PATH}/cancel");
    let cancel = |version: u32| api.post(&path, json!({ "number": "UY-1", "version": version }));
    cancel(2).await;
    let (args, guard): Guarded<Amend> = last(&api, "amend", Role::Officer);
    assert_eq!(
        (args.effective_ms, args.terms.valid_until),
        (Some(LATER_MS), Date::parse("2028-12-31"))
    );
    assert_eq!((guard.follows, guard.cancels), (Some(4), true));
    cancel(3).await;
    assert_eq!(
        last::<Guarded<ChangeStatus>>(&api, "reinstate", Role::Officer).0.effective_ms,
        Some(LATER_MS)
    );
    cancel(4).await.problem(409, "terminal-status");
    for version in [0, 1, 5] {
        cancel(version).await.problem(409, "not-scheduled");
    }
}

#[tokio::test]
async fn the_node_checks_guards_only_for_a_contract_that_does_not() {
    let api = api();
    let amend = format!("{PATH}/amend");
    record(&api, &[(Action::Amend, LATER_MS), (Action::Suspend, LATER_MS)]);
    api.post(&amend, amendment(2, &["roles"])).await;
    let (_, guard): Guarded<Amend> = last(&api, "amend", Role::Officer);
    assert_eq!((guard.follows, guard.overwrite), (Some(2), vec![Term::Roles]));

    api.node.answer("revision", &1);
    api.post(&amend, amendment(2, &["valid_until"])).await.problem(409, "not-newest");
    api.post(&amend, amendment(3, &[])).await.problem(409, "later-amendment");
    let urgent = json!({ "number": "UY-1", "class": "security" });
    api.post(&format!("{PATH}/suspend"), urgent).await.problem(409, "contract-outdated");
    assert!(api.node.seen().calls.is_empty());
    api.post(&amend, amendment(3, &["valid_until"])).await;
    assert!(last::<Amend>(&api, "amend", Role::Officer).terms.consent);
}
