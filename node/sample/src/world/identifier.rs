//! Generates identifiers with valid check digits.

use crate::rng::Rng;

/// Generates an identifier from a template: `#` is any digit, `@` any letter, and `?` a check
/// digit. A template has at most two check digits, at its end. They are found by trying each value
/// with `is_valid`, so that the check digit rules are not duplicated here.
pub(crate) fn generate(rng: &mut Rng, template: &str, is_valid: impl Fn(&str) -> bool) -> String {
    let body = template.trim_end_matches('?');
    let check_digit_count = template.len() - body.len();
    loop {
        let draw = |symbol| match symbol {
            '#' => char::from(b'0' + rng.below(10) as u8),
            '@' => char::from(b'A' + rng.below(26) as u8),
            other => other,
        };
        let drawn: String = body.chars().map(draw).collect();
        let candidates =
            (0..10_u32.pow(check_digit_count as u32)).map(|suffix| match check_digit_count {
                0 => drawn.clone(),
                _ => format!("{drawn}{suffix:0check_digit_count$}"),
            });
        // If no check digit is valid for this number, draw another. Real registers skip such
        // numbers too.
        if let Some(identifier) = candidates.into_iter().find(|identifier| is_valid(identifier)) {
            return identifier;
        }
    }
}
