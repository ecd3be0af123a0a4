//! Calendar months: the precision with which a record's public facts state a date.

use core::{fmt, str::FromStr};

use minicbor::{Decode, Encode};

use crate::aeo::Date;

/// A calendar month: its year times 12, plus 0 for January to 11 for December.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
#[cbor(transparent)]
pub struct Month(#[n(0)] pub u32);

impl Month {
    /// The earliest accepted month, January 1990. Earlier months are treated as typing errors,
    /// because no useful electronic results exist from that time.
    pub const FIRST: Month = Month(1990 * 12);

    /// Returns the month that contains `day`.
    pub fn of(day: Date) -> Month {
        let (year, month, _) = day.civil();
        Month(year * 12 + month - 1)
    }
}

impl fmt::Display for Month {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:04}-{:02}", self.0 / 12, self.0 % 12 + 1)
    }
}

/// The text is not a month in the format `YYYY-MM`, in 1970 or later.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("expected a month as YYYY-MM, 1970 or later")]
pub struct ParseMonthError;

impl FromStr for Month {
    type Err = ParseMonthError;

    fn from_str(text: &str) -> Result<Month, ParseMonthError> {
        let first_day = Date::parse(&alloc::format!("{text}-01"));
        first_day.map(Month::of).ok_or(ParseMonthError)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::string::ToString;

    #[test]
    fn months_round_trip_and_follow_each_other() {
        assert_eq!("1990-01".parse(), Ok(Month::FIRST));
        assert_eq!("2026-12".parse(), Ok(Month(2026 * 12 + 11)));
        for month in Month::FIRST.0..Month::FIRST.0 + 600 {
            assert_eq!(Month(month).to_string().parse(), Ok(Month(month)));
        }
        for bad in ["", "2026", "2026-13", "2026-1", "2026-01-01", "1969-12"] {
            assert_eq!(bad.parse::<Month>(), Err(ParseMonthError), "{bad}");
        }
    }

    #[test]
    fn a_day_is_in_its_month() {
        for (day, month) in [("2026-01-31", "2026-01"), ("2024-02-29", "2024-02")] {
            assert_eq!(Date::parse(day).map(Month::of), month.parse().ok());
        }
    }
}
