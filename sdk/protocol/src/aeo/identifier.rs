//! Operator identifiers: the format and the check digits of each scheme.
//!
//! An identifier is text, never a number: some contain letters (the CNPJ from July 2026 on), and
//! some begin with zeros, which spreadsheets drop. Normalization maps all spellings to one text, so
//! that an operator has one lookup tag. A wrong check digit is rejected, because the tag of a
//! mistyped identifier cannot be distinguished from a correct tag.

use alloc::{format, string::String, vec::Vec};

use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;

use super::spelling::{detect_damage, is_digits, normalize_pasted_char};
use crate::{hash::Hash, names::named};

/// Maximum length of a normalized identifier, in characters. It is the assumed length of the WCO's
/// Trader Identification Number (TIN). No public text confirms that length, so members might want a
/// different limit.
pub const MAX_IDENTIFIER_CHARS: usize = 35;

named! {
    /// An identifier scheme, such as a country's tax id.
    #[derive(PartialOrd, Ord)]
    pub enum Scheme {
        /// European Union: EORI or TCUIN, a country and up to 15 characters.
        Eori = 0, "eori";
        /// WCO Trader Identification Number: a country and up to 33 characters.
        Tin = 1, "tin";
        /// Authorization number as a partner declares it (Singapore: `AEOSG` and 12 characters).
        Aeo = 2, "aeo";
        /// Data Universal Numbering System: nine digits.
        Duns = 3, "duns";
        /// Argentina: CUIT, eleven digits.
        ArCuit = 4, "ar-cuit";
        /// Bolivia: NIT, up to twelve digits.
        BoNit = 5, "bo-nit";
        /// Brazil: CNPJ, twelve letters or digits and two check digits.
        BrCnpj = 6, "br-cnpj";
        /// Chile: RUT, up to eight digits and a check character.
        ClRut = 7, "cl-rut";
        /// Colombia: NIT, up to fifteen digits and a check digit.
        CoNit = 8, "co-nit";
        /// Costa Rica: cédula jurídica, ten digits.
        CrCedula = 9, "cr-cedula";
        /// Ecuador: RUC, thirteen digits.
        EcRuc = 10, "ec-ruc";
        /// Guatemala: NIT, up to eleven digits and a check character.
        GtNit = 11, "gt-nit";
        /// Mexico: RFC, twelve or thirteen characters.
        MxRfc = 12, "mx-rfc";
        /// Peru: RUC, eleven digits.
        PeRuc = 13, "pe-ruc";
        /// Paraguay: RUC, up to eight digits and a check digit.
        PyRuc = 14, "py-ruc";
        /// United States: manufacturer id (MID), derived from the name and the address.
        UsMid = 15, "us-mid";
        /// Uruguay: RUT, twelve digits.
        UyRut = 16, "uy-rut";
    }
}

/// The reason why a text is not a valid identifier of a scheme.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum IdentifierError {
    /// The characters or the length do not match the scheme's format.
    #[error("{text:?} is not a valid {scheme}: expected {expected}")]
    Shape {
        /// The input text.
        text: String,
        /// The scheme's name.
        scheme: &'static str,
        /// Description of the expected format.
        expected: &'static str,
    },
    /// The check digit is wrong, which indicates a typing error.
    #[error("{text:?} is not a valid {scheme}: wrong check digit")]
    CheckDigit {
        /// The input text.
        text: String,
        /// The scheme's name.
        scheme: &'static str,
    },
}

impl Scheme {
    /// Returns a human-readable description of the scheme's format.
    pub fn expected(self) -> &'static str {
        match self {
            Scheme::Eori => "a country code and 1 to 15 letters or digits",
            Scheme::Tin => "a country code and 1 to 33 letters or digits",
            Scheme::Aeo => "1 to 35 letters or digits",
            Scheme::Duns => "9 digits",
            Scheme::ArCuit => "11 digits",
            Scheme::BoNit => "6 to 12 digits",
            Scheme::BrCnpj => "12 letters or digits and 2 check digits",
            Scheme::ClRut => "up to 8 digits and a check character (0 to 9 or K)",
            Scheme::CoNit => "6 to 15 digits and a check digit",
            Scheme::CrCedula => "10 digits",
            Scheme::EcRuc => "13 digits: province, 8 digits, branch",
            Scheme::GtNit => "up to 11 digits and a check character (0 to 9 or K)",
            Scheme::MxRfc => "3 or 4 letters, a date YYMMDD, 3 characters",
            Scheme::PeRuc => "11 digits beginning with 10, 15, 16, 17 or 20",
            Scheme::PyRuc => "up to 8 digits and a check digit",
            Scheme::UsMid => "a country code and 3 to 13 letters or digits",
            Scheme::UyRut => "12 digits",
        }
    }

    /// Returns the normal form of an identifier: upper case, without spaces, dashes, dots and
    /// slashes, with the leading zeros that belong to it. Use this method to certify an operator.
    ///
    /// # Errors
    /// If the shape or the check digit is wrong, or if the spelling shows that the check digit was
    /// left off or that a spreadsheet rewrote the identifier as a number.
    pub fn normalize(self, text: &str) -> Result<String, IdentifierError> {
        let identifier = self.normalize_lenient(text)?;
        // `normalize_lenient` has already verified the check digits of the other schemes.
        if self == Scheme::MxRfc && !self.has_valid_check_digit(&identifier) {
            return Err(IdentifierError::CheckDigit { text: text.into(), scheme: self.name() });
        }
        Ok(identifier)
    }

    /// Like [`Scheme::normalize`], but also accepts a Mexican tax id (RFC) with a wrong check
    /// digit, because Mexico has issued such ids. Use this method for lookups, changes and records.
    ///
    /// # Errors
    /// See [`Scheme::normalize`].
    pub fn normalize_lenient(self, text: &str) -> Result<String, IdentifierError> {
        match detect_damage(self, text) {
            Some(expected) => {
                Err(IdentifierError::Shape { text: text.into(), scheme: self.name(), expected })
            }
            None => self.normalize_stored(text),
        }
    }

    /// Like [`Scheme::normalize_lenient`], but does not look for signs of damage, such as
    /// reformatting by a spreadsheet. Use this method for notarized data only: earlier releases
    /// accepted damaged identifiers, and their records stay valid.
    ///
    /// # Errors
    /// If the shape or the check digit is wrong.
    pub fn normalize_stored(self, text: &str) -> Result<String, IdentifierError> {
        let shape_error = || IdentifierError::Shape {
            text: text.into(),
            scheme: self.name(),
            expected: self.expected(),
        };
        let identifier =
            self.normalize_zeros(&self.strip_separators(text).ok_or_else(shape_error)?);
        if !self.has_shape(&identifier) {
            return Err(shape_error());
        }
        if self != Scheme::MxRfc && !self.has_valid_check_digit(&identifier) {
            return Err(IdentifierError::CheckDigit { text: text.into(), scheme: self.name() });
        }
        Ok(identifier)
    }

    /// Returns the text in upper case without separators; `None` if it has an invalid character or
    /// is too long.
    fn strip_separators(self, text: &str) -> Option<String> {
        let mut cleaned = String::with_capacity(text.len().min(MAX_IDENTIFIER_CHARS + 1));
        for character in text.chars().filter_map(normalize_pasted_char) {
            match character {
                ' ' | '-' | '.' | '/' => continue,
                c if c.is_ascii_alphanumeric() => cleaned.push(c.to_ascii_uppercase()),
                '&' if self == Scheme::MxRfc => cleaned.push('&'),
                'ñ' | 'Ñ' if self == Scheme::MxRfc => cleaned.push('Ñ'),
                _ => return None,
            }
            if cleaned.len() > MAX_IDENTIFIER_CHARS
                && cleaned.chars().count() > MAX_IDENTIFIER_CHARS
            {
                return None;
            }
        }
        Some(cleaned)
    }

    /// Restores leading zeros for a fixed-length scheme, and removes them for a variable-length
    /// scheme.
    fn normalize_zeros(self, text: &str) -> String {
        match self {
            // Padding is safe: the check digits show whether only leading zeros were missing.
            Scheme::BrCnpj if is_digits(text) && text.len() > 2 => format!("{text:0>14}"),
            Scheme::CoNit if is_digits(text) && text.len() > 6 => {
                format!("{:0>10}", text.trim_start_matches('0'))
            }
            Scheme::ClRut | Scheme::GtNit | Scheme::PyRuc | Scheme::BoNit => {
                text.trim_start_matches('0').into()
            }
            // Restore the leading zero of the province codes 01 to 09.
            Scheme::EcRuc if is_digits(text) && text.len() == 12 => format!("0{text}"),
            _ => text.into(),
        }
    }

    fn has_shape(self, identifier: &str) -> bool {
        let length = identifier.chars().count();
        match self {
            Scheme::Eori => has_country(identifier) && (3..=17).contains(&length),
            Scheme::Tin => has_country(identifier) && (3..=35).contains(&length),
            Scheme::UsMid => has_country(identifier) && (5..=15).contains(&length),
            Scheme::Aeo => (1..=MAX_IDENTIFIER_CHARS).contains(&length),
            Scheme::BrCnpj => length == 14 && is_digits(&identifier[12..]),
            Scheme::ClRut | Scheme::GtNit => {
                let max_length = if self == Scheme::GtNit { 12 } else { 9 };
                (2..=max_length).contains(&length) && {
                    let (body, check) = identifier.split_at(length - 1);
                    is_digits(body) && (is_digits(check) || check == "K")
                }
            }
            Scheme::MxRfc => has_rfc_format(identifier),
            _ if !is_digits(identifier) => false,
            Scheme::Duns => length == 9,
            Scheme::ArCuit => length == 11,
            Scheme::BoNit => (6..=12).contains(&length),
            Scheme::CoNit => (10..=16).contains(&length),
            Scheme::CrCedula => length == 10,
            Scheme::EcRuc => length == 13 && has_valid_province_and_branch(identifier),
            Scheme::PeRuc => {
                length == 11 && ["10", "15", "16", "17", "20"].contains(&&identifier[..2])
            }
            Scheme::PyRuc => (2..=9).contains(&length),
            Scheme::UyRut => length == 12,
        }
    }

    /// Whether the check characters of a well-formed identifier are correct. Always true if the
    /// scheme has no published rule, or no longer obeys its rule (Ecuador).
    fn has_valid_check_digit(self, identifier: &str) -> bool {
        let rule = match self {
            Scheme::ArCuit => Mod11Rule { weights: &[2, 3, 4, 5, 6, 7], characters: "123456789-0" },
            Scheme::PeRuc => Mod11Rule { weights: &[2, 3, 4, 5, 6, 7], characters: "12345678901" },
            Scheme::ClRut => Mod11Rule { weights: &[2, 3, 4, 5, 6, 7], characters: "123456789K0" },
            Scheme::UyRut => Mod11Rule { weights: &TWO_TO_NINE, characters: "123456789-0" },
            Scheme::GtNit => Mod11Rule {
                weights: &[2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12],
                characters: "123456789K0",
            },
            Scheme::PyRuc => {
                Mod11Rule { weights: &[2, 3, 4, 5, 6, 7, 8, 9, 10, 11], characters: "12345678900" }
            }
            Scheme::CoNit => Mod11Rule {
                weights: &[3, 7, 13, 17, 19, 23, 29, 37, 41, 43, 47, 53, 59, 67, 71],
                characters: "12345678910",
            },
            Scheme::MxRfc => {
                return has_valid_rfc_check_character(identifier);
            }
            Scheme::BrCnpj => {
                return CNPJ.has_valid_check_character(&identifier[..13])
                    && CNPJ.has_valid_check_character(identifier);
            }
            _ => return true,
        };
        rule.has_valid_check_character(identifier)
    }
}

const TWO_TO_NINE: [u32; 8] = [2, 3, 4, 5, 6, 7, 8, 9];

const CNPJ: Mod11Rule = Mod11Rule { weights: &TWO_TO_NINE, characters: "12345678900" };

/// Computes the next check digit of a CNPJ from the characters before it.
pub(super) fn cnpj_check_digit(start: &str) -> Option<char> {
    CNPJ.check_character(start.bytes().map(|byte| u32::from(byte.saturating_sub(b'0'))))
        .map(char::from)
}

/// The rule of a modulo-11 check character. The characters' values are weighted from the right and
/// summed, and the remainder selects the check character.
struct Mod11Rule {
    /// The weights, from the right. They repeat if the identifier is longer.
    weights: &'static [u32],
    /// The check characters for the remainders 10 down to 0. A `-` means that no valid identifier
    /// has that remainder.
    characters: &'static str,
}

impl Mod11Rule {
    /// Whether the last character is the check character of the preceding ones.
    fn has_valid_check_character(&self, identifier: &str) -> bool {
        let Some((last, body)) = identifier.as_bytes().split_last() else { return false };
        // A character's value is its ASCII code minus that of `0`. This also covers the letters of
        // an alphanumeric CNPJ.
        let values = body.iter().map(|byte| u32::from(byte.saturating_sub(b'0')));
        self.check_character(values) == Some(*last)
    }

    fn check_character(&self, values: impl DoubleEndedIterator<Item = u32>) -> Option<u8> {
        let weighted = values.rev().zip(self.weights.iter().cycle());
        let sum: u32 = weighted.map(|(value, weight)| value * weight).sum();
        let complement = 11 - sum % 11;
        let character = self.characters.as_bytes()[complement as usize - 1];
        (character != b'-').then_some(character)
    }
}

/// Verifies the check character of a Mexican RFC, as the tax authority (SAT) specifies in the annex
/// to its rules of operation. A company's RFC is padded with a leading space.
fn has_valid_rfc_check_character(identifier: &str) -> bool {
    const ALPHABET: &str = "0123456789ABCDEFGHIJKLMN&OPQRSTUVWXYZ Ñ";
    let value = |c: char| ALPHABET.chars().position(|known| known == c).map(|index| index as u32);
    let values: Option<Vec<u32>> = identifier.chars().map(value).collect();
    let Some(mut values) = values else { return false };
    if values.len() == 12 {
        // 37 is the index of the space in `ALPHABET`.
        values.insert(0, 37);
    }
    let last = values.pop();
    let rule =
        Mod11Rule { weights: &[2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13], characters: "123456789A0" };
    let character = rule.check_character(values.into_iter());
    character.and_then(|byte| value(char::from(byte))) == last && last.is_some()
}

/// Whether the text has the format of a Mexican RFC: three or four letters, a date, and three
/// letters or digits.
fn has_rfc_format(identifier: &str) -> bool {
    let characters: Vec<char> = identifier.chars().collect();
    let Some(name_len) =
        characters.len().checked_sub(9).filter(|name_len| (3..=4).contains(name_len))
    else {
        return false;
    };
    let two_digits_at = |index: usize| -> Option<u32> {
        Some(characters[index].to_digit(10)? * 10 + characters[index + 1].to_digit(10)?)
    };
    let is_date = |month, day| (1..=12).contains(&month) && (1..=31).contains(&day);
    characters[..name_len].iter().all(|c| c.is_ascii_uppercase() || matches!(c, '&' | 'Ñ'))
        && two_digits_at(name_len).is_some()
        && two_digits_at(name_len + 2)
            .zip(two_digits_at(name_len + 4))
            .is_some_and(|(month, day)| is_date(month, day))
        && characters[name_len + 6..].iter().all(char::is_ascii_alphanumeric)
}

/// Whether an Ecuadorian tax id (RUC) has a valid province (01 to 24, or 30 if registered abroad)
/// and a branch other than 000.
fn has_valid_province_and_branch(ruc: &str) -> bool {
    let province: u32 = ruc[..2].parse().unwrap_or(0);
    ((1..=24).contains(&province) || province == 30) && &ruc[10..] != "000"
}

/// Whether the identifier begins with two letters. They are not checked against ISO 3166-1, because
/// `XI` and `EU` are also in use.
fn has_country(identifier: &str) -> bool {
    identifier.len() >= 2 && identifier.bytes().take(2).all(|byte| byte.is_ascii_uppercase())
}

/// Returns the lookup tag of a normalized identifier under a channel's lookup key.
pub fn lookup_tag(lookup_key: &[u8; 32], scheme: Scheme, identifier: &str) -> Hash {
    compute_lookup_tag(lookup_key, scheme.name(), identifier)
}

/// Returns the lookup tag of any kind of identifier. Scheme names are unique across all kinds.
pub(crate) fn compute_lookup_tag(lookup_key: &[u8; 32], scheme: &str, identifier: &str) -> Hash {
    let mut mac =
        Hmac::<Sha256>::new_from_slice(lookup_key).expect("HMAC takes a key of any length");
    mac.update(b"precinto/lookup-tag");
    mac.update(&(scheme.len() as u32).to_be_bytes());
    mac.update(scheme.as_bytes());
    mac.update(identifier.as_bytes());
    Hash(mac.finalize().into_bytes().into())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assert_normalizes(scheme: Scheme, written: &str, normalized: &str) {
        assert_eq!(scheme.normalize(written).as_deref(), Ok(normalized), "{scheme} {written}");
    }

    #[test]
    fn different_spellings_have_one_normal_form() {
        assert_normalizes(Scheme::BrCnpj, "11.222.333/0001-81", "11222333000181");
        assert_normalizes(Scheme::BrCnpj, "12abc34501de35", "12ABC34501DE35");
        // Banco do Brasil's CNPJ, after a spreadsheet dropped its leading zeros.
        assert_normalizes(Scheme::BrCnpj, "191", "00000000000191");
        assert_normalizes(Scheme::ArCuit, "30-71024269-7", "30710242697");
        assert_normalizes(Scheme::UyRut, "21 403302 0011", "214033020011");
        assert_normalizes(Scheme::PeRuc, "20131312955", "20131312955");
        assert_normalizes(Scheme::ClRut, "060.805.000-0", "608050000");
        assert_normalizes(Scheme::ClRut, "10.000.013-k", "10000013K");
        assert_normalizes(Scheme::CoNit, "800.197.268-4", "8001972684");
        assert_normalizes(Scheme::CoNit, "80.123.456-4", "0801234564");
        assert_normalizes(Scheme::PyRuc, "80009735-1", "800097351");
        assert_normalizes(Scheme::GtNit, "576937-K", "576937K");
        assert_normalizes(Scheme::MxRfc, "SAT970701NN3", "SAT970701NN3");
        assert_normalizes(Scheme::EcRuc, "1760013210001", "1760013210001");
        assert_normalizes(Scheme::Eori, "de 1234567", "DE1234567");
        assert_normalizes(Scheme::Aeo, "SLMSBN-ABCDEF-123", "SLMSBNABCDEF123");
        assert_normalizes(Scheme::Duns, "15-048-3782", "150483782");
    }

    #[test]
    fn the_check_digit_detects_a_mistyped_digit() {
        for (scheme, identifier) in [
            (Scheme::BrCnpj, "11222333000181"),
            (Scheme::ArCuit, "30710242697"),
            (Scheme::UyRut, "214033020011"),
            (Scheme::PeRuc, "20131312955"),
            (Scheme::ClRut, "608050000"),
            (Scheme::CoNit, "8001972684"),
            (Scheme::PyRuc, "800097351"),
        ] {
            for index in 2..identifier.len() {
                let mut wrong = String::from(identifier).into_bytes();
                wrong[index] = if wrong[index] == b'9' { b'0' } else { wrong[index] + 1 };
                let wrong = String::from_utf8(wrong).unwrap();
                let result = scheme.normalize(&wrong);
                assert!(
                    matches!(result, Err(IdentifierError::CheckDigit { .. })),
                    "{scheme} {wrong}: {result:?}"
                );
            }
        }
    }

    #[test]
    fn malformed_identifiers_are_refused() {
        for (scheme, text) in [
            (Scheme::BrCnpj, ""),
            (Scheme::BrCnpj, "1122233300018112"),
            (Scheme::BrCnpj, "1122233300018A"),
            (Scheme::ClRut, "K"),
            (Scheme::PeRuc, "30131312955"),
            // The check digit is missing. Padding would wrongly yield the valid NIT 0890903938.
            (Scheme::CoNit, "890903938"),
            (Scheme::Eori, "1234567"),
            (Scheme::Eori, "DE1234567890123456"),
            (Scheme::Tin, "B"),
            (Scheme::MxRfc, "SAT971301NN3"),
            (Scheme::MxRfc, "ÑÑ"),
            (Scheme::MxRfc, "ñandú"),
            (Scheme::EcRuc, "9960013210001"),
            (Scheme::Aeo, "AB_C"),
            (Scheme::Aeo, &"9".repeat(36)),
            (Scheme::Duns, "１５０４８３７８２"),
        ] {
            let result = scheme.normalize(text);
            assert!(
                matches!(result, Err(IdentifierError::Shape { .. })),
                "{scheme} {text}: {result:?}"
            );
        }
    }

    #[test]
    fn normalization_never_panics() {
        for scheme in Scheme::ALL {
            for text in ["0", "00", "ñ", "&&&", "Ñ&Ñ010101ÑÑÑ", "É", "----", "0000000000000000000"]
            {
                let _ = scheme.normalize(text);
            }
        }
    }

    #[test]
    fn the_tag_separates_scheme_and_identifier() {
        let key = [7; 32];
        let tag = lookup_tag(&key, Scheme::Eori, "X1");
        assert_ne!(tag, lookup_tag(&key, Scheme::Tin, "X1"));
        assert_ne!(tag, lookup_tag(&[8; 32], Scheme::Eori, "X1"));
    }
}
