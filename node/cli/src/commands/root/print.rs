//! The output of the `root` commands.

use std::{
    fs::File,
    io::{BufRead, BufReader},
    path::Path,
};

use precinto_admin::root::{
    ComparedLedger, Decision, Outcome, RecoveryReport, is_signed_by_new_key,
};
use precinto_protocol::{
    governance::{RootCall, RootChange},
    identity::KeyId,
};
use serde_json::json;

use crate::output;

/// Number of lines that `root apply` prints of the list of lost transactions.
const MAX_LOST_LINES: usize = 40;

/// Prints text from another member's file, with control characters replaced. Such characters could
/// hide part of the decision from the signer.
fn line(text: &str) {
    output::line(format_args!("{}", text.replace(char::is_control, "\u{fffd}")));
}

pub(super) fn decision(decision: &Decision, json: bool) {
    if json {
        return output::json(decision);
    }
    let Decision { digest, channel, epoch, size, root, needed, .. } = decision;
    let is_recovery = decision.action == "recover";
    let title = match decision.action {
        "enable" => "Enable governance on",
        "repair" => "Replace the governance module of",
        "replace-root" => "Replace a lost root key on",
        "seal" => "Seal the next signer set of",
        _ => "Recover",
    };
    line(&format!("{title} channel {channel}"));
    if is_recovery {
        line(&format!("Epoch: {epoch} ends, {} starts", epoch.saturating_add(1)));
        // The cut is the position at which the recovery truncates the ledger's log.
        let block = decision.height.map(|it| format!("after block {it}, ")).unwrap_or_default();
        line(&format!("Cut: {block}{size} leaves, root {root}"));
    } else {
        line(&format!("Checkpoint: epoch {epoch}, {size} leaves, root {root}"));
    }
    if let Some(module) = &decision.code_hash {
        line(&format!("Module: {module}"));
    }
    for (method, policy) in &decision.policies {
        line(&format!("  {method}: {policy}"));
    }
    for (verb, nodes) in
        [("Keep", &decision.kept), ("Retire", &decision.retired), ("Add", &decision.added)]
    {
        for node in nodes {
            let address_prefix = if node.addresses.is_empty() { "" } else { ", at " };
            let addresses = node.addresses.join(", ");
            line(&format!(
                "{verb} node {} of {}: {}{address_prefix}{addresses}",
                node.node, node.member, node.role
            ));
            for (purpose, id) in &node.key_ids {
                line(&format!("  {purpose} key {id}"));
            }
        }
    }
    for (member, id) in &decision.root_keys {
        line(&format!("New root key of {member} (confirm it with that member): {id}"));
    }
    if is_recovery {
        print_ledgers(decision);
    }
    let voters = decision.kept.iter().chain(&decision.added).filter(|it| it.role == "voter");
    if is_recovery && let Some(risk) = precinto_api::fault_tolerance_warning(voters.count()) {
        line(&format!("Warning: after the recovery, {risk}"));
    }
    if let Some(version) = decision.activates {
        line(&format!("Activates protocol version {version}"));
    }
    if let Some(expires_ms) = decision.expires_ms {
        line(&format!("The statement expires at {} UTC", output::time(expires_ms)));
    }
    let join_members = |members: &[String]| {
        if members.is_empty() { "none".to_owned() } else { members.join(", ") }
    };
    line(&format!("Statement digest: {digest}"));
    line(&format!(
        "Signed: {} ({}; required: {needed})",
        join_members(&decision.signed),
        decision.signed.len()
    ));
    line(&format!("Not signed: {}", join_members(&decision.unsigned)));
    match &decision.problem {
        Some(problem) => line(&format!("Incomplete: {problem}")),
        None => line("The signatures are complete"),
    }
}

/// Prints a request with which a member replaces its root key or enrols an admin key.
pub(super) fn call(call: &RootCall, files: &[String], json: bool) {
    let request = &call.request;
    let is_complete = is_signed_by_new_key(call);
    let (action, revoke_others, text) = match request.change {
        RootChange::RotateRoot => ("rotate-root", false, "Replace the root key"),
        RootChange::EnrolAdmin { revoke_others: false } => {
            ("enrol-admin", false, "Enrol an admin key")
        }
        RootChange::EnrolAdmin { revoke_others: true } => {
            ("enrol-admin", true, "Replace all admin keys")
        }
        _ => ("unknown", false, "Make an unknown change to the keys"),
    };
    let member = &request.member;
    let channel = request.channel.to_hex();
    let key_id = KeyId::of(&request.key).0.to_hex();
    if json {
        return output::json(&json!({
            "action": action,
            "channel": channel,
            "member": member,
            "key_id": key_id,
            "revoke_others": revoke_others,
            "files": files,
            "expires_ms": request.expires_ms,
            "complete": is_complete,
        }));
    }
    let expires = output::time(request.expires_ms);
    line(&format!("{text} of {member} on channel {channel}"));
    line(&format!("New key: {key_id}"));
    line(&format!("The call expires at {expires} UTC"));
    if !is_complete {
        line("Incomplete: the new key has not signed");
    }
}

/// Prints the next step for a statement or root call that the new key has not signed, because only
/// that key's public file was available.
pub(super) fn new_key_must_sign(file: &Path) {
    line(&format!(
        "The new key must sign too. On its machine, run `precinto root sign {} --key NEW_KEY`",
        file.display()
    ));
}

pub(super) fn recovery_report(recovery: &RecoveryReport, json: bool) -> anyhow::Result<()> {
    if json {
        output::json(recovery);
        return Ok(());
    }
    if let Some(list) = &recovery.list {
        let lines = BufReader::new(File::open(list)?).lines();
        for text in lines.take(MAX_LOST_LINES) {
            line(&text?);
        }
        line(&format!("The whole list is in {}", list.display()));
    } else {
        line("This node holds no transaction that the recovery loses");
    }
    let RecoveryReport { node, epoch, .. } = recovery;
    match recovery.outcome {
        Outcome::Survivor => line(&format!("Node {node} is now in epoch {epoch}: start the node")),
        Outcome::Successor => {
            line(&format!("Node {node} is ready to join epoch {epoch}: start the node"))
        }
        // This node has executed transactions after the cut, so it cannot start in the new epoch.
        Outcome::BeyondCut => {}
    }
    Ok(())
}

/// Prints the ledger of each node, and what the recovery is known to lose.
fn print_ledgers(decision: &Decision) {
    line("Ledgers, as the members reported them:");
    for ledger in &decision.ledgers {
        let end = ledger.height.zip(ledger.time_ms);
        let end = end.map(|end| ledger_end(ledger.is_backup, end, ledger.unexecuted));
        line(&format!("  {}: {}", owner(ledger), end.as_deref().unwrap_or("unknown")));
    }
    if !decision.cut_off.is_empty() {
        line(&format!("Unexecuted transactions that are lost: {}", decision.cut_off.len()));
        decision.cut_off.iter().for_each(|id| line(&format!("  {id}")));
    }
    let unknown = decision.ledgers.iter().filter(|it| it.height.is_none());
    let unknown = Vec::from_iter(unknown.map(owner)).join(" and ");
    if let Some(advice) = longer_ledger(decision) {
        line(&format!(
            "Warning: {advice}. To keep them, draft the recovery from that ledger's archive"
        ));
    } else if unknown.is_empty() {
        line("The cut is at the end of the longest ledger");
    }
    if !unknown.is_empty() {
        line(&format!(
            "Warning: the ledger of {unknown} is unknown, and may be longer. Before you sign, ask for its \
             height (`precinto root show NODE_DIR --output FILE`), and draft again with --height FILE"
        ));
    }
    if !decision.retired.is_empty() {
        line(
            "A lost node may have had later blocks than its backup. Nobody can list their transactions",
        );
    }
}

fn owner(ledger: &ComparedLedger) -> String {
    let member = ledger.member.as_ref().map(|it| format!(" of {it}")).unwrap_or_default();
    format!("node {}{member}", ledger.node)
}

/// Describes the end of a ledger, which is given by its last block's height and time.
pub(super) fn ledger_end(
    is_backup: bool,
    (height, time_ms): (u64, u64),
    unexecuted: u64,
) -> String {
    let source = if is_backup { "its backup" } else { "its ledger" };
    let end = format!("{source} ends with block {height} of {} UTC", output::time(time_ms));
    match (height, unexecuted) {
        (0, 0) => format!("{source} has no block"),
        (_, 0) => end,
        (_, count) => format!("{end}. Later transactions that it had not executed: {count}"),
    }
}

/// Names the longest ledger, if it continues after the cut.
pub(super) fn longer_ledger(decision: &Decision) -> Option<String> {
    let longest = decision.ledgers.iter().max_by_key(|it| it.lost_blocks)?;
    let blocks = longest.lost_blocks.filter(|it| *it > 0)?;
    Some(format!(
        "the {} of {} continues beyond the cut, so this recovery loses its last {}",
        if longest.is_backup { "backup" } else { "ledger" },
        output::plain(&owner(longest)),
        output::count_with_noun(blocks as usize, "block")
    ))
}
