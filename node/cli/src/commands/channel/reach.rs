//! Reports the channels to which a change was, or was not, applied. Each channel has its own
//! ledger, and a node knows only its own channels.

use std::path::Path;

use precinto_admin::root::additional_channel_geneses;
use precinto_api::fault_tolerance_warning;
use precinto_client::{
    Client, ClientError,
    types::{ChannelDifference, ProposalWarning},
};
use precinto_protocol::{governance::code, identity::NodeId, limits::GOVERNED_VERSION};
use precinto_server::node_config::MAIN_CHANNEL;

use crate::{output, target::Target};

/// Returns the channels to which a member-wide change applies: the target channel and, if that is
/// `main`, the node's additional channels.
pub(crate) async fn affected_channels(target: &Target) -> anyhow::Result<Vec<String>> {
    let mut names = vec![target.channel().to_owned()];
    if target.channel() == MAIN_CHANNEL {
        names.extend(target.client()?.channels().await?.channels.into_iter().map(|it| it.name));
    }
    Ok(names)
}

/// After a change that applied only to `main`, prints the command that repeats it in each
/// additional channel.
pub(crate) async fn print_other_channel_commands(
    target: &Target,
    command: &str,
) -> anyhow::Result<()> {
    for name in &affected_channels(target).await?[1..] {
        output::notice(format_args!(
            "note: channel {name} is unchanged. For that channel, run: precinto --channel {name} {command}"
        ));
    }
    Ok(())
}

/// Prints a note for each other node of `member`, because that node may serve channels that the
/// change did not reach.
pub(crate) async fn warn_of_other_nodes(client: &Client, member: &str) -> anyhow::Result<()> {
    let target_node = client.status().await?.node;
    let nodes = client.nodes().await?.nodes;
    for node in nodes.iter().filter(|it| it.member == member && it.retired_ms.is_none()) {
        if node.id != target_node {
            output::notice(format_args!(
                "note: node {} of {member} may serve other channels. `precinto status` at that node lists those that \
                 still need this change",
                node.id
            ));
        }
    }
    Ok(())
}

/// Returns the changes that were made in `main`, but not yet in the node's additional channels.
pub(crate) async fn differences(
    client: &Client,
    member: &str,
) -> anyhow::Result<Vec<ChannelDifference>> {
    match client.channel_differences(member).await {
        Err(ClientError::Problem(problem)) if problem.status == 404 => {
            for channel in client.channels().await?.channels {
                output::notice(format_args!(
                    "note: the target node runs an earlier release, which cannot compare the keys of channel {} with main",
                    channel.name
                ));
            }
            Ok(Vec::new())
        }
        other => Ok(other?),
    }
}

pub(crate) fn print_differences(differences: &[ChannelDifference]) {
    for difference in differences {
        output::line(format_args!(
            "CHANNEL {}: {}",
            difference.channel,
            output::plain(&difference.message)
        ));
        for command in &difference.commands {
            output::line(format_args!("  {}", output::plain(command)));
        }
    }
}

/// Reports the failure of each channel. Returns the last failure as the command's error, which
/// decides the exit code.
pub(crate) fn report_failures(
    mut failures: Vec<(String, anyhow::Error)>,
    advice: &str,
) -> anyhow::Result<()> {
    for (channel, error) in &failures {
        output::notice(format_args!("NOT done in channel {channel}: {error:#}"));
    }
    let Some((channel, last)) = failures.pop() else { return Ok(()) };
    output::notice(format_args!("{advice}"));
    Err(last.context(format!("channel {channel}")))
}

/// Returns a warning for each channel that may stop permanently when node `old` is replaced. Covers
/// only channels that the target node does not serve, and therefore cannot check.
///
/// The channels are read from the `successor` directory, and from the old node's directory if
/// both have the same parent directory.
pub(crate) async fn unchecked_channel_warnings(
    client: &Client,
    successor: &Path,
    old: NodeId,
) -> anyhow::Result<Vec<ProposalWarning>> {
    let served_channels = client.channels().await?.channels;
    let mut channels = additional_channel_geneses(successor)?;
    channels.extend(additional_channel_geneses(&successor.join("..").join(old.to_string()))?);
    channels.retain(|hash, channel| {
        channel.version < GOVERNED_VERSION
            && channel.nodes.iter().any(|node| node.id == old)
            && fault_tolerance_warning(channel.nodes.len()).is_some()
            && !served_channels.iter().any(|it| it.channel == Some(hash.to_hex()))
    });
    let warnings = channels.values().map(|channel| ProposalWarning {
        code: code::WOULD_LOSE_QUORUM.into(),
        message: format!(
            "channel {} stops permanently without node {old} unless its governance is enabled, which the target node cannot \
             check: run this command through a node of that channel",
            channel.name
        ),
    });
    Ok(warnings.collect())
}
