//! `aeo changes`: the changes and findings that an account has not dismissed.

use std::collections::BTreeMap;

use clap::Args;
use precinto_client::{
    Client, Request,
    types::{FindingNotice, PartnerFinding, StatusChange, StatusChanges},
};

use precinto_wire::withholdings::WithholdingRow;
use serde::Deserialize;
use serde_json::{Value, json};

use super::{
    check::yes_or_no,
    own_findings,
    results::{self, ResultNotice},
    withholding,
};
use crate::{
    commands::network::print_as_of,
    output::{self, Table, loading::OPERATORS, received::Receive},
};

/// `aeo changes`.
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

/// The fields of the response that the Rust client's type lacks.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Further {
    changes: Vec<Backdating>,
    withholdings: Vec<WithholdingRow>,
    total_withholdings: usize,
    extensions: Vec<WithholdingRow>,
    total_extensions: usize,
    agreements: Vec<AgreementNotice>,
    results: Vec<ResultNotice>,
    total_results: Option<usize>,
    own_findings: Vec<FindingNotice>,
    total_own_findings: usize,
}

#[derive(Deserialize)]
struct AgreementNotice {
    agreement: String,
    partner: String,
    change: String,
    changed_ms: u64,
}

#[derive(Deserialize)]
struct Backdating {
    backdated_ms: Option<u64>,
    #[serde(default)]
    past_losses: Vec<PastLoss>,
}

#[derive(Deserialize)]
struct PastLoss {
    cause: String,
    from_ms: u64,
    until_ms: u64,
}

impl Changes {
    /// Lists the changes, and dismisses them if requested.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let request = || client.aeo_changes(self.limit).received();
        let mut open = OPERATORS.when_complete(client, request, |it| it.indexing).await?;
        let further = Further::deserialize(&open.json)?;
        if json {
            output::json(&open)
        } else {
            print_changes(&open, &further)
        }
        warn_of_unpermitted(&open.json);
        if further.total_results.is_none() {
            output::notice(format_args!("warning: the node did not list partners' findings"));
        }
        if self.dismiss {
            if !json {
                // The text shows only `results`, whose first rows may be others.
                open.value.findings.clear();
            }
            client.aeo_dismiss_listed(&open).await?;
            dismiss_further(client, &further).await?;
            let changes = open.changes.len()
                + open.arrangements.len()
                + further.withholdings.len()
                + further.extensions.len()
                + further.agreements.len();
            output::notice(format_args!(
                "Dismissed {}{}",
                output::counted(changes, "change"),
                and_results(further.results.len(), further.own_findings.len())
            ));
        }
        Ok(())
    }
}

/// Dismisses the notices that the Rust client does not know.
async fn dismiss_further(client: &Client, further: &Further) -> anyhow::Result<()> {
    let withholdings = further.withholdings.iter().chain(&further.extensions).map(|it| &it.last);
    let withholdings = withholdings.map(
        |it| json!({ "party": it.party, "operator": it.operator, "recorded_ms": it.recorded_ms }),
    );
    let agreements = further.agreements.iter();
    let agreements = agreements.map(|it| json!({ "agreement": it.agreement, "partner": it.partner, "changed_ms": it.changed_ms }));
    let own = further.own_findings.iter().map(|it| &it.result);
    let own =
        own.map(|it| json!({ "member": it.member, "id": it.id, "recorded_ms": it.recorded_ms }));
    let lists = [
        ("withholdings", Vec::from_iter(withholdings)),
        ("agreements", agreements.collect()),
        ("findings", further.results.iter().map(ResultNotice::dismissal).chain(own).collect()),
    ];
    // An earlier node refuses the name of a list that it never sends.
    let form = BTreeMap::from_iter(lists.into_iter().filter(|it| !it.1.is_empty()));
    if form.is_empty() {
        return Ok(());
    }
    Ok(client.call(Request::Post(&form), &["v1", "aeo", "changes", "dismiss"], &()).await?)
}

/// Returns the partners whose results a response's findings leave out, because no agreement permits
/// alerts.
pub(super) fn unpermitted(response: &Value) -> Option<String> {
    let partners = response["findings_not_permitted"].as_array()?.iter().filter_map(Value::as_str);
    Some(Vec::from_iter(partners).join(", "))
}

pub(super) fn warn_of_unpermitted(response: &Value) {
    if let Some(partners) = unpermitted(response) {
        output::notice(format_args!(
            "warning: findings of {partners} may be missing, or may not name their firms. Alerts \
             need an agreement in force for mutual-recognition or joint-operation that shares /operators. Of several \
             agreements, the one that withholds the fewest fields must share /operators too"
        ));
    }
}

fn and_results(of_partners: usize, own: usize) -> String {
    let counts = [(of_partners, "partner result"), (own, "own finding")];
    let counts = counts.into_iter().filter(|it| it.0 > 0);
    counts.map(|(count, noun)| format!("; {}", output::counted(count, noun))).collect()
}

/// Says what an authorization lost or gained, and why.
fn describe(change: &StatusChange) -> String {
    let word = if change.lost { "lost" } else { "gained" };
    let decision = change.decision.as_ref();
    let refusal = decision.filter(|it| !it.eligible).map(|it| it.reason.as_str());
    if let Some(it) = &change.scheduled {
        return format!("{} from {}", it.standing, output::time(it.effective_ms));
    }
    if change.cause.as_deref() == Some("backdated") {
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
pub(super) fn finding_cells(it: &PartnerFinding) -> [String; 4] {
    let found =
        format!("{}{}", it.categories.join("+"), if it.serious { " (serious)" } else { "" });
    [results::controlled(&it.controlled_on, it.month_only), found, it.member.clone(), it.id.clone()]
}

fn print_changes(open: &StatusChanges, further: &Further) {
    let mut table = Table::new([
        "CHANGED (UTC)",
        "CHANGE",
        "STATUS",
        "ISSUED BY",
        "AUTHORIZATION NO.",
        "NAME",
        "WATCHED",
    ]);
    for (change, past) in open.changes.iter().zip(&further.changes) {
        let backdated = past.backdated_ms.map(|it| format!(", backdated to {}", output::time(it)));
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
    for (change, past) in open.changes.iter().zip(&further.changes) {
        for period in &past.past_losses {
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
    withholding::print(&further.withholdings, false);
    if !further.extensions.is_empty() {
        output::line(format_args!(
            "Your withholdings extend to these linked operators. If one is another firm, release it with `precinto aeo lift`."
        ));
        withholding::print(&further.extensions, false);
    }
    for AgreementNotice { agreement, partner, change, changed_ms } in &further.agreements {
        output::line(format_args!(
            "{partner} {change} the sharing agreement {agreement} at {} UTC: no records are exchanged with {partner} under it",
            output::time(*changed_ms)
        ));
    }
    own_findings::print(&further.own_findings);
    results::print(&further.results);
    let results = further.total_results.unwrap_or(0);
    let rest = if open.changes.len() < open.total
        || further.withholdings.len() < further.total_withholdings
        || further.extensions.len() < further.total_extensions
        || further.results.len() < results
        || further.own_findings.len() < further.total_own_findings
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
                + further.total_withholdings
                + further.total_extensions
                + further.agreements.len(),
            "change"
        ),
        open.watched,
        and_results(results, further.total_own_findings)
    ));
    if open.indexing {
        output::notice(format_args!("The node is still indexing names, so they are missing"));
    }
    print_as_of(&open.as_of);
}
