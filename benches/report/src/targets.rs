//! Verdicts on targets, and the format of large numbers.
//!
//! Each target is defined beside the table that shows its figure. Unless the page says otherwise, a
//! target applies to two cores that three voters and the load generator share.

/// Start of a line that has only a verdict.
pub(crate) const TARGET_LINE: &str = "Target: ";

/// Returns a table or sentences for the manual: without the columns whose heading has the word
/// "target", and without the lines that start with [`TARGET_LINE`].
pub fn without_targets(text: &str) -> String {
    let heads: Vec<&str> = text.lines().next().unwrap_or_default().split('|').collect();
    let is_kept = |column: usize| heads.get(column).is_none_or(|head| !head.contains("target"));
    let line = |line: &str| {
        let cells = line.split('|').enumerate();
        let kept = cells.filter(|(column, _)| !line.starts_with('|') || is_kept(*column));
        kept.map(|(_, cell)| cell).collect::<Vec<_>>().join("|") + "\n"
    };
    text.lines().filter(|line| !line.starts_with(TARGET_LINE)).map(line).collect()
}

/// Returns the mark of a target that was reached or missed.
pub(crate) fn mark(reached: bool) -> &'static str {
    if reached { "reached" } else { "**not reached**" }
}

/// Returns a target with its mark, for a table cell.
pub(crate) fn verdict(target: &str, reached: bool) -> String {
    format!("{target}: {}", mark(reached))
}

/// Formats a number as an integer, with commas as thousands separators.
pub fn thousands(value: f64) -> String {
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
    fn the_manual_gets_the_figures_without_their_targets() {
        let table =
            "| what | commit target | s |\n| --- | --- | --- |\n| a | reached | 2 |\n\nTarget: x";
        assert_eq!(without_targets(table), "| what | s |\n| --- | --- |\n| a | 2 |\n\n");
        assert_eq!(without_targets("It takes 2 s.\nTarget: 3 s: reached."), "It takes 2 s.\n");
    }

    #[test]
    fn thousands_are_set_off() {
        assert_eq!(
            [0.0, 999.0, 1_000.0, 1_234_567.4].map(thousands),
            ["0", "999", "1,000", "1,234,567"]
        );
    }
}
