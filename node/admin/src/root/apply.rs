//! Applying a recovery to the directory of a stopped node.

use std::path::Path;

use anyhow::Context;
use precinto_core::recovery::{RecoveryError, StatementFile};
use precinto_protocol::{
    cbor,
    governance::{Objection, RootAction},
    identity::NodeId,
    keys::verify_signature,
    transaction::TransactionId,
};
use precinto_server::{
    files,
    node_config::{CONTACTS_FILE, EPOCH_FILE, RECOVERY_FILE},
};
use serde::{Deserialize, Serialize};

use super::{
    archive::Audited,
    decision::effect,
    document::{read_statement, replace, unfit},
    storage::Storage,
};

/// What a recovery means for a node.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    /// The node continues in the new epoch.
    Survivor,
    /// The node joins the new epoch in place of a lost one.
    Successor,
    /// The node has executed transactions beyond the cut. It cannot continue, and its ledger is
    /// unchanged.
    BeyondCut,
}

/// The result of [`apply`], and the content of the report of lost transactions.
#[derive(Debug, Serialize, Deserialize)]
pub struct Applied {
    /// The node.
    pub node: NodeId,
    /// What the recovery means for it.
    pub outcome: Outcome,
    /// The epoch that the recovery starts.
    pub epoch: u64,
    /// The statement's digest.
    pub digest: String,
    /// Ids of the transactions that this node holds and the new epoch does not.
    pub lost: Vec<String>,
    /// The file with this report; a successor has none.
    pub report: Option<String>,
}

/// Applies the recovery in `file` to the stopped survivor or the successor in `dir`. A successor
/// that starts the new Raft group takes its ledger from `archive`.
pub fn apply(file: &Path, dir: &Path, archive: Option<&Path>) -> anyhow::Result<Applied> {
    let file = read_statement(file)?;
    let statement = &file.signed.statement;
    let RootAction::Recover(recovery) = &statement.action else {
        return Err(unfit("the statement is not a recovery: run `precinto root submit`"));
    };
    let storage = Storage::of_node(dir)?;
    if statement.checkpoint.genesis != storage.genesis.hash() {
        return Err(unfit(format!("the statement is for another channel than {}", dir.display())));
    }
    // A survivor verifies them again, against its own configuration.
    file.signed.verify(&file.configuration, &verify_signature)?;
    let node = storage.ledger.identity().node;
    let successor = recovery.successors.iter().find(|it| it.request.successor.id == node);
    let epoch = statement.checkpoint.epoch.saturating_add(1);
    let joins = successor.is_some() && !recovery.survivors.contains(node);
    // A survivor stores the statement first and restarts its Raft log last.
    if is_stored(&file, dir)? && (joins || storage.raft_log.mark().index >= recovery.index) {
        return Err(unfit(format!(
            "the statement was already applied to node {node}, and started epoch {epoch}"
        )));
    }
    let digest = statement.digest().to_hex();
    let applied = Applied {
        node,
        outcome: Outcome::Successor,
        epoch,
        digest,
        lost: Vec::new(),
        report: None,
    };
    if successor
        .is_some_and(|it| it.request.successor.storage_id != storage.ledger.identity().storage_id)
    {
        return Err(unfit(format!(
            "the statement registers another node {node} than the one in this directory"
        )));
    }
    if joins {
        return at_successor(&file, dir, epoch).map(|()| applied);
    }
    if successor.is_some() {
        let archive = archive.ok_or_else(|| {
            unfit(format!(
                "node {node} starts the new epoch, so it needs the ledger: pass --archive"
            ))
        })?;
        Audited::of(archive, dir)?.import(&statement.checkpoint, &storage)?;
        // Commands find a node that is not in the genesis by this list.
        replace(&dir.join(CONTACTS_FILE), &cbor::encode(&effect(&file)?.nodes))?;
        let record = |_: &[TransactionId]| replace(&dir.join(RECOVERY_FILE), &cbor::encode(&file));
        return storage.execute(|node| node.apply(&file.signed, record)).map(|()| applied);
    }
    at_survivor(&file, &storage, dir, applied)
}

/// Returns whether the node has stored this statement. Fails if it has stored another one for the
/// same epoch.
fn is_stored(file: &StatementFile, dir: &Path) -> anyhow::Result<bool> {
    let place = dir.join(RECOVERY_FILE);
    if !place.exists() {
        return Ok(false);
    }
    let stored = read_statement(&place)?;
    let new = &file.signed.statement;
    let old = &stored.signed.statement;
    if new == old || new.checkpoint.epoch != old.checkpoint.epoch {
        return Ok(new == old);
    }
    // Each file brings its own configuration, so only equal keys show that a member signed both.
    let key = |file: &StatementFile, member: &str| {
        file.configuration.member(member).map(|it| it.root_key)
    };
    let mut both = file.signed.signers();
    let earlier = stored.signed.signers();
    both.retain(|member| earlier.contains(member) && key(file, member) == key(&stored, member));
    let epoch = new.checkpoint.epoch;
    if both.is_empty() {
        return Err(unfit(format!(
            "this node has applied another statement that ends epoch {epoch}, which other root keys signed"
        )));
    }
    let kept = dir.join(format!("conflicting-recovery-{}.cbor", new.digest().to_hex()));
    replace(&kept, &cbor::encode(file))?;
    let message = format!(
        "evidence of misconduct: the root keys of {} signed two different statements that end epoch {epoch}. The \
         statements are kept in {} and {}",
        both.join(", "),
        place.display(),
        kept.display()
    );
    Err(Objection { code: "conflicting-statements", message }.into())
}

fn at_successor(file: &StatementFile, dir: &Path, epoch: u64) -> anyhow::Result<()> {
    replace(&dir.join(CONTACTS_FILE), &cbor::encode(&effect(file)?.nodes))?;
    replace(&dir.join(EPOCH_FILE), format!("{epoch}\n").as_bytes())?;
    replace(&dir.join(RECOVERY_FILE), &cbor::encode(file))
}

fn at_survivor(
    file: &StatementFile,
    storage: &Storage,
    dir: &Path,
    applied: Applied,
) -> anyhow::Result<Applied> {
    let place = dir.join(format!("lost-epoch-{}.json", applied.epoch));
    let report = |outcome: Outcome, lost: &[TransactionId]| -> anyhow::Result<Applied> {
        let lost = lost.iter().map(|id| id.0.to_hex()).collect();
        let digest = applied.digest.clone();
        let report = Some(place.display().to_string());
        let applied =
            Applied { node: applied.node, outcome, epoch: applied.epoch, digest, lost, report };
        replace(&place, &serde_json::to_vec_pretty(&applied)?)?;
        Ok(applied)
    };
    let mut recorded = None;
    let result = storage.execute(|survivor| {
        survivor.apply(&file.signed, |lost| -> anyhow::Result<()> {
            recorded = Some(report(Outcome::Survivor, lost)?);
            replace(&dir.join(RECOVERY_FILE), &cbor::encode(file))
        })
    });
    if let Err(error) = result {
        return match error.downcast_ref::<RecoveryError>() {
            Some(RecoveryError::BeyondCut(lost)) => report(Outcome::BeyondCut, lost),
            _ => Err(error),
        };
    }
    match recorded {
        Some(applied) => Ok(applied),
        // The interrupted call wrote the report.
        None => {
            let context =
                || format!("the recovery is applied, but {} cannot be read", place.display());
            serde_json::from_slice(&files::read_small(&place).with_context(context)?)
                .with_context(context)
        }
    }
}
