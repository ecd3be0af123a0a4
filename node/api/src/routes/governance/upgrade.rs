//! The steps that a channel needs to reach this node's release. The problem `upgrade-unfinished`
//! and the upgrade proposal both come from one [`Upgrade`].

use std::collections::BTreeSet;

use base64ct::{Base64, Encoding};
use precinto_ports::{ContractUpgrades, GovernanceState};
use precinto_protocol::{
    aeo::DAY_MS,
    cbor,
    governance::{Action, MAX_REASON_BYTES, Proposal, ProposalId, Propose},
    keys::verify_signature,
    limits::NEWEST_VERSION,
};
use precinto_wire::governance::UpgradeDraft;

use super::{is_enabled, require_enabled};
use crate::{error::ApiError, state::Shared};

/// The difference between a channel and this node's release.
pub(in crate::routes) struct Upgrade<'a> {
    state: &'a GovernanceState,
    contracts: ContractUpgrades,
    /// The needed actions that no pending proposal covers.
    unproposed: Vec<Action>,
    /// The pending proposals that cover the other needed actions. Those actions are not proposed
    /// again, because the two proposals would conflict.
    pending: BTreeSet<ProposalId>,
}

impl<'a> Upgrade<'a> {
    /// Compares the channel's `state` with the release.
    pub(in crate::routes) async fn find(
        channel: &Shared,
        state: &'a GovernanceState,
    ) -> Result<Upgrade<'a>, ApiError> {
        let configuration = &state.configuration;
        let contracts =
            channel.governance.contract_upgrades(configuration.contracts.clone()).await?;
        let versions = configuration.protocol.saturating_add(1)..=NEWEST_VERSION;
        let mut unproposed: Vec<Action> = versions.map(Action::ActivateProtocol).collect();
        unproposed.extend(contracts.installations.iter().cloned().map(Action::InstallContract));
        let mut pending = BTreeSet::new();
        if !unproposed.is_empty() {
            let mut proposals = channel.governance.pending_proposals().await?;
            proposals.retain(|it| {
                it.needs_installs()
                    && it.check_pending(state.time_ms).is_ok()
                    && it.effect(configuration, state.time_ms).is_ok()
            });
            unproposed.retain(|action| {
                let covering = proposals.iter().find(|it| covers(it, action));
                pending.extend(covering.map(|it| it.id));
                covering.is_none()
            });
        }
        Ok(Upgrade { state, contracts, unproposed, pending })
    }

    /// Describes what the channel lacks. Returns `None` if the channel is up to date.
    pub(in crate::routes) fn detail(&self) -> Option<String> {
        let mut parts = Vec::new();
        if !is_enabled(&self.state.configuration) {
            parts.push("governance is not enabled".to_owned());
        }
        let protocol = self.state.configuration.protocol;
        if protocol < NEWEST_VERSION {
            parts.push(format!("the protocol version is {protocol}, not {NEWEST_VERSION}"));
        }
        let names: Vec<_> =
            self.contracts.installations.iter().map(|it| it.name.as_str()).collect();
        if !names.is_empty() {
            parts.push(format!("these contracts have earlier rules: {}", names.join(", ")));
        }
        parts.extend(self.pending.iter().map(|id| format!("proposal {id} is pending")));
        (!parts.is_empty()).then(|| parts.join("; "))
    }

    /// Returns the commands that continue the upgrade. `channel_name` is `None` for `main`.
    pub(in crate::routes) fn commands(&self, channel_name: Option<&str>) -> Vec<String> {
        let option = channel_name.map(|name| format!(" --channel {name}")).unwrap_or_default();
        let mut commands = Vec::new();
        if !is_enabled(&self.state.configuration) {
            let file = format!("{}-enable.root", channel_name.unwrap_or("main"));
            commands.extend([
                "precinto contract export --output contracts".to_owned(),
                format!("precinto{option} root enable --install contracts/governance.wasm --output {file}"),
                format!("precinto root sign {file} --root-key ROOT_KEY  # every member"),
                format!("precinto{option} root submit {file}"),
            ]);
        }
        commands
            .extend(self.pending.iter().map(|id| format!("precinto{option} proposal show {id}")));
        if !self.unproposed.is_empty() {
            commands.push(format!("precinto{option} proposal new --upgrade"));
        }
        commands
    }

    /// Drafts the proposal, with as many of the actions as one proposal can hold.
    pub(super) fn draft(&self, channel: &Shared) -> Result<UpgradeDraft, ApiError> {
        require_enabled(&self.state.configuration)?;
        let mut notes = self.contracts.notes.clone();
        let pending = Vec::from_iter(self.pending.iter().map(ProposalId::to_string));
        match &pending[..] {
            [] => {}
            [id] => {
                notes.push(format!("the pending proposal {id} already has changes of this upgrade"))
            }
            ids => notes.push(format!(
                "the pending proposals {} already have changes of this upgrade",
                ids.join(", ")
            )),
        }
        let total = self.unproposed.len();
        // Find the largest number of actions that fit in one proposal. If even the first action
        // alone is invalid, keep all actions: the error for that proposal then tells the user the
        // cause.
        let count =
            (1..=total).rev().find(|count| self.can_propose(channel, *count)).unwrap_or(total);
        if count < total {
            notes.push(format!(
                "one proposal can hold only {count} of the upgrade's {total} actions: propose the \
                 upgrade again for the rest"
            ));
        }
        let mut actions = self.unproposed.clone();
        actions.truncate(count);
        Ok(UpgradeDraft {
            reason: format!("Upgrade to release {}", env!("CARGO_PKG_VERSION")),
            actions: Base64::encode_string(&cbor::encode(&actions)),
            notes,
        })
    }

    /// Whether the first `count` actions form a valid proposal, even with the longest reason. A
    /// proposal's encoded size is limited, so this function uses large values for the other fields
    /// too.
    fn can_propose(&self, channel: &Shared, count: usize) -> bool {
        let time_ms = self.state.time_ms;
        let terms = Propose {
            actions: self.unproposed[..count].to_vec(),
            reason: "x".repeat(MAX_REASON_BYTES),
            expires_ms: time_ms + DAY_MS,
            not_before_ms: time_ms,
            not_before_height: u64::MAX,
        };
        Proposal::new(
            (ProposalId::MAX, channel.node.member()),
            terms,
            (&channel.node.channel(), time_ms),
            &self.state.configuration,
            &verify_signature,
        )
        .is_ok()
    }
}

/// Whether `proposal` changes the same contract as `action`, or both change the protocol version.
fn covers(proposal: &Proposal, action: &Action) -> bool {
    proposal.terms.actions.iter().any(|proposed| match (proposed, action) {
        (Action::InstallContract(proposed), Action::InstallContract(needed)) => {
            proposed.name == needed.name
        }
        (Action::ActivateProtocol(_), Action::ActivateProtocol(_)) => true,
        _ => false,
    })
}
