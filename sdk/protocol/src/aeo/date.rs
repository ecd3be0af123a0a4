//! Calendar dates.

use core::fmt;

use minicbor::{Decode, Encode};

/// A calendar date as days since 1970-01-01 (RFC 8943).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
#[cbor(transparent)]
pub struct Date(#[n(0)] pub u32);

/// Milliseconds in a day.
pub const DAY_MS: u64 = 86_400_000;

impl Date {
    /// Returns the UTC date of a Unix time in milliseconds.
    pub fn of_ms(time_ms: u64) -> Date {
        Date(u32::try_from(time_ms / DAY_MS).unwrap_or(u32::MAX))
    }

    /// Parses `YYYY-MM-DD`. Returns `None` unless the text is a valid date in 1970 or later.
    pub fn parse(text: &str) -> Option<Date> {
        let bytes = text.as_bytes();
        if bytes.len() != 10 || bytes[4] != b'-' || bytes[7] != b'-' {
            return None;
        }
        let number = |range: core::ops::Range<usize>| -> Option<u32> {
            let digits = &text[range];
            digits.bytes().all(|b| b.is_ascii_digit()).then(|| digits.parse().ok())?
        };
        let year = number(0..4)?;
        let month = number(5..7)?;
        let day = number(8..10)?;
        if year < 1970 || !(1..=12).contains(&month) || day < 1 || day > days_in_month(year, month)
        {
            return None;
        }
        let days_before_month: u32 = (1..month).map(|m| days_in_month(year, m)).sum();
        Some(Date(u32::try_from(days_before_year(year)).ok()? + days_before_month + day - 1))
    }

    /// Returns the year, the month (1 to 12) and the day (1 to 31).
    pub fn civil(self) -> (u32, u32, u32) {
        let days = u64::from(self.0);
        // Estimate the year from the average length of a Gregorian year. The loops correct the
        // estimate.
        let mut year = 1970 + (days * 400 / 146_097) as u32;
        while days_before_year(year + 1) <= days {
            year += 1;
        }
        while days_before_year(year) > days {
            year -= 1;
        }
        let mut day = (days - days_before_year(year)) as u32;
        let mut month = 1;
        while day >= days_in_month(year, month) {
            day -= days_in_month(year, month);
            month += 1;
        }
        (year, month, day + 1)
    }
}

impl fmt::Display for Date {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (year, month, day) = self.civil();
        write!(f, "{year:04}-{month:02}-{day:02}")
    }
}

fn is_leap_year(year: u32) -> bool {
    year.is_multiple_of(4) && (!year.is_multiple_of(100) || year.is_multiple_of(400))
}

fn days_in_month(year: u32, month: u32) -> u32 {
    match month {
        2 if is_leap_year(year) => 29,
        2 => 28,
        4 | 6 | 9 | 11 => 30,
        _ => 31,
    }
}

/// Days from 1970-01-01 to 1 January of `year`. The result is a `u64`, because [`Date::civil`] also
/// passes the year after the highest date, whose day number exceeds a `u32`.
fn days_before_year(year: u32) -> u64 {
    let year = u64::from(year);
    let previous_year = year - 1;
    let leap_years_through = |y: u64| y / 4 - y / 100 + y / 400;
    (year - 1970) * 365 + leap_years_through(previous_year) - leap_years_through(1969)
}

impl Date {
    /// The last supported date, 9999-12-31. Later dates have no RFC 3339 representation.
    pub const LAST: Date = Date(2_932_896);

    /// Returns the first millisecond of the day (UTC), as Unix time.
    pub fn start_ms(self) -> u64 {
        u64::from(self.0) * DAY_MS
    }

    /// Returns the first millisecond after the day (UTC), as Unix time.
    pub fn end_ms(self) -> u64 {
        self.start_ms() + DAY_MS
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::string::ToString;

    #[test]
    fn dates_round_trip_over_leap_years_and_centuries() {
        assert_eq!(Date::parse("1970-01-01"), Some(Date(0)));
        assert_eq!(Date::parse("2000-03-01"), Some(Date(11_017)));
        assert_eq!(Date::parse("2026-11-22"), Some(Date(20_779)));
        for day in (0..60_000).chain([100_000, 1_000_000]) {
            let text = Date(day).to_string();
            assert_eq!(Date::parse(&text), if text.len() == 10 { Some(Date(day)) } else { None });
        }
        for bad in [
            "2026-02-29",
            "2026-13-01",
            "2026-00-10",
            "1969-12-31",
            "26-1-1",
            "2026/01/01",
            "２026-1-1",
        ] {
            assert_eq!(Date::parse(bad), None, "{bad}");
        }
    }

    #[test]
    fn the_highest_date_does_not_overflow() {
        assert_eq!(Date::of_ms(u64::MAX).civil(), (11_761_191, 1, 20));
    }

    #[test]
    fn the_last_supported_date_is_the_end_of_year_9999() {
        assert_eq!(Date::parse("9999-12-31"), Some(Date::LAST));
        assert_eq!(Date(1).start_ms(), Date(0).end_ms());
    }
}
