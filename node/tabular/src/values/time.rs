//! Dates with a time of day, and time zones.

use jiff::{
    civil::{Date, DateTime, Time},
    fmt::strtime::BrokenDownTime,
    tz::{AmbiguousOffset, Offset, TimeZone},
};

use super::{DayOrder, Misread, Spelling, date, is_digits, normalize_to_ascii};
use crate::{Cell, Error, Remedy};

/// Longest text that is examined, in bytes.
const MAX_BYTES: usize = 200;

/// The date and time parsed from a cell.
struct ParsedTime {
    /// The local date and time. The time is midnight if the cell holds only a date.
    date_time: DateTime,
    /// The digits of the fractional seconds.
    fraction: String,
    /// The offset in RFC 3339's form.
    offset: Option<String>,
}

impl ParsedTime {
    fn new(date_time: DateTime, offset: Option<String>) -> ParsedTime {
        let fraction =
            format!("{:09}", date_time.subsec_nanosecond()).trim_end_matches('0').to_owned();
        ParsedTime { date_time, fraction, offset }
    }
}

impl Spelling {
    /// Reads a date as `YYYY-MM-DD`. The times 00:00:00 and 23:59:59, which databases add to dates,
    /// are ignored.
    ///
    /// # Errors
    /// If the cell is not a date, is ambiguous, or has another time of day.
    pub fn date(&self, cell: &Cell) -> Result<String, Misread> {
        let ParsedTime { date_time, fraction, .. } = self.parse_date_time(cell, self.days)?;
        match (date_time.hour(), date_time.minute(), date_time.second()) {
            (0, 0, 0) if fraction.bytes().all(|it| it == b'0') => Ok(date_time.date().to_string()),
            (23, 59, 59) => Ok(date_time.date().to_string()),
            _ => Err(Misread::new(
                "has a time of day, but the field is a date",
                "write only the date",
            )
            .with_code("time-in-date")),
        }
    }

    /// Reads a time as RFC 3339. Fractions of a second are dropped, and a date stands for the first
    /// instant of its day.
    ///
    /// # Errors
    /// If the cell is not a time, or if it has no offset and the time zone does not determine a
    /// unique offset.
    pub fn time(&self, cell: &Cell) -> Result<String, Misread> {
        let ParsedTime { date_time, offset, .. } = self.parse_date_time(cell, self.days)?;
        let (date_time, offset) = match offset {
            Some(offset) => (date_time, offset),
            None => self.resolve_in_zone(date_time)?,
        };
        let date = date_time.date();
        let hour = date_time.hour();
        let minute = date_time.minute();
        let second = date_time.second();
        let time = format!("{date}T{hour:02}:{minute:02}:{second:02}{offset}");
        // If the cell already holds this RFC 3339 text, keep its letter case.
        Ok(if time.eq_ignore_ascii_case(cell.text()) { cell.text().into() } else { time })
    }

    /// Returns the date and the time of day as they are written, with the offset if there is one.
    pub fn local_time(&self, cell: &Cell) -> Option<String> {
        let ParsedTime { date_time, offset, .. } = self.parse_date_time(cell, self.days).ok()?;
        Some(format!("{date_time}{}", offset.unwrap_or_default()))
    }

    /// Parses a cell's date, assuming the given order of day and month.
    pub(super) fn day(&self, cell: &Cell, order: DayOrder) -> Option<Date> {
        self.parse_date_time(cell, order).ok().map(|it| it.date_time.date())
    }

    /// Resolves a local time in the file's time zone, and returns the time with its UTC offset.
    fn resolve_in_zone(&self, mut date_time: DateTime) -> Result<(DateTime, String), Misread> {
        let Some(zone) = &self.zone else {
            let hint =
                "add an offset such as -03:00, or name the zone, such as America/Montevideo or UTC";
            return Err(Misread::new("has no time zone", hint)
                .with_code("no-zone")
                .with_remedy(Remedy::without_choices("zone")));
        };
        let mut offset = zone.to_ambiguous_timestamp(date_time).offset();
        // Treat midnight as the first instant of its day, even if a clock change skips or repeats
        // it. Databases often write a plain date as midnight.
        if date_time.time() == Time::midnight()
            && let Ok(day_start) = zone.to_timestamp(date_time)
            && zone.to_datetime(day_start).date() == date_time.date()
        {
            date_time = zone.to_datetime(day_start);
            offset = AmbiguousOffset::Unambiguous { offset: zone.to_offset(day_start) };
        }
        let reason = match offset {
            AmbiguousOffset::Unambiguous { offset } => match format_offset(offset) {
                Some(offset) => return Ok((date_time, offset)),
                // The offset has seconds, as in the local mean time that preceded standard time.
                None => "is earlier than the zone's standard time",
            },
            AmbiguousOffset::Gap { .. } => {
                "does not exist in the zone, because the clocks moved forward"
            }
            AmbiguousOffset::Fold { .. } => {
                "is ambiguous in the zone, because the clocks moved back"
            }
        };
        Err(Misread::new(
            reason,
            "write the time with its offset, such as 2026-03-14T09:30:00-03:00",
        )
        .with_code("ambiguous-time"))
    }

    fn parse_date_time(&self, cell: &Cell, order: DayOrder) -> Result<ParsedTime, Misread> {
        let text = match cell {
            Cell::Formatted(shown) if self.date_format.as_deref() == Some(date::SERIAL) => {
                &shown.value
            }
            _ => cell.text(),
        };
        let text = &*normalize_to_ascii(text);
        if text.len() > MAX_BYTES || matches!(cell, Cell::Error(_)) {
            return Err(date::invalid_date());
        }
        if let Some(parsed_time) =
            self.date_format.as_deref().and_then(|pattern| parse_with_pattern(pattern, text))
            && !matches!(cell, Cell::Time(_))
        {
            return Ok(parsed_time);
        }
        let Some(colon) = text.find(':') else {
            return Ok(ParsedTime::new(
                date::read(text, order)?.to_datetime(Time::midnight()),
                None,
            ));
        };
        let (day, time_of_day) =
            text.split_at(text[..colon].trim_end_matches(|it: char| it.is_ascii_digit()).len());
        let day = day.strip_suffix(|character: char| {
            character.is_whitespace() || matches!(character, 'T' | 't')
        });
        let day = day.ok_or_else(date::invalid_date)?;
        // The pattern that an error offers for a two-digit year covers only the date.
        let by_pattern = || parse_with_pattern(self.date_format.as_deref()?, day);
        let day = date::read(day, order)
            .or_else(|error| by_pattern().map(|it| it.date_time.date()).ok_or(error))?;
        let (time, fraction, offset) = read_time_of_day(time_of_day).ok_or_else(|| {
            Misread::new(
                "has an invalid time of day or offset",
                "write a time such as 2026-03-14T09:30:00-03:00",
            )
            .with_code("bad-time")
        })?;
        Ok(ParsedTime { date_time: day.to_datetime(time), fraction, offset })
    }
}

fn parse_with_pattern(pattern: &str, text: &str) -> Option<ParsedTime> {
    if pattern == date::SERIAL {
        let is_1904 = false;
        return Some(ParsedTime::new(
            date::serial_date(text.replace(',', ".").parse().ok()?, is_1904)?,
            None,
        ));
    }
    let parsed = BrokenDownTime::parse(pattern, text).ok()?;
    let parsed_time = match (parsed.timestamp(), parsed.offset()) {
        (Some(instant), _) => ParsedTime::new(Offset::UTC.to_datetime(instant), Some("Z".into())),
        (None, Some(offset)) => {
            ParsedTime::new(parsed.to_datetime().ok()?, Some(format_offset(offset)?))
        }
        (None, None) => ParsedTime::new(parsed.to_datetime().ok()?, None),
    };
    // Reject years below 1000, because `%Y` also matches a two-digit year.
    (parsed_time.date_time.year() >= 1000).then_some(parsed_time)
}

/// Parses a time of day. Also returns the digits of its fractional seconds, and its UTC offset.
fn read_time_of_day(text: &str) -> Option<(Time, String, Option<String>)> {
    let end = text
        .find(|character: char| !character.is_ascii_digit() && !":.,".contains(character))
        .unwrap_or(text.len());
    let (digits, rest) = text.split_at(end);
    let (digits, fraction) = match digits.split_once(['.', ',']) {
        Some((_, fraction)) if !is_digits(fraction) => return None,
        Some(parts) => parts,
        None => (digits, ""),
    };
    let (hour, minute, second) = match digits.split(':').collect::<Vec<_>>()[..] {
        [hour, minute] if fraction.is_empty() => (hour, minute, "00"),
        [hour, minute, second] => (hour, minute, second),
        _ => return None,
    };
    if hour.len() > 2 || minute.len() != 2 || second.len() != 2 {
        return None;
    }
    let rest = rest.replace(char::is_whitespace, "").to_ascii_lowercase();
    let am_pm_suffixes = [("am", 0), ("a.m.", 0), ("pm", 12), ("p.m.", 12)];
    let am_pm =
        am_pm_suffixes.iter().find_map(|(name, hours)| Some((rest.strip_prefix(name)?, hours)));
    let (hour, rest) = match (hour.parse::<i8>().ok()?, am_pm) {
        (hour, None) => (hour, rest.as_str()),
        (hour @ 1..=12, Some((rest, hours))) => (hour % 12 + hours, rest),
        _ => return None,
    };
    let offset = match rest {
        "" => None,
        // Keep these offsets as written instead of normalizing them to `Z`.
        "+00:00" | "-00:00" => Some(rest.to_owned()),
        _ => Some(format_offset(read_offset(rest)?)?),
    };
    Some((
        Time::new(hour, minute.parse().ok()?, second.parse().ok()?, 0).ok()?,
        fraction.into(),
        offset,
    ))
}

/// Reads `z`, `utc`, `+0300`, `-03`, `-03:00` or `gmt-3`, in lower case.
fn read_offset(text: &str) -> Option<Offset> {
    if matches!(text, "z" | "utc" | "gmt") {
        return Some(Offset::UTC);
    }
    let text = text.strip_prefix("utc").or_else(|| text.strip_prefix("gmt")).unwrap_or(text);
    let digits = text.strip_prefix(['+', '-', '\u{2212}'])?;
    let (hours, minutes) = match digits.split_once(':') {
        Some(parts) => parts,
        None if digits.len() == 4 => digits.split_at_checked(2)?,
        None => (digits, "00"),
    };
    if !is_digits(hours) || !is_digits(minutes) || hours.len() > 2 || minutes.len() != 2 {
        return None;
    }
    let hours: i32 = hours.parse().ok()?;
    let minutes: i32 = minutes.parse().ok()?;
    let sign = if text.starts_with('+') { 1 } else { -1 };
    Offset::from_seconds(sign * (hours * 60 + minutes) * 60)
        .ok()
        .filter(|_| hours < 24 && minutes < 60)
}

/// Formats an offset for RFC 3339. Returns `None` if the offset has seconds, which RFC 3339 cannot
/// express.
fn format_offset(offset: Offset) -> Option<String> {
    let sign = if offset.is_negative() { '-' } else { '+' };
    let seconds = offset.seconds().abs();
    match seconds {
        0 => Some("Z".into()),
        _ => (seconds % 60 == 0)
            .then(|| format!("{sign}{:02}:{:02}", seconds / 3600, seconds / 60 % 60)),
    }
}

pub(super) fn parse_zone(name: &str) -> Result<TimeZone, Error> {
    let fixed = read_offset(&name.trim().to_ascii_lowercase()).map(TimeZone::fixed);
    fixed.or_else(|| TimeZone::get(name.trim()).ok().filter(|it| !it.is_unknown())).ok_or_else(
        || {
            let hint = "write a name such as America/Montevideo, UTC, or an offset such as -03:00";
            Error::new("bad-option", format!("the time zone {name:?} is unknown"), hint)
                .with_remedy(Remedy::without_choices("zone"))
        },
    )
}
