//! `aeo find` and `aeo eligibility`: commands that take a name, an identifier or a number.

use std::collections::BTreeSet;

use clap::Args;
use precinto_client::{
    Client, ClientError, Consistency,
    types::{
        Asked, CheckedRow, DetailedNumber, DetailedSearch, EligibilityAnswer, ListCheck,
        OperatorHit,
    },
};
use precinto_wire::{
    additions,
    checks::{CheckRow, CheckedAnswer},
    withholdings::WithholdingAnswer,
};
use serde_json::{Value, json};

use super::{
    args::{Times, normalized_number},
    scheduled::Schedule,
    show::print_as_known,
    withholding::marked_status,
};
use crate::{
    exit::Failure,
    members::{ensure_known_member, print_former_members},
    output::{
        self, Table,
        loading::OPERATOR_INDEX,
        received::{Receive, Received},
    },
};

/// Largest number of matches that a node returns.
const MAX_MATCHES: u32 = 50;

/// The arguments of `aeo find`.
#[derive(Debug, Args)]
pub struct Find {
    /// Beginnings of words in a name (accents and case are ignored), an identifier, or an
    /// authorization number. Similar names are listed separately
    #[arg(required = true)]
    text: Vec<String>,
    /// Maximum number of authorizations to list
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u32).range(1..=i64::from(MAX_MATCHES)))]
    limit: u32,
}

impl Find {
    /// Lists the matching authorizations.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let text = self.text.join(" ");
        let request = || client.search_in_detail(&text, self.limit).keep_json();
        let search =
            OPERATOR_INDEX.when_complete(client, request, |it| it.matches.indexing).await?;
        let matches = &search.matches;
        if json {
            output::json(&json!({
                "operators": search.part("operators", |it| it.matches.operators.clone()),
                "similar": search.part("similar", |it| it.similar.clone()),
                "flaw": search.part("flaw", |it| it.flaw.clone()),
                "more": matches.more, "indexing": matches.indexing,
            }));
            return Ok(());
        }
        if matches.indexing && matches.operators.is_empty() {
            return Err(still_indexing_error());
        }
        let newer_fields: additions::Search = search.decode()?;
        print_matches(&text, &matches.operators, &newer_fields.operators);
        print_suggestions(&search, &newer_fields);
        print_former_members(
            client,
            matches.operators.iter().chain(&search.similar).map(|it| &it.member).collect(),
        )
        .await?;
        if matches.more {
            output::line(format_args!("There may be more matches: add words, or use --limit"));
        }
        if matches.indexing {
            output::notice(format_args!(
                "The node is still indexing names: matches may be missing"
            ));
        }
        crate::cut_off::print_warning();
        Ok(())
    }
}

/// Returns the error for a search that is inconclusive, because the node's name index is not ready.
fn still_indexing_error() -> anyhow::Error {
    let hint = "try again, or specify the authorization number; a node needs a leader for its names (`precinto status`)";
    let message = match crate::cut_off::notice() {
        Some(notice) => format!("{notice}, and shows no names until it has caught up"),
        None => "the node is still indexing names".into(),
    };
    Failure::retry("indexing", message, hint).into()
}

/// Prints a table of matches. `newer_fields` holds the response fields that newer releases add. Its
/// entries are looked up by member and authorization number.
fn print_matches(text: &str, matches: &[OperatorHit], newer_fields: &[additions::OperatorHit]) {
    if matches.is_empty() {
        return output::line(format_args!("No authorization matches {text:?}"));
    }
    let mut table = Table::new(["ISSUED BY", "AUTHORIZATION NO.", "NAME", "OPERATOR", "STATUS"]);
    for OperatorHit { member, number, standing, name, identifier } in matches.iter().cloned() {
        let identifier = identifier.map(|it| format!("{} {}", it.scheme, it.value));
        let [name, identifier] = [name, identifier].map(|it| it.unwrap_or_else(|| "-".into()));
        let hit = newer_fields.iter().find(|hit| hit.member == member && hit.number == number);
        let status = marked_status(&standing, hit.is_some_and(|hit| hit.withheld.is_some()));
        table.row([member, number, output::plain(&name), identifier, status]);
    }
    output::table(&table);
}

/// Prints why the text looks like a mistyped identifier, if it does. Then prints any similar names.
fn print_suggestions(search: &DetailedSearch, newer_fields: &additions::Search) {
    if let Some(flaw) = &search.flaw {
        output::line(format_args!(
            "The text may be mistyped: {} [{}]",
            output::plain(&flaw.explanation),
            flaw.code
        ));
    }
    if !search.similar.is_empty() {
        output::line(format_args!("Similar names, which may be those of other companies:"));
        print_matches("", &search.similar, &newer_fields.similar);
    }
}

/// The arguments of `aeo eligibility`.
#[derive(Debug, Args)]
pub struct Eligibility {
    /// An authorization number, an identifier, or enough of a name to match one operator. A similar
    /// name is only suggested
    #[arg(required = true)]
    text: Vec<String>,
    /// Only authorizations that this member issued
    #[arg(long)]
    member: Option<String>,
    #[command(flatten)]
    times: Times,
    /// Exit with code 5 if the operator is not eligible under any arrangement
    #[arg(long)]
    check: bool,
}

/// One authorization with its eligibility.
struct EligibilityResult {
    /// The result of the lookup by number: the authorization and its holder's details.
    lookup: Received<DetailedNumber>,
    eligibility: Received<EligibilityAnswer>,
    /// This member's withholding of the operator's benefits. `--json` omits the field if the outer
    /// `Option` is `None`, and prints null if the inner `Option` is `None`.
    withheld: Option<Received<Option<WithholdingAnswer>>>,
}

impl EligibilityResult {
    fn to_json(&self) -> Value {
        let authorization = self.lookup.part("authorization", |it| it.authorization.clone());
        let arrangements = self.eligibility.part("arrangements", |it| it.arrangements.clone());
        let mut entry = json!({ "authorization": authorization, "arrangements": arrangements });
        if let Some(withheld) = &self.withheld {
            entry["withheld"] = json!(withheld);
        }
        entry
    }
}

impl Eligibility {
    /// Checks each matching authorization of one operator.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        if let Some(member) = &self.member {
            ensure_known_member(client, member).await?;
        }
        let text = self.text.join(" ");
        let query_options = Asked::from(self.times);
        let own_member = client.status().await?.member;
        let mut results = Vec::new();
        // A lookup by number does not need the name index, so it does not wait for that index to
        // load.
        let number = normalized_number(&text);
        let needs_complete_index = |search: &Received<DetailedSearch>| {
            let matches = &search.matches;
            matches.indexing && matches.operators.iter().all(|it| it.number != number)
        };
        let request = || client.search_in_detail(&text, MAX_MATCHES).keep_json();
        let mut search =
            OPERATOR_INDEX.when_complete(client, request, needs_complete_index).await?;
        search
            .value
            .similar
            .retain(|it| self.member.as_ref().is_none_or(|member| *member == it.member));
        let is_number = search.matches.operators.iter().any(|it| it.number == number);
        let row = if is_number { None } else { check_text(client, &text, &query_options).await? };
        let checked =
            row.as_ref().map(Received::decode::<CheckRow>).transpose()?.map(|it| it.result);
        let mut lost =
            checked.as_ref().map(|it| it.suspended_or_revoked.clone()).unwrap_or_default();
        let mut hits = match &row {
            Some(row) => {
                let authorizations = row.result.authorization.iter().chain(&row.result.others);
                Vec::from_iter(authorizations.map(|it| (it.member.clone(), it.number.clone())))
            }
            None => {
                let hits =
                    single_operator_hits(client, (&text, &search), self.member.as_deref(), json);
                Vec::from_iter(hits.await?.into_iter().map(|it| (it.member, it.number)))
            }
        };
        hits.retain(|(issuer, _)| self.member.as_ref().is_none_or(|member| member == issuer));
        for (member, number) in hits {
            let lookup = match client
                .aeo_number_with_names(&member, &number, &query_options)
                .keep_json()
                .await
            {
                // Skip an authorization that was recorded after the time in `--known`.
                Err(ClientError::Problem(it)) if it.code == "unknown-authorization" => continue,
                lookup => lookup?,
            };
            let mut eligibility =
                client.aeo_eligibility(&member, &number, &query_options).keep_json().await?;
            let newer_fields: additions::Eligibility = eligibility.decode()?;
            if row.is_none() && lost.is_empty() {
                lost = newer_fields.suspended_or_revoked;
            }
            let mut withheld =
                newer_fields.withheld.map(|it| eligibility.part("withheld", |_| Some(it)));
            // `row` is the result for the text that the user entered, and `eligibility` is the
            // result for the authorization that the text leads to. They can differ: an entered
            // identifier may be withheld, although a supervisor has released the authorization's
            // holder from that withholding. The withholding then takes precedence.
            if let Some(row) = row.as_ref().filter(|it| it.result.decision.reason == "withheld")
                && eligibility.arrangements.iter().any(|it| it.due)
            {
                eligibility.value.arrangements = row.result.decision.arrangements.clone();
                let decision = row.decode::<CheckRow>()?.result.decision;
                withheld = Some(row.part("withheld", |_| decision.withheld));
            }
            if let Some(checked) = checked.as_ref().filter(|it| it.authorization.is_some()) {
                restrict_to_coverage(&mut eligibility.value, (&member, &number), checked);
            }
            results.push(EligibilityResult { lookup, eligibility, withheld });
        }
        // `due` means that the operator is eligible for benefits under the arrangement.
        let is_eligible =
            results.iter().flat_map(|it| &it.eligibility.arrangements).any(|it| it.due);
        let as_of = results.last().map(|it| it.eligibility.as_of);
        if json {
            let results: Vec<_> = results.iter().map(EligibilityResult::to_json).collect();
            output::json(&json!({
                "due": is_eligible, "results": results, "as_of": as_of, "similar": search.similar, "flaw": search.flaw,
                "suspended_or_revoked": lost,
            }));
        } else if let Some(as_of) = &as_of {
            for EligibilityResult { lookup, eligibility, withheld } in &results {
                print_eligibility(&own_member, lookup, eligibility);
                if let Some(withholding) = withheld.as_ref().and_then(|it| it.value.as_ref()) {
                    let description = super::withholding::describe(withholding);
                    output::line(format_args!("  {description}"));
                }
                Schedule::read(client, &lookup.authorization.public.authorization, as_of)
                    .await?
                    .print();
            }
            if !lost.is_empty() {
                output::line(format_args!("BUT {}", super::check::describe_statuses(&lost)));
            }
            let issuers =
                results.iter().map(|it| &it.lookup.authorization.public.authorization.member);
            print_former_members(client, issuers.collect()).await?;
            print_as_known(as_of);
        } else {
            print_matches(&text, &[], &[]);
            if let Some(note) = checked.as_ref().and_then(super::check::related_note) {
                output::line(format_args!("This is {note}"));
            }
            print_suggestions(&search, &search.decode::<additions::Search>()?);
        }
        crate::cut_off::check_outcome(self.check, is_eligible)
    }
}

/// Removes the roles in which an authorization is eligible, but not for the checked text. A head
/// office's authorization covers a branch in only some of its roles.
fn restrict_to_coverage(
    eligibility: &mut EligibilityAnswer,
    (member, number): (&str, &str),
    checked: &CheckedAnswer,
) {
    // An older node does not say what a yes covers.
    if checked.matched == "number" || (checked.decision.eligible && checked.covers.is_empty()) {
        return;
    }
    let covers = checked.covers.iter().filter(|it| it.member == member && it.number == number);
    let roles = Vec::from_iter(covers.flat_map(|it| &it.roles));
    for arrangement in eligibility.arrangements.iter_mut().filter(|it| it.due) {
        arrangement.roles.retain(|it| roles.contains(&it));
        if arrangement.roles.is_empty() {
            arrangement.due = false;
            arrangement.reason = "role-not-held".into();
            arrangement.types.clear();
        }
    }
}

/// Runs the list check on one text. Returns the row if the text identifies one operator, or is
/// recognized as an identifier.
async fn check_text(
    client: &Client,
    text: &str,
    query_options: &Asked,
) -> anyhow::Result<Option<Received<CheckedRow>>> {
    let mut list = ListCheck::new([text]);
    list.date = query_options.effective.clone();
    list.known = query_options.known.clone();
    let response =
        OPERATOR_INDEX.with_progress(client, client.aeo_check(&list).keep_json()).await?;
    let row = response.parts("rows", |list| list.rows.clone()).pop();
    Ok(row.filter(|row| row.result.authorization.is_some() || row.result.read_as.is_some()))
}

/// Returns the matching authorizations, or lists them and fails if they belong to several
/// operators.
async fn single_operator_hits(
    client: &Client,
    (text, search): (&str, &Received<DetailedSearch>),
    member: Option<&str>,
    json: bool,
) -> anyhow::Result<Vec<OperatorHit>> {
    let matches = &search.matches;
    let mut hits = matches.operators.clone();
    hits.retain(|it| member.is_none_or(|member| member == it.member));
    let number = normalized_number(text);
    let is_number = |it: &OperatorHit| it.number == number;
    let by_number = hits.iter().any(is_number);
    if by_number {
        hits.retain(is_number);
    } else if matches.indexing {
        return Err(still_indexing_error());
    }
    let mut operators = BTreeSet::new();
    for hit in &hits {
        let response = client.aeo_number(&hit.member, &hit.number, Consistency::Local).await?;
        operators.insert(response.authorization.authorization.operator);
        if operators.len() > 1 {
            break;
        }
    }
    if operators.len() <= 1 && (by_number || !matches.more) {
        return Ok(hits);
    }
    if json {
        output::json(&json!({ "candidates": hits }));
    } else if !hits.is_empty() {
        print_matches(text, &hits, &search.decode::<additions::Search>()?.operators);
    }
    let hint = "specify the authorization number, and its issuer with --member";
    let message = format!("{text:?} matches several operators");
    Err(Failure::usage("ambiguous-operator", message, hint).into())
}

fn print_eligibility(own_member: &str, lookup: &DetailedNumber, eligibility: &EligibilityAnswer) {
    let standing = &lookup.authorization.public;
    let details = &lookup.authorization.details;
    let member = &standing.authorization.member;
    let number = &standing.authorization.number;
    let name = details.as_ref().map(|operator| format!(" ({})", operator.name)).unwrap_or_default();
    output::line(format_args!("{number} of {member}{name}: {}", standing.standing));
    if member == own_member {
        output::line(format_args!(
            "  MRA benefits do not apply: {own_member} issued this authorization"
        ));
    } else if eligibility.arrangements.is_empty() {
        output::line(format_args!("  Not eligible: {own_member} has no arrangement with {member}"));
    }
    for arrangement in &eligibility.arrangements {
        let mra = &arrangement.mra;
        let since = arrangement
            .since_ms
            .map(|ms| format!(" since {} UTC", output::time(ms)))
            .unwrap_or_default();
        if arrangement.due {
            let types = arrangement.types.join("+");
            let roles = arrangement.roles.join("+");
            output::line(format_args!("  Eligible under {mra}{since}: {types} as {roles}"));
        } else {
            output::line(format_args!(
                "  Not eligible under {mra}{since} [{}]",
                arrangement.reason
            ));
        }
    }
}
