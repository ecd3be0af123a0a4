//! The mapping file: how to read a table, and the source of each field. docs/reference/IMPORTS.md
//! describes the format.

use std::{collections::BTreeMap, fmt};

use precinto_tabular::{
    DayOrder, DecimalSign, Error, Format, Options, Remedy, Spelling, TypedDates, TypedNumbers,
    fold, normalize_to_ascii,
};
use serde::{
    Deserialize, Deserializer, Serialize,
    de::{self, MapAccess, Visitor, value::MapAccessDeserializer},
};
use serde_json::Value;

/// The options of an import. The default detects the file's format and matches columns to fields by
/// their headings.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Mapping {
    /// Whether the mapping is a draft that the user has not confirmed. No import takes such a
    /// mapping.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub draft: bool,
    /// Whether [`Rule::scale`] states the unit of each column of masses, quantities or money. An
    /// import then refuses such a column if it lacks a scale, and guesses nothing if it has one.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub stated_units: bool,
    /// Character encoding of a text file.
    pub encoding: Option<String>,
    /// Separator between cells: one character, or `tab`.
    pub separator: Option<String>,
    /// Name of a workbook's sheet.
    pub sheet: Option<String>,
    /// Line of the headings, from 1.
    pub heading_row: Option<u64>,
    /// Order of day and month.
    pub days: Option<DayOrder>,
    /// A `strftime` pattern for dates and times.
    pub date_format: Option<String>,
    /// Time zone of times that have no offset.
    pub zone: Option<String>,
    /// Decimal sign of numbers.
    pub decimal: Option<DecimalSign>,
    /// The handling of date cells in which a spreadsheet may have swapped day and month.
    pub typed_dates: Option<TypedDates>,
    /// The handling of number cells in which a spreadsheet may have read a thousands separator as
    /// the decimal sign.
    pub typed_numbers: Option<TypedNumbers>,
    /// The handling of hidden rows.
    pub hidden_rows: Option<Decision>,
    /// The handling of rows in which a value is struck through.
    pub struck_rows: Option<Decision>,
    /// The handling of a row that repeats an amount from an earlier row of the same record.
    pub equal_rows: Option<Decision>,
    /// Texts that stand for an empty cell, such as `NULL`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub empty: Vec<String>,
    /// Columns that are not read.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ignore: Vec<String>,
    /// Texts of the titles, notes, subheadings and comments that the user has declared harmless,
    /// because they do not change the meaning of any row.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub harmless: Vec<String>,
    /// The source of each field.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub fields: BTreeMap<String, Source>,
}

/// The user's decision about doubtful rows. Without one, the rows are invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Decision {
    /// The rows count like any others.
    Read,
    /// The rows are left out, and reported.
    Skip,
}

impl Decision {
    /// Returns a remedy that asks the user to set `option` to `read` or `skip`.
    pub(crate) fn remedy(option: &'static str) -> Box<Remedy> {
        Remedy::new(option, &["read", "skip"])
    }
}

/// The source of a field: a [`Rule`], which may be abbreviated to a heading.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(transparent)]
pub struct Source(pub Rule);

/// A column or a constant, and the steps that turn a cell into the field's value. The steps apply
/// in the order in which they are declared here.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Rule {
    /// Heading of the column, or its position, such as `#7`.
    pub column: Option<String>,
    /// Columns whose values are joined, in place of one column.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub columns: Vec<String>,
    /// Text between the joined values; a space by default.
    pub join: Option<String>,
    /// Columns whose values are hashed to generate the field `reference`, which identifies a
    /// record. Use this if no column of the table identifies the records.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub digest: Vec<String>,
    /// A constant in place of a column.
    pub value: Option<Value>,
    /// Translations of the column's values.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub codes: BTreeMap<String, String>,
    /// Length to which the value is padded with leading zeros.
    pub pad: Option<u8>,
    /// Number of leading letters and digits to keep.
    pub take: Option<u8>,
    /// Power of ten by which a number is multiplied.
    pub scale: Option<i8>,
    /// Number of decimals to round to.
    pub round: Option<u8>,
    /// Text to put before the value.
    pub prefix: Option<String>,
    /// The name of another field. Whenever that field is empty, this field is left empty too.
    pub when: Option<String>,
}

// Implemented by hand, because the error from `#[serde(untagged)]` would not identify a misspelt
// key.
impl<'de> Deserialize<'de> for Source {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Source, D::Error> {
        struct SourceVisitor;
        impl<'de> Visitor<'de> for SourceVisitor {
            type Value = Rule;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a heading, or a table with `column` or `value`")
            }

            fn visit_str<E: de::Error>(self, heading: &str) -> Result<Rule, E> {
                Ok(Rule { column: Some(heading.into()), ..Rule::default() })
            }

            fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Rule, A::Error> {
                Rule::deserialize(MapAccessDeserializer::new(map))
            }
        }
        deserializer.deserialize_any(SourceVisitor).map(Source)
    }
}

impl Mapping {
    /// Returns the options for the table reader.
    ///
    /// # Errors
    /// If the separator is not one character, or the mapping is a draft.
    pub fn options(&self) -> Result<Options, Error> {
        if self.draft {
            let hint = "check its proposals and complete it; then remove `draft = true`";
            return Err(Error::new("bad-mapping", "the mapping is a draft", hint));
        }
        let separator = |text: &str| match text.as_bytes() {
            b"tab" | b"\\t" => Ok(b'\t'),
            [byte] if !b"\"\r\n".contains(byte) => Ok(*byte),
            _ => {
                let message = format!("{text:?} is not a valid separator");
                Err(Error::new("bad-mapping", message, "write one ASCII character, or tab"))
            }
        };
        Ok(Options {
            encoding: self.encoding.clone(),
            separator: self.separator.as_deref().map(separator).transpose()?,
            sheet: self.sheet.clone(),
            heading_row: self.heading_row,
            ..Options::default()
        })
    }

    /// Returns the rules for dates, times and numbers in a file of this format.
    ///
    /// # Errors
    /// If the zone or the date format is invalid.
    pub fn spelling(&self, format: Format) -> Result<Spelling, Error> {
        let pattern = self.date_format.as_deref();
        let zone = self.zone.as_deref();
        Spelling::new(format, self.days.unwrap_or_default(), pattern, zone, self.decimal)
    }

    /// Whether the user chose not to read a column.
    pub(crate) fn ignores(&self, headings: &[String], index: usize) -> bool {
        let matches_column = |ignored: &String| {
            position(ignored, headings)
                .map_or_else(|| eq_folded(ignored, &headings[index]), |it| it == index)
        };
        self.ignore.iter().any(matches_column)
    }

    /// Whether the user declared a remark harmless. Case, spaces, accents and punctuation do not
    /// count.
    pub(crate) fn is_harmless(&self, remark: &str) -> bool {
        self.harmless.iter().any(|it| eq_folded(it, remark))
    }

    /// Whether a heading is used in the mapping, or `field_for` finds a field for it.
    pub fn is_known(&self, heading: &str, field_for: impl Fn(&str) -> Option<String>) -> bool {
        let mut mapped_columns =
            self.fields.values().flat_map(|it| it.0.column.iter().chain(&it.0.columns));
        // The position `#1` must not match the number 1 in a row of data.
        let names_heading = |column: &String| match position(column, &[]) {
            Some(_) => column == heading,
            None => eq_folded(column, heading),
        };
        field_for(heading).is_some() || mapped_columns.any(names_heading)
    }
}

/// Converts a position such as `#7` to a zero-based index. Returns `None` if a column has exactly
/// that text as its heading.
pub(crate) fn position(name: &str, headings: &[String]) -> Option<usize> {
    let index = name.strip_prefix('#')?.parse::<usize>().ok()?.checked_sub(1)?;
    headings.iter().all(|it| it != name).then_some(index)
}

/// Returns the heading of a column, or its position if it has no heading.
pub(crate) fn label(index: usize, heading: &str) -> String {
    if heading.is_empty() { format!("#{}", index + 1) } else { heading.into() }
}

/// Whether two headings differ only in case, spaces, punctuation and accents.
pub(crate) fn eq_folded(one: &str, other: &str) -> bool {
    let folded = fold(one);
    one == other || (!folded.is_empty() && folded == fold(other))
}

/// Normalizes a code for comparison. Punctuation is ignored in words, but not in numbers: `4.0`
/// equals `4`, and differs from `40`.
pub(crate) fn code_key(text: &str) -> String {
    let text = &*normalize_to_ascii(text);
    let integer_part = text.strip_suffix(".0").unwrap_or(text);
    if integer_part.bytes().all(|it| it.is_ascii_digit()) {
        format!("#{}", integer_part.trim_start_matches('0'))
    } else if text.contains(char::is_alphabetic) {
        fold(text)
    } else {
        text.into()
    }
}
