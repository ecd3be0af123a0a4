//! Spellings of identifiers, authorization numbers and types in documents and spreadsheets.

use alloc::{string::String, vec::Vec};

use super::{AeoType, MAX_NUMBER_BYTES, Scheme};

/// Returns the ASCII equivalent of a pasted dash or space, and `None` for an invisible character.
/// Returns any other character unchanged.
pub(crate) fn normalize_pasted_char(character: char) -> Option<char> {
    match character {
        '\u{2010}'..='\u{2015}' | '\u{2212}' | '\u{fe58}' | '\u{fe63}' | '\u{ff0d}' => Some('-'),
        '\u{a0}' | '\u{2000}'..='\u{200a}' | '\u{202f}' | '\u{205f}' | '\u{3000}' => Some(' '),
        '\u{ad}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{2060}' | '\u{feff}' => None,
        other => Some(other),
    }
}

/// Returns an authorization number as the ledger stores it: in upper case, with one hyphen for each
/// run of spaces, slashes and pasted dashes. Normalizing a stored number leaves it unchanged.
///
/// Returns `None` unless the result has 1 to [`MAX_NUMBER_BYTES`] letters, digits and hyphens.
pub fn normalize_number(text: &str) -> Option<String> {
    // Remove the apostrophe that a CSV export puts before a leading hyphen. The export adds it so
    // that spreadsheets do not read the value as a formula.
    let text = text.strip_prefix('\'').filter(|rest| rest.starts_with('-')).unwrap_or(text);
    let mut number = String::new();
    // Whether the current run of separators collapses into one hyphen. A run of only ASCII hyphens
    // is kept as written.
    let mut is_collapsing_run = false;
    for input_char in text
        .trim_matches(|character: char| {
            normalize_pasted_char(character).is_none_or(char::is_whitespace)
        })
        .chars()
    {
        match normalize_pasted_char(input_char) {
            None => {}
            Some(character) if character.is_ascii_alphanumeric() => {
                is_collapsing_run = false;
                number.push(character.to_ascii_uppercase());
            }
            Some('-' | ' ' | '/') => {
                is_collapsing_run |= input_char != '-';
                if is_collapsing_run {
                    number.truncate(number.trim_end_matches('-').len());
                }
                number.push('-');
            }
            Some(_) => return None,
        }
    }
    (1..=MAX_NUMBER_BYTES).contains(&number.len()).then_some(number)
}

/// Parses `AEOC`, `AEOS` or `AEOF` (both types), in any letter case.
pub fn parse_types(name: &str) -> Option<&'static [AeoType]> {
    const NAMES: [(&str, &[AeoType]); 3] =
        [("AEOC", &[AeoType::C]), ("AEOS", &[AeoType::S]), ("AEOF", &[AeoType::C, AeoType::S])];
    NAMES.into_iter().find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, types)| types)
}

/// Detects a spelling that could become another operator's identifier when its separators are
/// removed. Returns the end of the error message, to be placed after the word "expected".
pub(super) fn detect_damage(scheme: Scheme, text: &str) -> Option<&'static str> {
    let with_ascii_separators: Option<String> =
        (!text.is_ascii()).then(|| text.chars().filter_map(normalize_pasted_char).collect());
    let text = with_ascii_separators.as_deref().unwrap_or(text).trim();
    // Fast path for plain digits, the usual case. Speed matters because checking a list of
    // operators tries each entry in every scheme.
    if text.bytes().all(|it| it.is_ascii_digit()) && !lacks_check_digit(scheme, text) {
        None
    } else if is_scientific(text) {
        Some(
            "all digits, but a spreadsheet rounded the value to scientific notation (format the column as text)",
        )
    } else if lacks_check_digit(scheme, text) {
        Some("the check digit after a hyphen, but the check digit is missing")
    } else if has_zero_decimals(text) {
        Some("no decimals, but a spreadsheet added them (format the column as text)")
    } else {
        None
    }
}

/// Whether the text is in scientific notation, such as `7.77E11`, `7,77E+11` or `7E+11`. Returns
/// `false` for `7E11`, which can be a real identifier.
fn is_scientific(text: &str) -> bool {
    let Some((mantissa, exponent)) = text.split_once(['E', 'e']) else { return false };
    let exponent_after_plus = exponent.strip_prefix('+');
    is_digits(exponent_after_plus.unwrap_or(exponent))
        && match mantissa.split_once(['.', ',']) {
            Some((unit, fraction)) => unit.len() == 1 && is_digits(unit) && is_digits(fraction),
            None => exponent_after_plus.is_some() && is_digits(mantissa),
        }
}

/// Whether the text has decimals that are all zero, such as `1027770011.0`. Returns `false` for
/// `123.000`, where the point separates thousands.
fn has_zero_decimals(text: &str) -> bool {
    text.split_once(['.', ',']).is_some_and(|(integer_part, fraction)| {
        let is_grouped = integer_part.len() <= 3 && fraction.len() == 3;
        is_digits(integer_part)
            && is_digits(fraction)
            && !is_grouped
            && fraction.bytes().all(|it| it == b'0')
    })
}

/// Whether the layout shows that the check digit was left off. The checksum cannot detect this in a
/// variable-length scheme: in one of eleven cases, the last remaining digit is by chance the valid
/// check digit of the digits before it.
fn lacks_check_digit(scheme: Scheme, text: &str) -> bool {
    let groups: Vec<&str> = text.split([' ', '-', '.', '/']).filter(|it| !it.is_empty()).collect();
    let Some((first_group, later_groups)) = groups.split_first() else { return false };
    if !groups.iter().all(|it| is_digits(it)) {
        return false;
    }
    let digit_count: usize = groups.iter().map(|it| it.len()).sum();
    let is_grouped_by_thousands = first_group.len() <= 3
        && !later_groups.is_empty()
        && later_groups.iter().all(|it| it.len() == 3);
    let ends_with_hyphen = text.ends_with('-');
    match scheme {
        Scheme::ClRut | Scheme::GtNit | Scheme::PyRuc => {
            ends_with_hyphen || (is_grouped_by_thousands && digit_count <= 8)
        }
        Scheme::CoNit => {
            // Without its check digit, a company's number has nine digits and begins with 8 or 9. A
            // person's number can also have nine digits *with* its check digit. To be accepted,
            // such a number needs a hyphen before the check digit, or a zero in front.
            let is_company = first_group.starts_with(['8', '9']);
            ends_with_hyphen
                || (is_company && digit_count == 9 && !text.contains('-'))
                || (is_grouped_by_thousands && digit_count <= if is_company { 9 } else { 10 })
        }
        // The text has only the company's root number, or only the root and the branch number.
        Scheme::BrCnpj => {
            (is_grouped_by_thousands && digit_count <= 8)
                || (digit_count <= 12 && later_groups.last().is_some_and(|it| it.len() == 4))
        }
        _ => false,
    }
}

pub(super) fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

#[cfg(test)]
mod tests {
    use alloc::string::ToString;

    use super::*;

    #[test]
    fn numbers_have_one_normal_form() {
        for (written, normal) in [
            ("DE AEOF 177001", "DE-AEOF-177001"),
            ("GB AEOC/00777/21", "GB-AEOC-00777-21"),
            ("\u{a0}uy \u{2013} oec\u{200b} - 1 ", "UY-OEC-1"),
            ("A--B-", "A--B-"),
            ("'-A1", "-A1"),
        ] {
            assert_eq!(normalize_number(written).as_deref(), Some(normal), "{written}");
            assert_eq!(normalize_number(normal).as_deref(), Some(normal));
        }
        for refused in ["", " ", "A_1", "'A1", "Ñ1", "7.77E11", &"A".repeat(25)] {
            assert_eq!(normalize_number(refused), None, "{refused}");
        }
    }

    #[test]
    fn aeof_is_both_types() {
        assert_eq!(parse_types("aeof"), Some(&[AeoType::C, AeoType::S][..]));
        assert_eq!(parse_types("AeoS"), Some(&[AeoType::S][..]));
        assert_eq!(parse_types("AEO"), None);
    }

    #[test]
    fn damaged_identifiers_are_refused_with_the_cause() {
        for (scheme, text, cause) in [
            (Scheme::ClRut, "76.777.128", "is missing"),
            (Scheme::ClRut, "76\u{a0}777\u{a0}128", "is missing"),
            (Scheme::ClRut, "76777128-", "is missing"),
            (Scheme::PyRuc, "80.009.735", "is missing"),
            (Scheme::GtNit, "3.952.550", "is missing"),
            (Scheme::CoNit, "1.017.770.001", "is missing"),
            (Scheme::CoNit, "890903938", "is missing"),
            (Scheme::BrCnpj, "11.222.333/0001", "is missing"),
            (Scheme::BoNit, "1027770011.0", "decimals"),
            (Scheme::BoNit, "1027770011,00", "decimals"),
            (Scheme::Duns, "15048378.0", "decimals"),
            (Scheme::Aeo, "7.77E11", "scientific notation"),
            (Scheme::BoNit, "7,77E+11", "scientific notation"),
            (Scheme::UyRut, "2e+11", "scientific notation"),
        ] {
            for refused in [scheme.normalize(text), scheme.normalize_lenient(text)] {
                let error = refused.unwrap_err().to_string();
                assert!(error.contains(cause), "{error}");
            }
        }
    }

    #[test]
    fn damaged_identifiers_that_are_already_stored_can_be_looked_up() {
        for (scheme, text, normal) in [
            (Scheme::ClRut, "76.777.128", "76777128"),
            (Scheme::BoNit, "1027770011.0", "10277700110"),
            (Scheme::Aeo, "7.77E11", "777E11"),
        ] {
            assert_eq!(scheme.normalize_stored(text).as_deref(), Ok(normal));
            assert_eq!(scheme.normalize(normal).as_deref(), Ok(normal));
        }
    }

    #[test]
    fn complete_identifiers_are_accepted() {
        for (scheme, text, normal) in [
            (Scheme::ClRut, "76.777.136\u{2013}3", "767771363"),
            (Scheme::ClRut, "7.677.712-8", "76777128"),
            (Scheme::ClRut, "767.771.282", "767771282"),
            (Scheme::UyRut, "21\u{a0}403302\u{202f}0011", "214033020011"),
            (Scheme::CoNit, "1.017.770.001-3", "10177700013"),
            (Scheme::CoNit, "8.001.972.684", "8001972684"),
            (Scheme::CoNit, "00800197268-4", "8001972684"),
            (Scheme::GtNit, "123456789-K", "123456789K"),
            (Scheme::GtNit, "12345678901-6", "123456789016"),
            (Scheme::BoNit, "123.000", "123000"),
        ] {
            assert_eq!(scheme.normalize(text).as_deref(), Ok(normal), "{text}");
        }
    }

    #[test]
    fn only_a_mexican_tax_id_may_have_a_wrong_check_digit() {
        assert!(Scheme::MxRfc.normalize("TLN980312KJ5").is_err());
        assert_eq!(
            Scheme::MxRfc.normalize_lenient("tln-980312-kj5").as_deref(),
            Ok("TLN980312KJ5")
        );
        assert!(Scheme::MxRfc.normalize_lenient("TLN981312KJ5").is_err());
        assert!(Scheme::UyRut.normalize_lenient("214033020012").is_err());
    }
}
