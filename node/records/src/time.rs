//! Parses the timestamps in records.

use precinto_protocol::aeo::Date;

/// Parses an RFC 3339 time with whole seconds and a zone, such as `2026-03-14T09:30:00Z` or
/// `2026-03-14T09:30:00-03:00`, into Unix time in milliseconds. Returns `None` for any other text.
pub fn parse(text: &str) -> Option<u64> {
    if !text.is_ascii() || text.len() < 20 {
        return None;
    }
    let day = Date::parse(&text[..10])?;
    let clock = text[10..19].strip_prefix('T')?;
    let seconds =
        clock_seconds(&clock[..5])? + parse_two_digits(clock[5..].strip_prefix(':')?, 59)?;
    let utc_offset_seconds = match text[19..].split_at(1) {
        ("Z", "") => 0,
        ("+", zone) => clock_seconds(zone)?,
        ("-", zone) => -clock_seconds(zone)?,
        _ => return None,
    };
    day.start_ms().checked_add_signed((seconds - utc_offset_seconds) * 1000)
}

/// Parses `HH:MM` into seconds.
fn clock_seconds(text: &str) -> Option<i64> {
    let (hours, minutes) = text.split_once(':')?;
    Some(parse_two_digits(hours, 23)? * 3600 + parse_two_digits(minutes, 59)? * 60)
}

/// Parses exactly two digits whose value is at most `max`.
fn parse_two_digits(text: &str, max: i64) -> Option<i64> {
    let is_two_digits = text.len() == 2 && text.bytes().all(|byte| byte.is_ascii_digit());
    text.parse().ok().filter(|number| is_two_digits && *number <= max)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn utc_offsets_are_applied() {
        let utc = parse("2026-03-01T02:30:00Z").unwrap();
        assert_eq!(utc, Date::parse("2026-03-01").unwrap().start_ms() + 9_000_000);
        assert_eq!(parse("2026-02-28T23:30:00-03:00"), Some(utc));
        assert_eq!(parse("2026-03-01T08:00:00+05:30"), Some(utc));
    }

    #[test]
    fn malformed_and_out_of_range_times_are_refused() {
        for text in [
            "",
            "2026-03-01",
            "2026-03-01T02:30:00",
            "2026-03-01 02:30:00Z",
            "2026-03-01T24:00:00Z",
            "2026-03-01T02:30:60Z",
            "2026-03-01T02:30:00.5Z",
            "2026-03-01T02:30:00+0300",
            "2026-03-01T+2:30:00Z",
            "2026-02-29T02:30:00Z",
            "1970-01-01T00:00:00+01:00",
            "２０26-03-01T02:30:00Z",
        ] {
            assert_eq!(parse(text), None, "{text}");
        }
    }
}
