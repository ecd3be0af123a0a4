//! Proposals, ballots, modules and root statements. Writes need an account with the role `admin`.

use std::collections::BTreeMap;

use base64ct::{Base64, Encoding};
use precinto_protocol::{
    cbor,
    checkpoint::Checkpoint,
    governance::{Action, Configuration, ProposalStatus, Propose, RootCall, SignedStatement},
    hash::Hash,
    proof::Seal,
};
use reqwest::{Method, header::CONTENT_TYPE};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::{
    client::{Client, fetch_json},
    error::ClientError,
    types::{
        ChannelDifference, GovernanceAnswer, ProposalAnswer, ProposalPreview, ProposalWarning,
        ProposalsAnswer, RootAnswer, text::as_text,
    },
};

#[derive(Deserialize)]
struct ConfigurationAnswer {
    configuration: String,
    checkpoint: CheckpointFields,
}

#[derive(Deserialize)]
struct CheckpointFields {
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

#[derive(Deserialize)]
struct EncodedSeal {
    seal: String,
}

#[derive(Deserialize)]
struct ReplacementAnswer {
    warnings: Vec<ProposalWarning>,
}

/// The cautions in a response: warnings that do not block a proposal. Older nodes omit the field.
#[derive(Deserialize)]
struct Cautions {
    #[serde(default)]
    cautions: Vec<ProposalWarning>,
}

#[derive(Deserialize)]
struct ProposalCautions {
    proposal: Cautions,
}

#[derive(Deserialize)]
struct Differences {
    differences: Vec<ChannelDifference>,
}

#[derive(Deserialize)]
struct NodeHistories {
    nodes: Vec<NodeHistory>,
}

#[derive(Deserialize)]
struct NodeHistory {
    id: u64,
    /// The height at which the node's stored blocks begin.
    history_from: Option<u64>,
}

impl Client {
    /// Returns the channel's protocol version, quorums, parameters, former members and root
    /// statements.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn governance(&self) -> Result<GovernanceAnswer, ClientError> {
        self.get(&["v1", "governance"], &()).await
    }

    /// Returns the channel's configuration, and the checkpoint of the ledger state from which it
    /// was read.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn configuration(&self) -> Result<(Configuration, Checkpoint), ClientError> {
        let genesis = self.status().await?.channel;
        let response: ConfigurationAnswer =
            self.get(&["v1", "governance", "configuration"], &()).await?;
        let configuration = decode_base64_cbor("configuration", &response.configuration)?;
        let CheckpointFields { epoch, size, root } = response.checkpoint;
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
        self.post(&["v1", "proposals", "preview"], &proposal_body(terms, false)).await
    }

    /// Opens a proposal, and waits for the commit. Proposing does not count as a vote.
    ///
    /// # Errors
    /// As [`Client::preview_proposal`]. Unless `force` is set, also `unknown-module`, and any
    /// warning is returned as an error.
    pub async fn propose(
        &self,
        terms: &Propose,
        force: bool,
    ) -> Result<ProposalAnswer, ClientError> {
        self.write(&["v1", "proposals"], None, &proposal_body(terms, force)).await
    }

    /// Votes on behalf of the node's member, and waits for the commit. The vote cannot be changed.
    ///
    /// # Errors
    /// `already-voted`, `proposal-closed` and `proposal-expired`. For a yes vote, any warning is
    /// returned as an error unless `force` is set.
    pub async fn vote(
        &self,
        id: u64,
        approve: bool,
        force: bool,
    ) -> Result<ProposalAnswer, ClientError> {
        let body = json!({ "approve": approve, "force": force });
        self.write(&["v1", "proposals", &id.to_string(), "ballot"], None, &body).await
    }

    /// Withdraws an open proposal of the node's member, and waits for the commit.
    ///
    /// # Errors
    /// `not-entitled`, `proposal-closed` and `proposal-expired`.
    pub async fn withdraw_proposal(&self, id: u64) -> Result<ProposalAnswer, ClientError> {
        self.send_write(
            self.request(Method::POST, &["v1", "proposals", &id.to_string(), "withdraw"]),
        )
        .await
    }

    /// Stores a contract module at the node, and returns its code hash.
    ///
    /// # Errors
    /// `module-refused`.
    pub async fn upload_module(&self, module: Vec<u8>) -> Result<Hash, ClientError> {
        let request = self.request(Method::POST, &["v1", "governance", "modules"]);
        let request = request.header(CONTENT_TYPE, "application/octet-stream").body(module);
        Ok(fetch_json::<ModuleAnswer>(request).await?.code_hash)
    }

    /// Submits a root statement other than a recovery, and waits for the commit.
    ///
    /// # Errors
    /// `bad-root-statement`, `bad-root-signature`, `unknown-module`, `module-refused` and
    /// `nodes-not-ready`.
    pub async fn submit_root_statement(
        &self,
        signed: &SignedStatement,
    ) -> Result<RootAnswer, ClientError> {
        let body = json!({ "statement": encode_base64_cbor(signed) });
        self.write(&["v1", "governance", "root-statements"], None, &body).await
    }

    /// Submits a request that a member's root key signed, and waits for the commit.
    ///
    /// # Errors
    /// `bad-root-signature` and `no-possession`.
    pub async fn submit_root_call(&self, call: &RootCall) -> Result<RootAnswer, ClientError> {
        let body = json!({ "call": encode_base64_cbor(call) });
        self.write(&["v1", "governance", "root-calls"], None, &body).await
    }

    /// Returns the pending seal, with the signatures that nodes have added so far. A seal is the
    /// proof with which one set of signers hands over to the next.
    ///
    /// # Errors
    /// `not-to-be-sealed`.
    pub async fn draft_seal(&self) -> Result<Seal, ClientError> {
        let response: EncodedSeal = self.get(&["v1", "governance", "seal"], &()).await?;
        decode_base64_cbor("seal", &response.seal)
    }

    /// Submits a seal, and waits for the commit. Use it after members have added the missing
    /// signatures with their root keys.
    ///
    /// # Errors
    /// `not-to-be-sealed` and `bad-seal`.
    pub async fn submit_seal(&self, seal: &Seal) -> Result<RootAnswer, ClientError> {
        self.write(
            &["v1", "governance", "seal"],
            None,
            &json!({ "seal": encode_base64_cbor(seal) }),
        )
        .await
    }

    /// Returns warnings about the problems that replacing `node` now would cause.
    ///
    /// # Errors
    /// `unknown-node`.
    pub async fn preview_replacement(
        &self,
        node: u64,
    ) -> Result<Vec<ProposalWarning>, ClientError> {
        let response: ReplacementAnswer =
            self.get(&["v1", "nodes", &node.to_string(), "replacement"], &()).await?;
        Ok(response.warnings)
    }

    /// Returns the consequences of a pending proposal that do not block it, such as
    /// `no-fault-tolerance`.
    ///
    /// # Errors
    /// `unknown-proposal`.
    pub async fn proposal_cautions(&self, id: u64) -> Result<Vec<ProposalWarning>, ClientError> {
        let response: ProposalCautions =
            self.get(&["v1", "proposals", &id.to_string()], &()).await?;
        Ok(response.proposal.cautions)
    }

    /// Returns the cautions that a proposal with these terms would have. A caution is a warning
    /// that does not block the proposal.
    ///
    /// # Errors
    /// As [`Client::preview_proposal`].
    pub async fn preview_cautions(
        &self,
        terms: &Propose,
    ) -> Result<Vec<ProposalWarning>, ClientError> {
        let response: Cautions =
            self.post(&["v1", "proposals", "preview"], &proposal_body(terms, false)).await?;
        Ok(response.cautions)
    }

    /// Returns the cautions about replacing `node`. A caution is a warning that does not block the
    /// replacement.
    ///
    /// # Errors
    /// `unknown-node`.
    pub async fn replacement_cautions(
        &self,
        node: u64,
    ) -> Result<Vec<ProposalWarning>, ClientError> {
        let response: Cautions =
            self.get(&["v1", "nodes", &node.to_string(), "replacement"], &()).await?;
        Ok(response.cautions)
    }

    /// Returns the changes to a member's keys that were made in `main`, but not yet in the node's
    /// additional channels.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn channel_differences(
        &self,
        member: &str,
    ) -> Result<Vec<ChannelDifference>, ClientError> {
        let response: Differences =
            self.get(&["v1", "channels", "differences"], &[("member", member)]).await?;
        Ok(response.differences)
    }

    /// Maps each node's id to the height at which its stored blocks begin; 0 means the whole
    /// history. A node is omitted if that height is unknown.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn history_holders(&self) -> Result<BTreeMap<u64, u64>, ClientError> {
        let response: NodeHistories = self.get(&["v1", "nodes"], &()).await?;
        Ok(response.nodes.iter().filter_map(|node| Some((node.id, node.history_from?))).collect())
    }
}

fn decode_base64_cbor<T>(name: &str, text: &str) -> Result<T, ClientError>
where
    T: for<'b> minicbor::Decode<'b, ()> + minicbor::Encode<()>,
{
    let value = Base64::decode_vec(text).ok().and_then(|bytes| cbor::decode(&bytes).ok());
    value.ok_or_else(|| ClientError::Unexpected {
        status: 200,
        reason: format!("the {name} cannot be decoded"),
    })
}

fn encode_base64_cbor(value: &impl minicbor::Encode<()>) -> String {
    Base64::encode_string(&cbor::encode(value))
}

fn proposal_body(terms: &Propose, force: bool) -> Value {
    let actions: Vec<Value> = terms.actions.iter().map(action_json).collect();
    json!({
        "reason": terms.reason, "actions": actions, "expires_ms": terms.expires_ms,
        "not_before_ms": terms.not_before_ms, "not_before_height": terms.not_before_height,
        "force": force,
    })
}

fn action_json(action: &Action) -> Value {
    match action {
        Action::RemoveMember(member) => json!({ "kind": "remove-member", "member": member }),
        Action::RetireNode(node) => json!({ "kind": "retire-node", "node": node }),
        Action::SetRole { node, role } => {
            json!({ "kind": "set-role", "node": node, "role": role.to_string() })
        }
        Action::SetParameter(parameter) => {
            json!({ "kind": "set-parameter", "name": parameter.name, "value": parameter.value })
        }
        Action::SetPolicy { contract, policy } => json!({
            "kind": "set-policy", "contract": contract, "method": policy.method, "policy": policy.policy,
        }),
        Action::InstallContract(contract) => {
            let policies: Vec<Value> = contract
                .policies
                .iter()
                .map(|rule| json!({ "method": rule.method, "policy": rule.policy }))
                .collect();
            json!({
                "kind": "install-contract", "name": contract.name, "id": contract.id,
                "code_hash": contract.code_hash.to_hex(), "policies": policies,
            })
        }
        Action::ActivateProtocol(version) => {
            json!({ "kind": "activate-protocol", "version": version })
        }
        Action::CancelProposal { proposal, .. } => {
            json!({ "kind": "cancel-proposal", "proposal": proposal })
        }
        // An action that adds a member or a node contains signatures, so it is sent as encoded
        // CBOR.
        _ => json!({ "kind": "add", "action": encode_base64_cbor(action) }),
    }
}
