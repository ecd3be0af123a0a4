//! The spellings of a reference whose numbers a tool has read as floats, as in `12.0` for `12`.
//!
//! A record keeps its reference as it is written. Two such spellings must not both be filed,
//! because they are the same record of the member's own system.

use std::collections::BTreeSet;

/// Splits a reference into its runs of digits and points, and the texts between them.
fn parts(reference: &str) -> impl Iterator<Item = &str> {
    let is_numeric = |it: char| it.is_ascii_digit() || it == '.';
    let mut rest = reference;
    std::iter::from_fn(move || {
        let first = is_numeric(rest.chars().next()?);
        let end = rest.find(|it| is_numeric(it) != first).unwrap_or(rest.len());
        let (part, tail) = rest.split_at(end);
        rest = tail;
        Some(part)
    })
}

/// Whether a text is an integer as a tool prints it: without leading zeros.
fn is_integer(text: &str) -> bool {
    !text.is_empty()
        && text.bytes().all(|it| it.is_ascii_digit())
        && (text == "0" || !text.starts_with('0'))
}

/// Returns a reference without the zero fractions of its numbers: `2026/12.0` gives `2026/12`.
pub fn without_zero_fractions(reference: &str) -> String {
    // Three zeros may follow a separator of thousands.
    let shorten = |part| match str::split_once(part, '.') {
        Some((integer, "0" | "00")) if is_integer(integer) => integer,
        _ => part,
    };
    parts(reference).map(shorten).collect()
}

/// Returns the other usual spellings of a reference: without fractions, with `.0` after its final
/// number, and with `.0` after each number.
pub fn other_spellings(reference: &str) -> BTreeSet<String> {
    let plain = without_zero_fractions(reference);
    let mut spellings = BTreeSet::new();
    if parts(&plain).last().is_some_and(is_integer) {
        let extend = |part| [part, if is_integer(part) { ".0" } else { "" }];
        spellings.insert(format!("{plain}.0"));
        spellings.insert(parts(&plain).flat_map(extend).collect());
    }
    spellings.insert(plain);
    spellings.remove(reference);
    spellings
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_zero_fraction_of_an_integer_makes_another_spelling() {
        let others = |reference| Vec::from_iter(other_spellings(reference));
        assert_eq!(others("12"), ["12.0"]);
        assert_eq!(others("12.00"), ["12", "12.0"]);
        assert_eq!(others("ACT-12.0"), ["ACT-12"]);
        assert_eq!(others("2026/1"), ["2026.0/1.0", "2026/1.0"]);
        assert_eq!(others("2026.0/1.0"), ["2026/1", "2026/1.0"]);
        for distinct in ["12.10", "1.0.0", "3.000", "0042", "0042.0", "12.", "12-A", "año", ""] {
            assert_eq!(others(distinct), [""; 0], "{distinct}");
        }
    }
}
