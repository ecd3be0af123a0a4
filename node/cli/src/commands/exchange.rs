//! `precinto exchange`: monitors the exchange of records between members.

use clap::Subcommand;
use precinto_client::types::{ExchangeReport, Partner};

use crate::{
    output::{self, Table, loading::DELIVERIES, received::Receive},
    target::Target,
};

/// The notice that is shown while the node fetches its member's records back from other nodes.
pub(crate) const RECOVERING: &str = "This node is still looking for copies of its own records, so holders and erasures may be incomplete";

/// The subcommands of `precinto exchange`.
#[derive(Debug, Subcommand)]
pub enum ExchangeCommand {
    /// Show the delivered, pending, received, missing and lost records, by partner and agreement
    Status,
    /// Show how recent each partner's access reports are; these reports list the partner's reads of
    /// your member's records
    Reading,
}

/// Runs an `exchange` subcommand.
pub async fn run(command: ExchangeCommand, target: &Target, json: bool) -> anyhow::Result<()> {
    let client = target.client()?;
    let report = DELIVERIES.when_loaded(&client, || client.exchange_report().keep_json()).await?;
    match command {
        _ if json => output::json(&report),
        ExchangeCommand::Status => {
            print_status(&report.status.partners);
            for erasures in &report.status.erasures {
                let member = &erasures.member;
                let count = erasures.count;
                output::line(format_args!("Records that {member} has yet to erase: {count}"));
            }
            print_losses(&report);
        }
        ExchangeCommand::Reading => {
            print_access_reports(&report.status.partners, &report.json["partners"])
        }
    }
    Ok(())
}

fn print_losses(report: &ExchangeReport) {
    let record_losses = report.lost.iter().map(|losses| {
        (losses, format!("Records that {} has lost", losses.member), "`precinto fsck`")
    });
    let file_losses = report.lost_files.iter().map(|losses| {
        (losses, "Own records with a lost or never attached file".to_owned(), "the log")
    });
    for (losses, heading, full_list_source) in record_losses.chain(file_losses) {
        output::line(format_args!("{heading}: {}", losses.count));
        for record in &losses.records {
            output::line(format_args!("  {} {}", record.record_type, record.id));
        }
        if losses.count > losses.records.len() as u64 {
            output::line(format_args!("  ... {full_list_source} at the owner's node lists more"));
        }
    }
    let Some(recovery) = &report.recovery else { return };
    output::line(format_args!("{RECOVERING}"));
    if recovery.missing > 0 {
        output::line(format_args!("  Own records that are missing: {}", recovery.missing));
    }
    for node in &recovery.awaited {
        output::line(format_args!(
            "  Node {node} has not replied: it is offline, or runs an earlier release"
        ));
    }
}

fn print_status(partners: &[Partner]) {
    if partners.iter().all(|it| it.agreements.is_empty()) {
        return output::line(format_args!(
            "No current record falls under an agreement in force: see `precinto agreement list`"
        ));
    }
    let mut table = Table::new([
        "MEMBER",
        "AGREEMENT",
        "DELIVERED",
        "PENDING",
        "SENT",
        "REFUSED",
        "RECEIVED",
        "MISSING",
        "OLDEST (UTC)",
    ]);
    for Partner { member, agreements, .. } in partners {
        for (agreement, counts) in agreements {
            table.row([
                member.clone(),
                agreement.clone(),
                counts.given.to_string(),
                counts.owed.to_string(),
                counts.sent.to_string(),
                counts.refused.to_string(),
                counts.held.to_string(),
                counts.lacking.to_string(),
                time_or_dash(counts.owed_since_ms.into_iter().chain(counts.lacking_since_ms).min()),
            ]);
        }
    }
    output::table(&table);
}

/// Prints a row for each partner. `json` has the same partners, with all fields of the response.
fn print_access_reports(partners: &[Partner], json: &serde_json::Value) {
    let mut table = Table::new([
        "MEMBER",
        "REPORTED UNTIL (UTC)",
        "MISSING REPORTS",
        "COMPLETE ONLY SINCE (UTC)",
    ]);
    for (index, partner) in partners.iter().enumerate() {
        let since = time_or_dash(json[index]["reports_since_ms"].as_u64());
        let reported_until = time_or_dash(partner.told_ms);
        let missing_reports = partner.untold.to_string();
        table.row([partner.member.clone(), reported_until, missing_reports, since]);
    }
    output::table(&table);
}

fn time_or_dash(ms: Option<u64>) -> String {
    ms.map_or_else(|| "-".into(), output::time)
}
