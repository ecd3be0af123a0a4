//! Decimal numbers as records write them.

/// Maximum number of digits after the decimal point.
pub(crate) const PLACES: usize = 9;

/// Parses a decimal number into billionths. The result is exact, so all nodes agree on it. Returns
/// `None` if the text is not a decimal number, or has more than 18 digits before the point or more
/// than [`PLACES`] after it.
pub(crate) fn parse(text: &str) -> Option<u128> {
    let (integer, fraction) = text.split_once('.').unwrap_or((text, "0"));
    let is_digits = |digits: &str| digits.bytes().all(|byte| byte.is_ascii_digit());
    let has_valid_length =
        (1..=18).contains(&integer.len()) && (1..=PLACES).contains(&fraction.len());
    let digits = format!("{integer}{fraction:0<PLACES$}");
    digits.parse().ok().filter(|_| has_valid_length && is_digits(integer) && is_digits(fraction))
}

/// Converts an integer to billionths.
pub(crate) fn from_integer(number: u64) -> u128 {
    u128::from(number) * 10_u128.pow(PLACES as u32)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decimals_are_exact() {
        assert_eq!(parse("12"), Some(from_integer(12)));
        assert_eq!(parse("0.1").unwrap() + parse("0.2").unwrap(), parse("0.3").unwrap());
        assert!(parse("640.000000001") > Some(from_integer(640)));
        for text in ["", ".", "1.", ".5", "-1", "+1", "1,5", "1e3", "0.0000000001", &"9".repeat(19)]
        {
            assert_eq!(parse(text), None, "{text}");
        }
    }
}
