//! Drafting and signing of root statements.

use std::{
    path::{Path, PathBuf},
    time::{SystemTime, UNIX_EPOCH},
};

use anyhow::{Context, ensure};
use precinto_core::{StatePort, recovery::StatementFile};
use precinto_execution::Registry;
use precinto_protocol::{
    aeo::DAY_MS,
    cbor,
    checkpoint::Checkpoint,
    governance::{
        CONTRACT, Configuration, Installation, NewNode, ReplaceNode, RootAction, RootStatement,
        SignedStatement,
    },
    identity::MemberId,
    keys::verify_signature,
    membership::Membership,
    registry::NodeRole,
};
use precinto_server::{
    files,
    node_config::{NODE_FILE, NodeConfig},
};

use super::{
    archive::AuditedArchive,
    calls::NextKey,
    decision::Decision,
    document::{Document, invalid_statement, read_statement, write_atomically},
    heights::is_archive,
    seal,
    storage::Storage,
};
use crate::audit::Summary;

/// Time in which a repair or a root key replacement must be signed and submitted.
const STATEMENT_VALID_MS: u64 = 30 * DAY_MS;

pub(super) fn now_ms() -> anyhow::Result<u64> {
    Ok(SystemTime::now().duration_since(UNIX_EPOCH)?.as_millis() as u64)
}

/// Drafts the statement that enables governance. `installation` specifies the governance module to
/// install.
pub fn draft_enable(
    configuration: Configuration,
    checkpoint: Checkpoint,
    installation: Installation,
) -> anyhow::Result<StatementFile> {
    unsigned_file(
        configuration,
        RootStatement { checkpoint, action: RootAction::Enable(installation) },
    )
}

/// Drafts the statement that replaces the governance module.
pub fn draft_repair(
    configuration: Configuration,
    checkpoint: Checkpoint,
    module: Installation,
) -> anyhow::Result<StatementFile> {
    let replaces = configuration.contract(CONTRACT).map_or(0, |it| it.version);
    let action =
        RootAction::Repair { module, replaces, expires_ms: now_ms()? + STATEMENT_VALID_MS };
    unsigned_file(configuration, RootStatement { checkpoint, action })
}

/// Drafts the statement that makes `next_key` the root key of `member`. The new key signs
/// immediately if it is on this machine.
pub fn draft_root_replacement(
    configuration: Configuration,
    checkpoint: Checkpoint,
    member: MemberId,
    next_key: NextKey<'_>,
) -> anyhow::Result<StatementFile> {
    let new_key = next_key.open_or_generate()?;
    let lost_key = configuration
        .member(&member)
        .ok_or_else(|| invalid_statement(format!("{member} is not a member")))?
        .root_key;
    let key = new_key.public();
    let expires_ms = now_ms()? + STATEMENT_VALID_MS;
    let action = RootAction::ReplaceRoot { member, lost: lost_key, key, expires_ms };
    let mut file = unsigned_file(configuration, RootStatement { checkpoint, action })?;
    if let Some(secret) = new_key.secret() {
        file.sign(secret)?;
    }
    let with_passphrase = false;
    next_key.store(&new_key, with_passphrase)?;
    Ok(file)
}

fn unsigned_file(
    configuration: Configuration,
    statement: RootStatement,
) -> anyhow::Result<StatementFile> {
    // Compute the effect only to check that the statement fits the configuration.
    statement.effect(&configuration, now_ms()?, &verify_signature)?;
    let signed = SignedStatement { statement, signatures: Vec::new(), seal: None };
    Ok(StatementFile { signed, configuration, cut_off: Vec::new(), heights: None })
}

/// Drafts a recovery from the ledger of the stopped node in `dir`. `successors` are the request
/// files of the replacement nodes.
///
/// An archive, or a node that is not among `survivors`, is first audited in a temporary directory
/// under `scratch`. The audit's summary is then returned too.
pub fn draft_recovery(
    dir: &Path,
    survivors: Membership,
    successors: &[PathBuf],
    scratch: &Path,
) -> anyhow::Result<(StatementFile, Option<Summary>)> {
    let config = NodeConfig::read(&dir.join(NODE_FILE))?;
    let node = config.node;
    let is_unnamed_node = !is_archive(&config) && !survivors.contains(node);
    let needs_audit = is_unnamed_node || is_archive(&config);
    let archive = needs_audit.then(|| AuditedArchive::audit(dir, scratch)).transpose()?;
    let storage =
        Storage::open_audit_or_node(archive.as_ref().map_or(dir, |it| it.directory.path()))?;
    if storage.ledger.head().is_none() {
        return Err(invalid_statement(format!(
            "node {node} has never run, so it has no ledger to continue"
        )));
    }
    let configuration = Registry::new(&StatePort(storage.ledger.view())).configuration()?;
    let mut new_nodes: Vec<NewNode> = Vec::new();
    for file in successors {
        let new_node = read_successor(file, &configuration, &survivors, &new_nodes);
        new_nodes.push(new_node.with_context(|| format!("--successor {}", file.display()))?);
    }
    // Node ids must rise in the order of registration.
    new_nodes.sort_by_key(|it| it.request.successor.id);
    let is_successor = |id: &&u64| new_nodes.iter().any(|it| it.request.successor.id == **id);
    let mut survivor_ids = survivors.voters.iter().chain(&survivors.learners);
    if let Some(survivor) = survivor_ids.find(|id| is_unnamed_node && !is_successor(id)) {
        return Err(invalid_statement(format!(
            "node {node} drafts the recovery, so it must survive: name it with --voter or --learner. To keep node \
             {survivor} without node {node}, draft the recovery from an archive (`precinto node archive`)"
        )));
    }
    let file = storage.execute(|survivor| Ok(survivor.draft(survivors, new_nodes)?))?;
    Ok((file, archive.as_ref().map(|it| it.summary.clone())))
}

/// Reads the request of a successor, which inherits the member and the role of a lost node.
fn read_successor(
    file: &Path,
    configuration: &Configuration,
    survivors: &Membership,
    earlier_successors: &[NewNode],
) -> anyhow::Result<NewNode> {
    let request: ReplaceNode = cbor::decode(&files::read_small(file)?).map_err(|_| {
        invalid_statement("the file is not the replace-node.cbor of `precinto node restore` or `precinto node prepare`")
    })?;
    let id = request.successor.replaces;
    let refuse =
        |reason: &str| invalid_statement(format!("the request replaces node {id}, which {reason}"));
    let replaced_node = configuration.node(id).filter(|node| node.is_active());
    let replaced_node =
        replaced_node.ok_or_else(|| refuse("is not an active node of this channel"))?;
    if survivors.contains(id) {
        return Err(refuse("is named as a survivor"));
    }
    if earlier_successors.iter().any(|it| it.request.successor.replaces == id) {
        return Err(refuse("already has a successor"));
    }
    let role =
        if replaced_node.role == NodeRole::Learner { NodeRole::Learner } else { NodeRole::Voter };
    Ok(NewNode { member: replaced_node.member.clone(), role, request })
}

/// Adds a member's signature to a statement file, and returns the member and the decision. A
/// recovery or a seal is first verified against the ledger in `ledger_dir`. To sign a recovery or a
/// seal without that directory, `allow_unverified` must be true.
pub fn sign(
    file: &Path,
    key: &crate::member_key::MemberKey,
    ledger_dir: Option<&Path>,
    allow_unverified: bool,
) -> anyhow::Result<(MemberId, Decision)> {
    if let Document::Seal(mut draft) = Document::read(file)? {
        match ledger_dir {
            Some(dir) => seal::check_against(&draft, dir)?,
            None => ensure!(
                allow_unverified,
                "a seal decides whose signatures count: verify it with --against (the directory of an audit of your node), or \
                 trust the drafting node with --unverified"
            ),
        }
        let member = draft.sign(key)?;
        write_atomically(file, &cbor::encode(&draft))?;
        return Ok((member, Decision::from_seal(&draft)?));
    }
    let mut statement = read_statement(file)?;
    let is_recovery = matches!(statement.signed.statement.action, RootAction::Recover(_));
    match ledger_dir {
        Some(dir) => {
            ensure!(
                is_recovery,
                "--against verifies recoveries and seals only, and this statement is not a recovery"
            );
            let storage = Storage::open_audit_or_node(dir)?;
            if storage.genesis.hash() != statement.signed.statement.checkpoint.genesis {
                return Err(invalid_statement(format!(
                    "the statement is for another channel than {}",
                    dir.display()
                )));
            }
            storage.execute(|survivor| Ok(survivor.reproduce(&statement)?))?;
        }
        None => ensure!(
            allow_unverified || !is_recovery,
            "a recovery decides which history continues: verify it with --against (the directory of an audit of the \
             survivor, or of another stopped survivor), or trust the drafting member with --unverified"
        ),
    }
    let member = statement.sign(key)?;
    let decision = Decision::from_statement(&statement)?;
    write_atomically(file, &cbor::encode(&statement))?;
    Ok((member, decision))
}
