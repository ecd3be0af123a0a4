//! `aeo check`: the status and the eligibility of a list of operators.

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
};

use anyhow::Context;
use clap::{ArgGroup, Args};
use precinto_client::{
    Client,
    types::{AsKnown, AuthorizationRow, CheckedEntry, CheckedList, CheckedRow, ListCheck},
};
use precinto_import::entries::Sheet;
use precinto_protocol::{
    aeo::{AeoType, Date, Scheme, SupplyChainRole},
    proof::list::{ListProof, ProvenRow},
};
use precinto_tabular::{MAX_FILE_BYTES, Options};

use super::{declared, show::print_as_known};
use crate::{
    commands::verify,
    exit::{Failure, Negative},
    input,
    named::Named,
    output::{
        self, Table,
        loading::OPERATORS,
        received::Receive,
        table_writer::{Destination, TableWriter, is_xlsx},
    },
    reading,
};

/// Characters of an entry that are sent. A node reports such a long entry as `too-long`.
const MAX_SENT_CHARS: usize = 1000;

/// Characters of an entry or a name that a printed table shows.
const MAX_SHOWN_CHARS: usize = 80;

/// `aeo check`.
#[derive(Debug, Args)]
#[command(group(ArgGroup::new("input").required(true)))]
pub struct Check {
    /// Text or table (CSV, XLSX, XLS, ODS) with one identifier, authorization number or name in each of up to 10,000
    /// rows; - for standard input
    #[arg(group = "input")]
    file: Option<PathBuf>,
    /// Check this identifier, number or name instead of a file; can be repeated
    #[arg(long = "entry", value_name = "TEXT", group = "input", conflicts_with_all = ["column", "sheet", "encoding"])]
    entries: Vec<String>,
    /// Check the operators of the declarations in this file (JSON Lines), each at its time of acceptance
    #[arg(long, value_name = "FILE", group = "input", conflicts_with_all = [
        "column", "sheet", "encoding", "scheme", "role", "aeo_type", "date", "known", "output", "proof", "watch", "check",
    ])]
    declarations: Option<PathBuf>,
    /// Column with the entries: a heading, or a position from 1; default: detected
    #[arg(long, value_name = "NAME")]
    column: Option<String>,
    /// Sheet of a workbook that has several
    #[arg(long, value_name = "NAME")]
    sheet: Option<String>,
    /// Character encoding, such as windows-1252; default: detected
    #[arg(long, value_name = "NAME")]
    encoding: Option<String>,
    /// Read every entry as an identifier of this scheme
    #[arg(long, value_parser = Named(Scheme::ALL, Scheme::name))]
    scheme: Option<Scheme>,
    /// Role of the operators in the consignments; default: any
    #[arg(long, value_parser = Named(SupplyChainRole::ALL, SupplyChainRole::name))]
    role: Option<SupplyChainRole>,
    /// Authorization type that the benefit requires; default: any
    #[arg(long = "type", value_name = "TYPE", value_parser = Named(AeoType::ALL, AeoType::name))]
    aeo_type: Option<AeoType>,
    /// Check for this effective time: a date (end of that day in UTC) or a time; default: now
    #[arg(long, alias = "effective", value_name = "TIME")]
    date: Option<String>,
    /// Use only data recorded up to this time: a date (end of that day in UTC) or a time; default: now
    #[arg(long, value_name = "TIME")]
    known: Option<String>,
    /// Write the results to this file instead of printing them: XLSX if the name ends in .xlsx, otherwise CSV
    #[arg(long, short, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Write one proof of all results to this file, which `precinto verify` checks offline
    #[arg(long, value_name = "FILE")]
    proof: Option<PathBuf>,
    /// Add every identified operator to your watch list
    #[arg(long)]
    watch: bool,
    /// Exit with code 5 unless every entry is eligible
    #[arg(long)]
    check: bool,
}

impl Check {
    /// Checks the list, and prints or writes its results.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        if let Some(file) = &self.declarations {
            return declared::run(file, client, json).await;
        }
        let (lines, entries): (Vec<u64>, Vec<String>) = self.read()?.into_iter().unzip();
        let mut list = ListCheck::new(
            entries.iter().map(|it| it.chars().take(MAX_SENT_CHARS).collect::<String>()),
        );
        (list.scheme, list.role) =
            (self.scheme.map(|it| it.to_string()), self.role.map(|it| it.to_string()));
        (list.aeo_type, list.date, list.known) =
            (self.aeo_type.map(|it| it.to_string()), self.date, self.known);
        let checked = OPERATORS.shown(client, client.aeo_check(&list).received()).await?;
        if let Some(file) = &self.output {
            write_table(file, &lines, &checked, &list)?;
        }
        if json {
            output::json(&checked);
        } else {
            if self.output.is_none() {
                print_rows(&lines, &checked.rows);
            }
            print_summary(&checked);
        }
        if list.scheme.is_none() {
            warn_of_missing_names(&checked);
        }
        if self.watch {
            let found = checked.rows.iter().filter_map(|it| it.result.authorization.as_ref());
            let tags = Vec::from_iter(found.map(|it| it.operator.clone()).collect::<BTreeSet<_>>());
            let all = client.aeo_watch(&tags, &[]).await?.operators.len();
            output::notice(format_args!(
                "Watching {} operators of this list, and {all} in all",
                tags.len()
            ));
        }
        if let Some(file) = &self.proof {
            write_proof(client, &list.at(&checked.as_of), &checked, file).await?;
        }
        if self.check && checked.eligible < checked.rows.len() {
            Err(Negative.into())
        } else {
            Ok(())
        }
    }

    /// Returns each entry with its line.
    fn read(&self) -> anyhow::Result<Vec<(u64, String)>> {
        let Some(file) = &self.file else { return Ok((1..).zip(self.entries.clone()).collect()) };
        let bytes = input::whole(file, usize::try_from(MAX_FILE_BYTES)?)?;
        let options = Options {
            sheet: self.sheet.clone(),
            encoding: self.encoding.clone(),
            ..Options::default()
        };
        let read =
            Sheet::read(&bytes, self.column.as_deref(), &options).and_then(|it| it.entries());
        let read = read.map_err(|error| reading::failure(file, error))?;
        reading::print_notices(&file.display().to_string(), &read.notices);
        Ok(read.entries.into_iter().map(|it| (it.line, it.text)).collect())
    }
}

pub(super) fn yes_or_no(yes: bool) -> String {
    String::from(if yes { "yes" } else { "no" })
}

/// Returns a user's text as a cell of a printed table, whose other rows would be padded to its length.
pub(crate) fn clipped(text: &str) -> String {
    match text.char_indices().nth(MAX_SHOWN_CHARS) {
        Some((end, _)) => output::plain(&text[..end]) + "...",
        None => output::plain(text),
    }
}

/// Returns the cells of a result: its match, eligibility, reason, issuer, number, status and name.
pub(super) fn cells(result: &CheckedEntry) -> [String; 7] {
    let found = result.authorization.clone();
    let found = found.map(|it| [it.member, it.number, it.standing, it.name.unwrap_or_default()]);
    let ([member, number, standing, name], decision) =
        (found.unwrap_or_default(), &result.decision);
    [
        result.matched.clone(),
        yes_or_no(decision.eligible),
        decision.reason.clone(),
        member,
        number,
        standing,
        name,
    ]
}

/// Returns the flaw or the candidates of an entry that names no single operator; empty otherwise.
pub(super) fn note(result: &CheckedEntry) -> String {
    let candidate = |it: &AuthorizationRow| {
        let name = it.name.as_ref().map(|name| format!("{name}, ")).unwrap_or_default();
        format!("{name}{} of {} ({})", it.number, it.member, it.standing)
    };
    match &result.flaw {
        Some(flaw) => flaw.explanation.clone(),
        None if result.authorization.is_some() || result.others.is_empty() => String::new(),
        None => format!(
            "candidates: {}",
            result.others.iter().map(candidate).collect::<Vec<_>>().join("; ")
        ),
    }
}

fn print_rows(lines: &[u64], rows: &[CheckedRow]) {
    let mut table = Table::new([
        "LINE",
        "ENTRY",
        "MATCH",
        "ELIGIBLE",
        "REASON",
        "ISSUED BY",
        "AUTHORIZATION NO.",
        "STATUS",
        "NAME",
    ]);
    for (line, row) in lines.iter().zip(rows) {
        let [matched, eligible, reason, member, number, standing, name] = cells(&row.result);
        let (entry, name) = (clipped(&row.entry), clipped(&name));
        table.row([
            line.to_string(),
            entry,
            matched,
            eligible,
            reason,
            member,
            number,
            standing,
            name,
        ]);
    }
    output::table(&table);
    for (line, note) in
        lines.iter().zip(rows.iter().map(|it| note(&it.result))).filter(|it| !it.1.is_empty())
    {
        output::line(format_args!("Line {line}: {}", output::plain(&note)));
    }
}

fn print_summary(checked: &CheckedList) {
    let (all, eligible) = (checked.rows.len(), checked.eligible);
    let open = checked.rows.iter().filter(|it| it.result.authorization.is_none()).count();
    output::line(format_args!(
        "Of {all} entries: {eligible} eligible, {} not eligible, {open} not identified",
        all - eligible - open
    ));
    print_as_known(&checked.as_of);
}

/// Warns that an entry that was not found may be the name of an operator whose name the node cannot show.
fn warn_of_missing_names(checked: &CheckedList) {
    let may_be_name = |it: &CheckedRow| {
        ["none", "similar"].contains(&it.result.matched.as_str())
            && it.result.read_as.is_none()
            && it.entry.contains(char::is_alphabetic)
    };
    if checked.unnamed > 0 && checked.rows.iter().any(may_be_name) {
        let cause = match checked.names {
            true => format!("this node lacks the names of {} authorizations", checked.unnamed),
            false => "your account may not read names".into(),
        };
        output::notice(format_args!(
            "warning: {cause}, so a name that was not found may be that of an AEO. Check its identifier or number"
        ));
    }
}

fn write_table(
    file: &Path,
    lines: &[u64],
    checked: &CheckedList,
    list: &ListCheck,
) -> anyhow::Result<()> {
    const HEADINGS: &str = "line entry match eligible reason issuer number status name status_since valid_until arrangements \
        scheme identifier note required_type required_role day_checked effective_at recorded_by checked_at";
    let time = |time_ms: u64| output::time(time_ms).replace(' ', "T") + "Z";
    let AsKnown { state, effective_ms, known_ms } = checked.as_of;
    let [aeo_type, role] =
        [&list.aeo_type, &list.role].map(|it| it.clone().unwrap_or_else(|| "any".into()));
    let day = Date::of_ms(effective_ms).to_string();
    let question = [
        aeo_type,
        role,
        day,
        time(effective_ms),
        time(known_ms),
        time(state.time_ms + state.age_ms),
    ];

    let (destination, out) = Destination::open(Some(file), is_xlsx(file))?;
    let mut table =
        TableWriter::new(out, is_xlsx(file), HEADINGS.split(' ').map(|it| (it, it == "line")))?;
    for (line, CheckedRow { entry, result, .. }) in lines.iter().zip(&checked.rows) {
        let (found, due) = (
            result.authorization.as_ref(),
            result.decision.arrangements.iter().filter(|it| it.due),
        );
        let identifier = result.read_as.as_ref().or_else(|| found?.identifier.as_ref());
        let details = [
            found.map(|it| time(it.since_ms)),
            found.and_then(|it| it.valid_until.clone()),
            Some(due.map(|it| it.mra.as_str()).collect::<Vec<_>>().join("+")),
            identifier.map(|it| it.scheme.clone()),
            identifier.map(|it| it.value.clone()),
            Some(note(result)),
        ];
        let row = [line.to_string(), entry.clone()].into_iter().chain(cells(result));
        table.row(row.chain(details.map(Option::unwrap_or_default)).chain(question.clone()))?;
    }
    table.finish()?;
    destination.publish()
}

/// Writes the proof of a list, if a verifier derives the results of `checked` from it.
async fn write_proof(
    client: &Client,
    list: &ListCheck,
    checked: &CheckedList,
    file: &Path,
) -> anyhow::Result<()> {
    let bytes = client.aeo_check_proof(list, false).await?;
    let proof = ListProof::decode(&bytes).context("cannot read the node's proof")?;
    let proven = verify::list::rows_at_node(client, &proof).await?;
    let is_same = |(row, proven): (&CheckedRow, &ProvenRow)| match (
        &row.result.authorization,
        &proven.verdict,
    ) {
        (Some(shown), Some((verdict, standing))) => {
            let it = &verdict.authorization.authorization;
            (&shown.member, &shown.number) == (&it.member, &it.number)
                && (shown.standing.as_str(), row.result.decision.reason.as_str())
                    == (*standing, proven.reason)
        }
        (shown, verdict) => shown.is_none() && verdict.is_none(),
    };
    let entries = checked.rows.iter().map(|it| (&it.entry, &it.result.matched));
    if !entries.eq(proof.rows().map(|it| (&it.entry, &it.matched)))
        || !checked.rows.iter().zip(&proven).all(is_same)
    {
        let message = "no proof was written: the data changed between the results and their proof";
        return Err(Failure::retry("result-changed", message, "run the command again").into());
    }
    let name = file.display();
    std::fs::write(file, &bytes).with_context(|| format!("cannot write {name}"))?;
    output::notice(format_args!(
        "Wrote {name} ({} bytes). To check it, run: precinto verify {name}",
        bytes.len()
    ));
    Ok(())
}
