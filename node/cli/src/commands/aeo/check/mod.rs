//! `aeo check`: the status and the eligibility of a list of operators.

mod results;
mod spellings;

use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};

use anyhow::Context;
use clap::{ArgGroup, Args};
use precinto_client::{Client, types::ListCheck};
use precinto_import::entries::{Entry, PARTS, Sheet};
use precinto_protocol::{
    aeo::{AeoType, Scheme, SupplyChainRole},
    proof::list::{ListProof, ProvenRow},
};
use precinto_tabular::{MAX_FILE_BYTES, Options};
use precinto_wire::checks::{CheckAnswer, CheckRow};

pub(crate) use self::results::{describe_coverage, truncate_cell};
pub(super) use self::results::{
    describe_statuses, eligible_cell, related_note, result_cells, unidentified_note, yes_or_no,
};
use self::results::{print_rows, print_summary, warn_of_missing_names, write_table};
pub use self::spellings::SpellingCommand;
use super::{changes::warn_of_missing_findings, declarations};
use crate::{
    commands::verify,
    exit::Failure,
    input,
    named::EnumParser,
    output::{self, loading::OPERATOR_INDEX, received::Receive},
    reading,
};

/// Maximum number of characters that are sent for one entry. This is above the node's own limit, so
/// the node still reports a truncated entry as `too-long`.
const MAX_SENT_CHARS: usize = 1000;

/// The list of operators to check, such as the rows of a cargo manifest.
#[derive(Default)]
struct Manifest {
    entries: Vec<Entry>,
    /// The headings, if the rows have several columns.
    headings: Vec<String>,
    /// The column index of each part of an entry (identifier, number, name or country), if the rows
    /// have several columns.
    columns: Vec<(&'static str, usize)>,
    /// The heading of the first column that describes the party being checked (for example, the
    /// exporter).
    party: Option<String>,
    /// The value of `--role`, or else the role that the party's headings indicate.
    role: Option<SupplyChainRole>,
}

impl Manifest {
    /// Describes which columns were read as the identifier, number, name and country.
    fn describe_columns(&self) -> String {
        let part = |(part, column): &(&str, usize)| {
            format!(
                "{}: {}",
                if self.columns.len() > 1 { part } else { "entry" },
                self.headings[*column]
            )
        };
        self.columns.iter().map(part).collect::<Vec<_>>().join(", ")
    }

    /// Builds the request. A single column is sent as `entries`, which older nodes also accept.
    fn request(&self) -> ListCheck {
        let truncate = |text: &String| text.chars().take(MAX_SENT_CHARS).collect::<String>();
        if self.columns.len() <= 1 {
            return ListCheck::new(self.entries.iter().map(|it| truncate(&it.text)));
        }
        let mut list = ListCheck::default();
        let row = |entry: &Entry| {
            entry.parts.iter().map(|(part, text)| (part.clone(), truncate(text))).collect()
        };
        list.rows = self.entries.iter().map(row).collect();
        list
    }
}

/// The arguments of `aeo check`.
#[derive(Debug, Args)]
#[command(group(ArgGroup::new("input").required(true)))]
pub struct Check {
    /// Text file or table (CSV, XLSX, XLS, ODS) of up to 10,000 rows; - for standard input. Each
    /// row describes one operator by identifier, authorization number, name or country, in separate
    /// columns or as one line of text
    #[arg(group = "input")]
    file: Option<PathBuf>,
    /// Check this identifier, number or name instead of a file; can be repeated
    #[arg(long = "entry", value_name = "TEXT", group = "input", conflicts_with_all = ["column", "sheet", "encoding"])]
    entries: Vec<String>,
    /// Check the operators of the declarations in this file (JSON Lines), each at its time of
    /// acceptance
    #[arg(long, value_name = "FILE", group = "input", conflicts_with_all = [
        "column", "sheet", "encoding", "scheme", "role", "aeo_type", "date", "known", "output", "proof", "watch", "check",
    ])]
    declarations: Option<PathBuf>,
    /// Column with the entries: a heading, or a position from 1; default: detected. The other
    /// columns about the same party are read too
    #[arg(long, value_name = "NAME")]
    column: Option<String>,
    /// Read the identifier, number, name or country from this column, such as country=Pais; leave
    /// COLUMN empty to ignore that part; can be repeated
    #[arg(long = "part", value_name = "PART=COLUMN", value_parser = parse_part, conflicts_with_all = ["entries", "declarations"])]
    parts: Vec<(String, String)>,
    /// Sheet of a workbook that has several
    #[arg(long, value_name = "NAME")]
    sheet: Option<String>,
    /// Character encoding, such as windows-1252; default: detected
    #[arg(long, value_name = "NAME")]
    encoding: Option<String>,
    /// Read every entry as an identifier of this scheme
    #[arg(long, value_parser = EnumParser(Scheme::ALL, Scheme::name))]
    scheme: Option<Scheme>,
    /// Role of the operators in the consignments. If a manifest lists several parties, the role
    /// selects one; default: the role that the headings indicate, or else any
    #[arg(long, value_parser = EnumParser(SupplyChainRole::ALL, SupplyChainRole::name))]
    role: Option<SupplyChainRole>,
    /// Authorization type that the benefit requires; default: any
    #[arg(long = "type", value_name = "TYPE", value_parser = EnumParser(AeoType::ALL, AeoType::name))]
    aeo_type: Option<AeoType>,
    /// Check for this effective time: a date (end of that day in UTC) or a time; default: now
    #[arg(long = "effective", alias = "date", value_name = "TIME")]
    date: Option<String>,
    /// Use only data recorded up to this time: a date (end of that day in UTC) or a time; default:
    /// now
    #[arg(long, value_name = "TIME")]
    known: Option<String>,
    /// Write the results to this file instead of printing them: XLSX if the name ends in .xlsx,
    /// otherwise CSV
    #[arg(long, short, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Write one proof of all results to this file, which `precinto verify` checks offline
    #[arg(long, value_name = "FILE")]
    proof: Option<PathBuf>,
    /// Write the proof without the operators' names, for verifiers before release 0.4
    #[arg(long, requires = "proof")]
    bare: bool,
    /// Also show your lookouts, and the recent serious findings on each firm, both yours and your
    /// partners'; each read is reported to the finding's owner. An entry can then also be a
    /// container's number, or a text such as "plate SBA 1234" (also vessel, seal,
    /// transport-document)
    #[arg(long)]
    findings: bool,
    /// Add every identified operator to your watch list
    #[arg(long)]
    watch: bool,
    /// Exit with code 5 unless every entry is eligible
    #[arg(long)]
    check: bool,
}

fn parse_part(text: &str) -> Result<(String, String), String> {
    let (part, column) = text
        .split_once('=')
        .filter(|(part, _)| PARTS.contains(part))
        .ok_or_else(|| format!("expected one of {}, then = and a column", PARTS.join(", ")))?;
    Ok((part.into(), column.into()))
}

impl Check {
    /// Checks the list, and prints or writes its results.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        if let Some(file) = &self.declarations {
            return declarations::run(file, self.findings, client, json).await;
        }
        let manifest = self.read_manifest()?;
        let mut list = manifest.request();
        list.scheme = self.scheme.map(|it| it.to_string());
        list.role = manifest.role.map(|it| it.to_string());
        list.aeo_type = self.aeo_type.map(|it| it.to_string());
        list.date = self.date;
        list.known = self.known;
        list.findings = self.findings;
        let response =
            OPERATOR_INDEX.with_progress(client, client.aeo_check(&list).keep_json()).await?;
        let checked: CheckAnswer = response.decode()?;
        if let Some(file) = &self.output {
            write_table(file, &manifest, &checked, &list)?;
        }
        if json {
            let mut document = serde_json::json!(response);
            for (row, entry) in
                document["rows"].as_array_mut().into_iter().flatten().zip(&manifest.entries)
            {
                row["line"] = entry.line.into();
                if !manifest.headings.is_empty() {
                    row["cells"] = entry.cells.clone().into();
                }
            }
            if !manifest.headings.is_empty() {
                let columns_read = manifest.columns.iter().map(|&(part, column)| {
                    (part.to_owned(), manifest.headings[column].as_str().into())
                });
                document["headings"] = manifest.headings.clone().into();
                document["columns_read"] = columns_read.collect::<serde_json::Map<_, _>>().into();
            }
            if let Some(party) = &manifest.party {
                document["party"] = party.as_str().into();
            }
            output::json(&document);
        } else {
            if self.output.is_none() {
                print_rows(&manifest, &checked, list.findings);
            }
            print_summary(&manifest, &checked, &response.as_of);
        }
        warn_of_missing_findings(&checked.finding_gaps);
        if list.scheme.is_none() {
            warn_of_missing_names(&checked);
        }
        if self.watch {
            let authorizations =
                checked.rows.iter().filter_map(|it| it.result.authorization.as_ref());
            let tags = Vec::from_iter(
                authorizations.map(|it| it.operator.clone()).collect::<BTreeSet<_>>(),
            );
            let watched_count = client.aeo_watch(&tags, &[]).await?.operators.len();
            output::notice(format_args!(
                "Watching {} operators of this list, and {watched_count} in all",
                tags.len()
            ));
        }
        if let Some(file) = &self.proof {
            write_proof(client, &list.at(&response.as_of), &checked, file, self.bare).await?;
        }
        crate::cut_off::check_outcome(self.check, checked.eligible == checked.rows.len())
    }

    fn read_manifest(&self) -> anyhow::Result<Manifest> {
        let Some(file) = &self.file else {
            let entry =
                |(line, text)| Entry { line, text, parts: BTreeMap::new(), cells: Vec::new() };
            return Ok(Manifest {
                entries: (1..).zip(self.entries.clone()).map(entry).collect(),
                role: self.role,
                ..Manifest::default()
            });
        };
        let bytes = input::read_all(file, usize::try_from(MAX_FILE_BYTES)?)?;
        let options = Options {
            sheet: self.sheet.clone(),
            encoding: self.encoding.clone(),
            ..Options::default()
        };
        let to_failure = |error| reading::failure(file, error);
        let sheet = Sheet::read(&bytes, self.column.as_deref(), &options).map_err(to_failure)?;
        let parsed =
            sheet.entries(&self.parts.iter().cloned().collect(), self.role).map_err(to_failure)?;
        reading::print_notices(&file.display().to_string(), &parsed.notices);
        let mut manifest = Manifest {
            entries: parsed.entries,
            party: parsed.party.map(|it| sheet.head.headings[it.column].clone()),
            role: parsed.role,
            ..Manifest::default()
        };
        if sheet.head.headings.len() > 1 {
            manifest.headings = sheet.head.headings;
            manifest.columns = parsed.columns;
            output::notice(format_args!(
                "{}: columns read: {}",
                file.display(),
                output::plain(&manifest.describe_columns())
            ));
        }
        Ok(manifest)
    }
}

/// Fetches the proof of a list, and writes it to `file`. Fails unless verifying the proof gives the
/// same results as `checked`.
async fn write_proof(
    client: &Client,
    list: &ListCheck,
    checked: &CheckAnswer,
    file: &Path,
    omit_names: bool,
) -> anyhow::Result<()> {
    let proof_with_names =
        if omit_names { None } else { Some(client.aeo_check_named_proof(list).await) };
    // A node older than release 0.4 refuses to include names, so fall back to a proof without them.
    let is_supported = |result: &Result<_, precinto_client::ClientError>| {
        !result.as_ref().is_err_and(|error| error.code() == Some("invalid-parameter"))
    };
    let bytes = match proof_with_names.filter(is_supported) {
        Some(proof_with_names) => proof_with_names?,
        None => client.aeo_check_proof(list, false).await?,
    };
    let proof = ListProof::decode(&bytes).context("cannot read the node's proof")?;
    let proven = verify::list::verify_with_node_trust_file(client, &proof).await?;
    let matches_proof =
        |(row, proven): (&CheckRow, &ProvenRow)| match (&row.result.authorization, &proven.verdict)
        {
            (Some(shown), Some((verdict, standing))) => {
                let proven_authorization = &verdict.authorization.authorization;
                (&shown.member, &shown.number)
                    == (&proven_authorization.member, &proven_authorization.number)
                    && (shown.standing.as_str(), row.result.decision.reason.as_str())
                        == (*standing, proven.reason)
            }
            (shown, verdict) => shown.is_none() && verdict.is_none(),
        };
    let entries = checked.rows.iter().map(|it| (&it.entry, &it.result.matched));
    if !entries.eq(proof.rows().map(|it| (&it.entry, &it.matched)))
        || !checked.rows.iter().zip(&proven).all(matches_proof)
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
    crate::proof::warn_of_grounds(proof.parts.iter().map(|it| &it.bundle));
    Ok(())
}
