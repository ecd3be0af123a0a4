//! Progress of a long command, shown on a terminal, or reported to the node that runs the command as a job.

use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use serde_json::json;

use crate::{job, output};

/// Shortest pause between two reports to a node, apart from those of a start and an end.
const REPORT_EVERY: Duration = Duration::from_millis(200);

const COUNT: &str = "{prefix} {pos} ({per_sec:0})";
const BAR: &str = "{prefix} [{bar:24}] {pos}/{len} ({per_sec:0}, {eta} left)";
const PLAIN_BAR: &str = "{prefix} [{bar:24}] {pos}/{len}";

/// A progress line on standard error, cleared on drop. It is hidden if standard error is not a terminal.
pub struct Progress {
    bar: ProgressBar,
    reported: Instant,
}

impl Progress {
    /// Starts at zero. Without a `total`, the line shows a count instead of a bar.
    pub fn new(what: &'static str, total: Option<usize>, shown: bool) -> Progress {
        let target =
            if shown { ProgressDrawTarget::stderr() } else { ProgressDrawTarget::hidden() };
        let bar = ProgressBar::with_draw_target(None, target).with_style(style(COUNT));
        let mut progress = Progress { bar: bar.with_prefix(what), reported: Instant::now() };
        if let Some(total) = total {
            progress.expect(total);
        }
        progress.report(true);
        progress
    }

    /// Sets the total.
    pub fn expect(&mut self, total: usize) {
        if self.bar.length().is_none() {
            self.bar.set_style(style(BAR));
        }
        self.bar.set_length(total as u64);
    }

    /// Shows the progress of the node's work. The node reports in large steps, which give no useful rate.
    pub fn set(&mut self, what: &'static str, done: u64, total: u64) {
        self.bar.set_style(style(PLAIN_BAR));
        self.bar.set_prefix(what);
        self.bar.update(|state| {
            state.set_len(total);
            state.set_pos(done);
        });
    }

    /// Counts `more` items as done.
    pub fn add(&mut self, more: usize) {
        self.bar.inc(more as u64);
        self.report(false);
    }

    /// Writes a line of JSON if this process is a node's job. The node recognizes the steps of training by their labels.
    fn report(&mut self, is_start: bool) {
        if job::client().is_none() {
            return;
        }
        let (done, total) = (self.bar.position(), self.bar.length());
        if is_start || Some(done) == total || self.reported.elapsed() >= REPORT_EVERY {
            // More records can arrive than were expected.
            let total = total.map(|it| it.max(done));
            let line =
                json!({ "progress": { "label": self.bar.prefix(), "done": done, "total": total } });
            output::notice(format_args!("{line}"));
            self.reported = Instant::now();
        }
    }
}

fn style(template: &str) -> ProgressStyle {
    ProgressStyle::with_template(template).expect("the templates are valid").progress_chars("#.")
}
