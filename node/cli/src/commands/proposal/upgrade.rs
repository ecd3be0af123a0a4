//! `precinto proposal new --upgrade`: fetches the upgrade that the node drafts.

use anyhow::Context;
use base64ct::{Base64, Encoding};
use precinto_client::{Client, Request, types::ProposalWarning};
use precinto_protocol::{
    cbor,
    governance::{Action, code},
};
use precinto_wire::governance::UpgradeDraft;
use serde::Deserialize;

use crate::{exit::Failure, output};

/// The actions that upgrade a channel to the release that the node runs. The default value has no
/// actions.
#[derive(Default)]
pub(super) struct Upgrade {
    pub(super) reason: String,
    pub(super) actions: Vec<Action>,
    notes: Vec<String>,
}

impl Upgrade {
    /// Requests the draft from the node.
    pub(super) async fn fetch(client: &Client) -> anyhow::Result<Upgrade> {
        #[derive(Deserialize)]
        struct Response {
            upgrade: Option<UpgradeDraft>,
        }
        let path = ["v1", "governance", "configuration"];
        let response: Response =
            client.call(Request::<()>::Get, &path, &[("upgrade", true)]).await?;
        let Some(UpgradeDraft { reason, actions, notes }) = response.upgrade else {
            let message = "the node runs an earlier release, which cannot draft an upgrade";
            return Err(
                Failure::failed("node-outdated", message, "upgrade every node first").into()
            );
        };
        let actions = Base64::decode_vec(&actions)
            .ok()
            .and_then(|bytes| cbor::decode::<Vec<Action>>(&bytes).ok())
            .context("cannot decode the node's upgrade: use the node's release of precinto")?;
        Ok(Upgrade { reason, actions, notes })
    }

    /// Returns the node's notes, for display with the proposal.
    pub(super) fn cautions(&self) -> impl Iterator<Item = ProposalWarning> {
        self.notes.iter().map(|it| ProposalWarning { code: "upgrade".into(), message: it.clone() })
    }

    /// Returns the error for an upgrade without actions.
    pub(super) fn nothing_to_propose(&self) -> anyhow::Error {
        let cause = match self.notes.is_empty() {
            true => "the channel has the rules of the node's release".to_owned(),
            false => output::plain(&self.notes.join("; ")),
        };
        let message = format!("nothing is left to propose: {cause}");
        let hint =
            "`precinto status` lists unfinished upgrades, and the proposals that await your vote";
        Failure::failed(code::INVALID_CHANGE, message, hint).into()
    }
}
