//! Turns the cells of a field into one value by applying the field's [`Rule`]: joining,
//! translating, padding, scaling and so on.

use std::collections::BTreeMap;

use precinto_tabular::{Cell, Misread, Remedy, Spelling, normalize_to_ascii, typed_number};

use crate::{
    Mapping, Rule,
    mapping::code_key,
    placeholder::{is_marker, is_placeholder},
    problem::misread,
    zeros::Lengths,
};

/// The wildcard in `codes`. As a key, it matches every unlisted value; as a translation, it keeps
/// the value unchanged.
const ANY: &str = "*";

const RESTORE_ZEROS_HINT: &str =
    "format the column as text, or give the code's full length as `pad` in the mapping";

/// Hint for zeros that were lost after a decimal point, which `pad` cannot restore.
pub(crate) const RESTORE_DECIMALS_HINT: &str =
    "give the column the format 0000.00, or enter the codes as text";

/// The kind of value in a field, which determines how its column is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Class {
    /// A value whose placeholders, such as `n/a`, the caller handles itself. This module refuses a
    /// placeholder only if the rule pads, truncates or prefixes the value.
    Unchecked,
    /// Free text, in which a word such as `pending` is a real value and not a placeholder.
    Text,
    /// A name. Placeholders are refused.
    Name,
    /// One of a few known words, which may include `unknown`.
    Choice,
    Code,
    /// A code that identifies an authorization or a record.
    Key,
    /// A code that identifies an operator or a consignment.
    Identifier,
    /// An HS code, or a national code that extends one.
    Commodity,
    /// A commodity code that is cut to its first six digits.
    TruncatedCommodity,
    Number,
    /// A number from 0 to 100.
    Percentage,
    /// A number from 0 to 1.
    Share,
    /// A date or a time.
    Date,
}

impl Class {
    /// Whether a spreadsheet converts such values by the conventions of its locale.
    pub(crate) fn is_locale_dependent(self) -> bool {
        matches!(self, Class::Date | Class::Number | Class::Percentage | Class::Share)
    }
}

/// A [`Rule`] that is ready to apply.
#[derive(Debug)]
pub(crate) struct Steps {
    pub rule: Rule,
    pub class: Class,
    /// The rule's `scale`, if it must be applied.
    scale: Option<i8>,
    /// Translations, indexed by the result of [`code_key`]. An entry is `None` if it is ambiguous:
    /// two codes have that key, but different translations.
    translations_by_key: BTreeMap<String, Option<String>>,
    /// The lengths of the column's codes, which reveal a code that has lost a leading zero. They
    /// are collected only if a step would conceal that loss: after `take`, for example, all codes
    /// have the same length.
    lengths: Option<Lengths>,
}

impl Steps {
    pub(crate) fn new(rule: Rule, class: Class, mapping: &Mapping) -> Steps {
        let mut translations_by_key = BTreeMap::new();
        for (from, to) in rule.codes.iter().filter(|(from, _)| !from.is_empty()) {
            let stored_translation =
                translations_by_key.entry(code_key(from)).or_insert_with(|| Some(to.clone()));
            stored_translation.take_if(|stored_translation| stored_translation != to);
        }
        let conceals_lost_zero = rule.take.is_some()
            || class == Class::TruncatedCommodity
            || (rule.prefix.is_some() && class == Class::Identifier);
        let is_commodity = matches!(class, Class::Commodity | Class::TruncatedCommodity);
        let lengths =
            (conceals_lost_zero && rule.pad.is_none()).then(|| Lengths::new(is_commodity));
        // Scaling rewrites `108.0` as `108`, and refuses prose. A mapping that only states the
        // record's own unit must give the same records as it did without that statement.
        let scale = rule.scale.filter(|it| *it != 0 || !mapping.stated_units);
        Steps { rule, class, scale, translations_by_key, lengths }
    }

    /// Records a cell's length in the first pass, before any cell is converted.
    pub(crate) fn observe(&mut self, cell: &Cell) {
        if let Some(lengths) = &mut self.lengths {
            lengths.add(&letters_and_digits(cell));
        }
    }

    /// Joins the cells of several columns.
    pub(crate) fn join(&self, cells: &[&Cell]) -> Result<Cell, Misread> {
        let filled = cells.iter().filter(|it| !it.is_empty());
        let parts = filled
            .map(|cell| self.check(cell).map(|()| cell.text()))
            .collect::<Result<Vec<_>, _>>()?;
        if parts.is_empty() {
            return Ok(Cell::Empty);
        }
        if parts.len() < cells.len()
            && !matches!(self.class, Class::Text | Class::Name | Class::Choice | Class::Date)
        {
            return Err(misread("lacks one of the joined values", "fill in each of the columns")
                .with_code("missing"));
        }
        Ok(Cell::Text(parts.join(self.rule.join.as_deref().unwrap_or(" "))))
    }

    pub(crate) fn apply(&self, cell: &Cell, spelling: &Spelling) -> Result<Cell, Misread> {
        let cell = match self.translate(cell)? {
            Some(translation) => translation,
            // The value is a constant from the mapping, so it cannot be a damaged cell.
            None if self.rule.value.is_some() => cell.clone(),
            None => self.validate_untranslated(cell)?,
        };
        if cell.is_empty() {
            return Ok(cell);
        }
        let Rule { pad, take, round, prefix, .. } = &self.rule;
        let mut cell = self.normalize(cell);
        if pad.is_some() || take.is_some() {
            cell = Cell::Text(pad_and_truncate(&cell, *pad, *take)?);
        }
        if let Some(scale) = self.scale {
            cell = typed_number(&format!("{}e{scale}", spelling.decimal(&cell)?));
        }
        if let Some(decimals) = round.map(usize::from) {
            cell = Cell::Number(rounded(&spelling.decimal(&cell)?, decimals));
        }
        Ok(match prefix {
            Some(prefix) => Cell::Text(format!("{prefix}{}", cell.text())),
            None => cell,
        })
    }

    /// Refuses a cell that holds a spreadsheet error or a placeholder instead of a value.
    fn check(&self, cell: &Cell) -> Result<(), Misread> {
        let Rule { pad, take, prefix, .. } = &self.rule;
        let is_reshaped = pad.is_some() || take.is_some() || prefix.is_some();
        let lacks_value = match (cell, self.class) {
            (Cell::Error(error), _) => {
                return Err(misread(
                    format!("is a spreadsheet error ({error})"),
                    "correct the cell",
                )
                .with_code("spreadsheet-error"));
            }
            (_, Class::Unchecked) if !is_reshaped => false,
            (Cell::Text(text), Class::Text | Class::Choice) if !is_reshaped => is_marker(text),
            (Cell::Text(text), _) => is_placeholder(text),
            _ => false,
        };
        if lacks_value { Err(placeholder_error(cell)) } else { Ok(()) }
    }

    /// Returns a copy of the cell, unless it holds an error, a placeholder, or a code that may have
    /// lost a leading zero.
    fn validate_untranslated(&self, cell: &Cell) -> Result<Cell, Misread> {
        self.check(cell)?;
        if matches!(self.class, Class::Key | Class::Identifier)
            && cell.text().eq_ignore_ascii_case("NA")
        {
            let hint = r#"if it is a real value, add codes = { NA = "NA", "*" = "*" } to each field that reads this column; otherwise write the value, or read this text as an empty cell"#;
            return Err(Misread { hint: hint.into(), ..placeholder_error(cell) });
        }
        let is_padded = matches!(cell, Cell::Formatted(it) if it.padded);
        if !is_padded
            && self
                .lengths
                .as_ref()
                .is_some_and(|it| it.may_have_lost_zero(&letters_and_digits(cell)))
        {
            return Err(misread("may have lost a leading zero", RESTORE_ZEROS_HINT)
                .with_code("changed-by-spreadsheet"));
        }
        Ok(cell.clone())
    }

    /// Removes a percent sign and a displayed prefix, and converts digits to ASCII.
    fn normalize(&self, cell: Cell) -> Cell {
        match (cell, self.class) {
            // A scale of 2 is the percent format, which displays the stored value times 100.
            (Cell::Formatted(it), Class::Percentage) if it.scale == 2 => Cell::Number(it.scaled()),
            (Cell::Formatted(it), Class::Share) if it.scale == 2 => Cell::Number(it.value),
            (Cell::Formatted(mut shown), _) => {
                // Avoid a double prefix if the mapping adds the same text as the display format.
                let prefix = self
                    .rule
                    .prefix
                    .as_ref()
                    .filter(|prefix| prefix.contains(|it: char| !it.is_ascii_digit()));
                if let Some(rest) = prefix.and_then(|prefix| shown.text.strip_prefix(prefix)) {
                    shown.text = rest.to_owned();
                }
                Cell::Formatted(shown)
            }
            (Cell::Text(text), Class::Percentage) => {
                let text = normalize_to_ascii(&text);
                Cell::Text(text.strip_suffix(['%', '\u{66a}']).unwrap_or(&text).trim_end().into())
            }
            (cell, Class::Unchecked | Class::Text | Class::Name) => cell,
            (Cell::Text(text), _) if !text.is_ascii() => {
                Cell::Text(normalize_to_ascii(&text).into())
            }
            (cell, _) => cell,
        }
    }

    /// Returns the translation of a cell, or `None` if the cell keeps its value.
    fn translate(&self, cell: &Cell) -> Result<Option<Cell>, Misread> {
        let codes = &self.rule.codes;
        if codes.is_empty()
            || matches!(cell, Cell::Error(_))
            || (cell.is_empty() && !codes.contains_key(""))
        {
            return Ok(None);
        }
        let find = |text: &str| {
            codes
                .get(text)
                .map(Some)
                .or_else(|| self.translations_by_key.get(&code_key(text)).map(Option::as_ref))
        };
        let listed_translation = match cell {
            Cell::Formatted(it) => find(&it.text).or_else(|| find(&it.value)),
            _ => find(cell.text()),
        };
        match listed_translation.unwrap_or(codes.get(ANY)).map(String::as_str) {
            Some(ANY) => Ok(None),
            Some("") => Ok(Some(Cell::Empty)),
            // Refuse a marker for a missing value, which the wildcard would turn into a real code.
            Some(_) if listed_translation.is_none() && is_marker(cell.text()) => {
                Err(placeholder_error(cell))
            }
            Some(code) => Ok(Some(Cell::Text(code.into()))),
            None => Err(misread("has no translation", "add the value to `codes` in the mapping")
                .with_code("no-translation")),
        }
    }
}

/// Rounds a plain decimal number as a spreadsheet does: a half goes away from zero. A float would
/// round 1.015 down, because it cannot hold that number exactly.
fn rounded(number: &str, decimals: usize) -> String {
    let Some(point) = number.find('.') else { return number.into() };
    let Some(next_digit) = number.as_bytes().get(point + 1 + decimals) else {
        return number.into();
    };
    let kept = number[..point + 1 + decimals].trim_end_matches('.');
    if *next_digit < b'5' {
        return kept.into();
    }
    let (head, nines) = kept.split_at(kept.trim_end_matches(['9', '.']).len());
    let zeros = nines.replace('9', "0");
    match head.bytes().last().filter(u8::is_ascii_digit) {
        Some(digit) => format!("{}{}{zeros}", &head[..head.len() - 1], char::from(digit + 1)),
        None => format!("{head}1{zeros}"),
    }
}

fn placeholder_error(cell: &Cell) -> Misread {
    misread("is a placeholder, not a value", "write the value, or read this text as an empty cell")
        .with_code("placeholder")
        .with_remedy(Remedy::new("empty", &[cell.text()]))
}

/// Returns the letters and digits of a code.
fn letters_and_digits(cell: &Cell) -> String {
    without_float_suffix(&normalize_to_ascii(cell.text()))
        .chars()
        .filter(|it| it.is_alphanumeric())
        .collect()
}

/// Removes the `.0` that tools such as pandas append when they store a code as a float.
pub(crate) fn without_float_suffix(text: &str) -> &str {
    text.strip_suffix(".0").filter(|it| it.len() > 4).unwrap_or(text)
}

/// Whether a cell is a number whose format does not restore its leading zeros.
pub(crate) fn is_bare_number(cell: &Cell) -> bool {
    match cell {
        Cell::Formatted(it) => !it.padded,
        other => matches!(other, Cell::Number(_)),
    }
}

/// Restores the leading zeros of a code, and shortens the code.
fn pad_and_truncate(cell: &Cell, pad: Option<u8>, take: Option<u8>) -> Result<String, Misread> {
    let code = letters_and_digits(cell);
    let width = usize::from(pad.unwrap_or(0));
    let is_digits = without_float_suffix(cell.text()).bytes().all(|it| it.is_ascii_digit());
    if is_bare_number(cell) && (pad.is_none() || (!is_digits && matches!(cell, Cell::Number(_)))) {
        let hint = if is_digits { RESTORE_ZEROS_HINT } else { RESTORE_DECIMALS_HINT };
        return Err(misread("is stored as a number, and may have lost zeros", hint)
            .with_code("changed-by-spreadsheet"));
    }
    if cell.text().contains("E+") || cell.text().contains("e+") {
        return Err(misread(
            "is in scientific notation, and has lost digits",
            "format the column as text",
        )
        .with_code("changed-by-spreadsheet"));
    }
    if !is_digits && code.chars().count() < width {
        let hint = "write the whole code; zeros are restored only before plain digits";
        return Err(misread(format!("has fewer than {width} characters"), hint));
    }
    let code = format!("{code:0>width$}");
    Ok(code.chars().take(take.map_or(usize::MAX, usize::from)).collect())
}
