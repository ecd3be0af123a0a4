//! Generates identifiers with valid check digits.

use crate::rng::Rng;

/// Generates an identifier from a template: `#` is any digit, `@` any letter, and `?` a check
/// digit. A template has at most two check digits, at its end. They are found by trying each value
/// with `fits`, so that the check digit rules are not duplicated here.
pub(crate) fn generate(rng: &mut Rng, template: &str, fits: impl Fn(&str) -> bool) -> String {
    let body = template.trim_end_matches('?');
    let checks = template.len() - body.len();
    loop {
        let draw = |symbol| match symbol {
            '#' => char::from(b'0' + rng.below(10) as u8),
            '@' => char::from(b'A' + rng.below(26) as u8),
            other => other,
        };
        let drawn: String = body.chars().map(draw).collect();
        let endings = (0..10_u32.pow(checks as u32)).map(|end| match checks {
            0 => drawn.clone(),
            _ => format!("{drawn}{end:0checks$}"),
        });
        // Some numbers have no valid check digit. Real registers skip them too.
        if let Some(found) = endings.into_iter().find(|identifier| fits(identifier)) {
            return found;
        }
    }
}
