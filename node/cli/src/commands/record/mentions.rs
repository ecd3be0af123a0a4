//! `record mentions`: the answer to a person's request for access.

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
};

use anyhow::ensure;
use clap::{ArgGroup, Args};
use precinto_client::{
    Client, Request,
    types::{self, Mention},
};
use serde_json::{Value, json};

use super::holders;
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
    /// Words of a name, an address or a number plate. A document matches if it has all of them, in any fields
    text: Vec<String>,
    /// Identifier of an operator, such as "duns 271828182"; separate several with commas. A document matches if it has
    /// any of them, with or without the words
    #[arg(long, value_name = "SCHEME NUMBER")]
    identifier: Option<String>,
    /// Do not add the firm with this identifier, which only has a similar name; separate several with commas
    #[arg(long, value_name = "SCHEME NUMBER")]
    exclude: Option<String>,
    /// Write the documents, their holders and the reads to this .xlsx or .csv file, one fact in each row
    #[arg(long, short, value_name = "FILE")]
    output: Option<PathBuf>,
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
        let mut damaged = 0;
        let mut cursor = None;
        let mut progress = Progress::new("Searching", None, !json);
        loop {
            let query = [
                ("text", &text),
                ("identifier", &self.identifier),
                ("exclude", &self.exclude),
                ("cursor", &cursor),
            ];
            let page =
                client.call::<(), types::Mentions>(Request::Get, &["v1", "mentions"], &query);
            let Received { value: page, json: mut sent } = page.received().await?;
            progress.add(page.mentions.len());
            let firms: Option<Vec<_>> = serde_json::from_value(sent["added"].take())?;
            added.extend(firms.unwrap_or_default());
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
        if let Some(file) = self.output.as_ref().filter(|_| damaged == 0) {
            write(file, &found)?;
            output::notice(format_args!(
                "Wrote {}. Remove other people's data before you send it",
                file.display()
            ));
        }
        output::notice(format_args!(
            "The search omits the fields of partners' records that an agreement withholds"
        ));
        if json {
            output::json(&json!({ "mentions": found, "added": added, "damaged": damaged }));
        } else {
            print(&found);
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

/// Returns the deliveries and the reads of a record, each as an item and its value.
fn deliveries(it: &Received<Mention>) -> Vec<(&'static str, String)> {
    let mut facts = Vec::new();
    for (at, holder) in it.holders.iter().enumerate() {
        let erased = holder
            .destroyed_ms
            .map(output::time)
            .or_else(|| holders::replaced(&it.json["holders"][at]));
        let erased = erased.map(|it| format!("; erased: {it}")).unwrap_or_default();
        let (member, time) = (&holder.member, output::time(holder.given_ms));
        facts.push((
            "last delivered to",
            format!(
                "{member}, node {}, under {}, {time} UTC{erased}",
                holder.node, holder.agreement
            ),
        ));
        for reader in &holder.readers {
            let [by, content, purposes, count] = holders::cells(&reader.reads);
            let until = output::time(reader.until_ms);
            facts.push((
                "read at",
                format!(
                    "{member}, by {by}, for {purposes}: {count} x {content}, before {until} UTC"
                ),
            ));
        }
    }
    facts
}

fn print(found: &[Received<Mention>]) {
    let mut documents =
        Table::new(["TYPE", "OWNER", "RECORD", "REFERENCE", "VERSION", "STATE", "FIELDS"]);
    let (mut holders, mut previous) = (Table::new(["RECORD", "", "HOLDERS AND READS"]), None);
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
        if previous.replace(&it.id) != Some(&it.id) {
            deliveries(it)
                .into_iter()
                .for_each(|(item, value)| holders.row([it.id.clone(), item.into(), value]));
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

fn print_added(firms: &BTreeSet<Vec<String>>) {
    if !firms.is_empty() {
        output::line(format_args!("\nThe search added these identifiers, one firm in each line:"));
        firms.iter().for_each(|it| output::line(format_args!("  {}", it.join(", "))));
        output::line(format_args!(
            "Leave out a namesake with --exclude. After an erasure, search again with these in --identifier."
        ));
    }
}

/// Adds each value of a document with its JSON pointer.
fn fields(pointer: String, value: &Value, all: &mut Vec<(String, String)>) {
    match value {
        Value::Object(it) => {
            it.iter().for_each(|(name, it)| fields(format!("{pointer}/{name}"), it, all))
        }
        Value::Array(it) => {
            it.iter().enumerate().for_each(|(at, it)| fields(format!("{pointer}/{at}"), it, all))
        }
        Value::Null => {}
        Value::String(text) => all.push((pointer, text.clone())),
        other => all.push((pointer, other.to_string())),
    }
}

fn write(file: &Path, found: &[Received<Mention>]) -> anyhow::Result<()> {
    let (destination, out) = Destination::open(Some(file), is_xlsx(file))?;
    let columns = ["type", "owner", "record", "version", "state", "recorded", "item", "value"];
    let mut table = TableWriter::new(out, is_xlsx(file), columns.map(|it| (it, it == "version")))?;
    for (at, it) in found.iter().enumerate() {
        let version = it.version.map(|it| it.to_string()).unwrap_or_default();
        let recorded = it.recorded_ms.map(|it| output::time(it) + " UTC").unwrap_or_default();
        let mut facts = Vec::from_iter(it.withdrawn.clone().map(|it| ("withdrawn".to_owned(), it)));
        fields(String::new(), &it.record, &mut facts);
        for (item, value) in &facts {
            table.row([
                &it.record_type,
                &it.member,
                &it.id,
                &version,
                &it.state,
                &recorded,
                item,
                value,
            ])?;
        }
        // Deliveries and reads are of the record, not of one version.
        let is_last =
            found.get(at + 1).is_none_or(|next| (&next.member, &next.id) != (&it.member, &it.id));
        let of_record = found[..=at]
            .iter()
            .rev()
            .take_while(|other| other.id == it.id)
            .find(|it| !it.holders.is_empty());
        for (item, value) in of_record.filter(|_| is_last).map(deliveries).unwrap_or_default() {
            table.row([&*it.record_type, &it.member, &it.id, "", "", "", item, &value])?;
        }
    }
    table.finish()?;
    destination.publish_privately()
}
