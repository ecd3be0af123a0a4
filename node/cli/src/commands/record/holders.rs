//! Prints the nodes that hold a record, and their *access reports*, which say who read the record
//! at each node.

use std::collections::BTreeSet;

use precinto_wire::holders::{
    HolderAnswer, HoldersAnswer, ReadsAnswer, ReplacedErasure, ToldAnswer,
};

use crate::output::{self, Table};

/// Describes whether and when the holder erased the record's replaced versions. Returns `None` if
/// the owner has not ordered that erasure.
fn replaced_versions_status(holder: &HolderAnswer) -> Option<String> {
    let ReplacedErasure { before, destroyed_ms, .. } = holder.replaced?;
    Some(match destroyed_ms {
        Some(time_ms) => format!("versions before {before}: {}", output::time(time_ms)),
        None => format!("versions before {before}: not yet"),
    })
}

/// Prints the nodes that hold a record, and their reads of it.
pub(super) fn print(HoldersAnswer { holders, reports_since_ms }: &HoldersAnswer) {
    let mut holder_table = Table::new([
        "MEMBER",
        "NODE",
        "AGREEMENT",
        "DELIVERED BY (UTC)",
        "VERIFIED",
        "ERASED (UTC)",
    ]);
    let mut reader_table = Table::new([
        "MEMBER",
        "READ BY",
        "CONTENT",
        "PURPOSES",
        "READS",
        "PERIOD END (UTC)",
        "NOTARIZED IN",
    ]);
    for holder in holders {
        holder_table.row([
            holder.member.clone(),
            holder.node.to_string(),
            holder.agreement.clone(),
            output::time(holder.given_ms),
            if holder.verified { "yes" } else { "not yet" }.into(),
            holder
                .destroyed_ms
                .map(output::time)
                .or_else(|| replaced_versions_status(holder))
                .unwrap_or("no".into()),
        ]);
        for reader in &holder.readers {
            let [read_by, content, purposes, read_count] = cells(&reader.reads);
            let until = output::time(reader.until_ms);
            let transaction = reader.transaction.clone();
            reader_table.row([
                holder.member.clone(),
                read_by,
                content,
                purposes,
                read_count,
                until,
                transaction,
            ]);
        }
    }
    output::table(&holder_table);
    let possible_holders: BTreeSet<_> = holders
        .iter()
        .flat_map(|holder| holder.possible_copies.iter().map(move |node| (&holder.member, node)))
        .collect();
    for (member, node) in possible_holders {
        output::line(format_args!(
            "Node {node} of {member} may have a copy that it has not reported."
        ));
    }
    for HolderAnswer { member, node, missing_reports, .. } in holders {
        let Some(count) = missing_reports else { continue };
        output::line(format_args!(
            "This node lacks {} of node {node} of {member}.",
            output::count_with_noun(*count as usize, "access report")
        ));
    }
    if let Some(since_ms) = reports_since_ms {
        output::line(format_args!(
            "The reads may be incomplete: this node has all access reports only since {} UTC. It asks your other nodes and the partners for the earlier ones.",
            output::time(*since_ms)
        ));
    }
    if !reader_table.is_empty() {
        output::line(format_args!(""));
        output::table(&reader_table);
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
    for record in reads {
        let [read_by, content, purposes, read_count] = cells(&record.reads);
        table.row([
            record.record_type.clone(),
            record.id.clone(),
            read_by,
            content,
            purposes,
            read_count,
        ]);
    }
    output::table(&table);
}

/// Returns the cells for the columns READ BY, CONTENT, PURPOSES and READS.
pub(super) fn cells(reads: &ReadsAnswer) -> [String; 4] {
    let purposes = match &reads.purposes[..] {
        [] => "none agreed".into(),
        purposes => purposes.join(", "),
    };
    let read_by = if reads.training { "model training".into() } else { reads.roles.join(", ") };
    [read_by, reads.content.clone(), purposes, reads.count.to_string()]
}
