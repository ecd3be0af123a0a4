//! Test support: builds the API, and sends requests to it without a socket.

use std::sync::Arc;

use axum::{
    Router,
    body::{Body, to_bytes},
    http::{HeaderMap, Method, Request, StatusCode, header},
};
use precinto_api::{ApiConfig, ChannelStates, HttpMetrics, Outbound, Sso, Webhooks, router};
use precinto_member::{
    accounts::{Accounts, SessionLimits, token_digest},
    audit::{Trail, TrailWriter},
    store::{MemberStore, Siblings},
};
use precinto_protocol::{
    hash::Hash,
    keys::SigningKey,
    statement::{Call, Statement},
    transaction::Transaction,
};
use prometheus::Registry;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::sync::watch;
use tower::ServiceExt;

use crate::{
    fake::{CHANNEL, FakeNode, TIME_MS},
    fake_records::FakeRecords,
    governance::FakeGovernance,
};

pub(crate) const OFFICER: &str = "token-of-the-officer";
pub(crate) const SUPERVISOR: &str = "token-of-the-supervisor";
pub(crate) const AUDITOR: &str = "token-of-the-auditor";
pub(crate) const ADMIN: &str = "token-of-the-admin";

pub(crate) struct Api {
    pub(crate) siblings: Siblings,
    pub(crate) accounts: Accounts,
    pub(crate) node: Arc<FakeNode>,
    pub(crate) records: Arc<FakeRecords>,
    pub(crate) governance: Arc<FakeGovernance>,
    pub(crate) router: Router,
    /// Sets the additional channels that the API reports.
    pub(crate) channels: watch::Sender<ChannelStates>,
    pub(crate) directory: TempDir,
    /// The audit trail's writer; `None` once it runs on its own thread.
    pub(crate) writer: Option<TrailWriter>,
}

pub(crate) struct Answer {
    pub(crate) status: StatusCode,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Vec<u8>,
}

fn account(name: &str, role: &str, token: &str) -> Value {
    let token = token_digest(token).to_hex();
    json!({
        "name": name, "roles": [role], "pseudonym_seed": token_digest(name).to_hex(),
        "tokens": [{ "name": "first", "sha256": token, "roles": [role], "created_ms": 1 }],
    })
}

pub(crate) fn api() -> Api {
    api_with(false)
}

/// Builds the API. With `open`, the routes that a configuration can make public need no account.
pub(crate) fn api_with(open: bool) -> Api {
    let mut api = unaudited_api(open);
    let writer = api.writer.take().unwrap();
    std::thread::spawn(move || writer.run());
    api
}

/// Builds the API without starting the audit trail's writer.
pub(crate) fn unaudited_api(open: bool) -> Api {
    let directory = tempfile::tempdir().unwrap();
    let users = directory.path().join("users.json");
    let accounts = [
        account("olga", "officer", OFFICER),
        account("susi", "supervisor", SUPERVISOR),
        account("aldo", "auditor", AUDITOR),
        account("adam", "admin", ADMIN),
    ];
    std::fs::write(&users, json!({ "version": 1, "accounts": accounts }).to_string()).unwrap();
    start(1, Arc::new(FakeNode::new()), directory, open, None)
}

/// Restarts the API with the same node and directory.
pub(crate) fn restart(api: Api) -> Api {
    restart_with(api, None)
}

/// Restarts the API with the specified single sign-on.
pub(crate) fn restart_with(api: Api, sso: Option<Sso>) -> Api {
    restart_as(1, api, sso)
}

/// Returns node 2 of the member whose node 1 is `first`. Only [`synchronize`] carries their
/// updates.
pub(crate) fn sibling_of(first: &Api) -> Api {
    let second = restart_as(2, unaudited_api(false), None);
    for (api, other) in [(first, 2), (&second, 1)] {
        api.siblings.set_nodes(&[other].into(), [].into(), true);
    }
    synchronize(first, &second);
    second
}

/// Makes the stores of nodes 1 and 2 equal, and then leaves the nodes unreachable to each other.
pub(crate) fn synchronize(first: &Api, second: &Api) {
    for _ in 0..2 {
        second.siblings.receive(1, &first.siblings.update_for(2).unwrap()).unwrap();
        first.siblings.receive(2, &second.siblings.update_for(1).unwrap()).unwrap();
    }
    first.siblings.record_failure(2, u64::MAX);
    second.siblings.record_failure(1, u64::MAX);
}

pub(crate) fn restart_as(id: u64, api: Api, sso: Option<Sso>) -> Api {
    let Api { node, directory, router, writer, .. } = api;
    drop((router, writer));
    let mut api = start(id, node, directory, false, sso);
    let writer = api.writer.take().unwrap();
    std::thread::spawn(move || writer.run());
    api
}

fn start(id: u64, node: Arc<FakeNode>, directory: TempDir, open: bool, sso: Option<Sso>) -> Api {
    let users = directory.path().join("users.json");
    let (trail, writer) = Trail::open(&directory.path().join("audit"), false).unwrap();
    let registry = Registry::new();
    let channels = watch::Sender::new(ChannelStates::new());
    let records = Arc::new(FakeRecords::new());
    let saved = directory.path().join("saved");
    let store = MemberStore::open(&saved, None).unwrap();
    store.migrate(&saved, &directory.path().join("webhooks.json"), id).unwrap();
    let accounts = Accounts::open(&users, store.clone(), SessionLimits::default()).unwrap();
    let siblings = Siblings::new(id, store, Some(accounts.clone()), trail.clone());
    let governance = Arc::new(FakeGovernance::new());
    let router = router(ApiConfig {
        decoder: &crate::imports::DECODER,
        webhooks: Webhooks::new(
            siblings.clone(),
            node.clone(),
            records.clone(),
            Outbound::new().unwrap(),
        ),
        siblings: siblings.clone(),
        saved_data_directory: saved,
        node: node.clone(),
        tlog: node.clone(),
        records: records.clone(),
        analytics: records.clone(),
        search: records.clone(),
        library: records.clone(),
        governance: governance.clone(),
        accounts: accounts.clone(),
        sso,
        trail,
        channels: channels.subscribe(),
        channel_registry: Default::default(),
        trusted_proxy: None,
        metrics: HttpMetrics::register(&registry).unwrap(),
        registry,
        metrics_open_on_loopback: open,
        tlog_open: open,
    });
    Api {
        siblings,
        accounts,
        node,
        records,
        governance,
        router,
        channels,
        directory,
        writer: Some(writer),
    }
}

impl Api {
    pub(crate) async fn send(&self, request: Request<Body>) -> Answer {
        let response = self.router.clone().oneshot(request).await.unwrap();
        let (parts, body) = response.into_parts();
        let body = to_bytes(body, usize::MAX).await.unwrap().to_vec();
        Answer { status: parts.status, headers: parts.headers, body }
    }

    pub(crate) async fn get(&self, path: &str) -> Answer {
        self.send(request(Method::GET, path, AUDITOR).body(Body::empty()).unwrap()).await
    }

    pub(crate) async fn post(&self, path: &str, body: Value) -> Answer {
        self.post_as(OFFICER, path, body).await
    }

    pub(crate) async fn post_as(&self, token: &str, path: &str, body: Value) -> Answer {
        self.post_bytes(token, path, "application/json", body.to_string().into_bytes()).await
    }

    /// A request with or without a JSON body.
    pub(crate) async fn call(
        &self,
        method: Method,
        token: &str,
        path: &str,
        body: Option<Value>,
    ) -> Answer {
        let mut request = request(method, path, token);
        if body.is_some() {
            request = request.header(header::CONTENT_TYPE, "application/json");
        }
        let body = body.map_or_else(Body::empty, |body| Body::from(body.to_string()));
        self.send(request.body(body).unwrap()).await
    }

    pub(crate) async fn post_bytes(
        &self,
        token: &str,
        path: &str,
        content_type: &str,
        body: Vec<u8>,
    ) -> Answer {
        let request = request(Method::POST, path, token).header(header::CONTENT_TYPE, content_type);
        self.send(request.body(Body::from(body)).unwrap()).await
    }
}

impl Answer {
    pub(crate) fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap_or_else(|error| {
            panic!("{} {error}: {}", self.status, String::from_utf8_lossy(&self.body))
        })
    }

    /// Asserts that this is a problem document with `status` and `code`, and gives its detail.
    pub(crate) fn problem(&self, status: u16, code: &str) -> String {
        let body = self.json();
        assert_eq!((self.status.as_u16(), &body["code"]), (status, &code.into()), "{body}");
        assert_eq!(self.headers[header::CONTENT_TYPE], "application/problem+json");
        assert_eq!(body["type"], format!("urn:precinto:error:{code}"));
        assert_eq!(body["status"], status);
        assert!(!body["hint"].as_str().unwrap().is_empty());
        body["detail"].as_str().unwrap().to_owned()
    }
}

pub(crate) fn request(method: Method, path: &str, token: &str) -> axum::http::request::Builder {
    let bearer = format!("Bearer {token}");
    let request = Request::builder().method(method).uri(path).header(header::USER_AGENT, "tests");
    request.header(header::AUTHORIZATION, bearer)
}

/// A signed transaction, different for each `nonce`.
pub(crate) fn transaction(nonce: u8) -> Transaction {
    let call = Call {
        channel: CHANNEL,
        contract: "aeo".into(),
        contract_version: 1,
        method: "certify".into(),
        args: vec![0x80],
        nonce: [nonce; 16],
        expires_ms: TIME_MS + 1000,
        on_behalf: None,
    };
    Transaction::new(Statement::sign(call, &SigningKey::from_seed(&[6; 32])))
}

pub(crate) fn unknown_id() -> String {
    Hash([0xab; 32]).to_hex()
}
