//! The option `--window`.

use std::ops::RangeInclusive;

use clap::Args;
use precinto_analytics::{MANY_RESULTS, Window};
use precinto_client::types::Coverage;
use precinto_protocol::records::Month;

use crate::output;

/// The months from `first` on.
pub(crate) fn months_from(first: Month) -> RangeInclusive<Month> {
    first..=Month(u32::MAX)
}

// Not a doc comment: clap would show it as the description of each command.
#[derive(Clone, Copy, Debug, Args)]
pub(super) struct WindowOption {
    /// Use only the results of the current month and of this many months before it, also for later
    /// scores; default: all
    #[arg(long, value_name = "MONTHS|all")]
    window: Option<Window>,
}

impl WindowOption {
    /// Returns the window. Suggests one if none was chosen and `coverage` counts many results.
    pub(super) fn get(self, coverage: &Coverage) -> Window {
        let held: usize = coverage.sources.iter().map(|it| it.held as usize).sum();
        if self.window.is_none() && held >= MANY_RESULTS {
            output::notice(format_args!(
                "note: a model without a window makes the node load all {held} results at each \
                 start. Train another with --window 12, and compare the two."
            ));
        }
        self.window.unwrap_or(Window::All)
    }
}
