//! `precinto identity revoke`: revokes a key. A revocation in `main` is repeated in the node's
//! other channels.

use std::collections::BTreeMap;

use anyhow::Context;
use precinto_admin::member_key::MemberKey;
use precinto_client::types::{Status, TransactionAnswer};
use precinto_protocol::{
    cbor,
    governance::{CONTRACT, Revoke},
    identity::KeyId,
};

use super::find_identity;
use crate::{
    commands::{channel::reach, tx},
    exit::Failure,
    output::{self, received::Received},
    statement,
    target::Target,
};

/// Error codes that mean that a channel has nothing to revoke.
const NOTHING_TO_DO: [&str; 2] = ["unknown-identity", "already-revoked"];

/// Revokes a key of `member` in the target channel and, if that is `main`, in the node's additional
/// channels. After a failure in one channel, continues with the others.
pub(super) async fn revoke(
    target: &Target,
    member: &str,
    (key, reason): (&str, String),
    admin: &MemberKey,
    json: bool,
) -> anyhow::Result<()> {
    let client = target.client()?;
    let key_id = KeyId::of(&find_identity(&client, member, key).await?.public_key);
    let args = cbor::encode(&Revoke { key_id, reason });
    let mut revoked = BTreeMap::new();
    let mut failures = Vec::new();
    for channel in reach::affected_channels(target).await? {
        match revoke_in(&target.in_channel(&channel), &args, admin).await {
            Ok(Some(response)) => drop(revoked.insert(channel, response)),
            Ok(None) => {}
            Err(error) => failures.push((channel, error)),
        }
    }
    if revoked.is_empty() && failures.is_empty() {
        let message = format!("key {key_id} is already revoked");
        return Err(Failure::failed("already-revoked", message, "nothing to do").into());
    }
    if json {
        output::json(&serde_json::json!({ "revoked": revoked }));
    }
    for (channel, response) in revoked.iter().filter(|_| !json) {
        let id = response.id;
        let height = response.height.unwrap_or_default();
        output::line(format_args!("revoked in {channel} at height {height}: transaction {id}"));
    }
    reach::warn_of_other_nodes(&client, member).await?;
    reach::report_failures(
        failures,
        "The key was NOT revoked in all channels; repeat the command until it succeeds",
    )
}

/// Revokes the key in one channel. Returns `None` if there is nothing to revoke.
async fn revoke_in(
    target: &Target,
    args: &[u8],
    admin: &MemberKey,
) -> anyhow::Result<Option<Received<TransactionAnswer>>> {
    let client = target.client()?;
    let method = (CONTRACT, "revoke");
    let response = statement::submit(&client, admin, method, args.to_vec()).await?;
    let has_nothing_to_revoke =
        response.code.as_deref().is_some_and(|code| NOTHING_TO_DO.contains(&code));
    if response.status == Status::Rejected && has_nothing_to_revoke {
        return Ok(None);
    }
    tx::check_committed(&response).context("revoke")?;
    Ok(Some(response))
}
