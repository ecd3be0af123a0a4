//! The mapping file: how to read a table, and the source of each field. docs/IMPORT.md describes the format.

use std::{collections::BTreeMap, fmt};

use precinto_tabular::{
    Cell, DayOrder, DecimalSign, Error, Format, Misread, Options, Spelling, fold,
};
use serde::{
    Deserialize, Deserializer, Serialize,
    de::{self, MapAccess, Visitor, value::MapAccessDeserializer},
};
use serde_json::Value;

use crate::problem::misread;

/// In `codes`: as a key, every other value; as a translation, the value itself.
const ANY: &str = "*";

/// The options of an import. The default detects the file's form and matches columns to fields by their headings.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Mapping {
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
    /// Headings of columns that are not read.
    pub ignore: Vec<String>,
    /// The source of each field.
    pub fields: BTreeMap<String, Source>,
}

/// The source of a field: a [`Rule`], which may be abbreviated to a heading.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(transparent)]
pub struct Source(pub Rule);

/// A column or a constant, and the steps that turn a cell into the field's value, in the order of these fields.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Rule {
    /// Heading of the column.
    pub column: Option<String>,
    /// A constant in place of a column.
    pub value: Option<Value>,
    /// Translations of the column's values.
    pub codes: BTreeMap<String, String>,
    /// Number of digits up to which leading zeros are restored.
    pub pad: Option<u8>,
    /// Number of leading letters and digits to keep.
    pub take: Option<u8>,
    /// Number of decimals to round to.
    pub round: Option<u8>,
    /// Text to put before the value.
    pub prefix: Option<String>,
    /// Another field; this field is empty in the rows in which that field is empty.
    pub when: Option<String>,
}

// Not `untagged`, whose error would not name a misspelt key.
impl<'de> Deserialize<'de> for Source {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Source, D::Error> {
        struct Either;
        impl<'de> Visitor<'de> for Either {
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
        deserializer.deserialize_any(Either).map(Source)
    }
}

impl Mapping {
    /// Returns the options for the table reader.
    ///
    /// # Errors
    /// If the separator is not one character.
    pub fn options(&self) -> Result<Options, Error> {
        let separator = |text: &str| match text.as_bytes() {
            b"tab" | b"\\t" => Ok(b'\t'),
            [byte] if !b"\"\r\n".contains(byte) => Ok(*byte),
            _ => {
                let message = format!("{text:?} is not a valid separator");
                Err(Error::new("bad-mapping", message, "write one ASCII character, or tab"))
            }
        };
        Ok(Options {
            as_stored: false,
            encoding: self.encoding.clone(),
            separator: self.separator.as_deref().map(separator).transpose()?,
            sheet: self.sheet.clone(),
            heading_row: self.heading_row,
        })
    }

    /// Returns the rules for dates, times and numbers in a file of this format.
    ///
    /// # Errors
    /// If the zone or the date format is invalid.
    pub fn spelling(&self, format: Format) -> Result<Spelling, Error> {
        let (pattern, zone) = (self.date_format.as_deref(), self.zone.as_deref());
        Spelling::new(format, self.days.unwrap_or_default(), pattern, zone, self.decimal)
    }

    /// Whether the mapping names a heading, or `field` finds a field for it.
    pub fn is_known(&self, heading: &str, field: impl Fn(&str) -> Option<String>) -> bool {
        let mut named = self.fields.values().filter_map(|it| it.0.column.as_deref());
        field(heading).is_some() || named.any(|column| is_same(column, heading))
    }
}

/// Whether two headings differ only in case, spaces, punctuation and accents.
pub(crate) fn is_same(one: &str, other: &str) -> bool {
    let folded = fold(one);
    one == other || (!folded.is_empty() && folded == fold(other))
}

/// Returns the form in which coded values are compared. Punctuation between digits counts, so `4.0` is 4 and not 40.
pub(crate) fn code_key(text: &str) -> String {
    let whole = text.strip_suffix(".0").unwrap_or(text);
    if whole.bytes().all(|it| it.is_ascii_digit()) {
        format!("#{}", whole.trim_start_matches('0'))
    } else if text.contains(char::is_alphabetic) {
        fold(text)
    } else {
        text.into()
    }
}

/// A [`Rule`] that is ready to apply.
#[derive(Debug)]
pub(crate) struct Steps {
    rule: Rule,
    /// Translations by [`code_key`]; `None` if several codes with different translations have that key.
    by_key: BTreeMap<String, Option<String>>,
}

impl Steps {
    pub(crate) fn new(rule: Rule) -> Steps {
        let mut by_key = BTreeMap::new();
        for (from, to) in rule.codes.iter().filter(|(from, _)| !from.is_empty()) {
            let known = by_key.entry(code_key(from)).or_insert_with(|| Some(to.clone()));
            known.take_if(|known| known != to);
        }
        Steps { rule, by_key }
    }

    pub(crate) fn apply(&self, cell: &Cell, spelling: &Spelling) -> Result<Cell, Misread> {
        if let Cell::Error(error) = cell {
            return Err(misread(format!("is a spreadsheet error ({error})"), "correct the cell"));
        }
        let mut cell = self.translate(cell)?;
        if cell.is_empty() {
            return Ok(cell);
        }
        let Rule { pad, take, round, prefix, .. } = &self.rule;
        if pad.is_some() || take.is_some() {
            cell = Cell::Text(reshape(&cell, *pad, *take)?);
        }
        if let Some(decimals) = round.map(usize::from) {
            let written = spelling.decimal(&cell)?;
            let has_more = written.split_once('.').is_some_and(|(_, it)| it.len() > decimals);
            let number = written.parse::<f64>().ok().filter(|it| has_more && it.abs() < 1e15);
            cell = Cell::Number(number.map_or(written, |it| format!("{it:.decimals$}")));
        }
        Ok(match prefix {
            Some(prefix) => Cell::Text(format!("{prefix}{}", cell.text())),
            None => cell,
        })
    }

    fn translate(&self, cell: &Cell) -> Result<Cell, Misread> {
        let (codes, text) = (&self.rule.codes, cell.text());
        if codes.is_empty() || (cell.is_empty() && !codes.contains_key("")) {
            return Ok(cell.clone());
        }
        let found = codes.get(text).or_else(|| match self.by_key.get(&code_key(text)) {
            Some(translation) => translation.as_ref(),
            None => codes.get(ANY),
        });
        match found.map(String::as_str) {
            Some(ANY) => Ok(cell.clone()),
            Some("") => Ok(Cell::Empty),
            Some(code) => Ok(Cell::Text(code.into())),
            None => Err(misread("has no translation", "add the value to `codes` in the mapping")),
        }
    }
}

/// Restores the leading zeros of a code, and shortens the code.
fn reshape(cell: &Cell, pad: Option<u8>, take: Option<u8>) -> Result<String, Misread> {
    let (text, width) = (cell.text(), usize::from(pad.unwrap_or(0)));
    let text = text.strip_suffix(".0").filter(|it| it.len() > 4).unwrap_or(text);
    let code: String = text.chars().filter(|it| it.is_alphanumeric()).collect();
    let is_digits = text.bytes().all(|it| it.is_ascii_digit());
    if matches!(cell, Cell::Number(_)) && (pad.is_none() || !is_digits) {
        let hint =
            "format the column as text, or give the code's full length as `pad` in the mapping";
        return Err(misread("is stored as a number, and may have lost zeros", hint));
    }
    if !is_digits && code.chars().count() < width {
        let hint = "write the whole code; zeros are restored only before plain digits";
        return Err(misread(format!("has fewer than {width} characters"), hint));
    }
    let code = format!("{code:0>width$}");
    Ok(code.chars().take(take.map_or(usize::MAX, usize::from)).collect())
}
