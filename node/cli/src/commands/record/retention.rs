//! `record retention`: the retention periods of the member's own records.

use clap::{ArgGroup, Args};
use precinto_client::{Client, Request, types::TransactionAnswer};
use precinto_protocol::agreements::retention::{EXPIRING_TYPES, MAX_MONTHS};
use precinto_records::RecordType;
use precinto_wire::retention::{
    ExpiryPreview, RetentionAnswer, RetentionForm, RetentionParams, RetentionPeriod,
};

use crate::{
    commands::{agreement::wait_parameters, tx},
    named::EnumParser,
    output::{
        self, Table,
        received::{Receive, Received},
    },
};

/// The start of the sentence that previews a period before its approval.
const IF_APPROVED: &str = "If it is approved today, it starts in 14 days. At its first cutoff";

const PATH: [&str; 2] = ["v1", "retention"];

/// Arguments of `record retention`.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("change").args(["months", "unlimited", "hold", "release"]).requires("record_type"))]
pub struct Retention {
    /// Type of the records; default: list the periods of all types and members
    #[arg(value_parser = EnumParser(&EXPIRING_TYPES, RecordType::name))]
    record_type: Option<RecordType>,
    /// Preview a period of this length. Add --yes to set it
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=i64::from(MAX_MONTHS)))]
    months: Option<u32>,
    /// Set the period. A new or shorter period needs the same command from a second supervisor, and
    /// starts 14 days later. A longer one applies immediately
    #[arg(long, requires = "months")]
    yes: bool,
    /// Cancel the period, and any that is proposed or approved. Expired records do not return
    #[arg(long)]
    unlimited: bool,
    /// Keep this record at your member's nodes beyond its period, for example for a court case.
    /// Every member can see the hold
    #[arg(long, value_name = "ID")]
    hold: Option<String>,
    /// End the hold of this record
    #[arg(long, value_name = "ID")]
    release: Option<String>,
}

async fn read(
    client: &Client,
    record_type: Option<RecordType>,
    months: Option<u32>,
) -> anyhow::Result<Received<RetentionAnswer>> {
    let params = RetentionParams { record_type: record_type.map(|it| it.name().into()), months };
    Ok(client.call(Request::<()>::Get, &PATH, &params).keep_json().await?)
}

impl Retention {
    pub(super) async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let Retention { record_type, months, yes, unlimited, hold, release } = self;
        let mut answer = read(client, record_type, months).await?;
        let only_previews = months.is_some() && !yes;
        let is_change = months.is_some() || unlimited || hold.is_some() || release.is_some();
        if let Some(record_type) = record_type.filter(|_| is_change && !only_previews) {
            // With a type, the first period is the member's own.
            let proposed =
                answer.periods.first().and_then(|it| it.proposed.as_ref()).map(|it| it.months);
            let dropped = proposed.filter(|it| unlimited || months.is_some_and(|new| new != *it));
            let form = RetentionForm {
                record_type: record_type.name().into(),
                months,
                unlimited: unlimited.then_some(true),
                hold,
                release,
            };
            let wait = wait_parameters();
            let transaction: TransactionAnswer =
                client.call(Request::Signed(&form), &PATH, &wait).await?;
            tx::check_final(&transaction)?;
            if dropped.is_some() {
                output::notice(format_args!(
                    "note: this change dropped the proposal of {}",
                    length(dropped)
                ));
            }
            answer = read(client, Some(record_type), None).await?;
        }
        match (&answer.periods[..], record_type) {
            _ if json => output::json(&answer),
            ([own, ..], Some(_)) if only_previews => print_request(own),
            (periods, Some(_)) => print_details(periods),
            (periods, None) => print_list(periods),
        }
        if only_previews {
            output::notice(format_args!(
                "Nothing was changed. To go on, repeat the command with --yes."
            ));
        }
        Ok(())
    }
}

fn length(months: Option<u32>) -> String {
    months.map_or("unlimited".into(), |it| output::count_with_noun(it as usize, "month"))
}

fn print_list(periods: &[RetentionPeriod]) {
    let mut table = Table::new([
        "OWNER",
        "TYPE",
        "PERIOD",
        "COMING",
        "EXPIRED BEFORE",
        "HOLDS",
        "NOT YET ERASED AT",
    ]);
    for period in periods {
        let approved = period.approved.iter().map(|it| {
            format!(
                "{} from {} UTC",
                length(Some(it.months)),
                output::time(it.starts_ms.unwrap_or(0))
            )
        });
        let proposed =
            period.proposed.iter().map(|it| format!("{} proposed", length(Some(it.months))));
        let outstanding = period.nodes.iter().filter(|it| it.outstanding);
        table.row([
            period.member.clone(),
            period.record_type.clone(),
            length(period.months),
            Vec::from_iter(approved.chain(proposed)).join("; "),
            period.cutoff.clone().unwrap_or_default(),
            period.holds.iter().filter(|it| it.released_ms.is_none()).count().to_string(),
            Vec::from_iter(outstanding.map(|it| format!("node {} of {}", it.node, it.member)))
                .join(", "),
        ]);
    }
    output::table(&table);
    periods.iter().for_each(print_postponement);
}

fn print_postponement(period: &RetentionPeriod) {
    if let Some(cause) = &period.postponed {
        output::line(format_args!("The expiry is postponed, and {cause}."));
    }
}

/// Prints the preview of a period that the supervisor has not confirmed.
fn print_request(period: &RetentionPeriod) {
    let Some(preview) = &period.preview else { return };
    let shortest = period.approved.as_ref().map(|it| it.months).or(period.months);
    let is_shorter = shortest.is_none_or(|it| preview.months < it);
    output::line(format_args!("The present or approved period is: {}", length(shortest)));
    let need = match &period.proposed {
        _ if !is_shorter => "needs no approval",
        Some(proposed) if proposed.months == preview.months => "awaits a second supervisor",
        _ => "needs two supervisors",
    };
    output::line(format_args!(
        "A period of {} for records of type {} {need}.",
        length(Some(preview.months)),
        period.record_type,
    ));
    print_preview(
        period,
        Some(preview),
        if is_shorter { IF_APPROVED } else { "At its next cutoff" },
    );
}

fn print_details(periods: &[RetentionPeriod]) {
    for (index, period) in periods.iter().enumerate() {
        let RetentionPeriod { member, record_type, .. } = period;
        let is_own = index == 0;
        if !is_own {
            output::line(format_args!(""));
        }
        output::line(format_args!(
            "Period of {member} for records of type {record_type}: {}",
            length(period.months)
        ));
        print_postponement(period);
        if period.preview.is_some() && (period.approved.is_none() || period.postponed.is_some()) {
            let lead = if period.postponed.is_some() {
                "Once the obstacle is gone"
            } else {
                "At the next cutoff"
            };
            print_preview(period, period.preview.as_ref(), lead);
        }
        if let Some(approved) = &period.approved {
            let starts = output::time(approved.starts_ms.unwrap_or(0));
            output::line(format_args!(
                "Approved: {}, from {starts} UTC",
                length(Some(approved.months))
            ));
            if is_own {
                print_preview(period, approved.preview.as_ref(), "At its first cutoff");
                output::line(format_args!(
                    "One supervisor can stop this: {}",
                    cancel_command(period)
                ));
            }
        }
        if let Some(proposed) = &period.proposed {
            let lapses = output::time(proposed.lapses_ms.unwrap_or(0));
            output::line(format_args!(
                "Proposed: {}, until {lapses} UTC",
                length(Some(proposed.months))
            ));
            if is_own {
                print_preview(period, proposed.preview.as_ref(), IF_APPROVED);
                output::line(format_args!(
                    "A second supervisor approves it with: {} record retention {record_type} --months {} --yes",
                    output::program(),
                    proposed.months
                ));
            }
        }
        print_holds_and_nodes(period);
    }
}

fn cancel_command(RetentionPeriod { record_type, months, .. }: &RetentionPeriod) -> String {
    let option = months.map_or("--unlimited".into(), |it| format!("--months {it} --yes"));
    format!("{} record retention {record_type} {option}", output::program())
}

fn print_preview(period: &RetentionPeriod, preview: Option<&ExpiryPreview>, lead: &str) {
    let Some(preview) = preview else {
        return output::line(format_args!(
            "The node is still counting the records that would expire."
        ));
    };
    let ExpiryPreview { cutoff, held, staying, expired, .. } = preview;
    output::line(format_args!(
        "{lead}, on {} UTC at the earliest, every node erases {} from before {cutoff}.",
        &output::time(preview.due_ms)[..10],
        output::count_with_noun(preview.expiring as usize, "record"),
    ));
    if !preview.years.is_empty() {
        let mut table = Table::new(["YEAR", "RECORDS"]);
        preview
            .years
            .iter()
            .for_each(|it| table.row([it.year.to_string(), it.records.to_string()]));
        output::table(&table);
    }
    output::line(format_args!(
        "Staying: {staying} newer, {held} held. Expired earlier: {expired}."
    ));
    for id in &preview.cited {
        output::line(format_args!(
            "An open withholding cites result {id}, so the node postpones the cutoff. Erase the grounds, or run: \
             {} record retention {} --hold {id}",
            output::program(),
            period.record_type
        ));
    }
    if !preview.channels_without_period.is_empty() {
        output::line(format_args!(
            "These channels of this node have no period for this type: {}. Set one there with --channel.",
            preview.channels_without_period.join(", ")
        ));
    }
}

fn print_holds_and_nodes(period: &RetentionPeriod) {
    if !period.holds.is_empty() {
        let mut table = Table::new(["HELD RECORD", "SINCE (UTC)", "RELEASED (UTC)"]);
        for hold in &period.holds {
            let released = hold
                .released_ms
                .map(|it| format!("{}; applies at the next cutoff", output::time(it)));
            table.row([hold.id.clone(), output::time(hold.held_ms), released.unwrap_or_default()]);
        }
        output::table(&table);
    }
    let Some((cutoff, cutoff_ms)) = period.cutoff.as_ref().zip(period.cutoff_ms) else { return };
    output::line(format_args!(
        "The records from before {cutoff} expired at {} UTC.",
        output::time(cutoff_ms)
    ));
    let mut table = Table::new(["MEMBER", "NODE", "ERASURE DECLARED (UTC)"]);
    for node in &period.nodes {
        let declared = match (node.outstanding, &node.cutoff) {
            _ if node.retired => "never: the node is retired, so its disk must be destroyed".into(),
            (false, _) => node.declared_ms.map(output::time).unwrap_or_default(),
            (true, Some(earlier)) => format!("not yet; declared for the records before {earlier}"),
            (true, None) => "not yet".into(),
        };
        table.row([node.member.clone(), node.node.to_string(), declared]);
    }
    output::table(&table);
}
