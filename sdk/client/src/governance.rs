//! Proposals, ballots, modules and root statements. Writes need an account with the role `admin`.

use base64ct::{Base64, Encoding};
use precinto_protocol::{
    cbor,
    checkpoint::Checkpoint,
    governance::{Action, Configuration, ProposalStatus, Propose, RootCall, SignedStatement},
    hash::Hash,
};
use reqwest::{Method, header::CONTENT_TYPE};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::{
    client::{Client, answer},
    error::ClientError,
    types::{
        GovernanceAnswer, ProposalAnswer, ProposalPreview, ProposalsAnswer, RootAnswer,
        text::as_text,
    },
};

#[derive(Deserialize)]
struct ConfigurationAnswer {
    configuration: String,
    checkpoint: LogEnd,
}

#[derive(Deserialize)]
struct LogEnd {
    epoch: u64,
    size: u64,
    #[serde(with = "as_text")]
    root: Hash,
}

#[derive(Deserialize)]
struct ModuleAnswer {
    #[serde(with = "as_text")]
    code_hash: Hash,
}

impl Client {
    /// Returns the channel's protocol version, quorums, parameters, former members and root statements.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn governance(&self) -> Result<GovernanceAnswer, ClientError> {
        self.get(&["v1", "governance"], &()).await
    }

    /// Returns the channel's configuration, and the end of the log in the same state.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn configuration(&self) -> Result<(Configuration, Checkpoint), ClientError> {
        let genesis = self.status().await?.channel;
        let read: ConfigurationAnswer =
            self.get(&["v1", "governance", "configuration"], &()).await?;
        let bytes = Base64::decode_vec(&read.configuration).ok();
        let configuration = bytes.and_then(|it| cbor::decode::<Configuration>(&it).ok());
        let configuration = configuration.ok_or_else(|| ClientError::Unexpected {
            status: 200,
            reason: "the configuration cannot be decoded".into(),
        })?;
        let LogEnd { epoch, size, root } = read.checkpoint;
        Ok((configuration, Checkpoint { genesis, epoch, size, root }))
    }

    /// Returns up to `limit` proposals (at most 100) with numbers below `before`, newest first.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn proposals(
        &self,
        status: Option<ProposalStatus>,
        before: Option<u64>,
        limit: Option<u32>,
    ) -> Result<ProposalsAnswer, ClientError> {
        let query = [
            ("status", status.map(|it| it.to_string())),
            ("before", before.map(|it| it.to_string())),
            ("limit", limit.map(|it| it.to_string())),
        ];
        self.get(&["v1", "proposals"], &query).await
    }

    /// Returns one proposal.
    ///
    /// # Errors
    /// `unknown-proposal`.
    pub async fn proposal(&self, id: u64) -> Result<ProposalAnswer, ClientError> {
        self.get(&["v1", "proposals", &id.to_string()], &()).await
    }

    /// Checks a proposal and returns its effect, without submitting it. Any account may call this.
    ///
    /// # Errors
    /// `invalid-change`, and the other codes with which the contract would refuse the proposal.
    pub async fn preview_proposal(&self, terms: &Propose) -> Result<ProposalPreview, ClientError> {
        self.post(&["v1", "proposals", "preview"], None, &proposal_form(terms, false)).await
    }

    /// Opens a proposal, and waits for the commit. Proposing is not a ballot.
    ///
    /// # Errors
    /// As [`Client::preview_proposal`]. Without `force`, also the code of a warning, and `unknown-module`.
    pub async fn propose(
        &self,
        terms: &Propose,
        force: bool,
    ) -> Result<ProposalAnswer, ClientError> {
        self.post(&["v1", "proposals"], None, &proposal_form(terms, force)).await
    }

    /// Casts the final ballot of the node's member, and waits for the commit.
    ///
    /// # Errors
    /// `already-voted`, `proposal-closed` and `proposal-expired`. For a yes vote without `force`, also the code of a warning.
    pub async fn vote(
        &self,
        id: u64,
        approve: bool,
        force: bool,
    ) -> Result<ProposalAnswer, ClientError> {
        let form = json!({ "approve": approve, "force": force });
        self.post(&["v1", "proposals", &id.to_string(), "ballot"], None, &form).await
    }

    /// Withdraws an open proposal of the node's member, and waits for the commit.
    ///
    /// # Errors
    /// `not-entitled`, `proposal-closed` and `proposal-expired`.
    pub async fn withdraw_proposal(&self, id: u64) -> Result<ProposalAnswer, ClientError> {
        answer(self.request(Method::POST, &["v1", "proposals", &id.to_string(), "withdraw"])).await
    }

    /// Stores a contract module at the node, and returns its code hash.
    ///
    /// # Errors
    /// `module-refused`.
    pub async fn upload_module(&self, module: Vec<u8>) -> Result<Hash, ClientError> {
        let request = self.request(Method::POST, &["v1", "governance", "modules"]);
        let request = request.header(CONTENT_TYPE, "application/octet-stream").body(module);
        Ok(answer::<ModuleAnswer>(request).await?.code_hash)
    }

    /// Submits the statement that enables governance, and waits for the commit.
    ///
    /// # Errors
    /// `bad-root-statement`, `bad-root-signature`, `unknown-module`, `module-refused` and `nodes-not-ready`.
    pub async fn submit_root_statement(
        &self,
        signed: &SignedStatement,
    ) -> Result<RootAnswer, ClientError> {
        let form = json!({ "statement": encoded(signed) });
        self.post(&["v1", "governance", "root-statements"], None, &form).await
    }

    /// Submits a request that a member's root key signed, and waits for the commit.
    ///
    /// # Errors
    /// `bad-root-signature` and `no-possession`.
    pub async fn submit_root_call(&self, call: &RootCall) -> Result<RootAnswer, ClientError> {
        let form = json!({ "call": encoded(call) });
        self.post(&["v1", "governance", "root-calls"], None, &form).await
    }
}

fn encoded(value: &impl minicbor::Encode<()>) -> String {
    Base64::encode_string(&cbor::encode(value))
}

fn proposal_form(terms: &Propose, force: bool) -> Value {
    let actions: Vec<Value> = terms.actions.iter().map(action_form).collect();
    json!({
        "reason": terms.reason, "actions": actions, "expires_ms": terms.expires_ms,
        "not_before_ms": terms.not_before_ms, "not_before_height": terms.not_before_height,
        "force": force,
    })
}

fn action_form(action: &Action) -> Value {
    match action {
        Action::RemoveMember(member) => json!({ "kind": "remove-member", "member": member }),
        Action::RetireNode(node) => json!({ "kind": "retire-node", "node": node }),
        Action::SetRole { node, role } => {
            json!({ "kind": "set-role", "node": node, "role": role.to_string() })
        }
        Action::SetParameter(it) => {
            json!({ "kind": "set-parameter", "name": it.name, "value": it.value })
        }
        Action::SetPolicy { contract, policy } => json!({
            "kind": "set-policy", "contract": contract, "method": policy.method, "policy": policy.policy,
        }),
        Action::InstallContract(it) => {
            let policies: Vec<Value> = it
                .policies
                .iter()
                .map(|it| json!({ "method": it.method, "policy": it.policy }))
                .collect();
            json!({
                "kind": "install-contract", "name": it.name, "id": it.id,
                "code_hash": it.code_hash.to_hex(), "policies": policies,
            })
        }
        Action::ActivateProtocol(version) => {
            json!({ "kind": "activate-protocol", "version": version })
        }
        // A member or a node: the action is signed, so it is sent in its encoding.
        _ => json!({ "kind": "add", "action": encoded(action) }),
    }
}
