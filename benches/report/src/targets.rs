//! Verdicts on targets, and the format of large numbers.
//!
//! Each target is defined beside the table that shows its figure. Unless the page says otherwise, a target
//! applies to two cores that three voters and the load generator share.

/// Returns the mark of a target that was reached or missed.
pub(crate) fn mark(reached: bool) -> &'static str {
    if reached { "reached" } else { "**not reached**" }
}

/// Returns a target with its mark, for a table cell.
pub(crate) fn verdict(target: &str, reached: bool) -> String {
    format!("{target}: {}", mark(reached))
}

/// A number with thousands set off by commas.
pub fn whole(value: f64) -> String {
    let digits = format!("{value:.0}");
    let mut text = String::new();
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thousands_are_set_off() {
        assert_eq!(
            [0.0, 999.0, 1_000.0, 1_234_567.4].map(whole),
            ["0", "999", "1,000", "1,234,567"]
        );
    }
}
