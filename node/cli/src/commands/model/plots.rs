//! The plots of the HTML model card, as inline SVG.

use maud::{Html, html};
use precinto_analytics::card::{Evaluation, Importance, Method, Segment};

/// Width of every plot, in SVG units.
const WIDTH: f64 = 720.0;

/// Colours that readers with colour blindness can tell apart.
const BLUE: &str = "#0072b2";
const ORANGE: &str = "#d55e00";

/// The scoring methods that [`gain_curves`] compares, each with the colour and the dash pattern of
/// its curve.
const CURVES: [(Method, &str, &str); 4] = [
    (Method::Pooled, BLUE, "none"),
    (Method::Local, ORANGE, "8 4"),
    (Method::HsOrigin, "#009e73", "2 4"),
    (Method::Random, "#77808c", "1 3"),
];

/// Plots recall against the share of cases that is inspected.
pub(super) fn gain_curves(evaluation: &Evaluation) -> Html {
    let x = |share: f64| (60.0 + 640.0 * share).round();
    let y = |share: f64| (330.0 - 315.0 * share).round();
    let curves = CURVES.iter().filter_map(|&(method, colour, dashes)| {
        Some((evaluation.performance_of(method)?, colour, dashes))
    });
    html! {
        svg viewBox=(format!("0 0 {WIDTH} 380")) role="img" aria-label="Gain curves: recall by share of cases inspected" {
            @for percent in (0..=100).step_by(20) {
                @let share = f64::from(percent) / 100.0;
                path.grid d=(format!("M{} {}H{}M{} {}V{}", x(0.0), y(share), x(1.0), x(share), y(0.0), y(1.0))) {}
                text x=(x(0.0) - 6.0) y=(y(share) + 4.0) text-anchor="end" { (percent) " %" }
                text x=(x(share)) y=(y(0.0) + 18.0) text-anchor="middle" { (percent) " %" }
            }
            text x=(x(0.5)) y="372" text-anchor="middle" { "Cases inspected, highest score first" }
            text transform="translate(12 172) rotate(-90)" text-anchor="middle" { "Irregular cases found" }
            @for (index, (performance, colour, dashes)) in curves.enumerate() {
                @let steps = performance.curve.len() as f64;
                @let points = performance.curve.iter().zip(1..).map(|(recall, step)| {
                    format!("L{} {}", x(f64::from(step) / steps), y(recall.0))
                });
                @let legend_y = 250.0 + 20.0 * index as f64;
                path fill="none" stroke=(colour) stroke-width="2.5" stroke-dasharray=(dashes)
                    d=(format!("M{} {}{}M460 {legend_y}h34", x(0.0), y(0.0), points.collect::<String>())) {}
                text x="502" y=(legend_y + 4.0) { (performance.method) }
            }
        }
    }
}

/// Plots feature importance: each feature's share of the total gain of all splits.
pub(super) fn importance(features: &[Importance]) -> Html {
    let rows = features.iter().map(|it| (it.feature.as_str(), vec![it.share.0]));
    bars("Feature importance", &[("Share of the gain", BLUE)], &rows.collect::<Vec<_>>(), |it| {
        format!("{:.1} %", 100.0 * it)
    })
}

/// Plots two rates for each origin: how often its cases are irregular, and how often they are
/// selected. Each rate is shown as a multiple of the average over all cases.
pub(super) fn origins(
    origins: &[&Segment],
    Evaluation { cases, findings, .. }: &Evaluation,
) -> Html {
    let rows = origins.iter().map(|segment| {
        let case_share = segment.cases.max(1) as f64 / (*cases).max(1) as f64;
        // The selected cases are the top 5 % by score, which is one case in 20.
        let counts = [(segment.findings, *findings), (segment.selected, cases.div_ceil(20))];
        let ratios = counts.map(|(count, total)| count as f64 / total.max(1) as f64 / case_share);
        (segment.origin.as_deref().unwrap_or_default(), ratios.into())
    });
    let series = [("Irregular", ORANGE), ("In the top 5 % of scores", BLUE)];
    bars("Results by origin", &series, &rows.collect::<Vec<_>>(), |it| format!("{it:.1} times"))
}

/// Plots numbers as horizontal bars: one bar of each series for each row.
/// Each series is a name and a colour. Each row is a name and one value per series.
fn bars(
    title: &str,
    series: &[(&str, &str)],
    rows: &[(&str, Vec<f64>)],
    label: fn(f64) -> String,
) -> Html {
    const BAR_HEIGHT: f64 = 14.0;
    let left = 16.0 + 7.5 * rows.iter().map(|(name, _)| name.len()).max().unwrap_or(0) as f64;
    let largest = rows.iter().flat_map(|(_, values)| values).fold(0.01, |a, b| b.max(a));
    let top = |row: usize| 28.0 + row as f64 * (BAR_HEIGHT * series.len() as f64 + 8.0);
    html! {
        svg viewBox=(format!("0 0 {WIDTH} {}", top(rows.len()))) role="img" aria-label=(title) {
            @for (index, (name, colour)) in series.iter().enumerate() {
                rect x=(left + 130.0 * index as f64) y="3" width="12" height="12" fill=(colour) {}
                text x=(left + 130.0 * index as f64 + 18.0) y="14" { (name) }
            }
            @for (row, (name, values)) in rows.iter().enumerate() {
                text x=(left - 8.0) y=(top(row) + BAR_HEIGHT * series.len() as f64 / 2.0 + 4.0) text-anchor="end" { (name) }
                @for (index, (value, (_, colour))) in values.iter().zip(series).enumerate() {
                    @let y = top(row) + BAR_HEIGHT * index as f64;
                    @let width = ((WIDTH - left - 60.0) * value / largest).round().max(0.0);
                    rect x=(left) y=(y) width=(width) height=(BAR_HEIGHT - 1.0) fill=(colour) {}
                    text x=(left + width + 5.0) y=(y + 11.0) font-size="11" { (label(*value)) }
                }
            }
        }
    }
}
