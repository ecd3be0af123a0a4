//! The governance routes, over a channel of three members with one voter each. The fake node is
//! connected to no other.

use std::sync::Mutex;

use axum::http::StatusCode;
use base64ct::{Base64, Encoding};
use futures::{FutureExt, future::ready};
use precinto_ports::{
    AppliedStatement, ContractUpgrades, GovernancePort, GovernanceState, NodeError, PendingSeal,
    PortFuture, ProposalPage, ProposalQuery, codes,
};
use precinto_protocol::{
    aeo::DAY_MS,
    cbor,
    checkpoint::Checkpoint,
    genesis::{Genesis, Parameter},
    governance::{
        Action, Configuration, Installation, Proposal, Propose, RootAction, RootStatement,
        SignedStatement, Vote,
    },
    hash::{Hash, sha256},
    identity::Role,
    keys::{SigningKey, verify_signature},
    limits::MAX_MODULE_BYTES,
    proof::Seal,
    registry::{ContractEntry, Member, MethodPolicy, Node, NodeRole},
};
use serde_json::{Value, json};

use crate::{
    fake::{CHANNEL, HEIGHT, MODULE, TIME_MS, genesis},
    support::{ADMIN, Answer, Api, OFFICER, api},
};

const MEMBERS: [&str; 3] = ["uy-dna", "uz-scc", "za-sars"];

pub(crate) struct FakeGovernance(
    pub(crate) Mutex<ProposalPage>,
    pub(crate) Mutex<ContractUpgrades>,
);

impl FakeGovernance {
    pub(crate) fn new() -> FakeGovernance {
        let key = |seed: u8| SigningKey::from_seed(&[seed; 32]).public().to_bytes();
        let mut genesis = Genesis { version: 2, ..genesis() };
        for (id, n) in MEMBERS.into_iter().zip(1_u8..) {
            let name = id.to_uppercase();
            let country = id[..2].to_uppercase();
            genesis.members.push(Member { id: id.into(), name, country, root_key: key(n) });
            genesis.nodes.push(Node {
                id: n.into(),
                member: id.into(),
                role: NodeRole::Voter,
                identity_key: key(10 + n),
                network_key: key(20 + n),
                attestation_key: key(30 + n),
                addresses: vec![format!("127.0.0.1:710{n}")],
                storage_id: [n; 16],
                retired_ms: None,
            });
        }
        genesis.contracts.push(ContractEntry {
            id: 1,
            name: "governance".into(),
            version: 1,
            code_hash: MODULE,
            policies: vec![MethodPolicy { method: "propose".into(), policy: "owner.admin".into() }],
        });
        let state = GovernanceState {
            height: HEIGHT,
            time_ms: TIME_MS,
            checkpoint: Checkpoint { genesis: CHANNEL, epoch: 0, size: 400, root: Hash([6; 32]) },
            configuration: Configuration::of_genesis(&genesis),
            pending: Vec::new(),
            recovery_pending: false,
        };
        FakeGovernance(
            Mutex::new(ProposalPage { state, proposals: Vec::new(), next: None }),
            Mutex::default(),
        )
    }

    /// Makes `action` the only proposal, with the number 1.
    pub(crate) fn open(&self, action: Action) {
        let mut page = self.0.lock().unwrap();
        let terms = Propose {
            actions: vec![action],
            reason: "agreed".into(),
            expires_ms: TIME_MS + DAY_MS,
            not_before_ms: 0,
            not_before_height: 0,
        };
        let author = (1, MEMBERS[1].into());
        let at = (&CHANNEL, TIME_MS);
        let made = Proposal::new(author, terms, at, &page.state.configuration, &verify_signature);
        page.proposals = vec![made.unwrap()];
    }
}

impl GovernancePort for FakeGovernance {
    fn state(&self) -> PortFuture<'_, GovernanceState> {
        ready(Ok(self.0.lock().unwrap().state.clone())).boxed()
    }

    fn proposals(&self, _: ProposalQuery) -> PortFuture<'_, ProposalPage> {
        ready(Ok(self.0.lock().unwrap().clone())).boxed()
    }

    fn pending_proposals(&self) -> PortFuture<'_, Vec<Proposal>> {
        ready(Ok(self.0.lock().unwrap().proposals.clone())).boxed()
    }

    fn contract_upgrades(&self, _: Vec<ContractEntry>) -> PortFuture<'_, ContractUpgrades> {
        ready(Ok(self.1.lock().unwrap().clone())).boxed()
    }

    fn root_statements(&self) -> PortFuture<'_, Vec<AppliedStatement>> {
        ready(Ok(Vec::new())).boxed()
    }

    fn store_module(&self, module: Vec<u8>) -> PortFuture<'_, Hash> {
        ready(Ok(sha256(&[&module]))).boxed()
    }

    fn check_methods(&self, installation: Installation) -> PortFuture<'_, ()> {
        let result = match installation.policies.iter().any(|it| it.method == "absent") {
            true => Err(NodeError::new(codes::MODULE_REFUSED, "the module lacks a method")),
            false => Ok(()),
        };
        ready(result).boxed()
    }

    fn pending_seal(&self) -> Option<PendingSeal> {
        None
    }

    fn draft_seal(&self) -> PortFuture<'_, Option<Seal>> {
        ready(Ok(None)).boxed()
    }

    fn check_statement(&self, _: SignedStatement) -> PortFuture<'_, ()> {
        ready(Err(NodeError::new(codes::NODES_NOT_READY, "node 2 (uz-scc)"))).boxed()
    }
}

fn quorum(value: u64) -> Parameter {
    Parameter { name: "quorum-nodes".into(), value }
}

fn form(action: Value) -> Value {
    json!({ "reason": "agreed", "actions": [action] })
}

fn set_quorum(value: u64) -> Value {
    form(json!({ "kind": "set-parameter", "name": "quorum-nodes", "value": value }))
}

async fn ballot(api: &Api, body: Value) -> Answer {
    api.post_as(ADMIN, "/v1/proposals/1/ballot", body).await
}

#[tokio::test]
async fn only_admins_write() {
    let api = api();
    for (path, body) in [
        ("/v1/proposals", set_quorum(100)),
        ("/v1/proposals/1/ballot", json!({ "approve": true })),
        ("/v1/proposals/1/withdraw", json!({})),
        ("/v1/governance/modules", json!({})),
        ("/v1/governance/root-statements", json!({ "statement": "" })),
        ("/v1/governance/seal", json!({ "seal": "" })),
        ("/v1/governance/root-calls", json!({ "call": "" })),
    ] {
        assert!(api.post(path, body).await.problem(403, "role-required").contains("admin"));
    }
    let preview = api.post_as(OFFICER, "/v1/proposals/preview", set_quorum(100)).await.json();
    let change =
        json!({ "subject": "parameter", "name": "quorum-nodes", "before": null, "after": "100" });
    assert_eq!((&preview["changes"], &preview["needed"]), (&json!([change]), &json!(2)));
    assert!(api.node.seen().calls.is_empty());
}

#[tokio::test]
async fn a_proposal_is_checked_before_the_node_signs_it() {
    let api = api();
    let propose = |body| api.post_as(ADMIN, "/v1/proposals", body);
    propose(set_quorum(50)).await.problem(422, "invalid-change");
    let role = form(json!({ "kind": "set-role", "node": 1, "role": "boss" }));
    assert!(propose(role).await.problem(400, "invalid-field").contains("actions[0].role"));
    let install = form(json!({
        "kind": "install-contract", "name": "quota", "id": 40, "code_hash": "ab".repeat(32),
        "policies": [{ "method": "set", "policy": "owner.officer" }],
    }));
    propose(install).await.problem(404, "unknown-module");
    let mut incomplete = form(json!({
        "kind": "install-contract", "name": "quota", "id": 40, "code_hash": MODULE.to_hex(),
        "policies": [{ "method": "absent", "policy": "owner.officer" }],
    }));
    incomplete["force"] = json!(true);
    propose(incomplete).await.problem(422, "module-refused");
    assert!(api.node.seen().calls.is_empty());

    api.governance.open(Action::SetParameter(quorum(100)));
    assert_eq!(propose(set_quorum(100)).await.json()["proposal"]["id"], 1);
    let (admin, call) = api.node.seen().calls.pop().unwrap();
    assert_eq!((admin.role, call.method.as_str()), (Role::Admin, "propose"));
    let terms: Propose = cbor::decode(&call.args).unwrap();
    assert_eq!(terms.actions, [Action::SetParameter(quorum(100))]);
}

#[tokio::test]
async fn a_yes_that_would_stop_the_channel_needs_force() {
    let api = api();
    api.governance.open(Action::SetRole { node: 3, role: NodeRole::Learner });
    let detail = ballot(&api, json!({ "approve": true })).await.problem(409, "would-lose-quorum");
    assert!(detail.contains("node 2"), "{detail}");
    assert!(api.node.seen().calls.is_empty());
    assert_eq!(ballot(&api, json!({ "approve": false })).await.status, StatusCode::OK);
    assert_eq!(
        ballot(&api, json!({ "approve": true, "force": true })).await.status,
        StatusCode::OK
    );
    let (_, call) = api.node.seen().calls.pop().unwrap();
    assert_eq!(call.args, cbor::encode(&Vote { proposal: 1, approve: true }));
}

#[tokio::test]
async fn an_overtaken_proposal_has_a_warning() {
    let api = api();
    api.governance.open(Action::SetParameter(quorum(100)));
    assert_eq!(api.get("/v1/proposals/1").await.json()["proposal"]["warnings"], json!([]));
    api.governance.0.lock().unwrap().state.configuration.parameters.push(quorum(75));
    let listed = api.get("/v1/proposals").await.json();
    assert_eq!(listed["proposals"][0]["warnings"][0]["code"], "proposal-conflict");
    ballot(&api, json!({ "approve": true })).await.problem(409, "proposal-conflict");
    api.governance.open(Action::CancelProposal { proposal: 7, quorums: Vec::new() });
    let late = ballot(&api, json!({ "approve": true })).await.problem(409, "proposal-conflict");
    assert!(late.contains("proposal 7 is closed"), "{late}");
    api.get("/v1/proposals/2").await.problem(404, "unknown-proposal");
    api.get("/v1/proposals?status=done").await.problem(400, "invalid-parameter");
}

#[tokio::test]
async fn an_older_channel_takes_modules_and_checked_statements_only() {
    let api = api();
    api.governance.0.lock().unwrap().state.configuration.contracts[0].policies.clear();
    assert_eq!(api.get("/v1/governance").await.json()["enabled"], false);
    let refused = api.post_as(ADMIN, "/v1/proposals", set_quorum(100)).await;
    refused.problem(409, "governance-not-enabled");
    ballot(&api, json!({ "approve": true })).await.problem(409, "governance-not-enabled");

    let upload =
        |bytes| api.post_bytes(ADMIN, "/v1/governance/modules", "application/octet-stream", bytes);
    assert_eq!(upload(b"code".to_vec()).await.json()["code_hash"], sha256(&[b"code"]).to_hex());
    upload(vec![0; MAX_MODULE_BYTES + 1]).await.problem(422, "module-refused");

    let module =
        Installation { name: "governance".into(), id: 1, code_hash: MODULE, policies: Vec::new() };
    let checkpoint = api.governance.state().await.unwrap().checkpoint;
    let statement = RootStatement { checkpoint, action: RootAction::Enable(module) };
    let signed = SignedStatement { statement, signatures: Vec::new(), seal: None };
    let body = json!({ "statement": Base64::encode_string(&cbor::encode(&signed)) });
    let refused = api.post_as(ADMIN, "/v1/governance/root-statements", body).await;
    refused.problem(409, "nodes-not-ready");
    assert!(api.node.seen().calls.is_empty());
}

#[tokio::test]
async fn a_replacement_warns_of_a_stuck_seal_and_of_the_last_history() {
    let api = api();
    for (node, expected) in
        [(1, vec!["would-lose-quorum", "would-lose-history"]), (2, vec!["would-lose-quorum"])]
    {
        let answer = api.get(&format!("/v1/nodes/{node}/replacement")).await.json();
        let codes =
            answer["warnings"].as_array().unwrap().iter().map(|it| it["code"].as_str().unwrap());
        assert_eq!(codes.collect::<Vec<_>>(), expected);
    }
    api.get("/v1/nodes/9/replacement").await.problem(404, "unknown-node");
    let remove = form(json!({ "kind": "remove-member", "member": MEMBERS[0] }));
    let detail =
        api.post_as(ADMIN, "/v1/proposals", remove).await.problem(409, "would-lose-quorum");
    assert!(detail.contains("whole history"), "{detail}");
}

#[tokio::test]
async fn a_change_that_leaves_no_fault_tolerance_has_a_caution_that_does_not_block() {
    let api = api();
    let all_attest = Parameter { name: "attest-members".into(), value: 3 };
    for (action, cause) in [
        (Action::RemoveMember(MEMBERS[2].into()), "voters: 2"),
        (Action::SetRole { node: 3, role: NodeRole::Learner }, "voters: 2"),
        (Action::SetParameter(all_attest), "no signer is spare"),
    ] {
        api.governance.open(action);
        let caution = &api.get("/v1/proposals/1").await.json()["proposal"]["cautions"][0];
        assert_eq!(caution["code"], "no-fault-tolerance");
        assert!(caution["message"].as_str().unwrap().contains(cause), "{caution}");
    }
    assert_eq!(ballot(&api, json!({ "approve": true })).await.status, StatusCode::OK);
    let harmless = api.post("/v1/proposals/preview", set_quorum(100)).await.json();
    assert_eq!(harmless["cautions"], json!([]));
    let replacement = api.get("/v1/nodes/2/replacement").await.json();
    assert_eq!(replacement["cautions"][0]["code"], "no-fault-tolerance");
}
