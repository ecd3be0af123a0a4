//! The node's wall clock, for ages, defaults and local expiry (such as of tokens). Contracts use
//! ledger time instead.

use std::time::{SystemTime, UNIX_EPOCH};

/// Returns the Unix time in milliseconds; 0 if the clock is set before 1970.
pub fn now_ms() -> u64 {
    let since_epoch = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since_epoch.as_millis()).unwrap_or(u64::MAX)
}

/// Returns the current time in the format that records use: RFC 3339 with whole seconds.
pub fn now_rfc3339() -> String {
    jiff::Timestamp::from_second((now_ms() / 1000) as i64).unwrap_or_default().to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_formats_show_the_system_time() {
        let before = jiff::Timestamp::now();
        let time_ms = now_ms() as i64;
        let text = now_rfc3339();
        let after = jiff::Timestamp::now();
        assert!((before.as_millisecond()..=after.as_millisecond()).contains(&time_ms));
        let parsed: jiff::Timestamp = text.parse().unwrap();
        assert!((before.as_second()..=after.as_second()).contains(&parsed.as_second()));
        assert_eq!(text, parsed.strftime("%Y-%m-%dT%H:%M:%SZ").to_string());
    }
}
