//! The option `--window`, and reading the results of a window.

use std::ops::RangeInclusive;

use clap::Args;
use precinto_analytics::{DEFAULT_WINDOW_RESULTS, Input, Window};
use precinto_client::types::Coverage;
use precinto_protocol::{aeo::Date, records::Month};

/// The months from `first` on.
pub(crate) fn months_from(first: Month) -> RangeInclusive<Month> {
    first..=Month(u32::MAX)
}

// Not a doc comment: clap would show it as the description of each command.
#[derive(Clone, Copy, Debug, Args)]
pub(super) struct WindowOption {
    /// Use only the results of the current month and of this many months before it, also for later
    /// scores; default: the fewest whole years with 200,000 results, or else all
    #[arg(long, value_name = "MONTHS|all")]
    window: Option<Window>,
}

impl WindowOption {
    /// Reads the results of the chosen window that ends with the month of `last_day`, or of the
    /// default window. `read` returns the results of some months. `coverage` counts all results.
    pub(super) async fn read(
        self,
        last_day: Date,
        coverage: &Coverage,
        read: impl AsyncFnMut(RangeInclusive<Month>) -> anyhow::Result<Vec<Input>>,
    ) -> anyhow::Result<(Window, Vec<Input>)> {
        let held = coverage.sources.iter().map(|it| it.held as usize).sum();
        let is_usable = |it: &Input| !it.findings_only && it.result.unpack().label().is_some();
        read_window(self.window, last_day, (held, DEFAULT_WINDOW_RESULTS), is_usable, read).await
    }
}

/// Without a `chosen` window, reads one year after the other, backwards, until `wanted` of the
/// `held` results are usable.
async fn read_window<T>(
    chosen: Option<Window>,
    last_day: Date,
    (held, wanted): (usize, usize),
    is_usable: impl Fn(&T) -> bool,
    mut read: impl AsyncFnMut(RangeInclusive<Month>) -> anyhow::Result<Vec<T>>,
) -> anyhow::Result<(Window, Vec<T>)> {
    if let Some(window) = chosen.or((held < wanted).then_some(Window::All)) {
        return Ok((window, read(months_from(window.first_month(last_day))).await?));
    }
    let mut results = Vec::new();
    let mut usable = 0;
    let mut last_month = Month(u32::MAX);
    for window in (12..=Window::MAX_MONTHS).step_by(12).map(Window::Months) {
        let first_month = window.first_month(last_day);
        let year = read(first_month..=last_month).await?;
        usable += year.iter().filter(|it| is_usable(it)).count();
        results.extend(year);
        if usable >= wanted {
            return Ok((window, results));
        }
        if results.len() >= held || first_month <= Month::FIRST {
            break;
        }
        last_month = Month(first_month.0 - 1);
    }
    Ok((Window::All, results))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reads from ten years with ten results a month, of which `usable` are usable. Returns the
    /// window, and the numbers of results and of requests.
    async fn read(chosen: Option<&str>, usable: u32, wanted: usize) -> (String, usize, usize) {
        let today = Date::parse("2027-01-05").unwrap();
        let months = (0..120).map(|age| Month(Month::of(today).0 - age));
        let all =
            Vec::from_iter(months.flat_map(|month| (0..10).map(move |at| (month, at < usable))));
        let mut requests = 0;
        let read = async |months: RangeInclusive<Month>| {
            requests += 1;
            Ok(Vec::from_iter(all.iter().filter(|it| months.contains(&it.0))))
        };
        let chosen = chosen.map(|it| it.parse().unwrap());
        let (window, results) =
            read_window(chosen, today, (all.len(), wanted), |it| it.1, read).await.unwrap();
        (window.to_string(), results.len(), requests)
    }

    #[tokio::test]
    async fn the_default_is_the_fewest_whole_years_with_enough_usable_results() {
        assert_eq!(read(None, 10, 130).await, ("12".into(), 130, 1));
        assert_eq!(read(None, 10, 131).await, ("24".into(), 250, 2));
        assert_eq!(read(None, 5, 130).await, ("36".into(), 370, 3));
        assert_eq!(read(None, 10, 1_201).await, ("all".into(), 1_200, 1));
        assert_eq!(read(None, 5, 601).await, ("all".into(), 1_200, 10));
        assert_eq!(read(Some("3"), 10, 130).await, ("3".into(), 40, 1));
        assert_eq!(read(Some("all"), 10, 130).await, ("all".into(), 1_200, 1));
    }
}
