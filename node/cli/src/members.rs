//! Looks up current and former members, to validate member ids in arguments and to report removals.

use precinto_client::{Client, ClientError, types::FormerMember};

use crate::{exit::Failure, output, suggest};

/// Returns the members that were removed.
pub async fn former_members(client: &Client) -> Result<Vec<FormerMember>, ClientError> {
    match client.governance().await {
        // A node of the first release has no governance, so no member was removed.
        Err(error) if error.code() == Some(precinto_ports::codes::UNKNOWN_PATH) => Ok(Vec::new()),
        answer => Ok(answer?.former_members),
    }
}

/// Returns the ids of the present and the former members.
pub async fn all_members(client: &Client) -> anyhow::Result<Vec<String>> {
    let present = client.members().await?.members.into_iter().map(|it| it.id);
    Ok(present.chain(former_members(client).await?.into_iter().map(|it| it.id)).collect())
}

/// Refuses an id that no member ever had. Queries and filters use this check.
pub async fn ensure_known_member(client: &Client, member: &str) -> anyhow::Result<()> {
    let members = all_members(client).await?;
    if members.iter().any(|known| known == member) {
        return Ok(());
    }
    let hint = suggest::hint(member, &members.iter().map(String::as_str).collect::<Vec<_>>());
    Err(Failure::usage("unknown-member", format!("unknown member {member:?}"), hint).into())
}

/// Refuses an id that does not belong to a current member. Proposals use this check.
pub async fn ensure_present_member(client: &Client, member: &str) -> anyhow::Result<()> {
    match former_members(client).await?.iter().find(|it| it.id == member) {
        Some(former_member) => {
            let message = describe_departure(member, former_member.removed_ms);
            Err(Failure::usage("unknown-member", message, "name only present members").into())
        }
        None => ensure_known_member(client, member).await,
    }
}

/// Prints a line for each of these members that has left the network.
pub async fn print_former_members(client: &Client, members: Vec<&String>) -> anyhow::Result<()> {
    for former_member in former_members(client).await?.iter().filter(|it| members.contains(&&it.id))
    {
        output::line(format_args!(
            "{}",
            describe_departure(&former_member.id, former_member.removed_ms)
        ));
    }
    Ok(())
}

/// Returns the sentence that reports a member's removal.
pub fn describe_departure(member: &str, removed_ms: u64) -> String {
    format!("{member} left the network on {} UTC", output::time(removed_ms))
}
