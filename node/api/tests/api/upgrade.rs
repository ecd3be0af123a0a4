//! The upgrade of a channel of protocol version 2 to the node's release.

use base64ct::{Base64, Encoding};
use precinto_protocol::{
    aeo::DAY_MS,
    cbor,
    governance::{Action, Ballot, Installation},
    limits::NEWEST_VERSION,
    registry::MethodPolicy,
};
use serde_json::{Value, json};

use crate::{
    fake::{MODULE, TIME_MS},
    support::{ADMIN, Api, api},
};

const DRAFT: &str = "/v1/governance/configuration?upgrade=true";
const PROPOSE: &str = "precinto proposal new --upgrade";
const ACTIVATE: Action = Action::ActivateProtocol(3);

/// Makes the node report an outdated contract, and returns the action that upgrades it.
fn outdate(api: &Api, id: u32, method_count: u32) -> Action {
    let policy =
        |n: u32| MethodPolicy { method: format!("method-{n:03}"), policy: "owner.officer".into() };
    let policies = (0..method_count).map(policy).collect();
    let installation = Installation { name: format!("c{id}"), id, code_hash: MODULE, policies };
    api.governance.1.lock().unwrap().installations.push(installation.clone());
    Action::InstallContract(installation)
}

/// Returns the drafted actions, and the notes as JSON.
async fn draft(api: &Api) -> (Vec<Action>, String) {
    let upgrade = api.get(DRAFT).await.json()["upgrade"].take();
    let actions = Base64::decode_vec(upgrade["actions"].as_str().unwrap()).unwrap();
    (cbor::decode(&actions).unwrap(), upgrade["notes"].to_string())
}

async fn problem(api: &Api) -> Value {
    api.get("/v1/problems").await.json()["problems"][0].take()
}

#[tokio::test]
async fn the_problem_and_the_draft_have_what_no_pending_proposal_covers() {
    let api = api();
    let install = outdate(&api, 40, 1);
    let listed = problem(&api).await;
    assert_eq!(
        listed["detail"],
        "the protocol version is 2, not 3; these contracts have earlier rules: c40"
    );
    assert_eq!(listed["commands"], json!([PROPOSE]));
    assert_eq!(draft(&api).await.0, [ACTIVATE, install.clone()]);

    api.governance.open(install.clone());
    let show = "precinto proposal show 1";
    assert_eq!(problem(&api).await["commands"], json!([show, PROPOSE]));
    assert_eq!(draft(&api).await.0, [ACTIVATE]);
    api.governance.0.lock().unwrap().state.configuration.protocol = NEWEST_VERSION;
    assert_eq!(problem(&api).await["commands"], json!([show]));
    let (actions, notes) = draft(&api).await;
    assert!(actions.is_empty() && notes.contains("proposal 1"), "{notes}");

    // An expired proposal covers nothing.
    api.governance.0.lock().unwrap().state.time_ms += DAY_MS;
    assert_eq!(draft(&api).await.0, [install]);
    api.governance.0.lock().unwrap().state.configuration.contracts[0].policies.clear();
    api.get(DRAFT).await.problem(409, "governance-not-enabled");
    assert!(problem(&api).await["commands"].to_string().contains("precinto root enable"));
}

#[tokio::test]
async fn an_upgrade_beyond_the_size_of_a_proposal_is_split() {
    let api = api();
    let first = outdate(&api, 40, 150);
    let second = outdate(&api, 41, 150);
    let (actions, notes) = draft(&api).await;
    assert_eq!(actions, [ACTIVATE, first.clone()]);
    assert!(notes.contains("only 2 of the upgrade's 3 actions"), "{notes}");
    api.governance.open(first);
    assert_eq!(draft(&api).await.0, [ACTIVATE, second]);
}

#[tokio::test]
async fn an_active_or_unknown_protocol_version_is_refused_despite_force() {
    let api = api();
    api.governance.0.lock().unwrap().state.configuration.protocol = NEWEST_VERSION;
    for (version, cause) in [(NEWEST_VERSION, "already has"), (NEWEST_VERSION + 1, "up to")] {
        let action = json!({ "kind": "activate-protocol", "version": version });
        let body = json!({ "reason": "agreed", "actions": [action], "force": true });
        for path in ["/v1/proposals", "/v1/proposals/preview"] {
            let detail =
                api.post_as(ADMIN, path, body.clone()).await.problem(422, "invalid-change");
            assert!(detail.contains(cause), "{detail}");
        }
    }
}

#[tokio::test]
async fn a_proposal_awaits_the_members_vote_until_its_ballot() {
    let api = api();
    let awaited = async || api.get("/v1/problems").await.json()["awaited_votes"].take();
    api.governance.open(ACTIVATE);
    assert_eq!(awaited().await, json!([{ "proposal": 1, "expires_ms": TIME_MS + DAY_MS }]));
    let ballot = Ballot { member: "uy-dna".into(), approve: false, time_ms: TIME_MS };
    api.governance.0.lock().unwrap().proposals[0].ballots.push(ballot);
    assert_eq!(awaited().await, json!([]));
    api.governance.open(Action::RemoveMember("uy-dna".into()));
    assert_eq!(awaited().await, json!([]));
}
