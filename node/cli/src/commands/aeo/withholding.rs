//! `aeo withhold`, `aeo lift` and `aeo withholdings`: a party's decisions on operators' benefits at
//! its own border.
//!
//! One firm can be listed as several linked operators. Withholding the benefits of one operator
//! (the *source*) also withholds those of each linked operator, through an *extension*. A *release*
//! lifts only an extension, and leaves the source's withholding in force. The *grounds* of a
//! decision are its reason, its reference and its control result.

use clap::Args;
use precinto_client::{Client, Request, types::TransactionAnswer};
use precinto_protocol::aeo::ReasonClass;
use precinto_wire::{
    additions,
    withholdings::{
        GroundsErased, GroundsForm, WithheldAuthorization, WithholdingAnswer, WithholdingForm,
        WithholdingRow, WithholdingsAnswer,
    },
};
use serde_json::json;

use super::{args::normalized_number, withheld_firms};
use crate::{
    TRANSACTION_TIMEOUT,
    commands::tx,
    named::EnumParser,
    output::{
        self, Table,
        loading::OPERATOR_INDEX,
        received::{Receive, Received},
    },
    unconfirmed::{self, Change},
};

const PATH: [&str; 3] = ["v1", "aeo", "withholdings"];

/// The text for grounds that a node lacks, because they are a partner's or were erased.
const MISSING_GROUNDS: &str = "grounds private or erased";

/// The warning about disclosure that `aeo withhold --help` prints.
pub(super) const DISCLOSURE_WARNING: &str = "Every member, auditor and recipient of the operator's proofs permanently learns the \
    operator, your member and the times. The reason, the reference and the control result stay with your member. The authorization's status stays the issuer's.";

/// The arguments of `aeo withhold` and `aeo lift`.
#[derive(Debug, Args)]
pub struct Decision {
    /// Authorization number that identifies the operator; the decision covers all of the operator's
    /// authorizations
    number: String,
    /// Member that granted the authorization, if several partners have the number
    #[arg(long, value_name = "MEMBER")]
    issuer: Option<String>,
    /// Reason for the decision
    #[arg(long, value_parser = EnumParser(ReasonClass::ALL, ReasonClass::name))]
    reason: ReasonClass,
    /// Your own reference for the decision
    #[arg(long, default_value = "", hide_default_value = true)]
    reference: String,
    /// Id of your control result that justifies the decision; the result must mention the
    /// operator's firm
    #[arg(long, value_name = "ID")]
    result: Option<String>,
    /// Effective time, up to 366 days ago: a date (start of that day in UTC) or a time; default:
    /// now, or the extension's start if you lift an extension
    #[arg(long, value_name = "TIME")]
    effective: Option<String>,
}

impl Decision {
    /// Withholds the benefits if `withholds` is set, and otherwise lifts the withholding.
    pub async fn run(self, client: &Client, withholds: bool, json: bool) -> anyhow::Result<()> {
        let Decision { number, issuer, reason, reference, result, effective } = self;
        unconfirmed::set_change(Change::Grounds);
        let class = reason.to_string();
        let body = WithholdingForm {
            number,
            member: issuer,
            class,
            reference,
            result,
            effective,
            ends: None,
        };
        let path = [&PATH[..], if withholds { &[] } else { &["lift"] }].concat();
        let wait = [
            ("wait", "committed".to_owned()),
            ("timeout_ms", TRANSACTION_TIMEOUT.as_millis().to_string()),
        ];
        let request = client.call(Request::Signed(&body), &path, &wait).keep_json();
        let response: Received<TransactionAnswer> =
            OPERATOR_INDEX.with_progress(client, request).await?;
        tx::report(&response, json)?;
        let own_member = client.status().await?.member;
        let rows = fetch_withholdings(client, Some(&own_member), true).await?;
        let is_submitted_decision = |decision: &WithholdingAnswer| {
            Some(decision.recorded_ms) == response.time_ms && decision.extends.is_none()
        };
        let number = normalized_number(&body.number);
        let decided_row = rows.iter().find(|row| {
            row.authorizations.iter().any(|it| it.number == number)
                && row.earlier.iter().chain([&row.last]).any(is_submitted_decision)
        });
        decided_row.into_iter().for_each(|it| print_effects(it, &rows, response.time_ms));
        Ok(())
    }
}

/// Prints how the decision recorded at `time_ms` affected the other operators of the same firm.
fn print_effects(decided_row: &WithholdingRow, rows: &[WithholdingRow], time_ms: Option<u64>) {
    let source = Some(&decided_row.last.operator);
    let mut rows = rows.to_vec();
    rows.sort_by_cached_key(|row| describe_authorizations(&row.authorizations));
    for row in &rows {
        let is_withheld = row.last.action == "withhold";
        let is_lifted_too = |decision: &WithholdingAnswer| {
            decision.action == "lift"
                && decision.extends.as_ref() == source
                && Some(decision.recorded_ms) >= time_ms
        };
        let was_lifted = row.earlier.iter().chain([&row.last]).any(is_lifted_too);
        let operator = describe_authorizations(&row.authorizations);
        if is_withheld && row.last.extends.as_ref() == source {
            output::notice(format_args!("The withholding extends to {operator}"));
        } else if was_lifted && !is_withheld {
            output::notice(format_args!("The extension to {operator} is lifted too"));
        } else if let Some(other) = row.source.as_ref().filter(|_| is_withheld)
            && (was_lifted || row.last.operator == decided_row.last.operator)
        {
            output::notice(format_args!(
                "warning: {operator} stays withheld, because it is linked with {}. Lift that withholding, or release this \
                 operator with another `precinto aeo lift`",
                describe_authorization(other)
            ));
        }
    }
    warn_of_unrecorded_extensions(rows.iter().filter(|it| it.last.extends.as_ref() == source));
    // The rest applies only if the decision released its operator from an extension. From here on,
    // `source` is the source of that extension, instead of the operator of the decision.
    let release = release_since(decided_row, time_ms).filter(|_| decided_row.last.action == "lift");
    let Some((source, _)) = release else { return };
    for row in &rows {
        let release = release_since(row, time_ms).filter(|(from, _)| *from == source);
        let Some((_, effective_ms)) = release.filter(|_| row.last.action == "lift") else {
            continue;
        };
        let since = output::time(effective_ms);
        output::notice(format_args!(
            "{} is released from {since} UTC",
            describe_authorizations(&row.authorizations)
        ));
    }
    let is_same_firm = |decision: &WithholdingAnswer| {
        decision.operator == *source || decision.extends.as_ref() == Some(source)
    };
    for row in rows.iter().filter(|it| it.last.action == "withhold" && is_same_firm(&it.last)) {
        output::notice(format_args!(
            "{} stays withheld",
            describe_authorizations(&row.authorizations)
        ));
    }
}

/// Finds a release of the row's operator that was recorded at or after `time_ms`. Returns the
/// lookup tag of the extension's source, and the effective time of the release.
fn release_since(row: &WithholdingRow, time_ms: Option<u64>) -> Option<(&String, u64)> {
    let following = row.earlier.iter().skip(1).chain([&row.last]);
    let (extension, release) = row
        .earlier
        .iter()
        .zip(following)
        .find(|(_, next)| Some(next.recorded_ms) >= time_ms && next.action == "lift")?;
    let source = extension.extends.as_ref().filter(|_| release.extends.is_none())?;
    Some((source, release.effective_ms))
}

/// The arguments of `aeo erase-grounds`.
#[derive(Debug, Args)]
pub struct EraseGrounds {
    /// Authorization number that identifies the operator
    number: String,
    /// Member that granted the authorization, if several partners have the number
    #[arg(long, value_name = "MEMBER")]
    issuer: Option<String>,
}

impl EraseGrounds {
    /// Erases the grounds of the member's decisions on the operator.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let body = GroundsForm { number: self.number, member: self.issuer };
        let path = [&PATH[..], &["erase-grounds"]].concat();
        let request = client.call(Request::Post(&body), &path, &()).keep_json();
        let response: Received<GroundsErased> =
            OPERATOR_INDEX.with_progress(client, request).await?;
        let erased = output::count_with_noun(response.erased, "decision");
        let mut lines = Vec::new();
        if response.erased > 0 || response.not_held.is_none() {
            lines.push(format!("Erased the grounds of {erased}"));
        }
        if let Some(count) = response.not_held {
            lines.push(format!(
                "The grounds of {} are not at this node. Any of your nodes that still holds them erases them",
                output::count_with_noun(count, "decision")
            ));
        }
        output::result(json, &response, format_args!("{}", lines.join("\n")));
        if response.permanent > 0 {
            output::notice(format_args!(
                "warning: the grounds of {} stay on the ledger, where release 0.5 recorded them",
                output::count_with_noun(response.permanent, "decision")
            ));
        }
        Ok(())
    }
}

/// The arguments of `aeo withholdings`.
#[derive(Debug, Args)]
pub struct List {
    /// Only the decisions of this member
    #[arg(long, value_name = "MEMBER")]
    party: Option<String>,
    /// Also list lifted withholdings, and every earlier decision
    #[arg(long)]
    all: bool,
}

impl List {
    /// Prints the withholdings.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let rows = fetch_withholdings(client, self.party.as_deref(), self.all).await?;
        if json {
            output::json(&json!({ "withholdings": rows }));
        } else {
            let open_count = rows.iter().filter(|it| it.last.action == "withhold").count();
            let (by_firm, others): (Vec<_>, Vec<_>) =
                rows.iter().cloned().partition(|it| it.firm.is_some() && !self.all);
            let firm_count = withheld_firms::print_firms(&by_firm);
            print(&others, self.all);
            let firms =
                (firm_count > 0).then(|| format!(". Firms that you withhold: {firm_count}"));
            output::line(format_args!(
                "Open withholdings: {open_count}{}",
                firms.unwrap_or_default()
            ));
            crate::cut_off::print_warning();
        }
        warn_of_unrecorded_extensions(rows.iter());
        Ok(())
    }
}

fn warn_of_unrecorded_extensions<'a>(rows: impl Iterator<Item = &'a WithholdingRow>) {
    let unrecorded = rows.filter(|it| it.last.unrecorded).count();
    if unrecorded > 0 {
        output::notice(format_args!(
            "warning: the ledger lacks {}. This node withholds those benefits, but cannot prove that, and other nodes do not \
             know it. `precinto status` shows whether the aeo contract needs an upgrade",
            output::count_with_noun(unrecorded, "extension")
        ));
    }
}

async fn fetch_withholdings(
    client: &Client,
    party: Option<&str>,
    include_lifted: bool,
) -> anyhow::Result<Received<Vec<WithholdingRow>>> {
    let mut rows = Received::empty_list();
    let mut after = None;
    loop {
        let query =
            json!({ "party": party, "lifted": include_lifted, "limit": 1000, "after": after });
        let query: Vec<_> =
            query.as_object().into_iter().flatten().filter(|(_, value)| !value.is_null()).collect();
        let request = client.call(Request::<()>::Get, &PATH, &query).keep_json();
        let page: Received<WithholdingsAnswer> =
            OPERATOR_INDEX.with_progress(client, request).await?;
        after = rows.append_page(page, "withholdings", |it| &mut it.withholdings).next;
        if after.is_none() {
            return Ok(rows);
        }
    }
}

/// Prints the last decision of each row. With `include_earlier`, prints the row's earlier decisions
/// first.
pub(super) fn print(rows: &[WithholdingRow], include_earlier: bool) {
    let mut table = Table::new([
        "EFFECTIVE (UTC)",
        "DECISION",
        "BY",
        "REASON",
        "REFERENCE",
        "RESULT",
        "AUTHORIZATIONS",
        "NAME",
    ]);
    for row in rows {
        let authorizations = describe_authorizations(&row.authorizations);
        let name = row.authorizations.iter().find_map(|it| it.name.as_deref());
        for decision in row.earlier.iter().filter(|_| include_earlier).chain([&row.last]).cloned() {
            let (mut class, reference) = shown_grounds(&decision, MISSING_GROUNDS);
            if let Some(source) = row
                .source
                .as_ref()
                .filter(|linked| decision.extends.as_ref() == Some(&linked.operator))
            {
                class = format!("linked with {}", source.number);
            }
            table.row([
                output::time(decision.effective_ms),
                decision.action,
                decision.party,
                class,
                reference,
                decision.result.unwrap_or_default(),
                authorizations.clone(),
                output::plain(name.unwrap_or("-")),
            ]);
        }
    }
    if !table.is_empty() {
        output::table(&table);
    }
}

/// Returns the reason and the reference to print for a decision. For an extension, or if the
/// grounds are unavailable, returns an explanation instead.
fn shown_grounds(decision: &WithholdingAnswer, if_missing: &str) -> (String, String) {
    match decision.grounds.as_deref() {
        _ if decision.extends.is_some() => {
            ("together with a linked operator".into(), String::new())
        }
        Some("unavailable") => (if_missing.into(), String::new()),
        _ => (decision.class.clone(), decision.reference.clone()),
    }
}

pub(super) fn describe_authorization(authorization: &WithheldAuthorization) -> String {
    format!("{} of {} ({})", authorization.number, authorization.member, authorization.standing)
}

pub(super) fn describe_authorizations(authorizations: &[WithheldAuthorization]) -> String {
    Vec::from_iter(authorizations.iter().map(describe_authorization)).join(", ")
}

/// Describes a decision in words.
pub(crate) fn describe(decision: &WithholdingAnswer) -> String {
    describe_with(decision, MISSING_GROUNDS)
}

/// Describes a decision in words. `if_missing` stands in for unavailable grounds.
pub(crate) fn describe_with(decision: &WithholdingAnswer, if_missing: &str) -> String {
    let verb =
        if decision.action == "lift" { "lifted its withholding" } else { "withheld the benefits" };
    let (class, reference) = shown_grounds(decision, if_missing);
    let reference = Some(reference).filter(|text| !text.is_empty());
    let result = decision.result.as_ref().map(|id| format!("control result {id}"));
    let grounds = Vec::from_iter([class].into_iter().chain(reference).chain(result));
    let since = output::time(decision.effective_ms);
    let grounds = output::plain(&grounds.join(", "));
    format!("{} {verb} from {since} UTC ({grounds})", decision.party)
}

/// Returns when `party` began to withhold benefits from an authorization's holder, or `None` if it
/// does not withhold them.
pub(super) fn withheld_since_ms(
    authorization: &additions::Authorization,
    party: &str,
) -> Option<u64> {
    let withholding = authorization.withheld_by.iter().find(|it| it.party == party)?;
    Some(withholding.effective_ms)
}

/// Formats an authorization's status for a table, and adds a mark if this node's member withholds
/// the benefits.
pub(super) fn marked_status(standing: &str, is_withheld: bool) -> String {
    if is_withheld { format!("{standing}, BENEFITS WITHHELD") } else { standing.into() }
}
