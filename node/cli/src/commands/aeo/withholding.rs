//! `aeo withhold`, `aeo lift` and `aeo withholdings`: a party's decisions on operators' benefits at
//! its own border.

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

use super::args::normal_number;
use crate::{
    WAIT,
    commands::tx,
    named::EnumParser,
    output::{
        self, Table,
        loading::OPERATORS,
        received::{Receive, Received},
    },
};

const PATH: [&str; 3] = ["v1", "aeo", "withholdings"];

/// The warning about disclosure that `aeo withhold --help` prints.
pub(super) const DISCLOSURE: &str = "Every member, auditor and recipient of the operator's proofs permanently learns the \
    operator, your member and the times. The reason, the reference and the control result stay at your node. The authorization's status stays the issuer's.";

/// The arguments of `aeo withhold` and `aeo lift`.
#[derive(Debug, Args)]
pub struct Decision {
    /// Number of one of the operator's authorizations; the decision covers all of them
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
    /// Id of your control result on which the decision rests; it must name the operator's firm
    #[arg(long, value_name = "ID")]
    result: Option<String>,
    /// Effective time, up to 366 days ago: a date (start of that day in UTC) or a time; default:
    /// now, or the extension's start if you lift an extension
    #[arg(long, value_name = "TIME")]
    effective: Option<String>,
}

impl Decision {
    /// Withholds the benefits, or lifts the withholding.
    pub async fn run(self, client: &Client, withholds: bool, json: bool) -> anyhow::Result<()> {
        let Decision { number, issuer, reason, reference, result, effective } = self;
        let class = reason.to_string();
        let form = WithholdingForm { number, member: issuer, class, reference, result, effective };
        let path = [&PATH[..], if withholds { &[] } else { &["lift"] }].concat();
        let wait = [("wait", "committed".to_owned()), ("timeout_ms", WAIT.as_millis().to_string())];
        let request = client.call(Request::Signed(&form), &path, &wait).received();
        let answer: Received<TransactionAnswer> = OPERATORS.with_progress(client, request).await?;
        tx::report(&answer, json)?;
        let own = client.status().await?.member;
        let rows = read(client, Some(&own), true).await?;
        let is_own_decision =
            |it: &WithholdingAnswer| Some(it.recorded_ms) == answer.time_ms && it.extends.is_none();
        let number = normal_number(&form.number);
        let decided = rows.iter().find(|row| {
            row.authorizations.iter().any(|it| it.number == number)
                && row.earlier.iter().chain([&row.last]).any(is_own_decision)
        });
        decided.into_iter().for_each(|it| print_effects(it, &rows, answer.time_ms));
        Ok(())
    }
}

/// Prints how the decision recorded at `time_ms` affected the other operators of the same firm.
fn print_effects(decided: &WithholdingRow, rows: &[WithholdingRow], time_ms: Option<u64>) {
    let source = Some(&decided.last.operator);
    for row in rows {
        let is_open = row.last.action == "withhold";
        let is_lifted_too = |it: &WithholdingAnswer| {
            it.action == "lift" && it.extends.as_ref() == source && Some(it.recorded_ms) >= time_ms
        };
        let was_lifted = row.earlier.iter().chain([&row.last]).any(is_lifted_too);
        let operator = titles(&row.authorizations);
        if is_open && row.last.extends.as_ref() == source {
            output::notice(format_args!("The withholding extends to {operator}"));
        } else if was_lifted && !is_open {
            output::notice(format_args!("The extension to {operator} is lifted too"));
        } else if let Some(other) = row.source.as_ref().filter(|_| is_open)
            && (was_lifted || row.last.operator == decided.last.operator)
        {
            output::notice(format_args!(
                "warning: {operator} stays withheld, because it is linked with {}. Lift that withholding, or release this \
                 operator with another `precinto aeo lift`",
                title(other)
            ));
        }
    }
    warn_of_unrecorded(rows.iter().filter(|it| it.last.extends.as_ref() == source));
    let Some(source) = released_from(decided) else { return };
    let is_released = |it: &&WithholdingRow| {
        released_from(it) == Some(source) && Some(it.last.recorded_ms) >= time_ms
    };
    for row in rows.iter().filter(is_released) {
        let since = output::time(row.last.effective_ms);
        output::notice(format_args!(
            "{} is released from {since} UTC",
            titles(&row.authorizations)
        ));
    }
    let is_of_firm =
        |it: &WithholdingAnswer| it.operator == *source || it.extends.as_ref() == Some(source);
    for row in rows.iter().filter(|it| it.last.action == "withhold" && is_of_firm(&it.last)) {
        output::notice(format_args!("{} stays withheld", titles(&row.authorizations)));
    }
}

/// If a row's last decision released the operator from an extension, returns the lookup tag of the
/// operator whose withholding had been extended.
fn released_from(row: &WithholdingRow) -> Option<&String> {
    let is_lifting = row.last.action == "lift" && row.last.extends.is_none();
    row.earlier.last().filter(|_| is_lifting)?.extends.as_ref()
}

/// The arguments of `aeo erase-grounds`.
#[derive(Debug, Args)]
pub struct EraseGrounds {
    /// Number of one of the operator's authorizations
    number: String,
    /// Member that granted the authorization, if several partners have the number
    #[arg(long, value_name = "MEMBER")]
    issuer: Option<String>,
}

impl EraseGrounds {
    /// Erases the grounds of the member's decisions on the operator.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let form = GroundsForm { number: self.number, member: self.issuer };
        let path = [&PATH[..], &["erase-grounds"]].concat();
        let request = client.call(Request::Post(&form), &path, &()).received();
        let done: Received<GroundsErased> = OPERATORS.with_progress(client, request).await?;
        let erased = output::counted(done.erased, "decision");
        output::result(json, &done, format_args!("This node erased the grounds of {erased}"));
        if done.permanent > 0 {
            output::notice(format_args!(
                "warning: the grounds of {} stay on the ledger, where release 0.5 recorded them",
                output::counted(done.permanent, "decision")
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
        let rows = read(client, self.party.as_deref(), self.all).await?;
        if json {
            output::json(&json!({ "withholdings": rows }));
        } else {
            print(&rows, self.all);
            let open = rows.iter().filter(|it| it.last.action == "withhold").count();
            output::line(format_args!("Open withholdings: {open}"));
            crate::cut_off::print();
        }
        warn_of_unrecorded(rows.iter());
        Ok(())
    }
}

fn warn_of_unrecorded<'a>(rows: impl Iterator<Item = &'a WithholdingRow>) {
    let unrecorded = rows.filter(|it| it.last.unrecorded).count();
    if unrecorded > 0 {
        output::notice(format_args!(
            "warning: the ledger lacks {}. This node withholds those benefits, but cannot prove that, and other nodes do not \
             know it. `precinto status` shows whether the aeo contract needs an upgrade",
            output::counted(unrecorded, "extension")
        ));
    }
}

async fn read(
    client: &Client,
    party: Option<&str>,
    lifted: bool,
) -> anyhow::Result<Received<Vec<WithholdingRow>>> {
    let mut rows = Received::list();
    let mut after = None;
    loop {
        let query = json!({ "party": party, "lifted": lifted, "limit": 1000, "after": after });
        let query: Vec<_> =
            query.as_object().into_iter().flatten().filter(|it| !it.1.is_null()).collect();
        let request = client.call(Request::<()>::Get, &PATH, &query).received();
        let page: Received<WithholdingsAnswer> = OPERATORS.with_progress(client, request).await?;
        after = rows.gather(page, "withholdings", |it| &mut it.withholdings).next;
        if after.is_none() {
            return Ok(rows);
        }
    }
}

/// Prints the last decision of each row, after its `earlier` ones if requested.
pub(super) fn print(rows: &[WithholdingRow], earlier: bool) {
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
        let authorizations = titles(&row.authorizations);
        let name = row.authorizations.iter().find_map(|it| it.name.as_deref());
        for it in row.earlier.iter().filter(|_| earlier).chain([&row.last]).cloned() {
            let (mut class, reference) = shown_grounds(&it);
            if let Some(source) =
                row.source.as_ref().filter(|of| it.extends.as_ref() == Some(&of.operator))
            {
                class = format!("linked with {}", source.number);
            }
            table.row([
                output::time(it.effective_ms),
                it.action,
                it.party,
                class,
                reference,
                it.result.unwrap_or_default(),
                authorizations.clone(),
                output::plain(name.unwrap_or("-")),
            ]);
        }
    }
    if !table.is_empty() {
        output::table(&table);
    }
}

/// Returns the reason and the reference to print for a decision. If the decision has only
/// placeholders, an explanation replaces them.
fn shown_grounds(it: &WithholdingAnswer) -> (String, String) {
    match it.grounds.as_deref() {
        _ if it.extends.is_some() => ("together with a linked operator".into(), String::new()),
        Some("unavailable") => ("grounds not published".into(), String::new()),
        _ => (it.class.clone(), it.reference.clone()),
    }
}

fn title(it: &WithheldAuthorization) -> String {
    format!("{} of {} ({})", it.number, it.member, it.standing)
}

fn titles(authorizations: &[WithheldAuthorization]) -> String {
    Vec::from_iter(authorizations.iter().map(title)).join(", ")
}

/// Describes a decision in words.
pub(crate) fn describe(it: &WithholdingAnswer) -> String {
    let verb = if it.action == "lift" { "lifted its withholding" } else { "withheld the benefits" };
    let (class, reference) = shown_grounds(it);
    let reference = Some(reference).filter(|it| !it.is_empty());
    let result = it.result.as_ref().map(|id| format!("control result {id}"));
    let grounds = Vec::from_iter([class].into_iter().chain(reference).chain(result));
    let since = output::time(it.effective_ms);
    let grounds = output::plain(&grounds.join(", "));
    format!("{} {verb} from {since} UTC ({grounds})", it.party)
}

/// Returns the time since which `party` withholds the benefits of an authorization's holder.
pub(super) fn withheld_ms(authorization: &additions::Authorization, party: &str) -> Option<u64> {
    let withholding = authorization.withheld_by.iter().find(|it| it.party == party)?;
    Some(withholding.effective_ms)
}

/// Returns the issuer's status for a list, with a mark if this node's member withholds the
/// benefits.
pub(super) fn marked_status(standing: &str, is_withheld: bool) -> String {
    if is_withheld { format!("{standing}, BENEFITS WITHHELD") } else { standing.into() }
}
