//! `precinto proposal new`: builds a proposal from options and files.

use std::path::PathBuf;

use anyhow::Context;
use clap::{ArgGroup, Args};
use precinto_admin::{
    member_key::MessageTooLong,
    setup::{
        installation::{self, BuiltContract},
        request::Request,
    },
};
use precinto_api::read_time;
use precinto_client::{Client, types::ProposalWarning};
use precinto_protocol::{
    aeo::{DAY_MS, Date},
    cbor,
    genesis::Parameter,
    governance::{Action, Propose},
    policy::Policy,
    registry::{MethodPolicy, NodeRole},
};

use super::{
    Author, WithCautions, policies::ResultingPolicies, print, refuse_warnings, show, submit,
    upgrade::Upgrade,
};
use crate::{commands::root::explain_error, exit::Failure, output::received::Receive};

/// Arguments of `proposal new`.
#[derive(Debug, Args)]
#[command(group(ArgGroup::new("changes").required(true).multiple(true)))]
pub struct NewArgs {
    /// Reason for the proposal, which all members can read; optional with --upgrade
    #[arg(long, value_name = "TEXT", required_unless_present = "upgrade")]
    reason: Option<String>,
    /// Upgrade the protocol version and the installed built-in contracts to the node's release.
    /// Existing methods keep their policies
    #[arg(long, group = "changes", conflicts_with = "protocol")]
    upgrade: bool,
    /// Limit the upgrade to this contract and the protocol version, because a hardware token cannot
    /// sign a longer proposal; may be repeated
    #[arg(long, value_name = "CONTRACT", requires = "upgrade")]
    only: Vec<String>,
    /// Add the member or node described in a file created by `precinto network request`; may be
    /// repeated
    #[arg(long, value_name = "REQUEST", group = "changes")]
    add: Vec<PathBuf>,
    /// Remove a member and retire its nodes
    #[arg(long, value_name = "ID", group = "changes")]
    remove_member: Option<String>,
    /// Retire a node; may be repeated
    #[arg(long, value_name = "N", group = "changes")]
    retire_node: Vec<u64>,
    /// Make a node a voter; may be repeated
    #[arg(long, value_name = "N", group = "changes")]
    voter: Vec<u64>,
    /// Make a node a learner; may be repeated
    #[arg(long, value_name = "N", group = "changes")]
    learner: Vec<u64>,
    /// Set a parameter; may be repeated
    #[arg(long, value_name = "NAME=VALUE", group = "changes", value_parser = parse_parameter)]
    set: Vec<Action>,
    /// Set the policy of a method; may be repeated
    #[arg(long, value_name = "CONTRACT.METHOD=POLICY", group = "changes", value_parser = parse_policy)]
    policy: Vec<Action>,
    /// Install or upgrade a contract, with the manifest (.toml) beside its module; may be repeated.
    /// Existing methods keep their policies unless --policy changes them; a warning names each
    /// policy that differs from the manifest. The upload needs an account with the role admin
    #[arg(long, value_name = "MODULE.wasm", group = "changes")]
    install: Vec<PathBuf>,
    /// Activate the next protocol version
    #[arg(long, value_name = "N", group = "changes")]
    protocol: Option<u32>,
    /// Cancel a pending proposal, even an accepted one. This needs the same quorum as that
    /// proposal; may be repeated
    #[arg(long, value_name = "PROPOSAL", group = "changes")]
    cancel: Vec<u64>,
    /// Number of days after which the proposal expires
    #[arg(long, value_name = "DAYS", default_value_t = 30, value_parser = clap::value_parser!(u32).range(1..=365))]
    expires_days: u32,
    /// Time at which the proposal expires: a date (its end, UTC), an RFC 3339 time, or Unix time in
    /// milliseconds
    #[arg(long, value_name = "TIME", conflicts_with = "expires_days", value_parser = read_time)]
    expires: Option<u64>,
    /// Earliest time at which the proposal takes effect: a date (its start, UTC), an RFC 3339 time,
    /// or Unix time in milliseconds
    #[arg(long, value_name = "TIME", value_parser = parse_start_time)]
    not_before: Option<u64>,
    /// Earliest height at which the proposal takes effect
    #[arg(long, value_name = "HEIGHT")]
    not_before_height: Option<u64>,
    /// Show the effect and the quorum, and neither upload nor submit anything
    #[arg(long = "dry-run", alias = "preview")]
    preview: bool,
    /// Propose despite warnings
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    author: Author,
}

fn parse_parameter(text: &str) -> Result<Action, String> {
    let (name, value) = text.split_once('=').ok_or("expected NAME=VALUE")?;
    let value =
        value.parse::<u64>().map_err(|_| format!("{value:?} is not an unsigned whole number"))?;
    Ok(Action::SetParameter(Parameter { name: name.into(), value }))
}

fn parse_policy(text: &str) -> Result<Action, String> {
    let expected = "expected CONTRACT.METHOD=POLICY";
    let (name, policy) = text.split_once('=').ok_or(expected)?;
    let (contract, method) = name.split_once('.').ok_or(expected)?;
    let policy = policy.parse::<Policy>().map_err(|error| error.to_string())?.to_string();
    let policy = MethodPolicy { method: method.into(), policy };
    Ok(Action::SetPolicy { contract: contract.into(), policy })
}

/// Parses a time into Unix time in milliseconds. A date means the start of that day (UTC).
fn parse_start_time(text: &str) -> Result<u64, String> {
    Date::parse(text).map_or_else(|| read_time(text), |day| Ok(day.end_ms() - DAY_MS))
}

impl NewArgs {
    /// Returns the proposal's actions. They are ordered so that later ones can refer to a member,
    /// node or contract that an earlier one adds.
    fn actions(
        &self,
        upgrade: &Upgrade,
        contracts: &[BuiltContract],
    ) -> anyhow::Result<Vec<Action>> {
        let mut actions = upgrade.actions.clone();
        actions.extend(self.protocol.map(Action::ActivateProtocol));
        for file in &self.add {
            actions.push(Request::read(file)?.action());
        }
        for (nodes, role) in [(&self.voter, NodeRole::Voter), (&self.learner, NodeRole::Learner)] {
            actions.extend(nodes.iter().map(|node| Action::SetRole { node: *node, role }));
        }
        actions.extend(self.retire_node.iter().copied().map(Action::RetireNode));
        actions.extend(self.remove_member.clone().map(Action::RemoveMember));
        actions.extend(self.set.iter().cloned());
        for BuiltContract { installation, .. } in contracts {
            // If `--upgrade` installs the same contract, drop that action: the module from
            // `--install` takes its place.
            actions.retain(|action| {
                !(matches!(action, Action::InstallContract(it) if it.name == installation.name)
                    && upgrade.actions.contains(action))
            });
            actions.push(Action::InstallContract(installation.clone()));
        }
        actions.extend(self.policy.iter().cloned());
        let cancel = |id: &u64| Action::CancelProposal { proposal: *id, quorums: Vec::new() };
        actions.extend(self.cancel.iter().map(cancel));
        Ok(actions)
    }
}

pub(super) async fn run(
    args: NewArgs,
    client: &Client,
    channel: &str,
    json: bool,
) -> anyhow::Result<()> {
    if let Some(node) = args.voter.iter().find(|node| args.learner.contains(node)) {
        let message = format!("node {node} is named by both --voter and --learner");
        return Err(Failure::usage("invalid-change", message, "choose one role").into());
    }
    let mut upgrade = if args.upgrade { Upgrade::fetch(client).await? } else { Upgrade::default() };
    if !args.only.is_empty() {
        upgrade.limit_to(&args.only)?;
    }
    let installed = match args.install.is_empty() {
        true => Vec::new(),
        false => client.configuration().await?.0.contracts,
    };
    let contracts = args
        .install
        .iter()
        .map(|file| installation::read(file, &installed))
        .collect::<anyhow::Result<Vec<_>>>()?;
    let actions = args.actions(&upgrade, &contracts)?;
    if actions.is_empty() {
        return Err(upgrade.nothing_to_propose());
    }
    let as_of = client.status().await?.as_of;
    let default_expiry_ms = as_of.time_ms + as_of.age_ms + u64::from(args.expires_days) * DAY_MS;
    let terms = Propose {
        actions,
        reason: args.reason.unwrap_or_else(|| upgrade.reason.clone()),
        expires_ms: args.expires.unwrap_or(default_expiry_ms),
        not_before_ms: args.not_before.unwrap_or(0),
        not_before_height: args.not_before_height.unwrap_or(0),
    };
    let preview = client.preview_proposal(&terms).keep_json().await?;
    // Cautions are only displayed. Unlike warnings, they do not require `--force`.
    let mut cautions = client.preview_cautions(&terms).await?;
    cautions.extend(upgrade.cautions());
    let policies = ResultingPolicies { installed: &installed, changes: &preview.changes };
    for contract in &contracts {
        for difference in policies.differences(&contract.installation.name, &contract.manifest) {
            let message = difference.to_string();
            cautions.push(ProposalWarning { code: "policy-differs".into(), message });
        }
        // The node checks the module's methods only when it signs the proposal itself. With
        // `--preview`, or if an admin key signs, check them here.
        if args.preview || args.author.admin_key.is_some() {
            installation::check_methods(&contract.installation, &contract.module)
                .map_err(explain_error)?;
        }
    }
    if args.preview {
        if json {
            WithCautions { subject: &preview, cautions: &cautions }.print();
        } else {
            show::preview(&preview, &cautions);
        }
        return Ok(());
    }
    if !args.force {
        refuse_warnings(&preview.warnings)?;
    }
    for contract in contracts {
        client.upload_module(contract.module).await?;
    }
    let proposal = match &args.author.admin_key {
        None => client.propose(&terms, args.force).keep_json().await?,
        Some(key) => {
            let transaction = submit(client, key, "propose", cbor::encode(&terms)).await;
            let transaction = transaction.map_err(|error| explain_length(error, &upgrade))?;
            let result = transaction.result.and_then(|result| hex::decode(result).ok());
            let id = result.and_then(|result| cbor::decode::<u64>(&result).ok());
            client
                .proposal(id.context("the node did not return the proposal's number")?)
                .keep_json()
                .await?
        }
    };
    print(&proposal, &cautions, channel, json);
    Ok(())
}

/// Adds the way to split a proposal to the error of a token that cannot sign so long a proposal.
fn explain_length(error: anyhow::Error, upgrade: &Upgrade) -> anyhow::Error {
    if !error.is::<MessageTooLong>() {
        return error;
    }
    let hint = match &upgrade.contracts()[..] {
        contracts @ [_, _, ..] => format!(
            "nothing was proposed. Propose the contracts in parts. Repeat this command with \
             `--only {}`, and then without --only for the rest. If a part is still too long, name \
             fewer contracts",
            contracts[..contracts.len() / 2].join(" --only ")
        ),
        _ => {
            "nothing was proposed. Propose the changes in parts, for example with one --install or \
             --add in each proposal, or shorten the reason"
                .to_owned()
        }
    };
    Failure::failed("failed", format!("{error:#}"), hint).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn malformed_settings_are_refused() {
        let quorum = Parameter { name: "quorum-nodes".into(), value: 75 };
        assert_eq!(parse_parameter("quorum-nodes=75"), Ok(Action::SetParameter(quorum)));
        for bad in ["quorum-nodes", "a=", "a=-1", "a=1.5"] {
            assert!(parse_parameter(bad).is_err(), "{bad}");
        }
        assert!(parse_policy("aeo.certify=owner.admin").is_ok());
        for bad in ["aeo.certify", "aeo=owner.admin", "aeo.certify=owner.boss"] {
            assert!(parse_policy(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn a_date_as_the_earliest_time_is_the_start_of_that_day() {
        assert_eq!(parse_start_time("2027-03-01"), read_time("2027-03-01T00:00:00Z"));
    }
}
