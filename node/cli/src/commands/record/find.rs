//! `record find`, and the display of a record. `record delays` shares the options in `Filter`.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
};

use clap::Args;
use futures::{StreamExt, TryStreamExt, stream};
use precinto_client::{
    Client, ClientError, Request,
    types::{Delay, KeptRecord, RecordsAnswer},
};
use precinto_protocol::{
    agreements::Purpose,
    commitment::RecordType,
    records::{Category, Finding},
};
use precinto_records::FILEABLE_TYPES;
use precinto_wire::{additions, results::ResultOutline};
use serde::Serialize;
use serde_json::{Value, value::RawValue};

use super::{outline, table::RecordTable};
use crate::{
    coverage::RequiredRecords,
    cut_off,
    named::EnumParser,
    output::{
        self, Table,
        received::{Receive, Received},
    },
};

/// Number of records per request; the API's maximum.
pub(super) const PAGE_SIZE: u32 = 100;

/// Options that select records. A record must match all specified filters.
#[derive(Debug, Args)]
pub(super) struct Filter {
    /// Type of the records
    #[arg(value_parser = EnumParser(&FILEABLE_TYPES, RecordType::name))]
    record_type: RecordType,
    /// Words to search for in descriptions and remarks. In control results, the words also match
    /// the names of countries, drugs, irregularities, methods of concealment and modes of
    /// transport. These names can be in English, Spanish, French or Portuguese
    text: Vec<String>,
    /// Only records of the member with this id; default: all records at your node, including those
    /// received from partners
    #[arg(long)]
    member: Option<String>,
    /// Only records with this reference (the administration's own reference)
    #[arg(long)]
    reference: Option<String>,
    /// Identifier of a consignment, such as "container CSQU3054383" (also mrn, ucr, parcel, plate,
    /// vessel, seal, transport-document), or of an operator, such as "eori NL555000111" or "name
    /// Acme S.A."; separate several operators' identifiers with commas
    #[arg(long, value_name = "KIND NUMBER")]
    identifier: Option<String>,
    /// Commodity code: 2, 4 or 6 digits
    #[arg(long, value_name = "CODE")]
    hs: Option<String>,
    /// Finding of the control
    #[arg(long, value_parser = EnumParser(Finding::ALL, Finding::name))]
    finding: Option<Finding>,
    /// Type of irregularity, such as drugs
    #[arg(long, value_name = "CODE")]
    irregularity: Option<String>,
    /// Category of irregularity
    #[arg(long, value_parser = EnumParser(Category::ALL, Category::name))]
    category: Option<Category>,
    /// A country anywhere on the route of a control result: a code such as PY, or a name
    #[arg(long)]
    country: Option<String>,
    /// Country of dispatch
    #[arg(long, value_name = "COUNTRY")]
    departure: Option<String>,
    /// Country of destination
    #[arg(long, value_name = "COUNTRY")]
    destination: Option<String>,
    /// A declared country of origin
    #[arg(long, value_name = "COUNTRY")]
    origin: Option<String>,
    /// Place of the control (UN/LOCODE), such as UYMVD
    #[arg(long, value_name = "CODE")]
    place: Option<String>,
    /// Mode of transport: a code of `record codes transport-modes`, or a name such as sea
    #[arg(long, value_name = "MODE")]
    transport_mode: Option<String>,
    /// A drug that was found: a code of `record codes drug-types`, or a name
    #[arg(long)]
    drug: Option<String>,
    /// A method of concealment: a code of `record codes concealment-methods`, or a name
    #[arg(long, value_name = "METHOD")]
    concealment: Option<String>,
    /// Id of the result that prompted the control
    #[arg(long, value_name = "ID")]
    prompted_by: Option<String>,
    /// Earliest date (UTC) or time of the control or image (not the time at which it was recorded)
    #[arg(long, value_name = "TIME")]
    from: Option<String>,
    /// Latest date (UTC) or time of the control or image
    #[arg(long, value_name = "TIME")]
    until: Option<String>,
}

/// Arguments of `record find`.
#[derive(Debug, Args)]
pub struct Find {
    #[command(flatten)]
    filter: Filter,
    /// Maximum number of records to list
    #[arg(long, default_value_t = 50)]
    limit: usize,
    /// Write all matching records as JSON Lines: each document with its record id, version and
    /// transaction
    #[arg(long, conflicts_with = "limit")]
    export: bool,
    /// Export your own records with all their fields to this .xlsx or .csv file, as a table that
    /// `record import` reads
    #[arg(long, short, value_name = "FILE", requires = "export", conflicts_with_all = ["receipts", "member", "limit"])]
    output: Option<PathBuf>,
    /// Include each record's receipt (COSE, in hexadecimal), which proves that its transaction is
    /// in the log
    #[arg(long, requires = "export")]
    receipts: bool,
    /// Only your own records, and partners' records that are shared for this purpose under an
    /// agreement in force
    #[arg(long, value_parser = EnumParser(Purpose::ALL, Purpose::name))]
    purpose: Option<Purpose>,
    /// Also list withdrawn records, which --finding, --irregularity, --category, --drug and
    /// --concealment omit by default
    #[arg(long, conflicts_with = "purpose")]
    withdrawn: bool,
    /// Deprecated: use the feed. Only records that changed since this date, time or resume point
    #[arg(long, value_name = "POINT", hide = crate::help::hides_deprecated())]
    changed_since: Option<String>,
    /// Export even if some partners' records have not arrived yet; by default the export waits for
    /// those records
    #[arg(long, requires = "export")]
    incomplete: bool,
}

/// The parameters of a record search. The CLI does not use the Rust client's `RecordFilter`,
/// because that struct lacks some filters, and adding fields to it would break compatibility.
#[derive(Clone)]
pub(super) struct Query {
    pub(super) record_type: &'static str,
    parameters: BTreeMap<&'static str, String>,
}

impl Query {
    fn set(&mut self, name: &'static str, value: Option<impl ToString>) {
        self.parameters.extend(value.map(|it| (name, it.to_string())));
    }

    /// Fetches up to `limit` matching records, starting at `cursor`.
    pub(super) async fn fetch_page(
        mut self,
        client: &Client,
        cursor: Option<String>,
        limit: u32,
    ) -> Result<RecordsAnswer, ClientError> {
        self.set("cursor", cursor);
        self.set("limit", Some(limit));
        client
            .call(Request::<()>::Get, &["v1", "records", self.record_type], &self.parameters)
            .await
    }
}

impl Filter {
    pub(super) fn into_query(self) -> Query {
        let texts = [
            ("member", self.member),
            ("reference", self.reference),
            ("identifier", self.identifier),
            ("hs", self.hs),
            ("finding", self.finding.map(|it| it.to_string())),
            ("irregularity", self.irregularity),
            ("category", self.category.map(|it| it.to_string())),
            ("country", self.country),
            ("departure", self.departure),
            ("destination", self.destination),
            ("origin", self.origin),
            ("place", self.place),
            ("transport_mode", self.transport_mode),
            ("drug", self.drug),
            ("concealment", self.concealment),
            ("prompted_by", self.prompted_by),
            ("text", Some(self.text.join(" ")).filter(|text| !text.is_empty())),
            ("from", self.from),
            ("until", self.until),
        ];
        let parameters = texts.into_iter().filter_map(|(name, text)| Some((name, text?))).collect();
        Query { record_type: self.record_type.name(), parameters }
    }
}

impl Find {
    /// Lists or exports the matching records.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let create = |file| RecordTable::create(file, self.filter.record_type);
        let mut export_table = self.output.map(create).transpose()?;
        let mut query = self.filter.into_query();
        let kind = query.record_type;
        if export_table.is_some() {
            // Export only the member's own records. Otherwise, importing the table again would
            // store partners' records as if they were this member's.
            query.set("member", Some(client.status().await?.member));
        }
        let limit = if self.export { usize::MAX } else { self.limit };
        let mut records = Received::<Vec<KeptRecord>>::empty_list();
        let mut has_reached_last_page = false;
        let mut count = 0;
        let mut excluded_count = 0;
        let mut resume_point = None;
        if self.export {
            let member = query.parameters.get("member").map(String::as_str);
            let required_records =
                RequiredRecords { record_type: kind, purpose: self.purpose, member };
            required_records.wait(client, self.incomplete).await?;
        }
        let is_incremental = self.changed_since.is_some();
        if is_incremental {
            output::notice(format_args!(
                "warning: These changes omit the end of an agreement or of a retention period. To keep a copy, \
                 follow the feed (docs/integrating/FEED.md). [changes-only]"
            ));
        }
        query.set("purpose", self.purpose);
        query.set("changed_since", self.changed_since);
        query.set("withdrawn", self.withdrawn.then_some(true));
        let request_page = |cursor: Option<String>, remaining: usize| {
            let client = client.clone();
            let query = query.clone();
            let page_size = PAGE_SIZE.min(u32::try_from(remaining).unwrap_or(PAGE_SIZE));
            tokio::spawn(cut_off::track_status(async move {
                query.fetch_page(&client, cursor, page_size).keep_json().await
            }))
        };
        let mut has_warned = false;
        let mut incomplete_owners = BTreeSet::new();
        let mut pending_request = Some(request_page(None, limit));
        while let Some(response) = pending_request.take() {
            let page = response.await??;
            let extra_fields: additions::RecordPage = page.decode()?;
            if extra_fields.unknown_identifiers && !std::mem::replace(&mut has_warned, true) {
                output::notice(format_args!(
                    "warning: This firm has an unpublished identifier that the node does not know. To find results \
                     that name only that identifier, search for it too. [unknown-identifiers]"
                ));
            }
            incomplete_owners.extend(extra_fields.incomplete);
            excluded_count += page.excluded;
            resume_point = resume_point.or(page.resume.clone());
            count += page.records.len();
            has_reached_last_page = page.next.is_none();
            if !has_reached_last_page && count < limit {
                // Request the next page now, so that the node reads it while this page is being
                // written.
                pending_request = Some(request_page(page.next.clone(), limit - count));
            }
            if !self.export {
                records.append_page(page, "records", |it| &mut it.records);
            } else if let Some(export_table) = &mut export_table {
                page.records.iter().try_for_each(|it| export_table.add(it))?;
            } else if !page.records.is_empty() {
                let rows = page.records.iter().map(|it| export_line(client, it, self.receipts));
                let rows: Vec<String> =
                    stream::iter(rows).buffered(MAX_CONCURRENT_REQUESTS).try_collect().await?;
                output::line(format_args!("{}", rows.join("\n")));
            }
        }
        if let Some(export_table) = export_table {
            count = export_table.finish(json)?;
        }
        if let Some(purpose) = self.purpose.filter(|_| excluded_count > 0) {
            output::notice(format_args!(
                "Left out {excluded_count} records that are not shared for {purpose}"
            ));
        }
        if self.export {
            output::notice(format_args!("{count} records"));
            if let Some(point) = resume_point.filter(|_| is_incremental) {
                output::notice(format_args!("For later changes: --changed-since {point}"));
            }
        } else if json {
            let mut result =
                serde_json::json!({ "records": records, "complete": has_reached_last_page });
            if !incomplete_owners.is_empty() {
                result["incomplete"] = serde_json::json!(incomplete_owners);
            }
            output::json(&result);
        } else {
            let extra_fields: Vec<additions::Record> = records.decode()?;
            output::table(&table(
                &records,
                &extra_fields,
                kind == RecordType::ControlResult.name(),
            ));
            let limit_hint =
                if has_reached_last_page { "" } else { "; increase --limit to see more" };
            let noun = if count == 1 { "record" } else { "records" };
            output::line(format_args!("{count} {noun}{limit_hint}"));
            cut_off::print_warning();
        }
        Ok(())
    }
}

/// Maximum number of concurrent requests about individual records.
pub(super) const MAX_CONCURRENT_REQUESTS: usize = 8;

/// A record as one line of JSON.
async fn export_line(
    client: &Client,
    record: &KeptRecord,
    with_receipt: bool,
) -> anyhow::Result<String> {
    #[derive(Serialize)]
    struct RecordLine<'a> {
        #[serde(flatten)]
        record: &'a KeptRecord,
        #[serde(skip_serializing_if = "Option::is_none")]
        receipt: Option<String>,
        /// The time since which the node has been cut off from its quorum, if it is. Other commands
        /// add this field with `cut_off::with_cut_off_column`, but that function would reformat the
        /// document's JSON.
        #[serde(skip_serializing_if = "Option::is_none")]
        node_cut_off_since: Option<String>,
    }
    let receipt = match with_receipt {
        true => Some(hex::encode(client.receipt(record.transaction.parse()?).await?)),
        false => None,
    };
    Ok(serde_json::to_string(&RecordLine {
        record,
        receipt,
        node_cut_off_since: cut_off::column_value(),
    })?)
}

fn table(
    records: &[KeptRecord],
    extra_fields: &[additions::Record],
    are_control_results: bool,
) -> Table {
    let mut headings = vec!["MEMBER", "RECORD", "REFERENCE", "VERSION", "SUMMARY"];
    headings.extend(["FOUND", "ROUTE"].into_iter().filter(|_| are_control_results));
    headings.extend(["RECORDED AT (UTC)", "REPORTING DELAY"]);
    let mut table = Table::new(headings);
    for (record, extra_fields) in records.iter().zip(extra_fields) {
        let has_no_agreement = record.sharing.as_ref().is_some_and(|it| it.agreements.is_empty());
        let withdrawn = record.withdrawn.as_ref().map(|it| format!("WITHDRAWN ({it}), was: "));
        // `replaces_held` is an older version that this node holds, and that the owner has since
        // corrected.
        let corrected =
            extra_fields.replaces_held.map(|it| format!("CORRECTED since version {it}, now: "));
        let mut cells = vec![
            record.member.clone(),
            record.id.clone(),
            extra_fields
                .reference
                .as_deref()
                .map_or_else(|| reference(record.record.as_deref()), output::plain),
            record.version.to_string(),
            withdrawn.or(corrected).unwrap_or_default()
                + &format_facts(&record.public.facts)
                + if has_no_agreement { " (no agreement in force)" } else { "" },
        ];
        if are_control_results {
            let document =
                record.record.as_ref().and_then(|it| serde_json::from_str::<Value>(it.get()).ok());
            let result = ResultOutline::from_document(&document.unwrap_or_default());
            cells.extend([
                outline::describe_irregularities(&result),
                outline::describe_route(&result),
            ]);
        }
        cells.push(output::time(record.recorded_ms));
        cells.push(
            record
                .delay
                .map_or_else(String::new, |it| output::duration(it.entry_ms + it.recording_ms)),
        );
        table.row(cells);
    }
    table
}

/// Returns the reference that the administration assigned to a document, or a placeholder if it is
/// not available.
pub(super) fn reference(document: Option<&RawValue>) -> String {
    let document = document.and_then(|it| serde_json::from_str::<Value>(it.get()).ok());
    let Some(document) = document else { return "(not at this node)".into() };
    let string_field = |name: &&str| document.get(name)?.as_str();
    ["reference", "number", "name"].iter().find_map(string_field).unwrap_or("(not shown)").into()
}

/// Formats the public facts that are strings or lists of strings, and omits the others.
fn format_facts(facts: &Value) -> String {
    let format_value = |value: &Value| match value {
        Value::String(text) => Some(text.clone()),
        Value::Array(list) if !list.is_empty() => {
            Some(list.iter().filter_map(Value::as_str).collect::<Vec<_>>().join("+"))
        }
        _ => None,
    };
    let values = facts.as_object().into_iter().flat_map(|facts| facts.values());
    values.filter_map(format_value).collect::<Vec<_>>().join(" ")
}

/// Prints a record as text.
pub(super) fn print(record: &KeptRecord, extra_fields: &additions::Record) {
    let state_suffix = super::documents::state_suffix(record, extra_fields);
    output::line(format_args!(
        "record      {}, version {}{state_suffix}",
        record.id, record.version
    ));
    output::line(format_args!("owner       {}", record.member));
    output::line(format_args!("recorded at {} UTC", output::time(record.recorded_ms)));
    if let Some(Delay { entry_ms, recording_ms }) = record.delay {
        let [entry, recording] = [entry_ms, recording_ms].map(output::duration);
        output::line(format_args!("delay       entered after {entry}; recorded {recording} later"));
    }
    output::line(format_args!("transaction {}", record.transaction));
    output::line(format_args!("commitment  {}", record.public.commitment));
    output::line(format_args!("public data {}", format_facts(&record.public.facts)));
    if let Some(approver) = &record.public.approved_by {
        output::line(format_args!("approved by {approver}"));
    }
    if !record.public.endorsed_by.is_empty() {
        output::line(format_args!("endorsed by {}", record.public.endorsed_by.join(", ")));
    }
    if let Some(sharing) = &record.sharing {
        let terms = match &sharing.agreements[..] {
            [] => "no agreement in force covers this copy".into(),
            ids if sharing.purposes.is_empty() => format!(
                "purposes that differ by field, under {}; see `precinto record find --purpose`",
                ids.join(", ")
            ),
            ids => format!("{}, under {}", sharing.purposes.join(", "), ids.join(", ")),
        };
        let until =
            sharing.keep_until_ms.map(|it| format!("; retained until {} UTC", output::time(it)));
        output::line(format_args!("shared for  {terms}{}", until.unwrap_or_default()));
    }
    match &record.record {
        Some(document) => output::line(format_args!("\n{}", document.get())),
        None if extra_fields.state.as_deref() == Some("expired") => {
            output::line(format_args!("\nThe retention period of the document has ended."));
        }
        None => output::line(format_args!("\nThis node does not have the document.")),
    }
    if let Some(version) = extra_fields.replaces_held {
        output::line(format_args!(
            "It holds version {version}, which the owner has corrected. To read that version, add --version {version}."
        ));
    }
    if !extra_fields.withheld.is_empty() {
        output::line(format_args!(
            "\nThe record's owner does not share these fields: {}",
            output::plain(&extra_fields.withheld.join(" "))
        ));
    } else if record.partial {
        output::line(format_args!("\nThe record's owner does not share the other fields."));
    }
}
