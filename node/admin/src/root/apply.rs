//! Applying a recovery to the directory of a stopped node.
//!
//! A recovery continues the ledger from a checkpoint, called the *cut*. A *survivor* is an existing
//! node that continues, and a *successor* is a new node that replaces a lost one.

use std::path::{Path, PathBuf};

use anyhow::Context;
use precinto_core::{
    StatePort,
    cuts::Loss,
    recovery::{RecoveryError, StatementFile},
};
use precinto_execution::Registry;
use precinto_protocol::{
    cbor,
    governance::{Objection, RootAction},
    identity::NodeId,
    keys::verify_signature,
    transaction::TransactionId,
};
use precinto_server::{
    files, lost,
    node_config::{CONTACTS_FILE, EPOCH_FILE, RECOVERY_FILE},
};
use serde::{Deserialize, Serialize};

use super::{
    archive::AuditedArchive,
    decision::resulting_configuration,
    document::{invalid_statement, read_statement, write_atomically},
    heights::cut_height,
    storage::Storage,
};

/// The effect of a recovery on a node.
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

/// The result of [`apply`]. A survivor also writes it to a file, as its report of lost
/// transactions.
#[derive(Debug, Serialize, Deserialize)]
pub struct RecoveryReport {
    /// The node.
    pub node: NodeId,
    /// The effect of the recovery on the node.
    pub outcome: Outcome,
    /// The epoch that the recovery starts.
    pub epoch: u64,
    /// The statement's digest.
    pub digest: String,
    /// Ids of the transactions that this node holds and the new epoch does not.
    pub lost: Vec<String>,
    /// The file with this report; a successor has none.
    pub report: Option<String>,
    /// The file that lists the lost transactions in words, if there are any.
    #[serde(default)]
    pub list: Option<PathBuf>,
}

/// Applies the recovery in `file` to the stopped node in `dir`, which is a survivor or a successor.
/// A node that starts the new Raft group takes the blocks that it lacks from `archive`.
pub fn apply(file: &Path, dir: &Path, archive: Option<&Path>) -> anyhow::Result<RecoveryReport> {
    let file = read_statement(file)?;
    let statement = &file.signed.statement;
    let RootAction::Recover(recovery) = &statement.action else {
        return Err(invalid_statement(
            "the statement is not a recovery: run `precinto root submit`",
        ));
    };
    let storage = Storage::open_node(dir)?;
    if statement.checkpoint.genesis != storage.genesis.hash() {
        return Err(invalid_statement(format!(
            "the statement is for another channel than {}",
            dir.display()
        )));
    }
    // This check uses the configuration that the file itself supplies. A survivor later verifies
    // the signatures again, against the configuration in its own ledger.
    file.signed.verify(&file.configuration, &verify_signature)?;
    let node = storage.ledger.identity().node;
    let successor = recovery.successors.iter().find(|it| it.request.successor.id == node);
    let epoch = statement.checkpoint.epoch.saturating_add(1);
    // `recovery.survivors` lists the nodes that start the new Raft group. Despite its name, the
    // list can include successors. A successor that is not listed joins the group later.
    let joins_group_later = successor.is_some() && !recovery.survivors.contains(node);
    // A survivor stores the statement first and restarts its Raft log last. The recovery counts as
    // applied only if both steps are done, so that an interrupted run can be repeated.
    if is_stored(&file, dir)?
        && (joins_group_later || storage.raft_log.mark().index >= recovery.index)
    {
        return Err(invalid_statement(format!(
            "the statement was already applied to node {node}, and started epoch {epoch}"
        )));
    }
    let digest = statement.digest().to_hex();
    let report = RecoveryReport {
        node,
        outcome: Outcome::Successor,
        epoch,
        digest,
        lost: Vec::new(),
        report: None,
        list: None,
    };
    if successor
        .is_some_and(|it| it.request.successor.storage_id != storage.ledger.identity().storage_id)
    {
        return Err(invalid_statement(format!(
            "the statement registers another node {node} than the one in this directory"
        )));
    }
    let cut_height = cut_height(&file).ok_or_else(|| invalid_statement("the seal is missing"))?;
    let list_backup = |report: RecoveryReport| -> anyhow::Result<RecoveryReport> {
        let Some(backup) = storage.backup()? else { return Ok(report) };
        // The node itself lists a backup from before an earlier recovery.
        let backup_epoch = Registry::new(&StatePort(backup.clone())).epoch()?;
        if u64::from(backup_epoch) != statement.checkpoint.epoch {
            return Ok(report);
        }
        let loss = Loss::after(&backup, cut_height)?;
        let lost = loss.transactions.iter().map(|it| it.id.0.to_hex()).collect();
        Ok(RecoveryReport { lost, list: lost::write_list(dir, epoch, &loss)?, ..report })
    };
    if joins_group_later {
        let report = list_backup(report)?;
        return apply_to_successor(&file, dir, epoch).map(|()| report);
    }
    if successor.is_some() {
        let archive = archive.ok_or_else(|| {
            invalid_statement(format!(
                "node {node} starts the new epoch, so it needs the ledger: pass --archive"
            ))
        })?;
        AuditedArchive::audit(archive, dir)?.import(&file, &storage)?;
        let report = list_backup(report)?;
        // Write the list of nodes. Commands need it to find a node that is not in the genesis.
        write_atomically(
            &dir.join(CONTACTS_FILE),
            &cbor::encode(&resulting_configuration(&file)?.nodes),
        )?;
        let store_statement =
            |_: &[TransactionId]| write_atomically(&dir.join(RECOVERY_FILE), &cbor::encode(&file));
        return storage.execute(|node| node.apply(&file.signed, store_statement)).map(|()| report);
    }
    let is_behind = storage.ledger.head().is_some_and(|head| head.block.height < cut_height);
    if let Some(archive) = archive.filter(|_| is_behind && recovery.survivors.contains(node)) {
        AuditedArchive::audit(archive, dir)?.import(&file, &storage)?;
    }
    apply_to_survivor((&file, cut_height), &storage, dir, report)
}

/// Returns whether the node has stored this statement. Fails if the node has stored a different
/// statement for the same epoch.
fn is_stored(file: &StatementFile, dir: &Path) -> anyhow::Result<bool> {
    let stored_file = dir.join(RECOVERY_FILE);
    if !stored_file.exists() {
        return Ok(false);
    }
    let stored = read_statement(&stored_file)?;
    let new = &file.signed.statement;
    let old = &stored.signed.statement;
    if new == old || new.checkpoint.epoch != old.checkpoint.epoch {
        return Ok(new == old);
    }
    // Find the members that signed both statements. Each file is verified against the root keys in
    // its own configuration, so the member's id alone proves nothing. Count a member only if both
    // files list the same root key for it.
    let root_key = |file: &StatementFile, member: &str| {
        file.configuration.member(member).map(|it| it.root_key)
    };
    let mut common_signers = file.signed.signers();
    let earlier_signers = stored.signed.signers();
    common_signers.retain(|member| {
        earlier_signers.contains(member) && root_key(file, member) == root_key(&stored, member)
    });
    let epoch = new.checkpoint.epoch;
    if common_signers.is_empty() {
        return Err(invalid_statement(format!(
            "this node has applied another statement that ends epoch {epoch}, which other root keys signed"
        )));
    }
    let evidence_file = dir.join(format!("conflicting-recovery-{}.cbor", new.digest().to_hex()));
    write_atomically(&evidence_file, &cbor::encode(file))?;
    let message = format!(
        "evidence of misconduct: the root keys of {} signed two different statements that end epoch {epoch}. The \
         statements are kept in {} and {}",
        common_signers.join(", "),
        stored_file.display(),
        evidence_file.display()
    );
    Err(Objection { code: "conflicting-statements", message }.into())
}

fn apply_to_successor(file: &StatementFile, dir: &Path, epoch: u64) -> anyhow::Result<()> {
    write_atomically(
        &dir.join(CONTACTS_FILE),
        &cbor::encode(&resulting_configuration(file)?.nodes),
    )?;
    write_atomically(&dir.join(EPOCH_FILE), format!("{epoch}\n").as_bytes())?;
    write_atomically(&dir.join(RECOVERY_FILE), &cbor::encode(file))
}

fn apply_to_survivor(
    (file, cut_height): (&StatementFile, u64),
    storage: &Storage,
    dir: &Path,
    base_report: RecoveryReport,
) -> anyhow::Result<RecoveryReport> {
    // A node that has never run has lost nothing, and is refused below.
    let loss = storage.ledger.head().map(|_| storage.execute(|node| Ok(node.loss(cut_height)?)));
    let loss = loss.transpose()?.unwrap_or_default();
    let report_file = dir.join(format!("lost-epoch-{}.json", base_report.epoch));
    let write_report =
        |outcome: Outcome, lost: &[TransactionId]| -> anyhow::Result<RecoveryReport> {
            let lost = lost.iter().map(|id| id.0.to_hex()).collect();
            let digest = base_report.digest.clone();
            let report = Some(report_file.display().to_string());
            let final_report = RecoveryReport {
                node: base_report.node,
                outcome,
                epoch: base_report.epoch,
                digest,
                lost,
                report,
                list: lost::write_list(dir, base_report.epoch, &loss)?,
            };
            write_atomically(&report_file, &serde_json::to_vec_pretty(&final_report)?)?;
            Ok(final_report)
        };
    let mut written_report = None;
    let result = storage.execute(|survivor| {
        survivor.apply(&file.signed, |lost| -> anyhow::Result<()> {
            written_report = Some(write_report(Outcome::Survivor, lost)?);
            write_atomically(&dir.join(RECOVERY_FILE), &cbor::encode(file))
        })
    });
    if let Err(error) = result {
        return match error.downcast_ref::<RecoveryError>() {
            Some(RecoveryError::BeyondCut(lost)) => write_report(Outcome::BeyondCut, lost),
            _ => Err(error),
        };
    }
    match written_report {
        Some(report) => Ok(report),
        // An earlier call, which was interrupted, has already written the report.
        None => {
            let context =
                || format!("the recovery is applied, but {} cannot be read", report_file.display());
            serde_json::from_slice(&files::read_small(&report_file).with_context(context)?)
                .with_context(context)
        }
    }
}
