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

    /// Returns the names of the contracts that the upgrade replaces.
    pub(super) fn contracts(&self) -> Vec<&str> {
        self.actions.iter().filter_map(installed_contract).collect()
    }

    /// Removes the contracts that `names` omits, and notes that they remain to be proposed.
    pub(super) fn limit_to(&mut self, names: &[String]) -> anyhow::Result<()> {
        let is_named = |contract: &str| names.iter().any(|it| it == contract);
        let mut contracts = self.contracts();
        if let Some(unknown) = names.iter().find(|it| !contracts.contains(&it.as_str())) {
            let message = format!("no upgrade of a contract named {unknown:?} is left to propose");
            let left = match contracts.is_empty() {
                true => "no contract is left to propose".to_owned(),
                false => format!("these contracts are left to propose: {}", contracts.join(", ")),
            };
            let hint = output::plain(&[&[left], &self.notes[..]].concat().join("; "));
            return Err(Failure::failed(code::INVALID_CHANGE, message, hint).into());
        }
        contracts.retain(|it| !is_named(it));
        if !contracts.is_empty() {
            let note = format!("these contracts are left to propose: {}", contracts.join(", "));
            self.notes.push(note);
        }
        self.actions.retain(|it| installed_contract(it).is_none_or(is_named));
        self.reason = format!("{}: {}", self.reason, self.contracts().join(", "));
        Ok(())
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

fn installed_contract(action: &Action) -> Option<&str> {
    match action {
        Action::InstallContract(installation) => Some(&installation.name),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use precinto_protocol::{governance::Installation, hash::Hash};

    use super::*;

    fn install(name: &str) -> Action {
        let name = name.into();
        Action::InstallContract(Installation {
            name,
            id: 9,
            code_hash: Hash::ZERO,
            policies: vec![],
        })
    }

    #[test]
    fn a_part_keeps_the_protocol_version_and_names_the_other_contracts() {
        let actions = vec![Action::ActivateProtocol(3), install("aeo"), install("models")];
        let mut upgrade = Upgrade { actions: actions.clone(), ..Upgrade::default() };
        let error = upgrade.limit_to(&["aeo".into(), "model".into()]).unwrap_err();
        assert!(error.to_string().contains("named \"model\""), "{error}");
        assert_eq!(upgrade.actions, actions);

        upgrade.limit_to(&["models".into()]).unwrap();
        assert_eq!(upgrade.actions, [Action::ActivateProtocol(3), install("models")]);
        assert!(upgrade.reason.ends_with(": models"), "{}", upgrade.reason);
        assert_eq!(upgrade.notes, ["these contracts are left to propose: aeo"]);
    }
}
