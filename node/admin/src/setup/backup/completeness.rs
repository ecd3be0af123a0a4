//! Checks that a backup's vault holds every record that the ledger lists for the member.

use std::collections::BTreeSet;

use anyhow::Context;
use precinto_protocol::hash::{Hash, tagged};
use precinto_server::{
    node::{COPIED_WITHIN_MS, ChannelFiles, each_expected_record},
    vault_copy::StableCopy,
};
use precinto_storage::archive;

/// Counts the member's records that are missing from `vault`. Also returns a digest of their
/// commitments. `earlier_ledger` must not be newer than `vault`, and `later_ledger` not older.
pub(super) fn count_missing_records(
    channel: &ChannelFiles,
    earlier_ledger: StableCopy,
    vault: &StableCopy,
    later_ledger: impl FnOnce() -> anyhow::Result<StableCopy>,
) -> anyhow::Result<(u64, [u8; 32])> {
    let expected = expected_commitments(channel, &earlier_ledger)?;
    drop(earlier_ledger);
    // If no records are expected, do not open the vault. The vault key is then not needed.
    let opened_vault = match vault.directory.as_ref().filter(|_| !expected.is_empty()) {
        Some(directory) => channel.config.vault_key.open_read_only(directory)?,
        None => None,
    };
    let mut missing = Vec::new();
    for commitment in expected {
        if !opened_vault.as_ref().map_or(Ok(false), |it| it.has(&commitment))? {
            missing.push(commitment);
        }
    }
    if !missing.is_empty() {
        // The records may have expired, or been erased, between the two snapshots.
        let still_expected = BTreeSet::from_iter(expected_commitments(channel, &later_ledger()?)?);
        missing.retain(|it| still_expected.contains(it));
    }
    let add = |digest: [u8; 32], it: &Hash| {
        tagged("precinto/missing-records", &[&digest, it.as_bytes()]).0
    };
    Ok((missing.len() as u64, missing.iter().fold([0; 32], add)))
}

/// Returns the commitments that the vault must have according to a ledger.
fn expected_commitments(channel: &ChannelFiles, ledger: &StableCopy) -> anyhow::Result<Vec<Hash>> {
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
    let Some(head) = view.head()? else { return Ok(Vec::new()) };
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
    Ok(expected_commitments)
}
