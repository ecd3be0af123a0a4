//! Calls, queries and proofs of the members' own contracts.

use std::{fs, path::Path};

use axum::{
    body::Body,
    http::{Method, StatusCode, header},
};
use precinto_ports::{NodePort, ProofOf};
use precinto_protocol::{
    hash::Hash,
    registry::{ContractEntry, MethodPolicy},
};
use serde_json::{Value, json};

use crate::{
    audit::trail,
    fake::MODULE,
    support::{ADMIN, AUDITOR, Api, OFFICER, SUPERVISOR, api, request},
};

const CALLS: &str = "/v1/calls?wait=committed";
const QUERY: &str = "/v1/query";

/// Returns the contract `seals`, whose method `affix` has this policy.
fn seals(policy: &str) -> ContractEntry {
    let policies = vec![MethodPolicy { method: "affix".into(), policy: policy.into() }];
    ContractEntry { id: 1001, name: "seals".into(), version: 1, code_hash: Hash::ZERO, policies }
}

fn affix() -> Value {
    json!({ "contract": "seals", "method": "affix", "args": "80" })
}

/// Starts the API in a channel with the contract `seals` and a second member's node.
async fn api_with_seals() -> Api {
    let api = api();
    let mut partner = api.node.nodes().await.unwrap().remove(0);
    partner.is_local = false;
    partner.node.member = "br-rfb".into();
    api.node.seen().other_nodes = vec![partner];
    api.node.seen().other_contracts = vec![seals("anyone")];
    api
}

#[tokio::test]
async fn an_account_acts_in_one_of_its_roles_that_the_policy_accepts() {
    let api = api_with_seals().await;
    let roles = ["officer", "supervisor"];
    let account = json!({ "name": "bea", "roles": roles });
    assert!(api.post_as(ADMIN, "/v1/users", account).await.status.is_success());
    let token = json!({ "name": "both", "roles": roles, "days": 1 });
    let token = api.post_as(ADMIN, "/v1/users/bea/tokens", token).await.json();
    let both = token["token"].as_str().unwrap();
    let unmet = "endorsements-do-not-meet-policy";
    for (policy, token, role, expected) in [
        ("owner.officer", OFFICER, None, "officer"),
        ("owner.officer", SUPERVISOR, None, "role-required"),
        ("owner.officer", SUPERVISOR, Some("officer"), "role-required"),
        ("owner.supervisor and 1 of others", both, None, "supervisor"),
        ("owner.supervisor and 1 of others", both, Some("officer"), "role-required"),
        ("(owner.officer and 1 of others) or owner.supervisor", both, None, "supervisor"),
        ("anyone", both, None, "officer"),
        ("anyone", both, Some("supervisor"), "supervisor"),
        ("anyone", AUDITOR, None, "role-required"),
        ("anyone", AUDITOR, Some("auditor"), "invalid-field"),
        ("owner.node", ADMIN, Some("node"), "invalid-field"),
        ("owner.node", ADMIN, None, unmet),
        ("2 of owner", both, None, unmet),
        ("owner.officer and owner.supervisor", both, None, unmet),
        ("owner.officer and 1 of others.officer", both, None, unmet),
    ] {
        api.node.seen().other_contracts = vec![seals(policy)];
        let mut form = affix();
        form["role"] = json!(role);
        let response = api.post_as(token, CALLS, form).await.json();
        let signed_role = api.node.seen().calls.pop().map(|(author, _)| author.role.name());
        assert_eq!(
            signed_role.or(response["code"].as_str()),
            Some(expected),
            "{policy}: {response}"
        );
    }
}

#[tokio::test]
async fn no_name_id_or_module_of_a_built_in_contract_is_reached() {
    let api = api();
    let mut contracts = vec![ContractEntry { code_hash: MODULE, ..seals("anyone") }];
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../contracts");
    let revisions = fs::read_to_string(directory.join("revisions.txt")).unwrap();
    let lines = revisions.lines().filter_map(|line| line.split_once(' '));
    for (name, _) in lines.filter(|(_, revision)| revision.parse::<u32>().is_ok()) {
        let manifest = fs::read_to_string(directory.join(name).join("manifest.toml")).unwrap();
        let id = manifest.lines().find_map(|line| line.strip_prefix("id = ")).unwrap();
        contracts.push(ContractEntry { id: id.parse().unwrap(), ..seals("anyone") });
        contracts.push(ContractEntry { name: name.into(), ..seals("anyone") });
    }
    assert!(contracts.len() > 20);
    for contract in contracts {
        let name = contract.name.clone();
        api.node.seen().other_contracts = vec![contract];
        for (path, form) in [
            (CALLS, json!({ "contract": name, "method": "affix", "args": "80" })),
            (QUERY, json!({ "contract": name, "method": "count", "args": "80", "own_only": true })),
            (QUERY, json!({ "contract": name, "prove": [] })),
        ] {
            api.post(path, form).await.problem(422, "built-in-contract");
        }
    }
}

#[tokio::test]
async fn a_call_with_an_idempotency_key_is_signed_once() {
    let api = api_with_seals().await;
    for _ in 0..2 {
        let keyed = request(Method::POST, CALLS, OFFICER)
            .header(header::CONTENT_TYPE, "application/json")
            .header("idempotency-key", "first");
        let response = api.send(keyed.body(Body::from(affix().to_string())).unwrap()).await;
        assert_eq!(response.json()["result"], "80");
    }
    assert_eq!(api.node.seen().calls.len(), 1);
}

#[tokio::test]
async fn a_state_proof_has_the_registry_entry_and_is_audited_without_its_key() {
    let api = api_with_seals().await;
    let form = json!({ "contract": "seals", "prove": [hex::encode("Quintanilla")] });
    let response = api.post(QUERY, form).await;
    assert_eq!(response.status, StatusCode::OK);
    assert_eq!(response.json()["result"], hex::encode(crate::fake::proofs::bundle()));
    let claim = |contract: &str, components: &[&str]| ProofOf::Records {
        contract: contract.into(),
        components: components.iter().map(|it| it.as_bytes().to_vec()).collect(),
    };
    let claims =
        vec![claim("governance", &["contract", "seals"]), claim("seals", &["Quintanilla"])];
    assert_eq!(api.node.seen().proofs, [claims]);
    let entries = trail(&api, "reads", "account=olga", 1).await;
    assert_eq!(entries[0]["asked"], json!({ "contract": "seals", "proof": true }));
}

#[tokio::test]
async fn a_mistaken_request_is_refused_with_its_cause() {
    let api = api_with_seals().await;
    let proof = || json!({ "contract": "seals", "prove": [] });
    for (path, mut form, field, value, code) in [
        (CALLS, affix(), "contract", json!("AEO"), "unknown-contract"),
        (CALLS, affix(), "method", json!("count"), "unknown-method"),
        (CALLS, affix(), "args", json!("[]"), "invalid-field"),
        (QUERY, affix(), "args", Value::Null, "malformed-body"),
        (QUERY, affix(), "prove", json!([]), "malformed-body"),
        (QUERY, proof(), "contract", json!("seal"), "unknown-contract"),
        (QUERY, proof(), "prove", json!(["seal"]), "invalid-field"),
        (QUERY, proof(), "consistency", json!("linearizable"), "invalid-field"),
    ] {
        form[field] = value;
        assert_eq!(api.post(path, form).await.json()["code"], code, "{path} {field}");
    }
}
