//! Prints proposals as text for the administrators who vote on them.
//!
//! A *caution* is printed like a warning, but describes a consequence that does not block the
//! change.

use precinto_client::types::{
    Installs, Proposal, ProposalChange, ProposalPreview, ProposalWarning,
};

use crate::output::{self, Table, line, plain, time};

/// The list of proposals truncates each reason to this many characters.
const MAX_REASON_CHARS: usize = 60;

fn add_plain_row<const N: usize>(table: &mut Table, cells: [&str; N]) {
    table.row(cells.map(plain));
}

fn print_section(title: &str, table: &Table) {
    if !table.is_empty() {
        line(format_args!("\n{title}"));
        output::table(table);
    }
}

pub(super) fn list(proposals: &[Proposal]) {
    if proposals.is_empty() {
        return line(format_args!("No proposals found"));
    }
    let mut table =
        Table::new(["No.", "Status", "Proposer", "Yes", "No", "Needed", "Expires (UTC)", "Reason"]);
    for proposal in proposals {
        let mut reason: String = proposal.reason.chars().take(MAX_REASON_CHARS).collect();
        if reason.len() < proposal.reason.len() {
            reason.push_str("...");
        }
        table.row([
            proposal.id.to_string(),
            plain(&proposal.status),
            plain(&proposal.proposer),
            proposal.yes.to_string(),
            proposal.no.to_string(),
            proposal.needed.to_string(),
            if proposal.closed_ms.is_none() { time(proposal.expires_ms) } else { "-".into() },
            plain(&reason),
        ]);
    }
    output::table(&table);
}

pub(super) fn preview(preview: &ProposalPreview, cautions: &[ProposalWarning]) {
    line(format_args!("Preview: nothing was submitted"));
    print_changes(&preview.changes);
    let needed = preview.needed;
    let electorate = plain(&preview.electorate.join(", "));
    line(format_args!("\nYes votes needed: {needed} of {electorate}"));
    if !preview.required.is_empty() {
        line(format_args!("Must vote yes: {}", plain(&preview.required.join(", "))));
    }
    print_warnings(&preview.warnings);
    print_warnings(cautions);
}

pub(super) fn proposal(proposal: &Proposal, cautions: &[ProposalWarning], channel: &str) {
    line(format_args!(
        "Proposal {} by {}: {}",
        proposal.id,
        plain(&proposal.proposer),
        plain(&proposal.status)
    ));
    // Prefix each line, so that a multi-line reason cannot imitate the rest of the output.
    for text in proposal.reason.lines() {
        line(format_args!("  > {}", plain(text)));
    }
    let times = [
        ("Proposed", Some(proposal.created_ms)),
        ("Not before", proposal.not_before_ms),
        ("Expires", proposal.closed_ms.is_none().then_some(proposal.expires_ms)),
        ("Closed", proposal.closed_ms),
    ];
    for (label, time_ms) in times {
        if let Some(time_ms) = time_ms {
            line(format_args!("{label}: {} UTC", time(time_ms)));
        }
    }
    if let Some(height) = proposal.not_before_height {
        line(format_args!("Not before height: {height}"));
    }
    if let Some(failure) = &proposal.failure {
        line(format_args!("Cause: {}", plain(failure)));
    }
    print_changes(&proposal.changes);
    print_new_keys_and_addresses(proposal);
    print_ballots(proposal);
    if let Some(reports) = &proposal.installs {
        print_install_reports(reports);
    }
    print_warnings(&proposal.warnings);
    print_warnings(cautions);
    print_next_step(proposal, channel);
}

fn print_changes(changes: &[ProposalChange]) {
    let mut table = Table::new(["Subject", "Name", "Before", "After"]);
    for change in changes {
        let [before, after] =
            [&change.before, &change.after].map(|it| it.as_deref().unwrap_or("-"));
        add_plain_row(&mut table, [change.subject.as_str(), change.name.as_str(), before, after]);
    }
    print_section("Changes", &table);
}

fn print_new_keys_and_addresses(proposal: &Proposal) {
    let mut keys = Table::new(["Member", "Node", "Purpose", "Key id"]);
    for key in &proposal.new_keys {
        let node = key.node.map_or_else(|| "-".to_owned(), |node| node.to_string());
        keys.row([plain(&key.member), node, plain(&key.purpose), plain(&key.key_id)]);
    }
    print_section("New keys (confirm them with their holder before you vote)", &keys);
    let mut addresses = Table::new(["Node", "Addresses"]);
    for entry in &proposal.new_addresses {
        addresses.row([entry.node.to_string(), plain(&entry.addresses.join(", "))]);
    }
    print_section("New addresses", &addresses);
}

fn print_ballots(proposal: &Proposal) {
    let mut table = Table::new(["Member", "Vote", "Time (UTC)", ""]);
    for member in &proposal.electorate {
        let (vote, when) = match proposal.ballots.iter().find(|ballot| ballot.member == *member) {
            Some(ballot) => (if ballot.approve { "yes" } else { "no" }, time(ballot.time_ms)),
            None => ("not voted", String::new()),
        };
        let required = if proposal.required.contains(member) { "must vote yes" } else { "" };
        add_plain_row(&mut table, [member.as_str(), vote, when.as_str(), required]);
    }
    let Proposal { yes, no, needed, .. } = proposal;
    print_section(&format!("Votes: {yes} yes, {no} no; {needed} yes needed"), &table);
}

fn print_install_reports(installs: &Installs) {
    let mut table = Table::new(["Node", "Member", "Status", "Problem"]);
    for report in &installs.nodes {
        let status = if report.status == "pending" { "no report" } else { report.status.as_str() };
        let node = report.node.to_string();
        let problem = report.problem.as_deref().unwrap_or_default();
        add_plain_row(&mut table, [node.as_str(), report.member.as_str(), status, problem]);
    }
    let Installs { installed, needed, .. } = installs;
    print_section(&format!("Members that have installed: {installed}; {needed} needed"), &table);
}

fn print_warnings(warnings: &[ProposalWarning]) {
    for warning in warnings {
        line(format_args!("\nWarning: {} [{}]", plain(&warning.message), plain(&warning.code)));
    }
}

fn print_next_step(proposal: &Proposal, channel: &str) {
    let id = proposal.id;
    let has_failed_install =
        proposal.installs.iter().flat_map(|it| &it.nodes).any(|it| it.status == "failed");
    let step = match (proposal.status.as_str(), proposal.waiting.as_deref()) {
        ("open", _) if proposal.modules.is_empty() => {
            format!("To vote, as an admin: precinto proposal vote {id} yes|no")
        }
        ("open", _) => format!(
            "To compare the modules with your own build: precinto contract check {id} --contracts DIR\n\
             To vote, as an admin: precinto proposal vote {id} yes|no"
        ),
        ("accepted", Some("installs")) if has_failed_install => format!(
            "An installation failed. If the module is wrong, cancel the proposal: precinto proposal new --cancel {id}"
        ),
        ("accepted", Some("installs")) => "Waiting for more nodes to install the proposal".into(),
        ("accepted", Some("time")) => "Waiting for the proposal's earliest time".into(),
        ("accepted", Some("height")) => "Waiting for the proposal's earliest height".into(),
        ("accepted", Some("node-change")) => "Waiting for an earlier change of nodes".into(),
        ("accepted", _) => "The nodes will advance the proposal automatically".into(),
        ("enacted", _) if !proposal.new_addresses.is_empty() => {
            "To let a new node join: precinto network welcome REQUEST --output WELCOME".into()
        }
        _ => return,
    };
    // Add `--channel` to the suggested command, because a proposal id is unique only within its
    // channel.
    let step = match channel {
        precinto_server::node_config::MAIN_CHANNEL => step,
        name => step.replace(": precinto ", &format!(": precinto --channel {name} ")),
    };
    line(format_args!("\n{step}"));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_of_other_members_cannot_control_the_terminal() {
        assert_eq!(plain("a\u{1b}[2J\r\u{9b}\u{202e}ñ"), "a [2J   ñ");
    }
}
