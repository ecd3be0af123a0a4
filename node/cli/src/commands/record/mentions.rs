//! `record mentions`: the answer to a person's request for access.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};

use anyhow::ensure;
use clap::{ArgGroup, Args};
use precinto_client::{
    Client, Request,
    types::{self, Mention},
};
use serde::Deserialize;
use serde_json::{Value, from_value, json};

use crate::{
    commands::exchange::RECOVERING,
    exit::Failure,
    output::{
        self, Table,
        progress::Progress,
        received::{Receive, Received},
        table_writer::{Destination, TableWriter, is_xlsx},
    },
};

/// Documents of one result. A query that matches more does not name one person.
const MAX_MENTIONS: usize = 20_000;

/// `record mentions`.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("subject").args(["text", "identifier"]).required(true).multiple(true))]
pub struct Mentions {
    /// Words of a name, an address or a number plate. A document matches if it has all of them, in
    /// any fields
    text: Vec<String>,
    /// Identifier of an operator, such as "duns 271828182"; separate several with commas. A
    /// document matches if it has any of them, with or without the words
    #[arg(long, value_name = "SCHEME NUMBER")]
    identifier: Option<String>,
    /// Do not add the firm with this identifier, which only has a similar name; separate several
    /// with commas
    #[arg(long, value_name = "SCHEME NUMBER")]
    exclude: Option<String>,
    /// Write the answer to this .xlsx or .csv file: your own documents, their holders and the
    /// reads, one fact in each row
    #[arg(long, short, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Add this partner's records to the answer, after the partner has consented; separate several
    /// with commas
    #[arg(long, value_name = "MEMBER", requires = "output")]
    include_owner: Option<String>,
    /// Add the reasons for which consignments were selected, and the grounds of withholdings, to
    /// the answer
    #[arg(long, requires = "output")]
    include_selection: bool,
}

impl Mentions {
    pub(super) async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        if let Some(file) = &self.output {
            let is_csv = file.extension().is_some_and(|it| it.eq_ignore_ascii_case("csv"));
            let message = format!("{} does not end in .xlsx or .csv", file.display());
            ensure!(
                is_csv || is_xlsx(file),
                Failure::usage("bad-file", message, "for JSON, pass --json instead")
            );
        }
        // Read first: a recovery that ends during the search must not hide a record or a holder.
        if client.exchange_report().await.is_ok_and(|it| it.recovery.is_some()) {
            output::notice(format_args!("{RECOVERING}"));
        }
        let text = Some(self.text.join(" ")).filter(|it| !it.is_empty());
        let mut found = Vec::new();
        let mut added = BTreeSet::<Vec<String>>::new();
        let mut mappings = Vec::<Value>::new();
        let mut columns = Vec::<String>::new();
        let mut ledger = Vec::<Value>::new();
        let mut damaged = 0;
        let mut cursor = None;
        let mut progress = Progress::new("Searching", None, !json);
        loop {
            let body = json!({
                "text": text, "identifier": self.identifier, "exclude": self.exclude, "cursor": cursor,
                "include_owners": self.include_owner, "include_selection": self.include_selection,
            });
            let page =
                client.call::<_, types::Mentions>(Request::Post(&body), &["v1", "mentions"], &());
            let Received { value: page, json: mut sent } = page.received().await?;
            progress.add(page.mentions.len());
            added.extend(from_value::<Vec<_>>(sent["added"].take())?);
            mappings.extend(from_value::<Vec<_>>(sent["mappings"].take())?);
            // A node before release 0.6 does not search the ledger.
            ledger.extend(from_value::<Option<Vec<_>>>(sent["ledger"].take())?.unwrap_or_default());
            if columns.is_empty() {
                columns = from_value(sent["columns"].take())?;
            }
            let with_json = |(at, value): (usize, Mention)| Received {
                value,
                json: sent["mentions"][at].take(),
            };
            found.extend(page.mentions.into_iter().enumerate().map(with_json));
            let message = format!("more than {MAX_MENTIONS} documents match");
            ensure!(
                found.len() <= MAX_MENTIONS,
                Failure::failed("too-many-items", message, "add further words of the name")
            );
            damaged += page.damaged;
            cursor = page.next;
            if cursor.is_none() {
                break;
            }
        }
        drop(progress);
        found.sort_by_cached_key(|it| {
            (it.record_type.clone(), it.member.clone(), it.id.clone(), it.version)
        });
        let parts = Vec::from_iter(found.iter().map(|it| &it.json).chain(&ledger));
        let rows = rows(&parts)?;
        if let Some(file) = self.output.as_ref().filter(|_| damaged == 0) {
            write(file, &columns, &rows)?;
            output::notice(format_args!(
                "Wrote {}. Remove other people's data before you send it",
                file.display()
            ));
            notify_left_out(&parts);
        }
        output::notice(format_args!(
            "The search omits the fields of partners' records that an agreement withholds"
        ));
        if json {
            output::json(
                &json!({ "mentions": found, "ledger": ledger, "added": added, "mappings": mappings, "damaged": damaged }),
            );
        } else {
            print(&found, &rows);
            print_ledger(Vec::deserialize(Value::Array(ledger))?);
            for it in &mappings {
                let name = &it["name"];
                let kind = &it["kind"];
                output::line(format_args!(
                    "The saved mapping {name} of the import {kind} matches too. Have an officer change or delete it on that import's page."
                ));
            }
            print_added(&added);
        }
        let message = format!(
            "the result may be incomplete, because {damaged} documents at this node are damaged"
        );
        ensure!(
            damaged == 0,
            Failure::failed(
                "vault-damaged",
                message,
                "the node's operator must run `precinto fsck`"
            )
        );
        Ok(())
    }
}

fn state(it: &Mention) -> String {
    match (&*it.state, &it.withdrawn) {
        ("withdrawn", Some(reason)) => format!("withdrawn ({reason})"),
        (state, Some(reason)) => format!("{state}; record withdrawn ({reason})"),
        (state, None) => state.into(),
    }
}

/// Returns the rows of the answer, each once.
fn rows(found: &[&Value]) -> serde_json::Result<Vec<Vec<String>>> {
    let mut rows = Vec::<Vec<String>>::new();
    let mut seen = BTreeSet::new();
    for it in found {
        rows.extend(from_value::<Vec<_>>(it["answer"]["rows"].clone())?);
    }
    rows.retain(|it| seen.insert(it.clone()));
    Ok(rows)
}

fn notify_left_out(found: &[&Value]) {
    let mut counts = BTreeMap::new();
    for it in found {
        let noun = if it["kind"].is_string() { "matches on the ledger" } else { "documents" };
        let owner = it["member"].as_str().unwrap_or_default();
        let answer = &it["answer"];
        let rules = answer["onward"].as_array().into_iter().flatten().filter_map(Value::as_str);
        let rule = Some(Vec::from_iter(rules).join(", ")).filter(|it| !it.is_empty());
        let what = match answer["left_out"].as_str() {
            Some("record") if it["kind"].is_string() => {
                format!("the ledger entries of {owner}. --include-owner {owner} adds them")
            }
            Some(_) if it["kind"].is_string() => {
                "the grounds of withholdings. --include-selection adds them".into()
            }
            Some("record") => format!(
                "the records of {owner} (onward transfer: {}). Consult {owner} before you add --include-owner {owner}",
                rule.as_deref().unwrap_or("not allowed")
            ),
            Some(_) => "the reasons for selection. --include-selection adds them".into(),
            None => continue,
        };
        *counts.entry((noun, what)).or_insert(0) += 1;
    }
    for ((noun, what), count) in counts {
        output::notice(format_args!("Left out, in {count} of the {noun}: {what}"));
    }
}

fn print(found: &[Received<Mention>], rows: &[Vec<String>]) {
    let mut documents =
        Table::new(["TYPE", "OWNER", "RECORD", "REFERENCE", "VERSION", "STATE", "FIELDS"]);
    for it in found {
        let reference =
            ["reference", "number", "name"].iter().find_map(|name| it.record[name].as_str());
        documents.row([
            it.record_type.clone(),
            it.member.clone(),
            it.id.clone(),
            reference.unwrap_or_default().into(),
            it.version.map(|it| it.to_string()).unwrap_or_default(),
            state(it),
            it.places.join(" "),
        ]);
    }
    let mut holders = Table::new(["RECORD", "", "HOLDERS AND READS"]);
    for row in rows {
        if let [_, _, record, _, state, _, item, value] = &row[..]
            && state.is_empty()
        {
            holders.row([record, item, value].map(String::clone));
        }
    }
    output::table(&documents);
    if !holders.is_empty() {
        output::line(format_args!(""));
        output::table(&holders);
    }
    output::line(format_args!(
        "{} {}",
        found.len(),
        if found.len() == 1 { "document" } else { "documents" }
    ));
}

/// One member's entries on a firm.
#[derive(Deserialize)]
struct LedgerMention {
    kind: String,
    member: String,
    issuer: String,
    number: String,
    entries: usize,
    recorded_ms: u64,
    erasable_grounds: bool,
    permanent_grounds: bool,
}

fn print_ledger(found: Vec<LedgerMention>) {
    if found.is_empty() {
        return;
    }
    output::line(format_args!(
        "\nThe ledger has these entries on the firms, which cannot be erased:"
    ));
    let mut table = Table::new(["KIND", "RECORDED BY", "AUTHORIZATION", "ENTRIES", "LAST (UTC)"]);
    for it in &found {
        let authorization = format!("{} of {}", it.number, it.issuer);
        let last = output::time(it.recorded_ms);
        table.row([
            it.kind.clone(),
            it.member.clone(),
            authorization,
            it.entries.to_string(),
            last,
        ]);
    }
    output::table(&table);
    for LedgerMention { member, number, .. } in found.iter().filter(|it| it.permanent_grounds) {
        output::line(format_args!(
            "The ledger also has grounds of {member}'s decisions on {number}, which release 0.5 recorded there."
        ));
    }
    for LedgerMention { number, issuer, .. } in found.iter().filter(|it| it.erasable_grounds) {
        output::line(format_args!(
            "This node keeps grounds of your decisions on {number} outside the ledger. To erase them, run: precinto aeo erase-grounds {number} --issuer {issuer}"
        ));
    }
}

fn print_added(firms: &BTreeSet<Vec<String>>) {
    if !firms.is_empty() {
        output::line(format_args!("\nThe search added these identifiers, one firm in each line:"));
        firms.iter().for_each(|it| output::line(format_args!("  {}", it.join(", "))));
        output::line(format_args!(
            "Leave out a namesake with --exclude. After an erasure, search again with these in --identifier."
        ));
    }
}

fn write(file: &Path, columns: &[String], rows: &[Vec<String>]) -> anyhow::Result<()> {
    let (destination, out) = Destination::open(Some(file), is_xlsx(file))?;
    let columns = columns.iter().map(|it| (it.as_str(), it == "version"));
    let mut table = TableWriter::new(out, is_xlsx(file), columns)?;
    rows.iter().try_for_each(|it| table.row(it))?;
    table.finish()?;
    destination.publish_privately()
}
