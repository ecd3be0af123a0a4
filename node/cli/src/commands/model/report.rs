//! The model card as a self-contained HTML page. It loads nothing and runs no script.

use std::path::Path;

use maud::{DOCTYPE, Html, html};
use precinto_analytics::card::{Card, Evaluation, Segment, Warning};

use super::{card, plots, show::Lifecycle, write_file};
use crate::output::{self, Table};

const STYLE: &str = include_str!("report.css");

/// Writes the page.
pub(super) fn write(
    path: &Path,
    card: &Card,
    status: &str,
    lifecycle: Option<&Lifecycle>,
) -> anyhow::Result<()> {
    write_file(path, page(card, status, lifecycle).into_string().as_bytes())?;
    output::notice(format_args!("Wrote the model card to {}", path.display()));
    Ok(())
}

fn page(card: &Card, status: &str, lifecycle: Option<&Lifecycle>) -> Html {
    html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'";
                title { "Model card: " (card.reference) }
                style { (Html::from_already_escaped_const(STYLE)) }
            }
            body {
                h1 { "Model " (card.reference) " " span.status { (status) } }
                p { (card::summary(card)) }
                @for warning in &card.warnings {
                    p.warning { strong { "Warning: " } (warning.message) }
                }
                @for warning in lifecycle.iter().flat_map(|it| &it.health).flat_map(|it| &it.warnings) {
                    @if card.warnings.iter().all(|it| it.message != warning.message) {
                        p.warning { strong { "Warning: " } (warning.message) }
                    }
                }
                @if let Some(assessment) = lifecycle.and_then(|it| it.health.as_ref()?.since_training.as_ref()) {
                    p { strong { "Since training: " } (assessment.summary) }
                }
                @if let Some(evaluation) = &card.evaluation { (evaluation_section(evaluation, &card.warnings)) }
                @if !card.threats.is_empty() {
                    h2 { "Threats" }
                    p { (card::THREATS_INTRODUCTION) }
                    (table(&card::threat_table(&card.threats)))
                }
                @if let Some(money) = card.evaluation.as_ref().and_then(|it| it.money.as_ref()) {
                    p { (card::recovered_duties_heading(money)) }
                    (table(&card::recovered_duties_table(money)))
                }
                @if let Some(thresholds) = &card.thresholds {
                    h2 { "Thresholds" }
                    p { (card::describe_thresholds(thresholds, &card.warnings)) }
                    @if let Some(rows) = card::threshold_table(thresholds) { (table(&rows)) }
                }
                h2 { "Feature importance" }
                p { "Each feature's share of the total gain of all splits." }
                (plots::importance(&card.importance))
                h2 { "Training data" }
                (table(&card::source_table(&card.data)))
                p { (card::describe_excluded_results(&card.data)) }
                p { (card::explain_scores(card)) " " (card::selection_bias(&card.data)) }
                @if let Some(lifecycle) = lifecycle {
                    h2 { "Status history" }
                    (table(&lifecycle.table()))
                    @if let Some(changes) = lifecycle.changes { p { (changes.describe()) } }
                }
                h2 { "Lineage" }
                dl {
                    dt { "Trained" } dd { (card.trained) }
                    dt { "Feature version" } dd { (card.feature_version) }
                    dt { "Model file, SHA-256" } dd { code { (card.file.sha256) } }
                    dt { "Training manifest, root" } dd { code { (card.manifest_root) } }
                    @if let Some(digest) = &card.table {
                        dt { "Feature table, SHA-256" } dd { code { (digest) } }
                    }
                }
            }
        }
    }
}

fn evaluation_section(evaluation: &Evaluation, warnings: &[Warning]) -> Html {
    let segments = evaluation.segments.iter();
    let (origins, other_segments): (Vec<_>, Vec<_>) = segments.partition(|it| it.origin.is_some());
    html! {
        h2 { "Performance" }
        @if let Some(random_summary) = card::random_control_summary(evaluation, warnings) { p.lead { (random_summary) } }
        @if let Some(gain) = card::describe_pooling_gain(evaluation) { p { (gain) } }
        (plots::gain_curves(evaluation))
        p {
            "A model with the same settings was trained on the results before the test period. "
            "Precision is the share of the inspected cases that is irregular. "
            "Recall is the share of the irregular cases that is inspected."
        }
        p { (card::describe_test_cases(evaluation)) }
        (table(&card::method_table(evaluation, card::BUDGET_PERCENT)))
        details {
            summary { "Other inspection budgets" }
            @for budget_percent in [1, 2, 10] { (table(&card::method_table(evaluation, budget_percent))) }
        }
        @if !other_segments.is_empty() { (table(&segment_table("PART OF THE TEST CASES", &other_segments))) }
        @if !origins.is_empty() {
            h2 { "Results by origin" }
            p { "Both bars are multiples of the average of all test cases. An origin whose second bar is much longer than its first deserves a closer look." }
            (plots::origins(&origins, evaluation))
            (table(&segment_table("ORIGIN", &origins)))
        }
    }
}

fn segment_table(heading: &str, segments: &[&Segment]) -> Table {
    let mut table = Table::new([heading, "CASES", "IRREGULAR", "IN THE TOP 5 %", "AUC"]);
    for segment in segments {
        let name = match segment.kind.as_str() {
            "unbiased" => "Random and campaign controls",
            "unseen" => "Cases that the lookup has not seen",
            kind => segment.origin.as_deref().unwrap_or(kind),
        };
        table.row([
            name.into(),
            segment.cases.to_string(),
            card::percent(segment.findings, segment.cases),
            card::percent(segment.selected, segment.cases),
            segment.auc.map_or_else(|| "-".into(), |auc| format!("{:.2}", auc.0)),
        ]);
    }
    table
}

fn table(table: &Table) -> Html {
    html! {
        div.scroll { table {
            thead { tr { @for heading in &table.headings { th scope="col" { (heading) } } } }
            tbody { @for row in &table.rows { tr { @for cell in row { td { (cell) } } } } }
        } }
    }
}

#[cfg(test)]
mod tests {
    use precinto_records::{RecordType, Schema};

    use super::*;

    #[test]
    fn the_page_has_three_plots_and_escapes_html_in_the_card() {
        let mut card: Card =
            serde_json::from_str(Schema::newest(RecordType::Model).example).unwrap();
        card.engine = "<script>alert(1)</script>".into();
        card.importance[0].feature = "</svg><img src=x>".into();
        let page = page(&card, "active", None).into_string();
        assert_eq!(page.matches("<svg").count(), 3);
        assert!(page.contains("&lt;script&gt;") && page.contains("Own data only"));
        assert!(!["<script", "<img", "NaN", "://"].iter().any(|it| page.contains(it)), "{page}");
    }
}
