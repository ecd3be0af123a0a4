//! `record mentions`: finds the data held about a person, to answer a data subject access request.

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
use precinto_wire::mentions::{
    AnswerPart, LedgerMention, MentionAnswer, MentionParams, MentioningGrounds, MentioningMapping,
    MentioningWatchList, MentionsAnswer,
};
use serde_json::{Value, json};

use crate::{
    commands::exchange::RECOVERING,
    exit::Failure,
    incomplete,
    output::{
        self, Table,
        progress::Progress,
        received::{Receive, Received},
        table_writer::{Destination, TableWriter, is_xlsx},
    },
};

/// Maximum number of matching documents. A query with more matches is too broad to identify one
/// person.
const MAX_MENTIONS: usize = 20_000;

/// Arguments of `record mentions`.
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
    /// Exclude the firm with this identifier, for example if it merely has a similar name; separate
    /// several with commas
    #[arg(long, value_name = "SCHEME NUMBER")]
    exclude: Option<String>,
    /// Write the answer for the data subject into this .xlsx or .csv file, one fact per row. The
    /// answer lists your own documents, who holds them and who has read them
    #[arg(long, short, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Add this partner's records to the answer, after the partner has consented; separate several
    /// with commas
    #[arg(long, value_name = "MEMBER", requires = "output")]
    include_owner: Option<String>,
    /// Include in the answer why consignments were selected for a control and why benefits were
    /// withheld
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
        // Before the search starts, check whether the node is still recovering its own records. A
        // check after the search would miss a recovery that ended during the search, and the result
        // could be incomplete without a warning.
        if client.exchange_report().await.is_ok_and(|it| it.recovery.is_some()) {
            output::notice(format_args!("{RECOVERING}"));
            incomplete::record_omission("own records that the node is recovering".into());
        }
        let text = Some(self.text.join(" ")).filter(|it| !it.is_empty());
        let mut mentions = Vec::<MentionAnswer>::new();
        // The same documents, decoded into the client library's type, which defines the `--json`
        // output.
        let mut json_mentions = Vec::<Received<Mention>>::new();
        let mut added_identifiers = BTreeSet::<Vec<String>>::new();
        let mut mappings = Vec::<Received<MentioningMapping>>::new();
        let mut lookouts = Vec::new();
        let mut watch_lists = Vec::new();
        let mut grounds = Vec::new();
        let mut columns = Vec::<String>::new();
        let mut ledger_mentions = Vec::<Received<LedgerMention>>::new();
        let mut damaged_count = 0;
        let mut incomplete_owners = BTreeSet::new();
        let mut nodes_with_drafts = BTreeSet::new();
        let mut cursor = None;
        let mut progress = Progress::new("Searching", None, !json);
        loop {
            let body = MentionParams {
                identifier: self.identifier.clone(),
                text: text.clone(),
                exclude: self.exclude.clone(),
                include_owners: self.include_owner.clone(),
                include_selection: Some(self.include_selection),
                cursor,
            };
            let request =
                client.call::<_, types::Mentions>(Request::Post(&body), &["v1", "mentions"], &());
            let response = request.keep_json().await?;
            let page: MentionsAnswer = response.decode()?;
            progress.add(page.mentions.len());
            added_identifiers.extend(page.added);
            mappings.extend(response.parts("mappings", |_| page.mappings));
            lookouts.extend(response.parts("lookouts", |_| page.lookouts));
            watch_lists.extend(response.parts("watch_lists", |_| page.watch_lists));
            grounds.extend(response.parts("grounds", |_| page.grounds));
            ledger_mentions.extend(response.parts("ledger", |_| page.ledger));
            if columns.is_empty() {
                columns = page.columns;
            }
            mentions.extend(page.mentions);
            if json {
                json_mentions.extend(response.parts("mentions", |it| it.mentions.clone()));
            }
            let message = format!("more than {MAX_MENTIONS} documents match");
            ensure!(
                mentions.len() <= MAX_MENTIONS,
                Failure::failed("too-many-items", message, "add further words of the name")
            );
            damaged_count += page.damaged;
            incomplete_owners.extend(page.incomplete);
            nodes_with_drafts.extend(page.nodes_with_drafts);
            cursor = page.next;
            if cursor.is_none() {
                break;
            }
        }
        drop(progress);
        for node in &nodes_with_drafts {
            incomplete::record_omission(format!("drafts at node {node}"));
            output::notice(format_args!(
                "warning: Node {node} may hold drafts that this search cannot find. Repeat the \
                 search there. [drafts-elsewhere]"
            ));
        }
        mentions.sort_by_cached_key(|mention| {
            (
                mention.record_type.clone(),
                mention.member.clone(),
                mention.id.clone(),
                mention.version,
            )
        });
        let parts =
            mentions.iter().map(|it| &it.answer).chain(ledger_mentions.iter().map(|it| &it.answer));
        let rows = unique_rows(parts);
        if let Some(file) = self.output.as_ref().filter(|_| damaged_count == 0) {
            write_answer_file(file, &columns, &rows)?;
            output::notice(format_args!(
                "Wrote {}. Remove other people's data before you send it",
                file.display()
            ));
            notify_left_out(&mentions, &ledger_mentions);
        }
        output::notice(format_args!(
            "The search omits the fields of partners' records that an agreement withholds"
        ));
        if json {
            json_mentions.sort_by_cached_key(|mention| {
                (
                    mention.record_type.clone(),
                    mention.member.clone(),
                    mention.id.clone(),
                    mention.version,
                )
            });
            let mut result = json!({
                "mentions": json_mentions, "ledger": ledger_mentions, "added": added_identifiers,
                "mappings": mappings, "lookouts": lookouts, "damaged": damaged_count,
                "watch_lists": watch_lists, "grounds": grounds,
            });
            if !incomplete_owners.is_empty() {
                result["incomplete"] = json!(incomplete_owners);
            }
            if !nodes_with_drafts.is_empty() {
                result["nodes_with_drafts"] = json!(nodes_with_drafts);
            }
            output::json(&result);
        } else {
            print(&mentions, &rows);
            print_ledger(ledger_mentions.into_iter().map(|it| it.value).collect());
            for mapping in &mappings {
                // Convert the names to JSON strings, so that they are printed quoted and escaped.
                let name = json!(mapping.name);
                let kind = json!(mapping.kind);
                output::line(format_args!(
                    "The saved mapping {name} of the import {kind} matches too. Have an officer change or delete it on that import's page."
                ));
            }
            for lookout in &lookouts {
                let description = crate::commands::lookout::describe(lookout);
                output::line(format_args!("The lookout {} matches too: {description}", lookout.id));
            }
            watch_lists.iter().for_each(|it| print_watch_list(it));
            grounds.iter().for_each(|it| print_grounds(it));
            print_added_identifiers(&added_identifiers);
        }
        let message = format!(
            "the result may be incomplete, because {damaged_count} documents at this node are damaged"
        );
        ensure!(
            damaged_count == 0,
            Failure::failed(
                "vault-damaged",
                message,
                "the node's operator must run `precinto fsck`"
            )
        );
        Ok(())
    }
}

fn describe_state(mention: &MentionAnswer) -> String {
    match (&*mention.state, &mention.withdrawn) {
        ("withdrawn", Some(reason)) => format!("withdrawn ({reason})"),
        (state, Some(reason)) => format!("{state}; record withdrawn ({reason})"),
        (state, None) => state.into(),
    }
}

/// Returns the rows of the answer to the access request, without duplicates.
fn unique_rows<'a>(parts: impl Iterator<Item = &'a AnswerPart>) -> Vec<Vec<String>> {
    let mut seen = BTreeSet::new();
    parts.flat_map(|part| &part.rows).filter(|row| seen.insert(*row)).cloned().collect()
}

/// Prints which data the answer file omits, and the option that includes it.
fn notify_left_out(documents: &[MentionAnswer], ledger_mentions: &[Received<LedgerMention>]) {
    let documents = documents.iter().map(|it| (&it.member, &it.answer, false));
    let ledger_mentions = ledger_mentions.iter().map(|it| (&it.member, &it.answer, true));
    let mut counts = BTreeMap::new();
    for (owner, answer, is_on_ledger) in documents.chain(ledger_mentions) {
        let noun = if is_on_ledger { "matches on the ledger" } else { "documents" };
        let onward_transfer_rule = Some(answer.onward.join(", ")).filter(|it| !it.is_empty());
        let omission = match answer.left_out.as_deref() {
            Some("record") if is_on_ledger => {
                format!("the ledger entries of {owner}. --include-owner {owner} adds them")
            }
            Some(_) if is_on_ledger => {
                "the grounds of withholdings. --include-selection adds them".into()
            }
            Some("record") => format!(
                "the records of {owner} (onward transfer: {}). Consult {owner} before you add --include-owner {owner}",
                onward_transfer_rule.as_deref().unwrap_or("not allowed")
            ),
            Some(_) => "the reasons for selection. --include-selection adds them".into(),
            None => continue,
        };
        *counts.entry((noun, omission)).or_insert(0) += 1;
    }
    for ((noun, omission), count) in counts {
        output::notice(format_args!("Left out, in {count} of the {noun}: {omission}"));
    }
}

fn print(mentions: &[MentionAnswer], rows: &[Vec<String>]) {
    let mut documents =
        Table::new(["TYPE", "OWNER", "RECORD", "REFERENCE", "VERSION", "STATE", "FIELDS"]);
    for mention in mentions {
        let document: Value = serde_json::from_str(mention.record.get()).unwrap_or_default();
        let reference =
            ["reference", "number", "name"].iter().find_map(|name| document[name].as_str());
        documents.row([
            mention.record_type.clone(),
            mention.member.clone(),
            mention.id.clone(),
            reference.unwrap_or_default().into(),
            mention.version.map(|it| it.to_string()).unwrap_or_default(),
            describe_state(mention),
            mention.places.join(" "),
        ]);
    }
    let mut holders = Table::new(["RECORD", "", "HOLDERS AND READS"]);
    // `rows` is the answer to the data subject. If a row's `state` cell is empty, the row says who
    // holds a record or who has read it.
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
        mentions.len(),
        if mentions.len() == 1 { "document" } else { "documents" }
    ));
}

fn print_ledger(mentions: Vec<LedgerMention>) {
    if mentions.is_empty() {
        return;
    }
    output::line(format_args!(
        "\nThe ledger has these entries on the firms, which cannot be erased:"
    ));
    let mut table = Table::new(["KIND", "RECORDED BY", "AUTHORIZATION", "ENTRIES", "LAST (UTC)"]);
    for mention in &mentions {
        let authorization = format!("{} of {}", mention.number, mention.issuer);
        let last = output::time(mention.recorded_ms);
        table.row([
            mention.kind.clone(),
            mention.member.clone(),
            authorization,
            mention.entries.to_string(),
            last,
        ]);
    }
    output::table(&table);
    for LedgerMention { member, number, .. } in mentions.iter().filter(|it| it.permanent_grounds) {
        output::line(format_args!(
            "The ledger also has grounds of {member}'s decisions on {number}, which release 0.5 recorded there."
        ));
    }
    for LedgerMention { number, issuer, .. } in mentions.iter().filter(|it| it.erasable_grounds) {
        output::line(format_args!(
            "This node keeps grounds of your decisions on {number} outside the ledger. To erase them, run: {} aeo erase-grounds {number} --issuer {issuer}",
            output::program()
        ));
    }
}

fn print_watch_list(MentioningWatchList { account, identifiers, .. }: &MentioningWatchList) {
    let entry = match identifiers.is_empty() {
        true => "the firm's lookup tag".into(),
        false => identifiers.join(", "),
    };
    output::line(format_args!(
        "The watch list of {account} stores {entry}. That person removes it with `precinto aeo watch remove`. \
         After a departure, an admin runs: precinto user disable {account} --erase"
    ));
}

fn print_grounds(grounds: &MentioningGrounds) {
    let reference = json!(grounds.reference);
    let authorization = grounds.number.as_ref().zip(grounds.issuer.as_ref());
    let subject = authorization
        .map_or(grounds.operator.clone(), |(number, issuer)| format!("{number} of {issuer}"));
    let remedy = match authorization {
        _ if !grounds.erasable => {
            " Release 0.5 recorded them on the ledger, so they cannot be erased.".into()
        }
        Some((number, issuer)) => {
            format!(
                " To erase them, run: {} aeo erase-grounds {number} --issuer {issuer}",
                output::program()
            )
        }
        None => String::new(),
    };
    output::line(format_args!(
        "The grounds of your decision on {subject} match too: {reference}.{remedy}"
    ));
}

fn print_added_identifiers(firms: &BTreeSet<Vec<String>>) {
    if !firms.is_empty() {
        output::line(format_args!("\nThe search added these identifiers, one firm in each line:"));
        firms.iter().for_each(|it| output::line(format_args!("  {}", it.join(", "))));
        output::line(format_args!(
            "Leave out a namesake with --exclude. After an erasure, search again with these in --identifier."
        ));
    }
}

/// Writes the answer to the data subject's access request.
fn write_answer_file(file: &Path, columns: &[String], rows: &[Vec<String>]) -> anyhow::Result<()> {
    let (destination, out) = Destination::open(Some(file), is_xlsx(file))?;
    let columns = columns.iter().map(|it| (it.as_str(), it == "version"));
    let mut table = TableWriter::new(out, is_xlsx(file), columns)?;
    rows.iter().try_for_each(|it| table.row(it))?;
    table.finish()?;
    destination.publish_privately()
}
