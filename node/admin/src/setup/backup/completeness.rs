//! Checks that a backup's vault holds every record that the ledger lists for the member.

use anyhow::Context;
use precinto_protocol::hash::tagged;
use precinto_server::{
    node::{COPIED_WITHIN_MS, ChannelFiles, each_expected_record},
    vault_copy::StableCopy,
};
use precinto_storage::archive;

/// Counts the member's records that are missing from `vault`. Also returns a digest of their
/// commitments. `ledger` must not be newer than `vault`.
pub(super) fn count_missing_records(
    channel: &ChannelFiles,
    ledger: &StableCopy,
    vault: &StableCopy,
) -> anyhow::Result<(u64, [u8; 32])> {
    let node = channel.config.node;
    let view = archive::read(
        ledger.directory.as_ref().context("there is no ledger")?,
        &channel.genesis.hash(),
    )?;
    let nodes = channel.configuration()?.nodes;
    let member = &nodes
        .iter()
        .find(|it| it.id == node)
        .context("the node has not fetched the ledger yet")?
        .member;
    let Some(head) = view.head()? else { return Ok((0, [0; 32])) };
    // If the member has another active node (a sibling), the newest records may still be on their
    // way from that node. Do not count them as missing.
    let has_sibling =
        nodes.iter().any(|it| it.member == *member && it.id != node && it.is_active());
    let cutoff_ms =
        head.block.time_ms.saturating_sub(if has_sibling { COPIED_WITHIN_MS } else { 0 });
    let mut expected_commitments = Vec::new();
    each_expected_record(view, member, |record| {
        expected_commitments.extend((record.recorded_ms <= cutoff_ms).then_some(record.commitment));
        Ok(())
    })?;
    // If no records are expected, do not open the vault. The vault key is then not needed.
    let opened_vault = match vault.directory.as_ref().filter(|_| !expected_commitments.is_empty()) {
        Some(directory) => channel.config.vault_key.open_read_only(directory)?,
        None => None,
    };
    let mut missing_count = 0;
    let mut digest = [0; 32];
    for commitment in expected_commitments {
        if !opened_vault.as_ref().map_or(Ok(false), |it| it.has(&commitment))? {
            missing_count += 1;
            digest = tagged("precinto/missing-records", &[&digest, commitment.as_bytes()]).0;
        }
    }
    Ok((missing_count, digest))
}
