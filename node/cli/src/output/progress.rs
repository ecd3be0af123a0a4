//! Progress of a long command, shown on a terminal, or reported to the node that runs the command
//! as a job.

use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use serde_json::json;

use crate::{job, output};

/// Minimum interval between reports to the node while the total and the percentage are unchanged.
const REPORT_INTERVAL: Duration = Duration::from_millis(200);

const COUNTER_TEMPLATE: &str = "{prefix} {pos} ({per_sec:0})";
const BAR_WITH_RATE_TEMPLATE: &str = "{prefix} [{bar:24}] {pos}/{len} ({per_sec:0}, {eta} left)";
const PLAIN_BAR_TEMPLATE: &str = "{prefix} [{bar:24}] {pos}/{len}";

/// A progress line on standard error, cleared on drop. It is hidden if standard error is not a
/// terminal.
pub struct Progress {
    bar: ProgressBar,
    last_report: Option<Report>,
}

/// A snapshot of the progress, as it is reported to the node.
#[derive(Clone, Copy)]
struct Report {
    at: Instant,
    done: u64,
    total: Option<u64>,
}

impl Report {
    /// Whether this report must be sent, given the `last` one sent. A changed total or percentage
    /// is always sent, because the next update may be many minutes away.
    fn is_due(self, last: Report) -> bool {
        let percent = |it: Report| it.total.map(|total| (it.done * 100 / total.max(1)).min(100));
        self.total != last.total
            || percent(self) != percent(last)
            || self.at - last.at >= REPORT_INTERVAL
    }
}

impl Progress {
    /// Starts at zero. Without a `total`, the line shows a count instead of a bar.
    pub fn new(label: &'static str, total: Option<usize>, is_visible: bool) -> Progress {
        let target =
            if is_visible { ProgressDrawTarget::stderr() } else { ProgressDrawTarget::hidden() };
        let bar = ProgressBar::with_draw_target(None, target).with_style(style(COUNTER_TEMPLATE));
        let mut progress = Progress { bar: bar.with_prefix(label), last_report: None };
        if let Some(total) = total {
            progress.set_total(total);
        }
        progress.report();
        progress
    }

    /// Sets the total.
    pub fn set_total(&mut self, total: usize) {
        if self.bar.length().is_none() {
            self.bar.set_style(style(BAR_WITH_RATE_TEMPLATE));
        }
        self.bar.set_length(total as u64);
    }

    /// Shows the progress of work that runs at the node. No rate is shown, because the node's
    /// updates are too coarse to compute one.
    pub fn set(&mut self, label: &'static str, done: u64, total: u64) {
        self.bar.set_style(style(PLAIN_BAR_TEMPLATE));
        self.bar.set_prefix(label);
        self.bar.update(|state| {
            state.set_len(total);
            state.set_pos(done);
        });
    }

    /// Counts `count` items as done.
    pub fn add(&mut self, count: usize) {
        self.bar.inc(count as u64);
        self.report();
    }

    /// Writes a line of JSON if this process is a node's job. The node recognizes the steps of
    /// training by their labels.
    fn report(&mut self) {
        if job::client().is_none() {
            return;
        }
        let done = self.bar.position();
        let total = self.bar.length();
        let report = Report { at: Instant::now(), done, total };
        if self.last_report.is_none_or(|last| report.is_due(last)) {
            // Raise the total if more records arrived than were expected.
            let total = total.map(|it| it.max(done));
            let line =
                json!({ "progress": { "label": self.bar.prefix(), "done": done, "total": total } });
            output::notice(format_args!("{line}"));
            self.last_report = Some(report);
        }
    }
}

fn style(template: &str) -> ProgressStyle {
    ProgressStyle::with_template(template).expect("the templates are valid").progress_chars("#.")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_report_is_due_after_the_interval_or_when_the_total_or_percentage_changes() {
        let start = Instant::now();
        let is_due = |(done, total), elapsed_ms, next: (u64, Option<u64>)| {
            let at = start + Duration::from_millis(elapsed_ms);
            Report { at, done: next.0, total: next.1 }.is_due(Report { at: start, done, total })
        };
        assert!(is_due((0, None), 1, (1, Some(12))), "the total became known");
        assert!(is_due((1, Some(12)), 1, (2, Some(12))), "the percentage changed");
        assert!(is_due((0, Some(10)), 1, (0, Some(20))), "only the total changed");
        assert!(is_due((999, Some(1_000)), 1, (1_000, Some(1_000))), "the percentage reached 100");
        assert!(!is_due((1, Some(1_000)), 199, (2, Some(1_000))));
        assert!(is_due((1, Some(1_000)), 200, (2, Some(1_000))));
        assert!(!is_due((1, None), 1, (500, None)));
        assert!(
            !is_due((5, Some(0)), 1, (6, Some(0))),
            "the percentage stays at 100 above the total"
        );
    }
}
