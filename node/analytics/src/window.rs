//! The months of control results from which a model learns, and from which its rates are computed.
//!
//! A window only filters the inputs. A result belongs to the month of its control, which is public
//! on the ledger, so a node can apply a window without decrypting anything.

use std::{fmt, str::FromStr};

use precinto_protocol::{aeo::Date, records::Month};

use crate::{FEATURE_VERSION, WINDOW_FEATURE_VERSION, card::Warning};

/// From this many results on, loading them all slows a node's start noticeably.
pub const MANY_RESULTS: usize = 200_000;

/// A window is too thin if its results are fewer than the model's training records, divided by this
/// number.
const THIN_DIVISOR: u64 = 4;

/// A span of months that ends with the current one. A longer window is the greater one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub enum Window {
    /// The current month, and this many months before it.
    Months(u16),
    /// All months.
    #[default]
    All,
}

impl Window {
    /// The longest window that is not [`Window::All`], in months.
    pub const MAX_MONTHS: u16 = 600;

    /// Returns the shortest window that includes `month` on `today`.
    pub fn reaching(month: Month, today: Date) -> Window {
        let months = u16::try_from(Month::of(today).0.saturating_sub(month.0).max(1)).ok();
        months.filter(|it| *it <= Window::MAX_MONTHS).into()
    }

    /// Returns the oldest month of the window on a day.
    pub fn first_month(self, day: Date) -> Month {
        Month(self.months().map_or(0, |months| Month::of(day).0.saturating_sub(months.into())))
    }

    /// Returns the number of months before the current one; `None` for all months.
    pub fn months(self) -> Option<u16> {
        if let Window::Months(months) = self { Some(months) } else { None }
    }

    /// Returns the feature version of a new model with this window.
    pub fn feature_version(self) -> u64 {
        if self == Window::All { FEATURE_VERSION } else { WINDOW_FEATURE_VERSION }
    }

    /// Returns a warning if the window now has far fewer `cases` than the model's `records`.
    pub fn thinness_warning(self, cases: u64, records: u64) -> Option<Warning> {
        let months = self.months().filter(|_| cases * THIN_DIVISOR < records)?;
        let message = format!(
            "The model's window of {months} months now has only {cases} controls, so its rates know \
             much less than in its training. File the newer control results, or train a model with \
             a longer window."
        );
        Some(Warning::new("thin-window", message))
    }
}

impl From<Option<u16>> for Window {
    fn from(months: Option<u16>) -> Window {
        months.map_or(Window::All, Window::Months)
    }
}

impl FromStr for Window {
    type Err = String;

    fn from_str(text: &str) -> Result<Window, String> {
        match text.parse() {
            Ok(months @ 1..=Window::MAX_MONTHS) => Ok(Window::Months(months)),
            _ if text == "all" => Ok(Window::All),
            _ => Err(format!("use a number of months from 1 to {}, or all", Window::MAX_MONTHS)),
        }
    }
}

impl fmt::Display for Window {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Window::Months(months) => months.fmt(f),
            Window::All => f.write_str("all"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_window_has_the_current_month_and_that_many_before_it() {
        let first = |window: &str, day| {
            window.parse::<Window>().unwrap().first_month(Date::parse(day).unwrap()).to_string()
        };
        assert_eq!(first("12", "2027-01-31"), "2026-01");
        assert_eq!(first("12", "2027-02-01"), "2026-02");
        assert_eq!(first("all", "2027-02-01"), "0000-01");
        for text in ["0", "601", "-1", "1.5", "", "All"] {
            assert!(text.parse::<Window>().is_err(), "{text}");
        }
    }

    #[test]
    fn the_window_that_reaches_a_month_is_the_shortest() {
        let today = Date::parse("2027-01-05").unwrap();
        let reaching = |month: &str| Window::reaching(month.parse().unwrap(), today).to_string();
        assert_eq!(
            ["2027-03", "2026-10", "1977-01", "1976-12"].map(reaching),
            ["1", "3", "600", "all"]
        );
    }
}
