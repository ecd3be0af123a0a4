//! `precinto agreement`: the agreements under which members share records.

use clap::{Args, Subcommand};
use precinto_client::{
    Client, Request,
    types::{Agreement, Grant, NewAgreement, Party, Share, SharingTerms, TransactionAnswer},
};
use precinto_protocol::{
    aeo::{AeoType, SupplyChainRole},
    agreements::{Onward, Purpose},
    commitment::RecordType,
    records::Category,
};
use precinto_records::{FILEABLE_TYPES, Schema};
use precinto_wire::{additions, agreements::TermChange};

use super::{aeo::args::to_names, tx};
use crate::{
    TRANSACTION_TIMEOUT,
    exit::Failure,
    members::{ensure_known_member, ensure_present_member},
    named::EnumParser,
    output::{
        self, Table,
        received::{Receive, Received},
    },
    target::Target,
};

/// The subcommands of `precinto agreement`. Changes need the role `supervisor`.
#[derive(Debug, Subcommand)]
pub enum AgreementCommand {
    /// Propose an agreement; proposing also signs it for your member
    Propose(Box<Propose>),
    /// Sign an agreement; the parties that have signed start to share records
    Sign {
        /// Id of the agreement
        id: String,
    },
    /// Suspend an agreement for your member, which immediately stops sending and receiving records
    /// under that agreement
    Suspend {
        /// Id of the agreement
        id: String,
    },
    /// Resume an agreement that your member suspended
    Resume {
        /// Id of the agreement
        id: String,
    },
    /// Leave an agreement permanently
    Leave {
        /// Id of the agreement
        id: String,
    },
    /// Show an agreement
    Show {
        /// Id of the agreement
        id: String,
    },
    /// List all agreements
    List,
    /// Show which of an owner's records a member may receive now, or why the member may not receive
    /// them
    Check {
        /// Member that owns the records
        owner: String,
        /// Member that would receive the records; default: your own member
        receiver: Option<String>,
    },
}

const NO_RECORDS: &str = "no records";

/// Terms of an agreement. They never change; a new agreement can replace an old one.
#[derive(Debug, Args)]
pub struct Propose {
    /// Id for the new agreement: lower-case letters, digits and hyphens
    id: String,
    /// Member id of a party; repeat for each of the two or more parties, including your own member
    #[arg(long = "party", required = true, value_name = "MEMBER")]
    parties: Vec<String>,
    /// Record type that each party shares with the others; may be repeated
    #[arg(long = "share", required_unless_present = "no_records", value_name = "TYPE", value_parser = EnumParser(&FILEABLE_TYPES, RecordType::name))]
    shared: Vec<RecordType>,
    /// Share no records: the parties approve only the text whose hash is in --text, such as the
    /// plan of a federated training run
    #[arg(long, requires = "text", conflicts_with_all = ["shared", "withhold", "keep"])]
    no_records: bool,
    /// Field to withhold, including all nested fields, as a JSON pointer such as /author or
    /// /lines/*/value; may be repeated
    #[arg(long, value_name = "POINTER")]
    withhold: Vec<String>,
    /// Also share the photos of control results; without this option, the agreement does not share
    /// them
    #[arg(long)]
    photos: bool,
    /// Also share the fields that this schema adds: control-result/3 or reference-data/4, for
    /// vehicles, vessels, seal numbers, transport documents and named firms; may be repeated. Every
    /// party needs release 0.7 or newer to sign
    #[arg(long = "schema", value_name = "NAME")]
    schemas: Vec<String>,
    /// Share only control results for goods in this HS chapter; may be repeated
    #[arg(long = "chapter", value_name = "NUMBER")]
    chapters: Vec<u8>,
    /// Share only results and images with an irregularity of this category; may be repeated
    #[arg(long = "category", value_parser = EnumParser(Category::ALL, Category::name))]
    categories: Vec<Category>,
    /// Share only the details of operators with an authorization of one of these types, separated
    /// by +
    #[arg(long, value_delimiter = '+', value_parser = EnumParser(AeoType::ALL, AeoType::name))]
    types: Vec<AeoType>,
    /// Share only the details of operators with an authorization for one of these roles, separated
    /// by +
    #[arg(long, value_delimiter = '+', value_parser = EnumParser(SupplyChainRole::ALL, SupplyChainRole::name))]
    roles: Vec<SupplyChainRole>,
    /// Purpose for which the records may be used; may be repeated
    #[arg(long = "purpose", required = true, value_parser = EnumParser(Purpose::ALL, Purpose::name))]
    purposes: Vec<Purpose>,
    /// First day (UTC) in force, YYYY-MM-DD
    #[arg(long, value_name = "DATE")]
    from: String,
    /// Last day (UTC) in force, YYYY-MM-DD; default: no end date
    #[arg(long, value_name = "DATE")]
    until: Option<String>,
    /// Retention period in days, counted from the time at which the ledger recorded a record; the
    /// receiver then erases the record
    #[arg(long, value_name = "DAYS")]
    keep: Option<u32>,
    /// SHA-256 of the legal text: 64 hexadecimal characters
    #[arg(long, value_name = "HASH")]
    text: Option<String>,
    /// Id of the agreement that the new agreement replaces
    #[arg(long, value_name = "ID")]
    replaces: Option<String>,
    /// Rule for onward transfer of records by a receiver; default: no onward transfer
    #[arg(long, value_name = "RULE", value_parser = EnumParser(Onward::ALL, Onward::name))]
    onward: Option<Onward>,
    /// Require four-eyes approval from each party: one supervisor signs the agreement
    /// provisionally, and another confirms the signature within seven days
    #[arg(long)]
    two_persons: bool,
}

/// Runs an `agreement` subcommand.
pub async fn run(command: AgreementCommand, target: &Target, json: bool) -> anyhow::Result<()> {
    let client = target.client()?;
    let (id, change) = match command {
        AgreementCommand::Propose(propose) => return propose.run(&client, json).await,
        AgreementCommand::Sign { id } => return sign(&client, &id, json).await,
        AgreementCommand::Suspend { id } => (id, "suspend"),
        AgreementCommand::Resume { id } => (id, "resume"),
        AgreementCommand::Leave { id } => (id, "leave"),
        AgreementCommand::Show { id } => return show(&client, &id, json).await,
        AgreementCommand::List => return list(&client, json).await,
        AgreementCommand::Check { owner, receiver } => {
            ensure_known_member(&client, &owner).await?;
            return check(&client, &owner, receiver.as_deref(), json).await;
        }
    };
    let outcome =
        client.change_agreement(&id, change, Some(TRANSACTION_TIMEOUT)).keep_json().await?;
    report_change(&client, &id, &outcome, json).await
}

/// Returns the query parameters that wait for a transaction's outcome.
pub(super) fn wait_parameters() -> Vec<(&'static str, String)> {
    vec![("wait", "committed".into()), ("timeout_ms", TRANSACTION_TIMEOUT.as_millis().to_string())]
}

/// Signs an agreement together with its annex, if it has one.
async fn sign(client: &Client, id: &str, json: bool) -> anyhow::Result<()> {
    // Read the newest state, because the partner may have proposed the agreement a moment ago. If
    // the read fails, the response to the signature reports the cause.
    let newest = [("consistency", "linearizable")];
    let path = ["v1", "agreements", id];
    let agreement = client.call::<(), additions::Agreement>(Request::Get, &path, &newest).await;
    let mut query = wait_parameters();
    query.extend(agreement.ok().and_then(|it| it.annex).map(|it| ("annex", it)));
    let path = ["v1", "agreements", id, "sign"];
    let outcome = client.call(Request::Signed(&()), &path, &query).keep_json().await?;
    report_change(client, id, &outcome, json).await
}

impl Propose {
    async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        self.check_filters()?;
        for party in &self.parties {
            ensure_present_member(client, party).await?;
        }
        let id = self.id.clone();
        let shares_photos = self.photos;
        let schemas = self.schemas.clone();
        // Add `photos` and `schemas` directly to the JSON, because a new field in the Rust client's
        // type would be a breaking change.
        let mut body = serde_json::to_value(self.into_agreement())?;
        if !schemas.is_empty() {
            body["terms"]["schemas"] = schemas.into();
        }
        for share in body["terms"]["shares"].as_array_mut().into_iter().flatten() {
            if shares_photos && share["type"] == RecordType::ControlResult.name() {
                share["photos"] = true.into();
            }
        }
        let wait = wait_parameters();
        let outcome =
            client.call(Request::Signed(&body), &["v1", "agreements"], &wait).keep_json().await?;
        report_change(client, &id, &outcome, json).await
    }

    /// Refuses a filter option that applies to none of the shared record types. The agreement would
    /// otherwise share more records than the user intended.
    fn check_filters(&self) -> Result<(), Failure> {
        use RecordType::{Aeo, ControlResult, ReferenceData};
        let filters: [(_, _, &[RecordType]); 5] = [
            ("--photos", usize::from(self.photos), &[ControlResult]),
            ("--chapter", self.chapters.len(), &[ControlResult]),
            ("--category", self.categories.len(), &[ControlResult, ReferenceData]),
            ("--types", self.types.len(), &[Aeo]),
            ("--roles", self.roles.len(), &[Aeo]),
        ];
        for (option, value_count, applicable_types) in filters {
            if value_count > 0 && !applicable_types.iter().any(|it| self.shared.contains(it)) {
                let hint = format!(
                    "this option applies only to --share {}",
                    to_names(applicable_types).join(" or ")
                );
                return Err(Failure::usage(
                    "idle-limit",
                    format!("{option} does not apply to any of the shared record types"),
                    hint,
                ));
            }
        }
        Ok(())
    }

    fn into_agreement(self) -> NewAgreement {
        // Each filter is set only for the record types to which it applies.
        let only_if =
            |applies: bool, filter: Vec<String>| if applies { filter } else { Vec::new() };
        let is_aeo = |it: &RecordType| *it == RecordType::Aeo;
        let share = |record_type: &RecordType| Share {
            record_type: record_type.to_string(),
            withheld: withheld_fields_for(&self.withhold, &self.shared, *record_type),
            chapters: match record_type {
                RecordType::ControlResult => self.chapters.clone(),
                _ => Vec::new(),
            },
            categories: match record_type {
                RecordType::ControlResult | RecordType::ReferenceData => to_names(&self.categories),
                _ => Vec::new(),
            },
            aeo_types: only_if(is_aeo(record_type), to_names(&self.types)),
            aeo_roles: only_if(is_aeo(record_type), to_names(&self.roles)),
        };
        let shares = self.shared.iter().map(share).collect();
        NewAgreement {
            id: self.id,
            parties: self.parties,
            terms: SharingTerms {
                shares,
                purposes: to_names(&self.purposes),
                valid_from: self.from,
                valid_until: self.until,
                text: self.text,
                keep_days: self.keep,
                replaces: self.replaces,
                onward: self.onward.map(|it| it.to_string()),
                two_persons: self.two_persons,
            },
        }
    }
}

/// Selects the `fields` that exist in the record type `target_type`. Fields that exist in none of
/// the `shared` types are selected too, so that the node refuses them.
fn withheld_fields_for(
    fields: &[String],
    shared: &[RecordType],
    target_type: RecordType,
) -> Vec<String> {
    let has_field =
        |record_type: RecordType, field: &str| Schema::newest(record_type).has_field(field);
    let is_in_any_shared_type = |field: &str| shared.iter().any(|it| has_field(*it, field));
    fields
        .iter()
        .filter(|it| has_field(target_type, it) || !is_in_any_shared_type(it))
        .cloned()
        .collect()
}

/// Reports the result of a change: the transaction as JSON, or the updated agreement as text.
async fn report_change(
    client: &Client,
    id: &str,
    outcome: &Received<TransactionAnswer>,
    json: bool,
) -> anyhow::Result<()> {
    if json {
        return tx::report(outcome, json);
    }
    tx::check_final(outcome)?;
    show(client, id, false).await
}

async fn show(client: &Client, id: &str, json: bool) -> anyhow::Result<()> {
    let agreement = client.agreement(id).keep_json().await?;
    if json {
        output::json(&agreement);
        return Ok(());
    }
    let extra_fields: additions::Agreement = agreement.decode()?;
    let Agreement { id, terms, parties } = agreement.value;
    let mut table = Table::new(["AGREEMENT", &id]);
    let mut row = |name: &str, value: String| table.row([name.to_owned(), value]);
    for (share, extra_share_fields) in terms.shares.iter().zip(&extra_fields.terms.shares) {
        let unlisted = extra_fields.also_withheld.get(&share.record_type);
        row("shared", describe_share(share, extra_share_fields, unlisted.map_or(&[], |it| it)));
    }
    if !extra_fields.terms.schemas.is_empty() {
        row("annex", format!("accepts the fields of {}", extra_fields.terms.schemas.join(", ")));
    }
    for clause in &extra_fields.unknown_clauses {
        row("unknown clause", format!("{clause}: upgrade this node before you sign"));
    }
    if terms.shares.is_empty() {
        row("shared", NO_RECORDS.into());
    }
    row("purposes", terms.purposes.join(", "));
    match extra_fields.permits_flags {
        Some(true) => row("flags", "serious findings flag the partner's declarations".into()),
        Some(false) => {
            row("flags", "none: they need the purpose mutual-recognition or joint-operation".into())
        }
        None => {}
    }
    row("onward transfer", terms.onward.unwrap_or_else(|| "not allowed".into()));
    row("from", terms.valid_from);
    row("until", terms.valid_until.unwrap_or_else(|| "-".into()));
    if let Some(days) = terms.keep_days {
        row("retention", format!("{days} days"));
    }
    if let Some(text) = terms.text {
        row("legal text", text);
    }
    if let Some(replaced) = terms.replaces {
        row("replaces", replaced);
        for change in extra_fields.changes.iter().flatten() {
            row(&format!("  {}", change.effect), describe_change(change));
        }
    }
    if terms.two_persons {
        row("approval", "four-eyes approval by each party".into());
    }
    row("status", describe_status(&extra_fields).into());
    for party in &parties {
        row(&format!("party {}", party.member), party_status(party));
    }
    output::table(&table);
    for (other, fields) in &extra_fields.shared_elsewhere {
        output::notice(format_args!(
            "warning: the agreement withholds {}, but partners still receive that under the agreement {other}",
            output::plain(&fields.join(" "))
        ));
    }
    if !extra_fields.shown_by_photos.is_empty() {
        output::notice(format_args!(
            "warning: the agreement withholds {}, but the metadata of a shared photo may show the \
             position, the time and the officer. This applies to photos from before release 0.7, \
             and to photos that were not added in the explorer",
            extra_fields.shown_by_photos.join(" ")
        ));
    }
    Ok(())
}

/// Describes the agreement's overall status, as the node reports it.
fn describe_status(agreement: &additions::Agreement) -> &str {
    match agreement.among_all.as_deref().unwrap_or("-") {
        "in-force" => "in force",
        "not-signed" => "not signed by all",
        "not-yet-valid" => "not yet valid",
        "agreement-suspended" => "suspended by a party",
        "agreement-ended" => "expired, replaced, or left by a party",
        other => other,
    }
}

/// Describes a party's status in an agreement.
fn party_status(party: &Party) -> String {
    match party {
        Party { left_ms: Some(time_ms), .. } => format!("left {} UTC", output::time(*time_ms)),
        Party { suspended_ms: Some(time_ms), .. } => {
            format!("suspended since {} UTC", output::time(*time_ms))
        }
        Party { signed_ms: Some(time_ms), .. } => format!("signed {} UTC", output::time(*time_ms)),
        Party { initialled_ms: Some(time_ms), .. } => {
            format!(
                "initialled {} UTC; another supervisor must sign within seven days",
                output::time(*time_ms)
            )
        }
        _ => "has not signed".into(),
    }
}

fn describe_change(change: &TermChange) -> String {
    let TermChange { term, record_type, values, staying, except, before, after, .. } = change;
    let mut text = term.replace('_', " ");
    text.extend(record_type.as_ref().map(|it| format!(" of {it}")));
    if change.effect == "changes" {
        let [before, after] = [before, after].map(|it| it.as_deref().unwrap_or("not set"));
        return format!("{text}: from {before} to {after}");
    }
    text += if *except { ": all except " } else { ": " };
    text += &values.join(" ");
    text.extend((!staying.is_empty()).then(|| format!(", still without {}", staying.join(" "))));
    if change.effect == "omits" {
        text += ". Only leaving the replaced agreement ends the sharing with them";
    }
    text
}

/// Describes the terms for one record type. `extra_fields` holds the response fields that newer
/// releases add to `share`, and `unlisted` the withheld fields that `share` does not list.
fn describe_share(share: &Share, extra_fields: &additions::Share, unlisted: &[String]) -> String {
    let mut text = share.record_type.clone();
    if !share.chapters.is_empty() {
        let chapters: Vec<String> = share.chapters.iter().map(|it| format!("{it:02}")).collect();
        text += &format!(", in HS chapter {}", chapters.join(" or "));
    }
    if !share.categories.is_empty() {
        text += &format!(", with category {}", share.categories.join(" or "));
    }
    if !share.aeo_types.is_empty() {
        text += &format!(", with authorization type {}", share.aeo_types.join(" or "));
    }
    if !share.aeo_roles.is_empty() {
        text += &format!(", with role {}", share.aeo_roles.join(" or "));
    }
    if extra_fields.photos {
        text += ", with photos";
    }
    let withheld = [&share.withheld, unlisted].concat();
    if !withheld.is_empty() {
        text += &format!(", without {}", withheld.join(" "));
    }
    text
}

async fn list(client: &Client, json: bool) -> anyhow::Result<()> {
    let response = client.agreements().keep_json().await?;
    if json {
        output::json(&response);
        return Ok(());
    }
    let mut table =
        Table::new(["AGREEMENT", "SHARED", "FROM (UTC)", "UNTIL (UTC)", "PARTIES", "STATUS"]);
    let extra_fields: additions::Agreements = response.decode()?;
    let agreements = response.value.agreements.into_iter().zip(&extra_fields.agreements);
    for (Agreement { id, terms, parties }, extra_fields) in agreements {
        let describe_party = |party: &Party| match party {
            Party { left_ms: Some(_), .. } => format!("{} (left)", party.member),
            Party { suspended_ms: Some(_), .. } => format!("{} (suspended)", party.member),
            Party { signed_ms: None, .. } => format!("{} (not signed)", party.member),
            _ => party.member.clone(),
        };
        let types: Vec<&str> = terms.shares.iter().map(|it| it.record_type.as_str()).collect();
        table.row([
            id,
            if types.is_empty() { NO_RECORDS.into() } else { types.join("+") },
            terms.valid_from,
            terms.valid_until.unwrap_or_else(|| "-".into()),
            parties.iter().map(describe_party).collect::<Vec<_>>().join(", "),
            describe_status(extra_fields).into(),
        ]);
    }
    output::table(&table);
    Ok(())
}

async fn check(
    client: &Client,
    owner: &str,
    receiver: Option<&str>,
    json: bool,
) -> anyhow::Result<()> {
    let response = client.grants(owner, receiver).keep_json().await?;
    if json {
        output::json(&response);
        return Ok(());
    }
    let mut table = Table::new(["RECORDS", "SHARED", "AGREEMENT"]);
    let extra_fields: additions::Grants = response.decode()?;
    let grants = response.value.grants.into_iter().zip(extra_fields.grants);
    for (Grant { record_type, reason, agreement, share }, extra_fields) in grants {
        let extra_share_fields = extra_fields.share.unwrap_or_default();
        let describe = |it| describe_share(&it, &extra_share_fields, &extra_fields.also_withheld);
        let records = share.map_or(record_type, describe);
        let verdict = if reason == "granted" { "yes".into() } else { format!("no: {reason}") };
        let mut agreement = agreement.unwrap_or_else(|| "-".into());
        if !extra_fields.supplemented_by.is_empty() {
            let ids = extra_fields.supplemented_by.join(", ");
            agreement += &format!("; further records or fields under {ids}");
        }
        table.row([records, verdict, agreement]);
    }
    output::table(&table);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_withheld_field_applies_to_the_record_types_that_have_it() {
        let types = [RecordType::ControlResult, RecordType::ReferenceData];
        let fields = ["/result", "/nonsense"].map(str::to_owned);
        assert_eq!(withheld_fields_for(&fields, &types, types[0]), fields);
        assert_eq!(withheld_fields_for(&fields, &types, types[1]), fields[1..]);
    }
}
