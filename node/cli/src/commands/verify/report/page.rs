//! The report as a self-contained HTML page. It loads nothing and runs no script.

use maud::{DOCTYPE, Html, html};

use super::{
    NOT_PROVEN, Report,
    rows::{Outcome, Row},
};
use crate::output;

const STYLE: &str = include_str!("page.css");

/// Maximum number of files in the list of problems at the top of the page. The table below has all
/// of them.
const MAX_LISTED_PROBLEMS: usize = 20;

pub(super) fn page(report: &Report) -> Html {
    let problems: Vec<_> = report.needing_attention().collect();
    html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'";
                title { "Verification report: " (report.directory) }
                style { (Html::from_already_escaped_const(STYLE)) }
            }
            body {
                main {
                    h1 { "Verification report" }
                    @if let Some(counts) = report.answer_counts() { p.lead { "Answers: " (counts) } }
                    p { b { (report.headline()) } }
                    p { "\"Verified\" means that a file is genuine, not that its answer is yes." }
                    @if !problems.is_empty() {
                        ul.attention {
                            @for (row, reason) in problems.iter().take(MAX_LISTED_PROBLEMS) { li { b { (row.path) } ": " (reason) } }
                            @if problems.len() > MAX_LISTED_PROBLEMS { li { (problems.len() - MAX_LISTED_PROBLEMS) " more at the top of the table" } }
                        }
                    }
                    dl { @for (name, value) in report.header_fields() { dt { (name) } dd { (value) } } }
                    table {
                        thead { tr { @for heading in ["File", "Answer and question", "Subject", "Verification", "Signed"] { th scope="col" { (heading) } } } }
                        tbody { @for row in &report.files { (file_rows(report, row)) } }
                    }
                    h2 { "Limits" }
                    p { (NOT_PROVEN) }
                }
            }
        }
    }
}

/// Renders the table rows of one file. An answer is *overtaken* if newer data changes it.
fn file_rows(report: &Report, row: &Row) -> Html {
    let conclusion = &row.conclusion;
    html! {
        tr.failed[row.result != Outcome::Verified && !row.is_unrelated].overtaken[row.is_overtaken] {
            td { (row.path) @if let Some(digest) = &row.sha256 { code { "SHA-256 " (digest) } } }
            @if let Some(reason) = &row.reason {
                td colspan="4" { b { (row.result_label()) } ": " (reason) }
            } @else {
                td class=(row.class().label()) {
                    b { (conclusion.headline()) }
                    @if !conclusion.question.is_empty() { div { (conclusion.question) } }
                    @for note in row.notes() { div.note { (note) } }
                }
                td { (conclusion.about()) }
                td { (row.result_label()) small { (conclusion.kind_label()) } }
                td {
                    @if let Some((height, time_ms)) = conclusion.height.zip(conclusion.time_ms) { (output::time(time_ms)) " UTC, height " (height) }
                    small { (report.signers(row)) }
                }
            }
        }
        @for (position, entry) in (1_usize..).zip(conclusion.listed_entries()) {
            tr.overtaken[entry.overtaken.is_some()] {
                td { small { (row.path) ", entry " (position) } (entry.entry) }
                td class=(entry.class().label()) {
                    b { (entry.headline()) }
                    @for note in entry.notes() { div.note { (note) } }
                }
                td { (entry.subject) }
                td colspan="2" { (entry.result_label()) }
            }
        }
    }
}
