//! Output of the nodes that hold a record, and of their access reports.

use precinto_wire::holders::{HolderAnswer, ReadsAnswer, ReplacedErasure, ToldAnswer};

use crate::output::{self, Table};

/// Describes a node's erasure of the replaced versions, if the owner has ordered one.
fn replaced(holder: &HolderAnswer) -> Option<String> {
    let ReplacedErasure { before, destroyed_ms, .. } = holder.replaced?;
    Some(match destroyed_ms {
        Some(time_ms) => format!("versions before {before}: {}", output::time(time_ms)),
        None => format!("versions before {before}: not yet"),
    })
}

/// Prints the nodes that hold a record, and their reads of it.
pub(super) fn print(holders: &[HolderAnswer]) {
    let mut table =
        Table::new(["MEMBER", "NODE", "AGREEMENT", "DELIVERED (UTC)", "VERIFIED", "ERASED (UTC)"]);
    let mut readers = Table::new([
        "MEMBER",
        "READ BY",
        "CONTENT",
        "PURPOSES",
        "READS",
        "PERIOD END (UTC)",
        "NOTARIZED IN",
    ]);
    for it in holders {
        table.row([
            it.member.clone(),
            it.node.to_string(),
            it.agreement.clone(),
            output::time(it.given_ms),
            if it.verified { "yes" } else { "not yet" }.into(),
            it.destroyed_ms.map(output::time).or_else(|| replaced(it)).unwrap_or("no".into()),
        ]);
        for reader in &it.readers {
            let [by, what, purposes, times] = cells(&reader.reads);
            let until = output::time(reader.until_ms);
            let transaction = reader.transaction.clone();
            readers.row([it.member.clone(), by, what, purposes, times, until, transaction]);
        }
    }
    output::table(&table);
    if !readers.is_empty() {
        output::line(format_args!(""));
        output::table(&readers);
    }
}

/// Prints a node's access report for one period.
pub(super) fn print_access_report(access_report: &ToldAnswer) {
    let ToldAnswer { member, node, until_ms, reads, root, .. } = access_report;
    let until = output::time(*until_ms);
    output::line(format_args!(
        "Access report of node {node} of {member} for the period ending {until} UTC; root {root}"
    ));
    let mut table = Table::new(["TYPE", "RECORD", "READ BY", "CONTENT", "PURPOSES", "READS"]);
    for it in reads {
        let [by, what, purposes, times] = cells(&it.reads);
        table.row([it.record_type.clone(), it.id.clone(), by, what, purposes, times]);
    }
    output::table(&table);
}

pub(super) fn cells(reads: &ReadsAnswer) -> [String; 4] {
    let purposes = match &reads.purposes[..] {
        [] => "none agreed".into(),
        purposes => purposes.join(", "),
    };
    let by = if reads.training { "model training".into() } else { reads.roles.join(", ") };
    [by, reads.content.clone(), purposes, reads.count.to_string()]
}
