//! `aeo changes`: the changes and findings that an account has not dismissed.

use std::collections::BTreeMap;

use clap::Args;
use precinto_client::{Client, Request};

use precinto_wire::{
    changes::{AgreementNotice, ChangesAnswer, StatusChange},
    findings::{FindingAnswer, FindingGaps, FindingNotice},
};
use serde_json::{Value, json};

use super::{check::yes_or_no, own_findings, results, withheld_firms, withholding};
use crate::{
    commands::network::print_as_of,
    exit::Failure,
    output::{self, Table, loading::OPERATOR_INDEX, received::Receive},
};

/// The arguments of `aeo changes`.
#[derive(Debug, Args)]
pub struct Changes {
    /// Maximum number of entries in each list (changes, withholdings and partners' results); losses
    /// of status or eligibility come first, then the changes of watched operators
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=1000))]
    limit: u32,
    /// Dismiss what is listed, so that it is not listed for your account again
    #[arg(long)]
    dismiss: bool,
    /// Mark this listed result as handled for your whole unit, so that no account lists it until
    /// its owner corrects it: its id from the column RESULT; may be repeated
    #[arg(long, value_name = "ID", conflicts_with = "dismiss")]
    handled: Vec<String>,
}

impl Changes {
    /// Lists the changes, and dismisses them if requested.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let request = || client.aeo_changes(self.limit).keep_json();
        let mut response = OPERATOR_INDEX.when_complete(client, request, |it| it.indexing).await?;
        let notices: ChangesAnswer = response.decode()?;
        if !self.handled.is_empty() {
            return handle_for_unit(client, &notices, &self.handled, json).await;
        }
        if json {
            output::json(&response);
        } else {
            print_changes(&notices);
            print_as_of(&response.as_of);
        }
        warn_of_missing_findings(&notices.finding_gaps);
        if notices.total_results.is_none() {
            output::notice(format_args!("warning: the node did not list partners' findings"));
        }
        if self.dismiss {
            if !json {
                // Do not dismiss `findings`. The text output shows only `results`, and `findings`
                // may contain entries that the user has not seen.
                response.value.findings.clear();
            }
            client.aeo_dismiss_listed(&response).await?;
            dismiss_remaining_notices(client, &notices).await?;
            let changes = notices.changes.len()
                + notices.arrangements.len()
                + notices.withholdings.len()
                + notices.extensions.len()
                + notices.namesakes.len()
                + notices.agreements.len();
            output::notice(format_args!(
                "Dismissed {}{}",
                output::count_with_noun(changes, "change"),
                result_counts_suffix(notices.results.len(), notices.own_findings.len())
            ));
        }
        Ok(())
    }
}

/// Dismisses the listed results with these ids for every account.
async fn handle_for_unit(
    client: &Client,
    notices: &ChangesAnswer,
    ids: &[String],
    json: bool,
) -> anyhow::Result<()> {
    let dismissal = |id: &String| {
        let of_partner = notices.results.iter().find(|it| it.id == *id).map(results::dismissal);
        let own = || notices.own_findings.iter().find(|it| it.result.id == *id).map(own_dismissal);
        of_partner.or_else(own).ok_or_else(|| {
            let hint = "the result may be handled already. Take the id from `precinto aeo changes`, \
                        and pass the same --limit";
            Failure::failed("unknown-record", format!("no listed result has the id {id:?}"), hint)
        })
    };
    let findings = ids.iter().map(dismissal).collect::<Result<Vec<_>, _>>()?;
    let body = json!({ "findings": findings, "unit": true });
    let () = client.call(Request::Post(&body), &["v1", "aeo", "changes", "dismiss"], &()).await?;
    let count = output::count_with_noun(ids.len(), "result");
    output::result(json, &json!({ "handled": ids }), format_args!("Handled {count} for the unit"));
    Ok(())
}

fn own_dismissal(FindingNotice { result, .. }: &FindingNotice) -> Value {
    json!({ "member": result.member, "id": result.id, "recorded_ms": result.recorded_ms })
}

/// Dismisses the kinds of notices that `Client::aeo_dismiss_listed` does not cover.
async fn dismiss_remaining_notices(client: &Client, notices: &ChangesAnswer) -> anyhow::Result<()> {
    let withholdings = notices.withholdings.iter().chain(&notices.extensions).map(|it| &it.last);
    let withholdings = withholdings.map(
        |entry| json!({ "party": entry.party, "operator": entry.operator, "recorded_ms": entry.recorded_ms }),
    );
    let agreements = notices.agreements.iter();
    let agreements = agreements.map(|notice| json!({ "agreement": notice.agreement, "partner": notice.partner, "changed_ms": notice.changed_ms }));
    let own_findings = notices.own_findings.iter().map(own_dismissal);
    let lists = [
        ("withholdings", Vec::from_iter(withholdings)),
        (
            "namesakes",
            notices.namesakes.iter().map(|it| json!(it.authorization.operator)).collect(),
        ),
        ("agreements", agreements.collect()),
        ("findings", notices.results.iter().map(results::dismissal).chain(own_findings).collect()),
    ];
    // Omit empty lists, because an older node refuses fields that it does not know.
    let body = BTreeMap::from_iter(lists.into_iter().filter(|(_, entries)| !entries.is_empty()));
    if body.is_empty() {
        return Ok(());
    }
    Ok(client.call(Request::Post(&body), &["v1", "aeo", "changes", "dismiss"], &()).await?)
}

/// Returns the partners whose findings are missing because no agreement permits the use of these
/// findings for alerts. The result is a comma-separated list, or `None` if there are no such
/// partners.
pub(super) fn partners_without_alerts(finding_gaps: &FindingGaps) -> Option<String> {
    let partners = &finding_gaps.findings_not_permitted;
    (!partners.is_empty()).then(|| partners.join(", "))
}

pub(in crate::commands) fn warn_of_missing_findings(finding_gaps: &FindingGaps) {
    if !finding_gaps.findings_incomplete.is_empty() {
        output::notice(format_args!(
            "warning: findings may be missing: this node lacks control results of {}. See `precinto exchange status`",
            finding_gaps.findings_incomplete.join(", ")
        ));
    }
    if let Some(partners) = partners_without_alerts(finding_gaps) {
        output::notice(format_args!(
            "warning: findings of {partners} may be missing. A finding matches only by the fields \
             that an agreement in force shares for mutual-recognition or joint-operation. Plates, \
             vessels, seals, documents and names need an annex: see `precinto agreement check`"
        ));
    }
}

fn result_counts_suffix(partner_results: usize, own_findings: usize) -> String {
    let counts = [(partner_results, "partner result"), (own_findings, "own finding")];
    let counts = counts.into_iter().filter(|(count, _)| *count > 0);
    counts.map(|(count, noun)| format!("; {}", output::count_with_noun(count, noun))).collect()
}

/// Describes what an authorization lost or gained, and why.
fn describe(change: &StatusChange) -> String {
    let lost_or_gained = if change.lost { "lost" } else { "gained" };
    let decision = &change.decision;
    // An older node sends no decision, which leaves the reason empty.
    let is_known_ineligible = !decision.eligible && !decision.reason.is_empty();
    let ineligibility_reason = is_known_ineligible.then_some(decision.reason.as_str());
    if let Some(scheduled) = &change.scheduled {
        return format!("{} from {}", scheduled.standing, output::time(scheduled.effective_ms));
    }
    if change.cause == "backdated" {
        return "backdated loss".into();
    }
    if !change.benefits.is_empty() {
        let pairs = change.benefits.iter().map(|it| format!("{} as {}", it.aeo_type, it.role));
        return match &change.reason {
            Some(reason) => format!("eligibility lost: {reason}"),
            None => format!("eligibility {lost_or_gained}: {}", Vec::from_iter(pairs).join(", ")),
        };
    }
    let ineligibility_reason =
        ineligibility_reason.filter(|it| !["own-authorization", "no-arrangement"].contains(it));
    match (&change.valid_instead, ineligibility_reason) {
        (Some(other), _) => format!(
            "lost {}; {} is valid for {} as {}",
            change.authorization.types.join("+"),
            other.number,
            other.types.join("+"),
            other.roles.join("+")
        ),
        _ if change.lost => lost_or_gained.into(),
        (_, Some(reason)) => format!("regained; not eligible now: {reason}"),
        _ => "regained".into(),
    }
}

/// Returns the table cells of a finding: the control date, the categories and severity, the owner,
/// and the id.
pub(in crate::commands) fn finding_cells(finding: &FindingAnswer) -> [String; 4] {
    let summary = format!(
        "{}{}",
        finding.categories.join("+"),
        if finding.serious { " (serious)" } else { "" }
    );
    [
        results::control_date(&finding.controlled_on, finding.month_only),
        summary,
        finding.member.clone(),
        finding.id.clone(),
    ]
}

fn print_changes(notices: &ChangesAnswer) {
    let mut table = Table::new([
        "CHANGED (UTC)",
        "CHANGE",
        "STATUS",
        "ISSUED BY",
        "AUTHORIZATION NO.",
        "NAME",
        "WATCHED",
    ]);
    for change in &notices.changes {
        let backdated =
            change.backdated_ms.map(|it| format!(", backdated to {}", output::time(it)));
        let description = describe(change) + &backdated.unwrap_or_default();
        let authorization = change.authorization.clone();
        let name = output::plain(authorization.name.as_deref().unwrap_or("-"));
        let time = output::time(change.changed_ms);
        let watched = yes_or_no(change.watched);
        table.row([
            time,
            description,
            authorization.standing,
            authorization.member,
            authorization.number,
            name,
            watched,
        ]);
    }
    if !table.is_empty() {
        output::table(&table);
    }
    for change in &notices.changes {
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
    for arrangement in &notices.arrangements {
        output::line(format_args!(
            "The arrangement {} with {} {} at {} UTC, for {} valid authorizations",
            arrangement.mra,
            arrangement.partner,
            if arrangement.lost { "ended" } else { "began" },
            output::time(arrangement.changed_ms),
            arrangement.authorizations
        ));
    }
    withholding::print(&notices.withholdings, false);
    withheld_firms::print_extensions(&notices.extensions);
    withheld_firms::print_namesakes(&notices.namesakes);
    for AgreementNotice { agreement, partner, change, changed_ms } in &notices.agreements {
        output::line(format_args!(
            "{partner} {change} the sharing agreement {agreement} at {} UTC: no records are exchanged with {partner} under it",
            output::time(*changed_ms)
        ));
    }
    own_findings::print(&notices.own_findings);
    results::print(&notices.results);
    let total_results = notices.total_results.unwrap_or(0);
    let more_hint = if notices.changes.len() < notices.total
        || notices.withholdings.len() < notices.total_withholdings
        || notices.extensions.len() < notices.total_extensions
        || notices.namesakes.len() < notices.total_namesakes
        || notices.results.len() < total_results
        || notices.own_findings.len() < notices.total_own_findings
    {
        "; more are available: use --limit or --dismiss"
    } else {
        ""
    };
    output::line(format_args!(
        "{}, {} of them of watched operators{}{more_hint}",
        output::count_with_noun(
            notices.total
                + notices.arrangements.len()
                + notices.total_withholdings
                + notices.total_extensions
                + notices.total_namesakes
                + notices.agreements.len(),
            "change"
        ),
        notices.watched,
        result_counts_suffix(total_results, notices.total_own_findings)
    ));
    if notices.indexing {
        output::notice(format_args!("The node is still indexing names, so they are missing"));
    }
}
