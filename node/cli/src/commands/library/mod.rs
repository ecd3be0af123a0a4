//! `precinto library`: the X-ray scans that a member may use.

mod report;

use std::time::{Duration, Instant};

use clap::{Args, Subcommand, value_parser};
use precinto_client::{
    Client, ClientError, Request,
    types::{LibraryReport, ScanPage},
};
use precinto_wire::additions;
use serde::Serialize;

use crate::{
    exit::Failure,
    output::{
        self, Table,
        loading::SCANS,
        plain,
        received::{Receive, Received},
    },
};

/// Maximum wait for the node to add new records to its index.
const INDEXING_TIMEOUT: Duration = Duration::from_secs(60);

/// The X-ray library of your administration and its partners (docs/using/XRAY.md).
#[derive(Debug, Subcommand)]
pub enum LibraryCommand {
    /// Count the images by threat, member, scanner, nature, review state and label, and show the
    /// annotators' agreement
    Report {
        /// Deprecated: in JSON, mark a label as a gap if you have fewer images than this and your
        /// partners have more than you
        #[arg(long, hide = crate::help::hides_deprecated(), value_name = "N", default_value_t = 20, value_parser = value_parser!(u32).range(1..=1_000_000))]
        few: u32,
    },
    /// List scans, the newest capture first
    List(Box<List>),
}

/// Options of `library list`. Each has the name of its query parameter.
#[derive(Debug, Args, Serialize)]
pub struct List {
    /// Only scans of this member
    #[arg(long)]
    member: Option<String>,
    /// Only real, staged or synthetic scans
    #[arg(long, value_parser = ["real", "staged", "synthetic"])]
    nature: Option<String>,
    /// Only scans with a threat of this category, such as narcotics; use `none` for scans known to
    /// be clean, and `unknown` for other scans with no recorded threat
    #[arg(long, value_name = "CATEGORY")]
    threat: Option<String>,
    /// Only scans with an annotation of this label, named as in `library report`
    #[arg(long)]
    label: Option<String>,
    /// Only scans of this scanner, named as in `library report`
    #[arg(long)]
    scanner: Option<String>,
    /// Only scans in this review state
    #[arg(long, value_name = "STATE", value_parser = ["none", "proposed", "contested", "reviewed", "adjudicated"])]
    review: Option<String>,
    /// Only scans whose reference or original file name contains this text, in upper or lower case
    #[arg(long, value_name = "TEXT")]
    reference: Option<String>,
    /// Only scans of goods with this HS chapter, heading or subheading, in the scan or in one of
    /// its control results
    #[arg(long, value_name = "CODE")]
    hs: Option<String>,
    /// Only scans whose cargo had a finding that nobody has linked or dismissed
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    open_finding: bool,
    /// Only scans that state a threat, although their annotators saw nothing
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unmarked_threat: bool,
    /// List the newest capture first (the default), or a classifier's highest score
    #[arg(long, value_parser = ["captured", "score"])]
    order: Option<String>,
    /// Continue an earlier list from the cursor that it printed
    #[arg(long, allow_hyphen_values = true)]
    cursor: Option<String>,
    /// Number of scans to list, at most 100
    #[arg(long, default_value_t = 50, value_parser = value_parser!(u32).range(1..=100))]
    limit: u32,
}

/// Runs a command.
pub async fn run(command: LibraryCommand, client: &Client, json: bool) -> anyhow::Result<()> {
    match command {
        LibraryCommand::Report { few } => {
            let report = when_indexed(
                client,
                || client.library_report(Some(few)),
                |it: &LibraryReport| it.indexing,
            )
            .await?;
            if json {
                output::json(&report)
            } else {
                report::print(&report, &report.decode::<additions::LibraryReport>()?)
            }
        }
        LibraryCommand::List(list) => {
            let request = || client.call(Request::<()>::Get, &["v1", "library", "scans"], &list);
            let page = when_indexed(client, request, |it: &ScanPage| it.indexing).await?;
            if json {
                output::json(&page)
            } else {
                print_page(&page, &page.decode::<additions::ScanPage>()?)
            }
        }
    }
    Ok(())
}

/// Repeats a request until the node's index is complete.
async fn when_indexed<T, F: Future<Output = Result<T, ClientError>>>(
    client: &Client,
    request: impl Fn() -> F,
    is_indexing: impl Fn(&T) -> bool,
) -> anyhow::Result<Received<T>> {
    let fetch_response =
        || SCANS.when_complete(client, || request().keep_json(), |it| is_indexing(it));
    let mut response = fetch_response().await?;
    let start = Instant::now();
    // `when_complete` waits only while the node reports progress. The node reports none while it
    // indexes newly arrived records, so poll here until the timeout.
    while is_indexing(&response) {
        if start.elapsed() > INDEXING_TIMEOUT {
            let message = "the node is still indexing the library";
            return Err(Failure::retry("incomplete", message, "try again in a minute").into());
        }
        response = fetch_response().await?;
    }
    Ok(response)
}

fn print_page(page: &ScanPage, extra_fields: &additions::ScanPage) {
    if page.scans.is_empty() {
        return output::line(format_args!("No scans found."));
    }
    let mut table = Table::new([
        "ID",
        "MEMBER",
        "REFERENCE",
        "CAPTURED",
        "NATURE",
        "IMAGES",
        "THREATS",
        "LABELS",
        "SCANNER",
        "REVIEW",
        "SCORE",
    ]);
    for (scan, extra_fields) in page.scans.iter().zip(&extra_fields.scans) {
        let mut reference = scan.reference.as_deref().unwrap_or("-").to_owned();
        if let Some(name) = &extra_fields.file_name {
            reference = format!("{reference} ({name})");
        }
        let captured = scan.captured.as_deref().unwrap_or("-");
        let scanner = scan.scanner.as_deref().unwrap_or("-");
        let day = captured.get(..10).unwrap_or(captured);
        let images = scan.images.to_string();
        let labels = scan.labels.join(", ");
        let threats = match extra_fields.clean {
            _ if extra_fields.open_finding => {
                [&scan.threats[..], &["open finding".into()]].concat().join(", ")
            }
            Some(true) => "none".into(),
            Some(false) if scan.threats.is_empty() => "unknown".into(),
            _ => scan.threats.join(", "),
        };
        let score = extra_fields.score.as_ref().map_or("-".into(), |it| format!("{:.2}", it.value));
        let cells: [&str; 11] = [
            &scan.id,
            &scan.member,
            &reference,
            day,
            &scan.nature,
            &images,
            &threats,
            &labels,
            scanner,
            &scan.review,
            &score,
        ];
        table.row(cells.map(plain));
    }
    output::table(&table);
    output::line(format_args!("Scans: {} of {}.", page.scans.len(), page.total));
    if let Some(next) = &page.next {
        output::line(format_args!("For the next page, add: --cursor {}", plain(next)));
    }
}
