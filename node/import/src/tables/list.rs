//! The code lists against which records are validated, and the normal form of their codes.

use std::collections::BTreeSet;

use precinto_protocol::tables::TableKind;
use precinto_tabular::{Error, Misread, fold};
use serde::{Deserialize, Serialize};

use super::{find_column, hs};

/// Headings that mark the code column in any table, normalized with [`fold`].
pub(super) const HEADINGS: [&str; 2] = ["code", "codigo"];

/// A kind of code that is validated against a published table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum List {
    /// ISO 3166-1 alpha-2.
    Countries,
    /// ISO 4217.
    Currencies,
    /// The Harmonized System.
    Hs,
    /// UN/ECE Recommendation 21.
    Packagings,
    /// UN/LOCODE.
    Places,
    /// UN/ECE Recommendation 20.
    Units,
    /// A taxonomy of annotation labels.
    Labels,
}

impl List {
    /// Returns the code list that a table supplies. Nodes recognize taxonomies by kind, and other
    /// tables by name.
    pub fn of(kind: TableKind, name: &str) -> Option<List> {
        match name {
            "countries" => Some(List::Countries),
            "currencies" => Some(List::Currencies),
            "hs" => Some(List::Hs),
            "packagings" => Some(List::Packagings),
            "places" => Some(List::Places),
            "units" => Some(List::Units),
            _ => (kind == TableKind::Labels).then_some(List::Labels),
        }
    }

    /// Returns the name of these codes for use in messages, such as "country codes".
    pub fn display_name(self) -> &'static str {
        match self {
            List::Countries => "country codes",
            List::Currencies => "currency codes",
            List::Hs => "HS codes",
            List::Packagings => "packaging codes",
            List::Places => "place codes",
            List::Units => "unit codes",
            List::Labels => "annotation labels",
        }
    }

    /// Size of the largest file that nodes load. All places of UN/LOCODE take about 7 MiB.
    pub fn max_bytes(self) -> u64 {
        if self == List::Labels { 1 << 20 } else { 64 << 20 }
    }

    /// Headings that public lists use for this kind of code, normalized with [`fold`].
    pub(super) fn headings(self) -> &'static [&'static str] {
        match self {
            List::Countries => &["iso31661alpha2", "alpha2", "countrycode"],
            List::Currencies => &["iso4217currencyalphabeticcode", "currencycode", "currency"],
            List::Hs => &["hscode"],
            List::Places => &["unlocode", "locode"],
            List::Packagings | List::Units | List::Labels => &[],
        }
    }

    /// Finds the column that has the codes.
    pub(super) fn find_code_column(self, headings: &[String]) -> Result<usize, Error> {
        find_column(headings, &[&HEADINGS[..], self.headings()].concat())
    }

    /// Returns a cell's codes, spelled as in records. An empty cell or a row of totals has none.
    pub(super) fn parse_codes(self, text: &str) -> Result<Vec<String>, Misread> {
        match self {
            _ if text.is_empty() => Ok(Vec::new()),
            // The HS list of UN Comtrade ends with a row whose code is `TOTAL`.
            List::Hs if fold(text) == "total" => Ok(Vec::new()),
            List::Hs => Ok(vec![hs::subheading(&hs::parse_digits(text)?)]),
            // A table with one row per country has all of that country's currencies in one cell.
            List::Currencies => text.split(',').map(|code| self.normalize_code(code)).collect(),
            _ => Ok(vec![self.normalize_code(text)?]),
        }
    }

    /// Adds the HS heading (first four digits) and the chapter (first two digits) of each HS code.
    pub(super) fn with_parents(self, mut codes: BTreeSet<String>) -> BTreeSet<String> {
        if self == List::Hs {
            let parents = codes.iter().flat_map(|code| [code.get(..2), code.get(..4)]).flatten();
            let parents: Vec<String> = parents.map(str::to_owned).collect();
            codes.extend(parents);
        }
        codes
    }

    /// Normalizes a code and checks it against the pattern that record schemas have for it.
    fn normalize_code(self, text: &str) -> Result<String, Misread> {
        let code = match self {
            List::Labels => text.to_owned(),
            List::Places => text.replace(char::is_whitespace, "").to_ascii_uppercase(),
            _ => text.trim().to_ascii_uppercase(),
        };
        let bytes = code.as_bytes();
        let all_letters = |part: &[u8]| part.iter().all(u8::is_ascii_uppercase);
        let is_alphanumeric = bytes.iter().all(u8::is_ascii_alphanumeric);
        let (is_well_formed, expected_format) = match self {
            List::Countries => (bytes.len() == 2 && all_letters(bytes), "two letters, such as UY"),
            List::Currencies => {
                (bytes.len() == 3 && all_letters(bytes), "three letters, such as USD")
            }
            List::Packagings => {
                (bytes.len() == 2 && is_alphanumeric, "two letters or digits, such as CT")
            }
            List::Units => (
                (2..=4).contains(&bytes.len()) && is_alphanumeric,
                "2 to 4 letters or digits, such as KGM",
            ),
            List::Places => (
                bytes.len() == 5
                    && is_alphanumeric
                    && all_letters(&bytes[..2])
                    && !code.contains(['0', '1']),
                "a country and three letters or digits from 2 to 9, such as CLVAP or CL VAP",
            ),
            List::Labels | List::Hs => (
                bytes.len() <= 64
                    && bytes.iter().all(|it| it.is_ascii_alphanumeric() || b"./_:-".contains(it)),
                "at most 64 letters without accents, digits and . / _ : -",
            ),
        };
        if is_well_formed {
            return Ok(code);
        }
        Err(Misread::new(
            format!("does not have the form of {}", self.display_name()),
            format!("write {expected_format}, or remove the row"),
        )
        .with_code("wrong-form"))
    }
}
