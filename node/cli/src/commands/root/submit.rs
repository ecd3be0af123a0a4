//! `precinto root submit`: submits a change, and reports the channels in which it is not yet in
//! effect.
//!
//! A *root call* is a request with which one member enrols an admin key or changes its root key.

use std::{collections::BTreeMap, path::Path};

use precinto_admin::root::{self, Document};
use precinto_client::{
    Client,
    types::{ChannelDifference, RootAnswer},
};
use precinto_protocol::{
    governance::{RootAction, RootCall, RootChange, RootRequest, code},
    identity::{KeyId, Role},
    registry::IdentityStatus,
};
use precinto_server::node_config::MAIN_CHANNEL;
use serde::Serialize;

use crate::{
    commands::{channel::reach, identity::identities},
    exit::Failure,
    output,
    target::{Target, TargetArgs},
};

const CHANNELS_UNFINISHED: &str = "channels-unfinished";

/// The result of `root submit`. The response for a channel is `None` if the change was already in
/// effect there.
#[derive(Serialize)]
struct SubmitResult {
    /// The response for the target channel.
    #[serde(flatten)]
    first: Option<RootAnswer>,
    /// The responses for the additional channels, by name.
    channels: BTreeMap<String, Option<RootAnswer>>,
    channel_differences: Vec<ChannelDifference>,
}

impl SubmitResult {
    async fn print(&mut self, client: &Client, member: &str, json: bool) -> anyhow::Result<()> {
        let describe = |response: &Option<RootAnswer>| match response {
            Some(it) => format!("Committed transaction {} in block {}", it.transaction, it.height),
            None => "The change is already in effect".to_owned(),
        };
        if !json {
            output::line(format_args!("{}", describe(&self.first)));
            for (name, response) in &self.channels {
                output::line(format_args!("{} (channel {name})", describe(response)));
            }
        }
        self.channel_differences = reach::differences(client, member).await?;
        if json {
            output::json(self);
        } else {
            reach::print_differences(&self.channel_differences);
        }
        Ok(())
    }

    fn new(first: Option<RootAnswer>) -> SubmitResult {
        SubmitResult { first, channels: BTreeMap::new(), channel_differences: Vec::new() }
    }
}

pub(super) async fn submit(file: &Path, target: &TargetArgs, json: bool) -> anyhow::Result<()> {
    let document = Document::read(file)?;
    let action = match &document {
        Document::Statement(it) => Some(&it.signed.statement.action),
        _ => None,
    };
    if let Some(RootAction::Recover(_)) = action {
        let message = "a recovery cannot be submitted";
        let hint = "run `precinto root apply` at each stopped survivor and at each successor";
        return Err(Failure::failed(code::BAD_ROOT_STATEMENT, message, hint).into());
    }
    let target = Target::from_args(target)?;
    let client = target.client()?;
    let response = match &document {
        Document::Statement(statement) => client.submit_root_statement(&statement.signed).await?,
        Document::Seal(file) => client.submit_seal(&file.seal).await?,
        Document::Call(call) => return submit_calls(file, call, &target, json).await,
    };
    let member = client.status().await?.member;
    SubmitResult::new(Some(response)).print(&client, &member, json).await?;
    match action.filter(|_| target.channel() == MAIN_CHANNEL) {
        Some(RootAction::Enable(_)) => output::notice(format_args!(
            "note: each additional channel needs its own statement. Every member runs `precinto status` at each of its \
             nodes, which lists those channels"
        )),
        Some(RootAction::ReplaceRoot { .. }) => {
            reach::warn_of_other_nodes(&client, &member).await?
        }
        _ => {}
    }
    Ok(())
}

/// Submits a root call and, if the target channel is `main`, the matching calls of the additional
/// channels. After a failure in an additional channel, continues with the others.
async fn submit_calls(
    file: &Path,
    target_channel_call: &RootCall,
    target: &Target,
    json: bool,
) -> anyhow::Result<()> {
    let client = target.client()?;
    let request = &target_channel_call.request;
    let is_main = target.channel() == MAIN_CHANNEL;
    let additional_calls =
        if is_main { root::find_sibling_calls(file, request)? } else { Vec::new() };
    let mut outcome = SubmitResult::new(match additional_calls.is_empty() {
        true => Some(client.submit_root_call(target_channel_call).await?),
        false => submit_unless_in_effect(&client, target_channel_call).await?,
    });
    let served_channels = reach::affected_channels(target).await?;
    let mut failures = Vec::new();
    for (name, call) in additional_calls {
        let result = if served_channels.contains(&name) {
            submit_unless_in_effect(&target.in_channel(&name).client()?, &call).await
        } else {
            let message = format!(
                "the target node does not serve it. At a node that does, run `precinto --channel {name} root submit {}.{name}`",
                file.display()
            );
            Err(Failure::failed(CHANNELS_UNFINISHED, message, "").into())
        };
        match result {
            Ok(response) => drop(outcome.channels.insert(name, response)),
            Err(error) => failures.push((name, error)),
        }
    }
    outcome.print(&client, &request.member, json).await?;
    if !is_main {
        return Ok(());
    }
    reach::warn_of_other_nodes(&client, &request.member).await?;
    reach::report_failures(failures, "Keep the old key. It is safe to repeat this command")?;
    let key_id = Some(KeyId::of(&request.key).to_string());
    let is_unconfirmed = |difference: &&ChannelDifference| {
        difference.key_id == key_id || difference.code == "not-compared"
    };
    let unconfirmed_channels: Vec<&str> = outcome
        .channel_differences
        .iter()
        .filter(is_unconfirmed)
        .map(|it| it.channel.as_str())
        .collect();
    if unconfirmed_channels.is_empty() {
        return Ok(());
    }
    let message = format!(
        "the change is in effect in main, but not confirmed in: {}",
        unconfirmed_channels.join(", ")
    );
    let hint =
        "keep the old key, and run the commands that `precinto status` lists at the member's node";
    Err(Failure::failed(CHANNELS_UNFINISHED, message, hint).into())
}

async fn submit_unless_in_effect(
    client: &Client,
    call: &RootCall,
) -> anyhow::Result<Option<RootAnswer>> {
    let RootRequest { channel, member, key, change, .. } = &call.request;
    let (configuration, checkpoint) = client.configuration().await?;
    let in_effect = match change {
        RootChange::EnrolAdmin { revoke_others } => {
            let mut admins = identities(client, member).await?;
            admins.retain(|identity| {
                identity.roles.contains(&Role::Admin) && identity.status == IdentityStatus::Active
            });
            let new_admin = admins.iter().find(|it| it.public_key == *key);
            // With `revoke_others`, the call is in effect only if no older admin key is still
            // active.
            new_admin.is_some_and(|new_admin| {
                !revoke_others
                    || admins.iter().all(|it| it.valid_from_ms >= new_admin.valid_from_ms)
            })
        }
        _ => configuration.member(member).is_some_and(|it| it.root_key == *key),
    };
    // `channel` is the genesis hash of the channel for which the call was signed. If that is not
    // this channel, submit the call anyway, so that the user sees the node's refusal.
    if in_effect && checkpoint.genesis == *channel {
        return Ok(None);
    }
    Ok(Some(client.submit_root_call(call).await?))
}
