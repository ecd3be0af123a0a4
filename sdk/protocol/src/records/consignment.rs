//! Consignment identifiers: their formats, check digits and lookup tags.
//!
//! These identifiers link the records that different administrations hold about the same goods.

use alloc::string::String;

use crate::{
    aeo::{
        identifier::{IdentifierError, compute_lookup_tag},
        spelling::normalize_pasted_char,
    },
    hash::Hash,
    names::named,
};

named! {
    /// A kind of consignment identifier. The names differ from those of [`crate::aeo::Scheme`], so
    /// that the lookup tags of consignments and operators never collide.
    #[derive(PartialOrd, Ord)]
    pub enum ConsignmentScheme {
        /// Unique consignment reference (WCO), assigned by a trader.
        Ucr = 0, "ucr";
        /// Movement reference number of a declaration (EU).
        Mrn = 1, "mrn";
        /// Number of a container (ISO 6346).
        Container = 2, "container";
        /// Number of a postal item (UPU S10).
        Parcel = 3, "parcel";
    }
}

impl ConsignmentScheme {
    /// Returns a human-readable description of the scheme's format.
    pub fn expected(self) -> &'static str {
        match self {
            ConsignmentScheme::Ucr => "1 to 35 letters or digits",
            ConsignmentScheme::Mrn => {
                "2 digits, a country code, 13 letters or digits, a check digit"
            }
            ConsignmentScheme::Container => "3 letters, U, J or Z, 6 digits and a check digit",
            ConsignmentScheme::Parcel => "2 letters, 8 digits, a check digit, a country code",
        }
    }

    /// Returns the normal form of an identifier: upper case, without spaces, hyphens, dots and
    /// slashes.
    ///
    /// # Errors
    /// If the format or the check digit is wrong.
    pub fn normalize(self, text: &str) -> Result<String, IdentifierError> {
        let scheme = self.name();
        let expected = self.expected();
        // Take one character more than the maximum of 35, so that an overlong identifier is
        // refused.
        let significant_chars = text
            .chars()
            .filter_map(normalize_pasted_char)
            .filter(|c| !matches!(c, ' ' | '-' | '.' | '/'))
            .take(36);
        let identifier: String = significant_chars.map(|c| c.to_ascii_uppercase()).collect();
        if !self.has_shape(&identifier) {
            return Err(IdentifierError::Shape { text: text.into(), scheme, expected });
        }
        if !self.has_valid_check_digit(identifier.as_bytes()) {
            return Err(IdentifierError::CheckDigit { text: text.into(), scheme });
        }
        Ok(identifier)
    }

    /// Returns the lookup tag of a normalized identifier under a channel's lookup key.
    pub fn lookup_tag(self, lookup_key: &[u8; 32], identifier: &str) -> Hash {
        compute_lookup_tag(lookup_key, self.name(), identifier)
    }

    fn has_shape(self, identifier: &str) -> bool {
        // In a pattern, `9` is a digit, `A` a letter, `X` a letter or digit, and `U` a container's
        // category letter.
        let shape = match self {
            ConsignmentScheme::Ucr => {
                let has_valid_length = (1..=35).contains(&identifier.len());
                return has_valid_length
                    && identifier.bytes().all(|byte| byte.is_ascii_alphanumeric());
            }
            ConsignmentScheme::Mrn => "99AAXXXXXXXXXXXXX9",
            ConsignmentScheme::Container => "AAAU9999999",
            ConsignmentScheme::Parcel => "AA999999999AA",
        };
        let matches_symbol = |(byte, symbol): (u8, u8)| match symbol {
            b'9' => byte.is_ascii_digit(),
            b'A' => byte.is_ascii_uppercase(),
            b'U' => matches!(byte, b'U' | b'J' | b'Z'),
            _ => byte.is_ascii_alphanumeric(),
        };
        identifier.len() == shape.len() && identifier.bytes().zip(shape.bytes()).all(matches_symbol)
    }

    fn has_valid_check_digit(self, identifier: &[u8]) -> bool {
        match self {
            ConsignmentScheme::Ucr => true,
            ConsignmentScheme::Mrn => identifier[17] == iso_6346_check_digit(&identifier[..17]),
            ConsignmentScheme::Container => {
                identifier[10] == iso_6346_check_digit(&identifier[..10])
            }
            ConsignmentScheme::Parcel => identifier[10] == s10_check_digit(&identifier[2..10]),
        }
    }
}

/// Returns the ISO 6346 check digit, which movement reference numbers also use. Letter values start
/// at 10 and skip multiples of 11, and each position has twice the weight of the previous one.
fn iso_6346_check_digit(body: &[u8]) -> u8 {
    let value = |byte: u8| match byte {
        b'A'..=b'Z' => {
            let letter = u32::from(byte - b'A');
            10 + letter + letter.div_ceil(10)
        }
        digit => u32::from(digit - b'0'),
    };
    let sum: u32 = body.iter().enumerate().map(|(position, byte)| value(*byte) << position).sum();
    b'0' + (sum % 11 % 10) as u8
}

/// Check digit of UPU S10.
fn s10_check_digit(body: &[u8]) -> u8 {
    const WEIGHTS: [u32; 8] = [8, 6, 4, 2, 3, 5, 9, 7];
    let sum: u32 =
        body.iter().zip(WEIGHTS).map(|(byte, weight)| u32::from(byte - b'0') * weight).sum();
    match 11 - sum % 11 {
        10 => b'0',
        11 => b'5',
        digit => b'0' + digit as u8,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::aeo::Scheme;
    use alloc::string::ToString;

    #[test]
    fn different_spellings_have_one_normal_form() {
        for (scheme, written, normalized) in [
            (ConsignmentScheme::Container, "csqu 305438-3", "CSQU3054383"),
            (ConsignmentScheme::Parcel, "RR 4731 2482 9 GB", "RR473124829GB"),
            (ConsignmentScheme::Mrn, "99IT9876AB88901209", "99IT9876AB88901209"),
            (ConsignmentScheme::Ucr, "8gb123456789012-abc", "8GB123456789012ABC"),
        ] {
            assert_eq!(scheme.normalize(written).as_deref(), Ok(normalized));
        }
    }

    #[test]
    fn a_wrong_digit_in_any_position_is_detected() {
        for (scheme, identifier, digit_positions) in [
            (ConsignmentScheme::Container, "CSQU3054383", 4..11),
            (ConsignmentScheme::Parcel, "RR473124829GB", 2..11),
            (ConsignmentScheme::Mrn, "99IT9876AB88901209", 12..18),
        ] {
            for position in digit_positions {
                let mut wrong = identifier.to_string().into_bytes();
                wrong[position] = if wrong[position] == b'9' { b'0' } else { wrong[position] + 1 };
                let wrong = String::from_utf8(wrong).unwrap();
                let result = scheme.normalize(&wrong);
                assert!(
                    matches!(result, Err(IdentifierError::CheckDigit { .. })),
                    "{wrong}: {result:?}"
                );
            }
        }
        // This container number is widely used as an example, but its check digit is wrong.
        let common_example = ConsignmentScheme::Container.normalize("MSCU6639871");
        assert!(matches!(common_example, Err(IdentifierError::CheckDigit { .. })));
    }

    #[test]
    fn malformed_identifiers_are_refused() {
        let long = "9".repeat(1000);
        for scheme in ConsignmentScheme::ALL {
            for text in ["", " ", "ñ", "ＣＳＱＵ3054383", "CSQA3054383\0", "💥", &long] {
                let result = scheme.normalize(text);
                assert!(matches!(result, Err(IdentifierError::Shape { .. })), "{scheme} {text}");
            }
        }
    }

    #[test]
    fn scheme_names_differ_from_operator_scheme_names() {
        for scheme in ConsignmentScheme::ALL {
            assert!(scheme.name().parse::<Scheme>().is_err(), "{scheme}");
        }
    }
}
