//! Parsing of times in requests, including the effective time and the recorded time of a query.
//!
//! A time is Unix time in milliseconds, an RFC 3339 time (`2026-11-22T10:00:00Z`), or a date (a
//! whole UTC day). In a change, a date means the first millisecond of that day. In a query, a date
//! means the last millisecond.

use std::time::Duration;

use jiff::{civil::date, fmt::temporal::Pieces, tz::Offset};
use precinto_protocol::aeo::{self, Date};
use serde::Deserialize;
use utoipa::ToSchema;

use super::fields::{FieldError, check_text_length};
use crate::error::{ApiError, Cause};

const FORMAT_HINT: &str =
    "expected a date (2026-11-22), a time (2026-11-22T10:00:00Z) or Unix time in milliseconds";

/// A time in a request body.
#[derive(Deserialize, ToSchema)]
#[serde(untagged)]
pub(crate) enum TimeForm {
    /// Unix time in milliseconds.
    Milliseconds(u64),
    /// An RFC 3339 time, or a date. A date means the first millisecond of that day in UTC.
    Text(String),
}

/// Parses the effective time of a change. Returns `None` if the client omitted it, so that the
/// ledger's time applies and not this node's clock.
pub(in crate::routes) fn parse_effective_ms(
    form: Option<&TimeForm>,
) -> Result<Option<u64>, FieldError> {
    let name = "effective";
    let effective_ms = match form {
        None => return Ok(None),
        Some(TimeForm::Milliseconds(time_ms)) => check_range(name, *time_ms)?,
        Some(TimeForm::Text(text)) => match parse_time(name, text)? {
            Time::Day(day) => day.start_ms(),
            Time::Moment(time_ms) => time_ms,
        },
    };
    Ok(Some(effective_ms))
}

/// Parses the effective time and the recorded time of a query; `None` if both are absent, which
/// means the present.
///
/// `effective` defaults to the value of `known`. Without `known`, the query uses all recorded data.
pub(in crate::routes) fn parse_as_of(
    effective: Option<&str>,
    known: Option<&str>,
) -> Result<Option<aeo::AsOf>, ApiError> {
    parse_effective_and_known(("effective", effective), known)
        .map_err(FieldError::into_parameter_error)
}

/// Like [`parse_as_of`], for the query parameters `date` and `known`.
pub(in crate::routes) fn parse_date_params(
    date: Option<&str>,
    known: Option<&str>,
) -> Result<Option<aeo::AsOf>, ApiError> {
    parse_effective_and_known(("date", date), known).map_err(FieldError::into_parameter_error)
}

/// Like [`parse_as_of`], for the fields `date` and `known` of a request body.
pub(in crate::routes) fn parse_date_fields(
    date: Option<&str>,
    known: Option<&str>,
) -> Result<Option<aeo::AsOf>, FieldError> {
    parse_effective_and_known(("date", date), known)
}

fn parse_effective_and_known(
    effective: (&'static str, Option<&str>),
    known: Option<&str>,
) -> Result<Option<aeo::AsOf>, FieldError> {
    let parse = |(name, text): (&'static str, Option<&str>)| {
        text.map(|text| parse_time(name, text).map(Time::last_ms)).transpose()
    };
    let effective_ms = parse(effective)?;
    let known_ms = parse(("known", known))?;
    Ok(effective_ms.or(known_ms).map(|effective_ms| aeo::AsOf {
        effective_ms,
        // `u64::MAX` selects everything in the state that is read.
        recorded_ms: known_ms.unwrap_or(u64::MAX),
    }))
}

/// Parses the parameter `known` as the latest recorded time to include; `u64::MAX` if it is absent.
pub(in crate::routes) fn parse_known_ms(text: Option<&str>) -> Result<u64, ApiError> {
    Ok(parse_as_of(None, text)?.map_or(u64::MAX, |as_of| as_of.recorded_ms))
}

/// Parses the time of a query as Unix time in milliseconds. A date means its last millisecond.
///
/// # Errors
/// A human-readable description of the mistake.
pub fn read_time(text: &str) -> Result<u64, String> {
    parse_time("time", text).map(Time::last_ms).map_err(FieldError::into_rule)
}

enum Time {
    Day(Date),
    Moment(u64),
}

impl Time {
    fn last_ms(self) -> u64 {
        match self {
            Time::Day(day) => day.end_ms() - 1,
            Time::Moment(time_ms) => time_ms,
        }
    }
}

fn parse_time(name: &'static str, text: &str) -> Result<Time, FieldError> {
    let text = check_text_length(name, text)?;
    if let Some(day) = Date::parse(text) {
        return Ok(Time::Day(day));
    }
    let is_number = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let time_ms = if is_number { text.parse().ok() } else { parse_rfc_3339(text) };
    match time_ms {
        Some(time_ms) => check_range(name, time_ms).map(Time::Moment),
        None => {
            Err(FieldError::new(name, format!("{text:?}: {FORMAT_HINT}")).because(Cause::BadTime))
        }
    }
}

/// Refuses a time after the year 9999, which could not be formatted as text.
fn check_range(name: &'static str, time_ms: u64) -> Result<u64, FieldError> {
    if time_ms < Date::LAST.end_ms() {
        Ok(time_ms)
    } else {
        Err(FieldError::new(name, format!("{time_ms} is after the year 9999; {FORMAT_HINT}"))
            .because(Cause::BadTime))
    }
}

/// Parses an RFC 3339 time in 1970 or later, and returns Unix time in milliseconds. Fractions of a
/// millisecond are dropped. A leap second becomes the last millisecond of second 59.
fn parse_rfc_3339(text: &str) -> Option<u64> {
    // Keep at most nine fractional digits, which is jiff's limit. RFC 3339 allows any number.
    let mut text = text.to_owned();
    if let Some(start) = text.find('.').map(|dot| dot + 1) {
        let digits = text[start..].bytes().take_while(u8::is_ascii_digit).count();
        text.replace_range(start + digits.min(9)..start + digits, "");
    }
    // Compute the time from its pieces, because `jiff::Timestamp` cannot represent 9999-12-31. Many
    // databases use that date for "no end".
    let pieces = Pieces::parse(&text).ok().filter(|it| it.time_zone_annotation().is_none())?;
    let mut time = pieces.time()?;
    if text.get(16..19) == Some(":60") {
        time = time.with().millisecond(999).build().ok()?;
    }
    let local = pieces.date().to_datetime(time).duration_since(date(1970, 1, 1).into());
    let utc = local - pieces.to_numeric_offset()?.duration_since(Offset::UTC);
    Duration::try_from(utc).ok()?.as_millis().try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The start of 2026-11-22 in UTC.
    const DAY_START_MS: u64 = 20_779 * aeo::DAY_MS;

    #[test]
    fn valid_rfc_3339_times_are_parsed_and_invalid_ones_are_refused() {
        for (text, ms) in [
            ("2026-11-22T00:00:00Z", 0),
            ("2026-11-22t10:20:30.5z", 37_230_500),
            ("2026-11-22 10:20:30.123999Z", 37_230_123),
            ("2026-11-22T10:20:30.123456789012Z", 37_230_123),
            ("2026-11-22T03:00:00+03:00", 0),
            ("2026-11-22T03:00:00+0300", 0),
            ("2026-11-21T21:00:00-03:00", 0),
            ("2026-11-21T23:59:60Z", 0),
        ] {
            let expected = if text.contains(":60Z") { DAY_START_MS - 1 } else { DAY_START_MS + ms };
            assert_eq!(parse_rfc_3339(text), Some(expected), "{text}");
        }
        assert_eq!(parse_rfc_3339("9999-12-31T23:59:59.999Z"), Some(Date::LAST.end_ms() - 1));
        for bad in [
            "2026-11-22T00:00:00",
            "2026-11-22T24:00:00Z",
            "2026-11-22T00:60:00Z",
            "2026-11-22T00:00:61Z",
            "2026-02-29T00:00:00Z",
            "2026-11-22T00:00:00.Z",
            "2026-11-22T00:00:00+03:00[America/Lima]",
            "2026-11-22T00:00:00é3:00",
            "1970-01-01T00:00:00+01:00",
            "2026-11-22T+1:00:00Z",
            "22/11/2026",
            "",
        ] {
            assert_eq!(parse_rfc_3339(bad), None, "{bad}");
        }
    }

    #[test]
    fn a_date_means_its_end_in_a_query_and_its_start_in_a_change() {
        let query_times = parse_as_of(Some("2026-11-22"), None).unwrap().unwrap();
        assert_eq!(query_times.effective_ms, DAY_START_MS + aeo::DAY_MS - 1);
        let form = TimeForm::Text("2026-11-22".into());
        assert_eq!(parse_effective_ms(Some(&form)).unwrap(), Some(DAY_START_MS));
    }

    #[test]
    fn effective_defaults_to_known_and_known_defaults_to_all_recorded_data() {
        let parse = |effective, known| parse_as_of(effective, known).unwrap();
        let at = |effective_ms, recorded_ms| Some(aeo::AsOf { effective_ms, recorded_ms });
        assert_eq!(parse(None, None), None);
        assert_eq!(parse(Some("5"), None), at(5, u64::MAX));
        assert_eq!(parse(None, Some("7")), at(7, 7));
        assert_eq!(parse(Some("5"), Some("7")), at(5, 7));
    }

    #[test]
    fn times_that_are_malformed_or_after_the_year_9999_are_refused() {
        for text in ["253402300800000", "99999999999999999999", "soon", "-1"] {
            assert!(parse_as_of(Some(text), None).is_err(), "{text}");
        }
        assert!(parse_effective_ms(Some(&TimeForm::Milliseconds(u64::MAX))).is_err());
    }
}
