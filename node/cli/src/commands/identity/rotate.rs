//! `precinto identity rotate`: replaces a key in every channel that accepts it.

use precinto_admin::member_key::MemberKey;
use precinto_client::types::TransactionAnswer;
use precinto_protocol::{
    aeo::DAY_MS,
    cbor,
    governance::{CONTRACT, Rotate},
    identity::KeyId,
    registry::IdentityStatus,
};

use super::{NewKeySource, ProvenKey, identities, report};
use crate::{
    commands::{channel::reach, tx},
    exit::Failure,
    output::{self, received::Received},
    statement,
    target::Target,
};

pub(super) struct Rotation {
    pub(super) old: KeyId,
    pub(super) new: NewKeySource,
    /// Days for which the old key stays valid, unless it expires earlier.
    pub(super) overlap_days: u32,
    /// Days for which the new key is valid. Ignored if the old key has no expiry date.
    pub(super) valid_days: u32,
    pub(super) admin: MemberKey,
}

impl Rotation {
    /// Rotates the key in the target channel and, if that is `main`, in the node's additional
    /// channels.
    pub(super) async fn run(
        &self,
        target: &Target,
        own_member: &str,
        json: bool,
    ) -> anyhow::Result<()> {
        let channels = reach::affected_channels(target).await?;
        if let Some(response) = self.rotate_in(target, true).await? {
            report(&response, json)?;
        }
        let mut failures = Vec::new();
        for name in &channels[1..] {
            match self.rotate_in(&target.in_channel(name), false).await {
                Ok(Some(_)) if !json => output::line(format_args!("rotated in channel {name} too")),
                Ok(_) => {}
                Err(error) => failures.push((name.clone(), error)),
            }
        }
        reach::warn_of_other_nodes(&target.client()?, own_member).await?;
        let retry_command = |(name, _): &(String, _)| {
            let precinto = format!("precinto --channel {name} identity");
            let key = match self.new {
                NewKeySource::Local(_) => "--key NEW_KEY".to_owned(),
                NewKeySource::Remote(_) => format!("$({precinto} prove NEW_KEY)"),
            };
            let Rotation { old, overlap_days, valid_days, .. } = self;
            format!(
                "\n  {precinto} rotate {old} {key} --overlap-days {overlap_days} --valid-days {valid_days}"
            )
        };
        let commands: String = failures.iter().map(retry_command).collect();
        reach::report_failures(
            failures,
            &format!("To finish, run with the same admin key:{commands}"),
        )
    }

    /// Rotates the key in one channel. `is_selected` is true for the channel that the user
    /// selected. In any other channel, returns `None` without a change if the old key is not valid
    /// there.
    async fn rotate_in(
        &self,
        target: &Target,
        is_selected: bool,
    ) -> anyhow::Result<Option<Received<TransactionAnswer>>> {
        let client = target.client()?;
        let status = client.status().await?;
        let days_from_now_ms = |days: u32| status.as_of.time_ms + u64::from(days) * DAY_MS;
        let keys = identities(&client, &status.member).await?;
        let old_identity = keys.iter().find(|it| KeyId::of(&it.public_key) == self.old);
        let Some(old_identity) = old_identity.filter(|identity| {
            is_selected
                || (identity.status == IdentityStatus::Active
                    && identity.valid_until_ms > days_from_now_ms(0))
        }) else {
            return Ok(None);
        };
        if !is_selected && matches!(self.new, NewKeySource::Remote(_)) {
            let message = "a proof of possession is valid in one channel only";
            return Err(Failure::failed("channels-unfinished", message, "").into());
        }
        let ProvenKey { public_key, possession } = self.new.proven_key(&status)?;
        let args = cbor::encode(&Rotate {
            old: self.old,
            public_key,
            possession,
            old_until_ms: days_from_now_ms(self.overlap_days).min(old_identity.valid_until_ms),
            valid_until_ms: days_from_now_ms(self.valid_days),
        });
        let response = statement::submit(&client, &self.admin, (CONTRACT, "rotate"), args).await?;
        tx::check_committed(&response)?;
        Ok(Some(response))
    }
}
