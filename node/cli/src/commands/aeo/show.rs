//! `aeo show`: one operator and its authorizations.

use clap::Args;
use precinto_client::{
    Client, ClientError, Consistency, ProofOf,
    types::{
        AsKnown, Asked, AuthorizationVersion, BenefitQuestion, Detailed, DetailedFound,
        HistoryEntry, ListFilter, OperatorDetails,
    },
};
use precinto_protocol::aeo::{AeoType, SupplyChainRole, schedule::Phase};
use precinto_wire::additions;

use super::{
    args::{
        Operator, SchemeOrNumber, SchemeOrNumberParser, Times, consistency, normalized_number,
        wrong_arguments_error,
    },
    scheduled::{Schedule, describe_version},
    withholding,
};
use crate::{
    commands::network::print_as_of,
    exit::Failure,
    members::{all_members, ensure_known_member, print_former_members},
    named::EnumParser,
    output::{
        self, Table,
        received::{Receive, Received},
        short,
    },
    proof::ProofArgs,
};

/// The arguments of `aeo show`.
#[derive(Debug, Args)]
pub struct Show {
    /// An identifier scheme followed by an identifier, or an authorization number alone
    #[arg(value_name = "SCHEME|NUMBER", value_parser = SchemeOrNumberParser, required_unless_present = "number")]
    first: Option<SchemeOrNumber>,
    /// Identifier of the operator, if the first argument is a scheme; spaces, hyphens, dots and
    /// slashes are ignored
    identifier: Option<String>,
    /// Show the authorization with this number
    #[arg(long, conflicts_with = "first")]
    number: Option<String>,
    /// Member that issued the authorization number; default: any member
    #[arg(long, conflicts_with = "identifier")]
    member: Option<String>,
    #[command(flatten)]
    times: Times,
    #[command(flatten)]
    proof: ProofArgs,
    /// Exit with code 5 unless an authorization is in force
    #[arg(long)]
    check: bool,
}

impl Show {
    /// Shows the authorizations that match an operator's identifier or an authorization number.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let number = self.number.map(|it| SchemeOrNumber::Number(normalized_number(&it)));
        let lookup = Lookup { client, query_options: self.times.into(), proof: self.proof, json };
        let in_force = match (self.first.or(number), self.identifier) {
            (Some(SchemeOrNumber::Scheme(scheme)), Some(identifier)) => {
                lookup.show_by_identifier(scheme.name(), &identifier).await?
            }
            (Some(SchemeOrNumber::Number(number)), None) => {
                lookup.show_by_number(self.member, &number).await?
            }
            _ => return Err(wrong_arguments_error("SCHEME IDENTIFIER, or NUMBER").into()),
        };
        crate::cut_off::check_outcome(self.check, in_force)
    }
}

/// The context of an `aeo show` lookup. The `show_by_*` methods print the matching
/// authorizations, and return whether any of them is in force.
struct Lookup<'a> {
    client: &'a Client,
    query_options: Asked,
    proof: ProofArgs,
    json: bool,
}

impl Lookup<'_> {
    async fn show_by_identifier(&self, scheme: &str, identifier: &str) -> anyhow::Result<bool> {
        let response = self
            .client
            .aeo_find_with_names(scheme, identifier, &self.query_options)
            .keep_json()
            .await;
        let has_no_match = match &response {
            Ok(response) => response.operators.is_empty(),
            Err(ClientError::Problem(problem)) => problem.code == "invalid-parameter",
            Err(_) => false,
        };
        if has_no_match && !self.json {
            self.suggest_number(&normalized_number(identifier)).await;
        }
        let response = response?;
        let extra_fields: additions::FoundOperators = response.decode()?;
        let mut schedules = Vec::new();
        for detailed in authorizations(&response) {
            schedules.push(
                Schedule::read(self.client, &detailed.public.authorization, &response.as_of)
                    .await?,
            );
        }
        if self.json {
            let mut response = serde_json::json!(response);
            response["schedules"] = serde_json::json!(schedules);
            output::json(&response);
        } else {
            print_operators(&response, &extra_fields, &schedules);
            extra_fields.operators.iter().for_each(|it| print_withholdings(&it.authorizations));
            print_former_members(
                self.client,
                authorizations(&response).map(|it| &it.public.authorization.member).collect(),
            )
            .await?;
        }
        print_head_office_note(extra_fields.head_office.as_deref(), self.json);
        let identifier = extra_fields.head_office.as_deref().unwrap_or(identifier);
        self.proof
            .write_answer(self.client, ProofOf::Operator { scheme, identifier }, &response.as_of)
            .await?;
        Ok(authorizations(&response).any(|it| it.public.in_force))
    }

    /// Prints a hint if the text that was specified as an identifier is an authorization number.
    async fn suggest_number(&self, number: &str) {
        // The hint is optional, so its errors must not replace the command's result.
        let Ok(members) = all_members(self.client).await else { return };
        for member in members {
            if self.client.aeo_number(&member, number, Consistency::Local).await.is_ok() {
                return output::notice(format_args!(
                    "hint: {number} is an authorization number of {member}; run: precinto aeo show --number {number}"
                ));
            }
        }
    }

    async fn show_by_number(&self, member: Option<String>, number: &str) -> anyhow::Result<bool> {
        let members = match member {
            Some(member) => {
                ensure_known_member(self.client, &member).await?;
                vec![member]
            }
            None => all_members(self.client).await?,
        };
        let mut matches = Received::empty_list();
        let mut schedules = Vec::new();
        let mut as_of = None;
        for member in &members {
            match self
                .client
                .aeo_number_with_names(member, number, &self.query_options)
                .keep_json()
                .await
            {
                Err(ClientError::Problem(it)) if it.code == "unknown-authorization" => {}
                response => {
                    let response = response?;
                    let authorization = &response.authorization.public.authorization;
                    schedules
                        .push(Schedule::read(self.client, authorization, &response.as_of).await?);
                    matches.push(response.part("authorization", |it| it.authorization.clone()));
                    as_of = Some(response.as_of);
                }
            }
        }
        match &as_of {
            _ if self.json => {
                output::json(
                    &serde_json::json!({ "authorizations": matches, "schedules": schedules, "as_of": as_of }),
                );
            }
            None => output::line(format_args!(
                "No matching authorization has the number {number}. To search by name or \
                 identifier, run: precinto aeo find TEXT"
            )),
            Some(as_of) => {
                output::table(&authorization_table(matches.iter(), |_| false));
                schedules.iter().for_each(Schedule::print);
                print_as_known(as_of);
                print_withholdings(&matches.decode::<Vec<additions::Authorization>>()?);
                print_former_members(
                    self.client,
                    matches.iter().map(|it| &it.public.authorization.member).collect(),
                )
                .await?;
            }
        }
        if let ([only], Some(as_of)) = (&matches[..], &as_of) {
            let member = &only.public.authorization.member;
            self.proof
                .write_answer(self.client, ProofOf::Authorization { member, number }, as_of)
                .await?;
        } else if self.proof.proof.is_some() {
            let message = format!("a proof needs exactly one authorization, not {}", matches.len());
            let hint = "check the number, and specify the issuer with --member";
            return Err(Failure::usage("invalid-argument", message, hint).into());
        }
        Ok(matches.iter().any(|it| it.public.in_force))
    }
}

fn authorizations(response: &DetailedFound) -> impl Iterator<Item = &Detailed> {
    response.operators.iter().flat_map(|it| &it.authorizations)
}

/// Tells the user that the identifier belongs to a branch, and that the result describes its head
/// office. Prints nothing with `--json`.
fn print_head_office_note(head_office: Option<&str>, json: bool) {
    if !json && let Some(head_office) = head_office {
        output::line(format_args!(
            "The identifier is that of a branch, for which its head office {head_office} decides. \
             A head office covers no branch in a site's role, such as warehouse-keeper, or in the branch's own roles"
        ));
    }
}

/// Returns the operator's name for a table, or a dash if the name is unavailable.
pub fn name_or_dash(details: Option<&OperatorDetails>) -> String {
    details.map_or("-", |it| &it.name).to_owned()
}

fn print_operators(
    response: &DetailedFound,
    extra_fields: &additions::FoundOperators,
    schedules: &[Schedule],
) {
    let DetailedFound { scheme, identifier, .. } = response;
    if extra_fields.matched.as_deref() == Some("ambiguous") {
        output::line(format_args!(
            "{scheme} {identifier} fits several operators; to list them, run: precinto aeo check --entry \"{scheme} {identifier}\""
        ));
    } else if authorizations(response).next().is_none() {
        output::line(format_args!("{scheme} {identifier} has no authorization from any member"));
        output::line(format_args!(
            "Other schemes and authorization numbers were not searched; to search them, run: precinto aeo find TEXT"
        ));
    } else {
        output::table(&authorization_table(authorizations(response), |_| false));
        schedules.iter().for_each(Schedule::print);
    }
    for operator in &response.operators {
        for via in &operator.via {
            let member = &via.member;
            let mode = &via.mode;
            let tag = short(&operator.operator);
            output::line(format_args!(
                "Operator {tag} was found through an alias declared by {member} ({mode})"
            ));
        }
    }
    print_as_known(&response.as_of);
}

fn print_withholdings(authorizations: &[additions::Authorization]) {
    for authorization in authorizations {
        let number = output::plain(&authorization.number);
        for description in authorization.withheld_by.iter().map(withholding::describe) {
            output::line(format_args!("{number}: {description}"));
        }
    }
}

/// Returns a table of authorizations. `is_withheld` takes a row's index, and returns whether to
/// mark the row as withheld.
pub fn authorization_table<'a>(
    rows: impl Iterator<Item = &'a Detailed>,
    is_withheld: impl Fn(usize) -> bool,
) -> Table {
    let headings = [
        "ISSUED BY",
        "AUTHORIZATION NO.",
        "NAME",
        "OPERATOR",
        "TYPES",
        "ROLES",
        "STATUS",
        "SINCE (UTC)",
        "FROM (UTC)",
        "UNTIL (UTC)",
    ];
    let mut table = Table::new(headings);
    for (index, Detailed { public: standing, details }) in rows.enumerate() {
        let authorization = &standing.authorization;
        let terms = &authorization.terms;
        let operator = terms.identifier.as_ref().map_or_else(
            || short(&authorization.operator).to_owned(),
            |identifier| format!("{} {}", identifier.scheme, identifier.value),
        );
        table.row([
            authorization.member.clone(),
            authorization.number.clone(),
            name_or_dash(details.as_ref()),
            operator,
            terms.types.join("+"),
            terms.roles.join("+"),
            withholding::marked_status(&standing.standing, is_withheld(index)),
            output::status_since(&standing.standing, standing.since_ms),
            authorization.valid_from.clone(),
            terms.valid_until.clone().unwrap_or_else(|| "-".to_owned()),
        ]);
    }
    table
}

/// Prints the ledger state that a response reflects. Also prints the effective and recorded times,
/// if either differs from the ledger's current time.
pub fn print_as_known(as_of: &AsKnown) {
    let now_ms = as_of.state.time_ms;
    if as_of.effective_ms != now_ms || as_of.known_ms != now_ms {
        let effective = output::time(as_of.effective_ms);
        let known = output::time(as_of.known_ms);
        output::line(format_args!(
            "Status at {effective} UTC, according to data recorded by {known} UTC"
        ));
    }
    print_as_of(&as_of.state);
}

/// The arguments of `aeo history`.
#[derive(Debug, Args)]
pub struct History {
    #[command(flatten)]
    operator: Operator,
    /// Only changes that this member recorded
    #[arg(long)]
    member: Option<String>,
    /// Only the authorization with this number
    #[arg(long)]
    number: Option<String>,
    /// Only changes recorded up to this time: a date (end of that day in UTC) or a time
    #[arg(long, value_name = "TIME")]
    known: Option<String>,
}

impl History {
    /// Shows every recorded change of the operator's authorizations.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        if self.member.is_some() {
            // This request only validates `--member`: the node refuses an unknown member, but
            // accepts a former one.
            let filter = ListFilter { member: self.member.clone(), ..ListFilter::default() };
            client.aeo_list(&filter, None, Some(1)).await?;
        }
        let Operator { scheme, identifier } = &self.operator;
        let response = client.aeo_find(scheme.name(), identifier, Consistency::Local).await?;
        let mut entries = Received::empty_list();
        let mut versions = Vec::new();
        let number_filter = self.number.as_deref().map(normalized_number);
        for standing in response.authorizations() {
            let member = &standing.authorization.member;
            let number = &standing.authorization.number;
            let accepts =
                |filter: &Option<String>, value| filter.as_ref().is_none_or(|it| it == value);
            if accepts(&self.member, member) && accepts(&number_filter, number) {
                self.add_entries(client, member, number, &mut entries).await?;
                let request =
                    client.aeo_versions(member, number, self.known.as_deref(), Consistency::Local);
                versions.extend(request.await?.versions);
                // Entries and versions are paired by position. Drop any version that was recorded
                // after the entries were read.
                versions.truncate(entries.len());
            }
        }
        if json {
            output::json(
                &serde_json::json!({ "entries": entries, "versions": versions, "as_of": response.as_of.state }),
            );
        } else if entries.is_empty() {
            let default_options = Asked::default();
            let response = client
                .aeo_find_with_names(scheme.name(), identifier, &default_options)
                .keep_json()
                .await?;
            print_operators(&response, &response.decode::<additions::FoundOperators>()?, &[]);
        } else {
            print_history(&entries, &versions);
            print_former_members(client, entries.iter().map(|it| &it.member).collect()).await?;
            print_as_of(&response.as_of.state);
        }
        Ok(())
    }

    async fn add_entries(
        &self,
        client: &Client,
        member: &str,
        number: &str,
        entries: &mut Received<Vec<HistoryEntry>>,
    ) -> anyhow::Result<()> {
        let mut from = 0;
        loop {
            let page =
                client.aeo_history(member, number, from, self.known.as_deref()).keep_json().await?;
            if page.entries.is_empty() {
                return Ok(());
            }
            from = entries.append_page(page, "entries", |it| &mut it.entries).next;
        }
    }
}

fn print_history(entries: &[HistoryEntry], versions: &[AuthorizationVersion]) {
    let mut table = Table::new([
        "RECORDED (UTC)",
        "ISSUED BY",
        "AUTHORIZATION NO.",
        "VERSION",
        "ACTION",
        "REASON",
        "REFERENCE",
        "EFFECTIVE (UTC)",
        "APPROVERS",
        "HEIGHT",
        "TRANSACTION",
    ]);
    for (entry, version) in entries.iter().zip(versions) {
        let transition = &entry.transition;
        table.row([
            output::time(entry.recorded_ms),
            entry.member.clone(),
            transition.authorization.number.clone(),
            version.version.to_string(),
            match version.phase.parse() {
                Ok(Phase::Applied | Phase::Cancellation) => describe_version(version),
                _ => format!("{} ({})", describe_version(version), version.phase),
            },
            transition.class.clone().unwrap_or_default(),
            transition.reference.clone(),
            output::time(transition.effective_ms),
            if transition.proposed_by.is_some() { "2" } else { "1" }.to_owned(),
            entry.recorded_height.to_string(),
            entry.transaction.to_string(),
        ]);
    }
    output::table(&table);
}

/// The arguments of `aeo benefit`.
#[derive(Debug, Args)]
pub struct Benefit {
    /// Id of the mutual recognition arrangement
    mra: String,
    /// Member that authorized the operator
    partner: String,
    #[command(flatten)]
    operator: Operator,
    /// Role of the operator in this consignment
    #[arg(long, value_parser = EnumParser(SupplyChainRole::ALL, SupplyChainRole::name))]
    role: SupplyChainRole,
    /// Authorization type that the benefit requires
    #[arg(long = "type", value_parser = EnumParser(AeoType::ALL, AeoType::name))]
    aeo_type: AeoType,
    /// Member that would grant the benefit; default: the target node's member
    #[arg(long)]
    member: Option<String>,
    /// Check eligibility at this effective time: a date (end of that day in UTC) or a time such as
    /// 2026-11-22T10:00:00Z; default: now
    #[arg(long = "effective", alias = "date", value_name = "TIME")]
    date: Option<String>,
    /// Use only data recorded up to this time: a date (end of that day in UTC) or a time; default:
    /// now
    #[arg(long, value_name = "TIME")]
    known: Option<String>,
    /// Check with a quorum first, so that the result includes everything committed before the query
    #[arg(long)]
    linearizable: bool,
    #[command(flatten)]
    proof: ProofArgs,
    /// Exit with code 5 if the operator is not eligible
    #[arg(long)]
    check: bool,
}

impl Benefit {
    /// Checks whether the operator is eligible for the benefit, and prints the reason.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        for member in [Some(&self.partner), self.member.as_ref()].into_iter().flatten() {
            ensure_known_member(client, member).await?;
        }
        let mut query = BenefitQuestion {
            mra: self.mra,
            partner: self.partner,
            member: self.member,
            scheme: self.operator.scheme.to_string(),
            identifier: self.operator.identifier,
            role: self.role.to_string(),
            aeo_type: self.aeo_type.to_string(),
            date: self.date,
            known: self.known,
            consistency: consistency(self.linearizable),
        };
        let response = client.aeo_benefit(&query).keep_json().await?;
        let extra_fields: additions::Benefit = response.decode()?;
        if json {
            output::json(&response);
        } else {
            output::line(format_args!("{} [{}]", response.explanation, response.reason));
            if let Some(since_ms) = response.since_ms {
                output::line(format_args!("Since {} UTC", output::time(since_ms)));
            }
            if let Some(description) = extra_fields.withheld.as_ref().map(withholding::describe) {
                output::line(format_args!("{description}"));
            }
            if !extra_fields.suspended_or_revoked.is_empty() {
                let lost = super::check::describe_statuses(&extra_fields.suspended_or_revoked);
                output::line(format_args!("BUT {lost}"));
            }
            if let Some(standing) = &response.authorization {
                Schedule::read(client, &standing.authorization, &response.as_of).await?.print();
            }
            print_as_known(&response.as_of);
        }
        print_head_office_note(extra_fields.head_office.as_deref(), json);
        // Clear the times that the user specified. `write_answer` takes both times from the
        // response instead, so that the proof matches the printed result.
        query.date = None;
        query.known = None;
        self.proof.write_answer(client, ProofOf::Benefit(&query), &response.as_of).await?;
        let is_eligible = response.due;
        crate::cut_off::check_outcome(self.check, is_eligible)
    }
}
