//! Progress of a long command, shown on a terminal.

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

const COUNT: &str = "{prefix} {pos} ({per_sec:0})";
const BAR: &str = "{prefix} [{bar:24}] {pos}/{len} ({per_sec:0}, {eta} left)";

/// A progress line on standard error, cleared on drop. It is hidden if standard error is not a terminal.
pub struct Progress(ProgressBar);

impl Progress {
    /// Starts at zero. Without a `total`, the line shows a count instead of a bar.
    pub fn new(what: &'static str, total: Option<usize>, shown: bool) -> Progress {
        let target =
            if shown { ProgressDrawTarget::stderr() } else { ProgressDrawTarget::hidden() };
        let bar = ProgressBar::with_draw_target(None, target).with_style(style(COUNT));
        let mut progress = Progress(bar.with_prefix(what));
        if let Some(total) = total {
            progress.expect(total);
        }
        progress
    }

    /// Sets the total.
    pub fn expect(&mut self, total: usize) {
        if self.0.length().is_none() {
            self.0.set_style(style(BAR));
        }
        self.0.set_length(total as u64);
    }

    /// Counts `more` items as done.
    pub fn add(&mut self, more: usize) {
        self.0.inc(more as u64);
    }
}

fn style(template: &str) -> ProgressStyle {
    ProgressStyle::with_template(template).expect("the templates are valid").progress_chars("#.")
}
