//! `precinto exchange`: how records travel between members.

use clap::Subcommand;
use precinto_client::types::Partner;

use super::{
    output::{self, Table},
    target::Target,
};

/// What to ask about the exchange.
#[derive(Debug, Subcommand)]
pub enum ExchangeCommand {
    /// Show the delivered, pending, received and missing records, by partner and agreement
    Status,
    /// Show how far each partner has reported who reads your member's records at that partner (access reports)
    Reading,
}

/// Does what was asked.
pub async fn run(command: ExchangeCommand, target: &Target, json: bool) -> anyhow::Result<()> {
    let answer = target.client()?.exchange_status().await?;
    match command {
        _ if json => output::json(&answer),
        ExchangeCommand::Status => {
            print_status(&answer.partners);
            for it in &answer.erasures {
                let (member, count) = (&it.member, it.count);
                output::line(format_args!("Records that {member} has yet to erase: {count}"));
            }
        }
        ExchangeCommand::Reading => print_reading(&answer.partners),
    }
    Ok(())
}

fn print_status(partners: &[Partner]) {
    if partners.iter().all(|it| it.agreements.is_empty()) {
        return output::line(format_args!(
            "No agreement in force covers any records: see `precinto agreement list`"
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
        for (agreement, it) in agreements {
            table.row([
                member.clone(),
                agreement.clone(),
                it.given.to_string(),
                it.owed.to_string(),
                it.sent.to_string(),
                it.refused.to_string(),
                it.held.to_string(),
                it.lacking.to_string(),
                time(it.owed_since_ms.into_iter().chain(it.lacking_since_ms).min()),
            ]);
        }
    }
    output::table(&table);
}

fn print_reading(partners: &[Partner]) {
    let mut table = Table::new(["MEMBER", "REPORTED UNTIL (UTC)", "MISSING REPORTS"]);
    for it in partners {
        table.row([it.member.clone(), time(it.told_ms), it.untold.to_string()]);
    }
    output::table(&table);
}

fn time(ms: Option<u64>) -> String {
    ms.map_or_else(|| "-".into(), output::time)
}
