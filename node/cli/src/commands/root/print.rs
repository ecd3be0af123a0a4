//! The output of the `root` commands.

use std::path::Path;

use precinto_admin::root::{Decision, Outcome, RecoveryReport, is_signed_by_new_key};
use precinto_protocol::{
    governance::{RootCall, RootChange},
    identity::KeyId,
};
use serde_json::json;

use crate::output;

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
        line(&format!("Cut: {size} leaves, root {root}"));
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
    if is_recovery && decision.kept.is_empty() {
        line(
            "No node survives: all transactions after the cut are lost, and their number is unknown",
        );
    } else if is_recovery {
        print_transactions("Transactions cut off at the drafting node", &decision.cut_off);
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
        "Signed: {} ({} of {needed} required)",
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

pub(super) fn recovery_report(recovery: &RecoveryReport, json: bool) {
    if json {
        return output::json(recovery);
    }
    if let Some(report) = &recovery.report {
        print_transactions("Transactions of this node that the recovery loses", &recovery.lost);
        line(&format!("The report is in {report}"));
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
}

fn print_transactions(title: &str, ids: &[String]) {
    line(&format!("{title}: {}", ids.len()));
    for id in ids {
        line(&format!("  {id}"));
    }
}
