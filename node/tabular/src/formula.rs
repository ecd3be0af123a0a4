//! The guard that keeps a spreadsheet from running an exported CSV cell as a formula.
//!
//! The Python SDK has the same pair of functions in `precinto.records.tables`.

use std::borrow::Cow;

/// Characters after which a spreadsheet may start a new cell, depending on the separator that it
/// assumes.
const BREAKS: [char; 5] = [',', ';', '\t', '\r', '\n'];

/// Escapes a CSV cell with an apostrophe wherever a spreadsheet could begin a formula.
/// [`read`](crate::read) removes the apostrophes.
pub fn harmless(text: &str) -> Cow<'_, str> {
    let is_number = text
        .strip_prefix(['+', '-'])
        .is_some_and(|it| it.splitn(2, '.').all(crate::values::is_digits));
    if is_number || !text.split_inclusive(BREAKS).any(is_formula) {
        return text.into();
    }
    text.split_inclusive(BREAKS)
        .flat_map(|part| [if is_formula(part) { "'" } else { "" }, part])
        .collect()
}

/// Reverses the escaping of [`harmless`].
pub(crate) fn restored(text: &str) -> Cow<'_, str> {
    if !text.contains('\'') {
        return text.into();
    }
    text.split_inclusive(BREAKS)
        .map(|part| part.strip_prefix('\'').filter(|it| is_formula(it)).unwrap_or(part))
        .collect()
}

fn is_formula(part: &str) -> bool {
    part.trim_start_matches(|it: char| {
        it.is_whitespace() || matches!(it, '\'' | '"' | '\u{1c}'..='\u{1f}')
    })
    .starts_with(['=', '+', '-', '@', '\u{ff1d}', '\u{ff0b}', '\u{ff0d}', '\u{ff20}'])
}
