//! The guard that keeps a spreadsheet from running an exported CSV cell as a formula.
//!
//! The Python SDK has the same pair of functions in `precinto.records.tables`.

use std::borrow::Cow;

/// Characters after which a spreadsheet may start a new cell, depending on the separator that it
/// assumes.
const CELL_BREAKS: [char; 5] = [',', ';', '\t', '\r', '\n'];

/// Inserts an apostrophe before each part of a CSV cell that a spreadsheet could run as a formula.
/// [`read`](crate::read) removes these apostrophes.
pub fn escape_formulas(text: &str) -> Cow<'_, str> {
    let is_signed_number = text
        .strip_prefix(['+', '-'])
        .is_some_and(|unsigned| unsigned.splitn(2, '.').all(crate::values::is_digits));
    if is_signed_number || !text.split_inclusive(CELL_BREAKS).any(is_formula) {
        return text.into();
    }
    text.split_inclusive(CELL_BREAKS)
        .flat_map(|part| [if is_formula(part) { "'" } else { "" }, part])
        .collect()
}

/// Reverses the escaping of [`escape_formulas`].
pub(crate) fn unescape_formulas(text: &str) -> Cow<'_, str> {
    if !text.contains('\'') {
        return text.into();
    }
    text.split_inclusive(CELL_BREAKS)
        .map(|part| part.strip_prefix('\'').filter(|it| is_formula(it)).unwrap_or(part))
        .collect()
}

/// Whether the text starts with `=`, `+`, `-`, `@` or a full-width form of these. Leading
/// whitespace, quotes and the ASCII control characters U+001C to U+001F are ignored.
fn is_formula(part: &str) -> bool {
    part.trim_start_matches(|character: char| {
        character.is_whitespace() || matches!(character, '\'' | '"' | '\u{1c}'..='\u{1f}')
    })
    .starts_with(['=', '+', '-', '@', '\u{ff1d}', '\u{ff0b}', '\u{ff0d}', '\u{ff20}'])
}
