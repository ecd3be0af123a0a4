//! `aeo changes`: the changes and findings that an account has not dismissed.

use std::collections::BTreeMap;

use clap::Args;
use precinto_client::{Client, Request};

use precinto_wire::withholdings::WithholdingRow;
use precinto_wire::{
    changes::{AgreementNotice, ChangesAnswer, StatusChange},
    findings::{FindingAnswer, Unpermitted},
};
use serde_json::json;

use super::{check::yes_or_no, own_findings, results, withholding};
use crate::{
    commands::network::print_as_of,
    output::{self, Table, loading::OPERATORS, received::Receive},
};

/// The arguments of `aeo changes`.
#[derive(Debug, Args)]
pub struct Changes {
    /// Maximum number of changes, of withholdings and of partners' results to list; losses come
    /// first, then the changes of watched operators
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=1000))]
    limit: u32,
    /// Dismiss what is listed, so that it is not listed for your account again
    #[arg(long)]
    dismiss: bool,
}

impl Changes {
    /// Lists the changes, and dismisses them if requested.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let request = || client.aeo_changes(self.limit).received();
        let mut response = OPERATORS.when_complete(client, request, |it| it.indexing).await?;
        let open: ChangesAnswer = response.decode()?;
        if json {
            output::json(&response);
        } else {
            print_changes(&open);
            print_as_of(&response.as_of);
        }
        warn_of_unpermitted(&open.unpermitted);
        if open.total_results.is_none() {
            output::notice(format_args!("warning: the node did not list partners' findings"));
        }
        if self.dismiss {
            if !json {
                // The text output shows `results`, but not `findings`. Within the limit, `findings`
                // may have entries that the user has not seen, so do not dismiss it.
                response.value.findings.clear();
            }
            client.aeo_dismiss_listed(&response).await?;
            dismiss_newer_notices(client, &open).await?;
            let changes = open.changes.len()
                + open.arrangements.len()
                + open.withholdings.len()
                + open.extensions.len()
                + open.agreements.len();
            output::notice(format_args!(
                "Dismissed {}{}",
                output::counted(changes, "change"),
                result_counts_suffix(open.results.len(), open.own_findings.len())
            ));
        }
        Ok(())
    }
}

/// Dismisses the kinds of notices that `Client::aeo_dismiss_listed` does not cover.
async fn dismiss_newer_notices(client: &Client, open: &ChangesAnswer) -> anyhow::Result<()> {
    let withholdings = open.withholdings.iter().chain(&open.extensions).map(|it| &it.last);
    let withholdings = withholdings.map(
        |it| json!({ "party": it.party, "operator": it.operator, "recorded_ms": it.recorded_ms }),
    );
    let agreements = open.agreements.iter();
    let agreements = agreements.map(|it| json!({ "agreement": it.agreement, "partner": it.partner, "changed_ms": it.changed_ms }));
    let own = open.own_findings.iter().map(|it| &it.result);
    let own =
        own.map(|it| json!({ "member": it.member, "id": it.id, "recorded_ms": it.recorded_ms }));
    let lists = [
        ("withholdings", Vec::from_iter(withholdings)),
        ("agreements", agreements.collect()),
        ("findings", open.results.iter().map(results::dismissal).chain(own).collect()),
    ];
    // Omit empty lists, because an older node refuses fields that it does not know.
    let form = BTreeMap::from_iter(lists.into_iter().filter(|it| !it.1.is_empty()));
    if form.is_empty() {
        return Ok(());
    }
    Ok(client.call(Request::Post(&form), &["v1", "aeo", "changes", "dismiss"], &()).await?)
}

/// Returns a comma-separated list of the partners whose findings are missing because no agreement
/// permits alerts, or `None` if there are none.
pub(super) fn unpermitted_partners(unpermitted: &Unpermitted) -> Option<String> {
    let partners = &unpermitted.findings_not_permitted;
    (!partners.is_empty()).then(|| partners.join(", "))
}

pub(super) fn warn_of_unpermitted(unpermitted: &Unpermitted) {
    if let Some(partners) = unpermitted_partners(unpermitted) {
        output::notice(format_args!(
            "warning: findings of {partners} may be missing, or may not name their firms. Alerts \
             need an agreement in force for mutual-recognition or joint-operation that shares /operators. Of several \
             agreements, the one that withholds the fewest fields must share /operators too"
        ));
    }
}

fn result_counts_suffix(of_partners: usize, own: usize) -> String {
    let counts = [(of_partners, "partner result"), (own, "own finding")];
    let counts = counts.into_iter().filter(|it| it.0 > 0);
    counts.map(|(count, noun)| format!("; {}", output::counted(count, noun))).collect()
}

/// Says what an authorization lost or gained, and why.
fn describe(change: &StatusChange) -> String {
    let word = if change.lost { "lost" } else { "gained" };
    let decision = &change.decision;
    // An older node sends no decision, which leaves the reason empty.
    let is_refused = !decision.eligible && !decision.reason.is_empty();
    let refusal = is_refused.then_some(decision.reason.as_str());
    if let Some(it) = &change.scheduled {
        return format!("{} from {}", it.standing, output::time(it.effective_ms));
    }
    if change.cause == "backdated" {
        return "backdated loss".into();
    }
    if !change.benefits.is_empty() {
        let pairs = change.benefits.iter().map(|it| format!("{} as {}", it.aeo_type, it.role));
        return match &change.reason {
            Some(reason) => format!("eligibility lost: {reason}"),
            None => format!("eligibility {word}: {}", Vec::from_iter(pairs).join(", ")),
        };
    }
    let refusal = refusal.filter(|it| !["own-authorization", "no-arrangement"].contains(it));
    match (&change.valid_instead, refusal) {
        (Some(other), _) => format!("lost; {} is valid", other.number),
        _ if change.lost => word.into(),
        (_, Some(reason)) => format!("regained; not eligible now: {reason}"),
        _ => "regained".into(),
    }
}

/// Returns the day of a finding's control, its severity with its categories, its owner and its id.
pub(super) fn finding_cells(it: &FindingAnswer) -> [String; 4] {
    let found =
        format!("{}{}", it.categories.join("+"), if it.serious { " (serious)" } else { "" });
    [
        results::control_date(&it.controlled_on, it.month_only),
        found,
        it.member.clone(),
        it.id.clone(),
    ]
}

fn print_changes(open: &ChangesAnswer) {
    let mut table = Table::new([
        "CHANGED (UTC)",
        "CHANGE",
        "STATUS",
        "ISSUED BY",
        "AUTHORIZATION NO.",
        "NAME",
        "WATCHED",
    ]);
    for change in &open.changes {
        let backdated =
            change.backdated_ms.map(|it| format!(", backdated to {}", output::time(it)));
        let described = describe(change) + &backdated.unwrap_or_default();
        let it = change.authorization.clone();
        let name = output::plain(it.name.as_deref().unwrap_or("-"));
        let time = output::time(change.changed_ms);
        let watched = yes_or_no(change.watched);
        table.row([time, described, it.standing, it.member, it.number, name, watched]);
    }
    if !table.is_empty() {
        output::table(&table);
    }
    for change in &open.changes {
        for period in &change.past_losses {
            let loss = if period.cause == "status" {
                "no longer counts as valid"
            } else {
                "lost benefits"
            };
            output::line(format_args!(
                "{} of {} {loss} between {} and {} UTC: review the consignments of that period",
                change.authorization.number,
                change.authorization.member,
                output::time(period.from_ms),
                output::time(period.until_ms)
            ));
        }
    }
    for it in &open.arrangements {
        output::line(format_args!(
            "The arrangement {} with {} {} at {} UTC, for {} valid authorizations",
            it.mra,
            it.partner,
            if it.lost { "ended" } else { "began" },
            output::time(it.changed_ms),
            it.authorizations
        ));
    }
    withholding::print(&open.withholdings, false);
    if !open.extensions.is_empty() {
        output::line(format_args!(
            "Your withholdings extend to these linked operators. If one is another firm, release it with `precinto aeo lift`."
        ));
        // The last entry alone would not show the days of an extension that has ended.
        let is_ended =
            |row: &WithholdingRow| row.last.action == "lift" || row.last.extends.is_none();
        withholding::print(&open.extensions, open.extensions.iter().any(is_ended));
    }
    for AgreementNotice { agreement, partner, change, changed_ms } in &open.agreements {
        output::line(format_args!(
            "{partner} {change} the sharing agreement {agreement} at {} UTC: no records are exchanged with {partner} under it",
            output::time(*changed_ms)
        ));
    }
    own_findings::print(&open.own_findings);
    results::print(&open.results);
    let results = open.total_results.unwrap_or(0);
    let rest = if open.changes.len() < open.total
        || open.withholdings.len() < open.total_withholdings
        || open.extensions.len() < open.total_extensions
        || open.results.len() < results
        || open.own_findings.len() < open.total_own_findings
    {
        "; more are available: use --limit or --dismiss"
    } else {
        ""
    };
    output::line(format_args!(
        "{}, {} of them of watched operators{}{rest}",
        output::counted(
            open.total
                + open.arrangements.len()
                + open.total_withholdings
                + open.total_extensions
                + open.agreements.len(),
            "change"
        ),
        open.watched,
        result_counts_suffix(results, open.total_own_findings)
    ));
    if open.indexing {
        output::notice(format_args!("The node is still indexing names, so they are missing"));
    }
}
