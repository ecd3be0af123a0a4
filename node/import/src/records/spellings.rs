//! The spellings of a reference whose numbers a tool has read as floats, as in `12.0` for `12`.
//!
//! A record keeps its reference as it is written. Two such spellings must not both be filed,
//! because they are the same record of the member's own system.

use std::collections::BTreeSet;

/// The endings that a tool adds to an integer. Three zeros may follow a separator of thousands.
const ZERO_FRACTIONS: [&str; 2] = [".0", ".00"];

/// The spellings include a fraction after only one number for this many of the last numbers,
/// because each spelling costs a lookup.
const MAX_SINGLE_NUMBERS: usize = 2;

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
    let shorten = |part| {
        let mut integers = ZERO_FRACTIONS.iter().filter_map(|it| str::strip_suffix(part, it));
        integers.find(|it| is_integer(it)).unwrap_or(part)
    };
    parts(reference).map(shorten).collect()
}

/// Returns the other usual spellings of a reference: without fractions, with a zero fraction after
/// one of its last numbers, and with one after each number.
pub fn other_spellings(reference: &str) -> BTreeSet<String> {
    let plain = without_zero_fractions(reference);
    let parts = Vec::from_iter(parts(&plain));
    let numbers = Vec::from_iter((0..parts.len()).filter(|it| is_integer(parts[*it])));
    let mut spellings = BTreeSet::new();
    for extended in numbers.rchunks(1).take(MAX_SINGLE_NUMBERS).chain([&numbers[..]]) {
        for fraction in ZERO_FRACTIONS {
            let spell = |at: usize| [parts[at], if extended.contains(&at) { fraction } else { "" }];
            spellings.insert((0..parts.len()).flat_map(spell).collect());
        }
    }
    spellings.insert(plain.clone());
    spellings.remove(reference);
    spellings
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_zero_fraction_of_an_integer_makes_another_spelling() {
        let others = |reference| Vec::from_iter(other_spellings(reference));
        assert_eq!(others("12"), ["12.0", "12.00"]);
        assert_eq!(others("12.00"), ["12", "12.0"]);
        assert_eq!(others("12.0-A"), ["12-A", "12.00-A"]);
        assert_eq!(
            others("2026.0/1.0"),
            ["2026.0/1", "2026.00/1", "2026.00/1.00", "2026/1", "2026/1.0", "2026/1.00"]
        );
        for distinct in ["12.10", "1.0.0", "3.000", "0042", "0042.0", "12.", "año", ""] {
            assert_eq!(others(distinct), [""; 0], "{distinct}");
        }
    }
}
