//! Checks the signed checkpoints against the log, and the stored evidence.

use std::collections::BTreeMap;

use precinto_protocol::{
    cbor, checkpoint::SignedCheckpoint, hash::Hash, identity::NodeId, keys::PublicKey,
};

use super::{CheckContext, Problem, Severity, blocks::registered_nodes};
use crate::{
    engine::Table,
    error::StorageError,
    identity::decode,
    keys::{self, meta},
    ledger::{CheckpointRecord, EvidenceRecord, HeadRecord, LastSigned, find_block_at_log_size},
};

/// Checks the checkpoints and the evidence, and returns their total number.
pub(super) fn check(
    context: &mut CheckContext<'_>,
    head: &HeadRecord,
) -> Result<u64, StorageError> {
    let signer_key = |node: precinto_protocol::registry::Node| {
        Some((node.id, PublicKey::from_bytes(&node.attestation_key).ok()?))
    };
    let signers: BTreeMap<NodeId, PublicKey> =
        registered_nodes(context.ledger).filter_map(signer_key).collect();
    let mut rows = 0;
    let mut largest_own_checkpoint = None;
    for row in context.ledger.rows(Table::Checkpoints, Vec::new(), None) {
        let row = row?;
        rows += 1;
        let Some((node, size)) = keys::parse_checkpoint(&row.key) else {
            context.findings.add(
                Problem::BadKey,
                Table::Checkpoints,
                &row.key,
                "the key is not a valid node id and size",
            );
            continue;
        };
        let Ok(bytes) = row.body else { continue };
        match decode::<CheckpointRecord>(Table::Checkpoints, &row.key, &bytes) {
            Ok(record) => {
                check_checkpoint(context, (node, size), &record, signers.get(&node));
                check_root(context, head, (Table::Checkpoints, &row.key), (size, record.root));
                if node == context.node {
                    largest_own_checkpoint = Some(LastSigned { size, root: record.root });
                }
            }
            Err(error) => {
                context.findings.add(Problem::Undecodable, Table::Checkpoints, &row.key, error);
            }
        }
    }
    check_last_signed(context, head, largest_own_checkpoint);
    Ok(rows + check_evidence(context)?)
}

/// Checks that the key and the record match the encoded checkpoint, and that the node signed it.
fn check_checkpoint(
    context: &mut CheckContext<'_>,
    (node, size): (NodeId, u64),
    record: &CheckpointRecord,
    signer: Option<&PublicKey>,
) {
    let key = keys::checkpoint(node, size);
    let Ok(signed) = cbor::decode::<SignedCheckpoint>(&record.bytes) else {
        context.findings.add(
            Problem::Undecodable,
            Table::Checkpoints,
            &key,
            "not a valid signed checkpoint",
        );
        return;
    };
    let claimed = (signed.node, signed.checkpoint.size, signed.checkpoint.root);
    if claimed != (node, size, record.root) || signed.checkpoint.genesis != context.genesis {
        let detail = "the signed checkpoint has a different node, size, root or genesis";
        context.findings.add(Problem::Undecodable, Table::Checkpoints, &key, detail);
    } else if !signer.is_some_and(|signer| signed.verify(signer)) {
        let detail = "not signed with the node's attestation key";
        context.findings.add(Problem::BadSignature, Table::Checkpoints, &key, detail);
    }
}

/// Checks that a checkpoint's size is at a block boundary, and that its root equals the log's root
/// at that size.
fn check_root(
    context: &mut CheckContext<'_>,
    head: &HeadRecord,
    (table, key): (Table, &[u8]),
    (size, root): (u64, Hash),
) {
    if size > head.frontier.size() {
        let detail = format!("the log has {} leaves", head.frontier.size());
        context.findings.add(Problem::CheckpointAboveLog, table, key, detail);
        return;
    }
    let Some(first_height) = context.earlier_results.first_height else { return };
    // Skip the check if the log's root at this size is unknown. That happens if the ledger started
    // from a snapshot that is newer than the checkpoint, or if a stored `BlockSummary` cannot be
    // read.
    let Some(boundary) = find_block_at_log_size(context.ledger, (first_height, head.height), size)
    else {
        return;
    };
    if (boundary.log_size, boundary.log_root) != (size, root) {
        let detail =
            format!("the checkpoint does not match the log root at block {}", boundary.height);
        context.findings.add(Problem::CheckpointContradictsLog, table, key, detail);
    }
}

/// Checks the record of this node's last signed checkpoint. Its size and root must match the log,
/// and no stored checkpoint of this node may be larger.
fn check_last_signed(
    context: &mut CheckContext<'_>,
    head: &HeadRecord,
    largest_own_checkpoint: Option<LastSigned>,
) {
    let table = Table::Meta;
    let key = meta::SIGNED;
    // `Check::Values` reports a damaged value.
    let Ok(stored) = context.ledger.get(table, key) else { return };
    let signed = match stored.map(|bytes| decode::<LastSigned>(table, key, &bytes)).transpose() {
        Ok(signed) => signed,
        Err(error) => {
            return context.findings.add_with_severity(
                Severity::Unrecoverable,
                Problem::Undecodable,
                (table, key),
                error,
            );
        }
    };
    if let Some(signed) = signed {
        check_root(context, head, (table, key), (signed.size, signed.root));
    }
    if let Some(largest_own_checkpoint) = largest_own_checkpoint
        && signed.is_none_or(|signed| signed.size < largest_own_checkpoint.size)
    {
        let detail = format!("a checkpoint of {} leaves was signed", largest_own_checkpoint.size);
        context.findings.add(Problem::WrongLastSigned, table, key, detail);
    }
}

fn check_evidence(context: &mut CheckContext<'_>) -> Result<u64, StorageError> {
    let mut rows = 0;
    for row in context.ledger.rows(Table::Evidence, Vec::new(), None) {
        let row = row?;
        rows += 1;
        let Ok(bytes) = row.body else { continue };
        if keys::parse_number(&row.key).is_none() {
            context.findings.add(
                Problem::BadKey,
                Table::Evidence,
                &row.key,
                "the key is not a number",
            );
        } else if let Err(error) = decode::<EvidenceRecord>(Table::Evidence, &row.key, &bytes) {
            context.findings.add(Problem::Undecodable, Table::Evidence, &row.key, error);
        }
    }
    Ok(rows)
}
